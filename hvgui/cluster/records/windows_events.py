"""Events as Windows logs them: by provider, number and fields. Their messages are translated, so no rule reads them."""

import enum

import msgspec

MAX_MESSAGE_CHARACTERS = 2_000
GUEST_CRASH_EVENTS = frozenset({18539, 18540, 18550, 18560, 18580, 18590, 18602, 18604, 18610})
"""The IDs of guest crash events. Their messages can hold the guest's own data, and are never kept."""


class WindowsLog(enum.Enum):
    """The event logs from which incidents are reconstructed."""

    SYSTEM = "System"
    CLUSTER = "Microsoft-Windows-FailoverClustering/Operational"
    WORKER = "Microsoft-Windows-Hyper-V-Worker-Admin"
    VMMS = "Microsoft-Windows-Hyper-V-VMMS-Admin"


class EventProvider(enum.StrEnum):
    """Who logs an event. A number means nothing without its provider."""

    CLUSTER = "Microsoft-Windows-FailoverClustering"
    KERNEL_GENERAL = "Microsoft-Windows-Kernel-General"
    KERNEL_POWER = "Microsoft-Windows-Kernel-Power"
    ERROR_REPORTING = "Microsoft-Windows-WER-SystemErrorReporting"
    USER32 = "User32"
    EVENT_LOG = "EventLog"
    WORKER = "Microsoft-Windows-Hyper-V-Worker"
    VMMS = "Microsoft-Windows-Hyper-V-VMMS"
    CHIPSET = "Microsoft-Windows-Hyper-V-Chipset"
    HIGH_AVAILABILITY = "Microsoft-Windows-Hyper-V-High-Availability"
    STORAGE = "Storage"
    """Stands for the disk drivers and the file system, whose errors the collector lists without their provider."""


class WindowsEvent(msgspec.Struct, frozen=True, array_like=True, gc=False):
    """One entry of a log."""

    record_id: int
    """0: it wasn't read. A log uses an ID again after it was cleared."""
    time_ms: int
    """UTC since 1970, by the clock of the node that logged it."""
    provider: str
    number: int
    fields: tuple[str, ...] = ()
    """By position. Numbers are decimal, moments are ISO 8601 in UTC, and bytes are hexadecimal."""
    version: int = 0
    level: int = 0
    """Windows' number: 1 is critical, 2 an error, 3 a warning, and 4 information. 0: it wasn't read."""
    message: str = ""
    """Windows' own text of an error or a warning, in the node's language. It's plain text, and may have lines."""

    @property
    def identity(self) -> tuple[object, ...]:
        """Return a key that is the same in every reading of this event.

        The record ID alone won't do, because IDs repeat. An inventory can lack the level and the message.
        """
        return self.record_id, self.time_ms, self.provider, self.number, self.fields


class LogExcerpt(msgspec.Struct, frozen=True, omit_defaults=True):
    """What one reading of one node's log gave. A log that couldn't be read has no excerpt."""

    node: str
    log: WindowsLog
    from_ms: int
    until_ms: int
    """Between these moments of the node's clock, no event that hvgui asks for is missing."""
    events: tuple[WindowsEvent, ...] = ()
    """Oldest first. Some may be from before the time that is covered."""
    clock_ahead_ms: int | None = None
    """How far the node's clock was ahead of the reader's. None: it wasn't measured."""
    is_cut: bool = False
    """Whether a limit left out older events."""
    last_record_id: int = 0
    """The record ID of the log's newest event of any kind. The next reading continues from there."""

    @property
    def key(self) -> tuple[str, WindowsLog]:
        """Return what all excerpts of one log of one node share."""
        return self.node.casefold(), self.log

    def for_reader_ahead_by(self, ahead_ms: int) -> LogExcerpt:
        """Return the excerpt for a reader whose clock is so far ahead of its present reader's."""
        if ahead_ms == 0:
            return self
        return msgspec.structs.replace(self, clock_ahead_ms=(self.clock_ahead_ms or 0) - ahead_ms)
