"""Ends a process whose window has frozen, after writing the stack of each thread to the standard error.

A loop inside Qt never returns to Python, so no exception, thread or handler of ours could interrupt it. The system's
timer and `faulthandler` can. That timer counts processor time, which doesn't pass faster on a busy machine.
"""

import faulthandler
import signal
from types import TracebackType

MAX_PROCESSOR_SECONDS = 20.0
"""Between two signs of life. The longest turn of a walk takes about a tenth of that."""
_MAX_BLOCKED_SECONDS = 300
"""A deadlock uses no processor, and Windows has no timer for it. This is the limit that pytest sets for any test."""
_HAS_PROCESSOR_TIMER = hasattr(signal, "setitimer")
_STANDARD_ERROR = 2


class FreezeWatch:
    """Watches while it's entered. Under pytest, turn off the capturing of output, or the stacks are lost."""

    def __enter__(self) -> FreezeWatch:
        if _HAS_PROCESSOR_TIMER:
            # `chain` passes the signal on to its default action, which ends the process.
            faulthandler.register(signal.SIGVTALRM, _STANDARD_ERROR, chain=True)
        self.begin_action()
        return self

    def __exit__(self, _kind: object, _error: object, _trace: TracebackType | None) -> None:
        faulthandler.cancel_dump_traceback_later()
        if _HAS_PROCESSOR_TIMER:
            signal.setitimer(signal.ITIMER_VIRTUAL, 0)
            faulthandler.unregister(signal.SIGVTALRM)

    def begin_action(self) -> None:
        """Start both limits again."""
        faulthandler.dump_traceback_later(_MAX_BLOCKED_SECONDS, file=_STANDARD_ERROR, exit=True)
        self.note_life()

    def note_life(self) -> None:
        """The event loop has had a turn, so work in other threads until now doesn't count."""
        if _HAS_PROCESSOR_TIMER:
            signal.setitimer(signal.ITIMER_VIRTUAL, MAX_PROCESSOR_SECONDS)
