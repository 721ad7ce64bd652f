"""Several migrations are planned together: who gets a node, around which choices, and why the others don't."""

from itertools import product
from random import Random

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.failover import AffinityKind, AffinityRule
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.values.units import GIB
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.placing.migration_bookings import MigrationBookings
from hvgui.requests.placing.migration_planning import plan, planning
from hvgui.requests.placing.migrations import MigrationChoices
from tests.harness.engine.engine_world import guest, lab_record
from tests.harness.inventories.barely_read import barely_read_record

_FOR_VMS_GB = 30


def _cluster(sizes_gb, free_gb, rule=None):
    """The VMs are on NODE1, and the further nodes have so much free."""
    vms = [guest(number, 0, size) for number, size in enumerate(sizes_gb)]
    vms += [guest(len(vms) + node - 1, node, _FOR_VMS_GB - free) for node, free in enumerate(free_gb, start=1)]
    record = lab_record(*vms, nodes=len(free_gb) + 1, profile=PROFILES["2022"])
    if rule is not None:
        record = replace(record, affinity=replace(record.affinity, rules=(AffinityRule("Rule", *rule),)))
    cluster = Cluster(record)
    for node, free in enumerate(free_gb, start=1):
        filler = cluster.vms[len(sizes_gb) + node - 1]
        cluster.put(replace(filler, assigned_bytes=filler.assigned_bytes + cluster.free_bytes_on(node) - free * GIB))
    return cluster


def _choices(count, **values):
    return MigrationChoices(TaskKind.LIVE_MIGRATION, tuple(range(count)), queue=True, **values)


def _targets(plans):
    return {move.vm: move.request.to for move in plans if not move.is_blocked}


@pytest.mark.parametrize(
    ("sizes_gb", "free_gb", "values", "targets"),
    [
        ((4, 4, 8), (9, 8), {}, {0: 2, 1: 2, 2: 1}),
        ((4, 4, 8), (9, 8), {"pinned": {0: 1}}, {0: 1, 1: 1, 2: 2}),
        ((4, 4, 8), (9, 8), {"pinned": {2: 2}}, {0: 1, 1: 1, 2: 2}),
        ((4, 4, 8), (9, 8), {"pinned": {0: 1, 1: 2}}, {0: 1, 1: 2}),
        ((4, 4, 8), (9, 8), {"unticked": frozenset({0, 1})}, {2: 1}),
        ((8, 4, 4), (9, 8), {"target": 1}, {1: 1, 2: 1}),
        ((4, 4, 8), (9, 8), {"target": 1, "pinned": {2: 1}}, {2: 1}),
        ((4, 4, 8), (9, 8), {"target": 1, "pinned": {2: 2}}, {0: 1, 1: 1, 2: 2}),
    ],
)
def test_targets_are_planned_around_the_choices_of_the_user(sizes_gb, free_gb, values, targets):
    planned = _targets(plan(_choices(len(sizes_gb), **values), _cluster(sizes_gb, free_gb), {}))
    assert list(planned.items()) == list(targets.items()), "They also move in the order of their rows."


@pytest.mark.parametrize(
    ("sizes_gb", "values", "reason", "crowded_by"),
    [
        ((4, 16), {}, "No node has 16 GB free. The most is 12 GB, on NODE2.", ()),
        ((4, 16), {"target": 2}, "It needs 16 GB, and NODE3 has 6 GB free.", ()),
        ((7, 8), {}, "It needs 8 GB. NODE2 has 12 GB free, but VM00 takes 7 GB.", (0,)),
        ((4, 4, 8), {"target": 1}, "It needs 8 GB. NODE2 has 12 GB free, but VM00 and VM01 take 8 GB.", (0, 1)),
    ],
)
def test_reason_has_the_free_memory_before_the_job(sizes_gb, values, reason, crowded_by):
    *moving, staying = plan(_choices(len(sizes_gb), **values), _cluster(sizes_gb, (12, 6)), {})
    assert [move.reason for move in moving] == [""] * len(moving)
    assert (staying.reason, staying.crowded_by) == (reason, crowded_by)


def test_reason_leaves_out_the_memory_of_a_node_that_cannot_host_the_vm():
    cluster = _cluster((4, 10), (12, 6))
    cluster.put(replace(cluster.nodes[1], state=NodeState.PAUSED))
    staying = plan(_choices(2), cluster, {})[-1]
    assert staying.reason == "No node that can host it has 10 GB free. The most is 6 GB, on NODE3."


def test_unticked_vm_has_a_plan_if_another_one_takes_it_along():
    cluster = _cluster((4, 4, 2), (12, 6), (AffinityKind.SAME_NODE, (0, 1)))
    plans = plan(_choices(3, unticked=frozenset({1, 2})), cluster, {})
    assert [(move.vm, move.leader) for move in plans] == [(0, None), (1, 0)]


def test_vms_with_a_rule_get_a_place_if_the_largest_first_order_finds_one():
    cluster = _cluster((2, 2, 4, 8), (8, 6, 2), (AffinityKind.DIFFERENT_NODE, (0, 1)))
    assert len(_targets(plan(_choices(4), cluster, {}))) == 4


@pytest.mark.parametrize("seed", [*range(6), *(pytest.param(n, marks=pytest.mark.slow) for n in range(6, 150))])
def test_no_assignment_of_up_to_seven_vms_moves_more_and_targets_stay(seed):
    dice = Random(seed)
    sizes_gb = [dice.randint(1, 8) for _ in range(dice.randint(3, 7))]
    free_gb = [dice.randint(3, 13) for _ in range(dice.randint(2, 3))]
    cluster = _cluster(sizes_gb, free_gb)
    nodes = range(1, len(free_gb) + 1)
    allowed = [[node for node in nodes if dice.random() < 0.8] for _ in sizes_gb]
    for vm, owners in enumerate(allowed):
        cluster.put(replace(cluster.vms[vm], possible_owners=(0, *owners)))

    def fits(targets):
        used_gb = [sum(size for size, to in zip(sizes_gb, targets, strict=True) if to == node) for node in nodes]
        return all(used <= free for used, free in zip(used_gb, free_gb, strict=True))

    assignments = product(*([None, *owners] for owners in allowed))
    most = max(len(targets) - targets.count(None) for targets in assignments if fits(targets))
    choices = _choices(len(sizes_gb), has_rounds=dice.random() < 0.5)

    plans = plan(choices, cluster, {})

    targets = _targets(plans)
    assert len(targets) == most
    assert fits([targets.get(vm) for vm in choices.vms])
    busy = {node: dice.random() for node in nodes}
    assert _targets(filter(None, planning(choices, cluster, busy, plans))) == targets


def test_refusal_that_the_bookings_remember_ends_with_the_next_booking():
    bookings = MigrationBookings(_cluster((4, 4), (6,)), has_rounds=True)
    first, second = LiveMigrate(0, 1, queue=True), LiveMigrate(1, 1, queue=True)
    assert bookings._refuse_under_way(second) == ()
    bookings.book(first)
    assert [refusal.code for refusal in bookings._refuse_under_way(second)] == ["memory"]


@pytest.mark.parametrize(("missing_on_each", "moving_count"), [(False, 1), (True, 2)])
def test_best_node_is_none_that_only_has_room_if_its_reserve_is_smaller(tmp_path, missing_on_each, moving_count):
    """If no VM had a node then, a guess would refuse the job. Each node then gets one."""
    cluster = Cluster(barely_read_record(tmp_path))
    small, large = (next(vm for vm in cluster.vms.values() if vm.name == name) for name in ("DC01", "FILE01"))
    wanted_free = (small.memory_bytes - GIB // 4, large.memory_bytes - GIB // 4)
    if missing_on_each:
        wanted_free = (small.memory_bytes - GIB // 4,) * 2
        cluster.put(replace(large, assigned_bytes=small.memory_bytes))
    targets = [node for node in cluster.nodes.values() if node.id != small.owner]
    for node, free_bytes in zip(targets, wanted_free, strict=True):
        filler = cluster.vms[next(iter(cluster.vms_on(node.id)))]
        cluster.put(replace(filler, assigned_bytes=filler.assigned_bytes + cluster.free_bytes_on(node.id) - free_bytes))

    plans = plan(MigrationChoices(TaskKind.LIVE_MIGRATION, (small.id, large.id), queue=True), cluster, {})

    assert len(set(_targets(plans).values())) == len(_targets(plans)) == moving_count
    assert all(move.lacks_memory and move.closest is not None for move in plans if move.is_blocked)
