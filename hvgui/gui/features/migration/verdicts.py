"""The answer of the Migrate dialog before, during and after a migration: one sentence, and findings below it."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence

from hvgui.cluster.records.tasks import MigrationResult, Task, TaskKind, TaskState
from hvgui.cluster.releases.profiles import Transport
from hvgui.cluster.results.brief import Brief, Remark, brief_of
from hvgui.cluster.results.metrics import MigrationProgress, SpeedLimit
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import format_bytes, format_rate, format_seconds, in_seconds
from hvgui.gui.features.migration.results import MigrationRun, middle_of, tone_of, whole_seconds
from hvgui.gui.model.labels.jobs import format_time_left
from hvgui.gui.model.labels.states import TASK_STATES, first_names, is_long_pause, is_noticed
from hvgui.gui.model.migration import SWITCHING_OVER
from hvgui.gui.style.translate import counted, tr
from hvgui.lab.forecasts.forecast_text import will_fail
from hvgui.lab.messages.frames import Forecast

_LIMITS = {
    SpeedLimit.LINK: "The link is the limit.",
    SpeedLimit.SHARED_LINK: "It shares the link with other traffic.",
    SpeedLimit.LATENCY: "The network's latency is the limit, not its speed.",
    SpeedLimit.STREAM: "One TCP/IP stream is the limit (estimated), not the link.",
    SpeedLimit.COMPRESSION: "Compression is the limit (estimated), not the link.",
    SpeedLimit.SMB_LIMIT: "The bandwidth limit for SMB holds it back, not the link.",
    SpeedLimit.PLATFORM: "The platform's cap on migrations is the limit, not the link.",
}
_MEASURED_SMB = "Past migrations over SMB weren't faster, so that is taken as the limit."


def verdict_before(forecast: Forecast, kind: TaskKind, vm: str, node: str, *, knows_clients: bool = True) -> Brief:
    """Describe what will happen. Nothing measures the clients of a followed cluster."""
    if forecast.result in ("failed", "refused"):
        return Brief(will_fail(forecast.message), Rating.BAD)
    if forecast.result == "unfinished":
        words = tr("The migration won't finish within the forecast period: {why}", why=forecast.message)
        return Brief(words, Rating.WARNING)
    pause_seconds, losses = middle_of(forecast.blackout_seconds), _coming_losses(forecast, kind)
    rating = Rating.GOOD
    if losses or is_long_pause(kind, pause_seconds):
        words, rating = "Clients will notice: {vm} will be unavailable for {pause}.", Rating.WARNING
    elif kind is TaskKind.LIVE_MIGRATION:
        words = "Clients won't notice: {vm} will pause for {pause} and run on {node} after {span}."
    elif pause_seconds:
        words = "{vm} will be unavailable for {pause}, but no connections will be lost."
    else:
        words = "{vm} will be on {node} after {span}."
    if pause_seconds and not knows_clients:
        is_live = kind is TaskKind.LIVE_MIGRATION
        words = (
            "{vm} will pause for {pause} and run on {node} after {span}."
            if is_live
            else "{vm} will be unavailable for {pause}."
        )
    pause, span = format_seconds(pause_seconds), format_seconds(middle_of(forecast.duration_seconds))
    return brief_of(tr(words, vm=vm, node=node, pause=pause, span=span), rating, losses)


def _coming_losses(forecast: Forecast, kind: TaskKind) -> list[Remark]:
    video = "The video will stop." if kind is TaskKind.MOVE else "The video will stall for {length}."
    lost, stall = forecast.connections_lost, format_seconds(forecast.stall_seconds)
    return _warnings(
        counted(lost, "{count} connection will be lost.", "{count} connections will be lost.") if lost else "",
        tr(video, length=stall) if forecast.streams_stalled else "",
        _why_so_long(kind, middle_of(forecast.blackout_seconds), converges=forecast.converges),
    )


def _why_so_long(kind: TaskKind, pause_seconds: float, *, converges: bool) -> str:
    """Passes that stay above the threshold are only worth a warning if the pause is long."""
    words = tr("The pause is long because the guest changes its memory faster than the passes can send it.")
    return words if is_long_pause(kind, pause_seconds) and not converges else ""


def _warnings(*sentences: str) -> list[Remark]:
    return [Remark(Rating.WARNING, sentence) for sentence in sentences if sentence]


def verdict_during(task: Task, forecast: Forecast | None, left_ns: int | None, vm: str, node: str) -> Brief:
    """Describe what remains. `left_ns` is the length of the dashed line."""
    if forecast is not None and forecast.result != "succeeded":
        return verdict_before(forecast, task.kind, vm, node)
    if forecast is None or left_ns is None:
        is_queued = task.state is TaskState.QUEUED
        words = "{vm} is waiting in the queue." if is_queued else "{vm} is moving to {node}."
        return Brief(tr(words, vm=vm, node=node), Rating.IN_PROGRESS)
    pause_seconds, losses = middle_of(forecast.blackout_seconds), _coming_losses(forecast, task.kind)
    if task.state is TaskState.QUEUED:
        words = "{vm} is waiting in the queue, and will run on {node} in about {left}."
    elif task.kind is not TaskKind.LIVE_MIGRATION:
        words = "About {left} left: {vm} is unavailable for {pause} in all." if pause_seconds else "About {left} left."
    elif task.phase in SWITCHING_OVER:
        words = "{vm} is paused for {pause} while it switches over to {node}."
    elif losses or is_long_pause(task.kind, pause_seconds):
        words = "About {left} left: {vm} will pause for {pause}, and clients will notice."
    else:
        words = "About {left} left: {vm} will pause for {pause}, and clients won't notice."
    left, pause = format_time_left(in_seconds(left_ns)), format_seconds(pause_seconds)
    return brief_of(tr(words, vm=vm, node=node, left=left, pause=pause), Rating.IN_PROGRESS, losses)


def verdict_after(task: Task, vm: str, node: str) -> Brief:
    """Describe what happened."""
    result = task.result
    if task.state is not TaskState.SUCCEEDED or result is None:
        return Brief(f"{task.message.removesuffix('.') or tr(TASK_STATES[task.state])}.", Rating(tone_of(task)))
    losses = _past_losses(result, task.kind)
    if not result.blackout_seconds:
        words = "{vm} moved to {node} in {span}."
    elif task.kind is not TaskKind.LIVE_MIGRATION:
        words = "{vm} moved to {node} and was unavailable for {pause}, but no connections were lost."
        words = "{vm} moved to {node} and was unavailable for {pause}." if losses else words
    elif is_noticed(task):
        words = "Clients noticed: {vm} moved to {node} in {span} and was paused for {pause}."
    else:
        words = "Clients didn't notice: {vm} moved to {node} in {span} and was paused for {pause}."
    pause, span = format_seconds(result.blackout_seconds), format_seconds(whole_seconds(task))
    return brief_of(tr(words, vm=vm, node=node, pause=pause, span=span), Rating(tone_of(task)), losses)


def _past_losses(result: MigrationResult, kind: TaskKind) -> list[Remark]:
    video = "The video stopped." if kind is TaskKind.MOVE else "The video stalled for {length}."
    lost, stall = result.connections_lost, format_seconds(result.stall_seconds)
    return _warnings(
        counted(lost, "{count} connection was lost.", "{count} connections were lost.") if lost else "",
        tr(video, length=stall) if result.streams_stalled else "",
        _why_so_long(kind, result.blackout_seconds, converges=result.converged),
    )


def verdict_of_several(
    tasks: Sequence[Task], count: int, name_of: Callable[[VmId], str], *, has_happened: bool, knows_clients: bool = True
) -> Brief:
    """Summarize the finished or forecast migrations of `count` VMs."""
    moved = [task for task in tasks if task.state is TaskState.SUCCEEDED]
    failures = [
        Remark(Rating(tone_of(task)), f"{task.message.removesuffix('.')}." if has_happened else will_fail(task.message))
        for task in tasks
        if task.state is not TaskState.SUCCEEDED
    ]
    if not moved:
        words = tr("No VM was migrated.") if has_happened else tr("No VM will be migrated.")
        return brief_of(words, Rating.BAD, failures)
    seconds = in_seconds(max(task.ended_ns or 0 for task in moved) - min(task.asked_ns for task in moved))
    longest = max(task.result.blackout_seconds if task.result is not None else 0.0 for task in moved)
    values = {"moved": len(moved), "count": count, "span": format_seconds(seconds), "pause": format_seconds(longest)}
    noticed = first_names([name_of(task.vm) for task in moved if is_noticed(task)])
    if has_happened:
        words = tr("{moved} of {count} VMs moved in {span}, each unavailable for at most {pause}.", **values)
        more = tr("Clients of {vms} were affected.", vms=noticed)
    else:
        words = tr("{moved} of {count} VMs will move in {span}, each unavailable for at most {pause}.", **values)
        more = tr("Clients of {vms} will notice.", vms=noticed)
    if not knows_clients:
        more = tr("The pause of {vms} will be long.", vms=noticed)
    elif not noticed and all(task.kind is TaskKind.LIVE_MIGRATION for task in moved):
        words += " " + tr("Clients didn't notice." if has_happened else "Clients won't notice.")
    rating = Rating.WARNING if len(moved) < count else Rating.GOOD
    return brief_of(words, rating, (*failures, *_warnings(more if noticed else "")))


def verdict_of_runs(runs: Sequence[MigrationRun], count: int, left_ns: int | None) -> Brief:
    """Summarize the requested migrations of `count` VMs, while they run and afterwards."""
    ended = [run.last for run in runs if run.is_over and run.last is not None and not run.refused]
    refusals = [Remark(Rating.BAD, run.refused) for run in runs if run.refused]
    names = {run.vm: run.name for run in runs}
    so_far = extended(verdict_of_several(ended, count, names.__getitem__, has_happened=True), refusals)
    left = [run for run in runs if not run.is_over]
    if not left:
        return so_far
    moving = sum(run.last is not None and run.last.state is TaskState.RUNNING for run in left)
    values = {"moved": sum(run.went_well for run in runs), "moving": moving, "queued": len(left) - moving}
    words = tr("{moved} of {count} VMs moved so far: {moving} in progress, {queued} queued.", count=count, **values)
    if left_ns is not None:
        words = f"{tr('About {left} left.', left=format_time_left(in_seconds(left_ns)))} {words}"
    return brief_of(words, Rating.IN_PROGRESS, so_far.remarks)


def extended(brief: Brief, remarks: Iterable[Remark]) -> Brief:
    """Return the answer with more findings."""
    return brief_of(brief.sentence, brief.rating, (*brief.remarks, *remarks), brief.details)


def speed_text(
    progress: MigrationProgress | None, network: str, transport: Transport, result: MigrationResult | None
) -> str:
    """Return a live migration's speed with what the engine says limits it. Empty if that isn't known."""
    if progress is None or progress.limit is None:
        return ""
    speed = tr("{rate} over {network}.", rate=format_rate(progress.link_bytes_per_second), network=network)
    is_measured_smb = progress.limit is SpeedLimit.STREAM and transport is Transport.SMB
    limit = tr(_MEASURED_SMB if is_measured_smb else _LIMITS[progress.limit])
    return " ".join(filter(None, (speed, _shrinking_text(result), limit)))


def _shrinking_text(result: MigrationResult | None) -> str:
    """Explain why the first pass sends less data than the VM has memory. Empty if it doesn't."""
    if result is None or not result.memory_passes or result.memory_passes[0].number != 1:
        return ""
    first = result.memory_passes[0]
    values = {"memory": format_bytes(first.memory_bytes), "sent": format_bytes(first.sent_bytes)}
    if result.compressed and result.zero_bytes:
        return tr("Compression and zero pages shrink {memory} to {sent}.", **values)
    if result.compressed:
        return tr("Compression shrinks {memory} to {sent}.", **values)
    return tr("Skipping zero pages shrinks {memory} to {sent}.", **values) if result.zero_bytes else ""
