"""What the list of several VMs says about each of them. The answer spells out their problems."""

from __future__ import annotations

from hvgui.cluster.records.tasks import Phase, Task, TaskState
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import format_seconds
from hvgui.gui.features.migration.migrate.figures import whole_seconds
from hvgui.gui.features.migration.migrate.job import MigrateJob
from hvgui.gui.features.migration.migrate.sentences import rating_of
from hvgui.gui.features.migration.migrate.vm_list import VmRowText
from hvgui.gui.jobs.part import JobPart
from hvgui.gui.jobs.phase import JobPhase, phase_of_task
from hvgui.gui.model.labels.states import PHASES, TASK_STATES
from hvgui.gui.model.labels.vms import node_name
from hvgui.gui.model.migration import PlannedMigration, share_of, steps_in
from hvgui.gui.style.translate import counted, tr

_ENDS_OF_STEPS = {
    JobPhase.DONE: ("Done", Rating.GOOD),
    JobPhase.FAILED: ("Failed", Rating.BAD),
    JobPhase.CANCELED: ("Canceled", Rating.WARNING),
    JobPhase.UNKNOWN: ("Unknown", Rating.WARNING),
}
"""A step on a real cluster can end without a task, or otherwise than its task."""


def row_text_of(job: MigrateJob, vm: VmId) -> VmRowText:
    """Return the texts of a VM's row."""
    plan = job.draft.plans.get(vm)
    if plan is None:
        return VmRowText(status=tr("Checking..."))
    target = "–"
    if plan.request is not None:
        target = node_name(job.cluster, plan.request.to)
    part = job.part_of(vm)
    if part is None:
        return _as_planned(plan, job.expected_tasks.get(vm), target)
    return _as_sent(part, target)


def _as_planned(plan: PlannedMigration, expected: Task | None, target: str) -> VmRowText:
    if plan.is_there:
        return VmRowText(target, tr("Already there"))
    if plan.is_blocked:
        return VmRowText(target, tr("Can't migrate"), Rating.BAD)
    status = tr("Ready")
    if expected is not None:
        status = _result_in_short(expected)
        if rating_of(expected).is_trouble:
            return VmRowText(target, status, rating_of(expected))
    if plan.problems:
        return VmRowText(target, status, Rating.WARNING)
    return VmRowText(target, status)


def _as_sent(part: JobPart, target: str) -> VmRowText:
    task = part.task
    if part.refusal:
        return VmRowText(target, tr("Refused"), Rating.BAD)
    if part.phase.is_over and (task is None or phase_of_task(task) is not part.phase):
        words, rating = _ENDS_OF_STEPS[part.phase]
        return VmRowText(target, tr(words), rating)
    if task is None:
        return VmRowText(target, tr("Requested"))
    if part.phase.is_over:
        return VmRowText(target, _result_in_short(task), rating_of(task))
    status = tr(PHASES[task.phase])
    if task.state is TaskState.QUEUED:
        return VmRowText(target, status, Rating.UNKNOWN)
    if task.phase is Phase.COPYING:
        status = tr("Pass {number}", number=max(1, task.pass_number))
    done_share = share_of(steps_in(task, part.progress))
    return VmRowText(target, status, per_mille=round(1000 * done_share))


def _result_in_short(task: Task) -> str:
    """Return `43 s, blackout 120 ms`."""
    result = task.result
    if task.state is not TaskState.SUCCEEDED or result is None:
        return tr(TASK_STATES[task.state])
    facts = []
    if result.connections_lost:
        facts.append(counted(result.connections_lost, "{count} connection lost", "{count} connections lost"))
    facts.append(format_seconds(whole_seconds(task)))
    if result.blackout_seconds:
        facts.append(tr("blackout {length}", length=format_seconds(result.blackout_seconds)))
    return ", ".join(facts)


def vm_worth_showing(job: MigrateJob) -> VmId:
    """Return a VM that can migrate, and later one that is moving. The one in view stays if it is such a VM."""
    if job.phase is JobPhase.DRAFTING:
        candidates = [request.vm for request in job.draft.requests]
    else:
        tasks = [part.task for part in job.parts if part.task is not None]
        candidates = [task.vm for task in tasks if task.state is TaskState.RUNNING]
    if not candidates or job.shown_vm in candidates:
        return job.shown_vm
    return candidates[0]
