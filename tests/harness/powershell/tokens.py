"""Splits PowerShell into strings, comments and code.

It follows the language specification (2.2, 2.3) and about_Quoting_Rules. Typographic quotes count as quotes, and a
quote ends a string unless it's doubled. `#` starts a comment only where a token can start, and the comment ends with
the line. Other Unicode line separators also end it here, because a program might convert them when text is pasted.
"""

from typing import NamedTuple

SINGLE, DOUBLE = "'\u2018\u2019\u201a\u201b", '"\u201c\u201d\u201e'
LINE_ENDS = "\r\n\u0085\u2028\u2029"
_APART = "{}();,|&"


class Token(NamedTuple):
    """A token: `string` (verbatim), `expandable` (in double quotes, where variables and commands are evaluated),
    `comment` or `code`."""

    kind: str
    text: str


class UnfinishedError(ValueError):
    """A string has no closing quote."""


def tokens(text: str) -> list[Token]:
    """Return the tokens of a text. Raises UnfinishedError."""
    found: list[Token] = []
    place = 0
    while place < len(text):
        letter = text[place]
        if letter.isspace():
            place += 1
        elif letter == "#":
            end = next((at for at in range(place, len(text)) if text[at] in LINE_ENDS), len(text))
            found.append(Token("comment", text[place:end]))
            place = end
        elif letter in SINGLE:
            inside, place = _string(text, place + 1, SINGLE)
            found.append(Token("string", inside))
        elif letter in DOUBLE:
            inside, place = _string(text, place + 1, DOUBLE)
            found.append(Token("expandable", inside))
        elif letter in _APART:
            found.append(Token("code", letter))
            place += 1
        else:
            end = place
            while end < len(text) and not text[end].isspace() and text[end] not in SINGLE + DOUBLE + _APART:
                end += 2 if text[end] == "`" else 1
            found.append(Token("code", text[place:end]))
            place = end
    return found


def _string(text: str, place: int, quotes: str) -> tuple[str, int]:
    """Return the content of a string and the position after it. A doubled quote stands for the second one."""
    inside = ""
    while place < len(text):
        letter, follower = text[place], text[place + 1 : place + 2]
        if letter == "`" and quotes is DOUBLE:
            inside, place = inside + follower, place + 2
        elif letter not in quotes:
            inside, place = inside + letter, place + 1
        elif follower and follower in quotes:
            inside, place = inside + follower, place + 2
        else:
            return inside, place + 1
    raise UnfinishedError(text)
