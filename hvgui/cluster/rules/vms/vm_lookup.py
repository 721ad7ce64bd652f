"""Finds a VM by its unique ID or its name. Hyper-V lets several VMs have one name."""

from collections import Counter
from collections.abc import Collection, Sequence

from hvgui.cluster.cluster import Cluster, remembered_until
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.names import list_names
from hvgui.cluster.values.units import one_line

_SHORT_ID_LENGTH = 4


def vms_called(vms: Collection[VirtualMachine], text: str) -> list[VirtualMachine]:
    """Return the VMs with this unique ID, or else with exactly this name, or else with this name in another case."""
    guid = text.strip("{}").lower()
    with_id = [vm for vm in vms if guid and vm.guid.lower() == guid]
    if with_id:
        return with_id
    with_name = [vm for vm in vms if vm.name == text]
    if with_name:
        return with_name
    return [vm for vm in vms if vm.name.casefold() == text.casefold()]


def ambiguous_name_text(namesakes: Sequence[VirtualMachine]) -> str:
    """Return the refusal of a name that all of these VMs have."""
    name = one_line(namesakes[0].name)
    ids = list_names([vm.guid for vm in namesakes], word="or")
    return f"{len(namesakes):,} virtual machines are named {name}. Use the unique ID instead: {ids}."


def vm_reference(vms: Collection[VirtualMachine], vm: VirtualMachine) -> str:
    """Return the text that means this VM and no other: its name if that does, or else its unique ID.

    The record may be from before the VM was renamed or deleted.
    """
    name = vm.name.casefold()
    for other in vms:
        has_name = other.name.casefold() == name
        has_id = other.guid == vm.guid
        if has_name != has_id:
            return vm.guid or vm.name
    return vm.name


def namesake_labels(vms: Collection[VirtualMachine]) -> dict[VmId, str]:
    """Return a label such as `WEB (ID 3f2a)` for each VM whose name another one has too."""
    counts = Counter([vm.name for vm in vms])
    by_name: dict[str, list[VirtualMachine]] = {}
    for vm in vms:
        if counts[vm.name] > 1:
            by_name.setdefault(vm.name, []).append(vm)
    labels = {}
    for namesakes in by_name.values():
        for vm, mark in zip(namesakes, _distinguishing_marks(namesakes), strict=True):
            labels[vm.id] = f"{vm.name} ({mark})"
    return labels


@remembered_until("doubt_changes")
def namesakes_in(cluster: Cluster) -> dict[VmId, str]:
    """Return the `namesake_labels` of a cluster. Views ask for each row, so the answer is kept."""
    return namesake_labels(cluster.vms.values())


def vm_label(cluster: Cluster, vm: VirtualMachine) -> str:
    """Return a VM's name, with a part of its ID if another VM has that name too."""
    return namesakes_in(cluster).get(vm.id, vm.name)


def _distinguishing_marks(namesakes: Sequence[VirtualMachine]) -> list[str]:
    """Return the beginnings of their IDs, or else the ends. If neither tells them apart, they are numbered."""
    for part in (slice(_SHORT_ID_LENGTH), slice(-_SHORT_ID_LENGTH, None)):
        short_ids = [vm.guid[part] for vm in namesakes]
        if all(short_ids) and len(set(short_ids)) == len(namesakes):
            return [f"ID {short_id}" for short_id in short_ids]
    return [str(number + 1) for number in range(len(namesakes))]
