"""Selects the status of an object to which something is happening, or has just happened.

`status_of` is the entry point. Lost contact and an outage come first, then a running job, then a failed object, and
then the result of a job. `page_jobs.py` selects the job, whose own answer the line shows.
"""

from itertools import takewhile

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.balancing import TipState
from hvgui.cluster.records.failover import ends_by_itself
from hvgui.cluster.records.nodes import Node, NodeState
from hvgui.cluster.records.storage import Volume, VolumeState
from hvgui.cluster.records.tasks import Phase, Task, TaskKind, TaskState
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.storage.pool_health import present_outage
from hvgui.cluster.rules.storage.storage_access import Access, needed_disks, volume_access, volume_state
from hvgui.cluster.values.ids import LunId, SanId, VolumeId
from hvgui.gui.details.job_status import cancel_buttons_of_tasks, resume_buttons, with_progress_of_task
from hvgui.gui.details.outage_repairs import actions_to_make_room
from hvgui.gui.details.outage_status import outage_in_progress, outage_result
from hvgui.gui.details.page_jobs import (
    job_result,
    node_job_status,
    running_job_status,
    task_job_status,
    waiting_vm_status,
)
from hvgui.gui.details.pool_status import in_storage_maintenance, pool_status, weak_drives_status
from hvgui.gui.details.status import (
    FIX,
    ONLY_SHOW,
    Status,
    StatusAction,
    joined,
    listed,
    sentence,
    skip_action,
    span,
    time_until,
)
from hvgui.gui.details.status_line_jobs import line_jobs_of
from hvgui.gui.details.step_status import real_step_status, with_step_failures
from hvgui.gui.details.stopped_cluster import shut_down
from hvgui.gui.jobs.phase import phase_of_task
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.job_clock import job_clock_of
from hvgui.gui.model.labels.balancing import RESOURCES, move_text
from hvgui.gui.model.labels.failover import following_text
from hvgui.gui.model.labels.following import is_unanswered, trouble_text
from hvgui.gui.model.labels.nodes import is_joining
from hvgui.gui.model.labels.states import TASK_KINDS, TASK_STATES
from hvgui.gui.model.labels.vms import conflict_text, is_pending, node_name
from hvgui.gui.model.looks.any_object import look_of
from hvgui.gui.model.objects import Kind, Ref, node_ref, vm_ref
from hvgui.gui.model.terms import clock_text, is_simulated
from hvgui.gui.style.translate import counted, tr
from hvgui.lab.incidents.incident_log import is_restarting
from hvgui.lab.messages.frames import CommandMark
from hvgui.requests.balancing.load_balancing import DismissTip, ImplementTip
from hvgui.requests.checks.read_faults import unknown_cause
from hvgui.requests.checks.storage.storage_checks import full_place, full_storage, lost_disk
from hvgui.requests.core.request import vm_name
from hvgui.requests.nodes.membership import why_node_waits
from hvgui.requests.vms.lifecycle import ResumeVm, StartVm

_CLUSTER = Ref(Kind.CLUSTER)
_FAILED_STATES = (VmState.CRITICAL, VmState.PAUSED_CRITICAL)
_READ_AGAIN = "file.read-again"
_REAL_STEPS = ("vm.start", "node.resume", "node.fail-back", "task.cancel")
"""The commands that a followed cluster offers in the line. Each leads to a confirmation."""
_REPAIR_PREFIXES = ("restore-", "heal-", "power-on-", "start-cluster", "clear-quarantine", "force-quorum")
"""Prefixes of the names of requests that repair an outage. They don't dismiss its result."""


def status_of(
    cluster_view: ClusterView, ref: Ref, ended: Task | None = None, shown_since_ns: int | None = None
) -> Status | None:
    """Return what is happening to an object, or None if nothing is.

    `ended`: a task of the VM that has ended while the VM was selected. `shown_since_ns`: when the object was selected.
    """
    status = _status(cluster_view, ref, ended, shown_since_ns)
    if status is None:
        return None
    if status.result_of and (incident := cluster_view.bridge.account.of(status.result_of)):
        status = replace(status, incident_key=incident.account.key)
    return with_offered_actions(cluster_view, status)


def with_offered_actions(cluster_view: ClusterView, status: Status) -> Status:
    """Leave out the buttons that a followed cluster doesn't offer."""
    if cluster_view.bridge.following is None:
        return status
    offered = {*ONLY_SHOW, FIX, _READ_AGAIN}
    if cluster_view.bridge.gate is not None:
        offered.update(_REAL_STEPS)
    return replace(status, actions=tuple(action for action in status.actions if action.command in offered))


def _status(cluster_view: ClusterView, ref: Ref, ended: Task | None, shown_since_ns: int | None) -> Status | None:
    bridge = cluster_view.bridge
    trouble = None
    if bridge.following is not None and not bridge.is_in_past and (text := trouble_text(bridge.following)):
        actions = (StatusAction(tr("Try again"), _READ_AGAIN, (), is_main=True),) if bridge.following.refusal else ()
        trouble = Status(text, "", Rating.WARNING, actions=actions)
    if trouble is not None and bridge.is_cut_off:
        return trouble  # The present state of no object is known.
    if ref.kind is Kind.EVENTS:
        # The page of the events shows the results itself.
        return outage_in_progress(cluster_view, _CLUSTER) or running_job_status(cluster_view, _CLUSTER)
    if trouble is not None and trouble.actions and _may_have_refused(cluster_view.cluster, ref):
        # A refusal is why a node doesn't answer, and it lasts until the user acts.
        return _in_progress(cluster_view, ref) or trouble
    if ref.kind is Kind.VM:
        status = _status_of_vm(cluster_view, ref, ended, shown_since_ns)
        return with_step_failures(bridge, cluster_view.cluster.vms[ref.vm], status)
    status = _status_of_object(cluster_view, ref, shown_since_ns)
    is_over = status is None or (status.job is not None and status.result_ns is not None)
    return trouble if ref.kind is Kind.CLUSTER and trouble is not None and is_over else status


def _may_have_refused(cluster: Cluster, ref: Ref) -> bool:
    if ref.kind is Kind.NODE:
        node = cluster.nodes.get(ref.node)
        return node is not None and node.is_up and node.unanswered_since_ns is not None
    return ref.kind in (Kind.CLUSTER, Kind.NODES)


def _unless_superseded(cluster_view: ClusterView, result: Status | None) -> Status | None:
    """Drop a result that leaves nothing to do, once the user has asked for something else after it."""
    timeline = cluster_view.bridge.timeline
    if result is None or timeline is None:
        return result
    if _offers_changes(result):
        return result
    ended_ns = result.result_ns
    if ended_ns is None:
        return result
    # Some jobs only send their request as they end, such as an export.
    parts = () if result.job is None else result.job.parts
    own = {part.request.__struct_config__.tag for part in parts if part.request is not None}
    newest_first = filter(_is_done, reversed(timeline.commands))
    for mark in takewhile(lambda mark: mark.time_ns > ended_ns, newest_first):
        if mark.time_ns <= cluster_view.time_ns and not mark.do.startswith(_REPAIR_PREFIXES) and mark.do not in own:
            return None
    return result


def _offers_changes(status: Status) -> bool:
    return any(action.command not in ONLY_SHOW for action in status.actions)


def _is_done(mark: CommandMark) -> bool:
    return mark.on_line and not mark.undone


def _status_of_object(cluster_view: ClusterView, ref: Ref, shown_since_ns: int | None) -> Status | None:
    in_progress = _in_progress(cluster_view, ref)
    if in_progress is not None:
        return in_progress
    of_job = _unless_superseded(cluster_view, job_result(cluster_view, ref, shown_since_ns))
    state = _of_stopped_cluster(cluster_view, ref) or _of_pool(cluster_view, ref)
    if state is not None:
        return of_job if of_job is not None and _shares_repair(of_job, state) else state
    result = _latest_result(cluster_view, ref, of_job)
    own = _own_status(cluster_view, ref)
    if result is None or own is None:
        return result or own
    if ref.kind is Kind.CLUSTER:
        return _silent_nodes(cluster_view.cluster) or result
    return result if _shares_repair(result, own) else own


def _shares_repair(result: Status, state: Status) -> bool:
    """A result that offers to repair the object also describes its state."""
    repairs = {action.command for action in result.actions} - ONLY_SHOW
    return any(action.command in repairs for action in state.actions)


def _of_stopped_cluster(cluster_view: ClusterView, ref: Ref) -> Status | None:
    return shut_down(cluster_view) if ref.kind in (Kind.CLUSTER, Kind.NODES, Kind.NODE) else None


def _in_progress(cluster_view: ClusterView, ref: Ref) -> Status | None:
    if _of_stopped_cluster(cluster_view, ref) is not None:
        return None  # It hasn't lost quorum.
    return outage_in_progress(cluster_view, ref) or running_job_status(cluster_view, ref)


def _latest_result(cluster_view: ClusterView, ref: Ref, of_job: Status | None) -> Status | None:
    """An outage that has left something to repair outranks a later job, and so does an object that has failed."""
    of_outage = _unless_superseded(cluster_view, outage_result(cluster_view, ref))
    if of_job is None:
        return of_outage
    if of_outage is not None:
        is_later = (of_outage.result_ns or 0) > (of_job.result_ns or 0)
        if is_later or _offers_changes(of_outage):
            return of_outage
    if ref.kind is Kind.CLUSTER and of_job.tone is not Rating.BAD and _has_failed_objects(cluster_view, of_job):
        return None  # The cluster's status items name them.
    return of_job


def _has_failed_objects(cluster_view: ClusterView, of_job: Status) -> bool:
    """Return whether a VM has failed, or a node is down that the job hasn't shut down."""
    if any(cluster_view.states[state] for state in _FAILED_STATES):
        return True
    parts = () if of_job.job is None else of_job.job.parts
    own_nodes = {part.operation.node for part in parts if part.operation is not None}
    others = (node for node in cluster_view.cluster.member_nodes if node.id not in own_nodes)
    return any(node.state is NodeState.DOWN and not node.saves_power for node in others)


def _of_pool(cluster_view: ClusterView, ref: Ref) -> Status | None:
    """Return the trouble of the pool if it matters more than the result of what has caused it."""
    cluster = cluster_view.cluster
    if not cluster.pool.exists:
        return None
    if ref.kind in (Kind.POOL, Kind.STORAGE, Kind.VOLUMES):
        status = pool_status(cluster_view)
        # A drive's warning can last for weeks. On other pages it would hide what is in progress.
        if status is None and ref.kind is not Kind.VOLUMES:
            return weak_drives_status(cluster)
        return status
    if ref.kind in (Kind.VOLUME, Kind.LUN):
        volume = cluster.volumes[VolumeId(ref.number)] if ref.kind is Kind.VOLUME else None
        # A volume that was taken offline, for example, says so itself.
        if volume is not None and volume.state is not VolumeState.DIRECT:
            return None
        return pool_status(cluster_view, LunId(ref.number) if volume is None else volume.lun)
    # While a node is away, the result of its failure or drain says more, and offers to bring it back.
    shows_pool = ref.kind in (Kind.CLUSTER, Kind.NODES) and not present_outage(cluster).nodes
    return pool_status(cluster_view) if shows_pool else None


def _own_status(cluster_view: ClusterView, ref: Ref) -> Status | None:
    """Return the state of an object or its tasks, apart from outages and maintenance."""
    match ref.kind:
        case Kind.NODE:
            cluster = cluster_view.cluster
            node = cluster.nodes[ref.node]
            status = _unanswered(cluster, node) or in_storage_maintenance(cluster, ref.node)
            status = status or _starting(cluster_view, node) or _of_node(cluster_view, ref)
            return status or _of_tasks(cluster_view, ref) or pool_status(cluster_view)
        case Kind.CLUSTER:
            return _silent_nodes(cluster_view.cluster) or pool_status(cluster_view)
        case Kind.VOLUME | Kind.LUN | Kind.SAN:
            return _of_storage(cluster_view.cluster, ref)
        case Kind.LINK:
            return _of_link(cluster_view.cluster, ref)
        case _:
            return None


# Virtual machines


def _status_of_vm(cluster_view: ClusterView, ref: Ref, ended: Task | None, shown_since_ns: int | None) -> Status | None:
    cluster = cluster_view.cluster
    vm = cluster.vms[ref.vm]
    is_held = vm.lacks_room or vm.has_unknown_fault
    has_own_work = is_held or (vm.task is not None and not is_restarting(cluster, vm.task))
    status = None if has_own_work else outage_in_progress(cluster_view, ref)
    status = status or _own_status_of_vm(cluster_view, vm)
    status = status or running_job_status(cluster_view, ref) or waiting_vm_status(cluster_view, vm)
    status = status or real_step_status(cluster_view.bridge, vm)
    if status is not None:
        return status
    results = [job_result(cluster_view, ref, shown_since_ns), _of_ended_task(cluster_view, ended)]
    if ended is None or ended.kind is TaskKind.FAILOVER:
        results.insert(0, outage_result(cluster_view, ref))
    latest = max(filter(None, results), key=lambda result: result.result_ns or 0, default=None)
    result = _unless_superseded(cluster_view, latest)
    if result is None or result.job is None:
        return result
    has_trouble = vm.id in cluster_view.starving or look_of(cluster, ref).trouble is not None
    if has_trouble and not result.rating.is_trouble:
        return None  # Its idle status tells of that.
    if vm.state.holds_memory or StartVm(vm.id).refusals(cluster):
        return result
    return replace(result, actions=(StatusAction(tr("Start"), "vm.start", (ref,)), *result.actions))


def _own_status_of_vm(cluster_view: ClusterView, vm: VirtualMachine) -> Status | None:
    cluster = cluster_view.cluster
    task = cluster.task_of(vm)
    if task is not None:
        return task_status(cluster_view, task)
    if vm.is_failed:
        return _failed(cluster, vm)
    if is_pending(vm):
        text = tr("{why} The cluster starts it as soon as a node can host it.", why=sentence(vm.pending))
        return Status(tr("{name} is waiting to start", name=vm.name), text, Rating.WARNING, "hourglass")
    if vm.state in _FAILED_STATES:
        return _unavailable(cluster, vm)
    if vm.boot_ends_ns is not None:
        text = tr("Clients can connect as soon as the guest has booted.")
        return Status(tr("{name} is booting after a reset", name=vm.name), text, icon="hourglass")
    return _of_placement(cluster, vm)


def _of_placement(cluster: Cluster, vm: VirtualMachine) -> Status | None:
    """Report a conflict with another VM, or a VM that runs in another site than its storage."""
    conflict = conflict_text(cluster, vm)
    if conflict:
        return Status(tr("{name} conflicts with another virtual machine", name=vm.name), conflict, Rating.WARNING)
    away = following_text(cluster, vm)
    if away:
        return Status(tr("{name} isn't in the same site as its storage", name=vm.name), away)
    return None


def _failed(cluster: Cluster, vm: VirtualMachine) -> Status:
    """Describe a VM that the cluster no longer tries to start. The cause may be gone by now."""
    title = tr("{name} has failed", name=vm.name)
    start = StatusAction(tr("Start"), "vm.start", (vm_ref(vm.id),), is_main=True, tip=tr("Starts it on its node."))
    given_up = tr("The cluster has stopped trying to start it.")
    if not is_simulated():
        return Status(title, unknown_cause(cluster, vm) or vm.pending or given_up, Rating.BAD, actions=(start,))
    if refusals := StartVm(vm.id).refusals(cluster):
        return Status(title, str(refusals[0]), Rating.BAD)
    if vm.has_unknown_fault:
        return Status(title, unknown_cause(cluster, vm), Rating.BAD, actions=(start,))
    return Status(title, joined(given_up, tr("You can start it now.")), Rating.BAD, actions=(start,))


def _paused_for_space(cluster: Cluster, vm: VirtualMachine) -> Status:
    title = tr("{name} is paused", name=vm.name)
    place = full_place(cluster, vm)
    if place:
        then = tr("Make room there, then resume it.")
        if not vm.lacks_room:
            then = tr("It continues as soon as there is room.")
        text = joined(sentence(full_storage(cluster, vm)), then)
        return Status(title, text, Rating.BAD, actions=actions_to_make_room(cluster, vm, place))
    if refusals := ResumeVm(vm.id).refusals(cluster):
        return Status(title, str(refusals[0]), Rating.BAD)
    resume = StatusAction(tr("Resume"), "vm.resume", (vm_ref(vm.id),), is_main=True)
    return Status(title, tr("Its disks have room to grow again, so it can resume."), Rating.WARNING, actions=(resume,))


def _unavailable(cluster: Cluster, vm: VirtualMachine) -> Status:
    """Describe a VM that has failed or is paused because of its storage."""
    if vm.lacks_room or (vm.state is VmState.PAUSED_CRITICAL and full_place(cluster, vm)):
        return _paused_for_space(cluster, vm)
    if vm.waits_to_be_resumed:
        resume = StatusAction(tr("Resume"), "vm.resume", (vm_ref(vm.id),), is_main=True)
        return Status(tr("{name} is paused", name=vm.name), unknown_cause(cluster, vm), Rating.BAD, actions=(resume,))
    text = _why_unavailable(cluster, vm)
    return Status(tr("{name} is unavailable", name=vm.name), text, Rating.BAD)


def _why_unavailable(cluster: Cluster, vm: VirtualMachine) -> str:
    """Name what has failed: a disk's storage, or the VM's node."""
    lost = next(filter(None, (lost_disk(cluster, vm.owner, disk) for disk in needed_disks(cluster, vm))), "")
    if vm.state is VmState.PAUSED_CRITICAL and lost:
        return tr("{why}. The virtual machine resumes as soon as it can access its disks again.", why=lost)
    return tr("Its node has failed, or it can't access its disks. It resumes as soon as that is fixed.")


def task_status(cluster_view: ClusterView, task: Task) -> Status:
    """Describe a task that is queued or running. Only a start, a shutdown or the like has no job with an answer."""
    if status := task_job_status(cluster_view, task):
        return status
    cluster = cluster_view.cluster
    title = tr(TASK_KINDS[task.kind])
    if task.kind in _RUNNING_TITLES:
        title = tr(_RUNNING_TITLES[task.kind], vm=vm_name(cluster, task.vm), node=node_name(cluster, task.target))
    status = Status(
        title,
        sentence(task.message) or tr(_MEANINGS.get(task.phase, "")),
        icon="hourglass" if task.state is TaskState.QUEUED else "clock",
        actions=(skip_action(), *cancel_buttons_of_tasks(cluster_view, [task])),
        next_ns=job_clock_of(cluster_view.bridge).end_ns([task.id]),
    )
    return with_progress_of_task(cluster_view, task, status)


def _of_ended_task(cluster_view: ClusterView, task: Task | None) -> Status | None:
    """Describe how a task of a VM has ended. If it's no job, the state in the header says that it has succeeded."""
    if task is None:
        return None
    if status := task_job_status(cluster_view, task):
        is_closed = status.job is not None and line_jobs_of(cluster_view.bridge).is_closed(status.job)
        return None if is_closed else status
    if task.state is TaskState.SUCCEEDED:
        return None
    title = tr("{task}: {state}", task=tr(TASK_KINDS[task.kind]), state=tr(TASK_STATES[task.state]))
    return Status(sentence(task.message) or title, "", phase_of_task(task).rating, result_ns=task.ended_ns or 0)


_RUNNING_TITLES = {
    TaskKind.START: "{vm} is starting on {node}",
    TaskKind.FAILOVER: "{vm} is failing over to {node}",
    TaskKind.SHUT_DOWN: "{vm} is shutting down",
    TaskKind.SAVE: "{vm} is being saved",
    TaskKind.RESTART: "{vm} is restarting",
    TaskKind.RESIZE: "{vm} is restarting with another size",
}
_MEANINGS = {
    Phase.QUEUED: "It begins when other tasks have finished.",
    Phase.WAITING_FOR_TURN: "It keeps running until the virtual machines before it are back.",
    Phase.SAVING: "Its memory is written to disk. Clients can't reach it until it runs again.",
    Phase.READING: "Its memory is read from disk. Then it continues where it was saved.",
    Phase.SHUTTING_DOWN: "The guest is stopping its services. Clients lose their connections.",
    Phase.STARTING: "Clients can connect as soon as the guest is running.",
}
"""What a phase means for the user, where its name would only repeat the title."""


# Nodes and the cluster


def _of_isolated_node(cluster: Cluster, node: Node) -> Status:
    """Describe a node whose Cluster service is running, but that isn't in the cluster yet."""
    if is_joining(cluster, node):
        text = tr("It can communicate with the other nodes, so this only takes a few seconds.")
        return Status(
            tr("{name} is joining the cluster", name=node.name), text, icon="server-bolt", actions=(skip_action(),)
        )
    text = why_node_waits(cluster, node.id)
    return Status(tr("{name} is waiting to join", name=node.name), text, Rating.WARNING, "server-off")


def _starting(cluster_view: ClusterView, node: Node) -> Status | None:
    if not node.is_starting or node.quarantined_until_ns is not None or not is_simulated():
        return None
    up_ns = cluster_view.incidents.milestones().nodes.get(("node-up", node.id))
    text = ""
    if up_ns is not None:
        text = tr("It joins the cluster in {span}.", span=span(up_ns - cluster_view.time_ns))
    title = tr("{name} is starting", name=node.name)
    return Status(title, text, icon="server-bolt", actions=(skip_action(),), next_ns=up_ns)


def _silent_nodes(cluster: Cluster) -> Status | None:
    """Report the nodes of a followed cluster that don't answer, so that only their last known state is shown."""
    silent = [node for node in cluster.nodes.values() if node.is_up and node.unanswered_since_ns is not None]
    if not silent:
        return None
    if len(silent) == 1:
        return _unanswered(cluster, silent[0])
    title = tr("{names} don't answer", names=listed([node.name for node in silent]))
    return Status(title, tr("Their virtual machines are shown as they were last read."), Rating.WARNING, "help")


def _unanswered(cluster: Cluster, node: Node) -> Status | None:
    if node.unanswered_since_ns is None or not node.is_up:
        return None
    text = tr("Its virtual machines are shown as they were at {moment}.", moment=clock_text(node.unanswered_since_ns))
    advice = "" if is_unanswered(cluster) else tr("The cluster says that it's up. Check the network and WinRM there.")
    return Status(tr("{name} doesn't answer", name=node.name), joined(text, advice), Rating.WARNING, "help")


def _of_node(cluster_view: ClusterView, ref: Ref) -> Status | None:
    cluster = cluster_view.cluster
    node = cluster.nodes[ref.node]
    if node.quarantined_until_ns is not None and not node.is_up:
        return _of_quarantined_node(node, node.quarantined_until_ns)
    if node.state is NodeState.DOWN and not node.saves_power:
        return _of_down_node(cluster, node)
    if node.state is NodeState.ISOLATED:
        return _of_isolated_node(cluster, node)
    if node.state is NodeState.PAUSED:
        return _of_paused_node(cluster_view, node)
    tip = cluster.tips.of(ref.node)
    if tip is not None and tip.state is TipState.OPEN:
        actions = (
            StatusAction(tr("Implement"), "implement tip", (ref,), is_main=True, requests=(ImplementTip(tip.id),)),
            StatusAction(tr("Dismiss"), "dismiss tip", (ref,), requests=(DismissTip(tip.id),)),
        )
        title = tr("{name} is overloaded ({what})", name=node.name, what=tr(RESOURCES[tip.resource]).lower())
        return Status(title, sentence(move_text(cluster, tip)), Rating.WARNING, "flame", actions=actions)
    return None


def _of_quarantined_node(node: Node, until_ns: int) -> Status:
    template = "It failed too often within an hour, and can't join the cluster until its quarantine is cleared."
    if ends_by_itself(until_ns):
        template = "It failed too often within an hour, and can't join the cluster until {moment}."
    text = tr(template, moment=clock_text(until_ns))
    refs = (node_ref(node.id),)
    explanation = tr("The node rejoins the cluster now.")
    action = StatusAction(tr("Clear quarantine"), "node.clear-quarantine", refs, explanation, is_main=True)
    return Status(tr("{name} is quarantined", name=node.name), text, Rating.BAD, "lock", actions=(action,))


def _of_down_node(cluster: Cluster, node: Node) -> Status:
    text = tr("No virtual machines are on this node.")
    if count := len(cluster.vms_on(node.id)):
        text = counted(count, "{count} virtual machine is on this node.", "{count} virtual machines are on this node.")
    refs = (node_ref(node.id),)
    if node.has_power:
        explanation = tr("The node has power, but its Cluster service is stopped.")
        action = StatusAction(tr("Start Cluster Service"), "node.start-service", refs, explanation, is_main=True)
    else:
        explanation = tr("The node starts and joins the cluster.")
        action = StatusAction(tr("Power on"), "node.power-on", refs, explanation, is_main=True)
    return Status(tr("{name} is down", name=node.name), text, Rating.BAD, "server-off", actions=(action,))


def _of_paused_node(cluster_view: ClusterView, node: Node) -> Status:
    text = tr("The cluster places no virtual machines on this node until it is resumed.")
    actions = tuple(resume_buttons(cluster_view, [node.id]))
    return Status(tr("{name} is paused", name=node.name), text, Rating.WARNING, "player-pause", actions=actions)


def _of_tasks(cluster_view: ClusterView, ref: Ref) -> Status | None:
    """Describe the tasks on a node. Several tasks take one line with their number."""
    cluster = cluster_view.cluster
    active = [task for task in cluster.tasks_on(ref.node) if not task.state.has_ended]
    if not active:
        return None
    if len(active) == 1 and active[0].vm in cluster.vms:
        status = task_status(cluster_view, active[0])
        name = cluster.vms[active[0].vm].name
        return status if name in status.title else replace(status, summary=f"{name}: {status.words}")
    if of_job := node_job_status(cluster_view, active):
        return of_job
    running = sum(task.state is TaskState.RUNNING for task in active)
    title = counted(len(active), "{count} task in progress", "{count} tasks in progress")
    names = listed([cluster.vms[task.vm].name for task in active if task.vm in cluster.vms])
    queued = len(active) - running
    more = counted(queued, "{count} is queued.", "{count} are queued.") if queued else ""
    actions = [skip_action(), StatusAction(tr("Show tasks"), "view.tasks", (ref,))]
    if cluster_view.bridge.following is None:
        actions += cancel_buttons_of_tasks(cluster_view, [task for task in active if task.kind.is_migration])
    end_ns = job_clock_of(cluster_view.bridge).end_ns(task.id for task in active)
    text = f"{names}. {more}".strip()
    aside = time_until(cluster_view, end_ns)
    return Status(title, text, icon="list-check", aside=aside, actions=tuple(actions), next_ns=end_ns)


# Storage and networks


def _of_storage(cluster: Cluster, ref: Ref) -> Status | None:
    refs = (ref,)
    look = look_of(cluster, ref)
    state = look.state
    tone = look.state_rating
    if tone is None or not tone.is_trouble:
        return None
    if ref.kind is Kind.SAN:
        san = cluster.sans[SanId(ref.number)]
        text = tr("No node can access its LUNs.")
        return Status(tr("{name} has failed", name=san.name), text, Rating.BAD, actions=_restore(refs))
    if ref.kind is Kind.LUN:
        lun = cluster.luns[LunId(ref.number)]
        actions = () if lun.up else _restore(refs)
        text = tr(_UNAVAILABLE if tone is Rating.BAD else _WAIT)
        return Status(tr("{name}: {state}", name=lun.name, state=state), text, tone, actions=actions)
    volume = cluster.volumes[VolumeId(ref.number)]
    has_failed = not cluster.luns[volume.lun].up and cluster.pool.volume(volume.lun) is None
    actions = _restore((Ref(Kind.LUN, volume.lun),)) if has_failed else ()
    if not has_failed and volume.state is not VolumeState.DIRECT:
        actions = (StatusAction(tr("Change access..."), "volume.settings", refs),)
    text = _volume_text(cluster, volume)
    return Status(tr("{name}: {state}", name=volume.name, state=state), text, tone, actions=actions)


def _volume_text(cluster: Cluster, volume: Volume) -> str:
    """Say what the state of a volume means for the VMs on it."""
    if volume.going is not None or volume.moving_to is not None:
        return tr(_WAIT)
    state = volume_state(cluster, volume)
    if state is VolumeState.MAINTENANCE:
        return tr("Virtual machines can't use it while it is in maintenance mode.")
    if state is not VolumeState.REDIRECTED:
        return tr(_UNAVAILABLE)
    redirected = [
        node.name for node in cluster.nodes.values() if volume_access(cluster, node.id, volume) is Access.REDIRECTED
    ]
    if not redirected:  # A share has no coordinator: nodes without a path to its storage lose it.
        up_nodes = (node for node in cluster.nodes.values() if node.is_up)
        lost = [node.name for node in up_nodes if not volume_access(cluster, node.id, volume).is_there]
        return tr(
            "{names} can't access it. Virtual machines with disks on it are unavailable there.", names=listed(lost)
        )
    singular = "{names} accesses it through its coordinator, {coordinator}. That is slower."
    plural = "{names} access it through its coordinator, {coordinator}. That is slower."
    coordinator = node_name(cluster, volume.coordinator)
    return counted(len(redirected), singular, plural, names=listed(redirected), coordinator=coordinator)


def _of_link(cluster: Cluster, ref: Ref) -> Status | None:
    link = cluster.links[ref.link]
    if link.up:
        return None
    node = node_name(cluster, link.node)
    network = cluster.networks[link.network].name
    text = tr("{node} can't communicate over {network}.", node=node, network=network)
    return Status(tr("The link is down"), text, Rating.BAD, "plug-off", actions=_restore((ref,)))


def _restore(refs: tuple[Ref, ...]) -> tuple[StatusAction, ...]:
    return (StatusAction(tr("Restore"), "failure.restore", refs, is_main=True),)


_UNAVAILABLE = "Virtual machines with disks on it are unavailable until it is restored."
_WAIT = "Virtual machines with disks on it wait until this is finished."
