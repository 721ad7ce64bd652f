"""The assessment of a cluster, and what a change makes worse."""

import pytest
from msgspec.structs import replace

from hvgui import Lab
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import Priority, VirtualMachine, VmState
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.results.assessment import Aspect, Assessment, most_serious_first
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.engine import run
from hvgui.engine.saving import saved_world
from hvgui.engine.state.world import Recorder
from hvgui.requests.nodes.failures import CrashNode, PowerOnNode
from hvgui.requests.verdicts.assessment import assess, resource_statements, worsened
from hvgui.requests.verdicts.node_statements import usual_cpu_share, usual_cpu_shares
from tests.harness.clusters.small_cluster import small_record, small_vm
from tests.harness.engine.chaos_labs import chaos_record


def cluster_of(*vms: VirtualMachine) -> Cluster:
    return Cluster(small_record(vms, 3, PROFILES["2022"]))


def making_room() -> Cluster:
    """VM00 only restarts if VM01 moves from NODE2 to NODE3."""
    low = replace(small_vm(1, 1, gigabytes=8), priority=Priority.LOW)
    others = (small_vm(number, 1 + (number > 4), gigabytes=4) for number in range(2, 10))
    return cluster_of(small_vm(0, 0, gigabytes=16), low, *others)


def test_sound_cluster_has_no_troubles() -> None:
    found = assess(cluster_of(small_vm(0, 0), small_vm(1, 1)))
    assert (found.n_minus_1, found.rating, found.troubles) == ("yes", Rating.GOOD, ())


def test_surviving_by_stopping_vms_is_a_warning() -> None:
    found = assess(making_room())
    (statement,) = found.about(Aspect.N_MINUS_1)
    assert (found.n_minus_1, statement.rating) == ("yes", Rating.WARNING)
    assert statement.title == "VMs are stopped if NODE1 fails"
    assert "VM01 is saved to make room" in statement.sentence


def test_having_to_stop_vms_is_worse_than_before_and_better_than_leaving_them_offline() -> None:
    costly, roomy, full = making_room(), making_room(), making_room()
    roomy.put(small_vm(0, 0, gigabytes=4))
    full.put(small_vm(0, 0, gigabytes=24))
    assert worsened(roomy, costly).about(Aspect.N_MINUS_1)
    assert worsened(costly, full).about(Aspect.N_MINUS_1)
    assert not worsened(full, costly).about(Aspect.N_MINUS_1)


def test_largest_group_that_breaks_an_anti_affinity_class_is_named() -> None:
    vms = (replace(small_vm(number, owner), anti_affinity=("web",)) for number, owner in enumerate((0, 0, 1, 1, 1)))
    (statement,) = assess(cluster_of(*vms), failures=False).about(Aspect.RULES)
    assert (statement.title, statement.node) == ("VM02, VM03 and VM04 share a node", NodeId(1))
    assert (len(statement.vms), statement.amount) == (5, 3)


def test_node_is_low_on_memory_or_overloaded_only_above_the_limits() -> None:
    cluster = cluster_of(small_vm(0, 0, gigabytes=29), small_vm(1, 1, gigabytes=27))
    limit = cluster.load_watch.processors_limit
    found = assess(cluster, {NodeId(1): limit + 0.01, NodeId(2): limit}, failures=False)
    assert {statement.title for statement in found.troubles} == {"NODE1 is low on memory", "NODE2 is overloaded"}


def test_n_minus_1_is_unknown_while_a_vm_waits_for_a_node() -> None:
    assert assess(cluster_of(small_vm(0, 0, VmState.CRITICAL))).n_minus_1 == "unknown"


def test_vm_that_has_used_up_its_failovers_takes_away_n_minus_1_until_its_period_ends() -> None:
    lab = Lab(small_record((small_vm(0, owner=0),), 2))
    vm = small_vm(0).name
    lab.ask(CrashNode(NodeId(0)))
    lab.run(minutes=10)
    lab.ask(PowerOnNode(NodeId(0)))
    lab.run(minutes=20)
    found = assess(lab.world.cluster)
    assert found.n_minus_1 == "no"
    assert any(f"{vm} stays failed after too many recent failovers" in one.sentence for one in found.troubles)
    assert any(one.title.endswith(": no failover left") for one in found.troubles)
    assert lab.health().findings[0].title == f"{vm} has used up its failovers"
    again = lab.fork()
    again.ask(CrashNode(NodeId(1)))
    again.run(minutes=10)
    assert again.world.cluster.vms[VmId(0)].is_failed

    world = saved_world.restore(saved_world.snapshot(lab.world))
    run.advance_to(world, 7 * 3600 * NANOSECONDS, Recorder())
    assert assess(world.cluster).n_minus_1 == "yes"


def test_the_statements_on_resources_are_all_that_an_assessment_has_on_them() -> None:
    """What if only asks for these, so a statement on one of their aspects that came from elsewhere would be lost."""
    aspects = (Aspect.MEMORY, Aspect.PROCESSORS, Aspect.RULES, Aspect.NETWORK, Aspect.SPACE)
    for seed in range(20):
        cluster = Cluster(chaos_record(seed))
        overloaded = dict.fromkeys(cluster.nodes, 2.0)
        of_resources = Assessment(most_serious_first(resource_statements(cluster, overloaded)))
        assert of_resources.about(*aspects) == assess(cluster, overloaded, failures=False).about(*aspects) != ()


def test_the_usual_load_of_one_node_is_the_same_as_among_all() -> None:
    for seed in range(20):
        cluster = Cluster(chaos_record(seed))
        one_by_one = {node: usual_cpu_share(cluster, node) for node in cluster.nodes}
        assert one_by_one == pytest.approx(usual_cpu_shares(cluster))
