"""The window from the user's point of view, on the article's lab with the engine running."""

import json
from pathlib import Path

import pytest
from PySide6.QtCore import QMimeData, QPoint, QPointF, Qt, QUrl
from PySide6.QtGui import QAccessible, QDragEnterEvent, QDropEvent
from PySide6.QtWidgets import (
    QAbstractButton,
    QAbstractItemView,
    QApplication,
    QComboBox,
    QDialog,
    QLineEdit,
    QListWidget,
    QMenu,
    QPushButton,
    QToolButton,
)
from pytestqt.qtbot import QtBot

from hvgui.cluster.records.vms import VmState
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.gui.features.migration.migrate.dialog import MigrateDialog
from hvgui.gui.model.objects import Kind, Ref, link_ref, node_ref, vm_ref
from hvgui.gui.shell.application import Application
from hvgui.gui.shell.findings_dialog import FindingsDialog
from hvgui.gui.shell.menus.command_palette import CommandPalette
from hvgui.gui.shell.opening import WhatToOpen
from hvgui.gui.style.settings import recent_files
from hvgui.gui.style.theme import CONTRAST, DARK, LIGHT
from hvgui.gui.tables.tree_model import vms_as_mime
from hvgui.gui.widgets.question import QuestionDialog
from tests.harness.window.failure_dialog import simulate_failure
from tests.harness.window.lockstep import PATIENCE_SECONDS, finish_deferred_work
from tests.harness.window.user_actions import main_button, reveal, trigger, visible_widget

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("first_sample")]

SAMPLE = "article-lab"
"""The sample that the `app` fixture opens."""


def _vm_named(app: Application, name: str) -> VmId:
    assert app.bridge is not None
    return next(vm.id for vm in app.bridge.cluster.vms.values() if vm.name == name)


def _running(app: Application) -> VmId:
    assert app.bridge is not None
    vms = app.bridge.cluster.vms.values()
    return next(vm.id for vm in vms if vm.state is VmState.RUNNING and vm.highly_available)


def _menu_of(app: Application, ref: Ref) -> QMenu:
    """Right-click on the object in the tree."""
    assert app.window.panes is not None
    reveal(app.window.panes, ref)
    tree = app.window.panes.inventory.tree
    tree.menu_wanted.emit(tree.viewport().mapToGlobal(QPoint(20, 20)))
    menu = app.window.findChild(QMenu, "context menu")
    assert isinstance(menu, QMenu)
    return menu


def _run_command(app: Application, command: str) -> None:
    trigger(app.window.registry.actions[command])


def test_new_lab_starts_running_and_saved_lab_opens_paused(qtbot: QtBot, app: Application, tmp_path: Path) -> None:
    assert app.bridge is not None
    app.open(WhatToOpen(sample="small-business"))
    qtbot.waitUntil(lambda: app.bridge is not None and app.bridge.name == "Small business")
    qtbot.waitUntil(lambda: app.bridge is not None and app.bridge.time_ns > 0)
    left = app.session
    assert left is not None
    app.open(WhatToOpen(path=left.save_as(tmp_path / "kept.hvlab").result(PATIENCE_SECONDS)))
    qtbot.waitUntil(lambda: app.session is not left and app.session is not None)
    assert not app.bridge.pace.playing
    assert app.bridge.time_ns > 0


def test_right_click_live_migrate_and_watch_it(qtbot: QtBot, app: Application) -> None:
    assert app.bridge is not None
    panes = app.window.panes
    assert panes is not None
    vm = _running(app)
    source = app.bridge.cluster.vms[vm].owner
    menu = _menu_of(app, vm_ref(vm))
    assert panes.activity.is_folded
    trigger(next(action for action in menu.actions() if action.objectName() == "vm.live-migrate-ask"))
    menu.close()
    dialog = visible_widget(app, MigrateDialog)
    qtbot.waitUntil(main_button(dialog).isEnabled)
    main_button(dialog).click()
    dialog.close()
    qtbot.waitUntil(lambda: panes.task_model.rowCount() == 1)
    qtbot.waitUntil(lambda: len(panes.activity.chips.chips) == 1)
    assert panes.activity.is_folded
    app.window.time_row.speed_wanted.emit(600.0)
    qtbot.waitUntil(lambda: panes.task_model.under_way == 0)
    assert app.bridge.cluster.vms[vm].owner != source
    words = [str(panes.task_model.index(0, column).data()) for column in range(panes.task_model.columnCount())]
    assert words[2].startswith("Succeeded, blackout ")
    moved = panes.model.index_of_ref(node_ref(app.bridge.cluster.vms[vm].owner))
    below = [panes.model.index(row, 0, moved).data() for row in range(panes.model.rowCount(moved))]
    assert app.bridge.cluster.vms[vm].name in below
    assert any("started" in event.message for event in panes.events.model.events)


def test_a_vm_is_dropped_on_a_node_and_the_dialog_asks(qtbot: QtBot, app: Application) -> None:
    panes = app.window.panes
    assert panes is not None
    assert app.bridge is not None
    vm = _running(app)
    other = next(node for node in app.bridge.cluster.nodes if node != app.bridge.cluster.vms[vm].owner)
    tree = panes.inventory.tree
    index = panes.model.index_of_ref(node_ref(other))
    tree.scrollTo(index)
    place = QPointF(tree.visualRect(index).center())
    data = vms_as_mime((vm,))
    move, left, none = Qt.DropAction.MoveAction, Qt.MouseButton.LeftButton, Qt.KeyboardModifier.NoModifier
    QApplication.sendEvent(tree.viewport(), QDragEnterEvent(place, move, data, left, none))
    QApplication.sendEvent(tree.viewport(), QDropEvent(place, move, data, left, none))
    finish_deferred_work()
    dialogs = [child for child in app.window.findChildren(QDialog) if child.isVisible()]
    assert len(dialogs) == 1
    assert app.bridge.cluster.vms[vm].owner != other  # asked, not done
    dialogs[0].reject()


def test_space_bar_plays_and_pauses_except_while_typing(qtbot: QtBot, app: Application) -> None:
    panes = app.window.panes
    assert panes is not None
    assert app.bridge is not None
    app.window.activateWindow()
    panes.inventory.tree.setFocus()
    qtbot.keyClick(panes.inventory.tree, Qt.Key.Key_Space)
    qtbot.waitUntil(lambda: app.bridge is not None and app.bridge.pace.playing)
    qtbot.keyClick(panes.inventory.tree, Qt.Key.Key_Space)
    qtbot.waitUntil(lambda: app.bridge is not None and not app.bridge.pace.playing)
    panes.inventory.line.setFocus()
    qtbot.keyClick(panes.inventory.line, Qt.Key.Key_A)
    qtbot.keyClick(panes.inventory.line, Qt.Key.Key_Space)
    assert panes.inventory.line.text() == "a "
    assert not app.bridge.pace.playing


def test_palette_works_by_keyboard_alone(qtbot: QtBot, app: Application) -> None:
    assert app.window.panes is not None
    assert app.bridge is not None
    vm = _running(app)
    reveal(app.window.panes, vm_ref(vm))
    _run_command(app, "edit.palette")
    palette = app.window.findChild(CommandPalette)
    assert isinstance(palette, CommandPalette)
    line = palette.findChild(QLineEdit)
    assert line is not None
    qtbot.keyClicks(line, "vm pause")
    qtbot.keyClick(line, Qt.Key.Key_Return)
    qtbot.waitUntil(lambda: _state(app, vm) is VmState.PAUSED)


def _state(app: Application, vm: VmId) -> VmState | None:
    return app.bridge.cluster.vms[vm].state if app.bridge is not None else None


def test_going_to_the_selected_object_while_ctrl_is_held_keeps_it_selected(qtbot: QtBot, app: Application) -> None:
    panes = app.window.panes
    assert panes is not None
    reveal(panes, node_ref(0))
    qtbot.keyPress(panes.inventory.tree, Qt.Key.Key_Control, Qt.KeyboardModifier.ControlModifier)
    reveal(panes, node_ref(0))
    assert panes.inventory.tree.refs() == (node_ref(0),)


def test_turning_off_asks_first(qtbot: QtBot, app: Application) -> None:
    assert app.window.panes is not None
    vm = _running(app)
    reveal(app.window.panes, vm_ref(vm))
    _run_command(app, "vm.turn-off")
    dialog = app.window.findChild(QuestionDialog)
    assert isinstance(dialog, QuestionDialog)
    go = dialog.findChild(QPushButton, "confirm go")
    assert go is not None
    qtbot.mouseClick(go, Qt.MouseButton.LeftButton)
    qtbot.waitUntil(lambda: _state(app, vm) is VmState.OFF)


def test_cut_link_is_shown_in_the_tree_and_restored(qtbot: QtBot, app: Application) -> None:
    panes = app.window.panes
    assert panes is not None
    reveal(panes, link_ref(0, 0))
    index = panes.model.index_of_ref(link_ref(0, 0))
    assert index.siblingAtColumn(1).data() != "Down"
    simulate_failure(app)
    qtbot.waitUntil(lambda: panes.model.index_of_ref(link_ref(0, 0)).siblingAtColumn(1).data() == "Down")
    qtbot.waitUntil(app.window.registry.actions["failure.restore"].isEnabled)
    _run_command(app, "failure.restore")
    qtbot.waitUntil(lambda: panes.model.index_of_ref(link_ref(0, 0)).siblingAtColumn(1).data() != "Down")


def test_a_crashed_node_is_seen_and_powered_on(qtbot: QtBot, app: Application) -> None:
    panes = app.window.panes
    assert panes is not None
    reveal(panes, node_ref(0))
    simulate_failure(app)
    state = lambda: str(panes.model.index_of_ref(node_ref(0)).siblingAtColumn(1).data())  # noqa: E731
    qtbot.waitUntil(lambda: state() == "Down")
    qtbot.waitUntil(app.window.registry.actions["node.power-on"].isEnabled)
    _run_command(app, "node.power-on")
    qtbot.waitUntil(lambda: state() in ("Joining", "Up"))


def test_every_branch_and_tab_can_be_opened(qtbot: QtBot, app: Application) -> None:
    panes = app.window.panes
    assert panes is not None
    refs = [Ref(kind) for kind in Kind if kind <= Kind.EVENTS]
    refs += [vm_ref(0), node_ref(0), Ref(Kind.SAN, 0), Ref(Kind.LUN, 0), Ref(Kind.VOLUME, 0), Ref(Kind.NETWORK, 0)]
    for ref in [*refs, link_ref(0, 0)]:
        reveal(panes, ref)
        assert panes.details.ref == ref
        for tab in range(panes.details.tabs.count()):
            panes.details.tabs.setCurrentIndex(tab)
            QApplication.processEvents()


def test_the_window_fits_a_small_screen_and_names_stay_readable(qtbot: QtBot, app: Application) -> None:
    window = app.window
    assert window.panes is not None
    for ref in (Ref(Kind.CLUSTER), node_ref(0), vm_ref(0)):
        reveal(window.panes, ref)
        assert window.minimumSizeHint().width() <= 1024
        assert window.minimumSizeHint().height() <= 640
    window.resize(1024, 660)
    buttons = window.findChildren(QToolButton, "snapshot take")
    details = window.panes.details
    details.open_tab("snapshots")
    qtbot.waitUntil(lambda: any(one.isVisible() for one in buttons))
    take = next(one for one in buttons if one.isVisible())
    assert take.mapTo(details, take.rect().topRight()).x() < details.width()
    assert window.panes.inventory.tree.columnWidth(0) >= 220


def test_an_inventory_dropped_on_the_window_opens_on_health_which_leads_to_its_findings(
    qtbot: QtBot, app: Application, tmp_path: Path
) -> None:
    file = tmp_path / "vms.json"
    vms = [{"Name": f"WEB{n}", "State": "Running", "MemoryStartup": 2**30, "ProcessorCount": 2} for n in range(3)]
    file.write_text(json.dumps(vms), encoding="utf-8")
    data = QMimeData()
    data.setUrls([QUrl.fromLocalFile(str(file))])
    copy, left, none = Qt.DropAction.CopyAction, Qt.MouseButton.LeftButton, Qt.KeyboardModifier.NoModifier
    before = app.bridge
    enter = QDragEnterEvent(QPointF(300, 300), copy, data, left, none)
    app.window.dragEnterEvent(enter)
    assert enter.isAccepted()
    app.window.dropEvent(QDropEvent(QPointF(300, 300), copy, data, left, none))
    qtbot.waitUntil(lambda: app.bridge is not None and app.bridge is not before)
    assert app.bridge is not None
    assert {vm.name for vm in app.bridge.cluster.vms.values()} == {"WEB0", "WEB1", "WEB2"}
    # Changes are saved in the lab, not in the inventory.
    assert app.session is not None
    assert recent_files()[0] == str(app.session.path) != str(file)
    assert app.window.findChild(FindingsDialog) is None
    assert app.window.panes is not None
    health = app.window.panes.details.tabs.currentWidget()
    qtbot.waitUntil(lambda: health.findChild(QPushButton, "import notes") is not None)
    health.findChild(QPushButton, "import notes").click()
    dialog = app.window.findChild(FindingsDialog)
    assert isinstance(dialog, FindingsDialog)
    listed = dialog.findChild(QListWidget)
    assert listed is not None
    copy_all = dialog.findChild(QPushButton, "copy findings")
    assert copy_all is not None
    copy_all.click()
    assert len(QApplication.clipboard().text().splitlines()) >= listed.count()
    dialog.reject()


def test_invalid_file_gives_an_error_and_keeps_the_lab_open(qtbot: QtBot, app: Application, tmp_path: Path) -> None:
    file = tmp_path / "broken.json"
    file.write_text("{", encoding="utf-8")
    before = app.bridge
    app.window.services.open_path(str(file))
    qtbot.waitUntil(lambda: "broken.json" in app.window.notice.text)
    assert app.bridge is before
    assert app.window.panes is not None
    assert app.window.panes.details.isVisible()
    close = app.window.notice.findChild(QToolButton, "notice close")
    assert close is not None
    close.click()
    assert app.window.notice.text == ""


def test_a_lab_is_saved_under_a_name_and_opened_again(qtbot: QtBot, app: Application, tmp_path: Path) -> None:
    assert app.bridge is not None
    vm = _running(app)
    assert app.window.panes is not None
    reveal(app.window.panes, vm_ref(vm))
    _run_command(app, "vm.save")
    app.window.services.save_requested.emit(tmp_path / "mine")
    qtbot.waitUntil((tmp_path / "mine.hvlab").is_file)
    qtbot.waitUntil(lambda: "mine.hvlab" in app.window.notice.text)
    before = app.bridge
    app.window.services.open_sample("small-business")
    qtbot.waitUntil(lambda: app.bridge is not None and app.bridge is not before)
    assert len(app.bridge.cluster.vms) == 25
    second = app.bridge
    app.window.services.open_path(str(tmp_path / "mine.hvlab"))
    qtbot.waitUntil(lambda: app.bridge is not None and app.bridge is not second)
    assert _state(app, vm) in (VmState.SAVING, VmState.SAVED)


def test_opening_can_be_cancelled(qtbot: QtBot, app: Application) -> None:
    before = app.bridge
    app.window.services.open_sample("r2-maximum")
    cancel = app.window.opening_page.findChild(QPushButton, "cancel opening")
    assert cancel is not None
    qtbot.mouseClick(cancel, Qt.MouseButton.LeftButton)
    assert app.bridge is before
    assert app.window.panes is not None
    assert app.window.panes.details.isVisible()


def test_light_dark_and_high_contrast(app: Application) -> None:
    assert app.window.panes is not None
    for name, colours in (("dark", DARK), ("contrast", CONTRAST), ("light", LIGHT)):
        app.theme.choose(name)
        assert app.window.palette().window().color().name() == colours.window
        picture = app.window.grab().toImage()
        assert not picture.isNull()
        assert picture.pixelColor(2, picture.height() // 2).lightness() < 128 or not colours.is_dark


def test_expanded_selected_and_hidden_items_are_remembered(qtbot: QtBot, qapp: QApplication, app: Application) -> None:
    panes = app.window.panes
    assert panes is not None
    reveal(panes, node_ref(1))
    panes.area.toggle_tree()
    app.window.close()
    again = Application(qapp)
    qtbot.addWidget(again.window)
    again.open_first("article-lab")
    again.window.show()
    qtbot.waitUntil(lambda: again.window.panes is not None)
    assert again.window.panes is not None
    assert again.window.panes.details.ref == node_ref(NodeId(1))
    assert not again.window.panes.inventory.isVisible()
    again.window.close()
    again.deleteLater()


def test_every_focusable_control_has_an_accessible_name(app: Application) -> None:
    """Every focusable control has an accessible name for screen readers."""
    kinds = (QAbstractButton, QLineEdit, QComboBox, QAbstractItemView)
    reached = [
        widget
        for kind in kinds
        for widget in app.window.findChildren(kind)
        if widget.isVisible() and widget.focusPolicy() & Qt.FocusPolicy.TabFocus
    ]
    assert len(reached) > 10
    nameless = [
        f"{type(widget).__name__} {widget.objectName()}"
        for widget in reached
        if not QAccessible.queryAccessibleInterface(widget).text(QAccessible.Text.Name)
    ]
    assert nameless == []
