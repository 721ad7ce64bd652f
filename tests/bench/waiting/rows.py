"""The lines in which a measured process reports to `waits.py`."""

# ruff: noqa: T201

import hashlib
import json
import re
from contextlib import suppress
from pathlib import Path


def report(feature: str, seconds: float | None, mb: float, answer: str = "", note: str = "") -> None:
    print("ROW " + json.dumps([feature, seconds, round(mb), answer, note]), flush=True)


def plain(value: object) -> object:
    """Return everything in a result, without the processor time that it took."""
    value = getattr(value, "forecast", value) if type(value).__name__ == "LabMaintenancePlan" else value
    if fields := getattr(value, "__struct_fields__", None):
        timed = ("started", "seconds") if {"started", "listing"} & set(fields) else ("seconds_of_work",)  # of Validate
        return [(name, plain(getattr(value, name))) for name in fields if name not in timed]
    if isinstance(value, dict):
        return [(plain(key), plain(item)) for key, item in value.items()]
    if isinstance(value, set | frozenset):
        return sorted(map(repr, value))
    if isinstance(value, list | tuple):
        return list(map(plain, value))
    return value.tolist() if hasattr(value, "tolist") else re.sub(" at 0x[0-9a-f]+", "", repr(value))


def digest(text: str) -> str:
    """Leave out what depends on the computer's clock."""
    if '"started": ' in text:  # the report of Validate
        text = re.sub(r'"(started|seconds)": [^,\n]*', "", text)
    return hashlib.sha256(text.encode()).hexdigest()[:12]


def peak_mb(pid: int) -> float:
    with suppress(OSError, TypeError):
        return int(re.search(r"VmHWM:\s*(\d+)", Path(f"/proc/{pid}/status").read_text())[1]) / 1024
    return 0.0
