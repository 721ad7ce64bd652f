"""Validation in the window: running all or some tests, canceling, and opening, saving and finding the report."""

import threading
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
from msgspec.structs import replace
from PySide6.QtCore import QObject, QPoint, Qt, QUrl, Slot
from PySide6.QtGui import QDesktopServices
from PySide6.QtWidgets import QFileDialog, QMenu
from pytestqt.qtbot import QtBot

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.validation import GRAVEST_FIRST, Category, ValidationReport, Verdict
from hvgui.cluster.values.ids import NodeId
from hvgui.gui.details import status_line
from hvgui.gui.details.status import Status
from hvgui.gui.features.health.parts import HealthPart
from hvgui.gui.features.health.validation_panel import ValidationPanel
from hvgui.gui.model.labels.validation import VERDICTS
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.shell.application import Application
from hvgui.gui.widgets import validation_work
from hvgui.gui.widgets.message_banner import MessageBanner
from hvgui.lab.validation.definitions import ValidationTest
from hvgui.lab.validation.running import ALL_TESTS, last_report, report_path
from hvgui.requests.nodes.failures import CrashNode
from tests.harness.clusters.first_lab import first_lab
from tests.harness.window.user_actions import reveal, trigger, visible_widget

pytestmark = pytest.mark.slow

Furnish = Callable[[ClusterRecord], Application]


class Browser(QObject):
    """A mock for the browser that records the URLs it receives."""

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


def _opened(qtbot: QtBot, app: Application) -> ValidationPanel:
    trigger(app.window.registry.actions["cluster.validate"])
    return visible_widget(app, ValidationPanel)


def _report(qtbot: QtBot, panel: ValidationPanel) -> ValidationReport:
    qtbot.waitUntil(lambda: panel.finished_run is not None)
    assert panel.finished_run is not None
    return panel.finished_run.report


def _shown_verdicts(panel: ValidationPanel) -> list[str]:
    return [row.text(1) for row in panel.results.tree.findItems("", Qt.MatchFlag.MatchContains)]


def _wait_for_cancel_at_the_third_test(monkeypatch: pytest.MonkeyPatch) -> None:
    begins = validation_work._ValidationProgress.begins

    def waiting(progress: validation_work._ValidationProgress, test: ValidationTest, number: int) -> None:
        begins(progress, test, number)
        while number == 2 and not progress._channel.is_stopped:
            threading.Event().wait(0.005)

    monkeypatch.setattr(validation_work._ValidationProgress, "begins", waiting)


def test_all_tests_run_at_once_and_the_worst_come_first(qtbot: QtBot, furnished: Furnish, browser: Browser) -> None:
    app = furnished(_broken())
    panel = _opened(qtbot, app)
    report = _report(qtbot, panel)
    assert (panel.banner.words.text(), panel.banner.property("tone")) == ("Some tests failed", "bad")
    assert panel.map.verdicts == {result.id: result.verdict for result in report.results}
    assert not panel.stop.isVisible()
    troubles = [result.verdict for result in report.results if result.verdict in (Verdict.FAILED, Verdict.WARNING)]
    worst_first = [VERDICTS[verdict] for verdict in sorted(troubles, key=GRAVEST_FIRST.index)]
    assert _shown_verdicts(panel) == [*worst_first, "Success", "Not applicable"]
    groups = panel.results.groups.values()
    assert not any(group.isExpanded() for group in groups)
    assert len(troubles) + sum(group.childCount() for group in groups) == len(ALL_TESTS)
    tree, finding = panel.results.tree, panel.results.tree.currentItem()
    assert "different system drive letters" in finding.text(0)
    lines = tree.fontMetrics().horizontalAdvance(finding.text(0)) // tree.visualItemRect(finding).width() + 1
    assert tree.visualItemRect(finding).height() >= lines * tree.fontMetrics().height() > tree.fontMetrics().height()
    passed = next(result for result in report.results if result.verdict is Verdict.SUCCESS)
    qtbot.mouseClick(panel.map, Qt.MouseButton.LeftButton, pos=panel.map.place_of(passed.id).center().toPoint())
    assert (tree.currentItem().text(0), panel.about.text()) == (passed.title, passed.about)
    qtbot.mouseClick(panel.view, Qt.MouseButton.LeftButton)
    (opened,) = browser.opened
    assert "NODE2 isn&#39;t joined to a domain" in Path(opened).read_text(encoding="utf-8")

    # Results are never shown as those of a lab that has changed since.
    app.bridge.submit(CrashNode(NodeId(0)))
    qtbot.waitUntil(lambda: panel.banner.words.text() == "The lab has changed since these tests")
    assert panel.banner.property("unknown")
    buttons = app.window.panes.details.health.page.switch.buttons
    buttons[HealthPart.VOTES].click()
    assert not panel.isVisible()
    buttons[HealthPart.VALIDATION].click()
    assert _report(qtbot, panel) is not report


def test_node_that_is_down_is_the_answer_and_is_listed_once(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(first_lab())
    app.bridge.submit(CrashNode(NodeId(1)))
    qtbot.waitUntil(lambda: not app.bridge.cluster.nodes[NodeId(1)].has_power)
    panel = _opened(qtbot, app)
    report = _report(qtbot, panel)
    assert panel.banner.words.text() == "NODE2 is down and couldn't be tested"
    assert panel.banner.outcome.text().endswith("Bring the node up and validate again.")
    assert "more problem" not in panel.banner.outcome.text()
    tree = panel.results.tree
    rows = tree.findItems("NODE2 is down and couldn't", Qt.MatchFlag.MatchStartsWith | Qt.MatchFlag.MatchRecursive)
    assert [row.parent() for row in rows] == [tree.topLevelItem(0)]
    for result in report.results:
        panel.map.choose(result.id)
        assert (tree.currentItem().text(0), panel.about.text()) == (result.title, result.about)
        assert not tree.visualItemRect(tree.currentItem()).isEmpty()


def test_last_report_is_reopened_from_the_cluster_menu(qtbot: QtBot, furnished: Furnish, browser: Browser) -> None:
    app = furnished(first_lab())
    assert app.session is not None
    action = app.window.registry.actions["cluster.report"]
    app.window.registry.refresh()
    assert not action.isEnabled()
    assert "hasn't been validated yet" in action.toolTip()
    assert app.window.panes is not None
    reveal(app.window.panes, Ref(Kind.CLUSTER))
    tree = app.window.panes.inventory.tree
    tree.menu_wanted.emit(tree.viewport().mapToGlobal(QPoint(20, 20)))
    menu = app.window.findChild(QMenu, "context menu")
    assert isinstance(menu, QMenu)
    (entry,) = [one for one in menu.actions() if one.objectName() == "cluster.validate"]
    trigger(entry)
    menu.close()
    panel = visible_widget(app, ValidationPanel)
    _report(qtbot, panel)
    app.window.registry.refresh()
    assert action.isEnabled()
    trigger(action)
    assert browser.opened == [str(last_report(app.session.path))]


def test_tests_and_disks_in_use_are_selected_by_keyboard_alone(qtbot: QtBot, furnished: Furnish) -> None:
    panel = _opened(qtbot, furnished(first_lab()))
    skipping = _report(qtbot, panel)
    tree = panel.selection.tree
    qtbot.keyClick(panel.choose, Qt.Key.Key_Return)
    assert panel.window().focusWidget() is tree and not panel.map.isVisible()
    for key in (Qt.Key.Key_Space, Qt.Key.Key_Down) * len(Category):
        qtbot.keyClick(tree, key)
    assert not panel.again.isEnabled()
    assert "No tests are selected" in panel.again.toolTip()
    assert "takes it and its virtual machines offline" in panel.about.text()
    for key in (Qt.Key.Key_Space, Qt.Key.Key_S, Qt.Key.Key_Space):
        qtbot.keyClick(tree, key)
    qtbot.keyClick(panel.again, Qt.Key.Key_Return)
    report = _report(qtbot, panel)
    assert {result.category for result in report.results} == {Category.STORAGE}
    assert len(panel.selection.disks) == 2
    assert report.counts[Verdict.SUCCESS] > sum(
        result.verdict is Verdict.SUCCESS for result in skipping.results if result.category is Category.STORAGE
    )
    assert "Only some of the tests" in panel.banner.outcome.text()
    assert panel.banner.property("unknown") and panel.map.isVisible()


def test_arrow_keys_go_through_the_parts_whose_buttons_stay_in_place(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(first_lab())
    app.window.activateWindow()
    app.window.panes.show_tab(Ref(Kind.CLUSTER), "health")
    page, line = app.window.panes.details.health.page, app.window.panes.page.status_line
    page.switch.buttons[HealthPart.FINDINGS].setFocus()
    qtbot.wait_for_answers()
    place = page.switch.mapTo(app.window, QPoint())
    parts_of_a_lab = [part for part in HealthPart if part is not HealthPart.CHANGES]
    for part in parts_of_a_lab[1:]:
        qtbot.keyClick(app.window.focusWidget(), Qt.Key.Key_Right)
        qtbot.wait_for_answers()
        assert (page.part, page.switch.mapTo(app.window, QPoint())) == (part, place)
        assert sum(banner.isVisible() for banner in page.findChildren(MessageBanner)) == 1
        assert not line.isVisible()

    # News that is no trouble doesn't push the buttons down.
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(status_line, "status_of", lambda *_: Status("A VM is migrating.", "", Rating.IN_PROGRESS))
        line.show_ref(Ref(Kind.CLUSTER))
        assert line.sentence and not line.isVisible()

    # A failure is no second answer, so it's shown above any part.
    app.bridge.submit(CrashNode(NodeId(0)))
    qtbot.waitUntil(lambda: line.isVisible() and "NODE1" in line.sentence)


def test_cancel_marks_remaining_tests_as_canceled(
    qtbot: QtBot, furnished: Furnish, monkeypatch: pytest.MonkeyPatch
) -> None:
    app = furnished(first_lab())
    _wait_for_cancel_at_the_third_test(monkeypatch)
    panel = _opened(qtbot, app)
    qtbot.waitUntil(lambda: len(panel.map.verdicts) == 2)
    for button in (panel.again, panel.view, panel.save):
        assert (button.isEnabled(), button.toolTip()) == (False, "The tests are running.")
    qtbot.mouseClick(panel.stop, Qt.MouseButton.LeftButton)
    assert _report(qtbot, panel).verdict is Verdict.CANCELLED
    assert panel.results.groups[Verdict.CANCELLED].childCount() >= len(ALL_TESTS) - 3
    assert panel.again.isEnabled()


def test_report_that_cannot_be_stored_is_saved_elsewhere(qtbot: QtBot, furnished: Furnish, tmp_path: Path) -> None:
    app = furnished(first_lab())
    assert app.session is not None
    place = report_path(app.session.path)
    place.parent.parent.mkdir(parents=True, exist_ok=True)
    place.parent.write_text("a file where the folder should be", encoding="utf-8")
    panel = _opened(qtbot, app)
    _report(qtbot, panel)
    assert not panel.view.isEnabled()
    assert "couldn't be saved" in panel.message.text()
    qtbot.mouseClick(panel.save, Qt.MouseButton.LeftButton)
    asking = panel.findChild(QFileDialog, "save report file")
    assert asking is not None
    asking.fileSelected.emit(str(tmp_path / "ours.html"))
    asking.close()
    assert (tmp_path / "ours.html").read_text(encoding="utf-8").endswith("</html>\n")
    assert "ours.html" in panel.message.text()


def test_lab_is_closed_while_the_tests_run(qtbot: QtBot, furnished: Furnish, monkeypatch: pytest.MonkeyPatch) -> None:
    app = furnished(first_lab())
    _wait_for_cancel_at_the_third_test(monkeypatch)
    assert _opened(qtbot, app).work.is_busy
    app.window.services.open_sample("small-business")
    qtbot.waitUntil(lambda: app.window.findChild(ValidationPanel) is None)
    qtbot.waitUntil(lambda: app.bridge is not None and app.bridge.name == "Small business")
