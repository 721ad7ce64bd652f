"""What the earlier readings and the logs of a real cluster tell Health. Labs have none of this."""

import msgspec

VM_OFF = "vm-off"
"""The kind of the finding that a VM should run, and doesn't."""
STOP_GRACE_MS = 3_600_000


class OpenStop(msgspec.Struct, frozen=True, gc=False):
    """A VM that was running, and has been off, saved or paused since. No step of hvgui was meant to leave it so."""

    began_ms: int
    is_exact: bool = True
    """False: the VM has stopped at some time before `began_ms`, while nothing watched it."""
    usual_ms: int = 0
    """How long at least two of its earlier stops lasted."""
    seen_ms: int = 0
    """When a poll first showed it. That tells it from a later stop, whatever logs are read afterward."""

    def is_overdue(self, now_ms: int) -> bool:
        """Return whether the stop has lasted an hour longer than usual."""
        return now_ms - self.began_ms >= self.usual_ms + STOP_GRACE_MS


class BackupRhythm(msgspec.Struct, frozen=True, gc=False):
    """How often a VM is backed up."""

    longest_gap_seconds: int
    """From its last backup to the deadline of the next one. If deadlines have passed, to the latest of those."""
    common_gap_seconds: int


class SpaceRise(msgspec.Struct, frozen=True, gc=False):
    """How fast a volume or a drive has filled in the last days, without the checkpoints of backups."""

    bytes_per_day: float
    days: float
    """For how long that was seen."""
    vm: str = ""
    """The ID of the VM whose files took most of the space, in lower case. Empty: none did."""
    is_in_checkpoint: bool = False
    max_bytes: int | None = None
    """What the rise can still add, if it's only that of checkpoints: they never outgrow their disks."""

    def gain(self, days: float) -> float:
        """Return what is added in so many days, if it goes on."""
        gain = self.bytes_per_day * days
        return gain if self.max_bytes is None else min(gain, self.max_bytes)


class WatchedPast(msgspec.Struct, frozen=True, omit_defaults=True):
    """The stops, backups and growth that one reading can't show. VMs go by their IDs in lower case."""

    zero_ms: int
    """When the cluster's clock began, in the milliseconds of the stops."""
    stops: dict[str, OpenStop] = {}
    backups: dict[str, BackupRhythm] = {}
    rises: dict[str, SpaceRise] = {}
    """By the name of the volume, or the root of a host's drive, in lower case. A pace of 0 was measured too."""
