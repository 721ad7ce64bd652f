"""The forecast of a migration is possible in itself, whatever the kind, the release, the VM and the link."""

import pytest
from hypothesis import example, given, settings
from hypothesis import strategies as st
from msgspec.structs import replace

from hvgui.cluster.records.vm_settings import MemoryRegion
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.values.units import MIB
from hvgui.engine.new_world import new_world
from hvgui.lab.forecasts.forecast import forecast
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import MoveVm, QuickMigrate
from tests.harness.engine.engine_world import NODE2, VM, guest, lab_record

pytestmark = pytest.mark.slow


@pytest.mark.parametrize("kind", [LiveMigrate, QuickMigrate, MoveVm])
@settings(max_examples=12, deadline=None, derandomize=True)
@given(
    release=st.sampled_from(["2008 R2 SP1", "2012 R2", "2025"]),
    written_mib=st.integers(1, 2048),
    writes=st.floats(0.0, 4e9),
    link=st.sampled_from([12.5e6, 125e6, 3125e6]),
)
@example(release="2025", written_mib=2048, writes=4e9, link=125e6)
def test_downtime_lies_within_the_duration_at_both_ends(
    kind: type[LiveMigrate | QuickMigrate | MoveVm], release: str, written_mib: int, writes: float, link: float
) -> None:
    record = lab_record(guest(regions=(MemoryRegion("heap", written_mib * MIB, writes),)), profile=PROFILES[release])
    record = replace(record, links=tuple(replace(old, bytes_per_second=link) for old in record.links))
    found = forecast(new_world(record), kind(vm=VM, to=NODE2), runs=2)
    duration, downtime = found.duration_seconds, found.blackout_seconds
    assert duration is not None
    assert downtime is not None
    assert 0 < downtime.low <= downtime.middle <= downtime.high <= duration.high
    assert downtime.low <= duration.low <= duration.middle <= duration.high
    assert downtime.middle <= duration.middle
    if kind is QuickMigrate:  # It is downtime from the start to the end.
        assert (downtime.low, downtime.high) == pytest.approx((duration.low, duration.high), abs=0.1)
