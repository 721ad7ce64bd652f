"""After a failure, the user sees what would have helped, and tries it in a lab."""

from concurrent.futures import Future

import pytest
from msgspec.structs import replace
from PySide6.QtCore import Qt
from PySide6.QtWidgets import QPushButton

from hvgui.cluster.values.units import nanoseconds
from hvgui.gui.features.history.replay_panel import ReplayPanel
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.shell import replaying
from hvgui.gui.shell.opening import REPLAY_END_VARIABLE, SPEED_VARIABLE
from hvgui.gui.widgets.question import QuestionDialog
from hvgui.real_cluster.practice.definition import practice_record
from hvgui.requests.nodes.failures import CrashNode
from tests.harness.answers.replayed_outages import cluster_with, vm_on
from tests.harness.window.user_actions import select_object, visible_widget

pytestmark = pytest.mark.slow

SAMPLE = "todays-business"
SHORTER_WAIT = "Wait 30 s for an isolated node: 3 min 30 s less for every VM"


@pytest.fixture
def other_windows(monkeypatch):
    started = []
    monkeypatch.setattr(replaying, "start_window", lambda *arguments: not started.append(arguments))
    return started


def open_panel(qtbot, app):
    select_object(app, Ref(Kind.EVENTS))
    qtbot.waitUntil(lambda: any(panel.isVisible() for panel in app.window.findChildren(ReplayPanel)))
    panel = visible_widget(app, ReplayPanel)
    qtbot.waitUntil(lambda: not panel.work.is_busy)
    return panel


def down_seconds(app):
    incidents = app.window.panes.cluster_view.what_happened().incidents
    return {vm.name: vm.down_seconds for incident in incidents for vm in incident.vms}


def watch_replay(qtbot, monkeypatch, app, path, _speed, end_ns):
    """Do in this window what the other process would, only faster."""
    monkeypatch.setenv(SPEED_VARIABLE, "240")
    monkeypatch.setenv(REPLAY_END_VARIABLE, str(end_ns))
    app.window.services.open_path(str(path))
    if question := app.window.findChild(QuestionDialog, "leaving cluster"):
        question.findChild(QPushButton, "open here").click()
    qtbot.waitUntil(lambda: app.session is not None and app.session.path == path)
    assert not down_seconds(app)
    qtbot.waitUntil(lambda: app.bridge.time_ns >= end_ns and not app.bridge.pace.playing)
    qtbot.wait_for_answers()


def after_a_crash(qtbot, furnished):
    app = furnished(cluster_with(vm_on(1, "MAIL"), vm_on(1, "SAP")))
    app.bridge.submit(CrashNode(1))
    qtbot.waitUntil(lambda: not app.bridge.cluster.nodes[1].is_up)
    app.session.skip_to(nanoseconds(400))
    qtbot.waitUntil(lambda: app.bridge.time_ns == nanoseconds(400))
    return app


def test_a_trainer_fails_a_node_and_tries_a_shorter_wait(qtbot, monkeypatch, furnished, other_windows):
    app = after_a_crash(qtbot, furnished)
    panel = open_panel(qtbot, app)
    assert [row.gain.text() for row in panel.rows if row.isVisible()] == [SHORTER_WAIT], panel.sentence.text()
    promised = {name: seconds - 210 for name, seconds in down_seconds(app).items()}
    own = (app.bridge.cluster.record(), app.bridge.time_ns, app.bridge.timeline.commands)

    qtbot.mouseClick(panel.rows[0].button, Qt.MouseButton.LeftButton)
    assert not panel.replay_button.isEnabled()
    assert "being created" in panel.replay_button.toolTip()
    qtbot.waitUntil(lambda: bool(other_windows))
    assert (app.bridge.cluster.record(), app.bridge.time_ns, app.bridge.timeline.commands) == own

    watch_replay(qtbot, monkeypatch, app, *other_windows[0])
    assert down_seconds(app) == pytest.approx(promised, abs=1.1)
    assert app.bridge.timeline.undo_title == "Set compute resiliency"
    assert visible_widget(app, ReplayPanel).sentence.text().startswith("None of the changes")


def test_answers_are_kept_and_a_question_is_canceled_when_the_user_moves_on(qtbot, monkeypatch, furnished):
    app = after_a_crash(qtbot, furnished)
    panel = open_panel(qtbot, app)
    outage = app.window.panes.cluster_view.what_happened().incidents[-1]
    panel.show_incident(replace(outage, key="before the lab", began_ns=-1))
    qtbot.waitUntil(lambda: not panel.work.is_busy)
    assert not panel.replay_button.isEnabled()
    assert "The cluster of that moment isn't known" in panel.replay_button.toolTip()
    assert not panel.rows[0].isVisible()

    slow = Future()
    monkeypatch.setattr(app.session, "what_would_have_helped", lambda _: slow)
    panel.show_incident(outage)
    assert panel.rows[0].isVisible()
    assert not panel.work.is_busy

    panel.show_incident(replace(outage, key="another"))
    qtbot.waitUntil(lambda: panel.work.query._pending is slow)
    assert panel.bar.isVisible()
    select_object(app, Ref(Kind.CLUSTER))
    qtbot.waitUntil(slow.cancelled)


def test_the_crash_of_the_practice_cluster_is_replayed(qtbot, monkeypatch, follow, other_windows):
    followed = follow(practice_record(), is_practice=True)
    followed.read(40)
    followed.simulated.apply(CrashNode(2))
    followed.read(400)
    panel = open_panel(qtbot, followed.app)
    assert panel.rows[0].gain.text() == SHORTER_WAIT, panel.sentence.text()
    happened = down_seconds(followed.app)

    qtbot.keyClick(panel.replay_button, Qt.Key.Key_Return)
    qtbot.waitUntil(lambda: bool(other_windows))
    assert not followed.applied
    assert not followed.source.is_closed
    watch_replay(qtbot, monkeypatch, followed.app, *other_windows[0])
    assert down_seconds(followed.app) == pytest.approx(happened, abs=10)


def test_three_changes_are_in_sight_below_try_this_in_a_small_window(qtbot, app):
    app.window.resize(1280, 772)
    activity = app.window.panes.activity
    app.bridge.submit(CrashNode(2))
    qtbot.waitUntil(lambda: not app.bridge.cluster.nodes[2].is_up)
    app.session.skip_to(nanoseconds(400))
    qtbot.waitUntil(lambda: app.bridge.time_ns == nanoseconds(400))
    panel = open_panel(qtbot, app)
    for row in panel.rows:
        row.show_precaution(panel.work.advice.helpful[0])
        row.show()
    qtbot.wait_for_answers()
    qtbot.waitUntil(
        lambda: panel.rows[-1].y() > panel.rows[0].y() and panel.height() >= panel.minimumSizeHint().height()
    )
    button = panel.rows[-1].button
    assert button.visibleRegion().boundingRect() == button.rect()

    select_object(app, Ref(Kind.CLUSTER))
    assert activity.is_folded
    activity.open_at("tasks")
    select_object(app, Ref(Kind.EVENTS))
    assert not activity.is_folded, "The user has asked for the tasks."
