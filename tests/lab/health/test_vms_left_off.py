"""Which stopped VMs are a finding, and how serious."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.past_readings import Readings
from hvgui.cluster.records.vm_settings import AutomaticActions, StartAction
from hvgui.cluster.records.vms import Priority, VmState
from hvgui.cluster.records.watched_past import OpenStop, WatchedPast
from hvgui.exchange.recording.samples import HOUR_MS
from hvgui.lab.health.vms_left_off import left_off_findings
from hvgui.requests.health.risks import AcceptRisk, object_keys
from tests.harness.real_cluster.mornings import few_vms

NOW_MS = 1_000 * HOUR_MS


def stopped(count: int = 1, *, hours: float = 2, usual_hours: float = 0, **fields: object) -> Cluster:
    """Return a cluster whose last VMs have been off for a while. They are ordinary ones, apart from `fields`."""
    record = few_vms(12)
    plain = {"state": VmState.OFF, "assigned_bytes": 0, "priority": Priority.MEDIUM, "anti_affinity": ()}
    off = [replace(vm, **plain | fields) for vm in record.vms[-count:]]
    stop = OpenStop(round(NOW_MS - hours * HOUR_MS), usual_ms=round(usual_hours * HOUR_MS))
    past = WatchedPast(NOW_MS, {vm.guid.lower(): stop for vm in off})
    return Cluster(replace(record, vms=(*record.vms[:-count], *off), readings=Readings(watched=past)))


@pytest.mark.parametrize(
    ("options", "severities"),
    [
        ({}, ["warning"]),
        ({"hours": 0.9}, []),
        ({"hours": 10.9, "usual_hours": 10}, []),
        ({"hours": 11.1, "usual_hours": 10}, ["warning"]),
        ({"state": VmState.SAVED}, ["warning"]),
        ({"state": VmState.CRITICAL}, []),
        ({"is_template": True}, []),
        ({"priority": Priority.HIGH}, ["critical"]),
        ({"automatic": AutomaticActions(StartAction.ALWAYS)}, ["critical"]),
        ({"count": 2, "anti_affinity": ("web",)}, ["critical", "critical"]),
        ({"anti_affinity": ("alone",)}, ["warning"]),
        ({"count": 5}, ["warning"]),
    ],
)
def test_finding_and_its_severity(options: dict, severities: list[str]) -> None:
    assert [finding.severity.value for finding in left_off_findings(stopped(**options), 0)] == severities


def test_vm_that_is_meant_to_be_off_leaves_the_group() -> None:
    cluster = stopped(5)
    (group,) = left_off_findings(cluster, 0)
    meant = AcceptRisk("vm-off:an old name", objects=object_keys(cluster, group)[:1])
    cluster.put(meant.risks_after(cluster.accepted_risks))
    assert sorted(len(finding.objects) for finding in left_off_findings(cluster, 0)) == [1, 4]


def test_usual_length_is_not_understated() -> None:
    (finding,) = left_off_findings(stopped(hours=9, usual_hours=6.9), 0)
    assert "within 7 hours" in finding.consequence
