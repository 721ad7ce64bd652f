"""A minimized window takes fewer frames, and misses nothing."""

import pytest
from msgspec.structs import replace
from PySide6.QtCore import QTimer

from hvgui import Lab
from hvgui.exchange.recording.step_records import RealStepState
from hvgui.gui.measurements.history import history_of
from hvgui.gui.model.bridge import TICK_MS, UNSEEN_TICK_MS
from hvgui.lab.messages.frames import SAMPLES_A_FRAME
from hvgui.lab.running.outbox import SAMPLE_SECONDS
from hvgui.real_cluster.practice.definition import practice_record
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.nodes.failures import CrashNode
from hvgui.requests.vms.memory_and_processors import processors_of
from hvgui.requests.vms.restart_steps import Restart
from tests.stories.following.test_carrying_out import Administrator

pytestmark = pytest.mark.slow

SAMPLE = "small-business"


def test_migration_ends_and_is_in_the_graphs_while_the_window_rests(app, qtbot):
    bridge = app.bridge
    ticks = bridge.findChild(QTimer, "bridge tick")
    vm = next(vm for vm in bridge.cluster.vms.values() if vm.name == "SQL01")
    target = next(node.id for node in bridge.cluster.nodes.values() if node.name == "HV03")
    history = history_of(bridge)
    began_seconds = history.now_seconds

    app.window.showMinimized()
    bridge.submit_all([LiveMigrate(vm.id, target)], starts_clock=True)
    qtbot.waitUntil(lambda: bridge.cluster.vms[vm.id].owner == target)
    assert ticks.interval() == UNSEEN_TICK_MS
    times_seconds = history.node_series(target, began_seconds)[0]
    assert times_seconds[-1] > began_seconds

    app.window.showNormal()
    assert ticks.interval() == TICK_MS


def test_unseen_frame_has_room_for_all_its_samples():
    assert UNSEEN_TICK_MS / 1000 / SAMPLE_SECONDS <= SAMPLES_A_FRAME


@pytest.mark.parametrize(("is_crash", "told"), [(True, "dropped out"), (False, "answer")], ids=["outage", "finding"])
def test_followed_cluster_is_recorded_and_its_trouble_is_notified(qtbot, follow, is_crash, told):
    followed = follow(Lab.new(nodes=3, vms=6).world.cluster.record())
    followed.read(10)

    followed.window.showMinimized()
    if is_crash:
        followed.simulated.apply(CrashNode(2))
    else:
        followed.simulated.silence("NODE3")
    for _ in range(12):
        followed.read(30, every=15)
    qtbot.waitUntil(lambda: bool(followed.notifications))

    (notification,) = followed.notifications
    assert told in notification
    assert followed.window.isMinimized()
    recording, present_ns = followed.session.path, followed.bridge.present_ns
    followed.controls.leave.click()
    followed.window.services.open_dropped(str(recording))
    qtbot.waitUntil(lambda: followed.window.panes is not None)
    assert followed.bridge.time_ns == present_ns


def test_sequence_of_real_steps_is_carried_on(qtbot, follow):
    admin = Administrator(qtbot, follow, practice_record(), None, is_practice=True)
    admin.allow()
    followed = admin.followed
    vm = followed.cluster.vms[followed.vm("WEB01")]
    first, *others = Restart(vm.id, [replace(processors_of(vm), vcpus=4)]).steps
    followed.bridge.want_step(first, companions=tuple(others))
    admin.send()

    followed.window.showMinimized()
    for _ in range(200):
        if followed.bridge.unended_steps():
            followed.read(5)

    assert [step.state for step in followed.bridge.steps] == [RealStepState.DONE] * 3
    changed = followed.cluster.vms[vm.id]
    assert (changed.vcpus, changed.is_running) == (4, True)
    assert followed.window.isMinimized()
