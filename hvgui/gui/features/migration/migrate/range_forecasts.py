"""Forecasts of single migrations with the ranges of several runs, kept for as long as they are valid."""

from __future__ import annotations

from concurrent.futures import Future
from typing import TYPE_CHECKING, cast

from PySide6.QtCore import QObject, Signal

from hvgui.cluster.records.changes import Changes
from hvgui.cluster.records.network import Link
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.gui.model.drift import DRIFT_MS, has_only_new_usage
from hvgui.gui.model.live_query import DEBOUNCE_MS, LiveQuery
from hvgui.gui.style.translate import tr
from hvgui.lab.messages.frames import Forecast
from hvgui.requests.core.request import Request

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge


class RangeForecasts(QObject):
    """Asks for the forecast of one request at a time, and renews it as time passes."""

    changed = Signal()

    def __init__(self, bridge: Bridge, vms: tuple[VmId, ...], parent: QObject) -> None:
        super().__init__(parent)
        self._bridge = bridge
        self._vms = {vm: bridge.cluster.vms.get(vm) for vm in vms}
        """The last record of each VM."""
        self.is_seen = True
        """False while the dialog is minimized. Time alone then doesn't renew them."""
        self.failure = ""
        """Why the forecast couldn't be calculated."""
        self._wanted: Request | None = None
        self._known: dict[Request, Forecast] = {}
        self._fresh: set[Request] = set()
        """The requests whose forecasts are up to date. The others are still shown while they are refreshed."""
        self.question = LiveQuery("forecast again", bridge, self, self._send, debounce_ms=DEBOUNCE_MS)
        self.question.outdated.connect(self._forget)
        self.question.answered.connect(self._keep)
        self.question.failed.connect(self._fail)
        bridge.frame_arrived.connect(self._refresh_as_time_passes)
        bridge.cluster_changed.connect(self._on_changes)

    def of(self, request: Request | None) -> Forecast | None:
        """Return the latest forecast of a request."""
        if request is None:
            return None
        return self._known.get(request)

    def ask(self, request: Request | None) -> None:
        """Forecast this request unless that is done, or stop forecasting."""
        if request != self._wanted:
            self._wanted = request
            self.failure = ""
            self.question.watch(is_wanted=request is not None)
            if request in self._fresh:
                self.question.cancel()
            else:
                self.question.ask()

    def refresh(self, wait_ms: int = DEBOUNCE_MS) -> None:
        """Calculate the forecast anew soon."""
        self._fresh.clear()
        self.question.refresh_in(wait_ms)

    def discard(self) -> None:
        """Forget the forecasts. They can't be used even while new ones are being calculated."""
        self._known.clear()
        self._fresh.clear()
        self.question.ask()

    def _forget(self) -> None:
        self._fresh.clear()
        self._known.clear()
        self.changed.emit()

    def _on_changes(self, changes: Changes) -> None:
        have_vms_changed = self._note_vms(changes)
        if self._wanted is None and not self._known:
            return
        if any(isinstance(record, Link | Node) for record in changes.records):
            self.discard()
        elif have_vms_changed:
            self.refresh()

    def _note_vms(self, changes: Changes) -> bool:
        """Return whether one of the VMs has done more than drift. That is left to the passing of time."""
        has_changed = False
        for record in changes.records:
            if isinstance(record, VirtualMachine) and record.id in self._vms:
                before = self._vms[record.id]
                self._vms[record.id] = record
                has_changed |= before is None or not has_only_new_usage(before, record)
        return has_changed

    def _refresh_as_time_passes(self) -> None:
        if self.is_seen and self._bridge.time_ns - self.question.asked_ns > NANOSECONDS:
            self.refresh(DRIFT_MS)

    def _send(self) -> Future[Forecast]:
        return self._bridge.session.forecast(cast("Request", self._wanted))

    def _keep(self, forecast: Forecast) -> None:
        request = cast("Request", self._wanted)
        self._known[request] = forecast
        self.failure = ""
        self._fresh.add(request)
        self.changed.emit()

    def _fail(self, why: str) -> None:
        self.failure = tr("No forecast available: {why}.", why=why)
        self.changed.emit()
