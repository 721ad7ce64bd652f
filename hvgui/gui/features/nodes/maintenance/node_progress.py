"""How far each node of a maintenance is, and how long its steps took."""

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.past_nights import NightStep
from hvgui.cluster.records.settings import MaintenancePlan, NodeOutcome, NodeTurn, PlanState, PlanStep
from hvgui.cluster.results.brief import Detail
from hvgui.cluster.results.maintenance_plan import MaintenanceForecast, NodeNight, format_minutes
from hvgui.cluster.values.names import list_names
from hvgui.gui.model.labels.vms import node_name
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.step_list import ListedStep, StepState
from hvgui.lab.maintenance.choices import node_nights

_MAX_NAMES = 8
_STEPS = {
    PlanStep.WAITING: "Waiting for repairs",
    PlanStep.DRAINING: "Draining",
    PlanStep.INSTALLING: "Installing",
    PlanStep.RESTARTING: "Restarting",
    PlanStep.REPAIRING: "Repairing storage",
    PlanStep.RETURNING: "Moving VMs back",
}
_OUTCOMES = {
    NodeOutcome.PENDING: ("Not done", StepState.PENDING),
    NodeOutcome.RUNNING: ("Waiting", StepState.CURRENT),
    NodeOutcome.DONE: ("Done", StepState.DONE),
    NodeOutcome.FAILED: ("Failed", StepState.STOPPED),
    NodeOutcome.NOT_BACK: ("Didn't come back", StepState.STOPPED),
    NodeOutcome.CANCELLED: ("Interrupted", StepState.CANCELED),
}


def turns_of(plan: MaintenancePlan) -> tuple[NodeTurn, ...]:
    """Return a turn for each node. A plan without turns only knows which nodes are done."""
    done = (NodeTurn(node, outcome=NodeOutcome.DONE) for node in plan.done)
    return plan.turns or (*done, *map(NodeTurn, plan.nodes))


def node_status(plan: MaintenancePlan, turn: NodeTurn) -> tuple[str, StepState]:
    """Return how far a node is."""
    step = turn.step
    if not plan.turns and turn.node == plan.present:
        step = plan.step
    # An upgrade without a time of its own for the installation spends it in the restart.
    if step is PlanStep.RESTARTING and plan.release and not plan.install_seconds:
        step = PlanStep.INSTALLING
    if step is not None:
        return tr(_STEPS[step]), StepState.CURRENT
    if turn.outcome is NodeOutcome.PENDING and plan.state is PlanState.RUNNING:
        return tr("Pending"), StepState.PENDING
    text, state = _OUTCOMES[turn.outcome]
    return tr(text), state


def _by_node(
    cluster: Cluster, now_ns: int, forecast: MaintenanceForecast | None
) -> list[tuple[NodeTurn, NodeNight | None, NodeNight | None]]:
    """Return each turn with its steps so far and with their forecast."""
    actual = {night.node: night for night in node_nights(cluster, now_ns)}
    expected = {} if forecast is None else {night.node: night for night in forecast.night.nodes}
    return [(turn, actual.get(turn.node), expected.get(turn.node)) for turn in turns_of(cluster.maintenance)]


def listed_turns(cluster: Cluster, now_ns: int, forecast: MaintenanceForecast | None) -> tuple[ListedStep, ...]:
    """Return the nodes as the steps of the job."""
    steps = []
    for turn, actual, expected in _by_node(cluster, now_ns, forecast):
        status, state = node_status(cluster.maintenance, turn)
        night = expected if state is StepState.PENDING else actual
        seconds = night.seconds if night is not None and night.steps else None
        steps.append(ListedStep(node_name(cluster, turn.node), status, seconds, state))
    return tuple(steps)


def planned_turns(forecast: MaintenanceForecast) -> tuple[ListedStep, ...]:
    """Return the nodes as steps that are all pending, for the time before the window starts."""
    nights = forecast.night.nodes
    return tuple(ListedStep(night.name, tr("Pending"), night.seconds or None) for night in nights)


def turns_detail(cluster: Cluster, now_ns: int, forecast: MaintenanceForecast | None) -> Detail:
    """Return the link that lists the steps and the VMs of each node."""
    lines = []
    for turn, actual, expected in _by_node(cluster, now_ns, forecast):
        status, _ = node_status(cluster.maintenance, turn)
        sentences = [f"{node_name(cluster, turn.node)}: {status}.", turn.message, _times_text(actual, expected)]
        for text, vms in (("Moved", turn.moved), ("Stopped", turn.stopped), ("Back", turn.returned)):
            if names := [cluster.vms[vm].name for vm in vms if vm in cluster.vms]:
                sentences.append(f"{tr(text)}: {list_names(names, _MAX_NAMES)}.")
        lines.append(" ".join(filter(None, sentences)))
    return Detail("Steps and VMs of each node", tuple(lines))


def _times_text(actual: NodeNight | None, expected: NodeNight | None) -> str:
    if actual is None:
        return ""
    times = []
    for step in NightStep:
        if not (seconds := actual.seconds_of(step)):
            continue
        text = f"{tr(step.title)} {format_minutes(seconds)}"
        if expected is not None and expected.seconds_of(step):
            text += tr(" (forecast {span})", span=format_minutes(expected.seconds_of(step)))
        times.append(text)
    return f"{', '.join(times)}." if times else ""
