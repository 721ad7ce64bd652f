"""N-1 capacity is judged in the busiest hour of the week, and every place gives that answer."""

from pathlib import Path
from unittest import mock

import numpy as np
import pytest
from msgspec.structs import replace

from hvgui import Lab
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vm_settings import CurveKind, LoadCurve
from hvgui.cluster.results.assessment import Aspect
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.verdict import Reason, ReasonCode
from hvgui.cluster.values.units import GIB, NANOSECONDS
from hvgui.engine.physics.guest_load import Curves, Use
from hvgui.lab.maintenance.fault_tolerance import tolerance
from hvgui.lab.what_if.trial import remaining_capacity
from hvgui.requests.failover_rules.reason_text import reason_clause
from hvgui.requests.failover_rules.usual_peak import UsualPeak, hourly
from hvgui.requests.verdicts import one_more_vm
from hvgui.requests.verdicts.assessment import assess
from tests.harness.answers.lost_failures import lost_by
from tests.harness.clusters.small_cluster import small_record
from tests.harness.inventories.measured_inventories import SATURDAY_22, imported, inventory, on_saturday_night, vm, week

DATA = Path(__file__).parents[2] / "data" / "inventories"


def cluster_with(folder, *weeks, nodes=None, **more) -> Cluster:
    """Return a cluster with one VM of 64 virtual processors on each node, whose CPU usage is given by the hour."""
    vms = [vm(number, f"N{number + 1}", vcpus=64, **more) for number in range(len(weeks))]
    history = [week("VM.Cpu.Usage", number, usage) for number, usage in enumerate(weeks)]
    return Cluster(imported(inventory(*vms, nodes=nodes or len(weeks), history=history), folder).record)


def verdict(cluster: Cluster):
    found = assess(cluster)
    (statement,) = found.about(Aspect.N_MINUS_1)
    return found.n_minus_1, statement


def test_busy_hosts_have_no_n_minus_1_capacity_anywhere() -> None:
    lab = Lab.inventory(DATA / "busy-hosts.json")
    answer, statement = verdict(lab.world.cluster)
    assert (answer, statement.title) == ("no", "Can't sustain a node failure: too few processors")
    assert "the VMs need 144 % of the processors of N2" in statement.sentence
    report = lab.what_if()
    assert (report.survives, report.assessment.n_minus_1, report.room.covered) == (0, "no", 0)
    assert "can't sustain the failure of N1" in report.conclusion
    assert tolerance(lab.world.cluster).nodes == 0


def test_one_busy_hour_of_the_week_counts(tmp_path) -> None:
    cluster = cluster_with(tmp_path, on_saturday_night(60, 10), on_saturday_night(60, 10))
    answer, statement = verdict(cluster)
    assert answer == "no"
    assert "120 % of the processors of N2 at the usual peak (Sat 22:00)" in statement.sentence
    assert tolerance(cluster).nodes == 0
    assert [tolerance(cluster, (SATURDAY_22 + hour) * 3600 * NANOSECONDS).nodes for hour in (-1, 0, 1)] == [1, 0, 1]


def test_peaks_that_do_not_coincide_do_not_add_up(tmp_path) -> None:
    answer, statement = verdict(cluster_with(tmp_path, on_saturday_night(70, 10), on_saturday_night(10, 70)))
    assert (answer, statement.rating, statement.title) == ("yes", Rating.GOOD, "Any one node can fail")


def test_yes_names_its_condition_when_no_peak_was_measured(tmp_path) -> None:
    cluster = Cluster(
        imported(inventory(vm(1, vcpus=40, CPUUsage=5), vm(2, "N2", vcpus=40, CPUUsage=5)), tmp_path).record
    )
    assert verdict(cluster)[1].title == "Any one node can fail at this load"
    assert "the load of VM1 and VM2 has no peak" in assess(cluster).basis


def test_overloaded_survivor_is_not_green_although_the_cluster_has_room(tmp_path) -> None:
    cluster = cluster_with(tmp_path, *[on_saturday_night(48, 10)] * 4)
    answer, statement = verdict(cluster)
    assert (answer, statement.rating, statement.title) == ("yes", Rating.WARNING, "Overloaded if a node fails")
    assert "needs 96 % of its processors" in statement.sentence


def test_empty_node_takes_the_load_of_a_failed_one(tmp_path) -> None:
    assert verdict(cluster_with(tmp_path, lambda _: 80, lambda _: 80, nodes=3))[1].rating is Rating.GOOD


def test_vms_that_are_not_clustered_stay_with_their_failed_node(tmp_path) -> None:
    assert verdict(cluster_with(tmp_path, lambda _: 70, lambda _: 70, IsClustered=False))[0] == "yes"


@pytest.mark.slow
def test_two_nodes_can_not_be_lost_if_the_rest_lacks_processors(tmp_path) -> None:
    assert tolerance(cluster_with(tmp_path, *[lambda _: 55] * 5)).nodes == 2
    cluster = cluster_with(tmp_path, *[lambda _: 65] * 5)
    assert tolerance(cluster).nodes == 1
    report = Lab(cluster.record()).what_if(nodes=2)
    assert (report.survives, report.is_short_at_peak) == (1, True)


@pytest.mark.parametrize(("peak_gib", "expected"), [(240, "yes"), (260, "no")])
def test_dynamic_memory_counts_with_its_demand_at_the_peak(peak_gib, expected, tmp_path) -> None:
    dynamic = {"DynamicMemoryEnabled": True, "MemoryMaximum": 400 * GIB}
    history = [
        series
        for number in (0, 1)
        for series in (
            week("VM.Memory.Assigned", number, on_saturday_night(peak_gib * GIB, 8 * GIB)),
            week("VM.Memory.Pressure", number, lambda _: 100),
        )
    ]
    value = inventory(vm(0, "N1", **dynamic), vm(1, "N2", **dynamic), history=history)
    assert verdict(Cluster(imported(value, tmp_path).record))[0] == expected


@pytest.mark.parametrize(
    "curve",
    [
        LoadCurve(CurveKind.DAILY, 0.4, 0.3, peak_seconds=7200),
        LoadCurve(CurveKind.RECORDED, period_seconds=7200, recorded=(0.1, 0.5, 0.9)),
        LoadCurve(level=0.3),
    ],
)
def test_hours_are_those_of_the_engine(curve) -> None:
    assert hourly(curve) == pytest.approx(Curves(Use.CPU, [curve]).values(0, 0, 168, 3600)[:, 0])


@pytest.mark.slow
def test_room_for_more_vms_ends_where_the_peak_no_longer_fits(tmp_path) -> None:
    def lab_with(count: int) -> Lab:
        vms = [vm(number, f"N{number % 2 + 1}") for number in range(count)]
        history = [week("VM.Cpu.Usage", number, on_saturday_night(12, 1)) for number in range(count)]
        return Lab(imported(inventory(*vms, history=history), tmp_path).record)

    assert remaining_capacity(lab_with(4).world.cluster).covered == 4
    assert (lab_with(8).assess().n_minus_1, lab_with(9).assess().n_minus_1) == ("yes", "no")


def test_made_up_peak_has_no_weekday() -> None:
    reason = Reason(ReasonCode.PROCESSORS_SHORT, share=1.2, peak_ns=5 * 3600 * NANOSECONDS)
    assert "at the usual peak (5 h after the lab's start)" in reason_clause(Cluster(small_record(())), reason)


@pytest.mark.parametrize(("vcpus", "is_short"), [(31, False), (33, True)])
def test_loads_are_only_added_again_for_a_vm_beyond_the_headroom(tmp_path, monkeypatch, vcpus, is_short) -> None:
    monkeypatch.setattr(one_more_vm, "_MAX_VMS_UNFILTERED", 0)
    cluster = cluster_with(tmp_path, on_saturday_night(40, 10), on_saturday_night(40, 10))
    new = replace(cluster.vms[0], name="New", vcpus=vcpus)
    with mock.patch.object(UsualPeak, "shortage_of_any", autospec=True, side_effect=UsualPeak.shortage_of_any) as spy:
        lost = lost_by(one_more_vm.NMinus1Check(cluster), new, 1, leaves=False)
    assert bool(lost) == spy.called == is_short


_CHANGES_OF_A_VM = {
    "stopped": lambda vm: replace(vm, assigned_bytes=0),
    "not clustered": lambda vm: replace(vm, highly_available=False),
    "busier": lambda vm: replace(vm, load=replace(vm.load, cpu=LoadCurve(level=0.9))),
    "limited": lambda vm: replace(vm, scheduling=replace(vm.scheduling, limit_percent=1)),
    "more processors": lambda vm: replace(vm, vcpus=vm.vcpus + 1),
    "more memory": lambda vm: replace(
        vm, memory=replace(vm.memory, settings=replace(vm.memory.settings, startup_bytes=99 * GIB))
    ),
}


@pytest.mark.parametrize("change", _CHANGES_OF_A_VM)
def test_sums_are_only_borrowed_for_nodes_whose_vms_want_the_same(change: str, tmp_path) -> None:
    cluster = cluster_with(tmp_path, on_saturday_night(60, 10), on_saturday_night(10, 60))
    first_vm, second_vm = cluster.vms.values()
    lender = UsualPeak(cluster)
    lent = {node: lender.demand_on(node) for node in cluster.nodes}
    changed = cluster.fork()
    changed.put(_CHANGES_OF_A_VM[change](first_vm))
    changed.put(replace(second_vm, name="RENAMED"))

    borrower = UsualPeak(changed)
    borrower.borrow_demands(lender)

    own = UsualPeak(changed).demand_on(first_vm.owner)
    assert not np.array_equal(own, lent[first_vm.owner])
    assert np.array_equal(borrower.demand_on(first_vm.owner), own)
    assert borrower.demand_on(second_vm.owner) is lent[second_vm.owner]
