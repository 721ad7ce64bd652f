"""Requests on disks inside a running guest, as its Disk Management offers them."""

import re
from typing import ClassVar

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.labels import label
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.storage import (
    LETTERS,
    MAX_GPT_PARTITIONS,
    MAX_MBR_BYTES,
    MAX_MBR_PARTITIONS,
    MIN_VOLUME_BYTES,
    Partition,
    PartitionStyle,
    Slot,
)
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.rules.vms.guests import GuestDisk, disk_at, guest_disks, mount_points, used_letters
from hvgui.cluster.rules.vms.vm_wording import vm_state_words
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import MIB, format_bytes, one_line
from hvgui.requests.bases import JoinedRequest
from hvgui.requests.core.needs import VM_STATE, Facts
from hvgui.requests.core.powershell import comment, quoted, whole_megabytes
from hvgui.requests.core.problems import Problem, warning
from hvgui.requests.core.request import no_such_vm, vm_name
lazy from hvgui.requests.checks.disks.disk_slots import slot_text

FILE_SYSTEMS = ("NTFS", "FAT32", "exFAT")
MAX_FAT32_BYTES = 32 * 1024 * MIB
"""The largest volume that Disk Management formats with FAT32."""
_FOLDER = re.compile(r'[A-Z]:(\\[^<>:"/\\|?*]+)+', re.IGNORECASE)


class GuestDiskRequest(JoinedRequest, frozen=True):
    """The base of requests on one disk inside a guest."""

    facts: ClassVar[Facts] = {**VM_STATE, Topic.VM_DISKS: ("no-such-disk",)}

    vm: VmId
    slot: Slot

    def own_problems(self, cluster: Cluster) -> tuple[Problem, ...]:
        vm = cluster.vms.get(self.vm)
        if vm is None:
            return (no_such_vm(cluster, self.vm),)
        problems = guest_problems(vm, cluster)
        if problems:
            return problems
        disk = disk_at(vm, self.slot)
        if disk is None:
            return (Problem("no-such-disk", f"{vm.name} has no disk at {slot_text(self.slot)}."),)
        return self.disk_problems(vm, disk)

    def disk_problems(self, vm: VirtualMachine, disk: GuestDisk) -> tuple[Problem, ...]:
        """Return the problems that only this request has."""
        raise NotImplementedError

    def disk_name(self, cluster: Cluster) -> str:
        """Return the disk in words: `Disk 2 of WEB01`."""
        vm = cluster.vms.get(self.vm)
        disk = None if vm is None else disk_at(vm, self.slot)
        number = slot_text(self.slot) if disk is None else str(disk.number)
        return f"Disk {number} of {vm_name(cluster, self.vm)}"

    def inside(self, cluster: Cluster) -> str:
        """Return the start of its PowerShell comment: `In the guest of WEB01, run`."""
        return f"In the guest of {vm_name(cluster, self.vm)}, run"

    def number(self, cluster: Cluster) -> str:
        """Return the number that the guest gives the disk."""
        vm = cluster.vms.get(self.vm)
        disk = None if vm is None else disk_at(vm, self.slot)
        return "?" if disk is None else str(disk.number)


def guest_problems(vm: VirtualMachine, cluster: Cluster | None = None) -> tuple[Problem, ...]:
    """Check that the guest operating system is running, so that its disks can be changed."""
    if vm.state is not VmState.RUNNING:
        text = f"Can't manage the disks in the guest because {vm.name} is {vm_state_words(cluster, vm)}."
        cure = "Wait until it's running." if vm.state is VmState.STARTING else "Start the virtual machine first."
        return (Problem("not-running", text, cure),)
    if not vm.guest.integration_components:
        text = f"Can't manage the disks in the guest of {vm.name} because integration services aren't installed."
        return (Problem("no-integration-components", text, "Install them in the guest first."),)
    return ()


class InitialiseDisk(GuestDiskRequest, frozen=True, tag="initialise-disk"):
    """Initialize a new disk with a partition table."""

    style: PartitionStyle = PartitionStyle.MBR

    def title(self, cluster: Cluster) -> str:
        return f"Initialize {self.disk_name(cluster)} as {label(self.style)}"

    def disk_problems(self, vm: VirtualMachine, disk: GuestDisk) -> tuple[Problem, ...]:
        if not disk.contents.online:
            return (_offline(disk),)
        if disk.contents.style is not None:
            text = f"Disk {disk.number} is already initialized as {label(disk.contents.style)}."
            return (Problem("initialised-already", text),)
        if self.style is PartitionStyle.MBR and disk.disk.size_bytes > MAX_MBR_BYTES:
            text = f"With MBR, only the first 2 TB of {format_bytes(disk.disk.size_bytes)} can be used."
            return (warning("mbr-limit", text, "Select GPT to use the whole disk.", subject=vm.name),)
        return ()

    def statements(self, cluster: Cluster) -> str:
        return comment(
            f"{self.inside(cluster)}: Initialize-Disk -Number {self.number(cluster)} -PartitionStyle {self.style.value}"
        )


class CreatePartition(GuestDiskRequest, frozen=True, tag="create-partition"):
    """Create and format a simple volume, with a drive letter or a mount folder."""

    size_bytes: int = 0
    """0: all that is left."""
    label: str = "New Volume"
    letter: str = ""
    """`E`; empty: none."""
    mount_path: str = ""
    """An empty folder on an NTFS volume of the guest; empty: none."""
    file_system: str = "NTFS"
    """Empty: not formatted (RAW)."""

    def title(self, cluster: Cluster) -> str:
        where = f" {self.letter}:" if self.letter else ""
        return f"Create a simple volume{where} on {self.disk_name(cluster)}"

    def disk_problems(self, vm: VirtualMachine, disk: GuestDisk) -> tuple[Problem, ...]:
        unusable = _unusable_disk_problem(disk)
        if unusable is not None:
            return (unusable,)
        unallocated_bytes = disk.contents.unallocated_bytes(disk.disk.size_bytes)
        is_mbr = disk.contents.style is PartitionStyle.MBR
        limit = MAX_MBR_PARTITIONS if is_mbr else MAX_GPT_PARTITIONS
        if len(disk.contents.partitions) >= limit:
            text = f"Disk {disk.number} already has {limit} partitions, which is the maximum."
            return (Problem("too-many-partitions", text, "Delete a partition, or use another disk."),)
        if unallocated_bytes < MIN_VOLUME_BYTES:
            return (
                Problem("no-room", f"Disk {disk.number} has no unallocated space.", "Delete a volume, or add a disk."),
            )
        problems: list[Problem] = []
        if self.size_bytes and not MIN_VOLUME_BYTES <= self.size_bytes <= unallocated_bytes:
            largest = format_bytes(unallocated_bytes)
            text = f"The size of a volume on disk {disk.number} must be between 8 MB and {largest}."
            problems.append(Problem("size", text))
        problems.extend(_format_problems(self.file_system, self.label, self.size_bytes or unallocated_bytes))
        problems.extend(_access_problems(vm, self.letter, self.mount_path))
        if not self.letter and not self.mount_path:
            problems.append(
                warning(
                    "no-letter",
                    "Without a drive letter or a folder, the volume isn't visible in the guest.",
                    subject=vm.name,
                )
            )
        return tuple(problems)

    def statements(self, cluster: Cluster) -> str:
        size = f"-Size {whole_megabytes(self.size_bytes)}" if self.size_bytes else "-UseMaximumSize"
        letter = f" -DriveLetter {quoted(self.letter)}" if self.letter else ""
        command = f"New-Partition -DiskNumber {self.number(cluster)} {size}{letter}"
        if self.mount_path:
            command += f" | Add-PartitionAccessPath -AccessPath {quoted(self.mount_path)} -PassThru"
        if self.file_system:
            command += f" | {_format_volume(self.file_system, self.label)}"
        return comment(f"{self.inside(cluster)}: {command}")


def _format_volume(file_system: str, volume_label: str) -> str:
    return f"Format-Volume -FileSystem {quoted(file_system)} -NewFileSystemLabel {quoted(volume_label)}"


class PartitionRequest(GuestDiskRequest, frozen=True):
    """The base of requests on one partition inside a guest."""

    number_on_disk: int
    """From 1, in their order on the disk."""

    def disk_problems(self, vm: VirtualMachine, disk: GuestDisk) -> tuple[Problem, ...]:
        unusable = _unusable_disk_problem(disk)
        if unusable is not None:
            return (unusable,)
        if not 1 <= self.number_on_disk <= len(disk.contents.partitions):
            text = f"Disk {disk.number} of {vm.name} has no partition {self.number_on_disk}."
            return (Problem("no-such-partition", text),)
        part = disk.contents.partitions[self.number_on_disk - 1]
        if part.boot:
            text = f"Can't change {_partition_name(part)} because {vm.name} is running from it."
            return (Problem("boot-partition", text),)
        return self.partition_problems(vm, part)

    def partition_problems(self, vm: VirtualMachine, part: Partition) -> tuple[Problem, ...]:
        """Return the problems that only this request has."""
        raise NotImplementedError

    def partition_in(self, vm: VirtualMachine) -> Partition | None:
        """Return the request's partition, if the VM has it."""
        disk = disk_at(vm, self.slot)
        if disk is None or not 1 <= self.number_on_disk <= len(disk.contents.partitions):
            return None
        return disk.contents.partitions[self.number_on_disk - 1]

    def partition_text(self, cluster: Cluster) -> str:
        """Return the volume in words."""
        vm = cluster.vms.get(self.vm)
        part = None if vm is None else self.partition_in(vm)
        if part is None:
            return f"partition {self.number_on_disk} of {self.disk_name(cluster)}"
        return f"{_partition_name(part)} of {vm_name(cluster, self.vm)}"


class FormatPartition(PartitionRequest, frozen=True, tag="format-partition"):
    """Format a volume inside a guest. This is a quick format: only its file system is written."""

    label: str = "New Volume"
    file_system: str = "NTFS"

    def title(self, cluster: Cluster) -> str:
        return f"Format {self.partition_text(cluster)}"

    def partition_problems(self, vm: VirtualMachine, part: Partition) -> tuple[Problem, ...]:
        problems = list(_format_problems(self.file_system or "?", self.label, part.size_bytes))
        if part.file_system:
            problems.append(
                warning(
                    "data-loss", f"All data on {_partition_name(part)} will be deleted.", subject=_partition_name(part)
                )
            )
        return tuple(problems)

    def statements(self, cluster: Cluster) -> str:
        disk = self.number(cluster)
        number = self.number_on_disk
        return comment(
            f"{self.inside(cluster)}: Get-Partition -DiskNumber {disk} -PartitionNumber {number}"
            f" | {_format_volume(self.file_system, self.label)}"
        )


class ChangeDriveLetter(PartitionRequest, frozen=True, tag="change-drive-letter"):
    """Change the drive letter or mount folder of a volume inside a guest; an empty value removes one."""

    needs_one_of = ("letter", "mount_path")

    letter: str = ""
    mount_path: str = ""

    def title(self, cluster: Cluster) -> str:
        new = f"{self.letter}:" if self.letter else self.mount_path or "no drive letter"
        return f"Change the drive letter of {self.partition_text(cluster)} to {new}"

    def partition_problems(self, vm: VirtualMachine, part: Partition) -> tuple[Problem, ...]:
        if (self.letter, self.mount_path) == (part.letter, part.mount_path):
            return (Problem("same", f"{_partition_name(part)} already has this drive letter or folder."),)
        letter = "" if self.letter == part.letter else self.letter
        path = "" if self.mount_path == part.mount_path else self.mount_path
        problems = list(_access_problems(vm, letter, path))
        if not self.letter and not self.mount_path:
            problems.append(
                warning(
                    "no-letter",
                    f"Programs that use {_partition_name(part)} may no longer find their files.",
                    subject=_partition_name(part),
                )
            )
        return tuple(problems)

    def statements(self, cluster: Cluster) -> str:
        where = f"-DiskNumber {self.number(cluster)} -PartitionNumber {self.number_on_disk}"
        commands = []
        if self.letter:
            commands.append(f"Set-Partition {where} -NewDriveLetter {quoted(self.letter)}")
        if self.mount_path:
            commands.append(f"Add-PartitionAccessPath {where} -AccessPath {quoted(self.mount_path)}")
        if commands:
            return comment(f"{self.inside(cluster)}: {'; '.join(commands)}")
        return comment(
            f"{self.inside(cluster)}: Get-Partition {where} | Remove-PartitionAccessPath -AccessPath (its letter)"
        )


class DeletePartition(PartitionRequest, frozen=True, tag="delete-partition"):
    """Delete a volume inside a guest."""

    def title(self, cluster: Cluster) -> str:
        return f"Delete {self.partition_text(cluster)}"

    def partition_problems(self, vm: VirtualMachine, part: Partition) -> tuple[Problem, ...]:
        mounted = _mounted_on(vm, part)
        if mounted:
            text = f"{mounted} is mounted in a folder of {_partition_name(part)}."
            return (
                Problem("holds-mount-point", text, "Assign a drive letter to that volume, or remove its folder first."),
            )
        return (
            warning(
                "data-loss",
                f"All data on {_partition_name(part)} will be permanently deleted.",
                subject=_partition_name(part),
            ),
        )

    def statements(self, cluster: Cluster) -> str:
        where = f"-DiskNumber {self.number(cluster)} -PartitionNumber {self.number_on_disk}"
        return comment(f"{self.inside(cluster)}: Remove-Partition {where}")


class SetDiskOnline(GuestDiskRequest, frozen=True, tag="set-disk-online"):
    """Take a disk offline inside a guest, or bring it online."""

    online: bool

    def title(self, cluster: Cluster) -> str:
        if self.online:
            return f"Bring {self.disk_name(cluster)} online"
        return f"Take {self.disk_name(cluster)} offline"

    def disk_problems(self, vm: VirtualMachine, disk: GuestDisk) -> tuple[Problem, ...]:
        if disk.contents.online == self.online:
            text = f"Disk {disk.number} is already {'online' if self.online else 'offline'}."
            return (Problem("so-already", text),)
        if not self.online and any(part.boot for part in disk.contents.partitions):
            return (
                Problem("boot-disk", f"Can't take disk {disk.number} offline because {vm.name} is running from it."),
            )
        return ()

    def statements(self, cluster: Cluster) -> str:
        offline = "$false" if self.online else "$true"
        return comment(f"{self.inside(cluster)}: Set-Disk -Number {self.number(cluster)} -IsOffline {offline}")


# Shared checks
def _offline(disk: GuestDisk) -> Problem:
    return Problem("disk-offline", f"Disk {disk.number} is offline.", "Bring it online first.")


def _unusable_disk_problem(disk: GuestDisk) -> Problem | None:
    if not disk.contents.online:
        return _offline(disk)
    if disk.contents.style is None:
        return Problem("not-initialised", f"Disk {disk.number} isn't initialized.", "Initialize it first.")
    return None


def _partition_name(part: Partition) -> str:
    if part.letter:
        return f"{part.label or 'the volume'} ({part.letter}:)"
    return part.label or part.mount_path or "the volume"


def _format_problems(file_system: str, label: str, size_bytes: int) -> list[Problem]:
    problems: list[Problem] = []
    if file_system and file_system not in FILE_SYSTEMS:
        problems.append(Problem("file-system", f"Select one of these file systems: {', '.join(FILE_SYSTEMS)}."))
    if file_system == "FAT32" and size_bytes > MAX_FAT32_BYTES:
        text = f"FAT32 supports up to 32 GB, and this volume has {format_bytes(size_bytes)}."
        problems.append(Problem("fat32-size", text, "Select NTFS."))
    longest = 32 if file_system in ("NTFS", "") else 11
    if len(label) > longest or label != one_line(label):
        problems.append(Problem("label", f"The maximum length of a volume label is {longest} characters."))
    return problems


def _access_problems(vm: VirtualMachine, letter: str, mount_path: str) -> list[Problem]:
    problems: list[Problem] = []
    if letter and (len(letter) != 1 or letter not in LETTERS):
        problems.append(Problem("letter", f"'{one_line(letter)[:20]}' isn't a valid drive letter. Select A to Z."))
    elif letter and letter in used_letters(vm):
        text = f"{letter}: is already used in {vm.name}."
        problems.append(Problem("letter-taken", text, "Select another drive letter or a folder."))
    if mount_path:
        problems.extend(_mount_problems(vm, mount_path))
    return problems


def _mount_problems(vm: VirtualMachine, path: str) -> list[Problem]:
    if len(path) > 240 or path != one_line(path) or not _FOLDER.fullmatch(path):
        return [Problem("mount-path", "Enter the full path of a folder, such as C:\\Data\\Logs.")]
    partitions = (partition for disk in guest_disks(vm) for partition in disk.contents.partitions)
    host = next((partition for partition in partitions if partition.letter == path[0].upper()), None)
    if host is None or host.file_system != "NTFS":
        text = f"{path[0].upper()}: isn't an NTFS volume of {vm.name}."
        return [Problem("mount-host", text, "Select a folder on an NTFS volume.")]
    if path.lower() in mount_points(vm):
        return [Problem("mount-taken", f"Another volume is already mounted in {path}.", "Select another folder.")]
    return []


def _mounted_on(vm: VirtualMachine, part: Partition) -> str:
    """Return the volume that is mounted in a folder of this one. Empty: none."""
    if not part.letter:
        return ""
    prefix = f"{part.letter}:\\".lower()
    for disk in guest_disks(vm):
        for other in disk.contents.partitions:
            if other.mount_path.lower().startswith(prefix):
                return _partition_name(other)
    return ""
