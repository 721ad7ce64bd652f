"""Try the new drive proposes a write that can be watched, and that fills nothing."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage import DiskKind, with_one_volume
from hvgui.cluster.rules.vms.guests import GuestDisk
from hvgui.cluster.values.units import GIB, MIB, TIB
from hvgui.lab.drafts.guest_write import proposed_bytes
from tests.harness.engine.storage_labs import VOLUME2, disk, storage_record


@pytest.mark.parametrize(
    ("san_bytes_per_second", "kind", "size_bytes", "free_bytes", "expected_bytes"),
    [
        (125e6, DiskKind.DYNAMIC, 100 * GIB, TIB, 5 * GIB),
        (1e9, DiskKind.DYNAMIC, 100 * GIB, TIB, 20 * GIB),  # 15 s at that speed are 14 GB.
        (9e9, DiskKind.DYNAMIC, 100 * GIB, TIB, 50 * GIB),
        (9e9, DiskKind.DYNAMIC, 8 * GIB, TIB, 4 * GIB),
        (9e9, DiskKind.DYNAMIC, 100 * GIB, GIB, MIB),  # The volume is critically full already.
        (9e9, DiskKind.DYNAMIC, 100 * GIB, 170 * GIB, 12 * GIB),  # With 17 GB, it would be nearly full.
        (9e9, DiskKind.FIXED, 100 * GIB, GIB, 50 * GIB),
    ],
)
def test_proposal(san_bytes_per_second, kind, size_bytes, free_bytes, expected_bytes):
    cluster = Cluster(storage_record())
    (san,) = cluster.sans.values()
    cluster.put(replace(san, bytes_per_second=san_bytes_per_second))
    cluster.put(replace(cluster.volumes[VOLUME2], used_bytes=TIB - free_bytes))
    drive = replace(disk(0, VOLUME2), kind=kind, size_bytes=size_bytes)
    assert proposed_bytes(cluster, GuestDisk(1, drive, with_one_volume(size_bytes, "F"))) == expected_bytes
