"""A table of a scenario that records the keys that its reader asks for, and how the guide writes such a key."""

from collections.abc import Mapping
from pathlib import Path

from hvgui.lab.scenarios.toml_tables import ANY_NUMBER, ANY_WHOLE, ScenarioText, Table

_TEXT_FORMATS = {"volume": "a volume", "switch": "a virtual switch", "slot": '"SCSI 0:3"'}
_MAX_CHOICES = 20
"""Only the models of processors are more."""
_OBVIOUS_FORMATS = {
    "vm": "a VM or a pattern",
    "node": "a node",
    "volume": "a volume",
    "lun": "a LUN",
    "san": "a SAN",
    "network": "a network",
    "name": "text",
    "size": "a size",
}
"""Formats that their key implies, which the guide leaves out."""


class RecordingTable(Table):
    """A table that remembers which values it was asked for, and the tables within it."""

    def __init__(self, values: Mapping[str, object] | None = None) -> None:
        super().__init__(values or {}, "", ScenarioText(Path(), ""))
        self.expected_by_key: dict[str, str] = {}
        self.needed_keys: set[str] = set()
        self.inner_tables: list[tuple[str, RecordingTable]] = []

    def _record(self, key: str, expected: str) -> None:
        if not self.expected_by_key.get(key):
            self.expected_by_key[key] = expected

    def _nested_table(self, key: str, values: dict[str, object], number: int) -> Table:
        inner = RecordingTable(values)
        self.inner_tables.append((key, inner))
        return inner

    def needed[T](self, key: str, value: T | None) -> T:
        """See Table.needed."""
        self.needed_keys.add(key)
        return super().needed(key, value)

    def has(self, key: str) -> bool:
        self._record(key, "")
        return super().has(key)

    def text(self, key: str) -> str | None:
        self._record(key, _TEXT_FORMATS.get(key, "text"))
        return super().text(key)

    def is_a_text(self, key: str) -> bool:
        """See Table.is_a_text: a name or a number."""
        self._record(key, "a name or a number")
        return super().is_a_text(key)

    def texts(self, key: str) -> tuple[str, ...] | None:
        self._record(key, "a list of strings")
        return super().texts(key)

    def text_lists(self, key: str) -> tuple[tuple[str, ...], ...] | None:
        self._record(key, "a list of lists of strings")
        return super().text_lists(key)

    def flag(self, key: str) -> bool | None:
        self._record(key, "true or false")
        return super().flag(key)

    def whole(self, key: str, least: int = 0, most: int = ANY_WHOLE) -> int | None:
        self._record(key, _range(least, most))
        return super().whole(key, least, most)

    def number(self, key: str, least: float = 0.0, most: float = ANY_NUMBER) -> float | None:
        self._record(key, _range(least, most))
        return super().number(key, least, most)

    def numbers(self, key: str) -> tuple[float, ...] | None:
        self._record(key, "a list of numbers")
        return super().numbers(key)

    def choice[T](self, key: str, choices: Mapping[str, T]) -> T | None:
        self._record(key, "a processor model" if len(choices) > _MAX_CHOICES else one_of(list(choices)))
        return super().choice(key, choices)

    def size(self, key: str) -> int | None:
        self._record(key, "a size")
        return super().size(key)

    def drive_size(self, key: str, usual_bytes: int) -> int:
        self._record(key, "a size as sold")
        return super().drive_size(key, usual_bytes)

    def rate(self, key: str) -> float | None:
        self._record(key, "a rate")
        return super().rate(key)

    def network_speed(self, key: str) -> float | None:
        self._record(key, "a rate")
        return super().network_speed(key)

    def duration(self, key: str) -> float | None:
        self._record(key, "a duration")
        return super().duration(key)

    def table(self, key: str) -> Table | None:
        self._record(key, "a table")
        return super().table(key)

    def tables(self, key: str) -> tuple[Table, ...]:
        self._record(key, "a list of tables")
        return super().tables(key)


def key_with_format(key: str, expected: str, *, is_needed: bool) -> str:
    """Return a key in Markdown, in bold if it's required, and followed by the format of its value."""
    written = f"**`{key}`**" if is_needed else f"`{key}`"
    if expected in ("", _OBVIOUS_FORMATS.get(key)):
        return written
    return f"{written} {expected}"


def one_of(words: list[str]) -> str:
    """Return a choice, such as `"live" or "quick"`."""
    quoted = [f'"{word}"' for word in words]
    return " or ".join(part for part in (", ".join(quoted[:-1]), quoted[-1]) if part)


def _range(least: float, most: float) -> str:
    if most >= ANY_WHOLE - 1:
        return "a number" if least == 0 else f"a number from {least:g} on"
    return f"{least:,.12g} to {most:,.12g}"
