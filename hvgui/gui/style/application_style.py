"""Rules for all widgets: plain text, tooltips for cut-off cells, number entry, and windows that fit the screen.

Qt asks the style to polish each widget before it is first drawn, including widgets that Qt creates itself.
"""

from typing import cast

from PySide6.QtCore import QCoreApplication, QEvent, QModelIndex, QObject, QPersistentModelIndex, QSize, Qt, QTimer
from PySide6.QtGui import QHelpEvent, QPalette
from PySide6.QtWidgets import (
    QAbstractItemView,
    QAbstractSpinBox,
    QApplication,
    QDialog,
    QDoubleSpinBox,
    QFileDialog,
    QLabel,
    QLineEdit,
    QListWidget,
    QMainWindow,
    QMessageBox,
    QProxyStyle,
    QSpinBox,
    QStyledItemDelegate,
    QStyleOptionViewItem,
    QToolTip,
    QTreeWidget,
    QWidget,
)

from hvgui.gui.style.plain_text import draw_as_text
from hvgui.gui.style.screen_fit import is_on_wayland, keep_on_screen, move_on_screen, shrink_to_screen
from hvgui.gui.style.translate import tr
lazy from hvgui.gui.style.number_format import why_unclear
lazy from hvgui.gui.style.window_edge import give_edge

_NUMBER_MARGIN = 6

_NO_DESCRIPTION = " "
"""In place of an empty one, Qt would take the placeholder."""

_PAUSE_MS = 600
_COMPLETE_FIRST = frozenset({QEvent.Type.MouseButtonPress, QEvent.Type.Shortcut, QEvent.Type.WindowDeactivate})


class ApplicationStyle(QProxyStyle):
    """Makes labels show plain text, applies numbers only once they are complete, and gives clipped cells a tooltip."""

    def __init__(self) -> None:
        super().__init__("fusion")

    def polish(self, target: QWidget | QApplication | QPalette) -> None:  # type: ignore[override]  # three overloads
        if isinstance(target, QLabel):
            draw_as_text(target)
        elif isinstance(target, QAbstractSpinBox):
            count_when_complete(target)
            _indent(target)
        elif isinstance(target, QLineEdit):
            speak_placeholder_only_while_empty(target)
        elif isinstance(target, QTreeWidget | QListWidget):
            show_cut_cells_in_tooltips(target)
        elif isinstance(target, QDialog | QMainWindow) and not isinstance(target, QMessageBox | QFileDialog):
            # A message box fits itself. A file dialog is polished by its constructor, so `target` is a second Python
            # object for it. Keeping that one crashes PySide when the dialog is deleted.
            keep_on_screen(target)
            if isinstance(target, QDialog) and is_on_wayland():
                give_edge(target)
        super().polish(target)


def _indent(field: QAbstractSpinBox) -> None:
    """Align the number with the text in other fields. A style sheet can't do that for number fields."""
    line = field.findChild(QLineEdit)
    if line is not None:
        line.setTextMargins(_NUMBER_MARGIN, 0, 0, 0)


class _PlaceholderSilencer(QObject):
    """Qt describes a field by its placeholder, even while the field shows something else."""

    def __init__(self, line: QLineEdit) -> None:
        super().__init__(line)
        line.textChanged.connect(self._follow_text)
        self._follow_text()

    def _follow_text(self) -> None:
        line = cast("QLineEdit", self.parent())
        if line.accessibleDescription() not in ("", _NO_DESCRIPTION):
            return
        hides_placeholder = bool(line.text() and line.placeholderText() and not line.toolTip())
        line.setAccessibleDescription(_NO_DESCRIPTION if hides_placeholder else "")


def speak_placeholder_only_while_empty(line: QLineEdit) -> None:
    """Keep screen readers from reading a placeholder that isn't shown. Further calls have no effect."""
    if line.findChild(_PlaceholderSilencer) is None:
        _PlaceholderSilencer(line)


class _CutCells(QStyledItemDelegate):
    """Qt's own delegate, except for the tooltip."""

    def helpEvent(
        self,
        event: QHelpEvent,
        view: QAbstractItemView,
        option: QStyleOptionViewItem,
        index: QModelIndex | QPersistentModelIndex,
    ) -> bool:
        text = index.data(Qt.ItemDataRole.DisplayRole)
        is_tip = event.type() is QEvent.Type.ToolTip and not index.data(Qt.ItemDataRole.ToolTipRole)
        if is_tip and isinstance(text, str) and self.sizeHint(option, index).width() > option.rect.width():
            QToolTip.showText(event.globalPos(), text, view)
            return True
        return super().helpEvent(event, view, option, index)


def show_cut_cells_in_tooltips(view: QTreeWidget | QListWidget) -> None:
    """Give a list tooltips for clipped cells, unless it draws its cells itself."""
    if type(view.itemDelegate()) is QStyledItemDelegate:
        view.setItemDelegate(_CutCells(view))


class TypedNumber(QObject):
    """Delays `valueChanged` of one number field until the number is complete. It's a child of the field."""

    def __init__(self, field: QAbstractSpinBox, line: QLineEdit) -> None:
        super().__init__(field)
        self._field = field
        self._line = line
        self._pause = QTimer(self, singleShot=True, interval=_PAUSE_MS)
        self._pause.setObjectName("typed number")
        self._pause.timeout.connect(self._complete)
        field.setKeyboardTracking(False)
        line.textEdited.connect(self._on_text_edited)
        field.editingFinished.connect(self._end)
        _application().aboutToQuit.connect(self._end)
        line.inputRejected.connect(self._show_hint)

    def eventFilter(self, watched: QObject, event: QEvent) -> bool:
        """Complete the number before any other action of the user."""
        if event.type() in _COMPLETE_FIRST or (event.type() is QEvent.Type.Hide and watched is self._field):
            self._complete()
        return super().eventFilter(watched, event)

    def _on_text_edited(self) -> None:
        QToolTip.hideText()  # A hint was about the previous text.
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
            self._show_hint()

    def _show_hint(self) -> None:
        """Say below the field what to enter, if the number is unclear, too small or can't get another digit."""
        field = self._field
        if isinstance(field, QSpinBox | QDoubleSpinBox):
            ends = (field.minimum(), field.maximum())
            # The two field types take different number types.
            numbers = (field.textFromValue(end) for end in ends)  # type: ignore[arg-type]
            least, most = (f"{field.prefix()}{number}{field.suffix()}" for number in numbers)
            hint = tr("Enter a number from {least} to {most}.", least=least, most=most)
            show_hint_below(field, why_unclear(field) or hint)


def show_hint_below(field: QWidget, hint: str) -> None:
    """Show a tooltip below a field."""
    QToolTip.showText(field.mapToGlobal(field.rect().bottomLeft()), hint, field)


def count_when_complete(field: QAbstractSpinBox) -> None:
    """Make a field report its number only once it's complete. Further calls have no effect."""
    line = field.findChild(QLineEdit)
    if line is not None and field.keyboardTracking():
        TypedNumber(field, line)


def _application() -> QCoreApplication:
    application = QCoreApplication.instance()
    if application is None:
        raise RuntimeError("there is no application")
    return application


def grow_on_screen(window: QWidget, least: QSize) -> None:
    """Make an open window at least this large, and move it so that it stays fully on its screen."""
    window.resize(window.size().expandedTo(least))
    shrink_to_screen(window)
    move_on_screen(window)
