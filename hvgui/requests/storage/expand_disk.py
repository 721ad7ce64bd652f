"""Requests that expand a virtual hard disk of a VM.

While the VM runs, that takes Windows Server 2012 R2, a VHDX file and a SCSI controller (Microsoft, "Online Virtual Hard
Disk Resizing Overview"). A file that others depend on must keep its size (Microsoft, "ExpandVirtualDisk function").
"""

from collections.abc import Iterable, Iterator
from typing import ClassVar

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.protection import CHECKPOINT_FILES
from hvgui.cluster.records.snapshots import shown
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.storage import (
    MAX_MBR_BYTES,
    Controller,
    DiskContents,
    DiskKind,
    Partition,
    PartitionStyle,
    Slot,
    VirtualDisk,
)
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.releases.profiles import in_terms_of
from hvgui.cluster.rules.effects import (
    Effect,
    RequestAction,
    writing,
)
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.storage.base_images import images_below
from hvgui.cluster.rules.storage.storage_access import others_with
from hvgui.cluster.rules.storage.volume_space import StoragePlace, growth_ahead
from hvgui.cluster.rules.vms.guests import disk_at, is_linux, with_known_disks
from hvgui.cluster.values.units import GIB, MIB, format_bytes
from hvgui.requests.cancel import CancelRequest
from hvgui.requests.checks.disks.added_disk_warnings import is_replicated
from hvgui.requests.checks.disks.disk_plan import MAX_VHD_BYTES, extension, overcommitted_text, overcommitted_warning
from hvgui.requests.checks.storage.storage_checks import lost_disk
from hvgui.requests.core.azure_arc import ArcLimit
from hvgui.requests.core.needs import Facts, UnreadFact, gap_of_vm
from hvgui.requests.core.powershell import (
    comment,
    disk_pattern,
    get_drive,
    get_vm,
    in_hyper_v_manager,
    is_2012,
    steps,
    stop_if,
    whole_megabytes,
)
from hvgui.requests.core.problems import NOT_READ, Problem, blockers, warning
from hvgui.requests.core.request import vm_name
from hvgui.requests.storage.disks import HardwareRequest
lazy from hvgui.cluster.rules.knowledge.assumptions import SmallerDisk
lazy from hvgui.cluster.rules.vms.automatic_checkpoints import checkpoint_merged_by_stop
lazy from hvgui.requests.checks.disks.disk_slots import slot_text
lazy from hvgui.requests.checks.disks.needed_files import needed_file_problems
lazy from hvgui.requests.checks.storage.space_checks import (
    shortage,
    unread_growth_warnings,
)
lazy from hvgui.requests.checks.storage.volume_choice import volume_option
lazy from hvgui.requests.core.guesses import GuessedRefusal

_EXTENSIBLE = ("NTFS", "ReFS")


def is_vhd(cluster: Cluster, disk: VirtualDisk) -> bool:
    """Return whether a disk has the older format. One whose name doesn't say has the format of the release."""
    return (disk.path or disk.name).lower().endswith(".vhd") or extension(cluster) == "vhd"


def why_not_while_running(cluster: Cluster, disk: VirtualDisk) -> str:
    """Return why a VM has to be off to expand a disk, as a clause. Empty: it may run."""
    if extension(cluster) == "vhd":
        return "that requires Windows Server 2012 R2 or later"
    if is_vhd(cluster, disk):
        return "it is a VHD file, not a VHDX file"
    if disk.controller is Controller.IDE:
        return "it is on an IDE controller"
    return "it is a shared disk" if disk.shared else ""


def last_volume(contents: DiskContents) -> Partition | None:
    """Return the volume in the guest that can take new space, which is at the end of the disk."""
    last = contents.partitions[-1] if contents.partitions and contents.online else None
    if last is not None and last.file_system in _EXTENSIBLE:
        return last
    return None


class ExpandDisk(HardwareRequest, frozen=True, tag="expand-disk"):
    """Expand a virtual hard disk of a VM. The new part of a fixed disk is written first."""

    facts: ClassVar[Facts] = {Topic.VM_DISKS: ("no-such-disk",)}
    on_azure_local = ArcLimit.THROUGH_AZURE

    slot: Slot
    size_bytes: int
    """The disk's size afterward."""
    extend_volume: bool = False
    """Whether the guest adds the new space to the last volume on the disk. Otherwise it stays unallocated."""

    def title(self, cluster: Cluster) -> str:
        disk = self.disk(cluster)
        name = disk.name if disk is not None else f"the disk at {slot_text(self.slot)}"
        return f"Expand {name} of {vm_name(cluster, self.vm)} to {format_bytes(self.size_bytes)}"

    def disk(self, cluster: Cluster) -> VirtualDisk | None:
        """Return the disk as it is. None: it doesn't exist."""
        vm = cluster.vms.get(self.vm)
        if vm is None:
            return None
        return next((disk for disk in vm.disks if disk.slot == self.slot), None)

    @property
    def new_bytes(self) -> int:
        """Return the size in whole MB, because a disk consists of sectors."""
        return -(-self.size_bytes // MIB) * MIB

    def writing_bytes(self, disk: VirtualDisk) -> int:
        """Return by how much the file grows at once."""
        if disk.kind is DiskKind.FIXED:
            return max(0, self.new_bytes - disk.size_bytes)
        return 0

    def outcome(self, vm: VirtualMachine) -> VirtualMachine:
        """Return the VM as it will be."""
        disks = with_known_disks(vm).disks
        return replace(vm, disks=tuple(self._expanded(disk) if disk.slot == self.slot else disk for disk in disks))

    def _expanded(self, disk: VirtualDisk) -> VirtualDisk:
        contents = disk.contents
        if self.extend_volume and contents is not None and (last := last_volume(contents)) is not None:
            larger = replace(last, size_bytes=last.size_bytes + contents.unallocated_bytes(self.new_bytes))
            contents = replace(contents, partitions=(*contents.partitions[:-1], larger))
        file_bytes = disk.file_bytes + self.writing_bytes(disk)
        return replace(disk, size_bytes=self.new_bytes, file_bytes=file_bytes, contents=contents, is_size_assumed=False)

    def hardware_problems(self, cluster: Cluster, vm: VirtualMachine) -> tuple[Problem, ...]:
        guest_disk = disk_at(vm, self.slot)
        if guest_disk is None:
            return (Problem("no-such-disk", f"{vm.name} has no disk at {slot_text(self.slot)}."),)
        problems = (
            *_disk_problems(cluster, vm, guest_disk.disk),
            *self._size_problems(cluster, guest_disk.disk),
            *self._guest_problems(guest_disk.disk, guest_disk.contents),
            *_replica_warnings(vm, guest_disk.disk),
            *_unread_size_warnings(cluster, vm, guest_disk.disk),
        )
        return blockers(problems)[:1] or problems

    def _size_problems(self, cluster: Cluster, disk: VirtualDisk) -> Iterator[Problem]:
        most_bytes = MAX_VHD_BYTES if is_vhd(cluster, disk) else cluster.profile.limits.vhd_bytes
        is_size_guessed = source_of(cluster, Input.DISK_SIZES, disk).is_guess
        if self.size_bytes <= disk.size_bytes:
            yield self._not_larger_problem(cluster, disk, is_size_guessed=is_size_guessed)
        elif self.new_bytes > most_bytes:
            text = f"A {'VHD' if is_vhd(cluster, disk) else 'VHDX'} file can't be larger than"
            yield Problem("size", f"{text} {format_bytes(most_bytes)}.", "Enter a smaller size, or add another disk.")
        else:
            yield from self._space_problems(cluster, disk)

    def _space_problems(self, cluster: Cluster, disk: VirtualDisk) -> Iterator[Problem]:
        place = StoragePlace.of(cluster, disk)
        needed_bytes = self.writing_bytes(disk)
        remedy = "Free some space there first." if place.is_local else f"Extend {place.name_in(cluster)} first."
        if lack := shortage(cluster, place, needed_bytes):
            yield lack.refusal(
                f"{disk.name} needs another {lack.needed}, and {lack.name} has {lack.free} free.", remedy
            )
            return
        option = volume_option(cluster, place, needed_bytes)
        if option.concern:
            yield option.concern_as_warning(remedy)
        yield from unread_growth_warnings(cluster, (disk,), needed_bytes)
        added_growth_bytes = self.new_bytes - disk.size_bytes - needed_bytes
        ahead_bytes = growth_ahead(cluster, place) + added_growth_bytes
        if option.is_known and 0 <= option.left_bytes < ahead_bytes:
            text = overcommitted_text(option.name, ahead_bytes, option.left_bytes)
            own_growth_bytes = max(0, disk.size_bytes - disk.file_bytes) + added_growth_bytes
            yield overcommitted_warning(cluster, place, text, do_own_disks_fit=own_growth_bytes <= option.left_bytes)

    def _not_larger_problem(self, cluster: Cluster, disk: VirtualDisk, *, is_size_guessed: bool) -> Problem:
        smaller_bytes = self.size_bytes // 2 // MIB * MIB
        if disk.kind is not DiskKind.FIXED:
            smaller_bytes = max(smaller_bytes, disk.file_bytes)
        if is_size_guessed and GIB <= smaller_bytes < self.size_bytes:
            text = f"It isn't known whether {disk.name} is smaller than that, because its size may not have been read."
            instead = SmallerDisk(self.vm, self.slot, smaller_bytes)
            return GuessedRefusal("size", text, f"Read the {cluster.noun} again.", instead=instead)
        return Problem("size", f"{disk.name} already has {format_bytes(disk.size_bytes)}.", "Enter a larger size.")

    def _guest_problems(self, disk: VirtualDisk, contents: DiskContents) -> Iterator[Problem]:
        if self.extend_volume and last_volume(contents) is None:
            text = f"The guest has no NTFS volume online at the end of {disk.name}."
            yield Problem("no-volume", text, "Expand the disk without extending a volume.")
        if contents.style is PartitionStyle.MBR and self.new_bytes > MAX_MBR_BYTES:
            text = f"The guest can use only 2 TB of {disk.name} if it has an MBR partition table, as in the lab."
            yield warning("mbr", text, "Add another disk for the rest.", subject=disk.name)

    def effects(self, cluster: Cluster) -> Iterable[Effect]:
        vm = cluster.vms[self.vm]
        yield Effect(RequestAction.REWRITE, (vm,), (vm.owner,))
        yield Effect(RequestAction.EXPAND, (vm,), (vm.owner,))
        yield writing(vm.owner, [disk for disk in vm.disks if disk.slot == self.slot])

    def statements(self, cluster: Cluster) -> str:
        vm = cluster.vms.get(self.vm)
        guest_disk = None if vm is None else disk_at(vm, self.slot)
        if vm is None or guest_disk is None:
            return comment(f"{vm_name(cluster, self.vm)} has no disk at {slot_text(self.slot)}.")
        in_guest = _guest_step(vm, guest_disk.contents) if self.extend_volume else ""
        if not is_2012(cluster):
            step = f"Use Edit Disk to expand {guest_disk.disk.name} to {format_bytes(self.new_bytes)}."
            return steps(in_hyper_v_manager(cluster, self.vm, step), in_guest)
        new_bytes = whole_megabytes(self.new_bytes)
        file = f"-Path {disk_pattern('$drive.Path', [guest_disk.disk.path])} -ComputerName $vm.ComputerName"
        return steps(
            f"$vm = {get_vm(cluster, self.vm)}",
            stop_if("Get-VMSnapshot -VM $vm", f"{vm.name} has checkpoints. Delete them first."),
            f"$drive = {get_drive('$vm', self.slot)}",
            stop_if("$drive.Path -like '*.avhd*'", f"The checkpoints of {vm.name} aren't merged yet."),
            # Resize-VHD would also shrink a disk that has grown since the lab was made.
            f"if ((Get-VHD {file}).Size -lt {new_bytes}) {{ Resize-VHD {file} -SizeBytes {new_bytes} }}",
            in_guest,
        )


def _unread_size_warnings(cluster: Cluster, vm: VirtualMachine, disk: VirtualDisk) -> Iterator[Problem]:
    if source_of(cluster, Input.DISK_SIZES, disk).is_guess:
        text = f"The size of {disk.name} may not have been read, so it isn't known by how much it grows."
        remedy = f"Look that up first, or read the {cluster.noun} again."
        gap = gap_of_vm(Topic.DISK_SIZES, vm)
        yield UnreadFact(NOT_READ, text, remedy, subject=disk.name, gaps=(gap,), refusal_code="size")


def _guest_step(vm: VirtualMachine, contents: DiskContents) -> str:
    where = f"In the guest of {vm.name}" if vm.is_running else f"When {vm.name} runs again, in its guest"
    last = last_volume(contents)
    if last is None or not last.letter or is_linux(vm.guest):
        return comment(f"{where}, rescan the disk and extend its last volume.")
    drive = f"-DriveLetter {last.letter}"
    resize = f"Resize-Partition {drive} -Size (Get-PartitionSupportedSize {drive}).SizeMax"
    return comment(f"{where}, check the drive letter and run: Update-HostStorageCache; {resize}")


def _disk_problems(cluster: Cluster, vm: VirtualMachine, disk: VirtualDisk) -> Iterator[Problem]:
    """Return why a disk can't be expanded now, whatever the size."""
    refusal = f"Can't expand {disk.name}"
    if disk.kind is DiskKind.PHYSICAL:
        yield Problem("no-file", f"{refusal} because it is a pass-through disk.", "Extend its LUN instead.")
    if vm.snapshots:
        yield _checkpoint_problem(cluster, vm, refusal)
    elif disk.path.lower().endswith(CHECKPOINT_FILES):
        text = f"{refusal} because it is the file of a checkpoint that Hyper-V doesn't list."
        yield Problem("checkpoint-file", text, "Merge it into its parent first.")
    if disk.kind is DiskKind.DIFFERENCING and is_vhd(cluster, disk):
        yield Problem("differencing", f"{refusal} because it is a differencing VHD.", "Add another disk instead.")
    if sharers := others_with(cluster, disk, vm.id):
        text = f"{refusal} because {sharers[0].name} shares it, which hvgui doesn't simulate."
        yield Problem("shared-disk", text, "Remove it from the other virtual machines first.")
    yield from needed_file_problems(cluster, vm, [disk], f"expand {disk.name}")
    reasons = (lost_disk(cluster, vm.owner, file) for file in (disk, *images_below(cluster, vm, [disk])))
    if lost := next(filter(None, reasons), ""):
        yield Problem("no-way", f"{refusal} because {lost}.", "Restore its storage first.")
    if vm.is_running and (why := why_not_while_running(cluster, disk)):
        text = f"{refusal} while {vm.name} is running, because {why}."
        yield Problem("must-be-off", text, "Shut down the virtual machine first.")


def _checkpoint_problem(cluster: Cluster, vm: VirtualMachine, refusal: str) -> Problem:
    checkpoints = shown(vm.snapshots)
    text = f"{refusal} because {vm.name} has {in_terms_of(cluster.profile, 'snapshots')}."
    remedy = "Delete them first, and wait until their files have been merged."
    if not checkpoints:
        remedy = "They were deleted. Wait until their files have been merged."
    elif len(checkpoints) == 1 and checkpoint_merged_by_stop(cluster, vm) is not None:
        text = f"{refusal} because {vm.name} has an automatic checkpoint."
        remedy = "Delete it first, and wait until its files have been merged."
        if vm.is_running:
            remedy = "Shut down the virtual machine first, which merges it."
    return Problem("has-snapshots", text, remedy)


def _replica_warnings(vm: VirtualMachine, disk: VirtualDisk) -> Iterator[Problem]:
    """Warn that the replica's disk doesn't grow too.

    See Microsoft, "Online resize of virtual disks attached to replicating virtual machines".
    """
    replication = vm.protection.replication
    if replication is None or not is_replicated(vm):
        return
    if disk.slot not in (replication.unreplicated or ()):
        text = f"The replica of {disk.name} keeps its size, so replication fails when the guest uses the new space."
        yield warning(
            "replica-keeps-size",
            text,
            "Expand the replica's disk too, before you extend the volume.",
            subject=disk.name,
        )


class CancelExpandDisk(CancelRequest, frozen=True, tag="cancel-expand-disk"):
    """Cancel the expansion of a fixed disk, which keeps its size."""

    cmdlet = "# Stop Resize-VHD with Ctrl+C."

    cancels = frozenset({TaskKind.EXPAND_DISK})
    over = "The disk is no longer being expanded."

    def title(self, cluster: Cluster) -> str:
        task = cluster.tasks.get(self.task)
        if task:
            return f"Cancel expanding a disk of {vm_name(cluster, task.vm)}"
        return "Cancel expanding a disk"
