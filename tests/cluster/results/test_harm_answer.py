"""One function gives every job's answer its color and its headline."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from hvgui.cluster.results.assessment import WHOLE_CLUSTER, Aspect, Assessment, Statement
from hvgui.cluster.results.brief import NO_SUBJECT, Brief, Figure, Remark, brief_of
from hvgui.cluster.results.harm import NO_HARM, Harm, HarmKind, VmHarm
from hvgui.cluster.results.harm_answer import DATA_LOSS, rated, remarks_on_job
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import NANOSECONDS

READY = Brief("It can be done", Rating.GOOD)


def _harm(*entries):
    """Each entry is a kind and its seconds. All begin after two minutes."""
    vms = (VmHarm(VmId(vm), f"VM{vm}", kind, 120 * NANOSECONDS, seconds) for vm, (kind, seconds) in enumerate(entries))
    return NO_HARM.with_vms(vms)


@given(st.sampled_from(Rating), st.lists(st.sampled_from([None, 30.0]), max_size=3))
def test_color_follows_the_vms_whatever_the_job_says(own, down_seconds):
    brief = rated(Brief("Its own words", own), _harm(*((HarmKind.STOP, seconds) for seconds in down_seconds)))
    assert (brief.rating is Rating.BAD) is (None in down_seconds)
    assert brief.rating.is_trouble is (bool(down_seconds) or own.is_trouble)
    assert (brief.sentence == "Its own words") is not bool(down_seconds)


def test_worst_harm_is_the_headline_and_the_rest_follows():
    warned = brief_of(
        "It can be done", Rating.GOOD, [Remark(Rating.WARNING, "The volume is nearly full.", "", NO_SUBJECT)]
    )
    brief = rated(warned, _harm((HarmKind.BLACKOUT, 3.0), (HarmKind.PAUSE, None)))
    assert brief.sentence == "VM1 would pause after about 2 min"
    assert [remark.text for remark in brief.remarks] == ["The volume is nearly full.", "Clients of VM0 will notice."]


@pytest.mark.parametrize(
    ("seconds", "headline"), [(60, "VM0 will be down"), (130, "VM0 is down"), (150, "VM0 was down")]
)
def test_harm_keeps_its_color_while_its_tense_changes(seconds, headline):
    brief = rated(Brief("Copying", Rating.IN_PROGRESS), _harm((HarmKind.STOP, 30.0)), seconds * NANOSECONDS)
    assert (brief.sentence, brief.rating) == (headline, Rating.WARNING)


@pytest.mark.parametrize("own", Rating)
@pytest.mark.parametrize("down_seconds", [(), (30.0,), (None,)])
def test_only_a_red_answer_has_a_red_figure_and_none_with_one_is_green(own, down_seconds):
    words = Brief("Its own words", own, figures=(Figure("1 GB", "space left", Rating.BAD),))
    brief = rated(words, _harm(*((HarmKind.STOP, seconds) for seconds in down_seconds)))
    assert brief.rating is not Rating.GOOD
    assert brief.figures[0].rating is (Rating.BAD if None in down_seconds else Rating.WARNING)


@pytest.mark.parametrize(("seconds", "when"), [(10, " in about 2 min"), (99, " within a minute"), (115, "")])
def test_pause_is_not_announced_for_later_than_it_comes(seconds, when):
    assert rated(READY, _harm((HarmKind.PAUSE, None)), seconds * NANOSECONDS).sentence == f"VM0 will pause{when}"


def test_known_harm_comes_before_an_unknown():
    brief = rated(Brief("The switches weren't read."), _harm((HarmKind.STOP, 30.0)))
    assert (brief.rating, brief.remarks) == (
        Rating.WARNING,
        (Remark(Rating.UNKNOWN, "The switches weren't read.", "", NO_SUBJECT),),
    )


def test_forecast_that_ends_early_is_not_green():
    assert rated(READY, Harm(is_complete=False)).rating is Rating.UNKNOWN


def test_lost_redundancy_is_the_second_line_of_a_green_answer():
    lost = Statement(
        Aspect.N_MINUS_1,
        Rating.BAD,
        "Can't sustain a node failure",
        "",
        "No other node can fail.",
        subject=WHOLE_CLUSTER,
    )
    brief = rated(brief_of(READY.sentence, Rating.GOOD, remarks_on_job(Assessment((lost,)))), NO_HARM)
    assert brief == Brief(READY.sentence, Rating.GOOD, outcome="No other node can fail.")


def test_lost_data_leads_in_red():
    remarks = [
        Remark(Rating.WARNING, "Clients notice.", "", NO_SUBJECT),
        Remark(Rating.WARNING, "Its changes are lost.", DATA_LOSS, NO_SUBJECT),
    ]
    brief = rated(brief_of(READY.sentence, Rating.GOOD, remarks), Harm(loses_data=True))
    assert (brief.sentence, brief.rating) == ("Its changes are lost.", Rating.BAD)


def test_refusal_stays_the_headline():
    refused = Brief("It can't be drained", Rating.BAD)
    harm = Harm(fails=True).with_vms(_harm((HarmKind.STOP, None)).vms)
    assert rated(refused, harm) == refused
