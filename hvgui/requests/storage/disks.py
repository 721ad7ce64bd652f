"""Requests that add and remove a VM's disks and controllers, and delete disk files."""

from collections.abc import Iterable, Iterator
from typing import ClassVar

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.storage import (
    MIN_VOLUME_BYTES,
    Controller,
    DiskKey,
    DiskKind,
    Slot,
    VirtualDisk,
    with_one_volume,
)
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.releases.profiles import in_terms_of
from hvgui.cluster.rules.effects import Effect, RequestAction, configuring
from hvgui.cluster.rules.storage.file_users import other_users
from hvgui.cluster.rules.storage.storage_access import others_with
from hvgui.cluster.rules.storage.volume_space import writing_in
from hvgui.cluster.rules.vms.vm_hardware import dvd_slots_of
from hvgui.cluster.rules.vms.vm_wording import vm_state_words
from hvgui.cluster.values.units import format_bytes, one_line
from hvgui.cluster.values.windows_paths import file_name_of, is_on_share
from hvgui.requests.bases import FreeVmRequest, JoinedRequest
from hvgui.requests.cancel import CancelRequest
from hvgui.requests.checks.assumptions import heartbeat_warnings
from hvgui.requests.checks.disks.added_disk_warnings import mounting_advice, protection_problems
from hvgui.requests.checks.disks.disk_plan import DiskPlan, DiskToAdd, ExistingDisk, NewDisk, children_of
from hvgui.requests.core.azure_arc import ArcLimit
from hvgui.requests.core.needs import VM_STATE, VM_STATE_AND_ROLE, Facts, Needs
from hvgui.requests.core.powershell import (
    HAS_FILE,
    REMOVE_FILE,
    comment,
    delete_file,
    get_drive,
    get_vm,
    in_hyper_v_manager,
    is_2012,
    merged,
    on_file,
    on_vm,
    quoted,
    steps,
    stop_if,
    with_path,
)
from hvgui.requests.core.problems import Problem, warning
from hvgui.requests.core.request import vm_name
from hvgui.requests.core.state_remedies import how_to_get_running
from hvgui.requests.storage.add_disk_needs import ADD_DISK_FACTS
from hvgui.requests.storage.guest_disks import guest_problems
lazy from hvgui.cluster.rules.storage.new_files import UNREAD_FILE
lazy from hvgui.requests.checks.disks.disk_slots import bus_problem, slot_text
lazy from hvgui.requests.checks.disks.needed_files import (
    needed_file_problems,
    unread_user_warnings,
    user_names,
)
lazy from hvgui.requests.checks.storage.space_checks import (
    unread_disks_warnings,
)
lazy from hvgui.requests.checks.storage.volume_choice import local_destination
lazy from hvgui.requests.core.asked_folders import with_folders_asked
lazy from hvgui.requests.storage.add_disk_commands import AddDiskCommands

_REMOVE_FORMER_DISK = (
    f"$file = $args[0]; if (-not ({HAS_FILE})) "
    "{ $file = $file -replace '\\\\(?=[^\\\\]*$)', '\\Virtual Hard Disks\\' }; "
    "Remove-Item -LiteralPath $file -ErrorAction Stop"
)
"""If a VM was moved or imported as a whole, Hyper-V has put its disks into a subfolder that the lab doesn't show."""


class HardwareRequest(FreeVmRequest, frozen=True):
    """The base of requests that change the disks and controllers of one VM."""

    def problems_of(self, cluster: Cluster, vm: VirtualMachine) -> tuple[Problem, ...]:
        if vm.state not in (VmState.OFF, VmState.RUNNING):
            text = f"Can't change the hardware of {vm.name} because it is {vm_state_words(cluster, vm)}."
            return (Problem("wrong-state", text, how_to_get_running(cluster, vm)),)
        return self.hardware_problems(cluster, vm)

    def hardware_problems(self, cluster: Cluster, vm: VirtualMachine) -> tuple[Problem, ...]:
        """Return the problems that only this request has."""
        raise NotImplementedError


class AddDisks(HardwareRequest, frozen=True, tag="add-disks"):
    """Attach one or more disks to a VM. New disks are created first."""

    on_azure_local = ArcLimit.THROUGH_AZURE

    disks: tuple[DiskToAdd, ...]
    controllers: int = 0
    """How many SCSI controllers are added with the disks. The VM must be off."""
    format: bool = False
    """Whether the running guest initializes and formats the disks that are blank."""
    replicate: bool = False
    """Whether the disks are added to the VM's replication."""

    def plan(self, cluster: Cluster) -> DiskPlan:
        """Return where the disks will be, and what prevents that."""
        controllers = min(max(0, self.controllers), cluster.profile.limits.scsi_controllers)
        return DiskPlan(cluster, cluster.vms[self.vm], self.disks, controllers)

    def commands(self, cluster: Cluster) -> AddDiskCommands:
        """Return the builder of this request's PowerShell."""
        return AddDiskCommands(self.plan(cluster), self.format, self.replicate)

    def title(self, cluster: Cluster) -> str:
        disks_text = "a disk" if len(self.disks) == 1 else f"{len(self.disks)} disks"
        return f"Add {disks_text} to {vm_name(cluster, self.vm)}"

    def hardware_problems(self, cluster: Cluster, vm: VirtualMachine) -> tuple[Problem, ...]:
        if not self.disks:
            return (Problem("nothing", f"No disks are selected for {vm.name}.", "Add a disk to the list."),)
        if self.controllers and (refusals := _controller_problems(cluster, vm, self.controllers)):
            return refusals
        plan = self.plan(cluster)
        problems = list(plan.problems)
        if self.format:
            problems += _format_problems(plan)
        problems += heartbeat_warnings(vm, "it doesn't see a disk that is added while it runs")
        problems += protection_problems(plan, replicates=self.replicate)
        problems += mounting_advice(plan)
        problems += unread_disks_warnings(cluster, (vm,), "which locations and drive letters are free", "place-taken")
        return tuple(dict.fromkeys(problems))

    def arc_limit(self, vm: VirtualMachine) -> ArcLimit | None:
        del vm
        is_shared = any(isinstance(disk, NewDisk | ExistingDisk) and disk.shared for disk in self.disks)
        return ArcLimit.UNSUPPORTED if is_shared else self.on_azure_local

    def effects(self, cluster: Cluster) -> Iterable[Effect]:
        vm = cluster.vms[self.vm]
        places = [
            local_destination(cluster, disk.local_node, vm, disk.folder) if disk.place.is_local else disk.place
            for disk in self.disks
            if isinstance(disk, NewDisk)
        ]
        yield configuring(vm)
        yield Effect(RequestAction.ATTACH, (vm,), (vm.owner,))
        if any(isinstance(disk, NewDisk | ExistingDisk) for disk in self.disks):
            yield Effect(RequestAction.ATTACH_FILES, (vm,), (vm.owner,))
        if places:
            yield writing_in(vm.owner, places)

    def needs(self, cluster: Cluster) -> Iterable[Needs]:
        yield Needs(ADD_DISK_FACTS, (cluster.vms[self.vm],))

    def statements(self, cluster: Cluster) -> str:
        vm = cluster.vms.get(self.vm)
        if vm is None:
            return comment(f"There is no {vm_name(cluster, self.vm)}.")
        return self.commands(cluster).text()


def _format_problems(plan: DiskPlan) -> Iterator[Problem]:
    """Return what prevents the guest from formatting the blank disks."""
    if not plan.blank:
        return
    yield from guest_problems(plan.vm)
    for disk in plan.blank:
        if with_one_volume(disk.size_bytes, "").partitions[0].size_bytes < MIN_VOLUME_BYTES:
            text = f"Can't format {disk.name} because {format_bytes(disk.size_bytes)} is too small for a volume."
            yield Problem("size", text, "Enter 9 MB or more, or don't format it.")
    unlettered = sum(not volume.contents.partitions[0].letter for volume in plan.new_volumes())
    if unlettered:
        many = "1 volume" if unlettered == 1 else f"{unlettered} volumes"
        text = f"{plan.vm.name} has no drive letters left for {many}."
        yield warning("no-letter", text, "You can mount volumes in folders in Disk Management.", subject=plan.vm.name)


class CancelAddDisks(CancelRequest, frozen=True, tag="cancel-add-disks"):
    """Cancel the creation of disks. What was written is deleted, and no disk is attached. Disks that are being
    formatted are attached already, and stay blank."""

    cmdlet = "# Stop New-VHD with Ctrl+C and delete its file."

    cancels = frozenset({TaskKind.ADD_DISKS})
    over = "The disks are no longer being created."

    def title(self, cluster: Cluster) -> str:
        task = cluster.tasks.get(self.task)
        if task:
            return f"Cancel adding disks to {vm_name(cluster, task.vm)}"
        return "Cancel adding disks"


class RemoveDisk(HardwareRequest, frozen=True, tag="remove-disk"):
    """Remove a disk from a VM. Its file is kept unless it is to be deleted."""

    facts: ClassVar[Facts] = {
        **VM_STATE,
        Topic.VM_DISKS: ("no-such-disk",),
        Topic.CHECKPOINTS: (),
        Topic.DISK_TYPES: (),
    }
    on_azure_local = ArcLimit.THROUGH_AZURE

    slot: Slot
    delete_file: bool = False

    def title(self, cluster: Cluster) -> str:
        disk = self.disk(cluster)
        name = disk.name if disk is not None else f"the disk at {slot_text(self.slot)}"
        title = f"Remove {name} from {vm_name(cluster, self.vm)}"
        return f"{title} and delete its file" if self.delete_file else title

    def disk(self, cluster: Cluster) -> VirtualDisk | None:
        """Return the disk to remove. None: it doesn't exist."""
        vm = cluster.vms.get(self.vm)
        if vm is None:
            return None
        return next((disk for disk in vm.disks if disk.slot == self.slot), None)

    def hardware_problems(self, cluster: Cluster, vm: VirtualMachine) -> tuple[Problem, ...]:
        disk = self.disk(cluster)
        if disk is None:
            return (Problem("no-such-disk", f"{vm.name} has no disk at {slot_text(self.slot)}."),)
        if vm.snapshots:
            text = (
                f"Can't remove {disk.name} because {in_terms_of(cluster.profile, 'snapshots')} of {vm.name} depend on "
                "it."
            )
            return (Problem("has-snapshots", text, "Delete them first, and wait until their files have been merged."),)
        bus = bus_problem(vm, disk.controller)
        if bus is not None:
            return (bus,)
        if vm.state is VmState.RUNNING and _runs_from(vm, disk):
            text = f"Can't remove {disk.name} while {vm.name} is running from it."
            return (Problem("boot-disk", text, "Shut down the virtual machine first."),)
        return tuple(self._file_problems(cluster, vm, disk)) or tuple(self._warnings(cluster, vm, disk))

    def _file_problems(self, cluster: Cluster, vm: VirtualMachine, disk: VirtualDisk) -> Iterator[Problem]:
        """Return why the disk's file can't be deleted."""
        if not self.delete_file:
            return
        sharers = others_with(cluster, disk, vm.id)
        if disk.kind is DiskKind.PHYSICAL:
            text = f"{disk.name} is a pass-through disk, so there is no file to delete."
            yield Problem("no-file", text, "Remove it without deleting the file.")
        elif sharers:
            text = f"Can't delete {disk.name} because {sharers[0].name} shares it."
            yield Problem("shared-disk", text, "Remove it without deleting the file.")
        else:
            remedy = "Remove it without deleting the file."
            yield from needed_file_problems(cluster, vm, [disk], f"delete {disk.name}", remedy)

    def _warnings(self, cluster: Cluster, vm: VirtualMachine, disk: VirtualDisk) -> list[Problem]:
        problems: list[Problem] = []
        if disk == vm.disks[0] and disk.contents is None:
            problems.append(
                warning("boot-disk", f"{vm.name} starts from {disk.name} and can't start without it.", subject=vm.name)
            )
        elif vm.state is VmState.RUNNING:
            text = f"The guest of {vm.name} immediately loses access to the volumes on {disk.name}."
            problems.append(
                warning("guest-loses", text, "Take the disk offline in Disk Management first.", subject=vm.name)
            )
        if self.delete_file:
            size = format_bytes(disk.file_bytes or disk.size_bytes)
            problems.append(
                warning(
                    "data-loss", f"All data on {disk.name} ({size}) will be permanently deleted.", subject=disk.name
                )
            )
            problems += unread_user_warnings(cluster, vm, disk.name)
        return problems

    def statements(self, cluster: Cluster) -> str:
        # The file goes last: Hyper-V may still merge checkpoints into it.
        vm = cluster.vms.get(self.vm)
        disk = self.disk(cluster)
        deletes = self.delete_file and disk is not None
        if not is_2012(cluster):
            then = " Then delete its file." if deletes else ""
            return in_hyper_v_manager(
                cluster, self.vm, f"Open its settings and remove the disk at {slot_text(self.slot)}.{then}"
            )
        drive = get_drive(get_vm(cluster, self.vm), self.slot)
        if not deletes or disk is None or vm is None or disk.kind is DiskKind.PHYSICAL:
            return f"{drive} | Remove-VMHardDiskDrive"
        name = "" if UNREAD_FILE.search(disk.path) else file_name_of(disk.path)
        is_other = f"($file -replace '.*\\\\', '') -ne {quoted(name)}"
        return steps(
            f"$vm = {get_vm(cluster, self.vm)}",
            stop_if("Get-VMSnapshot -VM $vm", f"{vm.name} has checkpoints that need the file. Delete them first."),
            merged(cluster, self.vm),
            f"$drive = {drive}",
            "$file = $drive.Path",
            stop_if(is_other, f"The disk at {slot_text(self.slot)} isn't {name}.") if name else "",
            "$drive | Remove-VMHardDiskDrive",
            with_path("$vm.ComputerName", REMOVE_FILE, "$file", is_share=is_on_share(disk.path)),
        )


def _runs_from(vm: VirtualMachine, disk: VirtualDisk) -> bool:
    """Return whether the guest operating system is on this disk. With unknown contents, the first disk is assumed."""
    if disk.contents is not None:
        return any(part.boot for part in disk.contents.partitions)
    return disk == vm.disks[0]


class AddController(HardwareRequest, frozen=True, tag="add-controller"):
    """Add a SCSI controller to a VM that is off."""

    facts = VM_STATE_AND_ROLE
    title_text = "Add a SCSI controller to {vm}"

    def hardware_problems(self, cluster: Cluster, vm: VirtualMachine) -> tuple[Problem, ...]:
        return _controller_problems(cluster, vm, 1)

    def statements(self, cluster: Cluster) -> str:
        return on_vm(cluster, self.vm, "Add-VMScsiController", "Open its settings and add a SCSI controller.")


class RemoveController(HardwareRequest, frozen=True, tag="remove-controller"):
    """Remove the last SCSI controller of a VM that is off. The controller must be empty."""

    facts: ClassVar[Facts] = {**VM_STATE, Topic.VM_DISKS: ("no-controller",)}
    title_text = "Remove the last SCSI controller of {vm}"

    def hardware_problems(self, cluster: Cluster, vm: VirtualMachine) -> tuple[Problem, ...]:
        if vm.state is VmState.RUNNING:
            return (_controller_while_running(vm),)
        last = vm.scsi_controller_count - 1
        if last < 0:
            return (Problem("no-controller", f"{vm.name} has no SCSI controller."),)
        users = [disk.name for disk in vm.disks if disk.slot[:2] == (Controller.SCSI, last)]
        users += ["a DVD drive" for slot in dvd_slots_of(vm) if slot[:2] == (Controller.SCSI, last)]
        if not users:
            return ()
        text = f"Can't remove SCSI controller {last} of {vm.name} because it is used by {', '.join(sorted(users)[:3])}."
        return (Problem("controller-in-use", text, "Remove these disks first."),)

    def statements(self, cluster: Cluster) -> str:
        vm = cluster.vms.get(self.vm)
        last = 0 if vm is None else max(0, vm.scsi_controller_count - 1)
        remove = f"Get-VMScsiController -ControllerNumber {last} | Remove-VMScsiController"
        return on_vm(cluster, self.vm, remove, f"Open its settings and remove SCSI controller {last}.")


def _controller_problems(cluster: Cluster, vm: VirtualMachine, more: int) -> tuple[Problem, ...]:
    """Return why a VM can't get this many more SCSI controllers."""
    if more < 0:
        return (Problem("controllers", f"Can't add {more} SCSI controllers to {vm.name}.", "Enter 0 or more."),)
    if vm.state is VmState.RUNNING:
        return (_controller_while_running(vm),)
    count = vm.scsi_controller_count
    limit = cluster.profile.limits.scsi_controllers
    if count + more <= limit:
        return ()
    release = cluster.profile.product
    text = f"Can't add {more} SCSI controllers to {vm.name}: it has {count}, and the maximum on {release} is {limit}."
    if count >= limit:
        text = f"{vm.name} already has {count} SCSI controllers, the maximum on {release}."
    return (Problem("too-many-controllers", text, "Use the free locations of the existing controllers."),)


def _controller_while_running(vm: VirtualMachine) -> Problem:
    text = f"Can't change controllers of {vm.name} while it is running."
    return Problem("controller-while-running", text, "Shut down the virtual machine first.")


class DeleteDetachedDisk(JoinedRequest, frozen=True, tag="delete-disk-file"):
    """Delete the file of a disk that isn't attached to any VM."""

    key: DiskKey

    def title(self, cluster: Cluster) -> str:
        detached = cluster.detached_disks.get(self.key)
        return f"Delete {detached.disk.name if detached is not None else 'a disk file'}"

    def own_problems(self, cluster: Cluster) -> tuple[Problem, ...]:
        detached = cluster.detached_disks.get(self.key)
        if detached is None:
            text = f"The detached disk {one_line(self.key[1])} wasn't found."
            return (Problem("no-such-disk", text, "Another virtual machine may be using it."),)
        if children := children_of(cluster, detached.disk.path):
            text = f"Can't delete {detached.disk.name} because {children[0]} depends on it."
            if users := other_users(cluster, self.key, None):
                text += f" It's needed by {user_names(cluster, users, None)}."
            return (Problem("is-parent", text, "Delete the disks that depend on it first."),)
        if refusals := needed_file_problems(cluster, None, [detached.disk], f"delete {detached.disk.name}"):
            return refusals
        size = format_bytes(detached.disk.file_bytes or detached.disk.size_bytes)
        loss = warning(
            "data-loss",
            f"All data on {detached.disk.name} ({size}) will be permanently deleted.",
            subject=detached.disk.name,
        )
        return (loss, *unread_user_warnings(cluster, None, detached.disk.name))

    def statements(self, cluster: Cluster) -> str:
        detached = cluster.detached_disks.get(self.key)
        node, path = self.key
        if detached is not None:
            path = detached.disk.path
            if detached.disk.lun in cluster.luns:
                node = cluster.luns[detached.disk.lun].owner
            if detached.last_vm and "\\virtual hard disks\\" not in path.lower():
                return with_folders_asked(cluster, on_file(cluster, node, _REMOVE_FORMER_DISK, path))
        return with_folders_asked(cluster, delete_file(cluster, node, path))
