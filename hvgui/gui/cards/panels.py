"""The panels and bars of pages. They take the scheme's colors when they are painted."""

from PySide6.QtCore import QRectF, QSize, Qt
from PySide6.QtGui import QColor, QPainter, QPaintEvent
from PySide6.QtWidgets import QSizePolicy, QWidget

from hvgui.cluster.results.tones import Ink, Tone
from hvgui.gui.cards.card_style import box
from hvgui.gui.style.theme import colors

ICON_PIXELS, RADIUS = 18, 6
TOP = Qt.AlignmentFlag.AlignTop
_BAR_PIXELS = 7


def page_color() -> QColor:
    """Return the color behind the panels. As in the overview, it's the darker one in both schemes."""
    return QColor(colors().base if colors().is_dark else colors().window)


def panel_color() -> QColor:
    """Return the background of a panel."""
    return QColor(colors().window if colors().is_dark else colors().base)


def ground_color(widget: QWidget) -> QColor:
    """Return the color behind a graph: that of its panel, or of a dialog's graph area."""
    parent = widget.parentWidget()
    while parent is not None and not parent.isWindow():
        if isinstance(parent, Panel):
            return panel_color()
        parent = parent.parentWidget()
    return QColor(colors().base)


def paint_panel(widget: QWidget, *, is_marked: bool = False) -> None:
    """Paint the background of a panel or a card."""
    scheme = colors()
    painter = QPainter(widget)
    painter.setRenderHint(QPainter.RenderHint.Antialiasing)
    box(painter, QRectF(widget.rect()), RADIUS, panel_color(), QColor(scheme.accent if is_marked else scheme.border))
    painter.end()


class PageBackground(QWidget):
    """What lies behind the panels."""

    def paintEvent(self, event: QPaintEvent) -> None:
        with QPainter(self) as painter:
            painter.fillRect(event.rect(), page_color())


class Panel(QWidget):
    """A box with rounded corners."""

    def paintEvent(self, event: QPaintEvent) -> None:
        paint_panel(self)


class PanelRow(QWidget):
    """A row of a panel, with a line above it."""

    def paintEvent(self, event: QPaintEvent) -> None:
        painter = QPainter(self)
        painter.fillRect(0, 0, self.width(), 1, QColor(colors().border))
        painter.end()


class ShareBar(QWidget):
    """Shows how full something is."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        self.share = 0.0
        self._tone: Tone = Ink.ACCENT
        self.setSizePolicy(QSizePolicy.Policy.Preferred, QSizePolicy.Policy.Fixed)
        self.setMinimumWidth(60)

    def show_share(self, share: float, tone: Tone) -> None:
        """Fill a share of the bar, from 0 to 1."""
        self.share = min(1.0, max(0.0, share))
        self._tone = tone
        self.update()

    def sizeHint(self) -> QSize:
        return QSize(60, _BAR_PIXELS)

    def paintEvent(self, event: QPaintEvent) -> None:
        scheme = colors()
        painter = QPainter(self)
        painter.setRenderHint(QPainter.RenderHint.Antialiasing)
        bar = QRectF(self.rect())
        edge = QColor(scheme.border)
        box(painter, bar, _BAR_PIXELS / 2, None if scheme.name == "contrast" else edge, edge)
        bar.setWidth(bar.width() * self.share)
        box(painter, bar, _BAR_PIXELS / 2, QColor(scheme.of(self._tone)))
        painter.end()
