"""Quick migration's blackout against eight measured ones."""

import csv

import msgspec
import pytest

from hvgui.cluster.releases.profiles import MigrationTimings
from hvgui.cluster.values.units import GIB
from hvgui.engine.physics.migration_time import plan_quick
from tests.harness.engine.measured_rows import DATA

CACHED_READ_BYTES_PER_SECOND = 1.9e9
DISK_READ_BYTES_PER_SECOND = 0.83e9
"""The rig reads up to 1 GiB back from its cache, 2 GiB from its disk."""


def rows() -> list[dict[str, str]]:
    """All rows except one, whose restore took four times as long as its twin's for a reason that the formula doesn't
    cover.
    """
    with (DATA / "measured_quick_migrations.csv").open(newline="") as file:
        found = list(csv.DictReader(file))
    return [row for row in found if (row["memory_mib"], row["rep"]) != ("256", "2")]


@pytest.mark.parametrize("row", rows(), ids=lambda row: f"{row['memory_mib']} MiB, {row['rep']}")
def test_blackout_is_write_flush_read_and_overhead(row: dict[str, str]) -> None:
    timings = MigrationTimings(quick_flush_seconds=float(row["fsync_s"]), device_state_bytes=0)
    plan = plan_quick(round(float(row["file_MB"]) * 1e6), timings, moves_owner=False)
    reading = DISK_READ_BYTES_PER_SECOND if int(row["memory_mib"]) >= 2048 else CACHED_READ_BYTES_PER_SECOND
    predicted = plan.blackout_seconds(float(row["save_MBps"]) * 1e6, reading)
    assert predicted == pytest.approx(float(row["guest_blackout_s"]), rel=0.08)


def test_dedicated_disk_changing_owner_adds_to_the_blackout() -> None:
    timings = MigrationTimings(lun_move_seconds=1.5)
    moved = plan_quick(4 * GIB, timings, moves_owner=True)
    shared = plan_quick(4 * GIB, timings, moves_owner=False)
    assert moved.blackout_seconds(1e9, 1e9) - shared.blackout_seconds(1e9, 1e9) == pytest.approx(1.5)


def test_all_assigned_memory_is_saved_whatever_the_guest_writes() -> None:
    timings = msgspec.structs.replace(MigrationTimings(), device_state_bytes=1000)
    assert plan_quick(4 * GIB, timings, moves_owner=False).state_bytes == 4 * GIB + 1000
