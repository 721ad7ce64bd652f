"""Shows the nodes before and after something that hasn't happened, such as a plan or a failure."""

from collections.abc import Callable, Collection, Mapping
from dataclasses import dataclass, field
from functools import cached_property, partial

from PySide6.QtCore import QRectF, QSize, QSizeF, Qt
from PySide6.QtGui import QPainter, QPaintEvent
from PySide6.QtWidgets import QButtonGroup, QFrame, QPushButton, QScrollArea, QSizePolicy, QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.vms.vm_lookup import namesake_labels
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.gui.cards.card_style import LEFT, RAMP_SHADES, text_width, write
from hvgui.gui.cards.lab_picture import is_memory_unread
from hvgui.gui.cards.layout import CardsLayout, lay_out
from hvgui.gui.cards.painting import paint_tile
from hvgui.gui.cards.picture import CardGroup, ClusterPicture, MigrationLine, NodeCard, VmTile, used_percent, with_look
from hvgui.gui.cards.view import CardsView
from hvgui.gui.cards.vm_tiles import tile_mark
from hvgui.gui.model.labels.nodes import grouped_nodes, node_vms_text
from hvgui.gui.model.looks.any_object import look_of, vm_looks_on
from hvgui.gui.model.objects import Kind, Ref, node_ref
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import switch_button, vbox, with_name

_STAYS, _MOVES = 0, RAMP_SHADES - 2
_MAX_LINES = 12
_SWATCH = 14
_SWATCH_GAP = 4
_ENTRY_GAP = 14
_MIN_HEIGHT = 200


@dataclass(frozen=True)
class ClusterChange:
    """What will be different."""

    cluster: Cluster
    """The cluster before the change."""
    targets: Mapping[VmId, NodeId]
    """The target nodes of the VMs that move."""
    dress: Callable[[NodeCard, bool], NodeCard]
    """Adds values and state to a node's card. The second argument is whether the card shows the state afterwards."""
    troubles: Mapping[VmId, tuple[str, Rating]] = field(default_factory=dict)
    """The state and tone of VMs that have a problem afterwards."""
    words: Mapping[Ref, str] = field(default_factory=dict)
    """Tooltips for nodes, and additions to the tooltips of VMs."""
    stopped: Collection[VmId] = ()
    """The VMs that use no memory afterwards."""

    @property
    def vms(self) -> Mapping[VmId, VirtualMachine]:
        """The VMs before the change."""
        return self.cluster.vms

    @cached_property
    def labels(self) -> dict[VmId, str]:
        """The name of each VM, as the tree shows it."""
        names = {vm.id: vm.name for vm in self.vms.values()}
        return names | namesake_labels(self.vms.values())


class ChangeCards(CardsView):
    """Draws one side of a change. Tiles glide when the other one is shown."""

    def __init__(self, name: str, parent: QWidget) -> None:
        self.change: ClusterChange | None = None
        super().__init__(parent)
        with_name(self, name, tr("Nodes before and after"))
        self.is_after = True
        self._tiles: dict[bool, dict[NodeId, list[VmTile]]] = {}
        """The tiles of each node, keyed by whether they show the state afterwards."""

    def show_side(self, change: ClusterChange | None, *, is_after: bool) -> None:
        """Show another change, or its other side."""
        if change is not self.change:
            self.clear_selection()
            self._tiles = {}
        self.change, self.is_after = change, is_after
        self._draw()

    def places_to_keep(self) -> CardsLayout:
        """Return the layout to keep. VMs that stay have the same position on both sides, whatever was shown earlier."""
        if self.change is None or self.placed.is_small:
            return self.placed
        before = self._picture(self.change, [], is_after=False)
        return lay_out(before, QSizeF(self.size()), self.inks.line, name_width=partial(text_width, self.inks.small))

    def selection_changed(self) -> None:
        """Before the change, lines show where the selected VMs will go."""
        self._draw()

    def lines_about(self, ref: Ref) -> tuple[str, ...]:
        extra_lines = () if self.change is None else tuple(self.change.words.get(ref, "").splitlines())
        if extra_lines and ref.kind is Kind.NODE:
            return extra_lines
        return (*super().lines_about(ref), *extra_lines)

    def _draw(self) -> None:
        change = self.change
        if change is None:
            self.show_picture(ClusterPicture())
            return
        vms = change.vms
        going = []
        if not self.is_after:
            selected = [ref.vm for ref in self._selected_vms()]
            going = [vm for vm in selected if vm in change.targets and vm in vms][:_MAX_LINES]
        self.show_picture(self._picture(change, going, is_after=self.is_after))

    def _picture(self, change: ClusterChange, going: list[VmId], *, is_after: bool) -> ClusterPicture:
        vms = change.vms
        if is_after not in self._tiles:
            self._tiles[is_after] = _tiles_of(change, is_after=is_after)
        lines = tuple(MigrationLine(vm, vm, vms[vm].owner, change.targets[vm], 0.0, change.labels[vm]) for vm in going)
        groups = tuple(
            CardGroup(title, tuple(self._card(change, node.id, going, is_after=is_after) for node in nodes))
            for title, _, nodes in grouped_nodes(change.cluster.member_nodes)
        )
        return ClusterPicture(groups, migrations=lines)

    def _card(self, change: ClusterChange, node_id: NodeId, going: list[VmId], *, is_after: bool) -> NodeCard:
        node = change.cluster.nodes[node_id]
        all_tiles = self._tiles[is_after].get(node_id, [])
        tiles = [tile for tile in all_tiles if _has_area(change, change.vms[VmId(tile.vm)])]
        resting = tuple(tile for tile in all_tiles if not _has_area(change, change.vms[VmId(tile.vm)]))
        coming = (change.vms[vm] for vm in going if change.targets[vm] == node_id)
        card = NodeCard(
            node_id,
            node.name,
            node.memory_for_vms_bytes,
            (*tiles, *(VmTile(vm.id, change.labels[vm.id], vm.memory_bytes, is_outline=True) for vm in coming)),
            bytes(_MOVES if tile.vm in change.targets else _STAYS for tile in tiles),
            resting,
            count=node_vms_text(change.cluster, node_id, len(all_tiles)),
            memory_percent=_memory_percent(change, node_id, tiles, is_after=is_after),
        )
        return change.dress(with_look(card, look_of(change.cluster, node_ref(node_id))), is_after)


def _memory_percent(change: ClusterChange, node_id: NodeId, tiles: list[VmTile], *, is_after: bool) -> int | None:
    """Return how full a node is with these tiles, each with the memory that its VM has before the change."""
    cluster = change.cluster
    node = cluster.nodes[node_id]
    if not node.is_up or is_memory_unread(cluster, node, tiles):
        return None
    free_bytes = cluster.free_bytes_on(node_id)
    if is_after:
        free_bytes += sum(change.vms[vm].assigned_bytes for vm in cluster.vms_on(node_id))
        free_bytes -= sum(tile.size_bytes for tile in tiles if tile.vm not in change.stopped)
    return used_percent(node, free_bytes)


def _has_area(change: ClusterChange, vm: VirtualMachine) -> bool:
    """As on the overview, a failed node shows what it had, and VMs that are off lie in a thin row."""
    return vm.state.holds_memory or (vm.state is VmState.CRITICAL and not change.cluster.nodes[vm.owner].is_up)


def _tiles_of(change: ClusterChange, *, is_after: bool) -> dict[NodeId, list[VmTile]]:
    targets, troubles = (change.targets, change.troubles) if is_after else ({}, {})
    looks_on = {node: vm_looks_on(change.cluster, node) for node in change.cluster.nodes}
    tiles_by_node: dict[NodeId, list[VmTile]] = {}
    for vm in change.vms.values():
        mark = troubles.get(vm.id) or tile_mark(vm, looks_on[vm.owner](vm))
        tile = VmTile(vm.id, change.labels[vm.id], vm.memory_bytes, *mark)
        tiles_by_node.setdefault(targets.get(vm.id, vm.owner), []).append(tile)
    return tiles_by_node


class _ColorKey(QWidget):
    """The legend for the tile colors, at its right edge."""

    def __init__(self, cards: ChangeCards, parent: QWidget) -> None:
        super().__init__(parent)
        self._cards = cards
        self.setSizePolicy(QSizePolicy.Policy.Ignored, QSizePolicy.Policy.Preferred)

    def paintEvent(self, event: QPaintEvent) -> None:
        change = self._cards.change
        inks = self._cards.inks
        if change is None:
            return
        troubles = (
            sorted(set(change.troubles.values()), key=lambda trouble: (trouble[0], trouble[1].rank))
            if self._cards.is_after
            else []
        )
        entries: list[tuple[str, Rating | None, int]] = [(tr("Stays"), None, _STAYS), (tr("Moves"), None, _MOVES)]
        entries += [(state, tone, 0) for state, tone in troubles]
        size = tr("One square per VM") if self._cards.placed.is_small else tr("Size: memory")
        entry_widths = (_SWATCH + _SWATCH_GAP + text_width(inks.small, label) + _ENTRY_GAP for label, _, _ in entries)
        left = max(0.0, self.width() - sum(entry_widths) - text_width(inks.small, size) - 2)
        painter = QPainter(self)
        painter.setRenderHint(QPainter.RenderHint.Antialiasing)
        for label, tone, shade in entries:
            swatch = QRectF(left, (self.height() - _SWATCH) / 2, _SWATCH, _SWATCH)
            paint_tile(painter, VmTile(0, "", 0, tone=tone), swatch, shade, inks)
            row = QRectF(swatch.right() + _SWATCH_GAP, 0, text_width(inks.small, label) + _ENTRY_GAP, self.height())
            write(painter, row, label, inks.small, inks.muted, LEFT)
            left = row.right()
        rest = QRectF(left, 0, max(0.0, self.width() - left), self.height())
        write(painter, rest, size, inks.small, inks.muted, LEFT)
        painter.end()


class BeforeAfter(QWidget):
    """The cards, which scroll if there are too many. Its owner places the buttons `before` and `after`, and `key`."""

    def __init__(self, name: str, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self.cards = ChangeCards(name, self)
        self.area = QScrollArea(self)
        self.area.setWidgetResizable(True)
        self.area.setFrameShape(QFrame.Shape.NoFrame)
        self.area.setHorizontalScrollBarPolicy(Qt.ScrollBarPolicy.ScrollBarAlwaysOff)
        self.area.setWidget(self.cards)
        self._sides = QButtonGroup(self)
        self.before = self._side_button(tr("Before"), "before")
        self.after = self._side_button(tr("After"), "after")
        self.after.setChecked(True)
        self.key = _ColorKey(self.cards, self)
        self.setLayout(vbox(self.area, margins=0))
        self.after.toggled.connect(self._switch)

    def show_change(self, change: ClusterChange | None) -> None:
        """Show another change, or none."""
        self.cards.show_side(change, is_after=self.after.isChecked())
        self.key.update()

    def minimumSizeHint(self) -> QSize:
        """Leave room for one row of cards."""
        return QSize(0, max(12 * self.cards.inks.line, _MIN_HEIGHT))

    def _side_button(self, label: str, name: str) -> QPushButton:
        button = switch_button(label, name, parent=self)
        self._sides.addButton(button)
        return button

    def _switch(self) -> None:
        self.show_change(self.cards.change)
