"""Whether the VMs fit and still do with a node less, in words; a click on that answer shows what doesn't fit."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from PySide6.QtCore import Signal
from PySide6.QtWidgets import QTreeWidgetItem, QWidget

from hvgui.cluster.units import format_bytes
from hvgui.exchange.tables.sizing import Proposal, Sizing
from hvgui.gui.kit.boxes import vbox
from hvgui.gui.kit.buttons import push_button
from hvgui.gui.kit.listing import listing
from hvgui.gui.kit.wrapped_label import WrappedLabel
from hvgui.gui.look.icons import icon
from hvgui.gui.look.tone import set_tone
from hvgui.gui.look.translate import counted, tr


class AnswerPanel(QWidget):
    """Appears beside the form and updates with it."""

    proposal_taken = Signal()

    def __init__(self) -> None:
        super().__init__()
        self._sizing: Sizing | None = None
        self.verdict = WrappedLabel(role="section", name="sizing verdict")
        self.figures = WrappedLabel(role="muted", name="sizing figures")
        self.n_minus_1 = push_button("", "sizing n-1", self.show_losses)
        self.losses = listing("sizing losses", tr("VMs that don't fit"), (tr("Failed node"), tr("VMs that don't fit")))
        self.losses.setRootIsDecorated(True)
        self.losses.setMinimumWidth(0)
        self.losses.hide()
        self.proposal = WrappedLabel(name="sizing proposal")
        self.take = push_button("", "take proposal", self.proposal_taken.emit)
        self.take.hide()
        self.assumed = WrappedLabel(role="muted", name="sizing assumptions")
        parts = (self.verdict, self.figures, self.n_minus_1, (self.losses, 1), self.proposal, self.take, self.assumed)
        self.setLayout(vbox(*parts, margins=0, spacing=10))
        self.layout().addStretch(0)  # type: ignore[union-attr]

    def show_sizing(self, sizing: Sizing | None) -> None:
        """Show whether the VMs fit. None means that this can't be calculated, and the page says why."""
        self._sizing = sizing
        self.n_minus_1.setVisible(sizing is not None)
        if sizing is None:
            self.verdict.setText("")
            self.figures.setText("")
            self.losses.hide()
            return
        self.verdict.setText(_verdict(sizing))
        is_good = sizing.survives_one and not sizing.overloads
        set_tone(self.verdict, "good" if is_good else "warning" if sizing.fits else "bad")
        self.figures.setText("\n".join(_figures(sizing)))
        self.n_minus_1.setText(_answer(sizing))
        self.n_minus_1.setIcon(
            icon("circle-check", "good") if sizing.survives_one else icon("alert-triangle", "warning")
        )
        if not self.losses.isHidden():
            self._fill()

    def show_proposal(self, proposal: Proposal | None, *, is_new: bool) -> None:
        """Show how many nodes give N-1 capacity, and what the answer assumes. Call it after `show_sizing`."""
        sizing = self._sizing
        count = None if proposal is None else proposal.count
        self.take.setVisible(is_new and sizing is not None and count not in (None, len(sizing.nodes)))
        self.take.setText(tr("&Use {count} nodes", count=count))
        self.proposal.setText("" if proposal is None else _proposal(proposal))
        self.assumed.setText("" if sizing is None else " ".join(_assumptions(sizing, is_new=is_new)))

    def show_losses(self) -> None:
        """Show or hide what doesn't fit, grouped by the node that fails."""
        self.losses.setVisible(self.losses.isHidden())
        self._fill()

    def _fill(self) -> None:
        self.losses.clear()
        if self._sizing is None:
            return
        sizing, rows = self._sizing, []
        if sizing.homeless:
            rows.append(_row(tr("None (VMs never fit)"), sizing, sizing.homeless))
        rows += [_row(sizing.nodes[one.node].name, sizing, one.vms) for one in sizing.losses]
        if sizing.unknown:
            rows.append(_row(tr("Memory isn't known"), sizing, sizing.unknown))
        if not rows:
            rows.append(QTreeWidgetItem([tr("Any node"), tr("None. All VMs restart")]))
        self.losses.addTopLevelItems(rows)


def _row(name: str, sizing: Sizing, vms: Sequence[int]) -> QTreeWidgetItem:
    row = QTreeWidgetItem([name, counted(len(vms), "{count} VM", "{count} VMs")])
    for place in vms:
        vm = sizing.vms[place]
        about = tr("{count} processors, {size}", count=vm.vcpus, size=format_bytes(vm.memory_bytes))
        row.addChild(QTreeWidgetItem([vm.name, about]))
    return row


def _verdict(sizing: Sizing) -> str:
    if sizing.homeless:
        said = counted(len(sizing.homeless), "{count} VM doesn't fit.", "{count} VMs don't fit.")
        return f"{said} {_reason(sizing)}"
    if not sizing.fits_storage:
        return tr("All VMs fit on the nodes, but the storage is too small.")
    if sizing.unknown:
        return counted(
            len(sizing.unknown),
            "It isn't known whether the VMs fit: the table doesn't tell the memory of {count} VM.",
            "It isn't known whether the VMs fit: the table doesn't tell the memory of {count} VMs.",
        )
    if sizing.survives_one:
        fit = tr("All VMs fit, even if any one node fails.")
        return " ".join((fit, *(one.forecast for one in sizing.overloads[:1])))
    return tr("All VMs fit, but not if a node fails.")


def _reason(sizing: Sizing) -> str:
    if sizing.lacks_memory:
        return tr("The nodes don't have enough memory.")
    if sizing.lacks_processors:
        most = f"{sizing.most_vcpus:,.0f}"
        return tr("The maximum is {count} virtual processors on these nodes with this overcommitment.", count=most)
    return tr("No single node has enough available capacity.")


def _answer(sizing: Sizing) -> str:
    if len(sizing.nodes) < 2:
        return tr("N-1 capacity: No. The cluster has only one node")
    if sizing.n_minus_1 == "unknown":
        return tr("N-1 capacity: Unknown. See which VMs lack values")
    if sizing.has_spare_node and not sizing.fits_storage:
        return tr("N-1 capacity: No. The storage is too small")
    return tr("N-1 capacity: Yes") if sizing.survives_one else tr("N-1 capacity: No. See which VMs don't fit")


def _proposal(proposal: Proposal) -> str:
    node = proposal.node
    kind = tr("{cores} cores and {memory}", cores=node.cores, memory=format_bytes(node.memory_bytes))
    if proposal.too_large:
        return tr("{vm} is too large for a node with {kind}. Select larger nodes.", vm=proposal.too_large[0], kind=kind)
    if proposal.count is None:
        return tr("No number of nodes with {kind} is enough. Select larger nodes, or fewer VMs.", kind=kind)
    return tr(
        "Proposal: {count} nodes with {kind} each are the fewest with N-1 capacity.", count=proposal.count, kind=kind
    )


def _assumptions(sizing: Sizing, *, is_new: bool) -> Iterator[str]:
    if is_new:
        yield tr("The nodes are those that you describe here, not hosts from the table.")
    if any(not vm.is_on and not vm.is_template for vm in sizing.vms):
        yield tr("VMs that are off count as if they were running.")
    if sizing.is_storage_assumed:
        yield tr("The storage wasn't checked, because its capacity isn't given.")
    yield tr("The load of processors, disks and networks isn't checked.")


def _figures(sizing: Sizing) -> list[str]:
    return [
        tr(
            "{vms} on {nodes}",
            vms=counted(len(sizing.vms), "{count} VM", "{count} VMs"),
            nodes=counted(len(sizing.nodes), "{count} node", "{count} nodes"),
        ),
        tr(
            "Memory: {needed} of {all}",
            needed=format_bytes(sizing.needed_memory_bytes),
            all=format_bytes(sizing.memory_bytes),
        ),
        tr(
            "Virtual processors: {vcpus} on {cores} cores ({ratio} per core)",
            vcpus=f"{sizing.vcpus:,}",
            cores=f"{sizing.cores:,}",
            ratio=f"{sizing.vcpus / max(1, sizing.cores):.1f}",
        ),
        tr(
            "Storage: disks of up to {needed}, {used} used"
            if sizing.is_storage_assumed
            else "Storage: disks of up to {needed} on {all}, {used} used",
            needed=format_bytes(sizing.needed_storage_bytes),
            all=format_bytes(sizing.storage_bytes),
            used=format_bytes(sizing.used_storage_bytes),
        ),
    ]
