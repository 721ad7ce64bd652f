"""The table that says for each volume of a pool whether it stays online if one more node or drive fails."""

from collections.abc import Sequence
from typing import NamedTuple

from PySide6.QtWidgets import QFrame, QGridLayout, QLabel, QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage_pool import Resiliency
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink
from hvgui.cluster.rules.knowledge.last_known import is_pool_state_old
from hvgui.cluster.rules.storage.pool_health import (
    PoolOutage,
    drive_name,
    losses_of,
    outlook,
    pool_volume_name,
)
from hvgui.cluster.values.ids import LunId
from hvgui.cluster.values.names import list_names, name_key
from hvgui.gui.model.labels.vms import node_name
from hvgui.gui.style.icons import pixmap
from hvgui.gui.style.theme import colors
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.controls import ElidedLabel, Label, discard, hbox, vbox

_MAX_SINGLE_VOLUMES = 6
"""With more volumes, those that fare alike share a row."""
_MAX_NAMED = 24
_SIGNS = {Rating.GOOD: "circle-check", Rating.BAD: "circle-x", Rating.UNKNOWN: "help"}


class Fate(NamedTuple):
    """What a kind of failure does to a volume."""

    text: str
    tone: Rating
    tip: str = ""


class OutlookRow(NamedTuple):
    """One volume, or several that fare alike."""

    names: tuple[str, ...]
    resiliency: str
    fates: tuple[Fate, ...]


def outlook_rows(cluster: Cluster) -> tuple[OutlookRow, ...]:
    """Return for the volumes what each kind of further failure does."""
    outlooks = [outlook(cluster, loss) for loss in losses_of(cluster)]
    names = {volume.lun: pool_volume_name(cluster, volume.lun) for volume in cluster.pool.volumes}
    rows: dict[tuple[LunId | None, Resiliency, tuple[Fate, ...]], list[str]] = {}
    for volume in sorted(cluster.pool.volumes, key=lambda volume: name_key(names[volume.lun])):
        fates = tuple(_fate(cluster, outages[volume.lun]) for outages in outlooks)
        alone = volume.lun if len(names) <= _MAX_SINGLE_VOLUMES else None
        rows.setdefault((alone, volume.resiliency, fates), []).append(names[volume.lun])
    return tuple(OutlookRow(tuple(alike), tr(kind.title), fates) for (_, kind, fates), alike in rows.items())


def _fate(cluster: Cluster, failure: PoolOutage | None) -> Fate:
    if failure is None and is_pool_state_old(cluster):
        return Fate(tr("Unknown"), Rating.UNKNOWN, tr("The pool may have repairs or faults that haven't been read."))
    if failure is None:
        return Fate(tr("Stays online"), Rating.GOOD)
    if not failure:
        return Fate(tr("Is offline"), Rating.BAD)
    names = [node_name(cluster, node) for node in sorted(failure.nodes)]
    names += [drive_name(cluster, drive) for drive in sorted(failure.drives)]
    tip = counted(
        len(names), "For example, if {names} fails.", "For example, if {names} fail.", names=list_names(names, 4)
    )
    return Fate(tr("Can go offline"), Rating.BAD, tip)


class OutlookTable(QWidget):
    """A row for each volume, and a column for each kind of failure."""

    def __init__(self) -> None:
        super().__init__()
        self.titles: tuple[str, ...] = ()
        self.rows: tuple[OutlookRow, ...] = ()
        self._table = QWidget()
        self._holder = vbox(self._table, margins=0)
        self.setLayout(self._holder)

    def show_rows(self, titles: Sequence[str], rows: tuple[OutlookRow, ...]) -> None:
        """Show other rows."""
        if (tuple(titles), rows) != (self.titles, self.rows):
            self.titles = tuple(titles)
            self.rows = rows
            self.rebuild()

    def rebuild(self) -> None:
        """Create the cells again."""
        table = self._build_table() if self.rows else Label(tr("The pool has no volumes."), tone=Ink.MUTED)
        self._holder.removeWidget(self._table)
        discard(self._table)
        self._table = table
        self._holder.addWidget(table)
        table.show()

    def _build_table(self) -> QWidget:
        table = QWidget()
        grid = QGridLayout(table)
        grid.setContentsMargins(0, 0, 0, 0)
        grid.setVerticalSpacing(4)
        for column, title in enumerate((tr("Volume"), tr("Resiliency"), *self.titles)):
            grid.addWidget(_text(title, role=None), 0, column)
            grid.setColumnStretch(column, 7 if column == 1 else 5)
        for number, row in enumerate(self.rows, start=1):
            line = QFrame()
            line.setFixedHeight(1)
            line.setStyleSheet(f"background: {colors().border};")
            grid.addWidget(line, 2 * number - 1, 0, 1, -1)
            name = counted(len(row.names), "{name}", "{count} volumes", name=row.names[0])
            # The label's own tooltip is its text, if that is cut off.
            names = _cell(_text(name), tip=list_names(row.names, _MAX_NAMED) if len(row.names) > 1 else "")
            grid.addWidget(names, 2 * number, 0)
            grid.addWidget(_text(row.resiliency), 2 * number, 1)
            for column, (title, fate) in enumerate(zip(self.titles, row.fates, strict=True), start=2):
                sign = QLabel()
                label = _text(fate.text)
                sign.setPixmap(pixmap(_SIGNS[fate.tone], fate.tone, 16))
                label.setAccessibleName(f"{name}, {title}: {fate.text}. {fate.tip}".strip())
                grid.addWidget(_cell(label, sign, tip=fate.tip), 2 * number, column)
        return table


def _text(text: str, role: str | None = "") -> QLabel:
    label = ElidedLabel(role=role)
    label.show_message(text)
    return label


def _cell(label: QLabel, *before: QWidget, tip: str) -> QWidget:
    cell = QWidget()
    cell.setLayout(hbox(*before, (label, 1), margins=0, spacing=6))
    cell.setToolTip(tip)
    return cell
