"""A screen reader hears notices, and the end of work in the background."""

import pytest
from PySide6.QtCore import QCoreApplication, QEvent, QPoint
from PySide6.QtGui import QAccessible

from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.model.objects import Kind, Ref, vm_ref
from hvgui.gui.widgets import announcer
from hvgui.requests.migration.live_migration import LiveMigrate
from tests.harness.window.user_actions import is_accepted, run_command, select_object, wait_for_color

pytestmark = pytest.mark.slow

SAMPLE = "small-business"


@pytest.fixture
def spoken(monkeypatch) -> list[str]:
    texts: list[str] = []
    monkeypatch.setattr(announcer, "is_screen_reader_on", lambda: True)
    monkeypatch.setattr(announcer, "announce", lambda _widget, text: texts.append(text))
    return texts


def _vm(app):
    return next(vm for vm in app.bridge.cluster.vms.values() if vm.name == "SQL01")


def test_notices_are_spoken_and_a_flood_is_summed_up(app, qtbot, spoken):
    for number in range(50):
        app.window.show_message(f"Notice {number}")
    qtbot.waitUntil(lambda: "Notice 0\nNotice 1\nNotice 2\nand 47 similar messages" in spoken)


def test_end_of_a_task_is_spoken(app, qtbot, spoken):
    select_object(app, Ref(Kind.EVENTS))
    target = next(node.id for node in app.bridge.cluster.nodes.values() if node.name == "HV03")
    app.session.set_speed(30.0)
    app.bridge.submit_all([LiveMigrate(_vm(app).id, target)], starts_clock=True)
    qtbot.waitUntil(lambda: any(text.startswith("SQL01: Live migration to HV03. Succeeded") for text in spoken))


def test_end_of_a_job_whose_dialog_was_closed_is_spoken(app, qtbot, spoken):
    select_object(app, vm_ref(_vm(app).id))
    run_command(app, "vm.live-migrate-ask")
    qtbot.waitUntil(lambda: any(dialog.isVisible() for dialog in app.window.findChildren(JobDialog)))
    dialog = app.window.findChild(JobDialog)
    job = dialog.job
    qtbot.waitUntil(lambda: is_accepted(dialog))
    wait_for_color(dialog)
    dialog.accept()
    qtbot.waitUntil(lambda: bool(job.running_tasks()))
    dialog.close()
    select_object(app, Ref(Kind.EVENTS))
    spoken.clear()
    qtbot.waitUntil(lambda: job.phase.is_over and any("SQL01" in text for text in spoken))


def test_entries_of_each_context_menu_can_be_spoken(app):
    select_object(app, vm_ref(_vm(app).id))
    for _ in range(2):
        menu = app.window.registry.context_menu(app.window)
        menu.popup(QPoint(50, 50))
        spoken_menu = QAccessible.queryAccessibleInterface(menu)
        assert all(spoken_menu.child(index).isValid() for index in range(len(menu.actions())))
        menu.close()
        QCoreApplication.sendPostedEvents(menu, QEvent.Type.DeferredDelete)
