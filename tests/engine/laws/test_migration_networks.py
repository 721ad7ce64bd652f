"""The laws of migration networks: no link, limit or slot is handed out twice, and an ended job holds none."""

from collections import Counter

from hvgui.cluster.records.tasks import TaskKind, TaskState
from hvgui.cluster.releases.profiles import Transport
from hvgui.cluster.values.ids import NetworkId, NodeId
from hvgui.engine.procedures.migration.live_migration import LiveMigration
from hvgui.engine.state.flows import task_of
from hvgui.engine.state.world import World
from tests.harness.engine.crowded_runs import EACH_RUN, crowded_run

pytestmark = EACH_RUN
ROUNDING = 1.000001


def rates_of_migrations(world: World) -> Counter[tuple[NodeId, NetworkId, str]]:
    """Add up what migrations send and receive on each link, by the nodes and the network that their tasks name."""
    rates = Counter[tuple[NodeId, NetworkId, str]]()
    for flow, owner in world.flows.owners.items():
        task = world.cluster.tasks.get(task_of(owner))
        if task is not None and task.network is not None:
            rates[task.source, task.network, "sends"] += world.flows.sharing.rates[flow]
            rates[task.target, task.network, "receives"] += world.flows.sharing.rates[flow]
    return rates


def test_no_link_carries_more_than_its_speed(seed: int) -> None:
    for world, after in crowded_run(seed).moments:
        for (node, network, _), rate in rates_of_migrations(world).items():
            link = world.cluster.links[node, network]
            assert rate <= link.bytes_per_second * link.up * ROUNDING, after


def test_live_migrations_of_a_node_share_its_limit_for_smb(seed: int) -> None:
    for world, after in crowded_run(seed).moments:
        cluster = world.cluster
        share = cluster.migration.smb_limit_share
        if cluster.migration.transport is not Transport.SMB or not share:
            continue
        sending = [one for one in world.procedures.values() if isinstance(one, LiveMigration) and one.flow is not None]
        for node in cluster.nodes:
            rate = sum(world.flows.sharing.rates[one.flow] for one in sending if node in (one.source, one.target))
            of_links = sum(link.bytes_per_second for link in cluster.links.values() if link.node == node)
            assert rate <= share * of_links * ROUNDING, after


def test_no_node_runs_more_migrations_than_it_may(seed: int) -> None:
    for world, after in crowded_run(seed).moments:
        cluster = world.cluster
        most_live = cluster.profile.live_migrations_per_node
        for node in cluster.nodes:
            running = (task for task in cluster.tasks.values() if task.state is TaskState.RUNNING)
            kinds = Counter(task.kind for task in running if node in (task.source, task.target))
            assert cluster.live_migrations_on(node) == kinds[TaskKind.LIVE_MIGRATION] <= most_live, after
            assert kinds[TaskKind.STORAGE_MIGRATION] <= 2, after


def test_no_transfer_outlives_its_job(seed: int) -> None:
    for world, after in crowded_run(seed).moments:
        owners = set(map(task_of, world.flows.owners.values()))
        assert owners <= {None, *world.cluster.tasks}, after
        assert world.queued_migrations.keys() <= world.cluster.tasks.keys(), after
