"""The line on the findings that are gone only in the lab, with their list behind it."""

from PySide6.QtCore import Signal
from PySide6.QtWidgets import QWidget

from hvgui.cluster.results.severity import HealthSeverity
from hvgui.cluster.results.tones import Ink
from hvgui.gui.cards.panels import ICON_PIXELS, TOP, PanelRow
from hvgui.gui.style.accessibility import keep_space
from hvgui.gui.style.layout_items import add_layout
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.controls import WrappedLabel, hbox, link_button, replace_widget, vbox
from hvgui.gui.widgets.icon_widgets import ToneIcon
from hvgui.requests.health.report import HealthReport, RealFinding

_MAX_LISTED = 30
_GAP = 8


class OnlyInLabRow(PanelRow):
    """Lists the findings that are fixed in the lab, but not in the real cluster. It's hidden if there are none."""

    runbook_wanted = Signal()

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        self.findings: tuple[RealFinding, ...] = ()
        self._is_open = False
        mark = ToneIcon(self)
        mark.show_tone(Ink.ACCENT)
        self.sentence = WrappedLabel("", self, name="only in lab")
        self.fold = link_button("", "show only in lab", self._toggle)
        self.runbook = link_button(tr("Save runbook..."), "runbook of fixes", self.runbook_wanted.emit)
        self.runbook.setToolTip(tr("Saves what you did in the lab as a script for the real cluster."))
        keep_space(self.fold, self.runbook)
        self.listed = QWidget(self)
        line = hbox(mark, (self.sentence, 1), self.fold, self.runbook, spacing=_GAP)
        self._column = vbox(line, self.listed, margins=(11, 8, 14, 8), spacing=4)
        self.setLayout(self._column)
        self.hide()

    def show_report(self, report: HealthReport | None, *, has_runbook: bool) -> None:
        """Show what the real cluster has and the lab doesn't."""
        findings = () if report is None else report.only_in_lab
        self.setVisible(bool(findings))
        self.runbook.setVisible(has_runbook)
        if report is not None and findings != self.findings:
            self.findings = findings
            self.sentence.setText(report.about_real_cluster)
            self._fill()

    def _toggle(self) -> None:
        self._is_open = not self._is_open
        self._fill()

    def _fill(self) -> None:
        self.fold.setText(tr("Hide") if self._is_open else tr("Show"))
        self.fold.setAccessibleName(tr("Findings that are gone only in the lab"))
        self.fold.setAccessibleDescription(tr("Expanded") if self._is_open else tr("Collapsed"))
        self.listed = replace_widget(self._column, self.listed)
        if self._is_open:
            self._list_findings()
        self.listed.setVisible(self._is_open)

    def _list_findings(self) -> None:
        lines = vbox(margins=(ICON_PIXELS + _GAP, 2, 0, 2), spacing=5)
        self.listed.setLayout(lines)
        for finding in self.findings[:_MAX_LISTED]:
            mark = ToneIcon(self.listed, pixels=16)
            is_small = finding.severity is HealthSeverity.INFO
            mark.show_tone(finding.severity.rating, "info-circle" if is_small else "")
            title = WrappedLabel(f"{finding.title}. {finding.remark}" if finding.remark else finding.title)
            title.setToolTip(finding.consequence)
            add_layout(lines, hbox((mark, 0, TOP), (title, 1), spacing=_GAP))
        if rest := len(self.findings[_MAX_LISTED:]):
            more = counted(rest, "The report lists {count} more.", "The report lists {count} more.")
            lines.addWidget(WrappedLabel(more, tone=Ink.MUTED))
