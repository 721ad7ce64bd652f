"""The folder that an export is written into: under another name, which gives way to its own at the end.

The writer holds a lock next to the folder, which the system releases if the process dies. A folder whose lock is free
was therefore left by a killed export. The next export to the same place removes it, and it is never mistaken for a
finished export.
"""

from __future__ import annotations

import re
import secrets
import shutil
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from hvgui.exchange.durable import sync_folder
from hvgui.exchange.file_lock import FileLock
from hvgui.exchange.vhd.errors import VhdError

_DRAFT = re.compile(r"\..+\.[0-9a-f]{8}\.part")
_LOCK = re.compile(r"\..+\.[0-9a-f]{8}\.part-lock")
_ATTEMPTS = 5


def is_draft(path: Path) -> bool:
    """Return whether a folder is an unfinished export."""
    return _DRAFT.fullmatch(path.name) is not None


@contextmanager
def draft_folder(target: Path) -> Iterator[Path]:
    """Provide an empty folder next to `target`, which is renamed to `target` on success and deleted otherwise.

    Raises VhdError if the target was created in the meantime or no lock is available, and OSError for file system
    errors.
    """
    draft, lock = _claimed(target)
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


def _claimed(target: Path) -> tuple[Path, FileLock]:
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


def remove_dead(into: Path) -> None:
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
