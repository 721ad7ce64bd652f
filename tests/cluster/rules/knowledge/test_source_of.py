"""`source_of` says of any fact of any object how it's known."""

import json
import shutil
from collections.abc import Iterator
from pathlib import Path

import pytest
from msgspec.structs import replace

from hvgui import Lab
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import FactGap, GapCause, OptionalSetting, RecordFact, Topic
from hvgui.cluster.records.sources import Input, Source
from hvgui.cluster.records.vm_settings import LoadCurve
from hvgui.cluster.records.vms import UnreadMemory
from hvgui.cluster.rules.knowledge.facts import Fact, gap_of, source_of, vms_by_source
from hvgui.cluster.rules.knowledge.sources import inputs_of
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import GIB
from hvgui.exchange.building.samples import sample
from hvgui.exchange.inventory.reading import read_inventory
from hvgui.real_cluster.following.stable_ids import StableIds
from tests.harness.inventories.barely_read import barely_read_record
from tests.harness.inventories.read_in_full import VOLUME, Json, disk_entry, full_inventory, imported, vm_in
from tests.harness.inventories.two_worlds import PARTIAL_INVENTORIES

LABS = Path(__file__).parents[3] / "data" / "labs"
INVENTORIES = LABS.with_name("inventories")
OF_NODES = (RecordFact.NUMA_SIZES, RecordFact.NUMA_SPANNING, RecordFact.WORKGROUP)
OF_VOLUMES = (RecordFact.FILE_SYSTEM, RecordFact.VOLUME_FOLDER, RecordFact.USED_SPACE, RecordFact.DIRECT_ACCESS)


def every_question(cluster: Cluster) -> Iterator[tuple[Fact, object]]:
    nodes, vms, volumes = (list(records.values())[:2] for records in (cluster.nodes, cluster.vms, cluster.volumes))
    disks = [disk for vm in vms for disk in vm.disks]
    for record in (None, *nodes, *vms, *volumes, *disks, *cluster.sans.values(), *list(cluster.links.values())[:1]):
        for facts in (Topic, Input, OptionalSetting):
            yield from ((fact, record) for fact in facts)
    records = {RecordFact.ODX: list(cluster.sans.values())} | dict.fromkeys(OF_NODES, nodes)  # type: ignore[operator]
    for detail in RecordFact:
        for record in volumes if detail in OF_VOLUMES else records.get(detail, vms):
            yield detail, record


def with_failure(inventory: Json, where: str) -> Json:
    inventory["problems"].append({"where": where, "message": "Access is denied."})
    return inventory


def sources(lab: Lab, fact: Fact, *names: str) -> list[Source]:
    cluster = lab.world.cluster
    return [source_of(cluster, fact, cluster.vms[lab.vms[name].id]) for name in names]


def test_everything_in_a_made_up_lab_is_entered() -> None:
    cluster = Cluster(sample("small-business"))
    assert {source_of(cluster, fact, record) for fact, record in every_question(cluster)} == {Source.ENTERED}


@pytest.mark.parametrize("name", PARTIAL_INVENTORIES)
def test_a_partial_import_answers_every_question(tmp_path: Path, name: str) -> None:
    cluster = Cluster(barely_read_record(tmp_path, PARTIAL_INVENTORIES[name]()))
    answers = {source_of(cluster, fact, record) for fact, record in every_question(cluster)}
    assert Source.READ in answers
    assert any(source.is_guess for source in answers)


def test_failed_query_concerns_only_its_vm(tmp_path: Path) -> None:
    lab = imported(with_failure(full_inventory(), "ELM: WEB: Get-VMDvdDrive"), tmp_path)
    for fact in (Topic.DVD_DRIVES, OptionalSetting.DVD_DRIVES, RecordFact.DVD_SLOTS):
        assert sources(lab, fact, "WEB", "BIG") == [Source.FAILED, Source.READ]
    cluster = lab.world.cluster
    assert [source_of(cluster, Topic.DVD_DRIVES, node).has_failed for node in cluster.nodes.values()] == [0, 1, 0]
    assert source_of(cluster, Topic.DVD_DRIVES) is Source.FAILED


def test_unread_node_stands_for_all_that_only_it_can_tell(tmp_path: Path) -> None:
    inventory = with_failure(full_inventory(), "OAK")
    del inventory["hosts"][0]
    inventory["vms"].remove(vm_in(inventory, "DYN"))
    lab = imported(inventory, tmp_path)
    cluster = lab.world.cluster
    oak = cluster.nodes[NodeId(0)]
    assert sources(lab, Topic.DVD_DRIVES, "DYN", "WEB") == [Source.FAILED, Source.READ]
    assert sources(lab, Topic.POSSIBLE_OWNERS, "DYN") == [Source.READ]
    assert source_of(cluster, Topic.NODE_STATES, oak) is Source.READ
    gap = gap_of(cluster, Topic.SWITCHES, oak)
    assert gap is not None
    assert (gap.topic, gap.nodes) == (Topic.NODE, (oak.id,))
    lab.ask("correct-node-memory", node="OAK", memory="96 GB")
    assert source_of(cluster, Topic.NODE_MEMORY, cluster.nodes[oak.id]) is Source.ENTERED


@pytest.mark.parametrize("generalised", [False, True])
def test_clone_lacks_what_its_original_lacks(tmp_path: Path, generalised: bool) -> None:
    inventory = with_failure(full_inventory(), "ELM: IDLE: Get-VMDvdDrive")
    idle = vm_in(inventory, "IDLE")
    del idle["HardDrives"][0]["Size"], idle["ProcessorCount"], idle["Processor"]["Count"]
    lab = imported(inventory, tmp_path)
    for original in ("IDLE", "WEB"):
        lab.ask("clone-vm", vm=original, name=f"{original}2", volume="Volume1", generalised=generalised)
        lab.run_until_idle()
    for fact in (Topic.DVD_DRIVES, Input.DISK_SIZES, Input.VM_PROCESSORS):
        assert [source.is_known for source in sources(lab, fact, "IDLE2", "WEB2")] == [False, True]


@pytest.mark.slow
def test_state_of_a_pools_volume_settles_the_access_that_nobody_asked_for(tmp_path: Path) -> None:
    def of_volumes(inventory: Json) -> set[Source]:
        cluster = imported(inventory, tmp_path).world.cluster
        return {source_of(cluster, RecordFact.DIRECT_ACCESS, volume) for volume in cluster.volumes.values()}

    with_pool, with_san = (json.loads((INVENTORIES / name).read_bytes()) for name in ("november.json", "sound.json"))
    assert of_volumes(with_pool) == {Source.READ}
    assert of_volumes(with_san) == {Source.NOT_ASKED}
    with_pool.setdefault("problems", [])
    assert of_volumes(with_failure(with_pool, "Get-ClusterSharedVolumeState")) == {Source.FAILED}


def test_vms_by_source_agrees_with_source_of(tmp_path: Path) -> None:
    inventory = full_inventory()
    idle = vm_in(inventory, "IDLE")
    del idle["HardDrives"][0]["Size"], idle["ProcessorCount"], idle["Processor"]["Count"]
    lab = imported(inventory, tmp_path)
    lab.ask("clone-vm", vm="IDLE", name="IDLE2", volume="Volume1")
    lab.run_until_idle()
    cluster = lab.world.cluster
    web, big = (cluster.vms[lab.vms[name].id] for name in ("WEB", "BIG"))
    cluster.put(replace(web, load=replace(web.load, cpu=LoadCurve(level=0.77)), unread_memory=UnreadMemory.TABLE))
    cluster.remove_vm(big.id)
    asked = list(cluster.vms)[1:]
    for what in inputs_of(web):
        found = [(vm, source) for source, vms in vms_by_source(cluster, what, asked).items() for vm in vms]
        assert sorted(found) == [(vm, source_of(cluster, what, cluster.vms[vm])) for vm in sorted(asked)], what
    assert vms_by_source(cluster, Input.CPU_LOAD, [web.id])[Source.ENTERED] == [web.id]
    assert vms_by_source(cluster, Input.VM_MEMORY, [web.id])[Source.ASSUMED] == [web.id]


def test_assumed_size_is_known_for_each_disk_until_it_is_expanded(tmp_path: Path) -> None:
    inventory = full_inventory()
    unsized = disk_entry(rf"{VOLUME}\IDLE\b.vhdx", 1)
    del unsized["Size"]
    vm_in(inventory, "IDLE")["HardDrives"] = [disk_entry(rf"{VOLUME}\IDLE\a.vhdx", Size=80 * GIB), unsized]
    lab = imported(inventory, tmp_path)
    cluster = lab.world.cluster

    def of_disks() -> list[Source]:
        return [source_of(cluster, Input.DISK_SIZES, disk) for disk in cluster.vms[lab.vms["IDLE"].id].disks]

    assert of_disks() == [Source.READ, Source.ASSUMED]
    lab.ask("expand-disk", vm="IDLE", slot="SCSI 0:1", size="300 GB")
    lab.run_until_idle()
    assert all(source.is_known for source in (*of_disks(), *sources(lab, Input.DISK_SIZES, "IDLE")))


def test_vm_that_only_a_poll_has_found_is_unanswered(tmp_path: Path) -> None:
    lab = imported(full_inventory(), tmp_path)
    cluster = lab.world.cluster
    assert sources(lab, Topic.DVD_DRIVES, "WEB") == [Source.READ]
    found = FactGap(Topic.VM_DISKS, GapCause.UNANSWERED, vms=(lab.vms["WEB"].id,))
    cluster.put(replace(cluster.gaps, gaps=(found, *cluster.gaps.gaps)))
    assert sources(lab, Topic.DVD_DRIVES, "WEB", "BIG") == [Source.UNANSWERED, Source.READ]


def test_absent_setting_stays_with_its_vm_when_a_followed_cluster_is_renumbered(tmp_path: Path) -> None:
    inventory = full_inventory()
    for group in inventory["groups"][1:]:
        group["Priority"] = 2000
    imported(inventory, tmp_path)
    record = read_inventory(next(tmp_path.glob("*.json"))).record
    ids = StableIds()
    for vm in reversed(record.vms):
        ids.vm(vm.guid)
    cluster = Cluster(ids.renumbered(record))
    unread = [vm for vm in cluster.vms.values() if source_of(cluster, OptionalSetting.PRIORITY, vm).is_guess]
    assert [(vm.id, vm.name) for vm in unread] == [(VmId(3), "BIG")]


@pytest.mark.slow
@pytest.mark.parametrize("name", ["0.4/1-readings-and-health", "0.5/1-faults-as-read", "0.7/2-unread-facts-and-events"])
def test_stored_lab_answers_every_question(name: str, tmp_path: Path) -> None:
    cluster = Lab.load(Path(shutil.copy(LABS / f"{name}.hvlab", tmp_path))).world.cluster
    answers = {source_of(cluster, fact, record) for fact, record in every_question(cluster)}
    assert {Source.READ, Source.NOT_ASKED, Source.ASSUMED} <= answers
