"""Findings on Storage Spaces Direct: its drives, its reserve, and volumes that one failure takes offline."""

from __future__ import annotations

from collections.abc import Callable, Iterator

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage_pool import Drive, DriveState, Health, Resiliency
from hvgui.cluster.results.assessment import Aspect
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.pool_capacity import capacity, has_room_for_repair
from hvgui.cluster.rules.pool_health import drive_name, health
from hvgui.cluster.rules.thin_volumes import is_above_alert
from hvgui.cluster.values.names import plural
from hvgui.lab.health.evidence import HealthEvidence
from hvgui.requests.checks.pool_checks import volume_names
from hvgui.requests.core.problems import capitalized
from hvgui.requests.findings.drives import drive_finding, go_offline, weak_drive
from hvgui.requests.findings.parts import (
    CRITICAL,
    WARNING,
    as_finding,
    key_of,
    of_pool,
    of_volume,
    with_button,
)
from hvgui.requests.health.report import HealthFinding, HealthFix, Urgency
from hvgui.requests.storage.pool import AddDrives, ReplaceDrive

_MAX_NEW_DRIVES = 12


def pool_findings(evidence: HealthEvidence) -> Iterator[HealthFinding]:
    """Return the findings on the pool. A missing node or drive stands for the degraded volumes that it causes."""
    cluster, assessment = evidence.cluster, evidence.assessment
    for doubt in assessment.about(Aspect.POOL):
        consequence = "What failures and patch nights do to its volumes may differ from the simulation."
        fix = HealthFix("Read the cluster again with the current collector, once its pool is healthy.")
        objects = (of_pool(cluster),)
        yield HealthFinding(
            "not-read:pool", WARNING, doubt.title, consequence, objects, fix, details=(doubt.sentence,), is_gap=True
        )
    if not cluster.pool.exists:
        return
    present = [drive for drive in cluster.pool.drives if drive.node in cluster.nodes]
    failed = [drive for drive in present if drive.state is not DriveState.OK]
    yield from (_failed_drive(evidence, drive) for drive in failed)
    yield from (_weak_drive(evidence, drive) for drive in cluster.pool.weak_drives if drive in present)
    is_explained = bool(failed) or any(not node.is_up for node in evidence.absent)
    for found in assessment.about(Aspect.POOL_HEALTH):
        is_offline = found.rating is Rating.BAD
        if is_offline or not is_explained:
            advice = "Restore the missing nodes and drives." if is_offline else _until_healthy(cluster)
            yield HealthFinding(
                key_of("pool", found.subject),
                CRITICAL if is_offline or _at_risk(evidence) else WARNING,
                found.title,
                found.sentence if is_offline else _at_risk(evidence) or "Don't take out a node until they are healthy.",
                (of_pool(cluster),),
                HealthFix(advice),
                Urgency.NOW,
                details=() if is_offline else (found.sentence,),
            )
    yield from _space_findings(evidence)
    if not failed:
        for found in assessment.about(Aspect.POOL_RESERVE):
            finding = as_finding(found, "pool-reserve", (of_pool(cluster),), Urgency.ON_FAILURE)
            fix = more_drives_fix(cluster, _has_reserve) or finding.fix
            yield replace(finding, fix=fix, explains=("pool-reserve",))
    is_told = is_explained or assessment.about(Aspect.POOL_HEALTH) or evidence.without_quorum
    if not is_told and (risk := _at_risk(evidence)):
        title, fix = "The pool can't lose every node or drive", HealthFix("Add a witness, nodes or drives.")
        yield HealthFinding("pool-at-risk", CRITICAL, title, risk, (of_pool(cluster),), fix, Urgency.ON_FAILURE)
    yield from _two_copies(cluster)


def _two_copies(cluster: Cluster) -> Iterator[HealthFinding]:
    """Return the volumes in use that have two copies, although there are nodes for three."""
    pool = cluster.pool
    if len(pool.nodes) < 3 or pool.spans_racks or cluster.pool_doubt:
        return
    used = {volume.lun for volume in cluster.volumes.values() if cluster.vms_on_volume(volume.id)}
    two_way = (volume for volume in pool.volumes if volume.resiliency is Resiliency.TWO_WAY)
    if luns := [volume.lun for volume in two_way if volume.lun in used and not volume.is_unprotected]:
        yield HealthFinding(
            "two-copies",
            WARNING,
            f"{volume_names(cluster, luns)} {plural(len(luns), 'has', 'have')} only two copies",
            f"If a drive fails while another node is down, as in a patch night, {go_offline(cluster, luns)}.",
            tuple(of_volume(volume) for volume in cluster.volumes.values() if volume.lun in luns),
            HealthFix(f"Move {plural(len(luns), 'its', 'their')} VMs to a three-way mirror."),
            Urgency.IN_MAINTENANCE,
        )


def more_drives_fix(cluster: Cluster, is_enough: Callable[[Cluster], bool]) -> HealthFix | None:
    """Return the fix with the fewest new drives per node that are enough. None: the lab can't add that many now."""
    pool, grown = cluster.pool, cluster.fork()
    for request in map(AddDrives, range(1, _MAX_NEW_DRIVES + 1)):
        if pool.assumed or request.refusals(cluster):
            return None
        new = (drive for node in pool.nodes for drive in request.drives_of(cluster, node))
        grown.put(replace(pool, drives=(*pool.drives, *new)))
        if is_enough(grown):
            title = request.title(cluster)
            question = f"{title}? hvgui doesn't know whether the servers have free bays."
            return HealthFix(f"{title}.", "Add drives", (request,), question)
    return None


def _has_reserve(cluster: Cluster) -> bool:
    return capacity(cluster.pool).free_bytes > 0 and has_room_for_repair(cluster.pool, one_more=True)


def _space_findings(evidence: HealthEvidence) -> Iterator[HealthFinding]:
    cluster = evidence.cluster
    for statement in evidence.assessment.about(Aspect.POOL_SPACE):
        urgency = Urgency.NOW if statement.rating is Rating.BAD else Urgency.SOON
        finding = as_finding(statement, "pool-space", (of_pool(cluster),), urgency)
        fix = more_drives_fix(cluster, lambda grown: not is_above_alert(grown.pool)) or finding.fix
        yield replace(finding, fix=fix, explains=("pool-reserve",))


def _until_healthy(cluster: Cluster) -> str:
    if cluster.pool.drained:
        return "Resume the paused node when the work is done, and wait for the repair."
    if cluster.pool.in_maintenance:
        return "Resume the drives (storage maintenance mode in Windows) when the work is done, and wait for the repair."
    return "Wait for the repair."


def _at_risk(evidence: HealthEvidence) -> str:
    """Return a sentence on the single failure that takes volumes offline. Empty: there is none."""
    found = (statement for statement in evidence.assessment.about(Aspect.POOL_FAILURES) if statement.rating.is_trouble)
    return next((statement.sentence for statement in found), "")


def _failed_drive(evidence: HealthEvidence, drive: Drive) -> HealthFinding:
    cluster, risk = evidence.cluster, _at_risk(evidence)
    is_degraded = any(state is not Health.HEALTHY for state in health(cluster).values())
    is_stuck = is_degraded and not has_room_for_repair(cluster.pool)
    if risk:
        consequence = risk
    elif is_stuck:
        consequence = "The pool has no room to rebuild it, so its volumes stay degraded."
    elif is_degraded:
        consequence = "The volumes are degraded until it's rebuilt. Don't take out a node meanwhile."
    elif has_room_for_repair(cluster.pool, one_more=True):
        consequence = "All volumes are healthy, but the pool has less room."
    else:
        consequence = "The pool has no room left to rebuild another drive."
    title = f"{capitalized(drive_name(cluster, drive.key))} has failed"
    finding = drive_finding(cluster, drive, title, consequence, is_critical=bool(risk) or is_degraded)
    return with_button(cluster, finding, "Replace", [ReplaceDrive(drive.node, drive.number)])


def _weak_drive(evidence: HealthEvidence, drive: Drive) -> HealthFinding:
    cluster = evidence.cluster
    repairs = (outcome.repair_seconds for outcome in evidence.drive_failures if outcome.case.drive == drive.key)
    finding = weak_drive(cluster, drive, next(repairs, None))
    question = _one_copy_question(cluster, drive_name(cluster, drive.key))
    return with_button(cluster, finding, "Replace", [ReplaceDrive(drive.node, drive.number)], question)


def _one_copy_question(cluster: Cluster, drive: str) -> str:
    """Return what to confirm before a drive that still works is taken out. Empty: no volume is a two-way mirror."""
    luns = [volume.lun for volume in cluster.pool.volumes if volume.resiliency is Resiliency.TWO_WAY]
    if not luns:
        return ""
    mirrors = f"{volume_names(cluster, luns)} {plural(len(luns), 'is a two-way mirror', 'are two-way mirrors')}"
    return (
        f"Replace {drive} now? {mirrors}, so the data on this drive has no second copy until the rebuild ends. "
        "Check your backup first."
    )
