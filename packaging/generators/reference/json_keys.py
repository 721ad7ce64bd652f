"""Generates the guide's tables of JSON keys from the commands' help, whose form `hvgui/cli/json_keys.py` describes."""

import re
from typing import NamedTuple

from hvgui.cli.json_keys import SHARED_KEYS
from reference.table import markdown_table

JSON_BLOCK = re.compile(r"^(?P<title>JSON keys.*):\n(?P<rows>(?:  .*\n?)+)", re.MULTILINE)
_ENTRY = re.compile(r"(?P<name>[\w.\[\]]+)(?: \((?P<note>[^()]+)\))?(?P<end>, |: |$)")


class JsonObject(NamedTuple):
    """A row of the help. Both fields give each name its note, which can be empty."""

    paths: dict[str, str]
    """Where objects with these keys are. Empty: it's the output itself."""
    keys: dict[str, str]


def json_objects(rows: str) -> list[JsonObject]:
    """Return the rows of one block of the help."""
    return [_json_object(" ".join(row.split())) for row in re.split(r"\n(?=  \S)", rows)]


def _json_object(row: str) -> JsonObject:
    paths: dict[str, str] = {}
    keys: dict[str, str] = {}
    position = 0
    while position < len(row):
        entry = _ENTRY.match(row, position)
        if entry is None:
            raise ValueError(f"Expected a key, with its note in parentheses: {row[position:]}")
        keys[entry["name"]] = entry["note"] or ""
        if entry["end"] == ": ":
            paths, keys = keys, {}
        position = entry.end()
    return JsonObject(paths, keys)


def json_table(block: re.Match[str]) -> str:
    """Return the table of a match of `JSON_BLOCK`."""
    rows = [(_cell(row.paths) or "Top level", _cell(row.keys)) for row in json_objects(block["rows"])]
    return markdown_table(("In", block["title"]), rows)


def shared_json_keys() -> str:
    """Return the table of the objects that several commands print."""
    return "".join(map(json_table, JSON_BLOCK.finditer(SHARED_KEYS)))


def _cell(notes: dict[str, str]) -> str:
    return ", ".join(f"`{name}` ({note})" if note else f"`{name}`" for name, note in notes.items())
