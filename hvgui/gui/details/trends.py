"""Draws the last minute of a value as a small graph in its tile."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from PySide6.QtCore import QPointF, QRectF, QSize, Qt
from PySide6.QtGui import QColor, QPainter, QPaintEvent, QPen, QPolygonF
from PySide6.QtWidgets import QSizePolicy, QWidget

from hvgui.gui.look.theme import colours
from hvgui.gui.model.objects import Kind, Ref

if TYPE_CHECKING:
    from hvgui.gui.graphs.rings import Series
    from hvgui.gui.model.bridge import Bridge

_SECONDS = 60.0
_SIZE = QSize(58, 30)
_AIR = 1.15
"""Space above the largest value, as a factor."""


def trends(bridge: Bridge, ref: Ref) -> dict[str, Sequence[float]]:
    """Return the last minute of an object's values, by the names that its tiles use."""
    # This imports numpy, which the first paint must not wait for.
    from hvgui.gui.graphs import history as kept  # noqa: PLC0415

    history = kept.history_of(bridge)
    since = history.now_seconds - _SECONDS
    if ref.kind is Kind.VM:
        times, cpu, _, _, demand = history.vm_series(ref.vm, since)
        seen, iops, _ = history.seen(kept.Seen.VM_DISKS, ref.vm, since)
        return {"cpu": _minute(times, cpu), "memory": _minute(times, demand), "disk": _minute(seen, iops)}
    if ref.kind is Kind.NODE:
        times, cpu, memory, sent, _ = history.node_series(ref.node, since)
        return {"cpu": _minute(times, cpu), "memory": _minute(times, memory), "network": _minute(times, sent)}
    return {}


def _minute(times: Series, values: Series) -> list[float]:
    """Return a value for each second of the last minute. At a high speed, samples are much further apart."""
    import numpy as np  # noqa: PLC0415  as above

    if not len(times):
        return []
    seconds = times[-1] - np.arange(_SECONDS)[::-1]
    return [float(value) for value in np.interp(seconds[seconds >= times[0]], times, values)]


class TrendGraph(QWidget):
    """A line over a tinted area. It has no scale: it shows how a value changes, not how large it is."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        self._values: Sequence[float] = ()
        self.setFixedSize(_SIZE)
        self.setSizePolicy(QSizePolicy.Policy.Fixed, QSizePolicy.Policy.Fixed)
        self.setAttribute(Qt.WidgetAttribute.WA_TransparentForMouseEvents)

    def show_values(self, values: Sequence[float]) -> None:
        """Show values, the oldest first."""
        self._values = values
        self.update()

    def paintEvent(self, event: QPaintEvent) -> None:
        if len(self._values) < 2:
            return
        scheme, painter = colours(), QPainter(self)
        painter.setRenderHint(QPainter.RenderHint.Antialiasing)
        area = QRectF(self.rect()).adjusted(0, 1, -1, 0)
        top = max(float(max(self._values)), 1e-9) * _AIR
        # A minute takes the full width, so a new graph grows from the right.
        step = area.width() / (_SECONDS - 1)
        first = area.right() - step * (len(self._values) - 1)
        line = [
            QPointF(first + step * place, area.bottom() - area.height() * float(value) / top)
            for place, value in enumerate(self._values)
        ]
        ground = QColor(scheme.accent)
        ground.setAlphaF(0.14)
        painter.setPen(Qt.PenStyle.NoPen)
        painter.setBrush(ground)
        painter.drawPolygon(QPolygonF([QPointF(first, area.bottom()), *line, QPointF(area.right(), area.bottom())]))
        painter.setPen(QPen(QColor(scheme.accent), 1.2))
        painter.setBrush(Qt.BrushStyle.NoBrush)
        painter.drawPolyline(QPolygonF(line))
        painter.end()
