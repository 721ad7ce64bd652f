"""A VM's role and its summary, which have different ages, make one state."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.storage import VolumeState
from hvgui.cluster.records.vms import VmState
from hvgui.real_cluster.powershell.known_names import KnownNames
from hvgui.real_cluster.powershell.protocol import RoleRow, Rows, SummaryRow, VolumeRow
from hvgui.real_cluster.powershell.wmi_states import VmEvidence, vm_state, volume_readings

ONLINE, OFFLINE, FAILED, PENDING = (RoleRow("A", "HV1", state, 0, persistent_state=True) for state in (0, 1, 2, 4))
STOPPED = RoleRow("A", "HV1", 1)
RUNS, IS_OFF, IS_PAUSED, IS_ODD = (SummaryRow("id", "A", state) for state in (2, 3, 9, 1))
USUAL = VmEvidence(ONLINE, None, NodeState.UP, VmState.RUNNING, has_lost_node=False, is_migrating=False, role_before=0)
CASES = {
    "blackout": (USUAL._replace(role=OFFLINE, summary=IS_PAUSED, is_migrating=True), VmState.RUNNING),
    "blackout by the role alone": (USUAL._replace(role=OFFLINE, role_before=4), VmState.RUNNING),
    "migration by the role alone": (USUAL._replace(role=PENDING), VmState.RUNNING),
    "role stays offline": (USUAL._replace(role=OFFLINE, role_before=1), VmState.OFF),
    "stopped": (USUAL._replace(role=STOPPED), VmState.OFF),
    "turned off in a migration": (USUAL._replace(role=STOPPED, summary=IS_OFF, is_migrating=True), VmState.OFF),
    "failed in a migration": (USUAL._replace(role=FAILED, summary=IS_OFF, is_migrating=True), VmState.CRITICAL),
    "another resource has failed": (USUAL._replace(role=FAILED, summary=RUNS), VmState.RUNNING),
    "summary from before the crash": (USUAL._replace(summary=RUNS, owner_state=NodeState.DOWN), VmState.CRITICAL),
    "waits on its new node": (USUAL._replace(role=PENDING, summary=IS_OFF, has_lost_node=True), VmState.CRITICAL),
    "isolated": (USUAL._replace(owner_state=NodeState.ISOLATED), None),
    "was paused": (USUAL._replace(before=VmState.PAUSED), None),
    "was saved": (USUAL._replace(role=STOPPED, before=VmState.SAVED), VmState.SAVED),
    "volume is full": (USUAL._replace(summary=SummaryRow("id", "A", 9, 25)), VmState.PAUSED_CRITICAL),
    "major failure": (USUAL._replace(summary=SummaryRow("id", "A", 9, 20)), VmState.PAUSED_CRITICAL),
    "saving": (USUAL._replace(summary=replace(IS_ODD, other_enabled_state="fastSaving")), VmState.SAVING),
    "pausing": (USUAL._replace(role=None, summary=replace(IS_ODD, other_enabled_state="Quiescing")), VmState.RUNNING),
    "unmonitored": (USUAL._replace(role=replace(ONLINE, status_information=256)), None),
    "unknown number": (USUAL._replace(role=None, summary=IS_ODD), None),
}


@pytest.mark.parametrize("case", CASES)
def test_state_of_a_vm(case: str) -> None:
    evidence, expected = CASES[case]
    assert vm_state(evidence) is expected


@pytest.mark.parametrize(("backup_state", "expected"), [(0, VolumeState.REDIRECTED), (1, None)])
def test_backup_is_not_taken_for_redirected_access(backup_state: int, expected: VolumeState | None) -> None:
    rows = Rows(volumes=(VolumeRow("Volume1", "", 1, backup_state),))
    (volume,) = volume_readings(rows, KnownNames(resource_of_volume={"Volume1": "disk"}), {})
    assert volume.state is expected
