"""Only a poll's answer on a VM says whether it may be stuck between two states."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.gaps import BadState, ReportedFault
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.values.ids import VmId
from hvgui.exchange.recording.live_readings import LightReading, MeasuredLoads, VmReading
from hvgui.lab.importing.present_state import with_reading
from tests.harness.clusters.changed_clusters import vm_on
from tests.harness.clusters.small_cluster import small_record

VMS = tuple(vm_on(0, number, guid=f"ABCDEF00-0000-0000-0000-00000000000{number}") for number in range(2))


def stuck(vm: int, state: str) -> ReportedFault:
    return ReportedFault(BadState.VM_IN_TRANSITION, vm=VmId(vm), part=state)


def faults_after(faults, *states: VmState | None, is_last_known: bool = False) -> tuple[ReportedFault, ...]:
    record = small_record(VMS)
    record = replace(record, gaps=replace(record.gaps, faults=tuple(faults)))
    reads = tuple(
        VmReading(vm.guid.lower(), vm.name, "NODE1", state, is_last_known=is_last_known)
        for vm, state in zip(VMS, states, strict=True)
    )
    reading = LightReading(0, (), reads, MeasuredLoads.unknown(0, len(reads)))
    return with_reading(record, reading, in_ns=lambda _: 0).gaps.faults


@pytest.mark.parametrize("name", ["Starting", "Stopping", "Saving"])
def test_one_vm_among_others_is_found_with_the_name_of_its_state(name: str) -> None:
    assert faults_after((), VmState.RUNNING, VmState[name.upper()]) == (stuck(1, name),)


def test_answer_clears_only_its_own_vm() -> None:
    earlier = (stuck(0, "Saving"), stuck(1, "Saving"))

    assert faults_after(earlier, VmState.RUNNING, None) == earlier[1:]


def test_answer_clears_no_other_fault_of_its_vm() -> None:
    busy = ReportedFault(BadState.VM_BUSY, vm=VmId(0))

    assert faults_after((busy, stuck(0, "Saving")), VmState.RUNNING, VmState.RUNNING) == (busy,)


@pytest.mark.parametrize("is_last_known", [False, True])
def test_new_state_replaces_the_earlier_one(is_last_known: bool) -> None:
    faults = faults_after((stuck(0, "Starting"),), VmState.STOPPING, VmState.RUNNING, is_last_known=is_last_known)

    assert faults == (stuck(0, "Stopping"),)
