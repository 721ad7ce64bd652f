"""The report's first line, and the line that healthy volumes share."""

import pytest

from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.severity import HealthSeverity
from hvgui.exchange.reports.daily_report import DailyReport, ReportLine, body_lines, for_programs
from hvgui.lab.daily.first_line import Headline, first_line
from hvgui.requests.health.report import HealthFinding, HealthFix

QUIET = Headline("no VM was down", Rating.GOOD)
UNKNOWN = Headline("it isn't known whether a VM was down", Rating.UNKNOWN)
DOWN = Headline("3 VMs were down", Rating.WARNING)
FULL = Headline("V is full", Rating.BAD)
DELETED = Headline("B was deleted", Rating.WARNING)
MENDED = Headline("No longer found: V is full", Rating.GOOD)


@pytest.mark.parametrize(
    ("news", "night", "severity", "line"),
    [
        ([], QUIET, None, "Nothing is new, and no VM was down"),
        ([], QUIET, "info", "Nothing is new, and no VM was down"),
        ([], QUIET, "warning", "Nothing is new. Still open: A is off"),
        ([], UNKNOWN, None, "It isn't known whether a VM was down"),
        ([], DOWN, "critical", "3 VMs were down. Still open: A is off"),
        ([MENDED, DELETED, FULL], QUIET, "critical", "V is full. Still open: A is off"),
        ([FULL], DOWN, None, "V is full. 3 VMs were down"),
        ([DELETED], QUIET, None, "B was deleted"),
        ([MENDED], DOWN, None, "3 VMs were down. No longer found: V is full"),
        ([MENDED], QUIET, None, "No longer found: V is full. No VM was down"),
        ([MENDED], QUIET, "warning", "No longer found: V is full. Still open: A is off"),
        ([Headline("A is off", Rating.WARNING)], QUIET, "warning", "A is off"),
    ],
)
def test_first_line_names_the_worst_news_and_then_the_worst_that_is_open(news, night, severity, line) -> None:
    still_open = [HealthFinding("a", HealthSeverity(severity), "A is off", "", (), HealthFix(""))] if severity else []
    assert first_line(news, night, still_open) == line


def test_healthy_volumes_share_a_line_and_programs_get_each() -> None:
    ratings = (Rating.WARNING, Rating.UNKNOWN, Rating.GOOD, Rating.GOOD, Rating.GOOD)
    volumes = tuple(ReportLine("1 TB free.", rating, f"V{row}") for row, rating in enumerate(ratings))
    failure = ReportLine("Any one node can fail.", Rating.GOOD)
    report = DailyReport(
        cluster="C", answer="", rating=Rating.WARNING, has_news=False, remarks=(), volumes=volumes, node_failure=failure
    )
    assert [line.strip() for line in body_lines(report) if "TB" in line] == [
        "V0: 1 TB free.",
        "V1: 1 TB free.",
        "3 other volumes have room. The tightest is V2: 1 TB free.",
    ]
    assert len(for_programs(report)["volumes"]) == len(volumes)
