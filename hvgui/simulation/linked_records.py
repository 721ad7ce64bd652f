"""VMs, nodes, volumes and drives as a lab gives them: where the engine has the ID of a node, they have the node.

Their fields hold the engine's own plain values, so they can be encoded like its records. What they add is in their
`__dict__`.
"""

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, Self, SupportsIndex

import msgspec
from msgspec.structs import astuple

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.storage import Volume
from hvgui.cluster.records.storage_pool import Drive, Health, Resiliency, StoragePool
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.storage.pool_capacity import PoolCapacity, capacity, has_room_for_repair
from hvgui.cluster.rules.storage.pool_health import RepairProgress, repair_progress
from hvgui.cluster.values.units import format_bytes


class LabNode(Node, frozen=True):
    """A node. It's equal to its name and its ID too: `vm.node == "HV01"`. Nodes are sorted by ID."""

    def __eq__(self, other: object) -> bool:
        if isinstance(other, NodeNumber):
            other = other.record
        if isinstance(other, Node):
            return astuple(self) == astuple(other)
        return other in (self.id, self.name)

    def __ne__(self, other: object) -> bool:
        return not self == other

    def __lt__(self, other: Node | int) -> bool:
        return self.id < (other.id if isinstance(other, Node) else other)

    def __gt__(self, other: Node | int) -> bool:
        return self.id > (other.id if isinstance(other, Node) else other)

    def __hash__(self) -> int:
        return hash(self.id)

    def __index__(self) -> int:
        return self.id

    def __str__(self) -> str:
        return self.name

    def __repr__(self) -> str:
        return f"<Node {self.name}: {self.state.value}, {format_bytes(self.memory_bytes)}>"


class NodeNumber(int):
    """The ID of a node that is the node too.

    It prints, sorts and goes into JSON as a number, and has `name`, `state` and everything else of the node.
    """

    record: LabNode

    def __new__(cls, node: LabNode) -> Self:
        """Return the number of a node."""
        number = super().__new__(cls, node.id)
        number.record = node
        return number

    def __getattr__(self, name: str) -> Any:
        if name.startswith("_"):  # or else libraries would take it for a record
            raise AttributeError(name)
        return getattr(self.record, name)

    @property  # type: ignore[misc]  # can't be set
    def __class__(self) -> type[Any]:
        # No class can inherit from both int and a record. This makes `isinstance(number, Node)` true.
        return LabNode

    def __eq__(self, other: object) -> bool:
        if isinstance(other, int):
            return int(self) == int(other)
        return self.record == other

    def __ne__(self, other: object) -> bool:
        return not self == other

    __hash__ = int.__hash__

    def __bool__(self) -> bool:
        return True  # like any node, although the first one has the number 0

    def __reduce_ex__(self, protocol: SupportsIndex) -> tuple[object, ...]:
        return NodeNumber, (self.record,)


class _Linked:
    """Equal to the engine's record with the same values, and copied or pickled with its links."""

    __slots__ = ()

    def __eq__(self, other: object) -> bool:
        plain = engine_record(self)
        if isinstance(other, type(plain)):
            return bool(plain == engine_record(other))
        return NotImplemented

    def __ne__(self, other: object) -> bool:
        return not self == other

    def __hash__(self) -> int:
        return hash(engine_record(self))

    def __reduce__(self) -> tuple[object, ...]:
        return _linked, (type(self), engine_record(self), self.__dict__)

    def __copy__(self) -> Self:
        return self  # it never changes


class LabVm(_Linked, VirtualMachine, frozen=True, gc=True, dict=True):
    """A virtual machine, with its node."""

    @property
    def node(self) -> LabNode:
        """The node that the VM runs on, or would run on."""
        if "node" not in self.__dict__:
            raise AttributeError(f"This changed copy of {self.name} has no node. Use its `owner`.")
        node: LabNode = self.__dict__["node"]
        return node

    def __hash__(self) -> int:
        return hash(self.id)

    def __repr__(self) -> str:
        node = self.__dict__.get("node", f"node {self.owner}")
        return f"<VM {self.name}: {self.state.value} on {node}, {format_bytes(self.memory_bytes)}>"


def _node_number(field: Any) -> Any:
    """Return a property that gives the ID in a field as a NodeNumber. A changed copy of the record has the plain ID."""
    return property(lambda record: record.__dict__.get("node", field.__get__(record)))


class LabVolume(_Linked, Volume, frozen=True, gc=True, dict=True):
    """A volume. Its `coordinator` is both the node's ID and the node."""

    if TYPE_CHECKING:
        coordinator: NodeNumber  # type: ignore[assignment]  # it is its ID too

    @property
    def health(self) -> Health | None:
        """The volume's health in the pool: "healthy", "degraded", "repairing" or "offline".

        None: it isn't in a pool.
        """
        health: Health | None = self.__dict__.get("health")
        return health

    @property
    def resiliency(self) -> Resiliency | None:
        """How the pool protects its data. None: it isn't in a pool."""
        resiliency: Resiliency | None = self.__dict__.get("resiliency")
        return resiliency

    def __repr__(self) -> str:
        used = f"{format_bytes(self.used_bytes)} of {format_bytes(self.size_bytes)} used"
        return f"<Volume {self.name}: {(self.health or self.state).value}, {used}>"


class LabDrive(_Linked, Drive, frozen=True, gc=True, dict=True):
    """A drive of the pool. Its `node` is both the node's ID and the node."""

    if TYPE_CHECKING:
        node: NodeNumber  # type: ignore[assignment]  # it is its ID too

    @property
    def name(self) -> str:
        """The drive's node and number, such as `HCI01 drive 3`."""
        return f"{getattr(self.node, 'name', f'Node {self.node}')} drive {self.number}"

    def __repr__(self) -> str:
        use = "cache" if self.is_cache else "capacity"
        return f"<{self.name}: {self.state.value}, {format_bytes(self.size_bytes)} {self.media.value}, {use}>"


# Set afterward, because msgspec would take them for the defaults of the fields.
LabVolume.coordinator = _node_number(Volume.coordinator)
LabDrive.node = _node_number(Drive.node)


class LabPool(_Linked, StoragePool, frozen=True, dict=True):
    """The pool of Storage Spaces Direct, with its capacity and its repairs."""

    @property
    def capacity(self) -> PoolCapacity:
        """The pool's raw, allocated, reserved and free bytes."""
        return capacity(self)

    @property
    def has_room_for_repair(self) -> bool:
        """Whether the drives that are lost can be rebuilt without a replacement or, if none is lost, any one drive."""
        is_whole = all(drive.is_cache or drive.state == "ok" for drive in self.drives)
        return self.exists and has_room_for_repair(self, one_more=is_whole)

    @property
    def repair(self) -> RepairProgress:
        """The bytes and speed of all repairs, and the estimated `seconds_left`, which is infinite while one waits."""
        return repair_progress(self, self.__dict__.get("now_ns"))

    def __repr__(self) -> str:
        if not self.exists:
            return "(no pool)"
        space = self.capacity
        repair = self.repair
        left = f", {format_bytes(repair.total_bytes - repair.done_bytes)} to repair" if repair.total_bytes else ""
        sizes = f"{format_bytes(space.raw_bytes)} raw, {format_bytes(space.free_bytes)} free beyond the reserve"
        return f"Pool of {len(self.drives):,} drives in {len(self.nodes)} nodes: {sizes}{left}"


_ENGINE_KINDS: dict[type, type] = {
    LabNode: Node,
    LabVm: VirtualMachine,
    LabVolume: Volume,
    LabDrive: Drive,
    LabPool: StoragePool,
}


def engine_record(record: Any) -> Any:
    """Return a record of this module as the engine has it, and anything else as it is."""
    kind = _ENGINE_KINDS.get(type(record))
    return record if kind is None else kind(*astuple(record))


def _linked[LinkedRecord: (LabVm, LabVolume, LabDrive, LabPool)](
    kind: type[LinkedRecord], record: msgspec.Struct, links: Mapping[str, object]
) -> LinkedRecord:
    linked = kind(*astuple(record))
    linked.__dict__.update(links)
    return linked


def lab_node(node: Node) -> LabNode:
    """Return a node in the form that a `Lab` returns."""
    if isinstance(node, NodeNumber):
        return node.record
    return LabNode(*astuple(node))


def lab_vm(vm: VirtualMachine, node: Node) -> LabVm:
    """Return a VM in the form that a `Lab` returns."""
    return _linked(LabVm, vm, {"node": lab_node(node)})


def lab_volume(
    volume: Volume, coordinator: Node, health: Health | None = None, resiliency: Resiliency | None = None
) -> LabVolume:
    """Return a volume in the form that a `Lab` returns."""
    links = {"node": NodeNumber(lab_node(coordinator)), "health": health, "resiliency": resiliency}
    return _linked(LabVolume, volume, links)


def lab_drive(drive: Drive, node: Node) -> LabDrive:
    """Return a drive in the form that a `Lab` returns."""
    return _linked(LabDrive, drive, {"node": NodeNumber(lab_node(node))})


def lab_pool(cluster: Cluster, now_ns: int) -> LabPool:
    """Return the pool in the form that a `Lab` returns."""
    return _linked(LabPool, cluster.pool, {"now_ns": now_ns})
