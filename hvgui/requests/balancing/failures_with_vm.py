"""What the failure of each node would do with a VM on a target. That is nearly all the work of rating the target."""

from collections.abc import Iterator, Mapping, Sequence
from functools import cached_property
from typing import NamedTuple

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.verdict import Answer, FailureVerdict, StatedVerdict
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.requests.verdicts.failure_text import state_each_node
from hvgui.requests.verdicts.one_more_vm import NMinus1Check


class TargetFailures(NamedTuple):
    """The verdict on failures with the VM on a target, and the answers that the VM changes. A host has neither."""

    verdict: StatedVerdict | None
    changed: Mapping[NodeId, Answer]


class FailuresWithVm:
    """Judges one state of a cluster. A form keeps it, so that typing a new VM's name doesn't fail every node again."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._kept: dict[NodeId, TargetFailures] = {}
        self._kept_for: tuple[VirtualMachine, bool] | None = None

    @cached_property
    def _check(self) -> NMinus1Check:
        return NMinus1Check(self._cluster)

    def preparing(self) -> Iterator[None]:
        """Judge the cluster as it is, one node per step."""
        return self._check.preparing()

    def on_target(self, machine: VirtualMachine, node: NodeId, *, leaves: bool) -> TargetFailures:
        """Return the failures with the VM on a node. `leaves`: the VM frees memory on its owner."""
        if self._cluster.is_standalone:
            return TargetFailures(None, {})
        question = (_without_name(machine), leaves)
        if question != self._kept_for:
            self._kept_for = question
            self._kept = {}
        if node in self._kept:
            return self._kept[node]
        after, verdicts = self._check.verdicts_with(moved_to(machine, node), node, leaves=leaves)
        failures = TargetFailures(state_each_node(after, verdicts), self._check.changes_in(verdicts))
        # A sentence on the new VM has its name.
        if all(vm in self._cluster.vms for vm in _named_vms(verdicts)):
            self._kept[node] = failures
        return failures


def _without_name(machine: VirtualMachine) -> VirtualMachine:
    """Return a VM without its name, and without the folder that is named after it. Its disks keep their places."""
    disks = tuple(disk if disk.volume is None else replace(disk, path="") for disk in machine.disks)
    return replace(machine, name="", disks=disks)


def _named_vms(verdicts: Sequence[FailureVerdict]) -> Iterator[VmId]:
    for verdict in verdicts:
        yield from verdict.offline
        for reason in verdict.reasons:
            yield from (*reason.vms, *reason.for_vms)
            if reason.gap is not None:
                yield from reason.gap.vms


def moved_to(machine: VirtualMachine, node: NodeId) -> VirtualMachine:
    """Return the VM as it would be on that node. Disks on a node's own storage move with the VM."""
    disks = tuple(disk if disk.local_node is None else replace(disk, local_node=node) for disk in machine.disks)
    return replace(machine, owner=node, disks=disks)
