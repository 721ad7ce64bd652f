"""What the checks of a VM's memory settings rest on."""

from __future__ import annotations

from collections.abc import Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import RecordFact, Topic
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.vm_settings import MemorySettings
from hvgui.cluster.records.vms import VirtualMachine, reserves_memory_file
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.knowledge.figures import (
    rests_on_stand_in,
)
from hvgui.cluster.rules.quorum import members
from hvgui.cluster.rules.storage.volume_space import is_space_unread, memory_file_place
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.requests.checks.memory_checks import is_resized_while_running
from hvgui.requests.core.needs import STATES, JobBlindSpot, Needs


def takes_more_memory(before: MemorySettings, after: MemorySettings) -> bool:
    """Return whether new settings can leave the cluster less memory in reserve."""
    return (
        after.startup_bytes > before.startup_bytes
        or after.least_bytes > before.least_bytes
        or after.most_bytes > before.most_bytes
        or after.buffer_percent > before.buffer_percent
    )


def memory_needs(cluster: Cluster, vm: VirtualMachine, settings: MemorySettings) -> Iterator[Needs]:
    """Yield the facts that decide whether a VM can get these settings."""
    before = vm.memory.settings
    yield Needs({**STATES, Topic.DYNAMIC_MEMORY: ("vm-not-off",)}, (vm,))
    if vm.is_running:
        yield Needs({Topic.GUEST_HEARTBEATS: ("no-heartbeat", "memory-in-use")}, (vm,))
    if settings.dynamic or is_resized_while_running(vm, settings):
        yield Needs({Topic.VM_PROCESSORS: ("nested-memory",)}, (vm,))
    if settings.dynamic:
        yield Needs({Topic.VM_DEVICES: ("assigned-device",), Topic.NUMA_NODES: ("no-virtual-numa",)}, (vm,))
    # Another size can be more than a memory that wasn't read.
    may_be_more = settings.startup_bytes != before.startup_bytes and rests_on_stand_in(cluster, vm, Input.VM_MEMORY)
    if not may_be_more and not takes_more_memory(before, settings):
        return
    if vm.state.holds_memory:
        yield Needs({Topic.NODE_MEMORY: ("memory", "unmet-demand", "vm-too-large")}, (vm,))
    if reserves_memory_file(cluster.profile, vm):
        yield Needs({Topic.VOLUME_SPACE: ("memory-file-room",)}, (vm,))
    if vm.highly_available and (may_be_more or settings.startup_bytes > before.startup_bytes):
        # A node that has fallen silent still has the memory that was read.
        others = [
            node
            for node in members(cluster)
            if node != vm.owner and source_of(cluster, Input.NODE_MEMORY, cluster.nodes[node]).is_guess
        ]
        if others:
            yield Needs({Topic.NODE_MEMORY: ("vm-too-large",)}, nodes=others)


def memory_blind_spots(cluster: Cluster, vm: VirtualMachine, settings: MemorySettings) -> Iterator[JobBlindSpot]:
    """Yield what can't be seen about a VM that gets these settings."""
    if settings.dynamic or is_resized_while_running(vm, settings):
        yield from _of_changing_memory(cluster, vm)
    if settings.dynamic:
        yield from _of_dynamic_memory(cluster, vm)
    if takes_more_memory(vm.memory.settings, settings):
        yield from _of_more_memory(cluster, vm)


def _of_changing_memory(cluster: Cluster, vm: VirtualMachine) -> Iterator[JobBlindSpot]:
    why = "The node can't see them. Exchange and Kubernetes need static memory, and SQL Server a limit of its own."
    yield JobBlindSpot(("applications",), "the guest's applications", why)
    if not source_of(cluster, RecordFact.NESTING, vm).is_known:
        why = "It wasn't read whether the VM allows nested virtualization."
        yield JobBlindSpot(("nested-memory",), "nested virtualization", why, is_unread=True)
    if not source_of(cluster, RecordFact.GUEST_SYSTEM, vm).is_known:
        why = "The guest's operating system wasn't read."
        yield JobBlindSpot(
            ("linux-memory-step", "memory-in-use"), "the operating systems of guests", why, is_unread=True
        )


def _of_dynamic_memory(cluster: Cluster, vm: VirtualMachine) -> Iterator[JobBlindSpot]:
    if not source_of(cluster, RecordFact.MEMORY_STATUS, vm).is_known:
        was_running = vm.is_running and vm.memory.settings.dynamic
        why = "Hyper-V only tells once the VM runs with Dynamic Memory."
        if was_running:
            why = "The VM's memory status wasn't read."
        yield JobBlindSpot(("silent-memory-driver",), "the guest's memory driver", why, is_unread=was_running)
    node = cluster.nodes[vm.owner]
    if not all(
        source_of(cluster, detail, node).is_known for detail in (RecordFact.NUMA_SIZES, RecordFact.NUMA_SPANNING)
    ):
        why = f"The NUMA configuration of {node.name} wasn't read."
        yield JobBlindSpot(("no-virtual-numa",), f"the NUMA settings of {node.name}", why, is_unread=True)


def _of_more_memory(cluster: Cluster, vm: VirtualMachine) -> Iterator[JobBlindSpot]:
    if not vm.assigned_bytes and not cluster.is_standalone:
        why = "The VM only counts for N-1 capacity once it runs."
        yield JobBlindSpot(("vm-too-large",), "N-1 capacity once the VM runs", why)
    if is_imported(cluster) and reserves_memory_file(cluster.profile, vm):
        place = memory_file_place(cluster, vm)
        if place is None or place.lun is not None or is_space_unread(cluster, place):
            why = "The free space in that place wasn't read."
            yield JobBlindSpot(("memory-file-room",), "the space for the memory file", why, is_unread=True)
