"""What Migrate draws and lists, each with its record."""

import re
from collections.abc import Iterator

import numpy as np

from hvgui.cluster.records.tasks import Task, TaskKind, TaskState
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.units import format_bytes, format_link_speed, format_seconds, in_seconds, nanoseconds
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.measurements.history import history_of
from hvgui.gui.measurements.ring_buffers import Line
from tests.harness.window.drawings.pairs import Pair, delay_ns_of, is_settled, start_ns_of, tasks_of, visible


def drawn_pairs(dialog: JobDialog) -> Iterator[Pair]:
    job = dialog.job
    if job.phase not in (JobPhase.DRAFTING, JobPhase.DONE) or not is_settled(dialog) or is_imported(job.cluster):
        return
    tasks = {task.vm: task for task in tasks_of(dialog) if _has_all_passes(task)}
    if dialog.graphs.isVisible() and (task := tasks.get(job.shown_vm)):
        yield from _of_passes(dialog, task)
        yield from _of_memory_line(dialog, task)
        yield from _of_other_lines(dialog, task)
    if dialog.several_vms is not None:
        yield from _of_rows(dialog, tasks)


def listed_pairs(dialog: JobDialog) -> Iterator[Pair]:
    yield from _of_networks(dialog)
    yield from _of_targets(dialog)


def _has_all_passes(task: Task) -> bool:
    if task.kind is not TaskKind.LIVE_MIGRATION or task.state is not TaskState.SUCCEEDED or task.result is None:
        return False
    return bool(task.result.memory_passes) and task.result.memory_passes[0].number == 1


def _moments_of(dialog: JobDialog, task: Task) -> list[float]:
    """Return when the setup, the copying and the blackout begin, and when the migration ends."""
    pause_ns = task.ended_ns - nanoseconds(task.result.blackout_seconds)
    moments_ns = (start_ns_of(task), task.result.memory_passes[0].started_ns, pause_ns, task.ended_ns)
    return [in_seconds(moment_ns + delay_ns_of(dialog)) for moment_ns in moments_ns]


# One VM


def _of_passes(dialog: JobDialog, task: Task) -> Iterator[Pair]:
    chart = dialog.graphs.passes
    if not chart.isVisible():
        return
    *passes, blackout = chart.bars
    recorded = task.result.memory_passes
    yield Pair("the number of passes", len(passes), len(recorded))
    yield Pair("the bar of the blackout", blackout.seconds, task.result.blackout_seconds)
    yield Pair("the height of the blackout", blackout.to_send_bytes, recorded[-1].rest_bytes)
    yield Pair("the line of the switch", blackout.threshold_bytes, recorded[-1].threshold_bytes)
    for bar, memory_pass in zip(passes, recorded, strict=False):
        yield Pair(f"the time of {bar.title}", bar.seconds, in_seconds(memory_pass.ended_ns - memory_pass.started_ns))
        if bar.to_send_bytes:
            yield Pair(f"the height of {bar.title}", bar.to_send_bytes, memory_pass.memory_bytes)


def _of_memory_line(dialog: JobDialog, task: Task) -> Iterator[Pair]:
    chart = dialog.graphs.memory
    if not chart.isVisible():
        return
    start, copy_start, pause, end = _moments_of(dialog, task)
    ends = [moment for band in chart.drawing.bands for moment in (band.start_seconds, band.end_seconds)]
    for shown, recorded in zip(ends, (start, copy_start, pause, end), strict=True):
        yield Pair("an end of the setup or the blackout", shown, recorded, tolerance=0.0)
    (curve,) = chart.curves
    times, values = curve.measured
    yield from _of_earlier_memory(dialog, task, curve.measured)
    if dialog.job.phase is JobPhase.DRAFTING:
        yield Pair("the memory of a draft", float(values[-1]), dialog.job.cluster.vms[task.vm].assigned_bytes)
        times, values = curve.forecast
    first_bytes = task.result.memory_passes[0].memory_bytes
    yield Pair("the memory left at the start", float(np.interp(start + 0.001, times, values)), first_bytes, 0.05)
    yield Pair("the memory left at the end", float(np.interp(end + 0.001, times, values)), 0)


def _of_earlier_memory(dialog: JobDialog, task: Task, line: Line) -> Iterator[Pair]:
    """Until a migration begins, its line is the memory that was assigned."""
    times, values = line
    start = _moments_of(dialog, task)[0]
    sampled_times, _, _, assigned, _ = history_of(dialog.bridge).vm_series(task.vm, float(times[0]))
    _, shown, sampled = np.intersect1d(times[times < start - 0.001], sampled_times, return_indices=True)
    if len(shown) and np.isfinite(assigned[sampled[-1]]):
        yield Pair("the memory before the start", float(values[shown[-1]]), float(assigned[sampled[-1]]))


def _of_other_lines(dialog: JobDialog, task: Task) -> Iterator[Pair]:
    graphs = dialog.graphs
    is_draft = dialog.job.phase is JobPhase.DRAFTING
    *_, end = _moments_of(dialog, task)
    if graphs.network.isVisible():
        curve = graphs.network.curve("Migration")
        times, rates = curve.forecast if is_draft else curve.measured
        sent_bytes = float((np.diff(times) * rates[1:]).sum())
        yield Pair("the area below the network's line", sent_bytes, task.result.sent_bytes, 0.02)
        if is_draft and (readings := dialog.job.scene().preview):
            times, rates = graphs.network.curve("Memory changes").forecast
            recorded = [progress.dirty_bytes_per_second for progress in readings.progress]
            yield Pair("the line of the memory's changes", rates.tolist(), recorded)
            if recorded:
                last_seconds = end - in_seconds(task.ended_ns - readings.progress[-1].time_ns)
                yield Pair("the end of the memory's changes", float(times[-1]), last_seconds, tolerance=0.0)
    if graphs.buffer.isVisible() and is_draft:
        full_seconds = dialog.job.cluster.vms[task.vm].clients.video.buffer_seconds
        times, buffered = graphs.buffer.curve("Buffer").forecast
        yield Pair("the full buffer", float(buffered.max()), full_seconds)
        used_seconds = min(full_seconds, task.result.blackout_seconds)
        yield Pair("the dent in the buffer", full_seconds - float(buffered.min()), used_seconds, 0.05)
        if used_seconds < full_seconds:
            yield Pair("the moment of the dent", float(times[buffered.argmin()]), end, tolerance=0.0)


# Several VMs


def _of_rows(dialog: JobDialog, tasks: dict[int, Task]) -> Iterator[Pair]:
    table = dialog.several_vms.table
    cluster = dialog.job.cluster
    is_draft = dialog.job.phase is JobPhase.DRAFTING
    for vm, row in zip(table.model.keys, table.rows(), strict=True):
        task = tasks.get(vm)
        if task is None or vm not in cluster.vms or row.reason:
            continue
        names = [cluster.vms[vm].name, cluster.nodes[task.target].name]
        yield Pair("the names in a row", [row.name, row.target.partition(",")[0]], names)
        yield Pair("the time in a row", row.takes, format_seconds(in_seconds(task.ended_ns - start_ns_of(task))))
        yield Pair("the stages of a lane", [bar.stage.value for bar in row.stretches], ["Set up", "Copy", "Blackout"])
        moments = _moments_of(dialog, task)
        for bar, start, end in zip(row.stretches, moments, moments[1:], strict=False):
            yield Pair("the start of a lane's bar", in_seconds(bar.start_ns), start, tolerance=0.0)
            yield Pair("the end of a lane's bar", in_seconds(bar.end_ns), end, tolerance=0.0)
            yield Pair("the look of a lane's bar", bar.is_forecast, is_draft)
        if is_draft:
            yield Pair("the size in a row", row.cells[0].text, format_bytes(cluster.vms[vm].assigned_bytes))
        else:
            yield Pair("the blackout in a row", row.cells[1].text, format_seconds(task.result.blackout_seconds))


# The form


def _of_networks(dialog: JobDialog) -> Iterator[Pair]:
    """A migration is as fast as the slower end of its network."""
    job = dialog.job
    for form in visible(dialog, "MigrateForm"):
        cluster = job.cluster
        ends = {cluster.vms[job.vms[0]].owner, form.choices.target} - {None}
        for choice in form.network.control.choices:
            for network in cluster.networks.values():
                if speed := re.fullmatch(rf"(?:Automatic: )?{re.escape(network.name)}, (.+?)(?: \(.*)?", choice.title):
                    slowest = min(cluster.links[node, network.id].bytes_per_second for node in ends)
                    yield Pair("the speed of a network", speed[1], format_link_speed(slowest))


def _of_targets(dialog: JobDialog) -> Iterator[Pair]:
    cluster = dialog.job.cluster
    for targets in visible(dialog, "TargetList"):
        for row in targets.rows:
            if row.node is not None and row.free.endswith(" free"):
                free = format_bytes(max(0, cluster.free_bytes_on(row.node)))
                yield Pair("a node's row", [row.name, row.free], [cluster.nodes[row.node].name, f"{free} free"])
