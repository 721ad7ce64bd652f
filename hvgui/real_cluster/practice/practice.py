"""The practice cluster: a simulation that is read in real time, like a real cluster."""

import logging
import queue
import threading
import time
from collections.abc import Callable
from concurrent.futures import Future

from hvgui.cluster.cluster import Cluster
from hvgui.engine.run import Outcome
from hvgui.exchange.recording.source import ConnectionTrouble, ReadingOrigin, SourceMessage, TroubleKind
from hvgui.exchange.recording.steady_clock import SteadyClock, computer_offset_minutes, jump_of
from hvgui.lab.messages.errors import fail_future, resolve_future
from hvgui.real_cluster.practice.definition import PRACTICE_NAME, PRACTICE_SEED, practice_record
from hvgui.real_cluster.practice.imperfect import IMPERFECT_NAME, imperfect_record
from hvgui.real_cluster.practice.played_restarts import PlayedRestarts
from hvgui.real_cluster.practice.scripted_activity import ImperfectProgram, PracticeProgram
from hvgui.real_cluster.practice.simulated_cluster import SimulatedCluster
from hvgui.requests.core.request import Request

__all__ = ["PracticeSource", "SimulatedCluster", "practice_record"]

READING_SECONDS = 2.0
MOVING_READING_SECONDS = 1.0
FULL_READING_MS = 15 * 60_000
_CAUGHT_UP_SECONDS = 900.0
"""After the computer has slept, the simulation catches up on so much time, and skips the rest."""
_log = logging.getLogger(__name__)


class PracticeSource:
    """A `ReadingSource` that simulates the practice cluster on a thread of its own."""

    def __init__(self, clock_ms: Callable[[], int] | None = None, *, is_imperfect: bool = False) -> None:
        self.are_colleagues_quiet = False
        self._is_imperfect = is_imperfect
        # The simulation catches up with a smaller jump, so its durations stay true.
        self._clock_ms = clock_ms or SteadyClock(tolerance_ms=round(1000 * _CAUGHT_UP_SECONDS))
        name = IMPERFECT_NAME if is_imperfect else PRACTICE_NAME
        self._origin = ReadingOrigin(name, True, computer_offset_minutes(self._clock_ms()))
        self._running: tuple[SimulatedCluster, PracticeProgram, PlayedRestarts] | None = None
        self._read_fully_ms = 0
        self._wants_full = True
        self._requests: queue.SimpleQueue[tuple[Callable[[Cluster], Request], Future[Outcome]]] = queue.SimpleQueue()
        self._wanted_restarts: queue.SimpleQueue[tuple[str, float]] = queue.SimpleQueue()
        self._closed = threading.Event()
        self._thread: threading.Thread | None = None

    @property
    def origin(self) -> ReadingOrigin:
        """Return the practice cluster's name and UTC offset."""
        return self._origin

    def now_ms(self) -> int:
        """Return the present moment by the clock of the readings."""
        return self._clock_ms()

    def start(self, deliver: Callable[[SourceMessage], None]) -> None:
        """Start the thread that simulates and delivers readings."""
        self._thread = threading.Thread(target=self._run, args=(deliver,), name="hvgui-practice", daemon=True)
        self._thread.start()

    def read_fully(self, *, is_urgent: bool = False) -> None:
        """Ask for a full reading with the next light one."""
        self._wants_full = True

    def apply(self, request_for: Callable[[Cluster], Request]) -> Future[Outcome]:
        """Make a request before the next reading. It's built from the simulation's cluster, which has its own IDs."""
        outcome: Future[Outcome] = Future()
        self._requests.put((request_for, outcome))
        if self._closed.is_set():
            outcome.cancel()
        return outcome

    def play_restart(self, node: str, off_seconds: float = 0.0) -> None:
        """Install updates on a node and restart it, from the next reading on. `off_seconds`: how long it stays off."""
        self._wanted_restarts.put((node, off_seconds))

    def close(self) -> None:
        """Stop the thread, and cancel the requests that are waiting."""
        self._closed.set()
        if self._thread is not None and self._thread is not threading.current_thread():
            self._thread.join()
        while not self._requests.empty():
            self._requests.get()[1].cancel()

    def read(self, deliver: Callable[[SourceMessage], None]) -> float:
        """Catch up with the clock, deliver the readings, and return the seconds until the next ones are due."""
        now_ms = self._clock_ms()
        if self._running is None:
            self._running = self._begin(now_ms)
        simulated, program, restarts = self._running
        program.is_quiet = self.are_colleagues_quiet
        if (jump := jump_of(self._clock_ms)) is not None:
            simulated.clock_ahead_ms += jump.jump_ms
            deliver(jump)
        simulated.utc_offset_minutes = computer_offset_minutes(now_ms + simulated.clock_ahead_ms)
        behind_seconds = (now_ms - simulated.now_ms) / 1000
        program.advance(min(max(behind_seconds, 0.0), _CAUGHT_UP_SECONDS))
        if not 0.0 <= behind_seconds <= _CAUGHT_UP_SECONDS:
            simulated.set_clock(now_ms)
        self._apply_requests(simulated)
        while not self._wanted_restarts.empty():
            restarts.begin(*self._wanted_restarts.get())
        restarts.go_on()
        is_full_reading_due = self._wants_full or abs(now_ms - self._read_fully_ms) >= FULL_READING_MS
        if is_full_reading_due and simulated.cluster_answers:
            self._wants_full = False
            self._read_fully_ms = now_ms
            deliver(simulated.full_reading())
        deliver(simulated.log_reading())
        deliver(simulated.light_reading())
        is_moving = any(task.kind.is_migration for task in simulated.world.cluster.tasks.values())
        return MOVING_READING_SECONDS if is_moving else READING_SECONDS

    def _begin(self, now_ms: int) -> tuple[SimulatedCluster, PracticeProgram, PlayedRestarts]:
        offset_minutes = self._origin.utc_offset_minutes
        second_of_day = (now_ms // 1000 + 60 * offset_minutes) % 86_400
        record = imperfect_record(second_of_day) if self._is_imperfect else practice_record(second_of_day)
        simulated = SimulatedCluster(record, PRACTICE_SEED, now_ms, offset_minutes)
        program = ImperfectProgram if self._is_imperfect else PracticeProgram
        return simulated, program(simulated, PRACTICE_SEED), PlayedRestarts(simulated)

    def _apply_requests(self, simulated: SimulatedCluster) -> None:
        while not self._requests.empty():
            request_for, outcome = self._requests.get()
            if not outcome.cancelled():
                try:
                    resolve_future(outcome, simulated.apply(request_for(simulated.as_script_finds_it())))
                except Exception as error:  # noqa: BLE001 - the caller gets it
                    fail_future(outcome, error)

    def _run(self, deliver: Callable[[SourceMessage], None]) -> None:
        has_read = False
        while not self._closed.is_set():
            began = time.monotonic()
            try:
                seconds = self.read(deliver)
                has_read = True
            except Exception as error:  # noqa: BLE001 - the window must learn why no reading comes
                _log.exception("the practice cluster has failed")
                sentence = f"The practice cluster has stopped after an internal error ({error!r}). Open it again."
                deliver(ConnectionTrouble(TroubleKind.OTHER, sentence, is_final=not has_read))
                return
            self._closed.wait(max(0.1, seconds - (time.monotonic() - began)))
