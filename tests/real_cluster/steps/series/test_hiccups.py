"""After a missed poll or a move, a sequence finishes the VM that it has shut down, and stops no other one."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.values.units import GIB
from hvgui.exchange.recording.step_records import RealStepState, ScriptEnd, StepCause
from hvgui.real_cluster.following import session_thread
from hvgui.real_cluster.steps import gate
from hvgui.real_cluster.steps.outcome.step_list import steps_of_recording
from hvgui.real_cluster.steps.readings.foreign_changes import CHANGE_BY_THEMSELVES
from hvgui.real_cluster.steps.step_process import ScriptResult
from hvgui.requests.core.problems import warning
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import MoveVm
from hvgui.requests.network.adapters import SetAdapter
from hvgui.requests.nodes.failures import CrashNode
from hvgui.requests.nodes.pause_and_drain import DrainNode
from hvgui.requests.storage.expand_disk import ExpandDisk
from hvgui.requests.vms.create_and_delete import DeleteVm
from hvgui.requests.vms.lifecycle import ShutDownVm, StartVm, TurnOffVm
from hvgui.requests.vms.memory_and_processors import SetMemory, SetProcessors, processors_of
from hvgui.requests.vms.restart_steps import Restart
from hvgui.requests.vms.settings import RenameVm, SetNotes
from hvgui.requests.vms.snapshots import RevertVm, TakeSnapshot
from tests.harness.real_cluster.carried_cluster import CarriedCluster
from tests.harness.real_cluster.colleague_changes import colleague_changes
from tests.harness.real_cluster.powered_cluster import PoweredCluster
from tests.harness.real_cluster.scripted_cluster import small_record
from tests.harness.real_cluster.stepped_source import SteppedSource

pytestmark = pytest.mark.slow

RECORD = small_record()
FIRST, SECOND = RECORD.vms[0], RECORD.vms[3]
"""They run on HV01 and HV02."""
ONE_TURN = [ShutDownVm, SetProcessors, StartVm]


@pytest.fixture
def carried(tmp_path):
    cluster = CarriedCluster(tmp_path / "steps.hvrec", SteppedSource(PoweredCluster(RECORD)))
    cluster.gate.allow(cluster.session.name)
    yield cluster
    cluster.session.close()


def change_until_sent(carried, count, *vms):
    requests = []
    for vm in vms or (FIRST, SECOND):
        requests += Restart(vm.id, [replace(processors_of(carried.cluster.vms[vm.id]), vcpus=3)]).steps
    carried.send(carried.prepare(tuple(requests)))
    while len(carried.applied) < count:
        carried.read(seconds=10)


def miss_polls(carried, seconds, *meanwhile):
    """The VM is off when the requests of a colleague are made."""
    carried.simulated.is_connected = False
    carried.read(seconds=seconds / 2)
    for request in meanwhile:
        assert carried.simulated.apply(request).accepted
    carried.read(seconds=seconds / 2)
    carried.simulated.reconnect()


def list_sent_kinds(carried):
    return [type(request) for request in carried.applied]


def real_first(carried):
    return carried.simulated.world.cluster.vms[FIRST.id]


@pytest.mark.parametrize("seconds", [10, 840])
@pytest.mark.parametrize("sent_count", [1, 2, 3])
def test_missed_poll_lets_the_vm_finish_and_stops_no_other(carried, sent_count, seconds):
    change_until_sent(carried, sent_count)
    miss_polls(carried, seconds)
    assert carried.gate.sequences[0].stops_after_vm
    last = carried.finish()
    assert list_sent_kinds(carried) == ONE_TURN
    assert (real_first(carried).is_running, real_first(carried).vcpus) == (True, 3)
    assert last.has_open_failure and not last.offers_start and "connection was lost" in last.why_failed


def test_missed_poll_is_no_failure_if_no_other_vm_follows(carried):
    change_until_sent(carried, 1, FIRST)
    miss_polls(carried, 60)
    assert not carried.finish().has_open_failure and list_sent_kinds(carried) == ONE_TURN


@pytest.mark.parametrize("has_polls", [True, False])
def test_vm_is_left_off_with_a_message_if_the_cluster_is_silent_for_over_15_minutes(carried, has_polls):
    change_until_sent(carried, 1)
    if has_polls:
        miss_polls(carried, 920)
    else:
        carried.simulated.advance(920)
    last = carried.finish()
    assert list_sent_kinds(carried) == ONE_TURN[:1]
    assert last.offers_start and "no answer from PRACTICE for 15 minutes" in last.why_failed


@pytest.mark.parametrize("hiccup", ["missed poll", "late poll", "move"])
def test_hiccup_during_the_check_of_a_step_only_puts_it_off(carried, hiccup):
    change_until_sent(carried, 1, FIRST)
    calculate = carried.session.calculate_on_present

    def calculate_slowly(work):
        carried.session.calculate_on_present = calculate
        if hiccup == "missed poll":
            carried.simulated.is_connected = False
            carried.source.read()
            carried.simulated.reconnect()
        elif hiccup == "late poll":
            carried.simulated.advance(40)
        else:
            carried.simulated.apply(MoveVm(FIRST.id, 2))
            carried.source.read()
        return calculate(work)

    carried.session.calculate_on_present = calculate_slowly
    last = carried.finish()
    assert list_sent_kinds(carried) == ONE_TURN, last.result


@pytest.mark.parametrize("move", [DrainNode(0), MoveVm(FIRST.id, 2), CrashNode(0)], ids=lambda one: type(one).__name__)
@pytest.mark.parametrize("sent_count", [1, 2])
def test_vm_is_finished_wherever_it_is_now(carried, sent_count, move):
    change_until_sent(carried, sent_count)
    carried.simulated.advance(25)  # It's off now, and no poll has shown that yet.
    assert carried.simulated.apply(move).accepted
    last = carried.finish(seconds=10)
    assert list_sent_kinds(carried) == ONE_TURN, last.result
    assert real_first(carried).is_running and real_first(carried).owner != FIRST.owner
    assert f"{FIRST.name} was moved to HV0" in last.why_failed


def test_next_vm_that_was_moved_is_not_stopped(carried):
    change_until_sent(carried, 1)
    carried.simulated.apply(LiveMigrate(SECOND.id, 2))
    assert f"{SECOND.name} was moved to HV03" in carried.finish().why_failed
    assert list_sent_kinds(carried) == ONE_TURN


FOREIGN_WORK = {
    "started": StartVm(FIRST.id),
    "deleted": DeleteVm(FIRST.id),
    "changed the memory": SetMemory(FIRST.id, replace(FIRST.memory.settings, startup_bytes=6 * GIB)),
    "changed the processors": replace(processors_of(FIRST), vcpus=4),
    "changed the name": RenameVm(FIRST.id, "Retired"),
    "changed the network": SetAdapter(FIRST.id, vlan=7),
    "changed the disks": ExpandDisk(FIRST.id, FIRST.disks[0].slot, 2 * FIRST.disks[0].size_bytes),
    "changed the checkpoints": TakeSnapshot(FIRST.id, "Mine"),
}


@pytest.mark.parametrize("work", FOREIGN_WORK)
@pytest.mark.parametrize("sent_count", [1, 2])
def test_nothing_is_sent_to_a_vm_that_somebody_else_has_worked_on(carried, sent_count, work):
    change_until_sent(carried, sent_count)
    miss_polls(carried, 60, FOREIGN_WORK[work])
    last = carried.finish()
    assert list_sent_kinds(carried) == ONE_TURN[:sent_count]
    assert last.has_broken_sequence
    if last.sequence_break.reason:  # Otherwise the step itself has failed, because no poll shows its result.
        assert f"Somebody else has {work}" in last.why_failed


@pytest.mark.parametrize("end", ["read only", "stop waiting", "new warning"])
def test_nothing_is_sent_after_a_hiccup_if_there_is_another_reason_to_stop(carried, monkeypatch, end):
    change_until_sent(carried, 1)
    miss_polls(carried, 60)
    if end == "read only":
        carried.gate.forbid()
        carried.gate.allow(carried.session.name)
    elif end == "stop waiting":
        carried.gate.stop_waiting(carried.gate.steps[0].sent.id)
    else:
        monkeypatch.setattr(
            SetProcessors, "problems_of", lambda *_: (warning("new", "Its disk is damaged.", subject="VM00"),)
        )
    last = carried.finish()
    assert list_sent_kinds(carried) == ONE_TURN[:1]
    assert last.offers_start and real_first(carried).state is VmState.OFF


# Somebody else's change wins


def assert_left_off(carried, sent_count, why):
    last = carried.finish()
    assert list_sent_kinds(carried) == ONE_TURN[:sent_count]
    assert last.offers_start and last.has_open_failure and why in last.why_failed, last.result


@pytest.mark.parametrize("work", colleague_changes(FIRST))
@pytest.mark.parametrize("sent_count", [1, 2])
def test_start_is_only_offered_after_any_change_of_a_colleague(carried, sent_count, work):
    change_until_sent(carried, sent_count)
    carried.simulated.advance(25)
    miss_polls(carried, 60, *colleague_changes(real_first(carried))[work])
    assert_left_off(carried, sent_count, "Somebody else has changed the")


def test_revert_to_the_present_base_is_a_change_too(carried):
    carried.simulated.apply(TakeSnapshot(FIRST.id, "Base"))
    carried.read(seconds=120)
    change_until_sent(carried, 1)
    miss_polls(carried, 60, RevertVm(FIRST.id))
    assert_left_off(carried, 1, "Somebody else has changed the checkpoints")


@pytest.mark.parametrize("polls_before_logs", [0, 6])
def test_start_is_only_offered_if_a_log_shows_that_the_vm_has_run(carried, polls_before_logs):
    change_until_sent(carried, 1)
    carried.source.deliver(carried.simulated.log_reading())
    miss_polls(carried, 120, StartVm(FIRST.id), TurnOffVm(FIRST.id))
    carried.read(polls_before_logs)
    carried.source.deliver(carried.simulated.log_reading())
    assert_left_off(carried, 1, "Somebody else has started")


def test_only_fields_of_a_vm_are_exempt():
    assert set(VirtualMachine.__struct_fields__) > CHANGE_BY_THEMSELVES


def test_disconnect_during_the_last_check_stops_the_step(carried, monkeypatch):
    change_until_sent(carried, 1)
    check = gate.why_not_as_confirmed

    def disconnect_meanwhile(*arguments):
        # This is all that the window's thread can do while the session's own is busy.
        monkeypatch.setattr(carried.session.thread, "_state", session_thread._State.CLOSED)
        return check(*arguments)

    monkeypatch.setattr(gate, "why_not_as_confirmed", disconnect_meanwhile)
    while not carried.session.thread.is_closed:
        carried.read(seconds=10)
    monkeypatch.undo()
    assert list_sent_kinds(carried) == ONE_TURN[:1]


# A script that refuses has sent nothing


def refuse(carried, monkeypatch, kind, meanwhile):
    """Make the next script of a kind refuse, after something has happened while it was loading."""
    send = carried.gate._sender.send

    def send_or_refuse(proposal, record, on_result):
        if not isinstance(proposal.request, kind):
            return send(proposal, record, on_result)
        monkeypatch.undo()
        meanwhile(carried)
        return on_result(ScriptResult(ScriptEnd.REFUSED, "It isn't there."))

    monkeypatch.setattr(carried.gate._sender, "send", send_or_refuse)


def move(carried, vm=FIRST):
    assert carried.simulated.apply(MoveVm(vm.id, 2)).accepted


def miss_a_poll(carried):
    carried.simulated.is_connected = False
    carried.source.read()
    carried.simulated.reconnect()


@pytest.mark.parametrize("kind", [SetProcessors, StartVm])
@pytest.mark.parametrize("hiccup", [move, miss_a_poll])
def test_step_that_a_hiccup_has_made_refuse_is_tried_again(carried, monkeypatch, kind, hiccup):
    refuse(carried, monkeypatch, kind, hiccup)
    change_until_sent(carried, 1)
    last = carried.finish(seconds=10)
    assert list_sent_kinds(carried) == ONE_TURN, last.result
    assert (real_first(carried).is_running, real_first(carried).vcpus) == (True, 3)
    recorded = steps_of_recording(carried.session.past.steps())
    assert [step.state for step in (*carried.gate.steps, *recorded)] == [RealStepState.DONE] * 6


def test_step_that_refuses_without_a_hiccup_has_failed(carried, monkeypatch):
    refuse(carried, monkeypatch, StartVm, lambda _: None)
    change_until_sent(carried, 1)
    assert_left_off(carried, 2, "It isn't there.")
    assert carried.gate.steps[-1].end.cause is StepCause.NOT_SENT


def test_shutdown_that_refuses_is_not_tried_again(carried, monkeypatch):
    refuse(carried, monkeypatch, ShutDownVm, miss_a_poll)
    change_until_sent(carried, 0)
    assert carried.finish().end.cause is StepCause.NOT_SENT
    assert list_sent_kinds(carried) == []


def test_second_try_also_yields_to_a_colleague(carried, monkeypatch):
    def move_and_write_note(carried):
        carried.simulated.apply(SetNotes(FIRST.id, "Retired"))
        move(carried)

    refuse(carried, monkeypatch, StartVm, move_and_write_note)
    change_until_sent(carried, 1)
    assert_left_off(carried, 2, "Somebody else has changed the notes")
