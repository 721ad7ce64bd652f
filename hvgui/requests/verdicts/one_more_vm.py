"""The verdict on the failure of each node if a VM were moved or added. The star ratings of hosts use it.

The verdicts are those of `FailureVerdicts` for the cluster with the VM there. In a large cluster, judging every pair of
target and failing node would take too long, so sums first filter out the failures for which the VM changes nothing.
"""

from collections.abc import Iterator, Sequence
from functools import cached_property

import numpy as np
from msgspec.structs import replace
from numpy.typing import NDArray

from hvgui.cluster.cluster import SHADOW_BYTES_A_VM, Cluster
from hvgui.cluster.records.vms import Priority, VirtualMachine, VmState
from hvgui.cluster.results.verdict import Answer, Failure, FailureVerdict, Reason, ReasonCode
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.requests.failover_rules.n_minus_1 import MAX_PLACED, SpareCapacity, surely_fit
from hvgui.requests.verdicts.failures import FailureVerdicts

MAX_LOOKED_AT = 200
"""Failures that are judged for all targets of one VM together. Each target gets an equal share, and more are unknown,
which keeps it quick."""
_MAX_VMS_UNFILTERED = 200


class NMinus1Check:
    """Determines how placing a VM would change the verdicts. No answer depends on those before it."""

    def __init__(self, cluster: Cluster, now: SpareCapacity | None = None) -> None:
        """`now`: the spare capacity of this cluster, if the caller has it."""
        self._present = FailureVerdicts(cluster, spare=now)
        self._before: dict[NodeId, FailureVerdict] = {}
        self._unused_id = VmId(max(self._present.cluster.vms, default=0) + 1)
        self._steps = self._prepare()

    def preparing(self) -> Iterator[None]:
        """Judge the cluster as it is, one node per step. The first question does what is left of that."""
        for _ in self._steps:
            yield

    def _prepare(self) -> Iterator[None]:
        """Judge each node's failure without the VM, and build the arrays that `_doubtful` filters with."""
        now = self._present
        spare = now.spare
        for node in now.up:
            spare.needs_after_failure(node)
            now.peak.demand_on(node)
            yield
        for verdict in now.of_each(Failure((node,)) for node in now.up):
            self._before[verdict.failure.nodes[0]] = verdict
            yield
        self._needs = [spare.needs_after_failure(node) for node in now.up]
        self._largest = np.array([needs.max(axis=0, initial=1.0) for needs, _ in self._needs]).reshape(-1, 3)
        self._counts = np.array([len(needs) for needs, _ in self._needs])
        takers = [spare.takers(node, able) for node, (_, able) in zip(now.up, self._needs, strict=True)]
        self._able = np.array(takers, dtype=np.bool_).reshape(len(now.up), len(spare.hosts))

    def changed_by(self, vm: VirtualMachine, to: NodeId, *, leaves: bool) -> dict[NodeId, Answer]:
        """Return the nodes whose failure would stop VMs if the VM ran on that node: `no`, or `unknown` if it might.

        `leaves`: the VM runs on its current owner and frees its memory there.
        """
        return self.changes_in(self.verdicts_with(vm, to, leaves=leaves)[1])

    def changes_in(self, verdicts: Sequence[FailureVerdict]) -> dict[NodeId, Answer]:
        """Return `changed_by` for the result of `verdicts_with`."""
        answers = {node: _without_stopping(verdict) for verdict in verdicts for node in verdict.failure.nodes}
        worse = (node for node, answer in answers.items() if answer != "yes")
        return {node: answers[node] for node in worse if _without_stopping(self._before[node]) != "no"}

    def verdicts_with(self, vm: VirtualMachine, to: NodeId, *, leaves: bool) -> tuple[Cluster, list[FailureVerdict]]:
        """Return a copy of the cluster in which the VM runs on a node, and the verdict on each node in that copy."""
        for _ in self._steps:  # Finish whatever `preparing` has left.
            pass
        after = self._verdicts_with_vm(vm, to, leaves=leaves)
        if not after.up:
            return after.cluster, list(after.of_each_node)
        is_large = len(after.cluster.vms) > _MAX_VMS_UNFILTERED
        nodes = self._doubtful(vm, to, after, leaves=leaves) if is_large else list(after.up)
        targets = len(after.up) if is_large else 1
        failures = [Failure((node,)) for node in nodes]
        judged = MAX_LOOKED_AT // targets
        verdicts = [
            *after.of_each(failures[:judged], MAX_PLACED // targets),
            *(FailureVerdict(failure, (Reason(ReasonCode.TOO_MANY_VMS),)) for failure in failures[judged:]),
        ]
        return after.cluster, list((self._before | dict(zip(nodes, verdicts, strict=True))).values())

    def _doubtful(self, vm: VirtualMachine, to: NodeId, after: FailureVerdicts, *, leaves: bool) -> list[NodeId]:
        """Return the nodes whose failure was sustained, and may no longer be. What the VM frees isn't counted."""
        now = self._present.spare
        up = self._present.up
        room = now.room.copy()
        if to in now.hosts:
            room[now.hosts.index(to)] -= (vm.memory_bytes + SHADOW_BYTES_A_VM, vm.vcpus, 1)
        # A quick bound first: a failure is safe if the hosts have a slot of its largest VM's size for each of its VMs.
        # The resources are the first axis, because numpy is slow at a minimum along a short last one.
        resources = zip(np.maximum(room, 0.0).T, self._largest.T, strict=True)
        slots = [free / largest[:, np.newaxis] for free, largest in resources]
        pieces = np.floor(np.min(slots, axis=0))
        is_sure = (pieces * self._able).sum(axis=1) >= self._counts
        shortage = after.peak.shortage_of_any(1) if self._may_cause_shortage(vm, leaves=leaves) else None
        doubtful = list(shortage[0]) if shortage else []
        for row, node in enumerate(up):
            needs, able = self._needs[row]
            if node == to:
                vm_needs, accepted = now.needs_of((vm,))
                fits = surely_fit(np.vstack((needs, vm_needs)), room[now.takers(node, able & accepted)])
                fits = fits and vm.highly_available and vm.priority is not Priority.NO_AUTO_START
            else:
                fits = is_sure[row] or surely_fit(needs, room[self._able[row]])
            if not fits:
                doubtful.append(node)
        return [node for node in dict.fromkeys(doubtful) if self._before[node].value.answer != "no"]

    def _may_cause_shortage(self, vm: VirtualMachine, *, leaves: bool) -> bool:
        """Return whether the loads have to be added up again with the VM, which takes long."""
        if leaves and vm.highly_available:
            return False  # Moving a clustered VM doesn't change what all of them want together.
        return bool((self._present.peak.wanted((vm,)) > self._headroom).any())

    @cached_property
    def _headroom(self) -> NDArray[np.float64]:
        return self._present.peak.measure_headroom()

    def _verdicts_with_vm(self, vm: VirtualMachine, to: NodeId, *, leaves: bool) -> FailureVerdicts:
        after = self._present.cluster.fork()
        known = after.vms.get(vm.id)
        is_known = known is not None and known.name == vm.name and (leaves or not known.state.holds_memory)
        vm_id = vm.id if is_known else self._unused_id
        after.put(replace(vm, id=vm_id, owner=to, state=VmState.RUNNING, assigned_bytes=vm.memory_bytes))
        return self._present.after_change(after, (to,) if known is None else (to, known.owner))


def _without_stopping(verdict: FailureVerdict) -> Answer:
    """Return a verdict's answer, where a yes that stops other VMs counts as no."""
    is_stopping = verdict.reason(ReasonCode.VMS_STOPPED) is not None
    if is_stopping and verdict.value.answer == "yes":
        return "no"
    return verdict.value.answer
