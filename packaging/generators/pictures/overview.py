"""The animation of the overview: a VM is dragged onto a node, and migrates there.

Browsers play it. The guide's viewer, like every program that only knows plain PNG, shows a still from the middle.
"""

import time
from collections.abc import Callable
from itertools import pairwise

from PySide6.QtCore import QPointF, Qt
from PySide6.QtGui import QDragEnterEvent, QDragMoveEvent, QDropEvent, QImage
from PySide6.QtWidgets import QApplication

from hvgui.gui.model.objects import Kind, Ref, node_ref, vm_ref
from hvgui.gui.tables.tree_model import vms_as_mime
from pictures.png import write_png
from pictures.scene import Scene

_VM, _TARGET = "RDS05", "HOST2"
_SPEED, _FASTER = 2.0, 4.0
"""The speed of the lab, and how much faster the animation plays. This gives enough frames even on a busy computer."""
_FRAME_SECONDS = 0.22


class OverviewScene(Scene):
    """Plays the scene in the real window, and keeps each frame with its time."""

    PICTURES = ("overview",)

    def play(self) -> None:
        """Record the scene and write the file."""
        self._frames: list[tuple[float, QImage]] = []
        panes, bridge = self.open_sample("medium-business-6")
        panes.reveal(Ref(Kind.CLUSTER))  # An earlier scene may have selected a node of this sample.
        bridge.session.set_speed(20.0)
        bridge.session.play()
        self._wait(lambda: bridge.time_ns > self._opened_ns + 120_000_000_000)  # so that the graphs have some history
        bridge.session.set_speed(_SPEED)
        cards = panes.details.overview.cards
        vm = next(record.id for record in bridge.cluster.vms.values() if record.name == _VM)
        node = next(record.id for record in bridge.cluster.nodes.values() if record.name == _TARGET)
        self._record_for(0.7)
        cards.select((vm_ref(vm),))
        self._record_for(0.5)
        target = cards.placed.rect_of(node_ref(node))
        assert target is not None  # noqa: S101  every node has a card
        data = vms_as_mime((vm,))
        place = target.center().toPoint()
        held = (Qt.DropAction.MoveAction, data, Qt.MouseButton.LeftButton, Qt.KeyboardModifier.NoModifier)
        QApplication.sendEvent(cards, QDragEnterEvent(QPointF(place), *held))
        QApplication.sendEvent(cards, QDragMoveEvent(QPointF(place), *held))
        self._settle(3000)  # for the forecasts of the nodes
        self._record_for(2.5)
        QApplication.sendEvent(cards, QDropEvent(QPointF(place), *held))
        self._record_until(lambda: any(route.migration.copied_share > 0.55 for route in cards.routes))
        still = self._frames[-1][1]
        self._record_until(lambda: bridge.cluster.vms[vm].owner == node)
        self._record_for(2.0)
        # A pause in the recording must not pause the animation.
        gaps = [min(2 * _FRAME_SECONDS, end - begin) / _FASTER for (begin, _), (end, _) in pairwise(self._frames)]
        frames = [(image, seconds) for (_, image), seconds in zip(self._frames, (*gaps, 1.0), strict=True)]
        write_png(self._into / "overview.png", still, frames)
        bridge.session.pause()

    def _record_for(self, seconds: float) -> None:
        end = time.monotonic() + seconds * _FASTER
        self._record_until(lambda: time.monotonic() >= end)

    def _record_until(self, condition: Callable[[], bool]) -> None:
        def is_ready() -> bool:
            now = time.monotonic()
            if not self._frames or now - self._frames[-1][0] >= _FRAME_SECONDS:
                self._frames.append((now, self._app.window.grab().toImage()))
            return condition()

        self._wait(is_ready)
