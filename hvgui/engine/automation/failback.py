"""Failback: VMs return to their preferred owner when it is up again, or to a drained node when it is resumed.

As in Windows ("when that node comes back online following a failover"), a node gets back only the VMs that failed over
from it, and only once. A VM that is moved on purpose, by a user or by load balancing, loses its `fails_back_to` and
stays. Failback is checked when a node joins or accepts VMs again. While a VM is still waiting to return, it is checked
again when its failback window opens or after a delay. The lab's day begins when the lab starts.

After a drain, VMs return by priority, by the same method that they left with, as many at a time as the platform allows.
Each is tried once: one that can't return stays where it is, and an event says why.
"""

from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.records.events import Level
from hvgui.cluster.records.tasks import TaskState
from hvgui.cluster.records.vm_settings import MoveType
from hvgui.cluster.records.vms import Failback, FailoverPolicy, VirtualMachine, VmState
from hvgui.cluster.rules.network.switches import loses_networks
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.engine.cluster_service import offline_vms
from hvgui.engine.cluster_service.failback_timer import FailbackDue, check_failback_in
from hvgui.engine.procedures import dispatch
from hvgui.engine.procedures.failover import affinity
from hvgui.engine.state import operations, record_updates
from hvgui.engine.state.agenda import handles
from hvgui.engine.state.in_progress import Return
from hvgui.requests.checks.migration.migration_checks import free_places, neighbours
from hvgui.requests.core.problems import TEMPORARY_CODES, vm_names
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import MoveVm, QuickMigrate
lazy from hvgui.requests.checks.nodes.drain_checks import is_saved_by_drains
lazy from hvgui.requests.checks.nodes.maintenance_checks import is_protected

if TYPE_CHECKING:
    from hvgui.engine.state.world import World

RETRY_SECONDS = 60.0
"""The delay before a VM that was busy, or whose node was, is tried again. An estimate."""
_HOUR_SECONDS = 3600
_DAY_SECONDS = 24 * _HOUR_SECONDS


# After a failover


@handles(FailbackDue)
def fail_back_vms(world: World, _entry: FailbackDue) -> None:
    """Fail back the VMs that can return, in priority order. The timer is set again for those that have to wait."""
    world.failback_ns = -1
    away = [vm for vm in world.cluster.vms.values() if vm.fails_back_to is not None]
    away.sort(key=lambda vm: (-vm.priority, vm.id))
    delays = []
    for vm in away:
        # Its record has changed if it shares a LUN with a VM that has just started moving.
        seconds = _try_failback(world, world.cluster.vms[vm.id])
        if seconds is not None:
            delays.append(seconds)
    if delays:
        check_failback_in(world, min(delays))


def _try_failback(world: World, vm: VirtualMachine) -> float | None:
    """Begin a VM's failback if it's time. Returns the seconds until the next attempt, if it needs a timer."""
    home = vm.fails_back_to
    if home is None or not _accepts_vms(world, home):
        return None  # The timer is set when the node accepts VMs again.
    if not _prefers(vm, home):
        record_updates.keep_vm(world, replace(vm, fails_back_to=None))
        return None
    seconds = seconds_to_window(vm.failover, world.now_ns)
    if seconds > 0.0:
        return seconds
    if vm.task is not None or vm.is_awaited:
        return RETRY_SECONDS
    if vm.state in (VmState.OFF, VmState.SAVED):
        _return_offline_vm(world, vm, home)
        return None
    return _migrate_to_preferred_owner(world, vm, home)


def _prefers(vm: VirtualMachine, home: NodeId) -> bool:
    """Return whether a VM's settings still send it from its present node to that one."""
    preferred = vm.preferred_owners
    if home not in preferred or vm.failover.failback is Failback.PREVENT:
        return False
    return vm.owner not in preferred or preferred.index(home) < preferred.index(vm.owner)


def seconds_to_window(policy: FailoverPolicy, now_ns: int) -> float:
    """Return the seconds until the VM's failback window opens, or 0 if it's open."""
    if policy.failback is Failback.IMMEDIATELY or policy.from_hour == policy.to_hour:
        return 0.0
    time_of_day = now_ns / NANOSECONDS % _DAY_SECONDS
    opens = policy.from_hour * _HOUR_SECONDS
    closes = policy.to_hour * _HOUR_SECONDS
    is_open = opens <= time_of_day < closes
    if closes < opens:  # It spans midnight.
        is_open = time_of_day >= opens or time_of_day < closes
    return 0.0 if is_open else (opens - time_of_day) % _DAY_SECONDS


def _migrate_to_preferred_owner(world: World, vm: VirtualMachine, home: NodeId) -> float | None:
    """Begin to migrate a running VM back. Returns the seconds until the next attempt, if it only has to wait."""
    destination = f"{world.cluster.nodes[home].name}, its preferred owner"
    if not affinity.can_follow(world, LiveMigrate(vm.id, home)):
        why = "an affinity rule keeps it together with a VM that can't migrate there"
        _give_up(world, vm, home, f"{vm.name} can't fail back to {destination}, because {why}")
        return None
    for request in migrations_back(world, vm, home, is_quick=vm.move_type is MoveType.QUICK):
        problems = request.obstacles(world.cluster)
        if not problems:
            world.log_event("failback", f"{vm.name} is failing back to {destination}", vm=vm.id, node=home)
            dispatch.begin(world, request)
            return None
        if any(problem.code in TEMPORARY_CODES for problem in problems):
            return RETRY_SECONDS
    _give_up(world, vm, home, f"{vm.name} can't fail back to {destination}. {problems[0].message}")
    return None


def _give_up(world: World, vm: VirtualMachine, home: NodeId, text: str) -> None:
    """Leave a VM where it is for good, so that it doesn't move unexpectedly hours later."""
    record_updates.keep_vm(world, replace(vm, fails_back_to=None))
    world.log_event("failback-refused", text, Level.WARNING, vm=vm.id, node=home)


# After a drain


def return_drained_vms(world: World) -> None:
    """Move the next VMs back to each resumed node, and end the returns for which nothing is left to do."""
    for home, returning in sorted(world.returns.items()):
        if home not in world.cluster.nodes or not _accepts_vms(world, home):
            _end_return(world, home, returning)
            continue
        waiting = []
        has_slot = free_places(world.cluster, home) > 0
        for vm in returning.waiting:
            if not has_slot and _needs_slot(world.cluster.vms.get(vm), home):
                waiting.append(vm)
            elif _try_return(world, vm, home):
                has_slot = free_places(world.cluster, home) > 0
            else:
                waiting.append(vm)
        world.returns[home] = replace(returning, waiting=tuple(waiting))
        if not waiting and not any(_is_migrating(world, vm) for vm in returning.vms):
            _end_return(world, home, returning)


def _needs_slot(vm: VirtualMachine | None, home: NodeId) -> bool:
    """Return whether a VM surely can't return without a slot for a migration. That is quicker than trying it."""
    if vm is None or vm.state is not VmState.RUNNING or vm.starts_again:
        return False
    return vm.owner != home and vm.highly_available


def _try_return(world: World, vm_id: VmId, home: NodeId) -> bool:
    """Give a drained VM its one attempt to return. Returns False if it first has to wait for migrations to end."""
    cluster = world.cluster
    if _is_migrating(world, vm_id):
        return False
    vm = cluster.vms.get(vm_id)
    if vm is None or vm.owner == home or vm.is_awaited or not vm.highly_available:
        return True
    if vm.state in (VmState.OFF, VmState.SAVED) and vm.task is None:
        # If it shares a LUN with VMs that run, it moves with them.
        if not any(other.state.holds_memory or other.task is not None for other in neighbours(cluster, vm)):
            _return_offline_vm(world, vm, home)
        return True
    if min(free_places(cluster, home), free_places(cluster, vm.owner)) <= 0:
        return False
    _migrate_to_resumed_node(world, vm, home)
    return True


def _migrate_to_resumed_node(world: World, vm: VirtualMachine, home: NodeId) -> None:
    cluster = world.cluster
    why = "An affinity rule keeps it together with a VM that can't migrate there."
    if affinity.can_follow(world, LiveMigrate(vm.id, home)):
        for request in migrations_back(world, vm, home, is_quick=is_saved_by_drains(cluster, vm)):
            problems = request.obstacles(cluster)
            if not problems:
                dispatch.begin(world, request)
                return
            why = problems[0].message
    text = f"{vm.name} can't fail back to {cluster.nodes[home].name}. {why}"
    world.log_event("failback-refused", text, Level.WARNING, vm=vm.id, node=home)


def _is_migrating(world: World, vm_id: VmId) -> bool:
    vm = world.cluster.vms.get(vm_id)
    task = None if vm is None or vm.task is None else world.cluster.tasks[vm.task]
    return task is not None and task.kind.is_migration and task.state is TaskState.RUNNING


def _end_return(world: World, home: NodeId, returning: Return) -> None:
    """Report which VMs are back on a resumed node. Its operation has failed unless all of them are."""
    del world.returns[home]
    cluster = world.cluster
    if home not in cluster.nodes:
        return
    vms = [cluster.vms[vm] for vm in returning.vms if vm in cluster.vms]
    back = [vm.id for vm in vms if vm.owner == home]
    away = [vm.id for vm in vms if vm.owner != home]
    text = f"{cluster.nodes[home].name} was resumed."
    if back:
        text += f" {vm_names(cluster, back)} failed back to it."
    if away:
        text += f" {vm_names(cluster, away)} stayed on other nodes."
    level = Level.WARNING if away else Level.INFORMATION
    world.log_event("failed-back", text, level, node=home)
    state = TaskState.FAILED if away else TaskState.SUCCEEDED
    operations.end_on_node(world, "resume-node", home, state, text)


# For both


def migrations_back(
    world: World, vm: VirtualMachine, home: NodeId, *, is_quick: bool
) -> tuple[LiveMigrate | QuickMigrate | MoveVm, ...]:
    """Return the requests with which a running VM may fail back, in order of preference."""
    live = LiveMigrate(vm.id, home)
    quick = QuickMigrate(vm.id, home)
    # Only a live migration is refused if the VM would lose its network, and only it doesn't interrupt a protected VM.
    if loses_networks(world.cluster, vm, home) or is_protected(world.cluster, vm):
        return (live,)
    if vm.move_type.stops_vm:
        return (MoveVm(vm.id, home),)
    return (quick,) if is_quick else (live, quick)


def _return_offline_vm(world: World, vm: VirtualMachine, home: NodeId) -> None:
    if offline_vms.can_move_to(world, vm, home):
        record_updates.change_owner(world, replace(vm, owner=home, fails_back_to=None))


def _accepts_vms(world: World, node: NodeId) -> bool:
    return world.cluster.nodes[node].takes_vms and node not in world.silent_nodes
