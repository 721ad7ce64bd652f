"""Checks whether a VM can start on its node, which VMs start before it, and how many more like it fit."""

from collections.abc import Iterable, Iterator, Sequence
from itertools import chain

import msgspec

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.labels import label
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.storage import Volume, VolumeState
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.records.vm_settings import MemorySettings, Scheduling
from hvgui.cluster.records.vms import Priority, VirtualMachine, VmState
from hvgui.cluster.rules.network.switches import inner_switches, lacking_switches
from hvgui.cluster.rules.quorum import members
from hvgui.cluster.rules.storage.base_images import needed_files
from hvgui.cluster.rules.storage.storage_access import disk_access
from hvgui.cluster.rules.vms.dynamic_memory import BALLOON_BYTES_PER_SECOND, reclaimable_bytes
from hvgui.cluster.rules.vms.guests import system_of
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.names import list_names, plural
from hvgui.cluster.values.units import format_bytes, format_compared_bytes
from hvgui.requests.checks.assumptions import saved_memory_doubt, with_assumed_memory
from hvgui.requests.checks.migration.host_needs import local_file_problems
from hvgui.requests.checks.migration.host_rules import rule_problems
from hvgui.requests.checks.migration.processor_checks import saved_memory_problems
from hvgui.requests.checks.read_faults import unknown_cause_warnings
from hvgui.requests.checks.storage.storage_checks import slow_storage_problems
from hvgui.requests.core.lack_of_room import LackOfMemory
from hvgui.requests.core.problems import Problem, warning
from hvgui.requests.core.request import node_names
lazy from hvgui.requests.checks.memory.memory_files import start_room_problems

_MOMENT_SECONDS = 60.0


def start_problems(cluster: Cluster, vm: VirtualMachine) -> tuple[Problem, ...]:
    """Return what prevents a VM from starting on its node, and the warnings about that start."""
    if vm.is_template:
        text = f"Can't start {vm.name} because it is a template."
        return (Problem("template", text, "Clone it, or convert it to a virtual machine first."),)
    if vm.is_replica:
        text = f"Can't start {vm.name} because it is a replica, and hvgui doesn't simulate Hyper-V Replica."
        return (Problem("replica", text, "Start a copy of it instead."),)
    node = cluster.nodes[vm.owner]
    if not node.is_up:
        remedy = cluster.wording(
            "Move the virtual machine to another node, or bring the node up.", on_host="Bring the host up."
        )
        return (Problem("node-down", f"{node.name}, the owner of {vm.name}, is {node.state_text}.", remedy),)
    return (
        *virtualisation_problems(node, vm, is_standalone=cluster.is_standalone),
        *saved_memory_problems(cluster, vm, node.id),
        *switch_problems(cluster, vm, node.id),
        *dvd_problems(cluster, vm, node.id),
        *local_file_problems(cluster, vm, node.id),
        *rule_problems(cluster, vm, node.id),
        *_owner_problems(vm, node),
        *_disk_problems(cluster, vm),
        *_memory_problems(cluster, vm, node),
        *_limit_problems(cluster, vm, node),
        *start_room_problems(cluster, vm),
        *unknown_cause_warnings(cluster, vm),
        *slow_storage_problems(cluster, vm),
    )


def small_node_problems(cluster: Cluster, vm: VirtualMachine) -> Iterator[Problem]:
    """Warn about the nodes that have too few logical processors for a VM."""
    nodes = members(cluster) if vm.highly_available else (vm.owner,)
    small = [node for node in nodes if cluster.logical_processors_of(node) < vm.vcpus]
    if small:
        vcpu_limit = min(cluster.logical_processors_of(node) for node in small)
        text = f"With {vm.vcpus} virtual processors, {vm.name} can't run on {node_names(cluster, small, 3)}."
        yield warning(
            "too-few-processors", text, f"Give it up to {vcpu_limit}, so that every node can host it.", subject=vm.name
        )


def virtualisation_problems(node: Node, vm: VirtualMachine, *, is_standalone: bool = False) -> tuple[Problem, ...]:
    """Check that Hyper-V can run VMs on the node."""
    if node.hardware_virtualisation:
        return ()
    text = f"{vm.name} can't run on {node.name} because the node has no hardware virtualization."
    remedy = "Select another node, or replace the processors of this one."
    if is_standalone:
        remedy = "Replace the processors."
    return (Problem("no-virtualisation", text, remedy),)


def switch_problems(cluster: Cluster, vm: VirtualMachine, to: NodeId) -> tuple[Problem, ...]:
    """Check that a node has the virtual switches of a VM, and warn about those without a connection to other nodes."""
    node = cluster.nodes[to].name
    problems = []
    for name in lacking_switches(cluster, vm, to):
        text = f"{node} has no virtual switch named {name}, which {vm.name} uses."
        remedy = cluster.wording("Add the switch there, or select another node.", on_host="Add the switch there.")
        problems.append(Problem("no-switch", text, remedy))
    if problems or to == vm.owner:
        return tuple(problems)
    for switch in inner_switches(cluster, vm):
        text = (
            f"{vm.name} will lose communication with virtual machines on {cluster.nodes[vm.owner].name} that use "
            f"{switch.name}."
        )
        problems.append(
            warning(
                "switch-stays-inside",
                text,
                f"{switch.name} is {label(switch.kind)}. Move these virtual machines as well.",
                subject=vm.name,
            )
        )
    return tuple(problems)


def dvd_problems(cluster: Cluster, vm: VirtualMachine, to: NodeId) -> tuple[Problem, ...]:
    """Check that a node can access the image in a VM's DVD drive. Hyper-V neither moves nor starts the VM otherwise."""
    image = vm.dvd
    if image is None or image.node in (None, to):
        return ()
    image_node = cluster.nodes.get(image.node)
    where = "a node that was removed" if image_node is None else image_node.name
    text = (
        f"{cluster.nodes[to].name} can't access {image.file_name} in the DVD drive of {vm.name}, which is on {where}."
    )
    return (Problem("local-dvd", text, "Eject the disc, or insert an image on a share or a Cluster Shared Volume."),)


def _owner_problems(vm: VirtualMachine, node: Node) -> tuple[Problem, ...]:
    """Check that the node is a possible owner of the clustered VM."""
    if not vm.highly_available or vm.possible_owners is None or node.id in vm.possible_owners:
        return ()
    text = f"{node.name} isn't a possible owner of {vm.name}."
    return (
        Problem("not-possible-owner", text, "Move the virtual machine to a possible owner, or add this node to them."),
    )


def _disk_problems(cluster: Cluster, vm: VirtualMachine) -> tuple[Problem, ...]:
    """Check that the node can access every file that the VM needs."""
    files = needed_files(cluster, vm)
    unreachable = [disk.name for disk in files if not disk_access(cluster, vm.owner, disk).is_there]
    leaving = [volume.name for volume in _volumes(cluster, vm) if volume.going is not None]
    if leaving:
        text = f"{leaving[0]}, which contains files of {vm.name}, is being taken offline or moved."
        return (Problem("volume-leaves", text, "Wait until the operation has finished, and bring the volume online."),)
    if not unreachable:
        return ()
    text = f"{cluster.nodes[vm.owner].name} can't access {', '.join(unreachable[:3])} of {vm.name}."
    # No other node could access an offline volume either.
    if offline := [volume.name for volume in _volumes(cluster, vm) if volume.state is VolumeState.OFFLINE]:
        return (Problem("no-way", text, f"Bring {offline[0]} online."),)
    return (Problem("no-way", text, "Restore its storage (path, LUN, SAN or volume), or move the virtual machine."),)


def _volumes(cluster: Cluster, vm: VirtualMachine) -> tuple[Volume, ...]:
    return tuple(cluster.volumes[disk.volume] for disk in needed_files(cluster, vm) if disk.volume is not None)


def _memory_problems(cluster: Cluster, vm: VirtualMachine, node: Node) -> tuple[Problem, ...]:
    """Check that there is enough memory. VMs with dynamic memory may release some."""
    if doubt := saved_memory_doubt(cluster, vm):
        return (doubt,)
    free = cluster.free_bytes_on(node.id)
    needed_bytes = vm.memory_bytes
    if needed_bytes <= free:
        return ()
    needed_text, free_text = format_compared_bytes(needed_bytes, max(0, free))
    text = f"{vm.name} needs {needed_text} of memory to start, and {node.name} has {free_text} available"
    reclaimable = reclaimable_bytes(cluster, node.id)
    if cluster.profile.features.makes_room and needed_bytes <= free + reclaimable:
        is_quick = needed_bytes - free <= _MOMENT_SECONDS * BALLOON_BYTES_PER_SECOND
        takes = "takes a moment" if is_quick else "can take minutes"
        text = f"{text}. Virtual machines with Dynamic Memory will release memory first, which {takes}."
        return (warning("gives-way", text, subject=vm.name),)
    if reclaimable and not cluster.profile.features.makes_room:
        text = f"{text} (in this lab, other virtual machines can't release memory for it)"
    elif reclaimable:
        text = f"{text} (its virtual machines could release {format_bytes(reclaimable)})"
    remedy = _memory_remedy(cluster)
    refusal = LackOfMemory("memory", f"{text}.", remedy, node=node.id, needed_bytes=needed_bytes, free_bytes=free)
    return (with_assumed_memory(cluster, vm, node.id, needed_bytes - free, refusal),)


def _memory_remedy(cluster: Cluster) -> str:
    if cluster.is_standalone:
        return "Shut down another VM first, or lower the startup memory."
    saving = next((node.name for node in cluster.nodes.values() if node.saves_power), None)
    if saving is not None:
        return f"Power on {saving}, which was turned off by power optimization, or free memory on this node."
    return "Free memory on this node, or move the virtual machine to another one."


def _limit_problems(cluster: Cluster, vm: VirtualMachine, node: Node) -> tuple[Problem, ...]:
    problems: list[Problem] = []
    running = cluster.occupied_on(node.id).vm_count
    if running >= cluster.profile.limits.running_vms_per_node:
        message = f"{node.name} already runs {running} virtual machines, the maximum on {cluster.profile.product}."
        problems.append(Problem("too-many-vms", message, "Move or shut down a virtual machine on this node first."))
    problems.extend(more_vcpus_problems(cluster, node, (vm,)))
    problems.extend(reserve_problems(cluster, vm, vm.vcpus, vm.scheduling))
    return tuple(problems)


# Virtual processors and their reserves


def min_vcpus(cluster: Cluster, node: Node) -> int:
    """Return the number of virtual processors that a node may always run, regardless of its guests.

    Below this number, the guests don't need to be examined.
    """
    limits = cluster.profile.limits
    ratio = limits.vcpus_per_logical_processor
    if ratio:
        return min(limits.vcpus_per_node, ratio * cluster.logical_processors_of(node.id))
    return limits.vcpus_per_node


def max_vcpus(cluster: Cluster, node: Node, guests: Iterable[VirtualMachine]) -> int:
    """Return the number of virtual processors that a node with these guests may run.

    2008 R2 allows 8 for each logical processor, or 12 with SP1 if every guest is Windows 7.
    """
    limits = cluster.profile.limits
    desktops = limits.desktop_vcpus_per_logical_processor
    if desktops and guests and all(system_of(vm.guest).name == "Windows 7" for vm in guests):
        return min(limits.vcpus_per_node, desktops * cluster.logical_processors_of(node.id))
    return min_vcpus(cluster, node)


def guests_on(cluster: Cluster, node: NodeId) -> list[VirtualMachine]:
    """Return the VMs that use memory on a node."""
    return list(_guests(cluster, node))


def _claimants(cluster: Cluster, node: NodeId) -> Iterator[VirtualMachine]:
    """Yield the VMs of `Cluster.claimed_on`."""
    yield from _guests(cluster, node)
    for task in cluster.tasks_on(node):
        if task.target == node and task.reserved_bytes and task.vm in cluster.vms:
            yield cluster.vms[task.vm]


def _guests(cluster: Cluster, node: NodeId) -> Iterator[VirtualMachine]:
    for vm in cluster.vms_owned_by(node):
        if vm.state.holds_memory:
            yield vm


def lacks_vcpus(cluster: Cluster, node: Node, more: Sequence[VirtualMachine]) -> bool:
    """Return whether a node may not run more VMs in addition to its own and those on their way.

    This runs for every VM and node, so the guests are only examined if the sum of their processors doesn't decide.
    """
    vcpus = cluster.claimed_on(node.id).vcpus + sum(vm.vcpus for vm in more)
    if vcpus <= min_vcpus(cluster, node):
        return False
    return vcpus > max_vcpus(cluster, node, chain(more, _claimants(cluster, node.id)))


def more_vcpus_problems(
    cluster: Cluster, node: Node, more: Sequence[VirtualMachine], coming: Sequence[VirtualMachine] = ()
) -> Iterator[Problem]:
    """Check that a node may run these VMs in addition to its own."""
    vcpus = cluster.occupied_on(node.id).vcpus + sum(vm.vcpus for vm in (*more, *coming))
    if vcpus > min_vcpus(cluster, node):
        yield from ratio_problems(cluster, node, chain(more, coming, _guests(cluster, node.id)), vcpus)


def ratio_problems(cluster: Cluster, node: Node, guests: Iterable[VirtualMachine], vcpus: int = 0) -> Iterator[Problem]:
    """Check that a node may run the virtual processors of these VMs together. `vcpus`: their sum, if it's known."""
    if not vcpus:
        guests = list(guests)
        vcpus = sum(guest.vcpus for guest in guests)
    vcpu_limit = max_vcpus(cluster, node, guests)
    if vcpus > vcpu_limit:
        logical = cluster.logical_processors_of(node.id)
        message = (
            f"{node.name} would have {vcpus} virtual processors on {logical} logical processors. On Windows "
            f"Server {cluster.profile.title}, the maximum is {vcpu_limit}."
        )
        yield Problem("too-many-vcpus", message, "Move or shut down a virtual machine on this node first.")


def reserved_percent(vms: Iterable[VirtualMachine]) -> int:
    """Return what VMs reserve together, in percent of one logical processor."""
    return sum(vm.vcpus * vm.scheduling.reserve_percent for vm in vms)


def reserve_problems(cluster: Cluster, vm: VirtualMachine, vcpus: int, scheduling: Scheduling) -> tuple[Problem, ...]:
    """Check that the VM's node can guarantee the reserve that these settings would give it."""
    if not scheduling.reserve_percent:
        return ()
    return joint_reserve_problems(cluster, (msgspec.structs.replace(vm, vcpus=vcpus, scheduling=scheduling),), vm.owner)


def joint_reserve_problems(cluster: Cluster, vms: Sequence[VirtualMachine], node: NodeId) -> tuple[Problem, ...]:
    """Check that a node can guarantee what these VMs reserve, besides the VMs that run there or are on their way."""
    wanted = reserved_percent(vms)
    if not wanted:
        return ()
    as_they_are = (cluster.vms[vm.id] for vm in vms if vm.id in cluster.vms)
    counted = (vm for vm in as_they_are if node in cluster.nodes_claimed_by(vm))
    reserved = cluster.reserved_percent_on(node) - reserved_percent(counted)
    logical = cluster.logical_processors_of(node)
    if reserved + wanted <= 100 * logical:
        return ()
    names = [vm.name for vm in vms if vm.scheduling.reserve_percent]
    text = (
        f"{list_names(names)} {plural(len(names), 'reserves', 'reserve')} {wanted / 100:g} processors, but others have "
        f"already reserved {reserved / 100:g} of {logical} on {cluster.nodes[node].name}."
    )
    remedy = cluster.wording("Lower one of the reserves, or select another node.", on_host="Lower one of the reserves.")
    return (Problem("reserves", text, remedy),)


# The start order


def starts_first(cluster: Cluster, vm: VirtualMachine) -> tuple[VmId, ...]:
    """Return the stopped VMs that the cluster starts before this one, because they are in earlier group sets."""
    if not cluster.group_sets.sets or not vm.highly_available:
        return ()
    sets = list(cluster.group_sets.before(vm.id))
    for group_set in sets:  # The list grows during the loop.
        sets.extend(before for before in cluster.group_sets.before_set(group_set) if before not in sets)
    earlier_vms = dict.fromkeys(vm for group_set in sets for vm in group_set.vms if vm in cluster.vms)
    return tuple(earlier for earlier in earlier_vms if _can_start(cluster.vms[earlier]))


def _can_start(vm: VirtualMachine) -> bool:
    is_stopped = vm.state in (VmState.OFF, VmState.SAVED) and vm.task is None
    return is_stopped and vm.can_run and not vm.has_unknown_fault and vm.priority is not Priority.NO_AUTO_START


def is_started_for_others(cluster: Cluster, vm: VirtualMachine) -> bool:
    """Return whether a VM in a group set is being started."""
    task = cluster.task_of(vm)
    is_starting = task is not None and task.kind is TaskKind.START
    return is_starting and any(vm.id in group_set.vms for group_set in cluster.group_sets.sets)


# How many more VMs fit


class Room(msgspec.Struct, frozen=True):
    """How many more VMs a node can host, and the values behind the result."""

    static: int
    dynamic: int
    static_bytes: int
    """The memory that one VM needs with static memory, which must cover its peak demand."""
    dynamic_bytes: int
    """The memory that one VM has with dynamic memory at its usual demand."""
    bound_by: str
    """The limiting resource with dynamic memory: `memory`, `virtual processors` or `VMs`."""


def room_for(cluster: Cluster, node: NodeId, kind: VirtualMachine) -> Room:
    """Return how many more VMs like `kind` a node can host.

    Memory, the ratio of virtual processors and the maximum number of VMs limit that.
    """
    static, dynamic = sizes_of(kind)
    free = max(0, cluster.free_bytes_on(node))
    guests = guests_on(cluster, node)
    by_number = max(0, cluster.profile.limits.running_vms_per_node - len(guests))
    vcpus = sum(vm.vcpus for vm in guests)
    by_vcpus = max(0, max_vcpus(cluster, cluster.nodes[node], [*guests, kind]) - vcpus) // kind.vcpus
    bounds = {"memory": free // dynamic, "virtual processors": by_vcpus, "VMs": by_number}
    tightest = min(bounds, key=lambda name: bounds[name])
    return Room(min(free // static, by_vcpus, by_number), bounds[tightest], static, dynamic, tightest)


def sizes_of(kind: VirtualMachine) -> tuple[int, int]:
    """Return the memory that a VM of this kind needs when it's static, and usually has when it's dynamic, in bytes."""
    settings = kind.memory.settings
    if not settings.dynamic:
        # What it would get with dynamic memory: between half and all of its current memory.
        settings = MemorySettings(
            settings.startup_bytes, settings.startup_bytes // 2, settings.startup_bytes, dynamic=True
        )
    curve = kind.load.memory
    factor = 1.0 + settings.buffer_percent / 100.0
    usual, busiest = (
        int(min(max(share * settings.startup_bytes * factor, settings.least_bytes), settings.most_bytes))
        for share in (curve.usual, curve.busiest)
    )
    if not kind.memory.settings.dynamic:
        return kind.memory.settings.startup_bytes, usual
    return max(busiest, usual), usual


def overcommitment(cluster: Cluster, node: NodeId) -> float:
    """Return the sum of the maximum memory of the running VMs, as a multiple of the node's memory for VMs."""
    maximum_bytes = sum(vm.memory.settings.most_bytes for vm in guests_on(cluster, node))
    return maximum_bytes / max(1, cluster.nodes[node].memory_for_vms_bytes)
