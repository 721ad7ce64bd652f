"""What a plan says about a node that doesn't come back, or another that fails meanwhile, is what then happens."""

from typing import Any

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.storage_pool import Resiliency
from hvgui.cluster.records.vms import UnreadMemory, VmState
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.results.maintenance_plan import (
    Alternative,
    FindingKind,
    MaintenanceChoices,
    MaintenanceForecast,
    NightFinding,
    Stage,
)
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.calendar import MINUTE_NS
from hvgui.cluster.values.ids import NodeId
from hvgui.engine.new_world import new_world
from hvgui.lab.maintenance.choices import PlanError
from hvgui.lab.maintenance.fault_tolerance import can_lose_of
from hvgui.lab.maintenance.planning import plan_maintenance
from hvgui.lab.maintenance.risks import risks_of
from tests.harness.clusters.small_cluster import small_record, small_vm
from tests.harness.engine.pool_labs import pool_record

STAYS_DOWN, OTHER_FAILS = FindingKind.NODE_STAYS_DOWN, FindingKind.OTHER_NODE_FAILS
QUICK = MaintenanceChoices(start_ns=0, install_seconds=60.0, restart_seconds=300.0)


def cluster_with(*gigabytes: int, release: str = "2022") -> ClusterRecord:
    """Return a cluster with one VM of this size on each node, which has 30 GB for VMs, and with quick networks."""
    vms = tuple(small_vm(node, node, gigabytes=size) for node, size in enumerate(gigabytes))
    record = small_record(vms, len(vms), PROFILES[release])
    return replace(record, links=tuple(replace(link, bytes_per_second=3e9) for link in record.links))


def planned(record: ClusterRecord, choices: MaintenanceChoices = QUICK, **values: Any) -> MaintenanceForecast:
    return plan_maintenance(new_world(record, 1), replace(choices, **values), stages=(Stage.RISKS,))


def of_kind(forecast: MaintenanceForecast, kind: FindingKind) -> list[NightFinding]:
    return [one for one in forecast.findings if one.kind is kind]


def way(finding: NightFinding, label: str) -> Alternative:
    return next(one for one in finding.ways_out if one.label == label)


@pytest.mark.slow
def test_equal_risks_share_a_line_and_each_node_keeps_its_own() -> None:
    record = cluster_with(2, 2, 2, 4, 2, 2)
    forecast = planned(record)
    assert [one.name for one in forecast.risks] == [one.name for one in forecast.night.nodes]
    (stays,), (other,) = of_kind(forecast, STAYS_DOWN), of_kind(forecast, OTHER_FAILS)
    assert (stays.rating, other.rating) == (Rating.IN_PROGRESS, Rating.IN_PROGRESS)
    assert len(stays.nodes) == len(other.nodes) == 6

    tried = planned(record, way(stays, "Try it").choices)
    assert tried.night.stopped
    assert tried.night.end_ns == forecast.risks[0].stays_down.stops_ns
    assert stays.text == (
        f"If NODE1 doesn't come back, maintenance waits 45 min and stops at {tried.clock(tried.night.end_ns)}. "
        "All VMs keep running."
        " The same applies to the other 5 nodes."
    )
    assert not any(one.downtimes for one in tried.night.vms)
    assert forecast.risks[0].another_fails.other == NodeId(3)
    assert other.text.startswith("If another node fails while NODE1 is down, its VMs restart on the remaining nodes.")


@pytest.mark.slow
def test_night_with_a_failure_says_so_and_leads_back() -> None:
    record = cluster_with(2, 2, 2, 2, 2)
    forecast = planned(record)
    tried = planned(record, way(of_kind(forecast, OTHER_FAILS)[0], "Try it").choices)
    (note,) = (one for one in tried.findings if "simulated failure" in one.text)
    assert "NODE2 fails when NODE1 has shut down" in note.text
    assert note.ways_out[0].choices == forecast.choices
    assert tried.risks == ()
    downtimes = [time for vm in tried.night.vms for time in vm.downtimes]
    assert len(downtimes) == 2
    assert all(one.end_ns is not None for one in downtimes)
    assert {one.label for one in tried.can_lose} >= {"unknown", "2 nodes"}


@pytest.mark.parametrize("pair", [(0,), (0, 0), (0, 9), (2, 1)])
def test_failure_that_cannot_happen_is_refused(pair: tuple[int, ...]) -> None:
    with pytest.raises(PlanError, match=r"two different nodes|isn't part of the plan"):
        planned(cluster_with(2, 2, 2), nodes=(0, 1), also_fails=pair)


@pytest.mark.slow
def test_vm_that_cannot_move_stays_off_with_its_node() -> None:
    record = cluster_with(2, 2, 2, 2, 2)
    record = replace(record, vms=(*record.vms[:4], replace(record.vms[4], highly_available=False)))
    harmful, harmless = of_kind(planned(record), STAYS_DOWN)
    assert (harmful.rating, harmful.nodes, harmful.vms) == (Rating.WARNING, (4,), (4,))
    assert harmful.text.endswith("VM04 stays off until it's back. To prevent it, remove what keeps it from moving.")
    assert harmless.text.endswith("All VMs keep running. The same applies to NODE2, NODE3 and NODE4.")
    assert [one.label for one in harmful.ways_out] == ["Try it", "Leave out NODE5"]
    tried = planned(record, way(harmful, "Try it").choices).night
    assert [vm.name for vm in tried.vms if vm.downtimes and vm.downtimes[-1].end_ns is None] == ["VM04"]


@pytest.mark.slow
def test_worst_other_node_is_the_one_whose_vms_find_no_node() -> None:
    record = cluster_with(2, 2, 2, 8, 2, 2)
    tied = replace(record.vms[4], possible_owners=(NodeId(0), NodeId(4)))
    forecast = planned(replace(record, vms=(*record.vms[:4], tied, record.vms[5])), nodes=(0, 1))
    first, second = (one.another_fails for one in forecast.risks)
    assert (
        first.text == "If NODE5 fails while NODE1 is down, its VMs stop, and VM04 can't restart until a node is back."
    )
    assert (first.rating, first.vms, second.rating, second.other) == (Rating.WARNING, (4,), Rating.IN_PROGRESS, 3)


@pytest.mark.slow
def test_run_that_would_go_on_to_stop_vms_says_so() -> None:
    record = cluster_with(2, 2, 2, 2, 2)
    tied = replace(record.vms[4], possible_owners=(NodeId(1), NodeId(4)))
    record = replace(record, vms=(*record.vms[:1], replace(record.vms[1], state=VmState.OFF, assigned_bytes=0), tied))
    forecast = planned(record, nodes=(0, 1), restart_seconds=600.0)
    (finding,) = (one for one in of_kind(forecast, OTHER_FAILS) if NodeId(0) in one.nodes)
    assert finding.ways_out[0].choices.also_fails == (0, 4)
    assert finding.text.endswith("Cancel maintenance then, or it continues and stops one VM that can't move.")
    tried = planned(record, finding.ways_out[0].choices)
    assert finding.ways_out[0].effect.endswith(f"Maintenance is done at {tried.clock(tried.night.end_ns)}.")


@pytest.mark.slow
def test_lost_quorum_has_a_remedy_when_fewer_nodes_at_once_keep_it() -> None:
    record = cluster_with(2, 2, 2, 2, 2, release="2008 R2 SP1")
    forecast = planned(record, nodes=(0, 1), nodes_at_once=2)
    (finding,) = of_kind(forecast, OTHER_FAILS)
    assert finding.text.endswith(
        "while NODE1 and NODE2 are down, the cluster loses quorum, and all clustered VMs stop."
    )
    assert [one.label for one in finding.ways_out] == ["Take one node at a time", "Try it"]
    assert [one.rating for one in of_kind(planned(record, finding.ways_out[0].choices), OTHER_FAILS)] == [
        Rating.IN_PROGRESS
    ]


@pytest.mark.slow
def test_volumes_of_a_two_way_mirror_go_offline_as_the_band_says() -> None:
    record = pool_record(4, Resiliency.TWO_WAY, 4)
    forecast = planned(record, nodes=(1,))
    (risk,) = forecast.risks
    assert risk.another_fails.has_offline_volumes
    assert not risk.stays_down.has_offline_volumes
    assert "Volume1 and Volume2 go offline, and 4 VMs are unavailable" in risk.another_fails.text
    assert "0 nodes" in {one.label for one in forecast.can_lose}
    tried = planned(record, way(of_kind(forecast, OTHER_FAILS)[0], "Try it").choices)
    assert tried.night.offline_volumes == ("Volume1", "Volume2")


@pytest.mark.slow
def test_nodes_of_an_upgrade_have_their_risks_from_the_installation_on() -> None:
    record = cluster_with(2, 2, 2)
    forecast = planned(record, is_upgrade=True)
    assert len(forecast.risks) == 3
    tried = planned(record, forecast.choices, stays_down=(forecast.risks[2].node,))
    assert tried.night.end_ns == forecast.risks[2].stays_down.stops_ns


@pytest.mark.slow
def test_nothing_is_promised_when_memory_is_unknown() -> None:
    record = cluster_with(2, 2, 2, 2, 2)
    forecast = planned(replace(record, vms=(replace(record.vms[0], unread_memory=UnreadMemory.TABLE), *record.vms[1:])))
    (finding,) = of_kind(forecast, OTHER_FAILS)
    assert finding.rating is Rating.UNKNOWN
    assert finding.text.startswith("It isn't known whether another node can fail")
    assert {one.label for one in forecast.can_lose} == {"unknown"}


@pytest.mark.slow
def test_band_follows_the_first_result_before_any_other_stage() -> None:
    world = new_world(cluster_with(2, 2, 2), 1)
    assert not plan_maintenance(world, QUICK, watch=lambda _stage, done, _: done < 1).can_lose
    forecast = plan_maintenance(world, QUICK, watch=lambda _stage, done, _: done < 2)
    assert forecast.stages == (Stage.FIRST_RUN,)
    assert forecast.can_lose[-1].end_ns == 300 * MINUTE_NS


@pytest.mark.parametrize("job", [risks_of, can_lose_of])
def test_jobs_can_be_canceled_at_any_time(job: Any) -> None:
    world, calls = new_world(cluster_with(2, 2, 2), 1), iter(range(20))
    choices = plan_maintenance(world, QUICK, stages=()).choices
    with pytest.raises(StopIteration):
        job(world, lambda: next(calls), choices=choices)
