"""The load of a VM is a share of its own processors, although Hyper-V's summary gives one of the host."""

from math import isnan, nan

import pytest

from hvgui.real_cluster.powershell.assembler import cpu_share_by_summary
from hvgui.real_cluster.powershell.node_counters import NodeCounters
from hvgui.real_cluster.powershell.protocol import ProcessorRow, Rows, SummaryRow


def test_counters_go_by_the_name_unless_two_vms_have_it():
    busy = {"A:B [1]:Hv VP 0": 100, "A:B [1]:Hv VP 1": 50, "TWIN:Hv VP 0": 10, "Twin:Hv VP 0#1": 90, "_Total": 1}
    counters = NodeCounters()
    for step in (1, 2):
        rows = tuple(ProcessorRow(name, step * percent, step * 100) for name, percent in busy.items())
        counters.on_loads(Rows(virtual_processors=rows))
    assert counters.cpu_share_of("a:b (1)") == 0.75
    assert isnan(counters.cpu_share_of("Twin"))


@pytest.mark.parametrize(("virtual", "logical", "share"), [(4, 64, 0.96), (2, 128, nan), (0, 64, nan), (4, 0, nan)])
def test_share_of_the_host_is_converted_unless_it_is_too_coarse(virtual, logical, share):
    summary = SummaryRow("id", processor_load=6, number_of_processors=virtual)
    assert cpu_share_by_summary(summary, logical) == pytest.approx(share, nan_ok=True)
