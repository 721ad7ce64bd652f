"""Turns a job's own answer into a status, with its progress and its buttons."""

from collections.abc import Iterator
from typing import TYPE_CHECKING, Any

from msgspec.structs import replace

from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.tasks import Task, TaskKind
from hvgui.cluster.results.brief import Brief, Countdown, as_sentence
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.ids import NodeId
from hvgui.gui.details.status import CANCEL_JOB, SHOW_JOB, Status, StatusAction, joined, skip_action, time_until
from hvgui.gui.details.status_line_jobs import line_jobs_of
from hvgui.gui.jobs.listing.running import progress_of
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.labels.running_jobs import PLAN_REQUESTS, time_left_text
from hvgui.gui.model.migration import bar_share, steps_of
from hvgui.gui.model.objects import Kind, Ref, node_ref, vm_ref
from hvgui.gui.style.plain_text import without_mnemonic
from hvgui.gui.style.translate import counted, tr
from hvgui.requests.nodes.pause_and_drain import drained_vms

if TYPE_CHECKING:
    from hvgui.gui.jobs.job import Job

_COMPARABLE_KINDS = (TaskKind.LIVE_MIGRATION, TaskKind.QUICK_MIGRATION)


def job_status(view: ClusterView, job: Job[Any], answer: Brief | None = None) -> Status:
    """Return the status of a job that is running or has ended. `answer`: one VM's part of it."""
    answer = answer or line_jobs_of(view.bridge).read_answer(job, view)
    headline, quiet_line = answer.headline_and_quiet_line
    # The time left stands beside the bar.
    figures = tuple(figure for figure in answer.figures if not isinstance(figure, Countdown))
    text = joined(quiet_line, as_sentence(replace(answer, figures=figures).figures_text))
    status = Status(headline, text, answer.rating, remarks=answer.remarks, job=job)
    show = StatusAction(tr("Show graph"), SHOW_JOB, ())
    if not job.phase.is_active:
        actions = (*_next_steps(view, job), show, *_comparison(job))
        return replace(status, actions=actions, result_ns=job.times.ended_ns or job.times.since_ns)
    status = _with_progress(view, job, status)
    countdown = next((figure for figure in answer.figures if isinstance(figure, Countdown)), None)
    if countdown is not None and not status.aside:
        status = replace(status, aside=tr("About {span} left", span=countdown.value))
    skip = (skip_action(),) if job.backend.uses_lab_clock else ()
    icon = "clock" if answer.rating is Rating.IN_PROGRESS else ""
    return replace(status, icon=icon, actions=(*skip, show, *_cancel_buttons(view, job)))


def _with_progress(view: ClusterView, job: Job[Any], status: Status) -> Status:
    tasks = job.running_tasks()
    if len(job.parts) == 1 and len(tasks) == 1 and not job.chip_title:
        status = with_progress_of_task(view, tasks[0], status)
        return replace(status, next_ns=job.expected_end_ns())
    end_ns = job.expected_end_ns()
    aside = time_until(view, end_ns) if end_ns is not None and end_ns > view.time_ns else ""
    return replace(status, aside=aside, next_ns=end_ns, done_share=progress_of(view, job))


def with_progress_of_task(view: ClusterView, task: Task, status: Status) -> Status:
    """Return a status with the steps, the bar and the time left of a task."""
    return replace(
        status, aside=time_left_text(view, task), steps=steps_of(view, task), done_share=bar_share(view, task)
    )


def _cancel_buttons(view: ClusterView, job: Job[Any]) -> Iterator[StatusAction]:
    """Commands come first, because they ask where that is due: before a plan ends, and on a real cluster."""
    operations = [part.operation for part in job.parts if part.operation is not None and part.phase.is_active]
    drained = tuple(
        node_ref(work.node) for work in operations if work.request == "drain-node" and work.node is not None
    )
    if any(work.request in PLAN_REQUESTS for work in operations):
        tip = tr("Resumes the current node as it is, and ends the plan.")
        yield StatusAction(tr("Cancel"), "cluster.maintenance-cancel", (Ref(Kind.CLUSTER),), tip=tip)
    elif drained:
        tip = tr("Resumes the node. Migrations in progress continue.")
        yield StatusAction(tr("Cancel drain"), "node.resume", drained, tip=tip)
    elif job.chip_title or operations:
        if job.backend.is_simulated and not job.why_not_cancel(job.parts):
            yield StatusAction(tr("Cancel"), CANCEL_JOB, ())
    else:
        yield from cancel_buttons_of_tasks(view, job.running_tasks())


def cancel_buttons_of_tasks(view: ClusterView, tasks: list[Task]) -> Iterator[StatusAction]:
    """Yield Cancel if any of the tasks can be canceled. On a real cluster, only a live migration can."""
    is_lab = view.bridge.following is None
    possible = (task for task in tasks if task.can_cancel and (is_lab or task.kind is TaskKind.LIVE_MIGRATION))
    refs = tuple(vm_ref(task.vm) for task in possible)
    if refs:
        yield StatusAction(counted(len(refs), "Cancel", "Cancel all"), "task.cancel", refs)


def _next_steps(view: ClusterView, job: Job[Any]) -> Iterator[StatusAction]:
    """A drain that has failed leaves its node paused too."""
    nodes = (part.operation.node for part in job.parts if part.operation is not None)
    records = view.cluster.nodes
    paused = [
        node for node in nodes if node is not None and node in records and records[node].state is NodeState.PAUSED
    ]
    if paused:
        yield from resume_buttons(view, paused)
    elif job.phase is JobPhase.DONE and (step := job.next_step()):
        yield StatusAction(without_mnemonic(step.text), step.command, step.refs, is_main=True)


def resume_buttons(view: ClusterView, nodes: list[NodeId]) -> Iterator[StatusAction]:
    """Yield the two ways to resume paused nodes. No poll tells which VMs were drained from a real one."""
    refs = tuple(map(node_ref, nodes))
    yield StatusAction(tr("Resume"), "node.resume", refs, is_main=True)
    if view.bridge.following is not None or any(drained_vms(view.cluster, node) for node in nodes):
        tip = tr("Resumes the node, and moves its drained VMs back.")
        yield StatusAction(tr("Fail roles back"), "node.fail-back", refs, tip=tip)


def _comparison(job: Job[Any]) -> Iterator[StatusAction]:
    tasks = job.parts.tasks
    if job.phase is JobPhase.DONE and len(tasks) == 1 and tasks[0].kind in _COMPARABLE_KINDS:
        yield StatusAction(tr("Compare live and quick"), "cluster.compare", (vm_ref(tasks[0].vm),))
