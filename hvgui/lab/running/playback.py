"""Decides how time passes in an open lab.

Time is either paused or *playing* at the chosen speed. A `FastForward` takes the place of both until it reaches its
goal or is canceled, and then time is paused or plays as before. The user's actions are documented in `Session`.
"""

from collections.abc import Callable

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.events import Level
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.engine import run
from hvgui.lab.messages.errors import IN_THE_PAST, REHEARSAL_CANCELED, STOPPED
from hvgui.lab.messages.frames import GRAPHED_SECONDS
from hvgui.lab.running.fast_forward import FastForward, Skip, SkipToRehearsal, Stages, ToNextEvent
from hvgui.lab.running.present import Present
from hvgui.lab.running.publisher import Publisher
from hvgui.lab.running.undo import UndoHistory
from hvgui.lab.workers.pacing import Pacer

FAR_NS = 7 * 86_400 * NANOSECONDS
"""The time limit of a slice at unlimited speed. The slice's wall time runs out long before."""
RUN_OUT_SECONDS = 600
"""A long skip that is canceled runs on for this long, because it has sent the graphs no recent samples."""
SKIP_FRAME_SECONDS = 0.25
"""Wall time between frames while a long skip is far from its end. The engine has to wait while the window draws."""


class Playback:
    """The clock of an open lab. It begins paused. Only the simulation's thread may use it."""

    def __init__(self, present: Present, past: UndoHistory, publisher: Publisher) -> None:
        self._present = present
        self._clock = present.clock
        self._past = past
        self._publisher = publisher
        self.pacer = Pacer()
        self.fast_forward: FastForward | None = None
        self._end_of_play: tuple[int, Callable[[Cluster], bool]] | None = None
        """The arguments of `play_until`, while that lasts."""
        self._next_frame_at = self._clock()
        self._is_behind = False
        self.has_ended_skip = False
        """Whether a skip has reached its moment in this turn."""

    @property
    def is_running(self) -> bool:
        """Return whether time passes, in any way."""
        return self.pacer.playing or self.fast_forward is not None

    @property
    def is_quiet(self) -> bool:
        """Return whether time passes as in reality, and nothing is in progress."""
        has_goal = self.fast_forward is not None or self._end_of_play is not None
        is_real_time = self.pacer.playing and self.pacer.wanted_speed == 1.0 and not has_goal
        return is_real_time and not self._is_behind and run.is_quiet(self._present.world)

    @property
    def _is_skipping_far(self) -> bool:
        skip = self.fast_forward
        return isinstance(skip, Skip) and skip.target_ns - self._present.now_ns > GRAPHED_SECONDS * NANOSECONDS

    # Playing and pausing

    def play(self) -> None:
        """Let time pass."""
        self._cancel_fast_forward()
        if self._prepare_to_advance():
            self.pacer.play(self._clock(), self._present.now_ns)

    def play_until(self, latest_ns: int, is_done: Callable[[Cluster], bool]) -> None:
        """Let time pass until a condition is met."""
        self.play()
        if self.pacer.playing:
            self._end_of_play = (latest_ns, is_done)

    def set_speed(self, speed: float) -> None:
        """Change the speed of time."""
        self.pacer.set_speed(speed, self._clock(), self._present.now_ns)

    def pause(self) -> None:
        """Stop time."""
        self._end_of_play = None
        self._cancel_fast_forward()
        if self.pacer.playing:
            self._past.stands()
        self.pacer.pause()

    def pause_with_whole_graphs(self) -> None:
        """Stop time, but first run on for a few minutes if a long skip is canceled: it only samples every few hours."""
        was_skipping_far = self._is_skipping_far
        self.pause()
        if was_skipping_far:
            self.start(Skip(self._present.now_ns + RUN_OUT_SECONDS * NANOSECONDS))

    def _prepare_to_advance(self) -> bool:
        """Return whether time may pass. Undone requests are first moved to a separate branch."""
        if self._present.has_crashed:
            return False
        if self._past.viewed_world is not None:
            self._publisher.send_event(IN_THE_PAST.code, str(IN_THE_PAST), Level.WARNING)
            return False
        self._past.part_from_undone()
        return True

    # Fast-forwarding

    def start(self, fast_forward: FastForward) -> None:
        """Begin to fast-forward, in place of any other goal."""
        self._cancel_fast_forward()
        if self._prepare_to_advance():
            self.fast_forward = fast_forward

    def warm_up(self, time_ns: int) -> None:
        """Skip the first minutes of a new lab, and send enough samples of them for detailed graphs."""
        self._present.sink.warm_at_ns = time_ns
        self.start(Skip(time_ns))

    def start_stages(self, stages: Stages) -> None:
        """Make the first stage at once. If it's refused, no time passes, and undone requests stay where they are."""
        self._cancel_fast_forward()
        self.fast_forward = stages
        self._continue(stages)

    def cancel_waiting_requests(self) -> None:
        """Refuse the requests that wait for a later moment or stage. A skip goes on without them."""
        if isinstance(self.fast_forward, SkipToRehearsal):
            self.start(Skip(self.fast_forward.target_ns))
        elif isinstance(self.fast_forward, Stages):
            self._cancel_fast_forward()

    def note_request(self) -> None:
        """Stop fast-forwarding, because a request may have changed the goal. A next event comes in any case."""
        if not isinstance(self.fast_forward, ToNextEvent):
            self._cancel_fast_forward()

    def _cancel_fast_forward(self) -> None:
        canceled = self.fast_forward
        if canceled is not None:
            self._end_fast_forward()
            canceled.cancel(STOPPED if self._present.has_crashed else REHEARSAL_CANCELED)

    def _end_fast_forward(self) -> None:
        self.fast_forward = None
        # A clock that is playing keeps its pace from here on.
        self.set_speed(self.pacer.wanted_speed)

    # In each turn

    def advance(self) -> None:
        """Simulate for at most one slice."""
        present = self._present
        has_goal = self.fast_forward is not None or self._end_of_play is not None
        if self.pacer.playing and not has_goal:
            due_ns = self.pacer.due_ns(self._clock(), present.now_ns)
            present.advance(present.now_ns + FAR_NS if due_ns is None else due_ns)
            self._is_behind = due_ns is None or present.now_ns < due_ns or present.is_mid_instant
            self.pacer.note(self._clock(), present.now_ns)
        elif present.is_mid_instant:
            # Only a finished instant can tell whether a goal has been reached.
            present.advance(present.now_ns)
        elif self.fast_forward is not None:
            self._continue(self.fast_forward)
        elif self._end_of_play is not None:
            self._play_to_end(*self._end_of_play)

    def _continue(self, fast_forward: FastForward) -> None:
        if fast_forward.advance(self._present):
            self.has_ended_skip = isinstance(fast_forward, Skip)
            self._end_fast_forward()

    def _play_to_end(self, latest_ns: int, is_done: Callable[[Cluster], bool]) -> None:
        world = self._present.world
        if world.now_ns >= latest_ns or is_done(world.cluster):
            self.pause()
        else:
            self._present.advance(latest_ns, lambda: is_done(world.cluster))

    def is_frame_due(self) -> bool:
        """Return whether to wake the window after this turn, if there is news."""
        if self._is_skipping_far and self._clock() < self._next_frame_at:
            return False
        self._next_frame_at = self._clock() + SKIP_FRAME_SECONDS
        return True
