"""No window is larger than its screen. `test_imperfect_clusters.py` checks that for all dialogs."""

from collections.abc import Callable

import pytest
from PySide6.QtCore import QSize
from PySide6.QtWidgets import QApplication, QDialog, QFileDialog, QLineEdit, QWidget
from pytestqt.qtbot import QtBot
from shiboken6 import Shiboken

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.gui.model.objects import vm_ref
from hvgui.gui.shell.application import Application
from hvgui.gui.style.screen_fit import ScreenFit, ScrolledWindow, shrink_to_screen
from hvgui.gui.widgets.controls import vbox
from hvgui.gui.widgets.dialogs import BottomRow, Page, SecondaryWindow
from hvgui.gui.widgets.file_dialogs import ask_file
from tests.harness.clusters.small_cluster import small_record, small_vm
from tests.harness.window.screens import (
    LAPTOP,
    LAPTOP_AT_150,
    PROJECTOR,
    PROJECTOR_AT_150,
    assert_on_screen,
    use_screen,
)
from tests.harness.window.user_actions import run_command, select_object, visible_widget

pytestmark = pytest.mark.slow


@pytest.mark.parametrize("screen", [PROJECTOR, LAPTOP, PROJECTOR_AT_150, LAPTOP_AT_150], ids=lambda size: size.width())
def test_window_and_large_dialogs_fit(
    furnished: Callable[[ClusterRecord], Application], monkeypatch: pytest.MonkeyPatch, screen: QSize
) -> None:
    use_screen(monkeypatch, screen)
    app = furnished(small_record(vms=(small_vm(),)))
    assert_on_screen(app.window, screen)
    assert (app.window.tools.find_box.text() == "Find") is (screen.width() < 1024)
    select_object(app, vm_ref(0))
    for command in ("cluster.add-node", "vm.settings"):
        run_command(app, command)
        dialog = visible_widget(app, QDialog)
        assert_on_screen(dialog, screen)
        dialog.reject()


def test_dialog_that_outgrows_the_screen_scrolls_above_its_buttons(
    qtbot: QtBot, styled_application: QApplication, monkeypatch: pytest.MonkeyPatch
) -> None:
    use_screen(monkeypatch, LAPTOP_AT_150)
    page = Page("Long", "long")
    first, last = QLineEdit(), QWidget()
    page.column.addWidget(first)
    dialog = SecondaryWindow(None, "long dialog")
    dialog.buttons = BottomRow(dialog)
    dialog.setLayout(vbox((page, 1), dialog.buttons, margins=0))
    shrink_to_screen(dialog)
    dialog.show()
    first.setFocus()
    assert dialog.findChild(ScrolledWindow) is None
    last.setMinimumSize(1700, 900)
    page.column.addWidget(last)
    qtbot.waitUntil(lambda: dialog.findChild(ScrolledWindow) is not None)
    assert_on_screen(dialog, LAPTOP_AT_150)
    area = dialog.findChild(ScrolledWindow)
    assert area.horizontalScrollBar().maximum() > 800 and area.verticalScrollBar().maximum() > 500
    assert last.isVisible() and dialog.focusWidget() is first
    assert dialog.rect().contains(dialog.buttons.geometry()) and not area.isAncestorOf(dialog.buttons)
    dialog.reject()


def test_file_dialog_fits_without_a_second_python_object(
    qtbot: QtBot, styled_application: QApplication, monkeypatch: pytest.MonkeyPatch
) -> None:
    """With two, PySide reads freed memory when the dialog is deleted, which only sometimes crashes."""
    use_screen(monkeypatch, PROJECTOR_AT_150)
    window = QWidget()
    qtbot.addWidget(window)
    ask_file(window, "Open", (), print)
    dialog = window.findChild(QFileDialog)
    known = {id(found): found for found in Shiboken.getAllValidWrappers() if isinstance(found, QFileDialog)}
    assert sum(found.parent() is window for found in known.values()) == 1
    assert dialog.findChild(ScreenFit) is not None
    dialog.reject()
