"""An answer's sentence comes from a reason of its own color, and nothing that was said is lost."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from hvgui.cluster.results.brief import (
    NO_SUBJECT,
    PENDING,
    Brief,
    Figure,
    Remark,
    add_lasting_warnings,
    brief_of,
    extended,
    judged,
)
from hvgui.cluster.results.rating import Rating, worst_rating

RATINGS = st.sampled_from(Rating)


def remarks_with(ratings, word):
    return [
        Remark(rating, f"{word} {number}.", f"{word}-{number}", NO_SUBJECT) for number, rating in enumerate(ratings)
    ]


@given(RATINGS, st.lists(RATINGS, max_size=4), st.lists(RATINGS, max_size=4))
def test_sentence_is_the_worst_reason_however_the_answer_was_put_together(own, first, later):
    first, later = remarks_with(first, "First"), remarks_with(later, "Later")
    brief = extended(brief_of("It runs.", own, first), later)
    said = [Remark(own, "It runs.", "", NO_SUBJECT), *first, *later]
    assert Remark(brief.rating, brief.sentence, brief.code, NO_SUBJECT) in said
    assert all(remark.rating.rank <= brief.rating.rank for remark in said if remark.rating is not Rating.IN_PROGRESS)
    assert sorted(brief.text.splitlines()) == sorted(remark.text for remark in said)


@pytest.mark.slow
@given(RATINGS, st.lists(RATINGS, max_size=4))
def test_friendly_sentence_never_takes_the_color_of_a_worse_verdict(rating, others):
    verdict, remarks = Remark(rating, "The verdict.", "", NO_SUBJECT), remarks_with(others, "Remark")
    brief = judged(Brief("It runs.", Rating.GOOD, tuple(remarks)), verdict)
    assert brief.rating is rating
    assert Remark(rating, brief.sentence, brief.code, NO_SUBJECT) in (Remark.good_news("It runs."), verdict, *remarks)
    assert "It runs." in brief.summary


@given(st.lists(st.sampled_from((Rating.WARNING, Rating.BAD)), max_size=4))
def test_result_stays_the_headline_and_takes_the_color_of_its_worst_lasting_warning(ratings):
    warnings = remarks_with(ratings, "Warning")
    brief = add_lasting_warnings(Brief("It was imported.", Rating.GOOD), warnings)
    assert brief.sentence == "It was imported."
    assert brief.rating is worst_rating(Rating.GOOD, *ratings)
    assert sorted(brief.text.splitlines()[1:]) == [warning.text for warning in warnings]


def test_displaced_warning_keeps_its_color():
    brief = brief_of("Clients notice.", Rating.WARNING, [Remark(Rating.BAD, "No room.", "", NO_SUBJECT)])
    assert brief == Brief("No room.", Rating.BAD, (Remark(Rating.WARNING, "Clients notice.", "", NO_SUBJECT),))


@given(RATINGS, RATINGS, RATINGS)
def test_figures_stay_whichever_reason_leads(own, other, verdict):
    figures = (Figure("17 s", "in all"),)
    brief = brief_of("It runs.", own, [Remark(other, "A remark.", "", NO_SUBJECT)], figures=figures)
    assert judged(brief, Remark(verdict, "The verdict.", "", NO_SUBJECT)).figures == figures


def test_answer_that_is_still_being_calculated_is_no_risk() -> None:
    assert Brief("Calculating...", Rating.UNKNOWN, code=PENDING).leading_risk is None
    assert Brief("That wasn't read.", Rating.UNKNOWN, code="not-read").leading_risk is not None
