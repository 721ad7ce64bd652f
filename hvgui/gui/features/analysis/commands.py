"""Commands for reports and runbooks."""

from pathlib import Path

from hvgui.gui.commands.command import CLUSTER_MENU, FILE_MENU, Command
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.commands.lazy_dialogs import opens
from hvgui.gui.commands.request_commands import no_lab
from hvgui.gui.style.translate import tr
lazy from hvgui.gui.features.analysis.health_report_dialog import health_report_dialog
lazy from hvgui.gui.model.labels.validation import view_report
lazy from hvgui.gui.widgets.runbook_dialog import runbook_dialog
lazy from hvgui.lab.validation.running import last_report

RUNBOOK_COMMANDS = (
    Command(
        "file.save-runbook",
        "Save runbook...",
        FILE_MENU,
        icon="terminal-2",
        run=opens(lambda: runbook_dialog),
        reason=no_lab,
        explanation="Saves your actions in this lab as a PowerShell script for the real cluster, with a report.",
        followed=False,
    ),
)


def _report(context: CommandContext) -> Path | None:
    if context.bridge is not None:
        return last_report(context.bridge.session.path)
    return None


def _no_report(context: CommandContext) -> str:
    if not context.has_lab:
        return no_lab(context)
    if _report(context) is not None:
        return ""
    return tr("This cluster hasn't been validated yet.")


def _view_report(context: CommandContext) -> None:
    path = _report(context)
    wrong = view_report(path) if path is not None else ""
    if wrong:
        context.window.show_message(wrong)


REPORT_COMMANDS = (
    Command(
        "cluster.report",
        "View last validation report",
        CLUSTER_MENU,
        icon="search",
        run=_view_report,
        reason=_no_report,
        explanation="Opens the last validation report of this lab in your browser.",
        needs_cluster=True,
    ),
    Command(
        "cluster.status-report",
        "Health report...",
        CLUSTER_MENU,
        icon="file-plus",
        run=opens(lambda: health_report_dialog),
        reason=no_lab,
        changes=False,
        explanation="Saves the findings, their fixes and what has changed as one page to print or pass on.",
    ),
)
