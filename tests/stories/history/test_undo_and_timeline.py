"""The lab's history in the window: undo by keyboard, viewing the past, branches, and a dialog that stays open
meanwhile.
"""

import contextlib
import errno
import sqlite3
import sys
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path
from unittest import mock

import pytest
from PySide6.QtCore import QPoint, Qt
from PySide6.QtGui import QAction, QContextMenuEvent
from PySide6.QtWidgets import QApplication, QLabel, QMenu, QPushButton
from pytestqt.qtbot import QtBot

from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.gui.commands.availability import availability_of
from hvgui.gui.features.history.branch_dialogs import BranchesDialog, BranchNameDialog
from hvgui.gui.features.history.recover_dialog import RecoverDialog
from hvgui.gui.features.history.timeline import TimelineStrip
from hvgui.gui.features.migration.migrate.dialog import MigrateDialog
from hvgui.gui.graphs.pages.metric_panels import VmPanel
from hvgui.gui.measurements.history import history_of
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.model.objects import Kind, Ref, node_ref, vm_ref
from hvgui.gui.model.undo import UndoController
from hvgui.gui.shell.application import Application
from hvgui.gui.shell.menus.all_commands import COMMANDS
from hvgui.gui.shell.opening import WhatToOpen
from hvgui.gui.widgets.controls import ElidedLabel
from hvgui.gui.widgets.question import QuestionDialog
from hvgui.lab.file.reading import read_lab
from hvgui.lab.messages.frames import Timeline
from hvgui.lab.running.session import Session
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.vms.lifecycle import PauseVm, ResumeVm
from tests.harness.clusters.small_cluster import small_record
from tests.harness.strictness.expectations import Expectation
from tests.harness.window.lockstep import PATIENCE_SECONDS, finish_deferred_work
from tests.harness.window.user_actions import (
    is_accepted,
    main_button,
    press_main,
    reveal,
    select_object,
    trigger,
    visible_page,
    visible_widget,
)

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("first_sample")]


class Story:
    """A user at the window, with the engine running."""

    def __init__(self, qtbot: QtBot, app: Application) -> None:
        self.qtbot, self.app, self.window = qtbot, app, app.window

    @property
    def bridge(self) -> Bridge:
        assert self.app.bridge is not None
        return self.app.bridge

    @property
    def past(self) -> UndoController:
        assert self.window.context.past is not None
        return self.window.context.past

    @property
    def timeline(self) -> Timeline:
        assert self.bridge.timeline is not None
        return self.bridge.timeline

    @property
    def strip(self) -> TimelineStrip:
        assert self.window.time_row.strip is not None
        return self.window.time_row.strip

    def action(self, command: str) -> QAction:
        return self.window.registry.actions[command]

    def give(self, command: str) -> None:
        """Run a command as soon as it is enabled."""
        self.until(self.action(command).isEnabled)
        trigger(self.action(command))

    def until(self, condition: Callable[[], bool]) -> None:
        self.qtbot.waitUntil(condition)

    def running(self) -> list[VmId]:
        return [vm.id for vm in self.bridge.cluster.vms.values() if vm.state is VmState.RUNNING]

    def vm(self, vm: VmId) -> VirtualMachine:
        return self.bridge.cluster.vms[vm]

    def other_node(self, vm: VmId) -> NodeId:
        return next(node for node in self.bridge.cluster.nodes if node != self.vm(vm).owner)

    def play_to(self, seconds: float, speed: float = 60.0) -> None:
        """Run the clock to that moment, or a little beyond."""
        self.bridge.session.set_speed(speed)
        self.bridge.session.play()
        self.until(lambda: self.bridge.time_ns >= seconds * NANOSECONDS)
        self.stand()

    def stand(self) -> None:
        self.bridge.session.pause()
        self.until(lambda: not self.bridge.pace.playing)

    def pause_vm(self, vm: VmId) -> None:
        self.bridge.submit(PauseVm(vm=vm))
        self.until(lambda: self.vm(vm).state is VmState.PAUSED and bool(self.timeline.undo_title))

    def key(self, key: Qt.Key, modifiers: Qt.KeyboardModifier = Qt.KeyboardModifier.NoModifier) -> None:
        assert self.window.panes is not None
        self.window.activateWindow()
        self.window.panes.inventory.tree.setFocus()
        self.qtbot.keyClick(self.window.panes.inventory.tree, key, modifiers)

    def look_at(self, time_ns: int) -> None:
        self.strip.go_to(time_ns)
        self.until(lambda: self.timeline.looking_at_ns == time_ns)

    def is_present(self) -> bool:
        return self.timeline.looking_at_ns is None

    def branch(self, name: str) -> int:
        return next(one.id for one in self.timeline.branches if one.name == name)


@pytest.fixture
def story(qtbot: QtBot, styled_application: QApplication) -> Iterator[Story]:
    """The whole program on the article's lab, paused at its start."""
    app = Application(styled_application)
    qtbot.addWidget(app.window)
    app.open_first("article-lab")
    app.window.show()
    qtbot.waitUntil(lambda: app.window.panes is not None)
    told = Story(qtbot, app)
    told.stand()
    told.until(lambda: told.bridge.timeline is not None)
    yield told
    app.window.close()
    app.close()
    app.deleteLater()


CTRL = Qt.KeyboardModifier.ControlModifier
SHIFT = Qt.KeyboardModifier.ShiftModifier


def test_undo_and_redo_shortcuts_name_their_action(story: Story) -> None:
    undo, redo = story.action("edit.undo"), story.action("edit.redo")
    story.until(lambda: not undo.isEnabled())
    assert undo.toolTip() == "Undo: There is nothing to undo."
    assert redo.toolTip() == "Redo: There is nothing to redo."
    vm = story.running()[0]
    name = story.vm(vm).name
    before_ns = story.bridge.time_ns
    story.pause_vm(vm)
    story.until(undo.isEnabled)
    assert undo.text() == f"Undo Pause {name}"
    story.key(Qt.Key.Key_Z, CTRL)
    story.until(lambda: story.vm(vm).state is VmState.RUNNING)
    assert story.bridge.time_ns == before_ns
    story.until(lambda: redo.isEnabled() and not undo.isEnabled())
    assert redo.text() == f"Redo Pause {name}"
    assert [one.undone for one in story.strip.marks.commands] == [True]
    story.key(Qt.Key.Key_Z, CTRL | SHIFT)
    story.until(lambda: story.vm(vm).state is VmState.PAUSED)
    story.until(undo.isEnabled)
    story.key(Qt.Key.Key_Z, CTRL)
    story.until(lambda: story.vm(vm).state is VmState.RUNNING and redo.isEnabled())
    story.key(Qt.Key.Key_Y, CTRL)
    story.until(lambda: story.vm(vm).state is VmState.PAUSED)


def test_one_undo_reverts_the_speed_of_all_links(story: Story) -> None:
    def speeds() -> list[float]:
        return [link.bytes_per_second for key, link in story.bridge.cluster.links.items() if key[1] == 0]

    before = speeds()
    select_object(story.app, Ref(Kind.NETWORK, 0))
    story.give("network.settings")
    page = visible_page(story.app, "link settings")
    page["link speed"].value = 1.25e6
    main_button(page).click()
    story.until(lambda: story.action("edit.undo").text().endswith(" and 1 more"))
    assert not set(speeds()) & set(before)
    story.give("edit.undo")
    story.until(lambda: speeds() == before)
    assert story.timeline.undo_title is None


def test_looking_back_shows_everything_as_it_was_and_nothing_can_be_changed(story: Story) -> None:
    assert story.window.panes is not None
    panes, vm = story.window.panes, story.running()[0]
    source, target = story.vm(vm).owner, story.other_node(vm)
    story.play_to(10)
    story.bridge.submit(LiveMigrate(vm=vm, to=target))
    story.until(lambda: bool(story.bridge.cluster.tasks))
    story.bridge.session.set_speed(600.0)
    story.bridge.session.play()
    story.until(lambda: panes.task_model.rowCount() == 1 and panes.task_model.under_way == 0)
    story.stand()
    present_ns, messages = story.bridge.time_ns, [event.message for event in panes.events.model.events]
    tree = panes.inventory.tree
    reveal(panes, vm_ref(vm))
    tree.open_at([panes.model.key_at(panes.model.index_of_ref(Ref(Kind.STORAGE)))])
    chosen, opened = tree.refs(), set(tree.open_keys())

    story.look_at(5 * NANOSECONDS)
    assert story.vm(vm).owner == source
    assert story.bridge.time_ns == 5 * NANOSECONDS
    assert panes.task_model.rowCount() == 0
    assert not any("migration" in event.message for event in panes.events.model.events)
    assert tree.refs() == chosen
    assert set(tree.open_keys()) == opened
    below = panes.model.index_of_ref(node_ref(source))
    names = [panes.model.index(row, 0, below).data() for row in range(panes.model.rowCount(below))]
    assert story.vm(vm).name in names
    assert story.window.time_row.looking == "Viewing 00:00:05.0"
    assert story.window.time_row.back.isVisible()
    assert "00:00:05.0" in story.window.windowTitle()

    story.window.registry.refresh()
    for command in COMMANDS:
        said = availability_of(command, story.window.context)
        if command.changes_lab:
            assert not said.enabled
            never = ("Needs Windows Server", "This cluster doesn't use Storage Spaces Direct")
            assert said.reason.startswith(("You are viewing 00:00:05.0", *never))
    assert "the past can't be changed" in story.action("vm.pause").toolTip()
    assert not story.action("time.play").isEnabled()
    panes.model.vms_dropped.emit((vm,), target)
    finish_deferred_work()
    assert "past" in story.window.notice.text
    assert not story.window.findChildren(MigrateDialog)

    story.key(Qt.Key.Key_Escape)
    story.until(story.is_present)
    assert story.bridge.time_ns == present_ns
    assert story.vm(vm).owner == target
    assert panes.task_model.rowCount() == 1
    assert [event.message for event in panes.events.model.events] == messages
    assert story.window.time_row.looking == ""
    assert not story.window.time_row.back.isVisible()
    story.until(lambda: story.action("vm.pause").isEnabled())


def test_strip_supports_drag_click_zoom_and_keyboard(story: Story) -> None:
    vm = story.running()[0]
    story.play_to(20)
    story.pause_vm(vm)
    paused_ns = story.timeline.commands[-1].time_ns
    story.play_to(60)
    strip, scale = story.strip, story.strip.scale
    left, none, y = Qt.MouseButton.LeftButton, Qt.KeyboardModifier.NoModifier, 40

    def place(seconds: float) -> QPoint:
        return QPoint(round(scale.x(round(seconds * NANOSECONDS))) + 1, y)

    story.qtbot.mousePress(strip, left, none, place(50))
    for seconds in range(49, 9, -3):
        story.qtbot.mouseMove(strip, place(seconds))
    story.until(lambda: story.past.is_looking)
    assert not story.app.window.time_row.back.isVisible(), "it would make the strip narrower under the pointer"
    story.qtbot.mouseRelease(strip, left, none, place(10))
    story.until(story.app.window.time_row.back.isVisible)
    story.until(lambda: story.timeline.looking_at_ns is not None and not story.past.busy)
    story.until(lambda: abs(story.past.shown_ns - 10 * NANOSECONDS) < NANOSECONDS)
    story.until(lambda: story.timeline.looking_at_ns == story.past.shown_ns)
    assert story.vm(vm).state is VmState.RUNNING

    story.qtbot.keyClick(strip, Qt.Key.Key_Right)
    story.until(lambda: story.timeline.looking_at_ns == paused_ns)
    story.qtbot.keyClick(strip, Qt.Key.Key_Right, SHIFT)
    story.until(lambda: story.timeline.looking_at_ns == paused_ns + NANOSECONDS)
    assert story.vm(vm).state is VmState.PAUSED
    story.qtbot.keyClick(strip, Qt.Key.Key_Left)
    story.until(lambda: story.timeline.looking_at_ns == paused_ns)
    story.qtbot.keyClick(strip, Qt.Key.Key_Home)
    story.until(lambda: story.timeline.looking_at_ns == 0)
    # The strip grows in jumps while the clock runs. From here on it is paused.
    story.qtbot.keyClick(strip, Qt.Key.Key_0)
    whole = strip.scale.span_ns
    story.qtbot.keyClick(strip, Qt.Key.Key_Plus)
    assert strip.scale.span_ns < whole
    story.qtbot.keyClick(strip, Qt.Key.Key_0)
    assert strip.scale.span_ns == whole
    story.qtbot.keyClick(strip, Qt.Key.Key_End)
    story.until(story.is_present)
    assert "1 command" in strip.accessibleDescription()
    assert strip.accessibleName() == "Timeline"


def test_branch_from_the_past_is_listed_compared_left_and_deleted(story: Story) -> None:
    first, second = story.running()[:2]
    story.play_to(10)
    story.pause_vm(first)
    story.play_to(20)
    story.look_at(5 * NANOSECONDS)
    story.give("time.go-on")
    dialog = story.window.findChild(BranchNameDialog)
    assert dialog is not None
    assert dialog.name.control.text() == "From 00:00:05.0"
    accept = dialog.findChild(QPushButton, "apply")
    assert accept is not None
    dialog.name.control.setText("Main")
    assert not accept.isEnabled()
    dialog.name.control.setText("What if")
    accept.click()
    story.until(lambda: story.timeline.branch_name == "What if")
    assert story.is_present()
    assert story.vm(first).state is VmState.RUNNING
    story.pause_vm(second)

    story.give("time.branches")
    branches = story.window.findChild(BranchesDialog)
    assert branches is not None
    main, what_if = story.branch("main"), story.branch("What if")
    _choose(branches, main, what_if)
    branches.compare_button.click()
    story.until(lambda: branches.comparison.table.topLevelItemCount() > 0)
    rows = [branches.comparison.table.topLevelItem(row) for row in range(branches.comparison.table.topLevelItemCount())]
    words = {tuple(row.text(column) for column in range(4)) for row in rows if row is not None}
    assert f": {len(rows)} differences." in branches.comparison.heading.text()
    assert [line.split(": ")[0] for line in branches.comparison._sentences[-2:]] == [
        branches.comparison.table.headerItem().text(column) for column in (2, 3)
    ], "whether a node can fail in each"
    name = story.vm(first).name
    assert (name, "state", "paused", "running") in words
    assert any(row[0] == f"Pause {name}" and row[2].startswith("run at") and row[3] == "–" for row in words)

    _choose(branches, what_if)
    assert not branches.delete_button.isEnabled()
    assert "is the current branch" in branches.delete_button.toolTip()
    branches.rename_button.click()
    naming = branches.findChild(BranchNameDialog)
    assert naming is not None
    naming.name.control.setText("Second thoughts")
    naming.accept()
    story.until(lambda: any(one.name == "Second thoughts" for one in story.timeline.branches))
    _choose(branches, main)
    branches.switch_button.click()
    story.until(lambda: story.timeline.branch_name == "main")
    assert story.vm(first).state is VmState.PAUSED
    assert story.vm(second).state is VmState.RUNNING
    _choose(branches, what_if)
    story.until(branches.delete_button.isEnabled)
    branches.delete_button.click()
    asking = branches.findChild(QuestionDialog, "delete branch dialog")
    assert asking is not None
    label = asking.findChild(QLabel, "consequences")
    assert label is not None
    assert "1 command" in label.text()
    delete = asking.findChild(QPushButton, "apply")
    assert delete is not None
    delete.click()
    story.until(lambda: len(story.timeline.branches) == 1)
    branches.close()


def test_an_open_migration_dialog_returns_to_its_form_after_an_undo(story: Story) -> None:
    vm = story.running()[0]
    story.window.services.ask_migration((vm,), TaskKind.LIVE_MIGRATION, story.other_node(vm))
    dialog = visible_widget(story.app, MigrateDialog)
    story.until(lambda: bool(dialog.job.draft.requests))
    press_main(dialog)
    story.bridge.session.play()
    story.until(lambda: dialog.job.shown_task is not None)
    story.stand()
    story.until(story.action("edit.undo").isEnabled)
    story.give("edit.undo")
    story.until(dialog.page.form.isVisible)
    assert dialog.page.form.choices.target == story.other_node(vm)
    assert story.vm(vm).task is None
    assert not story.bridge.cluster.tasks
    assert not dialog.buttons.stop.isVisible()
    dialog.close()


def test_migrate_dialog_is_disabled_while_the_past_is_shown(story: Story) -> None:
    vm = story.running()[0]
    story.play_to(5)
    story.window.services.ask_migration((vm,), TaskKind.LIVE_MIGRATION, story.other_node(vm))
    dialog = visible_widget(story.app, MigrateDialog)
    story.until(lambda: bool(dialog.job.draft.requests))
    story.look_at(NANOSECONDS)
    assert not dialog.buttons.main.isEnabled()
    story.past.return_to_present()
    story.until(lambda: is_accepted(dialog))
    dialog.close()


def test_look_back_and_return_while_the_clock_runs(story: Story) -> None:
    story.bridge.session.set_speed(60.0)
    story.bridge.session.play()
    story.until(lambda: story.bridge.time_ns > 5 * NANOSECONDS)
    story.look_at(2 * NANOSECONDS)
    assert not story.bridge.pace.playing
    story.past.return_to_present()
    story.until(story.is_present)
    assert story.bridge.time_ns > 5 * NANOSECONDS


def test_another_lab_is_opened_while_the_past_is_shown(story: Story, tmp_path: Path) -> None:
    story.play_to(5)
    story.give("time.branches")
    story.look_at(NANOSECONDS)
    before = story.bridge
    story.window.services.open_sample("small-business")
    story.until(lambda: story.app.bridge is not None and story.app.bridge is not before)
    assert story.window.time_row.looking == ""
    assert story.window.windowTitle() == "Small business - hvgui"
    story.until(lambda: not story.window.findChildren(BranchesDialog))
    story.until(lambda: story.bridge.timeline is not None)
    vm = story.running()[0]
    story.pause_vm(vm)
    story.bridge.submit(ResumeVm(vm=vm))
    story.until(lambda: story.vm(vm).state is VmState.RUNNING)


def test_damaged_lab_offers_recovery(story: Story, tmp_path: Path) -> None:
    story.play_to(20)
    vm = story.running()[0]
    name = story.vm(vm).name
    story.pause_vm(vm)
    kept = tmp_path / "kept.hvlab"
    story.app._save_as(kept)  # what the save dialog calls
    story.until(lambda: story.bridge.session.path == kept)
    damaged = tmp_path / "damaged.hvlab"
    data = bytearray(kept.read_bytes())
    place = 4096 * (data.index(b"pause") // 4096)
    data[place : place + 60] = b"\xff" * 60  # the head of the page that holds the command
    damaged.write_bytes(data)
    before = damaged.read_bytes()
    story.app.open(WhatToOpen(path=damaged))
    story.until(lambda: story.window.findChild(RecoverDialog) is not None)
    dialog = story.window.findChild(RecoverDialog)
    assert dialog is not None
    assert "damaged.hvlab is damaged" in dialog.findChild(QLabel, "damage").text()
    press_main(dialog)
    story.until(lambda: "were recovered to" in dialog.answer.text)
    assert dialog.answer.text.endswith("The losses include at least 1 command.")
    assert damaged.read_bytes() == before
    dialog.open_button.click()
    recovered = tmp_path / "damaged recovered.hvlab"
    story.until(lambda: story.app.session is not None and story.app.session.path == recovered)
    assert story.vm(vm).name == name


def test_recovery_names_the_folder_when_the_lab_has_a_relative_path(story: Story, tmp_path: Path, monkeypatch) -> None:
    monkeypatch.chdir(tmp_path)
    dialog = RecoverDialog(Path("damaged.hvlab"), "It's damaged.", story.window)
    assert f"In {Path.cwd()}" in [line.whole_text() for line in dialog.findChildren(ElidedLabel)]


def test_file_of_another_program_gives_an_error_and_no_recovery_offer(story: Story, tmp_path: Path) -> None:
    foreign = tmp_path / "foreign.hvlab"
    foreign.write_bytes(b"not a lab" * 400)
    story.app.open(WhatToOpen(path=foreign))
    story.until(lambda: "isn't an hvgui lab" in story.window.notice.text)
    assert story.window.findChild(RecoverDialog) is None


def test_lab_open_elsewhere_is_read_only_and_says_so(story: Story, tmp_path: Path) -> None:
    shared = tmp_path / "shared.hvlab"
    other = Session.new(small_record(), path=shared)
    try:
        story.app.open(WhatToOpen(path=shared))
        story.until(lambda: story.app.session is not None and story.app.session.path == shared)
        assert story.window.band.reading.text.startswith("This lab is read-only")
        story.app._save_as(tmp_path / "mine.hvlab")
        story.until(lambda: story.window.band.reading.text == "")
        assert not story.bridge.session.is_read_only
    finally:
        other.close()


def test_saving_resumes_by_itself_in_a_paused_lab_when_its_disk_has_room(
    story: Story, expect_log: Expectation, monkeypatch: pytest.MonkeyPatch
) -> None:
    for module in ("autosave", "abandoned_file"):
        monkeypatch.setattr(f"hvgui.lab.file.{module}.LOOK_SECONDS", 0.01)
    session = story.bridge.session
    full = OSError(errno.ENOSPC, "No space left on device")
    with (
        expect_log("continues in memory"),
        mock.patch.object(session._loop.autosave.lab, "commit", side_effect=full),
        mock.patch("shutil.disk_usage", return_value=mock.Mock(free=0)),
    ):
        story.bridge.submit(PauseVm(vm=story.running()[0]))
        story.until(lambda: "Free some space" in story.window.band.failure.text)
    story.until(lambda: story.window.band.failure.text == "")
    assert (session.why_lost, read_lab(session.path).last_command) == ("", 1)


@pytest.mark.skipif(sys.platform == "win32", reason="Windows does not let an open file be deleted")
def test_a_lab_whose_file_vanished_says_so_until_it_is_saved_under_another_name(
    story: Story, tmp_path: Path, expect_log: Expectation
) -> None:
    with expect_log("continues in memory"):
        story.bridge.session.path.unlink()
        vm = story.running()[0]
        story.bridge.submit(PauseVm(vm=vm))
        story.until(lambda: story.vm(vm).state is VmState.PAUSED)
        story.play_to(30)
        story.until(lambda: "is still in memory" in story.window.band.failure.text)
    assert story.window.band.isVisible()
    for close in (story.window.close, partial(story.app.open, WhatToOpen(sample="small-business"))):
        close()
        question = story.window.findChild(QuestionDialog, "unsaved lab")
        assert question is not None
        assert "moved, deleted, or replaced" in question.note.text()
        question.reject()
        story.until(lambda: story.window.findChild(QuestionDialog, "unsaved lab") is None)
        assert story.window.isVisible()
        assert story.vm(vm).state is VmState.PAUSED
    story.app._save_as(tmp_path / "saved.hvlab")
    story.until(lambda: story.window.band.failure.text == "")
    assert (tmp_path / "saved.hvlab").exists()
    assert story.window.panes is not None
    story.window.panes.show_tab(Ref(Kind.CLUSTER), "summary")
    details = story.window.panes.details
    story.until(lambda: any(label.text().endswith("saved.hvlab") for label in details.findChildren(QLabel)))


def test_vm_graphs_survive_reopening_the_lab(story: Story, tmp_path: Path) -> None:
    """After two simulated minutes and reopening, the graphs show them, both in the present and at any past moment."""
    vm, path = story.running()[0], tmp_path / "kept.hvlab"
    story.play_to(120)
    story.app._save_as(path)
    story.until(lambda: story.bridge.session.path == path)
    before = story.bridge
    lived_seconds = before.time_ns / NANOSECONDS  # a busy machine runs on a little before it pauses
    story.window.services.open_sample("small-business")
    story.until(lambda: story.app.bridge is not None and story.app.bridge is not before)
    story.app.open(WhatToOpen(path=path))
    story.until(lambda: story.app.session is not None and story.app.session.path == path)
    graphs = history_of(story.bridge)
    story.until(lambda: len(graphs.vm_series(vm, 0.0)[0]) >= 4)
    times, _, _, memory, _ = graphs.vm_series(vm, 0.0)
    assert times[0] <= 60.0
    assert lived_seconds - 5.0 <= times[-1] <= lived_seconds
    assert (memory == story.vm(vm).assigned_bytes).all()
    story.until(lambda: len(graphs.node_series(story.vm(vm).owner, 0.0)[0]) >= 4)
    story.look_at(61 * NANOSECONDS)
    story.until(lambda: len(graphs.vm_series(vm, 0.0)[0]) > 0 and graphs.vm_series(vm, 0.0)[0][-1] <= 61.0)
    story.key(Qt.Key.Key_Escape)
    story.until(story.is_present)


def test_open_graphs_draw_history_as_it_loads_while_paused(story: Story, tmp_path: Path) -> None:
    path = tmp_path / "kept.hvlab"
    story.play_to(90)
    story.app._save_as(path)
    story.until(lambda: story.bridge.session.path == path)
    story.window.services.open_sample("small-business")
    story.until(lambda: story.app.session is not None and story.app.session.path != path)
    story.app.open(WhatToOpen(path=path))
    story.until(lambda: story.app.session is not None and story.app.session.path == path)
    story.until(lambda: story.bridge.timeline is not None)
    vm = story.running()[0]
    panel = VmPanel(story.bridge, vm)
    panel.resize(400, 300)
    panel.show()
    story.until(lambda: panel.memory.drawing is not None and len(panel.memory.drawing.lines[0][0]) >= 3)
    panel.close()
    panel.deleteLater()


def test_slow_look_back_shows_progress_and_can_be_canceled(story: Story, tmp_path: Path) -> None:
    path = tmp_path / "far.hvlab"
    session = Session.new(small_record(), path=path)
    session.start()
    session.step()
    story.until(lambda: any(frame.time_ns for frame in session.drain()))
    session.look_at(0).result(PATIENCE_SECONDS)
    session.go_on_from_here("What if").result(PATIENCE_SECONDS)
    session.close()
    with contextlib.closing(sqlite3.connect(path, isolation_level=None)) as connection:
        connection.execute("UPDATE branch SET reached_ns = ? WHERE number = 1", (2**60,))
    story.app.open(WhatToOpen(path=path))
    story.until(lambda: story.app.session is not None and story.app.session.path == path)
    story.until(lambda: story.bridge.timeline is not None)
    bar = story.window.time_row
    words = bar.findChild(QLabel, "timeline words")
    assert words is not None
    story.qtbot.watches_replays = True
    story.past.look_at(2**60, 1)
    story.until(lambda: bar.cancel.isVisibleTo(bar) and words.text().endswith("%"))
    story.qtbot.mouseClick(bar.cancel, Qt.MouseButton.LeftButton)
    story.until(lambda: not story.past.busy)
    assert story.is_present()
    assert "canceled" in story.window.notice.text
    assert not bar.cancel.isVisibleTo(bar)
    story.past.look_at(2**60, 1)
    story.until(lambda: bool(story.past.busy))
    story.until(story.action("time.present").isEnabled)
    story.key(Qt.Key.Key_Escape)
    story.until(lambda: not story.past.busy)
    story.pause_vm(story.running()[0])


def test_largest_sample_is_rewound_in_the_window(story: Story) -> None:
    story.window.services.open_sample("todays-maximum")
    story.until(lambda: story.app.bridge is not None and len(story.app.bridge.cluster.vms) == 8_000)
    story.until(lambda: story.bridge.timeline is not None)
    panes = story.window.panes
    assert panes is not None
    reveal(panes, Ref(Kind.SERVICES))
    vm = story.running()[4_000]
    reveal(panes, vm_ref(vm))
    story.play_to(10)
    story.pause_vm(vm)
    story.play_to(20)
    chosen = panes.inventory.tree.refs()
    story.look_at(5 * NANOSECONDS)
    assert story.vm(vm).state is VmState.RUNNING
    assert panes.inventory.tree.refs() == chosen
    assert panes.model.index_of_ref(vm_ref(vm)).siblingAtColumn(1).data() == "Running"
    story.past.return_to_present()
    story.until(story.is_present)
    assert story.vm(vm).state is VmState.PAUSED
    assert panes.model.index_of_ref(vm_ref(vm)).siblingAtColumn(1).data() == "Paused"


def test_timeline_menu_goes_to_one_of_many_commands_at_the_same_time(story: Story) -> None:
    vm = story.running()[0]
    for _ in range(12):
        story.bridge.submit(PauseVm(vm=vm))
        story.bridge.submit(ResumeVm(vm=vm))
    story.until(lambda: len(story.timeline.commands) == 24)
    QApplication.sendEvent(story.strip, QContextMenuEvent(QContextMenuEvent.Reason.Keyboard, QPoint(), QPoint()))
    menu = story.strip.findChild(QMenu, "timeline menu")
    assert menu is not None
    last = menu.findChildren(QMenu)[-1]
    assert last.title() == f"00:00:00.0  Pause {story.vm(vm).name} and 3 more"
    last.aboutToShow.emit()
    last.aboutToShow.emit()
    assert len(last.actions()) == 4
    trigger(last.actions()[2])
    menu.close()
    story.until(lambda: not story.is_present() and story.vm(vm).state is VmState.PAUSED)


def _choose(branches, *ids: int) -> None:
    for item in branches.tree.findItems("", Qt.MatchFlag.MatchContains | Qt.MatchFlag.MatchRecursive):
        item.setSelected(item.data(0, Qt.ItemDataRole.UserRole) in ids)
