"""The graphs of the Memory page: the parts of the Dynamic Memory dialog, one below the other, and the pressure."""

from __future__ import annotations

from typing import TYPE_CHECKING

import numpy as np
from PySide6.QtCore import QTimer
from PySide6.QtGui import QShowEvent
from PySide6.QtWidgets import QWidget

from hvgui.cluster.ids import VmId
from hvgui.cluster.memory import MemorySettings
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.graphs.colours import ColourRole
from hvgui.gui.graphs.live_chart import Curve, LimitLine, LiveChart
from hvgui.gui.graphs.quantities import Quantity
from hvgui.gui.kit.boxes import vbox
from hvgui.gui.kit.live_dialog import LiveForecast
from hvgui.gui.kit.signed_words import SignedWords
from hvgui.gui.look.translate import tr
from hvgui.gui.memory.demand_trial import DemandTrial
from hvgui.gui.memory.outlook import MemoryDraft, MemoryOutlook

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge

_REDRAW_MS = 200


class MemoryForecast(QWidget):
    """Shows what the settings on the page do to one VM and its node."""

    def __init__(self, vm: VmId, context: CommandContext, bridge: Bridge) -> None:
        super().__init__()
        self._vm, self._bridge = vm, bridge
        self._settings: MemorySettings | None = bridge.cluster.vms[vm].memory.settings
        self._forecast = LiveForecast(bridge, self)
        self.verdict = SignedWords(self, "object band", "verdict")
        self.outlook = MemoryOutlook(vm, bridge, self._forecast, tr("Save"))
        self.trial = DemandTrial(vm, context, bridge)
        self.pressure = LiveChart(tr("Pressure"), Quantity.SHARE, min_plot_height=80)
        parts = (self.verdict, self.outlook.vm_part, self.trial, self.outlook.node_part, self.pressure)
        self.setLayout(vbox(*parts, margins=0, spacing=12))
        self._timer = QTimer(self)
        self._timer.setObjectName("redraw memory forecast")
        self._timer.setSingleShot(True)
        self._timer.setInterval(_REDRAW_MS)
        self._timer.timeout.connect(self.redraw)
        for signal in (self._forecast.changed, self.trial.dragged, bridge.frame_arrived):
            signal.connect(self._redraw_soon)

    def show_settings(self, settings: MemorySettings | None) -> None:
        """Forecast these settings, or None if those on the page can't be saved."""
        self._settings = settings
        self._redraw_soon()

    def _redraw_soon(self, *_: object) -> None:
        if self.isVisible() and not self._timer.isActive():
            self._timer.start()

    def redraw(self) -> None:
        """Update the verdict and the graphs."""
        vm, settings = self._bridge.cluster.vms.get(self._vm), self._settings
        if vm is None or not self.isVisible():
            self._forecast.ask(None)
            return
        self.outlook.ask(
            MemoryDraft(settings) if settings and settings != vm.memory.settings else None, self.trial.held
        )
        self.outlook.redraw()
        self.trial.refresh()
        if settings is None:
            self.verdict.say(tr("The graphs show the saved settings, because these can't be saved."), "accent")
        else:
            self.verdict.say(*self.outlook.verdict() or (tr("Calculating the forecast..."), "muted"))
        chart = self.outlook.chart
        (times, assigned), (_, demand) = (one.measured for one in chart.curves[:2])
        share = np.divide(demand, assigned, out=np.zeros(len(times)), where=assigned > 0)
        curve = Curve(tr("Demand relative to assigned memory"), ColourRole.SECOND, (times, share), filled=True)
        self.pressure.show_curves((curve,), chart.now_seconds, limits=(LimitLine(1.0, tr("Just enough")),))

    def showEvent(self, event: QShowEvent) -> None:
        super().showEvent(event)
        self.redraw()

    def rest(self) -> None:
        """Stop all work."""
        self._timer.stop()
        self._forecast.ask(None)
        self.trial.rest()
