"""The colored band of an answer: a headline, a quiet line with the reason or the cure, and large figures."""

import re
from collections.abc import Callable, Iterator
from typing import NamedTuple

from PySide6 import QtGui
from PySide6.QtCore import QCoreApplication, QEvent, QRect, QSize, Qt
from PySide6.QtGui import QFont, QFontMetrics, QResizeEvent
from PySide6.QtWidgets import QFrame, QPushButton, QWidget

from hvgui.cluster.results.brief import Brief, as_sentence
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink, Tone
from hvgui.gui.style.accessibility import set_accessible_role
from hvgui.gui.style.painting import enlarged, semibold
from hvgui.gui.style.plain_text import escape_mnemonic
from hvgui.gui.style.theme import HEADLINE_SCALE, set_role, set_tone, tone_property
from hvgui.gui.widgets.afterward_row import AfterwardRow
from hvgui.gui.widgets.announcer import Announcer
from hvgui.gui.widgets.controls import Label, link_button, selectable
from hvgui.gui.widgets.figure_row import FigureRow
from hvgui.gui.widgets.icon_widgets import ToneIcon

STEADY_LINES = 4
"""The lines of ordinary text for which a band of one height has room."""
_ICON_PIXELS = 20
_ICON_LEFT = 14
_TEXT_LEFT = 44
_RIGHT_MARGIN = 8
_PADDING = 8
_GAP = 6
"""Between the words and what stands beside them, and at most between the headline and the quiet line."""
_MIN_TEXT_CHARACTERS = 26
"""A narrower column of words is hard to read."""
_USUAL_WIDTH = 560
_LARGE = "headline"
_STRONG = "strong"
_PLAIN = ""
"""The roles of the headline's label. Bad news is always large."""
_SPACE_BEFORE_UNIT = re.compile(r"(?<=\d) (?=%|(?:[kKMGTP]?B|ms|s|min|h)\b)")
_BEFORE_REASON = re.compile(r",? (?=because )|(?<=[:;])(?<!\b[A-Z]:) |, (?=so |which )")  # Not after a drive
_BEFORE_SENTENCE = re.compile(r"(?<=[.!?])\s")
"""Where a long headline can go on in the quiet line."""
_HUGE_WORD = re.compile(r"\S{100,}|\w{48,}")
"""A word that would widen the dialog. The usual paths stay whole, because users copy them."""
_BETWEEN_WORDS = re.compile("[ \n\N{ZERO WIDTH SPACE}]")
_LABEL = re.compile(r"\w+:")
"""A word such as `Failed:`, which is no headline without what follows."""


class _AnswerLabel(Label):
    """Never ends a line between a number and its unit. `text` returns the words as they were given."""

    _given = ""

    def setText(self, text: str) -> None:
        if text != self._given:
            self._given = text
            self.draw_text(_unbroken(text))

    def draw_text(self, text: str) -> None:
        """Draw the label's share of the words, which the headline and the quiet line divide between them."""
        super().setText(text)

    def text(self) -> str:
        return self._given

    @property
    def drawn_text(self) -> str:
        """What has to be measured."""
        return super().text()


class _Arrangement(NamedTuple):
    figure_count: int
    role: str
    text_width: int
    headline: str
    quiet_line: str


class MessageBanner(QFrame):
    """An answer on the color of its tone. `name` is that of the headline's label.

    It places its parts itself, so that a running figure never makes the dialog lay itself out again. Words are never
    cut: first the headline gets smaller, then the last figure goes, and at last the band grows. Bad news keeps its
    size, and passes its reason on to the quiet line instead.
    """

    _has_new_font = False

    def __init__(self, parent: QWidget, name: str) -> None:
        super().__init__(parent)
        self._steady_lines = 0
        self._is_running = False
        self._drawing = ""
        self._tone: Tone = Rating.UNKNOWN
        self._arranged_for: tuple[object, ...] = ()
        self._apply_remedy: Callable[[], object] | None = None
        self.announcer = Announcer(self)
        self.setProperty("role", "answer")
        self._sign = ToneIcon(self, pixels=_ICON_PIXELS)
        self.words = _AnswerLabel(parent=self, name=name)
        selectable(self.words)
        self.outcome = _AnswerLabel(parent=self, tone=Ink.MUTED, name=f"{name} outcome")
        self.figure_row = FigureRow(self)
        self.afterward = AfterwardRow(self)
        self._keeps_afterward = False
        self.remedy_button: QPushButton | None = None
        self.words.setWordWrap(True)
        self.outcome.setWordWrap(True)
        self.outcome.hide()
        # A screen reader gets the whole answer from the headline.
        set_accessible_role(self.outcome, QtGui.QAccessible.Role.NoRole)

    # What it shows

    def show_brief(self, brief: Brief, *, drawing: str = "", whole: Brief | None = None) -> None:
        """Show the sentence, the outcome and the figures of an answer. `drawing` replaces the icon of its rating.

        `whole`: what a screen reader gets, if `brief` is only the part that fits.
        """
        self._drawing = drawing
        headline, quiet_line = brief.sentence, brief.outcome
        if self._steady_lines:
            headline, quiet_line = brief.headline_and_quiet_line
        self.words.setText(headline)
        spoken = f"{(whole or brief).spoken} {brief.afterward_text}".rstrip()
        self.words.setAccessibleName(spoken)
        self.announcer.follow(headline, (brief.rating, brief.code), spoken)
        self.outcome.setText(quiet_line)
        self.figure_row.show_figures(brief.figures, is_muted=brief.rating is Rating.UNKNOWN)
        self.afterward.show_answers(brief.afterward, brief.afterward_text)
        self._show_tone(brief.rating, is_answer=bool(brief.details or brief.figures or drawing))
        self._arrange()

    def show_message(self, text: str, tone: Tone = Rating.UNKNOWN) -> None:
        """Show only a sentence. A muted one says that hvgui is waiting for a result."""
        self._drawing = ""
        self.words.setText(text)
        self.words.setAccessibleName(text)
        self.announcer.follow(text, tone, text)
        self._show_tone(tone, is_answer=False)
        self._arrange()

    def show_running(self, *, is_running: bool) -> None:
        """Say whether blue means that a job is running. Otherwise it's information."""
        self._is_running = is_running
        self._show_sign()

    def _show_tone(self, tone: Tone, *, is_answer: bool) -> None:
        is_unknown = is_answer and tone is Rating.UNKNOWN
        if is_unknown != bool(self.property("unknown")):
            self.setProperty("unknown", is_unknown)
            self.setProperty("tone", tone_property(None))  # so that the style is applied again
        self._tone = tone
        set_tone(self, tone)
        self._show_sign()

    def _show_sign(self) -> None:
        drawing = self._drawing
        if self._tone is Rating.UNKNOWN and not self.property("unknown"):
            drawing = "hourglass"
        elif self._tone is Rating.IN_PROGRESS and self._is_running:
            drawing = "clock"
        self._sign.show_tone(self._tone, drawing)

    def offer_remedy(self, label: str, apply: Callable[[], object]) -> None:
        """Show a link at the end of the quiet line."""
        if self.remedy_button is None:
            self.remedy_button = link_button("", "remedy", self._remedy_clicked)
            self.remedy_button.setParent(self)
        self._apply_remedy = apply
        self.remedy_button.setText(escape_mnemonic(label))
        self.remedy_button.show()
        self._arrange()

    def withdraw_remedy(self) -> None:
        """Hide the link."""
        self._apply_remedy = None
        if self.remedy_button is not None:
            self.remedy_button.hide()
            self._arrange()

    def _remedy_clicked(self) -> None:
        if self._apply_remedy is not None:
            self._apply_remedy()

    # Its size

    def keep_steady(self, lines: int = STEADY_LINES) -> None:
        """Have one height, whatever the answer is."""
        self._steady_lines = lines
        self._arrange()

    def keep_room_for_afterward(self, *, is_kept: bool = True) -> None:
        """Have the height for the row Afterward before its answers have come, so that nothing jumps then."""
        self._keeps_afterward = is_kept
        self._arrange()

    def shrink_afterward(self, *, is_only_signs: bool) -> None:
        """Show only the signs of the row Afterward, beside the figures, where they take no height."""
        if is_only_signs != self.afterward.is_only_signs:
            self.afterward.is_only_signs = is_only_signs
            self._arrange()

    @property
    def _has_afterward(self) -> bool:
        return self._keeps_afterward or bool(self.afterward.answers)

    @property
    def _right_margin(self) -> int:
        if self._has_afterward and self.afterward.is_only_signs:
            return self.afterward.signs_width
        return _RIGHT_MARGIN

    def sizeHint(self) -> QSize:
        return QSize(self.minimumSizeHint().width(), self.minimumHeight())

    def minimumSizeHint(self) -> QSize:
        """Ask for the width of the longest word."""
        words = f"{self.words.drawn_text} {self.outcome.drawn_text}"
        words_width = max(_longest_word(words, self.font()), self._link_size().width())
        return QSize(_TEXT_LEFT + words_width + _GAP + _RIGHT_MARGIN, self.minimumHeight())

    def resizeEvent(self, event: QResizeEvent) -> None:
        super().resizeEvent(event)
        self._arrange()

    def changeEvent(self, event: QEvent) -> None:
        """Follow a new size of text."""
        super().changeEvent(event)
        if event.type() is QEvent.Type.FontChange:
            self._has_new_font = True
            QCoreApplication.postEvent(self, QEvent(QEvent.Type.LayoutRequest))

    def event(self, event: QEvent) -> bool:
        """Measure again once the parts have a new font too, which they get later than the band."""
        if event.type() is QEvent.Type.LayoutRequest and self._has_new_font:
            self._has_new_font = False
            self._arranged_for = ()
            self.figure_row.measure_again()
            self._arrange()
        return super().event(event)

    # Choosing what fits

    def _arrange(self) -> None:
        # Until a layout has given it a width, it has one of 100 points, which would make it very tall.
        width = self.width() if self.testAttribute(Qt.WidgetAttribute.WA_Resized) else _USUAL_WIDTH
        link = self._shown_link()
        texts = (self.words.text(), self.outcome.text(), link.text() if link else "")
        afterward = (self._has_afterward, self.afterward.is_only_signs)
        basis = (width, texts, afterward, self.figure_row.column_widths, self._steady_lines, self._is_bad_news)
        if basis == self._arranged_for:
            return
        self._arranged_for = basis
        fitting = next(filter(self._fits, self._arrangements(width)), None)
        chosen = fitting or self._lowest_arrangement(width)
        self.words.draw_text(chosen.headline)
        self.outcome.draw_text(chosen.quiet_line)
        self.outcome.setVisible(bool(chosen.quiet_line))
        set_role(self.words, chosen.role)
        self._place(chosen, width, may_grow=not self._has_room_for(chosen))
        if fitting is None:
            self.updateGeometry()

    @property
    def _is_bad_news(self) -> bool:
        return isinstance(self._tone, Rating) and self._tone.is_trouble

    def _arrangements(self, width: int) -> Iterator[_Arrangement]:
        """Yield the best one first."""
        headline = _unbroken(self.words.text())
        quiet_line = _unbroken(self.outcome.text())
        for count in range(len(self.figure_row.figures), -1, -1):
            whole = _Arrangement(count, _LARGE, self._text_width(width, count), headline, quiet_line)
            yield whole
            if self._is_bad_news:
                yield from _divided(whole, _BEFORE_REASON)
            else:
                yield whole._replace(role=_STRONG)
                yield whole._replace(role=_PLAIN)
        if self._is_bad_news:
            # This comes last, because an answer may end with what is wrong.
            yield from _divided(whole, _BEFORE_SENTENCE)

    def _lowest_arrangement(self, width: int) -> _Arrangement:
        """Return the one for which the band grows the least, with the figures that cost no further height."""
        without_figures = [candidate for candidate in self._arrangements(width) if not candidate.figure_count]
        lowest = min(reversed(without_figures), key=self._text_height)
        for count in range(len(self.figure_row.figures), 0, -1):
            candidate = lowest._replace(figure_count=count, text_width=self._text_width(width, count))
            if self._is_readable(candidate) and self._text_height(candidate) <= self._text_height(lowest):
                return candidate
        return lowest

    def _text_width(self, width: int, figure_count: int) -> int:
        figures_width = sum(self.figure_row.column_widths[:figure_count])
        return max(1, width - _TEXT_LEFT - _GAP - figures_width - self._right_margin)

    def _fits(self, arrangement: _Arrangement) -> bool:
        return self._is_readable(arrangement) and self._has_room_for(arrangement)

    def _is_readable(self, arrangement: _Arrangement) -> bool:
        width = arrangement.text_width
        font = self._font_of(arrangement.role)
        word_widths = (_longest_word(arrangement.headline, font), _longest_word(arrangement.quiet_line, self.font()))
        if max(*word_widths, self._link_size().width()) > width:
            return False
        if arrangement.figure_count and width < _MIN_TEXT_CHARACTERS * self.fontMetrics().horizontalAdvance("x"):
            return False
        lines = round(_wrapped_height(arrangement.headline, font, width) / QFontMetrics(font).lineSpacing())
        max_large_lines = 2 if self._steady_lines or self._is_bad_news else 1
        max_lines = {_LARGE: max_large_lines, _STRONG: 2, _PLAIN: STEADY_LINES}[arrangement.role]
        return lines <= max_lines

    def _has_room_for(self, arrangement: _Arrangement) -> bool:
        return self._text_height(arrangement) <= self._steady_height(self._steady_lines or STEADY_LINES) - _PADDING

    def _text_height(self, arrangement: _Arrangement) -> int:
        width = arrangement.text_width
        height = _wrapped_height(arrangement.headline, self._font_of(arrangement.role), width)
        height += _wrapped_height(arrangement.quiet_line, self.font(), width)
        if not self._is_link_beside(arrangement):
            height += self._link_size().height()
        return height

    def _font_of(self, role: str) -> QFont:
        if role == _LARGE:
            return enlarged(self.font(), HEADLINE_SCALE)
        return semibold(self.font()) if role == _STRONG else self.font()

    def _steady_height(self, lines: int) -> int:
        return lines * self.fontMetrics().lineSpacing() + 2 * _PADDING

    def _shown_link(self) -> QPushButton | None:
        return None if self._apply_remedy is None else self.remedy_button

    def _link_size(self) -> QSize:
        link = self._shown_link()
        return QSize(0, 0) if link is None else link.sizeHint()

    def _outcome_width(self, arrangement: _Arrangement) -> int:
        """Return the width of the quiet line if it isn't wrapped."""
        return self.fontMetrics().horizontalAdvance(arrangement.quiet_line) + 2

    def _is_link_beside(self, arrangement: _Arrangement) -> bool:
        if self._shown_link() is None or not arrangement.quiet_line:
            return False
        return self._outcome_width(arrangement) + _GAP + self._link_size().width() <= arrangement.text_width

    # Placing the parts

    def _place(self, arrangement: _Arrangement, width: int, *, may_grow: bool) -> None:
        text_width = arrangement.text_width
        headline_height = _height_of(self.words, text_width)
        quiet_height = _height_of(self.outcome, text_width)
        if self._is_link_beside(arrangement):
            quiet_height = self._link_size().height()
        else:
            quiet_height += self._link_size().height()
        text_height = headline_height + quiet_height
        gap = _GAP if quiet_height else 0
        height = self._steady_height(self._steady_lines)
        if may_grow or not self._steady_lines:
            figures_height = self.figure_row.needed_height if arrangement.figure_count else 0
            height = max(height, max(text_height + gap, figures_height, _ICON_PIXELS) + 2 * _PADDING)
        gap = max(0, min(gap, height - text_height - 2 * _PADDING))
        top = (height - text_height - gap) // 2
        self.words.setGeometry(_TEXT_LEFT, top, text_width, headline_height)
        first_line_height = self.words.fontMetrics().height()
        self._sign.move(_ICON_LEFT, top + (first_line_height - _ICON_PIXELS) // 2)
        self._place_quiet_line(top + headline_height + gap, arrangement)
        self._place_figures(arrangement.figure_count, width, height)
        self.setFixedHeight(height + self._place_afterward(width, height))

    def _place_afterward(self, width: int, height: int) -> int:
        """Put the row below the answer, or its signs beside it. Return the height that this adds."""
        row = self.afterward
        row.setVisible(self._has_afterward)
        row.update()
        if not self._has_afterward:
            return 0
        if row.is_only_signs:
            row.setGeometry(width - row.signs_width, 0, row.signs_width, height)
            return 0
        # The answer's own padding is enough above the line.
        overlap = _PADDING // 2
        row.setGeometry(_ICON_LEFT, height - overlap, width - 2 * _ICON_LEFT, row.row_height)
        return row.row_height - overlap

    def _place_quiet_line(self, top: int, arrangement: _Arrangement) -> None:
        text_width = arrangement.text_width
        link_size = self._link_size()
        line = QRect(_TEXT_LEFT, top, text_width, _height_of(self.outcome, text_width))
        link_left, link_top = _TEXT_LEFT, top + line.height()
        if self._is_link_beside(arrangement):
            line.setSize(QSize(self._outcome_width(arrangement), link_size.height()))
            link_left, link_top = line.right() + _GAP, top
        self.outcome.setGeometry(line)
        if link := self._shown_link():
            link.setGeometry(link_left, link_top, link_size.width(), link_size.height())

    def _place_figures(self, count: int, width: int, height: int) -> None:
        row = self.figure_row
        row.shown_count = count
        row_width = sum(row.column_widths[:count])
        row_height = row.needed_height
        row.setGeometry(width - self._right_margin - row_width, (height - row_height) // 2, row_width, row_height)
        row.update()


def _unbroken(text: str) -> str:
    text = _HUGE_WORD.sub(_allow_breaks, text)
    return _SPACE_BEFORE_UNIT.sub("\N{NO-BREAK SPACE}", text)


def _allow_breaks(word: re.Match[str]) -> str:
    return "\N{ZERO WIDTH SPACE}".join(word[0])


def _divided(whole: _Arrangement, places: re.Pattern[str]) -> Iterator[_Arrangement]:
    """Yield the arrangement with more and more of its headline in the quiet line."""
    for place in reversed(list(places.finditer(whole.headline))):
        if _LABEL.fullmatch(whole.headline[: place.start()]):
            continue
        rest = as_sentence(whole.headline[place.end() :])
        yield whole._replace(headline=whole.headline[: place.start()], quiet_line=f"{rest} {whole.quiet_line}".strip())


def _wrapped_height(text: str, font: QFont, width: int) -> int:
    if not text:
        return 0
    return QFontMetrics(font).boundingRect(0, 0, width, 0, Qt.TextFlag.TextWordWrap, text).height()


def _longest_word(text: str, font: QFont) -> int:
    return max(map(QFontMetrics(font).horizontalAdvance, _BETWEEN_WORDS.split(text)), default=0)


def _height_of(label: _AnswerLabel, width: int) -> int:
    return label.heightForWidth(width) if label.drawn_text else 0
