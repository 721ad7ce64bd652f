"""Reads where a VM has its configuration, its checkpoints and its Smart Paging file.

A folder that wasn't read is assumed beside the VM's first disk. So is one in a place that the inventory doesn't list.
"""

from collections.abc import Iterator

from hvgui.cluster.records.vm_settings import FOLDER_PROPERTIES, VmFolder
from hvgui.cluster.records.vms import VirtualMachine, needed_folders, needs_folder
from hvgui.cluster.rules.storage.vm_folders import with_folders
from hvgui.exchange.inventory.format.powershell_json import PsObject
from hvgui.exchange.inventory.sections.shared_volumes_and_disks import InventoryStorage
from hvgui.requests.vms.settings import LONGEST_PATH


def with_read_folders(vm: VirtualMachine, entry: PsObject | None, storage: InventoryStorage) -> VirtualMachine:
    """Return the VM with its folders. Call it once the disks of all VMs have added their volumes to `storage`."""
    if entry is None:
        return vm
    vm = with_folders(vm, _read_folders(vm, entry, storage))
    for folder in needed_folders(vm):
        if folder.lun is not None:
            storage.in_use(folder.lun)
    return vm


def _read_folders(vm: VirtualMachine, entry: PsObject, storage: InventoryStorage) -> Iterator[VmFolder]:
    for use, name in FOLDER_PROPERTIES.items():
        path = entry.text(name, longest=LONGEST_PATH).replace("/", "\\").rstrip("\\")
        if not path:
            continue
        if place := storage.place_of_folder(path, vm, adds_share=needs_folder(vm, use)):
            yield VmFolder(use, path, place.volume, place.lun, place.local_node)
