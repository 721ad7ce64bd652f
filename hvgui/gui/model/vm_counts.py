"""Counts the VMs by their state. After the first time, it only looks at those that have changed."""

from collections import Counter
from collections.abc import Iterable
from typing import TYPE_CHECKING

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.tasks import TaskState
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.values.ids import VmId
from hvgui.gui.model.labels.vms import vm_status
from hvgui.gui.style.translate import tr

if TYPE_CHECKING:
    from hvgui.gui.model.cluster_view import Refresh


class VmCounts:
    """The number of VMs in each state, as the list words it. A VM that is migrating counts as `Moving`."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._state_of: dict[VmId, str] = {}
        self._counts: Counter[str] = Counter()
        self._outdated = set(cluster.vms)
        self._critical: set[VmId] = set()
        """The VMs in a critical state, whose text also depends on the power of their node."""
        self._gaps = cluster.gaps

    def follow(self, refresh: Refresh) -> None:
        """Note what has changed. Nothing is counted until somebody asks."""
        self._outdated.update(refresh.vms, refresh.removed_vms)
        if refresh.nodes:
            self._outdated.update(self._critical)
        if self._gaps is not self._cluster.gaps:
            self._gaps = self._cluster.gaps
            self._outdated.update(self._cluster.vms)

    def of(self, vms: Iterable[VmId] | None = None) -> Counter[str]:
        """Return the counts of some VMs, or of all."""
        self._catch_up()
        if vms is None:
            return +self._counts
        return Counter(filter(None, map(self._state_of.get, vms)))

    def _catch_up(self) -> None:
        records = self._cluster.vms
        self._critical -= self._outdated
        self._counts.subtract(Counter(self._state_of.pop(vm) for vm in self._outdated if vm in self._state_of))
        changed = [records[vm] for vm in self._outdated if vm in records]
        self._outdated.clear()
        states = self._states(changed)
        self._state_of.update(states)
        self._counts.update(states.values())
        self._critical.update(vm.id for vm in changed if vm.state is VmState.CRITICAL)

    def _states(self, vms: list[VirtualMachine]) -> dict[VmId, str]:
        """Thousands of VMs simply run, so their text is built once for each node."""
        running_on: dict[tuple[int, bool], str] = {}
        states = {}
        for vm in vms:
            has_own_text = vm.is_template or vm.is_failed or vm.is_replica or vm.pending
            if has_own_text or vm.task is not None or vm.state is not VmState.RUNNING:
                states[vm.id] = self._state(vm)
                continue
            key = (vm.owner, vm.highly_available)
            states[vm.id] = running_on.get(key) or running_on.setdefault(key, self._state(vm))
        return states

    def _state(self, vm: VirtualMachine) -> str:
        task = self._cluster.task_of(vm)
        if task is not None and task.kind.is_migration and task.state is TaskState.RUNNING:
            return tr("Moving")
        return vm_status(self._cluster, vm)
