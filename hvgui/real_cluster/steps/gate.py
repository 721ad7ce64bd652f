"""The one way by which a step reaches a cluster: allowed by name, freshly checked, recorded first, and sent once."""

from __future__ import annotations

import sys
from collections.abc import Callable, Iterable, Mapping
from concurrent.futures import Future
from functools import partial
from itertools import takewhile
from typing import Any, NamedTuple, TypeVar

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.values.units import one_line
from hvgui.exchange.recording.happenings import Change, SeenChange
from hvgui.exchange.recording.step_records import (
    RealStepKind,
    RealStepState,
    SentStep,
    StepCause,
    StepEnd,
    StepGoal,
    StepRecord,
)
from hvgui.lab.messages.errors import LabError, fail_future, resolve_future
from hvgui.real_cluster.following.follower import Update
from hvgui.real_cluster.following.session import FollowedSession
from hvgui.real_cluster.steps.allowed import change_since, objections, relevant_facts
from hvgui.real_cluster.steps.evidence import NEEDS_FULL_READING, evidence_of
from hvgui.real_cluster.steps.proposal import StepProposal, as_read, proposal_from_state, proposal_to_cancel
from hvgui.real_cluster.steps.senders import StepSender, signed_in_user
from hvgui.real_cluster.steps.settling import OpenStep
from hvgui.real_cluster.steps.step_list import CarriedStep, carried_steps
from hvgui.real_cluster.steps.step_process import OnResult, ScriptEnd, ScriptResult
from hvgui.requests.core.request import Request
from hvgui.requests.migration.live_migration import CancelMigration
from hvgui.requests.vms.snapshots import TakeSnapshot

_T = TypeVar("_T")
MAX_READING_AGE_MS = 20_000
MAX_FORECAST_AGE_MS = 120_000
_CLOCKS_DIFFER_MS = 5_000
_NAMED_CHARACTERS = 60
NOT_ALLOWED = "Changes aren't allowed on this cluster. Select Allow changes first."


class _Basis(NamedTuple):
    """What a proposal was made from."""

    proposal: StepProposal
    read_ms: int
    facts: Mapping[str, object]


class ChangeGate:
    """Create it before its session starts. Public methods may be called from any thread, and their futures may hold a
    LabError with the reason. Only the window creates one, so that commands and programs can't change a cluster."""

    def __init__(self, session: FollowedSession, sender: StepSender) -> None:
        self.user = signed_in_user()
        self.steps: tuple[CarriedStep, ...] = ()
        """All in the recording, the oldest first. It's replaced whenever one changes."""
        self._session, self._sender = session, sender
        self._is_allowed = self._is_closed = False
        self._unanswered: set[Future[Any]] = set()
        self._steps: dict[str, CarriedStep] = {}
        self._open: dict[str, OpenStep] = {}
        self._has_earlier_steps = False
        self._preparing: list[tuple[int, Callable[[], None], Future[StepProposal]]] = []
        self._newest: Future[StepProposal] | None = None
        self._unsent: _Basis | None = None
        """Only the newest proposal can be sent."""
        self._asked_fully_for: set[tuple[str, int]] = set()
        session.on_update, session.on_end = self._take, self._close

    @property
    def is_allowed(self) -> bool:
        """Return whether the user has allowed changes. That ends with the session."""
        return self._is_allowed and not self._is_closed

    def allow(self, typed_name: str) -> bool:
        """Allow changes if this is the cluster's name, and return whether it is."""
        status = self._session.following
        is_name = status.is_connected and typed_name.strip().casefold() == status.cluster.casefold()
        self._is_allowed = self._is_allowed or is_name
        return is_name

    def forbid(self) -> None:
        """Make the cluster read only again. Steps in progress go on."""
        self._is_allowed = False

    def prepare(self, request: Request, values: Mapping[str, str] | None = None) -> Future[StepProposal]:
        """Return a proposal from the next reading. `values` answer the step's questions. Nothing is sent."""
        answer: Future[StepProposal] = Future()
        return self._post(answer, partial(self._prepare, request, dict(values or {}), answer))

    def send(self, proposal: StepProposal) -> Future[str]:
        """Send a confirmed proposal, unless something has changed since its forecast. Returns the step's ID."""
        answer: Future[str] = Future()

        def send_unless_canceled() -> None:
            if answer.set_running_or_notify_cancel():
                resolve_future(answer, self._send(proposal))

        return self._post(answer, send_unless_canceled)

    def _post(self, answer: Future[_T], work: Callable[[], None]) -> Future[_T]:
        self._unanswered.add(answer)
        answer.add_done_callback(self._unanswered.discard)
        if self._is_closed:
            answer.cancel()
        else:
            self._session.post(partial(_failing_with, answer, work))
        return answer

    def _close(self) -> None:
        self._is_closed = True
        for answer in list(self._unanswered):
            answer.cancel()
        self._sender.close()

    # Before

    def _present(self, request: Request) -> tuple[Update, Cluster]:
        """Return the last reading, or raise LabError with the first reason why the request can't be sent now."""
        if not self._is_allowed:
            raise LabError(NOT_ALLOWED)
        status, last = self._session.following, self._session.follower.last
        if status.recording is None or status.why_not_recording:
            raise LabError(f"Nothing is sent while it can't be recorded. {status.why_not_recording}".rstrip())
        if not self._has_earlier_steps:
            raise LabError("Nothing is sent while the earlier steps can't be read from the recording.")
        if last is None or not status.is_connected or self._age_ms(last.reading.time_ms) > MAX_READING_AGE_MS:
            raise LabError(f"Nothing is sent while {status.cluster} doesn't answer. Wait until it's back.")
        cluster = Cluster(last.record)
        if problems := objections(request, cluster):
            raise LabError(str(problems[0]))
        return last, cluster

    def _age_ms(self, time_ms: int) -> int:
        if self._session.has_clock_just_jumped:
            return sys.maxsize
        return abs(self._session.now_ms() - time_ms)

    def _prepare(self, request: Request, values: Mapping[str, str], answer: Future[StepProposal]) -> None:
        self._unsent, self._newest = None, answer
        last, cluster = self._present(request)
        if self._session.is_in_past:
            raise LabError("Nothing is sent while the past is shown. Select Now first.")
        if isinstance(request, TakeSnapshot) and not request.name.strip():
            # A reading finds the checkpoint by its name.
            moment = self._session.follower.clock.moment(self._session.now_ms())
            vm_name = cluster.vms[request.vm].name[:_NAMED_CHARACTERS]
            request = replace(request, name=f"{one_line(vm_name)} - {moment:%Y-%m-%d %H:%M:%S}")
        if isinstance(request, CancelMigration):
            self._offer(proposal_to_cancel(request, cluster), last, relevant_facts(request, cluster), answer)
        else:
            self._preparing.append((self._session.now_ms(), partial(self._forecast, request, values, answer), answer))

    def _forecast(self, request: Request, values: Mapping[str, str], answer: Future[StepProposal]) -> None:
        last, cluster = self._present(request)
        facts = relevant_facts(request, cluster)
        made = self._session.calculate_on_present(partial(proposal_from_state, request=request, values=values))

        def offer() -> None:
            if made.cancelled():
                answer.cancel()
            else:
                _failing_with(answer, lambda: self._offer(as_read(made.result(), cluster), last, facts, answer))

        made.add_done_callback(lambda _: self._session.post(offer))

    def _offer(
        self, proposal: StepProposal, last: Update, facts: Mapping[str, object], answer: Future[StepProposal]
    ) -> None:
        self._require_free(proposal.goal, last)
        if answer is self._newest and not answer.cancelled():
            self._unsent = _Basis(proposal, last.reading.time_ms, facts)
        resolve_future(answer, proposal)

    def _require_free(self, goal: StepGoal, last: Update) -> None:
        name = next((vm.name for vm in last.reading.vms if vm.id == goal.vm), goal.name)
        for other in self._open.values():
            if _conflict(goal, name, other.sent.goal):
                earlier = f"{other.sent.title}. {self._steps[other.sent.id].result}"
                raise LabError(f"Nothing was sent, because an earlier step isn't settled yet: {earlier}")

    # Sending

    def _send(self, proposal: StepProposal) -> str:
        basis = self._unsent
        if basis is None or basis.proposal is not proposal:
            raise LabError("Nothing was sent, because this step has been sent or replaced. Prepare it again.")
        self._unsent = None
        last, cluster = self._present(proposal.request)
        if self._age_ms(basis.read_ms) > MAX_FORECAST_AGE_MS:
            raise LabError("Nothing was sent, because the forecast is more than two minutes old. Check again.")
        if change := change_since(basis.facts, proposal.request, cluster):
            raise LabError(f"Nothing was sent, because {change} since the forecast. Check again.")
        self._require_free(proposal.goal, last)
        step, goal, now_ms = proposal.step, proposal.goal, self._session.now_ms()
        sent = SentStep(now_ms, proposal.id, step.title, self.user, goal, proposal.commands, step.forecast.seconds)
        if why_not := self._record(sent):
            # The recorder keeps trying, so the step may get there later.
            self._record(StepEnd(now_ms, sent.id, StepCause.NOT_SENT, why_not))
            raise LabError(f"Nothing was sent, because it can't be recorded. {why_not}")
        self._sender.send(proposal, last.record, self._opened(sent))
        return sent.id

    def _record(self, record: StepRecord) -> str:
        """Return why the record isn't on the disk, or nothing."""
        sent = record if isinstance(record, SentStep) else self._steps[record.id].sent
        self._steps[record.id] = CarriedStep(sent, record if isinstance(record, StepEnd) else None)
        self.steps = tuple(self._steps.values())
        return self._session.record_step(record)

    # After

    def _opened(self, sent: SentStep) -> OnResult:
        """Note a step as open, and return what takes the result of its script."""
        step = self._open[sent.id] = OpenStep(sent)
        return lambda result: self._session.post(partial(self._hear, step, result))

    def _hear(self, step: OpenStep, result: ScriptResult) -> None:
        step.result, step.quiet_from_ms = result, self._session.now_ms()
        if result.end is ScriptEnd.REFUSED:
            self._end(step, StepCause.NOT_SENT)
            if step.sent.goal.kind in NEEDS_FULL_READING:
                self._session.read_fully()  # Its checks may have found other settings than the last one has.
        elif result.end is ScriptEnd.LOST:
            self._end(step, StepCause.POWERSHELL_ENDED)
        elif step.sent.goal.kind in NEEDS_FULL_READING:
            self._steps[step.sent.id] = replace(self._steps[step.sent.id], reported=result)
            self.steps = tuple(self._steps.values())

    def _end(self, step: OpenStep, cause: StepCause) -> None:
        known, result = self._steps[step.sent.id].end, step.result or ScriptResult(ScriptEnd.LOST)
        if known is None or known.cause.state is not cause.state:
            time_ms = max(self._session.now_ms(), step.sent.time_ms if known is None else known.time_ms)
            error = f"{result.error} {step.job_error}".strip()
            self._record(StepEnd(time_ms, step.sent.id, cause, error, result.output))
        if not self._steps[step.sent.id].is_open:
            del self._open[step.sent.id]

    def _take(self, update: Update) -> None:
        if not self._has_earlier_steps:
            self._continue(self._session.recorded_steps())
        follower, read_ms = self._session.follower, update.reading.time_ms
        for step in list(self._open.values()):
            self._note_circumstances(step, update)
            evidence = evidence_of(step.sent.goal, update.reading, follower.configuration)
            if (cause := step.cause_after(evidence, read_ms, follower.read_fully_ms)) is not None:
                self._end(step, cause)
            elif step.needs_full_reading(read_ms, follower.read_fully_ms):
                self._read_fully_once(step, follower.read_fully_ms)
        preparing, self._preparing = self._preparing, []
        for asked_ms, forecast, answer in preparing:
            if read_ms < asked_ms:
                self._preparing.append((asked_ms, forecast, answer))
            elif not answer.cancelled():
                _failing_with(answer, forecast)

    def _note_circumstances(self, step: OpenStep, update: Update) -> None:
        sent, vm = step.sent, step.sent.goal.vm
        if not vm:
            return
        changes = (seen for seen in update.happenings if isinstance(seen, SeenChange))
        step.has_vm_failed |= any(seen.vm == vm and seen.change is Change.VM_FAILED for seen in changes)
        for job in update.reading.jobs:
            if job.vm == vm and job.error and job.started_ms >= sent.time_ms - _CLOCKS_DIFFER_MS:
                step.job_error = job.error
        # Only a cancellation is sent while another step of its VM is open.
        later = takewhile(lambda other: other.sent is not sent, reversed(self.steps))
        step.is_canceled = sent.goal.kind is RealStepKind.MIGRATE and any(
            other.sent.goal.vm == vm and other.state is not RealStepState.FAILED for other in later
        )

    def _read_fully_once(self, step: OpenStep, after_ms: int) -> None:
        if (step.sent.id, after_ms) not in self._asked_fully_for:
            self._asked_fully_for.add((step.sent.id, after_ms))
            self._session.read_fully(is_urgent=True)

    def _continue(self, records: Iterable[StepRecord]) -> None:
        """Steps that an earlier hvgui has left open are only settled, and never sent again."""
        self._steps, self._has_earlier_steps = carried_steps(records), True
        self.steps = tuple(self._steps.values())
        for step in self.steps:
            if step.is_open:
                self._sender.find(step.sent.id, self._opened(step.sent))
                self._end(self._open[step.sent.id], StepCause.HVGUI_ENDED)


def _conflict(new: StepGoal, vm_name: str, other: StepGoal) -> bool:
    """Return whether two steps are about the same object. A drain is about all VMs of its node."""
    if new.kind is RealStepKind.CANCEL_MIGRATION:
        return other.kind is RealStepKind.CANCEL_MIGRATION and other.vm == new.vm
    of_nodes = {new.kind, other.kind} & {RealStepKind.DRAIN, RealStepKind.RESUME}
    if of_nodes:
        return new.kind is other.kind is RealStepKind.DRAIN or not new.nodes.isdisjoint(other.nodes)
    return new.vm == other.vm if other.vm else vm_name.casefold() == other.name.casefold()


def _failing_with(answer: Future[_T], work: Callable[[], None]) -> None:
    try:
        work()
    except Exception as error:  # noqa: BLE001 - whatever it is, it belongs to whoever asked
        fail_future(answer, error)
