r"""Takes Windows paths apart, on every system, with or without the prefix for long paths.

`\\?\C:\VMs` is `C:\VMs`, and `\\?\UNC\server\share` is `\\server\share`. Records keep a path as it was read, because
scripts compare it with what Hyper-V reports. Whatever decides on a path asks this module.
"""

import ntpath
import re
from functools import lru_cache
from pathlib import PureWindowsPath

_LONG_PREFIX = re.compile(r"^\\\\[?.]\\(?:(?P<share>UNC\\)|(?=[a-z]:))", re.IGNORECASE)
_ADMINISTRATIVE_SHARE = re.compile(r"^\\\\[^\\]+\\([a-z])\$(?=\\ClusterStorage\\)", re.IGNORECASE)
_SHARE = re.compile(r"\\\\[^\\]+\\[^\\]+")
_DEVICE_STARTS = ("\\\\?\\", "\\\\.\\")
_VOLUME_ID_START = "\\\\?\\volume{"
_SHARED_FOLDER = "clusterstorage"
_CACHED_PATHS = 32_768
"""Rules ask about the same disks again and again, and a large cluster has about this many."""


def plain_path(path: str) -> str:
    """Return a path with backslashes and without the long prefix. A volume's ID keeps it, as it has no other form."""
    return _LONG_PREFIX.sub(lambda prefix: "\\\\" if prefix["share"] else "", path.replace("/", "\\"))


def usual_path(path: str) -> str:
    """Return the `plain_path`, and a Cluster Shared Volume without the detour through a node's administrative share."""
    return _ADMINISTRATIVE_SHARE.sub(r"\1:", plain_path(path))


@lru_cache(_CACHED_PATHS)
def comparable_path(path: str) -> str:
    """Return one spelling for all paths that Windows takes for the same."""
    return usual_path(ntpath.normpath(plain_path(path))).lower() if path else ""


@lru_cache(_CACHED_PATHS)
def path_parts(path: str) -> tuple[str, ...]:
    r"""Return the drive, share or volume ID of a path, and then its names: `("C:", "VMs", "a.vhdx")`."""
    drive = _drive_of(path)
    rest = PureWindowsPath(plain_path(path).removeprefix(drive).lstrip("\\"))
    return (drive, *rest.parts)


@lru_cache(_CACHED_PATHS)
def file_name_of(path: str) -> str:
    """Return the last name in a path. A drive or a share alone has none."""
    return PureWindowsPath(plain_path(path)).name


@lru_cache(_CACHED_PATHS)
def parent_folder(path: str) -> str:
    """Return the folder around a file or folder, with its prefix, and without a last backslash. A name has none."""
    parent = PureWindowsPath(path).parent
    return str(parent).rstrip("\\") if parent.parts else ""


def is_below(path: str, folder: str) -> bool:
    """Return whether a path is in a folder, at any depth."""
    return comparable_path(path).startswith(comparable_path(folder).rstrip("\\") + "\\")


def share_of(path: str) -> str:
    r"""Return the `\\server\share` of a path. Empty: it isn't on a file share."""
    drive = _drive_of(path)
    return drive if _SHARE.fullmatch(drive) and not drive.startswith(_DEVICE_STARTS) else ""


def is_on_share(path: str) -> bool:
    """Return whether a path is on a file share."""
    return bool(share_of(path))


def server_of(path: str) -> str:
    """Return the server in a path, in `casefold` form. Empty: it names none."""
    plain = plain_path(path)
    if not plain.startswith("\\\\") or plain.startswith(_DEVICE_STARTS):
        return ""
    return PureWindowsPath(plain.lstrip("\\") or "\\").parts[0].strip("\\").casefold()


def volume_id_of(path: str) -> str:
    r"""Return the `\\?\volume{...}` with which a path begins, in lowercase. Empty: it begins with something else."""
    drive = _drive_of(path).lower()
    return drive if drive.startswith(_VOLUME_ID_START) else ""


def shared_volume_folder(path: str) -> str:
    r"""Return `Volume1` for `C:\ClusterStorage\Volume1` and all in it. Empty: it's on no Cluster Shared Volume."""
    drive, *names = path_parts(usual_path(path))
    is_shared = len(names) > 1 and names[0].lower() == _SHARED_FOLDER and not drive.startswith("\\\\")
    return names[1] if is_shared else ""


def _drive_of(path: str) -> str:
    return ntpath.splitdrive(plain_path(path))[0]
