"""Reads the measurements from before the window was opened, or from another branch, out of the lab file."""

from collections.abc import Callable
from concurrent.futures import Future
from functools import partial
from typing import TYPE_CHECKING, Any

import numpy as np
from numpy.typing import NDArray
from PySide6.QtCore import QObject, Signal

from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import NANOSECONDS, in_seconds, nanoseconds
from hvgui.gui.measurements.metric_history import Columns
from hvgui.gui.measurements.ring_buffers import Series
from hvgui.gui.model.futures import result_if_ready
from hvgui.gui.model.live_query import LiveQuery
from hvgui.lab.file.metric_history import spacing_seconds
from hvgui.lab.messages.frames import MemoryByVm

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge
    from hvgui.lab.messages.frames import FigureHistory, VmFigures

PAST_SECONDS = 3600.0
"""Minimum time span to read."""
_MIN_ROWS = 3
"""Old measurements are sparse, so a longer time span is read to get enough points for a line."""
_READ_AGAIN_SECONDS = 1800.0
"""A long graph reads the file again this often, or a gap would open between that data and the recent values."""
_DEBOUNCE_MS = 300
"""Delay before reading, because only the moment where the user stops matters."""


class PastMetrics(QObject):
    """Reads the measurements before a moment from the lab file. It is empty until `ask`, and again after `forget`."""

    changed = Signal()
    """Emitted when data has arrived or can be requested, so that graphs are updated."""

    def __init__(self, bridge: Bridge, parent: QObject, length_seconds: float = PAST_SECONDS) -> None:
        super().__init__(parent)
        self._length_seconds = length_seconds
        self._bridge = bridge
        self._until_ns: int | None = None
        self._vm_futures: dict[VmId, Future[VmFigures]] = {}
        self._nodes: FigureHistory | None = None
        self._memory_futures: dict[NodeId, Future[MemoryByVm]] = {}
        self._query = LiveQuery("read past figures", bridge, self, debounce_ms=_DEBOUNCE_MS)
        self._query.began.connect(self.changed)
        self._query.answered.connect(self._on_nodes_read)

    def forget(self) -> None:
        """Forget the data, because the recorded measurements reach back far enough."""
        self._query.cancel()
        self._until_ns = None
        futures: tuple[Future[Any], ...] = (*self._vm_futures.values(), *self._memory_futures.values())
        for future in futures:
            future.cancel()
        self._nodes = None
        self._vm_futures = {}
        self._memory_futures = {}

    def ask(self) -> None:
        """Request the time before the moment that is shown, unless it changes soon."""
        self.forget()
        self._until_ns = self._bridge.time_ns
        self._query.ask_once(partial(self._ask_nodes, self._until_ns))

    def ask_if_stale(self) -> None:
        """Ask, unless that was done a short while ago."""
        if self._until_ns is None or in_seconds(self._bridge.time_ns - self._until_ns) > _READ_AGAIN_SECONDS:
            self.ask()

    def preceding(self, names: tuple[str, ...], row: int, recent: Columns) -> Columns:
        """Return an object's recorded measurements, preceded by those from the file.

        `names` are the columns of a sample. For a VM, the first call starts reading them.
        """
        is_of_vm = names[0].startswith("vm_")
        older = self._read_vm_columns(VmId(row), names) if is_of_vm else self._read_columns(row, names)
        if older is None:
            return recent
        return _joined(without_unknown(older), recent)

    def _read_columns(self, row: int, names: tuple[str, ...]) -> Columns | None:
        figures = self._nodes
        if figures is None:
            return None
        columns = [figures.more[name] if name in figures.more else getattr(figures, name) for name in names]
        if row >= columns[0].shape[1]:
            return None
        return (_seconds(figures.time_ns), *(column[:, row].astype(np.float64) for column in columns))

    def _read_vm_columns(self, vm: VmId, names: tuple[str, ...]) -> Columns | None:
        figures = self._read(self._vm_futures, vm, self._bridge.session.vm_figures)
        if figures is None:
            return None
        return (_seconds(figures.time_ns), *(getattr(figures, name.removeprefix("vm_")) for name in names))

    def memory_by_vm(self, node: NodeId, recent: MemoryByVm) -> MemoryByVm:
        """Return a node's recorded memory by VM, preceded by that from the file. The first call starts reading it."""
        older = self._read(self._memory_futures, node, self._bridge.session.memory_by_vm)
        if older is None:
            return recent
        vms = sorted({*older.vms, *recent.vms})
        times, assigned = _joined(_widened(older, vms), _widened(recent, vms))
        return MemoryByVm(times, tuple(vms), assigned)

    def _read[K, T](self, futures: dict[K, Future[T]], key: K, ask: Callable[[K, int, int], Future[T]]) -> T | None:
        """Return the data of one object if it has arrived. The first call asks for it."""
        has_settled = self._query.is_sent or not self._query.is_busy
        if key not in futures and self._until_ns is not None and has_settled:
            futures[key] = ask(key, self._begin_ns(self._until_ns), self._until_ns)
            self._bridge.follow(futures[key], self._on_read)
        return result_if_ready(futures.get(key))

    def _on_read(self, _future: Future[Any]) -> None:
        self.changed.emit()

    def _ask_nodes(self, until_ns: int) -> Future[FigureHistory]:
        return self._bridge.session.figures(self._begin_ns(until_ns), until_ns)

    def _begin_ns(self, until_ns: int) -> int:
        timeline = self._bridge.timeline
        age_ns = timeline.present_ns - until_ns if timeline is not None else 0
        return max(0, until_ns - nanoseconds(max(self._length_seconds, _MIN_ROWS * spacing_seconds(age_ns))))

    def _on_nodes_read(self, figures: FigureHistory) -> None:
        if len(figures.time_ns):
            self._nodes = figures
            self.changed.emit()


def without_unknown(columns: Columns) -> Columns:
    """Remove times at which the object didn't exist, or for which no data was kept."""
    is_known = ~np.isnan(columns[1])
    if is_known.all():
        return columns
    return tuple(column[is_known] for column in columns)


def _seconds(time_ns: NDArray[np.int64]) -> Series:
    return time_ns / float(NANOSECONDS)


def _widened(memory: MemoryByVm, vms: list[VmId]) -> Columns:
    """Return the times, and the memory with a column for each of these VMs, which are in order."""
    assigned = np.zeros((len(memory.times_seconds), len(vms)))
    assigned[:, np.searchsorted(vms, memory.vms)] = memory.assigned_bytes
    return memory.times_seconds, assigned


def _joined(older: Columns, recent: Columns) -> Columns:
    """Return both parts without duplicates. Recorded measurements take precedence."""
    begins = recent[0][0] if len(recent[0]) else np.inf
    reaches = int(np.searchsorted(older[0], begins - 1e-6))
    return tuple(np.concatenate((old[:reaches], new)) for old, new in zip(older, recent, strict=True))
