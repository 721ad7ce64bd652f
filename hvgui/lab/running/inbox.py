"""The messages that other threads leave for the simulation's thread."""

from collections import deque
from collections.abc import Callable

from hvgui.lab.workers.pacing import SLICE_SECONDS, rest_seconds


class Inbox:
    """A queue of calls. Any thread may append to `messages`, and only the simulation's thread takes from it."""

    def __init__(self, clock: Callable[[], float]) -> None:
        self.messages: deque[Callable[[], None]] = deque()
        self._clock = clock
        self.rests_until = clock()
        """The wall time before which no message is run."""

    def run_messages(self, began: float, must_wait: Callable[[], bool]) -> None:
        """Run messages in order for at most one slice, and then leave other threads a break."""
        if began < self.rests_until:
            return
        while self.messages and not must_wait():
            worked_seconds = self._clock() - began
            if worked_seconds >= SLICE_SECONDS:
                self.rests_until = began + worked_seconds + rest_seconds(worked_seconds)
                return
            self.messages.popleft()()
