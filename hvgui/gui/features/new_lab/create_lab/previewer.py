"""Calculates the preview of the newest plan without holding up the window."""

from __future__ import annotations

from concurrent.futures import wait
from functools import partial

from PySide6.QtCore import QObject, Signal

from hvgui.exchange.building.lab_plan import (
    LabPlan,
)
from hvgui.gui.features.new_lab.create_lab.proposals import (
    vm_count,
)
from hvgui.gui.widgets.worker_thread import BackgroundWork, Channel, error_sentence
from hvgui.lab.health.planned_lab import LabPreview, preview_lab
from hvgui.lab.workers.pacing import DutyCycle
from hvgui.lab.workers.process_pool import WorkerPool

_MAX_VMS_IN_THREAD = 200
_MAX_NODES_IN_THREAD = 8
"""A larger lab is worth starting a process: a thread that is busy for long makes the window stutter."""
_POLL_MS = 15


class Previewer(QObject):
    """Works on one plan at a time, and skips those that were replaced meanwhile."""

    ready = Signal(object)
    """Emitted with the LabPreview of the plan that was last asked for."""
    failed = Signal(str)

    def __init__(self, parent: QObject) -> None:
        super().__init__(parent)
        self._wanted: LabPlan | None = None
        self._is_outdated = False
        self._pool = WorkerPool(1)
        self._work = BackgroundWork(self, "lab-preview", max_news=1, poll_ms=_POLL_MS)
        self._work.succeeded.connect(self._take_result)
        self._work.raised.connect(self._take_result)

    def ask(self, plan: LabPlan | None) -> None:
        """Replace the plan whose preview is wanted. None: no preview is."""
        self._wanted = plan
        self._is_outdated = self._work.is_busy
        if self._work.is_busy:
            self._work.stop()
        elif plan is not None:
            self._work.begin_work(partial(_calculate, plan, self._pool))

    def close(self) -> None:
        """End the work, without waiting for the process."""
        self._work.close()
        self._pool.shutdown(wait=False)

    def _take_result(self, result: LabPreview | BaseException) -> None:
        if self._is_outdated:
            self.ask(self._wanted)
        elif isinstance(result, BaseException):
            self.failed.emit(error_sentence(result))
        else:
            self.ready.emit(result)


def _calculate(plan: LabPlan, pool: WorkerPool, channel: Channel) -> LabPreview:
    if vm_count(plan.machines) <= _MAX_VMS_IN_THREAD and plan.nodes <= _MAX_NODES_IN_THREAD:
        return _calculate_in_thread(plan, channel)
    return _calculate_in_process(plan, pool, channel)


def _calculate_in_thread(plan: LabPlan, channel: Channel) -> LabPreview:
    rest = DutyCycle()

    def give_way(done_share: float) -> None:
        channel.report(done_share)
        rest()

    return preview_lab(plan, give_way)


def _calculate_in_process(plan: LabPlan, pool: WorkerPool, channel: Channel) -> LabPreview:
    calculation = pool.calculate(partial(preview_lab, plan))
    try:
        while not wait([calculation.future], _POLL_MS / 1000).done:
            channel.report(None)  # It raises once the plan has been replaced.
        return calculation.future.result()
    finally:
        calculation.cancel()
        calculation.future.cancel()
