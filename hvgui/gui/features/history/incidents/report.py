"""Saves the report of what happened."""

from collections.abc import Iterator
from functools import partial

from hvgui.exchange.files.cluster_privacy import privacy_of_cluster
from hvgui.exchange.files.permissions import Privacy
from hvgui.exchange.reports.incident_report import incidents_html
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.features.history.incidents.moments import clock_of, happened_so_far
from hvgui.gui.model.scheduling.slices import Slices
from hvgui.gui.model.terms import local_time
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.file_dialogs import ask_new_file, save_at, writing_text


def ask_report_file(context: CommandContext) -> None:
    """Ask for a file. The report is that of this moment, even if more happens while the dialog is open."""
    view = context.cluster_view
    if view is None:
        return
    happened = happened_so_far(view)
    following = view.bridge.following
    is_practice = following is not None and following.is_practice
    clock = clock_of(view)._replace(local_ns=local_time().at)
    chunks = incidents_html(happened, view.cluster.name, clock, is_practice=is_practice)
    save = partial(_save, context, chunks, privacy_of_cluster(view.cluster))
    ask_new_file(context.parent, tr("Save report"), (tr("Web page (*.html)"),), save, proposed="incidents")


def _save(context: CommandContext, chunks: Iterator[str], privacy: Privacy, path: str) -> None:
    """Write the report in slices, because hundreds of charts would hold the window."""
    slices = Slices("write the incident report", context.parent)

    def writing() -> Iterator[None]:
        page = []
        for chunk in chunks:
            page.append(chunk)
            yield
        save_at(path, writing_text(page, privacy), context.window.show_message)
        slices.deleteLater()

    slices.begin(writing())
