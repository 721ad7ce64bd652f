"""The verdict and the steps of the import dialog: from the forecast at first, and then from the real imports."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

import numpy as np

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.ids import LunId
from hvgui.cluster.tasks import Task, TaskKind, TaskState
from hvgui.cluster.units import format_bytes, format_seconds, in_seconds
from hvgui.gui.copies.copy_plan import CopyDraft, CopyPlan, are_linux
from hvgui.gui.copies.import_progress import ImportRun
from hvgui.gui.kit.live_dialog import format_time_left
from hvgui.gui.kit.step_bar import BarStep
from hvgui.gui.look.translate import tr
from hvgui.gui.model.wording import node_name
from hvgui.lab.forecasts.forecast_words import will_fail
from hvgui.lab.forecasts.preview import Metric, Preview, PreviewQuestion
from hvgui.requests.problems import blockers

Verdict = tuple[str, str]
"""A text and its tone."""

_NOTICED_FACTOR = 1.5
"""The verdict mentions latency if it increases by at least this factor."""
_SECONDS_AFTER = 15.0


@dataclass(frozen=True)
class Watched:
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


def watched_of(cluster: Cluster, draft: CopyDraft, plan: CopyPlan) -> Watched:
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
    return Watched(tr("Activity of {place}", place=where), luns, copying)


def question_of(plan: CopyPlan, watched: Watched) -> PreviewQuestion:
    """Return the question whose answer provides the dashed lines and the times."""
    metrics = (*watched.copying, *watched.traffic, *watched.latencies)
    return PreviewQuestion(plan.requests, metrics, min_seconds=30.0, seconds_after=_SECONDS_AFTER, assesses=True)


def forecast_verdict(cluster: Cluster, plan: CopyPlan, preview: Preview, watched: Watched) -> Verdict:
    """Say what will happen, and what it makes worse."""
    words, tone = _outcome(cluster, plan, preview, watched)
    return (words, tone) if tone == "bad" else preview.consequences.added_to(words, tone)


def _outcome(cluster: Cluster, plan: CopyPlan, preview: Preview, watched: Watched) -> Verdict:
    refusal = next(iter(blockers(preview.refusals)), None)
    if refusal is not None:
        return str(refusal), "bad"
    failed = next((one for one in preview.tasks if one.state is not TaskState.SUCCEEDED), None)
    if failed is not None:
        return will_fail(failed.message), "bad"
    subject, nodes = _subject(cluster, plan)
    if preview.duration_seconds is None:
        span = format_seconds(float(preview.seconds[-1]))
        return tr("{vms} won't be ready within {span}, where the forecast ends.", vms=subject, span=span), "warning"
    not_started = [one.message for one in preview.events if one.code == "not-started"]
    values = {"vms": subject, "nodes": nodes, "span": format_seconds(preview.duration_seconds)}
    if not not_started and all(one.then_start for one in plan.requests):
        sentence = tr("{vms} will run on {nodes} in about {span}.", **values)
    elif preview.duration_seconds:
        sentence = tr("{vms} will be on {nodes} in about {span}.", **values)
    else:
        sentence = tr("{vms} will be on {nodes} immediately, because no files are copied.", **values)
    if not_started:
        why = not_started[0].partition(". ")[2] or not_started[0]
        words = "It won't start: {why}" if len(plan.copies) == 1 else "{count} of them won't start: {why}"
        return f"{sentence} {tr(words, count=len(not_started), why=why)}", "warning"
    if plan.warnings:
        return f"{sentence} {plan.warnings[0]}", "warning"
    return f"{sentence} {_effect_on_others(preview, watched)}".strip(), "good"


def _subject(cluster: Cluster, plan: CopyPlan) -> tuple[str, str]:
    """Return the new VMs and their nodes in words."""
    owners = {one.after.owner for one in plan.copies if one.after is not None}
    nodes = node_name(cluster, next(iter(owners))) if len(owners) == 1 else tr("{count} nodes", count=len(owners))
    vms = plan.copies[0].name if len(plan.copies) == 1 else tr("{count} virtual machines", count=len(plan.copies))
    return vms, nodes


def _effect_on_others(preview: Preview, watched: Watched) -> str:
    is_copying = sum((preview.values[one] for one in watched.copying), np.zeros(len(preview.seconds))) > 0.0
    if not is_copying.any() or not any(preview.values[one][0] for one in watched.traffic):
        return ""
    latency = preview.values[watched.latencies[0]]
    before, during = float(latency[0]), float(np.median(latency[is_copying]))
    if during < _NOTICED_FACTOR * before:
        return ""
    return tr(
        "While it's copied, other VMs' disks will answer in {during} instead of {before}.",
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
