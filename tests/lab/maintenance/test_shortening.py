"""A shortcut saves what it says, names its price, and is only offered where the cluster allows it."""

from typing import Any

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.storage_pool import RepairSpeed
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.results.maintenance_plan import (
    FindingKind,
    MaintenanceChoices,
    MaintenanceForecast,
    Stage,
    format_minutes,
)
from hvgui.cluster.values.calendar import MINUTE_NS
from hvgui.engine.new_world import new_world
from hvgui.lab.maintenance.planning import plan_maintenance
from hvgui.lab.maintenance.shortening import with_shortcuts
from tests.harness.clusters.small_cluster import small_record, small_vm
from tests.harness.engine.pool_labs import pool_record

pytestmark = pytest.mark.slow

QUICK = MaintenanceChoices(start_ns=0, install_seconds=120.0, restart_seconds=300.0)


def evenly(nodes: int, each: int, release: str = "2022", gigabits: float = 1.0, gigabytes: int = 8) -> ClusterRecord:
    vms = tuple(small_vm(number, number % nodes, gigabytes=gigabytes) for number in range(nodes * each))
    record = small_record(vms, nodes, PROFILES[release])
    return replace(record, links=tuple(replace(link, bytes_per_second=gigabits * 125e6) for link in record.links))


def planned(record: ClusterRecord, runs: int = 1, **values: Any) -> MaintenanceForecast:
    stages = (Stage.RANGE, Stage.SHORTCUTS)
    return plan_maintenance(new_world(record, 1), replace(QUICK, **values), stages=stages, runs=runs)


def again(record: ClusterRecord, choices: MaintenanceChoices) -> MaintenanceForecast:
    return plan_maintenance(new_world(record, 1), choices, stages=())


def texts(forecast: MaintenanceForecast) -> dict[str, str]:
    return {one.way.label: one.text for one in forecast.shortcuts}


def everything_said(forecast: MaintenanceForecast) -> str:
    return " ".join((*texts(forecast).values(), *forecast.tried_in_vain))


def test_each_shortcut_saves_what_planning_again_shows() -> None:
    record = evenly(5, 2, gigabits=0.2, gigabytes=4)
    forecast = planned(record)
    assert set(texts(forecast)) >= {"Take 2 at once", "Don't move VMs back"}
    for shortcut in forecast.shortcuts:
        other = again(record, shortcut.way.choices)
        minutes = forecast.night.end_ns // MINUTE_NS - other.night.end_ns // MINUTE_NS
        assert other.can_work
        assert shortcut.saved_seconds == 60 * minutes >= 120
        assert f" saves {format_minutes(60 * minutes)}." in shortcut.text
        assert shortcut.way.effect.startswith(f"Done at {other.clock(other.night.end_ns)},")
    assert forecast.shortcuts[0].text.startswith("The combination of")
    assert forecast.shortcuts[0].saved_seconds > forecast.shortcuts[1].saved_seconds


def test_migration_settings_are_offered_if_they_help_and_the_network_has_them() -> None:
    forecast = planned(evenly(3, 9, gigabits=25, gigabytes=2))
    assert any(one.way.choices.simultaneous_migrations for one in forecast.shortcuts)
    assert "igrating with SMB" in everything_said(forecast)


def test_two_at_once_names_that_nothing_can_be_lost() -> None:
    forecast = planned(evenly(4, 1))
    assert min(one.nodes or 0 for one in forecast.can_lose) == 1
    assert "At times, the cluster can sustain no further node failure." in texts(forecast)["Take 2 at once"]
    assert "SMB" not in everything_said(forecast)


def test_old_release_is_not_offered_settings_and_is_told_why_two_cannot_go() -> None:
    forecast = planned(evenly(3, 1, "2008 R2 SP1"))
    assert "igrating" not in everything_said(forecast)
    assert "Take 2 at once" not in texts(forecast)
    assert "Taking the nodes in another order saves no time." in forecast.tried_in_vain
    assert any(one.startswith("Taking two nodes at once doesn't work.") for one in forecast.tried_in_vain)


def test_shortcut_that_interrupts_a_vm_is_not_offered() -> None:
    record = evenly(5, 1)
    pair = replace(record.vms[0], possible_owners=(record.nodes[0].id, record.nodes[1].id))
    forecast = planned(replace(record, vms=(pair, *record.vms[1:])))
    assert not any(one.way.choices.nodes_at_once == 2 for one in forecast.shortcuts)
    (told,) = (one for one in forecast.tried_in_vain if one.startswith("Taking two"))
    assert "VM00" in told


def _with_long_repairs() -> ClusterRecord:
    record = pool_record(4, None, 4)
    busy = (replace(vm.load, disk_iops=replace(vm.load.disk_iops, level=20_000.0)) for vm in record.vms)
    vms = tuple(replace(vm, load=load) for vm, load in zip(record.vms, busy, strict=True))
    return replace(record, vms=vms, pool=replace(record.pool, repair_speed=RepairSpeed.VERY_LOW))


def test_pool_is_offered_a_higher_repair_speed_and_never_two_nodes() -> None:
    record = _with_long_repairs()
    forecast = planned(record, nodes=(0, 1), restart_seconds=1800.0)
    (text,) = (one.text for one in forecast.shortcuts if one.way.label in ("Use high speed", "Use very high speed"))
    assert "Storage repair takes" in text
    assert text.endswith("VMs have slower storage during repairs.")
    assert not any(one.way.choices.nodes_at_once == 2 for one in forecast.shortcuts)
    older = planned(replace(record, profile=PROFILES["2019"]), nodes=(0, 1), restart_seconds=1800.0)
    assert "repair speed" not in everything_said(older)


def test_shortcut_that_fits_is_the_way_out_of_a_short_window() -> None:
    record = evenly(5, 1)
    end_ns = again(record, QUICK).night.end_ns * 8 // 10
    (finding,) = (one for one in planned(record, runs=3, end_ns=end_ns).findings if one.kind is FindingKind.TOO_LONG)
    *shortcuts, longer = finding.ways_out
    assert "Take 2 at once" in [one.label for one in shortcuts]
    assert all(again(record, one.choices).fits_window for one in shortcuts)
    assert longer.label.startswith("End at")
    (finding,) = (one for one in planned(record, end_ns=5 * MINUTE_NS).findings if one.kind is FindingKind.TOO_LONG)
    assert len(finding.ways_out) == 1


def test_small_saving_is_dropped_when_other_seeds_lack_it() -> None:
    record = evenly(5, 2, gigabits=0.2, gigabytes=4)
    forecast = planned(record, runs=2, install_seconds=3600.0)
    assert "Don't move VMs back" in texts(forecast)
    world, (other,) = new_world(record, 1), forecast.other_runs
    rounds = with_shortcuts(world.cluster, replace(forecast, other_runs=(replace(other, end_ns=0),)))
    results: Any = None
    try:
        while True:
            results = [job(world, lambda: None) for job in rounds.send(results)]
    except StopIteration as end:
        doubted: MaintenanceForecast = end.value
    assert list(texts(doubted)) == ["Take 2 at once"]
    assert any(one.endswith("in this run, but not in others.") for one in doubted.tried_in_vain)
