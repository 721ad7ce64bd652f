"""A migration in words: the verdict before, during and after it, and its result beside its forecast."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass

from msgspec.structs import replace

from hvgui.cluster.tasks import MigrationResult, Phase, Task, TaskKind, TaskState
from hvgui.cluster.units import format_bytes, format_seconds, in_seconds
from hvgui.gui.kit.live_dialog import format_time_left
from hvgui.gui.look.translate import counted, tr
from hvgui.gui.model.states import PHASES, TASK_STATES
from hvgui.lab.forecasts.forecast_words import will_fail
from hvgui.lab.messages.frames import Forecast, Span

Verdict = tuple[str, str]
"""A sentence or two, and their tone: `good`, `warning`, `bad`, or `muted` while nothing is decided."""

_HALF_A_PASS = 0.5
_HALF_A_PER_CENT = 0.005


def span_words(span: Span | None, figure: Callable[[float], str]) -> str:
    """Format a range as `37 s – 41 s`, as one value if both ends look the same, or as a dash if there is none."""
    if span is None:
        return "–"
    low, high = figure(span.low), figure(span.high)
    return low if low == high else f"{low} – {high}"


def whole_number(value: float) -> str:
    """Format a count."""
    return f"{value:,.0f}"


def centered_on(forecast: Forecast | None, task: Task, connections: int) -> Forecast:
    """Return the forecast with the values of the run that the graphs show, so that words and graphs agree. The ranges
    and losses of the other runs stay."""
    known = forecast if forecast is not None else Forecast("", "")
    result = task.result
    if task.state is not TaskState.SUCCEEDED or result is None:
        return Forecast("failed", task.message, tasks=(task,))

    def around(span: Span | None, value: float) -> Span:
        return Span(value, value, value) if span is None else Span(value, min(span.low, value), max(span.high, value))

    lost = max(known.connections_lost, result.connections_lost)
    return replace(
        known,
        result="succeeded",
        duration_seconds=around(known.duration_seconds, _whole_seconds(task)),
        passes=around(known.passes, result.passes),
        blackout_seconds=around(known.blackout_seconds, result.blackout_seconds),
        sent_bytes=around(known.sent_bytes, result.sent_bytes),
        converges=result.converged,
        streams_stalled=max(known.streams_stalled, result.streams_stalled),
        stall_seconds=max(known.stall_seconds, result.stall_seconds),
        connections_lost=lost,
        connections_kept=max(0, connections - lost),
        tasks=(task,),
    )


def _whole_seconds(task: Task) -> float:
    """Return the time from the request to the end, including the queue."""
    return in_seconds((task.ended_ns or task.asked_ns) - task.asked_ns)


def _middle(span: Span | None) -> float:
    return 0.0 if span is None else span.middle


def verdict_before(forecast: Forecast, kind: TaskKind, vm: str, node: str) -> Verdict:
    """Describe what will happen."""
    if forecast.result in ("failed", "refused"):
        return will_fail(forecast.message), "bad"
    if forecast.result == "unfinished":
        return tr("The migration won't finish within the forecast period: {why}", why=forecast.message), "warning"
    pause_seconds, losses = _middle(forecast.blackout_seconds), _coming_losses(forecast)
    values = {"vm": vm, "node": node, "pause": format_seconds(pause_seconds)}
    values["span"] = format_seconds(_middle(forecast.duration_seconds))
    if kind is TaskKind.LIVE_MIGRATION and not forecast.converges:
        text = tr("The passes won't get below the threshold: {vm} will be paused for {pause}.", **values)
        return f"{text} {losses}".strip(), "warning"
    if losses:
        return f"{tr('Clients will notice: {vm} will be unavailable for {pause}.', **values)} {losses}", "warning"
    if kind is TaskKind.LIVE_MIGRATION:
        return tr("Clients won't notice: {vm} will pause for {pause} and run on {node} after {span}.", **values), "good"
    text = tr("{vm} will be unavailable for {pause}. No connections will be lost.", **values)
    return text if pause_seconds else tr("{vm} will be on {node} after {span}.", **values), "good"


def _coming_losses(forecast: Forecast) -> str:
    lost, stall = forecast.connections_lost, format_seconds(forecast.stall_seconds)
    sentences = (
        counted(lost, "{count} connection will be lost.", "{count} connections will be lost.") if lost else "",
        tr("The video will stall for {length}.", length=stall) if forecast.streams_stalled else "",
    )
    return " ".join(filter(None, sentences))


def phase_words(task: Task) -> str:
    """Return the name of a migration's current step."""
    if task.phase is Phase.COPYING:
        return tr("Pass {number}", number=max(1, task.pass_number))
    return tr(PHASES[task.phase])


def verdict_during(task: Task, forecast: Forecast | None, left_ns: int | None, vm: str, node: str) -> Verdict:
    """Describe the progress and what remains. `left_ns` is the length of the dashed line."""
    if forecast is not None and forecast.result != "succeeded":
        return verdict_before(forecast, task.kind, vm, node)
    values = {"phase": phase_words(task), "vm": vm, "node": node}
    if forecast is None or left_ns is None:
        return tr("{phase}: {vm} is moving to {node}.", **values), "muted"
    values["left"] = format_time_left(in_seconds(left_ns))
    values["pause"] = format_seconds(_middle(forecast.blackout_seconds))
    text = tr("{phase}: {vm} will be on {node} in about {left}.", **values)
    if task.kind is TaskKind.LIVE_MIGRATION:
        text = tr("{phase}: {vm} will run on {node} in about {left}, after a pause of {pause}.", **values)
    losses = _coming_losses(forecast)
    return f"{text} {losses}".strip(), "warning" if losses or not forecast.converges else "muted"


def verdict_after(task: Task, vm: str, node: str) -> Verdict:
    """Describe what happened."""
    result = task.result
    if task.state is not TaskState.SUCCEEDED or result is None:
        return f"{task.message.removesuffix('.') or tr(TASK_STATES[task.state])}.", tone_of(task)
    values = {"vm": vm, "node": node, "pause": format_seconds(result.blackout_seconds)}
    values["span"] = format_seconds(_whole_seconds(task))
    if not result.blackout_seconds:
        return tr("{vm} was moved to {node} in {span}.", **values), "good"
    text = tr("{vm} was moved to {node} and was unavailable for {pause}.", **values)
    if task.kind is TaskKind.LIVE_MIGRATION:
        text = tr("{vm} moved to {node} in {span} and was paused for {pause}.", **values)
    lost, stall = result.connections_lost, format_seconds(result.stall_seconds)
    sentences = (
        "" if result.converged else tr("The passes didn't get below the threshold."),
        counted(lost, "{count} connection was lost.", "{count} connections were lost.") if lost else "",
        tr("The video stalled for {length}.", length=stall) if result.streams_stalled else "",
    )
    fine = tr("Clients didn't notice.") if task.kind is TaskKind.LIVE_MIGRATION else tr("No connections were lost.")
    return f"{text} {' '.join(filter(None, sentences)) or fine}", tone_of(task)


def tone_of(task: Task) -> str:
    """Return the tone of a finished migration. It's only good if nothing was lost."""
    if task.state is not TaskState.SUCCEEDED:
        return "bad" if task.state is TaskState.FAILED else "warning"
    result = task.result
    is_noticed = result is not None and (result.streams_stalled or result.connections_lost or not result.converged)
    return "warning" if is_noticed else "good"


def task_in_short(task: Task) -> str:
    """Summarize a finished or forecast migration for a list row: `43 s, blackout 120 ms`."""
    if task.state is not TaskState.SUCCEEDED or task.result is None:
        return f"{tr(TASK_STATES[task.state])}: {task.message}"
    span, blackout = format_seconds(_whole_seconds(task)), format_seconds(task.result.blackout_seconds)
    words, lost = tr("{span}, blackout {blackout}", span=span, blackout=blackout), task.result.connections_lost
    return f"{counted(lost, '{count} connection lost', '{count} connections lost')}, {words}" if lost else words


def verdict_of_several(tasks: Sequence[Task], count: int, *, has_happened: bool) -> Verdict:
    """Summarize the finished or forecast migrations of `count` VMs."""
    moved = [task for task in tasks if task.state is TaskState.SUCCEEDED]
    if not moved:
        return tr("No VM was migrated.") if has_happened else tr("No VM will be migrated."), "bad"
    seconds = in_seconds(max(task.ended_ns or 0 for task in moved) - min(task.asked_ns for task in moved))
    longest = max(task.result.blackout_seconds if task.result is not None else 0.0 for task in moved)
    values = {"moved": len(moved), "count": count, "span": format_seconds(seconds), "pause": format_seconds(longest)}
    noticed = sum(tone_of(task) != "good" for task in moved)
    if has_happened:
        text = tr("{moved} of {count} VMs moved in {span}. The longest blackout was {pause}.", **values)
        more = counted(noticed, "Clients of {count} VM noticed it.", "Clients of {count} VMs noticed it.")
    else:
        text = tr("{moved} of {count} VMs will move in {span}. The longest blackout will be {pause}.", **values)
        more = counted(noticed, "Clients of {count} VM will notice.", "Clients of {count} VMs will notice.")
    return f"{text} {more}" if noticed else text, "warning" if noticed or len(moved) < count else "good"


def shrinking_words(result: MigrationResult | None) -> str:
    """Explain why the first pass sends less data than the VM has memory. Empty if it doesn't."""
    if result is None or not result.memory_passes or result.memory_passes[0].number != 1:
        return ""
    first = result.memory_passes[0]
    values = {"memory": format_bytes(first.memory_bytes), "sent": format_bytes(first.sent_bytes)}
    values["zeros"] = format_bytes(result.zero_bytes)
    if result.compressed and result.zero_bytes:
        return tr("Pass 1 sends {memory} as {sent}: it skips {zeros} of zero pages and compresses the rest.", **values)
    if result.compressed:
        return tr("Pass 1 sends {memory} as {sent}, because memory is compressed.", **values)
    if result.zero_bytes:
        return tr("Pass 1 sends {memory} as {sent}, because it skips {zeros} of zero pages.", **values)
    return ""


@dataclass(frozen=True)
class ForecastComparison:
    """One value of a migration. `happened` is empty until it has succeeded; `inside` is None unless both are known."""

    name: str
    forecast: str
    happened: str = ""
    inside: bool | None = None
    loss_expected: bool = False
    loss_happened: bool = False


def compare(
    forecast: Forecast | None, task: Task | None, kind: TaskKind, *, has_video: bool
) -> tuple[ForecastComparison, ...]:
    """Return each value of the forecast, beside the result if there is one."""
    result = task.result if task is not None and task.state is TaskState.SUCCEEDED else None
    expected = forecast if forecast is not None and forecast.result == "succeeded" else None
    known, got = expected or Forecast("", ""), result or MigrationResult(0.0, 0, 0.0, 0, converged=True)

    def amount(
        name: str, span: Span | None, value: float, figure: Callable[[float], str], tolerance: float
    ) -> ForecastComparison:
        """Compare a value with its range, allowing 0.5 % of the midpoint or `tolerance`, whichever is more."""
        room = max(tolerance, _HALF_A_PER_CENT * _middle(span))
        inside = None if span is None or result is None else span.low - room <= value <= span.high + room
        return ForecastComparison(name, span_words(span, figure), figure(value) if result else "", inside)

    def loss(name: str, counts: tuple[int, int], words: tuple[str, str]) -> ForecastComparison:
        inside = counts[0] == counts[1] if expected and result else None
        texts = (words[0] if expected else "–", words[1] if result else "")
        return ForecastComparison(name, *texts, inside, bool(counts[0]), bool(counts[1]))

    seconds = 0.0 if task is None else _whole_seconds(task)
    lines = [amount(tr("Duration"), known.duration_seconds, seconds, format_seconds, 0.05)]
    if kind is TaskKind.LIVE_MIGRATION:
        lines.append(amount(tr("Passes"), known.passes, got.passes, whole_number, _HALF_A_PASS))
        lines.append(amount(tr("Blackout"), known.blackout_seconds, got.blackout_seconds, format_seconds, 0.005))
    else:
        lines.append(amount(tr("Downtime"), known.blackout_seconds, got.blackout_seconds, format_seconds, 0.005))
    if kind is not TaskKind.MOVE:
        name = tr("Data sent") if kind is TaskKind.LIVE_MIGRATION else tr("Saved state")
        lines.append(amount(name, known.sent_bytes, got.sent_bytes, format_bytes, 65_536.0))
    if has_video:
        stalls = (_stall_words(known), _stall_words(got))
        lines.append(loss(tr("Video stall"), (known.streams_stalled, got.streams_stalled), stalls))
    lost = (known.connections_lost, got.connections_lost)
    return (*lines, loss(tr("Connections"), lost, (_lost_words(lost[0]), _lost_words(lost[1]))))


def _stall_words(outcome: Forecast | MigrationResult) -> str:
    return format_seconds(outcome.stall_seconds) if outcome.streams_stalled else tr("none")


def _lost_words(lost: int) -> str:
    return counted(lost, "{count} lost", "{count} lost") if lost else tr("none lost")
