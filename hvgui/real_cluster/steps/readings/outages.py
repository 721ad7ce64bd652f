"""Notes what happens to the nodes and the storage of a step while it runs. That explains a failure before any check."""

from collections.abc import Iterable, Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.exchange.recording.events import Change, RecordedEvent, SeenChange
from hvgui.exchange.recording.step_records import FoundProblem, StepGoal
from hvgui.requests.core.request import Request

_OF_NODES = {
    Change.NODE_DOWN: "{node} went down",
    Change.NODE_ISOLATED: "{node} lost communication with the cluster",
    Change.NODE_QUARANTINED: "{node} was quarantined",
}
_NODE_CURE = "Look up why under What happened before you try again."


class OutageWatch:
    """Collects the observed changes that can make one step fail."""

    def __init__(self, goal: StepGoal, request: Request, cluster: Cluster) -> None:
        self._goal = goal
        self._is_standalone = cluster.is_standalone
        effects = tuple(request.effects(cluster))
        used = (
            volume for volume in cluster.volumes.values() if any(one.uses_volume(volume.id, cluster) for one in effects)
        )
        self._volume_names = {volume.name for volume in used}
        self._found: list[tuple[SeenChange, FoundProblem]] = []

    def note(self, happenings: Iterable[RecordedEvent]) -> None:
        """Keep those changes of a reading that concern the step."""
        for seen in happenings:
            if isinstance(seen, SeenChange) and (problem := self._describe(seen)):
                self._found.append((seen, problem))

    def list_until(self, time_ms: int) -> Iterator[FoundProblem]:
        """Yield what was seen up to a moment. A node is first isolated and then down, which is one outage."""
        in_time = [(seen, problem) for seen, problem in self._found if seen.time_ms <= time_ms]
        in_time.sort(key=lambda found: found[1].is_decisive)
        newest = {(seen.vm, seen.node, seen.volume): problem for seen, problem in in_time}
        yield from newest.values()

    def _describe(self, seen: SeenChange) -> FoundProblem | None:
        goal = self._goal
        if seen.change in _OF_NODES and (seen.node in goal.nodes or goal.is_of_node):
            what = _OF_NODES[seen.change].format(node=seen.node)
            # Which other nodes a drain needs is up to the cluster.
            return _build_problem(what, _NODE_CURE, is_decisive=seen.node in goal.nodes)
        is_node_silent = seen.change is Change.NODE_SILENT and seen.node in goal.nodes
        # No cluster reports that a standalone host is down.
        if is_node_silent or (seen.change is Change.CONNECTION_LOST and self._is_standalone):
            return _build_problem(f"{seen.node or goal.node} didn't answer for a time", "", is_decisive=False)
        if seen.change is Change.VOLUME_OFFLINE and seen.volume in self._volume_names:
            return _build_problem(f"{seen.volume} went offline", "Check that it's online before you try again.")
        if seen.change is Change.VM_PAUSED_CRITICAL and seen.vm in goal.vm_ids:
            what = f"Hyper-V paused {seen.vm_name} because its disks couldn't be written"
            return _build_problem(what, "Check its storage and the free space there.", is_decisive=False)
        return None


def _build_problem(what: str, cure: str, *, is_decisive: bool = True) -> FoundProblem:
    return FoundProblem((), f"During the step, {what}.", cure, is_outage=True, is_decisive=is_decisive)
