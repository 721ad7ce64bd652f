"""Dialogs are built in several turns of the event loop, and deferred work gives way. Other tests turn this off."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import count, pairwise

import pytest
from PySide6.QtCore import QObject, QPointF, Qt
from PySide6.QtGui import QEnterEvent
from PySide6.QtWidgets import QApplication, QDialog, QLabel, QWidget
from pytestqt.qtbot import QtBot

from hvgui.cluster.values.ids import VmId
from hvgui.gui.commands.opens import Assembly, finish_assemblies, is_assembling
from hvgui.gui.features.migration import live_migration_form
from hvgui.gui.features.migration.live_migration_dialog import MigrateDialog
from hvgui.gui.model import scheduling
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.model.objects import vm_ref
from hvgui.gui.model.scheduling import Pacing, soon
from hvgui.gui.shell.main_window import MainWindow
from hvgui.gui.shell.menus.all_commands import BY_ID
from hvgui.gui.vm_settings.window import SettingsWindow
from hvgui.requests.balancing.host_rating import HostRatings
from stand_in import StandInSession

VM = VmId(0)
DIALOGS = ("vm.live-migrate-ask", "vm.add-disk", "file.import-vm", "vm.memory", "vm.load", "vm.properties")


@pytest.fixture
def paced(window: MainWindow, monkeypatch: pytest.MonkeyPatch) -> Iterator[MainWindow]:
    """The window with a VM selected."""
    window.panes.reveal(vm_ref(VM))
    monkeypatch.setattr(Pacing, "is_on", True)
    yield window
    for dialog in _shown(window):
        dialog.reject()


def _shown(window: MainWindow) -> list[QDialog]:
    return [one for one in window.findChildren(QDialog) if one.isVisible()]


def _step(window: MainWindow) -> None:
    """Run one step, and nothing else."""
    for assembly in window.findChildren(Assembly):
        assembly._slices._go_on()


@pytest.mark.parametrize("command", DIALOGS)
def test_no_turn_builds_the_whole_dialog_and_it_is_shown_only_when_complete(paced: MainWindow, command: str) -> None:
    widgets = [len(QApplication.allWidgets())]
    paced.registry.give(BY_ID[command])
    while is_assembling():
        assert not _shown(paced)
        widgets.append(len(QApplication.allWidgets()))
        _step(paced)
    assert len(_shown(paced)) == 1
    assert len(widgets) >= 3
    assert max(after - before for before, after in pairwise(widgets)) < widgets[-1] - widgets[0]


@pytest.mark.parametrize("by_mouse", [True, False])
def test_input_completes_the_dialog_first(qtbot: QtBot, paced: MainWindow, by_mouse: bool) -> None:
    paced.registry.give(BY_ID["vm.properties"])
    assert not _shown(paced)
    if by_mouse:
        qtbot.mouseClick(paced.panes.inventory.line, Qt.MouseButton.LeftButton)
    else:
        qtbot.keyClick(paced.panes.inventory.line, Qt.Key.Key_Home)
    assert len(_shown(paced)) == 1


def test_command_given_twice_opens_one_window(qtbot: QtBot, paced: MainWindow) -> None:
    for _ in range(2):
        paced.registry.give(BY_ID["vm.properties"])
    qtbot.waitUntil(lambda: not is_assembling())
    assert len(_shown(paced)) == 1


@pytest.mark.parametrize("command", [one for one in DIALOGS if one != "file.import-vm"])
@pytest.mark.parametrize("steps", [0, 1])
def test_dialog_is_discarded_when_its_vm_is_deleted_meanwhile(
    paced: MainWindow, office_bridge: Bridge, stand_in: StandInSession, command: str, steps: int
) -> None:
    paced.registry.give(BY_ID[command])
    for _ in range(steps):
        _step(paced)
    stand_in.remove(VM)
    office_bridge.tick()
    paced.panes.cluster_view.flush()
    assert not is_assembling()
    assert not _shown(paced)
    assert "no longer" in paced.notice.text


def test_lab_is_closed_while_a_dialog_is_built(paced: MainWindow) -> None:
    paced.registry.give(BY_ID["vm.live-migrate-ask"])
    paced.drop_lab()
    assert not is_assembling()
    assert not _shown(paced)


def test_settings_keep_the_old_page_until_the_new_one_is_complete(qtbot: QtBot, paced: MainWindow) -> None:
    paced.registry.give(BY_ID["vm.clients"])
    finish_assemblies()
    settings = paced.findChild(SettingsWindow)
    settings.rows.choose("failover")
    while is_assembling():
        assert settings.pages["clients"].isVisible()
        _step(paced)
    assert settings.pages["failover"].findChild(QWidget, "move type").isVisible()
    assert not settings.changes
    settings.rows.choose("memory")
    settings.reject()
    assert not is_assembling()


def test_large_cluster_rates_the_same_targets_in_steps(
    qtbot: QtBot, paced: MainWindow, monkeypatch: pytest.MonkeyPatch
) -> None:
    def opened() -> MigrateDialog:
        paced.registry.give(BY_ID["vm.live-migrate-ask"])
        finish_assemblies()
        return _shown(paced)[-1]

    whole = opened().page.form
    monkeypatch.setattr(live_migration_form, "_FEW_VMS", 0)
    monkeypatch.setattr(HostRatings, "for_migration", None)
    form = opened().page.form
    whole.rest()
    assert form.rates_in_steps
    assert (form.targets.rows, form.draft) == (whole.targets.rows, whole.draft)
    before = form.targets.rows
    form.queue.value = not form.queue.value
    assert form.targets.rows is before
    qtbot.waitUntil(lambda: form.targets.rows is not before)


def test_shortcuts_follow_the_selection_at_once_and_other_commands_soon(qtbot: QtBot, paced: MainWindow) -> None:
    actions = paced.registry.actions
    on_vms = [one for one in actions.values() if one.isEnabled() and one.command.on and one.command.id[:3] == "vm."]
    paced.panes.inventory.tree.setCurrentIndex(paced.panes.model.index(0, 0))
    enabled = {bool(one.command.shortcut) for one in on_vms if one.isEnabled()}
    assert enabled == {False}
    qtbot.waitUntil(lambda: not any(one.isEnabled() for one in on_vms))


@pytest.mark.parametrize(("busy_seconds", "turns"), [(0.0, 1), (1.0, 4)])
def test_deferred_call_gives_way_to_other_work_but_not_forever(
    qapp: QApplication, monkeypatch: pytest.MonkeyPatch, busy_seconds: float, turns: int
) -> None:
    monkeypatch.setattr(Pacing, "is_on", True)
    monkeypatch.setattr(Pacing, "stepped_at_seconds", 0.0)
    monkeypatch.setattr(scheduling.time, "thread_time", count(0.0, busy_seconds).__next__)
    parent, calls = QObject(), []
    call = soon("test", parent, lambda: calls.append(1))
    call.start()
    for _ in range(turns):
        assert not calls
        call.timeout.emit()
    call.stop()
    assert calls == [1]


def test_summary_is_built_without_selectable_labels_until_the_pointer_arrives(paced: MainWindow) -> None:
    values = [one for one in paced.panes.details.tabs.currentWidget().findChildren(QLabel) if one.property("caption")]
    selectable = Qt.TextInteractionFlag.TextSelectableByMouse
    QApplication.sendEvent(values[0], QEnterEvent(QPointF(), QPointF(), QPointF()))
    assert [one for one in values if one.textInteractionFlags() & selectable] == values[:1]
