"""Record the animation that opens the README and the guide: a VM is dragged onto a node, and migrates there.

    PYTHON packaging/record_overview.py [--into FOLDER]        with a Python that has hvgui[pictures]; needs no screen

It writes overview.png, an animated PNG. Browsers play it. The guide's viewer, like every program that only knows plain
PNG, shows a still from the middle of the migration.
"""

from __future__ import annotations

import sys
import time
from collections.abc import Callable
from itertools import pairwise
from pathlib import Path

import numpy as np
from PIL import Image
from PySide6.QtCore import QPoint, QPointF, Qt
from PySide6.QtGui import QDragEnterEvent, QDragMoveEvent, QDropEvent, QImage
from PySide6.QtWidgets import QApplication
from take_guide_pictures import Scene, run

from hvgui.gui.model.objects import node_ref, vm_ref
from hvgui.gui.tables.tree_model import vms_as_mime

_VM, _TARGET = "RDS05", "HOST3"
_SPEED, _FASTER = 2.0, 4.0
"""The speed of the lab, and how much faster the animation plays. This gives enough frames even on a busy computer."""
_FRAME_SECONDS = 0.22
_MOST_BYTES = 2_000_000
_UNCHANGED = 255
"""The transparent entry of the palette, for pixels that are unchanged from the previous frame."""


class OverviewScene(Scene):
    """Plays the scene in the real window, and keeps each frame with its time."""

    def play(self) -> None:
        """Record the scene and write the file."""
        self._frames: list[tuple[float, QImage]] = []
        panes, bridge = self.open_sample("todays-business")
        # The list of tasks stays closed, so that the cards and graphs keep their room.
        panes.activity.note_task()
        panes.activity.toggle()
        bridge.session.set_speed(20.0)
        bridge.session.play()
        self._wait(lambda: bridge.time_ns > 120_000_000_000)  # so that the graphs have some history
        bridge.session.set_speed(_SPEED)
        cards = panes.details.overview.cards
        vm = next(one.id for one in bridge.cluster.vms.values() if one.name == _VM)
        node = next(one.id for one in bridge.cluster.nodes.values() if one.name == _TARGET)
        self._record_for(0.7)
        cards.select((vm_ref(vm),))
        self._record_for(0.5)
        target = cards.placed.rect_of(node_ref(node))
        assert target is not None  # noqa: S101  every node has a card
        data, place = vms_as_mime((vm,)), target.center().toPoint()
        held = (Qt.DropAction.MoveAction, data, Qt.MouseButton.LeftButton, Qt.KeyboardModifier.NoModifier)
        QApplication.sendEvent(cards, QDragEnterEvent(QPoint(place), *held))
        QApplication.sendEvent(cards, QDragMoveEvent(place, *held))
        self._settle(3000)  # for the forecasts of the nodes
        self._record_for(2.5)
        QApplication.sendEvent(cards, QDropEvent(QPointF(place), *held))
        self._record_until(lambda: any(route.migration.copied_share > 0.55 for route in cards.routes))
        still = self._frames[-1][1]
        self._record_until(lambda: bridge.cluster.vms[vm].owner == node)
        self._record_for(2.0)
        path = self._into / "overview.png"
        write_animation(still, self._frames, path)
        size = path.stat().st_size
        print(f"{path.name}: {len(self._frames)} frames, {size / 1000:.0f} KB")
        if size >= _MOST_BYTES:
            raise SystemExit(f"{path.name} is too large: it must be under {_MOST_BYTES:,} bytes.")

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


def write_animation(still: QImage, frames: list[tuple[float, QImage]], path: Path) -> None:
    """Write frames with one palette. Each has only the pixels that have changed, which keeps the file small."""
    pictures = [_picture(still), *(_picture(image) for _, image in frames)]
    some = np.concatenate([np.asarray(one) for one in pictures[:: len(pictures) // 8]])
    palette = Image.fromarray(some).quantize(_UNCHANGED, Image.Quantize.MEDIANCUT, kmeans=1)
    colours = np.array(palette.getpalette(), dtype=np.int32).reshape(-1, 3)[:_UNCHANGED]
    whole = [_nearest(np.asarray(one), colours) for one in pictures]
    changes = (np.where(now == before, _UNCHANGED, now).astype(np.uint8) for before, now in pairwise(whole[1:]))
    written = [Image.fromarray(one) for one in (*whole[:2], *changes)]
    for one in written:
        one.putpalette(colours.astype(np.uint8).tobytes().ljust(768, b"\0"))
    # A pause in the recording must not pause the animation.
    gaps = [min(2 * _FRAME_SECONDS, end - begin) / _FASTER for (begin, _), (end, _) in pairwise(frames)]
    written[0].save(
        path,
        save_all=True,
        default_image=True,
        append_images=written[1:],
        duration=[round(1000 * seconds) for seconds in (*gaps, 1.0)],
        blend=1,
        transparency=_UNCHANGED,
        optimize=True,
    )


def _nearest(pixels: np.ndarray, colours: np.ndarray) -> np.ndarray:
    """Return the nearest entry of the palette for each pixel.

    The search is exact, so that pale backgrounds stay distinct.
    """
    packed = pixels.astype(np.int32) @ np.array([1 << 16, 1 << 8, 1], dtype=np.int32)
    is_used = np.zeros(1 << 24, dtype=bool)
    is_used[packed] = True
    used = np.flatnonzero(is_used)
    parts = np.stack([used >> 16, used >> 8 & 255, used & 255], axis=1)
    entries = np.zeros(1 << 24, dtype=np.uint8)
    entries[used] = ((colours**2).sum(axis=1) - 2.0 * parts @ colours.T).argmin(axis=1)
    return entries[packed]


def _picture(image: QImage) -> Image.Image:
    plain = image.convertToFormat(QImage.Format.Format_RGB888)
    return Image.frombytes(
        "RGB", (plain.width(), plain.height()), bytes(plain.constBits()), "raw", "RGB", plain.bytesPerLine()
    )


if __name__ == "__main__":
    sys.exit(run(OverviewScene, __doc__))
