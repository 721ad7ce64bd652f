"""Puts the warning that a job stops the last of some partners into the headline of its answer."""

from collections.abc import Iterable

from msgspec.structs import replace

from hvgui.cluster.results.brief import Brief, Remark
from hvgui.cluster.results.rating import NEUTRAL, Rating, worst_rating

LAST_PARTNER = "last-partner"
"""The code of that warning."""


def led_by_last_partner(brief: Brief, remarks: Iterable[Remark]) -> Brief:
    """Return the answer with the first such warning among the remarks as its headline, and at least amber.

    A red answer stays red. Its former headline becomes the first remark.
    """
    warnings = [remark for remark in remarks if remark.code == LAST_PARTNER]
    if not warnings:
        return brief
    first, *further = warnings
    former = []
    if brief.sentence:
        former.append(replace(brief.lead, rating=NEUTRAL if brief.rating is Rating.GOOD else brief.rating))
    # The quiet line is needed for the names of the other partners.
    if brief.outcome:
        former.append(Remark.note(brief.outcome))
    # The answer may have the warning of each request's own check, which those for the whole job replace.
    others = (remark for remark in (*former, *brief.remarks) if remark.code != LAST_PARTNER)
    remarks_below = sorted((*further, *others), key=lambda remark: -remark.rating.rank)
    led = brief.with_lead(replace(first, rating=worst_rating(Rating.WARNING, brief.rating)))
    return replace(led, outcome="", remarks=tuple(remarks_below))
