"""The small dialogs of the Health tab: confirm a fix, accept a risk, and read what was checked."""

from collections.abc import Callable
from typing import Any

from PySide6.QtWidgets import QWidget

from hvgui.cluster.results.rating import Rating
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Explanation
from hvgui.gui.widgets.form_dialog import AnswerPage, FormDialog
from hvgui.gui.widgets.forms.fields import Field, text
from hvgui.gui.widgets.forms.form_page import form_of
from hvgui.gui.widgets.graph_dialog import PictureArea
from hvgui.gui.widgets.question import QuestionDialog, RequestQuestion
from hvgui.requests.core.problems import capitalized
from hvgui.requests.health.report import HealthFinding, HealthReport
from hvgui.requests.health.risks import LONGEST_NOTE, AcceptRisk, accept


def accept_risk(finding: HealthFinding, context: CommandContext) -> RequestQuestion:
    """Return the question that accepts a finding with a note, or changes the note."""
    note = _note_field(finding)
    lasting = tr("It stays accepted in later readings, unless it becomes more serious or spreads.")
    return RequestQuestion(
        context, finding.title, lambda: (accept(finding, note.value),), **_parts(finding, note, lasting)
    )


def accept_real_risk(finding: HealthFinding, parent: QWidget, send: Callable[[AcceptRisk], None]) -> QuestionDialog:
    """Return the same question for a followed cluster. Nothing is changed there, so it has nothing to check."""
    note = _note_field(finding)
    lasting = tr("Reports and alerts from this recording leave it out too, unless it becomes more serious or spreads.")
    return QuestionDialog(
        parent, finding.title, on_accept=lambda: send(accept(finding, note.value)), **_parts(finding, note, lasting)
    )


def _note_field(finding: HealthFinding) -> Field[str]:
    example = tr("Why it's acceptable, who decided, and until when")
    return text("note", tr("&Note"), finding.accepted or "", example=example, most=LONGEST_NOTE)


def _parts(finding: HealthFinding, note: Field[str], lasting: str) -> dict[str, Any]:
    return {
        "name": "accept risk",
        "title": tr("Accept this risk"),
        "verb": tr("Save") if finding.is_accepted else tr("Accept"),
        "note": f"{finding.consequence} {lasting}",
        "field": note,
    }


def basis_dialog(report: HealthReport, parent: QWidget) -> FormDialog:
    """Return the dialog that lists what the check assumes, leaves out and covers."""
    rows: list[QWidget] = []
    for title, phrases in (("Assumed", report.assumed), ("Not checked", report.not_checked)):
        if phrases:
            lines = "\n".join(f"• {capitalized(phrase)}" for phrase in phrases)
            rows += (Explanation(tr(title), role="strong"), Explanation(lines, role="", name=title.lower()))
    checked: list[QWidget] = []
    if report.checked:
        sentence = f"{capitalized('; '.join(report.checked))}."
        checked += (Explanation(tr("Checked"), role="strong"), Explanation(sentence, name="checked"))
    page = AnswerPage(tr("Data sources"), "health basis", checked, PictureArea(form_of(rows)))
    page.answer.show_sentence(tr("Health can only judge what is known about this cluster."), Rating.IN_PROGRESS)
    return FormDialog(page, parent)
