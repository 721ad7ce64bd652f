"""The console of a virtual machine: what its screen shows in every state, and what can be done there."""

from __future__ import annotations

import msgspec
import pytest
from PySide6.QtCore import Qt
from PySide6.QtGui import QShortcut
from pytestqt.qtbot import QtBot

from hvgui.cluster.records.tasks import Phase, Task, TaskKind, TaskState
from hvgui.cluster.records.vm_settings import Clients, VideoStream
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.results.metrics import StreamProgress
from hvgui.cluster.values.ids import NodeId, TaskId
from hvgui.gui.features.migration.migrate.dialog import MigrateDialog
from hvgui.gui.features.vms.console import ConsoleWindow
from hvgui.gui.features.vms.console_screen import ScreenKind, guest_screen
from hvgui.gui.graphs.client_video import PlayedVideo
from hvgui.gui.graphs.history import history_of
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.objects import vm_ref
from hvgui.gui.shell.main_window import MainWindow
from stand_in import StandInSession


@pytest.fixture
def vm(office_bridge: Bridge) -> VirtualMachine:
    return next(vm for vm in office_bridge.cluster.vms.values() if vm.state is VmState.RUNNING)


def _console(window: MainWindow, vm: VirtualMachine) -> ConsoleWindow:
    window.context.refs = (vm_ref(vm.id),)
    window.registry.refresh()
    window.registry.actions["vm.connect"].trigger()
    return next(one for one in window.findChildren(ConsoleWindow) if one.vm == vm.id)


def _migration(vm: VirtualMachine, kind: TaskKind, phase: Phase) -> Task:
    target = NodeId((vm.owner + 1) % 3)
    return Task(TaskId(0), kind, vm.id, vm.owner, target, TaskState.RUNNING, phase, 0, 0)


@pytest.mark.thorough
@pytest.mark.parametrize("state", VmState)
def test_screen_of_every_state_can_be_painted(
    qtbot: QtBot, window: MainWindow, vm: VirtualMachine, stand_in: StandInSession, state: VmState
) -> None:
    console = _console(window, vm)
    stand_in.put(msgspec.structs.replace(vm, state=state))
    console._view.bridge.tick()
    console._view.flush()
    assert console.picture.screen_shown == guest_screen(console._view, console._view.cluster.vms[vm.id])
    assert not console.grab().isNull()
    assert console.start.isVisible() is not state.holds_memory


@pytest.mark.parametrize(
    ("kind", "phase", "shown", "is_frozen"),
    [
        (TaskKind.LIVE_MIGRATION, Phase.COPYING, ScreenKind.GUEST, False),
        (TaskKind.LIVE_MIGRATION, Phase.BLACKOUT, ScreenKind.GUEST, True),
        (TaskKind.QUICK_MIGRATION, Phase.MOVING_OWNERSHIP, ScreenKind.MESSAGE, False),
    ],
)
def test_screen_freezes_in_a_blackout_and_is_lost_in_a_quick_migration(
    office_bridge: Bridge,
    office_facts: ClusterView,
    stand_in: StandInSession,
    vm: VirtualMachine,
    kind: TaskKind,
    phase: Phase,
    shown: ScreenKind,
    is_frozen: bool,
) -> None:
    task = _migration(vm, kind, phase)
    stand_in.put(task, msgspec.structs.replace(vm, task=task.id))
    office_bridge.tick()
    screen = guest_screen(office_facts, office_bridge.cluster.vms[vm.id])
    assert (screen.kind, screen.is_frozen) == (shown, is_frozen)


@pytest.mark.thorough
def test_frozen_screen_keeps_its_picture(window: MainWindow, vm: VirtualMachine, stand_in: StandInSession) -> None:
    console = _console(window, vm)
    before = console.picture.desktop
    task = _migration(vm, TaskKind.LIVE_MIGRATION, Phase.BLACKOUT)
    stand_in.time_ns = 5 * 10**9
    stand_in.put(task, msgspec.structs.replace(vm, task=task.id))
    console._view.bridge.tick()
    console._view.flush()
    assert console.picture.screen_shown.is_frozen
    assert console.picture.desktop is before
    assert console.migration is not None
    assert console.migration.cancel.toolTip().startswith("This migration can't be canceled")


@pytest.mark.thorough
@pytest.mark.parametrize("kind", [TaskKind.LIVE_MIGRATION, TaskKind.QUICK_MIGRATION, TaskKind.MOVE])
def test_passes_are_shown_only_for_a_live_migration(
    window: MainWindow, vm: VirtualMachine, stand_in: StandInSession, kind: TaskKind
) -> None:
    console = _console(window, vm)
    task = _migration(vm, kind, Phase.STARTING)
    stand_in.put(task, msgspec.structs.replace(vm, task=task.id))
    console._view.bridge.tick()
    console._view.flush()
    assert console.migration is not None
    assert console.migration.steps.accessibleName() == (
        "Step: Switch over" if kind is TaskKind.LIVE_MIGRATION else "Step: Start on target"
    )
    assert console.migration.passes.isVisibleTo(console.migration) == (kind is TaskKind.LIVE_MIGRATION)


def test_ctrl_alt_del_signs_in_until_the_guest_stops(
    qtbot: QtBot, window: MainWindow, vm: VirtualMachine, stand_in: StandInSession
) -> None:
    console = _console(window, vm)
    assert not console.picture.is_signed_in
    qtbot.mouseClick(console.sign_in, Qt.MouseButton.LeftButton)
    assert console.picture.is_signed_in
    stand_in.put(msgspec.structs.replace(vm, state=VmState.STOPPING))
    console._view.bridge.tick()
    console._view.flush()
    assert not console.picture.is_signed_in
    assert not console.sign_in.isEnabled()


@pytest.mark.thorough
def test_video_says_how_often_it_was_interrupted(
    qtbot: QtBot, window: MainWindow, vm: VirtualMachine, stand_in: StandInSession
) -> None:
    console = _console(window, vm)
    assert not console.video_button.isEnabled()
    assert "No client plays a video" in console.video_button.toolTip()
    stand_in.put(msgspec.structs.replace(vm, clients=Clients(video=VideoStream())))
    console._view.bridge.tick()
    history_of(console._view.bridge).streams.take((StreamProgress(vm.id, 10**9, 0.0, True, 2, 4.0),))
    console._view.flush()
    qtbot.mouseClick(console.video_button, Qt.MouseButton.LeftButton)
    video = console.picture.video
    assert video is not None
    assert video.is_stalled
    assert video.words == "2 interruptions, 4.0 s in total"
    assert PlayedVideo(3.0, 2.0).words == "No interruption"
    assert not console.picture.grab().isNull()


@pytest.mark.thorough
def test_migrate_button_and_ctrl_m_open_the_dialog_for_the_vm_of_the_console(
    window: MainWindow, vm: VirtualMachine
) -> None:
    console = _console(window, vm)
    window.context.refs = ()
    (shortcut,) = (found for found in console.findChildren(QShortcut) if found.key().toString() == "Ctrl+M")
    for ask in (console.migrate.click, shortcut.activated.emit):
        ask()
        (dialog,) = (found for found in window.findChildren(MigrateDialog) if found.isVisible())
        assert dialog.job.shown_vm == vm.id
        dialog.close()


@pytest.mark.thorough
def test_console_opens_once_per_vm_and_closes_with_the_lab(window: MainWindow, vm: VirtualMachine) -> None:
    first = _console(window, vm)
    assert _console(window, vm) is first
    window.drop_lab()
    assert not first.isVisible()
