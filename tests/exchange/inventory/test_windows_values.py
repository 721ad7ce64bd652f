"""Values in the shapes that Windows gives them: single addresses, plain CSVFS, soft rules and locked roles."""

import json
from pathlib import Path
from typing import Any

import pytest

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.failover import AffinityKind
from hvgui.cluster.records.gaps import BadState, Question
from hvgui.cluster.records.storage import FileSystem
from hvgui.cluster.rules.knowledge.gaps import doubts
from hvgui.cluster.rules.reported_faults import vms_with
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.exchange.inventory.anonymizing import anonymize_inventory
from hvgui.exchange.inventory.merging.merge import merged_inventory
from hvgui.exchange.inventory.writing import inventory_of
from hvgui.real_cluster.practice.definition import practice_record
from hvgui.requests.checks.migration.host_rules import is_held
from hvgui.requests.core.problems import Severity, is_unknown
from hvgui.requests.failover.affinity import SetAffinityRule
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import MoveVm, QuickMigrate
from hvgui.requests.nodes.pause_and_drain import DrainNode
from tests.harness.inventories.read_in_full import full_inventory, imported
from tests.harness.inventories.withheld_facts import BYSTANDER, RUNNING_VM, SOURCE, TARGET, cluster_of, sound_inventory

Json = dict[str, Any]
SHOP = VmId(0)
PINE, FIR = NodeId(0), NodeId(1)


def accepting(*subnets: str) -> Json:
    """Return an inventory whose first host has 10.7.0.1 in network 0, and 10.7.1.1 and fd00::1 in network 1."""
    inventory = sound_inventory()
    host = inventory["hosts"][0]
    host["VMHost"]["UseAnyNetworkForMigration"] = False
    host["MigrationNetworks"] = [{"Subnet": subnet} for subnet in subnets]
    host["Adapters"][1]["IPAddress"].append("fd00::1")
    return inventory


@pytest.mark.parametrize(
    ("subnet", "networks"),
    [
        ("10.7.1.1/32", (1,)),
        ("10.7.1.1", (1,)),
        ("10.7.1.0/24", (1,)),
        ("10.7.0.0/16", (0, 1)),
        ("fd00::1/128", (1,)),
        ("10.7.1.0", (1,)),
        ("10.7.1.2/32", ()),
        ("10.7.1.128/25", ()),
        ("nonsense", ()),
    ],
)
def test_host_accepts_migrations_where_an_entry_covers_its_address(subnet: str, networks: tuple[int, ...]) -> None:
    assert cluster_of(accepting(subnet)).nodes[PINE].migration_networks == networks


def test_subnet_that_has_only_the_start_of_a_network_covers_no_node_beyond_it() -> None:
    inventory = accepting("10.7.1.0/25")
    inventory["networkInterfaces"][2]["Address"] = "10.7.1.200"
    assert cluster_of(inventory).nodes[PINE].migration_networks == ()


def test_single_address_finds_its_network_without_interfaces() -> None:
    inventory = accepting("10.7.1.1/32") | {"networkInterfaces": []}
    assert cluster_of(inventory).nodes[PINE].migration_networks == (1,)


def partition_in(inventory: Json) -> Json:
    partition: Json = inventory["sharedVolumes"][0]["SharedVolumeInfo"][0]["Partition"]
    return partition


@pytest.mark.parametrize(
    ("kind", "reason", "expected"),
    [
        (None, "NotFileSystemRedirected", None),
        (0, "NotFileSystemRedirected", None),
        (32768, "NotFileSystemRedirected", FileSystem.NTFS),
        (32769, "NotFileSystemRedirected", FileSystem.REFS),
        ("CSVFS_ReFS", "NotFileSystemRedirected", FileSystem.REFS),
        (None, "UserRequest, FileSystemReFs", FileSystem.REFS),
        (None, 32, FileSystem.REFS),
    ],
)
def test_file_system_below_csvfs_is_learned(kind: object, reason: object, expected: FileSystem | None) -> None:
    inventory = sound_inventory()
    partition_in(inventory).update(FileSystem="CSVFS", FileSystemType=kind)
    inventory["volumeStates"][0]["FileSystemRedirectedIOReason"] = reason
    volumes = cluster_of(inventory).volumes.values()
    assert [volume.file_system for volume in volumes] == [expected, None, None]


def test_practice_cluster_gives_file_systems_as_windows_does() -> None:
    partition = partition_in(inventory_of(practice_record()))
    assert (partition["FileSystem"], partition["FileSystemType"]) == ("CSVFS", "CSVFS_NTFS")


def kept_apart(inventory: Json, *vms: str, soft: int | None) -> Json:
    rule = {"Name": "Apart", "RuleType": "DifferentNode", "Groups": vms, "Enabled": 1, "SoftAntiAffinity": soft}
    return inventory | {"affinityRules": [rule]}


@pytest.mark.parametrize("kind", [LiveMigrate, QuickMigrate, MoveVm])
@pytest.mark.parametrize(("soft", "severity"), [(1, Severity.WARNING), (0, Severity.BLOCKER), (None, Severity.BLOCKER)])
def test_only_a_strict_rule_refuses_a_move(kind: type[MoveVm], soft: int | None, severity: Severity) -> None:
    cluster = cluster_of(kept_apart(sound_inventory("2025"), RUNNING_VM, BYSTANDER, soft=soft))
    problems = kind(SHOP, FIR).check(cluster)
    assert [problem.severity for problem in problems if "Apart" in problem.message] == [severity]


@pytest.mark.parametrize("request_name", ["drain-node", "crash-node"])
def test_soft_rule_gives_way_when_no_other_node_is_left(request_name: str, tmp_path: Path) -> None:
    lab = imported(kept_apart(sound_inventory("2025"), RUNNING_VM, BYSTANDER, soft=1), tmp_path)
    lab.ask(request_name, node=SOURCE)
    lab.run(seconds=600)
    shop = lab.world.cluster.vms[SHOP]
    assert (shop.is_running, lab.world.cluster.nodes[shop.owner].name) == (True, TARGET)


@pytest.mark.parametrize("request_name", ["drain-node", "crash-node"])
@pytest.mark.parametrize(("taken", "free"), [("OAK", "YEW"), ("YEW", "OAK")])
def test_soft_rule_is_kept_if_possible(request_name: str, taken: str, free: str, tmp_path: Path) -> None:
    inventory = full_inventory()
    inventory["vms"][0] |= {"State": "Off", "MemoryAssigned": 0}
    inventory["groups"][0]["State"] = "Offline"
    inventory["vms"][2]["ComputerName"] = taken
    inventory["groups"][2]["OwnerNode"] = taken
    inventory["groups"][1]["PreferredOwners"] = [taken]
    lab = imported(kept_apart(inventory, "WEB", "DYN", soft=1), tmp_path)
    lab.ask(request_name, node="ELM")
    lab.run(seconds=600)
    cluster = lab.world.cluster
    assert cluster.nodes[cluster.vms[VmId(1)].owner].name == free


def test_changed_rule_stays_soft_while_it_keeps_apart() -> None:
    (rule,) = cluster_of(kept_apart(sound_inventory("2025"), RUNNING_VM, BYSTANDER, soft=1)).affinity.rules
    assert SetAffinityRule("Apart", vms=(SHOP,)).rule(rule).is_soft
    assert not SetAffinityRule("Apart", AffinityKind.SAME_NODE).rule(rule).is_soft


@pytest.mark.parametrize(("lock", "is_locked"), [(None, False), (0, False), (1, True), (2, True), (True, True)])
def test_locked_role_makes_its_moves_and_drains_unknown(lock: object, is_locked: bool) -> None:
    inventory = sound_inventory("2025")
    inventory["groups"][0]["LockedFromMoving"] = lock
    cluster = cluster_of(inventory)
    for request in (LiveMigrate(SHOP, FIR), QuickMigrate(SHOP, FIR), MoveVm(SHOP, FIR), DrainNode(PINE)):
        unknown = [problem for problem in request.check(cluster) if is_unknown(problem)]
        assert ["locked from moving" in problem.message for problem in unknown] == [True] * is_locked
    assert not any(map(is_unknown, DrainNode(FIR).check(cluster)))
    assert bool(doubts(cluster, Question.DRAIN)) is is_locked
    assert not doubts(cluster, Question.FAILOVER)
    assert is_held(cluster, cluster.vms[SHOP]) is is_locked


def with_all_shapes() -> Json:
    inventory = kept_apart(accepting("10.7.1.1/32"), RUNNING_VM, BYSTANDER, soft=1)
    inventory["cluster"]["ClusterFunctionalLevel"] = 11
    for host in inventory["hosts"]:
        host["OperatingSystem"]["Version"] = "10.0.20348"
    inventory["groups"][0]["LockedFromMoving"] = 1
    partition_in(inventory)["FileSystemType"] = 32769
    return inventory


def assert_all_shapes(cluster: Cluster) -> None:
    assert cluster.nodes[PINE].migration_networks == (1,)
    assert next(iter(cluster.volumes.values())).file_system is FileSystem.REFS
    assert [rule.is_soft for rule in cluster.affinity.rules] == [True]
    assert vms_with(cluster, BadState.ROLE_LOCKED) == {SHOP}


def test_written_inventory_has_the_shapes_of_windows() -> None:
    written: Json = inventory_of(cluster_of(with_all_shapes()).record())
    assert written["hosts"][0]["MigrationNetworks"] == [{"Subnet": "10.7.1.1/32"}]
    assert partition_in(written)["FileSystem"] == "CSVFS"
    del written["faults"]
    assert_all_shapes(cluster_of(written))


def test_anonymized_inventory_keeps_them(tmp_path: Path) -> None:
    source = tmp_path / "wood.json"
    source.write_text(json.dumps(with_all_shapes()), encoding="utf-8")
    content, _ = anonymize_inventory(source)
    anonymous = json.loads(content)
    anonymous.pop("faults", None)
    assert_all_shapes(cluster_of(anonymous))


def test_file_system_is_kept_when_its_query_fails_later() -> None:
    known = with_all_shapes()
    later = with_all_shapes() | {"collected": "2026-11-03T08:00:00Z"}
    later["problems"] = [{"where": f"{SOURCE}: file systems", "message": "Access is denied."}]
    del partition_in(later)["FileSystemType"]
    merged = merged_inventory(json.dumps(known).encode(), json.dumps(later).encode())
    assert_all_shapes(cluster_of(json.loads(merged)))
