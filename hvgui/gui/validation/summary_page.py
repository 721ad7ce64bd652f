"""The last page of the wizard: the result, all findings, and the report."""

from __future__ import annotations

from pathlib import Path

from PySide6.QtCore import Qt
from PySide6.QtWidgets import QHBoxLayout, QLabel, QPushButton, QTreeWidget, QTreeWidgetItem

from hvgui.cluster.labels import label
from hvgui.cluster.validation import GRAVEST_FIRST, ValidationReport, Verdict
from hvgui.gui.kit.boxes import called
from hvgui.gui.kit.file_dialogs import ask_new_file
from hvgui.gui.kit.page import Page
from hvgui.gui.kit.validation_page import ValidationProgressPage
from hvgui.gui.kit.wrapped_label import Label
from hvgui.gui.look.icons import icon
from hvgui.gui.look.tone import set_tone
from hvgui.gui.look.translate import counted, tr
from hvgui.gui.model.validation_labels import ICONS, TONES, VERDICTS, counted_verdicts, view_report
from hvgui.lab.validation.kept_reports import write_report

_FINDING_LINES = 3


class ValidationSummaryPage(Page):
    """Lists tests with their findings, the most serious first."""

    def __init__(self, running: ValidationProgressPage) -> None:
        super().__init__(tr("Summary"), "", "summary")
        self._running, self.next_text = running, tr("&Finish")
        self.conclusion, self.counts, self.said = QLabel(self), QLabel(self), QLabel(self)
        for line, name in (
            (self.conclusion, "conclusion"),
            (self.counts, "verdict counts"),
            (self.said, "report said"),
        ):
            line.setObjectName(name)
            line.setWordWrap(True)
        self.tree = called(QTreeWidget(self), "findings", tr("Findings"))
        self.tree.setHeaderLabels([tr("Test and finding"), tr("Result")])
        self.tree.setColumnWidth(0, 440)
        self.tree.setUniformRowHeights(True)
        # Always as tall as a long finding, so that the list doesn't move while the user goes through it.
        self.told = Label(parent=self, name="finding told")
        self.told.setWordWrap(True)
        self.told.setFixedHeight(self.fontMetrics().lineSpacing() * _FINDING_LINES)
        self.told.setTextInteractionFlags(Qt.TextInteractionFlag.TextSelectableByMouse)
        self.told.setAlignment(Qt.AlignmentFlag.AlignTop)
        self.tree.currentItemChanged.connect(self._tell)
        self.view = QPushButton(tr("View &report..."), self)
        self.view.setObjectName("view report")
        self.save = QPushButton(tr("&Save report as..."), self)
        self.save.setObjectName("save report")
        row = QHBoxLayout()
        for button in (self.view, self.save):
            button.setAutoDefault(False)
            row.addWidget(button)
        row.addWidget(self.said, 1)
        for widget in (self.conclusion, self.counts):
            self.column.addWidget(widget)
        self.column.addWidget(self.tree, 1)
        self.column.addWidget(self.told)
        self.column.addLayout(row)
        self.view.clicked.connect(self._view)
        self.save.clicked.connect(self._ask_save)

    @property
    def report(self) -> ValidationReport | None:
        """The results of the tests."""
        return self._running.done.report if self._running.done is not None else None

    def entered(self) -> None:
        done = self._running.done
        if done is None:
            return
        report = done.report
        self.conclusion.setText(f"{tr(VERDICTS[report.verdict])}. {tr(report.conclusion)}")
        set_tone(self.conclusion, TONES.get(report.verdict, ""))
        count = counted(len(report.results), "{count} test", "{count} tests")
        self.counts.setText(tr("{count}: {shown}.", count=count, shown=counted_verdicts(report.counts)))
        self.view.setEnabled(done.path is not None)
        self.view.setToolTip("" if done.path is not None else self._not_kept())
        self._say(self._not_kept() if done.path is None else "", "bad")
        self._fill(report)

    def _not_kept(self) -> str:
        why = self._running.done.not_kept if self._running.done is not None else ""
        return tr("The report couldn't be saved in the data folder ({why}). Save it in another folder.", why=why)

    def _fill(self, report: ValidationReport) -> None:
        """List the tests, and expand those with findings."""
        self.tree.clear()
        for result in sorted(report.results, key=lambda one: GRAVEST_FIRST.index(one.verdict)):
            branch = QTreeWidgetItem(
                self.tree, [f"{label(result.category)}: {result.title}", tr(VERDICTS[result.verdict])]
            )
            branch.setIcon(0, icon(*ICONS[result.verdict]))
            branch.setToolTip(0, result.about)
            for finding in result.findings:
                leaf = QTreeWidgetItem(branch, [str(finding), tr(VERDICTS[finding.verdict])])
                leaf.setToolTip(0, str(finding))
                leaf.setFirstColumnSpanned(True)
            branch.setExpanded(result.verdict in (Verdict.FAILED, Verdict.WARNING))
        first = self.tree.topLevelItem(0)
        if first is not None:
            self.tree.setCurrentItem(first.child(0) or first)

    def _tell(self, item: QTreeWidgetItem | None) -> None:
        """Show the full text of the selected row."""
        words = item.toolTip(0) if item is not None else ""
        self.told.setText(words)
        self.told.setToolTip(words)

    def _view(self) -> None:
        done = self._running.done
        if done is not None and done.path is not None:
            self._say(view_report(done.path), "bad")

    def _ask_save(self) -> None:
        kinds = (tr("Web pages (*.html)"),)
        ask_new_file(self, tr("Save report"), kinds, self.save_to, name="save report file")

    def save_to(self, path: str) -> None:
        """Save the report and confirm it."""
        if self.report is None:
            return
        try:
            write_report(self.report, Path(path))
        except OSError as error:
            self._say(tr("Can't save the report: {why}.", why=(error.strerror or str(error)).lower()), "bad")
            return
        self._say(tr("The report was saved as {path}.", path=path), "")

    def _say(self, text: str, tone: str) -> None:
        set_tone(self.said, tone)
        self.said.setText(text)
