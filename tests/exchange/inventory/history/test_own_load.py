"""What a host computes beyond its measured VMs stays its own load."""

from datetime import date

import pytest

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.engine import run
from hvgui.engine.balancing.population import population
from hvgui.engine.balancing.score import BalancedColumns, usual_loads
from hvgui.engine.metrics import node_cpu_shares
from hvgui.engine.new_world import new_world
from hvgui.engine.procedures.balancing.node_loads import present_shares
from hvgui.engine.procedures.balancing.processor_history import mean_node_loads
from hvgui.engine.shortcuts.skipped_metrics import samples_in
from hvgui.engine.state.world import Silent
from hvgui.exchange.inventory.writing import inventory_of
from hvgui.real_cluster.following.clock import with_first_day
from hvgui.requests.failover_rules.usual_peak import UsualPeak
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.nodes.servers import NewServer
from hvgui.requests.verdicts.node_statements import usual_cpu_shares
from tests.harness.inventories.measured_inventories import (
    SATURDAY_22,
    guid,
    imported,
    inventory,
    on_saturday_night,
    vm,
    week,
)


def busy_host(folder, *other_vms, percent=30, **sections):
    """Return a cluster in which VM1 was measured to use 5 % of N1."""
    sample = {"ComputerName": "N1", "Seconds": 10, "CpuPercent": percent, "VMs": [{"Id": guid(1), "CpuPercent": 40}]}
    return imported(inventory(vm(1), *other_vms, samples=[sample], **sections), folder).record


@pytest.mark.parametrize("shortcuts", [True, False])
def test_own_load_stays_when_the_vm_leaves(shortcuts, tmp_path) -> None:
    world = new_world(busy_host(tmp_path), shortcuts=shortcuts)
    cluster = world.cluster
    assert cluster.vms[0].load.cpu.usual == 0.4
    run.apply(world, LiveMigrate(0, 1), Silent())
    run.advance_to(world, 60 * NANOSECONDS, Silent())
    assert usual_cpu_shares(cluster) == pytest.approx({0: 0.25, 1: 0.05})
    assert node_cpu_shares(world)[0] == present_shares(world)[0][0, 0] == 0.25
    assert world.guests.idle_processors(0) == pytest.approx(0.98 * 64 - 16)
    assert mean_node_loads(world, [900])[0, 0] == 16
    assert population(cluster, usual_loads(cluster)).fixed[BalancedColumns.PROCESSOR_LOAD].tolist() == [0.25, 0]
    peaks = [UsualPeak(cluster).pooled((lost,))[0][0].max() for lost in (0, 1)]
    assert peaks[1] - peaks[0] == pytest.approx(16)


def test_own_load_is_exported_but_not_copied_to_a_new_server(tmp_path) -> None:
    record = busy_host(tmp_path)
    assert imported(inventory_of(record), tmp_path).record.nodes[0].own_load_processors == 16
    assert NewServer("N3", like=0).server(Cluster(record)).own_load_processors == 0


@pytest.mark.parametrize(("percent", "scaled", "own"), [(30, 0.4, 0.05), (7, 0.04, 0)])
def test_only_the_vm_without_counters_is_scaled(percent, scaled, own, tmp_path) -> None:
    record = busy_host(tmp_path, vm(2, vcpus=32, CPUUsage=10), percent=percent)
    assert [machine.load.cpu.usual for machine in record.vms] == pytest.approx([0.4, scaled])
    assert record.nodes[0].own_load_share == pytest.approx(own)


@pytest.mark.parametrize(("percent", "own"), [(9, 0.04), (7, 0), (1, 0)])
def test_small_measured_rest_counts_unless_the_lab_has_it_as_overhead(percent, own, tmp_path) -> None:
    assert busy_host(tmp_path, percent=percent).nodes[0].own_load_share == pytest.approx(own)


def test_history_of_the_host_gives_no_own_load_to_a_sampled_vm(tmp_path) -> None:
    record = busy_host(tmp_path, history=[week("ClusterNode.Cpu.Usage", "N1", lambda _: 30)])
    assert (record.vms[0].load.cpu.usual, record.nodes[0].own_load_share) == (0.4, 0.25)


def test_own_load_keeps_its_hour_and_excludes_a_vm_that_is_off_now(tmp_path) -> None:
    history = [
        *(week("VM.Cpu.Usage", number, lambda _: 10) for number in (1, 2)),
        week("ClusterNode.Cpu.Usage", "N1", on_saturday_night(70, 20)),
    ]
    record = busy_host(tmp_path, vm(2, State="Off"), history=history)
    assert set(record.vms[0].load.cpu.recorded) == {0.8}
    assert with_first_day(record, date(2026, 11, 24)).nodes[0].own_load_by_hour[SATURDAY_22 + 24] == 32
    world = new_world(record)
    wanted = UsualPeak(world.cluster).pooled((1,))[0][0] / 64
    for hour, busy in ((0, 0.1), (SATURDAY_22, 0.6)):
        run.advance_to(world, (hour * 3600 + 1) * NANOSECONDS, Silent())
        assert [wanted[hour], node_cpu_shares(world)[0]] == pytest.approx([busy, busy], abs=0.035)
    next_hour = (SATURDAY_22 + 1) * 3600
    skipped = samples_in(world, range(next_hour - 1, next_hour + 1))
    assert [sample.node_cpu_share[0] for sample in skipped] == pytest.approx([0.6, 0.1], abs=0.035)
