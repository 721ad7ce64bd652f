"""What went wrong on generated clusters, each on the smallest cluster that shows it."""

import json
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest
from made_up.cluster import RELEASES, Checkpoint, Cpu, Disk, Host, Json, MadeUpCluster, Vm, Volume, guid_of
from made_up.loads import vm_load
from made_up.measurements import history, migration_events, samples
from made_up.sections import inventory

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.values.units import GIB, TIB
from hvgui.exchange.inventory.reading import read_inventory
from hvgui.requests.checks.disks.disk_plan import NewDisk, folder, free_disk_name
from tests.harness.engine.engine_world import Lab
from tests.harness.inventories.imperfect_inventories import imperfect_readings

MONDAY_MORNING = datetime(2026, 3, 2, 10, 30, tzinfo=UTC)


@pytest.fixture
def made() -> MadeUpCluster:
    hosts = [Host(name, Cpu("Some CPU", "GenuineIntel", 8), 128 * GIB, RELEASES["2022"]) for name in ("HV1", "HV2")]
    volume = Volume("Volume1", 2 * TIB)
    vm = Vm("APP", guid_of("APP"), hosts[0], 4, 16 * GIB, [Disk(volume, TIB, 500 * GIB)], iops=2_000)
    return MadeUpCluster("CL1", "lab.example", MONDAY_MORNING, hosts, [volume], [vm])


def _read(content: Json, place: Path) -> ClusterRecord:
    (place / "read.json").write_text(json.dumps(content), encoding="utf-8")
    return read_inventory(place / "read.json").record


@pytest.mark.slow
def test_seed_gives_the_same_inventories_with_every_kind_of_measurement_or_none() -> None:
    assert imperfect_readings(3) == imperfect_readings(3)
    kinds = {
        tuple(key in read for key in ("samples", "history")) for seed in range(6) for read in imperfect_readings(seed)
    }
    assert len(kinds) == 4


def test_saved_vm_has_saved_memory(made: MadeUpCluster, tmp_path: Path) -> None:
    made.vms[0].state = "Saved"
    assert _read(inventory(made), tmp_path).vms[0].saved_bytes == 16 * GIB


def test_disks_without_paths_have_different_names(made: MadeUpCluster, tmp_path: Path) -> None:
    made.vms[0].properties["HardDrives"] = [{"Size": GIB}, {"Size": GIB}]
    assert [disk.name for disk in _read(inventory(made), tmp_path).vms[0].disks] == ["disk", "disk 2"]


def test_new_disk_gets_a_valid_path_when_the_vm_has_an_odd_name(made: MadeUpCluster, tmp_path: Path) -> None:
    made.vms[0].name = "a/b: <c>"
    cluster = Cluster(_read(inventory(made), tmp_path))
    (vm,), (volume,) = cluster.vms.values(), cluster.volumes
    name = free_disk_name(cluster, vm)
    assert name == "a_b_ _c_-disk2"
    assert folder(cluster, vm, NewDisk(DiskKind.DYNAMIC, name, volume=volume)).endswith(r"Volume1\a_b_ _c_")


def test_old_checkpoint_does_not_grow_like_a_new_one(made: MadeUpCluster, tmp_path: Path) -> None:
    made.vms[0].checkpoints = [Checkpoint("Old", MONDAY_MORNING - timedelta(days=400), 0.3)]
    record = _read(inventory(made) | {"samples": samples(made)}, tmp_path)
    lab = Lab(record)
    lab.until(600)
    assert lab.world.cluster.vms[record.vms[0].id].disks[0].file_bytes == record.vms[0].disks[0].file_bytes


def test_past_migration_has_the_dynamic_memory_of_its_hour(made: MadeUpCluster, tmp_path: Path) -> None:
    vm, night = made.vms[0], MONDAY_MORNING - timedelta(days=4, hours=12)
    vm.is_dynamic = True
    measured = {"history": history(made), "migrationEvents": migration_events(made, [vm], [night], 1)}
    record = _read(inventory(made) | measured, tmp_path)
    (past,) = record.past_migrations.migrations
    assert past.memory_bytes == pytest.approx(vm_load(vm, night).assigned_bytes, rel=0.01)
    assert past.memory_bytes < 0.7 * record.vms[0].memory_bytes
