"""For how long virtual machines are interrupted on each release, as bars on one scale."""

from __future__ import annotations

from PySide6.QtCore import QRectF, QSize
from PySide6.QtGui import QAccessible, QColor, QFont, QPainter, QPaintEvent
from PySide6.QtWidgets import QWidget

from hvgui.cluster.release_courses import Interruptions, ReleaseCourse
from hvgui.cluster.units import format_seconds
from hvgui.gui.graphs.labelled_bar import LEFT, paint_labelled_bar
from hvgui.gui.look.spoken_role import speak_as
from hvgui.gui.look.theme import colours
from hvgui.gui.look.translate import tr

_ROW, _BAR, _NAMES = 34, 16, 110
_AROUND_VALUE = 24


class ReleaseBars(QWidget):
    """One row per release. The cluster's own release is bold."""

    def __init__(self, own: str, parent: QWidget) -> None:
        super().__init__(parent)
        self.setObjectName("release bars")
        speak_as(self, QAccessible.Role.Chart)
        self.setAccessibleName(tr("Interruption by release"))
        self._own = own
        self.courses: tuple[ReleaseCourse, ...] = ()

    def show_courses(self, courses: tuple[ReleaseCourse, ...]) -> None:
        """Show these results."""
        self.courses = courses
        self.setAccessibleDescription("; ".join(f"{one.release}: {in_words(one.interruptions)}" for one in courses))
        self.updateGeometry()
        self.update()

    def sizeHint(self) -> QSize:
        """Return the size for one row per release."""
        return QSize(680, _ROW * max(7, len(self.courses)))

    def minimumSizeHint(self) -> QSize:
        """Return a narrower size."""
        return QSize(480, self.sizeHint().height())

    def paintEvent(self, event: QPaintEvent) -> None:
        del event
        painter, scheme = QPainter(self), colours()
        painter.setRenderHint(QPainter.RenderHint.Antialiasing)
        bold = QFont(self.font())
        bold.setWeight(QFont.Weight.DemiBold)
        longest = max((one.interruptions.longest_seconds for one in self.courses), default=0.0) or 1.0
        measured = self.fontMetrics().horizontalAdvance
        values = max((measured(in_words(one.interruptions)) for one in self.courses), default=0) + _AROUND_VALUE
        for number, course in enumerate(self.courses):
            line = QRectF(0, number * _ROW, self.width(), _ROW)
            painter.setFont(bold if course.release == self._own else self.font())
            painter.setPen(QColor(scheme.text))
            painter.drawText(line, LEFT, course.release)
            painter.setFont(self.font())
            length = max(0, self.width() - _NAMES - values) * course.interruptions.longest_seconds / longest
            paint_labelled_bar(painter, line.adjusted(_NAMES, 0, 0, 0), length, _BAR, in_words(course.interruptions))
        painter.end()


def in_words(found: Interruptions) -> str:
    """Return the text of a release's bar."""
    if not found.count:
        return tr("no interruption")
    longest, down = format_seconds(found.longest_seconds), len(found.still_down)
    if found.count == 1:
        return (
            tr("{longest}, one VM, which stays offline", longest=longest)
            if down
            else tr("{longest}, one VM", longest=longest)
        )
    if not down:
        return tr("{longest}, {count} VMs", longest=longest, count=found.count)
    one, many = "{longest}, {count} VMs, 1 stays offline", "{longest}, {count} VMs, {down} stay offline"
    return tr(one if down == 1 else many, longest=longest, count=found.count, down=down)
