"""The morning after a bad night: an administrator reads the cluster, and looks through Windows' events."""

import csv
import json
from collections.abc import Callable
from pathlib import Path

import pytest
from msgspec.structs import replace
from PySide6.QtCore import Qt
from PySide6.QtWidgets import QLabel
from pytestqt.qtbot import QtBot

from hvgui import Lab
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.vms import NetworkAdapter, VmState
from hvgui.cluster.values.ids import NodeId
from hvgui.exchange.building.sample_catalog import BAD_NIGHT_FILE
from hvgui.gui.features.history.incidents.windows_events import WindowsEventList
from hvgui.gui.model.objects import Kind, Ref, node_ref, vm_ref
from hvgui.gui.shell.application import Application
from hvgui.gui.shell.time_row import TimeRow
from hvgui.requests.nodes.failures import CrashNode
from hvgui.requests.vms.lifecycle import TurnOffVm
from hvgui.shipped import shipped_file
from tests.harness.clusters.small_cluster import CLIENTS, small_record, small_vm
from tests.harness.real_cluster.followed_failures import FailingCluster
from tests.harness.real_cluster.followed_window import FollowedWindow
from tests.harness.real_cluster.stepped_source import SteppedSource
from tests.harness.window.user_actions import label_text, select_object

pytestmark = pytest.mark.slow

EVENTS = Ref(Kind.EVENTS)


@pytest.fixture(scope="module")
def bad_night() -> ClusterRecord:
    return Lab.inventory(shipped_file(f"samples/{BAD_NIGHT_FILE}")).world.cluster.record()


@pytest.fixture
def app(furnished: Callable[[ClusterRecord], Application], bad_night: ClusterRecord) -> Application:
    return furnished(bad_night)


def ids_in(events: WindowsEventList) -> set[int]:
    return {event.number for event in events.model.rows}


def test_all_events_lists_what_windows_logged(qtbot: QtBot, app: Application, tmp_path: Path) -> None:
    panes = app.window.panes
    panes.show_tab(EVENTS, "events")
    page = panes.details.shown_tab
    events = page.windows_events
    qtbot.waitUntil(lambda: events.model.rowCount() == len(panes.cluster_view.what_happened().events))
    assert panes.list_in_sight(None) is events.table
    titles, newest, *_ = events.table.written()
    assert titles == ["Time", "Level", "Node", "ID", "Event", "Fields"]
    assert newest[:5] == ["22 Oct 06:55:00", "Error", "LARK-HV4", "21024", "The migration of PAYROLL failed."]
    assert newest[5].startswith("PAYROLL | ")

    events.level.setCurrentText("Errors")
    qtbot.waitUntil(lambda: ids_in(events) == {41, 1135, 1196, 18590, 19100, 21024})
    qtbot.keyClicks(events.tools.search, "in use")
    qtbot.waitUntil(lambda: ids_in(events) == {19100})
    events.table.setCurrentIndex(events.model.index(0, 0))
    assert "a file is in use by another process" in label_text(events, "windows event")
    events.export_to(str(tmp_path / "events.csv"))
    with (tmp_path / "events.csv").open(encoding="utf-8-sig", newline="") as file:
        exported = list(csv.DictReader(file))
    assert (len(exported), exported[0]["time"]) == (8, "2026-10-21T23:35:00+02:00")

    page.of_hvgui.click()
    assert panes.list_in_sight(None) is page.area.pane.view
    page.of_windows.click()
    qtbot.keyClick(events.table, Qt.Key.Key_Return)
    assert panes.cluster_view.cluster.vms[panes.details.ref.vm].name == "FILES2"


def test_message_is_searched_and_shown_whole_as_text(
    qtbot: QtBot, furnished: Callable[[ClusterRecord], Application], tmp_path: Path
) -> None:
    message = "<b>Bold</b> words. " + "More of them. " * 100 + "\r\nThe needle"
    inventory = json.loads(shipped_file(f"samples/{BAD_NIGHT_FILE}").read_bytes())
    failed = next(event for log in inventory["incidentLogs"] for event in log["Events"] if event["Id"] == 21024)
    failed["Message"] = message
    (tmp_path / "worded.json").write_text(json.dumps(inventory))
    panes = furnished(Lab.inventory(tmp_path / "worded.json").world.cluster.record()).window.panes
    panes.show_tab(EVENTS, "events")
    events = panes.details.shown_tab.windows_events
    qtbot.keyClicks(events.tools.search, "them. the needle")
    qtbot.waitUntil(lambda: ids_in(events) == {21024})
    events.table.setCurrentIndex(events.model.index(0, 0))
    assert f"Message: {' '.join(message.split())}\n" in label_text(events, "windows event")
    assert events.findChild(QLabel, "windows event").textFormat() is Qt.TextFormat.PlainText


def test_vm_node_and_volume_show_their_own_events(qtbot: QtBot, app: Application, bad_night: ClusterRecord) -> None:
    panes = app.window.panes
    vms = {vm.name: vm_ref(vm.id) for vm in bad_night.vms}
    for ref, ids in (
        (vms["BUILD2"], {18514, 18590}),
        (vms["DC1"], {1681, 18500}),
        (node_ref(NodeId(2)), {12, 41, 1062, 1135, 1673, 1680, 1681, 18500}),
        (Ref(Kind.VOLUME, 0), set()),
    ):
        panes.show_tab(ref, "own events")
        events = panes.details.shown_tab
        assert isinstance(events, WindowsEventList)
        qtbot.waitUntil(lambda events=events, ids=ids: ids_in(events) == ids)


def test_repeats_are_one_entry_and_no_moment_seems_to_lie_ahead(app: Application) -> None:
    select_object(app, EVENTS)
    panes = app.window.panes
    page = panes.details.shown_tab
    texts = [page.list.rows.texts(row) for row in range(page.list.rows.rowCount())]
    assert [entry.title for entry in texts] == [
        "The migration of PAYROLL failed",
        "LARK-HV3 crashed",
        "The guest of BUILD2 crashed 24 times",
        "The disk merge of FILES2 failed 8 times",
        "TEST2 was turned off",
        "Errors with no known cause",
    ]
    assert label_text(app.window, "clock") == "Lab time 00:00:00"
    assert texts[1].line.startswith("03:12, 4 h before the lab began.")
    assert label_text(page, "incident sentence") == "LARK-HV3 crashed at 03:12 on Thu 22 Oct"
    assert "before this lab began" in label_text(page, "earlier than the lab")
    assert not page.detail.go_to.isVisible()
    page.select(panes.cluster_view.what_happened().outages[5].key)
    assert "24 times" in label_text(page, "incident sentence")


def test_simulated_crash_has_no_date_that_competes_with_the_logs(qtbot: QtBot, app: Application) -> None:
    select_object(app, EVENTS)
    rows = app.window.panes.details.shown_tab.list.rows
    app.bridge.submit(CrashNode(NodeId(0)))
    qtbot.waitUntil(lambda: rows.texts(0).title == "LARK-HV1 failed")
    assert rows.texts(0).line.startswith("Lab time 00:00:00.")
    assert rows.texts(0).sentence.startswith("LARK-HV1 failed at lab time 00:00:00.")
    assert "before the lab began" in rows.texts(1).line
    app.window.findChild(TimeRow).show_clock(app.bridge.cluster.calendar.read_ns)
    assert label_text(app.window, "clock").startswith("Thu 22 Oct, ")


@pytest.mark.parametrize(
    ("state", "expected"),
    [(VmState.RUNNING, ""), (VmState.CRITICAL, "VM00: Failed"), (VmState.PAUSED_CRITICAL, "VM00: Paused")],
)
def test_status_line_names_what_was_already_failed(
    furnished: Callable[[ClusterRecord], Application], state: VmState, expected: str
) -> None:
    vm = replace(small_vm(state=state), is_failed=state is VmState.CRITICAL)
    app = furnished(small_record((vm,)))
    select_object(app, EVENTS)
    line = app.window.panes.page.status_line
    assert line.sentence.startswith(expected)
    assert line.isVisible() is bool(expected)


def test_status_line_names_a_vm_without_its_network(furnished: Callable[[ClusterRecord], Application]) -> None:
    record = small_record((replace(small_vm(), adapters=(NetworkAdapter("Network Adapter", "", CLIENTS),)),))
    links = tuple(replace(link, up=link.network != CLIENTS) for link in record.links)
    app = furnished(replace(record, links=links))
    select_object(app, EVENTS)
    assert app.window.panes.page.status_line.sentence.startswith("3 objects need attention. VM00: No network.")


def test_status_line_names_each_failed_vm_once(furnished: Callable[[ClusterRecord], Application]) -> None:
    vms = tuple(replace(small_vm(number, state=VmState.CRITICAL), is_failed=True) for number in range(2))
    app = furnished(small_record(vms))
    select_object(app, EVENTS)
    assert app.window.panes.page.status_line.sentence == "2 objects need attention. VM00: Failed. VM01: Failed."


def test_events_of_a_followed_cluster_arrive_and_leave_the_selection(
    qtbot: QtBot, follow: Callable[..., FollowedWindow]
) -> None:
    followed = follow(SteppedSource(FailingCluster()))

    def read_logs() -> None:
        followed.source.deliver(followed.simulated.log_reading())
        followed.read(120, every=20)

    followed.simulated.apply(TurnOffVm(min(followed.simulated.world.cluster.vms_on(0))))
    read_logs()
    followed.panes.show_tab(EVENTS, "events")
    events = followed.panes.details.shown_tab.windows_events
    qtbot.waitUntil(lambda: ids_in(events) == {18502})
    events.table.setCurrentIndex(events.model.index(0, 0))
    followed.simulated.apply(CrashNode(NodeId(2)))
    followed.read(60, every=20)
    read_logs()
    qtbot.waitUntil(lambda: 1135 in ids_in(events))
    assert [event.number for event in events.table.chosen_rows()] == [18502]
    followed.panes.show_tab(node_ref(followed.node("NODE3")), "own events")
    own = followed.panes.details.shown_tab
    qtbot.waitUntil(lambda: 1135 in ids_in(own))
    assert 18502 not in ids_in(own)
