"""Shares answers between states of a cluster that only differ in ordinary disk files, and in the space that they take.

The drafts of a job on disks lead to such states, and so does a minute in which only files grow. An answer that is kept
here may read everything else, apart from the operations that have ended. Of files and of space, it has to note what it
has read, and holds while that is the same.
"""

from collections.abc import Callable, Hashable, Iterable
from functools import wraps
from operator import attrgetter
from typing import Any, NamedTuple

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster, remembered_for_state
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.storage import DiskKind, VirtualDisk, Volume
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.values.ids import NodeId

_KEPT = 3
"""A job's trial asks about the cluster before it, after it, and once that has settled."""
_ORDINARY_KINDS = (DiskKind.FIXED, DiskKind.DYNAMIC)
_COMPARED_APART = ("vms", "volumes", "operations")
_OTHER_FIELDS = attrgetter(*(name for name in ClusterRecord.__struct_fields__ if name not in _COMPARED_APART))


class _SimilarStates(NamedTuple):
    """One of the states, and the answers of them all."""

    record: ClusterRecord
    answers: dict[Hashable, Any]


def answers_of_similar_states(cluster: Cluster) -> dict[Hashable, Any]:
    """Return a cache that a cluster shares with the similar states that it or its copies have been in lately."""
    similar = _find_similar_states(cluster)
    recent = cluster.similar_states
    if not recent or recent[0] is not similar:
        recent[:] = [similar, *(states for states in tuple(recent) if states is not similar)][:_KEPT]
    return similar.answers


@remembered_for_state
def _find_similar_states(cluster: Cluster) -> _SimilarStates:
    record = cluster.record()
    similar = (states for states in tuple(cluster.similar_states) if _is_similar(cluster, record, states.record))
    return next(similar, None) or _SimilarStates(record, {})


def remembered_for_node[Result](calculate: Callable[[Cluster, NodeId], Result]) -> Callable[[Cluster, NodeId], Result]:
    """Cache the results of a function that reads no free space, and no files but those of a node's VMs.

    Its result must not refer to the cluster, and callers must not modify it.
    """

    @wraps(calculate)
    def look_up(cluster: Cluster, node: NodeId) -> Result:
        known = answers_of_similar_states(cluster)
        vms = tuple(cluster.vms_owned_by(node))
        result: Result
        known_vms, result = known.get((calculate, node), (None, None))
        if known_vms != vms:
            result = calculate(cluster, node)
            known[calculate, node] = (vms, result)
        return result

    return look_up


def remembered_for_vm[Result](
    calculate: Callable[[Cluster, VirtualMachine], Result],
) -> Callable[[Cluster, VirtualMachine], Result]:
    """Like `remembered_for_node`, for a function that reads no files but those of one VM."""

    @wraps(calculate)
    def look_up(cluster: Cluster, vm: VirtualMachine) -> Result:
        known = answers_of_similar_states(cluster)
        result: Result
        known_vm, result = known.get((calculate, vm.id), (None, None))
        if known_vm != vm:
            result = calculate(cluster, vm)
            known[calculate, vm.id] = (vm, result)
        return result

    return look_up


def has_same_files(cluster: Cluster, vms: Iterable[VirtualMachine]) -> bool:
    """Return whether VMs of a similar state have the same disks in this one."""
    return all(cluster.vms[vm.id].disks == vm.disks for vm in vms)


def _is_similar(cluster: Cluster, record: ClusterRecord, other: ClusterRecord) -> bool:
    """`record` is that of `cluster`."""
    if len(record.vms) != len(other.vms) or len(record.volumes) != len(other.volumes):
        return False
    if _OTHER_FIELDS(record) != _OTHER_FIELDS(other):
        return False
    if record.operations.running != other.operations.running:
        return False
    vms = zip(record.vms, other.vms, strict=True)
    volumes = zip(record.volumes, other.volumes, strict=True)
    return all(one is twin or _is_similar_vm(cluster, one, twin) for one, twin in vms) and all(
        one is twin or _is_similar_volume(cluster, one, twin) for one, twin in volumes
    )


def _is_similar_vm(cluster: Cluster, vm: VirtualMachine, other: VirtualMachine) -> bool:
    if vm.disks == other.disks:
        return vm == other
    if vm.snapshots or cluster.may_have_base_image(vm) or cluster.may_have_base_image(other):
        return False
    return all(map(_is_ordinary, (*vm.disks, *other.disks))) and replace(vm, disks=other.disks) == other


def _is_ordinary(disk: VirtualDisk) -> bool:
    """Return whether a disk ties its VM to no other one, as a shared file, a parent or a LUN can."""
    return disk.volume is not None and disk.kind in _ORDINARY_KINDS and not (disk.shared or disk.parent)


def _is_similar_volume(cluster: Cluster, volume: Volume, other: Volume) -> bool:
    if cluster.pool.thin_volume(volume.lun) is not None:
        return volume == other  # What it takes of the pool is missing in the other thin volumes.
    return replace(volume, used_bytes=other.used_bytes) == other
