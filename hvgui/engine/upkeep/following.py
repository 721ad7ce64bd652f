"""Migrates VMs to the site of their storage if they have started in another one."""

from __future__ import annotations

from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.fault_domains import storage_site
from hvgui.cluster.machines import VirtualMachine
from hvgui.engine import requests
from hvgui.engine.cluster_service.storage_sites import WAITS_FOR_NODE, FollowDue, is_away, look_later
from hvgui.engine.procedures import affinity
from hvgui.engine.procedures.live import make_optional
from hvgui.engine.state import register
from hvgui.engine.state.handlers import handles
from hvgui.requests.migration import LiveMigrate
from hvgui.requests.placement import candidates, hosts_anti_affined
from hvgui.requests.problems import blockers

if TYPE_CHECKING:
    from hvgui.engine.state.world import World

_PASSING = {"node-busy", "busy"}
"""Codes of temporary problems."""


@handles(FollowDue)
def due(world: World, entry: FollowDue) -> None:
    """Migrate the VM if a node of that site can host it. Otherwise it stays until one accepts VMs again."""
    vm = world.cluster.vms[entry.vm]
    if not is_away(world, vm.id):
        register.keep_vm(world, replace(vm, follows_storage_ns=None))
        return
    request, is_passing = _way(world, vm)
    if request is None and not is_passing:
        register.keep_vm(world, replace(vm, follows_storage_ns=WAITS_FOR_NODE))
        return
    if request is not None:
        site, node = storage_site(world.cluster, vm), world.cluster.nodes[request.to].name
        text = f"{vm.name} is being moved to {node} because its storage is in {site}"
        world.tell("follows-storage", text, vm=vm.id, node=request.to)
        make_optional(world, requests.begin(world, request))
    # Always check again, because the migration may fail.
    look_later(world, vm.id)


def _way(world: World, vm: VirtualMachine) -> tuple[LiveMigrate | None, bool]:
    """Return the migration to the best node of the site, or whether one might be possible soon.

    Affinity rules take precedence and are never broken.
    """
    cluster = world.cluster
    site, is_passing = storage_site(cluster, vm), vm.task is not None
    nodes = [node for node in candidates(cluster, (vm,)) if cluster.nodes[node].site == site]
    for node in sorted(nodes, key=lambda node: hosts_anti_affined(cluster, vm, node)):
        request = LiveMigrate(vm.id, node, queue=True)
        problems = blockers(request.check(cluster))
        if not problems and not affinity.can_follow(world, request):
            continue
        if not problems:
            return request, False
        is_passing = is_passing or all(problem.code in _PASSING for problem in problems)
    return None, is_passing
