"""Identifies the objects that can be selected in the window: a kind and a number, packed into one integer for Qt."""

import enum
import zlib
from collections.abc import Callable, Iterable, Mapping
from functools import cache
from operator import attrgetter
from typing import Any, NamedTuple

from hvgui.cluster.cluster import Cluster, LinkKey
from hvgui.cluster.records.changes import Record
from hvgui.cluster.records.storage import Controller, DiskKey, NodeDrive, Slot
from hvgui.cluster.records.storage_pool import DriveKey
from hvgui.cluster.rules.fault_domains import FaultDomain, places
from hvgui.cluster.rules.network.switches import possible_switches
from hvgui.cluster.values.ids import NetworkId, NodeId, SanId, TaskId, VmId


class Kind(enum.IntEnum):
    """Kinds of objects and of groups in the tree."""

    CLUSTER = 1
    SERVICES = 2
    NODES = 3
    STORAGE = 4
    VOLUMES = 5
    NETWORKS = 6
    EVENTS = 7
    VM = 8
    NODE = 9
    SAN = 10
    LUN = 11
    VOLUME = 12
    NETWORK = 13
    LINK = 14
    TASK = 15
    DISK = 16
    """A disk of a VM."""
    FILE = 17
    """A virtual disk file that isn't attached to any VM."""
    SWITCHES = 18
    """A group in the tree. These numbers are stored in the window's settings, so they can't be reordered."""
    SWITCH = 19
    PLACE = 20
    """A site, rack or chassis: a group of nodes in the tree."""
    POOL = 21
    """A Storage Spaces Direct pool. Its number is that of the SAN record that stands for it."""
    DRIVE = 22
    """A drive of the pool."""
    LOCAL_DRIVE = 23
    """A drive of a standalone host, such as its `D:`."""
    FOLDER = 30
    """A folder: see `folders`."""
    SEARCH = 31
    """A saved search."""

    @property
    def icon(self) -> str:
        """The icon of this kind, wherever it appears. Only `look_of` may replace it, to show an object's state."""
        return _ICONS[self]


ROWS_OF_CLUSTER = frozenset(
    {Kind.NODES, Kind.NODE, Kind.PLACE, Kind.VOLUMES, Kind.SAN, Kind.LUN, Kind.NETWORKS, Kind.NETWORK, Kind.LINK}
)
"""The kinds that the tree of a standalone host goes without."""
_ICONS = {
    Kind.CLUSTER: "sitemap",
    Kind.PLACE: "columns-3",
    **dict.fromkeys((Kind.NODE, Kind.NODES), "server-2"),
    **dict.fromkeys((Kind.VM, Kind.SERVICES), "device-desktop"),
    **dict.fromkeys((Kind.VOLUME, Kind.VOLUMES), "stack-2"),
    **dict.fromkeys((Kind.STORAGE, Kind.SAN, Kind.POOL), "database"),
    **dict.fromkeys((Kind.LUN, Kind.DRIVE, Kind.LOCAL_DRIVE), "device-sd-card"),
    **dict.fromkeys((Kind.DISK, Kind.FILE), "hard-disk"),
    **dict.fromkeys((Kind.NETWORK, Kind.NETWORKS), "network"),
    **dict.fromkeys((Kind.SWITCH, Kind.SWITCHES), "switch"),
    Kind.LINK: "plug-connected",
    Kind.EVENTS: "calendar-event",
    Kind.TASK: "activity",
    Kind.FOLDER: "folder",
    Kind.SEARCH: "search",
}


class Ref(NamedTuple):
    """One object. `number` is 0 for groups in the tree, and packed by `link_ref` for links."""

    kind: Kind
    number: int = 0

    @property
    def vm(self) -> VmId:
        """The number as a VM's ID."""
        return VmId(self.number)

    @property
    def node(self) -> NodeId:
        """The number as a node's ID, or the node of a link."""
        return NodeId(self.number >> _LINK_BITS if self.kind is Kind.LINK else self.number)

    @property
    def network(self) -> NetworkId:
        """The number as a network's ID, or the network of a link."""
        return NetworkId(self.number & _LINK_MASK if self.kind is Kind.LINK else self.number)

    @property
    def task(self) -> TaskId:
        """The number as a task's ID."""
        return TaskId(self.number)

    @property
    def disk(self) -> tuple[VmId, Slot]:
        """A disk's VM and its controller slot."""
        controller = _CONTROLLERS[self.number >> 16 & 0xF]
        return VmId(self.number >> 20), (controller, self.number >> 8 & 0xFF, self.number & 0xFF)

    @property
    def drive(self) -> DriveKey:
        """A drive's node, and its number there."""
        return (NodeId(self.number >> _LINK_BITS), self.number & _LINK_MASK)

    @property
    def link(self) -> LinkKey:
        """The key of a link."""
        return (self.node, self.network)


_CONTROLLERS = tuple(Controller)
_LINK_BITS = 20
_LINK_MASK = (1 << _LINK_BITS) - 1
_NUMBER_BITS = 44
_NUMBER_MASK = (1 << _NUMBER_BITS) - 1
_KIND_SHIFT = _NUMBER_BITS
_VM = Kind.VM
_KINDS = {int(kind): kind for kind in Kind}
"""Faster than Kind(number), which is needed for every row of the tree."""
_ON_NODE = 1 << 52
"""Set in the key of a VM under its node, because the same VM also appears under Virtual machines."""
_SEARCH_SHIFT = 53
"""The higher bits hold the number of the saved search that a VM appears under."""
_OBJECT_MASK = _ON_NODE - 1


@cache
def vm_ref(vm: int) -> Ref:
    """Return the Ref of a VM. Looking it up is faster than creating it, and tables need thousands."""
    return Ref(Kind.VM, vm)


def node_ref(node: int) -> Ref:
    """Return the Ref of a node."""
    return Ref(Kind.NODE, node)


def machine_of(cluster: Cluster, ref: Ref) -> Ref:
    """Return the node that the root of the tree stands for on a standalone host. Any other object stays itself."""
    if cluster.is_standalone and ref.kind is Kind.CLUSTER:
        return next(map(node_ref, cluster.nodes), ref)
    return ref


def in_tree(cluster: Cluster, ref: Ref) -> Ref:
    """Return the row that shows an object. The root shows a standalone host, and what only a cluster has rows for."""
    if cluster.is_standalone and ref.kind in ROWS_OF_CLUSTER:
        return Ref(Kind.CLUSTER)
    return ref


def storage_of_host(cluster: Cluster) -> list[Ref]:
    """Return a standalone host's drives, and then the file shares that have disks of its VMs."""
    drives = sorted(cluster.node_drives.values(), key=attrgetter("key"))
    return [*map(local_drive_ref, drives), *(Ref(Kind.VOLUME, volume) for volume in cluster.volumes)]


def link_ref(node: int, network: int) -> Ref:
    """Return the Ref of a node's link to a network."""
    return Ref(Kind.LINK, node << _LINK_BITS | network)


def disk_ref(vm: int, slot: Slot) -> Ref:
    """Return the Ref of a VM's disk in a controller slot."""
    controller, number, location = slot
    return Ref(Kind.DISK, vm << 20 | _CONTROLLERS.index(controller) << 16 | number << 8 | location)


def san_ref(cluster: Cluster, san: int) -> Ref:
    """Return the Ref of a storage system, which is a SAN or the pool."""
    return Ref(Kind.POOL if cluster.pool.is_san(SanId(san)) else Kind.SAN, san)


def drive_ref(drive: DriveKey) -> Ref:
    """Return the Ref of a drive of the pool."""
    return Ref(Kind.DRIVE, drive[0] << _LINK_BITS | drive[1])


def local_drive_ref(drive: NodeDrive) -> Ref:
    """Return the Ref of a standalone host's drive."""
    return Ref(Kind.LOCAL_DRIVE, zlib.crc32(drive.path.lower().encode()))


def local_drive_at(cluster: Cluster, ref: Ref) -> NodeDrive:
    """Return a standalone host's drive. Raises LookupError if it's gone."""
    return {local_drive_ref(drive): drive for drive in cluster.node_drives.values()}[ref]


def file_ref(key: DiskKey) -> Ref:
    """Return the Ref of a detached disk. Its number doesn't depend on other disks."""
    node, path = key
    node_bits = 0 if node is None else (node + 1) & 0xFFF
    return Ref(Kind.FILE, zlib.crc32(path.encode()) << 12 | node_bits)


def switch_ref(name: str) -> Ref:
    """Return the Ref of the virtual switches with this name."""
    return Ref(Kind.SWITCH, zlib.crc32(name.encode()))


def place_ref(place: FaultDomain) -> Ref:
    """Return the Ref of a site, rack or chassis."""
    return Ref(Kind.PLACE, zlib.crc32("\n".join((place.site, place.rack, place.chassis)).encode()))


def place_at(cluster: Cluster, ref: Ref) -> FaultDomain | None:
    """Return the site, rack or chassis, or None if nothing is in it."""
    return next((place for place in places(cluster) if place_ref(place) == ref), None)


def tree_key(ref: Ref, *, on_node: bool = False) -> int:
    """Return an object's key in the tree, a positive integer."""
    key = ref.kind << _KIND_SHIFT | ref.number
    return key | _ON_NODE if on_node else key


def key_in_search(vm: int, search: int) -> int:
    """Return the tree key of a VM under a saved search."""
    return search << _SEARCH_SHIFT | tree_key(vm_ref(vm))


def ref_of(key: int) -> Ref:
    """Return the object with this tree key."""
    key &= _OBJECT_MASK
    kind = _KINDS[key >> _KIND_SHIFT]
    if kind is _VM:
        return vm_ref(key & _NUMBER_MASK)
    return Ref(kind, key & _NUMBER_MASK)


def vm_keys(vms: Iterable[int], *, on_node: bool = False) -> list[int]:
    """Return the tree keys of VMs. There may be thousands."""
    first = tree_key(vm_ref(0), on_node=on_node)
    return [first | vm for vm in vms]


def is_on_node(key: int) -> bool:
    """Return whether a tree key belongs to a VM under its node."""
    return bool(key & _ON_NODE)


def record_of(cluster: Cluster, ref: Ref) -> Record | None:
    """Return the record of an object (for a disk, that of its VM), or None for groups and deleted objects."""
    if ref.kind is Kind.LINK:
        return cluster.links.get(ref.link)
    if ref.kind is Kind.DISK:
        vm, slot = ref.disk
        machine = cluster.vms.get(vm)
        has_disk = machine is not None and any(disk.slot == slot for disk in machine.disks)
        return machine if has_disk else None
    if ref.kind is Kind.FILE:
        return next((disk for key, disk in cluster.detached_disks.items() if file_ref(key) == ref), None)
    if ref.kind is Kind.LOCAL_DRIVE:
        return next((drive for drive in cluster.node_drives.values() if local_drive_ref(drive) == ref), None)
    if ref.kind is Kind.SWITCH:
        return next((switch for switch in possible_switches(cluster) if switch_ref(switch.name) == ref), None)
    records = _RECORDS.get(ref.kind)
    return None if records is None else records(cluster).get(ref.number)


_RECORDS: dict[Kind, Callable[[Cluster], Mapping[Any, Record]]] = {
    Kind.VM: attrgetter("vms"),
    Kind.NODE: attrgetter("nodes"),
    Kind.TASK: attrgetter("tasks"),
    Kind.NETWORK: attrgetter("networks"),
    Kind.VOLUME: attrgetter("volumes"),
    Kind.LUN: attrgetter("luns"),
    Kind.SAN: attrgetter("sans"),
    Kind.POOL: attrgetter("sans"),
}


OF_PEOPLE = frozenset({Kind.FOLDER, Kind.SEARCH})
"""Kinds that users add to the tree."""


def exists(cluster: Cluster, ref: Ref) -> bool:
    """Return whether the object still exists. Groups always do, and folders don't depend on the cluster."""
    if ref.kind is Kind.PLACE:
        return place_at(cluster, ref) is not None
    if ref.kind is Kind.DRIVE:
        return cluster.pool.drive(*ref.drive) is not None
    return is_branch(ref.kind) or ref.kind in OF_PEOPLE or record_of(cluster, ref) is not None


def is_branch(kind: Kind) -> bool:
    """Return whether this is the cluster or a group in the tree."""
    return kind <= Kind.EVENTS or kind is Kind.SWITCHES


def are_all_vms(refs: Iterable[Ref]) -> bool:
    """Return whether there are VMs, and nothing else. This is fast for thousands."""
    return set(map(attrgetter("kind"), refs)) == {_VM}


def existing_refs(cluster: Cluster, refs: tuple[Ref, ...]) -> tuple[Ref, ...]:
    """Return the objects that still exist. This is fast, because thousands are checked after every change."""
    if are_all_vms(refs) and all(map(cluster.vms.__contains__, map(attrgetter("number"), refs))):
        return refs
    records = {kind: table_of(cluster) for kind, table_of in _RECORDS.items()}
    nothing: Mapping[Any, Record] = {}
    return tuple(ref for ref in refs if ref[1] in records.get(ref[0], nothing) or exists(cluster, ref))
