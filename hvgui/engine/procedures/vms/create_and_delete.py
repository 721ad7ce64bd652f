"""Creates and deletes VMs.

A new VM is added like an imported one (`import_and_clone`). The file of a fixed disk is written first. If that is
canceled, or the node or the storage is lost meanwhile, the VM is deleted with its file. Otherwise the VM is off
afterward, or is started if the request says so.
"""

from typing import TYPE_CHECKING

from hvgui.cluster.records.events import EventDetails
from hvgui.cluster.records.storage import DiskKind, VirtualDisk
from hvgui.cluster.records.tasks import Phase, TaskKind
from hvgui.cluster.values.ids import TaskId
from hvgui.engine.procedures.vms.import_and_clone import ImportProcedure, log_start, registered, remove
from hvgui.engine.procedures.vms.snapshots import merge_all_at_once
from hvgui.engine.state import record_updates
from hvgui.engine.state.agenda import handles
from hvgui.engine.state.procedure import procedure_fields
from hvgui.engine.storage import lost_access
from hvgui.engine.storage.transfers import write
from hvgui.requests.vms.create_and_delete import DeleteVm, NewVm, new_machine

if TYPE_CHECKING:
    from hvgui.engine.state.world import World


class Creation(ImportProcedure, frozen=True, kw_only=True, tag="new-vm"):
    """The writing of a new VM's disk."""

    def outcome(self, world: World) -> str:
        del world
        return "created"

    def saying(self, disk: VirtualDisk) -> str:
        return f"{disk.name} is being written"


@handles(NewVm)
def create(world: World, request: NewVm) -> TaskId:
    """Create a VM, and write its disk if that is new and has a fixed size."""
    vm = registered(world, new_machine(world.cluster, request))
    task = record_updates.open_task(world, TaskKind.CREATE, vm, vm.owner, Phase.CREATING_DISKS)
    log_start(world, vm, task)
    files = tuple(disk for disk in vm.disks if disk.kind is DiskKind.FIXED and not request.existing_disk)
    procedure = Creation(**procedure_fields(world, task, vm, vm.owner), files=files, then_start=request.then_start)
    world.procedures[task] = procedure
    write(world, procedure)
    return task


@handles(DeleteVm)
def _delete(world: World, request: DeleteVm) -> None:
    # Hyper-V merges the checkpoints, also if the files are kept.
    vm = merge_all_at_once(world, world.cluster.vms[request.vm])
    remove(world, vm, deletes_files=request.delete_files)
    lost_access.recheck_transfers(world)
    more = " with its files" if request.delete_files else ""
    details = EventDetails(vms=(vm.id,), former_name=vm.name)
    world.log_event("vm-deleted", f"{vm.name} was deleted{more}", node=vm.owner, details=details)
