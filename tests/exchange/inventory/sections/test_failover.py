"""Quorum, heartbeat and failover settings in inventories, as hvgui writes them and as the cmdlets return them."""

import json
from pathlib import Path

import msgspec
import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.events import Level
from hvgui.cluster.records.quorum import HeartbeatSettings, QuorumModel, QuorumSettings
from hvgui.cluster.records.storage import Lun, LunUse
from hvgui.cluster.records.vms import Failback, FailoverPolicy, Priority
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.values.ids import LunId, NodeId, SanId
from hvgui.cluster.values.units import GIB
from hvgui.exchange.building.samples import sample
from hvgui.exchange.inventory.anonymizing import anonymize_inventory
from hvgui.exchange.inventory.imported import ImportedInventory
from hvgui.exchange.inventory.reading import read_inventory
from hvgui.exchange.inventory.writing import inventory_of
from tests.harness.engine.site_labs import SOUTH, stored, two_sites
from tests.harness.inventories.written_inventory import write_inventory

SHARE = "\\\\fs\\witness"


def _round_trip(record: ClusterRecord, folder: Path) -> ClusterRecord:
    write_inventory(record, folder / "inventory.json")
    imported = read_inventory(folder / "inventory.json")
    assert not [finding for finding in imported.findings if finding.severity > Level.INFORMATION]
    return imported.record


def _with(folder: Path, *, cluster: object = None, quorum: object = None, group: object = None) -> ImportedInventory:
    """The small business's inventory with these sections, or the first group's properties, replaced."""
    value = inventory_of(sample("small-business"))
    value["cluster"].update(cluster or {})  # type: ignore[union-attr, call-overload, arg-type]
    if quorum is not None:
        value["quorum"] = quorum  # type: ignore[assignment]
    value["groups"][0].update(group or {})  # type: ignore[index, union-attr, call-overload, arg-type]
    (folder / "changed.json").write_text(json.dumps(value))
    return read_inventory(folder / "changed.json")


def _warnings(imported: ImportedInventory) -> list[str]:
    return [finding.sentence for finding in imported.findings if finding.severity is Level.WARNING]


@pytest.mark.slow(but=["Node Majority"])
@pytest.mark.parametrize("model", list(QuorumModel), ids=lambda one: one.value)
def test_quorum_model_witness_heartbeats_and_policies_round_trip(model: QuorumModel, tmp_path: Path) -> None:
    before = sample("small-business")
    disk = LunId(len(before.luns))
    before = replace(before, luns=(*before.luns, Lun(disk, "Witness", SanId(0), GIB, LunUse.WITNESS, NodeId(0))))
    settings = QuorumSettings(
        model,
        disk if model.needs_disk else None,
        SHARE if model is QuorumModel.NODE_AND_SHARE else "",
    )
    policy = FailoverPolicy(3, 12.0, Failback.BETWEEN_HOURS, 22, 5)
    first = replace(
        before.vms[0],
        failover=policy,
        anti_affinity=("dc", "ha"),
        preferred_owners=(NodeId(1), NodeId(0)),
        priority=Priority.HIGH,
    )
    second = replace(before.vms[1], failover=FailoverPolicy(failback=Failback.IMMEDIATELY))
    beat = HeartbeatSettings(500, 8, 2000, 9)
    before = replace(before, vms=(first, second, *before.vms[2:]), quorum=settings, heartbeat=beat)
    after = _round_trip(before, tmp_path)
    assert after.quorum == settings
    assert after.heartbeat == beat
    assert [vm.failover for vm in after.vms[:3]] == [policy, second.failover, FailoverPolicy()]
    assert (after.vms[0].anti_affinity, after.vms[0].preferred_owners) == (("dc", "ha"), (NodeId(1), NodeId(0)))
    assert after.vms[0].priority is Priority.HIGH


@pytest.mark.slow
def test_votes_follow_the_platform(tmp_path: Path) -> None:
    before = sample("small-business")
    nodes = (replace(before.nodes[0], has_vote=False), *before.nodes[1:])
    assert [node.has_vote for node in _round_trip(replace(before, nodes=nodes), tmp_path).nodes] == [False, True, True]
    today = replace(before, nodes=nodes, profile=PROFILES["2022"])
    write_inventory(today, tmp_path / "today.json")
    imported = read_inventory(tmp_path / "today.json")
    assert [node.has_vote for node in imported.record.nodes] == [False, True, True]
    # Dynamic quorum takes no vote from one of three nodes.
    assert [finding.where for finding in imported.findings if finding.severity > Level.INFORMATION] == ["HV01"]


def test_files_without_these_sections_still_read(tmp_path: Path) -> None:
    value = inventory_of(sample("small-business"))
    del value["quorum"]
    for section in ("groups", "nodes"):
        for row in value[section]:  # type: ignore[union-attr]
            for key in ("AntiAffinityClassNames", "FailoverThreshold", "FailoverPeriod", "NodeWeight", "DynamicWeight"):
                row.pop(key, None)  # type: ignore[union-attr, call-arg, arg-type]
    for key in ("DynamicQuorum", "SameSubnetDelay", "SameSubnetThreshold", "CrossSubnetDelay", "CrossSubnetThreshold"):
        del value["cluster"][key]  # type: ignore[union-attr, call-overload, arg-type]
    (tmp_path / "old.json").write_text(json.dumps(value))
    imported = read_inventory(tmp_path / "old.json")
    assert _warnings(imported) == []
    assert imported.record.quorum == QuorumSettings()
    assert imported.record.heartbeat == HeartbeatSettings()


@pytest.mark.slow(but=["quorum0-QuorumModel.NODE_MAJORITY-"])
@pytest.mark.parametrize(
    ("quorum", "model", "said"),
    [
        ({"QuorumType": "Majority", "QuorumResource": ""}, QuorumModel.NODE_MAJORITY, ""),
        (
            {"QuorumType": "Majority", "QuorumResource": "File Share Witness", "SharePath": SHARE},
            QuorumModel.NODE_AND_SHARE,
            "",
        ),
        ({"QuorumType": "Majority", "QuorumResource": "Cloud Witness"}, QuorumModel.NODE_AND_CLOUD, ""),
        ({"QuorumType": "NodeMajority"}, QuorumModel.NODE_MAJORITY, ""),
        ({"QuorumType": 4, "QuorumResource": "Nowhere"}, QuorumModel.DISK_ONLY, "isn't a cluster disk"),
        ({"QuorumType": "Committee"}, None, "is 'Committee', which is unknown"),
    ],
)
def test_get_cluster_quorum_output_is_read(
    quorum: dict[str, object], model: QuorumModel | None, said: str, tmp_path: Path
) -> None:
    imported = _with(tmp_path, quorum=quorum)
    assert imported.record.quorum.model is model
    assert any(said in finding.sentence for finding in imported.findings)
    if "SharePath" in quorum:
        assert imported.record.quorum.witness_share == SHARE


def test_disabled_dynamic_quorum_stays_disabled(tmp_path: Path) -> None:
    value = inventory_of(replace(sample("small-business"), profile=PROFILES["2022"]))
    value["cluster"]["DynamicQuorum"] = 0  # type: ignore[index, call-overload]
    value["nodes"][2]["NodeWeight"] = 0  # type: ignore[index, call-overload]
    (tmp_path / "off.json").write_text(json.dumps(value))
    imported = read_inventory(tmp_path / "off.json")
    assert not imported.record.profile.features.dynamic_quorum
    assert [node.has_vote for node in imported.record.nodes] == [True, True, False]
    assert any("Dynamic quorum is turned off" in finding.sentence for finding in imported.findings)


def test_a_vote_that_an_administrator_has_removed_stays_removed(tmp_path: Path) -> None:
    """`NodeWeight` 0: dynamic quorum doesn't give the node a vote."""
    value = inventory_of(replace(sample("small-business"), profile=PROFILES["2022"]))
    value["nodes"][2]["NodeWeight"] = 0  # type: ignore[index, call-overload]
    (tmp_path / "removed.json").write_text(json.dumps(value))
    record = read_inventory(tmp_path / "removed.json").record
    assert [node.may_vote for node in record.nodes] == [True, True, False]
    assert [one["NodeWeight"] for one in inventory_of(record)["nodes"]] == [1, 1, 0]  # type: ignore[union-attr, index, call-overload]


def test_invalid_values_are_reported_and_replaced_by_defaults(tmp_path: Path) -> None:
    imported = _with(
        tmp_path,
        cluster={"SameSubnetDelay": 5, "CrossSubnetThreshold": "ten"},
        group={
            "FailoverThreshold": -1,
            "FailoverPeriod": 0,
            "AutoFailbackType": "Perhaps",
            "PreferredOwners": ["HV09"],
            "AntiAffinityClassNames": ["a", "a", ""],
        },
    )
    said = " ".join(finding.sentence for finding in imported.findings)
    for piece in ("SameSubnetDelay is 5", "CrossSubnetThreshold", "FailoverPeriod is 0 hours", "'Perhaps'", "HV09"):
        assert piece in said
    vm = imported.record.vms[0]
    assert vm.failover == FailoverPolicy()
    assert vm.anti_affinity == ("a",)
    assert imported.record.heartbeat == HeartbeatSettings()


@pytest.mark.slow
def test_the_samples_have_what_real_clusters_have() -> None:
    controllers = [vm for vm in sample("small-business").vms if vm.name.startswith("DC")]
    assert [vm.anti_affinity for vm in controllers] == [("domain controllers",)] * 2
    assert sample("todays-maximum").heartbeat == HeartbeatSettings(1000, 20, 1000, 20)


def test_sites_racks_and_periods_round_trip(tmp_path: Path) -> None:
    """Get-ClusterFaultDomain is a tree: a rack is in a site, and a node in its rack, or in the site itself."""
    record = replace(sample("small-business"), profile=PROFILES["2022"])
    places = (("North", "Rack 1"), ("North", ""), ("South", "Rack 2"))
    nodes = tuple(replace(node, site=site, rack=rack) for node, (site, rack) in zip(record.nodes, places, strict=True))
    vm = replace(record.vms[0], resiliency_seconds=600.0, preferred_site="South", storage_pause_seconds=7_200.0)
    other = replace(record.vms[1], storage_pause_seconds=0.0)
    quorum = replace(record.quorum, preferred_site="North")
    write_inventory(
        replace(record, nodes=nodes, vms=(vm, other, *record.vms[2:]), quorum=quorum), tmp_path / "places.json"
    )
    back = read_inventory(tmp_path / "places.json").record
    assert tuple((node.site, node.rack) for node in back.nodes) == places
    assert back.quorum.preferred_site == "North"
    assert [(one.resiliency_seconds, one.preferred_site) for one in back.vms[:2]] == [(600.0, "South"), (0.0, "")]
    assert [one.storage_pause_seconds for one in back.vms[:3]] == [7_200.0, 0.0, None]


def test_storage_system_site_round_trips(tmp_path: Path) -> None:
    """No cmdlet reports it, so users add it by hand. Anonymized site names are consistent throughout."""
    record = two_sites(stored(0, 0, SOUTH), stored(1, 0))
    write_inventory(record, tmp_path / "sites.json")
    back = read_inventory(tmp_path / "sites.json")
    assert [(san.name, san.site) for san in back.record.sans] == [
        ("METRO", ""),
        ("FLASH-N", "North"),
        ("FLASH-S", "South"),
    ]
    assert [lun.san for lun in back.record.luns] == [0, 1, 2]
    assert [node.chassis for node in back.record.nodes] == ["C1", "C2", "", ""]
    (tmp_path / "shared.json").write_bytes(anonymize_inventory(tmp_path / "sites.json")[0])
    shared = Cluster(read_inventory(tmp_path / "shared.json").record)
    assert shared.sans[SanId(2)].site == shared.nodes[NodeId(2)].site != "South"


def test_disks_that_no_storage_system_names_survive_the_loss_of_any_site(tmp_path: Path) -> None:
    value = inventory_of(two_sites(stored(0, 0, SOUTH), stored(1, 0)))
    value["storageSystems"] = [
        {"Site": "south", "ClusterDisks": ["lun2", "LUN9"]},
        {"Name": "Old", "Site": "Nroth", "Disks": ["LUN1"]},
    ]
    (tmp_path / "edited.json").write_bytes(msgspec.json.encode(value))
    back = read_inventory(tmp_path / "edited.json")
    assert [(san.name, san.site) for san in back.record.sans] == [("SAN", ""), ("SAN South", "South")]
    assert [lun.san for lun in back.record.luns] == [0, 0, 1]
    said = " ".join(str(finding) for finding in back.findings)
    assert "The cluster disk 'LUN9' isn't listed" in said
    assert "No node is in the site 'Nroth' of the storage system Old" in said
    assert "The storage system Old has none of the cluster disks in this inventory" in said


@pytest.mark.parametrize(("value", "seconds"), [(0, 0.0), (60, 60.0), (-1, 0.0), (4_294_967_295, 0.0)])
def test_role_has_its_own_resiliency_period_or_the_cluster_default(tmp_path: Path, value: int, seconds: float) -> None:
    """`ResiliencyPeriod` is 0 initially, and -1 resets it."""
    imported = _with(tmp_path, group={"ResiliencyPeriod": value})
    assert imported.record.vms[0].resiliency_seconds == seconds
    assert not [text for text in _warnings(imported) if "ResiliencyPeriod" in text]
