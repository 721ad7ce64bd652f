"""The row Afterward at the bottom of an answer's band: a sign and a few words for each standing question."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from PySide6.QtCore import QEvent, QRect, Qt
from PySide6.QtGui import QColor, QFontMetrics, QHelpEvent, QPainter, QPaintEvent
from PySide6.QtWidgets import QToolTip, QWidget

from hvgui.cluster.results.afterward import AfterwardAnswer, StandingQuestion
from hvgui.cluster.results.brief import as_sentence
from hvgui.cluster.results.rating import NEUTRAL, Rating
from hvgui.cluster.results.tones import Ink, Tone
from hvgui.gui.style.icons import TONE_ICONS, pixmap
from hvgui.gui.style.painting import semibold
from hvgui.gui.style.theme import colors
from hvgui.gui.style.translate import tr

_SIGN_PIXELS = 14
_SIGN_GAP = 5
_GAP = 16
_PADDING = 4
_TOPICS = {
    StandingQuestion.FAILOVER: "Failover",
    StandingQuestion.SITE: "Sites",
    StandingQuestion.MEMORY: "Memory",
    StandingQuestion.PROCESSORS: "Processors",
    StandingQuestion.STORAGE: "Storage",
    StandingQuestion.SPACE: "Space",
    StandingQuestion.START: "Space",
}
_WORDS_FIRST = (Rating.WARNING, NEUTRAL, Rating.UNKNOWN, Rating.GOOD)


class _Cell(NamedTuple):
    answer: AfterwardAnswer
    area: QRect
    text: str


class AfterwardRow(QWidget):
    """Words are never cut. If they don't all fit, the best answers shrink to one word. A tooltip has the rest."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        self.setObjectName("afterward")
        self.answers: tuple[AfterwardAnswer, ...] = ()
        self.is_only_signs = False
        """Whether the row is a column of signs, in a band that has no height to spare."""
        self.placeholder = ""
        """What the row says while it has no answers."""
        self.hide()

    def show_answers(self, answers: Sequence[AfterwardAnswer], spoken: str) -> None:
        """Show other answers."""
        if tuple(answers) != self.answers:
            self.answers = tuple(answers)
            self.setAccessibleName(spoken)
            self.update()

    def show_placeholder(self, text: str) -> None:
        """Say why there are no answers, whenever there are none."""
        if text != self.placeholder:
            self.placeholder = text
            self.update()

    @property
    def row_height(self) -> int:
        """The height that it needs with its words."""
        return max(_SIGN_PIXELS, self.fontMetrics().height()) + 2 * _PADDING

    @property
    def signs_width(self) -> int:
        """The width that it needs as a column of signs."""
        return _SIGN_PIXELS + 3 * _PADDING

    @property
    def shown_texts(self) -> list[str]:
        """The words for which there is room."""
        return [cell.text for cell in self._cells()]

    def _title_width(self) -> int:
        return QFontMetrics(semibold(self.font())).horizontalAdvance(tr("Afterward")) + _GAP

    def _width_of(self, text: str) -> int:
        text_width = _SIGN_GAP + self.fontMetrics().horizontalAdvance(text) + 1 if text else 0
        return _SIGN_PIXELS + text_width

    def _fitting_texts(self) -> dict[StandingQuestion, str]:
        """Give each answer its topic, and then its whole words, the worst answer first, as long as all fit."""
        room = self.width() - self._title_width() - (len(self.answers) - 1) * _GAP
        texts = {answer.question: "" for answer in self.answers}
        worst_first = sorted(self.answers, key=lambda answer: _WORDS_FIRST.index(answer.rating))
        wishes = [(answer.question, answer.short_text) for answer in worst_first if answer.warns]
        wishes += [(answer.question, tr(_TOPICS[answer.question])) for answer in worst_first]
        wishes += [(answer.question, answer.short_text) for answer in worst_first]
        for question, text in wishes:
            longer = texts | {question: text}
            if len(text) > len(texts[question]) and sum(map(self._width_of, longer.values())) <= room:
                texts = longer
        return texts

    def _cells(self) -> Iterator[_Cell]:
        if self.is_only_signs:
            yield from self._cells_of_signs()
            return
        left = self._title_width()
        texts = self._fitting_texts()
        for answer in self.answers:
            text = texts[answer.question]
            yield _Cell(answer, QRect(left, 1, self._width_of(text), self.height() - 1), text)
            left += self._width_of(text) + _GAP

    def _cells_of_signs(self) -> Iterator[_Cell]:
        height = _SIGN_PIXELS + _PADDING
        top = (self.height() - len(self.answers) * height) // 2
        for index, answer in enumerate(self.answers):
            yield _Cell(answer, QRect(_PADDING, top + index * height, _SIGN_PIXELS, height), "")

    def paintEvent(self, _event: QPaintEvent) -> None:
        """Draw a line above the title and the answers."""
        centered = Qt.AlignmentFlag.AlignLeft | Qt.AlignmentFlag.AlignVCenter
        with QPainter(self) as painter:
            if not self.is_only_signs:
                painter.fillRect(0, 0, self.width(), 1, QColor(colors().border))
                painter.setFont(semibold(self.font()))
                painter.setPen(QColor(colors().muted))
                painter.drawText(QRect(0, 1, self._title_width(), self.height() - 1), centered, tr("Afterward"))
                painter.setFont(self.font())
                if not self.answers:
                    painter.drawText(self.rect().adjusted(self._title_width(), 1, 0, 0), centered, self.placeholder)
            for answer, area, text in self._cells():
                is_quiet = answer.rating in (NEUTRAL, Rating.UNKNOWN)
                tone: Tone = Ink.MUTED if is_quiet else answer.rating
                sign = pixmap(TONE_ICONS[answer.rating], tone, _SIGN_PIXELS)
                painter.drawPixmap(area.left(), area.top() + (area.height() - _SIGN_PIXELS) // 2, sign)
                if text:
                    painter.setPen(QColor(colors().muted if is_quiet else colors().text))
                    painter.drawText(area.adjusted(_SIGN_PIXELS + _SIGN_GAP, 0, 0, 0), centered, text)

    def tooltip_of(self, answer: AfterwardAnswer) -> str:
        """Return an answer in full."""
        short = tr("Afterward: {answer}", answer=as_sentence(answer.short_text))
        return f"{short} {answer.sentence}".rstrip()

    def event(self, event: QEvent) -> bool:
        """Show the tooltip of the answer under the mouse."""
        if event.type() is not QEvent.Type.ToolTip or not isinstance(event, QHelpEvent):
            return super().event(event)
        for answer, area, _ in self._cells():
            if area.contains(event.pos()):
                QToolTip.showText(event.globalPos(), self.tooltip_of(answer), self, area)
                return True
        QToolTip.hideText()
        return True
