"""What protected a VM when its cluster was read: its replica, its last backup, and the chains of its disk files.

None of this is simulated. Ages count back from the reading, and don't grow with the lab's clock.
"""

import enum
import re

import msgspec

from hvgui.cluster.records.storage import Slot
from hvgui.cluster.values.error_rows import FileTrouble
from hvgui.cluster.values.windows_errors import file_trouble

CHECKPOINT_FILES = (".avhd", ".avhdx")
"""How the files end that a VM writes to after a checkpoint."""


class ReplicationRole(enum.Enum):
    """Which end of Hyper-V Replica a VM is. The values are those of ReplicationMode."""

    PRIMARY = "Primary"
    REPLICA = "Replica"
    TEST_REPLICA = "TestReplica"
    EXTENDED_REPLICA = "ExtendedReplica"


class ReplicationHealth(enum.Enum):
    """How Hyper-V itself rates a replication."""

    NORMAL = "Normal"
    WARNING = "Warning"
    CRITICAL = "Critical"


class ReplicationState(enum.Enum):
    """What a replication is doing. Each value is the first of the states of Windows that it stands for."""

    NOT_STARTED = "ReadyForInitialReplication"
    FIRST_COPY = "InitialReplicationInProgress"
    REPLICATING = "Replicating"
    SWITCHING = "PreparedForFailover"
    """A failover, a failback or a change of its settings is in progress."""
    FAILED_OVER = "FailedOver"
    PAUSED = "Suspended"
    FAILED = "Error"
    NEEDS_RESYNC = "WaitingForStartResynchronize"
    RESYNCING = "Resynchronizing"


class CertificateCopy(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """What one node has of the certificate that a replication signs in with."""

    node_name: str
    is_present: bool
    valid_seconds: int | None = None
    """The time until the certificate expires; negative if it has. None: that isn't known."""


class Replication(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """Hyper-V Replica for one VM. None stands for a value that wasn't read."""

    role: ReplicationRole
    state: ReplicationState | None = None
    health: ReplicationHealth | None = None
    age_seconds: int | None = None
    """Since the last replication."""
    frequency_seconds: int | None = None
    partner: str = ""
    """The server or broker at the other end."""
    unreplicated: tuple[Slot, ...] | None = None
    """The disks of a primary VM that its replica lacks."""
    thumbprint: str = ""
    """Of the certificate of a primary VM. Empty: it uses Kerberos, or that wasn't read."""
    certificates: tuple[CertificateCopy, ...] = ()
    """One for each node whose certificates were read."""

    @property
    def is_copy(self) -> bool:
        """Return whether the VM receives the changes of another one."""
        return self.role in (ReplicationRole.REPLICA, ReplicationRole.EXTENDED_REPLICA)


class DiskChain(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """The files below a disk that no checkpoint stands for, and that the lab therefore doesn't have."""

    slot: Slot
    hidden_links: int = 0
    """How many differencing files these are."""
    unlisted_files: int = 0
    """How many of the differencing files a checkpoint has left."""
    missing_path: str = ""
    """A parent that couldn't be opened."""
    parents: tuple[str, ...] = ()
    """The paths of these files, as far as they were read."""
    hidden_sizes: tuple[tuple[str, int], ...] = ()
    """The paths and sizes of those that are the VM's own. The lowest file with a record includes them. 0: unread."""

    @property
    def hidden_bytes(self) -> int:
        """Return by how much the lowest file with a record is larger than it really is."""
        return sum(size_bytes for _, size_bytes in self.hidden_sizes)

    @property
    def has_all_sizes(self) -> bool:
        """Return whether the size of each of the VM's own files was read, down to the disk itself."""
        if not self.hidden_sizes or not all(size_bytes for _, size_bytes in self.hidden_sizes):
            return False
        last_path, _ = self.hidden_sizes[-1]
        return not last_path.lower().endswith(CHECKPOINT_FILES)


class UnopenedFile(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """A file in the chain of a disk, of which Hyper-V has answered that it can't open it."""

    slot: Slot
    path: str
    code: int = 0
    """The most telling of Windows' error codes. 0: it gave only an error ID, which names no cause."""
    exists: bool | None = None
    """None: that wasn't tested."""
    words: str = ""
    """Windows' own text. It's only shown."""

    @property
    def is_broken(self) -> bool:
        """Return whether the file is known to be absent or unusable, so that waiting won't help."""
        return self.exists is False or file_trouble(self.code) not in (None, FileTrouble.IN_USE)


class VmProtection(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """All that was read of a VM's protection."""

    replication: Replication | None = None
    is_unreplicated: bool = False
    """Whether the VM is known to have no replication."""
    backup_age_seconds: int | None = None
    """Since the last backup that Hyper-V knows of. None: it knows of none, or that wasn't read."""
    is_backing_up: bool = False
    chains: tuple[DiskChain, ...] = ()
    has_unread_chain: bool = False
    """Whether the parents of a differencing disk weren't followed to their end."""
    has_unread_checkpoints: bool = False
    """Whether the VM runs on a checkpoint's file, and its checkpoints weren't read."""
    has_unread_events: bool = False
    """Whether the VM runs on a checkpoint's file, and the events that tell of failed checkpoints weren't read."""
    failed_checkpoint_age_seconds: int | None = None
    """Since a checkpoint failed halfway. None: none is known to have."""
    borrowed_files: tuple[tuple[Slot, str], ...] = ()
    """The paths of the VM's disks that point to another VM's file without sharing it.

    The lab simulates separate disks.
    """
    unopened_files: tuple[UnopenedFile, ...] = ()

    @property
    def is_fragile(self) -> bool:
        """Return whether merging or moving the VM's files could lose data."""
        if self.failed_checkpoint_age_seconds is not None or self.unopened_files:
            return True
        return bool(self.chains) and any(chain.missing_path for chain in self.chains)


NOT_READ = VmProtection()


def guess_base_path(path: str) -> str:
    """Return the disk that a checkpoint file is named after: Hyper-V calls that of data.vhdx data_<ID>.avhdx."""
    return re.sub(r"(?i)(_[0-9a-f-]+)?\.a(vhdx?)$", r".\2", path)
