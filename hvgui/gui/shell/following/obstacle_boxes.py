"""The check boxes of a confirmation, each of which accepts one obstacle of one object."""

from collections.abc import Sequence

from PySide6.QtCore import Signal
from PySide6.QtWidgets import QCheckBox, QFrame, QScrollArea, QWidget

from hvgui.exchange.runbook.core.guard import Obstacle
from hvgui.gui.style.plain_text import escape_mnemonic
from hvgui.gui.widgets.controls import discard, vbox, with_name

_VISIBLE_BOXES = 4
_SPACING = 4
_SIDE_MARGINS = 60


class ObstacleBoxes(QScrollArea):
    """A column of check boxes, which is hidden while it has none. Only the user ever ticks one."""

    changed = Signal()

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent, widgetResizable=True)
        self.boxes: dict[str, QCheckBox] = {}
        """By the keys of their obstacles."""
        self._content = QWidget(self)
        self._column = vbox(margins=(0, _SPACING, 0, 0), spacing=_SPACING)
        self._content.setLayout(self._column)
        self.setWidget(self._content)
        self.setFrameShape(QFrame.Shape.NoFrame)
        self.setObjectName("obstacles")
        self.hide()

    @property
    def accepted_keys(self) -> frozenset[str]:
        """The keys of the obstacles whose boxes are ticked."""
        return frozenset(key for key, box in self.boxes.items() if box.isChecked())

    def show_obstacles(self, obstacles: Sequence[Obstacle]) -> None:
        """Show a box for each obstacle. One that was there before keeps its tick and the focus."""
        for key in self.boxes.keys() - {obstacle.key for obstacle in obstacles}:
            discard(self.boxes.pop(key))
        for obstacle in obstacles:
            if obstacle.key not in self.boxes:
                self.boxes[obstacle.key] = self._add_box(obstacle)
        heights = [box.sizeHint().height() + _SPACING for box in self.boxes.values()]
        widest = max((box.sizeHint().width() for box in self.boxes.values()), default=0)
        needs_bar = widest > self.window().width() - _SIDE_MARGINS
        bar_height = self.horizontalScrollBar().sizeHint().height() if needs_bar else 0
        self.setFixedHeight(sum(heights[:_VISIBLE_BOXES]) + bar_height)
        self.setVisible(bool(self.boxes))

    def _add_box(self, obstacle: Obstacle) -> QCheckBox:
        box = with_name(QCheckBox(escape_mnemonic(obstacle.acceptance), self._content), "accept obstacle")
        box.toggled.connect(self.changed)
        self._column.addWidget(box)
        return box
