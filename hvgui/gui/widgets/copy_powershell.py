"""The button that copies the PowerShell commands of a dialog."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator
from dataclasses import dataclass
from itertools import islice

from PySide6.QtGui import QGuiApplication
from PySide6.QtWidgets import QPushButton, QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.gui.style.translate import tr
from hvgui.requests.core.cmdlet_modules import qualified
from hvgui.requests.core.request import Request

_MAX_LINES = 3
NO_COMMANDS = "There are no commands yet."


@dataclass(frozen=True)
class LazyCommands:
    """The PowerShell commands of requests, which are only generated when they are read.

    A tooltip shows three of them, and those of 8,000 VMs take half a second.
    """

    cluster: Cluster
    requests: tuple[Request, ...]

    def __len__(self) -> int:
        return len(self.requests)

    def __contains__(self, command: object) -> bool:
        return command in list(self)

    def __iter__(self) -> Iterator[str]:
        for request in self.requests:
            yield request.powershell(self.cluster)


class CopyPowerShellButton(QPushButton):
    """Copies a dialog's PowerShell commands. Its tooltip shows the commands."""

    def __init__(self, parent: QWidget | None = None) -> None:
        super().__init__(tr("Copy &PowerShell"), parent)
        self.setObjectName("copy command")
        self.setAutoDefault(False)
        self._commands: Collection[str] = ()
        self.clicked.connect(self.copy)
        self.show_commands(())

    @property
    def commands(self) -> str:
        """The commands that it copies."""
        return qualified("\n".join(map(self._rewrite, self._commands)))

    def show_commands(
        self, commands: Collection[str], rewrite: Callable[[str], str] = str, why_none: str = NO_COMMANDS
    ) -> None:
        """Set the commands, one per line. There can be thousands, so `rewrite` only gets them when they are needed."""
        self._commands = commands
        self._rewrite = rewrite
        self.setEnabled(bool(commands))
        more = len(commands) - _MAX_LINES
        lines = [rewrite(command) for command in islice(commands, _MAX_LINES)]
        if more > 0:
            lines.append(tr("and {count} more", count=more))
        self.setToolTip(qualified("\n".join(lines)) or tr(why_none))

    def copy(self) -> None:
        """Copy the commands to the clipboard."""
        QGuiApplication.clipboard().setText(self.commands)
