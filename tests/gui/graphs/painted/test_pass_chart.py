"""The data of each pass, sent and remaining, with the blackout at the end."""

from dataclasses import replace

from pytestqt.qtbot import QtBot

from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.values.units import GIB, MIB
from hvgui.gui.graphs.painted.pass_chart import PassBar, PassChart, bars_of, forced_stop_text, with_forecast
from hvgui.gui.measurements.migration_series import MigrationSeries, PassSpan

FIRST = PassSpan(1, 3.0, 20.0, 0.5 * GIB, 100.0 * MIB, 2.0 * GIB, 30.0 * MIB)
LAST = PassSpan(2, 20.0, 21.0, 50.0 * MIB, 6.0 * MIB, 100.0 * MIB, 20.0 * MIB)


def _series(*passes: PassSpan, blackout: tuple[float, float] | None = None) -> MigrationSeries:
    has_ended = blackout is not None
    return MigrationSeries(TaskKind.LIVE_MIGRATION, 0.0, 22.0, has_ended, passes=passes, blackout=blackout)


def test_running_pass_is_filled_to_its_progress() -> None:
    running = PassSpan(2, 20.0, 20.5, 12.5 * MIB, None, 100.0 * MIB, done=0.25)
    first, second = bars_of(_series(FIRST, running))
    assert (first.to_send_bytes, first.sent) == (2.0 * GIB, 1.0)
    assert (second.to_send_bytes, second.sent) == (100.0 * MIB, 0.25)


def test_the_pause_sends_what_the_last_pass_left() -> None:
    *_, pause = bars_of(_series(FIRST, LAST, blackout=(21.0, 21.2)))
    assert pause.is_pause
    assert (pause.to_send_bytes, pause.threshold_bytes) == (6.0 * MIB, 20.0 * MIB)


def test_limit_of_passes_is_named_only_above_the_threshold() -> None:
    *passes, pause = bars_of(_series(FIRST, LAST, blackout=(21.0, 21.2)))
    assert not forced_stop_text((*passes, pause), 2)
    forced = (*passes, replace(pause, to_send_bytes=2 * pause.threshold_bytes))
    assert [forced_stop_text(forced, most) for most in (2, 5)] == ["Limit: 2 passes", "The passes stop shrinking"]


def test_forecast_passes_follow_sent_passes(qtbot: QtBot) -> None:
    forecast = bars_of(_series(FIRST, LAST, blackout=(21.0, 21.2)), is_forecast=True)
    ahead = with_forecast((PassBar("Pass 1", 2.0 * GIB, 5.0, 0.3),), forecast)
    assert [(bar.title, bar.sent) for bar in ahead] == [("Pass 1", 0.3), ("Pass 2", 0.0), ("Blackout", 0.0)]
    chart = PassChart()
    qtbot.addWidget(chart)
    chart.show_passes(ahead)
    assert "Pass 2: 100 MB, 1.0 s" in chart.accessibleDescription()
    chart.resize(480, 250)
    picture = chart.grab().toImage()
    assert len({picture.pixelColor(x, y).name() for x in range(0, 480, 3) for y in range(0, 250, 3)}) > 6


def test_nothing_left_to_send_has_no_bar_of_one_byte() -> None:
    *_, last = bars_of(_series(FIRST, replace(LAST, rest_bytes=0.0), blackout=(21.0, 21.2)))
    assert last.to_send_bytes == 0
    assert "1 B" not in last.text
