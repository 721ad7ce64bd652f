"""Draws the sockets, cores and threads of a server. All used ones look alike, because single cores aren't simulated."""

import math
from functools import lru_cache
from typing import NamedTuple

from PySide6.QtCore import QRectF, QSize, Qt
from PySide6.QtGui import QBrush, QPainter, QRegion
from PySide6.QtWidgets import QSizePolicy, QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.releases.processors import Processor
from hvgui.cluster.results.rating import Rating
from hvgui.gui.cards.card_style import CENTER, LEFT, RIGHT, box, faded, text_width, write
from hvgui.gui.cards.painted_chart import PaintedChart
from hvgui.gui.model.labels.processors import is_count_known, is_layout_known
from hvgui.gui.style.painting import enlarged
from hvgui.gui.style.translate import counted, tr

_GAP = 6
_CORE_GAP = 3
_CORE_PADDING = 2
_MIN_CELL = 6
"""With less room than this for a thread, each socket is a bar."""
_MAX_CELL = 40
_MIN_LINES = 9
_BARS_PER_COLUMN = 4
_USED_SHADE = 2
_COUNT_SCALE = 1.6
_WRAPPED = int(LEFT) | int(Qt.TextFlag.TextWordWrap)


class ShownProcessors(NamedTuple):
    """What the picture shows. Make it with `shown_processors`."""

    figure: str = ""
    """The calculation, or without `layout` what is known instead."""
    note: str = ""
    layout: Processor | None = None
    """None: it wasn't read."""
    used_count: int = 0
    is_refused: bool = False
    shade: int = _USED_SHADE
    """The color of the used ones. On a node's page, it stands for the load, as on the tiles of its VMs."""


def shown_processors(cluster: Cluster, processor: Processor, taken_from: Node | None) -> ShownProcessors:
    """Describe processors on the cluster's release. `taken_from`: the node that has them, unless a user chose them."""
    if taken_from is not None and not is_count_known(cluster, taken_from):
        return ShownProcessors(tr("Not read"))
    limits = cluster.profile.limits
    used_count = limits.used_logical_processors(processor.logical)
    is_refused = processor.logical > limits.most_logical_processors
    if is_refused:
        used_count = limits.most_logical_processors
        template = "Too many: {product} supports up to {used}."
    elif used_count < processor.logical:
        template = "Hyper-V uses at most {used} of these {count} logical processors."
    else:
        template = "Hyper-V can use all {count} logical processors."
    count = f"{processor.logical:,}"
    note = tr(template, product=cluster.profile.product, used=f"{used_count:,}", count=count)
    if taken_from is not None and not is_layout_known(cluster, taken_from):
        note = tr("Sockets and cores weren't read. {note}", note=note)
        return ShownProcessors(tr("{count} logical processors", count=count), note, None, used_count, is_refused)
    sockets = counted(processor.sockets, "{count} socket", "{count} sockets")
    cores = counted(processor.cores_per_socket, "{count} core", "{count} cores")
    threads = counted(processor.threads_per_core, "{count} thread", "{count} threads")
    if processor.single_thread_cores:
        threads = tr("1 or {threads}", threads=threads)
    return ShownProcessors(f"{sockets} × {cores} × {threads} = {count}", note, processor, used_count, is_refused)


class ProcessorPicture(PaintedChart):
    """The calculation, a box for each socket, and a sentence. Logical processors that stay unused are hatched."""

    takes_input = False

    def __init__(self, parent: QWidget | None = None) -> None:
        super().__init__("processor picture", tr("Processors"), parent)
        self.setSizePolicy(QSizePolicy.Policy.Expanding, QSizePolicy.Policy.Preferred)
        self.shown = ShownProcessors()

    def show_processors(self, shown: ShownProcessors) -> None:
        """Show other processors."""
        if shown != self.shown:
            self.shown = shown
            self.show_change()

    def summary(self) -> str:
        return f"{self.shown.figure}. {self.shown.note}".strip()

    def minimumSizeHint(self) -> QSize:
        return QSize(0, _MIN_LINES * self.inks.line)

    def sizeHint(self) -> QSize:
        return self.minimumSizeHint()

    def sockets(self) -> tuple[PlacedSocket, ...]:
        """Return the sockets with the places of their parts, relative to the area between the two texts."""
        if self.shown.layout is None:
            return ()
        area = self._socket_area()
        return _place_sockets(self.shown.layout, int(area.width()), int(area.height()), self.inks.line)

    def _note_area(self) -> QRectF:
        height = self.fontMetrics().boundingRect(self.rect(), _WRAPPED, self.shown.note).height()
        return QRectF(0, self.height() - height, self.width(), height)

    def _socket_area(self) -> QRectF:
        top = self.inks.line + _GAP
        return QRectF(0, top, self.width(), self._note_area().top() - _GAP - top)

    def paint(self, painter: QPainter, _visible: QRegion) -> None:
        inks = self.inks
        shown = self.shown
        self._paint_head(painter)
        painter.setFont(inks.body)
        painter.setPen(inks.tone(Rating.BAD) if shown.is_refused else inks.text)
        painter.drawText(self._note_area(), _WRAPPED, shown.note)
        area = self._socket_area()
        if shown.layout is None:
            box(painter, area, 5, inks.page)
            write(painter, area, shown.figure, enlarged(inks.body, _COUNT_SCALE), inks.muted, CENTER)
            return
        painter.translate(area.topLeft())
        per_socket = shown.layout.logical // shown.layout.sockets
        for number, socket in enumerate(self.sockets()):
            used_count = min(per_socket, max(0, shown.used_count - number * per_socket))
            name = tr("Socket {number}", number=number + 1)
            if text_width(inks.small, name) > socket.rect.width() - _GAP:
                name = str(number + 1)
            if socket.threads:
                self._paint_socket(painter, socket, name, used_count)
            else:
                self._paint_bar(painter, socket.rect, name, used_count, per_socket)

    def _paint_head(self, painter: QPainter) -> None:
        inks = self.inks
        row = QRectF(0, 0, self.width(), inks.line)
        title = tr("Processors")
        figure = "" if self.shown.layout is None else self.shown.figure
        if text_width(inks.bold, title) + _GAP + text_width(inks.bold, figure) > row.width():
            write(painter, row, figure, inks.bold, inks.text, LEFT)
            return
        write(painter, row, title, inks.bold, inks.text, LEFT)
        write(painter, row, figure, inks.bold, inks.text, RIGHT)

    def _paint_socket(self, painter: QPainter, socket: PlacedSocket, name: str, used_count: int) -> None:
        inks = self.inks
        box(painter, socket.rect, 5, inks.page, inks.border)
        label = socket.rect.adjusted(_GAP, 1, 0, 0)
        label.setHeight(inks.line)
        write(painter, label, name, inks.small, inks.muted, LEFT)
        for core in socket.cores:
            box(painter, core, 3, inks.card, inks.border)
        for thread in socket.threads[:used_count]:
            box(painter, thread, 2, inks.shades[self.shown.shade])
        for thread in socket.threads[used_count:]:
            self._hatch(painter, thread)

    def _paint_bar(self, painter: QPainter, row: QRectF, name: str, used_count: int, count: int) -> None:
        inks = self.inks
        bar = QRectF(row)
        label_width = text_width(inks.small, name) + _GAP
        if row.width() > 2 * label_width:
            write(painter, row, name, inks.small, inks.muted, LEFT)
            bar.setLeft(row.left() + label_width)
        used_width = bar.width() * used_count / count
        box(painter, bar, 3, inks.card, inks.border)
        box(painter, QRectF(bar.left(), bar.top(), used_width, bar.height()), 3, inks.shades[self.shown.shade])
        self._hatch(painter, bar.adjusted(used_width, 0, 0, 0))
        # Without words, a full bar would look like a busy socket.
        words = counted(used_count, "{count} thread", "{count} threads")
        bar.setWidth(used_width)
        if text_width(inks.small, words) < used_width:
            write(painter, bar, words, inks.small, inks.on_shades[self.shown.shade], CENTER)

    def _hatch(self, painter: QPainter, rect: QRectF) -> None:
        color = self.inks.tone(Rating.BAD if self.shown.is_refused else None)
        painter.fillRect(rect, QBrush(faded(color, 0.8), Qt.BrushStyle.BDiagPattern))


class PlacedSocket(NamedTuple):
    """A socket with its parts. One that is drawn as a bar has none."""

    rect: QRectF
    cores: tuple[QRectF, ...] = ()
    threads: tuple[QRectF, ...] = ()


class _SocketGrid(NamedTuple):
    cell: int
    """The side of the square for one thread."""
    socket_columns: int
    core_columns: int


@lru_cache(maxsize=8)
def _place_sockets(processor: Processor, width: int, height: int, line: int) -> tuple[PlacedSocket, ...]:
    area = QRectF(0, 0, width, height)
    grid = _best_grid(processor, area, line)
    if grid.cell < _MIN_CELL:
        columns = math.ceil(processor.sockets / _BARS_PER_COLUMN)
        return tuple(map(PlacedSocket, _divided(area, processor.sockets, columns, _GAP)))
    sockets = _divided(area, processor.sockets, grid.socket_columns, _GAP)
    return tuple(_with_cores(socket, processor, grid, line) for socket in sockets)


def _best_grid(processor: Processor, area: QRectF, line: int) -> _SocketGrid:
    """Return the rows and columns that give a thread the most room."""
    grids = []
    for socket_columns in _even_columns(processor.sockets):
        socket = _divided(area, processor.sockets, socket_columns, _GAP)[0]
        room = _room_for_cores(socket, line)
        for core_columns in _even_columns(processor.cores_per_socket):
            core_rows = math.ceil(processor.cores_per_socket / core_columns)
            width = _part_length(room.width(), core_columns, _CORE_GAP) - 2 * _CORE_PADDING
            height = _part_length(room.height(), core_rows, _CORE_GAP) - 2 * _CORE_PADDING
            cell = min(width, height // processor.threads_per_core, _MAX_CELL)
            grids.append(_SocketGrid(cell, socket_columns, core_columns))
    return max(grids)


def _even_columns(count: int) -> list[int]:
    """Return the numbers of columns that fill all rows. An odd count may leave one place empty."""
    return [columns for columns in range(1, count + 1) if -count % columns <= count % 2]


def _room_for_cores(socket: QRectF, line: int) -> QRectF:
    return socket.adjusted(_GAP, line + 1, -_GAP, -_GAP)


def _with_cores(socket: QRectF, processor: Processor, grid: _SocketGrid, line: int) -> PlacedSocket:
    core_rows = math.ceil(processor.cores_per_socket / grid.core_columns)
    around = 2 * _CORE_PADDING + _CORE_GAP
    room = _room_for_cores(socket, line)
    # Threads stretch a little to fill their socket.
    longest = round(1.5 * grid.cell)
    width = min(room.width(), grid.core_columns * (longest + around))
    height = min(room.height(), core_rows * (longest * processor.threads_per_core + around))
    block = QRectF(0, 0, width, height)
    block.moveCenter(room.center())
    cores = _divided(block, processor.cores_per_socket, grid.core_columns, _CORE_GAP)
    threads = []
    for place, core in enumerate(cores):
        is_single = place >= len(cores) - processor.single_thread_cores
        inside = core.adjusted(_CORE_PADDING, _CORE_PADDING, -_CORE_PADDING, -_CORE_PADDING)
        threads += _divided(inside, 1 if is_single else processor.threads_per_core, 1, 1)
    return PlacedSocket(socket, tuple(cores), tuple(threads))


def _part_length(length: float, count: int, gap: int) -> int:
    return int((length + gap) // count) - gap


def _divided(area: QRectF, count: int, columns: int, gap: int) -> list[QRectF]:
    """Return equal parts of an area on whole pixels, row by row."""
    width = _part_length(area.width(), columns, gap)
    height = _part_length(area.height(), math.ceil(count / columns), gap)
    spare_width = area.width() + gap - columns * (width + gap)
    first = QRectF(int(area.left() + spare_width / 2), int(area.top()), width, height)
    places = (divmod(number, columns) for number in range(count))
    return [first.translated(column * (width + gap), row * (height + gap)) for row, column in places]
