"""Chooses where the preview of a planned lab is calculated. No lab is open yet whose workers could do it."""

from __future__ import annotations

import time
from concurrent.futures import CancelledError, Future, ThreadPoolExecutor
from functools import partial

from hvgui.exchange.building.lab_plan import LabPlan
from hvgui.gui.features.new_lab.create_lab.proposals import vm_count
from hvgui.lab.health.planned_lab import LabPreview, preview_lab
from hvgui.lab.messages.errors import fail_future, resolve_future
from hvgui.lab.workers.pacing import DutyCycle
from hvgui.lab.workers.process_pool import WorkerPool
from hvgui.lab.workers.progress import RemoteCalculation

_MAX_VMS_IN_THREAD = 200
_MAX_NODES_IN_THREAD = 8
"""A larger lab is worth starting a process: a thread that is busy for long makes the window stutter."""


class PreviewWorkers:
    """Calculates previews on a thread or in a process. Canceling the future of a preview also stops its calculation."""

    def __init__(self) -> None:
        self._thread = ThreadPoolExecutor(1, thread_name_prefix="hvgui-lab-preview")
        self._process = WorkerPool(1)

    def preview(self, plan: LabPlan) -> Future[LabPreview]:
        """Start calculating the preview of a plan."""
        if vm_count(plan.machines) <= _MAX_VMS_IN_THREAD and plan.nodes <= _MAX_NODES_IN_THREAD:
            answer: Future[LabPreview] = Future()
            self._thread.submit(_calculate_in_thread, plan, answer)
            return answer
        calculation = self._process.calculate(partial(preview_lab, plan))
        calculation.future.add_done_callback(partial(_stop_if_canceled, calculation))
        return calculation.future

    def close(self) -> None:
        """End the work, without waiting for the process."""
        self._thread.shutdown(cancel_futures=True)
        self._process.shutdown(wait=False)


def _stop_if_canceled(calculation: RemoteCalculation[LabPreview], answer: Future[LabPreview]) -> None:
    if answer.cancelled():
        calculation.cancel()


def _calculate_in_thread(plan: LabPlan, answer: Future[LabPreview]) -> None:
    rest = DutyCycle(time.thread_time)  # By the wall clock, it would pause for many seconds on a busy computer.

    def give_way(_done_share: float) -> None:
        if answer.cancelled():
            raise CancelledError
        rest()

    try:
        resolve_future(answer, preview_lab(plan, give_way))
    except Exception as error:  # noqa: BLE001  handed over to the window, which says it
        fail_future(answer, error)
