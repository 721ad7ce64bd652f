"""Slots, controllers, nesting, guests' systems and NUMA nodes are read, written, compared and anonymized."""

import json
from pathlib import Path

import pytest

from hvgui import Lab
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import RecordFact
from hvgui.cluster.records.nodes import NumaNode
from hvgui.cluster.records.storage import Controller
from hvgui.cluster.records.vm_settings import ReportedMemoryStatus
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.vms.guests import is_linux
from hvgui.cluster.values.units import GIB
from hvgui.exchange.inventory.anonymizing import anonymize_inventory
from hvgui.exchange.inventory.comparing.change_words import change_words
from hvgui.exchange.inventory.comparing.facts import facts_of
from hvgui.exchange.inventory.writing import inventory_of
from tests.harness.inventories.collected_inventories import cluster_of, collected_by, without_a_row
from tests.harness.inventories.realistic_inventory import (
    host_entry,
    realistic_inventory,
    vm_entry,
    write_realistic_inventory,
)


def named(cluster: Cluster, name: str) -> VirtualMachine:
    return next(vm for vm in cluster.vms.values() if vm.name == name)


def details(cluster: Cluster) -> list[object]:
    rows: list[object] = [
        (node.numa_nodes, node.numa_spanning, node.is_in_workgroup) for node in cluster.nodes.values()
    ]
    for vm in cluster.vms.values():
        rows.append((vm.dvd_slots, vm.scsi_controllers, vm.are_controllers_read, vm.allows_nesting, vm.memory_status))
        rows.append((is_linux(vm.guest), vm.guest.is_system_assumed))
    return rows


def test_details_are_read(tmp_path: Path) -> None:
    cluster = cluster_of(realistic_inventory(), tmp_path)
    assert named(cluster, "ERP").dvd_slots == ((Controller.SCSI, 0, 1),)
    assert [named(cluster, name).scsi_controller_count for name in ("LEGACY", "ERP", "SQL")] == [0, 1, 3]
    assert [vm.name for vm in cluster.vms.values() if vm.allows_nesting] == ["NESTED"]
    assert [vm.name for vm in cluster.vms.values() if is_linux(vm.guest)] == ["WIKI"]
    assert [vm.name for vm in cluster.vms.values() if vm.guest.is_system_assumed] == ["SPARE"]
    assert details(cluster)[0] == ((NumaNode(128 * GIB, 40),) * 2, True, False)


@pytest.mark.slow
def test_realistic_inventory_is_sound_and_in_the_collectors_format(tmp_path: Path) -> None:
    assert without_a_row(realistic_inventory()) == set()
    health = Lab.load(write_realistic_inventory(tmp_path)).health()
    assert health.rating == "good", [finding.title for finding in health.findings]


@pytest.mark.parametrize(
    ("name", "word", "demand_bytes", "status"),
    [
        ("WEB", "OK", GIB, ReportedMemoryStatus.OK),
        ("WEB", "Niedrig", GIB, ReportedMemoryStatus.OTHER),
        ("WEB", "", GIB, ReportedMemoryStatus.OTHER),
        ("WEB", "", 0, ReportedMemoryStatus.SILENT),
        ("WEB", None, 0, None),
        ("ERP", "", 0, None),
    ],
)
def test_memory_status(
    name: str, word: str | None, demand_bytes: int, status: ReportedMemoryStatus | None, tmp_path: Path
) -> None:
    content = realistic_inventory()
    vm_entry(content, name).update(MemoryStatus=word, MemoryDemand=demand_bytes)
    assert named(cluster_of(content, tmp_path), name).memory_status is status


@pytest.mark.parametrize("has_failed", [False, True])
def test_failed_query_is_not_taken_for_a_vm_without_such_parts(has_failed: bool, tmp_path: Path) -> None:
    content = realistic_inventory()
    vm_entry(content, "LEGACY")["DvdDrives"] = []
    if has_failed:
        content["problems"] = [{"where": f"OAK: LEGACY: Get-VM{part}"} for part in ("DvdDrive", "ScsiController")]
    cluster = cluster_of(content, tmp_path)
    assert source_of(cluster, RecordFact.DVD_SLOTS, named(cluster, "LEGACY")).is_known is not has_failed
    assert source_of(cluster, RecordFact.SCSI_CONTROLLERS, named(cluster, "LEGACY")).is_known is not has_failed


def test_older_inventory_does_not_know_them_even_after_it_was_written_again(tmp_path: Path) -> None:
    older = cluster_of(collected_by("0.4"), tmp_path)
    for cluster in (older, cluster_of(inventory_of(older.record()), tmp_path)):
        assert not any(source_of(cluster, RecordFact.NUMA_SIZES, node).is_known for node in cluster.nodes.values())
        for detail in (RecordFact.DVD_SLOTS, RecordFact.SCSI_CONTROLLERS, RecordFact.NESTING):
            assert not any(source_of(cluster, detail, vm).is_known for vm in cluster.vms.values())


@pytest.mark.slow
def test_details_survive_writing_and_anonymizing(tmp_path: Path) -> None:
    content = realistic_inventory()
    vm_entry(content, "WEB").update(MemoryStatus="", MemoryDemand=0)
    vm_entry(content, "WIKI").update(GuestSystem="Fabrikam Linux", MemoryStatus="Niedrig")
    vm_entry(content, "ERP")["GuestSystem"] = "Windows Server 2022 Fabrikam"
    host_entry(content, "ELM")["ComputerSystem"]["PartOfDomain"] = False
    cluster = cluster_of(content, tmp_path)
    assert details(cluster_of(inventory_of(cluster.record()), tmp_path)) == details(cluster)
    anonymous, _ = anonymize_inventory(write_realistic_inventory(tmp_path, content))
    assert b"Fabrikam" not in anonymous
    assert details(cluster_of(json.loads(anonymous), tmp_path)) == details(cluster)


def test_changes_are_told_but_not_what_a_reading_lacks(tmp_path: Path) -> None:
    content = realistic_inventory()
    before = facts_of(cluster_of(content, tmp_path)).objects
    host_entry(content, "ELM")["VMHost"]["NumaSpanningEnabled"] = False
    host_entry(content, "ELM")["NumaNodes"].pop()
    vm_entry(content, "ERP").update(ScsiControllers=2, DvdDrives=[], GuestSystem="Debian")
    vm_entry(content, "ERP")["Processor"]["ExposeVirtualizationExtensions"] = True
    vm_entry(content, "SQL").update(ScsiControllers=None, DvdDrives=None, GuestSystem=None)
    told = []
    for old, new in zip(before, facts_of(cluster_of(content, tmp_path)).objects, strict=True):
        changed = [fact for fact in new.facts if new.facts[fact] != old.facts[fact]]
        told += [f"{new.name}: {change_words(fact, old.facts, new.facts).now}" for fact in changed]
    assert told == [
        "ELM: 1 NUMA node",
        "ELM: not set to span NUMA nodes",
        "ERP: 0 DVD drives",
        "ERP: 2 SCSI controllers",
        "ERP: set up for nested virtualization",
        "ERP: the guest system Debian",
    ]
