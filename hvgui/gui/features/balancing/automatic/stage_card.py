"""A numbered card below the graph of the Balancing tab."""

from PySide6.QtCore import QRectF
from PySide6.QtGui import QPainter, QPaintEvent
from PySide6.QtWidgets import QWidget

from hvgui.cluster.results.tones import Ink
from hvgui.gui.cards.card_style import CENTER, CardStyle, box, current_style, write
from hvgui.gui.cards.panels import Panel
from hvgui.gui.features.balancing.automatic.stages import BalancingStage
from hvgui.gui.style.painting import smooth_painter
from hvgui.gui.style.theme import set_tone
from hvgui.gui.widgets.controls import WrappedLabel, spring, vbox

_CIRCLE = QRectF(10, 8, 22, 22)


class StageCard(Panel):
    """Shows one stage. It's pale until that has happened."""

    def __init__(self, number: int, parent: QWidget) -> None:
        super().__init__(parent)
        self._number = number
        self.stage = BalancingStage("", "")
        self._title = WrappedLabel(parent=self, role="strong", name=f"stage {number}")
        self._text = WrappedLabel(parent=self, tone=Ink.MUTED, name=f"stage {number} text")
        self.setLayout(vbox(self._title, self._text, spring(0), margins=(40, 11, 6, 10), spacing=4))

    def show_stage(self, stage: BalancingStage) -> None:
        """Show other words."""
        if stage != self.stage:
            self.stage = stage
            self._title.setText(stage.title)
            self._text.setText(stage.text)
            set_tone(self._title, Ink.MUTED if stage.time_ns is None else None)
            self.update()

    def paintEvent(self, event: QPaintEvent) -> None:
        super().paintEvent(event)
        has_happened = self.stage.time_ns is not None
        with smooth_painter(self) as painter:
            paint_number(painter, current_style(self.font()), _CIRCLE, self._number, has_happened=has_happened)


def paint_number(painter: QPainter, inks: CardStyle, place: QRectF, number: int, *, has_happened: bool) -> None:
    """Paint the number of a stage in a circle, which is filled once it has happened."""
    if has_happened:
        box(painter, place, place.width() / 2, inks.text)
    else:
        box(painter, place, place.width() / 2, None, inks.muted)
    write(painter, place, str(number), inks.bold, inks.card if has_happened else inks.muted, CENTER)
