"""Puts the warning that a job stops the last of some partners into the headline of its answer."""

from __future__ import annotations

from collections.abc import Iterable

from msgspec.structs import replace

from hvgui.cluster.results.brief import Brief, Remark, as_sentence
from hvgui.cluster.results.rating import NEUTRAL, Rating, worst_rating

LAST_PARTNER = "last-partner"
"""The code of that warning."""


def led_by_last_partner(brief: Brief, remarks: Iterable[Remark], replaced_texts: Iterable[str] = ()) -> Brief:
    """Return the answer with the first such warning among the remarks as its headline, and at least amber.

    A red answer stays red. Its former headline becomes the first remark. The `replaced_texts` are dropped.
    """
    warnings = [remark for remark in remarks if remark.code == LAST_PARTNER]
    if not warnings:
        return brief
    # The answer may have the warning of each request's own check, which those for the whole job replace.
    texts = {remark.text for remark in (*warnings, *brief.remarks) if remark.code == LAST_PARTNER}
    texts.update(replaced_texts)
    first, *further = warnings
    former = []
    if brief.sentence and brief.sentence not in texts and brief.code != LAST_PARTNER:
        rating = NEUTRAL if brief.rating is Rating.GOOD else brief.rating
        former.append(Remark(rating, as_sentence(brief.sentence), brief.code))
    # The quiet line is needed for the names of the other partners.
    if brief.outcome and brief.outcome not in texts:
        former.append(Remark(NEUTRAL, brief.outcome))
    others = (remark for remark in brief.remarks if remark.text not in texts)
    remarks_below = sorted((*further, *former, *others), key=lambda remark: -remark.rating.rank)
    return replace(
        brief,
        sentence=first.text,
        rating=worst_rating(Rating.WARNING, brief.rating),
        code=LAST_PARTNER,
        outcome="",
        remarks=tuple(remarks_below),
    )
