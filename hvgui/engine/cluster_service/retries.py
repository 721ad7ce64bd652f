"""The limit on failovers: a VM that has failed over too often within its period is left failed, and retried later.

A VM's record lists the times of its failovers. Each of them is taken out again when the period has passed.
"""

from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.records.events import Level
from hvgui.cluster.records.failover import HOUR_SECONDS
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.names import plural
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.engine.state import record_updates
from hvgui.engine.state.agenda import AgendaEntry, Class, handles
from hvgui.requests.failover_rules.limits import allowed_failovers, has_no_failover_left

if TYPE_CHECKING:
    from hvgui.engine.state.world import World

RETRY_SECONDS = HOUR_SECONDS
"""The delay before a failed group is retried (Windows: `RetryPeriodOnFailure`, one hour by default)."""


# Counting failovers


class FailoverExpires(AgendaEntry, frozen=True, gc=False, tag="failover-expires"):
    """Timer for taking a failover out of a VM's record. Verdicts have no clock, so they count all that are in there."""

    vm: VmId
    failed_over_ns: int

    def counts(self, world: World) -> bool:
        vm = world.cluster.vms.get(self.vm)
        return vm is not None and self.failed_over_ns in vm.failed_over_ns


def has_reached_limit(world: World, vm: VirtualMachine, target: NodeId) -> bool:
    """Return whether a restart on a node would be one failover too many."""
    return _is_failover(vm, target) and not may_fail_over(world, vm)


def may_fail_over(world: World, vm: VirtualMachine) -> bool:
    """Return whether a VM's limit allows another failover."""
    # The timer of an expired failover may be due later in this instant.
    if vm.failed_over_ns:
        vm = _without_expired_failovers(world, vm)
    return not has_no_failover_left(world.cluster, vm)


def count_failover(world: World, vm: VirtualMachine, target: NodeId) -> None:
    """Count a restart on a node against the VM's limit, if it's a failover."""
    if _is_failover(vm, target):
        recent = _without_expired_failovers(world, vm).failed_over_ns
        world.cluster.put_alike(replace(vm, failed_over_ns=(*recent, world.now_ns)))
        expire_failovers_later(world, vm.id)


def _is_failover(vm: VirtualMachine, target: NodeId) -> bool:
    return vm.highly_available and target != vm.owner


def expire_failovers_later(world: World, vm_id: VmId) -> None:
    """Plan the end of the period for each failover of a VM. A timer that is early or twice does no harm."""
    vm = world.cluster.vms[vm_id]
    for time_ns in vm.failed_over_ns:
        world.agenda.add(max(world.now_ns, time_ns + _period_ns(vm)), Class.NODE, FailoverExpires(vm_id, time_ns))


def add_missing_expiries(world: World) -> None:
    """Plan the ends of periods in a world that has no timers for them, such as a new one."""
    timed = {entry.vm for *_, entry in world.agenda.heap if isinstance(entry, FailoverExpires)}
    for vm in world.cluster.vms.values():
        if vm.failed_over_ns and vm.id not in timed:
            expire_failovers_later(world, vm.id)


@handles(FailoverExpires)
def _expire_failovers(world: World, entry: FailoverExpires) -> None:
    world.cluster.put_alike(_without_expired_failovers(world, world.cluster.vms[entry.vm]))


def _without_expired_failovers(world: World, vm: VirtualMachine) -> VirtualMachine:
    since_ns = world.now_ns - _period_ns(vm)
    return replace(vm, failed_over_ns=tuple(time_ns for time_ns in vm.failed_over_ns if time_ns > since_ns))


def _period_ns(vm: VirtualMachine) -> int:
    return round(vm.failover.period_hours * HOUR_SECONDS * NANOSECONDS)


# Leaving a VM failed, and trying again


class RetryDue(AgendaEntry, frozen=True, gc=False, tag="retry"):
    """Timer for restarting a failed group. It is ignored if the group has changed since."""

    vm: VmId
    since_ns: int

    def counts(self, world: World) -> bool:
        vm = world.cluster.vms.get(self.vm)
        return vm is not None and vm.is_failed and vm.failed_ns == self.since_ns


def leave_failed(world: World, vm: VirtualMachine) -> None:
    """Give up on a VM that has reached its limit, until it's retried or a user starts it."""
    limit = allowed_failovers(world.cluster, vm)
    how_often = f"{plural(limit, 'once', f'{limit} times')} in {vm.failover.period_hours:g} hours"
    why = f"{vm.name} has failed over {how_often}, which is the maximum. It is left in the failed state."
    failed = replace(_without_expired_failovers(world, vm), is_failed=True, pending=why, failed_ns=world.now_ns)
    record_updates.keep_vm(world, failed)
    retry_later(world, failed)
    world.log_event("group-failed", why, Level.ERROR, vm=vm.id, node=vm.owner)


def retry_later(world: World, vm: VirtualMachine) -> None:
    """Plan the next attempt for a VM that was left failed. Without its cause, the lab would let any attempt succeed."""
    if vm.has_unknown_fault:
        return
    due_ns = vm.failed_ns + round(RETRY_SECONDS * NANOSECONDS)
    world.agenda.add(due_ns, Class.NODE, RetryDue(vm.id, vm.failed_ns))


@handles(RetryDue)
def retry(world: World, entry: RetryDue) -> None:
    """Let `failover` place a VM that has been left failed long enough."""
    vm = replace(world.cluster.vms[entry.vm], is_failed=False, pending="")
    record_updates.keep_vm(world, vm)
    world.failed_vms[vm.id] = None
    world.pending.placement_changed()
    text = f"The cluster is trying to start {vm.name} again, one hour after it failed"
    world.log_event("group-retried", text, vm=vm.id, node=vm.owner)
