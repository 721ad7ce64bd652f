"""Small clusters from a seed, with the ailments that Health can fix, as states of the mock cluster."""

import json
from collections.abc import Callable
from datetime import UTC, datetime, timedelta
from pathlib import Path
from random import Random
from typing import Any, NamedTuple

from made_up.cluster import GIB, RELEASES, TIB, Checkpoint, Cpu, Disk, Host, MadeUpCluster, Vm, Volume, guid_of
from made_up.measurements import history
from made_up.sections import inventory

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.storage_pool import Drive
from hvgui.exchange.inventory.reading import read_inventory
from tests.harness.powershell.mock_state import State, state_of

_CPU = Cpu("Intel(R) Xeon(R) Gold 6226R CPU @ 2.90GHz", "GenuineIntel", 16)
_NAMES = ("DC1", "DC2", "Anna\u2019s [1]", "WEB", "$x; `y", "FILES")
SHARED_ISO = "\\\\files\\iso\\tools.iso"


class AilingCluster(NamedTuple):
    """The real cluster, and the section `history` of its inventory, which the mocks don't have."""

    state: State
    profile: str
    history: list[Any]


def ailing_cluster(dice: Random, folder: Path) -> AilingCluster:
    """Return two to four nodes with up to six VMs, and a few of the ailments."""
    release = RELEASES[dice.choice(("2012 R2", "2016", "2019", "2022", "2022", "2025", "2025"))]
    has_pool, now = release.functional_level > 8 and dice.random() < 0.4, datetime.now(UTC).replace(microsecond=0)
    hosts = [
        Host(f"HV{number}", _CPU, 128 * GIB, release, updates=("KB1", "KB2"), drives=["OK"] * 4 * has_pool)
        for number in range(1, dice.choice((3, 4, 4, 5)))
    ]
    volumes = [Volume(f"Volume{number}", TIB) for number in (1, 2)]
    vms = [
        Vm(name, guid_of(name), hosts[row % len(hosts)], 8, 16 * GIB, [Disk(dice.choice(volumes), 40 * GIB, 10 * GIB)])
        for row, name in enumerate(_NAMES[: dice.randint(4, 6)])
    ]
    for vm in vms[2:]:
        vm.is_dynamic, vm.state = dice.random() < 0.3, dice.choice(("Running", "Running", "Off"))
        vm.role = dice.choice(({}, {"Name": f"SCVMM {vm.name} Resources"}))
    made = MadeUpCluster("AILING", "lab.example", now, hosts, volumes, vms, 2 * TIB * has_pool, "share")
    for vm in dice.sample(vms, dice.choice((0, 1, 2))):
        vm.checkpoints = [Checkpoint(name, now - timedelta(days=90), 0.1) for name in ("Old", "Older")]
    content = inventory(made)
    (folder / "made-up.json").write_text(json.dumps(content), encoding="utf-8")
    cluster = Cluster(read_inventory(folder / "made-up.json").record)
    state = _with_hardware(state_of(cluster), cluster, content)
    for ailment in sorted(dice.sample(_AILMENTS, 4), key=lambda ailment: _TURNS.get(ailment, 0)):
        ailment(state, dice.choice([vm for vm in state["vms"] if vm["role"]]))
    return AilingCluster(state, cluster.profile.name, [series for series in history(made) if "Id" in series])


def _with_hardware(state: State, cluster: Cluster, content: dict[str, Any]) -> State:
    """Return the state with what only the collector asks for."""
    state["cluster"] |= {"Domain": cluster.domain, "DynamicQuorum": 1}
    state["networks"] = [
        network | {"Role": own["Role"]} for network, own in zip(content["networks"], state["networks"], strict=True)
    ]
    for node, host in zip(cluster.nodes.values(), content["hosts"], strict=True):
        state["nodes"][node.name] |= server_state(cluster, node, host)
    for volume in cluster.volumes.values():
        state["disks"][cluster.luns[volume.lun].name] |= {"folder": volume.path, "usedBytes": volume.used_bytes}
    state["pool"]["drives"] = [drive_state(cluster, drive) for drive in cluster.pool.drives]
    return state


def server_state(cluster: Cluster, node: Node, like: State) -> State:
    """Return what the collector reads of a server. `like` is the entry of an inventory's `hosts` for its model."""
    adapters = [
        adapter | {"IPAddress": [f"{adapter['IPAddress'][0].rpartition('.')[0]}.{11 + node.id}"]}
        for adapter in like["Adapters"]
    ]
    names = [link.adapter for link in cluster.links.values() if link.node == node.id]
    names += ("NIC1", "NIC2", "Port 0", "Port 1", "Port 2")
    return {
        "number": node.id,
        "hardware": like | {"Adapters": adapters},
        "updates": list(node.installation.updates),
        "adapters": [{"Name": name, "InterfaceDescription": name} for name in names],
    }


def drive_state(cluster: Cluster, drive: Drive) -> State:
    """Return a healthy drive of the pool."""
    name = cluster.nodes[drive.node].name
    return {
        "UniqueId": f"{name}/{drive.number}",
        "node": name,
        "status": "OK",
        "Size": drive.size_bytes,
        "SlotNumber": drive.number,
    }


def _local_iso(_state: State, vm: State) -> None:
    discs = {"SCSI 0:10": SHARED_ISO, "SCSI 0:11": "D:\\setup.iso", "SCSI 0:12": ""}
    vm["dvds"] = [{"slot": slot, "disc": disc} for slot, disc in discs.items()]


def _local_disk(state: State, vm: State) -> None:
    old, new = vm["drives"][0]["file"], f"D:\\Hyper-V\\{vm['drives'][0]['file'].rpartition(chr(92))[2]}"
    state["files"].setdefault(vm["ComputerName"], {})[new] = state["files"]["shared"].pop(old)
    state["sizes"][new], vm["drives"][0]["file"] = state["sizes"].pop(old), new


def _local_configuration(_state: State, vm: State) -> None:
    vm["ConfigurationLocation"] = "C:\\ProgramData\\Microsoft\\Windows\\Hyper-V"


def _inner_switch(state: State, vm: State) -> None:
    for node in state["nodes"].values():
        node["switches"]["Inner"] = {"Name": "Inner", "SwitchType": "Private", "AllowManagementOS": False, "vlan": 0}
    vm["adapters"].append(vm["adapters"][0] | {"SwitchName": "Inner"})


def _missing_switch(state: State, vm: State) -> None:
    switch = {"Name": "Backup", "SwitchType": "Internal", "AllowManagementOS": True, "vlan": 0}
    state["nodes"][vm["ComputerName"]]["switches"]["Backup"] = switch
    vm["adapters"].append(vm["adapters"][0] | {"SwitchName": "Backup", "ClusterMonitored": False})


def _full_volume(state: State, _vm: State) -> None:
    for disk, share in zip(state["disks"].values(), (0.97, 0.93), strict=True):
        disk["usedBytes"] = round(share * disk["lunBytes"])


def _one_full_volume(state: State, _vm: State) -> None:
    disk = next(iter(state["disks"].values()))
    disk["usedBytes"] = disk["lunBytes"] - 60 * GIB


def _little_memory(state: State, _vm: State) -> None:
    for node in state["nodes"].values():
        own = (vm["memory"]["Startup"] for vm in state["vms"] if vm["ComputerName"] == node["Name"])
        node["memoryBytes"] = sum(own) + 12 * GIB


def _failing_drive(state: State, _vm: State) -> None:
    for drive in state["pool"]["drives"][:1]:
        drive["status"] = "Lost Communication"


def _small_drives(state: State, _vm: State) -> None:
    drives, disks = state["pool"]["drives"], state["pool"]["virtualDisks"]
    for drive in drives:
        drive["Size"] = sum(disk["Size"] * disk["NumberOfDataCopies"] for disk in disks) // len(drives) + 20 * GIB


def _paused_node(state: State, _vm: State) -> None:
    last = [*state["nodes"].values()][-1]
    if not state["pool"]["drives"] and last["hasPower"]:
        last["State"] = "Paused"


def _node_without_power(state: State, _vm: State) -> None:
    first, *others, last = state["nodes"].values()
    if others and not state["pool"]["drives"]:
        last.update(State="Down", hasPower=False)
        for vm in (vm for vm in state["vms"] if vm["ComputerName"] == last["Name"]):
            vm["ComputerName"] = first["Name"]
        for disk in state["disks"].values():
            disk["OwnerNode"] = first["Name"]


def _redirected_volume(state: State, _vm: State) -> None:
    next(iter(state["disks"].values()))["SharedVolumeInfo"][0]["RedirectedAccess"] = True


_AILMENTS: tuple[Callable[[State, State], object], ...] = (
    *(_local_iso, _local_disk, _inner_switch, _missing_switch, _full_volume, _one_full_volume, _little_memory),
    *(_failing_drive, _small_drives, _paused_node, _node_without_power, _redirected_volume, _local_configuration),
    lambda _, vm: vm["role"].update(possible=[vm["ComputerName"]]),
    lambda _, vm: vm.update(role=None),
    lambda _, vm: vm["role"].update(Priority=0),
    lambda _, vm: vm["role"].update(Priority=1000),
    lambda _, vm: vm["role"].update(FailoverThreshold=0),
    lambda _, vm: vm["role"]["parameters"].update(DefaultMoveType=1),
    lambda state, _: state["quorum"].update(SharePath=""),
    lambda state, _: state.update(witnessState="Failed"),
    lambda state, _: state["cluster"].update(SameSubnetThreshold=3),
    lambda state, _: state["nodes"]["HV2"].update(updates=["KB1"]),
    lambda state, _: _together(*state["vms"][:2]),
)
"""Each gets the state and one of its clustered VMs."""
_TURNS = {_node_without_power: -1, _little_memory: 1}
"""One moves VMs, so it comes first, and one depends on where they are."""


def _together(first: State, second: State) -> None:
    is_free = second["role"] and len(second["role"]["possible"]) > 1 and len(second["adapters"]) == 1
    if is_free and "ClusterStorage" in second["drives"][0]["file"]:
        second["ComputerName"] = first["ComputerName"]
