"""The graph of Extend: how long the space of a volume lasts, with its old size and with its new one."""

from dataclasses import replace
from typing import Any

import numpy as np

from hvgui.cluster.results.use_trend import UseTrend
from hvgui.cluster.rules.measurements.usage_history import UsageHistory
from hvgui.cluster.rules.storage.volume_space import PlaceSize, SpaceUse
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.graphs.axes import Quantity
from hvgui.gui.graphs.colors import ColorRole
from hvgui.gui.graphs.live_chart import Curve, LimitLine
from hvgui.gui.jobs.graphs.views import SECONDS_BEFORE, GraphView, Span
from hvgui.gui.jobs.job import Job
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.measurements.ring_buffers import EMPTY_LINE, Line
from hvgui.gui.style.translate import tr
from hvgui.requests.storage.extend_volume import LunExtension

_DAY_SECONDS = 86_400.0
_MONTHS = 12
_YEAR_DAYS = 365.0
_MIN_DAYS, _MAX_DAYS = 60.0, 3 * _YEAR_DAYS
_PAST_SHARE = 0.5
"""The axis has at most so much of the past, compared with its future."""
_MARGIN_SHARE = 0.04
_POINTS = 40


def outlook_view(job: Job[Any], before: PlaceSize, after: PlaceSize, past: UsageHistory) -> GraphView:
    """Return the used space with its trend. Without a trend, it shows how fast the use may grow, and guesses none."""
    now = job.times.start_seconds
    if past.trend is None:
        days = _YEAR_DAYS
        used = _allowed_growth(now, before, after)
        note = tr("Its growth isn't known. The lines show what growth would fill the old and the new size in a year.")
    else:
        lasting_days = past.trend.days_until_used(after.room_before_critical_bytes)
        days = min(_MAX_DAYS, max(_MIN_DAYS, lasting_days or _YEAR_DAYS))
        used = _expected_growth(now, days, after.used_bytes, past.trend)
        note = tr("The forecast is an estimate from {basis}.", basis=past.trend.basis)
    used = replace(used, measured=_past_line(now, days, after.used_bytes, past))
    margin_seconds = _MARGIN_SHARE * days * _DAY_SECONDS
    span = (min(now - margin_seconds, float(used.measured[0][0])), now + days * _DAY_SECONDS)
    curves = [used, _size_curve(job, (now - margin_seconds, span[1]), before.size_bytes, after.size_bytes)]
    limits = []
    if after.size_bytes > before.size_bytes:
        limits.append(LimitLine(before.size_bytes, tr("Old size")))
    title = tr("How long it lasts")
    return GraphView(
        "outlook", title, Quantity.BYTES, lambda: curves, span=lambda: span, note=note, is_measured=False, limits=limits
    )


def unread_use_view(job: Job[Any], extension: LunExtension, use: SpaceUse) -> GraphView:
    """Return the size above a band for the used space, of which only the VMs' disk files are known."""
    span = (job.times.start_seconds - SECONDS_BEFORE, job.times.start_seconds + SECONDS_BEFORE / 2)
    files_bytes = use.detached_bytes + sum(space.total_bytes - space.memory_bytes for space in use.vms)
    old_bytes = np.nan if extension.is_old_size_assumed else extension.old_bytes
    files = Curve(tr("Known files"), ColorRole.MAIN, (np.array(span), np.full(2, float(files_bytes))), filled=True)
    curves = [files, _size_curve(job, span, old_bytes, extension.new_bytes)]
    note = tr("Its old size and its used space aren't known. It holds at least the known files.")
    if not extension.is_old_size_assumed:
        edges = (files.measured, (np.array(span), np.full(2, old_bytes)))
        curves.append(Curve("", ColorRole.LIMIT, edges=edges, edge_labels=(tr("minimum use"), tr("maximum use"))))
        note = tr("Its used space isn't known. It's between the minimum and the maximum shown.")
    return GraphView("use", tr("Size"), Quantity.BYTES, lambda: curves, span=lambda: span, note=note, is_measured=False)


def _allowed_growth(now: float, before: PlaceSize, after: PlaceSize) -> Curve:
    year = np.array([now, now + _YEAR_DAYS * _DAY_SECONDS])
    rooms_bytes = (before.room_bytes, after.room_bytes)
    edges = tuple((year, after.used_bytes + np.array([0.0, room_bytes])) for room_bytes in rooms_bytes)
    labels = tuple(tr("{size} a month", size=format_bytes(room_bytes / _MONTHS)) for room_bytes in rooms_bytes)
    return Curve(tr("Used"), ColorRole.MAIN, filled=True, edges=edges, edge_labels=labels)


def _expected_growth(now: float, days: float, used_bytes: int, trend: UseTrend) -> Curve:
    ahead_days = np.linspace(0.0, days, _POINTS)
    gains_bytes = np.array([trend.gain(day) for day in ahead_days])
    forecast = (now + ahead_days * _DAY_SECONDS, np.maximum(0.0, used_bytes + gains_bytes))
    return Curve(tr("Used"), ColorRole.MAIN, forecast=forecast, forecast_name=tr("Forecast"), filled=True)


def _past_line(now: float, days_ahead: float, used_bytes: int, past: UsageHistory) -> Line:
    """The last day that was read stands for the present."""
    max_days = _PAST_SHARE * days_ahead
    ages = [((past.days[-1][0] - day).days, size_bytes) for day, size_bytes in past.days[:-1]]
    points = [(now - age_days * _DAY_SECONDS, size_bytes) for age_days, size_bytes in ages if age_days <= max_days]
    if not points:  # The present value fills the margin, so that it can be seen.
        points = [(now - _MARGIN_SHARE * days_ahead * _DAY_SECONDS, used_bytes)]
    times, sizes = np.array([*points, (now, used_bytes)]).T
    return times, sizes


def _size_curve(job: Job[Any], span: Span, old_bytes: float, new_bytes: int) -> Curve:
    """The new size is dashed until the volume has it."""
    times = np.array([span[0], job.times.start_seconds, job.times.start_seconds, span[1]])
    sizes = np.array([old_bytes, old_bytes, new_bytes, new_bytes], dtype=float)
    if job.phase is JobPhase.DONE:
        return Curve(tr("Size"), ColorRole.THIRD, (times, sizes))
    forecast = EMPTY_LINE
    if not job.phase.is_over:
        forecast = (times[1:], sizes[1:])
    return Curve(tr("Size"), ColorRole.THIRD, (times[:2], sizes[:2]), forecast)
