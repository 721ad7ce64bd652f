"""Health's card and finding on growth. Their dates are those of Capacity."""

from __future__ import annotations

from collections.abc import Iterator

from hvgui.cluster.records.gaps import Question
from hvgui.cluster.results.capacity import SOON_DAYS, CapacityReport
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.gaps import doubts, gap_clause
from hvgui.cluster.values.calendar import span_text
from hvgui.lab.health.evidence import HealthEvidence
from hvgui.lab.health.parts import WARNING, of_cluster
from hvgui.lab.health.space import CRITICAL_DAYS
from hvgui.requests.core.problems import capitalized
from hvgui.requests.health.report import HealthCard, HealthFinding, HealthFix, Urgency

_QUESTION = "If it keeps growing"


def growth_card(evidence: HealthEvidence) -> HealthCard:
    """Return what runs out first, and when."""
    if gaps := doubts(evidence.cluster, Question.FAILOVER, Question.SPACE):
        detail = capitalized(gap_clause(evidence.cluster, gaps[0]))
        return HealthCard("growth", _QUESTION, Rating.UNKNOWN, "Unknown", detail)
    report = evidence.capacity
    if report is None and evidence.has_history:
        return HealthCard("growth", _QUESTION, Rating.IN_PROGRESS, "Being calculated")
    known = [resource for resource in report.resources if resource.runway.is_known] if report else []
    if report is None or not any(resource.has_growth for resource in known):
        return HealthCard("growth", _QUESTION, Rating.UNKNOWN, "Unknown", "There is too little history")
    first = min(known, key=lambda resource: resource.runway.days)
    runway, months = first.runway, report.question.months
    if runway.until is None:
        return HealthCard("growth", _QUESTION, report.runway.rating(months), report.runway.text, _obstacle(report))
    if runway.is_over:
        return HealthCard("growth", _QUESTION, Rating.BAD, f"{first.label}: used up")
    rating = report.runway.rating(months) if runway.lasts(months) else runway.rating(months)
    rating = Rating.WARNING if rating is Rating.BAD and runway.days > CRITICAL_DAYS else rating
    detail = runway.range_text if first.kind == "volume" else _obstacle(report) or runway.range_text
    return HealthCard("growth", _QUESTION, rating, f"{first.label}: until {runway.text}", detail)


def _obstacle(report: CapacityReport) -> str:
    return "Once every node can fail" if report.room is not None and report.room.obstacles else ""


def growth_findings(evidence: HealthEvidence) -> Iterator[HealthFinding]:
    """Return what will soon run out. What has already, and single volumes, have findings of their own."""
    report = evidence.capacity
    for resource in report.resources if report is not None and not _obstacle(report) else ():
        runway = resource.runway
        if resource.kind in ("volume", "storage") or resource.trend is None or not 0 < runway.days <= SOON_DAYS:
            continue
        effect = (
            "no volume can be extended" if resource.kind == "pool" else "the cluster can no longer lose any one node"
        )
        yield HealthFinding(
            f"runs-out:{resource.kind}",
            WARNING,
            f"{resource.label} will run out by {runway.text}",
            f"In about {span_text(runway.days)}, {effect}.",
            (of_cluster(evidence.cluster),),
            HealthFix("Compare the options in Capacity."),
            Urgency.SOON,
            days_left=runway.days,
            details=(f"That is an estimate from {resource.trend.basis}.",),
        )
