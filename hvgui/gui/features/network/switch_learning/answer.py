"""The answer of the Switch tab: where the switch sends a VM's packets, and whether that is where the VM is."""

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.tasks import MigrationResult, Task, TaskKind
from hvgui.cluster.results.brief import Brief, Figure, as_sentence
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.blackout import is_noticed
from hvgui.cluster.values.units import format_seconds
from hvgui.gui.features.network.switch_learning.story import SwitchStage, SwitchStory
from hvgui.gui.style.translate import tr

_BEFORE_LEARNING = {
    SwitchStage.RESTING: (
        "The switch knows {vm} at port {port}",
        "When a VM migrates, one ARP packet tells the switch its new port.",
    ),
    SwitchStage.COPYING: (
        "The switch still sends {vm}'s packets to port {port}",
        "{vm} keeps running on {node} while its memory is copied.",
    ),
    SwitchStage.PAUSED: (
        "{vm} is leaving {node}, and the switch doesn't know",
        "Packets still go to port {port}, where nothing answers them.",
    ),
    SwitchStage.ANNOUNCING: (
        "{vm} is telling the switch where it is now",
        "Until its ARP packet arrives, packets still go to port {port}.",
    ),
}


def switch_answer(cluster: Cluster, story: SwitchStory | None) -> Brief:
    """Return the answer above the picture."""
    if story is None:
        outcome = tr("It learns the port of a VM that runs and is connected to a network.")
        return Brief(tr("The switch knows no VM"), Rating.IN_PROGRESS, outcome=outcome)
    names = {"vm": story.vm.name, "node": cluster.nodes[story.known.node].name, "port": story.known.port}
    if story.outage:
        return Brief(tr("{vm} has lost a network", **names), Rating.WARNING, outcome=as_sentence(story.outage))
    if story.stage is not SwitchStage.LEARNED or story.task is None:
        headline, outcome = _BEFORE_LEARNING[story.stage]
        return Brief(tr(headline, **names), Rating.IN_PROGRESS, outcome=tr(outcome, **names))
    rating, outcome = _effect_on_clients(story.task)
    figures = () if story.task.result is None else _figures(story, story.task.kind, story.task.result)
    return Brief(tr("The switch knows where {vm} is", **names), rating, outcome=outcome, figures=figures)


def _effect_on_clients(task: Task) -> tuple[Rating, str]:
    if task.result is None:
        # A migration's result only waits for a video that has stalled.
        return Rating.WARNING, tr("One ARP packet corrected its table, but the video has stalled.")
    if task.result.connections_lost:
        return Rating.WARNING, tr("One ARP packet corrected its table, but connections had already timed out.")
    if is_noticed(task):
        return Rating.WARNING, tr("One ARP packet corrected its table, but clients noticed the pause.")
    return Rating.GOOD, tr("One ARP packet corrected its table, before any connection timed out.")


def _figures(story: SwitchStory, kind: TaskKind, result: MigrationResult) -> tuple[Figure, ...]:
    pause = "blackout" if kind is TaskKind.LIVE_MIGRATION else "downtime"
    figures = [Figure(format_seconds(result.blackout_seconds), tr(pause))]
    lost_count = result.connections_lost
    # The VM's clients may have been changed since the migration.
    if count := max(story.vm.clients.connections, lost_count):
        lost = tr("{lost} of {count}", lost=f"{lost_count:,}", count=f"{count:,}")
        figures.append(Figure(lost, tr("connections lost"), Rating.WARNING if lost_count else None))
    return tuple(figures)
