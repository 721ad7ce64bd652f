"""Adds what a job leaves behind to its answer, so that the card has one voice.

Its warnings have one order: the job's own harm and known faults, then what it leaves behind, and then its checks.
A warning gives way to that of Afterward on the same margin, and no check mark stands under one.
"""

from __future__ import annotations

from collections.abc import Collection, Sequence

from msgspec.structs import replace

from hvgui.cluster.results.afterward import (
    AFTERWARD_CODES,
    AfterwardAnswer,
    MarginKey,
    StandingQuestion,
    row_of,
    warnings_among,
)
from hvgui.cluster.results.brief import Brief, Remark, add_lasting_warnings, extended, led_by
from hvgui.cluster.results.rating import NEUTRAL, Rating

_CHECKS_THAT_SAY_THE_SAME = {
    "unmet-demand": StandingQuestion.MEMORY,
    "nearly-full": StandingQuestion.SPACE,
    "little-room": StandingQuestion.SPACE,
    "overcommitted": StandingQuestion.SPACE,
    "fills-volume": StandingQuestion.SPACE,
    "volume-full": StandingQuestion.SPACE,
}
"""Programs still find these codes among the problems of a request."""
_OF_SHORT_GUESTS = ("demand-above-limit", "node-is-full", "node-is-too-small")
"""The codes with which a change of memory says that its own guest is short. That is the job's own harm."""
_WILL_NOT_START = "will-not-start"


def with_afterward(
    brief: Brief,
    answers: Sequence[AfterwardAnswer],
    *,
    is_sent: bool = False,
    is_done: bool = False,
    first_codes: Collection[str] = (),
) -> Brief:
    """Return an answer with the row Afterward and its warnings. A job that was sent keeps its headline.

    `first_codes`: those of the job's own harm and of known faults.
    """
    if not answers:
        return brief
    warnings = [_as_remark(answer, is_done=is_done) for answer in warnings_among(answers)]
    brief = _without_repetitions(brief, answers, warnings)
    if warnings and (is_sent or is_done):
        brief = add_lasting_warnings(brief, warnings)
    elif warnings:
        brief = _in_order_of_harm(brief, warnings, {*first_codes, *_OF_SHORT_GUESTS})
    if notes := [_as_remark(answer, is_done=is_done) for answer in answers if answer.is_note_on_start]:
        brief = replace(brief, remarks=(*brief.remarks, *notes))
    return with_row(brief, answers)


def with_row(brief: Brief, answers: Sequence[AfterwardAnswer]) -> Brief:
    """Return an answer with the row Afterward, which has no check mark that one of its warnings denies."""
    troubles = [remark for remark in (brief.lead, *brief.remarks) if remark.rating.is_trouble]
    shown = (answer for answer in answers if answer.rating is not Rating.GOOD or not _is_denied(answer, troubles))
    return replace(brief, afterward=row_of(shown))


def margin_of(remark: Remark) -> MarginKey | None:
    """Return the margin that a remark is about. Without its object, a code only tells the resource."""
    if remark.margin is not None:
        return remark.margin
    if remark.code in _OF_SHORT_GUESTS:
        return MarginKey(StandingQuestion.MEMORY)
    question = _CHECKS_THAT_SAY_THE_SAME.get(remark.code)
    return None if question is None else MarginKey(question)


def is_repetition(remark: Remark, answers: Sequence[AfterwardAnswer]) -> bool:
    """Return whether the answers of Afterward say what a remark of a check or of the assessment says."""
    margin = margin_of(remark)
    if margin is None or remark.code in (*_OF_SHORT_GUESTS, *AFTERWARD_CODES):
        return False
    alike = [answer for answer in answers if margin.covers(answer.margin)]
    if margin.question is StandingQuestion.FAILOVER and not remark.rating.is_trouble:
        # The row has a failure that isn't sustained, even if the job isn't to blame. A price says more than the row.
        return any(answer.after for answer in alike)
    return bool(alike) and all(answer.warns for answer in alike)


def _as_remark(answer: AfterwardAnswer, *, is_done: bool) -> Remark:
    rating = Rating.WARNING if answer.warns else NEUTRAL
    text = answer.sentence if is_done else answer.forecast
    return Remark(rating, text, answer.question.value, answer.margin)


def _is_denied(answer: AfterwardAnswer, troubles: Sequence[Remark]) -> bool:
    if any(trouble.code == _WILL_NOT_START for trouble in troubles):
        return True  # The margins only look good because they lack these VMs.
    margins = filter(None, map(margin_of, troubles))
    return any(margin.covers(answer.margin) for margin in margins)


def _without_repetitions(brief: Brief, answers: Sequence[AfterwardAnswer], warnings: Sequence[Remark]) -> Brief:
    brief = replace(brief, remarks=tuple(remark for remark in brief.remarks if not is_repetition(remark, answers)))
    if brief.rating is Rating.WARNING and is_repetition(brief.lead, answers):
        first = warnings[0]
        return replace(brief, sentence=first.text, code=first.code, margin=first.margin)
    return brief


def _in_order_of_harm(brief: Brief, warnings: Sequence[Remark], first_codes: Collection[str]) -> Brief:
    def rank_of_harm(remark: Remark) -> int:
        if remark.code in first_codes:
            return -1
        return warnings.index(remark) if remark in warnings else len(warnings)

    brief = extended(brief, warnings)
    troubles = [remark for remark in (brief.lead, *brief.remarks) if remark.rating is Rating.WARNING]
    if brief.rating is Rating.WARNING and (worst := min(troubles, key=rank_of_harm)) != brief.lead:
        brief = led_by(brief, worst)
    remarks = sorted(brief.remarks, key=lambda remark: (-remark.rating.rank, rank_of_harm(remark)))
    return replace(brief, remarks=tuple(remarks))
