"""The timer after which a VM follows its storage to another site: a minute after it has started away from it.

The VM's record has the time, in `follows_storage_ns`. `automation.automatic_moves` handles the timer and migrates it.
"""

from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.records.vms import VmState
from hvgui.cluster.rules.fault_domains import storage_site
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import nanoseconds
from hvgui.engine.state import record_updates
from hvgui.engine.state.agenda import AgendaEntry, Class

if TYPE_CHECKING:
    from hvgui.engine.state.world import World

FOLLOWS_AFTER_SECONDS = 60.0
"""How long a VM runs away from its storage before it follows. An estimate."""
WAITS_FOR_NODE = -1
"""In place of a time: no node of that site can host the VM, so it has no timer until one accepts VMs again."""


class FollowDue(AgendaEntry, frozen=True, gc=False, tag="follow-storage"):
    """Timer for moving a VM to the site of its storage. Only the latest timer applies."""

    vm: VmId
    due_ns: int

    def counts(self, world: World) -> bool:
        vm = world.cluster.vms.get(self.vm)
        return vm is not None and vm.follows_storage_ns == self.due_ns


def is_away_from_storage(world: World, vm_id: VmId) -> bool:
    """Return whether a clustered VM runs in a different site from its storage, from 2016 on."""
    cluster = world.cluster
    vm = world.cluster.vms[vm_id]
    if not (cluster.profile.failures.preferred_site and vm.highly_available and vm.state is VmState.RUNNING):
        return False
    site = storage_site(cluster, vm)
    return bool(site) and cluster.nodes[vm.owner].site != site


def check_storage_site(world: World, vm: VmId) -> None:
    """Set a VM's timer if it's away from its storage, and otherwise clear it."""
    if is_away_from_storage(world, vm):
        check_storage_site_later(world, vm)
    elif world.cluster.vms[vm].follows_storage_ns is not None:
        record_updates.keep_vm(world, replace(world.cluster.vms[vm], follows_storage_ns=None))


def check_storage_site_later(world: World, vm: VmId) -> None:
    """Set a VM's timer to a minute from now."""
    due_ns = world.now_ns + nanoseconds(FOLLOWS_AFTER_SECONDS)
    record_updates.keep_vm(world, replace(world.cluster.vms[vm], follows_storage_ns=due_ns))
    world.agenda.add(due_ns, Class.SETTLED, FollowDue(vm, due_ns))


def retry_waiting_vms(world: World) -> None:
    """Set the timers of the VMs that found no node in the site of their storage, because a node accepts VMs again."""
    waiting = [vm.id for vm in world.cluster.vms.values() if vm.follows_storage_ns == WAITS_FOR_NODE]
    for vm in waiting:
        check_storage_site_later(world, vm)
