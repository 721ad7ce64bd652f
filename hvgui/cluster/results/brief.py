"""An answer in few words: one sentence, its remarks with the worst first, and details that are shown on request.

A job says what it does. Its checks, its harm and the margins that it costs add remarks, and the worst of them leads:

>>> moves = brief_of("WEB01 moves in 17 s", Rating.GOOD)
>>> crowded = Remark(Rating.WARNING, "HV02 would be 96 % full.", "memory", "HV02")
>>> answer = extended(moves, [crowded])
>>> answer.rating.name, answer.sentence, answer.outcome
('WARNING', 'HV02 would be 96 % full.', 'WEB01 moves in 17 s.')

Each thing is said once. A remark is known by its code and its subject, whatever its words:

>>> extended(answer, [Remark(Rating.WARNING, "HV02 lacks memory.", "memory", "HV02")]) == answer
True
"""

import re
from collections import Counter
from collections.abc import Callable, Iterable
from typing import Self

import msgspec
from msgspec.structs import replace

from hvgui.cluster.results.afterward import AfterwardAnswer, MarginKey
from hvgui.cluster.results.assessment import ASPECT_CODES, Aspect, Assessment, Statement
from hvgui.cluster.results.rating import NEUTRAL, Rating

RESTS_ON = "Assumptions"
WHY = "Why?"
PROMISE = "promise"
"""The code of a good headline that a known fault or an unknown takes back, such as `Clients won't notice`."""
OWN_WORDS = "the job"
"""The subject of the sentence in which a forecast tells what its job does, and how long that takes."""
NO_SUBJECT = ""
"""The subject of a line that is only known by its words, such as a step's message. No warning of the judge has it."""
PENDING = "pending"
"""The code of a sentence that only stands in for an answer which is still being calculated."""
_SENTENCE_END = re.compile(r"(?<=[.!?]) (?=[A-Z0-9]|[\w-]+: )")
"""A sentence also begins with the place of a collector's message, such as `quorum:`."""

_MAX_TROUBLES_IN_NOTICE = 3
_LAST_PERIOD = re.compile(r"(?<!\.)\.$")


class Remark(msgspec.Struct, frozen=True, gc=False):
    """One line below the sentence of an answer."""

    rating: Rating
    text: str
    code: str
    """The kind of thing that the remark reports. Every warning has one, by which its remedy is looked up."""
    subject: str
    """The name of the object that it's about, or else `THE_CLUSTER`, `OWN_WORDS` or `NO_SUBJECT`."""
    margin: MarginKey | None = None
    """The resource and the object that it warns of, if the row Afterward can speak of the same."""

    @classmethod
    def note(cls, text: str, code: str = "") -> Self:
        """Return plain information, which colors nothing."""
        return cls(NEUTRAL, text, code, NO_SUBJECT)

    @classmethod
    def good_news(cls, text: str, code: str = "") -> Self:
        """Return a line with a check mark."""
        return cls(Rating.GOOD, text, code, NO_SUBJECT)

    @property
    def key(self) -> tuple[str, str]:
        """Return the remark's code and subject."""
        return self.code, self.subject

    @property
    def identities(self) -> set[object]:
        """Return by what the remark is known again. Beside its code and its object, no line is ever printed twice."""
        line = as_sentence(self.text)
        return {self.key, line} if self.code and self.subject else {line}

    def repeats(self, other: Remark) -> bool:
        """Return whether both remarks say the same thing."""
        return not self.identities.isdisjoint(other.identities)


class RedundancyNote(Remark, frozen=True, gc=False):
    """A note on what could no longer fail afterward. It colors no answer in a lab."""


class UnsimulatedFault(Remark, frozen=True, gc=False):
    """The warning on a fault of the real cluster that the lab doesn't simulate."""


class GraveWarning(Remark, frozen=True, gc=False):
    """A warning that makes its job red although no VM stops in the trial, because of what the job is for."""


class Detail(msgspec.Struct, frozen=True):
    """One section of what the link Details shows below an answer."""

    link: str
    """The heading of the section."""
    lines: tuple[str, ...]


class CautionDetail(Detail, frozen=True):
    """A detail whose heading warns, or counts what wasn't checked. That stays in view, as a link of its own."""


class GroupedDetail(Detail, frozen=True):
    """A detail whose lines are in groups."""

    headings: frozenset[str] = frozenset()
    """The lines that begin a group."""


class ScreenDetail(Detail, frozen=True):
    """A detail that is worth a look on screen, and would only lengthen a copied result."""


class Figure(msgspec.Struct, frozen=True, gc=False):
    """A large number beside the sentence of an answer, such as `17 s` above `in all`."""

    value: str
    label: str
    rating: Rating | None = None
    """The color of a value that is the reason for the answer's color. Other values have the color of text."""


class Countdown(Figure, frozen=True, gc=False):
    """The figure of the time that a running job has left."""


class Brief(msgspec.Struct, frozen=True):
    """An answer in one sentence, with remarks and details. Make it with `brief_of`, which puts the worst first."""

    sentence: str
    """The headline. One of a few words has no period."""
    rating: Rating = Rating.UNKNOWN
    remarks: tuple[Remark, ...] = ()
    details: tuple[Detail, ...] = ()
    outcome: str = ""
    """The quiet line: the reason or the cure, or what happens although the sentence reports a problem."""
    code: str = ""
    """The code of the problem that the sentence reports."""
    figures: tuple[Figure, ...] = ()
    """Up to three, with the most important one first: a narrow dialog drops the last."""
    afterward: tuple[AfterwardAnswer, ...] = ()
    """The row Afterward: up to three answers, on failover, the peak and the space."""
    margin: MarginKey | None = None
    subject: str = ""
    """With `code` and `margin`, what the sentence is about, as in a `Remark`."""

    @property
    def lead(self) -> Remark:
        """Return the sentence as a remark."""
        return Remark(self.rating, as_sentence(self.sentence), self.code, self.subject, self.margin)

    def with_lead(self, lead: Remark) -> Brief:
        """Return the answer with a remark in the place of its sentence, which is dropped."""
        brief = replace(self, sentence=lead.text, rating=lead.rating)
        return replace(brief, code=lead.code, subject=lead.subject, margin=lead.margin)

    def says(self, remark: Remark) -> bool:
        """Return whether the sentence, the quiet line or a remark says the same as this one."""
        return any(map(remark.repeats, (self.lead, Remark.note(self.outcome), *self.remarks)))

    def without(self, is_unwanted: Callable[[Remark], bool]) -> Brief:
        """Return the answer without some of its remarks."""
        return replace(self, remarks=tuple(remark for remark in self.remarks if not is_unwanted(remark)))

    @property
    def summary(self) -> str:
        """Return the sentence with the outcome, for places that have no gray line."""
        return f"{as_sentence(self.sentence)} {self.outcome}".rstrip()

    @property
    def headline_and_quiet_line(self) -> tuple[str, str]:
        """Return the first sentence, and the rest: a problem comes with its reason or its cure."""
        if self.rating.is_trouble and not self.code:
            # Only a problem is known to begin with what is wrong. Another answer may end with it.
            return self.sentence, self.outcome
        headline, *rest = sentences_of(self.sentence) or ("",)
        return headline, " ".join(filter(None, (*rest, self.outcome)))

    @property
    def figures_text(self) -> str:
        """Return the figures in a line: `17 s in all, 0.3 s blackout`."""
        return ", ".join(f"{figure.value} {figure.label}" for figure in self.figures)

    @property
    def afterward_text(self) -> str:
        """Return the row Afterward as a sentence, or an empty string."""
        if not self.afterward:
            return ""
        return f"Afterward: {'; '.join(answer.short_text for answer in self.afterward)}."

    @property
    def notice(self) -> str:
        """Return the summary, the figures and the worst further trouble, for a place without a list of remarks."""
        troubles = [as_sentence(remark.text) for remark in self.remarks if remark.rating.is_trouble]
        sentences = (self.summary, as_sentence(self.figures_text), *troubles[:_MAX_TROUBLES_IN_NOTICE])
        return " ".join(filter(None, sentences))

    @property
    def spoken(self) -> str:
        """Return the headline, the quiet line and the figures as one sentence, for screen readers."""
        clauses = (*sentences_of(self.sentence), *sentences_of(self.outcome), self.figures_text)
        return as_sentence("; ".join(_LAST_PERIOD.sub("", clause) for clause in clauses if clause))

    @property
    def leading_risk(self) -> Remark | None:
        """Return the sentence if it reports trouble or an unknown fact. Without a code, a gray one is only waiting."""
        if self.rating.is_trouble or (self.rating is Rating.UNKNOWN and self.code not in ("", PENDING)):
            return self.lead
        return None

    @property
    def reasons(self) -> tuple[Remark, ...]:
        """Return all remarks, including the one that was promoted to the leading sentence."""
        if self.outcome:
            return (self.lead, *self.remarks)
        return self.remarks

    @property
    def text(self) -> str:
        """Return the sentence, the outcome and all remarks, a line each."""
        lines = [self.sentence]
        if self.outcome:
            lines.append(self.outcome)
        lines += [remark.text for remark in self.remarks]
        return "\n".join(lines)


def brief_of(
    sentence: str,
    rating: Rating,
    remarks: Iterable[Remark] = (),
    details: Iterable[Detail] = (),
    figures: Iterable[Figure] = (),
) -> Brief:
    """Return an answer that leads with its worst reason. `rating` is that of the sentence alone."""
    return extended(Brief(sentence, rating, figures=tuple(figures)), remarks, details)


def extended(brief: Brief, remarks: Iterable[Remark] = (), details: Iterable[Detail] = ()) -> Brief:
    """Return the answer with more remarks and details. A remark that is worse than the sentence takes its place."""
    all_remarks = _worst_first((*brief.remarks, *remarks))
    all_details = tuple(detail for detail in (*brief.details, *details) if detail.lines)
    brief = replace(brief, remarks=all_remarks, details=all_details)
    if reason := find_worse_reason(brief.rating, all_remarks):
        return led_by(brief, reason)
    return brief.without(brief.lead.repeats)


def find_worse_reason(rating: Rating, remarks: Iterable[Remark]) -> Remark | None:
    """Return the remark that takes the place of a sentence with this rating, if any does."""
    # A plain note never changes the color.
    reasons = [remark for remark in _worst_first(remarks) if remark.rating is not Rating.IN_PROGRESS]
    if reasons and reasons[0].rating.rank > rating.rank:
        return reasons[0]
    return None


def is_made_conditional(rating: Rating, reason: Remark) -> bool:
    """Return whether a sentence with this rating only holds if the fault of the leading reason doesn't interfere."""
    return rating is Rating.GOOD and isinstance(reason, UnsimulatedFault)


def add_lasting_warnings(result: Brief, warnings: Iterable[Remark]) -> Brief:
    """Return the result of a finished job with the warnings that outlast it.

    What was achieved stays the headline. The worst warning gives the color, and begins the second line.
    """
    remarks = _worst_first((*result.remarks, *warnings))
    if not remarks or not remarks[0].rating.is_trouble or remarks[0].rating.rank <= result.rating.rank:
        return extended(replace(result, remarks=remarks))
    worst, *others = remarks
    is_told = worst.repeats(result.lead)  # It only lacked its color.
    outcome = result.outcome if is_told else f"{worst.text} {result.outcome}".strip()
    result = replace(result, rating=worst.rating, code=worst.code, subject=worst.subject)
    return replace(result, outcome=outcome, remarks=tuple(others))


def judged(brief: Brief, verdict: Remark) -> Brief:
    """Return the answer with the rating of a verdict that is shown elsewhere too, so that both have the same color.

    If the sentence is rated better than the verdict, a remark with the verdict's rating leads, or else the verdict.
    """
    brief = replace(brief, remarks=_worst_first(brief.remarks))
    if verdict.rating.rank <= brief.rating.rank:
        return replace(brief, rating=verdict.rating)
    reasons = (remark for remark in brief.remarks if remark.rating is verdict.rating)
    return led_by(brief, next(reasons, verdict))


def led_by(brief: Brief, reason: Remark) -> Brief:
    """Return the answer with a remark as its sentence. The former one becomes the outcome or a remark.

    A `PROMISE` is dropped instead, unless the remark only assesses the cluster.
    """
    remarks = list(brief.without(reason.repeats).remarks)
    outcome = "" if reason.repeats(Remark.note(brief.outcome)) else brief.outcome
    is_promise = brief.code == PROMISE and brief.rating is Rating.GOOD
    if reason.repeats(brief.lead) or (is_promise and reason.code not in ("", *ASPECT_CODES)):
        pass
    elif outcome or brief.rating.is_trouble:
        remarks.insert(0, brief.lead)
    elif is_made_conditional(brief.rating, reason):
        outcome = f"Only if no fault interferes: {as_sentence(brief.sentence)}"
    else:
        outcome = as_sentence(brief.sentence)
    return replace(brief.with_lead(reason), remarks=_worst_first(remarks), outcome=outcome)


def _worst_first(remarks: Iterable[Remark]) -> tuple[Remark, ...]:
    """Return each thing once. Remarks that are equally serious keep their order."""
    return said_once(sorted(remarks, key=lambda remark: -remark.rating.rank))


def said_once(remarks: Iterable[Remark]) -> tuple[Remark, ...]:
    """Return the remarks without those that repeat an earlier one."""
    said: set[object] = set()
    distinct = []
    for remark in remarks:
        if said.isdisjoint(remark.identities):
            distinct.append(remark)
            said |= remark.identities
    return tuple(distinct)


def joined(remarks: Iterable[Remark]) -> list[Remark]:
    """Return the remarks of one source with a line for each code and subject, so that none hides another.

    Two disks of a VM can have the same fault, and their line then has the sentences of both.
    """
    lines: dict[object, Remark] = {}
    for remark in remarks:
        identity = remark.key if remark.code and remark.subject else remark
        lines[identity] = _in_one_line(lines[identity], remark) if identity in lines else remark
    return list(lines.values())


def _in_one_line(earlier: Remark, later: Remark) -> Remark:
    graver = max(later, earlier, key=lambda remark: remark.rating.rank)
    if later.margin is not None and later.margin == earlier.margin:
        return graver  # Both measure the same margin, and the later figure includes the earlier request.
    sentences = dict.fromkeys((*sentences_of(as_sentence(earlier.text)), *sentences_of(as_sentence(later.text))))
    return replace(graver, text=" ".join(sentences))


def varied(statements: Iterable[Statement]) -> list[Statement]:
    """Return the statements with the worst of each aspect before the second worst of any.

    That way, ten overloaded nodes don't push a broken rule out of sight.
    """
    seen: Counter[Aspect] = Counter()
    aspects = list(Aspect)
    places = []
    for statement in sorted(statements, key=lambda candidate: candidate.badness, reverse=True):
        places.append(((seen[statement.aspect], aspects.index(statement.aspect)), statement))
        seen[statement.aspect] += 1
    return [statement for _, statement in sorted(places, key=lambda place: place[0])]


def forecast_remarks(worse: Assessment) -> list[Remark]:
    """Return the problems that a change causes, in the future tense."""
    troubles = varied(worse.troubles)
    return joined(remark_on(trouble, trouble.forecast or trouble.sentence) for trouble in troubles)


def remark_on(statement: Statement, text: str) -> Remark:
    """Return a statement of the assessment as a remark with these words."""
    return Remark(statement.rating, text, *statement.key, statement.margin)


def rests_on(assessment: Assessment) -> Detail:
    """Return what was assumed and what wasn't checked."""
    assumed = (f"Assumed: {clause}." for clause in assessment.assumed)
    not_checked = (f"Not checked: {'; '.join(assessment.not_checked)}.",) if assessment.not_checked else ()
    return Detail(RESTS_ON, (*assumed, *not_checked))


def as_sentence(headline: str) -> str:
    """Return a headline with the period that it needs among other sentences."""
    if not headline or headline.endswith((".", "?", "!")):
        return headline
    return f"{headline}."


def sentences_of(text: str) -> tuple[str, ...]:
    """Return a paragraph as its sentences."""
    return tuple(filter(None, _SENTENCE_END.split(text.strip())))
