"""When the collector runs on a followed cluster. It costs the nodes about a second for each VM, so it runs rarely."""

import tempfile
from collections.abc import Callable
from pathlib import Path

from hvgui.exchange.inventory.collector import CollectorOptions, OnCollectorStep, collect

_HOUR_MS = 3_600_000
_HISTORY_EVERY_MS = 24 * _HOUR_MS
_SHORTEST_PAUSE_MS = 30_000
_PAUSE_FACTOR = 3
"""Unless a step waits for one, full readings take at most a quarter of the time."""
_RETRY_MS = 300_000

Collector = Callable[[str, CollectorOptions, OnCollectorStep], bytes]
"""Returns the inventory of the cluster with that name. Raises InventoryError."""


def collected_inventory(cluster: str, options: CollectorOptions, on_step: OnCollectorStep) -> bytes:
    """Run the collector, and return what it has written."""
    with tempfile.TemporaryDirectory(prefix="hvgui-") as folder:
        path = Path(folder) / "inventory.json"
        collect(cluster, path, on_step, options)
        return path.read_bytes()


class FullReadingPlan:
    """Decides on full readings: at the start, on request, and hourly. Only one a day reads the history."""

    def __init__(self) -> None:
        self.only_for_steps = False
        """Whether a reading only begins if a step waits for it."""
        self._is_wanted = True
        self._is_urgent = False
        self._has_failed = False
        self._began_ms: int | None = None
        """When the reading in progress began."""
        self._with_history = False
        self._ended_ms = 0
        self._pause_ms = 0
        self._history_ms: int | None = None

    def request(self, *, is_urgent: bool = False) -> None:
        """Ask for one more reading, after the usual pause since the last one. `is_urgent` shortens that pause."""
        self._is_wanted = True
        self._is_urgent |= is_urgent

    def end_pause(self) -> None:
        """Let a reading that is wanted begin at once."""
        self._pause_ms = 0

    def begin(self, now_ms: int) -> CollectorOptions | None:
        """Return the options of a reading that is to begin now, or None if none is due."""
        if self.only_for_steps and not self._is_urgent:
            return None
        # A clock that was set back must not postpone it.
        self._ended_ms = min(self._ended_ms, now_ms)
        pause_ms = self._pause_ms if self._is_wanted else max(self._pause_ms, _HOUR_MS)
        if self._is_urgent and not self._has_failed:
            pause_ms = _SHORTEST_PAUSE_MS
        if self._began_ms is not None or now_ms - self._ended_ms < pause_ms:
            return None
        self._is_wanted = False
        self._is_urgent = False
        self._began_ms = now_ms
        self._with_history = self._history_ms is None or abs(now_ms - self._history_ms) >= _HISTORY_EVERY_MS
        return CollectorOptions(sample_seconds=0, reads_history=self._with_history, in_parts=True)

    def end(self, now_ms: int, *, has_succeeded: bool) -> None:
        """Note that the reading in progress is over."""
        took_ms = 0 if self._began_ms is None else now_ms - self._began_ms
        shortest_pause_ms = _SHORTEST_PAUSE_MS if has_succeeded else _RETRY_MS
        self._pause_ms = min(max(shortest_pause_ms, _PAUSE_FACTOR * took_ms), _HOUR_MS)
        self._began_ms = None
        self._ended_ms = now_ms
        self._has_failed = not has_succeeded
        self._is_wanted |= not has_succeeded
        if has_succeeded and self._with_history:
            self._history_ms = now_ms
