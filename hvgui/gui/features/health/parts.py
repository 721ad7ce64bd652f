"""The parts of the Health tab, and the row of buttons that switches between them."""

import enum

from PySide6.QtCore import Signal
from PySide6.QtGui import QIcon
from PySide6.QtWidgets import QButtonGroup, QPushButton, QSizePolicy, QWidget

from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Tone
from hvgui.gui.style.accessibility import keep_space
from hvgui.gui.style.icons import TONE_ICONS, icon
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import hbox, push_button


class HealthPart(enum.Enum):
    """A part of the Health tab. Its value is the text of its button."""

    FINDINGS = "Fix first"
    CHANGES = "Changes"
    WHAT_IF = "What if"
    VOTES = "Votes"
    VALIDATION = "Validate"

    @property
    def needs_cluster(self) -> bool:
        """Whether a standalone host goes without it."""
        return self not in (HealthPart.FINDINGS, HealthPart.CHANGES)


class PartSwitch(QWidget):
    """The buttons that switch between the parts. A button has an icon while its part has trouble to show."""

    chosen = Signal(object)
    """Emitted with a HealthPart."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        self.buttons: dict[HealthPart, QPushButton] = {}
        self._group = QButtonGroup(self)
        for number, part in enumerate(HealthPart):
            button = push_button(tr(part.value), f"part {part.name.lower()}", parent=self)
            button.setCheckable(True)
            keep_space(button)
            self._group.addButton(button, number)
            self.buttons[part] = button
        self.buttons[HealthPart.FINDINGS].setChecked(True)
        self._group.idClicked.connect(self._on_click)
        self.setLayout(hbox(*self.buttons.values(), margins=0, spacing=4))
        self.setSizePolicy(QSizePolicy.Policy.Fixed, QSizePolicy.Policy.Fixed)

    def offer_parts(self, *, is_standalone: bool, is_followed: bool) -> None:
        """Leave out what a standalone host lacks, and the changes of a lab, which its timeline has."""
        for part, button in self.buttons.items():
            if (is_standalone and part.needs_cluster) or (part is HealthPart.CHANGES and not is_followed):
                button.hide()

    def show_tone(self, part: HealthPart, tone: Tone, sentence: str) -> None:
        """Mark a part whose answer is a warning or worse, and give its button the answer as a tooltip."""
        button = self.buttons[part]
        if tone in (Rating.WARNING, Rating.BAD):
            button.setIcon(icon(TONE_ICONS[tone], tone))
        else:
            button.setIcon(QIcon())
        button.setToolTip(sentence)
        button.setAccessibleDescription(sentence)

    def _on_click(self, number: int) -> None:
        self.chosen.emit(list(HealthPart)[number])
