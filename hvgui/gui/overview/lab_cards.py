"""The cards of the open lab: they follow its changes, show where VMs will land, and accept dropped VMs."""

from __future__ import annotations

from collections import deque
from concurrent.futures import Future

from PySide6.QtCore import QPointF, QRectF
from PySide6.QtGui import QDragEnterEvent, QDragLeaveEvent, QDragMoveEvent, QDropEvent
from PySide6.QtWidgets import QWidget

from hvgui.cluster.ids import NodeId, VmId, VolumeId
from hvgui.gui.cards.layout import CardsLayout
from hvgui.gui.cards.view import CardsView
from hvgui.gui.kit.lab_questions import LabQuestions
from hvgui.gui.look.translate import counted, tr
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.objects import Kind, Ref, node_ref
from hvgui.gui.overview.drop_offers import DropOffers
from hvgui.gui.overview.lab_picture import PictureMaker
from hvgui.gui.tables.chosen_rows import drag_many
from hvgui.gui.tables.inventory_model import vms_as_mime, vms_of_mime

_REST_MS = 250
_MOST_LAYOUTS = 200


class _PlacesOverTime:
    """Remembers where the tiles of the cluster were, so that each moment looks as it did when it was the present."""

    def __init__(self) -> None:
        self._since_ns: deque[tuple[int, CardsLayout]] = deque(maxlen=_MOST_LAYOUTS)

    def note(self, time_ns: int, layout: CardsLayout) -> None:
        """Remember the layout of the present. Later ones were undone, or belong to another branch."""
        known = self._since_ns
        while known and known[-1][0] > time_ns:
            known.pop()
        if not known or _order(known[-1][1]) != _order(layout):
            known.append((time_ns, layout))

    def at(self, time_ns: int) -> CardsLayout | None:
        """Return the layout of a moment, or the oldest one if that was earlier."""
        known = self._since_ns
        return next((one for since_ns, one in reversed(known) if since_ns <= time_ns), known[0][1] if known else None)


def _order(layout: CardsLayout) -> list[object]:
    return [(card.rows, card.slots, card.packed_for) for card in layout.cards.values()]


class LabCards(CardsView):
    """VMs can be dragged from here, from the tree and from tables. A drop on a node migrates them, and a drop on a
    volume moves their storage."""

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
        self._asked_about: object = None
        self._places = _PlacesOverTime()
        self._shown = cluster_view.cluster, self.lab.only
        """The cluster is another object after each jump in time."""
        self._asker = LabQuestions[dict[VmId, NodeId]](cluster_view.bridge, self, self._ask, "ask landings", _REST_MS)
        self._asker.answered.connect(self._take_landings)

    def refresh(self) -> None:
        """Show the lab as it is now."""
        self._renew_landings()
        vms = self._view.cluster.vms
        landings = {vm: to for vm, (left, to) in self._landings.items() if vm in vms and vms[vm].owner == left}
        if self.drop_target is not None and self.drop_target.kind is Kind.NODE:
            landings |= dict.fromkeys(self.drops.plan(self.drop_target).vms, self.drop_target.node)
        self.lab.landings, self.lab.offers = landings, self.drops.said()
        view, (cluster, only), is_whole = self._view, self._shown, self.lab.only is None
        has_jumped = cluster is not view.cluster or only != self.lab.only
        self._shown, timeline = (view.cluster, self.lab.only), view.bridge.timeline
        self.show_picture(self.lab.picture(), self._places.at(view.time_ns) if has_jumped and is_whole else None)
        if is_whole and (timeline is None or timeline.looking_at_ns is None):
            self._places.note(view.time_ns, self.placed)

    def describe(self, ref: Ref) -> tuple[str, ...]:
        return self.lab.describe(ref)

    def selection_changed(self) -> None:
        """Mark the VMs of a selected volume."""
        volume = next((VolumeId(ref.number) for ref in self.selected[:1] if ref.kind is Kind.VOLUME), None)
        if volume != self.lab.marked_volume:
            self.lab.marked_volume = volume
            self.refresh()

    # Where VMs will land

    def forget_landings(self) -> None:
        """Drop the forecast, because another moment is shown."""
        self._landings, self._asked_about = {}, None

    def _renew_landings(self) -> None:
        """Forecast again after each request and each node state change, because these change the future."""
        cluster, timeline = self._view.cluster, self._view.bridge.timeline
        losing = [node.id for node in cluster.nodes.values() if node.is_losing_vms]
        states = [(node.state, node.service) for node in cluster.nodes.values()]
        about = (losing, states, timeline.commands[-1:] if timeline is not None else ()) if losing else None
        if about == self._asked_about:
            return
        self.forget_landings()
        self._asked_about = about
        self._asker.drop()
        if losing:
            self._asker.put({vm: node for node in losing for vm in cluster.vms_on(node)})

    def _ask(self, _owners: dict[VmId, NodeId]) -> Future[dict[VmId, NodeId]]:
        return self._view.bridge.session.landings()

    def _take_landings(self, owners: dict[VmId, NodeId], landings: dict[VmId, NodeId]) -> None:
        self._landings = {vm: (owners[vm], to) for vm, to in landings.items() if vm in owners}
        if self.isVisible():
            self.refresh()

    # Dragging

    def _drag(self, vms: tuple[VmId, ...]) -> None:
        there = tuple(vm for vm in vms if vm in self._view.cluster.vms)
        if there:
            many = counted(len(there), "{count} virtual machine", "{count} virtual machines")
            drag_many(self, vms_as_mime(there), self._view.cluster.vms[there[0]].name if len(there) == 1 else many)

    def _target_at(self, point: QPointF) -> Ref | None:
        card, ref = self.placed.card_at(point), self.placed.ref_at(point)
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
        self.cursor_moved.emit(QRectF(event.position(), event.position()))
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
        requests = () if target is None else self.drops.plan(target).requests
        self._end_drag()
        event.setAccepted(bool(requests))
        self._view.bridge.submit_all(requests)

    def _end_drag(self) -> None:
        self.drop_target = None
        self.drops.end()
        self.refresh()
        self.update()
