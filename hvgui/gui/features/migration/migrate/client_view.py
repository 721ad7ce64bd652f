"""What a client sees of a migration: its video or, without one, the VM's connections."""

import math
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING

from PySide6.QtCore import QEvent, QPointF, QRectF, QSize, Qt
from PySide6.QtGui import QColor, QPainter, QPainterPath, QPen, QRegion, QResizeEvent
from PySide6.QtWidgets import QSizePolicy, QWidget

from hvgui.cluster.records.tasks import Task, TaskKind, TaskState
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink
from hvgui.cluster.rules.knowledge.clients import counts_clients
from hvgui.cluster.values.units import format_seconds
from hvgui.gui.cards.painted_chart import PaintedChart, write
from hvgui.gui.graphs.migration_scene import MigrationScene
from hvgui.gui.graphs.painted.client_video import SIZE, PlayedVideo, paint_landscape, played_video
from hvgui.gui.model.labels.clients import connections_lost_text
from hvgui.gui.model.migration import SWITCHING_OVER
from hvgui.gui.style.painting import line_pen
from hvgui.gui.style.theme import colors
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.controls import Label, WrappedLabel, vbox

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge

_MIN_HEIGHT = 72
_CORNER = 5.0
_PADDING = 8
_VIDEO_ASPECT = 0.66
_DOTS_ASPECT = 0.36
_LOWEST_SHOWN = 470.0
"""A low picture shows the part of the video above this line, where the train runs."""
_MAX_DOTS = 300
_MAX_PITCH = 26.0
_MAX_COLUMNS = 60
_CAPTION_ON_VIDEO = "#ffffff"
_BAND_ON_VIDEO = "#0f141c"


@dataclass(frozen=True)
class ClientState:
    """The clients of a VM at one moment. `rating` is that of its connections."""

    connections: int
    rating: Rating
    description: str
    video: PlayedVideo | None = None
    is_forecast: bool = False
    """If so, the picture stands for the whole migration, and has the description as its caption."""

    @property
    def caption(self) -> str:
        """The line in the picture."""
        if self.video is None or self.is_forecast:
            return self.description
        if self.video.is_stalled:
            return tr("Stalled: the buffer is empty")
        return tr("Playing, {length} buffered", length=format_seconds(self.video.buffer_seconds))


def client_state(vm: VirtualMachine, task: Task | None, video: PlayedVideo | None) -> ClientState:
    """Return what the clients see. Whether their connections have survived is only known at the end."""
    count = vm.clients.connections
    values = {"connections": counted(count, "{count} connection", "{count} connections"), "vm": vm.name}
    if video is not None and not vm.state.holds_memory:  # Its stream has ended, and is no longer measured.
        video = replace(video, buffer_seconds=0.0)
    if task is not None and task.result is not None and task.result.connections_lost:
        lost = connections_lost_text(task.result.connections_lost, is_counted=True)
        return ClientState(count, Rating.BAD, lost, video)
    if _is_in_blackout(task) or not vm.is_running:
        return ClientState(count, Rating.WARNING, tr("{connections}, no answer from {vm}", **values), video)
    if task is None:
        return ClientState(count, Rating.GOOD, tr("{connections} open", **values), video)
    return ClientState(count, Rating.GOOD, tr("{connections}, none lost", **values), video)


def _is_in_blackout(task: Task | None) -> bool:
    if task is None or task.state is not TaskState.RUNNING:
        return False
    return task.kind is not TaskKind.LIVE_MIGRATION or task.phase in SWITCHING_OVER


class ClientPicture(PaintedChart):
    """The video of a client, or a dot for each connection. It takes the height that is left, and crops the video."""

    takes_input = False

    def __init__(self, parent: QWidget) -> None:
        super().__init__("client picture", tr("What a client sees"), parent)
        self.setSizePolicy(QSizePolicy.Policy.Expanding, QSizePolicy.Policy.Expanding)
        self.state = ClientState(0, Rating.GOOD, "")

    def minimumSizeHint(self) -> QSize:
        return QSize(120, _MIN_HEIGHT)

    def resizeEvent(self, event: QResizeEvent) -> None:
        super().resizeEvent(event)
        self._limit_height()

    def _limit_height(self) -> None:
        aspect = _DOTS_ASPECT if self.state.video is None else _VIDEO_ASPECT
        self.setMaximumHeight(max(_MIN_HEIGHT, round(self.width() * aspect) + self._caption_height))

    @property
    def _caption_height(self) -> int:
        return self.fontMetrics().height() + _PADDING

    def show_state(self, state: ClientState) -> None:
        """Show another moment."""
        if state != self.state:
            self.state = state
            self._limit_height()
            self.setAccessibleName(tr("What a client sees: {caption}", caption=state.caption))
            self.update()

    def paint(self, painter: QPainter, _visible: QRegion) -> None:
        scheme = colors()
        frame = QPainterPath()
        video = self.state.video
        frame.addRoundedRect(QRectF(self.rect()).adjusted(0.5, 0.5, -0.5, -0.5), _CORNER, _CORNER)
        area = QRectF(self.rect()).adjusted(0, 0, 0, -self._caption_height)
        caption = QRectF(0, area.bottom(), self.width(), self._caption_height)
        if video is None:
            painter.fillPath(frame, QColor(scheme.base))
            self._paint_connections(painter, area.adjusted(_PADDING, _PADDING, -_PADDING, 0))
        else:
            painter.save()
            painter.setClipPath(frame)
            scale = max(area.width() / SIZE.width(), area.height() / _LOWEST_SHOWN)
            painter.translate((area.width() - SIZE.width() * scale) / 2, area.height() - _LOWEST_SHOWN * scale)
            painter.scale(scale, scale)
            paint_landscape(painter, video)
            painter.resetTransform()
            painter.fillRect(caption, _BAND_ON_VIDEO)
            painter.restore()
        painter.strokePath(frame, line_pen(scheme.border))
        ink = scheme.text if video is None else _CAPTION_ON_VIDEO
        write(painter, caption.adjusted(_PADDING + 2, 0, -_PADDING, -1), self.state.caption, ink)

    def _paint_connections(self, painter: QPainter, area: QRectF) -> None:
        """Paint a dot for each connection: filled while it is answered, and otherwise hollow."""
        count = min(self.state.connections, _MAX_DOTS)
        color = QColor(colors().of(self.state.rating))
        if not count:
            return
        # The number of columns that leaves the most room between the dots.
        pitch, columns = max(
            (min(_MAX_PITCH, area.width() / columns, area.height() / math.ceil(count / columns)), columns)
            for columns in range(1, min(count, _MAX_COLUMNS) + 1)
        )
        corner = area.center() - QPointF(columns - 1, math.ceil(count / columns) - 1) * pitch / 2
        painter.setPen(QPen(color, 1.2))
        painter.setBrush(color if self.state.rating is Rating.GOOD else Qt.BrushStyle.NoBrush)
        for number in range(count):
            painter.drawEllipse(corner + QPointF(number % columns, number // columns) * pitch, pitch / 4, pitch / 4)


class ClientView(QWidget):
    """The picture with its heading. A video follows every frame of the lab, so that it plays smoothly."""

    def __init__(self, bridge: Bridge, parent: QWidget) -> None:
        super().__init__(parent)
        self._bridge = bridge
        self._scene: MigrationScene | None = None
        self.picture = ClientPicture(self)
        self.connections = WrappedLabel(parent=self, tone=Ink.MUTED, name="connections")
        heading = Label(tr("What a client sees"), self, role="section")
        heading.setSizePolicy(QSizePolicy.Policy.Preferred, QSizePolicy.Policy.Fixed)
        self._column = vbox(heading, (self.picture, 1), self.connections, margins=(0, 6, 0, 4), spacing=6)
        self.setLayout(self._column)
        bridge.frame_arrived.connect(self._follow)

    def event(self, event: QEvent) -> bool:
        """Take no more height than the picture can use. Qt would spread the parts over it."""
        is_handled = super().event(event)
        if event.type() is QEvent.Type.LayoutRequest:
            self.setMaximumHeight(self._column.maximumSize().height())
        return is_handled

    def show_scene(self, scene: MigrationScene | None) -> None:
        """Show the clients of this migration, or hide the view."""
        self._scene = scene
        self.setVisible(scene is not None)
        self._follow()

    def _follow(self, _frame: object = None) -> None:
        if self._scene is None:
            return
        vm = self._scene.vm
        task = self._scene.task
        video = None
        if vm.clients.video is not None:
            video = played_video(self._bridge, vm.id)
        state = client_state(vm, task, video)
        self.picture.show_state(state)
        self.connections.setText(state.description)
        has_count = state.connections > 0 and counts_clients(self._bridge.cluster, (vm.id,))
        self.connections.setVisible(video is not None and task is not None and has_count)
