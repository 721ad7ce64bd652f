"""Findings on Storage Spaces Direct: its drives, its reserve, and volumes that one failure takes offline."""

from collections.abc import Callable, Iterator

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.accepted_risks import POOL_AT_RISK
from hvgui.cluster.records.storage_pool import Drive, Resiliency
from hvgui.cluster.results.assessment import Aspect, Statement
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.severity import Urgency
from hvgui.cluster.rules.storage.pool_capacity import capacity, has_room_for_repair
from hvgui.cluster.rules.storage.pool_health import drive_name
from hvgui.cluster.rules.storage.thin_volumes import is_above_alert
from hvgui.cluster.values.names import plural
from hvgui.lab.findings.evidence import Evidence
from hvgui.requests.checks.storage.pool_checks import volume_names
from hvgui.requests.findings.drives import failed_drives, two_copies_findings, weak_drive, weak_drives
from hvgui.requests.findings.parts import (
    CRITICAL,
    WARNING,
    as_finding,
    key_of,
    of_pool,
    with_button,
)
from hvgui.requests.health.report import HealthFinding, HealthFix
from hvgui.requests.storage.pool import AddDrives, ReplaceDrive

_MAX_NEW_DRIVES = 12


def pool_findings(evidence: Evidence) -> Iterator[HealthFinding]:
    """Yield the findings on the pool. Degraded volumes aren't listed if a missing node or drive explains them."""
    cluster = evidence.cluster
    assessment = evidence.assessment
    for doubt in assessment.about(Aspect.POOL):
        yield HealthFinding(
            "not-read:pool",
            WARNING,
            doubt.title,
            "What failures and patch nights do to its volumes may differ from the simulation.",
            (of_pool(cluster),),
            HealthFix("Read the cluster again with the current collector, once its pool is healthy."),
            details=(doubt.sentence,),
            is_gap=True,
        )
    if not cluster.pool.exists:
        return

    drive_failures = [_failed_drive_finding(evidence, drive, finding) for drive, finding in failed_drives(cluster)]
    yield from drive_failures
    for drive in weak_drives(cluster):
        yield _weak_drive_finding(evidence, drive)

    has_critical_drive = any(finding.severity is CRITICAL for finding in drive_failures)
    is_degradation_explained = has_critical_drive or any(not node.is_up for node in evidence.absent)
    for statement in assessment.about(Aspect.POOL_HEALTH):
        if statement.rating is Rating.BAD or not is_degradation_explained:
            yield _unhealthy_volumes_finding(cluster, statement)

    for statement in assessment.about(Aspect.POOL_SPACE):
        urgency = Urgency.NOW if statement.rating is Rating.BAD else Urgency.SOON
        yield _shortage_finding(cluster, statement, "pool-space", urgency, lambda grown: not is_above_alert(grown.pool))
    if not drive_failures:
        for statement in assessment.about(Aspect.POOL_RESERVE):
            yield _shortage_finding(cluster, statement, "pool-reserve", Urgency.ON_FAILURE, _has_reserve)
    if not is_degradation_explained:
        yield from _single_failure_findings(evidence)
    yield from two_copies_findings(cluster)


def _shortage_finding(
    cluster: Cluster, statement: Statement, key: str, urgency: Urgency, is_enough: Callable[[Cluster], bool]
) -> HealthFinding:
    """Return a statement on the pool's free space, with the drives that would end the shortage."""
    finding = as_finding(statement, key, (of_pool(cluster),), urgency)
    return replace(finding, fix=more_drives_fix(cluster, is_enough) or finding.fix, explains=("pool-reserve",))


def _single_failure_findings(evidence: Evidence) -> Iterator[HealthFinding]:
    """Yield a finding if one more failure takes volumes offline, which is more serious than that they are degraded."""
    cluster = evidence.cluster
    unhealthy = evidence.assessment.about(Aspect.POOL_HEALTH)
    is_already_offline = any(statement.rating is Rating.BAD for statement in unhealthy)
    if is_already_offline or evidence.without_quorum:
        return
    if risk := _risk_sentence(evidence):
        fix = HealthFix(_repair_advice(cluster) if unhealthy else "Add a witness, nodes or drives.")
        title = "The pool can't lose every node or drive"
        yield HealthFinding(POOL_AT_RISK, CRITICAL, title, risk, (of_pool(cluster),), fix, Urgency.ON_FAILURE)


def _unhealthy_volumes_finding(cluster: Cluster, statement: Statement) -> HealthFinding:
    finding = as_finding(statement, key_of("pool", statement.subject), (of_pool(cluster),))
    if statement.rating is Rating.BAD:
        return replace(finding, fix=HealthFix("Restore the missing nodes and drives."))
    return replace(
        finding,
        consequence="Don't take out a node until they are healthy.",
        fix=HealthFix(_repair_advice(cluster)),
        details=(statement.sentence,),
    )


def more_drives_fix(cluster: Cluster, is_enough: Callable[[Cluster], bool]) -> HealthFix | None:
    """Return the fix with the fewest new drives per node that are enough. None: the lab can't add that many now."""
    pool = cluster.pool
    grown = cluster.fork()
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


def _repair_advice(cluster: Cluster) -> str:
    if cluster.pool.drained:
        return "Resume the paused node when the work is done, and wait for the repair."
    if cluster.pool.in_maintenance:
        return "Resume the drives (storage maintenance mode in Windows) when the work is done, and wait for the repair."
    return "Wait for the repair."


def _risk_sentence(evidence: Evidence) -> str:
    """Return a sentence on the single failure that takes volumes offline. Empty: there is none."""
    for statement in evidence.assessment.about(Aspect.POOL_FAILURES):
        if statement.rating.is_trouble:
            return statement.sentence
    return ""


def _failed_drive_finding(evidence: Evidence, drive: Drive, finding: HealthFinding) -> HealthFinding:
    """Return the finding on a failed drive with its fix. If it's critical, it also says what a further failure does."""
    if finding.severity is CRITICAL and (risk := _risk_sentence(evidence)):
        finding = replace(finding, consequence=f"{finding.consequence} {risk}")
    return with_button(evidence.cluster, finding, "Replace", [ReplaceDrive(drive.node, drive.number)])


def _weak_drive_finding(evidence: Evidence, drive: Drive) -> HealthFinding:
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
