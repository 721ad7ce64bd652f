"""Graphs of LUNs, Cluster Shared Volumes and SANs: operations, throughput, latency and space."""

from __future__ import annotations

from typing import TYPE_CHECKING

import numpy as np
from PySide6.QtWidgets import QWidget

from hvgui.cluster.ids import LunId, SanId, VolumeId
from hvgui.cluster.storage import Lun, San
from hvgui.gui.graphs.colours import ColourRole
from hvgui.gui.graphs.drawing import ChartStyle, LineStyle
from hvgui.gui.graphs.figures_panel import FiguresPanel, usual_lines
from hvgui.gui.graphs.history import Seen
from hvgui.gui.graphs.quantities import Quantity
from hvgui.gui.look.translate import tr

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge


class StoragePanel(FiguresPanel):
    """Operations, throughput and latency. Subclasses define the objects."""

    ends_with_latency = True

    def __init__(self, bridge: Bridge, name: str, rates: tuple[str, ...], parent: QWidget | None) -> None:
        super().__init__(bridge, tr("Graphs of {name}", name=name), parent)
        operations = ChartStyle(tr("Operations"), Quantity.OPERATIONS, usual_lines("IOPS"))
        self.operations = self.add_chart(operations, shows_time=False)
        self.rate = self.add_chart(ChartStyle(tr("Throughput"), Quantity.RATE, usual_lines(*rates)), shows_time=False)
        takes = (LineStyle(tr("Latency per operation"), ColourRole.MAIN),)
        latency = ChartStyle(tr("Latency"), Quantity.LATENCY, takes)
        self.latency = self.add_chart(latency, shows_time=self.ends_with_latency)


class LunsPanel(StoragePanel):
    """Several LUNs together. The latency is that of the busiest one."""

    def __init__(self, bridge: Bridge, record: Lun | San | None, parent: QWidget | None) -> None:
        super().__init__(bridge, record.name if record is not None else "–", ("Read and written",), parent)

    def luns(self) -> list[LunId]:
        """The LUNs that are shown."""
        raise NotImplementedError

    def refresh(self) -> None:
        """Update the graphs."""
        start, _ = self.span_shown()
        found = [self.history.seen(Seen.LUNS, lun, start) for lun in self.luns()]
        # A new LUN may not have a row yet.
        found = [one for one in found if len(one[0])]
        times = found[0][0] if found else np.empty(0)
        same = [one for one in found if len(one[0]) == len(times)]
        iops, rate = (np.sum([one[row] for one in same], axis=0) if same else times for row in (1, 2))
        latency = np.max([one[3] for one in same], axis=0) if same else times
        self.say_when_empty(times)
        self.draw(self.operations, times, iops)
        self.draw(self.rate, times, rate)
        self.draw(self.latency, times, latency)


class LunPanel(LunsPanel):
    """One LUN."""

    def __init__(self, bridge: Bridge, lun: LunId, parent: QWidget | None = None) -> None:
        super().__init__(bridge, bridge.cluster.luns.get(lun), parent)
        self.lun = lun

    def luns(self) -> list[LunId]:
        return [self.lun]


class SanPanel(LunsPanel):
    """All LUNs of a SAN."""

    def __init__(self, bridge: Bridge, san: SanId, parent: QWidget | None = None) -> None:
        super().__init__(bridge, bridge.cluster.sans.get(san), parent)
        self.san = san

    def luns(self) -> list[LunId]:
        return [lun.id for lun in self.bridge.cluster.luns.values() if lun.san == self.san]


class VolumePanel(StoragePanel):
    """One Cluster Shared Volume: direct and redirected access, and free space."""

    ends_with_latency = False

    def __init__(self, bridge: Bridge, volume: VolumeId, parent: QWidget | None = None) -> None:
        record = bridge.cluster.volumes.get(volume)
        super().__init__(bridge, record.name if record is not None else "–", ("Direct", "Redirected"), parent)
        self.volume = volume
        free = (LineStyle(tr("Free"), ColourRole.THIRD, filled=True),)
        self.free = self.add_chart(ChartStyle(tr("Free space"), Quantity.BYTES, free))

    def refresh(self) -> None:
        """Update the graphs of the volume."""
        start, _ = self.span_shown()
        times, iops, direct, redirected, latency, free = self.history.seen(Seen.VOLUMES, self.volume, start)
        self.say_when_empty(times)
        self.draw(self.operations, times, iops)
        self.draw(self.rate, times, direct, redirected)
        self.draw(self.latency, times, latency)
        self.draw(self.free, times, free)
