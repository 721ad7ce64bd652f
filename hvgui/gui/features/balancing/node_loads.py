"""Requests the load of every node from the lab, and lists it against the limits."""

from typing import TYPE_CHECKING

from PySide6.QtCore import QObject, Signal

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.balancing import WatchedResource
from hvgui.cluster.results.brief import Detail
from hvgui.cluster.results.metrics import BalancingMetrics
from hvgui.cluster.values.names import name_key
from hvgui.gui.model.labels.balancing import RESOURCES, share_text, span_text
from hvgui.gui.model.live_query import LiveQuery
from hvgui.gui.style.translate import tr

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge
    from hvgui.gui.model.cluster_view import Refresh

_ORDER_STEP = 0.05
"""Nodes are reordered only when they differ by this much. Otherwise the lines would never stop moving."""


def loads_detail(cluster: Cluster, figures: BalancingMetrics) -> Detail:
    """Return the link that lists the load of each node that answers, the most heavily loaded first."""
    watch = cluster.load_watch
    nodes = [node for node in cluster.up_nodes if node.unanswered_since_ns is None]
    nodes.sort(key=lambda node: (-round(figures.pressure(watch, node.id) / _ORDER_STEP), name_key(node.name)))
    period = tr("Current load")
    if figures.samples.size:
        period = tr("Average load over {span}", span=span_text(watch.window_seconds))
    lines = [tr("{period}. The limits are {limits}.", period=period, limits=_shares_text(watch.limits))]
    for node in nodes:
        line = f"{node.name}: {_shares_text(figures.shares(node.id))}"
        if figures.samples.size and figures.counted(node.id) < len(figures.samples):
            line += tr(" ({some} of {all} samples so far)", some=figures.counted(node.id), all=len(figures.samples))
        lines.append(line)
    return Detail("Loads", tuple(lines))


def _shares_text(shares: tuple[float, ...]) -> str:
    resources = zip(WatchedResource, shares, strict=True)
    return ", ".join(f"{tr(RESOURCES[resource]).lower()} {share_text(share)}" for resource, share in resources)


class LoadRequester(LiveQuery):
    """Asks the lab for the loads of its nodes, and keeps the newest answer in `figures`."""

    arrived = Signal()
    """Emitted when `figures` has been updated."""

    def __init__(self, bridge: Bridge, parent: QObject) -> None:
        super().__init__("ask for loads", bridge, parent, bridge.session.watch_figures, debounce_ms=0)
        self.figures: BalancingMetrics | None = None
        self.answered.connect(self._keep)

    def request(self) -> None:
        """Request the values, unless an answer is already pending."""
        if not self.is_busy:
            self.ask_once()

    def follow(self, refresh: Refresh) -> None:
        """Request the values again if the loads have changed."""
        if refresh.metrics or refresh.things:
            self.request()

    def _keep(self, figures: BalancingMetrics) -> None:
        self.figures = figures
        self.arrived.emit()
