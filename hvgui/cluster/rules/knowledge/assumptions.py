"""Alternative assumptions: other values for facts that an import didn't read, when its default blocks a request.

For example, the lab may assume that a node has more memory than the default, so that a VM can start. The new value is
no better known than the old one, so it still counts as assumed, and its gap stays open.
"""

from collections.abc import Callable, Iterator

import msgspec
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.storage import DiskKind, Slot, VirtualDisk
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.releases.profiles import PROFILES, Profile
from hvgui.cluster.rules.knowledge.corrected_records import with_node_memory, with_vm_size
from hvgui.cluster.rules.knowledge.sources import inputs_of, note_new_assumption, origin_of
from hvgui.cluster.rules.release_change import with_calibration
from hvgui.cluster.values.ids import NodeId, VmId, VolumeId
from hvgui.cluster.values.names import list_names
from hvgui.cluster.values.units import MEMORY_STEP_BYTES, format_bytes

Assumed = VirtualMachine | Node | Profile


class Assumption(msgspec.Struct, frozen=True):
    """Another value for something that wasn't read."""

    def records(self, cluster: Cluster) -> Iterator[Assumed]:
        """Yield the records with that value."""
        raise NotImplementedError

    def clause(self, cluster: Cluster) -> str:
        """Return the assumption as a clause that follows `The lab assumes that`."""
        raise NotImplementedError

    def subject_in(self, cluster: Cluster) -> str:
        """Return the names of the VMs or the node that get the value. A release is that of the cluster."""
        names = [record.name for record in self.records(cluster) if not isinstance(record, Profile)]
        return list_names(names, 3) or cluster.name


class MoreNodeMemory(Assumption, frozen=True):
    """A node has more memory."""

    node: NodeId
    memory_bytes: int

    def records(self, cluster: Cluster) -> Iterator[Assumed]:
        yield with_node_memory(cluster.nodes[self.node], self.memory_bytes)

    def clause(self, cluster: Cluster) -> str:
        return f"{cluster.nodes[self.node].name} has {format_bytes(self.memory_bytes)} of memory"


class SmallerHostReserve(Assumption, frozen=True):
    """A host keeps less memory for itself."""

    node: NodeId
    reserve_bytes: int

    def records(self, cluster: Cluster) -> Iterator[Assumed]:
        yield with_node_memory(cluster.nodes[self.node], reserve_bytes=self.reserve_bytes)

    def clause(self, cluster: Cluster) -> str:
        return f"{cluster.nodes[self.node].name} keeps only {format_bytes(self.reserve_bytes)} for itself"


class SmallerVms(Assumption, frozen=True):
    """VMs have a fraction of their memory."""

    vms: tuple[VmId, ...]
    divisor: int

    def records(self, cluster: Cluster) -> Iterator[Assumed]:
        for vm_id in self.vms:
            vm = cluster.vms[vm_id]
            steps = max(1, vm.memory.settings.startup_bytes // self.divisor // MEMORY_STEP_BYTES)
            smaller = with_vm_size(vm, steps * MEMORY_STEP_BYTES)
            yield replace(smaller, unread_memory=vm.unread_memory)

    def clause(self, cluster: Cluster) -> str:
        names = list_names([cluster.vms[vm].name for vm in self.vms], 3)
        return f"less memory is assigned to {names}"


class SmallerSavedState(Assumption, frozen=True):
    """A VM with Dynamic Memory was saved with its minimum."""

    vm: VmId

    def records(self, cluster: Cluster) -> Iterator[Assumed]:
        vm = cluster.vms[self.vm]
        yield replace(vm, saved_bytes=vm.memory.settings.least_bytes)

    def clause(self, cluster: Cluster) -> str:
        return f"{cluster.vms[self.vm].name} was saved with its minimum memory"


class RunningVm(Assumption, frozen=True):
    """A VM is running."""

    vm: VmId

    def records(self, cluster: Cluster) -> Iterator[Assumed]:
        vm = cluster.vms[self.vm]
        processor = cluster.nodes[vm.owner].processor
        yield replace(
            vm,
            state=VmState.RUNNING,
            assigned_bytes=vm.memory.settings.startup_bytes,
            seen_features=processor.features,
            booted_vendor=processor.vendor,
        )

    def clause(self, cluster: Cluster) -> str:
        return f"{cluster.vms[self.vm].name} is running"


class SharedDisk(Assumption, frozen=True):
    """A disk is on storage that all nodes share."""

    vm: VmId
    slot: Slot
    volume: VolumeId | None
    """None: the cluster has no shared volume, so the disk has no known location, such as on a file server."""

    def records(self, cluster: Cluster) -> Iterator[Assumed]:
        yield _with_disk(cluster.vms[self.vm], self.slot, self._moved)

    def _moved(self, disk: VirtualDisk) -> VirtualDisk:
        return replace(disk, volume=self.volume, local_node=None)

    def clause(self, cluster: Cluster) -> str:
        if self.volume is None:
            return "every node can access the disk"
        return f"the disk is on {cluster.volumes[self.volume].name}"


class SmallerDisk(Assumption, frozen=True):
    """A disk is smaller."""

    vm: VmId
    slot: Slot
    size_bytes: int

    def records(self, cluster: Cluster) -> Iterator[Assumed]:
        yield _with_disk(cluster.vms[self.vm], self.slot, self._shrunk)

    def _shrunk(self, disk: VirtualDisk) -> VirtualDisk:
        if disk.kind is DiskKind.FIXED:
            disk = replace(disk, file_bytes=self.size_bytes)
        return replace(disk, size_bytes=self.size_bytes, contents=None)

    def clause(self, cluster: Cluster) -> str:
        del cluster
        return f"the disk has {format_bytes(self.size_bytes)}"


class MoreControllers(Assumption, frozen=True):
    """A VM has more SCSI controllers."""

    vm: VmId
    count: int

    def records(self, cluster: Cluster) -> Iterator[Assumed]:
        yield replace(cluster.vms[self.vm], scsi_controllers=self.count)

    def clause(self, cluster: Cluster) -> str:
        return f"{cluster.vms[self.vm].name} has that controller"


class LaterRelease(Assumption, frozen=True):
    """The cluster runs a later release of Windows."""

    name: str

    def records(self, cluster: Cluster) -> Iterator[Assumed]:
        yield with_calibration(PROFILES[self.name], cluster.profile, cluster.past_migrations)

    def clause(self, cluster: Cluster) -> str:
        return f"{cluster.name} runs Windows Server {PROFILES[self.name].title}"


def assume(cluster: Cluster, assumption: Assumption, put: Callable[[Assumed], None]) -> None:
    """Give a cluster the assumed values. `put` stores a record, because a simulation has to update its tables too."""
    for record in list(assumption.records(cluster)):
        before = _present_record(cluster, record)
        origins = {input_kind: origin_of(cluster, input_kind, before) for input_kind in inputs_of(before)}
        put(record)
        for what, origin in origins.items():
            # Any other changed value would count as entered.
            if origin_of(cluster, what, record) != origin:
                note_new_assumption(cluster, what, record)


def _present_record(cluster: Cluster, record: Assumed) -> Assumed:
    if isinstance(record, VirtualMachine):
        return cluster.vms[record.id]
    if isinstance(record, Node):
        return cluster.nodes[record.id]
    return cluster.profile


def _with_disk(vm: VirtualMachine, slot: Slot, change: Callable[[VirtualDisk], VirtualDisk]) -> VirtualMachine:
    disks = tuple(change(disk) if disk.slot == slot else disk for disk in vm.disks)
    return replace(vm, disks=disks)
