"""The row at the bottom: pause, skip ahead, clock, speed and timeline."""

from typing import TYPE_CHECKING

from PySide6.QtCore import QElapsedTimer, Signal
from PySide6.QtWidgets import QComboBox, QWidget

from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink
from hvgui.cluster.values.units import format_clock, format_seconds
from hvgui.gui.model.labels.states import percent
from hvgui.gui.model.scheduling.plain_timer import timer
from hvgui.gui.model.undo import branch_of, shown_branch
from hvgui.gui.shell.menus.command_registry import CommandRegistry
from hvgui.gui.shell.menus.time_commands import SPEEDS, speed_text
from hvgui.gui.style.accessibility import keep_space
from hvgui.gui.style.screen_fit import STAYS_IN_VIEW
from hvgui.gui.style.theme import set_tone
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Label, discard, hbox, push_button, with_name
from hvgui.gui.widgets.icon_widgets import IconButton
lazy from hvgui.gui.features.history.timeline import TimelineStrip

if TYPE_CHECKING:
    from hvgui.cluster.values.calendar import Calendar
    from hvgui.gui.model.undo import UndoController
    from hvgui.lab.messages.frames import Pace

_HEIGHT = 44
_TICK_MS = 200
_MIN_WHOLE_SPEED = 9.5
"""At this speed and above, no decimals are shown."""


class TimeRow(QWidget):
    """The row at the bottom of the window. Its timeline belongs to the open lab."""

    speed_wanted = Signal(float)
    """Emitted with simulated seconds per second, or infinity for as fast as possible."""
    _dated_from_ns = 0

    def __init__(self, registry: CommandRegistry, parent: QWidget) -> None:
        super().__init__(parent)
        self.setObjectName("time row")
        self.setProperty("role", "time row")
        self.setProperty(STAYS_IN_VIEW, True)
        self.setMinimumHeight(_HEIGHT)
        self.strip: TimelineStrip | None = None
        self._past: UndoController | None = None
        self._followed_controls: QWidget | None = None
        """What a followed cluster shows in place of the lab's controls."""
        self._playing = False
        self._began = QElapsedTimer()
        self._busy_tick = timer("timeline busy", self, self._update_controls, _TICK_MS, repeats=True)
        self._play = self._button("filled-player-play", "play")
        self._play.clicked.connect(registry.actions["time.play"].trigger)
        self._skip = self._button("player-track-next", "skip")
        self._skip.setDefaultAction(registry.actions["time.skip"])
        self._clock = Label(format_clock(0), self, role="clock", name="clock")
        self._clock.setToolTip(tr("Lab clock"))
        self._dates: Calendar | None = None
        self._speed = with_name(QComboBox(self), "speed", tr("Speed"))
        for speed in SPEEDS:
            self._speed.addItem(speed_text(speed), speed)
        self._speed.activated.connect(self._on_speed_chosen)
        self._effective_speed = Label(parent=self, tone=Ink.MUTED, name="effective speed")
        self._effective_speed.setToolTip(tr("The actual speed on this computer"))
        self._effective_speed.setMinimumWidth(self._effective_speed.fontMetrics().horizontalAdvance("00,000×"))
        self.paused = Label(parent=self, tone=Rating.WARNING, name="clock paused")
        self.paused.setToolTip(tr("Nothing happens in the lab until you press the space bar or click Play."))
        self._status = Label(parent=self, name="timeline words")
        self.cancel = push_button(tr("Cancel"), "cancel journey", self._cancel, self)
        self.cancel.setToolTip(tr("Cancels loading and keeps the current view (Esc)"))
        self.back = push_button(
            tr("Return to present"), "back to present", registry.actions["time.present"].trigger, self
        )
        self.back.setToolTip(tr("Returns to the present (Esc)"))
        self.go_on = push_button(
            tr("Create branch from here..."), "go on", registry.actions["time.go-on"].trigger, self
        )
        self.go_on.setToolTip(tr("Continues the simulation from this moment"))
        self.branch = self._button("branches", "timeline branch")
        self.branch.clicked.connect(registry.actions["time.branches"].trigger)
        keep_space(self._play, self._skip, self._speed, self.branch, self.cancel, self.back, self.go_on)
        self._present_controls = (self._play, self._skip, self._clock, self._speed, self._effective_speed)
        self._past_controls = (self._status, self.cancel, self.back, self.go_on)
        self._row = hbox(
            *self._present_controls, self.paused, *self._past_controls, self.branch, margins=(8, 4, 8, 4), spacing=6
        )
        self.setLayout(self._row)
        for widget in (self._effective_speed, self.paused, *self._past_controls):
            widget.hide()
        self._show_play_button()

    def add_chips(self, chips: QWidget) -> None:
        """Show the chips for states of the whole lab before the timeline."""
        self._row.insertWidget(self._row.indexOf(self.branch), chips)

    # The present

    def show_pace(self, pace: Pace, pause_cause: str = "") -> None:
        """Show the speed of the simulation, or that it's paused and why."""
        if pace.playing != self._playing:
            self._playing = pace.playing
            self._show_play_button()
        index = self._speed.findData(pace.wanted_speed)
        if index < 0:
            # A rehearsal has a speed of its own, which stays in the list.
            index = sum(self._speed.itemData(row) < pace.wanted_speed for row in range(self._speed.count()))
            self._speed.insertItem(index, speed_text(pace.wanted_speed), pace.wanted_speed)
        if index != self._speed.currentIndex():
            self._speed.setCurrentIndex(index)
        speed = pace.effective_speed
        actual_text = f"{speed:,.0f}×" if speed >= _MIN_WHOLE_SPEED else f"{speed:.1f}×"
        shows_speed = pace.wanted_speed != 1.0 and not self._is_looking
        self._effective_speed.setText(actual_text if pace.playing and speed > 0 else "")
        if shows_speed is self._effective_speed.isHidden() and not self._is_dragged:
            self._effective_speed.setVisible(shows_speed)
        self.paused.setText(tr("Clock paused {cause}", cause=pause_cause).strip())
        self._show_whether_paused()

    def _show_whether_paused(self) -> None:
        if not self._is_dragged:
            self.paused.setVisible(not self._playing and not self._clock.isHidden())

    def set_calendar(self, calendar: Calendar, *, has_logs: bool = False) -> None:
        """Use the calendar of another lab. With Windows' logs, the hours before its reading have no date."""
        self._dated_from_ns = 0
        if has_logs:
            self._dated_from_ns = calendar.read_ns
        self._dates = None if calendar.first_day is None else calendar
        dated = "Lab clock, in the cluster's time zone. Events and graphs count the days from {day}."
        self._clock.setToolTip(tr("Lab clock") if self._dates is None else tr(dated, day=calendar.day(0)))

    def show_clock(self, time_ns: int) -> None:
        """Show the lab's clock, with its day and date if it has them."""
        text = format_clock(time_ns).rpartition(".")[0]
        if time_ns < self._dated_from_ns:
            text = tr("Lab time {time}", time=text)  # With a date, what Windows logged would seem to lie ahead.
        elif self._dates is not None:
            text = f"{self._dates.day(time_ns)}, {text.rpartition(' ')[2]}"
        if text != self._clock.text():
            self._clock.setText(text)
            self._clock.setAccessibleName(tr("Clock: {time}", time=text))

    def enable(self, enabled: bool, reason: str = "") -> None:
        """Enable or disable the controls. In the past they show the given reason."""
        self._play.setEnabled(enabled)
        self._speed.setEnabled(enabled)
        self._speed.setToolTip(reason or tr("Simulated seconds per second"))
        self._play.setToolTip(reason or self._play_text)

    # The past

    def begin(self, past: UndoController) -> None:
        """Show the past of a lab."""
        self._past = past
        self.strip = TimelineStrip(past, self)
        self._row.insertWidget(self._row.count() - 1, self.strip, 1)
        past.changed.connect(self._update_controls)
        self.strip.released.connect(self._update_controls)
        self.branch.show()
        self._update_controls()

    def begin_with(self, controls: QWidget, strip: TimelineStrip) -> None:
        """Show the controls of a followed cluster, which contain its timeline."""
        for widget in (*self._present_controls, self.paused, *self._past_controls, self.branch):
            widget.hide()
        self._followed_controls = controls
        self.strip = strip
        self._row.addWidget(controls, 1)

    def end(self) -> None:
        """Remove the lab or the followed cluster."""
        widget = self._followed_controls or self.strip
        self._followed_controls = self.strip = self._past = None
        self._busy_tick.stop()
        if widget is not None:
            discard(widget)

    def _show_play_button(self) -> None:
        self._play.show_icon("filled-player-pause" if self._playing else "filled-player-play")
        self._play.describe(self._play_text)

    @property
    def looking(self) -> str:
        """The text about the moment that is shown, or empty in the present."""
        return self._status.text() if self._is_looking else ""

    @property
    def _play_text(self) -> str:
        return tr("Pause (space bar)") if self._playing else tr("Play (space bar)")

    @property
    def _is_looking(self) -> bool:
        return self._past is not None and self._past.is_looking

    @property
    def _is_dragged(self) -> bool:
        return self.strip is not None and self.strip.is_dragged

    def _update_controls(self) -> None:
        """Show the controls of the present, the moment that is shown, or the operation in progress."""
        past = self._past
        if past is None:
            return
        timeline = past.timeline
        branch = branch_of(timeline, shown_branch(timeline)) if timeline is not None else None
        current = timeline.branch_name if timeline is not None else ""
        name = branch.name if branch is not None else current
        self.branch.describe(tr("Branches. Current: {name}.", name=name) if name else tr("Branches"))
        is_busy = bool(past.busy)
        is_looking = past.is_looking
        if self._is_dragged:
            # Swapping the controls would resize the timeline and put a different moment under the pointer.
            if is_looking:
                self._status.setText(self._looking_text(past, name, current))
            return
        for widget in self._present_controls:
            is_empty = widget is self._effective_speed and not widget.text()
            widget.setVisible(not (is_busy or is_looking or is_empty))
        self._show_whether_paused()
        self._status.setVisible(is_busy or is_looking)
        self.cancel.setVisible(is_busy)
        self.back.setVisible(is_looking and not is_busy)
        self.go_on.setVisible(is_looking and not is_busy)
        set_tone(self._status, Rating.WARNING if is_looking else None)
        self._status.setText(self._busy_text(past) if is_busy else self._looking_text(past, name, current))
        if not is_busy:
            self._busy_tick.stop()

    def _looking_text(self, past: UndoController, name: str, current: str) -> str:
        timeline = past.timeline
        moment = timeline.looking_at_ns if timeline is not None else None
        if timeline is None or moment is None:
            return ""
        explained = tr("You are viewing the lab as it was at this moment. The past can't be changed.")
        explained = timeline.calculated_anew or explained
        self._status.setToolTip(explained)
        self._status.setAccessibleDescription(explained)
        clock = format_clock(moment)
        if name != current:
            text = tr("Viewing {moment} in {branch}", moment=clock, branch=name)
        else:
            text = tr("Viewing {moment}", moment=clock)
        if timeline.calculated_anew:
            return tr("{viewing} (calculated anew)", viewing=text)
        return text

    def _busy_text(self, past: UndoController) -> str:
        """Describe the operation in progress with its progress or duration."""
        if not self._busy_tick.isActive():
            self._began.start()
            self._busy_tick.start()
        fraction = past.fraction
        if fraction is not None:
            return f"{past.busy} {percent(fraction)}"
        spent = self._began.elapsed() // 1000
        return f"{past.busy} {format_seconds(spent)}" if spent else past.busy

    def _button(self, drawing: str, name: str) -> IconButton:
        button = IconButton(drawing, name, self)
        button.setAutoRaise(True)
        return button

    def _cancel(self) -> None:
        if self._past is not None:
            self._past.cancel()

    def _on_speed_chosen(self, number: int) -> None:
        self.speed_wanted.emit(float(self._speed.itemData(number)))
