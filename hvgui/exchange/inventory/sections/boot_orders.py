"""The boot order of a VM in an inventory: the devices of its BIOS, or the kind of each entry of its firmware."""

from msgspec.structs import replace

from hvgui.cluster.records.vm_settings import StartDevice, start_order_of
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.vms.boot_order import boot_order_of, has_boot_device
from hvgui.exchange.inventory.format.enumerations import BOOT_ENTRIES
from hvgui.exchange.inventory.format.powershell_json import PsObject, Value

_WRITTEN = {
    StartDevice.DVD: ("CD", "DvdDrive"),
    StartDevice.HARD_DISK: ("IDE", "HardDiskDrive"),
    StartDevice.NETWORK: ("LegacyNetworkAdapter", "Network"),
    StartDevice.FLOPPY: ("Floppy",),
}
"""The names of each device, by generation."""


def with_boot_order(vm: VirtualMachine, entry: PsObject) -> VirtualMachine:
    """Return a VM with its boot order. One that is empty or can't be right stays unread."""
    usual = start_order_of(vm.generation, ())
    found = [BOOT_ENTRIES.get(name.lower()) for name in entry.quietly().names("BootOrder")]
    listed = tuple(dict.fromkeys(device for device in found if device is not None and device in usual))
    missing = tuple(device for device in usual if device not in listed)
    if not found or any(device not in listed for device in found) or (vm.generation == 1 and missing):
        return vm
    unlisted = tuple(device for device in missing if has_boot_device(vm, device))
    reported = replace(vm.reported, is_boot_order_read=True, unlisted_boot_devices=unlisted)
    return replace(vm, start_order=(*listed, *missing), reported=reported)


def boot_order_table(vm: VirtualMachine) -> dict[str, Value]:
    """Return the boot order in inventory format, if it was read."""
    if not vm.reported.is_boot_order_read:
        return {}
    return {"BootOrder": [_WRITTEN[device][vm.generation - 1] for device in boot_order_of(vm)]}
