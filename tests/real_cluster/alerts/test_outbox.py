"""Each recipient gets each alert once and in order, whatever the others' servers do."""

import threading
from collections import Counter
from itertools import groupby
from pathlib import Path
from random import Random
from unittest.mock import ANY

import pytest

from hvgui.cluster.results.rating import Rating
from hvgui.exchange.delivery.backlog import Addressee, BadLine
from hvgui.exchange.delivery.failures import Undelivered
from hvgui.exchange.delivery.message import Message
from hvgui.exchange.delivery.recipients import recipients_in
from hvgui.real_cluster.alerts import outbox as alert_outbox
from hvgui.real_cluster.alerts.outbox import AlertOutbox, pause_seconds
from hvgui.real_cluster.alerts.told_causes import ToldCauses
from tests.harness.real_cluster.own_servers import HOST, MailServer, WebServer
from tests.harness.real_cluster.played_recipient import PlayedRecipient

HOUR_MS = 3_600_000


def alerts(*subjects: str) -> list[Message]:
    return [Message(subject, ("See the window.",), Rating.BAD) for subject in subjects]


def run(path: Path, recipients: list, *subjects: str, now_ms: int = 0) -> None:
    """Start anew, post some alerts, and try each recipient once."""
    outbox = AlertOutbox(path / "alerted", recipients, lambda _: None, lambda: now_ms)
    outbox.post(alerts(*subjects))
    outbox.deliver()


def test_others_hear_of_a_failure_once_in_their_next_message(tmp_path: Path) -> None:
    ann, bob = PlayedRecipient("ann"), PlayedRecipient("bob", takes=0)
    for subject in "abc":
        run(tmp_path, [ann, bob], subject)
    run(tmp_path, [ann, bob], now_ms=2 * HOUR_MS)
    assert ann.subjects == ["a", "b", "c"]
    assert sum("bob fails." in line for line in ann.lines) == 1


def test_others_hear_of_a_failure_after_an_hour_without_news(tmp_path: Path) -> None:
    ann = PlayedRecipient("ann")
    recipients = [ann, BadLine(1, "Line 2 is wrong.")]
    run(tmp_path, recipients)
    counts = []
    for now_ms in (HOUR_MS - 1, HOUR_MS, 2 * HOUR_MS):
        run(tmp_path, recipients, now_ms=now_ms)
        counts.append(len(ann.got))
    assert counts == [0, 1, 1]
    assert ann.lines[0].endswith("Line 2 is wrong.")


def test_server_that_was_down_for_all_is_no_news_afterward(tmp_path: Path) -> None:
    ann, bob = PlayedRecipient("ann", takes=0), PlayedRecipient("bob", takes=0)
    run(tmp_path, [ann, bob], "a", "b")
    ann.takes = bob.takes = 9
    run(tmp_path, [ann, bob], now_ms=2 * HOUR_MS)
    assert ann.got == bob.got == alerts("a", "b")


@pytest.mark.parametrize(
    ("keys", "got"),
    [
        ("ann-1 eve-1", ["", "a"]),  # Bob's address is corrected.
        ("ann-1 bob-1 eve-1", ["", "a", ""]),  # Eve only joins.
        ("ann-2 bob-2", ["", "a"]),  # Both move to another server.
        ("ann-2 eve-2", ["", "a"]),
    ],
)
def test_new_address_gets_what_its_predecessor_has_missed(tmp_path: Path, keys: str, got: list[str]) -> None:
    run(tmp_path, [PlayedRecipient("ann-1"), PlayedRecipient("bob-1", takes=0)], "a")
    recipients = [PlayedRecipient(key) for key in keys.split()]
    for _ in range(2):
        run(tmp_path, recipients)
    assert ["".join(recipient.subjects) for recipient in recipients] == got


@pytest.mark.parametrize(("rejects", "got"), [("bad", ["a", ANY, "b"]), (" ", ["a"])], ids=["one", "its notice too"])
def test_rejected_alert_is_only_set_aside_if_its_server_takes_others(tmp_path: Path, rejects: str, got: list) -> None:
    ann = PlayedRecipient("ann", rejects=rejects)
    troubles = []
    outbox = AlertOutbox(tmp_path / "alerted", [ann], troubles.append)
    outbox.post(alerts("a", "bad one", "b"))
    outbox.deliver()
    assert (ann.subjects, len(troubles), outbox.has_undelivered) == (got, 1, True)
    again = PlayedRecipient("ann")
    run(tmp_path, [again])
    assert again.subjects == ([] if "b" in got else ["bad one", "b"])


def test_part_that_has_arrived_is_not_repeated(tmp_path: Path) -> None:
    ann = PlayedRecipient("ann", takes=1, max_lines=1)
    outbox = AlertOutbox(tmp_path / "alerted", [ann], lambda _: None)
    outbox.post([Message("3 outages", ("a", "b", "c"), Rating.BAD)])
    outbox.deliver()
    ann.takes = 9
    run(tmp_path, [ann])
    assert ann.lines == ["a", "b", "c"]


def test_recipient_that_is_down_for_weeks_hears_that_alerts_were_dropped(tmp_path: Path, monkeypatch) -> None:
    monkeypatch.setattr(alert_outbox, "_MAX_WAITING", 2)
    ann = PlayedRecipient("ann")
    run(tmp_path, [ann], *"abcdef")
    assert ann.subjects == ["a", "hvgui: Older alerts were dropped", "e", "f"]


def test_tries_become_rarer_but_stay_within_15_minutes() -> None:
    assert [pause_seconds(tries) for tries in (1, 2, 3, 6, 5000)] == [30, 60, 120, 780, 780]


def test_start_tries_at_once_and_a_stalled_recipient_holds_up_no_other(tmp_path: Path) -> None:
    ann_has_both = threading.Event()

    class Slow(PlayedRecipient):
        def deliver(self, message: Message) -> Undelivered | None:
            return super().deliver(message) if ann_has_both.wait(30) else Undelivered("It has waited in vain.")

    class Quick(PlayedRecipient):
        def deliver(self, message: Message) -> Undelivered | None:
            if message.subject == "b":
                ann_has_both.set()
            return super().deliver(message)

    run(tmp_path, [PlayedRecipient(key, takes=0) for key in ("bob", "ann")], "a", "b")
    bob, ann = Slow("bob"), Quick("ann")
    outbox = AlertOutbox(tmp_path / "alerted", [bob, ann], lambda _: None)
    outbox.start()
    assert ann_has_both.wait(30)
    outbox.close()
    assert bob.subjects == ann.subjects == ["a", "b"]


@pytest.mark.parametrize("folder", ["", "missing"])
def test_cause_is_due_once_a_day_also_across_restarts(tmp_path: Path, folder: str) -> None:
    def is_due(cause: str, hours: int) -> bool:
        return ToldCauses(tmp_path / folder / "alerted").take_if_due(cause, 1e9 + 3600 * hours)

    assert is_due("No answer in 31 s.", 0)
    assert is_due("The disk is full.", 1)
    assert not is_due("No answer in 32 s.", 23)
    assert is_due("No answer in 31 s.", 24)
    assert not is_due("The disk is full.", 24)


class KilledError(BaseException):
    """The process is gone, and nothing after this is saved."""


class Mortal:
    """A real recipient, in a process that may be killed just before the server's answer is noted."""

    def __init__(self, recipient: Addressee, dice: Random, killed: threading.Event, hidden: Counter) -> None:
        self.key, self.server, self.parts_of = recipient.key, recipient.server, recipient.parts_of
        self._recipient, self._dice, self._killed, self._hidden = recipient, dice, killed, hidden
        self.may_be_killed = True

    def deliver(self, message: Message) -> Undelivered | None:
        if self._killed.is_set():
            raise KilledError
        why = self._recipient.deliver(message)
        if self.may_be_killed and self._dice.random() < 0.08:
            self._killed.set()
        is_killed = self._killed.is_set()
        self._hidden[self.key, message.subject] += "timed out" in str(why) or (is_killed and not why)
        if is_killed:
            raise KilledError
        return why


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(10))
def test_each_reader_gets_each_alert_in_order_and_twice_only_if_the_answer_was_hidden(seed, tmp_path, monkeypatch):
    monkeypatch.setenv("no_proxy", HOST)
    monkeypatch.setattr("apprise.NotifyBase.request_rate_per_sec", 0)
    dice = Random(seed)
    mailboxes = ["ann@example.com", "bob@example.com", "eve@example.com"]
    mail, web = MailServer(), WebServer()
    text = f"{mail.address_of(*mailboxes[:2])}&cc={mailboxes[2]}&cto=0.3\n{web.address}?rto=0.3"
    hidden: Counter = Counter()
    posted = []

    def restarted() -> tuple[AlertOutbox, list[Mortal]]:
        killed = threading.Event()
        mortals = [Mortal(one, Random(dice.random()), killed, hidden) for one in recipients_in(text)]
        return AlertOutbox(tmp_path / "alerted", mortals, lambda _: None), mortals

    outbox, mortals = restarted()
    with mail.running(), web.running():
        for step in range(16):
            mail.unknown = {mailbox for mailbox in mailboxes if dice.random() < 0.25}
            mail.stalled = {mailbox for mailbox in mailboxes if dice.random() < 0.06}
            mail.refuses = dice.random() < 0.15
            web.status = dice.choice((200, 200, 503))
            subjects = [f"Alert {step}.{number}" for number in range(dice.randrange(3))]
            posted += subjects
            outbox.post(alerts(*subjects))
            try:
                outbox.deliver()
            except KilledError:
                outbox, mortals = restarted()
            if dice.random() < 0.2:
                outbox, mortals = restarted()
        mail.unknown, mail.stalled, mail.refuses, web.status = set(), set(), False, 200
        for mortal in mortals:
            mortal.may_be_killed = False
        for _ in range(3):  # A busy computer may time out by itself.
            outbox.deliver()
    assert not outbox.has_undelivered
    arrived = [[str(one["Subject"]) for one in mail.mails_to(mailbox)] for mailbox in mailboxes]
    arrived.append([post["title"] for post in web.posts])
    for mortal, subjects in zip(mortals, arrived, strict=True):
        assert [subject for subject, _ in groupby(subjects)] == posted
        assert all(count <= 1 + hidden[mortal.key, subject] for subject, count in Counter(subjects).items())
    assert b"example.com" not in (tmp_path / "alerted").read_bytes()
