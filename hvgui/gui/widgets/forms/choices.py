"""Controls to select one of several values: a drop-down list, or buttons with explanations."""

import re
from collections.abc import Hashable, Iterable, Mapping

import msgspec
import shiboken6
from PySide6.QtCore import QEvent, QSignalBlocker, Qt, Signal
from PySide6.QtGui import QHelpEvent, QPaintEvent, QStandardItemModel
from PySide6.QtWidgets import (
    QButtonGroup,
    QComboBox,
    QListView,
    QRadioButton,
    QStyle,
    QStyleOptionComboBox,
    QStylePainter,
    QToolTip,
    QWidget,
)

from hvgui.cluster.results.tones import Ink
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import WrappedLabel, enable_unless, grid_layout

_MANY_CHOICES = 200
_MIN_LETTERS = 18
_BESIDE_ICON = 4
_LIST_FRAME = 24
"""Space for the frame and the scroll bar of an open list."""
_MAX_LETTERS_BESIDE = 48
"""Longer explanations are placed below their button instead of beside it."""

_ENDING_SIZE = re.compile(r"[,:] [\d.,]+ [kMGTP]?B( \w+)?$")


class Choice[T: Hashable | None](msgspec.Struct, frozen=True):
    """A value with its name and explanation. If it has a reason, it can't be selected now."""

    value: T
    title: str
    explanation: str = ""
    reason: str = ""


def choices_of[T: Hashable | None](titles: Mapping[T, str] | Iterable[Choice[T]]) -> tuple[Choice[T], ...]:
    """Return choices, which may be given as a dictionary of titles by value."""
    if isinstance(titles, Mapping):
        return tuple(Choice(value, title) for value, title in titles.items())
    return tuple(titles)


def described_choices[T: Hashable | None](texts: Mapping[T, tuple[str, str]]) -> list[Choice[T]]:
    """Return the choices for a table of titles and explanations, which it translates."""
    return [Choice(value, tr(title), tr(explanation)) for value, (title, explanation) in texts.items()]


class ChoiceBox[T: Hashable | None](QComboBox):
    """A drop-down list."""

    def __init__(self, choices: tuple[Choice[T], ...], value: T) -> None:
        super().__init__()
        self.setMinimumContentsLength(_MIN_LETTERS)
        self.setSizeAdjustPolicy(QComboBox.SizeAdjustPolicy.AdjustToMinimumContentsLengthWithIcon)
        self.choices: tuple[Choice[T], ...] = ()
        self.offer(choices)
        self.choose(value)

    @property
    def chosen(self) -> T:
        """Return the selected value. Raises ValueError if the list is empty."""
        if self.currentIndex() < 0:
            raise ValueError("there is nothing to select")
        return self.choices[self.currentIndex()].value

    def choose(self, value: T | None) -> None:
        """Select a value, or the first one if it isn't in the list."""
        row = next((row for row, choice in enumerate(self.choices) if choice.value == value), 0)
        self.setCurrentIndex(row if self.choices else -1)

    def offer(self, choices: tuple[Choice[T], ...]) -> None:
        """Replace the choices and keep the selection, without a signal."""
        if choices == self.choices:
            return
        before = self.chosen if self.currentIndex() >= 0 else None
        blocker = QSignalBlocker(self)
        self.clear()
        self.choices = choices
        if len(choices) > _MANY_CHOICES and isinstance(view := self.view(), QListView):
            view.setUniformItemSizes(True)  # Otherwise Qt measures all rows whenever the box is styled.
        self.addItems([choice.title for choice in choices])
        model = self.model()
        for row, choice in enumerate(choices):
            if choice.reason and isinstance(model, QStandardItemModel):
                item = model.item(row)
                item.setEnabled(False)
                shiboken6.invalidate(item)  # `clear` deletes it without telling PySide: see `layout_items`.
                self.setItemData(row, choice.reason, Qt.ItemDataRole.ToolTipRole)
        self.choose(before)
        blocker.unblock()

    def _shortened(self, option: QStyleOptionComboBox) -> str:
        """Return the selected text, elided if too long. Sizes are never cut in half, as in "...0 GB free"."""
        part = QStyle.SubControl.SC_ComboBoxEditField
        room = self.style().subControlRect(QStyle.ComplexControl.CC_ComboBox, option, part, self).width() - 2
        if not self.itemIcon(self.currentIndex()).isNull():
            room -= self.iconSize().width() + _BESIDE_ICON
        metrics = self.fontMetrics()
        text = self.currentText()
        if metrics.horizontalAdvance(text) > room and (size := _ENDING_SIZE.search(text)):
            name_room = room - metrics.horizontalAdvance(size[0])
            if name := metrics.elidedText(text[: size.start()], Qt.TextElideMode.ElideMiddle, name_room):
                return name + size[0]
        return metrics.elidedText(text, Qt.TextElideMode.ElideMiddle, room)

    def paintEvent(self, _event: QPaintEvent) -> None:
        """Elide long text, which Qt would just clip."""
        option = QStyleOptionComboBox()
        self.initStyleOption(option)
        option.currentText = self._shortened(option)
        painter = QStylePainter(self)
        painter.drawComplexControl(QStyle.ComplexControl.CC_ComboBox, option)
        painter.drawControl(QStyle.ControlElement.CE_ComboBoxLabel, option)
        painter.end()

    def event(self, event: QEvent) -> bool:
        """Show a text that was cut off as the tooltip."""
        if isinstance(event, QHelpEvent) and event.type() is QEvent.Type.ToolTip:
            option = QStyleOptionComboBox()
            self.initStyleOption(option)
            if self._shortened(option) != self.currentText():
                QToolTip.showText(event.globalPos(), self.currentText(), self)
                return True
        return super().event(event)

    def showPopup(self) -> None:
        """Open the list as wide as its longest text."""
        self.view().setMinimumWidth(self.view().sizeHintForColumn(0) + _LIST_FRAME)
        super().showPopup()


class ChoiceButtons[T: Hashable | None](QWidget):
    """A group of option buttons, one for each value, with their explanations."""

    toggled = Signal()

    def __init__(self, name: str, choices: tuple[Choice[T], ...], value: T, *, beside: bool = False) -> None:
        """`beside`: whether long explanations are beside their buttons too."""
        super().__init__()
        self.buttons: dict[T, QRadioButton] = {}
        self._group = QButtonGroup(self)
        grid = grid_layout(self, across=16, down=6)
        grid.setColumnStretch(1, 1)
        is_beside = beside or all(len(choice.explanation) <= _MAX_LETTERS_BESIDE for choice in choices)
        for choice in choices:
            button = self.buttons[choice.value] = QRadioButton(choice.title, self)
            button.setObjectName(f"{name} {getattr(choice.value, 'value', choice.value)}".lower())
            button.setAccessibleDescription(choice.explanation)
            button.setChecked(choice.value == value)
            enable_unless(button, choice.reason)
            self._group.addButton(button)
            row = grid.rowCount()
            grid.addWidget(button, row, 0, 1, 1 if is_beside and choice.explanation else 2)
            if choice.explanation:
                explained = WrappedLabel(choice.explanation, self, tone=Ink.MUTED)
                explained.setIndent(0 if is_beside else 24)
                if is_beside:
                    grid.addWidget(explained, row, 1)
                else:
                    grid.addWidget(explained, row + 1, 0, 1, 2)
        self.setFocusProxy(self.buttons[value])
        self._group.buttonToggled.connect(self._emit_changed)

    @property
    def chosen(self) -> T:
        """Return the selected value."""
        return next(value for value, button in self.buttons.items() if button.isChecked())

    def choose(self, value: T) -> None:
        """Select a value."""
        self.buttons[value].setChecked(True)

    def leave_open(self) -> None:
        """Clear the selection until the user makes one."""
        self._group.setExclusive(False)
        for button in self.buttons.values():
            button.setChecked(False)
        self._group.setExclusive(True)

    @property
    def is_left_open(self) -> bool:
        """Return whether nothing is selected."""
        return self._group.checkedButton() is None

    def _emit_changed(self, _button: object, is_checked: bool) -> None:
        if is_checked:
            self.setFocusProxy(self.buttons[self.chosen])
            self.toggled.emit()
