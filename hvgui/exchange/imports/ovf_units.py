"""Sizes in an OVF file: programmatic units (DSP0004) such as `byte * 2^20`, and the older names."""

from __future__ import annotations

import re

_FACTOR = re.compile(r"([0-9]{1,15})(?:\^([0-9]{1,2}))?")
_NAMED = {
    "": 1,
    "b": 1,
    "byte": 1,
    "bytes": 1,
    **dict.fromkeys(("kb", "kib", "kbyte", "kbytes", "kilobyte", "kilobytes", "kibibytes", "kbs"), 2**10),
    **dict.fromkeys(("mb", "mib", "mbyte", "mbytes", "megabyte", "megabytes", "mebibytes", "mbs"), 2**20),
    **dict.fromkeys(("gb", "gib", "gbyte", "gbytes", "gigabyte", "gigabytes", "gibibytes", "gbs"), 2**30),
    **dict.fromkeys(("tb", "tib", "tbyte", "tbytes", "terabyte", "terabytes", "tebibytes", "tbs"), 2**40),
}
_MOST = 2**62


def factor_of(units: str) -> int | None:
    """Return how many bytes a unit has. None: it's unknown."""
    first, *rest = units.lower().replace(" ", "").replace("x", "*").split("*")
    factor = _NAMED.get(first)
    for part in rest:
        match = _FACTOR.fullmatch(part)
        if match is None or factor is None:
            return None
        power = int(match[2] or 1)
        if int(match[1]) > 1 and power * int(match[1]).bit_length() > 128:
            return None
        factor = min(_MOST, factor * int(match[1]) ** power)
    return factor


def bytes_of(quantity: int | None, units: str) -> int | None:
    """Return a size in bytes, or None if it is missing or its units are unknown."""
    factor = factor_of(units)
    return None if quantity is None or factor is None else max(-1, min(quantity * factor, _MOST))
