"""Adds what a job leaves behind to its answer: the row Afterward, and warnings that replace those on the same."""

from __future__ import annotations

from collections.abc import Sequence

from msgspec.structs import replace

from hvgui.cluster.results.afterward import AfterwardAnswer, StandingQuestion, one_for_each_question, warnings_among
from hvgui.cluster.results.brief import Brief, Remark, add_lasting_warnings, as_sentence, extended, led_by
from hvgui.cluster.results.rating import Rating

_CHECKS_THAT_SAY_THE_SAME = {
    StandingQuestion.FAILOVER: (),
    StandingQuestion.MEMORY: ("unmet-demand",),
    StandingQuestion.SPACE: ("nearly-full", "little-room", "overcommitted", "fills-volume", "volume-full"),
}
"""Programs still find these codes among the problems of a request."""


def with_afterward(
    brief: Brief, answers: Sequence[AfterwardAnswer], *, is_sent: bool = False, is_done: bool = False
) -> Brief:
    """Return an answer with the row Afterward and its warnings. A job that was sent keeps its headline."""
    if not answers:
        return brief
    warnings = [
        Remark(Rating.WARNING, answer.sentence if is_done else answer.forecast, answer.question.value)
        for answer in warnings_among(answers)
    ]
    brief = _without_repetitions(brief, answers, warnings)
    if warnings and (is_sent or is_done):
        brief = add_lasting_warnings(brief, warnings)
    elif warnings:
        brief = extended(brief, warnings)
        # A warning without a code, such as that a node is low on memory, is the lesser news and has no cure.
        if brief.rating is Rating.WARNING and not brief.code:
            brief = led_by(brief, warnings[0])
    return replace(brief, afterward=one_for_each_question(answers))


def _without_repetitions(brief: Brief, answers: Sequence[AfterwardAnswer], warnings: Sequence[Remark]) -> Brief:
    codes = _replaced_codes(answers)
    warned_texts = {text for answer in answers if answer.warns for text in answer.replaced_texts}
    shown_texts = {text for answer in answers for text in answer.replaced_texts}

    def is_repetition(remark: Remark) -> bool:
        if remark.code in codes or remark.text in warned_texts:
            return True
        # A check keeps its warning, even if the job isn't to blame.
        return remark.text in shown_texts and not remark.rating.is_trouble

    brief = replace(brief, remarks=tuple(remark for remark in brief.remarks if not is_repetition(remark)))
    leading = Remark(brief.rating, as_sentence(brief.sentence), brief.code)
    if warnings and brief.rating is Rating.WARNING and is_repetition(leading):
        return replace(brief, sentence=warnings[0].text, code=warnings[0].code)
    return brief


def _replaced_codes(answers: Sequence[AfterwardAnswer]) -> set[str]:
    """A check's warning doesn't say which volume it's about, so it only gives way if all of them warn."""
    codes: set[str] = set()
    for question, checks in _CHECKS_THAT_SAY_THE_SAME.items():
        alike = [answer for answer in answers if answer.question is question]
        if alike and all(answer.warns for answer in alike):
            codes.update(checks)
    return codes
