"""Affinity rules between VMs and Cluster Shared Volumes, and moves that ignore rules."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.failover import AffinityKind, AffinityRule, AffinityRules, GroupSet, GroupSets
from hvgui.cluster.records.nodes import DrainState
from hvgui.cluster.records.vms import Failback, FailoverPolicy, VirtualMachine, VmState
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.values.ids import NodeId, VmId, VolumeId
from hvgui.engine.balancing.planner import plan
from hvgui.engine.balancing.score import usual_loads
from hvgui.requests.core.problems import Severity, blockers
from hvgui.requests.core.request import Request
from hvgui.requests.failover.affinity import AddAffinityRule, SetAffinityRule
from hvgui.requests.failover.failover_policy import SetGroupSet
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import MoveVm, QuickMigrate
from hvgui.requests.nodes.failures import CrashNode
from hvgui.requests.nodes.pause_and_drain import DrainNode, PauseNode, ResumeNode
from hvgui.requests.storage.sans import FailPath, RestorePath
from hvgui.requests.storage.shared_volumes import MoveCoordinator, RemoveSharedVolume
from hvgui.requests.vms.create_and_delete import DeleteVm
from tests.harness.engine.engine_world import NODE1, NODE2, NODE3, VM, Lab, guest, lab_record

OTHER, VOLUME = VmId(1), VolumeId(0)
TOGETHER, APART = AffinityKind.SAME_NODE, AffinityKind.DIFFERENT_NODE
MOVES = (LiveMigrate, QuickMigrate, MoveVm)


def lab(*vms: VirtualMachine, nodes: int = 3) -> Lab:
    return Lab(lab_record(*(vms or (guest(0), guest(1))), nodes=nodes, profile=PROFILES["2022"]))


def settle(one: Lab) -> None:
    """Let migrations finish, including the move of the coordinator that follows them."""
    one.until_quiet()
    one.until(one.seconds + 3.0)


def rule(
    one: Lab, kind: AffinityKind, vms: tuple[VmId, ...] = (VM,), volumes: tuple[VolumeId, ...] = (VOLUME,)
) -> None:
    one.ask(AddAffinityRule(f"Rule {len(one.world.cluster.affinity.rules) + 1}", kind, vms, volumes))
    settle(one)


def why_not(one: Lab, request: Request) -> list[str]:
    return [problem.code for problem in blockers(request.check(one.world.cluster))]


def coordinator(one: Lab) -> NodeId:
    return one.world.cluster.volumes[VOLUME].coordinator


def owner(one: Lab, vm: VmId = VM) -> NodeId:
    return one.world.cluster.vms[vm].owner


# A VM and a volume


@pytest.mark.parametrize("move", MOVES)
def test_coordinator_follows_a_vm_with_a_same_node_rule(move: type[LiveMigrate]) -> None:
    """A rule can name a VM with a CSV, and all members move together."""
    one = lab()
    rule(one, TOGETHER)
    one.ask(move(VM, NODE2))
    settle(one)
    assert (owner(one), coordinator(one), owner(one, OTHER)) == (NODE2, NODE2, NODE1)


def test_new_rule_moves_the_coordinator_unless_disabled() -> None:
    one = lab(guest(0, owner=1))
    rule(one, TOGETHER)
    assert coordinator(one) == NODE2
    one.ask(SetAffinityRule("Rule 1", enabled=False))
    one.ask(LiveMigrate(VM, NODE3))
    settle(one)
    assert coordinator(one) == NODE2
    one.ask(SetAffinityRule("rule 1", enabled=True))
    settle(one)
    assert coordinator(one) == NODE3


def test_vms_of_several_rules_with_one_volume_move_together() -> None:
    one = lab()
    rule(one, TOGETHER)
    rule(one, TOGETHER, (OTHER,))
    one.ask(LiveMigrate(VM, NODE2))
    settle(one)
    assert (owner(one), owner(one, OTHER), coordinator(one)) == (NODE2, NODE2, NODE2)


def test_coordinator_moves_only_together_with_its_vm() -> None:
    one = lab()
    rule(one, TOGETHER)
    refused = MoveCoordinator(VOLUME, NODE2).check(one.world.cluster)
    assert [str(problem) for problem in refused] == [
        "Can't move the coordinator of Volume1 to NODE2: the affinity rule Rule 1 keeps it on the same node as VM00,"
        " which is on NODE1. Migrate VM00, and the coordinator follows."
    ]
    one.ask(DrainNode(NODE1))
    settle(one)
    assert one.world.cluster.nodes[NODE1].drain is DrainState.COMPLETED
    assert coordinator(one) == owner(one) != NODE1


def test_coordinator_follows_a_vm_after_a_crash_and_returns_when_the_path_is_restored() -> None:
    one = lab()
    rule(one, TOGETHER)
    one.ask(CrashNode(NODE1))
    settle(one)
    assert one.vm.state is VmState.RUNNING
    assert coordinator(one) == owner(one) != NODE1
    san, home = one.world.cluster.luns[one.world.cluster.volumes[VOLUME].lun].san, owner(one)
    one.ask(FailPath(home, san))
    settle(one)
    assert coordinator(one) != home
    one.ask(RestorePath(home, san))
    settle(one)
    assert (owner(one), coordinator(one)) == (home, home)


def test_a_vm_stays_away_from_the_coordinator_of_a_volume() -> None:
    one = lab(guest(0, owner=1))
    rule(one, APART)
    assert why_not(one, LiveMigrate(VM, NODE1)) == ["affinity"]
    assert why_not(one, MoveCoordinator(VOLUME, NODE2)) == ["affinity"]
    one.ask(CrashNode(NODE2))
    settle(one)
    assert (owner(one), one.vm.state) == (NODE3, VmState.RUNNING)
    one.ask(DrainNode(NODE1))
    settle(one)
    assert coordinator(one) == NODE3, "no other node is left"
    one.ask(ResumeNode(NODE1))
    assert one.vm.state is VmState.RUNNING


def test_balancing_keeps_vms_away_from_the_coordinator() -> None:
    one = lab(*(guest(number, owner=1, gigabytes=6) for number in range(4)))
    vms = tuple(VmId(number) for number in range(4))
    for vm in vms:
        rule(one, APART, (vm,))
    cluster = one.world.cluster
    assert {move.target for move in plan(cluster, usual_loads(cluster)).moves} == {NODE3}


def test_vms_of_one_node_that_fail_together_keep_their_rules() -> None:
    """Both are placed at the same moment."""
    large = [guest(number, gigabytes=12) for number in range(2)]
    one = lab(*large, guest(2, owner=1, gigabytes=12), nodes=3)
    rule(one, TOGETHER, (VM, OTHER), ())
    one.ask(CrashNode(NODE1))
    settle(one)
    assert (owner(one), owner(one, OTHER)) == (NODE3, NODE3)
    other = lab()
    rule(other, APART, (VM, OTHER), ())
    other.ask(CrashNode(NODE1))
    settle(other)
    assert {owner(other), owner(other, OTHER)} == {NODE2, NODE3}


# -IgnoreAffinityRule


@pytest.mark.parametrize("move", MOVES)
def test_one_move_can_break_a_rule(move: type[LiveMigrate]) -> None:
    """`-IgnoreAffinityRule` applies to one move. The refusal names it, and the rule stays in force."""
    one = lab(guest(0), guest(1, owner=1))
    rule(one, APART, (VM, OTHER), ())
    refused = blockers(move(VM, NODE2).check(one.world.cluster))
    assert [problem.remedy for problem in refused] == ["Select another node, or ignore affinity rules for this move."]
    broken = move(VM, NODE2, ignore_affinity_rules=True)
    found = broken.check(one.world.cluster)
    assert [(problem.code, problem.severity) for problem in found] == [("anti-affinity", Severity.WARNING)]
    assert "-IgnoreAffinityRule" in broken.statements(one.world.cluster)
    one.ask(broken)
    settle(one)
    assert (owner(one), one.vm.state) == (NODE2, VmState.RUNNING)
    assert why_not(one, LiveMigrate(OTHER, NODE1)) == []


@pytest.mark.parametrize("move", MOVES)
def test_move_that_ignores_rules_takes_no_other_vms_along(move: type[LiveMigrate]) -> None:
    one = lab()
    rule(one, TOGETHER, (VM, OTHER))
    one.ask(move(VM, NODE2, ignore_affinity_rules=True))
    settle(one)
    assert (owner(one), owner(one, OTHER), coordinator(one)) == (NODE2, NODE1, NODE1)
    one.ask(move(VM, NODE1))
    settle(one)
    one.ask(move(VM, NODE3))
    settle(one)
    assert (owner(one), owner(one, OTHER), coordinator(one)) == (NODE3, NODE3, NODE3)


def test_queued_migration_still_ignores_rules_when_it_starts() -> None:
    one = lab(guest(0), guest(1, owner=1), guest(2))
    rule(one, APART, (VM, OTHER), ())
    one.ask(LiveMigrate(VmId(2), NODE3))
    one.ask(LiveMigrate(VM, NODE2, queue=True, ignore_affinity_rules=True))
    settle(one)
    assert owner(one) == NODE2


def test_a_companion_that_cannot_follow_is_named() -> None:
    one = lab(guest(0), replace(guest(1), possible_owners=(NODE1,)))
    rule(one, TOGETHER, (VM, OTHER), ())
    one.ask(LiveMigrate(VM, NODE2))
    settle(one)
    told = next(event.message for event in one.sink.events if event.code == "affinity-broken")
    assert told.startswith("VM01 stays on NODE1, although an affinity rule keeps it together with VM00.")


def test_vm_starts_on_another_node_regardless_of_rules() -> None:
    one = lab(guest(0, state=VmState.OFF), guest(1, owner=1))
    rule(one, APART, (VM, OTHER), ())
    assert why_not(one, MoveVm(VM, NODE2, then_start=True)) == ["affinity"]
    one.ask(MoveVm(VM, NODE2, then_start=True, ignore_affinity_rules=True))
    settle(one)
    assert (owner(one), one.vm.state) == (NODE2, VmState.RUNNING)


@pytest.mark.parametrize(("state", "home"), [(VmState.RUNNING, NODE1), (VmState.PAUSED, NODE2)])
def test_vm_fails_back_only_with_its_affinity_group(state: VmState, home: NodeId) -> None:
    """A paused VM can't migrate."""
    policy = FailoverPolicy(failback=Failback.IMMEDIATELY)
    vm = replace(guest(0, 1), preferred_owners=(NODE1,), fails_back_to=NODE1, failover=policy)
    lab = Lab(lab_record(vm, guest(1, 1, state=state), nodes=3, profile=PROFILES["2022"]))
    lab.ask(AddAffinityRule("Together", AffinityKind.SAME_NODE, (VM, VmId(1))))
    lab.ask(PauseNode(NODE1))
    lab.ask(ResumeNode(NODE1))
    lab.until(200.0)
    assert [one.owner for one in lab.world.cluster.vms.values()] == [home, home]


@pytest.mark.parametrize("kind", [AffinityKind.DIFFERENT_NODE, AffinityKind.DIFFERENT_FAULT_DOMAIN])
def test_rule_that_leaves_no_node_for_a_coordinator_gives_a_warning(kind: AffinityKind) -> None:
    cluster = Lab(lab_record(guest(0), guest(1), profile=PROFILES["2022"])).world.cluster
    vms = (VM, VmId(1))
    assert AddAffinityRule("Apart", kind, vms).check(cluster) == ()
    (problem,) = AddAffinityRule("Apart", kind, vms, (VolumeId(0),)).check(cluster)
    assert (problem.severity, "needs 3" in problem.message) == (Severity.WARNING, True)


def test_first_vm_starts_when_no_node_can_host_the_whole_group() -> None:
    sizes = enumerate((16, 15, 2))
    vms = [replace(guest(number, gigabytes=size, state=VmState.CRITICAL), assigned_bytes=0) for number, size in sizes]
    rules = AffinityRules((AffinityRule("Rule", TOGETHER, (VM, OTHER)),))
    sets = GroupSets((GroupSet("Base", (VM, OTHER)), GroupSet("Apps", (VmId(2),), ("Base",))))
    one = Lab(replace(lab_record(*vms, nodes=3, profile=PROFILES["2022"]), affinity=rules, group_sets=sets))
    one.ask(SetGroupSet("Base", (VM, OTHER)))
    one.until(300.0)
    states = [vm.state for vm in one.world.cluster.vms.values()]
    assert states == [VmState.RUNNING, VmState.CRITICAL, VmState.RUNNING]


@pytest.mark.parametrize(
    ("before", "kind", "contradicts"),
    [
        (TOGETHER, APART, True),
        (TOGETHER, AffinityKind.DIFFERENT_FAULT_DOMAIN, True),
        (AffinityKind.DIFFERENT_FAULT_DOMAIN, AffinityKind.SAME_FAULT_DOMAIN, True),
        (APART, AffinityKind.SAME_FAULT_DOMAIN, False),
        (TOGETHER, AffinityKind.SAME_FAULT_DOMAIN, False),
    ],
)
def test_conflicting_rule_gives_a_warning(before: AffinityKind, kind: AffinityKind, contradicts: bool) -> None:
    one = lab()
    rule(one, before, (VM, OTHER), ())
    found = AddAffinityRule("Second", kind, (VM, OTHER)).check(one.world.cluster)
    assert ("contradiction" in {problem.code for problem in found}) is contradicts
    assert not blockers(found)


def test_rules_and_sets_drop_deleted_objects() -> None:
    """Otherwise an invisible VM would make them impossible to change."""
    vms = (guest(0, state=VmState.OFF), guest(1), guest(2))
    record = lab_record(*(replace(vm, disks=()) for vm in vms), nodes=3, profile=PROFILES["2022"])
    lab = Lab(record)
    lab.ask(AddAffinityRule("Apart", AffinityKind.DIFFERENT_NODE, (VM, VmId(1), VmId(2)), (VolumeId(0),)))
    lab.ask(SetGroupSet("Base", (VM, VmId(1))))
    lab.ask(DeleteVm(VM))
    lab.until(5.0)
    lab.ask(RemoveSharedVolume(VolumeId(0)))
    rule, base = lab.world.cluster.affinity.rules[0], lab.world.cluster.group_sets.sets[0]
    assert (rule.vms, rule.volumes, base.vms) == ((VmId(1), VmId(2)), (), (VmId(1),))
    lab.ask(SetAffinityRule("Apart", kind=AffinityKind.SAME_NODE))
