"""The cards of the open lab. They follow its changes, and VMs can be dragged onto them (see `drops.py`)."""

from collections import deque
from concurrent.futures import Future

from PySide6.QtCore import QPointF, QRectF, Signal
from PySide6.QtGui import QDragEnterEvent, QDragLeaveEvent, QDragMoveEvent, QDropEvent
from PySide6.QtWidgets import QWidget

from hvgui.cluster.results.harm import NO_HARM
from hvgui.cluster.values.ids import NodeId, VmId, VolumeId
from hvgui.gui.cards.lab_picture import PictureMaker
from hvgui.gui.cards.layout import CardsLayout
from hvgui.gui.cards.picture import ClusterPicture
from hvgui.gui.cards.view import CardsView
from hvgui.gui.features.overview.drops import DropOffers
from hvgui.gui.jobs.listing.open_jobs import open_jobs_of
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.live_query import LiveQuery
from hvgui.gui.model.objects import Kind, Ref, node_ref
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.tables.cells import drag_many
from hvgui.gui.tables.tree_model import vms_as_mime, vms_of_mime

_DELAY_MS = 250
_MAX_UNDONE = 8
_MAX_LAYOUTS = 200
_MAX_KEPT_TILES = 50_000
"""In all remembered layouts together, so that their memory doesn't grow with the cluster."""


class PlacesOverTime:
    """Remembers where the tiles of the cluster were, so that each moment looks as it did when it was the present."""

    def __init__(self) -> None:
        self._since_ns: deque[tuple[int, CardsLayout]] = deque(maxlen=_MAX_LAYOUTS)
        self._undone: deque[tuple[int, CardsLayout]] = deque(maxlen=_MAX_UNDONE)

    def note(self, time_ns: int, layout: CardsLayout) -> None:
        """Remember the layout of the present. Later ones were undone, or belong to another branch."""
        known = self._since_ns
        if known and known[-1][0] > time_ns:
            self._undone.append(known[-1])
        while known and known[-1][0] > time_ns:
            known.pop()
        if not known or _order(known[-1][1]) != _order(layout):
            known.append((time_ns, layout))
            tiles = sum(len(card.rects) for card in layout.cards.values())
            while len(known) > 1 and len(known) * tiles > _MAX_KEPT_TILES:
                known.popleft()

    def at(self, time_ns: int, picture: ClusterPicture) -> CardsLayout | None:
        """Return the layout of a moment, or the oldest one if that was earlier. What is redone gets its layout back."""
        for since_ns, layout in reversed(self._undone):
            if since_ns <= time_ns and _vms_by_node(layout.picture) == _vms_by_node(picture):
                return layout
        for since_ns, layout in reversed(self._since_ns):
            if since_ns <= time_ns:
                return layout
        return self._since_ns[0][1] if self._since_ns else None


def _vms_by_node(picture: ClusterPicture) -> dict[int, set[int]]:
    cards = (card for group in picture.groups for card in group.cards)
    return {card.node: {tile.vm for tile in card.tiles if not tile.is_outline} for card in cards}


def _order(layout: CardsLayout) -> list[object]:
    return [(card.rows, card.slots, card.packed_for) for card in layout.cards.values()]


class LabCards(CardsView):
    """The cards of nodes and volumes.

    VMs can be dragged from here, from the tree and from tables. A drop on a node migrates them, and a drop on a volume
    moves their storage.
    """

    dropped_on_volume = Signal(object, object)
    """Emitted with VMs and the Ref of the volume that they were dropped on."""
    migration_wanted = Signal(object, object)
    """Emitted with the VMs that were dropped on a followed cluster's node, and that node."""

    def __init__(self, cluster_view: ClusterView, parent: QWidget) -> None:
        super().__init__(parent)
        self.setObjectName("cards")
        self.setAccessibleName(tr("Nodes and their virtual machines"))
        self.setAccessibleDescription(
            tr("Arrow keys move between nodes, virtual machines and volumes. Enter opens one.")
        )
        self.setAcceptDrops(True)
        self._view = cluster_view
        self.lab = PictureMaker(cluster_view)
        self.drops = DropOffers(cluster_view, self)
        self.drops.changed.connect(self.refresh)
        self.drag_wanted.connect(self._drag)
        self._landings: dict[VmId, tuple[NodeId, NodeId]] = {}
        """The forecast: the node that each VM leaves, and its next one."""
        self._owners_at_ask: dict[VmId, NodeId] = {}
        self._places = PlacesOverTime()
        self._shown = cluster_view.cluster, self.lab.only
        """The cluster is another object after each jump in time."""
        self._query = LiveQuery(
            "ask landings",
            cluster_view.bridge,
            self,
            self._ask_for_landings,
            debounce_ms=_DELAY_MS,
            depends_on=self._node_states,
            is_background=True,
        )
        self._query.outdated.connect(self.forget_landings)
        self._query.answered.connect(self._show_landings)

    def refresh(self) -> None:
        """Show the lab as it is now."""
        self._renew_landings()
        vms = self._view.cluster.vms
        landings = {vm: to for vm, (left, to) in self._landings.items() if vm in vms and vms[vm].owner == left}
        if self.drop_target is not None and self.drop_target.kind is Kind.NODE:
            landings |= dict.fromkeys(self.drops.plan(self.drop_target).vms, self.drop_target.node)
        self.lab.landings = landings
        self._follow_last_failure()
        self.lab.offers = self.drops.current_offers()
        view = self._view
        cluster, only = self._shown
        is_whole = self.lab.only is None
        has_jumped = cluster is not view.cluster or only != self.lab.only
        self._shown = (view.cluster, self.lab.only)
        timeline = view.bridge.timeline
        picture = self.lab.picture(with_volumes=is_whole)
        earlier_layout = None
        if has_jumped and is_whole:
            earlier_layout = self._places.at(view.time_ns, picture)
        self.show_picture(picture, earlier_layout)
        if is_whole and (timeline is None or timeline.looking_at_ns is None):
            self._places.note(view.time_ns, self.placed)

    def _follow_last_failure(self) -> None:
        """Give the last failure's VMs the colors that they have in its dialog."""
        kept_jobs = open_jobs_of(self._view.bridge).kept()
        failures = (job for job in reversed(kept_jobs) if job.is_simulated_failure)
        job = next((job for job in failures if job.phase is not JobPhase.DRAFTING), None)
        if job is None:
            self.lab.harm_tones.follow(NO_HARM)
        else:
            self.lab.harm_tones.follow(job.harm() or NO_HARM, is_over=job.phase.is_over)

    def lines_about(self, ref: Ref) -> tuple[str, ...]:
        return self.lab.describe(ref)

    def selection_changed(self) -> None:
        """Mark the VMs of a selected volume."""
        volume = next((VolumeId(ref.number) for ref in self.selected[:1] if ref.kind is Kind.VOLUME), None)
        if volume != self.lab.marked_volume:
            self.lab.marked_volume = volume
            self.refresh()

    # Where VMs will land

    def forget_landings(self) -> None:
        """Drop the forecast, because the lab has changed or another moment is shown."""
        self._landings = {}

    def _renew_landings(self) -> None:
        """Forecast again after each request and each node state change, because these change the future."""
        self._query.look_for_change()
        self._query.watch(is_wanted=bool(self._losing_nodes()))

    def _losing_nodes(self) -> list[NodeId]:
        return [node.id for node in self._view.cluster.nodes.values() if node.is_losing_vms]

    def _node_states(self) -> object:
        return self._losing_nodes(), [(node.state, node.service) for node in self._view.cluster.nodes.values()]

    def _ask_for_landings(self) -> Future[dict[VmId, NodeId]]:
        self._owners_at_ask = {vm: node for node in self._losing_nodes() for vm in self._view.cluster.vms_on(node)}
        return self._view.bridge.session.landings()

    def _show_landings(self, landings: dict[VmId, NodeId]) -> None:
        owners = self._owners_at_ask
        self._landings = {vm: (owners[vm], to) for vm, to in landings.items() if vm in owners}
        if self.isVisible():
            self.refresh()

    # Dragging

    def _drag(self, vms: tuple[VmId, ...]) -> None:
        existing = tuple(vm for vm in vms if vm in self._view.cluster.vms)
        if existing:
            label = counted(len(existing), "{count} virtual machine", "{count} virtual machines")
            if len(existing) == 1:
                label = self._view.cluster.vms[existing[0]].name
            drag_many(self, vms_as_mime(existing), label)

    def _target_at(self, point: QPointF) -> Ref | None:
        card = self.placed.card_at(point)
        ref = self.placed.ref_at(point)
        if card is not None:
            return node_ref(card.card.node)
        return ref if ref is not None and ref.kind is Kind.VOLUME else None

    def dragEnterEvent(self, event: QDragEnterEvent) -> None:
        """Let each node say whether it can host the VMs. Files are left to the window."""
        vms = vms_of_mime(event.mimeData())
        event.setAccepted(bool(vms))
        if vms:
            self.drops.begin(vms, [node_ref(node) for node in self.placed.cards])

    def dragMoveEvent(self, event: QDragMoveEvent) -> None:
        """Show where the VMs would land."""
        target = self._target_at(event.position())
        self.reveal(QRectF(event.position(), event.position()), margin=32)
        if target != self.drop_target:
            self.drop_target = target
            if target is not None:
                self.drops.point_at(target)
            self.refresh()
            self.update()
        event.setAccepted(target is not None and bool(self.drops.plan(target).requests))

    def dragLeaveEvent(self, event: QDragLeaveEvent) -> None:
        self._end_drag()

    def dropEvent(self, event: QDropEvent) -> None:
        """Send the requests. If the lab now refuses one, the window says why."""
        target = self._target_at(event.position())
        plan = None if target is None else self.drops.plan(target)
        self._end_drag()
        if target is None or plan is None or not plan.requests:
            event.ignore()
            return
        event.accept()
        is_following = self._view.bridge.following is not None
        if target.kind is Kind.NODE and is_following:
            self.migration_wanted.emit(plan.vms, target.node)  # The dialog has the forecast, and leads to a lab.
        elif target.kind is Kind.VOLUME and not is_following:
            self.dropped_on_volume.emit(plan.vms, target)
        else:
            self._view.bridge.submit_all(plan.requests, starts_clock=True)

    def _end_drag(self) -> None:
        self.drop_target = None
        self.drops.end()
        self.refresh()
        self.update()
