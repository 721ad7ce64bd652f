"""Migrates VMs away from a node whose protected network is down, and to the site of their storage.

Protected networks are checked once a minute (an estimate), so a short interruption moves nothing. VMs leave by
priority, as many at a time as the platform allows, to nodes that have all their protected networks. VMs that are still
waiting stay if the link comes back.

A VM that runs away from the site of its storage is live migrated there when its timer expires; see
`cluster_service.storage_site_timer`.
"""

from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.events import Level
from hvgui.cluster.records.vm_settings import MoveType
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.fault_domains import FaultDomain, storage_site
from hvgui.cluster.rules.network.switches import is_any_link_down, lost_networks
from hvgui.cluster.rules.versions import protects_networks
from hvgui.cluster.rules.vms.memory_surplus import (
    fits_without_surplus,
)
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.engine.automation.drain import NoMigration
from hvgui.engine.cluster_service.storage_site_timer import (
    WAITS_FOR_NODE,
    FollowDue,
    check_storage_site_later,
    is_away_from_storage,
)
from hvgui.engine.procedures import dispatch
from hvgui.engine.procedures.failover import affinity
from hvgui.engine.procedures.migration.live_migration import make_optional
from hvgui.engine.state import record_updates
from hvgui.engine.state.agenda import handles
from hvgui.engine.state.event_details import about_networks, about_places
from hvgui.requests.checks.migration.migration_checks import free_places
from hvgui.requests.core.problems import are_temporary, vm_names
from hvgui.requests.failover_rules.order import candidates, hosts_anti_affined
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import MoveVm, QuickMigrate

if TYPE_CHECKING:
    from hvgui.engine.state.world import World

_REQUEST_OF_MOVE_TYPE: dict[MoveType, type[LiveMigrate | QuickMigrate | MoveVm]] = {
    MoveType.LIVE: LiveMigrate,
    MoveType.QUICK: QuickMigrate,
}
"""The other move types stop the VM."""

NETWORK_CHECK_SECONDS = 60
"""How often protected networks are checked. An estimate."""


# Protected networks


def tick(world: World) -> None:
    """At every full minute, find the VMs that have lost a protected network. `move_disconnected_vms` moves them."""
    cluster = world.cluster
    if world.guests.tick % NETWORK_CHECK_SECONDS or not protects_networks(cluster.profile):
        return
    newly_unplugged = world.unplugged_nodes
    world.unplugged_nodes = {}
    if is_any_link_down(cluster):
        for node in sorted({link.node for link in cluster.links.values() if not link.up}):
            _queue_disconnected_vms(world, node, is_new=node in newly_unplugged)


def next_due(world: World, latest: int) -> int:
    """Return the next second, up to `latest`, in which a check may find a protected network that is down."""
    minute = world.next_multiple(NETWORK_CHECK_SECONDS)
    if minute >= latest or not protects_networks(world.cluster.profile):
        return latest
    if world.unplugged_nodes or is_any_link_down(world.cluster):
        return minute
    return latest


def _queue_disconnected_vms(world: World, node: NodeId, *, is_new: bool) -> None:
    """Queue a node's disconnected VMs that another node can host. Only the first check after a failure reports it."""
    vms = world.cluster.vms_owned_by(node)
    disconnected = [vm for vm in vms if _is_disconnected(world, vm)]
    leaving = [vm for vm in disconnected if _connected_nodes(world, vm)]
    if leaving:
        leaving.sort(key=lambda vm: (-vm.priority, vm.id))
        world.disconnected_vms.update(dict.fromkeys(vm.id for vm in leaving))
        world.pending.capacity_freed(node)  # so that `run` starts the moves
    if is_new and disconnected:
        _log_lost_network(world, node, disconnected, [vm.id for vm in disconnected if vm not in leaving])


def _log_lost_network(world: World, node: NodeId, vms: list[VirtualMachine], staying: list[VmId]) -> None:
    cluster = world.cluster
    network = cluster.networks[lost_networks(cluster, vms[0], node)[0]]
    names = vm_names(cluster, [vm.id for vm in vms])
    text = f"The protected network {network.name} of {names} is down on {cluster.nodes[node].name}."
    if staying:
        text += f" No other node with that network can host {vm_names(cluster, staying)}."
    world.log_event("protected-network-lost", text, Level.ERROR, node=node, details=about_networks(network.id))


def _is_disconnected(world: World, vm: VirtualMachine) -> bool:
    """Return whether a VM has lost a protected network on a member node and isn't already being moved."""
    node = vm.owner
    if not world.cluster.nodes[node].is_up or node in world.silent_nodes or node in world.drains:
        return False
    return vm.is_running and vm.task is None and bool(lost_networks(world.cluster, vm, node))


def _connected_nodes(world: World, vm: VirtualMachine) -> set[NodeId]:
    """Return the nodes that have the VM's networks and the memory for it."""
    cluster = world.cluster
    nodes = (node.id for node in cluster.open_nodes if node.id not in world.silent_nodes)
    with_memory = (node for node in nodes if fits_without_surplus(cluster, vm, node))
    return {node for node in with_memory if not lost_networks(cluster, vm, node)}


def move_disconnected_vms(world: World) -> None:
    """Move the queued VMs whose turn it is. One that no node accepts leaves the queue until the next check."""
    cluster = world.cluster
    with_slot = _nodes_with_slot(cluster)
    for vm_id in list(world.disconnected_vms):
        vm = cluster.vms.get(vm_id)
        if vm is not None and _is_disconnected(world, vm):
            if vm.owner not in with_slot:
                continue
            targets = _connected_nodes(world, vm)
            if _move_to_network(world, vm, targets & with_slot):
                with_slot = _nodes_with_slot(cluster)
            elif targets - with_slot:
                continue  # A node that is busy now may accept it later.
        del world.disconnected_vms[vm_id]


def _nodes_with_slot(cluster: Cluster) -> set[NodeId]:
    """Return the nodes that can run another live migration."""
    return {node for node in cluster.nodes if free_places(cluster, node) > 0}


def _move_to_network(world: World, vm: VirtualMachine, targets: set[NodeId]) -> bool:
    """Begin to move a VM to the best of these nodes. Returns whether one can host it."""
    if not targets:
        return False
    cluster = world.cluster
    migration_type = _REQUEST_OF_MOVE_TYPE.get(vm.move_type, MoveVm)
    for node in _best_first(cluster, vm, targets):
        request = migration_type(vm.id, node)
        if not request.obstacles(cluster) and affinity.can_follow(world, LiveMigrate(vm.id, node)):
            text = f"{vm.name} is being moved to {cluster.nodes[node].name} because its protected network is down"
            world.log_event("protected-network-move", text, Level.WARNING, vm=vm.id, node=node)
            dispatch.begin(world, request)
            return True
    return False


def _best_first(cluster: Cluster, vm: VirtualMachine, targets: set[NodeId]) -> list[NodeId]:
    """Return nodes in the order of a failover, but those with a VM of the same anti-affinity class last."""
    nodes = [node for node in candidates(cluster, (vm,)) if node in targets]
    return sorted(nodes, key=lambda node: hosts_anti_affined(cluster, vm, node))


# The site of a VM's storage


@handles(FollowDue)
def move_to_storage_site(world: World, entry: FollowDue) -> None:
    """Migrate the VM if a node of that site can host it. Otherwise it stays until one accepts VMs again."""
    vm = world.cluster.vms[entry.vm]
    if not is_away_from_storage(world, vm.id):
        record_updates.keep_vm(world, replace(vm, follows_storage_ns=None))
        return
    site = storage_site(world.cluster, vm)
    choice = _choose_migration(world, vm, site)
    if choice is NoMigration.CANT_LEAVE:
        record_updates.keep_vm(world, replace(vm, follows_storage_ns=WAITS_FOR_NODE))
        return
    if choice is not NoMigration.WAIT:
        text = f"{vm.name} is being moved to {world.cluster.nodes[choice.to].name} because its storage is in {site}"
        world.log_event(
            "follows-storage", text, vm=vm.id, node=choice.to, details=about_places(world.cluster, FaultDomain(site))
        )
        make_optional(world, dispatch.begin(world, choice))
    # Always check again, because the migration may fail.
    check_storage_site_later(world, vm.id)


def _choose_migration(world: World, vm: VirtualMachine, site: str) -> LiveMigrate | NoMigration:
    """Return the migration to the best node of a site, or why there is none. Affinity rules are never broken."""
    cluster = world.cluster
    can_wait = vm.task is not None
    for node in _best_first(cluster, vm, {node.id for node in cluster.nodes.values() if node.site == site}):
        request = LiveMigrate(vm.id, node, queue=True)
        problems = request.obstacles(cluster)
        if problems:
            can_wait = can_wait or are_temporary(problems)
        elif affinity.can_follow(world, request):
            return request
    return NoMigration.WAIT if can_wait else NoMigration.CANT_LEAVE
