"""Rolling maintenance and rolling upgrades: drains, updates, restarts and resumes one batch of nodes after the other.

The nodes of a batch take each step together, as a script can do it: the next step begins when all have finished.

==========  ===================================  ==================================================================
Step        What happens                         The node crashes, or can't be drained; a user resumes it
==========  ===================================  ==================================================================
WAITING     the pool's volumes are repaired      the plan fails, as whenever the pool can't get healthy by itself
DRAINING    its VMs move to other nodes; those   the plan fails, a node that works is resumed; the plan fails
            that can't may be stopped
INSTALLING  it is paused; in an upgrade, off     the plan fails; the plan fails
RESTARTING  VMs that aren't clustered have been  continues as soon as it is up again, and fails at the time limit;
            stopped. It is off, boots, joins,    continues
            starts those again, is resumed
REPAIRING   the pool repairs its drives, before  as in WAITING
            or after RETURNING
RETURNING   its VMs move back, with failback;    those that haven't yet stay where they are, and the plan continues
            those that were stopped start
==========  ===================================  ==================================================================

If volumes of the pool go offline meanwhile, the plan brings its present nodes back and then fails.

A *turn* is the part of the plan that one node goes through. `advance` is called after every change of the cluster, and
asks the function in `_CONTINUE_STEP` whether the present step is over. `maintenance_record.py` notes the times of the
steps, and `unmovable_vms.py` stops and starts the VMs that can't leave their node.
"""

from collections.abc import Mapping
from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.records.events import NO_DETAILS, Level
from hvgui.cluster.records.nodes import NODE_BOOT_SECONDS, DrainState, NodeState
from hvgui.cluster.records.quorum import usual_heartbeat
from hvgui.cluster.records.settings import (
    MaintenancePlan,
    NodeOutcome,
    NodeTurn,
    PlanState,
    PlanStep,
    RepairWait,
    Unmovable,
)
from hvgui.cluster.releases.profiles import capabilities
from hvgui.cluster.rules.release_change import with_calibration
from hvgui.cluster.rules.versions import next_release
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.names import plural
from hvgui.cluster.values.units import format_seconds, nanoseconds
from hvgui.engine.physics.randomness import RandomStream, uniform
from hvgui.engine.procedures.nodes import failures, membership, pause_and_drain, shutdown
from hvgui.engine.procedures.nodes.maintenance_record import (
    begin_step,
    end_step,
    end_turn,
    note_offline_volumes,
    note_stopped,
    store_turn,
)
from hvgui.engine.procedures.nodes.unmovable_vms import are_stopped_vms_starting, start_stopped_vms, stop_unmovable
from hvgui.engine.state import record_updates
from hvgui.engine.state.agenda import AgendaEntry, Class, handles
from hvgui.engine.state.event_details import about_unhealthy_volumes
from hvgui.engine.state.in_progress import DrainKind
from hvgui.requests.checks.storage.pool_checks import heals_by_itself, turn_problems, unhealthy_problems
from hvgui.requests.core.problems import vm_names
from hvgui.requests.core.request import node_names
from hvgui.requests.nodes.maintenance import CancelMaintenance, PatchNodes, UpdateFunctionalLevel, UpgradeNodes
from hvgui.requests.nodes.pause_and_drain import DrainNode, drain_refusals
lazy from hvgui.requests.checks.nodes.drain_checks import (
    bound_vms,
    not_clustered,
    stay_texts,
    still_there,
    why_it_stays,
)
lazy from hvgui.requests.checks.nodes.maintenance_checks import (
    batch_names,
    interruption_text,
    interruptions,
    restart_problems,
    together_problems,
)

if TYPE_CHECKING:
    from hvgui.engine.state.world import World


@handles(PatchNodes)
def begin(world: World, request: PatchNodes) -> None:
    """Begin a plan with its first nodes."""
    nodes = request.meant(world.cluster)
    before = world.cluster.maintenance
    release = _target_release(world, request)
    plan = MaintenancePlan(
        PlanState.RUNNING,
        nodes,
        restarts=request.restarts or bool(release),
        offline_seconds=request.offline_seconds,
        began_ns=world.now_ns,
        saved=before.saved,
        release=release,
        failback=request.failback,
        install_seconds=request.install_seconds,
        restart_seconds=request.restart_seconds,
        spread=request.spread,
        at_once=min(request.at_once, len(nodes)),
        repair_wait=request.repair_wait,
        unmovable=request.unmovable,
        protected=request.protected,
        restart_limit_seconds=request.restart_limit_seconds,
        stays_down=request.stays_down,
        also_fails=request.also_fails,
        turns=tuple(NodeTurn(node) for node in nodes),
        resting=before.resting,
    )
    world.cluster.put(plan)
    world.log_event("maintenance-began", f"{plan.title(node_names(world.cluster, nodes))} started")
    _begin_batch(world)


def _target_release(world: World, request: PatchNodes) -> str:
    """Return the name of the release that an upgrade installs. Empty: the request only installs updates."""
    if not isinstance(request, UpgradeNodes):
        return ""
    following = next_release(capabilities(world.cluster.profile))
    return "" if following is None else following.name


@handles(CancelMaintenance)
def cancel(world: World, _request: CancelMaintenance) -> None:
    """Cancel a plan and resume its present nodes."""
    _end(world, PlanState.CANCELLED, f"{world.cluster.maintenance.title()} was canceled")


def advance(world: World) -> None:
    """Continue the plan if the present step is finished."""
    if world.cluster.maintenance.saved:
        shutdown.start_again(world)
    if world.cluster.maintenance.resting:
        start_stopped_vms(world)
    plan = world.cluster.maintenance
    if plan.present is not None:
        note_offline_volumes(world)
        _CONTINUE_STEP[plan.step](world)


# Waiting and draining


def _begin_batch(world: World) -> None:
    """Drain the next nodes, as soon as the pool is healthy."""
    cluster = world.cluster
    plan = world.cluster.maintenance
    if (unhealthy := unhealthy_problems(cluster, plan.batch)) and heals_by_itself(cluster, plan.batch):
        if plan.step is not PlanStep.WAITING:
            begin_step(world, PlanStep.WAITING)
            text = f"{plan.title()} waits before it drains {batch_names(cluster, plan.batch)}. {unhealthy[0].message}"
            world.log_event("maintenance-waits", text, node=plan.present, details=about_unhealthy_volumes(cluster))
        return
    begin_step(world, PlanStep.DRAINING)
    if reasons := _why_not_drained(world):
        _fail(world, reasons)
        return
    # All are paused before the first VM leaves, so that none moves to another node of the batch.
    for node in plan.batch:
        vms = tuple(sorted(vm.id for vm in still_there(cluster, node)))
        store_turn(world, replace(cluster.maintenance.turn_of(node), vms=vms))
        pause_and_drain.drain(world, node, DrainKind.PAUSE)
    if plan.unmovable is not Unmovable.STOP_PLAN:
        for node in plan.batch:
            stop_unmovable(world, node, bound_vms(cluster, node))


def _why_not_drained(world: World) -> dict[NodeId, str]:
    """Return the nodes that keep the batch from beginning, with the reasons."""
    cluster = world.cluster
    plan = world.cluster.maintenance
    for node in plan.batch:
        # The whole check looks at every VM of the node, only to warn.
        if drain_refusals(cluster, node) and (problems := DrainNode(node).obstacles(cluster)):
            return {node: problems[0].message}
        if interrupted := interruptions(cluster, (node,), plan.protected, restarts=plan.restarts):
            return {node: interruption_text(cluster, interrupted)}
    votes = restart_problems(cluster, plan.batch) if plan.restarts else ()
    volumes = turn_problems(cluster, plan.batch, restarts=plan.restarts)
    problems = (*together_problems(cluster, plan.batch), *votes, *volumes)
    if problems:
        return dict.fromkeys(plan.batch, str(problems[0]))
    return {}


def _after_drain(world: World) -> None:
    """Continue the plan if the drains of all of its nodes have ended."""
    cluster = world.cluster
    plan = world.cluster.maintenance
    for node in plan.batch:
        record = cluster.nodes[node]
        if record.drain is DrainState.NONE or (record.drain is DrainState.COMPLETED and not _is_paused(world, node)):
            why = "was resumed" if record.is_up else record.fate
            _fail(world, {node: f"{record.name} {why} while it was being drained."})
            return
        if record.drain is DrainState.COMPLETED:
            end_step(world, node)
        elif record.drain is DrainState.FAILED and not _drain_again(world, node):
            return
    if any(cluster.nodes[node].drain is not DrainState.COMPLETED for node in plan.batch):
        return
    if not plan.install_seconds:
        _finish_work(world)
    elif not plan.release or _may_switch_off(world):
        _install(world)


def _is_paused(world: World, node: NodeId) -> bool:
    return world.cluster.nodes[node].state is NodeState.PAUSED


def _drain_again(world: World, node: NodeId) -> bool:
    """Stop the VMs that a drain has left behind, if the plan may. Returns False if the plan has failed instead."""
    cluster = world.cluster
    plan = world.cluster.maintenance
    left = still_there(cluster, node)
    if protected := [vm for vm in left if vm.id in plan.protected]:
        why = interruption_text(cluster, {vm.id: why_it_stays(cluster, vm, world.silent_nodes) for vm in protected})
    elif _is_paused(world, node) and stop_unmovable(world, node, [vm.id for vm in left]):
        pause_and_drain.drain(world, node, DrainKind.PAUSE)
        return True
    else:
        why = stay_texts(cluster, left, world.silent_nodes) or f"{cluster.nodes[node].name} couldn't be drained."
    _fail(world, {node: why})
    return False


# Installing and restarting


def duration_factor(world: World, node: NodeId, step: PlanStep, spread: float) -> float:
    """Return how much longer than planned a node takes to install or to restart. It's the same at any time."""
    # The node is part of the index, not the object: stored labs depend on that.
    drawn = uniform(world.random_key, RandomStream.MAINTENANCE, 0, 2 * node + (step is PlanStep.RESTARTING))
    return 1.0 + spread * (2.0 * drawn - 1.0)


def _installed_ns(world: World, node: NodeId) -> int:
    """Return when a node of the batch that is installing has finished."""
    plan = world.cluster.maintenance
    factor = duration_factor(world, node, PlanStep.INSTALLING, plan.spread)
    return plan.step_since_ns + nanoseconds(plan.install_seconds * factor)


def _install(world: World) -> None:
    plan = world.cluster.maintenance
    begin_step(world, PlanStep.INSTALLING)
    for node in plan.batch:
        if plan.release:
            _switch_off(world, node)
        else:
            world.log_event("node-installs", f"{world.cluster.nodes[node].name} is installing updates", node=node)
        world.agenda.add(_installed_ns(world, node), Class.NODE, StepDue(PlanStep.INSTALLING, world.now_ns))
    if plan.release:
        _crash_planned_node(world)


class StepDue(AgendaEntry, frozen=True, gc=False, tag="maintenance-step"):
    """Timer for the end of an installation, or for the time limit of a restart. It only applies to that step."""

    step: PlanStep
    since_ns: int

    def counts(self, world: World) -> bool:
        plan = world.cluster.maintenance
        return plan.present is not None and (plan.step, plan.step_since_ns) == (self.step, self.since_ns)


handles(StepDue)(lambda world, _entry: advance(world))


def _after_install(world: World) -> None:
    """Continue the plan if all of its nodes have their updates."""
    plan = world.cluster.maintenance
    for node in plan.batch:
        record = world.cluster.nodes[node]
        is_disturbed = record.has_power if plan.release else not _is_paused(world, node)
        if is_disturbed:
            if plan.release:
                why = f"was turned on while Windows Server {plan.release} was being installed"
            else:
                change = "was resumed" if record.is_up else record.fate
                why = f"{change} while its updates were being installed"
            _fail(world, {node: f"{record.name} {why}."})
            return
        if world.now_ns >= _installed_ns(world, node):
            end_step(world, node)
    if all(world.cluster.maintenance.turn_of(node).step is None for node in plan.batch):
        if plan.release:
            _restart(world)
        else:
            _finish_work(world)


def _finish_work(world: World) -> None:
    """Restart the paused nodes, or resume them if the plan has no restarts."""
    if not world.cluster.maintenance.restarts:
        _resume(world)
    elif _may_switch_off(world):
        _restart(world)


def _may_switch_off(world: World) -> bool:
    """Check once more that the cluster can do without the batch, and stop the VMs that aren't clustered.

    Returns False if the plan has to wait, or has failed.
    """
    cluster = world.cluster
    plan = world.cluster.maintenance
    if unhealthy_problems(cluster, plan.batch) and heals_by_itself(cluster, plan.batch):
        return False
    if reasons := _why_not_restarted(world):
        _fail(world, reasons)
        return False
    is_busy = False
    for node in plan.batch:
        running = [vm for vm in not_clustered(cluster, node) if cluster.vms[vm].is_running]
        is_busy = shutdown.save_rest(world, node) or is_busy
        note_stopped(world, node, running)
    return not is_busy


def _why_not_restarted(world: World) -> dict[NodeId, str]:
    """Return the nodes that mustn't restart after all, with the reasons."""
    cluster = world.cluster
    plan = world.cluster.maintenance
    if unhealthy := unhealthy_problems(cluster, plan.batch):
        return dict.fromkeys(plan.batch, f"Can't restart {batch_names(cluster, plan.batch)}. {unhealthy[0]}")
    volumes = turn_problems(cluster, plan.batch, restarts=True)
    if problems := (*restart_problems(cluster, plan.batch), *volumes):
        return dict.fromkeys(plan.batch, str(problems[0]))
    for node in plan.batch:
        if started := [vm.id for vm in still_there(cluster, node)]:
            text = f"Can't restart {cluster.nodes[node].name} because {vm_names(cluster, started)}"
            return {node: f"{text} {plural(len(started), 'was', 'were')} started on it after its drain."}
        if interrupted := interruptions(cluster, (node,), plan.protected):
            return {node: interruption_text(cluster, interrupted)}
    return {}


def _switch_off(world: World, node: NodeId) -> None:
    """Shut down a node in an orderly way."""
    membership.switch_off(world, node, resumes_paused=True)
    name = world.cluster.nodes[node].name
    release = world.cluster.maintenance.release
    if release:
        world.log_event("node-installed-anew", f"Windows Server {release} is being installed on {name}", node=node)
    else:
        world.log_event("node-restarts", f"{name} is restarting to install updates", node=node)


def _crash_planned_node(world: World) -> None:
    """Crash the node that is meant to fail while one of the batch is off."""
    plan = world.cluster.maintenance
    nodes = world.cluster.nodes
    if plan.also_fails and plan.also_fails[0] in plan.batch:
        world.cluster.put(replace(plan, also_fails=()))
        if (other := plan.also_fails[-1]) in nodes and nodes[other].has_power:
            failures.crash_node(world, other)


def _restart(world: World) -> None:
    plan = world.cluster.maintenance
    begin_step(world, PlanStep.RESTARTING)
    for node in plan.batch:
        if world.cluster.nodes[node].has_power:
            _switch_off(world, node)
        _boot_later(world, node, world.now_ns)
    _crash_planned_node(world)
    if plan.restart_limit_seconds is not None:
        # A node that joins at the very limit is in time.
        due_ns = world.now_ns + nanoseconds(plan.restart_limit_seconds)
        world.agenda.add(due_ns, Class.SETTLED, StepDue(PlanStep.RESTARTING, world.now_ns))


def _boot_later(world: World, node: NodeId, since_ns: int) -> None:
    """Let a node that is off boot so that it joins when its restart is over."""
    plan = world.cluster.maintenance
    factor = duration_factor(world, node, PlanStep.RESTARTING, plan.spread)
    if plan.restart_seconds is None:
        off_seconds = plan.offline_seconds
        boot_seconds = NODE_BOOT_SECONDS
    else:
        boot_seconds = min(NODE_BOOT_SECONDS, plan.restart_seconds)
        off_seconds = plan.restart_seconds - boot_seconds
    entry = PatchedDue(node, world.now_ns, boot_seconds * factor)
    world.agenda.add(since_ns + nanoseconds(off_seconds * factor), Class.NODE, entry)


class PatchedDue(AgendaEntry, frozen=True, gc=False, tag="patched"):
    """Time to start a node after its updates."""

    node: NodeId
    since_ns: int
    boot_seconds: float = NODE_BOOT_SECONDS

    def counts(self, world: World) -> bool:
        return self.node in world.cluster.nodes


@handles(PatchedDue)
def patched(world: World, entry: PatchedDue) -> None:
    """Start the node, unless it was already turned on or is meant to fail."""
    node = entry.node
    record = world.cluster.nodes[node]
    plan = world.cluster.maintenance
    if node in plan.stays_down and not record.has_power:
        world.log_event("node-stays-down", f"{record.name} doesn't start after its updates", Level.ERROR, node=node)
        return
    if plan.release and node in plan.batch:
        installed = replace(record.installation, system=f"Windows Server {plan.release}", service_pack="")
        world.cluster.put(replace(record, installation=installed))
        world.log_event("node-upgraded", f"{record.name} has Windows Server {plan.release}", node=node)
    if record.state is NodeState.DOWN and not record.has_power:
        failures.power_on_node(world, node, entry.boot_seconds)


def _after_restart(world: World) -> None:
    """Continue the plan if all of its nodes are back, and stop it if one isn't by the time limit."""
    cluster = world.cluster
    plan = world.cluster.maintenance
    away = [node for node in plan.batch if not cluster.nodes[node].is_up]
    for node in plan.batch:
        if node not in away:
            end_step(world, node)
    limit = plan.restart_limit_seconds
    is_late = limit is not None and world.now_ns >= plan.step_since_ns + nanoseconds(limit)
    if away and limit is not None and is_late:
        verb = plural(len(away), "wasn't", "weren't")
        their = plural(len(away), "its", "their")
        text = f"{batch_names(cluster, away)} {verb} back {format_seconds(limit)} after {their} restart began."
        _fail(world, dict.fromkeys(away, text), NodeOutcome.NOT_BACK)
    elif not away and (is_late or not any(shutdown.is_coming_back(world, node) for node in plan.batch)):
        _resume(world)


# Resuming, repairing and moving back


def _resume(world: World) -> None:
    """Resume the nodes, start the VMs that were stopped for them, and continue with the repair or the way back."""
    cluster = world.cluster
    plan = world.cluster.maintenance
    repairs_first = plan.repair_wait is RepairWait.BEFORE_FAILBACK and bool(unhealthy_problems(cluster))
    for node in plan.batch:
        end_step(world, node)
        if _is_paused(world, node):
            if plan.failback and repairs_first:
                turn = cluster.maintenance.turn_of(node)
                store_turn(world, replace(turn, held_back=cluster.nodes[node].drained_vms))
            pause_and_drain.resume(world, node, failback=plan.failback and not repairs_first)
    # The nodes aren't out anymore. Their stopped VMs get memory before others move back.
    cluster.put(replace(cluster.maintenance, step=PlanStep.RETURNING))
    start_stopped_vms(world)
    if repairs_first:
        _wait_for_repair(world)
    else:
        _begin_return(world)


def _wait_for_repair(world: World) -> None:
    plan = world.cluster.maintenance
    unhealthy = unhealthy_problems(world.cluster)
    begin_step(world, PlanStep.REPAIRING)
    text = f"{plan.title()} waits for the repair after {batch_names(world.cluster, plan.batch)}."
    world.log_event(
        "maintenance-waits",
        f"{text} {unhealthy[0].message}",
        node=plan.present,
        details=about_unhealthy_volumes(world.cluster),
    )
    _after_repair(world)


def _after_repair(world: World) -> None:
    """Continue the plan if the pool is healthy, and stop it if the pool can't get healthy by itself."""
    cluster = world.cluster
    plan = world.cluster.maintenance
    if unhealthy := unhealthy_problems(cluster):
        if not heals_by_itself(cluster):
            _fail(world, dict.fromkeys(plan.batch, str(unhealthy[0])))
        return
    for node in plan.batch:
        turn = cluster.maintenance.turn_of(node)
        if turn.held_back:
            pause_and_drain.move_back(world, node, turn.held_back)
            store_turn(world, replace(turn, held_back=()))
    _begin_return(world)


def _is_returning(world: World, node: NodeId) -> bool:
    return node in world.returns or are_stopped_vms_starting(world, node)


def _begin_return(world: World) -> None:
    if nodes := [node for node in world.cluster.maintenance.batch if _is_returning(world, node)]:
        begin_step(world, PlanStep.RETURNING, nodes)
    else:
        _finish_batch(world)


def _after_return(world: World) -> None:
    """Continue the plan if no more VMs return to its nodes."""
    batch = world.cluster.maintenance.batch
    finished = [node for node in batch if not _is_returning(world, node)]
    for node in finished:
        end_step(world, node)
    if len(finished) == len(batch):
        _finish_batch(world)


def _finish_batch(world: World) -> None:
    """Wait for the rest of the repair if the plan does that, and then begin with the next nodes."""
    cluster = world.cluster
    plan = world.cluster.maintenance
    if plan.repair_wait is RepairWait.AFTER_FAILBACK and unhealthy_problems(cluster):
        _wait_for_repair(world)
        return
    if plan.message:
        _fail(world, dict.fromkeys(plan.batch, plan.message))
        return
    for node in plan.batch:
        end_turn(world, node, NodeOutcome.DONE)
    plan = replace(cluster.maintenance, nodes=plan.nodes[plan.at_once :], done=(*plan.done, *plan.batch))
    cluster.put(plan)
    if plan.nodes:
        _begin_batch(world)
        return
    took = format_seconds((world.now_ns - plan.began_ns) / 1e9)
    names = node_names(cluster, plan.done)
    _end(world, PlanState.COMPLETED, f"{plan.title(names)} succeeded in {took}")


_CONTINUE_STEP = {
    PlanStep.WAITING: _begin_batch,
    PlanStep.DRAINING: _after_drain,
    PlanStep.INSTALLING: _after_install,
    PlanStep.RESTARTING: _after_restart,
    PlanStep.REPAIRING: _after_repair,
    PlanStep.RETURNING: _after_return,
}
"""For each step, the function that continues the plan if the step is finished."""


# The end


def _fail(world: World, reasons: Mapping[NodeId, str], outcome: NodeOutcome = NodeOutcome.FAILED) -> None:
    """Stop the plan because of some of its present nodes."""
    for node, reason in reasons.items():
        end_turn(world, node, outcome, reason)
    node, why = next(iter(reasons.items()))
    world.cluster.put(replace(world.cluster.maintenance, message=why))
    _end(world, PlanState.FAILED, f"{world.cluster.maintenance.title()} stopped. {why}", node)


def _end(world: World, state: PlanState, text: str, about: NodeId | None = None) -> None:
    """End the plan. Its present nodes are resumed, or come back from their restart without being paused."""
    cluster = world.cluster
    plan = world.cluster.maintenance
    for node in plan.batch:
        if plan.turn_of(node).outcome is NodeOutcome.RUNNING:
            end_turn(world, node, NodeOutcome.CANCELLED)
    cluster.put(replace(cluster.maintenance, state=state, ended_ns=world.now_ns))
    level = Level.ERROR if state is PlanState.FAILED else Level.INFORMATION
    details = NO_DETAILS
    if state is PlanState.FAILED and unhealthy_problems(cluster):
        details = about_unhealthy_volumes(cluster)
    node_id = plan.present if about is None else about
    world.log_event(f"maintenance-{state.value}", text, level, node=node_id, details=details)
    out_of_service = plan.batch if plan.step.keeps_node_out else ()
    for node in out_of_service:
        record = cluster.nodes[node]
        if record.state is NodeState.PAUSED:
            pause_and_drain.resume(world, node)
        elif record.resumes_paused:
            cluster.put(replace(record, resumes_paused=False))
        if plan.release and plan.step is PlanStep.INSTALLING and not record.has_power:
            _boot_later(world, node, max(world.now_ns, _installed_ns(world, node)))
    start_stopped_vms(world)


@handles(UpdateFunctionalLevel)
def _update_functional_level(world: World, _request: UpdateFunctionalLevel) -> None:
    """Update the functional level.

    VMs keep their configuration version and evicted servers keep their release. Settings at their default values get
    the new defaults.
    """
    cluster = world.cluster
    before = capabilities(cluster.profile)
    after = next_release(before)
    if after is None:
        raise AssertionError("the newest release is followed by another one")
    for vm in list(cluster.vms.values()):
        if not vm.version:
            record_updates.keep_vm(world, replace(vm, version=before.vm_version))
    for node in [node for node in cluster.nodes.values() if not node.installation.system]:
        cluster.put(replace(node, installation=replace(node.installation, system=f"Windows Server {before.name}")))
    if cluster.heartbeat == usual_heartbeat(cluster.profile):
        cluster.put(usual_heartbeat(after))
    cluster.put(with_calibration(after, cluster.profile, cluster.past_migrations))
    world.retry_failed_vms()
    world.log_event("functional-level-updated", f"{cluster.name} runs at the functional level of {after.name}")
