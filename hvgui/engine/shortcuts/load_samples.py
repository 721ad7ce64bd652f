"""Calculates many samples of load balancing at once, and skips those in which no node comes near a limit.

Caches: the coming samples of a cluster with few VMs.
Stale when: `basis_of` gives another value.
Compared with `load_balancing.tick` in: tests/engine/shortcuts/test_quiet_seconds.py.
"""

from typing import TYPE_CHECKING, NamedTuple

import numpy as np

from hvgui.cluster.records.balancing import WINDOW_SAMPLES, WatchMode
from hvgui.cluster.results.metrics import Column
from hvgui.engine.balancing.score import loads_in
from hvgui.engine.procedures.balancing import load_balancing
from hvgui.engine.procedures.balancing.node_loads import (
    by_resource,
    node_rows,
    own_loads,
    present_shares,
    sums_by_node,
    unit_shares,
)
from hvgui.engine.shortcuts import read_only
from hvgui.engine.state.world import World

if TYPE_CHECKING:
    from hvgui.engine.shortcuts.fast_world import FastWorld

_FEW_VMS = 256
"""With this few VMs, calculating many samples takes hardly longer than calculating one."""
_MAX_SAMPLES = 256
"""The most samples that are calculated at once."""
_MAX_VALUES = 2**14
"""The most samples times VMs that are calculated at once."""
_LONGER = 8
"""While nothing changes, each block of samples is this many times as long as the last."""
_ROUNDING = 1e-9


class SamplesAhead(NamedTuple):
    """Future samples, calculated at once."""

    basis: tuple[int | bytes, ...]
    """Everything that the samples were calculated from."""
    ticks: range
    """The second of each sample."""
    sums: Column
    """By sample, resource and node: the total demand."""
    wants: Column
    """By sample, resource and VM."""


def tick(world: FastWorld) -> None:
    """Do what `load_balancing.tick` does."""
    if world.cluster.tips.all:
        load_balancing.forget_ended_tips(world)
    if load_balancing.takes_sample_now(world):
        load_balancing.evaluate_sample(world, *next_sample(world))


def next_sample(world: FastWorld) -> tuple[Column, Column]:
    """Return the result of `node_loads.present_shares`, from the samples that were calculated ahead."""
    if world.cluster.vm_rows > _FEW_VMS:
        return present_shares(world)
    ahead = _samples_ahead(world, world.guests.tick)
    row = ahead.ticks.index(world.guests.tick)
    return ahead.sums[row] * unit_shares(world.cluster), ahead.wants[row]


def next_due(world: FastWorld, latest: int) -> int:
    """Return the next second, up to `latest`, in which a node may be overloaded or a recommendation may change."""
    cluster = world.cluster
    watch = world.cluster.load_watch
    measured = world.watch
    if cluster.tips.all and load_balancing.has_tips_that_may_end(world):
        return world.guests.tick + 1
    if watch.mode is WatchMode.OFF:
        return latest
    first = world.next_multiple(watch.sample_seconds)
    if first >= latest:
        return latest
    is_calm = not cluster.tips.all and not measured.held.any()
    if not is_calm or cluster.vm_rows > _FEW_VMS or len(measured.filled) != node_rows(cluster):
        return first
    ahead = _samples_ahead(world, first)
    ticks = range(first, min(latest, ahead.ticks[-1]), watch.sample_seconds)
    if not ticks:
        return first
    first_row = ahead.ticks.index(first)
    shares = ahead.sums[first_row : first_row + len(ticks)] * unit_shares(cluster)
    totals = np.concatenate([measured.samples, shares]).cumsum(axis=0)
    means = (totals[WINDOW_SAMPLES:] - totals[:-WINDOW_SAMPLES]) / WINDOW_SAMPLES
    # These sums are rounded differently from those that decide, so a mean close to its limit is looked at as well.
    near = (means > np.array(watch.limits)[:, np.newaxis] - _ROUNDING).any(axis=(1, 2))
    return ticks[int(np.argmax(near))] if near.any() else ticks.stop


def skip_to(world: FastWorld, due: int) -> None:
    """Record the samples of the seconds before one that `next_due` has allowed."""
    watch = world.cluster.load_watch
    ticks = range(world.next_multiple(watch.sample_seconds), due, watch.sample_seconds)
    if ticks and watch.mode is not WatchMode.OFF:
        ahead = _samples_ahead(world, ticks[0])
        rows = slice(ahead.ticks.index(ticks[0]), ahead.ticks.index(ticks[-1]) + 1)
        load_balancing.record_samples(world, ahead.sums[rows] * unit_shares(world.cluster), ahead.wants[rows])


def basis_of(world: World) -> tuple[int | bytes, ...]:
    """Return all inputs except time that determine the samples."""
    cluster, guests = world.cluster, world.guests
    has_memory = guests.assigned_bytes > 0.0
    settings = (world.memory.startup, world.memory.has_dynamic_memory, own_loads(cluster))
    columns = [guests.owner, guests.running, guests.vcpus, has_memory, guests.with_drivers, *settings]
    if guests.has_boots:
        columns += [guests.is_booting, *guests.boot_loads(cluster)]
    numbers = (cluster.load_changes, world.random_key, node_rows(cluster), cluster.load_watch.sample_seconds)
    return *numbers, *(column.tobytes() for column in columns)


def _samples_ahead(world: FastWorld, tick: int) -> SamplesAhead:
    """Return the block of samples that has this second."""
    basis = basis_of(world)
    ahead = world.samples_ahead
    if ahead is None or ahead.basis != basis or tick not in ahead.ticks:
        count = 1
        if ahead is not None and ahead.basis == basis:
            count = _LONGER * len(ahead.ticks)
        count = min(count, _MAX_SAMPLES, _MAX_VALUES // max(1, world.cluster.vm_rows))
        every = world.cluster.load_watch.sample_seconds
        ticks = range(tick, tick + every * count, every)
        by_sample = by_resource(loads_in(world, ticks)).swapaxes(0, 1)
        wants = read_only(np.ascontiguousarray(by_sample))
        ahead = world.samples_ahead = SamplesAhead(basis, ticks, read_only(sums_by_node(world, wants)), wants)
    return ahead
