"""The band and the details of a patch night, in progress or over."""

from hvgui.cluster.results.brief import Brief, Detail, Figure, Remark
from hvgui.cluster.results.maintenance_plan import format_minutes
from hvgui.cluster.results.rating import Rating, worst_rating
from hvgui.cluster.results.watched_night import WatchedNight
from hvgui.cluster.results.watched_night_text import (
    clock_time,
    downtime_sentence,
    ending_sentence,
    loose_ends,
    night_rating,
)
from hvgui.cluster.results.watched_night_times import MomentOf, outlook_of
from hvgui.exchange.reports.watched_night_report import record_remarks
from hvgui.gui.style.translate import tr
from hvgui.real_cluster.steps.night.night_guidance import Instruction

_CODE = "patch-night"


def night_answer(night: WatchedNight, now_ms: int, moment: MomentOf, instruction: Instruction | None) -> Brief:
    """Return what to do now. Without an instruction, it says how the night went."""
    remarks = tuple(Remark(Rating.WARNING, text, _CODE, text) for text in loose_ends(night))
    decisions = (f"{clock_time(moment, done.time_ms)}, {done.user}: {done.title}" for done in night.decisions)
    details = (
        Detail("What is left to you", night.plan.chores if night.end is None else ()),
        Detail("What the plan warned of", night.plan.findings),
        Detail("What didn't go as planned", tuple(record_remarks(night, moment))),
        Detail("Who confirmed what", tuple(decisions)),
    )
    figures = _figures(night, now_ms, moment)
    if instruction is None:
        reason = "" if night.end is None else night.end.reason
        instruction = Instruction(ending_sentence(night, moment).removesuffix("."), reason, night_rating(night))
    is_vm_down = any(gap.ended_ms is None and gap.vm not in night.plan.stopped_vms for gap in night.downtimes)
    ratings = [figure.rating for figure in figures if figure.rating is not None]
    rating = worst_rating(instruction.rating, *ratings, *([Rating.WARNING] if is_vm_down else []))
    outcome = f"{instruction.reason} {downtime_sentence(night)}".lstrip()
    return Brief(instruction.sentence, rating, remarks, details, outcome, figures=figures)


def _figures(night: WatchedNight, now_ms: int, moment: MomentOf) -> tuple[Figure, ...]:
    end_ms = outlook_of(night, now_ms).end_ms
    end = clock_time(moment, end_ms)
    planned = clock_time(moment, night.plan.end_ms)
    label = tr("end, as planned") if end == planned else tr("end (plan: {time})", time=planned)
    # As a clock shows them, so that the figures agree.
    spare_minutes = night.plan.window_end_ms // 60_000 - end_ms // 60_000
    span = format_minutes(60 * abs(spare_minutes)) if spare_minutes else "0 min"
    if end_ms > night.plan.window_end_ms:
        return Figure(end, label), Figure(span, tr("too late"), Rating.WARNING)
    return Figure(end, label), Figure(span, tr("to spare"))
