"""Recognizes network drives, on which SQLite's write-ahead log doesn't work."""

from __future__ import annotations

import re
import subprocess
import sys
from pathlib import Path, PurePosixPath, PureWindowsPath

_REMOTE = re.compile(
    r"nfs\d?|cifs|smb\w*|afpfs|webdav|ncpfs|afs|9p|ceph|glusterfs|lustre|fuse\.(sshfs|rclone|gvfsd-fuse|davfs\d?|s3fs)"
)
"""File system types whose files are on another computer."""
_MOUNTS = Path("/proc/self/mountinfo")
_DRIVE_REMOTE = 4
"""What Windows' GetDriveTypeW calls a network drive."""


def is_on_network(path: Path) -> bool:
    """Return whether a file is on a network drive, as far as the system can tell."""
    if sys.platform == "win32":
        import ctypes  # noqa: PLC0415  of no use elsewhere

        windows_path = PureWindowsPath(path)
        if is_share(windows_path):
            return True
        drive_type: int = ctypes.windll.kernel32.GetDriveTypeW(ctypes.c_wchar_p(f"{windows_path.drive}\\"))
        return drive_type == _DRIVE_REMOTE
    else:  # noqa: RET505  mypy skips the other system's code only in a branch
        return _is_on_mounted_share(path)


def _is_on_mounted_share(path: Path) -> bool:
    try:
        folder = PurePosixPath(path.parent.resolve())
        if sys.platform == "darwin":
            kinds = _kinds_on_macos()
        else:
            kinds = kinds_in_mountinfo(_MOUNTS.read_text("utf-8", errors="surrogateescape"))
        return is_remote(kinds, folder)
    except (OSError, RuntimeError):  # a system without it, or a symlink loop
        return False


def is_share(path: PureWindowsPath) -> bool:
    r"""Return whether a Windows path is on a server: `\\server\share\lab`, or `\\?\UNC\server\share\lab`."""
    drive = path.drive.upper()
    if drive.startswith(("\\\\?\\", "\\\\.\\")):
        return drive[4:].startswith("UNC\\")
    return drive.startswith("\\\\")


def kinds_in_mountinfo(text: str) -> dict[PurePosixPath, str]:
    """Return the type of file system for each mount folder, from Linux' `/proc/self/mountinfo`."""
    found: dict[PurePosixPath, str] = {}
    for line in text.splitlines():
        before, _, after = line.partition(" - ")
        cells, kind = before.split(" "), after.split(" ")[0]
        if len(cells) > 4:
            folder = re.sub(r"\\([0-7]{3})", lambda code: chr(int(code[1], 8)), cells[4])
            found[PurePosixPath(folder)] = kind
    return found


def kinds_in_mount_list(text: str) -> dict[PurePosixPath, str]:
    """Return the type of file system for each mount folder, from the output of `mount` on macOS."""
    rows = re.findall(r"^.+? on (/.*) \((\w+)[,)]", text, re.MULTILINE)
    return {PurePosixPath(folder): kind for folder, kind in rows}


def is_remote(kinds: dict[PurePosixPath, str], folder: PurePosixPath) -> bool:
    """Return whether a folder is on a network file system."""
    mounted = next((one for one in (folder, *folder.parents) if one in kinds), None)
    return mounted is not None and _REMOTE.fullmatch(kinds[mounted].lower()) is not None


def _kinds_on_macos() -> dict[PurePosixPath, str]:
    try:
        printed = subprocess.run(["/sbin/mount"], capture_output=True, text=True, timeout=2.0, check=False).stdout
    except (OSError, subprocess.SubprocessError):
        return {}
    return kinds_in_mount_list(printed)
