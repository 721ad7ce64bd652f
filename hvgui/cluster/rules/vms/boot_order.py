"""Which devices a VM really tries at its start.

A BIOS always has all four. The firmware of generation 2 has a list of entries: one for each drive and adapter, unless
somebody has removed it, and one for each loader that the guest has added. A loader counts as a hard disk.
"""

from hvgui.cluster.records.vm_settings import StartDevice, start_order_of
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.vms.vm_hardware import dvd_slots_of


def has_boot_device(vm: VirtualMachine, device: StartDevice) -> bool:
    """Return whether a VM has hardware of this kind."""
    return bool(
        {
            StartDevice.DVD: dvd_slots_of(vm),
            StartDevice.HARD_DISK: vm.disks,
            StartDevice.NETWORK: vm.adapters,
        }.get(device)
    )


def boot_order_of(vm: VirtualMachine) -> tuple[StartDevice, ...]:
    """Return the start order without the kinds of devices that have no entry, which no new order gives them."""
    order = start_order_of(vm.generation, vm.start_order)
    if vm.generation == 1:
        return order
    unlisted = vm.reported.unlisted_boot_devices
    return tuple(device for device in order if has_boot_device(vm, device) and device not in unlisted)
