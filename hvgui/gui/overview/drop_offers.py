"""Works out what each node and volume says about the VMs that are being dragged, and what a drop requests."""

from __future__ import annotations

from dataclasses import dataclass

from msgspec.structs import replace
from PySide6.QtCore import QObject, Signal

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.ids import VmId, VolumeId
from hvgui.cluster.machines import VirtualMachine, VmState
from hvgui.cluster.units import format_bytes, format_seconds
from hvgui.gui.cards.picture import DropOffer
from hvgui.gui.kit.forecast_asker import ForecastAsker
from hvgui.gui.look.translate import counted, tr
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.objects import Kind, Ref, exists
from hvgui.gui.model.past import reason_of
from hvgui.lab.messages.frames import Forecast
from hvgui.requests.migration import LiveMigrate, MoveVm, QuickMigrate
from hvgui.requests.problems import blockers
from hvgui.requests.request import Request
from hvgui.requests.storage_migration import MoveStorage

_MOST_CHECKS = 130
"""With more VMs times nodes, only the node under the pointer is checked."""
_MOST_VMS = 200
"""More VMs than this are migrated in the dialog, which checks them without holding up the window."""
_MOST_FORECASTS = 8
"""With more nodes, only the one under the pointer gets a forecast."""


@dataclass(frozen=True)
class DropPlan:
    """The requests of a drop on one node or volume, and what is said about them before the forecast."""

    vms: tuple[VmId, ...]
    requests: tuple[Request, ...]
    offer: DropOffer | None
    """None if the VMs are already there."""


def plan_drop(cluster: Cluster, vms: tuple[VmId, ...], target: Ref) -> DropPlan:
    """Return the plan for dropping VMs on a node or volume. It leaves out those that can't go there."""
    is_node = target.kind is Kind.NODE
    moving = [cluster.vms[vm] for vm in vms if vm in cluster.vms and not _is_there(cluster.vms[vm], target)]
    if not moving:
        return DropPlan((), (), None)
    if len(moving) > _MOST_VMS:
        why = tr("Drag at most {count} VMs at once, or use the menu.", count=_MOST_VMS)
        return DropPlan((), (), DropOffer("bad", tr("Too many virtual machines"), why))
    if is_node:
        free_bytes = cluster.free_bytes_on(target.node)
    else:
        volume = cluster.volumes[VolumeId(target.number)]
        free_bytes = volume.size_bytes - volume.used_bytes
    able: dict[VmId, Request] = {}
    reason = note = ""
    for vm in moving:
        request = _request(vm, target)
        problems = request.check(cluster)
        needed = (
            vm.assigned_bytes if is_node else sum(one.file_bytes for one in vm.disks if one.volume != target.number)
        )
        if blockers(problems):
            reason = reason or blockers(problems)[0].message
        elif able and needed > free_bytes:
            # Each check only knows its own VM.
            short = "{vm} needs {needed}, and the others leave {free}."
            reason = reason or tr(short, vm=vm.name, needed=format_bytes(needed), free=format_bytes(max(0, free_bytes)))
        else:
            able[vm.id], free_bytes = request, free_bytes - needed
            note = note or (problems[0].message if problems else "")
    what = moving[0].name if len(moving) == 1 else counted(len(moving), "{count} VM", "{count} VMs")
    if not able:
        offer = DropOffer("bad", tr("Can't host {what}" if is_node else "Can't store {what}", what=what), reason)
    else:
        what = tr("{able} of {what}", able=len(able), what=what) if reason else what
        headline = tr("Can host {what}" if is_node else "Can store {what}", what=what)
        offer = DropOffer("warning" if reason or note else "good", headline, reason or note)
    return DropPlan(tuple(able), tuple(able.values()), offer)


def _is_there(vm: VirtualMachine, target: Ref) -> bool:
    if target.kind is Kind.NODE:
        return vm.owner == target.node
    return bool(vm.disks) and all(disk.volume == target.number for disk in vm.disks)


def _request(vm: VirtualMachine, target: Ref) -> Request:
    """Return the least disruptive request that reaches the target. A drop never shuts a VM down."""
    if target.kind is Kind.VOLUME:
        return MoveStorage(vm.id, VolumeId(target.number))
    if vm.state is VmState.PAUSED:
        return QuickMigrate(vm=vm.id, to=target.node)
    return LiveMigrate(vm.id, target.node, queue=True) if vm.state.holds_memory else MoveVm(vm.id, target.node)


def with_forecast(offer: DropOffer, forecast: Forecast) -> DropOffer:
    """Return an offer with how long the move takes and what clients notice."""
    if forecast.result != "succeeded" or forecast.duration_seconds is None:
        return DropOffer("warning", tr("May not succeed"), forecast.message)
    results = [task.result for task in forecast.tasks if task.result is not None]
    blackout = max((one.blackout_seconds for one in results), default=0.0)
    if forecast.blackout_seconds is not None:
        blackout = forecast.blackout_seconds.middle
    takes = format_seconds(forecast.duration_seconds.middle)
    text = tr(
        "About {time}, blackout {blackout}." if blackout else "About {time}.",
        time=takes,
        blackout=format_seconds(blackout),
    )
    lost = max(forecast.connections_lost, sum(one.connections_lost for one in results))
    harm = counted(lost, "{count} connection will be lost.", "{count} connections will be lost.") if lost else ""
    if not harm and forecast.streams_stalled:
        harm = tr("The video stream will stall.")
    harm = f"{harm} {forecast.consequences.warning}".strip()
    return DropOffer(
        "warning" if harm else offer.tone, offer.headline, " ".join(filter(None, (text, harm, offer.detail)))
    )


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
        self._foretold: set[Ref] = set()
        self._asker = ForecastAsker(cluster_view.bridge, self)
        self._asker.answered.connect(self._take)
        self._asker.failed.connect(self._go_without)

    def said(self) -> dict[Ref, DropOffer]:
        """Return the offers, with a note on those whose forecast is pending."""
        awaited = {*self._waiting, self._asked}
        return {
            ref: replace(offer, detail=tr("Calculating the forecast..."))
            if ref in awaited and not offer.detail
            else offer
            for ref, offer in self.offers.items()
        }

    def begin(self, vms: tuple[VmId, ...], nodes: list[Ref]) -> None:
        """Check the nodes for the VMs that are being dragged."""
        self.end()
        self.vms = vms
        if len(vms) * len(nodes) <= _MOST_CHECKS:
            able = [node for node in nodes if self.plan(node).requests]
            self._waiting = able if len(nodes) <= _MOST_FORECASTS else []
            self._ask_next()
        self.changed.emit()

    def point_at(self, target: Ref) -> None:
        """Check a node or volume, and move its forecast to the front of the queue."""
        if self.plan(target).requests and target not in self._foretold and target != self._asked:
            is_few = len(self._view.cluster.nodes) <= _MOST_FORECASTS
            self._waiting = [target, *(one for one in self._waiting if one != target and is_few)]
            if self._asked is None:
                self._ask_next()

    def plan(self, target: Ref) -> DropPlan:
        """Return what a drop would request."""
        if target not in self._plans:
            past = reason_of(self._view.bridge.timeline)
            if past or not exists(self._view.cluster, target):
                plan = DropPlan((), (), DropOffer("bad", tr("The past can't be changed"), past) if past else None)
            else:
                plan = plan_drop(self._view.cluster, self.vms, target)
            self._plans[target] = plan
            if plan.offer is not None:
                self.offers[target] = plan.offer
        return self._plans[target]

    def end(self) -> None:
        """Forget the drag."""
        self._asker.drop()
        self.vms, self.offers, self._plans = (), {}, {}
        self._waiting, self._asked, self._foretold = [], None, set()

    def _ask_next(self) -> None:
        self._asked = self._waiting.pop(0) if self._waiting else None
        if self._asked is not None:
            requests = self._plans[self._asked].requests
            self._asker.put(requests[0] if len(requests) == 1 else requests)

    def _go_without(self, why: str) -> None:
        if self._asked is not None:
            offer = self.offers[self._asked]
            self._show(self._asked, replace(offer, detail=f"{offer.detail} {why}".strip()))

    def _show(self, target: Ref, offer: DropOffer) -> None:
        self._foretold.add(target)
        self.offers[target] = offer
        self._ask_next()
        self.changed.emit()

    def _take(self, _question: object, forecast: Forecast) -> None:
        if self._asked is not None:
            self._show(self._asked, with_forecast(self.offers[self._asked], forecast))
