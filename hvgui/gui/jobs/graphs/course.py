"""The course of a job on storage in a lab: each VM's phases, as its tasks have had them and as they are forecast."""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from typing import Any, NamedTuple

from hvgui.cluster.records.tasks import Task, TaskKind, TaskState
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.assumed_marker import marked
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import in_seconds, nanoseconds
from hvgui.gui.jobs.job import Job
from hvgui.gui.jobs.lanes.stretches import LaneStage, Stretch
from hvgui.gui.jobs.phase import JobPhase, phase_of_task, phase_of_whole
from hvgui.gui.model.job_clock import job_clock_of
from hvgui.gui.model.labels.jobs import format_time_left
from hvgui.gui.style.translate import tr
from hvgui.requests.core.request import vm_name

_ENDINGS = {JobPhase.FAILED: "Failed", JobPhase.CANCELED: "Canceled", JobPhase.UNKNOWN: "Not known"}
_STAGES = {
    TaskKind.IMPORT: LaneStage.COPY,
    TaskKind.CLONE: LaneStage.COPY,
    TaskKind.STORAGE_MIGRATION: LaneStage.COPY,
    TaskKind.MERGE: LaneStage.MERGE,
    TaskKind.START: LaneStage.START,
}


class JobWords(NamedTuple):
    """What a kind of job calls its traffic, and the phases that take no time in a lab."""

    traffic: str
    """The name of its curve, such as `Copy`."""
    first_mark: LaneStage | None = None
    """What precedes the writing."""
    last_mark: LaneStage | None = None
    """What follows it."""


class VmCourse(NamedTuple):
    """The phases of one VM, in their order."""

    name: str
    phase: JobPhase
    stretches: Sequence[Stretch]
    vm: VmId | None = None
    foreseen_vm: VmId | None = None
    """A new VM can have another ID in the forecast."""
    is_beyond_forecast: bool = False
    """Whether the forecast ends before the VM's work does, so that it has no stretches."""

    def bars_at(self, now_ns: int) -> list[Stretch]:
        """Return what has passed and what is forecast. Beside the bars of a VM, its marks would only be clutter."""
        stretches = [stretch for stretch in self.stretches if not stretch.is_mark] or self.stretches
        return [bar for stretch in stretches for bar in stretch.split_at(now_ns)]

    def rating_at(self, now_ns: int) -> Rating:
        """Return the color of the VM's sign."""
        bars = self.bars_at(now_ns)
        if self.phase.is_over:
            return self.phase.rating
        if self.phase is JobPhase.DRAFTING or all(bar.is_forecast for bar in bars):
            return Rating.UNKNOWN
        return Rating.GOOD if bars[-1].end_ns < now_ns else self.phase.rating

    def describe_duration(self, *, is_assumed: bool) -> str:
        """Return how long the VM's own work takes, without its wait, or else how that has ended."""
        if self.phase in _ENDINGS:
            return tr(_ENDINGS[self.phase])
        if self.is_beyond_forecast:
            return tr("Not forecast")
        length_ns = sum(stretch.end_ns - stretch.start_ns for stretch in self.stretches)
        if length_ns:
            return marked(format_time_left(in_seconds(length_ns)), is_assumed)
        if self.stretches:
            return tr("At once")
        return tr("Done") if self.phase is JobPhase.DONE else ""


def list_courses(job: Job[Any], words: JobWords) -> list[VmCourse]:
    """Return a course for each VM. Empty: there is no forecast yet."""
    foreseen = _foreseen_tasks(job)
    sent: dict[str | VmId, list[Task]] = defaultdict(list)
    for task in {task.id: task for task in (*job.parts.tasks, *job.later_tasks())}.values():
        sent[job.bridge.task_log.vm_name_of(task) if job.creates_vms else task.vm].append(task)
    courses = []
    for key in {**sent, **foreseen}:
        phase = job.phase
        coming = foreseen.get(key, [])
        stretches = _foreseen_stretches(job, coming)
        name = key if isinstance(key, str) else vm_name(job.cluster, key)
        if tasks := sent.get(key, []):
            phase = phase_of_whole(map(phase_of_task, tasks))
            stretches = _sent_stretches(job, tasks, stretches)
            name = job.bridge.task_log.vm_name_of(tasks[0])
        vms = ((tasks or coming)[0].vm, coming[0].vm if coming else None)
        courses.append(VmCourse(name, phase, _with_marks(stretches, words, phase), *vms))
    return courses or _courses_without_tasks(job, words)


def list_unfinished_courses(job: Job[Any]) -> list[VmCourse]:
    """Return a course for each VM of a draft that has work left when the forecast ends, and no task that has ended."""
    preview = job.forecast.preview
    if preview is None or preview.duration_seconds is not None or job.phase is not JobPhase.DRAFTING:
        return []
    names = {vm.id: vm.name for vm in preview.vms}
    ended = {task.vm for task in preview.tasks}
    return [
        VmCourse(names.get(vm) or vm_name(job.cluster, vm), job.phase, (), vm, vm, is_beyond_forecast=True)
        for vm in preview.bytes_left_by_vm
        if vm not in ended
    ]


def _foreseen_tasks(job: Job[Any]) -> dict[str | VmId, list[Task]]:
    """A new VM can get another ID than in the forecast, so those are listed by name."""
    preview = job.forecast.preview
    tasks: dict[str | VmId, list[Task]] = defaultdict(list)
    if preview is None or job.phase.is_over:
        return tasks
    names = {vm.id: vm.name for vm in preview.vms}
    for task in sorted(preview.tasks, key=lambda task: task.id):
        name = names.get(task.vm) or vm_name(job.cluster, task.vm)
        tasks[name if job.creates_vms else task.vm].append(task)
    return tasks


def _courses_without_tasks(job: Job[Any], words: JobWords) -> list[VmCourse]:
    """A request that takes no time has no task."""
    preview = job.forecast.preview
    is_foreseen = preview is not None and preview.duration_seconds is not None and not job.phase.is_over
    if not is_foreseen and job.phase is not JobPhase.DONE:
        return []
    start_ns = nanoseconds(job.times.start_seconds)
    moment = Stretch(LaneStage.WRITE, start_ns, start_ns, is_forecast=is_foreseen)
    marks = _with_marks([moment], words, job.phase)
    return [VmCourse(vm_name(job.cluster, vm), job.phase, marks, vm) for vm in job.vms]


def _foreseen_stretches(job: Job[Any], tasks: Sequence[Task]) -> list[Stretch]:
    """A draft's forecast moves along with the clock."""
    preview = job.forecast.preview
    if preview is None:
        return []
    delay_ns = nanoseconds(job.forecast.start_seconds) - preview.asked_ns
    if job.phase is not JobPhase.DRAFTING and job.forecast.held_seconds is None:
        delay_ns = 0  # It was made while the job ran.
    return [
        Stretch(stretch.stage, stretch.start_ns + delay_ns, stretch.end_ns + delay_ns, is_forecast=True)
        for task in tasks
        for stretch in _stretches_of(task, task.ended_ns or task.asked_ns)
    ]


def _stretches_of(task: Task, until_ns: int) -> Iterator[Stretch]:
    """Yield what a task has done up to a moment."""
    start_ns = task.asked_ns if task.started_ns is None else task.started_ns
    if task.state is TaskState.QUEUED:
        return
    if task.added_disks is None or task.added_disks.attached_ns is None:
        yield Stretch(_STAGES.get(task.kind, LaneStage.WRITE), start_ns, until_ns)
        return
    yield Stretch(LaneStage.WRITE, start_ns, task.added_disks.attached_ns)
    if task.added_disks.formats:
        yield Stretch(LaneStage.FORMAT, task.added_disks.attached_ns, until_ns)


def _sent_stretches(job: Job[Any], tasks: Sequence[Task], foreseen: Sequence[Stretch]) -> list[Stretch]:
    """Return what a VM's tasks have done, and the rest of the forecast. It ends when the answer says that it will."""
    now_ns = job.bridge.time_ns
    ends_ns = [now_ns if task.ended_ns is None else task.ended_ns for task in tasks]
    stretches = [
        stretch for task, end_ns in zip(tasks, ends_ns, strict=True) for stretch in _stretches_of(task, end_ns)
    ]
    running = [task.id for task in tasks if not task.state.has_ended]
    if not running:
        return stretches
    begun = {stretch.stage for stretch in stretches}
    coming = [stretch for stretch in foreseen if stretch.stage not in begun]
    end_ns = job_clock_of(job.bridge).end_ns(running) or max((stretch.end_ns for stretch in foreseen), default=now_ns)
    next_ns = max(now_ns, end_ns - sum(stretch.end_ns - stretch.start_ns for stretch in coming))
    if stretches:
        stretches[-1] = stretches[-1]._replace(end_ns=next_ns)
    for stretch in coming:
        length_ns = stretch.end_ns - stretch.start_ns
        stretches.append(stretch._replace(start_ns=next_ns, end_ns=next_ns + length_ns))
        next_ns += length_ns
    return stretches


def _with_marks(stretches: Sequence[Stretch], words: JobWords, phase: JobPhase) -> list[Stretch]:
    """Return the stretches that have a length, with the marks around the first. Unfinished work gets no last mark."""
    if not stretches:
        return []
    writing, *later = stretches
    is_abandoned = phase.can_be_tried_again and not later
    marked = [writing._replace(stage=LaneStage.ABANDONED) if is_abandoned else writing]
    if words.first_mark is not None:
        marked.insert(0, Stretch(words.first_mark, writing.start_ns, writing.start_ns, writing.is_forecast, True))
    if words.last_mark is not None and not is_abandoned:
        marked.append(Stretch(words.last_mark, writing.end_ns, writing.end_ns, writing.is_forecast, True))
    return [stretch for stretch in (*marked, *later) if stretch.is_mark or stretch.end_ns > stretch.start_ns]
