"""Menus in which a letter selects the next entry that begins with it."""

from __future__ import annotations

from PySide6.QtGui import QAction, QKeyEvent
from PySide6.QtWidgets import QMenu, QWidget

from hvgui.gui.look.plain_text import without_mnemonic


class CommandMenu(QMenu):
    """Typing a letter selects an entry, and Enter runs it.

    Qt only supports underlined letters, which titles that contain names can't have.
    """

    def __init__(self, title: str, parent: QWidget | None) -> None:
        super().__init__(title, parent)
        self.setToolTipsVisible(True)

    def keyPressEvent(self, event: QKeyEvent) -> None:
        found = self._next_entry(event.text().casefold()) if event.text().isalnum() else None
        if found is None:
            super().keyPressEvent(event)
        else:
            self.setActiveAction(found)

    def _next_entry(self, letter: str) -> QAction | None:
        """Return the next available entry that starts with a letter, wrapping around at the end."""
        entries, present = self.actions(), self.activeAction()
        after = entries.index(present) + 1 if present in entries else 0
        fitting = (
            one
            for one in (*entries[after:], *entries[:after])
            if one.isEnabled() and without_mnemonic(one.text()).casefold().startswith(letter)
        )
        return next(fitting, None)
