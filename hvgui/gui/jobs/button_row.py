"""The bottom row of a job's dialog. No button moves when a forecast arrives."""

from __future__ import annotations

from collections.abc import Iterable

from PySide6.QtWidgets import QDialog, QPushButton, QWidget

from hvgui.gui.jobs.offers import Offers
from hvgui.gui.jobs.venue import Offer
from hvgui.gui.style.plain_text import without_mnemonic
from hvgui.gui.widgets.copy_powershell import CopyPowerShellButton
from hvgui.gui.widgets.dialogs import BottomRow

_BUTTON_PADDING = 40
_HINT_INDENT = 8


class JobButtons(BottomRow):
    """As in every dialog, `cancel` is the button that closes it. `stop` cancels the job."""

    def __init__(self, dialog: QDialog) -> None:
        super().__init__(dialog)
        self.powershell = CopyPowerShellButton(self)
        self.put_left(self.powershell)
        self.stop = self.add("", "cancel job", left=True)
        # It depends on the forecast, so it comes last, where it pushes nothing aside.
        self.skip = self.add("", "skip ahead", left=True)
        self.real_step = self.add("", "carry out")
        self.cancel.setAutoDefault(False)
        self.reason.setIndent(_HINT_INDENT)
        self._offers: Offers | None = None

    def add_own(self, widget: QWidget) -> None:
        """Add a button or an option that only this kind of job has."""
        self.put_left(widget)
        self._row.removeWidget(self.skip)
        self.put_left(self.skip)

    def reserve_width(self, main_texts: Iterable[str]) -> None:
        """Make the main button wide enough for each of these texts."""
        for text in main_texts:
            width = self.main.fontMetrics().horizontalAdvance(without_mnemonic(text)) + _BUTTON_PADDING
            self.main.setMinimumWidth(max(width, self.main.minimumWidth()))

    def show_offers(self, offers: Offers) -> None:
        """Show, name and enable the buttons."""
        # Each time, because Qt restores the default whenever another button loses the focus.
        self._choose_default(offers)
        if offers == self._offers:
            return
        self._offers = offers
        self.reserve_width([offers.main.text])
        show_offer(self.main, offers.main)
        show_offer(self.cancel, offers.close)
        show_offer(self.real_step, offers.real_step)
        show_offer(self.stop, offers.cancel)
        show_offer(self.skip, offers.skip)
        self.hint(offers.hint)

    @property
    def is_harmful(self) -> bool:
        """Whether Enter must not press the main button."""
        return self._offers is not None and self._offers.is_harmful

    def _choose_default(self, offers: Offers) -> None:
        if offers == self._offers and not offers.is_harmful:
            return
        default = self.main
        if offers.real_step is not None:
            default = self.real_step
        for button in (self.main, self.real_step):
            button.setAutoDefault(not offers.is_harmful)
            button.setDefault(button is default and not offers.is_harmful)


def show_offer(button: QPushButton, offer: Offer | None) -> None:
    """Let a button show an offer, or hide it."""
    button.setVisible(offer is not None)
    button.setEnabled(offer is not None and not offer.why_not)
    if offer is not None:
        button.setText(offer.text)
        button.setToolTip(offer.why_not or offer.tip)
