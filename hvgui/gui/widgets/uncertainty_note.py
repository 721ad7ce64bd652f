"""The line below a time that is a range: what isn't known, and the questions that narrow it."""

from functools import partial
from typing import TYPE_CHECKING

from msgspec.structs import replace
from PySide6.QtWidgets import QSizePolicy, QWidget

from hvgui.cluster.records.tasks import Guess
from hvgui.cluster.results.brief import Brief
from hvgui.cluster.results.time_range import TimeRange
from hvgui.cluster.results.tones import Ink
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Label, WrappedLabel, hbox, link_button, spring, vbox
from hvgui.requests.storage.correct_speed_and_space import SetOdx

if TYPE_CHECKING:
    from hvgui.gui.commands.context import CommandContext

_LINKS = {
    Guess.STORAGE_SPEED: "Enter an earlier copy",
    Guess.EARLIER_COPIES: "Enter another one",
    Guess.FILE_SYSTEM: "Enter it",
    Guess.MIGRATION_SPEED: "Enter the time of an earlier one",
    Guess.LINK_SPEED: "Enter it",
}
_LEARNED_BY_FOLLOWING = (Guess.STORAGE_SPEED, Guess.EARLIER_COPIES, Guess.MIGRATION_SPEED, Guess.ODX)
_GAP = 10
ABOUT_ODX = "With Offloaded Data Transfer, the storage system writes zeros and copies files on NTFS itself."


def without_wide_range(brief: Brief, time_range: TimeRange | None) -> Brief:
    """Return an answer whose sentence doesn't give a range that is too wide to lead with. That alone colors nothing."""
    if time_range is None or not time_range.is_too_wide:
        return brief
    sentence = brief.sentence.replace(time_range.text, tr("an unknown time"))
    return replace(brief, sentence=sentence)


def narrowing_link(time_range: TimeRange) -> str:
    """Return the link to what narrows a range. Empty: the lab has no record that could keep it."""
    if time_range.guess is Guess.STORAGE_SPEED and time_range.san is None and time_range.drive is None:
        return ""
    if time_range.guess is Guess.FILE_SYSTEM and time_range.volume is None and time_range.san is None:
        return ""
    return _LINKS.get(time_range.guess, "")


def _how_to_narrow_while_following(guess: Guess) -> str:
    if guess in _LEARNED_BY_FOLLOWING:
        return tr("Enter it in a rehearsal. Measured jobs also narrow the range.")
    return tr("Enter it in a rehearsal to narrow the range.")


class UncertaintyNote(QWidget):
    """The line that says why a time is a range. It's hidden while there is no range."""

    def __init__(self, context: CommandContext, parent: QWidget) -> None:
        super().__init__(parent)
        self._context = context
        self.time_range: TimeRange | None = None
        self.doubt = Label("", self, tone=Ink.MUTED, name="guess")
        self.explanation = WrappedLabel(parent=self, tone=Ink.MUTED, name="guess explanation")
        """Takes the place of `doubt`, above the questions, where one row can't hold them all."""
        self.link = link_button("", "narrow range", self._narrow)
        self.odx_question = QWidget(self)
        question = Label(tr("Does it have ODX?"), self.odx_question, tone=Ink.MUTED)
        self.odx_question.setToolTip(tr(ABOUT_ODX))
        self.has_odx = link_button(tr("Yes"), "has odx", partial(self._set_odx, supported=True))
        self.lacks_odx = link_button(tr("No"), "lacks odx", partial(self._set_odx, supported=False))
        self.has_odx.setAccessibleName(tr("The storage has ODX"))
        self.lacks_odx.setAccessibleName(tr("The storage doesn't have ODX"))
        self.odx_question.setLayout(hbox(question, self.has_odx, self.lacks_odx, margins=0, spacing=_GAP))
        questions = hbox(self.doubt, self.link, self.odx_question, spring(0), margins=0, spacing=_GAP)
        # It must not widen its dialog.
        self.setSizePolicy(QSizePolicy.Policy.Ignored, QSizePolicy.Policy.Fixed)
        self.setLayout(vbox(self.explanation, questions, margins=0, spacing=2))
        self.hide()

    def show_range(self, time_range: TimeRange | None) -> None:
        """Say why a time is a range, or hide the line."""
        self.time_range = time_range
        self.setVisible(time_range is not None)
        if time_range is None:
            return
        bridge = self._context.bridge
        is_followed = bridge is not None and bridge.following is not None
        link_text = narrowing_link(time_range)
        explanation = time_range.explanation
        if is_followed and (link_text or time_range.depends_on_odx):
            explanation += " " + _how_to_narrow_while_following(time_range.guess)
        # Only a lab's values can be corrected.
        has_link = bool(link_text) and not is_followed
        asks_for_odx = time_range.depends_on_odx and not is_followed
        is_one_row = has_link and not asks_for_odx and not time_range.is_too_wide
        self.doubt.setText("\n".join(time_range.doubts))
        self.doubt.setVisible(is_one_row)
        self.explanation.setText(explanation)
        self.explanation.setVisible(not is_one_row)
        self.link.setText(tr(link_text))
        self.link.setVisible(has_link)
        self.odx_question.setVisible(asks_for_odx)

    def _narrow(self) -> None:
        if self.time_range is not None:
            self._context.window.narrow_time_range(self.window(), self.time_range)

    def _set_odx(self, *, supported: bool) -> None:
        bridge = self._context.bridge
        if bridge is not None and self.time_range is not None and self.time_range.san is not None:
            bridge.submit(SetOdx(self.time_range.san, supported))
