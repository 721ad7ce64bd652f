"""Finds the findings of the real cluster that its lab doesn't have, so that a fix that was only tried hides none.

A lab keeps its cluster as it was read. That gets the same check as the lab, by the same version of hvgui.
"""

import zlib
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from typing import Any

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.accepted_risks import NODE_NEEDED
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.past_readings import ClusterAsRead, Reading, Readings
from hvgui.cluster.results.severity import HealthSeverity
from hvgui.cluster.rules.health.error_keys import find_accepted_note
from hvgui.cluster.rules.knowledge.sources import SIZES, Subject, inputs_of, is_tried
from hvgui.engine.new_world import new_world
from hvgui.engine.saving import saved_world
from hvgui.requests.health.report import HealthFinding, RealFinding

NOT_READ = "not-read"
"""The kind of the findings on what the import couldn't read."""
_KINDS_THAT_VARY = (NOT_READ, "validate")
"""Versions of hvgui differ in these findings on the same cluster, so a stored one proves nothing by being gone."""
_KINDS_OF_ABSENCE = ("node", NODE_NEEDED)
_KINDS_THAT_REPLACE = {
    "full-nodes:memory": ("no-reserve",),
    "overload:memory": ("no-reserve", "vm-too-large", *_KINDS_OF_ABSENCE),
    "overload:processors": _KINDS_OF_ABSENCE,
    "failure-breaks-rule": _KINDS_OF_ABSENCE,
    "n-1-unknown": ("no-reserve", *_KINDS_OF_ABSENCE),
    "no-reserve": _KINDS_OF_ABSENCE,
}
"""For the key of a finding on capacity: the kinds of those that Health reports in its place when things get worse."""
_SEVERITIES = {severity.value: severity for severity in HealthSeverity}


def packed_as_read(record: ClusterRecord) -> ClusterAsRead:
    """Return what a lab keeps of a cluster that has just been imported."""
    world = new_world(replace(record, readings=Readings()), shortcuts=False)
    return ClusterAsRead(zlib.compress(saved_world.snapshot(world), 1))


class RealFindings:
    """Remembers the findings of the last real cluster, which is the same after every change in its lab."""

    def __init__(self) -> None:
        self._last: tuple[object, Sequence[HealthFinding]] = (None, ())

    def known(self, real: ClusterRecord, seed: int = 0) -> Sequence[HealthFinding] | None:
        """Return the findings, if they don't have to be calculated."""
        key, findings = self._last
        return findings if key == (real, seed) else None

    def of(
        self, real: ClusterRecord, check: Callable[[], Sequence[HealthFinding]], seed: int = 0
    ) -> Sequence[HealthFinding]:
        """Return the findings, and call `check` if they aren't known."""
        findings = self.known(real, seed)
        if findings is None:
            findings = check()
            self._last = ((real, seed), findings)
        return findings


def gone_or_milder(real: Iterable[HealthFinding], in_lab: Iterable[HealthFinding]) -> list[HealthFinding]:
    """Return the findings that the lab doesn't have, or has with a lower severity."""
    severities = {finding.key: finding.severity for finding in in_lab}
    return [
        finding
        for finding in real
        if finding.key not in severities or finding.severity.is_worse_than(severities[finding.key])
    ]


def may_lack_findings(lab: Cluster, in_lab: Sequence[HealthFinding]) -> bool:
    """Return whether the lab differs from the findings that the import stored, so the real cluster needs a look."""
    stored = _stored_findings(lab.readings.own)
    severities = {finding.key: finding.severity for finding in in_lab}
    return stored is None or any(severities.get(key) is not finding.severity for key, finding in stored.items())


def only_in_lab(
    lab: Cluster, in_lab: Sequence[HealthFinding], real: Sequence[HealthFinding] | None
) -> tuple[RealFinding, ...]:
    """Return the findings of the real cluster that aren't accepted and that the lab lacks, the worst first.

    `real`: those of `real_cluster`, as far as that had to be checked. None: the lab only has what its import noted.
    """
    readings = lab.readings
    keys = {finding.key for finding in in_lab}
    lacking = {
        finding.key: RealFinding(finding.key, finding.severity, finding.title, finding.consequence, finding.key in keys)
        for finding in gone_or_milder(real or (), in_lab)
        if not _was_entered(lab, finding)
    }
    # Without the real cluster to check, the findings that were stored at the import stand in for it.
    imported = _stored_findings(readings.own) or {}
    if real is None or readings.as_read.is_first_state:
        lacking = {finding.key: finding for finding in _missing_from_lab(imported.values(), keys)} | lacking
    if readings.by_date and readings.by_date[-1] != readings.own:
        lacking = _updated_by_reading(lacking, imported, readings.by_date[-1], keys)
    open_in_lab = [finding for finding in in_lab if not _is_accepted(lab, finding)]
    still_open = (
        finding
        for finding in lacking.values()
        if not _is_accepted(lab, finding) and not _has_got_worse(finding, open_in_lab)
    )
    return tuple(sorted(still_open, key=lambda finding: finding.severity.place))


def _is_accepted(lab: Cluster, finding: HealthFinding | RealFinding) -> bool:
    return find_accepted_note(lab, finding.key, finding.severity.value) is not None


def _has_got_worse(finding: RealFinding, in_lab: Iterable[HealthFinding]) -> bool:
    """Return whether the lab only lacks a finding because a more serious one has taken its place."""
    kinds = _KINDS_THAT_REPLACE.get(finding.key, ())
    return any(other.kind in kinds and other.severity.is_worse_than(finding.severity) for other in in_lab)


def _was_entered(lab: Cluster, finding: HealthFinding) -> bool:
    """Return whether a finding is gone because its missing values were entered, and not removed or only tried."""
    if finding.kind != NOT_READ:
        return False
    members = {node.id: node for node in lab.member_nodes}
    tables: dict[str, Mapping[Any, Subject]] = {"vm": lab.vms, "volume": lab.volumes, "node": members}
    subjects = [tables[thing.kind].get(thing.id) for thing in finding.objects if thing.kind in tables]
    return all(subject is not None and not _has_tried_size(lab, subject) for subject in subjects)


def _has_tried_size(lab: Cluster, subject: Subject) -> bool:
    return any(is_tried(lab, model_input, subject) for model_input in inputs_of(subject) if model_input in SIZES)


def _updated_by_reading(
    lacking: dict[str, RealFinding], imported: dict[str, RealFinding], newest: Reading, keys: set[str]
) -> dict[str, RealFinding]:
    """Return `lacking` without the findings that the newest reading no longer has, and with its new ones."""
    later = _stored_findings(newest)
    if later is None:
        return lacking
    new = [finding for key, finding in later.items() if key not in imported and key not in lacking]
    # A reading that lacks facts also lacks the findings about them.
    if not any(finding.kind == NOT_READ for finding in new):
        lacking = {key: finding for key, finding in lacking.items() if key in later or key not in imported}
    return lacking | {finding.key: replace(finding, is_later=True) for finding in _missing_from_lab(new, keys)}


def _missing_from_lab(stored: Iterable[RealFinding], keys: set[str]) -> Iterator[RealFinding]:
    return (finding for finding in stored if finding.key not in keys and finding.kind not in _KINDS_THAT_VARY)


def _stored_findings(reading: Reading | None) -> dict[str, RealFinding] | None:
    """Return what the import's first look found, by key. None: it took none, or the reading is damaged."""
    try:
        health = None if reading is None else reading.details().health
    except ValueError:
        return None  # The window of the readings says that one is damaged.
    if health is None:
        return None
    return {
        key: RealFinding(key, _SEVERITIES[severity], title)
        for key, severity, title in health
        if severity in _SEVERITIES
    }
