"""Sizes, rates and durations as people write them, with and without a unit."""

import ast
import re
from pathlib import Path

import pytest
from PySide6.QtCore import Qt
from PySide6.QtWidgets import QLabel
from pytestqt.qtbot import QtBot

import hvgui
from hvgui import gui
from hvgui.cluster.values.units import GIB, MIB, TIB, parse_bytes
from hvgui.gui.widgets.forms.quantity_field import (
    DURATION,
    LATENCY,
    LINK_SPEED,
    MEMORY,
    RATE,
    SIZE,
    Measure,
    QuantityField,
)


def _field(qtbot: QtBot, measure: Measure, amount: float | None = None) -> QuantityField:
    field = QuantityField(measure, None, amount)
    qtbot.addWidget(field)
    field.resize(200, 24)
    field.show()
    return field


def _type(qtbot: QtBot, field: QuantityField, text: str) -> None:
    field.selectAll()
    qtbot.keyClicks(field, text)


@pytest.mark.parametrize(
    ("measure", "before", "typed", "amount", "text"),
    [
        (SIZE, None, "40", 40 * GIB, "40 GB"),
        (SIZE, 512 * MIB, "40", 40 * GIB, "40 GB"),
        (SIZE, 2 * TIB, "50", 50 * GIB, "50 GB"),
        (SIZE, 64 * GIB, "1.5", 1.5 * GIB, "1.5 GB"),
        (LINK_SPEED, 1.25e8, "10", 1.25e9, "10 Gbit/s"),
        (LINK_SPEED, 12.5e6, "10", 1.25e6, "10 Mbit/s"),
        (RATE, 125e6, "400", 400e6, "400 MB/s"),
        (LATENCY, 0.005, "20", 0.02, "20 ms"),
    ],
)
def test_bare_number_uses_the_displayed_unit(
    qtbot: QtBot, measure: Measure, before: float | None, typed: str, amount: float, text: str
) -> None:
    field = _field(qtbot, measure, before)
    _type(qtbot, field, typed)
    assert field.amount == pytest.approx(amount)
    understood = field.findChild(QLabel)
    assert understood is not None
    assert understood.text() == f"= {text}"
    with qtbot.assertNotEmitted(field.textChanged):
        qtbot.keyClick(field, Qt.Key.Key_Return)
    assert (field.text(), understood.text()) == (text, "")
    assert field.amount == pytest.approx(amount)


@pytest.mark.parametrize(
    ("measure", "before", "typed", "text", "fifty"),
    [
        (SIZE, 64 * GIB, "2 TB", "2,048 GB", 50 * GIB),
        (SIZE, 64 * GIB, "100 MB", "100 MB", 50 * GIB),
        (DURATION, 20, "2 min", "120 s", 50),
        (LINK_SPEED, 1.25e8, "100 Mbit/s", "0.1 Gbit/s", 50 * 1.25e8),
    ],
)
def test_field_keeps_its_unit_after_another_was_typed(
    qtbot: QtBot, measure: Measure, before: float, typed: str, text: str, fifty: float
) -> None:
    field = _field(qtbot, measure, before)
    _type(qtbot, field, typed)
    qtbot.keyClick(field, Qt.Key.Key_Return)
    assert field.text() == text
    assert field.amount == measure.read(typed)
    _type(qtbot, field, "50")
    assert field.amount == fifty


def test_untouched_value_stays_exact(qtbot: QtBot) -> None:
    field = _field(qtbot, SIZE, 12_345_678_901)
    assert field.text() == "11.5 GB"
    assert field.amount == 12_345_678_901
    _type(qtbot, field, "12 GB")
    assert field.amount == 12 * GIB


@pytest.mark.parametrize("typed", ["", "much", "40 apples", "9" * 30])
def test_invalid_quantity_gives_a_clear_error(qtbot: QtBot, typed: str) -> None:
    field = _field(qtbot, SIZE)
    field.clear()
    qtbot.keyClicks(field, typed)
    with pytest.raises(ValueError, match=r"isn.t a size|is out of range"):
        _ = field.amount


def test_commands_and_files_still_mean_bytes() -> None:
    assert parse_bytes("40") == 40


def test_no_form_parses_quantities_itself() -> None:
    readers = {"parse_bytes", "parse_rate", "parse_duration"}
    found = set()
    for path in (Path(hvgui.__file__).parent / "gui").rglob("*.py"):
        source = path.read_text(encoding="utf-8")
        for node in ast.walk(ast.parse(source)) if any(reader in source for reader in readers) else ():
            if isinstance(node, ast.ImportFrom) and readers & {one.name for one in node.names}:
                found.add(path.name)
    assert found == {"quantity_field.py"}


@pytest.mark.parametrize(
    ("typed", "megabytes", "understood"),
    [
        ("12", 12_288, "= 12 GB"),
        ("3gb", 3_072, "= 3 GB"),
        ("1.3 GB", 1_332, "= 1,332 MB"),
        ("0.5", 512, "= 512 MB"),
        ("6,144 MB", 6_144, "= 6 GB"),
        ("512 MB", 512, "= 0.5 GB"),
    ],
)
def test_memory_takes_any_unit_and_a_bare_number_is_gigabytes(
    qtbot: QtBot, typed: str, megabytes: int, understood: str
) -> None:
    field = _field(qtbot, MEMORY, 4 * GIB)
    assert field.text() == "4 GB"
    _type(qtbot, field, "8 GB")
    qtbot.keyClick(field, Qt.Key.Key_Return)
    _type(qtbot, field, typed)
    assert (field.amount, field.accessibleDescription()) == (megabytes * MIB, understood)


@pytest.mark.slow(but=["1,5000 MB-measure0"])
@pytest.mark.parametrize("measure", [SIZE, MEMORY])
@pytest.mark.parametrize("typed", ["1,5000 MB", "1024,000 GB"])
def test_size_is_refused_when_it_could_be_misread(qtbot: QtBot, measure: Measure, typed: str) -> None:
    field = _field(qtbot, measure, GIB)
    _type(qtbot, field, typed)
    with pytest.raises(ValueError, match="is ambiguous"):
        _ = field.amount


def test_every_field_for_memory_has_the_same_measure() -> None:
    """Otherwise a bare number could be MB in one and GB in the next."""
    call = re.compile(r'quantity\(\s*"[a-z ]*(?:memory|reserve|demand)[a-z ]*",.*?\b([A-Z_]{4,})[,)]', re.DOTALL)
    measures = set()
    for file in Path(gui.__file__).parent.rglob("*.py"):
        measures.update(call.findall(file.read_text(encoding="utf-8")))
    assert measures == {"MEMORY"}


@pytest.mark.parametrize("prefix", ["m", "M", "g", "G"])
def test_field_that_shows_bits_reads_bits_unless_bytes_are_spelled_out(prefix: str) -> None:
    factor = {"m": 1e6, "g": 1e9}[prefix.lower()]
    for unit in ("", "b", "b/s", "bps", "bit", "Bit/s", "BIT/S", "bits/s", "bE", "BE", "FC", "/s"):
        assert LINK_SPEED.read(f"16 {prefix}{unit}") == LINK_SPEED.read(f"16{prefix}{unit}") == 2 * factor, unit
    for unit in ("B/s", "Bps"):
        assert LINK_SPEED.read(f"16 {prefix}{unit}") == 16 * factor
    for unit in ("B", "BPS"):
        with pytest.raises(ValueError, match="can be bits or bytes"):
            LINK_SPEED.read(f"16 {prefix}{unit}")
    with pytest.raises(ValueError, match="isn't a speed"):
        LINK_SPEED.read(f"16 {prefix}x")


def test_duration_without_a_unit_is_refused_if_the_field_has_shown_none(qtbot: QtBot) -> None:
    field = _field(qtbot, DURATION)
    _type(qtbot, field, "90")
    qtbot.keyClick(field, Qt.Key.Key_Return)
    assert field.text() == "90"
    with pytest.raises(ValueError, match=r"^'90' needs a unit, such as 90 s or 90 min$"):
        _ = field.amount
    for typed, seconds in (("90 s", 90), ("0", 0)):
        _type(qtbot, field, typed)
        assert field.amount == seconds
