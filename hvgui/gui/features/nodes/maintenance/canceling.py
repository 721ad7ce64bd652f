"""Asks before a maintenance is canceled, and says in what state that leaves its nodes."""

from typing import TYPE_CHECKING

from PySide6.QtWidgets import QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.settings import PlanStep
from hvgui.cluster.values.names import list_names
from hvgui.gui.commands.command import CLUSTER_MENU, Command
from hvgui.gui.commands.planning import CommandPlan
from hvgui.gui.model.labels.vms import node_name
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.question import confirmation
from hvgui.requests.core.problems import warning
from hvgui.requests.nodes.maintenance import CancelMaintenance

if TYPE_CHECKING:
    from hvgui.gui.commands.context import CommandContext

_LEFT_IN = {
    PlanStep.WAITING: "{node} hasn't been drained, and stays as it is.",
    PlanStep.DRAINING: "{node} is draining. It's resumed without its updates, and its VMs don't move back.",
    PlanStep.INSTALLING: "{node} is installing. It's resumed half updated, without a restart, and can then get VMs.",
    PlanStep.RESTARTING: "{node} is restarting. It returns to service afterwards, and its VMs don't move back.",
    PlanStep.REPAIRING: "{node} has restarted. Its storage repair continues, and no more VMs move back to it.",
    PlanStep.RETURNING: "{node} has restarted. Some of its VMs may stay on other nodes.",
}


def ask_cancel(context: CommandContext, parent: QWidget | None = None) -> None:
    """Ask before canceling a maintenance. The clock waits, so that the question stays true."""
    if context.bridge is None:
        return
    session = context.bridge.session
    was_playing = context.bridge.pace.playing
    context.bridge.pause(tr("until you answer"))
    warnings = tuple(
        warning("half-done", sentence, subject=context.cluster.name) for sentence in left_by_cancel(context.cluster)
    )
    command = Command("cluster.maintenance-cancel", "Cancel maintenance", CLUSTER_MENU)
    dialog = confirmation(command, CommandPlan(((CancelMaintenance(), warnings),)), context, parent or context.parent)
    dialog.buttons.cancel.setText(tr("Continue maintenance"))
    if was_playing:
        dialog.finished.connect(lambda _result: session.play())
    dialog.open()


def left_by_cancel(cluster: Cluster) -> tuple[str, ...]:
    """Return sentences on the state in which canceling now would leave the nodes."""
    plan = cluster.maintenance
    sentence = _LEFT_IN[plan.step]
    if plan.release and plan.step is PlanStep.INSTALLING:
        sentence = "{node} is being reinstalled. It rejoins the cluster when that is done, without its VMs."
    waiting = [node_name(cluster, node) for node in plan.nodes if node not in plan.batch]
    rest = (tr("{names} won't be updated.", names=list_names(waiting)),) if waiting else ()
    return (*(tr(sentence, node=node_name(cluster, node)) for node in plan.batch), *rest)
