"""A form that moves the files of VMs, with the forecast and the space bars at its side."""

from __future__ import annotations

from collections.abc import Callable, Sequence

from PySide6.QtWidgets import QWidget

from hvgui.cluster.results.brief import Remark, extended
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.volume_space import StoragePlace, rating_of_share
from hvgui.cluster.values.ids import VmId
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.space.move_picture import MovePicture, moved_bytes
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.forecast_panel import ForecastPanel
from hvgui.gui.widgets.forms.request_page import RequestPage
from hvgui.requests.checks.volume_choice import volume_option
from hvgui.requests.core.problems import Problem, Severity
from hvgui.requests.core.request import Request
from hvgui.requests.migration.storage_migration import MoveStorage


class MoveFilesPage(RequestPage):
    """Its answer also has what a forecast of minutes can't see: how the volumes grow, and what wasn't read."""

    def __init__(
        self,
        context: CommandContext,
        title: str,
        rows: Sequence[QWidget],
        moves: Callable[[], tuple[MoveStorage, ...]],
        *,
        name: str,
        vms: tuple[VmId, ...] = (),
        source: StoragePlace | None = None,
    ) -> None:
        """`source`: the volume that the moves are meant to relieve."""
        self.picture = MovePicture()
        self.answer = ForecastPanel(context, None, self.picture)
        self._source = source
        self._remarks: list[Remark] = []
        verb = tr("&Move")
        if context.is_following:
            verb = tr("&Rehearse...")
        super().__init__(context, title, rows, moves, name=name, verb=verb, vms=vms, advises=False, shows_commands=True)
        self.put_aside(self.answer, 58)
        self.min_width = 920
        self.answer.answered.connect(self._add_remarks)

    def _end(self, reason: str, problems: Sequence[Problem] = (), requests: tuple[Request, ...] = ()) -> None:
        super()._end(reason, problems, requests)
        cluster = self.context.cluster
        moves = [move for move in requests if isinstance(move, MoveStorage) and move.vm in cluster.vms]
        self.picture.show_moves(cluster, moves, self._source)
        if reason:
            self.answer.drop()
            return
        warnings = (problem for problem in problems if problem.severity is Severity.WARNING)
        self._remarks = [Remark(Rating.WARNING, str(problem), problem.code) for problem in warnings]
        self._remarks += self._space_remarks(moves)
        if len(requests) == 1:
            self.answer.ask(requests[0])
        else:
            self.answer.ask(requests)

    def _space_remarks(self, moves: Sequence[MoveStorage]) -> list[Remark]:
        cluster = self.context.cluster
        moved = moved_bytes(cluster, moves)
        remarks = []
        if self._source is not None:
            relieved = volume_option(cluster, self._source, -moved.leaving[self._source])
            if relieved.concern:
                remarks.append(Remark(relieved.rating, tr("That isn't enough. {why}", why=relieved.concern)))
        for target, size_bytes in moved.arriving.items():
            option = volume_option(cluster, target, size_bytes)
            if option.rating is Rating.UNKNOWN:
                remarks.append(Remark(option.rating, tr("The free space of {volume} wasn't read.", volume=option.name)))
            # The forecast itself names a volume that becomes nearly full.
            elif option.concern and (target.volume is None or not rating_of_share(option.share_after).is_trouble):
                remarks.append(Remark(option.rating, option.concern))
        return remarks

    def _add_remarks(self) -> None:
        self.answer.show_brief(extended(self.answer.brief, self._remarks))

    def rest(self) -> None:
        super().rest()
        self.answer.drop()
