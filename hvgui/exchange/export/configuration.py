"""The configuration files of an exported VM: Hyper-V's XML, with hvgui's complete record of the VM inside."""

import json
import uuid
from xml.etree import ElementTree

import msgspec
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.snapshots import Snapshot
from hvgui.cluster.records.storage import Controller, DiskKind, VirtualDisk
from hvgui.cluster.records.vm_settings import GuestMemory, NetworkAdapter
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.vms.carried_fields import as_of_checkpoint, without_history
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import MIB

IDE = "83f8638b-8dca-4152-9eda-2ca8b33039b4"
SCSI = "d422512d-2bf2-4752-809d-7b82b5fcb1b4"
"""Device IDs, which are the same on every Hyper-V host."""
ADAPTER = "2fc216b0-d2e2-4967-9b6d-b8a5c9ca2778"
LEGACY_ADAPTER = "60a5e8bf-2ce9-4b8b-8f08-c4e2e0e9f6a1"
"""Devices in the manifest. The second ID is our own, because we found no source for it."""
HVGUI = "hvgui"
RECORD = "record"
"""The element that only hvgui reads, and its child that holds the VM's record."""
_VERSION = 1280
_HUNDRED_PERCENT = 100_000

FORMAT = 1
"""Format version of this part. Readers refuse higher versions."""
MAX_TEXT = 8 * 1024 * 1024
"""Maximum length of a VM's record. A load that repeats a week recorded at one-second intervals takes 5 MB."""


class ConfigurationContext(msgspec.Struct, frozen=True):
    """Everything outside the VM that its configuration refers to."""

    places: dict[str, str]
    """Locations of the disks in the folder, by `file_key`."""
    networks: dict[int, str]
    """Names of switches by the id of their network."""
    merges: bool = False
    """Whether files of deleted snapshots are waiting to be merged."""
    record: str = ""
    """hvgui's own part, for the VM's own configuration."""


def configuration_xml(vm: VirtualMachine, around: ConfigurationContext) -> bytes:
    """Return the configuration file of a VM."""
    properties: dict[str, str | int | bool] = {
        "type_id": "Virtual Machines",
        "highly_available": vm.highly_available,
    }
    return _xml(vm, vm.guid, vm.name, properties, around)


def snapshot_xml(vm: VirtualMachine, one: Snapshot, around: ConfigurationContext) -> bytes:
    """Return the configuration file of a snapshot, with the settings that the VM had at that time."""
    properties: dict[str, str | int | bool] = {
        "type_id": "Snapshots",
        "parent_instance_guid": snapshot_guid(vm, one.parent) if one.parent else "",
        "virtual_system": vm.guid.upper(),
        "snapshot_number": one.id,
    }
    return _xml(as_of_checkpoint(vm, one), snapshot_guid(vm, one.id), one.name, properties, around)


def snapshot_guid(vm: VirtualMachine, number: int) -> str:
    """Return the unique ID of a snapshot."""
    return str(uuid.uuid5(uuid.NAMESPACE_OID, f"{vm.guid.lower()} snapshot {number}")).upper()


def _xml(
    vm: VirtualMachine,
    guid: str,
    name: str,
    extra_properties: dict[str, str | int | bool],
    context: ConfigurationContext,
) -> bytes:
    root = ElementTree.Element("configuration")
    properties = ElementTree.SubElement(root, "properties")
    leaves = {"global_id": guid.upper(), "name": name, "notes": vm.notes, "version": _version(vm), **extra_properties}
    for key, value in {**leaves, "disk_merge_pending": context.merges}.items():
        _add_leaf(properties, key, value)
    settings = ElementTree.SubElement(root, "settings")
    _add_leaf(ElementTree.SubElement(settings, "global"), "logical_id", vm.guid.upper())
    _add_memory(settings, vm.memory)
    _add_processors(settings, vm)
    _add_manifest(root, vm)
    _add_guest(root, vm, context.record)
    _add_drives(root, vm, context.places)
    for number, adapter in enumerate(vm.adapters):
        _add_adapter(root, _adapter_id(vm, number), adapter, context.networks)
    ElementTree.indent(root)
    text = ElementTree.tostring(root, encoding="unicode")
    document = '\ufeff<?xml version="1.0" encoding="UTF-16"?>\n' + text + "\n"
    return document.replace("\n", "\r\n").encode("utf-16-le")


def _version(vm: VirtualMachine) -> int:
    """Return the configuration version as it is stored in files: 8.3 is 0x803."""
    major, minor = divmod(round(vm.version * 10), 10)
    return 256 * major + minor if vm.version else _VERSION


def _add_leaf(parent: ElementTree.Element, name: str, value: str | int | bool) -> None:
    if isinstance(value, bool):
        kind = "bool"
    elif isinstance(value, int):
        kind = "integer"
    else:
        kind = "string"
    leaf = ElementTree.SubElement(parent, name, {"type": kind})
    leaf.text = "".join(letter for letter in str(value) if letter in "\t\n\r" or _is_xml_character(ord(letter)))


def _is_xml_character(code: int) -> bool:
    """Return whether XML 1.0 allows a character."""
    return 0x20 <= code <= 0xD7FF or 0xE000 <= code <= 0xFFFD or code >= 0x10000


def _add_memory(settings: ElementTree.Element, memory: GuestMemory) -> None:
    """Write the memory settings in MB: startup memory, minimum and maximum."""
    bank = ElementTree.SubElement(ElementTree.SubElement(settings, "memory"), "bank")
    configured = memory.settings
    for name, value in (
        ("size", configured.startup_bytes // MIB),
        ("reservation", configured.least_bytes // MIB),
        ("limit", configured.most_bytes // MIB),
        ("dynamic_memory_enabled", configured.dynamic),
        ("priority", configured.weight),
        ("target_memory_buffer", configured.buffer_percent),
    ):
        _add_leaf(bank, name, value)


def _add_processors(settings: ElementTree.Element, vm: VirtualMachine) -> None:
    processors = ElementTree.SubElement(settings, "processors")
    for name, value in (
        ("count", vm.vcpus),
        ("limit", vm.scheduling.limit_percent * _HUNDRED_PERCENT // 100),
        ("reservation", vm.scheduling.reserve_percent * _HUNDRED_PERCENT // 100),
        ("weight", vm.scheduling.weight),
    ):
        _add_leaf(processors, name, value)
    _add_leaf(ElementTree.SubElement(processors, "features"), "limit", vm.processor_compatibility)


def _add_manifest(root: ElementTree.Element, vm: VirtualMachine) -> None:
    """Write the controllers and network adapters of the VM."""
    devices = []
    if vm.generation == 1:
        devices.append((IDE, IDE, "Emulated IDE Controller"))
    if vm.scsi_controller_count:
        devices.append((SCSI, SCSI, "Synthetic SCSI Controller"))
    for number, adapter in enumerate(vm.adapters):
        kind, name = (LEGACY_ADAPTER, "Emulated") if adapter.legacy else (ADAPTER, "Synthetic")
        devices.append((kind, _adapter_id(vm, number), f"{name} Ethernet Port"))
    manifest = ElementTree.SubElement(root, "manifest")
    for number, (device, instance, name) in enumerate(devices, start=1):
        entry = ElementTree.SubElement(manifest, f"vdev{number:03d}")
        for key, value in (("device", device), ("instance", instance), ("name", name)):
            _add_leaf(entry, key, value)
    _add_leaf(manifest, "size", len(devices))


def _add_guest(root: ElementTree.Element, vm: VirtualMachine, record: str) -> None:
    """Write the part of the configuration that only hvgui reads."""
    guest = ElementTree.SubElement(root, HVGUI)
    _add_leaf(guest, "guest_system", vm.guest.system)
    _add_leaf(guest, "integration_components", vm.guest.integration_components)
    _add_leaf(guest, "generation", vm.generation)
    if record:
        _add_leaf(guest, RECORD, record)


def _add_drives(root: ElementTree.Element, vm: VirtualMachine, places: dict[str, str]) -> None:
    buses = {Controller.IDE: 2, Controller.SCSI: vm.scsi_controller_count}
    for bus, name in ((Controller.IDE, IDE), (Controller.SCSI, SCSI)):
        device = ElementTree.SubElement(root, f"_{name}_")
        for number in range(buses[bus]):
            controller = ElementTree.SubElement(device, f"controller{number}")
            for disk in vm.disks:
                if (disk.controller, disk.controller_number) == (bus, number):
                    drive = ElementTree.SubElement(controller, f"drive{disk.controller_location}")
                    place = places.get(file_key(disk), disk.path)
                    _add_leaf(drive, "pathname", place.replace("/", "\\"))
                    _add_leaf(drive, "type", "PHYSICAL" if disk.kind is DiskKind.PHYSICAL else "VHD")


def _adapter_id(vm: VirtualMachine, number: int) -> str:
    return str(uuid.uuid5(uuid.NAMESPACE_OID, f"{vm.guid.lower()} adapter {number}"))


def _add_adapter(root: ElementTree.Element, identity: str, adapter: NetworkAdapter, networks: dict[int, str]) -> None:
    device = ElementTree.SubElement(root, f"_{identity}_")
    switch = adapter.switch or ""
    if not switch and adapter.network is not None:
        switch = networks.get(adapter.network, "")
    for name, value in (
        ("FriendlyName", adapter.name),
        ("MacAddress", adapter.mac),
        ("IsLegacy", adapter.legacy),
        ("SwitchName", switch),
    ):
        _add_leaf(device, name, value)


class ExportedFile(msgspec.Struct, frozen=True, omit_defaults=True):
    """A disk file and its location."""

    path: str
    """The simulated path, or the disk's name where it has none: see `file_key`."""
    place: str = ""
    """Path within the folder, separated by `/`. Empty if the file isn't in the export."""
    home: str = ""
    """Name of the volume, LUN or node that it was stored on."""


class ExportedVm(msgspec.Struct, frozen=True, omit_defaults=True):
    """A VM as it was exported, with names instead of references."""

    format: int
    machine: VirtualMachine
    """The VM without IDs of nodes, networks, volumes and LUNs, which are meaningless in another cluster."""
    owner: str = ""
    preferred_owners: tuple[str, ...] = ()
    possible_owners: tuple[str, ...] | None = None
    migration_networks: tuple[str, ...] = ()
    networks: tuple[str, ...] = ()
    """The network of each adapter; empty: none."""
    files: tuple[ExportedFile, ...] = ()
    configuration_only: bool = False
    held_networks: tuple[tuple[str, ...], ...] = ()
    """Like `networks`, for the adapters of each snapshot."""
    images: tuple[VirtualDisk, ...] = ()
    """The base images that were exported with the VM's disks."""


def file_key(disk: VirtualDisk) -> str:
    """Return the key of a disk's file within its VM: its path, or its name if it has no path."""
    return (disk.path or disk.name).lower()


def exported_vm(
    cluster: Cluster,
    vm: VirtualMachine,
    places: dict[str, str],
    *,
    configuration_only: bool,
    images: tuple[VirtualDisk, ...] = (),
) -> ExportedVm:
    """Return a VM's record as it is written to the file. `places` is indexed by `file_key`."""
    snapshot_disks = vm.checkpoint_disks
    files = {file_key(disk): _exported_file(cluster, disk, places) for disk in (*snapshot_disks, *vm.disks, *images)}
    names = cluster.node_names
    networks = cluster.networks
    possible_owners = None
    if vm.possible_owners is not None:
        possible_owners = tuple(names[node] for node in vm.possible_owners if node in names)
    return ExportedVm(
        format=FORMAT,
        machine=without_cluster_references(vm),
        owner=names.get(vm.owner, ""),
        preferred_owners=tuple(names[node] for node in vm.preferred_owners if node in names),
        possible_owners=possible_owners,
        migration_networks=tuple(networks[network].name for network in vm.migration_networks if network in networks),
        networks=_network_names(cluster, vm.adapters),
        files=tuple(files.values()),
        configuration_only=configuration_only,
        held_networks=tuple(
            _network_names(cluster, () if snapshot.held is None else snapshot.held.adapters)
            for snapshot in vm.snapshots
        ),
        images=_unbound_disks(images),
    )


def _network_names(cluster: Cluster, adapters: tuple[NetworkAdapter, ...]) -> tuple[str, ...]:
    """Return the name of each adapter's network, or an empty text if it has none."""
    names = []
    for adapter in adapters:
        network = None if adapter.network is None else cluster.networks.get(adapter.network)
        names.append("" if network is None else network.name)
    return tuple(names)


def _exported_file(cluster: Cluster, disk: VirtualDisk, places: dict[str, str]) -> ExportedFile:
    home = ""
    if disk.volume is not None:
        home = cluster.volumes[disk.volume].name
    elif disk.lun is not None:
        home = cluster.luns[disk.lun].name
    elif disk.local_node is not None:
        home = cluster.nodes[disk.local_node].name
    return ExportedFile(disk.path or disk.name, places.get(file_key(disk), ""), home)


def without_cluster_references(vm: VirtualMachine) -> VirtualMachine:
    """Return the VM without references to other objects of its cluster and without its history."""
    return replace(
        without_history(vm),
        id=VmId(0),
        owner=NodeId(0),
        disks=_unbound_disks(vm.disks),
        adapters=_unbound_adapters(vm.adapters),
        snapshots=tuple(_unbound_snapshot(snapshot) for snapshot in vm.snapshots),
        preferred_owners=(),
        possible_owners=None,
        migration_networks=(),
    )


def _unbound_snapshot(snapshot: Snapshot) -> Snapshot:
    held = None if snapshot.held is None else replace(snapshot.held, adapters=_unbound_adapters(snapshot.held.adapters))
    return replace(snapshot, disks=_unbound_disks(snapshot.disks), held=held)


def _unbound_adapters(adapters: tuple[NetworkAdapter, ...]) -> tuple[NetworkAdapter, ...]:
    return tuple(replace(adapter, network=None) for adapter in adapters)


def _unbound_disks(disks: tuple[VirtualDisk, ...]) -> tuple[VirtualDisk, ...]:
    return tuple(replace(disk, volume=None, lun=None, local_node=None) for disk in disks)


def encode_exported_vm(kept: ExportedVm) -> str:
    """Return the record as ASCII text, because XML doesn't allow all characters that JSON can contain."""
    return json.dumps(msgspec.to_builtins(kept), separators=(",", ":"), ensure_ascii=True)


def decode_exported_vm(text: str) -> ExportedVm:
    """Read the record of a VM. Raises ValueError with a sentence fragment. The values still have to be checked."""
    if len(text) > MAX_TEXT:
        raise ValueError(f"it has {len(text):,} characters, which is too long for a VM")
    try:
        exported = msgspec.json.decode(text, type=ExportedVm)
    except (msgspec.DecodeError, RecursionError) as error:
        raise ValueError(f"it isn't valid ({error})") from None
    if exported.format != FORMAT:
        raise ValueError(
            f"it has format version {exported.format}, but this version of hvgui supports only version {FORMAT}"
        )
    return exported
