"""A change of memory for several VMs is checked as a whole."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.values.units import GIB
from hvgui.lab.drafts.memory import check_changes, draft_of
from hvgui.lab.drafts.memory_edits import MemoryEdits
from hvgui.requests.core.problems import blockers
from tests.harness.engine.engine_world import guest
from tests.harness.engine.memory_labs import memory_record


@pytest.mark.parametrize(("system", "restarts"), [("Windows Server 2019", False), ("Windows Server 2012", True)])
@pytest.mark.parametrize(
    ("sizes_gb", "refused_vms"),
    [
        pytest.param((4, 4), [], id="both fit"),
        pytest.param((6, 6), [1], id="each only fits alone"),
        pytest.param((9, 6), [0], id="a refused change takes nothing"),
        pytest.param((8, 4), [0], id="the smaller growth goes first"),
        pytest.param((1, 9), [1], id="what one gives back doesn't count"),
    ],
)
def test_each_vm_is_checked_with_the_memory_that_earlier_ones_leave(system, restarts, sizes_gb, refused_vms):
    vms = [replace(vm, guest=replace(vm.guest, system=system)) for vm in (guest(0, 0, 2), guest(1, 0, 2))]
    cluster = Cluster(memory_record(vms, gigabytes=10, nodes=1))
    edits = MemoryEdits(exceptions={vm: {"startup_bytes": size_gb * GIB} for vm, size_gb in enumerate(sizes_gb)})

    changes = list(check_changes(cluster, (0, 1), edits))

    assert next(change for change in changes if change.request.vm == 1).restarts is restarts
    assert [change.request.vm for change in changes if blockers(change.problems)] == refused_vms
    assert [request.vm for request in draft_of(changes, edits).requests] == sorted({0, 1} - {*refused_vms})
    assert list(cluster.vms.values()) == vms
