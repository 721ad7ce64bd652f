"""The frame that all parts of Health share: one answer, one row of controls, and the picture."""

from __future__ import annotations

from PySide6.QtWidgets import QSizePolicy, QWidget

from hvgui.gui.features.health.parts import HealthPart, PartSwitch
from hvgui.gui.widgets.controls import hbox, vbox
from hvgui.gui.widgets.message_banner import MessageBanner

_ANSWER_LINES = 3
_GAP = 8
_ROW_GAP = 16


class PartFrame(QWidget):
    """The answer of the shown part, a row with the switch and the part's controls, and the rest of the part.

    All answers have one height and all rows another, so the switch stays where it is.
    """

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        self.switch = PartSwitch(self)
        self._widgets: dict[HealthPart, tuple[QWidget, ...]] = {}
        self._answers = vbox(spacing=0)
        self._row = hbox(self.switch, spacing=_ROW_GAP)
        self._bodies = vbox(spacing=0)
        self.setLayout(vbox(self._answers, self._row, (self._bodies, 1), margins=0, spacing=_GAP))

    def add(self, part: HealthPart, banner: MessageBanner, controls: QWidget, body: QWidget) -> None:
        """Take over the widgets of a part, and hide them. `controls` gets all the room beside the switch."""
        banner.keep_steady(_ANSWER_LINES)
        # An AnswerView shows its band with each new answer, even while another part is shown.
        holder = QWidget(self)
        holder.setLayout(vbox(banner, margins=0))
        controls.setSizePolicy(QSizePolicy.Policy.Ignored, QSizePolicy.Policy.Ignored)
        self._answers.addWidget(holder)
        self._row.addWidget(controls, 1)
        self._bodies.addWidget(body, 1)
        self._widgets[part] = (holder, controls, body)
        for widget in self._widgets[part]:
            widget.hide()

    def show_part(self, part: HealthPart) -> None:
        """Show one part in place of the others."""
        self.switch.buttons[part].setChecked(True)
        for other, widgets in self._widgets.items():
            if other is not part:
                for widget in widgets:
                    widget.hide()
        for widget in self._widgets[part]:
            widget.show()
