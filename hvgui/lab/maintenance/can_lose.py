"""How many nodes a cluster could still lose: at one moment, and throughout a night of maintenance.

Nothing is judged here a second time. Each loss is answered by `FailureVerdicts`, as in the assessment, so capacity,
quorum and the pool all count, and one node can be lost exactly if the cluster has N-1 capacity.
"""

from __future__ import annotations

from collections.abc import Callable
from operator import is_not

import msgspec
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.events import Event
from hvgui.cluster.records.failover import isolation_seconds
from hvgui.cluster.results.maintenance_plan import CanLose
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.verdict import (
    Failure,
    FailureVerdict,
    ReasonCode,
    VerdictValue,
)
from hvgui.cluster.rules.connectivity import distance_of
from hvgui.cluster.rules.pool_health import present_outage
from hvgui.cluster.values.calendar import format_time_of_day
from hvgui.cluster.values.units import nanoseconds
from hvgui.engine.state.world import Silent, World
from hvgui.requests.checks.pool_checks import offline_cause
from hvgui.requests.failover_rules.reason_text import reason_clause
from hvgui.requests.verdicts.failure_text import (
    failure_sentence,
)
from hvgui.requests.verdicts.failures import FailureVerdicts, worst_of

_ANY_ONE = "Any one node can fail."
_AGAIN_SECONDS = 1800
"""Dynamic Memory and load balancing change the room on the nodes, so a longer time is evaluated again."""


class Tolerance(msgspec.Struct, frozen=True):
    """How many nodes may fail at once, in any combination."""

    nodes: int | None
    """0, 1 or 2; more aren't checked. None: unknown."""
    why: str
    """A sentence on what sets the limit."""
    has_price: bool = False
    """Whether a node can only fail at a price."""

    @property
    def rank(self) -> float:
        """Return the key that sorts the worst first."""
        return rank_of(self.nodes)


def rank_of(nodes: int | None) -> float:
    """Return how many nodes can be lost, as a number to compare. Unknown is between none and one."""
    return 0.5 if nodes is None else nodes


def tolerance(cluster: Cluster, time_ns: int | None = None) -> Tolerance:
    """Return how many nodes may fail now, with quorum, all volumes and all running clustered VMs remaining.

    The VMs have their load of the hour of `time_ns`, or else that of the usual peak.
    """
    verdicts = FailureVerdicts(cluster, time_ns)
    if not verdicts.up:
        return Tolerance(0, "No node is up.")
    judged = []
    for verdict in verdicts.of_each(Failure((node,)) for node in verdicts.up):
        if verdict.value is VerdictValue.NO:
            return Tolerance(0, _limit(cluster, verdict))
        judged.append(verdict)
    worst = worst_of(judged)
    if worst.value is VerdictValue.UNKNOWN:
        return Tolerance(None, f"It isn't known whether a node can fail: {reason_clause(cluster, worst.reasons[0])}.")
    if worst.value is VerdictValue.YES:
        return _of_pairs(verdicts)
    nodes = 1 if worst.reason(ReasonCode.VMS_STOPPED) else _of_pairs(verdicts).nodes
    can_fail = _ANY_ONE if nodes == 1 else "Any two nodes can fail at once."
    return Tolerance(nodes, f"{can_fail} {failure_sentence(cluster, worst)}", has_price=True)


def tolerance_up_to_one(cluster: Cluster, time_ns: int | None = None) -> Tolerance:
    """Return `tolerance` without a reason, and one node at most. That spares the prices and the pairs of nodes."""
    verdicts = FailureVerdicts(cluster, time_ns, with_prices=False)
    nodes: int | None = 1 if verdicts.up else 0
    for verdict in verdicts.of_each(Failure((node,)) for node in verdicts.up):
        if verdict.value is VerdictValue.NO:
            return Tolerance(0, "")
        if verdict.value is VerdictValue.UNKNOWN:
            nodes = None
    return Tolerance(nodes, "")


def _of_pairs(verdicts: FailureVerdicts) -> Tolerance:
    """Return the tolerance of a cluster in which any one node can fail."""
    if (pair := verdicts.of_harmful_pair()) is None:
        return Tolerance(2, "Any two nodes can fail at once. More weren't checked.")
    if pair.value is VerdictValue.UNKNOWN:
        return Tolerance(1, f"{_ANY_ONE} It isn't known whether any two can.")
    return Tolerance(1, f"{_ANY_ONE} {_limit(verdicts.cluster, pair)}")


def _limit(cluster: Cluster, verdict: FailureVerdict) -> str:
    """Return the sentence on a failure that does harm, with the cause if a pool lacks something."""
    sentence = failure_sentence(cluster, verdict)
    offline = verdict.reason(ReasonCode.VOLUMES_OFFLINE)
    if offline is None or cluster.pool.volume(offline.luns[0]) is None:
        return sentence
    cause = offline_cause(cluster, offline.luns[0], verdict.failure.nodes)
    if cause.is_by_design:
        return sentence
    return f"{sentence.removesuffix('.')}, because {cause.clause}."


class CanLoseWatcher(Silent):
    """Follows a night as its sink, and evaluates the cluster whenever its nodes, its votes or its pool change.

    In between, VMs move, and maintenance goes on while the cluster reacts to a failure. Each time therefore gets the
    worse of its beginning and its end, and what the next step takes away counts a little before that step.
    """

    every_seconds = _AGAIN_SECONDS
    ignores_progress = True

    def __init__(self, world: World, judge: Callable[[Cluster, int], Tolerance] = tolerance) -> None:
        self.least = 2.0
        """The lowest rank of the times that have been judged."""
        self._world, self._judge = world, judge
        self._band: list[CanLose] = []
        self._has_cluster_event = False
        self._due_ns = 0
        self._seen: tuple[object, ...] = ()
        self._at_start = world.cluster
        self._first_tolerance: Tolerance | None = None
        """That of `_at_start`, if it's known."""
        self._begin()

    def event(self, event: Event) -> None:
        self._has_cluster_event = self._has_cluster_event or event.vm is None

    def look(self) -> None:
        """Note what has changed. Call it after everything that happens."""
        world, cluster = self._world, self._world.cluster
        if world.pending.is_half_done:
            return
        is_due = False
        if world.now_ns >= self._due_ns:
            self._due_ns = world.now_ns + nanoseconds(_AGAIN_SECONDS)
            is_due = self._has_other_room()
        seen = (cluster.maintenance, cluster.pool, _is_failing_over(world))
        # Records never change, so comparing their identities is enough.
        if not (self._has_cluster_event or is_due or any(map(is_not, seen, self._seen))):
            return
        self._has_cluster_event, self._seen = False, seen
        if _situation(world) != self._situation:
            self._end()
            self._begin()
        elif is_due:
            # Only the VMs have changed, so the end of this time is judged like the beginning of the next.
            at_last = self._end()
            self._begin()
            self._first_tolerance = at_last

    def band(self) -> tuple[CanLose, ...]:
        """End the watch, and return what could be lost at each time since it began."""
        self._end()
        return tuple(self._band)

    def _begin(self) -> None:
        world, cluster = self._world, self._world.cluster
        self._since_ns = world.now_ns
        self._situation = _situation(world)
        self._seen = (cluster.maintenance, cluster.pool, _is_failing_over(world))
        self._due_ns = world.now_ns + nanoseconds(_AGAIN_SECONDS)
        self._lead_ns = 0 if world.silent_nodes else _lead_ns(self._at_start, cluster)
        self._at_start = cluster.fork()
        self._first_tolerance = None
        self._was_failing_over = bool(world.silent_nodes)

    def _end(self) -> Tolerance | None:
        """Add the time since `_begin` to the band. Returns the tolerance at its end, if that had to be judged."""
        now_ns, then = self._world.now_ns, None
        if now_ns == self._since_ns:
            return None
        if self._was_failing_over:
            lowest = Tolerance(None, "The cluster hasn't yet reacted to the failure of a node.")
        else:
            lowest = self._first_tolerance or self._judge(self._at_start, self._since_ns)
            last = None if lowest.nodes == 0 else self._cluster_at_end()
            if last is not None:
                then = self._judge(last, now_ns)
            if then is not None and then.rank < lowest.rank:
                lowest = replace(then, why=f"By {format_time_of_day(now_ns)}: {then.why}")
        self.least = min(self.least, lowest.rank)
        new = _band_part(self._since_ns, now_ns, lowest)
        self._warn_ahead(new)
        if self._band and replace(self._band[-1], start_ns=new.start_ns, end_ns=now_ns) == new:
            new = replace(new, start_ns=self._band.pop().start_ns)
        self._band.append(new)
        return then

    def _warn_ahead(self, new: CanLose) -> None:
        """Lower the end of the band so far to a new part, where the cluster wouldn't have reacted to a failure yet."""
        from_ns = new.start_ns - self._lead_ns
        lowered = list[CanLose]()
        why = f"The next step begins before the cluster has reacted to a failure. {new.why}"
        while self._band and self._band[-1].end_ns > from_ns:
            old = self._band.pop()
            if rank_of(old.nodes) <= rank_of(new.nodes):
                lowered.append(old)
                continue
            lowered.append(replace(new, start_ns=max(from_ns, old.start_ns), end_ns=old.end_ns, why=why))
            if old.start_ns < from_ns:
                lowered.append(replace(old, end_ns=from_ns))
        self._band += reversed(lowered)

    def _has_other_room(self) -> bool:
        first, now = self._at_start, self._world.cluster
        return any(first.free_bytes_on(node) != now.free_bytes_on(node) for node in first.nodes)

    def _cluster_at_end(self) -> Cluster | None:
        """Return the cluster just before the present change: its VMs are as they are now, and all else as it was.

        None: no VM has changed, or a failure has just changed them.
        """
        first, now = self._at_start, self._world.cluster
        if not self._has_other_room() or _is_failing_over(self._world):
            return None
        last = now.fork()
        for records in (first.nodes, first.luns, first.volumes):
            for record in records.values():
                last.put(record)
        # The next step has already begun to move or to start VMs.
        for task in now.tasks.values():
            if task.asked_ns == self._world.now_ns:
                last.end_task(task.id)
        for node in first.nodes.values():
            if not node.is_up:
                for vm in now.vms_on(node.id):
                    last.put(first.vms[vm])
        last.put(first.pool)
        last.put(first.quorum)
        return last


def _lead_ns(before: Cluster, now: Cluster) -> int:
    """Return how long before this change a node can fail, and the change still affects the outcome.

    With a pool it can't, because no node is drained or restarted while another one's drives are missing.
    """
    changes = [(node, now.nodes[node.id]) for node in before.nodes.values()]
    is_paused = any(was.takes_vms and not node.takes_vms for was, node in changes)
    is_stopped = any(was.is_up and not node.is_up for was, node in changes)
    if now.pool.exists or not (is_paused or is_stopped):
        return 0
    heartbeat = now.heartbeat
    distances = {distance_of(now, node) for node in now.nodes}
    seconds = max(heartbeat.detection_seconds(distance) + heartbeat.delay_seconds(distance) for distance in distances)
    if is_paused:
        periods = {0.0, *(vm.resiliency_seconds for vm in now.vms.values())}
        seconds += max(isolation_seconds(now.profile, now.resiliency, period) for period in periods)
        seconds += now.profile.timings.group_move_seconds + now.profile.timings.boot_seconds
    return nanoseconds(seconds + now.profile.failures.regroup_seconds)


def _is_failing_over(world: World) -> bool:
    return bool(world.silent_nodes or world.failed_vms)


def _situation(world: World) -> object:
    """Return everything that the tolerance depends on, except for where the VMs are."""
    cluster = world.cluster
    return (
        [(node.is_up, node.takes_vms, node.has_vote) for node in cluster.nodes.values()],
        cluster.quorum,
        {(repair.node, repair.drive) for volume in cluster.pool.volumes for repair in volume.repairs},
        present_outage(cluster),
        (bool(world.silent_nodes), bool(world.failed_vms), cluster.maintenance.present is None),
    )


def _band_part(start_ns: int, end_ns: int, limit: Tolerance) -> CanLose:
    """Return a part of the band. While maintenance is in progress, the nodes are counted besides its own."""
    if limit.nodes is None:
        return CanLose(start_ns, end_ns, None, "unknown", Rating.UNKNOWN, limit.why)
    label = "1 node" if limit.nodes == 1 else f"{limit.nodes} nodes"
    rating = Rating.GOOD if limit.nodes and not limit.has_price else Rating.WARNING
    return CanLose(start_ns, end_ns, limit.nodes, label, rating, limit.why)
