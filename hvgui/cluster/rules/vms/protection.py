"""Rules and wording for a VM's replication, backups and disk chains, shared by Health and the VM's page."""

from hvgui.cluster.records.protection import DiskChain, Replication, ReplicationHealth, ReplicationState
from hvgui.cluster.records.snapshots import checkpoints_below
from hvgui.cluster.records.storage import VirtualDisk
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.values.calendar import span_text
from hvgui.cluster.values.names import plural

MINUTE_SECONDS = 60
HOUR_SECONDS = 3_600
DAY_SECONDS = 86_400
_LONGEST_CYCLE_SECONDS = 15 * MINUTE_SECONDS
_CYCLES_OF_A_LAG = 4
"""Three missed cycles, and the one that is due."""
_WITHOUT_CYCLES = (ReplicationState.FIRST_COPY, ReplicationState.SWITCHING, ReplicationState.FAILED_OVER)

STATE_CLAUSES = {
    ReplicationState.NOT_STARTED: "has never started",
    ReplicationState.FIRST_COPY: "is making the first copy",
    ReplicationState.REPLICATING: "is running",
    ReplicationState.SWITCHING: "is being switched over",
    ReplicationState.FAILED_OVER: "has ended with a failover",
    ReplicationState.PAUSED: "is paused",
    ReplicationState.FAILED: "has failed",
    ReplicationState.NEEDS_RESYNC: "needs a resynchronization",
    ReplicationState.RESYNCING: "is resynchronizing",
}
"""Each follows `The replication`."""
MAX_CHAIN_LINKS = 50
RECENT_BACKUP_SECONDS = 7 * DAY_SECONDS
"""The limit of Microsoft's Best Practices Analyzer."""


def age_text(seconds: int) -> str:
    """Return `40 seconds`, `5 minutes`, `7 hours` or `3 days`."""
    if seconds >= 2 * DAY_SECONDS:
        return span_text(seconds // DAY_SECONDS)
    if seconds >= HOUR_SECONDS:
        unit, count = "hour", seconds // HOUR_SECONDS
    elif seconds >= MINUTE_SECONDS:
        unit, count = "minute", seconds // MINUTE_SECONDS
    else:
        unit, count = "second", seconds
    return f"{count} {plural(count, unit, f'{unit}s')}"


def is_lagging(vm: VirtualMachine, replication: Replication) -> bool:
    """Return whether a replica has missed several cycles. A single one is normal."""
    if replication.age_seconds is None or replication.state in _WITHOUT_CYCLES:
        return False
    # A primary VM that is off has nothing to replicate. A replica can't see whether its primary is off.
    is_sound = replication.health is ReplicationHealth.NORMAL
    if is_sound and not replication.is_copy and not vm.state.holds_memory:
        return False
    cycle_seconds = replication.frequency_seconds or _LONGEST_CYCLE_SECONDS
    return replication.age_seconds > max(_CYCLES_OF_A_LAG * cycle_seconds, _LONGEST_CYCLE_SECONDS)


def unreplicated_disks(vm: VirtualMachine) -> list[VirtualDisk]:
    """Return the disks that a VM's replica lacks: as it was read, and those that were added since."""
    replication = vm.protection.replication
    slots = () if replication is None else replication.unreplicated or ()
    return [disk for disk in vm.disks if disk.slot in slots]


def disk_chains(vm: VirtualMachine) -> list[tuple[VirtualDisk, DiskChain]]:
    """Return the disks of a VM that have files below them which no checkpoint stands for."""
    return [(disk, chain) for chain in vm.protection.chains for disk in vm.disks if disk.slot == chain.slot]


def chain_below(vm: VirtualMachine, file: VirtualDisk) -> DiskChain | None:
    """Return the chain of a disk, if this is the lowest of its files that has a record."""
    if any(other.path == file.parent for other in vm.checkpoint_disks):
        return None
    return next((chain for chain in vm.protection.chains if chain.slot == file.slot), None)


def is_shared_vhdx(disk: VirtualDisk) -> bool:
    """Return whether a disk is shared without being a VHD Set, so that the host can't back it up."""
    return disk.shared and not disk.path.lower().endswith(".vhds")


def chain_links(vm: VirtualMachine) -> int:
    """Return how many differencing files the VM's longest chain has."""
    listed = len(checkpoints_below(vm.snapshots, vm.current_snapshot))
    return listed + max((chain.hidden_links for _, chain in disk_chains(vm)), default=0)
