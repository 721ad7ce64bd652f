"""A node with memory to spare leaves a guest its surplus for four minutes, unless something needs it."""

from random import Random

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.settings import MigrationSettings
from hvgui.cluster.records.vm_settings import CurveKind, Load, LoadCurve, MemorySettings
from hvgui.cluster.records.vms import Priority, VirtualMachine, VmState
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.rules.vms.memory_surplus import SURPLUS_TAKEN, balloon_wait_seconds
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import GIB, NANOSECONDS
from hvgui.engine.new_world import new_world
from hvgui.engine.run import advance_to, apply
from hvgui.engine.saving.saved_world import restore, snapshot
from hvgui.engine.state.world import Recorder
from hvgui.real_cluster.following.moment_lab import world_of_moment
from hvgui.requests.checks.memory.surplus_warnings import WAITING_SURPLUS
from hvgui.requests.core.request import Request
from hvgui.requests.failover_rules.restarts import restarts_after
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import MoveVm, QuickMigrate
from hvgui.requests.nodes.failures import CrashNode
from hvgui.requests.nodes.maintenance import PatchNodes
from hvgui.requests.nodes.pause_and_drain import DrainNode, ResumeNode
from hvgui.requests.vms.lifecycle import ResetVm, StartVm, TurnOffVm
from hvgui.requests.vms.memory_and_processors import SetLoad, SetMemory
from tests.harness.engine.engine_world import guest
from tests.harness.engine.memory_labs import (
    MemoryLab,
    assigned_mib,
    demand,
    dynamic_guest,
    fits,
    memory_lab,
    memory_record,
)
from tests.harness.long_form import short_or_long

FIRST, SECOND = NodeId(0), NodeId(1)
WAITING, OTHER = VmId(0), VmId(1)


def after_a_fall(*others: VirtualMachine, noise: float = 0.0) -> MemoryLab:
    """Return nodes of 8 GB, a minute after the target of a guest on the first has fallen from 6,000 MB to 1,200."""
    lab = memory_lab(dynamic_guest(0, 5000, noise=noise), *others, gigabytes=8)
    lab.run(100)
    demand(lab, 0, 1000)
    lab.run(60)
    return lab


@pytest.mark.parametrize("noise", [0.0, 0.02])
def test_surplus_stays_for_four_minutes(noise: float) -> None:
    lab = after_a_fall(noise=noise)
    lab.run(180)
    assert assigned_mib(lab) == pytest.approx(6000, rel=noise)
    lab.run(70)
    assert assigned_mib(lab) == pytest.approx(1200, rel=noise)
    assert not lab.world.cluster.has_memory_surplus


@pytest.mark.parametrize(("release", "mib"), [("2012 R2", 1200), ("2016", 6000)])
def test_earlier_releases_do_not_wait(release: str, mib: int) -> None:
    lab = MemoryLab(replace(memory_record([dynamic_guest(0, 5000)]), profile=PROFILES[release]))
    lab.run(30)
    demand(lab, 0, 1000)
    lab.run(60)
    assert assigned_mib(lab) == mib


def test_first_settling_does_not_wait_in_a_new_lab_or_after_a_start() -> None:
    lab = memory_lab(dynamic_guest(0, 3000, startup_mib=4096))
    demand(lab, 0, 1000)
    lab.run(30)
    assert assigned_mib(lab) == 1200
    lab.ask(ResetVm(WAITING))
    lab.run(30)
    assert assigned_mib(lab) == 1200


@pytest.mark.parametrize(("demands", "mib"), [((4900, 1000), 6000), ((1000, 5000, 1000), 6000), ((2000, 1000), 1200)])
def test_wait_belongs_to_the_fall_that_made_most_of_the_surplus(demands: tuple[int, ...], mib: int) -> None:
    lab = memory_lab(dynamic_guest(0, 5000))
    lab.run(30)
    for demand_mib in demands:
        demand(lab, 0, demand_mib)
        lab.run(200)
    assert assigned_mib(lab) == mib


def test_fall_of_a_guest_that_is_still_settling_waits() -> None:
    lab = memory_lab(dynamic_guest(0, 5000))
    lab.run(10)
    demand(lab, 0, 1000)
    lab.run(60)
    assert assigned_mib(lab) > 3500


def test_wait_shrinks_with_a_day_in_fast_motion() -> None:
    days = (LoadCurve(CurveKind.DAILY, period_seconds=seconds) for seconds in (600, 7200, 86_400, 604_800))
    assert list(map(balloon_wait_seconds, days)) == [0, 20, 240, 240]
    assert balloon_wait_seconds(LoadCurve(CurveKind.BURSTY, period_seconds=30)) == 240


@pytest.mark.parametrize(("demand_mib", "kept_mib"), [(1500, 6000), (5000, 1200)])
def test_growing_neighbor_only_ends_the_wait_if_it_needs_the_memory(demand_mib: int, kept_mib: int) -> None:
    lab = after_a_fall(dynamic_guest(1))
    demand(lab, 1, demand_mib)
    lab.run(45)
    assert (assigned_mib(lab), assigned_mib(lab, 1)) == (kept_mib, 1.2 * demand_mib)


def test_start_takes_the_surplus_without_waiting() -> None:
    lab = after_a_fall(dynamic_guest(1, startup_mib=4096, state=VmState.OFF))
    lab.ask(StartVm(OTHER))
    lab.run(16)
    assert lab.world.cluster.vms[OTHER].state is VmState.STARTING


def test_start_waits_for_as_long_as_its_memory_is_arriving() -> None:
    large = dynamic_guest(1, startup_mib=24_000, maximum_mib=24_000, state=VmState.OFF)
    lab = memory_lab(dynamic_guest(0, 25_000, maximum_mib=30_000), large)
    lab.run(200)
    lab.ask(StartVm(OTHER))
    lab.run(185)
    assert lab.world.cluster.vms[OTHER].state is VmState.STARTING


@pytest.mark.parametrize(
    "move",
    [
        LiveMigrate(OTHER, FIRST),
        QuickMigrate(OTHER, FIRST),
        MoveVm(OTHER, FIRST),
        DrainNode(SECOND),
        LiveMigrate(WAITING, SECOND),
        QuickMigrate(WAITING, SECOND),
        DrainNode(FIRST),
        PatchNodes(restarts=False, install_seconds=600.0),
    ],
)
@pytest.mark.parametrize(("gigabytes", "needs_surplus"), [(1, False), (4, True)])
def test_move_that_needs_a_surplus_ends_the_wait_and_warns(move: Request, gigabytes: int, needs_surplus: bool) -> None:
    lab = after_a_fall(guest(1, 1, gigabytes))
    outcome = lab.ask(move)
    assert (WAITING_SURPLUS in [problem.code for problem in outcome.problems]) is needs_surplus
    lab.run(1)
    fits(lab)
    assert assigned_mib(lab) == (1200 if needs_surplus else 6000)
    assert (SURPLUS_TAKEN in [event.code for event in lab.sink.events]) is needs_surplus
    lab.run(170)
    assert len({vm.owner for vm in lab.world.cluster.vms.values()}) == 1


@pytest.mark.parametrize(("sizes_gb", "warns"), [((1, 1), False), ((2, 2), True), ((1, 1, 1), True)])
def test_drain_warns_if_its_vms_only_fit_together_without_the_surplus(sizes_gb: tuple[int, ...], warns: bool) -> None:
    lab = after_a_fall(*(guest(number, 1, size_gb) for number, size_gb in enumerate(sizes_gb, start=1)))
    codes = [problem.code for problem in DrainNode(SECOND).check(lab.world.cluster)]
    assert (WAITING_SURPLUS in codes) is warns


@pytest.mark.parametrize(("at_once", "warns"), [(1, False), (2, True)])
def test_batch_of_nodes_cannot_count_on_its_own_free_memory(at_once: int, warns: bool) -> None:
    lab = MemoryLab(memory_record([dynamic_guest(0, 5000), guest(1, 1, 2), guest(2, 2, 2)], gigabytes=8, nodes=3))
    lab.run(100)
    demand(lab, 0, 1000)
    lab.run(60)
    problems = PatchNodes((SECOND, NodeId(2)), at_once=at_once).check(lab.world.cluster)
    assert (WAITING_SURPLUS in [problem.code for problem in problems]) is warns


def test_move_is_refused_if_the_surplus_is_too_small() -> None:
    assert not after_a_fall(guest(1, 1, 7)).try_to(LiveMigrate(OTHER, FIRST)).accepted


def test_forecast_of_a_real_cluster_only_counts_memory_that_was_read_as_free() -> None:
    as_read = replace(dynamic_guest(0, 1000), assigned_bytes=6 * GIB)
    down_for_good = replace(guest(2, 0, 20), state=VmState.CRITICAL, assigned_bytes=0)
    world = restore(snapshot(world_of_moment(memory_record([as_read, guest(1, 1, 4), down_for_good], 8), 0)))
    assert world.failed_vms
    for second in (0, 60, 3600):
        advance_to(world, second * NANOSECONDS, Recorder())
        assert [problem.code for problem in LiveMigrate(OTHER, FIRST).obstacles(world.cluster)] == ["memory"]
    apply(world, CrashNode(SECOND), Recorder())
    advance_to(world, 3700 * NANOSECONDS, Recorder())
    assert world.cluster.vms[OTHER].is_running


@pytest.mark.parametrize("slots", [1, 2])
def test_second_migration_counts_on_the_surplus_of_the_first(slots: int) -> None:
    lab = after_a_fall(guest(1, 0, 2), guest(2, 1, 2))
    lab.world.cluster.put(MigrationSettings(simultaneous=slots))
    for vm in (WAITING, OTHER):
        assert lab.try_to(LiveMigrate(vm, SECOND, queue=True)).accepted
        fits(lab)
    lab.run(170)
    assert not lab.world.cluster.vms_on(FIRST)


def test_static_memory_grows_into_a_surplus() -> None:
    lab = after_a_fall(replace(guest(1, 0, 1), guest=replace(guest(1).guest, system="Windows Server 2019")))
    assert WAITING_SURPLUS in [problem.code for problem in lab.ask(SetMemory(OTHER, MemorySettings(4 * GIB))).problems]
    fits(lab)


@pytest.mark.parametrize("noise", [0.0, 0.02])
@pytest.mark.parametrize("gigabytes", [1, 4, 8])
def test_failure_ends_the_wait_as_the_n_minus_1_rule_expects(noise: float, gigabytes: int) -> None:
    lab = after_a_fall(guest(1, 1, gigabytes), noise=noise)
    expected = restarts_after(lab.world.cluster, [SECOND])
    lab.ask(CrashNode(SECOND))
    lab.run(100)
    assert assigned_mib(lab) < 1300
    assert lab.world.cluster.vms[OTHER].is_running == (OTHER in expected.nodes) == (gigabytes < 8)


def random_guest(number: int, drawn: Random):
    if drawn.random() < 0.6:
        demand_mib = drawn.uniform(1500, 3000)
        settings = {"startup_mib": 2048, "minimum_mib": drawn.choice([512, 2048])}
        vm = dynamic_guest(number, demand_mib, noise=drawn.choice([0, 0.02]), owner=number % 3, **settings)
    else:
        vm = guest(number, number % 3, drawn.choice([2, 3]))
    return replace(vm, priority=drawn.choice([Priority.LOW, Priority.MEDIUM, Priority.HIGH]))


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(40))
def test_n_minus_1_rule_agrees_with_a_crash_after_noisy_demands_have_fallen(seed: int) -> None:
    drawn = Random(seed)
    vms = [random_guest(number, drawn) for number in range(9)]
    if seed % 2:
        vms = [replace(vm, resiliency_seconds=5.0) for vm in vms]
    lab = MemoryLab(replace(memory_record(vms, 9, 3), profile=PROFILES["2022"]))
    lab.run(40)
    for vm in vms:
        if vm.memory.settings.dynamic and drawn.random() < 0.7:
            demand(lab, vm.id, drawn.uniform(300, 1200))
    seconds_since_fall = drawn.choice([0, 3, 60, 230])
    lab.run(seconds_since_fall)
    expected = restarts_after(lab.world.cluster, [FIRST])
    lab.ask(CrashNode(FIRST))
    lab.run(700)
    offline = {vm.id for vm in lab.world.cluster.vms.values() if not vm.is_running}
    assert offline <= set(expected.offline)
    # The rule doesn't know the average with which a node follows a noisy demand in the first seconds.
    if seconds_since_fall >= 60:
        assert offline == set(expected.offline)


def test_balloons_wait_again_although_a_vm_has_found_no_host() -> None:
    lab = memory_lab(dynamic_guest(0, 5000), guest(1, 1, 8), gigabytes=8)
    lab.ask(CrashNode(SECOND))
    lab.run(100)
    demand(lab, 0, 1000)
    lab.run(60)
    assert lab.world.failed_vms and assigned_mib(lab) == 6000


def random_load(random: Random) -> Load:
    kind = random.choice([CurveKind.CONSTANT, CurveKind.BURSTY, CurveKind.DAILY, CurveKind.RAMP])
    period_seconds = random.choice([600.0, 2400.0] if kind is CurveKind.DAILY else [20.0, 150.0])
    level, swing = random.uniform(0.2, 3.0), random.uniform(-1.5, 1.5)
    noise = random.choice([0.0, 0.02, 0.2])
    return Load(memory=LoadCurve(kind, level, swing, period_seconds, random.uniform(0, 600), 0.4, noise))


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(short_or_long(4, 12)))
def test_waits_are_the_same_without_shortcuts_and_after_loading(seed: int) -> None:
    def lived(*, shortcuts: bool) -> list[object]:
        random, sink, states = Random(seed), Recorder(), []
        vms = [replace(dynamic_guest(number, owner=number % 3), load=random_load(random)) for number in range(6)]
        world = new_world(memory_record(vms, random.choice([6, 8, 30]), 3), seed, shortcuts=shortcuts)
        for step in range(24):
            advance_to(world, world.now_ns + random.randrange(70 * NANOSECONDS), sink)
            vm, node = VmId(random.randrange(6)), NodeId(random.randrange(3))
            loads = [SetLoad(vm, random_load(random))] * 4
            moves = [LiveMigrate(vm, node, queue=True), QuickMigrate(vm, node), DrainNode(node), ResumeNode(node, True)]
            request = random.choice([*loads, *moves, TurnOffVm(vm), StartVm(vm), ResetVm(vm)])
            apply(world, CrashNode(node) if step == 20 else request, sink)
            assert min(world.cluster.free_bytes().values()) >= 0
            states.append(snapshot(world))
            if shortcuts and step % 9 == 8:
                world = restore(states[-1])
        return [sink.events, states]

    assert lived(shortcuts=True) == lived(shortcuts=False)
