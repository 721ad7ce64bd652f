"""Corrects the size and the memory writes of a VM, which keeps running."""

from typing import TYPE_CHECKING

from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.sources import Input
from hvgui.cluster.rules.knowledge.assumed_figures import with_mark
from hvgui.cluster.rules.knowledge.corrected_records import with_memory_writes, with_vm_size
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.knowledge.gaps import mark_entered
from hvgui.cluster.rules.knowledge.sources import note_correction, note_entered
from hvgui.cluster.values.units import format_bytes, format_rate
from hvgui.engine.state import record_updates
from hvgui.engine.state.agenda import handles
from hvgui.requests.vms.correct_size_and_writes import ConfirmTable, CorrectMemoryWrites, CorrectVmSize

if TYPE_CHECKING:
    from hvgui.engine.state.world import World


@handles(CorrectVmSize)
def _correct_size(world: World, request: CorrectVmSize) -> None:
    vm = world.cluster.vms[request.vm]
    was_memory_assumed = source_of(world.cluster, Input.VM_MEMORY, vm).is_stand_in
    vm = with_vm_size(vm, request.memory_bytes, request.vcpus)
    record_updates.keep_vm(world, vm)
    if request.memory_bytes and was_memory_assumed and world.cluster.sources.is_recorded:
        # The assumed size may have been the real one.
        note_entered(world.cluster, Input.VM_MEMORY, vm)
    for corrected, value in ((Input.VM_MEMORY, request.memory_bytes), (Input.VM_PROCESSORS, request.vcpus)):
        if value:
            note_correction(world.cluster, corrected, vm)
    if request.memory_bytes:
        mark_entered(world.cluster, Topic.VM_MEMORY, vm.id)
    world.pending.capacity_freed(vm.owner)
    world.pending.placement_changed()
    memory = with_mark(format_bytes(vm.memory.settings.startup_bytes), world.cluster, vm, Input.VM_MEMORY)
    processors = with_mark(f"{vm.vcpus} virtual processors", world.cluster, vm, Input.VM_PROCESSORS)
    size = f"{memory} startup memory and {processors}"
    world.log_event("input-corrected", f"The size of {vm.name} was corrected to {size}", vm=vm.id, node=vm.owner)


@handles(CorrectMemoryWrites)
def _correct_writes(world: World, request: CorrectMemoryWrites) -> None:
    vm = with_memory_writes(world.cluster.vms[request.vm], request.write_bytes_per_second)
    record_updates.keep_vm(world, vm)
    text = f"The memory writes of {vm.name} were corrected to {format_rate(request.write_bytes_per_second)}"
    world.log_event("input-corrected", text, vm=vm.id, node=vm.owner)


@handles(ConfirmTable)
def _confirm_table(world: World, _: ConfirmTable) -> None:
    mark_entered(world.cluster, Topic.TABLE_QUESTION)
    world.log_event("input-corrected", "The VMs of the imported table were confirmed")
