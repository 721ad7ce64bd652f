"""Only what a heartbeat has said ends with the boot of its guest."""

import pytest

from hvgui.cluster.records.gaps import BadState, ReportedFault
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.rules.reported_faults import is_of_ended_boot
from hvgui.cluster.values.ids import VmId
from tests.harness.clusters.changed_clusters import cluster_of, vm_on


@pytest.mark.parametrize("kind", [BadState.GUEST_SILENT, BadState.GUEST_APPLICATION, BadState.VM_IN_TRANSITION])
def test_heartbeat_ends_with_a_stop_or_a_start_and_other_faults_remain(kind: BadState) -> None:
    cluster = cluster_of(vm_on(0, 0), vm_on(0, 1, state=VmState.OFF), vm_on(0, 2, started_ns=0))
    ends = kind is not BadState.VM_IN_TRANSITION

    assert [is_of_ended_boot(cluster, ReportedFault(kind, vm=VmId(vm))) for vm in range(3)] == [False, ends, ends]
