"""Describes a forecast in the future tense: what will happen, how long it takes, and who notices."""

import re
from collections.abc import Callable

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.tasks import Guess, TaskKind
from hvgui.cluster.results.eviction import eviction_sentences
from hvgui.cluster.results.harm_answer import clients_brief
from hvgui.cluster.results.time_range import blackout_text
from hvgui.cluster.rules.knowledge.clients import counts_clients
from hvgui.cluster.rules.measurements.time_ranges import unmeasured_speed_text
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.names import plural
from hvgui.cluster.values.units import format_bytes, format_forecast_seconds, format_seconds
from hvgui.lab.forecasts.answers.checkpoint_time import is_checkpoint_time_unknown
from hvgui.lab.forecasts.nodes.cluster_wide import affects_whole_cluster
from hvgui.lab.messages.frames import Forecast, Span
from hvgui.requests.core.problems import blockers
from hvgui.requests.core.request import Request
from hvgui.requests.migration.move_outcomes import notes_on_parts
from hvgui.requests.migration.storage_migration import MoveStorage
from hvgui.requests.nodes.membership import StopClusterService
from hvgui.requests.nodes.pause_and_drain import DrainNode
lazy from hvgui.lab.forecasts.sizes.vms import snapshot_forecast_text

SAME_SHARE = 0.15
"""A range narrower than this share of its midpoint is shown as a single value."""

_AT_ONCE_SECONDS = 0.05
_FAILED = re.compile(r" failed(?=:| because| after \d)")
_CANNOT = re.compile(r"(\S+ )?can't ", re.IGNORECASE)


def describe_forecast(cluster: Cluster, request: Request, forecast: Forecast) -> str:
    """Return the forecast in words."""
    match forecast.result:
        case "refused":
            return " ".join(str(problem) for problem in blockers(forecast.problems))
        case "unfinished":
            within = f"{format_seconds(forecast.looked_ahead_seconds)}, the end of the forecast"
            return f"{request.title(cluster)} won't finish within {within}."
        case "failed":
            return will_fail(forecast.message)
        case _:
            notes = notes_on_parts(cluster, (request,)) if isinstance(request, MoveStorage) else ()
            return " ".join((_success_text(cluster, request, forecast), *notes))


def will_fail(message: str) -> str:
    """Return the report of a failure in the simulated future as a forecast."""
    text, replaced_count = _FAILED.subn(" will fail", message.rstrip("."), count=1)
    if replaced_count:
        return f"{text}."
    # Any other report may be in the past tense, so it is quoted.
    if _CANNOT.match(text):
        return f"Will fail: {text}."
    return f'Will fail. The forecast ends with "{text}."'


def _success_text(cluster: Cluster, request: Request, forecast: Forecast) -> str:
    if forecast.snapshots is not None:
        course = "Will take effect immediately."
        if is_checkpoint_time_unknown(cluster, request):
            course = "Is expected to work, but its time isn't known."
        elif forecast.duration_seconds is not None:
            course = _duration_text(cluster, forecast)
        return f"{course} {snapshot_forecast_text(forecast.snapshots)}".rstrip()
    if affects_whole_cluster(request) or isinstance(request, DrainNode | StopClusterService):
        return forecast.message
    if forecast.duration_seconds is None:
        return "Will take effect immediately."
    return f"{_duration_text(cluster, forecast)} {unmeasured_speed_text(cluster, forecast.tasks)}".rstrip()


def _duration_text(cluster: Cluster, forecast: Forecast) -> str:
    duration = forecast.duration_seconds
    blackout = forecast.blackout_seconds
    if duration is None:
        return forecast.message
    if duration.high < _AT_ONCE_SECONDS:
        return "Will take effect immediately."
    time_text = f"about {_seconds_text(duration)}" if forecast.time_range is None else forecast.time_range.text
    if blackout is None or forecast.passes is None:
        return f"Will take {time_text}."
    pause = _blackout_text(cluster, forecast, blackout)
    if forecast.time_range is not None and forecast.time_range.is_assumed:
        # Passes and losses would only describe the stand-in.
        return f"Will take {time_text}, with a blackout of {pause}."
    if not forecast.converges:
        is_link_unread = forecast.time_range is not None and forecast.time_range.guess is Guess.LINK_SPEED
        verb = "May not" if is_link_unread else "Won't"
        return (
            f"{verb} converge: {_passes_text(forecast.passes)}, then a blackout of {pause}. Will take "
            f"{time_text}.{_clients_text(cluster, forecast)}"
        )
    parts = [f"blackout of {pause}"]
    if forecast.passes.high > 0:
        parts.insert(0, _passes_text(forecast.passes))
    if forecast.sent_bytes is not None and forecast.sent_bytes.high > 0:
        parts.append(f"{_range_text(forecast.sent_bytes, format_bytes)} sent")
    return f"Will take {time_text}: {', '.join(parts)}.{_clients_text(cluster, forecast)}"


def _blackout_text(cluster: Cluster, forecast: Forecast, blackout: Span) -> str:
    if not is_imported(cluster):
        return f"about {_seconds_text(blackout)}"
    return blackout_text(blackout.middle, forecast.time_range, is_real=True)


def _clients_text(cluster: Cluster, forecast: Forecast) -> str:
    noticed = forecast.harm.blackouts.vms
    if not noticed:
        return ""
    is_counted = counts_clients(cluster, (noticed[0].vm,))
    losses = coming_losses(forecast, TaskKind.LIVE_MIGRATION, is_counted=is_counted)
    answer = clients_brief(forecast.harm.blackouts, is_real=is_imported(cluster))
    return f" {' '.join(losses) or answer.summary}"


def coming_losses(forecast: Forecast, kind: TaskKind, *, is_counted: bool, is_loss_told: bool = False) -> list[str]:
    """Return the sentences on what clients lose in the migration of one VM.

    `is_loss_told`: a headline says so if they surely lose their connections.
    """
    noticed = forecast.harm.blackouts.vms
    if not noticed or (forecast.time_range is not None and forecast.time_range.is_assumed):
        return []  # They would only describe the stand-in.
    losses = []
    count = forecast.connections_lost
    is_certain = noticed[0].loses_connections
    if is_certain and is_counted:
        losses.append(f"{count:,} {plural(count, 'connection', 'connections')} will be lost.")
    elif count and not (is_certain and is_loss_told):
        losses.append(f"Clients {'will' if is_certain else 'may'} lose their connections.")
    losses += eviction_sentences((noticed[0].eviction,))
    if forecast.streams_stalled and kind is TaskKind.MOVE:
        losses.append("The video will stop.")
    elif forecast.streams_stalled:
        losses.append(f"The video will stall for {format_seconds(forecast.stall_seconds)}.")
    return losses


def _passes_text(passes: Span) -> str:
    low = round(passes.low)
    high = round(passes.high)
    if low != high:
        return f"{low} to {high} passes"
    return "1 pass" if high == 1 else f"{high} passes"


def _seconds_text(span: Span) -> str:
    return _range_text(span, format_forecast_seconds)


def _range_text(span: Span, format_value: Callable[[float], str]) -> str:
    middle = format_value(span.middle)
    low = format_value(span.low)
    high = format_value(span.high)
    if low == high or span.high - span.low <= SAME_SHARE * span.middle:
        return middle
    return f"{middle} ({low} to {high})"
