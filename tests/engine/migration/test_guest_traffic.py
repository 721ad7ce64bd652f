"""The guests' own network traffic takes its share of the link that a migration uses."""

from random import Random

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.network import NetworkRole
from hvgui.cluster.records.sources import Source
from hvgui.engine import run
from hvgui.engine.metrics import metrics_sample
from hvgui.engine.saving import saved_world
from hvgui.engine.state import guest_traffic
from hvgui.engine.state.world import Recorder
from hvgui.requests.migration.live_migration import LiveMigrate
from tests.harness.answers.left_behind import lab_of, nodes_of, static_vm

_MB = 1e6


def _migrating_beside(megabytes_per_second: int, node: str = "A", more: str = ""):
    """Return a lab with one link of 1 Gbit/s per node, just after a migration from A has begun to send."""
    files = static_vm("FILES", node, 4, more) + f'load = {{ network = "{megabytes_per_second} MB/s" }}\n'
    lab = lab_of(nodes_of("AB").replace("10 Gbit", "1 Gbit") + files + static_vm("SQL", "A", 32))
    lab.live_migrate("SQL", "B")
    while not lab.world.guest_flows:
        lab.run(seconds=1)
    lab.run(seconds=1)
    return lab


def _rate_of_migration(world) -> float:
    (migration,) = world.procedures.values()
    return world.flows.rate[migration.flow]


def _link_rate(lab) -> float:
    return next(iter(lab.world.cluster.links.values())).goodput_bytes_per_second


def test_migration_gets_what_the_guests_leave() -> None:
    lab = _migrating_beside(30)

    assert _rate_of_migration(lab.world) == pytest.approx(_link_rate(lab) - 30 * _MB)


def test_migration_and_guests_that_would_fill_the_link_get_half_each() -> None:
    lab = _migrating_beside(110)

    assert _rate_of_migration(lab.world) == pytest.approx(_link_rate(lab) / 2)
    assert metrics_sample(lab.world).node_sent_bytes_per_second[0] == pytest.approx(_link_rate(lab))


def test_what_the_guests_of_the_target_send_does_not_compete() -> None:
    lab = _migrating_beside(110, node="B")

    assert _rate_of_migration(lab.world) == pytest.approx(_link_rate(lab))


def test_guessed_traffic_takes_no_share(monkeypatch) -> None:
    monkeypatch.setattr(guest_traffic, "is_imported", lambda _: True)
    monkeypatch.setattr(guest_traffic, "vms_by_source", lambda _cluster, _input, vms: {Source.ESTIMATED: vms})
    lab = _migrating_beside(110)

    assert _rate_of_migration(lab.world) == pytest.approx(_link_rate(lab))


def test_migration_gets_the_link_once_the_busy_guest_is_off() -> None:
    lab = _migrating_beside(110)
    lab.ask("turn-off", vm="FILES")
    lab.run(seconds=guest_traffic.FOLLOWED_SECONDS)

    assert _rate_of_migration(lab.world) == pytest.approx(_link_rate(lab))


def test_saved_migration_ends_as_it_would_have_and_leaves_no_flow() -> None:
    lab = _migrating_beside(110)
    worlds = [lab.world.fork(), saved_world.restore(saved_world.snapshot(lab.world))]

    for world in worlds:
        run.advance_to(world, world.now_ns + 600 * 10**9, Recorder())

    assert saved_world.snapshot(worlds[0]) == saved_world.snapshot(worlds[1])
    assert (worlds[1].guest_flows, worlds[1].flows.owners) == ({}, {})


def test_guest_that_begins_to_send_during_a_migration_gets_its_share() -> None:
    lab = _migrating_beside(0)
    lab.ask("set-load", vm="FILES", load={"network": "30 MB/s"})
    lab.run(seconds=guest_traffic.FOLLOWED_SECONDS)

    assert _rate_of_migration(lab.world) == pytest.approx(_link_rate(lab) - 30 * _MB)


def test_emulated_adapter_takes_no_more_than_its_100_mbit() -> None:
    lab = _migrating_beside(110, more="integration_components = false")

    assert _rate_of_migration(lab.world) == pytest.approx(_link_rate(lab) - 12.5 * _MB)
    lab.run_until_idle()
    assert metrics_sample(lab.world).vm_sent_bytes_per_second[0] == pytest.approx(12.5 * _MB)


def test_guests_lose_their_share_when_clients_leave_the_network() -> None:
    lab = _migrating_beside(30)
    (network,) = lab.world.cluster.networks.values()

    lab.world.cluster.put(replace(network, role=NetworkRole.CLUSTER_ONLY))
    guest_traffic.follow_jobs(lab.world)

    assert lab.world.guest_flows == {}


@pytest.mark.slow(but=["1"])
@pytest.mark.parametrize("seed", range(1, 11))
def test_following_the_changed_links_finds_what_a_look_at_all_does(seed: int) -> None:
    dice = Random(seed)
    vms = (static_vm(f"V{number}", "ABC"[number % 3], 1, 'load = { network = "9 MB/s" }') for number in range(6))
    world = lab_of(nodes_of("ABC").replace("10 Gbit", "1 Gbit") + "".join(vms)).world
    seen = set()
    for _ in range(25):
        run.apply(world, LiveMigrate(dice.randrange(6), dice.randrange(3)), Recorder())
        run.advance_to(world, world.now_ns + dice.choice((1, 2, 7)) * 10**9, Recorder())
        all_seen = world.fork()
        all_seen.flows.followed_access = None
        guest_traffic.follow_jobs(all_seen)

        assert world.guest_flows == all_seen.guest_flows
        seen.add(frozenset(world.guest_flows))
    assert len(seen) > 2
