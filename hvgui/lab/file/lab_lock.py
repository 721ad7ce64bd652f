"""The lock on a lab file, which is a small file beside it."""

from __future__ import annotations

import os
import secrets
from pathlib import Path
from typing import Self

from hvgui.exchange.file_lock import FileLock


class LabLock(FileLock):
    """The right to write to one lab file."""

    @classmethod
    def taken(cls, path: Path) -> Self | None:
        """Return the lock of a lab file, or None if it isn't available."""
        return super().taken(lock_path(path))


def why_not_taken(path: Path) -> str:
    """Return why a lab file can't be locked, as a clause to follow "because", and what to do."""
    if not os.access(path.parent, os.W_OK):
        return "its folder can't be written. Use another folder"
    other = FileLock.taken(path.with_name(f".{secrets.token_hex(8)}-lock"))
    if other is None:
        return "no file can be locked in its folder. Use another folder"
    other.release()
    if not os.path.lexists(lock_path(path)):
        return "this file system doesn't allow its name. Use another name"
    return "it's open in hvgui. Close it there, or use another name"


def lock_path(lab_path: Path) -> Path:
    """Return the path of the lock."""
    return lab_path.with_name(f"{lab_path.name}-lock")
