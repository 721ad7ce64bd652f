"""Calculates the processor load of the last minutes, which the cluster's own balancer averages.

Loads are sampled every `SAMPLE_SECONDS`, and are in logical processors. Each sample counts the guests where they ran
then, with the load that they had then. The time before a lab's first second is like that second.
"""

from bisect import bisect_right
from collections import defaultdict
from typing import TYPE_CHECKING, NamedTuple

import numpy as np

from hvgui.cluster.records.balancing import MEAN_SECONDS
from hvgui.cluster.records.vm_settings import LoadCurve
from hvgui.cluster.results.metrics import Column
from hvgui.engine.physics.guest_load import Curves, Use
from hvgui.engine.physics.storage import summed
from hvgui.engine.procedures.balancing.node_loads import node_rows, own_loads
from hvgui.engine.state.guests import demand_in

if TYPE_CHECKING:
    from hvgui.engine.state.world import World

SAMPLES = 10
"""Processor load is averaged from this many samples."""
SAMPLE_SECONDS = MEAN_SECONDS // SAMPLES


class ProcessorSamples(NamedTuple):
    """Loads with a row for each sample, oldest first."""

    by_vm: Column
    by_node: Column


class _EarlierCurve(NamedTuple):
    vm: int
    curve: LoadCurve
    sample_count: int
    """The curve holds for so many samples from the oldest on, unless an even earlier curve does."""


def mean_node_loads(world: World, seconds: list[int]) -> Column:
    """Return each node's average as it was in some seconds, oldest first (row: second, column: node ID)."""
    samples = sample_processors(world, seconds[0], seconds[-1]).by_node
    first_rows = (second // SAMPLE_SECONDS - seconds[0] // SAMPLE_SECONDS for second in seconds)
    return np.array([samples[row : row + SAMPLES].mean(axis=0) for row in first_rows])


def sample_processors(world: World, first_second: int, last_second: int) -> ProcessorSamples:
    """Return the samples that the averages of these seconds, and of those between them, consist of."""
    oldest_second = (first_second // SAMPLE_SECONDS - SAMPLES + 1) * SAMPLE_SECONDS
    seconds = range(oldest_second, last_second + 1, SAMPLE_SECONDS)
    guests = world.guests
    vcpus_now = guests.vcpus * guests.serving
    for halted in world.halted:
        vcpus_now[halted] = guests.vcpus[halted]  # A blackout at this moment doesn't undo the minutes before it.
    vcpus = vcpus_now[np.newaxis].repeat(len(seconds), axis=0)
    owners = guests.owner[np.newaxis].repeat(len(seconds), axis=0)
    of_boots = np.zeros(vcpus.shape)  # Only those in progress. The others are among the earlier curves.
    if guests.has_boots:
        boot_shares, _ = guests.boot_loads(world.cluster)
        of_boots[:, guests.is_booting] = boot_shares * guests.vcpus[guests.is_booting]

    # From the newest change to the oldest, each overwrites the samples before it.
    curves_by_age: defaultdict[int, list[_EarlierCurve]] = defaultdict(list)
    for vm, earlier in world.earlier_loads.items():
        age = 0
        for entry in reversed(earlier):
            if entry.last_second < oldest_second:
                break
            count = bisect_right(seconds, entry.last_second)
            vcpus[:count, vm] = entry.running_vcpus if entry.node in world.cluster.nodes else 0
            of_boots[:count, vm] = 0.0
            owners[:count, vm] = entry.node if entry.node in world.cluster.nodes else 0
            if entry.curve is not None:
                curves_by_age[age].append(_EarlierCurve(vm, entry.curve, count))
                age += 1

    by_vm = _demands(world, seconds, list(curves_by_age.values())) * vcpus + of_boots
    nodes = node_rows(world.cluster)
    # Each sample gets its own range of bins, so that one call sums up all of them.
    bins = owners + nodes * np.arange(len(seconds))[:, np.newaxis]
    by_node = summed(bins.ravel(), by_vm.ravel(), len(seconds) * nodes).reshape(len(seconds), nodes)
    return ProcessorSamples(by_vm, by_node + own_loads(world.cluster))


def _demands(world: World, seconds: range, curves_by_age: list[list[_EarlierCurve]]) -> Column:
    """Return the share of its virtual processors that each guest asked for (row: second, column: VM)."""
    in_lab = range(max(0, seconds.start), seconds.stop, seconds.step)
    rows = np.maximum(np.arange(len(seconds)) - (len(seconds) - len(in_lab)), 0)
    demands = world.guests.application_demand_in(Use.CPU, in_lab, world.cluster, world.random_key)[rows]
    for earlier_curves in curves_by_age:
        earlier_curves.sort(key=lambda earlier: earlier.vm)
        vms = np.array([earlier.vm for earlier in earlier_curves], dtype=np.int64)
        curves = Curves(Use.CPU, [earlier.curve for earlier in earlier_curves], vms=vms)
        earlier_demands = demand_in(curves, in_lab, world.random_key)[rows]
        for column, (vm, _, count) in enumerate(earlier_curves):
            demands[:count, vm] = earlier_demands[:count, column]
    return demands
