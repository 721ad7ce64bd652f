"""What the guests ask of each node and each SAN, summed up so that a boot needn't look at every VM."""

from collections.abc import Callable, Mapping
from operator import attrgetter
from typing import NamedTuple

from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.values.ids import NodeId, SanId, VmId

Device = tuple[str, NodeId | SanId]
"""One of the kinds below, and the node or the SAN that it's counted for."""
PROCESSORS = "processors"
OPERATIONS = "operations per second"
TRAFFIC = "bytes per second"
BOOTS_ON_NODE = "boots on a node"
BOOTS_FROM_SAN = "boots from a SAN"

Demand = list[tuple[Device, float]]

_PARTS = 1_000_000
"""Sums are kept in millionths. Whole numbers add up alike in any order, so a loaded lab has the same sums."""
_INPUTS = attrgetter("state", "owner", "vcpus", "load", "disks", "guest", "scheduling")
"""All that the demand of a VM may depend on."""


class _Counted(NamedTuple):
    vm: VirtualMachine
    parts: list[tuple[Device, int]]


class DemandIndex:
    """The sums. A changed VM is only noted, and counted when somebody next asks, which only boots do."""

    __slots__ = ("_counted", "_sums", "changed")

    def __init__(self) -> None:
        self.changed: dict[VmId, None] = {}
        """The VMs that were added, changed or removed since the last `update`."""
        self._counted: dict[VmId, _Counted] = {}
        self._sums: dict[Device, int] = {}

    def fork(self) -> DemandIndex:
        """Return an independent copy."""
        copy = DemandIndex()
        copy.changed = self.changed.copy()
        copy._counted = self._counted.copy()
        copy._sums = self._sums.copy()
        return copy

    def update(self, vms: Mapping[VmId, VirtualMachine], demand_of: Callable[[VirtualMachine], Demand]) -> None:
        """Count the changed VMs again."""
        sums = self._sums
        for vm_id in self.changed:
            vm = vms.get(vm_id)
            before = self._counted.get(vm_id)
            if before is not None:
                if vm is not None and _INPUTS(before.vm) == _INPUTS(vm):
                    continue
                del self._counted[vm_id]
                for device, amount in before.parts:
                    sums[device] -= amount
            if vm is not None and (demand := demand_of(vm)):
                parts = [(device, round(amount * _PARTS)) for device, amount in demand]
                self._counted[vm_id] = _Counted(vm, parts)
                for device, amount in parts:
                    sums[device] = sums.get(device, 0) + amount
        self.changed = {}

    def total(self, kind: str, place: NodeId | SanId) -> float:
        """Return a sum as of the last `update`."""
        return self._sums.get((kind, place), 0) / _PARTS
