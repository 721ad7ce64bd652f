"""A lab file that was given up because its disk was full, and the decision when to write it again."""

import shutil
from pathlib import Path

from hvgui.cluster.values.units import MIB
from hvgui.lab.file.connection import log_paths

LOOK_SECONDS = 5.0
"""How often the free space is looked at."""
RETRY_SECONDS = 60.0
"""The wait after a write that has failed although the disk shows room, as it does under a quota."""
SPARE_BYTES = 16 * MIB
"""Room beyond the lab's size, without which the next writes would fill the disk again."""

_Stamp = tuple[int, int, int]


class AbandonedFile:
    """Remembers the file as it was left, so that nothing is written over another program's changes."""

    def __init__(self, path: Path, now: float) -> None:
        """The file must be closed already."""
        self.path = path
        self.next_look_at = now + LOOK_SECONDS
        self._stamps = _stamps_of(path)

    def can_take(self, lab_bytes: int) -> bool:
        """Return whether the file is as it was left, and its disk has room for a whole new copy beside it."""
        try:
            has_room = shutil.disk_usage(self.path.parent).free >= lab_bytes + SPARE_BYTES
        except OSError:
            return False
        return has_room and self.path in self._stamps and _stamps_of(self.path) == self._stamps


def _stamps_of(path: Path) -> dict[Path, _Stamp]:
    """Return what any write changes, for a lab and those of its logs that exist."""
    stamps = {}
    for file in (path, *log_paths(path)):
        # A program that only reads the lab writes to this index too.
        if file.name.endswith("-shm"):
            continue
        try:
            status = file.stat()
        except OSError:
            continue
        stamps[file] = (status.st_ino, status.st_size, status.st_mtime_ns)
    return stamps
