"""An error in hvgui is told once and stops only the page or dialog that raised it."""

from collections.abc import Callable
from contextlib import AbstractContextManager

import pytest
from PySide6.QtCore import Qt
from PySide6.QtGui import QPainter
from PySide6.QtWidgets import QApplication, QDialog, QPushButton, QWidget
from pytestqt.qtbot import QtBot

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.values.units import GIB, nanoseconds
from hvgui.gui.details import status_line
from hvgui.gui.details.summary_tab import SummaryTab
from hvgui.gui.details.vm.page import VmPage
from hvgui.gui.features.storage.volume.tab import VolumeTab
from hvgui.gui.features.vms.memory.dialog import DynamicMemoryDialog
from hvgui.gui.model.objects import Kind, Ref, vm_ref
from hvgui.gui.shell.application import Application
from hvgui.gui.tables.record_table import RecordTable
from hvgui.gui.widgets.error_overlay import ErrorOverlay
from hvgui.requests.storage.disks import AddDisks, NewDisk
from tests.harness.window.user_actions import cluster_of, run_command, select_object, visible_widget
from tests.harness.window.walked_labs import MadeUpLab

pytestmark = pytest.mark.slow

Expectation = Callable[..., AbstractContextManager[object]]
_VOLUME, _VM = Ref(Kind.VOLUME, 0), vm_ref(0)


@pytest.fixture
def app(furnished: Callable[[ClusterRecord], Application]) -> Application:
    """A first lab: its only volume holds its only VM, which is getting a disk."""
    app = furnished(MadeUpLab(vms=1, volumes=1).record())
    app.bridge.submit(AddDisks(_VM.vm, (NewDisk(DiskKind.FIXED, "data", 20 * GIB, volume=0),)))
    return app


def _play(qtbot: QtBot, app: Application, seconds: int = 3) -> None:
    for _ in range(seconds):
        end_ns = app.bridge.time_ns + nanoseconds(1)
        app.bridge.session.play()
        qtbot.waitUntil(lambda end_ns=end_ns: app.bridge.time_ns >= end_ns)
        app.errors.report()


def _covers(holder: QWidget) -> list[ErrorOverlay]:
    return [cover for cover in holder.findChildren(ErrorOverlay) if cover.isVisible()]


def _break(monkeypatch: pytest.MonkeyPatch, kind: object, method: str) -> list[object]:
    """Let a method raise another text each time. Return the list of its calls."""
    calls: list[object] = []

    def fail(self: object, *_: object) -> None:
        calls.append(self)
        raise KeyError(len(calls))

    monkeypatch.setattr(kind, method, fail)
    return calls


def test_files_tab_follows_a_volume_that_holds_all_vms(qtbot: QtBot, app: Application) -> None:
    app.window.services.show_tab(_VOLUME, "table files")
    _play(qtbot, app)
    assert cluster_of(app).tasks
    assert app.window.panes.details.shown_tab.model().rowCount() == 1
    assert not app.errors.traces


@pytest.mark.parametrize(
    ("ref", "tab", "kind", "method"),
    [
        (_VOLUME, "table files", RecordTable, "_may_rearrange"),
        (_VOLUME, "", VolumeTab, "_show_reach"),
        (_VM, "summary", VmPage, "show_ref"),
        (_VM, "properties", SummaryTab, "show_ref"),
    ],
)
def test_error_is_told_once_and_stops_its_page(
    qtbot: QtBot,
    app: Application,
    monkeypatch: pytest.MonkeyPatch,
    expect_log: Expectation,
    ref: Ref,
    tab: str,
    kind: type,
    method: str,
) -> None:
    window = app.window
    window.services.show_tab(ref, tab)
    _play(qtbot, app, 1)
    with monkeypatch.context() as broken, expect_log("Uncaught error"):
        calls = _break(broken, kind, method)
        _play(qtbot, app)
        assert window.notice.text.count("KeyError") == 1
        assert QApplication.activeModalWidget() is None
        (cover,) = _covers(window)
        window.notice.dismiss()
        calls.clear()
        _play(qtbot, app)
        assert calls == []

        cover.findChild(QPushButton, "try page again").click()
        _play(qtbot, app)
        assert calls
        assert _covers(window)
        assert window.notice.text == ""
        assert len(app.errors.traces) == 1
    select_object(app, Ref(Kind.NODES))
    assert not _covers(window)
    window.services.show_tab(ref, tab)
    _play(qtbot, app, 1)
    assert window.panes.details.shown_tab.isVisible()
    assert not _covers(window)


def test_error_while_painting_stops_the_page(qtbot: QtBot, app: Application, expect_log: Expectation) -> None:
    class Broken(QWidget):
        def paintEvent(self, _event: object) -> None:
            painter = QPainter(self)
            painter.drawLine(0, 0, 1 // 0, 0)

    with expect_log("Uncaught error"):
        Broken(app.window.panes.details.shown_tab).show()
        _play(qtbot, app)
    assert "ZeroDivisionError" in app.window.notice.text
    assert _covers(app.window)


def test_error_stops_the_status_line_until_another_object_is_shown(
    qtbot: QtBot, app: Application, monkeypatch: pytest.MonkeyPatch, expect_log: Expectation
) -> None:
    line = app.window.panes.page.status_line
    select_object(app, _VM)
    with monkeypatch.context() as broken, expect_log("Uncaught error"):
        calls = _break(broken, status_line, "status_of")
        _play(qtbot, app)
        calls.clear()
        _play(qtbot, app)
    assert calls == []
    assert "has stopped" in line.text
    assert not _covers(app.window)
    select_object(app, _VOLUME)
    assert "has stopped" not in line.text


def test_error_elsewhere_leaves_the_page_running(qtbot: QtBot, app: Application, expect_log: Expectation) -> None:
    app.bridge.frame_arrived.connect(lambda _: 1 // 0)
    with expect_log("Uncaught error"):
        _play(qtbot, app)
    assert len(app.errors.traces) == 1
    assert not _covers(app.window)


def test_dialog_stops_when_its_error_repeats(qtbot: QtBot, app: Application, expect_log: Expectation) -> None:
    calls: list[object] = []

    class Broken(QWidget):
        def refresh(self, frame: object) -> None:
            calls.append(frame)
            raise KeyError("in a dialog")

    select_object(app, _VM)
    run_command(app, "vm.memory")
    dialog: QDialog = visible_widget(app, DynamicMemoryDialog)
    part = Broken(dialog)
    with expect_log("Uncaught error"):
        app.bridge.frame_arrived.connect(part.refresh)
        _play(qtbot, app)
    (cover,) = _covers(dialog)
    assert not dialog.buttons.main.isEnabled()
    calls.clear()
    _play(qtbot, app)
    assert calls == []
    qtbot.mouseClick(cover.findChild(QPushButton, "close stopped dialog"), Qt.MouseButton.LeftButton)
    qtbot.waitUntil(lambda: not _covers(app.window))
