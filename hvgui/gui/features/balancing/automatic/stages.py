"""The three stages of a story: an overload is noticed, a VM is chosen, and the cluster migrates it."""

from typing import NamedTuple

from hvgui.cluster.records.balancing import Tip, WatchMode
from hvgui.cluster.records.tasks import Task, TaskState
from hvgui.cluster.rules.balancers import balances_itself
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import format_seconds, in_seconds
from hvgui.gui.features.balancing.automatic.story import BalancedVm, BalancingStory
from hvgui.gui.model.labels.balancing import BALANCER_MODES, quiet_text, share_text, span_text
from hvgui.gui.style.translate import tr
from hvgui.requests.core.request import node_name, vm_name


class Actors(NamedTuple):
    """Who balances, and which of its parts notice and choose."""

    whole: str
    monitor: str
    manager: str


class BalancingStage(NamedTuple):
    """One card below the graph."""

    title: str
    text: str
    time_ns: int | None = None
    """None: it hasn't happened."""


def actors_of(story: BalancingStory) -> Actors:
    """Only a made-up lab is known to have System Center."""
    is_by_cluster = story.move.is_by_cluster if story.move else balances_itself(story.cluster)
    if is_by_cluster:
        return Actors(tr("The cluster's balancer"), tr("The cluster's balancer"), tr("The balancer"))
    if is_imported(story.cluster):
        return Actors(tr("The lab's balancer"), tr("The lab's balancer"), tr("The balancer"))
    return Actors(tr("System Center"), tr("Operations Manager"), tr("Virtual Machine Manager"))


def stages_of(story: BalancingStory) -> tuple[BalancingStage, ...]:
    """Return what has happened, and for the other stages what would."""
    happened: tuple[BalancingStage, ...] = ()
    if story.tip is not None:
        happened = _of_tip(story, story.tip)
    elif story.move is not None:
        happened = _of_move(story, story.move)
    return (*happened, *_to_come(story)[len(happened) :])


def _to_come(story: BalancingStory) -> tuple[BalancingStage, ...]:
    actors = actors_of(story)
    watch = story.cluster.load_watch
    looks = tr("It averages over {span}.", span=span_text(watch.window_seconds))
    moves = tr("The VM keeps running.")
    if balances_itself(story.cluster):
        looks = f"{tr(BALANCER_MODES[story.cluster.auto_balancer.mode])}."
    elif watch.mode is WatchMode.MANUAL:
        moves = tr("Once you implement it.")
    elif hours := quiet_text(watch):
        moves = tr("Only {hours}.", hours=hours)
    return (
        BalancingStage(tr("{who} notices", who=actors.monitor), looks),
        BalancingStage(tr("{who} chooses", who=actors.manager), tr("A VM, and a node with room.")),
        BalancingStage(tr("The cluster live migrates it"), moves),
    )


def _of_tip(story: BalancingStory, tip: Tip) -> tuple[BalancingStage, ...]:
    noticed = _noticed(story, tip.node, tip.share, story.cluster.load_watch.window_seconds, tip.raised_ns)
    if tip.vm is None or tip.target is None:
        title = tr("{who} searched", who=actors_of(story).manager)
        return noticed, BalancingStage(title, tr("No move would help."), tip.raised_ns)
    return noticed, _chose(story, vm_name(story.cluster, tip.vm), tip.target, tip.raised_ns)


def _of_move(story: BalancingStory, move: BalancedVm) -> tuple[BalancingStage, ...]:
    task = move.task
    if cause := move.cause:
        noticed = _noticed(story, task.source, cause.share, cause.mean_seconds, cause.noticed_ns)
    else:
        noticed = _noticed(story, task.source, None, 0, task.asked_ns)
    return noticed, _chose(story, move.name, task.target, noticed.time_ns), _migrated(story, task)


def _noticed(story: BalancingStory, node: NodeId, share: float | None, seconds: int, time_ns: int) -> BalancingStage:
    name = node_name(story.cluster, node)
    if share is None or not story.knows_load_of(node):
        text = tr("{node} was above {limit}.", node=name, limit=story.limit_name)
    elif seconds:
        text = tr("{node} averaged {share} for {span}.", node=name, share=share_text(share), span=span_text(seconds))
    else:
        text = tr("{node} had assigned {share}.", node=name, share=share_text(share))
    return BalancingStage(tr("{who} noticed", who=actors_of(story).monitor), text, time_ns)


def _chose(story: BalancingStory, vm: str, target: NodeId, time_ns: int | None) -> BalancingStage:
    text = tr("{vm}, and {node} as its target.", vm=vm, node=node_name(story.cluster, target))
    return BalancingStage(tr("{who} chose", who=actors_of(story).manager), text, time_ns)


def _migrated(story: BalancingStory, task: Task) -> BalancingStage:
    if task.ended_ns is None:
        return BalancingStage(tr("The cluster is migrating it"), tr("The VM keeps running."), story.now_ns)
    if task.state is not TaskState.SUCCEEDED or task.result is None:
        text = tr("It was canceled." if task.state is TaskState.CANCELLED else "It has failed.")
        return BalancingStage(tr("The migration didn't finish"), text, task.ended_ns)
    time = format_seconds(in_seconds(task.ended_ns - task.asked_ns))
    text = tr("In {time}, with a blackout of {pause}.", time=time, pause=format_seconds(task.result.blackout_seconds))
    if is_imported(story.cluster):
        text = tr("Only in the lab.")
    return BalancingStage(tr("The cluster live migrated it"), text, task.ended_ns)
