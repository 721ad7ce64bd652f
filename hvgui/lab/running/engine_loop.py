"""The loop of the simulation's thread. Begin with `EngineLoop.turn`, which is one iteration.

The loop decides in which order its parts work. It has no thread of its own and uses only the clock that it is given, so
a test can run the same turns without waiting.

    Inbox           the messages of other threads
    Playback        how time passes: paused, playing, or in a `FastForward`
    RequestHandler  makes requests, and answers them when they're saved
    Publisher       tells the window
    UndoHistory     goes to other moments
    Present         the world, simulated in slices
"""

import logging
from collections import deque
from collections.abc import Callable, Sequence
from concurrent.futures import Future
from pathlib import Path

from hvgui.cluster.records.events import Level
from hvgui.engine.state.world import World
from hvgui.lab.file.autosave import Autosave
from hvgui.lab.messages.errors import TOO_LATE
from hvgui.lab.messages.frames import Opening, Receipt
from hvgui.lab.running.crash_file import write_crash_report
from hvgui.lab.running.fast_forward import Skip, SkipToRehearsal, Stages, ToNextEvent
from hvgui.lab.running.inbox import Inbox
from hvgui.lab.running.outbox import Outbox, OutboxSink
from hvgui.lab.running.playback import Playback
from hvgui.lab.running.present import Present
from hvgui.lab.running.publisher import Publisher
from hvgui.lab.running.request_handler import RequestHandler
from hvgui.lab.running.undo import Carrier, UndoHistory, refuse, restore_now
from hvgui.lab.workers.pacing import QUIET_REST_SECONDS, ProcessorShare
from hvgui.requests.core.request import Request

_log = logging.getLogger(__name__)


class EngineLoop:
    """The loop. Only the simulation's thread may call its methods, except for `post`."""

    def __init__(
        self,
        world: World,
        autosave: Autosave,
        outbox: Outbox,
        clock: Callable[[], float],
        *,
        is_read_only: bool = False,
        name: str = "",
        carrier: Carrier = restore_now,
        wake: Callable[[], None] = lambda: None,
        reports: Path | None = None,
        work_clock: Callable[[], float] | None = None,
        others: Callable[[], float] | None = None,
    ) -> None:
        """Create a paused loop.

        `work_clock` returns this thread's processor time, so that waiting for a processor doesn't count as work.
        `others` returns the processor time of the thread that has to stay responsive: see `ProcessorShare`.
        `carrier` restores past moments in another process, and `wake` is called (on any thread) when one is ready.
        `reports` is the folder for crash reports.
        """
        self.autosave = autosave
        self.name = name
        self._outbox = outbox
        self._clock = clock
        self._reports = reports
        self._inbox = Inbox(clock)
        sink = OutboxSink(outbox, autosave, clock)
        self.loads = sink.loads
        self.present = Present(
            world,
            autosave,
            sink,
            clock,
            work_clock=work_clock or clock,
            processor_share=ProcessorShare(others),
            is_read_only=is_read_only,
        )
        self.past = UndoHistory(self, carrier, wake)
        self._publisher = Publisher(outbox, self.present, self.past)
        self._requests = RequestHandler(self.present, self.past, self._publisher)
        self.playback = Playback(self.present, self.past, self._publisher)

    @property
    def world(self) -> World:
        """Return the world of the present."""
        return self.present.world

    # The turn

    def turn(self) -> float | None:
        """Do what is due. Returns how many seconds to wait, or None to wait for a message."""
        began = self._clock()
        self._requests.has_new_request = False
        self.playback.has_ended_skip = False
        try:
            self._simulate(began)
            self._requests.send_receipts()
            self._publisher.publish(self.playback.pacer.pace())
            self._save_a_little()
        except Exception as error:  # noqa: BLE001 - a failure of the engine, whatever it is, must be told
            self._crash(error)
        if self.autosave.failure is not None:
            self._publisher.send_event("lab-file", self.autosave.failure)
            self.autosave.failure = None
        return self._seconds_to_wait(began)

    def _simulate(self, began: float) -> None:
        """Run messages and let time pass. Both wait while another moment is being restored."""
        present = self.present
        self.past.arrive()
        self._inbox.run_messages(began, must_wait=lambda: self.past.is_under_way)
        is_held = self.past.is_under_way or present.has_crashed
        if not is_held and present.processor_share.may_work(began):
            self.playback.advance()
        if not (self.playback.is_running or present.is_mid_instant):
            self._publisher.complete_graphs()

    def _save_a_little(self) -> None:
        """Do a part of the saving that no answer waits for."""
        if self.present.is_mid_instant:
            return
        if not (self._requests.has_new_request or self._inbox.messages):
            self.autosave.store_moments(self.world)
        self.autosave.keep_up(self.world, is_idle=not self.playback.is_running)
        if self.seconds_until_resume == 0.0 and self.autosave.resume(self.world):
            message = f"The whole lab is saved in {self.autosave.path} again."
            self._publisher.send_event("lab-file", message, Level.INFORMATION)

    @property
    def seconds_until_resume(self) -> float | None:
        """Return when an idle loop needs a turn, to see whether its full disk has room again. None: it needs none."""
        if self.present.has_crashed or self.past.is_under_way:
            return None
        return self.autosave.seconds_until_resume

    def _seconds_to_wait(self, began: float) -> float | None:
        if self.past.is_under_way:
            return None
        if self._inbox.messages:
            return max(0.0, self._inbox.rests_until - self._clock())
        has_work = self.playback.is_running or self.present.is_mid_instant or self.autosave.has_moments_to_store
        if self.present.has_crashed or not has_work:
            return None
        wait_seconds = self.present.processor_share.seconds_to_wait(began, self._clock())
        is_saving = self.autosave.has_moments_to_store or self.autosave.is_writing
        if self.playback.is_quiet and not (is_saving or self.present.is_mid_instant):
            return max(wait_seconds, QUIET_REST_SECONDS)
        return wait_seconds

    def _crash(self, error: Exception) -> None:
        world = self.world
        _log.critical("the engine has stopped at %d ns", world.now_ns, exc_info=error)
        self.present.has_crashed = True
        self.pause()
        self._requests.discard_unsaved()
        report = write_crash_report(error, self._reports, time_ns=world.now_ns, seed=world.seed)
        where = f" A report is in {report}." if report is not None else ""
        self._publisher.send_event(
            "engine-crash",
            f"The simulation has stopped after an internal error ({type(error).__name__}: {error}). Open the lab "
            f"again to continue from its last saved moment.{where}",
        )
        # Only the time and the changes, because calculating progress may be what has failed.
        self._outbox.publish(world.now_ns, self.playback.pacer.pace(), world.cluster.drain_changes())

    def begin(self) -> None:
        """Send the first data to the window."""
        self.past.begin()
        self.loads.continue_from(self.world)
        self._publisher.begin_graphs()

    def show(self, opening: Opening) -> None:
        """Tell the window that the world was replaced, for example by an undo."""
        self._requests.undo_step = None
        self.loads.continue_from(self.world)
        self._publisher.replace_world(opening)

    def close(self) -> None:
        """Save the present state and close the file."""
        try:
            if not self.present.has_crashed:
                self.settle()
                self._publisher.publish(self.playback.pacer.pace())
        finally:
            self.autosave.close(None if self.present.has_crashed else self.world)

    # Calls from other threads: each is posted, and then run by `turn`. `Session` describes them.

    def post(self, message: Callable[[], None]) -> None:
        """Leave a message for the loop. Any thread may call this."""
        self._inbox.messages.append(message)

    def submit(self, request: Request, answer: Future[Receipt], undo_step: object = None) -> None:
        """Make a request. The answer follows when it has been saved."""
        if self._requests.admits(answer):
            self._make(answer, lambda: self._requests.make(request, undo_step))

    def rehearse(self, time_ns: int | None, requests: tuple[Request, ...], answer: Future[Receipt]) -> None:
        """Skip to a moment and make requests then, as one undo step."""
        if not self._requests.admits(answer):
            return
        if time_ns is None or time_ns == self.world.now_ns:
            self.playback.cancel_waiting_requests()
            self._make(answer, lambda: self._requests.make_all(requests, undo_step=object()))
        elif time_ns < self.world.now_ns:
            refuse(answer, TOO_LATE)
        else:
            self.playback.start(SkipToRehearsal(time_ns, self._requests, requests, answer))

    def submit_stages(self, stages: Sequence[tuple[Request, ...]], answer: Future[Receipt]) -> None:
        """Make groups of requests one after the other, as one undo step."""
        if self._requests.admits(answer):
            self.playback.start_stages(Stages(self._requests, deque(stages), answer))

    def _make(self, answer: Future[Receipt], make: Callable[[], Receipt]) -> None:
        if self._requests.answer_with(answer, make):
            self.playback.note_request()

    def answer[T](self, question: Callable[[World], T], answer: Future[T]) -> None:
        """Answer a question about the simulation that is shown. It mustn't change anything."""
        if not answer.set_running_or_notify_cancel():
            return
        try:
            self.settle()
            answer.set_result(question(self.past.shown_world))
        except Exception as error:  # noqa: BLE001 - whatever it is, it belongs to whoever asked
            answer.set_exception(error)

    def play(self) -> None:
        """Let time pass."""
        self.playback.play()

    def pause(self) -> None:
        """Stop time."""
        self.playback.pause()

    def set_speed(self, speed: float) -> None:
        """Change the speed of time."""
        self.playback.set_speed(speed)

    def step(self) -> None:
        """Continue to the next event as fast as possible, and stop there."""
        self.pause()
        self.skip_to(None)

    def skip_to(self, time_ns: int | None) -> None:
        """Continue to a moment as fast as possible, or with None to the next event."""
        self.playback.start(ToNextEvent() if time_ns is None else Skip(time_ns))

    def settle(self) -> None:
        """Finish everything at the present moment, so that the lab can be replayed exactly."""
        self.present.settle()
