"""The choice of what the colors of the tiles show, and its legend."""

from PySide6.QtCore import QRectF, Qt, Signal
from PySide6.QtGui import (
    QAccessible,
    QAction,
    QActionGroup,
    QPainter,
    QPaintEvent,
)
from PySide6.QtWidgets import QMenu, QToolButton, QWidget

from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink
from hvgui.gui.cards.card_style import (
    LEFT,
    RAMP_SHADES,
    CardStyle,
    box,
    current_style,
    text_width,
    write,
)
from hvgui.gui.cards.painting import paint_tile, strike_squares
from hvgui.gui.cards.picture import VmTile
from hvgui.gui.cards.shading import Key, TileColoring
from hvgui.gui.style.accessibility import set_accessible_role
from hvgui.gui.style.icons import icon
from hvgui.gui.style.painting import smooth_painter
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Label, hbox, with_name

_SWATCH_WIDTH = 20
_TROUBLE_SWATCH = 14
_AROUND_TROUBLE = 14
_TROUBLE_NAMES = {Rating.WARNING: "Warning", Rating.BAD: "Critical"}


class ColorLegend(QWidget):
    """Shows what the shades mean: a scale, or the categories that fit. Hatched tiles follow, while there are any."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        self._key: Key = ()
        self._troubles: tuple[Rating, ...] = ()
        self._troubles_width = 0
        self._has_squares = False
        self._sized_for: object = None
        set_accessible_role(self, QAccessible.Role.StaticText)
        self.show_key((), 0)

    def show_key(
        self, key: Key, max_width: int, troubles: tuple[Rating, ...] = (), *, has_squares: bool = False
    ) -> None:
        """Show other categories, or the scale if there are none."""
        sized_for = (key, max_width, troubles, has_squares, self.font())
        if sized_for == self._sized_for:
            return
        self._key = key
        self._troubles = troubles
        self._has_squares = has_squares
        self._sized_for = sized_for
        font = current_style(self.font()).small
        widths = [text_width(font, name) + 24 for _, name in key]
        trouble_names = [tr(_TROUBLE_NAMES[rating]) for rating in troubles]
        self._troubles_width = sum(text_width(font, name) + _TROUBLE_SWATCH + _AROUND_TROUBLE for name in trouble_names)
        while widths and sum(widths) + self._troubles_width > max_width:
            widths.pop()
        scale = text_width(font, "0") + text_width(font, "100 %") + RAMP_SHADES * (_SWATCH_WIDTH + 1) + 14
        self.setFixedWidth((sum(widths) if key else scale) + self._troubles_width)
        meaning = ", ".join(name for _, name in key) or tr("Five shades from 0 to 100 %")
        if troubles:
            meaning += tr(". Hatched: {troubles}. Point at a tile for the reason.", troubles=", ".join(trouble_names))
        self.setAccessibleName(meaning)
        self.setToolTip(self.accessibleName())
        self.update()

    def paintEvent(self, event: QPaintEvent) -> None:
        inks = current_style(self.font())
        edge = inks.border if inks.is_contrast else None
        top = self.height() // 2 - 5
        left = 0
        shades = inks.squares if self._has_squares else inks.shades
        scale = ((None, "0"), *((shade, "") for shade in range(RAMP_SHADES)), (None, "100 %"))
        with smooth_painter(self) as painter:
            for shade, name in self._key or scale:
                width = text_width(inks.small, name)
                if self._key and left + width + 24 > self.width() - self._troubles_width:
                    break
                if shade is not None:
                    box(painter, QRectF(left, top, 10 if name else _SWATCH_WIDTH, 10), 2, shades[shade], edge)
                    left += 14 if name else _SWATCH_WIDTH + 1
                elif left:
                    left += 6
                if name:
                    write(painter, QRectF(left, 0, width + 1, self.height()), name, inks.small, inks.muted, LEFT)
                    left += width + (10 if self._key else 7)
            self._paint_troubles(painter, inks)

    def _paint_troubles(self, painter: QPainter, inks: CardStyle) -> None:
        left = self.width() - self._troubles_width
        for rating in self._troubles:
            swatch = QRectF(left + 8, (self.height() - _TROUBLE_SWATCH) // 2, _TROUBLE_SWATCH, _TROUBLE_SWATCH)
            if self._has_squares:
                square = swatch.adjusted(2, 2, -2, -2)
                painter.fillRect(square, inks.tone(rating))
                strike_squares(painter, [square], rating, inks)
            else:
                paint_tile(painter, VmTile(0, "", 0, tone=rating), swatch, 0, inks)
            name = tr(_TROUBLE_NAMES[rating])
            width = text_width(inks.small, name)
            write(painter, QRectF(swatch.right() + 4, 0, width + 1, self.height()), name, inks.small, inks.muted, LEFT)
            left += width + _TROUBLE_SWATCH + _AROUND_TROUBLE


class ColorChooser(QWidget):
    """Selects what the tile colors represent, and shows the legend."""

    chosen = Signal(object)
    """Emitted with a TileColoring."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        self.caption = Label(tr("Size: memory. Color:"), self, tone=Ink.MUTED)
        self.button = with_name(QToolButton(self), "tile color")
        self.button.setProperty("role", "choice")
        self.button.setPopupMode(QToolButton.ToolButtonPopupMode.InstantPopup)
        self.button.setToolButtonStyle(Qt.ToolButtonStyle.ToolButtonTextBesideIcon)
        self.button.setLayoutDirection(Qt.LayoutDirection.RightToLeft)
        self.button.setToolTip(tr("Selects what tile colors show."))
        menu = QMenu(self)
        self._choices = QActionGroup(self)
        for colouring in TileColoring:
            action = self._choices.addAction(menu.addAction(tr(colouring.value)))
            action.setCheckable(True)
            action.setData(colouring.name)
        self._choices.triggered.connect(self._choose)
        self.button.setMenu(menu)
        self.key = ColorLegend(self)
        self.setLayout(hbox(self.caption, self.button, self.key, margins=(0, 0, 16, 2), spacing=4))

    def show_colouring(self, colouring: TileColoring) -> None:
        """Show the choice, in the colors of the current scheme."""
        self.button.setText(tr(colouring.value))
        self.button.setIcon(icon("chevron-down", Ink.ACCENT))
        self.button.setAccessibleName(tr("Tile color: {what}", what=tr(colouring.value)))
        for action in self._choices.actions():
            action.setChecked(action.data() == colouring.name)

    def show_key(self, key: Key, max_width: int, troubles: tuple[Rating, ...], *, has_squares: bool) -> None:
        """Show what the shades and the sizes of tiles mean."""
        self.caption.setText(tr("Square: VM. Bar: memory. Color:") if has_squares else tr("Size: memory. Color:"))
        self.key.show_key(key, max_width, troubles, has_squares=has_squares)

    def _choose(self, action: QAction) -> None:
        self.chosen.emit(TileColoring[action.data()])
