"""How many published times of storage jobs lie in the ranges that hvgui gives before it knows the storage."""

import csv
from pathlib import Path

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.time_range import TimeRange
from hvgui.cluster.rules.measurements.time_ranges import WorkKind, storage_work
from hvgui.cluster.rules.storage.offloading import NO_OFFLOAD
from hvgui.cluster.values.units import GIB
from tests.harness.inventories.barely_read import barely_read, barely_read_record

_KINDS = {"fixed": WorkKind.ZEROS, "merge": WorkKind.MERGE}


def test_ranges_hold_as_many_published_times_as_the_guide_says(tmp_path):
    with (Path(__file__).parents[2] / "data/published_storage.csv").open(encoding="utf-8") as file:
        rows = list(csv.DictReader(file))
    inventory = barely_read()
    for volume in inventory["sharedVolumes"]:
        del volume["SharedVolumeInfo"][0]["Partition"]["FileSystem"]
    cluster = Cluster(barely_read_record(tmp_path, inventory))
    on_san = next(disk for vm in cluster.vms.values() for disk in vm.disks if disk.volume is not None)
    on_drive = replace(on_san, volume=None, local_node=0, path="D:\\VMs\\disk.vhdx")
    outside_numbers = []
    outside_text = []
    for row in rows:
        file = on_drive if row["place"] == "local" else on_san
        size_bytes = round(float(row["size_gb"]) * GIB)
        work = storage_work(cluster, _KINDS.get(row["job"], WorkKind.COPY), file, size_bytes, NO_OFFLOAD)
        time_range = TimeRange(work.low_seconds, work.low_seconds, work.high_seconds, work.guess, storage="it")
        seconds = float(row["seconds"])
        if not work.low_seconds <= seconds <= work.high_seconds:
            outside_numbers.append(row["id"])
            if seconds > work.high_seconds or not time_range.text.startswith("up to"):
                outside_text.append(row["id"])
    assert len(rows) == 19
    assert outside_numbers == ["N1", "N2", "N3", "N4", "N6", "F2"]
    assert outside_text == ["N6"]
