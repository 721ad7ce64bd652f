"""`IncomingVm`: a VM that an import or a copy brings into the cluster, as its checks, script and handler see it.

A *twin* is a copy whose guest wasn't generalized, and so has the computer name, SID and IP addresses of the original.
The copy of a domain controller is always one, because Sysprep doesn't support those.
"""

import dataclasses
from collections.abc import Iterator
from dataclasses import dataclass
from functools import cached_property

import msgspec
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage import DiskKind, VirtualDisk
from hvgui.cluster.records.vm_settings import HostDevice, NetworkAdapter, StartAction
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.rules.vms.domain_controllers import may_be_controller
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.names import unique_name
from hvgui.cluster.values.units import GIB
from hvgui.cluster.values.windows_paths import is_below, parent_folder
lazy from hvgui.requests.checks.vms.new_vm_checks import all_disks

USUAL_DISK_FOLDER = "Virtual Hard Disks"
"""Where Hyper-V puts the disks of an export."""
STAND_IN_DISK_BYTES = 127 * GIB
"""The size of the empty disk that takes the place of an unseen one: Hyper-V Manager's default for a new disk."""


class ExportWarning(msgspec.Struct, frozen=True, omit_defaults=True):
    """What is doubtful in an export's files, or differs from them in the new VM. It's stored with its request."""

    code: str
    subject: str
    message: str
    remedy: str = ""


class ExportFacts(msgspec.Struct, frozen=True, omit_defaults=True):
    """What an export contains, as far as the imported VM doesn't show it any more."""

    guid: str = ""
    """The ID of the exported VM. Empty: not known."""
    name: str = ""
    is_foreign: bool = False
    """Whether the export is in the format of another hypervisor, such as OVF."""
    unsupported_version: float = 0.0
    """A configuration version that is too old for the cluster. The lab gives the VM the cluster's own."""
    missing_switches: tuple[str, ...] = ()
    """Switches that the cluster lacks, and for which no other was chosen."""
    has_pass_through_disks: bool = False
    has_equal_file_names: bool = False
    """Whether two of its files would meet in one folder. The lab renames one, which Hyper-V can't."""
    disk_folders: tuple[str, ...] = ()
    """The folders with its disks, from the export's own (`.`). Empty: only the usual one, or none was seen."""
    unseen_disks: tuple[str, ...] = ()
    """The names of the disk files that it lacked, or that couldn't be read."""
    devices: tuple[HostDevice, ...] = ()
    virtual_sans: tuple[str, ...] = ()
    """The hardware that is removed from a copy, because it can't be shared with the original."""
    warnings: tuple[ExportWarning, ...] = ()

    def with_hardware_of(self, original: VirtualMachine) -> ExportFacts:
        """Return the facts of an export that becomes a copy of this VM."""
        return replace(self, devices=original.devices, virtual_sans=original.virtual_sans)


@dataclass(frozen=True)
class IncomingVm:
    """One new VM, with the choices that were made for it."""

    planned: VirtualMachine
    """The VM before `connect_anyway`, `processors` and `start_action` are applied."""
    export: ExportFacts
    is_copy: bool
    """Whether the new VM gets a new ID. Otherwise the exported VM itself is restored."""
    original: VirtualMachine | None = None
    """The VM of this cluster that is exported first. None: the export already exists."""
    copies_files: bool = True
    then_start: bool = False
    connect_anyway: bool | None = None
    """Whether a twin is connected to its networks. None: nobody has chosen.

    The lab then connects it. A script doesn't, so that no real network gets a twin unasked.
    Neither connects a domain controller.
    """
    processors: int | None = None
    start_action: StartAction | None = None

    @property
    def is_controller_copy(self) -> bool:
        """Return whether the VM is a copy of what is known to be a domain controller."""
        return self.is_copy and self.planned.guest.is_domain_controller

    @property
    def may_be_controller(self) -> bool:
        """Return whether the exported VM is a domain controller, or is named like one."""
        return may_be_controller(replace(self.planned, name=self.export.name or self.planned.name))

    @property
    def is_twin(self) -> bool:
        """Return whether the VM is a copy whose guest keeps the original's computer name, SID and IP addresses."""
        return self.is_controller_copy or (self.is_copy and bool(self.planned.guest.identity))

    @property
    def is_generalized(self) -> bool:
        """Return whether the new VM is a copy whose guest gets an identity of its own."""
        return self.is_copy and not self.is_twin

    @property
    def copies_from_own_export(self) -> bool:
        """Return whether the files are copied from an export of the user, which may be the last copy of the VM."""
        return self.original is None and self.copies_files

    @property
    def stays_disconnected(self) -> bool:
        """Return whether the new VM is kept off the network, where it would conflict with the original."""
        if self.is_controller_copy:
            return not self.connect_anyway
        return self.is_twin and self.connect_anyway is False

    @property
    def is_connected_only_in_lab(self) -> bool:
        """Return whether the new VM is a twin that is connected although nobody has chosen that."""
        return self.is_twin and self.connect_anyway is None and not self.stays_disconnected

    @property
    def on_real_cluster(self) -> IncomingVm:
        """Return the VM as the PowerShell script creates it: a twin for which nobody has chosen stays disconnected."""
        if self.is_connected_only_in_lab:
            return dataclasses.replace(self, connect_anyway=False)
        return self

    @property
    def unseen_disks(self) -> tuple[str, ...]:
        """Return the names of the export's disk files that the lab has never seen."""
        # If the request doesn't name them, only the empty disks themselves tell.
        return self.export.unseen_disks or self.stand_in_disks

    @property
    def stand_in_disks(self) -> tuple[str, ...]:
        """Return the names of the empty disks that the lab has in place of unseen ones. Its own exports have sizes."""
        if self.original is not None:
            return ()
        empty = (disk for disk in self.planned.disks if not disk.file_bytes and disk.kind is DiskKind.DYNAMIC)
        return tuple(disk.name for disk in empty if disk.size_bytes == STAND_IN_DISK_BYTES)

    @cached_property
    def vm(self) -> VirtualMachine:
        """Return the VM as the cluster gets it."""
        vm = self.planned
        if self.processors not in (None, vm.vcpus):
            # Saved memory only fits the processors that it was saved with.
            vm = replace(without_saved_memory(vm), vcpus=self.processors)
        if self.start_action is not None:
            vm = replace(vm, automatic=replace(vm.automatic, start=self.start_action))
        if self.stays_disconnected:
            vm = replace(vm, adapters=tuple(map(disconnected, vm.adapters)))
        return vm


def disconnected(adapter: NetworkAdapter) -> NetworkAdapter:
    """Return a network adapter without its switch."""
    return replace(adapter, network=None, switch=None)


def without_saved_memory(vm: VirtualMachine) -> VirtualMachine:
    """Return the VM as it is after its saved state was deleted."""
    if vm.state is not VmState.SAVED:
        return vm
    return replace(vm, state=VmState.OFF, saved_bytes=0, seen_features=(), booted_vendor="")


def folder_of(disk: VirtualDisk) -> str:
    """Return the folder that contains the file of a disk."""
    return parent_folder(disk.path)


def file_in_folder(cluster: Cluster, folder: str, beside: VirtualDisk) -> str:
    """Return the path of a disk in or below a folder, or nothing. `beside` is any disk on the folder's storage."""
    for disk in _disks_beside(cluster, beside):
        if is_below(disk.path, folder) and disk.local_node == beside.local_node:
            return disk.path
    return ""


def free_folder(cluster: Cluster, wanted: str, beside: VirtualDisk) -> str:
    """Return the wanted folder, or the same with a number if it has disks. Hyper-V can't rename what it imports."""
    return unique_name(
        lambda number: f"{wanted}-{number}",
        lambda folder: bool(file_in_folder(cluster, folder, beside)),
        first=wanted,
    )


def _disks_beside(cluster: Cluster, disk: VirtualDisk) -> Iterator[VirtualDisk]:
    for vm in _vms_beside(cluster, disk):
        yield from all_disks(cluster.vms[vm])
    for detached in cluster.detached_disks.values():
        yield detached.disk


def _vms_beside(cluster: Cluster, disk: VirtualDisk) -> tuple[VmId, ...]:
    if disk.volume is not None:
        return cluster.vms_on_volume(disk.volume)
    if disk.lun is not None:
        return cluster.vms_on_lun(disk.lun)
    if disk.local_node is not None and disk.local_node in cluster.nodes:
        return cluster.vms_on(disk.local_node)
    return ()
