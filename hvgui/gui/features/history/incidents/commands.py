"""The command that saves what happened as a report."""

from hvgui.gui.commands.command import CLUSTER_MENU, Command
from hvgui.gui.commands.request_commands import no_lab
lazy from hvgui.gui.features.history.incidents.report import ask_report_file

COMMANDS = (
    Command(
        "cluster.incident-report",
        "Incident report...",
        CLUSTER_MENU,
        icon="download",
        run=lambda context: ask_report_file(context),
        reason=no_lab,
        changes=False,
        explanation="Saves what happened as one page for a ticket, with the downtime of every virtual machine.",
    ),
)
