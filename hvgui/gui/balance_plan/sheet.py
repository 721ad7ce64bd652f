"""Shows a plan: its summary, the picture, the moves, and VMs that can't be moved."""

from __future__ import annotations

from functools import partial
from pathlib import Path

from PySide6.QtCore import QEvent, QPoint, Qt, Signal
from PySide6.QtWidgets import (
    QLineEdit,
    QListWidget,
    QMenu,
    QSplitter,
    QTabWidget,
    QToolButton,
    QWidget,
)

from hvgui.cluster.balance_plan import BalancePlan
from hvgui.cluster.ids import NodeId, VmId
from hvgui.gui.balance_plan.labels import emptied_words, left_out_words, move_words
from hvgui.gui.balance_plan.move_columns import MOVE_FIELDS, MOVE_TABLE
from hvgui.gui.balance_plan.move_view import MoveView
from hvgui.gui.balance_plan.picture import change_of, save_nodes
from hvgui.gui.balance_plan.plan_tiles import PlanTiles
from hvgui.gui.balance_plan.run import MoveRun
from hvgui.gui.cards.before_after import BeforeAfter
from hvgui.gui.graphs.pictures import copy_picture
from hvgui.gui.kit.boxes import called, hbox, vbox
from hvgui.gui.kit.file_dialogs import ask_new_file
from hvgui.gui.kit.saving import save_at, writing
from hvgui.gui.look.icons import icon
from hvgui.gui.look.settings import remember, remembered_bytes
from hvgui.gui.look.translate import counted, tr
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.objects import Kind, Ref, node_ref, vm_ref
from hvgui.gui.tables.tick_table import TickTable

_SPLITTER = "plan/splitter"
_FIRST_SIZES = (290, 200)


class PlanSheet(QWidget):
    """Shows one plan and the status of its moves."""

    unticked = Signal(object)
    """Emitted with VMs that should stay on their nodes."""
    emptied = Signal(object)
    """Emitted with a node to add to or remove from the nodes to empty."""
    reveal_wanted = Signal(object)
    """Emitted with a Ref to show in the main window."""
    said = Signal(str, str)
    """Emitted with the result of saving a file and its tone."""

    def __init__(self, bridge: Bridge, cluster_view: ClusterView, parent: QWidget) -> None:
        super().__init__(parent)
        self._bridge = bridge
        self.plan: BalancePlan | None = None
        self._is_from_picture = False
        self.tiles = PlanTiles(self)
        self.area = BeforeAfter("plan picture", self)
        self.picture = self.area.cards
        self.moves = TickTable(MOVE_TABLE, cluster_view, self)
        self.view = MoveView(self.moves, self)
        self.left_out = called(QListWidget(self), "left out", tr("Not moved, and empty nodes"))
        self.left_out.setWordWrap(True)
        self.filter = called(QLineEdit(self), "filter moves", tr("Filter migrations"))
        self.filter.setPlaceholderText(tr("Filter migrations"))
        self.filter.setClearButtonEnabled(True)
        self.filter.setMaximumWidth(240)
        self.tabs = QTabWidget(self)
        self.splitter = QSplitter(Qt.Orientation.Vertical, self)
        self._build()
        self.filter.textChanged.connect(self.moves.set_filter)
        self.moves.unticked.connect(self._untick)
        self.view.leave_wanted.connect(self.unticked)
        self.view.reveal_wanted.connect(self._reveal_vm)
        self.picture.chosen.connect(self._chosen_in_picture)
        self.picture.opened.connect(self._open)
        self.picture.menu_wanted.connect(self._show_menu)
        self.view.chosen.connect(self._chosen)

    def _build(self) -> None:
        self.tabs.addTab(self.view, tr("Migrations"))
        self.tabs.addTab(self.left_out, tr("Not moved"))
        corner = QWidget(self)
        corner.setLayout(hbox(self.filter, self._export_button(), margins=(0, 0, 0, 3)))
        self.tabs.setCornerWidget(corner)
        self.splitter.addWidget(self.area)
        self.splitter.addWidget(self.tabs)
        self.splitter.setStretchFactor(0, 1)
        self.splitter.setStretchFactor(1, 1)
        self.splitter.setChildrenCollapsible(False)
        self.splitter.setSizes(list(_FIRST_SIZES))
        kept = remembered_bytes(_SPLITTER)
        if not kept.isEmpty():
            self.splitter.restoreState(kept)
        self.setLayout(vbox(self.tiles, (self.splitter, 1), margins=0, spacing=8))

    def _export_button(self) -> QToolButton:
        button = called(QToolButton(self), "export plan")
        self._export = button
        button.setIcon(icon("download", "muted"))
        button.setToolTip(tr("Copy or save picture and migrations"))
        button.setAccessibleName(tr("Copy or save plan"))
        button.setPopupMode(QToolButton.ToolButtonPopupMode.InstantPopup)
        menu = QMenu(button)
        menu.addAction(tr("Copy picture")).triggered.connect(self.copy)
        menu.addAction(tr("Save picture as PNG, SVG or CSV...")).triggered.connect(self._ask_picture)
        menu.addAction(tr("Save migrations as CSV...")).triggered.connect(self._ask_moves)
        button.setMenu(menu)
        return button

    def show_plan(self, plan: BalancePlan, runs: list[MoveRun], nothing: str) -> None:
        """Show another plan. `nothing` is the text for a plan without moves."""
        self.plan = plan
        self.tiles.show_plan(plan)
        self.area.show_change(change_of(self._bridge.cluster, plan))
        self.moves.empty = nothing
        self.moves.show_rows(runs)
        self.tabs.setTabText(0, counted(len(plan.moves), "{count} migration", "{count} migrations"))
        self._show_left_out(plan)

    def clear(self, nothing: str) -> None:
        """Clear the plan and show the reason."""
        self.plan = None
        self.tiles.clear()
        self.area.show_change(None)
        self.moves.empty = nothing
        self.moves.show_rows([])
        self.left_out.clear()

    def refresh(self, *, may_untick: bool, why_not: str) -> None:
        """Update the status of the moves."""
        self.view.why_not = why_not
        self.moves.may_tick = may_untick
        self.moves.tell_all()

    def changeEvent(self, event: QEvent) -> None:
        """Draw the icons in the colors of a new scheme."""
        super().changeEvent(event)
        if event.type() is QEvent.Type.PaletteChange:
            self._export.setIcon(icon("download", "muted"))

    def keep_settings(self) -> None:
        """Save widths and sizes."""
        self.view.keep_settings()
        remember(_SPLITTER, self.splitter.saveState())

    def _show_left_out(self, plan: BalancePlan) -> None:
        cluster = self._bridge.cluster
        self.left_out.clear()
        emptied = emptied_words(cluster, plan)
        if emptied:
            self.left_out.addItem(emptied)
        self.left_out.addItems([left_out_words(cluster, one) for one in plan.left_out])
        self.tabs.setTabVisible(1, self.left_out.count() > 0)
        count = len(plan.left_out)
        self.tabs.setTabText(1, tr("Not moved: {count}", count=f"{count:,}") if count else tr("Empty nodes"))

    def _open(self, ref: Ref) -> None:
        if ref.kind in (Kind.VM, Kind.NODE):
            self.reveal_wanted.emit(ref)

    def _reveal_vm(self, vm: VmId) -> None:
        self.reveal_wanted.emit(vm_ref(vm))

    def menu_of(self, node: NodeId) -> QMenu:
        """Return the menu for a node in the picture."""
        menu = QMenu(self)
        menu.setObjectName("plan node menu")
        menu.setAttribute(Qt.WidgetAttribute.WA_DeleteOnClose)
        menu.setToolTipsVisible(True)
        give = menu.addAction(tr("Empty this node, or no longer"))
        give.setObjectName("empty")
        give.setEnabled(not self.view.why_not)
        give.setToolTip(self.view.why_not or tr("Creates a new plan."))
        give.triggered.connect(partial(self.emptied.emit, node))
        show = menu.addAction(tr("Show in main window"))
        show.setObjectName("reveal")
        show.triggered.connect(partial(self.reveal_wanted.emit, node_ref(node)))
        return menu

    def _show_menu(self, place: QPoint) -> None:
        """Open the menu of the node under the pointer, or of the VMs' moves."""
        ref = next(iter(self.picture.selected), None)
        menu = self.menu_of(ref.node) if ref is not None and ref.kind is Kind.NODE else self.view.menu()
        if menu is not None:
            menu.popup(place)

    def _chosen_in_picture(self, refs: tuple[Ref, ...]) -> None:
        nodes, vms = ({ref.number for ref in refs if ref.kind is kind} for kind in (Kind.NODE, Kind.VM))
        moves = ((id(run), run.move) for run in self.moves.rows)
        self._is_from_picture = True
        self.view.choose(key for key, move in moves if move.vm in vms or nodes & {move.source, move.target})
        self._is_from_picture = False

    def _untick(self, run: MoveRun) -> None:
        self.unticked.emit((run.move.vm,))

    def _chosen(self, runs: tuple[MoveRun, ...]) -> None:
        self.picture.mark(tuple(run.move.vm for run in runs), keeps_selection=self._is_from_picture)
        said = [move_words(self._bridge.cluster, run.move) for run in runs[:1]]
        self.view.setAccessibleDescription("".join(said))

    # Copying and saving

    def copy(self) -> None:
        """Copy the picture."""
        copy_picture(self.picture)

    def save_picture(self, path: Path | str) -> None:
        """Save the picture or its values, depending on the extension."""
        save_at(path, partial(save_nodes, self.picture, self.plan), self.said.emit)

    def save_moves(self, path: Path | str) -> None:
        """Save the moves with their results."""
        save_at(path, writing(MOVE_FIELDS, self._bridge.cluster, self.moves.rows), self.said.emit)

    def _ask_picture(self) -> None:
        kinds = (tr("Picture (*.png)"), tr("Drawing (*.svg)"), tr("Table (*.csv)"))
        ask_new_file(self, tr("Save picture"), kinds, self.save_picture)

    def _ask_moves(self) -> None:
        kinds = (tr("Table (*.csv)"),)
        ask_new_file(self, tr("Save migrations"), kinds, self.save_moves)
