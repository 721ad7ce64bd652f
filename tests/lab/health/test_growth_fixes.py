"""Where moving files doesn't help, the fix of a full volume or pool makes it larger."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.values.ids import VolumeId
from hvgui.cluster.values.units import GIB
from hvgui.lab.health.check import first_look
from hvgui.requests.health.report import HealthFinding
from hvgui.requests.storage.extend_volume import ExtendVolume
from hvgui.requests.storage.pool import AddDrives
from tests.harness.engine.engine_world import Lab
from tests.harness.engine.pool_labs import pool_record
from tests.harness.runbooks.runbook_labs import record_of

FIRST = VolumeId(0)


def finding_of(lab: Lab, key: str) -> HealthFinding | None:
    return next((finding for finding in first_look(lab.world.cluster).findings if finding.key == key), None)


def fixed_by(lab: Lab, key: str) -> list[type]:
    """Apply the fix of a finding, which is gone then, and return its kinds of requests."""
    finding = finding_of(lab, key)
    assert finding is not None
    for request in finding.fix.requests:
        lab.ask(request)
    assert finding_of(lab, key) is None
    return [type(request) for request in finding.fix.requests]


def use_up_pool(lab: Lab, *, with_reserve: bool) -> None:
    largest_bytes = ExtendVolume(FIRST, 0).extension(lab.world.cluster).largest_bytes(with_reserve=with_reserve)
    lab.ask(ExtendVolume(FIRST, largest_bytes - GIB))


@pytest.mark.parametrize(
    ("record", "is_pool_full", "kinds"),
    [
        (record_of(), False, [ExtendVolume]),
        (pool_record(4), False, [ExtendVolume]),
        (pool_record(4), True, [AddDrives, ExtendVolume]),
    ],
    ids=["SAN", "pool", "full pool"],
)
def test_full_volume_is_extended(record: ClusterRecord, is_pool_full: bool, kinds: list[type]) -> None:
    lab = Lab(record)
    cluster = lab.world.cluster
    if is_pool_full:
        use_up_pool(lab, with_reserve=False)
    for volume in list(cluster.volumes.values()):
        cluster.put(replace(volume, used_bytes=round(0.97 * volume.size_bytes)))
    assert fixed_by(lab, f"volume-full:{cluster.volumes[FIRST].name.lower()}") == kinds


def test_pool_without_reserve_gets_drives() -> None:
    lab = Lab(pool_record(4))
    use_up_pool(lab, with_reserve=True)
    assert fixed_by(lab, "pool-reserve") == [AddDrives]
