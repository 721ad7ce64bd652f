"""A restart for new memory settings is one task, which needs no window to finish."""

from itertools import pairwise

import msgspec

from hvgui.cluster.records.tasks import TaskState
from hvgui.cluster.records.vm_settings import MemorySettings
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.values.units import GIB
from hvgui.engine.saving import saved_world
from hvgui.requests.vms.memory_restart import CancelMemoryChange, RestartWithMemory
from hvgui.requests.vms.restart import RestartVm
from tests.harness.engine.engine_world import Lab, guest, lab_record
from tests.harness.request_cases.disk_cases import Grove

DYNAMIC = MemorySettings(4 * GIB, 2 * GIB, 16 * GIB, dynamic=True)


def test_all_vms_run_again_and_only_the_canceled_one_keeps_its_settings(tmp_path):
    grove = Grove(tmp_path)
    running = [vm.id for vm in grove.cluster.vms.values() if vm.is_running]
    for vm in running:
        grove.lab.ask(RestartWithMemory(vm, DYNAMIC))
    cancellation = CancelMemoryChange(grove.vm("ERP").task)
    grove.lab.ask(cancellation)
    assert cancellation.refusals(grove.cluster)
    grove.lab.run_until_idle()
    vms = [grove.cluster.vms[vm] for vm in running]
    assert {vm.state for vm in vms} == {VmState.RUNNING}
    assert [vm.name for vm in vms if vm.memory.settings != DYNAMIC] == ["ERP"]


def test_vm_is_only_shut_down_for_a_size_that_fits_once_its_own_memory_is_free(tmp_path):
    grove = Grove(tmp_path)
    sql = grove.vm("SQL")
    room_bytes = (grove.cluster.free_bytes_on(sql.owner) + sql.assigned_bytes) // GIB * GIB
    assert RestartWithMemory(sql.id, MemorySettings(room_bytes + 12 * GIB)).refusals(grove.cluster)
    grove.carry_out(RestartWithMemory(sql.id, MemorySettings(room_bytes)))
    assert grove.vm("SQL").assigned_bytes == room_bytes


def three_vms() -> Lab:
    return Lab(lab_record(*(guest(number, 0, 1) for number in range(3))))


def test_restarts_take_turns_with_and_without_new_memory():
    lab = three_vms()
    for request in (RestartWithMemory(0, DYNAMIC), RestartVm(1), RestartWithMemory(2, DYNAMIC)):
        lab.ask(request)
    lab.until_quiet()
    tasks = [lab.ended(number) for number in range(3)]
    assert {task.state for task in tasks} == {TaskState.SUCCEEDED}
    assert all(earlier.ended_ns <= later.started_ns for earlier, later in pairwise(tasks))


def test_vm_keeps_running_if_an_earlier_restart_has_taken_its_room():
    lab = three_vms()
    large = MemorySettings(lab.world.cluster.free_bytes_on(0) // GIB * GIB)
    for vm in (0, 1):
        assert lab.ask(RestartWithMemory(vm, large)).accepted
    lab.until_quiet()
    second = lab.world.cluster.vms[1]
    assert (lab.ended().state, lab.ended().started_ns) == (TaskState.FAILED, None)
    assert (second.state, second.memory.settings.startup_bytes) == (VmState.RUNNING, GIB)


def test_restart_that_was_saved_in_format_1_goes_on():
    lab = three_vms()
    lab.ask(RestartWithMemory(0, DYNAMIC))
    plain = msgspec.msgpack.decode(saved_world.snapshot(lab.world))
    plain["procedures"][0]["type"] = "shut-down-for-memory"
    lab.world = saved_world.restore(msgspec.msgpack.encode(plain | {"format": 1}))
    lab.until_quiet()
    assert (lab.vm.state, lab.vm.memory.settings) == (VmState.RUNNING, DYNAMIC)
