"""The card of a draft with several rows. It only rearranges the judge's answer, in one order.

First comes what happens and who is left out, then who notices, and the row Afterward has the worst margin. Harm during
the job leads instead, as does a risk to it. A reason for the color that neither the headline nor Afterward has takes
the second line.
"""

from collections.abc import Iterable, Iterator, Sequence
from itertools import chain
from typing import NamedTuple

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.afterward import AFTERWARD_CODES, AfterwardAnswer, FindingAnswer, StandingQuestion
from hvgui.cluster.results.assessment import Aspect
from hvgui.cluster.results.brief import OWN_WORDS, Brief, Remark, as_sentence, sentences_of
from hvgui.cluster.results.harm import INTERRUPTS, WILL_FAIL
from hvgui.cluster.results.harm_answer import CLIENTS_NOTICE, EVICTED, HARM, LOSS_CODES
from hvgui.cluster.results.rating import NEUTRAL, Rating
from hvgui.cluster.results.slow_disks import SLOW_DISKS
from hvgui.gui.jobs.answers.sentences import with_explanations
from hvgui.gui.style.translate import tr
from hvgui.lab.drafts.draft import Draft
from hvgui.lab.forecasts.answers.left_out import left_out_names, left_out_warnings
from hvgui.lab.forecasts.judge import reasons_of
from hvgui.requests.checks.memory.memory_shortage import DEMAND_ABOVE_LIMIT
from hvgui.requests.core.problems import FILLS_VOLUME, LITTLE_ROOM

ROWS = "rows"
"""The code of a headline that tells what the rows do."""
_HARM_CODES = (HARM, CLIENTS_NOTICE, EVICTED, INTERRUPTS, WILL_FAIL, SLOW_DISKS, DEMAND_ABOVE_LIMIT, *LOSS_CODES)
_OF_FULL_BARS = (LITTLE_ROOM, FILLS_VOLUME, "volume-full", "full-nodes", Aspect.MEMORY.code)


class RowsSummary(NamedTuple):
    """What the rows of a draft do."""

    action: str
    """A headline such as `4 VMs move`."""
    promise: str = ""
    """That nobody notices. It only holds if nothing speaks against the job but what it leaves behind."""


def rows_card(brief: Brief, words: Brief, summary: RowsSummary, cluster: Cluster, draft: Draft) -> Brief:
    """Return a judged answer for the card. `words` are the dialog's own, which the `summary` replaces."""
    left_out = left_out_warnings(cluster, draft.partial_refusals)
    action = _with_left_out(summary.action, left_out_names(cluster, draft.partial_refusals))
    in_rows = {warning.key for warning in left_out}
    reasons = [reason for reason in reasons_of(brief) if reason.key not in in_rows]
    replaced = {as_sentence(summary.action), as_sentence(words.sentence) if words.rating is Rating.GOOD else ""}
    notes = [note for note in brief.remarks if note.rating in (NEUTRAL, Rating.GOOD) and note.text not in replaced]
    lines = [line for line in sentences_of(brief.outcome) if line not in replaced]

    lead = _find_lead(reasons, brief.rating)
    if lead is None:
        card = replace(brief, sentence=action, code=ROWS, subject=OWN_WORDS, margin=None)
        second_line = _second_line(brief, summary, reasons, has_left_out=bool(left_out))
    else:
        reasons.remove(lead)
        headline, *explanation = sentences_of(lead.text)
        card = brief.with_lead(replace(lead, text=headline.removesuffix(".")))
        lines = [*explanation, *lines]
        second_line = _line_below_harm(action, reasons, lines, has_left_out=bool(left_out))
        if lead.code not in _HARM_CODES and reasons and reasons[0].code == lead.code:
            second_line = as_sentence(action)  # The same risk of the next row says less than what happens.
    if not second_line:
        second_line = " ".join(lines)
    elif rest := " ".join(line for line in lines if line != second_line):
        notes.append(Remark.note(rest))

    remarks = (*reasons, *notes)
    in_words = _without_sentence((remark for remark in remarks if not _is_in_picture(remark)), second_line)
    card = replace(card, outcome=second_line, remarks=tuple(in_words))
    return with_explanations(card, (remark.text for remark in remarks if _is_in_picture(remark)))


def running_rows_card(brief: Brief, answers: Sequence[AfterwardAnswer]) -> Brief:
    """Return the card of a running job without the findings among its `answers` that the row Afterward warns of."""
    in_row = {item.sentence for item in brief.afterward if item.warns and item.sentence}
    repeated = [answer for answer in answers if isinstance(answer, FindingAnswer) and answer.sentence in in_row]
    for finding in repeated:
        remarks = tuple(remark for remark in brief.remarks if remark.text != finding.forecast)
        brief = replace(brief, outcome=brief.outcome.removeprefix(finding.forecast).strip(), remarks=remarks)
    return brief


def _find_lead(reasons: Sequence[Remark], rating: Rating) -> Remark | None:
    """Return the reason that takes the headline: harm, or else a risk. A warning on a margin never does."""
    gravest = [reason for reason in reasons if reason.rating is rating]
    harms = (reason for reason in gravest if reason.code in _HARM_CODES)
    risks = (reason for reason in gravest if reason.margin is None or rating is not Rating.WARNING)
    return next(chain(harms, risks), None)


def _is_in_picture(remark: Remark) -> bool:
    """Return whether a remark only tells how full a bar is. Details keeps its words."""
    margin = remark.margin
    if margin is None or remark.code in (*AFTERWARD_CODES, *_HARM_CODES):
        return False
    if remark.code == "overcommitted":
        return not remark.rating.is_trouble
    has_bar = margin.place is not None or (margin.question is StandingQuestion.MEMORY and margin.node is not None)
    return has_bar and remark.rating is Rating.WARNING and remark.code in _OF_FULL_BARS


def _line_below_harm(action: str, reasons: Sequence[Remark], lines: Sequence[str], *, has_left_out: bool) -> str:
    if has_left_out or not (reasons or lines):
        return as_sentence(action)
    return sentences_of(reasons[0].text)[0] if reasons and reasons[0].rating.is_trouble else ""


def _with_left_out(action: str, names: Sequence[str]) -> str:
    if not names:
        return action
    if len(names) == 1:
        return tr("{action}, and {vm} is left out", action=action, vm=names[0])
    return tr("{action}, and {count} are left out", action=action, count=f"{len(names):,}")


def _second_line(brief: Brief, summary: RowsSummary, reasons: Sequence[Remark], *, has_left_out: bool) -> str:
    in_afterward = {(answer.code, answer.subject) for answer in brief.afterward if answer.warns}
    is_color_explained = not reasons or has_left_out or reasons[0].key in in_afterward
    is_promise_kept = all(reason.margin is not None for reason in reasons)
    if summary.promise and is_color_explained and is_promise_kept:
        return summary.promise
    return sentences_of(reasons[0].text)[0] if reasons else ""


def _without_sentence(reasons: Iterable[Remark], sentence: str) -> Iterator[Remark]:
    """Yield the reasons without the sentence that the card has."""
    for reason in reasons:
        if rest := " ".join(other for other in sentences_of(reason.text) if other != sentence):
            yield replace(reason, text=rest)
