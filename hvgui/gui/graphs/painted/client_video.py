"""The video that a client plays from a VM: the state of its player, and its picture."""

import math
from dataclasses import dataclass
from typing import TYPE_CHECKING

from PySide6.QtCore import QPointF, QRectF, QSizeF, Qt
from PySide6.QtGui import QColor, QLinearGradient, QPainter, QPainterPath

from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import in_seconds
from hvgui.gui.measurements.history import history_of

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge

SIZE = QSizeF(960, 540)
"""The video is painted at this size, and scaled."""
_RAIL_TOP = 440.0
_CAR_LENGTH = 110.0
_CAR_DISTANCE = 118.0
_CARS = 5
_TRAIN_SPEED = 46.0
"""Speed in pixels per second."""
_HILLS = (
    (270.0, 46.0, 0.0062, 2.0, "#8f7f95"),
    (320.0, 40.0, 0.0094, 5.0, "#5f6b88"),
    (375.0, 34.0, 0.0133, 11.0, "#3a566b"),
)
"""Height, variation, frequency, speed in pixels per second, and color. Near hills move faster."""


@dataclass(frozen=True)
class PlayedVideo:
    """The state of the player."""

    played_seconds: float
    buffer_seconds: float

    @property
    def is_stalled(self) -> bool:
        """Whether the buffer is empty."""
        return self.buffer_seconds <= 0.0


def played_video(bridge: Bridge, vm: VmId) -> PlayedVideo | None:
    """Return the state of the VM's video, or None if no client has played one yet."""
    track = history_of(bridge).streams.track(vm)
    if track is None:
        return None
    _, stalled_seconds = track.totals()
    measured_seconds, buffer_seconds = (float(column[-1]) for column in track.buffer())
    now_seconds = min(in_seconds(bridge.time_ns), measured_seconds + buffer_seconds)
    return PlayedVideo(max(0.0, now_seconds - stalled_seconds), buffer_seconds)


def paint_landscape(painter: QPainter, video: PlayedVideo) -> None:
    """Paint only the picture. It's dimmed while the video stalls."""
    seconds = video.played_seconds
    sky = QLinearGradient(0, 0, 0, _RAIL_TOP)
    for place, color in ((0.0, "#2d4d7a"), (0.55, "#c99a86"), (0.75, "#f2b27a"), (1.0, "#f6d79a")):
        sky.setColorAt(place, QColor(color))
    painter.fillRect(QRectF(QPointF(), SIZE), sky)
    painter.setPen(Qt.PenStyle.NoPen)
    painter.setBrush("#fdeec4")
    painter.drawEllipse(QPointF(650, 250), 44, 44)
    for height, swing, frequency, speed, color in _HILLS:
        painter.setBrush(color)
        painter.drawPath(_hill(height, swing, frequency, seconds * speed))
    painter.fillRect(QRectF(0, _RAIL_TOP, SIZE.width(), SIZE.height() - _RAIL_TOP), "#1f3542")
    painter.fillRect(QRectF(0, _RAIL_TOP, SIZE.width(), 4), "#d9dfe2")
    _paint_train(painter, seconds)
    if video.is_stalled:
        painter.fillRect(QRectF(QPointF(), SIZE), QColor(10, 14, 20, 150))


def _hill(height: float, swing: float, frequency: float, moved: float) -> QPainterPath:
    path = QPainterPath(QPointF(0, SIZE.height()))
    for x in range(0, int(SIZE.width()) + 21, 20):
        angle = (x + moved) * frequency
        path.lineTo(x, height - swing * (math.sin(angle) + 0.4 * math.sin(2.3 * angle + 1)))
    path.lineTo(SIZE.width(), SIZE.height())
    return path


def _paint_train(painter: QPainter, seconds: float) -> None:
    # Each car comes back as soon as it has left, so that a small picture always has something that moves.
    for car in range(_CARS):
        left = (seconds * _TRAIN_SPEED + 700 - _CAR_DISTANCE * car) % (SIZE.width() + _CAR_DISTANCE) - _CAR_DISTANCE
        painter.setBrush("#c8443a" if car == 0 else "#eceef2")
        painter.drawRoundedRect(QRectF(left, _RAIL_TOP - 44, _CAR_LENGTH, 36), 7, 7)
        painter.setBrush("#2d4258")
        for window in range(5):
            painter.drawRoundedRect(QRectF(left + 10 + 19 * window, _RAIL_TOP - 37, 13, 12), 2, 2)
        for wheel in (22, _CAR_LENGTH - 22):
            painter.drawEllipse(QPointF(left + wheel, _RAIL_TOP - 5), 5, 5)
