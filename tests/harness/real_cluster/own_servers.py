"""A mail server and a web server on this computer's loopback, which keep what they get. Tests send to nothing else."""

import asyncio
import json
import socket
import ssl
import subprocess
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from email import message_from_bytes, policy
from email.message import EmailMessage
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

import pytest
from aiosmtpd.controller import Controller
from aiosmtpd.smtp import AuthResult

HOST = "127.0.0.1"


def free_port() -> int:
    with socket.socket() as probe:
        probe.bind((HOST, 0))
        return probe.getsockname()[1]


def trusted_context(folder: Path, monkeypatch: pytest.MonkeyPatch) -> ssl.SSLContext:
    """Return a server's context with a new certificate, which this process trusts."""
    key, certificate = folder / "key.pem", folder / "certificate.pem"
    request = "openssl req -x509 -newkey rsa:2048 -nodes -days 2 -subj /CN=tests -addext"
    try:
        files = ("-keyout", key, "-out", certificate)
        subprocess.run([*request.split(), f"subjectAltName=IP:{HOST}", *files], check=True, capture_output=True)
    except FileNotFoundError:
        pytest.skip("openssl is not installed")
    for variable in ("REQUESTS_CA_BUNDLE", "SSL_CERT_FILE"):
        monkeypatch.setenv(variable, str(certificate))
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certificate, key)
    return context


class MailServer:
    def __init__(self) -> None:
        self.port = free_port()
        self.mails: list[EmailMessage] = []
        self.passwords: list[bytes] = []
        self.refuses = False
        self.unknown: set[str] = set()
        """The mailboxes that are refused."""
        self.stalled: set[str] = set()
        """The mailboxes whose mail is taken without an answer, for as long as they are in here."""
        self.takes_login = True
        self.accounts: list[bytes] = []

    @property
    def address(self) -> str:
        return f"mailto://{HOST}:{self.port}?from=hvgui@example.com&to=admins@example.com"

    @property
    def subjects(self) -> list[str]:
        return [str(mail["Subject"]) for mail in self.mails]

    def text(self, number: int = -1) -> str:
        return self.mails[number].get_body(("plain",)).get_content()

    def page(self, number: int = -1) -> str:
        (attachment,) = self.mails[number].iter_attachments()
        return attachment.get_payload(decode=True).decode()

    def address_of(self, *mailboxes: str) -> str:
        return self.address.replace("admins@example.com", ",".join(mailboxes))

    def mails_to(self, mailbox: str) -> list[EmailMessage]:
        return [mail for mail in self.mails if mail["To"] == mailbox]

    async def handle_RCPT(self, _server, _session, envelope, mailbox: str, _options) -> str:
        if mailbox in self.unknown:
            return f"550 There is no {mailbox}"
        envelope.rcpt_tos.append(mailbox)
        return "250 OK"

    async def handle_DATA(self, _server, _session, envelope) -> str:
        if self.refuses:
            return "554 Refused"
        self.mails.append(message_from_bytes(envelope.content, policy=policy.default))
        while not self.stalled.isdisjoint(envelope.rcpt_tos):
            await asyncio.sleep(0.01)
        return "250 OK"

    def _sign_in(self, _server, _session, _envelope, _mechanism, login) -> AuthResult:
        self.passwords.append(login.password)
        self.accounts.append(login.login)
        return AuthResult(success=self.takes_login, handled=False)

    @contextmanager
    def running(self, tls: ssl.SSLContext | None = None) -> Iterator[MailServer]:
        # Windows' usual loop would claim this thread's signals, and can't release them from the server's thread.
        loop = asyncio.SelectorEventLoop()
        controller = Controller(
            self, HOST, self.port, loop, server_hostname="tests", tls_context=tls, authenticator=self._sign_in
        )
        controller.start()
        try:
            yield self
        finally:
            controller.stop()


class WebServer:
    def __init__(self) -> None:
        self.port = free_port()
        self.posts: list[dict] = []
        self.status = 200
        self.may_answer = threading.Event()
        """While it's clear, the server takes requests and doesn't answer."""
        self.may_answer.set()

    @property
    def address(self) -> str:
        return f"json://{HOST}:{self.port}/hook"

    @contextmanager
    def running(self, tls: ssl.SSLContext | None = None) -> Iterator[WebServer]:
        web = self

        class Handler(BaseHTTPRequestHandler):
            def do_POST(self) -> None:
                content = self.rfile.read(int(self.headers["Content-Length"]))
                if not web.may_answer.is_set():
                    web.may_answer.wait()
                    return
                if web.status == 200:
                    web.posts.append(json.loads(content))
                self.send_response(web.status)
                self.send_header("Location", self.path)
                self.end_headers()
                self.wfile.write(self.path.encode())  # Servers like to quote the request, with its token.

            def log_message(self, *_arguments: object) -> None:
                pass

        with HTTPServer((HOST, self.port), Handler) as server:
            if tls is not None:
                server.socket = tls.wrap_socket(server.socket, server_side=True)
            thread = threading.Thread(target=server.serve_forever, args=(0.01,))
            thread.start()
            try:
                yield self
            finally:
                self.may_answer.set()
                server.shutdown()
                thread.join()
