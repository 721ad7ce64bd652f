"""The inside of a guest's memory as a column beside its graph: what is in use, the buffer, and the balloon."""

from __future__ import annotations

from dataclasses import dataclass

from PySide6.QtCore import QPoint, QRectF, Qt
from PySide6.QtGui import QAccessible, QColor, QFont, QPainter, QPainterPath, QPaintEvent, QPen
from PySide6.QtWidgets import QWidget

from hvgui.cluster.units import format_bytes
from hvgui.gui.graphs.chart import Chart
from hvgui.gui.graphs.colours import ColourRole, line_colour
from hvgui.gui.look.spoken_role import speak_as
from hvgui.gui.look.theme import colours
from hvgui.gui.look.translate import tr

_LETTERS = 13
_CORNER, _LEAST_BALLOON = 5.0, 6.0


@dataclass(frozen=True)
class GuestShares:
    """A guest's memory at one moment."""

    assigned_bytes: float = 0.0
    demand_bytes: float = 0.0
    balloon_bytes: float = 0.0
    maximum_bytes: float = 0.0
    is_dynamic: bool = False

    @property
    def parts(self) -> dict[str, float]:
        """The sizes by name, from the bottom up."""
        used = min(self.demand_bytes, self.assigned_bytes)
        return {
            tr("In use"): used,
            tr("Buffer") if self.is_dynamic else tr("Unused"): self.assigned_bytes - used,
            tr("Balloon"): self.balloon_bytes,
            tr("Missing"): max(0.0, self.demand_bytes - self.assigned_bytes),
        }


class BalloonGauge(QWidget):
    """Has the scale of the chart beside it, so that each line ends at the edge of its part."""

    def __init__(self, chart: Chart) -> None:
        super().__init__()
        self._chart = chart
        self.shares = GuestShares()
        self.setObjectName("balloon gauge")
        self.setFixedWidth(_LETTERS * self.fontMetrics().averageCharWidth())
        speak_as(self, QAccessible.Role.Chart)
        self.setAccessibleName(tr("Inside the guest"))

    def show_shares(self, shares: GuestShares) -> None:
        """Draw another moment."""
        self.shares = shares
        sizes = ", ".join(f"{name} {format_bytes(size)}" for name, size in shares.parts.items() if size > 0)
        self.setAccessibleDescription(sizes or tr("No memory"))
        meaning = tr("The balloon is a driver in the guest. It occupies memory so that the node can take it back.")
        self.setToolTip(f"{sizes}\n{meaning}".strip())
        self.update()

    def span(self, low_bytes: float, high_bytes: float) -> QRectF:
        """Return the area between two sizes. Empty until the chart is open."""
        canvas = self._chart.canvas
        if canvas is None:
            return QRectF()
        offset = self.mapFromGlobal(canvas.mapToGlobal(QPoint())).y()
        top, bottom = (offset + max(0.5, self._chart.pixel_of(size)) for size in (high_bytes, low_bytes))
        return QRectF(0.5, top, self.width() - 1.0, bottom - top)

    def paintEvent(self, event: QPaintEvent) -> None:
        del event
        shares, scheme = self.shares, colours()
        assigned = shares.assigned_bytes
        (in_use, used), (spare, unused), (balloon, inflated), (missing, lacking) = shares.parts.items()
        track = self.span(0.0, max(shares.maximum_bytes, assigned + inflated, shares.demand_bytes))
        if track.isEmpty():
            return
        outline = QPainterPath()
        outline.addRoundedRect(track, _CORNER, _CORNER)
        main, bad = line_colour(ColourRole.MAIN), QColor(scheme.bad)
        with QPainter(self) as painter:
            painter.setRenderHint(QPainter.RenderHint.Antialiasing)
            painter.fillPath(outline, QColor(scheme.window))
            painter.setClipPath(outline)
            painter.fillRect(self.span(0.0, used), main)
            painter.fillRect(self.span(used, assigned), _pale(main, 0.3))
            # Memory that the balloon took from a guest that needs it is drawn as part of the balloon.
            beyond = self.span(assigned + inflated, assigned + max(inflated, lacking))
            painter.fillRect(beyond, _pale(bad, 0.16))
            painter.setClipping(False)
            painter.strokePath(outline, QPen(QColor(scheme.border)))
            self._label(painter, self.span(0.0, used), in_use, used, QColor(scheme.on_accent))
            self._label(painter, self.span(used, assigned), spare, unused, QColor(scheme.text))
            self._label(painter, beyond, missing, lacking, bad)
            if inflated > 0:
                self._paint_balloon(painter, self.span(assigned, assigned + inflated), balloon, inflated)

    def _paint_balloon(self, painter: QPainter, area: QRectF, name: str, size_bytes: float) -> None:
        colour = line_colour(ColourRole.STALL)
        area.setTop(min(area.top(), area.bottom() - _LEAST_BALLOON))
        body = area.adjusted(2.0, 1.0, -2.0, -1.0)
        radius = min(body.width(), body.height()) / 2
        painter.setPen(QPen(colour, 1.3))
        painter.setBrush(_pale(colour, 0.13))
        painter.drawRoundedRect(body, radius, radius)
        self._label(painter, body, name, size_bytes, colour)

    def _label(self, painter: QPainter, area: QRectF, name: str, size_bytes: float, colour: QColor) -> None:
        """Write the name, and the size below it, as far as there is room."""
        row = self.fontMetrics().height()
        rows = min(2, int((area.height() + 1) // row))
        bold = QFont(self.font())
        bold.setWeight(QFont.Weight.DemiBold)
        painter.setPen(colour)
        for number, (text, font) in enumerate(((name, bold), (format_bytes(size_bytes), self.font()))[: max(0, rows)]):
            painter.setFont(font)
            place = QRectF(area.left(), area.center().y() + (number - rows / 2) * row, area.width(), row)
            painter.drawText(place, Qt.AlignmentFlag.AlignCenter, text)


def _pale(colour: QColor, share: float) -> QColor:
    """Return a color mixed into the background."""
    ground = QColor(colours().base)
    channels = ((ground.redF(), colour.redF()), (ground.greenF(), colour.greenF()), (ground.blueF(), colour.blueF()))
    red, green, blue = (below + share * (above - below) for below, above in channels)
    return QColor.fromRgbF(red, green, blue)
