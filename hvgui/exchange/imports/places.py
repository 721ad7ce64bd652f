"""Where a named file lies within the folder of an import: never outside of it, whatever the name says."""

from __future__ import annotations

import os
from pathlib import Path, PurePosixPath

from hvgui.cluster.one_line import one_line
from hvgui.exchange.export.plan import DISKS, MACHINES, SNAPSHOTS

MOST_ENTRIES = 20_000
"""Maximum entries read per folder. The rest are ignored."""
_FOLDERS = (DISKS, SNAPSHOTS, MACHINES, "")


class OutsideError(Exception):
    """Raised for a file outside the folder. The message is a sentence fragment."""


def within(folder: Path, path: Path) -> Path | None:
    """Return the path if it is a regular file in the folder, otherwise None. Raises OutsideError."""
    try:
        real, root = path.resolve(), folder.resolve()
        if not real.is_relative_to(root):
            raise OutsideError("it is a link to a location outside the folder")
        return path if real.is_file() else None
    except (OSError, RuntimeError, ValueError):
        return None


class Folder:
    """The folder of an import. Its contents are listed only once."""

    def __init__(self, root: Path) -> None:
        self.root = root
        self._listed: dict[str, dict[str, Path]] = {}

    def located(self, text: str) -> Path | None:
        """Resolve a path that Hyper-V or hvgui wrote.

        The path is followed if it stays inside the folder; otherwise the file is looked up by name in the export's
        folders. Returns None if it is missing. Raises OutsideError.
        """
        parts = PurePosixPath(text.replace("\\", "/")).parts
        if not parts or "\0" in text:
            return None
        if _stays(parts):
            found = within(self.root, self.root.joinpath(*parts))
            if found is not None:
                return found
        name = parts[-1]
        if name in ("..", ".", "/") or ":" in name:
            return None
        places = (self._names(one).get(name.lower()) for one in _FOLDERS)
        files = (within(self.root, place) for place in places if place is not None)
        return next((file for file in files if file is not None), None)

    def _names(self, inner: str) -> dict[str, Path]:
        """Return files by lowercase name, because Windows treats `Disk.VHD` and `disk.vhd` as the same."""
        if inner not in self._listed:
            self._listed[inner] = {entry.name.lower(): entry for entry in entries(self.root / inner)}
        return self._listed[inner]


def _stays(parts: tuple[str, ...]) -> bool:
    return not parts[0].startswith("/") and not any(part == ".." or ":" in part for part in parts)


def entries(folder: Path) -> list[Path]:
    """Return the names and paths of a folder's contents, up to a maximum. It is empty if it can't be read."""
    found = []
    try:
        with os.scandir(folder) as scanned:
            for entry in scanned:
                found.append(folder / entry.name)
                if len(found) >= MOST_ENTRIES:
                    break
    except (OSError, ValueError):
        return []
    return sorted(found)


def last_part(text: str) -> str:
    """Return the file name in a path, shortened for use in a sentence."""
    return one_line(text.replace("\\", "/").rstrip("/").rsplit("/", 1)[-1])[:200] or "?"
