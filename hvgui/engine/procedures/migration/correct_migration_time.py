"""Fits the times of live migration to one that the user has entered.

One time can't tell the setup from the copying, so both are stretched alike. Ten or more past migrations are fitted
better by `lab/importing/calibration.py`.
"""

from math import inf, sqrt
from typing import TYPE_CHECKING

import numpy as np
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.releases.profiles import PROFILES, MigrationTimings
from hvgui.cluster.rules.live_migration import cores_to_compress, migration_timings, uncompressed
from hvgui.cluster.values.units import format_seconds
from hvgui.engine.physics.migration_time import guests_of, predicted
from hvgui.engine.state.agenda import handles
from hvgui.requests.migration.correct_migration_time import EnterMigrationTime, link_bytes_per_second

if TYPE_CHECKING:
    from hvgui.engine.state.world import World

_MIN_STRETCH, _MAX_STRETCH = 0.05, 1000.0
_HALVINGS = 24


@handles(EnterMigrationTime)
def _enter_migration_time(world: World, request: EnterMigrationTime) -> None:
    cluster = world.cluster
    vm = cluster.vms[request.vm]
    cluster.put(replace(cluster.profile, timings=_fitted_timings(cluster, vm, request.took_seconds)))
    text = f"An earlier live migration of {vm.name} was entered: it took {format_seconds(request.took_seconds)}"
    world.log_event("input-corrected", text, vm=vm.id)


def _fitted_timings(cluster: Cluster, vm: VirtualMachine, took_seconds: float) -> MigrationTimings:
    """Return the timings with which the VM's migration takes that long. The stretch is found by bisection."""
    link_rate = link_bytes_per_second(cluster, vm)
    trial = cluster.fork()
    low, high = _MIN_STRETCH, _MAX_STRETCH
    for _ in range(_HALVINGS):
        stretch = sqrt(low * high)
        trial.put(replace(cluster.profile, timings=_stretched_timings(cluster, link_rate, stretch)))
        if _migration_seconds(trial, vm, link_rate) < took_seconds:
            low = stretch
        else:
            high = stretch
    return trial.profile.timings


def _stretched_timings(cluster: Cluster, link_rate: float, stretch: float) -> MigrationTimings:
    """Return the cluster's timings, with a setup and a copying that take `stretch` times as long as the release's."""
    usual = PROFILES.get(cluster.profile.name, cluster.profile).timings
    timings = replace(
        cluster.profile.timings,
        setup_seconds=usual.setup_seconds * stretch,
        reserve_bytes_per_second=usual.reserve_bytes_per_second / stretch,
        least_zero_share=usual.least_zero_share,
        stream_bytes_per_second=usual.stream_bytes_per_second,
        smb_bytes_per_second=usual.smb_bytes_per_second,
        compression_core_bytes_per_second=usual.compression_core_bytes_per_second / max(1.0, stretch),
    )
    if stretch < 1.0:
        # No link gets faster, so less has to be sent.
        return replace(timings, least_zero_share=1.0 - (1.0 - usual.least_zero_share) * stretch)
    stream_rate = min(link_rate, usual.stream_bytes_per_second or inf)
    return replace(timings, stream_bytes_per_second=stream_rate / stretch, smb_bytes_per_second=link_rate / stretch)


def _migration_seconds(cluster: Cluster, vm: VirtualMachine, link_rate: float) -> float:
    timings = migration_timings(cluster, vm)
    rate = link_rate
    cores = cores_to_compress(cluster, vm, inf, link_rate)
    if cores and timings.idle_compression > 1.0:
        rate = min(rate, cores * timings.compression_core_bytes_per_second / timings.idle_compression)
    else:
        timings = uncompressed(timings)
    guests = guests_of([vm.memory], [vm.memory_bytes], timings)
    return float(predicted(guests, cluster.profile.pass_rule, timings, np.array([rate])).seconds[0])
