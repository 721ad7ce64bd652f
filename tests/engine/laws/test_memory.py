"""The laws of memory: none is handed out twice, and a job that has ended holds none. Maximums may be overcommitted."""

from hvgui.cluster.records.tasks import Phase, TaskKind
from tests.harness.engine.crowded_runs import EACH_RUN, crowded_run

pytestmark = EACH_RUN


def test_no_node_hands_out_more_memory_than_it_has(seed: int) -> None:
    for world, after in crowded_run(seed).moments:
        cluster = world.cluster
        for node in cluster.nodes.values():
            assigned_bytes = sum(vm.assigned_bytes for vm in cluster.vms.values() if vm.owner == node.id)
            reserved_bytes = sum(task.reserved_bytes for task in cluster.tasks.values() if task.target == node.id)
            left_bytes = node.memory_for_vms_bytes - assigned_bytes - reserved_bytes
            assert left_bytes >= 0, after
            # A VM's megabyte of shadow page tables only counts once it runs. Until then, the host's reserve covers it.
            assert cluster.free_bytes_on(node.id) == left_bytes - cluster.shadow_bytes_on(node.id), after


def test_vm_has_memory_exactly_while_its_state_needs_it(seed: int) -> None:
    for world, after in crowded_run(seed).moments:
        for vm in world.cluster.vms.values():
            settings = vm.memory.settings
            assert (vm.assigned_bytes > 0) == vm.state.holds_memory, after
            assert world.guests.assigned_bytes[vm.id] == vm.assigned_bytes, after
            if settings.dynamic:
                assert vm.assigned_bytes <= settings.maximum_bytes, after
            elif vm.state.holds_memory:
                assert vm.assigned_bytes == settings.startup_bytes, after


def test_live_migration_holds_all_memory_of_its_vm_on_the_target(seed: int) -> None:
    for world, after in crowded_run(seed).moments:
        for task in world.cluster.tasks.values():
            if task.kind is TaskKind.LIVE_MIGRATION and task.phase is Phase.COPYING:
                assert task.reserved_bytes >= world.cluster.vms[task.vm].assigned_bytes, after


def test_ended_jobs_hold_nothing(seed: int) -> None:
    world = crowded_run(seed).moments[-1].world
    cluster = world.cluster
    assert not (cluster.tasks or world.procedures or world.waiting_for_memory or world.preempted or world.boots)
    assert all(vm.task is None for vm in cluster.vms.values())
    assert all(cluster.claimed_on(node) == cluster.occupied_on(node) for node in cluster.nodes)
