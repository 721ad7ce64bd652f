"""What the checks of Add disk rest on."""

from __future__ import annotations

from collections.abc import Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import RecordFact, Topic
from hvgui.cluster.records.storage import Controller
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.knowledge.sources import is_made_in_lab
from hvgui.cluster.rules.vms.guests import is_linux
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.requests.core.needs import STATES, Facts, JobBlindSpot

ADD_DISK_FACTS: Facts = {
    **STATES,
    Topic.VM_OPERATIONS: ("backing-up",),
    Topic.GUEST_HEARTBEATS: ("no-heartbeat",),
    Topic.VM_DISKS: ("place-taken",),
    Topic.DVD_DRIVES: ("place-taken",),
    Topic.CHECKPOINTS: ("older-checkpoints",),
    Topic.REPLICATION: ("unreplicated-disk",),
    Topic.DISK_SIZES: ("overcommitted",),
}

_SCRIPT_CHECKS = "The script checks that before it changes anything."


def add_disk_blind_spots(cluster: Cluster, vm: VirtualMachine, *, uses_files: bool) -> Iterator[JobBlindSpot]:
    """Yield what can't be seen about new disks of a VM. Only a pass-through disk uses no file."""
    accounts = "the host's account needs" if cluster.is_standalone else "the accounts of all nodes need"
    why = f"Only trying shows that. On a share, {accounts} full control."
    yield JobBlindSpot(("file-rights",), "rights on the disk's file", why)
    yield JobBlindSpot(("unused-in-guest",), "whether the guest brings the disk online", _guest_advice(cluster, vm))
    if not is_imported(cluster):
        return
    if uses_files:
        why = f"An inventory only lists the files that its VMs used. {_SCRIPT_CHECKS}"
        yield JobBlindSpot(("file-exists", "no-such-disk"), "files that belong to no VM", why)
    yield from _unread_hardware(cluster, vm)
    yield from _unread_protection(cluster, vm)


def _guest_advice(cluster: Cluster, vm: VirtualMachine) -> str:
    if is_linux(vm.guest):
        return "Mount it in the guest. A new dynamic disk gets blocks of 1 MB, which suit Linux."
    offline = "Windows Server may keep it offline until you bring it online in Disk Management."
    if not source_of(cluster, RecordFact.GUEST_SYSTEM, vm).is_known:
        return f"The guest is assumed to run Windows. {offline}"
    return offline


def _unread_hardware(cluster: Cluster, vm: VirtualMachine) -> Iterator[JobBlindSpot]:
    if not source_of(cluster, RecordFact.DVD_SLOTS, vm).is_known:
        why = f"It wasn't read where the DVD drives of {vm.name} are. {_SCRIPT_CHECKS}"
        yield JobBlindSpot(("place-taken",), "the locations of DVD drives", why, is_unread=True)
    has_scsi_disk = any(disk.controller is Controller.SCSI for disk in vm.disks)
    if not has_scsi_disk and not source_of(cluster, RecordFact.SCSI_CONTROLLERS, vm).is_known:
        why = f"It wasn't read whether {vm.name} has a SCSI controller. {_SCRIPT_CHECKS}"
        yield JobBlindSpot(("no-such-controller",), "SCSI controllers", why, is_unread=True)


def _unread_protection(cluster: Cluster, vm: VirtualMachine) -> Iterator[JobBlindSpot]:
    if not vm.protection.is_unreplicated and vm.protection.replication is None:
        why = f"It wasn't read whether {vm.name} is replicated."
        yield JobBlindSpot(("unreplicated-disk",), f"the replication of {vm.name}", why, is_unread=True)
    # The names of its disk files would show a checkpoint.
    has_unread_disks = not vm.disks and not is_made_in_lab(cluster, vm)
    if has_unread_disks or not source_of(cluster, RecordFact.CHECKPOINT_LIST, vm).is_known:
        why = f"The checkpoints of {vm.name} weren't read."
        yield JobBlindSpot(("older-checkpoints",), f"the checkpoints of {vm.name}", why, is_unread=True)
