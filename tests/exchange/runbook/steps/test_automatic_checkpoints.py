"""Every way to start or stop a VM does to its automatic checkpoint what the lab did, and loses nothing else."""

import re
from typing import Any

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.settings import Unmovable
from hvgui.cluster.records.snapshots import shown
from hvgui.cluster.records.vm_settings import CheckpointType, DeviceKind, HostDevice, MemorySettings, StopAction
from hvgui.cluster.values.units import GIB
from hvgui.exchange.runbook.core.plan import code_of
from hvgui.exchange.runbook.steps.request_steps import step_of
from hvgui.exchange.runbook.steps.role_refresh import REFRESH
from hvgui.exchange.runbook.steps.standalone import StandaloneSteps
from hvgui.requests.checks.vms.automatic_checkpoints import HAS_AUTOMATIC_BASE
from hvgui.requests.core.request import Request
from hvgui.requests.core.request_in_lab import requests_in_lab
from hvgui.requests.failover.failover_policy import SetOwners
from hvgui.requests.migration.quick_migration import MoveVm, QuickMigrate
from hvgui.requests.nodes.maintenance import PatchNodes
from hvgui.requests.nodes.shutdown import ShutDownCluster, StartCluster
from hvgui.requests.storage.expand_disk import ExpandDisk
from hvgui.requests.vms.lifecycle import DeleteSavedState, PauseVm, ResetVm, SaveVm, ShutDownVm, StartVm, TurnOffVm
from hvgui.requests.vms.memory_restart import RestartWithMemory
from hvgui.requests.vms.resize import ResizeVm
from hvgui.requests.vms.restart import RestartVm
from hvgui.requests.vms.settings import SetAutomaticActions, SetCheckpointType
from hvgui.requests.vms.snapshots import ApplySnapshot, DeleteSnapshot, RenameSnapshot, RevertVm, TakeSnapshot
from tests.harness.engine.engine_world import NODE1, NODE2
from tests.harness.powershell.mock_cluster import MockCluster, Run
from tests.harness.powershell.mock_state import differences
from tests.harness.runbooks.runbook_cases import CASES, MANUAL_CASES
from tests.harness.runbooks.runbook_labs import OFF, RUNS, Rehearsed, lab_after, record_of, rehearsed

_START = StartVm(OFF)
_SLOT = record_of().vms[OFF].disks[1].slot
_AUTOMATIC = 1
"""The ID of the checkpoint that the first start takes."""


def _record(record: ClusterRecord | None = None) -> ClusterRecord:
    record = record or record_of()
    return replace(record, vms=tuple(replace(vm, automatic_checkpoints=True) for vm in record.vms))


def _run(real: MockCluster, rehearsal: Rehearsed, **quirks: Any) -> Run:
    real.begin(rehearsal.before, rehearsal.script, rehearsal.profile, **quirks)
    return real.run()


def _real_checkpoints(real: MockCluster, vm: int = OFF) -> list[int]:
    return [checkpoint["Id"] for checkpoint in real.state()["vms"][vm]["checkpoints"]]


_WAYS: dict[str, tuple[list[Request], list[int]]] = {
    "shut down and expand": ([ShutDownVm(OFF), ExpandDisk(OFF, _SLOT, 2 * GIB)], []),
    "force": ([ShutDownVm(OFF, force=True)], []),
    "turn off and start": ([TurnOffVm(OFF), _START], [2]),
    "save and start": ([SaveVm(OFF), _START], [1]),
    "turn off a saved VM": ([SaveVm(OFF), TurnOffVm(OFF)], []),
    "delete the saved state": ([SaveVm(OFF), DeleteSavedState(OFF)], [1]),
    "reset": ([ResetVm(OFF)], [1]),
    "revert": ([RevertVm(OFF)], [1]),
    "revert a paused VM": ([PauseVm(OFF), RevertVm(OFF), _START], [1]),
    "apply": ([ApplySnapshot(OFF, _AUTOMATIC)], [1]),
    "take one and apply": ([ApplySnapshot(OFF, _AUTOMATIC, takes_first=True)], [1, 2]),
    "shut down on another one": ([TakeSnapshot(OFF, "Mine"), ShutDownVm(OFF)], [1, 2]),
    "revert to a twin": ([TakeSnapshot(OFF, "Mine"), TakeSnapshot(OFF, "Mine"), RevertVm(OFF)], [1, 2, 3]),
    "delete it": ([DeleteSnapshot(OFF, _AUTOMATIC)], []),
    "rename it": ([RenameSnapshot(OFF, _AUTOMATIC, "Mine"), RevertVm(OFF)], [1]),
    "restart": ([RestartVm(OFF)], [2]),
    "new memory": ([RestartWithMemory(OFF, MemorySettings(2 * GIB))], [2]),
    "new size": ([ResizeVm(OFF, GIB // 2, 2)], [2]),
    "move": ([MoveVm(OFF, NODE1)], [2]),
    "quick migration": ([QuickMigrate(OFF, NODE1)], [1]),
    "patch night": ([SetOwners(OFF, (), (NODE2,)), PatchNodes((NODE2,), unmovable=Unmovable.SHUT_DOWN)], [2]),
}
"""What follows the start of a VM, and the IDs of its checkpoints afterward."""


@pytest.mark.slow
@pytest.mark.parametrize("way", _WAYS)
def test_lab_and_script_leave_the_same_checkpoints(way: str, real: MockCluster) -> None:
    requests, expected = _WAYS[way]
    rehearsal = rehearsed(_record(), _START, *requests)
    assert rehearsal.runbook.left_out == ()
    assert [checkpoint["Id"] for checkpoint in rehearsal.after["vms"][OFF]["checkpoints"]] == expected

    run = _run(real, rehearsal)

    assert run.code == 0, run.said
    assert _real_checkpoints(real) == expected
    unequal = differences(real.state(), rehearsal.after)
    assert {path: pair for path, pair in unequal.items() if "/ComputerName" not in path and "/Owner" not in path} == {}


@pytest.mark.slow
@pytest.mark.parametrize("request_on_it", [RevertVm(RUNS), ApplySnapshot(RUNS, 1), ResetVm(RUNS)], ids=repr)
@pytest.mark.parametrize("kind", [CheckpointType.PRODUCTION, CheckpointType.STANDARD])
def test_checkpoint_stays_although_the_lab_does_not_know_that_it_is_automatic(
    request_on_it: Request, kind: CheckpointType, real: MockCluster
) -> None:
    rehearsal = rehearsed(record_of(), request_on_it, given=(SetCheckpointType(RUNS, kind), TakeSnapshot(RUNS, "One")))
    rehearsal.before["vms"][RUNS]["checkpoints"][0]["IsAutomaticCheckpoint"] = True
    run = _run(real, rehearsal)
    assert run.code == 0, run.said
    assert _real_checkpoints(real, RUNS) == [1]
    assert {"Stop-VM", "Start-VM"}.isdisjoint(run.commands)
    assert real.state()["vms"][RUNS]["State"] == rehearsal.after["vms"][RUNS]["State"]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("stop", "is_automatic", "commands"),
    [
        (ShutDownVm(OFF), True, []),
        (TurnOffVm(OFF), True, []),
        (MoveVm(OFF, NODE1), True, []),
        (RevertVm(OFF), True, []),
        (ShutDownVm(OFF), False, ["Stop-VM"]),
    ],
    ids=repr,
)
def test_vm_keeps_running_if_there_is_no_room_to_merge_or_to_save(
    stop: Request, is_automatic: bool, commands: list[str], real: MockCluster
) -> None:
    without_memory_file = SetAutomaticActions(OFF, stop=StopAction.SHUT_DOWN)
    rehearsal = rehearsed(_record(), stop, given=(without_memory_file, _START))
    rehearsal.before["vms"][OFF]["checkpoints"][0]["IsAutomaticCheckpoint"] = is_automatic
    for disk in rehearsal.before["disks"].values():
        disk["SharedVolumeInfo"][0]["Partition"]["FreeSpace"] = 1
    run = _run(real, rehearsal, skipsPreflight=True)
    assert run.commands == commands, run.said
    assert ("lacks" in run.said) is is_automatic


def _taking_first(*given: Request, is_flag_read: bool, has_device: bool = False) -> Rehearsed:
    """Rehearse the return of a running VM to its automatic checkpoint, with a new one first."""
    record = _record() if is_flag_read else record_of()
    taken = () if is_flag_read else (TakeSnapshot(OFF, "One"),)
    cluster = lab_after(record, (*given, *taken, _START)).world.cluster
    if has_device:
        cluster.put(replace(cluster.vms[OFF], devices=(HostDevice(DeviceKind.ASSIGNED, "GPU"),)))
    rehearsal = rehearsed(cluster.record(), ApplySnapshot(OFF, _AUTOMATIC, takes_first=True))
    rehearsal.before["vms"][OFF]["checkpoints"][0]["IsAutomaticCheckpoint"] = True
    return rehearsal


@pytest.mark.slow
@pytest.mark.parametrize("is_flag_read", [True, False])
def test_vm_that_cannot_be_saved_is_only_turned_off_on_its_new_base(is_flag_read: bool, real: MockCluster) -> None:
    rehearsal = _taking_first(is_flag_read=is_flag_read, has_device=True)
    run = _run(real, rehearsal, skipsPreflight=True)
    assert (run.code, run.commands) == (0, ["Checkpoint-VM", "Stop-VM", "Restore-VMSnapshot", REFRESH]), run.said
    assert _real_checkpoints(real) == [1, 2]
    assert _run(real, rehearsal, skipsPreflight=True, ignores="Checkpoint-VM").commands == ["Checkpoint-VM"]


@pytest.mark.slow
@pytest.mark.parametrize("is_flag_read", [True, False])
def test_new_checkpoint_and_saved_memory_have_to_fit_together(is_flag_read: bool, real: MockCluster) -> None:
    settings = (SetAutomaticActions(OFF, stop=StopAction.SHUT_DOWN), SetCheckpointType(OFF, CheckpointType.STANDARD))
    rehearsal = _taking_first(*settings, is_flag_read=is_flag_read)
    memory_bytes = rehearsal.before["vms"][OFF]["memory"]["Startup"]
    for share, commands in ((1.5, []), (2.5, ["Checkpoint-VM", "Save-VM", "Restore-VMSnapshot", REFRESH])):
        for disk in rehearsal.before["disks"].values():
            disk["SharedVolumeInfo"][0]["Partition"]["FreeSpace"] = int(share * memory_bytes)
        run = _run(real, rehearsal, skipsPreflight=True)
        assert run.commands == commands, run.said


def test_runbook_says_beforehand_that_the_memory_has_to_fit_twice() -> None:
    settings = (SetAutomaticActions(OFF, stop=StopAction.SHUT_DOWN), SetCheckpointType(OFF, CheckpointType.STANDARD))
    cluster = lab_after(_record(), (*settings, _START)).world.cluster
    memory_bytes = cluster.vms[OFF].assigned_bytes
    for share, is_stopped in ((1.5, True), (2.5, False)):
        for volume in tuple(cluster.volumes.values()):
            cluster.put(replace(volume, used_bytes=volume.size_bytes - int(share * memory_bytes)))
        step = step_of(ApplySnapshot(OFF, _AUTOMATIC, takes_first=True), cluster)
        assert any(remark.startswith("The script stops unless") for remark in step.remarks) is is_stopped


@pytest.mark.slow
def test_each_step_that_stops_a_vm_checks_the_room_for_its_merge_and_only_an_explicit_stop_has_one() -> None:
    """This also finds a new request that stops VMs."""
    stopping = set()
    for case in (case for case in (*CASES, *MANUAL_CASES) if case.profile == "2025"):
        cluster = lab_after(_record(case.record()), case.given).world.cluster
        for step in StandaloneSteps(cluster).of(requests_in_lab([case.request], cluster)):
            stops = [line for line in map(code_of, step.run) if re.search("Stop-VM|Type Shutdown", line)]
            if isinstance(case.request, RevertVm | ApplySnapshot | ResetVm):
                assert all(HAS_AUTOMATIC_BASE in line for line in stops), step.title
            elif stops:
                stopping.add(type(case.request))
                assert any(line.startswith("Assert-SpaceToStop") for line in step.before), step.title
    assert {ShutDownVm, TurnOffVm, RestartWithMemory, ResizeVm, MoveVm} <= stopping


@pytest.mark.slow
def test_time_of_a_stop_includes_its_merge() -> None:
    lab = lab_after(_record(), (_START,))
    vm = lab.world.cluster.vms[OFF]
    grown = replace(vm, disks=tuple(replace(disk, file_bytes=GIB // 2) for disk in vm.disks))
    record = _record()
    with_checkpoint = replace(record, vms=tuple(grown if other.id == OFF else other for other in record.vms))
    assert shown(Cluster(with_checkpoint).vms[OFF].snapshots)
    for stop in (ShutDownVm(OFF), TurnOffVm(OFF), RestartWithMemory(OFF, MemorySettings(2 * GIB))):
        (merging,) = rehearsed(with_checkpoint, stop).runbook.steps
        (plain,) = rehearsed(record_of(), stop, given=(_START,)).runbook.steps
        assert merging.forecast.seconds > plain.forecast.seconds + 1.0, stop


def test_time_of_a_revert_includes_the_save_that_only_its_script_makes() -> None:
    (revert,) = rehearsed(_record(), RevertVm(OFF), given=(_START,)).runbook.steps
    (save,) = rehearsed(_record(), SaveVm(OFF), given=(_START,)).runbook.steps
    assert revert.forecast.seconds == pytest.approx(save.forecast.seconds, abs=1.0)
    assert revert.forecast.seconds > 1.0
    (with_new_one,) = _taking_first(SetCheckpointType(OFF, CheckpointType.STANDARD), is_flag_read=True).runbook.steps
    assert with_new_one.forecast.seconds > 1.5 * save.forecast.seconds


@pytest.mark.slow
@pytest.mark.parametrize(
    ("action", "expected"), [(StopAction.SHUT_DOWN, 2), (StopAction.TURN_OFF, 2), (StopAction.SAVE, 1)]
)
def test_vm_starts_again_with_its_cluster_which_has_waited_for_the_merge(action: StopAction, expected: int) -> None:
    shutdown = ShutDownCluster(action, power_off=False)
    (step,) = rehearsed(_record(), shutdown, given=(_START,)).runbook.steps
    assert any(line.startswith("Assert-SpaceToStop") for line in step.before) is (action is not StopAction.SAVE)
    vm = lab_after(_record(), (_START, shutdown, StartCluster())).world.cluster.vms[OFF]
    assert (vm.is_running, [checkpoint.id for checkpoint in vm.snapshots]) == (True, [expected])
