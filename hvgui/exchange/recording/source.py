"""The interface of a source of readings, and its messages. It's a real cluster's PowerShell or the practice cluster."""

import enum
from collections.abc import Callable, Sequence
from typing import Protocol, runtime_checkable

import msgspec

from hvgui.cluster.records.windows_events import LogExcerpt
from hvgui.exchange.recording.live_readings import FullReading, LightReading, LogReading


class ReadingOrigin(msgspec.Struct, frozen=True):
    """Which cluster is followed. A recording keeps this."""

    cluster: str
    is_practice: bool = False
    utc_offset_minutes: int = 0
    """The cluster's offset when following began."""


class TroubleKind(enum.Enum):
    """Why readings don't come."""

    NO_POWERSHELL = "no powershell"
    SCRIPTS_BLOCKED = "scripts blocked"
    CONSTRAINED = "constrained language"
    NO_TOOLS = "no tools"
    NOT_FOUND = "not found"
    NO_REMOTING = "no remoting"
    DENIED = "denied"
    TOO_OLD = "too old"
    LOST = "lost"
    """The cluster has answered before."""
    POWERSHELL_ENDED = "powershell ended"
    BAD_LINE = "bad line"
    FULL_READING = "full reading"
    """The collector has failed."""
    OTHER = "other"


class ConnectionTrouble(msgspec.Struct, frozen=True):
    """Something that keeps readings from coming. The next light reading in which the cluster answers ends it."""

    kind: TroubleKind
    sentence: str
    """The cause and the remedy."""
    is_final: bool = False
    """Whether the source has given up. It only does so before its first reading."""


class AccessRefusal(msgspec.Struct, frozen=True):
    """Computers have denied access, and the source waits for `try_again`. An empty sentence ends that."""

    sentence: str


class Connecting(msgspec.Struct, frozen=True):
    """The progress of the first readings, which go on after the window has opened. An empty text means done."""

    text: str
    fraction: float | None = None


class ClockSet(msgspec.Struct, frozen=True):
    """The computer's clock has jumped, and the clock of the readings hasn't."""

    jump_ms: int


SourceMessage = FullReading | LightReading | LogReading | ConnectionTrouble | AccessRefusal | Connecting | ClockSet


class ReadingSource(Protocol):
    """Delivers readings until it's closed, and reconnects by itself. Any thread may call it, and no call waits long."""

    @property
    def origin(self) -> ReadingOrigin:
        """Return which cluster this is. Until the first reading, its name is the one that the user has entered."""

    def now_ms(self) -> int:
        """Return the present moment by the clock of the readings."""

    def start(self, deliver: Callable[[SourceMessage], None]) -> None:
        """Begin to read. `deliver` is called on any thread, in the order of time, and returns at once."""

    def read_fully(self, *, is_urgent: bool = False) -> None:
        """Ask for a full reading soon. Calls during one lead to a single further one. `is_urgent`: a step waits."""

    def close(self) -> None:
        """Stop reading, and end every thread and process of the source."""


@runtime_checkable
class LogSource(Protocol):
    """A ReadingSource whose logs are older than the connection, so that a recording may have a part of them."""

    def read_logs_after(self, known: Sequence[LogExcerpt]) -> None:
        """Begin to deliver what Windows has logged, going on from these excerpts."""


@runtime_checkable
class SignInSource(ReadingSource, Protocol):
    """A ReadingSource that computers can refuse."""

    def try_again(self) -> None:
        """Ask once more where access was denied. Only the user may cause this."""


@runtime_checkable
class VmSource(ReadingSource, Protocol):
    """A ReadingSource whose full readings take long, and that can also read a single VM."""

    def read_vm(self, node: str, vm: str) -> None:
        """Ask for a reading of the VM with this ID, which begins after this call."""

    def address_of(self, node: str) -> str:
        """Return the name under which this computer reaches a node, and so its VMs."""


@runtime_checkable
class FileJobSource(Protocol):
    """A ReadingSource for which the jobs that write files cost queries of their own."""

    def watch_file_jobs(self, nodes: frozenset[str]) -> None:
        """Ask these nodes for such jobs in each poll from now on, and no others."""


@runtime_checkable
class ScriptedSource(Protocol):
    """A simulated ReadingSource, on which made-up colleagues work."""

    are_colleagues_quiet: bool
    """Whether the colleagues begin nothing new."""
