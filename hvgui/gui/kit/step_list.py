"""Lists the steps of a migration with their status."""

from __future__ import annotations

from dataclasses import replace

from PySide6.QtCore import QPointF, QRectF, QSize, Qt
from PySide6.QtGui import QColor, QFont, QPainter, QPaintEvent, QPen
from PySide6.QtWidgets import QSizePolicy, QWidget

from hvgui.gui.look.theme import colours
from hvgui.gui.look.translate import tr
from hvgui.gui.model.migration_steps import ProgressStep

_ROW, _WORDS = 24, 30
_LEFT = int(Qt.AlignmentFlag.AlignLeft | Qt.AlignmentFlag.AlignVCenter)
_RIGHT = int(Qt.AlignmentFlag.AlignRight | Qt.AlignmentFlag.AlignVCenter)
_CENTER = int(Qt.AlignmentFlag.AlignCenter)


class StepList(QWidget):
    """A vertical list of completed, current and pending steps."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        self.setObjectName("migration steps")
        self._steps: tuple[ProgressStep, ...] = ()
        self.setSizePolicy(QSizePolicy.Policy.Expanding, QSizePolicy.Policy.Fixed)

    def show_steps(self, steps: tuple[ProgressStep, ...]) -> None:
        """Show other steps, or new progress of the same steps."""
        if steps == self._steps:
            return
        if len(steps) != len(self._steps):
            self.updateGeometry()
        self._steps = steps
        present = next((step.title for step in steps if step.is_present), "")
        self.setAccessibleName(tr("Step: {step}", step=present) if present else tr("Steps"))
        self.update()

    def finish(self) -> None:
        """Mark all steps as completed."""
        self.show_steps(tuple(replace(step, done=1.0, is_present=False) for step in self._steps))

    def sizeHint(self) -> QSize:
        """Return the height for one line per step."""
        return QSize(200, max(_ROW, self.fontMetrics().height() + 8) * len(self._steps))

    def paintEvent(self, event: QPaintEvent) -> None:
        if not self._steps:
            return
        scheme, painter = colours(), QPainter(self)
        painter.setRenderHint(QPainter.RenderHint.Antialiasing)
        height = self.height() / len(self._steps)
        bold = QFont(self.font())
        bold.setWeight(QFont.Weight.DemiBold)
        for place, step in enumerate(self._steps):
            middle = height * (place + 0.5)
            is_full = step.is_present or step.done >= 1.0
            painter.setPen(QPen(QColor(scheme.accent), 1.3))
            painter.setBrush(QColor(scheme.accent) if is_full else Qt.BrushStyle.NoBrush)
            painter.drawEllipse(QPointF(10, middle), 8.5, 8.5)
            painter.setPen(QColor(scheme.on_accent if is_full else scheme.accent))
            painter.setFont(bold)
            sign = step.number or ("✓" if step.done >= 1.0 else "·")
            painter.drawText(QRectF(0, middle - 10, 20, 20), _CENTER, sign)
            painter.setFont(bold if step.is_present else self.font())
            painter.setPen(QColor(scheme.text))
            line = QRectF(_WORDS, height * place, self.width() - _WORDS, height)
            painter.drawText(line, _LEFT, step.title)
            if step.is_present and step.done > 0:
                painter.drawText(line, _RIGHT, f"{step.done * 100:.0f} %")
        painter.end()
