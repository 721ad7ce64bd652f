"""Checks whether a VM can migrate to another node, alone or with the VMs that share its LUN.

Each `_problems` function checks one aspect, and `running_move_problems` combines them for a VM that is running. The
choice of the network is in `migration_networks.py`.
"""

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.labels import label
from hvgui.cluster.records.nodes import Node, NodeState
from hvgui.cluster.records.settings import SETS_HOSTS
from hvgui.cluster.records.storage import LunUse, VirtualDisk, Volume, VolumeState
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.records.vm_settings import FileUse
from hvgui.cluster.records.vms import VirtualMachine, VmState, needed_folders
from hvgui.cluster.releases.profiles import capabilities
from hvgui.cluster.results.assessment import ANTI_AFFINITY
from hvgui.cluster.rules.live_migration import (
    live_migration_default,
    storage_migration_limit,
)
from hvgui.cluster.rules.network.switches import loses_networks, protected_inner_adapters
from hvgui.cluster.rules.storage.base_images import images_of
from hvgui.cluster.rules.storage.file_users import real_path
from hvgui.cluster.rules.storage.storage_access import (
    Access,
    disk_access,
    is_open_to_all,
    is_out_of_service,
    is_refs_on_san,
    is_working,
    reaches_lun,
    volume_access,
)
from hvgui.cluster.rules.vms.memory_surplus import (
    fits_without_surplus,
    room_bytes_on,
)
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.rules.vms.vm_wording import vm_state_words
from hvgui.cluster.values.ids import LunId, NodeId, VmId
from hvgui.cluster.values.names import plural
from hvgui.cluster.values.units import format_compared_bytes
from hvgui.requests.checks.assumptions import (
    with_assumed_memory,
    with_assumed_state,
)
from hvgui.requests.checks.memory.numa_checks import numa_problems
from hvgui.requests.checks.memory.surplus_warnings import surplus_warning
from hvgui.requests.checks.migration.host_needs import local_file_problems, need_problems
from hvgui.requests.checks.migration.host_rules import (
    device_problems,
    find_avoided,
    ignored_problems,
    kept_apart,
    other_gpu_problems,
    release_problems,
    restarts_to_move,
    rule_problems,
    size_problems,
    soft_rule_warnings,
    without_affinity_rules,
)
from hvgui.requests.checks.migration.processor_checks import processor_problems
from hvgui.requests.checks.storage.lost_folders import lost_folder_problems
from hvgui.requests.checks.storage.shared_disk_notes import shared_disk_notes
from hvgui.requests.checks.storage.storage_checks import slow_storage_problems
from hvgui.requests.checks.vms.start_checks import (
    dvd_problems,
    joint_reserve_problems,
    more_vcpus_problems,
    switch_problems,
    virtualisation_problems,
)
from hvgui.requests.core.lack_of_room import LackOfMemory
from hvgui.requests.core.powershell import quoted
from hvgui.requests.core.problems import (
    REDIRECTED_BY_REFS,
    Problem,
    as_warning,
    blockers,
    busy_problem,
    held_by,
    lun_name,
    vm_names,
    warning,
)
from hvgui.requests.core.request import no_such_vm, node_name, vm_name
from hvgui.requests.core.state_remedies import how_to_get_running, how_to_reach_node
lazy from hvgui.cluster.rules.knowledge.assumptions import SharedDisk
lazy from hvgui.requests.core.guesses import GuessedRefusal

_STOPPED_STATES = (VmState.OFF, VmState.SAVED, VmState.CRITICAL)

VM_PROBLEM_CODES = frozenset({"no-such-vm", "busy", "not-clustered", "not-running", "in-between"})
"""Codes of problems that a VM has on every node, so a search for a node can stop at the first one."""


def mover_problems(cluster: Cluster, vm_id: VmId, to: NodeId) -> tuple[Problem, ...]:
    """Check that the VM and the node exist, and that no task uses the VM."""
    vm = cluster.vms.get(vm_id)
    if vm is None:
        return (no_such_vm(cluster, vm_id),)
    if to not in cluster.nodes:
        return (Problem("no-such-node", f"{node_name(cluster, to)} wasn't found in this cluster."),)
    holder = held_by(cluster, vm)
    if holder is not None:
        return (busy_problem(cluster, vm, holder),)
    if not vm.highly_available:
        text = f"Can't move {vm.name} because it isn't clustered."
        with_files = ", or move it together with its storage" if storage_migration_limit(cluster) else " first"
        return (Problem("not-clustered", text, f"Make it highly available{with_files}."),)
    owner = cluster.nodes[vm.owner]
    if owner.isolated_since_ns is not None:
        text = f"Can't move {vm.name} because its node, {owner.name}, is isolated."
        return (Problem("isolated", text, "Wait until the node is back in the cluster."),)
    return ()


def running_move_problems(cluster: Cluster, vm: VirtualMachine, to: NodeId, *, ignores: bool) -> tuple[Problem, ...]:
    """Return what prevents a running guest and its memory from moving to another node."""
    problems = move_target_problems(cluster, vm, to, ignores=ignores)
    if restarts_to_move(vm):  # `device_problems` already reports its device.
        problems = tuple(problem for problem in problems if problem.code != "bound-device")
    if vm.devices:
        problems = (*device_problems(cluster, vm), *other_gpu_problems(cluster, vm, to), *problems)
    return (
        *problems,
        *processor_problems(cluster, vm, to),
        *memory_problems(cluster, vm, to),
        *(storage_problems(cluster, vm, to) or lost_folder_problems(cluster, vm)),
        *(apart_problems(cluster, vm, to) if vm.anti_affinity else ()),
        *slow_storage_problems(cluster, vm),
    )


def move_target_problems(cluster: Cluster, vm: VirtualMachine, to: NodeId, *, ignores: bool) -> tuple[Problem, ...]:
    """Check the target of a move. With `ignores`, affinity rules don't block it."""
    problems = target_problems(cluster, vm, to)
    if cluster.affinity.rules and to != vm.owner:
        problems = (*problems, *soft_rule_warnings(cluster, vm, to))
    if ignores and to != vm.owner:
        return (*without_affinity_rules(problems), *ignored_problems(cluster, vm, to))
    return problems


def not_running_problems(vm: VirtualMachine, verb: str, cluster: Cluster | None = None) -> tuple[Problem, ...]:
    """Check that a VM is running. `verb` is the action that needs this."""
    if vm.state is VmState.RUNNING:
        return ()
    remedy = "Resume it first." if vm.state is VmState.PAUSED else "Start it, or use Move."
    if vm.is_replica or vm.is_template:  # Neither can be started.
        remedy = "Use Move."
    if vm.state in (VmState.STARTING, VmState.RESTORING):
        remedy = "Wait until it runs."
    if cluster is not None and (vm.state is VmState.PAUSED_CRITICAL or how_to_reach_node(cluster, vm)):
        remedy = how_to_get_running(cluster, vm)
    refusal = Problem("not-running", f"Can't {verb} {vm.name} because it is {vm_state_words(cluster, vm)}.", remedy)
    if cluster is None:
        return (refusal,)
    return (with_assumed_state(cluster, vm, refusal),)


def target_parameters(cluster: Cluster, to: NodeId, *, ignores: bool) -> str:
    """Return the cmdlet parameters for a role's target node and for ignoring affinity rules."""
    parameters = f"-Node {quoted(node_name(cluster, to))}"
    if ignores and capabilities(cluster.profile).features.affinity_rules:
        parameters += " -IgnoreAffinityRule"
    return parameters


# The target node: its state, processors, memory, storage and networks


def target_problems(cluster: Cluster, vm: VirtualMachine, to: NodeId) -> tuple[Problem, ...]:
    """Check that the node accepts VMs, and this one in particular."""
    node = cluster.nodes[to]
    problems: list[Problem] = []
    if to == vm.owner:
        problems.append(Problem("same-node", f"{vm.name} is already on {node.name}.", "Select another node."))
    if not node.takes_vms:
        problems.append(_unavailable_node_problem(node))
    problems += virtualisation_problems(node, vm)
    problems += switch_problems(cluster, vm, to)
    problems += rule_problems(cluster, vm, to)
    if node.numa_spanning is False and _runs_after_move(vm):
        problems += numa_problems(cluster, vm, to)
    if vm.possible_owners is not None and to not in vm.possible_owners:
        problems.append(
            Problem(
                "not-possible-owner",
                f"{node.name} isn't a possible owner of {vm.name}.",
                "Add it to the possible owners, or select another node.",
            )
        )
    running = cluster.occupied_on(to).vm_count
    if running >= cluster.profile.limits.running_vms_per_node:
        problems.append(
            Problem(
                "too-many-vms",
                f"{node.name} already runs {running} virtual machines, the maximum on Windows Server "
                f"{cluster.profile.title}.",
                "Move a virtual machine to another node first.",
            )
        )
    if vm.scheduling.reserve_percent and to != vm.owner and _runs_after_move(vm):
        problems += joint_reserve_problems(cluster, (vm,), to)
    if vm.state.holds_memory and to != vm.owner:
        problems += more_vcpus_problems(cluster, node, (vm,))
    return tuple(problems)


def _runs_after_move(vm: VirtualMachine) -> bool:
    return vm.state.holds_memory or vm.state is VmState.CRITICAL


def _unavailable_node_problem(node: Node) -> Problem:
    """Return why a node doesn't accept VMs."""
    if node.state is NodeState.PAUSED:
        return Problem("paused", f"{node.name} can't host virtual machines because it is paused.", "Resume the node.")
    if node.state is not NodeState.UP:
        return Problem("node-down", f"{node.name} is {node.state_text}.", "Bring the node up first.")
    text = f"The Cluster service of {node.name} isn't responding."
    return Problem("service-hangs", text, "Wait until the node has restarted, or select another one.")


def memory_problems(cluster: Cluster, vm: VirtualMachine, to: NodeId) -> tuple[Problem, ...]:
    """Check that the node has enough free memory for the VM."""
    free_bytes = cluster.free_bytes_on(to)
    needed_bytes = vm.memory_bytes
    if needed_bytes <= free_bytes:
        return ()
    if fits_without_surplus(cluster, vm, to):
        return (surplus_warning(f"{vm.name} only fits on {node_name(cluster, to)}", subject=vm.name),)
    available, needed = format_compared_bytes(max(0, free_bytes), needed_bytes)
    text = f"{vm.name} needs {needed} of memory, and {node_name(cluster, to)} has {available} available."
    remedy = f"Free memory on {node_name(cluster, to)}, or select another node."
    refusal = LackOfMemory("memory", text, remedy, node=to, needed_bytes=needed_bytes, free_bytes=free_bytes)
    return (with_assumed_memory(cluster, vm, to, needed_bytes - free_bytes, refusal),)


def storage_problems(cluster: Cluster, vm: VirtualMachine, to: NodeId) -> tuple[Problem, ...]:
    """Check that the node can access every disk and base image, the VM's other files, and its ISO images."""
    problems = dvd_problems(cluster, vm, to) + local_file_problems(cluster, vm, to)
    for disk in vm.disks:
        volume = None if disk.volume is None or disk.local_node is not None else cluster.volumes[disk.volume]
        if volume is None or volume.going is not None or disk.shared or not is_open_to_all(cluster, volume):
            problems += _disk_problems(cluster, vm, disk, to)
    for image in images_of(cluster, vm):
        problems += _image_problems(cluster, vm, image, to)
    if vm.folders:
        for folder in needed_folders(vm):
            problems += _disk_problems(cluster, vm, folder.as_file, to)
    return tuple(dict.fromkeys(problems)) if problems else ()


def _image_problems(cluster: Cluster, vm: VirtualMachine, image: VirtualDisk, to: NodeId) -> tuple[Problem, ...]:
    if image.local_node is not None and any(file.use is FileUse.PARENT_DISK for file in vm.local_files):
        return ()  # `local_file_problems` names it.
    if image.volume is not None or image.lun is None or image.lun in own_luns(cluster, vm):
        return _disk_problems(cluster, vm, image, to)
    # A LUN only follows the VMs that have a disk on it.
    if disk_access(cluster, to, image).is_there:
        return ()
    lun = cluster.luns[image.lun]
    text = f"{node_name(cluster, to)} can't access {lun.name}, which contains the base image of {vm.name}."
    return (Problem("no-path", text, f"Move the storage of {vm.name} to a Cluster Shared Volume first."),)


def _disk_problems(cluster: Cluster, vm: VirtualMachine, disk: VirtualDisk, to: NodeId) -> tuple[Problem, ...]:
    if disk.local_node is not None and disk.local_node != to:
        return (_local_disk_problem(cluster, vm, disk, disk.local_node, to),)
    volume = None if disk.volume is None else cluster.volumes[disk.volume]
    lun_id = disk.lun if volume is None else volume.lun
    if volume is not None and is_out_of_service(volume):
        return (Problem("volume-away", f"{volume.name} is {label(volume.state)}.", "Bring it online first."),)
    if lun_id is None or not is_working(cluster, to):
        return ()
    if volume is not None:
        return _volume_problems(cluster, volume, to) or shared_disk_notes(cluster, disk, volume, (to,))
    lun = cluster.luns[lun_id]
    if not reaches_lun(cluster, to, lun):
        return (
            Problem(
                "no-path",
                f"{node_name(cluster, to)} can't access {lun.name}, which contains {disk.name} of {vm.name}.",
                "Present the LUN to the node, or restore the path.",
            ),
        )
    return ()


def _local_disk_problem(cluster: Cluster, vm: VirtualMachine, disk: VirtualDisk, home: NodeId, to: NodeId) -> Problem:
    if is_imported(cluster) and not real_path(vm, disk):
        text = (
            f"It isn't known whether {node_name(cluster, to)} can access a disk of {vm.name}, whose path wasn't read."
        )
        volumes = [other.volume for other in vm.disks if other.volume is not None] or list(cluster.volumes)
        instead = SharedDisk(vm.id, disk.slot, next(iter(volumes), None))
        return GuessedRefusal("local-disk", text, "Read the cluster again.", instead=instead)
    text = (
        f"{disk.name} of {vm.name} is on a local disk of {node_name(cluster, home)}, which "
        f"{node_name(cluster, to)} can't access."
    )
    return Problem("local-disk", text, "Move the disk to shared storage first.")


def _volume_problems(cluster: Cluster, volume: Volume, to: NodeId) -> tuple[Problem, ...]:
    """Check how the node would access a Cluster Shared Volume."""
    if volume.going is not None:
        text = f"{volume.name} is being taken offline or moved."
        return (Problem("volume-away", text, "Wait until the operation has finished."),)
    access = volume_access(cluster, to, volume)
    if access is Access.NONE:
        text = f"{node_name(cluster, to)} can't access {volume.name}."
        return (Problem("no-path", text, "Restore its path, the LUN or the SAN."),)
    if access is Access.REDIRECTED and volume.state is VolumeState.DIRECT and is_refs_on_san(cluster, volume):
        owner = node_name(cluster, volume.coordinator)
        text = f"{volume.name} has ReFS, so the disk traffic of {node_name(cluster, to)} is redirected through {owner}."
        return (warning(REDIRECTED_BY_REFS, text, subject=volume.name),)
    if access is Access.REDIRECTED:
        text = f"{node_name(cluster, to)} uses redirected access to {volume.name}, which is slower."
        return (warning("redirected", text, "Select a node with a direct path.", subject=node_name(cluster, to)),)
    return ()


def apart_problems(cluster: Cluster, vm: VirtualMachine, to: NodeId) -> tuple[Problem, ...]:
    """Warn if VMs with a common anti-affinity class would be on the same node. Windows allows this if it has to."""
    if cluster.affinity.enforces_classes:
        return ()  # `affinity_problems` refuses the move instead.
    if to not in cluster.nodes or to == vm.owner:
        return ()
    others = kept_apart(cluster, vm, to)
    if not others:
        return ()
    text = (
        f"{vm.name} should be on a different node than {vm_names(cluster, others)}, but {node_name(cluster, to)} "
        "would host them together."
    )
    return (warning(ANTI_AFFINITY, text, "Select another node if possible.", subject=find_avoided(cluster, vm, to)),)


def protected_network_problems(
    cluster: Cluster, vm: VirtualMachine, to: NodeId, *, is_live: bool = False
) -> tuple[Problem, ...]:
    """Check that the VM keeps its protected networks on the node. Without them, only a live migration is refused."""
    lost = loses_networks(cluster, vm, to)
    if not lost:
        return ()
    text = f"{cluster.networks[lost[0]].name}, a protected network of {vm.name}, is down on {node_name(cluster, to)}."
    problem = Problem("network-down", text, "Restore the link, or select another node.")
    return (problem if is_live else as_warning(problem, vm.name),)


def inner_switch_problems(cluster: Cluster, vm: VirtualMachine) -> tuple[Problem, ...]:
    """Check that no protected adapter on an internal or private switch fails a live migration."""
    adapters = protected_inner_adapters(cluster, vm)
    if not adapters:
        return ()
    switch = vm.adapters[adapters[0]].switch
    text = (
        f"Can't live migrate {vm.name} because it has a protected adapter on {switch}, which isn't an external switch."
    )
    return (Problem("protected-inner-switch", text, "Turn off Protected network for that adapter."),)


# The limit on simultaneous live migrations


def overridden_limit(cluster: Cluster, node: NodeId) -> str:
    """Return a sentence if the cluster allows a node fewer live migrations than the host is set to, or else ""."""
    host_limit = cluster.nodes[node].live_migrations
    limit = live_migration_limit(cluster, node)
    if host_limit is None or host_limit <= limit:
        return ""
    text = f"{node_name(cluster, node)} is set to {host_limit} simultaneous live migrations,"
    return f"{text} but the cluster's number, {limit}, overrides that of the hosts."


def live_migration_limit(cluster: Cluster, node: NodeId) -> int:
    """Return the maximum number of simultaneous live migrations of a node.

    From 2022 on the cluster's setting overrides those of its hosts (`MaximumParallelMigrations`).
    """
    host_limit = cluster.nodes[node].live_migrations
    cluster_decides = cluster.migration.simultaneous is not None or cluster.profile.functional_level >= SETS_HOSTS
    if host_limit is None or cluster_decides:
        return live_migration_default(cluster)
    return host_limit


def free_places(cluster: Cluster, node: NodeId) -> int:
    """Return how many more live migrations a node can run."""
    return live_migration_limit(cluster, node) - cluster.live_migrations_on(node)


def concurrency_problems(cluster: Cluster, vm: VirtualMachine, to: NodeId, *, may_queue: bool) -> tuple[Problem, ...]:
    """Check that neither node has reached its maximum of simultaneous live migrations."""
    problems: list[Problem] = []
    for node in dict.fromkeys((vm.owner, to)):
        if free_places(cluster, node) > 0:
            continue
        busy = [task for task in cluster.running_tasks_on(node) if task.kind is TaskKind.LIVE_MIGRATION]
        names = ", ".join(vm_name(cluster, task.vm) for task in busy[:3])
        message = f"{node_name(cluster, node)} is already involved in {_migration_count_text(len(busy))} ({names})."
        message = f"{message} {overridden_limit(cluster, node)}".rstrip()
        if may_queue:
            note = "" if cluster.profile.features.queues_live_migrations else " (Windows Server 2008 R2 has no queue)"
            problems.append(
                warning(
                    "will-wait", message, f"This migration is queued until the node is free{note}.", subject=vm.name
                )
            )
        else:
            problems.append(
                Problem(
                    "node-busy",
                    message,
                    f"Windows Server {cluster.profile.title} can't start another one. Wait, or add it to the queue.",
                )
            )
    return tuple(problems)


def _migration_count_text(number: int) -> str:
    return "a live migration" if number == 1 else f"{number} live migrations"


# VMs that move together, because they share a LUN


def own_luns(cluster: Cluster, vm: VirtualMachine) -> tuple[LunId, ...]:
    """Return the LUNs of the VM's files that aren't Cluster Shared Volumes. They change their owner with the VM."""
    luns: tuple[LunId, ...] = ()
    files = vm.disks
    if vm.folders:
        files += tuple(folder.as_file for folder in needed_folders(vm))
    for disk in files:
        lun = disk.lun if disk.volume is None else None
        if lun is not None and lun not in luns and cluster.luns[lun].use is not LunUse.SHARED_VOLUME:
            luns += (lun,)
    return luns


def neighbours(cluster: Cluster, vm: VirtualMachine) -> tuple[VirtualMachine, ...]:
    """Return all VMs that have to move with this one because they share a LUN, directly or through others."""
    if not own_luns(cluster, vm):
        return ()
    group = {vm.id: vm}
    waiting = [vm]
    while waiting:
        for lun in own_luns(cluster, waiting.pop()):
            for other in cluster.vms_on_lun(lun):
                if other not in group:
                    group[other] = cluster.vms[other]
                    waiting.append(group[other])
    del group[vm.id]
    return tuple(group[other] for other in sorted(group))


def alone_problems(cluster: Cluster, vm: VirtualMachine) -> tuple[Problem, ...]:
    """Check that the VM can move without other VMs, which a live migration requires."""
    others = neighbours(cluster, vm)
    if not others:
        return ()
    luns = ", ".join(lun_name(cluster, lun) for lun in own_luns(cluster, vm))
    return (
        Problem(
            "shared-lun",
            f"{luns} also contains disks of {vm_names(cluster, [other.id for other in others])}, and only one node "
            "can own a LUN at a time.",
            "Use Quick migration or Move, which move all of these virtual machines, or store the disks on a "
            "Cluster Shared Volume.",
        ),
    )


def group_problems(cluster: Cluster, vm: VirtualMachine, to: NodeId) -> tuple[Problem, ...]:
    """Return the problems of all VMs that move with this one, and warn that they do."""
    others = neighbours(cluster, vm)
    if not others or to not in cluster.nodes:
        return ()
    problems: list[Problem] = []
    for other in others:
        problems.extend(_companion_problems(cluster, other, to))
    problems.extend(_room_problems(cluster, vm, others, to))
    running = [other.id for other in others if other.state is VmState.RUNNING]
    if reserving := [other for other in others if other.is_running and other.scheduling.reserve_percent]:
        if _runs_after_move(vm):
            reserving = [vm, *reserving]
        problems.extend(joint_reserve_problems(cluster, reserving, to))
    names = vm_names(cluster, [other.id for other in others])
    text = f"{names} {plural(len(others), 'uses', 'use')} the same LUN and will also be moved."
    if running:
        text += f" {vm_names(cluster, running)} will be saved and restored, and unavailable meanwhile."
    problems.append(
        warning(
            "goes-along",
            text,
            "Use a dedicated LUN for each virtual machine, or a Cluster Shared Volume.",
            subject=names,
        )
    )
    return tuple(problems)


def _companion_problems(cluster: Cluster, other: VirtualMachine, to: NodeId) -> tuple[Problem, ...]:
    if other.task is not None:
        return (busy_problem(cluster, other, other.task),)
    if other.possible_owners is not None and to not in other.possible_owners:
        text = f"{node_name(cluster, to)} isn't a possible owner of {other.name}, which has to be moved as well."
        return (Problem("not-possible-owner", text, "Change its possible owners, or select another node."),)
    lacking = blockers(
        (
            *switch_problems(cluster, other, to),
            *local_file_problems(cluster, other, to),
            *need_problems(cluster, other, to),
        )
    )
    if lacking:
        return lacking
    if other.state is VmState.RUNNING:
        unfit = (*size_problems(cluster, other, to), *release_problems(cluster, other, to))
        return (*unfit, *processor_problems(cluster, other, to))
    if other.state in _STOPPED_STATES:
        return ()
    text = f"{other.name}, which has to be moved as well, is {label(other.state)}."
    return (Problem("companion-state", text, "Start it, save it or turn it off first."),)


def _room_problems(
    cluster: Cluster, vm: VirtualMachine, others: tuple[VirtualMachine, ...], to: NodeId
) -> tuple[Problem, ...]:
    running = [other for other in others if other.state is VmState.RUNNING]
    companion_bytes = sum(other.memory_bytes for other in running)
    own_bytes = vm.memory_bytes if vm.state in (VmState.RUNNING, VmState.CRITICAL) else 0
    free = cluster.free_bytes_on(to)
    if not running or companion_bytes + own_bytes <= free:
        return ()
    surplus_bytes = sum(member.surplus_bytes for member in (vm, *running))
    if companion_bytes + own_bytes - surplus_bytes <= room_bytes_on(cluster, to):
        return (
            surplus_warning(
                f"The virtual machines on the LUN of {vm.name} only fit on {node_name(cluster, to)}", subject=vm.name
            ),
        )
    available, needed = format_compared_bytes(max(0, free), companion_bytes + own_bytes)
    text = (
        f"{vm.name} and the virtual machines on the same LUN need {needed} of memory, and {node_name(cluster, to)} has"
    )
    return (
        LackOfMemory(
            "group-memory",
            f"{text} {available} available.",
            "Shut down some of them, or free memory on the node.",
            node=to,
            needed_bytes=companion_bytes + own_bytes,
            free_bytes=free,
        ),
    )
