"""Basic controls: row and column layouts, buttons, and labels that wrap or shorten their text."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass

from PySide6.QtCore import QEvent, QSize, Qt
from PySide6.QtGui import QAction, QFontDatabase, QFontMetrics, QKeyEvent, QResizeEvent
from PySide6.QtWidgets import (
    QBoxLayout,
    QFrame,
    QGridLayout,
    QHBoxLayout,
    QLabel,
    QLayout,
    QLineEdit,
    QMenu,
    QPlainTextEdit,
    QProgressBar,
    QPushButton,
    QScrollArea,
    QSizePolicy,
    QVBoxLayout,
    QWidget,
)

from hvgui.cluster.results.tones import Ink, Tone
from hvgui.gui.style.painting import semibold
from hvgui.gui.style.theme import set_tone, tone_property
from hvgui.gui.style.translate import tr
lazy from hvgui.cluster.results.brief import sentences_of

Margins = int | tuple[int, int, int, int]


TextWithTone = str | tuple[str, Tone | None]
"""A text, or a text with its tone."""


@dataclass(frozen=True)
class Spring:
    """Empty space in a box that grows. Its factor is relative to those of other parts."""

    factor: int


def spring(factor: int = 1) -> Spring:
    """Return empty space between, before or after other parts."""
    return Spring(factor)


@dataclass(frozen=True)
class Spacer:
    """A fixed space between two parts."""

    pixels: int


Part = QWidget | QLayout | Spring | Spacer | tuple[QWidget | QLayout, int] | tuple[QWidget, int, Qt.AlignmentFlag]
"""A part of a box. With a factor, it grows. With an alignment, it keeps its size and moves to that side."""


def hbox(*parts: Part, spacing: int | None = None, margins: Margins | None = None) -> QHBoxLayout:
    """Arrange parts in a row."""
    return _add_parts(QHBoxLayout(), parts, spacing, margins)


def vbox(*parts: Part, spacing: int | None = None, margins: Margins | None = None) -> QVBoxLayout:
    """Arrange parts in a column."""
    return _add_parts(QVBoxLayout(), parts, spacing, margins)


def _add_parts[B: QBoxLayout](box: B, parts: tuple[Part, ...], spacing: int | None, margins: Margins | None) -> B:
    if spacing is not None:
        box.setSpacing(spacing)
    if isinstance(margins, int):
        box.setContentsMargins(margins, margins, margins, margins)
    elif margins is not None:
        box.setContentsMargins(*margins)
    for part in parts:
        if isinstance(part, tuple) and len(part) == 3:
            box.addWidget(*part)
            continue
        item, factor = part if isinstance(part, tuple) else (part, 0)
        if isinstance(item, Spring):
            box.addStretch(item.factor)
        elif isinstance(item, Spacer):
            box.addSpacing(item.pixels)
        elif isinstance(item, QLayout):
            box.addLayout(item, factor)  # Without a parent widget, it wraps no items: see `layout_items`.
        else:
            box.addWidget(item, factor)
    return box


def grid_layout(
    parent: QWidget, *, across: int, down: int, margins: tuple[int, int, int, int] = (0, 0, 0, 0)
) -> QGridLayout:
    """Give a widget an empty grid, with these spaces between its columns and between its rows."""
    grid = QGridLayout(parent)
    grid.setContentsMargins(*margins)
    grid.setHorizontalSpacing(across)
    grid.setVerticalSpacing(down)
    return grid


def with_name[W: QWidget](widget: W, name: str, accessible_name: str = "") -> W:
    """Set a widget's object name, and the name for screen readers if it has no caption."""
    widget.setObjectName(name)
    if accessible_name:
        widget.setAccessibleName(accessible_name)
    return widget


class Button(QPushButton):
    """A push button that Enter presses, with room for the bold text of a main button, which Qt doesn't measure."""

    def sizeHint(self) -> QSize:
        size = super().sizeHint()
        if not self.isDefault():
            return size
        bold = semibold(self.font())
        text = self.text()
        flag = Qt.TextFlag.TextShowMnemonic
        extra_width = QFontMetrics(bold).size(flag, text).width() - self.fontMetrics().size(flag, text).width()
        return QSize(size.width() + max(0, extra_width), size.height())

    def keyPressEvent(self, event: QKeyEvent) -> None:
        """Let Enter press the focused button. Qt only does this for the highlighted default button."""
        if event.key() in (Qt.Key.Key_Return, Qt.Key.Key_Enter):
            self.click()
        else:
            super().keyPressEvent(event)

    def minimumSizeHint(self) -> QSize:
        return self.sizeHint()


def push_button(
    text: str, name: str, run: Callable[[], object] | None = None, parent: QWidget | None = None
) -> QPushButton:
    """Return a button that calls `run` when clicked."""
    button = Button(text, parent)
    button.setObjectName(name)
    button.setAutoDefault(False)
    if run is not None:
        button.clicked.connect(lambda *_: run())
    return button


def link_button(text: str, name: str, run: Callable[[], object]) -> QPushButton:
    """Return a button that looks like a link."""
    button = push_button(text, name, run)
    button.setProperty("role", "link")
    button.setCursor(Qt.CursorShape.PointingHandCursor)
    return button


def switch_button(
    text: str, name: str, run: Callable[[], object] | None = None, parent: QWidget | None = None
) -> QPushButton:
    """Return a low button that stays pressed, for switching between views."""
    button = push_button(text, name, run, parent)
    button.setProperty("role", "side")
    button.setCheckable(True)
    return button


def enable_unless(widget: QWidget | QAction, reason: str, tip: str = "") -> None:
    """Disable a widget with the reason as its tooltip. Without a reason, enable it and show `tip`."""
    widget.setEnabled(not reason)
    widget.setToolTip(reason or tip)


def popup_menu(parent: QWidget, name: str = "") -> QMenu:
    """Return an empty menu that shows tooltips, and deletes itself when it closes."""
    menu = with_name(QMenu(parent), name)
    menu.setAttribute(Qt.WidgetAttribute.WA_DeleteOnClose)
    menu.setToolTipsVisible(True)
    return menu


def progress_bar(parent: QWidget | None, name: str = "progress") -> QProgressBar:
    """Return a progress bar without a percentage."""
    bar = with_name(QProgressBar(parent), name, tr("Progress"))
    bar.setTextVisible(False)
    return bar


def selectable[L: QLabel](label: L) -> L:
    """Let the user select and copy the text of a label, and return it."""
    label.setTextInteractionFlags(Qt.TextInteractionFlag.TextSelectableByMouse)
    return label


def filter_field(name: str, hint: str, parent: QWidget | None = None) -> QLineEdit:
    """Return a field for a search, with a button that clears it."""
    return with_name(QLineEdit(parent, placeholderText=hint, clearButtonEnabled=True), name, hint)


def read_only_text(name: str, accessible_name: str, *, is_code: bool = True) -> QPlainTextEdit:
    """Return a box for long text that can be selected and copied. Code has a fixed-width font."""
    box = with_name(QPlainTextEdit(readOnly=True, tabChangesFocus=True), name, accessible_name)
    if is_code:
        box.setFont(QFontDatabase.systemFont(QFontDatabase.SystemFont.FixedFont))
    return box


def show_first(widgets: Sequence[QWidget], count: int) -> None:
    """Show this number of widgets, and hide the rest."""
    for number, widget in enumerate(widgets):
        widget.setVisible(number < count)


def discard(*widgets: QWidget) -> None:
    """Hide widgets now, and delete them when the event loop is next reached."""
    for widget in widgets:
        widget.hide()
        widget.deleteLater()


def replace_widget(layout: QLayout, old: QWidget) -> QWidget:
    """Delete a widget of a layout, and return the empty one that takes its place."""
    new = QWidget(old.parentWidget())
    layout.replaceWidget(old, new)
    discard(old)
    return new


class ScrollArea(QScrollArea):
    """A scroll area without frame, background or tab stop, whose content is as wide as the area."""

    def __init__(self, parent: QWidget | None = None, *, scrolls_sideways: bool = True) -> None:
        super().__init__(parent)
        self.setWidgetResizable(True)
        self.setFrameShape(QFrame.Shape.NoFrame)
        self.setFocusPolicy(Qt.FocusPolicy.NoFocus)
        if not scrolls_sideways:
            self.setHorizontalScrollBarPolicy(Qt.ScrollBarPolicy.ScrollBarAlwaysOff)

    def set_content(self, content: QWidget) -> None:
        """Show a widget on the background of what lies behind the area."""
        self.setWidget(content)
        self.viewport().setAutoFillBackground(False)
        content.setAutoFillBackground(False)


class Label(QLabel):
    """A label with a role (`section`, `strong`, `title`) and a tone."""

    def __init__(
        self, text: str = "", parent: QWidget | None = None, *, role: str = "", tone: Tone | None = None, name: str = ""
    ) -> None:
        super().__init__(text, parent)
        self.setProperty("role", role)
        self.setProperty("tone", tone_property(tone))
        self.setObjectName(name)


def heading_for(field: QWidget, text: str) -> Label:
    """Return a heading whose access key moves the focus to a field."""
    label = Label(text, role="section")
    label.setBuddy(field)
    return label


class WrappedLabel(Label):
    """A label with wrapped text. It sets its own height once its width is known, which layouts get wrong."""

    def __init__(
        self, text: str = "", parent: QWidget | None = None, *, role: str = "", tone: Tone | None = None, name: str = ""
    ) -> None:
        super().__init__(text, parent, role=role, tone=tone, name=name)
        self.setWordWrap(True)

    def setText(self, text: str) -> None:
        if text != self.text():
            super().setText(text)
            self._fit()

    def resizeEvent(self, event: QResizeEvent) -> None:
        super().resizeEvent(event)
        if event.oldSize().width() != event.size().width():
            self._fit()

    def _fit(self) -> None:
        # QLabel never asks for less than its minimum height, so a wider label would stay too tall.
        self.setMinimumHeight(0)
        self.setFixedHeight(max(0, self.heightForWidth(self.width())) if self.text() else 0)


class Explanation(WrappedLabel):
    """An explanation in a form: constant, or computed again after every change."""

    def __init__(self, source: str | Callable[[], TextWithTone], *, name: str = "", role: str | None = None) -> None:
        """The text is muted unless it's given a role. The empty role is plain text."""
        self._usual_tone = Ink.MUTED if role is None else None
        text = source if isinstance(source, str) else ""
        super().__init__(text, role=role or "", tone=self._usual_tone, name=name)
        self._source = None if isinstance(source, str) else source

    def refresh(self) -> None:
        """Update the text. It is empty while a field can't be read or its object no longer exists."""
        if self._source is None:
            return
        try:
            result = self._source()
        except ValueError, LookupError:
            result = ""
        text, tone = (result, None) if isinstance(result, str) else result
        self.setText(text)
        set_tone(self, tone or self._usual_tone)
        self.setVisible(bool(text))


class ElidedLabel(Label):
    """A line of text that is shortened to fit, so that it never widens its window."""

    def __init__(self, parent: QWidget | None = None, *, role: str | None = None, name: str = "") -> None:
        """The text is muted unless it's given a role. The empty role is plain text."""
        super().__init__(parent=parent, role=role or "", tone=Ink.MUTED if role is None else None, name=name)
        self._full_text = ""
        self.setTextFormat(Qt.TextFormat.PlainText)
        self.setSizePolicy(QSizePolicy.Policy.Ignored, QSizePolicy.Policy.Preferred)

    def show_message(self, text: str) -> None:
        """Set the text."""
        if text == self._full_text:
            return
        self._full_text = text
        self.setAccessibleName(text)
        self._fit()

    def whole_text(self) -> str:
        """The full text."""
        return self._full_text

    def minimumSizeHint(self) -> QSize:
        """Allow any width."""
        return QSize(20, super().minimumSizeHint().height())

    def resizeEvent(self, event: QResizeEvent) -> None:
        """Shorten the text to fit."""
        super().resizeEvent(event)
        self._fit()

    def _fit(self) -> None:
        shown = self.shorten(self._full_text, max(10, self.width()))
        self.setText(shown)
        self.setToolTip("" if shown == self._full_text else self._full_text)

    def shorten(self, text: str, width: int) -> str:
        """Return as much of a text as fits into a width."""
        return self.fontMetrics().elidedText(text, Qt.TextElideMode.ElideRight, width)


class SentenceLabel(ElidedLabel):
    """A line that leaves out the sentences for which it has no room. Only the leading ones are ever cut."""

    leading_count = 1
    """How many sentences are never left out."""

    def shorten(self, text: str, width: int) -> str:
        sentences = list(sentences_of(text))
        while len(sentences) > self.leading_count and super().shorten(text, width) != text:
            sentences.pop()
            text = " ".join(sentences)
        return super().shorten(text, width)


class FontSizedWidget(QWidget):
    """A painted widget whose size follows the size of text. Subclasses call `fit_to_font` once they are built."""

    def fit_to_font(self) -> None:
        """Set the size for the current font."""
        raise NotImplementedError

    def changeEvent(self, event: QEvent) -> None:
        """Follow a new size of text."""
        super().changeEvent(event)
        if event.type() is QEvent.Type.FontChange:
            self.fit_to_font()
