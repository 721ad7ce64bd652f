"""The report of a plan whose night was watched: what was planned, what happened, and who confirmed what."""

from collections.abc import Iterator
from typing import NamedTuple

from hvgui.cluster.results.maintenance_plan import format_minutes
from hvgui.cluster.results.watched_night import Turn, WatchedNight
from hvgui.cluster.results.watched_night_text import (
    clock_time,
    downtime_sentence,
    ending_sentence,
    loose_ends,
    minutes_between,
    night_rating,
    updates_phrase,
)
from hvgui.cluster.results.watched_night_times import STEP_ORDER, MomentOf, measured_steps, planned_steps
from hvgui.cluster.values.calendar import format_date
from hvgui.exchange.reports.chart_marks import SVG_FONT_PIXELS, SVG_LINE_PIXELS, SVG_TAGS, SVG_WIDTH, text_width
from hvgui.exchange.reports.maintenance_chart import CHART_COLORS
from hvgui.exchange.reports.rendering import render
from hvgui.exchange.reports.watched_night_chart import watched_night_chart


class RecordTable(NamedTuple):
    """One table of a night's record."""

    title: str
    headings: tuple[str, ...]
    rows: list[tuple[str, ...]]
    empty: str = "None."


def watched_night_report(night: WatchedNight, now_ms: int, moment: MomentOf, *, is_practice: bool = False) -> str:
    """Return the HTML file."""
    plan = night.plan
    facts = (
        ("Began", f"{format_date(moment(plan.time_ms).date())}, {clock_time(moment, plan.time_ms)}"),
        ("Planned end", clock_time(moment, plan.end_ms)),
        ("Window ends", clock_time(moment, plan.window_end_ms)),
    )
    return "".join(
        render(
            "watched_night.html",
            plan=plan,
            is_practice=is_practice,
            verdict=f"{ending_sentence(night, moment)} {downtime_sentence(night)}",
            color=night_rating(night),
            facts=facts,
            remarks=list(record_remarks(night, moment)),
            tables=record_tables(night, now_ms, moment),
            chart=watched_night_chart(night, now_ms, moment, SVG_WIDTH, text_width, SVG_LINE_PIXELS),
            font_pixels=SVG_FONT_PIXELS,
            chart_colors=CHART_COLORS,
            tags=SVG_TAGS,
        )
    )


def record_remarks(night: WatchedNight, moment: MomentOf) -> Iterator[str]:
    """Yield what didn't go as planned, and when nobody was watching."""
    if night.end is not None and night.end.reason:
        yield night.end.reason
    yield from loose_ends(night)
    yield from (f"{clock_time(moment, alarm.time_ms)}: {alarm.text}" for alarm in night.alarms)
    for gap in night.unwatched:
        span = f"from {clock_time(moment, gap.began_ms)} to {clock_time(moment, gap.time_ms)}"
        yield f"There were no polls {span}. What happened then is only known by its result."


def record_tables(night: WatchedNight, now_ms: int, moment: MomentOf) -> list[RecordTable]:
    """Return the record of a night."""
    nodes = [_node_row(night, turn, moment) for turn in night.turns]
    steps = [row for turn in night.turns for row in _step_rows(night, turn, now_ms)]
    downtimes: list[tuple[str, ...]] = []
    for downtime in night.downtimes:
        length = "Hasn't ended" if downtime.ended_ms is None else minutes_between(downtime.began_ms, downtime.ended_ms)
        if downtime.ended_ms == downtime.began_ms:
            length = "Between two polls"
        kind = "Planned" if downtime.vm in night.plan.stopped_vms else "Not planned"
        start = clock_time(moment, downtime.began_ms)
        downtimes.append((downtime.name, downtime.node, start, length, "Failed" if downtime.has_failed else kind))
    stayed: list[tuple[str, ...]] = [
        (turn.node, ", ".join(turn.stayed_behind)) for turn in night.turns if turn.stayed_behind
    ]
    unseen = [turn.node for turn in night.done if turn.vms is None and night.plan.moves_back]
    stayed += [(node, "Not known: no poll showed which VMs it had") for node in unseen]
    decisions: list[tuple[str, ...]] = [
        (clock_time(moment, decision.time_ms), decision.user, decision.title, " ".join(decision.warnings))
        for decision in night.decisions
    ]
    return [
        RecordTable("Nodes", ("Node", "Planned", "Real", "Restarts", "Updates since the night began"), nodes),
        RecordTable("Steps", ("Node", "Step", "Planned", "Real"), steps),
        RecordTable("VMs that were down", ("VM", "Node", "From", "For", "Cause"), downtimes, "No poll has shown one."),
        RecordTable("VMs that stayed behind", ("Drained from", "VMs"), stayed),
        RecordTable("Who confirmed what", ("Time", "Account", "What", "Despite"), decisions),
    ]


def _node_row(night: WatchedNight, turn: Turn, moment: MomentOf) -> tuple[str, ...]:
    def span(start_ms: int, end_ms: int) -> str:
        return f"{clock_time(moment, start_ms)} to {clock_time(moment, end_ms)} ({minutes_between(start_ms, end_ms)})"

    steps = planned_steps(night.plan, turn.node)
    planned = span(steps[0].start_ms, steps[-1].end_ms) if steps else ""
    if turn.began_ms is None:
        idle = [f"Drained at {clock_time(moment, time_ms)}, and resumed unchanged" for time_ms in turn.idle_drains_ms]
        return turn.node, planned, "; ".join(idle) or "Not begun", "", ""
    real = f"From {clock_time(moment, turn.began_ms)}, not done"
    if turn.done_ms is not None:
        real = span(turn.began_ms, turn.done_ms)
    if turn.is_rough:
        real += ", partly unwatched"
    restarts = "None needed" if turn.waived_ms is not None and not turn.restarts else f"{turn.restarts:,}"
    updates = ", ".join(turn.new_updates or ()) or updates_phrase(turn).capitalize()
    return turn.node, planned, real, restarts, updates


def _step_rows(night: WatchedNight, turn: Turn, now_ms: int) -> Iterator[tuple[str, ...]]:
    measured = {step.step: step for step in measured_steps(night, turn, now_ms)}
    for step in STEP_ORDER:
        planned_seconds = night.plan.turn_of(turn.node).seconds_of(step)
        real = ""
        if step in measured:
            real = format_minutes(round(measured[step].seconds)) + (", not ended" if measured[step].is_open else "")
        if real and turn.is_rough:
            real = "Not timed"
        if planned_seconds or real:
            yield turn.node, step.title, format_minutes(round(planned_seconds)) if planned_seconds else "", real
