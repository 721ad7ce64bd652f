"""Has an installed hvgui send a report by mail and to a webhook. Both servers are on this computer's loopback."""

import contextlib
import logging
import ssl
import subprocess
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from tests.harness.real_cluster.own_servers import HOST, MailServer, WebServer

ADDRESS_FILE = "addresses.txt"
REPORT = ("report", "article-lab", "--notify", ADDRESS_FILE)
"""The arguments that send the report."""


@dataclass(frozen=True)
class Servers:
    """The two servers, while they run."""

    mail: MailServer
    web: WebServer

    def received(self) -> tuple[int, int]:
        """Return how many mails and how many calls of the webhook have arrived."""
        return len(self.mail.mails), len(self.web.posts)


def new_certificate(folder: Path) -> tuple[Path, ssl.SSLContext]:
    """Return a certificate that nobody trusts yet, and a server's context with it."""
    key, certificate = folder / "key.pem", folder / "trial.crt"
    request = f"openssl req -x509 -newkey rsa:2048 -nodes -days 2 -subj /CN=trial -addext subjectAltName=IP:{HOST}"
    subprocess.run([*request.split(), "-keyout", key, "-out", certificate], check=True, capture_output=True)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certificate, key)
    return certificate, context


@contextlib.contextmanager
def servers(folder: Path, tls: ssl.SSLContext | None = None) -> Iterator[Servers]:
    """Run both servers, and write their addresses into a folder."""
    logging.getLogger("mail.log").disabled = True  # aiosmtpd prints a traceback when a client refuses its certificate.
    with MailServer().running(tls) as mail, WebServer().running(tls) as web:
        addresses = [mail.address, web.address]
        if tls is not None:
            addresses = [mail.address.replace("://", "s://me:secret@"), web.address.replace("://", "s://")]
        (folder / ADDRESS_FILE).write_text("\n".join(addresses), encoding="utf-8")
        yield Servers(mail, web)
