"""Commands for VMs: power, console, rename, delete, Dynamic Memory, and the features of later releases."""

from __future__ import annotations

from collections.abc import Iterator
from functools import partial

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.failover import AffinityKind, AffinityRule, GroupSet
from hvgui.cluster.records.vm_settings import DeviceKind, first_level_of
from hvgui.cluster.values.ids import VmId, VolumeId
from hvgui.gui.commands.command import VM, VM_MENU, Command, MenuEntry
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.commands.opens import OpenMode, calls, opens, the_vms
from hvgui.gui.commands.request_commands import entry
from hvgui.gui.model.labels.affinity_rules import free_rule_name, free_set_name, rule_text, set_text
from hvgui.gui.model.labels.releases import CHECKPOINT_TYPES
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.style.translate import tr
from hvgui.requests.core.problems import blockers
from hvgui.requests.core.request import Request
from hvgui.requests.failover.affinity import AddAffinityRule, RemoveAffinityRule
from hvgui.requests.failover.failover_policy import RemoveGroupSet, SetGroupSet
from hvgui.requests.migration.quick_migration import start_request
from hvgui.requests.vms.create_and_delete import DeleteVm
from hvgui.requests.vms.gpus import AssignDevice, ReleaseDevices
from hvgui.requests.vms.lifecycle import (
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
from hvgui.requests.vms.settings import InstallIntegrationServices, SetCheckpointType, UpdateVmVersion, checkpoint_type

_MANY_VMS = 1_000

_MAX_SETS = 10
"""The dialog for a new set lists all of them."""

DYNAMIC_MEMORY_COMMANDS = (
    Command(
        "vm.memory",
        "Dynamic Memory...",
        VM_MENU,
        VM,
        "stack-2",
        "Ctrl+Shift+Y",
        run=opens("features.vms.memory.dynamic_memory_dialog:open_dynamic_memory", the_vms, place=OpenMode.BESIDE),
        needs=lambda release: release.features.dynamic_memory,
        explanation=(
            "Sets minimum and maximum memory, and shows in real time how the balloon returns memory to the node."
        ),
    ),
)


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
        choices=calls("widgets.host_rating:start_choices"),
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
        run=opens("features.vms.load_dialog:vm_load", the_vms),
        explanation="Changes the simulated processor, memory, disk and network load of the guest.",
    ),
    Command(
        "vm.clients",
        "Change clients...",
        VM_MENU,
        VM,
        "video",
        run=opens("vm_settings.window:at_clients", the_vms, place=OpenMode.BESIDE),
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
        run=opens("vm_settings.window:at_name", the_vms, place=OpenMode.BESIDE),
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


def _affinity(context: CommandContext) -> tuple[MenuEntry, ...]:
    return tuple(filter(None, _affinity_in_steps(context)))


def _affinity_in_steps(context: CommandContext) -> Iterator[MenuEntry | None]:
    """Yield the entries, with a pause after each rule that was checked for very many VMs."""
    vms = tuple(context.vms())
    pause = (None,) if len(vms) > _MANY_VMS else ()
    # A copy, because it must not change between the steps.
    cluster = context.cluster.fork() if pause else context.cluster
    name = free_rule_name(cluster)
    kinds = (
        (AffinityKind.SAME_NODE, tr("Keep on the same node")),
        (AffinityKind.DIFFERENT_NODE, tr("Keep on different nodes")),
        (AffinityKind.SAME_FAULT_DOMAIN, tr("Keep in the same fault domain")),
        (AffinityKind.DIFFERENT_FAULT_DOMAIN, tr("Keep in different fault domains")),
    )
    for kind, title in kinds:
        if not context.has_lab:
            return
        yield entry(context, title, (AddAffinityRule(name, kind, vms),))
        yield from pause
    if not context.has_lab:
        return
    theirs = [one for one in cluster.affinity.rules if not set(vms).isdisjoint(one.vms)]
    new = MenuEntry(tr("New rule..."), opens("features.failover.affinity_dialogs:new_affinity_rule", lambda _: vms))
    volumes = _volumes_of(cluster, vms)
    if volumes:
        near = AddAffinityRule(name, AffinityKind.SAME_NODE, vms, volumes)
        yield entry(context, tr("Keep on the node that coordinates their volumes"), (near,))
    yield from (
        new,
        *(_change_rule(context, one) for one in theirs),
        *(entry(context, tr("Remove {rule}", rule=one.name), (RemoveAffinityRule(one.name),)) for one in theirs),
    )


def _volumes_of(cluster: Cluster, vms: tuple[VmId, ...]) -> tuple[VolumeId, ...]:
    """The Cluster Shared Volumes on which VMs are stored."""
    found = dict.fromkeys(disk.volume for vm in vms for disk in cluster.vms[vm].disks if disk.volume is not None)
    return tuple(volume for volume in found if not cluster.volumes[volume].share)


def _change_rule(context: CommandContext, rule: AffinityRule) -> MenuEntry:
    change = opens("features.failover.affinity_dialogs:affinity_rule", lambda _: rule.name)
    return MenuEntry(tr("Change {rule}...", rule=rule.name), change, explanation=rule_text(context.cluster, rule))


def _gpus(context: CommandContext, kind: DeviceKind) -> list[AssignDevice]:
    """Return the requests that give each VM the kind of GPU that its node has."""
    cluster = context.cluster
    names = {vm: cluster.nodes[cluster.vms[vm].owner].gpu_name or "GPU" for vm in context.vms()}
    return [AssignDevice(vm, name, kind) for vm, name in names.items()]


def _devices(context: CommandContext) -> tuple[MenuEntry, ...]:
    vms = context.vms()
    return (
        entry(context, tr("Assign a GPU"), _gpus(context, DeviceKind.ASSIGNED)),
        entry(context, tr("Add a GPU partition"), _gpus(context, DeviceKind.PARTITION)),
        entry(context, tr("Remove all"), [ReleaseDevices(vm) for vm in vms]),
    )


def _checkpoint_types(context: CommandContext) -> tuple[MenuEntry, ...]:
    cluster, vms = context.cluster, context.vms()
    return tuple(
        entry(
            context,
            tr(title),
            [SetCheckpointType(vm, kind) for vm in vms],
            checked=all(checkpoint_type(cluster, cluster.vms[vm]) is kind for vm in vms),
        )
        for kind, title in CHECKPOINT_TYPES.items()
    )


def _update(cluster: Cluster, ref: Ref) -> Request:
    del cluster
    return UpdateVmVersion(vm=ref.vm)


def _start_order(context: CommandContext) -> tuple[MenuEntry, ...]:
    """Return entries that create a set of the selected VMs, and that change or remove their existing sets."""
    sets, vms = context.cluster.group_sets, tuple(context.vms())
    name = free_set_name(context.cluster)
    theirs = [one for one in sets.sets if not set(vms).isdisjoint(one.vms)]
    others = [one for one in sets.sets if one not in theirs]
    new = opens("features.failover.affinity_dialogs:new_group_set", lambda _: vms)
    return (
        entry(context, tr("Start them first, as {name}", name=name), (SetGroupSet(name, vms),)),
        *(
            entry(context, tr("Start them after {other}", other=one.name), (SetGroupSet(name, vms, (one.name,)),))
            for one in others[:_MAX_SETS]
        ),
        MenuEntry(tr("New set..."), new),
        *(_change_set(context, one) for one in theirs),
        *(entry(context, tr("Remove {name}", name=one.name), (RemoveGroupSet(one.name),)) for one in theirs),
    )


def _change_set(context: CommandContext, one: GroupSet) -> MenuEntry:
    change = opens("features.failover.affinity_dialogs:group_set", lambda _: one.name)
    return MenuEntry(tr("Change {name}...", name=one.name), change, explanation=set_text(context.cluster, one))


RELEASE_COMMANDS = (
    Command(
        "vm.group-set",
        "Start order after failures",
        VM_MENU,
        VM,
        "stairs-down",
        choices=_start_order,
        needs=lambda release: release.features.group_sets,
        explanation="Puts the selected virtual machines into a set that the cluster starts before or after others.",
    ),
    Command(
        "vm.affinity",
        "Affinity rule",
        VM_MENU,
        VM,
        "arrows-split-2",
        choices=_affinity,
        choices_in_steps=_affinity_in_steps,
        needs=lambda release: release.features.affinity_rules,
        explanation="Keeps the selected virtual machines on the same node, in the same site or rack, or apart.",
    ),
    Command(
        "vm.devices",
        "Host devices",
        VM_MENU,
        VM,
        "cpu",
        choices=_devices,
        needs=lambda release: release.functional_level >= first_level_of(DeviceKind.ASSIGNED, is_clustered=False),
        explanation="A virtual machine with a whole GPU can't live-migrate: drains restart it on another node.",
    ),
    Command(
        "vm.checkpoint-type",
        "Checkpoint type",
        VM_MENU,
        VM,
        "history",
        choices=_checkpoint_types,
        needs=lambda release: release.features.production_checkpoints,
        explanation="Sets whether checkpoints of the running virtual machine include its memory.",
    ),
    Command(
        "vm.update-version",
        "Update configuration version",
        VM_MENU,
        VM,
        "arrow-move-right",
        request=_update,
        needs=lambda release: release.vm_version > release.oldest_vm_version,
        asks=True,
        explanation="Lets the virtual machine use the features of this release. This can't be undone.",
    ),
)


def _not_one(context: CommandContext) -> str:
    return tr("Select one virtual machine.") if len(context.vms()) > 1 else ""


CONSOLE_COMMANDS = (
    Command(
        "vm.connect",
        "Connect...",
        VM_MENU,
        VM,
        "device-desktop",
        "Ctrl+Shift+K",
        run=calls("features.vms.console:open_console"),
        reason=_not_one,
        changes=False,
        explanation="Opens the console with the virtual machine's screen and the video that a client plays from it.",
    ),
)
