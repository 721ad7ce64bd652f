"""Sequences on several VMs, the failures that they leave, and Turn off during a shutdown."""

import contextlib

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.guest_report import GuestHeartbeat
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.results.assessment import WHOLE_CLUSTER, Aspect, Statement
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.units import GIB, nanoseconds
from hvgui.engine.new_world import new_world
from hvgui.exchange.recording.step_records import RealStepState, ScriptEnd, StepCause
from hvgui.lab.batch.runbook import replay_as_runbook
from hvgui.lab.file.reading import LoggedRequest
from hvgui.lab.messages.errors import LabError
from hvgui.real_cluster.practice.practice import SimulatedCluster
from hvgui.real_cluster.steps.confirmation import allowed, own_vm
from hvgui.real_cluster.steps.confirmation.trouble_elsewhere import _is_statement_elsewhere
from hvgui.real_cluster.steps.confirmation.unfinished_shutdown import warns_of_shutdown
from hvgui.real_cluster.steps.readings.evidence import GoalInReading
from hvgui.real_cluster.steps.step_process import ScriptResult
from hvgui.requests.checks.read_faults import FAILED_WHEN_READ
from hvgui.requests.core.problems import warning
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.nodes.failures import CrashNode
from hvgui.requests.vms.lifecycle import INTERRUPTS_SHUTDOWN, PauseVm, ResetVm, ShutDownVm, StartVm, TurnOffVm
from hvgui.requests.vms.memory_and_processors import SetProcessors, processors_of
from hvgui.requests.vms.snapshots import RevertVm, TakeSnapshot
from tests.harness.powershell.mock_cluster import PWSH, MockCluster
from tests.harness.powershell.mock_state import state_of
from tests.harness.powershell.program import WHY_NOT
from tests.harness.real_cluster.carried_cluster import CarriedCluster
from tests.harness.real_cluster.scripted_cluster import small_record
from tests.harness.real_cluster.stepped_source import SteppedSource

pytestmark = pytest.mark.slow

RECORD = small_record()
FIRST, SECOND = 0, 3
"""They run on HV01 and HV02."""
ONE_TURN = [ShutDownVm, SetProcessors, StartVm]
DENIED = ScriptResult(ScriptEnd.ERROR, "Access is denied.")


@pytest.fixture
def carried(tmp_path):
    cluster = CarriedCluster(tmp_path / "steps.hvrec", SteppedSource(SimulatedCluster(RECORD)))
    cluster.gate.allow(cluster.session.name, may_lose=True)
    yield cluster
    cluster.session.close()


def name_of(vm):
    return RECORD.vms[vm].name


def change_of(carried, *vms):
    changes = [replace(processors_of(carried.cluster.vms[vm]), vcpus=3) for vm in vms]
    return (*map(ShutDownVm, vms), *changes, *map(StartVm, vms))


def send_change(carried, *vms):
    carried.send(carried.prepare(change_of(carried, *vms)))


def read_until_sent(carried, count):
    for _ in range(50):
        if len(carried.applied) >= count:
            return
        carried.read(seconds=20)
    pytest.fail(carried.gate.steps[-1].result)


def list_sent_kinds(carried):
    return [type(request) for request in carried.applied]


def count_failures(carried):
    return sum(step.has_open_failure for step in carried.gate.steps)


def hide_heartbeats(carried, monkeypatch):
    read = carried.simulated.light_reading

    def read_without_heartbeats():
        reading = read()
        return replace(reading, vms=tuple(replace(vm, heartbeat=GuestHeartbeat.NO_CONTACT) for vm in reading.vms))

    monkeypatch.setattr(carried.simulated, "light_reading", read_without_heartbeats)


@contextlib.contextmanager
def holding_scripts(carried):
    """Let the steps that are sent meanwhile do nothing. Gives the callbacks for their results."""
    callbacks = []
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(carried.gate._sender, "send", lambda _step, _record, on_result: callbacks.append(on_result))
        yield callbacks


# One VM at a time


@pytest.mark.parametrize(("silent_minutes", "turns"), [(13, 2), (16, 1)])
def test_next_vm_waits_up_to_15_minutes_for_the_heartbeat(carried, monkeypatch, silent_minutes, turns):
    send_change(carried, FIRST, SECOND)
    hide_heartbeats(carried, monkeypatch)
    carried.read(silent_minutes, seconds=60)
    assert list_sent_kinds(carried) == ONE_TURN
    monkeypatch.undo()
    last = carried.finish()
    assert list_sent_kinds(carried) == ONE_TURN * turns
    assert (last.has_open_failure, last.offers_start) == (turns == 1, False)
    assert ("heartbeat" in last.why_failed) is (turns == 1)


def test_a_vm_without_a_heartbeat_gets_its_assumed_boot_as_the_confirmation_says(carried, monkeypatch):
    hide_heartbeats(carried, monkeypatch)
    carried.read()
    proposal = carried.prepare(change_of(carried, FIRST, SECOND))
    (remark,) = (remark for remark in proposal.step.remarks if "heartbeat" in remark)
    assert name_of(FIRST) in remark and name_of(SECOND) not in remark
    carried.send(proposal)
    carried.finish(seconds=15)
    start, next_stop = carried.gate.steps[2:4]
    assert next_stop.sent.time_ms - start.sent.time_ms >= 1000 * RECORD.profile.timings.boot_seconds
    assert list_sent_kinds(carried) == ONE_TURN * 2


@pytest.mark.parametrize("sent_count", [1, 2, 3])
def test_stop_after_this_vm_brings_it_back_and_is_no_failure(carried, sent_count):
    send_change(carried, FIRST, SECOND)
    read_until_sent(carried, sent_count)
    carried.gate.stop_after_vm(carried.gate.steps[0].sent.id)
    last = carried.finish()
    assert list_sent_kinds(carried) == ONE_TURN
    assert (last.sequence_break.is_wanted, count_failures(carried), carried.gate.sequences) == (True, 0, ())


def test_the_vm_in_which_hvgui_runs_is_not_shut_down_for_a_change(carried, monkeypatch):
    monkeypatch.setattr(own_vm, "read_own_vm_id", RECORD.vms[SECOND].guid.lower)
    with pytest.raises(LabError, match="hvgui runs in"):
        carried.prepare(change_of(carried, FIRST, SECOND))
    assert not allowed.why_not_together(change_of(carried, FIRST), carried.cluster)
    assert not allowed.why_not_together((ShutDownVm(SECOND),), carried.cluster)


# Silence of the VM's own node


@pytest.mark.parametrize(
    ("sent_count", "seconds", "final_count"), [(1, 60, 3), (2, 20, 3), (1, 800, 3), (1, 1000, 1), (2, 1000, 2)]
)
def test_a_silent_node_is_awaited_for_15_minutes(carried, sent_count, seconds, final_count):
    send_change(carried, FIRST)
    read_until_sent(carried, sent_count)
    carried.simulated.silence("HV01")
    carried.source.read_fully()
    carried.read(4, seconds=seconds / 4)
    assert len(carried.applied) == sent_count
    carried.simulated.answer_again("HV01")
    last = carried.finish()
    assert list_sent_kinds(carried) == ONE_TURN[:final_count]
    assert last.has_open_failure is last.offers_start is (final_count < 3)


def test_a_node_that_falls_silent_during_the_check_of_a_step_is_awaited(carried):
    send_change(carried, FIRST)
    calculate = carried.session.calculate_on_present

    def calculate_slowly(work):
        carried.session.calculate_on_present = calculate
        carried.simulated.silence("HV01")
        carried.source.read()
        return calculate(work)

    carried.session.calculate_on_present = calculate_slowly
    carried.read(5, seconds=30)
    assert "HV01" in carried.gate.sequences[0].awaited
    carried.simulated.answer_again("HV01")
    carried.finish()
    assert list_sent_kinds(carried) == ONE_TURN


# The second try


def leave_off(carried, vm, sent_count=1):
    send_change(carried, vm)
    read_until_sent(carried, sent_count)
    carried.gate.forbid()
    left = carried.finish()
    carried.gate.allow(carried.session.name)
    return left


def list_steps(proposal):
    return [(type(part.request), part.request.vm) for part in proposal.every_step]


def is_warned_of(vm, proposal):
    return any(remark.startswith(name_of(vm)) for remark in proposal.step.remarks)


@pytest.mark.parametrize("sent_count", [1, 2])
def test_a_vm_that_was_left_off_is_back_before_the_next_one_stops(carried, monkeypatch, sent_count):
    leave_off(carried, SECOND, sent_count)
    change = replace(processors_of(carried.cluster.vms[SECOND]), vcpus=3)
    proposal = carried.prepare((*change_of(carried, FIRST), change))
    remaining = ONE_TURN[sent_count:]
    assert list_steps(proposal) == [(kind, SECOND) for kind in remaining] + [(kind, FIRST) for kind in ONE_TURN]
    assert not is_warned_of(SECOND, proposal)
    carried.send(proposal)
    hide_heartbeats(carried, monkeypatch)
    carried.read(5, seconds=60)
    assert list_sent_kinds(carried) == ONE_TURN
    monkeypatch.undo()
    carried.finish()
    assert (list_sent_kinds(carried), count_failures(carried)) == (ONE_TURN * 2, 0)


@pytest.mark.parametrize(
    ("is_selected", "circumstance", "is_started", "is_named"),
    [
        (True, "none", True, False),
        (False, "none", False, True),
        (True, "damage", False, True),
        (True, "dismissed", False, True),
        (False, "dismissed", False, False),
    ],
)
def test_a_vm_that_stays_off_is_named(carried, monkeypatch, is_selected, circumstance, is_started, is_named):
    def warn(_request, _cluster, vm):
        return (warning(FAILED_WHEN_READ, "It has failed.", subject="VM00"),) if vm.id == SECOND else ()

    left = leave_off(carried, SECOND)
    if circumstance == "dismissed":
        carried.gate.dismiss_failure(left.sent.id)
    elif circumstance == "damage":
        monkeypatch.setattr(StartVm, "further_problems", warn)
    proposal = carried.prepare(change_of(carried, FIRST), selected_vms=[SECOND] if is_selected else [])
    assert (list_steps(proposal)[0] == (StartVm, SECOND), is_warned_of(SECOND, proposal)) == (is_started, is_named)


@pytest.mark.parametrize("end", ["heartbeat", "go on", "15 minutes"])
def test_after_start_in_the_band_the_next_confirmation_waits_for_the_heartbeat(carried, monkeypatch, end):
    leave_off(carried, SECOND)
    hide_heartbeats(carried, monkeypatch)
    carried.send(carried.prepare(StartVm(SECOND)))
    answer = carried.gate.prepare(change_of(carried, FIRST), selected_vms=[SECOND])
    carried.session.work()
    carried.read(3, seconds=60)
    assert name_of(SECOND) in carried.gate.describe_wait(answer)
    if end == "heartbeat":
        monkeypatch.undo()
    elif end == "go on":
        carried.gate.go_on(answer)
    carried.read(seconds=900 if end == "15 minutes" else 5)
    assert is_warned_of(SECOND, answer.result(0)) is (end != "heartbeat")


def test_a_guest_that_may_still_shut_down_comes_first_or_is_named(carried):
    with holding_scripts(carried):
        send_change(carried, SECOND)
    carried.gate.stop_waiting(carried.gate.steps[0].sent.id)
    carried.read(3, seconds=60)
    assert is_warned_of(SECOND, carried.prepare(change_of(carried, FIRST)))
    assert list_steps(carried.prepare(change_of(carried, FIRST, SECOND)))[0] == (ShutDownVm, SECOND)


def test_a_vm_that_turns_out_to_have_its_change_is_not_shut_down_again(carried):
    requests = change_of(carried, FIRST, SECOND)
    send_change(carried, FIRST)
    carried.finish()
    assert list_steps(carried.prepare(requests)) == [(kind, SECOND) for kind in ONE_TURN]


def test_a_confirmation_names_the_vms_of_another_sequence(carried):
    send_change(carried, SECOND)
    assert any(name_of(SECOND) in remark for remark in carried.prepare(change_of(carried, FIRST)).step.remarks)


# Trouble elsewhere


@pytest.mark.parametrize("trouble", ["silence", "crash", "crash and failover", "silence during the forecast"])
def test_trouble_on_another_node_lets_the_stopped_vm_finish_and_stops_no_other(carried, trouble):
    send_change(carried, FIRST, SECOND)
    calculate = carried.session.calculate_on_present

    def calculate_slowly(work):
        carried.session.calculate_on_present = calculate
        carried.simulated.silence("HV03")
        carried.source.read()
        return calculate(work)

    if trouble == "silence":
        carried.simulated.silence("HV03")
    elif trouble == "silence during the forecast":
        carried.session.calculate_on_present = calculate_slowly
    else:
        carried.simulated.apply(CrashNode(2))
    last = carried.finish(seconds=70 if trouble == "crash and failover" else 20)
    assert list_sent_kinds(carried) == ONE_TURN, last.result
    assert last.has_open_failure
    assert "HV03" in last.sequence_break.reason


@pytest.mark.parametrize(("is_failover", "sent_count"), [(True, 3), (False, 2)])
def test_a_crowded_node_only_starts_the_vm_if_another_node_is_the_cause(tmp_path, is_failover, sent_count):
    tight = replace(RECORD, nodes=tuple(replace(node, memory_bytes=60 * GIB) for node in RECORD.nodes))
    carried = CarriedCluster(tmp_path / "tight.hvrec", SteppedSource(SimulatedCluster(tight)))
    with contextlib.closing(carried.session):
        carried.gate.allow(carried.session.name)
        send_change(carried, FIRST)
        moves = [LiveMigrate(vm.id, 0, queue=True) for vm in tight.vms if vm.owner == 2 and vm.is_running]
        for request in [CrashNode(2)] if is_failover else moves:
            assert carried.simulated.apply(request).accepted
        carried.finish(seconds=80)
    assert list_sent_kinds(carried) == ONE_TURN[:sent_count]


@pytest.mark.parametrize(("warned_vm", "sent_count"), [(FIRST, 2), (SECOND, 3)])
def test_a_new_warning_about_a_start_holds_back_that_vm(carried, monkeypatch, warned_vm, sent_count):
    def warn(_request, _cluster, vm):
        return (warning("new", "Its disk is damaged.", subject="VM00"),) if vm.id == warned_vm else ()

    send_change(carried, FIRST, SECOND)
    monkeypatch.setattr(StartVm, "further_problems", warn)
    last = carried.finish()
    assert list_sent_kinds(carried) == ONE_TURN[:sent_count]
    assert last.sequence_break.reason == "There is a new warning. Its disk is damaged."


def test_an_accepted_fault_does_not_cover_one_of_another_kind(carried, monkeypatch):
    fault = warning("restart-pending", "Something is wrong.", subject="VM00")
    faults = [fault]
    monkeypatch.setattr(StartVm, "further_problems", lambda *_: tuple(faults))
    send_change(carried, FIRST)
    faults.append(replace(fault, code="merge-failed"))
    carried.finish()
    assert list_sent_kinds(carried) == ONE_TURN[:2]


@pytest.mark.parametrize(
    ("aspect", "subject", "is_kept"),
    [
        (Aspect.N_MINUS_1, {"node": 0}, False),
        (Aspect.MEMORY, {"node": 2}, False),
        (Aspect.MEMORY, {"node": 0}, True),
        (Aspect.SPACE, {"volume": 1}, False),
        (Aspect.SPACE, {"volume": 0}, True),
        (Aspect.RULES, {"node": 2, "vms": (FIRST, SECOND)}, True),
        (Aspect.POOL_SPACE, {}, True),
    ],
)
def test_only_trouble_that_is_surely_elsewhere_is_passed_over(aspect, subject, is_kept):
    statement = Statement(aspect, Rating.WARNING, "", "", forecast="", subject=WHOLE_CLUSTER, **subject)
    assert _is_statement_elsewhere(statement, RECORD.vms[FIRST], Cluster(RECORD)) is not is_kept


@pytest.mark.parametrize(("volume", "is_elsewhere"), [(0, False), (1, False), (2, True)])
def test_trouble_on_any_of_its_volumes_concerns_a_vm(volume, is_elsewhere):
    vm = RECORD.vms[FIRST]
    disks = tuple(replace(vm.disks[0], volume=own_volume) for own_volume in (0, 1))
    statement = Statement(Aspect.SPACE, Rating.WARNING, "", "", forecast="", subject=WHOLE_CLUSTER, volume=volume)
    assert _is_statement_elsewhere(statement, replace(vm, disks=disks), Cluster(RECORD)) is is_elsewhere


# Failures


@pytest.mark.parametrize("end", ["open", "dismissed", "started"])
def test_a_vm_that_was_left_off_is_remembered_until_it_has_run_or_is_dismissed(carried, tmp_path, end):
    send_change(carried, FIRST)
    carried.gate.forbid()
    left = carried.finish()
    carried.gate.allow(carried.session.name)
    carried.send(carried.prepare(replace(processors_of(carried.cluster.vms[FIRST]), vcpus=3)))
    carried.finish()
    assert count_failures(carried) == 1
    if end == "dismissed":
        carried.gate.dismiss_failure(left.sent.id)
    elif end == "started":
        carried.simulated.apply(StartVm(FIRST))
        carried.read(seconds=60)
        carried.simulated.apply(TurnOffVm(FIRST))
    carried.read()
    carried.session.close()
    carried.simulated.advance(5)
    reopened = CarriedCluster(tmp_path / "steps.hvrec", SteppedSource(carried.simulated))
    reopened.session.close()
    assert count_failures(reopened) == (end == "open")


def test_a_guest_that_stops_after_its_shutdown_has_failed_is_still_offered_a_start(carried):
    with holding_scripts(carried) as callbacks:
        send_change(carried, FIRST)
    callbacks[0](DENIED)
    assert carried.finish().sequence_break.vm_state is VmState.RUNNING
    carried.simulated.apply(ShutDownVm(FIRST))
    carried.read(2, seconds=30)
    assert (count_failures(carried), carried.gate.steps[-1].offers_start) == (1, True)


def test_a_failed_step_stays_open_until_its_own_goal_is_reached(carried):
    with holding_scripts(carried) as callbacks:
        carried.send(carried.prepare(PauseVm(FIRST)))
    callbacks[0](DENIED)
    failed = carried.finish()
    carried.send(carried.prepare(PauseVm(SECOND)))
    carried.finish()
    assert (count_failures(carried), failed.offers_start) == (1, False)
    of_old_recording = replace(failed, sent=replace(failed.sent, keeps_failure=False))
    assert not of_old_recording.has_open_failure
    carried.simulated.apply(PauseVm(FIRST))
    carried.read()
    assert count_failures(carried) == 0


@pytest.mark.parametrize(("end", "offers_start"), [(ScriptEnd.ERROR, True), (ScriptEnd.REFUSED, False)])
def test_a_failed_revert_offers_start_if_it_may_have_stopped_the_vm(carried, end, offers_start):
    carried.simulated.apply(TakeSnapshot(FIRST, "Base"))
    carried.read(2, seconds=60)
    with holding_scripts(carried) as callbacks:
        carried.send(carried.prepare(RevertVm(FIRST)))
    callbacks[0](ScriptResult(end))
    assert carried.finish().offers_start is offers_start


@pytest.mark.parametrize(("minutes", "cause"), [(4, StepCause.CONFIRMED), (14, StepCause.SETTINGS_UNREAD)])
def test_settings_that_are_missing_are_read_again_but_not_forever(carried, monkeypatch, minutes, cause):
    carried.send(carried.prepare(TakeSnapshot(FIRST, "New")))
    monkeypatch.setattr(GoalInReading, "lacks", lambda *_: True)
    carried.read(minutes // 2, seconds=120)
    monkeypatch.undo()
    assert carried.finish().end.cause is cause


# Turn off during a shutdown


@pytest.mark.parametrize("shown_state", [VmState.STOPPING, VmState.RUNNING])
def test_turn_off_is_offered_after_stop_waiting_and_warns_of_updates(carried, shown_state):
    with holding_scripts(carried) if shown_state is VmState.RUNNING else contextlib.nullcontext():
        send_change(carried, FIRST, SECOND)
    carried.read(seconds=1)
    assert carried.cluster.vms[FIRST].state is shown_state
    with pytest.raises(LabError, match="Stop waiting"):
        carried.prepare(TurnOffVm(FIRST))
    carried.gate.stop_waiting(carried.gate.steps[0].sent.id)
    with pytest.raises(LabError):
        carried.prepare(ResetVm(FIRST))
    carried.gate.allow(carried.session.name)
    with pytest.raises(LabError, match="its check box"):
        carried.prepare(TurnOffVm(FIRST))
    carried.gate.allow(carried.session.name, may_lose=True)
    proposal = carried.prepare(TurnOffVm(FIRST))
    assert INTERRUPTS_SHUTDOWN in [problem.code for problem in proposal.forecast.problems]
    carried.send(proposal)
    carried.finish()
    shutdown, turn_off = carried.gate.steps
    assert (turn_off.state, shutdown.has_open_failure, shutdown.offers_start) == (RealStepState.DONE, True, True)


def test_turn_off_still_warns_of_updates_after_a_shutdown_has_failed(carried):
    with holding_scripts(carried) as callbacks:
        carried.send(carried.prepare(ShutDownVm(FIRST)))
    callbacks[0](DENIED)
    assert carried.finish().state is RealStepState.FAILED
    assert warns_of_shutdown(carried.prepare(TurnOffVm(FIRST)))
    carried.read(seconds=4_000)
    assert not warns_of_shutdown(carried.prepare(TurnOffVm(FIRST)))


def fail_shutdown_of_slow_guest(carried, monkeypatch):
    """The guest shows as stopping until the patch is undone."""
    read = carried.simulated.light_reading

    def read_as_stopping():
        reading = read()
        slow = RECORD.vms[FIRST].guid.lower()
        vms = (replace(vm, state=VmState.STOPPING) if vm.id == slow else vm for vm in reading.vms)
        return replace(reading, vms=tuple(vms))

    with holding_scripts(carried) as callbacks:
        send_change(carried, FIRST)
    monkeypatch.setattr(carried.simulated, "light_reading", read_as_stopping)
    callbacks[0](DENIED)
    carried.read(seconds=60)


@pytest.mark.parametrize("is_guest_quicker", [False, True])
def test_a_refused_turn_off_fails_within_a_minute_and_cancels_nothing(carried, monkeypatch, is_guest_quicker):
    def finish_shutdown():
        monkeypatch.undo()
        carried.simulated.apply(ShutDownVm(FIRST))
        carried.read(3, seconds=30)

    fail_shutdown_of_slow_guest(carried, monkeypatch)
    with holding_scripts(carried) as callbacks:
        carried.send(carried.prepare(TurnOffVm(FIRST)))
    if is_guest_quicker:
        finish_shutdown()
    callbacks[0](DENIED)
    carried.read(3, seconds=15)
    assert carried.gate.steps[1].state is RealStepState.FAILED
    if not is_guest_quicker:
        finish_shutdown()
    carried.finish()
    assert list_sent_kinds(carried) == ONE_TURN[1:]


def test_a_turn_off_that_works_ends_the_failed_shutdown_and_its_sequence(carried, monkeypatch):
    fail_shutdown_of_slow_guest(carried, monkeypatch)
    proposal = carried.prepare(TurnOffVm(FIRST))
    assert any("won't be sent" in remark for remark in proposal.step.remarks)
    carried.send(proposal)
    monkeypatch.undo()
    carried.finish()
    shutdown, turn_off = carried.gate.steps
    assert (shutdown.end.cause, shutdown.offers_start) == (StepCause.CANCELED, True)
    assert turn_off.state is RealStepState.DONE


def test_a_runbook_waits_for_the_shutdown_that_its_lab_has_cut_short():
    requests = (ShutDownVm(FIRST), TurnOffVm(FIRST), StartVm(FIRST))
    logged = [LoggedRequest(second, nanoseconds(second), request) for second, request in enumerate(requests, start=1)]
    runbook = replay_as_runbook(new_world(RECORD), logged, nanoseconds(100))
    assert [step.run[-1].split()[-1] for step in runbook.steps] == ["Stop-VM", "Start-VM"]
    assert len(runbook.left_out) == 1


@pytest.mark.skipif(not PWSH, reason=WHY_NOT)
def test_script_only_turns_off_a_guest_that_has_not_stopped_yet(carried, tmp_path):
    state = state_of(carried.simulated.world.cluster)
    carried.simulated.apply(ShutDownVm(FIRST))
    carried.read(seconds=1)
    script = carried.prepare(TurnOffVm(FIRST)).script
    with contextlib.closing(MockCluster(tmp_path)) as mocks:
        for vm_state, commands in (("Running", ["Stop-VM"]), ("Paused", []), ("Saved", [])):
            state["vms"][FIRST]["state"] = vm_state
            mocks.begin(state, script, RECORD.profile.name)
            assert mocks.run(as_file=True, SendBy=2**60).commands == commands
