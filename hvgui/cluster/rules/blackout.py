"""The judge of whether clients notice a migration. All other places only word its `Harm`."""

from collections.abc import Iterable

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.tasks import Task, TaskKind
from hvgui.cluster.results.eviction import Eviction
from hvgui.cluster.results.harm import Harm, HarmKind, VmHarm
from hvgui.cluster.results.time_range import TimeRange, is_long_blackout
from hvgui.cluster.rules.measurements.time_ranges import copies_stand_in, range_of_task
from hvgui.cluster.values.units import nanoseconds


def is_noticed(task: Task) -> bool:
    """Return whether clients noticed a task that has ended. Its times are facts, so they have no range."""
    result = task.result
    if result is None:
        return False
    return is_long_blackout(result.blackout_seconds) or result.connections_lost > 0 or result.streams_stalled > 0


def harm_of_moves(cluster: Cluster, tasks: Iterable[Task]) -> Harm:
    """Return what the migrations among the tasks of a forecast do to clients. Each is judged with its own range."""
    entries = []
    unjudged = []
    for task in tasks:
        if not task.kind.is_migration or task.vm not in cluster.vms:
            continue
        if _is_made_up(cluster, task):
            unjudged.append(task.vm)
        elif entry := harm_of_move(cluster, task):
            entries.append(entry)
    return Harm(unjudged=tuple(unjudged)).with_vms(entries)


def harm_of_move(cluster: Cluster, task: Task) -> VmHarm | None:
    """Return what a forecast migration does to the clients of its VM. None: nothing, or that isn't known."""
    result = task.result
    if result is None or _is_made_up(cluster, task):
        return None
    seconds = result.blackout_seconds
    time_range = range_of_task(cluster, task)
    kind = blackout_kind(seconds, time_range, task.kind, is_noticed=is_noticed(task))
    if kind is None:
        return None
    vm = cluster.vms[task.vm]
    loses_connections = result.connections_lost > 0 and not copies_stand_in(cluster, task)
    if time_range is not None and task.kind is not TaskKind.MOVE:
        profile = cluster.profile
        timeout = profile.guest_cluster_timeout_seconds if vm.clients.guest_cluster else profile.tcp_timeout_seconds
        fast_seconds, _ = time_range.stretched(seconds)
        loses_connections &= fast_seconds > timeout
        video = vm.clients.video
        if result.streams_stalled and video is not None and fast_seconds > video.buffer_seconds:
            kind = HarmKind.BLACKOUT  # These clients bear less than the usual ones.
    began_ns = (task.ended_ns or task.asked_ns) - nanoseconds(seconds)
    return VmHarm(
        vm.id,
        vm.name,
        kind,
        began_ns,
        seconds,
        is_part_of_job=True,
        time_range=time_range,
        loses_connections=loses_connections,
        eviction=eviction_of(cluster, task, time_range),
    )


def eviction_of(cluster: Cluster, task: Task, time_range: TimeRange | None = None) -> Eviction | None:
    """Return what a migration does to its VM as a member of a guest cluster. None: nothing."""
    vm = cluster.vms.get(task.vm)
    # A guest that shuts down for a move leaves its cluster in good order.
    if vm is None or task.result is None or task.kind is TaskKind.MOVE or copies_stand_in(cluster, task):
        return None
    is_member = vm.clients.guest_cluster
    if not is_member and not any(disk.shared for disk in vm.disks):
        return None
    limit_seconds = cluster.profile.guest_cluster_timeout_seconds
    seconds = task.result.blackout_seconds
    fast_seconds, slow_seconds = (seconds, seconds) if time_range is None else time_range.stretched(seconds)
    # The simulation adds the moment in which the network finds the VM again.
    was_simulated = is_member and task.result.connections_lost > 0
    if slow_seconds <= limit_seconds and not was_simulated:
        return None
    is_certain = is_member and (time_range is None or fast_seconds > limit_seconds)
    return Eviction(vm.name, limit_seconds, is_certain)


def blackout_kind(
    seconds: float, time_range: TimeRange | None, kind: TaskKind = TaskKind.LIVE_MIGRATION, *, is_noticed: bool = False
) -> HarmKind | None:
    """Return whether clients notice a blackout at both ends of its range, or only at one. None: at neither.

    `is_noticed`: they noticed it in the simulation, if only by a lost connection.
    """
    fast_seconds, slow_seconds = (seconds, seconds) if time_range is None else time_range.stretched(seconds)
    is_noticed = is_noticed or is_long_blackout(seconds)
    # Only the passes of a live migration can catch up with the guest at a higher speed.
    is_guess = time_range is not None and kind is TaskKind.LIVE_MIGRATION
    if is_noticed and (is_long_blackout(fast_seconds) or not is_guess):
        return HarmKind.BLACKOUT
    return HarmKind.POSSIBLE_BLACKOUT if is_noticed or is_long_blackout(slow_seconds) else None


def _is_made_up(cluster: Cluster, task: Task) -> bool:
    """Return whether a blackout only describes a memory that wasn't read. Other kinds are long with any memory."""
    return task.kind is TaskKind.LIVE_MIGRATION and copies_stand_in(cluster, task)
