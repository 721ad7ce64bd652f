"""Addresses are checked, and messages reach a mail server and a web server on this computer as plain text."""

import io
import logging
from pathlib import Path

import pytest

from hvgui.cluster.results.rating import Rating
from hvgui.exchange.delivery.addresses import AddressError
from hvgui.exchange.delivery.message import Message
from hvgui.exchange.delivery.recipients import Recipient, recipients_in, recipients_of
from tests.harness.real_cluster.own_servers import HOST, MailServer, WebServer, trusted_context

NAME = "<at>Zoë</at> *x* [a](b) &amp; @everyone"
SECRET = "s3cretValue"  # noqa: S105  made up
MESSAGE = Message(f"OFFICE: {NAME} failed\r\nBcc: x@example.com", (f"{NAME} is down.",), Rating.BAD, "<p>Zoë</p>")


@pytest.fixture(autouse=True)
def _without_proxy(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("no_proxy", HOST)


@pytest.mark.extended
def test_mail_has_names_as_text_and_the_page_attached() -> None:
    with MailServer().running() as server:
        assert Recipient(server.address, 1).deliver(MESSAGE) == ""
    assert server.subjects == [f"OFFICE: {NAME} failed??Bcc: x@example.com"]
    assert server.mails[0]["Bcc"] is None
    assert server.mails[0].get_body(("html",)) is None
    assert server.text().strip() == f"{NAME} is down."
    assert server.page() == "<p>Zoë</p>"


@pytest.mark.thorough
def test_card_has_names_as_text_and_fits(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    long = Message(MESSAGE.subject, MESSAGE.lines * 100, Rating.BAD, MESSAGE.page)
    with WebServer().running(trusted_context(tmp_path, monkeypatch)) as server:
        assert Recipient(f"workflows://{HOST}:{server.port}/flow/{SECRET}", 1).deliver(long) == ""
    (post,) = server.posts
    card = post["attachments"][0]["content"]
    (block,) = card["body"]  # No picture from the internet, and no title, which Apprise wouldn't escape
    assert "entities" not in card["msteams"]
    assert block["text"].startswith("OFFICE: \\<at\\>Zoë\\</at\\> \\*x\\* \\[a\\]\\(b\\)")
    assert "@everyone" not in block["text"]
    assert 900 < len(block["text"]) <= 1000
    assert block["text"].endswith("into this message\\.")


@pytest.mark.thorough
@pytest.mark.filterwarnings("ignore:Session.login_data is deprecated")
def test_password_travels_encrypted_or_not_at_all(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, caplog) -> None:
    caplog.set_level(logging.ERROR, "mail.log")
    server = MailServer()
    recipient = Recipient(server.address.replace("mailto://", f"mailtos://me:{SECRET}@"), 1)
    with server.running():
        assert "Can't deliver" in recipient.deliver(MESSAGE), "This server offers no encryption."
    assert server.passwords == []
    with server.running(trusted_context(tmp_path, monkeypatch)):
        assert recipient.deliver(MESSAGE) == ""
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
    failures = [recipient.deliver(MESSAGE)]
    with server.running():
        for server.status in (403, 302):
            failures.append(recipient.deliver(MESSAGE))
        server.status = 200
        server.may_answer.clear()
        failures.append(Recipient(f"{server.address}/{SECRET}?rto=0.05", 4).deliver(MESSAGE))
    assert all(failure.startswith("Can't deliver to the address in line 4 (JSON)") for failure in failures)
    assert "error 403" in failures[1]
    assert SECRET not in f"{failures} {log.getvalue()} {capfd.readouterr()}"


def test_mail_server_that_is_down_slow_or_refuses_fails() -> None:
    server = MailServer()
    assert Recipient(server.address, 1).deliver(MESSAGE)
    server.refuses = True
    with server.running():
        assert Recipient(server.address, 1).deliver(MESSAGE)
    with WebServer().running() as mute:  # It waits for a request, and so never greets.
        assert Recipient(f"mailto://{HOST}:{mute.port}?from=a@example.com&cto=0.05", 1).deliver(MESSAGE)
