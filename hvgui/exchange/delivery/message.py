"""What is sent to an address."""

import msgspec

from hvgui.cluster.results.rating import Rating
from hvgui.exchange.reports.daily_report import DailyReport, body_lines, daily_html


class Message(msgspec.Struct, frozen=True):
    """A subject and its text. Both are plain, and stay so in every service."""

    subject: str
    lines: tuple[str, ...]
    """The most important first, because a chat may only take the beginning."""
    rating: Rating
    page: str = ""
    """The HTML that a mail gets as an attachment."""


def report_message(report: DailyReport) -> Message:
    """Return the daily report as it's sent."""
    return Message(report.answer, tuple(body_lines(report)), report.rating, daily_html(report))
