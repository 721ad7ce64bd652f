"""The few VMs on a volume or LUN: where each runs, which one has just moved, and whether the others noticed."""

from collections.abc import Sequence
from typing import TYPE_CHECKING, NamedTuple

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.labels import label
from hvgui.cluster.records.tasks import Task, TaskKind, TaskState
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.rules.vms.vm_lookup import vm_label
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.names import list_names
from hvgui.cluster.values.units import NANOSECONDS, format_seconds, in_seconds
from hvgui.gui.graphs.colors import ColorRole
from hvgui.gui.measurements.history import history_of
from hvgui.gui.measurements.metric_history import StoredMetrics
from hvgui.gui.style.translate import tr

if TYPE_CHECKING:
    from hvgui.gui.measurements.ring_buffers import Series
    from hvgui.gui.model.bridge import Bridge

MAX_DRAWN_VMS = 3
"""Each takes a row in the boxes of all nodes. More of them are only listed."""
_RECENT_NS = 600 * NANOSECONDS
_SERVED_SHARE = 0.95
"""A guest that gets this share of its disk operations in every second doesn't wait for them.

A migration over the network of iSCSI can cost it 2 or 3 % for a second.
"""
_MOVES = tuple(kind for kind in TaskKind if kind.is_migration)


class StoredVm(NamedTuple):
    """One VM, as its tile shows it."""

    vm: VmId
    name: str
    node: NodeId
    note: str = ""
    is_running: bool = True
    move: tuple[NodeId, NodeId] | None = None
    """The source and the target of its move, if that is the one that is shown."""
    is_undisturbed: bool = False
    """Whether the VM's disks were seen to work at full speed throughout the move of another VM."""
    blackout_color: ColorRole | None = None
    """Set if the note is a blackout. As in Compare, it tells whether a LUN had to be handed over."""


class StoredVms(NamedTuple):
    """The VMs, and what their latest move shows."""

    vms: tuple[StoredVm, ...] = ()
    sentence: str = ""


def find_stored_vms(bridge: Bridge, cluster: Cluster, place: StoragePlace) -> StoredVms:
    """Return the VMs with disks in a place, or none if they are too many to draw."""
    vm_ids = place.vms_in(cluster)
    if len(vm_ids) > MAX_DRAWN_VMS:
        return StoredVms()
    move = _latest_move(bridge, cluster, vm_ids)
    vms = tuple(_describe_vm(bridge, cluster, place, vm_id, move) for vm_id in vm_ids)
    if move is None:
        return StoredVms(vms)
    return StoredVms(vms, _word_move(cluster, place, move, vms))


def _latest_move(bridge: Bridge, cluster: Cluster, vm_ids: Sequence[VmId]) -> Task | None:
    """Return the move that is in progress, or else the last one, unless that is old or was overtaken by a failover."""
    moves = []
    for vm_id in vm_ids:
        # If the VM's files were moved since, they weren't here during its move.
        task = bridge.task_log.latest(vm_id, (*_MOVES, TaskKind.STORAGE_MIGRATION))
        if task is None or not task.kind.is_migration:
            continue
        if task.source not in cluster.nodes or task.target not in cluster.nodes:
            continue
        is_recent = bridge.time_ns - (task.ended_ns or 0) <= _RECENT_NS
        is_still_there = cluster.vms[vm_id].owner == task.target
        if task.state is TaskState.RUNNING or (task.state is TaskState.SUCCEEDED and is_recent and is_still_there):
            moves.append(task)
    return max(moves, key=lambda task: (task.state is TaskState.RUNNING, task.id), default=None)


def _describe_vm(bridge: Bridge, cluster: Cluster, place: StoragePlace, vm_id: VmId, move: Task | None) -> StoredVm:
    vm = cluster.vms[vm_id]
    stored = StoredVm(vm_id, vm_label(cluster, vm), vm.owner, label(vm.state), vm.is_running)
    if move is None:
        return stored
    if move.vm == vm_id:
        stored = stored._replace(move=(move.source, move.target))
        if move.state is TaskState.RUNNING:
            return stored._replace(note=tr("moving"))
        if vm.is_running and move.result is not None and move.kind is TaskKind.LIVE_MIGRATION:
            note = tr("{time} blackout", time=format_seconds(move.result.blackout_seconds))
            color = ColorRole.SECOND if place.volume is None else ColorRole.MAIN
            return stored._replace(note=note, blackout_color=color)
    elif vm.is_running and _was_undisturbed(bridge, vm_id, move):
        return stored._replace(note=tr("no blackout"), is_undisturbed=True)
    return stored


def _was_undisturbed(bridge: Bridge, vm_id: VmId, move: Task) -> bool:
    """Return whether a VM had no task during a move that has ended, and got all the disk operations that it wanted."""
    if move.ended_ns is None:
        return False
    own_task = bridge.task_log.latest(vm_id, tuple(TaskKind))
    if own_task is not None and (own_task.ended_ns is None or own_task.ended_ns > move.asked_ns):
        return False
    times, served, wanted = history_of(bridge).seen(StoredMetrics.VM_DISKS, vm_id, in_seconds(move.asked_ns))
    during = (times >= in_seconds(move.asked_ns)) & (times <= in_seconds(move.ended_ns) + 1.0)
    return was_served_throughout(served[during], wanted[during])


def was_served_throughout(served_iops: Series, wanted_iops: Series) -> bool:
    """Return whether there are samples, and a guest has used its disks without waiting in each of them."""
    is_served = (wanted_iops > 0.0) & (served_iops >= _SERVED_SHARE * wanted_iops)
    return bool(len(is_served) and is_served.all())


def _word_move(cluster: Cluster, place: StoragePlace, move: Task, vms: Sequence[StoredVm]) -> str:
    if move.state is TaskState.RUNNING and place.volume is None:
        template = "{vm} is moving to {node}, and this LUN has to move with it."
    elif move.state is TaskState.RUNNING:
        template = "{vm} is moving to {node}. Its files stay here."
    elif place.volume is None:
        template = "{vm} moved to {node}, and this LUN had to move with it."
    else:
        template = "{vm} moved to {node}. Its files stayed here."
    name = vm_label(cluster, cluster.vms[move.vm])
    sentence = tr(template, vm=name, node=cluster.nodes[move.target].name)
    undisturbed = [vm.name for vm in vms if vm.is_undisturbed]
    if not undisturbed:
        return sentence
    others = tr("{vms} kept reading and writing, and didn't notice.", vms=list_names(undisturbed, MAX_DRAWN_VMS))
    return f"{sentence} {others}"
