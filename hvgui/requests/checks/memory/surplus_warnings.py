"""Warnings that a job only has enough memory if balloons stop waiting. The lab lets them, but Hyper-V may not."""

from collections.abc import Iterator, Sequence

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.vms.memory_surplus import room_bytes_on
from hvgui.cluster.values.ids import NodeId
from hvgui.requests.core.problems import Problem, warning
from hvgui.requests.core.request import node_name

WAITING_SURPLUS = "waiting-surplus"


def surplus_warning(only_fits: str, *, subject: str) -> Problem:
    """Return the warning, which begins with a clause such as "SQL01 only fits on NODE2"."""
    text = f"{only_fits} after unused Dynamic Memory is taken back."
    text += " The lab does that at once, but Hyper-V may need minutes."
    return warning(WAITING_SURPLUS, text, "On a real cluster, wait until the memory is free.", subject=subject)


def mass_surplus_warnings(
    cluster: Cluster, vms: Sequence[VirtualMachine], targets: Sequence[NodeId]
) -> Iterator[Problem]:
    """Warn of the first node whose VMs need a surplus to fit into the other targets."""
    if not cluster.has_memory_surplus:
        return
    vms_by_owner: dict[NodeId, list[VirtualMachine]] = {}
    for vm in vms:
        vms_by_owner.setdefault(vm.owner, []).append(vm)
    if len(targets) == 1:
        # As in a failback, they all end up on the same node.
        if needs_surplus(cluster, vms, targets):
            yield surplus_warning(
                f"Some virtual machines only fit on {node_name(cluster, targets[0])}",
                subject=node_name(cluster, targets[0]),
            )
        return
    for owner, leaving in vms_by_owner.items():
        if needs_surplus(cluster, leaving, [node for node in targets if node != owner]):
            yield surplus_warning(
                f"Some virtual machines of {node_name(cluster, owner)} only fit on the other nodes",
                subject=node_name(cluster, owner),
            )
            return


def needs_surplus(cluster: Cluster, vms: Sequence[VirtualMachine], targets: Sequence[NodeId]) -> bool:
    """Return whether a VM that finds no free memory would fit if no guest kept its surplus."""
    free_bytes = {node: cluster.free_bytes_on(node) for node in targets}
    left_over = _left_over(vms, [vm.memory_bytes for vm in vms], free_bytes)
    if not left_over:
        return False
    room_bytes = {node: room_bytes_on(cluster, node) for node in targets}
    return bool(left_over - _left_over(vms, [vm.needed_bytes for vm in vms], room_bytes))


def _left_over(vms: Sequence[VirtualMachine], sizes: Sequence[int], room_bytes: dict[NodeId, int]) -> set[int]:
    """Return the VMs that don't fit if each in turn takes the possible owner with the most room."""
    room_bytes = dict(room_bytes)
    left_over = set[int]()
    for vm, size_bytes in zip(vms, sizes, strict=True):
        owners = room_bytes.keys() if vm.possible_owners is None else room_bytes.keys() & set(vm.possible_owners)
        roomiest = max(owners, key=room_bytes.__getitem__, default=None)
        if roomiest is None or room_bytes[roomiest] < size_bytes:
            left_over.add(vm.id)
        else:
            room_bytes[roomiest] -= size_bytes
    return left_over
