"""A migration on a followed cluster in words, bars and lines: what was measured, beside the forecast from before it."""

from collections.abc import Iterator

import numpy as np

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.tasks import Phase, TaskKind, TaskState
from hvgui.cluster.results.brief import Brief, Figure, Remark, extended
from hvgui.cluster.results.rating import NEUTRAL, Rating
from hvgui.cluster.results.time_range import is_long_blackout
from hvgui.cluster.values.units import format_bytes, format_percent, format_seconds, in_seconds
from hvgui.exchange.recording.events import FixedForecast, JobOutcome
from hvgui.gui.features.migration.migrate.sentences import blackout_figure
from hvgui.gui.graphs.colors import ColorRole
from hvgui.gui.graphs.painted.pass_chart import PassBar
from hvgui.gui.graphs.plotting.plot import ShadedBand
from hvgui.gui.jobs.answers.figures import time_left, whole_time
from hvgui.gui.jobs.phase import phase_of_task
from hvgui.gui.measurements.ring_buffers import EMPTY_LINE, Line
from hvgui.gui.model.followed_job_texts import compared_with_forecast
from hvgui.gui.model.labels.vms import node_name
from hvgui.gui.model.migration import step_titles
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.step_list import ListedStep, StepState
from hvgui.lab.messages.measured_work import MeasuredJob
from hvgui.real_cluster.following.migration_progress import expected_seconds, memory_left, switch_seconds

_SET_UP, _COPY_MEMORY, _COPY_CHANGES, _SWITCH_OVER, _CONFIRM = range(5)
_COUNTERS_DUE_SECONDS = 8.0
"""A migration that has shown no counters so long after its forecast setup won't show any."""
_SHARED_FROM = 1.3
"""With so many migrations at once on average, sharing the link has made a difference."""
_JUMP_SECONDS = 0.001

Points = list[tuple[float, float]]


class MeasuredMigration:
    """Describes one migration at one moment. Times are seconds on the window's clock."""

    def __init__(self, job: MeasuredJob, cluster: Cluster, now_seconds: float) -> None:
        self.job = job
        self.task = job.task
        self.outcome = job.outcome
        self.forecast = job.outcome.forecast
        self.has_moved = self.outcome.state is TaskState.SUCCEEDED
        self.is_over = self.task.state.has_ended or self.outcome.state is not None
        self.start_seconds = in_seconds(self.task.asked_ns)
        self.seconds = max(0.0, now_seconds - self.start_seconds)
        """How long the migration took, or has taken so far."""
        self.is_source_silent = not self.is_over and self._has_silent_source(cluster)
        self.expected_seconds: float | None = None
        if self.is_over:
            self.seconds = self.outcome.seconds
        elif not self.is_source_silent:
            self.expected_seconds = expected_seconds(self.outcome)
        self._left = memory_left(self.outcome.points)
        self._names = {
            "vm": self.outcome.vm_name or tr("The VM"),
            "source": node_name(cluster, self.task.source),
            "target": self.outcome.target or tr("another node"),
        }

    def _has_silent_source(self, cluster: Cluster) -> bool:
        source = cluster.nodes.get(self.task.source)
        return source is not None and source.unanswered_since_ns is not None

    @property
    def has_passes(self) -> bool:
        """Whether the migration's passes were measured, or may still be."""
        due_seconds = _COUNTERS_DUE_SECONDS
        if self.forecast is not None:
            due_seconds += self.forecast.setup_seconds
        has_counters = any(point.counters is not None for point in self.outcome.points)
        may_come = not self.is_over and (has_counters or self.outcome.seconds < due_seconds)
        return self.task.kind is TaskKind.LIVE_MIGRATION and (bool(self._left) or may_come)

    @property
    def longest_seconds(self) -> float:
        """The longest of the migration's time so far, its forecast, and what the readings let one expect."""
        seconds = max(self.seconds, self.expected_seconds or 0.0)
        if self.forecast is None:
            return seconds
        return max(seconds, self.forecast.seconds)

    # Words

    @property
    def subject(self) -> str:
        """Where the VM goes."""
        if self.has_moved:
            return tr("{vm} has moved from {source} to {target}", **self._names)
        if self.is_over:
            return tr("{vm} was to move from {source} to {target}", **self._names)
        return tr("{vm} is moving from {source} to {target}", **self._names)

    @property
    def memory_text(self) -> str:
        """How much has to be copied."""
        if not self.outcome.memory_bytes:
            return ""
        return tr("{size} of memory at the start", size=format_bytes(self.outcome.memory_bytes))

    def brief(self) -> Brief:
        """Return one sentence, with what wasn't measured or forecast below it."""
        notes = [Remark.note(note) for note in self._notes()]
        return extended(self._headline(), notes)

    def _headline(self) -> Brief:
        if self.is_source_silent:
            return Brief(tr("{source} doesn't answer, so it isn't known how far the migration has got.", **self._names))
        if not self.is_over:
            return self._progress()
        if self.has_moved:
            return self._result()
        if self.task.state is TaskState.CANCELLED:
            stayed = tr("{vm} stayed on {source}.", **self._names)
            return Brief(f"{self.task.message} {stayed}", NEUTRAL)
        return Brief(self.task.message, phase_of_task(self.task).rating)

    def _result(self) -> Brief:
        blackout_seconds = self.outcome.blackout_seconds
        is_long = blackout_seconds is not None and is_long_blackout(blackout_seconds)
        figures = [whole_time(self.seconds)]
        if blackout_seconds is not None:
            figures.append(blackout_figure(format_seconds(blackout_seconds), is_noticed=is_long))
        template = "{vm} moved, with a long blackout" if is_long else "{vm} moved to {target}"
        compared = compared_with_forecast(self.seconds, self.forecast, is_over=True)
        rating = Rating.WARNING if is_long else Rating.GOOD
        return Brief(tr(template, **self._names), rating, outcome=compared, figures=tuple(figures))

    def _progress(self) -> Brief:
        whole_seconds = self.expected_seconds
        figures = []
        outcome = ""
        if whole_seconds is not None:
            figures.append(time_left(whole_seconds - self.seconds))
            outcome = tr("The time is that of the forecast.")
            if self.outcome.setup_seconds is not None:
                outcome = compared_with_forecast(whole_seconds, self.forecast, is_over=False)
        elif self.forecast is not None:
            outcome = tr("It takes longer than the forecast.")
        has_better_figures = whole_seconds is not None and (self.has_passes or self.outcome.setup_seconds is not None)
        if self.job.done_share is not None and not has_better_figures:
            figures.append(Figure(format_percent(self.job.done_share), tr("reported by Hyper-V")))
        headline = tr("{vm} is moving to {target}", **self._names)
        return Brief(headline, Rating.IN_PROGRESS, outcome=outcome, figures=tuple(figures))

    def _notes(self) -> Iterator[str]:
        if self.task.kind is not TaskKind.LIVE_MIGRATION:
            yield tr("Only live migrations are forecast and have passes.")
            return
        if self.forecast is None and not self.job.is_forecasting:
            yield tr("It has no forecast, because no poll shortly before its start allowed one.")
        if not self.has_passes:
            yield tr("Its passes weren't measured, because no poll had their counters.")
        if self.outcome.at_once >= _SHARED_FROM and self.is_over:
            yield tr("It shared the link with other migrations.")
        elif self.outcome.at_once >= _SHARED_FROM:
            yield tr("It shares the link with other migrations.")

    # Steps

    def steps(self) -> tuple[ListedStep, ...]:
        """Return the steps of a live migration, each with its forecast and its measured time."""
        if self.task.kind is not TaskKind.LIVE_MIGRATION:
            return ()
        current = self._current_step()
        titles = (*step_titles(self.task.kind)[:_CONFIRM], tr("Confirm"))
        rows = zip(titles, self._explanations(), self._measured_seconds(current), self._forecast_seconds(), strict=True)
        done_share = 0.0
        if not self.has_passes:
            done_share = self.job.done_share or 0.0
        return tuple(
            ListedStep(
                title, tr(explanation, **self._names), measured, self._state_of(place, current), done_share, forecast
            )
            for place, (title, explanation, measured, forecast) in enumerate(rows)
        )

    def _explanations(self) -> Iterator[str]:
        yield "Reserves its memory on {target}"
        yield "All of it, while {vm} keeps running"
        yield "Until little is left"
        if self.outcome.blackout_seconds is not None:
            yield "The blackout, from the event log"
        elif self.has_moved and self.task.state.has_ended:
            yield "The event log lacks the blackout"
        else:
            yield "From the event log, afterward"
        if self.task.state in (TaskState.CANCELLED, TaskState.FAILED):
            yield "Not reached"
        else:
            yield "{vm} runs on {target}"

    def _current_step(self) -> int:
        if self.has_moved:
            return _CONFIRM + 1
        counters = next((point.counters for point in reversed(self.outcome.points) if point.counters), None)
        if counters is not None and counters.is_blackout:
            return _SWITCH_OVER
        if counters is not None:
            return min(counters.pass_number, _COPY_CHANGES)
        if self.task.phase is Phase.COPYING:
            return _COPY_MEMORY
        return _SET_UP

    def _state_of(self, place: int, current: int) -> StepState:
        if place < current:
            return StepState.DONE
        if place > current or self.is_source_silent or self.task.state is TaskState.UNKNOWN:
            return StepState.PENDING
        if self.is_over:
            return StepState.CANCELED if self.task.state is TaskState.CANCELLED else StepState.STOPPED
        return StepState.CURRENT

    def _forecast_seconds(self) -> tuple[float | None, ...]:
        forecast = self.forecast
        if forecast is None or not forecast.passes:
            return (None,) * (_CONFIRM + 1)
        first_pass, *later_passes = forecast.passes
        changes_seconds = sum(copied.seconds for copied in later_passes)
        changes_seconds += max(0.0, switch_seconds(forecast) - (forecast.blackout_seconds or 0.0))
        return forecast.setup_seconds, first_pass.seconds, changes_seconds, forecast.blackout_seconds, None

    def _measured_seconds(self, current: int) -> list[float | None]:
        """A step in progress has its time so far. Copying changes is whatever the other steps leave of the whole."""
        times = [self.outcome.setup_seconds, None, None, self.outcome.blackout_seconds, None]
        if self.outcome.setup_seconds is not None:
            times[_COPY_MEMORY] = self.outcome.passes[0].seconds or None
        is_known_to_run = not self.is_over and not self.is_source_silent
        if self.has_moved and times[_COPY_MEMORY] is not None:
            times[_COPY_CHANGES] = self._seconds_beside(times)
        elif is_known_to_run and current < _SWITCH_OVER and None not in times[:current]:
            times[current] = self._seconds_beside(times[:current])
        return times

    def _seconds_beside(self, times: list[float | None]) -> float:
        return max(0.0, self.seconds - sum(seconds or 0.0 for seconds in times))

    # Charts

    def bars(self) -> tuple[PassBar, ...]:
        """Return the passes that were seen or forecast, and the blackout."""
        forecast_bytes = {}
        if self.forecast is not None:
            forecast_bytes = {copied.number: copied.memory_bytes for copied in self.forecast.passes}
        numbers = forecast_bytes.keys() | {copied.number for copied in self.outcome.passes}
        bars = [self._pass_bar(number, forecast_bytes.get(number, 0)) for number in sorted(numbers)]
        blackout = self._blackout_bar()
        if blackout.to_send_bytes or blackout.forecast_bytes:
            bars.append(blackout)
        return tuple(bars)

    def _pass_bar(self, number: int, forecast_bytes: int) -> PassBar:
        seen = {copied.number: copied for copied in self.outcome.passes}
        newest = max(seen, default=0)
        size_bytes = 0
        sent_share = 1.0
        note = ""
        if number in seen:
            size_bytes = seen[number].memory_bytes
            if number == newest and self._current_step() < _SWITCH_OVER:
                _, left_bytes = self._left[-1]
                sent_share = max(0.01, 1.0 - left_bytes / max(1, size_bytes))
            elif seen[number].seconds:
                note = format_seconds(seen[number].seconds)
        elif number < newest or self.has_moved:
            note = tr("Not seen")
        title = tr("Pass {number}", number=number)
        return PassBar(title, size_bytes, 0.0, sent_share, number=number, forecast_bytes=forecast_bytes, note=note)

    def _blackout_bar(self) -> PassBar:
        size_bytes = 0
        for point in self.outcome.points:
            if point.counters is not None and point.counters.is_blackout:
                size_bytes = point.counters.pass_memory_bytes
        forecast_bytes = 0
        if self.forecast is not None:
            forecast_bytes = self.forecast.paused_bytes
        note = ""
        if self.outcome.blackout_seconds is not None:
            note = format_seconds(self.outcome.blackout_seconds)
        return PassBar(tr("Blackout"), size_bytes, 0.0, 1.0, is_pause=True, forecast_bytes=forecast_bytes, note=note)

    def shaded_blackout(self) -> tuple[ShadedBand, ...]:
        """Return the area of the blackout, once the event log has told it."""
        blackout_seconds = self.outcome.blackout_seconds
        if blackout_seconds is None or not self.has_moved:
            return ()
        end_seconds = self.start_seconds + self.seconds
        label = tr("blackout {length}", length=format_seconds(blackout_seconds))
        return (ShadedBand(end_seconds - blackout_seconds, end_seconds, ColorRole.PAUSE, label),)

    def memory_lines(self) -> tuple[Line, Line]:
        """Return what the pass of each moment still has to copy: as measured, and as forecast."""
        outcome = self.outcome
        measured: Points = [*self._left]
        if outcome.setup_seconds is not None:
            whole_bytes = outcome.passes[0].memory_bytes
            measured += [(0.0, whole_bytes), (outcome.setup_seconds, whole_bytes), *_pass_ends(outcome)]
        if self.has_moved and measured:
            measured.append((self.seconds, 0.0))
        elif self.is_over and measured:
            last_seconds = max(self.seconds, *(at for at, _ in measured))
            measured.append((last_seconds + _JUMP_SECONDS, np.nan))  # The line ends.
        return self._line(sorted(measured)), self._line(_forecast_memory(self.forecast))

    def network_lines(self, history: Line) -> tuple[Line, Line]:
        """Return what the source sends: as measured, within the `history` of its graph, and as forecast."""
        readings = self.outcome.points
        own_times = np.array([self.start_seconds + point.elapsed_ms / 1000 for point in readings])
        # A rate that wasn't read becomes NaN, which is a gap in the line.
        own_rates = np.array([point.node_sent_bytes_per_second for point in readings], dtype=np.float64)
        times, rates = history
        before = times < self.start_seconds
        after = times > self.start_seconds + self.seconds
        # The graph's history is finer, but only while it lasts.
        if (~before & ~after).sum() < len(readings) - 1:
            times = np.r_[times[before], own_times, times[after]]
            rates = np.r_[rates[before], own_rates, rates[after]]
        return (times, rates), self._line(_forecast_network(self.forecast))

    def _line(self, points: Points) -> Line:
        if not points:
            return EMPTY_LINE
        times, values = np.array(points, dtype=np.float64).T
        return times + self.start_seconds, values


def _forecast_memory(forecast: FixedForecast | None) -> Points:
    if forecast is None or not forecast.passes:
        return []
    points: Points = [(0.0, forecast.passes[0].memory_bytes), (forecast.seconds, 0.0)]
    at_seconds = forecast.setup_seconds
    for copied in forecast.passes:
        points.append((at_seconds + _JUMP_SECONDS, copied.memory_bytes))
        at_seconds += copied.seconds
        points.append((at_seconds, 0.0))
    return sorted(points)


def _forecast_network(forecast: FixedForecast | None) -> Points:
    if forecast is None or not forecast.node_sent:
        return []
    points = [(at_ms / 1000, float(rate)) for at_ms, rate in forecast.node_sent]
    _, usual_rate = points[0]
    _, last_rate = points[-1]
    return [*points, (forecast.seconds, last_rate), (forecast.seconds + _JUMP_SECONDS, usual_rate)]


def _pass_ends(outcome: JobOutcome) -> Iterator[tuple[float, float]]:
    """Yield the corners of the line between the readings: a pass has nothing left, and the next one everything."""
    at = outcome.setup_seconds or 0.0
    for copied, following in zip(outcome.passes, [*outcome.passes[1:], None], strict=True):
        if not copied.seconds:
            return
        at += copied.seconds
        yield at - _JUMP_SECONDS, 0.0
        if following is not None and following.number == copied.number + 1:
            yield at, following.memory_bytes
