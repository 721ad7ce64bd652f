"""Every field reads commas and points by one rule, and reads back what it shows."""

import re
from collections.abc import Iterator
from pathlib import Path

import pytest
from PySide6.QtCore import QLocale, Qt
from PySide6.QtWidgets import QDialog, QPushButton, QToolTip
from pytestqt.qtbot import QtBot

from hvgui import gui
from hvgui.cluster.values.units import GIB, MIB, TIB, parse_bytes
from hvgui.gui.style.number_format import UnclearNumberError, localize_number, normalize_number
from hvgui.gui.widgets.forms.fields import decimal, number
from hvgui.gui.widgets.forms.quantity_field import SIZE, QuantityField

UNCLEAR = "unclear"
READINGS = {
    # Typed: with a decimal point, and with a decimal comma.
    "1,5 TB": ("1.5 TB", "1.5 TB"),
    "1.5TB": ("1.5TB", "1.5TB"),
    ",5": ("0.5", "0.5"),
    "2,": ("2", "2"),
    "0,500": ("0.500", "0.500"),
    "1,024": ("1024", UNCLEAR),
    "1.024": ("1.024", UNCLEAR),
    "1,0240": (UNCLEAR, "1.0240"),
    "1.234,5": ("1234.5", "1234.5"),
    "1,234.5": ("1234.5", "1234.5"),
    "1.000.000": ("1000000", "1000000"),
    "1\N{NARROW NO-BREAK SPACE}024,5": ("1024.5", "1024.5"),
    "1,234,5": (UNCLEAR, UNCLEAR),
    "1,23.5": (UNCLEAR, UNCLEAR),
    "1 5": (UNCLEAR, UNCLEAR),
}


@pytest.fixture(params=["en_US", "nl_NL"])
def has_comma(request: pytest.FixtureRequest) -> Iterator[bool]:
    """Sets a region, and tells whether it has a decimal comma."""
    before = QLocale()
    QLocale.setDefault(QLocale(request.param))
    yield request.param == "nl_NL"
    QLocale.setDefault(before)


def _read(typed: str) -> str:
    try:
        return normalize_number(typed)
    except UnclearNumberError:
        return UNCLEAR


def test_number_is_read_unless_it_is_unclear(has_comma: bool) -> None:
    assert {typed: _read(typed) for typed in READINGS} == {typed: both[has_comma] for typed, both in READINGS.items()}


@pytest.mark.usefixtures("has_comma")
def test_every_shown_number_reads_back_the_same() -> None:
    for value in (0, 0.125, 1.125, 1.5, 999.999, 1024, 2048.5, 1_234_567.891):
        for decimals in range(5):
            shown = localize_number(f"{value:,.{decimals}f}")
            assert float(normalize_number(shown)) == round(value, decimals), shown


def test_advice_on_an_ambiguous_size_can_be_typed_as_it_stands(has_comma: bool) -> None:
    with pytest.raises(UnclearNumberError) as refusal:
        normalize_number("1,250 MB" if has_comma else "1,2500 MB")
    advice = re.search(r"Enter (.+) or (.+)\.$", str(refusal.value))
    large, small = (parse_bytes(normalize_number(text)) for text in advice.groups())
    assert (large, small) == ((1250 if has_comma else 12500) * MIB, 1.25 * MIB)


def test_size_field_takes_a_comma_but_files_and_flags_do_not(qtbot: QtBot, has_comma: bool) -> None:
    field = QuantityField(SIZE, None)
    qtbot.addWidget(field)
    qtbot.keyClicks(field, "1,5 TB")
    qtbot.keyClick(field, Qt.Key.Key_Return)
    assert (field.text(), field.amount) == ("1536 GB" if has_comma else "1,536 GB", 1.5 * TIB)
    field.setText("2,04 GB")
    assert field.accessibleDescription() == ("A number without a unit means GB." if has_comma else "= 2.04 GB")
    assert parse_bytes("1.500 GB") == 1.5 * GIB
    with pytest.raises(ValueError, match="isn't a size"):
        parse_bytes("1,5 GB")


@pytest.mark.usefixtures("has_comma")
def test_spin_boxes_take_both_marks_key_by_key(qtbot: QtBot) -> None:
    cases = (
        (decimal("rate", "", 7.0, (0.0, 5000.0)), {"1,5": 1.5, "2.5": 2.5, ",5": 0.5, "1.234,5": 1234.5, "1,26": 1.3}),
        (number("count", "", 7, (0, 5000)), {"1,024": 1024, "2.048": 2048}),
    )
    for field, values in cases:
        qtbot.addWidget(field)
        for typed, value in values.items():
            field.control.selectAll()
            qtbot.keyClicks(field.control, typed)
            qtbot.keyClick(field.control, Qt.Key.Key_Return)
            assert field.value == value, typed


def test_enter_on_an_unclear_number_says_why_and_keeps_the_dialog_open(qtbot: QtBot, has_comma: bool) -> None:
    if has_comma:
        field = decimal("rate", "", 7.0, (0.0, 5000.0))
        typed, sentence = "1.500", "'1.500' is ambiguous. Enter 1500 or 1,5."
    else:
        field = number("count", "", 7, (0, 5000))
        typed, sentence = "1,5", "'1,5' isn't a whole number. Enter only digits."
    dialog = QDialog()
    qtbot.addWidget(dialog)
    field.setParent(dialog)
    QPushButton(dialog, default=True).clicked.connect(dialog.accept)
    field.control.setKeyboardTracking(False)
    dialog.show()
    field.control.selectAll()
    qtbot.keyClicks(field.control, typed)
    qtbot.keyClick(field.control, Qt.Key.Key_Return)
    assert (QToolTip.text(), dialog.isVisible()) == (sentence, True)
    field.control.interpretText()
    assert field.value == 7
    field.control.selectAll()
    qtbot.keyClicks(field.control, "1.000.000")
    qtbot.keyClick(field.control, Qt.Key.Key_Return)
    assert dialog.isVisible(), "above the maximum"
    QToolTip.hideText()


def test_no_form_uses_a_spin_box_of_qt() -> None:
    use = re.compile(r"[=(] ?Q(Double)?SpinBox[()]")
    files = Path(gui.__file__).parent.rglob("*.py")
    assert [file.name for file in files if use.search(file.read_text(encoding="utf-8"))] == ["spin_boxes.py"]
