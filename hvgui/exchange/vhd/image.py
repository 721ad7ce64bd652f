"""Opening a virtual hard disk with all parents of a differencing one, whether VHD or VHDX."""

from __future__ import annotations

import os
from pathlib import Path
from typing import BinaryIO

from hvgui.exchange.vhd import layout, vhdx_layout
from hvgui.exchange.vhd.any_image import Image
from hvgui.exchange.vhd.errors import VhdError
from hvgui.exchange.vhd.layout import Footer, VhdType
from hvgui.exchange.vhd.parents import candidates, last_part
from hvgui.exchange.vhd.vhd_image import VhdImage
from hvgui.exchange.vhd.vhdx_image import VhdxImage

DEEPEST = 64
"""No real chain is longer than this: Hyper-V allows 50 snapshots."""
MOST_TABLE_BYTES = 512 * 1024 * 1024
"""Maximum memory for the block tables of a chain. 64 disks of 2,040 GB need half of it."""


def open_image(path: Path, *, within: Path | None = None) -> Image:
    """Open a disk with all its parents. With `within`, nothing outside that folder is opened.

    Raises VhdError, which names the file, if it isn't a VHD or VHDX or is damaged, if a parent is missing or is a
    different disk, or if the chain has a cycle.
    """
    return _opened(path, within, (), MOST_TABLE_BYTES)


def open_alone(path: Path) -> Image:
    """Open a disk without its parents. A differencing disk then contains only its own changes."""
    file = _file(path, _allowed(path, None))
    try:
        return _image(path, file)
    except VhdError as error:
        file.close()
        raise _named(path, error) from None
    except BaseException:
        file.close()
        raise


def is_vhdx(file: BinaryIO) -> bool:
    """Return whether a file begins like a VHDX file."""
    file.seek(0)
    return file.read(len(vhdx_layout.SIGNATURE)) == vhdx_layout.SIGNATURE


def read_footer(file: BinaryIO) -> Footer:
    """Return the footer at the end of a VHD. Raises VhdError if it is missing or damaged."""
    size = os.fstat(file.fileno()).st_size
    if size < layout.FOOTER_BYTES:
        raise VhdError(f"it has only {size} bytes, which is too small for a VHD")
    file.seek(size - layout.FOOTER_BYTES)
    raw = file.read(layout.FOOTER_BYTES)
    footer = layout.decode_footer(raw)
    if not layout.is_footer_intact(raw):
        raise VhdError("the checksum of its footer doesn't match")
    layout.check_size(footer.size_bytes)
    if footer.kind is VhdType.FIXED and size < footer.size_bytes + layout.FOOTER_BYTES:
        raise VhdError(f"it is truncated: its disk has {footer.size_bytes:,} bytes")
    return footer


def _image(path: Path, file: BinaryIO) -> Image:
    return VhdxImage(path, file) if is_vhdx(file) else VhdImage(path, file, read_footer(file))


def _opened(path: Path, within: Path | None, children: tuple[Path, ...], table_bytes: int) -> Image:
    real = _allowed(path, within)
    if real in children:
        raise VhdError(f"{path.name} is its own ancestor in its disk chain")
    if len(children) >= DEEPEST:
        raise VhdError(f"{children[0].name} has more than {DEEPEST} ancestors")
    file = _file(path, real)
    try:
        image = _image(path, file)
        left = table_bytes - image.table_bytes
        if left < 0:
            raise VhdError("the block tables of its disk chain are too large")
        if image.kind is VhdType.DIFFERENCING:
            image.parent = _parent(image, within, (*children, real), left)
    except VhdError as error:
        file.close()
        raise _named(path, error) from None
    except BaseException:
        file.close()
        raise
    return image


def _file(path: Path, real: Path) -> BinaryIO:
    if not real.is_file():
        raise VhdError(f"{path} doesn't exist")
    try:
        return real.open("rb")
    except OSError as error:
        raise VhdError(f"{path} can't be read: {(error.strerror or str(error)).lower()}") from None


def _named(path: Path, error: VhdError) -> VhdError:
    text = str(error)
    return error if path.name in text else VhdError(f"{path.name} can't be used: {text}")


def _allowed(path: Path, within: Path | None) -> Path:
    try:
        real = path.resolve()
    except (OSError, RuntimeError, ValueError):
        raise VhdError(f"{path.name} is a link that can't be resolved") from None
    if within is not None and not real.is_relative_to(within.resolve()):
        raise VhdError(f"{path.name} is outside {within}")
    return real


def _parent(child: Image, within: Path | None, children: tuple[Path, ...], table_bytes: int) -> Image:
    seen: list[Path] = []
    outside: VhdError | None = None
    other: Path | None = None
    for path in candidates(child.path, child.parent_paths(), child.parent_name, within):
        seen.append(path)
        if _is_missing(path):
            continue
        try:
            _allowed(path, within)
        except VhdError as error:  # a matching file in the folder may come later
            outside = outside or error
            continue
        parent = _opened(path, within, children, table_bytes)
        if parent.content_id in child.parent_ids:
            return parent
        parent.close()
        other = path
    if other is not None:
        raise VhdError(_another(child, other))
    if outside is not None:
        raise outside
    looked = f" (looked for {', '.join(str(path) for path in seen[:3])})" if seen else ""
    raise VhdError(f"its parent {last_part(child.parent_name or 'disk')} is missing{looked}")


def _another(child: Image, other: Path) -> str:
    wanted = child.parent_ids[0] if child.parent_ids else "that it names"
    return f"its parent must be the disk {wanted}, but {other.name} is another disk or was changed since"


def _is_missing(path: Path) -> bool:
    try:
        return not path.resolve().is_file()
    except (OSError, RuntimeError, ValueError):
        return True
