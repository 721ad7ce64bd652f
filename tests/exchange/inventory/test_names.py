"""Quirks of real clusters: names of roles and volumes, and numbers that changed between releases."""

import json
from pathlib import Path
from typing import Any

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.balancing import AutoBalancer, BalancerLevel, BalancerMode
from hvgui.cluster.records.failover import UNTIL_CLEARED_SECONDS, AffinityRules, ResiliencyLevel, ResiliencySettings
from hvgui.cluster.records.nodes import InstallationOption, Node, NodeState
from hvgui.cluster.records.quorum import QuorumModel
from hvgui.cluster.records.settings import MigrationSettings
from hvgui.cluster.records.vm_settings import CheckpointType
from hvgui.cluster.releases.profiles import PROFILES, Transport
from hvgui.cluster.rules.knowledge.record_fact_sources import may_lack_components
from hvgui.cluster.values.ids import NetworkId
from hvgui.exchange.building.samples import sample
from hvgui.exchange.inventory.imported import ImportedInventory
from hvgui.exchange.inventory.reading import read_inventory
from hvgui.exchange.inventory.writing import inventory_of
from hvgui.requests.checks.migration.migration_checks import live_migration_limit

GUID = "a1b2c3d4-0001-4000-8000-000000000001"
XEON = {"Name": "Intel(R) Xeon(R) Gold 6230 CPU @ 2.10GHz", "Manufacturer": "GenuineIntel", "NumberOfCores": 20}


def read(folder: Path, **sections: Any) -> ImportedInventory:
    base: dict[str, Any] = {
        "format": "hvgui-inventory",
        "version": 1,
        "cluster": {"Name": "PROD", "ClusterFunctionalLevel": 10},
        "nodes": [{"Name": "N1", "State": 0}],
        "vms": [{"ComputerName": "N1", "Name": "SQL01", "Id": GUID, "State": "Running", "MemoryStartup": 2**30}],
    }
    path = folder / "inventory.json"
    path.write_text(json.dumps({**base, **sections}), encoding="utf-8")
    return read_inventory(path)


def first_node(folder: Path, member: dict[str, Any] | None = None, **host: Any) -> Node:
    nodes = [{"Name": "N1", "State": 0, **(member or {})}]
    return read(folder, nodes=nodes, hosts=[{"ComputerName": "N1", **host}]).record.nodes[0]


def test_roles_and_shared_volumes_keep_their_cluster_names(tmp_path: Path) -> None:
    role = "SCVMM SQL01 Resources"
    record = read(
        tmp_path,
        groups=[{"Name": role, "GroupType": "VirtualMachine", "OwnerNode": "N1", "State": "Online"}],
        resources=[{"Name": "SCVMM SQL01", "ResourceType": "Virtual Machine", "OwnerGroup": role, "VmId": GUID}],
        sharedVolumes=[
            {
                "Name": "Cluster Virtual Disk (A)",
                "OwnerNode": "N1",
                "SharedVolumeInfo": [{"FriendlyVolumeName": "C:\\ClusterStorage\\Fast", "Partition": {"Size": 2**40}}],
            }
        ],
    ).record
    assert (record.vms[0].name, record.vms[0].role_name) == ("SQL01", role)
    assert (record.volumes[0].name, record.luns[record.volumes[0].lun].name) == ("Fast", "Cluster Virtual Disk (A)")
    written: Any = inventory_of(record)
    assert written["groups"][0]["Name"] == written["resources"][0]["OwnerGroup"] == role
    assert written["sharedVolumes"][0]["Name"] == "Cluster Virtual Disk (A)"


@pytest.mark.parametrize(
    ("level", "told", "witness", "meant"),
    [
        (10, 1, "", QuorumModel.NODE_MAJORITY),
        (10, 1, "File Share Witness", QuorumModel.NODE_AND_SHARE),
        (12, 2, "Cluster Disk 1", QuorumModel.DISK_ONLY),
        (8, 1, "", QuorumModel.NODE_MAJORITY),
        (8, 2, "Cluster Disk 1", QuorumModel.NODE_AND_DISK),
    ],
)
def test_quorum_type_numbers_changed_in_2016(
    level: int, told: int, witness: str, meant: QuorumModel, tmp_path: Path
) -> None:
    cluster = {"Name": "PROD", "ClusterFunctionalLevel": level}
    quorum = {"QuorumType": told, "QuorumResource": witness}
    assert read(tmp_path, cluster=cluster, quorum=quorum).record.quorum.model is meant


@pytest.mark.parametrize(("heartbeat", "is_doubted"), [(1, False), (2, True), (4, False), (5, False), (6, False)])
def test_heartbeat_values(heartbeat: int, is_doubted: bool, tmp_path: Path) -> None:
    vm = {"ComputerName": "N1", "Name": "SQL01", "Id": GUID, "State": 2, "MemoryStartup": 2**30, "Heartbeat": heartbeat}
    (imported,) = read(tmp_path, vms=[vm]).record.vms
    assert imported.guest.integration_components
    assert may_lack_components(imported) is is_doubted


@pytest.mark.parametrize(
    ("processor", "has_slat"),
    [
        ("Intel(R) Xeon(R) Gold 6230 CPU @ 2.10GHz", True),
        ("Intel(R) Xeon(R) CPU           E5440  @ 2.83GHz", False),
        ("Intel(R) Xeon(R) Something of tomorrow", True),
    ],
)
def test_slat_is_detected_from_the_processor_because_hyper_v_hides_it(
    processor: str, has_slat: bool, tmp_path: Path
) -> None:
    socket = {**XEON, "Name": processor, "SecondLevelAddressTranslationExtensions": False}
    assert first_node(tmp_path, Processors=[socket]).processor.slat is has_slat


@pytest.mark.parametrize(
    ("sku", "kind", "option"),
    [
        (8, "Server Core", InstallationOption.CORE),
        (7, "Server", InstallationOption.FULL),
        (13, None, InstallationOption.CORE),
    ],
)
def test_server_core_is_detected_from_the_registry(
    sku: int, kind: str | None, option: InstallationOption, tmp_path: Path
) -> None:
    system = {"OperatingSystemSKU": sku, "InstallationType": kind}
    assert first_node(tmp_path, OperatingSystem=system).installation.option is option


@pytest.mark.parametrize(
    ("told", "isolated", "quarantined"),
    [
        (1, 0, None),
        (2, None, 0),
        ("Isolated", 0, None),
        ("Quarantined", None, 0),
        ("Isolated, Quarantined, DrainCompleted", 0, 0),
    ],
)
def test_cut_off_node_is_isolated_or_quarantined(
    told: int | str, isolated: int | None, quarantined: int | None, tmp_path: Path
) -> None:
    """Its period restarts when the lab is created. Without a period, it would be back within seconds."""
    node = first_node(tmp_path, {"State": "Up", "StatusInformation": told})
    (tmp_path / "again.json").write_text(json.dumps(inventory_of(read_inventory(tmp_path / "inventory.json").record)))
    for one in (node, read_inventory(tmp_path / "again.json").record.nodes[0]):
        assert (one.state, one.isolated_since_ns, one.quarantined_until_ns) == (
            NodeState.ISOLATED,
            isolated,
            quarantined,
        )


@pytest.mark.parametrize("told", [0, 8, "Normal", "DrainCompleted"])
def test_other_status_information_leaves_node_state_unchanged(told: int | str, tmp_path: Path) -> None:
    assert first_node(tmp_path, {"State": "Paused", "StatusInformation": told}).state is NodeState.PAUSED


def test_settings_of_2016_and_later_round_trip(tmp_path: Path) -> None:
    before = replace(
        sample("small-business"),
        profile=PROFILES["2019"],
        migration=MigrationSettings(Transport.SMB, 4, 3, 0.5, 3001, (NetworkId(1), NetworkId(0))),
        resiliency=ResiliencySettings(ResiliencyLevel.SPECIAL_HEARTBEAT, 10.0, 5, 600.0),
        auto_balancer=AutoBalancer(BalancerMode.ON_JOIN, BalancerLevel.HIGH),
        affinity=AffinityRules(enforces_classes=True),
    )
    first = replace(before.vms[0], version=8.0, checkpoints=CheckpointType.PRODUCTION_ONLY)
    (tmp_path / "new.json").write_text(json.dumps(inventory_of(replace(before, vms=(first, *before.vms[1:])))))
    after = read_inventory(tmp_path / "new.json").record
    assert (after.migration, after.resiliency, after.auto_balancer, after.affinity) == (
        before.migration,
        before.resiliency,
        before.auto_balancer,
        before.affinity,
    )
    assert [(vm.version, vm.checkpoints) for vm in after.vms[:2]] == [
        (8.0, CheckpointType.PRODUCTION_ONLY),
        (0.0, None),
    ]


@pytest.mark.parametrize(
    ("level", "of_cluster", "counts"), [(10, None, 4), (11, 1, 1), (11, 2, 2), (11, None, 4), (12, 1, 1)]
)
def test_live_migration_limit_comes_from_hosts_unless_the_cluster_sets_it(
    level: int, of_cluster: int | None, counts: int, tmp_path: Path
) -> None:
    """A 2022 cluster has this setting from the September 2022 update on. It then overrides the hosts' settings."""
    host = {"ComputerName": "N1", "VMHost": {"MaximumVirtualMachineMigrations": 4}}
    about = {"Name": "PROD", "ClusterFunctionalLevel": level, "MaximumParallelMigrations": of_cluster}
    record = read(tmp_path, cluster=about, hosts=[host]).record
    assert live_migration_limit(Cluster(record), record.nodes[0].id) == counts


@pytest.mark.parametrize(
    ("about", "category", "share"),
    [
        ({"ClusterFunctionalLevel": 10}, 2, 0.4),
        ({"ClusterFunctionalLevel": 10}, "LiveMigration", 0.4),
        ({"ClusterFunctionalLevel": 10}, 1, None),
        ({"ClusterFunctionalLevel": 11, "SetSMBBandwidthLimit": 1, "SMBBandwidthLimitFactor": 5000}, 2, 0.5),
        ({"ClusterFunctionalLevel": 11, "SetSMBBandwidthLimit": 0, "SMBBandwidthLimitFactor": 2500}, 2, 0.4),
    ],
)
def test_smb_bandwidth_limit_comes_from_hosts_unless_the_cluster_sets_it(
    about: dict[str, Any], category: int | str, share: float | None, tmp_path: Path
) -> None:
    """Set-SmbBandwidthLimit is the only way up to 2019. The host has 10 Gbit/s."""
    host = {
        "ComputerName": "N1",
        "Adapters": [{"IPAddress": ["10.0.0.1"], "Speed": 10**10}],
        "SmbBandwidthLimits": [{"Category": category, "BytesPerSecond": 500_000_000}],
    }
    record = read(
        tmp_path,
        cluster={"Name": "PROD", **about},
        hosts=[host],
        networks=[{"Name": "LAN", "Role": 3, "Address": "10.0.0.0"}],
        networkInterfaces=[{"Node": "N1", "Network": "LAN", "Address": "10.0.0.1", "State": "Up"}],
    ).record
    assert record.migration.smb_limit_share == share


def test_sites_are_recognized_by_name_and_by_number(tmp_path: Path) -> None:
    domains = [
        {"Name": "North", "Type": 1000},
        {"Name": "Rack", "Type": "Rack", "ParentName": "North"},
        {"Name": "N1", "Type": 4000, "ParentName": "Rack"},
    ]
    assert read(tmp_path, faultDomains=domains).record.nodes[0].place == "North, Rack"


def test_platform_defaults_are_not_stored_as_cluster_settings(tmp_path: Path) -> None:
    """The collector's output for a 2019 cluster with default settings."""
    cluster = {
        "Name": "PROD",
        "ClusterFunctionalLevel": 10,
        "ResiliencyLevel": 2,
        "ResiliencyDefaultPeriod": 240,
        "QuarantineThreshold": 3,
        "QuarantineDuration": 7200,
    }
    host = {"ComputerName": "N1", "VMHost": {"VirtualMachineMigrationPerformanceOption": "Compression"}}
    vm = {"ComputerName": "N1", "Name": "SQL01", "Id": GUID, "State": 2, "MemoryStartup": 2**30, "Version": "9.0"}
    record = read(tmp_path, cluster=cluster, hosts=[host], vms=[{**vm, "CheckpointType": "Production"}]).record
    assert (record.migration, record.resiliency) == (MigrationSettings(), ResiliencySettings())
    assert (record.vms[0].version, record.vms[0].checkpoints) == (0.0, None)


def test_indefinite_quarantine_is_read(tmp_path: Path) -> None:
    """`QuarantineDuration` 0xFFFFFFFF: until an administrator clears it."""
    cluster = {"Name": "PROD", "ClusterFunctionalLevel": 11, "QuarantineDuration": 4_294_967_295}
    assert read(tmp_path, cluster=cluster).record.resiliency.quarantine_seconds == UNTIL_CLEARED_SECONDS


@pytest.mark.parametrize("told", ["South", ["South"], ["South", "North"]])
def test_a_role_prefers_the_first_of_its_sites(told: str | list[str], tmp_path: Path) -> None:
    """Get-ClusterGroup returns a list."""
    role = {"Name": "SQL01", "GroupType": 111, "OwnerNode": "N1", "State": 0, "PreferredSite": told}
    assert read(tmp_path, groups=[role]).record.vms[0].preferred_site == "South"
