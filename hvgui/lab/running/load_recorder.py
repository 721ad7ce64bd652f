"""Keeps the loads that automatic balancing has judged. The simulation itself forgets them as soon as a VM moves.

It only reads the world, and isn't saved.
"""

from collections import deque
from collections.abc import Iterable, Iterator
from functools import partial
from itertools import islice
from typing import NamedTuple

import numpy as np

from hvgui.cluster.records.balancing import MEAN_SECONDS, WINDOW_SAMPLES, TipState, WatchedResource, WatchMode
from hvgui.cluster.records.events import Event
from hvgui.cluster.results.load_trace import LoadSeries, LoadTrace, MoveCause
from hvgui.cluster.results.metrics import RESOURCE_ROW, Column
from hvgui.cluster.rules.balancers import MOVED_BY_CLUSTER, MOVED_FOR_TIP, balances_itself
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.engine.balancing.score import Mask, loads_in, present_loads
from hvgui.engine.procedures.balancing.auto_balancer import judged_shares
from hvgui.engine.procedures.balancing.node_loads import (
    by_resource,
    node_rows,
    present_shares,
    sums_by_node,
    unit_shares,
)
from hvgui.engine.procedures.balancing.processor_history import mean_node_loads
from hvgui.engine.state.earlier_loads import KEPT_SECONDS
from hvgui.engine.state.world import World

_MAX_POINTS = 400
_MAX_CAUSES = 200
_FEW_VMS = 256
_FIRST_POINTS = 60
_FIRST_STEP_SECONDS = 10
"""A graph that only has a few minutes needs finer steps."""
_STEP_SECONDS_FOR_FEW = 30
_STEP_SECONDS_FOR_MANY = 60
_SKIP_END_NS = 2_400 * NANOSECONDS
"""Before this last part of a skip, nothing is calculated for a graph that won't reach back so far."""
_NOT_FILLED = np.zeros(0, dtype=np.int64)
_PROCESSORS = RESOURCE_ROW[WatchedResource.PROCESSORS]
_MEMORY = RESOURCE_ROW[WatchedResource.MEMORY]


class _Point(NamedTuple):
    second: int
    shares: Column
    is_by_cluster: bool


class LoadRecorder:
    """Gets each event, and each second at which the simulation stops."""

    def __init__(self) -> None:
        self._loads: deque[_Point] = deque(maxlen=_MAX_POINTS)
        self._judged: deque[_Point] = deque(maxlen=_MAX_POINTS)
        """What the load watch has judged."""
        self._averages: dict[int, _Point] = {}
        """What the cluster's own balancer would have judged, by second."""
        self._causes: deque[tuple[tuple[VmId, int], MoveCause]] = deque(maxlen=_MAX_CAUSES)
        self._new_moves: list[Event] = []
        self._last_second = 0
        self._filled = _NOT_FILLED
        """By node: the samples that counted at the last one."""

    def continue_from(self, world: World) -> None:
        """Take up a world that was loaded or restored, with the samples that it still has."""
        self._last_second = world.guests.tick
        self._new_moves.clear()
        self._filled = world.watch.filled
        if not self._loads:
            self._loads.extend(_points_of_window(world))

    def forget_after(self, time_ns: int) -> None:
        """Discard what a new branch doesn't share."""
        self._averages.clear()
        for points in (self._loads, self._judged):
            while points and points[-1].second * NANOSECONDS > time_ns:
                points.pop()

    def event(self, event: Event) -> None:
        """Note a move, whose cause the next `tick` looks up."""
        if event.code in (MOVED_BY_CLUSTER, MOVED_FOR_TIP):
            self._new_moves.append(event)
        elif event.code == "load-watch-set":
            self._filled = _NOT_FILLED

    def tick(self, world: World, ahead_ns: int = 0) -> None:
        """Record the seconds since the last call, in which only time has passed. `ahead_ns`: the rest of a skip."""
        before = self._last_second
        self._last_second = world.guests.tick
        watch = world.cluster.load_watch
        if watch.mode is WatchMode.OFF:
            if ahead_ns <= _SKIP_END_NS:
                self._measure(world, before)
        elif ahead_ns <= _MAX_POINTS * watch.sample_seconds * NANOSECONDS:
            self._follow_watch(world, _multiples(watch.sample_seconds, before, self._last_second))
        if self._new_moves:
            self._causes.extend(_causes_of(world, self._new_moves))
            self._new_moves.clear()

    def _follow_watch(self, world: World, seconds: range) -> None:
        if not seconds or not world.watch.filled.size:
            return
        forgotten = _points_in(world, seconds[:-WINDOW_SAMPLES])
        in_window = seconds[-WINDOW_SAMPLES:]
        kept = map(partial(_point, world), in_window[:-1], world.watch.samples[-len(in_window) :], strict=False)
        is_judged = world.watch.filled >= WINDOW_SAMPLES
        filled = self._filled if len(self._filled) == len(is_judged) else np.zeros_like(world.watch.filled)
        self._filled = world.watch.filled
        for count, point in enumerate((*forgotten, *kept), 1):
            self._loads.append(point)
            self._add_skipped_mean(seconds.step, is_judged & (filled + count >= WINDOW_SAMPLES))
        self._loads.append(_point(world, seconds[-1], world.watch.samples[-1]))
        for move in self._new_moves:
            if move.time_ns == world.now_ns and move.node is not None:
                is_judged[move.node] = True  # This very judgment has restarted its window.
        self._judged.append(_point(world, seconds[-1], np.where(is_judged, world.watch.means(), np.nan)))

    def _add_skipped_mean(self, step_seconds: int, is_judged: Mask) -> None:
        """Add the mean of a sample at which the clock didn't stop, because no limit was near."""
        window = list(islice(reversed(self._loads), WINDOW_SAMPLES))
        newest = window[0]
        is_whole = newest.second - window[-1].second == (WINDOW_SAMPLES - 1) * step_seconds
        if is_whole and len({point.shares.shape for point in window}) == 1:
            means = np.mean([point.shares for point in window], axis=0)
            self._judged.append(newest._replace(shares=np.where(is_judged, means, np.nan)))

    def _measure(self, world: World, before: int) -> None:
        now = world.guests.tick
        step = _STEP_SECONDS_FOR_FEW if world.cluster.vm_rows <= _FEW_VMS else _STEP_SECONDS_FOR_MANY
        if len(self._loads) < _FIRST_POINTS and step == _STEP_SECONDS_FOR_FEW:
            step = _FIRST_STEP_SECONDS
        if now // step == before // step:
            return
        self._loads.extend(_points_in(world, _multiples(step, before, now)))

    def trace(self, world: World) -> LoadTrace:
        """Return what was recorded up to a world's moment, with the loads of that moment."""
        now = world.guests.tick
        _, demands = present_shares(world)
        loads = [point for point in self._loads if point.second < now]
        loads.append(_point(world, now, _shares_of(world, demands)))
        is_by_cluster = balances_itself(world.cluster)
        if is_by_cluster:
            judged = self._averages_of_cluster(world, loads[:-1])
            shares, limits = judged_shares(world, now)
        else:
            judged = [point for point in self._judged if point.second <= now]
            shares = np.where(world.watch.filled >= WINDOW_SAMPLES, world.watch.means(), np.nan)
            limits = np.array(world.cluster.load_watch.limits)
        judged.append(_point(world, now, shares))
        return LoadTrace(_series(world, loads), _series(world, judged), limits, dict(self._causes))

    def _averages_of_cluster(self, world: World, loads: list[_Point]) -> list[_Point]:
        """Return what the cluster's balancer would have judged at the moments of some loads.

        The averages are only calculated for a graph, so that they cost nothing while nobody looks.
        """
        oldest_second = world.guests.tick - KEPT_SECONDS + MEAN_SECONDS
        recent = [point for point in loads if point.is_by_cluster and point.second >= oldest_second]
        known = self._averages
        if missing := [point for point in recent if point.second not in known]:
            means = (
                mean_node_loads(world, [point.second for point in missing]) * unit_shares(world.cluster)[_PROCESSORS]
            )
            for point, mean in zip(missing, means, strict=True):
                known[point.second] = _with_average(point, mean)
        self._averages = {point.second: known[point.second] for point in recent}
        return list(self._averages.values())


def _with_average(point: _Point, mean_shares: Column) -> _Point:
    """Return a point's memory, with the average in place of its processor load. Nodes that were down have neither."""
    node_count = min(point.shares.shape[1], len(mean_shares))
    shares = np.full((len(RESOURCE_ROW), node_count), np.nan)
    shares[_MEMORY] = point.shares[_MEMORY, :node_count]
    is_unknown = np.isnan(shares[_MEMORY])
    processor_shares = np.where(is_unknown, np.nan, mean_shares[:node_count])
    shares[_PROCESSORS] = processor_shares
    return point._replace(shares=shares)


def _multiples(step: int, after: int, until: int) -> range:
    return range((after // step + 1) * step, until + 1, step)[-_MAX_POINTS:]


def _shares_of(world: World, vm_demands: Column) -> Column:
    if balances_itself(world.cluster):
        vm_demands[..., _MEMORY, :] = world.guests.assigned_bytes
    return sums_by_node(world, vm_demands) * unit_shares(world.cluster)


def _point(world: World, second: int, shares: Column) -> _Point:
    up = [node.id for node in world.cluster.up_nodes if node.id < shares.shape[1]]
    known = np.full(shares.shape, np.nan)
    known[:, up] = shares[:, up]
    return _Point(second, known, balances_itself(world.cluster))


def _points_in(world: World, seconds: range) -> Iterator[_Point]:
    """Yield the loads of seconds in which only time has passed."""
    if seconds and world.cluster.nodes:
        if seconds[0] == world.guests.tick:
            demands = by_resource(present_loads(world))[np.newaxis]  # They are calculated already.
        else:
            demands = by_resource(loads_in(world, seconds)).swapaxes(0, 1)
        for second, shares in zip(seconds, _shares_of(world, demands), strict=True):
            yield _point(world, second, shares)


def _points_of_window(world: World) -> Iterator[_Point]:
    """Yield the samples that the load watch still has, oldest first."""
    step = world.cluster.load_watch.sample_seconds
    newest_second = world.guests.tick // step * step
    for age in reversed(range(WINDOW_SAMPLES)):
        shares = world.watch.samples[-1 - age]
        if shares.any():
            yield _point(world, newest_second - age * step, shares)


def _causes_of(world: World, moves: Iterable[Event]) -> Iterator[tuple[tuple[VmId, int], MoveCause]]:
    watch = world.cluster.load_watch
    own_judgment = judged_shares(world, world.guests.tick) if balances_itself(world.cluster) else None
    for move in moves:
        if move.vm is None or move.node is None:
            continue
        key = (move.vm, move.time_ns)
        tip = world.cluster.tips.of(move.node)
        if tip is not None and tip.state is TipState.UNDER_WAY:
            is_automatic = watch.mode is WatchMode.AUTOMATIC and move.time_ns == world.now_ns
            yield key, MoveCause(tip.raised_ns, tip.resource, tip.share, watch.window_seconds, is_automatic)
        elif own_judgment is not None and move.code == MOVED_BY_CLUSTER:
            shares, limits = own_judgment
            row = int(np.nanargmax(shares[:, move.node] - limits))
            mean_seconds = 0 if row == _MEMORY else MEAN_SECONDS
            resource = tuple(WatchedResource)[row]
            yield key, MoveCause(move.time_ns, resource, float(shares[row, move.node]), mean_seconds, is_automatic=True)


def _series(world: World, points: list[_Point]) -> LoadSeries:
    nodes = node_rows(world.cluster)
    is_by_cluster = balances_itself(world.cluster)
    table = np.full((len(points), len(RESOURCE_ROW), nodes), np.nan)
    for row, point in zip(table, points, strict=True):
        row[:, : point.shares.shape[1]] = point.shares[:, :nodes]
        if point.is_by_cluster != is_by_cluster:
            row[_MEMORY] = np.nan  # The other balancer has another measure of it.
    return LoadSeries(np.array([point.second for point in points], dtype=np.float64), table)
