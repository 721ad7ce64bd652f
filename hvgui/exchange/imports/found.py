"""What an import found: machines as they would be, their files, and what is wrong with them."""

from __future__ import annotations

import enum

import msgspec

from hvgui.cluster.machines import VirtualMachine
from hvgui.cluster.storage import DiskKind
from hvgui.requests.problems import Problem, Severity, blockers


class ImportRefusedError(Exception):
    """Raised if nothing can be imported. The message says what is wrong and what to do."""

    def __init__(self, message: str, powershell: tuple[str, ...] = ()) -> None:
        super().__init__(f"{message} {'; '.join(powershell)}" if powershell else message)
        self.message = message
        self.powershell = powershell
        """PowerShell lines that convert the file, if only Hyper-V can read it. The error message ends with them."""


class Source(enum.Enum):
    """The type of file that a VM was read from."""

    OWN = "an export of hvgui's"
    HYPER_V = "an export of Hyper-V's"
    CONFIGURATION = "a configuration of Hyper-V's"
    OVF = "an OVF file"
    LIBVIRT = "a domain of libvirt's"
    PROXMOX = "a list of Proxmox VE's"


class FoundDisk(msgspec.Struct, frozen=True):
    """A disk file as it was found."""

    key: str
    """Identifies the disk within its VM: see `file_key`."""
    name: str
    """Its file's name."""
    file: str = ""
    """Its path, or empty if the file is missing."""
    kind: DiskKind | None = None
    """None: its file is missing, or can't be read."""
    size_bytes: int = 0
    """The size that the guest sees."""
    file_bytes: int = 0
    parents: tuple[str, ...] = ()
    """Names of its parent files, nearest first."""
    home: str = ""
    """Name of the volume, LUN or node that it was stored on, if known."""


class FoundMachine(msgspec.Struct, frozen=True):
    """One VM as it was found. Its record has no ids of other records; `plan` gives it those of a cluster."""

    machine: VirtualMachine
    source: Source
    file: str
    """The file that describes it."""
    disks: tuple[FoundDisk, ...] = ()
    """Every file, those of snapshots included."""
    networks: tuple[str, ...] = ()
    """The name of each adapter's switch or network; empty: none."""
    held_networks: tuple[tuple[str, ...], ...] = ()
    """The same for the adapters of each snapshot."""
    owner: str = ""
    preferred_owners: tuple[str, ...] = ()
    possible_owners: tuple[str, ...] | None = None
    migration_networks: tuple[str, ...] = ()
    problems: tuple[Problem, ...] = ()
    """Blockers and warnings about anything missing, damaged or doubtful."""
    assumed: tuple[str, ...] = ()
    """One sentence for each value that the file lacks, saying what was assumed."""

    @property
    def is_importable(self) -> bool:
        """Return whether the VM can be imported."""
        return not blockers(self.problems)


class Found(msgspec.Struct, frozen=True):
    """Everything that was found in a folder or file."""

    path: str
    machines: tuple[FoundMachine, ...]
    problems: tuple[Problem, ...] = ()
    """Problems that concern no single VM, such as one unreadable file among readable ones."""

    @property
    def all_problems(self) -> tuple[Problem, ...]:
        """Return all problems, those of the VMs included."""
        return (*self.problems, *(problem for one in self.machines for problem in one.problems))


class Notes:
    """Collects problems and assumptions about one VM."""

    MOST = 200
    """Further entries are only counted."""

    def __init__(self) -> None:
        self._problems: dict[str, Problem] = {}
        self._assumed: dict[str, None] = {}
        self._beyond = 0

    def block(self, code: str, message: str, remedy: str) -> None:
        """Add a problem that prevents the import."""
        self._add(Problem(code, message, remedy))

    def doubt(self, code: str, message: str, remedy: str) -> None:
        """Add a warning. `remedy` says what was done instead, or what to do."""
        self._add(Problem(code, message, remedy, Severity.WARNING))

    def assume(self, sentence: str) -> None:
        """Add an assumption about something that the file doesn't contain."""
        self._assumed[sentence] = None

    def _add(self, problem: Problem) -> None:
        text = str(problem)
        if text in self._problems or len(self._problems) < self.MOST or problem.severity is Severity.BLOCKER:
            self._problems.setdefault(text, problem)
        else:
            self._beyond += 1

    @property
    def problems(self) -> tuple[Problem, ...]:
        """Return all problems, the most serious first."""
        found = sorted(self._problems.values(), key=lambda one: one.severity is not Severity.BLOCKER)
        if self._beyond:
            text = f"There are {self._beyond:,} more warnings of this type."
            found.append(Problem("more", text, severity=Severity.WARNING))
        return tuple(found[: 2 * self.MOST])

    @property
    def assumed(self) -> tuple[str, ...]:
        """Return all assumptions in the order in which they were added."""
        return tuple(self._assumed)
