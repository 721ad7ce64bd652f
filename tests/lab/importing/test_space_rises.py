"""What counts as the pace of a volume, from the sizes in three inventories that are a day apart."""

import json

import pytest

from hvgui.cluster.records.watched_past import SpaceRise
from hvgui.cluster.values.units import GIB
from hvgui.exchange.recording.inventory_digests import digest_of
from hvgui.exchange.recording.live_readings import FullReading
from hvgui.exchange.recording.samples import DAY_MS, HOUR_MS
from hvgui.lab.importing.space_rises import rises_of

FOLDER = "C:\\ClusterStorage\\Volume2"
DISK_GIB = 2_000


def vm(name: str, file_gib: int, checkpoint: str = "", created: str = "2026-11-10T08:00:00Z") -> dict:
    path = f"{FOLDER}\\{name}.{'avhdx' if checkpoint else 'vhdx'}"
    entry = {"Id": name, "HardDrives": [{"Path": path, "FileSize": file_gib * GIB, "Size": DISK_GIB * GIB}]}
    if checkpoint:
        entry["ParentSnapshotId"] = "1"
        entry["Checkpoints"] = [{"Id": "1", "SnapshotType": checkpoint, "CreationTime": created}]
    return entry


def rise_after(*days: tuple[int, list[dict]], first_day: int = 4) -> SpaceRise | None:
    """Each day has the used GB of the volume, and its VMs. Day 4 is a Monday."""
    digests = []
    for day, (used_gib, vms) in enumerate(days, first_day):
        partition = {"Size": 6_000 * GIB, "FreeSpace": (6_000 - used_gib) * GIB}
        volume = {"SharedVolumeInfo": [{"FriendlyVolumeName": FOLDER, "Partition": partition}]}
        inventory = {"collected": "2026-11-10T09:00:00Z", "sharedVolumes": [volume], "vms": vms}
        digests.append(digest_of(FullReading(day * DAY_MS + 7 * HOUR_MS, json.dumps(inventory).encode())))
    return rises_of(digests).get("volume2")


LEFT_BEHIND = "2026-11-01T08:00:00Z"
STEADY = SpaceRise(0, 2)
CASES = {
    "two days": ([(1000, []), (1600, []), (2200, [])], SpaceRise(600 * GIB, 2)),
    "one day": ([(1000, []), (1600, [])], None),
    "one copy": ([(1000, []), (1000, []), (2200, [])], STEADY),
    "one copy beside slow growth": ([(1000, []), (1003, []), (2200, [])], SpaceRise(6 * GIB, 2)),
    "one import that spans both days": ([(1000, []), (1500, []), (2000, [vm("new", 1000)])], STEADY),
    "a disk": (
        [(1000, [vm("sql", 100)]), (1300, [vm("sql", 400)]), (1600, [vm("sql", 700)])],
        SpaceRise(300 * GIB, 2, "sql"),
    ),
    "a checkpoint": (
        [(1000, [vm("sql", 100, "Standard")]), (1300, [vm("sql", 400, "Standard")])],
        SpaceRise(300 * GIB, 1, "sql", is_in_checkpoint=True, max_bytes=1600 * GIB),
    ),
    "backups": (
        [(1000, [vm("sql", 100)]), (1200, [vm("sql", 200, "Recovery")]), (1400, [vm("sql", 400, "Recovery")])],
        STEADY,
    ),
    "what a backup has left": (
        [(1000, [vm("sql", 100, "Recovery", LEFT_BEHIND)]), (1300, [vm("sql", 400, "Recovery", LEFT_BEHIND)])],
        SpaceRise(300 * GIB, 1, "sql", is_in_checkpoint=True, max_bytes=1600 * GIB),
    ),
}


@pytest.mark.parametrize("case", CASES)
def test_rise(case: str) -> None:
    days, expected = CASES[case]
    assert rise_after(*days) == expected


@pytest.mark.parametrize(
    ("first_day", "used_gib", "gib_per_day"),
    [
        pytest.param(0, (1000, 1600, 2200, 2200, 2200), 600, id="Monday after a quiet weekend"),
        pytest.param(1, (1600, 2200, 2200, 2200, 2800), 600, id="Tuesday, and it goes on"),
        pytest.param(1, (1600, 2200, 2200, 2200, 2200), 0, id="Tuesday, and it has ended"),
        pytest.param(0, (1000, 1600, 2200, 1000, 1000), 0, id="cleaned up on Saturday"),
        pytest.param(4, (1000, 1600, 2200, 2200), 0, id="a quiet Wednesday"),
    ],
)
def test_only_a_working_day_or_a_cleanup_ends_a_rise(first_day: int, used_gib: tuple, gib_per_day: int) -> None:
    assert rise_after(*((used, []) for used in used_gib), first_day=first_day).bytes_per_day == gib_per_day * GIB


@pytest.mark.parametrize("inventory", [b"", b"[1]", b'{"vms": 3, "sharedVolumes": ["x"], "hosts": {"Drives": 1}}'])
def test_malformed_inventory_has_an_empty_digest(inventory: bytes) -> None:
    digest = digest_of(FullReading(0, inventory))
    assert not (digest.files or digest.used_bytes or digest.backups)
