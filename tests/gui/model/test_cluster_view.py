"""What changes all the time only redraws graphs, so that lists aren't sorted and questions aren't asked again."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.changes import Changes
from hvgui.cluster.records.vms import MemorySurplus
from hvgui.cluster.values.units import GIB
from hvgui.gui.model.cluster_view import ClusterView

EDITS = {
    "assigned": lambda vm: replace(vm, assigned_bytes=vm.assigned_bytes + GIB),
    "surplus": lambda vm: replace(vm, surplus=MemorySurplus(GIB, 240, GIB)),
    "peak": lambda vm: replace(vm, reported=replace(vm.reported, peak_demand_bytes=GIB)),
    "address": lambda vm: replace(vm, reported=replace(vm.reported, addresses=("10.0.0.9",))),
}


@pytest.mark.parametrize("edit", EDITS)
def test_memory_usage_is_no_change_of_a_vm(office_bridge, edit: str) -> None:
    view = ClusterView(office_bridge)
    refreshes = []
    view.refreshed.connect(refreshes.append)
    vm = next(iter(view.cluster.vms.values()))

    for record in (vm, EDITS[edit](vm)):
        refreshes.clear()
        office_bridge.cluster_changed.emit(Changes(records=(record,)))
        view.flush()

    assert any(refresh.vms for refresh in refreshes) == (edit == "address")
