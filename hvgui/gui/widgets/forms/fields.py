"""Defines form fields as data: caption, value, unit, and when they are disabled or hidden.

`number("vcpus", tr("&Virtual processors"), 4, (1, 64))` is a field for whole numbers, and `.value` is its current
value. `FormPage` arranges the fields, enables and hides them, and shows errors below them.
"""

import re
from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import TypedDict, Unpack

from PySide6.QtCore import Qt, QTime, Signal, SignalInstance
from PySide6.QtWidgets import (
    QCheckBox,
    QFormLayout,
    QLineEdit,
    QSizePolicy,
    QSlider,
    QTimeEdit,
    QWidget,
)

from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink
from hvgui.gui.style.plain_text import without_mnemonic
from hvgui.gui.style.theme import set_tone
from hvgui.gui.widgets.controls import Label, WrappedLabel, hbox, vbox
from hvgui.gui.widgets.forms.choices import Choice, ChoiceBox, ChoiceButtons, choices_of
from hvgui.gui.widgets.forms.quantity_field import MEMORY, SIZE, Measure, QuantityField
from hvgui.gui.widgets.forms.spin_boxes import DecimalSpinBox, WholeSpinBox
from hvgui.gui.widgets.forms.vm_memory_field import VmMemoryField
from hvgui.requests.core.problems import capitalized

_HUGE_WORD = re.compile(r"(\S{16})\S{16,}(\S{8})")
"""An error quotes what was typed, and a label can't wrap a word."""
_NUMBER_LETTERS, _MEMORY_LETTERS = 11, 17


class FieldOptions(TypedDict, total=False):
    """Optional properties of a field."""

    unit: str
    """The unit, shown after the field."""
    spoken: str
    """The name for screen readers if the caption isn't enough."""
    hint: str
    """A short explanation after the field."""
    tip: str
    """The tooltip."""
    disabled_reason: Callable[[], str]
    """Returns why the value can't be changed now, or an empty string."""
    shown: Callable[[], bool]
    """Returns whether the field is visible."""
    sets: str
    """The attribute of the page's record that the field shows and changes."""
    codes: tuple[str, ...]
    """Codes of problems that are shown at this field."""


class Field[T](QWidget):
    """One value that the user can change, created by one of the functions below."""

    changed = Signal()

    def __init__(
        self,
        name: str,
        caption: str,
        control: QWidget,
        access: tuple[Callable[[], T], Callable[[T], None]],
        signals: Sequence[SignalInstance],
        **details: Unpack[FieldOptions],
    ) -> None:
        """`access`: getter and setter of the control's value; `signals`: the control's change signals."""
        super().__init__()
        self.caption = caption
        self.control = control
        self.details = details
        self.form: QFormLayout | None = None
        """The layout that has the field's row."""
        self._read, self._show = access
        self.value_while_blank: tuple[T] | None = None
        """The value while the control is blank because the value differs between objects, or wasn't read."""
        self._was_changed = False
        control.setObjectName(name)
        spoken = details.get("spoken", "") or without_mnemonic(caption)
        if spoken:
            control.setAccessibleName(spoken)
        self.setFocusProxy(control)
        self._error_label = WrappedLabel(name=f"{name} problem", tone=Rating.BAD)
        self._error_label.hide()
        row = self._row = hbox(control, spacing=8)
        for note in (details.get("unit", ""), details.get("hint", "")):
            if note:
                row.addWidget(Label(note, self, tone=Ink.MUTED))
        if control.sizePolicy().horizontalPolicy() is QSizePolicy.Policy.Fixed:
            row.addStretch(1)
        self._column = vbox(row, self._error_label, margins=0, spacing=3)
        self.question = control.question if isinstance(control, VmMemoryField) else None
        """What the control may have to ask about its text."""
        if self.question is not None:
            self._column.insertWidget(1, self.question)
        self.setLayout(self._column)
        for signal in signals:
            signal.connect(self._emit_changed)

    @property
    def value(self) -> T:
        """The current value. Raises ValueError with a message for the user if it can't be parsed."""
        if self.value_while_blank is not None:
            return self.value_while_blank[0]
        return self._read()

    @value.setter
    def value(self, value: T) -> None:
        self._show(value)

    def put_above(self, widget: QWidget) -> None:
        """Place a widget above the control, such as the filter of a long list."""
        self._column.insertWidget(0, widget)

    def put_after(self, widget: QWidget) -> None:
        """Place a widget right after the control, such as a hint that changes."""
        self._row.insertWidget(1, widget)

    @property
    def is_asking(self) -> bool:
        """Whether the field has no value until the user answers its `question`."""
        return self.question is not None and bool(self.question.text)

    @property
    def is_edited(self) -> bool:
        """Whether the value has changed since the field was created."""
        return self._was_changed

    def _emit_changed(self, *_: object) -> None:
        self._was_changed = True
        self.changed.emit()

    def refresh(self) -> None:
        """Update whether the field is visible and available, and the reason."""
        if "shown" in self.details:
            is_shown = self.details["shown"]()
            if self.form is not None:
                self.form.setRowVisible(self, is_shown)
            else:
                self.setVisible(is_shown)
        reason = self.details["disabled_reason"]() if "disabled_reason" in self.details else ""
        self.setEnabled(not reason)
        self.setToolTip(reason or self.details.get("tip", ""))

    def show_message(self, sentence: str) -> None:
        """Show an error for the value, or clear it."""
        if self.is_asking:
            sentence = ""  # The question stands in its place.
        self._error_label.setText(sentence)
        self._error_label.setVisible(bool(sentence))

    def mark(self, *, is_wrong: bool) -> None:
        """Give the control a red border, or its usual one."""
        if is_wrong:
            set_tone(self.control, Rating.BAD)
        elif self.control.property("tone"):
            set_tone(self.control, None)

    def offer(self, choices: Mapping[T, str] | Iterable[Choice[T]]) -> None:
        """Replace the values to choose from, without a signal, and keep the selection if possible."""
        if isinstance(self.control, ChoiceBox):
            self.control.offer(choices_of(choices))

    def focus_and_select(self) -> None:
        """Focus the field and select its text."""
        if isinstance(self.control, QLineEdit):
            self.control.selectAll()
        self.control.setFocus()

    def why_unread(self) -> str:
        """Return why the value can't be parsed, or an empty string if it is valid or not needed."""
        if self.isHidden() or not self.isEnabled() or self.value_while_blank is not None:
            return ""
        try:
            self._read()
        except ValueError as error:
            return sentence(error)
        return ""


def sentence(error: Exception) -> str:
    """Return an error's text as a sentence: capitalized, with a period, and without the middle of a huge word."""
    text = _HUGE_WORD.sub(r"\1…\2", str(error))
    if text.endswith("?"):
        return capitalized(text)
    return f"{capitalized(text.rstrip('.'))}."


def _narrow_field(control: QWidget, special_text: str = "") -> QWidget:
    """Limit the width of a number field. It shows `special_text` in place of a number."""
    metrics = control.fontMetrics()
    control.setFixedWidth(
        max(_NUMBER_LETTERS * metrics.averageCharWidth(), metrics.horizontalAdvance(f"{special_text}nn")) + 36
    )
    control.setSizePolicy(QSizePolicy.Policy.Fixed, QSizePolicy.Policy.Fixed)
    return control


def slider(name: str, caption: str, value: int, span: tuple[int, int], **details: Unpack[FieldOptions]) -> Field[int]:
    """Create a slider for a value whose exact number doesn't matter. A line below describes it."""
    control = QSlider(Qt.Orientation.Horizontal)
    control.setRange(*span)
    control.setPageStep(1)
    control.setValue(value)
    return Field(name, caption, control, (control.value, control.setValue), (control.valueChanged,), **details)


def hour_of_day(name: str, caption: str, value: float, **details: Unpack[FieldOptions]) -> Field[float]:
    """Create a field for an hour of the lab's day, 0 to 24, with minutes."""
    control = QTimeEdit(_time_of_hour(value))
    control.setDisplayFormat("HH:mm")
    control.setWrapping(True)
    first_time = control.time()

    def read() -> float:
        if control.time() == first_time:
            return value  # The field has rounded it.
        return control.time().msecsSinceStartOfDay() / 3_600_000.0

    def show(hour: float) -> None:
        control.setTime(_time_of_hour(hour))

    return Field(name, caption, _narrow_field(control), (read, show), (control.timeChanged,), **details)


def _time_of_hour(hour: float) -> QTime:
    return QTime(0, 0).addSecs(round(hour * 3600))


def number(
    name: str,
    caption: str,
    value: int,
    span: tuple[int, int],
    *,
    step: int = 1,
    least: str = "",
    **details: Unpack[FieldOptions],
) -> Field[int]:
    """Create a field for a whole number. `least` is the text for its minimum."""
    spin = WholeSpinBox()
    spin.setRange(*span)
    spin.setSingleStep(step)
    spin.setSpecialValueText(least)
    spin.setValue(value)
    return Field(
        name, caption, _narrow_field(spin, least), (spin.value, spin.setValue), (spin.valueChanged,), **details
    )


def decimal(
    name: str,
    caption: str,
    value: float,
    span: tuple[float, float],
    *,
    decimals: int = 1,
    factor: float = 1.0,
    **details: Unpack[FieldOptions],
) -> Field[float]:
    """Create a field for a decimal number. `factor` converts the displayed unit."""
    spin = ExactNumber(value, span=span, decimals=decimals, factor=factor)
    return Field(
        name, caption, _narrow_field(spin), (lambda: spin.number, spin.show_number), (spin.valueChanged,), **details
    )


def quantity(
    name: str, caption: str, value: float | None, measure: Measure, *, empty: str = "", **details: Unpack[FieldOptions]
) -> Field[float]:
    """Create a field for a size, rate or duration with its unit. `empty` explains an empty field, which means 0."""
    is_blank = bool(empty) and not value
    line = QuantityField(measure, None, None if is_blank else value)
    if empty:
        line.setPlaceholderText(empty)

    def read() -> float:
        if empty and not line.text().strip():
            return 0
        return int(line.amount) if measure in (SIZE, MEMORY) else line.amount

    def show(amount: float) -> None:
        if amount or not empty:
            line.show_amount(amount)
        else:
            line.clear()

    return Field(name, caption, line, (read, show), (line.textChanged,), **details)


def memory_size(name: str, caption: str, value: int, **details: Unpack[FieldOptions]) -> Field[int]:
    """Create a field for the memory of a VM, in bytes. It shows GB, takes any unit, and asks if MB is likely."""
    line = VmMemoryField(None, value)
    line.setMinimumWidth(_MEMORY_LETTERS * line.fontMetrics().averageCharWidth() + 36)
    return Field(name, caption, line, (lambda: int(line.amount), line.show_amount), (line.textChanged,), **details)


def text(
    name: str, caption: str, value: str, *, example: str = "", most: int = 32_767, **details: Unpack[FieldOptions]
) -> Field[str]:
    """Create a text field. Spaces at both ends are ignored."""
    line = QLineEdit(value, placeholderText=example, maxLength=most)
    return Field(name, caption, line, (lambda: line.text().strip(), line.setText), (line.textChanged,), **details)


def path_text(
    name: str, caption: str, *, example: str = "", most: int = 32_767, **details: Unpack[FieldOptions]
) -> Field[str]:
    """Create a field for a path of Windows. It ignores the quotes that Explorer's `Copy as path` adds."""
    line = QLineEdit(placeholderText=example, maxLength=most)
    return Field(name, caption, line, (lambda: line.text().strip(' "'), line.setText), (line.textChanged,), **details)


def check_box(name: str, caption: str, value: bool, **details: Unpack[FieldOptions]) -> Field[bool]:
    """Create a check box."""
    box = QCheckBox(caption)
    box.setChecked(value)
    return Field(name, caption, box, (box.isChecked, box.setChecked), (box.toggled,), **details)


def choice[T](
    name: str, caption: str, value: T, choices: Mapping[T, str] | Iterable[Choice[T]], **details: Unpack[FieldOptions]
) -> Field[T]:
    """Create a drop-down list."""
    box = ChoiceBox(choices_of(choices), value)
    return Field(name, caption, box, (lambda: box.chosen, box.choose), (box.currentIndexChanged,), **details)


def options[T](
    name: str,
    caption: str,
    value: T,
    choices: Mapping[T, str] | Iterable[Choice[T]],
    *,
    beside: bool = False,
    **details: Unpack[FieldOptions],
) -> Field[T]:
    """Create option buttons with explanations, which are below them if they are long, unless `beside`."""
    buttons = ChoiceButtons(name, choices_of(choices), value, beside=beside)
    return Field(name, caption, buttons, (lambda: buttons.chosen, buttons.choose), (buttons.toggled,), **details)


class ExactNumber(DecimalSpinBox):
    """A field for a decimal number that keeps the exact value until the user changes it.

    The number is `factor` times what is shown.
    """

    def __init__(self, number: float, *, span: tuple[float, float], decimals: int = 1, factor: float) -> None:
        """`span`: minimum and maximum in the unit that is shown."""
        super().__init__()
        self._factor = factor
        self.setDecimals(decimals)
        self.setRange(*span)
        self.show_number(number)

    def show_number(self, number: float) -> None:
        """Show another number."""
        self.setValue(number / self._factor)
        self._exact = number
        self._shown = self.value()

    @property
    def number(self) -> float:
        """The exact number that was last shown, until the user enters another one."""
        # Rounded, because 57 hundredths would be 0.5700000000000001.
        if self.value() == self._shown:
            return self._exact
        return round(self.value() * self._factor, 12)
