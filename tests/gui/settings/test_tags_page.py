"""The page that changes the tags of several VMs together."""

import msgspec
import pytest
from PySide6.QtCore import QPoint, Qt
from PySide6.QtWidgets import QLineEdit, QListWidget
from pytestqt.qtbot import QtBot

from hvgui.cluster.values.ids import VmId
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.model.objects import vm_ref
from hvgui.gui.settings.window import SettingsWindow
from hvgui.gui.shell.main_window import MainWindow
from hvgui.requests.vms.settings import ChangeTags
from tests.harness.window.mock_session import MockSession

pytestmark = pytest.mark.slow

FIRST, SECOND = VmId(0), VmId(1)


@pytest.fixture
def dialog(window: MainWindow, office_bridge: Bridge, mock_session: MockSession) -> SettingsWindow:
    """The dialog for two VMs: both are tagged for sales, and one is a web server."""
    for vm, tags in ((FIRST, ("sales", "web")), (SECOND, ("sales",))):
        mock_session.put(msgspec.structs.replace(mock_session.cluster.vms[vm], tags=tags))
    office_bridge.tick()
    window.context.refs = (vm_ref(FIRST), vm_ref(SECOND))
    window.registry.refresh()
    window.services.run_command("vm.settings", "tags")
    return next(one for one in window.findChildren(SettingsWindow) if one.isVisible())


def _ticks(dialog: SettingsWindow) -> QListWidget:
    found = dialog.findChild(QListWidget, "tags")
    assert found is not None
    return found


def _click(qtbot: QtBot, dialog: SettingsWindow, tag: str) -> None:
    ticks = _ticks(dialog)
    (item,) = ticks.findItems(tag, Qt.MatchFlag.MatchExactly)
    place = ticks.visualItemRect(item)
    qtbot.mouseClick(ticks.viewport(), Qt.MouseButton.LeftButton, pos=QPoint(place.left() + 10, place.center().y()))


def test_tags_that_only_some_vms_have_are_partially_checked(dialog: SettingsWindow) -> None:
    ticks = _ticks(dialog)
    states = {ticks.item(row).text(): ticks.item(row).checkState() for row in range(ticks.count())}
    assert states["sales"] is Qt.CheckState.Checked
    assert states["web"] is Qt.CheckState.PartiallyChecked
    assert states["database"] is Qt.CheckState.Unchecked  # a VM that is not selected has it
    assert not dialog.buttons.main.isEnabled()
    assert dialog.windowTitle() == "Settings - 2 virtual machines"


def test_checked_and_new_tags_apply_to_all_vms(qtbot: QtBot, dialog: SettingsWindow, mock_session: MockSession) -> None:
    _click(qtbot, dialog, "web")
    _click(qtbot, dialog, "sales")
    line = dialog.findChild(QLineEdit, "new tags")
    assert line is not None
    qtbot.keyClicks(line, "urgent, 2nd floor")
    qtbot.mouseClick(dialog.buttons.main, Qt.MouseButton.LeftButton)
    asked = [one for one in mock_session.submitted if isinstance(one, ChangeTags)]
    assert {one.vm: one.tags_after(mock_session.cluster.vms[one.vm].tags) for one in asked} == {
        FIRST: ("web", "urgent", "2nd floor"),
        SECOND: ("web", "urgent", "2nd floor"),
    }


def test_untouched_partial_check_leaves_the_tag_unchanged(
    qtbot: QtBot, dialog: SettingsWindow, mock_session: MockSession
) -> None:
    _click(qtbot, dialog, "database")
    qtbot.mouseClick(dialog.buttons.main, Qt.MouseButton.LeftButton)
    assert mock_session.submitted == [
        ChangeTags(FIRST, add=("database",)),
        ChangeTags(SECOND, add=("database",)),
    ]
