"""Finds the lists of VMs in a JSON file, at any depth, and makes a row of each object and a column of each field."""

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from pathlib import Path

from hvgui.exchange.findings import Findings
from hvgui.exchange.inventory.format.powershell_json import InventoryError, Value, flat_list, read_json_file
from hvgui.exchange.tables.headings import (
    MEMORY_WORDS,
    PROCESSOR_WORDS,
    ColumnMeaning,
    guess_columns,
    is_list_of_vms,
    words_of,
)
from hvgui.exchange.tables.partial_lists import why_json_is_partial
from hvgui.exchange.tables.table import SourceTable, TableError

_JsonObject = Mapping[str, Value]
_Keys = tuple[str, ...]
"""The keys that lead from a row to one of its fields."""
_MAX_COLUMNS = 500
_MAX_DEPTH = 8
_SAMPLE_ROWS = 50
_SIZE_KEY = re.compile(r"^(?:disk_?)?(?:size|capacity)", re.IGNORECASE)
_WRAPPER = re.compile(
    r"spec|status|resources|meta(?:data)?|config(?:uration)?|hardware(?:profile)?|properties|attributes|summary|"
    r"runtime|settings|details|info|data|fields|vm|virtualmachine",
    re.IGNORECASE,
)
"""Keys that only group fields, and say nothing about their meaning."""
_OTHER_OBJECT = re.compile(r"host|node|cluster|parent|owner|pool|hypervisor|snapshot|checkpoint|quota", re.IGNORECASE)
"""Keys of objects whose sizes aren't the VM's."""


class JsonTable:
    """Tables read from JSON.

    Each object is a row, and each of its fields a column. An object that wraps lists has a table for each.
    """

    def __init__(self, path: Path, notes: Findings) -> None:
        self.title = path.name
        try:
            self._value = read_json_file(path, notes)
        except InventoryError as error:
            raise TableError(str(error)) from None
        self._lists: dict[str, list[Value]] = {}
        found = list(_lists_in(flat_list(self._value), path.stem))
        for name, entries in found or _lists_of_objects(self._value):
            self._lists.setdefault(name, []).extend(entries)
        self._lists = self._lists or {path.stem: flat_list(self._value)}
        self.names = tuple(self._lists)

    def table(self, name: str, known: Iterable[str]) -> SourceTable | None:
        """See Tables.table."""
        del known
        objects = _objects_in(self._lists[name])
        if not objects:
            return None
        columns = _columns(objects)
        rows = [[cells[row] for _, cells in columns] for row in range(len(objects))]
        table = SourceTable(name, [heading for heading, _ in columns], rows)
        listed = [entry for entries in self._lists.values() for entry in entries]
        table.why_partial = why_json_is_partial(self._value, listed)
        return table


def _objects_in(entries: Iterable[Value]) -> list[dict[str, Value]]:
    return [entry for entry in entries if isinstance(entry, dict)]


def _meanings(objects: Sequence[_JsonObject]) -> dict[ColumnMeaning, str]:
    sample = objects[:: max(1, len(objects) // _SAMPLE_ROWS)]
    return guess_columns([heading for heading, _ in _columns(sample)])


def _lists_in(
    entries: list[Value], name: str, depth: int = 0, *, are_parts: bool = False
) -> Iterator[tuple[str, list[Value]]]:
    """Return the lists of VMs with their names. Hosts or sites that contain their VMs give these VMs, too.

    `are_parts`: the entries are already columns of another list, so only the lists in them count.
    """
    objects = _objects_in(entries)
    if not objects or depth > _MAX_DEPTH:
        return
    if len(objects) == 1 and not are_parts and (named := _named_by_keys(objects[0])):
        yield name, named
        return
    are_vms = not are_parts and is_list_of_vms(_meanings(objects))
    if are_vms:
        yield name, entries
    inner: dict[str, list[Value]] = {}
    for parent in objects:
        for key, value in parent.items():
            if isinstance(value, list | dict):
                inner.setdefault(key, []).append(value)
    for key, values in inner.items():
        # An object in a VM is a part of it. But PowerShell also writes a host's list of one VM as an object.
        is_list = key.casefold() == "vms" or any(isinstance(value, list) for value in values)
        yield from _lists_in(flat_list(values), key, depth + 1, are_parts=(are_vms or are_parts) and not is_list)


def _lists_of_objects(value: Value, depth: int = 0) -> Iterator[tuple[str, list[Value]]]:
    """Return the lists that an object wraps, whatever their keys are. The user then selects their columns."""
    if not isinstance(value, dict) or depth > _MAX_DEPTH:
        return
    for key, inner in value.items():
        if isinstance(inner, list) and _objects_in(flat_list(inner)):
            yield key, flat_list(inner)
        else:
            yield from _lists_of_objects(inner, depth + 1)


def _named_by_keys(parent: _JsonObject) -> list[Value]:
    """Return the VMs of `{"web01": {...}, "web02": {...}}`, and nothing for any other object."""
    objects = _objects_in(parent.values())
    if len(objects) < max(2, len(parent)) or any(map(_WRAPPER.fullmatch, parent)):
        return []
    if ColumnMeaning.MEMORY not in (meanings := _meanings(objects)):
        return []
    if ColumnMeaning.NAME in meanings:
        return [*objects]
    return [{"Name": key, **vm} for key, vm in zip(parent, objects, strict=True)]


def _columns(objects: Sequence[_JsonObject]) -> list[tuple[str, list[object]]]:
    """Return each heading with its cells. Fields with the same heading share a column unless they contradict."""
    fields: dict[tuple[_Keys, str], list[object]] = {}
    for row, values in enumerate(objects):
        for keys, heading, cell in _fields(values):
            if (keys, heading) not in fields and len(fields) < _MAX_COLUMNS:
                fields[keys, heading] = [None] * len(objects)
            if (keys, heading) in fields:
                fields[keys, heading][row] = cell
    columns: list[tuple[str, list[object]]] = []
    first_cells: dict[str, list[object]] = {}
    for (_, heading), cells in sorted(fields.items(), key=lambda field: len(field[0][0])):
        first = first_cells.setdefault(heading, cells)
        if first is cells or any(None not in pair and pair[0] != pair[1] for pair in zip(first, cells, strict=True)):
            columns.append((heading, cells))
        else:
            first[:] = [later if earlier is None else earlier for earlier, later in zip(first, cells, strict=True)]
    return columns


def _fields(values: _JsonObject, above: _Keys = (), prefix: str = "") -> Iterator[tuple[_Keys, str, object]]:
    """Return an object's cells with their keys and headings.

    An object in it becomes further columns, or only its name if it's a host or an enum value. A list becomes its items.
    """
    for key, value in values.items():
        keys = (*above, key)
        heading = prefix + key
        if isinstance(value, dict):
            yield from _fields_of_part(value, keys, prefix)
        elif isinstance(value, list) and (parts := _objects_in(value)):
            for size_key in dict.fromkeys(
                part_key for part in parts for part_key in part if _SIZE_KEY.search(part_key)
            ):
                yield (
                    (*keys, size_key),
                    f"{heading} {size_key}",
                    "; ".join(str(part.get(size_key) or 0) for part in parts),
                )
        elif isinstance(value, list):
            yield keys, heading, "; ".join(str(entry) for entry in value if isinstance(entry, str | int | float))
        else:
            yield keys, heading, value


def _fields_of_part(part: _JsonObject, keys: _Keys, prefix: str) -> Iterator[tuple[_Keys, str, object]]:
    key = keys[-1]
    if len(keys) > _MAX_DEPTH:
        return
    name_key = next(
        (candidate for candidate in ("Name", "Value", "name") if isinstance(part.get(candidate), str)), None
    )
    is_enum = name_key == "Value"
    is_plain_status = key.casefold() == "status" and name_key is not None and len(part) == 1
    if _WRAPPER.fullmatch(key) and not is_enum and not is_plain_status:
        yield from _fields(part, keys, prefix)
        return
    if name_key is not None:
        yield keys, prefix + key, part[name_key]
    if is_enum or (name_key is not None and _OTHER_OBJECT.search(key)):
        return
    rest = {part_key: value for part_key, value in part.items() if part_key != name_key}
    if not _OTHER_OBJECT.search(key) and not _names_a_size(key) and any(map(_names_a_size, rest)):
        # Such as OpenStack's `flavor`, whose `ram` and `vcpus` are those of the VM.
        yield from _fields(rest, keys, prefix)
    elif name_key is None or _names_a_size(key):
        yield from _fields(rest, keys, f"{prefix}{key} ")


def _names_a_size(key: str) -> bool:
    key_words = words_of(key)
    return bool(MEMORY_WORDS.search(key_words) or PROCESSOR_WORDS.search(key_words))
