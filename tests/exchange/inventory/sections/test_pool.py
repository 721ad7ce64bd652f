"""Storage Spaces Direct in inventories: what is kept, what is assumed, and what damage leads to."""

import json
import random
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.storage_pool import DriveState, Health, Media, Repair, RepairSpeed, Resiliency
from hvgui.cluster.rules.storage.pool_capacity import capacity
from hvgui.cluster.rules.storage.pool_health import health, offline_without
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import GIB
from hvgui.exchange.inventory.anonymizing import anonymize_inventory
from hvgui.exchange.inventory.comparing.changes import changes_between
from hvgui.exchange.inventory.imported import ImportedInventory
from hvgui.exchange.inventory.reading import read_inventory
from hvgui.exchange.inventory.writing import inventory_of
from hvgui.requests.findings.drives import failed_drives
from hvgui.requests.verdicts.assessment import assess
from tests.harness.engine.engine_world import NODE1, NODE2, Lab
from tests.harness.engine.pool_labs import pool_record

Change = Callable[[Any], object]
SECTIONS = ("storagePool", "physicalDisks", "virtualDisks", "storageJobs")


def imported(record: ClusterRecord, folder: Path, change: Change = id) -> ImportedInventory:
    inventory = inventory_of(record)
    change(inventory)
    (folder / "pool.json").write_text(json.dumps(inventory), encoding="utf-8")
    return read_inventory(folder / "pool.json")


def older(inventory: Any) -> None:
    for section in SECTIONS:
        del inventory[section]


def troubled() -> ClusterRecord:
    """A pool with a cache, a failed drive, a retired one that is being rebuilt, and a node in maintenance mode."""
    record = pool_record(5, drive_media=Media.HDD, cache_drives=2)
    pool = record.pool
    pool = replace(pool, drives=tuple(replace(one, serial=f"ZX{one.node}Q{one.number}") for one in pool.drives))
    pool = pool.with_drive(replace(pool.drives[0], state=DriveState.FAILED))
    pool = pool.with_drive(replace(pool.drives[1], state=DriveState.RETIRED))
    for volume in pool.volumes:
        pool = pool.with_volume(replace(volume, repairs=(Repair(NODE1, 2, True, 9.0 * GIB, 4.0 * GIB),)))
    return replace(record, pool=replace(pool, repair_speed=RepairSpeed.LOW, in_maintenance=(NODE2,)))


@pytest.mark.parametrize("resiliency", Resiliency)
def test_every_resiliency_is_written_and_read(resiliency: Resiliency, tmp_path: Path) -> None:
    record = pool_record(2 if resiliency.is_nested else 4, resiliency)
    found = imported(record, tmp_path)
    assert found.record.pool == record.pool
    assert [one for one in found.findings if one.where in ("pool", "storage")] == []


def test_failures_and_repairs_are_kept_also_when_names_are_replaced(tmp_path: Path) -> None:
    record = troubled()
    assert imported(record, tmp_path).record.pool == record.pool
    content = anonymize_inventory(tmp_path / "pool.json")[0]
    for name in ("ZX", record.sans[0].name, record.volumes[0].name, record.nodes[0].name):
        assert name not in content.decode()
    (tmp_path / "shared.json").write_bytes(content)
    pool = read_inventory(tmp_path / "shared.json").record.pool
    assert len({one.serial for one in pool.drives}) == len(pool.drives)
    drives = tuple(replace(one, serial=own.serial) for one, own in zip(pool.drives, record.pool.drives, strict=True))
    assert replace(pool, drives=drives) == record.pool


def test_older_inventory_gets_an_assumed_pool_that_holds_its_volumes(tmp_path: Path) -> None:
    record = pool_record(3, drives=24, volume_bytes=40 * 10**12)
    found = imported(record, tmp_path, older)
    cluster = Cluster(found.record)
    assert "6 working SSDs of 19.2 TB per node were assumed, with each volume as a three-way" in str(found.findings)
    assert cluster.pool.doubt.startswith("The pool of Storage Spaces Direct is assumed.")
    assert capacity(cluster.pool).free_bytes > 0
    assert (offline_without(cluster, (NODE1,)), len(offline_without(cluster, (NODE1, NODE2)))) == ((), 2)
    assert "instead of 18 assumed drives" in str(changes_between(found.record, record)[0])
    assert imported(found.record, tmp_path).record.pool.assumed


def _disk(**values: Any) -> Change:
    return lambda inventory: inventory["virtualDisks"][0].update(values)


@pytest.mark.parametrize(
    ("change", "words"),
    [
        (_disk(ResiliencySettingName="Simple"), "doesn't survive the loss of a node"),
        (_disk(FaultDomainAwareness="PhysicalDisk"), "doesn't survive the loss of a node"),
        (_disk(NumberOfDataCopies=2), "contradictory"),
        (_disk(ResiliencySettingName=None), "is missing"),
        (_disk(FootprintOnPool=GIB), "too little for a three-way mirror"),
        (_disk(NumberOfDataCopies=4, PhysicalDiskRedundancy=3), "contradicts the cluster"),
        (lambda inventory: inventory["virtualDisks"].pop(0), "No virtual disk is listed"),
    ],
)
def test_unclear_resiliency_survives_the_least(change: Change, words: str, tmp_path: Path) -> None:
    found = imported(pool_record(), tmp_path, change)
    assert [one.resiliency for one in found.record.pool.volumes] == [Resiliency.TWO_WAY, Resiliency.THREE_WAY]
    assert words in str([one.sentence for one in found.findings])
    assert words in found.record.pool.doubt


def test_volume_without_copies_takes_away_n_minus_1(tmp_path: Path) -> None:
    record = pool_record(vms=8)
    assert assess(Cluster(record)).n_minus_1 == "yes"
    record = imported(record, tmp_path, _disk(ResiliencySettingName="Simple")).record
    assert (assess(Cluster(record)).n_minus_1, offline_without(Cluster(record), (NODE1,))) == ("no", (0,))
    assert imported(record, tmp_path).record.pool.volumes == record.pool.volumes


@pytest.mark.parametrize(
    ("change", "words"),
    [
        (lambda one: one["physicalDisks"].pop(), "but the listed drives only"),
        (lambda one: one.update(physicalDisks=one["physicalDisks"][6:]), "No drives are listed for"),
        (lambda one: one["physicalDisks"][0].update(Node="GONE"), "The node of the drive"),
        (lambda one: one["physicalDisks"][0].update(Size=-1), "missing or implausible"),
        (lambda one: [drive.update(UniqueId="same") for drive in one["physicalDisks"][:2]], "listed twice"),
        (lambda one: [drive.update(Usage="Journal") for drive in one["physicalDisks"]], "doesn't list its drives"),
        (lambda one: one["cluster"].update(S2DEnabled=0), "S2DEnabled isn't set"),
        (_disk(FootprintOnPool=10**15), "but the drives have only"),
        (_disk(HealthStatus="Unhealthy"), "which its drives don't explain"),
        (_disk(HealthStatus=None), "The health of some virtual disks isn't known"),
    ],
)
def test_contradiction_marks_the_pool_as_assumed(change: Change, words: str, tmp_path: Path) -> None:
    assert words in imported(pool_record(), tmp_path, change).record.pool.doubt


@pytest.mark.parametrize(
    ("status", "health_status", "works"),
    [
        ("Lost Communication", "Warning", False),
        (["OK", "Never Heard Of"], "Warning", False),
        ("OK", "Unhealthy", False),
        (None, "Warning", False),
        ("OK, Abnormal Latency", "Warning", True),
        (2, 0, True),
    ],
)
def test_drive_works_only_in_a_state_known_to_work(
    status: Any, health_status: Any, works: bool, tmp_path: Path
) -> None:
    def change(inventory: Any) -> None:
        inventory["physicalDisks"][0].update(OperationalStatus=status, HealthStatus=health_status)

    assert (imported(pool_record(), tmp_path, change).record.pool.drives[0].state is DriveState.OK) == works


@pytest.mark.parametrize("job", ["Repair", "Volume1-Regeneration", ""])
def test_repair_without_a_node_is_assumed_until_it_ends(job: str, tmp_path: Path) -> None:
    def change(inventory: Any) -> None:
        inventory["virtualDisks"][0]["HealthStatus"] = "Warning"
        inventory["storageJobs"] = {"Name": job, "JobState": 4, "BytesTotal": 9 * GIB, "BytesProcessed": 2 * GIB}

    found = imported(pool_record(2), tmp_path, change)
    first, second = found.record.pool.volumes
    assert (first.repairs[0].left_bytes, second.repairs) == (7 * GIB if job else first.footprint_bytes / 2, ())
    assert "Windows doesn't say for which node" in " ".join(map(str, found.findings))
    assert "is assumed" in found.record.pool.doubt
    lab = Lab(found.record)
    lab.until(3_600.0 if job else 7_200.0)
    assert (set(health(lab.world.cluster).values()), lab.world.cluster.pool.doubt) == ({Health.HEALTHY}, "")


def test_share_and_witness_are_outside_the_pool(tmp_path: Path) -> None:
    def change(inventory: Any) -> None:
        inventory["disks"] = {"Name": "Quorum", "Size": GIB, "IsWitness": True, "OwnerNode": "NODE1"}
        inventory["vms"][0]["HardDrives"][0]["Path"] = "\\\\files\\vms\\a.vhdx"

    record = imported(pool_record(vms=2), tmp_path, change).record
    assert ([lun.san for lun in record.luns], record.pool.doubt) == ([0, 0, 1, 1], "")
    assert imported(record, tmp_path).record.pool == record.pool


@pytest.mark.slow
def test_any_damage_gives_a_lab_that_runs(tmp_path: Path) -> None:
    record, chance = troubled(), random.Random(39)
    values: list[Any] = [None, "", "x", -1, 0, 1, 4, 2**59, 1e300, True, [], [[]], {}, {"Size": 3}, "Retired", "NODE3"]

    def damage(inventory: Any) -> None:
        for section in chance.choices(SECTIONS, k=6):
            one = chance.choice(inventory[section]) if section != "storagePool" else inventory[section]
            one[chance.choice([*one, "Tiers"])] = chance.choice(values)
        if chance.random() < 0.3:
            inventory[chance.choice(SECTIONS)] = chance.choice(values)

    for _ in range(60):
        lab = Lab(imported(record, tmp_path, damage).record)
        lab.until(2.0)
        assert lab.world.cluster.pool.nodes[0] == NodeId(0)


@pytest.mark.parametrize(
    ("last_drive", "partly"),
    [
        ({}, ()),
        ({"OperationalStatus": ["OK"]}, (NODE1,)),
        ({"OperationalStatus": ["Starting Maintenance Mode", "OK"]}, (NODE1,)),
        ({"OperationalStatus": ["OK"], "Usage": "Retired"}, ()),
    ],
)
def test_maintenance_mode_is_whole_if_all_drives_but_retired_ones_are_in_it(last_drive, partly, tmp_path: Path) -> None:
    record = pool_record(4)
    record = replace(record, pool=replace(record.pool, in_maintenance=(NODE1,)))
    pool = imported(record, tmp_path, lambda inventory: inventory["physicalDisks"][5].update(last_drive)).record.pool
    assert (pool.in_maintenance, pool.partly_in_maintenance) == ((NODE1,), partly)


@pytest.mark.parametrize(
    ("health_status", "status", "predicate"),
    [
        ("Healthy", "OK", "is retired"),
        ("Warning", "Abnormal Latency", "is retired"),
        ("Warning", "Lost Communication", "has failed"),
        ("Unhealthy", "OK", "has failed"),
    ],
)
def test_retired_drive_has_only_failed_if_windows_says_so(health_status, status, predicate, tmp_path: Path) -> None:
    retired = {"Usage": "Retired", "HealthStatus": health_status, "OperationalStatus": [status]}
    record = imported(pool_record(4), tmp_path, lambda inventory: inventory["physicalDisks"][0].update(retired)).record
    ((_, finding),) = failed_drives(Cluster(record))
    assert finding.title == f"Drive 1 of NODE1 {predicate}"
    assert imported(record, tmp_path).record.pool.drives == record.pool.drives
