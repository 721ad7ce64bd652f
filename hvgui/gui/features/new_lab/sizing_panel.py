"""The panel on the last page of planning a cluster. Its words come from `sizing_answer.py`."""

from collections.abc import Sequence

from PySide6.QtCore import Signal
from PySide6.QtWidgets import QTreeWidgetItem, QWidget

from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink
from hvgui.cluster.values.units import format_bytes
from hvgui.exchange.tables.sizing_result import Proposal, Sizing
from hvgui.gui.features.new_lab.sizing_answer import describe_proposal, list_assumptions, list_figures, n_minus_1_text
from hvgui.gui.style.icons import icon
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.controls import WrappedLabel, push_button, spring, vbox
from hvgui.gui.widgets.forms.lists import listing


class SizingPanel(QWidget):
    """Shows beside the form whether the VMs fit, how many nodes they need, and what that assumes."""

    proposal_taken = Signal()
    question_wanted = Signal()

    def __init__(self) -> None:
        super().__init__()
        self._sizing: Sizing | None = None
        self.figures = WrappedLabel(name="sizing figures")
        self.n_minus_1 = push_button("", "sizing n-1", self.show_losses)
        self.ask = push_button(tr("Answer the &question"), "sizing question", self.question_wanted.emit)
        self.ask.hide()
        self.losses = listing("sizing losses", tr("VMs that don't fit"), (tr("Failed node"), tr("VMs that don't fit")))
        self.losses.setRootIsDecorated(True)
        self.losses.setMinimumWidth(0)
        self.losses.hide()
        self.proposal = WrappedLabel(name="sizing proposal")
        self.take = push_button("", "take proposal", self.proposal_taken.emit)
        self.take.hide()
        self.assumed = WrappedLabel(tone=Ink.MUTED, name="sizing assumptions")
        parts = (self.figures, self.n_minus_1, (self.losses, 1), self.proposal, self.take, self.assumed)
        self.setLayout(vbox(self.ask, *parts, spring(0), margins=0, spacing=10))

    def show_sizing(self, sizing: Sizing | None) -> None:
        """Show whether the VMs fit. None means that this can't be calculated, and the page says why."""
        self._sizing = sizing
        self.n_minus_1.setVisible(sizing is not None)
        self.ask.setVisible(sizing is not None and bool(sizing.questions))
        if sizing is None:
            self.figures.setText("")
            self.losses.hide()
            return
        self.figures.setText("\n".join(list_figures(sizing)))
        self.n_minus_1.setText(n_minus_1_text(sizing))
        if sizing.survives_one:
            self.n_minus_1.setIcon(icon("circle-check", Rating.GOOD))
        else:
            self.n_minus_1.setIcon(icon("alert-triangle", Rating.WARNING))
        if not self.losses.isHidden():
            self._fill()

    def show_proposal(self, proposal: Proposal | None, *, is_new: bool) -> None:
        """Show how many nodes give N-1 capacity, and what the answer assumes. Call it after `show_sizing`."""
        sizing = self._sizing
        count = None if proposal is None else proposal.count
        self.take.setVisible(is_new and count is not None and (sizing is None or count != len(sizing.nodes)))
        self.take.setText(tr("&Use {count} nodes", count=count))
        self.proposal.setText("" if proposal is None else describe_proposal(proposal))
        self.assumed.setText("" if sizing is None else " ".join(list_assumptions(sizing, is_new=is_new)))

    def show_losses(self) -> None:
        """Show or hide what doesn't fit, grouped by the node that fails."""
        self.losses.setVisible(self.losses.isHidden())
        self._fill()

    def _fill(self) -> None:
        self.losses.clear()
        if self._sizing is None:
            return
        sizing = self._sizing
        rows = []
        if sizing.homeless:
            rows.append(_row(tr("None (VMs never fit)"), sizing, sizing.homeless))
        rows += [_row(sizing.nodes[loss.node].name, sizing, loss.vms) for loss in sizing.losses]
        if sizing.unknown:
            rows.append(_row(tr("Memory isn't known"), sizing, sizing.unknown))
        if not rows:
            text = "None, with the assumed answers" if sizing.n_minus_1 == "unknown" else "None. All VMs restart"
            rows.append(QTreeWidgetItem([tr("Any node"), tr(text)]))
        self.losses.addTopLevelItems(rows)


def _row(name: str, sizing: Sizing, vms: Sequence[int]) -> QTreeWidgetItem:
    row = QTreeWidgetItem([name, counted(len(vms), "{count} VM", "{count} VMs")])
    for index in vms:
        vm = sizing.vms[index]
        about = tr("{count} processors, {size}", count=vm.vcpus, size=format_bytes(vm.memory_bytes))
        row.addChild(QTreeWidgetItem([vm.name, about]))
    return row
