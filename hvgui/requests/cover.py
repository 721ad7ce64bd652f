"""Tells the star ratings how one more VM on a node changes N-1 capacity.

The answers are those of the assessment (`spare_capacity`) for the cluster with the VM there. Asking it about every pair
of target and failing node would take too long, so its own sums first sort out the failures that are surely sustained.
"""

from __future__ import annotations

import numpy as np
from msgspec.structs import replace

from hvgui.cluster.assessment import Answer
from hvgui.cluster.cluster import SHADOW_BYTES_A_VM, Cluster
from hvgui.cluster.ids import NodeId, VmId
from hvgui.cluster.machines import Priority, VirtualMachine, VmState
from hvgui.requests.spare_capacity import SpareCapacity, surely_fit

MOST_LOOKED_AT = 200
"""Doubtful failures that are assessed for one rating. More are unknown, which keeps it quick."""


class Cover:
    """Answers for one cluster how placing a VM would change its N-1 capacity."""

    def __init__(self, cluster: Cluster) -> None:
        self._now = now = SpareCapacity(cluster)
        self._nodes = [node.id for node in cluster.nodes.values() if node.is_up]
        self._needs = [now.needs_of(now.failing_over_from(node)) for node in self._nodes]
        self._largest = np.array([needs.max(axis=0, initial=1.0) for needs, _ in self._needs]).reshape(-1, 3)
        self._counts = np.array([len(needs) for needs, _ in self._needs])
        takers = [self._takers(node, able) for node, (_, able) in zip(self._nodes, self._needs, strict=True)]
        self._able = np.array(takers, dtype=np.bool_).reshape(len(self._nodes), len(now.hosts))
        self._before: dict[NodeId, Answer] = {}
        self._looked_at = self._placed = 0

    def lost_by(self, vm: VirtualMachine, to: NodeId, *, leaves: bool) -> tuple[NodeId, ...]:
        """Return the nodes whose failure the cluster could no longer sustain if the VM ran on that node. `leaves`: the
        VM runs on its present owner and frees its memory there."""
        return tuple(node for node, answer in self.changed_by(vm, to, leaves=leaves).items() if answer == "no")

    def changed_by(self, vm: VirtualMachine, to: NodeId, *, leaves: bool) -> dict[NodeId, Answer]:
        """Return the nodes of `lost_by` with `no`, and with `unknown` those that may belong to them."""
        found: dict[NodeId, Answer] = {}
        after: SpareCapacity | None = None
        for node in self._doubtful(vm, to):
            if self._before.get(node) == "no":
                continue
            self._looked_at += 1
            if self._looked_at > MOST_LOOKED_AT:
                found[node] = "unknown"
                continue
            if node not in self._before:
                self._before[node] = self._now.without((node,)).answer
            if self._before[node] != "no":
                after = after or SpareCapacity(self._with(vm, to, leaves=leaves), self._placed)
                found[node], self._placed = after.without((node,)).answer, after.placed
        return {node: answer for node, answer in found.items() if answer != "yes"}

    def _takers(self, node: NodeId, able: int) -> list[bool]:
        return [host != node and bool(able >> row & 1) for row, host in enumerate(self._now.hosts)]

    def _doubtful(self, vm: VirtualMachine, to: NodeId) -> list[NodeId]:
        """Return the nodes whose VMs don't surely fit on the others. What the VM frees on its owner isn't counted."""
        now = self._now
        room = now.room.copy()
        if to in now.hosts:
            room[now.hosts.index(to)] -= (vm.memory_bytes + SHADOW_BYTES_A_VM, vm.vcpus, 1)
        pieces = np.floor(np.maximum(room, 0.0) / self._largest[:, np.newaxis]).min(axis=2)
        is_sure = (pieces * self._able).sum(axis=1) >= self._counts
        found = []
        for row, node in enumerate(self._nodes):
            needs, able = self._needs[row]
            if node == to and vm.highly_available:
                own, accepted = now.needs_of((vm,))
                fits = surely_fit(np.vstack((needs, own)), room[self._takers(node, able & accepted)])
                fits = fits and vm.priority is not Priority.NO_AUTO_START
            else:
                fits = is_sure[row] or surely_fit(needs, room[self._able[row]])
            if not fits:
                found.append(node)
        return found

    def _with(self, vm: VirtualMachine, to: NodeId, *, leaves: bool) -> Cluster:
        """Return a copy of the cluster in which the VM runs on that node."""
        after = self._now.cluster.fork()
        known = after.vms.get(vm.id)
        is_known = known is not None and known.name == vm.name and (leaves or not known.state.holds_memory)
        vm_id = vm.id if is_known else VmId(max(after.vms, default=0) + 1)
        after.put(replace(vm, id=vm_id, owner=to, state=VmState.RUNNING, assigned_bytes=vm.memory_bytes))
        return after
