"""Generates the guide's tables of the limits and features of each release."""

from __future__ import annotations

from collections.abc import Callable

import msgspec

from hvgui.cluster.releases.profiles import PROFILES, Features, Limits, Profile
from hvgui.cluster.values.units import format_bytes
from hvgui.lab.scenarios.fields import key_of
from reference.table import markdown_table

_UNIT = "_bytes"
_LABELS = {
    "affinity_rules": "Affinity rules",
    "auto_balancing": "VM load balancing",
    "drain": "Draining nodes",
    "dynamic_memory": "Dynamic Memory",
    "dynamic_quorum": "Dynamic quorum",
    "group_sets": "Start order by sets",
    "live_merge": "Merging checkpoints while the VM is running",
    "makes_room": "VMs with Dynamic Memory release memory for others",
    "minimum_memory": "Minimum memory without WMI, and changing the limits of a running VM",
    "prefers_faster_networks": "Faster networks are preferred for live migration",
    "production_checkpoints": "Production checkpoints",
    "queues_live_migrations": "Queue for live migrations",
    "rescales_dynamic_processors": "Processor compatibility adapts to the cluster",
    "resizes_running_memory": "Changing the memory of running VMs",
    "rolling_upgrade": "Rolling upgrade to the next release",
    "smart_paging": "Smart Paging",
    "logical_processors": "Logical processors that Hyper-V uses",
    "windows_logical_processors": "Logical processors that Windows accepts, if more",
    "vhd_bytes": "Size of a virtual hard disk",
    "desktop_vcpus_per_logical_processor": "The same if all guests are Windows 7",
    "snapshots_per_vm": "Checkpoints per VM",
    "vcpus_per_first_generation_vm": "Virtual processors per VM of generation 1, if fewer",
    "memory_per_first_generation_vm_bytes": "Memory per VM of generation 1, if less",
}
"""Labels for fields whose names aren't clear enough."""
_WORDS = {
    "vcpus": "virtual processors",
    "vhd": "virtual hard disk",
    "vm": "VM",
    "vms": "VMs",
    "scsi": "SCSI",
    "macs": "MAC addresses",
}

_LIMITS = [field.name for field in msgspec.structs.fields(Limits)]
_FEATURES = [field.name for field in msgspec.structs.fields(Features) if field.name != "balancing"]
"""`balancing` is the same as `auto_balancing` for every release."""


def platform_keys() -> str:
    """Return the keys by which a scenario changes limits and features."""
    rows = [[f"`{key_of(name)}`", _label(name)] for name in (*_LIMITS, *_FEATURES)]
    rows.append(["`balancing`", "Has no effect; use `auto_balancing`"])
    return markdown_table(["Key", "Limit or feature"], rows)


def platform_limits() -> str:
    """Return the limits by release."""
    return _by_release(_LIMITS, lambda profile, name: _amount(name, getattr(profile.limits, name)))


def platform_features() -> str:
    """Return what each release can do."""
    return _by_release(_FEATURES, lambda profile, name: "yes" if getattr(profile.features, name) else "no")


def _by_release(names: list[str], value: Callable[[Profile, str], str]) -> str:
    profiles = list(PROFILES.values())
    rows = [[_label(name), *(value(profile, name) for profile in profiles)] for name in names]
    return markdown_table(["", *(profile.title for profile in profiles)], rows)


def _label(name: str) -> str:
    if name in _LABELS:
        return _LABELS[name]
    text = " ".join(_WORDS.get(word, word) for word in name.removesuffix(_UNIT).split("_"))
    return text[:1].upper() + text[1:]


def _amount(name: str, value: float) -> str:
    if name.endswith(_UNIT):
        return format_bytes(value) if value else "none"
    return f"{value:,g}" if value else "none"
