"""Writes stills and animations as PNG files with a palette, which halves the size of pictures of text."""

from __future__ import annotations

import struct
import zlib
from collections.abc import Iterator, Sequence
from itertools import count, pairwise
from pathlib import Path

import numpy as np
from PySide6.QtGui import QImage

_UNCHANGED = 255
"""The transparent entry of the palette, for pixels that are the same as in the previous frame."""
_MOST_FREQUENT = 96
_ROUGH = 0xE0E0E0
_WITH_PALETTE, _OVER_PREVIOUS = 3, 1


def write_png(path: Path, still: QImage, frames: Sequence[tuple[QImage, float]] = ()) -> None:
    """Write a picture. Browsers play the frames instead, each for its seconds."""
    images = [still, *(image for image, _ in frames)]
    palette = _palette([_pixels(image) for image in images[:: max(1, len(images) // 8)]])
    indexed = [_nearest(_pixels(image), palette) for image in images]
    header = struct.pack(">IIBBBBB", still.width(), still.height(), 8, _WITH_PALETTE, 0, 0, 0)
    chunks = [(b"IHDR", header), (b"PLTE", _channels(palette).astype(np.uint8).tobytes().ljust(768, b"\0"))]
    if frames:
        chunks += [(b"tRNS", b"\xff" * _UNCHANGED + b"\0"), (b"acTL", struct.pack(">II", len(frames), 0))]
    chunks += [(b"IDAT", _packed(indexed[0])), *_frame_chunks(indexed[1:], [seconds for _, seconds in frames])]
    path.write_bytes(b"\x89PNG\r\n\x1a\n" + b"".join(_chunk(*chunk) for chunk in (*chunks, (b"IEND", b""))))


def _frame_chunks(frames: list[np.ndarray], durations_seconds: list[float]) -> Iterator[tuple[bytes, bytes]]:
    changes = (np.where(now == before, _UNCHANGED, now) for before, now in pairwise(frames))
    numbers = count()
    for frame, seconds in zip((*frames[:1], *changes), durations_seconds, strict=True):
        height, width = frame.shape
        control = (next(numbers), width, height, 0, 0, round(1000 * seconds), 1000, 0, _OVER_PREVIOUS)
        yield b"fcTL", struct.pack(">IIIIIHHBB", *control)
        yield b"fdAT", struct.pack(">I", next(numbers)) + _packed(frame)


def _chunk(kind: bytes, data: bytes) -> bytes:
    return struct.pack(">I", len(data)) + kind + data + struct.pack(">I", zlib.crc32(kind + data))


def _packed(indexed: np.ndarray) -> bytes:
    """Each row begins with a zero, which means that it isn't filtered."""
    return zlib.compress(np.pad(indexed.astype(np.uint8), ((0, 0), (1, 0))).tobytes(), 9)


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
    """Return the nearest entry for each pixel. The search is exact, so that pale backgrounds stay distinct."""
    used = np.unique(pixels)
    entries = _channels(palette)
    nearest = np.zeros(1 << 24, dtype=np.uint8)
    nearest[used] = ((entries**2).sum(axis=1) - 2.0 * _channels(used) @ entries.T).argmin(axis=1)
    return nearest[pixels]
