"""The little screen of a guest, which shows its state: off, starting or running."""

from typing import NamedTuple

from PySide6.QtCore import QPointF, QRectF, QSize, Qt
from PySide6.QtGui import QLinearGradient, QPainter, QRegion
from PySide6.QtWidgets import QSizePolicy, QWidget

from hvgui.cluster.records.vms import VmState
from hvgui.gui.cards.card_style import CENTER, LEFT, box, write
from hvgui.gui.cards.painted_chart import PaintedChart
from hvgui.gui.style.painting import line_pen
from hvgui.gui.style.translate import tr

_LINES = 11
_LINES_IN_PAIR = 9
_SMALL_LINES = 5
_SMALL_SHAPE = 1.45
"""The width of a small screen, as a multiple of its height."""
_RADIUS = 8
_SIGN_PIXELS = 44
_FULL_CIRCLE = 360 * 16
"""Qt counts sixteenths of a degree, counterclockwise from three o'clock."""
# A guest's screen has the same colors in every theme.
_OFF_GROUND = ("#14181f", "#14181f")
_BUSY_GROUND = ("#101c33", "#16305c")
_GROUNDS = {VmState.STARTING: _BUSY_GROUND, VmState.STOPPING: _BUSY_GROUND, VmState.RUNNING: ("#174a9c", "#1f6fb8")}
_BRIGHT = "#ffffff"
_PALE = "#d5deeb"
_DIM = "#55627a"


class ScreenView(NamedTuple):
    """What the screen shows."""

    vm_name: str
    state: VmState
    headline: str
    detail: str = ""
    started_share: float = 0.0
    role: str = ""
    """The VM's part in a pair. Empty for a screen that is shown alone."""


class GuestScreen(PaintedChart):
    """Paints a `ScreenView` below its title."""

    takes_input = False

    def __init__(self, name: str, title: str, parent: QWidget) -> None:
        super().__init__(name, title, parent)
        self.view: ScreenView | None = None
        self.setSizePolicy(QSizePolicy.Policy.Expanding, QSizePolicy.Policy.Fixed)
        self.hide()

    def show_view(self, view: ScreenView | None) -> None:
        """Show another state, or nothing."""
        if view != self.view:
            self.view = view
            self.setVisible(view is not None)
            self.updateGeometry()
            self.show_change()

    def summary(self) -> str:
        return "" if self.view is None else f"{self.view.headline}. {self.view.detail}".strip()

    def sizeHint(self) -> QSize:
        lines = _LINES_IN_PAIR if self.view is not None and self.view.role else _LINES
        return QSize(200, lines * self.inks.line)

    def paint(self, painter: QPainter, _visible: QRegion) -> None:
        view = self.view
        if view is None:
            return
        inks = self.inks
        title = tr("Screen of {vm}", vm=view.vm_name)
        if view.role:
            title = tr("{vm}, {role}", vm=view.vm_name, role=view.role)
        write(painter, QRectF(0, 0, self.width(), inks.line), title, inks.bold, inks.text, LEFT)
        glass = QRectF(self.rect()).adjusted(0, inks.line + _RADIUS, 0, 0)
        self._paint_glass(painter, glass, view.state)
        sign = QRectF(0, 0, _SIGN_PIXELS, _SIGN_PIXELS)
        sign.moveCenter(glass.center() - QPointF(0, 1.4 * inks.line))
        _paint_sign(painter, sign, view)
        line = QRectF(_RADIUS, sign.bottom() + _RADIUS, glass.width() - 2 * _RADIUS, 1.2 * inks.line)
        write(painter, line, view.headline, inks.title, _BRIGHT, CENTER)
        write(painter, line.translated(0, line.height()), view.detail, inks.body, _PALE, CENTER)

    def _paint_glass(self, painter: QPainter, glass: QRectF, state: VmState) -> None:
        top_color, bottom_color = _GROUNDS.get(state, _OFF_GROUND)
        ground = QLinearGradient(glass.topLeft(), glass.bottomLeft())
        ground.setColorAt(0.0, top_color)
        ground.setColorAt(1.0, bottom_color)
        painter.setPen(self.inks.border)
        painter.setBrush(ground)
        painter.drawRoundedRect(glass.adjusted(0.5, 0.5, -0.5, -0.5), _RADIUS, _RADIUS)


class SmallGuestScreen(GuestScreen):
    """A screen without a title or a detail, beside the facts of its guest."""

    def __init__(self, name: str, title: str, parent: QWidget) -> None:
        super().__init__(name, title, parent)
        self.setSizePolicy(QSizePolicy.Policy.Fixed, QSizePolicy.Policy.Fixed)

    def sizeHint(self) -> QSize:
        height = max(_SMALL_LINES * self.inks.line, _SIGN_PIXELS + 2 * self.inks.line)
        return QSize(round(_SMALL_SHAPE * height), height)

    def paint(self, painter: QPainter, _visible: QRegion) -> None:
        if self.view is None:
            return
        line_height = self.inks.line
        glass = QRectF(self.rect())
        self._paint_glass(painter, glass, self.view.state)
        sign = QRectF(0, 0, _SIGN_PIXELS, _SIGN_PIXELS)
        sign.moveCenter(glass.center() - QPointF(0, line_height / 2 + 1))
        _paint_sign(painter, sign, self.view)
        line = QRectF(2, sign.bottom() + 3, glass.width() - 4, line_height)
        write(painter, line, self.view.headline, self.inks.bold, _BRIGHT, CENTER)


def _paint_sign(painter: QPainter, sign: QRectF, view: ScreenView) -> None:
    """Paint the user of a sign-in screen, a ring that fills during the start, or the symbol of a power button."""
    painter.setBrush(Qt.BrushStyle.NoBrush)
    if view.state is VmState.RUNNING:
        box(painter, sign, sign.width() / 2, None, _BRIGHT, 2)
        painter.drawEllipse(sign.center() - QPointF(0, 6), 6, 6)
        painter.drawArc(sign.adjusted(11, 25, -11, -2), 0, _FULL_CIRCLE // 2)
        return
    ring = sign.adjusted(5, 5, -5, -5)
    painter.setPen(line_pen(_DIM, 3))
    if view.state is VmState.STARTING:
        painter.drawEllipse(ring)
        painter.setPen(line_pen(_BRIGHT, 3))
        painter.drawArc(ring, _FULL_CIRCLE // 4, -round(view.started_share * _FULL_CIRCLE))
    else:
        painter.drawArc(ring, _FULL_CIRCLE // 3, _FULL_CIRCLE * 5 // 6)
        painter.drawLine(ring.center(), QPointF(ring.center().x(), sign.top() + 2))
