"""The parts of a guest's memory beside the graph of Dynamic Memory."""

from dataclasses import replace

from hvgui.cluster.values.units import MIB
from hvgui.gui.features.vms.memory.balloon_gauge import GuestShares


def test_memory_is_only_called_unused_if_a_demand_is_known():
    known, unknown = (GuestShares(assigned_bytes=12, demand_bytes=demand).parts for demand in (4, 0))
    assert (known["Unused"], unknown["Assigned"], "Unused" in unknown) == (8, 12, False)


def test_buffer_is_no_more_than_its_setting_asks_for():
    size = 100 * MIB
    waiting = GuestShares(8 * size, 2 * size, is_dynamic=True, buffer_percent=50, minimum_bytes=size)
    assert (waiting.parts["Buffer"], waiting.parts["Surplus"]) == (size, 5 * size)
    assert replace(waiting, minimum_bytes=8 * size).parts["Unused"] == 5 * size
