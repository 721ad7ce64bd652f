"""Fields for sizes, rates and durations as people write them: `40 GB`, `1 Gbit/s`, `5 ms`.

A field has one unit, which it shows and keeps. A number without a unit has that one, whatever was typed before. A field
for a duration has none until it has shown one, and refuses such a number. In commands and files, it means bytes or
seconds: see `hvgui.cluster.values.units`.
"""

import math
import re
from collections.abc import Callable
from dataclasses import dataclass
from itertools import count

from PySide6.QtCore import QSignalBlocker
from PySide6.QtGui import QResizeEvent
from PySide6.QtWidgets import QLineEdit, QWidget

from hvgui.cluster.results.tones import Ink
from hvgui.cluster.values.units import (
    GIB,
    MEMORY_STEP_BYTES,
    MIB,
    format_bytes,
    format_link_speed,
    format_rate,
    parse_bytes,
    parse_duration,
    parse_rate,
)
from hvgui.gui.style.number_format import UnclearNumberError, localize_number, normalize_number
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Label

_NUMBER = re.compile(r"\s*[0-9]+(?:\.[0-9]+)?\s*")
_UNIT = re.compile(r"\s*[0-9.,]+\s*([^\s0-9.,].*?)\s*")
_LINK_SPEED = re.compile(
    r"\s*(?P<number>[0-9.]+(?:e[-+]?[0-9]+)?)\s*(?P<prefix>[kmgt]?)(?P<unit>\S*)\s*", re.IGNORECASE
)
_BYTES_PER_SECOND = re.compile(r"i?B(?:/[sS]|ps)")
_BITS = re.compile(r"b?(?i:/s|ps)?|(?i:bits?(?:/s|ps)?|be|fc)")
"""What follows the prefix in `10g`, `100 Mb`, `1 gbps`, `10 GbE` and `32GFC`."""
_GAP = 8


@dataclass(frozen=True)
class Measure:
    """A kind of quantity: how it is read and written, and an example with the unit of its fields."""

    read: Callable[[str], float]
    write: Callable[[float], str]
    """Formats a quantity in the unit that suits it best."""
    example: str
    has_one_unit: bool = True
    """False if no unit suits all fields. Each then has that of the first quantity that it shows."""
    likely_units: tuple[str, ...] = ()
    """The two units that a bare number could equally mean in a field that has shown no quantity, which refuses it."""


def _duration_text(seconds: float) -> str:
    """Format a duration in hours or minutes if that is exact."""
    for unit, length in (("h", 3600), ("min", 60)):
        if seconds and seconds % length == 0:
            return f"{seconds / length:g} {unit}"
    return f"{seconds:g} s"


def _milliseconds(seconds: float) -> str:
    return f"{seconds * 1000:g} ms"


def _memory_bytes(text: str) -> int:
    """Parse a memory size. A fraction such as `1.3 GB` becomes the nearest size that Hyper-V takes."""
    size_bytes = parse_bytes(text)
    if size_bytes % MIB == 0:
        return size_bytes
    return round(size_bytes / MEMORY_STEP_BYTES) * MEMORY_STEP_BYTES


def _link_bytes_per_second(text: str) -> float:
    """Parse a speed for a field that shows bits. It only means bytes if it spells them out, as `MB/s` does."""
    match = _LINK_SPEED.fullmatch(text)
    if match is None or _BYTES_PER_SECOND.fullmatch(match["unit"]):
        return parse_rate(text)
    number = match["number"]
    prefix = match["prefix"].upper()
    if _BITS.fullmatch(match["unit"]):
        return parse_rate(f"{number} {prefix}bit/s")
    if match["unit"].startswith("B"):
        raise ValueError(f"'{text}' can be bits or bytes. Write {prefix}bit/s or {prefix}B/s")
    raise ValueError(f"'{text}' isn't a speed such as '1 Gbit/s' or '125 MB/s'")


def format_megabytes(size_bytes: float) -> str:
    """Return a memory size as Hyper-V Manager shows it: `6,144 MB`."""
    return f"{round(size_bytes / MIB):,} MB"


def _memory_text(size_bytes: float) -> str:
    """Return a memory size in its usual unit, or in MB if that unit would round it."""
    text = format_bytes(size_bytes)
    if parse_bytes(text) == size_bytes:
        return text
    return format_megabytes(size_bytes)


def larger_size(size_bytes: int) -> int:
    """Return a round size to propose for something that grows: 512 GB after 384 GB, and 768 GB after 512 GB."""
    sizes = (halves * GIB // 2 << doublings for doublings in count(1) for halves in (2, 3))
    return next(size for size in sizes if 4 * size >= 5 * size_bytes)


SIZE = Measure(parse_bytes, format_bytes, "100 GB")
MEMORY = Measure(_memory_bytes, _memory_text, "4 GB")
"""The memory of a VM or a node. A bare number means GB, but `VmMemoryField` asks about a large one."""
LINK_SPEED = Measure(_link_bytes_per_second, format_link_speed, "1 Gbit/s", has_one_unit=False)
RATE = Measure(parse_rate, format_rate, "100 MB/s")
DURATION = Measure(parse_duration, _duration_text, "4 min", has_one_unit=False, likely_units=("s", "min"))
LATENCY = Measure(parse_duration, _milliseconds, "5 ms")


class QuantityField(QLineEdit):
    """A field for one quantity. The exact value is kept until the user changes the rounded text."""

    def __init__(self, measure: Measure, parent: QWidget | None, amount: float | None = None) -> None:
        super().__init__(parent)
        self._measure = measure
        self._unit = _unit_of(measure.example)
        self._exact = 0.0
        self._shown = ""
        self.shows_rounded_amounts = False
        """If so, only what the user types has a hint: another unit would add digits that mean nothing."""
        self._hint = Label(parent=self, tone=Ink.MUTED)
        self.setPlaceholderText(measure.example)
        self.textChanged.connect(self._update_hint)
        self.editingFinished.connect(self._complete)
        if amount is not None:
            self.show_amount(amount)

    def show_amount(self, amount: float) -> None:
        """Show a quantity."""
        if not self._measure.has_one_unit and not self._shown and amount:
            self._unit = _unit_of(self._measure.write(amount))
        self._exact = amount
        self._shown = self._in_own_unit(amount)
        self.setText(self._shown)

    @property
    def amount(self) -> float:
        """The quantity in bytes, bytes per second or seconds. Raises ValueError with a sentence."""
        if self._shown and self.text() == self._shown:
            return self._exact
        return self._measure.read(self.whole_text)

    @property
    def whole_text(self) -> str:
        """The text with a normalized number and a unit. Raises ValueError with a sentence."""
        # 0 is the same in every unit.
        if self._needs_unit and bare_number(self.text()):
            number = self.text().strip()
            first, second = (f"{number} {unit}" for unit in self._measure.likely_units)
            text = tr("'{number}' needs a unit, such as {first} or {second}", number=number, first=first, second=second)
            raise ValueError(text)
        return complete_text(self.text(), self._unit)

    @property
    def _needs_unit(self) -> bool:
        return bool(self._measure.likely_units) and not self._shown

    def setText(self, text: str | None) -> None:
        """Set the text. The hint follows it even while signals are blocked."""
        super().setText(text)
        self._update_hint()

    def setPlaceholderText(self, text: str) -> None:
        super().setPlaceholderText(text)
        self._update_hint()

    def resizeEvent(self, event: QResizeEvent) -> None:
        super().resizeEvent(event)
        self._place_hint()

    def _in_own_unit(self, amount: float) -> str:
        number = amount / self._measure.read(f"1 {self._unit}")
        decimals = 2
        if 0 < number < 1:
            decimals -= math.floor(math.log10(number))
        digits = f"{number:,.{decimals}f}".rstrip("0").rstrip(".")
        return localize_number(f"{digits} {self._unit}")

    def _update_hint(self) -> None:
        """Show how the text is interpreted."""
        try:
            other = self._other_form()
        except ValueError:
            other = ""
        understood = f"= {other}" if other else ""
        self._hint.setText(understood)
        self.setAccessibleDescription(understood or self._spoken_help())
        self._place_hint()

    def _spoken_help(self) -> str:
        """Without a description, Qt would have the example read as if it were the value."""
        if not self.text() and self.placeholderText() != self._measure.example:
            return ""  # The placeholder says what the empty field means.
        if self._needs_unit:
            return tr("Enter a number with its unit, such as {example}.", example=self._measure.example)
        return tr("A number without a unit means {unit}.", unit=self._unit)

    def _other_form(self) -> str:
        """Return the quantity in the form that wasn't typed, or an empty string if that adds nothing."""
        if self.shows_rounded_amounts and self.text() == self._shown:
            return ""
        if _unit_of(self.whole_text).lower() == self._unit.lower():
            other = localize_number(self._measure.write(self.amount))
        else:
            other = self._in_own_unit(self.amount)
        # Deleting a digit of `2,048 GB` turns its comma into a decimal mark, which the user should see.
        has_other_mark = "," in self.text() and "." not in self.text() and "." in other
        if _unit_of(other) == _unit_of(self.text()) and not has_other_mark:
            return ""
        return other

    def _complete(self) -> None:
        """Write the quantity in the field's unit, unless that would round it."""
        try:
            if _NUMBER.fullmatch(normalize_number(self.text())):
                if not self._needs_unit:
                    self._reword(f"{self.text().strip()} {self._unit}")
                return
            text = self._in_own_unit(self.amount)
            is_exact = self._measure.read(normalize_number(text)) == self.amount
        except ValueError:
            return  # The form says what is wrong with it.
        if is_exact and text != self.text():
            self._reword(text)

    def _reword(self, text: str) -> None:
        # The quantity stays the same, so the form isn't told. It may be closing, which takes the focus away.
        with QSignalBlocker(self):
            self.setText(text)

    def _place_hint(self) -> None:
        """Place the hint at the right end if the text doesn't reach it."""
        label = self._hint
        label.adjustSize()
        width = label.width() if label.text() else 0
        label.move(self.width() - width - _GAP, (self.height() - label.height()) // 2)
        self.setTextMargins(0, 0, width + _GAP if width else 0, 0)


def complete_text(typed: str, unit: str) -> str:
    """Return what was typed as a `Measure` reads it: a normalized number and a unit. Raises UnclearNumberError."""
    text = normalize_number(typed)
    return f"{text.strip()} {unit}" if _NUMBER.fullmatch(text) else text


def bare_number(typed: str) -> float | None:
    """Return the number that was typed, or None if the text has a unit or isn't a clear number."""
    try:
        text = normalize_number(typed)
    except UnclearNumberError:
        return None
    return float(text) if _NUMBER.fullmatch(text) else None


def _unit_of(text: str) -> str:
    match = _UNIT.fullmatch(text)
    return "" if match is None else match[1]
