"""Which figures get the mark of `values/assumed_marker.py`.

A view names the inputs that a figure is made of, and the object that it's about. The input may belong to parts of that
object: the memory in use on a node rests on `Input.VM_MEMORY` of each VM that runs there. `source_of` answers for
each part.
"""

from collections.abc import Iterable, Iterator
from itertools import chain

from hvgui.cluster.cluster import Cluster, remembered_until
from hvgui.cluster.records.gaps import GapCause, RecordFact, Topic
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.sources import Input, Source
from hvgui.cluster.records.storage import Lun, San, VirtualDisk, Volume
from hvgui.cluster.records.vm_settings import FileUse
from hvgui.cluster.records.vms import VirtualMachine, memory_file_bytes, recorded_folder
from hvgui.cluster.rules.knowledge.facts import fact_name, gap_of, source_of
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.assumed_marker import marked
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.names import list_names

CPU_USAGE = (Input.CPU_LOAD, Input.VM_PROCESSORS, Input.NODE_PROCESSORS)
"""What the simulated processor usage of a node or the cluster is made of."""
MEMORY_IN_USE = (Input.VM_MEMORY, Input.NODE_MEMORY, Input.HOST_RESERVE)
"""The inputs of the used and the free memory of a node or the cluster."""
MEMORY_DEMAND = (Input.MEMORY_DEMAND, Input.VM_MEMORY)
"""The inputs of a guest's memory demand."""
MIGRATION_TIMES = (*MEMORY_IN_USE, *CPU_USAGE, Input.LINK_SPEED)
"""The inputs of the times of drains and patch nights.

Nearly every import also lacks the speed of its storage, and what guests with static memory do with it. The answers
say so once, among their assumptions.
"""
NOTE_BEGINNING = "Times and loads here rest on assumed values"

_LOADS = (Input.CPU_LOAD, Input.MEMORY_DEMAND, Input.DISK_LOAD, Input.NETWORK_LOAD)
_OF_VMS = (Input.VM_MEMORY, Input.VM_PROCESSORS, Input.DISK_SIZES, *_LOADS)
_OF_NODES = (Input.NODE_MEMORY, Input.HOST_RESERVE, Input.NODE_PROCESSORS)


def with_mark(text: str, cluster: Cluster, record: object, *inputs: Input) -> str:
    """Return a figure of an object, with the mark if it rests on a stand-in. No record: of the whole cluster."""
    return marked(text, rests_on_stand_in(cluster, record, *inputs))


def with_pool_mark(text: str, cluster: Cluster) -> str:
    """Return a figure that rests on the drives of the pool, with the mark if those are made up."""
    return marked(text, source_of(cluster, RecordFact.POOL_DRIVES).is_guess)


def rests_on_stand_in(cluster: Cluster, record: object, *inputs: Input) -> bool:
    """Return whether one of the inputs of an object, or of its parts, is made up. No record: the whole cluster."""
    if not is_imported(cluster):
        return False
    for what in inputs:
        for part in _parts(cluster, what, record):
            if _is_made_up(cluster, what, part):
                return True
    return False


def vms_with_stand_in(cluster: Cluster, *inputs: Input) -> set[VmId]:
    """Return the VMs, running or not, of which one of these inputs is made up."""
    if not is_imported(cluster):
        return set()
    candidates = {vm for what in inputs for vm in candidates_for(cluster, what) if vm in cluster.vms}
    return {vm for vm in candidates if rests_on_stand_in(cluster, cluster.vms[vm], *inputs)}


def is_file_size_assumed(cluster: Cluster, disk: VirtualDisk) -> bool:
    """Return whether the file of a disk has a made-up size: that of a fixed disk whose size wasn't read."""
    return disk.file_bytes == disk.size_bytes and rests_on_stand_in(cluster, disk, Input.DISK_SIZES)


def has_assumed_file(cluster: Cluster, vms: Iterable[VmId]) -> bool:
    """Return whether a sum of the disk files of some VMs includes such a size."""
    records = (
        cluster.vms[vm] for vm in candidates_for(cluster, Input.DISK_SIZES).intersection(vms) if vm in cluster.vms
    )
    return any(is_file_size_assumed(cluster, disk) for vm in records for disk in vm.disks)


def made_up_bytes(cluster: Cluster, vm: VirtualMachine) -> int:
    """Return how much of the space that a VM takes is made up: such files, and a memory file of an assumed size."""
    size_bytes = sum(disk.file_bytes for disk in vm.disks if is_file_size_assumed(cluster, disk))
    configuration = recorded_folder(vm, FileUse.CONFIGURATION)
    has_memory_file = configuration is None or not configuration.is_removed
    if has_memory_file and rests_on_stand_in(cluster, vm, Input.VM_MEMORY):
        size_bytes += memory_file_bytes(cluster.profile, vm)
    return size_bytes


def are_times_assumed(cluster: Cluster) -> bool:
    """Return whether the length of a drain or a patch night rests on a stand-in."""
    return source_of(cluster, RecordFact.POOL_DRIVES).is_guess or rests_on_stand_in(cluster, None, *MIGRATION_TIMES)


def stand_in_note(cluster: Cluster) -> str:
    """Return the sentence that heads a simulation of the whole cluster, in place of a mark on each of its figures."""
    names = [fact_name(what) for what in MIGRATION_TIMES if rests_on_stand_in(cluster, None, what)]
    if source_of(cluster, RecordFact.POOL_DRIVES).is_guess:
        names.append(fact_name(RecordFact.POOL_DRIVES))
    if not names:
        return ""
    return f"{NOTE_BEGINNING} for {list_names(names, len(names))}."


def is_reserve_unknown(cluster: Cluster, node: Node) -> bool:
    """Return whether a desktop's free memory wasn't measured. No formula says what its other programs use."""
    return cluster.profile.is_desktop and source_of(cluster, Input.HOST_RESERVE, node).is_guess


def _is_made_up(cluster: Cluster, what: Input, record: object) -> bool:
    if what is Input.HOST_RESERVE:
        return isinstance(record, Node) and is_reserve_unknown(cluster, record)
    if _counts(source_of(cluster, what, record), what):
        return True
    # Memory that was only added to try it, or guessed from a node's counters, says nothing about the real server.
    is_of_node = what is Input.NODE_MEMORY and isinstance(record, Node)
    return is_of_node and source_of(cluster, Topic.NODE_MEMORY, record).is_stand_in


def _counts(source: Source, what: Input) -> bool:
    if what in _LOADS:
        # An estimated load follows from what was read, and nearly every import has some.
        return source.is_stand_in
    return source.is_guess


def _parts(cluster: Cluster, what: Input, record: object) -> Iterable[object]:
    """Return the records that have an input, and that count for an object."""
    if what in _OF_VMS:
        return _vms(cluster, what, record)
    if what in _OF_NODES and record is None:
        return cluster.member_nodes
    if what is Input.VOLUME_SIZE:
        return _volumes_and_luns(cluster, record)
    if what is Input.LINK_SPEED and record is None:
        return cluster.links.values()
    return (record,)


def _vms(cluster: Cluster, what: Input, record: object) -> Iterator[object]:
    if isinstance(record, VirtualMachine | VirtualDisk):
        yield record
        return
    candidates = candidates_for(cluster, what)
    if not candidates:
        return
    if isinstance(record, Node):
        candidates = candidates.intersection(cluster.vms_on(record.id))
    elif isinstance(record, Volume):
        candidates = candidates.intersection(cluster.vms_on_volume(record.id))
    elif isinstance(record, Lun):
        volumes = (volume.id for volume in cluster.volumes.values() if volume.lun == record.id)
        candidates = candidates.intersection(chain(cluster.vms_on_lun(record.id), *map(cluster.vms_on_volume, volumes)))
    for vm in filter(None, map(cluster.vms.get, candidates)):
        if what is Input.DISK_SIZES:
            yield from _disks_on(vm, record)
        elif vm.state.holds_memory:
            yield vm


def _disks_on(vm: VirtualMachine, record: object) -> Iterable[VirtualDisk]:
    if isinstance(record, Volume):
        return (disk for disk in vm.disks if disk.volume == record.id)
    if isinstance(record, Lun):
        return (disk for disk in vm.disks if disk.lun == record.id)
    return vm.disks


@remembered_until("sources", "doubt_changes")
def candidates_for(cluster: Cluster, what: Input) -> frozenset[VmId]:
    """Return the VMs for which an input may be made up, so that no frame has to ask all VMs."""
    origins = [shared for shared in cluster.sources.origins if shared.input is what]
    guessed = [shared for shared in origins if _counts(shared.origin.source, what)]
    numbers = [number for shared in guessed for number in shared.subjects]
    if numbers:
        # Later VMs may be their clones.
        last_imported = max(shared.subjects[-1] for shared in origins)
        numbers += range(last_imported + 1, cluster.last_vm_id + 1)
    if what is Input.VM_MEMORY:
        # The import of a table notes no sources, and neither does a poll that finds a new VM.
        numbers += [vm.id for vm in cluster.vms.values() if vm.unread_memory]
    return frozenset(map(VmId, numbers))


def _volumes_and_luns(cluster: Cluster, record: object) -> Iterator[object]:
    """A LUN with a volume is as large as that."""
    if isinstance(record, Volume):
        yield record
        return
    luns = cluster.luns
    if isinstance(record, Lun):
        luns = {record.id: record}
    elif isinstance(record, San):
        luns = {lun.id: lun for lun in luns.values() if lun.san == record.id}
    yield from luns.values()
    yield from (volume for volume in cluster.volumes.values() if volume.lun in luns)


def is_chain_unknown(cluster: Cluster, vm: VirtualMachine) -> bool:
    """Return whether the parents of a VM's disk files are unknown. Figures on merging then mean nothing."""
    gap = gap_of(cluster, Topic.CHECKPOINTS, vm)
    return gap is not None and gap.cause is GapCause.UNCLEAR
