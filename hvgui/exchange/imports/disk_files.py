"""The real files of disks: what they are, what they build on, what is wrong with them."""

from __future__ import annotations

from pathlib import Path

import msgspec

from hvgui.cluster.one_line import one_line
from hvgui.cluster.storage import DiskKind
from hvgui.exchange.vhd.checking import check_file
from hvgui.exchange.vhd.errors import VhdError
from hvgui.exchange.vhd.image import open_image
from hvgui.exchange.vhd.layout import VhdType

KINDS = {VhdType.FIXED: DiskKind.FIXED, VhdType.DYNAMIC: DiskKind.DYNAMIC, VhdType.DIFFERENCING: DiskKind.DIFFERENCING}
MOST_TABLE_BYTES = 16 * 1024**3
"""Maximum total size of the block tables read in one import: enough for 50 snapshots of three 2,040 GB disks."""
_MOST_NAMED = 3


class OtherFormatError(VhdError):
    """Raised for a disk of another product, which can be valid but isn't supported."""


class RealDisk(msgspec.Struct, frozen=True):
    """A VHD or VHDX file as it was found."""

    path: Path
    kind: DiskKind
    size_bytes: int
    file_bytes: int
    unique_id: str
    parents: tuple[Path, ...] = ()
    """Real paths, nearest parent first."""
    all_bytes: int = 0
    """Total size of its file and its parents' files."""


class DiskReader:
    """Reads the disks of one import. Each file is read once, and none outside the folder."""

    def __init__(self, folder: Path) -> None:
        self._folder = folder
        self._damages: dict[Path, tuple[str, ...]] = {}
        self._table_bytes = 0

    def look_at(self, path: Path) -> RealDisk:
        """Read a disk and its parents. Raises VhdError if it isn't a VHD, is damaged or has a missing parent."""
        _known_format(path)
        with open_image(path, within=self._folder) as image:
            chain = image.chain
            self._table_bytes += sum(one.table_bytes for one in chain)
            if self._table_bytes > MOST_TABLE_BYTES:
                raise VhdError(f"the disk chains of {one_line(path.name)} and the disks before it are too long to read")
            found = RealDisk(
                path=path,
                kind=KINDS[image.kind],
                size_bytes=image.size_bytes,
                file_bytes=image.file_bytes,
                unique_id=str(image.unique_id),
                parents=tuple(one.path.resolve() for one in chain[1:]),
                all_bytes=sum(one.file_bytes for one in chain),
            )
            sizes = {one.size_bytes for one in chain}
        if len(sizes) > 1:
            raise VhdError(f"{one_line(path.name)} and its parent disk have different sizes")
        for one in (path.resolve(), *found.parents):
            self._refuse_damaged(one)
        return found

    def _refuse_damaged(self, path: Path) -> None:
        if path not in self._damages:
            self._damages[path] = tuple(one_line(str(damage))[:200] for damage in check_file(path))
        damages = self._damages[path]
        if damages:
            named = "; ".join(damages[:_MOST_NAMED])
            more = f"; and {len(damages) - _MOST_NAMED} more" if len(damages) > _MOST_NAMED else ""
            raise VhdError(f"{one_line(path.name)} is damaged: {named}{more}")


def _known_format(path: Path) -> None:
    try:
        with path.open("rb") as file:
            head = file.read(8)
    except OSError as error:
        raise VhdError(f"{path.name} can't be read: {(error.strerror or str(error)).lower()}") from None
    for begin, name in ((b"KDMV", "a VMDK"), (b"# Disk D", "a VMDK"), (b"QFI\xfb", "a QCOW2")):
        if head.startswith(begin):
            raise OtherFormatError(f"{one_line(path.name)} is {name} file, but only VHD and VHDX files are supported")
