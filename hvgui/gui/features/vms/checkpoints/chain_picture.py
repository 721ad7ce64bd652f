"""The picture in a checkpoint dialog: the checkpoints that lead to the VM's current state, and what changes."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace

from PySide6.QtCore import QPointF, QRectF, Qt
from PySide6.QtGui import QColor, QPainter, QPen, QRegion

from hvgui.cluster.records.snapshots import checkpoints_below, descendants, taken_text
from hvgui.cluster.records.storage import DiskKind, VirtualDisk
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink, Tone
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.cards.card_style import LEFT, box, write
from hvgui.gui.cards.painted_chart import PaintedChart, PictureSpot
from hvgui.gui.model.objects import Kind
from hvgui.gui.style.icons import pixmap
from hvgui.gui.style.translate import counted, tr

_WIDEST, _GAP = 290, 28
_ICON = 20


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


def changed_bytes(disks: Iterable[VirtualDisk]) -> int:
    """Return what was written to these files since the checkpoint that they build on."""
    return sum(disk.file_bytes for disk in disks if disk.kind is DiskKind.DIFFERENCING)


def unsaved_bytes(vm: VirtualMachine) -> int:
    """Return what a VM has written since its current checkpoint."""
    if not vm.current_snapshot:
        return 0  # Its disks may still build on a template.
    return changed_bytes(vm.disks)


def _current_state(vm: VirtualMachine, note: str, tone: Tone | None = None) -> ChainStep:
    return ChainStep(tr("Current state"), note, tone, unsaved_bytes(vm), Kind.VM.icon)


def steps_to(vm: VirtualMachine, last: int, max_count: int = 2) -> list[ChainStep]:
    """Return a checkpoint and those that it is based on, the oldest first. Earlier ones are only counted.

    The picture has room for three boxes in all.
    """
    steps = list[ChainStep]()
    for checkpoint in checkpoints_below(vm.snapshots, last):
        step = ChainStep(checkpoint.name, taken_text(checkpoint))
        if checkpoint.parent:
            step = replace(step, changes_bytes=changed_bytes(checkpoint.disks))
        if not checkpoint.is_deleted:
            steps.insert(0, step)
    if max_count == 1 and len(steps) > 1:
        note = counted(len(steps) - 1, "After {count} other", "After {count} others")
        return [replace(steps[-1], note=note)]
    if len(steps) > max_count:
        earlier = len(steps) - max_count + 1
        steps[:earlier] = [ChainStep(counted(earlier, "{count} snapshot", "{count} snapshots"), tr("Earlier"))]
    return steps or [ChainStep(vm.name, tr("Original disks"), icon=Kind.DISK.icon)]


def present_chain(vm: VirtualMachine) -> list[ChainStep]:
    """Return the picture of a VM as it is."""
    return [*steps_to(vm, vm.current_snapshot), _current_state(vm, tr("Continues from here"), Ink.ACCENT)]


def chain_of_taking(vm: VirtualMachine, name: str) -> list[ChainStep]:
    """Return the picture of a new checkpoint."""
    new = ChainStep(name or tr("New snapshot"), tr("Keeps this state"), Ink.ACCENT, unsaved_bytes(vm))
    later = ChainStep(tr("Later changes"), tr("Go into new files"), icon=Kind.VM.icon)
    return [*steps_to(vm, vm.current_snapshot, max_count=1), new, later]


def chain_of_applying(vm: VirtualMachine, snapshot: int, *, takes_first: bool) -> list[ChainStep]:
    """Return the picture of a return to a checkpoint."""
    *before, target = steps_to(vm, snapshot)
    current = _current_state(vm, tr("Will be lost"), Rating.BAD)
    if takes_first:
        current = _current_state(vm, tr("Kept in a new snapshot"))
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


class ChainPicture(PaintedChart):
    """Boxes from the oldest checkpoint at the left to the current state at the right."""

    def __init__(self) -> None:
        super().__init__("chain picture", tr("Snapshots"))
        self.steps: Sequence[ChainStep] = ()
        self.setFixedHeight(3 * self.fontMetrics().height() + 30)

    def show_steps(self, steps: Sequence[ChainStep]) -> None:
        """Show other boxes."""
        if steps != self.steps:
            self.steps = steps
            self.show_change()

    def _box_of(self, place: int) -> QRectF:
        pitch = min(_WIDEST + _GAP, (self.width() + _GAP) / len(self.steps))
        return QRectF(int(place * pitch), 4, int(pitch - _GAP), self.height() - 8)

    def spots(self) -> list[PictureSpot]:
        return [
            PictureSpot(self._box_of(place), f"{step.title}: {step.note}.") for place, step in enumerate(self.steps)
        ]

    def paint(self, painter: QPainter, _visible: QRegion) -> None:
        inks = self.inks
        for place, step in enumerate(self.steps):
            rect = self._box_of(place)
            grounds: dict[Tone | None, QColor] = {Rating.BAD: inks.band(Rating.BAD), Ink.ACCENT: inks.shades[0]}
            ground = grounds.get(step.tone, inks.card)
            box(painter, rect, 6, ground, inks.tone(step.tone) if step.tone else inks.border)
            self._paint_texts(painter, step, rect.adjusted(10, 0, -6, 0))
            if place:
                tip = QPointF(rect.left() - 5, rect.center().y())
                painter.setPen(QPen(inks.muted, 1.4, Qt.PenStyle.SolidLine, Qt.PenCapStyle.RoundCap))
                for tail in (QPointF(_GAP - 10, 0), QPointF(4, 4), QPointF(4, -4)):
                    painter.drawLine(tip - tail, tip)

    def _paint_texts(self, painter: QPainter, step: ChainStep, area: QRectF) -> None:
        inks = self.inks
        corner = QPointF(area.left(), area.center().y() - _ICON / 2)
        painter.drawPixmap(corner, pixmap(step.icon, step.tone or Ink.MUTED, _ICON))
        area = area.adjusted(_ICON + 8, 0, 0, 0)
        lines = [(step.title, inks.bold, inks.text), (step.note, inks.small, inks.tone(step.tone))]
        if step.changes_bytes:
            lines.append((tr("{size} of changes", size=format_bytes(step.changes_bytes)), inks.small, inks.text))
        row = QRectF(area.left(), area.center().y() - len(lines) * inks.line / 2, area.width(), inks.line)
        for text, font, color in lines:
            write(painter, row, text, font, color, LEFT)
            row.translate(0, inks.line)
