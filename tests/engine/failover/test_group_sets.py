"""Sets of VMs start in order when the cluster restarts them."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.failover import GroupSet, GroupSets, StartupSetting
from hvgui.cluster.records.nodes import DrainState
from hvgui.cluster.records.vms import Priority, VmState
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.values.ids import SanId, VmId
from hvgui.engine.cluster_service import failover, group_sets
from hvgui.engine.saving.saved_world import restore, snapshot
from hvgui.requests.core.problems import blockers
from hvgui.requests.failover.failover_policy import RemoveGroupSet, SetGroupSet
from hvgui.requests.nodes.failures import CrashNode
from hvgui.requests.nodes.pause_and_drain import DrainNode
from hvgui.requests.storage.sans import FailSan, RestoreSan
from hvgui.requests.vms.lifecycle import PauseVm, StartVm, TurnOffVm
from tests.harness.engine.engine_world import NODE1, NODE3, Lab, guest, lab_record
from tests.harness.engine.failover_labs import failover_lab

BASE, APP = VmId(0), VmId(1)
BOOT = PROFILES["2016"].timings.boot_seconds


@pytest.mark.parametrize(("startup", "apart"), [(StartupSetting.DELAY, 20.0), (StartupSetting.ONLINE, BOOT + 20.0)])
def test_set_starts_after_the_previous_set_and_its_delay(startup: StartupSetting, apart: float) -> None:
    """By default, all groups of the previous set must be starting, and 20 seconds must pass."""
    lab = failover_lab(guest(0), guest(1), nodes=4, profile=PROFILES["2016"])
    lab.ask(SetGroupSet("Base", (BASE,), startup=startup))
    lab.ask(SetGroupSet("Apps", (APP,), after=("Base",)))
    lab.ask(CrashNode(NODE1))
    lab.until_quiet()
    ended = {task.vm: (task.ended_ns or 0) / 1e9 for task in lab.sink.tasks}
    assert ended[APP] - ended[BASE] == pytest.approx(apart, abs=3.0)


def started(lab: Lab) -> dict[VmId, float]:
    """The lab time in seconds at which each VM began to restart, in order."""
    return {task.vm: (task.started_ns or 0) / 1e9 for task in lab.sink.tasks}


def test_defaults_of_a_set_are_delay_all_groups_and_20_seconds() -> None:
    """These are the defaults of a ClusterGroupSet in Windows."""
    assert SetGroupSet("Base", (BASE,)).group_set() == GroupSet("Base", (BASE,), (), StartupSetting.DELAY, 0, 20.0)


@pytest.mark.parametrize(("count", "apart"), [(1, 30.0), (0, 90.0)])
def test_the_next_set_waits_for_startup_count_groups_and_startup_delay(count: int, apart: float) -> None:
    """It waits until StartupCount groups are starting, plus StartupDelay seconds. One starts a minute later."""
    late = replace(guest(2), start_delay_seconds=60.0)
    lab = failover_lab(guest(0), guest(1), late, nodes=4, profile=PROFILES["2016"])
    lab.ask(SetGroupSet("Base", (BASE, VmId(2)), startup_count=count, startup_delay_seconds=30.0))
    lab.ask(SetGroupSet("Apps", (APP,), after=("Base",)))
    lab.ask(CrashNode(NODE1))
    lab.until_quiet()
    moments = started(lab)
    assert moments[APP] - moments[BASE] == pytest.approx(apart, abs=2.0)


def test_vms_of_one_set_start_by_priority() -> None:
    """Priority decides within a set. The node starts one VM at a time."""
    usual = PROFILES["2016"]
    profile = replace(usual, failures=replace(usual.failures, starts_at_once=1))
    vms = [replace(guest(number), priority=one) for number, one in enumerate((Priority.LOW, Priority.HIGH))]
    lab = failover_lab(*vms, guest(2), nodes=2, profile=profile)
    lab.ask(SetGroupSet("Base", (VmId(0), VmId(1))))
    lab.ask(CrashNode(NODE1))
    lab.until_quiet()
    assert list(started(lab)) == [VmId(1), VmId(2), VmId(0)]


def test_sets_depend_on_others_and_global_ones_start_before_all() -> None:
    """Add-ClusterGroupSetDependency orders two sets, and a set with IsGlobal starts before all others."""
    lab = failover_lab(guest(0), guest(1), guest(2), nodes=4, profile=PROFILES["2016"])
    lab.ask(SetGroupSet("Apps", (APP,)))
    lab.ask(SetGroupSet("Web", (VmId(2),), after=("apps",)))
    lab.ask(SetGroupSet("Directory", (BASE,), is_global=True))
    lab.ask(CrashNode(NODE1))
    lab.until_quiet()
    moments = started(lab)
    assert moments[BASE] + 20.0 <= moments[APP] <= moments[VmId(2)] - 20.0
    refused = SetGroupSet("Directory", (BASE,), after=("Web",), is_global=True).check(lab.world.cluster)
    assert [one.code for one in blockers(refused)] == ["circle"]
    lab.ask(RemoveGroupSet("Apps"))
    assert lab.world.cluster.group_sets.named("Web") == GroupSet("Web", (VmId(2),))


@pytest.mark.parametrize(
    ("startup", "delay_seconds", "late_seconds", "apart"),
    [(StartupSetting.DELAY, 20.0, 60.0, 80.0), (StartupSetting.ONLINE, 0.0, 0.0, BOOT)],
)
def test_last_of_three_sets_waits_for_a_vm_that_is_just_due_to_start(
    startup: StartupSetting, delay_seconds: float, late_seconds: float, apart: float
) -> None:
    lab = failover_lab(
        guest(0), replace(guest(1), start_delay_seconds=late_seconds), guest(2), nodes=4, profile=PROFILES["2016"]
    )
    for number, before in enumerate(((), ("Set 0",), ("Set 1",))):
        vms = (VmId(number),)
        lab.ask(SetGroupSet(f"Set {number}", vms, before, startup, startup_delay_seconds=delay_seconds))
    lab.ask(CrashNode(NODE1))
    lab.until_quiet()
    moments = started(lab)
    assert moments[VmId(2)] - moments[VmId(1)] == pytest.approx(apart, abs=3.0)


def test_vms_start_in_order_when_their_storage_is_back() -> None:
    """None of them had a node for a while, and that didn't make any of them wait for another."""
    lab = failover_lab(guest(0), guest(1), nodes=3, profile=PROFILES["2012 R2"])
    lab.world.cluster.put(GroupSets((GroupSet("Base", (APP,)), GroupSet("Apps", (BASE,), after=("Base",)))))
    lab.ask(FailSan(SanId(0)))
    lab.until(120.0)
    assert lab.world.without_host
    lab.ask(RestoreSan(SanId(0)))
    lab.until_quiet()
    moments = started(lab)
    assert moments[BASE] - moments[APP] == pytest.approx(20.0, abs=2.0)


def test_paused_vm_does_not_block_other_sets() -> None:
    """The cluster considers a VM online if a user has paused it."""
    lab = failover_lab(guest(0, owner=1), guest(1), nodes=3, profile=PROFILES["2016"])
    lab.ask(SetGroupSet("Base", (BASE,), startup=StartupSetting.ONLINE))
    lab.ask(SetGroupSet("Apps", (APP,), after=("Base",)))
    lab.ask(PauseVm(BASE))
    lab.ask(CrashNode(NODE1))
    lab.until_quiet()
    assert lab.world.cluster.vms[APP].state is VmState.RUNNING


def test_each_set_is_examined_once_however_many_vms_wait(monkeypatch: pytest.MonkeyPatch) -> None:
    lab = failover_lab(*(guest(number, gigabytes=1) for number in range(12)), nodes=3, profile=PROFILES["2016"])
    for number in range(4):
        vms, before = tuple(VmId(3 * number + one) for one in range(3)), (f"Set {number - 1}",) if number else ()
        lab.ask(SetGroupSet(f"Set {number}", vms, before))
    lab.ask(CrashNode(NODE1))
    lab.until_event("failover-pending")
    examined: list[str] = []
    usual = group_sets._check_started
    monkeypatch.setattr(group_sets, "_check_started", lambda world, one: examined.append(one.name) or usual(world, one))
    lab.world.pending.placement_changed()
    failover.place_failed_vms(lab.world)
    assert sorted(examined) == ["Set 0", "Set 1", "Set 2"]


def test_existing_set_is_changed_by_its_commands() -> None:
    lab = failover_lab(guest(0), guest(1), nodes=3, profile=PROFILES["2022"])
    lab.ask(SetGroupSet("Base", (BASE,)))
    lab.ask(SetGroupSet("Apps", (APP,), after=("Base",)))
    changed = SetGroupSet("Apps", (BASE, APP), startup=StartupSetting.ONLINE, startup_count=1)
    assert changed.statements(lab.world.cluster).splitlines() == [
        "Get-ClusterGroupSet | Where-Object { $_.Name -eq 'Base' } | Remove-ClusterGroupFromSet -Group 'VM00'",
        "Get-ClusterGroupSet | Where-Object { $_.Name -eq 'Apps' } | Add-ClusterGroupToSet -Group 'VM00'",
        "Get-ClusterGroupSet | Where-Object { $_.Name -eq 'Apps' } | Set-ClusterGroupSet -StartupSetting Online"
        " -StartupCount 1",
        "Get-ClusterGroupSet | Where-Object { $_.Name -eq 'Apps' } | Remove-ClusterGroupSetDependency -Provider 'Base'",
    ]


def test_vm_without_a_node_does_not_block_others() -> None:
    large = guest(0, gigabytes=20)
    others = [guest(number, owner=number, gigabytes=20) for number in (2, 3)]
    lab = failover_lab(large, guest(1), *others, nodes=4, profile=PROFILES["2016"])
    lab.world.cluster.put(replace(lab.world.cluster.vms[BASE], possible_owners=(NODE1,)))
    lab.ask(SetGroupSet("Base", (BASE,)))
    lab.ask(SetGroupSet("Apps", (APP,), after=("Base",)))
    lab.ask(CrashNode(NODE1))
    lab.until_quiet()
    assert lab.world.cluster.vms[BASE].state is VmState.CRITICAL
    assert lab.world.cluster.vms[APP].state is VmState.RUNNING


def test_sets_cannot_be_circular_and_need_2016() -> None:
    lab = failover_lab(guest(0), guest(1), nodes=3, profile=PROFILES["2016"])
    lab.ask(SetGroupSet("Base", (BASE,)))
    lab.ask(SetGroupSet("Apps", (APP,), after=("Base",)))
    circle = SetGroupSet("Base", (BASE,), after=("Apps",))
    assert [one.code for one in blockers(circle.check(lab.world.cluster))] == ["circle"]
    old = Cluster(failover_lab(guest(0), nodes=3, profile=PROFILES["2012 R2"]).world.cluster.record())
    assert [one.code for one in blockers(SetGroupSet("Base", (BASE,)).check(old))] == ["no-sets"]


def lab_with_vms_off() -> Lab:
    """Three VMs that are off, each in its own set, on three nodes."""
    lab = failover_lab(*(guest(row, row, state=VmState.OFF) for row in range(3)), nodes=3, profile=PROFILES["2016"])
    for row, after in enumerate(((), ("0",), ("1",))):
        lab.ask(SetGroupSet(str(row), (VmId(row),), after=after, startup=StartupSetting.ONLINE))
    return lab


def test_starting_a_vm_starts_the_sets_it_depends_on() -> None:
    """Starting the web servers starts the databases first, and before them the domain controllers."""
    lab, last = lab_with_vms_off(), VmId(2)
    begun = lab.ask(StartVm(last))
    assert [str(problem) for problem in begun.problems] == [
        "VM00 and VM01 start first, because the start order puts VM02 into a later set."
    ]
    assert lab.ask(StartVm(APP)).problems[0].code == "starts-already"
    lab.until(5.0)
    lab.world = restore(snapshot(lab.world))
    lab.until_quiet()
    ended = {task.vm: (task.ended_ns or 0) / 1e9 for task in lab.sink.tasks}
    assert [ended[VmId(row)] for row in range(3)] == pytest.approx(
        [BOOT + row * (BOOT + 20.0) for row in range(3)], abs=3.0
    )
    assert StartVm(last).statements(lab.world.cluster).startswith("Start-ClusterGroup")


def test_queued_start_continues_elsewhere_after_a_crash() -> None:
    lab = lab_with_vms_off()
    lab.ask(StartVm(VmId(2)))
    lab.until(5.0)
    lab.ask(CrashNode(NODE3))
    lab.until_quiet()
    assert {vm.state for vm in lab.world.cluster.vms.values()} == {VmState.RUNNING}


def test_one_check_per_second_serves_all_queued_vms(monkeypatch: pytest.MonkeyPatch) -> None:
    """With a thousand VMs in each set, checking each VM was slower than real time."""
    lab = Lab(lab_record(*(guest(number, state=VmState.OFF) for number in range(8)), profile=PROFILES["2022"]))
    lab.ask(SetGroupSet("Base", (BASE,)))
    lab.ask(SetGroupSet("Apps", tuple(VmId(number) for number in range(1, 8)), after=("Base",)))
    for number in range(1, 8):
        lab.ask(StartVm(VmId(number)))
    looks: list[str] = []
    has_started = group_sets._check_started
    monkeypatch.setattr(
        group_sets, "_check_started", lambda world, one: looks.append(one.name) or has_started(world, one)
    )
    lab.until(10)
    assert 8 <= len(looks) <= 11
    lab.until_quiet()
    assert all(vm.state is VmState.RUNNING for vm in lab.world.cluster.vms.values())
    ended = {task.vm: (task.ended_ns or 0) / 1e9 for task in lab.sink.tasks}
    assert ended[VmId(7)] >= ended[BASE] + 20.0


def in_turn(delay_seconds: float) -> Lab:
    """The second VM waits on the first node until the delay after the first one is over."""
    rest = (guest(number, state=VmState.OFF) for number in range(2))
    lab = Lab(lab_record(*rest, nodes=3, profile=PROFILES["2022"]))
    lab.ask(SetGroupSet("Base", (BASE,), startup_delay_seconds=delay_seconds))
    lab.ask(SetGroupSet("Apps", (APP,), after=("Base",)))
    lab.ask(StartVm(APP))
    lab.until(5)
    return lab


def test_queued_vm_can_be_turned_off() -> None:
    lab = in_turn(80_000.0)
    stop, list_again = TurnOffVm(APP).statements(lab.world.cluster).splitlines()
    assert "Stop-ClusterGroup" in stop
    assert list_again.endswith("'Virtual Machine Configuration' } | Start-ClusterResource")
    lab.ask(TurnOffVm(APP))
    vm = lab.world.cluster.vms[APP]
    assert (vm.state, vm.task) == (VmState.OFF, None)


def test_drain_does_not_wait_for_a_queued_vm_to_start() -> None:
    """It starts on another node when its turn comes."""
    lab = in_turn(600.0)
    lab.ask(DrainNode(NODE1))
    lab.until(200)
    assert lab.world.cluster.nodes[NODE1].drain is DrainState.COMPLETED
    assert lab.world.cluster.vms[APP].state is VmState.OFF
    lab.until(800)
    vm = lab.world.cluster.vms[APP]
    assert vm.state is VmState.RUNNING
    assert vm.owner != NODE1
