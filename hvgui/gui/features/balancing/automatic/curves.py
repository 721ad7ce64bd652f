"""Works out what the graph of a story shows for one resource."""

from collections.abc import Sequence
from typing import NamedTuple

import numpy as np

from hvgui.cluster.records.balancing import EVERY_SECONDS, MEAN_SECONDS, WatchedResource
from hvgui.cluster.results.metrics import RESOURCE_ROW, Column
from hvgui.cluster.rules.balancers import balances_itself
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import in_seconds
from hvgui.gui.features.balancing.automatic.stages import BalancingStage
from hvgui.gui.features.balancing.automatic.story import BalancingStory

_WINDOWS_IN_VIEW = 2.5
_WINDOWS_BEFORE_NOTICE = 1.7
_MIN_SPAN_SECONDS = 60.0
_MAX_NAMED_NODES = 3


class LoadCurves(NamedTuple):
    """The contents of the graph. Gaps are NaN."""

    span: tuple[float, float]
    seconds: Column
    named: dict[str, Column]
    """The overloaded or the busiest node first."""
    others: Column
    """By moment and node."""
    average: tuple[Column, Column]
    """The average load of the first node, with its own moments."""
    average_seconds: float
    limit: float
    stages: Sequence[BalancingStage]
    is_by_cluster: bool = False
    """Whether `limit` is the threshold of the cluster's own balancer."""


def load_curves(story: BalancingStory, resource: WatchedResource, stages: Sequence[BalancingStage]) -> LoadCurves:
    """Return the curves. The nodes concerned have names, and the others are a band."""
    row = RESOURCE_ROW[resource]
    loads, judged, limits, _ = story.trace
    span = _span_of(story, stages)
    first = _last_before(loads.seconds, span[0])
    shares = loads.shares[first:, row]
    known = [node for node in story.cluster.nodes if np.isfinite(shares[:, node : node + 1]).any()]
    named = _named_nodes(story, known, shares)
    average = (np.empty(0), np.empty(0))
    has_average = resource is WatchedResource.PROCESSORS or not balances_itself(story.cluster)
    if named and has_average:
        first_judged = _last_before(judged.seconds, span[0])
        average = (judged.seconds[first_judged:], judged.shares[first_judged:, row, named[0]])
    lines = {story.cluster.nodes[node].name: shares[:, node] for node in named}
    others = shares[:, [node for node in known if node not in named]]
    average_seconds = MEAN_SECONDS if balances_itself(story.cluster) else story.cluster.load_watch.window_seconds
    limit = float(limits[row])
    is_by_cluster = balances_itself(story.cluster)
    seconds = loads.seconds[first:]
    return LoadCurves(span, seconds, lines, others, average, average_seconds, limit, stages, is_by_cluster)


def _last_before(seconds: Column, moment: float) -> int:
    return max(0, int(np.searchsorted(seconds, moment)) - 1)


def _span_of(story: BalancingStory, stages: Sequence[BalancingStage]) -> tuple[float, float]:
    now = in_seconds(story.now_ns)
    window_seconds = story.cluster.load_watch.window_seconds
    since = now - (EVERY_SECONDS if balances_itself(story.cluster) else _WINDOWS_IN_VIEW * window_seconds)
    if stages and stages[0].time_ns is not None:
        since = min(since, in_seconds(stages[0].time_ns) - _WINDOWS_BEFORE_NOTICE * window_seconds)
    since = max(since, float(story.trace.loads.seconds[0]))
    return min(since, now - _MIN_SPAN_SECONDS), now


def _named_nodes(story: BalancingStory, known: list[NodeId], shares: Column) -> list[NodeId]:
    # Their order follows the whole span, or the colors would change with every sample.
    busiest_first = sorted(known, key=lambda node: -round(float(np.nanmean(shares[:, node])), 2))
    concerned = [node for node in story.nodes if node in known] or busiest_first[:1]
    nodes = list(dict.fromkeys((*concerned, *reversed(busiest_first))))
    return nodes if len(nodes) <= _MAX_NAMED_NODES else nodes[:2]
