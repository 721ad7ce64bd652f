"""Shows a plan: its summary, the picture, the moves, and VMs that can't be moved."""

from __future__ import annotations

from functools import partial
from pathlib import Path

from msgspec.structs import replace
from PySide6.QtCore import QEvent, QPoint, Qt, Signal
from PySide6.QtGui import QPainter
from PySide6.QtWidgets import (
    QFrame,
    QLabel,
    QLineEdit,
    QMenu,
    QSizePolicy,
    QSplitter,
    QTabWidget,
    QToolButton,
    QWidget,
)

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.balance_plan import BalancePlan, NodeBalance
from hvgui.cluster.results.time_range import blackout_text, format_time_range
from hvgui.cluster.rules.time_ranges import migration_range_seconds
from hvgui.cluster.rules.vm_hardware import is_imported
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import format_seconds
from hvgui.gui.cards.before_after import BeforeAfter, ChangeCards, ClusterChange
from hvgui.gui.cards.painting import paint_cards
from hvgui.gui.cards.picture import NodeCard
from hvgui.gui.features.balancing.optimize import plan_labels
from hvgui.gui.features.balancing.optimize.plan_labels import (
    MOVE_FIELDS,
    MOVE_TABLE,
    emptied_text,
    left_out_text,
    move_text,
    node_text,
    share_text,
)
from hvgui.gui.features.balancing.optimize.plan_run import MoveRun
from hvgui.gui.graphs.export import copy_picture, save_painting
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.labels.vms import node_name
from hvgui.gui.model.objects import Kind, Ref, node_ref, vm_ref
from hvgui.gui.style.icons import icon
from hvgui.gui.style.settings import remember, remembered_bytes
from hvgui.gui.style.theme import set_tone
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.tables.table_model import CheckableTable, TableModel
from hvgui.gui.tables.table_view import TableView
from hvgui.gui.widgets.controls import hbox, vbox, with_name
from hvgui.gui.widgets.file_dialogs import Fields, ask_new_file, save_at, write_records, writing
from hvgui.gui.widgets.forms.lists import text_listing

_SPLITTER = "plan/splitter"
_FIRST_SIZES = (290, 200)

_SIDE, _BORDER = 10, 1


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
        self.nodes_to_empty: frozenset[NodeId] = frozenset()
        """Those of the plan's options, for the check mark in a node's menu."""
        self._is_from_picture = False
        self.tiles = PlanTiles(self)
        self.area = BeforeAfter("plan picture", self)
        self.picture = self.area.cards
        self.moves = CheckableTable(MOVE_TABLE, cluster_view, self)
        self.view = MoveView(self.moves, self)
        self.left_out = text_listing("left out", tr("VMs not moved and empty nodes"), self, wraps=True)
        self.filter = with_name(QLineEdit(self), "filter moves", tr("Filter migrations"))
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
        button = with_name(QToolButton(self), "export plan")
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

    def show_plan(self, cluster: Cluster, plan: BalancePlan, runs: list[MoveRun], nothing: str) -> None:
        """Show another plan. `nothing` is the text for a plan without moves."""
        self.plan = plan
        self.tiles.show_plan(cluster, plan)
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
        self.moves.notify_all()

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
        emptied = emptied_text(cluster, plan)
        if emptied:
            self.left_out.addItem(emptied)
        self.left_out.addItems([left_out_text(cluster, one) for one in plan.left_out])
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
        give = menu.addAction(tr("Empty this node"))
        give.setObjectName("empty")
        give.setCheckable(True)
        give.setChecked(node in self.nodes_to_empty)
        give.setEnabled(not self.view.why_not)
        give.setToolTip(self.view.why_not or tr("Creates a new plan."))
        give.triggered.connect(lambda: self.emptied.emit(node))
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
        said = [move_text(self._bridge.cluster, run.move) for run in runs[:1]]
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


class Tiles(QWidget):
    """Tiles side by side with equal widths."""

    def __init__(self, names: tuple[str, ...], parent: QWidget) -> None:
        super().__init__(parent)
        layout = hbox(margins=0, spacing=8)
        self.setLayout(layout)
        self.tiles = [Tile(name, self) for name in names]
        for tile in self.tiles:
            layout.addWidget(tile, 1)


class PlanTiles(Tiles):
    """Number of moves, duration, and the range of node loads."""

    def __init__(self, parent: QWidget) -> None:
        names = (
            tr("Moves"),
            tr("Duration"),
            tr("Memory in use"),
            tr("Processors"),
            tr("N-1 capacity"),
        )
        super().__init__(names, parent)
        self.tiles[2].setToolTip(tr("Minimum and maximum of all nodes."))
        self.tiles[3].setToolTip(tr("Processor demand of the virtual machines: minimum and maximum of all nodes."))
        self.tiles[4].setToolTip(tr("Nodes whose virtual machines the other nodes could host after a failure."))

    def show_plan(self, cluster: Cluster, plan: BalancePlan) -> None:
        """Show another plan."""
        moves, takes, memory, processors, cover = self.tiles
        moves.show_message(f"{len(plan.moves):,}", counted(plan.rounds, "in {count} round", "in {count} rounds"))
        slowest = max((move.blackout_seconds for move in plan.moves), default=0.0)
        ends = migration_range_seconds(cluster, plan.seconds)
        duration = format_seconds(plan.seconds) if ends is None else format_time_range(*ends)
        blackout = blackout_text(slowest, is_real=is_imported(cluster))
        takes.show_message(
            duration if plan.moves else "–",
            tr("longest blackout {time}", time=blackout) if plan.moves else "",
        )
        for tile, before_of, after_of in (
            (memory, plan_labels.memory_before, plan_labels.memory_after),
            (processors, plan_labels.processor_before, plan_labels.processor_after),
        ):
            tile.show_message(
                plan_labels.span(plan.nodes, after_of),
                tr("currently {span}", span=plan_labels.span(plan.nodes, before_of)),
            )
        before = plan_labels.covered(plan.nodes, lambda node: node.covered_before)
        said = plan_labels.covered(plan.nodes, lambda node: node.covered_after)
        worse = sum(node.covered_after for node in plan.nodes) < sum(node.covered_before for node in plan.nodes)
        cover.show_message(said, tr("currently {before}", before=before), "warning" if worse else "")
        if plan.doubt:
            cover.show_message(tr("Unknown"))

    def clear(self) -> None:
        """Clear the values."""
        for tile in self.tiles:
            tile.show_message("–")


class Tile(QFrame):
    """A title, a value and small text."""

    def __init__(self, name: str, parent: QWidget) -> None:
        super().__init__(parent)
        self.setProperty("role", "tile")
        self._name = name
        title, self.figure, self.print = QLabel(name, self), QLabel("–", self), QLabel("", self)
        title.setProperty("role", "muted")
        self.figure.setProperty("role", "figure")
        self.print.setProperty("role", "muted")
        layout = vbox(margins=(_SIDE, 6, _SIDE, 6), spacing=1)
        self.setLayout(layout)
        for label in (title, self.figure, self.print):
            label.setSizePolicy(QSizePolicy.Policy.Ignored, QSizePolicy.Policy.Preferred)
            layout.addWidget(label)
        self.setMinimumWidth(118)
        self._give_room(title)

    def show_message(self, figure: str, small: str = "", tone: str = "") -> None:
        """Set another value."""
        if figure != self.figure.text():
            self.figure.setText(figure)
            self._give_room(self.figure)
            self.setAccessibleName(f"{self._name}: {figure}")
        if small != self.print.text():
            self.print.setText(small)
            self._give_room(self.print)
            self.setAccessibleDescription(small)
        set_tone(self.figure, tone)

    def _give_room(self, label: QLabel) -> None:
        """Make room for the text. A tile never becomes narrower, so that its neighbors don't move."""
        sides = 2 * (_SIDE + _BORDER)
        self.setMinimumWidth(max(self.minimumWidth(), label.sizeHint().width() + sides))


def change_of(cluster: Cluster, plan: BalancePlan) -> ClusterChange:
    """Return what a plan changes. It keeps the current records, so that "before" doesn't change while the plan runs."""
    last = {move.vm: move.target for move in plan.moves}
    targets = {vm: node for vm, node in last.items() if vm in cluster.vms and node in cluster.nodes}
    words = {node_ref(one.node): node_text(node_name(cluster, one.node), one, plan.doubt) for one in plan.nodes}
    words |= {vm_ref(vm): tr("Moves to {node}", node=node_name(cluster, node)) for vm, node in targets.items()}
    dress = partial(_dress, {one.node: one for one in plan.nodes}, plan.doubt)
    return ClusterChange(dict(cluster.nodes), dict(cluster.vms), targets, dress, words=words, is_to_scale=True)


def _dress(nodes: dict[NodeId, NodeBalance], doubt: str, card: NodeCard, is_after: bool) -> NodeCard:
    node = nodes.get(NodeId(card.node))
    if node is None:
        return card
    before, after = share_text(node.memory_before), share_text(node.memory_after)
    memory = f"{before} → {after}" if is_after and before != after else before
    card = replace(
        card,
        cpu_percent=round(100 * (node.processor_after if is_after else node.processor_before)),
        footer=tr("Memory {share}", share=memory),
    )
    if doubt or (node.covered_after if is_after else node.covered_before):
        return card
    return replace(card, icon=("alert-triangle", "warning"), state=tr("No N-1 capacity"), tone="warning")


def _yes(is_so: bool) -> str:
    return "yes" if is_so else "no"


def save_nodes(cards: ChangeCards, plan: BalancePlan | None, path: Path) -> None:
    """Write the picture as PNG or SVG, or the nodes' values as CSV, depending on the extension. Raises OSError."""
    if path.suffix.lower() != ".csv":
        save_painting(cards.size(), partial(_paint, cards), cards.accessibleName(), path)
        return
    names = {card.node: card.name for card in cards.placed.picture.cards}
    emptied = () if plan is None else plan.emptied
    fields: Fields = {
        "node": lambda _, one: names.get(one.node, "–"),
        "vms_before": lambda _, one: str(one.vms_before),
        "vms_after": lambda _, one: str(one.vms_after),
        "memory_before": lambda _, one: f"{one.memory_before:.4f}",
        "memory_after": lambda _, one: f"{one.memory_after:.4f}",
        "processors_before": lambda _, one: f"{one.processor_before:.4f}",
        "processors_after": lambda _, one: f"{one.processor_after:.4f}",
        "covered_before": lambda _, one: _yes(one.covered_before),
        "covered_after": lambda _, one: _yes(one.covered_after),
        "emptied": lambda _, one: _yes(one.node in emptied),
    }
    write_records(fields, None, () if plan is None else plan.nodes, path)


def _paint(cards: ChangeCards, painter: QPainter) -> None:
    """Repaint the cards, so that an SVG file contains shapes and text instead of the widget's pixels."""
    painter.fillRect(cards.rect(), cards.inks.page)
    paint_cards(painter, cards.placed, cards.inks)


class MoveView(TableView):
    """Its rows are `MoveRun`s."""

    leave_wanted = Signal(object)
    """Emitted with VMs that should stay on their nodes."""
    reveal_wanted = Signal(object)
    """Emitted with a VM to show in the main window."""

    def __init__(self, model: TableModel, parent: QWidget) -> None:
        super().__init__(model, parent)
        self.why_not = ""
        """Why VMs can't be excluded now, or empty."""
        self.menu_wanted.connect(self._show_menu)
        self.opened.connect(self._reveal)

    def menu(self) -> QMenu | None:
        """Return the menu for the selected moves, or None."""
        vms = self._vms()
        if not vms:
            return None
        menu = QMenu(self)
        menu.setObjectName("move menu")
        menu.setAttribute(Qt.WidgetAttribute.WA_DeleteOnClose)
        menu.setToolTipsVisible(True)
        leave = menu.addAction(
            counted(
                len(vms), "Keep this virtual machine on its node", "Keep these {count} virtual machines on their nodes"
            )
        )
        leave.setObjectName("leave")
        leave.setEnabled(not self.why_not)
        leave.setToolTip(self.why_not or tr("Creates a new plan without moving it."))
        leave.triggered.connect(self._leave)
        show = menu.addAction(tr("Show in main window"))
        show.setObjectName("reveal")
        show.triggered.connect(self._reveal)
        menu.addAction(self.copy_action)
        return menu

    def _show_menu(self, place: QPoint) -> None:
        menu = self.menu()
        if menu is not None:
            menu.popup(place)

    def _vms(self) -> tuple[VmId, ...]:
        return tuple(dict.fromkeys(run.move.vm for run in self.chosen_rows()))

    def _leave(self) -> None:
        self.leave_wanted.emit(self._vms())

    def _reveal(self) -> None:
        for vm in self._vms()[:1]:
            self.reveal_wanted.emit(vm)
