"""What the graphs of migrations share: their data, the areas of passes and blackouts, and the video buffer."""

from dataclasses import replace
from typing import TYPE_CHECKING

from hvgui.cluster.records.tasks import Task, TaskKind
from hvgui.cluster.releases.profiles import MigrationTimings
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import format_seconds
from hvgui.gui.graphs.axes import Quantity
from hvgui.gui.graphs.colors import ColorRole
from hvgui.gui.graphs.plotting.plot import ChartStyle, Drawing, LineStyle, ShadedBand
from hvgui.gui.measurements.history import history_of
from hvgui.gui.measurements.migration_series import MigrationSeries, series_of_ended, series_of_running
from hvgui.gui.measurements.recordings import StallSpan, StreamTrack
from hvgui.gui.style.translate import counted, tr

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge
    from hvgui.lab.messages.frames import Forecast


def series_of(bridge: Bridge, task: Task) -> MigrationSeries:
    """Return the data of a migration, which is exact once it has ended."""
    history = history_of(bridge)
    recording = history.migrations.of_task(task.id)
    if task.state.has_ended:
        marks = history.migrations.marks_of(task.id)
        return series_of_ended(task, recording, marks, bridge.cluster.profile.timings)
    return series_of_running(task, recording, history.now_seconds)


def forecast_series(forecast: Forecast | None, vm: VmId, timings: MigrationTimings) -> MigrationSeries | None:
    """Return the forecast data for a VM."""
    if forecast is None:
        return None
    tasks = [task for task in forecast.tasks if task.vm == vm and task.kind.is_migration]
    return series_of_ended(tasks[-1], timings=timings) if tasks else None


def blackout_bands(series: MigrationSeries) -> tuple[ShadedBand, ...]:
    """Return the area of the blackout with its duration."""
    if series.blackout is None:
        return ()
    label = tr("blackout {length}", length=format_seconds(series.blackout_seconds))
    return (ShadedBand(*series.blackout, ColorRole.BLACKOUT, label),)


def pause_bands(series: MigrationSeries) -> tuple[ShadedBand, ...]:
    """Return the area of the blackout. For a live migration, it has the color of the last bar of the passes."""
    if series.kind is not TaskKind.LIVE_MIGRATION:
        return blackout_bands(series)
    return tuple(replace(band, role=ColorRole.PAUSE) for band in blackout_bands(series))


def stream_style() -> ChartStyle:
    """Return the style of the chart for one player."""
    buffered = LineStyle(tr("Buffered"), ColorRole.THIRD, filled=True)
    return ChartStyle(tr("Client's video buffer"), Quantity.SECONDS, (buffered,), min_top=2.0)


def draw_stream(track: StreamTrack, start_seconds: float, end_seconds: float, bands: tuple[ShadedBand, ...]) -> Drawing:
    """Return the drawing of a stream between two moments, with these bands and its stalls."""
    bands += stall_bands(track.stalls())
    return Drawing((track.line(),), start_seconds, end_seconds, bands, stream_text(track))


def stall_bands(stalls: tuple[StallSpan, ...]) -> tuple[ShadedBand, ...]:
    """Return a highlighted area for each stall with its duration."""
    return tuple(
        ShadedBand(
            stall.start_seconds,
            stall.end_seconds,
            ColorRole.STALL,
            tr("stalled {length}", length=format_seconds(stall.end_seconds - stall.start_seconds)),
        )
        for stall in stalls
    )


def stream_text(track: StreamTrack) -> str:
    """Describe a stream: `buffer 1.8 s, 1 stall, 4.2 s in total`."""
    buffer = track.line()[1]
    left = format_seconds(float(buffer[-1])) if len(buffer) else tr("unknown")
    count, length = track.totals()
    if not count:
        return tr("buffer {left}, no stalls", left=left)
    stalls = counted(count, "{count} stall", "{count} stalls")
    return tr("buffer {left}, {stalls}, {length} in total", left=left, stalls=stalls, length=format_seconds(length))
