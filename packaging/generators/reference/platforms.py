"""Generates the guide's tables of each release's limits, features and behavior, with their keys in `[profile]`."""

import ast
import inspect
from collections.abc import Iterable, Sequence
from enum import Enum
from itertools import groupby, pairwise
from operator import attrgetter

import msgspec

from hvgui.cluster.releases.profiles import PROFILES, TEST_LAB, Features, Limits, Profile
from hvgui.cluster.rules import versions
from hvgui.cluster.values.units import format_bytes, format_rate, format_seconds
from hvgui.lab.scenarios.cluster import plain_fields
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
_BEHAVIOR = {
    "failures": {
        "failures.same_subnet_threshold": "Missed heartbeats until a node is down",
        "failures.cross_subnet_threshold": "The same across subnets",
        "failures.isolates": "A silent node is isolated first",
        "failures.regroup_seconds": "Estimated time until the others then take over",
        "failures.storage_pause_seconds": "A VM without its storage stays paused for",
        "failures.full_volume_pauses_all": "A full volume pauses all VMs with growing disks",
        "failures.full_volume_needs_resume": "You have to resume them yourself",
        "failures.dynamic_witness": "The witness only votes when it's needed",
        "failures.cloud_witness": "Cloud witness",
        "failures.preempts": "VMs with lower priority are saved to make room",
        "failures.starts_at_once": "Limit for simultaneous starts per node",
        "failures.file_shares": "VMs on SMB 3 shares",
        "failures.preferred_site": "Sites and racks",
    },
    "moves": {
        "live_migrations_per_node": "Simultaneous live migrations per node",
        "storage_migrations_per_node": "Simultaneous storage migrations per node",
        "transport": "Transport",
        "smb_limit_share": "Limit for SMB, as a share of a node's links",
        "pass_rule.max_passes": "Maximum passes",
        "move_type_threshold": "A drain uses quick migration below this priority (2,000 is medium)",
        "failures.drains_on_stop": "A node that stops uses live instead of quick migration",
    },
    "versions": {
        "oldest_vm_version": "Oldest configuration version of VMs",
        "vm_version": "Newest configuration version",
        "functional_level": "Cluster functional level",
    },
}
"""By subject: the values in which the releases differ, by their path in a profile."""
_FEATURES_BY_VERSION = {
    "Resizing memory while the VM runs": versions.RESIZED_MEMORY_VERSION,
    "Production checkpoints": versions.PRODUCTION_CHECKPOINTS_VERSION,
    "More processors or memory than generation 1 has": versions.LARGE_VM_VERSION,
    "More than 8 network adapters": versions.MANY_ADAPTERS_VERSION,
    "Processor compatibility adapts to the cluster": versions.COMMON_PROCESSORS_VERSION,
    "A GPU partition": versions.GPU_PARTITION_VERSION,
}
_RELEASES = [profile for profile in PROFILES.values() if profile.name != TEST_LAB]
_RECENT_RELEASES = [profile for profile in _RELEASES if profile.functional_level]
_PARTS = ("pass_rule", "timings", "failures", "")
"""The records of a profile besides its limits and features. The last is the profile itself."""


def platform_limits() -> str:
    """Return the limits by release."""
    labels = {f"limits.{name}": _label(name) for name in _LIMITS}
    return _by_release(labels, list(PROFILES.values()))


def platform_features() -> str:
    """Return the first release that has each feature."""
    rows = []
    for name in _FEATURES:
        first = next(release for release in _RELEASES if getattr(release.features, name))
        rows.append((_label(name), first.title, f"`{key_of(name)}`"))
    return markdown_table(("Feature", "First release", "Key"), rows)


def platform_behavior(subject: str) -> str:
    """Return how the releases differ in one subject of `_BEHAVIOR`."""
    return _by_release(_BEHAVIOR[subject], _RELEASES)


def vm_versions() -> str:
    """Return the configuration version that a VM needs for each feature."""
    rows = [(feature, f"{version:.1f}") for feature, version in _FEATURES_BY_VERSION.items()]
    return markdown_table(("Feature", "Configuration version"), rows)


def platform_keys() -> str:
    """Return the keys of `[profile]` that no table of releases has. Their meaning is their field's docstring."""
    by_release = {path for labels in _BEHAVIOR.values() for path in labels}
    newest = _RELEASES[-1]
    rows = []
    for part in _PARTS:
        record = getattr(newest, part) if part else newest
        docstrings = _field_docstrings(type(record))
        for name in plain_fields(record):
            path = f"{part}.{name}".lstrip(".")
            if path in by_release:
                continue
            if len(set(map(attrgetter(path), _RECENT_RELEASES))) > 1:
                raise ValueError(f"The releases differ in {path}. Give it a row in _BEHAVIOR.")
            rows.append((f"`{key_of(name)}`", _meaning(docstrings[name]), _written(name, getattr(record, name))))
    return markdown_table(("Key", "Meaning", "Default"), rows)


def _by_release(labels: dict[str, str], releases: Sequence[Profile]) -> str:
    """Return a row for each path of `labels`. Releases with the same values share a column."""
    values_of = attrgetter(*labels)
    columns = [list(same) for _, same in groupby(releases, values_of)]
    rows = []
    for path, label in labels.items():
        name = path.rpartition(".")[2]
        cells = [_written(name, attrgetter(path)(column[0])) for column in columns]
        rows.append((label, *cells, f"`{key_of(name)}`"))
    return markdown_table(("", *map(_heading, columns), "Key"), rows)


def _heading(releases: Iterable[Profile]) -> str:
    return ", ".join(release.title for release in releases).replace("2008 R2, 2008 R2 SP1", "2008 R2, SP1")


def _field_docstrings(kind: type) -> dict[str, str]:
    """Return the docstring below each field of a class, which Python itself doesn't keep."""
    (definition,) = ast.parse(inspect.getsource(kind)).body
    docstrings = {}
    for field, below in pairwise(ast.iter_child_nodes(definition)):
        if isinstance(field, ast.AnnAssign) and isinstance(below, ast.Expr):
            docstrings[ast.unparse(field.target)] = ast.literal_eval(below.value)
    return docstrings


def _meaning(docstring: str) -> str:
    """Return the first sentence of a docstring."""
    return " ".join(docstring.split()).partition(". ")[0].removesuffix(".")


def _written(name: str, value: float | Enum) -> str:
    """Return a value of a profile as the guide writes it."""
    if isinstance(value, bool):
        return "yes" if value else "no"
    if isinstance(value, Enum):
        return str(value.value)
    return _with_unit(name, value) if value else "none"


def _with_unit(name: str, value: float) -> str:
    if name.endswith("_bytes_per_second"):
        return format_rate(value)
    if name.endswith("_seconds"):
        return format_seconds(value).removesuffix(" 00 s")
    if name.endswith(_UNIT):
        return format_bytes(value)
    return f"{value:.1f}" if name.endswith("_version") else f"{value:,g}"


def _label(name: str) -> str:
    if name in _LABELS:
        return _LABELS[name]
    text = " ".join(_WORDS.get(word, word) for word in name.removesuffix(_UNIT).split("_"))
    return text[:1].upper() + text[1:]
