"""Opens the lab of a replay in a window of its own, which plays the outage and stops on its account."""

from typing import TYPE_CHECKING

from PySide6.QtCore import QObject

from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.units import in_seconds, nanoseconds
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.shell.menus.time_commands import SPEEDS
from hvgui.gui.shell.new_instance import start_window
from hvgui.gui.style.translate import tr

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge
    from hvgui.gui.shell.main_window import MainWindow
    from hvgui.lab.replay.advice import ReplayLab

_LONGEST_WATCH_SECONDS = 45.0
_RUN_OUT_NS = nanoseconds(20.0)


def open_replay(window: MainWindow, lab: ReplayLab) -> None:
    """Start the other window, at the lowest speed that doesn't try the user's patience."""
    end_ns = lab.ended_ns + _RUN_OUT_NS
    needed_speed = in_seconds(end_ns - lab.began_ns) / _LONGEST_WATCH_SECONDS
    speed = min(speed for speed in SPEEDS if speed >= needed_speed)
    if start_window(lab.path, speed, end_ns):
        window.show_message(tr("The replay opens in its own window."))
    else:
        window.show_message(tr("Can't start another window. The lab was saved as {path}.", path=lab.path), Rating.BAD)


class ReplayEnding(QObject):
    """In the window of a replay: shows What happened, and pauses the clock once when the outage is over."""

    def __init__(self, window: MainWindow, bridge: Bridge, end_ns: int) -> None:
        super().__init__(bridge)
        self._window = window
        self._bridge = bridge
        self._end_ns = end_ns
        bridge.frame_arrived.connect(self._end_if_due)
        self._show_account()

    def _end_if_due(self) -> None:
        if self._bridge.time_ns < self._end_ns:
            return
        self._bridge.frame_arrived.disconnect(self._end_if_due)
        self._bridge.pause(tr("after the replay"))
        self._show_account()

    def _show_account(self) -> None:
        self._window.services.show_tab(Ref(Kind.EVENTS), "what happened")
