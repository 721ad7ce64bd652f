"""The chart that compares the forecasts of an experiment."""

from hvgui.gui.graphs.live_chart import LiveChart
from hvgui.gui.graphs.plotting.plot import Drawing
from hvgui.gui.style.translate import tr


class TimelessChart(LiveChart):
    """A chart of forecasts only. It has no present, so its legend has no latest values."""

    def _figures(self, drawing: Drawing) -> list[str | None]:
        own = {curve.figure for curve in self.curves}
        return [figure if figure is None or figure in own else "" for figure in super()._figures(drawing)]

    def _past_line_names(self) -> list[str]:
        """The solid line is a forecast too."""
        return [tr("{name} (forecast)", name=curve.name) for curve in self.curves]
