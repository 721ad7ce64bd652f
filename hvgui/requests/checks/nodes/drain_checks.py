"""Drain checks: why a VM can't leave its node, for forecasts, warnings and error messages.

The answer for one VM is a `Stay` (`drain_blockers.py`). A VM is *bound* to its node if no other node could host it,
however much memory were free there.
"""

from collections.abc import Callable, Collection, Iterator, Mapping, Sequence

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.labels import label
from hvgui.cluster.records.vm_settings import MoveType
from hvgui.cluster.records.vms import Priority, ReadFault, VirtualMachine, VmState
from hvgui.cluster.rules.live_migration import move_type_threshold
from hvgui.cluster.rules.quorum import members
from hvgui.cluster.rules.similar_states import remembered_for_node
from hvgui.cluster.rules.storage.file_users import real_path
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.names import plural
from hvgui.requests.checks.memory.numa_checks import numa_problems
from hvgui.requests.checks.migration.host_needs import local_file_problems, need_problems, needs_key
from hvgui.requests.checks.migration.host_rules import (
    affinity_problems,
    gpu_problems,
    is_restarted_by_drains,
    is_stopped_by_move_type,
    release_problems,
    restarts_to_move,
    size_problems,
)
from hvgui.requests.checks.migration.migration_checks import (
    group_problems,
    inner_switch_problems,
    memory_problems,
    neighbours,
    storage_problems,
    target_problems,
)
from hvgui.requests.checks.migration.migration_networks import excluded_network_problems
from hvgui.requests.checks.migration.processor_checks import processor_problems
from hvgui.requests.checks.nodes.drain_blockers import MAX_NAMED, Stay, StayCode, refused_stay, stay_for
from hvgui.requests.checks.vms.start_checks import dvd_problems, switch_problems
from hvgui.requests.core.problems import Problem, blockers, vm_names, warning
from hvgui.requests.core.request import node_name


def why_it_stays(cluster: Cluster, vm: VirtualMachine, absent: Collection[NodeId] = ()) -> Stay:
    """Return why a VM can't leave its node at the moment. `absent`: nodes that are just missing heartbeats."""
    bound = _stay_without_target(cluster, vm)
    if bound is not None:
        return bound
    if vm.lacks_room:
        return stay_for(cluster, vm, StayCode.DISKS_FULL)
    if vm.read_fault is ReadFault.CRITICAL and vm.state is not VmState.OFF:
        return stay_for(cluster, vm, StayCode.UNKNOWN_FAULT)
    if vm.state is VmState.PAUSED_CRITICAL:
        return stay_for(cluster, vm, StayCode.NO_STORAGE)
    if vm.state is not VmState.RUNNING:
        return stay_for(cluster, vm, StayCode.NOT_RUNNING)
    # What rules out every node for good comes first, because freeing memory or resuming a node wouldn't help.
    return _stay_by_obstacles(cluster, vm) or _stay_for_now(cluster, vm, absent)


def _stay_for_now(cluster: Cluster, vm: VirtualMachine, absent: Collection[NodeId]) -> Stay:
    """Return the first reason for which each of the other nodes refuses a running VM."""
    obstacles: dict[str, list[NodeId]] = {}
    for node in _other_owners(cluster, vm):
        problem = _first_obstacle(cluster, vm, node)
        if node in absent:
            obstacles.setdefault("node-down", []).append(node)
        elif problem is None:
            return stay_for(cluster, vm, StayCode.MOVES_FAILED)
        else:
            obstacles.setdefault(problem.code, []).append(node)
    return refused_stay(cluster, vm, obstacles)


def stay_text(cluster: Cluster, vm: VirtualMachine, stay: Stay) -> str:
    """Return the reason as whole sentences: which VM stays on which node, why, and what to do."""
    text = f"{vm.name} can't leave {node_name(cluster, vm.owner)} because {stay.reason}."
    return f"{text} {stay.remedy}".rstrip()


def stay_texts(cluster: Cluster, vms: Sequence[VirtualMachine], absent: Collection[NodeId] = ()) -> str:
    """Return the reasons of several VMs as text."""
    return " ".join(stay_lines(cluster, vms, absent))


def stay_lines(cluster: Cluster, vms: Sequence[VirtualMachine], absent: Collection[NodeId] = ()) -> list[str]:
    """Return the reason of each VM. Only the first ones are named if there are many."""
    lines = [stay_text(cluster, vm, why_it_stays(cluster, vm, absent)) for vm in vms[:MAX_NAMED]]
    more = len(vms) - MAX_NAMED
    if more > 0:
        lines.append(f"{more} more {plural(more, 'virtual machine stays', 'virtual machines stay')} there.")
    return lines


def still_there(cluster: Cluster, node: NodeId) -> list[VirtualMachine]:
    """Return the clustered VMs that still use memory on a node, in the order of a drain.

    That is by priority, and then those with the fewest possible owners first.
    """
    vms = cluster.vms_owned_by(node)
    remaining = [vm for vm in vms if vm.highly_available and vm.state.holds_memory]
    member_count = len(members(cluster))
    by_turn = {}
    for vm in remaining:
        owner_count = member_count if vm.possible_owners is None else len(vm.possible_owners)
        by_turn[-vm.priority, owner_count, vm.id] = vm
    return [by_turn[turn] for turn in sorted(by_turn)]


def is_saved_by_drains(cluster: Cluster, vm: VirtualMachine) -> bool:
    """Return whether a drain quick-migrates the VM, because of its move type or its low priority."""
    is_quick = vm.move_type is MoveType.QUICK or vm.priority < move_type_threshold(cluster)
    return is_quick and not is_restarted_by_drains(vm)


def is_interrupted_by_settings(cluster: Cluster, vm: VirtualMachine) -> bool:
    """Return whether only a VM's move type or priority keeps a drain from live migrating it."""
    return is_stopped_by_move_type(vm) or is_saved_by_drains(cluster, vm)


def is_interrupted_by_drains(cluster: Cluster, vm: VirtualMachine) -> bool:
    """Return whether a drain saves or stops a VM to move it, whatever the target is."""
    return is_saved_by_drains(cluster, vm) or is_restarted_by_drains(vm) or bool(neighbours(cluster, vm))


def interrupted_by_drain(cluster: Cluster, node: NodeId) -> list[VmId]:
    """Return the VMs that are saved or stopped to leave a node. Those that can't leave aren't among them."""
    vms = [vm.id for vm in still_there(cluster, node) if is_interrupted_by_drains(cluster, vm)]
    stays = bound_vms(cluster, node) if vms else {}
    return [vm for vm in vms if vm not in stays]


def not_clustered(cluster: Cluster, node: NodeId) -> list[VmId]:
    """Return the nonclustered VMs on a node, which a drain never moves."""
    vms = cluster.vms_owned_by(node)
    return [vm.id for vm in vms if not vm.highly_available and vm.state.holds_memory]


@remembered_for_node
def bound_vms(cluster: Cluster, node: NodeId) -> Mapping[VmId, Stay]:
    """Return the clustered VMs that no other node could host however much memory is free.

    Reasons are possible owners, processors, virtual switches, local files, affinity rules and the nodes' releases.
    """
    bound: dict[VmId, Stay] = {}
    stay_by_key: dict[object, Stay | None] = {}
    is_hard = cluster.profile.failures.hard_affinity_rules
    for vm_id in cluster.vms_on(node):
        vm = cluster.vms[vm_id]
        if not vm.highly_available or not vm.state.holds_memory:
            continue
        switches = tuple((adapter.switch, adapter.network) for adapter in vm.adapters)
        # VMs that agree in all of this get the same answer, so it's only worked out once.
        cache_key = (
            vm.possible_owners,
            vm.seen_features,
            vm.booted_vendor,
            vm.processor_compatibility,
            switches,
            vm.dvd,
            _has_local_disk(vm),
            needs_key(vm),
            bool(_live_only_problems(cluster, vm)),
            vm.version,
            vm.vcpus,
            vm.move_type.stops_vm,
            vm.id if is_hard and cluster.affinity.naming(vm.id) else None,
        )
        if cache_key not in stay_by_key:
            stay_by_key[cache_key] = _stay_without_target(cluster, vm) or _stay_by_obstacles(cluster, vm)
        stay = stay_by_key[cache_key]
        if stay is not None:
            bound[vm_id] = stay
    return bound


def _other_owners(cluster: Cluster, vm: VirtualMachine) -> list[NodeId]:
    """Return the possible owners of the VM, except the current one."""
    allowed = vm.possible_owners
    return [node for node in members(cluster) if node != vm.owner and (allowed is None or node in allowed)]


def _stay_without_target(cluster: Cluster, vm: VirtualMachine) -> Stay | None:
    """Return why the VM has no other node to try at all, or None if it has one."""
    if not vm.highly_available:
        return stay_for(cluster, vm, StayCode.NOT_CLUSTERED)
    if _other_owners(cluster, vm):
        return None
    if len(members(cluster)) < 2:
        return stay_for(cluster, vm, StayCode.ONLY_NODE)
    return stay_for(cluster, vm, StayCode.ONLY_OWNER)


def _stay_by_obstacles(cluster: Cluster, vm: VirtualMachine) -> Stay | None:
    """Return what the other nodes lack, if every one of them lacks something."""
    others = _other_owners(cluster, vm)
    obstacles: dict[str, list[NodeId]] = {}
    for node in others:
        problems = lasting_obstacles(cluster, vm, node)
        if not problems:
            return None
        obstacles.setdefault(problems[0].code, []).append(node)
    return refused_stay(cluster, vm, obstacles)


def lasting_obstacles(cluster: Cluster, vm: VirtualMachine, node: NodeId) -> tuple[Problem, ...]:
    """Return what keeps a running VM from moving to one of its possible owners, however much memory is free there."""
    lacking = (
        *switch_problems(cluster, vm, node),
        *dvd_problems(cluster, vm, node),
        *_local_disk_problems(cluster, vm, node),
        *local_file_problems(cluster, vm, node),
        *need_problems(cluster, vm, node),
        *gpu_problems(cluster, vm, node),
        *size_problems(cluster, vm, node),
        *numa_problems(cluster, vm, node),
        *release_problems(cluster, vm, node),
        *_rule_problems(cluster, vm, node),
        *_live_only_problems(cluster, vm),
    )
    processors = () if is_restarted_by_drains(vm) else processor_problems(cluster, vm, node)
    return blockers((*processors, *lacking))


def _local_disk_problems(cluster: Cluster, vm: VirtualMachine, node: NodeId) -> tuple[Problem, ...]:
    if not _has_local_disk(vm):
        return ()
    return tuple(problem for problem in storage_problems(cluster, vm, node) if problem.code == "local-disk")


def _has_local_disk(vm: VirtualMachine) -> bool:
    return vm.has_local_disk


def _live_only_problems(cluster: Cluster, vm: VirtualMachine) -> tuple[Problem, ...]:
    """Return what fails every live migration of a VM, unless a drain moves the VM in another way."""
    problems = inner_switch_problems(cluster, vm) or excluded_network_problems(cluster, vm)
    if problems and not (vm.devices or is_interrupted_by_settings(cluster, vm)):
        return problems
    return ()


def _rule_problems(cluster: Cluster, vm: VirtualMachine, node: NodeId) -> tuple[Problem, ...]:
    """Return the affinity rule that keeps a VM from a node. Drains break those that aren't hard."""
    if not cluster.affinity.rules or not cluster.profile.failures.hard_affinity_rules:
        return ()
    return tuple(problem for problem in affinity_problems(cluster, vm, node) if problem.code == "affinity")


def _first_obstacle(cluster: Cluster, vm: VirtualMachine, node: NodeId) -> Problem | None:
    """Return the first reason why a node can't host a running VM. None: it can."""
    checks: tuple[Callable[[Cluster, VirtualMachine, NodeId], tuple[Problem, ...]], ...] = (
        target_problems,
        processor_problems,
        memory_problems,
        storage_problems,
        group_problems,
    )
    if is_restarted_by_drains(vm):
        checks = tuple(check for check in checks if check is not processor_problems)
    for check in checks:
        if refusals := blockers(tuple(check(cluster, vm, node))):
            return refusals[0]
    return next(iter(_live_only_problems(cluster, vm)), None)


# Warnings before a drain


def pool_problems(cluster: Cluster) -> tuple[Problem, ...]:
    """Warn that the lab can't tell what a pool does without a node, if it's assumed or not simulated."""
    remedy = "On the real cluster, wait until every virtual disk is healthy before you take out a node."
    code = "pool-assumed" if cluster.pool.exists else "pool-not-simulated"
    if cluster.pool_doubt:
        return (warning(code, cluster.pool_doubt, remedy, subject=cluster.name),)
    return ()


def bound_vm_problems(
    cluster: Cluster, node: NodeId, stays: Mapping[VmId, Stay], *, service_stops: bool = False, saves: bool = False
) -> Iterator[Problem]:
    """Warn about VMs that can never leave the node. Those with the same reason share a warning."""
    vms_by_stay: dict[Stay, list[VmId]] = {}
    doubtful = []
    for vm, stay in stays.items():
        if stay.problem_codes == {"local-disk"} and _has_only_unplaced_local_disks(cluster, cluster.vms[vm]):
            doubtful.append(vm)
        else:
            vms_by_stay.setdefault(stay, []).append(vm)
    if doubtful:
        question = f"whether {vm_names(cluster, doubtful)} can leave {node_name(cluster, node)}"
        text = f"It isn't known {question}, because the path of a disk wasn't read."
        yield warning("not-read", text, "Read the cluster again.", subject=vm_names(cluster, doubtful))
    for stay, vms in vms_by_stay.items():
        text = f"{vm_names(cluster, vms)} can't leave {node_name(cluster, node)} because {stay.reason}."
        if saves:
            fate = plural(
                len(vms), "It is saved until a node can host it.", "They are saved until a node can host them."
            )
            text += f" {fate}"
        elif service_stops:
            text += f" {plural(len(vms), 'It stops', 'They stop')} together with the Cluster service."
        yield warning("cannot-leave", text, stay.remedy, subject=node_name(cluster, node))


def _has_only_unplaced_local_disks(cluster: Cluster, vm: VirtualMachine) -> bool:
    """Return whether a VM's disks are only on its node because the import had no paths for them."""
    local = [disk for disk in vm.disks if disk.local_node is not None]
    return is_imported(cluster) and not any(real_path(vm, disk) for disk in local)


def drain_save_problems(cluster: Cluster, node: NodeId, stays: Mapping[VmId, Stay]) -> Iterator[Problem]:
    """Warn about VMs that a drain saves instead of keeping them running."""
    vms = [vm.id for vm in still_there(cluster, node) if is_saved_by_drains(cluster, vm)]
    return saved_problems(cluster, [vm for vm in vms if vm not in stays])


def saved_problems(cluster: Cluster, vms: Sequence[VmId]) -> Iterator[Problem]:
    """Warn that these VMs are saved when their nodes are drained."""
    quick = [vm for vm in vms if cluster.vms[vm].move_type is MoveType.QUICK]
    if quick:
        text = (
            f"{vm_names(cluster, quick)} {plural(len(quick), 'has', 'have')} the move type quick migration, so "
            f"{plural(len(quick), 'it', 'they')} will be saved, moved and restored: clients may lose their connections."
        )
        yield warning(
            "saved-by-drain", text, "Change the move type to keep them connected.", subject=vm_names(cluster, quick)
        )
        vms = [vm for vm in vms if cluster.vms[vm].move_type is not MoveType.QUICK]
    if any(cluster.vms[vm].priority > Priority.LOW for vm in vms):
        text = (
            f"The migration settings will save, move and restore {vm_names(cluster, vms)}: clients may lose their "
            "connections."
        )
        yield warning(
            "saved-by-drain",
            text,
            "To keep them connected, change which VMs a drain quick-migrates.",
            subject=vm_names(cluster, vms),
        )
    elif vms:
        count = len(vms)
        text = (
            f"{vm_names(cluster, vms)} {plural(count, 'has', 'have')} low priority, so {plural(count, 'it', 'they')} "
            "will be saved, moved and restored: clients may lose their connections."
        )
        yield warning(
            "saved-by-drain",
            text,
            f"Raise {plural(count, 'its', 'their')} priority to keep them connected.",
            subject=vm_names(cluster, vms),
        )


def drain_restart_problems(cluster: Cluster, node: NodeId, stays: Mapping[VmId, Stay]) -> Iterator[Problem]:
    """Warn about VMs that are stopped and restarted elsewhere, because of a host device or of their move type."""
    leaving = [vm for vm in still_there(cluster, node) if vm.id not in stays]
    yield from move_type_problems(cluster, leaving)
    vms = [vm.id for vm in leaving if restarts_to_move(vm)]
    if vms:
        count = len(vms)
        text = (
            f"{vm_names(cluster, vms)} {plural(count, 'uses a GPU', 'use GPUs')} of {node_name(cluster, node)}, so "
            f"{plural(count, 'it is', 'they are')} shut down and started on another node."
        )
        yield warning("restarted-by-drain", text, subject=node_name(cluster, node))


def move_type_problems(cluster: Cluster, moving: Sequence[VirtualMachine]) -> Iterator[Problem]:
    """Warn about VMs that their move type stops when the cluster moves them."""
    by_type: dict[MoveType, list[VmId]] = {}
    for vm in moving:
        if is_stopped_by_move_type(vm):
            by_type.setdefault(vm.move_type, []).append(vm.id)
    for move_type, vms in by_type.items():
        count = len(vms)
        text = (
            f"{vm_names(cluster, vms)} {plural(count, 'has', 'have')} the move type '{label(move_type)}', so "
            f"{plural(count, 'it', 'they')} will be stopped, and started on another node."
        )
        yield warning(
            "stopped-by-drain",
            text,
            "Set the move type to live migration, or a script refuses this.",
            subject=vm_names(cluster, vms),
        )
