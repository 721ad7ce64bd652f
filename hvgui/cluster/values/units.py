"""Units, hours of the day and names: parsing them from text and formatting them for display.

Internally, sizes are bytes (int), rates are bytes per second (float), durations are seconds (float) and moments are
nanoseconds since the lab's start (int). Conversions happen only where text comes in or goes out, and here. Sizes follow
Windows and common usage: KB, MB, GB and TB are read as powers of 1024, as KiB ... TiB are; rates of disks and links
(`MB/s`, `Mbit/s`) are powers of 1000, as vendors print them.
"""

import re
from bisect import bisect_right

KIB = 1024
MIB = 1024**2
GIB = 1024**3
TIB = 1024**4
PAGE_BYTES = 4096
MEMORY_STEP_BYTES = 2 * MIB
"""Hyper-V takes a VM's memory sizes only as multiples of this."""
NANOSECONDS = 1_000_000_000
"""Nanoseconds in a second."""

_SIZE = {"": 1, "b": 1, "k": KIB, "m": MIB, "g": GIB, "t": TIB, "p": 1024**5}
_RATE = {"": 1.0, "k": 1e3, "m": 1e6, "g": 1e9, "t": 1e12}
_DURATION = {"ms": 0.001, "s": 1.0, "sec": 1.0, "min": 60.0, "m": 60.0, "h": 3600.0, "d": 86400.0}
# "Mbps" is bits and "MBps" is bytes wherever links are sold; "mb/s" is read as bytes.
_RATE_UNIT = re.compile(r"([kmgt]?)(bit|ib|b)?(/s|ps)?", re.IGNORECASE)
_BIT_RATE_UNITS = ("Gb/s", "Mb/s")
_GIGABITS_OF_NETWORK = re.compile(r"gb/s|G|Gb|(?i:GbE)")
"""Other spellings, such as `10 GB` and `100M`, are bytes, as they are in the files that people already have."""
_QUANTITY = re.compile(r"\s*([0-9]+(?:\.[0-9]+)?(?:e[0-9]+)?)\s*([^\s0-9].*)?\s*", re.IGNORECASE)

DAY_HOURS = 24.0
_HOUR_NS = 3.6e12


def nanoseconds(seconds: float) -> int:
    """Convert seconds to the integer clock, rounded to the nearest nanosecond."""
    return round(seconds * NANOSECONDS)


def in_seconds(span_nanoseconds: int) -> float:
    """Convert a span of the integer clock to seconds."""
    return span_nanoseconds / NANOSECONDS


def parse_bytes(text: str | float) -> int:
    """Parse bytes from `4 GiB`, `512 MB`, `2040GB` or a plain number of bytes. Raises ValueError."""
    if not isinstance(text, str):
        return _checked_bytes(float(text), f"{text}")
    number, unit = _split(text, "a size such as '4 GB' or '512 MB'")
    match = re.fullmatch(r"([kmgtp]?)(?:i?b)?", unit.lower())
    if match is None:
        raise ValueError(f"'{text}' isn't a size such as '4 GiB' or '512 MB'")
    return _checked_bytes(number * _SIZE[match[1]], text)


def parse_drive_bytes(text: str) -> int:
    """Parse the size of a physical drive as it is sold: `3.84 TB` is 3.84e12 bytes, unlike `TiB`. Raises ValueError."""
    number, unit = _split(text, "a size such as '3.84 TB' or '960 GB'")
    match = re.fullmatch(r"([kmgt])b?", unit.lower())
    if match is None:
        return parse_bytes(text)
    return _checked_bytes(number * _RATE[match[1]], text)


def parse_rate(text: str | float) -> float:
    """Parse bytes per second from `1 Gbit/s`, `1 Gb/s`, `125 MB/s`, `64 MiB/s` or a number. Raises ValueError."""
    if not isinstance(text, str):
        return _not_negative(float(text), f"{text}")
    number, unit = _split(text, "a rate such as '1 Gbit/s' or '125 MB/s'")
    match = _RATE_UNIT.fullmatch(unit)
    if match is None:
        raise ValueError(f"'{text}' isn't a rate such as '1 Gbit/s' or '125 MB/s'")
    prefix = match[1].lower()
    kind = match[2] or "B"
    if kind.lower() == "ib":
        return _not_negative(number * _SIZE[prefix], text)
    is_bps = kind == "b" and match[3] == "ps"
    is_in_bits = kind.lower() == "bit" or is_bps or unit in _BIT_RATE_UNITS
    return _not_negative(number * _RATE[prefix] / (8 if is_in_bits else 1), text)


def parse_network_speed(text: str | float) -> float:
    """Parse bytes per second as `parse_rate` does, but `10G`, `10 Gb`, `10 gb/s` and `10 GbE` are gigabits."""
    if isinstance(text, str):
        number, unit = _split(text, "a rate such as '1 Gbit/s' or '125 MB/s'")
        if _GIGABITS_OF_NETWORK.fullmatch(unit):
            return _not_negative(number * _RATE["g"] / 8, text)
    return parse_rate(text)


def parse_duration(text: str | float) -> float:
    """Parse seconds from `30s`, `1.5 min`, `250 ms`, `2h` or a plain number of seconds. Raises ValueError."""
    if not isinstance(text, str):
        return _not_negative(float(text), f"{text}")
    number, unit = _split(text, "a duration such as '30s' or '5 min'")
    factor = _DURATION.get(unit.lower() or "s")
    if factor is None:
        raise ValueError(f"'{text}' isn't a duration such as '30s' or '5 min'")
    return number * factor


_BYTE_UNITS = [(unit, float(1 << 10 * power)) for power, unit in enumerate(("B", "KB", "MB", "GB", "TB", "PB"))]
_NEXT_UNIT_FROM = [1023.5 * unit_bytes for _, unit_bytes in _BYTE_UNITS[:-1]]
"""Up to there, a size keeps its unit: beside `980 GB`, `0.98 TB` would look the same."""


def format_bytes(size_bytes: float) -> str:
    """Format a size with about three significant figures: `4 GB`, `1.46 GB`, `512 MB`, `1000 GB`."""
    unit, unit_bytes = _BYTE_UNITS[bisect_right(_NEXT_UNIT_FROM, abs(size_bytes))]
    return f"{_three_figures(float(size_bytes) / unit_bytes)} {unit}"


def format_compared_bytes(first_bytes: float, second_bytes: float) -> tuple[str, str]:
    """Format two sizes that a sentence compares, such as free and needed, so that they read alike only if they are.

    Where both would be `12.8 TB`, they become `13,100 GB` and `13,107 GB`.
    """
    first = format_bytes(first_bytes)
    second = format_bytes(second_bytes)
    if first != second or round(first_bytes) == round(second_bytes):
        return first, second
    for unit, unit_bytes in reversed(_BYTE_UNITS):
        if abs(first_bytes) < 999.5 * unit_bytes:
            continue  # This unit would give no more figures.
        first = f"{first_bytes / unit_bytes:,.0f} {unit}"
        second = f"{second_bytes / unit_bytes:,.0f} {unit}"
        if first != second:
            break
    return first, second


def format_used_bytes(used_bytes: int, size_bytes: int) -> str:
    """Format the used space of a volume so that it adds up with its free space, as `format_bytes` writes that.

    Of `3 TB`, with `2.23 TB` free, `0.77 TB` are used. `792 GB` would look like too much.
    """
    used, free, size = map(format_bytes, (used_bytes, max(0, size_bytes - used_bytes), size_bytes))
    smaller_bytes = min(used_bytes, size_bytes - used_bytes)
    is_negligible = 200 * smaller_bytes <= size_bytes
    size_number, unit = size.split()
    free_number, free_unit = free.split()
    # If the free space has a smaller unit, no way of writing the rest spares the reader a conversion.
    steps = (1000, 1024) if free_unit == unit else (1024,)
    if is_negligible or all(_adds_up(used, free, size, step) for step in steps):
        return used
    bytes_per_unit = dict(_BYTE_UNITS)
    free_in_unit = float(free_number) * bytes_per_unit[free_unit] / bytes_per_unit[unit]
    # As many decimals as three figures have: of the free space if it has the same unit, or else of the size.
    whole_part = (free_number if free_unit == unit else size_number).partition(".")[0]
    decimals = max(0, 3 - len(whole_part))
    return f"{round(size_bytes / bytes_per_unit[unit] - free_in_unit, decimals):,.10g} {unit}"


def _adds_up(used: str, free: str, size: str, step: int) -> bool:
    """Return whether two sizes give the third, in its figures, for a reader who takes `step` GB for 1 TB."""
    units = [unit for unit, _ in _BYTE_UNITS]
    size_number, size_unit = size.split()
    total = 0.0
    for number, unit in (used.split(), free.split()):
        total += float(number) / step ** (units.index(size_unit) - units.index(unit))
    return _three_figures(total) == size_number


def format_rate(bytes_per_second: float) -> str:
    """Format a transfer rate in powers of 1000: `117 MB/s`, `1.2 GB/s`."""
    value = float(bytes_per_second)
    for unit in ("B/s", "kB/s", "MB/s", "GB/s"):
        if abs(value) < 999.5 or unit == "GB/s":
            return f"{_three_figures(value)} {unit}"
        value /= 1000
    raise AssertionError("unreachable")


def format_link_speed(bytes_per_second: float) -> str:
    """Format a link's nominal speed as vendors state it: `1 Gbit/s`, `100 Mbit/s`."""
    bits = bytes_per_second * 8
    for unit, factor in (("Gbit/s", 1e9), ("Mbit/s", 1e6), ("kbit/s", 1e3)):
        if bits >= 0.9995 * factor:
            return f"{_three_figures(bits / factor)} {unit}"
    return f"{_three_figures(bits)} bit/s"


def format_percent(share: float) -> str:
    """Return `93 %` for 0.93."""
    return f"{100 * share:.0f} %"


def format_seconds(duration_seconds: float) -> str:
    """Format a duration: `0.3 ms`, `85 ms`, `4.2 s`, `37 s`, `2 min 05 s`, `3 h 12 min`, `2 d 04 h`."""
    value = abs(float(duration_seconds))
    sign = "-" if duration_seconds < 0 else ""
    if value < 0.9995:
        return f"{sign}{_three_figures(value * 1000)} ms" if value >= 0.00005 else "0 s"
    if value < 9.95:
        return f"{sign}{value:.1f} s"
    seconds = round(value)
    if seconds < 60:
        return f"{sign}{seconds} s"
    if seconds < 3600:
        return sign + _in_two_units(seconds // 60, "min", seconds % 60, "s")
    if seconds < 86400:
        return sign + _in_two_units(seconds // 3600, "h", seconds % 3600 // 60, "min")
    return sign + _in_two_units(seconds // 86400, "d", seconds % 86400 // 3600, "h")


def format_forecast_seconds(duration_seconds: float) -> str:
    """Format a duration that may have been rounded to one digit. For 0.96 s, `1.0 s` would claim two."""
    return "1 s" if duration_seconds == 1 else format_seconds(duration_seconds)


def _in_two_units(large: int, unit: str, small: int, small_unit: str) -> str:
    if small:
        return f"{large} {unit} {small:02d} {small_unit}"
    return f"{large} {unit}"


def format_clock(moment_nanoseconds: int) -> str:
    """Format a time on the lab's clock: `00:00:30.0`, or `2 d 00:00:30.0` after the first day."""
    tenths = moment_nanoseconds // (NANOSECONDS // 10)
    days, rest = divmod(tenths, 864_000)
    hours, rest = divmod(rest, 36_000)
    minutes, rest = divmod(rest, 600)
    clock = f"{hours:02d}:{minutes:02d}:{rest // 10:02d}.{rest % 10}"
    return f"{days} d {clock}" if days else clock


def _three_figures(value: float) -> str:
    """Format at most three significant figures, without trailing zeros: 1.46, 14.6, 146."""
    size = abs(value)
    if size >= 99.5:
        return f"{value:.0f}"
    if size >= 10.0 or 1.0 <= size < 9.95:
        return f"{value:.3g}"
    return (f"{value:.1f}" if size >= 9.95 else f"{value:.2f}").rstrip("0").rstrip(".")


def _split(text: str, expected: str) -> tuple[float, str]:
    match = _QUANTITY.fullmatch(text)
    if match is None:
        raise ValueError(f"'{text}' isn't {expected}")
    return float(match[1]), (match[2] or "").strip()


def _checked_bytes(value: float, text: str) -> int:
    if not 0 <= value < 2**63:
        raise ValueError(f"'{text}' is out of range for a size")
    return round(value)


def _not_negative(value: float, text: str) -> float:
    if not 0 <= value < 1e18:
        raise ValueError(f"'{text}' is out of range for a rate or a duration")
    return value


def hour_of(time_ns: int) -> float:
    """Return the hour of the day, 0 to 24. The lab's clock begins at midnight."""
    return time_ns / _HOUR_NS % DAY_HOURS


def is_within(from_hour: float | None, until_hour: float | None, time_ns: int) -> bool:
    """Return whether a moment is within some hours of the day.

    A span that ends before it begins includes midnight, and one without an end is the whole day.
    """
    if from_hour is None or until_hour is None:
        return True
    hour = hour_of(time_ns)
    if from_hour <= until_hour:
        return from_hour <= hour < until_hour
    return hour >= from_hour or hour < until_hour


def seconds_left(from_hour: float | None, until_hour: float | None, time_ns: int) -> float:
    """Return the seconds until the time span ends. Infinite for the whole day, and 0 outside of it."""
    if from_hour is None or until_hour is None:
        return float("inf")
    if not is_within(from_hour, until_hour, time_ns):
        return 0.0
    return (until_hour - hour_of(time_ns)) % DAY_HOURS * 3600.0


def one_line(text: str) -> str:
    """Return a text with a question mark for each character that can't be printed, including line breaks."""
    if text.isprintable():
        return text
    return "".join(character if character.isprintable() else "?" for character in text)
