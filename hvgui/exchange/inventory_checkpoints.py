"""A VM's checkpoints in an inventory (Get-VMSnapshot), as its tree of snapshots."""

from __future__ import annotations

from msgspec.structs import replace

from hvgui.cluster.machines import VirtualMachine, VmState
from hvgui.cluster.snapshots import Snapshot, TakenOf
from hvgui.cluster.storage import DiskKind, VirtualDisk
from hvgui.exchange.enumerations import VM_STATES
from hvgui.exchange.findings import Findings
from hvgui.exchange.inventory_disks import InventoryDevices
from hvgui.exchange.inventory_roles import guid_in
from hvgui.exchange.powershell_json import PsObject

MOST_CHECKPOINTS = 200
"""Maximum per VM. Hyper-V supports 50."""


def with_checkpoints(
    vm: VirtualMachine, one: PsObject, devices: InventoryDevices, findings: Findings
) -> VirtualMachine:
    """Return a VM with the checkpoints that the inventory lists for it."""
    listed = list(one.objects("Checkpoints"))
    if not listed:
        if any(_is_of_checkpoint(disk) for disk in vm.disks):
            text = "The VM has disk files of checkpoints, but the inventory lists no checkpoints. None were assumed."
            findings.assumed(text, vm.name)
        return vm
    ordered = _parents_first(listed[:MOST_CHECKPOINTS])
    if len(ordered) < len(listed):
        findings.loss(vm.name, "Its checkpoints are too many, or don't form a tree. Some were left out.")
    made: dict[str, Snapshot] = {}
    for guid, held in ordered.items():
        parent = made.get(guid_in(held.text("ParentSnapshotId")))
        disks = devices.disks(held, vm.name, vm.owner, clustered=vm.highly_available) if held.has("HardDrives") else ()
        has_memory = held.one_of(VM_STATES, "State") not in (None, VmState.OFF)
        made[guid] = Snapshot(
            len(made) + 1,
            held.text("Name") or f"Checkpoint {len(made) + 1}",
            0,
            _above(disks, parent),
            held.count("ProcessorCount", most=10_000) or vm.vcpus,
            vm.memory,
            parent.id if parent else 0,
            vm.memory.settings.startup_bytes if has_memory else 0,
            vm.seen_features if has_memory else (),
            vm.processor_compatibility,
            taken_of=TakenOf.SAVED if has_memory else TakenOf.OFF,
        )
    findings.assumed("The settings in checkpoints aren't read, besides processors. The VM's own were assumed.", vm.name)
    base = made.get(guid_in(one.text("ParentSnapshotId")))
    return replace(
        vm,
        disks=_above(vm.disks, base),
        snapshots=tuple(made.values()),
        current_snapshot=base.id if base else 0,
        last_snapshot=len(made),
    )


def _is_of_checkpoint(disk: VirtualDisk) -> bool:
    return disk.path.lower().endswith((".avhd", ".avhdx"))


def _parents_first(listed: list[PsObject]) -> dict[str, PsObject]:
    """Return checkpoints by ID, oldest first, but never before their parent. Checkpoints in a cycle are left out."""
    by_age = sorted(listed, key=lambda one: moment.timestamp() if (moment := one.moment("CreationTime")) else 0.0)
    waiting = {guid_in(one.text("Id")) or one.where: one for one in by_age}
    found: dict[str, PsObject] = {}
    while guid := next(
        (key for key, one in waiting.items() if guid_in(one.text("ParentSnapshotId")) not in waiting), ""
    ):
        found[guid] = waiting.pop(guid)
    return found


def _above(disks: tuple[VirtualDisk, ...], parent: Snapshot | None) -> tuple[VirtualDisk, ...]:
    """Return the disks with their checkpoint files based on the snapshot's disks at the same locations."""
    below = {disk.slot: disk.path for disk in parent.disks} if parent else {}
    return tuple(
        replace(disk, kind=DiskKind.DIFFERENCING, parent=below[disk.slot])
        if _is_of_checkpoint(disk) and below.get(disk.slot)
        else disk
        for disk in disks
    )
