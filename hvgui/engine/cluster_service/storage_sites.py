"""Storage affinity: a VM that has started away from the site of its storage follows it there after a minute.

This module remembers which VMs do that and when. `upkeep.following` migrates them.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.fault_domains import storage_site
from hvgui.cluster.ids import VmId
from hvgui.cluster.machines import VmState
from hvgui.cluster.units import nanoseconds
from hvgui.engine.state import register
from hvgui.engine.state.agenda import AgendaEntry, Class

if TYPE_CHECKING:
    from hvgui.engine.state.world import World

FOLLOWS_AFTER_SECONDS = 60.0
WAITS_FOR_NODE = -1
"""No node of that site can host the VM."""


class FollowDue(AgendaEntry, frozen=True, gc=False, tag="follow-storage"):
    """The moment when a VM tries to follow its storage. Only the last one that was set counts."""

    vm: VmId
    due_ns: int

    def counts(self, world: World) -> bool:
        vm = world.cluster.vms.get(self.vm)
        return vm is not None and vm.follows_storage_ns == self.due_ns


def is_away(world: World, vm_id: VmId) -> bool:
    """Return whether a clustered VM runs in a different site from its storage, from 2016 on."""
    cluster, vm = world.cluster, world.cluster.vms[vm_id]
    if not (cluster.profile.failures.preferred_site and vm.highly_available and vm.state is VmState.RUNNING):
        return False
    site = storage_site(cluster, vm)
    return bool(site) and cluster.nodes[vm.owner].site != site


def look_at(world: World, vm: VmId) -> None:
    """Let a VM follow its storage in a minute if it has started in another site, or its disks have moved there."""
    if is_away(world, vm):
        look_later(world, vm)
    elif world.cluster.vms[vm].follows_storage_ns is not None:
        register.keep_vm(world, replace(world.cluster.vms[vm], follows_storage_ns=None))


def look_later(world: World, vm: VmId) -> None:
    """Let the VM try to follow its storage in a minute."""
    due_ns = world.now_ns + nanoseconds(FOLLOWS_AFTER_SECONDS)
    register.keep_vm(world, replace(world.cluster.vms[vm], follows_storage_ns=due_ns))
    world.agenda.add(due_ns, Class.SETTLED, FollowDue(vm, due_ns))


def node_takes_vms(world: World) -> None:
    """Retry VMs that found no node in the site of their storage, because a node accepts VMs again."""
    for vm in [vm.id for vm in world.cluster.vms.values() if vm.follows_storage_ns == WAITS_FOR_NODE]:
        look_later(world, vm)
