"""A message is cut to its service's size without losing any news, and Teams shows its text as it is."""

import pytest

from hvgui.cluster.results.rating import Rating
from hvgui.exchange.delivery.fitting import CUT_NOTE, for_teams, parts_of
from hvgui.exchange.delivery.message import Message, report_message
from hvgui.exchange.delivery.recipients import Recipient
from hvgui.exchange.reports.daily_report import DailyReport, ReportLine


def size_of(message: Message) -> int:
    return len("\n".join((message.subject, *message.lines)))


@pytest.mark.parametrize("limit", [160, 400, 1000])
def test_all_news_arrive_in_order_and_each_part_fits(limit: int) -> None:
    news = [" ".join(f"VM{row}-{word}" for word in range(5 * row)) for row in range(1, 12)]
    subject = "OFFICE: " + "down " * 40
    message = Message(subject, (*news, "Nothing new."), Rating.BAD, dispensable_rows=frozenset({len(news)}))
    parts = parts_of(message, lambda part: size_of(part) <= limit)
    assert max(map(size_of, parts)) <= limit
    words = [word for part in parts for line in part.lines for word in line.split() if word.startswith("VM")]
    assert words == " ".join(news).split()


def test_lines_without_news_give_way_from_the_end() -> None:
    message = Message("OFFICE", ("old 1", "old 2", "old 3", "new"), Rating.BAD, dispensable_rows=frozenset({0, 1, 2}))
    (part,) = parts_of(message, lambda part: len(part.lines) <= 3)
    assert part.lines == ("old 1", "new", CUT_NOTE)


def test_report_is_sent_with_all_of_a_long_list_of_news() -> None:
    new = tuple(ReportLine(f"VM{row} is off.", Rating.BAD, is_new=True) for row in range(30))
    old = (ReportLine("Files is full.", Rating.BAD),)
    report = DailyReport(cluster="A", answer="A", rating=Rating.BAD, has_news=True, remarks=(), new=new, remaining=old)
    message = report_message(report)
    assert sum("is off" in line for line in message.lines) == 30
    assert [message.lines[row] for row in sorted(message.dispensable_rows)] == ["", "Still open:", "  Files is full."]


def test_ntfy_is_measured_in_bytes() -> None:
    message = Message("OFFICE", ("ü" * 100,) * 30, Rating.BAD)  # 3,000 letters are 6,000 bytes, and it takes 4,095.
    assert len(Recipient("ntfy://127.0.0.1/topic", 1).parts_of(message)) == 2


@pytest.mark.parametrize(
    ("line", "written"),
    [
        ("LARK-HV3 (SQL_01) has 1.2 TB in C:\\Volume1!", None),
        ("*x* _y_ [a](b)", "\\*x\\* \\_y\\_ \\[a\\](b)"),
        ("<at>Zoë</at> &amp; \\\\files", "<|at>Zoë<|/at> &|amp; \\|\\files"),
        ("- 1", "|- 1"),
    ],
)
def test_teams_gets_no_backslash_that_a_phone_would_show(line: str, written: str | None) -> None:
    assert for_teams(line).replace("\u2060", "|") == (written or line)
