"""Reads values from the command line as if they were in a scenario."""

from __future__ import annotations

import tomllib
from collections.abc import Callable, Mapping

from hvgui.lab.scenarios.scenario_table import ScenarioText, Table

_FLAGS = {"true": True, "yes": True, "false": False, "no": False}


class TypedTable(Table):
    """Values from the command line. Their type depends on the key: `12` can be a number, or the name of a VM.

    Commas separate the entries of a list, and semicolons separate nested lists. Tables are written as in a scenario.
    """

    def __init__(self, values: Mapping[str, object], header: str, source: ScenarioText) -> None:
        self._typed = dict(values)
        super().__init__(self._typed, header, source)

    def texts(self, key: str) -> tuple[str, ...] | None:
        self._understand(key, _parts)
        return super().texts(key)

    def text_lists(self, key: str) -> tuple[tuple[str, ...], ...] | None:
        self._understand(key, lambda text: [_parts(one) for one in text.split(";")])
        return super().text_lists(key)

    def flag(self, key: str) -> bool | None:
        self._understand(key, lambda text: _FLAGS[text.lower()])
        return super().flag(key)

    def whole(self, key: str, least: int = 0, most: int = 2**31) -> int | None:
        self._understand(key, int)
        return super().whole(key, least, most)

    def number(self, key: str, least: float = 0.0, most: float = 1e15) -> float | None:
        self._understand(key, float)
        return super().number(key, least, most)

    def numbers(self, key: str) -> tuple[float, ...] | None:
        self._understand(key, lambda text: [float(one) for one in _parts(text)])
        return super().numbers(key)

    def is_table(self, key: str) -> bool:
        self._understand(key, _table)
        return super().is_table(key)

    def table(self, key: str) -> Table | None:
        self._understand(key, _table)
        return super().table(key)

    def tables(self, key: str) -> tuple[Table, ...]:
        self._understand(key, _table)
        return super().tables(key)

    def _understand(self, key: str, read: Callable[[str], object]) -> None:
        text = self._typed.get(key)
        if isinstance(text, str):
            try:
                self._typed[key] = read(text)
            except (ValueError, KeyError, RecursionError):
                return  # Table then says what is expected


def _table(text: str) -> object:
    """Return a table, or a list of tables, that is written as in a scenario: `{ startup = "4 GB" }`."""
    if not text.lstrip().startswith(("{", "[")):
        return text
    return tomllib.loads(f"value = {text}")["value"]


def _parts(text: str) -> list[str]:
    return [one.strip() for one in text.split(",")]
