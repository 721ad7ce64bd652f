"""Shows the verdict and steps of imports: first from the forecast, then from the requests until the VMs run."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from math import inf

import numpy as np
from PySide6.QtCore import QObject
from PySide6.QtWidgets import QTreeWidget, QTreeWidgetItem, QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.tasks import Task, TaskKind, TaskState
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.brief import Brief, Detail, Remark, brief_of, rests_on
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.ids import LunId
from hvgui.cluster.values.units import format_bytes, format_seconds, in_seconds
from hvgui.gui.features.vms.import_export.import_plan import CopyDraft, CopyPlan, PlannedCopy, are_linux
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.model.labels.jobs import format_time_left
from hvgui.gui.model.labels.remarks import remarks_of
from hvgui.gui.model.labels.vms import node_name
from hvgui.gui.model.request_tracking import RequestTracker, TrackedRequest
from hvgui.gui.style.icons import icon
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import hbox, push_button, spring, vbox
from hvgui.gui.widgets.forms.lists import listing
from hvgui.gui.widgets.progress import BarStep
from hvgui.lab.forecasts.forecast_text import will_fail
from hvgui.lab.forecasts.preview import Metric, Preview, PreviewQuestion
from hvgui.lab.messages.frames import Frame, Opening
from hvgui.requests.checks.start_checks import start_problems
from hvgui.requests.core.problems import blockers
from hvgui.requests.vms.import_and_clone import CancelImport

Verdict = tuple[str, str]
"""A text and its tone."""

_NOTICED_FACTOR = 1.5
"""The verdict mentions latency if it increases by at least this factor."""
_SECONDS_AFTER = 15.0


@dataclass(kw_only=True)
class ImportRun(TrackedRequest):
    """The import of one VM.

    It `is_over` when its files are complete, and `is_complete` once it has also been started.
    """

    planned: PlannedCopy
    machine: VirtualMachine | None = None
    """The VM as the cluster has it, or last had it."""
    copied_share: float = 0.0
    start: Task | None = None
    """The task that starts the VM, running or finished."""
    not_started: str = ""
    """Why the VM wasn't started."""

    @property
    def starts(self) -> bool:
        """Whether the VM is to be started."""
        return self.planned.request is not None and self.planned.request.then_start

    @property
    def is_copying(self) -> bool:
        """Whether it can be canceled."""
        return self.task is not None and not self.is_over

    @property
    def is_complete(self) -> bool:
        """Whether the import and the start have both finished."""
        if not (self.went_well and self.starts):
            return self.is_over
        return bool(self.not_started) or (self.start is not None and self.start.state.has_ended)

    @property
    def failure(self) -> str:
        """Why there is no VM, or why it isn't running although it should be. Empty if there is no problem so far."""
        failed = (one for one in (self.last, self.start) if one is not None and one.state.has_ended)
        messages = (f"{one.message.rstrip('.')}." for one in failed if one.state is not TaskState.SUCCEEDED)
        return self.refused or self.not_started or next(messages, "")

    @property
    def status(self) -> tuple[str, str, str]:
        """Its text in the list, with the name and the tone of an icon."""
        if self.failure:
            is_cancelled = self.last is not None and self.last.state is TaskState.CANCELLED
            return (self.failure, "x", "muted") if is_cancelled else (self.failure, "circle-x", "bad")
        if self.is_complete:
            return (tr("Started") if self.starts else tr("Added"), "circle-check", "good")
        copying = tr("Copying: {percent} %", percent=int(100 * self.copied_share))
        return (tr("Starting") if self.is_over else copying, "hourglass", "muted")


class ImportRuns(RequestTracker):
    """Sends all imports in their order."""

    def __init__(self, bridge: Bridge, copies: Sequence[PlannedCopy], parent: QObject) -> None:
        self.runs = [ImportRun(name=one.name, request=one.request, planned=one) for one in copies]
        super().__init__(bridge, self.runs, parent)
        self.was_undone = False
        """Whether the lab has returned to a moment before all requests."""
        self._starts: dict[int, Task] = {}

    @property
    def are_complete(self) -> bool:
        """Whether all imports and starts have finished."""
        return all(run.is_complete for run in self.runs)

    def cancel(self, runs: Sequence[ImportRun]) -> None:
        """Cancel some of the imports. Refusals are shown as a notice in the window."""
        for run in runs:
            if run.task is not None and run.is_copying:
                self._bridge.submit(CancelImport(task=run.task))

    def _take_ended(self, tasks: tuple[Task, ...]) -> None:
        super()._take_ended(tasks)
        # At a high speed, a start may have ended before the answer to its import has arrived.
        for task in tasks:
            if task.kind is TaskKind.START and not self.are_complete:
                self._starts.setdefault(task.vm, task)

    def _look(self, news: object) -> None:
        super()._look(news)
        if self._is_past:
            return
        cluster = self._bridge.cluster
        progress = {one.task: one for one in news.migrations} if isinstance(news, Frame) else {}
        for run in self.runs:
            if run.last is None or run.refused:
                continue
            if run.machine is None or not run.is_complete:
                run.machine = cluster.vms.get(run.last.vm, run.machine)
            now = progress.get(run.last.id)
            if run.went_well:
                run.copied_share = 1.0
            elif now is not None:
                run.copied_share = now.sent_bytes / max(1, now.sent_bytes + now.rest_bytes)
            if not run.is_complete and run.went_well:
                self._look_at_start(run, cluster.vms.get(run.last.vm))

    def _look_at_start(self, run: ImportRun, vm: VirtualMachine | None) -> None:
        cluster = self._bridge.cluster
        ended = None if vm is None else self._starts.get(vm.id)
        if ended is not None and (ended.ended_ns or 0) <= self._bridge.time_ns:
            run.start = ended
        elif vm is not None and vm.task is not None:
            run.start = cluster.tasks.get(vm.task)
        elif vm is None or not vm.state.holds_memory:
            why = next(iter(blockers(start_problems(cluster, vm))), "") if vm is not None else ""
            run.not_started = tr("{vm} was added, but not started. {why}", vm=run.name, why=str(why)).strip()

    def _take_world(self, opening: Opening) -> None:
        if self._is_past:
            return
        cluster = self._bridge.cluster
        guids = {vm.guid for vm in cluster.vms.values()}
        was_cancelled = any(run.last is not None and (run.last.ended_ns or inf) < opening.time_ns for run in self.runs)
        self.was_undone = not was_cancelled and not any(
            run.planned.after is not None and run.planned.after.guid in guids for run in self.runs
        )
        self._starts = {vm: task for vm, task in self._starts.items() if (task.ended_ns or 0) <= opening.time_ns}
        for run in self.runs:
            if run.start is not None and run.start.vm not in self._starts:
                run.start = None
        super()._take_world(opening)
        self._look(None)


class ImportList(QWidget):
    """Lists the new VMs with their problems, and later with their progress."""

    def __init__(self) -> None:
        super().__init__()
        titles = (tr("Virtual machine"), tr("Node"), tr("Size"), tr("Status"))
        self.tree = listing("imports", tr("New virtual machines"), titles, self, widths=(140, 90, 70))
        self.tree.setSelectionMode(QTreeWidget.SelectionMode.ExtendedSelection)
        self.cancel_some = push_button(tr("Cancel se&lected"), "cancel chosen", parent=self)
        self.cancel_some.hide()
        self.setLayout(vbox((self.tree, 1), hbox(spring(), self.cancel_some), margins=0, spacing=4))
        self._shown: list[tuple[str, ...]] = []

    @property
    def selected_rows(self) -> list[int]:
        """The numbers of the selected VMs."""
        return sorted(index.row() for index in self.tree.selectionModel().selectedRows())

    def show_copies(self, cluster: Cluster, copies: Sequence[PlannedCopy], runs: Sequence[ImportRun]) -> None:
        """Show the plan, or the progress if there are runs. Rows keep their selection."""
        states = [run.status for run in runs] or [_planned_status(one) for one in copies]
        lines = [
            (one.name, node_name(cluster, one.after.owner) if one.after else "–", format_bytes(one.size_bytes), *state)
            for one, state in zip(copies, states, strict=True)
        ]
        if len(lines) != len(self._shown):
            self.tree.clear()
            self.tree.addTopLevelItems([QTreeWidgetItem() for _ in lines])
            self._shown = [()] * len(lines)
        for number, (line, shown) in enumerate(zip(lines, self._shown, strict=True)):
            item = self.tree.topLevelItem(number)
            if item is not None and line != shown:
                for column, text in enumerate(line[:4]):
                    item.setText(column, text)
                item.setToolTip(3, line[3])
                item.setIcon(3, icon(line[4], line[5]))
        self._shown = list(lines)
        self.cancel_some.setVisible(any(run.is_copying for run in runs))
        can_cancel = bool(runs) and any(runs[row].is_copying for row in self.selected_rows)
        self.cancel_some.setEnabled(can_cancel)
        self.cancel_some.setToolTip("" if can_cancel else tr("Select virtual machines that are being copied."))


def _planned_status(copy: PlannedCopy) -> tuple[str, str, str]:
    found = blockers(copy.problems)
    if found:
        return (str(found[0]), "circle-x", "bad")
    if copy.problems:
        return (" ".join(map(str, copy.problems)), "alert-triangle", "warning")
    return (tr("Ready"), "circle-check", "muted")


@dataclass(frozen=True)
class WatchedStorage:
    """What the graph shows: the storage that gets the files, and the new VMs."""

    title: str
    luns: tuple[LunId, ...]
    copying: tuple[Metric, ...]

    @property
    def traffic(self) -> tuple[Metric, ...]:
        """What running VMs read and write there."""
        return tuple(("lun_bytes_per_second", lun) for lun in self.luns)

    @property
    def latencies(self) -> tuple[Metric, ...]:
        """The LUNs of one storage system have the same latency, so one of them is enough."""
        return tuple(("lun_latency_seconds", lun) for lun in self.luns[:1])


def watched_of(cluster: Cluster, draft: CopyDraft, plan: CopyPlan) -> WatchedStorage:
    """Return the volumes that get files. A dedicated LUN has no other VMs, so its whole storage system is shown."""
    homes = list(plan.needs) or ([draft.place] if isinstance(draft.place, tuple) else [])
    places: dict[str, list[LunId]] = {}
    for volume, lun in homes:
        if volume is not None and volume in cluster.volumes:
            places[cluster.volumes[volume].name] = [cluster.volumes[volume].lun]
        elif lun is not None and lun in cluster.luns:
            san = cluster.sans[cluster.luns[lun].san]
            places[san.name] = [lun, *(one.id for one in cluster.luns.values() if one.san == san.id)]
    where = ", ".join(places) or (tr("the local disk") if homes else tr("the storage"))
    luns = tuple(dict.fromkeys(lun for found in places.values() for lun in found))
    copying = tuple(("vm_copy_bytes_per_second", one.after.id) for one in plan.copies if one.after is not None)
    return WatchedStorage(tr("Activity of {place}", place=where), luns, copying)


def question_of(plan: CopyPlan, watched: WatchedStorage) -> PreviewQuestion:
    """Return the question whose answer provides the dashed lines and the times."""
    metrics = (*watched.copying, *watched.traffic, *watched.latencies)
    return PreviewQuestion(plan.requests, metrics, min_seconds=30.0, seconds_after=_SECONDS_AFTER, assesses=True)


def forecast_brief(cluster: Cluster, plan: CopyPlan, preview: Preview, watched: WatchedStorage) -> Brief:
    """Say in one sentence what will happen, and below it what that makes worse."""
    refusal = next(iter(blockers(preview.refusals)), None)
    if refusal is not None:
        return Brief(str(refusal), Rating.BAD)
    failed = next((one for one in preview.tasks if one.state is not TaskState.SUCCEEDED), None)
    if failed is not None:
        return Brief(will_fail(failed.message), Rating.BAD)
    not_started = [one.message for one in preview.events if one.code == "not-started"]
    remarks = list(remarks_of(plan.warnings, preview.consequences))
    if not_started:
        why = not_started[0].partition(". ")[2] or not_started[0]
        words = "It won't start: {why}" if len(plan.copies) == 1 else "{count} of them won't start: {why}"
        remarks.insert(0, Remark(Rating.WARNING, tr(words, count=len(not_started), why=why)))
    effect = Detail(tr("Effect on other VMs"), tuple(filter(None, (_effect_on_others(preview, watched),))))
    sentence = _outcome(cluster, plan, preview, starts=not not_started)
    rating = Rating.WARNING if preview.duration_seconds is None else Rating.GOOD
    return brief_of(sentence, rating, remarks, (effect, rests_on(preview.consequences)))


def _outcome(cluster: Cluster, plan: CopyPlan, preview: Preview, *, starts: bool) -> str:
    subject, nodes = _subject(cluster, plan)
    if preview.duration_seconds is None:
        span = format_seconds(float(preview.seconds[-1]))
        return tr("{vms} won't be ready within the forecast period of {span}.", vms=subject, span=span)
    values = {"vms": subject, "nodes": nodes, "span": format_seconds(preview.duration_seconds)}
    if starts and all(one.then_start for one in plan.requests):
        return tr("{vms} will run on {nodes} in about {span}.", **values)
    if preview.duration_seconds:
        return tr("{vms} will be on {nodes} in about {span}.", **values)
    return tr("{vms} will be on {nodes} immediately, because no files are copied.", **values)


def _subject(cluster: Cluster, plan: CopyPlan) -> tuple[str, str]:
    """Return the new VMs and their nodes in words."""
    owners = {one.after.owner for one in plan.copies if one.after is not None}
    nodes = node_name(cluster, next(iter(owners))) if len(owners) == 1 else tr("{count} nodes", count=len(owners))
    vms = plan.copies[0].name if len(plan.copies) == 1 else tr("{count} virtual machines", count=len(plan.copies))
    return vms, nodes


def _effect_on_others(preview: Preview, watched: WatchedStorage) -> str:
    is_copying = sum((preview.values[one] for one in watched.copying), np.zeros(len(preview.seconds))) > 0.0
    if not is_copying.any() or not any(preview.values[one][0] for one in watched.traffic):
        return ""
    latency = preview.values[watched.latencies[0]]
    before, during = float(latency[0]), float(np.median(latency[is_copying]))
    if during < _NOTICED_FACTOR * before:
        return ""
    return tr(
        "During the copy, the disk latency of other VMs will be {during} instead of {before}.",
        during=format_seconds(float(f"{during:.2g}")),
        before=format_seconds(float(f"{before:.2g}")),
    )


def progress_verdict(
    cluster: Cluster, plan: CopyPlan, runs: Sequence[ImportRun], seconds_left: float | None
) -> Verdict:
    """Say what is happening, and at the end what has happened."""
    subject, nodes = _subject(cluster, plan)
    failures = [run.failure for run in runs if run.failure]
    if not all(run.is_complete for run in runs):
        if all(run.is_over for run in runs):
            sentence = tr("Starting {vms} on {nodes}.", vms=subject, nodes=nodes)
        else:
            percent = int(100 * copied_share(runs))
            sentence = tr("Copying the files of {vms}: {percent} %.", vms=subject, percent=percent)
        if seconds_left is not None and seconds_left >= 1.0 and not failures:
            sentence += " " + tr("Ready in about {span}.", span=format_time_left(seconds_left))
        return sentence, "muted"
    if failures:
        is_error = any(run.status[2] == "bad" for run in runs)
        count = tr("{done} of {all} succeeded.", done=len(runs) - len(failures), all=len(runs))
        return failures[0] if len(runs) == 1 else f"{count} {failures[0]}", "bad" if is_error else "warning"
    tasks = [task for run in runs for task in (run.last, run.start) if task is not None]
    span = format_seconds(_last_end(tasks, min(task.asked_ns for task in tasks)))
    if all(run.starts for run in runs):
        sentence = tr("{vms} started on {nodes} after {span}.", vms=subject, nodes=nodes, span=span)
    else:
        sentence = tr("Added {vms} to {nodes} in {span}.", vms=subject, nodes=nodes, span=span)
    lasting = next((one for one in plan.warnings if one.code == "not-generalised"), None)
    return (sentence, "good") if lasting is None else (f"{sentence} {lasting}", "warning")


def copied_share(runs: Sequence[ImportRun]) -> float:
    """Return how much of all files has been copied, without those of imports that have failed."""
    counted = [run for run in runs if run.went_well or not run.is_over] or runs
    sizes = [max(1, run.planned.size_bytes) for run in counted]
    return sum(size * run.copied_share for size, run in zip(sizes, counted, strict=True)) / sum(sizes)


def _last_end(tasks: Sequence[Task], since_ns: int) -> float:
    return in_seconds(max((task.ended_ns or since_ns for task in tasks), default=since_ns) - since_ns)


def steps_of(
    draft: CopyDraft, plan: CopyPlan, preview: Preview | None, runs: Sequence[ImportRun], now_ns: int
) -> list[BarStep]:
    """Return the steps in the order in which they happen. Finished ones have their real duration."""
    copy_seconds = start_seconds = 0.0
    if preview is not None and preview.duration_seconds is not None:
        copy_seconds = _last_end([one for one in preview.tasks if one.kind is not TaskKind.START], preview.asked_ns)
        start_seconds = preview.duration_seconds - copy_seconds
    copies, started = [run.last for run in runs if run.last is not None], 0.0
    if copies and all(run.is_over for run in runs):
        asked_ns = min(task.asked_ns for task in copies)
        copy_seconds = _last_end(copies, asked_ns)
        starts = [run.start for run in runs if run.start is not None]
        if starts and all(run.is_complete for run in runs):
            start_seconds = max(0.0, _last_end(starts, asked_ns) - copy_seconds)
            started = sum(task.state is TaskState.SUCCEEDED for task in starts) / len(starts)
        elif starts and start_seconds:
            started = min(0.99, (in_seconds(now_ns - asked_ns) - copy_seconds) / start_seconds)
    if runs and all(run.is_over and not run.went_well for run in runs):
        copy_seconds = start_seconds = 0.0
    begun = float(bool(copies))
    steps = [BarStep(tr("Check"), 0.0, begun), BarStep(tr("Register") if draft.restores else tr("New ID"), 0.0, begun)]
    if not draft.in_place:
        size = sum(one.size_bytes for one in plan.copies)
        title = tr("Copy {size}", size=format_bytes(size)) if size else tr("Copy")
        steps.append(_timed(title, copy_seconds, copied_share(runs) if runs else 0.0))
    if draft.then_start:
        both = tr("Generalize, start") if are_linux(draft.sources) else tr("Sysprep, start")
        steps.append(_timed(both if draft.generalised and not draft.restores else tr("Start"), start_seconds, started))
    return steps


def _timed(title: str, seconds: float, done_share: float) -> BarStep:
    return BarStep(title, seconds or 1.0, done_share, format_seconds(seconds) if seconds else "")
