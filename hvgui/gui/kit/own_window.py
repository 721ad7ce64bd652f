"""The base of all dialogs and windows besides the main window."""

from __future__ import annotations

from PySide6.QtCore import Qt
from PySide6.QtWidgets import QDialog, QPushButton, QWidget


class OwnWindow(QDialog):
    """Deletes itself when closed."""

    is_final = False
    """Whether the action can't be undone. If so, the dialog opens with the focus on Cancel."""

    def __init__(self, parent: QWidget | None, name: str, *, can_maximize: bool = False) -> None:
        super().__init__(parent)
        self.setObjectName(name)
        self.setAttribute(Qt.WidgetAttribute.WA_DeleteOnClose)
        self.setWindowFlag(Qt.WindowType.WindowMaximizeButtonHint, can_maximize)

    def setVisible(self, visible: bool) -> None:
        """Don't focus a button if there is nothing to fill in.

        Enter still presses the main button, but Space, which may be meant for the clock, does nothing.
        """
        super().setVisible(visible)
        focus, cancel = self.focusWidget(), self.findChild(QPushButton, "cancel")
        has_main = cancel is not None and not cancel.isDefault()
        if visible and has_main and isinstance(focus, QPushButton) and (focus.isDefault() or focus is cancel):
            (cancel if self.is_final and cancel is not None else self).setFocus()
