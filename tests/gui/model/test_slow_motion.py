"""Slow motion: the clock slows down before a VM is paused, and returns to its speed when the migration has ended."""

import pytest
from PySide6.QtCore import QObject
from pytestqt.qtbot import QtBot

from hvgui.cluster.values.ids import VmId
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.model.migration import SLOW, SlowMotion
from tests.harness.window.scripted_session import Script, ScriptedSession, live_task, play, streaming_record


@pytest.mark.usefixtures("qtbot")
@pytest.mark.parametrize("is_on", [True, False])
def test_clock_slows_while_the_vm_is_paused_and_then_recovers(is_on: bool, monkeypatch: pytest.MonkeyPatch) -> None:
    session = ScriptedSession(streaming_record())
    speeds: list[float] = []
    monkeypatch.setattr(session, "set_speed", speeds.append)
    bridge, holder = Bridge(session), QObject()
    slow = SlowMotion(bridge, VmId(0), holder)
    slow.turn(is_on)
    play(bridge, session, Script(live_task()).frames())
    assert set(speeds) == ({SLOW, 1.0} if is_on else set())
    assert not speeds or speeds[-1] == 1.0
    slow.stop_work()
    assert not slow.is_on


def test_closing_restores_the_clock_speed(qtbot: QtBot, monkeypatch: pytest.MonkeyPatch) -> None:
    del qtbot
    session = ScriptedSession(streaming_record())
    speeds: list[float] = []
    monkeypatch.setattr(session, "set_speed", speeds.append)
    bridge, holder = Bridge(session), QObject()
    slow = SlowMotion(bridge, VmId(0), holder)
    slow.turn(True)
    play(bridge, session, list(Script(live_task()).frames())[:-1])
    assert speeds[-1] == SLOW
    slow.stop_work()
    assert speeds[-1] == 1.0
