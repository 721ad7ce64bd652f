"""The card on a VM's page with its own outages, each with a link to its incident."""

from functools import partial

from PySide6.QtWidgets import QFrame, QWidget

from hvgui.cluster.results.incident import IncidentAccount, VmOutage
from hvgui.cluster.results.incident_text import incident_title, vm_sentence
from hvgui.cluster.results.tones import Ink
from hvgui.gui.features.history.incidents.moments import is_in_lab_time, lab_time_text, moments_of
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.model.vm_marks import outages_of
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Label, WrappedLabel, hbox, link_button, show_first, spring, vbox

_FIRST_LINES = 2
_MORE_LINES = 20
"""How many lines a click on Show more adds."""


class _OutageLine(QWidget):
    def __init__(self, parent: VmOutagesCard, number: int) -> None:
        super().__init__(parent)
        self.time = Label("", self, tone=Ink.MUTED)
        self.sentence = WrappedLabel("", self, name="vm outage")
        self.link = link_button(tr("What happened"), "show outage", partial(parent.open_incident, number))
        self.setLayout(hbox(self.time, (self.sentence, 1), self.link, margins=0, spacing=14))


class VmOutagesCard(QFrame):
    """The card, which is hidden while the VM has had no outage."""

    def __init__(self, view: ClusterView, parent: QWidget) -> None:
        super().__init__(parent)
        self.setObjectName("vm outages")
        self.setProperty("role", "tile")
        self._view = view
        self._ref = Ref(Kind.CLUSTER)
        self._is_outdated = False
        self._limit = _FIRST_LINES
        self._outages: list[tuple[IncidentAccount, VmOutage]] = []
        self._lines: list[_OutageLine] = []
        self._more = link_button("", "earlier outages", self._show_more)
        heading = hbox(Label(tr("Outages"), self, role="section"), spring(), self._more)
        self._column = vbox(heading, margins=(12, 8, 12, 5), spacing=0)
        self.setLayout(self._column)
        self.hide()
        view.happened_changed.connect(self._on_incidents_changed)

    def show_ref(self, ref: Ref) -> None:
        """Show the outages of a VM. Any other object hides the card."""
        if ref != self._ref:
            self._ref = ref
            self._limit = _FIRST_LINES
            self._is_outdated = True
        if self._is_outdated:
            self._show_outages()

    def open_incident(self, number: int) -> None:
        """Ask for the incident of a line."""
        account, _ = self._outages[number]
        self._view.incident_wanted.emit(account.key)

    def _on_incidents_changed(self) -> None:
        self._is_outdated = True
        page = self.parentWidget()
        if page is not None and page.isVisible():
            self._show_outages()

    def _show_more(self) -> None:
        self._limit += _MORE_LINES
        self._show_outages()

    def _show_outages(self) -> None:
        self._is_outdated = False
        self._outages = []
        vms = self._view.cluster.vms
        if self._ref.kind is Kind.VM and self._ref.vm in vms:
            self._outages = outages_of(self._view.what_happened(), vms[self._ref.vm])
        visible = self._outages[: self._limit]
        while len(self._lines) < len(visible):
            self._lines.append(_OutageLine(self, len(self._lines)))
            self._column.addWidget(self._lines[-1])
        moment = moments_of(self._view)
        for line, (account, outage) in zip(self._lines, visible, strict=False):
            began = moment(account.began_ns)
            if is_in_lab_time(self._view, account):
                began = lab_time_text(account.began_ns)
            line.time.setText(began)
            line.sentence.setText(f"{incident_title(account)}. {vm_sentence(outage)}")
            line.link.setAccessibleDescription(line.sentence.text())
        show_first(self._lines, len(visible))
        hidden = len(self._outages) - len(visible)
        self._more.setText(tr("Show more ({count})", count=f"{hidden:,}"))
        self._more.setVisible(hidden > 0)
        self.setVisible(bool(visible))
