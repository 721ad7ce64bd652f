"""The commands on what later releases added to virtual machines: affinity, devices, checkpoint types, versions."""

from __future__ import annotations

from hvgui.cluster.affinity import AffinityKind, AffinityRule
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.devices import DeviceKind, first_level_of
from hvgui.cluster.group_sets import GroupSet
from hvgui.cluster.ids import VmId, VolumeId
from hvgui.gui.commands.command import Command, MenuEntry
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.commands.menus import VM, VM_MENU
from hvgui.gui.commands.opens import opens
from hvgui.gui.commands.request_commands import entry
from hvgui.gui.look.translate import tr
from hvgui.gui.model.objects import Ref
from hvgui.gui.model.release_labels import CHECKPOINT_TYPES
from hvgui.gui.model.rule_labels import free_rule_name, free_set_name, rule_words, set_words
from hvgui.requests.affinity import AddAffinityRule, RemoveAffinityRule
from hvgui.requests.devices import AssignDevice, ReleaseDevices
from hvgui.requests.group_sets import RemoveGroupSet, SetGroupSet
from hvgui.requests.request import Request
from hvgui.requests.vm_versions import SetCheckpointType, UpdateVmVersion, checkpoint_type

_MOST_SETS = 10
"""The dialog for a new set lists all of them."""


def _affinity(context: CommandContext) -> tuple[MenuEntry, ...]:
    cluster, vms = context.cluster, tuple(context.vms())
    name = free_rule_name(cluster)
    kinds = (
        (AffinityKind.SAME_NODE, tr("Keep on the same node")),
        (AffinityKind.DIFFERENT_NODE, tr("Keep on different nodes")),
        (AffinityKind.SAME_FAULT_DOMAIN, tr("Keep in the same fault domain")),
        (AffinityKind.DIFFERENT_FAULT_DOMAIN, tr("Keep in different fault domains")),
    )
    made = [entry(context, title, (AddAffinityRule(name, kind, vms),)) for kind, title in kinds]
    theirs = [one for one in cluster.affinity.rules if not set(vms).isdisjoint(one.vms)]
    new = MenuEntry(tr("New rule..."), opens("failover.affinity_page:new_affinity_rule", lambda _: vms))
    volumes = _volumes_of(cluster, vms)
    if volumes:
        near = AddAffinityRule(name, AffinityKind.SAME_NODE, vms, volumes)
        made.append(entry(context, tr("Keep on the node that coordinates their volumes"), (near,)))
    return (
        *made,
        new,
        *(_change_rule(context, one) for one in theirs),
        *(entry(context, tr("Remove {rule}", rule=one.name), (RemoveAffinityRule(one.name),)) for one in theirs),
    )


def _volumes_of(cluster: Cluster, vms: tuple[VmId, ...]) -> tuple[VolumeId, ...]:
    """The Cluster Shared Volumes on which VMs are stored."""
    found = dict.fromkeys(disk.volume for vm in vms for disk in cluster.vms[vm].disks if disk.volume is not None)
    return tuple(volume for volume in found if not cluster.volumes[volume].share)


def _change_rule(context: CommandContext, rule: AffinityRule) -> MenuEntry:
    change = opens("failover.affinity_page:affinity_rule", lambda _: rule.name)
    return MenuEntry(tr("Change {rule}...", rule=rule.name), change, explanation=rule_words(context.cluster, rule))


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
    new = opens("failover.start_order_page:new_group_set", lambda _: vms)
    return (
        entry(context, tr("Start them first, as {name}", name=name), (SetGroupSet(name, vms),)),
        *(
            entry(context, tr("Start them after {other}", other=one.name), (SetGroupSet(name, vms, (one.name,)),))
            for one in others[:_MOST_SETS]
        ),
        MenuEntry(tr("New set..."), new),
        *(_change_set(context, one) for one in theirs),
        *(entry(context, tr("Remove {name}", name=one.name), (RemoveGroupSet(one.name),)) for one in theirs),
    )


def _change_set(context: CommandContext, one: GroupSet) -> MenuEntry:
    change = opens("failover.start_order_page:group_set", lambda _: one.name)
    return MenuEntry(tr("Change {name}...", name=one.name), change, explanation=set_words(context.cluster, one))


COMMANDS = (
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
        needs=lambda release: release.features.affinity_rules,
        explanation="Keeps the selected virtual machines on the same node, in the same site or rack, or apart.",
    ),
    Command(
        "vm.devices",
        "Devices of the host",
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
        explanation="Whether checkpoints of the running virtual machine hold its memory.",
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
        explanation="Lets the virtual machine use what the release offers. It can't go back.",
    ),
)
