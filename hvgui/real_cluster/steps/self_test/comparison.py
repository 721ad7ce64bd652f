"""Compares what Hyper-V says about a VM with its rehearsal and with hvgui's reading. No value has a name or a path."""

from collections.abc import Iterable
from pathlib import PureWindowsPath
from typing import Any, NamedTuple

from hvgui.cluster.records.protection import CHECKPOINT_FILES
from hvgui.cluster.records.snapshots import shown
from hvgui.cluster.records.storage import Slot
from hvgui.cluster.records.vm_settings import CheckpointType, FileUse
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.storage.vm_folders import folder_for
from hvgui.cluster.rules.vms.boot_order import boot_order_of
from hvgui.exchange.inventory.format.enumerations import BOOT_ENTRIES
from hvgui.real_cluster.steps.self_test.own_vms import TEST_NOTES, OwnVms, VmFacts
from hvgui.requests.vms.settings import CHECKPOINTS_IN_POWERSHELL, START_IN_POWERSHELL

Values = dict[str, Any]
"""The facts of a VM by their keys in the report. `wording.py` has a phrase for each."""


class Difference(NamedTuple):
    """A fact in which Hyper-V differs from hvgui."""

    fact: str
    hyper_v: object
    hvgui: object
    is_misread: bool = False
    """Whether `hvgui` is what a reading shows, and not what the rehearsal has led to."""


def values_of_hyper_v(vm: VmFacts, own: OwnVms) -> Values:
    """Return what Hyper-V says, in the form of `values_of_hvgui`."""
    return {
        "state": vm.state.lower(),
        "is_renamed": vm.name == own.second_name,
        "has_notes": vm.notes.splitlines() == TEST_NOTES.splitlines(),
        "has_moved": _have_moved((vm.configuration_folder, *(disk.path for disk in vm.disks)), own),
        "generation": vm.generation,
        "processors": vm.processors,
        "startup_bytes": vm.startup_bytes,
        "dynamic_bytes": [vm.minimum_bytes, vm.maximum_bytes] if vm.is_dynamic else [],
        "start_action": vm.start_action,
        "start_delay_seconds": vm.start_delay_seconds,
        "boot_order": list(dict.fromkeys(BOOT_ENTRIES[entry.lower()].value for entry in vm.boot_entries)),
        "checkpoint_type": vm.checkpoint_type,
        "vlans": list(vm.vlans),
        "connected_adapters": vm.connected_adapters,
        "discs": vm.discs,
        "disks": {disk.slot: disk.size_bytes for disk in vm.disks},
        "checkpoints": vm.checkpoints,
        "automatic_checkpoints": vm.automatic_checkpoints,
        "unmerged_disks": _count_unmerged(disk.path for disk in vm.disks),
    }


def values_of_hvgui(vm: VirtualMachine, own: OwnVms) -> Values:
    """Return what a rehearsal or a reading has of a VM."""
    memory = vm.memory.settings
    checkpoints = shown(vm.snapshots)
    folder = folder_for(vm, FileUse.CONFIGURATION)
    return {
        "state": vm.state.value,
        "is_renamed": vm.name == own.second_name,
        "has_notes": vm.notes == TEST_NOTES,
        "has_moved": _have_moved(("" if folder is None else folder.path, *(disk.path for disk in vm.disks)), own),
        "generation": vm.generation,
        "processors": vm.vcpus,
        "startup_bytes": memory.startup_bytes,
        "dynamic_bytes": [memory.least_bytes, memory.most_bytes] if memory.dynamic else [],
        "start_action": START_IN_POWERSHELL[vm.automatic.start],
        "start_delay_seconds": round(vm.automatic.delay_seconds),
        "boot_order": [device.value for device in boot_order_of(vm)],
        # The test needs Windows 10 or Windows Server 2016, where that is the default.
        "checkpoint_type": CHECKPOINTS_IN_POWERSHELL[vm.checkpoints or CheckpointType.PRODUCTION],
        "vlans": [adapter.vlan for adapter in vm.adapters],
        "connected_adapters": sum(adapter.network is not None or bool(adapter.switch) for adapter in vm.adapters),
        "discs": len(vm.discs),
        "disks": {_slot_text(disk.slot): disk.size_bytes for disk in vm.disks},
        "checkpoints": sum(not checkpoint.is_automatic for checkpoint in checkpoints),
        "automatic_checkpoints": sum(checkpoint.is_automatic for checkpoint in checkpoints),
        "unmerged_disks": _count_unmerged(disk.path for disk in vm.disks),
    }


def _have_moved(paths: Iterable[str], own: OwnVms) -> bool:
    return all(PureWindowsPath(path).is_relative_to(own.moved_folder) for path in paths)


def _slot_text(slot: Slot) -> str:
    controller, number, location = slot
    return f"{controller.value} {number}:{location}"


def _count_unmerged(paths: Iterable[str]) -> int:
    return sum(path.lower().endswith(CHECKPOINT_FILES) for path in paths)


def changed_keys(before: Values, after: Values) -> list[str]:
    """Return the facts that have another value afterward."""
    return [key for key, value in after.items() if before.get(key) != value]


def compare(keys: Iterable[str], hyper_v: Values, hvgui: Values, *, is_reading: bool = False) -> list[Difference]:
    """Return the differences among these facts."""
    differing = (key for key in dict.fromkeys(keys) if hyper_v[key] != hvgui[key])
    return [Difference(key, hyper_v[key], hvgui[key], is_reading) for key in differing]


def disk_files(vm: VmFacts | VirtualMachine) -> set[str]:
    """Return the files that a VM writes to."""
    return {disk.path.casefold() for disk in vm.disks}
