"""The PowerShell that adds disks to a VM. Files come first, so that a failure there leaves the VM as it is."""

from collections.abc import Iterator
from dataclasses import dataclass

from hvgui.cluster.labels import label
from hvgui.cluster.records.storage import DiskKind, PartitionStyle, VirtualDisk
from hvgui.cluster.rules.vms.guests import GuestDisk, is_linux
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.units import MIB, format_bytes
from hvgui.requests.checks.disks.disk_plan import DiskPlan
from hvgui.requests.checks.disks.disk_slots import slot_text
from hvgui.requests.core.asked_folders import with_folders_asked
from hvgui.requests.core.powershell import (
    comment,
    disk_pattern,
    get_vm,
    in_hyper_v_manager,
    indented,
    is_2012,
    on_host,
    quoted,
    steps,
    timed,
    whole_megabytes,
)
from hvgui.requests.core.problems import lun_name
from hvgui.requests.core.request import node_name

LINUX_BLOCK_BYTES = MIB
"""Linux file systems spread their data, which inflates a disk with the default blocks of 32 MB (Microsoft, "Best
Practices for running Linux on Hyper-V")."""


@dataclass(frozen=True)
class AddDiskCommands:
    """Writes the commands for one plan."""

    plan: DiskPlan
    formats: bool
    replicates: bool

    @property
    def scripted_disks(self) -> list[VirtualDisk]:
        """The disks that commands attach. A person adds those on a LUN, whose number and letter aren't known."""
        if not is_2012(self.plan.cluster):
            return []
        return [disk for disk in self.plan.disks if disk.lun is None]

    @property
    def created_disks(self) -> list[VirtualDisk]:
        """The disks whose files commands create."""
        return [disk for disk in self.scripted_disks if self.plan.is_new(disk)]

    def text(self) -> str:
        """Return the commands to paste into PowerShell."""
        if not self.plan.disks:
            return comment(f"None of these disks can be added to {self.plan.vm.name}.")
        creating = [self._create(disk) for disk in self.created_disks]
        commands = steps(*self._prepare(), *creating, *self._attach_all(), *self._finish())
        return with_folders_asked(self.plan.cluster, commands)

    def text_with_cleanup(self) -> str:
        """Return the commands for a script, which deletes the files that it has created but couldn't attach."""
        if not self.created_disks:
            return self.text()
        creating = []
        for disk in self.created_disks:
            creating.append(self._create(disk))
            creating.append(f"$created += {quoted(disk.path)}")
        commands = steps(
            *self._prepare(),
            "$created = @()",
            "try {",
            *indented(*creating, *self._attach_all()),
            "}",
            "catch { Undo-NewDisk $vm $created; throw }",
            *self._finish(),
        )
        return with_folders_asked(self.plan.cluster, commands)

    def _prepare(self) -> Iterator[str]:
        cluster = self.plan.cluster
        if not is_2012(cluster):
            return
        if self.scripted_disks or self.plan.controllers or self.replicates:
            yield f"$vm = {get_vm(cluster, self.plan.vm.id)}"
        if self.replicates:
            yield "$earlier = @($vm | Get-VMHardDiskDrive | ForEach-Object { $_.Path })"

    def _create(self, disk: VirtualDisk) -> str:
        parts = [f"New-VHD -Path {quoted(disk.path)}", f"-{disk.kind.value.capitalize()}"]
        if disk.kind is DiskKind.DIFFERENCING:
            parts.append(f"-ParentPath {disk_pattern(quoted(disk.parent), [disk.parent])}")
        else:
            parts.append(f"-SizeBytes {whole_megabytes(disk.size_bytes)}")
        if disk.kind is DiskKind.DYNAMIC and is_linux(self.plan.vm.guest):
            parts.append(f"-BlockSizeBytes {LINUX_BLOCK_BYTES}")
        parts.append(on_host(self.plan.cluster, self.plan.vm.owner))
        # Otherwise, pasted commands would go on and attach somebody else's file of this name.
        parts.append("-ErrorAction Stop")
        command = " ".join(parts)
        return timed(command) if disk.kind is DiskKind.FIXED else command

    def _attach_all(self) -> Iterator[str]:
        for _ in range(self.plan.controllers):
            if is_2012(self.plan.cluster):
                yield "$vm | Add-VMScsiController"
            else:
                yield self._by_hand("Open its settings and add a SCSI controller.")
        for disk in self.scripted_disks:
            yield from self._attach(disk)

    def _attach(self, disk: VirtualDisk) -> Iterator[str]:
        location = str(disk.controller_location)
        if self.plan.is_slot_guessed(disk):
            yield from self._find_free_location(disk)
            location = "$free[0]"
        parts = [f"$vm | {_add_drive(disk, location)} -Path {quoted(disk.path)}"]
        if disk.shared:
            parts.append("-SupportPersistentReservations")
        if self.plan.binds_to_node(disk):
            parts.append("-AllowUnverifiedPaths")
        yield " ".join(parts)

    def _find_free_location(self, disk: VirtualDisk) -> Iterator[str]:
        """Yield the commands that find a free SCSI location. The lab's is tried first: later steps expect it there."""
        controller = f"-ControllerNumber {disk.controller_number}"
        last = self.plan.cluster.profile.limits.disks_per_scsi_controller - 1
        disks = f"$vm | Get-VMHardDiskDrive -ControllerType SCSI {controller}"
        yield f"$drives = @($vm | Get-VMDvdDrive {controller}) + @({disks})"
        is_free = "$drives.ControllerLocation -notcontains $_"
        yield f"$free = @({disk.controller_location}..{last} | Where-Object {{ {is_free} }})"

    def _finish(self) -> Iterator[str]:
        scripted = self.scripted_disks
        for disk in self.plan.disks:
            if disk not in scripted:
                yield self._attach_by_hand(disk)
        if self.replicates and is_2012(self.plan.cluster):
            # Disks that were left out of the replication on purpose stay out.
            yield "$replicated = @(($vm | Get-VMReplication).ReplicatedDisks)"
            yield "$added = @($vm | Get-VMHardDiskDrive | Where-Object { $earlier -notcontains $_.Path })"
            yield "$vm | Set-VMReplication -ReplicatedDisks ($replicated + $added)"
        if self.formats:
            for guest_disk in self.plan.new_volumes():
                yield self._format_by_hand(guest_disk)

    def _attach_by_hand(self, disk: VirtualDisk) -> str:
        cluster = self.plan.cluster
        vm = self.plan.vm
        if disk.kind is DiskKind.PHYSICAL and is_2012(cluster):
            # LUN names belong to the SAN. Windows identifies a disk by its number on that node.
            owner = node_name(cluster, vm.owner)
            add = _add_drive(disk, str(disk.controller_location))
            return steps(
                comment(f"On {owner}, Get-Disk shows the number of {disk.name}. Write it in place of N:"),
                comment(f"{get_vm(cluster, vm.id)} | {add} -DiskNumber N"),
            )
        return self._by_hand(f"In its settings, add {self._describe(disk)} at {slot_text(disk.slot)}.")

    def _describe(self, disk: VirtualDisk) -> str:
        if disk.kind is DiskKind.PHYSICAL:
            return f"the physical hard disk {disk.name}"
        file = disk.path
        if disk.lun is not None:
            file = f"{disk.name} on {lun_name(self.plan.cluster, disk.lun)}"
        if not self.plan.is_new(disk):
            return f"the virtual hard disk {file}"
        if disk.kind is DiskKind.DIFFERENCING:
            return f"a new differencing disk {file} with the parent {disk.parent}"
        return f"a new virtual hard disk {file} ({label(disk.kind)}, {format_bytes(disk.size_bytes)})"

    def _format_by_hand(self, guest_disk: GuestDisk) -> str:
        vm = self.plan.vm
        size = format_bytes(guest_disk.disk.size_bytes)
        if is_linux(vm.guest):
            steps_in_guest = f"find the blank disk of {size} with lsblk, format it, and mount it by its UUID"
            return comment(f"In the guest of {vm.name}, {steps_in_guest}.")
        number = str(guest_disk.number)
        advice = "check the number with Get-Disk and run"
        style = guest_disk.contents.style or PartitionStyle.MBR
        partition = "New-Partition -UseMaximumSize"
        if is_imported(self.plan.cluster):
            # Nothing reads the numbers and letters in a real guest, so the lab's may belong to disks with data.
            number = "N"
            advice = f"find the RAW disk of {size} with Get-Disk, and run this with its number in place of N"
            partition += " -AssignDriveLetter"
        elif letter := guest_disk.contents.partitions[0].letter:
            partition += f" -DriveLetter {letter}"
        return comment(
            f"In the guest of {vm.name}, {advice}: "
            f"Set-Disk -Number {number} -IsOffline $false; "
            f"Initialize-Disk -Number {number} -PartitionStyle {style.value} -PassThru | "
            f"{partition} | Format-Volume -FileSystem NTFS"
        )

    def _by_hand(self, step: str) -> str:
        return in_hyper_v_manager(self.plan.cluster, self.plan.vm.id, step)


def _add_drive(disk: VirtualDisk, location: str) -> str:
    controller = f"-ControllerType {disk.controller.value} -ControllerNumber {disk.controller_number}"
    return f"Add-VMHardDiskDrive {controller} -ControllerLocation {location}"
