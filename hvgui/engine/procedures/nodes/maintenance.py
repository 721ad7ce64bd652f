"""Rolling maintenance and rolling upgrades: drains, restarts and resumes one node after the other.

==========  ===================================  ==================================================================
Step        What happens                         The node crashes, or can't be drained; a user resumes it
==========  ===================================  ==================================================================
WAITING     the pool's volumes are repaired      the plan fails, as whenever the pool can't get healthy by itself
DRAINING    its VMs move to other nodes, those   the plan fails, a node that works is resumed; the plan fails
            that are not clustered are saved
RESTARTING  it is off, boots, joins, starts      continues as soon as it is up again; continues
            those again, is resumed
RETURNING   its VMs move back, with failback     those that haven't yet stay where they are, and the plan continues
==========  ===================================  ==================================================================
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.records.events import Level
from hvgui.cluster.records.nodes import DrainState, NodeState
from hvgui.cluster.records.quorum import usual_heartbeat
from hvgui.cluster.records.settings import MaintenancePlan, PlanState, PlanStep
from hvgui.cluster.releases.profiles import capabilities
from hvgui.cluster.rules.versions import next_release
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import format_seconds, nanoseconds
from hvgui.engine.procedures.nodes import failures, membership, pause_and_drain, shutdown
from hvgui.engine.state import register
from hvgui.engine.state.agenda import AgendaEntry, Class, handles
from hvgui.engine.state.in_progress import DrainKind
from hvgui.requests.checks.drain_checks import stay_texts, still_there
from hvgui.requests.checks.pool_checks import heals_by_itself, unhealthy_problems
from hvgui.requests.core.problems import blockers
from hvgui.requests.core.request import node_names
from hvgui.requests.nodes.maintenance import CancelMaintenance, PatchNodes, UpdateFunctionalLevel, UpgradeNodes
from hvgui.requests.nodes.pause_and_drain import DrainNode

if TYPE_CHECKING:
    from hvgui.engine.state.world import World


@handles(PatchNodes)
def begin(world: World, request: PatchNodes) -> None:
    """Begin a plan with its first node."""
    wanted = request.meant(world.cluster)
    names = node_names(world.cluster, wanted)
    release = _release(world, request)
    plan = MaintenancePlan(
        PlanState.RUNNING,
        wanted,
        restarts=request.restarts or bool(release),
        offline_seconds=request.offline_seconds,
        began_ns=world.now_ns,
        saved=world.cluster.maintenance.saved,
        release=release,
        failback=request.failback,
    )
    world.tell("maintenance-began", f"{plan.title(names)} started")
    _begin_node(world, plan)


def _release(world: World, request: PatchNodes) -> str:
    following = next_release(capabilities(world.cluster.profile)) if isinstance(request, UpgradeNodes) else None
    return "" if following is None else following.name


@handles(CancelMaintenance)
def cancel(world: World, _request: CancelMaintenance) -> None:
    """Cancel a plan and resume its present node."""
    plan = world.cluster.maintenance
    _end(world, plan, PlanState.CANCELLED, f"{plan.title()} was canceled")


def _begin_node(world: World, plan: MaintenancePlan) -> None:
    cluster, node = world.cluster, plan.nodes[0]
    if (unhealthy := unhealthy_problems(cluster)) and heals_by_itself(cluster):
        if plan.step is not PlanStep.WAITING:
            cluster.put(replace(plan, step=PlanStep.WAITING, step_since_ns=world.now_ns))
            text = f"{plan.title()} waits before it drains {cluster.nodes[node].name}. {unhealthy[0].message}"
            world.tell("maintenance-waits", text, node=node)
        return
    cluster.put(replace(plan, step=PlanStep.DRAINING, step_since_ns=world.now_ns))
    problems = blockers(DrainNode(node).check(cluster))
    if problems:
        _fail(world, cluster.maintenance, problems[0].message)
        return
    pause_and_drain.drain(world, node, DrainKind.PAUSE)


def go_on(world: World) -> None:
    """Continue the plan if the present step is finished."""
    if world.cluster.maintenance.saved:
        shutdown.start_again(world)
    plan = world.cluster.maintenance
    node = plan.present
    if node is None:
        return
    if plan.step is PlanStep.WAITING:
        _begin_node(world, plan)
        world.unplaced = world.unplaced or world.cluster.maintenance.step is PlanStep.DRAINING
    elif plan.step is PlanStep.RETURNING:
        if node not in world.returns:
            _next(world, plan, node)
    elif plan.step is PlanStep.RESTARTING:
        if world.cluster.nodes[node].is_up and not shutdown.is_coming_back(world, node):
            _next(world, plan, node)
    else:
        _after_drain(world, plan, node)


def _after_drain(world: World, plan: MaintenancePlan, node: NodeId) -> None:
    """Continue the plan if the drain of its node has ended."""
    record = world.cluster.nodes[node]
    match record.drain:
        case DrainState.COMPLETED if record.state is NodeState.PAUSED:
            if plan.restarts:
                if not shutdown.save_rest(world, node):
                    _restart(world, world.cluster.maintenance, node)
            else:
                _next(world, plan, node)
        case DrainState.FAILED:
            why = stay_texts(world.cluster, still_there(world.cluster, node), world.missing)
            _fail(world, plan, why or f"{record.name} couldn't be drained.")
        case DrainState.NONE:
            why = "was resumed" if record.is_up else record.fate
            _fail(world, plan, f"{record.name} {why} while it was being drained.")


def _restart(world: World, plan: MaintenancePlan, node: NodeId) -> None:
    """Shut down the node in an orderly way."""
    cluster = world.cluster
    cluster.put(replace(plan, step=PlanStep.RESTARTING, step_since_ns=world.now_ns))
    membership.switch_off(world, node, resumes_paused=True)
    name = cluster.nodes[node].name
    if plan.release:
        world.tell("node-installed-anew", f"Windows Server {plan.release} is being installed on {name}", node=node)
    else:
        world.tell("node-restarts", f"{name} is restarting to install updates", node=node)
    due = world.now_ns + nanoseconds(plan.offline_seconds)
    world.agenda.add(due, Class.NODE, PatchedDue(node, world.now_ns))


class PatchedDue(AgendaEntry, frozen=True, gc=False, tag="patched"):
    """Time to start a node after its updates."""

    node: NodeId
    since_ns: int

    def counts(self, world: World) -> bool:
        return self.node in world.cluster.nodes


@handles(PatchedDue)
def patched(world: World, entry: PatchedDue) -> None:
    """Start the node, unless it was already turned on."""
    node = entry.node
    record = world.cluster.nodes[node]
    plan = world.cluster.maintenance
    if plan.release and plan.present == node:
        installed = replace(record.installation, system=f"Windows Server {plan.release}", service_pack="")
        world.cluster.put(replace(record, installation=installed))
        world.tell("node-upgraded", f"{record.name} has Windows Server {plan.release}", node=node)
    if record.state is NodeState.DOWN and not record.has_power:
        failures.power_on_node(world, node)


def _next(world: World, plan: MaintenancePlan, node: NodeId) -> None:
    """Resume the finished node, and begin with the next one once its VMs are back."""
    if world.cluster.nodes[node].state is NodeState.PAUSED and plan.step is not PlanStep.RETURNING:
        pause_and_drain.resume(world, node, failback=plan.failback)
        if node in world.returns:
            world.cluster.put(replace(plan, step=PlanStep.RETURNING, step_since_ns=world.now_ns))
            return
    plan = replace(plan, nodes=plan.nodes[1:], done=(*plan.done, node))
    if plan.nodes:
        _begin_node(world, plan)
        return
    took, names = format_seconds((world.now_ns - plan.began_ns) / 1e9), node_names(world.cluster, plan.done)
    _end(world, plan, PlanState.COMPLETED, f"{plan.title(names)} succeeded in {took}")


def _fail(world: World, plan: MaintenancePlan, why: str) -> None:
    _end(world, replace(plan, message=why), PlanState.FAILED, f"{plan.title()} stopped. {why}")


def _end(world: World, plan: MaintenancePlan, state: PlanState, text: str) -> None:
    node = plan.present
    world.cluster.put(replace(plan, state=state))
    level = Level.ERROR if state is PlanState.FAILED else Level.INFORMATION
    world.tell(f"maintenance-{state.value}", text, level, node=node)
    if node is None:
        return
    record = world.cluster.nodes[node]
    if plan.step in (PlanStep.WAITING, PlanStep.RETURNING):
        return
    if record.state is NodeState.PAUSED:
        pause_and_drain.resume(world, node)
    elif record.resumes_paused:
        world.cluster.put(replace(record, resumes_paused=False))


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
            register.keep_vm(world, replace(vm, version=before.vm_version))
    for node in [one for one in cluster.nodes.values() if not one.installation.system]:
        cluster.put(replace(node, installation=replace(node.installation, system=f"Windows Server {before.name}")))
    if cluster.heartbeat == usual_heartbeat(cluster.profile):
        cluster.put(usual_heartbeat(after))
    cluster.put(after)
    world.unplaced = bool(world.lost)
    world.tell("functional-level-updated", f"{cluster.name} runs at the functional level of {after.name}")
