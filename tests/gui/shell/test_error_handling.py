"""Errors are shown in the window, and garbage is collected only in the main thread."""

import gc
import sys
import threading
from collections.abc import Callable
from contextlib import AbstractContextManager

import pytest
from PySide6.QtCore import QEventLoop, QObject, Qt, QTimer
from PySide6.QtWidgets import QApplication
from pytestqt.qtbot import QtBot

from hvgui.cluster.records.events import Event, Level
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.shell.error_handling import ErrorReporter
from hvgui.gui.shell.garbage_collector import GarbageCollector
from hvgui.gui.shell.main_window import MainWindow
from hvgui.gui.style.theme import Theme
from hvgui.requests.vms.lifecycle import StartVm
from tests.harness.window.mock_session import MockSession

Expectation = Callable[..., AbstractContextManager[object]]


@pytest.fixture
def window(qtbot: QtBot, qapp: QApplication, office_bridge: Bridge) -> MainWindow:
    theme = Theme(qapp)
    theme.apply("light")
    made = MainWindow(theme)
    qtbot.addWidget(made)
    made.show_lab(office_bridge)
    made.show()
    return made


@pytest.mark.slow
def test_refusal_shows_a_persistent_notice(window: MainWindow, office_bridge: Bridge) -> None:
    vm = next(iter(office_bridge.cluster.vms.values()))
    office_bridge.submit(StartVm(vm=vm.id))
    office_bridge.tick()
    assert window.notice.text.startswith(f"Start {vm.name}: Can't start {vm.name} because it is running")
    office_bridge.submit(StartVm(vm=vm.id))
    office_bridge.tick()
    assert window.notice.text.count("\n") == 0  # the same sentence once
    window.notice.dismiss()
    assert window.notice.text == ""


def test_engine_crash_is_reported(window: MainWindow, office_bridge: Bridge, mock_session: MockSession) -> None:
    sentence = "The engine stopped; the lab is as of its last request."
    mock_session.say(events=(Event(1, 0, Level.ERROR, "engine-crash", sentence),))
    office_bridge.tick()
    assert window.notice.text == sentence


def test_uncaught_error_is_reported_in_the_main_thread(qapp: QApplication, expect_log: Expectation) -> None:
    told: list[tuple[str, bool]] = []

    class Ear(QObject):
        def hear(self, sentence: str) -> None:
            told.append((sentence, threading.current_thread() is threading.main_thread()))

    ear, faults = Ear(), ErrorReporter()
    faults.reported.connect(ear.hear)
    with expect_log("Uncaught error"):
        try:
            raise ZeroDivisionError("in the main thread")
        except ZeroDivisionError as error:
            sys.excepthook(type(error), error, error.__traceback__)
        thread = threading.Thread(target=_fails)
        thread.start()
        thread.join()
    faults.report()
    faults.stop()
    assert len(told) == 2
    assert "ZeroDivisionError" in told[0][0]
    assert "ValueError: in a worker" in told[1][0]
    assert all(main for _, main in told)


def _fails() -> None:
    raise ValueError("in a worker")


def test_automatic_garbage_collection_is_restored(qapp: QApplication) -> None:
    gc.enable()
    collector = GarbageCollector()
    assert not gc.isenabled()
    for _ in range(12):
        collector.collect()
    collector.settle()
    collector.stop()
    assert gc.isenabled()
    assert gc.get_freeze_count() == 0
    gc.disable()


@pytest.mark.slow
def test_f6_cycles_through_the_panes(qtbot: QtBot, window: MainWindow) -> None:
    panes = window.panes
    assert panes is not None
    panes.reveal(Ref(Kind.SERVICES))
    panes.activity.toggle()
    window.activateWindow()
    panes.inventory.tree.setFocus()

    def stops(command: str, count: int = 6) -> list[str]:
        seen = []
        for _ in range(count):
            window.registry.actions[command].trigger()
            focus = window.focusWidget()
            assert focus is not None
            seen.append(focus.objectName())
        return seen

    header = "header file.import-vm"
    assert stops("view.next-pane") == [header, "table vms", "tasks", "timeline", "filter", "tree"]
    assert stops("view.previous-pane") == ["filter", "timeline", "tasks", "table vms", header, "tree"]
    qtbot.keyClick(panes.inventory.tree, Qt.Key.Key_Home)
    assert panes.details.ref == Ref(Kind.CLUSTER)
    assert "qt_tabwidget_tabbar" in stops("view.next-pane", 2)


def test_the_collector_sleeps_until_objects_are_created(qtbot: QtBot) -> None:
    collector = GarbageCollector()
    timer = collector.findChild(QTimer, "garbage")
    timer.setInterval(1)
    qtbot.waitUntil(lambda: not timer.isActive())
    cycles: list[list[object]] = [[] for _ in range(2_000)]
    cycles[0].append(cycles)
    del cycles
    assert gc.get_count()[0] > 1_000
    loop = QEventLoop()
    timer.timeout.connect(loop.quit)
    QTimer.singleShot(20_000, loop, loop.quit)
    loop.exec()
    assert gc.get_count()[0] < 1_000
    collector.stop()
