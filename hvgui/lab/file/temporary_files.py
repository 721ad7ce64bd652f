"""Writes a new lab file under a temporary name, and explains why a file can't be written.

A draft is called `.<lab>.<eight hex digits>.part`. Its writer holds a lock next to it, which the system releases when
the process ends. Whoever opens or writes a lab in that folder next can therefore recognize drafts left by a killed
process, and removes them.
"""

import contextlib
import errno
import re
import secrets
import shutil
import sqlite3
from collections.abc import Iterator
from pathlib import Path

from hvgui.exchange.files.atomic_write import replace_file, sync_folder
from hvgui.exchange.files.cluster_privacy import privacy_of_cluster
from hvgui.exchange.files.file_lock import FileLock
from hvgui.exchange.files.file_status import real_path
from hvgui.exchange.files.permissions import restrict
from hvgui.exchange.files.replacing import KeptFileError, Replaceable, check_replaceable
from hvgui.exchange.files.sqlite_files import harden
from hvgui.lab.file.connection import is_open, is_write_failure, log_paths
from hvgui.lab.file.locking import LabLock, lock_failure_reason, lock_path
from hvgui.lab.file.reading import read_lab, restore_world
from hvgui.lab.file.schema import check_header
from hvgui.lab.messages.errors import ForeignFileError, LabError, NewerLabError

_DRAFT = re.compile(r"(\..+\.[0-9a-f]{8}\.part)(?:-wal|-shm|-journal|-lock|-alive|-writing)?")
_LOCK_OF_LAB = ".hvlab-lock"
_NAME_BYTES = 120
"""How much of a lab's name goes into its draft's name. File systems limit names to 255 bytes."""

DISK_IS_FULL = "the disk is full"
DISK_REFUSES = "the disk is full or can't be written"
_FULL = (errno.ENOSPC, errno.EDQUOT)
_ROOM_BYTES = 256 * 1024
"""With less free space than this, SQLite's "disk I/O error" means that the disk is full."""


@contextlib.contextmanager
def atomic_lab_write(path: Path, replaceable: Replaceable) -> Iterator[Path]:
    """Provide a temporary path to write a lab to.

    It's checked and replaces the old file at the end. After an error, nothing is left of it.

    Raises LabError immediately if the old file has to stay or is open, and at the end if the new one is damaged.
    """
    target = real_path(path)
    with _locked(target, path), locked_draft(target) as draft:
        try:
            check_replaceable(target, replaceable)
            yield draft
            finish_draft(draft)
            put_in_place(draft, target, replaceable)
        except (OSError, sqlite3.Error) as error:
            raise LabError(f"Can't write {path} because {write_failure_reason(error, target.parent)}.") from error
        except LabError as error:
            raise type(error)(str(error).replace(str(draft), str(path))) from error


@contextlib.contextmanager
def _locked(target: Path, path: Path) -> Iterator[None]:
    lock = LabLock.taken(target)
    if lock is None:
        raise LabError(f"Can't write {path} because {lock_failure_reason(target)}.")
    try:
        yield
    finally:
        lock.release()


@contextlib.contextmanager
def locked_draft(target: Path) -> Iterator[Path]:
    """Provide an unused temporary name next to a lab. The file is deleted at the end."""
    remove_abandoned_drafts(target.parent)
    stem = target.name.encode("utf-8", errors="replace")[:_NAME_BYTES].decode("utf-8", errors="ignore")
    draft = target.with_name(f".{stem}.{secrets.token_hex(4)}.part")
    lock = FileLock.taken(_liveness_lock_path(draft))
    try:
        yield draft
    finally:
        _remove(draft)
        if lock is not None:
            lock.release()


def finish_draft(draft: Path) -> None:
    """Complete a lab file, check it, and give it the privacy of its cluster.

    Raises LabError, sqlite3.Error, OSError.
    """
    with contextlib.closing(sqlite3.connect(draft, isolation_level=None)) as connection:
        harden(connection)
        connection.execute("PRAGMA journal_mode = DELETE")
        check_result = connection.execute("PRAGMA quick_check(1)").fetchone()
    if check_result != ("ok",):
        raise LabError(f"{draft} is damaged: {check_result[0]}.")
    point = read_lab(draft)
    world = restore_world(point.at_saved_state(), draft)
    restrict(draft, privacy_of_cluster(world.cluster))


def put_in_place(draft: Path, target: Path, replaceable: Replaceable) -> None:
    """Move a finished lab to its place. Raises OSError."""
    replace_file(draft, target, replaceable)
    # Not earlier, because until now they belonged to the old file. If one remains, its mark shows that it is foreign.
    for log in log_paths(target):
        with contextlib.suppress(OSError):
            log.unlink(missing_ok=True)
    sync_folder(target.parent)


def remove_abandoned_drafts(folder: Path) -> None:
    """Delete the temporary files of processes that have crashed."""
    try:
        names = sorted(path.name for path in folder.iterdir())
    except OSError:
        return
    matches = filter(None, map(_DRAFT.fullmatch, names))
    for name in dict.fromkeys(match[1] for match in matches):
        with contextlib.suppress(OSError):
            _remove_if_dead(folder / name)
    for name in names:
        # The lock of a lab that was never created. If the lab exists, the next program to open it removes the lock.
        lab = folder / name.removesuffix("-lock")
        if name.endswith(_LOCK_OF_LAB) and not lab.exists() and (lock := LabLock.taken(lab)) is not None:
            lock.release()


def _remove_if_dead(draft: Path) -> None:
    # A conversion and a backup are written like any other file, with the lock of `atomic_write`.
    writing = draft.with_name(f"{draft.name}-writing")
    lock_file = writing if writing.exists() else _liveness_lock_path(draft)
    # A draft that was killed early has no header yet, but its lock shows whose it is.
    if draft.is_symlink() or draft.is_dir() or not (lock_file.exists() or _is_lab(draft)):
        return
    lock = FileLock.taken(lock_file)
    if lock is None:
        return
    try:
        # A program can have the file open without holding its lock.
        if not (draft.exists() and is_open(draft)):
            _remove(draft)
    finally:
        lock.release()


def _is_lab(draft: Path) -> bool:
    """Return whether a draft is a lab, including one of which only the logs are left."""
    if not draft.exists():
        return True
    try:
        check_header(draft)
    except ForeignFileError, NewerLabError:
        return False
    except LabError:
        return True
    return True


def _liveness_lock_path(draft: Path) -> Path:
    return draft.with_name(f"{draft.name}-alive")


def _remove(draft: Path) -> None:
    for path in (draft, *log_paths(draft)):
        with contextlib.suppress(OSError):
            path.unlink(missing_ok=True)
    if lock_path(draft).exists() and (lock := LabLock.taken(draft)) is not None:
        lock.release()


def write_failure_reason(error: Exception, folder: Path) -> str:
    """Return the reason for an error, as a clause to follow "because"."""
    if isinstance(error, KeptFileError):
        return str(error.strerror)
    if isinstance(error, OSError):
        if error.errno in _FULL:
            return DISK_IS_FULL
        if error.strerror is None:
            return str(error)
        return f"the system reports: {error.strerror.lower()}"
    if isinstance(error, sqlite3.Error):
        return _sqlite_failure_reason(error, folder)
    return str(error).rstrip(".")


def _sqlite_failure_reason(error: sqlite3.Error, folder: Path) -> str:
    code = getattr(error, "sqlite_errorcode", 0) & 0xFF  # The higher bits only refine the primary code.
    if code == sqlite3.SQLITE_FULL or (code == sqlite3.SQLITE_IOERR and _free_bytes(folder) < _ROOM_BYTES):
        return DISK_IS_FULL
    if is_write_failure(error):
        if code == sqlite3.SQLITE_IOERR:
            return DISK_REFUSES
        return "the file or its folder can't be written"
    if code in (sqlite3.SQLITE_BUSY, sqlite3.SQLITE_LOCKED):
        return "another program is using it"
    return str(error).rstrip(".")


def _free_bytes(folder: Path) -> int:
    try:
        return shutil.disk_usage(folder).free
    except OSError:
        return _ROOM_BYTES
