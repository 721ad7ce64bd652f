"""The question before a fix of Health is made in the lab."""

from PySide6.QtWidgets import QWidget

from hvgui.cluster.results.rating import Rating
from hvgui.gui.style.plain_text import escape_mnemonic
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.question import QuestionDialog
from hvgui.requests.health.report import HealthFix


def fix_question(fix: HealthFix, parent: QWidget) -> QuestionDialog:
    """Return the dialog that asks before a fix that rests on a guess or gives something up."""
    verb = escape_mnemonic(fix.label.removesuffix("..."))
    question = QuestionDialog(
        parent, fix.question, name="confirm fix", verb=verb, title=tr("Simulate the fix"), note=fix.advice
    )
    question.answer.show_sentence(tr("This changes only the lab, and you can undo it."), Rating.IN_PROGRESS)
    return question
