"""Keeps the forecast of how an outage or a drain in progress continues, for the dashed part of its chart."""

from concurrent.futures import Future
from typing import TYPE_CHECKING

from PySide6.QtCore import QObject, Signal

from hvgui.cluster.results.incident import IncidentAccount, VmRecovery
from hvgui.cluster.results.recovery import NO_RECOVERY_FORECAST, RecoveryForecast
from hvgui.gui.model.live_query import LiveQuery

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge

_DEBOUNCE_MS = 100


class RecoveryQuery(QObject):
    """Keeps the forecast of an outage or a drain in progress.

    Only a lab has such a forecast, because a simulation doesn't know how far a real failover has got.
    """

    changed = Signal()

    def __init__(self, bridge: Bridge, parent: QObject) -> None:
        super().__init__(parent)
        self._bridge = bridge
        self._account: IncidentAccount | None = None
        self.forecast = NO_RECOVERY_FORECAST
        self.has_answer = False
        """Whether the forecast has arrived or has failed, and the lab hasn't changed since."""
        self._query = LiveQuery(
            "ask about the recovery", bridge, self, self._ask, debounce_ms=_DEBOUNCE_MS, depends_on=self._extent
        )
        self._query.outdated.connect(self._on_outdated)
        self._query.answered.connect(self._on_answer)
        self._query.failed.connect(self._on_failure)

    def follow(self, account: IncidentAccount | None, *, is_wanted: bool) -> None:
        """Ask again if this is another incident, or if it has spread."""
        self._account = account
        self._query.look_for_change()
        self._query.watch(is_wanted=is_wanted and self._bridge.following is None)

    def forget(self) -> None:
        """Start over, because the lab is about to change."""
        self._query.outdate()

    def _extent(self) -> object:
        account = self._account
        if account is None:
            return None
        return account.key, len(account.parts), len(account.vms), account.ended_ns

    def _ask(self) -> Future[RecoveryForecast]:
        waiting = []
        if self._account is not None:
            waiting = [vm.vm for vm in self._account.vms if vm.vm is not None and vm.recovery is VmRecovery.WAITING]
        return self._bridge.session.recovery(waiting)

    def _on_outdated(self) -> None:
        self.forecast = NO_RECOVERY_FORECAST
        self.has_answer = False
        self.changed.emit()

    def _on_answer(self, forecast: RecoveryForecast) -> None:
        self.forecast = forecast
        self.has_answer = True
        self.changed.emit()

    def _on_failure(self) -> None:
        self._on_answer(NO_RECOVERY_FORECAST)
