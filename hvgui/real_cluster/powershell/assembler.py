"""Assembles light readings from the script's answers, which have different ages, or are missing."""

from collections import defaultdict
from collections.abc import Iterable, Mapping
from math import isnan, nan
from typing import NamedTuple

import numpy as np
from msgspec.structs import replace

from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.tasks import TaskKind, TaskState
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.rules.knowledge.access_barriers import ReadTarget
from hvgui.cluster.values.units import MIB
from hvgui.exchange.inventory.format.powershell_json import clean_text
from hvgui.exchange.inventory.sections.roles_and_rules import guid_in
from hvgui.exchange.recording.live_readings import (
    FileJobReading,
    JobReading,
    LightReading,
    LoggedMigration,
    MeasuredLoads,
    NoAnswerCause,
    NodeReading,
    UnansweredQuery,
    VmReading,
    VolumeReading,
)
from hvgui.real_cluster.powershell.guest_watch import GuestWatch
from hvgui.real_cluster.powershell.known_names import KnownNames, usual_role_names
from hvgui.real_cluster.powershell.node_boots import NodeBoots
from hvgui.real_cluster.powershell.node_counters import NodeCounters
from hvgui.real_cluster.powershell.node_jobs import NodeJobs
from hvgui.real_cluster.powershell.protocol import NodeRow, Part, RoleRow, Rows, SummaryRow
from hvgui.real_cluster.powershell.query_failures import unanswered_queries
from hvgui.real_cluster.powershell.script_questions import ROUND_MS, ScriptQuestions, TimedAnswer
from hvgui.real_cluster.powershell.wmi_states import (
    ROLE_FAILED,
    ROLE_IS_QUEUED,
    ROLE_ONLINE,
    VmEvidence,
    is_role_at_rest,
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


class _LastKnown(NamedTuple):
    """Where a VM was, and its state, in the last reading that had them."""

    node: str = ""
    state: VmState | None = None


class Assembler:
    """Keeps the newest answers of all computers, and combines the recent ones into a light reading on request."""

    def __init__(self, questions: ScriptQuestions) -> None:
        self.names = KnownNames()
        self.nodes: tuple[str, ...] = ()
        """The nodes that the cluster has named last."""
        self.unknown_roles: dict[str, str] = {}
        """The roles of the last reading that the collector hasn't read, with their owners."""
        self.role_names: dict[str, str] = {}
        """The names of the roles in the last reading, by VM."""
        self.identity = Rows()
        """The answer with the cluster's name and domain."""
        self.host_target: ReadTarget | None = None
        """Whether the host is this computer or another one. None: it's a cluster."""
        self.utc_offset_minutes: int | None = None
        self.writing_nodes: frozenset[str] = frozenset()
        """The nodes on which a step writes files."""
        self.boots = NodeBoots()
        self._guests = GuestWatch()
        self._questions = questions
        self._jobs: dict[str, NodeJobs] = {}
        self._counters: defaultdict[str, NodeCounters] = defaultdict(NodeCounters)
        self._listings: dict[str, dict[str, _Listing]] = {}
        self._cluster: TimedAnswer | None = None
        self._storage: TimedAnswer | None = None
        self._roles_before: dict[str, int | None] = {}
        self._last_known: dict[str, _LastKnown] = {}
        self._failed: dict[tuple[str, Part], TimedAnswer] = {}
        self._logged: list[LoggedMigration] = []

    @property
    def cluster_nodes(self) -> tuple[NodeRow, ...]:
        """Return what the cluster has said last about its nodes."""
        if self._cluster is None:
            return ()
        return self._cluster.rows.nodes or ()

    def jobs_of(self, node: str) -> NodeJobs:
        """Return the jobs of a node."""
        if node not in self._jobs:
            self._jobs[node] = NodeJobs(node)
        return self._jobs[node]

    def watch_file_jobs(self, nodes: frozenset[str]) -> None:
        """Include the jobs that write files on these nodes in the readings."""
        self.writing_nodes = nodes

    def on_answer(self, answer: TimedAnswer) -> None:
        """Store an answer, or its failures."""
        node = answer.computer
        self.boots.on_answer(answer)
        self._failed.pop((node, answer.part), None)
        if answer.failures:
            self._failed[node, answer.part] = answer
        if answer.failure is not None:
            return
        match answer.part:
            case Part.CLUSTER:
                self._on_cluster_answer(answer)
            case Part.STORAGE:
                self._storage = answer
            case Part.DOMAIN:
                self.identity = answer.rows
            case _:
                self._on_node_answer(node, answer)

    def _on_node_answer(self, node: str, answer: TimedAnswer) -> None:
        match answer.part:
            case Part.STATES:
                self._listings[node] = {
                    vm: _Listing(node, clean_text(row.element_name), row, answer.asked_ms)
                    for row in answer.rows.summaries or ()
                    if (vm := guid_in(row.vm))
                }
                self.jobs_of(node).on_states(answer)
            case Part.JOB_OWNERS:
                self.jobs_of(node).on_owners(answer)
            case Part.CLOCK:
                self.jobs_of(node).on_clock(answer)
                self.utc_offset_minutes = next((clock.utc_offset_minutes for clock in answer.rows.clocks or ()), None)
            case Part.GUESTS:
                self._guests.on_addresses(answer)
            case Part.LOADS:
                self._counters[node].on_loads(answer.rows)
            case Part.TRAFFIC:
                self._counters[node].on_traffic(answer.rows)
                self.jobs_of(node).on_copies(answer)
            case Part.LOG:
                logging_node = self.jobs_of(node)
                for jobs in self._jobs.values():
                    self._logged += jobs.match_blackouts(answer.rows.blackouts or (), logging_node, answer.asked_ms)

    def reading(self, now_ms: int) -> LightReading:
        """Return the state of the cluster by the recent answers."""
        cluster = self._recent_rows(self._cluster, now_ms)
        storage = self._recent_rows(self._storage, now_ms)
        nodes = tuple(map(self._with_boot, self._nodes(cluster, now_ms)))
        node_spellings = {node.name.casefold(): node.name for node in nodes}
        answering = [node.name for node in nodes if node.silence is None]
        jobs = tuple(job for node in answering for job in self._job_readings(node, node_spellings))
        vms, summaries = self._vms(nodes, self._roles(cluster), _migrating(jobs, now_ms))
        # An account that Hyper-V refuses may still read the counters.
        reached = [node.name for node in nodes if node.silence is not NoAnswerCause.NO_ANSWER]
        measured = self._recent_counters(reached, Part.LOADS, now_ms)
        traffic = self._recent_counters(reached, Part.TRAFFIC, now_ms)
        logged = tuple(self._logged)
        self._logged = []
        volumes: tuple[VolumeReading, ...] = ()
        is_witness_online = None
        if cluster is not None and storage is not None:
            volumes = volume_readings(storage, self.names, node_spellings)
            is_witness_online = witness_is_online(storage, self.names)
        return LightReading(
            now_ms,
            nodes,
            vms,
            self._loads(nodes, vms, summaries, measured, traffic),
            cluster is not None,
            volumes,
            is_witness_online,
            jobs,
            logged,
            tuple(disk for counters in measured.values() for disk in counters.disks),
            unanswered=self._unanswered(node_spellings),
            vm_latency_seconds=self._latencies(vms, measured),
            file_jobs=self._file_jobs(answering, now_ms),
        )

    def _file_jobs(self, answering: Iterable[str], now_ms: int) -> dict[str, tuple[FileJobReading, ...]]:
        jobs = {}
        for node in self.writing_nodes.intersection(answering):
            answer = self._questions.recent(node, Part.FILE_JOBS, now_ms)
            if answer is not None and not answer.failures:
                jobs[node] = tuple(self.jobs_of(node).list_file_jobs(answer, now_ms))
        return jobs

    def _job_readings(self, node: str, node_spellings: Mapping[str, str]) -> list[JobReading]:
        vm_names = {vm: listing.name for vm, listing in self._listings[node].items()}
        return self.jobs_of(node).readings(node_spellings, vm_names)

    def _latencies(self, vms: Iterable[VmReading], measured: Mapping[str, NodeCounters]) -> dict[str, float]:
        latencies = {}
        for vm in vms:
            if vm.node in measured:
                latencies[vm.id] = measured[vm.node].latency_seconds_of(self.names.disks_of_vm.get(vm.id, ()))
        return {vm: seconds for vm, seconds in latencies.items() if not isnan(seconds)}

    def _unanswered(self, node_spellings: Mapping[str, str]) -> tuple[UnansweredQuery, ...]:
        queries: list[UnansweredQuery] = []
        for answer in self._failed.values():
            if answer.part is Part.FILE_JOBS and answer.computer not in self.writing_nodes:
                continue  # It isn't asked again, so its failure would never end.
            queries += unanswered_queries(answer, node_spellings.get(answer.computer.casefold(), ""), self.host_target)
        return tuple(queries)

    def _on_cluster_answer(self, answer: TimedAnswer) -> None:
        if self._cluster is not None:
            if answer.asked_ms < self._cluster.asked_ms <= answer.answered_ms:
                return  # Another node has answered a later question meanwhile.
            self._roles_before = {role.name: role.state for role in self._cluster.rows.roles or ()}
        self._cluster = answer
        if removed_roles := self._roles_before.keys() - {role.name for role in answer.rows.roles or ()}:
            # Another VM may get the name of a role that is gone.
            removed_keys = set(map(str.casefold, removed_roles))
            vms_of_role = {role: vms for role, vms in self.names.vms_of_role.items() if role not in removed_keys}
            self.names = replace(self.names, vms_of_role=vms_of_role)
        self.nodes = tuple(dict.fromkeys(row.name for row in answer.rows.nodes or ()))

    def _recent_rows(self, answer: TimedAnswer | None, now_ms: int) -> Rows | None:
        if answer is None or self._questions.recent(answer.computer, answer.part, now_ms) is None:
            return None
        return answer.rows

    def _recent_counters(self, nodes: list[str], part: Part, now_ms: int) -> dict[str, NodeCounters]:
        return {node: self._counters[node] for node in nodes if self._questions.recent(node, part, now_ms)}

    def _nodes(self, cluster: Rows | None, now_ms: int) -> tuple[NodeReading, ...]:
        if cluster is None:
            return tuple(NodeReading(node, silence=self._silence(node, now_ms)) for node in self.nodes)
        rows = {row.name: row for row in cluster.nodes or ()}
        # Without this, a node that has failed would seem to answer until its question is overdue.
        down = {name for name, row in rows.items() if node_reading(row, None).state is NodeState.DOWN}
        return tuple(node_reading(row, self._silence(name, now_ms, name in down)) for name, row in rows.items())

    def _with_boot(self, node: NodeReading) -> NodeReading:
        return node if node.silence is not None else replace(node, booted_ms=self.boots.booted_ms.get(node.name))

    def _silence(self, node: str, now_ms: int, is_down: bool = False) -> NoAnswerCause | None:
        is_waiting = self._questions.open_since_ms(node, Part.STATES) is not None
        if self._questions.recent(node, Part.STATES, now_ms) is not None and not (is_down and is_waiting):
            return None
        if self._questions.is_refused(node, Part.STATES):
            return NoAnswerCause.DENIED
        return NoAnswerCause.NO_ANSWER

    def _roles(self, cluster: Rows | None) -> dict[str, RoleRow]:
        """Return the roles by the IDs of their VMs."""
        role_rows = cluster.roles if cluster else None
        rows = {row.name.casefold(): row for row in role_rows or ()}
        vms_of_role = self.names.vms_of_role
        self.unknown_roles = {name: row.owner_node for name, row in rows.items() if name not in vms_of_role}
        if not self.names.cluster:
            vms_of_role = self._vms_by_usual_role_name()
        roles = {vm: row for name, row in rows.items() for vm in vms_of_role.get(name, ())}
        self.role_names = {vm: row.name for vm, row in roles.items()}
        return roles

    def _vms_by_usual_role_name(self) -> dict[str, tuple[str, ...]]:
        """Guess the VM of each role by name, until the collector has read the roles.

        Without its role, a failed VM would seem to be merely off.
        """
        namesakes: defaultdict[str, set[str]] = defaultdict(set)
        for listings in self._listings.values():
            for vm, listing in listings.items():
                for role in usual_role_names(listing.name):
                    namesakes[role].add(vm)
        return {role: tuple(vms) for role, vms in namesakes.items() if len(vms) == 1}

    def _vms(
        self, nodes: tuple[NodeReading, ...], roles: Mapping[str, RoleRow], migrating: Mapping[str, str]
    ) -> tuple[tuple[VmReading, ...], list[SummaryRow | None]]:
        """Return each VM, judged by its role and by the nodes' listings, and its summary row in the same order."""
        listings_by_vm = self._listings_by_vm(nodes, roles)
        by_name = {node.name.casefold(): node for node in nodes}
        down = {node.name for node in nodes if node.state is NodeState.DOWN}
        has_cluster = any(node.state is not None for node in nodes)
        listing_nodes = self._listing_nodes(nodes, roles)
        vms = []
        summaries = []
        for vm in sorted(listings_by_vm):
            role = roles.get(vm)
            before = self._last_known.get(vm, _LastKnown())
            owner = None if role is None else by_name.get(role.owner_node.casefold())
            expected_node = owner.name if owner else migrating.get(vm, "")
            listing = _best_listing(listings_by_vm[vm], expected_node, down if role else ())
            node_name = _node_name(owner, listing, before)
            if not node_name:
                continue
            summary = listing.summary if listing else None
            role_before = None if role is None else self._roles_before.get(role.name, role.state)
            owner_state = owner.state if owner else None
            state = vm_state(
                VmEvidence(role, summary, owner_state, before.state, before.node in down, vm in migrating, role_before)
            )
            if state is VmState.OFF and before.state is VmState.CRITICAL and owner is None and not has_cluster:
                state = None  # Only its role could tell whether it's still failed.
            is_queued = role is not None and bool(role.status_information & ROLE_IS_QUEUED)
            # A role that the cluster is still restarting passes through Failed.
            is_left_failed = state is VmState.CRITICAL and role is not None and role.state == role_before == ROLE_FAILED
            reading = VmReading(vm, "", node_name, state, is_queued, is_left_failed)
            if listing is not None:
                reading = self._guests.with_guest_facts(
                    replace(reading, name=listing.name), listing.summary, listing.asked_ms
                )
            elif role is not None and node_name in listing_nodes and is_role_at_rest(role, role_before, state):
                reading = replace(reading, is_unlisted=True)
            vms.append(reading)
            summaries.append(summary)
        self._remember(nodes, vms)
        return tuple(vms), summaries

    def _listing_nodes(self, nodes: Iterable[NodeReading], roles: Mapping[str, RoleRow]) -> set[str]:
        """Return the nodes whose list of VMs counts. Without its service, Hyper-V lists none, and gives no error."""
        with_online_role = {role.owner_node.casefold() for role in roles.values() if role.state == ROLE_ONLINE}
        members = (node for node in nodes if node.state in (NodeState.UP, NodeState.PAUSED))
        answering = (node.name for node in members if node.silence is None)
        return {name for name in answering if self._listings[name] or name.casefold() not in with_online_role}

    def _listings_by_vm(self, nodes: Iterable[NodeReading], roles: Mapping[str, RoleRow]) -> dict[str, list[_Listing]]:
        """Return what the answering nodes list about each VM. A VM with a role is included even if none lists it."""
        listings: dict[str, list[_Listing]] = {vm: [] for vm in roles}
        for node in nodes:
            if node.silence is None:
                for vm, listing in self._listings[node.name].items():
                    listings.setdefault(vm, []).append(listing)
        return listings

    def _remember(self, nodes: Iterable[NodeReading], vms: Iterable[VmReading]) -> None:
        """Keep each VM's node and state for the next reading. Those of silent nodes stay as they were."""
        silent = {node.name for node in nodes if node.silence is not None}
        last_known = {vm: known for vm, known in self._last_known.items() if known.node in silent}
        for vm in vms:
            before = self._last_known.get(vm.id, _LastKnown())
            last_known[vm.id] = _LastKnown(vm.node, vm.state or before.state)
        self._last_known = last_known

    def _loads(
        self,
        nodes: tuple[NodeReading, ...],
        vms: tuple[VmReading, ...],
        summaries: list[SummaryRow | None],
        measured: Mapping[str, NodeCounters],
        traffic: Mapping[str, NodeCounters],
    ) -> MeasuredLoads:
        unknown = NodeCounters()
        node_rows = []
        for node in nodes:
            loads = measured.get(node.name, unknown)
            network = traffic.get(node.name, unknown)
            rates = (network.sent_bytes_per_second, network.received_bytes_per_second)
            node_rows.append((loads.cpu_share, loads.free_bytes, *rates))
        vm_rows = [
            _vm_loads(vm, summary, measured.get(vm.node, unknown), self.names.disks_of_vm.get(vm.id, ()))
            for vm, summary in zip(vms, summaries, strict=True)
        ]
        node_columns = np.array(node_rows, np.float32).reshape(-1, 4).T.copy()
        vm_columns = np.array(vm_rows, np.float32).reshape(-1, 5).T.copy()
        return MeasuredLoads(*node_columns, *vm_columns)


def _node_name(owner: NodeReading | None, listing: _Listing | None, before: _LastKnown) -> str:
    """Return where a VM is: with the owner of its role, or else on the node that lists it, or else where it was."""
    if owner is not None:
        return owner.name
    if listing is not None:
        return listing.node
    return before.node


def _migrating(jobs: Iterable[JobReading], now_ms: int) -> dict[str, str]:
    """Return the node that each VM in a live migration belongs to. Other answers can be a round older than its end."""
    nodes = {}
    for job in sorted(jobs, key=lambda job: job.started_ms):
        if job.kind is not TaskKind.LIVE_MIGRATION:
            continue
        if not job.state.has_ended:
            nodes[job.vm] = job.node
        elif job.state is TaskState.SUCCEEDED and now_ms - job.started_ms - job.elapsed_ms <= ROUND_MS:
            nodes[job.vm] = job.target
    return nodes


def _best_listing(listings: list[_Listing], owner: str, down: Iterable[str]) -> _Listing | None:
    """Return the listing that describes a VM. In a move, both nodes or only the other one can list it."""
    if len(listings) == 1 and listings[0].node == owner:
        return listings[0]
    usable = [listing for listing in listings if listing.node == owner or listing.node not in down]

    def rank(listing: _Listing) -> tuple[bool, bool, int]:
        return listing.node == owner, summary_state(listing.summary) is VmState.RUNNING, listing.asked_ms

    return max(usable, key=rank, default=None)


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
    available_percent = summary.memory_available_percent
    demand_bytes = nan
    # Without Dynamic Memory, the percentage is the largest integer.
    if available_percent is not None and available_percent < 100:
        demand_bytes = assigned_bytes * (100 - available_percent) / 100
    return (cpu_share, assigned_bytes, demand_bytes, *counters.traffic_of(disks))
