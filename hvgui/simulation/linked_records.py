"""VMs, nodes, volumes and drives as a lab gives them: where the engine has the ID of a node, they have the node."""

from __future__ import annotations

from msgspec.structs import astuple

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.pool import Drive, Health, Resiliency, StoragePool
from hvgui.cluster.records.storage import Volume
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.pool_capacity import PoolCapacity, capacity, has_room_for_repair
from hvgui.cluster.rules.pool_health import RepairProgress, repair_progress
from hvgui.cluster.values.units import format_bytes


class LabNode(Node, frozen=True):
    """A node. It's equal to its name and its ID too: `vm.node == "HV01"`."""

    def __eq__(self, other: object) -> bool:
        return astuple(self) == astuple(other) if isinstance(other, Node) else other in (self.id, self.name)

    def __ne__(self, other: object) -> bool:
        return not self == other

    def __hash__(self) -> int:
        return hash(self.id)

    def __index__(self) -> int:
        return self.id


class LabVm(VirtualMachine, frozen=True, gc=True, dict=True):
    """A virtual machine, with its node."""

    @property
    def node(self) -> LabNode:
        """The node that it runs on, or would run on."""
        node: LabNode = self.__dict__["node"]
        return node

    def __eq__(self, other: object) -> bool:
        return isinstance(other, VirtualMachine) and astuple(self) == astuple(other)

    def __ne__(self, other: object) -> bool:
        return not self == other

    def __hash__(self) -> int:
        return hash(self.id)


class LabVolume(Volume, frozen=True, gc=True, dict=True):
    """A volume whose coordinator is the node itself."""

    coordinator: LabNode  # type: ignore[assignment]  # it serves as its ID too

    @property
    def health(self) -> Health | None:
        """Its health in the pool: "healthy", "degraded", "repairing" or "offline". None: it isn't in a pool."""
        health: Health | None = self.__dict__.get("health")
        return health

    @property
    def resiliency(self) -> Resiliency | None:
        """How the pool protects its data. None: it isn't in a pool."""
        resiliency: Resiliency | None = self.__dict__.get("resiliency")
        return resiliency


class LabDrive(Drive, frozen=True):
    """A drive of the pool whose node is the node itself."""

    node: LabNode  # type: ignore[assignment]  # it serves as its ID too

    @property
    def name(self) -> str:
        """Its node and its number, such as `HCI01 drive 3`."""
        return f"{self.node.name} drive {self.number}"


class LabPool(StoragePool, frozen=True, dict=True):
    """The pool of Storage Spaces Direct, with its capacity and its repairs."""

    @property
    def capacity(self) -> PoolCapacity:
        """Its raw, allocated, reserved and free bytes."""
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

    def __eq__(self, other: object) -> bool:
        return isinstance(other, StoragePool) and astuple(self) == astuple(other)

    def __ne__(self, other: object) -> bool:
        return not self == other

    def __hash__(self) -> int:
        return hash(astuple(self))

    def __repr__(self) -> str:
        if not self.exists:
            return "(no pool)"
        found, repair = self.capacity, self.repair
        left = f", {format_bytes(repair.total_bytes - repair.done_bytes)} to repair" if repair.total_bytes else ""
        sizes = f"{format_bytes(found.raw_bytes)} raw, {format_bytes(found.free_bytes)} free beyond the reserve"
        return f"Pool of {len(self.drives):,} drives in {len(self.nodes)} nodes: {sizes}{left}"


def lab_node(node: Node) -> LabNode:
    """Return a node in the form that a `Lab` returns."""
    return LabNode(*astuple(node))


def lab_vm(vm: VirtualMachine, node: Node) -> LabVm:
    """Return a VM in the form that a `Lab` returns."""
    linked = LabVm(*astuple(vm))
    linked.__dict__["node"] = lab_node(node)
    return linked


def lab_volume(
    volume: Volume, coordinator: Node, health: Health | None = None, resiliency: Resiliency | None = None
) -> LabVolume:
    """Return a volume in the form that a `Lab` returns."""
    values = dict(zip(volume.__struct_fields__, astuple(volume), strict=True))
    linked = LabVolume(**values | {"coordinator": lab_node(coordinator)})
    linked.__dict__.update(health=health, resiliency=resiliency)
    return linked


def lab_drive(drive: Drive, node: Node) -> LabDrive:
    """Return a drive in the form that a `Lab` returns."""
    return LabDrive(lab_node(node), *astuple(drive)[1:])


def lab_pool(cluster: Cluster, now_ns: int) -> LabPool:
    """Return the pool in the form that a `Lab` returns."""
    linked = LabPool(*astuple(cluster.pool))
    linked.__dict__["now_ns"] = now_ns
    return linked
