"""The one rule for commas and points in the numbers of fields. Files, flags and Python never depend on the region.

Typed               With a decimal point    With a decimal comma
1.5 or 1,5          1.5                     1.5
1,234.5 or 1.234,5  1234.5                  1234.5
1,024               1024                    ambiguous
1.024               1.024                   ambiguous

Both marks are taken everywhere, because a server's region often isn't its administrator's. The last two rows are
ambiguous because hvgui's English sentences use the marks in the opposite way from such a region.
"""

import re

from PySide6.QtCore import QLocale
from PySide6.QtWidgets import QDoubleSpinBox, QSpinBox

from hvgui.gui.style.translate import tr

_NUMBER = re.compile(r"[.,]?[0-9][0-9.,]*(?:\s[0-9][0-9.,]*)*")
_ONE_MARK = re.compile(r"(?P<whole>[0-9]*)(?P<mark>[.,])(?P<decimals>[0-9]*)")
_THOUSANDS_OR_DECIMALS = re.compile(r"[1-9][0-9]{0,2}[.,][0-9]{3}")
_GROUPED = re.compile(
    r"(?P<whole>[1-9][0-9]{0,2}(?P<separator>[.,\s])[0-9]{3}(?:(?P=separator)[0-9]{3})*)"
    r"(?:(?!(?P=separator))[.,](?P<decimals>[0-9]*))?"
)
_GROUP_DIGITS = 3


class UnclearNumberError(ValueError):
    """The commas or points of a typed number leave its value open. The message says what to enter."""


def normalize_number(typed: str, *, is_whole: bool = False) -> str:
    """Return a field's text with its number as Python reads it: `1.5 TB` for `1,5 TB`. Raises UnclearNumberError.

    `is_whole`: the field takes no decimals, so a mark can only separate thousands.
    """
    match = _NUMBER.search(typed)
    if match is None:
        return typed
    unit = typed[match.end() :]
    number = _normalize_whole(match[0]) if is_whole else _normalize_decimal(match[0], unit)
    return f"{typed[: match.start()]}{number}{unit}"


def localize_number(english: str) -> str:
    """Return a text such as `2,048.5 GB` as a field shows it. `normalize_number` reads it back as the same number."""
    if not _has_decimal_comma():
        return english
    return _NUMBER.sub(lambda match: _write_with_comma(match[0]), english, count=1)


def normalize_spin_box_text(box: QSpinBox | QDoubleSpinBox, typed: str) -> str:
    """Return `normalize_number` of a spin box's text, rounded to the box's decimals. Raises UnclearNumberError."""
    decimals = box.decimals() if isinstance(box, QDoubleSpinBox) else 0
    text = normalize_number(typed, is_whole=decimals == 0)
    return re.sub(r"[0-9]+\.[0-9]+", lambda match: f"{float(match[0]):.{decimals}f}", text)


def why_unclear(box: QSpinBox | QDoubleSpinBox) -> str:
    """Return what is unclear about the number in a spin box, or an empty text."""
    try:
        normalize_spin_box_text(box, box.text())
    except UnclearNumberError as error:
        return str(error)
    return ""


def _has_decimal_comma() -> bool:
    return QLocale().decimalPoint() == ","


def _write_with_comma(english: str) -> str:
    number = english.replace(",", "").replace(".", ",")
    # A fourth decimal keeps three of them from looking like thousands.
    return f"{number}0" if _THOUSANDS_OR_DECIMALS.fullmatch(number) else number


def _normalize_whole(number: str) -> str:
    if number.isdecimal():
        return number
    grouped = _GROUPED.fullmatch(number)
    if grouped is None or grouped["decimals"] is not None:
        raise UnclearNumberError(tr("'{number}' isn't a whole number. Enter only digits.", number=number))
    return number.replace(grouped["separator"], "")


def _normalize_decimal(number: str, unit: str) -> str:
    if number.isdecimal():
        return number
    if parts := _ONE_MARK.fullmatch(number):
        return _normalize_one_mark(parts["whole"] or "0", parts["mark"], parts["decimals"], unit)
    if grouped := _GROUPED.fullmatch(number):
        return _join(grouped["whole"].replace(grouped["separator"], ""), grouped["decimals"] or "")
    raise UnclearNumberError(tr("Can't read '{number}'. Enter it without thousands separators.", number=number))


def _normalize_one_mark(whole: str, mark: str, decimals: str, unit: str) -> str:
    number = f"{whole}{mark}{decimals}"
    may_be_thousands = _THOUSANDS_OR_DECIMALS.fullmatch(number) is not None
    if _has_decimal_comma():
        is_ambiguous = may_be_thousands
    elif mark == "," and may_be_thousands:
        return whole + decimals
    else:
        # `1,0240` may be `1,024` with one more digit.
        is_ambiguous = mark == "," and whole != "0" and len(decimals) >= _GROUP_DIGITS
    if is_ambiguous:
        # Without the unit that was typed, the field would take its own.
        large = f"{whole}{decimals}{unit}".rstrip()
        small = localize_number(_join(whole, decimals.rstrip("0")) + unit).rstrip()
        raise UnclearNumberError(
            tr("'{number}' is ambiguous. Enter {large} or {small}.", number=number, large=large, small=small)
        )
    return _join(whole, decimals)


def _join(whole: str, decimals: str) -> str:
    return f"{whole}.{decimals}" if decimals else whole
