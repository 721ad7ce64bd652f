"""A restart for new memory settings is one task, which needs no window to finish."""

from __future__ import annotations

from hvgui.cluster.records.vm_settings import MemorySettings
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.values.units import GIB
from hvgui.requests.vms.memory_restart import CancelMemoryChange, RestartWithMemory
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
