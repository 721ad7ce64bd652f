"""Writes the address of a mail account from its parts, so that nobody has to know how its signs are escaped."""

import enum
import re
from typing import NamedTuple, Self
from urllib.parse import quote, unquote, urlsplit

from hvgui.exchange.delivery.misreadings import misread_login, misread_options, options_of, scheme_of

_SERVER = re.compile(r"[\w-]+(\.[\w-]+)*|\[[0-9a-f:]+\]", re.ASCII | re.IGNORECASE)
_MAILBOX = re.compile(r"[^@\s<>,;]+@[\w-]+(\.[\w-]+)+")


class Encryption(enum.Enum):
    """How the connection to a mail server is protected. The values are Apprise's."""

    STARTTLS = "starttls"
    TLS = "ssl"
    NONE = "insecure"


USUAL_PORTS = {Encryption.STARTTLS: 587, Encryption.TLS: 465, Encryption.NONE: 25}
_ENCRYPTION_OF_SCHEME = {"mailto": Encryption.NONE, "mailtos": Encryption.STARTTLS}


class MailAccount(NamedTuple):
    """What the form asks for."""

    server: str
    port: int
    encryption: Encryption
    account: str
    password: str
    sender: str
    recipients: str
    """With commas, semicolons or spaces between them."""

    @classmethod
    def of(cls, address: str) -> Self | None:
        """Return the parts of an address. None: it isn't one of mail, or has more than the form could keep."""
        options = dict(options_of(address))
        usual_encryption = _ENCRYPTION_OF_SCHEME.get(scheme_of(address))
        if usual_encryption is None or misread_login(address) or misread_options(address, None):
            return None
        try:
            parts = urlsplit(address)
            encryption = Encryption(options.pop("mode", usual_encryption))
            port = parts.port or USUAL_PORTS[encryption]
        except ValueError:
            return None
        server = re.sub(r":\d+$", "", parts.netloc.rpartition("@")[2])
        login = unquote(parts.username or ""), unquote(parts.password or "")
        account = cls(server, port, encryption, *login, options.pop("from", ""), options.pop("to", ""))
        is_all = options.pop("smtp", server) == server and not options and not parts.path.strip("/")
        return account if is_all else None

    @property
    def _mailboxes(self) -> list[str]:
        return [mailbox for mailbox in re.split(r"[,;\s]+", self.recipients) if mailbox]

    def why_incomplete(self) -> str:
        """Return the first thing that has to be entered or changed. Empty: `address` can be used."""
        has_recipients = bool(self._mailboxes) and all(map(_MAILBOX.fullmatch, self._mailboxes))
        is_encrypted = self.encryption is not Encryption.NONE
        needs = (
            (_SERVER.fullmatch(self.server), "Enter the server's name without a port, such as mail.example.com."),
            (self.account or not self.password, "Enter the account that the password belongs to."),
            (self.password or not self.account, "Enter the password. A relay without a login needs no account."),
            (is_encrypted or not self.password, "The password would be sent unencrypted. Choose STARTTLS or TLS."),
            (_MAILBOX.fullmatch(self.sender), "Enter the sender's mailbox, such as hvgui@example.com."),
            (has_recipients, "Enter the recipients' mailboxes, such as ann@example.com, bob@example.com."),
        )
        return next((sentence for is_met, sentence in needs if not is_met), "")

    def address(self) -> str:
        """Return the line for the file of addresses."""
        scheme = "mailto" if self.encryption is Encryption.NONE else "mailtos"
        login = f"{quote(self.account, safe='')}:{quote(self.password, safe='')}@" if self.account else ""
        options = {
            "from": self.sender,
            "to": ",".join(self._mailboxes),
            "mode": self.encryption.value,
            # Without this, Apprise would replace the server and the account of providers that it knows.
            "smtp": self.server,
        }
        query = "&".join(f"{name}={quote(value, safe='@,')}" for name, value in options.items())
        return f"{scheme}://{login}{self.server}:{self.port}?{query}"
