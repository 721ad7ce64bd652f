"""Test this computer on the mock of a host: what it finds, what it reports, and which steps it turns off."""

import json
import struct
from types import SimpleNamespace

import pytest

from hvgui.cluster.results.rating import Rating
from hvgui.exchange.recording.step_records import FactSubject, StepFact, StepGoal
from hvgui.exchange.recording.step_records import RealStepKind as Kind
from hvgui.lab.messages.frames import FollowingStatus
from hvgui.real_cluster.steps.self_test import past_results, planned_steps, run
from hvgui.real_cluster.steps.self_test.answer import summarize_report
from hvgui.real_cluster.steps.self_test.empty_disc import empty_disc
from hvgui.real_cluster.steps.self_test.followed_host import collector_errors
from hvgui.real_cluster.steps.self_test.own_vms import OwnVms, nameless_error_id
from hvgui.real_cluster.steps.self_test.past_results import have_passed, keep_result, withhold_failed_steps
from hvgui.real_cluster.steps.self_test.planned_steps import COURSE
from hvgui.real_cluster.steps.self_test.precautions import inspect_computer
from hvgui.real_cluster.steps.self_test.report import SelfTestReport, StepOutcome, StepResult
from hvgui.requests.vms.lifecycle import TurnOffVm
from tests.harness.inventories.collector_runs import needs_powershell
from tests.harness.inventories.one_host import desktop
from tests.harness.real_cluster.tested_host import served_host, shorten_course

_OF_CLUSTERS = {Kind.MIGRATE, Kind.CANCEL_MIGRATION, Kind.DRAIN, Kind.RESUME, Kind.CONFIGURE_ROLE}
_OF_CLUSTERS |= {Kind.PRIORITY, Kind.REFRESH_ROLE}


def _run_test(host, on_news=lambda _: None):
    """Return the report, after checking what has to hold for every test."""
    own = OwnVms("D:\\VMs")
    report = run.SelfTest(own, inspect_computer(own), on_news, lambda: False).run()
    assert host.state == desktop() | {"files": [], "planned": []}
    assert [call for call in host.calls("Change") if own.name not in call[1]] == []
    assert "Connect-VMNetworkAdapter" not in dict(host.calls("Change"))
    assert host.calls("WinRM") == []
    assert not any(name in report.as_json() for name in ("DESK1", "DEV1", "D:", own.name, own.vm_id, "refused for"))
    return report


def _withheld(computer="DESK1", *, is_practice=False):
    gate = SimpleNamespace(withheld={})
    withhold_failed_steps(gate, FollowingStatus(computer, is_practice, is_replay=False))
    return gate.withheld


def _has_passed(kind, computer="DESK1"):
    return have_passed([StepGoal(kind, computer)], computer)


def _what_a_restart_of_the_host_does(vm):
    is_left_off = (vm["AutomaticStartAction"], vm["State"]) == ("StartIfRunning", "Off")
    return "Nothing" if is_left_off else vm["AutomaticStartAction"]


def test_course_has_every_kind_of_step_of_a_host():
    assert {step.kind for step in COURSE if step.kind} == set(Kind) - _OF_CLUSTERS


@pytest.mark.parametrize("was_off", [True, False])
@pytest.mark.parametrize("first", StepOutcome)
@pytest.mark.parametrize("second", [*StepOutcome, None])
def test_kind_is_off_if_any_row_differs_and_only_passes_with_all(was_off, first, second):
    if was_off:
        keep_result("DESK1", Kind.REVERT, "Why.")
    rows = [step for step in COURSE if step.kind is Kind.REVERT]
    results = []
    for row, outcome in zip(rows, filter(None, (first, second)), strict=False):
        results.append(StepResult(row, outcome))
        run.keep_rows_of_kind("DESK1", Kind.REVERT, results)
    has_passed = first is second is StepOutcome.AS_REHEARSED
    is_off = StepOutcome.DIFFERENT in (first, second) or (was_off and not has_passed)
    assert (_has_passed(Kind.REVERT), Kind.REVERT in _withheld()) == (has_passed, is_off)


@pytest.mark.slow
@needs_powershell
def test_windows_without_automatic_checkpoints_passes_without_their_row(tmp_path, monkeypatch):
    rows = tuple(step for step in COURSE if step.needs_automatic or step.needs_checkpoint)
    monkeypatch.setattr(run, "COURSE", rows)
    monkeypatch.setattr("hvgui.real_cluster.steps.self_test.report.COURSE", rows)
    with served_host(tmp_path, desktop(), monkeypatch, condition="no-automatic-checkpoints") as host:
        report = _run_test(host)
    assert (report.is_ok, report.step_count) == (True, 1), report.results


@pytest.mark.slow
@needs_powershell
def test_every_step_goes_as_rehearsed_and_is_on_again(tmp_path, monkeypatch):
    keep_result("DESK1", Kind.EJECT_ISO, "It went differently.")
    actions = set()
    with served_host(tmp_path, desktop(), monkeypatch) as host:
        host.before_step = lambda _: actions.update(map(_what_a_restart_of_the_host_does, host.state["vms"][3:]))
        report = _run_test(host)
    assert report.is_ok, [result for result in report.results if result.outcome is not StepOutcome.AS_REHEARSED]
    assert actions == {"Nothing"}
    expected = {result.step.title: result.expected for result in report.results}
    assert expected["Start"] == "Running, an automatic checkpoint"
    assert expected["Revert"] == "Saved, at the checkpoint"
    assert expected["Revert to automatic"] == "Off, at the checkpoint"
    assert expected["Take and apply"] == "Off, one checkpoint, at the checkpoint"
    assert expected["Delete a fork"] == "No automatic checkpoint"
    assert summarize_report(report).rating is Rating.GOOD
    assert _withheld() == {}
    untried = (Kind.SHUT_DOWN, Kind.FORCE_SHUT_DOWN, Kind.CANCEL_STORAGE_MOVE)
    assert set(Kind) - set(filter(_has_passed, Kind)) == {*_OF_CLUSTERS, *untried}


_PLANTED = {
    Kind.PROCESSORS: ("256 MB at startup", "startup_bytes"),
    Kind.EXPAND_DISK: ("128 MB on SCSI 0:0", "disks"),
    Kind.EJECT_ISO: ("An ISO file is inserted", "discs"),
    Kind.RESET: ("The uptime goes on", "has_restarted"),
    Kind.SAVE: ("Windows reported an error. Running", "state"),
    Kind.TURN_OFF: ("An automatic checkpoint, one differencing disk", "automatic_checkpoints"),
    Kind.REVERT: ("Off", "state"),
    Kind.MOVE_STORAGE: ("Not all its files are in the new folder", "has_moved"),
}
"""What the list says that Hyper-V did, and the first fact in the report."""


@pytest.mark.slow
@needs_powershell
def test_each_planted_difference_is_named_and_turns_only_its_step_off(tmp_path, monkeypatch):
    sound = (Kind.MEMORY, Kind.INSERT_ISO, Kind.CHECKPOINT)
    shorten_course(monkeypatch, (*_PLANTED, *sound))
    news = []
    condition = "resets-memory rounds-disks keeps-disc keeps-automatic-checkpoint reverts-to-off leaves-configuration"
    with served_host(
        tmp_path, desktop(), monkeypatch, condition=condition, ignores="Restart-VM", fails="Save-VM"
    ) as host:
        report = _run_test(host, news.append)
    waits = [one for one in news if isinstance(one, run.SelfTestProgress) and one.awaited]
    assert [one.step.kind for one in waits if "uptime" in one.awaited] == [Kind.RESET]
    different = report.with_outcome(StepOutcome.DIFFERENT)
    assert {result.step.kind: (result.did, result.differences[0].fact) for result in different} == _PLANTED
    assert different[0].expected == "2 processors, 384 MB at startup"
    assert all(map(_has_passed, sound))
    withheld = _withheld()
    assert withheld.keys() == _PLANTED.keys()
    assert all(did in withheld[kind] for kind, (did, _) in _PLANTED.items())
    stages = {stage["title"]: stage for stage in json.loads(report.as_json())["stages"]}
    assert stages["Revert"]["differences"] == ["state: Hyper-V says off, but the lab expected saved."]
    assert stages["Save"]["error_id"].startswith("OperationFailed")
    assert "Save-VM" in " ".join(stages["Save"]["failed_lines"])


@pytest.mark.slow
@needs_powershell
def test_step_that_is_not_sent_is_neither_passed_nor_off(tmp_path, monkeypatch):
    shorten_course(monkeypatch, (Kind.EJECT_ISO, Kind.PAUSE, Kind.DELETE_CHECKPOINT))
    other_vm = planned_steps.SelfTestStep("Turn off", Kind.TURN_OFF, "", lambda vm, _: TurnOffVm(0))
    monkeypatch.setattr(run, "COURSE", (*run.COURSE, other_vm))
    keep_result("DESK1", Kind.EJECT_ISO, "It went differently.")
    with served_host(tmp_path, desktop(), monkeypatch, fails="Start-VM") as host:
        report = _run_test(host)
    reasons = [result.did for result in report.with_outcome(StepOutcome.NOT_TRIED)]
    for reason, words in zip(
        reasons, ("already empty", "doesn't start", "doesn't start", "doesn't cover"), strict=True
    ):
        assert words in reason
    assert _withheld().keys() == {Kind.EJECT_ISO}
    assert not any(map(_has_passed, Kind))
    assert not report.is_ok
    assert summarize_report(report).rating is Rating.UNKNOWN


def test_results_only_hold_for_their_computer_and_version(monkeypatch):
    keep_result("desk1", Kind.ADAPTER, "")
    keep_result("desk1", Kind.RESET, "Why.")
    assert (_withheld(), _withheld("DESK2"), _withheld(is_practice=True)) == ({Kind.RESET: "Why."}, {}, {})
    assert (_has_passed(Kind.ADAPTER), _has_passed(Kind.ADAPTER, "DESK2")) == (True, False)
    to_switch = StepGoal(Kind.ADAPTER, "DESK1", facts=(StepFact(FactSubject.SWITCH, "a", "to ", "to LAN"),))
    assert not have_passed([to_switch], "DESK1")
    monkeypatch.setattr(past_results, "__version__", "99")
    assert (_has_passed(Kind.ADAPTER), _withheld()) == (False, {Kind.RESET: "Why."})
    past_results._path_of("DESK1").write_bytes(b'{"adapter": \xff')
    assert not _has_passed(Kind.ADAPTER)


@pytest.mark.parametrize(
    "fault", [{"stopped_by": "timeout"}, {"stopped_by": "interrupted"}, {"left_behind": ["A VM."]}]
)
def test_answer_is_not_green_after_a_fault(fault):
    results = [StepResult(step, StepOutcome.AS_REHEARSED) for step in COURSE]
    assert SelfTestReport(None, results).is_ok
    report = SelfTestReport(None, results, **fault)
    brief = summarize_report(report)
    assert not report.is_ok
    assert brief.rating is not Rating.GOOD
    assert ("are removed" in brief.outcome) is ("left_behind" not in fault)


def test_error_ids_never_carry_a_message():
    kept = ("OperationFailed,Microsoft.HyperV.PowerShell.Commands.SaveVM", "CommandNotFoundException")
    assert tuple(map(nameless_error_id, kept)) == kept
    assert not any(map(nameless_error_id, ("SQL01", "SQL01 is Off, not Running.", "D:\\VMs,x")))
    problems = [
        {"where": "DESK1: SQL01: Get-VMSecurity", "errorId": "0x80070005", "message": "SQL01"},
        {"where": "DESK1: D:\\SQL01.vhdx", "errorId": "ObjectNotFound"},
        {"where": "DESK1", "errorId": "SQL01"},
    ]
    errors = collector_errors(json.dumps({"problems": problems}).encode())
    assert errors == {"Get-VMSecurity 0x80070005", "collector: ObjectNotFound"}


def test_disc_has_its_fields_where_iso_9660_puts_them():
    image = empty_disc()
    descriptor = image[16 * 2048 :]
    assert descriptor[:6] == b"\x01CD001"
    assert struct.unpack_from("<I", descriptor, 80)[0] * struct.unpack_from("<H", descriptor, 128)[0] == len(image)
    assert descriptor[881] == 1
    (root_sector,) = struct.unpack_from("<I", descriptor, 158)
    assert image[root_sector * 2048 :].startswith(descriptor[156:190])
