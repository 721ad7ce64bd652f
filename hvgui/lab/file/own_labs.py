"""The lab files that a program's lab may replace: those that it has opened or saved, until somebody changes them."""

import hashlib
from pathlib import Path
lazy import sqlite3

import msgspec

from hvgui.lab.file.reading import open_for_reading
from hvgui.lab.messages.errors import LabError
lazy from hvgui.lab.file.schema import file_exists

_WHAT_A_USER_CHANGES = (
    "SELECT key, value FROM lab WHERE key IN ('id', 'name', 'branch', 'arrangement') ORDER BY key",
    "SELECT * FROM branch ORDER BY number",
    "SELECT number, checksum FROM command ORDER BY number",
)
"""Only opening a lab in the window also changes its bytes, but none of these."""


class OwnLabs(msgspec.Struct, frozen=True):
    """Lab files with the digests that they had when they were last opened or saved."""

    digests: dict[Path, bytes] = {}

    def with_file(self, path: Path, digest: bytes) -> OwnLabs:
        """Return these files and another one, or one of them with a new digest."""
        return OwnLabs(self.digests | {self._known_path(path) or path.absolute(): digest})

    def has(self, path: Path) -> bool:
        """Return whether a path leads to one of these files."""
        return self._known_path(path) is not None

    def is_unchanged(self, path: Path) -> bool:
        """Return whether a path leads to one of these files, and nobody has worked in it since."""
        known = self._known_path(path)
        if known is None:
            return False
        try:
            with open_for_reading(path) as connection:
                return digest_of(connection) == self.digests[known]
        except LabError:
            return False

    def _known_path(self, path: Path) -> Path | None:
        if not file_exists(path):
            return None
        return next((known for known in self.digests if file_exists(known) and path.samefile(known)), None)


def digest_of(connection: sqlite3.Connection) -> bytes:
    """Return a value that changes when a user works in a lab. Raises sqlite3.Error."""
    rows = [connection.execute(query).fetchall() for query in _WHAT_A_USER_CHANGES]
    return hashlib.sha256(msgspec.msgpack.encode(rows)).digest()
