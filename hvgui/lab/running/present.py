"""The present of an open lab: its world, simulated in slices.

A *slice* is the wall time that one turn of the loop may spend on simulating, so that messages never wait long. An
*instant* is everything that happens at one simulated time. A slice can end in the middle of one.
"""

from collections.abc import Callable

from hvgui.engine import run
from hvgui.engine.state.world import World
from hvgui.lab.file.autosave import Autosave
from hvgui.lab.messages.errors import READ_ONLY, STOPPED
from hvgui.lab.running.outbox import OutboxSink
from hvgui.lab.workers.pacing import SLICE_SECONDS, ProcessorShare
from hvgui.requests.core.problems import Problem


class Present:
    """The world at the lab's latest moment, with where its output goes. Only the simulation's thread may use it."""

    def __init__(
        self,
        world: World,
        autosave: Autosave,
        sink: OutboxSink,
        clock: Callable[[], float],
        *,
        work_clock: Callable[[], float],
        processor_share: ProcessorShare,
        is_read_only: bool,
    ) -> None:
        self.world = world
        self.autosave = autosave
        self.sink = sink
        self.clock = clock
        self._work_clock = work_clock
        self.processor_share = processor_share
        self.is_read_only = is_read_only
        self.has_crashed = False
        self.is_mid_instant = False
        """Whether the last slice has ended in the middle of an instant. Messages are handled before it goes on."""
        self.asked_ns = -1
        """The moment of the last request that was accepted."""

    @property
    def now_ns(self) -> int:
        """Return the simulated time."""
        return self.world.now_ns

    def why_unchangeable(self) -> Problem | None:
        """Return why neither the world nor its history may be changed, or None if they may."""
        if self.has_crashed:
            return STOPPED
        if self.is_read_only:
            return READ_ONLY
        return None

    def begin_slice(self) -> Callable[[], bool]:
        """Return a function that tells whether the slice that begins now is over."""
        clock = self.clock
        deadline = clock() + SLICE_SECONDS
        return lambda: clock() >= deadline

    def advance(self, until_ns: int, is_done: Callable[[], bool] | None = None) -> None:
        """Simulate toward a moment for at most one slice, or until `is_done`."""
        world = self.world
        if self.is_mid_instant and self.autosave.awaits_moment:
            # The state after the last request must be kept before time passes.
            until_ns = world.now_ns
        elif until_ns > world.now_ns:
            self.autosave.keep_moment(world)
        is_slice_over = self.begin_slice()
        should_stop = is_slice_over if is_done is None else lambda: is_slice_over() or is_done()
        started = self._work_clock()
        has_arrived = run.advance_to(world, until_ns, self.sink, should_stop)
        self.settle(is_slice_over)
        worked_seconds = self._work_clock() - started
        self.autosave.worked(worked_seconds)
        self.processor_share.worked(worked_seconds, self.clock(), has_more=not has_arrived)

    def skip(self, until_ns: int, is_done: Callable[[], bool] | None = None) -> None:
        """Advance without the samples that would be thinned out by that moment."""
        self.sink.skips(self.now_ns, until_ns)
        self.advance(max(until_ns, self.now_ns), is_done)
        self.sink.skips(0, 0)

    def settle(self, should_stop: Callable[[], bool] | None = None) -> None:
        """Finish the present instant, so that the lab can be replayed exactly. If stopped, the rest follows later."""
        self.is_mid_instant = not run.advance_to(self.world, self.now_ns, self.sink, should_stop)
