"""Saves the results of What if: a report, a table of the cases, or a picture of the answer."""

from functools import partial
from pathlib import Path

from PySide6.QtCore import QObject, QPoint, QSize
from PySide6.QtGui import QPainter
from PySide6.QtWidgets import QMenu, QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink
from hvgui.cluster.results.what_if import WhatIfReport
from hvgui.exchange.files.atomic_write import write_text_atomically
from hvgui.exchange.files.cluster_privacy import privacy_of_cluster
from hvgui.exchange.files.replacing import any_file
from hvgui.exchange.reports.what_if_report import title_of, what_if_html
from hvgui.exchange.vhd.writing import Watch
from hvgui.gui.cards.panels import page_color
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.features.health.what_if.answer import case_sentence
from hvgui.gui.features.health.what_if.run import StudyRun
from hvgui.gui.graphs.exporting.export import save_painting
from hvgui.gui.model.labels.validation import view_report
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.answer_view import AnswerView
from hvgui.gui.widgets.controls import enable_unless
from hvgui.gui.widgets.file_dialogs import Fields, ask_new_file, save_at, writing
from hvgui.gui.widgets.worker_thread import FileWork
from hvgui.lab.health.lab_caveat import lab_caveat
from hvgui.lab.validation.running import report_path
from hvgui.lab.workers.pacing import DutyCycle
from hvgui.requests.core.request import node_name

_PICTURE_GAP = 8
_FIELDS: Fields = {
    "case": lambda cluster, outcome: title_of(outcome.case, cluster),
    "outcome": lambda _, outcome: outcome.value.value,
    "stay_down": lambda _, outcome: str(len(outcome.offline)),
    "longest_down_seconds": lambda _, outcome: f"{outcome.longest_down_seconds:.6g}",
    "left_behind": lambda _, outcome: str(len(outcome.left_behind)),
    "clients_notice": lambda _, outcome: str(outcome.clients),
    "overloaded_nodes": lambda cluster, outcome: " ".join(node_name(cluster, node) for node in outcome.overloaded),
    "seconds": lambda _, outcome: f"{outcome.seconds:.6g}",
    "in_words": lambda cluster, outcome: case_sentence(outcome, cluster),
}


class StudyExport(QObject):
    """Saves the results that were on screen when the user asked, even if the lab changes while a name is typed."""

    def __init__(self, context: CommandContext, run: StudyRun, answer: AnswerView, menu: QMenu) -> None:
        """Add the entries to `menu`."""
        super().__init__(answer)
        self._context = context
        self._run = run
        self._answer = answer
        self._work = FileWork(self)
        self._work.ended.connect(self._report_written)
        self._to_view: Path | None = None
        self.report = menu.addAction(tr("Save &report (HTML)..."), self._ask_report)
        self.table = menu.addAction(tr("Save table of the &cases (CSV)..."), self._ask_table)
        self.picture = menu.addAction(tr("Save &picture (PNG or SVG)..."), self._ask_picture)
        self.view = menu.addAction(tr("&View report in the browser"), self._view)

    def follow_run(self) -> None:
        """Offer the entries once there are results."""
        why = ""
        if self._run.is_busy:
            why = tr("The simulation is still running.")
        elif self._run.report is None or not self._run.outcomes:
            why = tr("No case has been simulated.")
        for action in (self.report, self.table, self.picture, self.view):
            enable_unless(action, why)

    def _ask_report(self) -> None:
        if self._run.report is not None:
            write = partial(self._write_report, self._run.report, self._run.cluster)
            kinds = (tr("Web pages (*.html)"),)
            ask_new_file(self._answer, tr("Save report as"), kinds, write, name="save report")

    def _ask_table(self) -> None:
        if self._run.report is not None:
            cluster = self._run.cluster
            write = writing(_FIELDS, cluster, self._run.report.outcomes, privacy_of_cluster(cluster))
            save = partial(save_at, write=write, show_message=self._context.window.show_message)
            ask_new_file(self._answer, tr("Save table as"), (tr("Tables (*.csv)"),), save, name="save table")

    def _ask_picture(self) -> None:
        kinds = (tr("Pictures (*.png)"), tr("Drawings (*.svg)"))
        save = partial(save_at, write=self._write_picture, show_message=self._context.window.show_message)
        ask_new_file(self._answer, tr("Save picture as"), kinds, save, name="save picture")

    def _write_picture(self, path: Path) -> None:
        """Save the band above the rest of the answer, without the row of controls that stands between them."""
        band = self._answer.banner
        rest_top = band.height() + _PICTURE_GAP
        size = QSize(band.width(), rest_top + self._answer.height())

        def paint(painter: QPainter) -> None:
            painter.fillRect(0, 0, size.width(), size.height(), page_color())
            for part, top in ((band, 0), (self._answer, rest_top)):
                part.render(painter, QPoint(0, top), renderFlags=QWidget.RenderFlag.DrawChildren)

        save_painting(size, paint, self._answer.accessibleName(), path, privacy_of_cluster(self._run.cluster))

    def _view(self) -> None:
        if self._run.report is not None and self._context.bridge is not None:
            beside = report_path(self._context.bridge.session.path)
            path = beside.with_name(f"{beside.stem} what-if.html")
            self._write_report(self._run.report, self._run.cluster, str(path), is_viewed=True)

    def _write_report(self, report: WhatIfReport, cluster: Cluster, path: str, *, is_viewed: bool = False) -> None:
        """Write the report on a thread, because it may be large."""
        if self._work.is_busy:
            self._context.window.show_message(tr("The last report is still being written. Try again."), Rating.WARNING)
            return

        def write(_watch: Watch) -> str:
            page = what_if_html(report, cluster, lab_caveat(cluster))
            write_text_atomically(page, Path(path), privacy_of_cluster(cluster), any_file, DutyCycle())
            return tr("The report was saved as {path}.", path=path)

        self._to_view = Path(path) if is_viewed else None
        self._work.begin(write)

    def _report_written(self, sentence: str, has_succeeded: bool) -> None:
        if not has_succeeded or self._to_view is None:
            self._context.window.show_message(sentence, Ink.ACCENT if has_succeeded else Rating.BAD)
        elif why := view_report(self._to_view):
            self._context.window.show_message(why, Rating.BAD)
