"""Spin boxes that follow the rule of `number_format.py`. Qt's own drop thousands separators, and read `1,5` as 15.

They show no such separators, because deleting a digit of `1,000` would leave a number with decimals.
"""

from collections.abc import Callable

from PySide6.QtCore import QLocale, Qt
from PySide6.QtGui import QKeyEvent, QValidator
from PySide6.QtWidgets import QDoubleSpinBox, QSpinBox, QWidget

from hvgui.gui.style.application_style import show_hint_below
from hvgui.gui.style.number_format import UnclearNumberError, localize_number, normalize_spin_box_text, why_unclear

_Validation = tuple[QValidator.State, str, int]


class WholeSpinBox(QSpinBox):
    """A spin box for a whole number."""

    def __init__(self, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self.setLocale(QLocale.c())  # Qt only gets to read normalized texts.

    def validate(self, text: str, position: int) -> _Validation:
        return _state(self, text, super().validate), text, position

    def valueFromText(self, text: str) -> int:
        try:
            return super().valueFromText(normalize_spin_box_text(self, text))
        except UnclearNumberError:
            return self.value()

    def fixup(self, text: str) -> str:
        _explain_if_unclear(self)
        return text

    def keyPressEvent(self, event: QKeyEvent) -> None:
        if not _refuses_enter(self, event):
            super().keyPressEvent(event)


class DecimalSpinBox(QDoubleSpinBox):
    """A spin box for a number with decimals."""

    def __init__(self, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self.setLocale(QLocale.c())  # Qt only gets to read normalized texts.

    def validate(self, text: str, position: int) -> _Validation:
        return _state(self, text, super().validate), text, position

    def valueFromText(self, text: str) -> float:
        try:
            return super().valueFromText(normalize_spin_box_text(self, text))
        except UnclearNumberError:
            return self.value()

    def textFromValue(self, value: float) -> str:
        return localize_number(super().textFromValue(value))

    def fixup(self, text: str) -> str:
        _explain_if_unclear(self)
        return text

    def keyPressEvent(self, event: QKeyEvent) -> None:
        if not _refuses_enter(self, event):
            super().keyPressEvent(event)


def _state(box: QSpinBox | QDoubleSpinBox, typed: str, validate: Callable[[str, int], _Validation]) -> QValidator.State:
    """Return whether a text is a value of a box. `validate` is Qt's own check."""
    try:
        text = normalize_spin_box_text(box, typed)
    except UnclearNumberError:
        return QValidator.State.Intermediate
    state, _, _ = validate(text, 0)
    if state is QValidator.State.Invalid and _has_mark(typed):
        # Qt would ignore the key. `,5` would then be 5, and `1,500` above the maximum would stay `1,50`.
        return QValidator.State.Intermediate
    return state


def _has_mark(typed: str) -> bool:
    return "," in typed or "." in typed


def _refuses_enter(box: QSpinBox | QDoubleSpinBox, event: QKeyEvent) -> bool:
    """Return whether a key is Enter on an unusable number. Qt would accept the dialog with the previous value."""
    if event.key() not in (Qt.Key.Key_Return, Qt.Key.Key_Enter):
        return False
    is_out_of_range = _has_mark(box.text()) and not box.hasAcceptableInput()  # `TypedNumber` shows the range.
    return _explain_if_unclear(box) or is_out_of_range


def _explain_if_unclear(box: QSpinBox | QDoubleSpinBox) -> bool:
    """Say below a box what is unclear about its number, and return whether anything is."""
    reason = why_unclear(box)
    if reason and box.isVisible():
        show_hint_below(box, reason)
    return bool(reason)
