"""The values of a migration's forecast with their ranges, and how its result compares with them."""

from collections.abc import Callable
from dataclasses import dataclass

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.tasks import Task, TaskKind, TaskState
from hvgui.cluster.results.time_range import blackout_text
from hvgui.cluster.rules.blackout import harm_of_moves
from hvgui.cluster.values.units import format_bytes, format_seconds, in_seconds
from hvgui.gui.style.translate import tr
from hvgui.lab.messages.frames import Forecast, Span

_NOT_KNOWN = "–"
_TOLERATED_SHARE = 0.005
_WHAT_IS_COPIED = {TaskKind.LIVE_MIGRATION: "Data sent", TaskKind.QUICK_MIGRATION: "Saved state"}


def span_text(span: Span | None, figure: Callable[[float], str]) -> str:
    """Format a range as `37 s – 41 s`, as one value if both ends look the same, or as a dash if there is none."""
    if span is None:
        return _NOT_KNOWN
    low = figure(span.low)
    high = figure(span.high)
    if low == high:
        return low
    return f"{low} – {high}"


def whole_number(value: float) -> str:
    """Format a count."""
    return f"{value:,.0f}"


def centered_on(forecast: Forecast | None, task: Task) -> Forecast:
    """Return the forecast with the values of the run that the graphs show, so that the text agrees with them.

    The ranges and losses of the other runs stay.
    """
    known = forecast or Forecast("", "")
    result = task.result
    if task.state is not TaskState.SUCCEEDED or result is None:
        return Forecast("failed", task.message, tasks=(task,))

    def around(span: Span | None, value: float) -> Span:
        if span is None:
            return Span(value, value, value)
        return Span(value, min(span.low, value), max(span.high, value))

    return replace(
        known,
        result="succeeded",
        duration_seconds=around(known.duration_seconds, whole_seconds(task)),
        passes=around(known.passes, result.passes),
        blackout_seconds=around(known.blackout_seconds, result.blackout_seconds),
        sent_bytes=around(known.sent_bytes, result.sent_bytes),
        converges=result.converged,
        streams_stalled=max(known.streams_stalled, result.streams_stalled),
        stall_seconds=max(known.stall_seconds, result.stall_seconds),
        connections_lost=max(known.connections_lost, result.connections_lost),
        tasks=(task,),
    )


def judged_on(cluster: Cluster, forecast: Forecast | None, task: Task) -> Forecast:
    """Return `centered_on` with the harm of that run, or of another one if that is worse."""
    centered = centered_on(forecast, task)
    harm = harm_of_moves(cluster, (task,))
    return replace(centered, harm=harm.with_vms(centered.harm.vms + harm.vms))


def whole_seconds(task: Task) -> float:
    """Return the time from the request to the end, including the queue."""
    return in_seconds((task.ended_ns or task.asked_ns) - task.asked_ns)


def middle_of(span: Span | None) -> float:
    """Return the expected value, or 0 if there is none."""
    if span is None:
        return 0.0
    return span.middle


@dataclass(frozen=True)
class ForecastComparison:
    """One value of a migration. `happened` is empty until it has succeeded; `inside` is None unless both are known."""

    name: str
    forecast: str
    happened: str = ""
    inside: bool | None = None

    @property
    def text(self) -> str:
        """The value in one line."""
        if not self.happened:
            return f"{self.name}: {self.forecast}"
        if self.inside is None:
            return f"{self.name}: {self.happened}"
        template = "{name}: {happened} (forecast: {forecast})"
        if not self.inside:
            template = "{name}: {happened} (≠ forecast: {forecast})"
        return tr(template, name=self.name, happened=self.happened, forecast=self.forecast)


def compare(
    forecast: Forecast | None,
    task: Task | None,
    kind: TaskKind,
    *,
    has_video: bool,
    knows_clients: bool = True,
    is_counted: bool = True,
) -> tuple[ForecastComparison, ...]:
    """Return each value of the forecast, beside the result if there is one."""
    expected = forecast or Forecast("", "")
    # A result is a forecast without ranges, so that both can be read alike.
    actual = Forecast("", "")
    if task is not None:
        actual = centered_on(None, task)
    if actual.result == "succeeded":
        # The lab's result is set beside the lab's own runs, and not beside what the real cluster may do.
        expected = replace(expected, time_range=None, harm=actual.harm)
    duration, blackout = _times(expected, actual)
    lines = [duration]
    if kind is TaskKind.LIVE_MIGRATION:
        lines.append(_amount("Passes", expected.passes, actual.passes, whole_number, tolerance=0.5))
    lines.append(blackout)
    if kind in _WHAT_IS_COPIED:
        lines.append(
            _amount(_WHAT_IS_COPIED[kind], expected.sent_bytes, actual.sent_bytes, format_bytes, tolerance=65_536)
        )
    if has_video:
        is_same = expected.streams_stalled == actual.streams_stalled
        lines.append(_loss("Video stall", _stall_text(expected), _stall_text(actual), is_same=is_same))
    if knows_clients:
        is_same = expected.connections_lost == actual.connections_lost
        texts = (_lost_text(outcome, is_counted=is_counted) for outcome in (expected, actual))
        lines.append(_loss("Connections", *texts, is_same=is_same))
    return tuple(lines)


def _times(expected: Forecast, actual: Forecast) -> tuple[ForecastComparison, ForecastComparison]:
    """Return the duration and the blackout. A guessed speed gives them a wider range than the runs have."""
    time_range = expected.time_range
    if time_range is not None:
        blackout = blackout_text(middle_of(expected.blackout_seconds), time_range, is_real=True)
        return ForecastComparison(tr("Duration"), time_range.text), ForecastComparison(tr("Blackout"), blackout)
    return (
        _amount("Duration", expected.duration_seconds, actual.duration_seconds, format_seconds, tolerance=0.05),
        _amount("Blackout", expected.blackout_seconds, actual.blackout_seconds, format_seconds, tolerance=0.005),
    )


def _amount(
    name: str, expected: Span | None, actual: Span | None, figure: Callable[[float], str], *, tolerance: float
) -> ForecastComparison:
    """Compare a value with its range, allowing 0.5 % of the midpoint or `tolerance`, whichever is more."""
    forecast = span_text(expected, figure)
    if actual is None:
        return ForecastComparison(tr(name), forecast)
    if expected is None:
        return ForecastComparison(tr(name), forecast, figure(actual.middle))
    room = max(tolerance, _TOLERATED_SHARE * expected.middle)
    is_inside = expected.low - room <= actual.middle <= expected.high + room
    return ForecastComparison(tr(name), forecast, figure(actual.middle), is_inside)


def _loss(name: str, expected: str, actual: str, *, is_same: bool) -> ForecastComparison:
    if expected and actual:
        return ForecastComparison(tr(name), expected, actual, is_same)
    return ForecastComparison(tr(name), expected or _NOT_KNOWN, actual)


def _stall_text(outcome: Forecast) -> str:
    if outcome.result != "succeeded":
        return ""
    if not outcome.streams_stalled:
        return tr("unknown" if outcome.harm.may_hide_losses else "none")
    return format_seconds(outcome.stall_seconds)


def _lost_text(outcome: Forecast, *, is_counted: bool) -> str:
    if outcome.result != "succeeded":
        return ""
    if outcome.harm.may_hide_losses:
        return tr("unknown")
    if not outcome.connections_lost:
        return tr("none lost")
    if not is_counted:
        return tr("all lost")
    return tr("{count} lost", count=f"{outcome.connections_lost:,}")
