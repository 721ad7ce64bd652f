"""Skips ahead while a plan runs. The window begins each round, so a skip has to stop at the end of the one before."""

from typing import TYPE_CHECKING

from PySide6.QtCore import QObject

from hvgui.cluster.values.units import NANOSECONDS
from hvgui.gui.model.job_clock import job_clock_of

if TYPE_CHECKING:
    from hvgui.gui.features.balancing.balance.job import BalanceJob
    from hvgui.gui.model.bridge import Submission


class RoundSkipper(QObject):
    """Divides a skip into one step for each round. Like any skip, it ends with a pause or a request of the user."""

    def __init__(self, job: BalanceJob) -> None:
        super().__init__(job)
        self._job = job
        self._bridge = job.bridge
        self._is_skipping = False
        self._target_ns: int | None = None
        self._step_round = 0
        self._step_end_ns = 0
        self._was_playing = False
        job.changed.connect(self._step)
        job.phase_changed.connect(self._on_phase_changed)
        job.bridge.frame_arrived.connect(self._step)
        job_clock_of(job.bridge).changed.connect(self._step)
        job.bridge.world_replaced.connect(self._cancel)
        job.bridge.request_accepted.connect(self._on_request)

    @property
    def _is_under_way(self) -> bool:
        return self._job.phase.is_active and not self._job.is_waiting

    def begin(self, target_ns: int | None = None) -> None:
        """Skip to a moment, or with None until the plan ends or waits."""
        self._is_skipping = True
        self._target_ns = target_ns
        self._step_round = 0
        self._was_playing = self._bridge.pace.playing
        self._step()

    def _on_phase_changed(self) -> None:
        if self._job.phase.is_active:
            self._bridge.skip_divider = self._divide
        elif self._bridge.skip_divider == self._divide:
            self._bridge.skip_divider = None

    def _divide(self, target_ns: int) -> bool:
        if not self._is_under_way:
            return False
        self.begin(target_ns)
        return True

    def _cancel(self) -> None:
        self._is_skipping = False

    def _on_request(self, submission: Submission) -> None:
        if self._is_skipping and submission.request not in self._job.draft.requests:
            self._cancel()

    def _step(self) -> None:
        if not self._is_skipping:
            return
        bridge = self._bridge
        target_ns = self._target_ns
        was_paused = self._was_playing and not bridge.pace.playing
        self._was_playing = bridge.pace.playing
        if was_paused or (target_ns is not None and bridge.time_ns >= target_ns):
            self._cancel()
            return
        if not self._is_under_way:
            self._cancel()
            if target_ns is not None:
                bridge.session.skip_to(target_ns)
            return
        is_in_step = self._step_round == self._job.round and bridge.time_ns < self._step_end_ns
        if is_in_step or not self._is_round_running():
            return
        self._step_round = self._job.round
        # The plan's own times may be outdated, and a step that is too long would delay the next round.
        self._step_end_ns = self._job.known_round_end_ns() or bridge.time_ns + NANOSECONDS
        if target_ns is not None:
            self._step_end_ns = min(self._step_end_ns, target_ns)
        bridge.session.skip_to(self._step_end_ns)

    def _is_round_running(self) -> bool:
        """A request that is still on its way would end the step."""
        tasks = [part.task for part in self._job.due_parts() if part.phase.is_active]
        running = [task.id for task in tasks if task is not None and task.id in self._bridge.cluster.tasks]
        is_end_known = not any(map(job_clock_of(self._bridge).is_calculating, running))
        return bool(tasks) and len(running) == len(tasks) and is_end_known
