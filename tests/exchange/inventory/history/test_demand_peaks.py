"""The collected peak of a guest's demand counts as a reading, unless it's only an upper bound."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.units import GIB
from hvgui.lab.forecasts.answers.finding_remarks import caveats_of
from hvgui.requests.checks.memory.memory_shortage import DEMAND_ABOVE_LIMIT
from hvgui.requests.checks.memory.memory_warnings import memory_warnings
from hvgui.requests.core.problems import PEAK_ABOVE_MEANS
from tests.harness.inventories import measured_inventories as measured

DYNAMIC = {"DynamicMemoryEnabled": True, "MemoryMinimum": GIB, "MemoryMaximum": 32 * GIB, "MemoryStartup": 2 * GIB}


def remarks_on_limit(limit_gb, assigned, tmp_path, *, pressure=(40, 95), **listed):
    """Return the remarks by their codes, for a guest whose assigned memory peaked at 16 GB."""
    mean, peak = pressure
    history = [measured.week("VM.Memory.Pressure", 1, lambda _: mean) | {"Peak": peak}]
    if assigned is not None:
        history.append(measured.week("VM.Memory.Assigned", 1, assigned) | {"Peak": 16 * GIB})
    inventory = measured.inventory(measured.vm(1, gib=16, **listed), history=history)
    cluster = Cluster(measured.imported(inventory, tmp_path).record)
    (vm,) = cluster.vms.values()
    limit = {"maximum_bytes" if listed else "startup_bytes": limit_gb * GIB}
    remarks = caveats_of(memory_warnings(cluster, vm, replace(vm.memory.settings, **limit)))
    return {remark.code: remark for remark in remarks if remark.code in (DEMAND_ABOVE_LIMIT, PEAK_ABOVE_MEANS)}


@pytest.mark.parametrize(
    ("assigned", "more"),
    [
        pytest.param(None, {}, id="static"),
        pytest.param(None, {"pressure": (0.4, 0.95)}, id="as a ratio"),
        pytest.param(measured.on_saturday_night(9 * GIB, 16 * GIB), {}, id="restarted once"),
        pytest.param(lambda _: 16 * GIB, DYNAMIC, id="dynamic but steady"),
    ],
)
def test_peak_of_a_steady_size_is_a_reading(assigned, more, tmp_path):
    (remark,) = remarks_on_limit(10, assigned, tmp_path, **more).values()
    assert (remark.code, remark.rating) == (DEMAND_ABOVE_LIMIT, Rating.WARNING)
    assert "15.2 GB" in remark.text


@pytest.mark.parametrize("listed", [{}, DYNAMIC], ids=["resized", "dynamic"])
def test_upper_bound_is_only_named_and_the_means_decide(listed, tmp_path):
    assigned = measured.on_saturday_night(16 * GIB, 8 * GIB)
    (remark,) = remarks_on_limit(10, assigned, tmp_path, **listed).values()
    assert (remark.code, remark.rating) == (PEAK_ABOVE_MEANS, Rating.IN_PROGRESS)
    assert "up to 15.2 GB" in remark.text
    assert not remarks_on_limit(16, assigned, tmp_path, **listed)
    assert list(remarks_on_limit(6, assigned, tmp_path, **listed)) == [DEMAND_ABOVE_LIMIT]


@pytest.mark.parametrize("peak", [None, -1, "high", 1e300])
def test_peak_that_cannot_be_read_is_left_out(peak, tmp_path):
    assert not remarks_on_limit(10, None, tmp_path, pressure=(40, peak))
