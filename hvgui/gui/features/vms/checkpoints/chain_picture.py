"""The picture in a checkpoint dialog: the checkpoints that lead to the VM's current state, and what changes."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from PySide6.QtCore import QPointF, QRectF, Qt
from PySide6.QtGui import QPainter, QPen, QRegion

from hvgui.cluster.records.snapshots import by_id, descendants, taken_text
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.gui.cards.card_style import CENTER, box, write
from hvgui.gui.cards.painted_chart import PaintedChart, PictureSpot
from hvgui.gui.style.translate import counted, tr

_MAX_STEPS = 3
"""Checkpoints in the picture. Earlier ones are counted."""
_WIDEST, _GAP = 190, 24


@dataclass(frozen=True)
class ChainStep:
    """A box in the picture."""

    title: str
    note: str
    tone: str = ""
    """`accent` for what will be, `bad` for what will be lost."""


def steps_to(vm: VirtualMachine, last: int) -> list[ChainStep]:
    """Return a checkpoint and those that it is based on, the oldest first."""
    tree = by_id(vm.snapshots)
    steps = list[ChainStep]()
    while last in tree:
        if not tree[last].is_deleted:
            steps.insert(0, ChainStep(tree[last].name, taken_text(tree[last])))
        last = tree[last].parent
    if len(steps) > _MAX_STEPS:
        earlier = len(steps) - _MAX_STEPS + 1
        steps[:earlier] = [ChainStep(counted(earlier, "{count} snapshot", "{count} snapshots"), tr("Earlier"))]
    return steps or [ChainStep(vm.name, tr("Original disks"))]


def present_chain(vm: VirtualMachine) -> list[ChainStep]:
    """Return the picture of a VM as it is."""
    return [*steps_to(vm, vm.current_snapshot), ChainStep(tr("Now"), tr("Current state"), "accent")]


def chain_of_taking(vm: VirtualMachine, name: str) -> list[ChainStep]:
    """Return the picture of a new checkpoint."""
    new = ChainStep(name or tr("New snapshot"), tr("Keeps the current state"), "accent")
    return [*steps_to(vm, vm.current_snapshot), new, ChainStep(tr("Now"), tr("Later changes"))]


def chain_of_applying(vm: VirtualMachine, snapshot: int, *, takes_first: bool) -> list[ChainStep]:
    """Return the picture of a return to a checkpoint."""
    *before, target = steps_to(vm, snapshot)
    current = ChainStep(tr("Current state"), tr("Will be lost"), "bad")
    if takes_first:
        current = ChainStep(tr("Current state"), tr("Kept in a new snapshot"))
    return [*before, ChainStep(target.title, tr("Continues from here"), "accent"), current]


def chain_of_deleting(vm: VirtualMachine, snapshot: int, *, subtree: bool) -> list[ChainStep]:
    """Return the picture of a checkpoint that is deleted."""
    *before, target = steps_to(vm, snapshot)
    later = sum(not below.is_deleted for below in descendants(vm.snapshots, snapshot) if below.id != snapshot)
    steps = [*before, ChainStep(target.title, tr("Will be deleted"), "bad")]
    if later:
        title = counted(later, "{count} later snapshot", "{count} later snapshots")
        if subtree:
            steps.append(ChainStep(title, tr("Will be deleted"), "bad"))
        else:
            steps.append(ChainStep(title, tr("Not changed")))
    return [*steps, ChainStep(tr("Current state"), tr("Not changed"))]


class ChainPicture(PaintedChart):
    """Boxes from the oldest checkpoint at the left to the current state at the right."""

    def __init__(self) -> None:
        super().__init__("chain picture", tr("Snapshots"))
        self.steps: Sequence[ChainStep] = ()
        self.setFixedHeight(2 * self.fontMetrics().height() + 36)

    def show_steps(self, steps: Sequence[ChainStep]) -> None:
        """Show other boxes."""
        if steps != self.steps:
            self.steps = steps
            self.show_change()

    def _box_of(self, place: int) -> QRectF:
        pitch = min(_WIDEST + _GAP, (self.width() + _GAP) / len(self.steps))
        return QRectF(round(place * pitch), 4, round(pitch - _GAP), self.height() - 8)

    def spots(self) -> list[PictureSpot]:
        return [
            PictureSpot(self._box_of(place), f"{step.title}: {step.note}.") for place, step in enumerate(self.steps)
        ]

    def paint(self, painter: QPainter, _visible: QRegion) -> None:
        inks = self.inks
        for place, step in enumerate(self.steps):
            rect = self._box_of(place)
            ground = {"bad": inks.band("bad"), "accent": inks.shades[0]}.get(step.tone, inks.card)
            box(painter, rect, 6, ground, inks.tone(step.tone) if step.tone else inks.border)
            upper = QRectF(rect.left() + 6, rect.center().y() - inks.line, rect.width() - 12, inks.line)
            write(painter, upper, step.title, inks.bold, inks.text, CENTER)
            write(painter, upper.translated(0, inks.line), step.note, inks.small, inks.tone(step.tone), CENTER)
            if place:
                tip = QPointF(rect.left() - 5, rect.center().y())
                painter.setPen(QPen(inks.muted, 1.4, Qt.PenStyle.SolidLine, Qt.PenCapStyle.RoundCap))
                for tail in (QPointF(_GAP - 10, 0), QPointF(4, 4), QPointF(4, -4)):
                    painter.drawLine(tip - tail, tip)
