"""The running jobs as chips in the closed Tasks bar."""

from functools import partial

from PySide6.QtCore import QRectF, QSize, Qt, Signal
from PySide6.QtGui import QKeyEvent, QPaintEvent, QResizeEvent
from PySide6.QtWidgets import QAbstractButton, QSizePolicy, QWidget

from hvgui.gui.cards.card_style import LEFT, RIGHT, CardStyle, box, current_style, text_width, write
from hvgui.gui.jobs.listing.running import RunningJob, running_jobs
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.job_clock import job_clock_of
from hvgui.gui.model.labels.jobs import format_time_left
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.model.undo import reason_of
from hvgui.gui.style.accessibility import keep_space
from hvgui.gui.style.painting import smooth_painter
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import enable_unless, link_button

_MAX_CHIPS = 6
_GAP = 8
_PADDING = 12
_BAR_HEIGHT = 6
_MIN_BAR_LINES = 2
_MAX_BAR_LINES = 5
"""The width of a chip's bar, in heights of a line of text."""


class JobChip(QAbstractButton):
    """A job's name, its progress and its time left."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        self.setObjectName("job chip")
        self.setCursor(Qt.CursorShape.PointingHandCursor)
        self.setFocusPolicy(Qt.FocusPolicy.TabFocus)
        self.setAttribute(Qt.WidgetAttribute.WA_Hover)
        self.job: RunningJob | None = None
        self.time_left = ""

    def show_job(self, job: RunningJob) -> None:
        """Show another job, or the progress of the same."""
        if job == self.job:
            return
        self.job = job
        self.time_left = ""
        text = job.title
        if job.seconds_left is not None:
            self.time_left = format_time_left(job.seconds_left)
            text = tr("{job}, about {span} left", job=job.title, span=self.time_left)
        self.setAccessibleName(text)
        self.setToolTip(tr("{job}. Click to open it.", job=text))
        self.update()

    @property
    def inks(self) -> CardStyle:
        """The colors and fonts."""
        return current_style(self.font())

    def width_with_bar(self, bar_lines: int) -> int:
        """Return the width in which the whole name fits beside a bar of this length."""
        title = "" if self.job is None else self.job.title
        text_room = text_width(self.inks.small, title) + self._time_width()
        return text_room + bar_lines * self.inks.line + 2 * (_PADDING + _GAP)

    def _time_width(self) -> int:
        """Return the room for the time left. A countdown must not change it every second."""
        usual = "00 s" if len(self.time_left) <= len("00 s") else "00 min 00 s"
        return max(text_width(self.inks.small, usual), text_width(self.inks.small, self.time_left))

    def paintEvent(self, event: QPaintEvent) -> None:
        if self.job is None:
            return
        inks = self.inks
        area = QRectF(self.rect())
        row = area.adjusted(_PADDING, 0, -_PADDING, 0)
        bar_right = row.right() - self._time_width() - _GAP
        title_room = bar_right - row.left() - _MIN_BAR_LINES * inks.line - _GAP
        title_width = min(text_width(inks.small, self.job.title), title_room)
        bar_left = row.left() + title_width + _GAP
        bar = QRectF(bar_left, area.center().y() - _BAR_HEIGHT / 2, bar_right - bar_left, _BAR_HEIGHT)
        edge = inks.accent if self.hasFocus() or self.underMouse() else inks.border
        with smooth_painter(self) as painter:
            box(painter, area, area.height() / 2, inks.scheme.blue_band, edge, 1 + self.hasFocus())
            title_area = QRectF(row.left(), 0, title_width, area.height())
            write(painter, title_area, self.job.title, inks.small, inks.text, LEFT)
            write(painter, row, self.time_left, inks.small, inks.muted, RIGHT)
            box(painter, bar, _BAR_HEIGHT / 2, None if inks.is_contrast else inks.border, inks.border)
            if self.job.done_share > 0:
                bar.setWidth(max(_BAR_HEIGHT, bar.width() * self.job.done_share))
                box(painter, bar, _BAR_HEIGHT / 2, inks.accent)

    def keyPressEvent(self, event: QKeyEvent) -> None:
        """Let Enter do the same as a click."""
        if event.key() in (Qt.Key.Key_Return, Qt.Key.Key_Enter):
            self.click()
        else:
            super().keyPressEvent(event)


class JobChips(QWidget):
    """The row of chips, with the oldest job first. Those that don't fit are counted."""

    opened = Signal(object)
    """Emitted with the Ref of a task."""
    job_opened = Signal(object)
    """Emitted with a `Job` that has a title of its own."""
    list_wanted = Signal()
    """Emitted for jobs that only the list of tasks can show."""

    def __init__(self, view: ClusterView, parent: QWidget) -> None:
        super().__init__(parent)
        self.setObjectName("job chips")
        self.setSizePolicy(QSizePolicy.Policy.Ignored, QSizePolicy.Policy.Ignored)
        self._view = view
        self.jobs: list[RunningJob] = []
        self._chips: list[JobChip] = []
        self._more = link_button("", "more jobs", self.list_wanted.emit)
        self._skip = link_button(tr("Skip ahead"), "skip jobs", self.skip)
        for link in (self._more, self._skip):
            link.setParent(self)
            link.hide()
        keep_space(self._more, self._skip)
        view.refreshed.connect(self.refresh)
        view.bridge.timeline_changed.connect(self.refresh)
        job_clock_of(view.bridge).changed.connect(self.refresh)

    @property
    def chips(self) -> list[JobChip]:
        """The chips that are shown."""
        return [chip for chip in self._chips if not chip.isHidden()]

    @property
    def can_skip(self) -> bool:
        """Whether there is a job to wait for in a lab."""
        return bool(self.jobs) and self._view.bridge.following is None

    def skip(self) -> None:
        """Run the simulation until the next job has ended. If no end is known, run it to the next event."""
        ends_ns = [job.end_ns for job in self.jobs if job.end_ns is not None]
        self._view.bridge.skip_to(min(ends_ns, default=None))

    def refresh(self) -> None:
        """Show the jobs as they are now."""
        jobs = running_jobs(self._view)
        if not jobs and not self.jobs:
            return
        self.jobs = jobs
        while len(self._chips) < min(len(jobs), _MAX_CHIPS):
            chip = JobChip(self)
            chip.clicked.connect(partial(self._open, len(self._chips)))
            keep_space(chip)
            self._chips.append(chip)
        for chip, job in zip(self._chips, jobs, strict=False):
            chip.show_job(job)
        why_frozen = reason_of(self._view.bridge.timeline)
        enable_unless(
            self._skip, why_frozen, tr("Runs the simulation as fast as possible until the next job has ended.")
        )
        self._arrange()

    def _open(self, index: int) -> None:
        job = self._chips[index].job
        if job is not None and job.job is not None:
            self.job_opened.emit(job.job)
        elif job is None or job.task is None:
            self.list_wanted.emit()
        else:
            self.opened.emit(Ref(Kind.TASK, job.task))

    def _arrange(self) -> None:
        widths = self._chip_widths()
        self._more.setText(tr("{count} more", count=f"{len(self.jobs) - len(widths):,}"))
        parts: list[tuple[QWidget, int]] = list(zip(self._chips, widths, strict=False))
        if len(widths) < len(self.jobs):
            parts.append((self._more, self._more.sizeHint().width()))
        if self.can_skip:
            parts.append((self._skip, self._skip.sizeHint().width()))
        height = min(self.height(), self.fontMetrics().height() + 8)
        left = 0
        for part, width in parts:
            part.setGeometry(left, (self.height() - height) // 2, width, height)
            left += width + _GAP
        visible = [part for part, _ in parts]
        for part in (*self._chips, self._more, self._skip):
            part.setVisible(part in visible)

    def _chip_widths(self) -> list[int]:
        """Return the widths of the chips that fit. Their bars get shorter before one is left out."""
        room = self.width() - self._skip.sizeHint().width() - _GAP
        for count in range(min(len(self.jobs), _MAX_CHIPS), 0, -1):
            chip_room = room - count * _GAP
            if count < len(self.jobs):
                chip_room -= self.fontMetrics().horizontalAdvance(tr("{count} more", count="0,000")) + _GAP
            for bar_lines in range(_MAX_BAR_LINES, _MIN_BAR_LINES - 1, -1):
                widths = [chip.width_with_bar(bar_lines) for chip in self._chips[:count]]
                if sum(widths) <= chip_room:
                    return widths
            if count == 1:
                return [max(0, chip_room)]
        return []

    def sizeHint(self) -> QSize:
        return QSize(0, 0)

    def resizeEvent(self, event: QResizeEvent) -> None:
        super().resizeEvent(event)
        self._arrange()
