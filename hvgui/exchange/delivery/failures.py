"""Says why a delivery has failed. Errors and servers may quote a secret, so only their kinds and numbers are used."""

import smtplib
import socket
import ssl
from collections.abc import Iterator
from http import HTTPStatus

_BUSY_CODES = (421, 432)
_LOGIN_NEEDED_CODE = 530
_UNKNOWN = "its service hasn't taken the message. Check the address and its token"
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


def is_busy(error: BaseException | None) -> bool:
    """Return whether a mail server has turned a connection away for now, as when it has too many."""
    return _smtp_code(error) in _BUSY_CODES


def failure_reason(error: BaseException | None, http_status: int | None = None) -> str:
    """Return the cause and the remedy, to follow "because"."""
    if http_status in (HTTPStatus.UNAUTHORIZED, HTTPStatus.FORBIDDEN):
        return f"the login was refused with error {http_status}. Check the address's token or password"
    if http_status is not None:
        return f"its server has answered with error {http_status}. Check the address and its token"
    code = _smtp_code(error)
    if is_busy(error):
        return f"its server turns the connection away for now, with error {code}"
    if code == _LOGIN_NEEDED_CODE:
        return "its server demands a login or encryption. Enter an account and its password, and use STARTTLS"
    causes = list(_causes(error))
    reasons = (reason for kind, reason in _REASONS.items() if any(isinstance(cause, kind) for cause in causes))
    return next(reasons, _UNKNOWN).format(code=code)


def _smtp_code(error: BaseException | None) -> int | None:
    if isinstance(error, smtplib.SMTPRecipientsRefused):
        return min(code for code, _ in error.recipients.values())
    return error.smtp_code if isinstance(error, smtplib.SMTPResponseException) else None


def _causes(error: BaseException | None) -> Iterator[BaseException]:
    """Libraries wrap the socket's error in their own."""
    while error is not None:
        yield error
        error = error.__cause__ or error.__context__
