"""The settings that the window remembers between runs, in an INI file.

INI files return every value as text, and a wrong type in a hand-edited file must not crash the window, so every read
specifies its type and default.
"""

from collections.abc import Iterator
from contextlib import contextmanager

from PySide6.QtCore import QByteArray, QSettings

_MAX_RECENT_FILES = 8
_shared: list[QSettings] = []


def settings() -> QSettings:
    """Return the settings file. It is cheap to open, because Qt shares its contents within the process."""
    if _shared:
        return _shared[-1]
    return QSettings(QSettings.Format.IniFormat, QSettings.Scope.UserScope, "hvgui", "hvgui")


@contextmanager
def written_together() -> Iterator[None]:
    """Write all settings changed in this block at once. Otherwise each value would rewrite the whole file."""
    _shared.append(settings())
    try:
        yield
    finally:
        _shared.pop()


def remembered_text(key: str, default: str = "") -> str:
    """Return a stored string, or the default."""
    return str(settings().value(key, default, type=str))


def remembered_flag(key: str, default: bool = False) -> bool:
    """Return a stored Boolean, or the default."""
    return bool(settings().value(key, default, type=bool))


def remembered_number(key: str, default: float = 0.0) -> float:
    """Return a stored number, or the default."""
    value = settings().value(key, default, type=float)
    return float(value) if isinstance(value, int | float) else default


def remembered_bytes(key: str) -> QByteArray:
    """Return a widget state as saved by Qt, or empty if there is none."""
    value = settings().value(key, QByteArray(), type=QByteArray)
    return value if isinstance(value, QByteArray) else QByteArray()


def remembered_list(key: str) -> list[str]:
    """Return a stored list of strings. INI files return a list with one item as a plain string."""
    value = settings().value(key, [])
    if isinstance(value, str):
        return [value] if value else []
    return [str(item) for item in value] if isinstance(value, list) else []


def remember(key: str, value: object) -> None:
    """Store a value."""
    settings().setValue(key, value)


def recent_files() -> list[str]:
    """Return the recently opened files, newest first."""
    return remembered_list("recent")


def remember_file(path: str) -> None:
    """Move a file to the top of the recent files."""
    paths = [path, *(other for other in recent_files() if other != path)]
    remember("recent", paths[:_MAX_RECENT_FILES])


def forget_file(path: str) -> None:
    """Remove a file from the recent files."""
    remember("recent", [other for other in recent_files() if other != path])
