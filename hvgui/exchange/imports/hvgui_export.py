"""Reads a VM that hvgui exported, and compares it with the Hyper-V configuration and the files beside it."""

from __future__ import annotations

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
        kept = decode_exported_vm(text)
    except ValueError:
        return None
    if not brings_disks:
        kept = replace(kept, configuration_only=True)
    vm = _agreed(_usable(without_cluster_references(kept.machine), notes), root, notes)
    with_value_blockers(vm, notes, file.name)
    if any(problem.code == "impossible" for problem in notes.problems):
        found: tuple[FoundDisk, ...] = ()
    else:
        found = _Files(kept, vm, folder, notes).found()
        vm = _with_memory(kept, vm, file, folder, notes)
    return FoundVm(
        machine=vm,
        source=SourceFormat.OWN,
        file=str(file),
        disks=found,
        networks=_padded(kept.networks, len(vm.adapters)),
        held_networks=tuple(tuple(map(_short, names[:64])) for names in kept.held_networks[:1_000]),
        owner=_short(kept.owner),
        preferred_owners=tuple(map(_short, kept.preferred_owners[:64])),
        possible_owners=None if kept.possible_owners is None else tuple(map(_short, kept.possible_owners[:64])),
        migration_networks=tuple(map(_short, kept.migration_networks[:64])),
        problems=notes.problems,
        assumed=notes.assumed,
    )


def _short(name: str) -> str:
    return one_line(name)[:LONGEST_NAME]


def _padded(networks: tuple[str, ...], count: int) -> tuple[str, ...]:
    return tuple(map(_short, (*networks[:count], *[""] * (count - len(networks)))))


def _usable(vm: VirtualMachine, notes: ImportNotes) -> VirtualMachine:
    """Leave out pass-through disks, which are LUNs of another cluster."""
    if not _GUID.fullmatch(vm.guid):
        notes.block("no-id", f"{one_line(vm.name)[:100]} has no valid unique ID.", "Export the VM again.")
    raw = [disk for disk in vm.disks if disk.kind is DiskKind.PHYSICAL]
    for disk in raw:
        text = f"{one_line(disk.name)[:100]} of {one_line(vm.name)[:100]} is a pass-through disk of another cluster."
        notes.doubt("pass-through", text, "The disk was left out. Add a LUN after the import.")
    return replace(vm, disks=tuple(disk for disk in vm.disks if disk not in raw)) if raw else vm


def _agreed(vm: VirtualMachine, root: Element, notes: ImportNotes) -> VirtualMachine:
    """Use values of the Hyper-V part that were changed after the export."""
    size = element_integer(root, "settings", "memory", "bank", "size")
    told: dict[str, tuple[object, object]] = {
        "name": (vm.name, element_text(root, "properties", "name")),
        "vcpus": (vm.vcpus, element_integer(root, "settings", "processors", "count")),
        "memory": (vm.memory.settings.startup_bytes // MIB, size),
    }
    for what, (ours, theirs) in told.items():
        if theirs is None or (ours.strip() if isinstance(ours, str) else ours) == theirs:
            continue
        words = {"name": "name", "vcpus": "number of processors", "memory": "memory in MB"}[what]
        text = f"The {words} of {one_line(vm.name)[:100]} is {one_line(str(theirs))[:100]} in one part of its file and"
        text += f" {one_line(str(ours))[:100]} in the other."
        notes.doubt("changed", text, "The file was changed after the export. The first value is used.")
        if what == "name" and isinstance(theirs, str):
            vm = replace(vm, name=theirs)
        elif what == "vcpus" and isinstance(theirs, int):
            vm = replace(vm, vcpus=theirs)
        elif isinstance(theirs, int):
            settings = replace(vm.memory.settings, startup_bytes=theirs * MIB)
            vm = replace(vm, memory=replace(vm.memory, settings=settings))
    return vm


class _Files:
    """Checks the disk files of one VM."""

    def __init__(self, kept: ExportedVm, vm: VirtualMachine, folder: Path, notes: ImportNotes) -> None:
        self._kept, self._vm, self._notes = kept, vm, notes
        self._folder, self._reader = ImportFolder(folder), DiskReader(folder)
        frozen = [disk for one in vm.snapshots for disk in one.disks]
        self._disks = {file_key(disk): disk for disk in (*frozen, *vm.disks)}

    def found(self) -> tuple[FoundDisk, ...]:
        """Return the current state of each disk file."""
        files = {one.path.lower(): one for one in self._kept.files}
        if self._kept.configuration_only and self._disks:
            text = "only the configuration was exported, so its disks are imported with their previous sizes"
            self._notes.assume(f"{self._vm.name}: {text}.")
        return tuple(self._file(key, disk, files.get(key, ExportedFile(key))) for key, disk in self._disks.items())

    def _file(self, key: str, disk: VirtualDisk, kept: ExportedFile) -> FoundDisk:
        name, home = short_file_name(kept.place or disk.path or disk.name), _short(kept.home)
        if self._kept.configuration_only:
            return FoundDisk(key, name, home=home)
        what = f"{name} of {self._vm.name}"
        try:
            path = self._folder.located(kept.place)
            if path is not None:
                real = self._reader.look_at(path)
                _compare(what, disk, self._disks, real, self._vm, self._notes)
                parents = tuple(one.name for one in real.parents)
                return FoundDisk(key, name, str(path), real.kind, real.size_bytes, real.file_bytes, parents, home)
        except OutsideFolderError as error:
            self._notes.block("outside", f"Can't use {what}: {error}.", "Replace the link with a copy of the file.")
        except VhdError as error:
            remedy = "Export the VM again, or repair the disk with hvgui vhd."
            self._notes.block("damaged", f"Can't use {what}: {one_line(str(error))}.", remedy)
        else:
            remedy = "Copy its file back to its location in the export."
            self._notes.block("missing-disk", f"{what} is missing.", remedy)
        return FoundDisk(key, name, home=home)


def _compare(
    what: str, disk: VirtualDisk, disks: dict[str, VirtualDisk], real: RealDisk, vm: VirtualMachine, notes: ImportNotes
) -> None:
    """Check that a file is the one that was exported."""
    if real.size_bytes != size_in_whole_sectors(disk):
        exported_bytes = size_in_whole_sectors(disk)
        text = f"{what} has {real.size_bytes:,} bytes, but it had {exported_bytes:,} bytes when it was exported."
        notes.block("another-disk", text, "Restore the exported file.")
    elif real.unique_id != _expected_id(disk, disks, vm.guid):
        text = f"{what} isn't the file that was exported."
        notes.doubt("another-disk", text, "Its contents are ignored. The simulated disk is unchanged.")


def _expected_id(disk: VirtualDisk, disks: dict[str, VirtualDisk], guid: str) -> str:
    """Return the ID that the disk's file was exported with: see `export.plan.disk_id`."""
    chain = [disk]
    while chain[-1].kind is DiskKind.DIFFERENCING and len(chain) <= len(disks):
        below = disks.get(chain[-1].parent.lower())
        if below is None:
            break
        chain.append(below)
    identity = None
    for one in reversed(chain):
        identity = disk_id(disk_mark(one, guid), identity)
    return str(identity)


def _with_memory(kept: ExportedVm, vm: VirtualMachine, file: Path, folder: Path, notes: ImportNotes) -> VirtualMachine:
    """Discard the saved memory if its file is missing or incomplete. The VM is then imported as off."""
    if vm.saved_bytes and not _is_whole(memory_file(file, folder), vm.saved_bytes):
        why = "only its configuration was exported" if kept.configuration_only else "its file is missing or incomplete"
        text = f"Can't restore the saved memory of {vm.name}: {why}."
        notes.doubt("no-memory", text, "The VM will be off, as if it had lost power.")
        vm = replace(vm, saved_bytes=0, state=VmState.OFF)
    tree = tuple(_with_its_memory(kept, one, vm, folder, notes) for one in vm.snapshots)
    return replace(vm, snapshots=tree)


def _with_its_memory(kept: ExportedVm, one: Snapshot, vm: VirtualMachine, folder: Path, notes: ImportNotes) -> Snapshot:
    configuration = folder / SNAPSHOTS / f"{snapshot_guid(kept.machine, one.id)}.xml"
    if not one.memory_bytes or _is_whole(memory_file(configuration, folder), one.memory_bytes):
        return one
    text = f"The memory that {vm.name} saved with '{one.name}' is missing or incomplete."
    notes.doubt("no-memory", text, f"If you apply '{one.name}', the VM will be off.")
    return replace(one, memory_bytes=0)


def _is_whole(path: Path | None, size_bytes: int) -> bool:
    try:
        return path is not None and path.stat().st_size == size_bytes
    except OSError:
        return False
