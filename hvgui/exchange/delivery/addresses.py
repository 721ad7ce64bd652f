"""The file of addresses: one on each line, and comments after `#`. They hold secrets, so no error quotes one."""

import re
from pathlib import Path

from hvgui.exchange.files.atomic_write import write_text_atomically
from hvgui.exchange.files.permissions import Privacy
from hvgui.exchange.files.replacing import any_file
from hvgui.exchange.files.text_encoding import DamagedTextError, decode_text

EXAMPLE = "mailto://relay.example.com?from=hvgui@example.com&to=admins@example.com"
_MAX_BYTES = 100_000
_MAIL = re.compile(r"mailtos?://", re.IGNORECASE)
_MAIL_PASSWORD = re.compile(r"[^:/?]*:((?:(?![?&](?:from|to|cc|bcc|user)=).)+)@(?=[\w.:\[\]-]+(?:[/?]|$))")
"""A password ends at the last @ before the mailboxes, so that one with an unescaped sign is covered too."""
_MAIL_OPTION = re.compile(r"[?&](?!(?:from|to|cc|bcc|reply|name|user|mode|smtp)=)[^=&]*=([^&]+)", re.IGNORECASE)
_SERVER_NAME = re.compile(r"[a-z0-9-]+(\.[a-z0-9-]+)+(:\d+)?([/?]|$)")


class AddressError(Exception):
    """The addresses can't be used. The message says which line is wrong, why, and what to do."""


def read_addresses(path: Path) -> str:
    """Return the text of a file of addresses. Raises AddressError."""
    try:
        with path.open("rb") as file:
            content = file.read(_MAX_BYTES + 1)
    except (OSError, ValueError) as error:
        # The name may be an address that was entered in the file's place.
        reason = getattr(error, "strerror", None) or "its name isn't valid"
        raise AddressError(
            f"Can't read the file of addresses: {reason.lower()}. Name a text file that has one address on each line."
        ) from None
    if len(content) > _MAX_BYTES:
        raise AddressError(f"{path.name} is too large for a file of addresses. Name a text file with one on each line.")
    try:
        return decode_text(content).text
    except DamagedTextError:
        raise AddressError(f"{path.name} isn't a text file. Save it as UTF-8, with one address on each line.") from None


def save_addresses(text: str, path: Path) -> None:
    """Write a file of addresses that only its owner can read. Raises OSError."""
    write_text_atomically((text.rstrip(), "\n"), path, Privacy.SECRET, any_file)


def numbered_addresses(text: str) -> list[tuple[int, str]]:
    """Return each address with the number of its line."""
    lines = enumerate((line.strip() for line in text.splitlines()), start=1)
    return [(number, line) for number, line in lines if line and not line.startswith("#")]


def secret_spans(line: str) -> list[tuple[int, int]]:
    """Return where a line may have secrets. Services put tokens anywhere, so only what is known to be none is left."""
    before, separator, _ = line.partition("://")
    if not separator:
        return []
    start = len(before + separator)
    if not _MAIL.search(before + separator):
        server = _SERVER_NAME.match(line, start)
        start = server.end() if server else start
        return [(start, len(line))] if start < len(line) else []
    password = _MAIL_PASSWORD.match(line, start)
    options = _MAIL_OPTION.finditer(line, password.end() if password else start)
    return [found.span(1) for found in (password, *options) if found]
