"""The Summary tab: what a failure does to a VM, the most important values as tiles, and properties as cards."""

from __future__ import annotations

from PySide6.QtCore import Qt
from PySide6.QtWidgets import QFrame, QGridLayout, QLabel, QScrollArea, QSizePolicy, QVBoxLayout, QWidget

from hvgui.gui.details.failure_outlook import FailureOutlook
from hvgui.gui.details.graphs_tab import GraphsTab, Topic
from hvgui.gui.details.properties import Section, properties
from hvgui.gui.details.tile_row import TileRow
from hvgui.gui.details.tiles import tiles
from hvgui.gui.details.trends import trends
from hvgui.gui.kit.boxes import vbox
from hvgui.gui.look.translate import tr
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.objects import Kind, Ref

_TWO_COLUMNS = 780
"""Minimum width for showing cards side by side."""
_HIGH = 480
"""Minimum height for graphs on this tab."""
_GRAPHS_HEIGHT = 220
_LONGEST_WORD = 24


class SummaryTab(QScrollArea):
    """Shows one object, and reuses its labels while only values change."""

    def __init__(self, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self.setObjectName("summary")
        self.setAccessibleName(tr("Summary"))
        self.setWidgetResizable(True)
        self.setFrameShape(QFrame.Shape.NoFrame)
        self._values: list[QLabel] = []
        self._captions: tuple[tuple[str, tuple[str, ...]], ...] | None = None
        self._columns = 0
        self._tiles: TileRow | None = None
        self._graphs: GraphsTab | None = None
        self.outlook: FailureOutlook | None = None

    def show_ref(self, cluster_view: ClusterView, ref: Ref) -> None:
        """Update all values."""
        sections = properties(cluster_view, ref)
        captions = tuple((heading, tuple(caption for caption, _ in rows)) for heading, rows in sections)
        columns = 2 if self.viewport().width() >= _TWO_COLUMNS else 1
        has_graphs = ref.kind in (Kind.VM, Kind.NODE) and self.height() >= _HIGH
        if captions != self._captions or columns != self._columns or has_graphs is not (self._graphs is not None):
            self._captions, self._columns = captions, columns
            self._graphs = GraphsTab(cluster_view.bridge, Topic.GLANCE) if has_graphs else None
            self._build(sections, columns, cluster_view)
        if self.outlook is not None:
            self.outlook.show_vm(ref.vm if ref.kind is Kind.VM else None)
        if self._graphs is not None:
            self._graphs.show_ref(ref)
        if self._tiles is not None:
            self._tiles.show_tiles(tiles(cluster_view, ref), trends(cluster_view.bridge, ref))
        values = (value for _, rows in sections for _, value in rows)
        for label, value in zip(self._values, values, strict=True):
            if label.text() != value:
                _say(label, value)

    def _build(self, sections: tuple[Section, ...], columns: int, cluster_view: ClusterView) -> None:
        content = QWidget()
        # It moves from one content to the next, and keeps its forecast.
        self.outlook = self.outlook or FailureOutlook(cluster_view)
        row = QGridLayout(content)
        row.setContentsMargins(16, 12, 16, 12)
        row.setSpacing(12)
        self._tiles = TileRow(content)
        row.addLayout(vbox(self.outlook, self._tiles, spacing=12), 0, 0, 1, columns)
        if self._graphs is not None:
            self._graphs.setFixedHeight(_GRAPHS_HEIGHT)
            row.addWidget(self._graphs, 1, 0, 1, columns)
        self._values = []
        stacks = [QVBoxLayout() for _ in range(columns)]
        lengths = [0] * columns
        for heading, rows in sections:
            shortest = lengths.index(min(lengths))
            stacks[shortest].addWidget(self._card(heading, rows, content))
            lengths[shortest] += len(rows) + 2
        for number, stack in enumerate(stacks):
            stack.setSpacing(12)
            stack.addStretch()
            row.addLayout(stack, 2, number)
            row.setColumnStretch(number, 1)
        self.setWidget(content)

    def _card(self, heading: str, rows: tuple[tuple[str, str], ...], parent: QWidget) -> QFrame:
        card = QFrame(parent)
        card.setProperty("role", "card")
        grid = QGridLayout(card)
        grid.setContentsMargins(12, 10, 12, 12)
        grid.setHorizontalSpacing(12)
        grid.setVerticalSpacing(4)
        title = QLabel(heading, card)
        title.setProperty("role", "section")
        grid.addWidget(title, 0, 0, 1, 2)
        for number, (caption, value) in enumerate(rows, start=1):
            name = QLabel(caption, card)
            name.setProperty("role", "muted")
            name.setAlignment(Qt.AlignmentFlag.AlignTop)
            grid.addWidget(name, number, 0)
            grid.addWidget(self._value(caption, value, card), number, 1)
        grid.setColumnStretch(1, 1)
        return card

    def _value(self, caption: str, value: str, parent: QWidget) -> QLabel:
        label = QLabel(parent)
        label.setProperty("caption", caption)
        _say(label, value)
        label.setTextFormat(Qt.TextFormat.PlainText)
        label.setWordWrap(True)
        label.setTextInteractionFlags(Qt.TextInteractionFlag.TextSelectableByMouse)
        label.setSizePolicy(QSizePolicy.Policy.Ignored, QSizePolicy.Policy.Preferred)
        self._values.append(label)
        return label


def _say(label: QLabel, value: str) -> None:
    """Show a value. Paths and IDs can't wrap, so the tooltip has the full text if a narrow column cuts them off."""
    label.setText(value)
    label.setAccessibleName(f"{label.property('caption')}: {value}")
    label.setToolTip(value if max(map(len, value.split()), default=0) > _LONGEST_WORD else "")
