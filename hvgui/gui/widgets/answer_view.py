"""The layout of every answer: a colored band, a picture, three remarks, and the link Details."""

import html
from collections.abc import Callable, Sequence
from functools import partial

from PySide6.QtCore import QCoreApplication, QEvent, QObject, QSize, Qt, Signal
from PySide6.QtGui import QResizeEvent
from PySide6.QtWidgets import QBoxLayout, QPushButton, QWidget

from hvgui.cluster.results.brief import PENDING, Brief, CautionDetail, Detail, GroupedDetail
from hvgui.cluster.results.rating import Rating
from hvgui.gui.style.plain_text import escape_mnemonic
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.answer_card import MAX_FIGURES, divide_answer
from hvgui.gui.widgets.controls import ScrollArea, WrappedLabel, hbox, link_button, selectable, show_first, spring, vbox
from hvgui.gui.widgets.message_banner import MessageBanner
from hvgui.gui.widgets.remark_list import RemarkLine, RemarkList, lines_of

MAX_LINES = 9
"""Findings and details that need more lines of text scroll, so that they never push buttons off the screen."""

_DETAILS = "Details"
_LINK_GAP = 24
_MAX_LINES_IN_FORM = 18
_MIN_REMARKS_LINES = 3
"""So much stays for the remarks where the picture lacks room too."""
_MIN_DETAILS_LINES = 4
_LENT_SPACING = 6


class FittedArea(ScrollArea):
    """A scroll area that is as tall as its contents, up to a number of lines. More than that scrolls."""

    def __init__(self, contents: QWidget, parent: QWidget, max_lines: int = MAX_LINES) -> None:
        super().__init__(parent, scrolls_sideways=False)
        self._contents = contents
        self.max_lines = max_lines
        self.max_height: int | None = None
        """A further limit, in pixels."""
        holder = QWidget(self.viewport())
        holder.setLayout(vbox(contents, spring(0), margins=0, spacing=0))
        self.set_content(holder)
        self.setFixedHeight(0)

    def eventFilter(self, watched: QObject, event: QEvent) -> bool:
        """Follow the height of the contents. A scroll area is the event filter of its widget."""
        if event.type() is QEvent.Type.LayoutRequest and watched is self.widget():
            self.fit()
        return super().eventFilter(watched, event)

    def fit(self) -> None:
        """Take the height that the contents need now."""
        contents = self._contents
        needed = max(contents.minimumHeight(), contents.heightForWidth(self.viewport().width()))
        height = min(needed, self.max_lines * self.fontMetrics().lineSpacing())
        if self.max_height is not None:
            height = min(height, self.max_height)
        self.setFixedHeight(height)


def unscrolled_height(picture: QWidget) -> int:
    """Return the height below which a `PictureArea` scrolls. With wrapped text, that is more than the minimum."""
    return max(picture.minimumSizeHint().height(), picture.heightForWidth(picture.width()))


class DetailLinks(QWidget):
    """The link Details, and beside it one for each caution. A link opens its lines below the row, and closes them."""

    def __init__(self, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self.links: list[QPushButton] = []
        self.sections: dict[str, list[Detail]] = {}
        """What each link shows, by its text."""
        self.max_lines = MAX_LINES
        self._open = ""
        self._links = hbox(spacing=_LINK_GAP)
        self.row = hbox(self._links, spring(0), spacing=_LINK_GAP)
        self.lines = selectable(WrappedLabel(parent=self, name="answer details"))
        self.lines.setTextFormat(Qt.TextFormat.RichText)
        self.lines.hide()
        self._area: FittedArea | None = None
        """Built when a link is first clicked, so that dialogs open sooner."""
        self._last_line: QWidget | None = None
        self._column = vbox(self.row, margins=0, spacing=4)
        self.setLayout(self._column)

    def show_details(self, details: Sequence[Detail]) -> None:
        """Show the links to these details. The open one stays open."""
        self.sections = _group_by_link(details)
        while len(self.links) < len(self.sections):
            self._add_link()
        for link, text in zip(self.links, self.sections, strict=False):
            link.setText(escape_mnemonic(tr(text)))
        show_first(self.links, len(self.sections))
        self._show_open()

    def end_details_with(self, link: QWidget) -> None:
        """Show a link to a further explanation below the lines of Details, while those are open."""
        self._last_line = QWidget(self)
        self._last_line.setLayout(hbox(link, spring(), margins=0))
        self._column.addWidget(self._last_line)
        self._show_open()

    @property
    def open_height(self) -> int:
        """The height of the open lines, or 0."""
        return self._area.height() if self._area is not None and self._area.isVisible() else 0

    def limit_to(self, height: int | None) -> None:
        """Let the open lines scroll sooner. A few always stay in view."""
        if self._area is not None:
            least = _MIN_DETAILS_LINES * self.fontMetrics().lineSpacing()
            self._area.max_height = None if height is None else max(height, least)
            self._area.fit()
            # At once, or the remarks would take the same spare height, and both would give it back without end.
            if (layout := self.layout()) is not None:
                layout.activate()

    def reserve_row(self) -> None:
        """Keep the height of the row while there is no link, so that the picture above it doesn't jump."""
        self._add_link()
        link = self.links[0]
        policy = link.sizePolicy()
        policy.setRetainSizeWhenHidden(True)
        link.setSizePolicy(policy)
        show_first(self.links, len(self.sections))

    def _add_link(self) -> None:
        self.links.append(link_button("", "answer link", partial(self._toggle, len(self.links))))
        self._links.addWidget(self.links[-1])

    def _toggle(self, number: int) -> None:
        text = list(self.sections)[number]
        self._open = "" if text == self._open else text
        self._show_open()
        if self._area is not None:
            self._area.verticalScrollBar().setValue(0)

    def _show_open(self) -> None:
        shown = self.sections.get(self._open, [])
        self.lines.setText("".join(map(_format_section, shown)))
        if shown and self._area is None:
            self._area = FittedArea(self.lines, self, self.max_lines)
            self._area.setAccessibleName(tr(_DETAILS))
            self._area.setFocusPolicy(Qt.FocusPolicy.TabFocus)  # The arrow keys scroll to the later sections.
            self._column.insertWidget(1, self._area)
            self.lines.show()
        if self._last_line is not None:
            self._last_line.setVisible(bool(shown) and self._open == _DETAILS)
        if self._area is not None:
            self._area.setVisible(bool(shown))
            self._area.fit()
        spoken = "\n".join(f"{tr(detail.link)}\n{detail_text(detail)}" for detail in shown)
        for link, text in zip(self.links, self.sections, strict=False):
            link.setAccessibleDescription(spoken if text == self._open else "")


def _group_by_link(details: Sequence[Detail]) -> dict[str, list[Detail]]:
    sections: dict[str, list[Detail]] = {_DETAILS: []}
    # A list in groups is long, and would push the explanations out of view.
    for detail in sorted(details, key=lambda detail: isinstance(detail, GroupedDetail)):
        link = detail.link if isinstance(detail, CautionDetail) else _DETAILS
        if detail.lines:
            sections.setdefault(link, []).append(detail)
    return {link: shown for link, shown in sections.items() if shown}


def _format_section(detail: Detail) -> str:
    """Return a detail as HTML, below its heading."""
    heading = html.escape(tr(detail.link), quote=False)
    lines = html.escape(detail_text(detail), quote=False).replace("\n", "<br>")
    return f'<p style="margin: 0 0 6px 0; white-space: pre-wrap"><b>{heading}</b><br>{lines}</p>'


def detail_text(detail: Detail) -> str:
    """Return the lines of a detail, as a list."""
    rows = []
    for line in detail.lines:
        if isinstance(detail, GroupedDetail) and line in detail.headings:
            rows += ["", f"{line}:"]
        else:
            rows.append(f"•  {line}")
    return "\n".join(rows).lstrip()


class AnswerView(QWidget):
    """The widget for a `Brief`: a band with its sentence and figures, a picture, remarks and links to details.

    `name` is the object name of the sentence.
    """

    changed = Signal()
    """Emitted when another answer is shown."""

    def __init__(
        self, parent: QWidget | None, name: str, picture: QWidget | None = None, *, max_lines: int = MAX_LINES
    ) -> None:
        super().__init__(parent)
        self.brief = Brief("")
        self.max_figures = MAX_FIGURES
        self._is_steady = False
        self._rows: list[RemarkLine] = []
        self._picture = picture
        self._min_picture_height: Callable[[], int] | None = None
        self._min_remarks_count = 0
        self._lent_room: QSize | None = None
        """The room of the remarks and the links while they are in another column."""
        self.banner = MessageBanner(self, name)
        self.outcome = self.banner.outcome
        self.remarks = RemarkList("", f"{name} findings")
        self._remarks_area = FittedArea(self.remarks, self, max_lines)
        self._remarks_area.hide()
        self.details = DetailLinks(self)
        # Outside the area that scrolls, in one row with the other links.
        self.details.row.insertWidget(0, self.remarks.more)
        self.remarks.more.hide()
        self.remarks.rearranged.connect(self._remarks_area.fit)
        middle = (spring(),) if picture is None else ()
        above = () if picture is None else ((picture, 1),)
        self.column = vbox(self.banner, *above, self._remarks_area, self.details, *middle, margins=0, spacing=10)
        self.setLayout(self.column)

    def add_below_outcome(self, line: QWidget) -> None:
        """Put a line between the band and the picture."""
        self.column.insertWidget(self.column.indexOf(self.banner) + 1, line)

    def move_remarks_to(self, column: QBoxLayout) -> None:
        """Put the remarks and the links into the column of a short form, so that the picture gets their height."""
        self._remarks_area.max_lines = _MAX_LINES_IN_FORM
        self.details.max_lines = _MAX_LINES_IN_FORM
        column.addWidget(self._remarks_area)
        column.addWidget(self.details)

    @property
    def links_width(self) -> int:
        """The width of the row of links, without the one to more remarks, which depends on where they stand."""
        width = self.details.row.sizeHint().width()
        more = self.remarks.more
        return width if more.isHidden() else width - more.sizeHint().width() - _LINK_GAP

    def lend_remarks_to(self, column: QBoxLayout | None, room: QSize) -> None:
        """Put the remarks and the links into another column, which has so much room. With None, take them back."""
        if (column is None) != (self._lent_room is None):
            for part in (self._remarks_area, self.details):
                is_hidden = part is self._remarks_area and not self._rows
                (self.column if column is None else column).addWidget(part)
                part.setHidden(is_hidden)
            self._remarks_area.max_lines = self.details.max_lines = MAX_LINES if column is None else _MAX_LINES_IN_FORM
        self._lent_room = None if column is None else room
        self._limit_details()
        self._limit_remarks()

    def parts_below_band(self) -> list[QWidget]:
        """Return what is shown between the band and the remarks. For a picture that scrolls, that is all of it."""
        children = self.findChildren(QWidget, options=Qt.FindChildOption.FindDirectChildrenOnly)
        end = self.column.indexOf(self._remarks_area) if self._lent_room is None else self.column.count()
        places = range(self.column.indexOf(self.banner) + 1, end)
        parts = [child for child in children if self.column.indexOf(child) in places and not child.isHidden()]
        parts.sort(key=self.column.indexOf)
        return [(part.widget() or part) if isinstance(part, ScrollArea) else part for part in parts]

    def keep_steady(self) -> None:
        """Give the band one height, so that nothing jumps when the answer changes."""
        self._is_steady = True
        self.banner.keep_steady()
        self.column.setSpacing(6)
        # This link comes and goes with the remarks, so it must not push the others aside.
        self.details.row.removeWidget(self.remarks.more)
        self.details.row.addWidget(self.remarks.more)

    def keep_room_for_picture(self, min_height: Callable[[], int], *, can_shrink: bool = False) -> None:
        """Put remarks behind their link before they leave the picture less than this. Once opened, they scroll.

        `can_shrink`: with less, the picture is smaller but whole, so the worst remark always stays.
        """
        self._min_picture_height = min_height
        self._min_remarks_count = 1 if can_shrink else 0
        self.remarks.rearranged.connect(self._limit_remarks)
        if isinstance(self._picture, ScrollArea):
            self._picture.verticalScrollBar().rangeChanged.connect(self._show_axis)

    def _limit_details(self) -> None:
        """Let Details scroll before the picture does, because that would cut off the axis of its graph."""
        picture = self._picture
        if self._lent_room is not None:
            self.details.limit_to(self._lent_room.height() // 2)
            return
        if not isinstance(picture, ScrollArea) or self.details.parentWidget() is not self:
            return
        contents = picture.widget()
        if contents is None or not self.details.open_height or not picture.isVisible():
            return
        self.column.activate()
        spare_height = picture.height() + self.details.open_height - unscrolled_height(contents)
        # A long list scrolls in any case.
        has_to_be_whole = spare_height >= 0 or self._min_picture_height is not None
        self.details.limit_to(spare_height if has_to_be_whole else None)

    def _show_axis(self, _minimum: int, maximum: int) -> None:
        """If the picture has to scroll for Details all the same, its top gives way."""
        if isinstance(self._picture, ScrollArea) and self.details.open_height:
            self._picture.verticalScrollBar().setValue(maximum)

    def _limit_remarks(self) -> None:
        if self._lent_room is not None:
            links_height = self.details.row.sizeHint().height() + self.details.open_height + 2 * _LENT_SPACING
            height = max(0, self._lent_room.height() - links_height)
            self.remarks.fit_into(QSize(self._lent_room.width(), height), 0)
            self._remarks_area.max_height = height
            self._remarks_area.fit()
            return
        if self._picture is None or self._min_picture_height is None:
            return
        area = self._remarks_area
        area.max_height = None
        if self._picture.isVisible() and area.isVisible():
            self.column.activate()
            spare_height = self._picture.height() + area.height() - self._min_picture_height()
            line_height = self.fontMetrics().lineSpacing()
            room = QSize(area.width(), min(spare_height, area.max_lines * line_height))
            self.remarks.fit_into(room, self._min_remarks_count)
            if self.remarks.shows_all:
                area.max_height = max(spare_height, _MIN_REMARKS_LINES * line_height)
        area.fit()

    def resizeEvent(self, event: QResizeEvent) -> None:
        """Let the parent ask again: wrapped text only knows its height once it has its width."""
        super().resizeEvent(event)
        self._limit_details()
        self._limit_remarks()
        if event.oldSize().width() != event.size().width():
            QCoreApplication.postEvent(self, QEvent(QEvent.Type.LayoutRequest))

    def event(self, event: QEvent) -> bool:
        """Pass a new height on to the parent's layout."""
        is_handled = super().event(event)
        if event.type() is QEvent.Type.LayoutRequest:
            self._limit_details()
            self._limit_remarks()
            self.updateGeometry()
        return is_handled

    @property
    def text(self) -> str:
        """The sentence, all remarks and then the figures, a line each."""
        return f"{self.brief.text}\n{self.brief.figures_text}" if self.brief.figures else self.brief.text

    def show_brief(self, brief: Brief) -> None:
        """Show another answer."""
        before = self.brief
        self.brief = brief
        card, rows = divide_answer(brief, self.max_figures) if self._is_steady else (brief, lines_of(brief.remarks))
        self.banner.show_brief(card, whole=brief)
        self.banner.setVisible(self._is_steady or bool(brief.sentence))
        # In most frames of a running job, only the figures change.
        if rows != self._rows:
            self._rows = rows
            self._remarks_area.setVisible(bool(rows))
            self.remarks.show_lines(rows, is_new=True)
        if brief.details != before.details:
            self.details.show_details(brief.details)
        self.changed.emit()

    def show_waiting(self, sentence: str) -> None:
        """Replace only the band until the next answer. The remarks and details stay with the picture they belong to."""
        self.brief = Brief(sentence, remarks=self.brief.remarks, details=self.brief.details, code=PENDING)
        self.banner.show_brief(Brief(sentence))
        self.changed.emit()

    def show_sentence(self, sentence: str, rating: Rating = Rating.UNKNOWN) -> None:
        """Show only a sentence, such as the one that says that there is no answer yet."""
        self.show_brief(Brief(sentence, rating))
