"""Generates the guide's tables of the keys that describe a cluster in a scenario.

The keys and their formats are recorded while the program reads `_PROBES`, which have every kind of table. `_ROWS` only
groups them, and says what they mean.
"""

from collections.abc import Iterator, Mapping
from functools import cache

from hvgui.lab.scenarios.cluster import read_cluster
from reference.recording_table import RecordingTable, key_with_format
from reference.table import markdown_table

_NODES = [{"name": "A", "memory": "64 GB"}, {"name": "B", "memory": "64 GB", "processor": {}}]
_PROBES: tuple[Mapping[str, object], ...] = (
    {
        "profile": "2025",
        "node": _NODES,
        "network": [{"name": "LAN"}],
        "link": [{}],
        "san": [{"name": "SAN"}],
        "image": [{"name": "Gold"}, {"name": "Local", "storage": "local", "node": "A"}],
        "vm": [
            {"name": "Plain", "node": "A", "memory": "1 GB", "load": {}},
            {
                "name": "Detailed",
                "node": "A",
                "memory": {"startup": "1 GB"},
                "regions": [{"name": "hot", "size": "1 MB"}],
                "load": {"cpu": {}},
                "video": {},
                "failover": {},
            },
        ],
    },
    {"profile": "2025", "node": _NODES, "pool": {"drives": 6, "node": [{"name": "A"}], "volume": [{"name": "V"}]}},
)
_OTHER_FORMATS = {
    "vm.video": "true, false or a table",
    "vm.memory": "a size or a table",
    "vm.node": "a node",
    "vm.san": "a SAN",
    "vm.load.cpu.level": "",
    "vm.load.cpu.swing": "",
    "node.processor": "a processor model or a table",
    "image.node": "a node",
    "image.san": "a SAN",
    "pool.volume.resiliency": "as in `[pool]`",
    "link.node": "a node",
    "link.network": "a network",
}
"""Keys that take several formats, whose text is a name, or whose long list of choices is in another row."""
_HEADERS = {"pool": "[pool]", "pool.node": "[[pool.node]]", "pool.volume": "[[pool.volume]]"}
_ROWS: dict[str, dict[str, str]] = {
    "vm": {
        "name new node state": "",
        "vcpus processor_weight processor_reserve processor_limit": "",
        "processor_compatibility minimum_features": "With `minimum_features`, it works as before 2025.",
        "memory": "A size alone gives the VM static memory.",
        "regions zero_share": "How the guest writes its memory, and the share of zero pages in the rest",
        "load connections guest_cluster video": "The guest's load, and the clients that notice an interruption",
        "clustered priority start_delay failover anti_affinity preferred_owners possible_owners preferred_site": (
            "Where and when it [restarts](../4-failures/3-failover.md)"
        ),
        "resiliency storage_pause": "How long it stays with an isolated node, and without its storage",
        "guest integration_components domain_controller": "`guest` names its operating system.",
        "generation version checkpoints move_type stop_action gpu": "`version` is the configuration version.",
        "protected_network static_mac": "For all of its network adapters",
        "disk image storage san volume": "Only for a new VM: the size or the base image of its disk, and its place",
    },
    "vm.memory": {"startup minimum maximum dynamic buffer_percent weight": ""},
    "vm.regions": {"name size write_rate pattern zero_share": "`write_rate` holds at the guest's average CPU load."},
    "vm.load": {"cpu memory disk_iops disk_growth network": "`cpu` and `memory` are shares. Each can be a curve."},
    "vm.load.cpu": {"kind level swing period peak burst_share noise recorded": "The keys of any curve"},
    "vm.video": {"rate buffer": ""},
    "vm.failover": {"most_failures period failback from_hour to_hour": ""},
    "image": {"name size installed storage san volume node": "`installed` is the size of the file."},
    "node": {
        "name new state vote site rack chassis": "",
        "memory root_reserve processor live_migrations": "`root_reserve` is the memory that the host keeps.",
        "gpu_count gpu_name gpu_partitions": "With 0 partitions, VMs get whole GPUs.",
        "domain system_drive hardware_virtualisation system service_pack option architecture updates "
        "unsigned_drivers stopped_services cluster_service_automatic memory_dump firewall_open": "For Validate",
    },
    "node.processor": {"model vendor sockets cores_per_socket threads_per_core single_thread_cores features slat": ""},
    "network": {"name new role gateway metric address": ""},
    "link": {
        "node network up address": "Without `node` or `network`, it changes the links of all of them.",
        "speed payload latency": "`payload` is what TCP gets, in place of `speed`. `latency` is for one direction.",
    },
    "san": {"name new speed iops latency up persistent_reservations odx site rack": ""},
    "pool": {
        "drives drive_size media cache_drives cache_size": "For each node",
        "resiliency repair_speed across_racks node volume": "`resiliency` is for all volumes.",
    },
    "pool.node": {"name drives drive_size media cache_drives cache_size": "Other drives for these nodes"},
    "pool.volume": {"name new size resiliency mirror_share thin file_system coordinator": ""},
}
"""By the path of a table: the keys of each row, and their meaning unless their names say it."""


def scenario_keys(*tables: str) -> str:
    """Return the keys of these top-level tables, such as `vm`, and of the tables within them."""
    rows = [
        (f"`{_header(path)}`", "; ".join(_key(path, key) for key in keys.split()), meaning)
        for path, meanings in _ROWS.items()
        if path.partition(".")[0] in tables
        for keys, meaning in meanings.items()
    ]
    return markdown_table(("Table", "Keys", "Meaning"), rows)


def documented_keys() -> set[str]:
    """Return the path of each key that has a row, such as `vm.memory.startup`."""
    return {f"{path}.{key}" for path, meanings in _ROWS.items() for keys in meanings for key in keys.split()}


@cache
def read_keys() -> dict[str, str]:
    """Return the format of each key that the program reads within a table, by its path."""
    formats: dict[str, str] = {}
    for probe in _PROBES:
        root = RecordingTable(probe)
        read_cluster(root, None, seed=1)
        for path, expected in _keys_within(root, ""):
            formats[path] = formats.get(path) or expected
    return formats


def _keys_within(table: RecordingTable, prefix: str) -> Iterator[tuple[str, str]]:
    for name, inner in table.inner_tables:
        for key, expected in inner.expected_by_key.items():
            yield f"{prefix}{name}.{key}", expected
        yield from _keys_within(inner, f"{prefix}{name}.")


def _header(path: str) -> str:
    if path in _HEADERS:
        return _HEADERS[path]
    return path.partition(".")[2] or f"[[{path}]]"


def _key(table: str, key: str) -> str:
    path = f"{table}.{key}"
    is_needed = key == "name" or path == "vm.regions.size"
    return key_with_format(key, _OTHER_FORMATS.get(path, read_keys()[path]), is_needed=is_needed)
