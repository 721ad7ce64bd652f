"""The rules of `news_for`, on entries that are written by hand."""

from collections.abc import Sequence

import pytest
from msgspec.structs import replace

from hvgui.cluster.results.incident import (
    IncidentAccount,
    IncidentKind,
    IncidentPart,
    IncidentPartKind,
    SpanState,
    StateSpan,
    VmOutage,
    VmRecovery,
)
from hvgui.cluster.results.severity import HealthSeverity
from hvgui.cluster.values.calendar import MINUTE_NS
from hvgui.lab.attention.news import Look, News, Present, news_for
from hvgui.lab.attention.told import MINUTE_MS, OF_ALERTS, OF_REPORTS, Reader, Told, ToldFinding, ToldIncident

CRITICAL, WARNING = HealthSeverity.CRITICAL, HealthSeverity.WARNING
DAY_MINUTES = 24 * 60


def backups(*names: str, severity: HealthSeverity = WARNING) -> list[ToldFinding]:
    """Like Health, this groups more than three."""
    entries = [
        ToldFinding(severity, f"{name} has no backup", f"old-backup:{name.lower()}", "old-backup", f"vm {name}", name)
        for name in names
    ]
    if len(names) > 3:
        return [replace(entry, key="old-backup", title=f"{', '.join(names)} have no backup") for entry in entries]
    return entries


def volume(
    days_left: float | None = None, severity: HealthSeverity = CRITICAL, kind="volume-full"
) -> list[ToldFinding]:
    return [ToldFinding(severity, "V is filling", f"{kind}:v", kind, "volume v", "V", days_left)]


class Listener:
    """A reader who gets every message, and has seen a sound cluster."""

    def __init__(self, reader: Reader = OF_REPORTS, told: Told | None = None) -> None:
        self.reader = reader
        self.told = told or Told(findings={})
        self.minute = 0

    def ask(self, minutes_later: int = DAY_MINUTES, **present) -> News:
        self.minute += minutes_later
        news = news_for(self.reader, self.told, Present(self.minute * MINUTE_MS, **present))
        self.told = news.told
        return news

    def look(self, found: Sequence[ToldFinding], minutes_later: int = DAY_MINUTES, *, unchecked="", **more) -> News:
        return self.ask(minutes_later, look=Look(found, lambda told: told.name != unchecked, **more))

    def hear(self, minute: int, *outages: IncidentAccount, **present) -> News:
        now_ns = minute * MINUTE_NS
        described = [ToldIncident.of(one, lambda time_ns: time_ns // 1_000_000, now_ns) for one in outages]
        return self.ask(minute - self.minute, incidents=described, **present)


def new_names(news: News) -> str:
    return "".join(name for names in news.findings.values() for name in names)


@pytest.mark.parametrize(
    ("before", "now", "new", "endings"),
    [
        ("A", "A", "", []),
        ("A", "AB", "B", []),
        ("A", "ABCD", "BCD", []),  # The key changes.
        ("ABCD", "ABCDE", "E", []),  # The key stays.
        ("AB", "A", "", ["B has no backup"]),
        ("ABCD", "", "", ["A, B, C, D have no backup"]),
    ],
)
def test_findings_are_compared_by_object(before: str, now: str, new: str, endings: list[str]) -> None:
    reader = Listener()
    reader.look(backups(*before))
    news = reader.look(backups(*now))
    assert (new_names(news), [ending.text for ending in news.endings]) == (new, endings)
    assert news.is_of_state == bool(new or endings)


@pytest.mark.parametrize("now", ["ABC", "ABCE"])
def test_end_for_one_object_of_a_group_names_only_that(now: str) -> None:
    reader = Listener()
    reader.look(backups(*"ABCD"))
    (ending,) = reader.look(backups(*now)).endings
    assert ending.text.endswith("(for D)")
    assert "A, B" not in ending.text


def test_finding_only_ends_for_an_object_that_was_checked() -> None:
    reader = Listener()
    reader.look(backups("A", "B"))
    for _ in range(30):
        assert not reader.look(backups("B"), unchecked="A").is_of_state
    assert not reader.look(backups("A", "B")).is_of_state
    assert reader.look(backups("B")).endings


@pytest.mark.parametrize(
    ("days_left", "told"),
    [
        ([400, 150, 70, 59, 31, 29], [400, 59, 29]),
        ([8, 5, 4, 3, 2, 0.5, 0], [8, 4, 2, 0.5, 0]),
        ([0.1, 0.04, 0.01, 0], [0.1, 0.04]),  # Down to an hour
        ([None, 90, 50, None, 40], [None, 50]),
        ([10, 30, 12, 6, 5], [10, 5]),  # The pace is noisy.
        ([1, 20, 11, 10], [1, 10]),  # Somebody has made room.
    ],
)
@pytest.mark.parametrize("kind", [OF_REPORTS, OF_ALERTS])
def test_time_left_is_news_when_it_has_halved(kind: Reader, days_left: list, told: list) -> None:
    reader = Listener(kind)
    assert [days for days in days_left if reader.look(volume(days)).findings] == told


def test_finding_that_has_ended_between_two_looks_is_news_again() -> None:
    reader = Listener()
    looks = ([replace(entry, began_ms=minute * MINUTE_MS) for entry in backups("A")] for minute in (9, 8, 9, 999))
    assert [reader.look(found).is_of_state for found in looks] == [True, False, False, True]


def test_worse_severity_is_news_and_a_milder_one_is_not() -> None:
    reader = Listener()
    severities = (WARNING, CRITICAL, CRITICAL, WARNING, CRITICAL)
    assert [reader.look(volume(severity=one)).is_of_state for one in severities] == [True, True, False, False, True]


def test_finding_that_turns_into_a_worse_one_is_not_gone() -> None:
    reader = Listener()
    reader.look(volume(kind="volume-rising", severity=WARNING))
    news = reader.look(volume())
    assert (list(news.findings), news.endings) == (["volume-full:v"], [])


def test_accepted_finding_is_neither_new_nor_gone() -> None:
    reader = Listener()
    reader.look(volume())
    assert not reader.look([], accepted=volume()).is_of_state
    assert not reader.look([]).is_of_state


def test_finding_that_restates_an_incident_ends_without_news() -> None:
    reader = Listener()
    reader.look([replace(entry, is_logged=True) for entry in volume()])
    news = reader.look([])
    assert (len(news.endings), news.is_of_state) == (1, False)


@pytest.mark.parametrize(("kind", "is_news"), [(OF_REPORTS, True), (OF_ALERTS, False)])
def test_first_look_is_only_news_in_a_report(kind: Reader, is_news: bool) -> None:
    reader = Listener(kind, Told())
    assert reader.look(volume()).is_of_state is is_news
    assert not reader.look(volume()).is_of_state
    assert any(reader.look([]).endings for _ in range(2)) is is_news


def test_alerts_leave_out_warnings() -> None:
    reader = Listener(OF_ALERTS)
    assert not reader.look(volume(severity=WARNING)).is_of_state
    assert reader.look(volume(), 1).findings
    assert [bool(reader.look(volume(severity=WARNING), 5).endings) for _ in range(3)] == [False, False, True]


def test_finding_that_comes_and_goes_stays_quiet_for_an_hour() -> None:
    reader = Listener(OF_ALERTS)
    told = []
    for minute in range(0, 600, 5):
        # It's there for 5 of every 30 minutes, for four hours.
        news = reader.look(volume() if minute < 240 and minute % 30 == 0 else [], 5)
        told += [(minute, bool(news.findings))] * news.is_of_state
    assert told == [(0, True), (15, False), (30, True), (275, False)]


def test_explained_finding_is_told_when_it_outlasts_its_cause() -> None:
    reader = Listener(OF_ALERTS, Told())
    for _ in range(2):
        assert not reader.look(volume(), 3, explained_keys={"volume-full:v"}).is_of_state
    assert reader.look(volume(), 3).findings


@pytest.mark.parametrize(
    ("kind", "told"),
    [(OF_REPORTS, ["", "unread", "unread", "", "again", ""]), (OF_ALERTS, ["", "unread", "", "", "again", ""])],
)
def test_cluster_that_is_not_read_is_news_and_so_is_its_return(kind: Reader, told: list[str]) -> None:
    reader = Listener(kind)
    answers = [reader.ask(is_read=is_read) for is_read in (True, False, False, None, True, True)]
    assert ["unread" * news.is_unread + "again" * news.is_read_again for news in answers] == told
    assert [news.is_of_state for news in answers] == list(map(bool, told))


def test_event_is_told_once() -> None:
    reader = Listener()
    told = [reader.ask(events=events and frozenset(events)).events for events in ("a", "ab", None, "ab")]
    assert told == [{"a"}, {"b"}, set(), set()]


@pytest.mark.parametrize(
    ("key", "now", "new"),
    [("old-backup:a", "A", ""), ("old-backup:a", "ABCD", "BCD"), ("old-backup", "ABCD", ""), ("old-backup", "AB", "")],
)
def test_finding_that_was_kept_by_its_key_is_no_news(key: str, now: str, new: str) -> None:
    reader = Listener(told=Told(findings={key: ToldFinding(WARNING, "Old words")}))
    news = reader.look(backups(*now))
    assert (new_names(news), news.endings) == (new, [])
    assert new_names(reader.look(backups(*now, "Z"))) == "Z"


def outage(minute: int, *nodes: str, vms=0, times=1, back=None, ended=None, key="") -> IncidentAccount:
    """`back` is the minute in which its nodes returned. The VMs ran on N0."""
    spans = (StateSpan(SpanState.DOWN, minute * MINUTE_NS, back and back * MINUTE_NS),)
    vm = VmOutage(name="VM", recovery=VmRecovery.WAITING, down_seconds=None, spans=spans, ran_on="N0")
    return IncidentAccount(
        key=key or str(minute),
        kind=IncidentKind.OUTAGE,
        began_ns=minute * MINUTE_NS,
        ended_ns=ended and ended * MINUTE_NS,
        parts=tuple(IncidentPart(kind=IncidentPartKind.NODE, name=name, spans=spans, times=times) for name in nodes),
        vms=(vm,) * vms,
    )


@pytest.mark.parametrize(
    ("told", "later", "is_news"),
    [
        pytest.param(outage(10, "N0", vms=20), [outage(10, "N0", vms=21)], False, id="a further VM"),
        pytest.param(outage(10, "N0"), [outage(10, "N0", "N2")], True, id="a further node"),
        pytest.param(outage(10, "N0"), [outage(10, "N0", times=2)], True, id="a second failure"),
        pytest.param(outage(10, "N0"), [outage(10, "N0", times=2, key="log")], True, id="the same in a log"),
        pytest.param(outage(10, "N0"), [outage(9, "N0")], False, id="a log tells its real start"),
        pytest.param(outage(10, "N0"), [outage(25, "N0", back=26, ended=26)], False, id="logged at its return"),
        pytest.param(outage(10, vms=2), [outage(10, "N0", vms=2)], False, id="the node of the VMs"),
        pytest.param(outage(10, vms=2), [outage(10, "N1", vms=2)], True, id="another node than theirs"),
        pytest.param(outage(10, "N0"), [outage(10, "N0"), outage(21, vms=1)], True, id="a VM by itself"),
        pytest.param(
            outage(10, "N0", vms=1),
            [outage(10, "N0", vms=1, back=15), outage(25, "N0")],
            True,
            id="the node again, while a VM stays down",
        ),
    ],
)
@pytest.mark.parametrize("kind", [OF_REPORTS, OF_ALERTS])
def test_outage_is_told_once(kind: Reader, told: IncidentAccount, later: list[IncidentAccount], is_news: bool) -> None:
    reader = Listener(kind)
    assert reader.hear(11, told).incidents
    assert len(reader.hear(30, *later).incidents) == is_news
    assert not reader.hear(31, *later).incidents


def test_outage_before_the_time_of_the_reader_is_no_news() -> None:
    reader = Listener(OF_ALERTS)
    assert not reader.hear(6, outage(1, "N3"), earlier_keys={"1"}).incidents
    assert not reader.hear(9, outage(1, "N3", back=8, ended=8), earlier_keys={"1"}).ended_incidents


@pytest.mark.parametrize("account", [[outage(10, "N0", ended=15)], []], ids=["with its account", "after a restart"])
def test_end_of_an_outage_waits_for_its_node_and_is_told_once(account: list[IncidentAccount]) -> None:
    reader = Listener(OF_ALERTS)
    reader.hear(11, outage(10, "N0"), down={"N0"})
    looks = ((20, {"N0"}), (30, set()), (40, set()))
    assert [len(reader.hear(minute, *account, down=down).ended_incidents) for minute, down in looks] == [0, 1, 0]
    assert reader.hear(50, *account, outage(45, "N0")).incidents
