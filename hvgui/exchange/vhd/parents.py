"""Where a differencing disk's parent may lie, and how that is written down."""

from __future__ import annotations

import os
from collections.abc import Iterable, Iterator, Sequence
from itertools import islice
from pathlib import Path
from typing import BinaryIO

from hvgui.exchange.vhd.layout import ABSOLUTE, RELATIVE, SECTOR_BYTES, Header, Locator

LONGEST_BYTES = 64 * 1024
"""Longer paths are invalid."""
_FOLDERS = ("Virtual Hard Disks", "Snapshots", "")
"""The folders that contain an export's disks, whatever their original location."""
_MOST_ENTRIES = 20_000


def candidates(child: Path, texts: Iterable[str], name: str, within: Path | None = None) -> Iterator[Path]:
    """The paths to search for the parent, without duplicates.

    First come the paths stored in the child, then the bare name next to the child and, with `within`, in the folders of
    an export.
    """
    told = [text for text in texts if text]
    names = dict.fromkeys(last_part(text) for text in (name, *told) if text)
    yielded: set[Path] = set()
    for place in _places(child, told, tuple(names), within):
        if place not in yielded:
            yielded.add(place)
            yield place


def _places(child: Path, told: Sequence[str], names: Sequence[str], within: Path | None) -> Iterator[Path]:
    yield from (_path_of(child, text) for text in told if within is None or not _is_on_a_server(text))
    folders = [child.parent, *(() if within is None else (within / one for one in _FOLDERS))]
    yield from (_in_any_letters(folder, name) for folder in folders for name in names)


def locator_paths(file: BinaryIO, header: Header) -> Iterator[str]:
    """The paths in a VHD's locators, the relative one first."""
    texts = [(one.code, locator_text(file, one)) for one in header.locators]
    for wanted in (RELATIVE, ABSOLUTE):
        yield from (text for code, text in texts if code == wanted and text)


def locator_text(file: BinaryIO, locator: Locator) -> str:
    """Return the path in a locator, or an empty text if it can't be read."""
    size = os.fstat(file.fileno()).st_size
    if not 0 < locator.length_bytes <= LONGEST_BYTES or locator.offset + locator.length_bytes > size:
        return ""
    file.seek(locator.offset)
    raw = file.read(locator.length_bytes)
    if len(raw) != locator.length_bytes:
        return ""
    try:
        return raw.decode("utf-16-le").rstrip("\0")
    except UnicodeDecodeError:
        return ""


def _path_of(child: Path, text: str) -> Path:
    """Resolve a stored path relative to the child's folder.

    Drive letters are meaningless on other systems, where only the file name is used.
    """
    if "\0" in text:
        return child.parent / "?"
    if os.name != "nt" and (text[1:2] == ":" or _is_on_a_server(text)):
        return child.parent / last_part(text)
    return child.parent / text.replace("\\", "/")


def _is_on_a_server(text: str) -> bool:
    """Return whether a path starts with two slashes: a network share, or a volume given by its ID."""
    return text.replace("\\", "/").startswith("//")


def _in_any_letters(folder: Path, name: str) -> Path:
    """Find a file by name, ignoring case as Windows does."""
    path = folder / name
    try:
        if path.exists():
            return path
        with os.scandir(folder) as scanned:
            for entry in islice(scanned, _MOST_ENTRIES):
                if entry.name.lower() == name.lower():
                    return folder / entry.name
    except (OSError, ValueError):
        return path
    return path


def last_part(text: str) -> str:
    """Return the file name in a path from any operating system."""
    return text.replace("\\", "/").rstrip("/").rsplit("/", 1)[-1].replace("\0", "") or "?"


def path_texts(child: Path, parent: Path) -> tuple[str, str]:
    """Return the two parent paths that a disk stores: relative to its own folder, and absolute."""
    try:
        relative = os.path.relpath(parent.resolve(), child.resolve().parent).replace("/", "\\")
    except ValueError:  # another drive
        relative = parent.name
    return relative if relative.startswith(".") else f".\\{relative}", str(parent.resolve())


def locators_for(
    child: Path, parent: Path, offset: int, *, portable: bool = False
) -> tuple[tuple[Locator, ...], bytes]:
    """Return the two locators that Windows writes, and their data, which goes at `offset`.

    A portable disk has only the relative one.
    """
    found, raw = [], b""
    texts = tuple(zip((RELATIVE, ABSOLUTE), path_texts(child, parent), strict=True))
    for code, text in texts[:1] if portable else texts:
        words = text.encode("utf-16-le")
        space = -(-len(words) // SECTOR_BYTES)
        found.append(Locator(code, space, len(words), offset + len(raw)))
        raw += words.ljust(space * SECTOR_BYTES, b"\0")
    return tuple(found), raw
