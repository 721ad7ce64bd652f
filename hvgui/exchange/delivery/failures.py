"""Says why a delivery has failed. Errors and servers may quote a secret, so only their kinds and numbers are used."""

import enum
import smtplib
import socket
import ssl
from collections.abc import Iterator
from http import HTTPStatus
from typing import NamedTuple


class FailureKind(enum.Enum):
    """What may help after a delivery has failed."""

    PASSING = enum.auto()
    """Another try."""
    REJECTED = enum.auto()
    """Another message, because the server objects to this one's content."""
    LOGIN = enum.auto()
    """Another password. Further tries could lock the account."""
    LASTING = enum.auto()
    """A correction of the address or of the server."""


class Undelivered(NamedTuple):
    """Why a message wasn't taken."""

    why: str
    kind: FailureKind = FailureKind.LASTING


_PASSING_CODES = range(400, 500)
_LOGIN_NEEDED_CODE = 530
_TOO_LARGE_CODE = 552
_PASSING_STATUSES = (HTTPStatus.REQUEST_TIMEOUT, HTTPStatus.TOO_MANY_REQUESTS, *range(500, 600))
_REJECTING_STATUSES = (HTTPStatus.BAD_REQUEST, HTTPStatus.CONTENT_TOO_LARGE, HTTPStatus.UNPROCESSABLE_CONTENT)
_UNKNOWN = "its service hasn't taken the message. Check the address and its token"
_KINDS: dict[type[BaseException], FailureKind] = {
    **dict.fromkeys((TimeoutError, socket.gaierror, smtplib.SMTPServerDisconnected, OSError), FailureKind.PASSING),
    smtplib.SMTPAuthenticationError: FailureKind.LOGIN,
    smtplib.SMTPDataError: FailureKind.REJECTED,
}
"""The others of `_REASONS` last."""
_REASONS: dict[type[BaseException], str] = {
    ssl.SSLCertVerificationError: (
        "the server's certificate isn't trusted. Use the name that is in the certificate, and check that it hasn't "
        "expired, and that this computer trusts its authority"
    ),
    TimeoutError: "the connection has timed out. Check the server's name and port, the encryption, and any firewall",
    ssl.SSLError: "the connection couldn't be encrypted. Check that the port and the encryption belong together",
    socket.gaierror: "there is no connection, as the server's name wasn't found. Check the name, and any proxy",
    smtplib.SMTPAuthenticationError: (
        "the login was refused with error {code}. Check the account and its password, and that it may sign in by SMTP"
    ),
    smtplib.SMTPRecipientsRefused: (
        "its server has refused that mailbox with error {code}. Check that it exists, and that this computer may send "
        "to it"
    ),
    smtplib.SMTPSenderRefused: "its server has refused the sender's mailbox with error {code}. Check the sender",
    smtplib.SMTPDataError: "its server has refused the message with error {code}. See that server's log",
    smtplib.SMTPResponseException: "its server has refused the connection with error {code}. See that server's log",
    smtplib.SMTPServerDisconnected: (
        "its server has closed the connection. Check that the port and the encryption belong together"
    ),
    smtplib.SMTPException: "the connection offers no encryption, or no login. Check the port and the encryption",
    OSError: "there is no connection to its server. Check the server's name and port, and any firewall or proxy",
}
"""The first that applies counts, so a class comes before its base."""


def failure_of(error: BaseException | None, http_status: int | None = None) -> Undelivered:
    """Return the kind of a failure, and its cause and remedy in words that follow "because"."""
    if http_status is not None:
        return _failure_of_status(http_status)
    code = _smtp_code(error)
    if code in _PASSING_CODES:
        return Undelivered(f"its server can't take the message for now, with error {code}", FailureKind.PASSING)
    if code == _LOGIN_NEEDED_CODE:
        reason = "its server demands a login or encryption. Enter an account and its password, and use STARTTLS"
        return Undelivered(reason)
    causes = list(_causes(error))
    cause = next((kind for kind in _REASONS if any(isinstance(cause, kind) for cause in causes)), None)
    if cause is None:
        return Undelivered(_UNKNOWN)
    kind = FailureKind.REJECTED if code == _TOO_LARGE_CODE and cause is smtplib.SMTPSenderRefused else _KINDS.get(cause)
    return Undelivered(_REASONS[cause].format(code=code), kind or FailureKind.LASTING)


def _failure_of_status(status: int) -> Undelivered:
    if status in (HTTPStatus.UNAUTHORIZED, HTTPStatus.FORBIDDEN):
        kind = FailureKind.LOGIN if status == HTTPStatus.UNAUTHORIZED else FailureKind.LASTING
        return Undelivered(f"the login was refused with error {status}. Check the address's token or password", kind)
    if status in _PASSING_STATUSES:
        return Undelivered(f"its server can't take the message for now, with error {status}", FailureKind.PASSING)
    kind = FailureKind.REJECTED if status in _REJECTING_STATUSES else FailureKind.LASTING
    return Undelivered(f"its server has answered with error {status}. Check the address and its token", kind)


def _smtp_code(error: BaseException | None) -> int | None:
    if isinstance(error, smtplib.SMTPRecipientsRefused):
        return min(code for code, _ in error.recipients.values())
    return error.smtp_code if isinstance(error, smtplib.SMTPResponseException) else None


def _causes(error: BaseException | None) -> Iterator[BaseException]:
    """Libraries wrap the socket's error in their own."""
    while error is not None:
        yield error
        error = error.__cause__ or error.__context__
