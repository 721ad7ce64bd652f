"""Validation in the window: running all or some tests, canceling, and opening, saving and finding the report."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
from msgspec.structs import replace
from PySide6.QtCore import QObject, QPoint, Qt, QUrl, Slot
from PySide6.QtGui import QDesktopServices
from PySide6.QtWidgets import QFileDialog, QMenu, QPushButton
from pytestqt.qtbot import QtBot

from first_lab import first_lab
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.results.validation import Category, Verdict
from hvgui.exchange.building.samples import sample
from hvgui.gui.features.analysis.validation_wizard import ValidationWizard
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.shell.application import Application
from hvgui.gui.widgets import validation_page as running_page
from hvgui.gui.widgets.dialogs import Page
from hvgui.lab.validation.running import ALL_TESTS, last_report, report_path

_LONG_MS = 20_000
Furnish = Callable[[ClusterRecord], Application]


class Browser(QObject):
    """A stand-in for the browser that records the URLs it receives."""

    def __init__(self) -> None:
        super().__init__()
        self.opened: list[str] = []

    @Slot(QUrl)
    def open(self, url: QUrl) -> None:
        self.opened.append(url.toLocalFile())


@pytest.fixture
def browser(qapp: object) -> Iterator[Browser]:
    made = Browser()
    QDesktopServices.setUrlHandler("file", made, "open")
    yield made
    QDesktopServices.unsetUrlHandler("file")


def _broken() -> ClusterRecord:
    """The article's lab, with the second node installed on D: and not joined to a domain."""
    record = first_lab()
    first, second = record.nodes
    return replace(record, nodes=(first, replace(second, system_drive="D:", domain="")))


def _wizard(qtbot: QtBot, app: Application) -> ValidationWizard:
    app.window.registry.actions["cluster.validate"].trigger()
    wizard = app.window.findChild(ValidationWizard)
    assert wizard is not None
    qtbot.waitUntil(wizard.isActiveWindow, timeout=_LONG_MS)
    return wizard


def _next(qtbot: QtBot, wizard: ValidationWizard) -> Page:
    assert wizard.next.isEnabled(), wizard.why.text()
    qtbot.mouseClick(wizard.next, Qt.MouseButton.LeftButton)
    return wizard.page


def _to_summary(qtbot: QtBot, wizard: ValidationWizard) -> None:
    while wizard.page is not wizard.running and wizard.page is not wizard.summary:
        _next(qtbot, wizard)
    qtbot.waitUntil(lambda: wizard.page is wizard.summary, timeout=_LONG_MS)


def test_broken_cluster_fails_validation_and_the_report_opens(
    qtbot: QtBot, furnished: Furnish, browser: Browser
) -> None:
    app = furnished(_broken())
    wizard = _wizard(qtbot, app)
    assert wizard.options.runs_all.value
    assert not wizard.back.isEnabled()
    assert _next(qtbot, wizard) is wizard.disks, "every disk of this lab is in use"
    qtbot.mouseClick(_button(wizard, "all disks"), Qt.MouseButton.LeftButton)
    assert _next(qtbot, wizard) is wizard.confirmation
    assert wizard.confirmation.list.count() == len(ALL_TESTS) + 1
    assert "2 disks will be taken offline" in wizard.confirmation.list.item(0).text()
    _to_summary(qtbot, wizard)
    assert wizard.summary.conclusion.text().startswith("Failed.")
    assert "of 0" not in wizard.summary.counts.text()
    shown = [item.text(0) for item in wizard.summary.tree.findItems("System Drive", Qt.MatchFlag.MatchContains)]
    assert shown == ["System Configuration: Validate System Drive Variable"]
    first = wizard.summary.tree.topLevelItem(0)
    assert first is not None
    assert first.text(1) == "Failed"
    assert first.isExpanded()
    qtbot.mouseClick(wizard.summary.view, Qt.MouseButton.LeftButton)
    (opened,) = browser.opened
    text = Path(opened).read_text(encoding="utf-8")
    assert "NODE2 isn&#39;t joined to a domain" in text
    assert "Validate Simultaneous Failover" in text
    _next(qtbot, wizard)
    qtbot.waitUntil(lambda: app.window.findChild(ValidationWizard) is None, timeout=_LONG_MS)


def _button(wizard: ValidationWizard, name: str) -> QPushButton:
    found = wizard.findChild(QPushButton, name)
    assert found is not None
    return found


def test_last_report_is_reopened_from_the_cluster_menu(qtbot: QtBot, furnished: Furnish, browser: Browser) -> None:
    app = furnished(first_lab())
    assert app.session is not None
    action = app.window.registry.actions["cluster.report"]
    app.window.registry.refresh()
    assert not action.isEnabled()
    assert "hasn't been validated yet" in action.toolTip()
    assert app.window.panes is not None
    app.window.panes.reveal(Ref(Kind.CLUSTER))
    tree = app.window.panes.inventory.tree
    tree.menu_wanted.emit(tree.viewport().mapToGlobal(QPoint(20, 20)))
    menu = app.window.findChild(QMenu, "context menu")
    assert isinstance(menu, QMenu)
    (entry,) = [one for one in menu.actions() if one.objectName() == "cluster.validate"]
    entry.trigger()
    menu.close()
    wizard = app.window.findChild(ValidationWizard)
    assert wizard is not None
    _to_summary(qtbot, wizard)
    _next(qtbot, wizard)
    app.window.registry.refresh()
    assert action.isEnabled()
    action.trigger()
    assert browser.opened == [str(last_report(app.session.path))]


def _alt(qtbot: QtBot, wizard: ValidationWizard, key: Qt.Key, page: Page) -> None:
    """Press a button's Alt shortcut. A button that is pressed by keyboard takes a moment to release."""
    qtbot.keyClick(wizard, key, Qt.KeyboardModifier.AltModifier)
    qtbot.waitUntil(lambda: wizard.page is page, timeout=_LONG_MS)


def test_tests_are_selected_by_keyboard_alone(qtbot: QtBot, furnished: Furnish) -> None:
    wizard = _wizard(qtbot, furnished(first_lab()))
    qtbot.keyClick(wizard, Qt.Key.Key_S, Qt.KeyboardModifier.AltModifier)
    qtbot.waitUntil(lambda: not wizard.options.runs_all.value, timeout=_LONG_MS)
    _alt(qtbot, wizard, Qt.Key.Key_N, wizard.tests)
    wizard.tests.tick(set())
    assert not wizard.next.isEnabled()
    assert "No tests are selected" in wizard.why.text()
    assert "No tests are selected" in wizard.next.toolTip()
    tree = wizard.tests.tree
    assert tree.hasFocus()
    tree.setCurrentItem(tree.findItems("Network", Qt.MatchFlag.MatchExactly)[0])
    qtbot.keyClick(tree, Qt.Key.Key_Space)
    assert {test.category for test in wizard.tests.tests} == {Category.NETWORK}
    # No disk test is selected, so the wizard doesn't ask for disks.
    _alt(qtbot, wizard, Qt.Key.Key_N, wizard.confirmation)
    _alt(qtbot, wizard, Qt.Key.Key_B, wizard.tests)
    _alt(qtbot, wizard, Qt.Key.Key_N, wizard.confirmation)
    _alt(qtbot, wizard, Qt.Key.Key_V, wizard.summary)
    report = wizard.summary.report
    assert report is not None
    assert {result.category for result in report.results} == {Category.NETWORK}
    assert "Only some of the tests" in wizard.summary.conclusion.text()
    with qtbot.waitSignal(wizard.accepted, timeout=_LONG_MS):
        qtbot.keyClick(wizard, Qt.Key.Key_F, Qt.KeyboardModifier.AltModifier)


def test_cancel_marks_remaining_tests_as_canceled(
    qtbot: QtBot, furnished: Furnish, monkeypatch: pytest.MonkeyPatch
) -> None:
    app = furnished(first_lab())
    wizard = _wizard(qtbot, app)
    # Cancel is pressed just as the third test begins.
    begun: list[str] = []

    def cancels(page: running_page.ValidationProgressPage, test: object) -> None:
        begun.append(str(test))
        if len(begun) == 1:
            assert not wizard.next.isEnabled()
            assert not wizard.back.isEnabled()
            qtbot.mouseClick(page.stop, Qt.MouseButton.LeftButton)

    wizard.running.work.begun.connect(lambda test: cancels(wizard.running, test))
    monkeypatch.setattr(running_page.ValidationWork, "begin", _slow_lab(running_page.ValidationWork.begin))
    _to_summary(qtbot, wizard)
    report = wizard.summary.report
    assert report is not None
    assert report.verdict is Verdict.CANCELLED
    assert report.results[-1].verdict is Verdict.CANCELLED
    assert wizard.back.isEnabled()
    qtbot.mouseClick(wizard.back, Qt.MouseButton.LeftButton)
    assert wizard.page is wizard.running, "going back runs them again"
    qtbot.waitUntil(lambda: wizard.page is wizard.summary, timeout=_LONG_MS)
    wizard.reject()


def _slow_lab(begin: Callable[..., None]) -> Callable[..., None]:
    """A cluster so large that the tests take a while."""

    def slow(work: running_page.ValidationWork, build: object, plan: object, lab: object) -> None:
        begin(work, lambda: Cluster(sample("todays-maximum")), plan, lab)

    return slow


def test_report_that_cannot_be_stored_is_saved_elsewhere(qtbot: QtBot, furnished: Furnish, tmp_path: Path) -> None:
    app = furnished(first_lab())
    assert app.session is not None
    place = report_path(app.session.path)
    place.parent.parent.mkdir(parents=True, exist_ok=True)
    place.parent.write_text("a file where the folder should be", encoding="utf-8")
    wizard = _wizard(qtbot, app)
    _to_summary(qtbot, wizard)
    assert not wizard.summary.view.isEnabled()
    assert "couldn't be saved" in wizard.summary.said.text()
    qtbot.mouseClick(wizard.summary.save, Qt.MouseButton.LeftButton)
    dialog = wizard.findChild(QFileDialog, "save report file")
    assert dialog is not None
    dialog.fileSelected.emit(str(tmp_path / "ours.html"))
    dialog.close()
    assert (tmp_path / "ours.html").read_text(encoding="utf-8").endswith("</html>\n")
    assert "ours.html" in wizard.summary.said.text()
    wizard.reject()


def test_lab_is_closed_while_the_tests_run(qtbot: QtBot, furnished: Furnish, monkeypatch: pytest.MonkeyPatch) -> None:
    app = furnished(first_lab())
    wizard = _wizard(qtbot, app)
    monkeypatch.setattr(running_page.ValidationWork, "begin", _slow_lab(running_page.ValidationWork.begin))
    while wizard.page is not wizard.running:
        _next(qtbot, wizard)
    app.window.services.open_sample("small-business")
    qtbot.waitUntil(lambda: app.window.findChild(ValidationWizard) is None, timeout=_LONG_MS)
    qtbot.waitUntil(lambda: app.bridge is not None and app.bridge.name == "Small business", timeout=_LONG_MS)
