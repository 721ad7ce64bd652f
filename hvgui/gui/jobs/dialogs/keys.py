"""Esc, Ctrl+Z and Ctrl+Y in a job's dialog, wherever the focus is."""

from PySide6.QtCore import QEvent, QObject
from PySide6.QtGui import QKeyEvent, QKeySequence
from PySide6.QtWidgets import QAbstractSpinBox, QComboBox, QDialog, QLineEdit, QWidget

from hvgui.gui.model.undo import UndoController

_FIELDS = (QLineEdit, QAbstractSpinBox, QComboBox)


class HistoryKeys(QObject):
    """Makes Esc, Ctrl+Z and Ctrl+Y work in a dialog as they do in the main window.

    In a text field, Ctrl+Z first undoes the typing.
    """

    def __init__(self, dialog: QDialog, past: UndoController) -> None:
        super().__init__(dialog)
        self._past = past
        dialog.installEventFilter(self)
        # Fields never pass Ctrl+Z on, even if they have nothing to undo.
        for widget in dialog.findChildren(QWidget):
            if isinstance(widget, _FIELDS):
                widget.installEventFilter(self)

    def eventFilter(self, watched: QObject, event: QEvent) -> bool:
        """Return True for a key that was used here."""
        if not isinstance(event, QKeyEvent) or event.type() is not QEvent.Type.KeyPress:
            return False
        if event.matches(QKeySequence.StandardKey.Cancel) and self._past.is_looking:
            self._past.return_to_present()
            return True
        if event.matches(QKeySequence.StandardKey.Undo):
            return self._undo(_text_field(watched), is_held_down=event.isAutoRepeat())
        if QKeySequence(event.keyCombination()) in QKeySequence.listFromString("Ctrl+Shift+Z; Ctrl+Y"):
            return self._redo(_text_field(watched))
        return False

    def _undo(self, field: QLineEdit | None, *, is_held_down: bool) -> bool:
        if field is not None and (field.isUndoAvailable() or is_held_down):
            return False
        if self._past.timeline is not None and self._past.timeline.undo_title:
            self._past.undo()
        return True

    def _redo(self, field: QLineEdit | None) -> bool:
        if field is not None and field.isRedoAvailable():
            return False
        if self._past.timeline is not None and self._past.timeline.redo_title:
            self._past.redo()
        return True


def _text_field(widget: QObject) -> QLineEdit | None:
    if isinstance(widget, QLineEdit):
        return widget
    if isinstance(widget, _FIELDS):
        return widget.findChild(QLineEdit)
    return None
