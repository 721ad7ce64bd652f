"""The highest memory demand of each VM outlasts later and incomplete polls."""

import math

import numpy as np
import pytest
from msgspec.structs import replace

from hvgui.cluster.values.units import GIB
from hvgui.exchange.recording.samples import VM_DEMAND, VM_PRECISION, Sample
from hvgui.lab.importing.highest_demands import HighestDemands
from tests.harness.clusters.small_cluster import small_record, small_vm

GUID = "5a5a5a5a-0000-4000-8000-000000000001"


def sample_with(demand_gb: float) -> Sample:
    loads = np.zeros((VM_PRECISION.rows, 1), np.float32)
    loads[VM_DEMAND] = demand_gb * GIB
    nothing = np.zeros((0, 0), np.float32)
    return Sample(0, 0, (), nothing, (), nothing, nothing, (GUID,), loads, ("NODE1",))


@pytest.mark.parametrize(
    ("demands_gb", "peak_bytes"),
    [((2, 6, 3), 6 * GIB), ((6, math.nan, 3), 6 * GIB), ((math.nan, 6), 6 * GIB), ((math.nan,), None)],
)
def test_peak_is_the_highest_demand_that_is_known(demands_gb: tuple[float, ...], peak_bytes: int | None) -> None:
    highest = HighestDemands()
    highest.add_samples(map(sample_with, demands_gb))
    (vm,) = highest.note_in(small_record((replace(small_vm(), guid=GUID),))).vms
    assert vm.reported.peak_demand_bytes == peak_bytes
