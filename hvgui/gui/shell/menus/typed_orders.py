"""Splits a search such as `migrate sql01 to node2` into the words of a command, its object and a destination."""

from collections.abc import Iterator
from typing import NamedTuple

_MAX_WORDS = 10
_LINKING_WORDS = frozenset({"to", "on", "of", "for", "from", "the", "vm", "node", "host", "volume", "-name", "-vmname"})
"""Words before a name, which may or may not belong to the command: `add disk to`, `shut down node`."""


class TypedOrder(NamedTuple):
    """One way to read a search."""

    command: str
    name: str
    is_unfinished: bool
    """Whether the name ends the search, so that more of it may be typed."""


def readings_of(wanted: str) -> Iterator[TypedOrder]:
    """Yield each run of words as the name of an object, with the other words as the command."""
    words = [word.strip("\"'") for word in wanted.casefold().split()]
    if len(words) > _MAX_WORDS:
        return
    for start in range(len(words)):
        for end in range(len(words), start, -1):
            name = " ".join(words[start:end])
            for before in _with_and_without_links(words[:start]):
                command = " ".join((*before, *words[end:]))
                if command:
                    yield TypedOrder(command, name, is_unfinished=end == len(words))


def split_destination(wanted: str) -> tuple[str, str]:
    """Return the search without a closing `to NAME`, and that name, which may still be empty."""
    order, found, destination = f"{wanted.casefold()} ".rpartition(" to ")
    if not found:
        return wanted, ""
    return order, destination.strip()


def _with_and_without_links(words: list[str]) -> Iterator[list[str]]:
    yield words
    while words and words[-1] in _LINKING_WORDS:
        words = words[:-1]
        yield words
