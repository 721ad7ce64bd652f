"""The daily report: one page whose first line is the answer. `lab/daily` fills it, and here it becomes text or HTML."""

from collections.abc import Iterator, Sequence
from functools import partial
from typing import NamedTuple

import msgspec

from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.names import count_of
from hvgui.exchange.reports.rendering import render

_MAX_LINES_OF_A_SECTION = 12


class ReportLine(msgspec.Struct, frozen=True):
    """One statement of the report."""

    text: str
    rating: Rating
    label: str = ""
    """A word before the text, so that no color is needed to read it: `Critical`, `Gone`."""
    detail: str = ""
    is_new: bool = False
    key: str = ""
    """A finding's key, or a volume's name."""
    days_left: float | None = None

    @property
    def sentence(self) -> str:
        """Return the whole line as plain text."""
        text = f"{self.label}: {self.text}" if self.label else self.text
        return f"{text} {self.detail}".rstrip()


class Section(NamedTuple):
    """A heading with its lines."""

    title: str
    lines: Sequence[ReportLine]


class MarkedLine(NamedTuple):
    """A line of the report's text."""

    text: str
    is_news: bool
    """Whether the line counts as told afterward, so that no later report repeats it."""


class DailyReport(msgspec.Struct, frozen=True, kw_only=True):
    """How a cluster is, and what has changed for one reader. A cluster that wasn't read only has `why_unread`."""

    cluster: str
    answer: str
    rating: Rating
    has_news: bool
    remarks: tuple[str, ...]
    """The sentences below the answer: when the cluster was read, or why it wasn't."""
    read: str | None = None
    """When the cluster was last read, in ISO 8601."""
    since: str | None = None
    """The beginning of the time that `incidents` covers."""
    why_unread: str = ""
    new: tuple[ReportLine, ...] = ()
    gone: tuple[ReportLine, ...] = ()
    incidents: tuple[ReportLine, ...] = ()
    patch_night: ReportLine | None = None
    changes: tuple[ReportLine, ...] = ()
    backups: tuple[ReportLine, ...] = ()
    node_failure: ReportLine | None = None
    volumes: tuple[ReportLine, ...] = ()
    """The one that runs out first comes first."""
    remaining: tuple[ReportLine, ...] = ()
    may_be_critical: bool = False
    is_first: bool = False
    """Whether the reader had no earlier report, so that what is open is news too."""

    def sections(self, *, keeps_all_news: bool = False) -> list[Section]:
        """Return the parts of the page that have something to say, with long lists cut short."""
        cut = partial(_first, keeps_all_news=keeps_all_news)
        node_failure = [self.node_failure] if self.node_failure else []
        is_quiet = len(self.incidents) == 1 and self.incidents[0].rating is Rating.GOOD
        all_right = [
            *(self.incidents if is_quiet else ()),
            *_good((*self.backups, *node_failure)),
            *self._healthy_volumes(),
        ]
        sections = (
            Section("New", cut(self.new, "See hvgui health.")),
            Section("Who was down", [] if is_quiet else cut(self.incidents, "See hvgui incidents.")),
            Section("Patch night", [self.patch_night] if self.patch_night else []),
            Section("Still open" if self.new or self.gone else "Open", cut(self.remaining, "See hvgui health.")),
            Section("Gone", cut(self.gone, "")),
            Section("Changed", self.changes),
            Section("Backups", _not_good(self.backups)),
            Section("If a node fails", _not_good(node_failure)),
            Section("Volumes", cut(_not_good(self.volumes), "")),
            Section("All right", all_right),
        )
        return [section for section in sections if section.lines]

    def _healthy_volumes(self) -> list[ReportLine]:
        """Return one line for all volumes without trouble, which names the one that runs out first."""
        healthy = _good(self.volumes)
        if len(healthy) <= 1:
            return healthy
        first = healthy[0]
        noun = "volume" if self.node_failure else "drive"
        if len(healthy) < len(self.volumes):
            noun = f"other {noun}"
        text = f"{count_of(len(healthy), noun)} have room."
        return [ReportLine(text, Rating.GOOD, detail=f"The tightest is {first.sentence}")]


def _good(lines: Sequence[ReportLine]) -> list[ReportLine]:
    return [line for line in lines if line.rating is Rating.GOOD]


def _not_good(lines: Sequence[ReportLine]) -> list[ReportLine]:
    return [line for line in lines if line.rating is not Rating.GOOD]


def _first(lines: Sequence[ReportLine], advice: str, *, keeps_all_news: bool) -> Sequence[ReportLine]:
    kept = [line for row, line in enumerate(lines) if row < _MAX_LINES_OF_A_SECTION or (keeps_all_news and line.is_new)]
    if len(lines) <= len(kept) + 1:
        return lines
    return [*kept, ReportLine(f"There are {len(lines) - len(kept):,} more.", Rating.UNKNOWN, detail=advice)]


def marked_lines(report: DailyReport, *, keeps_all_news: bool = False) -> Iterator[MarkedLine]:
    """Generate the text that follows the answer."""

    def is_news(line: ReportLine) -> bool:
        return line.is_new or (report.is_first and line in report.remaining)

    yield from (MarkedLine(remark, is_news=True) for remark in report.remarks)
    for section in report.sections(keeps_all_news=keeps_all_news):
        has_news = any(map(is_news, section.lines))
        yield from (MarkedLine(text, has_news) for text in ("", f"{section.title}:"))
        yield from (MarkedLine(f"  {line.sentence}", is_news(line)) for line in section.lines)


def body_lines(report: DailyReport) -> Iterator[str]:
    """Generate the text that follows the answer, for a screen."""
    return (line.text for line in marked_lines(report))


def daily_html(report: DailyReport) -> str:
    """Return the report as one HTML file."""
    return "".join(render("daily.html", report=report))


def for_programs(report: DailyReport) -> dict[str, object]:
    """Return the keys that `hvgui report --help` lists."""
    lists = ("new", "gone", "incidents", "changes", "backups", "volumes", "remaining")
    return {
        "cluster": report.cluster,
        "answer": report.answer,
        "rating": report.rating.name.lower(),
        "has_news": report.has_news,
        "read": report.read,
        "since": report.since,
        "why_unread": report.why_unread or None,
        "patch_night": report.patch_night and _line_for_programs(report.patch_night),
        "node_failure": report.node_failure and _line_for_programs(report.node_failure),
        **{name: [_line_for_programs(line) for line in getattr(report, name)] for name in lists},
    }


def _line_for_programs(line: ReportLine) -> dict[str, object]:
    return {
        "text": line.text,
        "detail": line.detail,
        "rating": line.rating.name.lower(),
        "is_new": line.is_new,
        "key": line.key or None,
        "days_left": line.days_left,
    }
