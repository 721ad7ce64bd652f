"""Turns each request of a rehearsal into runbook steps."""

from __future__ import annotations

from collections.abc import Collection, Iterator

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.releases.profiles import capabilities
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.exchange.inventory.nodes import first_build
from hvgui.exchange.runbook import checks
from hvgui.exchange.runbook.plan import WORK, RunbookStep, literals_and_comments, prompts_of, unattended_commands
from hvgui.requests.balancing.load_balancing import DismissTip
from hvgui.requests.cancel import CancelRequest
from hvgui.requests.checks.drain_checks import bound_vms
from hvgui.requests.core.powershell import (
    cim_session,
    commands_of,
    comment,
    get,
    is_2012,
    on_node,
    quoted,
    steps,
    stop_if,
    wherever_it_is,
)
from hvgui.requests.core.request import NodeRequest, Request, node_name
from hvgui.requests.failover.fault_domains import FailPlace, RestorePlace, SetSanFaultDomain
from hvgui.requests.failover.quorum import FailWitnessShare, ForceQuorum, RestoreWitnessShare
from hvgui.requests.failover.resiliency import ClearQuarantine
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import MoveVm, QuickMigrate
from hvgui.requests.network.cluster_networks import (
    CutLink,
    HealNetwork,
    PartitionNetwork,
    RestoreLink,
    SetHeartbeatLoss,
    SetLinkLatency,
    SetLinkSpeed,
)
from hvgui.requests.nodes.failures import (
    CrashClusterService,
    CrashNode,
    HangClusterService,
    MisconfigureNode,
    PowerOnNode,
    SetNodeRight,
)
from hvgui.requests.nodes.maintenance import (
    RESTART_MINUTES,
    UNTIL_RESTARTED,
    CancelMaintenance,
    PatchNodes,
    UpgradeNodes,
    installation_of,
    name_of_next,
)
from hvgui.requests.nodes.membership import AddNode, EvictNode, StartClusterService, StopClusterService
from hvgui.requests.nodes.pause_and_drain import DrainNode, PauseNode, ResumeNode, resume_with_failback
from hvgui.requests.nodes.random_failures import StartChaos, StopChaos
from hvgui.requests.nodes.shutdown import ShutDownCluster, ShutDownNode, StartCluster
from hvgui.requests.storage.pool import (
    DisableStorageMaintenance,
    EnableStorageMaintenance,
    FailDrive,
    PoolRequest,
    RestoreDrive,
    StorageMaintenanceRequest,
)
from hvgui.requests.storage.sans import (
    FailLun,
    FailPath,
    FailSan,
    RestoreLun,
    RestorePath,
    RestoreSan,
    SetPathSpeed,
    SetSanLatency,
)
from hvgui.requests.vms.lifecycle import (
    DeleteSavedState,
    PauseVm,
    ResetVm,
    ResumeVm,
    SaveVm,
    ShutDownVm,
    StartVm,
    TurnOffVm,
    VmRequest,
)
from hvgui.requests.vms.memory_and_processors import SetClients, SetLoad
from hvgui.requests.vms.settings import SetDomainController
from hvgui.requests.vms.snapshots import MergeSnapshots

ONLY_SIMULATED: tuple[type[Request], ...] = (
    *(CrashNode, CutLink, PowerOnNode, RestoreLink, SetLinkSpeed, SetLoad, SetClients, StartChaos, StopChaos),
    *(CrashClusterService, HangClusterService, FailWitnessShare, RestoreWitnessShare),
    *(HealNetwork, PartitionNetwork, SetHeartbeatLoss, FailDrive, RestoreDrive),
    *(FailLun, FailPath, FailSan, RestoreLun, RestorePath, RestoreSan, SetPathSpeed, SetLinkLatency, SetSanLatency),
    *(MisconfigureNode, SetNodeRight, FailPlace, RestorePlace, SetSanFaultDomain, SetDomainController),
)
"""Failures and loads, which are part of a rehearsal but are never applied to a real cluster."""
LEAVES_NO_TRACE: tuple[type[Request], ...] = (CancelMaintenance, CancelRequest, DismissTip, MergeSnapshots)
"""Requests that only end something in the lab, or happen automatically on a real cluster. Runbooks omit them."""
DRAIN, RESTART, RETURN = "drain", "restart", "return"
"""The parts of a node's maintenance that take time."""
_STORAGE_MODE = "storage maintenance mode"

_ENDS_ONLINE = (StartVm, ResetVm, PauseVm, ResumeVm)
_ENDS_OFFLINE = (ShutDownVm, TurnOffVm, SaveVm, DeleteSavedState)


CHOSEN_BY_CLUSTER: tuple[type[Request], ...] = (DrainNode, PatchNodes, StopClusterService, ShutDownNode, StartCluster)
"""After these requests, VMs may be on different nodes than in the rehearsal, because the cluster places them."""


def step_of(
    request: Request, cluster: Cluster, *, is_placed: bool = True, now_ns: int = 0, stopped: Collection[VmId] = ()
) -> RunbookStep:
    """Return the step for a request, which `with_result_checks` completes.

    `cluster` is the state before the request. `is_placed` says whether its VM is certain to be on the same node in
    reality. For `stopped`, see `checks.is_healthy`.
    """
    if isinstance(request, DrainNode):
        return drain_step(cluster, request.node, stopped)
    if isinstance(request, StorageMaintenanceRequest) and request.node in cluster.pool.nodes:
        return _storage_mode_step(cluster, request, is_paused=cluster.nodes[request.node].state is NodeState.PAUSED)
    text = request.powershell_at(cluster, now_ns)
    if isinstance(request, PoolRequest):
        text = _on_chosen_cluster(cluster, text)
    if isinstance(request, ForceQuorum):
        # The failure before it was only simulated, and forcing a cluster that has quorum splits it.
        text = comment(f"Run this on that node only if the cluster has lost quorum: {text}")
    if isinstance(request, ShutDownCluster | StartCluster):
        # The script queries the cluster before and after every command, and a stopped cluster doesn't respond.
        text = steps(comment("Run this in another window:"), *(comment(one.lstrip("# ")) for one in commands_of(text)))
    vm = _clustered(request, cluster)
    if vm is not None and not is_placed:
        text = wherever_it_is(cluster, vm.id, text)
    run = unattended_commands(text)
    before = (*_before(request, cluster, is_placed=is_placed), *checks.preconditions(request, cluster))
    step = RunbookStep(
        request.title(cluster),
        run,
        tuple(dict.fromkeys(before)),
        (*_after(request, cluster), *checks.cluster_property_checks(run)),
        parameters=prompts_of(text),
    )
    if isinstance(request, StopClusterService | EvictNode | ShutDownNode):
        step = _taking_out(step, request, cluster, stopped)
    if isinstance(request, ShutDownNode):
        step = replace(step, before=(*step.before, *checks.has_no_unclustered_vms(cluster, request.node)))
        step = replace(step, patience_minutes=RESTART_MINUTES, takes_down=node_name(cluster, request.node))
    if isinstance(request, ResumeNode) and request.failback:
        step = replace(step, after=(*step.after, checks.is_healthy(cluster, stopped)[0]), patience_minutes=60)
    return _with_hosts(step, cluster)


def with_result_checks(
    step: RunbookStep, request: Request, before: Cluster, after: Cluster, vm: VmId | None
) -> RunbookStep:
    """Return the step with checks for what its request changed in the lab.

    `vm` is the VM that it affects or created.
    """
    found, needs = list(checks.cluster_result_checks(request, before, after)), step.before
    if vm is not None:
        old = before.vms.get(vm)
        found += checks.vm_result_checks(request, old, before, vm, after)
        if vm in after.vms and (old is None or old.name.casefold() != after.vms[vm].name.casefold()):
            needs = (*needs, *checks.name_is_free(before, after.vms[vm].name))
    return replace(step, before=needs, after=(*step.after, *found))


def _on_chosen_cluster(cluster: Cluster, text: str) -> str:
    """Return commands of the Storage module for the cluster that the script runs against, which may be a test one."""
    return text.replace(cim_session(cluster), "-CimSession $Cluster")


def _storage_mode_step(cluster: Cluster, request: StorageMaintenanceRequest, *, is_paused: bool) -> RunbookStep:
    """Turn storage maintenance mode on or off, unless it is so already, as after a step that is repeated."""
    node, is_on = request.node, isinstance(request, EnableStorageMaintenance)
    state = "On" if is_on else "Off"
    (command,) = unattended_commands(_on_chosen_cluster(cluster, request.powershell(cluster)))
    run = f"if ((Get-StorageMaintenance {quoted(node_name(cluster, node))}) -ne '{state}') {{ {command} }}"
    before = checks.pool_can_spare(cluster, node, is_paused=is_paused) if is_on else ()
    after = (checks.storage_maintenance_is(cluster, node, state),)
    return _with_hosts(RunbookStep(request.title(cluster), (run,), before, after, 15), cluster)


def _clustered(request: Request, cluster: Cluster) -> VirtualMachine | None:
    """The VM that a request is about, if the cluster has a role for it."""
    found: VmId | None = getattr(request, "vm", None)
    vm = None if found is None else cluster.vms.get(found)
    return vm if vm is not None and vm.highly_available else None


def _with_hosts(step: RunbookStep, cluster: Cluster) -> RunbookStep:
    """The step with the servers that its commands and checks name."""
    texts = literals_and_comments((*step.before, *step.run))
    named = [node for node in cluster.nodes.values() if quoted(node.name) in texts]
    return replace(
        step,
        hosts=tuple(node.name for node in named if node.is_member),
        outside=tuple(node.name for node in named if not node.is_member),
    )


def _taking_out(step: RunbookStep, request: NodeRequest, cluster: Cluster, stopped: Collection[VmId]) -> RunbookStep:
    """Return the step with checks that the cluster can do without a node that is still a member."""
    node = cluster.nodes.get(request.node)
    if node is None or not node.is_up:
        return step
    repaired = checks.pool_can_spare(cluster, node.id, is_paused=node.state is NodeState.PAUSED)
    return replace(step, before=(*step.before, *checks.is_healthy(cluster, stopped), *repaired))


def maintenance_steps(
    request: PatchNodes, cluster: Cluster, stopped: Collection[VmId] = ()
) -> Iterator[tuple[NodeId, str, RunbookStep]]:
    """Return the steps of rolling maintenance, each with its node and its phase."""
    for node in request.meant(cluster):
        drain = drain_step(cluster, node, stopped)
        is_upgrade = isinstance(request, UpgradeNodes)
        # A VM that can't leave its node is off while the node restarts.
        resting = (*stopped, *bound_vms(cluster, node))
        drained = (checks.node_is(cluster, node, "Paused"), checks.is_drained(cluster, node))
        ready = (*drained, *checks.is_healthy(cluster, resting), *checks.pool_can_spare(cluster, node, is_paused=True))
        if request.restarts or is_upgrade:
            spared = checks.has_no_unclustered_vms(cluster, node)
            drain = replace(drain, before=(checks.script_runs_elsewhere(cluster, node), *drain.before, *spared))
            ready = (*ready, *spared)
        yield node, DRAIN, drain
        if is_upgrade:
            yield node, RESTART, _installation_step(cluster, node, ready)
            continue
        work = _restart_step(cluster, node, ready) if request.restarts else _work_step(cluster, node, ready)
        has_drives = node in cluster.pool.nodes
        if has_drives:
            yield node, _STORAGE_MODE, _storage_mode_step(cluster, EnableStorageMaintenance(node), is_paused=True)
        yield node, RESTART, work
        if has_drives:
            yield node, _STORAGE_MODE, _storage_mode_step(cluster, DisableStorageMaintenance(node), is_paused=True)
        yield node, RETURN, _resume_step(cluster, ResumeNode(node, request.failback), resting)


def _resume_step(cluster: Cluster, request: ResumeNode, resting: Collection[VmId]) -> RunbookStep:
    """Resume a node after its maintenance, and wait until all roles that fail back are online again."""
    node, text = request.node, request.powershell(cluster)
    if request.failback:
        text = resume_with_failback(cluster, node, (vm for vm in cluster.vms_on(node) if vm not in resting))
    moved = checks.is_healthy(cluster, resting)[:1] if request.failback else ()
    after = (checks.node_is(cluster, node, "Up"), *checks.has_storage(cluster), *moved)
    before = (checks.node_is(cluster, node, "Paused"),)
    step = RunbookStep(request.title(cluster), unattended_commands(text), before, after, 60 if request.failback else 5)
    return _with_hosts(step, cluster)


def drain_step(cluster: Cluster, node: NodeId, stopped: Collection[VmId] = ()) -> RunbookStep:
    """Drain a node once the cluster is healthy and the other nodes can host its VMs."""
    drain = f"{on_node(cluster, 'Suspend-ClusterNode', node)} -Drain -Wait"
    # A failed drain leaves the node paused. It is drained again, and a pool is only repaired with all of its nodes.
    resume = on_node(cluster, "Resume-ClusterNode", node, "-Failback NoFailback" if is_2012(cluster) else "")
    is_paused = f"({get('Get-ClusterNode', node_name(cluster, node))}).State -eq 'Paused'"
    run = steps(
        f"if ({is_paused}) {{ {resume} }}",
        *checks.pool_can_spare(cluster, node, is_paused=False),
        drain if is_2012(cluster) else DrainNode(node).powershell(cluster),
    )
    still_online = checks.is_healthy(cluster, (*stopped, *bound_vms(cluster, node)))[0]
    step = RunbookStep(
        f"Drain {node_name(cluster, node)}",
        unattended_commands(run),
        (*checks.can_be_drained(cluster, node), *checks.is_healthy(cluster, stopped)),
        (checks.node_is(cluster, node, "Paused"), checks.is_drained(cluster, node), still_online),
        60,
    )
    return _with_hosts(step, cluster)


def _work_step(cluster: Cluster, node: NodeId, ready: tuple[str, ...]) -> RunbookStep:
    name = node_name(cluster, node)
    after = (checks.node_is(cluster, node, "Paused"),)
    return RunbookStep(f"Maintain {name}", (f"{WORK} {quoted(name)}",), ready, after, RESTART_MINUTES, hosts=(name,))


def _restart_step(cluster: Cluster, node: NodeId, ready: tuple[str, ...]) -> RunbookStep:
    name = node_name(cluster, node)
    booted = f"(Get-BootTime {quoted(name)})"
    restart = f"Restart-Computer -ComputerName {quoted(name)} -Force"
    return RunbookStep(
        f"Restart {name} for its updates",
        (
            f"{WORK} {quoted(name)} -IfGiven  # the restart only installs pending updates",
            f"Save-Value {booted}",
            f"{restart} {UNTIL_RESTARTED}" if is_2012(cluster) else restart,
        ),
        (*ready, checks.script_runs_elsewhere(cluster, node)),
        (f"Assert-Changed {quoted(f'the boot time of {name}')} {booted}", checks.node_is(cluster, node, "Paused")),
        RESTART_MINUTES,
        hosts=(name,),
        # On 2008 R2 the script runs on a node, so it has to be continued on another node when that one's turn comes.
        takes_down=name if is_2012(cluster) else "",
    )


def _installation_step(cluster: Cluster, node: NodeId, ready: tuple[str, ...]) -> RunbookStep:
    """Evict a drained node, and add it again once the operator has installed the next release.

    If the step is repeated after the eviction, it continues from there.
    """
    name = node_name(cluster, node)
    evict, *install = unattended_commands(steps(*installation_of(cluster, node)))
    is_member = f"Test-Member {quoted(name)}"
    build = f"([int] ({get('Get-ClusterNode', name)}).BuildNumber -gt {first_build(capabilities(cluster.profile))})"
    return RunbookStep(
        f"Install {name_of_next(cluster)} on {name}",
        (f"if ({is_member}) {{ {evict} }}", stop_if(is_member, f"{name} wasn't evicted."), *install),
        (f"if ({is_member}) {{ {'; '.join(ready)} }}", checks.script_runs_elsewhere(cluster, node)),
        (
            checks.node_is(cluster, node, "Up"),
            checks.value_is(f"A later release on {name}", build, True),
            *checks.has_storage(cluster),
        ),
        RESTART_MINUTES,
        outside=(name,),
        takes_down=name,
    )


def _before(request: Request, cluster: Cluster, *, is_placed: bool) -> Iterator[str]:
    """Return the conditions that must hold before a request."""
    vm = _clustered(request, cluster)
    if vm is not None:
        yield checks.vm_is(cluster, vm.id, on=vm.owner if is_placed else None)
    match request:
        case LiveMigrate() | QuickMigrate() | MoveVm() if vm is not None:
            yield checks.node_is(cluster, request.to, "Up")
            if vm.state.holds_memory:
                yield checks.has_memory(cluster, request.to, vm.assigned_bytes)
            yield from checks.has_storage(cluster)
        case StartVm() if vm is not None and is_placed:
            yield checks.has_memory(cluster, vm.owner, vm.memory.settings.startup_bytes)
        case ClearQuarantine() | ForceQuorum():
            pass  # sources disagree on the state of a quarantined node, and without quorum there is no response
        case NodeRequest() if request.node in cluster.nodes and cluster.nodes[request.node].is_member:
            state = {NodeState.UP: "Up", NodeState.PAUSED: "Paused", NodeState.DOWN: "Down"}
            if cluster.nodes[request.node].state in state:
                yield checks.node_is(cluster, request.node, state[cluster.nodes[request.node].state])
            if isinstance(request, EvictNode):
                yield checks.is_drained(cluster, request.node)


def _after(request: Request, cluster: Cluster) -> Iterator[str]:
    """Return the conditions that hold after a request."""
    vm = _clustered(request, cluster)
    match request:
        case LiveMigrate() | QuickMigrate() | MoveVm() if vm is not None:
            starts = isinstance(request, MoveVm) and request.then_start
            yield checks.vm_is(cluster, vm.id, "Online" if starts else "", request.to)
        case VmRequest() if vm is not None:
            if isinstance(request, _ENDS_ONLINE):
                yield checks.vm_is(cluster, vm.id, "Online")
            elif isinstance(request, _ENDS_OFFLINE):
                yield checks.vm_is(cluster, vm.id, "Offline")
        case PauseNode():
            yield checks.node_is(cluster, request.node, "Paused")
        case ResumeNode() | AddNode():
            yield checks.node_is(cluster, request.node, "Up")
        case StartClusterService() | ClearQuarantine() | ForceQuorum():
            is_paused = request.node in cluster.nodes and cluster.nodes[request.node].resumes_paused
            yield checks.node_is(cluster, request.node, "'Up', 'Paused'" if is_paused else "Up")
        case EvictNode():
            name = node_name(cluster, request.node)
            yield checks.value_is(f"The membership of {name}", f"(Test-Member {quoted(name)})", False)
        case StopClusterService():
            yield checks.node_is(cluster, request.node, "Down")
        case ShutDownNode():
            name = node_name(cluster, request.node)
            if request.node in cluster.nodes and cluster.nodes[request.node].is_member:
                yield checks.node_is(cluster, request.node, "Down")
            answers = f"(Test-Connection -ComputerName {quoted(name)} -Count 1 -Quiet)"
            yield checks.value_is(f"The ping response from {name}", answers, False)
