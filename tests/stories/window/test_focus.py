"""A button that goes never leaves the focus to another one, which Space would then press."""

import re
from pathlib import Path

import pytest
from PySide6.QtCore import QCoreApplication, QEvent, Qt
from PySide6.QtWidgets import QAbstractButton, QApplication, QPushButton, QWidget

import hvgui.gui
from hvgui.exchange.building.samples import sample
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.model.objects import Kind, Ref, vm_ref
from hvgui.gui.widgets.controls import discard, vbox
from hvgui.gui.widgets.dialogs import SecondaryWindow
from tests.harness.window.user_actions import run_command, select_object, visible_widget

pytestmark = pytest.mark.slow


def _activate(qtbot, window):
    window.activateWindow()
    qtbot.waitUntil(lambda: QApplication.activeWindow() is window)


def _delete(widget):
    discard(widget)
    QCoreApplication.sendPostedEvents(widget, QEvent.Type.DeferredDelete)


WAYS_TO_GO = {
    "hidden": QWidget.hide,
    "disabled": lambda button: button.setEnabled(False),
    "deleted": _delete,
    "hidden with its row": lambda button: button.parentWidget().hide(),
    "disabled with its row": lambda button: button.parentWidget().setEnabled(False),
}


@pytest.mark.parametrize("is_active", [True, False], ids=["in front", "behind another window"])
@pytest.mark.parametrize("way", WAYS_TO_GO)
def test_focus_stays_on_the_page_when_its_button_goes(qtbot, way, is_active):
    window, other = SecondaryWindow(None, "window"), SecondaryWindow(None, "other")
    undo = QPushButton("Undo", window)
    page = QWidget(window)
    row = QWidget(page)
    cure = QPushButton("Cure", row)
    following = QPushButton("Next", page)
    row.setLayout(vbox(cure))
    page.setLayout(vbox(row, following))
    window.setLayout(vbox(undo, page))
    other.show()
    window.show()
    _activate(qtbot, window)
    cure.setFocus()
    if not is_active:
        _activate(qtbot, other)

    WAYS_TO_GO[way](cure)
    _activate(qtbot, window)

    focused = window.focusWidget()
    assert focused in (row, page) or (is_active and focused is None)
    qtbot.keyClick(focused or window, Qt.Key.Key_Tab)
    assert window.focusWidget() is (undo if focused is None else following), "Tab goes on from there"
    window.close()
    other.close()


def _assert_no_button_inherits_the_focus(qtbot, window):
    _activate(qtbot, window)
    buttons = [button for button in window.findChildren(QAbstractButton) if button.window() is window]
    usable = [button for button in buttons if button.isVisible() and button.isEnabled()]
    assert usable
    for button in usable:
        for set_state in (button.setVisible, button.setEnabled):
            button.setFocus()
            set_state(False)
            assert not isinstance(window.focusWidget(), QAbstractButton), button.objectName()
            set_state(True)


def test_no_button_of_a_page_or_a_job_passes_the_focus_to_another(qtbot, furnished):
    app = furnished(sample("todays-business"))
    for kind in (Kind.CLUSTER, Kind.NODE, Kind.VOLUME):
        select_object(app, Ref(kind))
        _assert_no_button_inherits_the_focus(qtbot, app.window)
    select_object(app, vm_ref(min(app.bridge.cluster.vms)))
    _assert_no_button_inherits_the_focus(qtbot, app.window)
    run_command(app, "vm.add-disk")
    _assert_no_button_inherits_the_focus(qtbot, visible_widget(app, JobDialog))


def test_every_kind_of_window_keeps_the_focus():
    bases = []
    for path in Path(hvgui.gui.__file__).parent.rglob("*.py"):
        bases += re.findall(r"^class \w+\((.*\b(?:QDialog|QMainWindow)\b.*)\):", path.read_text("utf-8"), re.MULTILINE)
    assert bases
    assert all(base.startswith("KeepsFocus, ") for base in bases), bases
