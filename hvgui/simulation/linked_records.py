"""VMs, nodes and volumes as a lab gives them: where the engine has the ID of a node, they have the node."""

from __future__ import annotations

from msgspec.structs import astuple

from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.storage import Volume
from hvgui.cluster.records.vms import VirtualMachine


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


class LabVolume(Volume, frozen=True):
    """A volume whose coordinator is the node itself."""

    coordinator: LabNode  # type: ignore[assignment]  # it serves as its ID too


def lab_node(node: Node) -> LabNode:
    """Return a node in the form that a `Lab` returns."""
    return LabNode(*astuple(node))


def lab_vm(vm: VirtualMachine, node: Node) -> LabVm:
    """Return a VM in the form that a `Lab` returns."""
    linked = LabVm(*astuple(vm))
    linked.__dict__["node"] = lab_node(node)
    return linked


def lab_volume(volume: Volume, coordinator: Node) -> LabVolume:
    """Return a volume in the form that a `Lab` returns."""
    values = dict(zip(volume.__struct_fields__, astuple(volume), strict=True))
    return LabVolume(**values | {"coordinator": lab_node(coordinator)})
