"""The links from roles to VMs and from VMs to disks, taken from full readings.

Light readings need them to match their rows, and asking WMI for them would cost a query for each VM.
"""

import re

import msgspec
from msgspec.structs import replace

from hvgui.cluster.results.metrics import disk_key
from hvgui.cluster.values.windows_paths import file_name_of
from hvgui.exchange.findings import Findings
from hvgui.exchange.inventory.format.powershell_json import InventoryError, PsObject
from hvgui.exchange.inventory.merging.entries import JsonObject
from hvgui.exchange.inventory.sections.roles_and_rules import guid_in
from hvgui.exchange.inventory.sections.standalone import STANDALONE

_REPLACED = re.compile(r"[()\[\]#/\\*]")
_DISK_ENDING = re.compile(r"(_[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12})?\.a?vhdx?$")


class KnownNames(msgspec.Struct, frozen=True):
    """The names that tie rows to VMs and volumes. Those that are looked up are case-folded."""

    cluster: str = ""
    utc_offset_minutes: int = 0
    vms_of_role: dict[str, tuple[str, ...]] = {}
    disks_of_vm: dict[str, frozenset[str]] = {}
    """The `disk_family` of each disk, by the ID of its VM."""
    resource_of_volume: dict[str, str] = {}
    """The cluster resource of each volume, by the name of the volume's folder, which isn't case-folded."""
    witness: str = ""
    is_standalone: bool = False
    """Whether the collector has found a host without a cluster. `cluster` is then that host's name."""

    def updated(self, latest: KnownNames) -> KnownNames:
        """Return these names, updated with those of a new reading, which may cover only a part of the cluster."""
        disks_of_vm = self.disks_of_vm | latest.disks_of_vm
        if not latest.cluster:
            return replace(self, vms_of_role=self.vms_of_role | latest.vms_of_role, disks_of_vm=disks_of_vm)
        # A role may have been created and read alone since this reading began.
        listed_vms = latest.vms_with_role
        newer_roles = {role: vms for role, vms in self.vms_of_role.items() if listed_vms.isdisjoint(vms)}
        return replace(latest, vms_of_role=newer_roles | latest.vms_of_role, disks_of_vm=disks_of_vm)

    @property
    def vms_with_role(self) -> set[str]:
        """Return the IDs of the VMs of all roles."""
        return {vm for vms in self.vms_of_role.values() for vm in vms}


def collected_sections(content: bytes) -> JsonObject:
    """Return what the collector has written. Raises InventoryError if it isn't JSON."""
    try:
        return msgspec.json.decode(content, type=dict)
    except msgspec.DecodeError, UnicodeDecodeError:
        raise InventoryError("The collector has written a damaged inventory. Run it by hand on a node.") from None


def known_names(inventory: JsonObject) -> KnownNames:
    """Return the names in what the collector has written."""
    root = PsObject(inventory, "", Findings())
    roles: dict[str, tuple[str, ...]] = {}
    for resource in root.objects("resources"):
        role = resource.text("OwnerGroup").casefold()
        if vm_id := guid_in(resource.text("VmId")):
            roles[role] = (*roles.get(role, ()), vm_id)
    disks = {
        guid_in(vm.text("Id")): frozenset(
            disk_family(drive.text("Path", longest=4_000))
            for drive in vm.objects("HardDrives")
            if drive.has("Path") and not drive.has("DiskNumber")
        )
        for vm in root.objects("vms")
    }
    volumes = {
        file_name_of(part.text("FriendlyVolumeName")): volume.text("Name").casefold()
        for volume in root.objects("sharedVolumes")
        for part in volume.objects("SharedVolumeInfo")
    }
    name = root.child("cluster").text("Name")
    is_standalone = bool(root.flag(STANDALONE))
    if is_standalone:
        name = next((node.text("Name") for node in root.objects("nodes")), "")
    return KnownNames(
        name,
        int(root.number("utcOffsetMinutes") or 0),
        roles,
        disks,
        {folder: resource for folder, resource in volumes.items() if folder},
        root.child("quorum").text("QuorumResource").casefold(),
        is_standalone,
    )


def usual_role_names(vm_name: str) -> tuple[str, str]:
    """Return what the cluster and VMM call the role of a VM, case-folded."""
    return vm_name.casefold(), f"scvmm {vm_name.casefold()} resources"


def instance_key(name: str) -> str:
    """Return what a name has in common with its counter instance, in which Windows replaces some characters."""
    return _REPLACED.sub("_", name.casefold())


def disk_family(path: str) -> str:
    """Return what a disk, its checkpoint files and their counter instances have in common.

    A backup changes the file in use long before the next full reading tells.
    """
    return _DISK_ENDING.sub("", instance_key(disk_key(path)))
