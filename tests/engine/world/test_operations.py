"""An operation ends when the work of its request does, and reports whether it finished, was interrupted or was
impossible.
"""

from collections.abc import Callable

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.records.tasks import KEPT, Operation, Operations, TaskState
from hvgui.cluster.records.vms import Priority, VmState
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.values.ids import TaskId, VmId
from hvgui.cluster.values.units import GIB
from hvgui.engine.saving import saved_world
from hvgui.requests.checks.disks.disk_plan import NewDisk
from hvgui.requests.core.request import Request
from hvgui.requests.migration.settings import SetMigrationSettings
from hvgui.requests.nodes.failures import CrashNode, PowerOnNode
from hvgui.requests.nodes.maintenance import CancelMaintenance, PatchNodes
from hvgui.requests.nodes.membership import StartClusterService, StopClusterService
from hvgui.requests.nodes.pause_and_drain import DrainNode, ResumeNode
from hvgui.requests.storage.disks import AddDisks
from hvgui.requests.storage.sans import FailPath
from hvgui.requests.storage.shared_volumes import MoveCoordinator, MoveLun, TakeVolumeOffline, TurnOnMaintenance
from hvgui.requests.vms.lifecycle import PauseVm
from hvgui.requests.vms.snapshots import ApplySnapshot, DeleteSnapshot, RevertVm, TakeSnapshot
from tests.harness.engine.engine_world import NODE1, NODE2, NODE3, VM, Lab, guest
from tests.harness.engine.failover_labs import failover_lab
from tests.harness.engine.snapshot_labs import R2, TODAY, snapshot_lab, take_snapshot
from tests.harness.engine.storage_labs import SAN, SPARE, VOLUME1, busy_guest, storage_record


def start_operation(lab: Lab, request: Request) -> Callable[[], Operation]:
    """Make a long-running request, and return a function that gives its current status."""
    outcome = lab.ask(request)
    assert outcome.task is None
    assert outcome.operation is not None
    number = outcome.operation

    def now() -> Operation:
        found = lab.world.cluster.operations.found(number)
        assert found is not None
        return found

    return now


def test_drain_is_cancelled_when_its_node_is_resumed() -> None:
    lab = failover_lab(guest(0))
    drain = start_operation(lab, DrainNode(NODE1))
    lab.until(5.0)
    assert (drain().state, drain().ended_ns, drain().subject) == (TaskState.RUNNING, None, "NODE1")
    lab.ask(ResumeNode(NODE1))
    assert (drain().state, drain().message) == (
        TaskState.CANCELLED,
        "NODE1 was resumed before all of its virtual machines were moved.",
    )


def test_drain_fails_when_its_node_crashes() -> None:
    lab = failover_lab(guest(0))
    drain = start_operation(lab, DrainNode(NODE1))
    lab.until(5.0)
    lab.ask(CrashNode(NODE1))
    assert (drain().state, drain().message) == (
        TaskState.FAILED,
        "NODE1 failed before all of its virtual machines were moved.",
    )


def test_drain_names_the_network_that_was_used() -> None:
    lab = failover_lab(guest(0), guest(1, owner=1))
    drain = start_operation(lab, DrainNode(NODE1))
    lab.until(100.0)
    (task,) = lab.sink.tasks
    assert task.network is not None
    assert drain().message.endswith(f" Network: {lab.world.cluster.networks[task.network].name}.")


def test_drain_says_why_vms_are_saved() -> None:
    """Because of their priority, or because the cluster is set to save more VMs."""
    lab = failover_lab(replace(guest(0), priority=Priority.LOW), guest(1), profile=PROFILES["2022"])
    for threshold, start in (
        (2000, "VM00 has low priority"),
        (3001, "The migration settings will save, move and restore VM00"),
    ):
        lab.ask(SetMigrationSettings(move_type_threshold=threshold))
        (said,) = DrainNode(NODE1).check(lab.world.cluster)
        assert said.message.startswith(start)


def test_drain_says_that_a_paused_vm_must_be_running() -> None:
    lab = failover_lab(guest(0), guest(1))
    lab.ask(PauseVm(VmId(1)))
    drain = start_operation(lab, DrainNode(NODE1))
    lab.until(100.0)
    assert drain().state is TaskState.FAILED
    assert (
        "VM01 can't leave NODE1 because it is paused, and only running virtual machines can be moved. Resume it."
        in drain().message
    )


def test_service_stop_completes_once_its_vms_have_left() -> None:
    lab = failover_lab(guest(0))
    stop = start_operation(lab, StopClusterService(NODE1))
    lab.until(5.0)
    assert stop().state is TaskState.RUNNING
    lab.until_event("service-stopped")
    assert stop().state is TaskState.SUCCEEDED
    assert stop().message == "The Cluster service on NODE1 has stopped. VM00 was moved to NODE2."


def test_power_on_completes_when_the_node_joins_or_fails_if_it_crashes_again() -> None:
    lab = failover_lab()
    lab.ask(CrashNode(NODE1))
    lab.until(30.0)
    power = start_operation(lab, PowerOnNode(NODE1))
    lab.until(60.0)
    assert power().state is TaskState.RUNNING
    lab.ask(CrashNode(NODE1))
    assert power().state is TaskState.FAILED
    again = start_operation(lab, PowerOnNode(NODE1))
    lab.until_event("node-up")
    assert (again().state, again().message) == (TaskState.SUCCEEDED, "NODE1 has joined the cluster.")


def test_service_start_waits_until_its_node_has_quorum() -> None:
    lab = failover_lab()
    for node in (NODE2, NODE3):
        lab.ask(CrashNode(node))
    lab.until(60.0)
    lab.ask(StopClusterService(NODE1))
    start = start_operation(lab, StartClusterService(NODE1))
    lab.until(600.0)
    assert start().state is TaskState.RUNNING, "it is on, and waits for others"


@pytest.mark.parametrize("crashes", [False, True])
def test_maintenance_ends_with_its_plan(crashes: bool) -> None:
    lab = failover_lab(guest(0))
    patch = start_operation(lab, PatchNodes((NODE1,), offline_seconds=10.0))
    lab.until(5.0)
    assert patch().state is TaskState.RUNNING
    if crashes:
        lab.ask(CrashNode(NODE1))
        assert (patch().state, patch().message) == (TaskState.FAILED, "NODE1 failed while it was being drained.")
    else:
        lab.ask(CancelMaintenance())
        assert patch().state is TaskState.CANCELLED


def test_volume_goes_into_maintenance_once_its_vms_are_saved() -> None:
    lab = Lab(storage_record(busy_guest(0)))
    leave = start_operation(lab, TurnOnMaintenance(VOLUME1))
    assert leave().state is TaskState.RUNNING
    lab.until(60.0)
    assert leave().state is TaskState.SUCCEEDED
    assert leave().message == "Volume1 is in maintenance mode. Virtual machines on it stay saved until you start them."


def test_volume_stays_online_when_a_vm_cannot_be_saved() -> None:
    lab = Lab(storage_record(busy_guest(0)))
    leave = start_operation(lab, TakeVolumeOffline(VOLUME1))
    lab.until(1.0)
    for node in (NODE1, NODE2, NODE3):
        lab.ask(FailPath(node, SAN))
    lab.until(30.0)
    assert leave().state is TaskState.FAILED
    assert leave().message == "Volume1 stays online because VM00 couldn't be saved."


def test_coordinator_and_lun_moves_complete_when_the_new_owner_takes_over() -> None:
    lab = Lab(storage_record(busy_guest(0)))
    to = NODE2 if lab.world.cluster.volumes[VOLUME1].coordinator == NODE1 else NODE1
    volume = start_operation(lab, MoveCoordinator(VOLUME1, to))
    owner = lab.world.cluster.luns[SPARE].owner
    lun = start_operation(lab, MoveLun(SPARE, NODE2 if owner != NODE2 else NODE3))
    assert {volume().state, lun().state} == {TaskState.RUNNING}
    lab.until(30.0)
    assert {volume().state, lun().state} == {TaskState.SUCCEEDED}


def test_snapshot_deletion_ends_when_files_are_merged_or_need_manual_action() -> None:
    lab = snapshot_lab(busy_guest(growth=20e6), TODAY, VmState.RUNNING)
    one = take_snapshot(lab)
    lab.run(120)
    deleted = lab.ask(DeleteSnapshot(VM, one)).operation
    assert deleted is not None
    assert [one.id for one in lab.world.cluster.operations.running] == [deleted]
    lab.until_quiet()
    merged = lab.world.cluster.operations.found(deleted)
    assert merged is not None
    assert (merged.state, merged.message) == (
        TaskState.SUCCEEDED,
        "The checkpoint of VM00 was deleted, and its files were merged.",
    )
    before = snapshot_lab(busy_guest(growth=20e6), R2, VmState.RUNNING)
    before.ask(DeleteSnapshot(VM, take_snapshot(before)))
    (ended,) = before.world.cluster.operations.ended
    assert ended.state is TaskState.SUCCEEDED
    assert "Its files haven't been merged yet" in ended.message


def test_operations_are_kept_in_checkpoints_and_the_oldest_are_dropped() -> None:
    lab = failover_lab(guest(0))
    drain = start_operation(lab, DrainNode(NODE1))
    again = saved_world.restore(saved_world.snapshot(lab.world))
    assert again.cluster.operations.running == (drain(),)
    many = Operations()
    for number in range(KEPT + 5):
        one = Operation(TaskId(number), "drain-node", "NODE1", 0)
        many = many.begun(one).with_end(replace(one, state=TaskState.SUCCEEDED))
    assert (len(many.running), len(many.ended), many.ended[0].id) == (0, KEPT, 5)


@pytest.mark.parametrize(
    ("request_", "said"),
    [
        (TakeSnapshot(VM, "second"), "The checkpoint 'second' of"),
        (ApplySnapshot(VM, 1), "was returned to 'first'"),
        (ApplySnapshot(VM, 1, takes_first=True), "was returned to 'first'"),
        (RevertVm(VM), "was returned to 'first'"),
        (AddDisks(VM, (NewDisk(DiskKind.DYNAMIC, "data", GIB, volume=VOLUME1),)), ": data.vhd"),
    ],
)
def test_instant_work_leaves_a_finished_operation(request_: Request, said: str) -> None:
    lab = snapshot_lab(profile=TODAY)
    take_snapshot(lab, "first")
    outcome = lab.ask(request_)
    assert (outcome.task, outcome.operation) == (None, None)
    _first, row = lab.world.cluster.operations.ended
    assert (row.request, row.vm, row.state) == (request_.__struct_config__.tag, VM, TaskState.SUCCEEDED)
    assert said in row.message
