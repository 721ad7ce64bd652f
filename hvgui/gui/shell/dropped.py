"""Handles files and folders that are dropped on the window."""

from __future__ import annotations

from pathlib import Path

from PySide6.QtGui import QDropEvent


def dropped_file(event: QDropEvent) -> str:
    """Return the file or folder that is being dragged, or an empty string for anything else."""
    files = [url.toLocalFile() for url in event.mimeData().urls() if url.isLocalFile()]
    return files[0] if files else ""


def describes_vms(path: str) -> bool:
    """Return whether this is a folder or a file that describes virtual machines, rather than a lab or an inventory."""
    from hvgui.exchange.recognition import FileKind, UnknownFileError, what_is  # noqa: PLC0415  not before it is wanted

    try:
        return what_is(Path(path)) is FileKind.MACHINES
    except UnknownFileError:
        return False  # Opening the file reports the problem.
