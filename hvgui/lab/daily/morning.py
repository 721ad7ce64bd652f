"""What one reading says about a cluster: its health and its incidents, or why there is no reading."""

from pathlib import Path
from typing import NamedTuple

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.results.incident import WhatHappened
from hvgui.cluster.rules.knowledge.facts import gap_of
from hvgui.cluster.values.calendar import WEEK_NS
from hvgui.engine.new_world import new_world
from hvgui.exchange.recognition import FileKind, kind_of
from hvgui.exchange.recording.risk_file import unread_risks_sentence
from hvgui.lab.batch.cluster_source import load_cluster
from hvgui.lab.batch.dated_incidents import DatedIncidents, incidents_of_lab, recorded_incidents
from hvgui.lab.daily.changes import all_changes
from hvgui.lab.daily.patch_night import LastPatchNight, last_patch_night
from hvgui.lab.daily.report_period import in_ms
from hvgui.lab.daily.risks import LabRisks
from hvgui.lab.health.check import Progress, check_health
from hvgui.lab.health.recorded_changes import RecordedChange
from hvgui.lab.importing.watched_past import with_watched_past
from hvgui.lab.incidents.imported_logs import logged_account
from hvgui.lab.incidents.log_faults.faults import faults_in
from hvgui.requests.health.report import HealthReport

NO_NODE_ANSWERED = "No node has answered. Check that they run, and that this account may read them."
_SEED = 1
"""That of `hvgui health`, so that both give the same answer."""


class Morning(NamedTuple):
    """A cluster that was read."""

    cluster: Cluster
    health: HealthReport
    history: DatedIncidents
    logged_kinds: frozenset[str]
    """The kinds of the findings that come from the incidents of the last week."""
    patch_night: LastPatchNight | None = None
    changes: tuple[RecordedChange, ...] = ()
    """All that its recording has, with moments in Unix time."""
    why_no_risks: str = ""
    """Empty unless the file of its accepted risks can't be read."""


class UnreadMorning(NamedTuple):
    """A cluster that couldn't be read."""

    name: str
    why: str
    """The cause and the remedy."""
    last_read: str = ""
    """In ISO 8601. Empty: never."""


def morning_of(named: str, on_progress: Progress, risks: LabRisks | None = None) -> Morning | UnreadMorning:
    """Check the end of a recording, an inventory or a sample. Raises LabError or InventoryError."""
    record = with_watched_past(load_cluster(named).cluster.record(), Path(named))
    world = new_world(record if risks is None else _with_risks(record, risks), _SEED)
    cluster = world.cluster
    if not has_read_a_node(cluster):
        return UnreadMorning(cluster.name, NO_NODE_ANSWERED)
    patch_night = None
    why_no_risks = ""
    changes: tuple[RecordedChange, ...] = ()
    if kind_of(Path(named)) is FileKind.RECORDING:
        patch_night = last_patch_night(Path(named))
        changes = all_changes(Path(named))
        why_no_risks = unread_risks_sentence(Path(named))
        history = recorded_incidents(Path(named))
    else:
        history = incidents_of_lab(cluster, logged_account(cluster) or WhatHappened(began_ns=0, ended_ns=0))
    health = check_health(world, on_progress)
    return Morning(cluster, health, history, _logged_kinds(cluster, history), patch_night, changes, why_no_risks)


def has_read_a_node(cluster: Cluster) -> bool:
    """Return whether a reading has more than what the cluster says of its roles."""
    return any(gap_of(cluster, Topic.NODE, node) is None for node in cluster.nodes.values())


def _logged_kinds(cluster: Cluster, history: DatedIncidents) -> frozenset[str]:
    now_ns = history.happened.ended_ns
    week = history.happened.since(now_ns - WEEK_NS)
    faults = faults_in(week, cluster, zero_ms=in_ms(history, 0), now_ns=now_ns)
    return frozenset(fault.kind.finding_kind for fault in faults)


def _with_risks(record: ClusterRecord, risks: LabRisks) -> ClusterRecord:
    risks.check_cluster(record.name)
    return replace(record, accepted_risks=record.accepted_risks.plus(risks.accepted))
