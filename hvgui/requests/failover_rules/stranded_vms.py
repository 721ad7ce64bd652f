"""Remembers the failed VMs that no node would host however much room it had, such as one with an ISO file on its node.

Such a VM is tried again whenever memory becomes free, because a node that has capacity again gives another reason.
Only the capacity then has to be checked.

Stale when: the VM, a node, a network, a switch or the profile changes.
Compared with a search of all nodes in: tests/requests/failover_rules/test_stranded_vms.py.
"""

from collections.abc import Mapping
from typing import NamedTuple

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster, remembered_until
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.requests.failover_rules.reasons import NodeRefusal
from hvgui.requests.failover_rules.refusals import refusal_after_capacity, refusal_before_capacity


class Barrier(NamedTuple):
    """Why a node refuses a VM even if it has the capacity."""

    refusal: NodeRefusal
    is_before_capacity: bool
    """False: a lack of capacity is named instead."""


Barriers = Mapping[NodeId, Barrier]
"""Has every node."""


def known_barriers(cluster: Cluster, vm: VirtualMachine) -> Barriers | None:
    """Return the barriers of a VM if `note_if_stranded` has found them, and they still hold."""
    known = _stranded_vms(cluster).get(vm.id)
    if known is None:
        return None
    known_vm, barriers = known
    return barriers if known_vm == _without_reason(vm) else None


def note_if_stranded(cluster: Cluster, vm: VirtualMachine) -> None:
    """Remember a VM if every node has a barrier against it. Its barriers must not depend on other VMs or on storage."""
    barriers = {}
    for node in cluster.nodes:
        if refusal := refusal_before_capacity(cluster, (vm,), node, ties=()):
            barriers[node] = Barrier(refusal, is_before_capacity=True)
        elif refusal := refusal_after_capacity(cluster, (vm,), node):
            barriers[node] = Barrier(refusal, is_before_capacity=False)
        else:
            return
    _stranded_vms(cluster)[vm.id] = (_without_reason(vm), barriers)


def _without_reason(vm: VirtualMachine) -> VirtualMachine:
    """Each try may write another reason into the VM's record."""
    return replace(vm, pending="")


@remembered_until("profile")
def _stranded_vms(_cluster: Cluster) -> dict[VmId, tuple[VirtualMachine, Barriers]]:
    """Return a table that copies of the cluster fill together, for as long as they agree in all of its causes."""
    return {}
