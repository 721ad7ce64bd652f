"""The side-by-side comparison: the client's buffer as derived from a result, and the text on each side."""

import dataclasses
from collections.abc import Iterator

import msgspec
import pytest
from PySide6.QtCore import QEvent
from PySide6.QtWidgets import QApplication, QLabel, QWidget
from pytestqt.qtbot import QtBot

from hvgui.cluster.records.changes import Changes
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.tasks import Guess, MigrationResult, Phase, TaskKind, TaskState
from hvgui.cluster.results.metrics import StreamProgress
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.time_range import TimeRange
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import GIB, NANOSECONDS
from hvgui.gui.cards.picture import DropOffer
from hvgui.gui.features.migration.comparison import MigrationComparison, compared
from hvgui.gui.features.migration.comparison_side import (
    ComparisonSide,
    ShownMigration,
    forecast_stream,
    migration_values_text,
    recorded_stream,
)
from hvgui.gui.features.migration.migrate.figures import compare
from hvgui.gui.features.migration.migrate.sentences import brief_before
from hvgui.gui.features.overview.drops import DropPlan, judged_offer
from hvgui.gui.graphs.plotting.plot import value_at
from hvgui.gui.measurements.history import history_of
from hvgui.gui.measurements.migration_series import series_of_ended
from hvgui.gui.measurements.recordings import StreamTrack
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.shell.compare_window import show_migrations
from hvgui.lab.messages.frames import Frame, Pace, Span
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import QuickMigrate
from tests.harness.window.migrate_dialog import bare_context
from tests.harness.window.scripted_session import (
    Script,
    ScriptedSession,
    forecast_of,
    live_task,
    play,
    streaming_record,
)

QUICK = msgspec.structs.replace(
    live_task(),
    kind=TaskKind.QUICK_MIGRATION,
    state=TaskState.SUCCEEDED,
    phase=Phase.ENDED,
    ended_ns=40 * NANOSECONDS,
    result=MigrationResult(40.0, 0, 40.0, 2 * GIB, True, streams_stalled=1, stall_seconds=38.0, connections_lost=4),
)


def test_a_short_blackout_only_dents_the_buffer() -> None:
    course = series_of_ended(Script(live_task(), blackout_seconds=0.5).ended_task())
    buffer, stalls = forecast_stream(course, 2.0)
    assert stalls == ()
    assert buffer[1].min() == pytest.approx(1.5)
    assert buffer[1][-1] == 2.0


def test_long_blackout_empties_the_buffer_and_stalls_the_player() -> None:
    buffer, (stall,) = forecast_stream(series_of_ended(QUICK), 2.0)
    assert (stall.start_seconds, stall.end_seconds) == (2.0, 40.0)
    assert value_at(buffer, 1.0) == pytest.approx(1.0)
    assert value_at(buffer, 20.0) == 0.0


def test_observed_times_are_relative_to_the_migration_start() -> None:
    track = StreamTrack(64)
    for second in range(90, 150):
        stalled = 104 <= second < 110
        length = float(min(max(0, second - 104), 6))
        track.add(StreamProgress(VmId(0), second * NANOSECONDS, 0.0 if stalled else 2.0, stalled, 1, length))
    task = msgspec.structs.replace(QUICK, started_ns=100 * NANOSECONDS, ended_ns=140 * NANOSECONDS)
    buffer, (stall,) = recorded_stream(track, series_of_ended(task), 30.0)
    assert buffer[0][0] == -1.0
    assert buffer[0][-1] == 30.0
    assert (stall.start_seconds, stall.end_seconds) == pytest.approx((4.0, 10.0))


def test_values_as_text() -> None:
    assert migration_values_text(ShownMigration(series_of_ended(QUICK))) == (
        "duration 40 s, blackout 40 s, 2 GB sent, the video stalls for 38 s, 4 connections lost"
    )
    ended = ShownMigration(series_of_ended(Script(live_task(), blackout_seconds=0.5).ended_task()))
    assert "the video keeps playing" in migration_values_text(ended)
    assert "video" not in migration_values_text(ended, has_video=False)


@pytest.fixture
def context(qtbot: QtBot) -> Iterator[tuple[ScriptedSession, Bridge, QWidget]]:
    session = ScriptedSession(streaming_record())
    bridge = Bridge(session)
    history_of(bridge)
    window = QWidget()
    window.show()
    yield session, bridge, window
    window.close()
    window.deleteLater()
    bridge.stop()
    bridge.deleteLater()
    QApplication.sendPostedEvents(None, QEvent.Type.DeferredDelete.value)


def opened(context: tuple[ScriptedSession, Bridge, QWidget]) -> MigrationComparison:
    _, bridge, window = context
    shown = show_migrations(bare_context(window, bridge), VmId(0))
    assert isinstance(shown.page, MigrationComparison)
    return shown.page


@pytest.mark.slow
def test_the_second_question_waits_for_the_first_answer(
    qtbot: QtBot, context: tuple[ScriptedSession, Bridge, QWidget]
) -> None:
    session, bridge, _ = context
    dialog = opened(context)
    qtbot.waitUntil(lambda: len(session.forecasts) == 1)
    request, future = session.forecasts.pop()
    assert isinstance(request, LiveMigrate)
    future.set_result(forecast_of(live_task()))
    bridge.tick()
    qtbot.waitUntil(lambda: len(session.forecasts) == 1)
    request, future = session.forecasts.pop()
    assert isinstance(request, QuickMigrate)
    future.set_result(forecast_of(live_task(), tasks=(QUICK,), blackout_seconds=Span(40, 40, 40), connections_lost=4))
    bridge.tick()
    live, quick = dialog.sides
    assert words_of(live) == "Clients won't notice; The video keeps playing, no connections lost."
    assert words_of(quick) == "Clients will lose their connections; The video stalls for 38 s, 4 connections lost."
    assert dialog.answer.brief.sentence == "Live migration has the shorter blackout"
    assert dialog.answer.brief.figures_text == "120 ms live migration, 40 s quick migration"
    first, second = live.memory.drawing, quick.memory.drawing
    assert first is not None
    assert second is not None
    assert first.end_seconds == second.end_seconds


def forecast_with_range(blackout_seconds, slower, *, is_assumed=False):
    task = Script(live_task(), blackout_seconds=blackout_seconds).ended_task()
    seconds = task.result.duration_seconds
    time_range = TimeRange(seconds, seconds / 2, seconds * slower, Guess.MIGRATION_SPEED, is_assumed=is_assumed)
    blackout = Span(blackout_seconds, blackout_seconds, blackout_seconds)
    return forecast_of(live_task(), tasks=(task,), blackout_seconds=blackout, time_range=time_range)


@pytest.mark.parametrize(("slower", "is_open"), [(2, False), (30, True)])
def test_overlapping_ranges_have_no_shorter_blackout(context, slower, is_open):
    forecasts = (forecast_with_range(1.0, slower), forecast_with_range(20.0, 2))
    migrations = [migration_of(context, forecast) for forecast in forecasts]
    assert (compared("VM00", migrations).sentence == "Either blackout may be the shorter one") is is_open


def migration_of(context, forecast):
    _, bridge, window = context
    side = ComparisonSide(bridge, VmId(0), TaskKind.LIVE_MIGRATION, window)
    side.forecast = forecast
    return side.selected_migration()


def side_with(context, forecast):
    page = opened(context)
    page.sides[0].forecast = forecast
    page.redraw()
    return page.sides[0]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("blackout_seconds", "slower", "is_assumed", "rating"),
    [
        (0.1, 2, False, Rating.GOOD),
        (1.2, 1.5, False, Rating.GOOD),
        (1.2, 2, False, Rating.WARNING),
        (3.0, 30, False, Rating.WARNING),
        (0.1, 2, True, Rating.UNKNOWN),
        (3.0, 2, True, Rating.UNKNOWN),
    ],
)
def test_migrate_compare_and_a_drag_judge_the_slow_end_alike(context, blackout_seconds, slower, is_assumed, rating):
    forecast = forecast_with_range(blackout_seconds, slower, is_assumed=is_assumed)
    kind = TaskKind.LIVE_MIGRATION
    side = side_with(context, forecast)
    assert brief_before(forecast, kind, "VM00", "HOST2", is_real=True).rating is rating
    offer = DropOffer(Rating.UNKNOWN, "Can host VM00")
    assert judged_offer(context[1].cluster, DropPlan((), (), offer), offer, forecast).tone is rating

    is_promised = rating is Rating.GOOD
    assert ("won't notice" in words_of(side)) == is_promised
    for text in (words_of(side), side.figures.text()):
        assert ("no connections lost" in text) == is_promised
        assert ("keeps playing" in text) == is_promised
    assert ("0" in [label.text() for label in side.figures.findChildren(QLabel)]) == is_promised
    lines = {line.name: line.forecast for line in compare(forecast, None, kind, has_video=True)}
    assert (lines["Connections"] == "none lost") == is_promised
    assert (lines["Video stall"] == "none") == is_promised


def test_range_of_the_forecast_is_as_wide_as_the_answer():
    forecast = forecast_with_range(10.0, 30)
    lines = {line.name: line.forecast for line in compare(forecast, None, TaskKind.QUICK_MIGRATION, has_video=False)}
    assert lines["Duration"] == forecast.time_range.text
    assert lines["Blackout"] == "5 s to 5 min"


@pytest.mark.slow
def test_blockers_are_shown_on_each_side(context: tuple[ScriptedSession, Bridge, QWidget]) -> None:
    session, bridge, _ = context
    nodes = [msgspec.structs.replace(node, state=NodeState.PAUSED) for node in bridge.cluster.nodes.values()][1:]
    play(bridge, session, [Frame(0, Pace(), Changes(tuple(nodes)))])
    dialog = opened(context)
    assert all("because it is paused" in words_of(side) for side in dialog.sides)
    assert all(side.busy_bar.isHidden() for side in dialog.sides)


@pytest.mark.slow
def test_deleted_vm_is_reported(context: tuple[ScriptedSession, Bridge, QWidget]) -> None:
    session, bridge, _ = context
    dialog = opened(context)
    play(bridge, session, [Frame(0, Pace(), Changes(removed_vms=(VmId(0),)))])
    dialog.ask()
    assert {words_of(side) for side in dialog.sides} == {"This VM is no longer in the cluster."}


@pytest.mark.slow
def test_two_real_migrations_are_shown_side_by_side(context: tuple[ScriptedSession, Bridge, QWidget]) -> None:
    session, bridge, _ = context
    dialog = opened(context)
    play(bridge, session, Script(live_task()).frames())
    play(bridge, session, [Frame(100 * NANOSECONDS, Pace(), ended_tasks=(msgspec.structs.replace(QUICK, id=1),))])
    live, quick = dialog.sides
    assert live.source.count() == quick.source.count() == 3
    live.source.setCurrentIndex(2)
    quick.source.setCurrentIndex(1)
    assert "3 passes" not in quick.figures.text()
    assert live.figures.text().startswith("duration 43 s, blackout 120 ms")
    assert quick.figures.text().startswith("duration 40 s, blackout 40 s")


@pytest.mark.slow
def test_both_sides_have_the_same_vertical_scale(qtbot, context):
    live, quick = opened(context).sides
    live.forecast = forecast_of(live_task())
    large = live.selected_migration()
    times, rest_bytes = large.series.rest
    small = dataclasses.replace(large, series=dataclasses.replace(large.series, rest=(times, rest_bytes / 10)))
    live.draw(large, (large, small))
    quick.draw(small, (large, small))
    qtbot.waitUntil(lambda: live.memory._scale.top >= rest_bytes.max())
    qtbot.waitUntil(lambda: quick.memory._scale == live.memory._scale)


@pytest.mark.slow
def test_forecast_for_a_real_cluster_promises_no_more_than_migrate(context):
    forecast = forecast_with_range(0.1, 2)
    side = side_with(context, forecast)
    real = dataclasses.replace(side.selected_migration(), is_rough=True)
    side.draw(real, (real,))
    in_migrate = brief_before(forecast, TaskKind.LIVE_MIGRATION, "VM00", "HOST2", is_real=True)
    assert words_of(side) == f"{in_migrate.sentence}."


@pytest.mark.slow
def test_unread_memory_gives_no_certain_blackout_even_without_a_range(context):
    known = side_with(context, forecast_of(live_task())).selected_migration()
    unread = dataclasses.replace(known, is_rough=True, is_assumed=True)
    assert "assumed" in unread.blackout_text
    answer = compared("VM00", (known, unread))
    assert (answer.rating, answer.figures) == (Rating.UNKNOWN, ())


@pytest.mark.slow
def test_real_migration_claims_nothing_that_was_not_measured(context, monkeypatch):
    session, bridge, _ = context
    side = opened(context).sides[1]
    logged = msgspec.structs.replace(QUICK, id=1, result=MigrationResult(40.0, 0, 40.0, 0, True))
    without_blackout = msgspec.structs.replace(QUICK, id=2, result=None)
    play(bridge, session, [Frame(100 * NANOSECONDS, Pace(), ended_tasks=(logged, without_blackout))])
    assert side.source.findData(without_blackout.id) == -1
    with monkeypatch.context() as patch:
        patch.setattr(bridge, "following", session)
        side.choose(logged.id)
    assert side.figures.text() == "duration 40 s, blackout 40 s"
    assert words_of(side) == "Measured on the cluster; hvgui can't see its clients."


def words_of(side) -> str:
    """Return all words of the band above a side's charts."""
    return side._banner.words.accessibleName()
