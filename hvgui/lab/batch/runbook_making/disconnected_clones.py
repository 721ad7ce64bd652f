"""Keeps a clone or import off the real network if only the lab's default has connected it. Such a copy is a *twin*."""

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.values.ids import VmId
from hvgui.requests.checks.vms.incoming_vm import disconnected
from hvgui.requests.core.request import Request
from hvgui.requests.network.adapters import SetAdapter
from hvgui.requests.vms.import_and_clone import CloneVm, ImportVm


def with_safe_choice(request: Request, cluster: Cluster) -> Request:
    """Return a request that makes such a copy with its adapters disconnected. Others are returned as they are."""
    if isinstance(request, CloneVm) and not request.has_its_objects(cluster):
        return request
    if isinstance(request, CloneVm | ImportVm) and request.incoming(cluster).is_connected_only_in_lab:
        return replace(request, connect_anyway=False)
    return request


class DisconnectedClones:
    """Follows the adapters that are only connected in the lab."""

    def __init__(self) -> None:
        self._macs: dict[VmId, set[str]] = {}
        """Adapters are known by their addresses, because their positions change."""

    def add(self, copy: VirtualMachine) -> None:
        """Note a VM that the runbook doesn't connect."""
        self._macs[copy.id] = {adapter.mac for adapter in copy.adapters}

    def follow(self, request: Request, before: Cluster, after: Cluster) -> None:
        """Note what an accepted request has done to those adapters."""
        if isinstance(request, SetAdapter) and request.switch is not None and request.vm in self._macs:
            self._macs[request.vm].discard(before.vms[request.vm].adapters[request.adapter].mac)
        if isinstance(request, CloneVm) and request.vm in self._macs:
            # The script connects a copy as its original is connected on the real cluster.
            copy = after.vms[VmId(after.last_vm_id)]
            pairs = zip(before.vms[request.vm].adapters, copy.adapters, strict=True)
            macs = {new.mac for old, new in pairs if old.mac in self._macs[request.vm]}
            self._macs.setdefault(copy.id, set()).update(macs)

    def as_real(self, vm: VirtualMachine) -> VirtualMachine:
        """Return a VM of the lab with its connections on the real cluster."""
        macs = self._macs.get(vm.id)
        if not macs:
            return vm
        adapters = (disconnected(adapter) if adapter.mac in macs else adapter for adapter in vm.adapters)
        return replace(vm, adapters=tuple(adapters))
