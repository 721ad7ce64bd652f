"""Writes an export to a temporary folder, which is renamed when it's complete.

The writer holds a lock next to the folder, which the system releases if the process dies. A folder whose lock is free
was therefore left by a killed export. The next export to the same place removes it, and it is never mistaken for a
finished export.
"""

import re
import secrets
import shutil
import uuid
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import partial
from pathlib import Path
from typing import BinaryIO

import msgspec

from hvgui.cluster.records.snapshots import shown
from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.records.vms import identity_of
from hvgui.cluster.values.units import format_bytes
from hvgui.exchange.export.configuration import configuration_xml, snapshot_guid, snapshot_xml
from hvgui.exchange.export.plan import (
    DISKS,
    MACHINES,
    SNAPSHOTS,
    ExportPlan,
    PlannedDisk,
    block_contents,
    created_seconds,
    disk_id,
    disk_mark,
    export_folder,
    size_in_whole_sectors,
)
from hvgui.exchange.files import sparse_files
from hvgui.exchange.files.atomic_write import sync, sync_folder
from hvgui.exchange.files.file_lock import FileLock
from hvgui.exchange.files.permissions import Privacy, create_empty, restrict
from hvgui.exchange.vhd.errors import VhdError
from hvgui.exchange.vhd.image import Image, open_image
from hvgui.exchange.vhd.vhd_format import BLOCK_BYTES, VhdType
from hvgui.exchange.vhd.writing import (
    Watch,
    Writer,
    footer_of,
    ignore_progress,
    is_vhdx_name,
    new_file,
    vhdx_writer,
    writer_for,
)

_KINDS = {DiskKind.FIXED: VhdType.FIXED, DiskKind.DYNAMIC: VhdType.DYNAMIC, DiskKind.DIFFERENCING: VhdType.DIFFERENCING}

_DRAFT = re.compile(r"\..+\.[0-9a-f]{8}\.part")
_LOCK = re.compile(r"\..+\.[0-9a-f]{8}\.part-lock")
_ATTEMPTS = 5


def export_vm(plan: ExportPlan, into: Path, *, watch: Watch = ignore_progress) -> Path:
    """Write a VM's folder into `into` and return its path. The same plan always produces the same bytes.

    Raises VhdError if the target exists, the disk is full or the file system reports an error. No partial files remain,
    however it ends. Leftovers of killed exports in `into` are removed too.
    """
    target = export_folder(plan, into)
    try:
        _check_target(into, target)
        remove_abandoned_exports(into)
        with draft_folder(target) as draft:
            restrict(draft, plan.privacy)
            _check_free_space(plan, into)
            _write_files(plan, draft, watch)
    except OSError as error:
        raise VhdError(f"can't write {target}: {(error.strerror or str(error)).lower()}") from None
    return target


def _check_target(into: Path, target: Path) -> None:
    if not into.is_dir():
        raise VhdError(f"the folder {into} doesn't exist")
    if target.exists():
        raise VhdError(f"{target} already exists")


def _check_free_space(plan: ExportPlan, into: Path) -> None:
    has_holes = sparse_files.can_have_holes(into)
    free = shutil.disk_usage(into).free
    needed = plan.needed_bytes(has_holes=has_holes)
    if needed <= free:
        return
    text = f"there isn't enough space in {into}: {format_bytes(free)} is available"
    text += f", and about {format_bytes(needed)} is needed"
    if not has_holes:
        text += (
            f", because its drive can't store sparse files. On an NTFS drive, the export takes "
            f"{format_bytes(plan.written_bytes)}. Select another folder, or export {_smaller_export(plan)}"
        )
    raise VhdError(text)


def _smaller_export(plan: ExportPlan) -> str:
    """Return the kind of export that takes less space."""
    if plan.has_disk_data:
        return "empty dynamic disks (--dynamic-disks)"
    return "only the configuration"


def note_on_space(plan: ExportPlan, into: Path) -> str:
    """Return a warning if the export will take its full size because the drive has no sparse files. Else empty."""
    if not plan.shown_bytes or keeps_holes(into):
        return ""
    needed = format_bytes(plan.needed_bytes(has_holes=False))
    return (
        f"The export will take about {needed} because its drive can't store sparse files. "
        f"To save space, export {_smaller_export(plan)}."
    )


def keeps_holes(into: Path) -> bool:
    """Return False if the folder is known to be on a drive without sparse files."""
    try:
        return sparse_files.can_have_holes(into)
    except OSError:  # Writing the export says why.
        return True


def _write_files(plan: ExportPlan, draft: Path, watch: Watch) -> None:
    for name in (MACHINES, DISKS, SNAPSHOTS):
        (draft / name).mkdir()
    total_bytes = max(1, sum(planned.disk.file_bytes for planned in plan.disks))
    done_bytes = 0
    for planned in plan.disks:
        _write_disk(plan, planned, draft, partial(_report_progress, watch, done_bytes, total_bytes))
        done_bytes += planned.disk.file_bytes
    watch(done_bytes, total_bytes)
    _write_machine(plan, draft / MACHINES)
    for snapshot in shown(plan.vm.snapshots):
        guid = snapshot_guid(plan.vm, snapshot.id)
        raw = snapshot_xml(plan.vm, snapshot, plan.around)
        mark = f"{identity_of(plan.vm)} snapshot {snapshot.id}"
        _write_state(plan, draft / SNAPSHOTS, guid, raw, snapshot.memory_bytes, mark)
    watch(total_bytes, total_bytes)


def _report_progress(watch: Watch, earlier_bytes: int, total_bytes: int, disk_bytes: int) -> None:
    watch(earlier_bytes + disk_bytes, total_bytes)


def _write_disk(plan: ExportPlan, planned: PlannedDisk, draft: Path, on_progress: Callable[[int], None]) -> None:
    path = draft / planned.place
    if planned.parent:
        with open_image(draft / planned.parent, within=draft) as parent:
            _write_disk_file(plan, planned, path, parent, on_progress)
    else:
        _write_disk_file(plan, planned, path, None, on_progress)


def _write_disk_file(
    plan: ExportPlan, planned: PlannedDisk, path: Path, parent: Image | None, on_progress: Callable[[int], None]
) -> None:
    kind = _KINDS[planned.disk.kind]
    if kind is VhdType.DIFFERENCING and parent is None:
        kind = VhdType.DYNAMIC  # the lab doesn't have its parent, so it is written as a standalone disk
    identity = disk_id(disk_mark(planned.disk, plan.vm.guid), None if parent is None else parent.unique_id)
    with new_file(path, plan.privacy) as file:
        sparse_files.make_sparse(file)
        writer = _writer(file, path, kind, size_in_whole_sectors(planned.disk), identity, parent)
        for number, (offset, data) in enumerate(block_contents(planned.disk, identity)):
            if number % 64 == 0:
                on_progress(min(planned.disk.file_bytes, number * BLOCK_BYTES))
            writer.write(offset, data)
        writer.finish()


def _writer(
    file: BinaryIO, path: Path, kind: VhdType, size_bytes: int, identity: uuid.UUID, parent: Image | None
) -> Writer:
    """Start writing a disk that is identical in every export: it uses no random values and no clock."""
    if is_vhdx_name(path):
        return vhdx_writer(
            file,
            kind,
            size_bytes,
            path,
            parent=parent,
            disk_id=identity,
            content_id=identity,
            block_bytes=BLOCK_BYTES,
            portable=True,
        )
    footer = msgspec.structs.replace(footer_of(kind, size_bytes, identity), created_seconds=created_seconds(identity))
    return writer_for(file, footer, path, parent, portable=True)


def _write_machine(plan: ExportPlan, folder: Path) -> None:
    vm = plan.vm
    raw = configuration_xml(vm, plan.around)
    _write_state(plan, folder, plan.configuration_name, raw, vm.saved_bytes, identity_of(vm))


def _write_state(plan: ExportPlan, folder: Path, name: str, raw: bytes, memory_bytes: int, mark: str) -> None:
    """Write a configuration and, if there are any, the saved memory and the device state next to it."""
    _write(folder / f"{name}.xml", plan.privacy, raw)
    if memory_bytes and not plan.configuration_only:
        (folder / name).mkdir()
        _write(folder / name / f"{name}.vsv", plan.privacy, f"saved memory of {mark}".encode(), memory_bytes)
        _write(folder / name / f"{name}.bin", plan.privacy, f"device state of {mark}".encode())


def _write(path: Path, privacy: Privacy, raw: bytes, size_bytes: int | None = None) -> None:
    create_empty(path, privacy)
    with path.open("r+b") as file:
        file.write(raw)
        if size_bytes is not None:
            sparse_files.make_sparse(file)
            sparse_files.set_length(file, size_bytes)
        file.flush()
        sync(file.fileno())


def is_draft(path: Path) -> bool:
    """Return whether a folder is an unfinished export."""
    return _DRAFT.fullmatch(path.name) is not None


@contextmanager
def draft_folder(target: Path) -> Iterator[Path]:
    """Provide an empty folder next to `target`, which is renamed to `target` on success and deleted otherwise.

    Raises VhdError if the target was created in the meantime or no lock is available, and OSError for file system
    errors.
    """
    draft, lock = _lock_draft(target)
    try:
        draft.mkdir()
        yield draft
        if target.exists():
            raise VhdError(f"{target} was created by another program during the export")
        sync_folder(draft)
        draft.rename(target)
        sync_folder(target.parent)
    finally:
        if draft.exists():
            shutil.rmtree(draft, ignore_errors=True)
        lock.release()


def _lock_draft(target: Path) -> tuple[Path, FileLock]:
    """Return an unused folder name and its lock."""
    stem = target.name.encode("utf-8")[:120].decode("utf-8", errors="ignore")
    for _ in range(_ATTEMPTS):
        draft = target.with_name(f".{stem}.{secrets.token_hex(4)}.part")
        lock = FileLock.taken(_lock_of(draft))
        if lock is not None:
            return draft, lock
    raise VhdError(f"can't write to {target.parent}: new files can't be created or locked there")


def _lock_of(draft: Path) -> Path:
    return draft.with_name(f"{draft.name}-lock")


def remove_abandoned_exports(into: Path) -> None:
    """Delete unfinished exports that were left behind. Exports that are still being written are kept."""
    try:
        entries = [path for path in into.iterdir() if path.name.startswith(".") and not path.is_symlink()]
    except OSError:
        return
    for draft in (path for path in entries if is_draft(path) and path.is_dir()):
        _remove_if_dead(draft, _lock_of(draft))
    for path in entries:
        if _LOCK.fullmatch(path.name):
            _remove_if_dead(path.with_name(path.name.removesuffix("-lock")), path)


def _remove_if_dead(draft: Path, lock_path: Path) -> None:
    lock = FileLock.taken(lock_path)
    if lock is None:
        return
    try:
        if draft.exists():
            shutil.rmtree(draft, ignore_errors=True)
    finally:
        lock.release()
