"""Converts Hyper-V's other configuration formats to its XML: `.vmcx`, `.exp` and the JSON of `Compare-VM`.

The binary `.vmcx` format (2016 and later) is described by Microsoft in `support/hvs_file/FORMAT.md` of
microsoft/openvmm. All numbers are little-endian, and records aren't aligned. Headers and entries have a CRC-32; long
values have none.

==============  =========================================================================================
Header          at 0 and 4,096; of those that are whole, the one with the higher number counts
Log             with entries, the file wasn't closed properly: then it isn't read
Object table    at 8,192: where the key tables and long values are. Its last entry can lead to another one
Key table       entries one after the other: kind, size, where the parent is, name, value
==============  =========================================================================================

An `.exp` file (2008 and 2008 R2) holds WMI instances as CIM-XML (DMTF DSP0201). Values are found by WMI class (such as
Msvm_MemorySettingData) and by instance ID, which ends in `\\controller\\place\\L` for a disk. No real file was
available for testing, so missing values are assumed and reported.

`Compare-VM` reads a configuration without importing it. The `ConvertTo-Json` output for its VM is converted to the
structure of older configurations. `Get-VM` returns the same object.
"""

from __future__ import annotations

import re
import struct
import zlib
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple
from xml.etree.ElementTree import Element, SubElement

from hvgui.cluster.values.units import MIB
from hvgui.exchange.export.configuration import IDE, SCSI
from hvgui.exchange.imports.found_vms import ImportRefusedError
from hvgui.exchange.imports.source_files import (
    LONGEST_TEXT,
    MAX_ELEMENTS,
    attribute_text,
    check_xml_limits,
    find_children,
    local_name,
    read_limited_bytes,
)
from hvgui.exchange.inventory.format.powershell_json import Value, as_list, as_number, as_scalar, clean_text

_HEADER, _HEADERS_AT, _HEADER_SIGNATURE, _VERSION = struct.Struct("<IIHIQIQQI"), (0, 0x1000), 0x01282014, 0x400
_LOG, _LOG_SIGNATURE = struct.Struct("<III"), 0x01110003
_OBJECTS, _OBJECTS_AT, _OBJECTS_SIGNATURE = struct.Struct("<II"), 0x2000, 0x01110001
_OBJECT = struct.Struct("<BIQIB")
_KEYS, _KEYS_SIGNATURE = struct.Struct("<HHHI"), 2
_ENTRY = struct.Struct("<HIHIIIB")
_OBJECT_TABLE, _KEY_TABLE = 1, 2
"""Kinds of objects."""
_FREE, _TEXT, _BYTES, _BRANCH = 1, 6, 7, 9
_NUMBERS = {3: "<q", 4: "<Q", 5: "<d", 8: "<I"}
"""Kinds of entries; others are branches and bytes."""
_TRUTH = 8
_ELSEWHERE = 0x100
"""The entry points to the value instead of containing it."""

_EXP_MEMORY_NAMES = {
    "VirtualQuantity": "size",
    "Reservation": "reservation",
    "Limit": "limit",
    "DynamicMemoryEnabled": "dynamic_memory_enabled",
    "TargetMemoryBuffer": "target_memory_buffer",
}
_PROCESSORS = {"VirtualQuantity": "count", "Reservation": "reservation", "Limit": "limit", "Weight": "weight"}
_DISK = re.compile(r"\\(?P<device>[0-9A-F-]{36})\\(?P<number>[0-9]{1,3})\\(?P<location>[0-9]{1,3})\\L", re.IGNORECASE)
_Properties = dict[str, list[str]]

BINARY = ".vmcx"
_PROPERTIES = (
    "Name, Id, Generation, ProcessorCount, MemoryStartup, MemoryMinimum, MemoryMaximum, DynamicMemoryEnabled, Notes,"
    " HardDrives, NetworkAdapters"
)
_JSON_MEMORY_NAMES = (("MemoryStartup", "size"), ("MemoryMinimum", "reservation"), ("MemoryMaximum", "limit"))
_GUID = re.compile(r"[0-9A-Fa-f]{8}(?:-[0-9A-Fa-f]{4}){3}-[0-9A-Fa-f]{12}")
_Object = dict[str, Value]


class _Key(NamedTuple):
    """An entry of a key table."""

    place: tuple[int, int]
    """Its table and its offset in that table."""
    parent: tuple[int, int]
    name: str
    text: str


class UnreadableError(ImportRefusedError):
    """The file is damaged, or has a form that hvgui doesn't know."""


class _DamageError(Exception):
    """Raised if a part of the file is corrupt. The message names the part."""


def read_vmcx(path: Path) -> Element:
    """Return the configuration in a binary file as the tree of an XML file. Raises ImportRefusedError."""
    raw = read_limited_bytes(path)
    try:
        root = _tree(list(_entries(raw)))
        check_xml_limits(root, path)
    except _DamageError as error:
        raise ImportRefusedError(f"{path.name[:200]} is damaged: {error}. Export or copy the VM again.") from None
    except (struct.error, ValueError, IndexError, OverflowError, ImportRefusedError):
        raise UnreadableError(f"{path.name[:200]} isn't a configuration that hvgui can read.") from None
    return root


def _tree(entries: list[_Key]) -> Element:
    """Attach every entry to its parent. Entries without a parent, or in a cycle, are left out."""
    elements = {one.place: Element(one.name) for one in entries}
    for one in entries:
        elements[one.place].text = one.text
        if one.parent in elements and one.parent != one.place:
            elements[one.parent].append(elements[one.place])
    roots = [elements[one.place] for one in entries if not one.parent[0] and one.name == "configuration"]
    if len(roots) != 1:
        raise ValueError("no configuration")
    return roots[0]


def _entries(raw: bytes) -> Iterator[_Key]:
    headers = [raw[at : at + _HEADER.size] for at in _HEADERS_AT]
    headers = [one for one in headers if _HEADER.unpack(one)[0] == _HEADER_SIGNATURE]
    whole = [_HEADER.unpack(one) for one in headers if _is_whole(one, 4)]
    if headers and not whole:
        raise _DamageError("its header doesn't match its checksum")
    signature, _, _, version, _, _, log_at, *_ = max(whole, key=lambda one: int(one[2]))
    log_signature, _, changes = _LOG.unpack_from(raw, log_at)
    if (signature, version, log_signature, changes) != (_HEADER_SIGNATURE, _VERSION, _LOG_SIGNATURE, 0):
        raise ValueError("unknown format, or the file wasn't closed properly")
    newest: dict[int, tuple[int, memoryview]] = {}
    for table in _key_tables(raw):
        _, index, number, _ = _KEYS.unpack_from(table)
        if index not in newest or number > newest[index][0]:
            newest[index] = (number, table)
    count = 0
    for index, (_, table) in newest.items():
        for entry in _entries_of(raw, index, table):
            count += 1
            if count > MAX_ELEMENTS:
                raise ValueError("too many entries")
            yield entry


def _is_whole(record: bytes | memoryview, checksum_at: int) -> bool:
    """Return whether a record matches its CRC-32, which is computed with the checksum field set to zero."""
    end = checksum_at + 4
    found = zlib.crc32(record[end:], zlib.crc32(bytes(4), zlib.crc32(record[:checksum_at])))
    return found == int.from_bytes(record[checksum_at:end], "little")


def _objects(raw: bytes) -> Iterator[tuple[int, int]]:
    """Return the place and size of each key table, following the chain of object tables."""
    waiting, seen, count = [_OBJECTS_AT], {_OBJECTS_AT}, 0
    while waiting:
        start = waiting.pop()
        signature, rows = _OBJECTS.unpack_from(raw, start)
        count += rows + 1
        if signature != _OBJECTS_SIGNATURE or count > MAX_ELEMENTS:
            raise ValueError("no object table")
        for row in range(rows):
            entry_at = start + _OBJECTS.size + row * _OBJECT.size
            entry = raw[entry_at : entry_at + _OBJECT.size]
            kind, checksum, at, size, _ = _OBJECT.unpack(entry)
            is_blank = kind not in (_OBJECT_TABLE, _KEY_TABLE) and not checksum
            if not is_blank and not _is_whole(entry, 1):
                raise _DamageError("an entry of its object table doesn't match its checksum")
            if kind == _KEY_TABLE:
                yield at, size
            elif kind == _OBJECT_TABLE and at not in seen:
                seen.add(at)
                waiting.append(at)


def _key_tables(raw: bytes) -> Iterator[memoryview]:
    """The tables aren't copied: a damaged file may have any number of them in the same place."""
    for at, size in _objects(raw):
        table = memoryview(raw)[at : at + size]
        if len(table) < size:
            raise _DamageError("the file is truncated")
        if _KEYS.unpack_from(table)[0] != _KEYS_SIGNATURE or not _is_whole(table[: _KEYS.size], 6):
            raise _DamageError("a key table doesn't match its checksum")
        yield table


def _entries_of(raw: bytes, index: int, table: memoryview) -> Iterator[_Key]:
    at = _KEYS.size
    while at + _ENTRY.size < len(table):
        kind, size, parent_table, parent_at, _, _, value_at = _ENTRY.unpack_from(table, at)
        if not (kind or size):
            return
        if not _ENTRY.size <= size <= len(table) - at:
            raise _DamageError("an entry doesn't fit into its key table")
        entry = bytes(table[at : at + size])
        name, value = entry[_ENTRY.size :][:value_at].rstrip(b"\0"), entry[_ENTRY.size + value_at :]
        if kind & 0xFF != _FREE:
            # The checksum excludes the unused space at the end of an entry.
            if not _is_whole(entry[: _ENTRY.size + value_at + _length(kind, value)], 12):
                raise _DamageError(f"the entry {name.decode(errors='replace')[:60]!r} doesn't match its checksum")
            yield _Key((index, at), (parent_table, parent_at), name.decode(), _value(raw, kind, value))
        at += size


def _length(kind: int, value: bytes) -> int:
    """Return how many bytes of an entry are its value."""
    if kind & _ELSEWHERE or kind & 0xFF == _BRANCH:
        return 12
    if kind & 0xFF in (_TEXT, _BYTES):
        return 4 + int.from_bytes(value[:4], "little")
    return struct.calcsize(_NUMBERS[kind & 0xFF]) if kind & 0xFF in _NUMBERS else len(value)


def _value(raw: bytes, kind: int, value: bytes) -> str:
    """Return the value as it would appear in an XML file. Binary values aren't needed and are left out."""
    kind_of_value = kind & 0xFF
    if kind_of_value in _NUMBERS:
        (number,) = struct.unpack_from(_NUMBERS[kind_of_value], value)
        return str(bool(number) if kind_of_value == _TRUTH else number)
    if kind_of_value != _TEXT:
        return ""
    if kind & _ELSEWHERE:
        size, at = struct.unpack_from("<IQ", value)
        if at + size > len(raw):
            raise _DamageError("the file is truncated")
        found = raw[at : at + min(size, 2 * LONGEST_TEXT)]
    else:
        found = value[4 : 4 + struct.unpack_from("<I", value)[0]]
    return found.decode("utf-16-le", errors="replace").rstrip("\0")[:LONGEST_TEXT]


def configuration_from_exp(root: Element) -> Element | None:
    """Return the document in the structure of later configurations. None: it has no WMI instances."""
    instances = list(_instances(root))
    if not instances:
        return None
    made = Element("configuration")
    settings = SubElement(made, "settings")
    buses: dict[str, Element] = {}
    scsi: list[str] = []
    for kind, told in instances:
        if kind in ("msvm_virtualsystemglobalsettingdata", "msvm_virtualsystemsettingdata"):
            _name(made, told)
        elif kind == "msvm_memorysettingdata":
            _leaves(SubElement(SubElement(settings, "memory"), "bank"), told, _EXP_MEMORY_NAMES)
        elif kind == "msvm_processorsettingdata":
            processors = SubElement(settings, "processors")
            _leaves(processors, told, _PROCESSORS)
            _leaves(SubElement(processors, "features"), told, {"LimitProcessorFeatures": "limit"})
        elif kind.endswith("ethernetportsettingdata"):
            _adapter(made, len(made), told, legacy=kind.startswith("msvm_emulated"))
        elif kind == "msvm_resourceallocationsettingdata":
            _disk(made, buses, scsi, told)
    return made


def _instances(root: Element) -> Iterator[tuple[str, _Properties]]:
    """Return the lowercase class names with their property values."""
    for element in root.iter():
        if local_name(element) == "instance":
            yield (
                attribute_text(element, "CLASSNAME").lower(),
                {
                    attribute_text(one, "NAME"): [
                        (value.text or "").strip() for value in one.iter() if local_name(value) == "value"
                    ]
                    for tag in ("property", "property.array")
                    for one in find_children(element, tag)
                },
            )


def _first(told: _Properties, name: str) -> str:
    return next(iter(told.get(name, [])), "")


def _name(made: Element, told: _Properties) -> None:
    """Use the first instance that has a name and an ID. Those of snapshots come later."""
    if made.find("properties") is not None or not _first(told, "ElementName"):
        return
    properties = SubElement(made, "properties")
    SubElement(properties, "name").text = _first(told, "ElementName")
    SubElement(properties, "notes").text = _first(told, "Notes")
    SubElement(properties, "global_id").text = (
        _first(told, "SystemName") or _first(told, "InstanceID").rpartition(":")[2]
    )


def _leaves(parent: Element, told: _Properties, names: dict[str, str]) -> None:
    for theirs, ours in names.items():
        if _first(told, theirs):
            SubElement(parent, ours).text = _first(told, theirs)


def _adapter(made: Element, number: int, told: _Properties, *, legacy: bool) -> None:
    device = SubElement(made, f"_adapter{number}_")
    SubElement(device, "FriendlyName").text = _first(told, "ElementName")
    SubElement(device, "MacAddress").text = _first(told, "Address")
    SubElement(device, "IsLegacy").text = str(legacy)


def _disk(made: Element, buses: dict[str, Element], scsi: list[str], told: _Properties) -> None:
    """Add a virtual hard disk at its location. SCSI controllers have their own IDs and are numbered as they appear."""
    place = _DISK.search(_first(told, "InstanceID"))
    path = _first(told, "Connection")
    if place is None or not path or "virtual hard disk" not in _first(told, "ResourceSubType").lower():
        return
    device, number = place["device"].lower(), int(place["number"])
    if device != IDE:
        if device not in scsi:
            scsi.append(device)
        device, number = SCSI, scsi.index(device)
    if device not in buses:
        buses[device] = SubElement(made, f"_{device}_")
    bus, name = buses[device], f"controller{number}"
    controller = bus.find(name)
    if controller is None:
        controller = SubElement(bus, name)
    drive = SubElement(controller, f"drive{int(place['location'])}")
    SubElement(drive, "pathname").text = path
    SubElement(drive, "type").text = "VHD"


def vmcx_to_json_commands(name: str) -> tuple[str, str]:
    """Return two lines of PowerShell that write a configuration as JSON next to it.

    They ask for a copy, because a host that already has the VM, or disks with the same names, would otherwise refuse.
    """
    quoted = name.replace("'", "''")
    made = f"{quoted[: -len(BINARY)]}.json"
    asked = f"-Copy -GenerateNewId -Path (Resolve-Path '{quoted}') -VhdDestinationPath $env:TEMP"
    first = f"$vm = (Compare-VM {asked}).VM"
    second = f"$vm | Select-Object {_PROPERTIES} | ConvertTo-Json -Depth 3 | Set-Content -Encoding UTF8 '{made}'"
    return first, second


def read_compare_vm_json(value: Value) -> list[_Object] | None:
    """Return the VMs in the JSON file that PowerShell wrote, or None if it is another kind of file."""
    found = [_lowered(one) for one in as_list(value) if isinstance(one, dict)]
    known = [one for one in found if "harddrives" in one and ("processorcount" in one or "memorystartup" in one)]
    return known if known and len(known) == len(as_list(value)) else None


def configuration_from_json(vm: _Object, file: Path) -> Element:
    """Return the VM in the structure of a configuration of 2012 R2. Its ID is the file's name if possible, because
    Compare-VM gives it another one."""
    made = Element("configuration")
    properties = SubElement(made, "properties")
    _leaf(properties, "name", vm.get("name"))
    own = file.stem if _GUID.fullmatch(file.stem) else vm.get("id", vm.get("vmid"))
    _leaf(properties, "global_id", own)
    _leaf(properties, "notes", vm.get("notes"))
    _leaf(properties, "subtype", max(0, round(as_number(vm.get("generation")) or 1) - 1))
    settings = SubElement(made, "settings")
    bank = SubElement(SubElement(settings, "memory"), "bank")
    for theirs, ours in _JSON_MEMORY_NAMES:
        size = as_number(vm.get(theirs.lower()))
        _leaf(bank, ours, None if size is None else round(min(size, 2.0**62)) // MIB)
    _leaf(bank, "dynamic_memory_enabled", as_scalar(vm.get("dynamicmemoryenabled")) is True)
    _leaf(SubElement(settings, "processors"), "count", vm.get("processorcount"))
    buses = {IDE: SubElement(made, f"_{IDE}_"), SCSI: SubElement(made, f"_{SCSI}_")}
    for one in as_list(vm.get("harddrives")):
        if isinstance(one, dict):
            _drive(buses, _lowered(one))
    for number, one in enumerate(as_list(vm.get("networkadapters"))):
        if isinstance(one, dict):
            _adapter_from_json(SubElement(made, f"_adapter{number}_"), _lowered(one))
    return made


def _lowered(value: _Object) -> _Object:
    return {key.lower(): one for key, one in value.items()}


def _leaf(parent: Element, name: str, value: Value) -> None:
    text = "" if value is None else str(value) if isinstance(value, bool) else clean_text(value, 10_000)
    if text:
        SubElement(parent, name).text = text


def _drive(buses: dict[str, Element], drive: _Object) -> None:
    """Add a drive at its location. The controller type is a name or a number (0 is IDE)."""
    kind = clean_text(drive.get("controllertype"), 20).upper()
    bus = buses[SCSI if kind in ("SCSI", "1") else IDE]
    number, location = (round(as_number(drive.get(f"controller{one}")) or 0) for one in ("number", "location"))
    name = f"controller{min(max(number, 0), 999)}"
    controller = bus.find(name)
    if controller is None:
        controller = SubElement(bus, name)
    place = SubElement(controller, f"drive{min(max(location, 0), 999)}")
    path = clean_text(drive.get("path"), 2_000)
    _leaf(place, "pathname", path)
    _leaf(place, "type", "VHD" if path.lower().rpartition(".")[2] in ("vhd", "vhdx", "avhd", "avhdx") else "physical")


def _adapter_from_json(device: Element, adapter: _Object) -> None:
    _leaf(device, "FriendlyName", adapter.get("name"))
    SubElement(device, "MacAddress").text = clean_text(adapter.get("macaddress"), 20)
    _leaf(device, "AltSwitchName", adapter.get("switchname"))
    _leaf(device, "IsLegacy", as_scalar(adapter.get("islegacy")) is True)


def json_path_beside(configuration: Path) -> Path:
    """Return the path where PowerShell writes the readable version of a binary configuration."""
    return configuration.with_suffix(".json")
