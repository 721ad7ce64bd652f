"""Compares two labs field by field. It walks the records, so that a new field can't be forgotten.

A reading only has the facts of `facts.py`. A lab has much more, such as the load of a guest or the path to a SAN.
"""

import enum
from collections.abc import Callable, Collection, Iterator, Mapping
from functools import cache
from itertools import product
from typing import Any, NamedTuple, get_args

import msgspec
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.labels import Labeled, label
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.storage import LunUse, StoragePath
from hvgui.cluster.records.storage_pool import StoragePool
from hvgui.cluster.rules.storage.node_drives import drive_title
from hvgui.cluster.values.ids import LunId, NetworkId, NodeId, SanId, VmId, VolumeId
from hvgui.cluster.values.names import list_names, plural
from hvgui.cluster.values.units import format_bytes, format_clock, format_rate, format_seconds, one_line
from hvgui.exchange.inventory.comparing.facts import named_drives

_MAX_NAMED = 6
_NOT_SET = -1
"""The value with which records say that a moment or an amount isn't set."""
_UNITS: dict[str, Callable[[Any], str]] = {
    "bytes_per_second": format_rate,
    "bytes": format_bytes,
    "seconds": format_seconds,
    "ns": format_clock,
    "percent": "{} %".format,
}
_TABLES_OF_IDS: dict[object, str] = {
    NodeId: "nodes",
    VmId: "vms",
    NetworkId: "networks",
    SanId: "sans",
    LunId: "luns",
    VolumeId: "volumes",
}
_LISTED_AS_OBJECTS = ("nodes", "vms", "sans", "luns", "volumes", "networks", "links", "tasks", "paths", "switches")
_BOOKKEEPING = frozenset(
    (
        "id",
        "real_id",
        "task",
        "operations",
        "tips",
        "sources",
        "informed",
        "seen_features",
        "booted_vendor",
        "started_ns",
        "file_bytes",
        "free_bytes",
        "other_bytes",
        "is_entered",
        "rewritten_bytes",
        "own_load_processors",
        "own_load_by_hour",
    )
)
"""Fields that only follow from other changes or from time, such as the size of a growing disk file."""
_FIELD_LABELS = {
    "assigned_bytes": "assigned memory",
    "saved_bytes": "saved memory",
    "vcpus": "processors",
    "cpu": "CPU",
    "iops": "IOPS",
    "disk_iops": "disk IOPS",
    "mac": "MAC address",
    "static_mac": "static MAC address",
    "vlan": "VLAN",
    "bytes_per_second": "speed",
    "snapshots": "checkpoints",
    "load_watch": "load balancing",
    "chaos": "random failures",
    "set_up_wrongly": "misconfigurations",
    "hardware_virtualisation": "hardware virtualization",
    "virtualisation_at_start": "virtualization at start",
    "root_reserve_bytes": "host reserve",
    "risks": "",
}
"""The labels of the fields whose names aren't what users know them by."""


class LabObject(NamedTuple):
    """An object of a lab, with the kind and key that it has among the facts of a reading."""

    what: str
    key: str
    name: str
    record: msgspec.Struct
    parts_of: tuple[str, ...] = ()


class FieldDifference(NamedTuple):
    """A field with its two values in words."""

    path: tuple[str, ...]
    """The names of the fields that lead to it: `("memory", "settings", "weight")`."""
    words: str
    before: str
    now: str

    @property
    def is_bookkeeping(self) -> bool:
        """Return whether the difference merely follows from other changes.

        It's then only reported if nothing else differs.
        """
        return any(name in _BOOKKEEPING or name.endswith("_ns") or name.startswith("last_") for name in self.path)


def lab_objects(cluster: Cluster) -> Iterator[LabObject]:
    """Yield all objects of a cluster. The first is the cluster itself, with the settings that no other object has."""

    def named(kind: str, name: str, record: msgspec.Struct, *parts_of: str) -> LabObject:
        return LabObject(kind, name.casefold(), name, record, tuple(part.casefold() for part in parts_of))

    yield LabObject("cluster", "", cluster.name, _without_objects(cluster.record()))
    yield from (named("node", node.name, node) for node in cluster.nodes.values())
    yield from (named("storage system", san.name, san) for san in cluster.sans.values())
    for server, san in product(cluster.nodes.values(), cluster.sans.values()):
        # Only a path that has failed or has its own speed has a record, so the others get an empty one to compare.
        path = cluster.paths.get((server.id, san.id)) or StoragePath(server.id, san.id, _NOT_SET)
        parts_of = (f"node {server.name}", f"storage system {san.name}")
        yield named("storage path", f"{server.name} to {san.name}", path, *parts_of)
    yield from (named("volume", volume.name, volume) for volume in cluster.volumes.values())
    for own_drive in cluster.node_drives.values():
        yield named(
            "local drive", drive_title(cluster, own_drive), own_drive, f"node {cluster.nodes[own_drive.node].name}"
        )
    for lun in cluster.luns.values():
        kind = "LUN" if lun.use is LunUse.SHARED_VOLUME else "cluster disk"
        yield named(kind, lun.name, lun)
    if cluster.pool.exists:
        yield LabObject("pool", "", cluster.sans[cluster.pool.san].name, replace(cluster.pool, drives=(), counted_ns=0))
        yield from (LabObject("drive", key, name, drive) for key, name, drive in named_drives(cluster))
    yield from (named("network", network.name, network) for network in cluster.networks.values())
    for link in cluster.links.values():
        node = cluster.nodes[link.node].name
        network = cluster.networks[link.network].name
        yield named("link", f"{node} to {network}", link, f"node {node}", f"network {network}")
    for switch in cluster.switches.values():
        yield LabObject("virtual switch", str(switch.key), switch.name, switch)
    for detached in cluster.detached_disks.values():
        yield LabObject("detached disk", str(detached.key), detached.disk.name, detached)
    yield from (named("affinity rule", rule.name, rule) for rule in cluster.affinity.rules)
    yield from (named("group set", group_set.name, group_set) for group_set in cluster.group_sets.sets)
    for task in cluster.tasks.values():
        vm_suffix = f" of {cluster.vms[task.vm].name}" if task.vm in cluster.vms else ""
        yield LabObject("task", str(task.id), f"{task.kind.value}{vm_suffix}", task)
    yield from (LabObject("VM", vm.guid.lower(), vm.name, vm) for vm in cluster.vms.values())


def _without_objects(record: ClusterRecord) -> ClusterRecord:
    return replace(
        record,
        **dict.fromkeys((*_LISTED_AS_OBJECTS, "detached_disks", "node_drives"), ()),
        pool=StoragePool(),
        affinity=replace(record.affinity, rules=()),
        group_sets=replace(record.group_sets, sets=()),
    )


class FieldComparer:
    """Compares records of two clusters, which are needed to name what the records refer to."""

    def __init__(self, before: Cluster, now: Cluster) -> None:
        self._clusters = (before, now)

    def differences(
        self, old: msgspec.Struct, new: msgspec.Struct, path: tuple[str, ...] = (), label_prefix: str = ""
    ) -> Iterator[FieldDifference]:
        """Return the innermost fields that differ."""
        for field in old.__struct_fields__:
            values = getattr(old, field), getattr(new, field)
            table = _table_of_ids(type(old), field)
            yield from self._value_differences(
                *values, (*path, field), f"{label_prefix} {_field_label(field)}".strip(), table
            )

    def _value_differences(
        self, old: object, new: object, path: tuple[str, ...], field_label: str, table: str
    ) -> Iterator[FieldDifference]:
        if old == new:
            return
        if isinstance(old, msgspec.Struct) and isinstance(new, type(old)):
            yield from self.differences(old, new, path, field_label)
        elif isinstance(old, tuple) and isinstance(new, tuple) and _are_same_items(old, new):
            for number, items in enumerate(zip(old, new, strict=True), start=1):
                yield from self._value_differences(
                    *items, path, f"{field_label} ({_name_of(items[1]) or number})", table
                )
        else:
            names = [getattr(cluster, table) if table else None for cluster in self._clusters]
            before = _text(old, path[-1], names[0])
            now = _text(new, path[-1], names[1])
            if before == now and isinstance(old, int | float | str):
                before = repr(old)
                now = repr(new)
            if before == now:
                now += ", with other values"
            yield FieldDifference(path, field_label, before, now)


def _are_same_items(old: Collection[object], new: Collection[object]) -> bool:
    """Return whether two lists have records that can be compared one by one."""
    are_records = all(isinstance(item, msgspec.Struct) for item in (*old, *new))
    return are_records and len(old) == len(new)


@cache
def _table_of_ids(record: type[msgspec.Struct], field: str) -> str:
    """Return the cluster's table with the objects that a field refers to. Empty: it has no IDs."""
    types = [next(known.type for known in msgspec.structs.fields(record) if known.name == field)]
    while types and field != "id":
        kind = types.pop()
        if kind in _TABLES_OF_IDS:
            return _TABLES_OF_IDS[kind]
        types += get_args(kind)
    return ""


def _unit_of(field: str) -> str:
    return next((unit for unit in _UNITS if f"_{field}".endswith(f"_{unit}")), "")


def _field_label(field: str) -> str:
    if field in _FIELD_LABELS:
        return _FIELD_LABELS[field]
    if unit := _unit_of(field):
        field = field.removesuffix(f"_{unit}")
    return field.removeprefix("is_").replace("_", " ")


def _name_of(record: object) -> str:
    return str(getattr(record, "name", "") or getattr(record, "path", ""))


def _text(value: object, field: str, objects: Mapping[Any, Any] | None) -> str:
    if value in (None, "", ()):
        return "not set" if value is None else "none"
    if isinstance(value, tuple):
        return _list_text(value, field, objects)
    if isinstance(value, bool):
        return "yes" if value else "no"
    if isinstance(value, enum.Enum):
        return _enum_text(value)
    if isinstance(value, int | float):
        return _number_text(value, field, objects)
    return one_line(value) if isinstance(value, str) else _name_of(value) or "present"


def _enum_text(value: enum.Enum) -> str:
    if isinstance(value, Labeled):
        return label(value)
    return value.name.replace("_", " ").lower()


def _list_text(items: tuple[object, ...], field: str, objects: Mapping[Any, Any] | None) -> str:
    if objects is None and not all(isinstance(item, str | enum.Enum) or _name_of(item) for item in items):
        return f"{len(items):,} {plural(len(items), 'entry', 'entries')}"
    return list_names([_text(item, field, objects) for item in items], _MAX_NAMED)


def _number_text(number: float, field: str, objects: Mapping[Any, Any] | None) -> str:
    if objects is not None and number in objects:
        return str(objects[number].name)
    if unit := _unit_of(field):
        return _UNITS[unit](number) if number > _NOT_SET else "not set"
    return f"{number:,.0f}" if abs(number) >= 1000 else f"{number:.4g}"
