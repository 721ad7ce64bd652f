"""The sentence in the status line of a volume: Health's worst finding on it, or else how long its space lasts."""

from typing import NamedTuple

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.storage import Lun, LunUse, Volume
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.severity import HealthSeverity
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.storage.space_runway import FORESEEABLE_DAYS, runway_text, space_runway
from hvgui.cluster.rules.storage.volume_space import PlaceSize, StoragePlace, rating_of_share, rating_of_space
from hvgui.cluster.values.units import format_bytes, format_percent
from hvgui.gui.space.space_parts import SpacePicture
from hvgui.gui.space.storage_paths import StorageReach
from hvgui.gui.style.translate import tr
from hvgui.requests.health.report import HealthFinding, HealthReport

_LUN_SENTENCES = {
    LunUse.AVAILABLE: "{lun} is available storage. Add it to Cluster Shared Volumes, so that all nodes can use it.",
    LunUse.WITNESS: "{lun} is the disk witness. It has a vote in the quorum, and stores no VMs.",
}


class VolumeAnswer(NamedTuple):
    """A sentence with its color, and the finding that it tells."""

    sentence: str
    rating: Rating
    finding: HealthFinding | None = None


def worst_finding(cluster: Cluster, report: HealthReport, volume: Volume | None, lun: Lun) -> HealthFinding | None:
    """Return the most serious finding on a volume or on the storage below it. Accepted risks come last."""
    subjects: set[tuple[str, int]] = {("lun", lun.id), ("san", lun.san)}
    if volume is not None:
        subjects.add(("volume", volume.id))
    is_in_pool = cluster.pool.is_san(lun.san)

    def is_about_it(finding: HealthFinding) -> bool:
        if is_in_pool and any(thing.kind == "pool" for thing in finding.objects):
            return True
        return any((thing.kind, thing.id) in subjects for thing in finding.objects)

    serious = (finding for finding in report.findings if finding.severity is not HealthSeverity.INFO)
    return min(
        filter(is_about_it, serious),
        key=lambda finding: (finding.is_accepted, -finding.severity.rating.rank),
        default=None,
    )


def volume_answer(
    cluster: Cluster,
    report: HealthReport | None,
    volume: Volume | None,
    lun: Lun,
    space: SpacePicture,
    reach: StorageReach,
) -> VolumeAnswer:
    """Return the answer on a volume, or else on a LUN. Without a report, it is never good."""
    finding = None
    if report is not None:
        finding = worst_finding(cluster, report, volume, lun)
    # Health answers a moment later than the pictures, and the answer must never be better than they are.
    if reach.rating is Rating.BAD and (finding is None or finding.severity is not HealthSeverity.CRITICAL):
        return VolumeAnswer(f"{reach.name}: {reach.sentence}", reach.rating)
    if finding is not None:
        return _of_finding(finding)
    if trouble := _visible_trouble(space.size, reach):
        return trouble
    if volume is None:
        sentence = _LUN_SENTENCES.get(
            lun.use, "{lun} belongs to one node at a time, so its VMs can only move together."
        )
        return VolumeAnswer(tr(sentence, lun=lun.name), Rating.IN_PROGRESS)
    if report is None:
        return VolumeAnswer(tr("Checking {volume}...", volume=volume.name), Rating.UNKNOWN)
    return _with_caveats(_how_long_it_lasts(cluster, volume, space), report, reach)


def _of_finding(finding: HealthFinding) -> VolumeAnswer:
    sentence = f"{finding.title}. {finding.consequence}"
    if finding.is_accepted:
        return VolumeAnswer(tr("Accepted risk: {finding}", finding=sentence), Rating.UNKNOWN, finding)
    return VolumeAnswer(f"{sentence} {finding.fix.advice}", finding.severity.rating, finding)


def _visible_trouble(size: PlaceSize | None, reach: StorageReach) -> VolumeAnswer | None:
    if size is not None and rating_of_share(size.used_share).is_trouble:
        sentence = tr("{volume} is {share} full.", volume=reach.name, share=format_percent(size.used_share))
        return VolumeAnswer(sentence, Rating.WARNING)
    if reach.rating.is_trouble:
        return VolumeAnswer(reach.sentence, reach.rating)
    if not all(reach.copies):
        return VolumeAnswer(tr("Not all copies of {volume} are complete.", volume=reach.name), Rating.WARNING)
    return None


def _how_long_it_lasts(cluster: Cluster, volume: Volume, space: SpacePicture) -> VolumeAnswer:
    if space.size is None or not source_of(cluster, Input.VOLUME_SIZE, volume).is_known:
        sentence = tr(
            "The free space of {volume} wasn't read, so it isn't known how long it lasts.", volume=volume.name
        )
        return VolumeAnswer(sentence, Rating.UNKNOWN)
    room_bytes = space.size.room_bytes
    runway = space_runway(cluster, StoragePlace(volume.id))
    rating = Rating.GOOD
    if runway is None or not runway.is_known:
        outlook = tr("How long that lasts isn't known. A second reading, a week or more later, shows it.")
        rating = Rating.UNKNOWN
    elif runway.days < FORESEEABLE_DAYS:
        outlook = tr("At its present growth, it's critically full in about {time}.", time=runway_text(runway.days))
        rating = rating_of_space(space.size.used_share, runway.days)
    elif runway.has_date:
        outlook = tr("At its present growth, that lasts for years.")
    elif space.growth_bytes > room_bytes:
        outlook = tr("No guest is filling it now.")
    elif not StoragePlace(volume.id).vms_in(cluster):
        outlook = tr("No VM is stored on it yet.")
    else:
        outlook = tr("That's enough for all its disks to grow to their full size.")
    room = tr("{volume} has room for {size} more.", volume=volume.name, size=format_bytes(room_bytes))
    return VolumeAnswer(f"{room} {outlook}", rating)


def _with_caveats(answer: VolumeAnswer, report: HealthReport, reach: StorageReach) -> VolumeAnswer:
    for real in report.only_in_lab:
        if real.key.partition(":")[2] == reach.name.casefold():
            sentence = tr("On the real cluster: {title}. In the lab: {lab}", title=real.title, lab=answer.sentence)
            return VolumeAnswer(sentence, Rating.IN_PROGRESS)
    if reach.rating is Rating.UNKNOWN and answer.rating is Rating.GOOD:
        return VolumeAnswer(f"{reach.sentence} {answer.sentence}", Rating.UNKNOWN)
    return answer
