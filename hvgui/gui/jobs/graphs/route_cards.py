"""The row of cards that shows a job's route. A click on a storage shows its graph."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial

from PySide6.QtCore import QRectF, QSize, Qt, Signal
from PySide6.QtGui import QPaintEvent
from PySide6.QtWidgets import QAbstractButton, QSizePolicy, QWidget

from hvgui.cluster.results.tones import Ink
from hvgui.gui.cards.card_style import LEFT, box, current_style, text_width, write
from hvgui.gui.graphs.colors import pale
from hvgui.gui.jobs.graphs.route import RouteCard
from hvgui.gui.style.painting import smooth_painter
from hvgui.gui.widgets.controls import Label, hbox

_MAX_CARDS = 3
_PADDING = 8
_SPACING = 4
_RADIUS = 6
_BAR_HEIGHT = 4
_USUAL_WIDTH = 132
_MIN_WIDTH = 72


class DeviceCard(QAbstractButton):
    """The name of a device, and how busy it is."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        self.card = RouteCard("", "")
        self.setFocusPolicy(Qt.FocusPolicy.StrongFocus)  # Without a graph too, so that a screen reader says it.
        self.setSizePolicy(QSizePolicy.Policy.Maximum, QSizePolicy.Policy.Fixed)

    def show_card(self, card: RouteCard) -> None:
        """Show another device, or another load."""
        if card == self.card:
            return
        is_resized = (card.title, card.is_limit) != (self.card.title, self.card.is_limit) or card.busy_share is None
        self.card = card
        self.setCheckable(bool(card.view))
        self.setCursor(Qt.CursorShape.PointingHandCursor if card.view else Qt.CursorShape.ArrowCursor)
        self.setAccessibleName(f"{card.title}: {card.text}")
        self.setToolTip(f"{card.title}: {card.text}. {card.explanation}")
        if is_resized:
            self.updateGeometry()
        self.update()

    def nextCheckState(self) -> None:
        """The view that is shown decides which card is selected."""

    def sizeHint(self) -> QSize:
        inks = current_style(self.font())
        words_width = max(text_width(inks.bold, self.card.title), text_width(inks.small, self.card.text))
        width = max(_USUAL_WIDTH, round(words_width) + 2 * _PADDING + 2)
        return QSize(width, 2 * inks.line + _BAR_HEIGHT + _PADDING)

    def minimumSizeHint(self) -> QSize:
        return QSize(_MIN_WIDTH, self.sizeHint().height())

    def paintEvent(self, _event: QPaintEvent) -> None:
        inks = current_style(self.font())
        card = self.card
        with smooth_painter(self) as painter:
            is_selected = self.isChecked()
            ground = pale(inks.accent, 0.1) if is_selected else inks.card
            edge = inks.accent if is_selected or self.hasFocus() else inks.border
            box(painter, QRectF(self.rect()), _RADIUS, ground, edge, 2 if self.hasFocus() else 1)
            line = QRectF(_PADDING, 2, self.width() - 2 * _PADDING, inks.line)
            write(painter, line, card.title, inks.bold, inks.text, LEFT)
            line.translate(0, inks.line - 1)
            if card.is_limit:
                write(painter, line, card.text, inks.small_bold, inks.text, LEFT)
            else:
                write(painter, line, card.text, inks.small, inks.muted, LEFT)
            if card.busy_share is not None:
                bar = QRectF(line.left(), line.bottom() + 1, line.width(), _BAR_HEIGHT)
                box(painter, bar, _BAR_HEIGHT / 2, inks.border)
                bar.setWidth(max(_BAR_HEIGHT, card.busy_share * line.width()))
                box(painter, bar, _BAR_HEIGHT / 2, inks.accent)


class RouteCards(QWidget):
    """The cards, with arrows between them."""

    view_chosen = Signal(str)

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        self.cards = [DeviceCard(self) for _ in range(_MAX_CARDS)]
        self._arrows = [Label("→", self, tone=Ink.MUTED) for _ in range(_MAX_CARDS - 1)]
        self.shown: Sequence[RouteCard] = ()
        self._room_width: int | None = None
        """What the shown cards were fitted into."""
        row = hbox(self.cards[0], spacing=_SPACING)
        row.setContentsMargins(0, 0, 0, 0)
        for arrow, card in zip(self._arrows, self.cards[1:], strict=True):
            row.addWidget(arrow)
            row.addWidget(card)
        self.setLayout(row)
        for card in self.cards:
            card.clicked.connect(partial(self._choose, card))
        self.hide()

    def show_route(self, route: Sequence[RouteCard], selected_view: str) -> None:
        """Show these cards, or hide the row if there are none."""
        if route != self.shown:
            self.shown = route
            self.setVisible(bool(route))
            self._room_width = None
        for widget, card in zip(self.cards, route, strict=False):
            widget.show_card(card)
            widget.setChecked(bool(card.view) and card.view == selected_view)

    def fit_into(self, room_width: int) -> None:
        """Leave out a card that has no graph and isn't the limit, if the others would be cut off beside it."""
        if room_width == self._room_width:
            return
        self._room_width = room_width
        widgets = self.cards[: len(self.shown)]
        arrows_width = (len(widgets) - 1) * (self._arrows[0].sizeHint().width() + 2 * _SPACING)
        if sum(widget.sizeHint().width() for widget in widgets) + arrows_width > room_width:
            widgets = [widget for widget in widgets if widget.card.view or widget.card.is_limit] or widgets
        for widget in self.cards:
            widget.setVisible(widget in widgets)
        for arrow, widget in zip(self._arrows, self.cards[1:], strict=True):
            arrow.setVisible(widget in widgets[1:])

    def _choose(self, widget: DeviceCard) -> None:
        if widget.card.view:
            self.view_chosen.emit(widget.card.view)
