"""What the checks of a VM's memory settings rest on."""

from collections.abc import Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.vm_settings import MemorySettings
from hvgui.cluster.records.vms import VirtualMachine, reserves_memory_file
from hvgui.cluster.rules.knowledge.assumed_figures import (
    rests_on_stand_in,
)
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.quorum import members
from hvgui.requests.checks.memory.memory_checks import is_resized_while_running, takes_more_memory
from hvgui.requests.core.needs import STATES, Needs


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
