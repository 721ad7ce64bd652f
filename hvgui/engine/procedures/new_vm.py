"""Creates VMs.

=========  ==========================================  ========================================================
Step       What happens                                Cancel; node down; storage lost
=========  ==========================================  ========================================================
WRITING    a fixed disk's file is written              canceled; fails; fails. The VM is deleted with its file
(at once)  the VM is there, off; it is started if      -
           that was asked for
=========  ==========================================  ========================================================
"""

from __future__ import annotations

from typing import TYPE_CHECKING, ClassVar

from hvgui.cluster.ids import TaskId
from hvgui.cluster.storage import DiskKind, VirtualDisk
from hvgui.cluster.tasks import Phase, TaskKind
from hvgui.engine.procedures.file_writing import write
from hvgui.engine.procedures.imports import ImportProcedure, registered, tell_began
from hvgui.engine.state import register
from hvgui.engine.state.course import course
from hvgui.engine.state.handlers import handles
from hvgui.requests.new_vm import NewVm, new_machine

if TYPE_CHECKING:
    from hvgui.engine.state.world import World


class Creation(ImportProcedure, frozen=True, kw_only=True, tag="new-vm"):
    """The writing of a new VM's disk."""

    done: ClassVar[str] = "created"

    def saying(self, disk: VirtualDisk) -> str:
        return f"{disk.name} is being written"


@handles(NewVm)
def create(world: World, request: NewVm) -> TaskId:
    """Create a VM, and write its disk if it has a fixed size."""
    vm = registered(world, new_machine(world.cluster, request))
    task = register.open_task(world, TaskKind.CREATE, vm, vm.owner, Phase.CREATING_DISKS)
    tell_began(world, vm, task)
    files = tuple(disk for disk in vm.disks if disk.kind is DiskKind.FIXED)
    procedure = Creation(**course(world, task, vm, vm.owner), files=files, then_start=request.then_start)
    world.procedures[task] = procedure
    write(world, procedure)
    return task
