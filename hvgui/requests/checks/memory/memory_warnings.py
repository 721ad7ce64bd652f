"""The memory settings that Hyper-V accepts, but that don't do what one expects."""

from collections.abc import Iterator

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import RecordFact
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.vm_settings import MemorySettings, ReportedMemoryStatus
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.rules.knowledge.assumed_figures import rests_on_stand_in
from hvgui.cluster.rules.knowledge.corrected_records import resized
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.knowledge.gaps import doubt_on_free_memory
from hvgui.cluster.rules.numa import largest_numa_node
from hvgui.cluster.rules.vms.dynamic_memory import is_driver_silent, is_starving, reclaimable_bytes, why_it_stands
from hvgui.cluster.rules.vms.guests import is_linux
from hvgui.cluster.rules.vms.peak_demand import find_peak_demand
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.units import MIB, format_bytes, format_compared_bytes
from hvgui.requests.checks.assumptions import heartbeat_warnings
from hvgui.requests.checks.memory.memory_checks import is_resized_while_running, sizes_by_name
from hvgui.requests.checks.memory.memory_shortage import find_shortage, note_on_bound
from hvgui.requests.checks.memory.numa_checks import numa_problems
from hvgui.requests.checks.storage.storage_checks import memory_file_room
from hvgui.requests.core.powershell import is_2012
from hvgui.requests.core.problems import MAXIMUM_ABOVE_NODE, Problem, warning
lazy from hvgui.requests.checks.memory.shared_memory import find_unmet_demand

LINUX_STEP_BYTES = 128 * MIB
"""Linux adds memory in blocks of this size (Microsoft, Supported Ubuntu virtual machines on Hyper-V)."""
LINUX_MINIMUM_BYTES = 512 * MIB
"""An estimate. Each distribution names its own minimum."""
WEIGHT_STEP = 100
"""Set-VMMemory takes the weight as a priority from 0 to 100."""
MEMORY_FILE_ROOM = "memory-file-room"
_USE_STATIC = "Use static memory."


def memory_warnings(cluster: Cluster, vm: VirtualMachine, settings: MemorySettings) -> Iterator[Problem]:
    """Yield the warnings about valid settings."""
    yield from _failover_warnings(cluster, vm, settings)
    if shortage := find_shortage(cluster, vm, settings):
        yield shortage.as_warning()
    yield from _nesting_warnings(vm, settings)
    if settings.dynamic:
        yield from _driver_warnings(cluster, vm)
        yield from _linux_warnings(vm, settings)
        yield from _numa_warnings(cluster, vm, settings)
        yield from _memory_file_warnings(cluster, vm, settings)
    if settings.most_bytes > vm.memory.settings.most_bytes:
        yield from maximum_notes(cluster, vm, settings)
    yield from _startup_warnings(cluster, vm, settings)
    yield from _tool_warnings(cluster, vm, settings)
    if unmet_demand := find_unmet_demand(cluster, vm, settings):
        yield unmet_demand
    if note := note_on_bound(cluster, vm, settings):
        yield note


def _failover_warnings(cluster: Cluster, vm: VirtualMachine, settings: MemorySettings) -> Iterator[Problem]:
    """Check that the VM alone still fits on another node. Whether all VMs do takes longer, so forecasts tell that."""
    if not vm.highly_available or settings.startup_bytes <= vm.memory.settings.startup_bytes:
        return
    rooms_bytes = []
    for node in cluster.nodes.values():
        if node.id == vm.owner or not node.is_up:
            continue
        room_bytes = max(0, cluster.free_bytes_on(node.id))
        if room_bytes < settings.startup_bytes and cluster.profile.features.makes_room:
            room_bytes += reclaimable_bytes(cluster, node.id)
        if room_bytes >= settings.startup_bytes or doubt_on_free_memory(cluster, node.id):
            return
        rooms_bytes.append(room_bytes)
    if rooms_bytes:
        needed, room = format_compared_bytes(settings.startup_bytes, max(rooms_bytes))
        text = f"{vm.name} would need {needed} to fail over, and no other node has room for more than {room}."
        yield warning("vm-too-large", text, "Enter less startup memory, or make room on another node.", subject=vm.name)


def _nesting_warnings(vm: VirtualMachine, settings: MemorySettings) -> Iterator[Problem]:
    if not vm.allows_nesting:
        return
    nested = f"{vm.name} is set up for nested virtualization. While Hyper-V runs in its guest,"
    if settings.dynamic:
        yield warning("nested-memory", f"{nested} its memory doesn't follow the demand.", _USE_STATIC, subject=vm.name)
    elif is_resized_while_running(vm, settings):
        yield warning("nested-resize", f"{nested} resizing its memory fails.", "Shut it down first.", subject=vm.name)


def _driver_warnings(cluster: Cluster, vm: VirtualMachine) -> Iterator[Problem]:
    not_adjusted = f"The memory of {vm.name} won't be adjusted because"
    if not vm.guest.integration_components:
        text = f"{not_adjusted} integration services aren't installed in its guest."
        yield warning("no-integration-components", text, "Install the integration services first.", subject=vm.name)
    elif is_driver_silent(vm):
        text = f"{not_adjusted} the memory driver in its guest doesn't answer."
        yield warning(
            "silent-memory-driver", text, "Give it enough startup memory, or update the guest.", subject=vm.name
        )
    elif vm.memory_status is ReportedMemoryStatus.STUCK:
        text = f"{vm.name} demands more memory than it has, and doesn't take what its node has free."
        yield warning("stuck-memory", text, "Give it enough startup memory, or update the guest.", subject=vm.name)
    elif vm.state is VmState.PAUSED and vm.memory.settings.dynamic:
        yield warning("stands", why_it_stands(cluster, vm), subject=vm.name)
    else:
        yield from heartbeat_warnings(vm, "its memory isn't adjusted")


def _linux_warnings(vm: VirtualMachine, settings: MemorySettings) -> Iterator[Problem]:
    if not is_linux(vm.guest):
        return
    uneven = [name for name, size_bytes in sizes_by_name(settings).items() if size_bytes % LINUX_STEP_BYTES]
    if uneven:
        text = (
            f"{vm.name} runs Linux, and its {uneven[0]} memory isn't a multiple of 128 MB, so adding memory can fail."
        )
        yield warning("linux-memory-step", text, "Round the sizes.", subject=vm.name)
    if settings.least_bytes < min(LINUX_MINIMUM_BYTES, vm.memory.settings.least_bytes):
        text = f"{vm.name} runs Linux, which may end processes with only {format_bytes(settings.least_bytes)}."
        yield warning("linux-memory-minimum", text, "Enter at least the minimum of its distribution.", subject=vm.name)


def _numa_warnings(cluster: Cluster, vm: VirtualMachine, settings: MemorySettings) -> Iterator[Problem]:
    node = cluster.nodes[vm.owner]
    numa_node = largest_numa_node(node)
    if not source_of(cluster, RecordFact.NUMA_SIZES, node).is_known or numa_node.memory_bytes >= node.memory_bytes:
        return
    # Hyper-V's default maximum of 1 TB says nothing about a VM, so a maximum only counts when it's raised.
    is_maximum_beyond = settings.most_bytes > max(numa_node.memory_bytes, vm.memory.settings.most_bytes)
    has_more_memory = max(settings.startup_bytes, vm.assigned_bytes) > numa_node.memory_bytes
    has_more_processors = vm.vcpus > numa_node.logical_processors
    if node.numa_spanning is False and (is_maximum_beyond or has_more_memory):
        limit = format_bytes(numa_node.memory_bytes)
        text = (
            f"{vm.name} can't get more than the {limit} of one NUMA node because NUMA spanning is off on {node.name}."
        )
        yield warning("held-to-numa-node", text, "Use static memory, or allow NUMA spanning.", subject=vm.name)
    elif is_2012(cluster) and (has_more_memory or has_more_processors):
        text = f"{vm.name} is larger than a NUMA node of {node.name}, and Dynamic Memory turns off its virtual NUMA."
        yield warning("no-virtual-numa", text, _USE_STATIC, subject=vm.name)


def _startup_warnings(cluster: Cluster, vm: VirtualMachine, settings: MemorySettings) -> Iterator[Problem]:
    """Warn now if the raised startup memory won't fit into one NUMA node at the next start."""
    node = cluster.nodes[vm.owner]
    if node.numa_spanning is not False or settings.startup_bytes <= vm.memory.settings.startup_bytes:
        return
    if settings.dynamic and source_of(cluster, RecordFact.NUMA_SIZES, node).is_known:
        return  # `_numa_warnings` has the limit.
    larger = replace(resized(vm, settings), assigned_bytes=settings.startup_bytes)
    for problem in numa_problems(cluster, larger, vm.owner):
        yield warning(problem.code, problem.message, problem.remedy, subject=vm.name)


def _memory_file_warnings(cluster: Cluster, vm: VirtualMachine, settings: MemorySettings) -> Iterator[Problem]:
    file_room = memory_file_room(cluster, vm)
    if file_room is None:
        return
    place, room_bytes = file_room
    reachable_bytes = vm.assigned_bytes + room_bytes
    if reachable_bytes >= min(settings.most_bytes, cluster.nodes[vm.owner].memory_for_vms_bytes):
        return
    if settings.most_bytes > vm.memory.settings.most_bytes or _needs_more_than(cluster, vm, reachable_bytes):
        reachable, maximum = format_compared_bytes(reachable_bytes, settings.most_bytes)
        text = f"{vm.name} can only grow to {reachable} of {maximum} because {place} has no room for its memory file."
        yield warning(MEMORY_FILE_ROOM, text, "Free some space.", subject=vm.name)


def _needs_more_than(cluster: Cluster, vm: VirtualMachine, size_bytes: int) -> bool:
    peak = find_peak_demand(cluster, vm)
    return peak is not None and is_starving(peak.size_bytes, size_bytes)


def maximum_notes(cluster: Cluster, vm: VirtualMachine, settings: MemorySettings) -> Iterator[Problem]:
    """Tell of a maximum that limits nothing. That is no fault, because Hyper-V's default of 1 TB is one."""
    node = cluster.nodes[vm.owner]
    if not settings.dynamic or settings.most_bytes <= node.memory_bytes:
        return
    if rests_on_stand_in(cluster, node, Input.NODE_MEMORY) or rests_on_stand_in(cluster, vm, Input.VM_MEMORY):
        return
    maximum, size = format_compared_bytes(settings.most_bytes, node.memory_bytes)
    text = f"{vm.name} can take all free memory, because its maximum of {maximum} exceeds the {size} of {node.name}."
    yield warning(MAXIMUM_ABOVE_NODE, text, subject=vm.name)


def needs_wmi(cluster: Cluster, settings: MemorySettings) -> bool:
    """Return whether the settings have a minimum that Hyper-V Manager of 2008 R2 SP1 has no field for."""
    return not cluster.profile.features.minimum_memory and settings.least_bytes < settings.startup_bytes


def _tool_warnings(cluster: Cluster, vm: VirtualMachine, settings: MemorySettings) -> Iterator[Problem]:
    """Name the values that the usual tools can't set."""
    before = vm.memory.settings
    if needs_wmi(cluster, settings) and settings.least_bytes != before.least_bytes:
        text = (
            f"On {cluster.profile.product}, a minimum below the startup memory can be set only through "
            f"WMI, and {vm.name} can't restart while its node lacks the difference."
        )
        yield warning("no-minimum", text, subject=vm.name)
    if settings.weight != before.weight and settings.weight % WEIGHT_STEP and is_imported(cluster):
        text = f"PowerShell rounds the memory weight of {vm.name} down from {settings.weight:,}."
        yield warning("weight-step", text, f"Enter a multiple of {WEIGHT_STEP}.", subject=vm.name)
