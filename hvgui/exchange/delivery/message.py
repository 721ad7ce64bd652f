"""What is sent to an address."""

import msgspec

from hvgui.cluster.results.rating import Rating
from hvgui.exchange.reports.daily_report import DailyReport, daily_html, marked_lines


class Message(msgspec.Struct, frozen=True, omit_defaults=True):
    """A subject and its text. Both are plain, and stay so in every service."""

    subject: str
    lines: tuple[str, ...]
    rating: Rating
    page: str = ""
    """The HTML that a mail gets as an attachment."""
    dispensable_rows: frozenset[int] = frozenset()
    """The lines without news, which a service with little room may go without."""


def report_message(report: DailyReport) -> Message:
    """Return the daily report as it's sent. It has all of its news, however long a list is."""
    marked = list(marked_lines(report, keeps_all_news=True))
    dispensable_rows = frozenset(row for row, line in enumerate(marked) if not line.is_news)
    lines = tuple(line.text for line in marked)
    return Message(report.answer, lines, report.rating, daily_html(report), dispensable_rows)
