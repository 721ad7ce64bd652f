"""What Dynamic Memory knows about each VM: its settings, its recent demand, and whether its memory is changing.

`engine/dynamic_memory.py` uses this table each second. All amounts are in bytes.
"""

from collections.abc import Container
from typing import ClassVar

import numpy as np
from numpy.typing import NDArray

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import UNKNOWN_SECOND, MemorySurplus, VirtualMachine, VmState
from hvgui.cluster.rules.vms.dynamic_memory import keeps_its_size, takes_part
from hvgui.cluster.rules.vms.memory_surplus import balloon_wait_seconds
from hvgui.engine.physics import balloon
from hvgui.engine.physics.balloon import Column
from hvgui.engine.state.vm_columns import VmColumns

Mask = NDArray[np.bool_]


class MemoryColumns(VmColumns):
    """The memory of all guests. `record_updates` keeps the rows in step with the records."""

    has_dynamic_memory: Mask
    """The setting. The demand of other VMs isn't recorded, and counts as 0."""
    startup: Column
    minimum: Column
    maximum: Column
    buffer_factor: Column
    """1 plus the buffer: 1.2 for 20 %."""
    weight: Column
    can_change: Mask
    """Whether each guest's memory can change now. It can't while the VM is off or migrating, or without a balloon."""
    keeps_size: Mask
    """Whether each guest runs with memory that never grows, so that a higher demand lasts."""
    is_down: Mask
    """Whether each guest shuts down or boots. It has memory then, but its applications don't run."""
    moving: Mask
    """Whether each guest's memory is on the way to its target."""
    visible: Column
    """The most memory that the guest has seen since its start. What it has less than that is in its balloon."""
    settling: Mask
    """Whether each guest's memory has yet to come to rest after its start, or the lab's. Its balloon doesn't wait."""
    wait_seconds: Column
    """How long each guest keeps a surplus, if its node lets it."""
    surplus_target: Column
    """This and the next two are the fields of each VM's `MemorySurplus`. They are 0 without one."""
    surplus_due_second: Column
    _surplus_at_first: Column
    _average: Column
    _last_demand: Column

    EMPTY_ROW: ClassVar = {
        "has_dynamic_memory": False,
        "startup": 0.0,
        "minimum": 0.0,
        "maximum": 0.0,
        "buffer_factor": 1.0,
        "weight": 1.0,
        "can_change": False,
        "keeps_size": False,
        "is_down": False,
        "moving": False,
        "visible": 0.0,
        "settling": True,
        "wait_seconds": 0.0,
        "surplus_target": 0.0,
        "surplus_due_second": 0.0,
        "_surplus_at_first": 0.0,
        "_average": 0.0,
        "_last_demand": 0.0,
    }

    def __init__(self, cluster: Cluster) -> None:
        super().__init__(cluster.vm_rows)
        for vm in cluster.vms.values():
            self.update_vm(cluster, vm)
        self.settling &= self.surplus_due_second != UNKNOWN_SECOND

    # Demand and targets

    def record_demand(self, demand: Column, assigned: Column) -> Mask:
        """Record the demand of a second, and return the VMs whose demand is the same as in the second before."""
        is_steady: Mask = demand == self.last_demand
        average = balloon.effective_demand(self.average, demand, self.last_demand, assigned)
        self._average = average * self.has_dynamic_memory
        self._last_demand = demand
        return is_steady

    @property
    def average(self) -> Column:
        """Return the demand that nodes act on: a moving average, unless the demand is steady or unmet."""
        return self._average

    @property
    def last_demand(self) -> Column:
        """Return the demand of the last second."""
        return self._last_demand

    def targets(self, assigned: Column, average: Column | None = None) -> Column:
        """Return the memory that each VM should have: its demand plus its buffer, within its limits.

        A VM whose memory can't change should have what it has. `average`: a demand to use instead of the recorded one.
        """
        demand = self.average if average is None else average
        wanted = balloon.wanted(demand, self.buffer_factor, self.minimum, self.maximum)
        return np.where(self.can_change, wanted, assigned)

    @property
    def band(self) -> Column:
        """Return how far a fluctuating demand may deviate from each VM's memory without triggering a change."""
        return np.maximum(balloon.BAND_SHARE * self.visible, balloon.BAND_BYTES)

    def balloons(self, assigned: Column) -> Column:
        """Return how much memory each guest sees but can't use. A balloon that can't move keeps its size."""
        return np.where(self.has_dynamic_memory, np.maximum(self.visible - assigned, 0.0), 0.0)

    @property
    def any_can_change(self) -> bool:
        """Return whether there is a VM whose memory can change."""
        return bool(np.count_nonzero(self.can_change))

    def reported_demand(self, demand: Column, assigned: Column) -> Column:
        """Return the demand that graphs show. A guest that migrates or lacks its driver asks for no more."""
        reported = np.where(self.can_change | self.keeps_size, demand, np.minimum(demand, assigned))
        return np.where(self.is_down, 0.0, reported)

    # The balloon's wait

    @property
    def may_wait(self) -> Mask:
        """Return the guests that keep a surplus if their node has memory to spare."""
        return (self.wait_seconds > 0.0) & ~self.settling

    def without_surplus(self, assigned: Column) -> Column:
        """Return the memory that each VM has apart from its surplus."""
        return np.where(self.surplus_target > 0.0, self.surplus_target, assigned)

    def surplus_of(self, vm: int) -> MemorySurplus | None:
        """Return the surplus of a VM, as its record has it."""
        target_bytes = int(self.surplus_target.item(vm))
        if not target_bytes:
            return None
        return MemorySurplus(target_bytes, int(self.surplus_due_second.item(vm)), int(self._surplus_at_first.item(vm)))

    def set_surplus(self, vm: int, surplus: MemorySurplus | None) -> None:
        """Read the surplus of a VM."""
        if surplus is not None:
            self.surplus_target[vm] = surplus.target_bytes
            self.surplus_due_second[vm] = surplus.due_second
            self._surplus_at_first[vm] = surplus.first_bytes
        elif self.surplus_target.item(vm):
            self.surplus_target[vm] = self.surplus_due_second[vm] = self._surplus_at_first[vm] = 0.0

    def note_settled(self) -> None:
        """End the first settling of the guests whose memory could have moved in the last second, and didn't."""
        self.settling &= self.moving | ~self.can_change

    def end_settling(self) -> None:
        """Take the running guests for ones that came to rest long ago, so that their balloons wait."""
        self.settling &= ~self.can_change

    # Changes of the records

    def update_vm(self, cluster: Cluster, vm: VirtualMachine, *, stands_still: bool = False) -> None:
        """Read a VM's settings and state. With `stands_still`, its memory can't change regardless of its state."""
        row, settings = vm.id, vm.memory.settings
        self.has_dynamic_memory[row] = settings.dynamic
        self.startup[row] = settings.startup_bytes
        self.minimum[row] = settings.least_bytes
        self.maximum[row] = settings.most_bytes
        self.buffer_factor[row] = 1.0 + settings.buffer_percent / 100.0
        self.weight[row] = settings.weight
        self.wait_seconds[row] = balloon_wait_seconds(vm.load.memory)
        self.update_state(cluster, vm, stands_still=stands_still)

    def update_state(self, cluster: Cluster, vm: VirtualMachine, *, stands_still: bool) -> None:
        """Read only how much memory a VM has, and whether that can change."""
        self.keeps_size[vm.id] = keeps_its_size(vm)
        self.is_down[vm.id] = vm.is_booting or vm.state is VmState.STOPPING
        can_change = vm.memory.settings.dynamic and not stands_still and takes_part(cluster, vm)
        self._set_state(vm, can_change=can_change)

    def _set_state(self, vm: VirtualMachine, *, can_change: bool) -> None:
        row = vm.id
        self.can_change[row] = can_change
        if not can_change:
            self.moving[row] = False
        if vm.surplus is not None or self.surplus_target.item(row):
            self.set_surplus(row, vm.surplus)
        if vm.assigned_bytes:
            # A guest that was read or restored with less has still seen its startup memory.
            self.visible[row] = max(self.visible.item(row), vm.assigned_bytes, vm.memory.settings.startup_bytes)
        else:
            # The guest is off or saved, and begins afresh when it runs again.
            self._average[row] = self._last_demand[row] = self.visible[row] = 0.0
            self.settling[row] = True

    def restore(self, average: Column, last_demand: Column, visible: Column) -> None:
        """Set the values that were saved."""
        self._average = average
        self._last_demand = last_demand
        self.visible = visible

    def narrow(self, rows: int, kept: Container[int] | None = None) -> None:
        """Remove the rows after this number. The memory of other VMs that aren't `kept` stops changing."""
        super().narrow(rows)
        if kept is not None:
            self.moving[[vm for vm in np.flatnonzero(self.moving).tolist() if vm not in kept]] = False
