"""Builds the PowerShell lines that report which VMs, roles and files a failed step has left behind.

For a request without an entry in `LEFT_BEHIND`, the script only reports which of the step's results are in place.
"""

from collections.abc import Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.storage.storage_access import others_with
from hvgui.exchange.runbook.core.guard import Lookup
from hvgui.exchange.runbook.core.guard_tables import LEFT_BEHIND, NEEDS
from hvgui.exchange.runbook.guards.common_guards import VM_TYPE, left_if, parameter_of
from hvgui.exchange.runbook.guards.vm_guards import merged_file
from hvgui.requests.catalogue import REQUEST_TYPES
from hvgui.requests.core.powershell import (
    HAS_FILE,
    has_id,
    is_2012,
    on_file,
    quoted,
    where_name_is,
)
from hvgui.requests.core.request import Request, node_name
from hvgui.requests.core.traits import VmStop
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import MoveVm, QuickMigrate
from hvgui.requests.storage.shared_volumes import LeaveRequest, users_of
from hvgui.requests.vms.create_and_delete import DeleteVm, NewVm, new_machine

_EXCLUDED = parameter_of(VM_TYPE, "MigrationExcludeNetworks")
_STOP_THEIR_VM = tuple(kind for kind in REQUEST_TYPES.values() if kind.vm_stop is not VmStop.NONE)


def left_behind_by(request: Request, cluster: Cluster) -> tuple[str, ...]:
    """Return the lines that name what the step of a request has left behind. They need the Hyper-V module."""
    if not is_2012(cluster):
        return ()
    return tuple(LEFT_BEHIND.of(request, cluster))


@LEFT_BEHIND.register(*_STOP_THEIR_VM, LeaveRequest, MoveVm, QuickMigrate)
def _stopped_vms(request: Request, cluster: Cluster) -> Iterator[str]:
    for vm in stopped_by(request, cluster):
        is_stopped = f"{_on_any_node(cluster, vm)} | Where-Object {{ $_.State -ne 'Running' }}"
        yield left_if(is_stopped, f"{vm.name} was stopped, and isn't running.")


def leaves_vms_stopped(request: Request) -> bool:
    """Return whether VMs can stay stopped after a request. They are also named when a later step fails."""
    return request.vm_stop is VmStop.LASTING or isinstance(request, LeaveRequest)


def stopped_by(request: Request, cluster: Cluster) -> list[VirtualMachine]:
    """Return the running VMs that a request stops, given that it stops any."""
    vms = [request.named_vm]
    if isinstance(request, LeaveRequest):
        vms = list(users_of(cluster, request.volume))
    return [cluster.vms[vm] for vm in vms if vm in cluster.vms and cluster.vms[vm].is_running]


@LEFT_BEHIND.register(NewVm)
def _new_vm_and_disk(request: NewVm, cluster: Cluster) -> Iterator[str]:
    node = node_name(cluster, request.node)
    yield left_if(f"Get-VMCount {quoted(request.name)}", f"The VM {request.name} was created on {node}.")
    for disk in new_machine(cluster, request).disks:
        if disk.lun is None and not request.existing_disk:
            yield left_if(on_file(cluster, request.node, HAS_FILE, disk.path), f"The file {disk.path} was created.")


@LEFT_BEHIND.register(DeleteVm)
def _remains_of_vm(request: DeleteVm, cluster: Cluster) -> Iterator[str]:
    vm = cluster.vms[request.vm]
    if vm.highly_available:
        has_no_role = f"{_on_any_node(cluster, vm)} | Where-Object {{ -not $_.IsClustered }}"
        yield left_if(has_no_role, f"{vm.name} still exists, but is no longer clustered.")
    if not request.delete_files:
        return
    for disk in vm.disks:
        path = merged_file(vm, disk).path
        if path and disk.lun is None and not others_with(cluster, disk, vm.id):
            yield left_if(on_file(cluster, disk.local_node, HAS_FILE, path), f"The file {path} wasn't deleted.")


@LEFT_BEHIND.register(LiveMigrate)
def _excluded_networks(request: LiveMigrate, _cluster: Cluster) -> Iterator[str]:
    if request.network is not None:
        has_changed = f"[string] {_EXCLUDED} -ne $script:noted.excluded"
        yield left_if(has_changed, "The networks for live migration weren't set back (MigrationExcludeNetworks).")


@NEEDS.register(LiveMigrate)
def _note_excluded_networks(request: LiveMigrate, _cluster: Cluster) -> Iterator[Lookup]:
    if request.network is not None:
        yield Lookup(f"Save-Value {_EXCLUDED} -Of 'excluded'")


def _on_any_node(cluster: Cluster, vm: VirtualMachine) -> str:
    """Return a lookup that needs no role, and finds nothing once the VM is deleted."""
    if has_id(cluster, vm):
        return f"Get-NodeVM (Get-RunningNodes) | Where-Object {{ $_.Id -eq {quoted(vm.guid)} }}"
    return f"Get-NodeVM (Get-RunningNodes) | {where_name_is(vm.name)}"
