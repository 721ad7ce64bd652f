"""New tasks appear at the top, show progress, and keep their results. Events can be filtered and followed."""

import csv
from pathlib import Path

import msgspec
import pytest
from PySide6.QtCore import QEvent, Qt
from PySide6.QtTest import QAbstractItemModelTester
from PySide6.QtWidgets import QApplication, QLineEdit, QToolButton
from pytestqt.qtbot import QtBot

from hvgui.cluster.records.events import Event, EventDetails, Level, help_for
from hvgui.cluster.records.tasks import MigrationResult, Operation, Operations, Phase, Task, TaskKind, TaskState
from hvgui.cluster.releases.profiles import DEFAULT_PROFILE, PROFILES
from hvgui.cluster.results.metrics import MigrationProgress
from hvgui.cluster.results.tones import Ink
from hvgui.cluster.values.ids import NetworkId, NodeId, TaskId, VmId, VolumeId
from hvgui.cluster.values.units import GIB, nanoseconds
from hvgui.engine.state.operations import AT_ONCE, ENDINGS
from hvgui.gui.details.current_status import task_status
from hvgui.gui.features.history.event_log import EventPane
from hvgui.gui.features.history.event_model import EventModel, _explained_with, is_about
from hvgui.gui.features.history.task_list import TaskModel, TaskView, ref_of_operation
from hvgui.gui.jobs.listing.names import OTHER_OPERATIONS
from hvgui.gui.jobs.listing.running import running_jobs
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.job_clock import job_clock_of
from hvgui.gui.model.labels.vms import vm_activity
from hvgui.gui.model.objects import Kind, Ref, link_ref, node_ref, vm_ref
from hvgui.gui.model.tree_text import state_text
from hvgui.gui.shell.menus.all_commands import JOB_KINDS
from hvgui.gui.style.translate import use_terms_of
from hvgui.gui.tables.vm_columns import VM_TABLE
from hvgui.lab.messages.frames import JobEnds
from hvgui.requests.catalogue import REQUEST_TYPES
from tests.harness.window.mock_session import MockSession


def _task(number: int, phase: Phase = Phase.COPYING) -> Task:
    state = TaskState.QUEUED if phase is Phase.QUEUED else TaskState.RUNNING
    return Task(
        TaskId(number),
        TaskKind.LIVE_MIGRATION,
        VmId(number),
        NodeId(0),
        NodeId(1),
        state,
        phase,
        0,
        None if phase is Phase.QUEUED else 0,
        pass_number=2,
    )


def _progress(number: int) -> MigrationProgress:
    return MigrationProgress(TaskId(number), 0, Phase.COPYING, 2, GIB, 3 * GIB, 2 * GIB, 1e6, 1e8, 20.0, 40.0)


@pytest.fixture
def model(office_facts: ClusterView) -> TaskModel:
    made = TaskModel(office_facts)
    QAbstractItemModelTester(made, QAbstractItemModelTester.FailureReportingMode.Fatal, made)
    return made


def _catch_up(bridge: Bridge, cluster_view: ClusterView) -> None:
    bridge.tick()
    cluster_view.flush()


def _row(model: TaskModel, row: int) -> list[str]:
    return [str(model.index(row, column).data()) for column in range(model.columnCount())]


def _bars(model: TaskModel, view: ClusterView) -> set[int | None]:
    """Return how full the bars of the only task are: in both lists, in its chip and in the status line."""
    (task,) = view.cluster.tasks.values()
    (job,) = running_jobs(view)
    cells = (model.cell(model.index(0, 2)), VM_TABLE.column("state").cell(view, view.cluster.vms[task.vm]))
    shares = (job.done_share, task_status(view, task).done_share or 0.0)
    return {cell.per_mille if cell else None for cell in cells} | {round(1000 * share) for share in shares}


@pytest.mark.slow
def test_a_migration_shows_pass_percent_and_time_left(
    model: TaskModel, office_bridge: Bridge, office_facts: ClusterView, mock_session: MockSession
) -> None:
    task = _task(3)
    mock_session.time_ns = nanoseconds(37)
    vm = mock_session.cluster.vms[VmId(3)]
    mock_session.put(task, msgspec.structs.replace(vm, task=task.id))
    mock_session.say(migrations=(_progress(3),))
    _catch_up(office_bridge, office_facts)
    assert _row(model, 0)[2] == "Copying, 25 % of pass 2", "A guess would contradict the forecast that is coming."
    # Until then, the bar goes by steps: setup, the first pass, and an eighth of the step for later passes.
    assert _bars(model, office_facts) == {round(1000 * (1.0 + 3.0 + 2.5 / 8) / 9.5)}
    job_clock_of(office_bridge)._on_answer(JobEnds({task.id: nanoseconds(67)}, nanoseconds(67)))
    words = _row(model, 0)
    assert words[:5] == [
        vm.name,
        f"Live migration to {mock_session.cluster.nodes[NodeId(1)].name}",
        "Copying, 25 % of pass 2, about 30 s left",
        "Cancel",
        "00:37",
    ]
    assert words[7] == "30 s"
    assert _bars(model, office_facts) == {round(1000 * 37 / 67)}
    assert state_text(office_facts, vm_ref(vm.id)) == "pass 2", "A percentage would contradict the bar below it."
    assert "25 % of pass 2" in vm_activity(office_facts, office_facts.cluster.vms[VmId(3)])


@pytest.mark.slow
def test_ended_tasks_keep_their_results(
    model: TaskModel, office_bridge: Bridge, office_facts: ClusterView, mock_session: MockSession
) -> None:
    mock_session.put(_task(0), _task(1))
    _catch_up(office_bridge, office_facts)
    result = MigrationResult(41.5, 3, 0.085, 5 * GIB, converged=True, connections_lost=2)
    ended = msgspec.structs.replace(
        _task(0), state=TaskState.SUCCEEDED, phase=Phase.ENDED, ended_ns=nanoseconds(41.5), result=result
    )
    mock_session.end(ended)
    mock_session.put(_task(2))
    _catch_up(office_bridge, office_facts)
    assert model.rowCount() == 3
    assert model.under_way == 2
    words = _row(model, 2)
    assert words[2:5] == ["Succeeded, blackout 85 ms, 2 connections lost", "", "00:42"]
    assert words[6] == "Succeeded, 3 passes"
    assert words[8] == "42 s, blackout 85 ms, 5 GB sent, 2 connections lost"
    failed = msgspec.structs.replace(_task(1), state=TaskState.FAILED, phase=Phase.ENDED, message="The link was cut.")
    mock_session.end(failed)
    _catch_up(office_bridge, office_facts)
    assert [_row(model, row)[2] for row in (1, 2)] == ["The link was cut.", words[2]], "the newest first"


def test_a_task_that_begins_and_ends_between_two_refreshes_is_seen(
    model: TaskModel, office_bridge: Bridge, office_facts: ClusterView, mock_session: MockSession
) -> None:
    mock_session.put(_task(5))
    mock_session.end(msgspec.structs.replace(_task(5), state=TaskState.CANCELLED, phase=Phase.ENDED))
    _catch_up(office_bridge, office_facts)
    assert model.rowCount() == 1
    assert _row(model, 0)[2] == "Canceled"


@pytest.mark.slow
def test_operation_is_shown_in_progress_and_with_how_it_ended(
    model: TaskModel, office_bridge: Bridge, office_facts: ClusterView, mock_session: MockSession
) -> None:
    mock_session.put(_task(1))
    _catch_up(office_bridge, office_facts)
    name = mock_session.cluster.nodes[NodeId(0)].name
    drain = Operation(TaskId(2), "drain-node", name, asked_ns=0, node=NodeId(0))
    mock_session.time_ns = nanoseconds(12)
    mock_session.put(Operations().begun(drain))
    _catch_up(office_bridge, office_facts)
    assert (model.rowCount(), model.under_way) == (2, 2)
    assert _row(model, 0) == [name, "Drain", "In progress", "", "00:12", "", "In progress", "", ""]
    why = f"WEB1 can't leave {name} because it is paused."
    ended = msgspec.structs.replace(drain, state=TaskState.FAILED, ended_ns=nanoseconds(20), message=why)
    mock_session.put(Operations(ended=(ended,)))
    _catch_up(office_bridge, office_facts)
    assert (model.rowCount(), model.under_way) == (2, 1)
    assert _row(model, 1) == [name, "Drain", why, "", "00:20", "", "Failed", "", why], "below what is under way"
    assert ref_of_operation(office_facts.cluster, ended) == node_ref(0)


def test_an_operation_that_is_the_only_task_is_followed_to_its_end(
    model: TaskModel, office_bridge: Bridge, office_facts: ClusterView, mock_session: MockSession
) -> None:
    drain = Operation(TaskId(2), "drain-node", "HV01", asked_ns=0, node=NodeId(0))
    mock_session.put(Operations().begun(drain))
    _catch_up(office_bridge, office_facts)
    assert model.under_way == 1
    mock_session.put(Operations(ended=(msgspec.structs.replace(drain, state=TaskState.SUCCEEDED, ended_ns=1),)))
    _catch_up(office_bridge, office_facts)
    assert _row(model, 0)[2] == "Succeeded"


@pytest.mark.checklist
def test_every_followed_request_has_a_caption() -> None:
    named = [*JOB_KINDS.operations, *OTHER_OPERATIONS]
    assert sorted(named) == sorted({*ENDINGS, *AT_ONCE}), (
        "Name the operation in its job's JobKind, or in OTHER_OPERATIONS in gui/jobs/listing/names.py."
    )
    assert set(named) - set(REQUEST_TYPES) == {"repair-volume", "rebalance-pool"}, "only these need no request"


@pytest.mark.slow
def test_task_is_canceled_from_its_row(
    qtbot: QtBot, model: TaskModel, office_bridge: Bridge, office_facts: ClusterView, mock_session: MockSession
) -> None:
    view = TaskView(model)
    qtbot.addWidget(view)
    view.resize(1200, 200)
    view.show()
    mock_session.put(_task(1))
    _catch_up(office_bridge, office_facts)
    place = view.visualRect(model.index(0, 3)).center()
    with qtbot.waitSignal(view.cancel_wanted) as told:
        qtbot.mouseClick(view.viewport(), Qt.MouseButton.LeftButton, pos=place)
    assert told.args is not None
    assert told.args[0].task == TaskId(1)


def test_events_are_filtered_and_copied(qtbot: QtBot, office_bridge: Bridge, mock_session: MockSession) -> None:
    pane = EventPane(office_bridge)
    qtbot.addWidget(pane)
    QAbstractItemModelTester(pane.model, QAbstractItemModelTester.FailureReportingMode.Fatal, pane.model)
    events = tuple(
        Event(number, nanoseconds(number), level, "test", f"{level.name.lower()} of WEB{number}", vm=VmId(number))
        for number, level in enumerate((Level.INFORMATION, Level.WARNING, Level.ERROR, Level.INFORMATION))
    )
    mock_session.say(events=events)
    office_bridge.tick()
    assert pane.model.rowCount() == 4
    pane.model.narrow(Level.WARNING, "")
    assert [event.serial for event in pane.model.rows] == [2, 1], "the newest first"
    pane.model.narrow(Level.INFORMATION, "web3")
    assert [event.serial for event in pane.model.rows] == [3]
    pane.view.selectAll()
    pane.view.copy()
    assert (
        QApplication.clipboard().text() == f"00:00:03.0\tinformation of WEB3\t{mock_session.cluster.vms[VmId(3)].name}"
    )


def _sample_events(office_bridge: Bridge, mock_session: MockSession) -> None:
    """Two nodes are removed, a VM fails, and a node is paused."""
    mock_session.say(
        events=(
            Event(0, nanoseconds(1), Level.ERROR, "node-removed", "Cluster node 'HV01' was removed", node=NodeId(0)),
            Event(1, nanoseconds(2), Level.ERROR, "vm-lost", "=SUM(A1) was lost with HV01", vm=VmId(3), node=NodeId(0)),
            Event(2, nanoseconds(3), Level.ERROR, "node-removed", "Cluster node 'HV02' was removed", node=NodeId(1)),
            Event(3, nanoseconds(4), Level.INFORMATION, "node-paused", "HV02 is paused, over Client", node=NodeId(1)),
        )
    )
    office_bridge.tick()


def test_events_are_filtered_by_id_and_by_selection(
    qtbot: QtBot, office_bridge: Bridge, mock_session: MockSession
) -> None:
    pane = EventPane(office_bridge)
    qtbot.addWidget(pane)
    _sample_events(office_bridge, mock_session)
    search, chosen = pane.findChild(QLineEdit, "events filter"), pane.findChild(QToolButton, "event chosen")
    assert search is not None
    assert chosen is not None
    assert [pane.model.index(row, 4).data() for row in range(4)] == ["", "1135", "1069", "1135"]
    assert "event 1135" in pane.model.index(1, 4).data(Qt.ItemDataRole.ToolTipRole)
    pane.view.setCurrentIndex(pane.model.index(1, 0))
    pane._only_this_number()
    assert [event.serial for event in pane.model.rows] == [2, 0]
    search.clear()
    pane.show_chosen((node_ref(1),))
    assert len(pane.model.rows) == 4, "not asked for yet"
    chosen.setChecked(True)
    assert [event.serial for event in pane.model.rows] == [3, 2]
    pane.show_chosen((vm_ref(3),))
    assert [event.serial for event in pane.model.rows] == [1]
    pane.show_chosen((Ref(Kind.CLUSTER),))
    assert len(pane.model.rows) == 4
    pane.show_chosen((vm_ref(9),))
    assert pane.model.nothing == "No events match the filter."


def test_event_is_about_the_objects_in_its_details_whatever_its_message_names() -> None:
    details = EventDetails(volumes=(VolumeId(9),), networks=(NetworkId(2),))
    event = Event(1, 0, Level.ERROR, "test", "Volume1 was renamed", node=NodeId(1), details=details)
    refs = (Ref(Kind.VOLUME, 0), Ref(Kind.VOLUME, 9), Ref(Kind.LUN, 9), link_ref(1, 2), link_ref(0, 2))
    assert [is_about(event, ref, "Volume1") for ref in refs] == [False, True, False, True, False]


def test_exported_events_contain_no_formulas(
    qtbot: QtBot, office_bridge: Bridge, mock_session: MockSession, tmp_path: Path
) -> None:
    pane = EventPane(office_bridge)
    qtbot.addWidget(pane)
    _sample_events(office_bridge, mock_session)
    with qtbot.waitSignal(pane.message_wanted) as said:
        pane.export_to(str(tmp_path / "night.csv"))
    assert said.args == [f"The file was saved as {tmp_path / 'night.csv'}.", Ink.ACCENT]
    with (tmp_path / "night.csv").open(encoding="utf-8-sig", newline="") as file:
        rows = list(csv.DictReader(file))
    assert [row["number"] for row in rows] == ["1135", "1069", "1135", ""]
    assert (rows[1]["message"], rows[1]["code"]) == ("'=SUM(A1) was lost with HV01", "vm-lost")
    assert (rows[3]["time_seconds"], rows[3]["node"], rows[3]["vm"]) == ("4.000000", "HV02", "")
    with qtbot.waitSignal(pane.message_wanted) as said:
        pane.export_to(str(tmp_path / "no" / "such" / "folder.csv"))
    assert "Can't write" in said.args[0]


def test_empty_log_distinguishes_no_events_from_no_matches(qtbot: QtBot, office_bridge: Bridge) -> None:
    pane = EventPane(office_bridge)
    qtbot.addWidget(pane)
    assert pane.model.nothing == "No events yet."
    search = pane.findChild(QLineEdit, "events filter")
    assert search is not None
    search.setText("no such machine")
    assert pane.model.nothing == "No events match the filter."
    pane.grab()
    search.clear()
    assert pane.model.nothing == "No events yet."


def test_old_events_make_room(office_bridge: Bridge, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("hvgui.gui.features.history.event_model.KEPT", 100)
    model = EventModel(office_bridge)
    for start in range(0, 300, 50):
        model.add(tuple(Event(n, n, Level.INFORMATION, "test", "x") for n in range(start, start + 50)))
    assert model.rowCount() <= 150
    assert model.rows[0].serial == 299


def _add_events(bridge: Bridge, mock_session: MockSession, *serials: int) -> None:
    mock_session.say(events=tuple(Event(n, nanoseconds(n), Level.INFORMATION, "test", f"event {n}") for n in serials))
    bridge.tick()


def test_new_events_wait_while_the_mouse_is_over_the_list(
    qtbot: QtBot, office_bridge: Bridge, mock_session: MockSession
) -> None:
    pane = EventPane(office_bridge)
    qtbot.addWidget(pane)
    pane.show()
    _add_events(office_bridge, mock_session, 1, 2)
    assert [event.serial for event in pane.model.rows] == [2, 1]
    QApplication.sendEvent(pane.view.viewport(), QEvent(QEvent.Type.Enter))
    _add_events(office_bridge, mock_session, 3, 4, 5)
    assert [event.serial for event in pane.model.rows] == [2, 1]
    assert (pane.tools.news.text(), pane.tools.news.isVisible()) == ("3 new", True)
    pane.tools.search.setText("event")
    assert [event.serial for event in pane.model.rows] == [5, 4, 3, 2, 1], "what a person asks for comes at once"
    pane.tools.search.clear()
    QApplication.sendEvent(pane.view.viewport(), QEvent(QEvent.Type.Leave))
    assert [event.serial for event in pane.model.rows] == [5, 4, 3, 2, 1]
    assert not pane.tools.news.isVisible()


def test_new_events_are_counted_while_reading_older_ones(
    qtbot: QtBot, office_bridge: Bridge, mock_session: MockSession
) -> None:
    pane = EventPane(office_bridge)
    qtbot.addWidget(pane)
    pane.resize(800, 200)
    pane.show()
    _add_events(office_bridge, mock_session, *range(100))
    pane.view.scrollToBottom()
    _add_events(office_bridge, mock_session, 100)
    assert pane.model.rows[0].serial == 99
    pane.tools.news.click()
    assert pane.model.rows[0].serial == 100
    assert pane.view.verticalScrollBar().value() == 0


def test_events_are_found_by_what_their_explanation_says(
    qtbot: QtBot, office_bridge: Bridge, mock_session: MockSession
) -> None:
    pane = EventPane(office_bridge)
    qtbot.addWidget(pane)
    _sample_events(office_bridge, mock_session)
    assert "lost communication" in help_for("node-removed").cause
    pane.tools.search.setText("Lost communication")
    assert [event.serial for event in pane.model.rows] == [2, 0]


def test_explanation_search_uses_the_platform_terminology() -> None:
    try:
        use_terms_of(PROFILES["2022"])
        assert "snapshot-taken" in _explained_with("checkpoint was taken")
    finally:
        use_terms_of(DEFAULT_PROFILE)
    assert "snapshot-taken" in _explained_with("snapshot was taken")


@pytest.mark.slow
def test_tasks_keep_their_places_under_the_mouse(
    qtbot: QtBot, model: TaskModel, office_bridge: Bridge, office_facts: ClusterView, mock_session: MockSession
) -> None:
    view = TaskView(model)
    qtbot.addWidget(view)
    view.show()
    mock_session.put(_task(1), _task(2))
    _catch_up(office_bridge, office_facts)
    QApplication.sendEvent(view.viewport(), QEvent(QEvent.Type.Enter))
    mock_session.end(msgspec.structs.replace(_task(2), state=TaskState.SUCCEEDED, phase=Phase.ENDED, ended_ns=1))
    mock_session.put(_task(3))
    _catch_up(office_bridge, office_facts)
    assert [(ref.task, _row(model, row)[2]) for row, ref in enumerate(model.rows)] == [
        (2, "Succeeded"),
        (1, "Copying memory"),
    ]
    assert view.tools.news.text() == "1 new"
    QApplication.sendEvent(view.viewport(), QEvent(QEvent.Type.Leave))
    assert [ref.task for ref in model.rows] == [3, 1, 2], "those under way first"
