"""Findings on the choice of networks for live migration. They come from the checks of a migration."""

from collections.abc import Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.severity import Urgency
from hvgui.cluster.rules.quorum import members
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import format_link_speed
from hvgui.requests.checks.migration.migration_networks import faster_network, migration_network, speed_between
from hvgui.requests.findings.parts import WARNING, of_cluster, offered
from hvgui.requests.health.report import HealthFinding
from hvgui.requests.migration.settings import SetMigrationSettings


def migration_network_findings(cluster: Cluster) -> Iterator[HealthFinding]:
    """Yield a finding if the settings leave live migration no network, or a slow one beside a faster one."""
    if cluster.migration.excludes_all_networks and len(members(cluster)) > 1:
        yield HealthFinding(
            "no-migration-network",
            WARNING,
            "Every network is excluded from live migration",
            "No VM can live migrate, so a drain fails.",
            (of_cluster(cluster),),
            offered(cluster, "Allow all", "Allow a network for live migration.", [SetMigrationSettings(networks=())]),
            Urgency.IN_MAINTENANCE,
        )
    elif cluster.migration.networks:
        yield from _slow_network_findings(cluster)


def _slow_network_findings(cluster: Cluster) -> Iterator[HealthFinding]:
    for vm, target in _one_move_for_each_pair(cluster):
        used = migration_network(cluster, vm, target)
        if used is None:
            continue
        faster = faster_network(cluster, vm.owner, target, used)
        if faster is None:
            continue
        slow, fast = (speed_between(cluster, vm.owner, target, network) for network in (used, faster))
        request = SetMigrationSettings(networks=tuple(dict.fromkeys((faster.id, *cluster.migration.networks))))
        yield HealthFinding(
            "slow-migration-network",
            WARNING,
            f"Live migrations use {used.name} at only {format_link_speed(slow)}",
            f"{faster.name} has {format_link_speed(fast)}. Drains take longer, and busy VMs have longer blackouts.",
            (of_cluster(cluster),),
            offered(cluster, "Use it", f"Put {faster.name} first among the networks for live migration.", [request]),
            Urgency.IN_MAINTENANCE,
        )
        return


def _one_move_for_each_pair(cluster: Cluster) -> Iterator[tuple[VirtualMachine, NodeId]]:
    nodes = members(cluster)
    for source in nodes:
        vm = next(iter(cluster.vms_on(source)), None)
        if vm is not None:
            yield from ((cluster.vms[vm], target) for target in nodes if target != source)
