"""The frame that all parts of Health share: one answer, one row of controls, and the picture."""

from PySide6.QtCore import QEvent
from PySide6.QtWidgets import QBoxLayout, QSizePolicy, QWidget

from hvgui.gui.features.health.parts import HealthPart, PartSwitch
from hvgui.gui.widgets.controls import hbox, vbox
from hvgui.gui.widgets.message_banner import MessageBanner

_ANSWER_LINES = 3
_GAP = 8
_IGNORED = QSizePolicy.Policy.Ignored


class PartFrame(QWidget):
    """The answer of the shown part, a row with the switch and the part's controls, and the rest of the part.

    All answers have one height and all rows another, so the switch stays where it is.
    """

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        self.switch = PartSwitch(self)
        self._widgets: dict[HealthPart, tuple[QWidget, ...]] = {}
        self._shown_controls: QWidget | None = None
        self._answers = vbox(spacing=0)
        self._row = hbox(self.switch, spacing=_GAP)
        self._bodies = vbox(spacing=0)
        self.setLayout(vbox(self._answers, self._row, (self._bodies, 1), margins=0, spacing=_GAP))

    def add(self, part: HealthPart, banner: MessageBanner, controls: QWidget, body: QWidget) -> None:
        """Take over the widgets of a part, and hide them. `controls` gets all the room beside the switch."""
        banner.keep_steady(_ANSWER_LINES)
        # An AnswerView shows its band with each new answer, even while another part is shown.
        holder = QWidget(self)
        holder.setLayout(vbox(banner, margins=0))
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
        _, self._shown_controls, _ = self._widgets[part]
        self._fit_row()

    def event(self, event: QEvent) -> bool:
        """Follow the frame's width, and the width that the controls need."""
        if event.type() in (QEvent.Type.Resize, QEvent.Type.LayoutRequest):
            self._fit_row()
        return super().event(event)

    def _fit_row(self) -> None:
        """Put the controls below the switch if a narrow window would cut them off beside it."""
        controls = self._shown_controls
        if controls is None:
            return
        fits = self.switch.sizeHint().width() + _GAP + controls.minimumSizeHint().width() <= self.width()
        self._row.setDirection(QBoxLayout.Direction.LeftToRight if fits else QBoxLayout.Direction.TopToBottom)
        controls.setSizePolicy(_IGNORED, _IGNORED if fits else QSizePolicy.Policy.Fixed)
