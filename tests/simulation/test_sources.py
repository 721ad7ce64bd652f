"""Where the inputs of an imported lab come from, how they are corrected, and what a new reading keeps of that."""

import json
from pathlib import Path
from typing import Any

import pytest
from msgspec.structs import replace

from hvgui import Lab, RefusedError
from hvgui.cli import main
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.vm_settings import LoadCurve
from hvgui.cluster.releases.profiles import PROFILES, Transport
from hvgui.cluster.rules.consistency import inconsistencies
from hvgui.cluster.rules.knowledge.corrected_records import memory_writes
from hvgui.cluster.rules.knowledge.source_table import source_counts
from hvgui.cluster.rules.measurements.calibration import accuracy_line
from hvgui.cluster.rules.release_change import on_release
from hvgui.cluster.values.units import GIB, TIB
from hvgui.engine import run
from hvgui.engine.saving import saved_world
from hvgui.engine.state.world import Silent
from hvgui.lab.importing.inventory import import_inventory
from hvgui.lab.importing.reimport import with_lab_settings
from hvgui.requests.nodes.correct_hardware import CorrectNodeMemory
from hvgui.requests.nodes.pause_and_drain import PauseNode
from hvgui.requests.vms.memory_and_processors import SetLoad
from tests.harness.inventories.measured_inventory import measured_inventory, saved
from tests.harness.runbooks.runbook_labs import rehearsed


def _with_gaps(migrations: int = 0, *, with_history: bool = False) -> dict[str, Any]:
    """Return an inventory without the first VM's size, the first volume's size, and the speeds of the first node."""
    inventory = measured_inventory(migrations, with_history=with_history)
    for key in [key for key in inventory["vms"][0] if key.startswith(("Memory", "Processor", "Dynamic"))]:
        del inventory["vms"][0][key]
    for adapter in inventory["hosts"][0]["Adapters"]:
        del adapter["Speed"]
    info = inventory["sharedVolumes"][0]["SharedVolumeInfo"]
    (info[0] if isinstance(info, list) else info)["Partition"] = {}
    return inventory


def _correct_everything(lab: Lab) -> None:
    vm = lab.vms[0]
    lab.ask("correct-node-memory", node="NODE1", reserve="12 GB")
    lab.ask("correct-vm-size", vm=vm.name, memory="8 GB", vcpus=4)
    lab.ask("correct-memory-writes", vm=vm.name, write="30 MB/s")
    lab.ask("correct-san-speed", san=lab.sans[0].name, speed="3000 MB/s", iops=90_000)
    lab.ask("correct-volume-size", volume=lab.volumes[0].name, size="5 TB")


def _record(lab: Lab) -> ClusterRecord:
    return lab.world.cluster.record()


def test_corrections_change_only_their_inputs_while_vms_run(tmp_path: Path) -> None:
    lab = Lab.inventory(saved(_with_gaps(), tmp_path))
    before = lab.sources()
    assert (before["host reserve"], before["vm memory"]) == ({"assumed": 3}, {"read": 5, "assumed": 1})
    assert lab.assess().n_minus_1 == "unknown"
    lab.run(seconds=30)
    _correct_everything(lab)
    entered = {what for what, counts in lab.sources().items() if "entered" in counts}
    assert entered == {"host reserve", "vm memory", "vm processors", "memory writes", "storage speed", "volume size"}
    vm = _record(lab).vms[0]
    assert (vm.is_running, vm.assigned_bytes, vm.vcpus, memory_writes(vm)) == (True, 8 * GIB, 4, pytest.approx(30e6))
    assert lab.assess().n_minus_1 == "yes"
    assert inconsistencies(_record(lab)) == ()


def test_corrected_lab_has_the_future_of_its_saved_state(tmp_path: Path) -> None:
    lab = Lab.inventory(saved(_with_gaps(with_history=True), tmp_path))
    lab.run(seconds=30)
    _correct_everything(lab)
    lab.ask("correct-node-processors", node="NODE1", sockets=4)
    lab.quick_migrate(lab.vms[1], next(node for node in lab.nodes if node.id != _record(lab).vms[1].owner))
    restored = saved_world.restore(saved_world.snapshot(lab.world))
    lab.run(seconds=200)
    run.advance_to(restored, lab.world.now_ns, Silent())
    assert saved_world.snapshot(restored) == saved_world.snapshot(lab.world)


@pytest.mark.parametrize(
    ("name", "values", "sentence"),
    [
        ("correct-node-memory", {"node": "NODE1", "reserve": "127 GB"}, "Enter a reserve of at most"),
        ("correct-node-memory", {"node": "NODE1", "reserve": "128 GB"}, "less than 128 GB"),
        ("correct-node-memory", {"node": "NODE1", "memory": "1 MB"}, "must be between"),
        ("correct-vm-size", {"memory": "200 GB"}, "Correct the memory of NODE1 first"),
        ("correct-vm-size", {"vcpus": 999}, "virtual processors on NODE1"),
        ("correct-memory-writes", {"write": "200 GB/s"}, "between 0 and"),
    ],
)
def test_impossible_correction_is_refused(tmp_path: Path, name: str, values: dict[str, Any], sentence: str) -> None:
    lab = Lab.inventory(saved(_with_gaps(), tmp_path))
    with pytest.raises(RefusedError, match=sentence):
        lab.ask(name, **values, **({} if "node" in values else {"vm": lab.vms[0].name}))


def test_corrections_are_not_steps_of_a_runbook(tmp_path: Path) -> None:
    record = import_inventory(saved(_with_gaps(), tmp_path)).record
    node = record.nodes[0].id
    runbook = rehearsed(record, CorrectNodeMemory(node, reserve_bytes=12 * GIB), PauseNode(node)).runbook
    assert len(runbook.steps) == 1
    assert runbook.left_out == ("Correct the memory of NODE1: this only corrects what the lab knows.",)


@pytest.mark.slow
def test_new_reading_keeps_entered_values_unless_it_knows_them(tmp_path: Path) -> None:
    lab = Lab.inventory(saved(_with_gaps(with_history=True), tmp_path))
    _correct_everything(lab)
    lab.set_link_speed("NODE1", lab.networks[0].name, "25 Gbit/s")
    vm = _record(lab).vms[1]
    lab.ask(SetLoad(vm.id, replace(vm.load, disk_iops=vm.load.disk_iops.times(2.0))))
    friday = {"collected": "2026-11-27T12:00:00+01:00"}
    kept = _record(lab)
    for _ in range(2):
        kept = with_lab_settings(import_inventory(saved(_with_gaps() | friday, tmp_path)).record, kept)
        assert (kept.nodes[0].root_reserve_bytes, kept.vms[0].assigned_bytes) == (12 * GIB, 8 * GIB)
        assert (kept.sans[0].iops, kept.volumes[0].size_bytes, kept.links[0].bytes_per_second) == (
            9e4,
            5 * TIB,
            25e9 / 8,
        )
        assert kept.vms[1].load.disk_iops.recorded[0] == 2 * vm.load.disk_iops.recorded[48], "Friday stays Friday"
        assert source_counts(kept)["disk load"] == {"assumed": 5, "entered": 1}
        assert inconsistencies(kept) == ()
    complete = measured_inventory()
    complete["hosts"][0]["HostReserve"] = 6 * GIB
    known = with_lab_settings(import_inventory(saved(complete, tmp_path)).record, kept)
    assert known.nodes[0].root_reserve_bytes == 6 * GIB
    assert {what for what, counts in source_counts(known).items() if "entered" in counts} == {
        "memory writes",
        "storage speed",
    }


def test_replaced_week_is_kept_but_not_used(tmp_path: Path) -> None:
    lab = Lab.inventory(saved(measured_inventory(), tmp_path))
    before = _record(lab).vms[0]
    lab.ask(SetLoad(before.id, replace(before.load, cpu=LoadCurve(level=0.3))))
    cpu = _record(lab).vms[0].load.cpu
    assert (cpu.recorded, cpu.usual, cpu.busiest) == (before.load.cpu.recorded, 0.3, 0.3)
    assert (lab.sources()["cpu load"], lab.sources()["disk load"]) == ({"measured": 5, "entered": 1}, {"measured": 6})


@pytest.mark.slow
def test_calibration_survives_an_upgrade_but_its_accuracy_is_no_longer_claimed(tmp_path: Path) -> None:
    lab = Lab.inventory(saved(measured_inventory(24), tmp_path))
    cluster, timings = lab.world.cluster, lab.world.cluster.profile.timings
    assert timings != PROFILES["2022"].timings
    assert accuracy_line(cluster).startswith("24 past migrations: forecasts are within")
    assert accuracy_line(cluster) in lab.plan_maintenance(nodes=["NODE1"], seeds=1, processes=0).report()
    assert accuracy_line(cluster, Transport.SMB) == "24 past migrations: forecasts aren't calibrated for SMB"
    assert on_release(_record(lab), PROFILES["2022"]).profile == cluster.profile
    old = Cluster(on_release(_record(lab), PROFILES["2008 R2"]))
    assert (old.profile, accuracy_line(old)) == (
        PROFILES["2008 R2"],
        "24 past migrations: forecasts are no longer calibrated",
    )
    lab.ask("upgrade-nodes")
    lab.run_until_idle()
    lab.ask("update-functional-level")
    assert (cluster.profile.name, cluster.profile.timings) == ("2025", timings)
    assert accuracy_line(cluster) == "24 past migrations: calibrated on Windows Server 2022"
    assert lab.sources()["migration speed"] == {"estimated": 1}


@pytest.mark.slow
def test_command_prints_the_table_that_programs_get(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    path = saved(measured_inventory(), tmp_path)
    command = ["inventory", str(path), "-o", str(tmp_path / "own.hvlab"), "--force"]
    assert main(command) == 0
    assert "CPU load 6 measured" in " ".join(capsys.readouterr().out.partition("Data sources:")[2].split())
    assert main([*command, "--json"]) == 0
    assert json.loads(capsys.readouterr().out)["sources"] == Lab.inventory(path).sources()
    assert Lab.new(nodes=2, vms=1).sources() == {}
