"""Requests that give a VM a device of its node, such as a graphics processor, and take it back."""

from __future__ import annotations

from collections.abc import Iterator

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.devices import DeviceKind, HostDevice, first_level_of
from hvgui.cluster.ids import VmId
from hvgui.cluster.labels import label
from hvgui.cluster.machines import VirtualMachine, VmState
from hvgui.cluster.profiles import capabilities
from hvgui.cluster.releases import GPU_PARTITION_VERSION, has_version
from hvgui.cluster.vm_settings import StopAction
from hvgui.requests.free_vm import FreeVmRequest
from hvgui.requests.gpu_checks import gpu_problems
from hvgui.requests.powershell import asked, comment, get_role, get_vm, steps
from hvgui.requests.problems import Problem, warning
from hvgui.requests.vm_versions import older_version

_FIRST_LEVEL = first_level_of(DeviceKind.ASSIGNED, is_clustered=False)


class AssignDevice(FreeVmRequest, frozen=True, tag="assign-device"):
    """Assign a device of its node, or a partition of a graphics processor, to a VM that is off."""

    title_text = "Give {vm} a device of its node"

    device: str = "GPU"
    """Its display name."""
    kind: DeviceKind = DeviceKind.ASSIGNED

    def problems_of(self, cluster: Cluster, vm: VirtualMachine) -> Iterator[Problem]:
        level, release = capabilities(cluster.profile).functional_level, f"Windows Server {cluster.profile.title}"
        is_partition = self.kind is DeviceKind.PARTITION
        if level < first_level_of(self.kind, is_clustered=False):
            what = "a GPU partition" if is_partition else "a device of its host"
            yield Problem("no-devices", f"{release} can't give a virtual machine {what}.")
            return
        if not self.device.strip() or len(self.device) > 100:
            yield Problem("name", "A device's name has 1 to 100 characters.", "Enter another name.")
        if vm.state is not VmState.OFF:
            text = f"Can't change the devices of {vm.name} because it's {label(vm.state)}."
            yield Problem("vm-not-off", text, "Shut it down first.")
        if is_partition:
            yield from self._partition(cluster, vm)
            yield from self._free(cluster, vm)
            return
        if level < first_level_of(self.kind, is_clustered=vm.highly_available):
            text = f"{vm.name} can't have a device of its host because it's clustered."
            yield Problem("clustered", text, "Use a cluster of Windows Server 2025 or later.")
        if vm.memory.settings.dynamic:
            text = f"{vm.name} can't have a device of its host because its memory is dynamic."
            yield Problem("dynamic-memory", text, "Turn off Dynamic Memory first.")
        yield warning("no-migration", f"{vm.name} can't live-migrate or be saved while it has the device.")
        yield from self._free(cluster, vm)

    def _free(self, cluster: Cluster, vm: VirtualMachine) -> Iterator[Problem]:
        """A warning if the VM couldn't start where it is now."""
        given = replace(vm, devices=(*vm.devices, HostDevice(self.kind, self.device)))
        for problem in gpu_problems(cluster, given, vm.owner):
            yield warning(problem.code, problem.message, problem.remedy)

    def _partition(self, cluster: Cluster, vm: VirtualMachine) -> Iterator[Problem]:
        if any(one.kind is DeviceKind.PARTITION for one in vm.devices):
            text = f"{vm.name} already has a GPU partition, the maximum per virtual machine."
            yield Problem("too-many-partitions", text, "Remove it first.")
        if not has_version(cluster, vm, GPU_PARTITION_VERSION):
            yield older_version(cluster, vm, "a GPU partition", GPU_PARTITION_VERSION)

    def powershell(self, cluster: Cluster) -> str:
        vm = cluster.vms.get(self.vm)
        if vm is None or capabilities(cluster.profile).functional_level < _FIRST_LEVEL:
            return comment(f"Assign {self.device} with Add-VMAssignableDevice on the host.")
        if self.kind is DeviceKind.PARTITION:
            return f"{get_vm(cluster, self.vm)} | Add-VMGpuPartitionAdapter"
        # Hyper-V refuses the device as long as the VM would be saved when its host shuts down.
        stops = vm.automatic.stop is StopAction.SAVE
        stop = f"{get_vm(cluster, self.vm)} | Set-VM -AutomaticStopAction TurnOff" if stops else ""
        if vm.highly_available:
            return steps(stop, *_from_pool(cluster, self.vm))
        return steps(
            stop,
            asked("LocationPath", f"The location path of {self.device} for {vm.name} (Get-VMHostAssignableDevice)"),
            f"{get_vm(cluster, self.vm)} | Add-VMAssignableDevice -LocationPath $LocationPath",
        )


def _from_pool(cluster: Cluster, vm: VmId) -> Iterator[str]:
    """Yield the commands that give a clustered VM a device of a pool, so that it finds one on every node."""
    pool = "GpuChildPool"
    yield comment(f"{pool} is the resource pool of these devices. Create it once on each node:")
    yield comment(f"New-VMResourcePool -ResourcePoolType PciExpress -Name {pool}")
    yield comment(f"Get-VMHostAssignableDevice | Add-VMHostAssignableDevice -ResourcePoolName {pool}")
    yield (
        f"{get_role(cluster, vm)} | Get-ClusterResource | Where-Object {{ $_.ResourceType -eq 'Virtual Machine' }}"
        " | Set-ClusterParameter -Multiple @{ OfflineAction = 3 }"
    )
    yield f"{get_vm(cluster, vm)} | Add-VMAssignableDevice -ResourcePoolName {pool}"


class ReleaseDevices(FreeVmRequest, frozen=True, tag="release-devices"):
    """Remove all devices of its node from a VM that is off."""

    title_text = "Take its host's devices from {vm}"

    def problems_of(self, cluster: Cluster, vm: VirtualMachine) -> Iterator[Problem]:
        if not vm.devices:
            yield Problem("no-devices", f"{vm.name} has no device of its host.")
        elif vm.state is not VmState.OFF:
            text = f"Can't change the devices of {vm.name} because it's {label(vm.state)}."
            yield Problem("vm-not-off", text, "Shut it down first.")

    def powershell(self, cluster: Cluster) -> str:
        if capabilities(cluster.profile).functional_level < _FIRST_LEVEL:
            return comment("Take the devices away with Remove-VMAssignableDevice on the host.")
        # Windows Server 2016 has no cmdlets for partitions.
        vm = cluster.vms.get(self.vm)
        kinds = {one.kind for one in vm.devices} if vm is not None else set[DeviceKind]()
        return steps(
            f"$vm = {get_vm(cluster, self.vm)}",
            "Get-VMAssignableDevice -VM $vm | ForEach-Object { $_ | Remove-VMAssignableDevice }"
            if DeviceKind.ASSIGNED in kinds
            else "",
            "Get-VMGpuPartitionAdapter -VM $vm | ForEach-Object { $_ | Remove-VMGpuPartitionAdapter }"
            if DeviceKind.PARTITION in kinds
            else "",
        )
