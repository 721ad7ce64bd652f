"""Requests that add graphics processors (GPUs) to nodes, assign them to VMs, and release them."""

from collections.abc import Iterable, Iterator
from typing import ClassVar

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.vm_settings import DeviceKind, HostDevice, StopAction, first_level_of
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.releases.profiles import capabilities
from hvgui.cluster.rules.versions import GPU_PARTITION_VERSION, has_version
from hvgui.cluster.rules.vms.vm_wording import vm_state_words
from hvgui.cluster.values.ids import VmId
from hvgui.requests.bases import FreeVmRequest, NodeRequest
from hvgui.requests.checks.migration.host_rules import gpu_problems, older_version, shrinking_problems
from hvgui.requests.core.azure_arc import ArcLimit
from hvgui.requests.core.needs import VM_STATE, Facts, Needs
from hvgui.requests.core.powershell import asked, comment, get_role, get_vm, on_host, steps
from hvgui.requests.core.problems import Problem, warning
from hvgui.requests.core.request import node_name
from hvgui.requests.core.state_remedies import how_to_turn_off

_FIRST_LEVEL = first_level_of(DeviceKind.ASSIGNED, is_clustered=False)

MAX_GPUS = 64
MAX_PARTITIONS = 64
LONGEST_NAME = 100


class AssignDevice(FreeVmRequest, frozen=True, tag="assign-device"):
    """Assign a device of its node, or a partition of a graphics processor, to a VM that is off."""

    facts: ClassVar[Facts] = {
        **VM_STATE,
        Topic.VM_DEVICES: (),
        Topic.DYNAMIC_MEMORY: (),
        Topic.NODE_DEVICES: ("no-gpu",),
    }
    on_azure_local = ArcLimit.THROUGH_AZURE
    title_text = "Assign a host device to {vm}"

    device: str = "GPU"
    """The device's display name."""
    kind: DeviceKind = DeviceKind.ASSIGNED

    def problems_of(self, cluster: Cluster, vm: VirtualMachine) -> Iterator[Problem]:
        level = capabilities(cluster.profile).functional_level
        release = cluster.profile.product
        is_partition = self.kind is DeviceKind.PARTITION
        if level < first_level_of(self.kind, is_clustered=False):
            device_text = "a GPU partition" if is_partition else "a device of its host"
            yield Problem("no-devices", f"{release} can't give a virtual machine {device_text}.")
            return
        if not self.device.strip() or len(self.device) > 100:
            yield Problem("name", "A device's name must have 1 to 100 characters.", "Enter another name.")
        if vm.state is not VmState.OFF:
            text = f"Can't change the devices of {vm.name} because it's {vm_state_words(cluster, vm)}."
            yield Problem("vm-not-off", text, how_to_turn_off(cluster, vm))
        if is_partition:
            yield from self._partition_problems(cluster, vm)
            yield from self._free_device_problems(cluster, vm)
            return
        if level < first_level_of(self.kind, is_clustered=vm.highly_available):
            text = f"{vm.name} can't have a device of its host because it's clustered."
            yield Problem("clustered", text, "Use a cluster of Windows Server 2025 or later.")
        if vm.memory.settings.dynamic:
            text = f"{vm.name} can't have a device of its host because its memory is dynamic."
            yield Problem("dynamic-memory", text, "Turn off Dynamic Memory first.")
        yield warning(
            "no-migration", f"{vm.name} can't live-migrate or be saved while it has the device.", subject=vm.name
        )
        yield from self._free_device_problems(cluster, vm)

    def _free_device_problems(self, cluster: Cluster, vm: VirtualMachine) -> Iterator[Problem]:
        """Warn if the VM couldn't start on its present node with the device."""
        given = replace(vm, devices=(*vm.devices, HostDevice(self.kind, self.device)))
        for problem in gpu_problems(cluster, given, vm.owner):
            yield warning(problem.code, problem.message, problem.remedy, subject=vm.name)

    def _partition_problems(self, cluster: Cluster, vm: VirtualMachine) -> Iterator[Problem]:
        if any(device.kind is DeviceKind.PARTITION for device in vm.devices):
            text = f"{vm.name} already has a GPU partition, the maximum per virtual machine."
            yield Problem("too-many-partitions", text, "Remove it first.")
        yield from shrinking_problems(replace(vm, devices=(HostDevice(self.kind, self.device),)), vm.memory.settings)
        if not has_version(cluster, vm, GPU_PARTITION_VERSION):
            yield older_version(cluster, vm, "a GPU partition", GPU_PARTITION_VERSION)

    def statements(self, cluster: Cluster) -> str:
        vm = cluster.vms.get(self.vm)
        if vm is None or capabilities(cluster.profile).functional_level < _FIRST_LEVEL:
            return comment(f"Assign {self.device} with Add-VMAssignableDevice on the host.")
        if self.kind is DeviceKind.PARTITION:
            return f"{get_vm(cluster, self.vm)} | Add-VMGpuPartitionAdapter"
        # Hyper-V refuses the device as long as the VM would be saved when its host shuts down.
        stop = ""
        if vm.automatic.stop is StopAction.SAVE:
            stop = f"{get_vm(cluster, self.vm)} | Set-VM -AutomaticStopAction TurnOff"
        if vm.highly_available:
            return steps(stop, *_pool_device_commands(cluster, self.vm))
        return steps(
            stop,
            asked("LocationPath", f"The location path of {self.device} for {vm.name} (Get-VMHostAssignableDevice)"),
            f"{get_vm(cluster, self.vm)} | Add-VMAssignableDevice -LocationPath $LocationPath",
        )


def _pool_device_commands(cluster: Cluster, vm: VmId) -> Iterator[str]:
    """Yield the commands that give a clustered VM a device of a pool, so that it finds one on every node."""
    pool = "GpuChildPool"
    yield comment(f"{pool} is the resource pool of these devices. Create it once on each node:")
    yield comment(f"New-VMResourcePool -ResourcePoolType PciExpress -Name {pool}")
    yield comment(f"Get-VMHostAssignableDevice | Add-VMHostAssignableDevice -ResourcePoolName {pool}")
    yield (
        f"{get_role(cluster, vm)} | Get-ClusterResource | Where-Object {{ $_.ResourceType.Name -eq 'Virtual Machine' }}"
        " | Set-ClusterParameter -Multiple @{ OfflineAction = 3 }"
    )
    yield f"{get_vm(cluster, vm)} | Add-VMAssignableDevice -ResourcePoolName {pool}"


class ReleaseDevices(FreeVmRequest, frozen=True, tag="release-devices"):
    """Remove all devices of its node from a VM that is off."""

    facts: ClassVar[Facts] = {**VM_STATE, Topic.VM_DEVICES: ("no-devices",)}
    on_azure_local = ArcLimit.THROUGH_AZURE
    title_text = "Remove the host devices from {vm}"

    def problems_of(self, cluster: Cluster, vm: VirtualMachine) -> Iterator[Problem]:
        if not vm.devices:
            yield Problem("no-devices", f"{vm.name} has no device of its host.")
        elif vm.state is not VmState.OFF:
            text = f"Can't change the devices of {vm.name} because it's {vm_state_words(cluster, vm)}."
            yield Problem("vm-not-off", text, how_to_turn_off(cluster, vm))

    def statements(self, cluster: Cluster) -> str:
        if capabilities(cluster.profile).functional_level < _FIRST_LEVEL:
            return comment("Take the devices away with Remove-VMAssignableDevice on the host.")
        # Windows Server 2016 has no cmdlets for partitions.
        vm = cluster.vms.get(self.vm)
        kinds = {device.kind for device in vm.devices} if vm is not None else set[DeviceKind]()
        commands = [f"$vm = {get_vm(cluster, self.vm)}"]
        if DeviceKind.ASSIGNED in kinds:
            commands.append("Get-VMAssignableDevice -VM $vm | ForEach-Object { $_ | Remove-VMAssignableDevice }")
        if DeviceKind.PARTITION in kinds:
            commands.append("Get-VMGpuPartitionAdapter -VM $vm | ForEach-Object { $_ | Remove-VMGpuPartitionAdapter }")
        return steps(*commands)


class SetGpus(NodeRequest, frozen=True, tag="set-gpus"):
    """Set the graphics processors that a node has for VMs."""

    count: int = 1
    name: str = "GPU"
    """Make and model: `NVIDIA A2`."""
    partitions: int = 0
    """Parts into which each one is divided; 0: VMs get them whole."""

    def title(self, cluster: Cluster) -> str:
        return f"Set the GPUs of {node_name(cluster, self.node)}"

    def needs(self, cluster: Cluster) -> Iterable[Needs]:
        vms = list(cluster.vms_owned_by(self.node))
        yield Needs({Topic.VM_DEVICES: ("gpu-in-use",)}, vms)

    def node_problems(self, cluster: Cluster, state: NodeState) -> tuple[Problem, ...]:
        return tuple(self._problems(cluster))

    def _problems(self, cluster: Cluster) -> Iterator[Problem]:
        level = capabilities(cluster.profile).functional_level
        node = cluster.nodes[self.node]
        kind = DeviceKind.PARTITION if self.partitions else DeviceKind.ASSIGNED
        if level < first_level_of(kind, is_clustered=False):
            device_text = "parts of a GPU" if self.partitions else "a GPU of their node"
            text = f"{cluster.profile.product} can't give virtual machines {device_text}."
            since = "2025" if self.partitions else "2016"
            yield Problem("no-devices", text, f"Use a cluster of Windows Server {since} or later.")
            return
        if not self.name.strip() or len(self.name) > LONGEST_NAME or not self.name.isprintable():
            yield Problem(
                "name",
                f"The name of a GPU must have 1 to {LONGEST_NAME} characters on one line.",
                "Enter another name.",
            )
        if not 0 <= self.count <= MAX_GPUS:
            yield Problem("count", f"A node can have 0 to {MAX_GPUS} GPUs.", "Enter another number.")
        if not 0 <= self.partitions <= MAX_PARTITIONS:
            text = f"A GPU can be divided into up to {MAX_PARTITIONS} partitions."
            yield Problem("partitions", text, "Enter another number.")
        vms = cluster.vms_owned_by(self.node)
        using = next((vm for vm in vms if vm.devices and vm.state.holds_memory), None)
        if using is not None:
            text = f"Can't change the GPUs of {node.name} because {using.name} uses one."
            yield Problem("gpu-in-use", text, "Shut it down first.")

    def statements(self, cluster: Cluster) -> str:
        name = node_name(cluster, self.node)
        install = comment(f"Change the GPUs in {name} to {self.count} × {self.name}.")
        if not self.partitions:
            return install
        if capabilities(cluster.profile).functional_level < first_level_of(DeviceKind.PARTITION, is_clustered=True):
            return comment(f"{cluster.profile.product} can't give virtual machines parts of a GPU.")
        divide = f"Set-VMHostPartitionableGpu {on_host(cluster, self.node)} -PartitionCount {self.partitions}"
        node = cluster.nodes.get(self.node)
        if node is not None and (node.gpu_count, node.gpu_name) == (self.count, self.name):
            return divide
        return steps(install, divide)
