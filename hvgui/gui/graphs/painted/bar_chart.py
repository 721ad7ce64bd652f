"""The horizontal bar chart, and the bar of a node's memory that is built on it."""

from collections.abc import Sequence
from dataclasses import dataclass, replace

from PySide6.QtCore import QRectF, QSize, Qt
from PySide6.QtGui import QAccessible, QBrush, QColor, QPainter, QRegion
from PySide6.QtWidgets import QSizePolicy, QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink, Tone
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.knowledge.gaps import doubt_on_free_memory
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.cards.card_style import box
from hvgui.gui.cards.painted_chart import write
from hvgui.gui.graphs.colors import ColorRole, line_color
from hvgui.gui.graphs.graph import GraphTable
from hvgui.gui.graphs.painted.painted_graph import PaintedGraph
from hvgui.gui.style.accessibility import set_accessible_role
from hvgui.gui.style.painting import draw_line, line_pen
from hvgui.gui.style.theme import colors
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Label, WrappedLabel, vbox

_GAP = 8
_MIN_LENGTH = 2.0
_CORNER = 3.0
_MAX_LABEL_SHARE = 0.4
_MIN_NEW_SHARE = 0.01
"""What is new in a `CapacityBar` is drawn at least this long, so that it can be seen."""


@dataclass(frozen=True)
class ChartBar:
    """One row of a bar chart. All values have the same unit."""

    label: str
    value: float
    text: str
    """The value as it is shown."""
    full: float
    """The value of a bar of full length."""
    color: ColorRole | Tone = ColorRole.MAIN
    """A color of graphs, or the name of a color of the theme."""
    heading: str = ""
    """Starts a group of rows."""
    is_bold: bool = False
    used: float = 0.0
    """The first part of the value, which is drawn in gray."""
    before: float | None = None
    """An earlier value, which is drawn as an outline."""
    limit: float | None = None
    description: str = ""
    """Replaces the label and text in tooltips and for screen readers."""
    is_minimum: bool = False
    """Whether more than the value may be taken. The rest of the track is then hatched."""


@dataclass(frozen=True)
class BarStyle:
    """The measurements of a bar chart, in pixels. Rows and columns grow if their texts need more space."""

    row_height: int
    bar_height: int
    label_width: int = 0
    text_width: int = 0
    width: int = 680
    min_width: int = 0
    min_height: int = 0
    has_track: bool = False
    """Whether the full length is drawn behind each bar. The texts then form a column at the right."""


class BarChart(PaintedGraph):
    """Shows a label, a bar and a value in each row. Rows can't be selected."""

    takes_input = False

    def __init__(self, name: str, accessible_name: str, style: BarStyle, parent: QWidget | None = None) -> None:
        super().__init__(name, accessible_name, parent)
        if style.has_track:
            self.setSizePolicy(QSizePolicy.Policy.Expanding, QSizePolicy.Policy.Fixed)
        self._style = style
        self.bars: tuple[ChartBar, ...] = ()

    def show_bars(self, bars: Sequence[ChartBar]) -> None:
        """Show these rows."""
        if tuple(bars) != self.bars:
            self.bars = tuple(bars)
            self.updateGeometry()
            self.show_change()

    def items(self) -> range:
        return range(len(self.bars))

    def place_of(self, item: int) -> QRectF:
        height = self._row_height()
        headings = sum(bool(bar.heading) for bar in self.bars[: item + 1])
        return QRectF(0, (item + headings) * height + max(0, headings - 1) * _GAP, self.width(), height)

    def text_of(self, item: int) -> str:
        bar = self.bars[item]
        return bar.description or ": ".join(filter(None, (bar.heading, bar.label, bar.text)))

    def summary(self) -> str:
        return "; ".join(map(self.text_of, self.items()))

    def table(self) -> GraphTable:
        rows = []
        heading = ""
        for bar in self.bars:
            heading = bar.heading or heading
            rows.append((heading, bar.label, bar.value, bar.text))
        return GraphTable(("group", "label", "value", "shown_as"), rows)

    def track_of(self, item: int) -> QRectF:
        """Return the rectangle of a bar of full length, which leaves room for the widest label and text."""
        style = self._style
        row = self.place_of(item)
        left = self._column_width([bar.label for bar in self.bars], style.label_width)
        left = min(left, round(row.width() * _MAX_LABEL_SHARE))
        right = self._column_width([bar.text for bar in self.bars], style.text_width)
        return QRectF(
            left, row.center().y() - style.bar_height / 2, max(0, row.width() - left - right), style.bar_height
        )

    def paint(self, painter: QPainter, _visible: QRegion) -> None:
        scheme = colors()
        has_track = self._style.has_track
        label_color = scheme.muted if any(bar.heading for bar in self.bars) else scheme.text
        track = self.track_of(0)  # It measures the texts of all rows.
        for item, bar in enumerate(self.bars):
            row = self.place_of(item)
            track.moveTop(row.center().y() - track.height() / 2)
            write(painter, row.translated(0, -row.height()), bar.heading, scheme.text, bold=True)
            write(painter, QRectF(0, row.top(), track.left(), row.height()), bar.label, label_color, bold=bar.is_bold)
            end = self._paint_bar(painter, bar, track)
            row.setLeft((track.right() if has_track else end) + _GAP)
            write(painter, row, bar.text, scheme.text, is_right=has_track)

    def sizeHint(self) -> QSize:
        height = round(self.place_of(len(self.bars) - 1).bottom())
        return QSize(self._style.width, max(self._style.min_height, height))

    def minimumSizeHint(self) -> QSize:
        return QSize(self._style.min_width, self.sizeHint().height())

    def _row_height(self) -> int:
        has_text = any(bar.label or bar.text for bar in self.bars)
        return max(self._style.row_height, self.fontMetrics().height() if has_text else 0)

    def _column_width(self, texts: Sequence[str], minimum: int) -> int:
        return max([minimum, *(self.fontMetrics().horizontalAdvance(text) + 2 * _GAP for text in texts if text)])

    def _paint_bar(self, painter: QPainter, bar: ChartBar, track: QRectF) -> float:
        """Paint a bar with its marks, and return where it ends."""
        scheme = colors()

        def up_to(value: float) -> QRectF:
            share = min(1.0, max(0.0, value) / (bar.full or 1.0))
            return QRectF(track.left(), track.top(), track.width() * share, track.height())

        color = line_color(bar.color) if isinstance(bar.color, ColorRole) else scheme.of(bar.color)
        is_contrast = scheme.name == "contrast"
        filled = up_to(bar.value)
        if self._style.has_track:
            painter.fillRect(track, scheme.base if is_contrast else scheme.border)
            if bar.is_minimum:
                painter.fillRect(track, QBrush(QColor(scheme.muted), Qt.BrushStyle.BDiagPattern))
            painter.fillRect(filled, color)
        else:
            filled.setWidth(max(_MIN_LENGTH, filled.width()))
            box(painter, filled, _CORNER, color)
        painter.fillRect(up_to(bar.used), scheme.muted)
        if self._style.has_track and is_contrast:
            box(painter, track, 0, None, scheme.border)
        if bar.before is not None:
            box(painter, up_to(bar.before), 0, None, scheme.muted, is_dashed=True)
        if bar.limit is not None:
            x = up_to(bar.limit).right()
            draw_line(painter, line_pen(scheme.bad, 1.5), x, track.top() - 3, x, track.bottom() + 3)
        return filled.right()


class _RoomBar(BarChart):
    """The bar of a `CapacityBar`. What it draws is widened to be visible, so its table has the true sizes."""

    sizes_bytes: Sequence[tuple[str, int | None]] = ()

    def table(self) -> GraphTable:
        return GraphTable(("part", "size_bytes"), self.sizes_bytes)


class CapacityBar(QWidget):
    """Shows the memory of a node, and the part that one VM takes."""

    def __init__(self, name: str) -> None:
        super().__init__()
        self.setObjectName(name)
        self.title = Label(role="section")
        self.bar = _RoomBar(f"{name} bar", "", BarStyle(12, 12, width=200, min_height=12, has_track=True))
        self.bar.surroundings = self
        set_accessible_role(self.bar, QAccessible.Role.ProgressBar)
        self.caption = WrappedLabel(tone=Ink.MUTED, name=f"{name} words")
        self.setLayout(vbox(self.title, self.bar, self.caption, margins=0, spacing=5))
        self.hide()

    def show_room(self, title: str, cluster: Cluster, node: Node, vm: VirtualMachine, new_bytes: int) -> None:
        """Show a VM that will take `new_bytes` on the node."""
        others_bytes = node.memory_bytes - cluster.free_bytes_on(node.id)
        if vm.owner == node.id:
            others_bytes -= vm.assigned_bytes
        free_bytes = node.memory_bytes - others_bytes - new_bytes
        bar = ChartBar("", others_bytes, "", node.memory_bytes, Ink.ACCENT, used=others_bytes)
        caption = "Used {used}, new {new}, free {rest}"
        if free_bytes < 0:
            caption = "Used {used}, new {new}, lacking {rest}"
            bar = replace(bar, color=Rating.BAD)
        is_own_unread = new_bytes > 0 and source_of(cluster, Input.VM_MEMORY, vm).is_stand_in
        is_room_unknown = bool(doubt_on_free_memory(cluster, node.id))
        self.bar.sizes_bytes = (
            (tr("Host and other VMs"), None if is_room_unknown else others_bytes),
            (vm.name, None if is_own_unread else new_bytes),
            (tr("Free"), None if is_room_unknown or is_own_unread else free_bytes),
        )
        if is_room_unknown:
            caption = "New {new}, free memory unknown" if new_bytes and not is_own_unread else "Free memory unknown"
            bar = replace(bar, value=0.0, used=0.0, is_minimum=True)
        elif is_own_unread:
            caption = "Used {used}. The memory of {vm} wasn't read."
            bar = replace(bar, is_minimum=True)
        elif new_bytes:
            bar = replace(bar, value=others_bytes + max(new_bytes, _MIN_NEW_SHARE * node.memory_bytes))
        used, new, rest = map(format_bytes, (others_bytes, new_bytes, abs(free_bytes)))
        self.title.setText(title)
        self.caption.setText(tr(caption, used=used, new=new, rest=rest, vm=vm.name))
        self.bar.show_bars([bar])
        self.bar.setAccessibleName(f"{title}: {self.caption.text()}")
        self.show()
