"""When the collector reads single VMs of a followed cluster: for a step, a new VM or a new role."""

from collections.abc import Iterator, Mapping

from hvgui.exchange.inventory.collector import CollectorOptions
from hvgui.exchange.recording.live_readings import LightReading, VmReading
from hvgui.real_cluster.powershell.full_reading_plan import FullReadingPlan
from hvgui.real_cluster.powershell.known_names import KnownNames, usual_role_names

_MAX_NODES_AT_ONCE = 4
_MAX_NEW_VMS = 20
"""More at once are left to a full reading."""


class VmReadingPlan:
    """Decides when single VMs are read.

    One run of the collector reads all wanted VMs of a node. Whatever it doesn't find is left to a full reading.
    """

    def __init__(self, full_plan: FullReadingPlan) -> None:
        self._full_plan = full_plan
        self._wanted: dict[str, dict[str, bool]] = {}
        """By node and VM: whether a step waits."""
        self._running: dict[str, dict[str, bool]] = {}
        self._noticed_vms: set[str] = set()
        self._noticed_roles: set[str] = set()
        self._sought_roles: set[str] = set()

    def request(self, node: str, vm: str, *, is_urgent: bool) -> None:
        """Ask for a reading of a VM that begins after now."""
        urgency_by_vm = self._wanted.setdefault(node, {})
        urgency_by_vm[vm] = is_urgent or urgency_by_vm.get(vm, False)

    def request_new_vms(self, reading: LightReading, unknown_roles: Mapping[str, str], names: KnownNames) -> None:
        """Request a reading, once, of each VM and role that is new. `unknown_roles` has the owner of each role."""
        unread = {vm.id: vm for vm in reading.vms if vm.name and vm.id not in names.disks_of_vm}
        wanted = {unread[vm] for vm in unread.keys() - self._noticed_vms}
        self._noticed_vms.update(unread)
        new_roles = unknown_roles.keys() - self._noticed_roles
        self._noticed_roles = set(unknown_roles)
        self._sought_roles = (self._sought_roles | new_roles) & self._noticed_roles
        if len(new_roles) <= _MAX_NEW_VMS:
            for role in new_roles:
                wanted.update(_candidates(role, unknown_roles[role], reading, names))
        if len(wanted) > _MAX_NEW_VMS:
            self._full_plan.request()
            wanted.clear()
        for vm in wanted:
            self.request(vm.node, vm.id, is_urgent=False)
        if self._sought_roles and not self._wanted and not self._running:
            self._sought_roles.clear()
            self._full_plan.request()

    def begin(self) -> Iterator[CollectorOptions]:
        """Yield the options of each reading that is to begin now."""
        for node in list(self._wanted):
            if node not in self._running and len(self._running) < _MAX_NODES_AT_ONCE:
                vms = self._wanted.pop(node)
                self._running[node] = vms
                yield CollectorOptions(0, reads_history=False, only_node=node, only_vms=tuple(sorted(vms)))

    def end(self, node: str, read_vms: tuple[str, ...]) -> None:
        """Note that a node's reading is over. A VM that it lacks may have moved meanwhile."""
        for vm, is_urgent in self._running.pop(node).items():
            if vm not in read_vms:
                self._full_plan.request(is_urgent=is_urgent)


def _candidates(role: str, owner: str, reading: LightReading, names: KnownNames) -> list[VmReading]:
    """Return the VMs that a role may belong to."""
    with_role = names.vms_with_role
    vms = [vm for vm in reading.vms if vm.node.casefold() == owner.casefold() and vm.id not in with_role]
    named_like_role = [vm for vm in vms if role in usual_role_names(vm.name)]
    return named_like_role or vms
