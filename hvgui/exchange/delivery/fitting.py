"""Cuts a message to the size that a service takes. Lines without news may be left out. News go into further parts."""

import re
import textwrap
from collections.abc import Callable, Iterator, Sequence

from msgspec.structs import replace

from hvgui.exchange.delivery.message import Message

Fits = Callable[[Message], bool]
CUT_NOTE = "The rest doesn't fit into this message."
_SHORT_SUBJECT_CHARACTERS = 40
_JOINER = "\u2060"
"""An invisible sign that keeps two others from being read as one piece of markup."""
_TEAMS_ESCAPED = re.compile(r"[*\[\]]|(?<![^\W_])_|_(?![^\W_])")
_TEAMS_JOINED = re.compile(r"\\(?=[^\w\s]|_)|<(?=[\w/])|&(?=#?\w+;)|\{(?=\{)|^(?=[-+#>]|\d+[.)]\s)")


def parts_of(message: Message, fits: Fits) -> list[Message]:
    """Return the messages that have all the news of one, in order."""
    if fits(message):
        return [message]
    if (shortened := _without_some_lines(message, fits)) is not None:
        return [shortened]
    news = [line for row, line in enumerate(message.lines) if row not in message.dispensable_rows]
    short_subject = message.subject[:_SHORT_SUBJECT_CHARACTERS]
    if short_subject != message.subject:
        short_subject += "..."
    first = Message(message.subject, (), message.rating)
    further = replace(first, subject=f"Continued: {short_subject}")
    if not fits(first):
        first = replace(first, subject=short_subject)
        news.insert(0, message.subject)
    parts = [first]
    for piece in (piece for line in news for piece in _pieces(line, further, fits)):
        longer = replace(parts[-1], lines=(*parts[-1].lines, piece))
        if fits(longer):
            parts[-1] = longer
        else:
            parts.append(replace(further, lines=(piece,)))
    return parts


def _without_some_lines(message: Message, fits: Fits) -> Message | None:
    """Return the message with its news, and as many other lines as there is room for. None: the news don't fit."""

    def without(rows: Sequence[int]) -> Message:
        left_out = set(rows)
        lines = (line for row, line in enumerate(message.lines) if row not in left_out)
        return Message(message.subject, (*lines, CUT_NOTE), message.rating)

    rows = sorted(message.dispensable_rows)
    if not fits(without(rows)):
        return None
    while fits(without(rows[1:])) and rows:
        del rows[0]
    return without(rows)


def _pieces(line: str, empty: Message, fits: Fits) -> Iterator[str]:
    """Generate a line in pieces, each of which fits into a message of its own."""
    if len(line) <= _SHORT_SUBJECT_CHARACTERS or fits(replace(empty, lines=(line,))):
        yield line
        return
    for piece in textwrap.wrap(line, 2 * len(line) // 3, break_on_hyphens=False):
        yield from _pieces(piece, empty, fits)


def for_teams(line: str) -> str:
    """Return a line that Teams shows as it is. Its phone apps only remove a backslash before `[ ] ) * _`."""
    joined = _TEAMS_JOINED.sub(rf"\g<0>{_JOINER}", line)
    return _TEAMS_ESCAPED.sub(r"\\\g<0>", joined)
