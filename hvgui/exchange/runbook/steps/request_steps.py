"""Turns each request of a rehearsal into runbook steps."""

import math
from collections.abc import Collection, Iterator, Sequence

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.past_nights import NightStep
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.rules.vms.boots import next_boot_seconds
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.exchange.runbook.core.cmdlet_registry import WrittenLines
from hvgui.exchange.runbook.core.guard import (
    AsRead,
    Checked,
    Declared,
    Guard,
    Obstacle,
    lines_of,
    obstacles_in,
)
from hvgui.exchange.runbook.core.plan import (
    RunbookStep,
    StepForecast,
    prompts_of,
    unattended_commands,
    with_roles_by_id,
)
from hvgui.exchange.runbook.core.request_registry import RequestRegistry
from hvgui.exchange.runbook.core.step_parts import arc_warnings, role_ids, vms_in, with_hosts
from hvgui.exchange.runbook.guards import (  # noqa: F401  they register their guards
    backup_guards,
    common_guards,
    file_guards,
    memory_guards,
    name_guards,
    removal_guards,
    request_guards,
    storage_move_guards,
    vm_guards,
)
from hvgui.exchange.runbook.guards.add_disk_guards import commands_with_cleanup
from hvgui.exchange.runbook.guards.address_guards import ADDRESS_GUARDS
from hvgui.exchange.runbook.guards.child_disk_guards import child_disk_guards
from hvgui.exchange.runbook.guards.drift_guards import drift_guards
from hvgui.exchange.runbook.guards.failure_leftovers import leaves_vms_stopped, left_behind_by
from hvgui.exchange.runbook.guards.irreversible_guards import guards_of
from hvgui.exchange.runbook.guards.partner_guards import GUEST_MINUTES, with_partners_of_lab
from hvgui.exchange.runbook.guards.role_guards import possible_guards
from hvgui.exchange.runbook.guards.space_guards import space_guards
from hvgui.exchange.runbook.steps.folder_parameters import with_folder_parameters
from hvgui.exchange.runbook.steps.manual_cluster_commands import NEEDS_OTHER_WINDOW, in_other_window
from hvgui.exchange.runbook.steps.node_steps import (
    drain_step,
    draining_by_hand,
    draining_first,
    ending_storage_mode,
    failing_back,
    resuming_after_stop,
    storage_mode_step,
    taking_out,
)
from hvgui.exchange.runbook.steps.role_refresh import refresh_commands
from hvgui.exchange.runbook.steps.switch_parameters import with_switch_parameters
from hvgui.requests.balancing.load_balancing import ImplementTip
from hvgui.requests.bases import NodeRequest
from hvgui.requests.catalogue import REQUEST_TYPES
from hvgui.requests.core.guesses import assumptions_of, with_assumptions
from hvgui.requests.core.powershell import (
    cim_session,
    commands_of,
    comment,
    get_role,
    indented,
    quoted,
    steps,
    wherever_it_is,
)
from hvgui.requests.core.request import Request, node_name
from hvgui.requests.core.request_in_lab import RequestInLab
from hvgui.requests.core.traits import Purpose
from hvgui.requests.failover.failover_policy import SetFailoverPolicy, SetMoveType
from hvgui.requests.failover.quorum import ForceQuorum, RestoreWitnessShare
from hvgui.requests.failover.resiliency import ClearQuarantine
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import MoveVm, QuickMigrate
from hvgui.requests.migration.settings import SetMigrationSettings
from hvgui.requests.nodes.drain_before_stop import drains_before_stop
from hvgui.requests.nodes.failures import (
    PowerOnNode,
)
from hvgui.requests.nodes.maintenance import (
    RESTART_MINUTES,
    PatchNodes,
    UpdateFunctionalLevel,
)
from hvgui.requests.nodes.membership import AddNode, EvictNode, StartClusterService, StopClusterService
from hvgui.requests.nodes.pause_and_drain import (
    DrainNode,
    PauseNode,
    ResumeNode,
)
from hvgui.requests.nodes.servicing import AddNodeMemory, InstallUpdates
from hvgui.requests.nodes.shutdown import ShutDownNode, StartCluster
from hvgui.requests.storage.disks import AddDisks
from hvgui.requests.storage.expand_disk import ExpandDisk
from hvgui.requests.storage.extend_volume import ExtendLun, ExtendVolume
from hvgui.requests.storage.pool import (
    PoolRequest,
    StorageMaintenanceRequest,
)
from hvgui.requests.vms.lifecycle import (
    ResetVm,
    SaveVm,
    ShutDownVm,
    StartVm,
)
from hvgui.requests.vms.memory_and_processors import SetMemory, SetProcessors
from hvgui.requests.vms.resize import ResizeVm
from hvgui.requests.vms.restart import RESTARTS
from hvgui.requests.vms.settings import SetNotes
from hvgui.requests.vms.snapshots import DeleteSnapshot, RenameSnapshot, TakeSnapshot

NO_STEPS = frozenset(tag for tag, kind in REQUEST_TYPES.items() if not kind.purpose.is_step)
"""The names (msgspec tags) of the requests that a runbook leaves out."""
_SET_A_STATE = tuple(kind for kind in REQUEST_TYPES.values() if kind.leads_to is not None)

_ON_ANY_NODE = (
    *(SetFailoverPolicy, SetMoveType, SetMemory, SetProcessors, SetNotes, ShutDownVm, SaveVm),
    *(TakeSnapshot, DeleteSnapshot, RenameSnapshot, ExpandDisk, *RESTARTS),
)
"""Requests that do the same wherever their VM is, so their steps go on if it has moved since the reading."""

DRAINED_BY_HAND = (AddNodeMemory, InstallUpdates)
"""The lab does these at once. On the real cluster, a person takes the node out of service."""
CHOSEN_BY_CLUSTER: tuple[type[Request], ...] = (
    *(DrainNode, PatchNodes, StopClusterService, ShutDownNode, StartCluster, *DRAINED_BY_HAND),
)
"""After these requests, VMs may be on different nodes than in the rehearsal, because the cluster places them."""
_STATES_BEFORE = RequestRegistry[[Cluster, bool], Declared]()
"""The states of nodes, roles and volumes that a request needs. The flag is `is_placed` of `step_of`."""
_STATES_AFTER = RequestRegistry[[Cluster], str]()
"""The states that a request leads to. The functions of both tables get the cluster as it is before the request."""


def why_no_step(request: Request) -> str:
    """Return why a request that changes the lab's cluster is left out. Empty: it's a step, or it changes nothing."""
    if request.purpose.is_only_simulated:
        return "this action exists only in the simulation."
    if request.purpose is Purpose.AUTOMATIC:
        return "no cmdlet does this. Hyper-V tries again when the VM is shut down."
    if request.purpose is Purpose.CORRECTION:
        return "this only corrects what the lab knows."
    return ""


def with_tip_resolved(request: Request, cluster: Cluster) -> Request:
    """Return the migration that a load balancing tip stands for. Other requests are returned as they are."""
    if isinstance(request, ImplementTip):
        return request.migration(cluster) or request
    return request


def as_assumed(cluster: Cluster, request: Request) -> Cluster:
    """Return a cluster with what the lab has to assume for a request, so that its step checks that on the real one."""
    if not cluster.sources.is_recorded:
        return cluster
    assumptions = assumptions_of(request.check(cluster))
    if not assumptions:
        return cluster
    return with_assumptions(cluster, assumptions)


def step_of(
    request: Request,
    cluster: Cluster,
    *,
    is_placed: bool = True,
    now_ns: int | None = 0,
    stopped: Collection[VmId] = (),
    also_stopped: Collection[VmId] = (),
) -> RunbookStep:
    """Return the step for a request, which `with_result_guards` completes.

    `cluster` is the state before the request. `is_placed` says whether its VM, or those of its node, are certain to be
    there in reality. Without `now_ns`, names contain the real time instead of the lab's. For `stopped`, see
    `common_guards.is_healthy`. `also_stopped` are the VMs that run in `cluster`, but that earlier steps have stopped.
    """
    step = _step_of(request, cluster, now_ns, stopped, is_placed=is_placed)
    step = with_switch_parameters(with_folder_parameters(with_hosts(step, cluster), cluster), cluster)
    has_vm = request.named_vm is None or request.named_vm in cluster.vms
    return with_partners_of_lab(step, cluster, request.planned_stops(cluster) if has_vm else (), also_stopped)


def obstacles_of(request: Request, cluster: Cluster) -> tuple[Obstacle, ...]:
    """Return why the guards of a request's step would stop it. A rehearsal lacks jobs and silences."""
    return _step_of(request, cluster, None, (), is_placed=True).obstacles


def guards_before(
    request: Request, cluster: Cluster, run: Sequence[str] | None = None, *, is_placed: bool
) -> tuple[Declared, ...]:
    """Return the guards before the commands of a request, apart from those that take a node out of service."""
    if run is None:
        run = unattended_commands(_commands(request, cluster, None, is_placed=is_placed))
    commands = WrittenLines(request, cluster, run)
    guards = (
        *_states_before(request, cluster, is_placed=is_placed),
        *request_guards.preconditions(request, cluster),
        *child_disk_guards(request, cluster),
        *vm_guards.keeps_mark_of_system_center(request, cluster),
        *guards_of(commands),
        *name_guards.new_name_is_free(request, cluster),
        *drift_guards(request, cluster),
        *ADDRESS_GUARDS.of(commands),
        *space_guards(commands),
    )
    return possible_guards(request, cluster, guards)


def _step_of(
    request: Request, cluster: Cluster, now_ns: int | None, stopped: Collection[VmId], *, is_placed: bool
) -> RunbookStep:
    if isinstance(request, DrainNode):
        return drain_step(cluster, request.node, stopped, is_placed=is_placed)
    if isinstance(request, StorageMaintenanceRequest) and request.node in cluster.pool.nodes:
        return storage_mode_step(cluster, request, is_paused=cluster.nodes[request.node].state is NodeState.PAUSED)
    is_placed &= not isinstance(request, _ON_ANY_NODE)
    text = _commands(request, cluster, now_ns, is_placed=is_placed)
    run = unattended_commands(text)
    commands = WrittenLines(request, cluster, run)
    before = guards_before(request, cluster, run, is_placed=is_placed)
    obstacles = obstacles_in(before)
    warnings = tuple(dict.fromkeys(filter(None, (obstacle.runbook_warning for obstacle in obstacles))))
    step = RunbookStep(
        request.title(cluster),
        (*run, *refresh_commands(commands)),
        lines_of(before),
        (*_STATES_AFTER.of(request, cluster), *request_guards.cluster_property_guards(run)),
        parameters=prompts_of(text),
        forecast=StepForecast(_restart_seconds(request, cluster)),
        remarks=warnings,
        warnings=(*arc_warnings(cluster, (request,)), *warnings),
        obstacles=obstacles,
        stops_vms=leaves_vms_stopped(request),
        left_behind=left_behind_by(request, cluster),
    )
    if commands.has(*NEEDS_OTHER_WINDOW):
        step = in_other_window(step, commands)
    if isinstance(request, RESTARTS):
        step = replace(step, patience_minutes=GUEST_MINUTES)
    if isinstance(request, NodeRequest):
        step = _completed_for_node(step, request, cluster, stopped, is_placed=is_placed)
    if isinstance(request, SetMigrationSettings):
        step = replace(step, warnings=tuple(map(str, request.azure_local_warnings(cluster))))
    if isinstance(request, UpdateFunctionalLevel) and cluster.pool.exists:
        # The level alone doesn't tell a continued run whether the pool was updated too.
        level = f"if ((Get-Cluster).ClusterFunctionalLevel -le {cluster.profile.functional_level}) {{ {run[0]} }}"
        updated = common_guards.value_is("The pool", "$script:noted.pool", "updated")
        step = replace(step, run=(level, *run[1:], "Save-Value 'updated' -Of 'pool'"), after=(*step.after, updated))
    return step


def _completed_for_node(
    step: RunbookStep, request: NodeRequest, cluster: Cluster, stopped: Collection[VmId], *, is_placed: bool
) -> RunbookStep:
    """Return the step with what a node needs when it leaves the cluster or comes back."""
    if isinstance(request, StopClusterService | ShutDownNode) and drains_before_stop(cluster, request.node):
        step = draining_first(step, cluster, request.node, stopped, is_placed=is_placed)
    elif isinstance(request, StopClusterService | EvictNode | ShutDownNode):
        step = taking_out(step, request, cluster, stopped)
    if isinstance(request, ShutDownNode | EvictNode) and _has_power(cluster, request.node):
        # An evicted node loses the shared volumes, also under its own VMs.
        step = replace(step, before=(*step.before, *common_guards.has_no_unclustered_vms(cluster, request.node)))
        step = replace(step, takes_down=(node_name(cluster, request.node),))
    if isinstance(request, ShutDownNode):
        names = (node_name(cluster, request.node),)
        step = replace(step, patience_minutes=RESTART_MINUTES, takes_down=names, drains=names)
    if isinstance(request, ShutDownNode) and not cluster.is_standalone and _has_power(cluster, request.node):
        step = replace(step, before=(common_guards.answers_over_dcom(cluster, (request.node,)), *step.before))
    if isinstance(request, DRAINED_BY_HAND) and request.node in cluster.nodes and cluster.nodes[request.node].is_up:
        step = draining_by_hand(taking_out(step, request, cluster, stopped), cluster, request.node)
    if isinstance(request, ResumeNode) and request.node in cluster.pool.drained:
        step = ending_storage_mode(step, cluster, request.node)
    if isinstance(request, ResumeNode) and request.failback:
        step = failing_back(step, cluster, request.node, stopped)
    if isinstance(request, StartClusterService | PowerOnNode):
        step = resuming_after_stop(step, cluster, request.node)
    if isinstance(request, PowerOnNode):
        step = replace(step, patience_minutes=RESTART_MINUTES)
    return step


def _restart_seconds(request: Request, cluster: Cluster) -> float:
    """Return the time of a restart that no task of the lab measures."""
    if isinstance(request, ResetVm):
        return next_boot_seconds(cluster, cluster.vms[request.vm])
    if isinstance(request, ResizeVm) and request.skips_restart:
        return cluster.profile.timings.shutdown_seconds + next_boot_seconds(cluster, cluster.vms[request.vm])
    return 0.0


def _commands(request: Request, cluster: Cluster, now_ns: int | None, *, is_placed: bool) -> str:
    """Return the PowerShell of a request as a script needs it."""
    text = RequestInLab(request, cluster, now_ns).statements()
    if isinstance(request, AddDisks) and request.vm in cluster.vms:
        text = commands_with_cleanup(request, cluster)
    if isinstance(request, PoolRequest | ExtendVolume | ExtendLun | UpdateFunctionalLevel):
        text = _on_chosen_cluster(cluster, text)
    if isinstance(request, ForceQuorum):
        # The failure before it was only simulated, and forcing a cluster that has quorum splits it.
        start, *others = commands_of(text)
        text = steps(comment(f"Run this on that node only if the cluster has lost quorum: {start}"), *others)
    vm = _clustered_vm(request, cluster)
    if vm is not None and not is_placed:
        text = wherever_it_is(cluster, vm.id, text)
    if vm is not None and not is_placed and isinstance(request, LiveMigrate | QuickMigrate):
        # The real cluster may have chosen that node already.
        is_away = f"(Get-NameOf ({get_role(cluster, vm.id)}).OwnerNode) -ne {quoted(node_name(cluster, request.to))}"
        text = steps(f"if ({is_away}) {{", *indented(text), "}")
    return text


def with_result_guards(
    step: RunbookStep,
    request: Request,
    before: Cluster,
    after: Cluster,
    vm: VmId | None,
    *,
    written_for: Cluster | None = None,
) -> RunbookStep:
    """Return the step with guards for what its request changed in the lab.

    `vm` is the VM that it affects or created. `written_for` is the cluster whose names the commands use, if that
    is an earlier one than `before`.
    """
    results = list(request_guards.cluster_result_guards(request, before, after))
    if vm is not None:
        old = before.vms.get(vm)
        results += vm_guards.vm_result_guards(request, old, before, vm, after)
    changed_vms = (vm, *(getattr(request, "vms", None) or ()))
    ids = role_ids(before, vms_in(request, before)) | role_ids(after, changed_vms)
    if written_for is not None:
        ids |= role_ids(written_for, vms_in(request, written_for))
    step = replace(step, after=(*step.after, *results))
    return with_switch_parameters(with_folder_parameters(with_roles_by_id(step, ids), before, after), before)


def with_forecast(step: RunbookStep, forecast: StepForecast) -> RunbookStep:
    """Return the step with its forecast.

    A step that moves VMs back only waits for them, so its timeout is raised to three times the forecast.
    """
    forecast = replace(forecast, seconds=max(forecast.seconds, step.forecast.seconds))
    patience_minutes = step.patience_minutes
    if step.phase is NightStep.MOVE_BACK:
        wait_seconds = max(3.0 * forecast.seconds, forecast.slow_seconds)
        patience_minutes = max(patience_minutes, math.ceil(wait_seconds / 60.0))
    return replace(step, forecast=forecast, patience_minutes=patience_minutes)


def _on_chosen_cluster(cluster: Cluster, text: str) -> str:
    """Return Storage module commands with the lab's cluster replaced by `$Cluster`, which may be a test cluster."""
    return text.replace(cim_session(cluster), "-CimSession $Cluster")


def _clustered_vm(request: Request, cluster: Cluster) -> VirtualMachine | None:
    """Return the VM that a request is about, if the cluster has a role for it."""
    vm = request.vm_in(cluster)
    if vm is None or not vm.highly_available:
        return None
    return vm


def _states_before(request: Request, cluster: Cluster, *, is_placed: bool) -> Iterator[Declared]:
    """Return the guards that must pass before a request."""
    vm = _clustered_vm(request, cluster)
    if vm is not None:
        yield AsRead(common_guards.vm_is(cluster, vm.id, on=vm.owner if is_placed else None))
    yield from _STATES_BEFORE.of(request, cluster, is_placed)


@_STATES_BEFORE.register(LiveMigrate, QuickMigrate, MoveVm)
def _target_is_ready(
    request: LiveMigrate | QuickMigrate | MoveVm, cluster: Cluster, _is_placed: bool
) -> Iterator[Declared]:
    if (vm := _clustered_vm(request, cluster)) is not None:
        yield Guard(common_guards.node_is(cluster, request.to, "Up"), is_early=not isinstance(request, LiveMigrate))
        if vm.state.holds_memory:
            yield from map(Checked, common_guards.has_memory_for(cluster, request.to, vm))
        yield from map(AsRead, common_guards.has_storage(cluster))


@_STATES_BEFORE.register(StartVm)
def _node_has_memory(request: StartVm, cluster: Cluster, is_placed: bool) -> Iterator[Checked]:
    if is_placed and (vm := _clustered_vm(request, cluster)) is not None:
        yield from map(Checked, common_guards.has_memory_for(cluster, vm.owner, vm, at_start=True))


@_STATES_BEFORE.register(NodeRequest)
def _node_is_as_in_lab(request: NodeRequest, cluster: Cluster, _is_placed: bool) -> Iterator[AsRead]:
    # Sources disagree on the state of a quarantined node, and without quorum there is no response.
    if isinstance(request, ClearQuarantine | ForceQuorum) or not _is_member(cluster, request.node):
        return
    if isinstance(request, StopClusterService | ShutDownNode) and drains_before_stop(cluster, request.node):
        return  # The guards of its drain know that a repeated step finds the node paused.
    states = {NodeState.UP: "Up", NodeState.PAUSED: "Paused", NodeState.DOWN: "Down"}
    if state := states.get(cluster.nodes[request.node].state):
        yield AsRead(common_guards.node_is(cluster, request.node, state))


@_STATES_BEFORE.register(EvictNode)
def _node_is_empty(request: EvictNode, cluster: Cluster, _is_placed: bool) -> Iterator[Checked]:
    if _is_member(cluster, request.node):
        yield Checked(common_guards.is_drained(cluster, request.node))


def _has_power(cluster: Cluster, node: NodeId) -> bool:
    return node in cluster.nodes and cluster.nodes[node].has_power


def _is_member(cluster: Cluster, node: NodeId) -> bool:
    return node in cluster.nodes and cluster.nodes[node].is_member


@_STATES_AFTER.register(LiveMigrate, QuickMigrate, MoveVm)
def _role_has_moved(request: LiveMigrate | QuickMigrate | MoveVm, cluster: Cluster) -> Iterator[str]:
    if (vm := _clustered_vm(request, cluster)) is not None:
        starts = isinstance(request, MoveVm) and request.then_start
        yield common_guards.vm_is(cluster, vm.id, "Online" if starts else "", request.to)


@_STATES_AFTER.register(*_SET_A_STATE)
def _role_has_state(request: Request, cluster: Cluster) -> Iterator[str]:
    if (vm := _clustered_vm(request, cluster)) is not None:
        state = "Online" if request.leads_to in (VmState.RUNNING, VmState.PAUSED) else "Offline"
        yield common_guards.vm_is(cluster, vm.id, state)


@_STATES_AFTER.register(PauseNode)
def _node_is_paused(request: PauseNode, cluster: Cluster) -> Iterator[str]:
    yield common_guards.node_is(cluster, request.node, "Paused")


@_STATES_AFTER.register(ResumeNode, AddNode)
def _node_is_up(request: ResumeNode | AddNode, cluster: Cluster) -> Iterator[str]:
    yield common_guards.node_is(cluster, request.node, "Up")


@_STATES_AFTER.register(RestoreWitnessShare)
def _witness_is_online(_request: RestoreWitnessShare, _cluster: Cluster) -> Iterator[str]:
    yield "Assert-Witness -Required"


@_STATES_AFTER.register(StartClusterService, ClearQuarantine, ForceQuorum, PowerOnNode)
def _node_has_joined(request: NodeRequest, cluster: Cluster) -> Iterator[str]:
    is_paused = request.node in cluster.nodes and cluster.nodes[request.node].resumes_paused
    yield common_guards.node_is(cluster, request.node, "'Up', 'Paused'" if is_paused else "Up")


@_STATES_AFTER.register(EvictNode)
def _node_has_left(request: EvictNode, cluster: Cluster) -> Iterator[str]:
    name = node_name(cluster, request.node)
    yield common_guards.value_is(f"The membership of {name}", f"(Test-Member {quoted(name)})", False)


@_STATES_AFTER.register(StopClusterService, ShutDownNode)
def _node_is_down(request: NodeRequest, cluster: Cluster) -> Iterator[str]:
    if _is_member(cluster, request.node):
        yield common_guards.node_is(cluster, request.node, "Down")


@_STATES_AFTER.register(ShutDownNode)
def _server_is_off(request: ShutDownNode, cluster: Cluster) -> Iterator[str]:
    name = node_name(cluster, request.node)
    answers = f"(Test-Connection -ComputerName {quoted(name)} -Count 1 -Quiet)"
    yield common_guards.value_is(f"The ping response from {name}", answers, False)
