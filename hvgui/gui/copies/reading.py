"""Reads a folder in the background with progress, and can be canceled."""

from __future__ import annotations

from pathlib import Path

from PySide6.QtCore import QObject, Signal

from hvgui.cluster.cluster import Cluster
from hvgui.exchange.imports.found import Found, ImportRefusedError
from hvgui.exchange.imports.looking import look_into
from hvgui.exchange.vhd.errors import StoppedError
from hvgui.gui.kit.background_work import BackgroundWork
from hvgui.gui.look.translate import tr


class Reading(BackgroundWork):
    """Reads one folder at a time. `heard` reports how many VMs have been found."""

    ended = Signal(object, str)
    """Emitted with what was found, or None and the reason."""

    def __init__(self, parent: QObject) -> None:
        super().__init__(parent, "import-reading", most_news=1)
        self.powershell: tuple[str, ...] = ()
        """Commands that make the last path readable on a Hyper-V computer. Empty if none are needed or would help."""
        self.succeeded.connect(self._succeeded)
        self.raised.connect(self._raised)

    def begin(self, path: Path, cluster: Cluster) -> None:
        """Start reading a path. `cluster` is a copy for this purpose, to compare with existing VMs."""
        self.begin_work(lambda channel: look_into(path, cluster, channel.tell))

    def _succeeded(self, found: Found) -> None:
        self.powershell = ()
        self.ended.emit(found, "")

    def _raised(self, error: BaseException) -> None:
        self.powershell = error.powershell if isinstance(error, ImportRefusedError) else ()
        self.ended.emit(None, _sentence(error))


def _sentence(error: BaseException) -> str:
    if isinstance(error, StoppedError):
        return tr("Reading was canceled. Select the folder again.")
    if isinstance(error, ImportRefusedError):
        return error.message
    if isinstance(error, OSError):
        return tr("Can't read the files: {why}.", why=(error.strerror or str(error)).lower())
    return tr("Unexpected error: {why}.", why=str(error) or type(error).__name__)
