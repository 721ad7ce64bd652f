"""The verdict on a failure: its four values, its reasons, and what facts that weren't read do to it."""

from pathlib import Path
from typing import Any

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.failover import AffinityKind, AffinityRule, AffinityRules
from hvgui.cluster.records.gaps import FactGap, FactGaps, GapCause, Topic
from hvgui.cluster.records.quorum import QuorumModel, QuorumSettings
from hvgui.cluster.records.sources import Input, InputSources, Origin, SharedOrigin, Source
from hvgui.cluster.records.vm_settings import GuestMemory, Load, LoadCurve, MemorySettings
from hvgui.cluster.records.vms import Priority, VirtualMachine
from hvgui.cluster.results.verdict import Failure, FailureVerdict, Reason, ReasonCode, VerdictValue
from hvgui.cluster.values.units import GIB
from hvgui.requests.failover_rules.reason_text import reason_clause
from hvgui.requests.verdicts.failure_text import state_each_node, state_failure
from hvgui.requests.verdicts.failures import FailureVerdicts
from hvgui.requests.verdicts.one_more_vm import NMinus1Check
from tests.harness.clusters.changed_clusters import NODE1, NODE2, NODE3, change, cluster_of, vm_on
from tests.harness.inventories.barely_read import barely_read, barely_read_record

IMPORTED = InputSources(origins=(SharedOrigin(Input.RELEASE, Origin(Source.READ), (), ()),))
SHARE = QuorumSettings(QuorumModel.NODE_AND_SHARE, witness_share=r"\\files\witness")


def busy(node: int, number: int, vcpus: int, **changes: Any) -> VirtualMachine:
    """A node has 16 logical processors, and 30 GB for VMs."""
    return vm_on(node, number, 1, vcpus=vcpus, load=Load(cpu=LoadCurve(level=1.0)), **changes)


def of_node1(cluster: Cluster) -> FailureVerdict:
    return FailureVerdicts(cluster).of(Failure((NODE1,)))


def codes(cluster: Cluster) -> list[str]:
    return [reason.code.value for reason in of_node1(cluster).reasons]


def with_gap(cluster: Cluster, topic: Topic, cause: GapCause = GapCause.FAILED, **objects: Any) -> Cluster:
    cluster.put(FactGaps((FactGap(topic, cause, **objects),)))
    return cluster


def test_every_reason_has_its_words() -> None:
    cluster = cluster_of(vm_on(NODE1))
    for code in ReasonCode:
        reason = Reason(code, (0,), (0,), (NODE2,), (0,), "LAN", 1.0)
        stated = state_each_node(cluster, [FailureVerdict(Failure((NODE1,)), (reason,))])
        assert (stated.value, stated.reasons[0].code) == (code.verdict, code.value)
        assert reason_clause(cluster, reason) in stated.sentence
        assert state_failure(cluster, FailureVerdict(Failure((NODE1,)), (reason,))).title.startswith("If NODE1 fails: ")


def test_no_outweighs_unknown_and_unknown_any_price() -> None:
    cluster = cluster_of(vm_on(NODE1))
    reasons = (ReasonCode.VMS_STOPPED, ReasonCode.TIMING, ReasonCode.MEMORY_SHORT)
    each = [FailureVerdict(Failure((node,)), (Reason(code, (0,)),)) for node, code in enumerate(reasons)]
    values = [state_each_node(cluster, [FailureVerdict(Failure((NODE1,))), *each[:count]]).value for count in range(4)]
    assert values == ["yes", "yes at a price", "unknown", "no"] == list(VerdictValue)


def test_each_price_is_a_reason() -> None:
    low = vm_on(NODE2, 1, 8, priority=Priority.LOW)
    assert codes(cluster_of(vm_on(NODE1, 0, 16), low, vm_on(NODE2, 2, 12), vm_on(NODE3, 3, 20))) == ["vms-stopped"]
    assert codes(cluster_of(vm_on(NODE1, highly_available=False))) == ["not-clustered"]
    assert codes(cluster_of(busy(NODE1, 0, 14))) == ["overloaded"]
    assert codes(cluster_of(busy(NODE1, 0, 13))) == []


def test_class_is_only_a_price_if_enough_nodes_are_left_to_keep_it() -> None:
    pair = (vm_on(NODE1, 0, 8, anti_affinity=("dc",)), vm_on(NODE2, 1, 8, anti_affinity=("dc",)))
    assert codes(cluster_of(*pair)) == codes(cluster_of(*pair, nodes=2, quorum=SHARE)) == []
    (reason,) = of_node1(cluster_of(*pair, vm_on(NODE3, 2, 28))).reasons
    assert reason == Reason(ReasonCode.RULE_BROKEN, (0, 1), nodes=(NODE2,), name="dc")


def test_rule_that_may_be_broken_is_a_price_and_one_that_may_not_is_a_no() -> None:
    rules = AffinityRules((AffinityRule("Apart", AffinityKind.DIFFERENT_NODE, (0, 1)),))
    cluster = change(cluster_of(vm_on(NODE1, 0, 8), vm_on(NODE2, 1, 8), vm_on(NODE3, 2, 28), release="2022"), rules)
    for is_hard, code in ((True, "no-host"), (False, "rule-broken")):
        failures = replace(cluster.profile.failures, hard_affinity_rules=is_hard)
        assert codes(change(cluster, cluster.profile, failures=failures)) == [code]


def test_only_real_loads_can_be_the_reason_for_a_no() -> None:
    vms = (busy(NODE1, 0, 10), busy(NODE2, 1, 10))
    assert codes(cluster_of(*vms, nodes=2, quorum=SHARE, sources=IMPORTED)) == ["processors-short"]
    assert codes(cluster_of(*vms, nodes=2, quorum=SHARE)) == ["overloaded"]
    memory = GuestMemory(MemorySettings(8 * GIB, GIB, 32 * GIB, dynamic=True))
    hungry = [replace(vm_on(n, n, 8), memory=memory, load=Load(memory=LoadCurve(level=2.5))) for n in (NODE1, NODE2)]
    assert codes(cluster_of(*hungry, nodes=2, quorum=SHARE, sources=IMPORTED)) == ["memory-short"]
    assert codes(cluster_of(*hungry, nodes=2, quorum=SHARE)) == ["low-on-memory"]


@pytest.mark.parametrize("topic", [Topic.NODE, Topic.VMS, Topic.ROLES, Topic.AFFINITY_RULES, Topic.POOL, Topic.VOTES])
def test_fact_that_was_not_read_makes_a_yes_unknown_unless_nobody_asked_for_it(topic: Topic) -> None:
    assert codes(with_gap(cluster_of(vm_on(NODE1)), topic)) == ["not-read"]
    assert codes(with_gap(cluster_of(vm_on(NODE1)), topic, GapCause.NOT_ASKED)) == []


@pytest.mark.parametrize(
    ("nodes", "release", "value"),
    [(2, "2022", "unknown"), (3, "2022", "yes"), (3, "2008 R2", "unknown"), (4, "2008 R2", "yes")],
)
def test_witness_that_was_not_read_only_matters_where_its_worst_state_does(
    nodes: int, release: str, value: str
) -> None:
    cluster = cluster_of(vm_on(NODE1), nodes=nodes, release=release, quorum=SHARE)
    assert of_node1(cluster).value == "yes"
    assert of_node1(with_gap(cluster, Topic.WITNESS_STATE)).value == value


def test_no_stands_unless_it_may_come_from_an_assumed_value() -> None:
    def full() -> Cluster:
        return cluster_of(*(vm_on(node, node, 28) for node in range(3)))

    assert codes(with_gap(full(), Topic.AFFINITY_RULES)) == ["no-memory", "not-read"]
    assert codes(with_gap(full(), Topic.NODE_MEMORY)) == ["not-read"]


def test_owners_that_were_not_read_only_matter_to_their_own_node() -> None:
    cluster = with_gap(cluster_of(vm_on(NODE1), vm_on(NODE2, 1)), Topic.POSSIBLE_OWNERS, vms=(1,))
    assert [verdict.value for verdict in FailureVerdicts(cluster).of_each_node] == ["yes", "unknown", "yes"]


@pytest.mark.slow
@pytest.mark.parametrize("max_unfiltered", [200, 0])
def test_stars_count_the_usual_peak_whatever_was_asked_before(
    max_unfiltered: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("hvgui.requests.verdicts.one_more_vm._MAX_VMS_UNFILTERED", max_unfiltered)
    check = NMinus1Check(cluster_of(busy(NODE1, 0, 6), busy(NODE2, 1, 6), nodes=2, quorum=SHARE, sources=IMPORTED))
    answers = [check.changed_by(busy(NODE1, 9, vcpus), NODE1, leaves=False) for vcpus in (4, 5) * 150]
    assert ["no" in answer.values() for answer in answers] == [False, True] * 150


@pytest.mark.parametrize(("nodes", "value"), [(2, "unknown"), (3, "yes"), (4, "yes")])
def test_witness_that_the_cluster_serves_itself_is_not_counted_on(nodes: int, value: str) -> None:
    cluster = cluster_of(vm_on(NODE1), nodes=nodes, release="2022", quorum=SHARE)
    for server in (cluster.name.lower(), "localhost"):
        cluster.put(replace(SHARE, witness_share=f"\\\\{server}\\witness"))
        assert of_node1(cluster).value == value
    cluster.put(SHARE)
    assert of_node1(cluster).value == "yes"


@pytest.mark.parametrize("unread", ["MemoryCapacity", "LogicalProcessorCount"])
@pytest.mark.parametrize(
    ("local", "value"),
    [("disk", VerdictValue.NO), ("configuration", VerdictValue.NO), ("unread path", VerdictValue.UNKNOWN)],
)
def test_local_file_is_a_no_when_the_room_of_other_nodes_was_not_read(
    tmp_path: Path, unread: str, local: str, value: VerdictValue
) -> None:
    inventory = barely_read()
    del inventory["hosts"][1]["VMHost"][unread]
    del inventory["hosts"][1]["Processors"]
    vm = inventory["vms"][0]
    if local == "disk":
        vm["HardDrives"][0]["Path"] = r"D:\VMs\DC01.vhdx"
    elif local == "configuration":
        vm["ConfigurationLocation"] = r"D:\VMs"
    else:
        del vm["HardDrives"][0]["Path"]
    verdict = of_node1(Cluster(barely_read_record(tmp_path, inventory)))
    assert verdict.value is value
    assert verdict.offline == ((0,) if value is VerdictValue.NO else ())
    assert verdict.reason(ReasonCode.NOT_READ)


def test_known_partners_on_one_node_are_a_price() -> None:
    def controller(node: int, number: int, *, is_known: bool = True) -> VirtualMachine:
        vm = replace(vm_on(node, number, 1), name=f"DC0{number}")
        return replace(vm, guest=replace(vm.guest, is_domain_controller=is_known))

    together = (controller(NODE1, 0), controller(NODE1, 1))
    assert of_node1(cluster_of(*together)).reasons == (Reason(ReasonCode.PARTNERS_DOWN, (0, 1)),)
    assert codes(cluster_of(*together, controller(NODE2, 2))) == []
    assert codes(cluster_of(controller(NODE1, 0))) == []
    assert codes(cluster_of(*(controller(NODE1, number, is_known=False) for number in range(2)))) == []
