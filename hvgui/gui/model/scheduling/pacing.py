"""What all deferred work shares, because it all competes for the one main thread."""

BUSY_SECONDS = 0.006
"""After this much other work, deferred work lets input and painting go first."""


class Pacing:
    """The global switch for spreading work over turns of the event loop.

    Tests and scripts turn it off, so that what happens in a turn doesn't depend on time.
    """

    is_on = True
    """Whether deferred work gives way to other work."""
    stepped_at_seconds = 0.0
    """Processor time at the last overdue call or long update. Other work waits for another turn."""
    is_preloading = False
    """Whether the modules of graphs are being imported in the background. A graph would have to wait for them."""
