"""An event's details: its cause, what to do, and links to its object and its time."""

import pytest
from PySide6.QtCore import QItemSelectionModel, Qt
from pytestqt.qtbot import QtBot

from hvgui.cluster.records.events import Event, Level
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.gui.features.history.event_log import EventArea
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.model.objects import vm_ref
from tests.harness.window.mock_session import MockSession

LOST = Event(1, 65 * 10**9, Level.ERROR, "vm-lost", "SQL01 was lost with HV01", vm=VmId(2), node=NodeId(0))
NEWER = Event(2, 70 * 10**9, Level.INFORMATION, "a-code-of-tomorrow", "Something new")


OLDER_ROW = 1


@pytest.fixture
def area(qtbot: QtBot, office_bridge: Bridge, mock_session: MockSession) -> EventArea:
    made = EventArea(office_bridge)
    qtbot.addWidget(made)
    made.resize(1_400, 400)
    made.show()
    mock_session.say(events=(LOST, NEWER))
    office_bridge.tick()
    return made


def _select(area: EventArea, row: int) -> None:
    select = QItemSelectionModel.SelectionFlag.ClearAndSelect | QItemSelectionModel.SelectionFlag.Rows
    area.pane.view.selectionModel().setCurrentIndex(area.pane.model.index(row, 0), select)


def test_selected_event_is_explained_with_its_windows_id(area: EventArea) -> None:
    assert area.details.isHidden()
    _select(area, OLDER_ROW)
    assert area.details.isVisible()
    title, message, cause, action, log = area.details.text.splitlines()
    assert title == "Virtual machine failed"
    assert message == "SQL01 was lost with HV01 (Event 1069, 00:01:05.0)"
    assert cause.startswith("Cause: Its node failed")
    assert action.startswith("What to do: ")
    assert log == "Log: System (source: FailoverClustering)"


def test_event_of_a_newer_version_shows_what_is_known(area: EventArea) -> None:
    _select(area, 0)
    assert area.details.text.splitlines() == ["A code of tomorrow", "Something new (00:01:10.0)"]
    assert area.details.show_object.isHidden()


def test_event_leads_to_its_object_and_its_moment(qtbot: QtBot, area: EventArea) -> None:
    _select(area, OLDER_ROW)
    assert area.details.show_object.text() == "Show SQL01"
    with qtbot.waitSignal(area.pane.opened) as opened:
        qtbot.mouseClick(area.details.show_object, Qt.MouseButton.LeftButton)
    assert opened.args == [vm_ref(2)]
    with qtbot.waitSignal(area.time_wanted) as wanted:
        qtbot.mouseClick(area.details.go_to, Qt.MouseButton.LeftButton)
    assert wanted.args == [LOST.time_ns]


def test_narrow_log_gives_way_to_the_explanation_and_escape_brings_it_back(qtbot: QtBot, area: EventArea) -> None:
    area.resize(700, 400)
    _select(area, OLDER_ROW)
    assert area.details.isHidden(), "arrow keys go through the log, which must not vanish"
    area.pane.view.clicked.emit(area.pane.model.index(0, 0))
    assert area.details.isVisible()
    assert area.pane.isHidden()
    qtbot.keyClick(area.details, Qt.Key.Key_Escape)
    assert area.details.isHidden()
    assert area.pane.isVisible()
