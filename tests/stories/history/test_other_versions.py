"""Opening a lab that another version of hvgui simulated: its notice, what is shown, and what can no
longer be undone.
"""

from __future__ import annotations

import contextlib
import sqlite3
from collections.abc import Callable
from pathlib import Path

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
from small_cluster import small_record, small_vm

_LONG_MS = 40_000
_PATIENCE_SECONDS = 30.0
VM = VmId(0)


def _old_lab(path: Path) -> Path:
    """A lab as an older engine would have left it: a VM was paused after two seconds, and a few more seconds passed."""
    session = Session.new(small_record((small_vm(0, 0, VmState.RUNNING, 2),)), path=path)
    session.start()
    _simulated_to(session, 2)
    assert session.submit(PauseVm(VM)).result(_PATIENCE_SECONDS).accepted
    _simulated_to(session, 5)
    session.close()
    with contextlib.closing(sqlite3.connect(path, isolation_level=None)) as connection:
        connection.execute("DELETE FROM lab WHERE key = 'engine'")
    return path


def _simulated_to(session: Session, seconds: int) -> None:
    reached_ns = 0
    while reached_ns < seconds * NANOSECONDS:
        session.step()
        session.return_to_present().result(_PATIENCE_SECONDS)
        reached_ns = max([reached_ns, *(frame.time_ns for frame in session.drain())])


def test_older_lab_explains_how_much_of_its_past_is_available(
    qtbot: QtBot, furnished: Callable[[ClusterRecord], Application], tmp_path: Path
) -> None:
    app, path = furnished(small_record()), _old_lab(tmp_path / "old.hvlab")
    app.open(WhatToOpen(path=path))
    qtbot.waitUntil(lambda: app.session is not None and app.session.path == path, timeout=_LONG_MS)
    window, bridge = app.window, app.bridge
    assert bridge is not None
    assert window.notice.text.startswith("This lab was last used with another version of hvgui, up to 00:00:0")
    assert bridge.cluster.vms[VM].state is VmState.PAUSED
    qtbot.waitUntil(window.registry.actions["edit.undo"].isEnabled, timeout=_LONG_MS)
    window.registry.actions["edit.undo"].trigger()
    qtbot.waitUntil(lambda: "another version of hvgui" in window.notice.text, timeout=_LONG_MS)
    assert bridge.cluster.vms[VM].state is VmState.PAUSED
    assert window.context.past is not None
    window.context.past.look_at(3 * NANOSECONDS, None)
    qtbot.waitUntil(lambda: window.time_row.looking == "Viewing 00:00:00.0", timeout=_LONG_MS)
    words = window.time_row.findChild(QLabel, "timeline words")
    assert words is not None
    assert words.accessibleDescription().endswith("so you see the nearest saved state before it.")
