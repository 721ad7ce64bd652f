"""The answer above the test's list, once the test has ended."""

from hvgui.cluster.results.brief import NO_SUBJECT, OWN_WORDS, Brief, Figure, Remark
from hvgui.cluster.results.rating import NEUTRAL, Rating
from hvgui.cluster.values.units import format_seconds
from hvgui.real_cluster.steps.self_test.report import CANCELED, SelfTestReport, StepOutcome


def summarize_report(report: SelfTestReport) -> Brief:
    """Return the answer. It's only green if every step was tried, went as rehearsed, and was cleaned up."""
    sentence, rating, consequence = _headline(report)
    remarks = [
        Remark(Rating.BAD, text, "left-behind", NO_SUBJECT)
        for text in (*report.left_behind, report.why_not_kept)
        if text
    ]
    if report.stop_message and report.stopped_by != CANCELED:
        remarks.append(Remark(Rating.WARNING, report.stop_message, "stopped", OWN_WORDS))
    cleanup = "The test's VMs and folder are removed."
    if report.left_behind:
        cleanup = f"{sentence}."
        sentence = "The test couldn't remove everything"
        rating = Rating.BAD
    passed = len(report.with_outcome(StepOutcome.AS_REHEARSED))
    figures = (
        Figure(f"{passed} of {report.step_count}", "as rehearsed"),
        Figure(format_seconds(round(report.seconds)), "in all"),
    )
    return Brief(sentence, rating, tuple(remarks), outcome=f"{consequence} {cleanup}".lstrip(), figures=figures)


def _headline(report: SelfTestReport) -> tuple[str, Rating, str]:
    different = report.with_outcome(StepOutcome.DIFFERENT)
    untried = report.with_outcome(StepOutcome.NOT_TRIED)
    if different:
        off_count = 0 if report.why_not_kept else sum(result.step.kind is not None for result in different)
        which = "that step" if off_count == 1 else "those steps"
        consequence = f"hvgui won't send {which} here." if off_count else ""
        return f"{_count_steps(len(different))} went differently than rehearsed", Rating.WARNING, consequence
    if report.stopped_by == CANCELED:
        return "The test was canceled", NEUTRAL, ""
    if report.stopped_by:
        return "The test couldn't be completed", Rating.WARNING, ""
    if untried:
        return f"{_count_steps(len(untried))} couldn't be tried", Rating.UNKNOWN, "The others went as rehearsed."
    return f"All {report.step_count} steps went as rehearsed", Rating.GOOD, ""


def _count_steps(count: int) -> str:
    return "One step" if count == 1 else f"{count} steps"
