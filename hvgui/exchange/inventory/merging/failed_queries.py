"""Fills in the last known values for those that a failed query has left out.

The inventory keeps its entry in `problems`, so verdicts that depend on the values stay unknown. That entry gets the
time at which the values were last read.
"""

from collections.abc import Iterator, Sequence
from functools import cache

from hvgui.exchange.inventory.format.powershell_json import LONGEST_NOTE, Value, as_list, clean_text
from hvgui.exchange.inventory.format.properties import FailedQuery, failed_queries, properties
from hvgui.exchange.inventory.gaps_and_faults.last_known import LAST_READ
from hvgui.exchange.inventory.merging.entries import JsonObject, entries_in, name_key, node_key, vm_key
from hvgui.exchange.inventory.sections.nodes_and_hosts import short_name

_KEPT_WHOLE = (
    *("quorum", "nodes", "groups", "resources", "sharedVolumes", "disks", "storagePool", "physicalDisks"),
    *("virtualDisks", "networks", "networkInterfaces", "faultDomains", "groupSets", "affinityRules", "shares"),
)
"""The sections with configuration. Jobs, logs and loads would only mislead when they are old."""
_KEPT_IN_PART = (*_KEPT_WHOLE, "cluster", "hosts", "vms")
_LOST_TOGETHER = {
    "storagePool": ("physicalDisks", "virtualDisks"),
    "cluster.MigrationNetworkOrder": ("cluster.MigrationExcludeNetworks", "cluster.MoveTypeThreshold"),
    "disks.Size": ("disks.Paths",),
    "vms.HardDrives.Size": ("vms.HardDrives.VhdType", "vms.HardDrives.FileSize", "vms.HardDrives.ParentPath"),
    "vms.AssignedDevices": ("vms.AssignableDevices",),
    "vms.TpmEnabled": ("vms.TpmGuardians",),
    "{node}: Hyper-V module": (
        *("hosts.MigrationNetworks", "vms.AssignedDevices", "vms.AssignableDevices", "vms.GpuPartitions"),
        *("vms.TpmEnabled", "vms.TpmGuardians", "vms.FibreChannelSans"),
    ),
}
"""The other properties that are lost with a property or a query. The table of properties only names the first."""
_WITH_SPACE = ("Drives", "shares")
"""The lists whose free space is never kept. Nothing else follows it, so an old number could promise too much."""
_ONLY_SPACE = ("hosts.SystemVolume", "shares.FreeSpace")
"""The properties that aren't kept at all, for the same reason."""
_COUNTS = ("ScsiControllers", "AssignableDevices", "GpuPartitions")
"""The collector writes 0 if it can't list these."""
_IDENTIFYING = ("UniqueId", "Path", "MacAddress", "LocationPath", "Name", "FriendlyName")
_NAMED_BY = {"vms": "vm", "groups": "role", "resources": "resource", "disks": "name", "shares": "path"}
"""The placeholder of a query that names an entry of each section."""


def queries_of(problem: JsonObject) -> list[FailedQuery]:
    """Return the queries that a problem may stand for, the most exact first."""
    queries = failed_queries(clean_text(problem.get("where"), LONGEST_NOTE))
    return sorted(queries, key=lambda query: query.is_only_names)


def keep_values_of_failed_queries(known: JsonObject, read: JsonObject) -> None:
    """Fill in what the problems of `read` have left blank."""
    earlier = _EarlierValues(known, read)
    had_quorum = bool(read.get("quorum"))
    for problem in entries_in(read, "problems"):
        for query in queries_of(problem):
            if read_at := earlier.restore(query):
                problem[LAST_READ] = read_at
    if read.get("quorum") and not had_quorum:
        # Known quorum settings are no gap, but the witness may have failed since.
        unread: JsonObject = {"where": "state of the witness", "message": "The quorum is the last known one."}
        read["problems"] = [*entries_in(read, "problems"), unread]


class _EarlierValues:
    """Copies the values of failed queries from the known inventory into the one that was just read."""

    def __init__(self, known: JsonObject, read: JsonObject) -> None:
        self._known = known
        self._read = read
        self._assumed_topics = {clean_text(gap.get("Topic")) for gap in entries_in(known, "gaps")}
        self._kept_since = {
            _query_key(query): problem.get(LAST_READ)
            for problem in entries_in(known, "problems")
            for query in queries_of(problem)
        }
        self._pairs: dict[str, dict[tuple[str, str], list[tuple[JsonObject, JsonObject]]]] = {}

    def restore(self, query: FailedQuery) -> Value:
        """Restore the values of a query, and return when they were read. None: there were none."""
        if any(topic.value in self._assumed_topics for topic in query.topics):
            return None
        read_at: Value = None
        for path in _paths_of(query.pattern):
            for old in self._restore_path(path, query):
                read_at = self._kept_since.get(_query_key(query)) or old.get(LAST_READ) or self._known.get("collected")
        return read_at

    def _restore_path(self, path: str, query: FailedQuery) -> Iterator[JsonObject]:
        """Yield each earlier object that has given a value."""
        section, *inner = path.split(".")
        if not inner:
            if section in _KEPT_WHOLE and _fill(self._known, self._read, [section]):
                yield self._known
        elif section in _KEPT_IN_PART:
            for old, new in self._in_scope(section, query):
                if _fill(old, new, inner):
                    yield old

    def _in_scope(self, section: str, query: FailedQuery) -> list[tuple[JsonObject, JsonObject]]:
        """Return the old and new entries that a query covers. They are indexed, because thousands of VMs can fail."""
        if section not in self._pairs:
            self._pairs[section] = {}
            for old, new in _same_entries(self._known, self._read, section):
                own_name = _identity(new) if section == "shares" else name_key(new)
                for scope in {(node, name) for node in ("", node_key(new)) for name in ("", own_name)}:
                    self._pairs[section].setdefault(scope, []).append((old, new))
        node = ""
        if section in ("hosts", "vms"):
            node = short_name(query.names.get("node", ""))
        name = query.names.get(_NAMED_BY.get(section, ""), "").casefold()
        return self._pairs[section].get((node, name), [])


def _query_key(query: FailedQuery) -> tuple[str, ...]:
    # The query of a VM or its file is still the same after the VM has moved.
    names = [name for kind, name in query.names.items() if kind != "node"]
    return (query.pattern, *(names or query.names.values()))


@cache
def _paths_of(pattern: str) -> list[str]:
    paths = [path for path, row in properties().items() if pattern in row.query]
    if pattern.startswith("property "):
        paths = [path for path in properties() if path.endswith(f".{pattern.removeprefix('property ')}")]
    if "hosts.VMHost" in paths:
        # Without the module, it isn't empty: WMI still gives the default folders.
        paths += [path for path in properties() if path.startswith("hosts.VMHost.")]
    paths = [path for path in paths if path not in _ONLY_SPACE]
    return [*paths, *(other for lost in (pattern, *paths) for other in _LOST_TOGETHER.get(lost, ()))]


def _fill(old: JsonObject, new: JsonObject, path: Sequence[str]) -> bool:
    """Copy the property at a path from the old entry if the new one lacks it. Returns whether anything was copied."""
    if path[-1] == "DiskNumber":
        return _add_pass_through_disks(old, new)
    name, *inner = path
    if inner:
        filled = [_fill(old_part, new_part, inner) for old_part, new_part in _same_entries(old, new, name)]
        return any(filled)
    if _is_blank(old, name) or not _is_blank(new, name):
        return False
    if name in _WITH_SPACE:
        new[name] = [_without_free_space(entry) for entry in entries_in(old, name)]
    else:
        new[name] = old[name]
    return True


def _without_free_space(entry: JsonObject) -> JsonObject:
    return {name: value for name, value in entry.items() if name != "FreeSpace"}


def _add_pass_through_disks(old: JsonObject, new: JsonObject) -> bool:
    """Copy the old pass-through disks if there are no new ones. They have their own query, so they go missing whole."""
    drives = entries_in(new, "HardDrives")
    passed = [drive for drive in entries_in(old, "HardDrives") if drive.get("DiskNumber") is not None]
    if not passed or any(drive.get("DiskNumber") is not None for drive in drives):
        return False
    new["HardDrives"] = [*drives, *passed]
    return True


def _is_blank(entry: JsonObject, name: str) -> bool:
    value = entry.get(name)
    if name in _COUNTS:
        return not value
    return value in ("", {}) or not as_list(value)


def _same_entries(old: JsonObject, new: JsonObject, name: str) -> Iterator[tuple[JsonObject, JsonObject]]:
    identity = {"hosts": node_key, "vms": vm_key}.get(name, _identity)
    earlier = {identity(entry): entry for entry in entries_in(old, name)}
    for entry in entries_in(new, name):
        if identity(entry) in earlier:
            yield earlier[identity(entry)], entry


def _identity(entry: JsonObject) -> str:
    texts = (clean_text(entry.get(name), LONGEST_NOTE) for name in _IDENTIFYING)
    return next(filter(None, texts), "").casefold()
