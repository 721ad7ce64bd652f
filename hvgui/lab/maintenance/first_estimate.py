"""A first estimate of a night's length, which is shown while that night is being simulated.

The turn of one typical node is simulated as if it began now, and stands for those of the others. The guests have other
loads in the window, and the cluster may change until then. So the estimate only has the steps of the nodes, and never
says that a plan works, or who notices it.
"""

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.past_nights import NightStep
from hvgui.cluster.records.settings import PlanStep, Unmovable
from hvgui.cluster.results.maintenance_plan import (
    MaintenanceChoices,
    NodeNight,
    SimulatedNight,
    StepSpan,
    format_minutes,
)
from hvgui.cluster.values.calendar import MINUTE_NS, Calendar
from hvgui.cluster.values.ids import NodeId
from hvgui.engine.procedures.nodes.maintenance import duration_factor
from hvgui.engine.state.world import World
from hvgui.lab.maintenance.choices import protected_vms, requests_of, window_of
from hvgui.lab.maintenance.night import typical_night
from hvgui.lab.maintenance.watching import has_restless_memory
from hvgui.lab.what_if.trial import Pause
from hvgui.requests.checks.nodes.maintenance_checks import interruptions
from hvgui.requests.checks.storage.pool_checks import turn_problems
from hvgui.requests.nodes.maintenance import USUAL_SPREAD

_SLOW_FROM_VMS = 50
_MAX_DOUBTFUL_SHARE = 0.1
_DOUBTFUL_SHARE_OF_REPAIR = 0.3
"""A repair follows what the guests write, which depends on the hour. In the samples, it was off by up to this much."""
_DOUBTFUL_SHARE_OF_SCALING = 0.5
"""Of what a node's memory adds to a drain, or takes from it. Some of its VMs may be shut down instead of moved."""


def is_worth_estimating(cluster: Cluster) -> bool:
    """Return whether the first night takes a while. With Dynamic Memory at work, the hours before it do."""
    return len(cluster.vms) >= _SLOW_FROM_VMS or has_restless_memory(cluster)


def first_estimate(present: World, pause: Pause, *, choices: MaintenanceChoices) -> SimulatedNight | None:
    """Return the steps of all nodes in the window. None: one turn doesn't tell, or the night may not complete."""
    cluster = present.cluster
    if not _are_turns_alike(choices) or _may_stop(cluster, choices):
        return None
    by_memory = sorted(choices.nodes, key=cluster.assigned_bytes_on)
    typical = by_memory[len(by_memory) // 2]
    tried = typical_night(present, replace(choices, nodes=(typical,)), pause)
    if not tried.is_completed:
        return None
    start_ns = end_ns = window_of(choices)[0]
    turns = []
    for node in choices.nodes:
        turns.append(_turn_like(tried.nodes[0], present, node, end_ns))
        end_ns = turns[-1].steps[-1].end_ns
    if sum(_doubtful_ns(turn, tried.nodes[0]) for turn in turns) > _MAX_DOUBTFUL_SHARE * (end_ns - start_ns):
        return None
    return SimulatedNight(present.seed, start_ns, end_ns, nodes=tuple(turns))


def estimate_text(night: SimulatedNight, calendar: Calendar) -> str:
    """Return the sentences that tell an estimate."""
    minutes = round(night.seconds / 60)  # Once, so that the length and the end add up.
    length = format_minutes(60 * minutes)
    end = calendar.night_time(night.start_ns + minutes * MINUTE_NS, night.start_ns)
    return f"Judging by one node, it takes about {length} and ends at {end}. Whether it works is still being checked."


def _are_turns_alike(choices: MaintenanceChoices) -> bool:
    """Return whether there are several turns, and each begins with the VMs where they were at the start."""
    is_one_by_one = choices.nodes_at_once == 1 and len(choices.nodes) > 1
    return is_one_by_one and choices.moves_back and not choices.has_failure


def _may_stop(cluster: Cluster, choices: MaintenanceChoices) -> bool:
    """Return whether the night may be refused, or stop at another node than the one that is tried."""
    if choices.unmovable is Unmovable.STOP_PLAN or requests_of(cluster, choices)[-1].obstacles(cluster):
        return True
    if interruptions(cluster, choices.nodes, tuple(protected_vms(cluster, choices))):
        return True
    return any(tuple(turn_problems(cluster, (node,), restarts=True)) for node in choices.nodes)


def _turn_like(typical: NodeNight, world: World, node: NodeId, start_ns: int) -> NodeNight:
    """Return the typical turn for another node, with that node's own memory, and its times to install and restart."""
    memory_on = world.cluster.assigned_bytes_on
    move_factor = memory_on(node) / memory_on(typical.node) if memory_on(typical.node) else 1.0
    restart_factor = duration_factor(world, node, PlanStep.RESTARTING, USUAL_SPREAD)
    factors = {
        NightStep.DRAIN: move_factor,
        NightStep.INSTALL: duration_factor(world, node, PlanStep.INSTALLING, USUAL_SPREAD),
        NightStep.RESTART: restart_factor,
        NightStep.REPAIR: restart_factor,  # The pool repairs what was written while the node was off.
        NightStep.MOVE_BACK: move_factor,
    }
    steps = []
    for span in typical.steps:
        length_ns = round((span.end_ns - span.start_ns) * factors[span.step])
        steps.append(StepSpan(span.step, start_ns, start_ns + length_ns))
        start_ns += length_ns
    return NodeNight(node, world.cluster.nodes[node].name, typical.result, tuple(steps))


def _doubtful_ns(turn: NodeNight, typical: NodeNight) -> float:
    """Return by how much a turn may be off."""
    doubtful_ns = 0.0
    for span, tried in zip(turn.steps, typical.steps, strict=True):
        length_ns = span.end_ns - span.start_ns
        if span.step is NightStep.REPAIR:
            doubtful_ns += _DOUBTFUL_SHARE_OF_REPAIR * length_ns
        elif span.step in (NightStep.DRAIN, NightStep.MOVE_BACK):
            doubtful_ns += _DOUBTFUL_SHARE_OF_SCALING * abs(length_ns - (tried.end_ns - tried.start_ns))
    return doubtful_ns
