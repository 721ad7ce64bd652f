"""Finds the real path of a lab file, and its address for SQLite."""

from __future__ import annotations

import os
import re
from pathlib import Path, PurePath
from urllib.parse import quote

_EXTENDED = re.compile(r"^//\?/(UNC/)?", re.IGNORECASE)
r"""Windows' prefix for long paths, `\\?\C:\labs` and `\\?\UNC\server\share`, which a URI can't contain."""
LOGS = ("-wal", "-shm", "-journal")
"""The suffixes of the extra files that SQLite keeps next to a database."""


def real_path(path: Path) -> Path:
    """Return the path without symbolic links, because SQLite's log and the lock are stored beside the real file.

    Folders stay as they were given: on Windows, resolving a mapped drive would give the server's name.
    """
    path = path.absolute()
    try:
        return path.resolve() if path.is_symlink() else path
    except (OSError, RuntimeError):  # a symlink loop, which opening the file reports
        return path


def address_of(path: PurePath, **options: str) -> str:
    """Return the URI with which SQLite opens a file.

    SQLite only accepts an empty authority, so a server name goes into the path: `file:////server/share/lab`.
    """
    steps = _EXTENDED.sub(lambda found: "//" if found[1] else "", path.as_posix())
    drive = "" if steps.startswith("/") else "/"
    query = "&".join(f"{name}={value}" for name, value in options.items())
    return f"file://{drive}{quote(os.fsencode(steps), safe='/:')}{'?' if query else ''}{query}"


def logs_of(path: Path) -> list[Path]:
    """Return the paths of SQLite's log files beside a lab file."""
    return [path.with_name(path.name + ending) for ending in LOGS]
