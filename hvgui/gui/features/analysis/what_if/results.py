"""Shows the results: N-1 and N-2 capacity, and the selected scenario."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial
from typing import TYPE_CHECKING

from msgspec.structs import replace
from PySide6.QtCore import Qt, Signal
from PySide6.QtWidgets import (
    QLabel,
    QPushButton,
    QSplitter,
    QWidget,
)

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.verdict import (
    VerdictValue,
)
from hvgui.cluster.results.what_if import WhatIfKind, WhatIfOutcome, WhatIfReport
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.gui.cards.before_after import BeforeAfter, ClusterChange
from hvgui.gui.cards.picture import NodeCard
from hvgui.gui.features.analysis.what_if.outcomes import FATE_TABLE, LOOKS, CaseRow, FateRow, fate_rows
from hvgui.gui.model.objects import Kind, Ref, vm_ref
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.tables.table_model import TableModel
from hvgui.gui.tables.table_view import TableView
from hvgui.gui.widgets.controls import ElidedLabel, hbox, vbox, with_name

if TYPE_CHECKING:
    pass


def verdict_of(report: WhatIfReport) -> tuple[str, str]:
    """Return the result in a few words with its tone: the verdict on one node, if that was simulated."""
    stated = report.node_failure
    if stated is None or not report.has_single_failures:
        return _of_larger_failures(report)
    if stated.value is VerdictValue.NO:
        return tr("No N-1 capacity"), stated.rating.value
    if stated.value is VerdictValue.UNKNOWN:
        return tr("N-1 capacity is unknown"), stated.rating.value
    if stated.value is VerdictValue.AT_A_PRICE:
        return tr("N-1 capacity at a price"), stated.rating.value
    return _how_many_can_fail(report), stated.rating.value


def _how_many_can_fail(report: WhatIfReport) -> str:
    """Return the few words for a cluster in which any one node can fail."""
    values = {outcome.verdict.value for outcome in report.outcomes if outcome.verdict and not outcome.case.place}
    if report.survives >= 2 and values == {VerdictValue.YES}:
        return tr("N-{count} capacity available", count=report.survives)
    return tr("N-1 capacity available, but not N-2") if VerdictValue.NO in values else tr("N-1 capacity available")


def _of_larger_failures(report: WhatIfReport) -> tuple[str, str]:
    """Return the result if no failure of single nodes was simulated."""
    verdicts = [outcome.verdict for outcome in report.outcomes if outcome.verdict is not None]
    places = {verdict.value for verdict in verdicts if verdict.failure.place}
    if any(verdict.value is VerdictValue.NO for verdict in verdicts if not verdict.failure.place):
        return tr("No N-2 capacity"), "warning"
    if not all(outcome.is_survived for outcome in report.outcomes if outcome.case.kind is WhatIfKind.DRIVE):
        return tr("Not protected against a drive failure"), "bad"
    if VerdictValue.NO in places:
        return tr("Not protected against the loss of a site or rack"), "warning"
    if not places or VerdictValue.UNKNOWN in places:
        return tr("N-1 capacity not determined"), "muted"
    return tr("Protected against the loss of any site or rack"), "good" if places == {VerdictValue.YES} else "warning"


class CasePage(QWidget):
    """Selecting a VM in the picture selects its row, and the other way round."""

    wanted = Signal(int)
    """Emitted with the ID of a VM to show in the tree."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        self.title = QLabel(self)
        self.title.setObjectName("case title")
        self.title.setProperty("role", "section")
        self.words = with_name(ElidedLabel(self), "case words")
        self.words.setProperty("role", "")
        self.picture = BeforeAfter("case picture", self)
        self._is_from_picture = False
        self.table = TableModel(FATE_TABLE, parent=self)
        self.view = TableView(self.table, self)
        self.view.setMinimumHeight(5 * self.fontMetrics().height())
        self.show_vm = QPushButton(tr("S&how in tree"), self)
        self.show_vm.setObjectName("show vm")
        self.show_vm.setAutoDefault(False)
        self.counts = QLabel(self)
        self.counts.setProperty("role", "muted")
        self.picture.row.addWidget(self.counts)
        self.picture.row.addWidget(self.show_vm)
        self.picture.keep_whole()
        both = QSplitter(Qt.Orientation.Vertical, self)
        both.addWidget(self.picture)
        both.addWidget(self.view)
        both.setSizes([300, 150])
        both.setChildrenCollapsible(False)
        self.setLayout(vbox(hbox(self.title, (self.words, 1), spacing=12), (both, 1), margins=(8, 6, 0, 0), spacing=4))
        self.show_vm.clicked.connect(self._show_current)
        self.view.opened.connect(self._show)
        self.view.chosen.connect(self._mark)
        self.picture.cards.chosen.connect(self._chosen_in_picture)
        self.picture.cards.opened.connect(self._open)
        self.view.selectionModel().currentRowChanged.connect(self._enable)
        self.table.modelReset.connect(self._enable)
        self.show_case(None, None)

    def show_case(self, row: CaseRow | None, cluster: Cluster | None) -> None:
        """Show another scenario or its new result."""
        if row is None or cluster is None:
            self.title.setText(tr("Select a scenario on the left, or on the All scenarios tab."))
            self._show_message("", "")
            self.table.show_rows(())
            self.picture.show_change(None)
            return
        grade = tr(LOOKS[row.grade].title) if row.grade is not None else tr("Not simulated yet")
        self.title.setText(f"{row.title}: {grade}")
        fates = fate_rows(row.outcome, cluster) if row.outcome is not None else []
        self._show_message(
            row.words,
            counted(len(fates), "{count} VM affected", "{count} VMs affected") if fates else "",
        )
        outcome = row.outcome if row.is_tried else None
        self.picture.show_change(None if outcome is None else change_of(cluster, outcome, fates))
        self.table.show_rows(fates)
        if fates:
            self.view.choose((fates[0].fate.vm,))

    def _mark(self, rows: tuple[FateRow, ...]) -> None:
        self.picture.cards.mark(tuple(row.fate.vm for row in rows), keeps_selection=self._is_from_picture)

    def _chosen_in_picture(self, refs: tuple[Ref, ...]) -> None:
        self._is_from_picture = True
        self.view.choose(ref.vm for ref in refs[:1] if ref.kind is Kind.VM)
        self._is_from_picture = False

    def _open(self, ref: Ref) -> None:
        if ref.kind is Kind.VM:
            self.wanted.emit(ref.number)

    def _show_message(self, words: str, counts: str) -> None:
        self.words.show_message(words)
        self.counts.setText(counts)

    def _enable(self) -> None:
        has_row = self.view.currentIndex().isValid()
        self.show_vm.setEnabled(has_row)
        self.show_vm.setToolTip("" if has_row else tr("Select a virtual machine first."))

    def _show_current(self) -> None:
        row = self.table.row_at(self.view.currentIndex())
        if row is not None:
            self._show(row)

    def _show(self, row: FateRow) -> None:
        self.wanted.emit(int(row.fate.vm))


def change_of(cluster: Cluster, outcome: WhatIfOutcome, rows: Sequence[FateRow]) -> ClusterChange:
    """Return where the VMs end up. One that stays offline is drawn on its former node."""
    targets = {
        fate.vm: fate.node
        for fate in outcome.fates
        if fate.down_seconds is not None and fate.node is not None and fate.node != cluster.vms[fate.vm].owner
    }
    hindered = tr("Short of CPU") if outcome.case.kind is WhatIfKind.LOAD else tr("Not moved")
    troubles = {fate.vm: (hindered, "warning") for fate in outcome.left_behind if fate.vm not in targets}
    troubles |= {fate.vm: (tr("No network"), "bad") for fate in outcome.cut_off}
    troubles |= {fate.vm: (tr("Offline"), "bad") for fate in outcome.stays_down}
    words = {vm_ref(row.fate.vm): f"{row.words}\n{row.clients}" for row in rows}
    return ClusterChange(cluster.nodes, cluster.vms, targets, partial(_dress, outcome, targets), troubles, words)


def _dress(outcome: WhatIfOutcome, targets: dict[VmId, NodeId], card: NodeCard, is_after: bool) -> NodeCard:
    """An outcome has no node metrics, so a card shows what happens to its VMs instead of its CPU usage."""
    tiles = [tile for tile in card.tiles if not tile.is_outline]
    moving, offline = sum(tile.vm in targets for tile in tiles), sum(tile.tone == "bad" for tile in tiles)
    if not is_after:
        return replace(card, remark=counted(moving, "{count} VM leaves", "{count} VMs leave") if moving else "")
    parts = (
        counted(moving, "{count} VM arrives", "{count} VMs arrive") if moving else "",
        counted(offline, "{count} stays offline", "{count} stay offline") if offline else "",
    )
    card = replace(card, remark=", ".join(filter(None, parts)))
    if card.node in outcome.case.nodes and outcome.case.kind.is_loss:
        return replace(card, icon=("server-off", "bad"), state=tr("Down"), tone="bad")
    if card.node in outcome.case.nodes and outcome.case.kind is WhatIfKind.DRAIN:
        return replace(card, icon=("stairs-down", "accent"), state=tr("Paused"), tone="accent")
    if not outcome.has_quorum:
        return replace(card, icon=("alert-triangle", "bad"), state=tr("No quorum"), tone="bad")
    has_lost_drive = outcome.case.drive is not None and card.node == outcome.case.drive[0]
    state = tr("Overloaded") if card.node in outcome.overloaded else tr("Drive failed") if has_lost_drive else ""
    return replace(card, icon=("alert-triangle", "warning"), state=state, tone="warning") if state else card
