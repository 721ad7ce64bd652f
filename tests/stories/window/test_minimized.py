"""A minimized window takes fewer frames, and misses nothing."""

from __future__ import annotations

import pytest
from PySide6.QtCore import QTimer

from hvgui.gui.measurements.history import history_of
from hvgui.gui.model.bridge import TICK_MS, UNSEEN_TICK_MS
from hvgui.lab.messages.frames import SAMPLES_A_FRAME
from hvgui.lab.running.outbox import SAMPLE_SECONDS
from hvgui.requests.migration.live_migration import LiveMigrate

SAMPLE = "small-business"


@pytest.mark.thorough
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
