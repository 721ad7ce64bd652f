"""Rehearsals: a scenario's requests are made at their times, and their results recorded."""

import time
from collections.abc import Callable
from pathlib import Path

import msgspec

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.events import Event, Level
from hvgui.cluster.records.storage import Lun
from hvgui.cluster.records.tasks import Task
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.what_if import Interruptions
from hvgui.cluster.values.ids import TaskId
from hvgui.cluster.values.units import format_clock, in_seconds
from hvgui.engine import run
from hvgui.engine.metrics import metrics_sample
from hvgui.engine.new_world import new_world
from hvgui.engine.state.world import Recorder, World
from hvgui.exchange.files.cluster_privacy import privacy_of_cluster
from hvgui.lab.batch.request_outcome import (
    DONE,
    REFUSED,
    RequestOutcome,
    SubmittedRequest,
    affected_vms,
    outcome_of,
    problems_text,
    task_status_text,
    update_from_operation,
    with_current_names,
)
from hvgui.lab.file.autosave import Autosave
from hvgui.lab.file.lab_file import LabFile
from hvgui.lab.file.metric_chunks import FINE_SECONDS, is_due
from hvgui.lab.forecasts.trial.consequences import InterruptionWatch
from hvgui.lab.messages.errors import LabError
from hvgui.lab.scenarios.requests import (
    TimedRequest,
    request_at_this_moment,
    vm_of,
    why_without_target,
    with_present_ids,
    with_present_values,
)
from hvgui.lab.scenarios.scenario import End, Scenario
from hvgui.requests.cancel import CancelRequest
from hvgui.requests.core.problems import blockers
from hvgui.requests.core.request import Request
from hvgui.requests.findings.unknowns import not_checked

PIECE_SECONDS = 0.1
"""How much work is done in one slice when a rehearsal is saved."""


class Rehearsal(msgspec.Struct, frozen=True, eq=False):
    """The results of a rehearsal."""

    title: str
    seed: int
    requests: tuple[RequestOutcome, ...]
    """In the order in which they were made."""
    incidents: tuple[Event, ...]
    """Events of level WARNING and above."""
    ended_at_seconds: float
    world: World
    """The state at the end."""
    interruptions: Interruptions = Interruptions(0, 0.0, ())
    """Interruptions of the VMs that were running at the start."""
    without_network_count: int = 0
    """How many VMs had no network at some time."""


Watcher = Callable[[int, int], None]
"""Called about once per simulated second with the clock (ns) and the number of requests that have ended."""


def rehearse(scenario: Scenario, watcher: Watcher | None = None, *, lab: Path | None = None) -> Rehearsal:
    """Run a scenario to its end. The result is always the same.

    With `lab`, the whole run is saved to a new lab file at that path: initial state, requests, events, performance data
    and final state. Raises LabError if the file can't be written.
    """
    autosave = Autosave(None, None, time.monotonic)
    if lab is not None:
        privacy = privacy_of_cluster(Cluster(scenario.record))
        file = LabFile.create(lab, name=scenario.title, seed=scenario.seed, privacy=privacy)
        autosave = Autosave(file, None, time.monotonic, goes_on_in_memory=False)
    runner = _RehearsalRun(scenario, watcher, autosave)
    try:
        return _run(runner, scenario)
    finally:
        autosave.close(None)


def _run(runner: _RehearsalRun, scenario: Scenario) -> Rehearsal:
    runner.save()
    for timed in scenario.requests:
        runner.wait_until(timed.at_ns)
        runner.ask(timed)
    runner.wait_for_end()
    runner.save()
    return runner.finished()


_BALANCING_CODES = frozenset({"tip-carried-out", "tip-withdrawn", "vm-balanced"})
"""Automatic actions of load balancing. No request causes them, so they appear in no other row."""


_PROGRESS_SECONDS = 3_600
"""The longest time on the lab's clock between two reports of progress."""


class _RehearsalRecorder(Recorder):
    """Keeps the events that are reported at the end. A long rehearsal has millions of others."""

    def __init__(
        self,
        watcher: Callable[[World], None],
        may_skip_seconds: Callable[[], bool],
        autosave: Autosave,
        interruptions: InterruptionWatch,
    ) -> None:
        super().__init__()
        self._may_skip_seconds = may_skip_seconds
        self._watcher = watcher
        self._autosave = autosave
        self._interruptions = interruptions
        self.waiting: dict[TaskId, SubmittedRequest] = {}
        self.ended: dict[TaskId, Task] = {}

    def event(self, event: Event) -> None:
        self._autosave.event(event)
        self._interruptions.note(event)
        if event.level >= Level.WARNING or event.code in _BALANCING_CODES:
            super().event(event)

    def task_ended(self, task: Task) -> None:
        submitted = self.waiting.pop(task.id, None)
        if submitted is not None:
            submitted.task = task
        else:
            self.ended[task.id] = task

    @property
    def every_seconds(self) -> int:
        if not self._may_skip_seconds():
            return 1
        return FINE_SECONDS if self._autosave.keeps else _PROGRESS_SECONDS

    def tick(self, world: World) -> None:
        if self._autosave.keeps and is_due(world.now_ns):
            self._autosave.sample(metrics_sample(world))
        self._watcher(world)


class _RehearsalRun:
    """A rehearsal in progress."""

    def __init__(self, scenario: Scenario, watcher: Watcher | None, autosave: Autosave) -> None:
        self._autosave = autosave
        self._is_saved = autosave.keeps
        self._scenario = scenario
        self._watcher = watcher
        self._world = new_world(scenario.record, scenario.seed)
        self._interruptions = InterruptionWatch(self._world.cluster.record())
        self._sink = _RehearsalRecorder(self._tick, self._may_skip_seconds, autosave, self._interruptions)
        self._submitted: list[SubmittedRequest] = []
        self._with_operations: list[SubmittedRequest] = []
        """Requests whose work continues without a task."""
        self._undo_step: tuple[int, type] | None = None
        """The time and kind of the last request. The same request for many VMs is undone as a whole, like a click."""
        self._has_made_all_requests = False
        self._is_stuck = False
        """Nothing is in progress and no more requests will be made, so queued requests would wait forever."""

    def wait_until(self, moment_ns: int) -> None:
        """Let time pass up to a moment."""
        if moment_ns > self._world.now_ns:
            self._advance(moment_ns, None)

    def ask(self, timed: TimedRequest) -> None:
        """Make one request at the present moment."""
        self._settle()
        cluster = self._world.cluster
        timed, missing = with_present_ids(timed, cluster)
        if missing is None:
            timed = with_present_values(timed, cluster)
        submitted = with_current_names(timed, cluster)
        self._submitted.append(submitted)
        if missing is not None:
            if isinstance(missing, Lun):
                submitted.node = missing.name
            elif isinstance(missing, VirtualMachine) and missing.id == vm_of(timed.request):
                submitted.vm = missing.name
            submitted.message = f"{missing.name} wasn't found in this cluster."
        elif (request := request_at_this_moment(timed.request, cluster)) is None:
            submitted.message = why_without_target(timed, cluster)
        elif unknown := request.why_not_simulated(cluster):
            submitted.warnings = (str(unknown),)
            return  # It stays unfinished.
        elif refusals := blockers(request.check(cluster)):
            submitted.message = problems_text(refusals)
        else:
            self._apply(request, submitted)
            return
        submitted.result = REFUSED

    def _apply(self, request: Request, submitted: SubmittedRequest) -> None:
        """Make a request that its checks accept, and begin to wait for its task or operation."""
        title = request.title(self._world.cluster)
        submitted.request = request
        submitted.not_checked = not_checked(self._world.cluster, (request,))
        submitted.concerned = affected_vms(self._world.cluster, request)
        step = (self._world.now_ns, type(request))
        joins = step == self._undo_step
        self._undo_step = step
        before = self._autosave.fork_for_undo(self._world, joins=joins)
        outcome = run.apply(self._world, request, self._sink)
        self._autosave.command(self._world.now_ns, request, title, joins=joins, before=before)
        self._settle()

        submitted.warnings = tuple(str(problem) for problem in outcome.problems)
        if outcome.operation is not None:
            submitted.operation = outcome.operation
            self._with_operations.append(submitted)
            self._update_operations()
        elif outcome.task is None or isinstance(request, CancelRequest):
            submitted.result = DONE
            submitted.ended_ns = self._world.now_ns
        else:
            submitted.task_id = outcome.task
            submitted.task = self._sink.ended.pop(outcome.task, None)
            if submitted.task is None:
                self._sink.waiting[outcome.task] = submitted

    def save(self) -> None:
        """Save the rehearsal as a lab. Raises LabError."""
        self._settle()
        if self._is_saved:
            self._autosave.save_state(self._world)
            self._check_saved()

    def _check_saved(self) -> None:
        if self._autosave.why_lost:
            raise LabError(
                f"Can't write {self._autosave.path} because {self._autosave.why_lost}. The rehearsal stopped at "
                f"{format_clock(self._world.now_ns)} of the lab's clock."
            )

    def _settle(self) -> None:
        """Finish everything at the present moment before a request, so that the lab can be replayed exactly."""
        run.advance_to(self._world, self._world.now_ns, self._sink)

    def wait_for_end(self) -> None:
        """Let time pass up to the end of the scenario."""
        end_conditions: dict[End, Callable[[], bool] | None] = {
            End.REQUESTS: lambda: not self._unfinished_count or self._is_stuck,
            End.IDLE: lambda: (not self._unfinished_count and run.is_quiet(self._world)) or self._is_stuck,
            End.TIME: None,
        }
        is_over = end_conditions[self._scenario.end]
        self._has_made_all_requests = True
        if is_over is None or not is_over():
            self._advance(self._scenario.end_ns, is_over)

    @property
    def _unfinished_count(self) -> int:
        """Return how many requests haven't finished."""
        return len(self._sink.waiting) + len(self._with_operations)

    def _update_operations(self) -> None:
        """Record the requests that have finished at this moment."""
        if self._with_operations:
            self._with_operations = [submitted for submitted in self._with_operations if not self._has_ended(submitted)]

    def _has_ended(self, submitted: SubmittedRequest) -> bool:
        cluster = self._world.cluster
        if any(operation.id == submitted.operation for operation in cluster.operations.running):
            return False
        return update_from_operation(submitted, cluster)

    def _advance(self, until_ns: int, is_over: Callable[[], bool] | None) -> None:
        """Let time pass. If the rehearsal is saved, its state is saved from time to time, so that undo is fast."""

        def has_ended() -> bool:
            self._update_operations()
            return is_over is not None and is_over()

        if not self._is_saved:
            # Without a condition to check, the simulation can jump over quiet seconds.
            condition = has_ended if self._with_operations or is_over else None
            run.advance_to(self._world, until_ns, self._sink, condition)
            return
        self._autosave.keep_moment(self._world)
        is_finished = False
        while not is_finished:
            began = time.thread_time()

            def should_stop(began: float = began) -> bool:
                nonlocal is_finished
                is_finished = has_ended()
                return is_finished or time.thread_time() - began >= PIECE_SECONDS

            is_finished = run.advance_to(self._world, until_ns, self._sink, should_stop) or is_finished
            self._settle()
            self._autosave.worked(time.thread_time() - began)
            self._autosave.keep_up(self._world, is_idle=False)
            self._check_saved()

    def finished(self) -> Rehearsal:
        """Return the results. Requests that haven't finished have their present state."""
        for submitted in self._with_operations:
            update_from_operation(submitted, self._world.cluster)
        for submitted in self._sink.waiting.values():
            task = None if submitted.task_id is None else self._world.cluster.tasks.get(submitted.task_id)
            if task is not None:
                submitted.message = task_status_text(self._world.cluster, task)
        return Rehearsal(
            title=self._scenario.title,
            seed=self._scenario.seed,
            requests=tuple(
                outcome_of(submitted, self._world.cluster, self._sink.ended.values()) for submitted in self._submitted
            ),
            incidents=tuple(self._sink.events),
            ended_at_seconds=in_seconds(self._world.now_ns),
            world=self._world,
            interruptions=self._interruptions.found(self._world),
            without_network_count=len(self._interruptions.without_network),
        )

    def _may_skip_seconds(self) -> bool:
        """Return whether the simulation may jump over seconds: no downtime is being counted, and no end awaited."""
        awaits_end = self._with_operations or (self._has_made_all_requests and self._scenario.end is not End.TIME)
        return not awaits_end and self._interruptions.is_idle(self._world)

    def _tick(self, world: World) -> None:
        self._interruptions.look(world)
        self._is_stuck = self._has_made_all_requests and run.next_notable_ns(world) is None
        if self._watcher is not None:
            self._watcher(world.now_ns, len(self._submitted) - self._unfinished_count)
