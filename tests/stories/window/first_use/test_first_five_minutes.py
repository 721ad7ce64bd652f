"""The guide's first page, step by step, and the first try of the central dialogs in its sample."""

import pytest
from PySide6.QtCore import Qt
from PySide6.QtWidgets import QApplication, QLineEdit

from hvgui.cluster.values.units import NANOSECONDS
from hvgui.gui.features.failures.dialog import FailureDialog
from hvgui.gui.features.migration.migrate.dialog import MigrateDialog
from hvgui.gui.features.vms.import_export.recent_sources import recent_sources
from hvgui.gui.features.vms.import_vm.dialog import ImportDialog
from hvgui.gui.features.vms.memory.dialog import DynamicMemoryDialog
from hvgui.gui.graphs.axes import Ruler
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.model.objects import node_ref, vm_ref
from hvgui.gui.shell.help.context_help import topic_of_dialog
from hvgui.gui.shell.menus.command_palette import CommandPalette
from hvgui.gui.shell.recent_labs import recent_labs
from hvgui.gui.style.theme import Theme
from hvgui.shipped import shipped_file
from tests.harness.window.card_actions import drag_over, drop_on
from tests.harness.window.newcomer import Newcomer
from tests.harness.window.user_actions import is_accepted, run_command, select_object, trigger

pytestmark = pytest.mark.slow

LAB = "Medium business"


def test_first_five_minutes_from_the_first_click_to_the_last(newcomer: Newcomer) -> None:
    user, window = newcomer, newcomer.app.window
    page = " ".join(shipped_file("guide/1-get-started/1-first-five-minutes.md").read_text(encoding="utf-8").split())
    user.opens("welcome todays-business", LAB)
    user.skips_to_next(2)
    strip, panes = window.things_to_try, window.panes
    assert recent_labs()[0].size == "4 nodes, 80 VMs"

    # 2: the first migration has nothing to warn about.
    assert "**Migrate a VM**" in page
    user.clicks("try migrate")
    user.takes_selected_entry()
    dialog = user.sees(MigrateDialog)
    user.until(lambda: dialog.banner.property("tone") == "good")
    user.clicks("apply", dialog)
    user.until(lambda: strip.tried == {"migrate"} and user.vm("FILE01").task is not None)
    user.clicks("skip ahead", dialog)
    user.skips_until(lambda: dialog.job.phase.is_over)
    assert (dialog.job.phase is JobPhase.DONE, dialog.job.shown_task.result.streams_stalled) == (True, 0)
    user.clicks("cancel", dialog)

    # 3: drag a VM.
    cards, dragged, host3 = panes.details.overview.cards, (user.vm("RDS05").id,), user.node("HOST3").id
    user.until(lambda: cards.placed.rect_of(vm_ref(dragged[0])) is not None)
    user.bridge.session.pause()
    user.until(lambda: not user.bridge.pace.playing)
    assert drag_over(cards, dragged, node_ref(host3))
    drop_on(cards, dragged, node_ref(host3))
    user.until(lambda: user.vm("RDS05").task is not None and user.bridge.pace.playing)
    dragging = user.vm("RDS05").task

    # 4: find it.
    trigger(window.registry.actions["edit.palette"])
    typed = user.sees(CommandPalette).findChild(QLineEdit)
    user.qtbot.keyClicks(typed, "RDS05")
    user.qtbot.keyClick(typed, Qt.Key.Key_Return)
    user.until(lambda: panes.details.ref == vm_ref(user.vm("RDS05").id))
    user.skips_until(lambda: user.vm("RDS05").owner == host3 and user.vm("RDS05").task is None)
    assert "about 20 seconds" in page
    assert user.bridge.task_log.find(dragging).result.duration_seconds == pytest.approx(20, abs=2)

    # 5: the failure is shown on the overview, whatever was selected.
    assert "**Fail a node**" in page
    host1 = user.node("HOST1").id
    hosted = set(user.cluster.vms_on(host1))
    user.clicks("try failure")
    failure = user.sees(FailureDialog)
    assert topic_of_dialog(failure) == "simulate-failures"
    failure.buttons.main.click()
    failure.buttons.cancel.click()
    user.skips_until(lambda: not user.node("HOST1").is_up)
    assert cards.isVisible()
    failed_ns = user.bridge.time_ns
    user.until(lambda: panes.page.status_line.can_skip)
    window.services.run_command("time.skip")
    user.until(lambda: user.bridge.time_ns > failed_ns + NANOSECONDS)
    user.skips_until(
        lambda: all(user.cluster.vms[vm].owner != host1 and user.cluster.vms[vm].is_running for vm in hosted)
    )
    assert {user.cluster.vms[vm].owner for vm in hosted} == {user.node("HOST2").id}
    assert "waits four minutes" in page
    assert user.cluster.resiliency.default_period_seconds == 4 * 60

    # 6: undo.
    run_command(user.app, "edit.undo")
    user.until(lambda: user.node("HOST1").is_up and strip.tried == {"migrate", "failure"})
    assert set(user.cluster.vms_on(host1)) == hosted

    # A closed strip stays closed.
    user.clicks("close things to try")
    window.services.open_sample("article-lab")
    user.until(lambda: user.app.bridge.name == "Two-node test lab")
    assert strip.isHidden()
    assert window.controls.tour.isHidden()


def test_dynamic_memory_and_import_have_something_to_show_at_the_first_try(newcomer: Newcomer) -> None:
    user = newcomer
    user.opens("welcome todays-business", LAB)
    user.skips_to_next(10)
    web = user.vm("WEB01")
    assert web.assigned_bytes < web.memory.settings.startup_bytes
    select_object(user.app, vm_ref(web.id))
    run_command(user.app, "vm.memory")
    memory = user.sees(DynamicMemoryDialog)
    user.until(lambda: memory.job.forecast.is_current)
    memory.close()

    run_command(user.app, "file.import-vm")
    dialog = user.sees(ImportDialog)
    user.reads(dialog.banner.words.text, "will run on")
    assert dialog.banner.words.text().count(". ") == 0
    assert dialog.buttons.skip.isHidden()
    user.until(lambda: dialog.job.forecast.is_current and is_accepted(dialog))
    user.clicks("apply", dialog)
    user.until(lambda: dialog.job.parts[0].task is not None)
    user.clicks("skip ahead", dialog)
    user.reads(dialog.banner.words.text, "started on")
    user.until(dialog.buttons.skip.isHidden)
    assert len({vm.guid for vm in user.cluster.vms.values()}) == 81
    assert recent_sources() == []


def test_larger_text_reaches_cards_and_axes_and_is_remembered(newcomer: Newcomer) -> None:
    user, window = newcomer, newcomer.app.window
    user.opens("welcome article-lab", "Two-node test lab")
    cards, normal = window.panes.details.overview.cards, QApplication.font()
    tile = vm_ref(user.vm("FS01").id)
    user.until(lambda: cards.placed.rect_of(tile) is not None)
    ruler = Ruler(window, is_vertical=True)
    ruler.show()
    height, ruler_points = cards.fontMetrics().height(), ruler.label_font().pointSizeF()
    assert not window.registry.actions["view.smaller-text"].isEnabled()
    for _ in range(3):
        run_command(user.app, "view.larger-text")
    assert cards.fontMetrics().height() > 1.3 * height
    assert ruler.label_font().pointSizeF() > 1.3 * ruler_points
    QApplication.setFont(normal)
    next_start = Theme(QApplication.instance())
    next_start.apply_remembered()
    assert next_start.text_percent == 150
    next_start.deleteLater()
    run_command(user.app, "view.normal-text")
    assert cards.fontMetrics().height() == height
