"""A VM to try Import with, and its export for the practice cluster."""

from operator import attrgetter
from pathlib import Path
from tempfile import TemporaryDirectory

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.rules.versions import exports_running_vms
from hvgui.cluster.values.ids import VmId
from hvgui.exchange.export.plan import plan_export
from hvgui.exchange.export.writing import export_vm
from hvgui.exchange.imports.found_vms import ScanResult
from hvgui.exchange.imports.scanning import scan_for_vms

_FILE_BYTES = attrgetter("file_bytes")


def example_vm(cluster: Cluster) -> VirtualMachine | None:
    """Return the VM that is quickest and safest to copy, or None if there is no plain one."""
    vms = sorted(cluster.vms.values(), key=_effort)
    if not exports_running_vms(cluster.profile):
        vms.sort(key=attrgetter("is_running"))
    return next(filter(_is_plain, vms), None)


def _is_plain(vm: VirtualMachine) -> bool:
    is_at_rest = vm.task is None and vm.state in (VmState.OFF, VmState.RUNNING)
    has_files = bool(vm.disks) and all(disk.kind in (DiskKind.DYNAMIC, DiskKind.FIXED) for disk in vm.disks)
    return is_at_rest and has_files and not vm.snapshots


def _effort(vm: VirtualMachine) -> tuple[bool, int, int]:
    file_bytes = sum(map(_FILE_BYTES, vm.disks))
    return vm.guest.is_domain_controller, file_bytes, vm.memory.settings.startup_bytes


def read_example(vm: VmId, copy: Cluster) -> ScanResult:
    """Export the configuration of a VM, read it as any other export, and delete the files. Changes `copy`."""
    # Before 2012 R2, only a VM that is off can be exported.
    copy.put(replace(copy.vms[vm], state=VmState.OFF, assigned_bytes=0, seen_features=(), booted_vendor=""))
    with TemporaryDirectory(prefix="hvgui-example-") as folder:
        return scan_for_vms(export_vm(plan_export(copy, vm, configuration_only=True), Path(folder)), copy)
