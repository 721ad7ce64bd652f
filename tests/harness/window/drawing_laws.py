"""What a job's dialog draws and lists equals the lab's records. Each story checks every frame that it comes across.

The expectations come from the records, the newest sample and the forecast, and never from the code that draws.
"""

import re
from collections import Counter
from collections.abc import Iterator
from weakref import WeakKeyDictionary

import numpy as np
import pytest

from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.records.tasks import Phase, Task, TaskKind, TaskState
from hvgui.cluster.results.metrics import DiskActivity
from hvgui.cluster.rules.measurements.copy_speeds import drive_bytes_per_second
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.units import format_bytes, in_seconds
from hvgui.gui.graphs.live_chart import LiveChart
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.jobs.graphs.graph import JobGraph
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.jobs.vm_table.table import VmTable
from hvgui.gui.model.labels.jobs import format_time_left
from tests.harness.window.card_laws import JOBS
from tests.harness.window.drawings import blocks, figures, imports, lines, migrations, room
from tests.harness.window.drawings.pairs import Pair, delay_ns_of, is_settled, start_ns_of, tasks_of

_SLOW_SECONDS = 0.020
_MEMORY_COLUMNS = {
    "Assigned": "vm_memory_bytes",
    "Demand": "vm_memory_demand_bytes",
    "Balloon": "vm_memory_balloon_bytes",
}
_COPYING_KINDS = (TaskKind.IMPORT, TaskKind.CLONE, TaskKind.STORAGE_MIGRATION)


def drawn_pairs(dialog: JobDialog) -> Iterator[Pair]:
    """Yield what the graphs and bars of a dialog show, each with its record."""
    charts = [chart for chart in dialog.findChildren(LiveChart) if chart.isVisible() and chart.drawing is not None]
    titles = Counter(chart.accessibleName() for chart in charts)
    yield Pair("the most graphs with one title", max(titles.values(), default=1), 1)
    for chart in charts:
        yield Pair("the line of the present", chart.now_seconds, in_seconds(dialog.bridge.time_ns), tolerance=0.0)
        for limit in chart.limits:
            yield Pair(f"the limit '{limit.label}'", limit.value, _recorded_limit(dialog, limit.label))
        yield from _of_newest_sample(dialog, chart)
    for stage in dialog.findChildren(JobGraph):
        if stage.isVisible() and stage.view is not None:
            yield from _of_written_line(dialog, stage)
            yield from _of_phases(dialog, stage)
            yield from _of_row_labels(dialog)
            yield from _of_latency(dialog, stage)
    if type(dialog.job).__name__ == "MigrateJob":
        yield from migrations.drawn_pairs(dialog)
    if type(dialog.job).__name__ == "ImportJob":
        yield from imports.drawn_pairs(dialog)
    yield from room.drawn_pairs(dialog)
    yield from blocks.drawn_pairs(dialog)
    yield from figures.drawn_pairs(dialog)
    yield from _of_slots(dialog)


def listed_pairs(dialog: JobDialog) -> Iterator[Pair]:
    """Yield the figures in the lists of a form, each with its record."""
    if dialog.job.phase is JobPhase.DRAFTING and not dialog.job.draft.is_checking:
        yield from migrations.listed_pairs(dialog)
        yield from room.listed_pairs(dialog)
        yield from lines.agreeing_pairs(dialog)


# Limits and lines


def _recorded_limit(dialog: JobDialog, label: str) -> float | None:
    """None: this law doesn't know the limit yet, which breaks it."""
    cluster = dialog.job.cluster
    if label == "Slow, 20 ms":
        return _SLOW_SECONDS
    if label == "Limit of the drive":
        rates = {drive_bytes_per_second(drive) for drive in (None, *cluster.node_drives.values())}
        (shown,) = dialog.findChild(JobGraph).chart.limits
        return shown.value if shown.value in rates else None
    if label.startswith("Limit of "):
        return next(san.bytes_per_second for san in cluster.sans.values() if label == f"Limit of {san.name}")
    if label == "What the guest sees":
        return next(disk.size_bytes for disk in dialog.job.vm.disks if disk.slot == dialog.form.try_drive.job.slot)
    if type(dialog.job).__name__ != "MemoryJob":
        return None
    outlook = dialog.job.outlook
    vm = outlook.shown_vm
    change = outlook.draft.changes.get(vm.id)
    settings = vm.memory.settings if change is None else change.request.settings
    return {
        "Minimum": settings.least_bytes,
        "Maximum": settings.most_bytes,
        "Static memory": settings.startup_bytes,
    }.get(label)


def _of_newest_sample(dialog: JobDialog, chart: LiveChart) -> Iterator[Pair]:
    """Each solid line passes through the newest sample."""
    sample = dialog.bridge.latest
    if sample is None:
        return
    for curve in chart.curves:
        times, values = curve.measured
        (places,) = np.nonzero(times == in_seconds(sample.time_ns))
        if len(places) == 1 and (recorded := _sampled_value(dialog, chart, curve.name)) is not None:
            yield Pair(f"the line '{curve.name}'", float(values[places[0]]), recorded)


def _sampled_value(dialog: JobDialog, chart: LiveChart, name: str) -> float | None:
    job = dialog.job
    sample = dialog.bridge.latest
    title = chart.accessibleName()
    if type(job).__name__ == "MemoryJob" and chart is dialog.graphs.chart:
        column = getattr(sample, _MEMORY_COLUMNS[name])
        vm = dialog.job.outlook.shown_vm
        return float(column[vm.id]) if vm.is_running and vm.id < len(column) else None
    disks = sample.disks
    if not isinstance(disks, DiskActivity):
        return None
    if type(job).__name__ == "AddDiskJob" and title.endswith("reads and writes") and len(chart.curves) == 1:
        table = _table_in(dialog)
        vm = job.vm if table is None else job.cluster.vms[table.current_key]
        rates = disks.of_guest(vm.id)
        slots = {disk.slot for disk in vm.disks} - (job.added.slots if table is None else set())
        # The sample may still have a disk that was removed.
        return sum(rate for slot, rate in rates.items() if slot in slots)
    san = next((san for san in job.cluster.sans.values() if title == f"Traffic of {san.name}"), None)
    if san is not None and name == "VMs":
        return float(disks.entry_bytes_per_second[disks.lun_san[disks.entry_lun] == san.id].sum())
    return None


# The stage


def _of_written_line(dialog: JobDialog, stage: JobGraph) -> Iterator[Pair]:
    job = dialog.job
    if not stage.chart.isVisible() or stage.view.name != "progress" or not is_settled(dialog) or not stage.chart.curves:
        return
    table = _table_in(dialog)
    (curve,) = (curve for curve in stage.chart.curves if curve.name in ("Written", "Written (assumed)"))
    written_bytes = float(curve.measured[1][-1])
    yield Pair("the falls of the written line", int((np.diff(curve.measured[1]) < 0).sum()), 0)
    if job.phase is JobPhase.DRAFTING:
        yield Pair("what a draft has written", written_bytes, 0)
    elif job.phase is JobPhase.DONE:
        yield Pair("what a finished job has written", written_bytes, stage.chart.goal)
    elif len(job.parts) == 1 and job.written_ns is None and (progress := job.parts[0].progress):
        is_writing = progress.phase in (Phase.CREATING_DISKS, Phase.COPYING_FILES) and progress.rest_bytes
        if is_writing:
            yield Pair("what is written", written_bytes, progress.sent_bytes)
    if job.phase is JobPhase.DRAFTING and len(curve.forecast[1]):
        yield Pair("the end of the forecast line", float(curve.forecast[1][-1]), stage.chart.goal)
    if type(job).__name__ == "AddDiskJob":
        tasks = [task for task in tasks_of(dialog) if table is None or task.vm == table.current_key]
        fixed = [disk for task in tasks for disk in task.added_disks.created if disk.kind is DiskKind.FIXED]
        yield Pair("all that is to be written", stage.chart.goal, sum(disk.file_bytes for disk in fixed), 0.001)


def _recorded_phases(task: Task) -> Iterator[tuple[str, int, int]]:
    start_ns = start_ns_of(task)
    if task.kind is TaskKind.ADD_DISKS:
        yield "Write", start_ns, task.added_disks.attached_ns
        yield "Format", task.added_disks.attached_ns, task.ended_ns
    elif task.kind is TaskKind.START:
        yield "Start", start_ns, task.ended_ns
    else:
        yield "Copy" if task.kind in _COPYING_KINDS else "Write", start_ns, task.ended_ns


def _table_in(dialog: JobDialog) -> VmTable | None:
    return next((table for table in dialog.findChildren(VmTable) if table.isVisible()), None)


def _of_phases(dialog: JobDialog, stage: JobGraph) -> Iterator[Pair]:
    """The bands and the rows of a draft or of a finished job begin and end with its tasks."""
    job = dialog.job
    if job.phase not in (JobPhase.DRAFTING, JobPhase.DONE) or not is_settled(dialog) or stage.view.name == "traffic":
        return
    tasks = tasks_of(dialog)
    if any(task.state is not TaskState.SUCCEEDED for task in tasks):
        return
    table = _table_in(dialog)
    if table is not None or stage.rows.isVisible():
        rows = stage.rows.rows if table is None else table.rows()
        stretches = [stretch for row in rows for stretch in row.stretches if not stretch.is_mark]
        shown = [(bar.stage.value, in_seconds(bar.start_ns), in_seconds(bar.end_ns)) for bar in stretches]
    elif job.drawn_range is not None:
        return
    else:
        bands = [band for band in stage.chart.drawing.bands if not band.is_line]
        shown = [(band.label.partition(":")[0], band.start_seconds, band.end_seconds) for band in bands]
    delay_ns = delay_ns_of(dialog)
    phases = [phase for task in tasks for phase in _recorded_phases(task)]
    recorded = [(name, in_seconds(start + delay_ns), in_seconds(end + delay_ns)) for name, start, end in phases]
    recorded = sorted((name, start, end) for name, start, end in recorded if end > start)
    shown.sort()
    yield Pair("the phases", [name for name, _, _ in shown], [name for name, _, _ in recorded])
    for (name, *ends), (_, *recorded_ends) in zip(shown, recorded, strict=False):
        for shown_seconds, recorded_seconds in zip(ends, recorded_ends, strict=True):
            yield Pair(f"an end of the phase '{name}'", shown_seconds, recorded_seconds, tolerance=0.0)


def _of_row_labels(dialog: JobDialog) -> Iterator[Pair]:
    """The row of each of several VMs names where its disk or its copy goes, and how long that takes."""
    job = dialog.job
    table = _table_in(dialog)
    if job.phase not in (JobPhase.DRAFTING, JobPhase.DONE) or not is_settled(dialog) or table is None:
        return
    cluster = job.cluster
    tasks = tasks_of(dialog)
    if is_imported(cluster) or any(task.state is not TaskState.SUCCEEDED for task in tasks):
        return
    vms = job.forecast.preview.vms if job.phase is JobPhase.DRAFTING else cluster.vms.values()
    ids = {vm.name: vm.id for vm in vms}
    for row in table.rows():
        own = [task for task in tasks if task.vm == ids.get(row.name)]
        if not own:
            continue
        if seconds := in_seconds(sum(task.ended_ns - start_ns_of(task) for task in own)):
            yield Pair("the time of a row", row.takes.removesuffix(" (assumed)"), format_time_left(seconds))
        if own[0].kind.creates_vm:
            node = cluster.nodes[own[0].target].name
            yield Pair("the node of a row", node in row.target.split(", "), True)
        elif own[0].added_disks and (disk := own[0].added_disks.disks[0]).volume in cluster.volumes:
            _, controller, location = disk.slot
            place = [f"{controller}:{location}", cluster.volumes[disk.volume].name]
            yield Pair("the place of a row", [row.cells[1].text.split()[1], row.target], place)


def _of_latency(dialog: JobDialog, stage: JobGraph) -> Iterator[Pair]:
    job = dialog.job
    lane = stage.chart if stage.view.name == "latency" else stage.lower_chart
    if not lane.isVisible() or job.phase is not JobPhase.DRAFTING or not is_settled(dialog):
        return
    if stage.chart.isVisible():
        yield Pair("the time axis of the latency", list(lane.shown_span), list(stage.chart.shown_span))
    loads = [load for series in job.forecast.preview.storage_loads.values() for load in series.loads]
    if len(job.forecast.preview.storage_loads) != 1 or not all(load.has_other_vms for load in loads):
        return
    mean = lane.curves[0]
    highest_seconds = max(load.usual_seconds + load.added_seconds for load in loads)
    yield Pair("the highest mean latency", float(mean.forecast[1].max()), highest_seconds)
    times, high_edge = mean.edges[1]
    highest_seconds = max(load.range_seconds[1] for load in loads[1:])
    yield Pair(
        "the top of the latency's range", float(high_edge[times > lane.now_seconds + 0.01].max()), highest_seconds
    )
    if count := re.search(r"of ([\d,]+) other VMs", lane.accessibleName()):
        counts = {load.slowed_vm_bits.bit_count() for load in loads} | {job.forecast.preview.slow_disks.vm_count}
        shown_count = int(count[1].replace(",", ""))
        yield Pair("the VMs that wait", shown_count, shown_count if shown_count in counts else max(counts))


# Cards


def _of_slots(dialog: JobDialog) -> Iterator[Pair]:
    job = dialog.job
    if type(dialog).__name__ != "AddDiskDialog" or is_imported(job.cluster):
        return
    sizes = {disk.slot: disk.size_bytes for disk in (*job.added.disks, *job.vm.disks)}
    cards = [card for card in dialog.graphs.slots.cards if card.size_bytes]
    if len(cards) == len(sizes):  # Otherwise a card stands for several disks.
        for card in cards:
            yield Pair("the size on a disk's card", card.detail.rpartition(" of ")[2], format_bytes(sizes[card.slot]))


def watch_drawings(monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    """The body of the fixture that fails a story if a dialog in a lab has shown something else than its record."""
    faults: dict[str, str] = {}
    first_revisions: WeakKeyDictionary[JobDialog, int] = WeakKeyDictionary()
    redraw = JobDialog.redraw

    def redraw_and_check(dialog: JobDialog) -> None:
        redraw(dialog)
        job = dialog.job
        if not dialog._can_show_job or type(job).__name__ not in JOBS or not job.backend.is_simulated:
            return
        if dialog.bridge.is_in_past or dialog._open_experiment is not None:
            return
        pairs = list(drawn_pairs(dialog))
        # After a change of the lab, a form works out its lists in steps.
        if first_revisions.setdefault(dialog, dialog.bridge.revision) == dialog.bridge.revision:
            pairs += listed_pairs(dialog)
        for pair in pairs:
            if not pair.is_equal:
                faults.setdefault(pair.subject, f"{dialog.windowTitle()} shows {pair.shown}, not {pair.recorded}")

    monkeypatch.setattr(JobDialog, "redraw", redraw_and_check)
    yield
    assert not faults, faults
