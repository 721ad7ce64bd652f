"""The N-1 rule: what it says about a failure, and that the simulated failover does just that."""

from collections import Counter

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.failover import AffinityKind, AffinityRule, AffinityRules
from hvgui.cluster.records.storage import StoragePath
from hvgui.cluster.records.vm_settings import GuestMemory, MemorySettings
from hvgui.cluster.records.vms import FailoverPolicy, Priority, VirtualMachine
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.results.what_if import WhatIfCase, WhatIfKind
from hvgui.cluster.values.ids import NodeId, SanId, VmId
from hvgui.cluster.values.units import GIB
from hvgui.engine.new_world import new_world
from hvgui.lab.what_if.trial import run_trial
from hvgui.requests.failover_rules.n_minus_1 import MAX_PLACED, LossResult, SpareCapacity
from tests.harness.clusters.small_cluster import small_record, small_vm
from tests.harness.clusters.tight_clusters import WITH_WITNESS, disagreements, tight_cluster

NODE1, NODE2, NODE3 = map(NodeId, range(3))


def vm(number: int, owner: int, gigabytes: int, priority: Priority = Priority.MEDIUM) -> VirtualMachine:
    return replace(small_vm(number, owner, gigabytes=gigabytes), priority=priority)


def three_nodes(*vms: VirtualMachine) -> ClusterRecord:
    return small_record(vms, 3, PROFILES["2022"])


def without_node1(record: ClusterRecord) -> LossResult:
    """Return the details of the failure, after checking them against the quick answer and the simulation."""
    world = new_world(record)
    spare = SpareCapacity(world.cluster)
    found, trial = spare.in_detail((NODE1,)), run_trial(world, WhatIfCase(WhatIfKind.CRASH, (NODE1,)))
    assert spare.without((NODE1,)).answer == found.answer == ("yes" if trial.is_survived else "no")
    assert set(found.offline) == {fate.vm for fate in trial.clustered_down}
    assert found.restarts == {fate.vm: fate.node for fate in trial.fates if fate.node is not None}
    return found


def test_details_say_where_each_vm_restarts_and_which_are_not_clustered() -> None:
    found = without_node1(three_nodes(vm(0, 0, 4), vm(1, 0, 4), replace(vm(2, 0, 4), highly_available=False)))
    assert found.is_harmless
    assert (found.restarts, found.unclustered) == ({0: NODE2, 1: NODE3}, (2,))


def test_vm_that_fits_on_no_single_node_stays_offline_with_the_reason() -> None:
    found = without_node1(three_nodes(vm(0, 0, 16), vm(1, 1, 20), vm(2, 2, 20)))
    assert (found.why, found.homeless) == ("no other node can host VM00", 0)
    assert "NODE2, NODE3 (less than 16 GB of memory available)" in found.offline[VmId(0)]


def test_vm_that_is_saved_and_resumes_elsewhere_is_the_price_of_surviving() -> None:
    found = without_node1(three_nodes(vm(0, 0, 16), vm(1, 1, 8, Priority.LOW), vm(2, 1, 12), vm(3, 2, 20)))
    assert (found.answer, found.is_harmless) == ("yes", False)
    assert (found.stopped, found.restarts) == ({1: 0}, {0: NODE2, 1: NODE3})


def test_failure_is_not_sustained_when_a_saved_vm_finds_no_node() -> None:
    found = without_node1(three_nodes(vm(0, 0, 16), vm(1, 1, 20, Priority.LOW), vm(2, 2, 20)))
    assert found.why == "VM01 is saved and stays offline to make room for VM00"


def test_restarted_vm_gives_dynamic_memory_to_the_next_although_the_startup_sizes_do_not_fit() -> None:
    shrinking = GuestMemory(MemorySettings(12 * GIB, 2 * GIB, 12 * GIB, dynamic=True))
    found = without_node1(three_nodes(replace(vm(0, 0, 12), memory=shrinking), vm(1, 0, 6), vm(2, 1, 16), vm(3, 2, 29)))
    assert found.restarts == {0: NODE2, 1: NODE2}


def test_virtual_processors_count() -> None:
    record = small_record((), 3, PROFILES["2008 R2 SP1"])
    logical = Cluster(record).logical_processors_of(NODE2)
    # Four of these use up the eight virtual processors that a logical one may have.
    busy = (replace(vm(number, 1 + number % 2, 1), vcpus=2 * logical) for number in range(1, 9))
    found = without_node1(replace(record, vms=(vm(0, 0, 1), *busy)))
    assert "no virtual processors available" in found.offline[VmId(0)]


def test_hard_rule_keeps_a_vm_offline() -> None:
    rule = AffinityRule("Apart", AffinityKind.DIFFERENT_NODE, (VmId(0), VmId(1), VmId(2)))
    record = replace(three_nodes(vm(0, 0, 4), vm(1, 1, 4), vm(2, 2, 4)), affinity=AffinityRules((rule,)))
    assert "affinity rule Apart" in without_node1(record).offline[VmId(0)]


def test_vm_that_may_never_fail_over_stays_offline() -> None:
    found = without_node1(three_nodes(replace(vm(0, 0, 4), failover=FailoverPolicy(most_failures=0))))
    assert "maximum number of failures" in found.offline[VmId(0)]


def test_volume_goes_to_a_coordinator_that_can_access_its_lun() -> None:
    """NODE2 has no path, so it depends on the coordinator, and must not become that."""
    record = replace(three_nodes(vm(0, 0, 4)), paths=(StoragePath(NODE2, SanId(0), 125e6, up=False),))
    assert without_node1(record).restarts == {0: NODE2}


@pytest.mark.parametrize(("server", "answer"), [("NODE1", "no"), ("NODE2", "yes"), ("FILES", "yes")])
def test_witness_is_only_lost_with_the_node_that_hosts_it(server: str, answer: str) -> None:
    record = replace(small_record(), quorum=replace(WITH_WITNESS, witness_share=rf"\\{server}\witness"))
    assert SpareCapacity(Cluster(record)).without((NODE1,)).answer == answer


def test_quick_answer_is_unknown_after_too_much_work_but_the_details_are_not() -> None:
    spare = SpareCapacity(Cluster(three_nodes(vm(0, 0, 16), vm(1, 1, 20), vm(2, 2, 20))), placed=MAX_PLACED)
    assert (spare.without((NODE1,)).answer, spare.in_detail((NODE1,)).answer) == ("unknown", "no")


@pytest.mark.slow(but=["0"])
@pytest.mark.parametrize("seed", [*range(6), 101, 165, 196, 813, 972])
def test_every_answer_agrees_with_the_simulation_on_a_generated_cluster(seed: int) -> None:
    assert list(disagreements(tight_cluster(seed), Counter())) == []
