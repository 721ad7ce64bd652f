"""Skips ahead while a plan runs. The window begins each round, so a skip has to stop at the end of the one before."""

from __future__ import annotations

from typing import TYPE_CHECKING

from PySide6.QtCore import QObject

from hvgui.cluster.values.units import NANOSECONDS, in_seconds, nanoseconds
from hvgui.gui.model.job_clock import job_clock_of

if TYPE_CHECKING:
    from hvgui.gui.features.balancing.optimize.plan_run import PlanRun
    from hvgui.gui.model.bridge import Bridge, Submission


def round_end_ns(run: PlanRun, bridge: Bridge) -> int:
    """Return when the current round should end. That may have passed if it takes longer than forecast."""
    moves = [move for move in run.of_round(run.round) if not move.is_over]
    end_ns = job_clock_of(bridge).end_ns(move.task for move in moves if move.task is not None)
    if end_ns is not None:
        return end_ns
    end_ns = bridge.time_ns
    for move in moves:
        asked_ns = bridge.time_ns if move.last is None else move.last.asked_ns
        end_ns = max(end_ns, asked_ns + nanoseconds(move.move.seconds))
    return end_ns


def plan_seconds_left(run: PlanRun, bridge: Bridge) -> float:
    """Return how long the current round and those that follow by themselves should take."""
    seconds_by_round: dict[int, float] = {}
    if run.runs_all:
        for move in run.plan.moves:
            if move.round > run.round:
                seconds_by_round[move.round] = max(move.seconds, seconds_by_round.get(move.round, 0.0))
    return in_seconds(round_end_ns(run, bridge) - bridge.time_ns) + sum(seconds_by_round.values())


class PlanSkip(QObject):
    """Divides a skip into one step for each round. Like any skip, it ends with a pause or a request of the user."""

    def __init__(self, run: PlanRun, bridge: Bridge) -> None:
        super().__init__(run)
        self._run = run
        self._bridge = bridge
        self._is_skipping = False
        self._target_ns: int | None = None
        self._step_round = 0
        self._step_end_ns = 0
        self._was_playing = False
        run.changed.connect(self._step)
        bridge.frame_arrived.connect(self._step)
        bridge.world_replaced.connect(self._cancel)
        bridge.request_accepted.connect(self._on_request)
        bridge.skip_divider = self._divide

    def begin(self, target_ns: int | None = None) -> None:
        """Skip to a moment, or with None until the plan rests."""
        self._is_skipping = True
        self._target_ns = target_ns
        self._step_round = 0
        self._was_playing = self._bridge.pace.playing
        self._step()

    def leave(self) -> None:
        """Stop dividing the lab's skips."""
        self._cancel()
        if self._bridge.skip_divider == self._divide:
            self._bridge.skip_divider = None

    def _divide(self, target_ns: int) -> bool:
        if not self._run.is_under_way:
            return False
        self.begin(target_ns)
        return True

    def _cancel(self) -> None:
        self._is_skipping = False

    def _on_request(self, submission: Submission) -> None:
        if self._is_skipping and all(submission.request != move.request for move in self._run.moves):
            self._cancel()

    def _step(self) -> None:
        if not self._is_skipping:
            return
        run, bridge, target_ns = self._run, self._bridge, self._target_ns
        was_paused = self._was_playing and not bridge.pace.playing
        self._was_playing = bridge.pace.playing
        if was_paused or (target_ns is not None and bridge.time_ns >= target_ns):
            self._cancel()
            return
        if not run.is_under_way:
            self._cancel()
            if target_ns is not None:
                bridge.session.skip_to(target_ns)
            return
        is_in_step = self._step_round == run.round and bridge.time_ns < self._step_end_ns
        if is_in_step or not self._is_round_running():
            return
        self._step_round = run.round
        self._step_end_ns = max(round_end_ns(run, bridge), bridge.time_ns + NANOSECONDS)
        if target_ns is not None:
            self._step_end_ns = min(self._step_end_ns, target_ns)
        bridge.session.skip_to(self._step_end_ns)

    def _is_round_running(self) -> bool:
        """A request that is still on its way would end the step."""
        tasks = [move.task for move in self._run.of_round(self._run.round) if not move.is_over]
        return bool(tasks) and all(task in self._bridge.cluster.tasks for task in tasks)
