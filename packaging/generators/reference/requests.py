"""Generates the guide's tables of requests. The keys of each request are recorded while its parser reads them."""

from contextlib import suppress
from types import NoneType
from typing import Any, get_args, get_origin

import msgspec

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.values.ids import LunId, NetworkId, NodeId, SanId, VmId, VolumeId
from hvgui.exchange.building.samples import sample
from hvgui.lab.scenarios.fields import choice_names, key_of, read_field
from hvgui.lab.scenarios.kept_values import KEPT_OF_VM
from hvgui.lab.scenarios.requests import FIELDS_WITHOUT_KEY, reader_of
from hvgui.lab.scenarios.toml_tables import ScenarioError
from hvgui.requests.cancel import CancelRequest
from hvgui.requests.catalogue import REQUEST_TYPES
from hvgui.requests.core.request import Request
from reference.recording_table import RecordingTable, key_with_format, one_of
from reference.table import markdown_table

_NAMED: dict[object, str] = {
    NodeId: "node",
    NetworkId: "network",
    SanId: "SAN",
    LunId: "LUN",
    VmId: "VM",
    VolumeId: "volume",
}
_TABLES = {
    "disks": "a list of tables, see below",
    "links": "a list of tables of **`network`** and `speed`",
    "paths": "a list of tables of **`san`** and `speed`",
    "video": "true, false or a table of `rate` and `buffer`",
}
"""Keys that are checked before their type is known."""
_AFTER_THE_FOLDER = {
    "restore": "true or false",
    "node": "a node",
    "volume": "a volume",
    "lun": "a LUN",
    "name": "text",
    "generalised": "true or false",
    "without_memory": "true or false",
}
"""The keys of `import-vm` other than its folder, which has to exist before they are read."""


def keys_of(kind: type[Request]) -> dict[str, tuple[str, bool]]:
    """Return the keys that a request takes, each with its format and whether it is required."""
    if issubclass(kind, CancelRequest):
        return {"vm": ("a VM or a pattern", True)}
    record = sample("article-lab")
    keys: dict[str, tuple[str, bool]] = {}
    for field in msgspec.structs.fields(kind):
        if field.name == "vm":
            keys["vm"] = ("a VM or a pattern", field.required)
            continue
        if field.name in FIELDS_WITHOUT_KEY:
            continue
        needed_keys = _needed_keys(field, record)
        read_keys = _keys_read(field.name, field.type, record)
        other_key = "payload" if "payload" in read_keys else kind.may_be_omitted.get(field.name)
        for key, expected in read_keys.items():
            words = expected or _TABLES[key]
            is_required = key in needed_keys or kind.needs_one_of == (field.name,)
            if is_required and other_key:
                # Another key can stand in for it, so it isn't bold.
                words += f", required unless `{other_key}` is given"
                is_required = False
            elif key == "payload":
                words += " in place of `speed`"
            keys.setdefault(key, (words, is_required))
    return keys


def _needed_keys(field: msgspec.structs.FieldInfo, record: ClusterRecord) -> set[str]:
    """Return the keys that the parser misses if a table has nothing for a field."""
    table = RecordingTable()
    reader = reader_of(field.name, field.type)
    with suppress(ScenarioError):
        value = reader(table, record, record.vms[0]) if reader else read_field(table, field.name, field.type, record)
        if value is None and field.required and field.name not in KEPT_OF_VM:
            table.needed_keys.add(key_of(field.name))
    return table.needed_keys


def _keys_read(name: str, kind: Any, record: ClusterRecord) -> dict[str, str]:
    table = RecordingTable()
    reader = reader_of(name, kind)
    with suppress(ScenarioError):
        if reader:
            reader(table, record, record.vms[0])
        else:
            read_field(table, name, kind, record)
    if name == "export":
        return {}  # It is read from the same keys as `machine`.
    if name == "machine":
        return table.expected_by_key | _AFTER_THE_FOLDER
    if reader:
        return table.expected_by_key
    inner_type = next((argument for argument in get_args(kind) if argument not in (NoneType, Ellipsis)), kind)
    tuple_type = next((candidate for candidate in (kind, inner_type) if get_origin(candidate) is tuple), None)
    if tuple_type is not None:
        return dict.fromkeys(table.expected_by_key, _list_of(get_args(tuple_type)[0]))
    if inner_type in _NAMED:
        return dict.fromkeys(table.expected_by_key, f"a {_NAMED[inner_type]}")
    return table.expected_by_key


def _list_of(kind: Any) -> str:
    if kind in _NAMED:
        return f"a list of {_NAMED[kind]}s"
    if kind is not str:
        return f"a list of {one_of(list(choice_names(kind)))}"
    return "a list of strings"


def request_keys(*subjects: str) -> str:
    """Return the table of the requests in these files or folders of hvgui/requests, such as `vms.lifecycle`."""
    modules = tuple(f"hvgui.requests.{subject}." for subject in subjects)
    return markdown_table(
        ("`do`", "What it does", "Keys"),
        (
            (f"`{do}`", _first_sentence(kind), _keys_cell(kind))
            for do, kind in sorted(REQUEST_TYPES.items())
            if f"{kind.__module__}.".startswith(modules)
        ),
    )


def _first_sentence(kind: type[Request]) -> str:
    text = " ".join((kind.__doc__ or "").split("\n\n")[0].split())
    return text.split(". ")[0].rstrip(".").replace("`", "") + "."


def _keys_cell(kind: type[Request]) -> str:
    return "; ".join(
        key_with_format(key, expected, is_needed=is_needed) for key, (expected, is_needed) in keys_of(kind).items()
    )
