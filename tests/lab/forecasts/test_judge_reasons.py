"""Which reasons the judge gives, in which order, and which words may stand for them."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.results.assessment import Aspect, Assessment, Statement
from hvgui.cluster.results.brief import PENDING, RESTS_ON, Brief, Detail, Remark
from hvgui.cluster.results.harm import INTERRUPTS, NOT_FORECAST, WILL_FAIL, Harm, HarmKind, VmHarm
from hvgui.cluster.results.harm_answer import CLIENTS_NOTICE, EVICTED, HARM
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.ids import VmId, VolumeId
from hvgui.lab.forecasts.judge import judge, judge_forecast, lines_by_object, own_warnings, reasons_of
from hvgui.lab.messages.frames import Forecast
from hvgui.requests.core.problems import FILLS_VOLUME, LITTLE_ROOM

CHECK = Remark(Rating.WARNING, "A check warns.", "check", "A")
FAULT = Remark(Rating.WARNING, "The switches differ.", "switch", "A")
STOP = Remark(Rating.WARNING, "WEB is unavailable.", INTERRUPTS, "WEB")
FAILURE = Remark(Rating.BAD, "The move will fail.", WILL_FAIL, "WEB")
FAILS = Harm(fails=True, failures=(FAILURE,))
RESTART = VmHarm(VmId(0), "WEB", HarmKind.STOP, 0, 45.0, is_part_of_job=True)
BLACKOUT = VmHarm(VmId(1), "SQL", HarmKind.BLACKOUT, 0, 5.0, is_part_of_job=True)
OVERLOAD = Statement(Aspect.PROCESSORS, Rating.WARNING, "", "", "B will be overloaded.", "B")
CLIENTS = Statement(Aspect.CLIENTS, Rating.WARNING, "", "", "Clients of SQL will wait 5 s.", "")
SPACE = Statement(Aspect.SPACE, Rating.WARNING, "", "", "Volume1 will be full.", "Volume1", volume=VolumeId(0))


def _texts(brief):
    return [reason.text for reason in reasons_of(brief)]


def test_known_fault_leads_then_interruptions_then_consequences():
    harm = Harm(caveats=(CHECK, FAULT), fault_codes=frozenset({FAULT.code}), interruptions=(STOP,))
    worse = Assessment((OVERLOAD,))
    assert judge(harm, worse).lead == FAULT
    assert set(_texts(judge(harm, worse))) == {FAULT.text, CHECK.text, STOP.text, OVERLOAD.forecast}
    assert judge(replace(harm, fault_codes=frozenset()), worse).lead == STOP
    assert judge(Harm(caveats=(CHECK,)), worse).sentence == OVERLOAD.forecast


def test_forecast_is_judged_with_its_consequences_and_the_given_words():
    forecast = Forecast("succeeded", "", harm=Harm(), consequences=Assessment((OVERLOAD,)))
    assert judge_forecast(forecast, Brief("It moves", Rating.GOOD)).summary == "B will be overloaded. It moves."


@pytest.mark.parametrize("code", [LITTLE_ROOM, FILLS_VOLUME])
def test_check_only_speaks_for_a_full_volume_if_it_is_as_grave_and_on_the_same(code):
    check = Remark(Rating.WARNING, "Extend Volume1.", code, "Volume1", SPACE.margin)
    assert _texts(judge(Harm(caveats=(check,)), Assessment((SPACE,)))) == [check.text]
    for other in (replace(SPACE, rating=Rating.BAD), replace(SPACE, volume=VolumeId(1))):
        assert SPACE.forecast in _texts(judge(Harm(caveats=(check,)), Assessment((other,))))
    assert SPACE.forecast in _texts(judge(Harm(caveats=(replace(check, code="other"),)), Assessment((SPACE,))))
    assert CLIENTS.forecast in _texts(judge(Harm(caveats=(replace(check, margin=None),)), Assessment((CLIENTS,))))


def test_blackouts_are_told_once_by_the_words_or_else_by_the_assessment():
    worse = Assessment((CLIENTS,))
    words = Brief("Clients will notice", Rating.GOOD, code=CLIENTS_NOTICE)
    assert _texts(judge(Harm((BLACKOUT,)), worse, words)) == ["Clients will notice."]
    assert _texts(judge(Harm((BLACKOUT,)), worse)) == [CLIENTS.forecast]
    assert _texts(judge(Harm((BLACKOUT,), caveats=(CHECK,)))) == ["Clients of SQL will notice.", CHECK.text]
    assert _texts(judge(Harm(), worse)) == [CLIENTS.forecast]


def test_assessed_blackouts_do_not_hide_a_restart():
    texts = _texts(judge(Harm((RESTART, BLACKOUT), caveats=(CHECK,)), Assessment((CLIENTS,))))
    assert texts[0] == "WEB would be down."
    assert CLIENTS.forecast in texts


def test_failing_job_does_not_tell_the_price_of_its_work():
    assert reasons_of(judge(replace(FAILS, vms=(RESTART,)))) == [FAILURE]


def test_words_may_tell_a_failure_by_its_code_or_by_the_key_of_any_refusal():
    told = judge(FAILS, words=Brief("It won't work", Rating.GOOD, code=WILL_FAIL))
    assert (told.rating, told.text) == (Rating.BAD, "It won't work")
    busy, full = (Remark(Rating.BAD, f"A is {code}.", code, "A") for code in ("busy", "full"))
    words = Brief("No room", Rating.GOOD, code="full", subject="A")
    assert _texts(judge(Harm(fails=True, failures=(busy, full)), words=words)) == ["No room.", busy.text]


def test_failing_job_keeps_the_details_of_its_words():
    details = (Detail("Steps", ("One.",)),)
    assert judge(FAILS, words=Brief("It moves", Rating.GOOD, details=details)).details == details


def test_assumptions_are_added_unless_the_words_have_their_own():
    worse = Assessment(assumed=("it is noon",))
    own, steps = Detail(RESTS_ON, ("Ours.",)), Detail("Steps", ("One.",))
    assert judge(Harm(), worse, Brief("It moves", details=(steps, own))).details == (steps, own)
    assumed = Detail(RESTS_ON, ("Assumed: it is noon.",))
    assert judge(Harm(), worse, Brief("It moves", details=(steps,))).details == (steps, assumed)


def test_words_on_harm_get_its_code_and_hide_no_interruption():
    words = Brief("SQL restarts", Rating.GOOD, code=INTERRUPTS)
    answer = judge(Harm((RESTART,), interruptions=(STOP,)), words=words)
    assert (answer.code, _texts(answer)) == (HARM, ["SQL restarts.", STOP.text])
    assert judge(Harm(interruptions=(STOP,)), words=words).code == INTERRUPTS


@pytest.mark.parametrize(
    ("code", "harm"),
    [
        (INTERRUPTS, Harm(interruptions=(STOP,))),
        (CLIENTS_NOTICE, Harm((BLACKOUT,))),
        (EVICTED, Harm((BLACKOUT,))),
        (NOT_FORECAST, Harm(unjudged=(VmId(0),))),
        (NOT_FORECAST, Harm(is_complete=False)),
    ],
)
def test_words_only_tell_harm_or_doubts_that_the_trial_has_found(code, harm):
    words = Brief("Our words", Rating.WARNING, code=code, subject="Ours")
    assert own_warnings(words, harm, Assessment()) == []
    assert own_warnings(words, Harm(), Assessment()) == [words.lead]
    answer = judge(harm, words=replace(words, code="", remarks=(replace(words.lead, text="Told."),)))
    assert [reason.rating for reason in reasons_of(answer) if reason.text == "Told."] == [harm.rating]


def test_words_cannot_make_a_job_fail():
    words = Brief("It fails", Rating.BAD, code=WILL_FAIL)
    assert own_warnings(words, Harm(), Assessment()) == [words.lead]


def test_dropped_words_and_reworded_consequences_are_no_own_warnings():
    words = Brief("", remarks=()).with_lead(CHECK)
    assert own_warnings(words, FAILS, Assessment()) == []
    assert own_warnings(replace(words, code=PENDING), Harm(), Assessment()) == []
    assert (
        own_warnings(words.with_lead(Remark(Rating.BAD, "Busy.", *OVERLOAD.key)), Harm(), Assessment((OVERLOAD,))) == []
    )


def test_lines_of_objects_have_the_quiet_line_and_the_notes_but_no_good_news():
    note = replace(Remark.note("It waits."), subject="B")
    judgment = Brief("", outcome="Why.", remarks=(note, Remark.good_news("Fine."))).with_lead(CHECK)
    assert lines_by_object(judgment, ["A", "B"]) == {"A": [replace(CHECK, text="A check warns. Why.")], "B": [note]}
    assert lines_by_object(judgment, []) == {}


def test_other_words_beside_a_failure_do_not_turn_red():
    words = Brief("It won't work", Rating.GOOD, (Remark.note("It waits."),), code=WILL_FAIL)
    assert judge(FAILS, words=words).remarks == words.remarks


def test_vm_that_stays_down_beside_the_jobs_own_harm_is_named_once():
    offline = replace(RESTART, seconds=None, is_part_of_job=False)
    assessed = Statement(Aspect.UNAVAILABLE, Rating.BAD, "", "", "WEB will be unavailable.", "")
    texts = _texts(judge(Harm((offline, BLACKOUT)), Assessment((assessed,))))
    assert texts == ["WEB would stay offline.", "Clients of SQL will notice."]
