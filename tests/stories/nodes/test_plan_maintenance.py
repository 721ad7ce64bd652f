"""The Plan maintenance window: choices, a forecast that is never stale, alternatives, files, and the rehearsal."""

import threading
from collections.abc import Callable
from pathlib import Path

import pytest
from msgspec.structs import replace
from PySide6.QtCore import Qt
from PySide6.QtWidgets import QFileDialog, QLineEdit, QPushButton, QToolButton
from pytestqt.qtbot import QtBot

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.settings import PlanState
from hvgui.cluster.records.vms import Priority
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.results.maintenance_plan import (
    Alternative,
    FindingKind,
    MaintenanceChoices,
    MaintenanceForecast,
    Stage,
)
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.calendar import DAY_NS, MINUTE_NS
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.exchange.reports.runbook_report import is_another_page
from hvgui.gui.features.nodes.maintenance.dialog import MaintenanceDialog
from hvgui.gui.features.nodes.maintenance.other_choices import OTHER_CHOICES
from hvgui.gui.model.objects import Kind, Ref, node_ref
from hvgui.gui.shell.application import Application
from hvgui.gui.widgets.question import QuestionDialog
from hvgui.gui.widgets.remark_list import RemarkLine, RemarkList
from hvgui.gui.widgets.runbook_dialog import RunbookPage
from hvgui.lab.maintenance.planning import Planner
from hvgui.lab.messages.frames import AS_FAST_AS_POSSIBLE
from hvgui.lab.running.fast_forward import SkipToRehearsal
from hvgui.requests.nodes.maintenance import PatchNodes
from hvgui.requests.vms.settings import SetNotes
from tests.harness.clusters.small_cluster import small_record, small_vm
from tests.harness.window.user_actions import (
    cluster_of,
    is_accepted,
    label_text,
    press,
    run_command,
    select_object,
    visible_widget,
    wait_for_color,
)

pytestmark = pytest.mark.slow

Furnish = Callable[[ClusterRecord], Application]
_TRANSCRIPT = """\
2026-10-24T22:00:00  The runbook starts on LAB.
2026-10-24T22:00:00  Forecast for step 1: 480.0 s | restart | HV01 | Restart HV01 for its updates
2026-10-24T22:00:00  Step 1 begins: Restart HV01 for its updates (forecast: 8 min)
2026-10-24T22:15:00  Step 1 worked for 900 s.
2026-10-24T22:20:00  Step 1 done after 1200 s: Restart HV01 for its updates
"""


def _lab(furnished: Furnish) -> Application:
    vms = [small_vm(number, owner=number % 3) for number in range(4)]
    vms[0] = replace(vms[0], name="<b>x</b>", tags=("a&b",))
    return furnished(small_record(tuple(vms), 3, PROFILES["2019"]))


def _open(qtbot: QtBot, app: Application, ref: Ref = Ref(Kind.CLUSTER)) -> MaintenanceDialog:  # noqa: B008
    select_object(app, ref)
    run_command(app, "cluster.maintenance")
    qtbot.waitUntil(lambda: any(one.isVisible() for one in app.window.findChildren(MaintenanceDialog)))
    return visible_widget(app, MaintenanceDialog)


def _forecast(qtbot: QtBot, window: MaintenanceDialog) -> MaintenanceForecast:
    qtbot.waitUntil(window.save_report.isEnabled)
    assert window.planner.forecast is not None
    return window.planner.forecast


def _choose_file(window: MaintenanceDialog, path: Path) -> None:
    dialog = next(one for one in window.findChildren(QFileDialog) if one.isVisible())
    dialog.findChildren(QLineEdit, "fileNameEdit")[0].setText(str(path))
    wait_for_color(dialog)
    dialog.accept()


def _is_withheld(window: MaintenanceDialog) -> bool:
    """Rehearse stays enabled while the night is simulated, and keeps a press."""
    if not window.job.why_not_send():
        return False
    buttons = (window.save_report, window.save_runbook)
    return all(not one.isEnabled() and one.toolTip() for one in buttons) and not window.sheet.findings.isEnabled()


def test_rehearsal_does_what_the_forecast_said_and_nothing_changes_before(
    qtbot: QtBot, furnished: Furnish, tmp_path: Path
) -> None:
    app = _lab(furnished)
    bridge, before = app.bridge, cluster_of(app).record()
    assert bridge is not None
    window = _open(qtbot, app)
    assert window.sheet.picture.isVisible(), "it isn't blank before the first forecast"
    window.form.moves_back.value, window.form.install.value = False, 300.0
    first = _forecast(qtbot, window)
    window.apply_way_out(Alternative("Use 4", replace(first.choices, simultaneous_migrations=4)))
    assert _is_withheld(window)
    forecast = _forecast(qtbot, window)
    assert window.answer.brief.figures_text.startswith(f"{forecast.clock(forecast.night.end_ns)} end, ")
    assert window.sheet.to_shortcuts.isVisible() and window.sheet.to_findings.isHidden()
    press(qtbot, window, "save report")
    _choose_file(window, tmp_path / "plan")
    assert label_text(window, "problems") == "Saved as plan.html."
    assert forecast.title in (tmp_path / "plan.html").read_text("utf-8")
    press(qtbot, window, "save runbook")
    page = visible_widget(app, RunbookPage)
    qtbot.waitUntil(lambda: not page.why_not())
    assert page.file.value is not None and page.file.value.parent == tmp_path
    page.file.value = tmp_path / "plan.ps1"
    assert "would replace plan.html" in page.why_not()
    page.file.value = tmp_path / "night"
    press(qtbot, page.window())
    qtbot.waitUntil(lambda: "The runbook was saved as" in page.answer.text)
    assert "Suspend-ClusterNode" in (tmp_path / "night.ps1").read_text("utf-8-sig")
    assert not is_another_page(tmp_path / "night.html"), "a runbook may replace its own list of steps"
    page.window().close()
    assert (cluster_of(app).record(), bridge.time_ns) == (before, 0)

    press(qtbot, window, "apply")
    qtbot.waitUntil(lambda: bridge.pace.playing and bridge.pace.wanted_speed > 1)
    assert 40 < forecast.night.seconds / bridge.pace.wanted_speed < 90
    bridge.session.set_speed(AS_FAST_AS_POSSIBLE)
    qtbot.waitUntil(lambda: window.job.phase.is_over)
    window.redraw()
    cluster, result = cluster_of(app), visible_widget(app, MaintenanceDialog)
    assert (cluster.maintenance.began_ns, cluster.maintenance.ended_ns) == (forecast.start_ns, forecast.night.end_ns)
    owners = {vm.id: vm.owner for vm in cluster.vms.values()}
    assert owners == {one.vm: one.last_node for one in forecast.night.vms} != {vm.id: vm.owner for vm in before.vms}
    assert "as long as its forecast. Every VM ended where the plan said." in result.answer.text
    qtbot.waitUntil(lambda: not bridge.pace.playing)
    assert [step.explanation for step in window.page.steps.steps] == ["Done"] * 3
    assert window.progress.night.isVisible() and window.progress.picture.isVisible()

    title = bridge.timeline and bridge.timeline.undo_title
    assert title and "rolling maintenance" in title and title.endswith(", with the plan's settings")
    bridge.session.undo()
    qtbot.waitUntil(lambda: cluster_of(app).maintenance.state is PlanState.NONE)
    qtbot.waitUntil(lambda: bridge.timeline is not None and bridge.timeline.redo_title == title)
    assert cluster_of(app).record().migration == before.migration, "the changed setting is part of the same step"


def test_result_counts_the_moves_back(qtbot: QtBot, furnished: Furnish) -> None:
    app = _lab(furnished)
    assert app.bridge is not None
    app.bridge.submit(PatchNodes((NodeId(0),), failback=True, restart_seconds=60.0))
    app.bridge.session.skip_to(60 * MINUTE_NS)
    qtbot.waitUntil(lambda: cluster_of(app).maintenance.state is PlanState.COMPLETED)
    (turn,) = cluster_of(app).maintenance.turns
    assert len(turn.moved) == len(turn.returned) == 2
    select_object(app, Ref(Kind.CLUSTER))
    qtbot.waitUntil(lambda: "There were 4 migrations." in app.window.panes.page.status_line.text)


def test_canceled_rehearsal_can_be_started_again_and_an_upgrade_ends_as_forecast(
    qtbot: QtBot, furnished: Furnish, monkeypatch: pytest.MonkeyPatch
) -> None:
    vms = (replace(small_vm(0, owner=0), priority=Priority.LOW), small_vm(1, owner=1))
    app = furnished(small_record(vms, 3, PROFILES["2019"]))
    bridge, window = app.bridge, _open(qtbot, app)
    assert bridge is not None and window.form.install.control.property("text") == "20"
    window.form.mode.value = True
    forecast = _forecast(qtbot, window)
    with monkeypatch.context() as held:
        # A small lab would be at the start before anybody could click.
        held.setattr(SkipToRehearsal, "advance", lambda *_: False)
        press(qtbot, window, "apply")
        assert window.answer.brief.outcome.startswith("Running the lab to Sat 22:00") and not window.form.isVisible()
        press(qtbot, window, "cancel job")
        qtbot.waitUntil(lambda: is_accepted(window))
    assert window.answer.text == "The rehearsal was canceled before the window started."
    press(qtbot, window, "apply")
    forecast = _forecast(qtbot, window)
    assert bridge.time_ns < forecast.start_ns and cluster_of(app).maintenance.state is PlanState.NONE

    press(qtbot, window, "apply")
    qtbot.waitUntil(lambda: bridge.pace.playing and bridge.pace.wanted_speed > 1)
    bridge.session.set_speed(AS_FAST_AS_POSSIBLE)
    qtbot.waitUntil(lambda: window.job.phase.is_over)
    window.redraw()
    plan, words = cluster_of(app).maintenance, visible_widget(app, MaintenanceDialog).answer.text
    assert (plan.state, plan.ended_ns, plan.release) == (PlanState.COMPLETED, forecast.night.end_ns, "2022")
    assert words.startswith(f"{vms[0].name} had downtime of up to ")
    assert words.splitlines()[1].endswith("Every VM ended where the plan said.")
    visible_widget(app, MaintenanceDialog).close()
    band, update = app.window.panes.page.status_line, "status cluster.functional-level"
    qtbot.waitUntil(lambda: any(one.objectName() == update for one in band.buttons))
    press(qtbot, band, update)
    assert visible_widget(app, QuestionDialog).windowTitle() == "Update cluster functional level"


def test_forecast_is_withheld_while_it_doesnt_match_the_form_or_the_lab(qtbot: QtBot, furnished: Furnish) -> None:
    app = _lab(furnished)
    bridge, window = app.bridge, _open(qtbot, app)
    assert bridge is not None
    form, first = window.form, _forecast(qtbot, window)
    for field, value, sentence in (
        (form.start, "25:00", "'25:00' isn't a day and a time."),
        (form.end, "Sat 21:00", "The window ends before it starts."),
        (form.at_once, 4, "Only 3 nodes are selected."),
        (form.nodes, (), "Select at least one node."),
    ):
        good, field.value = field.value, value  # type: ignore[attr-defined]  # fields of several types
        window.page.plan()
        assert label_text(window, f"{field.control.objectName()} problem").startswith(sentence)  # type: ignore[attr-defined]
        assert _is_withheld(window)
        field.value = good  # type: ignore[attr-defined]
    form.start.value = "sun 1"
    second = _forecast(qtbot, window)
    assert label_text(window, "window length") == "2 h"
    assert (form.end.value, second.end_ns - second.start_ns) == ("Sun 03:00", 120 * MINUTE_NS)

    bridge.submit(SetNotes(VmId(0), "Ask first."))
    qtbot.waitUntil(lambda: _is_withheld(window))
    third = _forecast(qtbot, window)
    bridge.session.skip_to(first.start_ns)
    qtbot.waitUntil(lambda: bridge.time_ns == first.start_ns)
    assert window.buttons.main.isEnabled() and window.planner.forecast is not None
    assert window.planner.forecast.night is third.night, "time alone doesn't plan again"
    bridge.session.skip_to(third.start_ns + 1)
    qtbot.waitUntil(lambda: _is_withheld(window))
    assert "clock has passed Sun 01:00" in label_text(window, "verdict") and not window.planner.is_busy
    press(qtbot, window, "plan again")
    assert _forecast(qtbot, window).start_ns == third.start_ns + DAY_NS


def test_transcript_supplies_the_times_for_the_next_plan(qtbot: QtBot, furnished: Furnish, tmp_path: Path) -> None:
    app = _lab(furnished)
    window, path = _open(qtbot, app), tmp_path / "night.txt"
    path.write_text("Something else.", "utf-8")
    window.files.read_transcript([str(path)])
    qtbot.waitUntil(lambda: "night.txt" in label_text(window, "problems"))
    path.write_text(_TRANSCRIPT, "utf-8")
    press(qtbot, window, "compare")
    _choose_file(window, path)
    qtbot.waitUntil(lambda: window.answer.text.startswith("This transcript is from LAB, not from "))
    assert window.transcript.isVisible() and window.transcript.list.topLevelItemCount() > 0
    press(qtbot, window, "use times")
    assert window.sheet.isVisible()
    choices = window.form.read()
    assert (choices.install_seconds, choices.restart_seconds) == (900.0, 300.0)


def test_ways_out_are_visible_and_reversible_and_choices_are_remembered(qtbot: QtBot, furnished: Furnish) -> None:
    app = _lab(furnished)
    window = _open(qtbot, app, node_ref(1))
    form = window.form
    assert form.nodes.value == (1,)
    form.protected.value = None
    picker = form.protection_list
    items = [picker.list.topLevelItem(row) for row in range(2)]
    assert [item and item.text(0) for item in items] == ["Tag: a&b", "<b>x</b>"]
    for item in filter(None, items):
        item.setCheckState(0, Qt.CheckState.Checked)
    form.restart.control.findChildren(QLineEdit)[0].selectAll()
    qtbot.keyClicks(form.restart.control, "7,5")
    qtbot.keyClick(form.restart.control, Qt.Key.Key_Return)
    assert form.restart.value == 450.0
    usual = form.read()
    assert (usual.protected_tags, usual.protected_vms) == (("a&b",), (0,))
    window.page.plan()
    way = Alternative("Try a&b", replace(usual, simultaneous_migrations=4, stays_down=(NodeId(1),), moves_back=False))
    window.apply_way_out(way)
    assert form.read() == way.choices
    assert window.sheet.back.text() == "Take back: Simulate the failure"
    press(qtbot, window, "take back")
    assert form.read() == usual and window.sheet.back.isHidden()
    window.apply_way_out(replace(way, choices=way.choices.without_failure))
    assert window.sheet.back.text() == "Take back: Try a&&b"
    press(qtbot, window, "take back")
    window.apply_way_out(way)
    assert label_text(window, "simultaneous_migrations") == "Simultaneous live migrations: 4"
    qtbot.mouseClick(window.findChildren(QToolButton, "remove simultaneous_migrations")[-1], Qt.MouseButton.LeftButton)
    assert form.read().simultaneous_migrations is None
    window.reject()

    again = _open(qtbot, app).form
    assert again.read() == replace(usual, nodes=(NodeId(1), NodeId(2), NodeId(0)), moves_back=False)
    again.mode.value = True
    assert _forecast(qtbot, visible_widget(app, MaintenanceDialog)).title.startswith("Upgrade 3 nodes")


@pytest.mark.checklist
def test_every_choice_is_visible_in_the_form() -> None:
    with_field = {"is_upgrade", "nodes", "start_ns", "end_ns", "install_seconds", "restart_seconds", "nodes_at_once"}
    with_field |= {"moves_back", "waits_for_repair", "protected_vms", "protected_tags", "unmovable"}
    assert set(MaintenanceChoices.__struct_fields__) == with_field | set(OTHER_CHOICES), (
        "Give the choice a field and list it here, or let the form show it through OTHER_CHOICES."
    )


def test_more_than_twelve_findings_are_shown_on_request(qtbot: QtBot) -> None:
    findings = RemarkList("What to know", "findings")
    qtbot.addWidget(findings)
    lines = [RemarkLine(number, Rating.WARNING, f"Finding {number}.") for number in range(20)]
    with qtbot.waitSignal(findings.rearranged):
        findings.show_lines(lines, is_new=True)
    assert ([row.line for row in findings.rows], findings.more.text()) == (lines[:3], "17 more")
    with qtbot.waitSignal(findings.rearranged):
        findings.more.click()
    assert [row.line for row in findings.rows] == lines and findings.more.text() == "Show less"


def test_plan_offers_the_fix_of_health_instead_of_leaving_out_a_node(qtbot: QtBot, furnished: Furnish) -> None:
    held = replace(small_vm(0, owner=0), highly_available=False)
    app = furnished(small_record((held, small_vm(1, owner=1)), 3, PROFILES["2019"]))
    window = _open(qtbot, app)

    def labels() -> list[str]:
        return [button.text() for row in window.sheet.findings.rows for button in row.buttons]

    def has_downtime() -> bool:
        return any(finding.kind is FindingKind.DOWNTIME for finding in _forecast(qtbot, window).findings)

    assert has_downtime()
    qtbot.waitUntil(lambda: Stage.WAYS_OUT in _forecast(qtbot, window).stages)
    qtbot.waitUntil(lambda: "Cluster it" in labels())
    assert [button.text() for button in window.sheet.findings.rows[0].buttons] == ["Cluster it"]
    window.sheet.findings.rows[0].buttons[0].click()
    qtbot.waitUntil(lambda: window.sheet.back.text() == "Take back: Cluster it")
    assert not has_downtime()
    assert window.buttons.reason.text() == "Before the night, run the lab's own runbook for: Cluster it."
    window.sheet.back.click()
    qtbot.waitUntil(lambda: not cluster_of(app).vms[held.id].highly_available)
    qtbot.waitUntil(window.sheet.back.isHidden)
    window.reject()


def test_plan_of_a_real_cluster_reminds_of_changes_made_elsewhere(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(
        replace(small_record((small_vm(0, owner=0),), 2, PROFILES["2019"]), collected="2026-11-25T08:00:00Z")
    )
    app.window.context.submit((SetNotes(VmId(0), "changed"),))
    window = _open(qtbot, app)
    reminder = "The plan needs the lab's change. Make it in the real cluster first."
    qtbot.waitUntil(lambda: window.buttons.reason.text() == reminder)
    window.reject()


def test_skip_ahead_passes_an_installation_at_once(qtbot: QtBot, furnished: Furnish) -> None:
    app = _lab(furnished)
    select_object(app, Ref(Kind.CLUSTER))
    app.window.context.submit((PatchNodes((NodeId(0),), install_seconds=3600.0),))
    app.bridge.session.skip_to(10 * MINUTE_NS)
    panes = app.window.panes
    assert panes is not None
    qtbot.waitUntil(lambda: app.bridge.time_ns >= 10 * MINUTE_NS and "installing" in panes.page.status_line.text)
    press(qtbot, panes.page.status_line, "status time.skip")
    qtbot.waitUntil(lambda: app.bridge.time_ns >= 60 * MINUTE_NS)


def test_rehearsal_that_stops_a_vm_as_planned_tells_that_in_the_second_line(qtbot: QtBot, furnished: Furnish) -> None:
    alone = replace(small_vm(0, owner=0), highly_available=False)
    app = furnished(small_record((alone, small_vm(1, owner=1)), 2, PROFILES["2019"]))
    window = _open(qtbot, app)
    _forecast(qtbot, window)
    window.buttons.main.click()
    qtbot.waitUntil(lambda: app.bridge.pace.playing and app.bridge.pace.wanted_speed > 1)
    app.bridge.session.set_speed(AS_FAST_AS_POSSIBLE)
    qtbot.waitUntil(lambda: window.job.phase.is_over)
    window.redraw()
    result, panes = visible_widget(app, MaintenanceDialog), app.window.panes
    assert panes is not None
    assert (result.answer.brief.sentence, result.answer.brief.rating) == ("Maintenance is done", Rating.GOOD)
    assert result.answer.brief.outcome.startswith(f"{alone.name} was down for ")
    qtbot.waitUntil(lambda: panes.page.status_line.text.startswith(f"Maintenance is done. {alone.name} was down for "))
    assert "No connection was lost" not in panes.page.status_line.text
    result.close()


def test_findings_keep_their_places_under_the_pointer(qtbot: QtBot) -> None:
    findings = RemarkList("What to know", "findings")
    qtbot.addWidget(findings)
    way = Alternative("Leave out a&b", MaintenanceChoices())
    note, worse = RemarkLine(1, Rating.WARNING, "note", (way,)), RemarkLine(2, Rating.BAD, "worse")
    findings.show_lines([note], is_new=True)
    findings.setAttribute(Qt.WidgetAttribute.WA_UnderMouse)
    findings.show_lines([worse, note], is_new=False)
    assert [row.line for row in findings.rows] == [note, worse]
    button = findings.findChild(QPushButton, "way out")
    assert button is not None
    with qtbot.waitSignal(findings.way_chosen) as chosen:
        button.click()
    assert chosen.args == [way]
    findings.show_lines([worse, note], is_new=True)
    assert [row.line for row in findings.rows] == [worse, note]


def test_estimate_is_shown_as_unchecked_until_the_forecast_replaces_it(
    qtbot: QtBot, furnished: Furnish, monkeypatch: pytest.MonkeyPatch
) -> None:
    may_go_on, state_at_start = threading.Event(), Planner.state_at_start

    def held_up(planner: Planner, state: bytes) -> bytes:
        may_go_on.wait(60.0)
        return state_at_start(planner, state)

    monkeypatch.setattr(Planner, "state_at_start", held_up)
    monkeypatch.setattr("hvgui.lab.maintenance.first_estimate.has_restless_memory", lambda _: True)
    window = _open(qtbot, _lab(furnished))
    try:
        qtbot.waitUntil(lambda: window.sheet.chart.chart is not None)
        assert label_text(window, "verdict").startswith("Judging by one node, it takes about")
        assert label_text(window, "verdict").endswith("is still being checked.")
        assert window.sheet.chart.summary() == "Unfinished: the night is still being checked."
        assert _is_withheld(window)
    finally:
        may_go_on.set()
    _forecast(qtbot, window)
    assert window.answer.brief.figures[0].label == "end"
