"""The window shows each moment with the offset that held then."""

from datetime import datetime

import pytest
from PySide6.QtCore import Qt

from hvgui.cluster.values.calendar import MINUTE_NS
from hvgui.exchange.recording.source import ClockSet
from hvgui.gui.model.terms import clock_text, real_tick_text, round_moments
from hvgui.gui.shell.following.time_controls import TimeControls
from hvgui.gui.widgets.following_band import FollowingBand
from hvgui.lab.running.session import Session
from hvgui.real_cluster.practice.practice import SimulatedCluster
from tests.harness.real_cluster.recorded_clusters import DAY_MS, cluster_record
from tests.harness.real_cluster.stepped_source import SteppedSource
from tests.harness.window.drawn_text import drawn_text
from tests.harness.window.user_actions import run_command

pytestmark = pytest.mark.slow


def test_moments_keep_their_time_over_the_end_of_daylight_saving_and_a_wrong_clock(qtbot, follow):
    start_ms = round(1000 * datetime.fromisoformat("2026-10-24T03:12:00+02:00").timestamp())
    simulated = SimulatedCluster(cluster_record(), start_ms=start_ms, utc_offset_minutes=120)
    followed = follow(SteppedSource(simulated))
    controls, saturday_ns = followed.window.findChild(TimeControls), followed.bridge.time_ns

    simulated.set_clock(start_ms + 2 * DAY_MS + 3_600_000)
    simulated.utc_offset_minutes = 60
    followed.source.read_fully()
    followed.read(0)
    assert controls.clock.text() == "Mon 26 Oct, 03:12:00"
    assert clock_text(saturday_ns) == "24 Oct 03:12:00"
    monday_ns, step_ns = followed.bridge.time_ns, 720 * MINUTE_NS
    ticks_ns = round_moments(monday_ns - step_ns, monday_ns + 2 * step_ns, step_ns)
    assert [real_tick_text(tick_ns, step_ns) for tick_ns in ticks_ns] == ["26 Oct", "12:00", "27 Oct"]

    followed.source.deliver(ClockSet(-30 * DAY_MS))
    followed.read(120, every=20)
    assert controls.clock.text() == "Sat 26 Sep, 03:14:00"
    assert "clock is 30 days earlier" in drawn_text(followed.window.findChild(FollowingBand)).replace("|", " ")
    for typed, shown in (("24 Oct 03:12", "Sat 24 Oct, 03:12:00"), ("26 Oct 03:12", "Mon 26 Oct, 03:12:00")):
        controls.moment.setText(typed)
        qtbot.keyClick(controls.moment, Qt.Key.Key_Return)
        qtbot.waitUntil(lambda shown=shown: controls.clock.text() == shown)

    run_command(followed.app, "time.go-on")
    qtbot.waitUntil(lambda: len(followed.rehearsals) == 1)
    lab = Session.open(followed.rehearsals[0])
    lab.close()
    assert lab.opening().record.calendar.date_and_time(lab.opening().time_ns) == "Mon 26 Oct, 03:12"
