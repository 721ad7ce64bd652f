"""Invented conditions for one live migration, the requests that set them, and what a trial under them finds.

The trials themselves are in `migration_trials.py`. They make the same requests as Use in this lab, so both agree.
"""

from typing import TYPE_CHECKING

import msgspec
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.tasks import Task
from hvgui.cluster.results.harm import Harm
from hvgui.cluster.results.metrics import SpeedLimit
from hvgui.cluster.results.time_range import TimeRange
from hvgui.cluster.rules.knowledge.corrected_records import memory_writes
from hvgui.cluster.rules.live_migration import has_multichannel
from hvgui.cluster.values.ids import NetworkId, NodeId
from hvgui.lab.forecasts.experiments.conditions import Notice
from hvgui.requests.checks.migration.migration_networks import added_networks, migration_network, speed_between
from hvgui.requests.core.request import Request
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.network.cluster_networks import SetLinkSpeed
from hvgui.requests.vms.correct_size_and_writes import CorrectMemoryWrites

if TYPE_CHECKING:
    from hvgui.lab.forecasts.preview import Preview


class MigrationConditions(msgspec.Struct, frozen=True):
    """The two values that decide whether the passes of a live migration shrink."""

    link_bytes_per_second: float
    """The nominal speed of each network that the migration uses."""
    write_bytes_per_second: float
    """How fast the guest writes to its memory, at its average processor load."""


class MigrationRoute(msgspec.Struct, frozen=True):
    """A live migration with the networks that it really uses, and its real conditions."""

    migration: LiveMigrate
    """The request. It names its network, because the cluster may prefer another one once the speeds differ."""
    source: NodeId
    networks: tuple[NetworkId, ...]
    real: MigrationConditions
    has_tracks: bool = True

    def why_refused(self, cluster: Cluster, conditions: MigrationConditions) -> str:
        """Return why a lab can't have these conditions, or an empty string."""
        if self.migration.vm not in cluster.vms:
            return "The virtual machine is no longer in the cluster."
        requests = requests_to_set(cluster, self, conditions)
        return next((problem.message for request in requests[:1] for problem in request.refusals(cluster)), "")


class TrialResult(msgspec.Struct, frozen=True):
    """What one trial of the engine has found, for the track of a slider."""

    conditions: MigrationConditions
    notice: Notice
    limit: SpeedLimit | None
    """What limited the speed when the first pass began."""

    @property
    def is_limited_elsewhere(self) -> bool:
        """Whether a faster network wouldn't copy faster."""
        return self.limit not in (None, SpeedLimit.LINK, SpeedLimit.SHARED_LINK)


class ExperimentForecast(msgspec.Struct, frozen=True, eq=False):
    """The forecast of a live migration under some conditions, with its graphs."""

    trial: TrialResult
    preview: Preview
    task: Task | None
    """The migration at its end. None: it was refused, or didn't end in time."""
    harm: Harm
    """What the migration does to the clients of its own VM."""
    time_range: TimeRange | None
    """The range that a real cluster's other guesses leave. A tried speed is a premise, and so no guess."""
    is_sketch: bool = False


def find_route(cluster: Cluster, migration: LiveMigrate) -> MigrationRoute | None:
    """Return the route that a live migration takes now. None: it has none."""
    vm = cluster.vms.get(migration.vm)
    if vm is None or migration.to not in cluster.nodes or migration.to == vm.owner:
        return None
    if migration.network is not None and migration.network not in cluster.networks:
        return None
    network = migration_network(cluster, vm, migration.to, migration.network)
    if network is None:
        return None
    added = added_networks(cluster, vm, vm.owner, migration.to, network.id)
    real = MigrationConditions(speed_between(cluster, vm.owner, migration.to, network), memory_writes(vm))
    return MigrationRoute(replace(migration, network=network.id), vm.owner, (network.id, *added), real)


def requests_to_set(cluster: Cluster, route: MigrationRoute, conditions: MigrationConditions) -> tuple[Request, ...]:
    """Return the requests that give a lab these conditions. A value that is the real one needs none."""
    requests: list[Request] = []
    if conditions.link_bytes_per_second != route.real.link_bytes_per_second:
        speed = _speed_that_keeps_route(cluster, route, conditions.link_bytes_per_second)
        for node, network in cluster.links:
            if network in route.networks:
                requests.append(SetLinkSpeed(node, network, speed))
    if conditions.write_bytes_per_second != route.real.write_bytes_per_second:
        requests.append(CorrectMemoryWrites(route.migration.vm, conditions.write_bytes_per_second))
    return tuple(requests)


def changes_chosen_network(
    cluster: Cluster, migration: LiveMigrate, route: MigrationRoute, conditions: MigrationConditions
) -> bool:
    """Return whether a migration that leaves its network to the cluster would get another one under the conditions."""
    changed = _with_speeds(cluster, route, conditions.link_bytes_per_second)
    route_then = find_route(changed, migration)
    return route_then is None or route_then.migration != route.migration


def _speed_that_keeps_route(cluster: Cluster, route: MigrationRoute, bytes_per_second: float) -> float:
    """SMB Multichannel adds each network of exactly the same speed. One byte per second less keeps those out."""
    vm = cluster.vms[route.migration.vm]
    if not has_multichannel(cluster, vm):
        return bytes_per_second
    changed = _with_speeds(cluster, route, bytes_per_second)
    added = added_networks(changed, vm, route.source, route.migration.to, route.networks[0])
    if set(added) <= set(route.networks):
        return bytes_per_second
    return bytes_per_second - 1.0


def _with_speeds(cluster: Cluster, route: MigrationRoute, bytes_per_second: float) -> Cluster:
    changed = cluster.fork()
    for link in cluster.links.values():
        if link.network in route.networks:
            changed.put(replace(link, bytes_per_second=bytes_per_second))
    return changed
