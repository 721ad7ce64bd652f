"""What the list of migrations says about each VM."""

from typing import TYPE_CHECKING, NamedTuple

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.tasks import Task, TaskKind, TaskState
from hvgui.cluster.results.rating import NEUTRAL, Rating
from hvgui.cluster.results.time_range import blackout_text
from hvgui.cluster.results.tones import Drawing, Ink
from hvgui.cluster.rules.knowledge.assumed_figures import (
    rests_on_stand_in,
)
from hvgui.cluster.rules.knowledge.clients import counts_clients
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.assumed_marker import marked
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import format_bytes, format_seconds, in_seconds
from hvgui.gui.jobs.lanes.painting import SIGNS
from hvgui.gui.model.labels.clients import connections_lost_text
from hvgui.gui.model.labels.figures import is_move_assumed
from hvgui.gui.model.labels.jobs import format_time_left
from hvgui.gui.model.labels.states import PHASES, TASK_KINDS, TASK_STATES
from hvgui.gui.model.labels.vms import node_name
from hvgui.gui.model.steady_times import SteadyTimes, about_blackout
from hvgui.gui.moves.move import MoveCourse, VmMove
from hvgui.gui.style.translate import tr

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge


class MoveRow(NamedTuple):
    """Two lines: the name with the status, and the route with the figures or a bar."""

    name: str
    status: str
    route: str
    rating: Rating = Rating.UNKNOWN
    figures: str = ""
    done_share: float | None = None
    note: str = ""
    is_canceled: bool = False
    short_route: str = ""
    """In place of a reason that doesn't fit. The tooltip and the answer have all of it."""

    @property
    def sign(self) -> Drawing:
        """The icon before its name."""
        return ("circle-x", Ink.MUTED) if self.is_canceled else SIGNS[self.rating]

    @property
    def text(self) -> str:
        """The row's whole text, for the tooltip and for screen readers."""
        parts = (self.name, self.status, self.route, self.figures, self.note)
        return "\n".join(dict.fromkeys(filter(None, parts)))


def row_of(move: VmMove, bridge: Bridge, *, is_sent: bool, steady: SteadyTimes | None = None) -> MoveRow:
    """Return the row of a move. Before the job is sent, there is no countdown."""
    cluster = bridge.cluster
    if move.status is not None:
        size = _size_text(move, cluster)
        return MoveRow(move.name, move.status.text, move.note or size, move.status.rating, short_route=size)
    row = MoveRow(move.name, "", _route(move, cluster), note=move.note)
    if move.task is not None and move.has_ended:
        return _as_ended(row, move.task, move.expected, cluster, knows_clients=bridge.following is None)
    if move.task is not None and move.is_running:
        return _as_running(row, move, move.task, bridge.time_ns)
    if move.expected is None:
        return row._replace(status=tr("Waiting") if is_sent else tr("Ready"))
    row = _as_expected(row, move.vm, move.expected, cluster, steady)
    if move.risk and not move.expected.failure:
        status = row.status or tr("May fail")
        return row._replace(status=status, rating=Rating.WARNING, note=f"{move.risk} {row.note}".rstrip())
    return _as_waiting(row, move, cluster, move.expected, bridge.time_ns if is_sent else None)


def _as_waiting(row: MoveRow, move: VmMove, cluster: Cluster, expected: MoveCourse, now_ns: int | None) -> MoveRow:
    if row.rating.is_trouble:
        return row
    if now_ns is None:
        return row._replace(status=_size_text(move, cluster))
    wait_seconds = in_seconds(expected.start_ns - now_ns)
    if wait_seconds < 1.0:
        return row._replace(status=tr("Next"))
    return row._replace(status=tr("In {span}", span=format_time_left(wait_seconds)))


def _size_text(move: VmMove, cluster: Cluster) -> str:
    vm = cluster.vms.get(move.vm)
    return marked(format_bytes(move.size_bytes), vm is not None and rests_on_stand_in(cluster, vm, Input.VM_MEMORY))


def _route(move: VmMove, cluster: Cluster) -> str:
    if move.target is None:
        return _size_text(move, cluster)
    node = node_name(cluster, move.target)
    target = cluster.nodes.get(move.target)
    if target is not None and source_of(cluster, Topic.NODE_MEMORY, target).is_stand_in:
        # The lab has only chosen it for the room that it assumes there.
        node = tr("{node} (not read)", node=node)
    work = move.task or move.expected
    if work is None or work.kind is TaskKind.LIVE_MIGRATION:
        return tr("To {node}", node=node)
    return tr("{kind} to {node}", kind=tr(TASK_KINDS[work.kind]), node=node)


def _as_expected(row: MoveRow, vm: VmId, course: MoveCourse, cluster: Cluster, steady: SteadyTimes | None) -> MoveRow:
    if course.failure:
        return row._replace(status=tr("Will fail"), rating=Rating.BAD, note=course.failure)
    time_range = course.time_range(cluster)
    blackout_seconds = course.blackout_seconds or 0.0
    if steady is not None and not is_imported(cluster):
        blackout_seconds = steady.hold_blackout(vm, blackout_seconds)
    blackout = blackout_text(blackout_seconds, time_range, is_real=is_imported(cluster))
    if course.kind is TaskKind.LIVE_MIGRATION and not is_imported(cluster):
        blackout = about_blackout(blackout_seconds).replace("about ", "≈ ")
    course = course.judged(cluster)
    if time_range is None:
        return _with_figures(row, course, format_seconds(course.seconds), blackout, cluster)
    row = _with_figures(row, course, time_range.text, blackout, cluster)
    if course.is_noticed:
        return row
    # Two ranges don't fit into one line, so the tooltip has the blackout that nobody notices.
    return row._replace(figures=time_range.text, note=f"{row.figures}. {row.note}".rstrip())


def _as_running(row: MoveRow, move: VmMove, task: Task, now_ns: int) -> MoveRow:
    status = tr(PHASES[task.phase])
    if move.expected is not None and move.expected.end_ns > now_ns:
        status = tr("{span} left", span=format_time_left(in_seconds(move.expected.end_ns - now_ns)))
    return row._replace(status=status, rating=Rating.IN_PROGRESS, done_share=move.done_share(now_ns))


def _as_ended(
    row: MoveRow, task: Task, expected: MoveCourse | None, cluster: Cluster, *, knows_clients: bool
) -> MoveRow:
    course = MoveCourse.of_task(task)
    if task.state is TaskState.CANCELLED:
        status = tr(TASK_STATES[task.state])
        return row._replace(status=status, rating=NEUTRAL, note=task.message, is_canceled=True)
    if course.failure:
        rating = Rating.BAD if task.state is TaskState.FAILED else Rating.WARNING
        return row._replace(status=tr(TASK_STATES[task.state]), rating=rating, note=task.message)
    row = row._replace(status=tr("Moved"), rating=Rating.GOOD)
    if knows_clients and course.blackout_seconds:  # A VM that is off has none, and no clients.
        row = row._replace(status=tr("Not noticed"))
    elif expected is not None and not knows_clients:
        row = row._replace(status=tr("Moved, forecast {span}", span=format_seconds(expected.seconds)))
    blackout = format_seconds(course.blackout_seconds or 0.0)
    duration = marked(format_seconds(course.seconds), is_move_assumed(cluster, task))
    return _with_figures(row, course, duration, blackout, cluster)


def _with_figures(row: MoveRow, course: MoveCourse, duration: str, blackout: str, cluster: Cluster) -> MoveRow:
    if course.is_noticed:
        row = row._replace(status=tr("Blackout of {span}", span=blackout), rating=Rating.WARNING)
    if course.connections_lost:
        vms = None if course.task is None else (course.task.vm,)
        is_counted = counts_clients(cluster, vms)
        is_certain = not course.may_keep_connections
        lost = connections_lost_text(course.connections_lost, is_counted=is_counted, is_certain=is_certain)
        return row._replace(figures=f"{duration}, {lost}")
    if course.is_noticed or not course.blackout_seconds:
        return row._replace(figures=duration)
    return row._replace(figures=tr("{duration}, blackout {blackout}", duration=duration, blackout=blackout))
