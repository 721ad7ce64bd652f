"""What can be said of a virtual hard disk at a glance."""

from __future__ import annotations

from datetime import UTC, datetime
from pathlib import Path

import msgspec

from hvgui.cluster.one_line import one_line
from hvgui.exchange.vhd import layout
from hvgui.exchange.vhd.any_image import Image
from hvgui.exchange.vhd.errors import VhdError
from hvgui.exchange.vhd.image import open_alone, open_image
from hvgui.exchange.vhd.layout import VhdType
from hvgui.exchange.vhd.vhd_image import VhdImage
from hvgui.exchange.vhd.vhdx_image import VhdxImage


class DiskDescription(msgspec.Struct, frozen=True):
    """A disk's properties and its parent files, nearest first."""

    path: str
    kind: str
    """`fixed`, `dynamic` or `differencing`."""
    size_bytes: int
    file_bytes: int
    unique_id: str
    cylinders: int
    """0 for a VHDX, which has no geometry."""
    heads: int
    sectors: int
    created: str
    """In UTC. Empty for a VHDX, which doesn't store it."""
    creator: str
    blocks: int | None
    """A fixed disk has no blocks."""
    allocated: int
    block_bytes: int | None
    parents: tuple[str, ...]
    missing_parent: str
    """Why the parent chain can't be followed. Empty if it can, or if there is no parent."""
    format: str = "VHD"
    """`VHD` or `VHDX`."""
    sector_bytes: int = 512
    is_open: bool = False
    """A VHDX whose log has entries: it is in use, or its host lost power. The entries are read but not changed."""


def describe(path: Path) -> DiskDescription:
    """Describe a disk file. A missing parent is reported in the result; other damage raises VhdError."""
    missing = ""
    with open_alone(path) as image:
        differencing = image.kind is VhdType.DIFFERENCING
        parents: tuple[str, ...] = ()
        if differencing:
            try:
                with open_image(path) as whole:
                    parents = tuple(str(one.path) for one in whole.chain[1:])
            except VhdError as error:
                missing = str(error)
        return _described(image, parents, missing)


def _described(image: Image, parents: tuple[str, ...], missing: str) -> DiskDescription:
    created, creator, geometry = "", "", (0, 0, 0)
    if isinstance(image, VhdImage):
        footer = image.footer
        moment = datetime.fromtimestamp(footer.created_seconds + layout.EPOCH_SECONDS, UTC)
        created = moment.strftime("%Y-%m-%d %H:%M:%S")
        creator = footer.creator.decode("ascii", errors="replace").strip()
        geometry = layout.geometry(footer.size_bytes)
    elif isinstance(image, VhdxImage):
        creator = one_line(image.creator)[:100]
    has_blocks = image.kind is not VhdType.FIXED
    return DiskDescription(
        path=str(image.path),
        kind=image.kind.name.lower(),
        size_bytes=image.size_bytes,
        file_bytes=image.file_bytes,
        unique_id=str(image.unique_id),
        cylinders=geometry[0],
        heads=geometry[1],
        sectors=geometry[2],
        created=created,
        creator=creator,
        blocks=image.blocks if has_blocks else None,
        allocated=image.allocated_blocks(),
        block_bytes=image.block_bytes if has_blocks else None,
        parents=parents,
        missing_parent=missing,
        format=image.format,
        sector_bytes=image.sector_bytes,
        is_open=isinstance(image, VhdxImage) and not image.was_closed,
    )
