"""Each bad value of each state that the collector writes gives a finding, and a failed witness has failed."""

from functools import cache
from pathlib import Path

import pytest

from hvgui import Lab
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import Question
from hvgui.cluster.records.nodes import DrainState
from hvgui.cluster.records.past_readings import Readings
from hvgui.cluster.records.quorum import QuorumModel
from hvgui.cluster.records.storage import VolumeState
from hvgui.cluster.rules.knowledge.gaps import doubts
from hvgui.cluster.rules.quorum import reaches_witness
from hvgui.exchange.inventory.format.properties import properties
from hvgui.exchange.inventory.writing import inventory_of
from hvgui.lab.health.check import findings_of
from hvgui.lab.health.evidence import HealthEvidence
from hvgui.requests.failover.quorum import SetQuorum
from hvgui.requests.health.report import HealthFinding
from tests.harness.inventories.collected_inventories import GIB, Json, cluster_of, sound_inventory

BAD_VALUES = [(path, *value) for path, row in properties().items() for value in row.bad_values.items()]
WITNESSES = {
    "disk": {"QuorumResource": "PrivCloud File Share", "ResourceType": "Physical Disk"},
    "share": {"QuorumResource": "Cloud", "ResourceType": "File Share Witness", "SharePath": "\\\\files\\witness"},
    "cloud": {"QuorumResource": "File Share Witness", "ResourceType": "Cloud Witness", "AccountName": "account"},
}
"""Each has a name that suggests another kind."""


def findings(cluster: Cluster) -> list[HealthFinding]:
    cluster.put(Readings())  # Its history would only make the check slow.
    return findings_of(HealthEvidence(cluster))


def troubles(cluster: Cluster) -> set[str]:
    return {finding.key for finding in findings(cluster) if finding.severity != "info"}


@cache
def troubles_anyway(folder: Path) -> set[str]:
    return troubles(cluster_of(sound_inventory(), folder))


def with_value(path: str, value: object) -> Json:
    """Return the sound cluster with a value in the first object that has this property."""
    inventory = entry = sound_inventory()
    *owners, name = path.split(".")
    for owner in owners:
        entry = entry[owner][0] if isinstance(entry[owner], list) else entry[owner]
    entry[name] = value
    return inventory


@pytest.fixture(scope="module")
def folder(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return tmp_path_factory.mktemp("states")


def test_every_state_in_the_table_has_bad_values() -> None:
    states = {path for path in properties() if path.endswith(("State", "Status", "Heartbeat"))}
    others = {"vms.Checkpoints.State", "vms.EnabledState", "faults.State", "vms.OperationalStatus"}
    others.add("hosts.NetAdapters.MediaConnectState")
    others.add("vms.MemoryStatus")  # It is of one moment, and may be translated. Health goes by the demand.
    others.add("vms.IntegrationServices.PrimaryOperationalStatus")  # What it means depends on the service.
    assert {path for path in states if not properties()[path].bad} == others


@pytest.mark.slow(but=["cluster.DrainOnShutdown-False-0"])
@pytest.mark.parametrize(("path", "name", "number"), BAD_VALUES)
def test_bad_value_gives_a_finding_by_its_name_and_its_number(
    path: str, name: str, number: int | None, folder: Path
) -> None:
    cluster = cluster_of(with_value(path, {"True": True, "False": False}.get(name, name)), folder)
    assert troubles(cluster) - troubles_anyway(folder)
    if number is not None and not name.startswith("Running"):
        by_number = cluster_of(with_value(path, number), folder)
        assert states_of(by_number) == states_of(cluster)


def states_of(cluster: Cluster) -> tuple[object, ...]:
    record = cluster.record()
    return record.nodes, record.vms, record.volumes, record.luns, record.links, record.quorum, record.gaps.faults


@pytest.mark.parametrize("state", ["Offline", "Failed", "PartialOnline"])
def test_core_group_that_is_not_online_gives_a_finding(state: str, folder: Path) -> None:
    inventory = sound_inventory()
    inventory["groups"][-1]["State"] = state
    assert troubles(cluster_of(inventory, folder)) - troubles_anyway(folder) == {"core-group"}


def test_other_role_is_only_a_finding_if_it_has_failed(folder: Path) -> None:
    inventory = sound_inventory()
    inventory["groups"] += [
        {"Name": "Shares", "GroupType": "FileServer", "State": "Failed"},
        {"Name": "Old files", "GroupType": "FileServer", "State": "Offline"},
        {"Name": "Available Storage", "GroupType": "AvailableStorage", "State": "Offline"},
    ]
    inventory["disks"].append({"Name": "Spare", "State": "Offline", "OwnerGroup": "Available Storage"})
    inventory["disks"][-1].update(Size=GIB, OwnerNode="HV1")
    inventory["storageSystems"][0]["ClusterDisks"].append("Spare")
    assert troubles(cluster_of(inventory, folder)) - troubles_anyway(folder) == {"role-state:shares"}


def test_bad_states_are_bad_in_the_lab(folder: Path) -> None:
    inventory = with_value("sharedVolumes.SharedVolumeInfo.FaultState", "NoAccess")
    inventory["nodes"][2].update(State="Paused", DrainStatus="Failed")
    inventory["disks"][0]["State"] = "Failed"
    read = cluster_of(inventory, folder)
    for cluster in (read, cluster_of(inventory_of(read.record()), folder)):
        assert cluster.volumes[0].state is VolumeState.OFFLINE
        assert cluster.nodes[2].drain is DrainState.FAILED
        assert [lun.name for lun in cluster.luns.values() if not lun.up] == ["Raw"]


def test_pool_whose_drives_do_not_explain_its_state_is_in_doubt(folder: Path) -> None:
    cluster = cluster_of(with_value("storagePool.OperationalStatus", "Read-only"), folder)
    assert doubts(cluster, Question.STORAGE)
    assert troubles(cluster) - troubles_anyway(folder) == {"pool-state"}


def with_witness(kind: str, nodes: int = 2) -> Json:
    """Return a cluster on a SAN, as a collector wrote it that didn't ask for the state of the witness."""
    inventory = sound_inventory()
    for section in ("storagePool", "physicalDisks", "virtualDisks", "storageJobs"):
        del inventory[section]
    inventory["cluster"].update(S2DEnabled=0, WitnessDynamicWeight=1 - nodes % 2)
    inventory["nodes"][2]["NodeWeight"] = nodes - 2
    inventory["quorum"] = {"QuorumType": "Majority", **WITNESSES[kind]}
    if kind == "disk":
        disk = {"Name": WITNESSES[kind]["QuorumResource"], "State": "Online", "OwnerNode": "HV1", "Size": GIB}
        inventory["disks"].append(disk | {"OwnerGroup": "Clustergruppe", "IsWitness": True})
    return inventory


def test_kind_of_witness_comes_from_its_type(folder: Path) -> None:
    models = [cluster_of(with_witness(kind), folder).quorum.model for kind in WITNESSES]
    assert models == [QuorumModel.NODE_AND_DISK, QuorumModel.NODE_AND_SHARE, QuorumModel.NODE_AND_CLOUD]


@pytest.mark.slow(but=["disk-2"])
@pytest.mark.parametrize("nodes", [2, 3])
@pytest.mark.parametrize("kind", WITNESSES)
def test_failed_witness_has_failed_in_the_lab_and_in_its_inventory(kind: str, nodes: int, folder: Path) -> None:
    inventory = with_witness(kind, nodes)
    assert reaches_witness(cluster_of(inventory, folder), 0)
    inventory["quorum"]["State"] = "Failed"
    cluster = cluster_of(inventory, folder)
    assert not reaches_witness(cluster, 0)
    assert not reaches_witness(cluster_of(inventory_of(cluster.record()), folder), 0)
    assert [finding.title for finding in findings(cluster) if "has failed" in finding.title]


@pytest.mark.parametrize(
    ("group", "weight", "nodes", "expected"),
    [
        ("Online", 1, 2, "works"),
        ("Online", 0, 3, "works"),
        ("PartialOnline", 0, 2, "failed"),
        (None, 0, 2, "failed"),
        ("Offline", 0, 3, "failed"),
        ("PartialOnline", 0, 3, "unknown"),
        ("PartialOnline", None, 2, "unknown"),
        ("Online", 0, 2, "unknown"),
    ],
)
def test_state_of_a_share_is_inferred_in_an_older_file(
    group: str | None, weight: int | None, nodes: int, expected: str, folder: Path
) -> None:
    inventory = with_witness("share", nodes)
    inventory["groups"][-1]["State"], inventory["cluster"]["WitnessDynamicWeight"] = group, weight
    cluster = cluster_of(inventory, folder)
    state = "works" if cluster.quorum.share_up else "failed"
    assert ("unknown" if doubts(cluster, Question.QUORUM) else state) == expected


@pytest.mark.slow
def test_another_witness_works_in_place_of_the_failed_one(folder: Path) -> None:
    cluster_of(with_value("quorum.State", "Failed"), folder)
    lab = Lab.inventory(folder / "inventory.json")
    lab.ask(SetQuorum(QuorumModel.NODE_AND_SHARE, witness_share="\\\\files\\witness"))
    assert not lab.world.cluster.quorum.share_up
    lab.ask(SetQuorum(QuorumModel.NODE_AND_CLOUD, cloud_account="account"))
    assert reaches_witness(lab.world.cluster, 0)
