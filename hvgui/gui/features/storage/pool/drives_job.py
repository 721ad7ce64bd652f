"""Add drives and Replace drive: the job that lasts until the pool has copied its data onto the new drives."""

from collections.abc import Iterator
from functools import partial

from hvgui.cluster.records.gaps import RecordFact
from hvgui.cluster.records.storage_pool import REBALANCE_AFTER_SECONDS, Drive
from hvgui.cluster.records.tasks import Operation, Task
from hvgui.cluster.results.brief import Brief
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.knowledge.assumed_figures import with_pool_mark
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.storage.pool_capacity import usable_bytes, usual_resiliency, with_new_drives
from hvgui.cluster.rules.storage.pool_health import RepairProgress, copy_progress, repair_progress, why_unhealthy
from hvgui.cluster.rules.storage.volume_space import StoragePlace, thin_volume_places
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.units import format_bytes, format_seconds, in_seconds
from hvgui.gui.graphs.axes import Quantity
from hvgui.gui.graphs.live_chart import Curve
from hvgui.gui.jobs.answers.sentences import forecast_seconds
from hvgui.gui.jobs.graphs.views import GraphView, forecast_line, plain_curve, work_span
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.jobs.request_job import RequestJob, step_state_of
from hvgui.gui.model.labels.jobs import format_time_left
from hvgui.gui.model.labels.pool_states import repair_share, repair_text
from hvgui.gui.model.looks.any_object import look_of
from hvgui.gui.model.objects import Kind, Ref, drive_ref
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.step_list import ListedStep, StepState
from hvgui.lab.drafts.draft import Draft
from hvgui.lab.forecasts.preview import PoolBytesLeft, PreviewQuestion
from hvgui.lab.messages.frames import Frame
from hvgui.requests.checks.storage.pool_checks import rounded
from hvgui.requests.storage.pool import AddDrives

_COPYING = ("repair-volume", "rebalance-pool")


class DrivesJob(RequestJob):
    """A job on the pool's drives. It also shows a repair or a rebalance that the pool has begun by itself."""

    send_text = "&Add drives"
    again_text = "&Back to the form"
    replaced: tuple[Ref, ...] = ()
    """The drives to replace. Without any, it adds drives."""
    new_drives: tuple[Drive, ...] = ()
    _room_bytes = (0, 0)
    """For more data in the pool, before and after drives are added."""

    def prepare_for(self, draft: Draft) -> None:
        self.new_drives = ()
        if not draft.obstacle:
            self._plan_drives(draft)

    def _plan_drives(self, draft: Draft) -> None:
        cluster = self.cluster
        pool = cluster.pool
        self.new_drives = tuple(drive for drive in pool.drives if drive_ref(drive.key) in self.replaced)
        for request in draft.requests:
            if isinstance(request, AddDrives):
                nodes = request.chosen_nodes(cluster)
                self.new_drives = tuple(drive for node in nodes for drive in request.drives_of(cluster, node))
                larger = with_new_drives(pool, self.new_drives, self.bridge.time_ns)
                resiliency = usual_resiliency(len(pool.nodes))
                self._room_bytes = (usable_bytes(pool, resiliency), usable_bytes(larger, resiliency))

    @property
    def _adds_drives(self) -> bool:
        """False for a job that was made from its row in Tasks, which doesn't know the pool before."""
        return any(isinstance(request, AddDrives) for request in self.draft.requests)

    @property
    def verb(self) -> str:
        return tr("&Replace") if self.replaced else super().verb

    @property
    def chip_title(self) -> str:
        return self.step_title(self.parts[0])

    @property
    def _progress(self) -> RepairProgress:
        return copy_progress(self.cluster.pool, self.bridge.time_ns)

    @property
    def _wait_seconds(self) -> float:
        rebalance = self.cluster.pool.rebalance
        return 0.0 if rebalance is None else in_seconds(rebalance.begins_ns - self.bridge.time_ns)

    @property
    def _is_waiting_for_drives(self) -> bool:
        return self._wait_seconds > 0 and not repair_progress(self.cluster.pool).total_bytes

    def phase_of_parts(self) -> JobPhase:
        phase = super().phase_of_parts()
        if phase is not JobPhase.DONE or self.phase is JobPhase.DONE:
            return phase
        if any(part.work is None for part in self.parts):
            return JobPhase.SENT  # The cluster that is shown doesn't have the new drives yet.
        if self._progress.total_bytes or self.bridge.is_in_past:
            return JobPhase.RUNNING
        return phase

    def has_task(self, task: Task | Operation) -> bool:
        if isinstance(task, Operation) and task.request in _COPYING and self.times.began_ns is not None:
            has_ended_before = task.ended_ns is not None and task.ended_ns < self.times.began_ns
            return not has_ended_before and task.asked_ns <= (self.times.ended_ns or task.asked_ns)
        return super().has_task(task)

    def ends_ns(self) -> list[int]:
        copies = filter(self.has_task, self.cluster.operations.ended)
        return [*super().ends_ns(), *(copy.ended_ns or 0 for copy in copies)]

    def follow(self, frame: Frame) -> None:
        del frame
        wait_seconds = self._wait_seconds if self._is_waiting_for_drives else 0.0
        if left_bytes := self._progress.left_bytes:
            now_seconds = self.times.now_seconds
            self.readings.bytes_left.add(now_seconds, left_bytes, waits_until_seconds=now_seconds + wait_seconds)

    def freed_places(self) -> list[StoragePlace]:
        return thin_volume_places(self.cluster)

    def question(self) -> PreviewQuestion | None:
        if self.phase is JobPhase.DRAFTING:
            return PreviewQuestion(self.draft.requests, (PoolBytesLeft(),))
        if self.phase is JobPhase.RUNNING:
            return PreviewQuestion((), (PoolBytesLeft(),))
        return None

    def views(self) -> list[GraphView]:
        note = ""
        if not self.phase.is_over:
            note = tr("The time is an estimate, at the speed with which the copying begins.")
        is_assumed = source_of(self.cluster, RecordFact.POOL_DRIVES).is_guess
        span = partial(work_span, self)
        return [
            GraphView("work", tr("Left to copy"), Quantity.BYTES, self._curves, (), span, note, is_assumed=is_assumed)
        ]

    def _curves(self) -> list[Curve]:
        measured = self.readings.bytes_left.line(self.times.now_seconds)
        return [plain_curve(measured, forecast_line(self, PoolBytesLeft()), name="Left")]

    def notes(self) -> Iterator[str]:
        if self._adds_drives:
            yield self._copying_text()

    @property
    def _adds_room(self) -> bool:
        before_bytes, after_bytes = self._room_bytes
        return after_bytes > before_bytes

    def promise(self) -> str:
        if not self._adds_drives:
            return self._copying_text()
        if not self._adds_room:
            return tr("The drives can be added")
        return self._room_text("The pool will have room for {gain} more as {resiliency}: {after} instead of {before}.")

    def _room_text(self, template: str) -> str:
        before_bytes, after_bytes = self._room_bytes
        text = tr(
            template,
            before=format_bytes(before_bytes),
            after=format_bytes(after_bytes),
            gain=format_bytes(after_bytes - before_bytes),
            resiliency=usual_resiliency(len(self.cluster.pool.nodes)).value,
        )
        return with_pool_mark(text, self.cluster)

    def _copying_text(self) -> str:
        seconds = forecast_seconds(self.forecast) or 0.0
        if seconds < 1.0:
            return tr("The pool will have nothing to copy.")
        size = format_bytes(self.forecast.line(PoolBytesLeft())[1].max(initial=0.0))
        template = "In about {time}, the pool will have copied {size}."
        if is_imported(self.cluster):
            # The model has no source for how real pools' speeds spread, so there is no range to give.
            template = "In about {time}, the pool will have copied {size}, at a speed that is only assumed."
        return tr(template, time=format_seconds(rounded(seconds)), size=size)

    def plan_of_steps(self) -> Iterator[tuple[str, str]]:
        if self.replaced:
            yield tr("Swap the drive"), tr("The pool adds the new one by itself")
            yield tr("Copy the data"), tr("From the other drives")
        else:
            yield tr("Add the drives"), tr("Their space can be used at once")
            yield tr("Wait {time}", time=format_seconds(REBALANCE_AFTER_SECONDS)), tr("More drives may follow")
            yield tr("Rebalance"), tr("They get their share of the data")

    def steps(self) -> tuple[ListedStep, ...]:
        if self.phase is JobPhase.DRAFTING:
            return super().steps()
        state = step_state_of(self.phase)
        share = repair_share(self._progress)
        if self.draft is self.empty_draft or any(part.phase is not JobPhase.DONE for part in self.parts):
            return (*map(self.step_of, self.parts), ListedStep(tr("Copy the data"), "", None, state, share))
        if self.replaced:
            swapping, copying = self.plan_of_steps()
            return ListedStep(*swapping, state=StepState.DONE), ListedStep(*copying, None, state, share)
        adding, waiting, rebalancing = self.plan_of_steps()
        added = ListedStep(*adding, state=StepState.DONE)
        if self.phase.is_active and self._wait_seconds > 0:
            share = 1.0 - self._wait_seconds / REBALANCE_AFTER_SECONDS
            return added, ListedStep(*waiting, None, state, share), ListedStep(*rebalancing)
        return added, ListedStep(*waiting, state=StepState.DONE), ListedStep(*rebalancing, None, state, share)

    def answer(self) -> Brief:
        if self.phase is not JobPhase.RUNNING:
            return super().answer()
        sentence = tr("Copied so far: {progress}.", progress=repair_text(self._progress))
        if not self._progress.bytes_per_second:
            sentence = self._waiting_text()
        return Brief(sentence, Rating.IN_PROGRESS, outcome=self._state)

    def _waiting_text(self) -> str:
        size = format_bytes(self._progress.left_bytes)
        if self._is_waiting_for_drives:
            template = "The pool waits another {time} in case more drives follow, and then copies {size}."
            return tr(template, time=format_time_left(self._wait_seconds), size=size)
        for volume in self.cluster.pool.volumes:
            if reason := why_unhealthy(self.cluster, volume.lun):
                return tr("The pool waits to copy {size}, because {reason}.", size=size, reason=reason)
        return tr("The pool is about to copy {size}.", size=size)

    def result(self) -> Brief:
        sentence = tr("The pool has finished copying.")
        if self._adds_drives and self._adds_room:
            sentence = self._room_text("The new drives have their data, and add room for {gain} as {resiliency}.")
        return Brief(sentence, Rating.GOOD, outcome=self._state)

    @property
    def _state(self) -> str:
        look = look_of(self.cluster, Ref(Kind.POOL, self.cluster.pool.san))
        return tr("State of the pool: {state}.", state=look.state)
