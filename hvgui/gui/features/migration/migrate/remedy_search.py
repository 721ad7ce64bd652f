"""Asks the lab in the background what would spare the clients of a migration."""

from concurrent.futures import Future
from typing import TYPE_CHECKING

from PySide6.QtCore import QObject, Signal

from hvgui.cluster.values.units import NANOSECONDS
from hvgui.gui.model.live_query import DEBOUNCE_MS, LiveQuery

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge
    from hvgui.lab.forecasts.experiments.migration_remedies import MigrationRemedy
    from hvgui.requests.placing.migration_bookings import Migration

_MAX_MIGRATIONS = 64
"""Each remedy that is tried costs a forecast of them all."""
_VALID_NS = 300 * NANOSECONDS
_RENEW_MS = 5_000


class RemedySearch(QObject):
    """Searches for what would spare the clients. The answer is discarded when the requests or the lab change."""

    changed = Signal()

    def __init__(self, bridge: Bridge, parent: QObject) -> None:
        super().__init__(parent)
        self._bridge = bridge
        self._requests: tuple[Migration, ...] = ()
        self.best: MigrationRemedy | None = None
        self._question = LiveQuery("search for a remedy", bridge, self, self._send, debounce_ms=DEBOUNCE_MS)
        self._question.answered.connect(self._keep)
        self._question.outdated.connect(self._forget)

    @property
    def has_found_nothing(self) -> bool:
        """Whether the search is over, and nothing that it has tried helps."""
        return self._question.is_current and self.best is None

    def ask(self, requests: tuple[Migration, ...]) -> None:
        """Search for these requests, or stop searching."""
        if len(requests) > _MAX_MIGRATIONS:
            requests = ()
        if requests != self._requests:
            self._requests = requests
            self.best = None
            self._question.watch(is_wanted=bool(requests))
            self._question.ask()
        elif self._question.is_current and self._bridge.time_ns - self._question.asked_ns > _VALID_NS:
            self._question.refresh_in(_RENEW_MS)

    def _send(self) -> Future[MigrationRemedy | None]:
        return self._bridge.session.migration_remedy(self._requests)

    def _keep(self, remedy: MigrationRemedy | None) -> None:
        self.best = remedy
        self.changed.emit()

    def _forget(self) -> None:
        self._keep(None)
