"""Power optimization: nodes that aren't needed are turned off, and are on again in time."""

from random import Random

import msgspec
import numpy as np
import pytest
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st
from msgspec.structs import replace

from hvgui.cluster.records.balancing import LoadWatch, PowerSaving, PowerStep, WatchMode, saved_kilowatt_hours
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.nodes import NODE_BOOT_SECONDS, NodeState
from hvgui.cluster.records.storage import Lun, LunUse, VirtualDisk
from hvgui.cluster.records.vm_settings import CurveKind, LoadCurve
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.rules.quorum import quorum_status
from hvgui.cluster.values.ids import LunId, NodeId, SanId, VmId
from hvgui.cluster.values.units import GIB
from hvgui.engine.metrics import metrics_sample
from hvgui.engine.run import advance_to, apply
from hvgui.engine.saving.saved_world import restore, snapshot
from hvgui.engine.state.world import Recorder, World
from hvgui.requests.balancing.load_balancing import SetLoadWatch
from hvgui.requests.nodes.failures import CrashNode, PowerOnNode
from hvgui.requests.nodes.membership import EvictNode, StopClusterService
from hvgui.requests.nodes.pause_and_drain import DrainNode, PauseNode, ResumeNode
from hvgui.requests.vms.memory_and_processors import SetLoad
from tests.harness.engine.engine_world import NODE1, Lab, guest, lab_record
from tests.harness.engine.storage_labs import storage_record
from tests.harness.long_form import short_or_long

HOUR = 3600.0
SETTLED_SECONDS = short_or_long(HOUR, 3 * HOUR)
"""Long enough to turn off four nodes, with a rest after each."""
SAVING = LoadWatch(WatchMode.AUTOMATIC, window_seconds=150, power=PowerSaving(is_on=True, rest_seconds=600))


def small(number: int, owner: int, gigabytes: int = 2, level: float = 0.05) -> VirtualMachine:
    return guest(number, owner, gigabytes, cpu=LoadCurve(level=level))


def quiet(nodes: int = 5, vms_a_node: int = 2) -> ClusterRecord:
    """All nodes have a low load."""
    vms = (small(number, number % nodes) for number in range(nodes * vms_a_node))
    return lab_record(*vms, nodes=nodes)


def saving(record: ClusterRecord, watch: LoadWatch = SAVING) -> Lab:
    lab = Lab(record)
    lab.ask(SetLoadWatch(watch))
    return lab


def with_power(**changed: object) -> LoadWatch:
    return replace(SAVING, power=replace(SAVING.power, **changed))


def off(lab: Lab) -> list[NodeId]:
    return [node.id for node in lab.world.cluster.nodes.values() if node.saves_power]


def event_messages(lab: Lab, code: str) -> list[str]:
    return [event.message for event in lab.sink.events if event.code == code]


def running(lab: Lab) -> bool:
    return all(vm.state is VmState.RUNNING for vm in lab.world.cluster.vms.values())


@pytest.mark.slow
def test_one_of_five_nodes_is_drained_and_shut_down_cleanly() -> None:
    lab = saving(quiet())
    lab.until(59.0)
    assert off(lab) == []
    lab.until(600.0)
    (node,) = off(lab)
    record = lab.world.cluster.nodes[node]
    assert (record.state, record.has_power) == (NodeState.DOWN, False)
    assert lab.world.cluster.vms_on(node) == ()
    assert running(lab)
    assert {task.state.value for task in lab.sink.tasks} == {"succeeded"}
    assert len(event_messages(lab, "power-off")) == 1
    assert "over the last 2.5 minutes, no node used more than" in event_messages(lab, "power-off")[0]
    assert "node-removed" not in lab.codes
    assert "node-down" not in lab.codes
    lab.until(SETTLED_SECONDS)
    assert off(lab) == [node], "five nodes: one, as System Center has it"


@pytest.mark.slow
@pytest.mark.parametrize(("nodes", "most"), [(4, 0), (6, 1), (7, 2)])
def test_number_of_nodes_turned_off_follows_the_system_center_rule(nodes: int, most: int) -> None:
    lab = saving(quiet(nodes))
    lab.until(SETTLED_SECONDS)
    assert len(off(lab)) == most


@pytest.mark.slow
@pytest.mark.parametrize("profile", ["2008 R2 SP1", "2012 R2"])
@pytest.mark.parametrize("nodes", [3, 6])
def test_quorum_survives_one_more_failure_regardless_of_settings(nodes: int, profile: str) -> None:
    record = replace(quiet(nodes, 1), profile=PROFILES[profile])
    lab = saving(record, with_power(least_nodes=2))
    lab.until(SETTLED_SECONDS)
    up = [node.id for node in lab.world.cluster.nodes.values() if node.is_up]
    assert len(up) >= 2
    if profile == "2012 R2" and nodes > 3:
        assert len(off(lab)) >= 2, "votes of those who leave are withdrawn"
    if len(up) == nodes:
        return
    lab.ask(CrashNode(up[0]))
    lab.until(lab.seconds + 30.0)
    assert quorum_status(lab.world.cluster).active


@pytest.mark.slow
def test_schedule_is_respected_and_nodes_return_when_it_ends() -> None:
    lab = saving(quiet(), replace(with_power(from_hour=1.0, until_hour=3.0), window_seconds=300))
    lab.until(HOUR - 1.0)
    assert off(lab) == []
    lab.until(2 * HOUR)
    assert len(off(lab)) == 1
    lab.until(3 * HOUR)
    assert off(lab) == []
    assert all(node.state is NodeState.UP for node in lab.world.cluster.nodes.values())
    assert "the hours for power optimization have ended" in event_messages(lab, "power-on")[0]
    assert [node for node in lab.world.cluster.nodes if not lab.world.cluster.vms_on(node)] == [] or running(lab)
    lab.until(4 * HOUR)
    assert all(lab.world.cluster.vms_on(node) for node in lab.world.cluster.nodes), "it has got VMs again"
    lab.until(20 * HOUR)
    assert off(lab) == []
    lab.until(26 * HOUR)
    assert len(off(lab)) == 1


@pytest.mark.slow
def test_vm_that_fits_nowhere_else_keeps_its_node_on() -> None:
    """The nodes that stay on must keep N-1 capacity."""
    lab = saving(lab_record(*(small(number, number, 20) for number in range(5)), nodes=5))
    lab.until(SETTLED_SECONDS)
    assert off(lab) == []
    lab = saving(lab_record(*(small(number, number, 12) for number in range(5)), nodes=5))
    lab.until(SETTLED_SECONDS)
    assert len(off(lab)) == 1


def test_pinned_vm_keeps_its_node_on() -> None:
    record = quiet()
    bound = tuple(
        replace(vm, possible_owners=(vm.owner,), state=VmState.OFF, assigned_bytes=0) for vm in record.vms[:4]
    )
    apart = replace(record.vms[4], highly_available=False)
    lab = saving(replace(record, vms=(*bound, apart, *record.vms[5:])))
    lab.until(SETTLED_SECONDS)
    assert off(lab) == []


def test_high_load_keeps_all_nodes_on() -> None:
    busy = (replace(small(number, number % 5, 1, 0.9), vcpus=4) for number in range(15))
    lab = saving(lab_record(*busy, nodes=5))
    lab.until(SETTLED_SECONDS)
    assert off(lab) == []


def overloaded_seconds(lab: Lab, until: float, limit: float) -> int:
    """Return how long the processor demand on any node exceeds the limit."""
    found = 0
    while lab.seconds < until:
        lab.until(lab.seconds + 10.0)
        sample = metrics_sample(lab.world)
        owner, active, vcpus = lab.world.guests.owner, lab.world.guests.running, lab.world.guests.vcpus
        wanted = np.bincount(owner, weights=sample.vm_cpu_wanted_share * vcpus * active)
        found += 10 * bool((wanted / 16.0 > limit).any())
    return found


@pytest.mark.slow
@pytest.mark.parametrize("period_hours", [1.5, 2.0])
def test_node_is_powered_on_before_the_load_reaches_a_limit(period_hours: float) -> None:
    curve = LoadCurve(CurveKind.DAILY, level=0.38, swing=0.36, period_seconds=period_hours * HOUR, noise=0.1)
    vms = (replace(guest(number, number % 8, 1, cpu=curve), vcpus=2) for number in range(64))
    lab = saving(lab_record(*vms, nodes=8), replace(SAVING, window_seconds=300))
    assert overloaded_seconds(lab, 2.0 * period_hours * HOUR, 0.86) == 0
    assert len(event_messages(lab, "power-off")) >= 2
    assert len(event_messages(lab, "power-on")) >= 2
    assert period_hours > 2.0 or any("will soon use" in text for text in event_messages(lab, "power-on"))
    assert len(event_messages(lab, "power-on")) <= 2 * 2 * 2


@pytest.mark.slow
def test_crash_powers_the_spare_node_back_on() -> None:
    lab = saving(quiet())
    lab.until(900.0)
    (node,) = off(lab)
    other = next(one for one in lab.world.cluster.nodes if one != node and lab.world.cluster.vms_on(one))
    lab.ask(CrashNode(other))
    lab.until(lab.seconds + NODE_BOOT_SECONDS + 30.0)
    assert off(lab) == []
    assert lab.world.cluster.nodes[node].state is NodeState.UP
    assert "power-on" in lab.codes
    lab.until(lab.seconds + 600.0)
    assert running(lab)
    assert lab.world.cluster.nodes[other].state is NodeState.DOWN, "who has failed is never switched on"


@pytest.mark.slow
def test_unplaced_vms_power_the_node_back_on_within_its_boot_time() -> None:
    vms = [small(number, number, 12) for number in range(5)]
    lab = saving(lab_record(*vms, nodes=5))
    lab.until(900.0)
    (node,) = off(lab)
    up = [one for one in lab.world.cluster.nodes if one != node]
    for one in up[:2]:
        lab.ask(CrashNode(one))
    began = lab.seconds
    lab.until(began + 30.0)
    assert off(lab) == []
    lab.until(began + NODE_BOOT_SECONDS + 120.0)
    assert running(lab)


@pytest.mark.slow
def test_manually_started_node_stays_on_until_the_next_window() -> None:
    lab = saving(quiet(), with_power(from_hour=0.0, until_hour=2.0))
    lab.until(900.0)
    (node,) = off(lab)
    lab.ask(PowerOnNode(node))
    lab.until(2 * HOUR - 1.0)
    assert lab.world.cluster.power.kept_on == (node,)
    assert lab.world.cluster.nodes[node].state is NodeState.UP
    assert not [event for event in lab.sink.events if event.code == "power-off" and event.node == node][1:]
    lab.until(2 * HOUR + 1.0)
    assert lab.world.cluster.power.kept_on == ()


@pytest.mark.slow
def test_manual_shutdown_is_never_undone() -> None:
    lab = saving(quiet(7))
    lab.ask(StopClusterService(NODE1))
    lab.until(60.0)
    lab.ask(CrashNode(NODE1))
    lab.until(2 * HOUR)
    assert lab.world.cluster.nodes[NODE1].state is NodeState.DOWN
    assert not lab.world.cluster.nodes[NODE1].saves_power


@pytest.mark.slow
def test_turning_power_saving_off_restarts_all_nodes() -> None:
    lab = saving(quiet())
    lab.until(900.0)
    assert len(off(lab)) == 1
    lab.ask(SetLoadWatch(replace(SAVING, power=PowerSaving())))
    assert off(lab) == []
    lab.until(lab.seconds + 300.0)
    assert all(node.state is NodeState.UP for node in lab.world.cluster.nodes.values())
    lab.until(lab.seconds + 4 * HOUR)
    assert event_messages(lab, "power-off")[1:] == []


def draining(record: ClusterRecord | None = None) -> tuple[Lab, NodeId]:
    """A node is being drained."""
    lab = saving(record or lab_record(*(small(number, number % 5, 6) for number in range(10)), nodes=5))
    lab.until_event("power-emptying")
    node = lab.world.cluster.power.node
    assert node is not None
    assert lab.world.cluster.power.step is PowerStep.EMPTYING
    return lab, node


def test_resuming_the_node_cancels_the_power_off() -> None:
    lab, node = draining()
    lab.ask(ResumeNode(node))
    lab.until(lab.seconds + 5.0)
    assert "it was resumed" in event_messages(lab, "power-called-off")[0]
    assert lab.world.cluster.power.kept_on == (node,)


@pytest.mark.parametrize("request_kind", [CrashNode, PauseNode, DrainNode])
def test_losing_another_node_cancels_the_power_off(request_kind: type) -> None:
    lab, node = draining()
    other = next(one for one in lab.world.cluster.nodes if one != node)
    lab.ask(request_kind(other))
    lab.until(lab.seconds + 20.0)
    assert any(
        why in event_messages(lab, "power-called-off")[0] for why in ("another node has left", "not all of its virtual")
    )
    assert lab.world.cluster.nodes[node].state is NodeState.UP


def test_rising_load_cancels_the_power_off() -> None:
    big = lab_record(*(small(number, number % 5, 13 if number < 5 else 1) for number in range(10)), nodes=5)
    lab, node = draining(big)
    for vm in list(lab.world.cluster.vms.values()):
        lab.ask(SetLoad(vm.id, replace(vm.load, network_bytes_per_second=LoadCurve(level=1e8))))
    lab.until(lab.seconds + 50.0)
    assert "power-called-off" in lab.codes
    assert lab.world.cluster.nodes[node].state is NodeState.UP


@pytest.mark.slow
def test_savings_are_counted() -> None:
    lab = saving(quiet(), with_power(node_watts=300.0, from_hour=0.0, until_hour=2.0))
    lab.until(2.5 * HOUR)
    (began,) = [event.time_ns for event in lab.sink.events if event.code == "power-off"]
    (ended,) = [event.time_ns for event in lab.sink.events if event.code == "power-on"]
    cluster = lab.world.cluster
    saved = saved_kilowatt_hours(cluster.load_watch.power, cluster.power, cluster.nodes.values(), lab.world.now_ns)
    assert saved == pytest.approx((ended - began) / 1e9 * 300.0 / 3.6e6)
    assert saved > 0.4


@pytest.mark.slow
def test_evicted_node_is_not_powered_on_again() -> None:
    lab = saving(quiet())
    lab.until(900.0)
    (node,) = off(lab)
    lab.ask(EvictNode(node))
    lab.until(3 * HOUR)
    assert lab.world.cluster.nodes[node].state is NodeState.DOWN
    assert not lab.world.cluster.nodes[node].saves_power
    assert lab.world.cluster.power.saved_ns > 0


@pytest.mark.parametrize(
    ("watch", "code"),
    [
        (with_power(from_hour=3.0), "power-hours"),
        (with_power(least_nodes=1), "least-nodes"),
        (with_power(rest_seconds=1), "rest"),
        (with_power(node_watts=-1.0), "watts"),
        (with_power(node_watts=float("nan")), "watts"),
    ],
)
def test_invalid_settings_are_refused(watch: LoadWatch, code: str) -> None:
    lab = Lab(quiet())
    outcome = apply(lab.world, SetLoadWatch(watch), lab.sink)
    assert [problem.code for problem in outcome.problems] == [code]


@pytest.mark.slow
def test_power_saving_waits_for_automatic_mode_and_says_so() -> None:
    lab = Lab(quiet())
    outcome = lab.ask(SetLoadWatch(replace(SAVING, mode=WatchMode.MANUAL)))
    assert [problem.code for problem in outcome.problems] == ["power-needs-automatic"]
    lab.until(HOUR)
    assert off(lab) == []
    lab.ask(SetLoadWatch(SAVING))
    lab.until(2 * HOUR)
    assert len(off(lab)) == 1
    lab.ask(SetLoadWatch(replace(SAVING, mode=WatchMode.OFF)))
    assert off(lab) == []


@pytest.mark.slow
def test_forks_and_checkpoints_continue_identically_at_every_step() -> None:
    lab = saving(quiet(6), with_power(from_hour=0.0, until_hour=1.0))
    copies: list[World] = []
    for moment in (30.0, 61.5, 70.0, 200.0, 1000.0, 3430.0, 3500.0, 3610.0, 3640.0, 4000.0):
        lab.until(moment)
        for copy in copies:
            advance_to(copy, lab.world.now_ns, Recorder())
            assert snapshot(copy) == snapshot(lab.world)
        copies = [lab.world.fork(), restore(snapshot(lab.world))]
    assert {"power-emptying", "power-off", "power-on", "power-filling"} <= set(lab.codes)


def test_checkpoint_with_invalid_power_saving_state_gives_a_clear_error() -> None:
    lab, _ = draining()
    whole = msgspec.msgpack.decode(snapshot(lab.world))
    for field, value in (("node", 77), ("woken", [77]), ("kept_on", [-3]), ("changed_ns", -9)):
        power = whole["cluster"]["power"] | {field: value}
        with pytest.raises(ValueError, match="power optimization"):
            restore(msgspec.msgpack.encode(whole | {"cluster": whole["cluster"] | {"power": power}}))


@pytest.mark.slow
@pytest.mark.parametrize("percent", [30, 50, 52, 65])
def test_load_that_turns_a_node_off_never_turns_it_back_on(percent: int) -> None:
    """At any constant load, nodes that received VMs stay below the limit that would turn the node on again."""
    vms = (replace(small(number, number % 5, 1, percent / 100), vcpus=2) for number in range(40))
    lab = saving(lab_record(*vms, nodes=5), with_power(least_nodes=2, rest_seconds=300))
    lab.until(SETTLED_SECONDS)
    assert "power-on" not in lab.codes, event_messages(lab, "power-on")
    assert "tip-raised" not in lab.codes
    assert (len(off(lab)) > 0) == (percent <= 45)


def test_node_stays_on_for_vms_that_share_a_lun() -> None:
    """Each would fit on a busy node, but they fail over together."""
    own = LunId(7)
    shared = (replace(small(number, 0, 10), disks=(VirtualDisk("d", GIB, lun=own),)) for number in range(2))
    others = (small(number, number - 1, 12) for number in range(2, 5))
    record = storage_record(*shared, *others, nodes=5)
    missing = [Lun(LunId(number), f"SPARE{number}", SanId(0), GIB) for number in range(len(record.luns), own)]
    luns = (*record.luns, *missing, Lun(own, "SHARED", SanId(0), 200 * GIB, LunUse.VM, NODE1))
    lab = saving(replace(record, luns=luns))
    lab.until(900.0)
    assert off(lab) == []
    lab.ask(CrashNode(NODE1))
    lab.until(lab.seconds + 400.0)
    assert running(lab)
    assert {lab.world.cluster.vms[VmId(number)].owner for number in range(2)} == {NodeId(4)}


@pytest.mark.slow
@settings(max_examples=short_or_long(2, 5), deadline=None, suppress_health_check=[HealthCheck.too_slow])
@given(st.integers(0, 2**32 - 1), st.integers(1, 5))
def test_at_steady_load_nothing_is_switched_off_and_on_again(seed: int, aggressiveness: int) -> None:
    dice = Random(seed)
    nodes = dice.randint(5, 9)
    vms = []
    for number in range(dice.randint(nodes, 6 * nodes)):
        curve = LoadCurve(level=dice.random() ** 2 * 0.9, noise=dice.choice((0.0, 0.1, 0.3)))
        size, cores = dice.choice((1, 2, 4, 8)), dice.choice((1, 2, 4))
        vms.append(replace(guest(number, number % nodes, size, cpu=curve), vcpus=cores))
    watch = replace(SAVING, aggressiveness=aggressiveness, power=replace(SAVING.power, rest_seconds=300))
    lab = saving(lab_record(*vms, nodes=nodes), watch)
    lab.until(2 * HOUR)
    assert "power-on" not in lab.codes, event_messages(lab, "power-on")
    assert "power-called-off" not in lab.codes, event_messages(lab, "power-called-off")
    assert len(event_messages(lab, "power-off")) <= nodes - 4
    moved = [task.vm for task in lab.sink.tasks if task.kind.is_migration]
    assert len(moved) <= len(vms) * max(1, len(event_messages(lab, "power-off")) + 1)
    assert running(lab)


def test_no_vm_is_named_twice() -> None:
    lab, node = draining()
    targets = lab.world.drains[node].targets
    assert len({vm for vm, _ in targets}) == len(targets)
    assert {vm for vm, _ in targets} <= {VmId(number) for number in range(10)}


def test_power_saving_flag_on_a_running_node_powers_nothing_on() -> None:
    """An imported file may claim this, although the node runs VMs."""
    record = quiet()
    nodes = (replace(record.nodes[0], saving_since_ns=0), *record.nodes[1:])
    lab = Lab(replace(record, nodes=nodes))
    lab.until(600.0)
    assert off(lab) == []
    assert lab.world.cluster.nodes[NODE1].state is NodeState.UP
    assert running(lab)
