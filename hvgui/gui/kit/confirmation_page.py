"""The wizard page that summarizes the changes, warnings and equivalent commands before anything is done."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass

from PySide6.QtWidgets import QListWidget

from hvgui.gui.kit.boxes import called
from hvgui.gui.kit.command_box import CommandBox
from hvgui.gui.kit.page import Page
from hvgui.gui.kit.wrapped_label import WrappedLabel


@dataclass(frozen=True)
class Decided:
    """The choices made on all previous pages."""

    lines: tuple[str, ...] = ()
    warnings: tuple[str, ...] = ()
    commands: tuple[str, ...] = ()


class ConfirmationPage(Page):
    """Updates its contents whenever it is opened."""

    def __init__(
        self,
        said: tuple[str, str, str],
        decided: Callable[[], Decided],
        blocked: Callable[[], str] = str,
        *,
        caption: str = "",
    ) -> None:
        """`said`: title, subject and text of the main button; `caption`: for commands other than PowerShell."""
        title, about, verb = said
        super().__init__(title, about, "confirmation")
        self.next_text = verb
        self._decided, self._blocked = decided, blocked
        self.list = called(QListWidget(self), "what will be done", about)
        self.list.setWordWrap(True)
        self.advice = WrappedLabel(parent=self, name="advice")
        self.advice.setProperty("tone", "warning")
        self.commands = CommandBox(self, caption)
        self.column.addWidget(self.list, 1)
        self.column.addWidget(self.advice)
        self.column.addWidget(self.commands)

    def entered(self) -> None:
        decided = self._decided()
        self.list.clear()
        self.list.addItems(list(decided.lines))
        self.advice.setText("\n".join(decided.warnings))
        self.advice.setVisible(bool(decided.warnings))
        self.commands.show_commands(decided.commands)
        self.commands.setVisible(bool(decided.commands))

    def why_not(self) -> str:
        return self._blocked()
