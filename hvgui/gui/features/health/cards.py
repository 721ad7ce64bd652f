"""The cards at the top of the Health tab. Each answers one question, and leads to where the answer is shown in full."""

from collections.abc import Sequence

from PySide6.QtCore import QSize, Qt, Signal
from PySide6.QtGui import QKeyEvent, QPaintEvent
from PySide6.QtWidgets import QAbstractButton, QSizePolicy, QWidget

from hvgui.cluster.results.rating import Rating
from hvgui.gui.cards.panels import ICON_PIXELS, TOP, paint_panel
from hvgui.gui.style.accessibility import keep_space
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Label, Spacer, WrappedLabel, hbox, spring, vbox
from hvgui.gui.widgets.icon_widgets import ToneIcon
from hvgui.requests.health.report import HealthCard

_TOOLTIPS = {
    "node": "Shows what happens to each VM.",
    "site": "Shows what happens to each VM.",
    "storage": "Shows the storage.",
    "drive": "Shows the storage pool.",
    "patch-night": "Opens Plan maintenance.",
    "growth": "Shows the Capacity tab.",
    "memory": "Shows what uses the host's memory.",
    "drives": "Shows the drives.",
    "restart": "Lists the virtual machines.",
    "backups": "Lists the virtual machines.",
}
_ENTER_TOOLTIP = "Opens the settings in which you can enter it."
_GAP = 7


class AnswerCard(QAbstractButton):
    """A question, its answer and a detail."""

    def __init__(self, card: HealthCard, parent: QWidget) -> None:
        super().__init__(parent)
        self.card = card
        self.setObjectName(f"card {card.key}")
        self.setAttribute(Qt.WidgetAttribute.WA_Hover)
        self.setFocusPolicy(Qt.FocusPolicy.TabFocus)
        self.setCursor(Qt.CursorShape.PointingHandCursor)
        self.setSizePolicy(QSizePolicy.Policy.Ignored, QSizePolicy.Policy.Preferred)
        keep_space(self)
        self._question = Label("", self, role="small")
        self._icon = ToneIcon(self)
        self._answer = WrappedLabel("", self, role="heading")
        self._detail = WrappedLabel("", self, role="small")
        self._arrow = ToneIcon(self, "chevron-right", pixels=14)
        self._enter = Label(tr("Enter it"), self, role="small")
        top = hbox(self._question, spring(), self._enter, self._arrow)
        answer = hbox((self._icon, 0, TOP), (self._answer, 1), spacing=_GAP)
        detail = hbox(Spacer(ICON_PIXELS + _GAP), (self._detail, 1), spacing=0)
        self.setLayout(vbox(top, Spacer(2), answer, detail, spring(), margins=(12, 8, 10, 9), spacing=4))

    def show_card(self, card: HealthCard) -> None:
        """Show a newer answer."""
        self.card = card
        self._question.setText(card.question)
        self._icon.show_tone(card.rating, "hourglass" if card.rating is Rating.IN_PROGRESS else "")
        self._answer.setText(card.answer)
        self._detail.setText(card.detail)
        self._enter.setVisible(card.to_enter is not None)
        tip = _TOOLTIPS.get(card.key, "") if card.to_enter is None else _ENTER_TOOLTIP
        self.setToolTip(tr(tip))
        self.setAccessibleName(f"{card.question}: {card.answer}")
        self.setAccessibleDescription(f"{card.detail}\n{self.toolTip()}".strip())

    def sizeHint(self) -> QSize:
        return QWidget.sizeHint(self)

    def keyPressEvent(self, event: QKeyEvent) -> None:
        """Let Enter press it too."""
        if event.key() in (Qt.Key.Key_Return, Qt.Key.Key_Enter):
            self.click()
        else:
            super().keyPressEvent(event)

    def paintEvent(self, event: QPaintEvent) -> None:
        paint_panel(self, is_marked=self.hasFocus() or self.underMouse())


class CardRow(QWidget):
    """The cards side by side, all of one width."""

    chosen = Signal(object)
    """Emitted with a HealthCard."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        self.cards: list[AnswerCard] = []
        self._row = hbox(margins=0, spacing=12)
        self.setLayout(self._row)
        self.setSizePolicy(QSizePolicy.Policy.Preferred, QSizePolicy.Policy.Maximum)

    def show_cards(self, cards: Sequence[HealthCard]) -> None:
        """Show the cards of a report."""
        if [card.key for card in cards] != [button.card.key for button in self.cards]:
            for button in self.cards:
                button.hide()
                button.deleteLater()
            self.cards = [AnswerCard(card, self) for card in cards]
            for button in self.cards:
                button.clicked.connect(self._choose)
                self._row.addWidget(button, 1)
        for button, card in zip(self.cards, cards, strict=True):
            button.show_card(card)

    def _choose(self) -> None:
        button = self.sender()
        if isinstance(button, AnswerCard):
            self.chosen.emit(button.card)
