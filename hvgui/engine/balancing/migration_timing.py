"""Forecasts the durations and blackouts of the live migrations that load balancing considers."""

from functools import cached_property

import numpy as np
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.metrics import Column
from hvgui.cluster.rules.live_migration import cores_to_compress, migration_timings, uncompressed
from hvgui.engine.balancing.population import Population
from hvgui.engine.balancing.score import Rows
from hvgui.engine.balancing.search import BalancingMove
from hvgui.engine.physics.migration_time import guests_of, predicted


class Timing:
    """Forecasts how long the live migrations of a population's VMs take, and their blackouts."""

    def __init__(self, cluster: Cluster, of: Population) -> None:
        self._cluster = cluster
        self._tables = of
        self._vms = [cluster.vms[vm] for vm in of.vm_ids]
        self._timings = migration_timings(cluster)

    @cached_property
    def usual_seconds(self) -> Column:
        """Return by VM the duration of a single migration on the fastest network from its node."""
        return self.usual_seconds_of(np.arange(len(self._vms)))

    def usual_seconds_of(self, rows: Rows) -> Column:
        """Return `usual_seconds` of some VMs."""
        tables = self._tables
        memories = [self._vms[row].memory for row in rows.tolist()]
        guests = guests_of(memories, tables.memory_bytes[rows].astype(np.int64).tolist(), self._timings)
        best_rates = tables.rate.max(axis=2) if tables.rate.size else np.zeros((1, tables.nodes))
        line_rates = best_rates[tables.network[rows], tables.owner[rows]]
        pass_rule = self._cluster.profile.pass_rule
        return predicted(guests, pass_rule, self._timings, line_rates, tables.handover_seconds[rows]).seconds

    def of_steps(
        self, steps: list[BalancingMove], sharing: Column, busy: Column | None = None
    ) -> tuple[Column, Column]:
        """Return the durations and blackouts of moves.

        `sharing`: how many migrations share the links of each one. `busy`: the processor load of each one's source,
        which decides how fast it can compress.
        """
        tables = self._tables
        timings = self._timings
        rows = np.array([step.vm for step in steps], dtype=np.int64)
        link_rates = [tables.rate[tables.network[step.vm], step.source, step.target] for step in steps]
        rates = np.array(link_rates, dtype=np.float64)
        cores = self.cores(steps, np.zeros(len(steps)) if busy is None else busy)
        compressing = cores * timings.compression_core_bytes_per_second / timings.idle_compression
        processor_limits = np.where(cores > 0.0, compressing, np.inf)
        rates = np.minimum(rates / sharing, processor_limits)
        seconds, blackouts = np.zeros((2, len(steps)))
        for chosen, applied_timings in ((cores > 0.0, timings), (cores <= 0.0, uncompressed(timings))):
            vms = [self._vms[row] for row in rows[chosen].tolist()]
            if not vms:
                continue
            guests = guests_of([vm.memory for vm in vms], [vm.memory_bytes for vm in vms], applied_timings)
            handovers = tables.handover_seconds[rows[chosen]]
            forecast = predicted(guests, self._cluster.profile.pass_rule, applied_timings, rates[chosen], handovers)
            seconds[chosen], blackouts[chosen] = forecast.seconds, forecast.blackout_seconds
        return seconds, blackouts

    def cores(self, steps: list[BalancingMove], busy: Column) -> Column:
        """Return how many logical processors each move uses for compression. 0: its memory is sent uncompressed."""
        tables = self._tables
        core_counts = np.zeros(len(steps))
        if self._timings.idle_compression <= 1.0:
            return core_counts
        for row, step in enumerate(steps):
            source = tables.node_ids[step.source]
            idle = max(0.0, 1.0 - busy[row]) * self._cluster.logical_processors_of(source)
            line_rate = float(tables.rate[tables.network[step.vm], step.source, step.target])
            core_counts[row] = cores_to_compress(
                self._cluster, replace(self._vms[step.vm], owner=source), idle, line_rate
            )
        return core_counts
