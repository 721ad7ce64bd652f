"""The words of an account say "about" for estimates, and never call fine what isn't known."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.results import evidence_text
from hvgui.cluster.results import incident_text as text
from hvgui.cluster.results.incident import (
    BlindSpot,
    BlindSpotKind,
    EvidenceSource,
    IncidentAccount,
    IncidentCause,
    IncidentKind,
    IncidentPart,
    IncidentPartKind,
    SpanState,
    StateSpan,
    VmOutage,
    VmRecovery,
    WhatHappened,
)
from hvgui.cluster.results.incident_series import IncidentSeries
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.calendar import format_time_of_day
from hvgui.cluster.values.units import format_clock

FIRST = VmOutage(name="DC03", recovery=VmRecovery.RESTARTED, down_seconds=296, ran_on="{HOST3}")
LAST = replace(FIRST, name="SQL03", down_seconds=418)
NODE = IncidentPart(kind=IncidentPartKind.NODE, name="{HOST3}", cause=IncidentCause.CRASH)
CRASH = IncidentAccount(key="", kind=IncidentKind.OUTAGE, began_ns=3, ended_ns=9, parts=(NODE,), vms=(FIRST, LAST))
UNREAD = BlindSpot(kind=BlindSpotKind.LOG_NOT_READ, began_ns=1, ended_ns=2, node="HOST1")


@pytest.mark.parametrize(
    ("changes", "effect"),
    [
        ({}, "Its 2 VMs were down for 5 to 7 min, and all run again."),
        ({"vms": (replace(FIRST, is_estimate=True),)}, "DC03 restarted after about 5 min."),
        ({"vms": (replace(FIRST, down_seconds=None),)}, "DC03 restarted after an unknown time."),
        ({"vms": (replace(FIRST, recovery=VmRecovery.UNKNOWN),)}, "It isn't known what became of DC03."),
        ({"has_all_vms": False}, "2 VMs were down for 5 to 7 min, and run again. More VMs may have been interrupted."),
        ({"has_all_vms": False, "vms": ()}, "It isn't known whether VMs were interrupted."),
    ],
)
def test_sentence_says_no_more_than_is_known(changes: dict[str, object], effect: str) -> None:
    assert text.incident_sentence(replace(CRASH, **changes), str) == f"{{HOST3}} crashed at 3. {effect}"


def test_drain_is_only_good_if_it_is_known_to_have_interrupted_nothing() -> None:
    drain = replace(CRASH, kind=IncidentKind.DRAIN, vms=())
    drains = (drain, replace(drain, has_all_vms=False), replace(drain, vms=(FIRST,)))
    assert list(map(text.incident_rating, drains)) == [Rating.GOOD, Rating.UNKNOWN, Rating.WARNING]


def test_time_is_only_quiet_as_far_as_it_was_read() -> None:
    quiet = WhatHappened(began_ns=0, ended_ns=9, sources=(EvidenceSource.WINDOWS_EVENT,))
    partly = replace(quiet, blind_spots=(UNREAD,))
    assert evidence_text.quiet_sentence(quiet, str) == "There is no failure in Windows' logs since 0."
    assert "HOST1 weren't read" in evidence_text.quiet_sentence(partly, str)
    assert (evidence_text.quiet_rating(quiet), evidence_text.quiet_rating(partly)) == (Rating.GOOD, Rating.UNKNOWN)
    gap = replace(CRASH, kind=IncidentKind.GAP, logs_were_read=True)
    gaps = (gap, replace(gap, blind_spots=(UNREAD,)), replace(gap, logs_were_read=False))
    assert ["no failure" in text.incident_line(told, str) for told in gaps] == [True, False, False]


def test_one_doubtful_vm_does_not_cast_doubt_on_the_others() -> None:
    doubtful = VmOutage(name="APP", recovery=VmRecovery.UNKNOWN, down_seconds=None)
    assert text.effect_line(replace(CRASH, vms=(FIRST, LAST, doubtful))) == "At least 2 VMs down for 5 to 7 min"
    assert text.effect_line(replace(CRASH, vms=(doubtful,))) == "1 VM may have been down"


def test_missing_time_is_told_once_for_all_of_its_nodes() -> None:
    week = replace(UNREAD, ended_ns=7)
    spots = (UNREAD, week, replace(week, node="HOST2"), replace(UNREAD, node="HOST3"))
    assert evidence_text.blind_spot_sentences(spots, str) == [
        "Event logs of HOST1 and HOST2 weren't read for the time from 1 to 7.",
        "Event logs of HOST3 weren't read for the time from 1 to 2.",
    ]


def test_time_is_not_quiet_while_an_earlier_outage_leaves_a_vm_down() -> None:
    left_off = replace(FIRST, recovery=VmRecovery.LEFT_OFF, spans=(StateSpan(SpanState.DOWN, 3, 50),))
    outage = replace(CRASH, vms=(left_off,))
    night = WhatHappened(began_ns=0, ended_ns=99, incidents=(outage,), sources=(EvidenceSource.READING,))
    assert evidence_text.quiet_sentence(night.since(20), str).endswith("An earlier outage had left DC03 down.")
    assert [evidence_text.quiet_rating(night.since(time_ns)) for time_ns in (20, 60)] == [Rating.WARNING, Rating.GOOD]


def test_latest_possible_moment_is_rounded_up() -> None:
    missed = replace(CRASH, began_ns=94 * 10**9, began_earlier=True)
    assert text.failure_text(missed, format_time_of_day).endswith("before 00:02.")
    assert "before 00:01:34" in text.failure_text(missed, format_clock)


@pytest.mark.parametrize(
    ("lost_quorum", "last_time"),
    [(False, "The last time was at 7."), (True, "The last time: {HOST3} crashed at 7. The cluster lost quorum.")],
)
def test_series_only_repeats_its_title_when_there_is_more_to_say(lost_quorum: bool, last_time: str) -> None:
    first = replace(CRASH, lost_quorum=lost_quorum)
    series = IncidentSeries((first, replace(first, began_ns=7)))
    assert series.sentence(str) == f"{{HOST3}} crashed 2 times, beginning at 3. {last_time} {text.effect_text(first)}"
