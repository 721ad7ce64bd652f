"""A node's own drive learns its speed by the rule that volumes have: from a timed job, or from an entered copy."""

from pathlib import Path
from typing import Any

import pytest

from hvgui import Lab, WrongRequestError
from hvgui.cluster.records.tasks import Guess
from hvgui.cluster.results.time_range import TimeRange
from hvgui.cluster.values.units import GIB
from hvgui.lab.importing.reimport import with_lab_settings
from tests.harness.inventories.one_host import half_read, host_file, server
from tests.harness.inventories.places_with_space import inventory_with, lab_from

pytestmark = pytest.mark.slow

_FIXED_DISK = {"kind": "fixed", "name": "data", "size": "20 GB", "node": "MILL-HV1"}
JOBS: dict[str, tuple[str, dict[str, Any], str]] = {
    "zeros": ("add-disks", {"vm": "DC1", "disks": [_FIXED_DISK | {"folder": "D:\\VMs"}]}, ""),
    "clone": ("clone-vm", {"vm": "TEST1", "name": "COPY", "folder": "D:\\VMs"}, "E:"),
    "move": ("move-storage", {"vm": "TEST1", "to": "MILL-HV1", "folder": "D:\\VMs"}, "E:"),
}
"""The request, its keys, and the drive that it reads. All write to D:."""


@pytest.fixture
def lab(tmp_path: Path) -> Lab:
    return Lab.inventory(host_file(tmp_path))


def range_of(lab: Lab, job: str) -> TimeRange:
    request, keys, _ = JOBS[job]
    return lab.forecast(request, **keys).time_range


@pytest.mark.parametrize("job", JOBS)
def test_timed_job_narrows_the_next_one_on_its_route(lab: Lab, job: str) -> None:
    before = range_of(lab, job)
    assert (before.is_too_wide, before.storage) == (True, "D: on MILL-HV1")
    lab.ask(
        "enter-job-time", drive="d:", job=job, size=f"{before.size_bytes // GIB} GB", took="100 s", source=JOBS[job][2]
    )
    after = range_of(lab, job)
    assert after.guess is Guess.TIMED_JOBS
    assert (after.low_seconds, after.seconds, after.high_seconds) == pytest.approx((70, 100, 175), rel=0.1)


@pytest.mark.parametrize("megabytes_per_second", [40, 2000])
@pytest.mark.parametrize("job", JOBS)
def test_entered_copy_narrows_every_job_on_its_drive(lab: Lab, job: str, megabytes_per_second: int) -> None:
    lab.ask("enter-copy-time", drive="D:", size=f"{100 * megabytes_per_second} MB", took="100 s")
    if source := JOBS[job][2]:
        half_known = range_of(lab, job)
        assert (half_known.guess, half_known.storage) == (Guess.STORAGE_SPEED, "E: on MILL-HV1")
        lab.ask("enter-copy-time", drive=source, size=f"{100 * megabytes_per_second} MB", took="100 s")
    after = range_of(lab, job)
    assert after.guess is Guess.EARLIER_COPIES
    writes = 2 if job == "clone" else 1  # A copy is exported, and then imported.
    assert after.seconds == pytest.approx(writes * after.size_bytes / 2**20 / megabytes_per_second, rel=0.1, abs=3)
    assert after.high_seconds < 4 * after.low_seconds


def test_one_drive_says_nothing_about_another(lab: Lab) -> None:
    before = range_of(lab, "zeros")
    lab.ask("enter-copy-time", drive="E:", size="100 GB", took="100 s")
    lab.ask("enter-job-time", drive="E:", job="zeros", size="20 GB", took="100 s")
    assert range_of(lab, "zeros") == before


def test_speeds_outlast_saving_a_correction_and_a_new_reading(lab: Lab, tmp_path: Path) -> None:
    newer = lab.world.cluster.record()
    lab.ask("enter-copy-time", drive="D:", size="100 GB", took="100 s")
    lab.ask("enter-job-time", drive="D:", job="import", size="20 GB", took="100 s")
    lab.ask("correct-drive-space", node="MILL-HV1", drive="D:", free="900 GB")
    lab.save(tmp_path / "timed.hvlab")
    saved = Lab.load(tmp_path / "timed.hvlab").world.cluster.record()
    for record in (saved, with_lab_settings(newer, saved)):
        learned = [(drive.name, drive.copy_speeds, len(drive.timed_jobs)) for drive in record.node_drives]
        assert learned == [("C:", (), 0), ("D:", (GIB,), 1), ("E:", (), 0)]


@pytest.mark.parametrize("job", [{}, {"job": "zeros"}], ids=["copy", "job"])
def test_time_needs_one_place_that_the_lab_knows(lab: Lab, tmp_path: Path, job: dict[str, str]) -> None:
    def codes(lab: Lab, **place: str) -> list[str]:
        request = "enter-job-time" if job else "enter-copy-time"
        return [problem.code for problem in lab.forecast(request, size="20 GB", took="100 s", **job, **place).problems]

    with pytest.raises(WrongRequestError):
        codes(lab)
    assert codes(lab, drive="Q:") == codes(lab, drive="{nonsense}") == ["drive"]
    assert codes(Lab.inventory(host_file(tmp_path, half_read(server()))), drive="D:") == ["drive"]
    cluster = lab_from(inventory_with("drive", 800 * GIB), tmp_path)
    assert codes(cluster, drive="E:") == ["node"]
    assert codes(cluster, drive="E:", node="N1") == []
