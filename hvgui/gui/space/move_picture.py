"""The space bars of storage migrations: where the files leave, and where they arrive."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from typing import NamedTuple

from PySide6.QtWidgets import QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.rules.volume_space import StoragePlace, place_size, vm_space
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import format_percent
from hvgui.gui.space.space_bar import SpaceBar
from hvgui.gui.space.space_parts import SpaceChange
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.controls import Label, WrappedLabel, spring, vbox
from hvgui.requests.migration.storage_migration import MoveStorage

_MAX_BARS = 3


class MovePicture(QWidget):
    """The first bar is the place that is relieved most. The others are the targets."""

    def __init__(self, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self.setMinimumHeight(340)
        self.headings = [WrappedLabel(parent=self, role="section") for _ in range(_MAX_BARS)]
        self.bars = [SpaceBar(self) for _ in range(_MAX_BARS)]
        self._more = Label(parent=self, role="muted")
        rows = (widget for row in zip(self.headings, self.bars, strict=True) for widget in row)
        self.setLayout(vbox(*rows, self._more, spring(), margins=0, spacing=8))

    def show_moves(self, cluster: Cluster, moves: Sequence[MoveStorage], source: StoragePlace | None = None) -> None:
        """Draw what the moves would do. `source` is shown first, also without moves."""
        leaving_bytes, arriving_bytes, growth_bytes = moved_bytes(cluster, moves)
        if source is None:
            source = max(leaving_bytes, key=leaving_bytes.__getitem__, default=None)
        rows: list[tuple[StoragePlace, int, SpaceChange, list[VmId]]] = []
        if source is not None and not source.is_local:
            rows.append((source, -leaving_bytes[source], SpaceChange(is_leaving=True), [move.vm for move in moves]))
        for target, size_bytes in arriving_bytes.most_common():
            change = SpaceChange(size_bytes, size_bytes + growth_bytes[target], _label(cluster, moves, target))
            rows.append((target, size_bytes, change, []))
        for number, (heading, bar) in enumerate(zip(self.headings, self.bars, strict=True)):
            heading.setVisible(number < len(rows))
            bar.setVisible(number < len(rows))
            if number < len(rows):
                place, more_bytes, change, focus = rows[number]
                heading.setText(_heading(cluster, place, more_bytes))
                bar.show_place(cluster, place, change, focus)
        left_out = len(rows) - _MAX_BARS
        self._more.setText(counted(left_out, "The rest goes to another volume.", "The rest goes to {count} volumes."))
        self._more.setVisible(left_out > 0)


class MovedBytes(NamedTuple):
    """By place: what leaves it, what arrives there, and how much that can grow."""

    leaving: Counter[StoragePlace]
    arriving: Counter[StoragePlace]
    growth: Counter[StoragePlace]


def moved_bytes(cluster: Cluster, moves: Sequence[MoveStorage]) -> MovedBytes:
    """Add up the files that change their place."""
    moved = MovedBytes(Counter(), Counter(), Counter())
    for move in moves:
        vm = cluster.vms[move.vm]
        target = StoragePlace(move.volume, move.lun)
        for source in dict.fromkeys(map(StoragePlace.of, vm.disks)):
            if source != target:
                space = vm_space(cluster, vm, source)
                moved.leaving[source] += space.total_bytes
                moved.arriving[target] += space.total_bytes
                moved.growth[target] += space.growth_bytes
    return moved


def _label(cluster: Cluster, moves: Sequence[MoveStorage], target: StoragePlace) -> str:
    vms = [move.vm for move in moves if StoragePlace(move.volume, move.lun) == target]
    return counted(len(vms), "{vm}", "{count} VMs", vm=cluster.vms[vms[0]].name)


def _heading(cluster: Cluster, place: StoragePlace, more_bytes: int) -> str:
    size = place_size(cluster, place)
    if size is None or not more_bytes:
        return place.name_in(cluster)
    after = size._replace(used_bytes=max(0, size.used_bytes + more_bytes))
    if format_percent(after.used_share) == format_percent(size.used_share):
        return tr("{volume}: still {share} used", volume=place.name_in(cluster), share=format_percent(size.used_share))
    return tr(
        "{volume}: from {before} to {after} used",
        volume=place.name_in(cluster),
        before=format_percent(size.used_share),
        after=format_percent(after.used_share),
    )
