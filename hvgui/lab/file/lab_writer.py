"""Writes to a lab file, so that committed changes survive a power failure.

`PRAGMA synchronous = FULL`: in WAL mode each commit then waits until the log is on the disk, so that an acknowledged
request survives a power failure and not only a crash. NORMAL would be quicker, but commits are rare here: one per
request (or for all requests that came at once) and one per second for data that results from passing time.
"""

from __future__ import annotations

import contextlib
import sqlite3
from pathlib import Path

from hvgui.lab.file.lab_connection import BUSY_SECONDS
from hvgui.lab.file.lab_schema import harden
from hvgui.lab.file.log_marks import write_mark
from hvgui.lab.file.network_drives import is_on_network

MOST_LOG_BYTES = 4 * 1024 * 1024
"""A longer log is merged into the file. This is the size to which SQLite lets it grow by default."""


class LabWriter:
    """Transactions on a lab file. Errors are `sqlite3.Error` and UnicodeError."""

    def __init__(self, path: Path) -> None:
        self.connection = sqlite3.connect(path, timeout=BUSY_SECONDS, isolation_level=None, check_same_thread=False)
        self._log = path.with_name(f"{path.name}-wal")
        self._is_log_over = True
        try:
            harden(self.connection)
            self._has_log = not is_on_network(path) and self._ask("journal_mode = WAL") == "wal"
            if not self._has_log:
                self._do_without_log()
            self._sync_fully()
        except BaseException:
            self.connection.close()
            raise

    def begin(self) -> None:
        """Begin a transaction, unless there is one already."""
        if not self.connection.in_transaction:
            self.connection.execute("BEGIN IMMEDIATE")
            if self._is_log_over:
                write_mark(self.connection)

    def commit(self, *, into_file: bool = False) -> None:
        """End the transaction. Its changes are on the disk afterwards.

        `into_file`: write them to the lab file itself, if that is possible without waiting, and not only to its log.
        """
        if not self.connection.in_transaction:
            return
        self.connection.execute("COMMIT")
        self._is_log_over = False
        if self._has_log and (into_file or self._log.stat().st_size > MOST_LOG_BYTES):
            self._take_log_in()

    def _take_log_in(self) -> None:
        """Merge the log into the file. If that isn't possible now, it can wait, because the log has everything."""
        with contextlib.suppress(sqlite3.OperationalError):
            is_busy, pages, done = self.connection.execute("PRAGMA wal_checkpoint(PASSIVE)").fetchone()
            self._is_log_over = not is_busy and pages == done

    def _do_without_log(self) -> None:
        """Use SQLite's rollback journal on a network drive. Without shared memory, only one process can read a WAL."""
        self._ask("locking_mode = EXCLUSIVE")
        if self._ask("journal_mode = DELETE") != "delete":
            raise sqlite3.OperationalError("its log can't be taken into the file")
        self._ask("locking_mode = NORMAL")
        # With FULL, a deleted journal could reappear after a power failure and undo the last commit.
        self._ask("synchronous = EXTRA")

    def _sync_fully(self) -> None:
        if self._has_log:
            self._ask("synchronous = FULL")
            # SQLite would merge the log automatically, and we wouldn't know that it restarts.
            self._ask("wal_autocheckpoint = 0")
            self._ask("journal_size_limit = 0")
        # On macOS, a plain fsync leaves the last writes in the drive's cache.
        self._ask("fullfsync = ON")
        self._ask("checkpoint_fullfsync = ON")

    def _ask(self, pragma: str) -> str:
        row = self.connection.execute(f"PRAGMA {pragma}").fetchone()
        return "" if row is None else str(row[0])
