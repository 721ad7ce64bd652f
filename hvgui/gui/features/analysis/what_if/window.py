"""The what-if window: options, progress, the overall result, and all scenarios."""

from __future__ import annotations

from typing import TYPE_CHECKING

from PySide6.QtCore import Qt
from PySide6.QtGui import QKeyEvent
from PySide6.QtWidgets import QHBoxLayout, QProgressBar, QPushButton, QScrollArea, QSplitter, QTabWidget, QWidget

from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.what_if import WhatIfKind, WhatIfOutcome, WhatIfReport
from hvgui.cluster.values.units import format_clock
from hvgui.gui.features.analysis.what_if.export import AnalysisExport
from hvgui.gui.features.analysis.what_if.form import ChoiceForm, FailureChoice, rough_duration
from hvgui.gui.features.analysis.what_if.matrix_view import GradeLegend, MatrixView
from hvgui.gui.features.analysis.what_if.outcomes import CASE_TABLE, CaseRow, Grade, case_row, tried_row
from hvgui.gui.features.analysis.what_if.results import CasePage
from hvgui.gui.features.analysis.what_if.run import StudyRun
from hvgui.gui.features.analysis.what_if.summary import analysis_brief, main_outcome
from hvgui.gui.model.objects import Kind, Ref, vm_ref
from hvgui.gui.style.application_style import fit_on_screen
from hvgui.gui.style.theme import set_role, set_tone
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.tables.table_model import TableModel
from hvgui.gui.tables.table_view import TableView
from hvgui.gui.widgets.answer_view import AnswerView
from hvgui.gui.widgets.controls import ElidedLabel, WrappedLabel, hbox, link_button, push_button, vbox, with_name
from hvgui.gui.widgets.dialogs import SecondaryWindow

if TYPE_CHECKING:
    from hvgui.gui.commands.context import CommandContext
    from hvgui.gui.model.bridge import Bridge
    from hvgui.gui.model.cluster_view import Refresh


class WhatIfWindow(SecondaryWindow):
    """Not modal. Closes with its lab."""

    def __init__(self, context: CommandContext, bridge: Bridge, choice: FailureChoice) -> None:
        super().__init__(context.parent, "what-if", can_maximize=True)
        self.setWindowTitle(tr("What if: {cluster}", cluster=bridge.cluster.name))
        self.context, self._bridge = context, bridge
        self.report: WhatIfReport | None = None
        self._numbers: dict[object, int] = {}
        self.run = StudyRun(bridge, self)
        self.form = ChoiceForm(bridge.cluster, choice)
        self.table = TableModel(CASE_TABLE, parent=self)
        self.view = TableView(self.table, self)
        self.matrix = MatrixView(self)
        self.legend = GradeLegend(self)
        self.page = CasePage(self)
        self.saving = AnalysisExport(self)
        self._build()
        self._connect()
        self.form.changed.emit()
        self.answer.show_sentence(tr("No analysis yet. Scenarios are simulated on a copy, so the lab isn't affected."))
        self.resize(1400, 860)
        fit_on_screen(self)

    # Layout

    def _build(self) -> None:
        self.estimate = WrappedLabel(parent=self, role="muted", name="estimate")
        self.start = self._button(tr("S&tart"), "start")
        self.start.setDefault(True)
        self.cancel = self._button(tr("Ca&ncel"), "cancel")
        self.cancel.setEnabled(False)
        self.bar = with_name(QProgressBar(self), "progress", tr("Progress"))
        self.bar.setTextVisible(False)
        self.bar.setFixedSize(160, 8)
        self.bar.hide()
        self.bar.setRange(0, 1)
        self.said = WrappedLabel(parent=self, name="said")
        self.moment = with_name(ElidedLabel(self), "verdict moment")
        self.moment.setAlignment(Qt.AlignmentFlag.AlignRight | Qt.AlignmentFlag.AlignVCenter)
        going = hbox((self.estimate, 2), (self.moment, 3), self.bar, self.start, self.cancel)
        self.answer = AnswerView(self, "verdict words", self._results())
        self.to_health = link_button(tr("What to fix first"), "to health", self._show_health)
        self.to_health.setToolTip(tr("Closes this window, and shows the cluster's Health tab."))
        self.to_health.hide()
        self.answer.details.row.insertWidget(2, self.to_health)
        parts = (self.form, going, (self.answer, 1), self._ending())
        self.setLayout(vbox(*parts, margins=(14, 10, 14, 10), spacing=6))

    def _results(self) -> QWidget:
        left = QWidget(self)
        self.caption = WrappedLabel(tr("The scenarios appear here when you start."), self, role="muted")
        self.caption.setToolTip(
            tr(
                "A cell shows the failure of the nodes in its row and column, and the diagonal that of one node. "
                "To zoom, use Ctrl and the mouse wheel, or + and -. Press 0 to fit."
            )
        )
        left.setLayout(vbox(self.caption, (self.matrix, 1), self.legend, margins=0))
        self.tabs = with_name(QTabWidget(self), "results", tr("Results"))
        self.tabs.addTab(self.page, tr("Selected scenario"))
        self.tabs.addTab(self.view, tr("All scenarios"))
        both = QSplitter(Qt.Orientation.Horizontal, self)
        both.addWidget(left)
        both.addWidget(self.tabs)
        # On a screen of 1280 pixels, five cards only fit in a row beside a narrow grid.
        both.setSizes([320, 950] if len(self._bridge.cluster.nodes) == 5 else [380, 890])
        both.setChildrenCollapsible(False)
        # Otherwise open details make the window taller than a small screen, and hide Save and Close.
        area = QScrollArea(self)
        area.setFrameShape(QScrollArea.Shape.NoFrame)
        area.setFocusPolicy(Qt.FocusPolicy.NoFocus)
        area.setWidgetResizable(True)
        area.setWidget(both)
        return area

    def _ending(self) -> QHBoxLayout:
        close = self._button(tr("Close"), "close")
        close.clicked.connect(self.reject)
        return hbox((self.said, 1), self.saving.view, self.saving.save, close)

    def _button(self, title: str, name: str) -> QPushButton:
        return push_button(title, name, parent=self)

    def _connect(self) -> None:
        self.start.clicked.connect(self.begin)
        self.cancel.clicked.connect(self._cancel)
        self.form.changed.connect(self._estimate)
        self.run.began.connect(self._began)
        self.run.came.connect(self._take)
        self.run.ended.connect(self._ended)
        self.run.failed.connect(self._failed)
        self.run.aged.connect(self._show_moment)
        self.view.chosen.connect(self._chosen_in_table)
        self.view.opened.connect(self._go_to_page)
        self.matrix.picture.chosen.connect(self.view.choose)
        self.matrix.picture.opened.connect(self._go_to_page)
        self.page.wanted.connect(self._reveal)
        self.saving.said.connect(self._show_message)
        self.context.window.theme.changed.connect(self._redress)
        if self.context.cluster_view is not None:
            self.context.cluster_view.refreshed.connect(self._follow)
        self._bridge.world_replaced.connect(self._world_replaced)
        self._bridge.destroyed.connect(self.reject)

    # User actions

    def choose(self, choice: FailureChoice | None) -> None:
        """Select other options when the command is used again."""
        if choice is not None and self.run.is_busy:
            self._show_message(
                tr("An analysis is running. Cancel it or wait until it is finished before you start another one."),
                "warning",
            )
        elif choice is not None:
            self.form.choose(choice)

    def begin(self) -> None:
        """Simulate the selected scenarios, unless an analysis is running."""
        cluster = self._bridge.cluster
        cases = self.form.choice.cases(cluster)
        if not cases or self.run.is_busy:
            return
        self.report = None
        self._numbers = {case: number for number, case in enumerate(cases)}
        self.table.show_rows(case_row(number, case, cluster) for number, case in enumerate(cases))
        self.matrix.picture.show_rows(self.table.all_rows, cluster)
        self.legend.count(self.table.all_rows)
        self.page.show_case(None, None)
        has_pairs = any(case.kind is WhatIfKind.CRASH and len(case.nodes) > 1 for case in cases)
        set_role(self.caption, "section")
        self.caption.setText(tr("One node fails (diagonal), or two") if has_pairs else tr("Scenarios"))
        self.bar.setRange(0, len(cases))
        self.bar.setValue(0)
        self.answer.show_sentence(tr("Simulating..."))
        self.moment.show_message("")
        self._show_message("", "")
        self.run.begin(cases)
        self._enable()

    def _cancel(self) -> None:
        self.cancel.setEnabled(False)
        self.run.cancel()

    def _chosen_in_table(self, rows: tuple[CaseRow, ...]) -> None:
        for row in rows:
            self.matrix.picture.show_trial(row.number)
            self._show(row.number)

    def _show(self, number: int) -> None:
        self.page.show_case(self.table.known[number], self.run.cluster or self._bridge.cluster)

    def _go_to_page(self) -> None:
        self.tabs.setCurrentWidget(self.page)
        self.page.view.setFocus()

    def _show_health(self) -> None:
        self.context.window.show_tab(Ref(Kind.CLUSTER), "health")
        self.reject()

    def _reveal(self, vm: int) -> None:
        if vm not in self._bridge.cluster.vms:
            self._show_message(tr("This virtual machine is no longer in the lab."), "warning")
            return
        self._show_message("", "")
        self.context.window.reveal(vm_ref(vm))

    # Progress

    def _began(self) -> None:
        self._show_moment()

    def _take(self, news: tuple[WhatIfOutcome, ...]) -> None:
        cluster = self.run.cluster
        if cluster is None:
            return
        rows = {self._numbers[one.case]: one for one in news}
        self.table.put(tried_row(self.table.known[number], one, cluster) for number, one in rows.items())
        self.matrix.picture.refresh(self.table.all_rows, rows)
        self.legend.count(self.table.all_rows)
        tried = self.bar.value() + len(news)
        self.bar.setValue(tried)
        if self.run.is_busy:
            self._show_progress(tried)
        if self.matrix.picture.number in rows:
            self._show(self.matrix.picture.number or 0)
        self.saving.enable()

    def _show_progress(self, tried: int) -> None:
        whole, rest = self.bar.maximum(), self.run.rest_seconds
        bad = sum(bool(row.down) or row.grade is Grade.NO_QUORUM for row in self.table.all_rows)
        said = tr("{tried} of {whole} simulated", tried=f"{tried:,}", whole=f"{whole:,}")
        if rest is not None:
            said = tr("{said}, {time} remaining", said=said, time=rough_duration(rest))
        so_far = (
            counted(
                bad,
                "In {count} scenario so far, virtual machines stay offline.",
                "In {count} scenarios so far, virtual machines stay offline.",
            )
            if bad
            else tr("So far, no virtual machine stays offline.")
        )
        self.answer.show_sentence(f"{said}. {so_far}")

    def _ended(self, report: WhatIfReport) -> None:
        self.report = report
        self.answer.show_brief(analysis_brief(report, self.run.cluster or self._bridge.cluster, self.bar.maximum()))
        self._show_moment()
        self._enable()
        if self.matrix.picture.number is None:
            self._choose_worst(main_outcome(report))

    def _choose_worst(self, named: WhatIfOutcome | None) -> None:
        """Show the scenario that the answer names, or else the worst."""
        if named is not None:
            self.view.choose((self._numbers[named.case],))
            return
        tried = [row for row in self.table.all_rows if row.grade is not None and row.grade is not Grade.REFUSED]
        worst = max(tried, key=lambda row: (row.grade, row.down, row.longest_seconds, -row.number), default=None)
        if worst is not None:
            self.view.choose((worst.number,))

    def _failed(self, sentence: str) -> None:
        self.answer.show_sentence(tr("The analysis wasn't completed. {why}", why=sentence), Rating.BAD)
        self._enable()

    def _show_moment(self) -> None:
        if self.run.cluster is None:
            return
        moment = format_clock(self.run.time_ns)
        said = (
            tr("Based on {moment}, a moment in the past.", moment=moment)
            if self.run.is_of_past
            else tr("Based on the state at {moment} on the lab's clock.", moment=moment)
        )
        changed = self.run.changes_text
        self.moment.show_message(f"{changed} {said}".strip())
        set_tone(self.moment, "warning" if changed else "")
        if not self.run.is_busy:
            self.start.setText(tr("Run a&gain") if self.report is not None else tr("S&tart"))

    # State

    def _enable(self) -> None:
        busy, why = self.run.is_busy, self.form.why_not()
        self.start.setEnabled(not busy and not why)
        self.start.setToolTip(tr("An analysis is running.") if busy else why)
        self.start.setText(tr("Run a&gain") if self.report is not None and not busy else tr("S&tart"))
        self.cancel.setEnabled(busy)
        self.bar.setVisible(busy)
        self.to_health.setVisible(not busy and bool(self.answer.brief.remarks))
        self.cancel.setToolTip("" if busy else tr("No analysis is running."))
        self.form.setEnabled(not busy)
        self.saving.enable()

    def _estimate(self) -> None:
        self.estimate.setText(self.form.estimate(self.run.paces))
        self._enable()

    def _follow(self, refresh: Refresh) -> None:
        if refresh.nodes and not self.run.is_busy:
            self.form.show_cluster(self._bridge.cluster)

    def _world_replaced(self) -> None:
        self.form.show_cluster(self._bridge.cluster)

    def _redress(self) -> None:
        """Redraw in the colors of the new scheme."""
        self.matrix.picture.update()
        self.legend.update()

    def _show_message(self, text: str, tone: str) -> None:
        set_tone(self.said, tone)
        self.said.setText(text)

    def keyPressEvent(self, event: QKeyEvent) -> None:
        """Start the analysis with Enter only in the form. In a table, Enter opens a row."""
        is_enter = event.key() in (Qt.Key.Key_Return, Qt.Key.Key_Enter)
        if is_enter and not any(one.hasFocus() for one in (self.start, *self.form.findChildren(QWidget))):
            event.accept()
        else:
            super().keyPressEvent(event)

    def done(self, result: int) -> None:
        """Stop all background work when the window closes."""
        self.run.drop()
        self.saving.close()
        self.view.keep_settings()
        self.page.view.keep_settings()
        super().done(result)
