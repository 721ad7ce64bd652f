"""Who logs what in a simulation, and what its logs then tell."""

import pytest

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.values.ids import SanId
from hvgui.lab.incidents.simulated_logs.node_logs import MAX_EVENTS_PER_LOG, SimulatedNodeLogs
from hvgui.real_cluster.practice.simulated_cluster import SimulatedCluster
from hvgui.requests.core.request import Request
from hvgui.requests.network.cluster_networks import PartitionNetwork
from hvgui.requests.nodes.failures import CrashNode, PowerOnNode
from hvgui.requests.storage.sans import FailSan
from tests.harness.answers.nights_from_logs import ALL_LOGS, HANDICAPS, faults_from_logs, has_known_cause, told_by_logs
from tests.harness.answers.seeded_nights import KINDS, SeededNight
from tests.harness.answers.whole_logs import read_all
from tests.harness.clusters.small_cluster import small_record
from tests.harness.engine.engine_world import NODE1, Lab


def three_nodes(release: str = "2022") -> ClusterRecord:
    return small_record(nodes=3, profile=PROFILES[release])


def after(request: Request, release: str = "2022") -> SimulatedCluster:
    simulated = SimulatedCluster(three_nodes(release), seed=1)
    simulated.apply(request)
    simulated.advance(400)
    return simulated


def new_numbers(simulated: SimulatedCluster) -> dict[str, set[int]]:
    numbers: dict[str, set[int]] = {}
    for excerpt in simulated.log_reading().excerpts:
        numbers.setdefault(excerpt.node, set()).update(event.number for event in excerpt.events)
    return numbers


def test_dead_node_logs_nothing_until_its_next_start() -> None:
    simulated = after(CrashNode(NODE1))
    numbers = new_numbers(simulated)
    assert "NODE1" not in numbers
    assert numbers["NODE2"] & numbers["NODE3"] >= {1135, 1673, 1681, 1682}
    assert not any(excerpt.events for excerpt in read_all(simulated.logs, "NODE1"))
    simulated.apply(PowerOnNode(NODE1))
    simulated.advance(200)
    assert new_numbers(simulated) == {"NODE1": {12, 41, 6008, 1062}, "NODE2": set(), "NODE3": set()}


def test_cut_off_node_names_the_healthy_ones() -> None:
    excerpts = after(PartitionNetwork(((NODE1,),))).log_reading().excerpts
    named = [(log.node, *event.fields) for log in excerpts for event in log.events if event.number == 1135]
    assert named == [("NODE1", "NODE2"), ("NODE1", "NODE3"), ("NODE2", "NODE1"), ("NODE3", "NODE1")]


@pytest.mark.parametrize("release", ["2012 R2", "2022"])
@pytest.mark.parametrize("failure", [CrashNode(NODE1), PartitionNetwork(((NODE1,),)), FailSan(SanId(0))])
def test_lab_has_the_same_result_and_shows_only_numbers_that_are_logged(failure: Request, release: str) -> None:
    simulated, lab = after(failure, release), Lab(three_nodes(release))
    lab.ask(failure)
    lab.until(400)
    assert lab.world.cluster.record() == simulated.world.cluster.record()
    assert {event.number for event in lab.sink.events} <= {0}.union(*new_numbers(simulated).values())


def test_full_log_no_longer_reaches_back() -> None:
    logs = SimulatedNodeLogs(0)
    for time_ms in range(MAX_EVENTS_PER_LOG + 5):
        logs.now_ms = time_ms
        logs.write_as_cluster(["A"], 1177)
    system = logs.read_on("A")[0]
    assert (system.from_ms, len(system.events)) == (5, MAX_EVENTS_PER_LOG)


@pytest.mark.slow(but=["0"])
@pytest.mark.parametrize("seed", [*range(len(KINDS)), 141, 466, 7998])
def test_cause_of_a_seeded_night_is_right_or_unknown(seed: int) -> None:
    night = SeededNight(seed).run()
    for handicap in HANDICAPS:
        assert list(faults_from_logs(night, told_by_logs(night, handicap), handicap)) == []
    if night.kind not in ("service crash", "two at once"):
        assert has_known_cause(told_by_logs(night, ALL_LOGS))
