"""Updates the cluster of a full reading (an inventory) with the states in a later light reading.

What either of them lacks becomes a gap, so that no answer relies on it.
"""

from collections import Counter
from collections.abc import Callable, Iterator, Mapping
from itertools import count
from math import ceil, isnan, nan

from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.gaps import BadState, FactGap, GapCause, ReportedFault, Topic
from hvgui.cluster.records.nodes import Node, NodeState, ServiceState
from hvgui.cluster.records.storage import NodeDrive, Volume
from hvgui.cluster.records.vm_settings import GuestMemory, MemorySettings
from hvgui.cluster.records.vms import ReadFault, VirtualMachine, VmState, with_listing
from hvgui.cluster.rules.knowledge.stand_ins import StandIns
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import GIB, nanoseconds
from hvgui.exchange.recording.live_readings import LightReading, NodeReading, VmReading, VolumeReading
from hvgui.lab.importing.ongoing_failure import without_silence_of
from hvgui.lab.importing.polled_memory import with_polled_memory

_NS_PER_MS = 1_000_000
_UNBOOTED = (VmState.OFF, VmState.CRITICAL)
_TRANSITIONS = {VmState.STARTING: "Starting", VmState.STOPPING: "Stopping", VmState.SAVING: "Saving"}
"""The states of a poll in which a VM can be stuck, with their names in Hyper-V."""


def with_reading(
    record: ClusterRecord,
    reading: LightReading,
    *,
    in_ns: Callable[[int], int],
    id_of_vm: Callable[[str], VmId] | None = None,
    is_pool_stale: bool = False,
) -> ClusterRecord:
    """Return the cluster as a completed light reading describes it.

    `in_ns` converts a moment to the clock of the result. `id_of_vm` numbers VMs that the full reading doesn't have.
    `is_pool_stale`: a node has left or joined since the full reading, and a light one doesn't show the repairs.
    """
    by_name = {node.name.casefold(): node for node in reading.nodes}
    quarantine_ns = nanoseconds(record.resiliency.quarantine_seconds)
    nodes = tuple(
        _updated_node(node, by_name.get(node.name.casefold()), reading.time_ms, in_ns, quarantine_ns)
        for node in record.nodes
    )
    next_ids = count(max((record.last_vm_id, *(vm.id for vm in record.vms))) + 1)
    vms, new_vms = _updated_vms(record, nodes, reading, id_of_vm or (lambda _: VmId(next(next_ids))), in_ns)
    volumes = {volume.name.casefold(): volume for volume in reading.volumes}
    node_ids = {node.name.casefold(): node.id for node in nodes}
    present = replace(
        record,
        nodes=nodes,
        vms=vms,
        volumes=tuple(
            _updated_volume(volume, volumes.get(volume.name.casefold()), node_ids) for volume in record.volumes
        ),
    )
    if record.is_standalone:
        drives = tuple(_updated_drive(drive, volumes.get(drive.name.casefold())) for drive in record.node_drives)
        present = replace(present, node_drives=drives)
    present = _with_transitions(with_polled_memory(present, reading), reading)
    if record.gaps.is_partial:
        present = _with_measured_memory(present, reading)
    present = _with_witness(_without_rules_on_removed(present, record), reading.witness_is_online)
    present = _with_witness_vote(present)
    gaps = tuple(_gaps(present, reading, by_name, new_vms, is_pool_stale=is_pool_stale))
    if record.gaps.last_known:
        # Old settings still hold, and the light reading knows better which nodes are silent and which VMs they have.
        present = _without_unlisted_vms(without_silence_of(present, node_ids.values()), reading)
    if gaps:
        return replace(present, gaps=replace(present.gaps, gaps=(*gaps, *present.gaps.gaps)))
    return present


def _with_transitions(record: ClusterRecord, reading: LightReading) -> ClusterRecord:
    """Let the poll say which VMs are between two states. The full reading only holds for those that it lacks."""
    earlier = [fault for fault in record.gaps.faults if fault.kind is BadState.VM_IN_TRANSITION]
    if not earlier and not any(read.state in _TRANSITIONS for read in reading.vms):
        return record
    answered = {read.id for read in reading.vms if read.state is not None and not read.is_last_known}
    cleared = {vm.id for vm in record.vms if vm.guid.lower() in answered or vm.state in _TRANSITIONS}
    faults = [fault for fault in record.gaps.faults if fault not in earlier or fault.vm not in cleared]
    faults += (
        ReportedFault(BadState.VM_IN_TRANSITION, vm=vm.id, part=_TRANSITIONS[vm.state])
        for vm in record.vms
        if vm.state in _TRANSITIONS
    )
    return replace(record, gaps=replace(record.gaps, faults=tuple(faults)))


def _with_measured_memory(record: ClusterRecord, reading: LightReading) -> ClusterRecord:
    """Size the nodes that haven't been read yet by their counters. With the assumed size, they would seem full."""
    pending = (gap for gap in record.gaps.gaps if gap.cause is GapCause.PENDING)
    unread = {node for gap in pending if gap.topic is Topic.NODE for node in gap.nodes}
    names = (node.name.casefold() for node in reading.nodes)
    free_by_name = dict(zip(names, reading.loads.node_free_bytes.tolist(), strict=True))
    assigned_bytes = Counter[NodeId]()
    for vm in record.vms:
        assigned_bytes[vm.owner] += vm.assigned_bytes
    nodes = {node.id: node for node in record.nodes}
    for node in map(nodes.__getitem__, unread):
        used_bytes = assigned_bytes[node.id] + node.root_reserve_bytes
        installed_bytes = used_bytes + free_by_name.get(node.name.casefold(), nan)
        if isnan(installed_bytes):
            installed_bytes = max(node.memory_bytes, 2 * used_bytes)
        nodes[node.id] = replace(node, memory_bytes=ceil(installed_bytes / GIB) * GIB)
    return replace(record, nodes=tuple(nodes.values()))


def _without_unlisted_vms(record: ClusterRecord, reading: LightReading) -> ClusterRecord:
    """Close the gap of a full reading that has missed VMs, such as in a failover, once their nodes list them."""
    missed = {vm for part in record.gaps.last_known if part.topic is Topic.VMS for vm in part.vms}
    missed -= {vm.id for vm in record.vms if vm.is_unlisted and not vm.is_failed}  # Those have caused no gap.
    failed = {vm.id for vm in reading.vms if vm.is_last_known or vm.state in (None, VmState.CRITICAL)}
    if not missed or any(vm.id in missed and vm.guid.lower() in failed for vm in record.vms):
        return record
    gaps = tuple(gap for gap in record.gaps.gaps if gap.topic is not Topic.VMS)
    return replace(record, gaps=replace(record.gaps, gaps=gaps))


def _updated_node(
    node: Node, read: NodeReading | None, time_ms: int, in_ns: Callable[[int], int], quarantine_ns: int
) -> Node:
    if read is None:
        return node
    state = read.state or node.state
    is_silent = read.silence is not None and state is not NodeState.DOWN
    runs_outside = state is NodeState.DOWN and read.silence is None
    isolated_since_ns = quarantined_until_ns = None
    if read.is_quarantined:
        quarantined_until_ns = in_ns(read.quarantined_ms or time_ms) + quarantine_ns
    elif state is NodeState.ISOLATED:
        isolated_since_ns = in_ns(read.isolated_ms or time_ms)
    return replace(
        node,
        state=state,
        drain=read.drain,
        service=ServiceState.STOPPED if runs_outside else ServiceState.RUNNING,
        has_vote=node.has_vote if read.has_vote is None else read.has_vote,
        isolated_since_ns=isolated_since_ns,
        quarantined_until_ns=quarantined_until_ns,
        unanswered_since_ns=in_ns(read.answered_ms or time_ms) if is_silent else None,
    )


def _updated_vms(
    record: ClusterRecord,
    nodes: tuple[Node, ...],
    reading: LightReading,
    id_of_vm: Callable[[str], VmId],
    in_ns: Callable[[int], int],
) -> tuple[tuple[VirtualMachine, ...], tuple[VmId, ...]]:
    """Return all VMs, and those that the full reading doesn't have."""
    by_name = {node.name.casefold(): node for node in nodes}
    unlisted = {vm.guid.lower(): vm for vm in record.vms}
    # A VM may have started before the clock's zero, where `in_ns` ends.
    epoch_ns = in_ns(reading.time_ms) - reading.time_ms * _NS_PER_MS
    vms = []
    new_vms = []
    for read, assigned in zip(reading.vms, reading.loads.vm_assigned_bytes.tolist(), strict=True):
        vm = unlisted.pop(read.id, None)
        owner = by_name.get(read.node.casefold())
        assigned_bytes = 0 if isnan(assigned) else int(assigned)
        if vm is None and owner is not None:
            memory = GuestMemory(MemorySettings(assigned_bytes or StandIns.vm_memory_bytes))
            vcpus = StandIns.vm_processors
            vm = VirtualMachine(id_of_vm(read.id), read.name or read.id, read.id, owner.id, VmState.OFF, vcpus, memory)
            vm = replace(vm, guest=replace(vm.guest, is_system_assumed=True), highly_available=not record.is_standalone)
            new_vms.append(vm.id)
        if vm is not None:
            vm = with_listing(_with_guest(vm, read, epoch_ns), is_unlisted=_is_unlisted(vm, read))
            vms.append(vm if owner is None else _updated_vm(vm, read, owner, assigned_bytes))
    # A VM that the reading doesn't list was removed, unless its node hasn't answered.
    answering = {node.name.casefold() for node in reading.nodes if node.silence is None and reading.cluster_answers}
    by_id = {node.id: node for node in nodes}
    for vm in unlisted.values():
        owner = by_id[vm.owner]
        if owner.name.casefold() not in answering:
            vms.append(_updated_vm(vm, VmReading(vm.guid, "", owner.name, is_left_failed=vm.is_failed), owner, 0))
    return tuple(sorted(vms, key=lambda vm: vm.id)), tuple(new_vms)


def _is_unlisted(vm: VirtualMachine, read: VmReading) -> bool:
    """A poll without the VM's name has only read its role, which doesn't tell whether the VM is back."""
    is_still_down = not read.name and not (read.state or vm.state).holds_memory
    return read.is_unlisted or (vm.is_unlisted and is_still_down)


def _with_guest(vm: VirtualMachine, read: VmReading, epoch_ns: int) -> VirtualMachine:
    """Return a VM with what its guest reports. Old addresses stay useful, but an old heartbeat would mislead."""
    reported = replace(vm.reported, heartbeat=read.heartbeat)
    if read.started_ms is not None:
        reported = replace(reported, started_ns=epoch_ns + read.started_ms * _NS_PER_MS)
    if read.addresses is not None:
        reported = replace(reported, addresses=read.addresses)
    return replace(vm, reported=reported)


def _updated_vm(vm: VirtualMachine, read: VmReading, owner: Node, assigned_bytes: int) -> VirtualMachine:
    """Return a VM with the name, state, owner and memory that were read. It's the same object if nothing changed."""
    state = read.state or vm.state
    if state.holds_memory and owner.state is NodeState.DOWN and not owner.has_power:
        state = VmState.CRITICAL
    if not state.holds_memory:
        assigned_bytes = 0
    elif not assigned_bytes:
        assigned_bytes = vm.memory_bytes
    name = read.name or vm.name
    is_still_critical = vm.read_fault is ReadFault.CRITICAL and vm.owner == owner.id and owner.is_up
    is_failed = state is VmState.CRITICAL and (read.is_left_failed or (vm.is_failed and is_still_critical))
    is_same = vm.state is state and vm.owner == owner.id and vm.name == name and vm.is_failed == is_failed
    if is_same:
        if vm.assigned_bytes == assigned_bytes:
            return vm
        return replace(vm, assigned_bytes=assigned_bytes)
    if state in _UNBOOTED:
        vm = replace(vm, seen_features=(), booted_vendor="")
    elif vm.state in _UNBOOTED:
        vm = replace(vm, seen_features=owner.processor.features, booted_vendor=owner.processor.vendor)
    return replace(
        vm,
        name=name,
        owner=owner.id,
        state=state,
        assigned_bytes=assigned_bytes,
        saved_bytes=vm.memory_bytes if state is VmState.SAVED else 0,
        is_failed=is_failed,
        failed_ns=0 if is_failed else -1,
        pending="Its role is in the failed state." if is_failed else "",
        lacks_room=False,
        left_file_bytes=None,
        read_fault=None,
    )


def _updated_volume(volume: Volume, read: VolumeReading | None, node_ids: Mapping[str, NodeId]) -> Volume:
    if read is None:
        return volume
    used_bytes = volume.used_bytes
    if read.free_bytes is not None:
        used_bytes = max(0, volume.size_bytes - read.free_bytes)
    return replace(
        volume,
        state=read.state or volume.state,
        coordinator=node_ids.get(read.owner.casefold(), volume.coordinator),
        used_bytes=used_bytes,
    )


def _updated_drive(drive: NodeDrive, read: VolumeReading | None) -> NodeDrive:
    if read is None or read.free_bytes is None:
        return drive
    # The drive may have been extended since its size was read.
    size_bytes = None if drive.size_bytes is None else max(drive.size_bytes, read.free_bytes)
    return replace(drive, size_bytes=size_bytes, free_bytes=read.free_bytes)


def _without_rules_on_removed(present: ClusterRecord, before: ClusterRecord) -> ClusterRecord:
    for vm in {vm.id for vm in before.vms}.difference(vm.id for vm in present.vms):
        present = replace(present, affinity=present.affinity.without(vm=vm), group_sets=present.group_sets.without(vm))
    return present


def _with_witness(record: ClusterRecord, is_online: bool | None) -> ClusterRecord:
    quorum = record.quorum
    if is_online is None or quorum.model is None or not quorum.model.has_witness:
        return record
    if not quorum.model.needs_disk:
        return replace(record, quorum=replace(quorum, share_up=is_online))
    luns = tuple(replace(lun, up=is_online) if lun.id == quorum.witness_lun else lun for lun in record.luns)
    return replace(record, luns=luns)


def _with_witness_vote(record: ClusterRecord) -> ClusterRecord:
    # A light reading only has the votes of nodes. A dynamic witness has none beside an odd number of them.
    is_dynamic = record.profile.features.dynamic_quorum and record.profile.failures.dynamic_witness
    node_votes = sum(node.is_member and node.has_vote for node in record.nodes)
    if is_dynamic and node_votes > 1 and node_votes % 2 == 1:
        return replace(record, quorum=replace(record.quorum, witness_votes=False))
    return record


def _gaps(
    record: ClusterRecord,
    reading: LightReading,
    read_nodes: Mapping[str, NodeReading],
    new_vms: tuple[VmId, ...],
    *,
    is_pool_stale: bool,
) -> Iterator[FactGap]:
    """Yield what the light reading lacks, or has seen change without its details."""
    unanswered = GapCause.UNANSWERED
    members = {node.name.casefold(): node for node in record.nodes if node.is_member}
    if not reading.cluster_answers:
        yield FactGap(Topic.NODE_STATES, unanswered, tuple(node.id for node in members.values()))
        return
    silent = (members[name] for name, read in read_nodes.items() if name in members and read.silence is not None)
    if unexplained := tuple(node.id for node in silent if node.state is not NodeState.DOWN):
        yield FactGap(Topic.NODE, unanswered, unexplained)
    if members.keys() != read_nodes.keys():
        yield FactGap(Topic.NODES, unanswered)
    listed = {name: node for name, node in members.items() if name in read_nodes}
    if stateless := tuple(node.id for name, node in listed.items() if not read_nodes[name].state):
        yield FactGap(Topic.NODE_STATES, GapCause.FAILED, stateless)
    if new_vms:
        yield FactGap(Topic.VM_DISKS, unanswered, vms=new_vms)
    with_state = {volume.name.casefold() for volume in reading.volumes if volume.state and not volume.is_last_known}
    shared = (volume for volume in record.volumes if not volume.share)
    if unread := tuple(volume.id for volume in shared if volume.name.casefold() not in with_state):
        yield FactGap(Topic.VOLUME_STATES, unanswered, volumes=unread)
    if reading.witness_is_online is None and record.quorum.model is not None and record.quorum.model.has_witness:
        yield FactGap(Topic.WITNESS_STATE, unanswered)
    if is_pool_stale and record.pool.exists:
        yield FactGap(Topic.POOL, unanswered)
