"""A failed step is explained by what happened meanwhile, by its repeated checks, and then by Windows' codes."""

import contextlib
from types import SimpleNamespace
from unittest import mock

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import BadState, EndangeredJob
from hvgui.cluster.records.vm_settings import DvdImage, MemorySettings
from hvgui.cluster.records.windows_events import EventProvider, LogExcerpt, WindowsEvent, WindowsLog
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.error_causes import ErrorClues
from hvgui.cluster.values.units import GIB
from hvgui.exchange.recording.live_readings import LogReading
from hvgui.exchange.recording.step_records import (
    FailureChecked,
    FoundProblem,
    RealStepKind,
    RecheckState,
    ScriptEnd,
    SentStep,
    StepAnswer,
    StepCause,
    StepEnd,
    StepGoal,
)
from hvgui.real_cluster.following.followed_incidents import FollowedIncidents
from hvgui.real_cluster.steps.outcome.repeated_checks import repeat_checks
from hvgui.real_cluster.steps.outcome.step_list import ExecutedStep, carried_steps
from hvgui.real_cluster.steps.step_process import ScriptResult
from hvgui.requests.core.problems import warning
from hvgui.requests.failover.failover_policy import SetOwners
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.nodes.failures import CrashNode, PowerOnNode
from hvgui.requests.vms.lifecycle import ShutDownVm, StartVm
from hvgui.requests.vms.memory_and_processors import SetMemory
from hvgui.requests.vms.settings import SetDvdDrive
from tests.harness.engine.memory_labs import dynamic_guest, memory_record
from tests.harness.real_cluster.carried_cluster import KINDS, CarriedCluster
from tests.real_cluster.steps.test_gate import Held

CMDLETS = "Microsoft.HyperV.PowerShell.Commands"


def failed_step(kind, error, error_id="", found=()):
    problems = tuple(FoundProblem((code,), f"Found {code}.", f"Mend {code}.") for code in found)
    return ExecutedStep(
        SentStep(0, "1", "A step", "user", StepGoal(RealStepKind(kind), "HV01", "id"), ""),
        StepEnd(2, "1", StepCause.ERROR, error),
        StepAnswer(1, "1", ScriptEnd.ERROR, error, error_id=error_id),
        check=FailureChecked(3, "1", RecheckState.COMPLETE, problems),
    )


@pytest.mark.slow
@pytest.mark.parametrize("end", [ScriptEnd.ERROR, ScriptEnd.REFUSED])
def test_an_accepted_warning_on_a_path_is_repeated_when_the_step_fails(tmp_path, monkeypatch, end):
    monkeypatch.setattr("hvgui.requests.vms.settings.lacks_drive_letter", lambda *_: True)
    carried = CarriedCluster(tmp_path / "steps.hvrec")
    with contextlib.closing(carried.session):
        monkeypatch.setattr(carried.gate._sender, "send", lambda *sent: sent[2](ScriptResult(end, "(0x80070003)")))
        carried.gate.allow(carried.session.name)
        carried.send(carried.prepare(SetDvdDrive(1, "S:\\setup.iso")))
        assert carried.settle().result.count("The confirmation had warned: No drive S:") == 1


@pytest.mark.parametrize(
    ("kind", "error", "error_id", "found", "cause", "is_confirmed"),
    [
        ("start", "Zu wenig Speicher (0x8007000E).", "", (), "memory", False),
        ("start", "Zu wenig Speicher (0x8007000E).", "", ("clock",), "memory", False),
        ("start", "Zu wenig Speicher (0x8007000E).", "", ("a", "b", "c", "memory"), "memory", True),
        ("start", "Not enough memory.", f"OutOfMemory,{CMDLETS}.StartVM", (), None, False),
        ("start", "Nein.", f"OutOfMemory,{CMDLETS}.StartVM", ("memory",), "memory", True),
        ("start", "(0x80070002) (0xC03A000D)", "", (), "missing-parent", False),
        ("start", "(0x8007274D)", "", (), None, False),
        ("import", "(0x8007000E)", f"Unspecified,{CMDLETS}.StartVM", (), "memory", False),
        ("import", "Brak. (MessageId 1 33012)", "", (), "no-switch", False),
        ("add disk", r"C:\a.vhdx (0x80070005)", f"AccessDenied,{CMDLETS}.GetVHD", (), None, False),
        ("copy", r"\\fs\a (0x80070005)", f"Unspecified,{CMDLETS}.ExportVM", (), "share-rights", False),
    ],
)
def test_a_cause_is_only_likely_until_a_fact_confirms_it(kind, error, error_id, found, cause, is_confirmed):
    step = failed_step(kind, error, error_id, found)
    row = step.explanation.row
    assert (row and row.key, "confirms" in step.result) == (cause, is_confirmed)
    assert ("likely" in step.result) is (cause is not None and not is_confirmed)
    assert ("unknown" in step.result) is (cause is None)
    assert error in step.result and error_id.replace(",", ", ") in step.result


def with_problems(step, *problems):
    return replace(step, check=replace(step.check, problems=problems))


@pytest.mark.parametrize("is_outage", [False, True])
@pytest.mark.parametrize("is_guessed", [False, True])
def test_a_refusal_or_an_outage_drops_the_guess_and_a_warning_does_not(is_outage, is_guessed):
    found = FoundProblem((), "Found.", "Mend.", is_outage, is_decisive=not is_guessed)
    step = with_problems(failed_step("add disk", "Fehler (0x80070003)."), found)
    cause, cure, windows, rest = step.failure_paragraphs
    assert ("Found." in cause, "likely" in cause, "ISO file" in cure) == (True, is_guessed, is_guessed)
    assert cure.startswith("What to do: Mend.")
    assert windows == "Windows reported an error. Fehler (0x80070003)."
    assert "0x80070003" in rest
    assert "unknown" not in rest


@pytest.mark.parametrize(("error", "cause"), [(32782, "shutting-down"), (32781, "locked-guest")])
def test_wmi_results_of_a_shutdown_have_causes(error, cause):
    step = failed_step("shut down", "Nein.")
    assert replace(step, answer=replace(step.answer, codes=(error,))).explanation.row.key == cause


def test_event_that_can_carry_any_text_names_no_cause():
    step = failed_step("live migrate", "Nein.")
    assert replace(step, check=replace(step.check, logged=ErrorClues(events=(21501,)))).explanation.row is None


def test_a_half_failed_checkpoint_silences_all_other_advice():
    step = failed_step("start", "(0xC0370029)", found=("memory", "checkpoint-failed"))
    assert "Mend checkpoint-failed" in step.result
    assert "Mend memory" not in step.result and step.explanation.row.cure not in step.result


@pytest.mark.parametrize(
    ("failed", "code", "keeps_remedy"),
    [(SetMemory(0, MemorySettings(GIB)), "vm-not-off", False), (LiveMigrate(0, 1), "not-possible-owner", True)],
)
def test_only_remedies_that_are_safe_in_production_are_passed_on(failed, code, keeps_remedy):
    cluster = Cluster(memory_record([replace(dynamic_guest(), possible_owners=(0,))]))
    (lab_remedy,) = (problem.remedy for problem in failed.check(cluster) if problem.code == code)
    _, problems = repeat_checks(failed, cluster)
    (remedy,) = (problem.remedy for problem in problems if code in problem.codes)
    assert lab_remedy
    assert remedy == (lab_remedy if keeps_remedy else "")


@pytest.fixture
def sender():
    return Held()


@pytest.fixture
def carried(tmp_path, sender):
    started = CarriedCluster(tmp_path / "cluster.hvrec", sender=sender)
    started.gate.allow(started.session.name)
    with contextlib.closing(started.session):
        yield started


def fail(carried, sender, request, codes=()):
    step_id = carried.send(carried.prepare(request))
    sender.waiting[step_id](ScriptResult(ScriptEnd.ERROR, "Fehler.", error_id="Failed,Move", codes=codes))
    return carried.settle()


@pytest.mark.slow
def test_what_a_new_reading_shows_comes_first_and_is_recorded(carried, sender):
    carried.simulated.apply(SetOwners(1, possible=(0, 2)))
    step = fail(carried, sender, LiveMigrate(1, 1), codes=(0x80071398,))
    assert (step.check.state, "likely" in step.result) == (RecheckState.READING, True)
    carried.read(3)
    (step,) = carried.gate.steps
    (problem,) = step.check.problems
    assert step.result.index(problem.message) < step.result.index("confirms") < step.result.index("Fehler.")
    assert carried_steps(carried.session.past.steps()) == {step.sent.id: step}
    assert (len(sender.sent), carried.source.urgent_requests) == (1, 1)


@pytest.mark.slow
@pytest.mark.parametrize(("crashed", "is_blamed"), [(1, True), (2, False)])
def test_the_crash_of_its_own_node_comes_before_the_checks_and_the_code(carried, sender, crashed, is_blamed):
    vm = next(vm for vm in carried.cluster.vms.values() if vm.owner == 0 and vm.is_running)
    step_id = carried.send(carried.prepare(LiveMigrate(vm.id, 1)))
    carried.simulated.apply(CrashNode(crashed))
    carried.read(12)
    carried.simulated.apply(PowerOnNode(crashed))
    carried.read(20, seconds=30)
    sender.waiting[step_id](ScriptResult(ScriptEnd.ERROR, "Fehler (0x8007274D)."))
    carried.settle()
    carried.read(30)
    result = carried.gate.steps[0].result
    assert result.startswith(f"During the step, {carried.cluster.nodes[crashed].name} lost communication") is is_blamed
    assert ("6600" in result) is not is_blamed


def test_only_a_refusal_is_decisive_and_a_warning_of_too_little_memory_counts(carried):
    (refusal,) = repeat_checks(StartVm(1), carried.cluster)[1]
    assert refusal.is_decisive
    warnings = (
        warning("gives-way", "It needs 8 GB.", subject="VM00"),
        warning("anti-affinity", "They share a node.", subject="VM00"),
    )
    checked = SimpleNamespace(check=lambda _: warnings)
    with mock.patch("hvgui.real_cluster.steps.outcome.repeated_checks._find_dangers_to_data", return_value=[]):
        assert repeat_checks(checked, carried.cluster)[1] == (FoundProblem(("gives-way",), "It needs 8 GB."),)


def test_a_shutdown_is_not_blamed_on_what_endangers_the_next_start(carried):
    record = carried.cluster.record()
    vms = tuple(replace(vm, dvd=DvdImage("C:\\gone.iso", is_missing=True)) for vm in record.vms)
    cluster = Cluster(replace(record, vms=vms))
    assert "missing-iso" in {problem.code for problem in ShutDownVm(1).check(cluster)}
    assert repeat_checks(ShutDownVm(1), cluster)[1] == ()


@pytest.mark.slow
@pytest.mark.parametrize("kind", [kind for kind in KINDS if kind != "cancel migration"])
def test_a_sound_cluster_gets_no_blame_and_the_next_proposal_recalls_the_failure(carried, sender, kind):
    request = carried.ready_for(kind)
    step_id = fail(carried, sender, request).sent.id
    (remark,) = carried.prepare(request).earlier_failures
    assert (remark.rating, "Fehler." in remark.text) == (Rating.WARNING, True)
    assert carried.gate.steps[0].check.problems == ()
    assert carried.prepare(ShutDownVm(0)).earlier_failures == ()
    carried.gate.dismiss_failure(step_id)
    assert carried.prepare(request).earlier_failures == (replace(remark, rating=Rating.IN_PROGRESS),)


def test_only_the_logged_errors_of_its_own_vm_and_time_explain_a_step(carried, sender):
    sent = fail(carried, sender, LiveMigrate(1, 1)).sent
    ahead_ms = 600_000
    node_ms = sent.time_ms + ahead_ms
    events = tuple(
        WindowsEvent(number, time_ms, EventProvider.VMMS, 22040, ("VM", vm.upper(), code), level=2, message="Nie.")
        for number, time_ms, vm, code in (
            (1, node_ms - 60_000, sent.goal.vm, "0xC03A000D"),
            (2, node_ms, sent.goal.vm, "%%2147952461"),
            (3, node_ms, carried.cluster.vms[0].guid, "0xC03A000E"),
        )
    )
    excerpt = LogExcerpt(sent.goal.target, WindowsLog.VMMS, node_ms - 90_000, node_ms + 15_000, events, ahead_ms)
    carried.source.deliver(LogReading(carried.simulated.now_ms, (excerpt,)))
    carried.read()
    (step,) = carried.gate.steps
    assert (step.explanation.row.key, "Nie." in step.result) == ("no-listener", True)


def test_a_refusal_does_not_hide_a_half_failed_checkpoint(carried):
    record = carried.cluster.record()
    vms = (replace(vm, protection=replace(vm.protection, failed_checkpoint_age_seconds=60.0)) for vm in record.vms)
    _, problems = repeat_checks(StartVm(1), Cluster(replace(record, vms=tuple(vms))))
    assert [problem.codes[-1] for problem in problems] == ["wrong-state", "checkpoint-failed"]


@pytest.mark.slow
@pytest.mark.parametrize(("kind", "state"), [("import", RecheckState.COMPLETE), ("add disk", RecheckState.SKIPPED)])
def test_a_half_done_step_is_not_blamed_on_its_own_result(carried, sender, kind, state):
    request = carried.ready_for(kind)
    step_id = carried.send(carried.prepare(request))
    carried.simulated.apply(replace(request, then_start=False) if kind == "import" else request)
    carried.read(seconds=900)
    sender.waiting[step_id](ScriptResult(ScriptEnd.ERROR, "Fehler."))
    carried.settle()
    carried.read()
    check = carried.gate.steps[0].check
    assert (check.state, check.problems) == (state, ())


@pytest.mark.slow
def test_checks_are_not_repeated_on_an_old_reading(carried, sender, monkeypatch):
    monkeypatch.setattr(carried.source, "read_fully", lambda **_: None)
    fail(carried, sender, LiveMigrate(1, 1))
    carried.read(seconds=601)
    assert carried.gate.steps[0].check.state is RecheckState.UNREAD


@pytest.mark.slow
@pytest.mark.parametrize(("works", "spared"), [(True, (EndangeredJob.ADD_DISK,)), (False, ())])
def test_a_step_that_has_worked_ends_a_logged_error_for_its_own_job(carried, sender, works, spared):
    request = carried.ready_for("add disk")
    vm = carried.cluster.vms[request.vm]
    now_ms = carried.simulated.now_ms
    error = WindowsEvent(1, now_ms - 2_000, EventProvider.VMMS, 9999, (vm.name, vm.guid, "0x80070020"), level=2)
    excerpt = LogExcerpt(carried.cluster.nodes[vm.owner].name, WindowsLog.VMMS, now_ms - 9_000, now_ms, (error,), 0)
    step_id = carried.send(carried.prepare(request))
    carried.source.deliver(LogReading(now_ms, (excerpt,)))
    if works:
        carried.simulated.apply(request)
    carried.read(seconds=60)
    sender.waiting[step_id](ScriptResult(ScriptEnd.FINISHED if works else ScriptEnd.ERROR))
    carried.settle()
    incidents = FollowedIncidents(now_ms - 9_000, None, 0)
    with contextlib.closing(incidents):
        for record in carried.session.past.steps():
            incidents.on_step(record)
        incidents.update_if_due(carried.cluster.record(), carried.session.live.logs, carried.simulated.now_ms).result()
        incidents.pop_result()
    assert [fault.spared_jobs for fault in incidents.faults if fault.kind is BadState.VM_ERRORS] == [spared]
