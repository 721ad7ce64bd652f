"""Draws what has happened to a VM into its graphs: a time as a band, a moment as a line. Crowded marks merge."""

from collections.abc import Iterable, Sequence
from typing import TYPE_CHECKING, NamedTuple

from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.values.units import in_seconds
from hvgui.gui.graphs.colors import ColorRole
from hvgui.gui.graphs.plotting.plot import ShadedBand
from hvgui.gui.model.vm_marks import MarkKind, VmMark, with_read_outages
from hvgui.gui.style.translate import tr

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge

ROLE_OF_KIND = {
    MarkKind.LOAD: ColorRole.LIMIT,
    MarkKind.CHANGE: ColorRole.LIMIT,
    MarkKind.OFF: ColorRole.LIMIT,
    MarkKind.MOVE: ColorRole.PAUSE,
    MarkKind.INTERRUPTION: ColorRole.RESTART,
    MarkKind.OUTAGE: ColorRole.OUTAGE,
}
MIN_GAP_SHARE = 0.01
"""Marks that are closer than this share of the axis can't be told apart."""
_MAX_LABELS = 4


class MarkGroup(NamedTuple):
    """Marks that share one label."""

    marks: tuple[VmMark, ...]

    @property
    def main(self) -> VmMark:
        """The mark that matters most: of those of the highest kind, the longest or else the latest."""
        return max(self.marks, key=lambda mark: (mark.kind, mark.ended_ns - mark.began_ns, mark.began_ns))

    @property
    def label(self) -> str:
        """The words for all its marks."""
        main = self.main
        if len(self.marks) == 1:
            return main.text
        if all(mark.title == main.title for mark in self.marks):
            return tr("{title}, {count} times", title=main.title, count=len(self.marks))
        return tr("{mark} (+{count} more)", mark=main.text, count=len(self.marks) - 1)


def marks_in_view(bridge: Bridge, vm: VirtualMachine, start_seconds: float, end_seconds: float) -> list[VmMark]:
    """Return the marks of a VM that a time span touches."""
    marks = bridge.vm_marks.marks_of(vm, bridge.cluster.task_of(vm), bridge.time_ns)
    if bridge.following is not None:
        marks = with_read_outages(marks, bridge.account.what_happened(), vm, bridge.time_ns)
    return [
        mark
        for mark in marks
        if in_seconds(mark.ended_ns) >= start_seconds and in_seconds(mark.began_ns) <= end_seconds
    ]


def middle_seconds(mark: VmMark, start_seconds: float) -> float:
    """Return the middle of what an axis that begins at a moment shows of a mark."""
    return (max(start_seconds, in_seconds(mark.began_ns)) + in_seconds(mark.ended_ns)) / 2


def merge_marks(marks: Iterable[VmMark], start_seconds: float, gap_seconds: float) -> list[MarkGroup]:
    """Return the marks in groups, none of which is wider than the gap."""
    groups: list[list[VmMark]] = []
    for mark in sorted(marks, key=lambda mark: middle_seconds(mark, start_seconds)):
        seconds = middle_seconds(mark, start_seconds)
        if groups and seconds - middle_seconds(groups[-1][0], start_seconds) <= gap_seconds:
            groups[-1].append(mark)
        else:
            groups.append([mark])
    return [MarkGroup(tuple(group)) for group in groups]


def band_of(mark: VmMark, label: str = "") -> ShadedBand:
    """Return how a chart draws a mark."""
    return ShadedBand(
        in_seconds(mark.began_ns),
        in_seconds(mark.ended_ns),
        ROLE_OF_KIND[mark.kind],
        label,
        is_line=not mark.is_time,
    )


def labeled_bands(marks: Sequence[VmMark], start_seconds: float, end_seconds: float) -> tuple[ShadedBand, ...]:
    """Return the marks for a chart that writes their words itself."""
    gap_seconds = MIN_GAP_SHARE * (end_seconds - start_seconds)
    groups = merge_marks(marks, start_seconds, gap_seconds)
    while len(groups) > _MAX_LABELS and gap_seconds > 0.0:
        gap_seconds *= 2
        groups = merge_marks(marks, start_seconds, gap_seconds)
    labels = {group.main: group.label for group in groups}
    return tuple(band_of(mark, labels.get(mark, "")) for mark in marks)
