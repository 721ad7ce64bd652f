"""The table What changes: what each VM has now, and what it has afterward."""

import re
from collections.abc import Sequence

from PySide6.QtCore import QSize, Qt
from PySide6.QtGui import QPainter, QPaintEvent
from PySide6.QtWidgets import QLabel, QSizePolicy, QWidget

from hvgui.cluster.results.rating import NEUTRAL, Rating
from hvgui.cluster.results.tones import Ink
from hvgui.gui.style.theme import colors
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Label, ScrollArea, hbox, spring, vbox, with_name
from hvgui.gui.widgets.icon_widgets import ToneIcon
from hvgui.requests.difference.changes import VmChange, VmDifference

_ICON_PIXELS = 16
_MIN_LINES = 6
_UNBROKEN_RUN = re.compile(r"[^\s\\]*\\|[^\s\\]{18}(?=\S)")
"""A label only wraps between words, so it would cut off a long path or name."""


class DifferenceTable(ScrollArea):
    """A row for each change, below a heading for each of several VMs. Texts wrap, and a long table scrolls."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent, scrolls_sideways=False)
        with_name(self, "what changes", tr("What changes"))
        self.setFocusPolicy(Qt.FocusPolicy.StrongFocus)
        self.setSizePolicy(QSizePolicy.Policy.Expanding, QSizePolicy.Policy.Expanding)
        self.setMinimumHeight(_MIN_LINES * self.fontMetrics().lineSpacing())
        self.lines: list[str] = []
        """The headings and the rows, as a screen reader gets them."""

    def sizeHint(self) -> QSize:
        """Take the room that is left, so that no number of rows makes the dialog grow."""
        return self.minimumSize()

    def show_differences(self, differences: Sequence[VmDifference]) -> None:
        """Show other rows."""
        titles = (_make_cell(tr(title), is_muted=True) for title in ("What changes", "Now", "Afterward"))
        rows = [_make_row(*titles)]
        self.lines = []
        for number, difference in enumerate(differences, start=1):
            if len(differences) > 1:
                self.lines.append(f"{number}. {difference.name}")
                rows.append(_make_heading(self.lines[-1]))
            for change in difference.changes:
                self.lines.append(_describe_change(change))
                rows.append(_make_row_of_change(change))
        content = QWidget()
        content.setLayout(vbox(*rows, spring(), margins=0, spacing=0))
        self.set_content(content)
        self.setAccessibleDescription("\n".join(self.lines))


class _RuledRow(QWidget):
    def paintEvent(self, _event: QPaintEvent) -> None:
        with QPainter(self) as painter:
            painter.fillRect(0, self.height() - 1, self.width(), 1, colors().border)


def _describe_change(change: VmChange) -> str:
    template = "{title}. Now: {now}. Afterward: {afterward}."
    return tr(template, title=change.title, now=change.now, afterward=change.afterward)


def _make_cell(text: str, *, is_muted: bool = False, is_strong: bool = False) -> QLabel:
    breakable = _UNBROKEN_RUN.sub("\\g<0>\N{ZERO WIDTH SPACE}", text)
    cell = Label(breakable, role="strong" if is_strong else "", tone=Ink.MUTED if is_muted else None)
    cell.setTextFormat(Qt.TextFormat.PlainText)
    # Only the stretch decides on the width, so that the columns of all rows line up.
    cell.setSizePolicy(QSizePolicy.Policy.Ignored, QSizePolicy.Policy.Preferred)
    cell.setWordWrap(True)
    return cell


def _make_heading(text: str) -> QWidget:
    row = _RuledRow()
    row.setLayout(hbox((_make_cell(text, is_strong=True), 1), margins=(0, 12, 0, 5)))
    return row


def _make_row_of_change(change: VmChange) -> QWidget:
    is_unread = change.rating is Rating.UNKNOWN
    afterward = _make_cell(change.afterward, is_muted=is_unread, is_strong=change.rating.is_trouble)
    return _make_row(_make_cell(change.title), _make_cell(change.now, is_muted=True), afterward, rating=change.rating)


def _make_row(title: QLabel, now: QLabel, afterward: QLabel, *, rating: Rating | None = None) -> QWidget:
    """The row of the columns' titles has no rating, and no arrow."""
    row = _RuledRow()
    sign = ToneIcon(row, pixels=_ICON_PIXELS)
    if rating is not None and rating is not NEUTRAL:
        sign.show_tone(rating)
    arrow = Label("" if rating is None else "\N{RIGHTWARDS ARROW}", tone=Ink.MUTED)
    arrow.setFixedWidth(arrow.fontMetrics().height())
    row.setLayout(hbox(sign, (title, 5), (now, 6), arrow, (afterward, 9), margins=(0, 6, 4, 7), spacing=10))
    return row
