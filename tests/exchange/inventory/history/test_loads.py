"""The loads and the host reserve of an imported cluster, and where each comes from."""

from pathlib import Path

import pytest
from msgspec.structs import replace

from hvgui import Lab
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import BadState
from hvgui.cluster.records.sources import Input, Source
from hvgui.cluster.rules.knowledge.sources import inputs_of, origin_of, subjects_with
from hvgui.cluster.rules.reported_faults import faults_of
from hvgui.cluster.rules.vms.dynamic_memory import looks_short
from hvgui.cluster.values.units import GIB, MIB, NANOSECONDS
from hvgui.engine import run
from hvgui.engine.balancing.score import present_loads, usual_loads
from hvgui.engine.metrics import metrics_sample, node_cpu_shares
from hvgui.engine.new_world import new_world
from hvgui.engine.state.world import Silent
from hvgui.exchange.building.samples import sample
from hvgui.exchange.inventory.history.loads import OLD_MEANING
from hvgui.exchange.inventory.reading import read_inventory
from hvgui.exchange.inventory.writing import inventory_of
from hvgui.requests.verdicts.node_statements import usual_cpu_shares
from tests.harness.inventories.measured_inventories import (
    SATURDAY_22,
    findings_with,
    guid,
    imported,
    inventory,
    on_saturday_night,
    vm,
    week,
)

DATA = Path(__file__).parents[3] / "data" / "inventories"
DYNAMIC = {"DynamicMemoryEnabled": True, "MemoryStartup": 2 * GIB, "MemoryMaximum": 64 * GIB}


def source(record, what, subject):
    return origin_of(record, what, subject).source


def counters(node="N1", *vms, **more):
    return {"ComputerName": node, "Seconds": 10, "VMs": list(vms), **more}


# Get-VM


def test_cpu_usage_is_a_share_of_the_host() -> None:
    record = read_inventory(DATA / "busy-hosts.json").record
    assert list(usual_cpu_shares(Cluster(record)).values()) == pytest.approx([0.72, 0.72])


@pytest.mark.parametrize("vcpus", [1, 2, 8, 64])
def test_cpu_usage_of_zero_is_below_one_step_but_not_idle(vcpus, tmp_path) -> None:
    record = imported(inventory(vm(1, vcpus=vcpus, CPUUsage=0)), tmp_path).record
    assert 0.1 < record.vms[0].load.cpu.usual * vcpus / 64 * 100 < 1.0
    assert source(record, Input.CPU_LOAD, record.vms[0]) is Source.ESTIMATED


@pytest.mark.parametrize(("demand_mib", "is_short"), [(64, False), (2200, False), (2970, True)])
def test_demand_of_static_memory_stays_as_it_was_read(demand_mib, is_short, tmp_path) -> None:
    record = imported(inventory(vm(1, gib=2, MemoryDemand=demand_mib * MIB)), tmp_path).record
    world = new_world(record, seed=1)
    (demand_bytes,) = metrics_sample(world).vm_memory_demand_bytes
    assert demand_bytes == demand_mib * MIB
    assert looks_short(record.vms[0], demand_bytes, 2 * GIB) is is_short
    assert any(faults_of(world.cluster, BadState.VM_SHORT_OF_MEMORY)) is is_short
    for loads in (present_loads(world), usual_loads(world.cluster)):
        assert loads.memory_bytes[0] == min(demand_bytes, 2 * GIB), "its node only bears what the VM has"


def test_inventory_of_an_earlier_hvgui_keeps_its_loads(tmp_path) -> None:
    record = imported(inventory(vm(1, CPUUsage=9), collector=OLD_MEANING), tmp_path).record
    assert record.vms[0].load.cpu.usual == 0.09


def test_cpu_usage_that_exceeds_the_host_is_a_share_of_each_vm(tmp_path) -> None:
    result = imported(inventory(*(vm(number, CPUUsage=40) for number in range(5))), tmp_path)
    assert {machine.load.cpu.usual for machine in result.record.vms} == {0.4}
    assert findings_with(result, "adds up to 200 % of the host")


@pytest.mark.slow
def test_written_inventory_has_the_meaning_of_windows_and_keeps_loads_and_reserves(tmp_path) -> None:
    before = sample("todays-business")
    written = inventory_of(before)
    on_first = [entry for entry in written["vms"] if entry["ComputerName"] == before.nodes[0].name]
    busy = 100 * usual_cpu_shares(Cluster(before))[0]
    assert sum(entry["CPUUsage"] for entry in on_first) == pytest.approx(busy, abs=5)
    after = imported(written, tmp_path).record
    assert [one.load.cpu.usual for one in after.vms] == pytest.approx(
        [one.load.cpu.usual for one in before.vms], abs=1e-4
    )
    assert [node.root_reserve_bytes for node in after.nodes] == [node.root_reserve_bytes for node in before.nodes]


@pytest.mark.parametrize("demand", [{"MemoryDemand": 20 * GIB}, {"MemoryDemand": 0}, {}])
def test_vm_with_dynamic_memory_keeps_what_it_has(demand, tmp_path) -> None:
    lab = Lab(imported(inventory(vm(1, gib=24, **DYNAMIC, **demand)), tmp_path).record)
    lab.run(minutes=10)
    assert lab.world.cluster.vms[0].assigned_bytes == pytest.approx(24 * GIB, rel=0.05)


# The sample


def test_sample_wins_over_get_vm(tmp_path) -> None:
    measured = {
        "Id": guid(1).upper(),
        "CpuPercent": 40,
        "MemoryDemand": 2 * GIB,
        **{"ReadIops": 100, "WriteIops": 300, "ReadBytesPerSecond": 1e6, "WriteBytesPerSecond": 3e6},
        "NetworkBytesPerSecond": 5e6,
    }
    result = imported(inventory(vm(1, CPUUsage=1), samples=[counters("n1.corp", measured, CpuPercent=7)]), tmp_path)
    machine = result.record.vms[0]
    load = machine.load
    assert (load.cpu.usual, load.memory.usual, load.disk_iops.usual) == (0.4, 0.25, 400)
    assert (load.disk_bytes_per_io, load.disk_read_share, load.network_bytes_per_second.usual) == (10_000, 0.25, 5e6)
    for what in (Input.CPU_LOAD, Input.MEMORY_DEMAND, Input.DISK_LOAD, Input.NETWORK_LOAD):
        assert origin_of(result.record, what, machine).how == "a sample of 10 s"
    assert not findings_with(result, "scaled")
    assert not findings_with(result, "load wasn't measured")


@pytest.mark.parametrize("percent", [8, 45])
def test_total_of_the_host_wins_over_its_vms(percent, tmp_path) -> None:
    vms = [vm(1, CPUUsage=12), vm(2, CPUUsage=3), vm(3, CPUUsage=3), vm(4, CPUUsage=2), vm(5, "N2", CPUUsage=5)]
    result = imported(inventory(*vms, samples=[counters(CpuPercent=percent)]), tmp_path)
    assert list(usual_cpu_shares(Cluster(result.record)).values()) == pytest.approx([percent / 100, 0.05], abs=0.005)
    assert findings_with(result, f"The host was {percent} % busy, but its VMs add up to 20 %")


def test_san_is_fast_enough_for_the_measured_traffic(tmp_path) -> None:
    measured = {"Id": guid(1), "ReadIops": 30_000, "ReadBytesPerSecond": 900e6}
    record = imported(inventory(vm(1), samples=[counters("N1", measured)]), tmp_path).record
    assert (record.sans[0].bytes_per_second, record.sans[0].iops) == (1.8e9, 60_000)
    assert source(record, Input.STORAGE_SPEED, record.sans[0]) is Source.ESTIMATED


# The history


@pytest.mark.slow(but=["0-94"])
@pytest.mark.parametrize(
    ("offset_minutes", "hour"), [(0, SATURDAY_22), (120, SATURDAY_22 + 2), (-600, SATURDAY_22 + 14)]
)
def test_vm_follows_its_week_in_the_time_zone_of_the_cluster(offset_minutes, hour, tmp_path) -> None:
    history = [week("VM.Cpu.Usage", 1, on_saturday_night(10, 1))]
    record = imported(inventory(vm(1, CPUUsage=1), history=history, utcOffsetMinutes=offset_minutes), tmp_path).record
    assert record.first_day == ("2026-11-24" if offset_minutes < 0 else "2026-11-25")
    world = new_world(record)
    for at, busy in ((hour - 1, 0.01), (hour, 0.1), (hour + 1, 0.01), (hour + 168, 0.1)):
        run.advance_to(world, (at * 3600 + 1800) * NANOSECONDS, Silent())
        assert node_cpu_shares(world)[0] == pytest.approx(busy, abs=0.035)


@pytest.mark.parametrize("pressure", [80, 0.8])
def test_history_gives_memory_disk_and_network(pressure, tmp_path) -> None:
    history = [
        week("vm.memory.assigned", 1, on_saturday_night(20 * GIB, 10 * GIB)),
        week("VM.Memory.Pressure", 1, lambda _: pressure),
        week("VHD.Iops.Total", 1, on_saturday_night(500, 50)),
        week("VHD.Throughput.Total", 1, on_saturday_night(500 * 65_536, 50 * 65_536)),
        week("VMNetworkAdapter.Bandwidth.Total", 1, on_saturday_night(8e8, 8e6)),
    ]
    load = imported(inventory(vm(1, **DYNAMIC), history=history), tmp_path).record.vms[0].load
    curves = (load.memory, load.disk_iops, load.network_bytes_per_second)
    assert [(curve.recorded[0], curve.recorded[SATURDAY_22]) for curve in curves] == [(4, 8), (50, 500), (1e6, 1e8)]
    assert load.disk_bytes_per_io == 65_536


def test_missing_days_repeat_the_measured_ones(tmp_path) -> None:
    history = [week("VM.Cpu.Usage", 1, lambda at: None if at.hour == 3 else 10 if at.hour == 14 else 1, hours=48)]
    record = imported(inventory(vm(1), history=history), tmp_path).record
    recorded = record.vms[0].load.cpu.recorded
    assert (set(recorded[14::24]), set(recorded[15::24])) == ({0.8}, {0.08})
    assert 0.08 < recorded[3] < 0.2
    assert origin_of(record, Input.CPU_LOAD, record.vms[0]).how.startswith("2 of 7 days")


@pytest.mark.parametrize(
    "broken", [{"Values": "1;2"}, {"Start": "never"}, {"StepSeconds": 0}, {"Values": "1," * 10_001}]
)
def test_broken_series_is_left_out_with_a_finding(broken, tmp_path) -> None:
    result = imported(inventory(vm(1, CPUUsage=5), history=[week("VM.Cpu.Usage", 1, lambda _: 1) | broken]), tmp_path)
    assert result.record.vms[0].load.cpu.usual == 0.4
    assert findings_with(result, "can't be read")


def test_history_of_the_hosts_wins_only_in_the_hours_that_disagree(tmp_path) -> None:
    """VM1 ran on N2 all week, which is no disagreement."""
    history = [
        week("ClusterNode.Cpu.Usage", "N1", lambda _: 1),
        week("ClusterNode.Cpu.Usage", "N2.corp", on_saturday_night(79, 41)),
    ]
    vms = vm(1, vcpus=32, CPUUsage=20), vm(2, "N2", vcpus=32, CPUUsage=20)
    result = imported(inventory(*vms, history=history), tmp_path)
    recorded = result.record.vms[0].load.cpu.recorded
    assert (recorded[0], recorded[SATURDAY_22]) == (0.4, 0.8)
    assert findings_with(result, "In 1 of the week's 168 hours")


# The host's reserve


def test_host_reserve_is_measured_where_possible_and_else_assumed(tmp_path) -> None:
    samples = [
        counters("N1", AvailableMemory=480 * GIB, AssignedMemory=8 * GIB),
        counters("N2", AvailableMemory=600 * GIB, AssignedMemory=0),
    ]
    result = imported(inventory(vm(1), nodes=3, samples=samples), tmp_path)
    record, formula = result.record, (384 + 30 * 512) * MIB
    assert [node.root_reserve_bytes for node in record.nodes] == [24 * GIB, formula, formula]
    assert [source(record, Input.HOST_RESERVE, node) for node in record.nodes[:2]] == [Source.MEASURED, Source.ASSUMED]
    assert findings_with(result, "384 MB plus 30 MB per GB")[0].startswith("N2, N3:")
    assert findings_with(result, "doesn't fit its size")[0].startswith("N2:")


def test_vm_stays_off_after_a_failure_of_full_hosts() -> None:
    lab = Lab(read_inventory(DATA / "full-hosts.json").record)
    assert lab.assess().n_minus_1 == "no"
    lab.ask("crash-node", node="N1")
    lab.run(minutes=30)
    assert sum(not machine.is_running for machine in lab.world.cluster.vms.values()) == 1


# Sources


def test_every_input_has_a_source_until_it_is_changed(tmp_path) -> None:
    bare = {"ComputerName": "N1", "Name": "BARE", "Id": guid(2), "State": "Running"}
    record = imported(inventory(vm(1, CPUUsage=2), bare), tmp_path).record
    for what in Input:
        assert subjects_with(record, what)
        assert all(source(record, what, subject) is not Source.ENTERED for subject in subjects_with(record, what))
    known, unknown = record.vms
    assert [what for what in inputs_of(unknown) if not source(record, what, unknown).is_guess] == []
    read = [what for what in inputs_of(known) if source(record, what, known) is Source.READ]
    assert read == [Input.VM_MEMORY, Input.VM_PROCESSORS, Input.DISK_SIZES, Input.CPU_LOAD]
    assert source(record, Input.LINK_SPEED, record.links[0]) is Source.READ
    changed = replace(known, vcpus=2)
    assert (source(record, Input.VM_PROCESSORS, changed), source(record, Input.VM_MEMORY, changed)) == (
        Source.ENTERED,
        Source.READ,
    )
    assert source(record, Input.VM_MEMORY, replace(known, id=7)) is Source.ENTERED


def test_samples_have_no_sources() -> None:
    record = sample("small-business")
    assert origin_of(record, Input.CPU_LOAD, record.vms[0]) is None


def test_slow_network_that_is_assumed_for_live_migration_is_named(tmp_path) -> None:
    value = inventory(vm(1))
    assert not findings_with(imported(value, tmp_path), "order of networks")
    value["networks"] += [{"Name": "Fast", "Role": "Cluster", "Address": "10.1.0.0", "Metric": 1}]
    for number, host in enumerate(value["hosts"], 1):
        host["Adapters"] += [{"IPAddress": [f"10.1.0.{number}"], "Speed": 25e9}]
        host["Adapters"][0]["DefaultIPGateway"] = []
        value["networkInterfaces"] += [{"Node": host["ComputerName"], "Network": "Fast", "Address": f"10.1.0.{number}"}]
    assert findings_with(imported(value, tmp_path), "Net (10 Gbit/s) was assumed, although Fast is faster")
