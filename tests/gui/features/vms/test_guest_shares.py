"""The parts of a guest's memory beside the graph of Dynamic Memory."""

from hvgui.gui.features.vms.memory.balloon_gauge import GuestShares


def test_memory_is_only_called_unused_if_a_demand_is_known():
    known, unknown = (GuestShares(assigned_bytes=12, demand_bytes=demand).parts for demand in (4, 0))
    assert (known["Unused"], unknown["Assigned"], "Unused" in unknown) == (8, 12, False)
