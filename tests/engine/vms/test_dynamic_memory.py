"""Dynamic memory follows demand and supply: it always stays within its limits, is shared by weight, and settles."""

from itertools import pairwise
from math import ceil

import numpy as np
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from msgspec.structs import replace

from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.records.tasks import Phase, TaskState
from hvgui.cluster.records.vm_settings import Guest, ReportedMemoryStatus
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.rules.vms.dynamic_memory import HOT_ADD_BYTES_PER_SECOND, memory_status, pressure, why_it_stands
from hvgui.cluster.rules.vms.memory_surplus import BALLOON_WAIT_SECONDS
from hvgui.cluster.values.ids import NodeId, SanId, VmId
from hvgui.cluster.values.units import MIB
from hvgui.engine import metrics
from hvgui.engine.physics.balloon import BALLOON_BYTES_PER_SECOND, BAND_BYTES, BAND_SHARE
from hvgui.engine.procedures.vms.lifecycle import MAX_WAIT_SECONDS
from hvgui.engine.saving import saved_world
from hvgui.engine.state.world import World
from hvgui.requests.checks.disks.disk_plan import NewDisk
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import MoveVm
from hvgui.requests.nodes.failures import CrashNode
from hvgui.requests.storage.disks import AddDisks
from hvgui.requests.storage.sans import FailSan
from hvgui.requests.vms.lifecycle import PauseVm, ResetVm, SaveVm, StartVm, TurnOffVm
from hvgui.requests.vms.memory_and_processors import SetMemory
from tests.harness.engine.engine_world import NODE2
from tests.harness.engine.memory_labs import (
    MAKES_NO_ROOM,
    SP1,
    MemoryLab,
    assigned_mib,
    demand,
    dynamic_guest,
    fits,
    memory_lab,
    memory_record,
    now_seconds,
)
from tests.harness.long_form import short_or_long


def test_vm_gets_its_demand_plus_buffer() -> None:
    lab = memory_lab(dynamic_guest(demand_mib=1000))
    lab.run(30)
    assert assigned_mib(lab) == 1200
    assert pressure(1000, assigned_mib(lab)) == pytest.approx(83.3, abs=0.05)


def test_memory_changes_gradually_at_its_rates() -> None:
    lab = memory_lab(dynamic_guest(demand_mib=1000))
    lab.run(30)
    demand(lab, 0, 4000)
    grown = [_after(lab, 1) for _ in range(20)]
    steps = np.diff([1200, *grown])
    assert steps.max() * MIB == HOT_ADD_BYTES_PER_SECOND
    assert grown[-1] == 4800
    demand(lab, 0, 1000)
    lab.run(BALLOON_WAIT_SECONDS)
    steps = np.diff([4800, *(_after(lab, 1) for _ in range(40))])
    assert -steps.min() * MIB == BALLOON_BYTES_PER_SECOND
    sample = metrics.metrics_sample(lab.world)
    assert sample.vm_memory_balloon_bytes[0] / MIB == 3600, "the guest still sees what it once had"


def _after(lab: MemoryLab, seconds: float) -> float:
    lab.run(seconds)
    return assigned_mib(lab)


def test_guest_without_integration_components_keeps_its_memory_and_reports_why() -> None:
    vm = replace(dynamic_guest(demand_mib=3000), guest=Guest(integration_components=False))
    lab = memory_lab(vm)
    lab.run(30)
    assert assigned_mib(lab) == 1024
    assert "integration services aren't installed" in why_it_stands(lab.world.cluster, vm)


def test_dynamic_memory_has_no_effect_on_platforms_without_it() -> None:
    record = replace(
        memory_record([dynamic_guest(demand_mib=3000)]), profile=replace(SP1, features=type(SP1.features)())
    )
    lab = MemoryLab(record)
    lab.run(30)
    assert assigned_mib(lab) == 1024


def test_live_migration_copies_and_freezes_assigned_memory() -> None:
    lab = memory_lab(dynamic_guest(demand_mib=2000), dynamic_guest(1, 1000))
    lab.run(30)
    task = lab.ask(LiveMigrate(VmId(0), NODE2)).task
    lab.run(10)
    demand(lab, 0, 4000)
    lab.run(5)
    assert assigned_mib(lab) == 2400, "what is reserved on the target stays true"
    lab.until_quiet()
    ended = next(one for one in lab.sink.tasks if one.id == task)
    assert ended.result is not None
    assert ended.result.memory_passes[0].sent_bytes == pytest.approx(2400 * MIB, rel=0.01)
    lab.run(30)
    assert (lab.world.cluster.vms[VmId(0)].owner, assigned_mib(lab)) == (NODE2, 4800)


def test_saved_state_contains_the_assigned_memory() -> None:
    lab = memory_lab(dynamic_guest(demand_mib=2000))
    lab.run(30)
    lab.ask(SaveVm(VmId(0)))
    lab.until_quiet()
    assert lab.world.cluster.vms[VmId(0)].memory_bytes == 2400 * MIB
    lab.ask(StartVm(VmId(0)))
    lab.run(1)
    assert assigned_mib(lab) == 2400
    lab.until_quiet()
    lab.ask(TurnOffVm(VmId(0)))
    assert lab.world.cluster.vms[VmId(0)].saved_bytes == 0


def test_weight_decides_when_the_host_is_short_of_memory() -> None:
    lab = memory_lab(dynamic_guest(0, 4000, weight=8000), dynamic_guest(1, 4000, weight=4000), gigabytes=6)
    lab.run(120)
    heavy, light = assigned_mib(lab, 0), assigned_mib(lab, 1)
    # 6,144 MB less twice the minimum of 512. Each demands 4,288 more. Twice the weight, twice the share.
    assert heavy + light == pytest.approx(6144, abs=2)
    assert (heavy - 512) / (light - 512) == pytest.approx(2.0, rel=0.01)
    statuses = {memory_status(4000 * MIB, mib * MIB, 20).value for mib in (heavy, light)}
    assert "Warning" in statuses


def test_noisy_demand_does_not_change_assigned_memory() -> None:
    lab = memory_lab(dynamic_guest(demand_mib=2000, noise=0.03))
    lab.run(120)
    seen = {_after(lab, 1) for _ in range(300)}
    assert len(seen) <= 8, "some settling, no to and fro"
    band = max(BAND_SHARE * 2400, BAND_BYTES / MIB) * 2.5
    assert all(abs(one - 2400) <= band for one in seen)


# Starting when the host is short of memory


def _full() -> MemoryLab:
    lab = memory_lab(dynamic_guest(0, 3000), dynamic_guest(1, 100, state=VmState.OFF, startup_mib=2048), gigabytes=4)
    lab.run(60)
    assert assigned_mib(lab) == 3600
    return lab


def test_start_waits_until_other_vms_release_memory() -> None:
    lab = _full()
    outcome = lab.ask(StartVm(VmId(1)))
    assert [problem.code for problem in outcome.problems] == ["gives-way"]
    assert outcome.task is not None
    assert lab.world.cluster.tasks[outcome.task].phase is Phase.WAITING_FOR_MEMORY
    while lab.world.cluster.vms[VmId(1)].state is VmState.OFF:
        lab.run(1)
        fits(lab)
        assert now_seconds(lab) < 120
    assert assigned_mib(lab, 1) == 2048
    assert assigned_mib(lab, 0) == 2048
    lab.until_quiet()
    assert lab.sink.tasks[-1].state is TaskState.SUCCEEDED
    lab.run(60)
    assert assigned_mib(lab, 0) > 3500, "once the new one needs less than at its start, they get theirs back"


def test_start_is_refused_with_amounts_when_the_platform_cannot_reclaim_memory() -> None:
    lab = _full()
    lab.world.cluster.profile = MAKES_NO_ROOM
    outcome = lab.try_to(StartVm(VmId(1)))
    assert not outcome.accepted
    assert "needs 2 GB of memory to start, and NODE1 has 496 MB available" in outcome.problems[0].message
    assert "can't release memory for it" in outcome.problems[0].message


def test_start_is_refused_when_even_minimums_leave_no_room() -> None:
    vms = (dynamic_guest(0, 3000, minimum_mib=1024), dynamic_guest(1, 100, state=VmState.OFF, startup_mib=3584))
    lab = memory_lab(*vms, gigabytes=4)
    lab.run(60)
    outcome = lab.try_to(StartVm(VmId(1)))
    assert not outcome.accepted
    assert "its virtual machines could release 2.52 GB" in outcome.problems[0].message


def test_waiting_start_fails_on_node_failure_or_timeout() -> None:
    lab = _full()
    lab.ask(StartVm(VmId(1)))
    lab.ask(CrashNode(NodeId(0)))
    assert [task.state for task in lab.sink.tasks] == [TaskState.FAILED]
    assert lab.world.cluster.vms[VmId(1)].state is VmState.OFF
    lab = _full()
    lab.ask(StartVm(VmId(1)))
    lab.ask(PauseVm(VmId(0)))  # The VM that should release memory no longer can.
    lab.run(MAX_WAIT_SECONDS + 2)
    assert [task.state for task in lab.sink.tasks] == [TaskState.FAILED]
    assert "has 496 MB available" in lab.sink.tasks[0].message


def test_waiting_start_survives_a_checkpoint_and_rechecks_its_disks() -> None:
    lab = _full()
    lab.ask(StartVm(VmId(1)))
    lab.world = saved_world.restore(saved_world.snapshot(lab.world))
    lab.ask(FailSan(SanId(0)))
    lab.run(60)
    failed = [task for task in lab.sink.tasks if task.vm == 1]
    assert [task.state for task in failed] == [TaskState.FAILED]
    assert "can't access" in failed[0].message


def _squeezed() -> MemoryLab:
    """VM00 has been squeezed far below its startup memory, and VM01 has the rest of the node's memory."""
    lab = memory_lab(dynamic_guest(0, 300, startup_mib=2048, minimum_mib=256), dynamic_guest(1, 6000), gigabytes=4)
    lab.run(90)
    assert assigned_mib(lab, 0) < 1000
    assert lab.world.cluster.free_bytes_on(NodeId(0)) < 100 * MIB
    return lab


def test_reset_never_overcommits_memory() -> None:
    lab = _squeezed()
    outcome = lab.ask(ResetVm(VmId(0)))
    assert "smart-paging" in [problem.code for problem in outcome.problems]
    fits(lab)
    assert assigned_mib(lab, 0) < 1000
    lab.world.cluster.profile = SP1
    refused = lab.try_to(ResetVm(VmId(0)))
    assert not refused.accepted
    assert "Move or shut down another virtual machine" in str(refused.problems[0])


def test_move_reboots_and_needs_startup_memory() -> None:
    lab = MemoryLab(memory_record([dynamic_guest(0, 300, startup_mib=3072), dynamic_guest(1, 2000, owner=1)], 4))
    lab.run(60)
    assert assigned_mib(lab, 0) < 600
    refused = lab.try_to(MoveVm(VmId(0), NodeId(1)))
    assert "VM00 needs 3 GB" in refused.problems[0].message
    assert lab.try_to(LiveMigrate(VmId(0), NodeId(1))).accepted


# Any demands, weights and arrivals

GUESTS = st.lists(
    st.tuples(st.integers(50, 6000), st.integers(0, 10_000), st.integers(5, 100), st.sampled_from((0.0, 0.05))),
    min_size=1,
    max_size=7,
)
DOINGS = st.lists(
    st.tuples(st.sampled_from(("load", "off", "start", "migrate")), st.integers(0, 6), st.integers(50, 7000)),
    max_size=8,
)


def _guests(asked: list[tuple[int, int, int, float]]) -> list[VirtualMachine]:
    return [
        dynamic_guest(number, wants, weight=weight, buffer_percent=buffer, noise=noise)
        for number, (wants, weight, buffer, noise) in enumerate(asked)
    ]


@pytest.mark.slow
@settings(max_examples=60, deadline=None)
@given(GUESTS, DOINGS, st.integers(8, 16))
def test_memory_always_stays_within_vm_and_node_limits(
    asked: list[tuple[int, int, int, float]], doings: list[tuple[str, int, int]], gigabytes: int
) -> None:
    lab = memory_lab(*_guests(asked), gigabytes=gigabytes)
    for what, number, figure in doings:
        vm = VmId(number % len(asked))
        match what:
            case "load":
                demand(lab, vm, figure)
            case "off":
                lab.try_to(TurnOffVm(vm))
            case "start":
                lab.try_to(StartVm(vm))
            case _:
                lab.try_to(LiveMigrate(vm, NodeId(1 - lab.world.cluster.vms[vm].owner)))
        fits(lab)
        for _ in range(figure % 17 + 1):
            lab.run(1)
            fits(lab)


@pytest.mark.slow
@settings(max_examples=short_or_long(25, 60), deadline=None)
@given(st.lists(st.tuples(st.integers(50, 6000), st.integers(0, 10_000)), min_size=2, max_size=7), st.integers(8, 16))
def test_constant_demand_settles_in_time_without_oscillating(asked: list[tuple[int, int]], gigabytes: int) -> None:
    guests = [dynamic_guest(number, wants, weight=weight) for number, (wants, weight) in enumerate(asked)]
    lab = memory_lab(*guests, gigabytes=gigabytes)
    # The longest transfer at each of the two rates in turn, plus two seconds to register the demand.
    way = 8192 * MIB
    lab.run(ceil(way / BALLOON_BYTES_PER_SECOND + len(asked) * way / HOT_ADD_BYTES_PER_SECOND) + 2)
    before = [vm.assigned_bytes for vm in lab.world.cluster.vms.values()]
    for _ in range(20):
        lab.run(1)
        assert [vm.assigned_bytes for vm in lab.world.cluster.vms.values()] == before
    parts = [
        (weight, (vm.assigned_bytes / MIB))
        for (_, weight), vm in zip(asked, lab.world.cluster.vms.values(), strict=True)
    ]
    for wants in {wants for wants, _ in asked}:
        equal = sorted(part for part, (wanted, _) in zip(parts, asked, strict=True) if wanted == wants)
        assert all(later[1] >= earlier[1] - 1 for earlier, later in pairwise(equal))


def test_memory_change_in_progress_survives_fork_and_checkpoint() -> None:
    lab = memory_lab(
        dynamic_guest(0, 3000, noise=0.05), dynamic_guest(1, 200), dynamic_guest(2, 5000, weight=100), gigabytes=8
    )
    lab.run(7)
    worlds = [lab.world.fork(), saved_world.restore(saved_world.snapshot(lab.world))]
    lab.run(50)
    for other in worlds:
        twin = memory_lab()
        twin.world = other
        twin.run(50)
        assert _memory(other) == _memory(lab.world)


def _memory(world: World) -> list[int]:
    return [vm.assigned_bytes for vm in world.cluster.vms.values()]


def test_guest_demand_stays_when_startup_memory_changes() -> None:
    lab = memory_lab(dynamic_guest(demand_mib=2000, state=VmState.OFF))
    settings = replace(lab.world.cluster.vms[VmId(0)].memory.settings, startup_bytes=4096 * MIB)
    lab.ask(SetMemory(VmId(0), settings))
    lab.ask(StartVm(VmId(0)))
    lab.until_quiet()
    lab.run(60)
    assert assigned_mib(lab) == 2400


def test_checkpoint_with_absurd_claims_is_refused() -> None:
    lab = memory_lab(dynamic_guest())
    vm = lab.world.cluster.vms[VmId(0)]
    lab.world.cluster.put(replace(vm, memory=replace(vm.memory, settings=replace(vm.memory.settings, weight=-1))))
    with pytest.raises(ValueError, match="out of range"):
        saved_world.restore(saved_world.snapshot(lab.world))


def test_nearly_finished_adjustment_continues_after_a_checkpoint() -> None:
    lab = memory_lab(dynamic_guest(0, 3000, noise=0.01))
    memory = lab.world.memory
    for _ in range(60):
        lab.run(1)
        assigned = lab.world.guests.assigned_bytes
        gap = abs(float((memory.targets(assigned) - assigned)[0]))
        if memory.moving[0] and 0 < gap < BAND_SHARE * 3000 * MIB:
            break
    assert memory.moving[0], "it moves although it is within the band"
    other = memory_lab()
    other.world = saved_world.restore(saved_world.snapshot(lab.world))
    for twin in (lab, other):
        twin.run(3)
    assert _memory(other.world) == _memory(lab.world)


def test_memory_follows_the_demand_and_can_be_changed_while_a_disk_is_written() -> None:
    lab = memory_lab(dynamic_guest(demand_mib=1000))
    lab.run(30)
    vm = lab.world.cluster.vms[VmId(0)]
    disk = NewDisk(name="more", size_bytes=50 * 1024 * MIB, kind=DiskKind.FIXED, volume=vm.disks[0].volume)
    assert lab.try_to(AddDisks(vm.id, (disk,))).accepted
    assert lab.try_to(SetMemory(vm.id, replace(vm.memory.settings, buffer_percent=50))).accepted
    lab.run(10)
    assert lab.world.cluster.vms[vm.id].task is not None
    assert assigned_mib(lab) == 1500


def test_balloon_keeps_its_size_during_a_migration() -> None:
    lab = memory_lab(dynamic_guest(demand_mib=2000))
    lab.run(30)
    demand(lab, 0, 1000)
    lab.run(BALLOON_WAIT_SECONDS + 30)
    assert lab.try_to(LiveMigrate(VmId(0), NODE2)).accepted
    assert metrics.metrics_sample(lab.world).vm_memory_balloon_bytes[0] == 1200 * MIB


def test_guest_whose_driver_is_silent_keeps_its_memory() -> None:
    lab = memory_lab(replace(dynamic_guest(demand_mib=2000), memory_status=ReportedMemoryStatus.SILENT))
    lab.run(30)
    assert assigned_mib(lab) == 1024
