"""What a job tells the table about its columns and about each VM."""

from collections.abc import Callable, Hashable, Iterable, Sequence
from typing import NamedTuple

from PySide6.QtCore import QRectF
from PySide6.QtGui import QPainter

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Drawing
from hvgui.cluster.rules.vms.vm_lookup import namesakes_in
from hvgui.cluster.values.ids import VmId
from hvgui.gui.jobs.answers.unknowns import Offer
from hvgui.gui.jobs.lanes.stretches import Stretch
from hvgui.gui.space.room import RoomPlace
from hvgui.requests.core.request import vm_name

type Painting = Callable[[QPainter, QRectF], None]


class Column(NamedTuple):
    """One of a job's own columns. The table adds the name, the target, the lane and the duration."""

    title: str
    share: float = 0.0
    """The share of the free width that a painted column takes. The others are as wide as their texts."""
    paint_heading: Painting | None = None
    """Paints a legend in place of the title."""
    follows_lane: bool = False
    """Whether the column stands at the right end, as a figure of the result."""


class Cell(NamedTuple):
    """What a row has in one of the job's own columns."""

    text: str = ""
    rating: Rating | None = None
    paint: Painting | None = None
    """Paints bars in place of the text, which is then only for screen readers and copies."""


class TargetOption[T](NamedTuple):
    """An entry in the menu of a row's target."""

    value: T
    text: str
    why_not: str = ""
    place: RoomPlace | None = None
    """The bar that stands for it, unless the `value` is that."""


class VmRow(NamedTuple):
    """All that the table shows of one VM."""

    name: str
    cells: Sequence[Cell] = ()
    """In the order of the job's columns. Those at the end may be missing."""
    target: str = ""
    stretches: Sequence[Stretch] = ()
    takes: str = ""
    """The VM's own duration without its wait, or how its work has ended."""
    rating: Rating = Rating.UNKNOWN
    reason: str = ""
    """Why the VM doesn't take part. It has the room of the lane, and of the empty cells before that."""
    cure: Offer | None = None
    why_ticked: str = ""
    """Why the VM can't be left out alone."""
    why_not_cancel: str | None = None
    """None: the row has no Cancel."""
    tip: str = ""
    """What else is to know."""
    sign: Drawing | None = None
    """In place of the icon of its rating."""
    takes_along: Sequence[Hashable] = ()
    """The keys of the rows that are left out together with this one."""


def row_names(cluster: Cluster, vms: Iterable[VmId]) -> dict[VmId, str]:
    """Return the name of each VM's row. VMs of one name are told apart as in the tree."""
    labels = namesakes_in(cluster)
    return {vm: labels.get(vm) or vm_name(cluster, vm) for vm in vms}
