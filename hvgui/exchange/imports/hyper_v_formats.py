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

_HEADER = struct.Struct("<IIHIQIQQI")
_HEADERS_AT = (0, 0x1000)
_HEADER_SIGNATURE = 0x01282014
_VERSION = 0x400
_LOG = struct.Struct("<III")
_LOG_SIGNATURE = 0x01110003
_OBJECTS = struct.Struct("<II")
_OBJECTS_AT = 0x2000
_OBJECTS_SIGNATURE = 0x01110001
_OBJECT = struct.Struct("<BIQIB")
_KEYS = struct.Struct("<HHHI")
_KEYS_SIGNATURE = 2
_ENTRY = struct.Struct("<HIHIIIB")
_OBJECT_TABLE = 1
_KEY_TABLE = 2
"""Kinds of objects."""
_FREE = 1
_TEXT = 6
_BYTES = 7
_BRANCH = 9
_NUMBERS = {3: "<q", 4: "<Q", 5: "<d", 8: "<I"}
"""Kinds of entries; others are branches and bytes."""
_BOOLEAN = 8
_INDIRECT = 0x100
"""The entry points to the value instead of containing it."""

_EXP_MEMORY_NAMES = {
    "VirtualQuantity": "size",
    "Reservation": "reservation",
    "Limit": "limit",
    "DynamicMemoryEnabled": "dynamic_memory_enabled",
    "TargetMemoryBuffer": "target_memory_buffer",
}
_EXP_PROCESSOR_NAMES = {"VirtualQuantity": "count", "Reservation": "reservation", "Limit": "limit", "Weight": "weight"}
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
    """The entry's table and its offset in that table."""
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
    except struct.error, ValueError, IndexError, OverflowError, ImportRefusedError:
        raise UnreadableError(f"{path.name[:200]} isn't a configuration that hvgui can read.") from None
    return root


def _tree(entries: list[_Key]) -> Element:
    """Attach every entry to its parent. Entries without a parent, or in a cycle, are left out."""
    elements = {entry.place: Element(entry.name) for entry in entries}
    for entry in entries:
        elements[entry.place].text = entry.text
        if entry.parent in elements and entry.parent != entry.place:
            elements[entry.parent].append(elements[entry.place])
    roots = [elements[entry.place] for entry in entries if not entry.parent[0] and entry.name == "configuration"]
    if len(roots) != 1:
        raise ValueError("no configuration")
    return roots[0]


def _entries(raw: bytes) -> Iterator[_Key]:
    headers = [raw[offset : offset + _HEADER.size] for offset in _HEADERS_AT]
    headers = [header for header in headers if _HEADER.unpack(header)[0] == _HEADER_SIGNATURE]
    intact = [_HEADER.unpack(header) for header in headers if _matches_checksum(header, 4)]
    if headers and not intact:
        raise _DamageError("its header doesn't match its checksum")
    signature, _, _, version, _, _, log_at, *_ = max(intact, key=lambda fields: int(fields[2]))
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


def _matches_checksum(record: bytes | memoryview, checksum_at: int) -> bool:
    """Return whether a record matches its CRC-32, which is computed with the checksum field set to zero."""
    end = checksum_at + 4
    checksum = zlib.crc32(record[end:], zlib.crc32(bytes(4), zlib.crc32(record[:checksum_at])))
    return checksum == int.from_bytes(record[checksum_at:end], "little")


def _key_table_ranges(raw: bytes) -> Iterator[tuple[int, int]]:
    """Return the place and size of each key table, following the chain of object tables."""
    pending = [_OBJECTS_AT]
    seen = {_OBJECTS_AT}
    count = 0
    while pending:
        start = pending.pop()
        signature, rows = _OBJECTS.unpack_from(raw, start)
        count += rows + 1
        if signature != _OBJECTS_SIGNATURE or count > MAX_ELEMENTS:
            raise ValueError("no object table")
        for row in range(rows):
            entry_at = start + _OBJECTS.size + row * _OBJECT.size
            entry = raw[entry_at : entry_at + _OBJECT.size]
            kind, checksum, offset, size, _ = _OBJECT.unpack(entry)
            is_blank = kind not in (_OBJECT_TABLE, _KEY_TABLE) and not checksum
            if not is_blank and not _matches_checksum(entry, 1):
                raise _DamageError("an entry of its object table doesn't match its checksum")
            if kind == _KEY_TABLE:
                yield offset, size
            elif kind == _OBJECT_TABLE and offset not in seen:
                seen.add(offset)
                pending.append(offset)


def _key_tables(raw: bytes) -> Iterator[memoryview]:
    """Yield the key tables as views, because a damaged file may have any number of them in the same place."""
    for offset, size in _key_table_ranges(raw):
        table = memoryview(raw)[offset : offset + size]
        if len(table) < size:
            raise _DamageError("the file is truncated")
        if _KEYS.unpack_from(table)[0] != _KEYS_SIGNATURE or not _matches_checksum(table[: _KEYS.size], 6):
            raise _DamageError("a key table doesn't match its checksum")
        yield table


def _entries_of(raw: bytes, index: int, table: memoryview) -> Iterator[_Key]:
    offset = _KEYS.size
    while offset + _ENTRY.size < len(table):
        kind, size, parent_table, parent_at, _, _, value_at = _ENTRY.unpack_from(table, offset)
        if not (kind or size):
            return
        if not _ENTRY.size <= size <= len(table) - offset:
            raise _DamageError("an entry doesn't fit into its key table")
        entry = bytes(table[offset : offset + size])
        name = entry[_ENTRY.size :][:value_at].rstrip(b"\0")
        value = entry[_ENTRY.size + value_at :]
        if kind & 0xFF != _FREE:
            # The checksum excludes the unused space at the end of an entry.
            if not _matches_checksum(entry[: _ENTRY.size + value_at + _value_length(kind, value)], 12):
                raise _DamageError(f"the entry {name.decode(errors='replace')[:60]!r} doesn't match its checksum")
            yield _Key((index, offset), (parent_table, parent_at), name.decode(), _value(raw, kind, value))
        offset += size


def _value_length(kind: int, value: bytes) -> int:
    """Return how many bytes of an entry are its value."""
    if kind & _INDIRECT or kind & 0xFF == _BRANCH:
        return 12
    if kind & 0xFF in (_TEXT, _BYTES):
        return 4 + int.from_bytes(value[:4], "little")
    if kind & 0xFF in _NUMBERS:
        return struct.calcsize(_NUMBERS[kind & 0xFF])
    return len(value)


def _value(raw: bytes, kind: int, value: bytes) -> str:
    """Return the value as it would appear in an XML file. Binary values aren't needed and are left out."""
    kind_of_value = kind & 0xFF
    if kind_of_value in _NUMBERS:
        (number,) = struct.unpack_from(_NUMBERS[kind_of_value], value)
        return str(bool(number) if kind_of_value == _BOOLEAN else number)
    if kind_of_value != _TEXT:
        return ""
    if kind & _INDIRECT:
        size, offset = struct.unpack_from("<IQ", value)
        if offset + size > len(raw):
            raise _DamageError("the file is truncated")
        encoded = raw[offset : offset + min(size, 2 * LONGEST_TEXT)]
    else:
        encoded = value[4 : 4 + struct.unpack_from("<I", value)[0]]
    return encoded.decode("utf-16-le", errors="replace").rstrip("\0")[:LONGEST_TEXT]


def configuration_from_exp(root: Element) -> Element | None:
    """Return the document in the structure of later configurations. None: it has no WMI instances."""
    instances = list(_instances(root))
    if not instances:
        return None
    configuration = Element("configuration")
    settings = SubElement(configuration, "settings")
    buses: dict[str, Element] = {}
    scsi: list[str] = []
    for wmi_class, values in instances:
        if wmi_class in ("msvm_virtualsystemglobalsettingdata", "msvm_virtualsystemsettingdata"):
            _add_identity(configuration, values)
        elif wmi_class == "msvm_memorysettingdata":
            _add_leaves(SubElement(SubElement(settings, "memory"), "bank"), values, _EXP_MEMORY_NAMES)
        elif wmi_class == "msvm_processorsettingdata":
            processors = SubElement(settings, "processors")
            _add_leaves(processors, values, _EXP_PROCESSOR_NAMES)
            _add_leaves(SubElement(processors, "features"), values, {"LimitProcessorFeatures": "limit"})
        elif wmi_class.endswith("ethernetportsettingdata"):
            _add_exp_adapter(configuration, len(configuration), values, legacy=wmi_class.startswith("msvm_emulated"))
        elif wmi_class == "msvm_resourceallocationsettingdata":
            _add_exp_disk(configuration, buses, scsi, values)
    return configuration


def _instances(root: Element) -> Iterator[tuple[str, _Properties]]:
    """Return the lowercase class names with their property values."""
    for element in root.iter():
        if local_name(element) != "instance":
            continue
        values: _Properties = {}
        for tag in ("property", "property.array"):
            for child in find_children(element, tag):
                texts = [(value.text or "").strip() for value in child.iter() if local_name(value) == "value"]
                values[attribute_text(child, "NAME")] = texts
        yield attribute_text(element, "CLASSNAME").lower(), values


def _first_value(values: _Properties, name: str) -> str:
    return next(iter(values.get(name, [])), "")


def _add_identity(configuration: Element, values: _Properties) -> None:
    """Use the first instance that has a name and an ID. Those of snapshots come later."""
    if configuration.find("properties") is not None or not _first_value(values, "ElementName"):
        return
    properties = SubElement(configuration, "properties")
    SubElement(properties, "name").text = _first_value(values, "ElementName")
    SubElement(properties, "notes").text = _first_value(values, "Notes")
    SubElement(properties, "global_id").text = (
        _first_value(values, "SystemName") or _first_value(values, "InstanceID").rpartition(":")[2]
    )


def _add_leaves(parent: Element, values: _Properties, names: dict[str, str]) -> None:
    for wmi_name, tag in names.items():
        if _first_value(values, wmi_name):
            SubElement(parent, tag).text = _first_value(values, wmi_name)


def _add_exp_adapter(configuration: Element, number: int, values: _Properties, *, legacy: bool) -> None:
    device = SubElement(configuration, f"_adapter{number}_")
    SubElement(device, "FriendlyName").text = _first_value(values, "ElementName")
    SubElement(device, "MacAddress").text = _first_value(values, "Address")
    SubElement(device, "MacAddressIsStatic").text = _first_value(values, "StaticMacAddress")
    SubElement(device, "IsLegacy").text = str(legacy)


def _add_exp_disk(configuration: Element, buses: dict[str, Element], scsi: list[str], values: _Properties) -> None:
    """Add a virtual hard disk at its location. SCSI controllers have their own IDs and are numbered as they appear."""
    place = _DISK.search(_first_value(values, "InstanceID"))
    path = _first_value(values, "Connection")
    kind = _first_value(values, "ResourceSubType").lower()
    if place is None or not path or "virtual hard disk" not in kind:
        # The reader reports these as left out.
        if path:
            _add_leaf(SubElement(configuration, "_other_"), "pathname", path)
        elif "physical disk" in kind:
            _add_leaf(SubElement(configuration, "_other_"), "FriendlyName", "a pass-through disk")
        return
    device = place["device"].lower()
    number = int(place["number"])
    if device != IDE:
        if device not in scsi:
            scsi.append(device)
        number = scsi.index(device)
        device = SCSI
    if device not in buses:
        buses[device] = SubElement(configuration, f"_{device}_")
    bus = buses[device]
    name = f"controller{number}"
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
    json_name = f"{quoted[: -len(BINARY)]}.json"
    options = f"-Copy -GenerateNewId -Path (Resolve-Path '{quoted}') -VhdDestinationPath $env:TEMP"
    first = f"$vm = (Compare-VM {options}).VM"
    second = f"$vm | Select-Object {_PROPERTIES} | ConvertTo-Json -Depth 3 | Set-Content -Encoding UTF8 '{json_name}'"
    return first, second


def read_compare_vm_json(value: Value) -> list[_Object] | None:
    """Return the VMs in the JSON file that PowerShell wrote, or None if it is another kind of file."""
    objects = [_with_lowercase_keys(item) for item in as_list(value) if isinstance(item, dict)]
    vms = [item for item in objects if "harddrives" in item and ("processorcount" in item or "memorystartup" in item)]
    return vms if vms and len(vms) == len(as_list(value)) else None


def configuration_from_json(vm: _Object, file: Path) -> Element:
    """Return the VM in the structure of a configuration of 2012 R2.

    Its ID is the file's name if possible, because Compare-VM gives it another one.
    """
    configuration = Element("configuration")
    properties = SubElement(configuration, "properties")
    _add_leaf(properties, "name", vm.get("name"))
    guid = file.stem if _GUID.fullmatch(file.stem) else vm.get("id", vm.get("vmid"))
    _add_leaf(properties, "global_id", guid)
    _add_leaf(properties, "notes", vm.get("notes"))
    _add_leaf(properties, "subtype", max(0, round(as_number(vm.get("generation")) or 1) - 1))
    settings = SubElement(configuration, "settings")
    bank = SubElement(SubElement(settings, "memory"), "bank")
    for json_name, tag in _JSON_MEMORY_NAMES:
        size = as_number(vm.get(json_name.lower()))
        _add_leaf(bank, tag, None if size is None else round(min(size, 2.0**62)) // MIB)
    _add_leaf(bank, "dynamic_memory_enabled", as_scalar(vm.get("dynamicmemoryenabled")) is True)
    _add_leaf(SubElement(settings, "processors"), "count", vm.get("processorcount"))
    buses = {IDE: SubElement(configuration, f"_{IDE}_"), SCSI: SubElement(configuration, f"_{SCSI}_")}
    for item in as_list(vm.get("harddrives")):
        if isinstance(item, dict):
            _add_json_drive(buses, _with_lowercase_keys(item))
    for number, item in enumerate(as_list(vm.get("networkadapters"))):
        if isinstance(item, dict):
            _adapter_from_json(SubElement(configuration, f"_adapter{number}_"), _with_lowercase_keys(item))
    for item in as_list(vm.get("dvddrives")):
        if isinstance(item, dict):
            _add_leaf(SubElement(configuration, "_other_"), "pathname", _with_lowercase_keys(item).get("path"))
    return configuration


def _with_lowercase_keys(value: _Object) -> _Object:
    return {key.lower(): item for key, item in value.items()}


def _add_leaf(parent: Element, name: str, value: Value) -> None:
    if value is None:
        return
    text = str(value) if isinstance(value, bool) else clean_text(value, 10_000)
    if text:
        SubElement(parent, name).text = text


def _add_json_drive(buses: dict[str, Element], drive: _Object) -> None:
    """Add a drive at its location. The controller type is a name or a number (0 is IDE)."""
    kind = clean_text(drive.get("controllertype"), 20).upper()
    bus = buses[SCSI if kind in ("SCSI", "1") else IDE]
    number = round(as_number(drive.get("controllernumber")) or 0)
    location = round(as_number(drive.get("controllerlocation")) or 0)
    name = f"controller{min(max(number, 0), 999)}"
    controller = bus.find(name)
    if controller is None:
        controller = SubElement(bus, name)
    place = SubElement(controller, f"drive{min(max(location, 0), 999)}")
    path = clean_text(drive.get("path"), 2_000)
    _add_leaf(place, "pathname", path)
    is_file = path.lower().rpartition(".")[2] in ("vhd", "vhdx", "avhd", "avhdx")
    _add_leaf(place, "type", "VHD" if is_file else "physical")


def _adapter_from_json(device: Element, adapter: _Object) -> None:
    _add_leaf(device, "FriendlyName", adapter.get("name"))
    SubElement(device, "MacAddress").text = clean_text(adapter.get("macaddress"), 20)
    _add_leaf(device, "AltSwitchName", adapter.get("switchname"))
    _add_leaf(device, "MacAddressIsStatic", as_scalar(adapter.get("dynamicmacaddressenabled")) is False)
    if isinstance(vlan := adapter.get("vlansetting"), dict):
        _add_leaf(device, "VlanId", _with_lowercase_keys(vlan).get("accessvlanid"))
    _add_leaf(device, "IsLegacy", as_scalar(adapter.get("islegacy")) is True)


def json_path_beside(configuration: Path) -> Path:
    """Return the path where PowerShell writes the readable version of a binary configuration."""
    return configuration.with_suffix(".json")
