"""Gives a VM a role in the cluster, which then moves it and fails it over, and refreshes that role."""

from collections.abc import Iterator
from typing import ClassVar

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.quorum import quorum_status
from hvgui.requests.bases import FreeVmRequest
from hvgui.requests.checks.migration.host_needs import binding_device, binding_files, need_problems
from hvgui.requests.checks.vms.start_checks import switch_problems
from hvgui.requests.core.needs import Facts
from hvgui.requests.core.powershell import comment, get_vm, is_2012, quoted, quoted_pattern, steps
from hvgui.requests.core.problems import Problem, blockers, warning
from hvgui.requests.core.request import node_name, vm_name
lazy from hvgui.requests.checks.vms.new_vm_checks import taken_roles


class MakeHighlyAvailable(FreeVmRequest, frozen=True, tag="make-highly-available"):
    """Give a VM whose disks are on shared storage a role in the cluster. It keeps running."""

    needs_cluster = True
    facts: ClassVar[Facts] = {
        Topic.VM_DISKS: (),
        Topic.VM_FOLDERS: (),
        Topic.DVD_DRIVES: (),
        Topic.VM_DEVICES: (),
        Topic.VM_ADAPTERS: (),
        Topic.SWITCHES: (),
    }
    title_text = "Make {vm} highly available"

    leaves_files: ClassVar[bool] = True

    def problems_of(self, cluster: Cluster, vm: VirtualMachine) -> Iterator[Problem]:
        owner = cluster.nodes[vm.owner]
        refusal = f"Can't make {vm.name} highly available because"
        local = next((disk for disk in vm.disks if disk.local_node is not None), None)
        if vm.highly_available:
            yield Problem("nothing-to-do", f"{vm.name} is already highly available.")
        elif not owner.is_member:
            yield Problem("not-a-member", f"{refusal} {owner.name} isn't in the cluster.", "Add the node first.")
        elif not owner.is_up or owner.id not in quorum_status(cluster).active:
            yield Problem("node-down", f"{refusal} {owner.name} isn't up in the cluster.", "Bring the node up first.")
        elif local is not None:
            remedy = "Remove the disk" if local.kind is DiskKind.PHYSICAL else "Move its storage to a shared volume"
            text = f"{refusal} {local.name} is on a local disk of {node_name(cluster, vm.owner)}."
            yield Problem("local-disk", text, f"{remedy} first.")
        elif files := binding_files(vm):
            text = f"{refusal} its {files[0].use.value} is on a local disk of {owner.name}."
            yield Problem("local-file", text, f"Move {files[0].path} to a shared volume first.")
        elif vm.name.casefold() in taken_roles(cluster):
            yield Problem("name-taken", f"{refusal} the cluster has a role of this name.", "Rename the VM first.")
        elif vm.dvd is not None and vm.dvd.node is not None:
            text = f"{vm.name} can't migrate or fail over while it uses an image on {owner.name}."
            yield warning("local-dvd", text, "Eject the disc.", subject=vm.name)
        elif device := binding_device(cluster, replace(vm, highly_available=True)):
            text = f"{vm.name} can't migrate or fail over while it has {device.name} of {owner.name}."
            yield warning("bound-device", text, "Remove the device.", subject=vm.name)
        else:
            yield from _host_warnings(cluster, replace(vm, highly_available=True))

    def statements(self, cluster: Cluster) -> str:
        """Return the command that adds the role. It names the VM by its ID where possible, because names can repeat."""
        name = quoted(vm_name(cluster, self.vm))
        if not is_2012(cluster):
            return f"Add-ClusterVirtualMachineRole -VMName {quoted_pattern(vm_name(cluster, self.vm))}"
        return steps(f"$vm = {get_vm(cluster, self.vm)}", f"Add-ClusterVirtualMachineRole -VMId $vm.Id -Name {name}")


class RefreshRole(FreeVmRequest, frozen=True, tag="refresh-role"):
    """Let the cluster read again where a clustered VM has its files. In a lab, a role always knows that."""

    needs_cluster = True
    title_text = "Refresh the role of {vm}"

    leaves_files: ClassVar[bool] = True

    def problems_of(self, cluster: Cluster, vm: VirtualMachine) -> Iterator[Problem]:
        del cluster
        if not vm.highly_available:
            yield Problem("not-clustered", f"{vm.name} has no role.", "Make it highly available first.")

    def statements(self, cluster: Cluster) -> str:
        if not is_2012(cluster):
            name = vm_name(cluster, self.vm)
            return comment(f"In Failover Cluster Manager, refresh the virtual machine configuration of {name}.")
        return steps(f"$vm = {get_vm(cluster, self.vm)}", "Update-ClusterVirtualMachineConfiguration -VMId $vm.Id")


def _host_warnings(cluster: Cluster, vm: VirtualMachine) -> Iterator[Problem]:
    """Warn if no other node has what the VM needs, so that its role could go nowhere."""
    others = [node.id for node in cluster.member_nodes if node.id != vm.owner]
    obstacles = [blockers((*switch_problems(cluster, vm, node), *need_problems(cluster, vm, node))) for node in others]
    if obstacles and all(obstacles):
        first = obstacles[0][0]
        text = f"{vm.name} can't migrate or fail over, because no other node can run it. {first.message}"
        yield warning("no-other-host", text, first.remedy.replace(", or select another node", ""), subject=vm.name)
