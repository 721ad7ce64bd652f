"""Add drives and Replace drive: the job that lasts until the pool has copied its data onto the new drives."""

from __future__ import annotations

from collections.abc import Iterator

from hvgui.cluster.records.storage_pool import REBALANCE_AFTER_SECONDS
from hvgui.cluster.records.tasks import Operation, Task
from hvgui.cluster.results.brief import Brief
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.pool_capacity import with_new_drives
from hvgui.cluster.rules.pool_health import RepairProgress, copy_progress, drive_name
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.names import list_names
from hvgui.cluster.values.units import format_bytes, format_seconds
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.commands.opens import Steps
from hvgui.gui.graphs.axes import Quantity
from hvgui.gui.graphs.live_chart import Curve
from hvgui.gui.jobs.form import JobForm
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.jobs.request_dialog import RequestDialog
from hvgui.gui.jobs.request_job import RequestJob, step_state_of
from hvgui.gui.jobs.views import GraphView, forecast_line, plain_curve, work_span
from hvgui.gui.model.labels.pool_states import pool_text, repair_share, repair_text
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.space.drive_cards import DriveCards, cards_of
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Explanation
from hvgui.gui.widgets.forms.fields import choice, decimal, number
from hvgui.gui.widgets.step_list import ListedStep
from hvgui.lab.forecasts.growth import room_text
from hvgui.lab.forecasts.preview import PoolBytesLeft, PreviewQuestion
from hvgui.lab.messages.frames import Frame
from hvgui.requests.storage.pool import DRIVE_BYTES, MAX_NEW_DRIVES, AddDrives, ReplaceDrive

_COPYING = ("repair-volume", "rebalance-pool")
_MAX_NAMED = 4
_TERABYTE = 1e12


def add_drives(context: CommandContext) -> Steps:
    """Build the dialog for more capacity drives."""
    return dialog_of_job(DrivesJob(context.required_bridge), context)


def replace_drives(context: CommandContext) -> Steps:
    """Build the dialog for the selected drives."""
    job = DrivesJob(context.required_bridge)
    job.replaced = context.chosen(frozenset({Kind.DRIVE}))
    return dialog_of_job(job, context)


def dialog_of_job(job: DrivesJob, context: CommandContext) -> Steps:
    """Build the dialog for a job in any phase."""
    form = ReplaceForm(context, job.replaced) if job.replaced else AddDrivesForm(context)
    if job.parts and job.parts[0].request is None:
        form.title = job.chip_title
    yield form
    cards = DriveCards()
    return RequestDialog(job, form, cards, lambda: cards.show_cards(cards_of(context.required_view)))


class DrivesJob(RequestJob):
    """It also shows a repair or a rebalance that the pool has begun by itself."""

    operation_requests = ("add-drives", "replace-drive", *_COPYING)
    send_text = "&Add drives"
    again_text = "&Back to the form"
    replaced: tuple[Ref, ...] = ()
    """The drives to replace. Without any, it adds drives."""

    @property
    def verb(self) -> str:
        return tr("&Replace") if self.replaced else super().verb

    @property
    def chip_title(self) -> str:
        return self.step_title(self.parts[0])

    @property
    def _progress(self) -> RepairProgress:
        return copy_progress(self.cluster.pool, self.bridge.time_ns)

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
        if isinstance(task, Operation) and task.request in _COPYING and self.began_ns is not None:
            has_ended_before = task.ended_ns is not None and task.ended_ns < self.began_ns
            return not has_ended_before and task.asked_ns <= (self.ended_ns or task.asked_ns)
        return super().has_task(task)

    def ends_ns(self) -> list[int]:
        copies = filter(self.has_task, self.cluster.operations.ended)
        return [*super().ends_ns(), *(copy.ended_ns or 0 for copy in copies)]

    def follow(self, frame: Frame) -> None:
        del frame
        if left_bytes := self._progress.left_bytes:
            self.bytes_left.add(self.now_seconds, left_bytes)

    def question(self) -> PreviewQuestion | None:
        if self.phase is JobPhase.DRAFTING:
            return PreviewQuestion(self.draft.requests, (PoolBytesLeft(),))
        if self.phase is JobPhase.RUNNING:
            return PreviewQuestion((), (PoolBytesLeft(),))
        return None

    def views(self) -> list[GraphView]:
        note = tr("The time is an estimate, at the speed with which the copying begins.")
        return [GraphView("work", tr("Left to copy"), Quantity.BYTES, self._curves, (), lambda: work_span(self), note)]

    def _curves(self) -> list[Curve]:
        return [plain_curve(self.bytes_left.line(self.now_seconds), forecast_line(self, PoolBytesLeft()), name="Left")]

    def promise(self, time: str) -> str:
        if not time:
            return tr("The pool will have nothing to copy.")
        size = format_bytes(self.forecast.line(PoolBytesLeft())[1].max(initial=0.0))
        return tr("In {time}, the pool will have copied {size}.", time=time, size=size)

    def notes(self) -> Iterator[str]:
        cluster = self.cluster
        for request in self.draft.requests:
            if isinstance(request, AddDrives):
                drives = [drive for node in request.chosen_nodes(cluster) for drive in request.drives_of(cluster, node)]
                after = cluster.fork()
                after.put(with_new_drives(cluster.pool, drives, self.bridge.time_ns))
                yield room_text(cluster, after)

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
        explanation = ""
        has_added = any(isinstance(part.request, AddDrives) for part in self.parts)
        if has_added and self.now_seconds < self.start_seconds + REBALANCE_AFTER_SECONDS:
            wait = format_seconds(REBALANCE_AFTER_SECONDS)
            explanation = tr("After a wait of {time} for more drives", time=wait)
        copying = ListedStep(tr("Copy the data"), explanation, None, state, repair_share(self._progress))
        return (*map(self.step_of, self.parts), copying)

    def answer(self) -> Brief:
        if self.phase is not JobPhase.RUNNING:
            return super().answer()
        sentence = tr("Copied so far: {progress}.", progress=repair_text(self._progress))
        if not self._progress.bytes_per_second:
            sentence = f"{repair_text(self._progress)}."
        return Brief(sentence, Rating.IN_PROGRESS, outcome=self._state)

    def result(self) -> Brief:
        return Brief(tr("The pool has finished copying."), Rating.GOOD, outcome=self._state)

    @property
    def _state(self) -> str:
        return tr("State of the pool: {state}.", state=pool_text(self.cluster)[0])


class AddDrivesForm(JobForm):
    """Proposes one more drive in each node, like the largest there is."""

    depends_on_vms = False

    def __init__(self, context: CommandContext) -> None:
        cluster = context.cluster
        usual = AddDrives().model(cluster)
        kinds = {drive.media: drive.media.value for drive in cluster.pool.drives if not drive.is_cache}
        places: dict[tuple[NodeId, ...] | None, str] = {None: tr("Each node")}
        places |= {(node,): cluster.nodes[node].name for node in cluster.pool.nodes if node in cluster.nodes}
        self._nodes = choice("drive nodes", tr("Add &to"), None, places)
        self._count = number("drives per node", tr("&Number"), 1, (1, MAX_NEW_DRIVES), hint=tr("per node"))
        self._media = choice("drive type", tr("T&ype"), usual.media, kinds, shown=lambda: len(kinds) > 1)
        span = (DRIVE_BYTES[0] / _TERABYTE, DRIVE_BYTES[1] / _TERABYTE)
        self._size = decimal(
            "drive size", tr("&Size"), usual.size_bytes, span, decimals=2, factor=_TERABYTE, hint=tr("TB as sold")
        )
        about = Explanation(tr("Volumes keep their size until you extend them."))
        rows = (self._nodes, self._count, self._media, self._size, about)
        super().__init__(context, tr("Add drives"), "add drives", rows)

    def requests(self) -> list[AddDrives]:
        return [AddDrives(self._count.value, round(self._size.value), self._media.value, self._nodes.value)]


class ReplaceForm(JobForm):
    """It has no fields, because a new drive is like the old one."""

    depends_on_vms = False

    def __init__(self, context: CommandContext, drives: tuple[Ref, ...]) -> None:
        self._drives = drives
        names = list_names([drive_name(context.cluster, ref.drive) for ref in drives], _MAX_NAMED)
        subject = Explanation(tr("Replace {drives}", drives=names), role="strong")
        about = Explanation(tr("A new drive is empty, and has the type and the size of the old one."))
        super().__init__(context, tr("Replace drive"), "replace drive", (subject, about))

    def requests(self) -> list[ReplaceDrive]:
        return [ReplaceDrive(*ref.drive) for ref in self._drives]
