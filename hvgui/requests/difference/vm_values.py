"""The state, settings, devices and checkpoints of a VM, as values that can be compared and shown."""

import enum
from collections.abc import Iterable, Iterator
from datetime import datetime
from pathlib import PureWindowsPath
from typing import NamedTuple

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.labels import label
from hvgui.cluster.records.snapshots import Snapshot, shown
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.storage import VirtualDisk
from hvgui.cluster.records.vm_settings import NetworkAdapter, start_order_of
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.network.switches import switch_name
from hvgui.cluster.rules.versions import checkpoint_type
from hvgui.cluster.rules.vms.disk_identity import first_file_of, original_path_of
from hvgui.cluster.rules.vms.vm_wording import vm_state_words
from hvgui.cluster.values.units import GIB, MIB, format_seconds
from hvgui.requests.checks.disks.disk_slots import slot_text
from hvgui.requests.core.problems import capitalized


class ChangeSubject(enum.Enum):
    """What a row of the table is about. Rows that are equally serious have this order."""

    DATA = enum.auto()
    UNSAVED_WORK = enum.auto()
    CHECKPOINT = enum.auto()
    AUTOMATIC_CHECKPOINT = enum.auto()
    DISK = enum.auto()
    NETWORK = enum.auto()
    STATE = enum.auto()
    DOWNTIME = enum.auto()
    NODE = enum.auto()
    NAME = enum.auto()
    PROCESSORS = enum.auto()
    RESOURCE_CONTROL = enum.auto()
    COMPATIBILITY = enum.auto()
    MEMORY = enum.auto()
    ADAPTER_OPTIONS = enum.auto()
    DVD = enum.auto()
    START_ACTION = enum.auto()
    OTHER_SETTINGS = enum.auto()


class VmValue(NamedTuple):
    """One thing that a VM has."""

    subject: ChangeSubject
    title: str
    text: str
    part_id: str = ""
    """Tells the values of one subject apart."""
    identity: str = ""
    """What is compared besides the text, such as the path of a file."""
    full_text: str = ""
    """A longer text, for a part that is new or that the short one doesn't tell from another."""

    @property
    def key(self) -> tuple[ChangeSubject, str]:
        """Return what the value has in common with its counterpart in another record of the VM."""
        return (self.subject, self.part_id)


def list_vm_values(cluster: Cluster, vm: VirtualMachine) -> Iterator[VmValue]:
    """Yield all that a step or a checkpoint can change of a VM."""
    yield VmValue(ChangeSubject.STATE, "State", "Failed" if vm.is_failed else capitalized(vm_state_words(None, vm)))
    yield VmValue(ChangeSubject.NODE, "Node", cluster.nodes[vm.owner].name)
    yield VmValue(ChangeSubject.NAME, "Name", vm.name)
    if vm.highly_available:
        yield VmValue(ChangeSubject.NAME, "Name of its role", vm.role_name, "role")
        yield VmValue(ChangeSubject.OTHER_SETTINGS, "Priority", capitalized(label(vm.priority)), "priority")
    yield from _list_processor_values(vm)
    yield from _list_memory_values(vm)
    yield from (_describe_disk(cluster, vm, disk) for disk in vm.disks)
    yield from _list_network_values(cluster, vm)
    yield from map(_describe_checkpoint, shown(vm.snapshots))
    yield VmValue(ChangeSubject.DVD, "DVD drive", _join(disc.path for disc in vm.discs) or "Empty")
    yield VmValue(ChangeSubject.START_ACTION, "Automatic start action", capitalized(label(vm.automatic.start)))
    yield VmValue(ChangeSubject.START_ACTION, "Startup delay", f"{vm.automatic.delay_seconds:,.0f} s", "delay")
    yield VmValue(ChangeSubject.OTHER_SETTINGS, "Automatic stop action", capitalized(label(vm.automatic.stop)), "stop")
    yield VmValue(ChangeSubject.OTHER_SETTINGS, "SCSI controllers", str(vm.scsi_controller_count), "scsi")
    yield VmValue(ChangeSubject.OTHER_SETTINGS, "Notes", vm.notes or "None", "notes")
    yield from _list_rare_values(cluster, vm)
    if vm.dvd_slots is not None:
        yield VmValue(
            ChangeSubject.DVD, "Locations of DVD drives", _join(map(slot_text, vm.dvd_slots)) or "None", "slots"
        )


def _list_rare_values(cluster: Cluster, vm: VirtualMachine) -> Iterator[VmValue]:
    """Yield the settings that have no subject of their own."""
    pause = "Default" if vm.storage_pause_seconds is None else format_seconds(vm.storage_pause_seconds)
    texts = {
        "Boot order": capitalized(", ".join(map(label, start_order_of(vm.generation, vm.start_order)))),
        "Nested virtualization": _format_switch(bool(vm.allows_nesting)),
        "Integration services that are off": _join(service.value for service in vm.services_off) or "None",
        "Checkpoint type": capitalized(label(checkpoint_type(cluster, vm))),
        "Automatic checkpoints": _format_switch(bool(vm.automatic_checkpoints)),
        "Pause without storage": pause,
        "Devices of its node": _join(device.name for device in vm.devices) or "None",
        "Virtual SANs": _join(vm.virtual_sans) or "None",
        "Virtual TPM": _format_switch(bool(vm.tpm_guardians)),
    }
    for title, text in texts.items():
        yield VmValue(ChangeSubject.OTHER_SETTINGS, title, text, title)


def _join(texts: Iterable[str]) -> str:
    return ", ".join(sorted(texts))


def _format_switch(is_on: bool) -> str:
    return "On" if is_on else "Off"


def _format_exact_size(size_bytes: int) -> str:
    """Format a size without the rounding that could hide a change."""
    if size_bytes % GIB:
        return f"{size_bytes // MIB:,} MB"
    return f"{size_bytes // GIB:,} GB"


def _list_processor_values(vm: VirtualMachine) -> Iterator[VmValue]:
    yield VmValue(ChangeSubject.PROCESSORS, "Processors", str(vm.vcpus))
    yield VmValue(ChangeSubject.RESOURCE_CONTROL, "Processor weight", f"{vm.scheduling.weight:,}", "weight")
    yield VmValue(ChangeSubject.RESOURCE_CONTROL, "Processor reserve", f"{vm.scheduling.reserve_percent} %", "reserve")
    yield VmValue(ChangeSubject.RESOURCE_CONTROL, "Processor limit", f"{vm.scheduling.limit_percent} %", "limit")
    yield VmValue(ChangeSubject.COMPATIBILITY, "Processor compatibility", _format_switch(vm.processor_compatibility))
    yield VmValue(ChangeSubject.COMPATIBILITY, "Minimum feature set", _format_switch(vm.minimum_features), "minimum")


def _list_memory_values(vm: VirtualMachine) -> Iterator[VmValue]:
    memory = vm.memory.settings
    yield VmValue(ChangeSubject.MEMORY, "Startup memory", _format_exact_size(memory.startup_bytes), "startup")
    yield VmValue(ChangeSubject.MEMORY, "Dynamic Memory", _format_switch(memory.dynamic), "dynamic")
    yield VmValue(ChangeSubject.MEMORY, "Memory weight", f"{memory.weight:,}", "weight")
    for title, text, part_id in (
        ("Minimum memory", _format_exact_size(memory.least_bytes), "minimum"),
        ("Maximum memory", _format_exact_size(memory.most_bytes), "maximum"),
        ("Memory buffer", f"{memory.buffer_percent} %", "buffer"),
    ):
        yield VmValue(ChangeSubject.MEMORY, title, text if memory.dynamic else "Not used", part_id)


def _describe_disk(cluster: Cluster, vm: VirtualMachine, disk: VirtualDisk) -> VmValue:
    """Name a disk by its first file. It stays the same disk while the files of checkpoints come and go."""
    first = first_file_of(vm, disk)
    path = original_path_of(vm, disk)
    is_size_unread = source_of(cluster, Input.DISK_SIZES, disk).is_guess
    size = "size not read" if is_size_unread else _format_exact_size(disk.size_bytes)
    return VmValue(
        ChangeSubject.DISK,
        f"Disk on {slot_text(disk.slot)}",
        f"{PureWindowsPath(path).name}, {size}",
        part_id=slot_text(disk.slot),
        identity=path.casefold(),
        full_text=f"{path}, {size}, {label(first.kind)}",
    )


def _list_network_values(cluster: Cluster, vm: VirtualMachine) -> Iterator[VmValue]:
    for number, adapter in enumerate(vm.adapters, start=1):
        # Adapters often share a name.
        which = f" of adapter {adapter.mac or number}" if len(vm.adapters) > 1 else ""
        part_id = adapter.real_id or str(number)
        yield VmValue(ChangeSubject.NETWORK, f"Network{which}", _describe_connection(cluster, adapter), part_id)
        options = _describe_adapter_options(adapter)
        yield VmValue(ChangeSubject.ADAPTER_OPTIONS, f"Network options{which}", options, part_id)


def _describe_connection(cluster: Cluster, adapter: NetworkAdapter) -> str:
    switch = switch_name(cluster, adapter) or "Not connected"
    return f"{switch}, VLAN {adapter.vlan}" if adapter.vlan else switch


def _describe_adapter_options(adapter: NetworkAdapter) -> str:
    options = [adapter.name]
    options.append(f"static MAC address {adapter.mac}" if adapter.static_mac else "dynamic MAC address")
    if adapter.legacy:
        options.append("legacy")
    if not adapter.protected:
        options.append("not protected")
    return ", ".join(options)


def _describe_checkpoint(checkpoint: Snapshot) -> VmValue:
    part_id = str(checkpoint.id)
    if not checkpoint.is_automatic:
        return VmValue(ChangeSubject.CHECKPOINT, "Checkpoint", format_name_and_date(checkpoint), part_id)
    moment = format_moment_taken(checkpoint)
    text = f"Taken on {moment}" if moment else "Taken at its start"
    return VmValue(ChangeSubject.AUTOMATIC_CHECKPOINT, "Its automatic checkpoint", text, part_id)


def format_moment_taken(checkpoint: Snapshot) -> str:
    """Return `Tuesday, November 3, 2026, at 09:00`, or an empty text if the date wasn't read."""
    try:
        taken = datetime.fromisoformat(checkpoint.created)
    except ValueError:
        return ""
    moment = f"{taken:%A, %B} {taken.day}, {taken.year}, at {taken:%H:%M}"
    # What is lost must not be mistaken for hours more or less.
    return f"{moment} UTC" if checkpoint.created.endswith("+00:00") else moment


def format_name_and_date(checkpoint: Snapshot) -> str:
    """Return a checkpoint's name in quotes, with its date if that was read."""
    if moment := format_moment_taken(checkpoint):
        return f"'{checkpoint.name}' of {moment}"
    return f"'{checkpoint.name}'"
