"""The graphs of Balance that show loads: the one that a recommendation is about, or those of the nodes."""

from typing import TYPE_CHECKING

import numpy as np

from hvgui.cluster.records.balancing import Tip, WatchedResource
from hvgui.cluster.results.metrics import BalancingMetrics
from hvgui.cluster.rules.knowledge.assumed_figures import (
    CPU_USAGE,
    MEMORY_IN_USE,
)
from hvgui.cluster.values.units import in_seconds
from hvgui.gui.graphs.colors import ColorRole
from hvgui.gui.graphs.live_chart import Curve, LimitLine, LiveChart
from hvgui.gui.measurements.history import history_of
from hvgui.gui.measurements.ring_buffers import EMPTY_LINE
from hvgui.gui.model.labels.balancing import RESOURCES, share_text
from hvgui.gui.model.labels.figures import is_sample_assumed
from hvgui.gui.model.labels.states import metric_value
from hvgui.gui.model.labels.vms import node_name
from hvgui.gui.style.translate import tr

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge

_SECONDS_AHEAD = 60.0


def draw_tip(chart: LiveChart, bridge: Bridge, tip: Tip, figures: BalancingMetrics | None) -> None:
    """Draw the samples that have raised a recommendation, and dashed what its move would leave of them."""
    now_seconds = in_seconds(bridge.time_ns)
    watch = bridge.cluster.load_watch
    samples = tip.evidence or (tip.share,)
    if figures is not None:
        # The window starts anew after a change on the node, and has fewer samples for a while.
        samples = max(figures.window(tip.resource, tip.node), samples, key=len)
    times = now_seconds - watch.sample_seconds * np.arange(len(samples) - 1, -1, -1.0)
    moved_seconds = now_seconds + tip.seconds
    end_seconds = moved_seconds + _SECONDS_AHEAD
    forecast = EMPTY_LINE
    if tip.vm is not None:
        moments = np.array([now_seconds, moved_seconds, moved_seconds + 1.0, end_seconds])
        forecast = moments, np.array([samples[-1], samples[-1], tip.source_after, tip.source_after])
    curve = Curve(tr("So far"), ColorRole.MAIN, (times, np.array(samples)), forecast, tr("Forecast"), filled=True)
    limit = LimitLine(tip.limit, tr("Limit {share}", share=share_text(tip.limit)), ColorRole.BLACKOUT)
    node = node_name(bridge.cluster, tip.node)
    title = tr("{resource} of {node}", resource=tr(RESOURCES[tip.resource]), node=node)
    span = (now_seconds - watch.window_seconds, end_seconds)
    inputs = MEMORY_IN_USE if tip.resource is WatchedResource.MEMORY else CPU_USAGE
    chart.mark_as_assumed(is_sample_assumed(bridge.cluster, bridge.cluster.nodes.get(tip.node), *inputs))
    chart.show_curves([curve], now_seconds, limits=(limit,), title=title, span=span)


def draw_spread(chart: LiveChart, bridge: Bridge) -> None:
    """Draw the CPU usage of the node that has most of it now, and of the one that has least."""
    now_seconds = in_seconds(bridge.time_ns)
    shares = None if bridge.latest is None else bridge.latest.node_cpu_share
    nodes = [node for node in bridge.cluster.up_nodes if node.unanswered_since_ns is None]
    nodes.sort(key=lambda node: metric_value(shares, node.id))
    extremes = dict(zip((ColorRole.MAIN, ColorRole.THIRD), (*nodes[-1:], *nodes[:-1][:1]), strict=False))
    curves = []
    for role, node in extremes.items():
        times, cpu_shares, *_ = history_of(bridge).node_series(node.id, now_seconds - chart.seconds_before)
        curves.append(Curve(node.name, role, (times, cpu_shares)))
    chart.mark_as_assumed(is_sample_assumed(bridge.cluster, None, *CPU_USAGE))
    chart.show_curves(curves, now_seconds, title=tr("CPU usage of the busiest and the idlest node"))
