"""Chooses where the preview of a planned lab is calculated. No lab is open yet whose workers could do it."""

from concurrent.futures import Future
from functools import partial

from hvgui.exchange.building.lab_plan import LabPlan
from hvgui.gui.features.new_lab.create_lab.proposals import vm_count
from hvgui.gui.model.question_thread import ask_on_thread
from hvgui.lab.health.planned_lab import LabPreview, preview_lab
from hvgui.lab.workers.process_pool import WorkerPool
from hvgui.lab.workers.progress import RemoteCalculation

_MAX_VMS_IN_THREAD = 200
_MAX_NODES_IN_THREAD = 8
"""A larger lab is worth starting a process: a thread that is busy for long makes the window stutter."""


class PreviewWorkers:
    """Calculates previews on a thread or in a process. Canceling the future of a preview also stops its calculation."""

    def __init__(self) -> None:
        self._process = WorkerPool(1)

    def preview(self, plan: LabPlan) -> Future[LabPreview]:
        """Start calculating the preview of a plan."""
        if vm_count(plan.machines) <= _MAX_VMS_IN_THREAD and plan.nodes <= _MAX_NODES_IN_THREAD:
            return ask_on_thread(partial(preview_lab, plan))
        calculation = self._process.calculate(partial(preview_lab, plan))
        calculation.future.add_done_callback(partial(_stop_if_canceled, calculation))
        return calculation.future

    def close(self) -> None:
        """End the process, without waiting for it."""
        self._process.shutdown(wait=False)


def _stop_if_canceled(calculation: RemoteCalculation[LabPreview], answer: Future[LabPreview]) -> None:
    if answer.cancelled():
        calculation.cancel()
