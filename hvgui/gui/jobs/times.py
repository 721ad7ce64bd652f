"""When a job began and ended, beside the moment that is shown."""

from typing import TYPE_CHECKING

from hvgui.cluster.values.units import in_seconds

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge


class JobTimes:
    """The moments of a job on the cluster's clock. Graphs count in seconds."""

    def __init__(self, bridge: Bridge) -> None:
        self._bridge = bridge
        self.began_ns: int | None = None
        """When the job was sent. None for a draft."""
        self.ended_ns: int | None = None
        """None unless it's over."""

    @property
    def since_ns(self) -> int:
        """The moment before which nothing can be its work. 0 for a draft."""
        return self.began_ns or 0

    @property
    def now_seconds(self) -> float:
        """The moment that is shown."""
        return in_seconds(self._bridge.time_ns)

    @property
    def began_seconds(self) -> float | None:
        """When the job was sent. None for a draft."""
        if self.began_ns is None:
            return None
        return in_seconds(self.began_ns)

    @property
    def start_seconds(self) -> float:
        """When the job was sent. A draft would start now."""
        if self.began_seconds is None:
            return self.now_seconds
        return self.began_seconds
