"""The Summary or Properties tab: the key values as tiles, and the properties."""

from collections.abc import Iterator
from typing import TYPE_CHECKING

import shiboken6
from PySide6.QtCore import Qt, Signal
from PySide6.QtGui import QEnterEvent, QMouseEvent, QResizeEvent
from PySide6.QtWidgets import QFrame, QLabel, QScrollArea, QSizePolicy, QVBoxLayout, QWidget

from hvgui.cluster.records.sources import Input
from hvgui.cluster.results.tones import Ink
from hvgui.gui.cards.panels import PageBackground
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.labels.protection import TonedText
from hvgui.gui.model.labels.sources import SourcedText, marks_of
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.model.scheduling.pacing import Pacing
from hvgui.gui.model.scheduling.slices import Slices
from hvgui.gui.style.layout_items import add_layout, add_layout_to_grid
from hvgui.gui.style.theme import set_tone, text_scale
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Label, grid_layout, hbox, selectable, spring, vbox, with_name
from hvgui.gui.widgets.source_tag import SourceTag
lazy from hvgui.gui.details.properties import properties
lazy from hvgui.gui.details.tiles import TileRow, tiles, trends

if TYPE_CHECKING:
    from hvgui.gui.details.properties import Section

_TWO_COLUMNS_WIDTH = 780
"""Minimum width for showing cards side by side."""
_LONGEST_WORD = 24


class SummaryTab(QScrollArea):
    """Shows one object, and reuses its labels while only values change."""

    source_chosen = Signal(object)
    """Emitted with the mark of a figure whose source was clicked."""

    def __init__(self, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        with_name(self, "summary", tr("Summary"))
        self.setWidgetResizable(True)
        self.setFrameShape(QFrame.Shape.NoFrame)
        self._values: list[QLabel] = []
        self._tags: list[SourceTag] = []
        self._captions: tuple[tuple[str, tuple[tuple[str, int], ...]], ...] | None = None
        self._columns = 0
        self._tiles: TileRow | None = None
        self._cards: QWidget | None = None
        self._sections: tuple[Section, ...] = ()
        self._kind: Kind | None = None
        self._building = Slices("build summary", self, steps=1)
        self._content = PageBackground(self.viewport())
        self._column = vbox(margins=(16, 0, 16, 12), spacing=12)
        self._column.addStretch()  # Keeps the rest at the top until there are cards.
        self._content.setLayout(self._column)
        self.setWidget(self._content)

    def show_ref(self, cluster_view: ClusterView, ref: Ref) -> None:
        """Update all values."""
        sections = self._sections = properties(cluster_view, ref)
        is_other_kind = ref.kind is not self._kind
        self._kind = ref.kind
        captions = tuple(
            (heading, tuple((name, len(marks_of(value))) for name, value in rows)) for heading, rows in sections
        )
        columns = self._fitting_columns()
        if captions != self._captions or columns != self._columns:
            self._captions = captions
            self._columns = columns
            self._build()
            self._building.begin(self._building_cards(sections, columns), at_once=False)
            # On a new page, hardly anyone sees that the cards come a moment later.
            if not (Pacing.is_on and is_other_kind):
                self._building.finish()
        self.show_tiles(cluster_view, ref)
        if not self._building.is_busy:
            self._show_values()

    def _fitting_columns(self) -> int:
        return 2 if self.width() >= _TWO_COLUMNS_WIDTH * text_scale(self) else 1

    def resizeEvent(self, event: QResizeEvent) -> None:
        """Lay the cards out again. The first ones are built before the tab has its size."""
        super().resizeEvent(event)
        if self._sections and self._columns != self._fitting_columns():
            self._columns = self._fitting_columns()
            self._build()
            self._building.begin(self._building_cards(self._sections, self._columns), at_once=False)
            self._building.finish()

    def show_tiles(self, cluster_view: ClusterView, ref: Ref) -> None:
        """Update only the figures at the top, with their small graphs."""
        if self._tiles is not None:
            values = tiles(cluster_view, ref)
            self._tiles.setVisible(bool(values))
            self._tiles.show_tiles(values, trends(cluster_view.bridge, ref))

    def _show_values(self) -> None:
        values = [value for _, rows in self._sections for _, value in rows]
        for tag, mark in zip(self._tags, (mark for value in values for mark in marks_of(value)), strict=True):
            tag.show_mark(mark)
        for label, value in zip(self._values, values, strict=True):
            if label.text() != value:
                _show_value(label, value)

    def _build(self) -> None:
        """Create the widgets above the cards, and delete the cards.

        Widgets are created in their final parents, because Qt styles them again after a move.
        """
        if self._tiles is None:
            self._tiles = TileRow(self._content)
            self._column.insertWidget(0, self._tiles)
        if self._cards is not None:
            shiboken6.delete(self._cards)
            self._cards = None

    def _building_cards(self, sections: tuple[Section, ...], columns: int) -> Iterator[None]:
        """Create and style one card per step, and then show them all."""
        cards = self._cards = QWidget(self._content)
        cards.hide()
        row = hbox(margins=0, spacing=12)
        cards.setLayout(row)
        self._values = []
        self._tags = []
        stacks = [QVBoxLayout() for _ in range(columns)]
        lengths = [0] * columns
        for heading, rows in sections:
            shortest = lengths.index(min(lengths))
            card = self._card(heading, rows, cards)
            card.ensurePolished()
            stacks[shortest].addWidget(card)
            lengths[shortest] += len(rows) + 2
            yield
        for stack in stacks:
            stack.setSpacing(12)
            stack.addStretch()
            add_layout(row, stack, 1)
        self._show_values()
        self._column.insertWidget(self._column.count() - 1, cards, 1)
        cards.show()

    def _card(self, heading: str, rows: tuple[tuple[str, str], ...], parent: QWidget) -> QFrame:
        card = QFrame(parent)
        card.setProperty("role", "tile")
        grid = grid_layout(card, across=12, down=4, margins=(12, 10, 12, 12))
        grid.addWidget(Label(heading, card, role="section"), 0, 0, 1, 2)
        for number, (caption, value) in enumerate(rows, start=1):
            name = Label(caption, card, tone=Ink.MUTED)
            name.setAlignment(Qt.AlignmentFlag.AlignTop)
            grid.addWidget(name, number, 0)
            value_label = self._value(caption, value, card)
            tags = [self._tag(card) for _ in marks_of(value)]
            if isinstance(value, SourcedText) and value.is_only_marks:
                value_label.hide()
                add_layout_to_grid(grid, hbox(*tags, spring(), spacing=4), number, 1)
            elif tags:
                if marks_of(value)[0].what is Input.MIGRATION_SPEED:
                    value_label.link_to(tags[0])
                tagged = hbox((value_label, 1), (tags[0], 0, Qt.AlignmentFlag.AlignTop), spacing=4)
                add_layout_to_grid(grid, tagged, number, 1)
            else:
                grid.addWidget(value_label, number, 1)
        grid.setColumnStretch(1, 1)
        return card

    def _tag(self, parent: QWidget) -> SourceTag:
        tag = SourceTag(parent)
        tag.chosen.connect(self.source_chosen)
        self._tags.append(tag)
        return tag

    def _value(self, caption: str, value: str, parent: QWidget) -> _SelectableLabel:
        label = _SelectableLabel(parent)
        label.setProperty("caption", caption)
        _show_value(label, value)
        label.setSizePolicy(QSizePolicy.Policy.Ignored, QSizePolicy.Policy.Preferred)
        label.setWordWrap(True)  # Last, because a new size policy forgets that the height depends on the width.
        self._values.append(label)
        return label


class _SelectableLabel(QLabel):
    """A label that only becomes selectable under the pointer, because selectable ones are slow to build."""

    _tag: SourceTag | None = None

    def link_to(self, tag: SourceTag) -> None:
        """Let a click do the same as one on the tag, instead of selecting text."""
        self._tag = tag
        self.setCursor(Qt.CursorShape.PointingHandCursor)

    def enterEvent(self, event: QEnterEvent) -> None:
        if self._tag is None:
            selectable(self)
        super().enterEvent(event)

    def mousePressEvent(self, event: QMouseEvent) -> None:
        if self._tag is not None and event.button() is Qt.MouseButton.LeftButton:
            self._tag.click()
        else:
            super().mousePressEvent(event)


def _show_value(label: QLabel, value: str) -> None:
    """Show a value. Paths and IDs can't wrap, so the tooltip has the full text if a narrow column cuts them off."""
    label.setText(value)
    if isinstance(value, TonedText) or label.property("tone"):
        set_tone(label, value.tone if isinstance(value, TonedText) else None)
    label.setAccessibleName(f"{label.property('caption')}: {value}")
    label.setToolTip(value if max(map(len, value.split()), default=0) > _LONGEST_WORD else "")
