"""Exports of 2016 and later, whose configurations (`.vmcx`) are binary: Hyper-V itself turns them into JSON.

`Compare-VM` reads a configuration without importing it. The `ConvertTo-Json` output for its VM is converted to the
structure of older configurations. `Get-VM` returns the same object.
"""

from __future__ import annotations

import re
from pathlib import Path
from xml.etree.ElementTree import Element, SubElement

from hvgui.cluster.units import MIB
from hvgui.exchange.export.configuration import IDE, SCSI
from hvgui.exchange.inventory_file import Value
from hvgui.exchange.powershell_json import as_number, clean_text, listed, scalar

BINARY = ".vmcx"
_PROPERTIES = (
    "Name, Id, Generation, ProcessorCount, MemoryStartup, MemoryMinimum, MemoryMaximum, DynamicMemoryEnabled, Notes,"
    " HardDrives, NetworkAdapters"
)
_MEMORY = (("MemoryStartup", "size"), ("MemoryMinimum", "reservation"), ("MemoryMaximum", "limit"))
_GUID = re.compile(r"[0-9A-Fa-f]{8}(?:-[0-9A-Fa-f]{4}){3}-[0-9A-Fa-f]{12}")
_Object = dict[str, Value]


def readable_by(name: str) -> tuple[str, str]:
    """Return two lines of PowerShell that write a configuration as JSON next to it.

    They ask for a copy, because a host that already has the VM, or disks with the same names, would otherwise refuse.
    """
    quoted = name.replace("'", "''")
    made = f"{quoted[: -len(BINARY)]}.json"
    asked = f"-Copy -GenerateNewId -Path (Resolve-Path '{quoted}') -VhdDestinationPath $env:TEMP"
    first = f"$vm = (Compare-VM {asked}).VM"
    second = f"$vm | Select-Object {_PROPERTIES} | ConvertTo-Json -Depth 3 | Set-Content -Encoding UTF8 '{made}'"
    return first, second


def compared_in(value: Value) -> list[_Object] | None:
    """Return the VMs in the JSON file that PowerShell wrote, or None if it is another kind of file."""
    found = [_lowered(one) for one in listed(value) if isinstance(one, dict)]
    known = [one for one in found if "harddrives" in one and ("processorcount" in one or "memorystartup" in one)]
    return known if known and len(known) == len(listed(value)) else None


def as_configuration(vm: _Object, file: Path) -> Element:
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
    for theirs, ours in _MEMORY:
        size = as_number(vm.get(theirs.lower()))
        _leaf(bank, ours, None if size is None else round(min(size, 2.0**62)) // MIB)
    _leaf(bank, "dynamic_memory_enabled", scalar(vm.get("dynamicmemoryenabled")) is True)
    _leaf(SubElement(settings, "processors"), "count", vm.get("processorcount"))
    buses = {IDE: SubElement(made, f"_{IDE}_"), SCSI: SubElement(made, f"_{SCSI}_")}
    for one in listed(vm.get("harddrives")):
        if isinstance(one, dict):
            _drive(buses, _lowered(one))
    for number, one in enumerate(listed(vm.get("networkadapters"))):
        if isinstance(one, dict):
            _adapter(SubElement(made, f"_adapter{number}_"), _lowered(one))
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


def _adapter(device: Element, adapter: _Object) -> None:
    _leaf(device, "FriendlyName", adapter.get("name"))
    SubElement(device, "MacAddress").text = clean_text(adapter.get("macaddress"), 20)
    _leaf(device, "AltSwitchName", adapter.get("switchname"))
    _leaf(device, "IsLegacy", scalar(adapter.get("islegacy")) is True)


def json_beside(configuration: Path) -> Path:
    """Return the path where PowerShell writes the readable version of a binary configuration."""
    return configuration.with_suffix(".json")
