"""A rehearsal in the window is saved as a script in the selected folder."""

from collections.abc import Callable
from pathlib import Path

import pytest
from pytestqt.qtbot import QtBot

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.nodes import DrainState
from hvgui.cluster.records.vm_settings import MoveType
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.gui.shell.application import Application
from hvgui.gui.widgets.form_dialog import FormDialog
from hvgui.gui.widgets.runbook_dialog import RunbookPage
from hvgui.lab.batch import runbook
from hvgui.requests.failover.failover_policy import SetMoveType
from hvgui.requests.nodes.pause_and_drain import DrainNode
from hvgui.requests.vms.lifecycle import TurnOffVm
from hvgui.requests.vms.memory_and_processors import SetProcessors
from hvgui.requests.vms.settings import SetNotes
from tests.harness.clusters.small_cluster import small_record
from tests.harness.powershell.mock_cluster import MockCluster
from tests.harness.runbooks.round_trip import assert_runbook_matches_lab
from tests.harness.runbooks.runbook_labs import record_of
from tests.harness.window.user_actions import press, run_command

pytestmark = pytest.mark.slow


def test_completed_steps_are_saved_as_a_runbook(
    qtbot: QtBot, furnished: Callable[[ClusterRecord], Application], tmp_path: Path
) -> None:
    app = furnished(small_record(profile=PROFILES["2019"]))
    bridge = app.window.context.bridge
    assert bridge is not None
    bridge.submit_all((SetNotes(VmId(0), "Ask first."), SetNotes(VmId(0), "Ask the accountants first.")))
    qtbot.waitUntil(lambda: bridge.cluster.vms[VmId(0)].notes.endswith("accountants first."))
    run_command(app, "file.save-runbook")
    (dialog,) = (one for one in app.window.findChildren(FormDialog) if one.isVisible())
    page = dialog.page
    assert isinstance(page, RunbookPage)
    qtbot.waitUntil(lambda: not page.why_not())
    page.steps.value = (2,)
    page.file.value = tmp_path / "night"
    press(qtbot, dialog)
    qtbot.waitUntil(lambda: "The runbook was saved as" in page.answer.text)
    script = (tmp_path / "night.ps1").read_text("utf-8-sig")
    assert "Set-VM -Notes 'Ask the accountants first.'" in script and "'Ask first.'" not in script
    assert "<h2>Plan</h2>" in (tmp_path / "night.html").read_text("utf-8")
    dialog.reject()


def test_steps_of_a_large_lab_are_found_in_a_worker(
    qtbot: QtBot, furnished: Callable[[ClusterRecord], Application], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("hvgui.gui.widgets.worker_thread.MAX_VMS_ON_THREAD", 0)
    app = furnished(small_record(profile=PROFILES["2019"]))
    bridge = app.window.context.bridge
    assert bridge is not None
    run_command(app, "file.save-runbook")
    (dialog,) = (each for each in app.window.findChildren(FormDialog) if each.isVisible())
    qtbot.waitUntil(lambda: "has no steps for a runbook" in dialog.page.answer.text)
    dialog.reject()

    bridge.submit(SetNotes(VmId(0), "Ask first."))
    qtbot.waitUntil(lambda: bridge.cluster.vms[VmId(0)].notes == "Ask first.")
    monkeypatch.setattr(runbook, "history_parts", None)  # A thread of this process would fail now.
    run_command(app, "file.save-runbook")
    (dialog,) = (each for each in app.window.findChildren(FormDialog) if each.isVisible())
    qtbot.waitUntil(lambda: not dialog.page.why_not())
    assert dialog.page.steps.value == (1,)
    dialog.reject()


def test_step_that_the_script_will_refuse_shows_a_warning(qtbot, furnished):
    app = furnished(small_record(profile=PROFILES["2019"]))
    bridge = app.window.context.bridge
    node = bridge.cluster.vms[VmId(0)].owner
    bridge.submit_all((SetMoveType(VmId(0), MoveType.TURN_OFF), DrainNode(node)))
    app.session.skip_to(600 * NANOSECONDS)
    qtbot.waitUntil(lambda: bridge.cluster.nodes[node].drain is DrainState.COMPLETED)
    run_command(app, "file.save-runbook")
    (dialog,) = (each for each in app.window.findChildren(FormDialog) if each.isVisible())
    qtbot.waitUntil(lambda: not dialog.page.why_not())
    assert dialog.page.answer.text.startswith("Step 2: Drain ")
    dialog.reject()


def test_clearing_a_step_that_another_one_needs_shows_a_warning(
    qtbot: QtBot, furnished: Callable[[ClusterRecord], Application]
) -> None:
    app = furnished(small_record(profile=PROFILES["2019"]))
    bridge = app.window.context.bridge
    assert bridge is not None
    bridge.submit_all((TurnOffVm(VmId(0)), SetProcessors(VmId(0), 3)))
    qtbot.waitUntil(lambda: bridge.cluster.vms[VmId(0)].vcpus == 3)
    run_command(app, "file.save-runbook")
    (dialog,) = (each for each in app.window.findChildren(FormDialog) if each.isVisible())
    page = dialog.page
    assert isinstance(page, RunbookPage)
    qtbot.waitUntil(lambda: not page.why_not())
    assert not page.warning()
    page.steps.value = (2,)
    assert page.answer.text.startswith("Step 2 depends on step 1 (Turn off ")
    dialog.reject()


def test_round_trip_notices_a_cluster_that_ends_unlike_the_lab(
    qtbot: QtBot, furnished: Callable[[ClusterRecord], Application], real: MockCluster
) -> None:
    app = furnished(record_of())
    bridge = app.window.context.bridge
    assert bridge is not None
    bridge.submit_all((SetNotes(VmId(0), "Ask first."),))
    qtbot.waitUntil(lambda: bridge.cluster.vms[VmId(0)].notes == "Ask first.")
    assert assert_runbook_matches_lab(real, app).commands == ["Set-VM"]
    with pytest.raises(AssertionError, match="controllers"):
        assert_runbook_matches_lab(real, app, prepare=lambda state: state["vms"][0].update(controllers=3))
