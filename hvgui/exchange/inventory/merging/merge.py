"""Merges a new inventory, which may cover only some nodes or VMs, into the one that is known.

What was read replaces the old entry. What wasn't read is *kept*, with the time when it was read. If it was asked for
and didn't answer, it's also marked as last known. An object is only removed if whoever would list it has answered.
"""

from collections.abc import Collection

import msgspec

from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.rules.knowledge.gap_topics import TOPICS, GapScope
from hvgui.exchange.findings import Findings
from hvgui.exchange.inventory.extent import ReadingExtent
from hvgui.exchange.inventory.format.enumerations import VM_STATES
from hvgui.exchange.inventory.format.powershell_json import LONGEST_NOTE, PsObject, as_list, clean_text
from hvgui.exchange.inventory.format.properties import FailedQuery, bad_states
from hvgui.exchange.inventory.gaps_and_faults.last_known import IS_LAST_KNOWN, LAST_READ, WHY_NOT_READ
from hvgui.exchange.inventory.gaps_and_faults.pending_gaps import IS_PARTIAL
from hvgui.exchange.inventory.merging.entries import (
    JsonObject,
    decoded_inventory,
    entries_in,
    members_of,
    name_key,
    node_key,
    vm_key,
)
from hvgui.exchange.inventory.merging.failed_queries import keep_values_of_failed_queries, queries_of
from hvgui.exchange.inventory.sections.nodes_and_hosts import short_name
from hvgui.exchange.inventory.sections.role_reports import IS_UNLISTED
from hvgui.exchange.inventory.sections.roles_and_rules import InventoryRoles, Role
from hvgui.exchange.inventory.sections.standalone import STANDALONE

_PER_NODE_SECTIONS = ("samples", "errorLogs", "replicaCertificates")
"""The sections whose entries each come from one node."""
_LOGS = ("migrationEvents", "maintenanceEvents", "eventLogs", "incidentLogs")
# The patterns of the `where` of a problem, by what the failed query has left unread.
_WHOLE_NODE = ("{node}", "{node}: node")
_ALL_VMS = ("{node}: VMs", "{node}: Get-VM")
_ONE_VM = "{node}: {vm}"
_TOPICS = {topic.value: rules for topic, rules in TOPICS.items() if topic is not Topic.NODE}


def merged_inventory(
    known: bytes, read: bytes, extent: ReadingExtent | None = None, existing_vms: Collection[str] = ()
) -> bytes:
    """Return the inventory of all that is known after a reading. Raises InventoryError if either isn't JSON.

    `existing_vms`: the IDs of VMs that haven't been seen to go, even if their roles have.
    """
    new = decoded_inventory(read)
    if new is None or (extent is None and _is_complete(new)):
        return read
    old = decoded_inventory(known)
    if old is None:
        return read
    keep_values_of_failed_queries(old, new)
    return msgspec.json.encode(_InventoryMerge(old, new, extent, existing_vms).merged())


def lacks_node(inventory: bytes) -> bool:
    """Return whether an inventory has nothing of one of its nodes. Raises InventoryError."""
    sections = decoded_inventory(inventory)
    return sections is not None and not _has_every_host(sections)


def _has_every_host(inventory: JsonObject) -> bool:
    return members_of(inventory).keys() <= set(map(node_key, entries_in(inventory, "hosts")))


def _is_complete(inventory: JsonObject) -> bool:
    with_role = set(filter(None, map(vm_key, entries_in(inventory, "resources"))))
    has_every_vm = with_role <= set(map(vm_key, entries_in(inventory, "vms")))
    return has_every_vm and _has_every_host(inventory) and not entries_in(inventory, "problems")


def _as_object(entry: JsonObject) -> PsObject:
    return PsObject(entry, "", Findings())


class _InventoryMerge:
    """One merge of a new inventory into an old one. It edits both, so call `merged` only once."""

    def __init__(
        self, old: JsonObject, new: JsonObject, extent: ReadingExtent | None, existing_vms: Collection[str]
    ) -> None:
        self._old = old
        self._new = new
        self._existing_vms = existing_vms
        self._is_whole = extent is None
        self._extent = extent or ReadingExtent(cluster=True, nodes=tuple(members_of(new)))
        self._result = self._cluster_sections()
        self._members = members_of(self._result)
        self._roles = InventoryRoles(_as_object(self._result), Findings())
        self._problems = entries_in(new, "problems")
        self._asked = set(map(short_name, self._extent.nodes))
        self._answered = self._asked.intersection(map(node_key, entries_in(new, "hosts")))
        self._failures = {self._failure_key(problem): problem for problem in self._problems}
        """The new problems by the pattern of their query, its node and its VM."""
        failed_topics = {topic for problem in self._problems for query in queries_of(problem) for topic in query.topics}
        self._has_read_roles = self._extent.cluster and "groups" in new and Topic.ROLES not in failed_topics
        self._kept_nodes: set[str] = set()
        self._kept_vms: dict[str, JsonObject] = {}

    def merged(self) -> JsonObject:
        """Return the merged inventory. The order matters: later steps use the nodes and VMs that were kept."""
        self._merge_hosts()
        self._merge_vms()
        self._merge_per_node_sections()
        self._merge_history()
        self._keep_problems()
        self._keep_gaps_and_faults()
        return self._result

    def _cluster_sections(self) -> JsonObject:
        """Return the sections to start from: the new ones if the cluster itself was read, and otherwise the old."""
        if self._is_whole:
            return dict(self._new)
        if self._extent.cluster:
            # The host may have joined a cluster since.
            self._old.pop(STANDALONE, None)
            return self._old | self._new
        sections = dict(self._old)
        if self._new.get(IS_PARTIAL):
            # The outline that a new connection begins with only adds nodes, and marks the rest as about to be read.
            members = members_of(self._new) | members_of(self._old)
            return {**sections, IS_PARTIAL: True, "nodes": [*members.values()]}
        for section in ("groups", "resources"):
            if roles := entries_in(self._new, section):
                by_name = {name_key(entry): entry for entry in (*entries_in(self._old, section), *roles)}
                sections[section] = [*by_name.values()]
        return sections

    def _query(self, problem: JsonObject) -> FailedQuery | None:
        """Return the query of a problem, or None if it wasn't sent to a node."""
        for query in queries_of(problem):
            if query.pattern.startswith("{node}") and short_name(query.names["node"]) in self._members:
                return query
        return None

    def _failure_key(self, problem: JsonObject) -> tuple[str, str, str]:
        query = self._query(problem)
        if query is None:
            return "", "", ""
        return query.pattern, short_name(query.names["node"]), query.names.get("vm", "").casefold()

    def _dated(self, entry: JsonObject, source: JsonObject) -> JsonObject:
        """Return an entry with its time, unless that is the time of the result."""
        if source.get("collected") != self._result.get("collected"):
            entry.setdefault(LAST_READ, source.get("collected"))
        return entry

    def _merge_hosts(self) -> None:
        hosts = [self._dated(host, self._new) for host in entries_in(self._new, "hosts")]
        if not self._is_whole:
            hosts = [host for host in hosts if node_key(host) in self._answered]
        for host in entries_in(self._old, "hosts"):
            node = node_key(host)
            if node in self._answered or node not in self._members:
                continue
            hosts.append(self._dated(host, self._old))
            self._kept_nodes.add(node)
            if node in self._asked:
                host[IS_LAST_KNOWN] = True
                self._move_problem_to(host)
        self._result["hosts"] = [*hosts]

    def _move_problem_to(self, host: JsonObject) -> None:
        """Turn the problem of a silent node into a note on its host, lest the kept hardware count as assumed."""
        for pattern in _WHOLE_NODE:
            if problem := self._failures.get((pattern, node_key(host), "")):
                host[WHY_NOT_READ] = problem.get("message")
                self._problems = [other for other in self._problems if other.get("where") != problem.get("where")]

    def _merge_vms(self) -> None:
        vms = [self._dated(vm, self._new) for vm in entries_in(self._new, "vms")]
        listed = set(map(vm_key, vms))
        for vm in entries_in(self._old, "vms"):
            guid = vm_key(vm)
            if guid and guid not in listed and self._keep_vm(vm, self._roles.peek(guid)):
                self._kept_vms[guid] = self._dated(vm, self._old)
        self._result["vms"] = [*vms, *self._kept_vms.values()]

    def _keep_vm(self, vm: JsonObject, role: Role | None) -> bool:
        """Update a VM that no node has listed from its cluster role. Returns False if the VM is gone."""
        if self._has_read_roles and role is not None:
            vm["ComputerName"] = role.owner or vm.get("ComputerName")
        elif self._has_read_roles and vm.get("IsClustered"):
            if vm_key(vm) not in self._existing_vms:
                return False
            vm["IsClustered"] = False
        node = node_key(vm)
        if node not in self._members:
            return False
        if self._would_be_listed(vm):
            if role is None:
                return False
            if self._has_read_roles:
                vm[IS_UNLISTED] = (role.is_offline or role.is_failed) and self._has_really_answered(node)
            # That a stopped role hides its VM says nothing against the node's list.
            if self._is_whole and not (role.is_offline and vm.get(IS_UNLISTED)):
                where = f"{vm['ComputerName']}: {vm.get('Name')}"
                self._problems.append({"where": where, "message": "It has a role, but its node didn't list it."})
        if node in self._asked or vm_key(vm) in self._extent.vms:
            vm[IS_LAST_KNOWN] = True
        if self._has_read_roles:
            _correct_vm_state(vm, role, _as_object(self._members[node]))
        return True

    def _would_be_listed(self, vm: JsonObject) -> bool:
        """Return whether a VM's node has listed its VMs without a failure, so that a missing VM isn't there."""
        node = node_key(vm)
        queries = [(_ONE_VM, node, name_key(vm)), *((pattern, node, "") for pattern in _ALL_VMS)]
        return node in self._answered and self._failures.keys().isdisjoint(queries)

    def _has_really_answered(self, node: str) -> bool:
        """Without its management service, Hyper-V lists nothing, and gives no error."""
        if node in map(node_key, entries_in(self._new, "vms")):
            return True
        return not any(role.online and short_name(role.owner) == node for role in self._roles.all())

    def _merge_per_node_sections(self) -> None:
        for sample in entries_in(self._old, "samples"):
            if self._is_whole:
                # The load of a VM that has failed over was measured again.
                sample["VMs"] = [vm for vm in entries_in(sample, "VMs") if vm_key(vm) in self._kept_vms]
        # A reading that has skipped the logs must not look as if it had them.
        logs = [section for section in _LOGS if section in self._new]
        for section in (*_PER_NODE_SECTIONS, *logs):
            kept_entries = [entry for entry in entries_in(self._old, section) if node_key(entry) in self._kept_nodes]
            read = [entry for entry in entries_in(self._new, section) if node_key(entry) not in self._kept_nodes]
            if kept_entries or read or section in self._result:
                self._result[section] = [*kept_entries, *read]

    def _merge_history(self) -> None:
        read = entries_in(self._new, "history")
        if not read:
            return
        kept_series = entries_in(self._old, "history")
        if self._is_whole:
            kept_series = [series for series in kept_series if vm_key(series) in self._kept_vms]
        renewed = set(map(_series_key, read))
        self._result["history"] = [*(series for series in kept_series if _series_key(series) not in renewed), *read]

    def _keep_problems(self) -> None:
        """Keep the old problems that concern kept entries, because those still lack the values."""
        kept_vms = set(map(name_key, self._kept_vms.values()))
        read_vms = set(map(name_key, entries_in(self._new, "vms")))
        nodes_of_kept_vms = set(map(node_key, self._kept_vms.values()))
        nodes_of_kept_files = {
            clean_text(drive["Path"], LONGEST_NOTE): entry.get("ComputerName")
            for entry in self._kept_vms.values()
            for drive in entries_in(entry, "HardDrives")
            if drive.get("Path")
        }
        places = {clean_text(problem.get("where")) for problem in self._problems}
        for problem in entries_in(self._old, "problems"):
            query = self._query(problem)
            _, node, vm = self._failure_key(problem)
            if query is None:
                still_holds = not self._extent.cluster
            elif (path := query.names.get("path", "")) in nodes_of_kept_files:
                problem["where"] = f"{nodes_of_kept_files[path]}: {path}"
                still_holds = True
            elif vm in kept_vms or vm in read_vms:
                still_holds = vm in kept_vms
            elif node in nodes_of_kept_vms and any(TOPICS[topic].about is GapScope.VMS for topic in query.topics):
                still_holds = True
            else:
                still_holds = node in self._kept_nodes or node not in self._asked
            if still_holds and clean_text(problem.get("where")) not in places:
                self._problems.append(problem)
        self._result["problems"] = [*self._problems]

    def _keep_gaps_and_faults(self) -> None:
        """Keep the gaps and faults that an inventory written from a lab has in place of problems."""
        if not self._is_whole:
            return
        gaps = list(filter(None, map(self._gap_of_kept_parts, entries_in(self._old, "gaps"))))
        faults = [
            fault
            for fault in entries_in(self._old, "faults")
            if name_key(fault) in self._kept_nodes or vm_key(fault) in self._kept_vms
        ]
        for section, kept_entries in (("gaps", gaps), ("faults", faults)):
            if kept_entries:
                entries = (*entries_in(self._new, section), *kept_entries)
                self._result[section] = [*{msgspec.json.encode(entry): entry for entry in entries}.values()]

    def _gap_of_kept_parts(self, gap: JsonObject) -> JsonObject | None:
        rules = _TOPICS.get(clean_text(gap.get("Topic")))
        parts = {GapScope.NODES: ("Nodes", self._kept_nodes), GapScope.VMS: ("VmIds", set(self._kept_vms))}
        if rules is None or rules.about not in parts:
            return None
        name, kept_keys = parts[rules.about]
        if named := as_list(gap.get(name)):
            kept_keys = kept_keys.intersection(clean_text(key).lower() for key in named)
        if not kept_keys:
            return None
        return {"Topic": gap["Topic"], "Cause": gap.get("Cause"), name: [*sorted(kept_keys)]}


def _series_key(series: JsonObject) -> tuple[str, ...]:
    return tuple(clean_text(series.get(name)).lower() for name in ("Series", "Id", "Name", "StepSeconds"))


def _correct_vm_state(vm: JsonObject, role: Role | None, node: PsObject) -> None:
    """Correct the old state of a VM where its role or its node's state contradicts it."""
    if "Isolated" in (*bad_states(node, "nodes.StatusInformation"), node.text("State")):
        return  # The cluster doesn't know either.
    state = _as_object(vm).one_of(VM_STATES, "State", "EnabledState")
    was_running = state is not None and state.holds_memory
    is_running = was_running and "Down" not in bad_states(node, "nodes.State")
    if role is not None:
        is_running = role.online
    if is_running and not was_running:
        vm["State"] = "Running"
    elif was_running and not is_running:
        vm.update(State="Off", MemoryAssigned=0, MemoryDemand=0)
