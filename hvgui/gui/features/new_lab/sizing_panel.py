"""The answer on the last page of planning a cluster: whether the VMs fit, in a sentence and in figures."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from PySide6.QtCore import Signal
from PySide6.QtWidgets import QTreeWidgetItem, QWidget

from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink
from hvgui.cluster.values.units import format_bytes
from hvgui.exchange.tables.sizing_result import Proposal, Sizing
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
        self.figures.setText("\n".join(_figures(sizing)))
        self.n_minus_1.setText(_n_minus_1_text(sizing))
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


def _storage_doubt(sizing: Sizing) -> str:
    sentence = tr("The storage wasn't checked, because {why}.", why=sizing.storage_doubt)
    if sizing.is_storage_assumed and sizing.without_disks < len(sizing.vms):
        return f"{sentence} {tr('Enter it under Shared storage.')}"
    return sentence


def sizing_rating(sizing: Sizing) -> Rating:
    """Return the color of the answer."""
    if not sizing.fits:
        return Rating.BAD
    if not sizing.survives_one or sizing.overloads or sizing.storage_doubt or sizing.may_be_too_busy:
        return Rating.WARNING
    return Rating.GOOD


def sizing_sentence(sizing: Sizing) -> str:
    """Return the answer to whether the VMs fit."""
    if sizing.homeless:
        sentence = counted(len(sizing.homeless), "{count} VM doesn't fit.", "{count} VMs don't fit.")
        return f"{sentence} {_reason(sizing)}"
    if not sizing.fits_storage:
        return tr("All VMs fit on the nodes, but the storage is too small.")
    if sizing.is_too_busy and not sizing.losses:
        return tr("All VMs fit, but if a node fails, the processors of the others can't carry the measured load.")
    if not sizing.unknown and (question := sizing.question_on("n_minus_1")):
        return tr("It isn't known whether the VMs fit. {question}", question=question.sentence)
    return _verdict_on_failures(sizing)


def _verdict_on_failures(sizing: Sizing) -> str:
    if sizing.unknown:
        return counted(
            len(sizing.unknown),
            "It isn't known whether the VMs fit: the table doesn't specify the memory of {count} VM.",
            "It isn't known whether the VMs fit: the table doesn't specify the memory of {count} VMs.",
        )
    if sizing.survives_one:
        fit = tr("All VMs fit, even if any one node fails.")
        if sizing.storage_doubt:
            fit = f"{tr('The nodes can host all VMs, even if any one fails.')} {_storage_doubt(sizing)}"
        if sizing.may_be_too_busy:
            fit += " " + tr("If their peaks coincide then, the processors are overloaded.")
        return " ".join((fit, *(statement.forecast for statement in sizing.overloads[:1])))
    if sizing.storage_doubt:
        return f"{tr('The nodes can host all VMs, but not if one fails.')} {_storage_doubt(sizing)}"
    return tr("All VMs fit, but not if a node fails.")


def _reason(sizing: Sizing) -> str:
    if sizing.lacks_memory:
        return tr("The nodes don't have enough memory.")
    if sizing.lacks_processors:
        most = f"{sizing.most_vcpus:,.0f}"
        return tr("The maximum is {count} virtual processors on these nodes with this overcommitment.", count=most)
    return tr("No single node has enough available capacity.")


def _n_minus_1_text(sizing: Sizing) -> str:
    if len(sizing.nodes) < 2:
        return tr("Can a node fail? No. The cluster has only one node")
    if sizing.n_minus_1 == "unknown":
        return tr(
            "Can a node fail? Unknown. See which VMs lack values" if sizing.unknown else "Can a node fail? Unknown"
        )
    if sizing.is_too_busy and not sizing.losses and not sizing.homeless:
        return tr("Can a node fail? No. The processors are overloaded")
    if sizing.survives_one:
        return tr("Can a node fail? Yes")
    return tr("Can a node fail? No. See which VMs don't fit")


def _proposal(proposal: Proposal) -> str:
    node = proposal.node
    kind = tr("{cores} cores and {memory}", cores=node.cores, memory=format_bytes(node.memory_bytes))
    if proposal.too_large:
        return tr("{vm} is too large for a node with {kind}. Select larger nodes.", vm=proposal.too_large[0], kind=kind)
    if proposal.lacks_storage:
        return tr("No pool with these drives holds the disks. Select more or larger drives, or another resiliency.")
    if proposal.pool is not None:
        template = "Proposal: {count} nodes with {kind} each are the fewest that can lose one and hold the disks."
        return tr(template, count=proposal.count, kind=kind)
    if proposal.count is None:
        return tr("No number of nodes with {kind} is enough. Select larger nodes, or fewer VMs.", kind=kind)
    return tr(
        "Proposal: {count} nodes with {kind} each are the fewest that can lose one.", count=proposal.count, kind=kind
    )


def _assumptions(sizing: Sizing, *, is_new: bool) -> Iterator[str]:
    if sizing.question_on("n_minus_1"):
        yield tr("All figures are based on the assumed answers.")
    if is_new:
        yield tr("The nodes are those that you describe here, not hosts from the table.")
    if any(not vm.is_on and not vm.is_template for vm in sizing.vms):
        yield tr("VMs that are off count as if they were running.")
    if sizing.storage_doubt and _storage_doubt(sizing) not in sizing_sentence(sizing):
        yield _storage_doubt(sizing)
    if sizing.pool is not None:
        yield tr("The pool has flash drives without a cache, and the cluster has a file share witness.")
    if sizing.is_use_estimated:
        yield tr("Disks whose used space isn't specified are assumed to be half full.")
    if sizing.reserve_assumption:
        yield sizing.reserve_assumption
    if sizing.processor_load is None:
        yield tr("The load of processors, disks and networks isn't checked.")
    else:
        yield tr("The load of disks and networks isn't checked.")


def _figures(sizing: Sizing) -> list[str]:
    lines = [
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
    ]
    if sizing.processor_load is not None:
        lines.append(sizing.processor_load.sentence)
    lines.append(_storage_figures(sizing))
    if sizing.pool is not None:
        lines.append(tr("Pool: {figures}", figures=sizing.pool.description))
    return lines


def _storage_figures(sizing: Sizing) -> str:
    if sizing.without_disks == len(sizing.vms):
        return tr("Storage: disk sizes aren't known")
    used = format_bytes(sizing.used_storage_bytes)
    if sizing.is_use_estimated:
        used = tr("an estimated {size}", size=used)
    needed = format_bytes(sizing.needed_storage_bytes)
    if sizing.is_storage_assumed:
        return tr("Storage: disks of up to {needed}, {used} used", needed=needed, used=used)
    total = format_bytes(sizing.storage_bytes)
    return tr("Storage: disks of up to {needed} on {all}, {used} used", needed=needed, all=total, used=used)
