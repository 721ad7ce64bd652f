"""The time that a task's band shows agrees with the forecast, which is how the migration ends."""

import pytest

from hvgui.cluster.values.units import GIB
from hvgui.engine.metrics import migration_progress
from tests.harness.inventories.realistic_inventory import vm_entry
from tests.harness.request_cases.disk_cases import Grove

pytestmark = pytest.mark.slow


def _busy_vm_on_slow_links(content):
    sizes = {"MemoryStartup": 64 * GIB, "MemoryAssigned": 64 * GIB, "MemoryDemand": 51 * GIB}
    vm_entry(content, "SQL").update(sizes, ProcessorCount=16, CpuPercent=72)
    content.pop("samples", None)
    content.pop("history", None)
    for host in content["hosts"]:
        for adapter in host["Adapters"]:
            adapter["Speed"] = 10**9


def test_time_left_covers_a_guest_whose_passes_hardly_shrink(tmp_path):
    lab = Grove(tmp_path, _busy_vm_on_slow_links).lab
    lab.ask("live-migrate", vm="SQL", to="ASH")
    lab.run(seconds=24)  # The setup of 64 GB takes 21.5 s.
    (progress,) = migration_progress(lab.world)
    lab.run_until_idle()
    assert progress.seconds_left_high > 0.95 * (lab.now_seconds - 24)
