"""An entered time yields to a path that is known to be slower."""

from math import inf
from pathlib import Path

import pytest

from hvgui import Lab
from hvgui.cluster.rules.measurements import time_ranges
from hvgui.cluster.rules.measurements.time_ranges import WorkKind
from hvgui.cluster.rules.measurements.timed_jobs import TimedPace
from hvgui.cluster.values.units import GIB
from hvgui.engine.storage import transfers
from tests.harness.clusters.changed_clusters import cluster_of
from tests.harness.clusters.small_cluster import small_vm
from tests.harness.inventories.read_in_full import full_inventory, imported

ENTERED_SECONDS = 20.0
"""For the 10 GB that each job writes."""
SLOW_SECONDS = 10 * GIB / 12.5e6
"""The same at 100 Mbit/s."""
JOBS = ("zeros", "clone", "move")


def lab_with_time_of(job: str, folder: Path, *, has_odx: bool | None = False) -> Lab:
    inventory = full_inventory()
    first = inventory["sharedVolumes"][0]
    info = first["SharedVolumeInfo"][0]
    info["Partition"]["FileSystemType"] = "CSVFS_NTFS"
    second_info = info | {"FriendlyVolumeName": info["FriendlyVolumeName"] + "2"}
    inventory["sharedVolumes"].append(first | {"Name": "Cluster Disk 2", "SharedVolumeInfo": [second_info]})
    lab = imported(inventory, folder)
    if has_odx is not None:
        lab.ask("set-odx", san=lab.sans[0].name, supported=has_odx)
    source = {} if job == "zeros" else {"source": lab.volumes[0].name}
    lab.ask("enter-job-time", volume=lab.volumes[1].name, job=job, size="10 GB", took="20 s", **source)
    return lab


def seconds_of(lab: Lab, job: str) -> float:
    lab = lab.fork()
    volume = lab.volumes[1].name
    if job == "zeros":
        lab.ask("add-disks", vm="IDLE", disks=[{"kind": "fixed", "name": "new", "size": "10 GB", "volume": volume}])
    elif job == "clone":
        lab.ask("clone-vm", vm="IDLE", name="COPY", to="ELM", volume=volume)
    else:
        lab.ask("move-storage", vm="IDLE", volume=volume)
    lab.run_until_idle()
    return lab.now_seconds


def slow_down(lab: Lab, node: str) -> None:
    lab.ask("set-path-speed", node=node, san=lab.sans[0].name, speed="100 Mbit/s")


@pytest.mark.parametrize("has_odx", [False, None])
@pytest.mark.parametrize("job", JOBS)
def test_entered_time_holds_until_the_path_of_the_job_is_slower(job: str, has_odx: bool | None, tmp_path: Path) -> None:
    lab = lab_with_time_of(job, tmp_path, has_odx=has_odx)

    slow_down(lab, "YEW")
    assert seconds_of(lab, job) == pytest.approx(ENTERED_SECONDS, abs=10)
    slow_down(lab, "ELM")
    assert seconds_of(lab, job) > SLOW_SECONDS


@pytest.mark.parametrize("job", JOBS)
def test_work_inside_the_array_keeps_its_entered_time(job: str, tmp_path: Path) -> None:
    lab = lab_with_time_of(job, tmp_path, has_odx=True)

    slow_down(lab, "ELM")

    assert seconds_of(lab, job) == pytest.approx(ENTERED_SECONDS, abs=10)


@pytest.mark.slow
def test_fast_end_of_the_range_is_no_faster_than_the_path(tmp_path: Path) -> None:
    lab = lab_with_time_of("zeros", tmp_path)
    slow_down(lab, "ELM")
    disk = {"kind": "fixed", "name": "new", "size": "10 GB", "volume": lab.volumes[1].name}

    assert lab.forecast("add-disks", vm="IDLE", disks=[disk]).duration_seconds.low > 0.9 * SLOW_SECONDS


@pytest.mark.parametrize(("path_speed", "fast"), [(900e6, 800e6), (600e6, 600e6), (500e6, 500e6)])
def test_path_that_carries_the_usual_pace_still_limits_the_fast_one(path_speed: float, fast: float) -> None:
    assert TimedPace(200e6, 500e6, 800e6).within(path_speed) == TimedPace(200e6, 500e6, fast)


@pytest.mark.parametrize(("on_refs", "with_odx"), [(None, None), (1.0, None), (None, 1.0)])
def test_either_unread_refs_or_unknown_odx_may_do_the_work(on_refs, with_odx, monkeypatch) -> None:
    monkeypatch.setattr(time_ranges, "_seconds_if_unread_refs", lambda *_: on_refs)
    monkeypatch.setattr(time_ranges, "_seconds_if_unknown_odx", lambda *_: with_odx)
    (file,) = small_vm().disks

    assert time_ranges.may_be_offloaded(cluster_of(), WorkKind.COPY, file, None) is bool(on_refs or with_odx)


@pytest.mark.parametrize(("has_odx", "only_entered"), [(False, False), (None, True)])
def test_link_that_was_read_only_counts_if_the_bytes_must_cross_it(has_odx, only_entered, tmp_path, monkeypatch):
    lab = lab_with_time_of("clone", tmp_path, has_odx=has_odx)
    asked = set()

    def no_limit(*_, only_entered: bool) -> float:
        asked.add(only_entered)
        return inf

    monkeypatch.setattr(transfers, "max_known_speed", no_limit)
    seconds_of(lab, "clone")

    assert asked == {only_entered}
