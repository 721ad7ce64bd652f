"""Rewrites a recording that is damaged or of an earlier version, so that it can be continued. The old file is kept.

Rows of earlier versions are copied as they are, because each is converted when it's read.
"""

import contextlib
import shutil
import sqlite3
from collections.abc import Iterable, Iterator
from pathlib import Path

from hvgui.exchange.files.atomic_write import atomic_write
from hvgui.exchange.files.file_status import real_path
from hvgui.exchange.files.permissions import Privacy, copy_permissions
from hvgui.exchange.files.replacing import any_file
from hvgui.exchange.recording.errors import RecordingError
from hvgui.exchange.recording.recording import Recording
from hvgui.exchange.recording.redundant_rows import insert_with_spare
from hvgui.exchange.recording.row_reader import RecordedRows
from hvgui.exchange.recording.rows import NO_LIMIT, VERSION, Row, RowKind, connect, create_tables, encoded

_NOT_COPIED = (RowKind.ORIGIN, RowKind.CLOCK, RowKind.GAP, RowKind.SPARE)
_COPY_BUSY_SECONDS = 10.0


def write_recording(path: Path, rows: Iterable[Row]) -> None:
    """Write a new file. Raises sqlite3.Error."""
    with contextlib.closing(connect(path, may_create=True, busy_seconds=0.0)) as connection:
        connection.execute("PRAGMA journal_mode = OFF")
        connection.execute("BEGIN")
        create_tables(connection)
        for row in rows:
            insert_with_spare(connection, row)
        connection.execute("COMMIT")


def copy_recording(path: Path, copy: Path) -> None:
    """Copy a recording that may be written meanwhile, into a private folder. Raises RecordingError."""
    try:
        with (
            contextlib.closing(connect(path, may_create=False, busy_seconds=_COPY_BUSY_SECONDS)) as source,
            contextlib.closing(connect(copy, may_create=True, busy_seconds=0.0)) as target,
        ):
            source.backup(target)
    except sqlite3.Error as error:
        raise RecordingError(f"Can't copy {path.name} ({error}).") from None


def clock_rows(recording: Recording) -> Iterator[Row]:
    """Yield the rows of a recording's clock history, also if its version had none."""
    for setting in recording.clock_history().settings:
        yield Row.of(RowKind.CLOCK, setting.time_ms, encoded(setting))


def rewrite(rows: RecordedRows) -> str:
    """Close a recording, replace its file, and return sentences that say so. Raises OSError and sqlite3.Error."""
    path = real_path(rows.path)
    recording = Recording(rows)
    about_loads = recording.about_old_loads
    with contextlib.ExitStack() as on_failure:
        with atomic_write(path, Privacy.PRIVATE, any_file) as draft:
            write_recording(draft, _readable_rows(recording, rows))
            rows.close()
            if rows.is_salvaged:
                backup = _backed_up(path, "damaged")
                outcome = "was damaged, and is continued with all that could be read"
            else:
                backup = _backed_up(path, f"before-v{VERSION}")
                outcome = "was converted for this version of hvgui"
            # If the file can't be replaced, each attempt would otherwise leave another backup.
            on_failure.callback(backup.unlink)
        on_failure.pop_all()
    return f"{path.name} {outcome}. The old file is kept as {backup.name}. {about_loads}".rstrip()


def _readable_rows(recording: Recording, rows: RecordedRows) -> Iterator[Row]:
    yield Row.of(RowKind.ORIGIN, 0, encoded(recording.origin))
    yield from clock_rows(recording)
    # Light readings are most of a file, and useless without the rest. So they come last, where a file is cut off.
    for table in sorted(RowKind, key=lambda table: table is RowKind.READING):
        if table not in _NOT_COPIED:
            yield from rows.rows(table)
    # These include what has turned out to be damaged.
    for from_ms, to_ms in recording.gaps(-NO_LIMIT, NO_LIMIT):
        yield Row(RowKind.GAP, to_ms, from_ms, b"")


def _backed_up(path: Path, ending: str) -> Path:
    backup = path.with_name(f"{path.name}.{ending}")
    number = 1
    while backup.exists():
        number += 1
        backup = path.with_name(f"{path.name}.{ending}-{number}")
    with atomic_write(backup, Privacy.PRIVATE) as draft:
        shutil.copyfile(path, draft)
    copy_permissions(path, backup)
    return backup
