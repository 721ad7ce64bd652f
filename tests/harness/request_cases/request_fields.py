"""The fields of a request, nested ones too, and copies of a request in which one of them has another value."""

from collections.abc import Iterator
from enum import Enum
from functools import cache
from types import NoneType
from typing import Any, get_args, get_origin

import msgspec
from msgspec.structs import replace

_TEXTS = ("Clients", "Migration", "R", "FAT32", "C:\\Mount", "D:\\other.iso", "\\\\files\\other", "xeon-e5440", "")


@cache
def _types(kind: type[msgspec.Struct]) -> dict[str, Any]:
    return {field.name: field.type for field in msgspec.structs.fields(kind)}


def _records_in(kind: Any) -> list[type[msgspec.Struct]]:
    if isinstance(kind, type) and issubclass(kind, msgspec.Struct):
        return [kind]
    return [record for part in get_args(kind) for record in _records_in(part)]


def field_paths(kind: type[msgspec.Struct]) -> Iterator[str]:
    """Yield paths such as `settings.weight`. Where a field takes several records, they're `disks.NewDisk.name`."""
    for name, field_type in _types(kind).items():
        records = _records_in(field_type)
        if not records:
            yield name
        for record in records:
            prefix = name if len(records) == 1 else f"{name}.{record.__name__}"
            yield from (f"{prefix}.{path}" for path in field_paths(record))


def variants(value: Any, path: str) -> Iterator[Any]:
    """Yield copies of a record that differ only in the field at a path."""
    name, _, rest = path.partition(".")
    if isinstance(value, tuple):
        for place, member in enumerate(value):
            yield from ((*value[:place], other, *value[place + 1 :]) for other in variants(member, path))
    elif name == type(value).__name__:
        yield from variants(value, rest)
    elif hasattr(value, name):
        old = getattr(value, name)
        others = variants(old, rest) if rest else _other_values(_types(type(value))[name], old)
        yield from (replace(value, **{name: other}) for other in dict.fromkeys(others) if other != old)


def _other_values(kind: Any, old: Any) -> Iterator[Any]:
    if get_origin(kind) is tuple:
        yield from _other_tuples(get_args(kind), old or ())
    elif get_args(kind):
        for part in get_args(kind):
            yield from _other_values(part, old)
    elif hasattr(kind, "__supertype__"):  # the ID of a VM, a node and so on
        yield from range(5)
    elif kind is NoneType:
        yield None
    elif kind is bool:
        yield from (True, False)
    elif issubclass(kind, Enum):
        yield from kind
    elif kind is str:
        yield from (f"{(old or '')[:-1]}7", *_TEXTS)
    elif old:
        yield from (kind(old * 2), kind(old / 2), kind(0))
    else:
        yield from (kind(1), kind(2), kind(7200), kind(2**40))


def _other_tuples(kinds: tuple[Any, ...], old: tuple[Any, ...]) -> Iterator[tuple[Any, ...]]:
    if kinds[-1] is Ellipsis:
        yield from (old[1:], old[::-1])
        yield from ((*old, member) for member in _other_values(kinds[0], None) if member not in old)
        return
    for place, member in enumerate(old):
        yield from ((*old[:place], other, *old[place + 1 :]) for other in _other_values(kinds[place], member))
