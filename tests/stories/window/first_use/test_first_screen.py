"""What a newcomer meets first: the start page, the first sample and its suggestions."""

import pytest
from PySide6.QtCore import Qt
from PySide6.QtWidgets import QDialog, QLineEdit, QPushButton

from hvgui.cluster.results.rating import Rating
from hvgui.gui.features.failures.dialog import FailureDialog
from hvgui.gui.features.overview.small_graphs import Total
from hvgui.gui.model.objects import Kind, Ref, node_ref, vm_ref
from hvgui.gui.shell.menus.command_palette import CommandPalette
from hvgui.gui.shell.own_cluster_dialog import OwnClusterDialog
from hvgui.gui.style.settings import recent_files
from hvgui.requests.vms.lifecycle import PauseVm
from tests.harness.window.newcomer import Newcomer
from tests.harness.window.user_actions import run_command, select_object

pytestmark = pytest.mark.slow

FIRST = ("welcome todays-business", "Medium business")
TOUR = ("welcome article-lab", "Two-node test lab")


def test_first_sample_opens_warm_and_keeps_its_graphs_in_a_failure(newcomer: Newcomer) -> None:
    user = newcomer
    user.opens(*FIRST)
    panes = user.app.window.panes
    graphs, tree = panes.details.overview.graphs, panes.inventory.tree
    seconds, _ = graphs.totals.series(Total.CPU, 0.0)
    assert seconds[-1] - seconds[0] >= 180
    assert len(seconds) >= 30
    for ref in (node_ref(3), Ref(Kind.VOLUME, 3), vm_ref(user.vm("APP05").id)):
        assert tree.viewport().rect().intersects(tree.visualRect(panes.model.index_of_ref(ref)))

    user.clicks("try failure")
    failure = user.sees(FailureDialog)
    failure.buttons.main.click()
    failure.buttons.cancel.click()
    user.skips_until(lambda: panes.page.status_line.can_skip)
    assert panes.activity.is_folded
    assert graphs.isVisible()


def test_suggestions_lead_through_the_four_dialogs_to_the_tour(newcomer: Newcomer) -> None:
    user, window = newcomer, newcomer.app.window
    user.opens(*FIRST)

    def next_step() -> str:
        buttons = window.things_to_try.findChildren(QPushButton)
        (name,) = (button.objectName() for button in buttons if button.property("role") == "main")
        return name

    for word in ("migrate", "migrate", "disk", "import", "memory"):
        step = next_step()
        user.clicks(step)
        if step == "try migrate":
            user.takes_selected_entry()
        dialog = user.sees(QDialog)
        assert word in dialog.windowTitle().lower()
        dialog.close()
    user.clicks(next_step())
    user.opens("confirm tour", TOUR[1])
    assert window.controls.tour.isVisible()


def test_untouched_copy_is_replaced_and_one_with_work_is_offered(newcomer: Newcomer) -> None:
    user, app = newcomer, newcomer.app
    user.opens(*TOUR)
    untouched = app.session.path
    app.close_lab()
    user.opens(*TOUR)
    worked_on = app.session.path
    assert not untouched.exists()
    assert recent_files() == [str(worked_on)]

    app.window.context.submit((PauseVm(user.vm("FS01").id),))
    user.until(lambda: user.bridge.timeline.commands)
    app.close_lab()
    user.clicks(TOUR[0])
    user.opens("start the sample over", TOUR[1])
    assert app.session.path != worked_on
    app.close_lab()
    user.clicks(TOUR[0])
    user.clicks("continue the sample")
    user.until(lambda: app.session)
    assert app.session.path == worked_on
    assert app.window.time_row.paused.isVisible()


def test_one_card_leads_to_reading_connecting_and_practicing(newcomer: Newcomer) -> None:
    user = newcomer
    for way, word in (("read-cluster", "Read"), ("connect", "Connect")):
        user.clicks("welcome own")
        user.sees(OwnClusterDialog).way.value = way
        user.clicks("apply")
        dialog = user.sees(QDialog)
        assert word in dialog.windowTitle()
        dialog.close()
    user.clicks("welcome own")
    user.sees(OwnClusterDialog).way.value = "practice"
    user.clicks("apply")
    user.until(lambda: user.app.bridge)
    assert user.bridge.following.is_practice


def test_node_has_its_verdict_on_its_first_tab_and_roles_finds_the_vms(newcomer: Newcomer) -> None:
    user = newcomer
    user.opens(*TOUR)
    details = user.app.window.panes.details
    select_object(user.app, node_ref(0))
    titles = [details.tabs.tabText(number) for number in range(details.tabs.count())]
    assert titles == ["Overview", "Virtual machines", "Graphs", "Memory", "Properties"]
    line = user.app.window.panes.page.status_line
    user.until(lambda: line.status.tone is not Rating.UNKNOWN)
    assert "NODE1" in line.status.text
    select_object(user.app, Ref(Kind.CLUSTER))
    assert line.item_row.isVisible()

    run_command(user.app, "edit.palette")
    typed = user.sees(CommandPalette).findChild(QLineEdit)
    user.qtbot.keyClicks(typed, "Roles")
    user.qtbot.keyClick(typed, Qt.Key.Key_Return)
    user.until(lambda: details.ref == Ref(Kind.SERVICES))


def test_whatever_pauses_the_clock_says_so(newcomer: Newcomer) -> None:
    user, window = newcomer, newcomer.app.window
    user.opens(*TOUR)
    paused = window.time_row.paused
    window.context.submit((PauseVm(user.vm("FS01").id),))
    user.until(lambda: user.bridge.timeline.undo_title)
    for command, text in (
        ("edit.undo", "Clock paused by Undo"),
        ("time.step", "Clock paused after a step"),
        ("time.play", "Clock paused"),
    ):
        run_command(user.app, command)
        user.until(paused.isVisible)
        assert paused.text() == text
        run_command(user.app, "time.play")
        user.until(paused.isHidden)
    window.context.past.look_at(0)
    user.until(lambda: window.time_row.looking)
    window.context.past.return_to_present()
    user.until(paused.isVisible)
    assert paused.text() == "Clock paused to view the past"
