"""Changes two defaults of this process before its first delivery. A program that only imports hvgui keeps its own."""

import smtplib
from collections.abc import Callable
from functools import cache
from typing import Any, override

import truststore

_sign_in_with_ascii = smtplib.SMTP.auth


@cache
def prepare_connections() -> None:
    """Trust the system's certificates, which include a company's own, and allow any letter in a password."""
    truststore.inject_into_ssl()
    smtplib.SMTP.auth = _sign_in_with_utf8  # type: ignore[method-assign,assignment]


class _Utf8Text(str):
    """smtplib encodes a login as ASCII, although RFC 4616 prescribes UTF-8."""

    __slots__ = ()

    @override
    def encode(self, encoding: str = "", errors: str = "strict") -> bytes:
        return super().encode("utf-8", errors)


def _sign_in_with_utf8(smtp: smtplib.SMTP, mechanism: str, answer: Callable[..., str | None], **options: Any) -> Any:
    def utf8_answer(challenge: bytes | None = None) -> Any:
        text = answer(challenge)
        return None if text is None else _Utf8Text(text)

    smtp.password = _Utf8Text(smtp.password)
    return _sign_in_with_ascii(smtp, mechanism, utf8_answer, **options)
