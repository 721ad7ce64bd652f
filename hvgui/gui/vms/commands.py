"""Commands that start, stop, rename and delete virtual machines and change their simulated load."""

from __future__ import annotations

from functools import partial

from hvgui.cluster.cluster import Cluster
from hvgui.gui.commands.command import Command
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.commands.menus import VM, VM_MENU
from hvgui.gui.commands.opens import Place, calls, opens, the_vms
from hvgui.gui.look.translate import tr
from hvgui.gui.model.objects import Kind, Ref
from hvgui.requests.integration import InstallIntegrationServices
from hvgui.requests.lifecycle import (
    DeleteSavedState,
    PauseVm,
    ResetVm,
    ResumeVm,
    SaveVm,
    ShutDownVm,
    StartVm,
    TurnOffVm,
    VmRequest,
)
from hvgui.requests.migration import start_request
from hvgui.requests.problems import blockers
from hvgui.requests.request import Request
from hvgui.requests.templates import DeleteVm


def _life(kind: type[VmRequest], cluster: Cluster, ref: Ref) -> Request | None:
    return kind(vm=ref.vm) if ref.kind is Kind.VM else None


def _no_start(context: CommandContext) -> str:
    """Return why the selected VM can't be started on any node, or an empty string."""
    one = _one_vm(context)
    if one or not context.has_lab or context.vms()[0] not in context.cluster.vms:
        return one or tr("Select a virtual machine first.")
    vm = context.cluster.vms[context.vms()[0]]
    reason = ""
    for node in (vm.owner, *(node for node in context.cluster.nodes if node != vm.owner)):
        blocking = blockers(start_request(vm, node).check(context.cluster))
        if not blocking:
            return ""
        reason = reason or str(blocking[0])
    return reason


def _one_vm(context: CommandContext) -> str:
    return "" if len(context.vms()) == 1 else tr("Select one virtual machine.")


def _install(cluster: Cluster, ref: Ref) -> Request | None:
    return InstallIntegrationServices(vm=ref.vm)


def _delete(with_files: bool, cluster: Cluster, ref: Ref) -> Request:
    del cluster
    return DeleteVm(vm=ref.vm, delete_files=with_files)


COMMANDS = (
    Command("vm.start", "Start", VM_MENU, VM, "player-play", "Ctrl+B", partial(_life, StartVm)),
    Command(
        "vm.start-on",
        "Start on",
        VM_MENU,
        VM,
        "player-play",
        choices=calls("kit.node_choices:start_choices"),
        reason=_no_start,
        explanation="Starts the virtual machine on a node that you select. Nodes are rated by suitability.",
    ),
    Command("vm.shut-down", "Shut down", VM_MENU, VM, "power", "Ctrl+E", partial(_life, ShutDownVm)),
    Command("vm.save", "Save", VM_MENU, VM, "device-floppy", "Ctrl+Shift+U", partial(_life, SaveVm)),
    Command("vm.pause", "Pause", VM_MENU, VM, "player-pause", request=partial(_life, PauseVm)),
    Command("vm.resume", "Resume", VM_MENU, VM, "player-track-next", request=partial(_life, ResumeVm)),
    Command(
        "vm.turn-off",
        "Turn off",
        VM_MENU,
        VM,
        "player-stop",
        request=partial(_life, TurnOffVm),
        asks=True,
    ),
    Command("vm.reset", "Reset", VM_MENU, VM, "rotate", request=partial(_life, ResetVm), asks=True),
    Command(
        "vm.load",
        "Change load...",
        VM_MENU,
        VM,
        "activity",
        run=opens("vms.load_page:vm_load", the_vms),
        explanation="Changes the simulated processor, memory, disk and network load of the guest.",
    ),
    Command(
        "vm.clients",
        "Change clients...",
        VM_MENU,
        VM,
        "video",
        run=opens("vm_settings.opening:at_clients", the_vms, place=Place.BESIDE),
        explanation="Changes the simulated clients: TCP connections and a video stream.",
    ),
)

GUEST_COMMANDS = (
    Command(
        "vm.install-components",
        "Install integration services",
        VM_MENU,
        VM,
        "plug-connected",
        request=_install,
        explanation="Installs the VMBus drivers in the guest. They are used after the next restart.",
    ),
)
"""After the processor commands."""

NAME_COMMANDS = (
    Command(
        "vm.rename",
        "Rename...",
        VM_MENU,
        VM,
        "tag",
        run=opens("vm_settings.opening:at_name", the_vms, place=Place.BESIDE),
        reason=_one_vm,
        explanation="Renames the virtual machine and its role in the cluster.",
    ),
)
"""After clones and templates."""

DELETE_COMMANDS = (
    Command(
        "vm.delete",
        "Delete...",
        VM_MENU,
        VM,
        "trash",
        request=partial(_delete, False),
        asks=True,
        explanation="Deletes the virtual machine and keeps its disk files as detached disks.",
    ),
    Command(
        "vm.delete-with-files",
        "Delete with its files...",
        VM_MENU,
        VM,
        "trash",
        request=partial(_delete, True),
        asks=True,
        explanation="Deletes the virtual machine and its virtual hard disks.",
    ),
    Command(
        "vm.delete-saved-state",
        "Delete saved state",
        VM_MENU,
        VM,
        "trash",
        request=partial(_life, DeleteSavedState),
        asks=True,
    ),
)
"""After the commands for its name."""
