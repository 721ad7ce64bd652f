"""Carries a lab's notes and entered values over to a new reading of its cluster. What was read takes precedence."""

from collections.abc import Sequence

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.exchange.inventory.comparing.carried_over import LabSettings, SettingCarrier, with_manual_entries
from hvgui.exchange.inventory.comparing.entered_values import (
    with_earlier_jobs,
    with_entered_storage,
    with_entered_values,
)
from hvgui.lab.health.check import findings_of
from hvgui.lab.health.evidence import HealthEvidence
from hvgui.lab.health.only_in_lab import NOT_READ, gone_or_milder
from hvgui.lab.health.risk_objects import risks_with_objects
from hvgui.lab.messages.cluster_as_read import record_as_read


def with_lab_settings(newer: ClusterRecord, lab: ClusterRecord) -> ClusterRecord:
    """Return the newer cluster with the lab's notes, and with its settings and values for what wasn't read.

    It gets the lab's readings and accepted risks too, unless it's another cluster.
    """
    settings = LabSettings(lab, newer)
    newer = settings.with_descriptions(newer, record_as_read(lab.readings.as_read))
    newer = with_entered_values(with_manual_entries(newer, lab), lab)
    newer = with_earlier_jobs(with_entered_storage(newer, lab), lab)
    newer = _without_fixes(newer, list(settings.carriers()))
    if lab.readings.is_of(newer.name, newer.domain):
        risks = risks_with_objects(Cluster(lab))
        newer = replace(newer, readings=newer.readings.plus(lab.readings), accepted_risks=risks)
    return newer


def _without_fixes(newer: ClusterRecord, carriers: Sequence[SettingCarrier]) -> ClusterRecord:
    """Return the cluster with each setting that hides none of its findings.

    Nothing tells a setting that describes the real cluster from a fix that was only tried, so the finding stays.
    """
    findings = None
    for carry in carriers:
        carried = carry(newer)
        if carried == newer:
            continue
        if findings is None:
            # Entering a setting is the remedy for a finding that says that it wasn't read.
            findings = [finding for finding in findings_of(HealthEvidence(Cluster(newer))) if finding.kind != NOT_READ]
        if not findings or not gone_or_milder(findings, findings_of(HealthEvidence(Cluster(carried)))):
            newer = carried
    return newer
