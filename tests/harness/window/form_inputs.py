"""Finds the inputs of a job's dialog by itself, and knows other values for each kind of control."""

from collections.abc import Callable, Iterable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from PySide6.QtCore import QSignalBlocker, Qt
from PySide6.QtWidgets import (
    QAbstractItemView,
    QAbstractSpinBox,
    QCheckBox,
    QComboBox,
    QLineEdit,
    QPlainTextEdit,
    QRadioButton,
    QSlider,
    QTreeWidget,
    QWidget,
)

from hvgui.cluster.values.units import GIB
from hvgui.gui.features.storage.move_storage.parts_list import PartsList
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.space.folder_field import FolderField
from hvgui.gui.space.volume_chooser import VolumeChooser
from hvgui.gui.widgets.forms.choices import ChoiceBox
from hvgui.gui.widgets.forms.fields import Field
from hvgui.gui.widgets.forms.lists import CheckList
from hvgui.gui.widgets.forms.quantity_field import QuantityField
from hvgui.gui.widgets.host_rating import TargetList

_CONTROLS = (
    *(QAbstractItemView, QAbstractSpinBox, QCheckBox, QComboBox),
    *(QLineEdit, QPlainTextEdit, QRadioButton, QSlider),
)
_OWN_VALUES = {
    "copy name": ["Other##"],
    "window starts": ["21:30"],
    "window ends": ["07:15"],
    "protected": [(("web",), ())],
}
"""For the fields that don't take just any word or entry. With a #, copies have a first number."""


@dataclass(frozen=True)
class FormInput:
    """A field, or a list of target nodes."""

    name: str
    widget: QWidget
    read: Callable[[], Any]
    enter: Callable[[Any], None]
    other_values: Callable[[], list[Any]]

    @property
    def is_usable(self) -> bool:
        return self.widget.isVisibleTo(self.widget.window()) and self.widget.isEnabled()


def inputs_of(dialog: JobDialog) -> list[FormInput]:
    """Return the inputs anywhere in a dialog, also those that are hidden or disabled."""
    return [*map(_field_input, dialog.findChildren(Field)), *map(_target_input, dialog.findChildren(TargetList))]


def other_controls(dialog: JobDialog) -> set[str]:
    """Return the names of the controls on the form's side that `inputs_of` can't operate."""
    controls = [widget for widget in dialog.page.findChildren(QWidget) if isinstance(widget, _CONTROLS)]
    inputs = [found.widget for found in inputs_of(dialog)]
    names = set()
    for control in controls:
        is_part = any(other is not control and other.isAncestorOf(control) for other in controls)
        if control.window() is dialog and not is_part and not any(found.isAncestorOf(control) for found in inputs):
            names.add(control.objectName() or type(control).__name__)
    return names


def _field_input(field: Field[Any]) -> FormInput:
    name = field.control.objectName()

    def enter(value: Any) -> None:
        field.value = value
        if isinstance(field.control, CheckList):
            field.control.changed.emit()  # As a click does. Some forms fill their list without a signal.

    def other_values() -> list[Any]:
        if name in _OWN_VALUES:
            return _OWN_VALUES[name]
        return _few_of_each_kind(_values_for(field), field.value)

    return FormInput(name, field, lambda: field.value, enter, other_values)


def _target_input(targets: TargetList) -> FormInput:
    def nodes() -> list[Any]:
        return [row.node for row in targets.rows]

    def read() -> Any:
        return nodes()[targets.currentIndex().row()]

    def enter(node: Any) -> None:
        targets.setCurrentItem(targets.topLevelItem(nodes().index(node)))

    def other_values() -> list[Any]:
        return _few_of_each_kind(nodes(), read())

    return FormInput(targets.objectName(), targets, read, enter, other_values)


def _few_of_each_kind(values: Iterable[Any], present: Any) -> list[Any]:
    """Return one other value of each kind. None is Automatic, which may stand for the first, so it takes two."""
    count = 2 if present is None else 1
    by_kind: dict[object, list[Any]] = {}
    for value in values:
        if value != present:
            by_kind.setdefault(_kind_of(value), []).append(value)
    return [value for alike in by_kind.values() for value in alike[:count]]


def _kind_of(value: Any) -> object:
    """Numbers and texts are alike, whereas each mode of a form is a kind of its own."""
    if isinstance(value, tuple):
        return tuple(map(type, value))
    return type(value) if isinstance(value, int | float | str) else value


def _values_for(field: Field[Any]) -> list[Any]:
    control = field.control
    if isinstance(control, QCheckBox):
        return [True, False]
    if isinstance(control, ChoiceBox):
        return [choice.value for choice in control.choices if not choice.reason]
    if isinstance(control, VolumeChooser):
        return [option.place for option in control.options]
    if isinstance(control, PartsList):
        return [(row.part,) for row in control.rows if not row.reason]
    if isinstance(getattr(control, "buttons", None), dict):
        return [value for value, button in control.buttons.items() if button.isEnabled()]
    return [_typed_value(field)]


def _typed_value(field: Field[Any]) -> Any:
    if isinstance(field.control, QuantityField):
        return field.value * 2 or GIB
    if isinstance(field, FolderField):
        return "D:\\Other"
    if isinstance(field.value, Path):
        (field.value / "other").mkdir(exist_ok=True)
        return field.value / "other"
    if isinstance(field.control, QLineEdit):
        return "Other"
    return _value_after_a_step(field)


def _value_after_a_step(field: Field[Any]) -> Any:
    """Only the field knows which value a step of a spin box, or a click on a row, stands for."""
    control = field.control
    before = field.value
    with QSignalBlocker(field):
        if isinstance(control, QAbstractSpinBox):
            control.stepBy(1)
            if field.value == before:
                control.stepBy(-1)
        elif isinstance(control, CheckList):
            item = control.list.item(0)
            item.setCheckState(_opposite(item.checkState()))
        elif isinstance(control, QTreeWidget):
            row = control.topLevelItem(0)
            row.setCheckState(0, _opposite(row.checkState(0)))
        else:
            raise TypeError(f"Add values for a {type(control).__name__} to `_values_for` in {__file__}.")
        after = field.value
        field.value = before
    return after


def _opposite(state: Qt.CheckState) -> Qt.CheckState:
    return Qt.CheckState.Unchecked if state is Qt.CheckState.Checked else Qt.CheckState.Checked
