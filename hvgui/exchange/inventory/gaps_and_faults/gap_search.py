"""Finds the gaps of an inventory: failed queries, missing parts, unusable values, and facts that weren't collected.

A gap is a fact that the lab doesn't know about its real cluster. Gaps are grouped by `Topic`, and the table of
properties says which topic each property belongs to. A missing property is no gap if another one gives the same fact.
"""

import re
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cache, cached_property

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import (
    MAX_NOTES,
    AbsentSetting,
    AccessBarrier,
    FactGap,
    FactGaps,
    GapCause,
    OptionalSetting,
    Topic,
)
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.quorum import QuorumModel
from hvgui.cluster.records.sources import WHOLE_WEEKS, Input
from hvgui.cluster.records.storage import VolumeState
from hvgui.cluster.records.vm_settings import FileUse
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.knowledge.gap_topics import NEED_A_CLUSTER, TOLD_BY_CLUSTER, TOPICS, GapScope
from hvgui.cluster.rules.knowledge.sources import Subject, origin_of
from hvgui.cluster.rules.network.switches import switch_name, uncommon_switches
from hvgui.cluster.rules.numa import exceeds_numa_memory, exceeds_numa_processors
from hvgui.cluster.rules.quorum import is_pair_without_witness
from hvgui.cluster.rules.storage.node_drives import system_drive_of
from hvgui.cluster.rules.storage.storage_access import luns_outside_pool
from hvgui.cluster.values.ids import NodeId, VmId, VolumeId
from hvgui.exchange.findings import Findings, Uncertainty
from hvgui.exchange.inventory.format.powershell_json import LONGEST_NOTE, PsObject
from hvgui.exchange.inventory.format.properties import (
    Absence,
    FailedQuery,
    InventoryProperty,
    bad_states,
    entries_at,
    failed_queries,
    properties,
)
from hvgui.exchange.inventory.gaps_and_faults.missing_properties import Absences, is_given, is_in_release
from hvgui.exchange.inventory.gaps_and_faults.parts import WRITTEN_BY_HVGUI, ImportedParts
from hvgui.exchange.inventory.gaps_and_faults.problem_messages import problem_messages
from hvgui.exchange.inventory.gaps_and_faults.unknown_states import has_unknown_access, report_unknown_words
from hvgui.exchange.inventory.sections.host_needs import guardians_of
from hvgui.exchange.inventory.sections.unopened_files import FileAnswers
from hvgui.exchange.inventory.sections.witness_health import WitnessState

_CAUSES = (
    GapCause.FAILED,
    GapCause.MISSING,
    GapCause.UNCLEAR,
    GapCause.UNANSWERED,
    GapCause.PENDING,
    GapCause.NOT_ASKED,
)
"""If a topic has several causes, the one that comes first here is reported."""
_NEEDED_BY: dict[Topic, Callable[[VirtualMachine], object]] = {
    Topic.NODE_DEVICES: lambda vm: vm.devices,
    Topic.TPM_CERTIFICATES: lambda vm: vm.tpm_guardians,
    Topic.VIRTUAL_SANS: lambda vm: vm.virtual_sans,
    Topic.CHECKPOINT_EVENTS: lambda vm: vm.has_checkpoint_file,
}
"""Topics about nodes that only matter if some VM has the part that the function looks for."""
OPTIONAL_PROPERTIES = {
    OptionalSetting.HEARTBEATS: ("cluster.SameSubnetThreshold",),
    OptionalSetting.RESILIENCY: ("cluster.ResiliencyLevel",),
    OptionalSetting.BALANCER: ("cluster.AutoBalancerMode",),
    OptionalSetting.ANTI_AFFINITY: ("cluster.ClusterEnforcedAntiAffinity",),
    OptionalSetting.TRANSPORT: ("hosts.VMHost.VirtualMachineMigrationPerformanceOption",),
    OptionalSetting.GPUS: ("hosts.PartitionableGpus", "hosts.DismountedDevices", "hosts.Gpus"),
    OptionalSetting.PRIORITY: ("groups.Priority",),
    OptionalSetting.PREFERRED_OWNERS: ("groups.PreferredOwners",),
    OptionalSetting.ANTI_AFFINITY_CLASSES: ("groups.AntiAffinityClassNames",),
    OptionalSetting.MAXIMUM_FAILURES: ("groups.FailoverThreshold",),
    OptionalSetting.FAILBACK: ("groups.AutoFailbackType",),
    OptionalSetting.ISOLATION_WAIT: ("groups.ResiliencyPeriod",),
    OptionalSetting.STORAGE_WAIT: ("vms.AutomaticCriticalErrorAction",),
    OptionalSetting.RESOURCE_CONTROL: ("vms.Processor.Reserve",),
    OptionalSetting.COMPATIBILITY: (
        "vms.Processor.CompatibilityForMigrationEnabled",
        "vms.CompatibilityForMigrationEnabled",
    ),
    OptionalSetting.DVD_DRIVES: ("vms.DvdDrives",),
    OptionalSetting.DEVICES: ("vms.AssignedDevices", "vms.AssignableDevices", "vms.GpuPartitions"),
    OptionalSetting.INTEGRATION_SERVICES: ("vms.IntegrationServices",),
    OptionalSetting.CHECKPOINT_TYPE: ("vms.CheckpointType",),
    OptionalSetting.AUTOMATIC_ACTIONS: ("vms.AutomaticStopAction",),
    OptionalSetting.START_ACTION: ("vms.AutomaticStartAction",),
    OptionalSetting.VERSION: ("vms.Version",),
    OptionalSetting.FAILOVER_PERIOD: ("groups.FailoverPeriod",),
    OptionalSetting.MEMORY_LIMITS: ("vms.MemoryMaximum", "vms.Memory.Maximum"),
    OptionalSetting.MEMORY_BUFFER: ("vms.Memory.Buffer",),
}
"""The properties that give a setting. One of them is enough."""
_ONLY_WRITTEN_IF_SET = (
    *("resources.DefaultMoveType", "vms.AssignedDevices", "vms.GpuPartitions", "vms.CheckpointType"),
    *("vms.ReplicationMode", "vms.Checkpoints", "vms.HardDrives.Path", "vms.NetworkAdapters.Connected"),
)
"""What hvgui leaves out of an inventory unless it's set. The section `gaps` says what its lab hadn't read."""
_COLLECTOR = "Collect-HvguiInventory.ps1"
_OF_NODES = ("nodes", "hosts", "errorLogs")
"""The sections with an entry for each node."""
_INDEX = re.compile(r"\[\d+\]")
_ENTRY = re.compile(r".*?\w\[\d+\]")


@dataclass
class _Scope:
    """The nodes, VMs or volumes that a gap concerns. A node includes its VMs. All empty: the whole cluster."""

    nodes: Sequence[int] = ()
    vms: Sequence[int] = ()
    volumes: Sequence[int] = ()


@dataclass
class _PendingGap:
    """A gap while it's being collected: its cause, the IDs of the affected objects, and notes for the user."""

    cause: GapCause
    objects: dict[int, None] = field(default_factory=dict)
    is_whole: bool = False
    notes: dict[str, None] = field(default_factory=dict)


def inventory_gaps(cluster: Cluster, parts: ImportedParts, findings: Findings) -> FactGaps:
    """Return the gaps and the absent settings of a cluster that has just been read.

    The gaps of the pool and of VMs' memory follow from the cluster itself.
    """
    search = _GapSearch(cluster, parts)
    search.add_failed_queries()
    search.add_missing_objects()
    search.add_empty_disk_lists()
    search.add_broken_chains()
    search.add_absent_properties()
    search.add_volume_accesses()
    search.add_assumed_switches()
    search.add_assumed_processors()
    search.add_unusable_values(findings)
    search.add_vm_states()
    search.add_host_needs()
    search.add_desktop_memory()
    search.add_witness()
    search.add_written_gaps()
    search.add_uncertainties(findings.uncertainties)
    search.add_unseen_local_checkpoints()
    return FactGaps(tuple(search.gaps()), is_recorded=True, absent=tuple(search.absent_settings()))


@cache
def _properties_with_gaps() -> list[tuple[str, InventoryProperty, Topic]]:
    """Return the path, row and topic of each property whose absence is a gap."""
    return [
        (path, row, row.topic)
        for path, row in properties().items()
        if row.topic is not None and row.absent is not None and row.absent.is_gap
    ]


def _with_notes(topic: Topic, cause: GapCause, notes: Sequence[str], scope: _Scope | None = None) -> FactGap:
    scope = scope or _Scope()
    return FactGap(
        topic,
        cause,
        tuple(map(NodeId, scope.nodes)),
        tuple(map(VmId, scope.vms)),
        tuple(map(VolumeId, scope.volumes)),
        tuple(notes[:MAX_NOTES]),
        max(0, len(notes) - MAX_NOTES),
    )


class _GapSearch:
    """Collects the gaps by topic. Call the `add_` methods, and then `gaps`."""

    def __init__(self, cluster: Cluster, parts: ImportedParts) -> None:
        self._cluster = cluster
        self._parts = parts
        self._root = parts.root
        self._pending: dict[Topic, _PendingGap] = {}
        self._unasked: dict[Topic, _PendingGap] = {}
        """The gaps with the cause `NOT_ASKED`. They are kept apart, because they leave no answer unknown."""
        self._access_gaps: list[FactGap] = []
        self._barriers_by_note: dict[str, AccessBarrier] = {}
        self._entries: dict[str, Mapping[int, PsObject]] = {
            **{section: parts.by_node(section) for section in _OF_NODES},
            **{section: dict(parts.role_entries[section].items()) for section in ("groups", "resources")},
            "vms": dict(parts.vms.listed.items()),
            "sharedVolumes": dict(parts.storage.listed.items()),
        }
        """For each section, the entry of each node, VM or volume that has one."""
        self._file_answers = FileAnswers(parts.root)
        self._absences = Absences(self._entries)

    @cached_property
    def _vms_by_name(self) -> dict[tuple[str, str], list[int]]:
        """Return the VMs by their own names, those of their roles and resources, and the paths of their disks."""
        by_name: dict[tuple[str, str], list[int]] = {}
        for vm in self._cluster.vms.values():
            resource = self._entries["resources"].get(vm.id)
            resource_name = resource.text("Name") if resource else ""
            names = {"vm": vm.name, "role": vm.role_name, "resource": resource_name}
            for kind, name in names.items():
                by_name.setdefault((kind, name.casefold()), []).append(vm.id)
            for disk in (*vm.disks, *vm.checkpoint_disks):
                by_name.setdefault(("path", disk.path.casefold()), []).append(vm.id)
        return by_name

    def _add(self, topic: Topic, cause: GapCause, scope: _Scope, note: str = "") -> bool:
        """Record a gap for the objects whose fact wasn't found elsewhere. Return whether one was recorded."""
        if not self._applies(topic, cause):
            return False
        objects = self._objects(topic, cause, scope)
        if objects and (is_unknown := self._test_for_unknown(topic)):
            objects = [number for number in objects if is_unknown(number)]
            if not objects:
                return False
        self._record_gap(topic, cause, objects, note)
        return True

    def _record_gap(self, topic: Topic, cause: GapCause, objects: Sequence[int], note: str = "") -> None:
        """Merge objects into the gap of a topic."""
        gaps = self._unasked if cause is GapCause.NOT_ASKED else self._pending
        gap = gaps.setdefault(topic, _PendingGap(cause))
        gap.cause = min(gap.cause, cause, key=_CAUSES.index)
        gap.is_whole |= not objects
        gap.objects.update(dict.fromkeys(objects))
        if note:
            gap.notes[note] = None

    def _objects(self, topic: Topic, cause: GapCause, scope: _Scope) -> list[int]:
        """Return the objects in a scope that a topic is about. Empty: it's about the whole cluster."""
        cluster = self._cluster
        about = TOPICS[topic].about
        if cause is GapCause.NOT_ASKED and not (scope.nodes or scope.vms or scope.volumes):
            return []
        if about is GapScope.NODES:
            owners = dict.fromkeys(cluster.vms[VmId(vm)].owner for vm in scope.vms)
            return list(scope.nodes or owners or cluster.nodes)
        if about is GapScope.VMS and (scope.vms or scope.nodes):
            return list(scope.vms) or [vm for node in scope.nodes for vm in cluster.vms_on(NodeId(node))]
        if about is GapScope.VMS:
            return list(cluster.vms) if topic is not Topic.ROLES else []
        return list(scope.volumes) if about is GapScope.VOLUMES else []

    def _applies(self, topic: Topic, cause: GapCause) -> bool:
        """Return whether this cluster can lack facts of a topic at all."""
        cluster = self._cluster
        if cluster.is_standalone and topic in NEED_A_CLUSTER:
            return False
        if topic in _NEEDED_BY:
            return any(map(_NEEDED_BY[topic], cluster.vms.values()))
        if topic is Topic.QUORUM:
            return cluster.quorum.model is None
        if topic is Topic.WITNESS_STATE:
            return self._parts.witness not in (None, WitnessState.FAILED)
        return cause is not GapCause.NOT_ASKED or self._is_worth_asking(topic)

    def _is_worth_asking(self, topic: Topic) -> bool:
        cluster = self._cluster
        if topic in (Topic.SAN_PATHS, Topic.ISCSI_SESSIONS):
            return bool(luns_outside_pool(cluster))
        if topic is Topic.VOLUME_ACCESS:
            return bool(self._parts.storage.listed)
        return cluster.has_pool if topic is Topic.HEALTH_FAULTS else True

    def _test_for_unknown(self, topic: Topic) -> Callable[[int], bool] | None:
        """Return a test for the objects that really lack a fact, if it has several sources or only some have it."""
        nodes = self._cluster.nodes
        vms = self._cluster.vms
        tests: dict[Topic, Callable[[int], bool]] = {
            Topic.NODE_MEMORY: lambda node: self._is_guess(Input.NODE_MEMORY, nodes[NodeId(node)]),
            Topic.NODE_PROCESSORS: lambda node: self._is_guess(Input.NODE_PROCESSORS, nodes[NodeId(node)]),
            Topic.HOST_RESERVE: lambda node: self._is_guess(Input.HOST_RESERVE, nodes[NodeId(node)]),
            Topic.VM_MEMORY: lambda vm: self._is_guess(Input.VM_MEMORY, vms[VmId(vm)]),
            Topic.DISK_SIZES: lambda vm: self._is_guess(Input.DISK_SIZES, vms[VmId(vm)]),
            Topic.MEMORY_BUFFERS: lambda vm: vms[VmId(vm)].memory.settings.dynamic,
            Topic.ISO_FILES: lambda vm: bool(vms[VmId(vm)].discs),
            Topic.NUMA_NODES: lambda node: self._numa_size_matters(nodes[NodeId(node)]),
            Topic.SYSTEM_SPACE: lambda node: not self._has_system_space(NodeId(node)),
            Topic.GUEST_HEARTBEATS: lambda vm: vms[VmId(vm)].is_running,
            Topic.LOADS: lambda vm: self._lacks_week(vms[VmId(vm)]),
        }
        return tests.get(topic)

    def _has_system_space(self, node: NodeId) -> bool:
        drive = system_drive_of(self._cluster, node)
        return drive is not None and drive.free_bytes is not None

    def _numa_size_matters(self, node: Node) -> bool:
        """Return whether the size of a node's NUMA nodes matters: spanning is off, or else a VM may exceed one."""
        if node.numa_spanning is not None:
            return not node.numa_spanning
        return any(
            exceeds_numa_memory(node, vm.memory_bytes) or exceeds_numa_processors(self._cluster, node, vm.vcpus)
            for vm in self._cluster.vms.values()
        )

    def _is_guess(self, fact: Input, subject: Subject) -> bool:
        origin = origin_of(self._cluster, fact, subject)
        return origin is not None and origin.source.is_guess

    def _lacks_week(self, vm: VirtualMachine) -> bool:
        """Return whether a running VM's load wasn't measured over a whole week."""
        if not vm.state.holds_memory:
            return False
        needed = [Input.CPU_LOAD]
        if vm.memory.settings.dynamic:
            needed.append(Input.MEMORY_DEMAND)
        return any(origin_of(self._cluster, load, vm) not in WHOLE_WEEKS for load in needed)

    def add_failed_queries(self) -> None:
        """Add a gap for each query that the collector reported as failed."""
        problems = self._root.quiet_objects("problems")
        for problem, message in problem_messages(problems, is_standalone=self._cluster.is_standalone):
            note = str(message)
            if message.barrier is not None:
                self._barriers_by_note[note] = message.barrier
            queries = failed_queries(problem.text("where", longest=LONGEST_NOTE))
            scopes = [(query, scope) for query in queries if (scope := self._scope_of(query))]
            if vms := self._vms_with_finding(problem, [vm for _, scope in scopes for vm in scope.vms]):
                # Hyper-V has answered, so the finding stands for the chain. Only the file's size stays unknown.
                self._add(Topic.DISK_SIZES, GapCause.FAILED, _Scope(vms=vms), note)
                continue
            is_added = False
            for query, scope in scopes:
                for topic, narrowed in self._without_property(query) or [(topic, scope) for topic in query.topics]:
                    is_added |= self._add(topic, GapCause.FAILED, narrowed, note)
            if not is_added:
                fallback = Topic.DETAILS if scopes else Topic.UNKNOWN_QUERY
                self._add(fallback, GapCause.FAILED, _Scope(), note)
        by_domain = any(rule.kind.is_by_domain for rule in self._cluster.affinity.rules)
        if Topic.FAULT_DOMAINS in self._pending and by_domain:
            self._add(Topic.AFFINITY_RULES, GapCause.FAILED, _Scope(), "Some rules depend on the sites and racks.")

    def _vms_with_finding(self, problem: PsObject, vms: Sequence[int]) -> Sequence[int]:
        """Return the VMs that a problem concerns if it has become an unopened file of them all, and else none."""
        for vm in map(VmId, vms):
            if not self._file_answers.is_finding(problem, self._cluster.vms[vm], self._parts.vms.listed.get(vm)):
                return ()
        return vms

    def _scope_of(self, query: FailedQuery) -> _Scope | None:
        """Return the objects that a query was about. None: it names no known object, so it is another query."""
        node = self._parts.nodes.find(query.names.get("node", ""))
        vms = [vm for kind, name in query.names.items() for vm in self._vms_by_name.get((kind, name.casefold()), ())]
        if query.is_only_names and (node is None or ("vm" in query.names and not vms)):
            return None
        vms_on_node = [vm for vm in vms if self._cluster.vms[VmId(vm)].owner == node]
        return _Scope(() if node is None else (node,), vms_on_node or vms)

    def _without_property(self, query: FailedQuery) -> list[tuple[Topic, _Scope]]:
        """Return the topics and objects of a property that couldn't be read, as far as the file shows who lacks it."""
        found = []
        for path in query.paths:
            section, _, inner = path.partition(".")
            owner, _, name = path.rpartition(".")
            topic = properties()[path].topic or Topic.DETAILS
            if section in self._entries and inner:
                entries = self._entries[section].items()
                inner_owner = inner.rpartition(".")[0]
                if lacking := [number for number, entry in entries if _has_null(entry, inner_owner, name)]:
                    found.append((topic, _scope_in(section, lacking)))
            elif _has_null(self._root, owner, name):
                found.append((topic, _Scope()))
        return found

    def add_absent_properties(self) -> None:
        """Add the properties that objects lack. One that wasn't asked of any object is a gap without objects."""
        collector = self._root.text("collector")
        for path, row, topic in _properties_with_gaps():
            if collector == WRITTEN_BY_HVGUI and path in _ONLY_WRITTEN_IF_SET:
                continue
            is_essential = row.absent is Absence.ESSENTIAL or (row.always and collector.startswith(_COLLECTOR))
            if is_essential:
                self._add_essential(path, topic)
            elif is_in_release(row, self._cluster.profile):
                self._add_unasked(path, topic)

    def _add_essential(self, path: str, topic: Topic) -> None:
        section = path.partition(".")[0]
        expected = self._entries[section] if section == "vms" else self._expected_in(section)
        lacking = self._absences.of(path, expected).objects
        if lacking:
            self._add(topic, GapCause.MISSING, _scope_in(section, lacking))

    def _add_unasked(self, path: str, topic: Topic) -> None:
        section = path.partition(".")[0]
        if section not in self._entries:
            owner, _, name = path.rpartition(".")
            if not all(is_given(entry, name, properties()[path]) for entry in entries_at(self._root, owner)):
                self._add(topic, GapCause.NOT_ASKED, _Scope())
            return
        lack = self._absences.of(path, self._could_have(path))
        if not lack.objects:
            return
        is_unknown = self._test_for_unknown(topic)
        if topic is Topic.LINK_SPEEDS:
            is_unknown = self._has_assumed_link
        if lacking := [number for number in lack.objects if is_unknown is None or is_unknown(number)]:
            is_whole = lack.is_everywhere and len(lacking) == len(lack.objects)
            self._add(topic, GapCause.NOT_ASKED, _Scope() if is_whole else _scope_in(section, lacking))

    def _could_have(self, path: str) -> Iterable[int]:
        """Return the objects that a collector would write a property for. An unread node has a gap of its own."""
        section = path.partition(".")[0]
        if section in ("hosts", "errorLogs"):
            unread = self._pending[Topic.NODE].objects if Topic.NODE in self._pending else {}
            return [node for node in self._cluster.nodes if node not in unread]
        vms = self._cluster.vms
        if path == "vms.Heartbeat":
            return [vm for vm in self._entries["vms"] if vms[VmId(vm)].is_running]
        if path == "vms.NetworkAdapters.Connected":
            return [vm for vm in self._entries["vms"] if _runs_on_a_switch(self._cluster, vms[VmId(vm)])]
        if path == "vms.TpmEnabled":
            return [
                vm
                for vm, entry in self._entries["vms"].items()
                if vms[VmId(vm)].generation == 2 or not entry.has("Generation")
            ]
        return self._entries[section]

    def _has_assumed_link(self, node: int) -> bool:
        # The speed of an adapter in no cluster network doesn't matter.
        links = [link for link in self._cluster.links.values() if link.node == node]
        return any(self._is_guess(Input.LINK_SPEED, link) for link in links)

    def add_volume_accesses(self) -> None:
        """Add the nodes and volumes whose row in `volumeStates` is missing, or has no state that hvgui knows."""
        rows = {
            (self._parts.nodes.find(row.text("Node")), row.text("Name").lower()): row
            for row in self._root.quiet_objects("volumeStates")
        }
        if not rows or Topic.VOLUME_ACCESS in self._pending:
            return
        # Windows has no row for a node that is down, or for a volume that is offline.
        nodes = [node.id for node in self._cluster.up_nodes]
        pairs: dict[GapCause, list[tuple[NodeId, VolumeId]]] = {}
        for volume, entry in self._parts.storage.listed.items():
            is_online = self._cluster.volumes[volume].state in (VolumeState.DIRECT, VolumeState.REDIRECTED)
            expected_nodes = nodes if is_online else []
            name = entry.text("Name").lower()
            for node in expected_nodes:
                row = rows.get((node, name))
                if row is None or not row.text("StateInfo"):
                    pairs.setdefault(GapCause.NOT_ASKED, []).append((node, volume))
                elif has_unknown_access(row):
                    pairs.setdefault(GapCause.FAILED, []).append((node, volume))
        for cause, lacking in pairs.items():
            scope = _Scope(sorted({node for node, _ in lacking}), (), sorted({volume for _, volume in lacking}))
            self._access_gaps.append(_with_notes(Topic.VOLUME_ACCESS, cause, (), scope))

    def add_assumed_switches(self) -> None:
        """Add the nodes that are assumed to have a switch that a clustered VM needs, although other nodes lack it."""
        cluster = self._cluster
        clustered = [vm for vm in cluster.vms.values() if vm.highly_available]
        unread = [NodeId(node) for node, host in self._entries["hosts"].items() if not host.has("Switches")]
        for node in unread:
            if any(vm.owner != node and any(uncommon_switches(cluster, vm, node)) for vm in clustered):
                self._add(Topic.SWITCHES, GapCause.MISSING, _Scope(nodes=unread))
                return

    def add_assumed_processors(self) -> None:
        """Add the nodes that were given the processor model of another node."""
        hosts = self._entries["hosts"]
        unread = [node for node, host in hosts.items() if not host.raw("Processors")]
        if unread and len(unread) < len(hosts):
            self._add(Topic.PROCESSOR_MODELS, GapCause.MISSING, _Scope(nodes=unread))
        elif unread:
            self._add(Topic.PROCESSOR_MODELS, GapCause.NOT_ASKED, _Scope())

    def absent_settings(self) -> Iterator[AbsentSetting]:
        """Yield the optional settings that the inventory lacks, each with the objects that it concerns."""
        for setting, paths in OPTIONAL_PROPERTIES.items():
            if setting is OptionalSetting.START_ACTION and not self._cluster.is_standalone:
                continue
            section, _, name = paths[0].partition(".")
            if section == "cluster":
                is_read = any(entry.has(name) for entry in entries_at(self._root, section))
                if not is_read and not self._cluster.is_standalone:
                    yield AbsentSetting(setting)
            elif subjects := self._lacking_all(paths):
                yield AbsentSetting(setting, subjects)

    def _lacking_all(self, paths: Sequence[str]) -> tuple[int, ...]:
        """Return the objects that have none of these properties."""
        lacking = set(self._lacking(paths[0]))
        for path in paths[1:]:
            if lacking:
                lacking.intersection_update(self._lacking(path))
        return tuple(sorted(lacking))

    def _lacking(self, path: str) -> list[int]:
        """Return the objects without an entry in a section, or whose entry lacks a property."""
        section, _, inner = path.partition(".")
        owner, _, name = inner.rpartition(".")
        parts = self._absences.parts_at(section, owner)
        expected = set(self._expected_in(section))
        if section == "vms":
            expected.update(self._entries[section])  # VMs that aren't clustered have settings too.
        return [number for number in expected if not any(part.has(name) for part in parts.get(number, ()))]

    def _expected_in(self, section: str) -> Iterable[int]:
        cluster = self._cluster
        listed = self._parts.vms.listed
        if section in _OF_NODES:
            return cluster.nodes
        if section == "sharedVolumes":
            return [volume.id for volume in cluster.volumes.values() if not volume.share]
        if section == "groups" and not self._root.raw("groups"):
            # WMI doesn't say whether a VM is clustered, so without any role that isn't known.
            return [vm.id for vm in cluster.vms.values() if vm.highly_available or not listed[vm.id].has("IsClustered")]
        return [vm.id for vm in cluster.vms.values() if vm.highly_available]

    def add_unusable_values(self, findings: Findings) -> None:
        """Add the properties whose values were ignored, such as words and numbers that hvgui doesn't know."""
        report_unknown_words(self._entries, findings)
        for where, name in findings.unreadable:
            path = f"{where}.{name}".removeprefix(f"{self._root.where}.").lstrip(".")
            row = properties().get(_INDEX.sub("", path))
            if row is None or row.topic is None:
                continue
            # An entry of `hosts` that can't be used doesn't tell which node it was.
            topic = Topic.NODES if row.topic is Topic.NODE else row.topic
            self._add(topic, GapCause.FAILED, self._scope_at(where))

    @cached_property
    def _scopes_by_place(self) -> dict[str, _Scope]:
        scopes: dict[str, _Scope] = {}
        for section, entries in self._entries.items():
            # A cluster disk can have several volumes.
            numbers: dict[str, list[int]] = {}
            for number, entry in entries.items():
                numbers.setdefault(entry.where, []).append(number)
            scopes |= {where: _scope_in(section, numbers[where]) for where in numbers}
        return scopes

    def _scope_at(self, where: str) -> _Scope:
        """Return the node, VM or volume whose entry contains a place in the file."""
        inside = where.removeprefix(f"{self._root.where}.")
        outermost = _ENTRY.match(inside)
        if outermost is None:
            return _Scope()
        return self._scopes_by_place.get(where.removesuffix(inside) + outermost[0], _Scope())

    def add_missing_objects(self) -> None:
        """Add the nodes, VMs and volumes that other parts of the file show to be missing."""
        cluster = self._cluster
        parts = self._parts
        root = self._root
        missing = GapCause.MISSING
        for node in cluster.nodes:
            vms = [vm for vm in cluster.vms_on(node) if vm in parts.vms.listed or not cluster.vms[vm].is_unlisted]
            if not any(vm in parts.vms.listed for vm in vms) and (vms or node not in self._entries["hosts"]):
                self._add(Topic.NODE, missing, _Scope(nodes=(node,)))
        # A VM that runs has `unread_memory` instead.
        if off := [vm.id for vm in cluster.vms.values() if vm.id not in parts.vms.listed and not vm.assigned_bytes]:
            self._add(Topic.VM_DISKS, missing, _Scope(vms=off))
        # A real cluster without VMs still has groups of its own.
        is_whole = root.raw("groups") or cluster.is_standalone or root.text("collector") == WRITTEN_BY_HVGUI
        is_empty = root.has("vms") and is_whole
        if not cluster.vms and not is_empty:
            self._add(Topic.VMS, missing, _Scope())
        names = {
            *(entry.text("ComputerName") for entry in (*root.quiet_objects("hosts"), *parts.vms.listed.values())),
            *(role.owner for role in parts.vms.roles.values()),
            *(interface.text("Node") for interface in root.quiet_objects("networkInterfaces")),
        }
        if any(name and parts.nodes.find(name) is None for name in names):
            self._add(Topic.NODES, missing, _Scope())
        if not root.has("sharedVolumes") and not cluster.luns:
            self._add(Topic.VOLUMES, missing, _Scope())
        if parts.storage.without_space:
            self._add(Topic.VOLUME_SPACE, missing, _Scope(volumes=parts.storage.without_space))
        if parts.storage.unlisted_shares:
            self._add(Topic.VOLUME_SPACE, GapCause.NOT_ASKED, _Scope(volumes=parts.storage.unlisted_shares))
        if parts.vms.with_unshared_disk:
            self._add(Topic.UNSHARED_DISKS, missing, _Scope(vms=parts.vms.with_unshared_disk))
        for number, host in self._entries["hosts"].items():
            if bad_states(host.child("VMHost"), "hosts.VMHost.VirtualMachineMigrationEnabled"):
                self._add(Topic.LIVE_MIGRATION, missing, _Scope(nodes=(number,)))

    def add_empty_disk_lists(self) -> None:
        """Add the clustered VMs whose empty list of disks may be unread. Their failover depends on those disks."""
        if self._root.text("collector") == WRITTEN_BY_HVGUI:
            return  # Its section `gaps` says what wasn't read.
        unread = []
        for vm, entry in self._parts.vms.listed.items():
            is_unconfirmed = entry.raw("HardDrives") == [] and not entry.flag("HasNoHardDrives")
            if is_unconfirmed and self._cluster.vms[vm].highly_available:
                unread.append(vm)
        if unread:
            self._add(Topic.VM_DISKS, GapCause.MISSING, _Scope(vms=unread))

    def add_broken_chains(self) -> None:
        """Add the VMs that may not start, because a file of theirs couldn't be opened."""
        cluster = self._cluster
        running = (vm for vm in cluster.vms.values() if vm.state.holds_memory)
        if broken := [vm.id for vm in running if any(chain.missing_path for chain in vm.protection.chains)]:
            self._add(Topic.MISSING_PARENTS, GapCause.MISSING, _Scope(vms=broken))
        # A host is also asked whether its stopped VMs can start.
        needed = (vm for vm in cluster.vms.values() if vm.state.holds_memory or cluster.is_standalone)
        if unopened := [vm.id for vm in needed if vm.protection.unopened_files]:
            self._add(Topic.MISSING_PARENTS, GapCause.MISSING, _Scope(vms=unopened))

    def add_vm_states(self) -> None:
        """Add the VMs that may run although they are off in the lab. No failover would have to find room for them."""
        if vms := self._parts.vms.assumed_off:
            self._add(Topic.VM_STATES, GapCause.MISSING, _Scope(vms=vms))

    def add_host_needs(self) -> None:
        """Add what is only missed if a VM needs it: guardians, certificates and virtual SANs."""
        cluster = self._cluster
        listed = self._parts.vms.listed
        missing = GapCause.MISSING
        clustered = [vm for vm in cluster.vms.values() if vm.highly_available and vm.id in listed]
        locked = [vm.id for vm in clustered if listed[vm.id].flag("TpmEnabled") and not vm.tpm_guardians]
        if unmatched := [vm for vm in locked if any(guardians_of(listed[vm]))]:
            self._add(Topic.UNMATCHED_TPMS, missing, _Scope(vms=unmatched))
        if vms := [vm for vm in locked if vm not in unmatched]:
            self._add(Topic.VIRTUAL_TPMS, missing, _Scope(vms=vms))
        guarded = {node for node, host in self._entries["hosts"].items() if host.flag("IsHostGuarded")}
        unread = [node.id for node in cluster.nodes.values() if node.tpm_certificates is None]
        if nodes := [node for node in unread if node not in guarded]:
            self._add(Topic.TPM_CERTIFICATES, missing, _Scope(nodes=nodes))
        if nodes := [node.id for node in cluster.nodes.values() if node.virtual_sans is None]:
            self._add(Topic.VIRTUAL_SANS, missing, _Scope(nodes=nodes))

    def add_desktop_memory(self) -> None:
        """Add the reserve of a desktop unless it was measured. The formula for servers doesn't hold there."""
        if self._cluster.profile.is_desktop:
            self._add(Topic.HOST_RESERVE, GapCause.MISSING, _Scope())

    def add_witness(self) -> None:
        """Add the quorum, the state of the witness and the voting node, where the file doesn't give them."""
        self._add(Topic.QUORUM, GapCause.MISSING, _Scope())
        if self._parts.witness is WitnessState.DOUBTFUL:
            self._add(Topic.WITNESS_STATE, GapCause.MISSING, _Scope())
        elif self._parts.witness is WitnessState.UNKNOWN:
            # The state of the cluster's own group would have told.
            roles = self._pending.get(Topic.ROLES)
            has_failed = roles is not None and roles.cause is GapCause.FAILED and not self._root.raw("groups")
            cause = GapCause.FAILED if has_failed else GapCause.NOT_ASKED
            self._add(Topic.WITNESS_STATE, cause, _Scope())
        quorum = self._cluster.quorum
        is_written = self._root.text("collector") == WRITTEN_BY_HVGUI
        shows_voteless_node = any(
            node.is_up and node.may_vote and not node.has_vote for node in self._cluster.nodes.values()
        )
        if is_pair_without_witness(self._cluster) and not (shows_voteless_node or is_written):
            self._add(Topic.VOTING_NODE, GapCause.NOT_ASKED, _Scope())
        if quorum.model is QuorumModel.NODE_AND_SHARE and not quorum.witness_share and not is_written:
            self._add(Topic.WITNESS_STATE, GapCause.NOT_ASKED, _Scope())

    def add_written_gaps(self) -> None:
        """Add the gaps that are stored in an inventory which hvgui wrote from a lab.

        They can't be found again, because the lab's assumed values look as if they were read.
        """
        cluster = self._cluster
        topics = {topic.value: topic for topic in Topic}
        causes = {cause.value: cause for cause in GapCause}
        vms = {vm.guid: vm.id for vm in cluster.vms.values()}
        volumes = {volume.name.casefold(): volume.id for volume in cluster.volumes.values()}
        for entry in self._root.quiet_objects("gaps"):
            scope = _Scope(
                [node for node in map(self._parts.nodes.find, entry.names("Nodes")) if node is not None],
                [vms[guid] for guid in map(str.lower, entry.names("VmIds")) if guid in vms],
                [volumes[name] for name in map(str.casefold, entry.names("Volumes")) if name in volumes],
            )
            topic = topics.get(entry.text("Topic"), Topic.UNKNOWN_QUERY)
            cause = causes.get(entry.text("Cause"), GapCause.MISSING)
            if topic is Topic.VOLUME_ACCESS and scope.nodes:
                self._access_gaps.append(_with_notes(topic, cause, (), scope))
            else:
                self._record_gap(topic, cause, self._objects(topic, cause, scope))

    def add_uncertainties(self, uncertainties: Iterable[Uncertainty]) -> None:
        """Add what the import had to choose or assume."""
        for uncertainty in uncertainties:
            topic = uncertainty.topic
            cause = uncertainty.cause
            if self._applies(topic, cause):
                scope = self._scope_named(topic, uncertainty.finding.where)
                self._record_gap(topic, cause, self._objects(topic, cause, scope), str(uncertainty.finding))

    def _scope_named(self, topic: Topic, where: str) -> _Scope:
        about = TOPICS[topic].about
        if about is GapScope.VMS and (vms := self._vms_by_name.get(("vm", where.casefold()))):
            return _Scope(vms=vms)
        if about is GapScope.NODES and "[" not in where and not where.startswith(self._root.where):
            node = self._parts.nodes.find(where)
            return _Scope(nodes=() if node is None else (node,))
        return self._scope_at(where)

    def add_unseen_local_checkpoints(self) -> None:
        """Add the VMs with a local checkpoint folder and unread checkpoints, which would bind them to a node."""
        for gap in filter(None, (self._pending.get(Topic.CHECKPOINTS), self._unasked.get(Topic.CHECKPOINTS))):
            for vm in gap.objects:
                if any(file.use is FileUse.CHECKPOINTS for file in self._cluster.vms[VmId(vm)].local_files):
                    self._add(Topic.VM_FOLDERS, gap.cause, _Scope(vms=(vm,)), "Its checkpoint folder is local.")

    def gaps(self) -> list[FactGap]:
        """Return for each topic what should have been read, and then what wasn't asked of the other objects.

        The gap of a node that didn't answer replaces those about it and its VMs.
        """
        cluster = self._cluster
        gaps = []
        unread = self._pending[Topic.NODE].objects if Topic.NODE in self._pending else {}
        unreported = [vm for node in unread for vm in cluster.vms_on(NodeId(node)) if vm not in self._parts.vms.listed]
        covered: dict[GapScope, set[int]] = {GapScope.NODES: set(unread), GapScope.VMS: set(unreported)}
        for topic in reversed(Topic):  # The node comes last, when it has the notes of those that it stands for.
            about = TOPICS[topic].about
            for gap in filter(None, (self._unasked_rest(topic), self._pending.get(topic))):
                objects = [] if gap.is_whole else sorted(gap.objects)
                if objects and topic is not Topic.NODE and topic not in TOLD_BY_CLUSTER:
                    objects = [number for number in objects if number not in covered.get(about, ())]
                    if not objects:
                        self._pending[Topic.NODE].notes.update(gap.notes)
                        continue
                scope = _Scope(nodes=objects, vms=unreported) if topic is Topic.NODE else _scope_of(about, objects)
                barrier = next(filter(None, map(self._barriers_by_note.get, gap.notes)), None)
                gaps.append(replace(_with_notes(topic, gap.cause, list(gap.notes), scope), barrier=barrier))
        return [*reversed(gaps), *self._access_gaps]

    def _unasked_rest(self, topic: Topic) -> _PendingGap | None:
        """Return what wasn't asked of a topic, without the objects that have a worse gap."""
        unasked = self._unasked.get(topic)
        worse = self._pending.get(topic)
        if unasked is None or worse is None:
            return unasked
        if worse.is_whole:
            return None
        objects = self._objects(topic, worse.cause, _Scope()) if unasked.is_whole else unasked.objects
        rest = dict.fromkeys(number for number in objects if number not in worse.objects)
        if not rest:
            return None
        return unasked if unasked.is_whole else _PendingGap(unasked.cause, rest, notes=unasked.notes)


def _has_null(entry: PsObject, owner: str, name: str) -> bool:
    """Return whether a part of an entry has null for a property, which the collector writes if it can't read it."""
    return any(part.names_property(name) and not part.has(name) for part in entries_at(entry, owner))


def _scope_of(about: GapScope, numbers: Sequence[int]) -> _Scope:
    """Return the scope of some objects of the kind that a topic is about."""
    if about is GapScope.NODES:
        return _Scope(nodes=numbers)
    if about is GapScope.VOLUMES:
        return _Scope(volumes=numbers)
    return _Scope(vms=numbers)


def _scope_in(section: str, numbers: Sequence[int]) -> _Scope:
    """Return the scope of the objects that some entries of a section stand for."""
    if section in _OF_NODES:
        return _Scope(nodes=numbers)
    if section == "sharedVolumes":
        return _Scope(volumes=numbers)
    return _Scope(vms=numbers)


def _runs_on_a_switch(cluster: Cluster, vm: VirtualMachine) -> bool:
    """Return whether a VM runs with an adapter that has a switch. No other adapter is expected to be connected."""
    return vm.is_running and any(switch_name(cluster, adapter) for adapter in vm.adapters)
