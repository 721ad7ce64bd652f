"""The picture of a job that concerns whole nodes: the cluster as it is now, with what the job will change."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field

from msgspec.structs import replace
from PySide6.QtCore import QSize, Qt, Signal
from PySide6.QtGui import QColor, QKeyEvent, QMouseEvent, QShowEvent
from PySide6.QtWidgets import QWidget

from hvgui.cluster.results.harm import NO_HARM, Harm
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Tone
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.gui.cards.lab_picture import PictureMaker
from hvgui.gui.cards.migration_lines import arriving_tasks
from hvgui.gui.cards.picture import CardGroup, ClusterPicture, JobFocus, NodeCard, VmRole, VmTile
from hvgui.gui.cards.view import CardsView
from hvgui.gui.model.cluster_view import ClusterView, Refresh
from hvgui.gui.model.objects import Kind, Ref, node_ref, vm_ref
from hvgui.gui.model.scheduling.deferred_call import DeferredCall
from hvgui.gui.style.accessibility import keep_space
from hvgui.gui.widgets.graph_dialog import PictureArea

_MIN_LINES = 9
"""The height of one row of cards, in lines of text."""
_MANY_VMS = 400
"""The picture of a larger cluster takes much of a frame's time, so it's drawn in its own turn of the event loop."""
_LARGE_PICTURE_MS = 150
_NODES_AT_ONCE = 12
_TROUBLES = (Rating.WARNING, Rating.BAD)
_CHOOSING_KEYS = (Qt.Key.Key_Space, Qt.Key.Key_Return, Qt.Key.Key_Enter)


@dataclass(frozen=True)
class NodeMark:
    """What a job says of a node, in place of its present state."""

    state: str
    tone: Tone
    """The color of the state and of the card's border."""
    icon: str = Kind.NODE.icon


@dataclass(frozen=True, kw_only=True)
class Outlook:
    """What a job will change."""

    arrivals: Mapping[VmId, NodeId] = field(default_factory=dict)
    """Each VM is dashed on its next node, until it's there."""
    touched: Sequence[VmId] = ()
    """The VMs that have names on the cards, in this order. Those that move or are in trouble have them anyway."""
    arrived: frozenset[VmId] = frozenset()
    """The VMs in `touched` that the job has moved."""
    restarting: frozenset[VmId] = frozenset()
    """The arriving VMs that still run, but will fail and start anew."""
    nodes: Mapping[NodeId, NodeMark] = field(default_factory=dict)
    troubles: Mapping[VmId, tuple[str, Rating]] = field(default_factory=dict)
    """The state and tone of VMs that will suffer."""
    headings: Mapping[NodeId, str] = field(default_factory=dict)
    """Groups the cards under these headings, in place of their sites and racks."""
    new_card: NodeCard | None = None
    """A server that the lab doesn't have yet."""


class JobPicture(PictureArea):
    """The cluster's cards, with what a job will change.

    Its owner calls `show_outlook` whenever it draws. The cards scroll if there are too many.
    """

    node_clicked = Signal(object)
    """Emitted with the ID of a node whose card was clicked, or chosen with Space or Enter."""
    vm_opened = Signal(object)
    """Emitted with the ID of a VM that was double-clicked, or whose migration was clicked."""

    def __init__(self, cluster_view: ClusterView, name: str) -> None:
        super().__init__()
        self._view = cluster_view
        self.outlook = Outlook()
        self._maker = PictureMaker(cluster_view)
        self._draw_timer = DeferredCall("draw cluster picture", self, self._draw_large_cluster)
        self._harm = NO_HARM
        self._node_to_reveal: NodeId | None = None
        # The cards get their new height in a later turn of the event loop.
        self._reveal_timer = DeferredCall("scroll to marked node", self, self._reveal_node)
        self.cards = _JobCards(self._maker, self)
        self.cards.setObjectName(name)
        self.setHorizontalScrollBarPolicy(Qt.ScrollBarPolicy.ScrollBarAlwaysOff)
        self.set_content(self.cards)
        self.cards.node_clicked.connect(self.node_clicked)
        self.cards.opened.connect(self._on_opened)
        cluster_view.refreshed.connect(self._on_refresh)
        cluster_view.destroyed.connect(self._draw_timer.stop)

    def show_outlook(self, outlook: Outlook) -> None:
        """Draw the cluster as it is now, with what is still to come."""
        newly_marked = outlook.nodes.keys() - self.outlook.nodes.keys()
        self.outlook = outlook
        if newly_marked:
            self._node_to_reveal = min(newly_marked)
        if len(self._view.cluster.vms) <= _MANY_VMS:
            self._draw()
        elif not self._draw_timer.isActive():
            self._draw_timer.start()

    def show_harm(self, harm: Harm, *, is_over: bool = False) -> None:
        """From the next outlook on, color the VMs that are in trouble by whether they come back."""
        self._harm = harm
        self._maker.harm_tones.follow(harm, is_over=is_over)

    def _draw_large_cluster(self) -> None:
        if self._maker.make_first_tiles(_NODES_AT_ONCE):
            self._draw_timer.start()
        else:
            self._draw_timer.delay_ms = _LARGE_PICTURE_MS
            self._draw()

    def _draw(self) -> None:
        self._maker.landings = self.outlook.arrivals
        self._maker.restarting = self.outlook.restarting
        self.cards.show_picture(self._with_marks(self._maker.picture(with_volumes=False)))
        if self._node_to_reveal is not None:
            self._reveal_timer.start()

    def _reveal_node(self) -> None:
        if self._node_to_reveal is not None and self.isVisible() and self.cards.placed.cards:
            self.cards.scroll_to(node_ref(self._node_to_reveal))
            self._node_to_reveal = None

    def showEvent(self, event: QShowEvent) -> None:
        """A node that was marked before the dialog opened has only now got its place."""
        super().showEvent(event)
        self._reveal_timer.start()

    def select_vm(self, vm: VmId) -> None:
        """Frame a VM's tile, and scroll to it."""
        self.cards.select((vm_ref(vm),))
        if not self.cards.placed.is_small:
            self.show_outlook(self.outlook)  # It may be in a block.
        self.cards.scroll_to(vm_ref(vm))

    def minimumSizeHint(self) -> QSize:
        """Leave room for one row of cards."""
        return QSize(0, _MIN_LINES * self.cards.inks.line)

    def _on_refresh(self, refresh: Refresh) -> None:
        self._maker.follow(refresh)

    def _with_marks(self, picture: ClusterPicture) -> ClusterPicture:
        vms = self._view.cluster.vms
        troubled_nodes = {vms[vm].owner for vm in self.outlook.troubles if vm in vms}
        moving = frozenset(line.vm for line in picture.migrations)
        # A line ends a moment before the next one begins.
        is_migrating = any(task.kind.is_migration for task in self._view.cluster.tasks.values())
        foremost = moving.union(ref.number for ref in self.cards.selected if ref.kind is Kind.VM)
        targets = {**self.outlook.arrivals, **{task.vm: task.target for task in arriving_tasks(self._view.cluster)}}
        harmed = (entry.vm for entry in self._harm.vms)
        touched = dict.fromkeys((*self.outlook.touched, *targets, *self.outlook.troubles, *harmed))
        ranks: dict[int, int] = {vm: rank for rank, vm in enumerate(touched)}
        groups = []
        for group in picture.groups:
            cards = tuple(self._marked_card(card, has_troubles=card.node in troubled_nodes) for card in group.cards)
            focused = []
            for card in cards:
                roles = self._roles_on(card, ranks, targets)
                focus = JobFocus(roles, foremost.intersection(roles), names_only_foremost=is_migrating)
                focused.append(replace(card, shades=b"", focus=focus))
            groups.append(replace(group, cards=tuple(focused)))
        if self.outlook.headings:
            groups = _regrouped(groups, self.outlook.headings)
        if self.outlook.new_card is not None:
            groups.append(CardGroup("", (self.outlook.new_card,)))
        return replace(picture, groups=tuple(groups), is_of_job=True)

    def _roles_on(self, card: NodeCard, ranks: Mapping[int, int], targets: Mapping[VmId, NodeId]) -> dict[int, VmRole]:
        """A VM in trouble is never hidden among the untouched ones, whatever has caused that."""
        tiles = [tile for tile in (*card.tiles, *card.resting) if tile.vm in ranks or tile.tone in _TROUBLES]
        tiles.sort(key=lambda tile: ranks.get(tile.vm, len(ranks)))
        roles = {}
        for tile in tiles:
            if tile.is_outline:
                roles[tile.vm] = VmRole.ARRIVES
            elif targets.get(VmId(tile.vm), card.node) != card.node:
                roles[tile.vm] = VmRole.LEAVES
            elif tile.vm in self.outlook.arrived or tile.vm in targets:
                roles[tile.vm] = VmRole.HAS_ARRIVED
            else:
                roles[tile.vm] = VmRole.STAYS
        return roles

    def _marked_card(self, card: NodeCard, *, has_troubles: bool) -> NodeCard:
        if has_troubles:
            card = replace(card, tiles=tuple(map(self._marked_tile, card.tiles)))
        mark = self.outlook.nodes.get(NodeId(card.node))
        if mark is None:
            return card
        return replace(card, icon=(mark.icon, mark.tone), state=mark.state, tone=mark.tone)

    def _marked_tile(self, tile: VmTile) -> VmTile:
        trouble = self.outlook.troubles.get(VmId(tile.vm))
        if trouble is None or tile.is_outline:
            return tile
        state, tone = trouble
        return replace(tile, state=state, tone=tone)

    def _on_opened(self, ref: Ref) -> None:
        tasks = self._view.cluster.tasks
        if ref.kind is Kind.VM:
            self.vm_opened.emit(ref.vm)
        elif ref.kind is Kind.TASK and ref.task in tasks:
            self.vm_opened.emit(tasks[ref.task].vm)


def _regrouped(groups: list[CardGroup], headings: Mapping[NodeId, str]) -> list[CardGroup]:
    cards_by_heading: dict[str, list[NodeCard]] = {}
    for group in groups:
        for card in group.cards:
            heading = headings.get(NodeId(card.node), "")
            cards_by_heading.setdefault(heading, []).append(card)
    return [CardGroup(heading, tuple(cards)) for heading, cards in cards_by_heading.items()]


class _JobCards(CardsView):
    node_clicked = Signal(object)

    def __init__(self, maker: PictureMaker, parent: QWidget) -> None:
        super().__init__(parent)
        self._maker = maker
        keep_space(self)

    def ground(self) -> QColor:
        return QColor(self.inks.scheme.base)

    def lines_about(self, ref: Ref) -> tuple[str, ...]:
        return self._maker.describe(ref)

    def mousePressEvent(self, event: QMouseEvent) -> None:
        """A click anywhere on a card chooses its node, because tiles leave little of a full one."""
        super().mousePressEvent(event)
        placed = self.placed.card_at(event.position())
        if placed is not None and event.button() is Qt.MouseButton.LeftButton:
            self.node_clicked.emit(NodeId(placed.card.node))

    def keyPressEvent(self, event: QKeyEvent) -> None:
        """Space and Enter choose the focused node. Esc closes the dialog, even if something is selected."""
        if event.key() == Qt.Key.Key_Escape:
            event.ignore()
        elif event.key() in _CHOOSING_KEYS and self.current is not None and self.current.kind is Kind.NODE:
            self.node_clicked.emit(self.current.node)
        else:
            super().keyPressEvent(event)
