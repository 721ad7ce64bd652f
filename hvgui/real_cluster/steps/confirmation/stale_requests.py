"""A request means what the user saw. This compares a VM as its dialog has read it with the VM as it is now."""

from collections.abc import Iterable, Mapping

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.values.ids import VmId
from hvgui.exchange.recording.step_records import FactSubject, StepGoal
from hvgui.real_cluster.steps.readings.vm_facts import setting_values
from hvgui.requests.core.request import Request
from hvgui.requests.network.adapters import RemoveAdapter, SetAdapter
from hvgui.requests.storage.disks import RemoveDisk
from hvgui.requests.storage.expand_disk import ExpandDisk

SeenVms = Mapping[VmId, VirtualMachine]
"""The VMs as a dialog has read them."""

_OfPart = SetAdapter | RemoveAdapter | ExpandDisk | RemoveDisk
_OVERWRITTEN_SUBJECTS = (
    FactSubject.MEMORY,
    FactSubject.PROCESSORS,
    FactSubject.START_ACTION,
    FactSubject.SWITCH,
    FactSubject.VLAN,
    FactSubject.DISC,
    FactSubject.NAME,
    FactSubject.BOOT_ORDER,
    FactSubject.CHECKPOINT_TYPE,
    FactSubject.NOTES,
    FactSubject.PRIORITY,
)


def why_stale(requests: Iterable[Request], seen_vms: SeenVms, record: ClusterRecord) -> str:
    """Return why a request would reach another adapter or disk than the user has meant. It only has a place."""
    for request in requests:
        if not isinstance(request, _OfPart) or request.vm not in seen_vms:
            continue
        vm = next((vm for vm in record.vms if vm.id == request.vm), None)
        if vm is not None and (part := _name_displaced_part(request, seen_vms[vm.id], vm)):
            refusal = f"Nothing was sent, because {part} of {vm.name} was removed or moved meanwhile."
            return f"{refusal} Close the dialog, and open it again."
    return ""


def _name_displaced_part(request: _OfPart, seen: VirtualMachine, now: VirtualMachine) -> str:
    # A part whose ID or path the dialog didn't have is only known by its place.
    if not isinstance(request, ExpandDisk | RemoveDisk):
        present_ids = [adapter.real_id.casefold() for adapter in now.adapters[request.adapter :][:1]]
        for adapter in seen.adapters[request.adapter :][:1]:
            if adapter.real_id and adapter.real_id.casefold() not in present_ids:
                return f"the network adapter '{adapter.name}'"
        return ""
    present_paths = [disk.path.casefold() for disk in now.disks if disk.slot == request.slot]
    for disk in seen.disks:
        if disk.slot == request.slot and disk.path and disk.path.casefold() not in present_paths:
            return f"the disk {disk.name}"
    return ""


def takes_change_back(goal: StepGoal, seen: VirtualMachine, now: VirtualMachine, cluster: Cluster) -> bool:
    """Return whether a step overwrites a value that somebody has changed since its dialog has read the VM."""
    for fact in goal.facts:
        if fact.subject in _OVERWRITTEN_SUBJECTS:
            seen_value = setting_values(fact.subject, cluster, seen).get(fact.part)
            if seen_value != setting_values(fact.subject, cluster, now).get(fact.part):
                return True
    return False
