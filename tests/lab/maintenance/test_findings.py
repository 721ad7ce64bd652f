"""A maintenance plan says what to know, the worst first, and each of its alternatives removes its finding."""

import json
import re
from collections.abc import Callable
from pathlib import Path
from random import Random
from typing import Any

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.past_nights import NightStep
from hvgui.cluster.records.settings import PlanState, Unmovable
from hvgui.cluster.records.storage_pool import RepairSpeed
from hvgui.cluster.records.vm_settings import (
    Clients,
    CurveKind,
    DeviceKind,
    HostDevice,
    Load,
    LoadCurve,
    MemoryRegion,
    MoveType,
    WritePattern,
)
from hvgui.cluster.records.vms import Priority, UnreadMemory, VirtualMachine, VmState
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.results.maintenance_plan import (
    FindingKind,
    MaintenanceChoices,
    MaintenanceForecast,
    NightFinding,
    OtherRun,
    Stage,
)
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.calendar import MINUTE_NS
from hvgui.cluster.values.ids import LunId, NodeId, VmId, VolumeId
from hvgui.cluster.values.units import GIB
from hvgui.engine import run
from hvgui.engine.new_world import new_world
from hvgui.engine.state.world import Silent, World
from hvgui.exchange.inventory.reading import read_inventory
from hvgui.exchange.inventory.writing import inventory_of
from hvgui.lab.maintenance.alternatives import with_ways_out_of_other_runs
from hvgui.lab.maintenance.choices import filled_in, requests_of
from hvgui.lab.maintenance.findings_of_all_runs import with_runs
from hvgui.lab.maintenance.night import run_night
from hvgui.lab.maintenance.night_harm import REDUNDANCY_KINDS, judge_plan
from hvgui.lab.maintenance.planning import plan_maintenance
from hvgui.requests.checks.memory.surplus_warnings import WAITING_SURPLUS
from hvgui.requests.nodes.maintenance import UpdateFunctionalLevel, UpgradeNodes
from tests.harness.clusters.small_cluster import small_record
from tests.harness.engine.chaos_labs import chaos_record, pool_chaos_record
from tests.harness.engine.engine_world import guest
from tests.harness.engine.memory_labs import dynamic_guest, memory_record
from tests.harness.engine.pool_labs import pool_record
from tests.harness.engine.site_labs import stored, two_sites
from tests.harness.long_form import short_or_long

START_NS = 10 * MINUTE_NS


def cluster_of(*vms: VirtualMachine, nodes: int = 3) -> ClusterRecord:
    return small_record(vms, nodes, PROFILES["2022"])


def planned(record: ClusterRecord, choices: MaintenanceChoices | None = None, **values: Any) -> MaintenanceForecast:
    choices = choices or MaintenanceChoices(start_ns=START_NS, **values)
    return plan_maintenance(new_world(record, 1), choices, stages=(Stage.WAYS_OUT,))


def of_kind(forecast: MaintenanceForecast, kind: FindingKind) -> list[NightFinding]:
    return [one for one in forecast.findings if one.kind is kind]


def bound(number: int = 0, owner: int = 0) -> VirtualMachine:
    return replace(guest(number, owner), possible_owners=(NodeId(owner),))


def with_gpu() -> ClusterRecord:
    vm = replace(guest(0, 0), devices=(HostDevice(DeviceKind.ASSIGNED, "NVIDIA A2"),))
    return replace(cluster_of(vm, guest(1, 1)), profile=PROFILES["2025"])


def with_only_gpu() -> ClusterRecord:
    first, *others = with_gpu().nodes
    return replace(with_gpu(), nodes=(replace(first, gpu_count=1, gpu_name="NVIDIA A2"), *others))


def busy(clients: Clients) -> ClusterRecord:
    hot = MemoryRegion("working set", 6 * GIB, 900e6, WritePattern.CYCLIC)
    return cluster_of(guest(0, 0, 8, (hot,), clients), guest(1, 1))


def working(number: int, curve: LoadCurve) -> VirtualMachine:
    """A VM on the node of its number, with as many processors as that has."""
    vm = guest(number, number)
    return replace(vm, vcpus=cluster_of().nodes[0].processor.logical, load=replace(vm.load, cpu=curve))


def busy_at_midnight() -> ClusterRecord:
    curve = LoadCurve(CurveKind.DAILY, level=0.3, swing=0.2, period_seconds=86_400.0, peak_seconds=0.0)
    return cluster_of(working(0, curve), working(1, curve), nodes=2)


def kept_apart() -> ClusterRecord:
    return cluster_of(*(replace(guest(one, one), anti_affinity=("DC",)) for one in range(2)), nodes=2)


CASES: dict[str, tuple[Callable[[], ClusterRecord], dict[str, Any], FindingKind, str, list[str]]] = {
    "only one owner": (
        lambda: cluster_of(bound(), guest(1, 1)),
        {},
        FindingKind.DOWNTIME,
        r"VM00 can't leave NODE1 because NODE1 is its only possible owner\. It's off from 00:\d\d to 0\d:\d\d\. "
        r"The time that a guest takes to boot is assumed\. Select",
        ["Leave out NODE1"],
    ),
    "GPU": (with_gpu, {}, FindingKind.DOWNTIME, "VM00 uses a GPU .* started on another one", ["Leave out NODE1"]),
    "only GPU": (
        with_only_gpu,
        {},
        FindingKind.DOWNTIME,
        r"VM00 can't leave NODE1 because it uses a GPU .* don't have a free GPU. It's off from 00:28 to 00:4\d\.",
        ["Leave out NODE1"],
    ),
    "paused": (
        lambda: cluster_of(guest(0, 0, state=VmState.PAUSED), guest(1, 1)),
        {},
        FindingKind.STOPS,
        "VM00 can't leave NODE1 because it is paused",
        ["Leave out NODE1"],
    ),
    "paused and not clustered": (
        lambda: cluster_of(replace(guest(0, 0, state=VmState.PAUSED), highly_available=False), guest(1, 1)),
        {},
        FindingKind.DOWNTIME,
        "VM00 is paused, and is stopped for the restart of its node",
        ["Leave out NODE1"],
    ),
    "not clustered": (
        lambda: cluster_of(replace(guest(0, 0), highly_available=False), guest(1, 1)),
        {},
        FindingKind.DOWNTIME,
        "VM00 isn't clustered and can't move. It's unavailable from",
        ["Leave out NODE1"],
    ),
    "low priority": (
        lambda: cluster_of(replace(guest(0, 0), priority=Priority.LOW), guest(1, 1)),
        {},
        FindingKind.DOWNTIME,
        "VM00 is saved, moved and restored because of its priority",
        ["Use live migration"],
    ),
    "move type": (
        lambda: cluster_of(replace(guest(0, 0), move_type=MoveType.QUICK), guest(1, 1)),
        {},
        FindingKind.DOWNTIME,
        "its move type is quick migration",
        ["Use live migration"],
    ),
    "no room": (
        lambda: cluster_of(guest(0, 0, 20), guest(1, 1, 8), guest(2, 1, 8), nodes=2),
        {"nodes": (0,)},
        FindingKind.DOWNTIME,
        r"NODE2 has 14 GB of memory available and it needs 20 GB.* to 00:\d\d\. .* assumed\. Free [^,]*\.$",
        [],
    ),
    "drain fails": (
        lambda: cluster_of(bound(), guest(1, 1)),
        {"unmovable": Unmovable.STOP_PLAN},
        FindingKind.STOPS,
        r"Maintenance stops at 00:\d\d\. VM00 can't leave NODE1 .* Select other possible owners",
        ["Shut down VMs that can't move", "Leave out NODE1"],
    ),
    "no quorum": (
        lambda: cluster_of(guest(0, 0)),
        {"nodes_at_once": 2},
        FindingKind.STOPS,
        "would lose quorum",
        ["Take one node at a time"],
    ),
    "protected on two nodes": (
        lambda: cluster_of(bound(0, 0), bound(1, 1), guest(2, 2)),
        {"protected_vms": (0, 1)},
        FindingKind.PROTECTED,
        "VM00 must not be interrupted.*VM01",
        ["Allow interrupting 2 VMs", "Leave out 2 nodes"],
    ),
    "protected GPU": (
        with_only_gpu,
        {"protected_vms": (0,)},
        FindingKind.PROTECTED,
        "VM00 must not be interrupted, but can't leave NODE1 .*GPU",
        ["Allow interrupting VM00", "Leave out NODE1"],
    ),
    "protected by tag": (
        lambda: cluster_of(replace(guest(0, 0), priority=Priority.LOW, tags=("production",)), guest(1, 1)),
        {"protected_tags": ("production",)},
        FindingKind.PROTECTED,
        "VM00 must not be interrupted",
        ["Use live migration", "Allow interrupting VM00", "Leave out NODE1"],
    ),
    "protected with a long blackout": (
        lambda: busy(Clients(5)),
        {"protected_vms": (0,)},
        FindingKind.PROTECTED,
        "VM00 must not be interrupted, but its clients notice a long blackout",
        ["Allow interrupting VM00", "Leave out NODE1"],
    ),
    "long blackout": (
        lambda: busy(Clients(5)),
        {},
        FindingKind.CLIENTS,
        r"Clients of VM00 will notice that night, there or back: the longest blackout is \d+ s\. It ends their conn",
        ["Leave out NODE1"],
    ),
    "unknown clients": (lambda: busy(Clients()), {}, FindingKind.CLIENTS, "ends their", ["Leave out NODE1"]),
    "anti-affinity": (
        kept_apart,
        {"nodes": (0,)},
        FindingKind.RULE,
        r"VM00 and VM01 run together on NODE2.*'DC'\. The rule is broken from 00:1\d to 00:\d\d\. To avoid it, add",
        [],
    ),
    "preferred owner": (
        lambda: cluster_of(replace(guest(0, 0), preferred_owners=(NodeId(0),))),
        {"moves_back": False},
        FindingKind.RULE,
        "VM00 isn't on a preferred owner from .*, and still when maintenance ends",
        ["Move VMs back", "Reverse the order", "Leave out NODE1"],
    ),
    "site": (
        lambda: two_sites(stored(0, 0, VolumeId(1))),
        {"nodes": (0, 1), "nodes_at_once": 2},
        FindingKind.RULE,
        "VM00 runs outside its site from",
        ["Take one node at a time", "Leave out NODE1"],
    ),
    "memory limit": (
        lambda: cluster_of(guest(0, 0, 15), guest(1, 1, 14), nodes=2),
        {},
        FindingKind.OVERLOAD,
        "is low on memory: its VMs use 29 GB.* To avoid it, shut down VMs .* or add memory",
        [],
    ),
    "processors in the busy hours": (
        busy_at_midnight,
        {},
        FindingKind.OVERLOAD,
        r"is overloaded: .* The same happens to NODE\d\.$",
        ["Start at Sat 11:10"],
    ),
    "processors with two nodes out": (
        lambda: cluster_of(*(working(number, LoadCurve(level=0.45)) for number in range(4)), nodes=5),
        {"nodes_at_once": 2, "nodes": (0, 4, 1, 2)},
        FindingKind.OVERLOAD,
        "is overloaded",
        ["Take one node at a time"],
    ),
    "short window": (
        lambda: cluster_of(guest(0, 0)),
        {"end_ns": 55 * MINUTE_NS},
        FindingKind.TOO_LONG,
        "the window is 45 min long. NODE1 isn't done at 00:55",
        ["End at Sat 01:30"],
    ),
    "unknown memory": (
        lambda: cluster_of(replace(guest(0, 0), unread_memory=UnreadMemory.TABLE)),
        {},
        FindingKind.ASSUMED,
        "doesn't specify the memory of VM00",
        [],
    ),
}


@pytest.mark.slow(but=["only one owner"])
@pytest.mark.parametrize("case", CASES)
def test_finding_is_told_and_each_way_out_removes_it(case: str) -> None:
    make, values, kind, words, labels = CASES[case]
    forecast = planned(make(), **values)
    (finding,) = of_kind(forecast, kind)
    assert re.search(words, finding.text), finding.text
    assert [way.label for way in finding.ways_out] == labels
    color = Rating.UNKNOWN if finding.gap or kind in REDUNDANCY_KINDS else finding.rating
    assert judge_plan(forecast, Cluster(make())).rating is color
    assert forecast.answer != "yes"
    assert forecast.can_work == (kind not in (FindingKind.STOPS, FindingKind.PROTECTED, FindingKind.TOO_LONG))
    is_prevented = kind in (FindingKind.STOPS, FindingKind.PROTECTED)
    assert forecast.verdict.startswith("This plan can't work") == is_prevented
    assert not is_prevented or re.search("VM00|quorum", forecast.verdict)
    for way in finding.ways_out:
        other = planned(make(), way.choices)
        assert other.can_work, way.label
        assert not [one for one in of_kind(other, kind) if one.rating.is_trouble], way.label


@pytest.mark.parametrize(("fall_minute", "warns"), [(9, True), (2, False)])
def test_plan_warns_if_it_begins_while_a_needed_surplus_waits(fall_minute: int, warns: bool) -> None:
    falling = LoadCurve(CurveKind.RAMP, 5.0, -4.0, period_seconds=1.0, peak_seconds=60.0 * fall_minute)
    record = memory_record([replace(dynamic_guest(0), load=Load(memory=falling)), guest(1, 1, 4)], gigabytes=8)
    forecast = planned(record, MaintenanceChoices(start_ns=10 * MINUTE_NS, nodes=(NodeId(1),)))
    assert forecast.night.is_completed
    assert any(finding.subject == WAITING_SURPLUS for finding in forecast.findings) is warns


@pytest.mark.parametrize(
    ("moves_back", "ending"), [(True, "is low on memory for a time."), (False, "is still low on memory at the end.")]
)
def test_verdict_says_whether_an_overload_ends(moves_back: bool, ending: str) -> None:
    record = cluster_of(guest(0, 0, 15), guest(1, 1, 14), nodes=2)
    assert planned(record, nodes=(0,), moves_back=moves_back).verdict.endswith(ending)


def test_downtime_of_many_vms_names_the_one_with_the_highest_priority() -> None:
    vms = [replace(guest(number, 0), possible_owners=(NodeId(0),)) for number in range(5)]
    forecast = planned(cluster_of(*vms[:4], replace(vms[4], priority=Priority.HIGH)), nodes=(0,))
    (finding,) = of_kind(forecast, FindingKind.DOWNTIME)
    assert re.match(r"VM04, VM00, VM01 and 2 more .* For example, VM04 can't leave", finding.text)


def test_downtime_covers_the_restart_of_its_node() -> None:
    forecast = planned(cluster_of(bound(), guest(1, 1), guest(2, 1)), nodes=(0, 1))
    (downtime,) = forecast.night.vms[0].downtimes
    first = forecast.night.nodes[0]
    assert downtime.start_ns == first.steps[0].start_ns
    assert (downtime.end_ns or 0) > first.steps[2].end_ns
    assert [(one.vms_moved, one.vms_interrupted) for one in forecast.night.nodes] == [(0, 1), (2, 0)]
    assert re.search(r"VM00 has downtime for \d+ min\.$", forecast.verdict)
    assert forecast.findings[-1].text.startswith("The other 2 VMs move without losing a connection.")


def test_many_vms_share_a_finding() -> None:
    forecast = planned(cluster_of(*(bound(number, number % 5) for number in range(20)), nodes=5))
    (finding,) = forecast.findings
    assert finding.text.startswith("VM00, VM01, VM02 and 17 more can't move.")
    assert len(finding.vms) == 20


def test_rule_that_is_already_broken_is_not_blamed_on_the_plan() -> None:
    vms = (replace(guest(number, 0), anti_affinity=("DC",)) for number in range(2))
    assert not of_kind(planned(cluster_of(*vms, guest(2, 1)), nodes=(1,)), FindingKind.RULE)


def test_vm_of_a_node_that_stays_down_does_not_run_again() -> None:
    forecast = planned(cluster_of(bound(), guest(1, 1)), nodes=(0, 1), stays_down=(0,))
    assert forecast.verdict.startswith("With the simulated failure, maintenance stops at")
    assert forecast.verdict.endswith("Not all VMs run again.")
    assert of_kind(forecast, FindingKind.DOWNTIME)[0].text.endswith("and doesn't run again.")
    assert not forecast.fits_window
    assert not of_kind(forecast, FindingKind.UNNOTICED)


def test_verdict_names_the_loss_of_quorum_in_a_simulated_failure() -> None:
    forecast = planned(cluster_of(guest(0, 0), guest(1, 1), nodes=2), nodes=(0,), also_fails=(0, 1), protected_vms=(1,))
    assert re.match("With the simulated failure.* The cluster loses quorum", forecast.verdict)
    assert [one.rating for one in of_kind(forecast, FindingKind.NO_QUORUM)] == [Rating.BAD]


def test_node_that_is_down_and_mixed_mode_are_mentioned() -> None:
    record = cluster_of(guest(0, 0), nodes=4)
    down = replace(record.nodes[3], state=NodeState.DOWN)
    away, mixed = of_kind(planned(replace(record, nodes=(*record.nodes[:3], down)), is_upgrade=True), FindingKind.NOTE)
    assert away.text == "NODE4 isn't up, and isn't part of this plan."
    assert "Finish within four weeks" in mixed.text


def test_paused_node_is_said_to_be_resumed_and_is() -> None:
    first, *others = cluster_of().nodes
    world = new_world(replace(cluster_of(guest(0, 0)), nodes=(replace(first, state=NodeState.PAUSED), *others)), 1)
    tried = run_night(world, filled_in(world.cluster, 0, MaintenanceChoices(start_ns=0, nodes=(first.id,))))
    assert "NODE1 is paused now, and is resumed at the end of its turn." in {one.text for one in tried.findings}
    assert tried.world.cluster.nodes[first.id].state is NodeState.UP


@pytest.mark.slow
def test_vms_that_load_balancing_moves_are_named_and_stay_without_it() -> None:
    record = cluster_of(guest(0, 0, 16), *(guest(number, 1, 3) for number in (1, 2, 3, 4)), guest(5, 2, 16))
    forecast = planned(record, nodes=(0,), install_seconds=1800.0)
    (finding,) = of_kind(forecast, FindingKind.NOTE)
    assert "VM01 ends on NODE3 instead of NODE2, because the cluster's VM load balancing moves it" in finding.text
    assert set(finding.vms) == {one.vm for one in forecast.night.vms if one.first_node != one.last_node}
    (way,) = finding.ways_out
    assert all(one.first_node == one.last_node for one in planned(record, way.choices).night.vms)


@pytest.mark.slow
def test_tight_window_is_no_plain_yes_with_a_pool() -> None:
    world, values = new_world(pool_record(2, None, 6), 1), {"start_ns": START_NS, "repair_speed": RepairSpeed.VERY_LOW}
    roomy = plan_maintenance(world, MaintenanceChoices(**values), runs=1)
    assert roomy.answer == "yes"
    assert "The window has room for" in of_kind(roomy, FindingKind.NOTE)[0].text
    tight = plan_maintenance(world, MaintenanceChoices(end_ns=roomy.night.end_ns + MINUTE_NS, **values), runs=1)
    assert (tight.fits_window, tight.answer) == (True, "unknown")
    assert "The window only has room for 30 s more per node." in of_kind(tight, FindingKind.ASSUMED)[0].text
    (longer,) = of_kind(tight, FindingKind.ASSUMED)[0].ways_out
    assert plan_maintenance(world, longer.choices, runs=1).answer == "yes"
    late = (OtherRun(2, tight.end_ns + MINUTE_NS),)
    found = with_runs(tight.findings, world.cluster, tight.choices, tight.night, late)
    assert any(one.text.endswith("The window has no room for that.") for one in found)


@pytest.mark.slow
@pytest.mark.parametrize("lacks", ["", "memory", "pool"])
def test_imported_cluster_is_a_yes_only_if_nothing_is_assumed(lacks: str, tmp_path: Path) -> None:
    inventory: Any = inventory_of(pool_record(3, None, 4))
    if lacks == "pool":
        for section in ("storagePool", "physicalDisks", "virtualDisks", "storageJobs"):
            del inventory[section]
    elif lacks:
        inventory["vms"][0] = {key: value for key, value in inventory["vms"][0].items() if "memory" not in key.lower()}
    (tmp_path / "cluster.json").write_text(json.dumps(inventory), encoding="utf-8")
    world = new_world(read_inventory(tmp_path / "cluster.json").record, 1)
    forecast = plan_maintenance(world, MaintenanceChoices(start_ns=START_NS), runs=1)
    assert [finding.gap.topic.value.split()[-1] for finding in of_kind(forecast, FindingKind.ASSUMED)] == lacks.split()
    assert (forecast.answer, "isn't certain" in forecast.verdict) == (("unknown", True) if lacks else ("yes", False))
    assert "4 VMs have no disk load in the lab" in of_kind(forecast, FindingKind.NOTE)[-1].text


@pytest.mark.slow(but=["2008 R2-2-values0"])
@pytest.mark.parametrize(
    ("release", "nodes", "values"), [("2008 R2", 2, {}), ("2008 R2", 3, {}), ("2019", 2, {"is_upgrade": True})]
)
def test_small_and_old_clusters_get_a_whole_plan(release: str, nodes: int, values: dict[str, Any]) -> None:
    world = new_world(small_record((guest(0, 0), guest(1, 1)), nodes, PROFILES[release]), 1)
    forecast = plan_maintenance(world, MaintenanceChoices(start_ns=START_NS, **values), runs=2)
    assert forecast.answer == "yes", forecast.verdict
    assert len(of_kind(forecast, FindingKind.UNNOTICED)[0].vms) == 2
    assert re.search("loses quorum.* To prevent it, add nodes", of_kind(forecast, FindingKind.OTHER_NODE_FAILS)[0].text)


def test_upgrade_with_a_pool_ends_ready_for_the_new_functional_level() -> None:
    world = new_world(replace(pool_record(3, None, 6), profile=PROFILES["2022"]), 1)
    tried = run_night(world, filled_in(world.cluster, 0, MaintenanceChoices(start_ns=0, is_upgrade=True)))
    assert (tried.night.stopped, tried.night.offline_volumes) == ("", ())
    assert all(one.seconds_of(NightStep.REPAIR) for one in tried.night.nodes)
    assert run.apply(tried.world, UpdateFunctionalLevel(), Silent()).accepted


def test_script_of_an_upgrade_stops_before_the_node_of_a_protected_vm() -> None:
    cluster = new_world(cluster_of(guest(0, 0), bound(1, 1)), 1).cluster
    *before, last = UpgradeNodes(protected=(VmId(0), VmId(1))).statements(cluster).splitlines()
    assert last.startswith("throw 'VM01 must not be interrupted")
    assert ("NODE1" in str(before), "NODE2" in str(before)) == (True, False)


def test_volume_that_goes_offline_is_noted() -> None:
    world = new_world(cluster_of(guest(0, 0), guest(1, 1)), 1)
    failed: list[int] = []

    def fail_storage(fork: World) -> None:
        if not failed:
            failed.append(fork.now_ns)
            fork.cluster.put(replace(fork.cluster.luns[LunId(0)], up=False))

    tried = run_night(world, filled_in(world.cluster, 0, MaintenanceChoices(start_ns=0)), on_step=fail_storage)
    assert tried.night.offline_volumes == ("Volume1",)
    assert [one.rating for one in tried.findings if one.kind is FindingKind.VOLUME_OFFLINE] == [Rating.BAD]
    assert FindingKind.UNNOTICED not in {one.kind for one in tried.findings}


def test_other_runs_take_back_good_news() -> None:
    record = cluster_of(guest(0, 0), guest(1, 1), guest(2, 2))
    forecast = planned(record, protected_vms=(0,))
    assert [one.kind for one in forecast.findings] == [FindingKind.UNNOTICED]
    others = (
        OtherRun(2, forecast.end_ns + MINUTE_NS),
        OtherRun(3, forecast.night.end_ns, interrupted=(VmId(0),)),
        OtherRun(4, START_NS, stopped="NODE1 couldn't be drained."),
    )
    found = with_runs(forecast.findings, new_world(record, 1).cluster, forecast.choices, forecast.night, others)
    assert [(one.rating, one.text.partition(".")[0]) for one in found] == [
        (Rating.BAD, "In 1 of 4 runs, clients of VM00 are interrupted"),
        (Rating.WARNING, "1 of 4 runs ends after the window, by up to 1 min"),
        (Rating.WARNING, "Maintenance stops in 1 of 4 runs, which have other loads"),
        (Rating.GOOD, "The other 2 VMs move without losing a connection"),
    ]
    assert not replace(forecast, other_runs=others[:1]).fits_window
    assert not replace(forecast, other_runs=others[2:]).fits_window


@pytest.mark.parametrize("last_is_fine", [True, False])
def test_way_out_of_other_runs_has_to_help_with_every_seed(last_is_fine: bool) -> None:
    record = cluster_of(guest(0, 0), guest(1, 1))
    world, first = new_world(record, 1), planned(record)
    others = tuple(OtherRun(seed, first.night.end_ns, interrupted=(VmId(0),) * (seed == 4)) for seed in range(2, 6))
    findings = with_runs(first.findings, world.cluster, first.choices, first.night, others)
    rounds = with_ways_out_of_other_runs(world.cluster, replace(first, other_runs=others, findings=findings))

    def result(job: Any) -> object:
        seed, choices = job.keywords.get("seed"), job.keywords["choices"]
        is_fine = NodeId(0) not in choices.nodes and (last_is_fine or seed != 5)
        return job(world, lambda: None) if seed is None else OtherRun(seed, 0, interrupted=(VmId(0),) * (not is_fine))

    with pytest.raises(StopIteration) as end:
        jobs = next(rounds)
        while True:
            jobs = rounds.send([result(job) for job in jobs])
    (finding,) = of_kind(end.value.value, FindingKind.OTHER_RUNS)
    assert [way.label for way in finding.ways_out] == ["Leave out NODE1"] * last_is_fine
    assert "To avoid it" in finding.text


@pytest.mark.slow
@pytest.mark.parametrize("seed", short_or_long((0, 2, 3), tuple(range(8))))
def test_random_lab_has_no_downtime_that_the_forecast_omits(seed: int) -> None:
    dice = Random(seed)
    record = pool_chaos_record(seed) if seed % 4 == 3 else chaos_record(seed)
    protected = tuple(vm.id for vm in record.vms if dice.random() < 0.1)
    values = {"moves_back": dice.random() < 0.7, "unmovable": dice.choice(list(Unmovable)), "protected_vms": protected}
    forecast, world = planned(record, **values), new_world(record, 1)
    run.advance_to(world, forecast.start_ns, Silent())
    running, stopped = {vm.id for vm in world.cluster.vms.values() if vm.is_running}, set[VmId]()

    class Watch(Silent):
        def tick(self, world: World) -> None:
            stopped.update(vm for vm in running if not world.cluster.vms[vm].is_running)

    run.apply(world, *requests_of(world.cluster, forecast.choices), Watch())
    run.advance_to(world, forecast.night.end_ns, Watch())
    assert forecast.night.is_completed == (world.cluster.maintenance.state is PlanState.COMPLETED)
    assert stopped <= {vm for one in of_kind(forecast, FindingKind.DOWNTIME) for vm in one.vms}
    assert stopped.isdisjoint(vm for one in of_kind(forecast, FindingKind.UNNOTICED) for vm in one.vms)
    assert not forecast.can_work or (forecast.night.is_completed and stopped.isdisjoint(protected))
