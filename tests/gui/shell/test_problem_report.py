"""The log of a run, and the problem report that the user can copy."""

import logging
import sys
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager
from pathlib import Path

import pytest
from PySide6.QtCore import QEvent
from PySide6.QtWidgets import QApplication, QPlainTextEdit, QPushButton
from pytestqt.qtbot import QtBot

import hvgui
from hvgui.cluster.records.events import Event, Level
from hvgui.cluster.values.ids import NodeId
from hvgui.gui.shell import log_file
from hvgui.gui.shell.application import Application, prepare
from hvgui.gui.shell.help.problem_report import ProblemReportDialog, report_text
from hvgui.gui.shell.log_file import Log
from hvgui.gui.widgets.question import QuestionDialog

pytestmark = pytest.mark.usefixtures("first_sample")

Expectation = Callable[..., AbstractContextManager[object]]


@pytest.fixture
def log(tmp_path: Path) -> Iterator[Log]:
    made = Log(tmp_path / "logs")
    yield made
    made.close()


@pytest.fixture
def app(qtbot: QtBot, qapp: QApplication, log: Log) -> Iterator[Application]:
    prepare(qapp)
    made = Application(qapp, log)
    qtbot.addWidget(made.window)
    made.window.show_welcome()
    made.window.show()
    yield made
    made.window.close()
    made.close()
    made.deleteLater()
    QApplication.sendPostedEvents(None, QEvent.Type.DeferredDelete.value)


def test_log_is_rotated_when_it_gets_long(log: Log, monkeypatch: pytest.MonkeyPatch) -> None:
    log.close()
    monkeypatch.setattr(log_file, "FILE_BYTES", 2_000)
    small = Log(log.path.parent)
    for number in range(300):
        logging.getLogger("hvgui.lab.file.autosave").info("line %d of many", number)
    small.close()
    names = sorted(path.name for path in log.path.parent.iterdir())
    assert names == ["hvgui.log", "hvgui.log.1", "hvgui.log.2", "hvgui.log.3"]
    assert all(path.stat().st_size <= 2_000 for path in log.path.parent.iterdir())
    assert "line 299 of many" in log.path.read_text(encoding="utf-8")
    assert small.lately[-1].endswith("line 299 of many")
    assert len(small.lately) == 40


def test_last_lines_are_kept_when_the_log_is_unwritable(tmp_path: Path) -> None:
    (tmp_path / "file").write_text("in the way")
    log = Log(tmp_path / "file" / "logs")
    logging.getLogger("hvgui.gui").info("still told")
    log.close()
    assert not log.is_written
    assert log.lately[-1].endswith("still told")


def test_the_log_leaves_the_loggers_as_they_were(tmp_path: Path) -> None:
    ours = logging.getLogger("hvgui")
    before = (ours.level, list(ours.handlers))
    Log(tmp_path).close()
    assert (ours.level, list(ours.handlers)) == before


@pytest.mark.slow
def test_report_on_a_real_cluster_has_no_names(qtbot: QtBot, app: Application, expect_log: Expectation) -> None:
    app.open_first("inherited-cluster")
    qtbot.waitUntil(lambda: app.window.panes is not None, timeout=20_000)
    assert app.bridge is not None
    app.bridge.events_arrived.emit((Event(1, 0, Level.WARNING, "node-lost", "PAYROLL is lost", node=NodeId(0)),))
    logging.getLogger("hvgui.lab").info("%s opens read-only", "PAYROLL.hvlab")
    with expect_log("Uncaught error"):
        try:
            raise KeyError("PAYROLL")
        except KeyError:
            sys.excepthook(*sys.exc_info())
    app.show_report()
    dialog = app.window.findChild(ProblemReportDialog)
    text = dialog.findChild(QPlainTextEdit).toPlainText()
    dialog.close()
    assert "PAYROLL" not in text
    for kept in ("node-lost node001", "KeyError", "test_problem_report.py, line", "opens read-only"):
        assert kept in text


def test_error_in_reading_an_inventory_has_no_names() -> None:
    trace = '  File "D:\\Payroll\\hvgui\\exchange\\inventory\\reading.py", line 1, in read\nKeyError: PAYROLL'
    assert "  reading.py, line 1, in read\nKeyError\n" in report_text((trace,), (), None, hides_names=False)


def test_a_report_has_all_four_parts(log: Log) -> None:
    logging.getLogger("hvgui").info("began")
    crash = Event(1, 0, Level.ERROR, "crash", "NODE1 crashed")
    told = report_text(("Traceback: one",), (crash,), log, hides_names=False)
    places = [
        told.index(part) for part in ("Traceback: one", f"hvgui {hvgui.__version__}", "NODE1 crashed", "hvgui: began")
    ]
    assert places == sorted(places)
    assert "No problems were detected." in report_text((), (), None, hides_names=False)


@pytest.mark.slow
def test_faults_are_collected_in_a_report_that_only_the_user_opens(app: Application, expect_log: Expectation) -> None:
    with expect_log("Uncaught error"):
        for kind in (ZeroDivisionError, KeyError):
            try:
                raise kind("in a slot")
            except (ZeroDivisionError, KeyError) as error:
                sys.excepthook(type(error), error, error.__traceback__)
        app.errors.report()
    assert not app.window.findChildren(ProblemReportDialog)
    app.window.registry.actions["help.report"].trigger()
    dialogs = app.window.findChildren(ProblemReportDialog)
    assert len(dialogs) == 1
    text = dialogs[0].findChild(QPlainTextEdit)
    assert text is not None
    told = text.toPlainText()
    assert "ZeroDivisionError: in a slot" in told and "KeyError: 'in a slot'" in told
    assert f"hvgui {hvgui.__version__} started" in told
    copy = dialogs[0].findChild(QPushButton, "copy report")
    folder = dialogs[0].findChild(QPushButton, "open log folder")
    assert copy is not None and folder is not None and folder.isEnabled()
    copy.click()
    assert QApplication.clipboard().text() == told
    dialogs[0].close()


@pytest.mark.slow
def test_engine_failure_is_reported_with_the_last_events(qtbot: QtBot, app: Application) -> None:
    app.open_first("article-lab")
    qtbot.waitUntil(lambda: app.window.panes is not None, timeout=20_000)
    bridge = app.bridge
    assert bridge is not None
    happened = Event(1, 3_000_000_000, Level.WARNING, "node-lost", "NODE2 is lost")
    crash = Event(-1, 4_000_000_000, Level.ERROR, "engine-crash", "The engine has stopped. A report is in crash.txt.")
    bridge.events_arrived.emit((happened, crash))
    assert app.window.findChild(ProblemReportDialog) is None
    app.show_report()
    dialog = app.window.findChild(ProblemReportDialog)
    assert dialog is not None
    text = dialog.findChild(QPlainTextEdit)
    assert text is not None
    assert "A report is in crash.txt." in text.toPlainText()
    assert "node-lost: NODE2 is lost" in text.toPlainText()
    assert app.window.notice.text == crash.message
    dialog.close()


@pytest.mark.slow
def test_report_of_an_earlier_crash_is_offered_once(app: Application, log: Log, expect_log: Expectation) -> None:
    fault = "Fatal Python error: Segmentation fault"
    log.path.with_name("run-1-1.stack").write_text(f"hvgui 0.10.0\n{fault}\n")
    with expect_log(fault):
        app.offer_crash_report()
    app.offer_crash_report()
    (question,) = app.window.findChildren(QuestionDialog)
    question.buttons.main.click()
    dialog = app.window.findChild(ProblemReportDialog)
    what_went_wrong, _, _ = dialog.findChild(QPlainTextEdit).toPlainText().partition("Versions")
    assert fault in what_went_wrong
    assert fault in log.path.read_text(encoding="utf-8")
    dialog.close()


@pytest.mark.slow
def test_help_shows_a_report_before_anything_went_wrong(app: Application) -> None:
    app.window.registry.actions["help.report"].trigger()
    dialog = app.window.findChild(ProblemReportDialog)
    assert dialog is not None
    text = dialog.findChild(QPlainTextEdit)
    assert text is not None and "No problems were detected." in text.toPlainText()
    dialog.close()


@pytest.mark.parametrize("cause", ["asked", "warning", "closed"])
def test_waiting_log_loses_no_line(tmp_path: Path, cause: str) -> None:
    log = Log(tmp_path, waits=True)
    assert not log.path.exists()
    if cause == "warning":
        # Straight to the handler, because a warning in the log fails a test.
        log._file.handle(logging.makeLogRecord({"levelno": logging.WARNING, "msg": "trouble"}))
    else:
        (log.open_file if cause == "asked" else log.close)()
    lines = log.path.read_text(encoding="utf-8").splitlines()
    log.close()
    assert lines[0].endswith("started")
    assert len(lines) == 1 + (cause == "warning")
