"""A live migration under invented conditions goes exactly as it does in a lab that has been given them."""

import random

import numpy as np
import pytest
from msgspec.structs import replace

from hvgui.cluster.records.network import GIGABIT
from hvgui.cluster.records.tasks import Guess
from hvgui.cluster.releases.profiles import Transport
from hvgui.cluster.results.metrics import SpeedLimit
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.engine import run
from hvgui.engine.metrics import metrics_sample, node_sent_rates
from hvgui.engine.new_world import new_world
from hvgui.engine.saving import saved_world
from hvgui.engine.state.world import Unwatched, World
from hvgui.exchange.building.samples import sample
from hvgui.lab.forecasts import preview as previews
from hvgui.lab.forecasts.experiments import migration_trials
from hvgui.lab.forecasts.experiments.conditions import Notice
from hvgui.lab.forecasts.experiments.migration_experiment import (
    MigrationConditions,
    MigrationRoute,
    changes_chosen_network,
    find_route,
    requests_to_set,
)
from hvgui.lab.forecasts.experiments.migration_trials import forecast_experiment, save_start, try_conditions
from hvgui.lab.forecasts.forecast import forecast
from hvgui.lab.forecasts.preview import PreviewQuestion, preview
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.settings import SetMigrationSettings
from hvgui.requests.network.cluster_networks import SetLinkSpeed
from hvgui.requests.vms.correct_size_and_writes import CorrectMemoryWrites
from tests.harness.inventories.barely_read import barely_read_record

SAMPLES = ("article-lab", "medium-business-6", "hyperconverged", "small-business")


def lab(name: str, seed: int = 1) -> World:
    world = new_world(sample(name), seed)
    run.advance_to(world, (3 + seed) * NANOSECONDS, Unwatched())
    return world


def possible_migrations(world: World) -> list[LiveMigrate]:
    cluster = world.cluster
    requests = (LiveMigrate(vm, node) for vm in list(cluster.vms)[:12] for node in cluster.nodes)
    return [request for request in requests if not request.refusals(cluster)]


def route_of(world: World, name: str) -> MigrationRoute:
    vm = next(vm for vm in world.cluster.vms.values() if vm.name == name)
    target = [node for node in world.cluster.nodes if node != vm.owner][-1]
    return find_route(world.cluster, LiveMigrate(vm.id, target))


def apply_all(world: World, requests) -> None:
    for request in requests:
        assert run.apply(world, request, Unwatched()).accepted
        run.advance_to(world, world.now_ns, Unwatched())


def at_speed(route: MigrationRoute, gigabits: float) -> MigrationConditions:
    return replace(route.real, link_bytes_per_second=gigabits * GIGABIT)


@pytest.mark.slow(but=["0"])
@pytest.mark.parametrize("seed", range(12))
def test_experiment_equals_ordinary_forecast_after_its_requests(seed: int) -> None:
    chance = random.Random(seed)
    world = lab(SAMPLES[seed % len(SAMPLES)], seed)
    over_smb = SetMigrationSettings(transport=Transport.SMB)
    if chance.random() < 0.5 and not over_smb.refusals(world.cluster):
        apply_all(world, [over_smb])
    migration = chance.choice(possible_migrations(world))
    route = find_route(world.cluster, migration)
    conditions = MigrationConditions(chance.choice((1, 2.5, 10, 25, 100)) * GIGABIT, 10 ** chance.uniform(6, 10))
    before = saved_world.snapshot(world)

    experiment = forecast_experiment(world, route, conditions)
    (trial,) = try_conditions(world, route, [conditions])

    assert saved_world.snapshot(world) == before
    if changes_chosen_network(world.cluster, migration, route, conditions):
        migration = route.migration
    apply_all(world, requests_to_set(world.cluster, route, conditions))
    assert find_route(world.cluster, migration).networks == route.networks
    question = PreviewQuestion((migration,), (), min_seconds=0.0, seconds_after=30.0, migrating=migration.vm)
    ordinary = preview(world.fork(), question)
    assert (experiment.task,) == ordinary.tasks
    assert all(progress in ordinary.progress for progress in experiment.preview.progress)
    assert experiment.preview.progress
    assert trial == experiment.trial
    assert (trial.notice is Notice.YES) == bool(forecast(world, migration, is_whole=False).harm.vms)


@pytest.mark.slow
def test_slower_network_lengthens_the_blackout_until_clients_notice() -> None:
    world = lab("medium-business-6")
    route = route_of(world, "FILE01")

    fast, usable, slow = (forecast_experiment(world, route, at_speed(route, speed)) for speed in (100, 10, 2.5))

    assert [each.trial.notice for each in (fast, usable, slow)] == [Notice.NO, Notice.NO, Notice.YES]
    assert slow.task.result.blackout_seconds > 9
    assert usable.task.result.blackout_seconds < 1
    assert slow.trial.limit is SpeedLimit.LINK
    assert fast.trial.is_limited_elsewhere


@pytest.mark.slow
def test_large_cluster_is_reduced_with_the_same_result(monkeypatch: pytest.MonkeyPatch) -> None:
    world = lab("medium-business-6")
    route = route_of(world, "FILE01")
    monkeypatch.setattr(migration_trials, "MAX_WHOLE_VMS", 10)

    reduced = saved_world.restore(save_start(saved_world.snapshot(world), route))

    assert len(reduced.cluster.vms) < len(world.cluster.vms)
    small, whole = (forecast_experiment(start, route, at_speed(route, 2.5)) for start in (reduced, world))
    assert small.task.result == whole.task.result


@pytest.mark.slow
def test_multichannel_adds_no_network_that_happens_to_have_the_tried_speed() -> None:
    world = lab("medium-business-6")
    private = tuple(network.id for network in world.cluster.used_networks if not network.has_gateway)
    apply_all(world, [SetMigrationSettings(transport=Transport.SMB, networks=private)])
    first = route_of(world, "FILE01").networks[0]
    apply_all(world, [SetLinkSpeed(*key, (25 if key[1] == first else 10) * GIGABIT) for key in world.cluster.links])
    route = route_of(world, "FILE01")
    joined = world.fork()
    apply_all(joined, [SetLinkSpeed(node, first, 10 * GIGABIT) for node in world.cluster.nodes])
    assert len(find_route(joined.cluster, route.migration).networks) > len(route.networks)

    apply_all(world, requests_to_set(world.cluster, route, at_speed(route, 10)))

    assert find_route(world.cluster, route.migration).networks == route.networks


def test_only_a_changed_value_needs_requests() -> None:
    world = lab("article-lab")
    route = find_route(world.cluster, possible_migrations(world)[0])
    busier = replace(route.real, write_bytes_per_second=5e8)

    assert requests_to_set(world.cluster, route, route.real) == ()
    assert requests_to_set(world.cluster, route, busier) == (CorrectMemoryWrites(route.migration.vm, 5e8),)


def test_tried_speed_leaves_the_other_networks_as_they_are() -> None:
    world = lab("medium-business-6")
    route = route_of(world, "FILE01")
    before = dict(world.cluster.links)

    apply_all(world, requests_to_set(world.cluster, route, at_speed(route, 3)))

    changed = {network for (node, network), link in world.cluster.links.items() if link != before[node, network]}
    assert changed == set(route.networks) != set(world.cluster.networks)


def test_trials_are_handed_in_when_their_time_is_up() -> None:
    world = lab("article-lab")
    route = find_route(world.cluster, possible_migrations(world)[0])
    wanted = [at_speed(route, speed) for speed in (10, 25, 40)]

    results = try_conditions(world, route, wanted, clock=iter((0.0, 0.0, 60.0)).__next__)

    assert [result.conditions for result in results] == wanted[:2]


@pytest.mark.slow
def test_tried_speed_ends_only_the_doubt_about_the_link(tmp_path) -> None:
    world = new_world(barely_read_record(tmp_path), 1)
    for migration in possible_migrations(world)[:4]:
        route = find_route(world.cluster, migration)
        real = forecast_experiment(world, route, route.real)
        tried = forecast_experiment(world, route, MigrationConditions(100 * GIGABIT, 1e6))
        only_writes = forecast_experiment(world, route, replace(route.real, write_bytes_per_second=1e6))
        assert real.time_range.guess is only_writes.time_range.guess is Guess.LINK_SPEED
        assert tried.time_range.guess is Guess.MIGRATION_SPEED
        assert tried.time_range.is_assumed == real.time_range.is_assumed
        assert (tried.trial.notice is Notice.UNKNOWN) == (real.trial.notice is Notice.UNKNOWN)


@pytest.mark.slow
@pytest.mark.parametrize("name", ["article-lab", "hyperconverged"])
def test_long_forecast_has_the_same_points_when_it_jumps_between_them(name: str, monkeypatch) -> None:
    monkeypatch.setattr(migration_trials, "_MAX_POINTS", 10)
    world = lab(name)
    route = find_route(world.cluster, possible_migrations(world)[0])
    jumping = forecast_experiment(world, route, at_speed(route, 0.4)).preview
    monkeypatch.setattr(previews._Recording, "ignores_progress", False)
    monkeypatch.setattr(previews._Recording, "every_seconds", 1)

    stepping = forecast_experiment(world, route, at_speed(route, 0.4)).preview

    assert np.diff(jumping.seconds).max() > 2
    assert (jumping.tasks, jumping.progress, jumping.harm) == (stepping.tasks, stepping.progress, stepping.harm)
    assert np.array_equal(jumping.seconds, stepping.seconds)


@pytest.mark.slow(but=["article-lab"])
@pytest.mark.parametrize("name", SAMPLES)
def test_sent_rates_alone_are_those_of_a_whole_sample(name: str) -> None:
    world = lab(name)
    apply_all(world, possible_migrations(world)[:1])
    for _ in range(12):
        run.advance_to(world, world.now_ns + NANOSECONDS, Unwatched())
        assert np.array_equal(node_sent_rates(world), metrics_sample(world).node_sent_bytes_per_second)
