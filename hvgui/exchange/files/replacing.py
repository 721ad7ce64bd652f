"""Decides whether a file may be replaced, for the window, the commands and Python alike.

A caller says which file it means to replace, with a `Replaceable`. No caller can have a write-protected one replaced.
"""

import errno
import os
import stat
import sys
from collections.abc import Callable
from pathlib import Path

from hvgui.exchange.files.file_status import path_exists

Replaceable = Callable[[Path], str]
"""Called with an existing file. Returns why it has to stay, as a clause to follow "because". Empty: it may go."""

_WRITE_BITS = stat.S_IWUSR | stat.S_IWGRP | stat.S_IWOTH


class KeptFileError(OSError):
    """A file isn't replaced. `strerror` says why, as a clause to follow "because"."""


def no_file(_path: Path) -> str:
    """Object to every file, because only a new one is to be written."""
    return "it already exists"


def any_file(_path: Path) -> str:
    """Object to no file, because the user has agreed to replace it, or because it's hvgui's own."""
    return ""


def if_forced(force: bool) -> Replaceable:
    """Return what a command may replace with or without `--force`."""
    return any_file if force else no_file


def check_replaceable(path: Path, replaceable: Replaceable) -> None:
    """Raise KeptFileError if a path has something that must stay, and OSError if that can't be found out."""
    if not path_exists(path):
        return
    if path.is_dir():
        raise KeptFileError(errno.EISDIR, "it's a folder", str(path))
    if not path.is_file():
        raise KeptFileError(errno.EINVAL, "it isn't a regular file", str(path))
    if is_write_protected(path):
        raise KeptFileError(errno.EACCES, "it's write-protected", str(path))
    if why := replaceable(path):
        raise KeptFileError(errno.EEXIST, why, str(path))


def is_write_protected(path: Path) -> bool:
    """Return whether a file exists that this user may not write to.

    The system doesn't ask that before it gives the file's name to another one, and it lets root write to any file.
    """
    try:
        mode = path.stat().st_mode
    except OSError, ValueError:
        return False
    return stat.S_ISREG(mode) and (not mode & _WRITE_BITS or _denies_writing(path))


if sys.platform == "win32":
    from hvgui.exchange.files.foreign_locks import ACCESS_DENIED, error_of_opening_for_writing

    def _denies_writing(path: Path) -> bool:
        # `os.access` doesn't read access lists.
        return error_of_opening_for_writing(path) == ACCESS_DENIED

else:

    def _denies_writing(path: Path) -> bool:
        # It isn't opened, because closing it would drop the locks that SQLite has on it.
        return not os.access(path, os.W_OK, effective_ids=os.access in os.supports_effective_ids)
