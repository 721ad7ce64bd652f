"""The cards of the open lab: they follow its changes, rate targets for dragged VMs, and accept drops."""

from __future__ import annotations

from collections import deque
from concurrent.futures import Future
from functools import partial

import msgspec
from msgspec.structs import replace
from PySide6.QtCore import QObject, QPointF, QRectF, Signal
from PySide6.QtGui import QDragEnterEvent, QDragLeaveEvent, QDragMoveEvent, QDropEvent
from PySide6.QtWidgets import QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.results.time_range import blackout_text
from hvgui.cluster.rules.blackout import is_long_blackout
from hvgui.cluster.rules.thin_volumes import room_bytes
from hvgui.cluster.rules.vm_hardware import is_imported
from hvgui.cluster.values.ids import NodeId, VmId, VolumeId
from hvgui.cluster.values.units import format_compared_bytes, format_seconds
from hvgui.gui.cards.lab_picture import PictureMaker
from hvgui.gui.cards.layout import CardsLayout
from hvgui.gui.cards.picture import ClusterPicture, DropOffer
from hvgui.gui.cards.view import CardsView
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.live_query import LiveQuery, no_answer
from hvgui.gui.model.objects import Kind, Ref, exists, node_ref
from hvgui.gui.model.terms import is_simulated
from hvgui.gui.model.undo import reason_of
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.tables.cells import drag_many
from hvgui.gui.tables.tree_model import vms_as_mime, vms_of_mime
from hvgui.lab.messages.frames import Forecast
from hvgui.requests.core.problems import blockers
from hvgui.requests.core.request import Request
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import MoveVm, QuickMigrate
from hvgui.requests.migration.storage_migration import MoveStorage

_DELAY_MS = 250
_MAX_UNDONE = 8
_MAX_LAYOUTS = 200
_MAX_KEPT_TILES = 50_000
"""In all remembered layouts together, so that their memory doesn't grow with the cluster."""

_MAX_CHECKS = 130
"""With more VMs times nodes, only the node under the pointer is checked."""
_MAX_VMS = 200
"""More VMs than this are migrated in the dialog, which checks them without holding up the window."""
_MAX_FORECASTS = 8
"""With more nodes, only the one under the pointer gets a forecast."""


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
    """VMs can be dragged from here, from the tree and from tables. A drop on a node migrates them, and a drop on a
    volume moves their storage."""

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
        self.lab.offers = self.drops.current_offers()
        view = self._view
        cluster, only = self._shown
        is_whole = self.lab.only is None
        has_jumped = cluster is not view.cluster or only != self.lab.only
        self._shown = (view.cluster, self.lab.only)
        timeline = view.bridge.timeline
        picture = self.lab.picture()
        earlier_layout = None
        if has_jumped and is_whole:
            earlier_layout = self._places.at(view.time_ns, picture)
        self.show_picture(picture, earlier_layout)
        if is_whole and (timeline is None or timeline.looking_at_ns is None):
            self._places.note(view.time_ns, self.placed)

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
        if target is None or not self.drops.plan(target).requests:
            self._end_drag()
            event.setAccepted(False)
            return
        plan = self.drops.plan(target)
        self._end_drag()
        event.setAccepted(True)
        is_following = self._view.bridge.following is not None
        if target.kind is Kind.NODE and is_following:
            self.migration_wanted.emit(plan.vms, target.node)  # The dialog has the forecast, and leads to a lab.
        elif target.kind is Kind.VOLUME and not is_following:
            self.dropped_on_volume.emit(plan.vms, target)
        else:
            self._view.bridge.submit_all(plan.requests)

    def _end_drag(self) -> None:
        self.drop_target = None
        self.drops.end()
        self.refresh()
        self.update()


class DropPlan(msgspec.Struct, frozen=True):
    """The requests of a drop on one node or volume, and what is said about them before the forecast."""

    vms: tuple[VmId, ...]
    requests: tuple[Request, ...]
    offer: DropOffer | None
    """None if the VMs are already there."""


def plan_drop(cluster: Cluster, vms: tuple[VmId, ...], target: Ref) -> DropPlan:
    """Return the plan for dropping VMs on a node or volume. It leaves out those that can't go there."""
    is_node = target.kind is Kind.NODE
    moving = [cluster.vms[vm] for vm in vms if vm in cluster.vms and not _is_on_target(cluster.vms[vm], target)]
    if not moving:
        return DropPlan((), (), None)
    if len(moving) > _MAX_VMS:
        why = tr("Drag at most {count} VMs at once, or use the menu.", count=_MAX_VMS)
        return DropPlan((), (), DropOffer("bad", tr("Too many virtual machines"), why))
    if is_node:
        free_bytes = cluster.free_bytes_on(target.node)
    else:
        volume = cluster.volumes[VolumeId(target.number)]
        free_bytes = room_bytes(cluster, volume)
    requests: dict[VmId, Request] = {}
    reason = note = ""
    for vm in moving:
        request = _request(vm, target)
        problems = request.check(cluster)
        needed = vm.assigned_bytes
        if not is_node:
            needed = sum(disk.file_bytes for disk in vm.disks if disk.volume != target.number)
        if blockers(problems):
            reason = reason or blockers(problems)[0].message
        elif requests and needed > free_bytes:
            # Each check only knows its own VM.
            short = "{vm} needs {needed}, and the others leave {free}."
            needed_text, free_text = format_compared_bytes(needed, max(0, free_bytes))
            reason = reason or tr(short, vm=vm.name, needed=needed_text, free=free_text)
        else:
            requests[vm.id] = request
            free_bytes -= needed
            if problems and not note:
                note = problems[0].message
    offer = _offer(moving, len(requests), reason, note, is_node=is_node)
    return DropPlan(tuple(requests), tuple(requests.values()), offer)


def _offer(moving: list[VirtualMachine], accepted: int, reason: str, note: str, *, is_node: bool) -> DropOffer:
    """Word a target's answer. `reason`: why it refuses a VM. `note`: a warning about one that it accepts."""
    subject = moving[0].name
    if len(moving) > 1:
        subject = counted(len(moving), "{count} VM", "{count} VMs")
    if not accepted:
        refusal = "Can't host {what}" if is_node else "Can't store {what}"
        return DropOffer("bad", tr(refusal, what=subject), reason)
    if reason:
        subject = tr("{able} of {what}", able=accepted, what=subject)
    headline = "Can host {what}" if is_node else "Can store {what}"
    tone = "warning" if reason or note else "good"
    return DropOffer(tone, tr(headline, what=subject), reason or note)


def _is_on_target(vm: VirtualMachine, target: Ref) -> bool:
    if target.kind is Kind.NODE:
        return vm.owner == target.node
    return bool(vm.disks) and all(disk.volume == target.number for disk in vm.disks)


def _request(vm: VirtualMachine, target: Ref) -> Request:
    """Return the least disruptive request that reaches the target. A drop never shuts a VM down."""
    if target.kind is Kind.VOLUME:
        return MoveStorage(vm.id, VolumeId(target.number))
    if vm.state is VmState.PAUSED:
        return QuickMigrate(vm=vm.id, to=target.node)
    if vm.state.holds_memory:
        return LiveMigrate(vm.id, target.node, queue=True)
    return MoveVm(vm.id, target.node)


def with_forecast(offer: DropOffer, forecast: Forecast, *, is_real: bool = False) -> DropOffer:
    """Return an offer with how long the move takes and what clients notice."""
    if forecast.result != "succeeded" or forecast.duration_seconds is None:
        return DropOffer("warning", tr("May not succeed"), forecast.message)
    results = [task.result for task in forecast.tasks if task.result is not None]
    blackout = max((result.blackout_seconds for result in results), default=0.0)
    if forecast.blackout_seconds is not None:
        blackout = forecast.blackout_seconds.middle
    takes = format_seconds(forecast.duration_seconds.middle)
    if forecast.time_range is not None:
        takes = forecast.time_range.text
    text = tr(
        "About {time}, blackout {blackout}." if blackout else "About {time}.",
        time=takes,
        blackout=blackout_text(blackout, forecast.time_range, is_real=is_real),
    )
    lost = max(forecast.connections_lost, sum(result.connections_lost for result in results))
    harm = ""
    if lost and is_simulated():
        harm = counted(lost, "{count} connection will be lost.", "{count} connections will be lost.")
    elif forecast.streams_stalled:
        harm = tr("The video stream will stall.")
    elif is_long_blackout(blackout):
        harm = tr("That blackout is long.")
    harm = f"{harm} {forecast.consequences.warning}".strip()
    tone = "warning" if harm else offer.tone
    return DropOffer(tone, offer.headline, " ".join(filter(None, (text, harm, offer.detail))))


class DropOffers(QObject):
    """Follows one drag at a time. Checks answer at once, and forecasts follow one by one."""

    changed = Signal()
    """Emitted when `offers` has changed."""

    def __init__(self, cluster_view: ClusterView, parent: QObject) -> None:
        super().__init__(parent)
        self._view = cluster_view
        self.vms: tuple[VmId, ...] = ()
        self.offers: dict[Ref, DropOffer] = {}
        self._plans: dict[Ref, DropPlan] = {}
        self._waiting: list[Ref] = []
        self._asked: Ref | None = None
        self._with_forecast: set[Ref] = set()
        self._query = LiveQuery("forecast a drop", self._view.bridge, self)
        self._query.answered.connect(self._on_forecast)
        self._query.failed.connect(self._on_failed)

    def current_offers(self) -> dict[Ref, DropOffer]:
        """Return the offers, with a note on those whose forecast is pending."""
        awaited = {*self._waiting, self._asked}
        offers = dict(self.offers)
        for ref, offer in self.offers.items():
            if ref in awaited and not offer.detail:
                offers[ref] = replace(offer, detail=tr("Calculating the forecast..."))
        return offers

    def begin(self, vms: tuple[VmId, ...], nodes: list[Ref]) -> None:
        """Check the nodes for the VMs that are being dragged."""
        self.end()
        self.vms = vms
        if len(vms) * len(nodes) <= _MAX_CHECKS:
            possible = [node for node in nodes if self.plan(node).requests]
            self._waiting = possible if len(nodes) <= _MAX_FORECASTS else []
            self._ask_next()
        self.changed.emit()

    def point_at(self, target: Ref) -> None:
        """Check a node or volume, and move its forecast to the front of the queue."""
        if self.plan(target).requests and target not in self._with_forecast and target != self._asked:
            is_few = len(self._view.cluster.nodes) <= _MAX_FORECASTS
            self._waiting = [target, *(other for other in self._waiting if other != target and is_few)]
            if self._asked is None:
                self._ask_next()

    def plan(self, target: Ref) -> DropPlan:
        """Return what a drop would request."""
        if target not in self._plans:
            if past := reason_of(self._view.bridge.timeline):
                plan = DropPlan((), (), DropOffer("bad", tr("The past can't be changed"), past))
            elif not exists(self._view.cluster, target):
                plan = DropPlan((), (), None)
            else:
                plan = plan_drop(self._view.cluster, self.vms, target)
            self._plans[target] = plan
            if plan.offer is not None:
                self.offers[target] = plan.offer
        return self._plans[target]

    def end(self) -> None:
        """Forget the drag."""
        self._query.cancel()
        self.vms = ()
        self.offers = {}
        self._plans = {}
        self._waiting = []
        self._asked = None
        self._with_forecast = set()

    def _ask_next(self) -> None:
        self._asked = self._waiting.pop(0) if self._waiting else None
        if self._asked is not None:
            requests = self._plans[self._asked].requests
            subject = requests[0] if len(requests) == 1 else requests
            self._query.ask_once(partial(self._view.bridge.session.forecast, subject))

    def _on_failed(self, why: str) -> None:
        if self._asked is not None:
            offer = self.offers[self._asked]
            self._show(self._asked, replace(offer, detail=f"{offer.detail} {no_answer(why)}".strip()))

    def _show(self, target: Ref, offer: DropOffer) -> None:
        self._with_forecast.add(target)
        self.offers[target] = offer
        self._ask_next()
        self.changed.emit()

    def _on_forecast(self, forecast: Forecast) -> None:
        if self._asked is not None:
            offer = with_forecast(self.offers[self._asked], forecast, is_real=is_imported(self._view.cluster))
            self._show(self._asked, offer)
