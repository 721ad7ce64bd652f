"""A job in a lab: its requests go straight to the simulation, and an undo takes them back."""

from collections.abc import Iterator, Sequence
from concurrent.futures import Future
from typing import TYPE_CHECKING, Any

from hvgui.cluster.records.tasks import Operation, Task
from hvgui.cluster.values.ids import TaskId
from hvgui.gui.jobs.backends.backend import Backend
from hvgui.gui.jobs.part import JobPart
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.model.bridge import why_refused
from hvgui.gui.model.scheduling.slices import Slices
from hvgui.gui.style.translate import tr
from hvgui.lab.messages.frames import Receipt
from hvgui.requests.core.request import Request

if TYPE_CHECKING:
    from hvgui.gui.jobs.job import Job


class LabBackend(Backend):
    """Runs jobs in the simulation. All requests of a job form one undo step."""

    is_simulated = True
    uses_lab_clock = True

    def __init__(self, job: Job[Any]) -> None:
        super().__init__(job)
        self._undo_step = object()
        self._sending = Slices("send a job", self)
        self._unanswered: dict[Future[Receipt], JobPart] = {}
        self._receipts: dict[JobPart, Receipt] = {}
        self._has_new_answers = False
        self._bridge.answered.connect(self._report_answers)
        self._bridge.world_replaced.connect(self._on_world_replaced)

    # Sending

    def run_in_lab(self) -> None:
        self._undo_step = object()
        self._job.begin(self._job.draft)
        self._sending.begin(self._send_and_start_clock())

    def send_due_parts(self) -> None:
        self._sending.begin(self._send_due_parts())

    def _send_due_parts(self) -> Iterator[None]:
        for part in self._job.due_parts():
            if part.phase is JobPhase.SENT:
                self._send(part)
                yield

    def _send_and_start_clock(self) -> Iterator[None]:
        yield from self._send_due_parts()
        self._start_clock()
        self._job.update()

    def _start_clock(self) -> None:
        if not self._bridge.pace.playing:
            self._bridge.session.play()

    def _submit(self, request: Request) -> Future[Receipt]:
        return self._bridge.ask(request, self._undo_step)

    def _send(self, part: JobPart) -> None:
        if part.request is None:
            return
        try:
            answer = self._submit(part.request)
        except RuntimeError as error:  # The lab is being closed.
            part.give_up(JobPhase.FAILED, tr("The lab doesn't accept requests: {why}.", why=str(error)))
            return
        self._unanswered[answer] = part
        self._bridge.follow(answer, self._on_answer)

    def _on_answer(self, answer: Future[Receipt]) -> None:
        part = self._unanswered.pop(answer, None)
        if part is None:
            return
        self._has_new_answers = True
        if reasons := why_refused(answer):
            part.give_up(JobPhase.FAILED, " ".join(reasons))
            return
        receipt = answer.result()
        self._receipts[part] = receipt
        if receipt.task is None and receipt.operation is None:
            part.phase = JobPhase.DONE

    def _report_answers(self) -> None:
        """Hundreds of answers can arrive together, and one update is enough for them."""
        if self._has_new_answers:
            self._has_new_answers = False
            self._job.update()

    def wait_until(self, time_ns: int) -> None:
        self._bridge.skip_to(time_ns)

    def cancel(self, cancellations: Sequence[Request]) -> None:
        self._bridge.submit_all(cancellations)

    def forget(self) -> None:
        self._sending.stop()
        self._unanswered.clear()
        self._receipts.clear()

    # Following

    def update_parts(self) -> None:
        if self._bridge.is_in_past:
            return  # Looking at the past changes nothing.
        self._find_instant_operations()
        for part in self._job.parts:
            if part.work is None and part not in self._receipts:
                continue
            operation = self._current_operation(part)
            if operation is not None:
                part.update_from_operation(operation)
                continue
            task = self._current_task(part)
            if task is not None and task is not part.task:
                part.update_from_task(task, self._bridge.task_log.vm_name_of(task))

    def _find_instant_operations(self) -> None:
        """Work that took no time, such as a production checkpoint, has a row in Tasks that no receipt names."""
        without_work = [part for part in self._job.parts if part.work is None and part.phase is JobPhase.DONE]
        if not without_work:
            return
        recent = {}
        for operation in self._bridge.cluster.operations.ended:
            if operation.ended_ns == operation.asked_ns >= self._job.times.since_ns:
                recent[operation.request, operation.vm] = operation
        for part in without_work:
            if part.request is not None:
                operation_or_none = recent.get((str(part.request.__struct_config__.tag), part.vm))
                if operation_or_none is not None:
                    part.update_from_operation(operation_or_none)

    def _current_operation(self, part: JobPart) -> Operation | None:
        receipt = self._receipts.get(part)
        if part.operation is not None:
            return self._bridge.cluster.operations.found(part.operation.id)
        if receipt is not None and receipt.operation is not None:
            return self._bridge.cluster.operations.found(TaskId(receipt.operation))
        return None

    def _current_task(self, part: JobPart) -> Task | None:
        receipt = self._receipts.get(part)
        if part.task is not None:
            task = self._bridge.task_log.find(part.task.id)
        elif receipt is not None and receipt.task is not None:
            task = self._bridge.task_log.find(TaskId(receipt.task))
        else:
            return None
        # The news of its end can arrive one frame before the changes that it has made.
        if task is not None and (task.ended_ns or 0) > self._bridge.time_ns:
            return None
        return task

    # Undo, redo and branches

    def _on_world_replaced(self) -> None:
        if self._bridge.is_in_past or not self._job.parts:
            return
        for answer in tuple(self._unanswered):
            if answer.done():
                self._on_answer(answer)
        accepted = [part for part in self._job.parts if part in self._receipts or part.work is not None]
        undone_commands = self._undone_commands()
        undone = [part for part in accepted if self._was_undone(part, undone_commands)]
        if undone and len(undone) == len(accepted):
            self._job.on_undo()
            return
        for part in undone:
            self._receipts.pop(part, None)
            part.give_up(JobPhase.CANCELED, tr("The request for {vm} was undone.", vm=part.vm_name))

    def _undone_commands(self) -> set[int]:
        timeline = self._bridge.timeline
        if timeline is None:
            return set()
        return {mark.number for mark in timeline.commands if mark.undone or not mark.on_line}

    def _was_undone(self, part: JobPart, undone_commands: set[int]) -> bool:
        if part in self._receipts and self._receipts[part].command in undone_commands:
            return True
        work = part.work
        if work is None:
            return False
        task_now = self._bridge.cluster.operations.found(work.id) or self._bridge.task_log.find(work.id)
        if task_now is not None:
            return not part.has_task(task_now)
        # The log of another moment only has the latest tasks, so one that ended long before is merely forgotten.
        return work.ended_ns is None or work.ended_ns >= self._bridge.time_ns

    # Showing

    def objection_to(self, request: Request) -> str:
        for problem in request.refusals(self._bridge.cluster):
            return problem.message
        return ""

    def hint(self) -> str:
        pace = self._bridge.pace
        if pace.playing and pace.wanted_speed > self._bridge.user_speed:
            return tr("Sped up to {speed}×", speed=f"{pace.wanted_speed:g}")
        if self._bridge.pace.playing or self._job.phase.is_over:
            return ""
        return tr("The clock is paused.")
