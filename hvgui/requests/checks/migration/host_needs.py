"""Checks that a node has what a VM needs besides its disks.

That is its other files, the certificates of its virtual TPM, its virtual SANs, and devices that no other node can
replace. Only VMs that were read from a real cluster have most of these.
"""

from collections.abc import Hashable, Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.records.vm_settings import FileUse, HostDevice, LocalFile, first_level_of
from hvgui.cluster.records.vms import VirtualMachine, needs_folder
from hvgui.cluster.releases.profiles import capabilities
from hvgui.cluster.values.ids import NodeId
from hvgui.requests.core.problems import Problem
from hvgui.requests.core.request import node_name

TPM_STORE = "Shielded VM Local Certificates"
"""The certificate store of a node's computer account that has the keys of virtual TPMs."""


def binding_files(vm: VirtualMachine) -> list[LocalFile]:
    """Return the local files without which the VM can't start. An empty folder isn't needed."""
    if not vm.local_files:
        return []
    has_parents = any(disk.kind is DiskKind.DIFFERENCING for disk in vm.disks)

    def is_needed(use: FileUse) -> bool:
        return has_parents if use is FileUse.PARENT_DISK else needs_folder(vm, use)

    return [file for file in vm.local_files if is_needed(file.use)]


def local_file_problems(cluster: Cluster, vm: VirtualMachine, to: NodeId) -> tuple[Problem, ...]:
    """Check that a node can access the VM's configuration, the parents of its disks and its checkpoints."""
    if not vm.local_files:
        return ()
    file = next((file for file in binding_files(vm) if file.node != to), None)
    if file is None:
        return ()
    text = (
        f"The {file.use.value} of {vm.name} is on a local disk of {node_name(cluster, file.node)}, which "
        f"{node_name(cluster, to)} can't access."
    )
    return (Problem("local-file", text, f"Move {file.path} to shared storage first."),)


def can_unlock_tpm(node: Node, vm: VirtualMachine) -> bool:
    """Return whether a node has both certificates of one guardian of the VM's virtual TPM, or that isn't known."""
    certificates = node.tpm_certificates
    if not vm.tpm_guardians or certificates is None:
        return True
    return any(
        guardian.encryption in certificates and guardian.signing in certificates for guardian in vm.tpm_guardians
    )


def lacking_sans(node: Node, vm: VirtualMachine) -> list[str]:
    """Return the virtual SANs that a VM uses and a node is known to lack."""
    if not vm.virtual_sans or node.virtual_sans is None:
        return []
    san_names = {name.casefold() for name in node.virtual_sans}
    return [name for name in vm.virtual_sans if name.casefold() not in san_names]


def binding_device(cluster: Cluster, vm: VirtualMachine) -> HostDevice | None:
    """Return a device with which a clustered VM can't start on another node.

    A cluster only finds GPUs on other nodes, and only from Windows Server 2025 on. Azure Stack HCI could do it earlier.
    """
    if not vm.devices or not vm.highly_available:
        return None
    level = capabilities(cluster.profile).functional_level
    is_azure = cluster.nodes[vm.owner].installation.system.startswith("Azure")
    for device in vm.devices:
        if not device.is_gpu or (level < first_level_of(device.kind, is_clustered=True) and not is_azure):
            return device
    return None


def need_problems(cluster: Cluster, vm: VirtualMachine, to: NodeId) -> Iterator[Problem]:
    """Check that a node has the certificates, the virtual SANs and the devices of a VM."""
    node = cluster.nodes[to]
    if not can_unlock_tpm(node, vm):
        text = f"{node.name} can't run {vm.name} because it lacks the certificates of its virtual TPM."
        yield Problem("no-tpm-certificates", text, f"Import them with their private keys into '{TPM_STORE}' there.")
    if sans := lacking_sans(node, vm):
        text = f"{node.name} has no virtual Fibre Channel SAN named {sans[0]}, which {vm.name} uses."
        remedy = cluster.wording(
            "Create the virtual SAN there, or select another node.", on_host="Create the virtual SAN there."
        )
        yield Problem("no-virtual-san", text, remedy)
    if to != vm.owner and (device := binding_device(cluster, vm)):
        text = (
            f"{node.name} can't run {vm.name}, which needs a device of {node_name(cluster, vm.owner)}: {device.name}."
        )
        yield Problem("bound-device", text, "Shut it down, and remove the device first.")


def has_needs(vm: VirtualMachine) -> bool:
    """Return whether a check of this module can refuse the VM. Most VMs need none of them."""
    return bool(vm.local_files or vm.tpm_guardians or vm.virtual_sans or vm.devices)


def needs_key(vm: VirtualMachine) -> Hashable:
    """Return all that these checks read of a clustered VM, so that VMs with equal keys can share their answers."""
    if not has_needs(vm):
        return None
    file_nodes = frozenset(file.node for file in binding_files(vm)) if vm.local_files else None
    device_node = vm.owner if vm.devices else None
    return file_nodes or None, vm.tpm_guardians, vm.virtual_sans, vm.devices, device_node


def meets_needs(cluster: Cluster, vm: VirtualMachine, node: NodeId) -> bool:
    """Return whether a node passes all checks of this module."""
    return not local_file_problems(cluster, vm, node) and not any(need_problems(cluster, vm, node))
