"""What the health check has found out about a cluster, before it looks for the causes."""

from __future__ import annotations

from collections.abc import Callable
from functools import cached_property

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.assessment import Assessment
from hvgui.cluster.results.capacity import CapacityReport
from hvgui.cluster.results.what_if import WhatIfOutcome
from hvgui.cluster.rules.gaps import open_gaps
from hvgui.cluster.rules.quorum import witness_vm
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.lab.capacity.report import capacity_report
from hvgui.lab.maintenance.night import Tried
from hvgui.requests.checks.drain_checks import bound_vms
from hvgui.requests.checks.stays import Stay
from hvgui.requests.failover_rules.n_minus_1 import MAX_PLACED, LossResult, SpareCapacity
from hvgui.requests.failover_rules.usual_peak import Overload, Shortage, UsualPeak
from hvgui.requests.verdicts.assessment import assess

_MAX_VMS_AT_FIRST_LOOK = 100
COST_OF_HOMELESS = 10
"""A VM that finds no node is tried again and again, which takes about as long as placing so many others."""


class HealthEvidence:
    """The answers of the shared rules, and the simulations that the complete check adds. Each is calculated once."""

    def __init__(self, cluster: Cluster, time_ns: int = 0, *, is_complete: bool = False) -> None:
        self.cluster, self.time_ns, self.is_complete = cluster, time_ns, is_complete
        self.pause: Callable[[], None] = lambda: None
        """Called during long work. It may raise an exception to cancel."""
        self.nodes_judged = 0
        """How far `losses` has come."""
        self.crashes: dict[NodeId, WhatIfOutcome] = {}
        self.drive_failures: list[WhatIfOutcome] = []
        self.night: Tried | None = None
        """A patch night with the usual choices. None: it wasn't simulated."""

    @cached_property
    def assessment(self) -> Assessment:
        """Return the assessment with the guests' usual load, which doesn't change from one second to the next."""
        return assess(self.cluster)

    @cached_property
    def spare(self) -> SpareCapacity:
        """Return the N-1 rule."""
        return SpareCapacity(self.cluster)

    @cached_property
    def up(self) -> list[Node]:
        """Return the nodes that could fail."""
        return [node for node in self.cluster.nodes.values() if node.is_up]

    @cached_property
    def absent(self) -> list[Node]:
        """Return the members that take no VMs, other than to save power."""
        members = (node for node in self.cluster.nodes.values() if node.is_member)
        return [node for node in members if not node.takes_vms and not node.saves_power]

    @cached_property
    def unread(self) -> list[Node]:
        """Return the nodes that didn't answer when the cluster was read."""
        gaps = (gap for gap in open_gaps(self.cluster) if gap.topic is Topic.NODE)
        return [self.cluster.nodes[node] for gap in gaps for node in gap.nodes]

    @cached_property
    def with_unshared_disk(self) -> list[VirtualMachine]:
        """Return the clustered VMs with a pass-through disk that the other nodes may not have."""
        gaps = (gap for gap in open_gaps(self.cluster) if gap.topic is Topic.UNSHARED_DISKS)
        return [self.cluster.vms[vm] for gap in gaps for vm in gap.vms]

    @cached_property
    def needs_witness_vm(self) -> bool:
        """Return whether quorum is lost if a node takes the VM with the witness share down with it."""
        if self.cluster.profile.failures.dynamic_witness and len(self.up) > 2:
            return False  # The witness only votes where it can be spared, but a fresh import hasn't adjusted its vote.
        vm = witness_vm(self.cluster)
        return vm is not None and not self.spare.keeps_quorum((vm.owner,), witness=True)

    @cached_property
    def losses(self) -> dict[NodeId, LossResult]:
        """Return what the failure of each node does. A first look leaves it unknown where that would take long."""
        found, to_place = {}, MAX_PLACED
        for node in self.up:
            self.pause()
            result = self.spare.without((node.id,))
            has_details = bool(result.offline or result.restarts)
            if not has_details and (self.is_complete or (not result.is_harmless and to_place > 0)):
                result = self.spare.in_detail((node.id,))
                to_place -= self.cluster.vm_count_on(node.id) + COST_OF_HOMELESS * len(result.offline)
            found[node.id], self.nodes_judged = result, len(found) + 1
        return found

    @cached_property
    def without_quorum(self) -> list[Node]:
        """Return the nodes whose failure stops the cluster."""
        return [node for node in self.up if not self.spare.keeps_quorum((node.id,))]

    @cached_property
    def bound(self) -> dict[VmId, Stay]:
        """Return the running clustered VMs that a drain can't move, however much memory is free."""
        several = sum(node.is_member for node in self.cluster.nodes.values()) > 1
        return {vm: stay for node in self.up if several for vm, stay in bound_vms(self.cluster, node.id).items()}

    @cached_property
    def _peak(self) -> UsualPeak:
        return UsualPeak(self.spare.cluster)

    @cached_property
    def shortages(self) -> dict[NodeId, Shortage]:
        """Return what the other nodes lack together at the usual peak, by the node that fails."""
        return {node.id: found for node in self.up if (found := self._peak.shortage((node.id,)))}

    @cached_property
    def overloads(self) -> dict[NodeId, Overload]:
        """Return the node that is then above its limit at the usual peak, by the node that fails."""
        found, limit = {}, self.cluster.load_watch.processors_limit
        for node in (node.id for node in self.up if self._peak.overload_at_most(node.id) > limit):
            result = self.losses[node]
            if not result.restarts and self.cluster.vm_count_on(node) * len(self.up) <= MAX_PLACED:
                result = self.spare.in_detail((node,))
            overload = self._peak.overload(node, result.restarts or None)
            if overload is not None and overload.share > limit:
                found[node] = overload
        return found

    @property
    def has_history(self) -> bool:
        """Return whether anything may tell how the cluster grows."""
        return bool(self.cluster.readings.history) or len(self.cluster.readings.by_date) > 1

    @cached_property
    def capacity(self) -> CapacityReport | None:
        """Return the dates of Capacity. None: there is no history, or that would take too long for a first look."""
        if not self.has_history or not (self.is_complete or len(self.cluster.vms) <= _MAX_VMS_AT_FIRST_LOOK):
            return None
        return capacity_report(self.cluster, self.time_ns, pause=self.pause)

    def stays_offline(self, vm: VirtualMachine) -> bool:
        """Return whether a VM doesn't run again after its node has failed, or that isn't known."""
        result = self.losses.get(vm.owner)
        if result is None or not vm.state.holds_memory:
            return False
        return vm.id in result.offline or (result.answer != "yes" and not result.offline and not result.restarts)

    def down_seconds(self, vm: VirtualMachine) -> float | None:
        """Return for how long a VM is down after its node has failed. None: that wasn't simulated, or it stays down."""
        outcome = self.crashes.get(vm.owner)
        return next((fate.down_seconds for fate in outcome.fates if fate.vm == vm.id), None) if outcome else None
