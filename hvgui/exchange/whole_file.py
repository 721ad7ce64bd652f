"""Writes files completely or not at all. If the disk is full, the old files are kept.

A file is written as a hidden draft next to its destination. The writer holds a lock, which the system releases when the
process ends. The next writer in that folder can therefore recognize drafts left by a killed process, and removes them.
"""

from __future__ import annotations

import contextlib
import re
import secrets
from collections.abc import Callable, Iterable, Iterator, Mapping
from pathlib import Path

from hvgui.exchange.file_lock import FileLock

_LOCK = re.compile(r"(\..+\.[0-9a-f]{8}\.part)-writing")
_NAME_BYTES = 120
"""How much of a file's name goes into its draft's name. File systems limit names to 255 bytes."""


@contextlib.contextmanager
def draft_of(path: Path) -> Iterator[Path]:
    """Provide an unused hidden name next to a file. Anything left under that name at the end is deleted."""
    _remove_dead_drafts(path.parent)
    stem = path.name.encode("utf-8", errors="replace")[:_NAME_BYTES].decode("utf-8", errors="ignore")
    draft = path.with_name(f".{stem}.{secrets.token_hex(4)}.part")
    lock = FileLock.taken(draft.with_name(f"{draft.name}-writing"))
    try:
        yield draft
    finally:
        _remove(draft)
        if lock is not None:
            lock.release()


@contextlib.contextmanager
def written_whole(path: Path) -> Iterator[Path]:
    """Provide a temporary path to write to. The file only replaces `path` if everything was written. Raises OSError."""
    with draft_of(path) as draft:
        yield draft
        draft.replace(path)


def write_together(files: Mapping[Path, bytes]) -> None:
    """Write files that belong together. None is replaced before all are written. Raises OSError that names the file."""
    with contextlib.ExitStack() as stack:
        drafts = {path: stack.enter_context(draft_of(path)) for path in files}
        for path, draft in drafts.items():
            try:
                draft.write_bytes(files[path])
            except OSError as error:
                raise OSError(error.errno, error.strerror or str(error), str(path)) from error
        for path, draft in drafts.items():
            draft.replace(path)


def write_whole(pieces: Iterable[str], path: Path, breathe: Callable[[], None] = lambda: None) -> None:
    """Write a text file, creating its folder.

    `breathe` is called between the chunks, as there may be many. Raises OSError.
    """
    path.parent.mkdir(parents=True, exist_ok=True)
    with written_whole(path) as draft, draft.open("w", encoding="utf-8") as file:
        for piece in pieces:
            file.write(piece)
            breathe()


def _remove_dead_drafts(folder: Path) -> None:
    with contextlib.suppress(OSError):
        for path in list(folder.glob(".*.part-writing")):
            found = _LOCK.fullmatch(path.name)
            if found is not None and (lock := FileLock.taken(path)) is not None:
                _remove(folder / found[1])
                lock.release()


def _remove(draft: Path) -> None:
    # SQLite has a journal beside a database that it's writing.
    for path in (draft, draft.with_name(f"{draft.name}-journal")):
        with contextlib.suppress(OSError):
            path.unlink(missing_ok=True)
