"""The automatic start and stop actions of VMs that aren't clustered, when their node shuts down, fails or starts."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.vm_settings import AutomaticActions, IntegrationService, StartAction, StopAction
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.values.ids import VmId
from hvgui.requests.nodes.failures import CrashNode, PowerOnNode
from hvgui.requests.nodes.maintenance import PatchNodes
from hvgui.requests.vms.lifecycle import SaveVm, StartVm, TurnOffVm
from hvgui.requests.vms.settings import SetAutomaticActions
from tests.harness.engine.engine_world import NODE1, VM, guest
from tests.harness.engine.failover_labs import failover_lab

ALONE = replace(guest(0), highly_available=False)


@pytest.mark.parametrize(
    ("stop", "code"),
    [(StopAction.SAVE, "save-began"), (StopAction.SHUT_DOWN, "shut-down-began"), (StopAction.TURN_OFF, "turned-off")],
)
def test_node_applies_the_stop_action_and_restarts_its_vm(stop: StopAction, code: str) -> None:
    lab = failover_lab(ALONE, guest(1, owner=1))
    lab.ask(SetAutomaticActions(VM, stop=stop))
    lab.ask(PatchNodes((NODE1,), offline_seconds=10.0))
    assert code in lab.codes
    if "node-restarts" not in lab.codes:
        lab.until_event("node-restarts")
    assert lab.vm.state is (VmState.SAVED if stop is StopAction.SAVE else VmState.OFF)
    lab.until(600.0)
    assert lab.vm.state is VmState.RUNNING


@pytest.mark.parametrize("stop", StopAction)
@pytest.mark.parametrize("before", [VmState.OFF, VmState.SAVED])
def test_vm_that_was_still_starting_runs_after_its_node_restarts(before: VmState, stop: StopAction) -> None:
    lab = failover_lab(replace(ALONE, automatic=AutomaticActions(stop=stop)), guest(1, owner=1))
    lab.ask(TurnOffVm(VM) if before is VmState.OFF else SaveVm(VM))
    lab.until(300.0)
    lab.ask(StartVm(VM))
    assert lab.vm.state in (VmState.STARTING, VmState.RESTORING)
    lab.ask(PatchNodes((NODE1,), offline_seconds=10.0))
    lab.until(1200.0)
    assert "node-restarts" in lab.codes
    assert lab.vm.state is VmState.RUNNING


def test_vm_that_cannot_be_shut_down_is_saved() -> None:
    actions = AutomaticActions(stop=StopAction.SHUT_DOWN)
    lab = failover_lab(
        replace(ALONE, automatic=actions, services_off=(IntegrationService.SHUTDOWN,)), guest(1, owner=1)
    )
    lab.ask(PatchNodes((NODE1,), offline_seconds=10.0))
    assert "save-began" in lab.codes


def test_vm_stays_off_when_start_action_is_nothing() -> None:
    nothing = AutomaticActions(StartAction.NOTHING)
    lab = failover_lab(replace(ALONE, automatic=nothing), replace(guest(1), highly_available=False))
    lab.ask(CrashNode(NODE1))
    lab.ask(PowerOnNode(NODE1))
    lab.until(600.0)
    assert [lab.world.cluster.vms[VmId(number)].state for number in range(2)] == [VmState.OFF, VmState.RUNNING]
    lab = failover_lab(replace(ALONE, automatic=nothing), guest(1, owner=1))
    lab.ask(PatchNodes((NODE1,), offline_seconds=10.0))
    lab.until(600.0)
    assert lab.vm.state is VmState.SAVED


def test_vm_that_was_off_starts_with_its_node_after_its_delay() -> None:
    always = AutomaticActions(StartAction.ALWAYS, delay_seconds=300.0)
    off = replace(guest(1, state=VmState.OFF), highly_available=False)
    lab = failover_lab(replace(ALONE, state=VmState.OFF, assigned_bytes=0, automatic=always), off)
    lab.ask(CrashNode(NODE1))
    lab.ask(PowerOnNode(NODE1))
    began = lab.until_event("failover-began").time_ns
    lab.until_free()
    assert lab.world.now_ns - began >= 300 * 10**9
    assert lab.vm.state is VmState.RUNNING
    assert lab.world.cluster.vms[VmId(1)].state is VmState.OFF
