"""Adds, changes and removes affinity rules, and moves the VMs together that a rule keeps together."""

from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.records.events import Level
from hvgui.cluster.records.failover import AffinityRule
from hvgui.cluster.values.ids import TaskId, VmId
from hvgui.engine.procedures.migration.live_migration import make_optional
from hvgui.engine.state.agenda import HANDLERS, handles
from hvgui.engine.state.procedure import keep
from hvgui.requests.checks.migration.host_rules import affinity_companions
from hvgui.requests.failover.affinity import AddAffinityRule, RemoveAffinityRule, SetAffinityRule, SetAntiAffinity
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import MoveVm, QuickMigrate
lazy from hvgui.requests.checks.nodes.maintenance_checks import is_protected

if TYPE_CHECKING:
    from hvgui.engine.state.world import World


def move_companions(world: World, request: LiveMigrate | QuickMigrate | MoveVm, task: TaskId) -> None:
    """Move the VMs that must stay together with a VM that has started moving, unless rules are to be ignored."""
    if not world.cluster.affinity.rules:
        return
    if request.ignore_affinity_rules:
        procedure = world.procedures.get(task)
        if procedure is not None:
            keep(world, replace(procedure, ignores_rules=True))
        return
    for other in _companions(world, request):
        _move_companion(world, other, request)


def can_follow(world: World, request: LiveMigrate) -> bool:
    """Return whether the VMs that must stay with a VM can be live migrated too, so that no rule is broken."""
    if not world.cluster.affinity.rules:
        return True
    others = (LiveMigrate(other, request.to, queue=True) for other in _companions(world, request))
    return not any(move.obstacles(world.cluster) for move in others)


def _companions(world: World, request: LiveMigrate | QuickMigrate | MoveVm) -> list[VmId]:
    return affinity_companions(world.cluster, world.cluster.vms[request.vm], request.to)


def _move_companion(world: World, other: VmId, request: LiveMigrate | QuickMigrate | MoveVm) -> None:
    """Move a VM by live migration if possible, and otherwise by quick migration."""
    vm = world.cluster.vms[other]
    if vm.task is not None:
        return  # Another VM has taken it along in the meantime.
    live = LiveMigrate(other, request.to, queue=True)
    problems = live.obstacles(world.cluster)
    if not problems:
        task: TaskId = HANDLERS[LiveMigrate](world, live)
        make_optional(world, task)
        move_companions(world, live, task)
        return
    quick = QuickMigrate(other, request.to)
    if not is_protected(world.cluster, vm) and not quick.obstacles(world.cluster):
        move_companions(world, quick, HANDLERS[QuickMigrate](world, quick))
        return
    text = f"{vm.name} stays on {world.cluster.nodes[vm.owner].name}, although an affinity rule keeps it together with"
    text = f"{text} {world.cluster.vms[request.vm].name}. {problems[0].message}"
    world.log_event("affinity-broken", text, Level.WARNING, vm=vm.id, node=vm.owner)


@handles(AddAffinityRule)
def _add_rule(world: World, request: AddAffinityRule) -> None:
    _apply_rules(world, (*world.cluster.affinity.rules, request.rule()))
    world.log_event("affinity-changed", f"The affinity rule {request.name} was added")


@handles(SetAffinityRule)
def _set_rule(world: World, request: SetAffinityRule) -> None:
    rules = world.cluster.affinity.rules
    before = next(rule for rule in rules if rule.name.casefold() == request.name.casefold())
    after = request.rule(before)
    _apply_rules(world, tuple(after if rule is before else rule for rule in rules))
    how = "changed"
    if after.enabled is not before.enabled:
        how = "turned on" if after.enabled else "turned off"
    world.log_event("affinity-changed", f"The affinity rule {before.name} was {how}")


@handles(RemoveAffinityRule)
def _remove_rule(world: World, request: RemoveAffinityRule) -> None:
    _apply_rules(
        world, tuple(rule for rule in world.cluster.affinity.rules if rule.name.casefold() != request.name.casefold())
    )
    world.log_event("affinity-changed", f"The affinity rule {request.name} was removed")


def _apply_rules(world: World, rules: tuple[AffinityRule, ...]) -> None:
    """Apply new rules. VMs that an old rule kept offline may now be placed, and coordinators are moved as needed."""
    world.cluster.put(replace(world.cluster.affinity, rules=rules))
    world.retry_failed_vms()
    for rule in rules:
        for volume in rule.volumes:
            if volume in world.cluster.volumes:
                world.pending.storage_changed(world.cluster.volumes[volume].lun)


@handles(SetAntiAffinity)
def _set_anti_affinity(world: World, request: SetAntiAffinity) -> None:
    world.cluster.put(replace(world.cluster.affinity, enforces_classes=request.enforced))
    world.retry_failed_vms()
    how = "always kept apart" if request.enforced else "kept apart if possible"
    world.log_event("affinity-changed", f"VMs with the same anti-affinity class are {how}")
