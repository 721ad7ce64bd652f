"""The exports and files that Import offers again."""

import os
from pathlib import Path

from hvgui.gui.style.settings import remember, remembered_list

_EXPORTED = "export/recent"
_IMPORTED = "import/recent"
_MAX_RECENT = 6


def remember_export(folder: Path) -> None:
    """Offer this folder first for the next import."""
    _put_first(_EXPORTED, folder)


def remember_import(path: Path) -> None:
    """Offer this folder or file again, after the recent exports."""
    _put_first(_IMPORTED, path)


def _put_first(key: str, path: Path) -> None:
    remember(key, list(dict.fromkeys((str(path), *remembered_list(key))))[:_MAX_RECENT])


def recent_sources() -> list[str]:
    """Return the exports that still exist, the newest first, and then what was imported before."""
    return list(filter(os.path.exists, dict.fromkeys((*remembered_list(_EXPORTED), *remembered_list(_IMPORTED)))))
