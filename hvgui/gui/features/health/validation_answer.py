"""The answer above Validate: whether the tests passed, with the numbers of their results."""

from hvgui.cluster.results.brief import Brief, Figure, sentences_of
from hvgui.cluster.results.rating import NEUTRAL, Rating
from hvgui.cluster.results.validation import ValidationReport, Verdict
from hvgui.gui.features.health.answer import with_caveat
from hvgui.gui.features.health.shared_causes import SharedCause, shared_causes
from hvgui.gui.model.labels.validation import TONES
from hvgui.gui.style.translate import counted, tr

_HEADLINES = {
    Verdict.FAILED: "Some tests failed",
    Verdict.WARNING: "Some tests have warnings",
    Verdict.SUCCESS: "No test found a problem",
    Verdict.CANCELLED: "Canceled",
    Verdict.NOT_CHECKED: "The result isn't known",
    Verdict.NOT_APPLICABLE: "Nothing was tested",
}
_FIGURE_LABELS = {
    Verdict.FAILED: "failed",
    Verdict.WARNING: "with warnings",
    Verdict.CANCELLED: "canceled",
    Verdict.NOT_CHECKED: "not checked",
    Verdict.SUCCESS: "succeeded",
}
_MAX_FIGURES = 3


def validation_brief(report: ValidationReport, *, lacks_real_findings: bool = False) -> Brief:
    """Return the answer. A selection of the tests can find trouble, but only a run of all of them is green.

    `lacks_real_findings`: the real cluster has findings that its lab doesn't.
    """
    headline = tr(_HEADLINES[report.verdict])
    rating = NEUTRAL if report.verdict is Verdict.CANCELLED else TONES.get(report.verdict, Rating.UNKNOWN)
    sentences = list(sentences_of(tr(report.conclusion)))
    if report.verdict is Verdict.FAILED:
        sentences = sentences[1:]  # The headline has the first.
    if rating is Rating.GOOD and not report.is_complete:
        rating = Rating.UNKNOWN
        sentences = sentences[1:]
    elif rating is Rating.GOOD and report.counts[Verdict.NOT_CHECKED]:
        # What no inventory has is counted, and leaves the color alone. A failed query has another verdict.
        headline = tr("The tests that could run found no problem")
        sentences = [tr("hvgui has no data for the others. Run Test-Cluster on the real cluster for those.")]
    elif cause := _main_cause(report):
        finding = cause.findings[0]
        headline = finding.title or finding.sentence.removesuffix(".")
        # Its remedy takes the place of the general advice.
        sentences = [_share_text(cause, report), finding.remedy or sentences[0], *sentences[1:]]
    brief = Brief(headline, rating, outcome=" ".join(sentences), figures=_figures(report))
    if lacks_real_findings and report.verdict is Verdict.SUCCESS:
        return with_caveat(brief)
    return brief


def _main_cause(report: ValidationReport) -> SharedCause | None:
    """Return the cause of most of the failed tests, if they have one."""
    for cause in shared_causes(report.results):
        if cause.verdict is Verdict.FAILED and 2 * len(cause.results) > report.counts[Verdict.FAILED]:
            return cause
    return None


def _share_text(cause: SharedCause, report: ValidationReport) -> str:
    test_count = len(cause.results)
    if other_count := cause.cause_count - 1:
        singular = "{tests} tests failed because of this and {count} more problem."
        plural = "{tests} tests failed because of this and {count} more problems."
        return counted(other_count, singular, plural, tests=test_count)
    if test_count == report.counts[Verdict.FAILED]:
        return tr("That is why {tests} tests failed.", tests=test_count)
    return tr("That explains {tests} of the {all} failed tests.", tests=test_count, all=report.counts[Verdict.FAILED])


def outdated_brief(report: ValidationReport) -> Brief:
    """Return what takes the place of the answer once the user has changed the lab."""
    advice = tr("Validate again for a current result.")
    figures = tuple(Figure(figure.value, figure.label) for figure in _figures(report))
    return Brief(tr("The lab has changed since these tests"), outcome=advice, figures=figures)


def _figures(report: ValidationReport) -> tuple[Figure, ...]:
    counts = report.counts
    figures = []
    for verdict, words in _FIGURE_LABELS.items():
        if counts[verdict]:
            rating = None if verdict is Verdict.SUCCESS else TONES.get(verdict)
            figures.append(Figure(f"{counts[verdict]}", tr(words), rating))
    return tuple(figures[:_MAX_FIGURES]) or (Figure(f"{len(report.results)}", tr("not applicable")),)
