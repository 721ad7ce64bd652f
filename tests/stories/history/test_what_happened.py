"""Cluster Events opens on what happened since the user last looked."""

import threading
from collections.abc import Callable
from datetime import UTC, datetime
from pathlib import Path

import pytest
from msgspec.structs import replace
from PySide6.QtCore import QEvent, Qt
from PySide6.QtGui import QHelpEvent
from PySide6.QtWidgets import QApplication, QFileDialog, QLabel
from pytestqt.qtbot import QtBot

from hvgui import Lab
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.results.incident import IncidentKind, SpanState, WhatHappened
from hvgui.cluster.values.calendar import DAY_NS
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import NANOSECONDS, nanoseconds
from hvgui.gui.features.history.incidents.page import WhatHappenedPage
from hvgui.gui.features.new_lab.readings_dialog import ReadingsPage
from hvgui.gui.model.objects import Kind, Ref, vm_ref
from hvgui.gui.model.vm_facts import VM_FACTS
from hvgui.gui.shell.application import Application
from hvgui.gui.shell.help.context_help import topic_of_page
from hvgui.lab.incidents.from_logs import account as log_account
from hvgui.requests.nodes.failures import CrashNode
from tests.harness.answers.made_up_incidents import crash, evening, logged, night_of, restarted, span
from tests.harness.answers.written_logs import WrittenLogs
from tests.harness.engine.site_labs import NORTH, stored, two_sites
from tests.harness.inventories.written_inventory import write_inventory
from tests.harness.real_cluster.followed_window import FollowedWindow
from tests.harness.window.cut_text import cut_texts
from tests.harness.window.page_checks import MIN_PICTURE_PIXELS
from tests.harness.window.user_actions import press, run_command, select_object, visible_widget

pytestmark = pytest.mark.slow

EVENTS = Ref(Kind.EVENTS)


def two_vms() -> ClusterRecord:
    return two_sites(stored(0, 0, NORTH), stored(1, 0, NORTH))


class Morning:
    """A user who looks at Cluster Events."""

    def __init__(self, qtbot: QtBot, app: Application) -> None:
        assert app.window.panes is not None
        self.qtbot = qtbot
        self.app = app
        self.panes = app.window.panes
        self.view = self.panes.cluster_view
        app.window.resize(1280, 772)

    def visit(self) -> WhatHappenedPage:
        select_object(self.app, Ref(Kind.NODES))
        select_object(self.app, EVENTS)
        page = self.panes.details.shown_tab
        assert isinstance(page, WhatHappenedPage)
        return page

    def hear(self, monkeypatch: pytest.MonkeyPatch, happened: WhatHappened) -> None:
        monkeypatch.setattr(self.view, "what_happened", lambda: happened)
        self.view.happened_changed.emit()

    def run_to(self, seconds: float) -> None:
        self.view.bridge.session.skip_to(nanoseconds(seconds))
        self.qtbot.waitUntil(lambda: self.view.time_ns >= nanoseconds(seconds))

    @property
    def header(self) -> str:
        return self.panes.page.header.findChild(QLabel, "header line").accessibleName()

    @property
    def sentence(self) -> str:
        answer = self.panes.details.happened.contents.detail.answer
        return f"{answer.words.text()}. {answer.outcome.text()}"

    def lines(self, name: str) -> list[str]:
        return [label.text() for label in self.panes.details.findChildren(QLabel, name) if label.isVisible()]


@pytest.fixture
def morning(qtbot: QtBot, furnished: Callable[[ClusterRecord], Application]) -> Morning:
    return Morning(qtbot, furnished(two_vms()))


def test_failure_in_a_lab_grows_as_forecast_and_is_listed_on_its_vms(qtbot: QtBot, morning: Morning) -> None:
    page = morning.visit()
    chart = page.detail.chart
    assert "simulation" in morning.sentence
    assert not page.list.isVisible()
    assert topic_of_page(page, Kind.EVENTS) == "what-happened"

    morning.run_to(10)
    morning.view.bridge.submit(CrashNode(NodeId(0)))
    qtbot.waitUntil(lambda: len(chart.rows) == 2 and bool(chart.rows[1].coming))
    forecast = chart.rows[1]
    assert "Forecast: starting until" in chart.chart.spots[1][-1].text
    assert "1 outage" in morning.header
    morning.run_to(60)
    qtbot.waitUntil(lambda: chart.place_of((1, 1)).width() > 30)
    width = chart.place_of((1, 1)).width()
    morning.run_to(160)
    qtbot.waitUntil(lambda: chart.place_of((1, 1)).width() > 2 * width)

    morning.run_to(420)
    qtbot.waitUntil(lambda: "all run again" in morning.sentence)
    result = chart.rows[1]
    assert not result.coming
    assert result.spans[-1].ended_ns == pytest.approx(forecast.coming[-1].ended_ns, abs=NANOSECONDS)
    assert forecast.ending.split()[-1] in result.ending
    assert morning.panes.page.status_line.text == ""
    assert morning.panes.activity.is_folded

    assert result.title == "VM00 and 1 more"
    assert chart.height() >= MIN_PICTURE_PIXELS
    folded_place = chart.place_of((1, 0))
    for key in (Qt.Key.Key_Down, Qt.Key.Key_Down, Qt.Key.Key_Return, Qt.Key.Key_Down):
        qtbot.keyClick(chart, key)
    assert chart.place_of((1, 0)).top() == folded_place.top()
    member = chart.rows[2]
    qtbot.keyClick(chart, Qt.Key.Key_Return)
    qtbot.waitUntil(lambda: morning.panes.details.ref == vm_ref(0))
    (outage,) = morning.lines("vm outage")
    assert outage == f"NODE1 failed. {member.tip}"
    qtbot.waitUntil(lambda: cut_texts(morning.panes.details) == [])
    press(qtbot, morning.panes.details, "show outage")
    assert page.isVisible()
    assert morning.header == "Since you last looked, at 00:07:00: nothing new found."

    press(qtbot, page, "go to incident")
    qtbot.waitUntil(lambda: morning.view.bridge.is_in_past and morning.view.time_ns == nanoseconds(10))

    morning.view.bridge.session.look_at(nanoseconds(400))
    qtbot.waitUntil(lambda: morning.view.time_ns == nanoseconds(400))
    uptime = VM_FACTS["uptime"].of(morning.view, morning.view.cluster.vms[0])
    assert 0 < uptime.amount <= 400 - result.spans[-1].began_ns / NANOSECONDS


def test_night_is_listed_newest_first_and_saved_as_a_report(
    qtbot: QtBot, morning: Morning, monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    night = replace(night_of(*evening(), crash()), unplaced=(logged(0, "<b>Odd</b>", 1673, "HOST1"),))
    morning.hear(monkeypatch, night)
    page = morning.visit()
    assert morning.header.endswith("1 outage, 1 drain, 1 change, 1 gap, 1 error with no known cause.")
    assert morning.lines("evidence source") == ["Event 1135 on 3 nodes", "Event 41 on HOST3"]
    assert not page.detail.go_to.isEnabled()
    assert "before this lab began" in page.detail.go_to.toolTip()
    qtbot.waitUntil(lambda: cut_texts(page) == [])

    chart = page.detail.chart
    qtbot.mouseClick(chart, Qt.MouseButton.LeftButton, pos=chart.place_of((4, 0)).center().toPoint())
    assert len(chart.rows) == 6 + 8
    qtbot.keyClick(chart, Qt.Key.Key_Return)
    assert len(chart.rows) == 6

    for words in ("1 setting changed", "HOST1 was drained", "Not followed for 2 h", "no known cause"):
        qtbot.keyClick(page.list, Qt.Key.Key_Down)
        assert words in morning.sentence
    assert morning.lines("evidence") == ["<b>Odd</b>"]

    run_command(morning.app, "cluster.incident-report")
    dialog = visible_widget(morning.app, QFileDialog)
    dialog.fileSelected.emit(str(tmp_path / "ticket.html"))
    dialog.reject()
    qtbot.waitUntil((tmp_path / "ticket.html").exists)
    assert "<td>APP7</td>" in (tmp_path / "ticket.html").read_text(encoding="utf-8")


def test_quiet_night_is_one_sentence_and_older_incidents_stay_reachable(
    morning: Morning, monkeypatch: pytest.MonkeyPatch
) -> None:
    night = night_of(*evening(), crash())
    morning.hear(monkeypatch, night)
    morning.visit()
    morning.panes.details.open_tab("events")
    morning.hear(monkeypatch, replace(night, ended_ns=DAY_NS))
    page = morning.visit()
    assert morning.sentence == "No failure found. There is no failure in the polls and Windows' logs since 08:00:00."
    assert not page.detail.chart.isVisible()

    select_object(morning.app, Ref(Kind.NODES))
    morning.view.incident_wanted.emit("drain")
    assert page.isVisible()
    morning.hear(monkeypatch, night_of(*night.incidents, replace(crash(), key="another")))
    assert "HOST1 was drained" in morning.sentence


def test_night_is_not_quiet_while_a_node_stays_down(morning: Morning, monkeypatch: pytest.MonkeyPatch) -> None:
    node = replace(crash().parts[0], spans=(span(SpanState.DOWN, 0, None),))
    night = night_of(replace(crash(), parts=(node,)))
    morning.hear(monkeypatch, night)
    morning.visit()
    select_object(morning.app, Ref(Kind.NODES))
    morning.hear(monkeypatch, replace(night, ended_ns=DAY_NS))
    morning.visit()
    assert "HOST3 crashed" in morning.sentence


def test_cause_is_among_the_first_evidence_and_names_stay_text_in_tooltips(
    qtbot: QtBot, morning: Morning, monkeypatch: pytest.MonkeyPatch
) -> None:
    removed, cause = crash().evidence
    earlier = [replace(removed, sentence=f"Line {number}") for number in range(9)]
    account = replace(crash(restarted("<b>VM</b>", 3_000)), evidence=(*earlier, cause))
    morning.hear(monkeypatch, night_of(account))
    page = morning.visit()
    assert morning.lines("evidence")[3:] == [cause.sentence]
    press(qtbot, page, "more evidence")
    assert len(morning.lines("evidence")) == 10

    chart = page.detail.chart
    place = chart.place_of((5, 1)).center().toPoint()
    QApplication.sendEvent(chart, QHelpEvent(QEvent.Type.ToolTip, place, chart.mapToGlobal(place)))
    (tip,) = (window for window in QApplication.topLevelWidgets() if window.objectName() == "qtooltip_label")
    assert tip.text().startswith("<b>VM</b>\nDown from 03:12:00 to 04:01:20")
    assert tip.textFormat() is Qt.TextFormat.PlainText
    tip.close()


def test_outage_of_a_followed_cluster_leads_to_its_recorded_moment(
    qtbot: QtBot, follow: Callable[..., FollowedWindow]
) -> None:
    followed = follow(two_vms())
    morning = Morning(qtbot, followed.app)
    page = morning.visit()
    followed.read(30)
    followed.simulated.apply(CrashNode(followed.node("NODE1", simulated=True)))
    followed.read(420, every=15)
    qtbot.waitUntil(lambda: "run again" in morning.sentence)
    assert len(page.detail.chart.rows) == 2
    assert "Poll" in morning.lines("evidence source")
    press(qtbot, page, "go to incident")
    qtbot.waitUntil(lambda: followed.bridge.is_in_past)
    assert "NODE1" in morning.sentence


def test_long_line_of_the_list_is_wrapped(qtbot: QtBot, morning: Morning, monkeypatch: pytest.MonkeyPatch) -> None:
    morning.hear(monkeypatch, night_of(replace(crash(), vms=())))
    entries = morning.visit().list
    qtbot.waitUntil(lambda: not entries.has_third_line)
    height = entries.visualRect(entries.currentIndex()).height()
    morning.hear(monkeypatch, night_of(replace(crash(), vms=(), has_all_vms=False)))
    qtbot.waitUntil(lambda: entries.visualRect(entries.currentIndex()).height() > height)
    assert " ".join(entries.lines_of(0)) == "03:12:00. It isn't known whether VMs were interrupted"


def test_imported_logs_are_not_interpreted_on_the_main_thread(
    qtbot: QtBot, furnished: Callable[[ClusterRecord], Application], monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    for hour in (8, 9):
        logs = WrittenLogs("NODE1 NODE2", seconds=hour * 3600)
        logs.unclean_start((hour - 1) * 3600, f"NODE{hour - 7}")
        collected = datetime(2026, 11, 2, hour, tzinfo=UTC)
        write_inventory(two_vms(), tmp_path / f"{hour}.json", collected, logs=logs.excerpts())
    record = Lab.inventory(tmp_path / "8.json").world.cluster.record()
    threads = []
    interpret = log_account.account_of_logs

    def watched(*arguments: object, **options: object) -> WhatHappened:
        threads.append(threading.current_thread())
        return interpret(*arguments, **options)

    monkeypatch.setattr("hvgui.lab.incidents.imported_logs.account_of_logs", watched)
    morning = Morning(qtbot, furnished(record))
    assert len(morning.view.what_happened().outages) == 1
    run_command(morning.app, "file.readings")
    readings = visible_widget(morning.app, ReadingsPage)
    readings.add_files([str(tmp_path / "9.json")])
    qtbot.waitUntil(lambda: len(morning.view.what_happened().outages) == 2)
    readings.window().reject()
    assert threads
    assert threading.main_thread() not in threads


def test_only_further_changes_count_as_new(morning: Morning, monkeypatch: pytest.MonkeyPatch) -> None:
    changes = next(account for account in evening() if account.kind is IncidentKind.CHANGES)
    morning.hear(monkeypatch, night_of(changes))
    morning.visit()
    select_object(morning.app, Ref(Kind.NODES))
    morning.hear(monkeypatch, night_of(replace(changes, evidence=3 * changes.evidence)))
    morning.visit()
    assert morning.header.endswith(": 2 changes.")


def test_outage_that_a_lab_begins_in_has_no_moment_to_go_to(
    qtbot: QtBot, furnished: Callable[[ClusterRecord], Application]
) -> None:
    lab = Lab(two_vms())
    lab.crash("NODE1")
    lab.run(minutes=1)
    detail = Morning(qtbot, furnished(lab.world.cluster.record())).visit().detail
    assert detail.account.is_simulated
    assert "before this lab began" in detail.go_to.toolTip()
