"""A source of readings without a thread: they come when a test or a benchmark asks for them."""

from collections.abc import Callable

from hvgui.exchange.recording.live_readings import LightReading
from hvgui.exchange.recording.source import ReadingOrigin, SourceMessage
from hvgui.real_cluster.practice.practice import SimulatedCluster


class SteppedSource:
    """See ReadingSource. It passes for a real cluster, unless `is_practice` is set."""

    def __init__(self, simulated: SimulatedCluster, *, is_practice: bool = False) -> None:
        self.simulated = simulated
        self.origin = ReadingOrigin(simulated.world.cluster.name, is_practice, simulated.utc_offset_minutes)
        self.is_closed = False
        self.full_readings = 0
        self.before_reading: Callable[[], None] = lambda: None
        self._wants_full = True
        self.urgent_requests = 0
        self._receivers: list[Callable[[SourceMessage], None]] = []

    def now_ms(self) -> int:
        """Return the time of the simulation."""
        return self.simulated.now_ms

    def start(self, deliver: Callable[[SourceMessage], None]) -> None:
        """Deliver a full and a light reading."""
        self._receivers.append(deliver)
        self.read(0)

    def deliver(self, message: SourceMessage) -> None:
        """Deliver any message, such as a Trouble."""
        for receiver in self._receivers:
            receiver(message)

    def read(self, seconds: float = 5) -> LightReading:
        """Let time pass, and deliver a light reading. A full one comes before it, if one was asked for."""
        self.simulated.advance(seconds)
        self.before_reading()
        if self._wants_full and self.simulated.cluster_answers:
            self._wants_full = False
            self.full_readings += 1
            self.deliver(self.simulated.full_reading())
        reading = self.simulated.light_reading()
        self.deliver(reading)
        return reading

    def read_fully(self, *, is_urgent: bool = False) -> None:
        """Deliver a full reading with the next light one."""
        self._wants_full = True
        self.urgent_requests += is_urgent

    def close(self) -> None:
        """Deliver nothing more."""
        self.is_closed = True
        self._receivers.clear()
