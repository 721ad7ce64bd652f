"""Failback: VMs return to their preferred owner when it is up again.

As in Windows ("when that node comes back online following a failover"), a node gets back only the VMs that failed over
from it, and only once. A VM that is moved on purpose, by a user or by load balancing, loses its `fails_back_to` and
stays. Failback is checked when a node joins or accepts VMs again. While a VM is still waiting to return, it is checked
again when its failback window opens or after a delay. The lab's day begins when the lab starts.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.events import Level
from hvgui.cluster.ids import NodeId
from hvgui.cluster.machines import Failback, FailoverPolicy, VirtualMachine, VmState
from hvgui.cluster.switch_lookup import loses_networks
from hvgui.cluster.units import NANOSECONDS
from hvgui.cluster.vm_settings import MoveType
from hvgui.engine import requests
from hvgui.engine.cluster_service import failover
from hvgui.engine.cluster_service.failback_looks import FailbackDue, look_in
from hvgui.engine.procedures import affinity
from hvgui.engine.state import ownership, register
from hvgui.engine.state.handlers import handles
from hvgui.requests.migration import LiveMigrate, QuickMigrate
from hvgui.requests.problems import Problem, blockers

if TYPE_CHECKING:
    from hvgui.engine.state.world import World

AGAIN_SECONDS = 60.0
"""The retry delay for VMs that couldn't return."""
_HOUR_SECONDS = 3600
_DAY_SECONDS = 24 * _HOUR_SECONDS
_PASSING = {"node-busy", "busy"}
"""Codes of temporary problems."""


@handles(FailbackDue)
def due(world: World, _entry: FailbackDue) -> None:
    """Move the VMs back that can return, by priority. The others are checked again later."""
    world.failback_ns = -1
    waits: list[float] = []
    away = [vm for vm in world.cluster.vms.values() if vm.fails_back_to is not None]
    for vm_id in [vm.id for vm in sorted(away, key=lambda one: (-one.priority, one.id))]:
        # A VM that shares a LUN with one that has just started moving is already moving too.
        vm = world.cluster.vms[vm_id]
        home = vm.fails_back_to
        if home is None or not world.cluster.nodes[home].takes_vms or home in world.missing:
            continue
        if not _belongs_to(vm, home):
            register.keep_vm(world, replace(vm, fails_back_to=None))
            continue
        seconds = seconds_to_window(vm.failover, world.now_ns)
        if seconds > 0.0:
            waits.append(seconds)
        elif vm.task is not None or vm.is_awaited or not _go(world, vm, home):
            waits.append(AGAIN_SECONDS)
    if waits:
        look_in(world, min(waits))


def _belongs_to(vm: VirtualMachine, home: NodeId) -> bool:
    """Return whether the VM prefers that node to its present one."""
    order = vm.preferred_owners
    if home not in order or vm.failover.failback is Failback.PREVENT:
        return False
    return vm.owner not in order or order.index(home) < order.index(vm.owner)


def _go(world: World, vm: VirtualMachine, home: NodeId) -> bool:
    """Move a VM back by live or quick migration.

    Returns False if it has to wait for a short time. If it is blocked for longer, it stays, so that it doesn't move
    unexpectedly hours later.
    """
    if vm.state in (VmState.OFF, VmState.SAVED):
        if failover.home_for_resting(world, vm, [node for node in world.cluster.nodes if node != home]) == home:
            ownership.give(world, replace(vm, owner=home, fails_back_to=None))
        return True
    if not affinity.can_follow(world, LiveMigrate(vm.id, home)):
        register.keep_vm(world, replace(vm, fails_back_to=None))
        text = f"{vm.name} can't fail back to {world.cluster.nodes[home].name}, its preferred owner, because an"
        text = f"{text} affinity rule keeps it together with a VM that can't migrate there"
        world.tell("failback-refused", text, Level.WARNING, vm=vm.id, node=home)
        return True
    problems: tuple[Problem, ...] = ()
    for request in ways_back(world, vm, home, is_quick=vm.move_type is MoveType.QUICK):
        problems = blockers(request.check(world.cluster))
        if any(problem.code in _PASSING for problem in problems):
            return False
        if not problems:
            text = f"{vm.name} is failing back to {world.cluster.nodes[home].name}, its preferred owner"
            world.tell("failback", text, vm=vm.id, node=home)
            requests.begin(world, request)
            return True
    register.keep_vm(world, replace(vm, fails_back_to=None))
    text = f"{vm.name} can't fail back to {world.cluster.nodes[home].name}, its preferred owner. {problems[0].message}"
    world.tell("failback-refused", text, Level.WARNING, vm=vm.id, node=home)
    return True


def ways_back(
    world: World, vm: VirtualMachine, home: NodeId, *, is_quick: bool
) -> tuple[LiveMigrate | QuickMigrate, ...]:
    """Return the ways in which a running VM can return, the preferred one first.

    If it would lose its network, only the way that is refused for that reason is returned.
    """
    live, quick = LiveMigrate(vm.id, home), QuickMigrate(vm.id, home)
    if loses_networks(world.cluster, vm, home):
        return (live,)
    return (quick,) if is_quick else (live, quick)


def seconds_to_window(policy: FailoverPolicy, now_ns: int) -> float:
    """Return how long it takes until a VM may return. 0: it may at once."""
    if policy.failback is Failback.IMMEDIATELY or policy.from_hour == policy.to_hour:
        return 0.0
    since_midnight = now_ns / NANOSECONDS % _DAY_SECONDS
    begins, ends = policy.from_hour * _HOUR_SECONDS, policy.to_hour * _HOUR_SECONDS
    inside = begins <= since_midnight < ends if begins < ends else not ends <= since_midnight < begins
    return 0.0 if inside else (begins - since_midnight) % _DAY_SECONDS
