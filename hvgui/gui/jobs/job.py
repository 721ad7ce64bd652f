"""A job from its draft to its result. It has no widgets, and goes on when its dialog is closed."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from concurrent.futures import Future
from typing import TYPE_CHECKING, ClassVar, Generic, Self, TypeVar

from msgspec.structs import replace
from PySide6.QtCore import QObject, Signal

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.tasks import Operation, Phase, Task, TaskKind
from hvgui.cluster.results.brief import Brief, Remark
from hvgui.cluster.results.harm import NO_HARM, Harm
from hvgui.cluster.results.harm_answer import DATA_LOSS
from hvgui.cluster.results.metrics import DiskActivity
from hvgui.cluster.results.rating import NEUTRAL, Rating
from hvgui.cluster.results.time_range import TimeRange
from hvgui.cluster.rules.blackout import harm_of_moves
from hvgui.cluster.rules.storage.volume_space import StoragePlace, vms_sharing_room
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import NANOSECONDS, in_seconds, nanoseconds
from hvgui.gui.jobs.backend import Backend
from hvgui.gui.jobs.draft import Draft
from hvgui.gui.jobs.lab_backend import LabBackend
from hvgui.gui.jobs.lookup import JOB_OBJECT_NAME, jobs_in
from hvgui.gui.jobs.next_step import NextStep
from hvgui.gui.jobs.noted_line import NotedLine
from hvgui.gui.jobs.part import JobPart
from hvgui.gui.jobs.phase import JobPhase, phase_of_whole
from hvgui.gui.jobs.sent_harm import SentHarm
from hvgui.gui.model.cancellations import cancellation_of
from hvgui.gui.model.job_clock import job_clock_of
from hvgui.gui.model.job_forecast import JobForecast
from hvgui.gui.model.labels.jobs import format_time_left
from hvgui.gui.model.undo import reason_of
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.copy_powershell import Copyable
from hvgui.lab.forecasts.finding_remarks import faults_among, risks_beyond_lab, risks_of_rehearsed_moves
from hvgui.requests.core.request import Request, vm_name

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge
    from hvgui.lab.forecasts.preview import PreviewQuestion
    from hvgui.lab.messages.frames import Frame, Receipt

D = TypeVar("D", bound=Draft)

_MAX_FINISHED_JOBS = 10
"""So many are kept with their forecasts. An older one is made anew from its task."""


class Job(QObject, Generic[D]):
    """Base class of jobs. A job is owned by the lab's bridge.

    A subclass sets the class attributes below, and overrides `question` to say what to forecast.
    """

    empty_draft: D
    """The draft until a form has given one. A job that was made from a task keeps it."""
    task_kinds: ClassVar[tuple[TaskKind, ...]] = ()
    """The tasks that such a job can be made from."""
    operation_requests: ClassVar[tuple[str, ...]] = ()
    """The same for operations, by the name of their request, such as `drain-node`."""
    send_text: ClassVar[str]
    cancel_text: ClassVar[str]
    cancels_all_parts: ClassVar[bool] = True
    """False if some of its requests are carried out all the same."""
    again_text: ClassVar[str]
    """The plain button that leads from the result back to the form."""
    starts_clock: ClassVar[bool] = True
    """Whether sending it starts a paused clock."""
    creates_vms: ClassVar[bool] = False
    """Whether the VM of its task is a new one. Such a job has no `vms`."""
    has_real_step: ClassVar[bool] = True
    """Whether hvgui can carry out some jobs of this kind on a real cluster."""
    keeps_sent_forecast: ClassVar[bool] = True
    """Whether the forecast stays as it was when the job was sent, so that the result can be compared with it."""
    ends_without_bytes_left: ClassVar[bool] = True
    """False if it can be done although `bytes_left` hasn't reached 0."""

    changed = Signal()
    """Emitted when anything that a dialog shows may have changed."""
    phase_changed = Signal()
    started_over = Signal(bool)
    """Emitted when it's a draft again, with whether the work before was done and remains so."""

    def __init__(self, bridge: Bridge, vms: tuple[VmId, ...] = ()) -> None:
        """`vms`: the VMs that it changes. A job that creates VMs has none."""
        super().__init__(bridge)
        self.setObjectName(JOB_OBJECT_NAME)
        self.bridge = bridge
        self.vms = vms
        self.phase = JobPhase.DRAFTING
        self.draft = self.empty_draft
        self.parts: tuple[JobPart, ...] = ()
        """One for each of the draft's requests, once they are sent."""
        self.sent_commands: Copyable = ()
        """The PowerShell of what was sent, with the names of that moment. Empty if that isn't known."""
        self.began_ns: int | None = None
        self.ended_ns: int | None = None
        self.bytes_left = NotedLine()
        """What its tasks still had to write, since it was sent."""
        self.storage_traffic = NotedLine()
        """The bytes per second that they took of the storage."""
        self._unassigned_traffic: dict[int, Mapping[VmId, float]] = {}
        """By time: samples that have come before the receipts which tell the job's new VMs."""
        self.is_watched = False
        """Whether a dialog shows it. Only then is anything forecast."""
        self._crash_message = ""
        self.forecast = JobForecast(bridge, self)
        self._sent_harm = SentHarm(self)
        self.backend = self.new_backend()
        self.forecast.changed.connect(self.changed)
        job_clock_of(bridge).changed.connect(self.changed)
        bridge.frame_arrived.connect(self._on_frame)

    @classmethod
    def of_task(cls, bridge: Bridge, task: Task) -> Self:
        """Return a job for a running or finished task, whoever has started it."""
        job = cls(bridge) if cls.creates_vms else cls(bridge, (task.vm,))
        job.adopt(task)
        return job

    @classmethod
    def of_operation(cls, bridge: Bridge, operation: Operation) -> Self | None:
        """Return a job for a running or finished operation, whoever has started it. None: its object is gone."""
        job = cls(bridge)
        if operation.vm is not None:
            job.vms = (operation.vm,)
        job.adopt_operation(operation)
        return job

    # What each kind of job adds

    def question(self) -> PreviewQuestion | None:
        """Return what to forecast in the current phase. It isn't asked while the forecast that was sent is kept."""
        raise NotImplementedError

    def forecast_harm(self) -> Harm | None:
        """Return what the draft does to VMs. None: that is still being calculated."""
        if self.forecast.is_coming:
            return None
        preview = self.forecast.preview
        if preview is None or not self.forecast.is_current:
            return NO_HARM
        return preview.harm or NO_HARM

    def harm_since_sent(self) -> Harm | None:
        """Return what it has done to VMs, and still will. None: only the readings of a real cluster can tell."""
        return self._sent_harm.current() if self.backend.is_simulated else None

    def faults(self) -> Sequence[Remark]:
        """Return the known faults that endanger its draft."""
        return faults_among(self.draft.problems)

    def new_backend(self) -> Backend:
        """Return where it runs."""
        if self.bridge.following is None:
            return LabBackend(self)
        from hvgui.gui.jobs.real_backend import RealBackend  # noqa: PLC0415  a lab doesn't need it

        return RealBackend(self)

    def follow(self, frame: Frame) -> None:
        """Note what the graphs need of a frame, from sending to the end. It's also called without a dialog."""

    def submit(self, request: Request, undo_step: object) -> Future[Receipt]:
        """Hand one of its requests to the lab. Raises RuntimeError if the lab is being closed."""
        return self.bridge.ask(request, undo_step)

    def due_parts(self) -> Sequence[JobPart]:
        """Return the parts to send now. A job that works in rounds has its backend send the others later."""
        return self.parts

    def phase_of_parts(self) -> JobPhase:
        """Return the phase. A job that goes on after its tasks, such as with the start of a VM, adds that here."""
        return phase_of_whole(part.phase for part in self.parts)

    @property
    def verb(self) -> str:
        """The text of the button that sends the draft."""
        return tr(self.send_text)

    @property
    def has_measurements(self) -> bool:
        """Whether its answer describes the readings of a real cluster, which say more than the state of the step."""
        return False

    @property
    def chip_title(self) -> str:
        """Its name beside Tasks, for a job that is more than its tasks. Empty: it's named after them."""
        return ""

    def has_task(self, task: Task | Operation) -> bool:
        """Return whether a task or an operation is a part of its work."""
        return any(part.has_task(task) for part in self.parts)

    def next_step(self) -> NextStep | None:
        """Return what usually follows its success, as long as that is still to be done."""
        return None

    @property
    def relieved_place(self) -> StoragePlace | None:
        """The place in which it's meant to make room. Its answer counts the VMs that are paused there."""
        return None

    def freed_places(self) -> list[StoragePlace]:
        """Return where it may make room. Its next step is then to resume the VMs that were paused there."""
        return []

    def helped_vms(self) -> frozenset[VmId]:
        """Return the VMs to which it may give the space that they lack. Its own may have left their place."""
        places = self.freed_places()
        if not places:
            return frozenset()
        return frozenset(vms_sharing_room(self.cluster, places).union(self.vms))

    def can_be_repeated(self) -> bool:
        """Return whether its form has anything left to offer after its end."""
        return True

    def focus_on(self, vm: VmId) -> None:
        """Bring one of its VMs into view. A job that shows one VM at a time overrides this."""

    # Drafting

    def set_draft(self, draft: D) -> None:
        """Take what the form asks for. Once the job is sent, its draft stays as it was."""
        if self.phase is JobPhase.DRAFTING:
            self.draft = draft
            self.update()

    def why_frozen(self) -> str:
        """Return why nothing can be sent or canceled at the moment, or an empty string."""
        if self._crash_message:
            return tr("The simulation has stopped.")
        return reason_of(self.bridge.timeline)

    def why_not_send(self) -> str:
        """Return why the draft can't be sent, or an empty string."""
        if reason := self.why_frozen():
            return reason
        if self.phase is not JobPhase.DRAFTING:
            return tr("This was already sent.")
        if self.draft.is_checking:
            return tr("Checking...")
        if self.draft.obstacle:
            return self.draft.obstacle_text(self.cluster)
        if not self.draft.requests:
            return tr("Nothing has been changed.")
        return ""

    # From one phase to the next

    def send(self) -> None:
        """Carry out the draft in the lab. For a real cluster, that is a new lab of this moment."""
        if not self.why_not_send():
            self.backend.run_in_lab()

    def begin(self, draft: D) -> None:
        """Leave the draft behind. The backend calls this as it sends the requests."""
        self._sent_harm.begin(self.harm() if draft is self.draft else None)
        self.draft = draft
        self.sent_commands = draft.commands(self.cluster)
        self.parts = tuple(map(self._part_for, draft.requests))
        self.began_ns = self.bridge.time_ns
        self.forecast.hold(self.now_seconds)
        self.update()

    def _part_for(self, request: Request) -> JobPart:
        vm: VmId | None = getattr(request, "vm", None)
        name = ""
        if vm is not None:
            name = vm_name(self.cluster, vm)
        return JobPart(request, vm, name)

    def adopt(self, task: Task) -> None:
        """Follow a task that was started elsewhere, such as by a drag, a drain or another administrator."""
        part = JobPart(None, task.vm, "")
        part.update_from_task(task, self.bridge.task_log.vm_name_of(task))
        self._follow_part(part, task)

    def adopt_operation(self, operation: Operation) -> None:
        """Follow an operation that was started elsewhere."""
        part = JobPart(None, operation.vm, operation.subject)
        part.update_from_operation(operation)
        self._follow_part(part, operation)

    def _follow_part(self, part: JobPart, work: Task | Operation) -> None:
        self.draft = self.empty_draft
        self.parts = (part,)
        self.sent_commands = self.bridge.commands_of_work.get(work.id, ())
        self.began_ns = work.asked_ns
        self._sent_harm.begin(None)
        self.forecast.ask(None)
        self.update()

    def why_not_cancel(self, parts: Iterable[JobPart]) -> str:
        """Return why none of these parts can be canceled, or an empty string."""
        if reason := self.why_frozen():
            return reason
        reason = tr("This can't be canceled now.")
        for cancellation in self.cancellations(parts):
            reason = self.backend.objection_to(cancellation)
            if not reason:
                break
        return reason

    def cancel(self, parts: Iterable[JobPart]) -> None:
        """Cancel those of the parts that can still be canceled."""
        possible = [request for request in self.cancellations(parts) if not self.backend.objection_to(request)]
        if possible and not self.why_frozen():
            self.backend.cancel(possible)

    def cancellations(self, parts: Iterable[JobPart]) -> Iterable[Request]:
        """Return the requests that cancel these parts. A job with an operation adds its own, such as a resume."""
        for part in parts:
            if part.task is None or part.task.id not in self.cluster.tasks:
                continue
            cancellation = cancellation_of(part.task)
            if cancellation is not None:
                yield cancellation

    def start_over(self) -> None:
        """Go from the result back to the form."""
        if self.phase.is_over:
            self._return_to_draft(was_done=any(part.phase is JobPhase.DONE for part in self.parts))

    def on_undo(self) -> None:
        """Go back to the form, because the lab has returned to a moment before the job."""
        self._return_to_draft(was_done=False)

    def _return_to_draft(self, *, was_done: bool) -> None:
        self.backend.forget()
        self.draft = self.empty_draft
        self.parts = ()
        self.began_ns = None
        self.bytes_left = NotedLine()
        self.storage_traffic = NotedLine()
        self._unassigned_traffic.clear()
        self.forecast.release()
        self.forecast.ask(None)
        self._enter(JobPhase.DRAFTING)
        self.started_over.emit(was_done)
        self.update()

    # Keeping up to date

    def update(self) -> None:
        """Work out the phase, and ask for the forecast that belongs to it."""
        self.backend.update_parts()
        phase = self.phase_of_parts()
        if phase.is_active and self._crash_message:
            phase = JobPhase.UNKNOWN
        self._enter(phase)
        self.ask_for_forecasts()
        self._sent_harm.follow()
        self.changed.emit()

    def _enter(self, phase: JobPhase) -> None:
        if phase is self.phase:
            return
        is_forecast_kept = self.keeps_sent_forecast and self.forecast.preview is not None
        if self.phase is JobPhase.SENT and not is_forecast_kept:
            self.forecast.release()
        self.ended_ns = None
        if phase.is_over:
            self.ended_ns = max(self.ends_ns(), default=0) or self.bridge.time_ns
        if phase is JobPhase.DONE and self.bytes_left.has_readings and self.ends_without_bytes_left:
            self.bytes_left.add(in_seconds(self.ended_ns or 0), 0.0)
        self.phase = phase
        self.phase_changed.emit()

    def ends_ns(self) -> list[int]:
        """Return when each piece of its work has ended."""
        return [part.work.ended_ns or 0 for part in self.parts if part.work is not None]

    @property
    def has_current_forecast(self) -> bool:
        """Whether the forecast of the draft has arrived."""
        return self.forecast.is_current

    @property
    def wants_forecasts(self) -> bool:
        """Whether a forecast can be made, and would be seen."""
        return self.is_watched and not self.why_frozen() and not self.has_lost_its_vms

    def ask_for_forecasts(self) -> None:
        """Ask the `question`, unless the forecast that was sent is kept."""
        if self.forecast.held_seconds is not None:
            return
        if self.wants_forecasts:
            self.forecast.ask(self.backend.completed_question(self.question()))
        else:
            self.forecast.ask(None)

    def _on_frame(self, frame: Frame) -> None:
        for event in frame.events:
            if event.code == "engine-crash":
                self._crash_message = event.message
        if self.phase.is_active and not self.bridge.is_in_past:
            self.backend.update_parts()
            self._note_progress(frame)
            self._note_traffic(frame)
            self.follow(frame)
        if self.is_watched:
            self._make_way_for_running_task()
        if self.is_watched or self.phase.is_active or frame.opening is not None:
            self.update()

    def _note_progress(self, frame: Frame) -> None:
        progress_by_task = {progress.task: progress for progress in frame.migrations}
        for part in self.parts:
            if part.task is not None and part.task.id in progress_by_task:
                part.progress = progress_by_task[part.task.id]
        own = [progress_by_task[task.id] for task in self.running_tasks() if task.id in progress_by_task]
        writing = [progress for progress in own if progress.phase is not Phase.FORMATTING]
        if writing:
            # While the lab runs fast, several frames repeat one reading.
            read_seconds = in_seconds(max(progress.time_ns for progress in writing))
            self.bytes_left.add(read_seconds, sum(progress.rest_bytes / progress.times_sent for progress in writing))
        elif self.bytes_left.last_value and self.running_tasks():
            self.bytes_left.add(self.now_seconds, 0.0)

    def _note_traffic(self, frame: Frame) -> None:
        for sample in frame.samples:
            if isinstance(sample.disks, DiskActivity) and sample.time_ns >= (self.began_ns or 0):
                self._unassigned_traffic[sample.time_ns] = sample.disks.task_bytes_per_second
        if self.creates_vms and any(part.phase is JobPhase.SENT for part in self.parts):
            return
        for time_ns, rates in self._unassigned_traffic.items():
            writers = rates.keys() & self.own_vms if rates else ()
            self.storage_traffic.add(in_seconds(time_ns), sum(rates[vm] for vm in writers))
        self._unassigned_traffic.clear()

    def _make_way_for_running_task(self) -> None:
        """While the VM has a task of this kind, such as after a redo, the form could only say that it's busy."""
        if self.phase is not JobPhase.DRAFTING or len(self.vms) != 1 or self.bridge.is_in_past:
            return
        task = self.bridge.task_log.latest(self.vms[0], self.task_kinds)
        if task is not None and not task.state.has_ended:
            self.adopt(task)

    # With and without a dialog

    def watch(self) -> None:
        """Start forecasting, because a dialog shows the job."""
        self.is_watched = True
        self._make_way_for_running_task()
        self.update()

    def unwatch(self) -> None:
        """Go on in the background. A draft is discarded."""
        self.is_watched = False
        self.ask_for_forecasts()
        self._sent_harm.follow()
        if self.phase is JobPhase.DRAFTING:
            self.deleteLater()
        idle_jobs = [job for job in jobs_in(self.bridge) if not job.is_watched and not job.phase.is_active]
        for job in idle_jobs[:-_MAX_FINISHED_JOBS]:
            job.deleteLater()

    # What the answer and the graphs read

    @property
    def cluster(self) -> Cluster:
        """The cluster at the moment that is shown."""
        return self.bridge.cluster

    @property
    def now_seconds(self) -> float:
        """The moment that is shown."""
        return in_seconds(self.bridge.time_ns)

    @property
    def began_seconds(self) -> float | None:
        """When it was sent. None for a draft."""
        if self.began_ns is None:
            return None
        return in_seconds(self.began_ns)

    @property
    def start_seconds(self) -> float:
        """When it was sent. A draft would start now."""
        if self.began_seconds is None:
            return self.now_seconds
        return self.began_seconds

    @property
    def written_ns(self) -> int | None:
        """When it stopped writing files. The start of a new VM may follow."""
        tasks = [part.task for part in self.parts if part.task is not None]
        if not tasks or any(part.phase.is_active for part in self.parts):
            return self.ended_ns
        return max(task.ended_ns or 0 for task in tasks)

    @property
    def own_vms(self) -> set[VmId]:
        """The VMs that it changes or has created."""
        return {part.task.vm for part in self.parts if part.task is not None}.union(self.vms)

    @property
    def has_lost_its_vms(self) -> bool:
        """Whether every VM that it changes has left the cluster."""
        return bool(self.vms) and not any(vm in self.cluster.vms for vm in self.vms)

    def harm(self) -> Harm | None:
        """Return what its answer is rated by. None: the draft can't be sent, or its harm isn't known."""
        if self.phase is not JobPhase.DRAFTING:
            return self.harm_since_sent()
        draft = self.draft
        if draft.obstacle or draft.input_error or draft.is_checking:
            return None
        harm = self.forecast_harm() if draft.requests else NO_HARM
        if harm is not None and any(problem.code == DATA_LOSS for problem in draft.problems):
            return replace(harm, loses_data=True)
        return harm

    def remaining_risks(self) -> list[Remark]:
        """Return the risks of its forecast that are still there after it has succeeded in an imported lab."""
        if self.phase is not JobPhase.DONE or not self.backend.is_simulated or not is_imported(self.cluster):
            return []
        tasks = [part.task for part in self.parts if part.task is not None]
        if tasks and self.draft is self.empty_draft:
            return risks_of_rehearsed_moves(self.cluster, tasks)
        foreseen = self._sent_harm.foreseen
        harm = replace(foreseen, caveats=tuple(dict.fromkeys((*foreseen.caveats, *self.faults()))))
        if tasks:
            # It may have been sent before its forecast came.
            harm = harm.with_vms((*harm.vms, *harm_of_moves(self.cluster, tasks).vms))
        return risks_beyond_lab(harm)

    def status(self) -> Brief | None:
        """Return the answer in the cases that all jobs word alike, or None if the job's own answer is due."""
        if self._crash_message:
            return Brief(self._crash_message, Rating.BAD)
        if self.phase is JobPhase.DRAFTING and self.bridge.is_in_past:
            return Brief(self.why_frozen())
        if len(self.parts) == 1 and self.parts[0].refusal:
            return Brief(self.parts[0].refusal, Rating.BAD if self.parts[0].was_refused else NEUTRAL)
        return self.backend.status()

    @property
    def time_range(self) -> TimeRange | None:
        """The range of the draft's duration, where a real cluster's speed is a guess."""
        preview = self.forecast.preview
        if self.phase is not JobPhase.DRAFTING or preview is None or not self.forecast.is_current:
            return None
        return preview.time_range

    @property
    def drawn_range(self) -> TimeRange | None:
        """The same for a graph, which keeps the last one while a new forecast is calculated."""
        preview = self.forecast.preview
        if self.phase is not JobPhase.DRAFTING or preview is None:
            return None
        return preview.time_range

    def running_tasks(self) -> list[Task]:
        """Return its tasks that are queued or running."""
        return [part.task for part in self.parts if part.task is not None and part.phase.is_active]

    def expected_end_ns(self) -> int | None:
        """Return when the running job should end, as the whole window shows it."""
        running = [task.id for task in self.running_tasks()]
        running += [part.operation.id for part in self.parts if part.operation is not None and part.phase.is_active]
        end_ns = job_clock_of(self.bridge).end_ns(running)
        return end_ns or self.forecast_end_ns()

    def time_left_text(self) -> str:
        """Return the time until its expected end, such as `8 s`. Empty if that isn't known, or has passed."""
        end_ns = self.expected_end_ns()
        if end_ns is None or end_ns <= self.bridge.time_ns:
            return ""
        return format_time_left(in_seconds(end_ns - self.bridge.time_ns))

    def forecast_end_ns(self) -> int | None:
        """Return when the job should end according to its own forecast, which it has from the moment it's sent."""
        preview = self.forecast.preview
        if preview is None or preview.duration_seconds is None:
            return None
        if self.forecast.held_seconds is not None:
            return nanoseconds(self.forecast.held_seconds + preview.duration_seconds)
        return preview.asked_ns + nanoseconds(preview.duration_seconds)

    def skip_ahead(self) -> None:
        """Run the clock to the expected end. If that isn't known or has passed, run it to the next event."""
        end_ns = self.expected_end_ns()
        if end_ns is None or end_ns <= self.bridge.time_ns:
            self.bridge.skip_to(None)
        else:
            # Its own forecast was made a moment before the request, so the end may come a little later.
            self.bridge.skip_to(end_ns + NANOSECONDS)
