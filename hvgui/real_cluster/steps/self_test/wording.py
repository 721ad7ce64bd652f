"""Phrases for the facts of `comparison.py`, as the test's list shows them."""

from collections.abc import Callable, Iterable
from typing import Any

from hvgui.cluster.values.units import format_bytes
from hvgui.real_cluster.steps.self_test.comparison import Difference, Values
from hvgui.real_cluster.steps.self_test.planned_steps import Trace

THE_SAME = "The same"


def _count(none: str, one: str, several: str) -> Callable[[int], str]:
    return lambda count: {0: none, 1: one}.get(count, f"{count} {several}")


def _either(if_true: str, if_false: str) -> Callable[[object], str]:
    return lambda value: if_true if value else if_false


def _dynamic_memory(sizes: list[int]) -> str:
    if not sizes:
        return "static memory"
    return f"dynamic from {format_bytes(sizes[0])} to {format_bytes(sizes[1])}"


def _disks(sizes: dict[str, int]) -> str:
    return " and ".join(f"{format_bytes(size)} on {slot}" for slot, size in sorted(sizes.items())) or "no disk"


def _vlans(vlans: list[int]) -> str:
    return " and ".join(f"VLAN {vlan}" if vlan else "no VLAN" for vlan in vlans) or "no network adapter"


_PHRASES: dict[str, Callable[[Any], str]] = {
    "state": str,
    "is_renamed": _either("the new name", "the old name"),
    "has_notes": _either("the new notes", "other notes"),
    "has_moved": _either("its files are in the new folder", "not all its files are in the new folder"),
    "generation": "generation {}".format,
    "processors": _count("no processor", "one processor", "processors"),
    "startup_bytes": lambda size: f"{format_bytes(size)} at startup",
    "dynamic_bytes": _dynamic_memory,
    "start_action": "the start action {}".format,
    "boot_order": lambda devices: f"the boot order {', '.join(devices)}" if devices else "no boot entry",
    "checkpoint_type": "the checkpoint type {}".format,
    "start_delay_seconds": "a delay of {} s".format,
    "vlans": _vlans,
    "connected_adapters": _either("connected to a switch", "not connected"),
    "discs": _either("an ISO file is inserted", "an empty DVD drive"),
    "disks": _disks,
    "checkpoints": _count("no checkpoint", "one checkpoint", "checkpoints"),
    "automatic_checkpoints": _count("no automatic checkpoint", "an automatic checkpoint", "automatic checkpoints"),
    "unmerged_disks": _count("merged", "one differencing disk", "differencing disks"),
    "has_same_files": _either("the same disk files", "other disk files"),
    Trace.RESTART.value: _either("the uptime begins anew", "the uptime goes on"),
    Trace.NEW_FILES.value: _either("at the checkpoint", "its changes are still there"),
    Trace.NEW_ID.value: _either("a second VM with another ID", "no second VM"),
    Trace.GONE.value: _either("the VM is gone", "the VM is still there"),
}


def describe_values(values: Values) -> str:
    """Return a phrase such as `Running, an automatic checkpoint`."""
    facts = dict(values)
    if facts.get("unmerged_disks") and len(facts) > 1:
        del facts["unmerged_disks"]  # The checkpoint says it.
    return _joined(_PHRASES[key](value) for key, value in facts.items())


def describe_differences(differences: Iterable[Difference]) -> str:
    """Return what Hyper-V has instead of what was expected or read."""
    phrases = []
    for difference in differences:
        phrase = _PHRASES[difference.fact]
        misreading = f" (hvgui reads: {phrase(difference.hvgui)})" if difference.is_misread else ""
        phrases.append(f"{phrase(difference.hyper_v)}{misreading}")
    return _joined(phrases)


def _joined(phrases: Iterable[str]) -> str:
    text = ", ".join(phrases)
    return text[:1].upper() + text[1:]
