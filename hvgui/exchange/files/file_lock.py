"""A file lock that the operating system releases when its process ends.

The lock is held on a small separate file, not on the file that it protects: on POSIX, closing any handle of a file
drops every `fcntl` lock that the process has on it, SQLite's own included. filelock's own class would leave that file
behind, create its folder, and ignore a release from another thread.
"""

import contextlib
import os
import sys
from pathlib import Path
from typing import Self

from filelock import lock_descriptor, unlock_descriptor

from hvgui.exchange.files.permissions import copy_permissions

_USUAL_MODE = 0o666


class FileLock:
    """A lock held on a lock file. `taken` acquires it and `release` releases it."""

    def __init__(self, path: Path, handle: int) -> None:
        self._path = path
        self._handle: int | None = handle

    @classmethod
    def taken(cls, path: Path) -> Self | None:
        """Acquire and return the lock. Returns None if another program holds it or the file can't be created."""
        return cls.guarding(None, path)

    @classmethod
    def guarding(cls, guarded: Path | None, path: Path) -> Self | None:
        """Return the lock at `path` as `taken` does, for a file that several users may share.

        A new lock file gets that file's permissions, so that one user's crash shuts out none of the others.
        """
        try:
            handle, is_new = _open_or_create(path, _mode_of(guarded))
        except OSError:
            return None
        if is_new and guarded is not None:
            _share_like(guarded, path)
        try:
            is_locked = lock_descriptor(handle, blocking=False)
        except OSError:  # The file system has no locks.
            is_locked = False
        if not is_locked or not _is_still_at(handle, path):
            os.close(handle)
            return None
        return cls(path, handle)

    def share_like(self, guarded: Path) -> None:
        """Give the lock file the permissions of a file that was created after it."""
        # Somebody may have put a link to another file where the lock was expected.
        if self._handle is not None and os.fstat(self._handle).st_nlink == 1:
            _share_like(guarded, self._path)

    def release(self) -> None:
        """Release the lock. Its file is deleted first, so that nothing is left."""
        if self._handle is None:
            return
        handle, self._handle = self._handle, None
        if sys.platform != "win32":
            with contextlib.suppress(OSError):
                self._path.unlink()
        with contextlib.suppress(OSError):
            unlock_descriptor(handle)
        os.close(handle)
        if sys.platform == "win32":
            with contextlib.suppress(OSError):
                self._path.unlink()


def _open_or_create(path: Path, mode: int) -> tuple[int, bool]:
    """Return a handle of a lock file, and whether that is new. Raises OSError."""
    flags = getattr(os, "O_CLOEXEC", 0) | getattr(os, "O_NOFOLLOW", 0)
    with contextlib.suppress(FileExistsError):
        return os.open(path, flags | os.O_RDWR | os.O_CREAT | os.O_EXCL, mode), True
    try:
        return os.open(path, flags | os.O_RDWR | os.O_CREAT, mode), False
    except PermissionError:
        # Its owner was killed before sharing it. Except on NFS, a lock only needs the right to read.
        return os.open(path, flags | os.O_RDONLY), False


def _mode_of(guarded: Path | None) -> int:
    """Return the mode with which to create a lock file. It has no contents to hide."""
    if guarded is not None:
        with contextlib.suppress(OSError):
            return guarded.stat().st_mode & _USUAL_MODE
    return _USUAL_MODE


def _share_like(guarded: Path, lock_file: Path) -> None:
    with contextlib.suppress(OSError):  # The guarded file may not exist yet.
        copy_permissions(guarded, lock_file)


def _is_still_at(handle: int, path: Path) -> bool:
    """Return whether the locked file is still at its path. The previous holder may have deleted it in the meantime."""
    try:
        return os.path.samestat(os.fstat(handle), path.stat())
    except OSError:
        return False
