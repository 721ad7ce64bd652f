"""What can't be seen about changes of a VM's memory and disks, and about a VM that is imported.

The table in `blind_spots.py` says which action has which of these.
"""

from collections.abc import Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import RecordFact
from hvgui.cluster.records.storage import Controller
from hvgui.cluster.records.vm_settings import MemorySettings
from hvgui.cluster.records.vms import VirtualMachine, reserves_memory_file
from hvgui.cluster.rules.effects import Effect, VmSource
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.knowledge.sources import is_made_in_lab
from hvgui.cluster.rules.storage.volume_space import is_space_unread, memory_file_place
from hvgui.cluster.rules.vms.guests import is_linux
from hvgui.cluster.rules.vms.peak_demand import DemandBasis, find_peak_demand
from hvgui.cluster.rules.vms.played_demand import with_usual_demand
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.requests.checks.memory.memory_checks import is_resized_while_running, lowers_minimum, takes_more_memory
from hvgui.requests.checks.memory.memory_shortage import (
    DEMAND_ABOVE_LIMIT,
    is_limit_assumed,
    note_on_bound,
)
from hvgui.requests.core.needs import JobBlindSpot

_SCRIPT_CHECKS = "The script checks that before it changes anything."
_SCRIPT_CHECKS_IMPORT = "The script checks this before it imports anything."
_OF_EXPORT = "leftover files and planned VMs, and what the node finds in the export"
"""One entry for all that the script of an import looks at first, because a long list isn't read."""


# Memory


def memory_spots(cluster: Cluster, effect: Effect) -> Iterator[JobBlindSpot]:
    """Yield what can't be seen about a VM that gets other memory settings."""
    (vm,) = effect.vms
    settings = effect.memory or vm.memory.settings
    if settings.dynamic or is_resized_while_running(vm, settings):
        yield from _of_changing_memory(cluster, vm)
    if settings.dynamic:
        yield from _of_dynamic_memory(cluster, vm)
    if takes_more_memory(vm.memory.settings, settings):
        yield from _of_more_memory(cluster, vm)
    if lowers_minimum(vm.memory.settings, settings):
        why = "The demand leaves it out, so the balloon takes it. A file server can become slow."
        yield JobBlindSpot(("file-cache",), "the guest's file cache", why)
    yield from _of_peak_demand(cluster, with_usual_demand(vm), settings)


def _of_peak_demand(cluster: Cluster, vm: VirtualMachine, settings: MemorySettings) -> Iterator[JobBlindSpot]:
    if not is_imported(cluster):
        return
    codes = (DEMAND_ABOVE_LIMIT,)
    peak = find_peak_demand(cluster, vm)
    if peak is None:
        yield JobBlindSpot(codes, "the guest's memory demand", "Its demand wasn't read.", is_unread=True)
    elif is_limit_assumed(cluster, vm, settings):
        yield JobBlindSpot(codes, "the VM's memory limit", "That limit wasn't read.", is_unread=True)
    elif peak.basis is DemandBasis.MOMENTS:
        why = "It has enough now, but no history of its demand was read."
        if peak.is_lower_bound:
            why = "Its table gives only one figure, and the peak may be higher."
        yield JobBlindSpot(codes, "the guest's memory demand at other times", why, is_unread=True)
    elif note := note_on_bound(cluster, vm, settings):
        yield JobBlindSpot(codes, "peaks of demand above the hourly means", note.message, is_unread=True)
    elif peak.basis is DemandBasis.HOURLY_MEANS and settings.most_bytes < vm.memory.settings.most_bytes:
        why = "The lower limit covers its hourly means, which hide shorter peaks."
        yield JobBlindSpot(codes, "peaks of demand above the hourly means", why, is_unread=True)


def _of_changing_memory(cluster: Cluster, vm: VirtualMachine) -> Iterator[JobBlindSpot]:
    why = "The node can't see them. Exchange and Kubernetes need static memory, and SQL Server a limit of its own."
    yield JobBlindSpot(("applications",), "the guest's applications", why)
    if not source_of(cluster, RecordFact.NESTING, vm).is_known:
        why = "It wasn't read whether the VM allows nested virtualization."
        yield JobBlindSpot(("nested-memory",), "nested virtualization", why, is_unread=True)
    if not source_of(cluster, RecordFact.GUEST_SYSTEM, vm).is_known:
        why = "The guest's operating system wasn't read."
        yield JobBlindSpot(
            ("linux-memory-step", "memory-in-use"), "the operating systems of guests", why, is_unread=True
        )


def _of_dynamic_memory(cluster: Cluster, vm: VirtualMachine) -> Iterator[JobBlindSpot]:
    if not source_of(cluster, RecordFact.MEMORY_STATUS, vm).is_known:
        was_running = vm.is_running and vm.memory.settings.dynamic
        why = "Hyper-V only tells once the VM runs with Dynamic Memory."
        if was_running:
            why = "The VM's memory status wasn't read."
        yield JobBlindSpot(("silent-memory-driver",), "the guest's memory driver", why, is_unread=was_running)
    node = cluster.nodes[vm.owner]
    if not all(
        source_of(cluster, detail, node).is_known for detail in (RecordFact.NUMA_SIZES, RecordFact.NUMA_SPANNING)
    ):
        why = f"The NUMA configuration of {node.name} wasn't read."
        yield JobBlindSpot(("no-virtual-numa",), f"the NUMA settings of {node.name}", why, is_unread=True)


def _of_more_memory(cluster: Cluster, vm: VirtualMachine) -> Iterator[JobBlindSpot]:
    if not vm.assigned_bytes and not cluster.is_standalone:
        why = "The VM only counts for N-1 capacity once it runs."
        yield JobBlindSpot(("vm-too-large",), "N-1 capacity once the VM runs", why)
    if is_imported(cluster) and reserves_memory_file(cluster.profile, vm):
        place = memory_file_place(cluster, vm)
        if place is None or place.lun is not None or is_space_unread(cluster, place):
            why = "The free space in that place wasn't read."
            yield JobBlindSpot(("memory-file-room",), "the space for the memory file", why, is_unread=True)


# Disks


def new_disk_in_guest(cluster: Cluster, effect: Effect) -> Iterator[JobBlindSpot]:
    """Yield the blind spot that the guest decides whether a new disk is used."""
    (vm,) = effect.vms
    yield JobBlindSpot(("unused-in-guest",), "whether the guest brings the disk online", _guest_advice(cluster, vm))


def unlisted_files(_cluster: Cluster, _effect: Effect) -> Iterator[JobBlindSpot]:
    """Yield that a file of the disk's name may exist, or be gone."""
    why = f"An inventory only lists the files that its VMs used. {_SCRIPT_CHECKS}"
    yield JobBlindSpot(("file-exists", "no-such-disk"), "files that belong to no VM", why)


def unread_facts_of_disks(cluster: Cluster, effect: Effect) -> Iterator[JobBlindSpot]:
    """Yield what wasn't read of the controllers, the replication and the checkpoints of a VM that gets disks."""
    (vm,) = effect.vms
    yield from _unread_hardware(cluster, vm)
    yield from _unread_protection(cluster, vm)


def _guest_advice(cluster: Cluster, vm: VirtualMachine) -> str:
    if is_linux(vm.guest):
        return "Mount it by its UUID. A new dynamic disk gets blocks of 1 MB, which suit Linux."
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


# Imports


def copied_ids(_cluster: Cluster, effect: Effect) -> Iterator[JobBlindSpot]:
    """Yield that a copy shares some IDs with its original."""
    if VmSource.DUPLICATE in effect.source:
        why = (
            "The copy gets its own ID and MAC addresses. Its disks keep their IDs, its BIOS GUID may stay, and "
            "applying an imported checkpoint brings the original back."
        )
        yield JobBlindSpot(("copied-tpm",), "software that relies on the original's IDs", why)


def import_spots(cluster: Cluster, effect: Effect) -> Iterator[JobBlindSpot]:
    """Yield what can't be seen about the files of a VM that is imported or copied, and about their new folder."""
    if VmSource.FILES not in effect.source:
        return
    (vm,) = effect.vms
    subject = f"files and planned VMs that belong to no VM of the {cluster.noun}"
    if VmSource.OUTSIDE in effect.source:
        subject = _OF_EXPORT
    yield JobBlindSpot(("folder-in-use",), subject, f"Files that belong to no VM aren't read. {_SCRIPT_CHECKS_IMPORT}")
    yield JobBlindSpot(("planned-vm",), subject, f"Planned VMs aren't read. {_SCRIPT_CHECKS_IMPORT}")
    if vm.tpm_guardians and any(node.tpm_certificates is None for node in cluster.nodes.values()):
        why = "The certificates of some nodes weren't read."
        yield JobBlindSpot(("no-tpm-certificates",), "the certificates for virtual TPMs", why, is_unread=True)
    if VmSource.OUTSIDE in effect.source:
        yield from _of_export(vm, effect.source)


def _of_export(vm: VirtualMachine, source: VmSource) -> Iterator[JobBlindSpot]:
    why = f"hvgui has read the export on this computer, not on the node. {_SCRIPT_CHECKS_IMPORT}"
    yield JobBlindSpot(("disks-elsewhere",), _OF_EXPORT, why)
    if VmSource.FOREIGN in source:
        why = "The files of another hypervisor have no configuration version."
        yield JobBlindSpot(("vm-version",), _OF_EXPORT, why)
    if not vm.tpm_guardians:
        why = "hvgui can't tell from an export whether the VM has a virtual TPM."
        yield JobBlindSpot(("no-tpm-certificates",), _OF_EXPORT, why)
