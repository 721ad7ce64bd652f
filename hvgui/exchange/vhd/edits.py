"""Edit Disk, as in Hyper-V Manager: convert, compact, expand, merge and reconnect.

Each operation writes a new file that replaces the old one at the end, so an interruption leaves the disks unchanged.
Where the content changes, the old file is kept for children that can't be found.
"""

from pathlib import Path

import msgspec
import numpy as np

from hvgui.exchange.vhd.disks_in_use import refuse_if_locked
from hvgui.exchange.vhd.errors import VhdError
from hvgui.exchange.vhd.image import Image, open_image, open_without_parents
from hvgui.exchange.vhd.old_files import name_for_old_file
from hvgui.exchange.vhd.rewriting import replacement_of, same_disk_writer
from hvgui.exchange.vhd.vhd_format import SECTOR_BYTES, VhdType
from hvgui.exchange.vhd.writing import Watch, Writer, ignore_progress, write_new_disk

_GRAIN = 128 * SECTOR_BYTES
"""Zeros are detected in chunks of this size."""


class Merged(msgspec.Struct, frozen=True):
    """The result of a merge."""

    path: Path
    kept: Path | None
    """The old file of the disk that was replaced. None: the merged disk is a new file."""


def convert(
    source: Path, target: Path, kind: VhdType, *, watch: Watch = ignore_progress, overwrite: bool = False
) -> Path | None:
    """Write a fixed or dynamic disk with the full content of the source, including its parents.

    The new file's extension decides between VHD and VHDX. Returns where a disk that it replaces was kept.
    """
    if kind is VhdType.DIFFERENCING:
        raise VhdError("a disk can only be converted to a fixed or a dynamic disk")
    refuse_if_locked(source)
    with open_image(source) as image:
        _refuse_target_in_chain(image, target)
        return write_new_disk(
            target,
            kind,
            image.size_bytes,
            source=image,
            fill=lambda writer: _copy_data(image, writer, watch),
            overwrite=overwrite,
        )


def compact(path: Path, *, watch: Watch = ignore_progress) -> int:
    """Remove all-zero blocks from a dynamic disk, or empty blocks from a differencing disk.

    Returns the number of bytes saved.
    """
    with replacement_of(path) as file, open_image(path) as image:
        if image.kind is VhdType.FIXED:
            raise VhdError(f"can't compact {path.name} because it is a fixed disk")
        before = image.file_bytes
        writer = same_disk_writer(file, image)
        if image.parent is None:
            _copy_data(image, writer, watch)
        else:
            _copy_own_sectors(image, writer, watch)
        writer.finish()
    return before - path.stat().st_size


def expand(path: Path, size_bytes: int, *, watch: Watch = ignore_progress) -> Path:
    """Enlarge a fixed or dynamic disk. Returns where its old file was kept."""
    with open_image(path) as image:
        if image.kind is VhdType.DIFFERENCING:
            raise VhdError(f"can't expand {path.name} because a differencing disk has the size of its parent")
        if size_bytes <= image.size_bytes:
            raise VhdError(
                f"can't expand {path.name}: it already has {image.size_bytes:,} bytes, and the new size must be larger"
            )
    kept = name_for_old_file(path, "expand")
    with replacement_of(path, kept) as file, open_image(path) as image:
        writer = same_disk_writer(file, image, size_bytes=size_bytes)
        _copy_data(image, writer, watch)
        writer.finish()
    return kept


def merge(path: Path, target: Path | None = None, *, watch: Watch = ignore_progress, overwrite: bool = False) -> Merged:
    """Merge a differencing disk with its parents, into a new dynamic disk or, if `target` is None, into its parent.

    The differencing disk stays as it is.
    """
    with open_image(path) as image:
        if image.parent is None:
            raise VhdError(f"can't merge {path.name} because it isn't a differencing disk")
        if target is None and image.size_bytes < image.parent.size_bytes:
            raise VhdError(f"can't merge {path.name} into its parent, which is larger. Merge it into a new disk")
        parent_path = image.parent.path
    if target is not None:
        return Merged(target, convert(path, target, VhdType.DYNAMIC, watch=watch, overwrite=overwrite))
    kept = name_for_old_file(parent_path, "merge")
    with replacement_of(parent_path, kept, merged=path) as file, open_image(path) as image:
        parent = image.chain[1]
        writer = same_disk_writer(file, parent, merged=image)
        if parent.parent is not None:
            _copy_own_sectors(parent, writer, ignore_progress)
            _copy_own_sectors(image, writer, watch)
        else:
            _copy_data(image, writer, watch)
        writer.finish()
    return Merged(parent_path, kept)


def reconnect(path: Path, parent: Path) -> None:
    """Reconnect a differencing disk to a parent that has moved, or into which its parent was merged.

    Raises VhdError if that is a different disk.
    """
    with replacement_of(path) as file, open_without_parents(path) as child, open_image(parent) as image:
        if child.kind is not VhdType.DIFFERENCING:
            raise VhdError(f"can't reconnect {path.name} because it isn't a differencing disk")
        if image.content_id not in child.parent_ids:
            raise VhdError(f"{parent.name} isn't the parent of {path.name}")
        if image.size_bytes > child.size_bytes:
            raise VhdError(f"{parent.name} and {path.name} have different sizes")
        if path.resolve() in {link.path.resolve() for link in image.chain}:
            raise VhdError(f"can't reconnect {path.name} to {parent.name} because the disk chain would become circular")
        writer = same_disk_writer(file, child, new_parent=image)
        _copy_own_sectors(child, writer, ignore_progress)
        writer.finish()


def _refuse_target_in_chain(image: Image, target: Path) -> None:
    if target.resolve() in {link.path.resolve() for link in image.chain}:
        raise VhdError(f"{target.name} belongs to the disk chain of the source. Select another file name")


def _copy_data(image: Image, writer: Writer, watch: Watch) -> None:
    """Copy all nonzero data that the guest sees."""
    for offset, length in image.data_ranges():
        watch(offset, image.size_bytes)
        data = image.read(offset, length)
        for start, end in _nonzero_ranges(data):
            writer.write(offset + start, data[start:end])
    watch(image.size_bytes, image.size_bytes)


def _nonzero_ranges(data: bytes) -> list[tuple[int, int]]:
    """Return the ranges of a chunk that contain nonzero data, in steps of `_GRAIN`."""
    view = np.frombuffer(data, dtype=np.uint8)
    starts = np.arange(0, len(view), _GRAIN)
    full = np.add.reduceat(view != 0, starts) > 0
    ranges: list[tuple[int, int]] = []
    for start in starts[full].tolist():
        end = min(start + _GRAIN, len(view))
        if ranges and ranges[-1][1] == start:
            ranges[-1] = (ranges[-1][0], end)
        else:
            ranges.append((start, end))
    return ranges


def _copy_own_sectors(image: Image, writer: Writer, watch: Watch) -> None:
    """Copy the sectors that the image stores itself. Zeros are included, because they hide the parent's data."""
    for offset, length in image.own_ranges():
        watch(offset, image.size_bytes)
        writer.write(offset, image.read(offset, length))
    watch(image.size_bytes, image.size_bytes)
