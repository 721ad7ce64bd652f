"""Finds out whether another program has locked a file, as Hyper-V and QEMU do with the disks of a running VM."""

import errno
import os
import sys
from pathlib import Path

if sys.platform == "win32":
    import _winapi

    ACCESS_DENIED = 5
    _SHARING_VIOLATION = 32
    _SHARE_EVERYTHING = 7
    """FILE_SHARE_READ, FILE_SHARE_WRITE and FILE_SHARE_DELETE, so that a virus scanner's reading doesn't count."""

    def is_locked(path: Path) -> bool:
        """Return whether a program has a file open and lets no other one write to it."""
        return error_of_opening_for_writing(path) == _SHARING_VIOLATION

    def error_of_opening_for_writing(path: Path) -> int:
        """Return the code with which Windows refuses to open a file for writing, or 0. The file isn't changed."""
        try:
            handle = _winapi.CreateFile(
                str(path),
                _winapi.GENERIC_WRITE,
                _SHARE_EVERYTHING,
                _winapi.NULL,
                _winapi.OPEN_EXISTING,
                0,
                _winapi.NULL,
            )
        except OSError as error:
            return error.winerror
        _winapi.CloseHandle(handle)
        return 0

else:
    import fcntl

    def is_locked(path: Path) -> bool:
        """Return whether a program has a lock on a file or a part of it.

        This process loses its own `fcntl` locks on that file, so don't ask about a database.
        """
        # An exclusive lock meets every other one, but it needs the right to write.
        for access, kind in ((os.O_RDWR, fcntl.LOCK_EX), (os.O_RDONLY, fcntl.LOCK_SH)):
            try:
                handle = os.open(path, access | os.O_NONBLOCK)
            except OSError:
                continue
            try:
                return _refuses_lock(handle, kind)
            finally:
                os.close(handle)
        return False

    def _refuses_lock(handle: int, kind: int) -> bool:
        # Linux has two kinds of lock that don't see each other. Elsewhere, one of ours would refuse the other.
        for lock in (fcntl.lockf, fcntl.flock):
            try:
                lock(handle, kind | fcntl.LOCK_NB)
                lock(handle, fcntl.LOCK_UN)
            except OSError as error:
                # Any other error means that the file system has no such locks.
                if error.errno in (errno.EACCES, errno.EAGAIN):
                    return True
        return False
