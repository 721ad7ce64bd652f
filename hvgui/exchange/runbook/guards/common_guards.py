"""Builds the PowerShell guards on nodes, VMs, files and storage that runbooks are made of.

Nothing is checked here: where a docstring says "Check that", the function returns lines of PowerShell that will.
`request_guards` and `vm_guards` decide which of them a request gets.
"""

from collections.abc import Collection, Iterable, Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.storage import VirtualDisk, VolumeState
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.records.vm_settings import MoveType
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.live_migration import move_type_threshold
from hvgui.cluster.rules.quorum import model_of
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import MIB
from hvgui.exchange.runbook.core.guard import Guard, Obstacle, WayPast, backup_obstacle
from hvgui.requests.checks.migration.host_rules import restarts_to_move
from hvgui.requests.checks.nodes.drain_checks import bound_vms, is_saved_by_drains, not_clustered
from hvgui.requests.core.powershell import (
    HAS_FILE,
    get_vm,
    is_2012,
    on_file,
    quoted,
    quoted_list,
    role_name,
    truth,
)
from hvgui.requests.core.problems import lun_name
from hvgui.requests.core.request import node_name
from hvgui.requests.storage import pool

_ONLINE = (VmState.RUNNING, VmState.PAUSED, VmState.PAUSED_CRITICAL, VmState.STARTING, VmState.RESTORING)
_HEALTH_FAULTS_FROM = 10
"""The functional level of 2019, which added `Get-HealthFault`."""
Expected = str | int | bool | list[str]
SUBSYSTEM = f"Get-StorageSubSystem -CimSession $Cluster {pool.OF_THE_CLUSTER}"
VM_TYPE = "Get-ClusterResourceType -Name 'Virtual Machine'"


def node_is(cluster: Cluster, node: NodeId, state: str) -> str:
    """Check that a node is `Up`, `Paused` or `Down`."""
    return f"Assert-Node {quoted(node_name(cluster, node))} {state}"


def moves_are_as_forecast(
    cluster: Cluster, moving: Collection[VirtualMachine] | None, stopped: Iterable[VmId] = ()
) -> str:
    """Check that no priority or move type interrupts a VM unannounced, because their reading can be old.

    `moving` has the VMs that the step moves. None: it may be any. Those in `stopped` are off by then. A move type that
    stops a VM never passes. The caller adds `-On` with nodes, or `-Among` with roles.
    """
    threshold = move_type_threshold(cluster)
    vms = [vm for vm in cluster.vms.values() if vm.highly_available] if moving is None else moving
    saved = [vm for vm in vms if is_saved_by_drains(cluster, vm)]
    guard = f"Assert-NoneSaved -UsualThreshold {threshold}"
    if moving is None and any(vm.priority < threshold for vm in saved):
        # A large cluster has too many of them to name in each step.
        guard += " -ByPriority"
        saved = [vm for vm in saved if vm.move_type is not MoveType.LIVE]
    if saved:
        guard += f" -Except {quoted_list(vm.role_name for vm in saved)}"
    restarted = (vm.id for vm in vms if restarts_to_move(vm))
    if names := quoted_list(role_name(cluster, vm) for vm in dict.fromkeys((*stopped, *restarted))):
        guard += f" -Stopped {names}"
    return guard


def is_drained(cluster: Cluster, node: NodeId) -> str:
    """Check that no VM is still running on a node, except those that can't leave it."""
    stay = quoted_list(role_name(cluster, vm) for vm in bound_vms(cluster, node))
    guard = f"Assert-Drained {quoted(node_name(cluster, node))}"
    return f"{guard} -Except {stay}" if stay else guard


def has_no_unclustered_vms(cluster: Cluster, node: NodeId) -> tuple[str, ...]:
    """Check that no unclustered VM runs on a node, except those that went down with it in the rehearsal."""
    if not is_2012(cluster):
        return ()
    known = quoted_list(cluster.vms[vm].name for vm in not_clustered(cluster, node))
    guard = f"Assert-NoLocalVM {quoted(node_name(cluster, node))}"
    if known:
        guard += f" -Except {known}"
    return (guard,)


def vm_is(cluster: Cluster, vm: VmId, state: str = "", on: NodeId | None = None) -> str:
    """Check that a VM's role is `Online` or `Offline` (default: its current state) and, if given, on the node `on`."""
    if not state and cluster.vms[vm].state is VmState.CRITICAL:
        state = "'Offline', 'Failed'"
    if not state and cluster.vms[vm].state is VmState.STOPPING:
        state = "'Online', 'Pending'"
    state = state or state_of(cluster.vms[vm])
    if cluster.vms[vm].reported.role.is_shared:
        state += ", 'PartialOnline'"
    guard = f"Assert-Role {quoted(role_name(cluster, vm))} {state}"
    if on is None:
        return guard
    return f"{guard} -On {quoted(node_name(cluster, on))}"


def state_of(vm: VirtualMachine) -> str:
    """Return the state of a VM's role as the cluster shows it."""
    return "Online" if vm.state in _ONLINE else "Offline"


def has_memory(cluster: Cluster, node: NodeId, size_bytes: int) -> str:
    """Check that a node has at least `size_bytes` of free memory."""
    return f"Assert-Memory {quoted(node_name(cluster, node))} {megabytes_in(size_bytes)}"


def has_memory_for(cluster: Cluster, node: NodeId, vm: VirtualMachine, *, at_start: bool = False) -> Iterator[str]:
    """Check that a node has the memory that a VM has now, or starts with. If that wasn't read, the real VM is asked."""
    if not source_of(cluster, Input.VM_MEMORY, vm).is_stand_in:
        yield has_memory(cluster, node, vm.memory.settings.startup_bytes if at_start else vm.assigned_bytes)
    elif is_2012(cluster):
        real_vm = get_vm(cluster, vm.id)
        size = f"({real_vm} | Get-VMMemory).Startup" if at_start else f"({real_vm}).MemoryAssigned"
        yield f"Assert-Memory {quoted(node_name(cluster, node))} ({size} / 1MB)"


def has_storage(cluster: Cluster, *, is_direct: bool = False) -> tuple[str, ...]:
    """Check that the Cluster Shared Volumes are online, except those that the lab has set otherwise.

    With `is_direct`, none may be in redirected access. Without volumes there is no guard, because listing them fails on
    2008 R2.
    """
    volumes = [volume for volume in cluster.volumes.values() if not volume.share]
    if not volumes:
        return ()
    guard = "Assert-Storage"
    accepted_states = [VolumeState.DIRECT]
    if is_direct:
        guard += " -Direct"
    else:
        accepted_states.append(VolumeState.REDIRECTED)
    exceptions = [lun_name(cluster, volume.lun) for volume in volumes if volume.state not in accepted_states]
    if exceptions:
        guard += f" -Except {quoted_list(exceptions)}"
    return (guard,)


def is_healthy(cluster: Cluster, stopped: Iterable[VmId]) -> tuple[str, ...]:
    """Check that the cluster can do without a node: roles that were online still are, as are the witness and volumes.

    `stopped` has the VMs that may be offline, because they were stopped or failed in the rehearsal.
    """
    if cluster.is_standalone:
        return ()
    return are_still_online(cluster, stopped), has_witness(cluster), *has_storage(cluster, is_direct=True)


def are_still_online(cluster: Cluster, stopped: Iterable[VmId]) -> str:
    """Check that the roles that were online still are, except those of some VMs."""
    return f"Assert-StillOnline {quoted_list(role_name(cluster, vm) for vm in stopped)}".rstrip()


def merge_obstacles(cluster: Cluster, vm: VirtualMachine) -> tuple[Obstacle, ...]:
    """Return the obstacle of `Wait-Merge`, if Hyper-V is merging the files of a VM."""
    task = cluster.task_of(vm)
    if task is None or task.kind is not TaskKind.MERGE:
        return ()
    text = f"Hyper-V is merging the disks of {vm.name}."
    return (Obstacle("busy", text, "Wait until that has finished.", vm.name, way_past=WayPast.WAITING),)


def is_not_backed_up(vm: VirtualMachine) -> Guard:
    """Check that no backup is working on the VM in `$vm`."""
    return Guard("Assert-NoBackup $vm", (backup_obstacle(vm.name),) if vm.protection.is_backing_up else ())


def has_witness(cluster: Cluster) -> str:
    """Check that the witness is online, and that there is one if the lab counts on it."""
    # On 2008 R2, a lab without a chosen model gains and loses its witness with the number of nodes. No step does that.
    is_planned = model_of(cluster).has_witness and (is_2012(cluster) or cluster.quorum.model is not None)
    return "Assert-Witness -Required" if is_planned else "Assert-Witness"


def offline_disks(cluster: Cluster) -> str:
    """Return the argument that names the pool's volumes that are offline in the lab too, or nothing."""
    if not cluster.pool.exists:
        return ""
    offline = (volume.lun for volume in cluster.volumes.values() if volume.state is VolumeState.OFFLINE)
    names = quoted_list(lun_name(cluster, lun) for lun in offline)
    return f" -Offline {names}" if names else ""


def lists_pool_faults(cluster: Cluster) -> bool:
    """Return whether there is a pool whose Health Service a script can ask."""
    return cluster.pool.exists and cluster.profile.functional_level >= _HEALTH_FAULTS_FROM


def pool_is_repaired(cluster: Cluster, *, is_paused: bool = False) -> tuple[str, ...]:
    """Wait until Storage Spaces Direct has finished its repairs, if the real cluster has a pool.

    With `is_paused`, a node is paused, so only running jobs count.
    """
    if not is_2012(cluster):
        return ()
    if is_paused:
        return ("Wait-Pool -Paused",)
    return (f"Wait-Pool{offline_disks(cluster)}",)


def pool_can_spare(cluster: Cluster, node: NodeId, *, is_paused: bool) -> tuple[str, ...]:
    """Check that the pool has no repair left, and lacks nothing but the drives of a node that is paused."""
    is_out = is_paused or node in cluster.pool.in_maintenance
    lines = pool_is_repaired(cluster, is_paused=is_out)
    if is_out and node in cluster.pool.nodes:
        lines += (f"Assert-OtherDrives {quoted(node_name(cluster, node))}",)
    return lines


def storage_maintenance_is(cluster: Cluster, node: NodeId, state: str) -> str:
    """Check that the storage maintenance mode of all drives of a node is `On` or `Off`."""
    name = node_name(cluster, node)
    return value_is(f"The storage maintenance mode of {name}", f"(Get-StorageMaintenance {quoted(name)})", state)


def script_runs_elsewhere(cluster: Cluster, node: NodeId) -> str:
    """Check that the script isn't running on a node that it takes down."""
    return f"Assert-Elsewhere {quoted(node_name(cluster, node))}"


def answers_over_dcom(cluster: Cluster, nodes: Iterable[NodeId]) -> str:
    """Check that nodes can be restarted or shut down from the script's computer."""
    return f"Assert-Dcom {quoted_list(node_name(cluster, node) for node in nodes)}"


def megabytes_in(size_bytes: int) -> int:
    """Return a size in whole MB, rounded up."""
    return -(-size_bytes // MIB)


def value_is(what: str, reading: str, expected: Expected, how: str = "") -> str:
    """Return a guard that a PowerShell expression has the expected value. `how` is a switch of `Assert-Value`."""
    if isinstance(expected, list):
        value = f"@({', '.join(map(quoted, expected))})"
    elif isinstance(expected, bool):
        value = truth(expected)
    elif isinstance(expected, str):
        value = quoted(expected)
    else:
        value = str(expected)
    return f"Assert-Value {quoted(what)} {reading} {value} {how}".rstrip()


def on_first_attempt(guard: str) -> str:
    """Return a guard that a runbook skips when it repeats an unfinished step, which may have made it false."""
    return f"if (-not $isRepeated) {{ {guard} }}"


def is_listed(subject: str, names: str, name: str, expected: bool) -> str:
    """Check whether the list of a PowerShell expression has a name, whatever else it has."""
    return f"Assert-Listed {quoted(subject)} {names} {quoted(name)}{'' if expected else ' -Not'}"


def count_is(subject: str, lookup: str, count: int) -> str:
    """Check how many objects a command finds."""
    return value_is(f"The number of {subject}", f"@({lookup}).Count", count)


def each_of(lookup: str, value: str) -> str:
    """Return the expression for a list with a value of each object that a command finds."""
    return f"@({lookup} | ForEach-Object {{ {value} }})"


def parameter_of(lookup: str, name: str) -> str:
    """Return the expression for a private property of a cluster object."""
    return f"({lookup} | Get-ClusterParameter -Name {name}).Value"


def new_lines(before: Iterable[str], after: Iterable[str]) -> list[str]:
    """Return the guards that are only in `after`, which are those of what a step has changed."""
    known = set(before)
    return [line for line in after if line not in known]


def files_are_unused(cluster: Cluster, disks: Iterable[VirtualDisk]) -> Iterator[str]:
    """Yield guards that no VM uses the files of these disks."""
    by_node: dict[NodeId | None, list[str]] = {}
    for disk in disks:
        if disk.path and disk.lun is None:
            by_node.setdefault(disk.local_node, []).append(disk.path)
    for node, paths in by_node.items():
        where = "" if node is None else f" -On {quoted(node_name(cluster, node))}"
        yield f"Assert-Unused {quoted_list(paths)}{where}"


def file_is_gone(cluster: Cluster, node: NodeId | None, path: str) -> tuple[str, ...]:
    """Check that a file doesn't exist, if its path is known."""
    is_there = on_file(cluster, node, HAS_FILE, path)
    if path:
        return (value_is(f"The existence of {path}", f"({is_there})", False),)
    return ()


def left_if(condition: str, sentence: str) -> str:
    """Return the line that names something that a failed step has left behind, if a PowerShell condition is true."""
    return f"Test-Left {quoted(sentence)} {{ {condition} }}"
