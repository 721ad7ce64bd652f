"""The card on a VM's page with the serious findings of Health about it, each with a link to its advice."""

from functools import partial

from PySide6.QtCore import Signal
from PySide6.QtWidgets import QFrame, QWidget

from hvgui.cluster.results.severity import HealthSeverity
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import WrappedLabel, hbox, link_button, show_first, vbox
from hvgui.gui.widgets.icon_widgets import ToneIcon
from hvgui.requests.health.report import HealthFinding, HealthReport

_MAX_ROWS = 3


def findings_on(report: HealthReport | None, ref: Ref) -> list[HealthFinding]:
    """Return the critical findings and warnings on a VM that aren't accepted, the worst first."""
    if report is None or ref.kind is not Kind.VM:
        return []
    serious = (finding for finding in report.findings if finding.severity is not HealthSeverity.INFO)
    return [finding for finding in serious if not finding.is_accepted and ref.vm in finding.vms]


class _FindingRow(QWidget):
    def __init__(self, parent: VmFindings, number: int) -> None:
        super().__init__(parent)
        self.icon = ToneIcon(self)
        self.title = WrappedLabel("", self, name="vm finding")
        self.link = link_button("", "show in health", partial(parent.open_finding, number))
        self.setLayout(hbox(self.icon, (self.title, 1), self.link, margins=0, spacing=14))


class VmFindings(QFrame):
    """The card, which is hidden without findings. Only an imported cluster has it: there Health runs on every page."""

    finding_wanted = Signal(str)
    """Emitted with the key of a finding."""

    def __init__(self, cluster_view: ClusterView, parent: QWidget) -> None:
        super().__init__(parent)
        self.setObjectName("vm findings")
        self.setProperty("role", "tile")
        self._view = cluster_view
        self._ref = Ref(Kind.CLUSTER)
        self.findings: list[HealthFinding] = []
        self._rows: list[_FindingRow] = []
        self._column = vbox(margins=(15, 5, 12, 5), spacing=0)
        self.setLayout(self._column)
        self.hide()
        cluster_view.health.changed.connect(self._show_findings)

    def show_ref(self, ref: Ref) -> None:
        """Show the findings on a VM. Any other object hides the card."""
        if ref != self._ref:
            self._ref = ref
            self._show_findings()

    def open_finding(self, number: int) -> None:
        """Ask for the advice on the finding of a row."""
        self.finding_wanted.emit(self.findings[number].key)

    def _show_findings(self) -> None:
        is_imported = bool(self._view.cluster.readings.by_date)
        self.findings = findings_on(self._view.health.report, self._ref) if is_imported else []
        visible = self.findings[:_MAX_ROWS]
        while len(self._rows) < len(visible):
            self._rows.append(_FindingRow(self, len(self._rows)))
            self._column.addWidget(self._rows[-1])
        for row, finding in zip(self._rows, visible, strict=False):
            more = len(self.findings) - len(visible) if finding is visible[-1] else 0
            row.icon.show_tone(finding.severity.rating)
            row.title.setText(finding.title)
            row.title.setToolTip(finding.consequence)
            link_text = tr("Show in Health")
            if more:
                link_text = tr("{count} more in Health", count=f"{more:,}")
            row.link.setText(link_text)
            row.link.setAccessibleDescription(finding.title)
        show_first(self._rows, len(visible))
        self.setVisible(bool(visible))
