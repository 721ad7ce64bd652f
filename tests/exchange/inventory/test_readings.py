"""Readings of a real cluster: what differs between two, what doesn't count, and how a lab collects them."""

import json
import shutil
from collections.abc import Callable
from datetime import date
from functools import partial
from pathlib import Path
from typing import Any

import pytest

from hvgui import Lab, cli
from hvgui.cluster.records.past_readings import Readings
from hvgui.cluster.values.units import GIB
from hvgui.exchange.inventory.comparing.changes import changes_since, compare_with_lab
from hvgui.exchange.inventory.format.powershell_json import InventoryError
from hvgui.exchange.inventory.reading import read_inventory
from hvgui.lab.batch.runbook import NoStepsError, runbook_of
from hvgui.lab.file.opening import write_new_lab

INVENTORIES = Path(__file__).parents[2] / "data" / "inventories"
NOVEMBER, DECEMBER = INVENTORIES / "november.json", INVENTORIES / "december.json"
IN_DECEMBER = [
    "Node HV03 now has the update KB5046615.",
    "Volume CSV1 is 900 GB fuller, with 4.38 TB of 7 TB used.",
    "Drive 4 of HV02 was retired.",
    "VM SQL02 has 160 GB of memory instead of 128 GB of memory.",
    *(f"VM NEW0{number} was added." for number in range(1, 7)),
    "VM TEST20 was removed.",
]
Change = Callable[[Any], object]


def named(objects: list[Any], name: str) -> Any:
    return next(one for one in objects if name in (one.get("Name"), one.get("ComputerName")))


def variant(folder: Path, change: Change = lambda _: None, collected: str | None = "2026-12-01T08:00:00Z") -> Path:
    """Write November's cluster with only its first twelve VMs, which is quicker to read."""
    sections = json.loads(NOVEMBER.read_text(encoding="utf-8"))
    sections["vms"] = sections["vms"][:12]
    kept = {vm["Name"] for vm in sections["vms"]}
    sections["groups"] = [group for group in sections["groups"] if group["Name"] in kept]
    sections["resources"] = [one for one in sections["resources"] if one["OwnerGroup"] in kept]
    sections["collected"] = collected
    change(sections)
    path = folder / f"{(collected or 'undated')[:10]}.json"
    path.write_text(json.dumps(sections), encoding="utf-8")
    return path


def told(folder: Path, change: Change, *, backward: bool = False) -> list[str]:
    return told_between(folder, change, lambda _: None) if backward else told_between(folder, lambda _: None, change)


def partition(sections: Any, volume: int) -> Any:
    return sections["sharedVolumes"][volume]["SharedVolumeInfo"][0]["Partition"]


def test_changes_that_an_administrator_wants_are_told(tmp_path: Path) -> None:
    def change(sections: Any) -> None:
        sections["quorum"] |= {"QuorumResource": "File Share Witness", "SharePath": "\\\\fs\\witness"}
        sections["nodes"][0]["State"] = "Paused"
        sections["hosts"][1]["OperatingSystem"]["Caption"] = "Microsoft Windows Server 2022 Datacenter"
        sections["hosts"][1]["Updates"][0]["HotFixID"] = "KB5050000"
        sections["hosts"][3]["Adapters"][1]["Speed"] = 10**10
        sections["networkInterfaces"][0]["State"] = "Failed"
        sections["physicalDisks"][0]["OperationalStatus"] = ["Abnormal Latency"]
        weak = next(drive for drive in sections["physicalDisks"] if drive["HealthStatus"] == "Warning")
        weak |= {"SerialNumber": "NEW1", "HealthStatus": "Healthy", "OperationalStatus": ["OK"]}
        partition(sections, 2)["UsedSpace"] += 30 * GIB  # little, but much of what is left
        named(sections["vms"], "DC01").update(State="Off", DvdDrives=[{"Path": "D:\\setup.iso"}])
        named(sections["vms"], "DC02").update(DynamicMemoryEnabled=True, MemoryMinimum=GIB, MemoryMaximum=16 * GIB)
        named(sections["vms"], "FILE01")["Checkpoints"][0]["Name"] = "Before restore"
        sections["groups"].append({"Name": "LIC01", "GroupType": "VirtualMachine", "OwnerNode": "HV03"})

    assert told(tmp_path, change) == [
        "Cluster HVCL01 has a file share witness (\\\\fs\\witness) instead of no witness.",
        "Node HV01 is paused instead of up.",
        "Node HV02 has Windows Server 2022 Datacenter instead of Windows Server 2019 Datacenter.",
        "Node HV02 has the update KB5050000 instead of the update KB5044277.",
        "Volume CSV3 is 30 GB fuller, with 6.1 TB of 6.26 TB used.",
        "Drive 1 of HV01 reports Abnormal Latency.",
        "Drive 4 of HV02 was replaced by the one with serial number NEW1.",
        "Link HV01 to Mgmt is down instead of up.",
        "Link HV04 to SMB1 has 10 Gbit/s instead of 25 Gbit/s.",
        "VM DC01 is off instead of running.",
        "VM DC01 has the ISO D:\\setup.iso instead of an empty DVD drive.",
        "VM DC02 has Dynamic Memory of 1 GB to 16 GB instead of static memory.",
        "VM FILE01 has the checkpoint Before restore instead of the checkpoint Before update.",
        "VM LIC01 is now clustered.",
    ]


def with_settings(sections: Any, *, is_later: bool) -> None:
    for host in sections["hosts"]:
        host["VMHost"]["VirtualMachineMigrationPerformanceOption"] = "SMB" if is_later else "TCPIP"
    sections["cluster"]["QuarantineDuration"] = 600 if is_later else 7200
    named(sections["groups"], "DC01")["AutoFailbackType"] = int(is_later)
    named(sections["vms"], "DC01").update(
        DynamicMemoryEnabled=True,
        Memory={"Buffer": 50 if is_later else 20},
        Processor={"Maximum": 75 if is_later else 100} | ({"RelativeWeight": 200} if is_later else {}),
    )


def told_between(folder: Path, before: Change, now: Change) -> list[str]:
    readings = [read_inventory(variant(folder, change)).record.readings.by_date[0] for change in (before, now)]
    return [str(change) for change in changes_since(*readings)]


def test_settings_are_told_if_both_files_have_them(tmp_path: Path) -> None:
    assert told_between(tmp_path, partial(with_settings, is_later=False), partial(with_settings, is_later=True)) == [
        "Cluster HVCL01 has live migration over SMB instead of live migration over TCP/IP.",
        "Cluster HVCL01 has a quarantine of 10 min instead of a quarantine of 2 h.",
        "VM DC01 has a processor limit of 75 % instead of a processor limit of 100 %.",
        "VM DC01 has a memory buffer of 50 % instead of a memory buffer of 20 %.",
        "VM DC01 has immediate failback instead of no failback.",
    ]


@pytest.mark.slow
def test_failed_query_of_a_vm_is_no_removal(tmp_path: Path) -> None:
    def with_iso(sections: Any) -> None:
        named(sections["vms"], "FILE01")["DvdDrives"] = [{"Path": "D:\\setup.iso"}]

    def failing(query: str, sections: Any) -> None:
        vm = named(sections["vms"], "FILE01")
        vm.update(Checkpoints=[], DvdDrives=[])
        sections["problems"] = [{"where": f"{vm['ComputerName']}: FILE01: {query}", "message": "Failed."}]

    assert told_between(tmp_path, with_iso, partial(failing, "Get-VMSnapshot")) == [
        "VM FILE01 has an empty DVD drive instead of the ISO D:\\setup.iso."
    ]
    assert told_between(tmp_path, with_iso, partial(failing, "Get-VMDvdDrive")) == [
        "VM FILE01 no longer has the checkpoint Before update."
    ]


def test_findings_name_their_subject_and_end_their_sentences(tmp_path: Path) -> None:
    def change(sections: Any) -> None:
        sections["problems"] = [{"where": "HV03", "message": "No counters", "remedy": "Rebuild them."}]
        sections["hosts"][0]["Switches"] = [{"Name": "Odd", "SwitchType": "External"}]

    found = {finding.where: finding.sentence for finding in read_inventory(variant(tmp_path, change)).findings[::-1]}
    assert found["HV03"] == "The collector couldn't read this: No counters. Rebuild them."
    assert found["Odd"].startswith("The cluster network of the virtual switch 'Odd' couldn't be determined.")


def test_values_that_always_fluctuate_are_no_changes(tmp_path: Path) -> None:
    def change(sections: Any) -> None:
        for vm in sections["vms"]:
            vm.update(CPUUsage=3, MemoryDemand=GIB, Uptime="1.02:03:04")
            vm["HardDrives"][0]["FileSize"] += GIB
        partition(sections, 0)["UsedSpace"] += 12 * GIB
        sections["sharedVolumes"][0]["OwnerNode"] = "HV05"
        for section in ("vms", "nodes", "physicalDisks", "sharedVolumes", "networks"):
            sections[section].reverse()

    assert told(tmp_path, change) == []


@pytest.mark.parametrize("backward", [False, True])
def test_what_was_not_read_is_no_change(tmp_path: Path, backward: bool) -> None:
    def change(sections: Any) -> None:
        # HV03 has LIC01, which only it knows of, and it's the node that lacks an update.
        sections["hosts"].remove(named(sections["hosts"], "HV03"))
        sections["vms"] = [vm for vm in sections["vms"] if vm["ComputerName"] != "HV03"]
        sections["problems"] = [{"where": "HV03", "message": "Access is denied."}]
        sections["sharedVolumes"] = []
        del sections["quorum"], sections["hosts"][0]["Updates"], sections["vms"][0]["HardDrives"][0]["Size"]
        del sections["resources"], sections["virtualDisks"], sections["cluster"]["AutoBalancerMode"]
        del sections["groups"][0]["Priority"]
        for host in sections["hosts"]:
            del host["Switches"]

    assert told(tmp_path, change, backward=backward) == []


def test_drives_and_links_go_with_their_node(tmp_path: Path) -> None:
    def change(sections: Any) -> None:
        for section in ("nodes", "hosts", "physicalDisks", "networkInterfaces"):
            own = (one for one in sections[section] if "HV01" in one.values())
            sections[section] += [json.loads(json.dumps(one).replace("HV01", "HV06")) | {"UniqueId": ""} for one in own]

    node, pool, *vms = told(tmp_path, change)
    assert (node, pool[:18]) == ("Node HV06 was added.", "Pool S2D on HVCL01")
    assert all("possible owners" in sentence for sentence in vms)


@pytest.mark.slow
def test_command_compares_with_the_reading_and_not_with_what_was_rehearsed(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    record, old, new = read_inventory(NOVEMBER).record, tmp_path / "old.hvlab", tmp_path / "new.hvlab"
    write_new_lab(record, old, seed=1, name="old")
    assert cli.main(["ask", str(old), "rename-vm", "vm=DC01", "name=REHEARSED"]) == 0
    capsys.readouterr()
    assert cli.main(["inventory", str(DECEMBER), "-o", str(new), "--since", str(old), "--json"]) == 0
    changes = json.loads(capsys.readouterr().out)["changes"]
    assert [change["sentence"] for change in changes] == IN_DECEMBER
    assert [changes[-1][key] for key in ("kind", "what", "name", "before", "now")] == [
        "removed",
        "VM",
        "TEST20",
        "",
        "",
    ]
    november, december = Lab.open(new).readings
    assert [(one.name, one.totals.vms) for one in (november, december)] == [
        ("2026-11-25 08:00", 120),
        ("2026-12-25 08:00", 125),
    ]
    assert [str(change) for change in december.changes] == IN_DECEMBER
    assert december.volumes[0].used_bytes - november.volumes[0].used_bytes == 900 * GIB
    assert next(vm.memory_bytes for vm in november.vms if vm.name == "SQL02") == 128 * GIB
    assert any("Predictive Failure" in one.sentence for one in november.findings)
    assert [one.name for one in Lab.open(old).readings] == ["2026-11-25 08:00"]


@pytest.mark.slow
def test_files_are_added_once_and_in_order(tmp_path: Path) -> None:
    lab = Lab.inventory(variant(tmp_path))
    older = [variant(tmp_path, collected=f"2026-{month}-01T08:00:00Z") for month in ("10", "09")]
    same_moment = variant(tmp_path, collected="2026-09-30T22:00:00-10:00")
    assert (lab.add_readings([*older, same_moment]), lab.add_readings(older)) == (2, 0)
    assert [reading.name[:7] for reading in lab.readings] == ["2026-09", "2026-10", "2026-12"]
    good = variant(tmp_path, collected="2026-08-01T08:00:00Z")
    for change, collected, sentence in (
        (lambda _: None, None, "undated.json can't be added to the readings because it doesn't say when"),
        (lambda one: one["cluster"].update(Name="OTHER"), "2026-07-01", "describes another cluster, OTHER."),
        (lambda one: one["cluster"].update(Domain="b.example"), "2026-07-01", "another cluster, HVCL01.b.example."),
    ):
        with pytest.raises(InventoryError, match=sentence):
            lab.add_readings([good, variant(tmp_path, change, collected)])
    lab.ask("add-readings", files=[str(good)])
    assert len(lab.readings) == 4


@pytest.mark.slow
def test_new_reading_is_compared_with_the_last_one_before_it(tmp_path: Path) -> None:
    def read(day: str) -> Readings:
        return read_inventory(variant(tmp_path, collected=f"2026-{day}T08:00:00Z")).record.readings

    lab = read("06-01").plus(read("03-01")).plus(read("09-01"))
    for day, since, is_new in (("10-01", "09-01", True), ("09-01", "06-01", False), ("04-01", "06-01", True)):
        found = compare_with_lab(lab, read(day), "file.json")
        assert (found.since.name[5:10], found.is_new, "older" in found.caveat) == (since, is_new, day == "04-01")


@pytest.mark.slow
def test_year_series_are_merged_over_readings(tmp_path: Path) -> None:
    def history(start: str, values: str) -> Change:
        year = {"Series": "Volume.Size.Available", "Name": "CSV1", "Start": start, "StepSeconds": 86400}
        week = {"Series": "ClusterNode.Cpu.Usage", "Name": "HV01", "Start": start, "StepSeconds": 3600}
        return lambda sections: sections.update(history=[year | {"Values": values}, week | {"Values": "1,2"}])

    lab = Lab.inventory(variant(tmp_path, history("2026-11-28T00:00:00+01:00", "30,,50")))
    lab.add_readings(variant(tmp_path, history("2026-11-26T00:00:00+01:00", "10,20,29,40"), "2026-11-29T08:00:00Z"))
    lab.save(tmp_path / "lab.hvlab")
    lab = Lab.open(tmp_path / "lab.hvlab")
    assert lab.past_series("Volume.Size.Available", "CSV1") == {
        date(2026, 11, day): value for day, value in zip(range(26, 31), (10, 20, 30, 40, 50), strict=True)
    }
    assert lab.past_series("ClusterNode.Cpu.Usage", "HV01") == {}


@pytest.mark.slow
def test_command_adds_all_files_or_none(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    lab, older = tmp_path / "lab.hvlab", variant(tmp_path, lambda one: one["nodes"][0].update(State=2), "2026-10-01")
    Lab.inventory(variant(tmp_path)).save(lab)
    other = shutil.copy(INVENTORIES / "full-hosts.json", tmp_path)
    assert cli.main(["readings", str(lab), "--add", str(older), other]) == 2
    assert "full-hosts.json can't be a reading of HVCL01" in capsys.readouterr().err
    assert len(Lab.open(lab).readings) == 1
    assert cli.main(["readings", str(lab), "--add", str(older), "--changes"]) == 0
    assert "1 change.\n  Node HV01 is up instead of paused.\n1 reading was added" in capsys.readouterr().out
    assert cli.main(["readings", str(lab), "--json"]) == 0
    listed = json.loads(capsys.readouterr().out)["readings"]
    assert [(one["is_origin"], one["totals"]["vms"]) for one in listed] == [(False, 12), (True, 12)]
    with pytest.raises(NoStepsError):
        runbook_of(lab)
