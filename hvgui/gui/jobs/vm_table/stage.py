"""The right side of a job on the storage of several VMs: the table above their room, or one VM's graph."""

from collections.abc import Callable, Hashable, Iterable, Sequence
from dataclasses import replace
from itertools import chain, islice
from typing import Any, NamedTuple

from PySide6.QtCore import Signal
from PySide6.QtWidgets import QWidget

from hvgui.cluster.results.rating import Rating
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.jobs.graphs.course import JobWords, VmCourse, list_courses, list_unfinished_courses
from hvgui.gui.jobs.graphs.graph import JobGraph
from hvgui.gui.jobs.graphs.progress_view import PROGRESS_VIEW, phase_bands
from hvgui.gui.jobs.graphs.route import describe_vm_limit
from hvgui.gui.jobs.graphs.views import GraphView
from hvgui.gui.jobs.graphs.written_curve import written_by_vm
from hvgui.gui.jobs.job import Job
from hvgui.gui.jobs.part import JobPart
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.jobs.vm_table.room_view import RoomView
from hvgui.gui.jobs.vm_table.rows import VmRow
from hvgui.gui.jobs.vm_table.table import VmTable
from hvgui.gui.space.room import Claim, RoomPlace
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import vbox

_PLOT_HEIGHT = 70
ROOM_VIEW = "room"


class RoomOfRows(NamedTuple):
    """What a job says about room. Its claims are only listed while the picture is shown."""

    list_claims: Callable[[], Iterable[Claim]]
    usable: Iterable[RoomPlace]


class TableStage[K: Hashable](QWidget):
    """Adds each VM's lane and duration to the rows of a job. A key is a VM's ID, unless the job creates its VMs."""

    changed = Signal()
    """Emitted when the user has selected another row or view, so that `draw` is due."""

    def __init__(self, job: Job[Any], table: VmTable[K], room_title: str, many: str = "{count} VMs") -> None:
        """`many`: the name of a block that stands for several rows."""
        super().__init__()
        self._job = job
        self.table = table
        self.graph = JobGraph(job, self, plot_height=_PLOT_HEIGHT)
        self.room = RoomView(job, table, many)
        self.graph.add_page(ROOM_VIEW, room_title, self.room, is_main=True)
        self.room.row_chosen.connect(self._on_block_chosen)
        # The graph gets a little more, because the table can't use a part of a row.
        self.column = vbox((table, 9), (self.graph, 10), margins=0, spacing=4)
        self.setLayout(self.column)
        self._is_chosen = False
        """Whether the user has selected a row. Until then, the graph shows one that takes part."""
        table.selected.connect(self._on_selected)
        self.graph.view_selected.connect(self.changed)

    def join(self, dialog: JobDialog[Any]) -> None:
        """Become the picture of a dialog. A refusal then only dims the graph, so the rows can still be steered."""
        self.changed.connect(dialog.draw)
        dialog.refusal.leave_to_rows(self.graph.charts, self.column)
        dialog.answer.keep_room_for_picture(self._min_height)

    def _min_height(self) -> int:
        return self.minimumSizeHint().height()

    def _on_selected(self) -> None:
        self._is_chosen = True
        self.changed.emit()

    def _on_block_chosen(self) -> None:
        self._is_chosen = True
        self.graph.select_view(ROOM_VIEW)

    def draw(
        self,
        keys: Sequence[K],
        row_of: Callable[[int], VmRow],
        views: Sequence[GraphView],
        words: JobWords,
        room: RoomOfRows,
        size_of: Callable[[K], float] = lambda _: 0.0,
        *,
        is_measured: bool = False,
        troubled: Iterable[K] = (),
    ) -> None:
        """Show the job as it is now. `views` are those of the whole job, and `size_of` tells what a VM has to write.

        `is_measured`: the views have the one line that the polls of a real series give, which stays whole.
        """
        job = self._job
        self.room.follow_draft()
        listed = (*list_unfinished_courses(job), *list_courses(job, words))
        courses = {course.name if job.creates_vms else course.vm: course for course in listed}
        parts = {part.vm_name if job.creates_vms else part.vm: part for part in job.parts}
        is_assumed = job.drawn_range is not None or any(view.is_assumed for view in views[:1])

        def course_key(number: int) -> Any:
            return row_of(number).name if job.creates_vms else keys[number]

        def whole_row(number: int) -> VmRow:
            key = course_key(number)
            return _with_course(job, row_of(number), courses.get(key), parts.get(key), is_assumed=is_assumed)

        self.table.show_rows(keys, whole_row, is_assumed=is_assumed, troubled=troubled)
        if not self._is_chosen or self.table.current_key is None:
            taking_part = (key for number, key in enumerate(keys) if not row_of(number).reason)
            for key in islice(chain(taking_part, keys), 1):
                self.table.select(key)
        shown = self.table.current_key
        has_own_graph = True
        if shown is not None and not is_measured:
            number = keys.index(shown)
            row = row_of(number)
            course = None if row.reason else courses.get(course_key(number))
            views = [part for view in views for part in self._split(view, row.name, course, size_of(shown))]
            if row.reason:
                has_own_graph = False
                views = [view for view in views if view.name != PROGRESS_VIEW]
        self.graph.proposed_view = ROOM_VIEW if self.room.is_due or not has_own_graph else ""
        self.graph.show_views(views)
        if not self.room.isHidden():
            self.room.show_claims(room.list_claims(), room.usable)

    def _split(self, view: GraphView, name: str, course: VmCourse | None, size_bytes: float) -> list[GraphView]:
        """Return the view Progress as that of one VM, and its lower lane as a view of its own."""
        if view.name != PROGRESS_VIEW:
            return [replace(view, title=view.heading or view.title, short_title=view.title, heading="")]
        if not view.goal or view.span is None:
            return []  # The job writes nothing, and the table has its phases.
        curves = []
        whole_bytes = 0.0
        if course is not None:
            curve, whole_bytes = written_by_vm(self._job, course, size_bytes, view.span())
            curves.append(curve)
        own = replace(
            view,
            title=name,
            heading="",
            curves=lambda: curves,
            goal=whole_bytes,
            bands=() if course is None else phase_bands(course.stretches),
            limit_text="" if course is None else describe_vm_limit(self._job, course),
            below=None,
        )
        if view.below is None:
            return [own]
        return [own, replace(view.below, span=view.span, counts_from_start=True, short_title=tr("Latency"))]


def _with_course(
    job: Job[Any], row: VmRow, course: VmCourse | None, part: JobPart | None, *, is_assumed: bool
) -> VmRow:
    """Return a row with its lane, its duration and its sign."""
    if part is not None and part.refusal:
        return row._replace(reason=part.refusal, rating=Rating.BAD)
    if row.reason:
        return row
    if part is not None and part.phase.is_over and (course is None or part.task is None):
        # A real step, or one that takes no time, can end without a task.
        course = VmCourse(row.name, part.phase, () if course is None else course.stretches)
    if course is None:
        return row
    now_ns = job.bridge.time_ns
    rating = course.rating_at(now_ns)
    if row.rating.is_trouble and course.phase is JobPhase.DRAFTING:
        rating = row.rating
    takes = course.describe_duration(is_assumed=is_assumed)
    if course.is_beyond_forecast:
        why = tr("The forecast period ends before {vm} is done.", vm=row.name)
        row = row._replace(tip=f"{why} {row.tip}".strip())
    return row._replace(stretches=course.bars_at(now_ns), takes=takes, rating=rating)
