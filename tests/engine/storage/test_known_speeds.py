"""The speed that the links and paths of a route are known to allow, above which an entered time says nothing."""

from math import inf

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.sources import Source
from hvgui.cluster.records.storage import StoragePath, VirtualDisk
from hvgui.cluster.rules.measurements.timed_jobs import TimedPace
from hvgui.cluster.rules.storage.storage_access import storage_link_bytes_per_second, storage_networks
from hvgui.cluster.values.ids import SanId, VolumeId
from hvgui.cluster.values.units import GIB
from hvgui.engine.new_world import new_world
from hvgui.engine.storage import routes
from hvgui.engine.storage.routes import End, Transfer, max_known_speed
from tests.harness.clusters.changed_clusters import NODE1, NODE2
from tests.harness.clusters.small_cluster import CLIENTS, small_record
from tests.harness.engine.pool_labs import pool_record

FILE = VirtualDisk("data", GIB, volume=VolumeId(0))
WRITING = Transfer(None, End(NODE1, FILE))
COPY = Transfer(End(NODE1, FILE), End(NODE1, FILE))


def test_slowest_path_counts_and_a_copy_crosses_it_twice() -> None:
    paths = (StoragePath(NODE1, SanId(0), 40e6), StoragePath(NODE2, SanId(0), 10e6))
    world = new_world(replace(small_record(), paths=paths), 1)
    between_nodes = Transfer(End(NODE1, FILE), End(NODE2, FILE))

    speeds = [max_known_speed(world, transfer, only_entered=True) for transfer in (WRITING, COPY, between_nodes)]

    assert speeds == [40e6, 20e6, 10e6]


@pytest.mark.parametrize(
    ("source", "only_entered", "counts"),
    [
        (Source.ENTERED, True, True),
        (Source.ENTERED, False, True),
        (Source.READ, True, False),
        (Source.READ, False, True),
        (Source.ASSUMED, False, False),
    ],
)
def test_link_counts_by_where_its_speed_comes_from(source: Source, only_entered: bool, counts: bool, monkeypatch):
    record = small_record()
    world = new_world(replace(record, sans=(replace(record.sans[0], network=CLIENTS),)), 1)
    monkeypatch.setattr(routes, "source_of", lambda *_: source)
    each_way = world.cluster.links[NODE1, CLIENTS].goodput_bytes_per_second

    assert max_known_speed(world, COPY, only_entered=only_entered) == (each_way if counts else inf)


def test_pool_has_all_storage_links_of_the_node_unless_one_is_a_guess(monkeypatch) -> None:
    record = pool_record()
    internal = next(
        network for network in record.networks if network.id in storage_networks(new_world(record, 1).cluster)
    )
    second = replace(internal, id=len(record.networks), name="Second")
    links = tuple(replace(link, network=second.id) for link in record.links if link.network == internal.id)
    world = new_world(replace(record, networks=(*record.networks, second), links=record.links + links), 1)

    assert max_known_speed(world, WRITING, only_entered=False) == storage_link_bytes_per_second(world.cluster, NODE1)
    monkeypatch.setattr(routes, "source_of", lambda *args: Source.ASSUMED if args[2] in links else Source.READ)
    assert max_known_speed(world, WRITING, only_entered=False) == inf


def test_pace_yields_once_the_path_is_slower_than_its_usual_speed() -> None:
    assert TimedPace(200e6, 500e6, 800e6).within(499e6) is None
