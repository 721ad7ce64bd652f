"""Moves the dots of a picture, but only while the lab's clock runs and somebody can see them."""

from typing import TYPE_CHECKING

from PySide6.QtCore import QObject

from hvgui.gui.cards.painted_chart import PaintedChart
from hvgui.gui.model.scheduling.plain_timer import timer
from hvgui.gui.style.reduced_motion import wants_less_motion
from hvgui.gui.style.seen import is_seen

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge

_STEP_MS = 50


class DottedPicture(PaintedChart):
    """A picture that shows traffic as dots. They stand still without a `DotClock`."""

    @property
    def has_dots(self) -> bool:
        """Whether there is anything to move."""
        raise NotImplementedError

    def move_dots(self) -> None:
        """Move the dots by one step."""
        raise NotImplementedError


class DotClock(QObject):
    """The timer of one picture. It lives as long as that."""

    def __init__(self, picture: DottedPicture, bridge: Bridge) -> None:
        super().__init__(picture)
        self._picture = picture
        self._bridge = bridge
        self._timer = timer("move dots", self, self._step, _STEP_MS, repeats=True)
        bridge.pace_changed.connect(self._start_or_stop)
        # A window that comes back onto the screen isn't always told, but frames come whenever the clock runs.
        bridge.frame_arrived.connect(self._start_or_stop)

    def _start_or_stop(self, *_: object) -> None:
        is_moving = self._picture.has_dots and self._bridge.pace.playing and is_seen(self._picture)
        if not is_moving or wants_less_motion():
            self._timer.stop()
        elif not self._timer.isActive():
            self._timer.start()

    def _step(self) -> None:
        self._start_or_stop()
        if self._timer.isActive():
            self._picture.move_dots()
