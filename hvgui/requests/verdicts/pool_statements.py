"""Statements on Storage Spaces Direct: health, drives, space, reserve, and the failures that volumes survive."""

from collections.abc import Iterator, Sequence
from math import inf

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage_pool import DriveState, Health
from hvgui.cluster.results.assessment import WHOLE_CLUSTER, Aspect, Statement, stated
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.knowledge.last_known import is_pool_state_old
from hvgui.cluster.rules.storage.pool_capacity import has_room_for_repair, unallocated_bytes
from hvgui.cluster.rules.storage.pool_health import (
    Loss,
    PoolOutage,
    drive_name,
    health,
    outlook,
    repair_progress,
    why_offline,
    why_unhealthy,
)
from hvgui.cluster.rules.storage.thin_volumes import allocated_share, is_full
from hvgui.cluster.values.ids import LunId
from hvgui.cluster.values.names import list_names, plural
from hvgui.cluster.values.units import format_bytes, format_percent, format_seconds
from hvgui.requests.checks.storage.pool_checks import offline_cause, rounded, volume_names
from hvgui.requests.core.request import node_name
from hvgui.requests.findings.drives import failed_drives, full_pool, weak_drive
from hvgui.requests.findings.parts import as_statement

MORE_RESERVE = "Add drives, or make volumes smaller, until one drive per node is unallocated, up to four."


def pool_statements(cluster: Cluster) -> Iterator[Statement]:
    """Return what is wrong with the pool now."""
    yield from _pool_health(cluster)
    yield from _pool_drives(cluster)
    yield from pool_space_statements(cluster)
    yield from pool_reserve_statements(cluster)


def _pool_health(cluster: Cluster) -> Iterator[Statement]:
    """Return a statement on the volumes that are offline, and one on the others that aren't healthy."""
    states = health(cluster)
    offline = [lun for lun, state in states.items() if state is Health.OFFLINE]
    if offline:
        names = volume_names(cluster, offline)
        why = why_offline(cluster, offline[0])
        yield Statement(
            Aspect.POOL_HEALTH,
            Rating.BAD,
            f"{_volumes_are(cluster, offline)} offline",
            f"{names} {_are(offline)} offline because {why}.",
            f"{names} will be offline because {why}.",
            subject="offline",
            amount=len(offline),
        )
    degraded = [lun for lun, state in states.items() if state in (Health.DEGRADED, Health.REPAIRING)]
    if not degraded:
        return
    title = f"{_volumes_are(cluster, degraded)} degraded"
    progress = repair_progress(cluster.pool)
    worst = max(degraded, key=lambda lun: len(why_unhealthy(cluster, lun)))
    sentence = f"{volume_names(cluster, degraded)} {_are(degraded)} degraded because {why_unhealthy(cluster, worst)}."
    if cluster.pool.is_repairing and progress.seconds_left < inf:
        title = f"{_volumes_are(cluster, degraded)} being repaired"
        left = progress.total_bytes - progress.done_bytes
        time = format_seconds(rounded(progress.seconds_left))
        sentence += f" The repair has {format_bytes(left)} left, which takes an estimated {time}."
    # Forecasts don't mention it, because it follows from any node or drive that is taken out.
    yield Statement(
        Aspect.POOL_HEALTH, Rating.WARNING, title, sentence, forecast="", subject="degraded", amount=len(degraded)
    )


def _pool_drives(cluster: Cluster) -> Iterator[Statement]:
    """Return a statement on each drive that has failed, or has a warning."""
    weak = [(drive, weak_drive(cluster, drive)) for drive in cluster.pool.weak_drives if drive.node in cluster.nodes]
    for drive, finding in (*failed_drives(cluster), *weak):
        statement = as_statement(finding, Aspect.POOL_DRIVES, drive_name(cluster, drive.key))
        yield replace(statement, node=drive.node)


def _are(luns: Sequence[LunId]) -> str:
    return plural(len(luns), "is", "are")


def _volumes_are(cluster: Cluster, luns: Sequence[LunId]) -> str:
    if len(luns) == 1:
        return f"{volume_names(cluster, luns)} is"
    return f"{len(luns):,} volumes are"


def pool_space_statements(cluster: Cluster) -> Iterator[Statement]:
    """Return the statement that the pool is running out of space for its thin volumes."""
    pool = cluster.pool
    finding = full_pool(cluster)
    if finding is None:
        return
    share = allocated_share(pool)
    if is_full(pool):
        names = volume_names(cluster, [volume.lun for volume in pool.thin_volumes])
        full = f"full, so nothing more can be written to {names}, whatever is free there"
    else:
        free = format_bytes(unallocated_bytes(pool))
        full = f"{format_percent(share)} full, with {free} left for its thin volumes and their copies"
    rating = finding.severity.rating
    statement = stated(
        Aspect.POOL_SPACE,
        rating,
        finding.title,
        finding.consequence,
        finding.fix.advice,
        "pool-full",
        subject=WHOLE_CLUSTER,
    )
    yield replace(statement, forecast=f"The pool will be {full}.", amount=share)


def pool_reserve_statements(cluster: Cluster) -> Iterator[Statement]:
    """Return the statement that there is no room to rebuild the drives that are lost, or the next one."""
    pool = cluster.pool
    if not pool.volumes or has_room_for_repair(pool, one_more=True):
        return
    lost = [
        drive_name(cluster, drive.key)
        for drive in pool.drives
        if drive.state is not DriveState.OK and not drive.is_cache
    ]
    if lost and not has_room_for_repair(pool):
        rating = Rating.BAD
        title = "No room for the repair"
        lack = f"no room to rebuild the data of {list_names(lost)} without a replacement"
        consequence = f"The pool has {lack}."
    else:
        drive = "another drive" if lost else "a drive"
        rating = Rating.WARNING
        title = f"The pool has no room to rebuild {drive}"
        lack = f"too little reserve: if {drive} fails, there is no room to rebuild it"
        consequence = "If one fails, the volumes stay degraded until it's replaced."
    statement = stated(
        Aspect.POOL_RESERVE, rating, title, consequence, MORE_RESERVE, "pool-reserve", subject=WHOLE_CLUSTER
    )
    yield replace(statement, forecast=f"The pool will have {lack}.")


def pool_failures(cluster: Cluster) -> Iterator[Statement]:
    """Return a statement on which additional failures the pool's volumes can survive."""
    states = health(cluster)
    online = [lun for lun, state in states.items() if state is not Health.OFFLINE]
    if not online:
        return

    def at_risk(loss: Loss) -> dict[LunId, PoolOutage]:
        outages = outlook(cluster, loss)
        return {lun: outage for lun in online if (outage := outages[lun]) is not None}

    for loss in (Loss.DRIVE, Loss.NODE):
        if risks := at_risk(loss):
            first = next(iter(risks.values()))
            failed = [
                *(node_name(cluster, node) for node in first.nodes),
                *(drive_name(cluster, key) for key in first.drives),
            ]
            if not failed:
                return  # The cluster has lost quorum, which has its own statement.
            luns = [lun for lun, outage in risks.items() if outage == first]
            cause = offline_cause(cluster, luns[0], first.nodes, first.drives)
            names = volume_names(cluster, luns)
            if_it_fails = f"if {failed[0]} fails"
            # What a degraded volume lacks has its own statement.
            if not cause.is_by_design and states[luns[0]] is Health.HEALTHY:
                if_it_fails += f", because {cause.clause}"
            # The failure of a node has its verdict, which says the same in a forecast.
            yield Statement(
                Aspect.POOL_FAILURES,
                Rating.WARNING,
                f"Losing {loss.value} takes volumes offline",
                f"{names} {plural(len(luns), 'goes', 'go')} offline {if_it_fails}.",
                f"{names} will go offline {if_it_fails}." if loss is Loss.DRIVE else "",
                subject=WHOLE_CLUSTER,
                amount=len(risks),
            )
            return
    if len(online) < len(states) or cluster.pool_doubt or is_pool_state_old(cluster):
        return
    if not at_risk(Loss.TWO_NODES):
        survivable = "two nodes"
        limit = "any two nodes fail"
    elif not at_risk(Loss.NODE_AND_DRIVE):
        survivable = "a node and a drive"
        limit = "a node and a drive fail, but not if two nodes fail"
    else:
        survivable = "a node or a drive"
        limit = "one node or one drive fails, but not if a node and a drive fail"
    sentence = f"All volumes of the pool stay online if {limit}."
    if has_room_for_repair(cluster.pool, one_more=True):
        sentence += " The pool has room to rebuild a drive."
    yield Statement(
        Aspect.POOL_FAILURES,
        Rating.GOOD,
        f"Volumes can lose {survivable}",
        sentence,
        forecast="",
        subject=WHOLE_CLUSTER,
    )
