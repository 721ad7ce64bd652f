"""Calculates how many more nodes a cluster could lose: at one moment, and throughout a night of maintenance.

`tolerance` answers for one moment. Each loss is judged by `FailureVerdicts`, as in the assessment, so capacity, quorum
and the pool all count, and one node can be lost exactly if the cluster has N-1 capacity.

`can_lose_of` answers for a night. Its result is the *band* in the plan's chart: consecutive periods, each with its
tolerance. A *rank* is a number of nodes in which "unknown" can be compared too; see `rank_of`.
"""

from collections.abc import Callable
from operator import is_not

import msgspec
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.events import Event
from hvgui.cluster.records.failover import isolation_seconds
from hvgui.cluster.records.settings import PlanState
from hvgui.cluster.results.maintenance_plan import CanLose, MaintenanceChoices
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.verdict import (
    Failure,
    FailureVerdict,
    ReasonCode,
    VerdictValue,
)
from hvgui.cluster.rules.network.connectivity import distance_of
from hvgui.cluster.rules.storage.pool_health import present_outage
from hvgui.cluster.rules.vms.boots import failover_boot_seconds
from hvgui.cluster.values.calendar import DAY_NS, format_time_of_day
from hvgui.cluster.values.units import nanoseconds
from hvgui.engine.state.world import Silent, World
from hvgui.lab.maintenance.choices import MAX_DAYS, window_of
from hvgui.lab.maintenance.night import advance_to_end_of_plan, advance_until, begin_night
from hvgui.lab.what_if.trial import Pause
from hvgui.requests.checks.storage.pool_checks import offline_cause
from hvgui.requests.failover_rules.reason_text import reason_clause
from hvgui.requests.verdicts.failure_text import (
    failure_sentence,
)
from hvgui.requests.verdicts.failures import FailureVerdicts, worst_of

_ANY_ONE = "Any one node can fail."
_RECHECK_SECONDS = 1800
"""Dynamic Memory and load balancing change the nodes' free memory, so a period is split after this long."""


class Tolerance(msgspec.Struct, frozen=True):
    """How many nodes may fail at once, in any combination."""

    nodes: int | None
    """0, 1 or 2; more aren't checked. None: unknown."""
    why: str
    """A sentence on what sets the limit."""
    has_price: bool = False
    """Whether the cluster only survives at a cost, such as stopping other VMs to make room."""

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
            return Tolerance(0, _harm_sentence(cluster, verdict))
        judged.append(verdict)
    worst = worst_of(judged)
    if worst.value is VerdictValue.UNKNOWN:
        return Tolerance(None, f"It isn't known whether a node can fail: {reason_clause(cluster, worst.reasons[0])}.")
    if worst.value is VerdictValue.YES:
        return _tolerance_of_pairs(verdicts)
    nodes = 1 if worst.reason(ReasonCode.VMS_STOPPED) else _tolerance_of_pairs(verdicts).nodes
    can_fail = _ANY_ONE if nodes == 1 else "Any two nodes can fail at once."
    return Tolerance(nodes, f"{can_fail} {failure_sentence(cluster, worst)}", has_price=True)


def tolerance_up_to_one(cluster: Cluster, time_ns: int | None = None) -> Tolerance:
    """Return a faster `tolerance` that has no reason, ignores costs, and doesn't try pairs of nodes."""
    verdicts = FailureVerdicts(cluster, time_ns, with_prices=False)
    nodes: int | None = 1 if verdicts.up else 0
    for verdict in verdicts.of_each(Failure((node,)) for node in verdicts.up):
        if verdict.value is VerdictValue.NO:
            return Tolerance(0, "")
        if verdict.value is VerdictValue.UNKNOWN:
            nodes = None
    return Tolerance(nodes, "")


def _tolerance_of_pairs(verdicts: FailureVerdicts) -> Tolerance:
    """Return the tolerance of a cluster in which any one node can fail."""
    if (pair := verdicts.of_harmful_pair()) is None:
        return Tolerance(2, "Any two nodes can fail at once. More weren't checked.")
    if pair.value is VerdictValue.UNKNOWN:
        return Tolerance(1, f"{_ANY_ONE} It isn't known whether any two can.")
    return Tolerance(1, f"{_ANY_ONE} {_harm_sentence(verdicts.cluster, pair)}")


def _harm_sentence(cluster: Cluster, verdict: FailureVerdict) -> str:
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
    """A sink that builds the band of a night. A new period begins whenever the nodes, votes or pool change.

    VMs move during a period, so it gets the worse of the tolerances at its beginning and its end. Maintenance also goes
    on while the cluster reacts to a failure, so a step that lowers the tolerance counts from a little before it begins.
    """

    every_seconds = _RECHECK_SECONDS
    ignores_progress = True

    def __init__(self, world: World, judge: Callable[[Cluster, int], Tolerance] = tolerance) -> None:
        self.least = 2.0
        """The lowest rank of the periods that have ended."""
        self._world, self._judge = world, judge
        self._band: list[CanLose] = []
        self._has_cluster_event = False
        self._due_ns = 0
        self._seen: tuple[object, ...] = ()
        self._at_start = world.cluster
        self._first_tolerance: Tolerance | None = None
        """The tolerance of `_at_start`, if it has been calculated already."""
        self._begin()

    def event(self, event: Event) -> None:
        self._has_cluster_event = self._has_cluster_event or event.vm is None

    def look(self) -> None:
        """Begin a new period if the cluster has changed. Call it after each step of the simulation."""
        world, cluster = self._world, self._world.cluster
        if world.pending.is_half_done:
            return
        is_due = False
        if world.now_ns >= self._due_ns:
            self._due_ns = world.now_ns + nanoseconds(_RECHECK_SECONDS)
            is_due = self._has_free_memory_changed()
        seen = (cluster.maintenance, cluster.pool, _is_failing_over(world))
        # Records never change, so comparing their identities is enough.
        if not (self._has_cluster_event or is_due or any(map(is_not, seen, self._seen, strict=False))):
            return
        self._has_cluster_event, self._seen = False, seen
        if _situation(world) != self._situation:
            self._end()
            self._begin()
        elif is_due:
            # Only the VMs have changed, so this period ends with the tolerance that the next one begins with.
            tolerance_at_end = self._end()
            self._begin()
            self._first_tolerance = tolerance_at_end

    def band(self) -> tuple[CanLose, ...]:
        """End the last period, and return all periods since watching began."""
        self._end()
        return tuple(self._band)

    def _begin(self) -> None:
        """Begin a period at the present moment."""
        world, cluster = self._world, self._world.cluster
        self._since_ns = world.now_ns
        self._situation = _situation(world)
        self._seen = (cluster.maintenance, cluster.pool, _is_failing_over(world))
        self._due_ns = world.now_ns + nanoseconds(_RECHECK_SECONDS)
        self._lead_ns = 0 if world.silent_nodes else _lead_ns(self._at_start, cluster)
        self._at_start = cluster.fork()
        self._first_tolerance = None
        self._was_failing_over = bool(world.silent_nodes)

    def _end(self) -> Tolerance | None:
        """Add the present period to the band. Returns the tolerance at its end, if that had to be calculated."""
        now_ns = self._world.now_ns
        if now_ns == self._since_ns:
            return None
        at_end = None
        if self._was_failing_over:
            lowest = Tolerance(None, "The cluster hasn't yet reacted to the failure of a node.")
        else:
            lowest = self._first_tolerance or self._judge(self._at_start, self._since_ns)
            cluster_at_end = None if lowest.nodes == 0 else self._cluster_at_end()
            if cluster_at_end is not None:
                at_end = self._judge(cluster_at_end, now_ns)
            if at_end is not None and at_end.rank < lowest.rank:
                lowest = replace(at_end, why=f"By {format_time_of_day(now_ns)}: {at_end.why}")
        self.least = min(self.least, lowest.rank)
        new = _band_part(self._since_ns, now_ns, lowest)
        self._lower_lead_time(new)
        # Neighboring periods that differ only in their times are merged.
        if self._band and replace(self._band[-1], start_ns=new.start_ns, end_ns=now_ns) == new:
            new = replace(new, start_ns=self._band.pop().start_ns)
        self._band.append(new)
        return at_end

    def _lower_lead_time(self, new: CanLose) -> None:
        """Lower the `_lead_ns` before a new period to its tolerance, because a failure then reaches into it."""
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

    def _has_free_memory_changed(self) -> bool:
        first, now = self._at_start, self._world.cluster
        return any(first.free_bytes_on(node) != now.free_bytes_on(node) for node in first.nodes)

    def _cluster_at_end(self) -> Cluster | None:
        """Return the cluster just before the present change: its VMs are as they are now, and all else as it was.

        None: no VM has changed, or a failure has just changed them.
        """
        first, now = self._at_start, self._world.cluster
        if not self._has_free_memory_changed() or _is_failing_over(self._world):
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
    """Return how long before a node is paused or stopped another one can fail, and still not have been recovered.

    It's 0 with a pool, because no node is drained or restarted while another one's drives are missing.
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
        seconds += now.profile.timings.group_move_seconds + failover_boot_seconds(now)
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


def can_lose_of(start: World, pause: Pause, *, choices: MaintenanceChoices) -> tuple[CanLose, ...]:
    """Return how many nodes could be lost at each time until the window and maintenance end. This is a `Job`."""
    world = start.fork()
    watcher = CanLoseWatcher(world)
    if not begin_night(world, choices, watcher):
        advance_to_end_of_plan(world, watcher, pause, watcher.look)

    def never() -> bool:
        watcher.look()
        return False

    advance_until(world, max(world.now_ns, window_of(choices)[1]), watcher, pause, never)
    return watcher.band()


def least_to_lose(start: World, pause: Pause, *, choices: MaintenanceChoices, enough: float) -> float:
    """Return the lowest rank of a night with some choices, or `enough` if that is lower. This is a `Job`.

    It returns as soon as no node can be lost. Once the VMs have moved back, the choices don't matter anymore.
    """
    world = start.fork()

    def judge(cluster: Cluster, time_ns: int) -> Tolerance:
        # Pairs of nodes take most of the time. They no longer matter once a time has allowed fewer than two.
        if min(watcher.least, enough) > 1:
            return tolerance(cluster, time_ns)
        return tolerance_up_to_one(cluster, time_ns)

    watcher = CanLoseWatcher(world, judge)

    def is_known() -> bool:
        watcher.look()
        return watcher.least == 0

    if not begin_night(world, choices, watcher):
        last_ns = world.now_ns + MAX_DAYS * DAY_NS
        advance_until(world, last_ns, watcher, pause, lambda: is_known() or world.cluster.maintenance.present is None)
    if not choices.moves_back or world.cluster.maintenance.state is not PlanState.COMPLETED:
        advance_until(world, max(world.now_ns, window_of(choices)[1]), watcher, pause, is_known)
    watcher.band()
    return min(watcher.least, enough)
