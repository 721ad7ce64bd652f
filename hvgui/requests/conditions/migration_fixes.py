"""The fixes for the problems of a migration. One that would itself be refused isn't offered."""

from collections.abc import Iterable

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vm_settings import IntegrationService
from hvgui.cluster.rules.network.switches import lacking_switches, protected_inner_adapters, switch_named
from hvgui.cluster.values.ids import NodeId
from hvgui.requests.checks.migration.migration_networks import faster_network, migration_network
from hvgui.requests.checks.nodes.drain_checks import still_there
from hvgui.requests.conditions.condition import Fix
from hvgui.requests.core.problems import Problem
from hvgui.requests.core.request import Request
from hvgui.requests.failover.failover_policy import SetOwners
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import MoveVm, QuickMigrate
from hvgui.requests.migration.settings import SetMigrationSettings
from hvgui.requests.network.adapters import SetAdapter
from hvgui.requests.network.switches import AddSwitch
from hvgui.requests.nodes.pause_and_drain import ResumeNode
from hvgui.requests.vms.settings import SetDvdDrive, SetIntegrationServices

Migration = LiveMigrate | QuickMigrate | MoveVm


def _fix_unless_refused(cluster: Cluster, label: str, *requests: Request) -> Fix | None:
    if not requests or any(request.refusals(cluster) for request in requests):
        return None
    return Fix(label, first=requests)


def add_switch(cluster: Cluster, request: Migration, _problem: Problem) -> Fix | None:
    """Give the target the switches that it lacks, as other nodes have them."""
    additions = []
    for name in lacking_switches(cluster, cluster.vms[request.vm], request.to):
        switch = switch_named(cluster, name)
        if switch is None:
            return None
        nodes = (request.to,)
        additions.append(
            AddSwitch(name, switch.kind, switch.network, nodes, switch.team, switch.host_shares, switch.host_vlan)
        )
    return _fix_unless_refused(cluster, "Add the switch", *additions)


def unprotect(cluster: Cluster, request: Migration, problem: Problem) -> Fix | None:
    """Stop the cluster from watching adapters whose switch has no uplink."""
    if problem.code != "protected-inner-switch":
        return None
    adapters = protected_inner_adapters(cluster, cluster.vms[request.vm])
    changes = [SetAdapter(request.vm, index, protected=False) for index in adapters]
    return _fix_unless_refused(cluster, "Turn off Protected network", *changes)


def eject(cluster: Cluster, request: Migration, problem: Problem) -> Fix | None:
    """Eject a disc that the target can't open."""
    if problem.code not in ("local-dvd", "missing-iso"):
        return None
    return _fix_unless_refused(cluster, "Eject the ISO", SetDvdDrive(request.vm))


def eject_local_discs(cluster: Cluster, nodes: Iterable[NodeId]) -> Fix | None:
    """Eject the discs that tie clustered VMs to these nodes."""
    vms = [vm for node in nodes for vm in still_there(cluster, node)]
    ejections = [SetDvdDrive(vm.id) for vm in vms if vm.dvd is not None and vm.dvd.node is not None]
    return _fix_unless_refused(cluster, "Eject the ISO" if len(ejections) == 1 else "Eject the ISOs", *ejections)


def allow_target(cluster: Cluster, request: Migration, problem: Problem) -> Fix | None:
    """Resume the target, or make it a possible owner."""
    vm = cluster.vms[request.vm]
    name = cluster.nodes[request.to].name
    if problem.code == "paused":
        return _fix_unless_refused(cluster, f"Resume {name}", ResumeNode(request.to))
    # The problem can also be that of a VM which shares its LUN.
    if problem.code != "not-possible-owner" or vm.possible_owners is None or request.to in vm.possible_owners:
        return None
    owners = SetOwners(vm.id, vm.preferred_owners, (*vm.possible_owners, request.to))
    return _fix_unless_refused(cluster, f"Allow {name}", owners)


def allow_networks(cluster: Cluster, _request: Migration, problem: Problem) -> Fix | None:
    """Exclude no network from live migration."""
    if problem.code != "networks-excluded":
        return None
    return _fix_unless_refused(cluster, "Allow all networks", SetMigrationSettings(networks=()))


def use_faster_network(cluster: Cluster, request: Migration, _problem: Problem) -> Fix | None:
    """Send this one migration over the faster network."""
    if not isinstance(request, LiveMigrate):
        return None
    vm = cluster.vms[request.vm]
    used = migration_network(cluster, vm, request.to, request.network)
    if used is None:
        return None
    faster = faster_network(cluster, vm.owner, request.to, used)
    if faster is None:
        return None
    return Fix(f"Use network {faster.name}", instead=replace(request, network=faster.id))


def prepare_guest(cluster: Cluster, request: Migration, problem: Problem) -> Fix | None:
    """Turn on time synchronization, or make the MAC addresses static, which only a VM that is off allows."""
    vm = cluster.vms[request.vm]
    if problem.code == "dynamic-mac":
        dynamic = [index for index, adapter in enumerate(vm.adapters) if not adapter.static_mac]
        return _fix_unless_refused(
            cluster, "Keep the MAC address", *(SetAdapter(vm.id, index, static_mac=True) for index in dynamic)
        )
    if IntegrationService.TIME not in vm.services_off:
        return None  # It's turned on, and only the guest can start it.
    still_off = tuple(service for service in vm.services_off if service is not IntegrationService.TIME)
    return _fix_unless_refused(cluster, "Turn on time synchronization", SetIntegrationServices(vm.id, still_off))
