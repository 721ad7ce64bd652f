"""The remarks below an answer: the worst three, each with buttons that remedy it, and the rest behind a link."""

from collections.abc import Iterator, Sequence
from functools import partial
from typing import Protocol

import msgspec
from PySide6.QtCore import QEvent, QSize, Qt, Signal
from PySide6.QtGui import QPainter, QPaintEvent
from PySide6.QtWidgets import QPushButton, QWidget

from hvgui.cluster.results.brief import Remark
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink
from hvgui.gui.model.scheduling.slices import Slices
from hvgui.gui.style.plain_text import escape_mnemonic
from hvgui.gui.style.theme import colors, set_tone
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.controls import (
    Label,
    WrappedLabel,
    discard,
    hbox,
    link_button,
    push_button,
    selectable,
    show_first,
    spring,
    vbox,
)
from hvgui.gui.widgets.icon_widgets import ToneIcon

_RATING_NAMES = {
    Rating.GOOD: "OK",
    Rating.UNKNOWN: "Not known",
    Rating.IN_PROGRESS: "Information",
    Rating.WARNING: "Warning",
    Rating.BAD: "Error",
}
"""What screen readers say in place of the icon."""
_ROW_HEIGHT = 40
_BUTTON_HEIGHT = 28
_BUTTON_WIDTH = 132
_BUTTON_COLUMN = 190
"""The width that is kept free for a button, so that a text doesn't wrap anew when a remedy is found."""
_WIDEST_COLUMN, _BUTTON_PADDING = 260, 32
"""The column grows for a longer label, such as one with a date."""
AT_FIRST = 3
"""More remarks are shown on request."""


class RemedyAction(Protocol):
    """A remedy for a remark, which is shown as a button."""

    @property
    def label(self) -> str:
        """The text of the remedy's button."""

    @property
    def effect(self) -> str:
        """A sentence on what it changes."""


class RemarkLine(msgspec.Struct, frozen=True):
    """What a row shows."""

    key: object
    """Identifies the remark in a later stage of the forecast."""
    rating: Rating
    text: str
    ways: tuple[RemedyAction, ...] = ()
    drawing: str = ""
    """An icon instead of that of the rating."""
    tip: str = ""
    is_muted: bool = False


def lines_of(remarks: Sequence[Remark]) -> list[RemarkLine]:
    """Return the rows for remarks."""
    return [RemarkLine(remark.text, remark.rating, remark.text) for remark in remarks]


class RemarkRow(QWidget):
    """An icon, a sentence, a button for the best remedy, and links for the others."""

    way_chosen = Signal(object)

    def __init__(self, parent: QWidget, *, is_ruled: bool) -> None:
        """`is_ruled`: a roomy row with a line above it, and a column that is kept free for buttons."""
        super().__init__(parent)
        self._is_ruled = is_ruled
        self.line = RemarkLine(None, Rating.UNKNOWN, "")
        self.buttons: list[QPushButton] = []
        self._sign = ToneIcon(self, pixels=16)
        self._words = selectable(WrappedLabel(parent=self))
        self._links = hbox(spring(), spacing=16)
        self._end = hbox(spring(), margins=0)
        self._column = QWidget(self)
        self._column.setFixedWidth(_BUTTON_COLUMN)
        self._column.setLayout(self._end)
        text_column = vbox(spring(), self._words, self._links, spring(), spacing=0)
        margins = (2, 6, 0, 5) if is_ruled else (0, 3, 0, 3)
        self.setLayout(hbox(self._sign, (text_column, 1), self._column, margins=margins, spacing=10))
        self._column.setMinimumHeight(_ROW_HEIGHT - 11 if is_ruled else 0)

    def show_line(self, line: RemarkLine) -> None:
        """Show another line, or a newer state of the same."""
        before, self.line = self.line, line
        if line == before:
            return
        self._words.setText(line.text)
        self._words.setToolTip(line.tip)
        is_muted = line.rating is Rating.UNKNOWN or line.is_muted
        set_tone(self._words, Ink.MUTED if is_muted else None)
        self._sign.show_tone(line.rating, line.drawing)
        self._sign.setAccessibleName(tr(_RATING_NAMES[line.rating]))
        if line.ways != before.ways:
            self._show_ways(line.ways)
        if self.buttons:
            self._column.setFixedWidth(max(_BUTTON_COLUMN, self.buttons[0].sizeHint().width()))
        elif self._is_ruled and line.rating.is_trouble:
            self._column.setFixedWidth(_BUTTON_COLUMN)
        else:
            self._column.setFixedWidth(0)

    def height_at(self, width: int) -> int:
        """Return the height that the row needs, even if it's new or hidden, and so wasn't laid out."""
        if (layout := self.layout()) is not None:
            layout.activate()
        return self.heightForWidth(width)

    def _show_ways(self, ways: tuple[RemedyAction, ...]) -> None:
        discard(*self.buttons)
        self.buttons = []
        for way in ways:
            label = self.fontMetrics().elidedText(
                way.label, Qt.TextElideMode.ElideMiddle, _WIDEST_COLUMN - _BUTTON_PADDING
            )
            run = partial(self.way_chosen.emit, way)
            if self.buttons:
                button = link_button(escape_mnemonic(way.label), "way out", run)
                self._links.insertWidget(len(self.buttons) - 1, button)
            else:
                button = push_button(escape_mnemonic(label), "way out", run)
                button.setProperty("role", "side")
                button.setFixedHeight(max(_BUTTON_HEIGHT, self.fontMetrics().height() + 10))
                button.setMinimumWidth(_BUTTON_WIDTH)
                self._end.addWidget(button)
            tooltip = way.effect
            if label != way.label:
                tooltip = f"{way.label}. {way.effect}".strip()
            button.setToolTip(tooltip)
            button.setAccessibleName(way.label)
            button.setAccessibleDescription(self.line.text)
            self.buttons.append(button)

    def paintEvent(self, _event: QPaintEvent) -> None:
        """Draw the line above the row."""
        if self._is_ruled:
            with QPainter(self) as painter:
                painter.fillRect(0, 0, self.width(), 1, colors().border)


class RemarkList(QWidget):
    """A list of `RemarkRow`s. If it has a heading, there are lines between the rows.

    While the pointer is on the list, rows keep their places and new ones are added at the end.
    """

    way_chosen = Signal(object)
    rearranged = Signal()
    """Emitted when the rows are complete, so that their area can take their height."""

    def __init__(self, heading: str, name: str) -> None:
        super().__init__()
        self.setObjectName(name)
        self.setAccessibleName(heading or tr("Findings"))
        self._is_ruled = bool(heading)
        self._rows: dict[object, RemarkRow] = {}
        self._lines: dict[object, RemarkLine] = {}
        self.shows_all, self._at_first = False, AT_FIRST
        self._room: QSize | None = None
        self._min_count = 0
        self._slices = Slices("show findings", self, steps=4)
        self._column = vbox(spacing=0)
        self.more = link_button("", "more findings", self._toggle)
        title = Label(heading, role="section")
        title.setContentsMargins(0, 0, 0, 8)
        self.setLayout(vbox(title, self._column, hbox(self.more, spring()), margins=0, spacing=0))
        title.setVisible(bool(heading))
        self.more.hide()

    @property
    def rows(self) -> list[RemarkRow]:
        """The rows from top to bottom."""
        return sorted(self._rows.values(), key=self._column.indexOf)

    def show_lines(self, lines: Sequence[RemarkLine], *, is_new: bool) -> None:
        """Show the lines of another plan, or of a later stage of the same one."""
        self._lines = {}
        for line in lines:
            key = line.key
            while key in self._lines:  # Two lines with one key both get a row.
                key = (key,)
            self._lines[key] = line
        self._slices.begin(self._arrange(in_order=is_new or not self.underMouse()))

    def show_at_first(self, count: int) -> None:
        """Put all but so many remarks behind the link."""
        if count != self._at_first:
            self._at_first = count
            self._slices.begin(self._arrange(in_order=True))

    def fit_into(self, room: QSize, min_count: int) -> None:
        """Put the remarks that this room would cut behind the link too, except for the first `min_count`."""
        self._room = room
        self._min_count = min_count
        self._show_fitting_rows()

    def _arrange(self, *, in_order: bool) -> Iterator[None]:
        keys = list(self._lines)
        shown = keys if self.shows_all else keys[: self._at_first]
        if not in_order:
            shown = [key for key in keys if key in shown or key in self._rows]
        for key in self._rows.keys() - set(shown):
            removed = self._rows.pop(key)
            self._column.removeWidget(removed)
            discard(removed)
        for index, key in enumerate(shown):
            row = self._rows.get(key)
            if row is None:
                row = self._rows[key] = RemarkRow(self, is_ruled=self._is_ruled)
                row.way_chosen.connect(self.way_chosen)
                self._column.addWidget(row)
            if in_order and self._column.indexOf(row) != index:
                self._column.removeWidget(row)
                self._column.insertWidget(index, row)
            if row.line != self._lines[key]:
                row.show_line(self._lines[key])
                row.show()
                yield
        self._show_fitting_rows()
        self.rearranged.emit()

    def _show_fitting_rows(self) -> None:
        rows = self.rows
        fitting_count = self._fitting_count(rows)
        count_at_first = min(self._at_first, fitting_count)
        shown_count = len(rows) if self.shows_all else fitting_count
        show_first(rows, shown_count)
        hidden_count = len(self._lines) - shown_count
        if not hidden_count:
            self.more.setText(tr("Show less"))
        elif shown_count or self._room is None:
            self.more.setText(tr("{count} more", count=f"{hidden_count:,}"))
        else:
            self.more.setText(counted(hidden_count, "{count} finding", "{count} findings"))
        self.more.setVisible(bool(hidden_count) or (self.shows_all and len(self._lines) > count_at_first))

    def _fitting_count(self, rows: Sequence[RemarkRow]) -> int:
        if self._room is None:
            return len(rows)
        height = 0
        for count, row in enumerate(rows):
            height += row.height_at(self._room.width())
            if height > self._room.height() and count >= self._min_count:
                return count
        return len(rows)

    def _toggle(self) -> None:
        self.shows_all = not self.shows_all
        self._slices.begin(self._arrange(in_order=True))

    def leaveEvent(self, event: QEvent) -> None:
        """Put the worst first again."""
        super().leaveEvent(event)
        self._slices.begin(self._arrange(in_order=True))
