"""What the time row has on a followed cluster: the real time, the recording, a field for any moment, and Now."""

import contextlib
import re

from PySide6.QtCore import Signal
from PySide6.QtWidgets import QLineEdit, QWidget

from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink
from hvgui.cluster.values.calendar import DAY_NS, MINUTE_NS, Calendar
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.gui.features.history.recording_strip import RecordingStrip
from hvgui.gui.model.terms import clock_text, local_ns, local_time, time_of_day
from hvgui.gui.model.undo import UndoController
from hvgui.gui.style.accessibility import keep_space
from hvgui.gui.style.theme import set_role, set_tone
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Label, hbox, push_button, with_name
from hvgui.lab.messages.local_time import LocalTime
from hvgui.real_cluster.following.session import FollowedSession

_WITH_SECONDS = re.compile(r"(.*[0-9]:[0-9]{2}):([0-5][0-9])")
_DAYS_BACK = (1, 7, 182)
"""From where a time, a weekday and a date are looked for. A date is taken within half a year of that."""


def past_moment(calendar: Calendar, text: str, present_ns: int) -> int:
    """Return the latest moment up to the present that `03:12`, `Sat 03:12:30` or `26 Dec 03:12` can mean.

    Raises ValueError with a sentence.
    """
    with_seconds = _WITH_SECONDS.fullmatch(text.strip())
    minute = text
    seconds = 0
    if with_seconds:
        minute = with_seconds[1]
        seconds = int(with_seconds[2])
    for days in _DAYS_BACK:
        time_ns = calendar.parse(minute, present_ns - days * DAY_NS + 1) + seconds * NANOSECONDS
        if time_ns <= present_ns + MINUTE_NS:
            return time_ns
    raise ValueError(tr("'{typed}' is after the end of the recording. Enter an earlier moment.", typed=text.strip()))


def typed_moment(calendar: Calendar, local: LocalTime, text: str, present_ns: int) -> int:
    """Return the latest moment at which clocks showed what was typed. Raises ValueError with a sentence."""
    for first_ns, last_ns, ahead_ns in local.spans(0, present_ns):
        with contextlib.suppress(ValueError):
            time_ns = past_moment(calendar, text, last_ns + ahead_ns) - ahead_ns
            if time_ns > first_ns - MINUTE_NS:
                return max(time_ns, first_ns)
    # No clock has shown it. The present one tells whether it's too early or too late.
    ahead_ns = local.at(present_ns) - present_ns
    return past_moment(calendar, text, present_ns + ahead_ns) - ahead_ns


class TimeControls(QWidget):
    """The clock, the timeline and the buttons of one followed cluster."""

    message_wanted = Signal(str, object)
    """Emitted with a message for the window and its tone."""

    def __init__(self, past: UndoController, session: FollowedSession, parent: QWidget) -> None:
        super().__init__(parent)
        self._past = past
        self._bridge = past.bridge
        self._session = session
        self._typed_ns: int | None = None
        self.clock = Label("", self, role="clock", name="real clock")
        self.clock.setToolTip(tr("The moment that is shown"))
        self.strip = RecordingStrip(past, session.past.span, self)
        self.moment = with_name(QLineEdit(self), "go to time", tr("Go to a time"))
        self.moment.setPlaceholderText(tr("Go to time"))
        self.moment.setToolTip(tr("Type a moment such as 03:12, Sat 03:12 or 26 Dec 03:12, and press Enter."))
        self.moment.setFixedWidth(self.fontMetrics().horizontalAdvance("28 May 00:00:00") + 16)
        self.moment.returnPressed.connect(self._go_to_typed)
        is_replay = session.following.is_replay
        self.now = push_button(tr("End") if is_replay else tr("Now"), "now", self.strip.show_present, self)
        self.now.setToolTip(tr("Shows the last poll (Esc)"))
        keep_space(self.now)
        self.setLayout(hbox(self.clock, (self.strip, 1), self.moment, self.now, margins=0, spacing=8))
        self._bridge.frame_arrived.connect(self._show_clock)
        self._bridge.world_replaced.connect(self._explain_gap)
        self._show_clock()

    def _show_clock(self) -> None:
        time_ns = self._bridge.time_ns
        text = f"{self._bridge.cluster.calendar.day(local_ns(time_ns))}, {time_of_day(time_ns)}"
        self.clock.setText(text)
        self.clock.setAccessibleName(tr("Clock: {time}", time=text))
        # A clock that changes its width would move the timeline under the pointer.
        self.clock.setMinimumWidth(max(self.clock.minimumWidth(), self.clock.sizeHint().width()))
        set_tone(self.clock, Rating.WARNING if self._past.is_looking else None)
        set_role(self.now, "main" if self._past.is_looking else "")

    def _go_to_typed(self) -> None:
        try:
            time_ns = typed_moment(
                self._bridge.cluster.calendar, local_time(), self.moment.text(), self._past.present_ns
            )
        except ValueError as error:
            self.message_wanted.emit(str(error), Rating.WARNING)
            return
        first_ns = self._session.following.recorded_from_ns
        if first_ns is not None and time_ns < first_ns - MINUTE_NS:
            message = tr("The recording begins at {moment}. Enter a later moment.", moment=clock_text(first_ns))
            self.message_wanted.emit(message, Rating.WARNING)
            return
        self._typed_ns = time_ns
        self.moment.clear()
        self.strip.setFocus()
        self.strip.go_to(time_ns)

    def _explain_gap(self) -> None:
        typed_ns = self._typed_ns
        self._typed_ns = None
        if typed_ns is not None and self._past.is_looking and typed_ns - self._bridge.time_ns > MINUTE_NS:
            template = "There is no poll of {moment}. You see the last one before it."
            self.message_wanted.emit(tr(template, moment=clock_text(typed_ns)), Ink.ACCENT)
