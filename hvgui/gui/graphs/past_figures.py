"""Reads the measurements of the hour before the moment that is shown from the lab file, and those of single VMs on
demand."""

from __future__ import annotations

from concurrent.futures import Future
from typing import TYPE_CHECKING, Any, TypeVar

import numpy as np
from numpy.typing import NDArray
from PySide6.QtCore import QObject, QTimer, Signal

from hvgui.cluster.ids import NodeId, VmId
from hvgui.cluster.units import NANOSECONDS, nanoseconds
from hvgui.gui.graphs.rings import Series
from hvgui.lab.file.figure_thinning import spacing_seconds
from hvgui.lab.messages.frames import MemoryByVm

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge
    from hvgui.lab.messages.frames import FigureHistory, VmFigures

PAST_SECONDS = 3600.0
"""Minimum time span to read."""
_LEAST_ROWS = 3
"""Old measurements are sparse, so a longer time span is read to get enough points for a line."""
_SETTLE_MS = 300
"""Delay before reading, because only the moment where the user stops matters."""

_T = TypeVar("_T")
Columns = tuple[Series, ...]
"""Times in seconds, and each quantity."""


class PastFigures(QObject):
    """Belongs to a bridge. Empty until `ask`, and again after `forget`."""

    changed = Signal()
    """Emitted when data has arrived or can be requested, so that graphs are updated."""

    def __init__(self, bridge: Bridge, parent: QObject) -> None:
        super().__init__(parent)
        self._bridge = bridge
        self._until_ns: int | None = None
        self._asked: Future[FigureHistory] | None = None
        self._asked_vms: dict[VmId, Future[VmFigures]] = {}
        self._nodes: FigureHistory | None = None
        self._asked_memory: dict[NodeId, Future[MemoryByVm]] = {}
        self._soon = QTimer(self)
        self._soon.setObjectName("read past figures")
        self._soon.setSingleShot(True)
        self._soon.setInterval(_SETTLE_MS)
        self._soon.timeout.connect(self._ask_nodes)

    def forget(self) -> None:
        """Forget the data, because the recorded measurements reach back far enough."""
        self._soon.stop()
        self._until_ns = None
        for asked in (self._asked, *self._asked_vms.values(), *self._asked_memory.values()):
            if asked is not None:
                asked.cancel()
        self._asked, self._nodes = None, None
        self._asked_vms, self._asked_memory = {}, {}

    def ask(self) -> None:
        """Request the hour before the moment that is shown, unless it changes soon."""
        self.forget()
        self._until_ns = self._bridge.time_ns
        self._soon.start()

    def preceding(self, names: tuple[str, ...], row: int, recent: Columns) -> Columns:
        """Return an object's recorded measurements, preceded by those from the file. `names` are the columns of a
        sample. For a VM, the first call starts reading them."""
        older = self._of_vm(VmId(row), names) if names[0].startswith("vm_") else self._of_other(row, names)
        return recent if older is None else _joined(known(older), recent)

    def _of_other(self, row: int, names: tuple[str, ...]) -> Columns | None:
        figures = self._nodes
        if figures is None:
            return None
        columns = [figures.more[name] if name in figures.more else getattr(figures, name) for name in names]
        if row >= columns[0].shape[1]:
            return None
        return (_seconds(figures.time_ns), *(column[:, row].astype(np.float64) for column in columns))

    def _of_vm(self, vm: VmId, names: tuple[str, ...]) -> Columns | None:
        asked = self._asked_vms.get(vm)
        if asked is None and self._until_ns is not None and not self._soon.isActive():
            begin = self._begin_ns(self._until_ns)
            asked = self._asked_vms[vm] = self._bridge.session.vm_figures(vm, begin, self._until_ns)
            self._bridge.follow(asked, self._came)
        figures = _answer(asked)
        if figures is None:
            return None
        return (_seconds(figures.time_ns), *(getattr(figures, name.removeprefix("vm_")) for name in names))

    def memory_by_vm(self, node: NodeId, recent: MemoryByVm) -> MemoryByVm:
        """Return a node's recorded memory by VM, preceded by that from the file. The first call starts reading it."""
        asked = self._asked_memory.get(node)
        if asked is None and self._until_ns is not None and not self._soon.isActive():
            begin = self._begin_ns(self._until_ns)
            asked = self._asked_memory[node] = self._bridge.session.memory_by_vm(node, begin, self._until_ns)
            self._bridge.follow(asked, self._came)
        older = _answer(asked)
        if older is None:
            return recent
        vms = sorted({*older.vms, *recent.vms})
        times, assigned = _joined(_widened(older, vms), _widened(recent, vms))
        return MemoryByVm(times, tuple(vms), assigned)

    def _came(self, _asked: Future[Any]) -> None:
        self.changed.emit()

    def _ask_nodes(self) -> None:
        if self._until_ns is None:
            return
        self._asked = self._bridge.session.figures(self._begin_ns(self._until_ns), self._until_ns)
        self._bridge.follow(self._asked, self._take_nodes)
        self.changed.emit()

    def _begin_ns(self, until_ns: int) -> int:
        timeline = self._bridge.timeline
        age_ns = timeline.present_ns - until_ns if timeline is not None else 0
        return max(0, until_ns - nanoseconds(max(PAST_SECONDS, _LEAST_ROWS * spacing_seconds(age_ns))))

    def _take_nodes(self, asked: Future[FigureHistory]) -> None:
        if asked is not self._asked or asked.cancelled() or asked.exception() is not None:
            return
        figures = asked.result()
        if len(figures.time_ns):
            self._nodes = figures
            self.changed.emit()


def _answer(asked: Future[_T] | None) -> _T | None:
    if asked is None or not asked.done() or asked.cancelled() or asked.exception() is not None:
        return None
    return asked.result()


def known(columns: Columns) -> Columns:
    """Remove times at which the object didn't exist, or for which no data was kept."""
    there = ~np.isnan(columns[1])
    return columns if there.all() else tuple(column[there] for column in columns)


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
