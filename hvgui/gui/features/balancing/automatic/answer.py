"""The answer of the Balancing tab: what has moved, what is about to, or why nothing does."""

from collections.abc import Iterator, Sequence

import numpy as np
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.balancing import (
    EVERY_SECONDS,
    MEAN_SECONDS,
    PATIENCE,
    BalancerMode,
    Tip,
    TipState,
    WatchedResource,
    WatchMode,
)
from hvgui.cluster.records.events import Event
from hvgui.cluster.records.gaps import OptionalSetting
from hvgui.cluster.records.tasks import TaskState
from hvgui.cluster.results.brief import Brief, Detail, Figure, as_sentence
from hvgui.cluster.results.metrics import RESOURCE_ROW
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.balancers import balances_itself
from hvgui.cluster.rules.blackout import is_noticed
from hvgui.cluster.rules.knowledge.unread_settings import setting_source
from hvgui.cluster.rules.storage.pool_capacity import max_nodes
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.calendar import DAY_NS
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import NANOSECONDS, format_clock, in_seconds
from hvgui.gui.features.balancing.automatic.stages import actors_of
from hvgui.gui.features.balancing.automatic.story import BalancedVm, BalancingStory, NodeLoad
from hvgui.gui.model.labels.balancing import dismissed_text, share_text, span_text, waiting_text
from hvgui.gui.model.labels.jobs import format_time_left
from hvgui.gui.style.translate import counted, tr
from hvgui.requests.core.request import node_name, vm_name

MOVED = "balancer-moved"
OFF = "balancer-off"
WAITING = "balancer-waits"
_LASTING_SAMPLES = 4
_MAX_LISTED_MOVES = 50
_LOAD_LABELS = {
    WatchedResource.PROCESSORS: "{node}'s CPU",
    WatchedResource.MEMORY: "{node}'s memory demand",
    WatchedResource.DISK: "{node}'s disk load",
    WatchedResource.NETWORK: "{node}'s network",
}


def balancing_answer(story: BalancingStory, moves: Sequence[Event]) -> Brief:
    """Return the answer in a lab. `moves` are the events with which moves began, oldest first."""
    if story.tip is not None:
        brief = _of_tip(story, story.tip)
    elif story.move is not None:
        brief = _of_move(story, story.move)
    else:
        brief = _of_loads(story)
    if count := sum(move.time_ns // DAY_NS == story.now_ns // DAY_NS for move in moves):
        brief = replace(
            brief, figures=(*brief.figures, Figure(str(count), counted(count, "move today", "moves today")))
        )
    earlier = list(moves)[:-1] if story.move else list(moves)
    lines = tuple(f"{format_clock(move.time_ns)}  {move.message}." for move in reversed(earlier[-_MAX_LISTED_MOVES:]))
    return replace(brief, details=(Detail("Earlier moves", lines),) if lines else ())


def answer_for_real_cluster(cluster: Cluster) -> Brief:
    """Return the answer that describes a real cluster's balancing settings."""
    outcome = tr("Readings don't tell who has moved a VM, or why.")
    if is_balancer_unread(cluster):
        return Brief(tr("The settings of the cluster's balancer weren't read"), outcome=outcome)
    headline = "The cluster's balancer is on" if balances_itself(cluster) else "The cluster doesn't balance itself"
    return Brief(tr(headline), Rating.IN_PROGRESS, outcome=outcome)


def is_balancer_unread(cluster: Cluster) -> bool:
    """Return whether the cluster's own balancer is only assumed to be on."""
    return balances_itself(cluster) and setting_source(cluster, OptionalSetting.BALANCER, cluster).is_guess


def _load_figures(story: BalancingStory, node: NodeId, resource: WatchedResource, *shares: float) -> tuple[Figure, ...]:
    if not story.knows_load_of(node, resource):
        return ()
    template = _LOAD_LABELS[resource]
    if resource is WatchedResource.MEMORY and balances_itself(story.cluster):
        template = "assigned on {node}"
    label = tr(template, node=node_name(story.cluster, node))
    return (Figure(" → ".join(map(share_text, shares)), label),)


# A move


def _of_move(story: BalancingStory, move: BalancedVm) -> Brief:
    task = move.task
    names = {"vm": move.name, "node": node_name(story.cluster, task.target), "who": actors_of(story).whole}
    outcome = tr("{node} was overloaded.", node=node_name(story.cluster, task.source))
    figures: tuple[Figure, ...] = ()
    if move.cause is not None:
        figures = _load_figures(story, task.source, story.resource, *_before_and_after(story, move, move.cause.share))
    if not task.state.has_ended:
        return Brief(tr("{vm} is moving to {node}", **names), Rating.IN_PROGRESS, outcome=outcome, figures=figures)
    if task.state is not TaskState.SUCCEEDED:
        rating = Rating.IN_PROGRESS if task.state is TaskState.CANCELLED else Rating.BAD
        return Brief(tr("{vm} didn't move to {node}", **names), rating, outcome=as_sentence(task.message))
    is_automatic = move.is_by_cluster or (move.cause is not None and move.cause.is_automatic)
    headline = tr("{who} moved {vm} to {node}" if is_automatic else "{vm} moved to {node}, as recommended", **names)
    rating, effect = _effect_of(story, move)
    brief = Brief(headline, rating, outcome=f"{outcome} {effect}", code=MOVED, figures=figures)
    return _with_next_round(story, brief)


def _with_next_round(story: BalancingStory, brief: Brief) -> Brief:
    """Add when the cluster's balancer looks again, if its move has left a node overloaded."""
    load = story.highest
    if load is None or not balances_itself(story.cluster) or not _is_lasting(story, load):
        return brief
    overload = _of_own_overload(story, load)
    if overload.code != WAITING:
        return brief
    return replace(brief, outcome=f"{brief.outcome} {overload.outcome}", code=WAITING)


def _effect_of(story: BalancingStory, move: BalancedVm) -> tuple[Rating, str]:
    if is_noticed(move.task):
        return Rating.WARNING, tr("Clients noticed the move.")
    if story.highest is not None and _is_lasting(story, story.highest):
        if story.highest.node == move.task.source:
            return Rating.WARNING, tr("It's still above {limit}.", limit=story.limit_name)
        return Rating.WARNING, tr(
            "{node} is above {limit} now.", limit=story.limit_name, node=node_name(story.cluster, story.highest.node)
        )
    if is_imported(story.cluster):
        return Rating.IN_PROGRESS, tr("This has only happened in the lab.")
    return Rating.GOOD, tr("Clients didn't notice.")


def _is_lasting(story: BalancingStory, load: NodeLoad) -> bool:
    """One spike near the limit mustn't change the color of a move."""
    newest = story.trace.loads.shares[-_LASTING_SAMPLES:, RESOURCE_ROW[load.resource], load.node]
    return story.is_judged or bool((newest > load.limit).all())


def _before_and_after(story: BalancingStory, move: BalancedVm, judged_share: float) -> Iterator[float]:
    yield judged_share
    task = move.task
    seconds, shares = story.trace.loads
    if task.ended_ns is not None and story.knows_load_of(task.source):
        later = shares[seconds > in_seconds(task.ended_ns), RESOURCE_ROW[story.resource], task.source]
        yield from later[np.isfinite(later)][:1].tolist()


# Nothing has moved yet


def _of_tip(story: BalancingStory, tip: Tip) -> Brief:
    cluster = story.cluster
    figures = _load_figures(story, tip.node, tip.resource, tip.share)
    if tip.state is TipState.DISMISSED:
        headline = tr("{node} is overloaded", node=node_name(cluster, tip.node))
        return Brief(headline, Rating.WARNING, outcome=f"{dismissed_text(cluster.load_watch, tip)}.", figures=figures)
    if tip.vm is None or tip.target is None:
        return replace(_nothing_can_move(story, tip.node), figures=figures)
    headline = tr("{vm} should move to {node}", vm=vm_name(cluster, tip.vm), node=node_name(cluster, tip.target))
    waiting = waiting_text(cluster, tip, story.now_ns)
    outcome = tr("{node} is overloaded. {waiting}.", node=node_name(cluster, tip.node), waiting=waiting)
    figures = _load_figures(story, tip.node, tip.resource, tip.share, tip.source_after)
    return Brief(headline, Rating.WARNING, outcome=outcome, figures=figures)


def _nothing_can_move(story: BalancingStory, node: NodeId) -> Brief:
    headline = tr("{node} is overloaded, and no VM can move", node=node_name(story.cluster, node))
    return Brief(headline, Rating.WARNING, outcome=_why_no_target(story, node) or _why_no_vm(story, node))


def _why_no_target(story: BalancingStory, source: NodeId) -> str:
    cluster = story.cluster
    judged = story.trace.judged.shares[-1]
    others = [node.id for node in cluster.open_nodes if node.id != source]
    if not others:
        return tr("No other node can host VMs.")
    shares = judged[:, [node for node in others if node < judged.shape[1]]]
    if np.isnan(shares).all():
        return tr("The average load of the other nodes isn't known yet.")
    margin = 0.0 if balances_itself(cluster) else PATIENCE[cluster.load_watch.aggressiveness].margin
    if (shares >= story.trace.limits[:, np.newaxis] - margin).any(axis=0).all():
        if len(cluster.member_nodes) >= max_nodes(cluster):
            return tr("Every other node is near a limit too. Upgrade the nodes, or raise the limits.")
        return tr("Every other node is near a limit too. Add a node, or raise the limits.")
    return ""


def _why_no_vm(story: BalancingStory, source: NodeId) -> str:
    cluster = story.cluster
    free_bytes = max(cluster.free_bytes_on(n.id) for n in cluster.open_nodes if n.id != source)
    vms = cluster.vms_owned_by(source)
    if all(vm.assigned_bytes > free_bytes for vm in vms if vm.is_running):
        return tr("No other node has the memory for one of its VMs.")
    return tr("Each of its VMs would overload the target, leave no room for a failover, or can't live migrate.")


def _of_loads(story: BalancingStory) -> Brief:
    cluster = story.cluster
    load = story.highest
    if not balances_itself(cluster) and cluster.load_watch.mode is WatchMode.OFF:
        brief = _while_off(story)
    elif load is not None and load.is_too_high:
        brief = _of_own_overload(story, load) if balances_itself(cluster) else _of_watched_overload(story, load)
    else:
        brief = _while_calm(story)
    if is_balancer_unread(cluster):
        brief = replace(brief, outcome=tr("The balancer's settings weren't read, so the lab assumes the defaults."))
    if load is None:
        return brief
    if not load.is_too_high:
        return replace(brief, figures=tuple(_highest_loads(story)))
    if balances_itself(cluster) and load.resource is WatchedResource.PROCESSORS:
        return replace(brief, figures=_load_and_average(story, load.node))
    return replace(brief, figures=_load_figures(story, load.node, load.resource, load.share))


def _load_and_average(story: BalancingStory, node: NodeId) -> tuple[Figure, ...]:
    """Return a node's processor load beside the average, which follows it slowly and is what the balancer judges."""
    row = RESOURCE_ROW[WatchedResource.PROCESSORS]
    now = _load_figures(story, node, WatchedResource.PROCESSORS, float(story.trace.loads.shares[-1, row, node]))
    average = share_text(float(story.trace.judged.shares[-1, row, node]))
    return (*now, Figure(average, tr("{span} average", span=span_text(MEAN_SECONDS))))


def _highest_loads(story: BalancingStory) -> Iterator[Figure]:
    for resource in (WatchedResource.PROCESSORS, WatchedResource.MEMORY):
        shares = story.trace.loads.shares[-1, RESOURCE_ROW[resource]]
        if np.isfinite(shares).any():
            node = NodeId(int(np.nanargmax(shares)))
            yield from _load_figures(story, node, resource, float(shares[node]))


def _while_off(story: BalancingStory) -> Brief:
    brief = Brief(tr("Automatic balancing is off"), Rating.IN_PROGRESS, outcome=tr("No VM moves by itself."), code=OFF)
    if story.highest is None or not story.highest.is_too_high:
        return brief
    outcome = tr("{node} is overloaded.", node=node_name(story.cluster, story.highest.node))
    return replace(brief, rating=Rating.WARNING, outcome=outcome)


def _while_calm(story: BalancingStory) -> Brief:
    up = [node.id for node in story.cluster.up_nodes]
    if not up:
        return Brief(tr("No node is up"))
    outcome = tr("{who} watches the loads.", who=actors_of(story).monitor)
    watched = [resource for resource, row in RESOURCE_ROW.items() if np.isfinite(story.trace.limits[row])]
    if not all(story.knows_load_of(node, resource) for node in up for resource in watched):
        return Brief(
            tr("Some loads weren't read"),
            outcome=tr("None of the known ones is above {limit}.", limit=story.limit_name),
        )
    rating = Rating.UNKNOWN if is_balancer_unread(story.cluster) else Rating.GOOD
    return Brief(tr("No node is overloaded"), rating, outcome=outcome)


def _of_watched_overload(story: BalancingStory, load: NodeLoad) -> Brief:
    watch = story.cluster.load_watch
    outcome = tr("Nothing moves until its average over {span} crosses the limit.", span=span_text(watch.window_seconds))
    if story.is_judged:
        patience_seconds = PATIENCE[watch.aggressiveness].samples * watch.sample_seconds
        outcome = tr("So is its average. That counts once it has lasted {span}.", span=span_text(patience_seconds))
    headline = tr("{node} is above {limit}", limit=story.limit_name, node=node_name(story.cluster, load.node))
    return Brief(headline, Rating.WARNING, outcome=outcome)


def _of_own_overload(story: BalancingStory, load: NodeLoad) -> Brief:
    cluster = story.cluster
    if story.is_judged and _why_no_target(story, load.node):
        return _nothing_can_move(story, load.node)
    headline = tr("{node} is above {limit}", limit=story.limit_name, node=node_name(cluster, load.node))
    if cluster.auto_balancer.mode is BalancerMode.ON_JOIN:
        return Brief(headline, Rating.WARNING, outcome=tr("The cluster's balancer only looks when a node joins."))
    if story.is_judged and _was_passed_over(story, load):
        return _nothing_can_move(story, load.node)
    time = format_time_left(in_seconds(next_round_ns(story.now_ns) - story.now_ns))
    outcome = tr("The cluster's balancer looks again in {time}.", time=time)
    return Brief(headline, Rating.WARNING, outcome=outcome, code=WAITING)


def next_round_ns(now_ns: int) -> int:
    """Return when the cluster's balancer looks at the loads next."""
    interval_ns = EVERY_SECONDS * NANOSECONDS
    return (now_ns // interval_ns + 1) * interval_ns


def _was_passed_over(story: BalancingStory, load: NodeLoad) -> bool:
    """Return whether the last round has seen this overload, and moved nothing."""
    round_seconds = in_seconds(story.now_ns) // EVERY_SECONDS * EVERY_SECONDS
    if not round_seconds or any(in_seconds(began_ns) == round_seconds for _, began_ns in story.trace.causes):
        return False
    seconds, shares = story.trace.judged
    return bool((shares[seconds == round_seconds, RESOURCE_ROW[load.resource], load.node] > load.limit).any())
