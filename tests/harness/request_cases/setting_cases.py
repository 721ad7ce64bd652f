"""Two unusual values for each key of the requests that change settings, and of a scenario's `[[vm]]` table.

A key with a dot is one of an inner table. The values fit the lab that `unusual_lab` returns.
"""

from typing import NamedTuple

from msgspec.structs import replace

from hvgui import Lab
from tests.harness.answers.left_behind import lab_of


class SettingCase(NamedTuple):
    """The keys that select the object or that every such request needs, and the others with two values each."""

    required: dict[str, object]
    values: dict[str, tuple[object, object]]


_NODES = "".join(f'[[node]]\nname = "{name}"\nmemory = "128 GB"\n' for name in "ABC")
_SCENARIO = f"""
profile = "2025"
{_NODES}
[[network]]
name = "LAN"
[[network]]
name = "Moves"
[[link]]
speed = "10 Gbit/s"
[[vm]]
name = "APP"
node = "A"
state = "off"
video = true
memory = {{ dynamic = true, startup = "4 GB", minimum = "1 GB", maximum = "16 GB", buffer_percent = 33, weight = 700 }}
[[vm]]
name = "WEB"
node = "A"
memory = "2 GB"
[[vm]]
name = "ALONE"
node = "C"
memory = "2 GB"
clustered = false
[[vm]]
name = "SQL"
node = "B"
memory = "2 GB"
"""


def unusual_lab() -> Lab:
    """Return a lab whose VM APP is off, and has values that no key sets, as an import gives them."""
    lab = lab_of(_SCENARIO)
    lab.ask("add-affinity-rule", name="Apart", kind="different node", vms=["WEB", "SQL"])
    record = lab.world.cluster.record()
    app, *others = record.vms
    load = replace(app.load, disk_bytes_per_io=24_000.0, disk_read_share=0.4, cpu_at_write_rates=0.3)
    return Lab(replace(record, vms=(replace(app, load=load), *others)))


_APP = {"vm": "APP"}
_MEMORY = {
    "memory.startup": ("3 GB", "5 GB"),
    "memory.minimum": ("2 GB", "512 MB"),
    "memory.maximum": ("12 GB", "32 GB"),
    "memory.dynamic": (True, False),
    "memory.buffer_percent": (40, 50),
    "memory.weight": (100, 200),
}
_PROCESSORS = {
    "vcpus": (2, 4),
    "processor_weight": (50, 70),
    "processor_reserve": (5, 10),
    "processor_limit": (80, 90),
    "processor_compatibility": (True, False),
    "minimum_features": (True, False),
}
_LOAD = {
    "load.cpu": (0.2, 0.4),
    "load.memory": (0.5, 0.7),
    "load.disk_iops": (10, 20),
    "load.network": ("1 MB/s", "2 MB/s"),
    "load.disk_growth": ("1 KB/s", "2 KB/s"),
}
_CLIENTS = {
    "connections": (7, 9),
    "guest_cluster": (True, False),
    "video.rate": ("1 MB/s", "2 MB/s"),
    "video.buffer": ("3 s", "4 s"),
}
_FAILOVER = {
    "failover.most_failures": (4, 5),
    "failover.period": ("2 h", "3 h"),
    "failover.failback": ("between hours", "immediately"),
    "failover.from_hour": (1, 2),
    "failover.to_hour": (5, 6),
    "anti_affinity": (["one"], ["two"]),
    "start_delay": ("5 s", "9 s"),
    "priority": ("high", "low"),
}
_OWNERS = {"preferred_owners": (["A"], ["B"]), "possible_owners": (["A", "B"], ["A", "B", "C"])}
_RESILIENCY = {"resiliency": ("100 s", "200 s"), "storage_pause": ("10 min", "20 min")}
_ADAPTER = {"protected_network": (False, True), "static_mac": (True, False)}

VM_TABLE = SettingCase(
    {"name": "APP"},
    {
        **_MEMORY,
        **_PROCESSORS,
        **_LOAD,
        **_CLIENTS,
        **_FAILOVER,
        **_OWNERS,
        **_RESILIENCY,
        **_ADAPTER,
        "node": ("B", "C"),
        "state": ("off", "running"),
        "regions": ([{"name": "hot", "size": "100 MB"}], [{"name": "hot", "size": "200 MB"}]),
        "zero_share": (0.2, 0.3),
        "clustered": (True, False),
        "preferred_site": ("North", "South"),
        "guest": ("Windows Server 2019", "Windows Server 2022"),
        "integration_components": (False, True),
        "domain_controller": (True, False),
        "generation": (1, 2),
        "version": (9.0, 10.0),
        "checkpoints": ("standard", "disabled"),
        "move_type": ("quick", "live"),
        "stop_action": ("shut down", "turn off"),
        "gpu": ("GPU partition", "assigned device"),
    },
)

REQUESTS = {
    "set-memory": SettingCase(_APP, _MEMORY),
    "set-processors": SettingCase(_APP, _PROCESSORS),
    "set-load": SettingCase(_APP, _LOAD),
    "set-clients": SettingCase(_APP, _CLIENTS),
    "set-failover-policy": SettingCase(_APP, _FAILOVER),
    "set-owners": SettingCase(_APP, _OWNERS),
    "set-vm-resiliency": SettingCase(_APP, _RESILIENCY),
    "set-adapter": SettingCase(_APP, {**_ADAPTER, "switch": ("Moves", "LAN"), "vlan": (10, 20)}),
    "correct-vm-size": SettingCase(_APP, {"memory": ("3 GB", "5 GB"), "vcpus": (2, 4)}),
    "resize-vm": SettingCase({"vm": "WEB"}, {"memory": ("3 GB", "5 GB"), "vcpus": (2, 4)}),
    "set-automatic-actions": SettingCase(
        {"vm": "ALONE"}, {"start": ("start", "nothing"), "delay": ("5 s", "9 s"), "stop": ("shut down", "save")}
    ),
    "set-gpus": SettingCase({"node": "A"}, {"count": (2, 3), "name": ("One", "Two"), "partitions": (4, 8)}),
    "correct-node-memory": SettingCase({"node": "A"}, {"memory": ("96 GB", "192 GB"), "reserve": ("5 GB", "6 GB")}),
    "correct-node-processors": SettingCase(
        {"node": "C", "sockets": 2}, {"model": ("xeon-e5540", "xeon-e5440"), "slat": (False, True)}
    ),
    "correct-san-speed": SettingCase({"san": "SAN"}, {"speed": ("1 GB/s", "2 GB/s"), "iops": (5_000, 6_000)}),
    "set-migration": SettingCase(
        {},
        {
            "transport": ("smb", "tcp/ip"),
            "simultaneous": (3, 4),
            "storage_simultaneous": (3, 4),
            "smb_limit_share": (0.3, 0.4),
            "move_type_threshold": (1_000, 3_000),
            "networks": (["Moves"], ["LAN", "Moves"]),
        },
    ),
    "set-auto-balancer": SettingCase({}, {"mode": ("when a node joins", "off"), "level": ("high", "medium")}),
    "set-load-watch": SettingCase(
        {"mode": "manual", "power_from": 20, "power_until": 4, "quiet_from": 1, "quiet_until": 4},
        {
            "node_watts": (300, 500),
            "power_saving": (True, False),
            "power_least_nodes": (3, 4),
            "power_rest": ("7 min", "9 min"),
            "aggressiveness": (4, 5),
            "window": ("7 min", "9 min"),
            **dict.fromkeys(("processors_limit", "memory_limit", "disk_limit", "network_limit"), (0.6, 0.7)),
            "hysteresis": (0.07, 0.08),
            "placement": ("pack", "spread"),
        },
    ),
    "set-switch": SettingCase(
        {"switch": "Moves"},
        {"team": (["a", "b"], ["c", "d"]), "host_vlan": (10, 20)},
    ),
    "set-heartbeat": SettingCase(
        {},
        {
            **dict.fromkeys(("delay", "cross_delay", "site_delay"), ("1200 ms", "1500 ms")),
            **dict.fromkeys(("threshold", "cross_threshold", "site_threshold"), (21, 22)),
        },
    ),
    "set-affinity-rule": SettingCase(
        {"name": "Apart"},
        {
            "kind": ("different fault domain", "different node"),
            "vms": (["APP", "SQL"], ["WEB", "APP"]),
            "volumes": (["Volume1"], []),
            "enabled": (False, True),
        },
    ),
    "set-group-set": SettingCase(
        {"name": "First", "vms": ["SQL"]},
        {
            "startup": ("online", "delay"),
            "startup_count": (1, 0),
            "startup_delay": ("5 s", "9 s"),
            "global": (True, False),
        },
    ),
    "set-resiliency": SettingCase(
        {},
        {
            "level": ("isolate on special heartbeat", "always isolate"),
            "default_period": ("100 s", "200 s"),
            "quarantine_threshold": (4, 5),
            "quarantine": ("1 h", "3 h"),
        },
    ),
    "set-fault-domain": SettingCase({"node": "A"}, dict.fromkeys(("site", "rack", "chassis"), ("One", "Two"))),
    "set-san-fault-domain": SettingCase({"san": "SAN"}, dict.fromkeys(("site", "rack"), ("One", "Two"))),
    "set-quorum": SettingCase(
        {"model": "node and file share majority", "share": "\\\\files\\witness"},
        {"share_network": ("Moves", "LAN"), "site": ("One", "Two")},
    ),
}


def as_table(values: dict[str, object]) -> dict[str, object]:
    """Return values with their keys that have a dot as inner tables."""
    table: dict = {}
    for key, value in values.items():
        outer, _, inner = key.partition(".")
        if inner:
            table.setdefault(outer, {})[inner] = value
        else:
            table[key] = value
    return table
