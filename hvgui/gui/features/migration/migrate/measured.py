"""A migration on a followed cluster in words, bars and lines: what was measured, beside the forecast from before it."""

from __future__ import annotations

from collections.abc import Iterator

import numpy as np

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.tasks import Phase, TaskKind, TaskState
from hvgui.cluster.results.brief import Brief, Remark, brief_of
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.blackout import is_long_blackout
from hvgui.cluster.values.units import format_bytes, format_percent, format_seconds, in_seconds
from hvgui.exchange.following.happenings import FixedForecast, JobOutcome
from hvgui.gui.graphs.pass_chart import PassBar
from hvgui.gui.graphs.plot import EMPTY_LINE, Line
from hvgui.gui.model.labels.jobs import format_time_left
from hvgui.gui.model.labels.vms import node_name
from hvgui.gui.model.migration import step_titles
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.step_list import ListedStep, StepState
from hvgui.lab.following.copy_course import expected_seconds, memory_left, switch_seconds
from hvgui.lab.messages.measured_work import MeasuredJob

_SET_UP, _COPY_MEMORY, _COPY_CHANGES, _SWITCH_OVER, _CONFIRM = range(5)
_COUNTERS_DUE_SECONDS = 8.0
"""A migration that has shown no counters so long after its forecast setup won't show any."""
_AS_FORECAST_SHARE = 0.02
_SHARED_FROM = 1.3
"""With so many migrations at once on average, sharing the link has made a difference."""
_JUMP_SECONDS = 0.001


class MeasuredMigration:
    """Describes one migration at one moment. Times are seconds on the window's clock."""

    def __init__(self, job: MeasuredJob, cluster: Cluster, now_seconds: float) -> None:
        self.job, self.task, self.outcome, self.forecast = job, job.task, job.outcome, job.outcome.forecast
        self.has_moved = self.outcome.state is TaskState.SUCCEEDED
        self.is_over = self.task.state.has_ended or self.outcome.state is not None
        self.start_seconds = in_seconds(self.task.asked_ns)
        self.seconds = self.outcome.seconds if self.is_over else max(0.0, now_seconds - self.start_seconds)
        """How long it took, or has taken so far."""
        self.is_unheard = not self.is_over and self._is_silent(cluster)
        self.expected_seconds = None if self.is_over or self.is_unheard else expected_seconds(self.outcome)
        self._left = memory_left(self.outcome.points)
        self._names = {
            "vm": self.outcome.vm_name or tr("The VM"),
            "source": node_name(cluster, self.task.source),
            "target": self.outcome.target or tr("another node"),
        }

    def _is_silent(self, cluster: Cluster) -> bool:
        source = cluster.nodes.get(self.task.source)
        return source is not None and source.unanswered_since_ns is not None

    @property
    def has_passes(self) -> bool:
        """Whether its passes were measured, or may still be."""
        due_seconds = _COUNTERS_DUE_SECONDS + (0.0 if self.forecast is None else self.forecast.setup_seconds)
        has_counters = any(point.counters is not None for point in self.outcome.points)
        may_come = not self.is_over and (has_counters or self.outcome.seconds < due_seconds)
        return self.task.kind is TaskKind.LIVE_MIGRATION and (bool(self._left) or may_come)

    # Words

    @property
    def subject(self) -> str:
        """Where the VM goes."""
        words = (
            "{vm} was to move from {source} to {target}" if self.is_over else "{vm} is moving from {source} to {target}"
        )
        return tr("{vm} has moved from {source} to {target}" if self.has_moved else words, **self._names)

    @property
    def memory_text(self) -> str:
        """How much has to be copied."""
        size = self.outcome.memory_bytes
        return tr("{size} of memory at the start", size=format_bytes(size)) if size else ""

    def brief(self) -> Brief:
        """Return one sentence, with what wasn't measured or forecast below it."""
        remarks = [Remark(Rating.IN_PROGRESS, note) for note in self._notes()]
        if self.is_unheard:
            words = tr("{source} doesn't answer, so it isn't known how far the migration has got.", **self._names)
            return brief_of(words, Rating.UNKNOWN, remarks)
        if not self.is_over:
            return brief_of(self._progress_text(), Rating.IN_PROGRESS, remarks)
        if not self.has_moved:
            ratings = {TaskState.FAILED: Rating.BAD, TaskState.CANCELLED: Rating.WARNING}
            is_canceled = self.task.state is TaskState.CANCELLED
            stayed = tr("{vm} stayed on {source}.", **self._names) if is_canceled else ""
            return brief_of(
                f"{self.task.message} {stayed}".rstrip(), ratings.get(self.task.state, Rating.UNKNOWN), remarks
            )
        pause_seconds = self.outcome.blackout_seconds
        words = (
            "{vm} moved in {span}." if pause_seconds is None else "{vm} moved in {span}, with a blackout of {pause}."
        )
        words = tr(words, span=format_seconds(self.seconds), pause=format_seconds(pause_seconds or 0.0), **self._names)
        compared = compared_with_forecast(self.seconds, self.forecast, is_over=True)
        rating = Rating.WARNING if is_long_blackout(pause_seconds or 0.0) else Rating.GOOD
        return brief_of(f"{words} {compared}".rstrip(), rating, remarks)

    def _progress_text(self) -> str:
        share, whole = self.job.done_share, self.expected_seconds
        reported = "" if share is None else tr("Hyper-V reports {share}.", share=format_percent(share))
        if whole is None:
            is_late = self.forecast is not None
            words = "It takes longer than the forecast." if is_late else "{vm} is moving to {target}."
            return f"{tr(words, **self._names)} {reported}".rstrip()
        left = format_time_left(whole - self.seconds)
        if self.outcome.setup_seconds is None:
            words = tr("About {left} left, according to the forecast.", left=left)
            return words if self.has_passes else f"{words} {reported}".rstrip()
        compared = compared_with_forecast(whole, self.forecast, is_over=False)
        return f"{tr('About {left} left.', left=left)} {compared}"

    def _notes(self) -> Iterator[str]:
        if self.task.kind is not TaskKind.LIVE_MIGRATION:
            yield tr("Only live migrations are forecast and have passes.")
            return
        if self.forecast is None and not self.job.is_forecasting:
            yield tr("It has no forecast, because no reading shortly before its start allowed one.")
        if not self.has_passes:
            yield tr("Its passes weren't measured, because no reading had their counters.")
        if self.outcome.at_once >= _SHARED_FROM:
            yield tr(
                "It shares the link with other migrations."
                if not self.is_over
                else "It shared the link with other migrations."
            )

    # Steps

    def steps(self) -> tuple[ListedStep, ...]:
        """Return the steps of a live migration, each with its forecast and its measured time."""
        if self.task.kind is not TaskKind.LIVE_MIGRATION:
            return ()
        titles, here = (*step_titles(self.task.kind)[:_CONFIRM], tr("Confirm")), self._current_step()
        explanations = (
            "Reserves its memory on {target}",
            "All of it, while {vm} keeps running",
            "Until little is left",
            self._pause_words(),
            "Not reached" if self.task.state in (TaskState.CANCELLED, TaskState.FAILED) else "{vm} runs on {target}",
        )
        parts = zip(titles, explanations, self._measured_seconds(here), self._forecast_seconds(), strict=True)
        share = 0.0 if self.has_passes else self.job.done_share or 0.0
        return tuple(
            ListedStep(title, tr(words, **self._names), measured, self._state_of(place, here), share, forecast)
            for place, (title, words, measured, forecast) in enumerate(parts)
        )

    def _pause_words(self) -> str:
        if self.outcome.blackout_seconds is not None:
            return "The pause, from the event log"
        is_missing = self.has_moved and self.task.state.has_ended
        return "The event log hasn't told the pause" if is_missing else "From the event log, afterward"

    def _current_step(self) -> int:
        last = next((point.counters for point in reversed(self.outcome.points) if point.counters), None)
        if self.has_moved:
            return _CONFIRM + 1
        if last is None:
            return _COPY_MEMORY if self.task.phase is Phase.COPYING else _SET_UP
        return _SWITCH_OVER if last.is_blackout else min(last.pass_number, _COPY_CHANGES)

    def _state_of(self, place: int, here: int) -> StepState:
        if place != here:
            return StepState.DONE if place < here else StepState.PENDING
        if self.is_unheard or self.task.state is TaskState.UNKNOWN:
            return StepState.PENDING
        return StepState.STOPPED if self.is_over else StepState.CURRENT

    def _forecast_seconds(self) -> tuple[float | None, ...]:
        made = self.forecast
        if made is None or not made.passes:
            return (None,) * (_CONFIRM + 1)
        pause_seconds, first = made.blackout_seconds or 0.0, made.passes[0].seconds
        changes = sum(copied.seconds for copied in made.passes[1:]) + max(0.0, switch_seconds(made) - pause_seconds)
        return made.setup_seconds, first, changes, made.blackout_seconds, None

    def _measured_seconds(self, here: int) -> list[float | None]:
        """A step in progress has its time so far. Copying changes is whatever the other steps leave of the whole."""
        setup, pause_seconds = self.outcome.setup_seconds, self.outcome.blackout_seconds
        first = self.outcome.passes[0].seconds or None if setup is not None else None
        times = [setup, first, None, pause_seconds, None]
        if self.has_moved and setup is not None and first is not None:
            times[_COPY_CHANGES] = max(0.0, self.seconds - setup - first - (pause_seconds or 0.0))
        elif not self.is_over and not self.is_unheard and here < _SWITCH_OVER and None not in times[:here]:
            times[here] = max(0.0, self.seconds - sum(seconds or 0.0 for seconds in times[:here]))
        return times

    # Charts

    def bars(self) -> tuple[PassBar, ...]:
        """Return the passes that were seen or forecast, and the pause."""
        made = self.forecast
        ahead = {} if made is None else {copied.number: copied.memory_bytes for copied in made.passes}
        seen, here = {copied.number: copied for copied in self.outcome.passes}, self._current_step()
        newest, bars = max(seen, default=0), []
        for number in sorted(ahead.keys() | seen.keys()):
            copied, title = seen.get(number), tr("Pass {number}", number=number)
            size, sent = 0 if copied is None else max(1, copied.memory_bytes), 1.0
            note = tr("Not seen") if copied is None and (number < newest or self.has_moved) else ""
            if copied is not None and number == newest and here < _SWITCH_OVER:
                sent = max(0.01, 1.0 - self._left[-1][1] / size)
            elif copied is not None and copied.seconds:
                note = format_seconds(copied.seconds)
            bars.append(PassBar(title, size, 0.0, sent, number=number, forecast_bytes=ahead.get(number, 0), note=note))
        paused = [point.counters for point in self.outcome.points if point.counters and point.counters.is_blackout]
        size, forecast_bytes = paused[-1].pass_memory_bytes if paused else 0, made.paused_bytes if made else 0
        if size or forecast_bytes:
            note = "" if self.outcome.blackout_seconds is None else format_seconds(self.outcome.blackout_seconds)
            bars.append(PassBar(tr("Paused"), size, 0.0, 1.0, True, forecast_bytes=forecast_bytes, note=note))
        return tuple(bars)

    def memory_lines(self) -> tuple[Line, Line]:
        """Return what the pass of each moment still has to copy: as measured, and as forecast."""
        measured: list[tuple[float, float]] = [*self._left]
        outcome, ahead = self.outcome, list[tuple[float, float]]()
        if outcome.setup_seconds is not None:
            whole = outcome.passes[0].memory_bytes
            measured += [(0.0, whole), (outcome.setup_seconds, whole), *_pass_ends(outcome)]
        if self.has_moved and measured:
            measured.append((self.seconds, 0.0))
        elif self.is_over and measured:
            measured.append((max(self.seconds, *(at for at, _ in measured)) + _JUMP_SECONDS, np.nan))  # The line ends.
        if self.forecast is not None and self.forecast.passes:
            at = self.forecast.setup_seconds
            ahead.append((0.0, self.forecast.passes[0].memory_bytes))
            for copied in self.forecast.passes:
                ahead += [(at + _JUMP_SECONDS, copied.memory_bytes), (at + copied.seconds, 0.0)]
                at += copied.seconds
            ahead.append((self.forecast.seconds, 0.0))
        return self._line(sorted(measured)), self._line(sorted(ahead))

    def network_lines(self, around: Line) -> tuple[Line, Line]:
        """Return what the source sends: as measured, with the lines `around` the migration, and as forecast."""
        points = self.outcome.points
        rates = [(point.elapsed_ms / 1000, point.node_sent_bytes_per_second) for point in points]
        times, values = self._line([(at, np.nan if rate is None else rate) for at, rate in rates])
        # The graphs' own history is finer while it lasts.
        inside = (around[0] >= self.start_seconds) & (around[0] <= self.start_seconds + self.seconds)
        if inside.sum() < len(times) - 1:
            before, after = around[0] < self.start_seconds, around[0] > self.start_seconds + self.seconds
            around = (
                np.r_[around[0][before], times, around[0][after]],
                np.r_[around[1][before], values, around[1][after]],
            )
        ahead = () if self.forecast is None else self.forecast.node_sent
        line = [(at_ms / 1000, float(rate)) for at_ms, rate in ahead]
        if line and self.forecast is not None:
            line += [(self.forecast.seconds, line[-1][1]), (self.forecast.seconds + _JUMP_SECONDS, line[0][1])]
        return around, self._line(line)

    def _line(self, points: list[tuple[float, float]]) -> Line:
        if not points:
            return EMPTY_LINE
        times, values = np.array(points, dtype=np.float64).T
        return times + self.start_seconds, values


def compared_with_forecast(seconds: float, forecast: FixedForecast | None, *, is_over: bool) -> str:
    """Return a sentence on how a duration differs from its forecast. Empty without one."""
    if forecast is None or forecast.seconds <= 0.0:
        return ""
    share = seconds / forecast.seconds - 1.0
    if abs(share) < _AS_FORECAST_SHARE:
        return tr("That was as forecast." if is_over else "It runs as forecast.")
    if share > 0:
        words = "That was {share} slower than the forecast." if is_over else "It runs {share} slower than the forecast."
    else:
        words = "That was {share} faster than the forecast." if is_over else "It runs {share} faster than the forecast."
    return tr(words, share=format_percent(abs(share)))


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
