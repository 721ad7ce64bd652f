"""The laws of processors: their time and their reserves aren't handed out twice. Virtual ones may be overcommitted."""

from hvgui.cluster.records.tasks import TaskKind
from hvgui.engine import run
from hvgui.engine.state.world import Silent
from tests.harness.engine.crowded_runs import EACH_RUN, crowded_run

pytestmark = EACH_RUN
ROUNDING = 1e-9


def test_guests_and_compression_get_no_more_time_than_there_is(seed: int) -> None:
    for moment in crowded_run(seed).moments[::20]:
        # Shares are set at each whole second.
        world = moment.world.fork()
        run.advance_to(world, world.next_tick_ns - 1, Silent())
        before = world.fork()
        run.advance_to(world, world.next_tick_ns, Silent())
        if world.last_event != before.last_event or (world.guests.own_processors != before.guests.own_processors).any():
            continue
        delivered = world.guests.delivered
        for node in world.cluster.nodes.values():
            vms = list(world.cluster.vms_owned_by(node.id))
            used = sum(delivered[vm.id] for vm in vms) + world.guests.own_processors[node.id]
            assert used <= node.processor.logical + ROUNDING, moment.after
            for vm in vms:
                most = vm.vcpus * vm.scheduling.limit_percent / 100 * vm.state.holds_memory
                assert delivered[vm.id] <= most + ROUNDING, moment.after


def test_reserves_never_exceed_the_processors_of_a_node(seed: int) -> None:
    for world, after in crowded_run(seed).moments:
        cluster = world.cluster
        for node in cluster.nodes.values():
            vms = {vm.id for vm in cluster.vms_owned_by(node.id) if vm.state.holds_memory}
            vms.update(task.vm for task in cluster.tasks.values() if task.target == node.id and task.reserved_bytes)
            percent = sum(cluster.vms[vm].vcpus * cluster.vms[vm].scheduling.reserve_percent for vm in vms)
            assert percent <= 100 * node.processor.logical, after
            assert cluster.reserved_percent_on(node.id) == percent, after


def test_only_running_live_migrations_take_processors_of_a_node(seed: int) -> None:
    for world, after in crowded_run(seed).moments:
        sources = {task.source for task in world.cluster.tasks.values() if task.kind is TaskKind.LIVE_MIGRATION}
        sources.update(task.source for task in world.cluster.tasks.values() if task.kind is TaskKind.STORAGE_MIGRATION)
        for node in world.cluster.nodes.keys() - sources:
            assert world.guests.own_processors[node] == 0.0, after
