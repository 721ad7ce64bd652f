"""The daily report: one page whose first line is the answer. `lab/daily` fills it, and here it becomes text or HTML."""

from collections.abc import Iterator, Sequence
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
    node_failure: ReportLine | None = None
    volumes: tuple[ReportLine, ...] = ()
    """The one that runs out first comes first."""
    remaining: tuple[ReportLine, ...] = ()
    may_be_critical: bool = False

    def sections(self) -> list[Section]:
        """Return the parts of the page that have something to say, with long lists cut short."""
        node_failure = [self.node_failure] if self.node_failure else []
        is_quiet = len(self.incidents) == 1 and self.incidents[0].rating is Rating.GOOD
        all_right = [*(self.incidents if is_quiet else ()), *_good(node_failure), *self._healthy_volumes()]
        sections = (
            Section("New", _first(self.new, "See hvgui health.")),
            Section("Who was down", [] if is_quiet else _first(self.incidents, "See hvgui incidents.")),
            Section("Patch night", [self.patch_night] if self.patch_night else []),
            Section("Still open" if self.new or self.gone else "Open", _first(self.remaining, "See hvgui health.")),
            Section("Gone", _first(self.gone, "")),
            Section("Changed", self.changes),
            Section("If a node fails", _not_good(node_failure)),
            Section("Volumes", _first(_not_good(self.volumes), "")),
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


def _first(lines: Sequence[ReportLine], advice: str) -> Sequence[ReportLine]:
    count = _MAX_LINES_OF_A_SECTION
    if len(lines) <= count + 1:
        return lines
    return [*lines[:count], ReportLine(f"There are {len(lines) - count:,} more.", Rating.UNKNOWN, detail=advice)]


def body_lines(report: DailyReport) -> Iterator[str]:
    """Generate the text that follows the answer."""
    yield from report.remarks
    for section in report.sections():
        yield from ("", f"{section.title}:")
        yield from (f"  {line.sentence}" for line in section.lines)


def daily_html(report: DailyReport) -> str:
    """Return the report as one HTML file."""
    return "".join(render("daily.html", report=report))


def for_programs(report: DailyReport) -> dict[str, object]:
    """Return the keys that `hvgui report --help` lists."""
    lists = ("new", "gone", "incidents", "changes", "volumes", "remaining")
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
