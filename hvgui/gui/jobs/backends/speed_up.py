"""Runs the lab's clock faster through the stretches of one job in which little changes."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from PySide6.QtCore import QObject

from hvgui.cluster.records.tasks import Phase
from hvgui.cluster.values.units import in_seconds

if TYPE_CHECKING:
    from hvgui.gui.jobs.job import Job
    from hvgui.gui.model.bridge import Submission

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


class JobSpeedUp(QObject):
    """Speeds up one run of a job. It gives way as soon as the user selects a speed or asks for something else."""

    def __init__(self, job: Job[Any]) -> None:
        super().__init__(job)
        self._job = job
        self._bridge = job.bridge
        self._phases: frozenset[Phase] | None = None
        """None until the job is sent."""
        self._stretch_began_ns = 0
        self._own_speeds: list[float] = []
        """The clock's speed, and then the one that it's about to get. Empty until the first change."""
        self._is_stopped = False
        job.changed.connect(self._follow_job)
        self._bridge.request_accepted.connect(self._give_way_to)

    def _give_way_to(self, submission: Submission) -> None:
        if self._phases is not None and submission.request not in self._job.draft.requests:
            self._stop()

    def _stop(self) -> None:
        if self._is_stopped:
            return
        self._is_stopped = True
        user_speed = self._bridge.speed_before_speed_up
        if self._own_speeds and user_speed is not None:
            self._bridge.speed_before_speed_up = None
            if not self._is_overruled:
                self._bridge.session.set_speed(user_speed)
        self.deleteLater()

    @property
    def _is_overruled(self) -> bool:
        return bool(self._own_speeds) and self._bridge.pace.wanted_speed not in self._own_speeds

    def _follow_job(self) -> None:
        if self._is_stopped:
            return
        if self._job.phase.is_active and not self._is_overruled:
            self._set_speed(self._find_speed())
        elif self._phases is not None:
            self._stop()

    def _find_speed(self) -> float:
        bridge = self._bridge
        phases = frozenset(task.phase for task in bridge.cluster.tasks.values() if self._job.has_task(task))
        if phases != self._phases:
            self._phases = phases
            self._stretch_began_ns = bridge.time_ns
        end_ns = self._job.expected_end_ns()
        if end_ns is None or not bridge.pace.playing:
            return 1.0
        lasted_seconds = in_seconds(bridge.time_ns - self._stretch_began_ns)
        return choose_speed(phases, lasted_seconds, in_seconds(end_ns - bridge.time_ns))

    def _set_speed(self, speed: float) -> None:
        bridge = self._bridge
        present_speed = bridge.pace.wanted_speed
        if not self._own_speeds:
            is_slow_motion = present_speed < 1.0
            if speed <= present_speed or is_slow_motion or bridge.speed_before_speed_up is not None:
                return
            bridge.speed_before_speed_up = present_speed
        elif present_speed != self._own_speeds[-1]:
            return  # One change at a time, so that one of the user's can be told from it.
        speed = max(speed, bridge.user_speed)
        self._own_speeds = [present_speed, speed]
        if speed != present_speed:
            bridge.session.set_speed(speed)
