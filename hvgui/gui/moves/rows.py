"""What the table says about each migration."""

from typing import Any

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.tasks import Task, TaskKind, TaskState
from hvgui.cluster.results.rating import NEUTRAL, Rating
from hvgui.cluster.results.time_range import blackout_text
from hvgui.cluster.results.tones import Ink
from hvgui.cluster.rules.knowledge.assumed_figures import rests_on_stand_in
from hvgui.cluster.rules.knowledge.clients import counts_clients
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.assumed_marker import marked
from hvgui.cluster.values.units import format_bytes, format_seconds, in_seconds
from hvgui.gui.jobs.job import Job
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.jobs.vm_table.rows import Cell, Column, VmRow
from hvgui.gui.model.labels.clients import connections_lost_text
from hvgui.gui.model.labels.figures import is_move_assumed
from hvgui.gui.model.labels.jobs import format_time_left
from hvgui.gui.model.labels.states import PHASES, TASK_KINDS, TASK_STATES
from hvgui.gui.model.labels.vms import node_name
from hvgui.gui.model.steady_times import about_blackout
from hvgui.gui.moves.lanes import stretches_of
from hvgui.gui.moves.move import MoveCourse, VmMove
from hvgui.gui.style.translate import tr


def move_columns() -> list[Column]:
    """Return the columns that migrations add to the table."""
    return [Column(tr("Memory")), Column(tr("Blackout"), follows_lane=True)]


def row_of(move: VmMove, job: Job[Any], now_ns: int, usual_kind: TaskKind = TaskKind.LIVE_MIGRATION) -> VmRow:
    """Return the row of a move. Its target says so if it's not of the `usual_kind`."""
    cluster = job.cluster
    row = VmRow(move.name, [Cell(_size_text(move, cluster))], _target_text(move, cluster, usual_kind))
    if move.status is not None:
        reason = f"{move.status.text}. {move.note}" if move.note else move.status.text
        return row._replace(reason=reason, rating=move.status.rating)
    row = row._replace(stretches=stretches_of(move, now_ns, is_simulated=job.backend.is_simulated), tip=move.note)
    if move.task is not None and move.has_ended:
        return _as_ended(row, move, move.task, job)
    if move.expected is not None:
        row = _as_expected(row, move, move.expected, job)
    if move.task is not None and move.is_running:
        return _as_running(row, move, move.task, now_ns)
    if job.phase is not JobPhase.DRAFTING and move.expected is None:
        return row._replace(takes=tr("Waiting"))
    return row


def describe_state(move: VmMove) -> str:
    """Return in a word or two how far the move of a sent job is."""
    if move.status is not None:
        return move.status.text
    if move.task is None:
        return tr("Waiting")
    return tr("Moved" if move.has_arrived else TASK_STATES[move.task.state])


def _size_text(move: VmMove, cluster: Cluster) -> str:
    vm = cluster.vms.get(move.vm)
    if vm is None:
        return format_bytes(move.size_bytes)
    return marked(format_bytes(move.size_bytes or vm.memory_bytes), rests_on_stand_in(cluster, vm, Input.VM_MEMORY))


def _target_text(move: VmMove, cluster: Cluster, usual_kind: TaskKind) -> str:
    if move.target is None:
        return ""
    node = node_name(cluster, move.target)
    target = cluster.nodes.get(move.target)
    if target is not None and source_of(cluster, Topic.NODE_MEMORY, target).is_stand_in:
        # The lab has only chosen it for the room that it assumes there.
        node = tr("{node} (not read)", node=node)
    work = move.task or move.expected
    if work is None or work.kind is usual_kind:
        return node
    return f"{node} ({tr(TASK_KINDS[work.kind]).lower()})"


def _as_expected(row: VmRow, move: VmMove, course: MoveCourse, job: Job[Any]) -> VmRow:
    if course.failure:
        return row._replace(reason=f"{tr('Will fail')}. {course.failure}", rating=Rating.BAD)
    cluster = job.cluster
    is_real = is_imported(cluster)
    time_range = course.time_range(cluster)
    seconds = course.blackout_seconds or 0.0
    if not is_real:
        seconds = job.steady.hold_blackout(move.vm, seconds)
    blackout = blackout_text(seconds, time_range, is_real=is_real)
    if course.kind is TaskKind.LIVE_MIGRATION and not is_real:
        blackout = about_blackout(seconds)
    takes = format_seconds(course.seconds) if time_range is None else time_range.text
    row = _with_blackout(row._replace(takes=takes), course.judged(cluster), blackout.replace("about ", "≈ "), cluster)
    if move.risk:
        cells = [row.cells[0], Cell(tr("May fail"), Rating.WARNING)]
        return _with_tip(row._replace(cells=cells, rating=Rating.WARNING), move.risk)
    return row


def _as_running(row: VmRow, move: VmMove, task: Task, now_ns: int) -> VmRow:
    takes = tr(PHASES[task.phase])
    expected = move.expected_from_start
    if expected is not None and expected.end_ns > now_ns:
        takes = tr("{span} left", span=format_time_left(in_seconds(expected.end_ns - now_ns)))
    return row._replace(takes=takes, rating=Rating.IN_PROGRESS, reason="")


def _as_ended(row: VmRow, move: VmMove, task: Task, job: Job[Any]) -> VmRow:
    course = MoveCourse.of_task(task)
    state = tr(TASK_STATES[task.state])
    if task.state is TaskState.CANCELLED:
        return row._replace(takes=state, rating=NEUTRAL, tip=task.message, sign=("circle-x", Ink.MUTED))
    if course.failure:
        rating = Rating.BAD if task.state is TaskState.FAILED else Rating.WARNING
        return row._replace(reason=f"{state}. {task.message}".rstrip(), rating=rating)
    is_assumed = is_move_assumed(job.cluster, task)
    row = row._replace(takes=marked(format_seconds(course.seconds), is_assumed), rating=Rating.GOOD)
    if move.expected is not None and not job.backend.is_simulated:
        row = _with_tip(row, tr("The forecast was {span}.", span=format_seconds(move.expected.seconds)))
    return _with_blackout(row, course, marked(format_seconds(course.blackout_seconds or 0.0), is_assumed), job.cluster)


def _with_blackout(row: VmRow, course: MoveCourse, blackout: str, cluster: Cluster) -> VmRow:
    if course.is_noticed:
        row = row._replace(rating=Rating.WARNING)
    if course.blackout_seconds:  # A VM that is off has none.
        row = row._replace(cells=[*row.cells, Cell(blackout, row.rating)])
    if not course.connections_lost:
        return row
    is_counted = counts_clients(cluster, None if course.task is None else (course.task.vm,))
    is_certain = not course.may_keep_connections
    return _with_tip(row, connections_lost_text(course.connections_lost, is_counted=is_counted, is_certain=is_certain))


def _with_tip(row: VmRow, line: str) -> VmRow:
    return row._replace(tip=f"{row.tip}\n{line}".lstrip())
