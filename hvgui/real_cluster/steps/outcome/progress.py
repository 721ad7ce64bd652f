"""How far the steps that write disks are, by Hyper-V's jobs. It's only shown, and never decides how a step has ended.

Those jobs name neither their file nor their VM. So one only counts as a step's own if nothing else fits: it has the
right kind and node, and began after the step was sent. Only the job of a storage migration names its VM.
"""

from collections.abc import Iterable, Mapping, Sequence
from typing import NamedTuple

from hvgui.cluster.records.tasks import TaskKind, TaskState
from hvgui.cluster.values.units import in_seconds
from hvgui.exchange.recording.live_readings import FileJobReading, FileWork, JobReading, LightReading
from hvgui.exchange.recording.source import FileJobSource
from hvgui.exchange.recording.step_records import RealStepKind, ScriptEnd, SentStep, StepGoal
from hvgui.lab.messages.step_progress import ProgressPoint, StepProgress, WhyUnmeasured
from hvgui.real_cluster.following.clock import WindowClock
from hvgui.real_cluster.following.session import FollowedSession
from hvgui.real_cluster.steps.outcome.settling import OpenStep
from hvgui.real_cluster.steps.readings.stopwatch import CLOCKS_DIFFER_MS

_MAX_POINTS = 1_000


class _Stage(NamedTuple):
    """Jobs of one kind that a step runs on a node, one after the other."""

    work: FileWork
    node: str
    job_count: int = 1

    @property
    def has_jobs(self) -> bool:
        """An import copies the disks without a job. Hyper-V's job for an import only reads the configuration."""
        return self.work is not FileWork.IMPORT


def _stages_of(goal: StepGoal) -> list[_Stage]:
    match goal.kind:
        case RealStepKind.ADD_DISK:
            return [_Stage(FileWork.CREATE_DISK, goal.node, len(goal.paths))]
        case RealStepKind.IMPORT:
            return [_Stage(FileWork.IMPORT, goal.node)]
        case RealStepKind.MOVE_STORAGE:
            return [_Stage(FileWork.MOVE, goal.node)]
        case RealStepKind.COPY:
            return [_Stage(FileWork.EXPORT, goal.target), _Stage(FileWork.IMPORT, goal.node)]
    return []


def _as_file_job(move: JobReading, now_ms: int) -> FileJobReading:
    began_ago_ms = now_ms - move.started_ms
    return FileJobReading(move.key, FileWork.MOVE, move.state, began_ago_ms, move.elapsed_ms, move.done_share)


class ProgressTracker:
    """Finds the jobs of one step in the polls."""

    def __init__(self, sent: SentStep, clock: WindowClock) -> None:
        self.progress = StepProgress()
        self._clock = clock
        self._stages = _stages_of(sent.goal)
        """The present stage, and those after it."""
        self._vm = sent.goal.vm
        self._since_ms = sent.time_ms
        self._earlier_job_count = 0
        self._candidates: dict[str, FileJobReading] = {}
        """The jobs that may belong to the present stage, the oldest first. Hyper-V soon forgets the ended ones."""
        self._is_ambiguous = False

    @property
    def nodes_to_ask(self) -> set[str]:
        """The nodes on which the step may still have a job that isn't in every poll."""
        return {stage.node for stage in self._stages if stage.has_jobs and stage.work is not FileWork.MOVE}

    def on_reading(self, reading: LightReading) -> None:
        """Update `progress` from a poll."""
        stage = self._stages[0]
        listed = self._list_jobs(stage, reading)
        if listed is None and (self.progress.has_written or self.progress.has_stopped):
            return
        if listed is None:
            self._show(stage.work if len(self._stages) == 1 else None, WhyUnmeasured.NO_ANSWER)
            return
        self._note_candidates(stage, listed, reading.time_ms)
        jobs = list(self._candidates.values())
        if jobs and not self._is_ambiguous and jobs[-1] in listed:
            self._measure(stage, jobs, reading.time_ms)
        else:
            self._show_without_share(stage, jobs, listed)
        if len(jobs) >= stage.job_count and all(job.state is TaskState.SUCCEEDED for job in jobs):
            self._end_stage(reading.time_ms - jobs[0].began_ago_ms + jobs[0].elapsed_ms)
        elif stage.work is FileWork.MOVE and jobs and jobs[-1].state in (TaskState.CANCELLED, TaskState.FAILED):
            self.progress = self.progress._replace(has_stopped=True)

    def _list_jobs(self, stage: _Stage, reading: LightReading) -> Sequence[FileJobReading] | None:
        """Return the jobs among which those of a stage are. None: its node hasn't listed them."""
        if stage.work is not FileWork.MOVE:
            return reading.file_jobs.get(stage.node) if stage.has_jobs else ()
        if any(node.silence for node in reading.nodes if node.name == stage.node):
            return None
        moves = (job for job in reading.jobs if job.kind is TaskKind.STORAGE_MIGRATION and job.vm == self._vm)
        return [_as_file_job(job, reading.time_ms) for job in moves]

    def _note_candidates(self, stage: _Stage, listed: Sequence[FileJobReading], now_ms: int) -> None:
        for job in sorted(listed, key=lambda job: -job.began_ago_ms):
            began_ms = now_ms - job.began_ago_ms
            was_over = job.state.has_ended and began_ms + job.elapsed_ms < self._since_ms
            is_new = began_ms >= self._since_ms - CLOCKS_DIFFER_MS and not was_over
            if job.key in self._candidates or (job.work is stage.work and is_new):
                self._candidates[job.key] = job
        jobs = list(self._candidates.values())
        overlap = any(not job.state.has_ended for job in jobs[:-1])
        if overlap or len(jobs) > stage.job_count:
            self._is_ambiguous = True
            # What was drawn so far may have been the other job.
            self.progress = self.progress._replace(points=())

    def _measure(self, stage: _Stage, jobs: Sequence[FileJobReading], now_ms: int) -> None:
        job = jobs[-1]
        began_ms = now_ms - job.began_ago_ms
        first_position = self._earlier_job_count + len(jobs) - 1
        if job.state is TaskState.SUCCEEDED:
            measured_ms = began_ms + job.elapsed_ms
            done_share = 1.0
        elif job.done_share is not None and not job.state.has_ended:
            measured_ms = now_ms - job.read_ago_ms
            done_share = job.done_share
        else:
            self._show(stage.work, WhyUnmeasured.NO_JOB)
            return
        if not self.progress.points or self.progress.points[-1].position <= first_position:
            self._add_point(began_ms, first_position)
        self._add_point(measured_ms, first_position + done_share)
        self._show(stage.work, None)

    def _add_point(self, time_ms: int, position: float) -> None:
        point = ProgressPoint(in_seconds(self._clock.in_ns(time_ms)), position)
        points = self.progress.points
        if points and point.seconds <= points[-1].seconds:
            if position <= points[-1].position:
                return  # A slow node's answer is in several readings.
            # The job has ended while the last answer was on its way.
            point = point._replace(seconds=points[-1].seconds)
            points = points[:-1]
        if len(points) >= _MAX_POINTS:
            points = points[::2]
        self.progress = self.progress._replace(points=(*points, point))

    def _show_without_share(
        self, stage: _Stage, jobs: Sequence[FileJobReading], listed: Sequence[FileJobReading]
    ) -> None:
        # If one of the jobs has ended or vanished, the step may be in its next stage.
        are_all_running = all(job in listed and not job.state.has_ended for job in jobs)
        is_stage_known = are_all_running or len(self._stages) == 1
        why = WhyUnmeasured.SEVERAL_JOBS if self._is_ambiguous else WhyUnmeasured.NO_JOB
        self._show(stage.work if is_stage_known else None, why)

    def _show(self, work: FileWork | None, why_unmeasured: WhyUnmeasured | None) -> None:
        self.progress = StepProgress(work, why_unmeasured, self.progress.points)

    def _end_stage(self, ended_ms: int) -> None:
        if len(self._stages) == 1:
            # The last stage stays watched, because a further job would show that these weren't the step's own.
            self.note_written()
            return
        self._earlier_job_count += self._stages.pop(0).job_count
        self._since_ms = ended_ms
        self._candidates = {}
        self._is_ambiguous = False
        self._show(self._stages[0].work, WhyUnmeasured.NO_JOB)

    def note_written(self) -> None:
        """Note that the step writes no more. A script can end well although its job was canceled."""
        if not self.progress.has_stopped:
            self.progress = self.progress._replace(work=None, has_written=True)


class ProgressWatch:
    """Tracks all steps that write disks, and has the source ask for their jobs only meanwhile."""

    def __init__(self, session: FollowedSession) -> None:
        self.by_step: Mapping[str, StepProgress] = {}
        """By the step's ID. It's replaced and never changed, so any thread may read it."""
        self._session = session
        self._trackers: dict[str, ProgressTracker] = {}
        self._asked_nodes: frozenset[str] = frozenset()

    def begin(self, sent: SentStep) -> None:
        """Track a step that is being sent, if it writes disks."""
        if _stages_of(sent.goal):
            self._trackers[sent.id] = ProgressTracker(sent, self._session.follower.clock)
            self._publish()

    def on_reading(self, reading: LightReading, open_steps: Mapping[str, OpenStep]) -> None:
        """Update all steps from a poll that has been used to settle them, and stop tracking those that have ended."""
        ended_ids = self._trackers.keys() - open_steps.keys()
        for step_id, tracker in self._trackers.items():
            tracker.on_reading(reading)
            step = open_steps.get(step_id)
            if step is None or step.result is None:
                continue
            if step.result.end is ScriptEnd.FINISHED and step.quiet_from_ms < reading.time_ms:
                tracker.note_written()
        if self._trackers:
            self._publish(ended_ids)

    def _publish(self, ended_ids: Iterable[str] = ()) -> None:
        newest = {step_id: tracker.progress for step_id, tracker in self._trackers.items()}
        self.by_step = {**self.by_step, **newest}
        for step_id in ended_ids:
            del self._trackers[step_id]
        nodes = frozenset(node for tracker in self._trackers.values() for node in tracker.nodes_to_ask)
        source = self._session.live.source
        if nodes != self._asked_nodes and isinstance(source, FileJobSource):
            source.watch_file_jobs(nodes)
        self._asked_nodes = nodes
