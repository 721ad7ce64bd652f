"""The steps of an operation as a numbered list, in which the present one has a line that says what it does."""

import enum
import math
from dataclasses import dataclass, replace

from PySide6.QtCore import QRect, QRectF, QSize, Qt
from PySide6.QtGui import QAccessible, QColor, QPainter, QPaintEvent
from PySide6.QtWidgets import QSizePolicy, QWidget

from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Drawing, Ink
from hvgui.cluster.values.units import format_forecast_seconds
from hvgui.gui.style.accessibility import set_accessible_role
from hvgui.gui.style.icons import pixmap
from hvgui.gui.style.painting import line_pen, semibold, smooth_painter
from hvgui.gui.style.theme import colors
from hvgui.gui.style.translate import tr

_PADDING, _GAP = 7, 4
_BAR_HEIGHT = 4
_BAR_STEPS = 1000
"""A smaller step than one of these moves the end of a bar by a fraction of a pixel."""
_BRIEF_SECONDS = 0.1
_LEFT = Qt.AlignmentFlag.AlignLeft | Qt.AlignmentFlag.AlignVCenter
_RIGHT = Qt.AlignmentFlag.AlignRight | Qt.AlignmentFlag.AlignVCenter


class StepState(enum.Enum):
    """How far a step has come."""

    PENDING = enum.auto()
    CURRENT = enum.auto()
    DONE = enum.auto()
    STOPPED = enum.auto()
    """The operation failed in this step."""
    CANCELED = enum.auto()
    UNKNOWN = enum.auto()
    """No reading of a real cluster tells how the step has ended."""


_SIGNS: dict[StepState, Drawing] = {
    StepState.DONE: ("circle-check", Rating.GOOD),
    StepState.STOPPED: ("circle-x", Rating.BAD),
    StepState.CANCELED: ("circle-x", Ink.MUTED),
    StepState.UNKNOWN: ("help", Rating.WARNING),
}


@dataclass(frozen=True)
class ListedStep:
    """A step. `seconds` is its expected or actual duration, or None if that isn't known."""

    title: str
    explanation: str
    seconds: float | None = None
    state: StepState = StepState.PENDING
    done_share: float = 0.0
    forecast_seconds: float | None = None
    """Only where `seconds` is a measurement that is compared with it."""
    range_text: str = ""
    """What is shown in place of `seconds`, if they depend on a speed that is a guess."""

    @property
    def duration(self) -> str:
        """The duration as text."""
        return self.range_text or _duration(self.seconds)

    @property
    def text(self) -> str:
        """The whole step in one line."""
        forecast = ""
        if self.forecast_seconds is not None:
            forecast = tr("forecast {span}", span=_duration(self.forecast_seconds))
        head = ", ".join(filter(None, (self.title, self.duration, forecast)))
        return f"{head}: {self.explanation}." if self.explanation else head


def _duration(seconds: float | None) -> str:
    if seconds is None:
        return ""
    return "< 0.1 s" if seconds < _BRIEF_SECONDS else format_forecast_seconds(seconds)


def _look(step: ListedStep) -> tuple[ListedStep, int, int]:
    """Return what can be seen of a step. Only the present one shows its progress, as a figure and as a bar."""
    done_share = step.done_share if step.state is StepState.CURRENT else 0.0
    return replace(step, done_share=0.0), round(100 * done_share), math.ceil(_BAR_STEPS * done_share)


def _paint_bar(painter: QPainter, area: QRectF, done_share: float) -> None:
    scheme = colors()
    # In high contrast, the selection has the color of the accent.
    ink = scheme.on_selected if scheme.name == "contrast" else scheme.accent
    track = QColor(ink)
    track.setAlphaF(0.2)
    radius = area.height() / 2
    painter.setPen(Qt.PenStyle.NoPen)
    painter.setBrush(track)
    painter.drawRoundedRect(area, radius, radius)
    painter.setBrush(QColor(ink))
    painter.drawRoundedRect(area.adjusted(0, 0, (done_share - 1.0) * area.width(), 0), radius, radius)


class StepList(QWidget):
    """A numbered list of steps. The present one is highlighted, with its caption below it, or beside it if compact."""

    def __init__(self, parent: QWidget | None = None, *, is_compact: bool = False, explains_all: bool = False) -> None:
        """`explains_all`: every step has its caption, because those are instructions or states."""
        super().__init__(parent)
        self.setObjectName("steps")
        set_accessible_role(self, QAccessible.Role.ProgressBar)
        self.setSizePolicy(QSizePolicy.Policy.Expanding, QSizePolicy.Policy.Maximum)
        self._lines = 1 if is_compact else 2
        self._explains_all = explains_all
        self.steps: tuple[ListedStep, ...] = ()
        self._compares = False
        self.setAccessibleName(tr("Steps"))

    def show_steps(self, steps: tuple[ListedStep, ...], *, compares: bool = False) -> None:
        """Show other steps, or new progress of the same steps. `compares`: in the columns Forecast and Measured."""
        if (steps, compares) == (self.steps, self._compares):
            return
        if (len(steps), compares) != (len(self.steps), self._compares):
            self.updateGeometry()
            self.update()
        for place, (old, new) in enumerate(zip(self.steps, steps, strict=False)):
            if old != new and _look(old) != _look(new):
                self.update(self._row(place))
        self.steps, self._compares = steps, compares
        current = next((step.title for step in steps if step.state is StepState.CURRENT), "")
        self.setAccessibleName(tr("Step: {step}", step=current) if current else tr("Steps"))
        self.setToolTip("\n".join(step.text for step in steps))
        self.setAccessibleDescription(self.toolTip())

    def caption_of(self, step: ListedStep) -> str:
        """Return the line that is drawn with a step. The tooltip has those of all steps."""
        if self._explains_all or step.state not in (StepState.PENDING, StepState.DONE):
            return step.explanation
        return ""

    def sizeHint(self) -> QSize:
        return self.minimumSizeHint() + QSize(0, self._lines * _GAP * len(self.steps))

    def minimumSizeHint(self) -> QSize:
        return QSize(200, (self._lines * (self.fontMetrics().height() + _GAP) + _GAP) * len(self.steps) + self._head)

    @property
    def _head(self) -> int:
        """The height of the columns' titles."""
        return (self.fontMetrics().height() + 2 * _GAP) * self._compares

    def _row(self, place: int) -> QRect:
        height = (self.height() - self._head) // len(self.steps)
        return QRect(0, self._head + place * height, self.width(), height)

    def paintEvent(self, event: QPaintEvent) -> None:
        with smooth_painter(self) as painter:
            if self._compares:
                titles = QRectF(0, 0, self.width() - _PADDING, self._head)
                self._write(painter, titles, tr("Measured"), colors().muted, _RIGHT)
                self._write(painter, self._forecast_column(titles), tr("Forecast"), colors().muted, _RIGHT)
            for place, step in enumerate(self.steps):
                if event.region().intersects(self._row(place)):
                    self._paint_step(painter, QRectF(self._row(place)), place + 1, step)

    def _forecast_column(self, row: QRectF) -> QRectF:
        return row.adjusted(0, 0, -self.fontMetrics().horizontalAdvance("00 min 00 s") - 2 * _GAP, 0)

    def _paint_step(self, painter: QPainter, row: QRectF, number: int, step: ListedStep) -> None:
        scheme = colors()
        line = self.fontMetrics().height() + _GAP
        is_current = step.state is StepState.CURRENT
        if is_current:
            painter.setPen(Qt.PenStyle.NoPen)
            painter.setBrush(QColor(scheme.selected))
            painter.drawRoundedRect(row, 5, 5)
        sign = QRectF(_PADDING, round(row.center().y() - self._lines * line / 2), line, line)
        self._paint_sign(painter, sign, number, step.state)
        first = QRectF(sign.right() + 10, sign.top(), row.right() - sign.right() - 10 - _PADDING, line)
        ink = scheme.on_selected if is_current else scheme.text
        quiet = scheme.on_selected if is_current else scheme.muted
        figure = step.duration
        if is_current and step.done_share:
            figure = f"{100 * step.done_share:.0f} %"
        elif is_current and step.duration and self._compares:
            figure = f"{step.duration} ..."  # It's still being measured.
        if self._compares:
            self._write(painter, self._forecast_column(first), _duration(step.forecast_seconds), quiet, _RIGHT)
            self._write(painter, first, figure, ink, _RIGHT, is_bold=True)
        else:
            figure_ink = ink if step.state is StepState.DONE else quiet
            self._write(painter, first, figure, figure_ink, _RIGHT)
        caption = self.caption_of(step)
        self._write(painter, first, step.title, ink, _LEFT, is_bold=is_current or bool(caption))
        explanation_area = first.translated(0, line)
        if self._lines == 1:
            explanation_area = first.adjusted(8 * self.fontMetrics().height(), 0, -3 * line, 0)
        if is_current and step.done_share and self._lines > 1:
            explanation_area.translate(0, -_GAP / 2)
            bar_top = min(explanation_area.bottom(), row.bottom() - _BAR_HEIGHT - 1)
            _paint_bar(painter, QRectF(first.left(), bar_top, first.width(), _BAR_HEIGHT), step.done_share)
        self._write(painter, explanation_area, caption, quiet, _LEFT)

    def _paint_sign(self, painter: QPainter, area: QRectF, number: int, state: StepState) -> None:
        scheme = colors()
        is_current = state is StepState.CURRENT
        if state in _SIGNS:
            painter.drawPixmap(area.adjusted(-2, -2, 0, 0).topLeft(), pixmap(*_SIGNS[state], round(area.width()) + 4))
            return
        painter.setPen(line_pen(scheme.accent, 1.3))
        painter.setBrush(QColor(scheme.accent if is_current else scheme.base))
        painter.drawEllipse(area.adjusted(0.5, 0.5, -0.5, -0.5))
        ink = scheme.on_accent if is_current else scheme.accent
        self._write(painter, area, str(number), ink, Qt.AlignmentFlag.AlignCenter, is_bold=True)

    def _write(
        self, painter: QPainter, area: QRectF, text: str, ink: str, align: Qt.AlignmentFlag, *, is_bold: bool = False
    ) -> None:
        painter.setFont(semibold(self.font()) if is_bold else self.font())
        painter.setPen(ink)
        elided = painter.fontMetrics().elidedText(text, Qt.TextElideMode.ElideRight, round(area.width()))
        painter.drawText(area, align, elided)
