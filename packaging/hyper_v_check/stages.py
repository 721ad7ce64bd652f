"""What the check does through hvgui, and how it compares each result with what Hyper-V says."""

from __future__ import annotations

import uuid
from collections.abc import Callable, Iterator
from typing import NamedTuple

from msgspec.structs import replace

from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.records.vms import VirtualMachine, identity_of
from hvgui.cluster.values.units import MIB
from hvgui.requests.checks.disk_plan import NewDisk
from hvgui.requests.checks.incoming_vm import ExportFacts
from hvgui.requests.core.request import Request
from hvgui.requests.storage.disks import AddDisks
from hvgui.requests.vms.import_and_clone import ImportVm
from hvgui.requests.vms.lifecycle import StartVm
from hvgui.requests.vms.memory_and_processors import SetMemory
from hyper_v_check.own_vms import OwnVms, VmFacts

Values = dict[str, object]
"""Facts of a VM, without names or paths."""

_SYSTEM_DISK_BYTES = 64 * MIB
_NEW_DISK_BYTES = 128 * MIB
_STARTUP_BYTES = 384 * MIB
_MINIMUM_BYTES = 128 * MIB
_MAXIMUM_BYTES = 512 * MIB
_AS_CREATED: Values = {
    "state": "off",
    "startup_bytes": 256 * MIB,
    "is_dynamic": False,
    "adapters": 0,
    "disk_bytes": [_SYSTEM_DISK_BYTES],
}


class Stage(NamedTuple):
    """One step, and what Hyper-V must say afterward about the VM that is `named`."""

    title: str
    request: Request | None
    named: str
    expected: Values


def stages(own: OwnVms, read_vm: Callable[[str], VirtualMachine]) -> Iterator[Stage]:
    """Yield the stages. Each must be carried out before the next is asked for."""
    yield Stage("read", None, own.name, _AS_CREATED)
    vm = read_vm(own.name)
    memory = {"startup_bytes": _STARTUP_BYTES, "minimum_bytes": _MINIMUM_BYTES, "maximum_bytes": _MAXIMUM_BYTES}
    settings = replace(vm.memory.settings, dynamic=True, **memory)
    yield Stage("set memory", SetMemory(vm.id, settings), own.name, {"is_dynamic": True, **memory})
    yield Stage("start", StartVm(vm.id), own.name, {"state": "running"})
    disk = NewDisk(DiskKind.DYNAMIC, "data", _NEW_DISK_BYTES, local_node=vm.owner, folder=f"{own.folder}\\{own.name}")
    with_disk = {"state": "running", "disk_bytes": [_SYSTEM_DISK_BYTES, _NEW_DISK_BYTES]}
    yield Stage("hot-add a disk", AddDisks(vm.id, (disk,)), own.name, with_disk)
    yield Stage("import a copy", import_of(vm, own.copy_name, own.folder), own.copy_name, _AS_CREATED)


def import_of(exported: VirtualMachine, name: str, parent_folder: str) -> ImportVm:
    """Return the import of an exported VM as a copy with a folder of its own."""
    disks = tuple(replace(disk, path=f"{parent_folder}\\{name}\\{disk.name}") for disk in exported.disks)
    adapters = tuple(replace(adapter, mac="") for adapter in exported.adapters)
    # A copy that keeps its guest's identity isn't generalized, which would take a person.
    guest = replace(exported.guest, identity=identity_of(exported))
    copy = replace(exported, name=name, guid=str(uuid.uuid4()), disks=disks, adapters=adapters, guest=guest)
    return ImportVm(copy, export=ExportFacts(guid=exported.guid, name=exported.name), to_folder=parent_folder)


def values_of_hyper_v(vm: VmFacts) -> Values:
    """Return what Hyper-V says, in the form of `values_of_hvgui`."""
    values: Values = {
        "state": vm.state.lower(),
        "generation": vm.generation,
        "processors": vm.processors,
        "adapters": vm.adapters,
        "is_dynamic": vm.is_dynamic,
        "startup_bytes": vm.startup_bytes,
        "disk_bytes": sorted(disk.size_bytes for disk in vm.disks),
    }
    if vm.is_dynamic:
        values |= {"minimum_bytes": vm.minimum_bytes, "maximum_bytes": vm.maximum_bytes}
    return values


def values_of_hvgui(vm: VirtualMachine) -> Values:
    """Return what hvgui shows of a VM."""
    memory = vm.memory.settings
    values: Values = {
        "state": vm.state.value,
        "generation": vm.generation,
        "processors": vm.vcpus,
        "adapters": len(vm.adapters),
        "is_dynamic": memory.dynamic,
        "startup_bytes": memory.startup_bytes,
        "disk_bytes": sorted(disk.size_bytes for disk in vm.disks),
    }
    if memory.dynamic:
        values |= {"minimum_bytes": memory.least_bytes, "maximum_bytes": memory.most_bytes}
    return values


def differences(stage: Stage, real: VmFacts, shown: VirtualMachine) -> list[str]:
    """Return a sentence, without names, for each value in which Hyper-V differs from the request or from hvgui."""
    actual = values_of_hyper_v(real)
    found = []
    for source, values in (("the check expected", stage.expected), ("hvgui shows", values_of_hvgui(shown))):
        for key, value in values.items():
            if actual.get(key) != value:
                found.append(f"{key}: Hyper-V says {actual.get(key)}, but {source} {value}.")
    if real.id.lower() != shown.guid.lower():
        found.append("id: hvgui shows another one than Hyper-V.")
    if {disk.path.casefold() for disk in real.disks} != {disk.path.casefold() for disk in shown.disks}:
        found.append("disks: hvgui shows other files than Hyper-V.")
    return found
