"""The warnings of checks become remarks that hide nothing, and a result keeps the color of those that remain."""

import pytest

from hvgui.cluster.results.afterward import MarginKey, StandingQuestion
from hvgui.cluster.results.assessment import WHOLE_CLUSTER, Aspect, Assessment, Statement
from hvgui.cluster.results.brief import Brief, Remark, add_lasting_warnings
from hvgui.cluster.results.harm import NO_ROOM_MEANWHILE, Harm, HarmKind, VmHarm
from hvgui.cluster.results.harm_answer import HARM, with_remaining_risks
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.ids import VmId
from hvgui.lab.forecasts.answers.finding_remarks import caveats_of, faults_among, risks_beyond_lab
from hvgui.lab.forecasts.judge import judge, reasons_of
from hvgui.requests.core.problems import FILLS_VOLUME, LITTLE_ROOM, StopsScript, warning

_DONE = Brief("Copied", Rating.GOOD)
_STOP = StopsScript(NO_ROOM_MEANWHILE, "The script will stop.", subject="Volume1")


def test_two_disks_with_one_fault_share_a_line() -> None:
    problems = [warning("local-disk", f"{disk} is local.", "Move it.", subject="WEB") for disk in ("A.vhdx", "B.vhdx")]

    (caveat,) = caveats_of(problems)

    assert (caveat.key, caveat.text) == (("local-disk", "WEB"), "A.vhdx is local. Move it. B.vhdx is local.")


def test_space_of_a_volume_is_told_with_the_figure_after_the_last_request() -> None:
    margin = MarginKey(StandingQuestion.SPACE, place=(1, None, None, ""))
    problems = [warning(LITTLE_ROOM, f"{percent} % full.", subject="Volume1", margin=margin) for percent in (86, 89)]

    assert [caveat.text for caveat in caveats_of(problems)] == ["89 % full."]


def test_vm_that_stays_down_is_named_once() -> None:
    harm = Harm((VmHarm(VmId(0), "WEB", HarmKind.STOP, 0, None),))
    assessed = Statement(Aspect.UNAVAILABLE, Rating.BAD, "", "", "WEB will be unavailable.", WHOLE_CLUSTER)

    assert [reason.key for reason in reasons_of(judge(harm, Assessment((assessed,))))] == [(HARM, "WEB")]


@pytest.mark.parametrize("is_told", [False, True])
def test_result_stays_red_if_the_real_script_would_stop(*, is_told: bool) -> None:
    told = [Remark(Rating.WARNING, _STOP.message, _STOP.code, _STOP.subject)] if is_told else []
    risks = risks_beyond_lab(Harm(caveats=faults_among([_STOP])))

    result = with_remaining_risks(add_lasting_warnings(_DONE, told), risks)

    assert (result.rating, result.sentence) == (Rating.BAD, "Copied")
    assert result.text.count(_STOP.message) == 1


def test_red_finding_leaves_a_result_as_amber_as_its_forecast() -> None:
    harm = Harm(caveats=caveats_of([warning(FILLS_VOLUME, "Volume1 would be 97 % full.", subject="Volume1")]))

    assert with_remaining_risks(_DONE, risks_beyond_lab(harm)).rating is judge(harm).rating is Rating.WARNING


@pytest.mark.parametrize("order", [1, -1])
def test_result_is_led_by_the_gravest_risk_that_remains(order: int) -> None:
    crowded = warning(LITTLE_ROOM, "Volume2 would be 89 % full.", subject="Volume2")
    risks = risks_beyond_lab(Harm(caveats=caveats_of([_STOP, crowded][::order])))

    result = with_remaining_risks(_DONE, risks)

    assert result.rating is Rating.BAD
    assert result.outcome.startswith(_STOP.message)
    assert [remark.text for remark in result.remarks] == [crowded.message]
