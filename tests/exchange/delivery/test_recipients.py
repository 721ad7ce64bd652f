"""Addresses are checked, and messages reach a mail server and a web server on this computer as plain text."""

import io
import json
import logging
import os
import re
import smtplib
import subprocess
import sys
from pathlib import Path
from unittest.mock import Mock

import pytest

from hvgui.cluster.results.rating import Rating
from hvgui.exchange.delivery import refused_logins
from hvgui.exchange.delivery.addresses import AddressError, secret_spans
from hvgui.exchange.delivery.backlog import BadLine
from hvgui.exchange.delivery.failures import FailureKind, failure_of
from hvgui.exchange.delivery.mail_account import Encryption, MailAccount
from hvgui.exchange.delivery.message import Message
from hvgui.exchange.delivery.queues import queues_of
from hvgui.exchange.delivery.recipients import Recipient, addressees_in, recipients_in, recipients_of
from tests.harness.real_cluster.own_servers import HOST, MailServer, WebServer, trusted_context

NAME = "<at>Zoë</at> *x* [a](b) &amp; @everyone"
SECRET = "s3cretValue"  # noqa: S105  made up
MESSAGE = Message(f"OFFICE: {NAME} failed\r\nBcc: x@example.com", (f"{NAME} is down.",), Rating.BAD, "<p>Zoë</p>")


@pytest.fixture(autouse=True)
def _without_proxy_or_pauses(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("apprise.NotifyBase.request_rate_per_sec", 0)
    monkeypatch.setenv("no_proxy", HOST)


@pytest.mark.slow
def test_mail_has_names_as_text_and_the_page_attached() -> None:
    with MailServer().running() as server:
        assert Recipient(server.address, 1).deliver(MESSAGE) is None
    assert server.subjects == [f"OFFICE: {NAME} failed??Bcc: x@example.com"]
    assert server.mails[0]["Bcc"] is None
    assert server.mails[0].get_body(("html",)) is None
    assert server.text().strip() == f"{NAME} is down."
    assert server.page() == "<p>Zoë</p>"


@pytest.mark.slow
def test_card_has_names_as_text_and_fits(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    long = Message(MESSAGE.subject, tuple(f"LARK-HV{row} (C:\\Ü_1) is down." for row in range(400)), Rating.BAD)
    with WebServer().running(trusted_context(tmp_path, monkeypatch)) as server:
        monkeypatch.delenv("REQUESTS_CA_BUNDLE")  # Only the system's certificates have it.
        assert Recipient(f"workflows://{HOST}:{server.port}/flow/{SECRET}", 1).deliver(long) is None
    cards = [post["attachments"][0]["content"] for post in server.posts]
    (block,) = cards[0]["body"]  # No picture from the internet, and no title, which Apprise wouldn't escape
    assert "entities" not in cards[0]["msteams"]
    assert "@everyone" not in block["text"]
    lines = [line for card in cards for line in card["body"][0]["text"].split("\n\n")[1:]]
    assert (len(cards), lines) == (2, list(long.lines))
    assert all(len(json.dumps(post)) < 14_000 for post in server.posts)


@pytest.mark.slow
@pytest.mark.filterwarnings("ignore:Session.login_data is deprecated")
def test_password_travels_encrypted_or_not_at_all(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, caplog) -> None:
    caplog.set_level(logging.ERROR, "mail.log")
    server = MailServer()
    recipient = Recipient(server.address.replace("mailto://", f"mailtos://me:{SECRET}@"), 1)
    with server.running():
        assert "Can't deliver" in recipient.deliver(MESSAGE).why, "This server offers no encryption."
    assert server.passwords == []
    with server.running(trusted_context(tmp_path, monkeypatch)):
        assert recipient.deliver(MESSAGE) is None
    assert server.passwords == [SECRET.encode()]


@pytest.mark.parametrize(
    "address",
    [
        f"mailto://me:{SECRET}@{HOST}?from=a@example.com",
        f"mailto://{HOST}?from=a@example.com&user=me&pass={SECRET}",
        f"mailtos://me:{SECRET}@{HOST}?from=a@example.com&mode=insecure",
        f"json://me:{SECRET}@{HOST}",
        f"json://{HOST}?+Authorization={SECRET}",
        f"ntfy://{HOST}/topic?token=tk_{SECRET}",
        f"gotify://{HOST}/{SECRET}",
        f"nonsense://{SECRET}",
        SECRET,
    ],
)
def test_unsafe_or_unknown_address_is_refused_by_its_line(address: str) -> None:
    with pytest.raises(AddressError, match=r"[Ll]ine 3 ") as refusal:
        recipients_in(f"# ours\n\n{address}\n")
    assert SECRET not in str(refusal.value)


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
def test_file_is_read_as_windows_saves_it(encoding: str, tmp_path: Path) -> None:
    path = tmp_path / "addresses.txt"
    path.write_bytes(f"json://{HOST}/a\r\n# Zoë\r\n json://{HOST}/b \r\njson://{HOST}/a\r\n".encode(encoding))
    assert len({recipient.key for recipient in recipients_of(path)}) == len(recipients_of(path)) == 2


def test_address_in_the_place_of_the_file_is_not_repeated() -> None:
    with pytest.raises(AddressError) as refusal:
        recipients_of(Path(f"mailtos://me:{SECRET}@{HOST}"))
    assert SECRET not in str(refusal.value)


def test_web_server_that_is_down_slow_or_refuses_fails_without_the_token(caplog, capfd, monkeypatch) -> None:
    caplog.set_level(logging.DEBUG)
    log = io.StringIO()
    monkeypatch.setattr(logging.root, "handlers", [logging.StreamHandler(log)])
    server = WebServer()
    recipient = Recipient(f"{server.address}/{SECRET}", 4)
    failures = [recipient.deliver(MESSAGE).why]
    with server.running():
        for server.status in (403, 302):
            failures.append(recipient.deliver(MESSAGE).why)
        server.status = 200
        server.may_answer.clear()
        failures.append(Recipient(f"{server.address}/{SECRET}?rto=0.05", 4).deliver(MESSAGE).why)
    assert all(failure.startswith("Can't deliver to the address in line 4 (JSON)") for failure in failures)
    assert "error 403" in failures[1]
    assert SECRET not in f"{failures} {log.getvalue()} {capfd.readouterr()}"


def test_failure_of_a_mail_names_the_connection_the_message_or_the_mailbox() -> None:
    server = MailServer()
    ann, bob = recipients_in(server.address_of("ann@example.com", "bob@example.com"))
    assert "there is no connection" in ann.deliver(MESSAGE).why
    server.unknown.add("bob@example.com")
    with server.running():
        assert ann.deliver(MESSAGE) is None
        refusal = bob.deliver(MESSAGE).why
        server.refuses = True
        assert "refused the message with error 554" in ann.deliver(MESSAGE).why
    assert refusal.startswith("Can't deliver to bob@example.com in line 1 because its server has refused that mailbox")
    with WebServer().running() as mute:  # It waits for a request, and so never greets.
        slow = Recipient(f"mailto://{HOST}:{mute.port}?from=a@example.com&cto=0.05", 1)
        assert "the connection has timed out" in slow.deliver(MESSAGE).why


@pytest.mark.slow
@pytest.mark.filterwarnings("ignore:Session.login_data is deprecated")
def test_form_signs_in_with_any_password_and_failures_name_login_or_certificate(tmp_path, monkeypatch, caplog) -> None:
    caplog.set_level(logging.CRITICAL, "mail.log")
    server = MailServer()
    form = MailAccount(HOST, server.port, Encryption.STARTTLS, "", "", "hv@example.com", "o'neil+hv@example.com")
    logins = [("hv@example.com", "a@b:c/d#e?f&g=h"), ("CORP\\hv", " %41 + \\;,"), ("zoë", "pä§€"), ("hv", "::@@")]
    with server.running(trusted_context(tmp_path, monkeypatch)), WebServer().running() as plain:
        for account, password in logins:
            (recipient,) = recipients_in(form._replace(account=account, password=password).address())
            assert recipient.deliver(MESSAGE) is None
            assert MailAccount.of(recipient.address) == form._replace(account=account, password=password)
        assert list(zip(server.accounts, server.passwords, strict=True)) == [tuple(map(str.encode, x)) for x in logins]
        assert len(server.mails_to(form.recipients)) == len(logins)
        assert smtplib.SMTP.auth.__module__ == "smtplib", "other mail of this process isn't affected"
        server.takes_login = False
        assert "the login was refused with error 535" in recipient.deliver(MESSAGE).why
        assert "couldn't be encrypted" in Recipient(f"jsons://{HOST}:{plain.port}", 1).deliver(MESSAGE).why
    (recipient,) = recipients_in(form.address())
    other_folder = tmp_path / "other"
    other_folder.mkdir()
    untrusted = trusted_context(other_folder, monkeypatch)
    trusted_context(tmp_path, monkeypatch)
    with server.running(untrusted), WebServer().running(untrusted) as web:
        for distrusting in (recipient, Recipient(f"jsons://{HOST}:{web.port}", 1)):
            assert "certificate isn't trusted" in distrusting.deliver(MESSAGE).why


@pytest.mark.parametrize(
    ("change", "why"),
    [
        ({}, ""),
        ({"server": "mail.example.com:25"}, "without a port"),
        ({"account": ""}, "Enter the account"),
        ({"password": ""}, "Enter the password"),
        ({"encryption": Encryption.NONE}, "unencrypted"),
        ({"sender": "hv"}, "sender"),
        ({"recipients": "ann@example.com, bob"}, "recipients"),
    ],
)
def test_form_says_what_is_missing(change: dict, why: str) -> None:
    form = MailAccount("gmail.com", 465, Encryption.TLS, "hv", SECRET, "hv@example.com", "a@example.com;b@example.com")
    sentence = form._replace(**change).why_incomplete()
    assert (why in sentence, bool(why)) == (True, bool(sentence))
    assert len(recipients_in(form.address())) == 2


@pytest.mark.parametrize(
    ("address", "rule"),
    [
        *((f"mailtos://hv:{SECRET}{sign}x@{HOST}?from=a@example.com", "write @ as %40") for sign in "@:/?#"),
        (f"mailtos://hv@example.com:{SECRET}@{HOST}?from=a@example.com", "write @ as %40"),
        (f"mailtos://hv:123/{SECRET}@{HOST}:587?from=a@example.com", "/ as %2F"),
        (f"ntfys://hv:{SECRET}@x@{HOST}/topic", "write @ as %40"),
        (f"mailtos://{HOST}?from=a@example.com&user=hv&pass=x&{SECRET}", "write & as %26"),
        (f"mailto://{HOST}?from=a@example.com&to=b@example.com&To=c@example.com", "second to="),
        (f"mailto://{HOST}?from=a@example.com&too=b@example.com", "unknown option"),
        (f"mailto://{HOST}?from=a@example.com&to=b@example.com,carl", "isn't a mailbox"),
        (f"mailto://{HOST}?from=a@example.com&to=b@example.com&cc=carl", "isn't a mailbox"),
    ],
)
def test_address_that_would_be_misread_is_refused_with_the_rule(address: str, rule: str) -> None:
    with pytest.raises(AddressError, match=rule) as refusal:
        recipients_in(address)
    assert SECRET not in str(refusal.value)


@pytest.mark.parametrize(
    ("address", "count"),
    [
        (f"mailto://{HOST}?from=a@example.com", 1),
        (f"mailto://{HOST}:25/b@example.com/c@example.com?from=a@example.com", 2),
        (
            f"mailto://{HOST}?from=a@example.com&to=Bo <b@example.com>&cc=B@example.com,c@example.com&bcc=d@a.org",
            3,
        ),
        ("azure://a@example.com/tenant/ab-cd-ef-gh/secret/b@example.com/c@example.com", 2),
        (f"ntfy://{HOST}/one/two", 2),
        ("tgram://123456789:abcdefg_hijklmnop/@channel", 1),
        (f"json://{HOST}:80/a@b?-to=x", 1),
    ],
)
def test_each_mailbox_or_channel_is_a_recipient(address: str, count: int) -> None:
    assert len({recipient.key for recipient in recipients_in(address)}) == count


def test_mistake_leaves_the_other_lines_and_mailboxes() -> None:
    text = f"nonsense\nmailto://{HOST}?from=a@example.com&to=b@example.com,carl\njson://{HOST}"
    assert [type(one) for one in addressees_in(text)] == [BadLine, Recipient, BadLine, Recipient]


def keys_of(password: str) -> list[str]:
    login = f"hv:{password}@{HOST}"
    lines = (
        f"mailtos://{login}?from=a@example.com&cc=b@example.com,c@example.com,d@example.com",
        f"ntfys://{login}/one/two",
        f"jsons://{HOST}?user=hv&pass={password}",
    )
    return [recipient.key for recipient in recipients_in("\n".join(lines))]


def test_key_leaves_out_the_password() -> None:
    assert keys_of("one") == keys_of("another")


@pytest.mark.slow
def test_key_is_the_same_in_every_process() -> None:
    program = f"from {__name__} import keys_of; print(*keys_of('one'))"
    for seed in "12":
        variables = os.environ | {"PYTHONHASHSEED": seed}
        printed = subprocess.check_output([sys.executable, "-c", program], env=variables, text=True)
        assert printed.split() == keys_of("one")


def test_mailbox_in_a_copy_gets_one_mail(monkeypatch: pytest.MonkeyPatch) -> None:
    envelopes = []
    connection = Mock()
    connection.sendmail = lambda _sender, mailboxes, *_rest, **_options: envelopes.append(list(mailboxes)) or {}
    monkeypatch.setattr(smtplib, "SMTP", lambda *_arguments, **_options: connection)
    for recipient in recipients_in(f"mailto://{HOST}?from=hv@a.com&to=ann@a.com&cc=bob@a.com&bcc=eve@a.com"):
        assert recipient.deliver(MESSAGE) is None
    assert envelopes == [["ann@a.com"], ["bob@a.com"], ["eve@a.com"]]


@pytest.mark.parametrize(
    ("error", "status", "kind"),
    [
        *((None, status, FailureKind.PASSING) for status in (408, 429, 500, 503)),
        *((None, status, FailureKind.REJECTED) for status in (400, 413)),
        (None, 401, FailureKind.LOGIN),
        (None, 404, FailureKind.LASTING),
        (TimeoutError(), None, FailureKind.PASSING),
        (ConnectionRefusedError(), None, FailureKind.PASSING),
        (smtplib.SMTPConnectError(432, ""), None, FailureKind.PASSING),
        (smtplib.SMTPRecipientsRefused({"ann": (451, b"")}), None, FailureKind.PASSING),
        (smtplib.SMTPRecipientsRefused({"ann": (550, b"")}), None, FailureKind.LASTING),
        (smtplib.SMTPDataError(451, ""), None, FailureKind.PASSING),
        (smtplib.SMTPDataError(554, ""), None, FailureKind.REJECTED),
        (smtplib.SMTPAuthenticationError(454, ""), None, FailureKind.PASSING),
        (smtplib.SMTPAuthenticationError(535, ""), None, FailureKind.LOGIN),
        (smtplib.SMTPNotSupportedError(), None, FailureKind.LASTING),
    ],
)
def test_kind_of_failure(error: Exception | None, status: int | None, kind: FailureKind) -> None:
    assert failure_of(error, status).kind is kind


def test_refused_login_is_only_repeated_after_an_hour_a_save_or_by_a_test(tmp_path: Path, monkeypatch) -> None:
    connection = Mock()
    connection.login.side_effect = smtplib.SMTPAuthenticationError(535, "")
    monkeypatch.setattr(smtplib, "SMTP", lambda *_arguments, **_options: connection)
    path = tmp_path / "addresses.txt"
    path.write_text(f"mailtos://hv:{SECRET}@{HOST}?from=hv@example.com&to=ann@example.com,bob@example.com")

    def logins_after(recipients: list) -> int:
        assert all("login was refused with error 535" in recipient.deliver(MESSAGE).why for recipient in recipients)
        return connection.login.call_count

    assert [logins_after(recipients_of(path)) for _ in range(2)] == [1, 1]
    assert logins_after(recipients_in(path.read_text())) == 2
    os.utime(path, (1e9, 1e9))
    assert logins_after(recipients_of(path)) == 3
    monkeypatch.setattr(refused_logins, "_PAUSE_SECONDS", 0)
    assert logins_after(recipients_of(path)[:1]) == 4


def test_recipients_of_one_server_share_a_queue() -> None:
    text = f"mailto://{HOST}?from=a@example.com&to=b@example.com,c@example.com\njson://{HOST}:1/a\njson://{HOST}:1/b"
    assert list(map(len, queues_of(recipients_in(f"{text}\njson://{HOST}:2")))) == [2, 2, 1]


@pytest.mark.parametrize(
    "marked",
    [
        "mailtos://hv:<a%23b>@mail.example.com:587?from=hv@example.com&to=a@example.com&mode=starttls",
        "mailtos://hv:<a/b?c@d>@mail.example.com?from=hv@example.com",
        "mailtos://mail.example.com?from=hv@example.com&user=hv&pass=<a@b>",
        "mailto://relay.example.com:25?from=hv@example.com&to=a@example.com",
        "https://hooks.example.com/<services/T0/B0/abc>",
        "# azure://<hv@example.com/tenant/app/secret/a@example.com>",
        "tgram://<123:abc/456>",
        "# Our relay",
    ],
)
def test_every_secret_is_covered(marked: str) -> None:
    line = re.sub("[<>]", "", marked)
    assert [line[start:end] for start, end in secret_spans(line)] == re.findall("<(.*?)>", marked)


@pytest.mark.parametrize("rest", ["?from=a@example.com&cc=b@example.com", "/b@example.com", ":x", "?mode=odd"])
def test_form_does_not_open_an_address_of_which_it_would_lose_a_part(rest: str) -> None:
    assert MailAccount.of(f"mailto://{HOST}{rest}") is None
