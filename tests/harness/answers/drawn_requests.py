"""Draws requests of any type. A field gets a value of its type, which is often near one that the cluster has."""

import enum
import uuid
from collections import defaultdict
from random import Random
from types import NoneType
from typing import Any, get_args, get_origin

import msgspec
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.values.units import GIB
from hvgui.requests.core.problems import blockers
from hvgui.requests.core.request import Request

_KnownValues = defaultdict[object, list[Any]]
"""The values that a cluster has, by the name of their field. Records are also listed by their type."""
_MAX_TRIES = 20
_MAX_SAMPLED_VMS = 15
_ODDS_OF_FIELDS = {"volume": 0.9, "then_start": 0.8, "lun": 0.1, "existing_disk": 0.05, "image": 0.05}
"""How often an optional field is given, where the usual odds would make most requests fail or do little."""
_USUAL_TEXTS = {
    "model": "xeon-e5440",
    "path": "D:\\setup.iso",
    "iso": "D:\\setup.iso",
    "witness_share": "\\\\files\\witness",
}


def _collect(record: msgspec.Struct, known: _KnownValues) -> None:
    known[type(record)].append(record)
    for name in record.__struct_fields__:
        value = getattr(record, name)
        known[name].append(value)
        for part in value if isinstance(value, tuple) else (value,):
            if isinstance(part, msgspec.Struct) and name != "readings":
                known[name].append(part)
                _collect(part, known)


class RequestDrawer:
    """Draws requests for one state of a cluster."""

    def __init__(self, dice: Random, cluster: Cluster) -> None:
        self._dice = dice
        self._cluster = cluster
        self._of_cluster: _KnownValues = defaultdict(list)
        record = cluster.record()
        _collect(replace(record, vms=record.vms[:_MAX_SAMPLED_VMS]), self._of_cluster)
        switches = self._of_cluster["switches"]
        self._of_cluster["switch"] += [switch.name for switch in switches if hasattr(switch, "name")]
        self._choose_vm()

    def _choose_vm(self) -> None:
        self._vm = self._dice.choice(list(self._cluster.vms.values()))
        self._of_vm: _KnownValues = defaultdict(list)
        _collect(self._vm, self._of_vm)

    def accepted(self, kind: type[Request]) -> Request | None:
        """Return a request of this type that its check accepts, or None if none was found."""
        for _ in range(_MAX_TRIES):
            self._choose_vm()
            try:
                request: Request = self._new_record(kind)
                if not blockers(request.check(self._cluster)):
                    return request
            except ValueError, TypeError, LookupError:  # No form or scenario can say such a value.
                continue
        return None

    def _new_record(self, kind: Any) -> Any:
        fields = [field for field in msgspec.structs.fields(kind) if field.name != "entered"]
        usual_odds = max(0.35, 1 / max(1, len(fields)))
        values = {}
        for field in fields:
            if field.required or self._dice.random() < _ODDS_OF_FIELDS.get(field.name, usual_odds):
                values[field.name] = self._value(field.type, field.name)
        return kind(**values)

    def _record(self, kind: Any) -> Any:
        """Return a record of the cluster with one other value, if it has one of that type."""
        olds = self._of_vm[kind] or self._of_cluster[kind]
        if not olds:
            return self._new_record(kind)
        if kind is type(self._vm):
            stopped = [vm for vm in self._of_cluster[kind] if not vm.is_running]
            return replace(self._dice.choice(stopped or olds), name="Imported", guid=self._text("guid", []))
        old = self._dice.choice(olds)
        field = self._dice.choice([field for field in msgspec.structs.fields(kind) if field.name != "entered"])
        return replace(old, **{field.name: self._value(field.type, field.name, getattr(old, field.name))})

    def _value(self, kind: Any, name: str, old: object = None) -> Any:
        if name == "slot":
            return self._dice.choice(self._vm.disks).slot
        if get_origin(kind) is tuple:
            return self._tuple(get_args(kind), name)
        if alternatives := [part for part in get_args(kind) if part is not NoneType]:
            return self._value(self._dice.choice(alternatives), name, old)
        if hasattr(kind, "__supertype__"):
            return self._id(kind, name)
        if issubclass(kind, msgspec.Struct):
            return self._record(kind)
        return self._plain_value(kind, name, old)

    def _tuple(self, parts: tuple[Any, ...], name: str) -> tuple[object, ...]:
        if parts[-1] is not Ellipsis:
            return tuple(self._value(part, name) for part in parts)
        length = self._dice.choice((0, 1, 1, 2, 2))
        return tuple(dict.fromkeys(self._value(parts[0], name) for _ in range(length)))

    def _id(self, kind: Any, name: str) -> object:
        if name == "vm":
            return self._vm.id
        table = getattr(self._cluster, kind.__name__.removesuffix("Id").lower() + "s", ())
        return self._dice.choice(list(table) or [0])

    def _plain_value(self, kind: Any, name: str, old: object) -> Any:
        if kind is bool:
            return self._dice.choice((True, False))
        if issubclass(kind, enum.Enum):
            return self._dice.choice(list(kind))
        candidates = [old] if old else self._of_vm[name] + self._of_cluster[name]
        seen = [value for value in candidates if type(value) is kind and value]
        if kind is str:
            return self._text(name, seen)
        if name.endswith("_bytes") and not old:
            sizes_gb = (2, 8, 24, 64) if "memory" in name else (20, 100, 400, 1500)
            seen = [size_gb * GIB for size_gb in sizes_gb] + seen[:2]
        return kind(self._number(name, seen, is_whole=kind is int))

    def _text(self, name: str, seen: list[Any]) -> str:
        if name == "guid":
            return str(uuid.UUID(int=self._dice.getrandbits(128)))
        if seen and name != "name" and self._dice.random() < 0.8:
            return str(self._dice.choice(seen))
        return _USUAL_TEXTS.get(name, f"New{self._dice.randrange(9)}")

    def _number(self, name: str, seen: list[Any], *, is_whole: bool) -> float:
        if seen:
            return float(self._dice.choice(seen) * self._dice.choice((0.25, 0.5, 1, 1.5, 2, 4)))
        if "bytes_per_second" in name:
            return self._dice.choice((1e6, 12.5e6, 125e6, 1.25e9))
        return self._dice.choice((0, 1, 2, 4, 8, 30) if is_whole else (0.01, 0.5, 5, 60, 600))
