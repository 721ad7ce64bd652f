"""Writes stills and animations as PNG files with a palette, which halves the size of pictures of text."""

from collections.abc import Sequence
from itertools import pairwise
from pathlib import Path

import numpy as np
from PIL import Image
from PIL.PngImagePlugin import Blend
from PySide6.QtGui import QImage

_UNCHANGED = 255
"""The transparent entry of the palette, for pixels that are the same as in the previous frame."""
_MOST_FREQUENT = 96
_ROUGH = 0xE0E0E0


def write_png(path: Path, still: QImage, frames: Sequence[tuple[QImage, float]] = ()) -> None:
    """Write a picture. Browsers play the frames instead, each for its seconds."""
    images = [still, *(image for image, _ in frames)]
    palette = _palette([_pixels(image) for image in images[:: max(1, len(images) // 8)]])
    first, *later = (_nearest(_pixels(image), palette) for image in images)
    picture = _with_palette(first, palette)
    if not frames:
        picture.save(path, "PNG", optimize=True)
        return
    # Frames that only have their changes take a third of the space.
    changes = (np.where(now == before, _UNCHANGED, now) for before, now in pairwise(later))
    overlays = [_with_palette(pixels, palette) for pixels in (later[0], *changes)]
    for overlay in overlays:
        overlay.info["transparency"] = _UNCHANGED
    picture.save(
        path,
        "PNG",
        save_all=True,
        default_image=True,
        append_images=overlays,
        duration=[round(1000 * seconds) for _, seconds in frames],
        transparency=_UNCHANGED,
        blend=Blend.OP_OVER,
        optimize=True,
    )


def _with_palette(pixels: np.ndarray, palette: np.ndarray) -> Image.Image:
    picture = Image.fromarray(pixels)
    picture.putpalette(_channels(palette).astype(np.uint8).tobytes().ljust(3 * 256, b"\0"))
    return picture


def _pixels(image: QImage) -> np.ndarray:
    plain = image.convertToFormat(QImage.Format.Format_RGB32)
    return np.frombuffer(plain.constBits(), np.uint32).reshape(plain.height(), plain.width()) & 0xFFFFFF


def _channels(colors: np.ndarray) -> np.ndarray:
    return np.stack([colors >> 16, colors >> 8 & 255, colors & 255], axis=1).astype(np.int32)


def _palette(pictures: list[np.ndarray]) -> np.ndarray:
    distinct, counts = np.unique(np.concatenate(pictures), return_counts=True)
    colors = distinct[np.argsort(-counts, kind="stable")].tolist()
    # The shades of gray in text would crowd out the red and green of small icons, so each rough color gets a place.
    rough: dict[int, int] = {}
    for color in colors:
        rough.setdefault(color & _ROUGH, color)
    return np.array(list(dict.fromkeys((*colors[:_MOST_FREQUENT], *rough.values(), *colors)))[:_UNCHANGED])


def _nearest(pixels: np.ndarray, palette: np.ndarray) -> np.ndarray:
    """Return the nearest entry for each pixel. Pillow's own search is rough, and merges pale backgrounds."""
    used = np.unique(pixels)
    entries = _channels(palette)
    nearest = np.zeros(1 << 24, dtype=np.uint8)
    nearest[used] = ((entries**2).sum(axis=1) - 2.0 * _channels(used) @ entries.T).argmin(axis=1)
    return nearest[pixels]
