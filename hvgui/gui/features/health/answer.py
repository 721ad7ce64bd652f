"""The answer above Fix first: whether the cluster is all right, with the numbers of its findings."""

from msgspec.structs import replace

from hvgui.cluster.results.brief import PENDING, Brief, Figure
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.severity import HealthSeverity
from hvgui.gui.style.translate import counted, tr
from hvgui.requests.health.report import PATCH_NIGHT, HealthReport

_LABELS = {
    HealthSeverity.CRITICAL: ("critical", "critical"),
    HealthSeverity.WARNING: (HealthSeverity.WARNING.value, "warnings"),
    HealthSeverity.INFO: ("smaller finding", "smaller findings"),
}


def health_brief(report: HealthReport | None, *, is_outdated: bool) -> Brief:
    """Return the answer. `is_outdated`: the lab has changed since the report, so its good news no longer counts."""
    if report is None:
        return Brief(tr("Checking the cluster..."), code=PENDING)
    if report.rating.rank > report.rating_in_lab.rank and report.rating.is_trouble:
        headline = tr("The real cluster still needs attention")
        return Brief(headline, report.rating, outcome=report.verdict_in_lab, figures=_figures(report))
    if report.rating.is_trouble:
        return _of_trouble(report)
    if is_outdated or not report.is_complete:
        return Brief(tr("Checking the cluster..."), code=PENDING)
    if report.has_open_question:
        reason = tr("Some facts weren't read, and they could change that.")
        figures = _figures(report) or (Figure("0", tr("open findings")),)
        return Brief(tr("Nothing serious is known"), Rating.UNKNOWN, outcome=reason, figures=figures)
    return _without_urgent_findings(report)


def with_caveat(good_news: Brief) -> Brief:
    """Return the good answer of another part for a lab that lacks findings of its real cluster."""
    headline = tr("{headline}, but the real cluster has other findings", headline=good_news.sentence)
    return replace(good_news, sentence=headline, rating=Rating.WARNING)


def _without_urgent_findings(report: HealthReport) -> Brief:
    """Return an answer that is no better than the cards below it, and that says how much was left unchecked."""
    verdict = report.verdict_in_lab
    if not (report.findings or report.only_in_lab or PATCH_NIGHT in report.not_checked):
        verdict = tr("{cluster} has no findings.", cluster=report.cluster)
    coverage = ""
    if count := len(report.not_checked):
        coverage = counted(count, "{count} item wasn't checked.", "{count} items weren't checked.")
    troubled_cards = [card for card in report.cards if card.rating.is_trouble]
    if not troubled_cards:
        return Brief(verdict.removesuffix("."), report.rating, outcome=coverage, figures=_figures(report))
    worst = max(troubled_cards, key=lambda card: card.rating.rank)
    headline = tr("{question}: {answer}", question=worst.question, answer=worst.answer)
    # Red is for critical findings that are open, and there are none.
    return Brief(headline, Rating.WARNING, outcome=f"{verdict} {coverage}".rstrip(), figures=_figures(report))


def _of_trouble(report: HealthReport) -> Brief:
    template = "{cluster} has critical findings" if report.rating is Rating.BAD else "{cluster} needs attention"
    advice = tr("Most urgent: {title}.", title=report.open_findings[0].title)
    return Brief(tr(template, cluster=report.cluster), report.rating, outcome=advice, figures=_figures(report))


def _figures(report: HealthReport) -> tuple[Figure, ...]:
    figures = []
    for severity, labels in _LABELS.items():
        if count := report.count(severity):
            rating = severity.rating if severity.rating.is_trouble else None
            figures.append(Figure(f"{count:,}", counted(count, *labels), rating))
    return tuple(figures)
