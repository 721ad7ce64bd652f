"""Reads and writes what ties a VM to certain nodes: local files, DVD drives, its virtual TPM and virtual SANs."""

from collections.abc import Iterator
from itertools import pairwise

from msgspec.structs import replace

from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.storage import DiskKind, VirtualDisk
from hvgui.cluster.records.vm_settings import FOLDER_PROPERTIES, DvdImage, FileUse, LocalFile, TpmGuardian
from hvgui.cluster.records.vms import VirtualMachine, with_discs
from hvgui.cluster.values.ids import NodeId
from hvgui.exchange.inventory.format.powershell_json import PsObject, Value
from hvgui.exchange.inventory.sections.shared_volumes_and_disks import InventoryStorage
from hvgui.requests.checks.migration.host_needs import can_unlock_tpm
from hvgui.requests.vms.settings import LONGEST_PATH

_CHECKPOINT_SUFFIXES = (".avhd", ".avhdx")


def with_host_resources(node: Node, host: PsObject | None) -> Node:
    """Return the node with its certificates and virtual SANs, as far as they were read."""
    if host is None:
        return node
    # With a Host Guardian Service, the keys aren't on the node.
    has_own_keys = host.has("TpmCertificates") and not host.has("IsHostGuarded")
    certificates = tuple(sorted({thumbprint.upper() for thumbprint in host.names("TpmCertificates")}))
    return replace(
        node,
        tpm_certificates=certificates if has_own_keys else None,
        virtual_sans=host.names("VirtualSans") if host.has("VirtualSans") else None,
    )


def with_host_needs(vm: VirtualMachine, entry: PsObject, owner: Node, storage: InventoryStorage) -> VirtualMachine:
    """Return the VM with its discs, its local files, its guardians and its virtual SANs."""
    vm = replace(
        vm,
        local_files=tuple(dict.fromkeys(_local_files(vm, entry, storage))),
        tpm_guardians=tuple(guardians_of(entry)) if entry.flag("TpmEnabled") else (),
        virtual_sans=tuple(dict.fromkeys(entry.names("FibreChannelSans"))),
    )
    if vm.state.holds_memory and not can_unlock_tpm(owner, vm):
        # It runs without the certificates, so they don't show where else it could. That stays unknown.
        vm = replace(vm, tpm_guardians=())
    vm = with_discs(vm, discs_of(entry, vm.owner, storage))
    if vm.highly_available and vm.state.holds_memory:
        for topic, path in _other_needed_paths(vm, entry):
            storage.doubt_if_unavailable(path, vm, topic)
    return vm


def _other_needed_paths(vm: VirtualMachine, entry: PsObject) -> Iterator[tuple[Topic, str]]:
    yield Topic.VM_FOLDERS, entry.text("ConfigurationLocation", longest=LONGEST_PATH)
    for drive in entry.quiet_objects("HardDrives"):
        for parent in drive.names("ParentPaths", "ParentPath", longest=LONGEST_PATH):
            yield Topic.DISK_CHAINS, parent
    for disc in vm.discs:
        if not disc.is_missing:  # That has its own finding.
            yield Topic.DVD_DRIVES, disc.path


def _local_files(vm: VirtualMachine, entry: PsObject, storage: InventoryStorage) -> Iterator[LocalFile]:
    for use, name in FOLDER_PROPERTIES.items():
        folder = entry.text(name, longest=LONGEST_PATH)
        if folder and storage.is_local(f"{folder}\\file"):
            yield LocalFile(use, folder, vm.owner)
    for holder in (entry, *entry.quiet_objects("Checkpoints")):
        for drive in holder.objects("HardDrives", "HardDiskDrives"):
            yield from (LocalFile(FileUse.PARENT_DISK, path, vm.owner) for path in _local_parents(drive, storage))


def _local_parents(drive: PsObject, storage: InventoryStorage) -> Iterator[str]:
    # A local checkpoint file and the disk below it are one local disk, which the VM has already.
    child = drive.text("Path", longest=LONGEST_PATH)
    parents = drive.names("ParentPaths", longest=LONGEST_PATH) or drive.names("ParentPath", longest=LONGEST_PATH)
    for upper, parent in pairwise((child, *parents)):
        is_same_disk = upper.lower().endswith(_CHECKPOINT_SUFFIXES) and storage.is_local(upper)
        if storage.is_local(parent) and not is_same_disk:
            yield parent


def guardians_of(entry: PsObject) -> Iterator[TpmGuardian]:
    """Yield the guardians of a VM's virtual TPM whose two certificates were read."""
    for guardian in entry.objects("TpmGuardians"):
        encryption = guardian.text("EncryptionCertificate")
        signing = guardian.text("SigningCertificate")
        if encryption and signing:
            yield TpmGuardian(encryption.upper(), signing.upper())


def discs_of(entry: PsObject, owner: NodeId, storage: InventoryStorage) -> Iterator[DvdImage]:
    """Yield the discs in a VM's DVD drives. A path that is no image is a physical drive of the node."""
    for drive in entry.objects("DvdDrives"):
        if path := drive.text("Path", longest=LONGEST_PATH):
            local_node = owner if storage.is_local(path) else None
            yield DvdImage(path, local_node, drive.flag("Exists") is False)


def host_resources_table(node: Node) -> dict[str, Value]:
    """Return a node's certificates and virtual SANs in inventory format, without those that aren't known."""
    lists = {"TpmCertificates": node.tpm_certificates, "VirtualSans": node.virtual_sans}
    return {name: list(values) for name, values in lists.items() if values is not None}


def host_needs_table(vm: VirtualMachine) -> dict[str, Value]:
    """Return what `with_host_needs` reads, except for discs and parent disks. An assumed folder is left empty."""
    folders = {file.use: file.path for file in vm.local_files}
    folders |= {folder.use: folder.path for folder in vm.folders}
    return {
        **{name: folders.get(use, "") for use, name in FOLDER_PROPERTIES.items()},
        "TpmEnabled": bool(vm.tpm_guardians) or vm.reported.has_tpm,
        "TpmGuardians": [
            {"EncryptionCertificate": guardian.encryption, "SigningCertificate": guardian.signing}
            for guardian in vm.tpm_guardians
        ],
        "FibreChannelSans": list(vm.virtual_sans),
    }


def parent_table(vm: VirtualMachine, disk: VirtualDisk) -> dict[str, Value]:
    """Return the VM's first local parent disk, for the entry of a differencing disk."""
    parents = [file.path for file in vm.local_files if file.use is FileUse.PARENT_DISK]
    if parents and disk.kind is DiskKind.DIFFERENCING:
        return {"ParentPath": parents[0]}
    return {}
