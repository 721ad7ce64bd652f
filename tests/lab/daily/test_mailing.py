"""Who gets which report on which morning. The reports are played: each has one line for each day that is news."""

from pathlib import Path
from types import SimpleNamespace

import msgspec
import pytest

from hvgui.cluster.results.rating import Rating
from hvgui.exchange.delivery import queues
from hvgui.exchange.delivery.backlog import BadLine
from hvgui.exchange.delivery.failures import FailureKind
from hvgui.exchange.delivery.message import Message
from hvgui.exchange.reports.daily_report import DailyReport, ReportLine
from hvgui.lab.attention.told import Told
from hvgui.lab.daily import mailing
from hvgui.lab.daily.mailing import Mailed, Mailing
from hvgui.lab.daily.news import Telling
from hvgui.lab.daily.told import TERMINAL, reported_path
from tests.harness.real_cluster.played_recipient import PlayedRecipient

DAY_MS = 86_400_000


@pytest.fixture(autouse=True)
def _played_reports(monkeypatch: pytest.MonkeyPatch) -> None:
    def telling_of(last_news: int, told: Told, _now_ms: int) -> Telling:
        numbers = range((told.until_ms or 0) + 1, last_news + 1)
        new = tuple(ReportLine(f"news {number}", Rating.BAD, is_new=True) for number in numbers)
        report = DailyReport(cluster="A", answer="OFFICE", rating=Rating.BAD, has_news=bool(new), remarks=(), new=new)
        return Telling(report, Told(until_ms=last_news), told)

    monkeypatch.setattr(mailing, "telling_of", telling_of)
    monkeypatch.setattr("hvgui.exchange.delivery.message.daily_html", lambda _: "")


def morning(folder: Path, recipients: list, last_news: int, day: int = 0, **more) -> Mailed:
    mailing = Mailing(recipients, reported_path(folder / "a.hvrec"), day * DAY_MS, is_recorded=True)
    return mailing.tell(last_news, only_news=True, **more)


def news_of(recipient: PlayedRecipient) -> list[int]:
    return [int(line.split()[1]) for line in recipient.lines if line.startswith("  news")]


@pytest.mark.parametrize("failing", [PlayedRecipient("bob", takes=0), BadLine(1, "bob fails.")], ids=["box", "line"])
def test_others_hear_of_a_failure_once_and_its_correction_gets_what_it_has_missed(tmp_path: Path, failing) -> None:
    ann, eve, joe = PlayedRecipient("ann"), PlayedRecipient("eve"), PlayedRecipient("joe")
    for day in range(3):
        assert morning(tmp_path, [ann, failing], 1, day).failures == ["bob fails."]
    morning(tmp_path, [], 2)  # By hand
    morning(tmp_path, [ann, eve], 2)
    morning(tmp_path, [ann, eve, joe], 3)
    assert [news_of(one) for one in (ann, eve, joe)] == [[1, 2, 3], [1, 2, 3], [3]]
    assert sum("bob fails." in line for line in ann.lines) == 1


def test_news_that_did_not_fit_into_the_first_part_still_arrive_once(tmp_path: Path) -> None:
    ann = PlayedRecipient("ann", takes=1, max_lines=3)
    assert morning(tmp_path, [ann], 6).failures
    ann.takes = 9
    assert not morning(tmp_path, [ann], 7).failures
    assert news_of(ann) == [1, 2, 3, 4, 5, 6, 7]


def test_mailboxes_go_on_where_their_line_stood_in_0_16(tmp_path: Path, monkeypatch) -> None:
    readers = {"line": Told(until_ms=1), TERMINAL: Told(until_ms=3)}
    reported_path(tmp_path / "a.hvrec").write_bytes(msgspec.json.encode(readers))
    recipients = [PlayedRecipient(key) for key in ("ann", "bob")]
    monkeypatch.setattr(mailing, "heirs_of_0_16", lambda *_: {"ann": "line", "bob": "line"})
    morning(tmp_path, recipients, 3)
    assert list(map(news_of, recipients)) == [[2, 3], [2, 3]]


def test_file_that_can_not_be_written_is_told_without_other_news(tmp_path: Path) -> None:
    ann = PlayedRecipient("ann")
    assert morning(tmp_path / "missing", [ann], 0).why_unsaved in ann.lines


def test_kill_during_one_delivery_repeats_no_other(tmp_path: Path) -> None:
    class Killed(PlayedRecipient):
        def deliver(self, message: Message) -> None:
            raise SystemExit

    ann, bob = PlayedRecipient("ann"), PlayedRecipient("bob")
    with pytest.raises(SystemExit):
        morning(tmp_path, [ann, Killed("bob")], 1)
    morning(tmp_path, [ann, bob], 2)
    assert news_of(ann) == news_of(bob) == [1, 2]


def test_only_a_passing_failure_is_tried_again_for_a_while(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    ann, bob = (PlayedRecipient(key, takes=0, fails_as=FailureKind.PASSING) for key in ("ann-1", "bob-1"))
    eve = PlayedRecipient("eve-1", takes=0)
    slept = []

    def sleep(seconds: float) -> None:
        slept.append(seconds)
        ann.takes = eve.takes = 9

    monkeypatch.setattr(queues, "time", SimpleNamespace(monotonic=lambda: sum(slept), sleep=sleep))
    assert morning(tmp_path, [ann, bob, eve], 1, retry_seconds=(20, 900)).failures == ["bob-1 fails.", "eve-1 fails."]
    assert (news_of(ann), slept) == ([1], [20, 880])


def test_rejected_report_is_told_of_and_blocks_no_later_one(tmp_path: Path) -> None:
    ann = PlayedRecipient("ann", rejects="OFFICE")
    (failure,) = morning(tmp_path, [ann], 1).failures
    assert "set aside" in failure
    ann.rejects = ""
    morning(tmp_path, [ann], 2)
    assert (ann.subjects[0], news_of(ann)) == ("hvgui: A message for you was rejected", [2])


def test_both_files_of_0_17_become_one(tmp_path: Path) -> None:
    readers = {"bob": Told(until_ms=1), TERMINAL: Told(until_ms=3)}
    part = Message("Continued", ("  news 1",), Rating.BAD)
    second = {"waiting": {"bob": [part]}, "failures": {"bob": {"since_ms": 0, "why": ""}}, "listed": ["bob"]}
    for suffix, content in (("reported", readers), ("undelivered", second)):
        (tmp_path / f"a.hvrec-{suffix}").write_bytes(msgspec.json.encode(content))
    eve = PlayedRecipient("eve")
    morning(tmp_path, [], 3)  # By hand
    morning(tmp_path, [eve], 3)
    assert (news_of(eve), [path.name for path in tmp_path.glob("a.*")]) == ([1, 2, 3], ["a.hvrec-reported"])
