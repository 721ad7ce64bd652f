"""Opening a lab that another version of hvgui simulated: its notice, undo, and moments that are calculated anew."""

import contextlib
import sqlite3
from collections.abc import Callable
from pathlib import Path

import pytest
from PySide6.QtWidgets import QLabel
from pytestqt.qtbot import QtBot

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.gui.shell.application import Application
from hvgui.gui.shell.opening import WhatToOpen
from hvgui.lab.running.session import Session
from hvgui.requests.vms.lifecycle import PauseVm
from tests.harness.clusters.small_cluster import small_record, small_vm
from tests.harness.window.lockstep import PATIENCE_SECONDS
from tests.harness.window.user_actions import trigger

pytestmark = pytest.mark.slow

VM = VmId(0)


def _old_lab(path: Path) -> Path:
    """A lab as an older engine would have left it: a VM was paused after two seconds, and a few more seconds passed."""
    session = Session.new(small_record((small_vm(0, 0, VmState.RUNNING, 2),)), path=path)
    session.start()
    _simulated_to(session, 2)
    assert session.submit(PauseVm(VM)).result(PATIENCE_SECONDS).accepted
    _simulated_to(session, 5)
    session.close()
    with contextlib.closing(sqlite3.connect(path, isolation_level=None)) as connection:
        connection.execute("DELETE FROM lab WHERE key = 'engine'")
        connection.execute("DELETE FROM moment")
        # That engine had nothing to say about the pause.
        connection.execute("DELETE FROM event")
    return path


def _simulated_to(session: Session, seconds: int) -> None:
    reached_ns = 0
    while reached_ns < seconds * NANOSECONDS:
        session.skip_to(seconds * NANOSECONDS)  # A step would go too far if its frame comes late.
        session.return_to_present().result(PATIENCE_SECONDS)
        reached_ns = max([reached_ns, *(frame.time_ns for frame in session.drain())])


def test_older_lab_says_which_moments_are_calculated_anew(
    qtbot: QtBot, furnished: Callable[[ClusterRecord], Application], tmp_path: Path
) -> None:
    app, path = furnished(small_record()), _old_lab(tmp_path / "old.hvlab")
    app.open(WhatToOpen(path=path))
    qtbot.waitUntil(lambda: app.session is not None and app.session.path == path)
    window, bridge = app.window, app.bridge
    assert bridge is not None
    assert window.notice.text.startswith("This lab was last used with another version of hvgui, up to 00:00:0")
    assert bridge.cluster.vms[VM].state is VmState.PAUSED
    past, actions = window.context.past, window.registry.actions
    assert past is not None
    past.look_at(0)
    qtbot.waitUntil(lambda: window.time_row.looking == "Viewing 00:00:00.0")
    past.look_at(NANOSECONDS)
    qtbot.waitUntil(lambda: window.time_row.looking == "Viewing 00:00:01.0 (calculated anew)")
    past.look_at(3 * NANOSECONDS)
    qtbot.waitUntil(lambda: window.time_row.looking == "Viewing 00:00:03.0 (calculated anew)")
    words = window.time_row.findChild(QLabel, "timeline words")
    assert words is not None
    assert words.accessibleDescription().endswith("differs from the stored history from 00:00:02.0 on.")
    past.go_on("again")
    qtbot.waitUntil(lambda: window.notice.text.endswith("The stored history is kept."))
    qtbot.waitUntil(actions["edit.undo"].isEnabled)
    trigger(actions["edit.undo"])
    qtbot.waitUntil(lambda: bridge.cluster.vms[VM].state is VmState.RUNNING)
