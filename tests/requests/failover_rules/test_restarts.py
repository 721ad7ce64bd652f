"""The failover on a copy: where and when each VM restarts, and what Dynamic Memory and saves do meanwhile."""

from math import inf
from typing import Any, NamedTuple

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.failover import (
    AffinityKind,
    AffinityRule,
    AffinityRules,
    GroupSet,
    GroupSets,
    StartupSetting,
)
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.storage import Lun, LunUse, StoragePath, VirtualDisk
from hvgui.cluster.records.vm_settings import CurveKind, GuestMemory, Load, LoadCurve, MemorySettings, StopAction
from hvgui.cluster.records.vms import FailoverPolicy, Priority, VirtualMachine, VmState
from hvgui.cluster.values.units import GIB, MIB, TIB
from hvgui.requests.failover_rules.restarts import Restarts, _FailoverOnCopy, restarts_after
from hvgui.requests.failover_rules.storage_use import StorageWatch
from tests.harness.clusters.changed_clusters import NODE1, NODE2, NODE3, NODE4, change, change_nodes, cluster_of, vm_on
from tests.harness.engine.memory_labs import MAKES_NO_ROOM

OLD: dict[str, Any] = {"release": "2008 R2 SP1", "profile": MAKES_NO_ROOM}
"""It notices a failure after 5 s, and makes no room for VMs."""
NOTICED = 260.0
"""When 2022 gives up on a node: after 20 s without heartbeats and 240 s of isolation."""
MOVE, BOOT = 2.0, 45.0
LOW, HIGH = {"priority": Priority.LOW}, {"priority": Priority.HIGH}
ON_LUN = {"disks": (VirtualDisk("data", GIB, lun=1),)}
OWN_LUN = Lun(1, "LUN2", 0, TIB, LunUse.VM, NODE1)


class Course(NamedTuple):
    boots: dict[int, float]
    """When each VM begins to boot, in seconds after the failure."""
    cluster: Cluster
    """The copy at the end."""


def course(cluster: Cluster) -> Course:
    """Let NODE1 fail. The times decide verdicts only in rare races, so this looks at them directly.

    The rule stops as soon as no VM waits. A VM that no other node may host keeps it going to the end.
    """
    failover = _FailoverOnCopy(
        change(cluster.fork(), vm_on(NODE1, 99, 1, possible_owners=(NODE1,), **LOW)), (NODE1,), StorageWatch()
    )
    failover.run(inf)
    assert all(runs == pytest.approx(boots + BOOT) for boots, runs in failover._started_seconds.values())
    return Course({vm: times[0] for vm, times in failover._started_seconds.items()}, failover._cluster)


def after(cluster: Cluster) -> Restarts:
    return restarts_after(cluster, (NODE1,))


def sentences(restarts: Restarts) -> dict[int, str]:
    return {vm: str(why) for vm, why in restarts.offline.items()}


def dynamic(node: int, number: int, gigabytes: float, wants: float, least: int = 2, **curve: Any) -> VirtualMachine:
    """Return a VM with Dynamic Memory and no buffer that has so many gigabytes, and whose guest wants so many."""
    memory = GuestMemory(MemorySettings(8 * GIB, least * GIB, 64 * GIB, dynamic=True, buffer_percent=0))
    load = Load(memory=LoadCurve(level=wants / 8, **curve))
    return vm_on(node, number, memory=memory, load=load, assigned_bytes=round(gigabytes * GIB))


def gigabytes(cluster: Cluster, *vms: int) -> list[float]:
    return [cluster.vms[vm].assigned_bytes / GIB for vm in vms]


def test_vm_boots_after_its_own_period_of_isolation_and_its_delay() -> None:
    cluster = cluster_of(vm_on(NODE1, 0, resiliency_seconds=30.0, start_delay_seconds=10.0), vm_on(NODE1, 1))
    before = cluster.record()
    found = course(cluster)
    assert found.boots == {0: 20 + 30 + MOVE + 10, 1: NOTICED + MOVE}
    assert found.cluster.vms[1] == replace(cluster.vms[1], owner=NODE3, failed_over_ns=(0,))
    assert (found.cluster.tasks, found.cluster.nodes[NODE1].state) == ({}, NodeState.DOWN)
    assert after(cluster) == Restarts({0: NODE2, 1: NODE3}, {}, {}, effort=2)
    assert cluster.record() == before
    assert after(cluster_of()) == Restarts({}, {}, {})


def test_higher_priority_and_then_the_lower_number_gets_the_last_room() -> None:
    found = after(
        cluster_of(vm_on(NODE1, 0, 9), vm_on(NODE1, 1, 9), vm_on(NODE1, 2, 9, **HIGH), vm_on(NODE2, 3, 9), nodes=2)
    )
    assert (found.nodes, list(found.offline)) == ({2: NODE2, 0: NODE2}, [1])


@pytest.mark.parametrize(
    ("resting", "node"),
    [
        ({"state": VmState.OFF}, NODE3),
        ({"state": VmState.SAVED}, NODE3),
        ({"state": VmState.OFF, "highly_available": False}, NODE2),
        ({"state": VmState.OFF, "possible_owners": (NODE1,)}, NODE2),
        ({"state": VmState.SAVED, "starts_again": True}, NODE2),
        ({"highly_available": False}, NODE2),
    ],
)
def test_vms_that_are_off_move_first_and_count_as_crowd(resting: dict[str, Any], node: int) -> None:
    assert after(cluster_of(vm_on(NODE1, 0), vm_on(NODE1, 1, **resting))).nodes == {0: node}


def test_vms_that_are_off_only_move_with_the_last_running_one() -> None:
    vms = (vm_on(NODE1, 0, resiliency_seconds=30.0), vm_on(NODE1, 1, state=VmState.OFF), vm_on(NODE1, 2))
    assert after(cluster_of(*vms)).nodes == {0: NODE2, 2: NODE2}


@pytest.mark.parametrize(
    ("changes", "why"),
    [
        ({"priority": Priority.NO_AUTO_START}, "stays off because it isn't started automatically"),
        ({"failover": FailoverPolicy(0)}, "is left failed because its maximum number of failures is 0"),
        (
            {"failover": FailoverPolicy(1, 1.5), "failed_over_ns": (5,)},
            "is left failed because it has used up its failovers for 1.5 hours",
        ),
    ],
)
def test_vm_that_may_not_restart_is_given_up(changes: dict[str, Any], why: str) -> None:
    cluster = cluster_of(vm_on(NODE1, **changes))
    found = after(cluster)
    assert (found.nodes, sentences(found), found.stopped, found.effort) == ({}, {0: f"VM00 {why}."}, {}, 1)
    left = course(cluster).cluster.vms[0]
    is_manual = "priority" in changes
    assert (left.is_awaited, left.is_failed, left.assigned_bytes) == (False, not is_manual, 0)
    assert (left.state, left.owner) == ((VmState.OFF, NODE2) if is_manual else (VmState.CRITICAL, NODE1))


def test_coordinator_is_the_first_node_that_is_up_and_has_a_path() -> None:
    cluster = change_nodes(
        cluster_of(nodes=4, paths=(StoragePath(NODE3, 0, 1e9, up=False),)), NODE2, state=NodeState.DOWN
    )
    assert course(cluster).cluster.volumes[0].coordinator == NODE4
    assert course(change(cluster.fork(), cluster.luns[0], paths=(NODE1,))).cluster.volumes[0].coordinator == NODE1
    assert course(change(cluster_of(), cluster.volumes[0], coordinator=NODE3)).cluster.volumes[0].coordinator == NODE3


def test_vms_on_one_lun_restart_together_and_take_it_along() -> None:
    cluster = change(cluster_of(vm_on(NODE2, 2, 24)), OWN_LUN)
    change(change(cluster, vm_on(NODE1, 0, **ON_LUN)), vm_on(NODE1, 1, **ON_LUN))
    assert after(cluster).nodes == {0: NODE3, 1: NODE3}
    assert course(cluster).cluster.luns[1].owner == NODE3
    found = after(change(cluster, vm_on(NODE3, 3, 24)))
    why = "can't start because no node can host it: NODE1 (down); NODE2, NODE3 (less than 8 GB of memory available)."
    assert (found.nodes, sentences(found)) == ({}, {0: f"VM00 {why}", 1: f"VM01 {why}"})


def test_group_that_is_larger_than_any_node_leaves_its_least_important_vms_offline() -> None:
    together = AffinityRules((AffinityRule("R", AffinityKind.SAME_NODE, (0, 1, 2)),))
    found = after(
        cluster_of(vm_on(NODE1, 0, 12, **HIGH), vm_on(NODE1, 1, 12, **LOW), vm_on(NODE1, 2, 12), affinity=together)
    )
    assert (found.nodes, list(found.offline)) == ({0: NODE2, 2: NODE2}, [1])
    assert sentences(found)[1].startswith("VM01 can't start because no node can host it")


# Group sets


def in_sets(*vms: VirtualMachine, startup: StartupSetting = StartupSetting.DELAY, delay: float = 20.0) -> Cluster:
    """Return a cluster in which VM02 starts before VM01, and that before VM00."""
    chain = (("Last", 0, ("Middle",)), ("Middle", 1, ("First",)), ("First", 2, ()))
    sets = tuple(GroupSet(name, (vm,), before, startup, startup_delay_seconds=delay) for name, vm, before in chain)
    return cluster_of(*vms, group_sets=GroupSets(sets))


@pytest.mark.parametrize(
    ("startup", "delay", "gap"),
    [(StartupSetting.DELAY, 20.0, 20.0), (StartupSetting.ONLINE, 20.0, BOOT + 20.0), (StartupSetting.DELAY, 0.0, 0.0)],
)
def test_set_starts_after_the_one_before_it(startup: StartupSetting, delay: float, gap: float) -> None:
    found = course(in_sets(*(vm_on(NODE1, number) for number in range(3)), startup=startup, delay=delay))
    first = NOTICED + MOVE
    assert found.boots == {2: first, 1: first + gap + MOVE, 0: first + 2 * (gap + MOVE)}


def test_set_does_not_wait_for_one_that_still_runs() -> None:
    cluster = in_sets(vm_on(NODE2, 2), vm_on(NODE1, 1), vm_on(NODE1, 3))
    assert after(cluster).nodes == {1: NODE3, 3: NODE2}
    assert course(cluster).boots[1] == NOTICED + MOVE


def test_set_that_comes_later_is_placed_later_although_the_earlier_one_finds_no_node() -> None:
    cluster = in_sets(vm_on(NODE1, 2, possible_owners=(NODE1,)), vm_on(NODE1, 1, **HIGH), vm_on(NODE1, 3, **LOW))
    assert after(cluster).nodes == {3: NODE2, 1: NODE3}


def test_vm_waits_for_its_sets_although_its_group_starts() -> None:
    cluster = in_sets(vm_on(NODE1, 2), vm_on(NODE1, 1), vm_on(NODE1, 3), vm_on(NODE1, 4))
    change(cluster, AffinityRules((AffinityRule("R", AffinityKind.SAME_NODE, (3, 1, 4)),)))
    assert course(cluster).boots == {
        2: NOTICED + MOVE,
        3: NOTICED + MOVE,
        4: NOTICED + MOVE,
        1: NOTICED + 2 * MOVE + 20,
    }


# Dynamic Memory


def test_vms_give_up_memory_in_proportion_to_what_they_can_spare() -> None:
    others = (dynamic(NODE2, 1, 14, 14), dynamic(NODE2, 2, 6, 6), dynamic(NODE2, 3, 2, 2), vm_on(NODE2, 4, 4))
    found = course(cluster_of(vm_on(NODE1, 0, 8), *others, nodes=2))
    assert found.boots == {0: NOTICED + 4 * GIB / (128 * MIB) + MOVE}
    assert gigabytes(found.cluster, 0, 1, 2, 3, 4) == [8, 11, 5, 2, 4]


def test_vm_that_fits_exactly_takes_nothing_from_others() -> None:
    found = course(cluster_of(vm_on(NODE1, 0, 8), dynamic(NODE2, 1, 22, 22), nodes=2))
    assert (found.boots, gigabytes(found.cluster, 1)) == ({0: NOTICED + MOVE}, [22])


def test_vm_restarts_in_the_second_in_which_a_guest_has_released_enough() -> None:
    """The guest releases 128 MB a second from the moment of the failure."""
    found = course(cluster_of(vm_on(NODE1, 0, 8), dynamic(NODE2, 1, 24, 10), nodes=2, **OLD))
    assert (found.boots, gigabytes(found.cluster, 1)) == ({0: 16 + MOVE}, [10])


@pytest.mark.parametrize(
    ("guest", "restarts"),
    [
        (dynamic(NODE2, 1, 22.2, 21.7), True),
        (dynamic(NODE2, 1, 22.2, 21.8), False),
        (dynamic(NODE2, 1, 24, 10, noise=0.1), False),
        (dynamic(NODE2, 1, 24, 10, kind=CurveKind.DAILY), False),
        (replace(dynamic(NODE2, 1, 24, 10), state=VmState.PAUSED), False),
    ],
)
def test_only_a_running_guest_with_a_steady_demand_far_from_its_memory_releases_any(
    guest: VirtualMachine, restarts: bool
) -> None:
    assert bool(after(cluster_of(vm_on(NODE1, 0, 8), guest, nodes=2, **OLD)).nodes) is restarts


def test_guests_grow_until_they_have_enough_or_the_node_is_full() -> None:
    """In the 5 s until the failure is noticed, a guest gets 1.25 GB."""
    for size, restarts in ((24.75, True), (24.76, False)):
        memory = GuestMemory(MemorySettings(round(size * GIB)))
        cluster = cluster_of(vm_on(NODE1, memory=memory), dynamic(NODE2, 1, 4, 40), nodes=2, **OLD)
        assert bool(after(cluster).nodes) is restarts
    cluster = cluster_of(dynamic(NODE2, 1, 4, 40), dynamic(NODE3, 2, 4, 6), **OLD)
    assert gigabytes(course(cluster).cluster, 1, 2) == [30, 6]


def test_restarted_vm_releases_memory_once_it_runs() -> None:
    cluster = cluster_of(dynamic(NODE1, 0, 8, 4), vm_on(NODE1, 1, 4), vm_on(NODE2, 2, 20), nodes=2, **OLD)
    assert course(cluster).boots == {0: 5 + MOVE, 1: 5 + MOVE + BOOT + 16 + MOVE}


# Making room


def making_room(*more: VirtualMachine, nodes: int = 3, **changes: Any) -> Cluster:
    """VM00 needs the 8 GB of VM01 on NODE2. Each other node has 10 GB free."""
    others = (vm_on(node, 10 + node, 12 if node == NODE2 else 20) for node in range(1, nodes))
    return cluster_of(vm_on(NODE1, 0, 16), vm_on(NODE2, 1, 8, **LOW, **changes), *others, *more, nodes=nodes)


@pytest.mark.parametrize(("path_speed", "speed"), [(None, 125e6), (50e6, 50e6), (1e9, 125e6)])
def test_save_takes_as_long_as_the_san_or_the_path_needs(path_speed: float | None, speed: float) -> None:
    cluster = making_room()
    if path_speed:
        cluster.put(StoragePath(NODE2, 0, path_speed))
    found = course(cluster)
    assert found.boots == pytest.approx(dict.fromkeys((0, 1), NOTICED + 8 * GIB / speed + MOVE))
    assert found.cluster.vms[1] == replace(cluster.vms[1], owner=NODE3, failed_over_ns=(0,))
    assert after(cluster)[:4] == ({0: NODE2, 1: NODE3}, {}, {1: 0}, False)


def test_vm_without_a_san_is_saved_at_an_estimated_speed() -> None:
    assert course(making_room(disks=())).boots[0] == pytest.approx(NOTICED + 8 * GIB / 100e6 + MOVE)


def test_saves_share_the_bandwidth() -> None:
    cluster = change(making_room(vm_on(NODE2, 2, 2, **LOW)), vm_on(NODE1, 0, 18))
    found, second = course(cluster), GIB / 125e6
    assert found.boots[2] == pytest.approx(NOTICED + 4 * second + MOVE)
    assert found.boots[0] == pytest.approx(NOTICED + 10 * second + MOVE)


def test_saved_vm_keeps_its_size_and_may_resume_on_its_own_node() -> None:
    saved = course(making_room(possible_owners=(NODE2,))).cluster.vms[1]
    assert (saved.state, saved.assigned_bytes, saved.saved_bytes, saved.is_awaited) == (VmState.SAVED, 0, 8 * GIB, True)
    # Meanwhile, a guest on NODE3 has made room for VM00. Coming back is no failover.
    cluster = making_room(failover=FailoverPolicy(0))
    change(change(cluster, vm_on(NODE3, 12, 12)), dynamic(NODE1, 5, 8, 8))
    change(cluster, cluster.vms[5], resiliency_seconds=239.0, preferred_owners=(NODE3,))
    found = after(cluster)
    assert (found.nodes, found.stopped) == ({5: NODE3, 0: NODE3, 1: NODE2}, {1: 0})


def test_vm_that_is_not_started_automatically_resumes_after_making_room() -> None:
    cluster = making_room()
    assert after(change(cluster, cluster.vms[1], priority=Priority.NO_AUTO_START)).nodes == {0: NODE2, 1: NODE3}


def test_restarted_vm_that_is_saved_again_no_longer_counts_as_running() -> None:
    early = vm_on(NODE1, 1, 16, resiliency_seconds=30.0, **LOW)
    found = after(cluster_of(vm_on(NODE1, 0, 16), early, nodes=2))
    assert (found.nodes, list(found.offline), found.stopped) == ({0: NODE2}, [1], {1: 0})


def racing(late_seconds: float, *, saved_has_choice: bool) -> Cluster:
    """The saved VM01 and VM02, which fails over late, both want NODE3. One of them could use NODE4 instead."""
    choice, none = {"preferred_owners": (NODE3,)}, {"possible_owners": (NODE1, NODE3)}
    late = vm_on(NODE1, 2, 8, resiliency_seconds=240 + late_seconds, **LOW, **(none if saved_has_choice else choice))
    return making_room(late, nodes=4, **(choice if saved_has_choice else {"possible_owners": (NODE2, NODE3)}))


@pytest.mark.parametrize(
    ("late_seconds", "saved_has_choice", "depends"),
    [(200, False, True), (210, False, False), (40, True, True), (30, True, False)],
)
def test_good_end_must_hold_for_saves_that_take_half_or_three_times_the_69_seconds(
    late_seconds: float, saved_has_choice: bool, depends: bool
) -> None:
    found = after(racing(late_seconds, saved_has_choice=saved_has_choice))
    assert (found.offline, found.depends_on_timing) == ({}, depends)


# Effort


def test_effort_counts_placements_and_what_grows_with_the_cluster() -> None:
    resting = (vm_on(NODE2, number, state=VmState.OFF) for number in range(1, 200))
    assert after(cluster_of(vm_on(NODE1), *resting)).effort == 2
    shrinking = (dynamic(NODE2, number, 0.25, 0.125, least=0) for number in range(1, 51))
    assert after(cluster_of(vm_on(NODE1), *shrinking)).effort == 2


def test_work_is_abandoned_above_the_maximum_effort() -> None:
    """Each of the three paces places VM00 twice and VM01 once."""
    assert after(making_room()).effort == restarts_after(making_room(), (NODE1,), 9).effort == 9
    assert [restarts_after(making_room(), (NODE1,), most).effort for most in (0, 1, 3, 4, 6)] == [1, 3, 4, 6, 7]
    assert sentences(restarts_after(making_room(), (NODE1,), 0)) == {
        0: "VM00 waits until VMs of lower priority are saved."
    }


def test_task_of_a_vm_ends_with_its_node() -> None:
    """A VM with a task would be left out of its group."""
    cluster = change(change(cluster_of(), OWN_LUN), vm_on(NODE2, 2, 24))
    change(change(cluster, vm_on(NODE1, 0, **ON_LUN)), vm_on(NODE1, 1, task=7, **ON_LUN))
    assert after(cluster).nodes == {0: NODE3, 1: NODE3}


def test_round_without_a_hopeful_vm_costs_no_effort() -> None:
    """VM00 has booted, which frees too little for VM01."""
    assert after(cluster_of(vm_on(NODE1, 0, 20), vm_on(NODE1, 1, 20), nodes=2)).effort == 2


@pytest.mark.parametrize(("free_gb", "stopped"), [(25, {}), (26, {1: 0})])
def test_no_vm_is_saved_into_the_room_that_the_failed_one_needs(free_gb: int, stopped: dict[int, int]) -> None:
    """The saved state takes 24 GB, and the memory file of the failed VM grows from 6 to 8."""
    low = vm_on(NODE2, 1, 24, **LOW)
    low = replace(low, automatic=replace(low.automatic, stop=StopAction.SHUT_DOWN))
    cluster = cluster_of(dynamic(NODE1, 0, 6, 6), low, nodes=2)
    change(cluster, cluster.volumes[0], used_bytes=TIB - free_gb * GIB)

    restarts = restarts_after(cluster, (NODE1,), max_effort=100)

    assert (restarts.stopped, 0 in restarts.nodes) == (stopped, bool(stopped))
