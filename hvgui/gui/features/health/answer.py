"""The answer above Fix first: whether the cluster is all right, with the numbers of its findings."""

from __future__ import annotations

from msgspec.structs import replace

from hvgui.cluster.results.brief import Brief, Figure
from hvgui.cluster.results.rating import Rating
from hvgui.gui.style.translate import counted, tr
from hvgui.requests.health.report import HealthReport, HealthSeverity

_LABELS = {
    HealthSeverity.CRITICAL: ("critical", "critical"),
    HealthSeverity.WARNING: ("warning", "warnings"),
    HealthSeverity.INFO: ("smaller finding", "smaller findings"),
}


def health_brief(report: HealthReport | None, *, is_outdated: bool) -> Brief:
    """Return the answer. `is_outdated`: the lab has changed since the report, so its good news no longer counts."""
    if report is None:
        return Brief(tr("Checking the cluster..."))
    if report.rating.rank > report.rating_in_lab.rank and report.rating.is_trouble:
        headline = tr("The real cluster still needs attention")
        return Brief(headline, report.rating, outcome=report.verdict_in_lab, figures=_figures(report))
    if report.rating.is_trouble:
        return _of_trouble(report)
    if is_outdated or not report.is_complete:
        return Brief(tr("Checking the cluster..."))
    if report.has_open_question:
        reason = tr("Some facts weren't read, and they could change that.")
        figures = _figures(report) or (Figure("0", tr("open findings")),)
        return Brief(tr("Nothing serious is known"), Rating.UNKNOWN, outcome=reason, figures=figures)
    return Brief(report.verdict_in_lab.removesuffix("."), report.rating, figures=_figures(report))


def with_caveat(brief: Brief, caveat: str) -> Brief:
    """Return the answer of another part. It isn't green while the real cluster has findings that the lab doesn't."""
    if caveat and brief.rating is Rating.GOOD:
        return replace(brief, rating=Rating.WARNING, outcome=caveat)
    return brief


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
