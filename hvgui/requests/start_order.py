"""The request that sets the start order of a VM's devices."""

from __future__ import annotations

from collections.abc import Iterator
from typing import ClassVar

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.labels import label
from hvgui.cluster.machines import VirtualMachine, VmState
from hvgui.cluster.vm_settings import StartDevice, start_order_of
from hvgui.requests.free_vm import FreeVmRequest
from hvgui.requests.powershell import get_vm, is_2012, on_vm, quoted_list, steps
from hvgui.requests.problems import Problem, warning

IN_BIOS = {
    StartDevice.DVD: "CD",
    StartDevice.HARD_DISK: "IDE",
    StartDevice.NETWORK: "LegacyNetworkAdapter",
    StartDevice.FLOPPY: "Floppy",
}
_IN_FIRMWARE = {
    StartDevice.DVD: "Get-VMDvdDrive",
    StartDevice.HARD_DISK: "Get-VMHardDiskDrive",
    StartDevice.NETWORK: "Get-VMNetworkAdapter",
}


class SetStartOrder(FreeVmRequest, frozen=True, tag="set-start-order"):
    """Set the order in which a VM tries to start from its DVD drive, hard disk, network adapter and floppy disk."""

    title_text = "Change the start order of {vm}"

    order: tuple[StartDevice, ...]
    """All of the VM's devices, in boot order."""

    leaves_files: ClassVar[bool] = True

    def problems_of(self, cluster: Cluster, vm: VirtualMachine) -> Iterator[Problem]:
        del cluster
        devices = start_order_of(vm.generation, ())
        if len(self.order) != len(devices) or set(self.order) != set(devices):
            names = ", ".join(label(one) for one in devices)
            yield Problem(
                "start-order", f"The start order of {vm.name} must contain each of these devices once: {names}."
            )
        elif vm.state not in (VmState.OFF, VmState.CRITICAL):
            text = f"Can't change the start order of {vm.name} because it is {label(vm.state)}."
            yield Problem("vm-not-off", text, "Shut it down first.")
        elif self.order[0] is StartDevice.NETWORK:
            yield warning("starts-slower", f"{vm.name} tries to start from the network before it starts from its disk.")

    def powershell(self, cluster: Cluster) -> str:
        vm = cluster.vms.get(self.vm)
        names = ", ".join(label(one) for one in self.order)
        by_hand = f"In its settings under BIOS, set this startup order: {names}."
        if vm is None or vm.generation == 1 or not is_2012(cluster):
            order = quoted_list(IN_BIOS[one] for one in self.order)
            return on_vm(cluster, self.vm, f"Set-VMBios -StartupOrder {order}", by_hand)
        # The new order replaces the old one, in which the guest has entered its boot loader as a file.
        return steps(
            f"$vm = {get_vm(cluster, self.vm)}",
            "$loaders = @(($vm | Get-VMFirmware).BootOrder | Where-Object { $_.BootType -eq 'File' })",
            f"$vm | Set-VMFirmware -BootOrder {boot_devices(self.order, '$loaders')}",
        )


def boot_devices(order: tuple[StartDevice, ...], before_disks: str = "") -> str:
    """Return the PowerShell list of the devices of the generation 2 VM in `$vm`, in this order."""
    lists = {one: f"@($vm | {_IN_FIRMWARE[one]})" for one in order if one in _IN_FIRMWARE}
    if before_disks and StartDevice.HARD_DISK in lists:
        lists[StartDevice.HARD_DISK] = f"{before_disks} + {lists[StartDevice.HARD_DISK]}"
    return f"({' + '.join(lists.values())})"
