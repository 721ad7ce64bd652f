"""The fields for the times of a plan: the start and end of the maintenance window, and durations in minutes."""

from collections.abc import Callable

from PySide6.QtWidgets import QLineEdit, QSizePolicy, QWidget

from hvgui.cluster.results.tones import Ink
from hvgui.cluster.values.calendar import DAY_NS, WEEK_NS, Calendar
from hvgui.cluster.values.units import in_seconds
from hvgui.gui.style.number_format import localize_number
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Label
from hvgui.gui.widgets.forms.fields import ExactNumber, Field
from hvgui.lab.maintenance.choices import mistake_in_start

_MINUTE = 60.0
_MAX_MINUTES = 24 * 60.0
_MAX_WINDOW_NS = 6 * DAY_NS
"""Weekdays repeat, so a longer window is one whose end was entered before its start."""
_FIELD_WIDTH = 104
_FIELD_PADDING = 28
_WIDEST_TIME = "Wed 00:00"
_WIDEST_DATE = "Wed 28 May, 00:00"


class WindowFields:
    """The start and the end of the maintenance window as two text fields, with its length beside them."""

    def __init__(
        self, calendar: Callable[[], Calendar], now_ns: Callable[[], int], on_left: Callable[[], None]
    ) -> None:
        """`on_left` is called when the user has finished editing a field."""
        self._calendar = calendar
        self._now_ns = now_ns
        tip = tr("A day and a time on the lab's clock, such as Sat 22:00. The lab's first day is a Saturday.")
        widest = _WIDEST_TIME
        if calendar().first_day is not None:
            tip = tr("A day or a date, and a time in the cluster's time zone, such as Sat 22:00 or 28 Nov 22:00.")
            widest = _WIDEST_DATE
        self.start = _moment_field("window starts", tr("Window &starts"), widest, tip, on_left)
        self.end = _moment_field("window ends", tr("Window &ends"), widest, tip, on_left)
        self._length = Label(tone=Ink.MUTED, name="window length")
        self.end.put_after(self._length)
        self._shown_start = ""
        self._shown_end = ""

    def upcoming(self, start_ns: int, end_ns: int) -> tuple[int, int]:
        """Return the window, or the next one at the same time of day if it isn't in the coming week."""
        present_ns = self._present_ns()
        if self._now_ns() <= start_ns <= present_ns + WEEK_NS:
            return start_ns, end_ns
        next_start_ns = present_ns + (start_ns - present_ns) % DAY_NS
        return next_start_ns, next_start_ns + end_ns - start_ns

    def show_window(self, start_ns: int, end_ns: int, *, while_typing: bool) -> None:
        """Fill the fields. `while_typing`: leave the one with the focus as it is."""
        for field, time_ns in ((self.start, start_ns), (self.end, end_ns)):
            text = self._calendar().date_and_time(time_ns)
            if field.value != text and not (while_typing and field.control.hasFocus()):
                field.value = text
        self._shown_start = self.start.value
        self._shown_end = self.end.value
        hours = round(in_seconds(end_ns - start_ns) / 3600, 1)
        self._length.setText(tr("{hours} h", hours=f"{hours:g}"))

    def read(self, start_ns: int, end_ns: int) -> tuple[int, int]:
        """Return the last valid window with what was typed since. Raises ValueError, and shows it at its field."""
        start_ns, end_ns = self.upcoming(start_ns, end_ns)
        self.start.show_message("")
        self.end.show_message("")
        field = self.start
        try:
            if self.start.value != self._shown_start:
                start_ns, end_ns = self._with_typed_start(start_ns, end_ns)
            field = self.end
            if self.end.value != self._shown_end:
                end_ns = self._typed_end_ns(start_ns)
        except ValueError as error:
            field.show_message(str(error))
            self._length.setText("")
            raise
        return start_ns, end_ns

    def _with_typed_start(self, start_ns: int, end_ns: int) -> tuple[int, int]:
        # The end keeps its time of day, and stays as many days after the start as it was.
        whole_days_ns = (end_ns - start_ns - 1) // DAY_NS * DAY_NS
        start_ns = self._calendar().parse(self.start.value, self._present_ns())
        if mistake := mistake_in_start(self._calendar(), self._now_ns(), start_ns):
            raise ValueError(mistake)
        part_of_day_ns = (end_ns - start_ns - 1) % DAY_NS + 1
        return start_ns, start_ns + whole_days_ns + part_of_day_ns

    def _typed_end_ns(self, start_ns: int) -> int:
        end_ns = self._calendar().parse(self.end.value, start_ns + 1)
        if end_ns - start_ns > WEEK_NS:
            raise ValueError(tr("The window can't be longer than six days. Enter an earlier end."))
        if not 0 < end_ns - start_ns <= _MAX_WINDOW_NS:
            raise ValueError(tr("The window ends before it starts. Enter a later time."))
        return end_ns

    def _present_ns(self) -> int:
        return self._calendar().present_ns(self._now_ns())


def _moment_field(name: str, caption: str, widest: str, tip: str, on_left: Callable[[], None]) -> Field[str]:
    line = QLineEdit(maxLength=24)
    line.editingFinished.connect(on_left)
    make_narrow(line, widest)
    return Field(name, caption, line, (line.text, line.setText), (line.textChanged,), tip=tip)


class _Minutes(ExactNumber):
    """A field for minutes. It only shows a decimal if there is one."""

    def textFromValue(self, value: float) -> str:
        return localize_number(f"{value:.1f}".removesuffix(".0"))


def minutes_field(name: str, caption: str, min_minutes: float, tip: str) -> Field[float]:
    """Return a field that shows minutes, and whose value is in seconds."""
    spin = _Minutes(_MINUTE, span=(min_minutes, _MAX_MINUTES), factor=_MINUTE)
    access = (lambda: spin.number, spin.show_number)
    return Field(name, caption, spin, access, (spin.valueChanged,), unit=tr("min"), tip=tip)


def make_narrow(control: QWidget, widest: str = _WIDEST_TIME) -> None:
    """Give the fields for times and numbers the same width."""
    control.setFixedWidth(max(_FIELD_WIDTH, control.fontMetrics().horizontalAdvance(widest) + _FIELD_PADDING))
    control.setSizePolicy(QSizePolicy.Policy.Fixed, QSizePolicy.Policy.Fixed)
