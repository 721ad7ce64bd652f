"""Reports each failed query once, although it fails again in every reading."""

from collections.abc import Iterator

from hvgui.exchange.recording.events import Change, SeenChange
from hvgui.exchange.recording.live_readings import LightReading
from hvgui.real_cluster.following.last_known_values import is_up


class FailedQueryWatch:
    """Remembers which failures have been reported since hvgui connected."""

    def __init__(self) -> None:
        self._reported: set[tuple[str, str, int]] = set()

    def changes(self, reading: LightReading) -> Iterator[SeenChange]:
        """Yield the new failures. A node that is down, or a lost connection, has its own event."""
        if not reading.cluster_answers:
            return
        down = {node.name for node in reading.nodes if not is_up(node)}
        for query in reading.unanswered:
            key = (query.node, query.wmi_class, query.error_number)
            if query.node in down or key in self._reported:
                continue
            self._reported.add(key)
            yield SeenChange(
                reading.time_ms,
                Change.QUERY_FAILED,
                node=query.node,
                sentence=query.sentence,
                wmi_class=query.wmi_class,
                error_number=query.error_number,
            )
