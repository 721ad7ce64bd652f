"""Fields without a value, because several objects differ in it, or it wasn't read."""

from typing import Any

from PySide6.QtCore import Qt
from PySide6.QtWidgets import QCheckBox, QComboBox, QDoubleSpinBox, QLineEdit, QPlainTextEdit, QSpinBox

from hvgui.gui.widgets.forms.choices import ChoiceButtons
from hvgui.gui.widgets.forms.fields import Field

_REAL_MINIMUM = "least before"
_REAL_MINIMUM_TEXT = "text of least before"


def make_blank(field: Field[Any], why: str, *, in_number_field: str = "–") -> None:
    """Make the field blank, and show why where it has room for that."""
    control = field.control
    match control:
        case QSpinBox() | QDoubleSpinBox():
            # Qt shows a special text in place of the minimum.
            if control.property(_REAL_MINIMUM) is None:
                control.setProperty(_REAL_MINIMUM, control.minimum())
                control.setProperty(_REAL_MINIMUM_TEXT, control.specialValueText())
            below = int(control.property(_REAL_MINIMUM)) - 1
            control.setMinimum(below)
            control.setSpecialValueText(in_number_field)
            control.setValue(below)
        case QCheckBox():
            control.setTristate(True)
            control.setCheckState(Qt.CheckState.PartiallyChecked)
        case QComboBox():
            control.setPlaceholderText(why)
            control.setCurrentIndex(-1)
        case QLineEdit() | QPlainTextEdit():
            control.setPlaceholderText(why)
            control.clear()
        case ChoiceButtons():
            control.leave_open()


def is_blank(field: Field[Any]) -> bool:
    """Return whether the field is still blank."""
    control = field.control
    match control:
        case QSpinBox() | QDoubleSpinBox():
            return control.property(_REAL_MINIMUM) is not None
        case QCheckBox():
            return control.checkState() is Qt.CheckState.PartiallyChecked
        case QComboBox():
            return control.currentIndex() < 0
        case QLineEdit():
            return not control.text()
        case QPlainTextEdit():
            return not control.toPlainText()
    return isinstance(control, ChoiceButtons) and control.is_left_open


def drop_blank_value(field: Field[Any]) -> None:
    """Take away the extra value that stands for "blank", once the field has a real one."""
    control = field.control
    match control:
        case QSpinBox() | QDoubleSpinBox():
            least = control.property(_REAL_MINIMUM)
            if least is not None and control.value() != control.minimum():
                control.setProperty(_REAL_MINIMUM, None)
                control.setSpecialValueText(control.property(_REAL_MINIMUM_TEXT))
                control.setMinimum(least)
        case QCheckBox() if control.checkState() is not Qt.CheckState.PartiallyChecked:
            control.setTristate(False)
