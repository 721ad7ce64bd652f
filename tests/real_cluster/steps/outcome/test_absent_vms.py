"""Shut down and change only stops a VM while the others are up or named, whatever has happened to them before."""

import msgspec
import pytest
from msgspec.structs import replace

from hvgui.cluster.records.guest_report import GuestHeartbeat
from hvgui.cluster.records.vms import VmState
from hvgui.exchange.recording.legacy_step_goals import upgrade_step
from hvgui.exchange.recording.step_records import RealStepKind, ScriptEnd, SentStep, SequencePlace, StepGoal
from hvgui.lab.messages.errors import LabError
from hvgui.real_cluster.steps.outcome.step_list import ExecutedStep, unended_steps
from hvgui.real_cluster.steps.step_process import ScriptResult
from hvgui.requests.vms.lifecycle import ResetVm, ShutDownVm, StartVm, TurnOffVm
from hvgui.requests.vms.memory_and_processors import SetProcessors, processors_of
from hvgui.requests.vms.restart_steps import Restart
from hvgui.requests.vms.snapshots import TakeSnapshot
from tests.harness.real_cluster.carried_cluster import CarriedCluster
from tests.harness.real_cluster.powered_cluster import PoweredCluster
from tests.harness.real_cluster.scripted_cluster import small_record
from tests.harness.real_cluster.stepped_source import SteppedSource

RECORD = small_record()
FIRST, SECOND = RECORD.vms[0], RECORD.vms[3]
"""They run on HV01 and HV02."""
FIRST_ID = FIRST.guid.lower()
BOOT_MS = 1000 * RECORD.profile.timings.boot_seconds
ONE_TURN = [ShutDownVm, SetProcessors, StartVm]


def follow(tmp_path, simulated):
    cluster = CarriedCluster(tmp_path / "steps.hvrec", SteppedSource(simulated))
    cluster.gate.allow(cluster.session.name, may_lose=True)
    return cluster


@pytest.fixture
def carried(tmp_path):
    cluster = follow(tmp_path, PoweredCluster(RECORD))
    yield cluster
    cluster.session.close()


def ask(carried, *vms, selected=()):
    """Ask as Settings does, which only shuts down a running VM that needs the change. Returns the future."""
    requests = []
    for vm in (carried.cluster.vms[vm.id] for vm in vms):
        change = replace(processors_of(vm), vcpus=3)
        requests += Restart(vm.id, [change]).steps if vm.is_running and vm.vcpus != 3 else [change]
    answer = carried.gate.prepare(tuple(requests), None, [vm.id for vm in (*vms, *selected)])
    carried.session.work()
    carried.read(seconds=1)
    return answer


def change_until_sent(carried, count, *vms):
    carried.send(ask(carried, *vms).result(0))
    for _ in range(30):
        if len(carried.applied) < count:
            carried.read(seconds=15)
    assert len(carried.applied) == count


def change_until_first_has_power(carried, *vms):
    change_until_sent(carried, 3, FIRST, *vms)
    carried.read(seconds=1)


def list_named(proposal):
    return [vm for vm in (FIRST, SECOND) if any(text.startswith(vm.name) for text in proposal.step.remarks)]


def list_steps(proposal):
    return [(type(part.request), part.request.vm) for part in proposal.every_step]


def describe_news(proposal):
    return " ".join(remark.text for remark in proposal.news)


# When a VM is up


@pytest.mark.slow
@pytest.mark.parametrize("is_uptime_read", [True, False])
def test_an_early_heartbeat_does_not_end_the_wait_for_the_boot(carried, is_uptime_read):
    carried.simulated.early_answerers = {FIRST_ID}
    carried.simulated.is_uptime_read = is_uptime_read
    carried.read(seconds=60)  # Without an uptime, each VM counts as just started when hvgui connects.
    change_until_sent(carried, 4, FIRST, SECOND)
    start, next_stop = carried.gate.steps[2:]
    # Polls are 15 s apart. One sees the VM run, and another follows the reading of the next VM's settings.
    assert BOOT_MS <= next_stop.sent.time_ms - start.sent.time_ms <= BOOT_MS + 30_000


@pytest.mark.parametrize("request_type", [StartVm, ResetVm])
def test_the_uptime_of_the_practice_cluster_begins_at_power_on(request_type):
    simulated = PoweredCluster(RECORD)
    if request_type is StartVm:
        simulated.apply(TurnOffVm(FIRST.id))
    simulated.advance(7)
    power_on_ms = simulated.now_ms
    assert simulated.apply(request_type(FIRST.id)).accepted
    for seconds in (10, 100):
        simulated.advance(seconds)
        assert [vm.started_ms for vm in simulated.light_reading().vms if vm.id == FIRST_ID] == [power_on_ms]


def test_a_step_of_an_earlier_release_still_tells_of_the_heartbeat_and_awaits_no_boot():
    goal = StepGoal(RealStepKind.SHUT_DOWN, "HV01", FIRST_ID)
    place = SequencePlace(restarts_vm=True, awaits_heartbeat=True)
    recorded = msgspec.msgpack.encode(SentStep(1, "1", "", "", goal, "", place=place, stops_vm=True))
    step = upgrade_step(msgspec.msgpack.decode(recorded, type=SentStep))
    assert step.had_heartbeat and not ExecutedStep(step).awaits_boot


# Which VMs are asked about


@pytest.mark.slow
@pytest.mark.parametrize("booting", [SECOND, FIRST], ids=["other", "own"])
def test_a_selected_vm_that_somebody_has_just_restarted_is_waited_for(carried, booting):
    carried.simulated.apply(ResetVm(booting.id))
    answer = ask(carried, FIRST, selected=[SECOND])
    carried.read(seconds=30)
    assert booting.name in carried.gate.describe_wait(answer)
    carried.read(seconds=15)
    assert list_named(answer.result(0)) == []


@pytest.mark.slow
@pytest.mark.parametrize("trouble", ["off", "hangs", "silent node"])
def test_a_selected_vm_that_is_not_coming_up_is_named_at_once_and_then_gone_without(carried, trouble):
    if trouble == "off":
        carried.simulated.apply(TurnOffVm(SECOND.id))
    elif trouble == "hangs":
        carried.simulated.heartbeats[SECOND.guid.lower()] = GuestHeartbeat.LOST
    else:
        carried.simulated.silence("HV02")
    carried.read()
    proposal = ask(carried, FIRST, selected=[SECOND]).result(0)
    assert list_named(proposal) == [SECOND]
    carried.send(proposal)
    assert carried.applied == [ShutDownVm(FIRST.id)]


@pytest.mark.slow
def test_a_vm_that_is_neither_selected_nor_one_of_a_step_is_not_asked_about(carried):
    carried.simulated.apply(TurnOffVm(SECOND.id))
    proposal = ask(carried, FIRST).result(0)
    assert list_named(proposal) == []
    assert describe_news(proposal) == f"When this is done, {FIRST.name} will be running."


@pytest.mark.slow
def test_a_vm_that_hvgui_has_restarted_is_no_longer_asked_about_once_it_was_up(carried):
    change_until_first_has_power(carried)
    carried.finish()
    carried.simulated.heartbeats[FIRST_ID] = GuestHeartbeat.NO_CONTACT
    assert list_named(ask(carried, SECOND).result(0)) == []


@pytest.mark.slow
def test_a_vm_that_other_steps_are_about_to_stop_is_named(carried):
    carried.send(carried.prepare((ShutDownVm(RECORD.vms[1].id), ShutDownVm(SECOND.id))))
    assert list_named(ask(carried, FIRST).result(0)) == [SECOND]


@pytest.mark.slow
def test_the_other_vms_are_asked_about_again_at_the_moment_of_sending(carried):
    proposal = ask(carried, FIRST, selected=[SECOND]).result(0)
    carried.simulated.apply(ResetVm(SECOND.id))
    carried.read()
    with pytest.raises(LabError, match=f"{SECOND.name} is running without a heartbeat"):
        carried.send(proposal)
    assert (carried.applied, carried.gate.sequences) == ([], ())


@pytest.mark.slow
def test_other_stops_never_wait(carried):
    change_until_first_has_power(carried)
    carried.send(carried.prepare(ShutDownVm(SECOND.id), selected_vms=[FIRST.id, SECOND.id]))
    assert carried.applied[-1] == ShutDownVm(SECOND.id)


# The second try


@pytest.mark.slow
def test_a_vm_that_dies_while_booting_ends_the_sequence_at_once_and_comes_first_in_the_next(carried):
    change_until_first_has_power(carried, SECOND)
    carried.simulated.apply(TurnOffVm(FIRST.id))
    carried.read()
    last = carried.gate.steps[-1]
    assert (last.offers_start, carried.gate.sequences) == (True, ())
    assert f"{FIRST.name} was off" in last.why_failed
    steps = list_steps(ask(carried, SECOND, FIRST).result(0))
    assert steps == [(StartVm, FIRST.id), *((kind, SECOND.id) for kind in ONE_TURN)]


def leave_first_off(carried, sent_count=1):
    change_until_sent(carried, sent_count, FIRST)
    carried.gate.forbid()
    left = carried.finish()
    carried.gate.allow(carried.session.name)
    return left


@pytest.mark.slow
@pytest.mark.parametrize(
    ("sent_count", "is_dismissed", "kinds"),
    [(1, False, ONE_TURN[1:]), (2, False, [StartVm]), (1, True, [SetProcessors])],
)
def test_the_only_vm_is_started_by_the_second_try_unless_that_was_dismissed(carried, sent_count, is_dismissed, kinds):
    left = leave_first_off(carried, sent_count)
    if is_dismissed:
        carried.gate.dismiss_failure(left.sent.id)
    proposal = ask(carried, FIRST).result(0)
    assert list_steps(proposal) == [(kind, FIRST.id) for kind in kinds]
    assert (f"{FIRST.name} will be off" in describe_news(proposal)) is is_dismissed


@pytest.mark.slow
def test_a_failed_start_in_between_does_not_make_hvgui_forget_the_vm(carried, monkeypatch):
    leave_first_off(carried)
    with monkeypatch.context() as patch:
        patch.setattr(carried.gate._sender, "send", lambda *sent: sent[2](ScriptResult(ScriptEnd.ERROR, "No memory.")))
        carried.send(carried.prepare(StartVm(FIRST.id)))
    carried.finish()
    assert list_steps(ask(carried, FIRST).result(0))[-1] == (StartVm, FIRST.id)


@pytest.mark.slow
def test_a_checkpoint_of_a_vm_that_was_left_off_does_not_start_it(carried):
    leave_first_off(carried)
    proposal = carried.prepare(TakeSnapshot(FIRST.id, "Before"), selected_vms=[FIRST.id])
    assert list_steps(proposal) == [(TakeSnapshot, FIRST.id)]


# The end


@pytest.mark.slow
def test_a_sequence_ends_when_its_last_vm_is_up(carried):
    change_until_first_has_power(carried)
    carried.read(seconds=30)
    assert FIRST.name in carried.gate.sequences[0].awaited and unended_steps(carried.gate.steps)
    carried.read(seconds=20)
    assert not carried.gate.sequences and not unended_steps(carried.gate.steps)
    assert not carried.gate.steps[-1].has_open_failure


@pytest.mark.slow
@pytest.mark.parametrize("circumstance", ["none", "stop after this VM", "hvgui is restarted"])
def test_a_last_vm_without_its_heartbeat_is_a_failure_until_it_is_up(carried, tmp_path, circumstance):
    change_until_first_has_power(carried, *[SECOND] * (circumstance == "stop after this VM"))
    carried.simulated.heartbeats[FIRST_ID] = GuestHeartbeat.NO_CONTACT
    carried.gate.stop_after_vm(carried.gate.steps[0].sent.id)
    if circumstance == "hvgui is restarted":
        carried.session.close()
        carried.simulated.advance(5)
        carried = follow(tmp_path, carried.simulated)
    try:
        carried.read(2, seconds=420)
        assert unended_steps(carried.gate.steps)
        carried.read(3, seconds=60)
        last = carried.gate.steps[-1]
        assert last.has_open_failure and "heartbeat" in last.why_failed and not unended_steps(carried.gate.steps)
        carried.simulated.heartbeats.clear()
        carried.read()
        # The other VM still lacks its change.
        assert carried.gate.steps[-1].has_open_failure is (circumstance == "stop after this VM")
    finally:
        carried.session.close()


@pytest.mark.slow
def test_turning_the_last_vm_off_with_hvgui_during_its_boot_is_no_failure(carried):
    change_until_first_has_power(carried)
    carried.send(carried.prepare(TurnOffVm(FIRST.id)))
    carried.finish()
    assert carried.cluster.vms[FIRST.id].state is VmState.OFF
    assert not any(step.has_open_failure for step in carried.gate.steps)
