"""The right side of Drain and Balance: their table, above the cluster's picture or a graph."""

from collections.abc import Mapping, Sequence
from itertools import islice
from typing import TYPE_CHECKING, Any

from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import in_seconds
from hvgui.gui.cards.job_picture import JobPicture, NodeMark, Outlook
from hvgui.gui.graphs.axes import Quantity, steady_span
from hvgui.gui.graphs.colors import ColorRole
from hvgui.gui.graphs.live_chart import Curve, LiveChart, with_mark_in_legend
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.moves.move import VmMove
from hvgui.gui.moves.remaining import remaining_memory
from hvgui.gui.moves.rows import move_columns
from hvgui.gui.moves.stage import MovesStage
from hvgui.gui.style.translate import tr

if TYPE_CHECKING:
    from hvgui.gui.jobs.job import Job
    from hvgui.gui.model.cluster_view import ClusterView

_MAX_ARRIVALS = 500
"""More outlines would hold up the window. The later ones appear as the first ones arrive."""
_MIN_PLOT_HEIGHT = 70
_USUAL_SECONDS = 60.0


class MovesView(MovesStage):
    """Has the cards of the nodes as its picture."""

    def __init__(self, job: Job[Any], cluster_view: ClusterView) -> None:
        super().__init__(job, move_columns())
        self.picture = JobPicture(cluster_view, "cluster picture")
        self.picture.setMinimumHeight(_MIN_PLOT_HEIGHT)  # It scrolls before the dialog outgrows a low screen.
        self.add_picture(self.picture)
        self.table.selected.connect(self._select_card)
        self.picture.cards.chosen.connect(self._on_card_chosen)
        self.picture.vm_opened.connect(self._on_card_opened)

    def add_chart(self, title: str, quantity: Quantity) -> LiveChart:
        """Return another chart, for `offer_chart`."""
        chart = LiveChart(title, quantity, self, min_plot_height=_MIN_PLOT_HEIGHT)
        self.add_graph(chart)
        return chart

    # The selection

    def _select_card(self) -> None:
        if (move := self.current_move) is not None:
            self.picture.select_vm(move.vm)

    def _move_of(self, vm: VmId) -> VmMove | None:
        candidates = filter(None, (self.current_move, *self.moves))
        return next((move for move in candidates if move.vm == vm), None)

    def _on_card_chosen(self, chosen: tuple[Ref, ...]) -> None:
        if len(chosen) == 1 and chosen[0].kind is Kind.VM and (move := self._move_of(chosen[0].vm)):
            self.table.select(move.key)
            self.selected.emit(move)

    def _on_card_opened(self, vm: VmId) -> None:
        self.opened.emit(self._move_of(vm) or VmMove(vm, "", 0))

    # Drawing

    def offer_chart(self, chart: LiveChart, title: str) -> bool:
        """Show the nodes or a chart, as the user has chosen. Return whether the chart has to be drawn."""
        is_wanted = self.name_graph(title)
        self.table.setVisible(bool(self.moves))
        chart.replace_title(self.switch.sizeHint())
        self.show_below(chart if is_wanted else self.picture)
        return is_wanted

    def draw_picture(self, marks: Mapping[NodeId, NodeMark] | None = None) -> None:
        """Show the cluster as it is now, and dashed where the VMs are going."""
        moves = self.moves
        arrivals = {}
        if not self._job.phase.is_over:
            ahead = ((move.vm, move.target) for move in moves if move.target is not None and move.is_ahead)
            arrivals = dict(islice(ahead, _MAX_ARRIVALS))
        touched = [move.vm for move in moves]
        arrived = frozenset(move.vm for move in moves if move.task is not None and move.has_arrived)
        self.picture.show_outlook(Outlook(arrivals=arrivals, touched=touched, arrived=arrived, nodes=marks or {}))

    def draw_memory_left(self, chart: LiveChart, forecast_ns: int, title: str) -> None:
        """Offer the graph of the memory that is still to move."""
        if not self.offer_chart(chart, title):
            return
        job = self._job
        moves = self.moves
        now_ns = self._now_ns(forecast_ns)
        now_seconds = in_seconds(now_ns)
        start_seconds = now_seconds if job.times.began_seconds is None else job.times.began_seconds
        span = steady_span(start_seconds, self._duration_seconds(moves, start_seconds))
        so_far, forecast = remaining_memory(moves, job.cluster.profile.timings, span[0], now_seconds)
        curve = Curve(tr("Left"), ColorRole.MAIN, so_far, forecast, tr("Forecast"), filled=True)
        if job.drawn_range is not None:
            curve = curve.with_range(start_seconds, job.drawn_range)
        is_assumed = self._has_assumed_memory
        chart.mark_as_assumed(is_assumed)
        curves = with_mark_in_legend([curve]) if is_assumed else [curve]
        chart.show_curves(curves, now_seconds, began_seconds=start_seconds, title=title, span=span)

    def _duration_seconds(self, moves: Sequence[VmMove], start_seconds: float) -> float:
        job = self._job
        ends_ns = [move.task.ended_ns or 0 for move in moves if move.task is not None and move.has_ended]
        if not job.phase.is_over:
            courses = (move.expected_from_start for move in moves if not move.has_ended)
            ends_ns += [course.end_ns for course in courses if course is not None]
        seconds = _USUAL_SECONDS
        if ends_ns:
            seconds = in_seconds(max(ends_ns)) - start_seconds
        if job.phase.is_active:
            seconds = max(seconds, job.times.now_seconds - start_seconds)
        if job.drawn_range is not None:
            seconds = max(seconds, job.drawn_range.high_seconds)
        return seconds
