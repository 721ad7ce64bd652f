"""Who may use a file: passes that on to the file's replacement, and keeps a new file from other users."""

import contextlib
import enum
import os
import shutil
import stat
import sys
from pathlib import Path

from hvgui.exchange.files import access_lists

_OWNER_ONLY = 0o600


class Privacy(enum.Enum):
    """Who may read a file that hvgui writes."""

    USUAL = enum.auto()
    """Whoever may read the user's other files there."""
    PRIVATE = enum.auto()
    """For data of a real cluster. A new file gets mode 600. On Windows, its folder decides, as teams share labs."""
    SECRET = enum.auto()
    """For the key with the real names. Only its owner may read it, whatever the file that it replaces allowed."""


def restrict(path: Path, privacy: Privacy) -> None:
    """Keep a file or a folder from other users, as far as its file system has permissions. Raises OSError."""
    if privacy is Privacy.USUAL:
        return
    if sys.platform != "win32":
        with contextlib.suppress(PermissionError):  # FAT has no modes.
            path.chmod(stat.S_IRWXU if path.is_dir() else _OWNER_ONLY)
    elif privacy is Privacy.SECRET:
        access_lists.allow_only_owner(path)


def create_empty(path: Path, privacy: Privacy) -> None:
    """Create an empty file that has its privacy from the start. Raises OSError, also if it exists."""
    path.touch(0o666 if privacy is Privacy.USUAL else _OWNER_ONLY, exist_ok=False)
    restrict(path, privacy)


def create_private(path: Path) -> None:
    """Create an empty file for the data of a real cluster, unless it exists. Raises OSError."""
    with contextlib.suppress(FileExistsError):
        create_empty(path, Privacy.PRIVATE)


def create_like(original: Path, copy: Path) -> None:
    """Create the empty file for a copy, which nobody may read who can't read the original. Raises OSError."""
    copy.touch(stat.S_IMODE(original.stat().st_mode) & 0o666 | _OWNER_ONLY)


def privacy_of(original: Path) -> Privacy:
    """Return the privacy for a file that is made from another one. Raises OSError."""
    return Privacy.USUAL if original.stat().st_mode & stat.S_IROTH else Privacy.PRIVATE


def is_public(path: Path) -> bool:
    """Return whether a file's mode lets every user read it. Windows has no modes."""
    with contextlib.suppress(OSError):
        return sys.platform != "win32" and bool(path.stat().st_mode & stat.S_IROTH)
    return False


def copy_permissions(source: Path, target: Path) -> None:
    """Give a file another's mode, access list, extended attributes and, if the user may, owner. Raises OSError."""
    if sys.platform == "win32":
        access_lists.copy_access_list(source, target)
    else:
        status = source.stat()
        # Only root can give a file away, but any member of a group can give it to that group.
        for owner in (-1, status.st_uid):
            with contextlib.suppress(OSError):
                os.chown(target, owner, status.st_gid)
        _drop_inherited_access_list(target)
        with contextlib.suppress(PermissionError):  # FAT has no modes.
            shutil.copystat(source, target)
            os.utime(target)  # Backup programs have to see that the file has changed.
            if target.stat().st_gid != status.st_gid:
                # The rights of the old group aren't meant for this one.
                rights_of_others = status.st_mode & stat.S_IRWXO
                target.chmod(stat.S_IMODE(status.st_mode) & ~stat.S_IRWXG | rights_of_others << 3)


def _drop_inherited_access_list(path: Path) -> None:
    if sys.platform == "linux":
        with contextlib.suppress(OSError):  # It has none.
            os.removexattr(path, "system.posix_acl_access")
