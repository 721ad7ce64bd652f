"""What a request declares about itself, so that no other module needs a list of requests."""

import enum


class Purpose(enum.Enum):
    """What a request is for. That decides whether a runbook has a step for it, and whether Afterward judges it."""

    CHANGE = enum.auto()
    """A lasting change of the cluster."""
    MAINTENANCE = enum.auto()
    """Takes a node or a volume out of service for a while. That cost is intended."""
    AUTOMATIC = enum.auto()
    """Something that a real cluster does by itself."""
    FAILURE = enum.auto()
    """A simulated failure."""
    SIMULATION = enum.auto()
    """Ends a simulated failure, or sets a simulated load or speed."""
    CORRECTION = enum.auto()
    """Tells the lab a fact of the real cluster."""
    BOOKKEEPING = enum.auto()
    """Cancels or dismisses something, or adds readings."""

    @property
    def is_step(self) -> bool:
        """Whether a runbook repeats such a request on the real cluster."""
        return self in (Purpose.CHANGE, Purpose.MAINTENANCE)

    @property
    def is_only_simulated(self) -> bool:
        """Whether such a request is part of a rehearsal, but is never applied to a real cluster."""
        return self in (Purpose.FAILURE, Purpose.SIMULATION)

    @property
    def leaves_no_trace(self) -> bool:
        """Whether such a request only concerns the lab, or happens by itself, so that nobody misses its step."""
        return not self.is_step and not self.is_only_simulated

    @property
    def is_lasting(self) -> bool:
        """Whether such a request answers for what it leaves behind."""
        return self in (Purpose.CHANGE, Purpose.AUTOMATIC, Purpose.SIMULATION)


class VmStop(enum.Enum):
    """Whether a request stops its VM, if that runs."""

    NONE = enum.auto()
    LASTING = enum.auto()
    """The VM can stay stopped afterward."""
    RESTART = enum.auto()
    """The VM starts again, and that restart is what was asked for."""
    FOR_CHANGE = enum.auto()
    """The VM starts again. The restart is only the price of a change, so it counts as harm."""

    @property
    def is_asked_for(self) -> bool:
        """Whether the stop is the request's purpose."""
        return self in (VmStop.LASTING, VmStop.RESTART)

    @property
    def is_restart(self) -> bool:
        """Whether the VM runs before and afterward, so that its state doesn't show the interruption."""
        return self in (VmStop.RESTART, VmStop.FOR_CHANGE)
