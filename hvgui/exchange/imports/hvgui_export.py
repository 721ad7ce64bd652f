"""Reads a VM that hvgui exported, and compares it with the Hyper-V configuration and the files beside it."""

import re
from pathlib import Path
from xml.etree.ElementTree import Element

from msgspec.structs import replace

from hvgui.cluster.records.snapshots import Snapshot
from hvgui.cluster.records.storage import DiskKind, VirtualDisk
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.values.units import MIB, one_line
from hvgui.exchange.export.configuration import (
    HVGUI,
    MAX_TEXT,
    RECORD,
    ExportedFile,
    ExportedVm,
    decode_exported_vm,
    file_key,
    snapshot_guid,
    without_cluster_references,
)
from hvgui.exchange.export.plan import SNAPSHOTS, disk_id, disk_mark, size_in_whole_sectors
from hvgui.exchange.imports.found_vms import (
    LONGEST_NAME,
    FoundDisk,
    FoundVm,
    ImportNotes,
    SourceFormat,
    with_value_blockers,
)
from hvgui.exchange.imports.hyper_v import memory_file
from hvgui.exchange.imports.source_files import (
    DiskReader,
    ImportFolder,
    OutsideFolderError,
    RealDisk,
    element_integer,
    element_text,
    short_file_name,
)
from hvgui.exchange.vhd.errors import VhdError

_GUID = re.compile(r"[0-9A-Za-z{}-]{1,64}")


def embedded_record(root: Element) -> str | None:
    """Return the text that hvgui has added to a configuration file, or None."""
    return element_text(root, HVGUI, RECORD, longest=MAX_TEXT + 1)


def read_exported_vm(file: Path, root: Element, folder: Path, text: str, *, brings_disks: bool) -> FoundVm | None:
    """Read a VM that hvgui exported, including later changes to its files.

    Without `brings_disks`, it is treated as a configuration-only export. Returns None if hvgui's part is unreadable, so
    that Hyper-V's part has to be used.
    """
    notes = ImportNotes()
    try:
        exported = decode_exported_vm(text)
    except ValueError:
        return None
    if not brings_disks:
        exported = replace(exported, configuration_only=True)
    vm = _without_pass_through_disks(without_cluster_references(exported.machine), notes)
    vm = _with_later_edits(vm, root, notes)
    with_value_blockers(vm, notes, file.name)
    if any(problem.code == "impossible" for problem in notes.problems_of(vm.name)):
        disks: tuple[FoundDisk, ...] = ()
    else:
        disks = _DiskFileChecker(exported, vm, folder, notes).check()
        vm = _without_missing_memory(exported, vm, file, folder, notes)
        vm = _merged_with_images(exported, vm, notes)
    possible_owners = None
    if exported.possible_owners is not None:
        possible_owners = tuple(map(_short_name, exported.possible_owners[:64]))
    return FoundVm(
        machine=vm,
        source=SourceFormat.OWN,
        file=str(file),
        disks=disks,
        networks=_padded(exported.networks, len(vm.adapters)),
        held_networks=tuple(tuple(map(_short_name, names[:64])) for names in exported.held_networks[:1_000]),
        owner=_short_name(exported.owner),
        preferred_owners=tuple(map(_short_name, exported.preferred_owners[:64])),
        possible_owners=possible_owners,
        migration_networks=tuple(map(_short_name, exported.migration_networks[:64])),
        problems=notes.problems_of(vm.name),
        assumed=notes.assumed,
    )


def _short_name(name: str) -> str:
    return one_line(name)[:LONGEST_NAME]


def _padded(networks: tuple[str, ...], count: int) -> tuple[str, ...]:
    """Return exactly `count` names. Missing ones are empty."""
    padding = [""] * (count - len(networks))
    return tuple(map(_short_name, (*networks[:count], *padding)))


def _without_pass_through_disks(vm: VirtualMachine, notes: ImportNotes) -> VirtualMachine:
    """Leave out pass-through disks, which are LUNs of another cluster."""
    if not _GUID.fullmatch(vm.guid):
        notes.block("no-id", f"{one_line(vm.name)[:100]} has no valid unique ID.", "Export the VM again.")
    pass_through = [disk for disk in vm.disks if disk.kind is DiskKind.PHYSICAL]
    for disk in pass_through:
        text = f"{one_line(disk.name)[:100]} of {one_line(vm.name)[:100]} is a pass-through disk of another cluster."
        notes.doubt("pass-through", text, "The disk was left out. Add a LUN after the import.")
    if pass_through:
        return replace(vm, disks=tuple(disk for disk in vm.disks if disk not in pass_through))
    return vm


def _with_later_edits(vm: VirtualMachine, root: Element, notes: ImportNotes) -> VirtualMachine:
    """Apply the values that were changed in the Hyper-V part of the file after the export, with a warning for each."""

    def warn(setting: str, edited: object, exported: object) -> None:
        text = (
            f"The {setting} of {one_line(vm.name)[:100]} is {one_line(str(edited))[:100]} in one part of its file and"
        )
        text += f" {one_line(str(exported))[:100]} in the other."
        notes.doubt("changed", text, "The file was changed after the export. The first value is used.")

    name = element_text(root, "properties", "name")
    if name is not None and name != vm.name.strip():
        warn("name", name, vm.name)
        vm = replace(vm, name=name)

    vcpus = element_integer(root, "settings", "processors", "count")
    if vcpus is not None and vcpus != vm.vcpus:
        warn("number of processors", vcpus, vm.vcpus)
        vm = replace(vm, vcpus=vcpus)

    memory_mib = element_integer(root, "settings", "memory", "bank", "size")
    exported_mib = vm.memory.settings.startup_bytes // MIB
    if memory_mib is not None and memory_mib != exported_mib:
        warn("memory in MB", memory_mib, exported_mib)
        settings = replace(vm.memory.settings, startup_bytes=memory_mib * MIB)
        vm = replace(vm, memory=replace(vm.memory, settings=settings))
    return vm


class _DiskFileChecker:
    """Checks the disk files of one VM."""

    def __init__(self, exported: ExportedVm, vm: VirtualMachine, folder: Path, notes: ImportNotes) -> None:
        self._exported = exported
        self._vm = vm
        self._notes = notes
        self._folder = ImportFolder(folder)
        self._reader = DiskReader(folder)
        snapshot_disks = vm.checkpoint_disks
        self._disks = {file_key(disk): disk for disk in (*snapshot_disks, *vm.disks)}
        self._disks_and_images = {file_key(image): image for image in exported.images} | self._disks

    def check(self) -> tuple[FoundDisk, ...]:
        """Return the current state of each disk file."""
        files = {file.path.lower(): file for file in self._exported.files}
        if self._exported.configuration_only and self._disks:
            text = "only the configuration was exported, so its disks are imported with their previous sizes"
            self._notes.assume(f"{self._vm.name}: {text}.")
        return tuple(self._file(key, disk, files.get(key, ExportedFile(key))) for key, disk in self._disks.items())

    def _file(self, key: str, disk: VirtualDisk, exported_file: ExportedFile) -> FoundDisk:
        name = short_file_name(exported_file.place or disk.path or disk.name)
        home = _short_name(exported_file.home)
        if self._exported.configuration_only:
            return FoundDisk(key, name, home=home)
        subject = f"{name} of {self._vm.name}"
        try:
            path = self._folder.located(exported_file.place)
            if path is not None:
                real = self._reader.look_at(path)
                _check_same_file(subject, disk, self._disks_and_images, real, self._vm, self._notes)
                parents = tuple(parent.name for parent in real.parents)
                return FoundDisk(key, name, str(path), real.kind, real.size_bytes, real.file_bytes, parents, home)
        except OutsideFolderError as error:
            self._notes.block("outside", f"Can't use {subject}: {error}.", "Replace the link with a copy of the file.")
        except VhdError as error:
            remedy = "Export the VM again, or repair the disk with hvgui vhd."
            self._notes.block("damaged", f"Can't use {subject}: {one_line(str(error))}.", remedy)
        else:
            remedy = "Copy its file back to its location in the export."
            self._notes.block("missing-disk", f"{subject} is missing.", remedy)
        return FoundDisk(key, name, home=home)


def _check_same_file(
    subject: str,
    disk: VirtualDisk,
    disks: dict[str, VirtualDisk],
    real: RealDisk,
    vm: VirtualMachine,
    notes: ImportNotes,
) -> None:
    """Check that a file is the one that was exported."""
    if real.size_bytes != size_in_whole_sectors(disk):
        exported_bytes = size_in_whole_sectors(disk)
        text = f"{subject} has {real.size_bytes:,} bytes, but it had {exported_bytes:,} bytes when it was exported."
        notes.block("another-disk", text, "Restore the exported file.")
    elif real.unique_id != _expected_id(disk, disks, vm.guid):
        text = f"{subject} isn't the file that was exported."
        notes.doubt("another-disk", text, "Its contents are ignored. The simulated disk is unchanged.")


def _expected_id(disk: VirtualDisk, disks: dict[str, VirtualDisk], guid: str) -> str:
    """Return the ID that the disk's file was exported with: see `export.plan.disk_id`."""
    chain = [disk]
    while chain[-1].kind is DiskKind.DIFFERENCING and len(chain) <= len(disks):
        parent = disks.get(chain[-1].parent.lower())
        if parent is None:
            break
        chain.append(parent)
    identity = None
    for link in reversed(chain):
        identity = disk_id(disk_mark(link, guid), identity)
    return str(identity)


def _merged_with_images(exported: ExportedVm, vm: VirtualMachine, notes: ImportNotes) -> VirtualMachine:
    """Count each base image in the disk that builds on it. Hyper-V gives every imported VM a copy of its own."""
    images = {file_key(image): image for image in exported.images}
    if exported.configuration_only or not images:
        return vm

    def merged(disk: VirtualDisk) -> VirtualDisk:
        unvisited = dict(images)
        file_bytes = disk.file_bytes
        parent = disk.parent
        while image := unvisited.pop(parent.lower(), None):
            file_bytes += max(0, image.file_bytes)
            parent = image.parent
        if len(unvisited) == len(images):
            return disk
        notes.assume(f"{vm.name}: {disk.name} and its base image are imported as one dynamic disk.")
        file_bytes = min(file_bytes, disk.size_bytes)
        return replace(disk, kind=DiskKind.DYNAMIC, parent="", file_bytes=file_bytes, rewritten_bytes=0)

    snapshots = tuple(replace(snapshot, disks=tuple(map(merged, snapshot.disks))) for snapshot in vm.snapshots)
    return replace(vm, disks=tuple(map(merged, vm.disks)), snapshots=snapshots)


def _without_missing_memory(
    exported: ExportedVm, vm: VirtualMachine, file: Path, folder: Path, notes: ImportNotes
) -> VirtualMachine:
    """Discard the saved memory if its file is missing or incomplete. The VM is then imported as off."""
    if vm.saved_bytes and not _has_size(memory_file(file, folder), vm.saved_bytes):
        why = "its file is missing or incomplete"
        if exported.configuration_only:
            why = "only its configuration was exported"
        text = f"Can't restore the saved memory of {vm.name}: {why}."
        notes.doubt("no-memory", text, "The VM will be off, as if it had lost power.")
        vm = replace(vm, saved_bytes=0, state=VmState.OFF)
    tree = tuple(_snapshot_without_missing_memory(exported, snapshot, vm, folder, notes) for snapshot in vm.snapshots)
    return replace(vm, snapshots=tree)


def _snapshot_without_missing_memory(
    exported: ExportedVm, snapshot: Snapshot, vm: VirtualMachine, folder: Path, notes: ImportNotes
) -> Snapshot:
    configuration = folder / SNAPSHOTS / f"{snapshot_guid(exported.machine, snapshot.id)}.xml"
    if not snapshot.memory_bytes or _has_size(memory_file(configuration, folder), snapshot.memory_bytes):
        return snapshot
    text = f"The memory that {vm.name} saved with '{snapshot.name}' is missing or incomplete."
    notes.doubt("no-memory", text, f"If you apply '{snapshot.name}', the VM will be off.")
    return replace(snapshot, memory_bytes=0)


def _has_size(path: Path | None, size_bytes: int) -> bool:
    try:
        return path is not None and path.stat().st_size == size_bytes
    except OSError:
        return False
