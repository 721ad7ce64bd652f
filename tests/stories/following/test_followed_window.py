"""The window on a followed cluster: what it shows, what it offers, and how it leads to a lab."""

import re
from collections.abc import Callable, Iterator
from pathlib import Path

import numpy as np
import pytest
from PySide6.QtCore import Qt
from PySide6.QtGui import QDesktopServices
from PySide6.QtWidgets import QApplication, QDialog, QFileDialog, QPushButton, QSystemTrayIcon, QWidget
from pytestqt.qtbot import QtBot
from shiboken6 import delete, isValid

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.severity import HealthSeverity
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.exchange.building.samples import sample
from hvgui.exchange.recording.source import ConnectionTrouble, TroubleKind
from hvgui.gui.commands.availability import availability_of, missing_feature_reason
from hvgui.gui.commands.command import ONLY_IN_A_LAB
from hvgui.gui.features.overview.small_graphs import Total
from hvgui.gui.features.vms.memory.dialog import DynamicMemoryDialog
from hvgui.gui.graphs.pages.node_memory import stack_of
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.measurements.history import history_of
from hvgui.gui.model.objects import Kind, Ref, node_ref, vm_ref
from hvgui.gui.model.tree_text import state_text
from hvgui.gui.shell.following import connect_dialog, connecting
from hvgui.gui.shell.following.connect_dialog import ConnectPage
from hvgui.gui.shell.following.notifications import Notifier
from hvgui.gui.shell.menus.all_commands import COMMANDS
from hvgui.gui.shell.recent_labs import recent_clusters
from hvgui.gui.style.plain_text import without_mnemonic
from hvgui.gui.widgets.dialogs import BottomRow
from hvgui.gui.widgets.following_band import FollowingBand
from hvgui.lab.running.session import Session
from hvgui.real_cluster.alerts.watch import AlertWatch
from hvgui.real_cluster.powershell.connection_troubles import refusal_of
from hvgui.real_cluster.practice.practice import practice_record
from hvgui.real_cluster.practice.simulated_cluster import SimulatedCluster
from hvgui.real_cluster.steps.senders import PracticeSender
from hvgui.requests.health.report import HealthFinding, HealthFix, HealthReport
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.nodes.failures import CrashNode, PowerOnNode
from tests.harness.real_cluster.followed_window import FollowedWindow
from tests.harness.real_cluster.stepped_source import SteppedSource
from tests.harness.window.drawn_text import drawn_text, hints
from tests.harness.window.newcomer import Newcomer
from tests.harness.window.user_actions import (
    is_accepted,
    main_button,
    press,
    run_command,
    select_object,
    visible_widget,
)

pytestmark = pytest.mark.slow

Follow = Callable[..., FollowedWindow]
_CLUSTER = Ref(Kind.CLUSTER)
_NOT_MEASURED = re.compile(r"\bnan\b|\b(?:the|this) lab\b|\d+ (?:connections?|clients?)\b|to correct", re.IGNORECASE)
_LEAVES = {"file.close", "file.quit", "help.tour"}
_LEAVES_BY_BUTTON = {"file.connect", "file.read-cluster", "file.create-lab"}
"""Their dialogs open something else in the window. On Windows, the first two would look for a real cluster."""


@pytest.fixture(scope="module")
def record() -> ClusterRecord:
    return sample("todays-business")


def _names(followed: FollowedWindow) -> list[str]:
    return [node.name for node in followed.cluster.nodes.values()]


def _on(followed: FollowedWindow, node: str) -> str:
    vms = (followed.cluster.vms[vm] for vm in followed.cluster.vms_on(followed.node(node)))
    return next(vm.name for vm in vms if vm.is_running and vm.highly_available)


def _wrong_texts(widget: QWidget) -> Iterator[str]:
    return filter(_NOT_MEASURED.search, (*drawn_text(widget).split("|"), *hints(widget)))


def test_silent_node_crash_and_lost_connection_are_shown_and_can_be_looked_at_later(
    qtbot: QtBot, follow: Follow, record: ClusterRecord, monkeypatch: pytest.MonkeyPatch
) -> None:
    # Health looks on its own thread, so whether it sees the silence is a matter of chance.
    monkeypatch.setattr(AlertWatch, "note_look", lambda *_: None)
    followed = follow(record)
    followed.window.resize(1280, 800)
    first, *_, last = _names(followed)
    view, details, controls = followed.panes.cluster_view, followed.panes.details, followed.controls
    assert followed.window.windowTitle() == f"{record.name}: Real cluster - hvgui"
    assert controls.band.text.startswith(f"Real cluster: {record.name}, read only. Last poll 0 s ago.")

    followed.read(60)
    followed.simulated.silence(last)
    followed.read(40)
    vm, silent = vm_ref(followed.vm(_on(followed, last))), node_ref(followed.node(last))
    assert (state_text(view, silent), state_text(view, vm)) == ("No answer", "Unknown")
    card = details.overview.cards.placed.cards[silent.node].card
    assert (card.state, card.last_known[0], card.cpu_percent) == ("No answer for 40 s", "As it was at 09:01:00.", None)
    assert card.tiles
    assert followed.panes.page.status_line.sentence.startswith(f"{last} doesn't answer.")
    cards_size = details.overview.cards.size()
    count = len(followed.cluster.nodes)
    assert details.overview.graphs.graphs[0].title == f"CPU, {count - 1} of {count} nodes"
    volume = Ref(Kind.VOLUME, next(iter(followed.cluster.volumes)))
    for ref in (vm, silent, volume, Ref(Kind.NODES), _CLUSTER):
        select_object(followed.app, ref)
        for tab in reversed(range(details.tabs.count())):
            if details.tabs.widget(tab) not in (details.health, details.capacity):
                details.tabs.setCurrentIndex(tab)
                followed.read(0)
                assert not list(_wrong_texts(followed.panes.page)), (ref, details.tabs.tabText(tab))
    memory = stack_of(followed.cluster, history_of(followed.bridge), silent.node, (0.0, followed.bridge.time_ns / 1e9))
    assert {memory.times[~np.isnan(layer.values)][-1] for layer in memory.layers} == {9 * 3600 + 60}
    assert not followed.notifications

    followed.simulated.answer_again(last)
    followed.read(20)
    followed.simulated.apply(CrashNode(followed.node(first, simulated=True)))
    for _ in range(12):
        followed.read(30)
        assert not list(_wrong_texts(followed.panes.page.status_line))
        assert not [button.text() for button in followed.panes.page.status_line.buttons if "Show" not in button.text()]
    assert not followed.cluster.nodes[followed.node(first)].is_up
    assert len(followed.notifications) == 1
    assert followed.notifications[0].startswith(f"{record.name}: {first} dropped out of the cluster at ")

    followed.simulated.is_connected = False
    followed.read(90)
    assert controls.veil.isVisible()
    assert "Last poll 90 s ago" in controls.band.text
    assert "No connection" in controls.band.text
    assert followed.panes.page.status_line.sentence.startswith("No connection.")
    assert details.overview.cards.size() == cards_size
    assert [end - begin for begin, end in controls.time.strip.marks.gaps_ns][-1] == 90 * NANOSECONDS
    followed.simulated.reconnect()
    followed.read(5)
    assert not controls.veil.isVisible()

    qtbot.keyClicks(controls.time.moment, "9:01:30\r")
    qtbot.waitUntil(lambda: followed.bridge.is_in_past)
    assert controls.time.clock.text().endswith("09:01:30")
    assert "You are viewing 09:01:30" in controls.band.text
    assert state_text(view, silent) == "No answer"
    assert followed.cluster.nodes[followed.node(first)].is_up
    qtbot.keyClick(controls.time.strip, Qt.Key.Key_Right)
    qtbot.waitUntil(lambda: state_text(view, silent) == "Up")
    controls.time.now.click()
    qtbot.waitUntil(lambda: not followed.bridge.is_in_past)
    assert not followed.cluster.nodes[followed.node(first)].is_up
    assert len(followed.notifications) == 1

    recording = followed.session.path
    controls.leave.click()
    assert followed.source.is_closed
    assert followed.window.windowTitle() == "hvgui"
    followed.window.services.open_dropped(str(recording))
    qtbot.waitUntil(lambda: followed.window.panes is not None)
    assert followed.controls.band.text.startswith(f"Recording: {record.name}, read only. From ")
    assert not followed.cluster.nodes[followed.node(first)].is_up
    assert not followed.window.registry.actions["file.read-again"].isEnabled()
    graphs = followed.panes.details.overview.graphs
    qtbot.waitUntil(lambda: len(graphs.totals.series(Total.STORAGE, 0.0)[0]) > 1)
    assert graphs.graphs[2].when_empty == "Not recorded"


def test_notice_of_a_failed_node_has_its_time_keeps_clear_of_the_tasks_and_goes_when_the_node_is_back(
    follow: Follow, record: ClusterRecord, monkeypatch: pytest.MonkeyPatch
) -> None:
    notify = Notifier.notify
    note_look = AlertWatch.note_look
    monkeypatch.setattr(AlertWatch, "note_look", lambda *_: None)
    monkeypatch.setattr(QSystemTrayIcon, "isSystemTrayAvailable", lambda: False)
    followed = follow(record)
    monkeypatch.setattr(Notifier, "notify", notify)
    name, notice, tasks = _names(followed)[0], followed.window.notice, followed.panes.activity
    followed.simulated.apply(CrashNode(followed.node(name, simulated=True)))
    followed.read(60)
    assert re.fullmatch(rf"{record.name}, 09:0\d:\d\d: {name} dropped out of the cluster at .*", notice.text)
    assert notice.mapToGlobal(notice.rect().bottomLeft()).y() < tasks.mapToGlobal(tasks.rect().topLeft()).y()
    followed.simulated.apply(PowerOnNode(followed.node(name, simulated=True)))
    followed.read(600, every=30)
    followed.read(5)
    assert followed.cluster.nodes[followed.node(name)].is_up
    assert not notice.text

    followed.window.show_message("Another error.", Rating.BAD)
    for request in (CrashNode, PowerOnNode):
        followed.simulated.apply(request(followed.node(name, simulated=True)))
        followed.read(600, every=30)
    followed.read(5)
    assert notice.text == "Another error."

    notice.dismiss()
    (notifier,) = followed.controls.findChildren(Notifier)
    monkeypatch.setattr(AlertWatch, "note_look", note_look)
    silence = HealthFinding("silence", HealthSeverity.CRITICAL, "It doesn't answer", "", (), HealthFix(""))
    for findings in ((), (silence,), ()):
        notifier._look_for_findings(HealthReport(record.name, 0, findings, (), is_complete=False))
        assert bool(notice.text) is bool(findings)


def _open_dialogs() -> list[QDialog]:
    return [top for top in QApplication.topLevelWidgets() if isinstance(top, QDialog) and top.isVisible()]


def _press_every_button(qtbot: QtBot, dialog: QDialog) -> list[str]:
    """Return the labels of the buttons that were pressed. What one opens is closed at once."""
    if isinstance(dialog, DynamicMemoryDialog):
        dialog.form.maximum.value *= 2
    if isinstance(dialog, JobDialog):
        qtbot.waitUntil(lambda: not dialog.job.draft.is_checking)
        qtbot.wait_for_answers()
        qtbot.keyClick(dialog, Qt.Key.Key_Return)
    before, pressed = _open_dialogs(), []
    closing = [button for row in dialog.findChildren(BottomRow) for button in (row.main, row.cancel)]
    for button in (*(button for button in dialog.findChildren(QPushButton) if button not in closing), *closing):
        if isValid(button) and button.isVisible() and button.isEnabled():
            pressed.append(button.text())
            button.click()
            qtbot.wait_for_answers()
            for opened in _open_dialogs():
                if opened not in before:
                    opened.close()
            if without_mnemonic(pressed[-1]) == "Try other conditions":
                _leave_other_conditions(dialog)
    return pressed


def _leave_other_conditions(dialog: QDialog) -> None:
    """That view hides the form's buttons, and on a followed cluster has none that could change it."""
    shown = {without_mnemonic(one.text()): one for one in dialog.findChildren(QPushButton) if one.isVisible()}
    assert "Use in this lab" not in shown
    shown["Back"].click()


def test_every_command_does_something_or_says_why_not_and_none_changes_the_cluster(
    qtbot: QtBot, follow: Follow, monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    monkeypatch.setattr(Path, "home", lambda: tmp_path)  # Some buttons save a file there.
    browsed: list[object] = []
    monkeypatch.setattr(QDesktopServices, "openUrl", lambda url: not browsed.append(url))
    record = practice_record()
    followed = follow(record, is_practice=True)
    window, context = followed.window, followed.window.context
    assert followed.window.windowTitle() == f"{record.name}: Practice cluster (simulated) - hvgui"
    asked: list[object] = []
    monkeypatch.setattr("hvgui.gui.shell.following.controls.open_rehearsal", lambda *_: None)
    monkeypatch.setattr(followed.session, "submit", asked.append)
    monkeypatch.setattr(followed.gate, "send", asked.append)
    prepare = followed.gate.prepare

    def only_preview(*arguments, is_preview=False, **options):
        return prepare(*arguments, is_preview=True, **options) if is_preview else asked.append(arguments)

    monkeypatch.setattr(followed.gate, "prepare", only_preview)
    vm = next(vm for vm in followed.cluster.vms.values() if vm.is_running and vm.memory.settings.dynamic)
    refs = {Kind.VM: vm_ref(vm.id), Kind.NODE: node_ref(vm.owner)}
    pressed: dict[str, list[str]] = {}
    for command in COMMANDS:
        context.refs = (next((ref for kind, ref in refs.items() if kind in command.on), _CLUSTER),)
        said = availability_of(command, context)
        assert said.enabled or said.reason, command.id
        assert (said.reason == ONLY_IN_A_LAB) is (
            command.followed is False and not missing_feature_reason(command, context)
        )
        is_of_window = command.id.startswith(("view.", "help.", "disk-file.", "edit.")) or command.id in _LEAVES
        if not said.enabled or command.choices or is_of_window or command.id == "time.go-on":
            continue
        window.services.show_tab(_CLUSTER, "overview")
        context.refs = (next((ref for kind, ref in refs.items() if kind in command.on), _CLUSTER),)
        window.notice.dismiss()
        browsed.clear()
        window.registry.give(command)
        qtbot.waitUntil(lambda: followed.bridge.time_ns == context.past.shown_ns)
        dialogs = _open_dialogs()
        offered = command.as_offered(context)
        if offered is not command and offered.is_real_step:
            followed.read(1)
            qtbot.waitUntil(lambda first=dialogs[0]: is_accepted(first))
        has_moved = followed.panes.details.shown_tab is not followed.panes.details.overview
        assert dialogs or has_moved or browsed or window.notice.text or followed.bridge.is_in_past, command.id
        for dialog in dialogs:
            if not isinstance(dialog, QFileDialog) and command.id != "file.connect":
                assert "Practice cluster (simulated)" in dialog.findChild(FollowingBand).text, command.id
                pressed[command.id] = [] if command.id in _LEAVES_BY_BUTTON else _press_every_button(qtbot, dialog)
            if isValid(dialog):
                dialog.close()
        assert not asked, command.id
        context.past.return_to_present()
        qtbot.waitUntil(lambda: not followed.bridge.is_in_past)
    for with_real_step in ("vm.live-migrate-ask", "vm.add-disk", "vm.memory", "file.import-vm"):
        assert "Rehearse in a lab" in pressed[with_real_step], "Only a form that is ready could lead to a step."
    assert pressed["cluster.maintenance"]
    assert "Allow changes..." in pressed["vm.shut-down"]
    assert (followed.gate.is_allowed, followed.applied) == (False, [])
    assert not followed.app.errors.traces


def test_rehearse_from_here_opens_a_lab_of_the_moment_with_the_change(
    qtbot: QtBot, follow: Follow, record: ClusterRecord
) -> None:
    followed = follow(record)
    followed.read(10)
    source, target, *_ = _names(followed)
    vm = followed.vm(_on(followed, source))
    run_command(followed.app, "time.go-on")
    qtbot.waitUntil(lambda: len(followed.rehearsals) == 1)

    asking = QDialog(followed.window)
    asking.open()
    followed.window.context.submit((LiveMigrate(vm, followed.node(target)),))
    asking.close()
    delete(asking)
    question = visible_widget(followed.app, QDialog)
    assert question.buttons.reason.text() == f"Nothing is sent to {record.name}."
    press(qtbot, question)
    qtbot.waitUntil(lambda: len(followed.rehearsals) == 2)
    for path, moving in zip(followed.rehearsals, ([], [vm]), strict=True):
        lab = Session.open(path)
        lab.close()
        assert lab.opening().time_ns == followed.bridge.time_ns
        assert [task.vm for task in lab.opening().record.tasks] == moving
    assert not followed.simulated.world.cluster.tasks

    followed.window.context.rehearse((LiveMigrate(vm, followed.node(source)),))
    qtbot.waitUntil(lambda: "This can't be rehearsed" in drawn_text(visible_widget(followed.app, QDialog)))
    assert len(list(followed.rehearsals[0].parent.glob("*.hvlab"))) == 2


def test_refusal_is_shown_until_the_user_tries_again(qtbot: QtBot, follow: Follow, record: ClusterRecord) -> None:
    followed = follow(record)
    tries = []
    followed.source.try_again = lambda: tries.append(followed.source.now_ms())
    followed.simulated.silence(_names(followed)[0])
    followed.source.deliver(refusal_of(_names(followed)[:1]))
    followed.read(10)
    line = followed.panes.page.status_line
    qtbot.waitUntil(lambda: line.sentence.startswith(f"Access was denied on {_names(followed)[0]}."))
    assert tries == []
    (button,) = line.buttons
    assert button.text() == "Try again"
    button.click()
    qtbot.waitUntil(lambda: len(tries) == 1)
    followed.source.deliver(refusal_of([]))
    followed.read(10)
    qtbot.waitUntil(lambda: "denied" not in line.sentence)


class _DeniedSource(SteppedSource):
    def start(self, deliver: Callable[..., None]) -> None:
        deliver(ConnectionTrouble(TroubleKind.DENIED, "Access is denied.", is_final=True))


def test_failed_connection_says_why_and_can_be_tried_again(
    qtbot: QtBot, newcomer: Newcomer, record: ClusterRecord, monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    app, sources = newcomer.app, iter((_DeniedSource, SteppedSource))
    monkeypatch.setattr(
        "hvgui.gui.shell.opening.follow_cluster",
        lambda _, report: connecting._follow(next(sources)(SimulatedCluster(record)), PracticeSender(print), report),
    )
    monkeypatch.setattr(connect_dialog, "find_powershell", lambda: None)
    run_command(app, "file.connect")
    page = visible_widget(app, ConnectPage)
    assert "Windows PowerShell isn't available" in main_button(page).toolTip()
    monkeypatch.setattr(connect_dialog, "find_powershell", lambda: "powershell")
    page.window().close()

    run_command(app, "file.connect")
    page = visible_widget(app, ConnectPage)
    page.name.setEditText("a;b")
    assert "isn't a valid cluster name" in main_button(page).toolTip()
    page.name.setEditText("office")
    main_button(page).click()
    qtbot.waitUntil(
        lambda: any(page.isVisible() and "denied" in page.answer.text for page in app.window.findChildren(ConnectPage))
    )
    page = visible_widget(app, ConnectPage)
    assert (page.answer.text, main_button(page).text()) == ("Access is denied.", "Try again")
    assert not recent_clusters()
    main_button(page).click()
    qtbot.waitUntil(lambda: app.window.panes is not None)
    assert recent_clusters() == ["office"]
    assert app.session.following.recording.parts[-2:] == ("recordings", f"{record.name}.hvrec")

    run_command(app, "file.save-as")
    dialog = visible_widget(app, QDialog)
    dialog.page.file.value = tmp_path / "shared"
    press(qtbot, dialog)
    qtbot.waitUntil(lambda: "The copy was saved" in dialog.page.answer.text)
    assert (tmp_path / "shared.hvrec").is_file()
