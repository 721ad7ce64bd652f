"""Runs the lab's clock faster through the stretches of one job in which little changes."""

from typing import TYPE_CHECKING, Any

from PySide6.QtCore import QObject

from hvgui.cluster.records.tasks import Phase
from hvgui.cluster.values.units import in_seconds
from hvgui.gui.jobs.listing.running import runs_other_job
from hvgui.gui.style.settings import remember, remembered_flag

if TYPE_CHECKING:
    from hvgui.gui.jobs.job import Job
    from hvgui.gui.model.cluster_view import ClusterView

WANTED_SETTING = "jobs/speed-up"
_USUAL_SPEED = 1.0
_SPEEDS_AFTER_SECONDS = ((600.0, 300.0), (60.0, 40.0), (10.0, 2.0))
"""Each speed, and for how long a stretch must have lasted to get it. The list of speeds has them all."""
_BRAKING_SECONDS = 0.3
"""The real time until the clock follows another speed, on a busy computer."""
_WATCHED_END_SECONDS = 2.0
_WATCHED_PASSES_SECONDS = 15.0
_SETUP_SPEED = 2.0
"""Shortly before the passes. At a higher speed, one slow frame could skip them all."""


def choose_speed(phases: frozenset[Phase], lasted_seconds: float, left_seconds: float) -> float:
    """Return the speed for a stretch in which a job's tasks keep these phases. 1: it's worth watching."""
    if Phase.BLACKOUT in phases:
        return 1.0
    is_migrating = Phase.SETUP in phases or Phase.COPYING in phases
    watched_seconds = _WATCHED_PASSES_SECONDS if is_migrating else _WATCHED_END_SECONDS
    for speed, after_seconds in _SPEEDS_AFTER_SECONDS:
        can_brake = left_seconds > watched_seconds + speed * _BRAKING_SECONDS
        if lasted_seconds >= after_seconds and can_brake:
            return speed
    return _SETUP_SPEED if phases == {Phase.SETUP} else 1.0


def is_speed_up_wanted() -> bool:
    """Return whether the user lets jobs run faster."""
    return remembered_flag(WANTED_SETTING, default=True)


class JobSpeedUp(QObject):
    """Speeds up a job while its dialog is open and nothing else runs. Any speed that the user selects wins."""

    def __init__(self, job: Job[Any], view: ClusterView, parent: QObject) -> None:
        super().__init__(parent)
        self.is_allowed = True
        """False for a dialog whose job gets its speed elsewhere."""
        self._job = job
        self._view = view
        self._bridge = job.bridge
        self._is_wanted = is_speed_up_wanted()
        self._phases: frozenset[Phase] | None = None
        """None while the job doesn't run."""
        self._stretch_began_ns = 0
        self._own_speeds: list[float] = []
        """The clock's speed, and then the one that it's about to get. Empty while the clock is the user's."""
        self._has_given_way = False
        """Whether the user has selected a speed during this run of the job."""
        job.changed.connect(self._follow_job)
        self._bridge.speed_selected.connect(self._give_way)

    def set_wanted(self, is_wanted: bool) -> None:
        """Turn it on or off, for all later jobs too."""
        remember(WANTED_SETTING, is_wanted)
        self._is_wanted = is_wanted
        self._has_given_way = False
        self._follow_job()

    def stop(self) -> None:
        """Give the clock back for good."""
        self.is_allowed = False
        self._return_clock()

    def _give_way(self) -> None:
        self._has_given_way = self._phases is not None
        if self._own_speeds:
            self._own_speeds = []
            self._bridge.speed_before_speed_up = None

    def _return_clock(self) -> None:
        if self._own_speeds:
            self._own_speeds = []
            self._bridge.speed_before_speed_up = None
            self._bridge.session.set_speed(_USUAL_SPEED)

    def _follow_job(self) -> None:
        if self._own_speeds and self._bridge.pace.wanted_speed not in self._own_speeds:
            self._give_way()  # Something else has set the speed, such as slow motion.
        if not self._job.phase.is_active:
            self._return_clock()
            self._phases = None
            self._has_given_way = False
            return
        if self._phases is None:
            self._is_wanted = is_speed_up_wanted()
        speed = self._find_speed()
        if self.is_allowed and self._is_wanted and not self._has_given_way and self._runs_alone():
            self._set_speed(speed)
        else:
            self._return_clock()

    def _runs_alone(self) -> bool:
        return not self._bridge.is_in_past and not runs_other_job(self._view, self._job)

    def _find_speed(self) -> float:
        bridge = self._bridge
        phases = frozenset(task.phase for task in bridge.cluster.tasks.values() if self._job.has_task(task))
        if phases != self._phases:
            self._phases = phases
            self._stretch_began_ns = bridge.time_ns
        end_ns = self._job.expected_end_ns()
        if end_ns is None or not bridge.pace.playing:
            return _USUAL_SPEED
        lasted_seconds = in_seconds(bridge.time_ns - self._stretch_began_ns)
        return choose_speed(phases, lasted_seconds, in_seconds(end_ns - bridge.time_ns))

    def _set_speed(self, speed: float) -> None:
        bridge = self._bridge
        present_speed = bridge.pace.wanted_speed
        if not self._own_speeds:
            is_free = present_speed == _USUAL_SPEED and bridge.speed_before_speed_up is None
            if speed == _USUAL_SPEED or not is_free:
                return
            bridge.speed_before_speed_up = _USUAL_SPEED
        elif present_speed != self._own_speeds[-1]:
            return  # One change at a time, so that one from elsewhere can be told from it.
        self._own_speeds = [present_speed, speed]
        if speed != present_speed:
            bridge.session.set_speed(speed)
