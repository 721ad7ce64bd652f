"""Plans the disks that are added to a VM: controller locations, files, sizes, sharing, and all problems.

`DiskPlan` is the entry point. The request's check shows its problems, and the engine carries out the same plan.
`disk_slots.py` has the rules for the locations on a VM's controllers.
"""

import math
import re
from collections import Counter
from collections.abc import Iterable, Iterator

import msgspec
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.labels import label
from hvgui.cluster.records.gaps import RecordFact
from hvgui.cluster.records.storage import (
    NEW_DISK,
    DiskKey,
    DiskKind,
    Lun,
    LunUse,
    Slot,
    VirtualDisk,
    VolumeState,
)
from hvgui.cluster.records.tasks import AddedDisks
from hvgui.cluster.records.vm_settings import FileUse, LocalFile
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.afterward import MarginKey, StandingQuestion
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.storage.base_images import vms_with_image_in
from hvgui.cluster.rules.storage.file_users import other_users
from hvgui.cluster.rules.storage.storage_access import disk_access, is_working, reaches_lun, shared_disk
from hvgui.cluster.rules.storage.volume_space import StoragePlace, growth_ahead
from hvgui.cluster.rules.vms import guests
from hvgui.cluster.rules.vms.protection import disk_chains
from hvgui.cluster.values.ids import LunId, NodeId, VmId, VolumeId
from hvgui.cluster.values.names import as_file_name, is_device_name, plural
from hvgui.cluster.values.units import GIB, MIB, format_bytes, one_line
from hvgui.cluster.values.windows_paths import comparable_path, file_name_of
from hvgui.requests.core.powershell import is_2016
from hvgui.requests.core.problems import (
    GrowthOfOthers,
    Problem,
    WarningProblem,
    blockers,
    lun_name,
    vm_names,
    volume_name,
    warning,
)
from hvgui.requests.core.request import node_name
lazy from hvgui.cluster.rules.storage.new_files import (
    new_folder,
    tidy_folder,
)
lazy from hvgui.requests.checks.disks.disk_slots import (
    likely_dvd_slots,
    next_free,
    place_problem,
    sharing_problem,
    slot_text,
)
lazy from hvgui.requests.checks.storage.folder_checks import entered_folder_problems, unknown_folder_warnings
lazy from hvgui.requests.checks.storage.space_checks import shortage, unread_space_warnings
lazy from hvgui.requests.checks.storage.volume_choice import volume_option

MAX_VHD_BYTES = 2040 * GIB
"""The largest VHD; platforms that allow more use VHDX."""
MIN_BYTES = 3 * MIB
"""The smallest VHD that Hyper-V makes."""
_BLOCK_BYTES = 2 * MIB
_SECTOR_BYTES = 512
MAX_NAME_DIGITS = 6
"""A longer number at the end of a file name isn't a count."""

Home = tuple[VolumeId | None, LunId | None]
"""The location of a disk's file: a volume or a dedicated LUN. If neither is set, it is on the node's local disk."""


class NewDisk(msgspec.Struct, frozen=True, omit_defaults=True, tag_field="is", tag="new"):
    """A virtual disk to create. Exactly one of `volume`, `lun` and `local_node` gives its location."""

    kind: DiskKind
    """FIXED, DYNAMIC or DIFFERENCING."""
    name: str
    """File name without extension."""
    size_bytes: int = 0
    """0 for a differencing disk, which has its parent's size."""
    volume: VolumeId | None = None
    lun: LunId | None = None
    local_node: NodeId | None = None
    parent: str = ""
    """Path of the disk that a differencing one builds on."""
    slot: Slot | None = None
    """None: the next free location."""
    shared: bool = False
    """Other VMs can attach it as well."""
    vhd_set: bool = False
    """A shared disk is created as a VHD Set (`.vhds`), which the host can back up."""
    folder: str = ""
    """The folder for the disk's file on a drive of `local_node`.

    Empty: beside the VM's other files, or the host's default.
    """

    @property
    def place(self) -> StoragePlace:
        """Return the storage that gets its file."""
        return StoragePlace(self.volume, self.lun, self.local_node)


class ExistingDisk(msgspec.Struct, frozen=True, omit_defaults=True, tag_field="is", tag="existing"):
    """A virtual disk file that isn't attached to any VM, or one that others share."""

    key: DiskKey
    slot: Slot | None = None
    shared: bool = False
    """Other VMs can attach it as well."""


class PassThroughDisk(msgspec.Struct, frozen=True, omit_defaults=True, tag_field="is", tag="pass-through"):
    """A whole LUN that only this VM uses."""

    lun: LunId
    slot: Slot | None = None


DiskToAdd = NewDisk | ExistingDisk | PassThroughDisk
"""One disk to attach, of any kind."""


class DiskPlan:
    """Plans one disk after the other, so that each one takes the earlier ones into account."""

    def __init__(
        self, cluster: Cluster, vm: VirtualMachine, wanted: tuple[DiskToAdd, ...], controllers: int = 0
    ) -> None:
        """`controllers`: how many SCSI controllers the VM gets first."""
        self.cluster = cluster
        self.controllers = controllers
        self.vm = replace(vm, scsi_controllers=vm.scsi_controller_count + controllers) if controllers else vm
        self.disks: list[VirtualDisk] = []
        """One for each wanted disk, as far as it can be worked out."""
        self._disk_problems: list[Problem] = []
        self._wanted_count = len(wanted)
        self._taken_slots: set[Slot] = {disk.slot for disk in vm.disks}
        self._chosen_slots = {disk.slot for disk in wanted if disk.slot is not None}
        self._dvd_slots = likely_dvd_slots(cluster, vm)
        self._keys: set[DiskKey] = set()
        self._new_keys: set[DiskKey] = set()
        self._needed_bytes: dict[StoragePlace, int] = {}
        for to_add in wanted:
            self._add(to_add)

    @property
    def problems(self) -> list[Problem]:
        """Return the plan's problems. This goes through all disks on the volumes, so only checks should ask."""
        problems = [*self._disk_problems, *self._parent_problems(), *self._space_problems()]
        problems += unknown_folder_warnings(self.cluster, self.made)
        name = shared_file_name(self.cluster, self.vm, self.disks)
        if name and name != shared_file_name(self.cluster, self.vm):
            text = f"{self.vm.name} will have two files named {name}, so Hyper-V can't export or copy it."
            problems.append(warning("same-file-name", text, "Use another name for one of them.", subject=self.vm.name))
        return problems

    @property
    def writing_bytes(self) -> int:
        """Return how much must be written before the disks can be attached. Fixed-size disks are filled with zeros."""
        return sum(disk.file_bytes for disk in self.made if disk.kind is DiskKind.FIXED)

    @property
    def made(self) -> tuple[VirtualDisk, ...]:
        """Return the disks whose files have to be created first."""
        return tuple(disk for disk in self.disks if disk.key in self._new_keys)

    @property
    def blank(self) -> tuple[VirtualDisk, ...]:
        """Return the disks that the guest would have to initialize and format."""
        return tuple(disk for disk in self.disks if guests.is_blank(disk))

    def is_new(self, disk: VirtualDisk) -> bool:
        """Return whether the file of a planned disk has to be created."""
        return disk.key in self._new_keys

    def is_slot_guessed(self, disk: VirtualDisk) -> bool:
        """Return whether a DVD drive that wasn't read may be at the disk's location, and any other one would do."""
        if self._chosen_slots or disk.lun is not None:
            return False
        return self.vm.generation == 2 and not source_of(self.cluster, RecordFact.DVD_SLOTS, self.vm).is_known

    def binds_to_node(self, disk: VirtualDisk) -> bool:
        """Return whether a clustered VM would need a file that only its present node has."""
        is_local = disk.local_node is not None or bool(self.local_parents(disk))
        return is_local and self.vm.highly_available

    def new_volumes(self) -> list[guests.GuestDisk]:
        """Return the blank disks as the guest will show them after it has formatted them."""
        slots = {disk.slot for disk in self.blank}
        return [seen for seen in guests.guest_disks(self.outcome(formats=True)) if seen.disk.slot in slots]

    def outcome(self, *, formats: bool) -> VirtualMachine:
        """Return the VM as it will be, with the drive letters of its new volumes."""
        return guests.with_added_disks(self.vm, self.disks, formats=formats)

    def summary(self, *, formats: bool) -> AddedDisks:
        """Return the part of the plan that is stored in its task."""
        return AddedDisks(tuple(self.disks), self.made, self.controllers, formats and bool(self.blank))

    def _add(self, to_add: DiskToAdd) -> None:
        match to_add:
            case NewDisk():
                disk, problems = self._plan_new_disk(to_add)
            case ExistingDisk():
                disk, problems = self._plan_existing_disk(to_add)
            case PassThroughDisk():
                disk, problems = self._plan_pass_through_disk(to_add)
        self._disk_problems.extend(problems)
        if disk is None:
            return
        if disk.key in self._keys:
            self._disk_problems.append(Problem("twice", f"{disk.name} is in the list twice.", "Remove one of them."))
        self._keys.add(disk.key)
        placed = self._placed(disk, to_add.slot)
        if placed is not None:
            self.disks.append(placed)
        if self.binds_to_node(disk):
            file = disk.name if disk.local_node is not None else f"the parent of {disk.name}"
            text = f"{self.vm.name} can't migrate or fail over while {file} is on a local disk of"
            text = f"{text} {node_name(self.cluster, self.vm.owner)}."
            self._disk_problems.append(
                warning("local-disk", text, "Select a Cluster Shared Volume.", subject=self.vm.name)
            )

    def local_parents(self, disk: VirtualDisk) -> list[LocalFile]:
        """Return the detached disks on the VM's node that a disk builds on."""
        detached = self.cluster.detached_disks
        node = self.vm.owner
        parents = []
        for _ in detached:  # No chain is longer, unless it refers to itself.
            below = detached.get((node, disk.parent.lower())) or detached.get((None, disk.parent.lower()))
            if not disk.parent or below is None:
                break
            disk = below.disk
            if disk.local_node is not None:
                parents.append(LocalFile(FileUse.PARENT_DISK, disk.path, node))
        return parents

    def _placed(self, disk: VirtualDisk, slot: Slot | None) -> VirtualDisk | None:
        """Return the disk at the chosen or the next free location. None, with a problem recorded, if there is none."""
        cluster, vm = self.cluster, self.vm
        chosen = slot or next_free(cluster, vm, self._taken_slots | self._chosen_slots)
        if chosen is None:
            self._disk_problems.append(self._no_slot_problem())
            return None
        problem = place_problem(cluster, vm, chosen, self._taken_slots)
        problem = problem or sharing_problem(cluster, vm, disk, chosen)
        if problem is not None:
            self._disk_problems.append(problem)
            return None
        if chosen in self._dvd_slots:
            text = f"The DVD drives of {vm.name} weren't read, and one is usually at {slot_text(chosen)}."
            self._disk_problems.append(warning("usual-dvd-place", text, "Use the next free location.", subject=vm.name))
        self._taken_slots.add(chosen)
        controller, number, location = chosen
        return replace(disk, controller=controller, controller_number=number, controller_location=location)

    def _no_slot_problem(self) -> Problem:
        vm = self.vm
        if self.disks:
            text = f"{vm.name} has free locations for {len(self.disks)} of these {self._wanted_count} disks."
        elif vm.scsi_controller_count:
            text = f"{vm.name} has no free location for another disk."
        else:
            text = f"{vm.name} has no SCSI controller for another disk."
        if vm.scsi_controller_count >= self.cluster.profile.limits.scsi_controllers:
            return Problem("no-place", text, "Add fewer disks, or remove some of its disks.")
        return Problem("no-place", text, "Add a SCSI controller while it is off.")

    # The three kinds

    def _plan_new_disk(self, new: NewDisk) -> tuple[VirtualDisk | None, list[Problem]]:
        problems = [*self._name_problems(new), *self._home_problems(new), *self._option_problems(new)]
        parent = self._parent(new, problems) if new.kind is DiskKind.DIFFERENCING else None
        size = parent.size_bytes if parent is not None else new.size_bytes
        if new.kind is DiskKind.PHYSICAL:
            problems.append(
                Problem("kind", "A new disk must have a fixed size, or be dynamically expanding or differencing.")
            )
        elif new.kind is not DiskKind.DIFFERENCING:
            problems.extend(self._size_problems(new, size))
            size += -size % _SECTOR_BYTES  # A disk has whole sectors.
        if blockers(tuple(problems)):
            return None, problems
        file_name = f"{new.name}.{extension(self.cluster)}"
        if new.vhd_set:
            file_name = f"{new.name}.vhds"
        disk = VirtualDisk(
            name=file_name,
            size_bytes=size,
            kind=new.kind,
            file_bytes=first_file_bytes(new.kind, size),
            path=f"{folder(self.cluster, self.vm, new)}\\{file_name}",
            volume=new.volume,
            lun=new.lun,
            local_node=new.local_node,
            contents=NEW_DISK if parent is None else parent.contents,
            parent=new.parent,
            shared=new.shared,
        )
        if self._file_exists(disk.key):
            return None, [Problem("file-exists", f"The file {disk.path} already exists.", "Enter another name.")]
        self._new_keys.add(disk.key)
        place = StoragePlace.of(self.cluster, disk)
        self._needed_bytes[place] = self._needed_bytes.get(place, 0) + disk.file_bytes
        return disk, problems

    def _plan_existing_disk(self, existing: ExistingDisk) -> tuple[VirtualDisk | None, list[Problem]]:
        detached = self.cluster.detached_disks.get(existing.key)
        other = shared_disk(self.cluster, existing.key) if detached is None else None
        if other is not None:
            return self._plan_disk_of_other_vm(other)
        if detached is None:
            return None, [_unavailable_file_problem(self.cluster, existing.key)]
        disk = detached.disk
        if problem := attaching_problem(self.cluster, disk):
            return None, [problem]
        return replace(disk, shared=existing.shared), self._reach_problems(disk)

    def _plan_disk_of_other_vm(self, disk: VirtualDisk) -> tuple[VirtualDisk | None, list[Problem]]:
        if any(attached.key == disk.key for attached in self.vm.disks):
            return None, [Problem("attached-already", f"{self.vm.name} already has the shared disk {disk.name}.")]
        return replace(disk, away=False), self._reach_problems(disk)

    def _plan_pass_through_disk(self, wanted: PassThroughDisk) -> tuple[VirtualDisk | None, list[Problem]]:
        lun = self.cluster.luns.get(wanted.lun)
        if lun is None:
            return None, [Problem("no-such-lun", f"{lun_name(self.cluster, wanted.lun)} wasn't found in this cluster.")]
        problems = [*available_problems(self.cluster, lun)]
        if any(disk.disk.lun == lun.id for disk in self.cluster.detached_disks.values()):
            text = f"Can't use {lun.name} as a pass-through disk because it contains virtual disk files."
            problems.append(Problem("holds-files", text, "Delete the files, or select another LUN."))
        disk = VirtualDisk(lun.name, lun.size_bytes, DiskKind.PHYSICAL, lun=lun.id, contents=lun.contents or NEW_DISK)
        with_lun_owned = self.cluster.fork()
        with_lun_owned.put(replace(lun, use=LunUse.VM, owner=self.vm.owner))
        if not problems and not disk_access(with_lun_owned, self.vm.owner, disk).is_there:
            problems.append(self._access_problem(disk))
        return (None, problems) if problems else (disk, [])

    # Problems

    def _name_problems(self, new: NewDisk) -> Iterator[Problem]:
        name = new.name
        if (
            not name.strip()
            or name != one_line(name)
            or len(name) > 120
            or any(character in name for character in '<>:"/\\|?*')
        ):
            text = f"Can't use '{one_line(name)[:60]}' as a file name."
            yield Problem("name", text, 'Enter 1 to 120 characters without < > : " / \\ | ? *.')
        elif is_device_name(name):
            text = f"Creating the file can fail, because Windows reserves the name {name} for a device."
            yield warning("name", text, "Enter another name.", subject=name)

    def _option_problems(self, new: NewDisk) -> Iterator[Problem]:
        if new.vhd_set and not (new.shared and is_2016(self.cluster)):
            text = f"Can't create {new.name} as a VHD Set, which is a shared disk on Windows Server 2016 or later."
            yield Problem("no-vhd-set", text, "Create an ordinary disk.")
        if new.parent and new.kind is not DiskKind.DIFFERENCING:
            text = f"Can't give {new.name} a parent because it isn't a differencing disk."
            yield Problem("kind", text, "Select that type, or leave out the parent.")

    def _home_problems(self, new: NewDisk) -> Iterator[Problem]:
        cluster = self.cluster
        if sum(home is not None for home in (new.volume, new.lun, new.local_node)) != 1:
            yield Problem("no-home", f"No location is selected for {new.name}.", "Select a volume, a LUN or the node.")
            return
        if new.volume is not None and new.volume not in cluster.volumes:
            yield Problem("no-such-volume", f"{volume_name(cluster, new.volume)} wasn't found in this cluster.")
        elif new.lun is not None and new.lun not in cluster.luns:
            yield Problem("no-such-lun", f"{lun_name(cluster, new.lun)} wasn't found in this cluster.")
        elif new.lun is not None and cluster.luns[new.lun].use in (LunUse.SHARED_VOLUME, LunUse.WITNESS):
            text = (
                f"Can't store files on {lun_name(cluster, new.lun)} because it is used as "
                f"{label(cluster.luns[new.lun].use)}."
            )
            yield Problem("lun-use", text, "Select the volume itself, or another LUN.")
        else:
            home = VirtualDisk(new.name, 0, volume=new.volume, lun=new.lun, local_node=new.local_node)
            yield from self._reach_problems(home)
            yield from entered_folder_problems(cluster, new.place, new.folder)

    def _reach_problems(self, disk: VirtualDisk) -> list[Problem]:
        if disk_access(self.cluster, self.vm.owner, disk).is_there:
            return []
        return [self._access_problem(disk)]

    def _access_problem(self, disk: VirtualDisk) -> Problem:
        cluster = self.cluster
        owner = node_name(self.cluster, self.vm.owner)
        if disk.volume is not None:
            volume = cluster.volumes[disk.volume]
            state = "" if volume.state is VolumeState.DIRECT else f" (it is {label(volume.state)})"
            text = f"{owner}, the owner of {self.vm.name}, can't access {volume.name}{state}."
            return Problem("no-way", text, "Restore its storage, or select another location.")
        if disk.lun is not None:
            lun = cluster.luns[disk.lun]
            holder_text = ""
            if lun.owner is not None and lun.owner != self.vm.owner:
                holder_text = f" (it is owned by {node_name(cluster, lun.owner)})"
            text = f"{owner}, the owner of {self.vm.name}, can't access {lun.name}{holder_text}."
            return Problem("no-way", text, "Move the LUN or the virtual machine, or restore the path.")
        there = node_name(cluster, disk.local_node) if disk.local_node is not None else "another node"
        text = f"Can't store {disk.name} on a local disk of {there} because {self.vm.name} is on {owner}."
        return Problem("no-way", text, "Select shared storage.")

    def _size_problems(self, new: NewDisk, size_bytes: int) -> Iterator[Problem]:
        limit_bytes = self.cluster.profile.limits.vhd_bytes
        if not MIN_BYTES <= size_bytes <= limit_bytes:
            text = f"{new.name} can't have a size of {format_bytes(size_bytes)}."
            limits = f"The size of a disk must be between {format_bytes(MIN_BYTES)} and {format_bytes(limit_bytes)}"
            yield Problem("size", text, f"{limits} on {self.cluster.profile.product}.")

    def _parent(self, new: NewDisk, problems: list[Problem]) -> VirtualDisk | None:
        """Return the parent of a new differencing disk. What is wrong with it is added to `problems`."""
        wanted = new.parent.lower()
        detached_disks = self.cluster.detached_disks.items()
        parent = next((detached.disk for (_, path), detached in detached_disks if path == wanted), None)
        if parent is not None and wanted:
            problems.extend(self._reach_problems(parent))
            return parent
        holder = next((vm.name for vm in self.cluster.vms.values() for disk in vm.disks if disk.key[1] == wanted), None)
        if wanted and holder is not None:
            text = f"Can't use {new.parent} as a parent disk because {holder} is writing to it."
            problems.append(
                Problem("parent-attached", text, "Remove it from that virtual machine first, or select another parent.")
            )
        else:
            named = one_line(new.parent) or "nothing"
            text = f"{named}, the parent of {new.name}, wasn't found."
            problems.append(Problem("no-parent", text, "Select a detached disk as the parent."))
        return None

    def _file_exists(self, key: DiskKey) -> bool:
        return key in self.cluster.detached_disks or key in self.cluster.attached_files

    def _parent_problems(self) -> Iterator[Problem]:
        children = {disk.parent.lower(): disk for disk in self.made if disk.parent}
        for disk in self.disks:
            if child := children.get(disk.path.lower()):
                text = f"Can't attach {disk.name} because the new disk {child.name} would depend on it."
                yield Problem("is-parent", text, "Remove one of them from the list.")

    def _space_problems(self) -> Iterator[Problem]:
        cluster = self.cluster
        for place, needed_bytes in self._needed_bytes.items():
            if lack := shortage(cluster, place, needed_bytes):
                disks_need = plural(self._wanted_count, "the disk needs", "these disks need")
                text = f"{lack.name} has {lack.free} of free space, and {disks_need} {lack.needed}."
                yield lack.refusal(text, "Select a dynamically expanding disk, a smaller size, or another location.")
                continue
            yield from unread_space_warnings(cluster, place, needed_bytes, "the disks fit")
            option = volume_option(cluster, place, needed_bytes)
            if not option.is_known or option.missing_bytes:
                continue
            if option.concern:
                yield option.concern_as_warning("Select another location, or extend this one.")
            disks_here = [disk for disk in self.disks if disk.path and place.holds(cluster, disk)]
            own_growth_bytes = sum(disk.size_bytes - disk.file_bytes for disk in disks_here)
            growth_bytes = own_growth_bytes + growth_ahead(cluster, place)
            if growth_bytes > option.left_bytes:
                text = overcommitted_text(option.name, growth_bytes, option.left_bytes)
                yield overcommitted_warning(
                    cluster, place, text, do_own_disks_fit=own_growth_bytes <= option.left_bytes
                )


# The files of disks


def attaching_problem(cluster: Cluster, disk: VirtualDisk) -> Problem | None:
    """Return why no VM may write to a detached disk."""
    if children := children_of(cluster, disk.path):
        text = (
            f"Can't attach {disk.name} because {children[0]} depends on it, and writing to it would damage that disk."
        )
        return Problem("is-parent", text, "Create a differencing disk based on it instead.")
    # On a real cluster, two VMs can name one file, and only one of them may have given it up.
    if other_users(cluster, disk.key, None):
        return _unavailable_file_problem(cluster, disk.key)
    return None


def _unavailable_file_problem(cluster: Cluster, key: DiskKey) -> Problem:
    _node, path = key
    if users := other_users(cluster, key, None):
        text = f"Can't attach {one_line(path)} because {users[0].name} uses it."
        return Problem("no-such-disk", text, "Use a copy of it, or select another disk.")
    return Problem("no-such-disk", f"The detached disk {one_line(path)} wasn't found.", "Select another disk.")


def extension(cluster: Cluster) -> str:
    """Return the file extension of new disks: `vhdx` if the platform supports it, else `vhd`."""
    if cluster.profile.limits.vhd_bytes <= MAX_VHD_BYTES:
        return "vhd"
    return "vhdx"


def first_file_bytes(kind: DiskKind, size_bytes: int) -> int:
    """Return the size of a new disk's file.

    A fixed disk has its full size plus a footer (512 bytes). Otherwise, by Microsoft's VHD specification: footer copy,
    1,024 bytes of dynamic header, four bytes per 2 MiB block padded to whole sectors, footer. A differencing disk also
    has three locators of one sector each.
    """
    if kind is DiskKind.FIXED:
        return size_bytes + _SECTOR_BYTES
    block_count = math.ceil(size_bytes / _BLOCK_BYTES)
    table_bytes = _SECTOR_BYTES * math.ceil(4 * block_count / _SECTOR_BYTES)
    file_bytes = _SECTOR_BYTES + 1024 + table_bytes + _SECTOR_BYTES
    if kind is DiskKind.DIFFERENCING:
        file_bytes += 3 * _SECTOR_BYTES
    return file_bytes


def folder(cluster: Cluster, vm: VirtualMachine, disk: NewDisk) -> str:
    """Return the folder for a new disk's file."""
    return tidy_folder(disk.folder) or new_folder(cluster, disk.place, vm.name, beside=vm)


def shared_file_name(cluster: Cluster, vm: VirtualMachine, added: Iterable[VirtualDisk] = ()) -> str:
    """Return a name that two of a VM's disk files have, including snapshots and parents. Empty: there is none.

    An export puts them all into one folder, and fails with "The file exists".
    """
    parents = {path: detached.disk.parent for (_, path), detached in cluster.detached_disks.items()}
    name_by_path: dict[str, str] = {}
    for disk in (*_snapshot_disks(vm), *vm.disks, *added):
        path, parent = disk.path, disk.parent
        while path and path.lower() not in name_by_path:
            name_by_path[path.lower()] = file_name_of(path)
            path = parent
            parent = parents.get(parent.lower(), "")
    # The parents that were read from a real cluster have no records in the lab.
    known = set(map(comparable_path, name_by_path))
    for _disk, chain in disk_chains(vm):
        for path in chain.parents:
            if comparable_path(path) not in known:
                name_by_path[comparable_path(path)] = file_name_of(path)
    counts = Counter(name.lower() for name in name_by_path.values())
    return next((name for name in reversed(name_by_path.values()) if counts[name.lower()] > 1), "")


def free_disk_name(cluster: Cluster, vm: VirtualMachine, taken: Iterable[str] = (), *, counts_from: int = 1) -> str:
    """Return a name for a new disk of the VM that no known file has, such as `SQL01-disk2`.

    `counts_from`: the number of the VM's first disk.
    """
    stem = f"{as_file_name(vm.name)}-disk"
    lower_stem = stem.lower()
    # A VM of the same name has the same folder.
    paths = [path for _, path in cluster.attached_files if lower_stem in path]
    paths += [path for _, path in cluster.detached_disks]
    names = [*paths, *taken, *(disk.name for disk in vm.disks)]
    pattern = re.compile(rf"(?:^|\\){re.escape(stem)}(\d{{1,{MAX_NAME_DIGITS}}})(?!\d)", re.IGNORECASE)
    # Higher than all existing numbers, so that several disks can be numbered from there.
    highest = counts_from + len(vm.disks) - 1
    for name in names:
        if numbered := pattern.search(name):
            highest = max(highest, int(numbered[1]))
    return f"{stem}{highest + 1}"


def _disks_of_all_vms(cluster: Cluster) -> list[VirtualDisk]:
    """Return the disks of all VMs and of their snapshots."""
    disks: list[VirtualDisk] = []
    for vm in cluster.vms.values():
        disks += vm.disks
        for snapshot in vm.snapshots:
            disks += snapshot.disks
    return disks


def _snapshot_disks(vm: VirtualMachine) -> Iterator[VirtualDisk]:
    for snapshot in vm.snapshots:
        yield from snapshot.disks


def children_of(cluster: Cluster, path: str) -> tuple[str, ...]:
    """Return the names of the differencing disks that have a disk as their parent, attached or not."""
    wanted = path.lower()
    if not wanted:
        return ()
    attached = [disk.name for disk in _disks_of_all_vms(cluster) if disk.parent.lower() == wanted]
    detached = [entry.disk.name for entry in cluster.detached_disks.values() if entry.disk.parent.lower() == wanted]
    return (*attached, *detached)


def with_frozen_files(
    cluster: Cluster, *, volume: VolumeId | None = None, lun: LunId | None = None
) -> tuple[VmId, ...]:
    """Return the VMs that have only snapshot disks in this location."""
    vms = []
    for vm in cluster.vms.values():
        if not vm.snapshots:
            continue
        if volume is not None:
            has_files = any(disk.volume == volume for disk in _snapshot_disks(vm))
        else:
            has_files = any(disk.lun == lun for disk in _snapshot_disks(vm))
        if has_files:
            vms.append(vm.id)
    return tuple(vms)


# Volumes and LUNs


def overcommitted_warning(cluster: Cluster, place: StoragePlace, text: str, *, do_own_disks_fit: bool) -> Problem:
    """Return the warning that disks can outgrow their place. What other disks may do someday isn't the job's harm."""
    kind = GrowthOfOthers if do_own_disks_fit else WarningProblem
    consequence = "If the volume becomes full, its virtual machines are paused until there is free space."
    margin = MarginKey(StandingQuestion.SPACE, place=place)
    return kind("overcommitted", text, consequence, subject=place.name_in(cluster), margin=margin)


def overcommitted_text(place: str, growth_bytes: int, free_bytes: int) -> str:
    """Say that disks can outgrow their place. If both sizes look the same, name their difference."""
    growth = format_bytes(growth_bytes)
    free = format_bytes(free_bytes)
    if growth == free:
        return f"The disks on {place} can grow by {format_bytes(growth_bytes - free_bytes)} more than will be free."
    return f"The disks on {place} can grow by another {growth}, but only {free} will be free."


def home_name(cluster: Cluster, volume: VolumeId | None, lun: LunId | None) -> str:
    """Return the name of the volume or LUN that stores a file, or "the node" for a local disk."""
    if volume is not None:
        return volume_name(cluster, volume)
    return lun_name(cluster, lun) if lun is not None else "the node"


def available_problems(cluster: Cluster, lun: Lun) -> tuple[Problem, ...]:
    """Check that a LUN isn't in use and that a node can access it."""
    if lun.use is LunUse.SHARED_VOLUME:
        return (Problem("shared-already", f"{lun.name} is already a Cluster Shared Volume."),)
    if lun.use is LunUse.WITNESS:
        text = f"Can't use {lun.name} because it is the disk witness."
        return (Problem("witness", text, "Configure another quorum witness first."),)
    users = cluster.vms_on_lun(lun.id) or with_frozen_files(cluster, lun=lun.id)
    users = users or tuple(sorted(vms_with_image_in(cluster, lun=lun.id)))
    if users:
        text = f"Can't use {lun.name} because it contains disks of {vm_names(cluster, users)}."
        return (Problem("in-use", text, "Remove these disks from their virtual machines first."),)
    if lun.moving_to is not None:
        return (
            Problem(
                "lun-busy", f"The ownership of {lun.name} is being moved.", "Wait until the operation has finished."
            ),
        )
    if not any(is_working(cluster, node) and reaches_lun(cluster, node, lun) for node in cluster.nodes):
        text = f"No node that is up can access {lun.name}."
        return (Problem("no-path", text, "Restore a path, the LUN or the SAN first."),)
    return ()
