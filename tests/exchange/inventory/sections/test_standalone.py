"""A host without a cluster: the fact is read, kept wherever an inventory goes, and never guessed."""

import json
import re
from datetime import datetime
from pathlib import Path
from typing import Any

import pytest

from hvgui import Lab
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import AccessBarrier, GapCause, Topic
from hvgui.cluster.records.windows_events import LogExcerpt, WindowsLog
from hvgui.cluster.rules.knowledge.gaps import gap_remedy
from hvgui.cluster.rules.misconfigurations import Misconfiguration, corrected, is_misconfigured, misconfigured
from hvgui.exchange.inventory.anonymizing import anonymize_inventory
from hvgui.exchange.inventory.extent import ReadingExtent
from hvgui.exchange.inventory.history.incident_logs import excerpt_table
from hvgui.exchange.inventory.merging.merge import merged_inventory
from hvgui.exchange.inventory.reading import read_inventory
from hvgui.exchange.inventory.writing import inventory_of
from hvgui.lab.incidents.imported_logs import logged_account
from tests.harness.inventories.one_host import desktop, half_read, host_file, host_record, server

Json = dict[str, Any]


@pytest.mark.parametrize("inventory", [server(), desktop(), server() | {"vms": [], "samples": []}])
def test_sound_host_is_a_cluster_of_one_node_without_gaps(inventory: Json) -> None:
    del inventory["nodes"]
    record = host_record(inventory)
    assert record.is_standalone
    assert [node.name for node in record.nodes] == [record.name]
    assert not any(vm.highly_available for vm in record.vms)
    assert (record.gaps.gaps, record.gaps.faults, record.gaps.absent) == ((), (), ())


def test_failed_queries_of_a_host_are_gaps() -> None:
    gaps = host_record(half_read(server())).gaps.gaps
    failed = {gap.topic for gap in gaps if gap.cause is GapCause.FAILED}
    assert failed >= {Topic.NODE_DRIVES, Topic.SWITCHES, Topic.RECENT_ERRORS, Topic.DISK_SIZES}
    assert Topic.UNKNOWN_QUERY not in failed


@pytest.mark.parametrize(
    "change",
    [
        {"standalone": None},
        {"standalone": "perhaps"},
        {"nodes": [{"Name": "MILL-HV1"}, {"Name": "MILL-HV2"}]},
        {"groups": [{"Name": "Cluster Group"}]},
        {"vms": [server()["vms"][0] | {"IsClustered": True}]},
    ],
)
def test_host_is_not_standalone_unless_that_was_read_and_nothing_contradicts_it(change: Json) -> None:
    record = host_record(server() | change)
    assert not record.is_standalone
    assert Topic.QUORUM in {gap.topic for gap in record.gaps.gaps}


def test_fact_survives_writing_and_anonymizing(tmp_path: Path) -> None:
    anonymous, _ = anonymize_inventory(host_file(tmp_path))
    assert b"MILL" not in anonymous
    for copy in (inventory_of(host_record()), json.loads(anonymous)):
        record = host_record(copy)
        assert (record.is_standalone, len(record.vms), len(record.node_drives)) == (True, 7, 3)
        assert {gap.cause for gap in record.gaps.gaps} <= {GapCause.NOT_ASKED}


@pytest.mark.slow
def test_fact_is_stored_in_a_lab_file(tmp_path: Path) -> None:
    Lab.inventory(host_file(tmp_path)).save(tmp_path / "host.hvlab")
    assert Lab.open(tmp_path / "host.hvlab").world.cluster.is_standalone


@pytest.mark.parametrize("extent", [None, ReadingExtent(cluster=True), ReadingExtent(nodes=("MILL-HV1",))])
def test_merging_keeps_the_fact_and_the_vms(extent: ReadingExtent | None) -> None:
    known = server()
    read = half_read(server())
    del known["nodes"], read["nodes"]
    merged = merged_inventory(json.dumps(known).encode(), json.dumps(read).encode(), extent)
    record = host_record(json.loads(merged))
    assert (record.is_standalone, len(record.vms)) == (True, 7)


def test_merging_drops_the_fact_when_the_host_has_joined_a_cluster() -> None:
    joined = server() | {"cluster": {"Name": "MILL"}}
    del joined["standalone"]
    merged = merged_inventory(json.dumps(server()).encode(), json.dumps(joined).encode(), ReadingExtent(cluster=True))
    assert not host_record(json.loads(merged)).is_standalone


@pytest.mark.parametrize("barrier", AccessBarrier)
def test_notes_and_remedies_of_a_half_read_host_speak_of_no_cluster(barrier: AccessBarrier) -> None:
    inventory = half_read(desktop())
    inventory["problems"][0]["cause"] = barrier.value
    inventory["hosts"][0] |= {"Processors": [], "VMHost": {}, "ComputerSystem": {}}
    imported = read_inventory(Path("host.json"), content=json.dumps(inventory).encode())
    cluster = Cluster(imported.record)
    texts = [*map(str, imported.findings), *(gap_remedy(cluster, gap) for gap in cluster.gaps.gaps)]
    assert [text for text in texts if re.search(r"cluster|\bnode|quorum|migrat", text, re.IGNORECASE)] == []


def test_single_node_is_only_misconfigured_if_that_was_simulated() -> None:
    inventory = server()
    inventory["hosts"][0]["OperatingSystem"] |= {"SystemDrive": "D:", "CSDVersion": "1", "InstallationType": "Core"}
    cluster = Cluster(host_record(inventory))
    (node,) = cluster.nodes.values()
    assert [kind for kind in Misconfiguration if is_misconfigured(cluster, node, kind)] == []
    faulty = misconfigured(node, Misconfiguration.SYSTEM_DRIVE)
    assert is_misconfigured(cluster, faulty, Misconfiguration.SYSTEM_DRIVE)
    assert corrected(cluster, faulty, Misconfiguration.SYSTEM_DRIVE).system_drive == "C:"


@pytest.mark.parametrize(("missing", "is_blind"), [(WindowsLog.CLUSTER, False), (WindowsLog.WORKER, True)])
def test_host_lacks_no_events_for_lack_of_the_clusters_log(missing: WindowsLog, is_blind: bool) -> None:
    inventory = server()
    read_ms = round(1000 * datetime.fromisoformat(inventory["collected"]).timestamp())
    logs = (LogExcerpt("MILL-HV1", log, read_ms - 86_400_000, read_ms) for log in WindowsLog if log is not missing)
    inventory["incidentLogs"] = [excerpt_table(excerpt) for excerpt in logs]
    account = logged_account(Cluster(host_record(inventory)))
    assert account is not None
    assert bool(account.blind_spots) is is_blind
