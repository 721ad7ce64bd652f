"""How deliveries connect: with the system's certificates, and with any letter in a mail server's password."""

import smtplib
from collections.abc import Callable
from contextlib import ExitStack
from functools import cache, partial
from typing import Any, Self, override

import truststore
from apprise.plugins.email import base as mail_plugin
from apprise.plugins.email.smtp import AppriseSMTPController


@cache
def prepare_connections() -> None:
    """Trust the system's certificates, which include a company's own, and let Apprise sign in with UTF-8.

    It's called before the first delivery, so a program that only imports hvgui keeps its defaults.
    """
    truststore.inject_into_ssl()
    mail_plugin.AppriseSMTPController = _MailSession  # type: ignore[attr-defined]  # Apprise has no option for it.


class _MailSession(AppriseSMTPController):
    """Lets Apprise connect, and signs in by itself."""

    @override
    def __enter__(self) -> Self:
        user = self.user
        self.user = None
        super().__enter__()
        if user and self.password:
            with ExitStack() as on_failure:
                on_failure.push(self)
                _sign_in(self._socket, user, self.password)
                on_failure.pop_all()
        return self


class _Utf8Text(str):
    """smtplib encodes a login as ASCII, although RFC 4616 prescribes UTF-8."""

    __slots__ = ()

    @override
    def encode(self, encoding: str = "", errors: str = "strict") -> bytes:
        return super().encode("utf-8", errors)


def _sign_in(connection: Any, user: str, password: str) -> None:
    connection.auth = partial(_answer_in_utf8, connection)
    connection.login(user, _Utf8Text(password))


def _answer_in_utf8(connection: smtplib.SMTP, mechanism: str, answer: Callable[..., str | None], **options: Any) -> Any:
    def utf8_answer(challenge: bytes | None = None) -> Any:
        text = answer(challenge)
        return None if text is None else _Utf8Text(text)

    return smtplib.SMTP.auth(connection, mechanism, utf8_answer, **options)
