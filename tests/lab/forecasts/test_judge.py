"""The judge's color and warnings don't depend on the words of an entrance."""

from random import Random

import pytest

from hvgui.cluster.results.assessment import Assessment
from hvgui.cluster.results.brief import Brief, Remark
from hvgui.cluster.results.harm import INTERRUPTS, NOT_FORECAST, WILL_FAIL, Harm, HarmKind, VmHarm
from hvgui.cluster.results.rating import NEUTRAL, Rating
from hvgui.cluster.values.ids import VmId
from hvgui.lab.forecasts.as_submitted import forecast_as_submitted
from hvgui.lab.forecasts.judge import judge, lines_by_object, own_warnings, reasons_of
from hvgui.requests.vms.lifecycle import StartVm
from tests.harness.answers.left_behind import lab_of, nodes_of, static_vm

CROWDED = Remark(Rating.WARNING, "HV02 would be full.", "memory", "HV02")
UNREAD = Remark(Rating.UNKNOWN, "The space of Volume1 wasn't read.", "not-read", "Volume1")
FAILURE = Remark(Rating.BAD, "The move will fail.", WILL_FAIL, "WEB01")
RESTART = VmHarm(VmId(0), "WEB01", HarmKind.STOP, 0, 45.0, is_part_of_job=True)
HARMS = {
    Rating.GOOD: [Harm(), Harm(caveats=(Remark(NEUTRAL, "It waits.", "will-wait", "HV01"),))],
    Rating.UNKNOWN: [Harm(caveats=(UNREAD,)), Harm(is_complete=False)],
    Rating.WARNING: [Harm(caveats=(CROWDED, UNREAD)), Harm(vms=(RESTART,)), Harm(vms=(RESTART,), caveats=(CROWDED,))],
    Rating.BAD: [Harm(fails=True, failures=(FAILURE,)), Harm(fails=True, failures=(FAILURE,), caveats=(CROWDED,))],
}


def _random_words(random):
    def line(text):
        code, subject = random.choice([CROWDED.key, UNREAD.key, ("own", "WEB01"), (NOT_FORECAST, "WEB01")])
        return Remark(random.choice(list(Rating)), text, code, subject)

    return Brief("", remarks=(line("One."), line("Two."))).with_lead(line("It moves."))


@pytest.mark.parametrize("rating", HARMS)
def test_no_words_change_the_color_or_lose_a_warning(rating):
    random = Random(rating.value)
    for harm in HARMS[rating]:
        plain = judge(harm)
        assert plain.rating is rating
        assert bool(reasons_of(plain)) is (rating is not Rating.GOOD)
        for _ in range(50):
            answer = judge(harm, words=_random_words(random))
            assert answer.rating is rating
            assert {reason.code for reason in reasons_of(answer)} == {reason.code for reason in reasons_of(plain)}


def test_words_reword_a_reason_with_its_code_and_subject():
    words = Brief("It moves", Rating.GOOD, (Remark(NEUTRAL, "HV02 has no room left.", *CROWDED.key),))
    answer = judge(Harm(caveats=(CROWDED,)), words=words)
    assert (answer.sentence, answer.outcome, answer.remarks) == ("HV02 has no room left.", "It moves.", ())


def test_warning_does_not_hide_the_jobs_own_harm():
    answer = judge(Harm(vms=(RESTART,), caveats=(CROWDED,)))
    assert [reason.text for reason in reasons_of(answer)] == ["WEB01 would be down.", CROWDED.text]


def test_words_may_tell_the_jobs_own_harm():
    answer = judge(Harm(vms=(RESTART,)), words=Brief("WEB01 will restart", Rating.GOOD, code=INTERRUPTS))
    assert (answer.rating, answer.text) == (Rating.WARNING, "WEB01 will restart")


def test_job_that_fails_promises_nothing():
    assert judge(HARMS[Rating.BAD][0], words=Brief("WEB01 moves", Rating.GOOD)).text == FAILURE.text


def test_own_warning_of_an_entrance_is_found_and_becomes_a_note():
    own = Remark(Rating.WARNING, "It's a Friday.", "friday", "WEB01")
    words = Brief("It moves", Rating.GOOD, (own, CROWDED))
    harm = Harm(caveats=(CROWDED,))
    assert own_warnings(words, harm, Assessment()) == [own]
    assert [remark.rating for remark in judge(harm, words=words).remarks] == [NEUTRAL]


def test_each_line_goes_to_its_object_or_else_to_the_first():
    of_second = Remark(Rating.WARNING, "WEB02 has a disc.", "disc", "WEB02")
    lines = lines_by_object(judge(Harm(caveats=(CROWDED, of_second))), ["WEB01", "WEB02"])
    assert lines == {"WEB01": [CROWDED], "WEB02": [of_second]}


def test_request_that_an_earlier_one_leaves_no_room_is_left_out():
    lab = lab_of(nodes_of("AB", 64) + "".join(static_vm(name, "A", 40, 'state = "off"') for name in ("ONE", "TWO")))
    forecast = forecast_as_submitted(lab.world, [StartVm(vm.id) for vm in lab.vms])
    assert (forecast.result, forecast.brief.rating) == ("succeeded", Rating.WARNING)
    assert "TWO is left out." in forecast.brief.text


def test_words_on_one_interruption_do_not_hide_another():
    first, second = (Remark(Rating.WARNING, f"{vm} is unavailable.", INTERRUPTS, vm) for vm in ("WEB01", "WEB02"))
    answer = judge(Harm(interruptions=(first, second)), words=Brief("WEB01 restarts", Rating.GOOD, code=INTERRUPTS))
    assert [reason.text for reason in reasons_of(answer)] == ["WEB01 restarts.", second.text]
