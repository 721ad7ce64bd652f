"""A rule holds for the objects of an inventory as it does for those that were made in a lab."""

from pathlib import Path

import pytest

from hvgui import Lab, RefusedError
from hvgui.cluster.records.protection import ReplicationState
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import GIB
from hvgui.lab.findings.replication import replication_findings
from tests.harness.inventories.read_in_full import VOLUME, Json, disk_entry, full_inventory, imported, vm_in

WEB = VmId(1)


@pytest.fixture
def with_other_roles(tmp_path: Path) -> Lab:
    """BIG was renamed without its role, the cluster has a file server, and IDLE isn't clustered."""
    inventory = full_inventory()
    vm_in(inventory, "BIG")["Name"] = "BIG-OLD"
    vm_in(inventory, "IDLE").update(Name="files", IsClustered=False)
    del inventory["groups"][3], inventory["resources"][3]
    inventory["groups"] += [{"Name": name, "GroupType": "FileServer", "State": "Online"} for name in ("FILES", "SOFS")]
    return imported(inventory, tmp_path)


@pytest.mark.parametrize("name", ["big", "SOFS"])
@pytest.mark.parametrize(
    ("request_name", "values"),
    [("clone-vm", {"vm": "WEB"}), ("rename-vm", {"vm": "WEB"}), ("new-vm", {"node": "YEW", "volume": "Volume1"})],
    ids=["copy", "rename", "new"],
)
def test_name_of_a_role_is_taken(with_other_roles: Lab, request_name: str, values: Json, name: str) -> None:
    with pytest.raises(RefusedError, match="already has a role named"):
        with_other_roles.ask(request_name, name=name, **values)
    with_other_roles.ask(request_name, name="FREE", **values)


def test_vm_with_the_name_of_another_role_cannot_be_clustered(with_other_roles: Lab) -> None:
    with pytest.raises(RefusedError, match="has a role of this name"):
        with_other_roles.ask("make-highly-available", vm="files")


def _with_parents(folder: Path, *parents: str) -> Lab:
    inventory = full_inventory()
    paths = [rf"{VOLUME}\{parent}" for parent in parents]
    own = disk_entry(rf"{VOLUME}\WEB\disk.vhdx", VhdType="Differencing", ParentPath=paths[0], ParentPaths=paths)
    vm_in(inventory, "WEB")["HardDrives"] = [own]
    return imported(inventory, folder)


@pytest.mark.parametrize("parents", [(r"A\DISK.vhdx",), (r"A\base.vhdx", r"B\disk.vhdx"), (r"A\b.vhdx", r"B\b.vhdx")])
def test_copy_is_refused_if_two_files_of_a_chain_have_one_name(parents: tuple[str, ...], tmp_path: Path) -> None:
    with pytest.raises(RefusedError, match="two files named"):
        _with_parents(tmp_path, *parents).ask("clone-vm", vm="WEB", name="COPY")


def test_new_disk_with_the_name_of_a_parent_warns(tmp_path: Path) -> None:
    lab = _with_parents(tmp_path, r"A\base.vhdx")
    lab.fork().ask("clone-vm", vm="WEB", name="COPY")
    lab.ask("add-disks", vm="WEB", disks=[{"kind": "dynamic", "name": "base", "size": "1 GB", "volume": "Volume1"}])
    assert any("two files named base.vhdx" in str(warning) for warning in lab.warnings)


@pytest.mark.parametrize("flag", [{}, {"SupportPersistentReservations": False}])
def test_vhd_set_is_shared_whatever_its_flag_says(flag: Json, tmp_path: Path) -> None:
    inventory = full_inventory()
    for name in ("WEB", "DYN"):
        vm_in(inventory, name)["HardDrives"].append(disk_entry(rf"{VOLUME}\Guests\quorum.vhds", 1, **flag))
    lab = imported(inventory, tmp_path)
    first, second = (lab.world.cluster.vms[VmId(vm)].disks[1] for vm in (1, 2))
    assert first.key == second.key
    with pytest.raises(RefusedError, match="shared disk"):
        lab.ask("take-snapshot", vm="WEB")


@pytest.mark.parametrize("network", ["Net0", "LAN"])
def test_refusal_names_the_switch_that_no_node_has(network: str, tmp_path: Path) -> None:
    inventory = full_inventory()
    inventory["networks"][0]["Name"] = network
    for interface in inventory["networkInterfaces"]:
        interface["Network"] = network
    vm_in(inventory, "WEB")["NetworkAdapters"][0]["SwitchName"] = "Gone"
    vm_in(inventory, "DYN")["NetworkAdapters"][0]["SwitchName"] = "lan"
    lab = imported(inventory, tmp_path)
    with pytest.raises(RefusedError, match="YEW has no virtual switch named Gone"):
        lab.ask("live-migrate", vm="WEB", to="YEW")
    lab.ask("live-migrate", vm="DYN", to="YEW")


def test_node_whose_switches_were_not_read_may_have_it(tmp_path: Path) -> None:
    inventory = full_inventory()
    vm_in(inventory, "WEB")["NetworkAdapters"][0]["SwitchName"] = "Gone"
    del inventory["hosts"][2]["Switches"]
    lab = imported(inventory, tmp_path)
    lab.ask("live-migrate", vm="WEB", to="YEW")
    lab.run_until_idle()
    assert lab.world.cluster.vms[WEB].owner == 2
    assert lab.world.cluster.vms[WEB].assigned_bytes == 8 * GIB


@pytest.mark.parametrize(
    ("health", "last_cycle", "state", "title"),
    [
        ("Normal", "2026-12-01T08:59:40Z", ReplicationState.REPLICATING, None),
        ("Normal", "2026-11-20T09:00:00Z", ReplicationState.REPLICATING, "WEB's replica is 11 days old"),
        ("Critical", "2026-12-01T08:59:40Z", None, "The replication of WEB isn't healthy"),
        ("Warning", None, ReplicationState.NOT_STARTED, "The replication of WEB has never started"),
    ],
)
def test_replication_that_has_had_a_cycle_has_started(
    health: str, last_cycle: str | None, state: ReplicationState | None, title: str | None, tmp_path: Path
) -> None:
    inventory = full_inventory()
    vm_in(inventory, "WEB").update(
        ReplicationMode="Primary",
        ReplicationState="WaitingForInitialReplication",
        ReplicationHealth=health,
        Replication={"LastReplicationTime": last_cycle, "ReplicationFrequencySec": 300},
    )
    cluster = imported(inventory, tmp_path).world.cluster
    replication = cluster.vms[WEB].protection.replication
    assert replication is not None
    assert replication.state is state
    assert [finding.title for finding in replication_findings(cluster)] == ([title] if title else [])
