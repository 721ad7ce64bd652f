"""The report on capacity: one page for a budget request, with the answer, a chart of each resource and the options."""

from collections.abc import Iterable, Iterator, Sequence
from datetime import date, timedelta
from typing import NamedTuple

from hvgui.cluster.results.brief import RESTS_ON
from hvgui.cluster.results.capacity import CapacityReport, CapacityResource
from hvgui.cluster.values.calendar import MONTH_DAYS, format_date, format_month
from hvgui.exchange.reports.rendering import render
from hvgui.requests.capacity_options import OPTION_HEADINGS, CapacityOption

_WIDTH = 300
_HEIGHT = 110
_PAST_DAYS = 400


class _Sparkline(NamedTuple):
    """A chart as the coordinates of its SVG."""

    past: str
    """This and the next two are the `points` of SVG shapes."""
    trend: str
    range: str
    today_x: float
    limit_y: float | None
    limit: str
    """The caption of the limit. `first` and `last` are those of the first and last month."""
    first: str
    last: str


def _sparkline(resource: CapacityResource, months: int) -> _Sparkline:
    today = resource.today
    last = resource.today + timedelta(round(months * MONTH_DAYS))
    past = [(day, value) for day, value in resource.history if 0 <= (today - day).days <= _PAST_DAYS]
    first = past[0][0] if past else today
    line = resource.line(last)
    values = (*(value for _, value in past), *(point.high for point in line), resource.used, resource.limit)
    top_value = 1.18 * max(1.0, *values)

    def x(day: date) -> float:
        return round(_WIDTH * (day - first).days / (last - first).days, 1)

    def y(value: float) -> float:
        return round(_HEIGHT * (1 - value / top_value), 1)

    def points(pairs: Iterable[tuple[date, float]]) -> str:
        return " ".join(f"{x(day)},{y(value)}" for day, value in pairs)

    upper_edge = [(point.day, point.high) for point in line]
    lower_edge = [(point.day, point.low) for point in reversed(line)]
    return _Sparkline(
        points(past),
        points((point.day, point.value) for point in line),
        points(upper_edge + lower_edge),
        x(today),
        y(resource.limit) if resource.is_limit_known else None,
        f"{resource.limit_title}: {resource.format(resource.limit)}",
        format_month(first),
        format_month(last),
    )


def _card_sparkline(resource: CapacityResource | None, months: int) -> _Sparkline | None:
    if resource is None or not resource.is_use_known:
        return None
    return _sparkline(resource, months)


def _option_notes(option: CapacityOption, general_remarks: set[str]) -> str:
    """Return the sentences below an option, without those that the report already has at its top."""
    sentences = [option.refused]
    if option.nearest.range_text:
        sentences.append(f"Range: {option.nearest.range_text}.")
    sentences += [note for note in option.notes if note not in general_remarks]
    return " ".join(filter(None, sentences))


def capacity_html(report: CapacityReport, options: Sequence[CapacityOption], caveat: str = "") -> Iterator[str]:
    """Generate the HTML file in chunks."""
    months = report.question.months
    general_remarks = {remark.text for remark in report.answer.reasons}
    return render(
        "capacity.html",
        caveat=caveat,
        report=report,
        today=format_date(report.today),
        cards=[(card, _card_sparkline(card.resource, months)) for card in report.cards],
        width=_WIDTH,
        height=_HEIGHT,
        headings=OPTION_HEADINGS,
        options=[(option, _option_notes(option, general_remarks)) for option in options],
        basis=[line for detail in report.answer.details if detail.link == RESTS_ON for line in detail.lines],
    )
