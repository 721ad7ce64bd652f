"""How serious and how urgent a finding of Health is."""

import enum

from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.ids import WordedState


class HealthSeverity(WordedState):
    """How serious a finding is."""

    CRITICAL = "critical"
    """VMs are down or about to stop, or one failure keeps clustered VMs offline."""
    WARNING = "warning"
    """A failure or a patch night has a price, or hvgui can't tell."""
    INFO = "info"

    @property
    def rating(self) -> Rating:
        """Return the rating whose color shows it."""
        return {"critical": Rating.BAD, "warning": Rating.WARNING, "info": Rating.UNKNOWN}[self.value]

    @property
    def place(self) -> int:
        """Return the severity's position in a list with the worst first."""
        return list(HealthSeverity).index(self)

    def is_worse_than(self, other: HealthSeverity) -> bool:
        """Return whether this severity is more serious than the other."""
        return self.place < other.place


class Urgency(enum.IntEnum):
    """When the consequence of a finding comes. Among findings of one severity, the sooner ones come first."""

    NOW = 0
    """Something has failed already, even if it's only one of several paths."""
    SOON = 1
    """The consequence comes by itself, as when a volume fills."""
    ON_FAILURE = 2
    IN_MAINTENANCE = 3
    SOMEDAY = 4


def critical_if(is_critical: bool) -> HealthSeverity:
    """Return the severity of a finding that is at least a warning."""
    return HealthSeverity.CRITICAL if is_critical else HealthSeverity.WARNING
