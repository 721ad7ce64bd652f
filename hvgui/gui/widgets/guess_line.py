"""The line below a time that is a range: what isn't known, and the one link that narrows it."""

from __future__ import annotations

from typing import TYPE_CHECKING

from PySide6.QtWidgets import QSizePolicy, QWidget

from hvgui.cluster.records.tasks import Guess
from hvgui.cluster.results.time_range import TimeRange
from hvgui.cluster.results.tones import Ink
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Label, hbox, link_button, spring

if TYPE_CHECKING:
    from hvgui.gui.commands.context import CommandContext

_LINKS = {
    Guess.STORAGE_SPEED: "Enter it, or the time of an earlier copy",
    Guess.EARLIER_COPIES: "Enter another one",
    Guess.ODX: "Enter it",
    Guess.FILE_SYSTEM: "Enter it",
    Guess.MIGRATION_SPEED: "Enter the time of an earlier one",
    Guess.LINK_SPEED: "Enter it",
}
_LEARNED_BY_FOLLOWING = (Guess.STORAGE_SPEED, Guess.EARLIER_COPIES, Guess.MIGRATION_SPEED)


def _how_to_narrow_while_following(guess: Guess) -> str:
    if guess in _LEARNED_BY_FOLLOWING:
        return tr("Enter it in a rehearsal. Measured jobs also narrow the range.")
    return tr("Enter it in a rehearsal to narrow the range.")


class GuessLine(QWidget):
    """The line that says why a time is a range. It's hidden while there is no range."""

    def __init__(self, context: CommandContext, parent: QWidget) -> None:
        super().__init__(parent)
        self._context = context
        self.time_range: TimeRange | None = None
        self.doubt = Label("", self, tone=Ink.MUTED, name="guess")
        self.link = link_button("", "narrow range", self._narrow)
        # It must not widen its dialog.
        self.setSizePolicy(QSizePolicy.Policy.Ignored, QSizePolicy.Policy.Fixed)
        self.setLayout(hbox(self.doubt, self.link, spring(), margins=0, spacing=6))
        self.hide()

    def show_range(self, time_range: TimeRange | None) -> None:
        """Say why a time is a range, or hide the line."""
        self.time_range = time_range
        self.setVisible(time_range is not None)
        if time_range is None:
            return
        bridge = self._context.bridge
        is_followed = bridge is not None and bridge.following is not None
        is_local = time_range.guess is Guess.STORAGE_SPEED and time_range.san is None
        link_text = _LINKS.get(time_range.guess, "")
        can_be_narrowed = bool(link_text) and not is_local
        doubt = "\n".join(time_range.doubts)
        if is_followed and can_be_narrowed:
            # A dialog would cut it off in the same row.
            doubt += "\n" + _how_to_narrow_while_following(time_range.guess)
        self.doubt.setText(doubt)
        self.link.setText(tr(link_text))
        # Only a lab's values can be corrected.
        self.link.setVisible(can_be_narrowed and not is_followed)

    def _narrow(self) -> None:
        if self.time_range is not None:
            self._context.window.narrow_time_range(self.window(), self.time_range)
