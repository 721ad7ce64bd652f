"""The look of a VM."""

from functools import partial

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.tasks import TaskState
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.network.switches import NetworkOutages, has_no_network
from hvgui.cluster.rules.vms.roles import has_stopped_role
from hvgui.cluster.values.ids import NodeId
from hvgui.gui.model.hardware_cache import cached
from hvgui.gui.model.labels.states import VM_STATES
from hvgui.gui.model.labels.vms import is_last_known, is_pending, is_state_assumed, shows_unmonitored, vm_status
from hvgui.gui.model.looks.look import Look
from hvgui.gui.style.translate import tr
from hvgui.requests.checks.vms.new_vm_checks import is_in_conflict

_IconAndRating = tuple[str, Rating | None]
_ICONS: dict[VmState, _IconAndRating] = {
    VmState.OFF: ("player-stop", None),
    VmState.STARTING: ("player-play", Rating.IN_PROGRESS),
    VmState.RUNNING: ("filled-player-play", Rating.GOOD),
    VmState.PAUSED: ("filled-player-pause", None),
    VmState.SAVING: ("download", Rating.IN_PROGRESS),
    VmState.SAVED: ("device-floppy", None),
    VmState.RESTORING: ("history", Rating.IN_PROGRESS),
    VmState.STOPPING: ("player-stop", Rating.IN_PROGRESS),
    VmState.PAUSED_CRITICAL: ("filled-player-pause", Rating.BAD),
    VmState.CRITICAL: ("circle-x", Rating.BAD),
}


def vm_look(cluster: Cluster, vm: VirtualMachine) -> Look:
    """Return a VM's look. Those that simply run share theirs, because there are thousands."""
    if simply_runs(vm) and (look := running_look(cluster, vm.owner)) is not None:
        return look
    return _find_look(cluster, vm)


def simply_runs(vm: VirtualMachine) -> bool:
    """Return whether a VM runs, and its own record gives no reason to say more."""
    if not vm.is_running or vm.task is not None:
        return False
    if vm.pending or vm.is_failed:
        return False
    return not (vm.is_template or vm.is_replica or vm.guest.identity)


def running_look(cluster: Cluster, node: NodeId) -> Look | None:
    """Return the look of all VMs that simply run on a node. None: the node has trouble, so they may differ."""
    return cached(cluster, (running_look, node), partial(_find_running_look, cluster, node))


def _find_running_look(cluster: Cluster, node: NodeId) -> Look | None:
    record = cluster.nodes[node]
    is_out_of_touch = record.unanswered_since_ns is not None or record.isolated_since_ns is not None
    if is_out_of_touch or node in NetworkOutages(cluster).nodes:
        return None
    return Look(tr(VM_STATES[VmState.RUNNING]), *_ICONS[VmState.RUNNING])


def _find_look(cluster: Cluster, vm: VirtualMachine) -> Look:
    state = vm_status(cluster, vm)
    is_silent = is_last_known(cluster, vm)
    if shows_unmonitored(cluster, vm):
        return Look(state, "help" if is_silent else _ICONS[vm.state][0], Rating.WARNING)
    if is_silent and not vm.is_template:
        return Look(state, "help", Rating.UNKNOWN, short_state=tr("Unknown"))
    look = Look(state, *_icon_and_rating(cluster, vm))
    if has_stopped_role(vm) and not (vm.is_failed or vm.is_replica or vm.is_template):
        look = replace(look, short_state=tr("Role stopped"))
    if vm.is_running and _lacks_network(cluster, vm):
        look = look.with_remark(tr("No network"), Rating.BAD, "plug-off")
    elif is_in_conflict(cluster, vm):
        look = look.with_remark(tr("Conflict"), Rating.WARNING, "alert-triangle")
    if _is_migrating(cluster, vm):
        return replace(look, icon="transfer", state_rating=Rating.IN_PROGRESS)
    return look


def _icon_and_rating(cluster: Cluster, vm: VirtualMachine) -> _IconAndRating:
    if vm.is_template:
        return "template", None
    if is_pending(vm):
        return "hourglass", Rating.WARNING
    if vm.is_failed:
        return _ICONS[VmState.CRITICAL]
    if is_state_assumed(cluster, vm):
        return "help", Rating.UNKNOWN
    return _ICONS[vm.state]


def _lacks_network(cluster: Cluster, vm: VirtualMachine) -> bool:
    return running_look(cluster, vm.owner) is None and has_no_network(cluster, vm)


def _is_migrating(cluster: Cluster, vm: VirtualMachine) -> bool:
    task = cluster.task_of(vm)
    return task is not None and task.kind.is_migration and task.state is TaskState.RUNNING
