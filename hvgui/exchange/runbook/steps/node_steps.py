"""The runbook steps that take nodes out of service: draining, and storage maintenance mode."""

from collections.abc import Collection, Iterator, Mapping, Sequence

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.vms.automatic_checkpoints import may_have_automatic_checkpoint
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.names import list_names
from hvgui.exchange.runbook.core.cmdlet_registry import WrittenLines
from hvgui.exchange.runbook.core.guard import AsRead, Unseen, lines_of, obstacles_in
from hvgui.exchange.runbook.core.plan import (
    RunbookStep,
    unattended_commands,
)
from hvgui.exchange.runbook.core.step_parts import arc_warnings, with_hosts
from hvgui.exchange.runbook.guards import common_guards, drain_guards
from hvgui.exchange.runbook.guards.failure_leftovers import left_behind_by
from hvgui.exchange.runbook.guards.space_guards import SAVES, save_guard, stop_guard
from hvgui.exchange.runbook.guards.vm_guards import vm_lookup
from hvgui.requests.bases import NodeRequest
from hvgui.requests.checks.migration.host_rules import is_stopped_by_move_type
from hvgui.requests.checks.nodes.drain_checks import bound_vms, still_there
from hvgui.requests.checks.storage.pool_checks import drain_takes_drives
from hvgui.requests.core.powershell import (
    commands_of,
    get,
    get_role,
    is_2012,
    on_node,
    quoted,
    quoted_list,
    steps,
    wherever_it_is,
)
from hvgui.requests.core.problems import vm_names
from hvgui.requests.core.request import node_name
from hvgui.requests.nodes.maintenance import (
    RESTART_MINUTES,
)
from hvgui.requests.nodes.pause_and_drain import (
    VM_RESOURCES,
    VMS_LEAVE,
)
from hvgui.requests.storage.pool import (
    EnableStorageMaintenance,
    StorageMaintenanceRequest,
)
from hvgui.requests.vms.lifecycle import (
    SaveVm,
    VmRequest,
)

_STOP_MINUTES = 15
"""How long the script waits for a VM that it shuts down or saves."""


def taking_out(step: RunbookStep, request: NodeRequest, cluster: Cluster, stopped: Collection[VmId]) -> RunbookStep:
    """Return the step with guards that the cluster can do without a node that is still a member."""
    node = cluster.nodes.get(request.node)
    if node is None or not node.is_up:
        return step
    spared = _can_be_spared(cluster, node.id, is_paused=node.state is NodeState.PAUSED)
    return replace(
        step, before=(*step.before, *common_guards.is_healthy(cluster, stopped), *spared), takes_node_out=True
    )


def _can_be_spared(cluster: Cluster, node: NodeId, *, is_paused: bool) -> Iterator[str]:
    if is_2012(cluster) and not cluster.is_standalone:
        yield drain_guards.no_update_run(cluster).line
    yield from common_guards.pool_can_spare(cluster, node, is_paused=is_paused)
    if cluster.pool.exists and not is_paused and node not in cluster.pool.in_maintenance:
        yield "Assert-Drives"


def draining_by_hand(step: RunbookStep, cluster: Cluster, node: NodeId) -> RunbookStep:
    """Return the step in which a person drains a node, takes it down and brings it back."""
    names = (node_name(cluster, node),)
    state = "Paused" if cluster.nodes[node].state is NodeState.PAUSED else "Up"
    is_back = common_guards.node_is(cluster, node, state)
    return replace(
        step,
        before=(*step.before, *common_guards.has_no_unclustered_vms(cluster, node)),
        after=(is_back, *step.after),
        patience_minutes=RESTART_MINUTES,
        takes_down=names if is_2012(cluster) else (),
        drains=names,
    )


def drain_step(
    cluster: Cluster, node: NodeId, stopped: Collection[VmId] = (), *, is_placed: bool = False
) -> RunbookStep:
    """Drain a node once the cluster is healthy and the other nodes can host its VMs."""
    return batch_drain_step(cluster, (node,), stopped, {}, is_placed=is_placed)


def draining_first(
    step: RunbookStep, cluster: Cluster, node: NodeId, stopped: Collection[VmId], *, is_placed: bool
) -> RunbookStep:
    """Return the step that stops a Cluster service, with the guards of the drain that its commands begin with."""
    drain = drain_step(cluster, node, stopped, is_placed=is_placed)
    warnings = (*drain.warnings, *_staying_warnings(cluster, node))
    return replace(
        _undoing_drain(step, cluster, (node,)),
        before=tuple(dict.fromkeys((*step.before, *drain.before))),
        takes_node_out=True,
        drains=drain.drains,
        early=(*step.early, *drain.early),
        remarks=(*step.remarks, *warnings),
        warnings=(*step.warnings, *warnings),
    )


def _staying_warnings(cluster: Cluster, node: NodeId) -> Iterator[str]:
    """The lab saves the VMs that can't leave. A script doesn't, because it never goes on after a failed drain."""
    if bound := list(bound_vms(cluster, node)):
        names = vm_names(cluster, bound)
        drain = f"the drain of {node_name(cluster, node)}"
        yield f"The script stops after {drain} unless you shut down or move {names} first."


def resuming_after_stop(step: RunbookStep, cluster: Cluster, node: NodeId) -> RunbookStep:
    """Return the step that brings a node back, with the wait for its drives if its drain has taken them out."""
    if node in cluster.nodes and cluster.nodes[node].was_paused_for_stop and drain_takes_drives(cluster, node):
        return ending_storage_mode(step, cluster, node)
    return step


def batch_drain_step(
    cluster: Cluster,
    nodes: Sequence[NodeId],
    stopped: Collection[VmId],
    stops: Mapping[VmId, VmRequest],
    *,
    notes_vms: bool = False,
    with_drives: Sequence[NodeId] = (),
    is_placed: bool = False,
) -> RunbookStep:
    """Return the step that drains several nodes together.

    `stopped` has the VMs that are already off, and `stops` the requests that stop those which can't move. With
    `notes_vms`, the script notes where the VMs were, to move them back. The drives of the nodes in `with_drives` are in
    storage maintenance mode afterward. `is_placed` says whether the real nodes are certain to have the lab's VMs.
    """
    offline = [common_guards.vm_is(cluster, vm, "Offline") for vm in stops]
    run = steps(
        *(_stop_command(cluster, stop) for stop in stops.values()),
        *(f"Wait-For {{ {guard} }} {_STOP_MINUTES}" for guard in offline),
        *_waits_after_stops(cluster, stops),
        f"Save-Home {node_list(cluster, nodes)}" if notes_vms else "",
        *_drain_commands(cluster, nodes, only_running=bool(stops)),
        *(f"Start-StorageMaintenance {node_list(cluster, (node,))}" for node in with_drives),
    )
    in_maintenance = (common_guards.storage_maintenance_is(cluster, node, "On") for node in with_drives)
    bound = (vm for node in nodes for vm in bound_vms(cluster, node))
    still_online = common_guards.are_still_online(cluster, dict.fromkeys((*stopped, *stops, *bound)))
    staying_bytes = sum(cluster.vms[vm].assigned_bytes for vm in stops)
    title = f"Drain {node_title(cluster, nodes)}"
    if stops:
        verb = "Save" if all(isinstance(stop, SaveVm) for stop in stops.values()) else "Shut down"
        title = f"{verb} {vm_names(cluster, list(stops))} and drain {node_title(cluster, nodes)}"
    stopping = _stopped_by_move_type(cluster, nodes, stops)
    warnings = (*arc_warnings(cluster, stops.values()), *_move_type_warnings(cluster, title, stopping))
    before = (
        *_are_not_paused(cluster, nodes),
        *drain_guards.others_have_room(cluster, nodes, staying_bytes),
        *drain_guards.vms_can_leave(cluster, nodes),
        *(Unseen(f"$null = Get-StorageMaintenance {node_list(cluster, (node,))}") for node in with_drives),
        *drain_guards.nothing_is_in_the_way(cluster, nodes),
        *drain_guards.is_healthy(cluster, (*stopped, *stops)),
        *_space_for_stops(cluster, stops),
        *drain_guards.drain_is_as_forecast(cluster, nodes, stops, is_placed=is_placed),
    )
    step = RunbookStep(
        title,
        unattended_commands(run),
        lines_of(before),
        (*are_drained(cluster, nodes), *offline, *in_maintenance, still_online),
        patience_minutes=drain_guards.DRAIN_MINUTES,
        takes_node_out=True,
        drains=node_names(cluster, nodes),
        left_behind=tuple(line for stop in stops.values() for line in left_behind_by(stop, cluster)),
        stops_vms=bool(stops),
        early=tuple(_guards_of_roles(cluster, stopping)),
        remarks=warnings,
        warnings=warnings,
        obstacles=obstacles_in(before),
    )
    return with_hosts(_undoing_drain(step, cluster, nodes), cluster)


def _are_not_paused(cluster: Cluster, nodes: Sequence[NodeId]) -> Iterator[AsRead]:
    """A node that is paused before the first attempt is somebody else's, and mustn't be resumed for a new drain."""
    if up := [node for node in nodes if cluster.nodes[node].state is NodeState.UP]:
        yield AsRead(common_guards.on_first_attempt(nodes_are(cluster, up, "Up")))


def _space_for_stops(cluster: Cluster, stops: Mapping[VmId, VmRequest]) -> Iterator[Unseen]:
    saved = []
    shut_down = []
    for vm, stop in stops.items():
        if WrittenLines(stop, cluster, commands_of(stop.statements(cluster))).has(*SAVES):
            saved.append(cluster.vms[vm])
        else:
            shut_down.append(cluster.vms[vm])
    if saved:
        yield Unseen(save_guard(cluster, saved))
    if guard := stop_guard(cluster, shut_down):
        yield Unseen(guard)


def _waits_after_stops(cluster: Cluster, stops: Collection[VmId]) -> Iterator[str]:
    """A VM isn't drained while its shutdown merges an automatic checkpoint."""
    for vm in (cluster.vms[vm_id] for vm_id in stops):
        if may_have_automatic_checkpoint(cluster.profile, vm):
            yield f"Wait-Merge ({vm_lookup(cluster, vm)}) -JustAsked"


def _stopped_by_move_type(cluster: Cluster, nodes: Sequence[NodeId], stops: Collection[VmId]) -> list[VirtualMachine]:
    """Return the VMs for which the last guard won't let the drain begin. The preflight looks at them already."""
    moving = (vm for node in nodes for vm in still_there(cluster, node) if vm.id not in stops)
    return [vm for vm in moving if is_stopped_by_move_type(vm)]


def _move_type_warnings(cluster: Cluster, title: str, stopping: Sequence[VirtualMachine]) -> Iterator[str]:
    if stopping:
        names = vm_names(cluster, [vm.id for vm in stopping])
        yield f"{title} would stop {names}. The script refuses that: set the move type to live migration first."


def _guards_of_roles(cluster: Cluster, moving: Collection[VirtualMachine]) -> Iterator[str]:
    if moving and is_2012(cluster):
        roles = quoted_list(vm.role_name for vm in moving)
        yield f"{common_guards.moves_are_as_forecast(cluster, moving)} -Among {roles}"


def failing_back(step: RunbookStep, cluster: Cluster, node: NodeId, stopped: Collection[VmId]) -> RunbookStep:
    """Return the step that resumes a node, with the guard of the VMs that fail back to it, and the wait for them."""
    last_guards = tuple(drain_guards.failback_is_as_forecast(cluster, node))
    return replace(
        step,
        before=(*step.before, *lines_of(last_guards)),
        run=(*step.run, drain_guards.wait_for_failback(cluster, node)),
        after=(*step.after, common_guards.are_still_online(cluster, stopped)),
        patience_minutes=60,
        nodes=node_names(cluster, (node,)),
        obstacles=(*step.obstacles, *obstacles_in(last_guards)),
    )


def _undoing_drain(step: RunbookStep, cluster: Cluster, nodes: Sequence[NodeId]) -> RunbookStep:
    """Return a step that first resumes the nodes that a failed drain has left paused, in the lab or in an attempt."""
    undo: tuple[str, ...]
    if is_2012(cluster):
        undo = (f"Undo-Drain {node_list(cluster, nodes)}{common_guards.offline_disks(cluster)}",)
    else:
        resumes = (if_paused(cluster, node, on_node(cluster, "Resume-ClusterNode", node)) for node in nodes)
        undo = unattended_commands(steps(*resumes))
    if any(cluster.nodes[node].state is NodeState.PAUSED for node in nodes):
        return replace(step, run=(*undo, *step.run))
    return replace(step, undo_attempt=undo)


def if_paused(cluster: Cluster, node: NodeId, text: str) -> str:
    """Return commands that only run while a node is paused."""
    is_paused = f"({get('Get-ClusterNode', node_name(cluster, node))}).State -eq 'Paused'"
    return f"if ({is_paused}) {{ {'; '.join(commands_of(text))} }}"


def _drain_commands(cluster: Cluster, nodes: Sequence[NodeId], *, only_running: bool) -> Iterator[str]:
    if not is_2012(cluster):
        # All are paused first, so that no VM moves to another one of them.
        yield from (on_node(cluster, "Suspend-ClusterNode", node) for node in nodes)
        running = f"{VM_RESOURCES} | Where-Object {{ $_.State -eq 'Online' }}"
        leave = VMS_LEAVE.replace(VM_RESOURCES, running) if only_running else VMS_LEAVE
        yield from (f"{get('Get-ClusterNode', node_name(cluster, node))} | {leave}" for node in nodes)
    elif len(nodes) > 1:
        yield f"Invoke-Drain {node_list(cluster, nodes)}"
    else:
        yield f"{on_node(cluster, 'Suspend-ClusterNode', nodes[0])} -Drain -Wait"


def _stop_command(cluster: Cluster, stop: VmRequest) -> str:
    """Stop a clustered VM that still runs."""
    command = wherever_it_is(cluster, stop.vm, stop.statements(cluster))
    return f"if (({get_role(cluster, stop.vm)}).State -eq 'Online') {{ {command} }}"


def are_drained(cluster: Cluster, nodes: Sequence[NodeId]) -> tuple[str, ...]:
    """Check that nodes are paused and have no running VMs that could leave."""
    return (nodes_are(cluster, nodes, "Paused"), *(common_guards.is_drained(cluster, node) for node in nodes))


def nodes_are(cluster: Cluster, nodes: Sequence[NodeId], state: str) -> str:
    """Check the state of nodes."""
    return f"Assert-Node {node_list(cluster, nodes)} {state}"


def node_names(cluster: Cluster, nodes: Sequence[NodeId]) -> tuple[str, ...]:
    """Return the names of nodes."""
    return tuple(node_name(cluster, node) for node in nodes)


def node_list(cluster: Cluster, nodes: Sequence[NodeId]) -> str:
    """Return nodes as an argument in PowerShell."""
    return quoted_list(node_names(cluster, nodes))


def node_title(cluster: Cluster, nodes: Sequence[NodeId]) -> str:
    """Return nodes for a title."""
    return list_names(node_names(cluster, nodes), len(nodes))


def storage_mode_step(cluster: Cluster, request: StorageMaintenanceRequest, *, is_paused: bool) -> RunbookStep:
    """Turn storage maintenance mode on or off, unless it is so already, as after a step that is repeated."""
    node = request.node
    is_on = isinstance(request, EnableStorageMaintenance)
    name = quoted(node_name(cluster, node))
    run = (f"Start-StorageMaintenance {name}",) if is_on else end_of_storage_mode(name)
    before = tuple(_can_be_spared(cluster, node, is_paused=is_paused)) if is_on else ()
    after = (common_guards.storage_maintenance_is(cluster, node, "On" if is_on else "Off"),)
    if not is_on and node in cluster.pool.drained:
        return RunbookStep(request.title(cluster), (f"Stop-StorageMaintenance {name} -IfOwn",))  # the resume ends it
    return with_hosts(RunbookStep(request.title(cluster), run, before, after, 15, takes_node_out=is_on), cluster)


def ending_storage_mode(resume: RunbookStep, cluster: Cluster, node: NodeId) -> RunbookStep:
    """Return the step that resumes a node whose drives are out of the pool since its drain."""
    name = quoted(node_name(cluster, node))
    run = (f"Stop-StorageMaintenance {name} -IfOwn", *resume.run, f"Clear-StorageMaintenance {name}")
    return replace(resume, run=run, after=(*resume.after, common_guards.storage_maintenance_is(cluster, node, "Off")))


def end_of_storage_mode(name: str) -> tuple[str, ...]:
    """Return the commands that end storage maintenance mode. `name` is the node's name, already quoted."""
    return f"Stop-StorageMaintenance {name}", f"Clear-StorageMaintenance {name}"
