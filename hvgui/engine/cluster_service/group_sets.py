"""The start order after a failure: VMs of a group set wait for the sets before it.

Nothing reports when a set has started. It's noticed when a waiting VM is checked, once a second. Each such check
therefore changes the world: it notes since when the set is ready (`world.sets_since`), where its delay begins.
"""

from functools import cached_property
from typing import TYPE_CHECKING

from hvgui.cluster.records.failover import GroupSet, StartupSetting
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import nanoseconds
from hvgui.engine.state.agenda import AgendaEntry, Class, handles

if TYPE_CHECKING:
    from hvgui.engine.state.world import World

_CHECK_SECONDS = 1.0
_NOT_YET = -1
"""In `world.sets_since`, in place of a time: the set hasn't started, so its delay hasn't begun."""
_STARTING = (VmState.STARTING, VmState.RESTORING)


class StartOrder:
    """Determines which failed VMs have to wait for other sets, in one pass over all of them.

    Each set is examined once, however many VMs wait for it.
    """

    def __init__(self, world: World) -> None:
        self._world = world
        self._lets_start: dict[str, bool] = {}
        self._turns: dict[str, int] = {}

    @cached_property
    def _set_of(self) -> dict[VmId, GroupSet]:
        return {vm: group_set for group_set in self._world.cluster.group_sets.sets for vm in group_set.vms}

    def turn(self, vm: VmId) -> int:
        """Return the length of the chain of sets with failed VMs that start before a VM's set.

        Those sets are examined first, because only then is it known which of their VMs can't be placed.
        """
        group_set = self._set_of.get(vm)
        return 0 if group_set is None else self._turn_of(group_set)

    def _turn_of(self, group_set: GroupSet) -> int:
        if group_set.name not in self._turns:
            self._turns[group_set.name] = 0  # Ends the recursion if sets wait for each other in a circle.
            before = self._world.cluster.group_sets.before_set(group_set)
            failed = (earlier for earlier in before if any(vm in self._world.failed_vms for vm in earlier.vms))
            self._turns[group_set.name] = max((1 + self._turn_of(earlier) for earlier in failed), default=0)
        return self._turns[group_set.name]

    def waits_for(self, vm: VirtualMachine) -> str:
        """Return what a failed VM is waiting for, as a sentence, and schedule its next check. Empty: it can start."""
        awaited = self.awaited_set(vm.id)
        if awaited is None:
            return ""
        check_soon(self._world)
        return f"{vm.name} waits until set {awaited.name} has started."

    def awaited_set(self, vm: VmId) -> GroupSet | None:
        """Return the first set before that of a VM which hasn't started. None: the VM can start."""
        group_set = self._set_of.get(vm)
        if group_set is None:
            return None
        before = self._world.cluster.group_sets.before_set(group_set)
        return next((earlier for earlier in before if not self._lets_others_start(earlier)), None)

    def _lets_others_start(self, group_set: GroupSet) -> bool:
        if group_set.name not in self._lets_start:
            self._lets_start[group_set.name] = _check_started(self._world, group_set)
        return self._lets_start[group_set.name]


def check_soon(world: World) -> None:
    """Schedule another check of the waiting VMs. One check covers all of them."""
    if world.sets_check_ns <= world.now_ns:
        world.sets_check_ns = world.now_ns + nanoseconds(_CHECK_SECONDS)
        world.agenda.add(world.sets_check_ns, Class.NODE, GroupSetDue(world.sets_check_ns))


def holds_up(world: World, vm: VirtualMachine) -> bool:
    """Return whether a VM must wait for earlier sets even when a user starts it."""
    if not vm.highly_available:
        return False
    return not all(_check_started(world, earlier) for earlier in world.cluster.group_sets.before(vm.id))


def _check_started(world: World, group_set: GroupSet) -> bool:
    """Note since when a set is ready, and return whether its delay has passed. VMs without a node don't count."""
    vms = [world.cluster.vms[vm] for vm in group_set.vms if vm in world.cluster.vms]
    wanted = [vm for vm in vms if vm.state.holds_memory or _is_to_start(world, vm)]
    # A VM that has been paused since then still counts as online for the cluster.
    running = sum(vm.state.holds_memory and vm.state not in _STARTING for vm in wanted)
    begun = sum(vm.state.holds_memory for vm in wanted)
    ready = begun if group_set.startup is StartupSetting.DELAY else running
    if ready < min(group_set.startup_count or len(wanted), len(wanted)):
        world.sets_since[group_set.name] = _NOT_YET
        return False
    since_ns = world.sets_since.get(group_set.name)
    if since_ns is None and running == len(wanted):
        return True  # It has been running all along, so its delay is long over.
    if since_ns is None or since_ns == _NOT_YET:
        since_ns = world.sets_since[group_set.name] = world.now_ns
    return world.now_ns >= since_ns + nanoseconds(group_set.startup_delay_seconds)


def _is_to_start(world: World, vm: VirtualMachine) -> bool:
    """Return whether a VM is about to start, after a failure or on request."""
    task = None if vm.task is None else world.cluster.tasks[vm.task]
    return (vm.is_awaited and not _finds_no_node(world, vm)) or (task is not None and task.is_start)


def _finds_no_node(world: World, vm: VirtualMachine) -> bool:
    """Return whether no node can host a VM. Later sets don't wait for such a VM."""
    return vm.id in world.without_host and vm.task is None


class GroupSetDue(AgendaEntry, frozen=True, gc=False, tag="group-set"):
    """Time to check the waiting VMs again."""

    at_ns: int

    def counts(self, world: World) -> bool:
        return world.sets_check_ns == self.at_ns


@handles(GroupSetDue)
def _check_waiting_vms(world: World, _entry: GroupSetDue) -> None:
    world.retry_failed_vms()
    in_turn = sorted(task for task, procedure in world.procedures.items() if procedure.waits_in_turn)
    if in_turn:
        check_soon(world)
        order = StartOrder(world)
        for task in in_turn:
            if order.awaited_set(world.procedures[task].vm) is None:
                world.procedures[task].turn_to_start(world)
    elif not world.failed_vms:
        world.sets_since = {}
