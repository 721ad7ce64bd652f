"""Assembles light readings from the script's answers, which have different ages, or are missing."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Mapping
from math import isnan, nan
from typing import NamedTuple

import numpy as np
from msgspec.structs import replace

from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.tasks import TaskKind, TaskState
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.values.units import MIB
from hvgui.exchange.inventory.format.powershell_json import clean_text
from hvgui.exchange.inventory.sections.failover import guid_in
from hvgui.exchange.recording.readings import (
    JobReading,
    LightReading,
    LoggedMigration,
    MeasuredLoads,
    NodeReading,
    Silence,
    UnansweredQuery,
    VmReading,
)
from hvgui.real_cluster.powershell.powershell_counters import NodeCounters
from hvgui.real_cluster.powershell.powershell_failures import unanswered_queries
from hvgui.real_cluster.powershell.powershell_guests import GuestWatch
from hvgui.real_cluster.powershell.powershell_jobs import NodeJobs
from hvgui.real_cluster.powershell.powershell_lines import NodeRow, Part, RoleRow, Rows, SummaryRow
from hvgui.real_cluster.powershell.powershell_names import KnownNames, usual_role_names
from hvgui.real_cluster.powershell.powershell_questions import ROUND_MS, Heard, ScriptQuestions
from hvgui.real_cluster.powershell.powershell_states import (
    ROLE_FAILED,
    ROLE_IS_QUEUED,
    VmEvidence,
    node_reading,
    summary_state,
    vm_state,
    volume_readings,
    witness_is_online,
)

_COARSEST_CPU_STEP = 0.2


class _Listing(NamedTuple):
    """A VM in the answer of one node."""

    node: str
    name: str
    summary: SummaryRow
    asked_ms: int


class Assembler:
    """Takes each answer as it comes, and makes a reading of the recent ones on request."""

    def __init__(self, questions: ScriptQuestions) -> None:
        self.names = KnownNames()
        self.nodes: tuple[str, ...] = ()
        """The nodes that the cluster has named last."""
        self.unknown_roles: dict[str, str] = {}
        """The roles of the last reading that the collector hasn't read, with their owners."""
        self.role_names: dict[str, str] = {}
        """Those of the last reading, by VM."""
        self.identity = Rows()
        """The answer with the cluster's name and domain."""
        self.utc_offset_minutes: int | None = None
        self._guests = GuestWatch()
        self._questions = questions
        self._jobs: dict[str, NodeJobs] = {}
        self._counters: defaultdict[str, NodeCounters] = defaultdict(NodeCounters)
        self._listings: dict[str, dict[str, _Listing]] = {}
        self._cluster: Heard | None = None
        self._storage: Heard | None = None
        self._roles_before: dict[str, int | None] = {}
        self._before: dict[str, tuple[str, VmState | None]] = {}
        """The node and the last known state of each VM."""
        self._failed: dict[tuple[str, Part], Heard] = {}
        self._logged: list[LoggedMigration] = []

    @property
    def cluster_nodes(self) -> tuple[NodeRow, ...]:
        """Return what the cluster has said last about its nodes."""
        return self._cluster.rows.nodes or () if self._cluster else ()

    def jobs_of(self, node: str) -> NodeJobs:
        """Return the jobs of a node."""
        if node not in self._jobs:
            self._jobs[node] = NodeJobs(node)
        return self._jobs[node]

    def take(self, heard: Heard) -> None:
        """Note an answer."""
        node = heard.computer
        self._failed.pop((node, heard.part), None)
        if heard.failures:
            self._failed[node, heard.part] = heard
        if heard.failure is not None:
            return
        match heard.part:
            case Part.CLUSTER:
                self._take_cluster(heard)
            case Part.STORAGE:
                self._storage = heard
            case Part.DOMAIN:
                self.identity = heard.rows
            case _:
                self._take_of_node(node, heard)

    def _take_of_node(self, node: str, heard: Heard) -> None:
        match heard.part:
            case Part.STATES:
                self._listings[node] = {
                    vm: _Listing(node, clean_text(row.element_name), row, heard.asked_ms)
                    for row in heard.rows.summaries or ()
                    if (vm := guid_in(row.vm))
                }
                self.jobs_of(node).take_states(heard)
            case Part.JOB_OWNERS:
                self.jobs_of(node).take_owners(heard)
            case Part.CLOCK:
                self.jobs_of(node).take_clock(heard)
                self.utc_offset_minutes = next((clock.utc_offset_minutes for clock in heard.rows.clocks or ()), None)
            case Part.GUESTS:
                self._guests.take_addresses(heard)
            case Part.LOADS:
                self._counters[node].take_loads(heard.rows)
            case Part.TRAFFIC:
                self._counters[node].take_traffic(heard.rows)
                self.jobs_of(node).take_copies(heard)
            case Part.LOG:
                logging_node = self.jobs_of(node)
                for jobs in self._jobs.values():
                    self._logged += jobs.logged(heard.rows.blackouts or (), logging_node, heard.asked_ms)

    def reading(self, now_ms: int) -> LightReading:
        """Return the state of the cluster by the recent answers."""
        cluster, storage = self._recent_rows(self._cluster, now_ms), self._recent_rows(self._storage, now_ms)
        nodes = self._nodes(cluster, now_ms)
        spelled = {node.name.casefold(): node.name for node in nodes}
        answering = [node.name for node in nodes if node.silence is None]
        jobs = tuple(
            job
            for node in answering
            for job in self.jobs_of(node).readings(spelled, {vm: one.name for vm, one in self._listings[node].items()})
        )
        vms, summaries = self._vms(nodes, self._roles(cluster), _migrating(jobs, now_ms))
        # An account that Hyper-V refuses may still read the counters.
        reached = [node.name for node in nodes if node.silence is not Silence.NO_ANSWER]
        measured = self._recent_counters(reached, Part.LOADS, now_ms)
        traffic = self._recent_counters(reached, Part.TRAFFIC, now_ms)
        logged, self._logged = tuple(self._logged), []
        storage = storage if cluster is not None else None
        return LightReading(
            now_ms,
            nodes,
            vms,
            self._loads(nodes, vms, summaries, measured, traffic),
            cluster is not None,
            () if storage is None else volume_readings(storage, self.names, spelled),
            None if storage is None else witness_is_online(storage, self.names),
            jobs,
            logged,
            tuple(disk for counters in measured.values() for disk in counters.disks),
            unanswered=self._unanswered(spelled),
            vm_latency_seconds=self._latencies(vms, measured),
        )

    def _latencies(self, vms: Iterable[VmReading], measured: Mapping[str, NodeCounters]) -> dict[str, float]:
        latencies = {}
        for vm in vms:
            if vm.node in measured:
                latencies[vm.id] = measured[vm.node].latency_seconds_of(self.names.disks_of_vm.get(vm.id, ()))
        return {vm: seconds for vm, seconds in latencies.items() if not isnan(seconds)}

    def _unanswered(self, spelled: Mapping[str, str]) -> tuple[UnansweredQuery, ...]:
        queries: list[UnansweredQuery] = []
        for heard in self._failed.values():
            queries += unanswered_queries(heard, spelled.get(heard.computer.casefold(), ""))
        return tuple(queries)

    def _take_cluster(self, heard: Heard) -> None:
        if self._cluster is not None:
            if heard.asked_ms < self._cluster.asked_ms <= heard.answered_ms:
                return  # Another node has answered a later question meanwhile.
            self._roles_before = {role.name: role.state for role in self._cluster.rows.roles or ()}
        self._cluster = heard
        if gone := self._roles_before.keys() - {role.name for role in heard.rows.roles or ()}:
            # Another VM may get the name of a role that is gone.
            gone = set(map(str.casefold, gone))
            left = {role: vm for role, vm in self.names.vm_of_role.items() if role not in gone}
            self.names = replace(self.names, vm_of_role=left)
        self.nodes = tuple(dict.fromkeys(row.name for row in heard.rows.nodes or ()))

    def _recent_rows(self, heard: Heard | None, now_ms: int) -> Rows | None:
        is_recent = heard is not None and self._questions.recent(heard.computer, heard.part, now_ms) is not None
        return heard.rows if heard is not None and is_recent else None

    def _recent_counters(self, nodes: list[str], part: Part, now_ms: int) -> dict[str, NodeCounters]:
        return {node: self._counters[node] for node in nodes if self._questions.recent(node, part, now_ms)}

    def _nodes(self, cluster: Rows | None, now_ms: int) -> tuple[NodeReading, ...]:
        if cluster is None:
            return tuple(NodeReading(node, silence=self._silence(node, now_ms)) for node in self.nodes)
        rows = {row.name: row for row in cluster.nodes or ()}
        # Without this, a node that has failed would seem to answer until its question is overdue.
        gone = {name for name, row in rows.items() if node_reading(row, None).state is NodeState.DOWN}
        return tuple(node_reading(row, self._silence(name, now_ms, name in gone)) for name, row in rows.items())

    def _silence(self, node: str, now_ms: int, is_down: bool = False) -> Silence | None:
        is_waiting = self._questions.open_since_ms(node, Part.STATES) is not None
        if self._questions.recent(node, Part.STATES, now_ms) is not None and not (is_down and is_waiting):
            return None
        last = self._questions.last(node, Part.STATES)
        return Silence.DENIED if last and last.failure and last.failure.is_denied else Silence.NO_ANSWER

    def _roles(self, cluster: Rows | None) -> dict[str, RoleRow]:
        """Return the roles by the IDs of their VMs."""
        rows = {row.name.casefold(): row for row in (cluster.roles or () if cluster else ())}
        vm_of_role = self.names.vm_of_role
        self.unknown_roles = {name: row.owner_node for name, row in rows.items() if name not in vm_of_role}
        if not self.names.cluster:
            vm_of_role = self._vms_by_usual_role_name()
        roles = {vm_of_role[name]: row for name, row in rows.items() if name in vm_of_role}
        self.role_names = {vm: row.name for vm, row in roles.items()}
        return roles

    def _vms_by_usual_role_name(self) -> dict[str, str]:
        """Until the collector has read the roles. Without its role, a failed VM would seem to be merely off."""
        namesakes: defaultdict[str, set[str]] = defaultdict(set)
        for listings in self._listings.values():
            for vm, listing in listings.items():
                for role in usual_role_names(listing.name):
                    namesakes[role].add(vm)
        return {role: min(vms) for role, vms in namesakes.items() if len(vms) == 1}

    def _vms(
        self, nodes: tuple[NodeReading, ...], roles: Mapping[str, RoleRow], migrating: Mapping[str, str]
    ) -> tuple[tuple[VmReading, ...], list[SummaryRow | None]]:
        listed: dict[str, list[_Listing]] = {vm: [] for vm in roles}
        for node in nodes:
            for vm, on_node in self._listings[node.name].items() if node.silence is None else ():
                listed.setdefault(vm, []).append(on_node)
        by_name = {node.name.casefold(): node for node in nodes}
        down = {node.name for node in nodes if node.state is NodeState.DOWN}
        has_cluster = any(node.state is not None for node in nodes)
        vms, summaries = [], []
        for vm in sorted(listed):
            role, (node_before, state_before) = roles.get(vm), self._before.get(vm, ("", None))
            owner = None if role is None else by_name.get(role.owner_node.casefold())
            listing = _best_listing(listed[vm], owner.name if owner else migrating.get(vm, ""), down if role else ())
            node_name = owner.name if owner else listing.node if listing else node_before
            if not node_name:
                continue
            summary = listing.summary if listing else None
            role_before = None if role is None else self._roles_before.get(role.name, role.state)
            owner_state = owner.state if owner else None
            state = vm_state(
                VmEvidence(role, summary, owner_state, state_before, node_before in down, vm in migrating, role_before)
            )
            if state is VmState.OFF and state_before is VmState.CRITICAL and owner is None and not has_cluster:
                state = None  # Only its role could tell whether it's still failed.
            is_queued = role is not None and bool(role.status_information & ROLE_IS_QUEUED)
            # A role that the cluster is still restarting passes through Failed.
            is_left_failed = state is VmState.CRITICAL and role is not None and role.state == role_before == ROLE_FAILED
            vms.append(VmReading(vm, listing.name if listing else "", node_name, state, is_queued, is_left_failed))
            if listing is not None:
                vms[-1] = self._guests.described(vms[-1], listing.summary, listing.asked_ms)
            summaries.append(summary)
        silent = {node.name for node in nodes if node.silence is not None}
        kept = {vm: known for vm, known in self._before.items() if known[0] in silent}
        self._before = kept | {vm.id: (vm.node, vm.state or self._before.get(vm.id, ("", None))[1]) for vm in vms}
        return tuple(vms), summaries

    def _loads(
        self,
        nodes: tuple[NodeReading, ...],
        vms: tuple[VmReading, ...],
        summaries: list[SummaryRow | None],
        measured: Mapping[str, NodeCounters],
        traffic: Mapping[str, NodeCounters],
    ) -> MeasuredLoads:
        unknown = NodeCounters()
        of_nodes = []
        for node in nodes:
            loads, network = measured.get(node.name, unknown), traffic.get(node.name, unknown)
            rates = (network.sent_bytes_per_second, network.received_bytes_per_second)
            of_nodes.append((loads.cpu_share, loads.free_bytes, *rates))
        of_vms = [
            _vm_loads(vm, summary, measured.get(vm.node, unknown), self.names.disks_of_vm.get(vm.id, ()))
            for vm, summary in zip(vms, summaries, strict=True)
        ]
        node_columns = np.array(of_nodes, np.float32).reshape(-1, 4).T.copy()
        return MeasuredLoads(*node_columns, *np.array(of_vms, np.float32).reshape(-1, 5).T.copy())


def _migrating(jobs: Iterable[JobReading], now_ms: int) -> dict[str, str]:
    """Return the node that each VM in a live migration belongs to. Other answers can be a round older than its end."""
    nodes = {}
    for job in sorted(jobs, key=lambda job: job.started_ms):
        if job.kind is TaskKind.LIVE_MIGRATION and not job.state.has_ended:
            nodes[job.vm] = job.node
        elif job.kind is TaskKind.LIVE_MIGRATION and job.state is TaskState.SUCCEEDED:
            nodes |= {job.vm: job.target} if now_ms - job.started_ms - job.elapsed_ms <= ROUND_MS else {}
    return nodes


def _best_listing(listings: list[_Listing], owner: str, down: Iterable[str]) -> _Listing | None:
    """Return the listing that describes a VM. In a move, both nodes or only the other one can list it."""
    if len(listings) == 1 and listings[0].node == owner:
        return listings[0]
    usable = [listing for listing in listings if listing.node == owner or listing.node not in down]
    return max(
        usable,
        key=lambda one: (one.node == owner, summary_state(one.summary) is VmState.RUNNING, one.asked_ms),
        default=None,
    )


def cpu_share_by_summary(summary: SummaryRow, logical_processors: int) -> float:
    """Return how busy a VM's own processors are, from its share of the host. NaN if whole percents are too coarse."""
    if summary.processor_load is None or summary.number_of_processors <= 0:
        return nan
    share_per_percent = logical_processors / summary.number_of_processors / 100
    if not 0 < share_per_percent <= _COARSEST_CPU_STEP:
        return nan
    return min(max(summary.processor_load * share_per_percent, 0.0), 1.0)


def _vm_loads(
    vm: VmReading, summary: SummaryRow | None, counters: NodeCounters, disks: Iterable[str]
) -> tuple[float, float, float, float, float]:
    """Return a VM's values in the order of the columns of `MeasuredLoads`."""
    if summary is None or vm.state is None:
        return (nan, nan, nan, nan, nan)
    if not vm.state.holds_memory:
        return (0.0, 0.0, 0.0, 0.0, 0.0)
    cpu_share = counters.cpu_share_of(summary.element_name)
    if isnan(cpu_share):
        cpu_share = cpu_share_by_summary(summary, counters.logical_processors)
    assigned_bytes = summary.memory_megabytes * MIB if summary.memory_megabytes else nan
    available = summary.memory_available_percent
    # Without Dynamic Memory, the percentage is the largest integer.
    demand_bytes = nan if available is None or available >= 100 else assigned_bytes * (100 - available) / 100
    return (cpu_share, assigned_bytes, demand_bytes, *counters.traffic_of(disks))
