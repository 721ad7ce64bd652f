"""The picture in a checkpoint dialog: the checkpoints that lead to the VM's current state, and what changes."""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from typing import NamedTuple

from PySide6.QtCore import QPointF, QRectF, Qt
from PySide6.QtGui import QColor, QFont, QPainter, QPen, QRegion

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.snapshots import checkpoints_below, descendants, taken_text
from hvgui.cluster.records.storage import DiskKind, Slot, VirtualDisk
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink, Tone
from hvgui.cluster.rules.knowledge.assumed_figures import is_file_size_assumed
from hvgui.cluster.rules.vms.guests import bus_order
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.cards.card_style import LEFT, box, text_width, write
from hvgui.gui.cards.painted_chart import PaintedChart, PictureSpot
from hvgui.gui.model.objects import Kind
from hvgui.gui.style.icons import pixmap
from hvgui.gui.style.translate import counted, tr
from hvgui.requests.vms.snapshots import added_since

_WIDEST, _GAP = 290, 28
_ICON = 20
_ICON_ROOM = _ICON + 8
_PADDING = 8
_ROW_GAP = 6
_MAX_FILE_ROWS = 3
"""If a VM has more disks, the last row stands for the rest."""


@dataclass(frozen=True)
class ChainStep:
    """A box in the picture."""

    title: str
    note: str
    tone: Tone | None = None
    """The accent for what will be, and bad for what will be lost."""
    changes_bytes: int = 0
    """What was written between the box before it and this one."""
    icon: str = "history"
    disks: tuple[VirtualDisk, ...] = ()
    """The files that hold this state."""
    detached: tuple[VirtualDisk, ...] = ()
    """The disks that stay if this step is lost, because they were added after the last checkpoint."""
    files: tuple[ChainStep | None, ...] = ()
    """The boxes below it, one row for each disk. None: it doesn't have that disk."""
    file_role: str = ""
    """What the files of the box are for, after their size."""
    file_icon: str = Kind.DISK.icon
    points_back: bool = False
    """Whether the VM has left this state for an earlier one."""


def changed_bytes(disks: Iterable[VirtualDisk]) -> int:
    """Return what was written to these files since the checkpoint that they build on."""
    return sum(disk.file_bytes for disk in disks if disk.kind is DiskKind.DIFFERENCING)


def unsaved_bytes(vm: VirtualMachine) -> int:
    """Return what a VM has written since its current checkpoint."""
    if not vm.current_snapshot:
        return 0  # Its disks may still build on a template.
    return changed_bytes(vm.disks)


def _current_state(vm: VirtualMachine, note: str, tone: Tone | None = None) -> ChainStep:
    return ChainStep(tr("Current state"), note, tone, unsaved_bytes(vm), Kind.VM.icon, vm.disks)


def steps_to(vm: VirtualMachine, last: int, max_count: int = 2) -> list[ChainStep]:
    """Return a checkpoint and those that it is based on, the oldest first. Earlier ones are only counted.

    The picture has room for three boxes in all.
    """
    steps = list[ChainStep]()
    for checkpoint in checkpoints_below(vm.snapshots, last):
        step = ChainStep(checkpoint.name, taken_text(checkpoint), disks=checkpoint.disks)
        if checkpoint.parent:
            step = replace(step, changes_bytes=changed_bytes(checkpoint.disks))
        if not checkpoint.is_deleted:
            steps.insert(0, step)
    if max_count == 1 and len(steps) > 1:
        note = counted(len(steps) - 1, "After {count} other", "After {count} others")
        return [replace(steps[-1], note=note)]
    if len(steps) > max_count:
        earlier = len(steps) - max_count + 1
        title = counted(earlier, "{count} snapshot", "{count} snapshots")
        disks = tuple(disk for step in steps[:earlier] for disk in step.disks)
        steps[:earlier] = [ChainStep(title, tr("Earlier"), disks=disks)]
    return steps or [ChainStep(vm.name, tr("Original disks"), icon=Kind.DISK.icon)]


def present_chain(vm: VirtualMachine) -> list[ChainStep]:
    """Return the picture of a VM as it is."""
    return [*steps_to(vm, vm.current_snapshot), _current_state(vm, tr("Continues from here"), Ink.ACCENT)]


def chain_of_taking(vm: VirtualMachine, name: str) -> list[ChainStep]:
    """Return the picture of a new checkpoint."""
    new = ChainStep(name or tr("New snapshot"), tr("Keeps this state"), Ink.ACCENT, unsaved_bytes(vm))
    later = ChainStep(tr("Later changes"), tr("Go into new files"), icon=Kind.VM.icon)
    return [*steps_to(vm, vm.current_snapshot, max_count=1), new, later]


def chain_after_taking(vm: VirtualMachine) -> list[ChainStep]:
    """Return the picture of a checkpoint that was just taken, with what has become of the VM's files."""
    *before, taken, current = present_chain(vm)
    taken = replace(taken, note=tr("The state to return to"), file_role=tr("frozen"), file_icon="lock")
    return [*before, taken, replace(current, file_role=tr("gets all changes"))]


def chain_after_discarding(planned: Sequence[ChainStep]) -> list[ChainStep]:
    """Return the picture of a finished return to a checkpoint. Only its plan still has what was discarded."""
    *before, target, lost = planned
    target = replace(target, note=tr("The VM is back here"), file_role=tr("unchanged"), file_icon="lock")
    lost = replace(lost, title=tr("What came later"), note=tr("Discarded"), points_back=True)
    return [*before, target, lost]


def chain_of_applying(vm: VirtualMachine, snapshot: int, *, takes_first: bool) -> list[ChainStep]:
    """Return the picture of a return to a checkpoint."""
    *before, target = steps_to(vm, snapshot)
    current = _current_state(vm, tr("Will be lost"), Rating.BAD)
    if takes_first:
        current = _current_state(vm, tr("Kept in a new snapshot"))
    current = replace(current, detached=tuple(added_since(vm)))
    return [*before, replace(target, note=tr("Continues from here"), tone=Ink.ACCENT), current]


def chain_of_deleting(vm: VirtualMachine, snapshot: int, *, subtree: bool) -> list[ChainStep]:
    """Return the picture of a checkpoint that is deleted."""
    later = sum(not below.is_deleted for below in descendants(vm.snapshots, snapshot) if below.id != snapshot)
    *before, target = steps_to(vm, snapshot, max_count=1 if later else 2)
    steps = [*before, ChainStep(target.title, tr("Will be deleted"), Rating.BAD)]
    if later:
        title = counted(later, "{count} later snapshot", "{count} later snapshots")
        if subtree:
            steps.append(ChainStep(title, tr("Will be deleted"), Rating.BAD))
        else:
            steps.append(ChainStep(title, tr("Not changed")))
    return [*steps, _current_state(vm, tr("Not changed"))]


def with_files(cluster: Cluster, steps: Sequence[ChainStep], max_rows: int = _MAX_FILE_ROWS) -> list[ChainStep]:
    """Return the boxes with the chain of each disk's files below them."""
    slots = sorted({disk.slot for step in steps for disk in step.disks}, key=bus_order)
    rows = [[slot] for slot in slots[:max_rows]]
    if rows:
        rows[-1] += slots[max_rows:]
    return [replace(step, files=tuple(_file_box(cluster, step, row) for row in rows)) for step in steps]


def _file_box(cluster: Cluster, step: ChainStep, slots: Sequence[Slot]) -> ChainStep | None:
    disks = tuple(disk for disk in step.disks if disk.slot in slots)
    if not disks:
        return None
    if step.tone is Rating.BAD:  # A row for several disks only counts what is lost.
        disks = tuple(disk for disk in disks if disk not in step.detached) or disks
    is_differencing = all(disk.kind is DiskKind.DIFFERENCING for disk in disks)
    title = tr("Differencing disk") if is_differencing else disks[0].name
    if len(disks) > 1:
        title = tr("{count} files", count=len(disks))
    size_bytes = sum(disk.file_bytes for disk in disks)
    size = format_bytes(size_bytes)
    has_unread_writes = not size_bytes and is_imported(cluster)
    if has_unread_writes or any(is_file_size_assumed(cluster, disk) for disk in disks):
        size = tr("Size not read")
    if step.file_role:
        return ChainStep(title, tr("{size}, {role}", size=size, role=step.file_role), icon=step.file_icon)
    if step.tone is not Rating.BAD:
        return ChainStep(title, size, icon=Kind.DISK.icon)
    if all(disk in step.detached for disk in disks):
        return ChainStep(title, tr("{size}, detached", size=size), icon=Kind.DISK.icon)
    return ChainStep(title, tr("{size}, discarded", size=size), Rating.BAD, icon="trash")


class _PlacedBox(NamedTuple):
    step: ChainStep
    rect: QRectF
    has_arrow: bool


class ChainPicture(PaintedChart):
    """Boxes from the oldest checkpoint at the left to the current state at the right."""

    def __init__(self) -> None:
        super().__init__("chain picture", tr("Snapshots"))
        self.steps: Sequence[ChainStep] = ()
        self.setFixedHeight(self._top_of_row(0))

    def show_steps(self, steps: Sequence[ChainStep]) -> None:
        """Show other boxes."""
        if steps != self.steps:
            self.steps = steps
            self.setFixedHeight(self._top_of_row(max((len(step.files) for step in steps), default=0)))
            self.show_change()

    def _top_of_row(self, row: int) -> int:
        """Return where a row of files begins."""
        line = self.fontMetrics().height()
        return 3 * line + 30 + row * (2 * line + _PADDING + _ROW_GAP)

    def _lines_of(self, step: ChainStep) -> list[tuple[str, QFont, QColor]]:
        inks = self.inks
        title_font = inks.bold if step in self.steps else inks.body
        lines = [(step.title, title_font, inks.text), (step.note, inks.small, inks.tone(step.tone))]
        if step.changes_bytes:
            lines.append((tr("{size} of changes", size=format_bytes(step.changes_bytes)), inks.small, inks.text))
        return lines

    def _needed_width(self, step: ChainStep) -> int:
        """Return how wide a box and its files have to be without their icons."""
        lines = [line for part in (step, *filter(None, step.files)) for line in self._lines_of(part)]
        return max(text_width(font, text) for text, font, _ in lines) + 2 * _PADDING

    def _widths(self) -> list[int]:
        """Each column gets what its words need. Where that is too much, the longest names give way."""
        widths = [self._needed_width(step) for step in self.steps]
        room = self.width() - _GAP * (len(widths) - 1)
        narrow_first = sorted(range(len(widths)), key=widths.__getitem__)
        for done_count, column in enumerate(narrow_first):
            widths[column] = min(widths[column], room // (len(widths) - done_count))
            room -= widths[column]
        return [max(width, min(_WIDEST, width + room // len(widths))) for width in widths]

    def _boxes(self) -> list[_PlacedBox]:
        boxes = []
        left = 0
        for column, (step, width) in enumerate(zip(self.steps, self._widths(), strict=True)):
            boxes.append(_PlacedBox(step, QRectF(left, 2, width, self._top_of_row(0) - 2 - _ROW_GAP), column > 0))
            for row, file in enumerate(step.files):
                if file is None:
                    continue
                top = self._top_of_row(row)
                rect = QRectF(left, top, width, self._top_of_row(row + 1) - top - _ROW_GAP)
                has_parent = column > 0 and self.steps[column - 1].files[row] is not None
                boxes.append(_PlacedBox(file, rect, has_parent and not step.points_back))
            left += width + _GAP
        return boxes

    def spots(self) -> list[PictureSpot]:
        return [PictureSpot(rect, f"{step.title}: {step.note}.") for step, rect, _ in self._boxes()]

    def paint(self, painter: QPainter, _visible: QRegion) -> None:
        inks = self.inks
        grounds: dict[Tone | None, QColor] = {Rating.BAD: inks.band(Rating.BAD), Ink.ACCENT: inks.shades[0]}
        boxes = self._boxes()
        has_icons = all(self._needed_width(step) + _ICON_ROOM <= rect.width() for step, rect, _ in boxes)
        for step, rect, has_arrow in boxes:
            box(painter, rect, 6, grounds.get(step.tone, inks.card), inks.tone(step.tone) if step.tone else inks.border)
            area = rect.adjusted(_PADDING, 0, -_PADDING, 0)
            if has_icons:
                corner = QPointF(area.left(), area.center().y() - _ICON / 2)
                painter.drawPixmap(corner, pixmap(step.icon, step.tone or Ink.MUTED, _ICON))
                area.adjust(_ICON_ROOM, 0, 0, 0)
            self._paint_texts(painter, step, area)
            if has_arrow:
                self._paint_arrow(painter, rect, points_back=step.points_back)

    def _paint_arrow(self, painter: QPainter, rect: QRectF, *, points_back: bool) -> None:
        """Paint the arrow in the gap at the left of a box."""
        direction = -1 if points_back else 1
        length = _GAP - 10
        tip = QPointF(rect.left() - _GAP / 2 + direction * length / 2, rect.center().y())
        color, width = (self.inks.accent, 2.4) if points_back else (self.inks.muted, 1.4)
        painter.setPen(QPen(color, width, Qt.PenStyle.SolidLine, Qt.PenCapStyle.RoundCap))
        for tail in (QPointF(length, 0), QPointF(4, 4), QPointF(4, -4)):
            painter.drawLine(tip - tail * direction, tip)

    def _paint_texts(self, painter: QPainter, step: ChainStep, area: QRectF) -> None:
        height = self.inks.line
        lines = self._lines_of(step)
        row = QRectF(area.left(), area.center().y() - len(lines) * height / 2, area.width(), height)
        for text, font, color in lines:
            write(painter, row, text, font, color, LEFT)
            row.translate(0, height)
