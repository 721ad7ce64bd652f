"""Past migrations are found in the events, and calibrate the times of the engine."""

import json
import random
from datetime import timedelta

import pytest
from msgspec.structs import replace

from hvgui import Lab
from hvgui.cluster.records.sources import Input, Source
from hvgui.cluster.rules.knowledge.sources import origin_of
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.engine import run
from hvgui.engine.new_world import new_world
from hvgui.engine.state.world import Silent
from hvgui.requests.migration.live_migration import LiveMigrate
from tests.harness.inventories.harbor_mornings import inventory_file
from tests.harness.inventories.measured_inventories import READ_AT, findings_with, imported, inventory, migration, vm

SIZES = (2, 4, 8, 16, 32, 64)
VMS = [vm(number, vcpus=4, gib=gib, CPUUsage=0) for number, gib in enumerate(SIZES)]
FIRST = READ_AT - timedelta(days=40)


def simulated_seconds(record, number: int) -> float:
    world = new_world(record)
    assert run.apply(world, LiveMigrate(number, NodeId(1)), Silent()).accepted
    run.advance_to(world, 7200 * NANOSECONDS, Silent(), lambda: not world.cluster.tasks)
    assert world.cluster.vms[number].owner == 1
    return world.now_ns / NANOSECONDS


def events(seconds_of, count: int = 30, scatter: float = 0.0) -> list:
    drawn = random.Random(count)
    numbers = [turn % len(SIZES) for turn in range(count)]
    return [
        event
        for turn, number in enumerate(numbers)
        for event in migration(
            number, FIRST + timedelta(hours=turn), seconds_of(number) * drawn.uniform(1 - scatter, 1 + scatter)
        )
    ]


@pytest.mark.slow(but=["12.0-0.15-TCPIP"])
@pytest.mark.parametrize("transport", ["TCPIP", "Compression", "SMB"])
@pytest.mark.parametrize(("fixed", "gib_per_second"), [(12.0, 0.15), (5.0, 0.4), (2.0, 0.7)])
def test_engine_takes_as_long_as_the_real_cluster_did(transport, fixed, gib_per_second, tmp_path) -> None:
    def real(number: int) -> float:
        return fixed + SIZES[number] / gib_per_second

    result = imported(inventory(*VMS, transport=transport, migrationEvents=events(real)), tmp_path)
    record = result.record
    for number in (0, 2, 5):
        assert simulated_seconds(record, number) == pytest.approx(real(number), rel=0.12)
    assert record.past_migrations.within_share < 0.12
    assert record.past_migrations.uncalibrated_within_share > record.past_migrations.within_share
    assert findings_with(result, "30 past migrations: forecasts are within")
    assert origin_of(record, Input.MIGRATION_SPEED, record.profile).source is Source.MEASURED


@pytest.mark.slow
@pytest.mark.parametrize(("logged_blackout", "has_quieter_guests"), [("0.6", True), ("4.5", False), (None, False)])
def test_only_logged_blackouts_decide_between_fits_with_equal_durations(logged_blackout, has_quieter_guests, tmp_path):
    harbor = json.loads(inventory_file("harbor", tmp_path).read_text(encoding="utf-8"))
    for event in harbor["migrationEvents"]:
        if event["Id"] == 20415 and event["Properties"][0] == "SQL1":
            event["Properties"][2:] = [logged_blackout] if logged_blackout else []
    past = imported(harbor, tmp_path).record.past_migrations
    assert len(past.migrations) == 36
    assert (past.write_factor < 1.0) == has_quieter_guests


@pytest.mark.slow
def test_stated_accuracy_is_as_wide_as_the_scatter(tmp_path) -> None:
    logged = events(lambda number: 5 + 2 * SIZES[number], count=200, scatter=0.3)
    past = imported(inventory(*VMS, migrationEvents=logged), tmp_path).record.past_migrations
    assert 0.25 < past.within_share < 0.45
    within = [
        abs(one.forecast_seconds - one.seconds) / one.seconds <= past.within_share + 1e-3 for one in past.migrations
    ]
    assert 0.9 <= sum(within) / len(within) < 0.93


@pytest.mark.slow
def test_forecast_of_a_migration_does_not_depend_on_its_own_time(tmp_path) -> None:
    def forecasts(factor: float) -> list[float]:
        logged = [
            event
            for turn in range(10)
            for event in migration(
                5, FIRST + timedelta(hours=turn), (100 + 20 * turn) * (factor if turn % 5 == 0 else 1)
            )
        ]
        past = imported(inventory(*VMS, migrationEvents=logged), tmp_path).record.past_migrations
        return [one.forecast_seconds for one in past.migrations]

    usual, slow = forecasts(1), forecasts(10)
    assert usual[::5] == slow[::5]
    assert usual[1] < slow[1]


@pytest.mark.slow
def test_nine_migrations_do_not_calibrate(tmp_path) -> None:
    plain = imported(inventory(*VMS), tmp_path).record
    record = imported(inventory(*VMS, migrationEvents=events(lambda _: 500, count=9)), tmp_path).record
    assert record.profile == plain.profile
    assert record.past_migrations.summary == "9 past migrations: forecasts aren't calibrated, which takes 10"
    assert (
        imported(inventory(*VMS, migrationEvents=events(lambda _: 500, count=10)), tmp_path).record.profile
        != plain.profile
    )


def test_events_are_paired_by_vm_and_each_migration_counts_once(tmp_path) -> None:
    hour = timedelta(hours=1)
    failed = migration(0, FIRST, 1)[0]
    long_blackout = migration(0, FIRST + hour, 40, end=20417)
    twice_ended = [*migration(1, FIRST + hour, 20), migration(1, FIRST + hour, 21, end=20418)[1]]
    only_its_end, deleted_vm = migration(2, FIRST, 5)[1], migration(99, FIRST, 5)
    logged = [*twice_ended, only_its_end, *long_blackout, failed, *deleted_vm]
    result = imported(inventory(*VMS, migrationEvents=logged, utcOffsetMinutes=60), tmp_path)
    found = sorted(result.record.past_migrations.migrations, key=lambda past: past.vm)
    assert [(past.vm, past.seconds, past.blackout_seconds, past.at_once) for past in found] == [
        (0, 40, 0.5, 1.5),
        (1, 20, 0.5, 2.0),
    ]
    assert findings_with(result, "2 of the 4 live migrations in the event logs were left out")
    assert (found[0].source, found[0].target, found[0].began) == (0, 1, "2026-10-16T10:00:00+01:00")


@pytest.mark.slow
def test_migrations_that_shared_their_link_do_not_make_a_single_one_slow(tmp_path) -> None:
    plain = imported(inventory(*VMS, vm(6, vcpus=4, gib=64, CPUUsage=0), transport="SMB"), tmp_path).record
    alone = simulated_seconds(plain, 5)
    halved = replace(
        plain, links=tuple(replace(link, bytes_per_second=link.bytes_per_second / 2) for link in plain.links)
    )
    together = simulated_seconds(halved, 5)
    assert together > 1.5 * alone
    logged = [
        event
        for turn in range(6)
        for number in (5, 6)
        for event in migration(number, FIRST + timedelta(hours=turn), together)
    ]
    for ending in logged[1::2]:
        ending["Properties"].pop()  # The usual short blackout would contradict these simulated durations.
    vms = (*VMS, vm(6, vcpus=4, gib=64, CPUUsage=0))
    record = imported(inventory(*vms, transport="SMB", migrationEvents=logged), tmp_path).record
    assert simulated_seconds(record, 5) == pytest.approx(alone, rel=0.1)


@pytest.mark.slow
def test_cluster_that_is_faster_than_its_network_allows_gets_a_warning(tmp_path) -> None:
    result = imported(inventory(*VMS, migrationEvents=events(lambda number: 1 + SIZES[number] / 50)), tmp_path)
    assert result.record.past_migrations.within_share > 1
    assert result.findings[0].where == "migrations"


@pytest.mark.slow
def test_blackouts_are_as_long_as_the_real_ones(tmp_path) -> None:
    def blackout_seconds(**sections) -> float:
        lab = Lab(imported(inventory(*VMS, **sections), tmp_path).record)
        task = lab.live_migrate("VM1", "N2")
        lab.run_until_idle()
        return task.result.blackout_seconds

    assert blackout_seconds() < 0.3
    assert blackout_seconds(migrationEvents=events(lambda number: 5 + SIZES[number])) == pytest.approx(0.5, abs=0.1)


@pytest.mark.slow
def test_vm_of_unread_size_does_not_bend_the_fit(tmp_path) -> None:
    logged = events(lambda number: 5.0 + SIZES[number] / 0.4)
    unread = {key: value for key, value in VMS[-1].items() if not key.startswith("Memory")}
    past = imported(inventory(*VMS[:-1], unread, migrationEvents=logged), tmp_path).record.past_migrations
    assert past.within_share < 0.12
    assert (len(past.migrations), past.calibrated_count) == (30, 25)
