"""What a checkpoint, an export and a copy take from a VM. All of it follows the kinds in `records/vm_fields.py`."""

from collections.abc import Callable
from typing import Any

from msgspec import UNSET
from msgspec.structs import fields, replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.snapshots import HeldSettings, Snapshot
from hvgui.cluster.records.vm_fields import FieldKind, fields_of_kind
from hvgui.cluster.records.vm_settings import Clients, NetworkAdapter
from hvgui.cluster.records.vms import VirtualMachine, VmState, with_discs
from hvgui.cluster.rules.vms.played_demand import with_usual_demand


def _defaults_of(*kinds: FieldKind) -> dict[str, Any]:
    names = fields_of_kind(*kinds)
    return {field.name: field.default for field in fields(VirtualMachine) if field.name in names and not field.required}


_NO_HISTORY = _defaults_of(FieldKind.HISTORY)
_NO_STATE = _defaults_of(FieldKind.STATE) | {"state": VmState.OFF}
_NOT_COPIED = _defaults_of(FieldKind.IDENTITY, FieldKind.EXCLUSIVE)

_IN_CHECKPOINT = fields_of_kind(FieldKind.CONFIGURATION, FieldKind.EXCLUSIVE)
_IN_SNAPSHOT_ITSELF = tuple(name for name in _IN_CHECKPOINT if name in Snapshot.__struct_fields__)
_IN_HELD_SETTINGS = tuple(name for name in _IN_CHECKPOINT if name not in _IN_SNAPSHOT_ITSELF)


# Exports and copies


def without_history(vm: VirtualMachine) -> VirtualMachine:
    """Return what an export has of a VM."""
    return replace(with_usual_demand(vm), **_NO_HISTORY)


def without_state(vm: VirtualMachine) -> VirtualMachine:
    """Return a VM that is off, and has neither saved memory nor checkpoints."""
    return replace(vm, **_NO_STATE)


def as_copy(vm: VirtualMachine) -> VirtualMachine:
    """Return what a clone and an imported copy get of a VM. The caller gives it its name, ID, owner and disks."""
    return replace(
        with_shared_discs(without_history(vm)),
        **_NOT_COPIED,
        adapters=tuple(replace(adapter, mac="", static_mac=False, real_id="") for adapter in vm.adapters),
        # The original's clients stay with the original.
        clients=Clients(guest_cluster=vm.clients.guest_cluster),
    )


def with_shared_discs(vm: VirtualMachine) -> VirtualMachine:
    """Return a VM with only the discs that every node can access. No export contains the file of a disc."""
    return with_discs(vm, (disc for disc in vm.discs if disc.node is None and not disc.is_missing))


# Checkpoints


def settings_to_hold(vm: VirtualMachine) -> HeldSettings:
    """Return the settings that a new checkpoint stores, besides those that `Snapshot` has itself."""
    held = HeldSettings(booted_vendor=vm.booted_vendor, **{name: getattr(vm, name) for name in _IN_HELD_SETTINGS})
    return replace(held, scsi_controllers=vm.scsi_controller_count)


def as_of_checkpoint(vm: VirtualMachine, checkpoint: Snapshot) -> VirtualMachine:
    """Return a VM with the state, the disks and the settings of a checkpoint. What that didn't store stays as it is."""
    # The demand is a share of the startup memory, so rescale it to stay the same in bytes.
    ratio = vm.memory.settings.startup_bytes / checkpoint.memory.settings.startup_bytes
    then = replace(
        vm,
        **{name: getattr(checkpoint, name) for name in _IN_SNAPSHOT_ITSELF},
        **_stored_in(checkpoint.held),
        state=VmState.SAVED if checkpoint.memory_bytes else VmState.OFF,
        saved_bytes=checkpoint.memory_bytes,
        assigned_bytes=0,
        seen_features=checkpoint.seen_features if checkpoint.memory_bytes else (),
        load=vm.load if ratio == 1.0 else replace(vm.load, memory=vm.load.memory.times(ratio)),
    )
    # A copy's checkpoints from before the copy don't record its original.
    if vm.guest.identity and not then.guest.identity:
        return replace(then, guest=replace(then.guest, identity=vm.guest.identity))
    return then


def restored_adapters(
    cluster: Cluster, vm: VirtualMachine, held: tuple[NetworkAdapter, ...]
) -> tuple[NetworkAdapter, ...]:
    """Return the network adapters in the snapshot with their present MAC addresses.

    Those whose network doesn't exist anymore are disconnected.
    """
    macs = [adapter.mac for adapter in vm.adapters]
    others = {adapter.mac for other in cluster.vms.values() if other.id != vm.id for adapter in other.adapters}
    restored = []
    for number, adapter in enumerate(held):
        mac = macs[number] if number < len(macs) else adapter.mac
        if number >= len(macs) and (mac in others or mac in macs):
            mac = ""
        network = adapter.network if adapter.network in cluster.networks else None
        restored.append(replace(adapter, mac=mac, network=network))
    return tuple(restored)


def with_changed_checkpoints(vm: VirtualMachine, change: Callable[[VirtualMachine], VirtualMachine]) -> VirtualMachine:
    """Return a VM whose checkpoints have had a change of their held settings. It adds none that they didn't store."""

    def changed(checkpoint: Snapshot) -> Snapshot:
        if checkpoint.held is None:
            return checkpoint
        stored = _stored_in(checkpoint.held)
        then = change(replace(vm, **stored))
        return replace(checkpoint, held=replace(checkpoint.held, **{name: getattr(then, name) for name in stored}))

    return replace(vm, snapshots=tuple(map(changed, vm.snapshots)))


def _stored_in(held: HeldSettings | None) -> dict[str, Any]:
    if held is None:
        return {}
    if held.has_only_adapters:
        return {"adapters": held.adapters}
    values = {name: getattr(held, name) for name in (*_IN_HELD_SETTINGS, "booted_vendor")}
    return {name: value for name, value in values.items() if value is not UNSET}
