"""Tells a missing file from one that can't be looked at, in the same way on every Python."""

import errno
from pathlib import Path

_MISSING_ERRNOS = (errno.ENOENT, errno.ENOTDIR, errno.EBADF, errno.ELOOP)
_MISSING_WINDOWS_ERRORS = (21, 123, 1921)
"""A drive that isn't ready, an invalid name, and a link that can't be resolved."""


def path_exists(path: Path) -> bool:
    """Return whether there is anything at a path. Raises OSError if that can't be found out.

    `Path.exists` also returns False if access is denied or the name is too long. Use this
    function before telling the user that a file doesn't exist.
    """
    try:
        path.stat()
    except OSError as error:
        if error.errno in _MISSING_ERRNOS or getattr(error, "winerror", None) in _MISSING_WINDOWS_ERRORS:
            return False
        raise
    except ValueError:
        return False  # No file can have this name, for example because of a null character.
    return True


def why_not_a_file(path: Path) -> str:
    """Return the rest of a sentence that begins with the path, or nothing for a regular file. Raises OSError."""
    if not path_exists(path):
        return "doesn't exist"
    if path.is_dir():
        return "is a folder"
    if not path.is_file():
        return "isn't a regular file"
    return ""


def real_path(path: Path) -> Path:
    """Return the file that a symbolic link leads to, because drafts, locks and SQLite's log belong beside that.

    Folders stay as they were given: on Windows, resolving a mapped drive would give the server's name.
    """
    path = path.absolute()
    try:
        return path.resolve() if path.is_symlink() else path
    except OSError, RuntimeError:  # a symlink loop, which opening the file reports
        return path
