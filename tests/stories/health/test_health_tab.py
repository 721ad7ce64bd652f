"""A user reads an imperfect cluster, and works through its Health tab."""

from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
from PySide6.QtCore import Qt
from PySide6.QtWidgets import QApplication, QDialog, QLabel, QTabBar
from pytestqt.qtbot import QtBot

from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.severity import HealthSeverity
from hvgui.cluster.values.units import nanoseconds
from hvgui.gui.features.health.tab import HealthBadge, badge_of
from hvgui.gui.model.objects import Kind, Ref, vm_ref
from hvgui.gui.shell.application import Application
from hvgui.gui.shell.help.context_help import topic_of_page
from hvgui.requests.health.report import HealthReport
from tests.harness.window.user_actions import (
    cluster_of,
    press,
    run_command,
    select_object,
    visible_page,
    visible_question,
)

pytestmark = pytest.mark.slow

NOVEMBER = Path(__file__).parents[2] / "data" / "inventories" / "november.json"
_ISO = "local-iso:app07"


class Story:
    """The window on the cluster of November, which was just read."""

    def __init__(self, qtbot: QtBot, app: Application) -> None:
        assert app.window.panes is not None
        self.qtbot, self.app, self.details = qtbot, app, app.window.panes.details
        self.monitor = app.window.panes.cluster_view.health
        assert self.details.tabs.currentWidget() is self.details.health
        self.page = self.details.health.page
        self.list = self.page.list

    def until(self, is_done: Callable[[], object]) -> None:
        self.qtbot.waitUntil(lambda: bool(is_done()))

    def checked(self) -> HealthReport:
        self.until(lambda: self.list.status.isHidden() and not self.monitor.is_checking)
        assert self.monitor.report is not None and not self.monitor.error
        return self.monitor.report

    def badge(self) -> tuple[int, str] | None:
        badge = self.details.tabs.tabBar().tabButton(1, QTabBar.ButtonPosition.RightSide)
        return (badge.count, badge.tone) if isinstance(badge, HealthBadge) else None

    def fix(self, key: str) -> None:
        """Press the button of a finding, answer its question, and skip to the end of the work."""
        self.click(key)
        row = self.list.rows[key]
        self.until(lambda: row.button.isEnabled() and row.button.isVisible())
        press(self.qtbot, row, "fix")
        if row.finding.fix.question:
            press(self.qtbot, visible_question(self.app, "confirm fix"))
        made = self.page.fixes.in_effect[0]
        self.until(lambda: made.first is not None and made.trial.done() and not self.monitor.is_outdated)
        if self.page.fixes.is_running(made):
            self.until(self.list.skip.isVisible)
            press(self.qtbot, self.list, "skip fix")
            self.until(lambda: not self.page.fixes.running)
        self.until(lambda: self.list.fixed.whole_text().startswith(f"Fixed in this lab: {made.finding.title}"))
        self.until(lambda: not self.monitor.is_outdated and self.list.groups[0].findings[:1] != [made.finding])

    def click(self, key: str) -> None:
        self.qtbot.mouseClick(self.list.rows[key], Qt.MouseButton.LeftButton)


@pytest.fixture
def story(qtbot: QtBot, styled_application: QApplication) -> Iterator[Story]:
    app = Application(styled_application)
    qtbot.addWidget(app.window)
    app.open_first(str(NOVEMBER))
    app.window.show()
    app.window.activateWindow()
    qtbot.waitUntil(lambda: app.window.panes is not None)
    yield Story(qtbot, app)
    app.window.close()
    app.close()
    app.deleteLater()


def test_a_finding_is_tried_fixed_undone_accepted_and_reopened(qtbot: QtBot, story: Story) -> None:
    app, findings = story.app, story.list
    critical = story.checked().count(HealthSeverity.CRITICAL)
    assert not app.window.findChildren(QDialog)
    assert story.badge() == (critical, Rating.BAD)
    assert topic_of_page(story.details.health, None) == "check-health"
    vm = next(vm.id for vm in cluster_of(app).vms.values() if vm.name == "APP07")

    # The item of the status line leads to the finding.
    story.details.open_tab("overview")
    item_row = story.app.window.panes.page.status_line.item_row
    story.until(lambda: any(item.finding == _ISO for item in item_row.items))
    item_row.followed.emit(next(item for item in item_row.items if item.finding == _ISO))
    assert (story.details.tabs.currentWidget(), findings.selected) == (story.details.health, _ISO)
    # So does the VM's own page.
    select_object(app, vm_ref(vm))
    story.details.open_tab("summary")
    findings.select(story.monitor.report.findings[-1].key)
    press(qtbot, story.details.vm_page.findings, "show in health")
    assert (story.details.tabs.currentWidget(), findings.selected) == (story.details.health, _ISO)
    row = findings.rows[_ISO]
    assert row.accessibleName().startswith("Critical: APP07")
    qtbot.keyClick(row, Qt.Key.Key_Home)
    assert findings.selected == story.checked().findings[0].key
    story.click(_ISO)
    story.until(row.details.figures[1].text.isVisible)

    # Time alone doesn't start another check, and the rows stay.
    checks = story.monitor.checks
    app.bridge.session.skip_to(nanoseconds(120))
    story.until(lambda: app.bridge.time_ns >= nanoseconds(120))
    assert (story.monitor.checks, findings.rows[_ISO]) == (checks, row)

    qtbot.keyClick(row, Qt.Key.Key_Return)
    assert not row.button.isEnabled()
    story.until(lambda: _ISO not in findings.rows)
    assert cluster_of(app).vms[vm].dvd is None
    assert findings.fixed.whole_text().startswith("Fixed in this lab: APP07")
    assert (findings.runbook.text(), story.badge()) == ("Runbook (1)...", (critical - 1, Rating.BAD))
    press(qtbot, findings, "undo fix")
    story.until(lambda: _ISO in findings.rows and not findings.fixed.isVisible())
    assert cluster_of(app).vms[vm].dvd is not None
    assert findings.runbook.text() == "Runbook..."

    story.click(_ISO)
    press(qtbot, findings.rows[_ISO], "accept")
    page = visible_question(app, "accept risk")
    page.field.value = "<b>Until</b> the R&D setup ends"
    press(qtbot, page.window())
    story.until(lambda: _ISO not in findings.rows)
    assert (story.badge(), findings.runbook.text()) == ((critical - 1, Rating.BAD), "Runbook...")
    assert _ISO not in [item.finding for item in item_row.items]
    press(qtbot, findings, "accepted findings")
    story.click(_ISO)
    assert findings.rows[_ISO].accessibleDescription().endswith("Accepted: <b>Until</b> the R&D setup ends")
    press(qtbot, findings.rows[_ISO], "reopen")
    story.until(lambda: story.badge() == (critical, Rating.BAD) and not findings.rows[_ISO].finding.is_accepted)

    story.click(_ISO)
    press(qtbot, findings.rows[_ISO], "show")
    assert story.details.ref.vm == vm
    run_command(app, "cluster.health")
    assert (story.details.tabs.currentWidget(), story.badge()) == (story.details.health, (critical, Rating.BAD))
    press(qtbot, findings, "health report")
    (report,) = (dialog for dialog in app.window.findChildren(QDialog) if dialog.isVisible())
    assert "report" in report.windowTitle().lower()
    report.close()
    story.page.cards.cards[1].click()
    assert story.details.ref.kind is Kind.POOL


def test_all_nine_problems_are_fixed_and_end_up_in_the_runbook(qtbot: QtBot, story: Story) -> None:
    findings, serious = story.list, story.list.groups[0]
    story.until(lambda: len(serious.findings) == 9)
    assert [card.card.key for card in story.page.cards.cards] == ["node", "drive", "patch-night", "growth"]
    fixed = []
    while serious.findings and len(fixed) < 9:
        fixed.append(serious.findings[0])
        story.fix(fixed[-1].key)
    story.until(lambda: story.monitor.report.is_complete and not story.monitor.is_checking)
    assert [finding.title for finding in story.monitor.report.findings if finding.severity.rating.is_trouble] == []
    story.until(lambda: findings.banner.outcome.text().startswith("In the lab, HVCL01 has only"))
    line, badge = findings.only_in_lab, badge_of(story.monitor.report)
    assert "(4 critical) are gone only in the lab" in line.sentence.text() and not findings.checked.isVisible()
    assert findings.banner.property("tone") == "bad"
    assert story.badge() == (4, Rating.BAD) and badge.is_only_in_lab
    press(qtbot, line, "show only in lab")
    assert {finding.title for finding in fixed} <= {label.text() for label in line.listed.findChildren(QLabel)}

    press(qtbot, findings, "undo fix")
    story.until(lambda: [finding.key for finding in serious.findings] == [fixed[-1].key])
    assert fixed[-1].key not in [finding.key for finding in line.findings]
    steps = story.page.fixes.runbook_steps
    assert findings.runbook.text() == f"Runbook ({steps})..."
    press(qtbot, findings, "health runbook")
    runbook = visible_page(story.app, "runbook")
    story.until(lambda: runbook.steps is not None)
    assert len(runbook.steps.value) == steps >= len(fixed) - 1
    runbook.window().close()
    panes = story.app.window.panes
    panes.reveal(vm_ref(next(vm.id for vm in story.app.bridge.cluster.vms.values() if vm.is_running)))
    story.until(lambda: "gone only in the lab" in panes.page.status_line.sentence)
    panes.reveal(Ref(Kind.CLUSTER))
    story.details.open_tab("capacity")
    story.until(lambda: "gone only in the lab" in story.details.capacity.page.brief.outcome)
