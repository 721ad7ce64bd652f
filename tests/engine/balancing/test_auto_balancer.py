"""VM load balancing of 2016 and later: nothing moves until a node is above its limit."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.balancing import AutoBalancer, BalancerLevel, BalancerMode, LoadWatch, WatchMode
from hvgui.cluster.records.failover import AffinityKind
from hvgui.cluster.records.vm_settings import CurveKind, LoadCurve
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import GIB
from hvgui.engine.procedures.balancing import auto_balancer
from hvgui.requests.failover.affinity import AddAffinityRule
from hvgui.requests.failover.fault_domains import SetFaultDomain
from hvgui.requests.nodes.failures import CrashNode, PowerOnNode
from tests.harness.engine.engine_world import NODE1, NODE2, NODE3, Lab, guest, lab_record

HALF_HOUR = 1800.0


def lab(gigabytes: int, settings: AutoBalancer, profile: str = "2022", nodes: int = 2) -> Lab:
    """Five VMs on the first node that together use this share of its 30 GB."""
    vms = [guest(number, owner=0, gigabytes=gigabytes // 5, cpu=LoadCurve(level=0.01)) for number in range(5)]
    return Lab(replace(lab_record(*vms, nodes=nodes, profile=PROFILES[profile]), auto_balancer=settings))


def moved(one: Lab) -> int:
    return sum(vm.owner != NODE1 for vm in one.world.cluster.vms.values())


@pytest.mark.parametrize(
    ("level", "gigabytes", "moves"),
    [
        (BalancerLevel.LOW, 20, 0),
        (BalancerLevel.LOW, 25, 1),
        (BalancerLevel.MEDIUM, 20, 0),
        (BalancerLevel.MEDIUM, 25, 1),
        (BalancerLevel.HIGH, 5, 1),
    ],
)
def test_node_above_its_limit_moves_one_vm_away(level: BalancerLevel, gigabytes: int, moves: int) -> None:
    """Low is 80 %, medium 70 %, and high 5 % above the average. The check runs every 30 minutes."""
    one = lab(gigabytes, AutoBalancer(level=level))
    assert one.world.cluster.nodes[NODE1].memory_for_vms_bytes == 30 * GIB
    one.until(HALF_HOUR - 5.0)
    assert moved(one) == 0
    one.until(HALF_HOUR + 60.0)
    assert moved(one) == moves


@pytest.mark.parametrize("profile", ["2012 R2", "2016"])
def test_cluster_balances_automatically_from_2016_on(profile: str) -> None:
    one = lab(25, AutoBalancer(), profile)
    one.until(HALF_HOUR + 60.0)
    assert moved(one) == (profile == "2016")


@pytest.mark.parametrize(
    ("mode", "watch", "moves"),
    [
        (BalancerMode.OFF, WatchMode.OFF, 0),
        (BalancerMode.ON_JOIN, WatchMode.OFF, 0),
        (BalancerMode.ALWAYS, WatchMode.OFF, 1),
        (BalancerMode.ALWAYS, WatchMode.MANUAL, 0),
    ],
)
def test_only_mode_2_balances_every_half_hour(mode: BalancerMode, watch: WatchMode, moves: int) -> None:
    """`AutoBalancerMode`, whose default is 2. VMM's Dynamic Optimization turns it off."""
    assert AutoBalancer() == AutoBalancer(BalancerMode.ALWAYS, BalancerLevel.LOW)
    one = lab(25, AutoBalancer(mode))
    one.world.cluster.put(LoadWatch(watch))
    one.until(HALF_HOUR + 60.0)
    assert moved(one) == moves


def test_balancer_runs_when_a_node_joins() -> None:
    one = lab(25, AutoBalancer(BalancerMode.ON_JOIN), nodes=3)
    one.ask(CrashNode(NODE2))
    one.until(600.0)
    assert moved(one) == 0
    one.ask(PowerOnNode(NODE2))
    one.until(1500.0)
    assert moved(one) == 1


# Which node comes first, and where its VMs go


def crowded(*owners: int, gigabytes: int = 5, **settings: object) -> Lab:
    """Three nodes, with a VM of this size on each listed node. All VMs have the same settings."""
    vms = (guest(row, owner, gigabytes, cpu=LoadCurve(level=0.01)) for row, owner in enumerate(owners))
    return Lab(lab_record(*(replace(vm, **settings) for vm in vms), nodes=3, profile=PROFILES["2022"]))  # type: ignore[arg-type]


def target_nodes(one: Lab, *, after: float = HALF_HOUR) -> list[int]:
    """Return the nodes that have received VMs from the first node by then."""
    there = [vm.id for vm in one.world.cluster.vms.values() if vm.owner == NODE1]
    one.until(after + 60.0)
    owners = [one.world.cluster.vms[vm].owner for vm in there]
    return [int(node) for node in owners if node != NODE1]


def test_the_most_loaded_node_comes_first() -> None:
    """The first two are above 80 %, the second one by more."""
    record = crowded(0, 0, 0, 0, 0, 0, 0, 1, 1, 1, 1, 1, 1, 1, 2, 2, 2, 2, gigabytes=4).world.cluster.record()
    small = tuple(replace(vm, assigned_bytes=vm.assigned_bytes - (vm.owner == NODE1) * GIB // 4) for vm in record.vms)
    one = Lab(replace(record, vms=small))
    one.until(HALF_HOUR + 60.0)
    assert [event.node for event in one.sink.events if event.code == "vm-balanced"] == [NODE2, NODE1]


def test_vms_moved_per_round_is_configurable() -> None:
    """One VM per check is an estimate. No VM leaves a node that is already below its limit."""
    record = crowded(0, 0, 0, 0, 0, 0, gigabytes=5).world.cluster.record()
    for at_once, gone in ((1, 1), (2, 2), (5, 2)):
        one = Lab(replace(record, profile=replace(record.profile, balanced_at_once=at_once)))
        assert len(target_nodes(one)) == gone


def test_several_nodes_do_not_overload_the_same_target() -> None:
    """Each of three nodes could move a VM of 9 GB to the fourth, but there isn't room for all three."""
    vms = (guest(row, row // 3, 9, cpu=LoadCurve(level=0.01)) for row in range(9))
    one = Lab(lab_record(*vms, nodes=4, profile=PROFILES["2022"]))
    one.until(HALF_HOUR + 60.0)
    assert one.codes.count("vm-balanced") == 2


def test_possible_owners_are_respected() -> None:
    assert target_nodes(crowded(0, 0, 0, 0, 0)) == [1]
    assert target_nodes(crowded(0, 0, 0, 0, 0, possible_owners=(NODE1, NODE3))) == [2]
    assert target_nodes(crowded(0, 0, 0, 0, 0, possible_owners=(NODE1,))) == []


def test_anti_affinity_is_respected() -> None:
    """The second node has a VM of the same class."""
    assert target_nodes(crowded(0, 0, 0, 0, 0, 1, anti_affinity=("dc",))) == [2]


def test_fault_domains_are_respected() -> None:
    one = crowded(0, 0, 0, 0, 0)
    for node, site in enumerate(("North", "South", "North")):
        one.ask(SetFaultDomain(NodeId(node), site))
    one.ask(AddAffinityRule("Here", AffinityKind.SAME_FAULT_DOMAIN, tuple(VmId(row) for row in range(5))))
    assert target_nodes(one) == [2]


def test_processor_load_is_averaged_over_five_minutes() -> None:
    """A load that started a minute ago causes no migration, but it does half an hour later."""
    busy = LoadCurve(CurveKind.RAMP, 0.0, 1.0, period_seconds=1.0, peak_seconds=HALF_HOUR - 60.0)
    record = lab_record(*(guest(row, cpu=busy) for row in range(4)), profile=PROFILES["2022"])
    logical = record.nodes[0].processor.logical
    one = Lab(replace(record, vms=tuple(replace(vm, vcpus=logical // 4) for vm in record.vms)))
    assert target_nodes(one) == []
    assert target_nodes(one, after=2 * HALF_HOUR) == [1]


def test_full_cluster_is_skipped_without_checking_every_vm(monkeypatch: pytest.MonkeyPatch) -> None:
    """With thousands of VMs, a needless check would stall the lab every half hour."""
    looks = []
    monkeypatch.setattr(auto_balancer, "population", lambda *_: looks.append(1))
    vms = [guest(number, owner=number // 5, gigabytes=5, cpu=LoadCurve(level=0.01)) for number in range(10)]
    full = Lab(lab_record(*vms, nodes=2, profile=PROFILES["2022"]))
    full.until(1.0)
    auto_balancer._balance(full.world, AutoBalancer())
    assert looks == []
