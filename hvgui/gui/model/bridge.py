"""Connects the session's thread with the window: collects its messages, copies the cluster and emits signals.

The session fills an outbox on its own thread, and wakes the bridge. Up to thirty times a second the bridge empties it,
combines the messages into one frame, and updates its copy of the cluster. Only then does it emit signals, so that every
receiver sees the cluster as it is after the changes. While nothing happens, the bridge sleeps.
"""

import sys
import weakref
from collections import deque
from collections.abc import Callable, Collection, Iterable, Iterator
from concurrent.futures import Future
from typing import TYPE_CHECKING, Any

import msgspec
import shiboken6
from PySide6.QtCore import QObject, Signal

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import Changes, NetChanges
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.brief import Brief, Remark
from hvgui.cluster.results.metrics import MetricsSample
from hvgui.cluster.values.ids import VmId
from hvgui.gui.model.scheduling.sleeping_timer import SleepingTimer
from hvgui.gui.model.scheduling.slices import Slices
from hvgui.gui.model.shown_incidents import ShownIncidents
from hvgui.gui.model.task_log import TaskLog
from hvgui.gui.model.vm_marks import VmMarkLog
from hvgui.gui.style.translate import tr
from hvgui.lab.incidents.incident_log import IncidentLog
from hvgui.lab.messages.frames import SAMPLES_A_FRAME, CommandMark, Frame, Opening, Pace, Receipt, Timeline
from hvgui.requests.core.problems import blockers
from hvgui.requests.core.request import Request
from hvgui.requests.core.request_in_lab import RequestInLab
lazy from hvgui.real_cluster.steps.confirmation.allowed import split_into_steps, why_not_together
lazy from hvgui.real_cluster.steps.outcome.step_list import unended_steps

if TYPE_CHECKING:
    from hvgui.cluster.records.events import Event
    from hvgui.cluster.records.tasks import EndedTask
    from hvgui.lab.running.cluster_session import ClusterSession
    from hvgui.real_cluster.steps.gate import ChangeGate
    from hvgui.real_cluster.steps.outcome.step_list import ExecutedStep
    from hvgui.real_cluster.steps.series.sequence import SequenceStatus

TICK_MS = 33
"""Interval for reading the outbox: thirty times a second."""
UNSEEN_TICK_MS = 1_000
"""Interval for reading the outbox while nobody sees the window.

A frame can hold all samples of this time, so the graphs lose none.
"""

_MAX_EXAMINED = 1_000
_MAX_REPORTED = 200
"""Maximum number of answers reported at once."""


class Submission(msgspec.Struct, frozen=True):
    """A request that was sent, with its title at that time, since the VM may be renamed or deleted later."""

    request: Request
    title: str
    in_lab: RequestInLab
    command: int | None = None
    """The request's number in the lab's journal, once it's accepted."""


class Refusal(msgspec.Struct, frozen=True):
    """A request that was refused or failed, with the reasons as sentences."""

    submission: Submission
    sentences: tuple[str, ...]


class WantedRehearsal(msgspec.Struct, frozen=True):
    """What to do in a new lab of the moment that a followed cluster shows."""

    requests: tuple[Request, ...] = ()
    """Made together, or not at all."""
    start_ns: int | None = None
    """When to make them. None: at once."""
    stages: tuple[tuple[Request, ...], ...] = ()
    """Instead of `requests`: groups, of which each is completed before the next."""
    speed: float = 1.0
    asks_first: bool = False
    """Whether the user has asked for the change itself, and may not expect a lab."""


class WantedStep(msgspec.Struct, frozen=True, eq=False):
    """A request for a followed cluster that is yet to be checked and confirmed."""

    request: Request
    text: str = ""
    """What the confirmation proposes in its field, such as the folder of an export."""
    companions: tuple[Request, ...] = ()
    """More requests for the same confirmation."""
    job_verdict: Remark | None = None
    """What the dialog that asks for it has warned of. The confirmation's color is never better."""
    selected_vms: frozenset[VmId] = frozenset()
    """The VMs that this dialog is about, even if they need no change."""
    seen_vms: tuple[VirtualMachine, ...] = ()
    """The VMs as this dialog has read them. It has the others as they are now."""


class Bridge(QObject):
    """Lives in the main thread. Keeps a copy of the session's cluster and sends requests to it."""

    frame_arrived = Signal(object)
    """Emits one combined frame per tick if there is something new."""
    cluster_changed = Signal(object)
    """Emits the changes, which `cluster` already contains."""
    events_arrived = Signal(object)
    """Emits a tuple of new events."""
    tasks_ended = Signal(object)
    """Emits tasks that have finished, with their results."""
    world_replaced = Signal(object)
    """Emitted when another moment or branch is shown. `cluster` is a new copy then: forget all previous records, tasks
    and values. `frame_arrived` follows."""
    timeline_changed = Signal(object)
    """Emits the timeline, which is also in `timeline`."""
    pace_changed = Signal(object)
    """Emits the speed of the simulation."""
    about_to_submit = Signal(object, object)
    """Emitted with the requests of `submit_all`, before the lab gets them."""
    speed_selected = Signal()
    """Emitted when the user selects a speed, even the one that the clock has."""
    request_sent = Signal()
    """Emitted when a request is on its way, before any answer."""
    request_refused = Signal(object)
    """Emits a `Refusal`."""
    answered = Signal()
    """Emitted after all answers of one tick were reported."""
    request_accepted = Signal(object)
    """Emitted when a request has been saved to the lab file."""
    rehearsal_wanted = Signal(object)
    """Emits a `WantedRehearsal`, in place of a change that a followed cluster can't take."""
    step_wanted = Signal(object)
    """Emits a `WantedStep`."""
    step_sent = Signal(object, object)
    """Emits that `WantedStep` and the IDs of its steps, after the user has confirmed it."""
    incident_wanted = Signal(str)
    """Emits the key of an incident that the user wants to see."""
    experiment_opened = Signal()
    """Emitted when the user tries a migration under other conditions, which sends no request."""
    steps_changed = Signal()
    """Emitted when `steps`, `sequences` or `takes_changes` has changed."""
    seen_changed = Signal(bool)
    """Emits whether anybody sees the window."""
    sequences: tuple[SequenceStatus, ...] = ()
    """The sequences of real steps that are running."""
    _last_checked: tuple[int, tuple[Request, ...], str] = (-1, (), "")
    """The revision and the requests that `why_not_sent` was last asked about, and its answer."""

    def __init__(self, session: ClusterSession, parent: QObject | None = None, gate: ChangeGate | None = None) -> None:
        """`gate`: that of a cluster that is followed as it runs."""
        super().__init__(parent)
        opening = session.opening()
        self.session = session
        self.name: str = opening.name
        self.following = session.following
        """How following is going, as of the last frame. None: this is a lab."""
        self.gate = gate
        self.pause_cause = ""
        """Why the clock was last paused, such as `by Undo`. Empty: the user has paused it."""
        self.skip_divider: Callable[[int], bool] | None = None
        """Set by what has to act during a skip. It's offered each target, and returns whether it skips there itself."""
        self.takes_changes = False
        """Whether the user has allowed changes to the followed cluster."""
        self.may_lose = False
        """Whether steps that lose something are allowed too."""
        self.steps: tuple[ExecutedStep, ...] = () if gate is None else gate.steps
        """The steps that were carried out on the real cluster, the oldest first."""
        self.cluster = Cluster(opening.record)
        self.revision = 0
        """Increases whenever `cluster` changes or is replaced, so that results about it can be kept until then."""
        self.latest: MetricsSample | None = None
        self.time_ns: int = opening.time_ns
        self.pace = Pace()
        self.speed_before_speed_up: float | None = None
        """Set while a `JobSpeedUp` has the clock."""
        self.timeline: Timeline | None = None
        self.opening_events: tuple[Event, ...] = opening.events
        """The last events before this window opened the lab."""
        self.opening_ended: tuple[EndedTask, ...] = opening.ended
        """The last tasks that had finished by then."""
        self.task_log = TaskLog(self.cluster, opening.ended, opening.events)
        self.vm_marks = _marks_at(opening)
        self.random_key = opening.random_key
        self.earlier_events: tuple[Event, ...] = opening.earlier
        self.incidents = self._incidents_at(opening)
        """The outages and maintenance up to the moment that is shown."""
        self.account = ShownIncidents(self)
        self._followed: list[tuple[Future[Any], weakref.WeakMethod[Callable[[Future[Any]], None]]]] = []
        self._sent: list[tuple[Future[Receipt], Submission]] = []
        self.commands_of_work: dict[int, tuple[RequestInLab, ...]] = {}
        """The requests for the tasks and operations that this window has asked for, by their IDs."""
        self._copy_for_requests: tuple[int, Cluster] | None = None
        """The cluster for which the last request was made, with its revision."""
        self._to_send: deque[tuple[Request, object, bool]] = deque()
        self._sending = Slices("send requests", self)
        self._silent: set[Future[Receipt]] = set()
        """Requests whose refusal is reported by their sender."""
        self._is_seen = True
        self._timer = SleepingTimer("bridge tick", TICK_MS, self, self.tick)

    @property
    def is_in_past(self) -> bool:
        """Whether an earlier moment is shown."""
        return self.timeline is not None and self.timeline.looking_at_ns is not None

    @property
    def present_ns(self) -> int:
        """The present time, also while the past is shown."""
        if self.timeline is not None and self.is_in_past:
            return self.timeline.present_ns
        return self.time_ns

    @property
    def user_speed(self) -> float:
        """The speed that the clock has, or returns to after a job that is sped up."""
        return self.speed_before_speed_up or self.pace.wanted_speed

    def commands_in_effect(self) -> list[CommandMark]:
        """Return the commands that led to the present, and weren't undone."""
        marks = () if self.timeline is None else self.timeline.commands
        return [mark for mark in marks if mark.on_line and not mark.undone]

    @property
    def is_this_computer(self) -> bool:
        """Whether the computer on which hvgui runs is followed, as a host or as a node."""
        return self.following is not None and self.following.is_this_computer

    @property
    def is_own_host(self) -> bool:
        """Whether this computer is followed and isn't a cluster's node, so that nobody can mistake it for another."""
        return self.is_this_computer and self.cluster.is_standalone

    @property
    def is_cut_off(self) -> bool:
        """Whether readings should come, and don't."""
        return self.following is not None and not (self.following.is_connected or self.following.is_replay)

    def hand_to_lab(self, rehearsal: WantedRehearsal) -> bool:
        """Ask for a lab in which to make a change, and return True, unless this is a lab."""
        if self.following is not None:
            self.rehearsal_wanted.emit(rehearsal)
        return self.following is not None

    def want_step(
        self,
        request: Request,
        text: str = "",
        *,
        companions: tuple[Request, ...] = (),
        job_verdict: Remark | None = None,
        selected_vms: Collection[VmId] = (),
        seen_vms: tuple[VirtualMachine, ...] = (),
    ) -> WantedStep:
        """Ask for the confirmation of a step on a followed cluster. This sends nothing."""
        wanted = WantedStep(request, text, companions, job_verdict, frozenset(selected_vms), seen_vms)
        self.step_wanted.emit(wanted)
        return wanted

    def why_not_sent(self, requests: tuple[Request, ...]) -> str:
        """Return why one confirmation can't carry out these requests on the followed cluster, or an empty text."""
        # A dialog asks for each of its buttons, and a series has many steps to check.
        if self._last_checked[:2] != (self.revision, requests):
            self._last_checked = (self.revision, requests, why_not_together(requests, self.cluster))
        why_not = self._last_checked[2]
        if why_not or self.gate is None:
            return why_not
        return self.gate.why_withheld(split_into_steps(requests, self.cluster))

    def unended_steps(self) -> list[ExecutedStep]:
        """Return the steps that are open, or that another one is about to follow."""
        if not self.steps:
            return []
        return unended_steps(self.steps)

    def sequence_of(self, step: ExecutedStep) -> SequenceStatus | None:
        """Return the running sequence that has a step. One from an earlier run of hvgui isn't running."""
        return next((sequence for sequence in self.sequences if step.sent.id in sequence.step_ids), None)

    def dismiss_failure(self, step_id: str) -> None:
        """Stop showing the failure of a real step, without waiting for the next poll."""
        if self.gate is not None:
            self.follow(self.gate.dismiss_failure(step_id), self._on_failure_dismissed)

    def _on_failure_dismissed(self, _answer: Future[None]) -> None:
        self.look_at_steps()

    def look_at_steps(self) -> None:
        """Take over from the gate whether changes are allowed, and how far its steps have got."""
        gate = self.gate
        if gate is None:
            return
        has_other_permission = (gate.is_allowed, gate.may_lose) != (self.takes_changes, self.may_lose)
        if has_other_permission or gate.steps is not self.steps or gate.sequences != self.sequences:
            self.takes_changes = gate.is_allowed
            self.may_lose = gate.may_lose
            self.steps = gate.steps
            self.sequences = gate.sequences
            self.steps_changed.emit()

    def start(self) -> None:
        """Start reading the outbox. The owner of the session starts the session itself."""
        self.session.on_news = self._timer.wake
        self.session.on_skip_ended = self._timer.hurry
        self._timer.start()

    def stop(self) -> None:
        """Stop reading the outbox, send any queued requests, and stop tracking requests."""
        self._sending.finish()
        self._timer.stop()
        self._followed.clear()
        self._sent.clear()
        self._silent.clear()

    def set_seen(self, is_seen: bool) -> None:
        """Say whether anybody sees the window. If not, the same news come in fewer frames."""
        if is_seen != self._is_seen:
            self._is_seen = is_seen
            self._choose_interval()
            self.seen_changed.emit(is_seen)

    def _choose_interval(self) -> None:
        # The window begins each round of a plan, so the cluster would stand idle until the next frame.
        runs_plan = self.skip_divider is not None
        is_awaited = self._is_seen or runs_plan or bool(self._sent)
        self._timer.set_interval(TICK_MS if is_awaited else UNSEEN_TICK_MS)

    def skip_to(self, time_ns: int | None) -> None:
        """Skip ahead for the user, as `Session.skip_to` does, but let a running plan begin its rounds on the way."""
        if time_ns is not None and self.skip_divider is not None and self.skip_divider(time_ns):
            return
        self.session.skip_to(time_ns)

    def submit(self, request: Request) -> None:
        """Send a request to the session. If it is refused, `request_refused` is emitted."""
        self.submit_all((request,))

    def submit_all(self, requests: Iterable[Request], *, starts_clock: bool = False, seen: Brief | None = None) -> None:
        """Send requests one after the other, over several turns of the event loop if there are thousands.

        Later requests wait for them. A single undo reverts them all.

        `starts_clock`: a paused clock starts if one of them needs time. On a followed cluster, the window offers a lab.
        `seen`: the answer on them that the user has read.
        """
        requests = tuple(requests)
        if not requests or self.hand_to_lab(WantedRehearsal(requests, asks_first=True)):
            return
        self.about_to_submit.emit(requests, seen)
        undo_step = object()
        self._to_send.extend((request, undo_step, starts_clock) for request in requests)
        if not self._sending.is_busy:
            self._sending.begin(self._send_all())

    def _send_all(self) -> Iterator[None]:
        while self._to_send:
            request, undo_step, starts_clock = self._to_send.popleft()
            answer = self._send(request, undo_step)
            if starts_clock:
                self.follow(answer, self._start_clock)
            yield

    def _start_clock(self, answer: Future[Receipt]) -> None:
        if not why_refused(answer) and answer.result().needs_time and not self.pace.playing:
            self.session.play()

    def ask(self, request: Request, undo_step: object = None, *, starts_clock: bool = False) -> Future[Receipt]:
        """Send a request for a caller that tracks it and reports any refusal itself.

        Raises RuntimeError if the lab is being closed. A single undo reverts consecutive requests with the same object
        as `undo_step`. `starts_clock`: see `submit_all`.
        """
        answer = self._send(request, undo_step)
        self._silent.add(answer)
        if starts_clock:
            self.follow(answer, self._start_clock)
        return answer

    def _send(self, request: Request, undo_step: object) -> Future[Receipt]:
        # Thousands of requests may be sent at once, and share one copy.
        if self._copy_for_requests is None or self._copy_for_requests[0] != self.revision:
            self._copy_for_requests = (self.revision, self.cluster.fork())
        in_lab = RequestInLab(request, self._copy_for_requests[1], self.time_ns)
        submission = Submission(request, request.title(self.cluster), in_lab)
        answer = self.session.submit(request, undo_step)
        self._sent.append((answer, submission))
        self.request_sent.emit()
        answer.add_done_callback(self._timer.wake)
        return answer

    def follow(self, future: Future[Any], slot: Callable[[Future[Any]], None]) -> None:
        """Call the slot in the main thread when the future is done.

        The slot is a bound method of a QObject. It doesn't keep the object alive, and isn't called after the object was
        deleted.
        """
        self._followed.append((future, weakref.WeakMethod(slot)))
        future.add_done_callback(self._timer.wake)

    def hurry(self, _future: Future[Any]) -> None:
        """Call the followers without waiting for the next tick. Any thread may call this."""
        self._timer.hurry()

    def tick(self) -> None:
        """Process the outbox, then the futures."""
        self._drain()
        self.look_at_steps()
        self._report_sent_requests()
        self._call_followers()
        self._choose_interval()

    def _drain(self) -> None:
        frames = self.session.drain()
        if not frames:
            return
        frame = one_frame(frames)
        self.time_ns, self.following = frame.time_ns, self.session.following
        if frame.opening is not None:
            self._replace_world(frame.opening)
        if frame.samples:
            self.latest = frame.samples[-1]
        self.task_log.on_frame(frame)
        if frame.changes:
            self.cluster.apply(frame.changes)
            self.cluster.drain_changes()
            self.revision += 1
        if frame.events or frame.ended_tasks:
            self.incidents.take(self.cluster, frame.events, frame.ended_tasks)
            self.vm_marks.take(frame.events, frame.ended_tasks)
        pace_differs = frame.pace != self.pace
        self.pace = frame.pace
        if frame.timeline is not None:
            self.timeline = frame.timeline
        if frame.opening is not None:
            self.world_replaced.emit(frame.opening)
        if frame.changes:
            self.cluster_changed.emit(frame.changes)
        if frame.events:
            self.events_arrived.emit(frame.events)
        if frame.ended_tasks:
            self.tasks_ended.emit(frame.ended_tasks)
        if pace_differs:
            self.pace_changed.emit(frame.pace)
        if frame.timeline is not None:
            self.timeline_changed.emit(frame.timeline)
        self.frame_arrived.emit(frame)

    def select_speed(self, speed: float) -> None:
        """Set the speed for the user, whose choice wins over that of a job."""
        self.speed_selected.emit()
        self.session.set_speed(speed)

    def pause(self, cause: str) -> None:
        """Pause the clock. The window shows the cause after "Clock paused"."""
        self.expect_pause(cause)
        self.session.pause()

    def expect_pause(self, cause: str) -> None:
        """Note the cause before asking the lab for something that pauses its clock."""
        if self.pace.playing:
            self.pause_cause = cause

    def _replace_world(self, opening: Opening) -> None:
        self.revision += 1
        self.cluster = Cluster(opening.record)
        self.latest = None
        self.commands_of_work = {}  # After an undo, other work gets the same IDs.
        self.task_log = TaskLog(self.cluster, opening.ended, opening.events)
        self.vm_marks = _marks_at(opening)
        self.opening_events = opening.events
        self.opening_ended = opening.ended
        self.earlier_events = opening.earlier
        self.incidents = self._incidents_at(opening)

    def _incidents_at(self, opening: Opening) -> IncidentLog:
        ended = (ended_task.task for ended_task in opening.ended)
        return IncidentLog.at(self.cluster, opening.time_ns, (*opening.earlier, *opening.events), ended)

    def _report_sent_requests(self) -> None:
        for future, submission in self._pop_done(self._sent):
            sentences = why_refused(future)
            is_silent = future in self._silent
            self._silent.discard(future)
            if sentences and is_silent:
                continue
            if sentences:
                self.request_refused.emit(Refusal(submission, sentences))
            else:
                self._keep_commands(future.result(), submission)
                self.request_accepted.emit(msgspec.structs.replace(submission, command=future.result().command))

    def _keep_commands(self, receipt: Receipt, submission: Submission) -> None:
        for work_id in (receipt.task, receipt.operation):
            if work_id is not None:
                self.commands_of_work[work_id] = (submission.in_lab,)

    def _call_followers(self) -> None:
        done = self._pop_done(self._followed)
        for future, reference in done:
            slot = reference()
            owner = getattr(slot, "__self__", None)
            if slot is not None and isinstance(owner, QObject) and shiboken6.isValid(owner):
                _call_reporting_errors(slot, future)
        if done:
            self.answered.emit()

    def _pop_done[T](self, waiting: list[tuple[Future[Any], T]]) -> list[tuple[Future[Any], T]]:
        """Remove and return the futures that are done. Of thousands, the oldest ones are enough for one tick."""
        done: list[tuple[Future[Any], T]] = []
        remaining: list[tuple[Future[Any], T]] = []
        has_more = len(waiting) > _MAX_EXAMINED
        for entry in waiting[:_MAX_EXAMINED]:
            if len(done) < _MAX_REPORTED and entry[0].done():
                done.append(entry)
            else:
                remaining.append(entry)
        waiting[:_MAX_EXAMINED] = remaining
        if len(done) == _MAX_REPORTED or (done and has_more):
            self._timer.wake()
        return done


def _marks_at(opening: Opening) -> VmMarkLog:
    return VmMarkLog((*opening.earlier, *opening.events), (ended.task for ended in opening.ended))


def _call_reporting_errors(slot: Callable[[Future[Any]], None], future: Future[Any]) -> None:
    """Call a slot as Qt does: its error is reported, and doesn't cost the other slots their answers."""
    try:
        slot(future)
    except Exception as error:  # noqa: BLE001  the hook reports it
        sys.excepthook(type(error), error, error.__traceback__)


def why_refused(future: Future[Receipt]) -> tuple[str, ...]:
    """Return sentences on why a request failed, or none if it succeeded."""
    if future.cancelled():
        return (tr("The lab was closed before the request was completed."),)
    error = future.exception()
    if error is not None:
        return (str(error) or type(error).__name__,)
    receipt = future.result()
    if receipt.accepted:
        return ()
    return tuple(str(problem) for problem in blockers(receipt.problems)) or (tr("The lab rejected the request."),)


def one_frame(frames: tuple[Frame, ...]) -> Frame:
    """Return one frame with the net effect of at least one frame, given oldest first."""
    last = frames[-1]
    if len(frames) == 1:
        return last
    timeline = next((frame.timeline for frame in reversed(frames) if frame.timeline is not None), None)
    last_opening = next((index for index in reversed(range(len(frames))) if frames[index].opening is not None), 0)
    # Frames before a world replacement belong to the old world.
    frames = frames[last_opening:]
    return Frame(
        time_ns=last.time_ns,
        pace=last.pace,
        changes=_net_changes(frames),
        events=tuple(event for frame in frames for event in frame.events),
        ended_tasks=tuple(task for frame in frames for task in frame.ended_tasks),
        samples=_thinned([sample for frame in frames for sample in frame.samples]),
        migrations=last.migrations,
        streams=last.streams,
        opening=frames[0].opening,
        timeline=timeline,
    )


def _net_changes(frames: tuple[Frame, ...]) -> Changes:
    net = NetChanges()
    for frame in frames:
        net.add(frame.changes)
    return net.total()


def _thinned(samples: list[MetricsSample]) -> tuple[MetricsSample, ...]:
    """Return at most `SAMPLES_A_FRAME` samples, evenly spaced, including the newest."""
    if len(samples) <= SAMPLES_A_FRAME:
        return tuple(samples)
    step = len(samples) / SAMPLES_A_FRAME
    return tuple(samples[int((number + 1) * step) - 1] for number in range(SAMPLES_A_FRAME))
