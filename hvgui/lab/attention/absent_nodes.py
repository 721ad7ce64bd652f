"""Maintenance as a state, whoever does it, and the findings that only follow from a node's absence.

A node is in maintenance from its drain until it's resumed, if it was paused and empty before it went down. While it's
the only node that is out, and no VM fails, alerts keep quiet about it for an hour of downtime.
"""

from collections.abc import Collection, Iterable
from typing import Self

import msgspec
from msgspec.structs import replace

from hvgui.cluster.records.nodes import DrainState, Node, NodeState
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.records.watched_past import VM_OFF
from hvgui.cluster.results.incident import IncidentAccount, IncidentKind, WhatHappened
from hvgui.cluster.results.severity import Urgency
from hvgui.cluster.rules.health.catalogue import is_lost_redundancy
from hvgui.lab.attention.told import HOUR_MS, MINUTE_MS, ToldIncident
from hvgui.requests.health.report import HealthFinding

KINDS_OF_RESERVE = ("no-reserve", "overload", "vm-too-large", "n-1-unknown", "failure-breaks-rule", "peak")
"""The findings on what the other nodes can take over. They differ while a node is out."""
_KINDS_OF_POOL = ("pool", "pool-at-risk")
_KINDS_OF_THEIR_OWN = (VM_OFF, "volume-full")
"""An outage's message doesn't tell these, although they may be about the same objects."""
_LONGEST_DOWN_MS = HOUR_MS
_LONGEST_PAUSE_MS = 12 * HOUR_MS
"""A node that is paused for longer than any night was forgotten."""
_LONGEST_REPAIR_MS = HOUR_MS
_REMEMBERED_MS = 24 * HOUR_MS
_POLL_MS = MINUTE_MS
"""An outage begins with the last poll before it."""


class NodeMaintenance(msgspec.Struct, frozen=True):
    """The maintenance of one node."""

    node: str
    began_ms: int
    is_empty: bool = True
    """False: its drain is in progress."""
    left_ms: int | None = None
    """Since when the node has been down or silent. None: it's there."""
    ended_ms: int | None = None

    def may_explain(self, failed_ms: int) -> bool:
        """Return whether a failure has come with the node's downtime, or else with its pause."""
        return failed_ms >= (self.left_ms or self.began_ms) - _POLL_MS

    def is_overdue(self, now_ms: int) -> bool:
        """Return whether the node is out for longer than maintenance takes."""
        if self.left_ms is None:
            return now_ms - self.began_ms >= _LONGEST_PAUSE_MS
        return now_ms - self.left_ms >= _LONGEST_DOWN_MS


class Absences(msgspec.Struct, frozen=True):
    """What the polls have shown of the nodes that were out. It's the same for every reader."""

    maintenances: tuple[NodeMaintenance, ...] = ()
    """Those in progress, and those of the last day, because a node's log only tells of its restart afterward."""
    out: frozenset[str] = frozenset()
    """The nodes that were paused, down or silent at the last poll."""
    returned_ms: int | None = None
    """When a node last came back into service."""

    def after_poll(
        self, nodes: Collection[Node], vms: Iterable[VirtualMachine], now_ms: int, restarting: Collection[str] = ()
    ) -> Self:
        """Return the state after a poll. `restarting`: nodes that are known to have left for maintenance."""
        paused = {node.id for node in nodes if node.state is NodeState.PAUSED}
        busy = {vm.owner for vm in vms if vm.owner in paused and vm.state.holds_memory} if paused else set()
        in_progress = {one.node: one for one in self.maintenances if one.ended_ms is None}
        maintenances = [one for one in self.maintenances if one.ended_ms and now_ms - one.ended_ms < _REMEMBERED_MS]
        for node in nodes:
            before = in_progress.get(node.name)
            current = before or NodeMaintenance(node.name, now_ms)
            if not is_present(node):
                was_emptied = before.is_empty if before else node.name in restarting and node.name not in self.out
                if was_emptied:
                    maintenances.append(replace(current, left_ms=current.left_ms or now_ms))
            elif node.id in paused and (node.id not in busy or node.drain is DrainState.IN_PROGRESS):
                maintenances.append(replace(current, is_empty=node.id not in busy, left_ms=None))
            elif before is not None and before.is_empty:
                maintenances.append(replace(before, left_ms=None, ended_ms=now_ms))
        out = frozenset(node.name for node in nodes if node.id in paused or not is_present(node))
        returned_ms = now_ms if self.out - out else self.returned_ms
        return replace(self, maintenances=tuple(maintenances), out=out, returned_ms=returned_ms)

    def in_maintenance(self, now_ms: int, vm_failed_ms: int | None, in_turn: Collection[str] = ()) -> frozenset[str]:
        """Return the node that raises no alert, if there is one.

        `vm_failed_ms`: when a VM last failed. `in_turn`: the nodes of a patch night, which has its own alarms.
        """
        if len(self.out) != 1:
            return frozenset()
        (node,) = self.out
        current = next((one for one in self.maintenances if one.node == node and one.ended_ms is None), None)
        if current is not None and vm_failed_ms is not None and current.may_explain(vm_failed_ms):
            return frozenset()
        is_quiet = node in in_turn or (current is not None and not current.is_overdue(now_ms))
        return self.out if is_quiet else frozenset()

    def was_in_maintenance(self, node: str, time_ms: int) -> bool:
        """Return whether a node was paused and empty at a moment, or had gone down like that."""
        return any(
            one.is_empty and one.began_ms - _POLL_MS <= time_ms <= (one.ended_ms or time_ms)
            for one in self.maintenances
            if one.node == node
        )

    def may_be_repairing(self, now_ms: int) -> bool:
        """Return whether a node has come back so lately that a pool still lacks its copies."""
        return not self.out and self.returned_ms is not None and now_ms - self.returned_ms < _LONGEST_REPAIR_MS


def is_present(node: Node) -> bool:
    """Return whether a node is in the cluster, and answers."""
    return node.is_up and node.unanswered_since_ns is None


def follows_from_absence(finding: HealthFinding, nodes: Collection[str]) -> bool:
    """Return whether a finding says no more than that these nodes are out."""
    if not nodes:
        return False
    if finding.kind in KINDS_OF_RESERVE or follows_from_repair(finding):
        return True
    if named := [thing.name for thing in finding.objects if thing.kind == "node"]:
        return all(name in nodes for name in named)
    return is_lost_redundancy(finding.key)


def follows_from_repair(finding: HealthFinding) -> bool:
    """Return whether a finding only says that a pool lacks copies."""
    return finding.kind in _KINDS_OF_POOL and is_lost_redundancy(finding.key)


def follows_from_outage(
    finding: HealthFinding, told: Iterable[ToldIncident], accounts: Collection[IncidentAccount]
) -> bool:
    """Return whether a finding only says that something is down whose outage was told, and isn't over."""
    if finding.urgency is not Urgency.NOW or finding.kind in _KINDS_OF_THEIR_OWN or not finding.objects:
        return False
    if finding.kind == "quorum":
        return any(account.lost_quorum for account in accounts)
    names = {name for incident in told for name in incident.names}
    names.update(part.name for account in accounts for part in account.parts)
    return all(thing.name in names for thing in finding.objects if thing.kind == finding.objects[0].kind)


def restarting_nodes(happened: WhatHappened | None) -> set[str]:
    """Return the nodes that were emptied before they left, and aren't back."""
    incidents = happened.incidents if happened else ()
    lasting = (one for one in incidents if one.kind is IncidentKind.MAINTENANCE and one.ended_ns is None)
    return {node for incident in lasting for node in incident.nodes}
