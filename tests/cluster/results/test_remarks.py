"""When two remarks are the same, and what becomes of a sentence that a remark displaces."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.results import brief as briefs
from hvgui.cluster.results.afterward import MarginKey, StandingQuestion
from hvgui.cluster.results.assessment import Aspect, Assessment, Statement
from hvgui.cluster.results.brief import PROMISE, Brief, Detail, Remark, UnsimulatedFault, extended, joined, led_by
from hvgui.cluster.results.rating import Rating

READY = Brief("It works", Rating.GOOD)
MEMORY = MarginKey(StandingQuestion.MEMORY)
FULL = Remark(Rating.WARNING, "A is full.", "memory", "A", MEMORY)


def test_remark_is_known_by_its_words_or_by_both_code_and_subject():
    assert FULL.repeats(Remark.note("A is full"))
    assert FULL.repeats(replace(FULL, text="Other."))
    assert not FULL.repeats(replace(FULL, text="Other.", subject="B"))
    assert not FULL.repeats(replace(FULL, text="Other.", code="space"))


@pytest.mark.parametrize(("code", "subject"), [("memory", ""), ("", "A")])
def test_half_a_key_makes_no_two_remarks_the_same(code, subject):
    remarks = [Remark(Rating.WARNING, text, code, subject) for text in ("One.", "Two.")]
    assert joined(remarks) == list(briefs.said_once(remarks)) == remarks


def test_graver_of_two_remarks_on_the_same_stays():
    red = replace(FULL, rating=Rating.BAD, text="A overflows.")
    assert extended(Brief("It fails", Rating.BAD), [FULL, red]).remarks == (red,)
    assert joined([red, FULL]) == joined([FULL, red]) == [red]


def test_joined_line_has_both_sentences_and_the_graver_color():
    red = replace(FULL, rating=Rating.BAD, text="A overflows", margin=MarginKey(StandingQuestion.SPACE))
    assert joined([FULL, red]) == [replace(red, text="A is full. A overflows.")]
    assert joined([red, FULL]) == [replace(red, text="A overflows. A is full.")]


def test_answer_says_its_sentence_its_quiet_line_and_its_remarks():
    brief = replace(READY, outcome="Soon.", remarks=(FULL,))
    said = [brief.says(Remark.note(text)) for text in ("It works.", "Soon.", FULL.text, "Other.")]
    assert said == [True, True, True, False]


def test_leading_remark_keeps_its_code_subject_and_margin():
    assert extended(READY, [FULL]).lead == FULL


def test_equally_serious_remark_does_not_take_the_lead():
    warned = Brief("It is slow", Rating.WARNING)
    assert extended(warned, [FULL]) == replace(warned, remarks=(FULL,))


def test_note_does_not_hide_a_doubt_that_leads():
    doubt = replace(FULL, rating=Rating.UNKNOWN)
    assert extended(READY, [Remark.note("It waits."), doubt]).lead == doubt


def test_empty_details_are_left_out():
    first, second = Detail("One", ("Line.",)), Detail("Two", ("Line.",))
    assert extended(replace(READY, details=(first,)), (), [Detail("Empty", ()), second]).details == (first, second)


@pytest.mark.parametrize(("code", "outcome"), [("memory", ""), ("", "It works."), (Aspect.MEMORY.code, "It works.")])
def test_fault_takes_back_a_promise_but_an_assessment_does_not(code, outcome):
    assert led_by(replace(READY, code=PROMISE), replace(FULL, code=code)).outcome == outcome


def test_only_good_news_depends_on_a_fault_that_is_not_simulated():
    fault = UnsimulatedFault(Rating.WARNING, "The switch differs.", "switch", "A")
    assert led_by(READY, fault).outcome == "Only if no fault interferes: It works."
    assert led_by(replace(READY, rating=Rating.UNKNOWN, code=PROMISE), fault).outcome == "It works."


def test_quiet_line_that_takes_the_lead_is_not_said_twice():
    assert led_by(replace(READY, outcome=FULL.text), FULL).text == "A is full.\nIt works."


def test_lasting_warning_only_colors_a_result_that_is_better():
    result = replace(READY, outcome="In 5 s.")
    colored = briefs.add_lasting_warnings(result, [FULL])
    assert (colored.lead.key, colored.outcome) == (FULL.key, "A is full. In 5 s.")
    amber = replace(result, rating=Rating.WARNING)
    assert briefs.add_lasting_warnings(amber, [FULL]) == replace(amber, remarks=(FULL,))
    assert briefs.add_lasting_warnings(result, [Remark.note("It waits.")]).rating is Rating.GOOD
    assert briefs.add_lasting_warnings(replace(result, code="memory", subject="A"), [FULL]).outcome == "In 5 s."


def test_remark_of_a_verdicts_color_leads_in_its_place():
    verdict = Remark(Rating.WARNING, "The verdict.", "", "")
    assert briefs.judged(replace(READY, remarks=(FULL,)), verdict).lead == FULL
    assert briefs.judged(Brief("It fails", Rating.BAD), verdict) == Brief("It fails", Rating.WARNING)


def test_worst_of_each_aspect_comes_before_the_second_of_any():
    mild, grave = (Statement(Aspect.MEMORY, Rating.WARNING, "", "", "", "A", amount) for amount in (1.0, 2.0))
    rule = Statement(Aspect.RULES, Rating.WARNING, "", "", "", "Apart")
    assert briefs.varied([rule, mild, grave]) == [grave, rule, mild]


def test_answer_rests_on_what_was_assumed_and_not_checked():
    detail = briefs.rests_on(Assessment(assumed=("it is noon",), not_checked=("links", "disks")))
    assert detail.lines == ("Assumed: it is noon.", "Not checked: links; disks.")


def test_notice_has_the_first_three_troubles_and_no_notes():
    troubles = (Remark(Rating.WARNING, f"Trouble {number}", "", "") for number in range(1, 5))
    brief = replace(READY, remarks=(Remark.note("It waits."), *troubles))
    assert brief.notice == "It works. Trouble 1. Trouble 2. Trouble 3."


def test_only_trouble_without_a_code_keeps_all_sentences_in_its_headline():
    brief = Brief("One. Two.", Rating.WARNING, outcome="Three.")
    assert brief.headline_and_quiet_line == ("One. Two.", "Three.")
    assert replace(brief, code="memory").headline_and_quiet_line == ("One.", "Two. Three.")
    assert replace(brief, rating=Rating.GOOD).headline_and_quiet_line == ("One.", "Two. Three.")


def test_sentence_only_counts_as_a_reason_once_it_has_displaced_another():
    assert extended(READY, [FULL]).reasons == (FULL,)
    assert READY.reasons == ()
    assert (Brief("Waiting").leading_risk, READY.with_lead(FULL).leading_risk) == (None, FULL)


def test_displaced_sentence_is_a_remark_if_it_is_trouble_or_the_quiet_line_is_taken():
    explained = replace(READY, outcome="Soon.")
    assert (led_by(explained, FULL).outcome, led_by(explained, FULL).remarks) == ("Soon.", (READY.lead,))
    slow = Brief("It is slow", Rating.WARNING)
    assert (led_by(slow, FULL).outcome, led_by(slow, FULL).remarks) == ("", (slow.lead,))


def test_remark_of_another_color_does_not_speak_for_a_verdict():
    verdict = Remark(Rating.BAD, "The verdict.", "", "")
    assert briefs.judged(replace(READY, remarks=(FULL,)), verdict).lead == verdict
