"""The collector measures a cluster whose load is known, on a German Windows, and each part may fail alone."""

import json
import re
import sys
from pathlib import Path
from typing import Any

import pytest

from hvgui.cluster.records.events import Level
from hvgui.cluster.values.units import GIB, MIB, TIB
from hvgui.exchange.inventory.anonymizing import anonymize_inventory
from hvgui.exchange.inventory.reading import read_inventory
from tests.harness.inventories.collected_inventories import without_a_row
from tests.harness.inventories.collector_runs import (
    COLLECTOR,
    MEASURED_MOCKS,
    MOCKS,
    module,
    needs_powershell,
    run,
    run_with,
)
from tests.harness.powershell.program import MODULES

pytestmark = [pytest.mark.slow, needs_powershell]
GERMAN = "[cultureinfo]::CurrentCulture = [cultureinfo]::CurrentUICulture = 'de-DE'"
KESSEL, STAND, TWIN, OTHER_TWIN, KEYS = (f"b7e1c0de-0001-4000-8000-00000000000{number}" for number in range(1, 6))


def collect(folder: Path, arguments: str, mocks: Path = MEASURED_MOCKS, **environment: str) -> tuple[str, Any]:
    """Return what the collector prints, and its inventory, which is plant.json in the folder."""
    command = f". '{mocks}'; {GERMAN}; & '{COLLECTOR}' -OutFile '{folder}/plant.json' {arguments}"
    ended = run(command, TZ="America/New_York", **environment)
    assert (ended.returncode, ended.stderr) == (0, "")
    return ended.stdout, json.loads((folder / "plant.json").read_bytes())


@pytest.fixture(scope="module")
def folder(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return tmp_path_factory.mktemp("plant")


@pytest.fixture(scope="module")
def collected(folder: Path) -> tuple[str, Any]:
    return collect(folder, "-SampleSeconds 1")


@pytest.fixture
def plant(collected: tuple[str, Any]) -> Any:
    return collected[1]


def test_every_measurement_has_a_row(plant: Any) -> None:
    assert without_a_row(plant) == set()


def vm_samples(inventory: Any) -> dict[str, dict[str, float]]:
    return {
        vm["Id"]: {name: value for name, value in vm.items() if name != "Id"}
        for sample in inventory["samples"]
        for vm in sample["VMs"]
    }


def series(inventory: Any, name: str, subject: str | None, step_seconds: int) -> Any:
    (found,) = (
        entry
        for entry in inventory["history"]
        if (entry["Series"], entry.get("Id", entry.get("Name")), entry["StepSeconds"]) == (name, subject, step_seconds)
    )
    return found


def values(entry: Any) -> list[float | None]:
    return [float(text) if text else None for text in entry["Values"].split(",")]


def test_healthy_cluster_has_no_problems_and_the_time_zone_of_its_nodes(collected: tuple[str, Any]) -> None:
    printed, plant = collected
    assert (plant["problems"], plant["utcOffsetMinutes"]) == ([], 60)
    assert "  Measuring the load (1 of 1 seconds)\n" in printed
    assert "  Reading the performance history (38 of 38 queries)\n" in printed


def test_sample_has_the_load_and_memory_of_each_host(plant: Any) -> None:
    found = [
        (one["ComputerName"], one["CpuPercent"], one["AvailableMemory"] / GIB, one["AssignedMemory"] / GIB)
        for one in plant["samples"]
    ]
    # The VM on HV3 has no memory counters, and the one that is off there doesn't count.
    assert found == [("HV1", 15, 92, 24), ("HV2", 14, 108, 8), ("HV3", 13.5, 84, 32)]


def test_sample_finds_vms_with_odd_names_and_disks_on_shares(plant: Any) -> None:
    found = vm_samples(plant)

    def disks(count: int) -> dict[str, float]:
        rates = {"ReadIops": 3_000, "WriteIops": 1_000, "ReadBytesPerSecond": 24e6, "WriteBytesPerSecond": 8e6}
        return {name: count * rate for name, rate in rates.items()}

    expected = {
        KESSEL: {"CpuPercent": 50, "MemoryDemand": 12 * GIB, **disks(2), "NetworkBytesPerSecond": 1e6},
        STAND: {"CpuPercent": 12.5, "MemoryDemand": 4 * GIB, **disks(1), "NetworkBytesPerSecond": 2e6},
        KEYS: {"CpuPercent": 25, **disks(1), "NetworkBytesPerSecond": 5e6},
    }
    for vm, counters in expected.items():
        assert found[vm] == pytest.approx(counters, rel=0.003)


def test_counters_that_could_belong_to_either_of_two_vms_are_left_out(plant: Any) -> None:
    """The twins have one name, and their disks have one instance name. Only their adapters have their IDs."""
    found = vm_samples(plant)
    assert found[TWIN] == pytest.approx({"NetworkBytesPerSecond": 3e6}, rel=0.003)
    assert found[OTHER_TWIN] == pytest.approx({"NetworkBytesPerSecond": 4e6}, rel=0.003)


def test_week_is_condensed_to_hours_with_its_gaps_and_peak(plant: Any) -> None:
    cpu = series(plant, "VM.Cpu.Usage", KESSEL, 3_600)
    day = [6.25] * 8 + [12.5] * 8 + [6.25] * 8
    assert values(cpu) == [6.25, 6.25, None, None, *day[4:], *day * 6]
    assert (cpu["Start"], cpu["Peak"], cpu["Percentile95"]) == ("2026-03-07T00:00:00Z", 15, 15)
    assert set(values(series(plant, "VM.Memory.Assigned", STAND, 3_600))) == {8.59e9}
    assert values(series(plant, "ClusterNode.Cpu.Usage", "HV2", 3_600))[7:9] == [7, 14]
    # Six series for each of five VMs, three for each node, two for the volume and two for the pool.
    assert len(plant["history"]) == 6 * 5 + 3 * 5 + 3 + 2


def test_sizes_are_exact_enough_to_show_100_mb_a_day(plant: Any) -> None:
    free = series(plant, "Volume.Size.Available", "Lager", 86_400)
    assert values(free) == pytest.approx([TIB + days * 100 * MIB for days in range(60, 0, -1)], abs=MIB)
    assert (free["Start"], free["Percentile95"]) == ("2026-01-13T00:00:00Z", pytest.approx(TIB + 5_700 * MIB, abs=MIB))
    assert values(series(plant, "PhysicalDisk.Capacity.Size.Used", None, 86_400))[-1] == pytest.approx(6 * TIB)


def test_migration_events_have_their_properties_and_exact_times(plant: Any) -> None:
    began, ended, *others = plant["migrationEvents"]
    assert (began["Id"], began["Properties"]) == (20413, ["Kessel", KESSEL.upper(), "HV2"])
    assert ended == {
        "Id": 20415,
        "TimeCreated": "2026-03-08T08:00:20.5000000Z",
        "MachineName": "HV1.werk.example",
        "Properties": ["Kessel", KESSEL.upper(), "0,5"],
    }
    assert len(others) == 22


@pytest.mark.usefixtures("plant")
@pytest.mark.parametrize("is_anonymized", [False, True])
def test_import_has_the_measured_loads_reserves_and_migrations(is_anonymized: bool, folder: Path) -> None:
    path = folder / "plant.json"
    if is_anonymized:
        path = folder / "shared.json"
        path.write_bytes(anonymize_inventory(folder / "plant.json")[0])
    imported = read_inventory(path)
    record = imported.record
    assert [finding for finding in imported.findings if finding.severity > Level.INFORMATION] == []
    assert [node.root_reserve_bytes for node in record.nodes] == [12 * GIB] * 3
    kessel, _, twin, other_twin, keys, _ = record.vms
    # The history is busy from 8 to 16 UTC, and the cluster is an hour ahead.
    assert kessel.load.cpu.recorded[:24] == (0.25,) * 9 + (0.5,) * 8 + (0.25,) * 7
    assert [max(vm.load.cpu.recorded) for vm in (twin, other_twin, keys)] == [0.8, 0.2, 0.25]
    assert (kessel.load.memory.level, max(kessel.load.disk_iops.recorded)) == (0.75, 8_000)
    assert (kessel.load.disk_bytes_per_io, kessel.load.disk_read_share) == (8_000, pytest.approx(0.75, abs=0.002))
    assert max(kessel.load.network_bytes_per_second.recorded) == 1e6
    past = record.past_migrations.migrations
    assert [(one.vm, one.seconds, one.blackout_seconds) for one in past] == [(kessel.id, 20.5, 0.5)] * 12
    assert [(one.source, one.target) for one in past] == [(0, 1), (1, 0)] * 6
    assert past[0].began == "2026-03-08T09:00:00+01:00"


def test_patch_night_is_read_without_the_texts_of_its_events(plant: Any, folder: Path) -> None:
    assert {text for event in plant["maintenanceEvents"] for text in event["Properties"]} == {"Kessel", "HV1", "HV2"}
    assert [event["Id"] for event in plant["maintenanceEvents"] if "Servicing" in event["ProviderName"]] == [4]
    assert series(plant, "ClusterNode.Storage.Degraded", "HV1", 300) != series(
        plant, "Volume.Throughput.Write", "Lager", 900
    )
    readings = read_inventory(folder / "plant.json").record.readings
    (night,) = readings.nights
    assert [(step.step.value, step.seconds / 60) for step in night.turns[0].steps] == [
        ("drain", 3),
        ("install", 22),
        ("restart", 9),
    ]
    assert (night.began[-6:], night.notes[-1]) == ("-05:00", "HV2 and HV3 weren't restarted that night.")
    assert readings.about_nights.startswith("HV2 restarted on")


def test_import_without_history_has_the_loads_of_the_sample(plant: Any, tmp_path: Path) -> None:
    (tmp_path / "san.json").write_text(json.dumps({**plant, "history": []}))
    kessel, stand, twin, other_twin, keys, _ = read_inventory(tmp_path / "san.json").record.vms
    assert [vm.load.cpu.level for vm in (kessel, stand, keys)] == [0.5, 0.125, 0.25]
    assert (stand.load.memory.level, stand.load.disk_iops.level) == (0.5, pytest.approx(4_000, rel=0.003))
    # Neither twin was measured, but their host was: 14 % of 16 logical processors.
    assert sum(vm.load.cpu.level * vm.vcpus for vm in (twin, other_twin)) == pytest.approx(2.24)


def test_no_name_survives_anonymizing_and_every_number_does(plant: Any, folder: Path) -> None:
    content, key = anonymize_inventory(folder / "plant.json")
    names = r"kessel|fstand|zwilling|keys|\brolle|lager|werk\.|plant|filer|hv\d|b7e1c0de|aaaaaaaa"
    assert re.findall(names, content.decode(), re.IGNORECASE) == []
    shared = json.loads(content)

    def restored(value: Any) -> str:
        text = json.dumps(value, sort_keys=True).replace(".example", "")
        for new, original in key.originals.items():
            text = text.replace(new, json.dumps(original)[1:-1])
        return text.lower().replace(".example", "")

    for section in ("utcOffsetMinutes", "samples", "history", "migrationEvents", "maintenanceEvents", "eventLogs"):
        assert restored(shared[section]) == restored(plant[section])
    assert shared["samples"][0]["VMs"][0]["Id"] == shared["vms"][0]["Id"]
    assert shared["migrationEvents"][0]["Properties"] == [shared["vms"][0]["Name"], shared["vms"][0]["Id"], "node002"]
    volume = shared["sharedVolumes"][0]["SharedVolumeInfo"][0]["FriendlyVolumeName"]
    assert series(shared, "Volume.Size.Total", volume.rpartition("\\")[2], 86_400)


def test_each_part_fails_alone_and_a_hanging_node_is_given_up(tmp_path: Path) -> None:
    """With modules on the path, the nodes are queried in parallel sessions, which have time limits."""
    # No module can replace PowerShell's own commands in those sessions, so this copy calls them by other names.
    script = tmp_path / "collector.ps1"
    script.write_text(COLLECTOR.read_text(encoding="ascii").replace("Invoke-Command ", "Invoke-Mock "))
    script.write_text(script.read_text().replace("New-Object -ComObject", "New-Mock -ComObject"))
    renamed = "Set-Item Function:Invoke-Mock ${function:Invoke-Command}\n"
    renamed += "Set-Item Function:New-Mock ${function:New-Object}"
    exported = "Get-Cluster, Get-WmiObject, Invoke-Mock, New-Mock, Get-*"
    module(tmp_path / "Plant" / "1.0", exported, "1.0", renamed, MEASURED_MOCKS)
    # One module has them all, because they share their state.
    for name in MODULES:
        script.write_text(script.read_text().replace(f"{name}\\", "Plant\\"))
    module(tmp_path / "FailoverClusters", "None")
    module(tmp_path / "Hyper-V", "None")
    faults = (
        *("HV1/HyperVHypervisorLogicalProcessor", "HV1/HyperVDynamicMemoryBalancer", "HV1/events", "HV3/roles"),
        *("HV2/HyperVVirtualStorageDevice", "HV2/HyperVDynamicMemoryVM", "HV2/remoting"),
        *("*/VHD.IOPS.Total", "HV3/VM.Memory.Assigned!"),
    )
    # The limit is shortened once the node hangs, so that a slow computer doesn't run into it.
    hangs = f"if (Test-Path '{tmp_path}/hangs') {{ if ($Task['Node'] -eq 'HV3') {{ $Minutes = 0.001 }} }}\n"
    marker = "    if ($Task['Handle'].IsCompleted) {"
    script.write_text(script.read_text().replace(marker, hangs + marker))
    options = ["-File", str(script), "-OutFile", f"{tmp_path}/plant.json", "-SampleSeconds", "1"]
    ended = run_with(
        options,
        PSModulePath=str(tmp_path),
        PLANT_FAULTS=";".join(faults),
        PLANT_HANGS=f"{tmp_path}/hangs",
        PLANT_RATIOS="yes",
    )
    assert (ended.returncode, ended.stderr) == (0, "")
    found = json.loads((tmp_path / "plant.json").read_bytes())
    assert [(one["where"], one["remedy"].split()[0]) for one in found["problems"]] == [
        ("HV1: host counters", "Rebuild"),
        ("HV2: VM counters", "Rebuild"),
        ("HV1: event log", "Check"),
        ("HV2: event log", "Allow"),
        ("HV3: patch nights", "Check"),
        ("HV1: recent errors", "Check"),
        ("HV2: performance history", "Allow"),
        ("HV3: performance history", "Check"),
        ("HV1: performance history of VHD.IOPS.Total", "Check"),
    ]
    assert "did not respond within" in found["problems"][7]["message"]
    first, second, _ = found["samples"]
    assert (first.keys() & {"CpuPercent", "AvailableMemory"}, first["VMs"][0]["CpuPercent"]) == (set(), 50)
    assert (second["CpuPercent"], second["AvailableMemory"], "AssignedMemory" in second) == (14, 108 * GIB, False)
    kept = {(entry["Series"], entry.get("Id", entry.get("Name"))) for entry in found["history"]}
    assert {("VHD.Throughput.Total", KESSEL), ("VM.Cpu.Usage", KEYS), ("Volume.Size.Total", "Lager")} <= kept
    assert ("VHD.IOPS.Total", KESSEL) not in kept
    # This cluster gives the memory pressure as 0.75.
    pressure = series(found, "VM.Memory.Pressure", KESSEL, 3_600)
    assert (values(pressure)[:3], pressure["Peak"]) == ([75, 75, None], 75)


def test_missing_history_is_one_problem_unless_the_cluster_keeps_none(tmp_path: Path) -> None:
    cases = {
        ("PLANT_SAN", "yes"): [],
        ("PLANT_LEVEL", "9"): [],
        ("PLANT_FAULTS", "*/history"): ["Der Leistungsverlauf wurde beendet."],
        ("PLANT_FAULTS", "*/records"): ["The performance history is empty."],
    }
    # In one process, because PowerShell takes longer to start than to collect.
    commands = (
        f"$env:{name} = '{value}'; & '{COLLECTOR}' -OutFile '{tmp_path}/{row}.json' -SampleSeconds 0; $env:{name} = ''"
        for row, (name, value) in enumerate(cases)
    )
    assert run("; ".join((f". '{MEASURED_MOCKS}'", *commands))).stderr == ""
    for row, messages in enumerate(cases.values()):
        found = json.loads((tmp_path / f"{row}.json").read_bytes())
        assert [one["message"] for one in found["problems"]] == messages
        assert (found.get("history", []), len(found["migrationEvents"])) == ([], 24)


def test_old_node_is_not_asked_for_what_it_never_had(tmp_path: Path) -> None:
    """HV2 of OFFICE runs 2008 R2. No node has counters, and this computer's time zone stands in for theirs."""
    failing = tmp_path / "failing.ps1"
    failing.write_text(f". '{MOCKS}'\nfunction Test-Fault($Node) {{ $Node -eq 'HV2' }}\n")
    _, found = collect(tmp_path, "-SampleSeconds 1", failing)
    assert [one["where"] for one in found["problems"] if "HV2" in one["where"]] == ["HV2: host counters"]
    if sys.platform != "win32":  # Windows ignores TZ.
        assert found["utcOffsetMinutes"] in (-300, -240)
