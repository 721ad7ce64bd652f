"""The picture of room below a table. It shares the rows' selection and targets, and knows when it's due first."""

from collections.abc import Collection, Hashable, Iterable, Sequence
from typing import Any

from PySide6.QtCore import QSize, Signal

from hvgui.gui.jobs.answers.warned_places import WarnedPlaces
from hvgui.gui.jobs.job import Job
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.jobs.vm_table.rows import TargetOption
from hvgui.gui.jobs.vm_table.table import VmTable
from hvgui.gui.space.room import Claim, ClaimState, RoomBar, RoomPlace, room_bars
from hvgui.gui.space.room_picture import RoomPicture
from hvgui.gui.widgets.controls import ScrollArea

_MAX_BARS_BY_NAME = 8
"""With more, the bars that the job touches come first, because the others are out of view."""
_MIN_LINES = 7.5
"""Four bars need no scrolling."""


class RoomView(ScrollArea):
    """Scrolls if there are many bars."""

    row_chosen = Signal(object)
    """Emitted with the key of a block that the user has selected. Its row is selected by then."""

    def __init__(self, job: Job[Any], table: VmTable[Any], many: str = "{count} VMs") -> None:
        super().__init__(scrolls_sideways=False)
        self._job = job
        self._table = table
        self.picture = RoomPicture(many=many)
        self.set_content(self.picture)
        self.setMinimumHeight(round(_MIN_LINES * self.picture.inks.line))
        self.is_due = False
        """Whether room is the trouble of the draft. That stays as it is once the job is sent."""
        self._warned = WarnedPlaces(job)
        self._ranks: dict[RoomPlace, int] = {}
        self.picture.pointed.connect(table.mark)
        self.picture.row_chosen.connect(self._select_row)
        self.picture.dropped.connect(self._pin)

    def sizeHint(self) -> QSize:
        return self.minimumSize()

    def follow_draft(self) -> None:
        """Find out whether the picture is due. It doesn't go while a forecast is on its way, or the user steers."""
        job = self._job
        warned = self._warned.follow()
        if job.phase is not JobPhase.DRAFTING or job.draft.is_checking:
            return
        is_due = bool(warned) or job.draft.lacks_room
        self.is_due = is_due or (self.is_due and (job.forecast.is_coming or self._table.is_order_kept))

    @property
    def warned_places(self) -> Collection[RoomPlace]:
        """The nodes and volumes of whose room the answer warns."""
        return self._warned.places

    def show_claims(self, claims: Iterable[Claim], others: Iterable[RoomPlace] = ()) -> None:
        """Show the job as it is now. `others`: the places that it could use."""
        job = self._job
        if job.phase.is_over:
            claims = (claim for claim in claims if claim.state is not ClaimState.LEFT_OUT)
        bars = self._in_order(room_bars(job.cluster, claims, others, self._warned.places))
        is_steered = self._table.model.steering is not None and self._table.list_targets is not None
        self.picture.list_targets = self._list_targets if is_steered else None
        self.picture.show_bars(bars, selected_key=self._table.current_key, shows_present=job.phase.is_over)

    def _in_order(self, bars: list[RoomBar]) -> list[RoomBar]:
        """Like the rows, no bar moves while the user steers or the job runs."""
        if self._ranks and (self._table.is_order_kept or self.picture.underMouse()):
            return sorted(bars, key=lambda bar: self._rank_of(bar, bars))
        troubled_kinds = {bar.is_node for bar in bars if bar.has_trouble}
        if len(bars) > _MAX_BARS_BY_NAME:
            bars.sort(key=lambda bar: (bar.is_node, not bar.has_trouble, not bar.claims))
        bars.sort(key=lambda bar: bar.is_node not in troubled_kinds)
        self._ranks = {bar.place: rank for rank, bar in enumerate(bars)}
        return bars

    def _rank_of(self, bar: RoomBar, bars: Sequence[RoomBar]) -> int:
        """A new bar follows those of its kind."""
        if bar.place in self._ranks:
            return self._ranks[bar.place]
        alike = (self._ranks.get(other.place, -1) for other in bars if other.is_node == bar.is_node)
        return max(alike)

    def _options_of(self, key: Hashable) -> dict[RoomPlace, TargetOption[Any]]:
        table = self._table
        if table.list_targets is None or not table.can_change_target(key):
            return {}
        return {option.value if option.place is None else option.place: option for option in table.list_targets(key)}

    def _list_targets(self, key: Hashable) -> dict[RoomPlace, str]:
        return {place: option.why_not for place, option in self._options_of(key).items()}

    def _pin(self, key: Hashable, place: RoomPlace) -> None:
        steering = self._table.model.steering
        if steering is not None and (option := self._options_of(key).get(place)):
            steering.pin(key, option.value)

    def _select_row(self, key: Hashable) -> None:
        self._table.select(key, scrolls=True)
        self.row_chosen.emit(key)
