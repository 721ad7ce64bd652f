"""Makes number fields report a value only after it was typed completely: typing 8192 never sets 8, 81 or 819.

A number is complete after Enter, a change of focus, an arrow key, the wheel, or a pause in typing. Any other action,
such as a click or a shortcut, also completes it first. The application's style applies this to every number field, so a
form connects `valueChanged` as usual.
"""

from __future__ import annotations

from PySide6.QtCore import QCoreApplication, QEvent, QObject, QTimer
from PySide6.QtWidgets import QAbstractSpinBox, QDoubleSpinBox, QLineEdit, QSpinBox, QToolTip

from hvgui.gui.look.translate import tr

_PAUSE_MS = 600
_COMPLETE_FIRST = frozenset({QEvent.Type.MouseButtonPress, QEvent.Type.Shortcut, QEvent.Type.WindowDeactivate})


class TypedNumber(QObject):
    """The number that is being typed into one field. Lives as long as the field."""

    def __init__(self, field: QAbstractSpinBox, line: QLineEdit) -> None:
        super().__init__(field)
        self._field, self._line = field, line
        self._pause = QTimer(self)
        self._pause.setObjectName("typed number")
        self._pause.setSingleShot(True)
        self._pause.setInterval(_PAUSE_MS)
        self._pause.timeout.connect(self._complete)
        field.setKeyboardTracking(False)
        line.textEdited.connect(self._typed)
        field.editingFinished.connect(self._end)
        _application().aboutToQuit.connect(self._end)
        line.inputRejected.connect(self._say_range)

    def eventFilter(self, watched: QObject, event: QEvent) -> bool:
        """Complete the number before any other action of the user."""
        if event.type() in _COMPLETE_FIRST or (event.type() is QEvent.Type.Hide and watched is self._field):
            self._complete()
        return super().eventFilter(watched, event)

    def _typed(self) -> None:
        if not self._pause.isActive():
            _application().installEventFilter(self)
        self._pause.start()

    def _end(self) -> None:
        self._pause.stop()
        _application().removeEventFilter(self)

    def _complete(self) -> None:
        """Report the text in the field if it is a valid number."""
        self._end()
        if self._line.hasAcceptableInput():
            # This is how Qt can read a number without changing the text: `interpretText` would insert separators, and
            # the next digit would be added in the wrong place.
            self._field.setKeyboardTracking(True)
            self._line.textChanged.emit(self._line.text())
            self._field.setKeyboardTracking(False)
        elif self._field.hasFocus():
            self._say_range()

    def _say_range(self) -> None:
        """Show the valid range below the field if the number is too small or can't get another digit."""
        field = self._field
        if isinstance(field, QSpinBox | QDoubleSpinBox):
            ends = (field.minimum(), field.maximum())
            # The two field types take different number types.
            numbers = (field.textFromValue(end) for end in ends)  # type: ignore[arg-type]
            least, most = (f"{field.prefix()}{number}{field.suffix()}" for number in numbers)
            words = tr("Enter a number from {least} to {most}.", least=least, most=most)
            QToolTip.showText(field.mapToGlobal(field.rect().bottomLeft()), words, field)


def count_when_complete(field: QAbstractSpinBox) -> None:
    """Apply this to a field. Further calls have no effect."""
    line = field.findChild(QLineEdit)
    if line is not None and field.keyboardTracking():
        TypedNumber(field, line)


def _application() -> QCoreApplication:
    application = QCoreApplication.instance()
    if application is None:
        raise RuntimeError("there is no application")
    return application
