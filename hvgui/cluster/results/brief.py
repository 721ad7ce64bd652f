"""An answer in few words: one sentence, its remarks with the worst first, and details that are shown on request."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterable

import msgspec
from msgspec.structs import replace

from hvgui.cluster.results.assessment import Aspect, Assessment, Statement
from hvgui.cluster.results.rating import Rating

RESTS_ON = "Assumptions"
_SENTENCE_END = re.compile(r"(?<=[.!?]) (?=[A-Z0-9])")


class Remark(msgspec.Struct, frozen=True, gc=False):
    """One finding below the sentence of an answer."""

    rating: Rating
    text: str
    code: str = ""
    """The code of the problem that it tells, by which its remedy is found."""


class Detail(msgspec.Struct, frozen=True):
    """What a link below an answer shows."""

    link: str
    lines: tuple[str, ...]


class Brief(msgspec.Struct, frozen=True):
    """Make it with `brief_of`, so that the sentence says why the answer has its color."""

    sentence: str
    rating: Rating = Rating.UNKNOWN
    remarks: tuple[Remark, ...] = ()
    details: tuple[Detail, ...] = ()
    outcome: str = ""
    """The gray line below a sentence that tells a problem: what happens all the same, and how long it takes."""
    code: str = ""
    """The code of the problem that the sentence tells."""

    @property
    def text(self) -> str:
        """Return the sentence, the outcome and all remarks, a line each."""
        lines = [self.sentence]
        if self.outcome:
            lines.append(self.outcome)
        lines += [remark.text for remark in self.remarks]
        return "\n".join(lines)


def brief_of(sentence: str, rating: Rating, remarks: Iterable[Remark] = (), details: Iterable[Detail] = ()) -> Brief:
    """Return an answer that leads with its worst reason. `rating` is that of the sentence alone."""
    return extended(Brief(sentence, rating), remarks, details)


def extended(brief: Brief, remarks: Iterable[Remark] = (), details: Iterable[Detail] = ()) -> Brief:
    """Return the answer with more remarks and details. A remark that is worse than the sentence takes its place."""
    lead = Remark(brief.rating, brief.sentence, brief.code)
    others = _worst_first((*brief.remarks, *remarks))
    outcome = brief.outcome
    # A plain note never changes the color.
    reasons = [remark for remark in others if remark.rating is not Rating.IN_PROGRESS]
    if reasons and reasons[0].rating.rank > lead.rating.rank:
        if outcome or lead.rating.is_trouble:
            others = _worst_first((lead, *others))
        else:
            outcome = lead.text
        lead = reasons[0]
    return replace(
        brief,
        sentence=lead.text,
        rating=lead.rating,
        code=lead.code,
        outcome=outcome,
        remarks=tuple(remark for remark in others if remark.text != lead.text),
        details=tuple(detail for detail in (*brief.details, *details) if detail.lines),
    )


def _worst_first(remarks: Iterable[Remark]) -> list[Remark]:
    """Return each text once. Remarks that are equally serious keep their order."""
    by_text: dict[str, Remark] = {}
    for remark in sorted(remarks, key=lambda remark: -remark.rating.rank):
        by_text.setdefault(remark.text, remark)
    return list(by_text.values())


def varied(statements: Iterable[Statement]) -> list[Statement]:
    """Return the worst statement on each aspect before the second worst of any, so that ten overloaded nodes don't
    push a broken rule out of sight."""
    seen: Counter[Aspect] = Counter()
    aspects, places = list(Aspect), []
    for statement in sorted(statements, key=lambda found: found.badness, reverse=True):
        places.append(((seen[statement.aspect], aspects.index(statement.aspect)), statement))
        seen[statement.aspect] += 1
    return [statement for _, statement in sorted(places, key=lambda place: place[0])]


def forecast_remarks(worse: Assessment) -> list[Remark]:
    """Return the problems that a change causes, in the future tense."""
    return [Remark(trouble.rating, trouble.forecast or trouble.sentence) for trouble in varied(worse.troubles)]


def rests_on(assessment: Assessment) -> Detail:
    """Return what was assumed and what wasn't checked."""
    assumed = (f"Assumed: {clause}." for clause in assessment.assumed)
    not_checked = (f"Not checked: {'; '.join(assessment.not_checked)}.",) if assessment.not_checked else ()
    return Detail(RESTS_ON, (*assumed, *not_checked))


def sentences_of(text: str) -> tuple[str, ...]:
    """Return a paragraph as its sentences."""
    return tuple(filter(None, _SENTENCE_END.split(text.strip())))
