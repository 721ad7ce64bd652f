"""The HTML report of a cluster validation."""

from collections.abc import Iterator, Sequence

from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink
from hvgui.cluster.results.validation import Category, ValidationReport, Verdict
from hvgui.cluster.values.units import format_clock, format_seconds
from hvgui.exchange.reports.rendering import render

_COLORS = {
    Verdict.SUCCESS: Rating.GOOD,
    Verdict.WARNING: Rating.WARNING,
    Verdict.FAILED: Rating.BAD,
    Verdict.NOT_CHECKED: Rating.UNKNOWN,
    Verdict.NOT_APPLICABLE: Ink.MUTED,
    Verdict.CANCELLED: Ink.MUTED,
}
_COLOR_AND_SIGN_BY_SEVERITY = {
    "critical": (Rating.BAD, "✖"),
    "warning": (Rating.WARNING, "⚠"),
    "info": (Rating.UNKNOWN, "i"),
}
"""The color and the sign of a finding."""
_SIGNS = {
    Verdict.SUCCESS: "✔",
    Verdict.WARNING: "⚠",
    Verdict.FAILED: "✖",
    Verdict.NOT_CHECKED: "?",
    Verdict.NOT_APPLICABLE: "–",
    Verdict.CANCELLED: "■",
}


def validation_html_pieces(report: ValidationReport, caveat: str = "") -> Iterator[str]:
    """Generate the file in chunks, so that the caller can do other work in between."""
    categories = []
    for category in Category:
        results = [result for result in report.results if result.category is category]
        if results:
            categories.append((category, results))
    return render(
        "validation.html",
        caveat=caveat,
        report=report,
        facts=_facts(report),
        categories=categories,
        colors=_COLORS,
        signs=_SIGNS,
        of_severity=_COLOR_AND_SIGN_BY_SEVERITY,
    )


def _facts(report: ValidationReport) -> Sequence[tuple[str, str]]:
    return (
        ("Cluster", report.cluster),
        ("Platform", report.platform),
        ("Nodes", ", ".join(report.nodes) or "none"),
        ("Started", f"{report.started[:19].replace('T', ' ')} UTC"),
        ("Duration", format_seconds(report.seconds)),
        ("Lab time", format_clock(report.lab_time_ns)),
        ("Tests", "all" if report.is_complete else f"{len(report.results)} selected"),
    )
