"""Affinity rules and start order of a real cluster: read, written, and kept when the cluster is read again."""

import json
from pathlib import Path
from typing import Any

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.failover import (
    AffinityKind,
    AffinityRule,
    AffinityRules,
    GroupSet,
    GroupSets,
    StartupSetting,
)
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.values.ids import VmId, VolumeId
from hvgui.exchange.inventory.anonymizing import anonymize_inventory
from hvgui.exchange.inventory.imported import ImportedInventory
from hvgui.exchange.inventory.reading import read_inventory
from hvgui.exchange.inventory.writing import inventory_of
from hvgui.lab.importing.reimport import with_lab_settings
from tests.harness.clusters.small_cluster import small_record, small_vm

VMS = VmId(0), VmId(1), VmId(2)
RULES = AffinityRules(
    (
        AffinityRule("Apart", AffinityKind.DIFFERENT_NODE, VMS[:2]),
        AffinityRule("Near its disks", AffinityKind.SAME_NODE, VMS[2:], (VolumeId(0),), enabled=False),
    ),
    enforces_classes=True,
)
SETS = GroupSets(
    (
        GroupSet("Base", VMS[:2], (), StartupSetting.ONLINE, 1, 45.0, is_global=True),
        GroupSet("Web", VMS[2:], ("Base",)),
    )
)


def record(profile: str = "2022") -> ClusterRecord:
    vms = tuple(small_vm(number) for number in range(3))
    return replace(small_record(vms, profile=PROFILES[profile]), affinity=RULES, group_sets=SETS)


def read(value: Any, folder: Path) -> ImportedInventory:
    path = folder / "inventory.json"
    path.write_text(json.dumps(value), encoding="utf-8")
    return read_inventory(path)


def test_rules_and_sets_round_trip(tmp_path: Path) -> None:
    imported = read(inventory_of(record()), tmp_path)
    assert (imported.record.affinity, imported.record.group_sets) == (RULES, SETS)


def test_live_migration_networks_of_hosts_round_trip(tmp_path: Path) -> None:
    cluster = record()
    networks = tuple(replace(one, address=f"10.{one.id}.0.0") for one in cluster.networks)
    accepting = (None, (networks[1].id,), ())
    nodes = tuple(
        replace(node, migration_networks=accepted)
        for node, accepted in zip(small_record((), 3).nodes, accepting, strict=True)
    )
    value = inventory_of(
        replace(cluster, nodes=nodes, networks=networks, vms=(), affinity=AffinityRules(), group_sets=GroupSets())
    )
    assert tuple(node.migration_networks for node in read(value, tmp_path).record.nodes) == accepting
    hidden = anonymize_inventory(tmp_path / "inventory.json")[0].decode()
    assert "10.1.0.0" not in hidden
    assert tuple(node.migration_networks for node in read(json.loads(hidden), tmp_path).record.nodes) == accepting


def test_older_inventories_and_releases_have_no_rules(tmp_path: Path) -> None:
    value = inventory_of(record())
    del value["affinityRules"], value["groupSets"]
    without = read(value, tmp_path)
    assert (without.record.affinity.rules, without.record.group_sets) == ((), GroupSets())
    older = read(inventory_of(record("2019")), tmp_path).record
    assert (older.affinity.rules, older.group_sets) == ((), SETS)


def test_each_unsupported_rule_gives_one_finding(tmp_path: Path) -> None:
    value: Any = inventory_of(record())
    value["affinityRules"] = [
        {"Name": "Odd", "RuleType": "Sideways", "Groups": ["VM00"]},
        {"Name": "Files", "RuleType": 4, "Groups": ["VM00", "File server"], "Enabled": 1},
        {"Name": "files", "RuleType": 4, "Groups": []},
        {"RuleType": 4},
    ]
    value["groupSets"] = [
        {"Name": "A", "GroupNames": "VM00", "ProviderNames": ["C"]},
        {"Name": "B", "GroupNames": ["VM01", "VM00"], "ProviderNames": "A"},
        {"Name": "C", "GroupNames": [], "ProviderNames": ["B", "Gone"], "StartupCount": 0},
        {"Name": "G", "ProviderNames": ["A"], "IsGlobal": True},
    ]
    imported = read(value, tmp_path)
    assert imported.record.affinity.rules == (AffinityRule("Files", AffinityKind.DIFFERENT_NODE, (VmId(0),)),)
    sets = imported.record.group_sets.sets
    assert [one.vms for one in sets] == [(VmId(0),), (VmId(1),), (), ()]
    assert sum(len(one.after) for one in sets) == 2
    told = [str(finding) for finding in imported.findings]
    for sentence in (
        "affinityRules[0]: The affinity rule Odd has the type 'Sideways', which is unknown. It was left out.",
        "Files: It lists roles that aren't virtual machines in this inventory. These roles were left out.",
        "affinityRules[2]: files is listed twice. The second one was left out.",
        "affinityRules[3]: This entry has no name. It was left out.",
        "G: This set has a circular dependency. Its dependencies were left out.",
    ):
        assert sum(sentence in one for one in told) == 1, (sentence, told)


@pytest.mark.slow
def test_rules_of_the_lab_only_stay_if_the_new_reading_has_not_listed_any(tmp_path: Path) -> None:
    # Numbered VMs on one node would be a finding, and a rule for them its fix.
    lab = replace(record(), vms=tuple(replace(vm, name="ABC"[vm.id]) for vm in record().vms))
    without = inventory_of(replace(lab, affinity=AffinityRules(), group_sets=GroupSets()))
    unread = {name: section for name, section in without.items() if name not in ("affinityRules", "groupSets")}
    kept = with_lab_settings(read(unread, tmp_path).record, lab)
    assert (kept.affinity, kept.group_sets) == (RULES, SETS)
    listed = with_lab_settings(read(unread | {"affinityRules": [], "groupSets": []}, tmp_path).record, lab)
    assert (listed.affinity.rules, listed.group_sets) == ((), GroupSets())
    fresh = with_lab_settings(read(inventory_of(lab), tmp_path).record, listed)
    assert (fresh.affinity, fresh.group_sets) == (RULES, SETS)
