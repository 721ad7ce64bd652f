"""Writes PowerShell so that it survives being pasted into a console.

A console runs pasted lines one by one. It goes on after an error, and answers a question with the next line. So several
statements only leave the program as one block, which the console reads to its end before it runs any of it.
"""

import re
from collections.abc import Iterable

from hvgui.requests.core.cmdlet_modules import qualified
from hvgui.requests.core.powershell import commands_of, steps

_BLOCK_START = "& {\n    $ErrorActionPreference = 'Stop'\n"
_COMMENTED_BLOCK = re.compile(rf"(?:#.*\n)*{re.escape(_BLOCK_START)}")
_QUOTES = "'\u2018\u2019\u201a\u201b"
_NOT_CODE = re.compile(
    rf"""
    (?<!\S)\#.* | "(?:[^"`\n]|`.)*"
    | [{_QUOTES}] (?P<literal>(?:[^{_QUOTES}]|[{_QUOTES}]{{2}})*) [{_QUOTES}]
    """,
    re.VERBOSE,
)
"""A comment, a string in double quotes, or a literal."""
_DOUBLED_QUOTE = re.compile(f"([{_QUOTES}])\\1")
_ESCAPES = {"\n": "`n", "\r": "`r", "\t": "`t", "`": "``", "$": "`$", '"': '`"'}


def statement_count(text: str) -> int:
    """Return the number of lines with commands. A line counts once more for each semicolon in its code."""
    codes = (_NOT_CODE.sub("", line).strip() for line in commands_of(text))
    return sum(1 + code.count(";") for code in codes if code)


def is_block(text: str) -> bool:
    """Return whether a text is the result of `as_block`, with or without lines of comment above it."""
    return _COMMENTED_BLOCK.match(text) is not None


def as_block(lines: Iterable[str]) -> str:
    """Return lines as one statement that stops at the first error. Its variables and functions end with it."""
    return _BLOCK_START + steps(*(f"    {line}" for line in lines if line.strip()), "}")


def as_one_line(commands: Iterable[str]) -> str:
    """Return commands as a one-line block that stops at the first error. The commands can't have comments."""
    return f"& {{ $ErrorActionPreference = 'Stop'; {'; '.join(commands)} }}"


def as_one_statement(text: str) -> str:
    """Return a block if a text has several statements, and otherwise the text itself."""
    if is_block(text) or statement_count(text) <= 1:
        return text
    return as_block(commands_of(text))


def for_console(text: str) -> str:
    """Return PowerShell as it's copied: one statement, whose cmdlets have their modules, and that can be typed."""
    return as_one_statement(qualified(with_typable_literals(text)))


def line_for_console(commands: Iterable[str]) -> str:
    """Return commands as one line that can be typed into a console. The commands can't have comments."""
    return qualified(with_typable_literals(as_one_line(commands)))


def with_typable_literals(text: str) -> str:
    """Return commands whose string literals spell out the characters that a console would take for keys, or drop.

    A pasted tab completes a word, and typographic quotes and dashes get lost, as PSReadLine's users report.
    """
    return _NOT_CODE.sub(_typable, text)


def typable_comment(text: str) -> str:
    """Return a comment of one line. A question mark replaces what would end it, or what a console takes for a key."""
    return "# " + "".join(character if _is_typable(character) else "?" for character in text)


def _typable(found: re.Match[str]) -> str:
    literal = found["literal"]
    if literal is None or all(map(_is_typable, literal)):
        return found[0]
    text = _DOUBLED_QUOTE.sub(r"\1", literal)
    return '"' + "".join(map(_in_double_quotes, text)) + '"'


def _is_typable(character: str) -> bool:
    return " " <= character <= "~" or character.isalpha()


def _in_double_quotes(character: str) -> str:
    if character in _ESCAPES:
        return _ESCAPES[character]
    # `commands_of` would take these two for the start of a literal or a comment.
    if _is_typable(character) and character not in "'#":
        return character
    if ord(character) > 0xFFFF:
        return f"$([char]::ConvertFromUtf32(0x{ord(character):X}))"
    return f"$([char] 0x{ord(character):X})"
