"""Decodes text as Windows, PowerShell and spreadsheets save it: UTF-8, UTF-16 or the ANSI code page."""

from __future__ import annotations

import codecs
import locale
import re
import sys

import msgspec

from hvgui.cluster.values.units import MIB

_MARKS = (
    (codecs.BOM_UTF8, "utf-8"),
    (codecs.BOM_UTF32_LE, "utf-32-le"),
    (codecs.BOM_UTF32_BE, "utf-32-be"),
    (codecs.BOM_UTF16_LE, "utf-16-le"),
    (codecs.BOM_UTF16_BE, "utf-16-be"),
)
_USUAL_ANSI = "cp1252"


class DamagedTextError(ValueError):
    """Raised if a file violates the encoding that it starts with. `place` is the offset of the bad byte."""

    def __init__(self, encoding: str, place: int) -> None:
        super().__init__(f"it is {encoding.upper()} text that is damaged near byte {place:,}")
        self.encoding = encoding
        self.place = place


class TextBytes(msgspec.Struct, frozen=True):
    """A text as UTF-8 without a byte order mark."""

    utf8: bytes
    encoding: str
    """The encoding that the text was saved in."""
    is_guess: bool = False
    """The text is neither UTF-8 nor UTF-16, so the ANSI code page was assumed: accents may be wrong."""

    @property
    def text(self) -> str:
        """Return the decoded text."""
        return self.utf8.decode()


def as_utf8(data: bytes) -> TextBytes:
    """Return a file's text whatever encoding it is in.

    Raises DamagedTextError for UTF-16 that is truncated or mixed.
    """
    encoding, start = detect_encoding(data)
    if encoding == "utf-8":
        text = data[start:] if start else data
        if _is_utf8(text):
            return TextBytes(text, encoding)
        code_page = ansi_code_page()
        return TextBytes(text.decode(code_page, "replace").encode(), code_page, is_guess=True)
    try:
        return TextBytes(data[start:].decode(encoding).encode(), encoding)
    except (UnicodeDecodeError, UnicodeEncodeError) as error:
        raise DamagedTextError(encoding, error.start + start) from None


def ansi_code_page() -> str:
    """Return the code page that Windows programs use for plain text here, or the Western one on other systems."""
    code_page = locale.getencoding().lower() if sys.platform == "win32" else _USUAL_ANSI
    if re.fullmatch(r"cp(125\d|874|93[26]|949|950)", code_page):
        return code_page
    return _USUAL_ANSI


def detect_encoding(data: bytes) -> tuple[str, int]:
    """Return the encoding that the first bytes of a file indicate, or else UTF-8, and where its text begins."""
    for mark, encoding in _MARKS:
        if data.startswith(mark):
            return encoding, len(mark)
    # Without a mark, UTF-16 shows in the zero byte of a first letter that is ASCII.
    head = data[:2]
    if len(head) == 2 and 0 in head and head != b"\0\0":
        return ("utf-16-be" if head[0] == 0 else "utf-16-le"), 0
    return "utf-8", 0


def _is_utf8(data: bytes) -> bool:
    """Check the data in chunks, so that no second copy of the whole file is made."""
    decoder = codecs.getincrementaldecoder("utf-8")()
    try:
        for start in range(0, len(data), MIB):
            decoder.decode(data[start : start + MIB], final=start + MIB >= len(data))
    except UnicodeDecodeError:
        return False
    return True
