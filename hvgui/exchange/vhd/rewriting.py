"""Writes a disk again, with everything that an edit doesn't name: its metadata, its parent, and its lack of holes."""

import uuid
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import BinaryIO

from msgspec.structs import replace

from hvgui.exchange.files import sparse_files
from hvgui.exchange.files.permissions import privacy_of
from hvgui.exchange.vhd import vhdx_format
from hvgui.exchange.vhd.disks_in_use import while_unused
from hvgui.exchange.vhd.errors import VhdError
from hvgui.exchange.vhd.image import Image, VhdImage, VhdxImage, open_without_parents
from hvgui.exchange.vhd.old_files import refuse_hard_links
from hvgui.exchange.vhd.vhd_format import VhdType, locator_contents
from hvgui.exchange.vhd.writing import (
    Allocation,
    FixedWriter,
    VhdxWriter,
    Writer,
    check_room_for_fixed,
    new_file,
    sparse_writer,
    vhdx_locator,
    with_parent,
)


@contextmanager
def replacement_of(path: Path, keep_as: Path | None = None, *, merged: Path | None = None) -> Iterator[BinaryIO]:
    """Provide the file that will replace a disk. Windows needs the disk closed by the end. Raises VhdError.

    No other program may use the disk until then, or the child that is `merged` into it.
    """
    replaceable = while_unused(path) if merged is None else while_unused(path, merged)
    with open_without_parents(path) as image:
        allocation = _allocation_of(image)
    with new_file(path, privacy_of(path), replaceable, keep_as=keep_as, allocation=allocation) as file:
        refuse_hard_links(path)
        yield file


def _allocation_of(image: Image) -> Allocation:
    if not sparse_files.is_sparse(image.path):
        return Allocation.FULL
    return Allocation.SPARSE if image.kind is VhdType.FIXED else Allocation.USUAL


def same_disk_writer(
    file: BinaryIO,
    image: Image,
    *,
    size_bytes: int | None = None,
    merged: Image | None = None,
    new_parent: Image | None = None,
) -> Writer:
    """Start rewriting a disk into an empty file. Raises VhdError.

    Children know their parent by an ID. With `size_bytes`, the disk gets a new one. With the child that is `merged`
    into it, it gets that child's, so that the disks above fit, and those beside the child fail visibly.
    """
    content = merged or image
    content_id = content.content_id if size_bytes is None else uuid.uuid4()
    size_bytes = size_bytes or content.size_bytes
    if isinstance(image, VhdxImage) and isinstance(content, VhdxImage):
        writer = _vhdx_writer(file, image, content, size_bytes, content_id, new_parent)
    elif isinstance(image, VhdImage) and isinstance(content, VhdImage):
        writer = _vhd_writer(file, image, size_bytes, content_id, new_parent)
    else:
        raise VhdError(f"{content.path.name} and its parent have different formats. Convert it to a new file instead")
    if image.kind is VhdType.FIXED:
        check_room_for_fixed(image.path, size_bytes, _allocation_of(image))
    return writer


def _vhd_writer(
    file: BinaryIO, image: VhdImage, size_bytes: int, content_id: uuid.UUID, new_parent: Image | None
) -> Writer:
    footer = replace(image.footer.resized(size_bytes), unique_id=content_id)
    if image.header is None:
        return FixedWriter(file, footer)
    if new_parent is None:
        return sparse_writer(file, footer, image.header, image.locator_contents())
    header = with_parent(image.header, new_parent)
    return sparse_writer(file, footer, header, locator_contents(image.path, new_parent.path))


def _vhdx_writer(
    file: BinaryIO,
    image: VhdxImage,
    content: VhdxImage,
    size_bytes: int,
    content_id: uuid.UUID,
    new_parent: Image | None,
) -> Writer:
    for disk in (image, content):
        if not disk.was_closed:
            text = "wasn't closed because a VM is using it or its host lost power. Convert it to a new file instead"
            raise VhdError(f"{disk.path.name} {text}")
    vhdx_format.check_vhdx_size(size_bytes, content.sector_bytes)
    of_file = image.parameters
    # A merge gives the parent the child's metadata of the virtual disk (MS-VHDX 2.6.1.2).
    items = {(item.identity, item.flags): item for item in of_file.other_items}
    items |= {(item.identity, item.flags): item for item in content.parameters.other_items if item.is_of_virtual_disk}
    parameters = replace(
        of_file,
        size_bytes=size_bytes,
        disk_id=content.parameters.disk_id,
        physical_sector_bytes=content.parameters.physical_sector_bytes,
        other_items=tuple(items.values()),
        locator=of_file.locator if new_parent is None else vhdx_locator(image.path, new_parent),
    )
    return VhdxWriter(file, parameters, content_id, image.creator, image.other_regions())
