"""The small dialogs of the Health tab: confirm a fix, accept a risk, and read what was checked."""

from PySide6.QtWidgets import QWidget

from hvgui.cluster.results.rating import Rating
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Explanation
from hvgui.gui.widgets.form_dialog import AnswerPage, FormDialog
from hvgui.gui.widgets.forms.fields import text
from hvgui.gui.widgets.forms.form_page import form_of
from hvgui.gui.widgets.graph_dialog import PictureArea
from hvgui.gui.widgets.question import RequestQuestion
from hvgui.requests.core.problems import capitalized
from hvgui.requests.health.report import HealthFinding, HealthReport
from hvgui.requests.health.risks import LONGEST_NOTE, accept


def accept_risk(finding: HealthFinding, context: CommandContext) -> RequestQuestion:
    """Return the question that accepts a finding with a note, or changes the note."""
    example = tr("Why it's acceptable, who decided, and until when")
    note = text("note", tr("&Note"), finding.accepted or "", example=example, most=LONGEST_NOTE)
    lasting = tr("It stays accepted in later readings, unless it becomes more serious.")
    return RequestQuestion(
        context,
        finding.title,
        lambda: (accept(finding, note.value),),
        name="accept risk",
        title=tr("Accept this risk"),
        verb=tr("Save") if finding.is_accepted else tr("Accept"),
        note=f"{finding.consequence} {lasting}",
        field=note,
    )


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
