"""The order of the answers on what a job leaves behind, and which of them speaks for another."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.results.afterward import (
    AfterwardAnswer,
    FindingAnswer,
    MarginKey,
    ObservedAnswer,
    RowTopic,
    StandingQuestion,
    StarvedAnswer,
    row_of,
    warnings_among,
    worst_first,
)
from hvgui.cluster.results.rating import NEUTRAL, Rating

MEMORY, SPACE, START = StandingQuestion.MEMORY, StandingQuestion.SPACE, StandingQuestion.START
VOLUME = (0, None, None, "")


def _answer(question, rating=Rating.WARNING, **more):
    return AfterwardAnswer(question, rating, "Short", subject="A", **more)


def _observed(kind=ObservedAnswer, code="seen", **more):
    return kind(StandingQuestion.OTHER, Rating.WARNING, "Seen", subject="WEB", observed_code=code, **more)


def test_daily_harm_comes_first_but_for_space_that_lasts_two_weeks_at_most():
    answers = [
        _answer(SPACE, after=2.0),
        _answer(SPACE, after=14.0),
        _answer(MEMORY, after=0.5),
        _answer(MEMORY, after=0.1),
        _answer(StandingQuestion.STORAGE),
        _answer(StandingQuestion.PROCESSORS),
        _answer(StandingQuestion.FAILOVER),
        _answer(SPACE, after=15.0),
        _answer(StandingQuestion.SITE),
        _answer(START),
        _observed(),
    ]
    assert warnings_among([*reversed(answers), _answer(MEMORY, NEUTRAL)]) == answers


def test_known_flaw_comes_before_a_guess_and_a_guess_before_a_check_mark():
    answers = [_answer(MEMORY, rating) for rating in (Rating.WARNING, NEUTRAL, Rating.UNKNOWN, Rating.GOOD)]
    assert sorted((answers[index] for index in (3, 2, 1, 0)), key=worst_first) == answers


def test_sites_belong_to_failover_and_starts_to_space():
    assert (StandingQuestion.SITE.topic, START.topic) == (RowTopic.FAILOVER, RowTopic.SPACE)


@pytest.mark.parametrize(("field", "one", "other"), [("node", 0, 1), ("place", VOLUME, (1, None, None, ""))])
def test_margin_only_covers_another_object_if_it_names_none(field, one, other):
    named = MarginKey(MEMORY, **{field: one})
    assert named.covers(named)
    assert MarginKey(MEMORY).covers(named)
    assert not named.covers(MarginKey(MEMORY, **{field: other}))
    assert not named.covers(MarginKey(MEMORY))
    assert not MarginKey(SPACE).covers(named)
    assert _answer(MEMORY, **{field: one}).margin == named


def test_observation_concerns_a_wider_or_narrower_margin_among_its_own():
    wide, narrow = MarginKey(MEMORY), MarginKey(MEMORY, 0)
    assert _observed(margins=(MarginKey(SPACE), wide)).concerns(narrow)
    assert _observed(margins=(narrow,)).concerns(wide)
    assert not _observed(margins=(narrow,)).concerns(MarginKey(MEMORY, 1))


def test_observation_is_about_its_subject_its_names_and_the_key_of_its_finding():
    finding = _observed(FindingAnswer, names=("SQL",), finding_key="anti-affinity:domain")
    assert [finding.is_about(name) for name in ("WEB", "SQL", "Domain", "APP")] == [True, True, True, False]


def test_warnings_with_its_code_must_name_all_vms_of_an_observation():
    seen = _observed(code=START.value, vms=(0, 1))
    assert seen.is_told_by([_answer(START, vms=(0,)), _answer(START, vms=(1, 2))])
    assert not seen.is_told_by([_answer(START, vms=(0,)), _answer(MEMORY, vms=(0, 1))])
    assert not replace(seen, vms=()).is_told_by([_answer(START, vms=(0,))])


@pytest.mark.parametrize(("vms", "is_told"), [((), True), ((0,), True), ((1,), False)])
def test_overload_speaks_for_starved_guests_unless_it_misses_the_worst_of_them(vms, is_told):
    starved = _observed(StarvedAnswer, margins=(MarginKey(MEMORY),), vms=(0, 1), usual_shares=(1.0, 1.0))
    assert starved.is_told_by([_answer(MEMORY, vms=vms)]) is is_told


def test_observations_do_not_speak_for_each_other():
    both = [_observed(vms=(0,)), _observed(vms=(0, 1))]
    assert warnings_among(both) == both


def test_row_omits_observations_unknown_loads_and_notes_on_starts():
    assert row_of([_observed(), _answer(StandingQuestion.STORAGE, Rating.UNKNOWN), _answer(START, NEUTRAL)]) == ()
    shown = (_answer(MEMORY, Rating.UNKNOWN), _answer(START, place=VOLUME))
    assert row_of(shown) == shown


def test_row_only_speaks_of_each_node_if_several_have_enough():
    good = _answer(MEMORY, Rating.GOOD, node=0)
    (item,) = row_of([good, replace(good, node=1, sentence="Why.")])
    assert (item.short_text, item.sentence) == ("Each node has enough memory", "Why.")
    assert row_of([good, _answer(StandingQuestion.PROCESSORS, Rating.GOOD)]) == (good,)
    assert row_of([good, _answer(MEMORY, node=1)]) == (_answer(MEMORY, node=1),)


def test_several_volumes_with_room_show_the_one_that_fills_first():
    first, later = (_answer(SPACE, Rating.GOOD, after=days) for days in (90.0, 400.0))
    assert row_of([later, first]) == (first,)
