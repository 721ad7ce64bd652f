"""Steps on a simulation behind readings: each kind from its proposal to its reading, and what keeps one unsent."""

import contextlib
from concurrent.futures import Future

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.nodes import DrainState
from hvgui.cluster.records.tasks import TaskKind, TaskState
from hvgui.cluster.records.vms import Priority, VmState
from hvgui.cluster.results.incident_text import incident_sentence
from hvgui.cluster.results.rating import Rating
from hvgui.exchange.recording.live_readings import JobReading
from hvgui.exchange.recording.recording import Recording
from hvgui.exchange.recording.step_records import RealStepState, StepCause
from hvgui.lab.incidents.from_readings.account import account_of_recording
from hvgui.lab.messages.errors import LabError
from hvgui.real_cluster.following.past_reader import PastReader
from hvgui.real_cluster.following.session import FollowedSession
from hvgui.real_cluster.practice.practice import SimulatedCluster
from hvgui.real_cluster.steps.gate import ChangeGate
from hvgui.real_cluster.steps.outcome.step_list import carried_steps, step_rows
from hvgui.real_cluster.steps.step_process import ScriptEnd, ScriptResult
from hvgui.requests.migration.live_migration import CancelMigration, LiveMigrate
from hvgui.requests.nodes.failures import CrashNode
from hvgui.requests.nodes.pause_and_drain import DrainNode, PauseNode, ResumeNode, drained_vms
from hvgui.requests.vms.import_and_clone import ImportVm
from hvgui.requests.vms.lifecycle import ShutDownVm, StartVm, TurnOffVm
from hvgui.requests.vms.settings import SetIntegrationServices
from hvgui.requests.vms.snapshots import TakeSnapshot
from tests.harness.real_cluster.carried_cluster import (
    CHECKPOINT_NAME,
    KINDS,
    VALUES,
    CarriedCluster,
    request_of,
    twin_record,
)
from tests.harness.real_cluster.faulty_steps import is_done
from tests.harness.real_cluster.stepped_source import SteppedSource

RECORD = twin_record()


class Held:
    """A sender whose scripts do nothing, and end when the test says so."""

    def __init__(self):
        self.waiting, self.sent, self.is_closed = {}, [], False

    def send(self, proposal, _record, on_result):
        self.sent.append(proposal.id)
        self.find(proposal.id, on_result)

    def find(self, step_id, on_result):
        self.waiting[step_id] = on_result

    def close(self):
        self.is_closed = True


def _lose_connection(carried):
    carried.simulated.is_connected = False
    carried.read()


@pytest.fixture
def connect(tmp_path):
    with contextlib.ExitStack() as stack:

        def connected(sender=None, simulated=None):
            source = SteppedSource(simulated or SimulatedCluster(RECORD))
            started = CarriedCluster(tmp_path / "cluster.hvrec", source, sender)
            stack.callback(started.session.close)
            assert (started.gate.is_allowed, started.gate.allow(f" {started.session.name.lower()} ")) == (False, True)
            return started

        yield connected


@pytest.fixture
def carried(connect):
    return connect()


def proposed(carried, kind):
    return carried.prepare(carried.ready_for(kind))


@pytest.mark.slow
def test_proposal_counts_the_migrations_that_its_forecast_leaves_out(carried):
    alone = proposed(carried, "live migrate")
    cluster = carried.simulated.world.cluster
    mover = cluster.vms[alone.request.vm]
    other = next(vm for vm in cluster.vms.values() if vm.is_running and vm.owner == mover.owner and vm.id != mover.id)
    carried.simulated.apply(replace(alone.request, vm=other.id))
    carried.read(1, 2)
    beside = carried.prepare(replace(alone.request, queue=True))
    assert (alone.left_out, "1 other migration in progress" in beside.left_out) == ("", True)
    assert beside.checked != alone.checked


@pytest.mark.slow
@pytest.mark.parametrize("kind", KINDS)
def test_a_step_is_done_when_a_reading_shows_it(carried, kind):
    proposal = proposed(carried, kind)
    assert (proposal.afterward is None, carried.applied) == (kind == "cancel migration", [])
    assert carried.send(proposal) == proposal.id
    sent = carried.gate.steps[0].sent
    assert (sent.title, sent.user, sent.commands) == (proposal.step.title, carried.gate.user, proposal.commands)
    assert (sent.forecast_seconds, carried.gate.steps[0].end) == (proposal.step.forecast.seconds, None)
    assert (carried.settle().state, len(carried.applied)) == (RealStepState.DONE, 1)
    assert is_done(kind, carried.simulated.world.cluster)
    assert tuple(carried_steps(carried.session.past.steps()).values()) == carried.gate.steps


def test_nothing_is_sent_unless_it_is_allowed_by_name(carried):
    proposal = proposed(carried, "live migrate")
    assert (carried.gate.allow("another"), carried.gate.is_allowed) == (False, True)
    carried.gate.forbid()
    assert (carried.gate.allow("another"), carried.gate.is_allowed) == (False, False)
    for attempt in (lambda: carried.send(proposal), lambda: carried.prepare(proposal.request)):
        with pytest.raises(LabError, match="aren't allowed"):
            attempt()
    carried.simulated.is_connected = False
    carried.read()
    assert (carried.gate.allow(carried.session.name), carried.applied, carried.gate.steps) == (False, [], ())


def test_permission_to_lose_is_separate_and_ends_with_the_other(carried):
    gate = carried.gate
    assert not gate.may_lose
    for end in (gate.forbid, carried.session.close):
        gate.allow(carried.session.name, may_lose=True)
        assert gate.may_lose
        end()
        assert not gate.may_lose


def test_nothing_is_sent_if_recording_has_stopped_since_the_proposal(carried, monkeypatch):
    proposal = proposed(carried, "start")
    monkeypatch.setattr(FollowedSession, "following", replace(carried.session.board.status, recording=None))
    with pytest.raises(LabError, match="can't be recorded"):
        carried.send(proposal)
    assert (carried.applied, carried.gate.steps) == ([], ())


def test_changes_end_with_the_session(connect):
    carried = connect(sender := Held())
    proposal = proposed(carried, "start")
    waiting = carried.gate.send(proposal)
    carried.session.close()
    answers = (waiting, carried.gate.send(proposal), carried.gate.prepare(proposal.request))
    assert all(answer.cancelled() for answer in answers)
    assert (carried.gate.is_allowed, sender.is_closed, sender.sent) == (False, True, [])


def test_a_gate_has_no_steps_and_allows_nothing_before_the_first_reading(tmp_path):
    session = FollowedSession(SteppedSource(SimulatedCluster(RECORD)), tmp_path / "cluster.hvrec")
    with contextlib.closing(session):
        gate = ChangeGate(session, Held())
        assert (gate.steps, gate.allow("PRACTICE")) == ((), False)


def test_other_requests_stay_runbooks(carried):
    with pytest.raises(LabError, match="runbook"):
        carried.prepare(SetIntegrationServices(0))


@pytest.mark.slow
def test_nothing_is_prepared_in_the_past_or_without_the_answers_to_its_questions(carried, monkeypatch):
    answer = carried.gate.prepare(request_of("import", carried.cluster), dict.fromkeys(VALUES, " "))
    carried.session.work()
    carried.read()
    with pytest.raises(LabError, match=r"missing: .*folder"):
        answer.result(0)
    monkeypatch.setattr(carried.session.window, "is_in_past", True)
    with pytest.raises(LabError, match="the past"):
        proposed(carried, "start")


def test_a_forecast_waits_for_a_reading_from_after_the_question(carried):
    earlier = carried.simulated.light_reading()
    carried.simulated.advance(2)
    answer = carried.gate.prepare(request_of("start", carried.cluster))
    carried.source.deliver(earlier)
    carried.session.work()
    assert not answer.done()
    carried.read(seconds=0)
    assert answer.result(0).forecast.result == "succeeded"


@pytest.mark.parametrize(
    ("meanwhile", "reason"),
    [
        (lambda carried: (carried.simulated.apply(PauseNode(2)), carried.read()), "the state of HV03 has changed"),
        (lambda carried: (carried.simulated.silence("HV02"), carried.read()), "HV02 doesn't answer"),
        (_lose_connection, "PRACTICE doesn't answer"),
        (lambda carried: carried.simulated.advance(20.001), "PRACTICE doesn't answer"),
        (lambda carried: carried.simulated.set_clock(carried.simulated.now_ms - 21_000), "PRACTICE doesn't answer"),
        (lambda carried: carried.read(seconds=120.001), "two minutes"),
        (lambda carried: proposed(carried, "start"), "replaced"),
        (lambda carried: carried.gate.prepare(TurnOffVm(0)), "replaced"),
    ],
)
def test_nothing_is_sent_on_a_forecast_that_no_longer_holds(carried, meanwhile, reason):
    proposal = proposed(carried, "live migrate")
    meanwhile(carried)
    with pytest.raises(LabError, match=reason):
        carried.send(proposal)
    assert (carried.applied, carried.gate.steps) == ([], ())


def test_a_forecast_holds_for_two_minutes_and_a_reading_for_twenty_seconds(carried):
    proposal = proposed(carried, "start")
    carried.read(seconds=100)
    carried.simulated.advance(20)
    assert carried.send(proposal) == proposal.id


@pytest.mark.slow
def test_what_is_taken_back_or_overtaken_isnt_sent(carried):
    answers = [carried.gate.prepare(request_of(kind, carried.cluster)) for kind in ("start", "shut down", "memory")]
    answers[2].cancel()
    carried.session.work()
    carried.read()
    with pytest.raises(LabError, match="replaced"):
        carried.send(answers[1].result(0))
    carried.gate.send(proposed(carried, "start")).cancel()
    carried.session.work()
    assert carried.applied == []


def test_nothing_is_sent_that_isnt_on_the_disk(carried, monkeypatch):
    proposal = proposed(carried, "start")
    monkeypatch.setattr(carried.session.live, "record_step", lambda _: "The disk is full.")
    with pytest.raises(LabError, match=r"can't be recorded\. The disk is full"):
        carried.send(proposal)
    end = carried.gate.steps[0].end
    assert (end.cause, end.error, end.time_ms) == (StepCause.NOT_SENT, "The disk is full.", carried.simulated.now_ms)
    for status in ({"why_not_recording": "The disk is full."}, {"recording": None}):
        monkeypatch.setattr(FollowedSession, "following", replace(carried.session.board.status, **status))
        with pytest.raises(LabError, match=r"while it can't be recorded\.( The disk is full\.)?$"):
            carried.prepare(proposal.request)
    assert carried.applied == []


def test_nothing_is_sent_while_earlier_steps_are_unknown(connect, monkeypatch):
    def damaged(_past):
        raise LabError("It's damaged.")

    monkeypatch.setattr(PastReader, "steps", damaged)
    with pytest.raises(LabError, match="earlier steps"):
        proposed(connect(), "start")


def test_a_proposal_is_sent_once(connect):
    carried = connect(sender := Held())
    proposal = proposed(carried, "memory")
    carried.send(proposal)
    with pytest.raises(LabError, match="has been sent"):
        carried.send(proposal)
    assert sender.sent == [proposal.id]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("first", "second", "waits"),
    [
        ("memory", "shut down", True),
        ("memory", ShutDownVm(0), False),
        ("memory", "drain", False),
        ("memory", "import", False),
        ("start", "drain", True),
        ("drain", "start", True),
        ("drain", DrainNode(0), True),
        ("resume", "resume", True),
        ("resume", DrainNode(0), False),
        ("import", "import", True),
        ("import", "memory", False),
        ("cancel migration", "cancel migration", True),
    ],
)
def test_an_object_takes_one_step_at_a_time(connect, first, second, waits):
    carried = connect(Held())
    carried.send(proposed(carried, first))
    with pytest.raises(LabError, match="isn't settled") if waits else contextlib.nullcontext():
        carried.prepare(request_of(second, carried.cluster) if isinstance(second, str) else second)


@pytest.mark.slow
def test_a_vm_takes_no_step_while_its_import_is_open(connect):
    carried = connect(Held())
    asked = request_of("import", carried.cluster)
    carried.send(carried.prepare(asked))
    carried.simulated.apply(ImportVm(replace(asked.machine, name=asked.machine.name.upper()), then_start=True))
    carried.session.source.read_fully()
    carried.read(seconds=600)
    with pytest.raises(LabError, match="isn't settled"):
        carried.prepare(ShutDownVm(max(carried.cluster.vms)))


def test_a_canceled_migration_says_so(carried):
    carried.send(proposed(carried, "live migrate"))
    carried.read(seconds=1)
    carried.send(carried.prepare(request_of("cancel migration", carried.cluster)))
    carried.settle()
    assert [step.end.cause for step in carried.gate.steps] == [StepCause.CANCELED, StepCause.CONFIRMED]
    heading, *rows = step_rows("PRACTICE", carried.gate.steps, carried.session.follower.clock)
    assert [row[heading.index("State")] for row in rows] == ["canceled", "done"]


def test_a_cancellation_that_loses_the_race_says_so(connect):
    carried = connect(sender := Held())
    step_id = carried.send(proposed(carried, "cancel migration"))
    sender.waiting[step_id](ScriptResult(ScriptEnd.ERROR, "Error 5023."))
    assert carried.settle().result == "It came too late: the move had already ended. Error 5023."


@pytest.mark.slow
def test_a_migration_fails_with_the_reason_of_its_own_job(connect):
    carried = connect(sender := Held())
    proposal = proposed(carried, "live migrate")
    step_id, now_ms = carried.send(proposal), carried.simulated.now_ms
    # Neither a cancellation that wasn't sent nor that of another VM is why it fails.
    for vm, end in ((1, ScriptEnd.REFUSED), (0, ScriptEnd.FINISHED)):
        task = carried.simulated.apply(LiveMigrate(vm, 1)).task
        carried.read(seconds=1)
        (read_task,) = carried.cluster.tasks
        sender.waiting[carried.send(carried.prepare(CancelMigration(read_task)))](ScriptResult(end))
        carried.simulated.apply(CancelMigration(task))
        carried.read()
    own = JobReading("", TaskKind.LIVE_MIGRATION, proposal.goal.vm, "HV01", TaskState.FAILED, now_ms - 5_000)
    others = (replace(own, started_ms=now_ms - 5_001, error="Earlier."), replace(own, vm="", error="Another."), own)
    carried.source.deliver(replace(carried.simulated.light_reading(), jobs=(replace(own, error="No room."), *others)))
    sender.waiting[step_id](ScriptResult(ScriptEnd.ERROR, "See the log.", "Output"))
    carried.settle()
    end = carried.gate.steps[0].end
    assert (end.cause, end.error, end.output) == (StepCause.ERROR, "See the log. No room.", "Output")


@pytest.mark.slow
@pytest.mark.parametrize(("kind", "node", "cause"), [("live migrate", 0, "vm failed"), ("shut down", 1, "confirmed")])
def test_only_the_failure_of_its_own_vm_ends_a_step(carried, kind, node, cause):
    carried.send(proposed(carried, kind))
    carried.read(seconds=1)
    carried.simulated.apply(CrashNode(node))
    assert carried.settle().end.cause is StepCause(cause)


@pytest.mark.slow
def test_a_failover_to_the_target_isnt_a_migration_however_long_the_script_runs(connect):
    carried = connect(sender := Held())
    step_id = carried.send(proposed(carried, "live migrate"))
    carried.simulated.apply(CrashNode(0))
    carried.read(20, 30)
    sender.waiting[step_id](ScriptResult(ScriptEnd.FINISHED))
    assert carried.settle().end.cause is StepCause.VM_FAILED


@pytest.mark.slow
def test_a_step_is_unknown_while_its_node_is_silent(carried):
    carried.send(proposed(carried, "shut down"))
    carried.simulated.silence("HV01")
    carried.read(3, 15)
    assert carried.gate.steps[0].end.cause is StepCause.NO_ANSWER
    carried.simulated.answer_again("HV01")
    assert carried.settle().state is RealStepState.DONE
    assert len(carried.session.past.steps()) == 4


@pytest.mark.slow
@pytest.mark.parametrize(
    ("end", "first", "last", "full_readings"),
    [
        (ScriptEnd.REFUSED, StepCause.NOT_SENT, StepCause.NOT_SENT, 1),
        (ScriptEnd.LOST, StepCause.POWERSHELL_ENDED, StepCause.NO_EFFECT, 2),
        (ScriptEnd.FINISHED, None, StepCause.NO_EFFECT, 2),
    ],
)
def test_a_script_alone_makes_nothing_done(connect, end, first, last, full_readings):
    carried = connect(sender := Held())
    sender.waiting[carried.send(proposed(carried, "checkpoint"))](ScriptResult(end))
    carried.session.work()
    assert (carried.gate.steps[0].end and carried.gate.steps[0].end.cause) is first
    carried.read(10, 30)
    assert (carried.gate.steps[0].end.cause, carried.source.full_readings) == (last, 2 + full_readings)
    assert carried.prepare(TakeSnapshot(1, CHECKPOINT_NAME)).goal.facts[0].part == CHECKPOINT_NAME


@pytest.mark.slow
@pytest.mark.parametrize(
    ("result", "said"),
    [
        (ScriptResult(ScriptEnd.FINISHED), "Its commands have run."),
        (ScriptResult(ScriptEnd.ERROR, "Access\r\nis denied."), "PowerShell reported an error. Access is denied."),
    ],
)
def test_a_step_that_waits_for_the_settings_says_so_and_asks_for_them(connect, result, said):
    carried = connect(sender := Held())
    sender.waiting[carried.send(proposed(carried, "memory"))](result)
    carried.session.work()
    carried.read()
    (step,) = carried.gate.steps
    assert (step.state, carried.source.urgent_requests) == (RealStepState.RUNNING, 2)
    assert step.has_unsettled_error is bool(result.error)
    assert step.result.startswith(f"{said} It waits until the VM's settings")
    with pytest.raises(LabError, match=r"isn't settled yet: .* waits until the VM's settings"):
        proposed(carried, "shut down")


@pytest.mark.slow
def test_a_checkpoint_without_a_name_gets_one_that_a_reading_finds(connect):
    vms = tuple(replace(vm, name="N" * 100) for vm in RECORD.vms)
    carried = connect(simulated=SimulatedCluster(replace(RECORD, vms=vms)))
    assert carried.prepare(TakeSnapshot(1, " ")).goal.facts[0].part == f"{'N' * 60} - 2026-11-02 09:00:00"


@pytest.mark.slow
def test_a_practice_cluster_that_has_started_over_confirms_no_earlier_step(connect):
    carried = connect(Held())
    carried.send(proposed(carried, "start"))
    carried.session.close()
    running = replace(RECORD, vms=tuple(replace(vm, state=VmState.RUNNING) for vm in RECORD.vms))
    simulated = SimulatedCluster(running)
    simulated.set_clock(carried.simulated.now_ms + 60_000)
    step = connect(simulated=simulated).settle()
    assert step.state is RealStepState.FAILED
    assert "started over" in step.result


@pytest.mark.slow
def test_the_next_hvgui_waits_for_a_script_that_is_still_running(connect):
    carried = connect(Held())
    step_id = carried.send(proposed(carried, "drain"))
    carried.session.close()
    again = connect(sender := Held(), carried.simulated)
    again.read(3, 600)
    assert (again.gate.steps[0].end.cause, sender.sent) == (StepCause.HVGUI_ENDED, [])
    with pytest.raises(LabError, match="isn't settled"):
        proposed(again, "drain")
    sender.waiting[step_id](ScriptResult(ScriptEnd.ERROR, "Access\r\nis denied."))
    assert again.settle().result.startswith("Windows reported an error. Access is denied. The node may be paused")
    again.session.close()
    third = connect(sender := Held(), carried.simulated)
    assert (third.gate.steps, sender.waiting) == (again.gate.steps, {})
    assert third.prepare(replace(third.ready_for("resume"), failback=True)).checked.endswith("running nodes answer.")
    assert third.prepare(ResumeNode(2)).checked == "HV03 answers."


@pytest.mark.slow
def test_a_preview_is_made_while_read_only_and_can_never_be_sent(carried):
    carried.gate.forbid()
    answer = carried.gate.preview(request_of("shut down", carried.cluster))
    carried.read(2)
    assert answer.result(0).forecast.result == "succeeded"
    carried.gate.allow(carried.session.name)
    with pytest.raises(LabError, match="Prepare it again"):
        carried.send(answer.result(0))
    assert (carried.applied, carried.gate.steps) == ([], ())


def test_nothing_is_proposed_before_the_nodes_of_a_step_have_been_read(carried, monkeypatch):
    monkeypatch.setattr(carried.session.follower, "read_vm_ms", lambda node: int(node != "HV02"))
    with pytest.raises(LabError, match="HV02 and its VMs haven't been read"):
        proposed(carried, "live migrate")


@pytest.mark.slow
def test_a_finished_step_asks_for_its_vm_alone_wherever_that_is(connect, monkeypatch):
    carried, asked = connect(sender := Held()), []
    proposal = proposed(carried, "memory")
    monkeypatch.setattr(carried.session.live, "read_vm", lambda node, vm, _name: asked.append((node, vm)))
    carried.send(proposal)
    carried.simulated.apply(LiveMigrate(1, 1))
    carried.read(10, 10)
    sender.waiting[proposal.id](ScriptResult(ScriptEnd.FINISHED))
    carried.read(3)
    assert asked == [("HV02", proposal.goal.vm)]


# Several VMs

SEVERAL = tuple(LiveMigrate(vm, 1, queue=True) for vm in (0, 1, 2))


@pytest.mark.slow
def test_several_migrations_are_each_recorded_and_settled_by_themselves(connect):
    carried = connect(sender := Held())
    carried.send(carried.prepare(SEVERAL))
    assert [step.sent.goal.vm for step in carried.gate.steps] == [vm.guid.lower() for vm in RECORD.vms[:3]]
    for step_id, request in zip(sender.sent[1:], SEVERAL[1:], strict=True):
        carried.simulated.apply(request)
        sender.waiting[step_id](ScriptResult(ScriptEnd.FINISHED))
    sender.waiting[sender.sent[0]](ScriptResult(ScriptEnd.ERROR, "No."))
    carried.settle()
    assert [step.state.value for step in carried.gate.steps] == ["failed", "done", "done"]


@pytest.mark.slow
def test_none_of_several_is_sent_if_the_last_has_changed_or_is_busy(connect):
    carried = connect(sender := Held())
    proposal = carried.prepare(SEVERAL)
    carried.simulated.apply(LiveMigrate(2, 0))
    carried.read(10, 10)
    with pytest.raises(LabError, match="the VM's node, state or task has changed"):
        carried.send(proposal)
    step_id = carried.send(carried.prepare(ShutDownVm(2)))
    with pytest.raises(LabError, match="isn't settled"):
        carried.prepare(SEVERAL)
    assert sender.sent == [step_id]


@pytest.mark.slow
def test_none_of_several_is_sent_unless_all_are_on_the_disk(carried, monkeypatch):
    proposal = carried.prepare(SEVERAL)
    monkeypatch.setattr(carried.session.live, "record_step", lambda record: "Full." * (record.id != proposal.id))
    with pytest.raises(LabError, match="can't be recorded"):
        carried.send(proposal)
    assert (carried.applied, {step.end.cause for step in carried.gate.steps}) == ([], {StepCause.NOT_SENT})


# Changes since the forecast


@pytest.mark.slow
@pytest.mark.parametrize("kind", ["live migrate", "checkpoint", "drain"])
def test_a_harmless_change_doesnt_refuse_a_step(carried, kind):
    proposal = proposed(carried, kind)
    carried.simulated.apply(TurnOffVm(0))
    carried.read()
    assert carried.send(proposal) == proposal.id


@pytest.mark.parametrize("meanwhile", ["afterward", "saved", "other migrations", "commands", "forbidden"])
def test_a_second_forecast_sends_nothing_that_is_worse_or_no_longer_allowed(carried, meanwhile):
    proposal = proposed(carried, "live migrate")
    carried.simulated.apply(LiveMigrate(2, 1) if meanwhile == "other migrations" else TurnOffVm(0))
    carried.read(seconds=1)
    fresh = Future()
    carried.session.calculate_on_present = lambda _: fresh
    answer = carried.gate.send(proposal)
    carried.session.work()
    worse = {
        "afterward": replace(proposal, afterward=replace(proposal.afterward, rating=Rating.BAD)),
        "saved": replace(proposal, saved_vms=frozenset({2})),
        "commands": replace(proposal, answers=("$other = 1",)),
    }
    if meanwhile == "forbidden":
        carried.gate.forbid()
    fresh.set_result(worse.get(meanwhile, proposal))
    carried.session.work()
    with pytest.raises(LabError, match=r"since the forecast|aren't allowed|already involved"):
        answer.result(0)
    assert carried.applied == []


# Drains


@pytest.mark.slow
@pytest.mark.parametrize("is_own", [True, False])
def test_a_drain_is_stopped_with_a_warning_if_it_is_somebody_elses(carried, is_own):
    if is_own:
        carried.send(carried.prepare(DrainNode(0)))
    else:
        carried.simulated.apply(DrainNode(0))
    carried.read(seconds=1)
    proposal = carried.prepare(ResumeNode(0))
    assert proposal.step.title == "Stop the drain of HV01"
    assert proposal.commands == "FailoverClusters\\Resume-ClusterNode -Name 'HV01' -Failback NoFailback"
    assert ("you didn't start" in proposal.step.remarks[0]) is not is_own
    carried.send(proposal)
    assert carried.settle().state is RealStepState.DONE
    assert carried.gate.steps[0].is_canceled is is_own


@pytest.mark.slow
@pytest.mark.parametrize("drained_by", ["user", "another", "user and then another"])
def test_resuming_a_drained_node_warns_unless_the_user_has_drained_it(carried, drained_by):
    if drained_by != "another":
        carried.send(carried.prepare(DrainNode(0)))
        assert carried.settle().state is RealStepState.DONE
    if drained_by == "user and then another":
        carried.simulated.apply(ResumeNode(0))
        carried.read(seconds=5)
    if drained_by != "user":
        carried.simulated.apply(DrainNode(0))
        while carried.simulated.world.cluster.nodes[0].drain is DrainState.IN_PROGRESS:
            carried.read(seconds=10)
    carried.read(seconds=5)
    remarks = carried.prepare(ResumeNode(0)).step.remarks
    assert any("didn't see you drain HV01" in remark for remark in remarks) is (drained_by != "user")


@pytest.mark.slow
def test_a_drain_that_was_refused_doesnt_make_somebody_elses_the_users_own(connect):
    carried = connect(sender := Held())
    step_id = carried.send(carried.prepare(DrainNode(0)))
    carried.simulated.apply(DrainNode(0))
    carried.read(seconds=1)
    sender.waiting[step_id](ScriptResult(ScriptEnd.REFUSED))
    assert "you didn't start" in carried.prepare(ResumeNode(0)).step.remarks[0]


@pytest.mark.slow
def test_a_drain_that_ends_before_the_next_reading_is_the_users_own(connect):
    vms = tuple(replace(vm, owner=1) if vm.owner == 0 else vm for vm in RECORD.vms)
    carried = connect(simulated=SimulatedCluster(replace(RECORD, vms=vms)))
    carried.send(carried.prepare(DrainNode(0)))
    carried.read()
    assert carried.gate.steps[0].state is RealStepState.DONE
    assert carried.prepare(ResumeNode(0)).step.remarks == ()


@pytest.mark.slow
@pytest.mark.parametrize(
    ("unread_seconds", "saved", "words"), [(5, {2}, "will be saved"), (600, {0, 2}, "may be saved")]
)
def test_a_failback_names_the_vms_that_it_saves(connect, unread_seconds, saved, words):
    vms = (replace(vm, priority=Priority.LOW if vm.id in (0, 2) else Priority.HIGH) for vm in RECORD.vms)
    carried = connect(simulated=SimulatedCluster(replace(RECORD, vms=tuple(vms))))
    carried.simulated.apply(DrainNode(2))
    carried.read(10, 30)
    carried.read(seconds=unread_seconds)
    proposal = carried.prepare(ResumeNode(2, failback=True))
    foreign_drain, saving = proposal.step.remarks[:2]
    assert "didn't see you drain" in foreign_drain
    assert (proposal.saved_vms, words in saving) == (saved, True)
    assert carried.prepare(ResumeNode(2)).step.remarks == (foreign_drain,)


@pytest.mark.slow
@pytest.mark.parametrize("has_seen_drain", [True, False])
def test_a_failback_knows_the_vms_that_it_saw_leave(connect, has_seen_drain):
    carried = connect()
    own = {vm.id for vm in carried.cluster.vms.values() if vm.owner == 2 and vm.highly_available}
    carried.simulated.apply(DrainNode(2))
    if has_seen_drain:
        carried.read(10, 30)
    else:
        carried.read(seconds=300)
    assert own
    assert set(drained_vms(carried.cluster, 2)) == (own if has_seen_drain else set())
    proposal = carried.prepare(ResumeNode(2, failback=True))
    assert ("which will move back" if has_seen_drain else "Only the cluster knows") in proposal.outlook.text
    carried.send(proposal)
    assert carried.settle().state is RealStepState.DONE
    assert carried.cluster.nodes[2].drained_vms == ()


@pytest.mark.parametrize("is_own", [True, False])
def test_a_shutdown_is_named_as_hvguis_own_only_if_it_was(connect, is_own):
    carried = connect()
    if is_own:
        carried.send(proposed(carried, "shut down"))
    else:
        carried.simulated.apply(carried.ready_for("shut down"))
    carried.read(12, 10)
    followed = carried.session.following.what_happened
    with Recording.open(carried.session.path) as recording:
        recorded = account_of_recording(recording, zero_ms=0, cluster=carried.cluster)
    for happened in (followed, recorded):
        (stop,) = (incident_sentence(incident, str) for incident in happened.incidents if incident.has_vm_stops)
        assert stop.endswith(f"hvgui carried that out for {carried.gate.user}.") is is_own
        assert ("It isn't known who" in stop) is not is_own


# Answers, and steps without an end


@pytest.mark.slow
def test_a_hung_step_becomes_unknown_and_frees_its_vm_once_it_cant_begin_anymore(connect):
    carried = connect(sender := Held())
    step_id = carried.send(proposed(carried, "shut down"))
    carried.gate.stop_waiting(step_id)
    with pytest.raises(LabError, match="may still begin"):
        proposed(carried, "shut down")
    carried.read(seconds=121)
    assert "may still be running" in proposed(carried, "shut down").step.remarks[0]
    carried.simulated.apply(TurnOffVm(1))
    sender.waiting[step_id](ScriptResult(ScriptEnd.ERROR, "Timed out."))
    carried.read(3, 30)
    (step,) = carried_steps(carried.session.past.steps()).values()
    assert (step.state, step.is_open, "Timed out." in step.result) == (RealStepState.UNKNOWN, False, True)
    assert (carried.prepare(StartVm(1)).step.remarks, sender.sent) == ((), [step_id])


@pytest.mark.slow
def test_an_answer_that_arrives_while_hvgui_closes_is_kept(connect):
    carried = connect(sender := Held())
    step_id = carried.send(proposed(carried, "checkpoint"))
    sender.waiting[step_id](ScriptResult(ScriptEnd.ERROR, "The VSS writer failed."))
    carried.session.close()
    again = connect(sender := Held(), carried.simulated)
    sender.waiting[step_id](ScriptResult(ScriptEnd.LOST))
    assert again.settle().result.startswith("Windows reported an error. The VSS writer failed.")


@pytest.mark.slow
def test_several_migrations_are_canceled_with_one_confirmation(connect):
    carried = connect(simulated=SimulatedCluster(replace(RECORD, migration=replace(RECORD.migration, simultaneous=2))))
    carried.send(carried.prepare(SEVERAL))
    carried.read(seconds=1)
    cancellations = tuple(CancelMigration(task) for task in carried.cluster.tasks)
    carried.send(carried.prepare(cancellations))
    carried.settle()
    assert sum(step.is_canceled for step in carried.gate.steps) == len(cancellations) > 1
