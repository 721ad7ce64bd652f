"""Runs a plan in rounds, and checks before each that the cluster is as the plan expects it.

Automatic balancing has priority: the plan skips the moves that it has made obsolete, and continues.
"""

from collections.abc import Iterable
from typing import TYPE_CHECKING

from PySide6.QtCore import Signal

from hvgui.cluster.results.assessment import Assessment
from hvgui.cluster.results.balance_plan import PlannedMove
from hvgui.cluster.results.harm import Harm
from hvgui.cluster.results.time_range import TimeRange
from hvgui.cluster.rules.balancers import MOVED_BY_CLUSTER, MOVED_FOR_TIP
from hvgui.cluster.rules.measurements.time_ranges import range_of_moves
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import nanoseconds
from hvgui.gui.features.balancing.balance.draft import BalanceDraft
from hvgui.gui.features.balancing.balance.expected_cluster import ExpectedCluster, summary_of
from hvgui.gui.features.balancing.balance.skipping import RoundSkipper
from hvgui.gui.jobs.job import Job
from hvgui.gui.jobs.part import JobPart
from hvgui.gui.jobs.phase import JobPhase, phase_of_whole
from hvgui.gui.model.bridge import WantedRehearsal
from hvgui.gui.model.job_clock import job_clock_of
from hvgui.gui.style.translate import tr
from hvgui.lab.forecasts.nodes.balancing import request_for_move
from hvgui.lab.forecasts.preview import PreviewQuestion
from hvgui.lab.messages.errors import READ_ONLY
from hvgui.requests.core.problems import blockers
from hvgui.requests.core.request import node_name
from hvgui.requests.failover_rules.order import hosts_anti_affined

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge
    from hvgui.lab.messages.frames import Frame

_BALANCING_EVENTS = (MOVED_BY_CLUSTER, MOVED_FOR_TIP)


class BalanceJob(Job[BalanceDraft]):
    """Runs a balancing plan. Each move is a part, and those of later rounds stay `SENT` until their turn."""

    empty_draft = BalanceDraft(is_checking=True)
    send_text = "&Balance"
    cancel_text = "&Cancel migration"
    again_text = "&Plan again"

    halted = Signal()
    """Emitted when the job has ended, or has begun to wait for the user."""

    def __init__(self, bridge: Bridge) -> None:
        super().__init__(bridge)
        self.pauses_after_round = False
        self._clear()
        self._skipper = RoundSkipper(self)
        self.phase_changed.connect(self._on_phase_changed)

    def _clear(self) -> None:
        self.round = 0
        """The last round that was begun."""
        self.is_waiting = False
        """Whether the next round waits for `go_on`."""
        self.change = ""
        """What has changed in the cluster, if it waits for that reason."""
        self.hindrance = ""
        """Why the next round couldn't begin."""
        self.balanced: set[VmId] = set()
        """The VMs that automatic balancing has moved meanwhile."""
        self.skipped: set[JobPart] = set()
        self._expected: ExpectedCluster | None = None

    @property
    def verb(self) -> str:
        return super().verb if self.draft.tip is None else tr("&Implement")

    @property
    def chip_title(self) -> str:
        return tr("Balance")

    @property
    def time_range(self) -> TimeRange | None:
        if self.phase is not JobPhase.DRAFTING:
            return None
        return self.forecast_range

    @property
    def forecast_moves(self) -> tuple[PlannedMove, ...]:
        """The moves of the draft. That of a recommendation gets its times from the forecast."""
        preview = self.forecast.preview
        if self.draft.tip is None or preview is None:
            return self.draft.moves
        tasks = {task.vm: task for task in preview.tasks}
        return tuple(move.as_tried(tasks[move.vm]) if move.vm in tasks else move for move in self.draft.moves)

    @property
    def forecast_seconds(self) -> float:
        """How long all rounds should take."""
        if self.draft.plan is not None:
            return self.draft.plan.seconds
        return sum(move.seconds for move in self.forecast_moves)

    @property
    def forecast_range(self) -> TimeRange | None:
        """The range of `forecast_seconds`, in any phase."""
        return range_of_moves(self.cluster, self.forecast_moves, self.forecast_seconds)

    @property
    def drawn_range(self) -> TimeRange | None:
        return self.time_range

    def question(self) -> PreviewQuestion | None:
        """A plan comes with its forecast, but a recommendation only has an estimate."""
        if self.phase is not JobPhase.DRAFTING or self.draft.tip is None or not self.draft.requests:
            return None
        return PreviewQuestion(self.draft.requests, metrics=(), min_seconds=0.0, seconds_after=0.0)

    def forecast_harm(self) -> Harm | None:
        if self.draft.tip is None and self.draft.plan is not None:
            return self.draft.plan.harm
        return super().forecast_harm()

    def forecast_consequences(self) -> Assessment:
        if self.draft.tip is None and self.draft.plan is not None:
            return self.draft.plan.assessment
        return super().forecast_consequences()

    def parts_of_round(self, number: int) -> list[tuple[PlannedMove, JobPart]]:
        """Return the moves of a round with their parts."""
        return [(move, part) for move, part in zip(self.draft.moves, self.parts, strict=False) if move.round == number]

    @property
    def _later_parts(self) -> list[JobPart]:
        later = (part for move, part in zip(self.draft.moves, self.parts, strict=False) if move.round > self.round)
        return [part for part in later if part.phase.is_active]

    # Sending

    def why_not_send(self) -> str:
        if self.backend.is_simulated and self.bridge.session.is_read_only:
            return str(READ_ONLY)
        return super().why_not_send()

    def rehearsal(self) -> WantedRehearsal:
        rounds = range(1, self.draft.rounds + 1)
        stages = (tuple(request_for_move(move) for move in self.draft.moves if move.round == n) for n in rounds)
        return WantedRehearsal(stages=tuple(stages))

    def begin(self, draft: BalanceDraft) -> None:
        self.round = 1
        self._expected = ExpectedCluster(self.cluster)
        super().begin(draft)

    def due_parts(self) -> list[JobPart]:
        return [part for _, part in self.parts_of_round(self.round)]

    def go_on(self) -> None:
        """Begin the round that waits. The cluster is accepted as it is now."""
        if self.is_waiting and not self.why_frozen():
            self.is_waiting = False
            self.change = ""
            self._expected = ExpectedCluster(self.cluster)
            self._begin_next_round()
            self.bridge.session.play()
            self.update()

    # From one round to the next

    def follow(self, frame: Frame) -> None:
        for event in frame.events:
            if event.code in _BALANCING_EVENTS and event.vm is not None and self.draft.tip is None:
                self.balanced.add(event.vm)

    def update(self) -> None:
        if self.phase.is_active and not self.why_frozen():
            self.backend.update_parts()
            # A round whose moves are all skipped is over at once.
            while not self.is_waiting and self._later_parts and not self._is_round_active():
                self._end_round()
        super().update()

    def _is_round_active(self) -> bool:
        return any(part.phase.is_active for _, part in self.parts_of_round(self.round))

    def _end_round(self) -> None:
        expected = self._expected or ExpectedCluster(self.cluster)
        for move, part in self.parts_of_round(self.round):
            if part.phase is JobPhase.DONE:
                expected.note_move(move.vm, move.target)
            elif part.refusal and part not in self.skipped:
                # Automatic balancing may have been first between the check of a move and its request.
                self._skip_if_overtaken(move, part)
        if any(part.phase is not JobPhase.DONE and part not in self.skipped for part in self.due_parts()):
            self._drop_later_rounds()  # They may depend on the move that has failed.
            return
        self.change = summary_of(expected.differences(self.cluster, self.balanced))
        if self.change or self.pauses_after_round:
            self.is_waiting = True
            self.halted.emit()
        else:
            self._begin_next_round()

    def _begin_next_round(self) -> None:
        next_round = self.parts_of_round(self.round + 1)
        for move, part in next_round:
            self._skip_if_overtaken(move, part)
        for move, part in next_round:
            problems = blockers(request_for_move(move).check(self.cluster))
            if problems and part not in self.skipped:
                self.hindrance = tr("Can't start round {round}: {why}", round=move.round, why=str(problems[0]))
                self._drop_later_rounds()
                return
        self.round += 1
        self.backend.send_due_parts()

    def _skip_if_overtaken(self, move: PlannedMove, part: JobPart) -> None:
        if why := self._why_overtaken(move, part.vm_name):
            self.skipped.add(part)
            part.give_up(JobPhase.CANCELED, why)

    def _why_overtaken(self, move: PlannedMove, vm_name: str) -> str:
        """Return why others have made a move obsolete, or an empty string."""
        vm = self.cluster.vms.get(move.vm)
        if move.vm in self.balanced:
            return tr("Load balancing has moved {vm}.", vm=vm_name)
        if vm is not None and vm.owner != move.source:
            return tr("{vm} is on {node} now.", vm=vm_name, node=node_name(self.cluster, vm.owner))
        if vm is None or not self.balanced:
            return ""
        if problems := blockers(request_for_move(move).check(self.cluster)):
            return problems[0].message
        if hosts_anti_affined(self.cluster, vm, move.target):
            node = node_name(self.cluster, move.target)
            return tr("{node} now hosts a virtual machine with the same anti-affinity class.", node=node)
        return ""

    def _drop_later_rounds(self) -> None:
        self.is_waiting = False
        for part in self._later_parts:
            part.give_up(JobPhase.CANCELED, "")

    def phase_of_parts(self) -> JobPhase:
        phase = phase_of_whole(JobPhase.DONE if part in self.skipped else part.phase for part in self.parts)
        if self.hindrance and phase.is_over:
            return JobPhase.FAILED
        return phase

    def _on_phase_changed(self) -> None:
        if self.phase is JobPhase.DRAFTING:
            self._clear()
        elif self.phase.is_over:
            self.halted.emit()

    # Canceling

    def why_not_cancel(self, parts: Iterable[JobPart]) -> str:
        return self.why_frozen() if self._later_parts else super().why_not_cancel(parts)

    def cancel(self, parts: Iterable[JobPart]) -> None:
        if not self.why_frozen():
            self._drop_later_rounds()
            super().cancel(parts)
            self.update()

    # Time

    def known_round_end_ns(self) -> int | None:
        """Return when the present round will end according to the lab's own forecast, if that is known."""
        tasks = [part.task for part in self.due_parts() if part.phase.is_active]
        return job_clock_of(self.bridge).end_ns(task.id for task in tasks if task is not None)

    def round_end_ns(self) -> int:
        """Return when the present round should end. That may have passed if it takes longer than forecast."""
        end_ns = self.known_round_end_ns()
        if end_ns is not None:
            return end_ns
        running = [(move, part.task) for move, part in self.parts_of_round(self.round) if part.phase.is_active]
        end_ns = self.bridge.time_ns
        for move, task in running:
            asked_ns = self.bridge.time_ns if task is None else task.asked_ns
            end_ns = max(end_ns, asked_ns + nanoseconds(move.seconds))
        return end_ns

    def round_starts_ns(self) -> dict[int, int]:
        """Return when each round that is still to come should begin. The last entry is the end of the plan."""
        longest_seconds: dict[int, float] = {}
        for move in self.draft.moves:
            longest_seconds[move.round] = max(move.seconds, longest_seconds.get(move.round, 0.0))
        starts_ns = {self.round + 1: self.round_end_ns()}
        for number in range(self.round + 1, self.draft.rounds + 1):
            starts_ns[number + 1] = starts_ns[number] + nanoseconds(longest_seconds.get(number, 0.0))
        return starts_ns

    def expected_end_ns(self) -> int | None:
        if self.is_waiting:
            return None
        if self.pauses_after_round or not self._later_parts:
            return self.round_end_ns()
        return max(self.round_starts_ns().values())

    def skip_ahead(self) -> None:
        self._skipper.begin()
