"""Help > Test this computer, and what its results do to the steps of a followed host."""

import json
import threading

import pytest

from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.units import GIB
from hvgui.exchange.recording.step_records import RealStepKind as Kind
from hvgui.gui.shell import elevation
from hvgui.gui.shell.following import connecting, self_test_dialog
from hvgui.gui.shell.following.confirm_step import ConfirmStep
from hvgui.gui.shell.following.self_test_dialog import SelfTestDialog
from hvgui.gui.widgets.question import QuestionDialog
from hvgui.real_cluster.practice.practice import SimulatedCluster
from hvgui.real_cluster.steps.self_test.own_vms import Computer, OwnVms
from hvgui.real_cluster.steps.self_test.past_results import keep_result
from hvgui.real_cluster.steps.self_test.planned_steps import COURSE
from hvgui.real_cluster.steps.self_test.run import SelfTestProgress
from hvgui.requests.vms.lifecycle import PauseVm
from tests.harness.inventories.collector_runs import needs_powershell
from tests.harness.inventories.one_host import desktop, host_record
from tests.harness.real_cluster.stepped_source import SteppedSource
from tests.harness.real_cluster.tested_host import served_host, shorten_course
from tests.harness.window.user_actions import press_main, run_command, visible_widget

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("forecasts_in_this_process")]


@pytest.fixture
def _with_hyper_v(monkeypatch):
    monkeypatch.setattr(self_test_dialog, "has_hyper_v", lambda: True)
    monkeypatch.setattr(self_test_dialog, "find_powershell", lambda: "mock")
    monkeypatch.setattr(self_test_dialog, "usual_folder", lambda: "D:\\VMs")


def _open(app) -> SelfTestDialog:
    run_command(app, "help.test-computer")
    return visible_widget(app, SelfTestDialog)


def _rows(dialog):
    rows = map(dialog.list.topLevelItem, range(dialog.list.topLevelItemCount()))
    return {row.text(0): (row.text(1), row.text(2)) for row in rows}


def _source():
    return SteppedSource(SimulatedCluster(host_record(desktop())))


def test_without_windows_powershell_it_only_shows_its_plan(newcomer):
    dialog = _open(newcomer.app)
    assert "No other VM is touched" in dialog.answer.text
    assert _rows(dialog)["Eject"] == ("Ejects the ISO file", "")
    assert not dialog.buttons.main.isEnabled()
    assert "on this computer" in dialog.buttons.reason.text()
    dialog.reject()


def test_it_says_what_it_waits_for(newcomer):
    dialog = _open(newcomer.app)
    dialog._show_news(SelfTestProgress(COURSE[1].title, COURSE[1], "the forecast"))
    assert "Waiting for the forecast." in dialog.answer.text
    dialog.reject()


@needs_powershell
@pytest.mark.usefixtures("_with_hyper_v")
def test_step_that_went_differently_is_shown_and_is_off_at_once(qtbot, follow, tmp_path, monkeypatch):
    shorten_course(monkeypatch, (Kind.PAUSE, Kind.SHUT_DOWN), self_test_dialog)
    followed = follow(_source())
    with served_host(tmp_path, desktop(), monkeypatch, ignores="Suspend-VM") as host:
        dialog = _open(followed.app)
        assert host.calls("") == []
        press_main(dialog)
        qtbot.waitUntil(lambda: dialog.report is not None)
    assert dialog.answer.brief.sentence == "One step went differently than rehearsed"
    rows = _rows(dialog)
    assert rows["Pause"] == ("Paused", "Running")
    assert rows["Shut down"] == ("", "Not tried. The test's VM has no operating system")
    assert "Hyper-V did: Running" in followed.gate.withheld[Kind.PAUSE]
    dialog.save(tmp_path / "report.json")
    assert json.loads((tmp_path / "report.json").read_text())["stages"][1]["outcome"] == "different"
    dialog.reject()


@pytest.mark.usefixtures("_with_hyper_v")
def test_cancel_keeps_the_dialog_until_all_is_removed(qtbot, newcomer, monkeypatch):
    calls = []
    may_go_on = threading.Event()

    def create(_own):
        calls.append("create")
        may_go_on.wait(60)

    monkeypatch.setattr(OwnVms, "inspect", lambda _: Computer(False, True, True, True, "", 8 * GIB, 8 * GIB, False))
    monkeypatch.setattr(OwnVms, "create", create)
    monkeypatch.setattr(OwnVms, "remove", lambda _: calls.append("remove") or ())
    dialog = _open(newcomer.app)
    press_main(dialog)
    qtbot.waitUntil(lambda: calls == ["create"])
    dialog.close()
    assert dialog.isVisible()
    may_go_on.set()
    qtbot.waitUntil(lambda: dialog.report is not None)
    assert (calls, dialog.answer.brief.sentence) == (["create", "remove"], "The test was canceled")
    assert all(did.startswith("Not tried") for _, did in _rows(dialog).values())
    dialog.reject()


@pytest.mark.usefixtures("_with_hyper_v")
def test_lack_of_rights_changes_nothing_and_offers_the_restart(newcomer, monkeypatch):
    monkeypatch.setattr(elevation, "can_elevate", lambda: True)
    monkeypatch.setattr(OwnVms, "inspect", lambda _: Computer(False, True, False, True, "", 8 * GIB, 8 * GIB, False))
    monkeypatch.setattr(OwnVms, "create", lambda _: pytest.fail("Something was created."))
    dialog = _open(newcomer.app)
    press_main(dialog)
    newcomer.sees(QuestionDialog, "restart as administrator").reject()
    assert (dialog.answer.brief.rating, dialog.report) == (Rating.BAD, None)
    dialog.reject()


@pytest.mark.parametrize("why_off", [None, "", "Pause is off on this computer."])
def test_confirmation_knows_the_last_test(qtbot, follow, why_off):
    followed = follow(_source())
    if why_off is not None:
        keep_result("DESK1", Kind.PAUSE, why_off)
    assert followed.gate.allow("DESK1")
    followed.app.bridge.want_step(PauseVm(0))
    dialog = visible_widget(followed.app, ConfirmStep)

    def is_answered():
        followed.read()
        return dialog.buttons.main.isEnabled()

    qtbot.waitUntil(is_answered)
    if why_off:
        assert (dialog.proposal, dialog.answer.text) == (None, why_off)
    else:
        assert ("Not tried on DESK1 yet" in dialog.runs_as.text()) is (why_off is None)
    dialog.reject()


def test_step_stays_off_after_a_restart_of_hvgui():
    keep_result("DESK1", Kind.PAUSE, "Why.")
    session, gate = connecting._follow(_source(), connecting.PowerShellSender("localhost"), lambda _: None)
    session.close()
    assert gate.withheld == {Kind.PAUSE: "Why."}
