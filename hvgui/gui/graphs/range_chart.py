"""What a job on storage has left to write, as a band from fast storage to slow storage."""

from __future__ import annotations

import numpy as np
from PySide6.QtWidgets import QWidget

from hvgui.cluster.results.time_range import TimeRange
from hvgui.gui.graphs.axes import Quantity
from hvgui.gui.graphs.colors import ColorRole
from hvgui.gui.graphs.live_chart import Curve, LiveChart
from hvgui.gui.style.translate import tr

_MARGIN_SHARE = 0.02
_PLOT_HEIGHT = 80


class RangeChart(LiveChart):
    """The dashed line is what the lab will do, with the speed that it assumes."""

    def __init__(self, parent: QWidget, title: str = "From fast to slow storage") -> None:
        super().__init__(tr(title), Quantity.BYTES, parent, min_plot_height=_PLOT_HEIGHT)
        self.hide()

    def show_range(self, time_range: TimeRange, now_seconds: float) -> None:
        """Draw a job that would begin now."""
        line = np.array([now_seconds, now_seconds + time_range.seconds]), np.array([time_range.size_bytes, 0.0])
        curve = Curve("", ColorRole.MAIN, forecast=line, forecast_name=tr("Forecast"))
        margin_seconds = _MARGIN_SHARE * time_range.high_seconds
        span = (now_seconds - margin_seconds, now_seconds + time_range.high_seconds + margin_seconds)
        self.show_curves((curve.with_range(now_seconds, time_range),), now_seconds, span=span)
