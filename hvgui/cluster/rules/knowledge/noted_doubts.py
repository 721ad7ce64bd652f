"""The migration of doubts that hvgui up to 0.5 wrote into the notes of VMs, in labs and in the inventories of labs."""

from msgspec.structs import replace

from hvgui.cluster.records.vms import UnreadMemory, VirtualMachine

_MEMORY_NOTES = {
    "The imported table doesn't specify this VM's memory.": UnreadMemory.TABLE,
    "The inventory doesn't specify this VM's memory.": UnreadMemory.INVENTORY,
}


def with_coded_doubt(vm: VirtualMachine) -> VirtualMachine:
    """Return the VM with `unread_memory` in place of the sentence in its notes, if it has one."""
    for note, unread_memory in _MEMORY_NOTES.items():
        if note in vm.notes:
            return replace(vm, notes=vm.notes.replace(note, "").strip(), unread_memory=unread_memory)
    return vm
