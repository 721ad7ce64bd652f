"""Whatever interrupts the last partner that is up says so first, and nothing else does."""

from random import Random

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.failover import AffinityKind, AffinityRule, AffinityRules
from hvgui.cluster.records.guest_report import GuestHeartbeat, GuestReport
from hvgui.cluster.records.storage import Controller, VirtualDisk
from hvgui.cluster.records.vm_settings import Guest, MemorySettings, MoveType
from hvgui.cluster.records.vms import Priority, VirtualMachine, VmState
from hvgui.cluster.results.last_partner_answer import LAST_PARTNER
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.ids import NodeId, VmId, VolumeId
from hvgui.cluster.values.units import GIB
from hvgui.engine import run
from hvgui.lab.forecasts.forecast import forecast, forecast_of
from hvgui.lab.forecasts.reduced_world import reduced_state
from hvgui.requests.checks.vms.partner_checks import last_partner_warnings
from hvgui.requests.core.request import Request
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import MoveVm, QuickMigrate
from hvgui.requests.nodes.maintenance import PatchNodes
from hvgui.requests.nodes.membership import StopClusterService
from hvgui.requests.nodes.pause_and_drain import DrainNode, ResumeNode
from hvgui.requests.nodes.shutdown import ShutDownCluster, ShutDownNode
from hvgui.requests.storage.shared_volumes import TurnOnMaintenance
from hvgui.requests.vms.lifecycle import PauseVm, ResetVm, SaveVm, ShutDownVm, StartVm, TurnOffVm
from hvgui.requests.vms.memory_restart import RestartWithMemory
from hvgui.requests.vms.restart import RestartVm
from hvgui.requests.vms.snapshots import RevertVm, TakeSnapshot
from tests.harness.clusters.changed_clusters import cluster_of, vm_on
from tests.harness.engine.engine_world import Lab

FIRST = VmId(0)
SECOND = VmId(1)
CONTROLLER = Guest(is_domain_controller=True)
SHARED = VirtualDisk("quorum.vhds", GIB, volume=VolumeId(0), controller=Controller.SCSI, path="C:\\q.vhds", shared=True)
OFF = {"state": VmState.OFF}


def vm(number: int, name: str, **changes) -> VirtualMachine:
    return vm_on(number % 3, number, name=name, **changes)


def said(cluster: Cluster, *requests: Request) -> list[str]:
    return [problem.message for problem in last_partner_warnings(cluster, requests or (ShutDownVm(FIRST),))]


def with_rule(kind: AffinityKind = AffinityKind.DIFFERENT_NODE, **changes) -> dict[str, AffinityRules]:
    return {"affinity": AffinityRules((AffinityRule("Apart", kind, (FIRST, SECOND), **changes),))}


# Who are partners


@pytest.mark.parametrize(
    ("of_both", "of_cluster", "bond"),
    [
        ({"anti_affinity": ("sql",)}, {}, "They have the anti-affinity class 'sql'."),
        ({}, with_rule(), "The rule 'Apart' keeps them apart."),
        ({}, with_rule(is_soft=True), "The rule 'Apart' keeps them apart."),
        ({}, with_rule(AffinityKind.DIFFERENT_FAULT_DOMAIN), "The rule 'Apart' keeps them apart."),
        ({"disks": (SHARED,)}, {}, "They share the disk quorum.vhds."),
    ],
)
def test_each_bond_makes_partners(of_both, of_cluster, bond) -> None:
    first = vm(0, "A", **of_both)
    assert said(cluster_of(first, vm(1, "B", **of_both), **of_cluster)) == []
    warnings = said(cluster_of(first, vm(1, "B", **of_both, **OFF), **of_cluster))
    assert warnings == [f"A is the last partner that is up. B is off. {bond}"]


@pytest.mark.parametrize(
    ("first", "second", "of_cluster"),
    [
        (vm(0, "WEB01"), vm(1, "WEB02", **OFF), {}),
        (vm(0, "APP-DC1"), vm(1, "SQL-DC2", **OFF), {}),
        (vm(0, "A", anti_affinity=("alone",)), vm(1, "B", **OFF), {}),
        (vm(0, "A", anti_affinity=("a",)), vm(1, "B", anti_affinity=("a",), is_template=True, **OFF), {}),
        (vm(0, "A"), vm(1, "B", **OFF), with_rule(enabled=False)),
        (vm(0, "A"), vm(1, "B", **OFF), with_rule(AffinityKind.SAME_NODE)),
    ],
    ids=["names", "two stems", "alone", "template", "rule that is off", "rule that joins"],
)
def test_vm_without_partners_is_never_the_last(first, second, of_cluster) -> None:
    assert said(cluster_of(first, second, **of_cluster)) == []


@pytest.mark.parametrize(
    ("first", "second"),
    [
        (vm(0, "DC01"), vm(1, "DC02", guest=Guest(is_no_controller=True), **OFF)),
        (vm(0, "A", guest=CONTROLLER), vm(1, "B", guest=replace(CONTROLLER, identity=vm(0, "A").guid), **OFF)),
    ],
    ids=["a fact", "copy"],
)
def test_controller_without_a_partner_is_called_the_only_one(first, second) -> None:
    (warning,) = said(cluster_of(first, second))
    assert "the only domain controller" in warning


def test_controllers_with_a_class_get_one_warning() -> None:
    both = {"guest": CONTROLLER, "anti_affinity": ("dc",)}
    cluster = cluster_of(vm(0, "A", **both), vm(1, "B", **both, **OFF))
    assert said(cluster) == ["A is the last domain controller that is up. B is off."]


def test_controllers_by_name_are_worded_as_a_guess() -> None:
    (warning,) = said(cluster_of(vm(0, "DC"), vm(1, "dc2.example.org", **OFF)))
    assert warning.startswith("DC may be the last domain controller") and "a guess from their names" in warning


@pytest.mark.parametrize(
    ("third", "of_all", "words"),
    [
        (vm(2, "DC03"), {"guest": CONTROLLER}, "DC03 is only named like one."),
        (vm(2, "Test", guest=replace(CONTROLLER, identity=vm(0, "").guid)), {"guest": CONTROLLER}, ""),
        (
            vm(2, "Test", guest=Guest(identity=vm(0, "").guid), anti_affinity=("a",)),
            {"anti_affinity": ("a",)},
            "Test is only a copy.",
        ),
    ],
)
def test_guess_or_copy_never_stands_in_for_a_known_partner(third, of_all, words) -> None:
    warnings = said(cluster_of(vm(0, "DC01", **of_all), vm(1, "DC02", **of_all, **OFF), third))
    assert "DC02 is off." in warnings[0] and words in warnings[0]


def test_each_group_is_judged_alone() -> None:
    both = vm(0, "A", anti_affinity=("web", "sql"))
    cluster = cluster_of(both, vm(1, "B", anti_affinity=("web",)), vm(2, "C", anti_affinity=("sql",), **OFF))
    (warning,) = said(cluster)
    assert "C is off" in warning and "'sql'" in warning


def test_renamed_or_promoted_vm_becomes_a_partner() -> None:
    cluster = cluster_of(vm(0, "A", guest=CONTROLLER), vm(1, "B", **OFF))
    consequence = "Unless there is one elsewhere, users can't sign in while it's down."
    assert said(cluster) == [f"A is the only domain controller that hvgui knows. {consequence}"]
    cluster.put(replace(cluster.vms[SECOND], guest=CONTROLLER))
    assert said(cluster) != []


# Who is up


def pair(**of_second) -> Cluster:
    first = vm(0, "DC01", guest=CONTROLLER, priority=Priority.LOW)
    return cluster_of(first, vm(1, "DC02", guest=CONTROLLER, **of_second))


def test_partner_without_its_heartbeat_is_not_up() -> None:
    (warning,) = said(pair(reported=GuestReport(heartbeat=GuestHeartbeat.LOST)))
    assert warning.endswith("DC02 is running without a heartbeat.")


def test_partner_is_not_up_until_it_has_booted_after_a_reset() -> None:
    lab = Lab(pair().record())
    lab.ask(ResetVm(SECOND))
    lab.until(44)
    assert said(lab.world.cluster)[0].endswith("DC02 is booting.")
    lab.until(46)
    assert said(lab.world.cluster) == []


def test_vms_that_stop_together_count_as_down_unless_they_take_turns() -> None:
    lab = Lab(pair().record())
    brief = forecast(lab.world, (SaveVm(FIRST), ShutDownVm(SECOND))).brief
    assert brief.headline_and_quiet_line[0] == "DC01 and DC02 are the last domain controllers that are up."
    assert all(remark.code != LAST_PARTNER for remark in brief.remarks)
    assert forecast(lab.world, (RestartVm(FIRST), RestartVm(SECOND))).brief.rating is Rating.GOOD


# Which requests


STOPS = (
    *(kind(FIRST) for kind in (ShutDownVm, SaveVm, PauseVm, TurnOffVm, ResetVm, RestartVm, RevertVm)),
    RestartWithMemory(FIRST, MemorySettings(2 * GIB)),
    QuickMigrate(FIRST, NodeId(2)),
    MoveVm(FIRST, NodeId(2)),
    DrainNode(NodeId(0)),
    StopClusterService(NodeId(0)),
    ShutDownNode(NodeId(0)),
)


def lab_with_checkpoint(**of_second) -> Lab:
    lab = Lab(pair(**of_second).record())
    lab.ask(TakeSnapshot(FIRST))
    lab.until_quiet()
    return lab


@pytest.mark.parametrize("stop", STOPS, ids=lambda stop: type(stop).__name__)
def test_forecast_of_each_stop_has_the_last_partner_in_its_headline(stop: Request) -> None:
    """The window's forecasts leave out the VMs of other nodes, but not the partners."""
    brief = forecast_of(reduced_state(lab_with_checkpoint(**OFF).world, stop), stop).brief
    assert brief.headline_and_quiet_line == ("DC01 is the last domain controller that is up.", "DC02 is off.")
    assert brief.rating is (Rating.BAD if isinstance(stop, RevertVm) else Rating.WARNING)
    assert "the last" not in forecast_of(reduced_state(lab_with_checkpoint().world, stop), stop).brief.sentence


@pytest.mark.parametrize("quiet", [ShutDownCluster(), LiveMigrate(FIRST, NodeId(2)), DrainNode(NodeId(2))])
def test_whole_cluster_and_what_interrupts_no_partner_stay_quiet(quiet: Request) -> None:
    expected = forecast(Lab(pair(**OFF).record()).world, quiet)
    assert LAST_PARTNER not in [problem.code for problem in expected.problems]


def _random_record(dice: Random):
    vms = []
    for number in range(6):
        changes = {
            "anti_affinity": dice.choice([(), ("a",), ("b",)]),
            "priority": dice.choice([Priority.LOW, Priority.MEDIUM]),
            "move_type": dice.choice([MoveType.LIVE, MoveType.LIVE, *MoveType]),
            "highly_available": dice.random() < 0.9,
            "state": dice.choice([VmState.RUNNING, VmState.RUNNING, VmState.OFF]),
        }
        vms.append(vm_on(dice.randrange(3), number, gigabytes=1, **changes))
    return cluster_of(*vms, release=dice.choice(["2008 R2", "2012 R2", "2022"])).record()


def _random_request(dice: Random) -> Request:
    vm_id = VmId(dice.randrange(6))
    node = NodeId(dice.randrange(3))
    choices = [kind(vm_id) for kind in (ShutDownVm, SaveVm, PauseVm, TurnOffVm, ResetVm, RestartVm, StartVm, StartVm)]
    choices += [kind(vm_id, node) for kind in (QuickMigrate, MoveVm, LiveMigrate)]
    choices += [kind(node) for kind in (DrainNode, DrainNode, StopClusterService, ShutDownNode)]
    choices += [ResumeNode(node, failback=True), TurnOnMaintenance(VolumeId(0)), PatchNodes((node,))]
    return dice.choice(choices)


def _list_served_classes(lab: Lab) -> set[str]:
    """Return the classes of two or more VMs of which a guest serves its load. It doesn't ask the rule."""
    vms = lab.world.cluster.vms.values()
    serving = (one for one in vms if one.state is VmState.RUNNING and not lab.world.guests.is_booting[one.id])
    names = {name for one in serving for name in one.anti_affinity}
    return {name for name in names if sum(name in one.anti_affinity for one in vms) > 1}


def _list_classes_that_go_down(lab: Lab, served: set[str]) -> set[str]:
    down = served - _list_served_classes(lab)
    while not run.is_quiet(lab.world):
        run.step(lab.world, lab.sink)
        down |= served - _list_served_classes(lab)
    return down


@pytest.mark.slow(but=["0", "1", "2"])
@pytest.mark.parametrize("seed", range(60))
def test_no_request_stops_the_last_simulated_guest_of_a_class_without_a_warning(seed: int) -> None:
    dice = Random(seed)
    lab = Lab(_random_record(dice))
    for _ in range(8):
        request = _random_request(dice)
        served = _list_served_classes(lab)
        outcome = run.apply(lab.world, request, lab.sink)
        warnings = " ".join(problem.message for problem in outcome.problems if problem.code == LAST_PARTNER)
        down = _list_classes_that_go_down(lab, served)
        stops_cluster = any(problem.code == "stops-cluster" for problem in outcome.problems)
        assert stops_cluster or all(f"'{name}'" in warnings for name in down), (request, down)
        if hasattr(request, "vm"):
            assert bool(warnings) is bool(down), request
        lab.until(lab.seconds + 120)
