"""Shows one graph of the whole cluster in a window of its own. Importing this module imports pyqtgraph."""

from PySide6.QtWidgets import QWidget

from hvgui.gui.features.overview.small_graphs import STYLES, ClusterTotals, Total
from hvgui.gui.graphs.pages.metric_panels import MetricsPanel, usual_lines
from hvgui.gui.graphs.plotting.plot import ChartStyle
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.model.labels.figures import is_sample_assumed
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import vbox
from hvgui.gui.widgets.dialogs import SecondaryWindow


class TotalPanel(MetricsPanel):
    """One total with axes, a choice of the time span, and export."""

    def __init__(self, bridge: Bridge, totals: ClusterTotals, total: Total, parent: QWidget) -> None:
        style = STYLES[total]
        super().__init__(bridge, tr(style.title), parent)
        self._totals = totals
        self._total = total
        lines = usual_lines("Cluster")
        self.chart = self.add_chart(ChartStyle(tr(style.title), style.quantity, lines, min_top=style.min_top))
        totals.past_came.connect(self.refresh_if_seen)

    def refresh(self) -> None:
        """Update the graph."""
        times, values = self._totals.series(self._total, self.span_shown()[0])
        self.explain_if_empty(times)
        if len(times) > 1:
            self.status.show_message(tr(STYLES[self._total].meaning))
        self.chart.mark_as_assumed(is_sample_assumed(self.bridge.cluster, None, *STYLES[self._total].inputs))
        self.draw(self.chart, times, values)


def open_large_graph(bridge: Bridge, totals: ClusterTotals, total: Total, parent: QWidget) -> None:
    """Open the window of a total, or bring it to the front."""
    name = f"large graph of {total.name.lower()}"
    window = parent.findChild(SecondaryWindow, name)
    if window is None:
        window = SecondaryWindow(parent, name, can_maximize=True)
        window.setWindowTitle(tr("{graph} of {cluster}", graph=tr(STYLES[total].title), cluster=bridge.cluster.name))
        panel = TotalPanel(bridge, totals, total, window)
        panel.page_column.setContentsMargins(16, 12, 16, 16)
        window.setLayout(vbox(panel, margins=0))
        window.resize(760, 420)
    window.show()
    window.raise_()
    window.activateWindow()
