"""Describes a plan and its moves: gain, status, forecast, result, and why it can't be run."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from operator import itemgetter

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.balancing import Policy
from hvgui.cluster.records.tasks import TaskState
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.results.balance_plan import BalancePlan, LeftOut, NodeBalance, PlannedMove
from hvgui.cluster.results.brief import Brief, Detail, Remark, brief_of, forecast_remarks, rests_on, sentences_of
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.blackout import is_noticed
from hvgui.cluster.values.names import list_names
from hvgui.cluster.values.units import format_bytes, format_seconds, in_seconds
from hvgui.gui.features.balancing.optimize.plan_run import MoveRun, PlanRun, PlanStatus, told
from hvgui.gui.features.balancing.optimize.plan_skip import plan_seconds_left
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.labels.jobs import format_time_left
from hvgui.gui.model.labels.sources import with_guesses
from hvgui.gui.model.labels.states import PHASES, TASK_STATES
from hvgui.gui.model.labels.vms import node_name, task_step
from hvgui.gui.model.tree import name_key
from hvgui.gui.model.undo import reason_of
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.tables.table_model import Column, Number, TableKind
from hvgui.gui.widgets.file_dialogs import Fields
from hvgui.lab.messages.errors import FOLLOWED, READ_ONLY
from hvgui.requests.core.request import vm_name

_AGAIN = "Create a new plan."


def score_explained() -> str:
    """Explain the score."""
    return tr(
        "The score measures how unevenly the nodes are loaded. It adds the standard deviations of memory in use, "
        "virtual processors, and the load on processors, memory, disks and network. Each node without N-1 "
        "capacity adds 1, and each virtual machine on a node that should be empty adds 20. A score of 0 means "
        "perfect balance. The score is compatible with hbal from Ganeti."
    )


def plan_brief(cluster: Cluster, plan: BalancePlan) -> Brief:
    """Return what the plan achieves, and the problems that remain."""
    words, tone = _achieved(cluster, plan)
    remarks = forecast_remarks(plan.assessment)
    if plan.doubt:
        remarks.append(Remark(Rating.UNKNOWN, tr("N-1 capacity is unknown: {doubt}.", doubt=plan.doubt)))
    scores = tr("It goes from {before} to {after}.", before=f"{plan.score_before:.4f}", after=f"{plan.score_after:.4f}")
    details = (Detail("How balance is measured", (*sentences_of(score_explained()), scores)), rests_on(plan.assessment))
    return with_guesses(brief_of(words, Rating(tone) if tone else Rating.IN_PROGRESS, remarks, details), cluster)


def _achieved(cluster: Cluster, plan: BalancePlan) -> tuple[str, str]:
    if plan.moves:
        price = _lost_cover_text(cluster, plan)
        return f"{price} {_moves_text(cluster, plan)}".lstrip(), "warning" if price else ""
    hindrance = nothing_to_move(cluster)
    if hindrance:
        return hindrance, "warning"
    if plan.left_out:
        said = tr("No virtual machine can be moved now: {why}", why=left_out_text(cluster, plan.left_out[0]))
        return said, "warning"
    if plan.policy is Policy.PACK and plan.emptied:
        return tr("The virtual machines already run on as few nodes as possible."), "good"
    if plan.policy is Policy.PACK:
        return tr("No node can be emptied, because the others don't have enough capacity."), "good"
    return tr("The cluster is balanced. No migration would improve it noticeably."), "good"


def _lost_cover_text(cluster: Cluster, plan: BalancePlan) -> str:
    lost = [cluster.nodes[row.node].name for row in plan.nodes if row.covered_before and not row.covered_after]
    if plan.doubt or not lost:
        return ""
    return tr("The cluster will no longer survive the failure of {nodes}.", nodes=list_names(lost, word="or"))


def _moves_text(cluster: Cluster, plan: BalancePlan) -> str:
    effort = tr(
        "This takes {moves} in {rounds} and about {time}.",
        moves=counted(len(plan.moves), "{count} live migration", "{count} live migrations"),
        rounds=counted(plan.rounds, "{count} round", "{count} rounds"),
        time=format_seconds(plan.seconds),
    )
    if plan.policy is Policy.PACK:
        return f"{counted(len(plan.emptied), '{count} node will be empty.', '{count} nodes will be empty.')} {effort}"
    if plan.score_after > plan.score_before:  # Separating VMs that belong apart, or emptying a node, may cost balance.
        return f"{tr('The load will be less even.')} {effort}"
    return f"{_gain_text(cluster, plan)} {effort}"


def _gain_text(cluster: Cluster, plan: BalancePlan) -> str:
    """Name the most loaded node that the plan relieves, and a node that ends up with more than that one had."""
    memory, processors = tr("memory"), tr("processors")
    loads = [(row.memory_before, row.memory_after, memory, row.node) for row in plan.nodes]
    loads += [(row.processor_before, row.processor_after, processors, row.node) for row in plan.nodes]
    relieved = max((load for load in loads if round(100 * load[1]) < round(100 * load[0])), default=None)
    if relieved is None:
        return tr("The load of no node's memory or processors falls by a whole percent.")
    burdened = max((load for load in loads if load[1] > max(load[0], relieved[0])), key=itemgetter(1), default=None)
    return " ".join(
        tr(
            "{node} {goes} from {before} to {after} of its {resource}.",
            node=node_name(cluster, node),
            goes=tr("goes" if after < before else "rises"),
            before=share_text(before),
            after=share_text(after),
            resource=resource,
        )
        for before, after, resource, node in filter(None, (relieved, burdened))
    )


def nothing_to_move(cluster: Cluster) -> str:
    """Return why a plan can't have any moves in this cluster, or an empty string if it can."""
    up = [node for node in cluster.nodes.values() if node.is_up]
    running = [vm for vm in cluster.vms.values() if vm.state is VmState.RUNNING and cluster.nodes[vm.owner].is_up]
    if not up:
        return tr("No node of {cluster} is up. Start a node first.", cluster=cluster.name)
    if len(up) == 1:
        return tr("Only {node} is up, so there is no other node to migrate to.", node=up[0].name)
    if not any(node.takes_vms for node in up):
        return tr("All nodes are paused. Resume a node first.")
    if not running:
        return tr("There is nothing to balance because no virtual machines are running.")
    if not any(vm.highly_available for vm in running):
        return tr("Only clustered virtual machines can be balanced, and none of the running ones is clustered.")
    return ""


def left_out_text(cluster: Cluster, one: LeftOut) -> str:
    """Describe a VM that can't be moved, with the reason."""
    if one.target == one.source:
        vm, node = vm_name(cluster, one.vm), node_name(cluster, one.source)
        return tr("{vm} stays on {node}: {reason}.", vm=vm, node=node, reason=one.reason)
    return tr(
        "{vm} to {node}: {reason}.",
        vm=vm_name(cluster, one.vm),
        node=node_name(cluster, one.target),
        reason=one.reason,
    )


def emptied_text(cluster: Cluster, plan: BalancePlan) -> str:
    """Describe the nodes that can be turned off, or return an empty string."""
    names = sorted((node_name(cluster, node) for node in plan.emptied), key=name_key)
    if not names:
        return ""
    return tr("These nodes will be empty and can be turned off: {nodes}.", nodes=list_names(names, 6, commas_only=True))


def move_text(cluster: Cluster, move: PlannedMove) -> str:
    """Describe a move for screen readers."""
    words = "Round {round}: {vm} ({memory}) from {source} to {target} in about {time}"
    if move.on_the_way:
        words = "Round {round}: {vm} ({memory}) from {source} to {target} in about {time}, before it moves on"
    return tr(
        words,
        round=move.round,
        vm=vm_name(cluster, move.vm),
        memory=format_bytes(move.memory_bytes),
        source=node_name(cluster, move.source),
        target=node_name(cluster, move.target),
        time=format_seconds(move.seconds),
    )


# Ranges for the tiles


def span(nodes: Sequence[NodeBalance], share: Callable[[NodeBalance], float]) -> str:
    """Return the minimum and maximum of all nodes: `31 – 88 %`."""
    values = [share(node) for node in nodes]
    if not values:
        return "–"
    low, high = share_text(min(values)), share_text(max(values))
    return high if low == high else f"{low.removesuffix(' %')} – {high}"


def share_text(share: float) -> str:
    """Format a share as `12 %`, without a minus sign for rounding errors."""
    return f"{abs(round(share * 100))} %"


def covered(nodes: Sequence[NodeBalance], is_covered: Callable[[NodeBalance], bool]) -> str:
    """Return for how many nodes the cluster has N-1 capacity: `62 of 64`."""
    some = sum(is_covered(node) for node in nodes)
    return tr("{some} of {all}", some=f"{some:,}", all=f"{len(nodes):,}")


def memory_before(node: NodeBalance) -> float:
    """Return a node's memory usage before the plan, for `span`."""
    return node.memory_before


def memory_after(node: NodeBalance) -> float:
    """Return a node's memory usage after the plan, for `span`."""
    return node.memory_after


def processor_before(node: NodeBalance) -> float:
    """Return a node's processor usage before the plan, for `span`."""
    return node.processor_before


def processor_after(node: NodeBalance) -> float:
    """Return a node's processor usage after the plan, for `span`."""
    return node.processor_after


def node_text(name: str, node: NodeBalance, doubt: str = "") -> str:
    """Describe a node before and after, for the tooltip and screen readers."""
    return "\n".join(
        (
            name,
            tr("Virtual machines: {before} before, {after} after", before=node.vms_before, after=node.vms_after),
            tr(
                "Memory in use: {before} before, {after} after",
                before=share_text(node.memory_before),
                after=share_text(node.memory_after),
            ),
            tr(
                "Processor demand: {before} before, {after} after",
                before=share_text(node.processor_before),
                after=share_text(node.processor_after),
            ),
            tr("N-1 capacity is unknown.") if doubt else _cover_text(node),
        )
    )


def _cover_text(node: NodeBalance) -> str:
    if node.covered_after:
        if node.covered_before:
            return tr("The other nodes have capacity for its virtual machines (N-1).")
        return tr("The other nodes will have capacity for its virtual machines (N-1), which they don't have now.")
    if node.covered_before:
        return tr("The other nodes have capacity for its virtual machines now, but not after the plan (N-1).")
    return tr("The other nodes don't have capacity for its virtual machines, neither before nor after the plan (N-1).")


def plan_status_text(run: PlanRun, bridge: Bridge, changed: tuple[str, ...]) -> tuple[str, str]:
    """Describe the status with its tone. `changed` contains differences from the plan's expectations."""
    match run.standing:
        case PlanStatus.RUNNING:
            return _running(run, bridge), ""
        case PlanStatus.STOPPING:
            left = sum(not one.is_over for one in run.of_round(run.round))
            said = counted(
                left, "Stopping after {count} migration has ended.", "Stopping after {count} migrations have ended."
            )
            return said + _time(bridge), ""
        case PlanStatus.CHANGED:
            return f"{run.reason} " + tr("Create a new plan, or continue anyway."), "warning"
        case PlanStatus.FAILED:
            return f"{run.reason} " + tr(_AGAIN), "bad"
        case PlanStatus.DONE:
            losses = (
                f" {tr('Clients were affected.')}"
                if any(move.last is not None and is_noticed(move.last) for move in run.moves)
                else ""
            )
            return _done(run) + losses, "warning" if run.balanced or losses else "good"
    return _ready(run, changed)


def _ready(run: PlanRun, changed: tuple[str, ...]) -> tuple[str, str]:
    if changed:
        return tr("The cluster has changed since this plan was created. {what}", what=told(changed)), "warning"
    if run.has_begun:
        return run.reason, ""
    return tr("Not started."), ""


def _running(run: PlanRun, bridge: Bridge) -> str:
    return tr(
        "Round {round} of {rounds}, {made} of {all} moved. About {span} left.",
        round=run.round,
        rounds=run.plan.rounds,
        span=format_time_left(max(1.0, plan_seconds_left(run, bridge))),
        made=run.made,
        all=len(run.moves),
    ) + _time(bridge)


def _time(bridge: Bridge) -> str:
    return "" if bridge.pace.playing else " " + tr("The simulation is paused. Press Play to continue.")


def _done(run: PlanRun) -> str:
    seconds = taken_seconds(run.moves)
    if seconds is None:
        return run.reason
    took, forecast = format_seconds(seconds), format_seconds(run.plan.seconds)
    return f"{run.reason} " + tr("Duration: {took}. Forecast: {forecast}.", took=took, forecast=forecast)


def why_cannot_run(run: PlanRun | None, bridge: Bridge, *, is_planning: bool) -> str:
    """Return why no round can start now, or an empty string if one can."""
    if is_planning:
        return tr("The plan is still being created.")
    if run is None or not run.moves:
        return tr("There are no virtual machines to migrate.")
    if bridge.session.is_read_only:
        return str(READ_ONLY if bridge.following is None else FOLLOWED)
    return reason_of(bridge.timeline) or _not_to_go_on(run)


def _not_to_go_on(run: PlanRun) -> str:
    if run.is_under_way:
        return tr("Round {round} is in progress.", round=run.round)
    if run.standing is PlanStatus.FAILED:
        return tr("This plan can't continue. {again}", again=tr(_AGAIN))
    return tr("All migrations have been completed.") if run.standing is PlanStatus.DONE else ""


def why_cannot_plan(run: PlanRun | None) -> str:
    """Return why no plan can be created now, or an empty string if one can."""
    if run is not None and run.is_under_way:
        return tr("Migrations are in progress. Stop them first, or wait until they are completed.")
    return ""


def why_cannot_stop(run: PlanRun | None) -> str:
    """Return why there is nothing to stop, or an empty string if there is."""
    if run is None or not run.is_under_way:
        return tr("No migrations are in progress.")
    return ""


def _took(run: MoveRun) -> float | None:
    if run.last is None or run.last.result is None:
        return None
    return run.last.result.duration_seconds


def _blackout(run: MoveRun) -> float | None:
    if run.last is None or run.last.result is None:
        return None
    return run.last.result.blackout_seconds


def _target(cluster: Cluster, run: MoveRun) -> str:
    name = node_name(cluster, run.move.target)
    return tr("{node} (temporary)", node=name) if run.move.on_the_way else name


def status(run: MoveRun) -> str:
    """Return the status of a move."""
    if run.refused:
        return run.refused
    if run.last is None:
        return tr("Planned") if run.task is None else tr("Requested")
    if not run.last.state.has_ended:
        return tr(PHASES[run.last.phase])
    words = tr(TASK_STATES[run.last.state])
    return words if run.went_well or not run.last.message else f"{words}: {run.last.message}"


def look(run: MoveRun) -> tuple[str, str]:
    """Return the icon and tint of a move."""
    if run.went_well:
        return (
            ("alert-triangle", "warning") if run.last is not None and is_noticed(run.last) else ("circle-check", "good")
        )
    if run.is_over:
        cancelled = run.is_skipped or (run.last is not None and run.last.state is TaskState.CANCELLED)
        return ("x", "muted") if cancelled else ("circle-x", "bad")
    return ("circle", "muted") if run.last is None else ("arrow-move-right", "accent")


def _status(view: ClusterView, run: MoveRun) -> str:
    """Return the status with its progress."""
    if run.last is None or run.is_over:
        return status(run)
    words = task_step(view, run.last)
    return words[:1].upper() + words[1:]


def _seconds(name: str, title: str, value: Callable[[MoveRun], float | None], width: int, explanation: str) -> Column:
    return Number(name, title, lambda _, run: value(run), width, format_seconds, explanation=explanation)


MOVE_TABLE = TableKind(
    id="plan moves",
    rows="Planned migrations",
    columns=(
        Column("round", "Round", lambda _, run: run.move.round, 8),
        Column(
            "vm",
            "Virtual machine",
            lambda _, run: run.name,
            18,
            order=name_key,
            has_tick=True,
            tip=lambda _, run: tr("Clear the check box to keep {vm} on its node and create a new plan.", vm=run.name),
        ),
        Column("from", "From", lambda view, run: node_name(view.cluster, run.move.source), order=name_key),
        Column(
            "to",
            "To",
            lambda view, run: _target(view.cluster, run),
            16,
            order=name_key,
            explanation="Temporary: this move only makes room, and the virtual machine moves on in a later round.",
        ),
        Number("memory", "Memory", lambda _, run: run.move.memory_bytes, 9, format_bytes),
        _seconds(
            "seconds",
            "Forecast",
            lambda run: run.move.seconds,
            11,
            "Estimated duration. It's longer if the source node is too busy to compress the memory.",
        ),
        _seconds(
            "blackout",
            "Blackout",
            lambda run: run.move.blackout_seconds,
            9,
            "Expected time during which the virtual machine is unavailable.",
        ),
        _seconds("took", "Duration", _took, 10, "Time since the migration started."),
        _seconds(
            "blackout-was", "Actual blackout", _blackout, 12, "Time during which the virtual machine was unavailable."
        ),
        Column(
            "status",
            "Status",
            _status,
            30,
            icon=lambda _, run: look(run),
            tint=lambda _, run: "bad" if look(run)[1] == "bad" else "",
        ),
    ),
    unmatched="No migrations match the filter.",
    key=id,
    is_filled=True,
)


def _plain(seconds: float | None) -> str:
    return "" if seconds is None else f"{seconds:.3f}"


MOVE_FIELDS: Fields = {
    "round": lambda _, run: str(run.move.round),
    "vm": lambda _, run: run.name,
    "from": lambda cluster, run: node_name(cluster, run.move.source),
    "to": lambda cluster, run: node_name(cluster, run.move.target),
    "on_the_way": lambda _, run: "yes" if run.move.on_the_way else "no",
    "memory_bytes": lambda _, run: str(run.move.memory_bytes),
    "seconds": lambda _, run: _plain(run.move.seconds),
    "blackout_seconds": lambda _, run: _plain(run.move.blackout_seconds),
    "status": lambda _, run: status(run),
    "took_seconds": lambda _, run: _plain(_took(run)),
    "blackout_was_seconds": lambda _, run: _plain(_blackout(run)),
}
"""Plain values for export to other programs: names, bytes and seconds."""


def taken_seconds(runs: Sequence[MoveRun]) -> float | None:
    """Return the total duration of all rounds without the time between them, or None if a move hasn't ended."""
    spans: dict[int, tuple[int, int]] = {}
    for run in (one for one in runs if not one.is_skipped):
        if run.last is None or run.last.ended_ns is None:
            return None
        asked, ended = spans.get(run.move.round, (run.last.asked_ns, run.last.ended_ns))
        spans[run.move.round] = (min(asked, run.last.asked_ns), max(ended, run.last.ended_ns))
    return sum(in_seconds(ended - asked) for asked, ended in spans.values())
