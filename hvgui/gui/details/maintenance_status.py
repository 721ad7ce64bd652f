"""Describes a drain or rolling maintenance for the status line: progress, remaining time and result."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.events import Level
from hvgui.cluster.records.nodes import DrainState, Node, NodeState
from hvgui.cluster.records.settings import PlanStep
from hvgui.cluster.records.tasks import Task, TaskState
from hvgui.cluster.results.assessment import Aspect
from hvgui.cluster.results.brief import Remark
from hvgui.cluster.results.harm import NO_HARM, harm_of_outages
from hvgui.cluster.results.incident import WorkEnding
from hvgui.cluster.results.rating import NEUTRAL, Rating, worst_rating
from hvgui.cluster.rules.blackout import is_noticed
from hvgui.cluster.rules.knowledge.clients import counts_clients
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import format_seconds, nanoseconds
from hvgui.gui.details.pool_status import pool_status
from hvgui.gui.details.status import (
    SHOW_DRAIN,
    Status,
    StatusAction,
    has_trouble,
    joined,
    listed,
    lost_connections,
    notes,
    one_bar,
    remaining_troubles,
    sentence,
    skip_action,
    span,
    time_until,
)
from hvgui.gui.jobs.lookup import latest_drain, rating_of_running
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.drain_progress import DrainProgress, end_of_work_on
from hvgui.gui.model.job_clock import job_clock_of
from hvgui.gui.model.labels.nodes import half_done_nodes, what_was_interrupted
from hvgui.gui.model.labels.remarks import remaining_risks
from hvgui.gui.model.labels.running_jobs import PLAN_REQUESTS
from hvgui.gui.model.labels.vms import node_name
from hvgui.gui.model.migration import ProgressStep
from hvgui.gui.model.objects import Kind, Ref, node_ref
from hvgui.gui.model.terms import clock_seconds
from hvgui.gui.style.translate import counted, tr
from hvgui.lab.incidents.tracked import DrainIncident, Maintenance
from hvgui.requests.nodes.maintenance import UpdateFunctionalLevel
from hvgui.requests.nodes.pause_and_drain import drained_vms

_WHOLE_CLUSTER_KINDS = (Kind.CLUSTER, Kind.NODES)
_AFTER_MAINTENANCE = (
    Aspect.QUORUM,
    Aspect.NODE_STATE,
    Aspect.UNAVAILABLE,
    Aspect.N_MINUS_1,
    Aspect.POOL,
    Aspect.POOL_HEALTH,
)
"""What should be in order again when all nodes are back, besides the load and the rules of each node."""
_MAX_STEPS = 8
"""A plan with more nodes shows a single bar instead of one step per node."""
_STEP_TITLES = {
    PlanStep.WAITING: ("{names} waits for repairs.", "{names} wait for repairs."),
    PlanStep.DRAINING: ("{names} is draining.", "{names} are draining."),
    PlanStep.INSTALLING: ("{names} is installing.", "{names} are installing."),
    PlanStep.RESTARTING: ("{names} is restarting.", "{names} are restarting."),
    PlanStep.REPAIRING: ("{names} waits for its storage repair.", "{names} wait for their storage repair."),
    PlanStep.RETURNING: ("VMs are returning to {names}.", "VMs are returning to {names}."),
}
_STEP_SHARES = {PlanStep.WAITING: 0.0, PlanStep.INSTALLING: 0.3, PlanStep.RESTARTING: 0.55, PlanStep.REPAIRING: 0.8}
"""How much of a node's bar is filled when a step begins. The drain fills it up to the installation."""


def _drain_remarks(cluster: Cluster, drain: DrainProgress) -> tuple[Remark, ...]:
    """Return how many VMs have moved, which are moving, and how many clients the remaining ones have."""
    done = tr("{done} of {all} virtual machines have moved.", done=f"{len(drain.moved):,}", all=f"{drain.count:,}")
    moving = _moving_text(cluster, drain.moving)
    count = 0
    if counts_clients(cluster, (vm.id for vm in drain.left)):
        count = sum(vm.clients.connections for vm in drain.left)
    lost = _connections_lost(drain.moved)
    clients = counted(count, "The remaining VMs have {count} client.", "The remaining VMs have {count} clients.")
    losses = notes(lost_connections(cluster, lost) if lost else "", rating=Rating.WARNING)
    return (*losses, *notes(joined(done, moving), clients if count else ""))


def _moving_text(cluster: Cluster, tasks: Iterable[Task]) -> str:
    names = [cluster.vms[task.vm].name for task in tasks if task.kind.is_migration and task.vm in cluster.vms]
    if names:
        return counted(len(names), "{names} is moving.", "{names} are moving.", names=listed(names))
    return ""


def _connections_lost(tasks: Iterable[Task]) -> int:
    return sum(task.result.connections_lost for task in tasks if task.result is not None)


def _concerns(cluster: Cluster, ref: Ref, nodes: Iterable[NodeId]) -> bool:
    if ref.kind is Kind.VM:
        vm = cluster.vms[ref.vm]
        return vm.highly_available and vm.state.holds_memory and vm.owner in nodes
    return ref.kind in _WHOLE_CLUSTER_KINDS or (ref.kind is Kind.NODE and ref.node in nodes)


# In progress


def maintenance_in_progress(view: ClusterView, ref: Ref) -> Status | None:
    """Return the rolling maintenance, the drains or the failback that concern an object."""
    cluster = view.cluster
    plan = view.cluster.maintenance
    planned = plan.batch if ref.kind is Kind.VM else (*plan.done, *plan.nodes)
    if plan.present is not None and _concerns(cluster, ref, planned):
        return _of_running_plan(view, cluster.nodes[plan.present])
    draining = (node for node in cluster.nodes.values() if node.drain is DrainState.IN_PROGRESS)
    nodes = [node for node in draining if _concerns(cluster, ref, (node.id,))]
    return _draining(view, nodes) if nodes else _failing_back(view, ref)


def _tone_of_work(view: ClusterView, moves: Iterable[Task], requests: Sequence[str]) -> Rating:
    """Work in progress is only blue if it has harmed nobody, and its dialog doesn't expect it to."""
    so_far = Rating.WARNING if any(map(is_noticed, moves)) else Rating.IN_PROGRESS
    return rating_of_running(view.bridge, lambda job: requests[0] in job.operation_requests, so_far)


def _failing_back(view: ClusterView, ref: Ref) -> Status | None:
    cluster = view.cluster
    resumed = (operation.node for operation in cluster.operations.running if operation.request == "resume-node")
    node = next((node_id for node_id in resumed if node_id is not None and _concerns(cluster, ref, (node_id,))), None)
    if node is None or ref.kind is Kind.VM or not cluster.nodes[node].is_up:
        return None
    tasks = (task for task in cluster.tasks_on(node) if task.target == node and task.state is TaskState.RUNNING)
    text = joined(
        counted(len(cluster.vms_on(node)), "{count} virtual machine is on it.", "{count} virtual machines are on it."),
        _moving_text(cluster, tasks),
    )
    title = tr("VMs are failing back to {node}.", node=node_name(cluster, node))
    end_ns = end_of_work_on(view, [node])
    tone = _tone_of_work(view, (), ("resume-node",))
    return Status(title, text, tone, "tool", time_until(view, end_ns), actions=(skip_action(),), next_ns=end_ns)


def shut_down(view: ClusterView) -> Status | None:
    """Report that the cluster was shut down on purpose, which isn't a loss of quorum. None if it wasn't."""
    since_ns = view.incidents.log.shut_down_ns
    if since_ns is None or view.quorum_status.active:
        return None
    title = tr("The cluster was shut down at {moment}.", moment=clock_seconds(since_ns))
    coming = (node for node in view.cluster.nodes.values() if node.is_starting or node.state is NodeState.ISOLATED)
    if not any(coming):
        action = StatusAction(tr("Start Cluster"), "cluster.start", (Ref(Kind.CLUSTER),), is_main=True)
        return Status(
            title,
            tr("Clustered virtual machines can't run until it's started."),
            Rating.WARNING,
            "power",
            actions=(action,),
        )
    joins = view.incidents.milestones().nodes.items()
    back_ns = min((time_ns for (code, _), time_ns in joins if code == "node-up"), default=None)
    if back_ns is None:
        action = StatusAction(tr("Start Cluster"), "cluster.start", (Ref(Kind.CLUSTER),))
        text = tr("It starts as soon as enough votes are present.")
        return Status(title, text, Rating.WARNING, "power", actions=(skip_action(), action))
    text = tr("It starts again in {span}.", span=span(back_ns - view.time_ns))
    return Status(title, text, icon="power", actions=(skip_action(),), next_ns=back_ns)


def _draining(view: ClusterView, nodes: list[Node]) -> Status:
    progress = DrainProgress(view, nodes)
    names = listed([node.name for node in nodes])
    title = counted(len(nodes), "{names} is draining.", "{names} are draining.", names=names)
    remarks = _drain_remarks(view.cluster, progress)
    tone = _tone_of_work(view, progress.moved, ("drain-node",))
    icon = "stairs-down"
    refs = tuple(node_ref(node.id) for node in nodes)
    action = StatusAction(
        tr("Cancel drain"), "node.resume", refs, tip=tr("Resumes the node. Migrations in progress continue.")
    )
    drain = view.incidents.log.drains.get(nodes[0].id)
    if all(node.quarantined_until_ns is not None for node in nodes):
        title = counted(len(nodes), "{names} is quarantined.", "{names} are quarantined.", names=names)
        remarks = (*remarks, *notes(tr("A quarantined node leaves the cluster as soon as it's empty.")))
        tone = Rating.BAD
        icon = "lock"
        action = StatusAction(tr("Clear quarantine"), "node.clear-quarantine", refs)
    elif len(nodes) == 1 and drain is not None and drain.saves_power:
        title = tr("Power optimization is draining {name}.", name=names)
    end_ns = end_of_work_on(view, [node.id for node in nodes]) or progress.drained_ns
    aside = time_until(view, end_ns)
    steps = one_bar(progress.bar_share)
    measured = None
    if len(nodes) == 1:
        measured = view.bridge.session.measured_work.drain(nodes[0].id)
    if measured is not None and measured.forecast is not None:
        so_far_ns = view.time_ns - measured.operation.asked_ns
        forecast_ns = nanoseconds(measured.forecast.seconds)
        aside = tr("{so_far} so far, forecast {whole}", so_far=span(max(0, so_far_ns)), whole=span(forecast_ns))
    actions = (skip_action(), action, *_drain_graphs(view, nodes))
    return Status(title, "", tone, icon, aside, steps, actions, end_ns, remarks=remarks)


def _drain_graphs(view: ClusterView, nodes: list[Node]) -> list[StatusAction]:
    """Return the buttons that open the dialogs of drains."""
    drained = [node for node in nodes if latest_drain(view.bridge, node.id) is not None]
    template = "Show graph" if len(nodes) == 1 else "Show {name}"
    return [StatusAction(tr(template, name=node.name), SHOW_DRAIN, (node_ref(node.id),)) for node in drained]


class _StepProgress(NamedTuple):
    """How far the present step of a rolling maintenance has come."""

    share: float
    """How much of the bar of its nodes is filled."""
    end_ns: int | None = None
    remarks: tuple[Remark, ...] = ()
    outlook: str = ""
    """A sentence on its end, with the placeholders `{span}` and `{node}`."""


def _of_running_plan(view: ClusterView, node: Node) -> Status:
    cluster = view.cluster
    plan = cluster.maintenance
    batch = [cluster.nodes[node_id] for node_id in plan.batch if node_id in cluster.nodes]
    step = _progress_of_step(view, node, batch)
    outlook = ""
    if step.end_ns is not None and step.end_ns > view.time_ns:
        outlook = tr(step.outlook, node=node.name, span=span(step.end_ns - view.time_ns))
    count = len(plan.done) + len(plan.nodes)
    steps = one_bar((len(plan.done) + step.share * len(batch)) / count)
    if count <= _MAX_STEPS:
        steps = tuple(_steps_by_node(cluster, step.share))
    seen = view.incidents.log.maintenance
    plans = [operation.id for operation in cluster.operations.running if operation.request in PLAN_REQUESTS]
    return Status(
        _plan_title(cluster, batch),
        "",
        _tone_of_work(view, () if seen is None else seen.moves.values(), PLAN_REQUESTS),
        icon="tool",
        aside=time_until(view, job_clock_of(view.bridge).end_ns(plans)),
        steps=steps,
        actions=_plan_buttons(),
        next_ns=step.end_ns,
        remarks=(*notes(joined(_nodes_done_text(cluster), outlook)), *step.remarks),
    )


def _progress_of_step(view: ClusterView, node: Node, batch: list[Node]) -> _StepProgress:
    cluster = view.cluster
    plan = cluster.maintenance
    share = _STEP_SHARES.get(plan.step, 1.0)
    if plan.step is PlanStep.DRAINING:
        drain = DrainProgress(view, batch)
        share = drain.moved_share * (_STEP_SHARES[PlanStep.INSTALLING] if plan.restarts else 1)
        return _StepProgress(share, drain.drained_ns, _drain_remarks(cluster, drain), "The drain ends in about {span}.")
    if plan.step in (PlanStep.WAITING, PlanStep.REPAIRING):
        pool = pool_status(view) or Status("", "")
        return _StepProgress(share, pool.next_ns, (*notes(pool.title), *pool.remarks, *notes(pool.text)))
    if plan.step is PlanStep.RETURNING:
        back = len(cluster.vms_on(node.id))
        text = counted(back, "{count} virtual machine is on it now.", "{count} virtual machines are on it now.")
        return _StepProgress(share, remarks=notes(text))
    moves = notes(_moves_so_far(view))
    if plan.step is PlanStep.INSTALLING:
        # Each node's own time is drawn by the engine, so Skip ahead goes to the planned end, and then to the latest.
        ends = (plan.step_since_ns + nanoseconds(plan.install_seconds * part) for part in (1.0, 1.0 + plan.spread))
        return _StepProgress(share, next((end for end in ends if end > view.time_ns), None), moves)
    end_ns = view.incidents.milestones().nodes.get(("node-up", node.id))
    if end_ns is not None:
        passed = (view.time_ns - plan.step_since_ns) / max(1, end_ns - plan.step_since_ns)
        share += (_STEP_SHARES[PlanStep.REPAIRING] - share) * min(1.0, passed)
    return _StepProgress(share, end_ns, moves, "{node} rejoins the cluster in {span}.")


def _nodes_done_text(cluster: Cluster) -> str:
    plan = cluster.maintenance
    return tr("{done} of {all} nodes are done.", done=len(plan.done), all=len(plan.done) + len(plan.nodes))


def _plan_title(cluster: Cluster, batch: list[Node]) -> str:
    plan = cluster.maintenance
    step = plan.step
    if plan.release and not plan.install_seconds and step is PlanStep.RESTARTING:
        step = PlanStep.INSTALLING  # Such an upgrade installs during the restart.
    step_text = counted(len(batch), *_STEP_TITLES[step], names=listed([node.name for node in batch]))
    template = "Upgrade: {step}" if plan.release else "Rolling maintenance: {step}"
    return tr(template, step=step_text)


def _steps_by_node(cluster: Cluster, batch_share: float) -> Iterator[ProgressStep]:
    plan = cluster.maintenance
    for position, node in enumerate((*plan.done, *plan.nodes)):
        is_current = node in plan.batch
        done_share = min(1.0, batch_share) if is_current else float(position < len(plan.done))
        yield ProgressStep(node_name(cluster, node), 1.0, done_share, is_current)


def _plan_buttons() -> tuple[StatusAction, ...]:
    refs = (Ref(Kind.CLUSTER),)
    cancel_tip = tr("Resumes the current node as it is, and ends the plan.")
    return (
        skip_action(),
        StatusAction(tr("Details"), "cluster.maintenance-result", refs),
        StatusAction(tr("Cancel"), "cluster.maintenance-cancel", refs, tip=cancel_tip),
    )


def _moves_so_far(view: ClusterView) -> str:
    maintenance = view.incidents.log.maintenance
    if maintenance is None or maintenance.is_partial or not maintenance.moves:
        return ""
    lost_count = _connections_lost(maintenance.moves.values()) + _lost_by_stops(view.cluster)
    lost = lost_connections(view.cluster, lost_count, had_downtime=_had_downtime(view, maintenance))
    return joined(counted(len(maintenance.moves), "{count} migration so far.", "{count} migrations so far."), lost)


def _lost_by_stops(cluster: Cluster) -> int:
    """Return the connections of the VMs that maintenance has shut down or saved."""
    stopped = (vm for turn in cluster.maintenance.turns for vm in turn.stopped if vm in cluster.vms)
    return sum(cluster.vms[vm].clients.connections for vm in stopped)


def _had_downtime(view: ClusterView, maintenance: Maintenance) -> bool:
    """Return whether VMs were unavailable for another reason than a migration: the plan stopped them, or a failure."""
    outage = view.incidents.log.outage
    has_failed = outage is not None and outage.causes[-1].time_ns >= maintenance.first.time_ns
    return has_failed or any(turn.stopped for turn in view.cluster.maintenance.turns)


# The result


def maintenance_result(view: ClusterView, ref: Ref) -> Status | None:
    """Return the result of the last drain or rolling maintenance that affected an object, unless it was dismissed.

    A drain's result also disappears when its node is back in service.
    """
    if ref.kind is Kind.VM:
        return None
    latest = _latest_ended_work(view, ref)
    if latest is None or latest.last is None or view.incidents.is_closed(latest):
        return None
    took = span(latest.last.time_ns - latest.first.time_ns)
    if isinstance(latest, DrainIncident):
        return _drain_result(view, latest, took)
    return _plan_result(view, latest, took)


def _latest_ended_work(view: ClusterView, ref: Ref) -> DrainIncident | Maintenance | None:
    cluster = view.cluster
    log = view.incidents.log
    candidates: list[DrainIncident | Maintenance] = []
    for drain in log.drains.values():
        has_own_result = drain.plan is None and not drain.is_past and not drain.saves_power
        if has_own_result and _concerns(cluster, ref, (drain.node,)):
            candidates.append(drain)
    if log.maintenance is not None and _concerns(cluster, ref, (*cluster.maintenance.done, *cluster.maintenance.nodes)):
        candidates.append(log.maintenance)
    ended = (work for work in candidates if work.last)
    return max(ended, key=lambda work: work.last.serial if work.last else 0, default=None)


def failback_result(view: ClusterView, ref: Ref) -> Status | None:
    """Return the result of the last failback if it concerned an object, unless it was closed."""
    failback = view.incidents.log.failback
    if failback is None or failback.first.node is None or ref.kind is Kind.VM or view.incidents.is_closed(failback):
        return None
    if not _concerns(view.cluster, ref, (failback.first.node,)):
        return None
    title, _, text = failback.first.message.partition(". ")
    troubles = remaining_troubles(view, view.cluster.nodes)
    lost = _connections_lost(view.incidents.log.noticed_failbacks())
    text = joined(text, lost_connections(view.cluster, lost) if lost else "")
    is_good = failback.first.level is Level.INFORMATION and not has_trouble(troubles) and not lost
    return Status(
        sentence(title), text, Rating.GOOD if is_good else Rating.WARNING, result_of=failback, remarks=troubles
    )


def _clients_text(cluster: Cluster, moves: list[Task], *, had_downtime: bool, also_lost: int = 0) -> str:
    """Return what clients noticed of the migrations.

    `had_downtime`: VMs were also stopped, so a short blackout would sound better than it was, and isn't named.
    """
    pauses = [task.result.blackout_seconds for task in moves if task.result is not None]
    if not pauses:
        return ""
    lost = lost_connections(cluster, _connections_lost(moves) + also_lost, had_downtime=had_downtime)
    if had_downtime:
        return lost
    return joined(tr("The longest blackout was {span}.", span=format_seconds(max(pauses))), lost)


def _drain_result(view: ClusterView, drain: DrainIncident, took: str) -> Status | None:
    cluster = view.cluster
    node = cluster.nodes.get(drain.node)
    if node is None or not node.is_member or drain.last is None or drain.ending is WorkEnding.INTERRUPTED:
        return None
    work = view.bridge.session.measured_work
    moves = list(drain.moves.values())
    refs = (node_ref(node.id),)
    measured = work.drain(node.id)
    forecast = ""
    knows_pauses = True
    if measured is not None and measured.operation.ended_ns is not None:
        # Its migrations give its start and end more exactly than the polls that its events come from.
        took = span(measured.operation.ended_ns - measured.operation.asked_ns)
        # The last ones are still tasks, because they wait for their pauses to appear in the event log.
        moves = [job.task for job in work.moves_of(measured) if job.outcome.state is TaskState.SUCCEEDED]
        knows_pauses = all(task.result is not None for task in moves)
        if measured.forecast is not None:
            forecast = tr("The forecast was {span}.", span=span(nanoseconds(measured.forecast.seconds)))
    targets = listed(sorted({node_name(cluster, task.target) for task in moves}))
    moved = counted(len(moves), "{count} VM moved to {nodes}.", "{count} VMs moved to {nodes}.", nodes=targets)
    has_stopped_vms = not node.is_up and bool(cluster.vms_on(node.id))
    noticed = _clients_text(cluster, moves, had_downtime=has_stopped_vms) if knows_pauses else ""
    text = joined(moved if moves else "", noticed)
    actions = []
    harm = NO_HARM
    if (incident := view.bridge.account.of(drain)) is not None and incident.account.vms:
        text = joined(text, incident.effect)
        harm = harm_of_outages([incident.account])
    if node.state is NodeState.PAUSED:
        actions = [StatusAction(tr("Resume {name}", name=node.name), "node.resume", refs)]
        if drained_vms(cluster, node.id) or view.bridge.following is not None:
            tip = tr("Resumes the node, and moves its drained VMs back.")
            actions.append(StatusAction(tr("Fail roles back"), "node.fail-back", refs, tip=tip))
    elif node.state is NodeState.DOWN and node.has_power:
        text = joined(text, tr("Its Cluster service is stopped."))
        actions = [StatusAction(tr("Start Cluster Service"), "node.start-service", refs)]
    actions += _drain_graphs(view, [node])
    if drain.ending is not WorkEnding.COMPLETED:
        title = tr("The drain of {name} failed after {span}.", name=node.name, span=took)
        text = joined(sentence(drain.last.message), text)
        return Status(title, text, Rating.BAD, actions=tuple(actions), result_of=drain)
    staying = [vm.name for vm in cluster.vms_owned_by(node.id) if vm.state.holds_memory]
    if staying:
        singular = "{names} is still on it."
        plural = "{names} are still on it."
        text = joined(text, counted(len(staying), singular, plural, names=listed(staying)))
    troubles = remaining_troubles(view, (task.target for task in moves), (Aspect.N_MINUS_1, Aspect.POOL))
    troubles = (*remaining_risks(cluster, moves), *troubles)
    needs_attention = bool(staying) or has_trouble(troubles) or any(map(is_noticed, moves))
    tone = worst_rating(harm.rating, Rating.WARNING if needs_attention else Rating.GOOD)
    title = tr("{name} was drained in {span}.", name=node.name, span=took)
    if not node.has_power:
        title = tr("{name} is turned off. It was drained in {span}.", name=node.name, span=took)
    text = joined(forecast, text or tr("No virtual machine had to be migrated."))
    return Status(title, text, tone, actions=tuple(actions), result_of=drain, remarks=troubles)


def _plan_result(view: ClusterView, maintenance: Maintenance, took: str) -> Status:
    plan = view.cluster.maintenance
    moves = list(maintenance.moves.values())
    had_downtime = _had_downtime(view, maintenance)
    text = counted(len(moves), "There was {count} migration.", "There were {count} migrations.")
    noticed = _clients_text(view.cluster, moves, had_downtime=had_downtime, also_lost=_lost_by_stops(view.cluster))
    text = joined(text, noticed)
    if maintenance.is_partial:
        text = tr("The task list has the latest migrations.")
    troubles = remaining_troubles(view, view.cluster.nodes, _AFTER_MAINTENANCE)
    interrupted = (Remark(Rating.WARNING, interruption) for interruption in what_was_interrupted(view.cluster, moves))
    unsorted = (*interrupted, *half_done_nodes(view.cluster), *remaining_risks(view.cluster, moves), *troubles)
    remarks = tuple(sorted(unsorted, key=lambda remark: -remark.rating.rank))
    needs_attention = has_trouble(remarks) or had_downtime or any(map(is_noticed, moves))
    if maintenance.ending is WorkEnding.COMPLETED:
        template = "{plan} succeeded in {span}."
        if had_downtime:
            template = "{plan} succeeded in {span}, but not without interruptions."
        title = tr(template, plan=plan.title(), span=took)
        tone = Rating.WARNING if needs_attention else Rating.GOOD
    elif maintenance.ending is WorkEnding.CANCELLED:
        title = tr("{plan} was canceled after {span}.", plan=plan.title(), span=took)
        tone = Rating.WARNING if needs_attention else NEUTRAL
    else:
        title = tr("{plan} failed after {span}.", plan=plan.title(), span=took)
        tone = Rating.BAD
        text = joined(sentence(plan.message), text)
    refs = (Ref(Kind.CLUSTER),)
    actions = [StatusAction(tr("Details"), "cluster.maintenance-result", refs)]
    if plan.release and not UpdateFunctionalLevel().refusals(view.cluster):
        actions.append(StatusAction(tr("Update functional level..."), "cluster.functional-level", refs))
    title = joined(title, _nodes_done_text(view.cluster))
    return Status(title, text, tone, actions=tuple(actions), result_of=maintenance, remarks=remarks)
