"""What an inventory doesn't tell is a gap, on the questions that depend on it, until it is entered in the lab."""

import json
from collections.abc import Callable
from pathlib import Path

import pytest
from msgspec.structs import fields, replace

from hvgui import Lab
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import (
    QUESTIONS_OF_CLUSTER,
    BadState,
    EndangeredJob,
    FactGaps,
    GapCause,
    Question,
    ReportedFault,
    Topic,
)
from hvgui.cluster.records.past_readings import Reading, Readings
from hvgui.cluster.records.quorum import QuorumModel
from hvgui.cluster.records.vms import UnreadMemory
from hvgui.cluster.rules.knowledge.gap_topics import TOPICS
from hvgui.cluster.rules.knowledge.gaps import doubts, gap_clause, gap_phrase, gap_remedy, open_faults, open_gaps
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.engine.saving.format_1.worded_gaps import record_worded_gaps
from hvgui.exchange.inventory.anonymizing import anonymize_inventory
from hvgui.exchange.inventory.writing import inventory_of
from hvgui.gui.model.labels.vms import guest_system
from hvgui.lab.health.check import first_look
from hvgui.requests.core.request import Request
from hvgui.requests.failover.failover_policy import SetOwners
from hvgui.requests.failover.quorum import SetQuorum
from hvgui.requests.nodes.correct_hardware import CorrectNodeMemory, CorrectNodeProcessors
from hvgui.requests.vms.correct_size_and_writes import CorrectVmSize
from hvgui.requests.vms.lifecycle import StartVm
from tests.harness.inventories.collected_inventories import GIB, Json, cluster_of, collected_by, sound_inventory
from tests.harness.inventories.less_knowledge import FAILURES, OMISSIONS, with_less_knowledge

FAILOVER, DRAIN, QUORUM, STORAGE, SITE, SPACE = QUESTIONS_OF_CLUSTER
CUTS = dict(with_less_knowledge(sound_inventory()))
OF_QUESTION = {
    QUORUM: ("Get-ClusterQuorum", "state of the witness", "path of the witness share", "without the quorum"),
    SITE: ("Get-ClusterFaultDomain",),
    STORAGE: (
        *("Get-StoragePool", "Get-PhysicalDisk", "Get-StorageFaultDomain", "drives of", "Get-VirtualDisk"),
        *("virtual disks", "volumes of the pool", "disk: virtual disk", "tiers of", "Get-StorageJob", "jobs of"),
        *("without the pool's drives", "without one drive", "without virtual disks"),
    ),
    DRAIN: (
        ": SAN paths",
        *("networks for live migration", "move types", ": processors", ": adapters", ": Get-VMHost"),
        *(": Get-VMMigrationNetwork", "Get-VMMemory"),
        *(": clock", ": pending restart", ": system drive", ": firmware", ": iSCSI sessions", ": migration port"),
        *("network names", ": computer"),
    ),
    SPACE: (
        "disk: partitions",
        ": disks",
        "Get-VMSnapshot",
        ": checkpoints",
        "performance history of volumes",
    ),
    None: (
        *("Get-HealthFault", "repair speed (Get-StorageSubSystem)", ": updates"),
        *("Get-VMBios", "Get-VMFirmware"),
        *("Get-VMScsiController", ": Get-VMHostNumaNode", ": guest systems", ": guest addresses"),
        *("Get-VMReplication", ": last backups", "checkpoint events", ": checkpoint events"),
        *("replica certificates", ": replica certificates"),
        ": ISO files",
        *("Get-VMIntegrationService", "event logs", ": event log", "patch nights", ": patch nights"),
        *(": local drives", ": default folders", "file shares", ": file systems"),
    ),
}
"""The cuts that don't leave the failover unknown, by the first question that they do."""


def unanswered(cluster: Cluster) -> list[Question]:
    return [question for question in Question if doubts(cluster, question)]


def told(cluster: Cluster) -> list[tuple[Topic, GapCause, int, int, int]]:
    return [(gap.topic, gap.cause, len(gap.nodes), len(gap.vms), len(gap.volumes)) for gap in open_gaps(cluster)]


def failing(*places: str) -> Json:
    return sound_inventory() | {"problems": [{"where": where, "message": "Access is denied."} for where in places]}


def test_every_topic_has_rules() -> None:
    assert list(TOPICS) == list(Topic)


def test_sound_cluster_has_every_cut_and_no_gap_that_was_asked_for(tmp_path: Path) -> None:
    assert {*FAILURES, *OMISSIONS} - {*CUTS} == {"account of the cloud witness", "share"}
    assert {gap.cause for gap in open_gaps(cluster_of(sound_inventory(), tmp_path))} == {GapCause.NOT_ASKED}


@pytest.mark.parametrize("release", ["0.2", "0.3", "0.4"])
def test_sound_cluster_of_an_earlier_collector_has_no_doubts(release: str, tmp_path: Path) -> None:
    cluster = cluster_of(collected_by(release), tmp_path)
    assert unanswered(cluster) == []
    assert "the state of the witness" in [gap_phrase(cluster, gap) for gap in open_gaps(cluster)]


@pytest.mark.slow(but=["Get-ClusterNode"])
@pytest.mark.parametrize("cut", CUTS)
def test_less_knowledge_leaves_the_right_question_unanswered(cut: str, tmp_path: Path) -> None:
    cluster = cluster_of(CUTS[cut], tmp_path)
    expected = next((question for question, cuts in OF_QUESTION.items() if cut in cuts), FAILOVER)
    assert next(iter(unanswered(cluster)), None) is expected
    assert Topic.UNKNOWN_QUERY not in [gap.topic for gap in open_gaps(cluster)]
    assert any(gap.cause is not GapCause.NOT_ASKED for gap in open_gaps(cluster))


@pytest.mark.parametrize("where", ["Get-Something", "HV1: something", "HV9", "property Something", ""])
def test_unknown_query_leaves_every_question_unanswered(where: str, tmp_path: Path) -> None:
    assert unanswered(cluster_of(failing(where), tmp_path)) == list(QUESTIONS_OF_CLUSTER)


@pytest.mark.parametrize(
    ("where", "clause"),
    [
        ("hv2.werk.example: get-vmswitch", "the virtual switches of HV2 couldn't be read"),
        ("possible owners of Rolle 1", "the possible owners of Kessel couldn't be read"),
        ("HV1: Prüfstand (alt) #2: a/b: Get-VMDvdDrive", "the DVD drives of Prüfstand (alt) #2: a/b couldn't be read"),
    ],
)
def test_gap_names_only_the_objects_of_its_query(where: str, clause: str, tmp_path: Path) -> None:
    cluster = cluster_of(failing(where), tmp_path)
    assert [gap_clause(cluster, gap) for gap in doubts(cluster, *Question)] == [clause]


def test_value_that_cannot_be_used_is_a_gap_of_its_object(tmp_path: Path) -> None:
    inventory = sound_inventory()
    inventory["sharedVolumes"][0]["State"] = "Sleeping"
    inventory["vms"][0]["Processor"] = {"Reserve": "half"}
    cluster = cluster_of(inventory, tmp_path)
    phrases = [gap_phrase(cluster, gap) for gap in doubts(cluster, FAILOVER)]
    assert phrases == ["the processor settings of Kessel", "the state of Lager"]


@pytest.mark.parametrize("system", ["Ubuntu 24.04", None])
def test_guest_system_that_wasnt_read_stays_unknown_when_written(system: str | None, tmp_path: Path) -> None:
    inventory = sound_inventory()
    inventory["vms"][0]["GuestSystem"] = system
    read = cluster_of(inventory, tmp_path)
    for cluster in (read, cluster_of(inventory_of(read.record()), tmp_path)):
        assert guest_system(cluster, cluster.vms[VmId(0)]).startswith(system or "Unknown")


def test_cluster_without_vms_has_no_gap_if_its_own_groups_were_read(tmp_path: Path) -> None:
    inventory = sound_inventory()
    inventory.update(vms=[], resources=[], groups=inventory["groups"][-1:])
    assert unanswered(cluster_of(inventory, tmp_path)) == []


def test_rule_on_fault_domains_is_unknown_without_them(tmp_path: Path) -> None:
    rule = {"Name": "Apart", "RuleType": "DifferentFaultDomain", "Groups": ["Rolle 1", "Rolle 3"]}
    assert FAILOVER in unanswered(cluster_of(failing("Get-ClusterFaultDomain") | {"affinityRules": [rule]}, tmp_path))


ENTRIES: dict[str, Callable[[Cluster], list[Request]]] = {
    "without the quorum": lambda _: [SetQuorum(QuorumModel.NODE_MAJORITY)],
    "state of the witness": lambda _: [SetQuorum(QuorumModel.NODE_AND_SHARE, witness_share="\\\\files\\witness")],
    "without the memory of one node": lambda _: [CorrectNodeMemory(NodeId(2), 128 * GIB)],
    "without the VM of one role": lambda cluster: [CorrectVmSize(max(cluster.vms), 32 * GIB)],
    "without the state of one VM": lambda cluster: [StartVm(vm) for vm in doubts(cluster, FAILOVER)[0].vms],
    ": processors": lambda cluster: [CorrectNodeProcessors(node, 1) for node in cluster.nodes],
    "possible owners of": lambda cluster: [SetOwners(vm) for vm in cluster.vms],
}


@pytest.mark.slow(but=["without the quorum"])
@pytest.mark.parametrize("cut", ENTRIES)
def test_gap_closes_when_the_fact_is_entered_even_as_it_was_assumed(cut: str, tmp_path: Path) -> None:
    cluster_of(CUTS[cut] | {"history": []}, tmp_path)
    lab = Lab.inventory(tmp_path / "inventory.json")
    for request in ENTRIES[cut](lab.world.cluster):
        assert unanswered(lab.world.cluster)
        lab.ask(request)
    assert unanswered(lab.world.cluster) == []


def test_gap_closes_when_its_objects_are_gone_but_not_when_memory_is_only_added(tmp_path: Path) -> None:
    inventory = CUTS["without the memory of one node"] | {"problems": [{"where": "HV1: Kessel: Get-VMDvdDrive"}]}
    cluster = cluster_of(inventory, tmp_path)
    cluster.remove_vm(VmId(0))
    assert [gap.topic for gap in doubts(cluster, FAILOVER)] == [Topic.NODE_MEMORY]
    cluster.put(replace(cluster.nodes[NodeId(2)], memory_bytes=256 * GIB))
    assert [gap.topic for gap in doubts(cluster, FAILOVER)] == [Topic.NODE_MEMORY]
    cluster.put(replace(cluster.nodes[NodeId(2)], is_member=False))
    assert unanswered(cluster) == []


def test_unread_memory_of_a_vm_is_a_gap_of_its_copies_too() -> None:
    cluster = Lab.new(nodes=2, vms=2).world.cluster
    vm = cluster.vms[VmId(0)]
    assert open_gaps(cluster) == ()
    cluster.put(replace(vm, unread_memory=UnreadMemory.TABLE))
    cluster.put(replace(cluster.vms[vm.id], id=VmId(2), name="COPY"))
    (gap,) = doubts(cluster, FAILOVER)
    assert gap_clause(cluster, gap) == f"the imported table doesn't specify the memory of {vm.name} and COPY"
    assert "Enter the memory" in gap_remedy(cluster, gap)
    cluster.put(vm)
    cluster.remove_vm(VmId(2))
    assert open_gaps(cluster) == ()


def with_much_wrong() -> Json:
    inventory = json.loads(json.dumps(CUTS["without the memory of one node"]))
    places = ("possible owners of Rolle 1", "HV1: Kessel: Get-VMDvdDrive", "HV2: Get-VMSwitch", "HV1: event log")
    inventory["problems"] = [
        {"where": where, "message": "Kessel is secret."} for where in (*places, "Get-ClusterQuorum")
    ]
    inventory["quorum"] = {}
    del inventory["vms"][0]["HardDrives"][-1], inventory["storageSystems"][0]["ClusterDisks"][-1]
    inventory["vms"][4]["HardDrives"] = []
    inventory["vms"][0]["Heartbeat"] = "LostCommunication"
    inventory["storagePool"]["OperationalStatus"] = "Read-only"
    return inventory


@pytest.mark.slow
@pytest.mark.parametrize("is_written", [False, True])
def test_gaps_and_faults_survive_writing_and_anonymizing(is_written: bool, tmp_path: Path) -> None:
    cluster = cluster_of(with_much_wrong(), tmp_path)
    copies = [cluster_of(inventory_of(cluster.record()), tmp_path)] if is_written else []
    anonymous = anonymize_inventory(tmp_path / "inventory.json")[0]
    assert not any(name in anonymous for name in (b"Kessel", b"Rolle", b"HV2", b"secret"))
    for copy in (*copies, cluster_of(json.loads(anonymous), tmp_path)):
        assert len(told(copy)) > 5
        assert set(told(copy)) == set(told(cluster))
        assert open_faults(copy) == open_faults(cluster) != ()


def test_every_field_of_a_fault_survives_writing(tmp_path: Path) -> None:
    cluster = cluster_of(sound_inventory(), tmp_path)
    fault = ReportedFault(BadState.SAN_PATHS_LOST, "HV1", VmId(0), "Degraded", "6001", 1, 4, "node")
    fault = replace(fault, cause_key="file-in-use", event_id=12140, spared_jobs=(EndangeredJob.START,), words="No.")
    assert all(getattr(fault, field.name) != field.default for field in fields(fault)), "Give a new field a value."
    record = cluster.record()

    written = inventory_of(replace(record, gaps=replace(record.gaps, faults=(fault,))))

    assert fault in open_faults(cluster_of(written, tmp_path))


@pytest.mark.slow
def test_anonymizing_keeps_the_questions_of_every_failed_query(tmp_path: Path) -> None:
    places = [problem["where"] for cut in CUTS.values() for problem in cut["problems"][:1]]
    cluster = cluster_of(failing(*places), tmp_path)
    anonymous = anonymize_inventory(tmp_path / "inventory.json")[0]
    assert not any(name in anonymous.lower() for name in (b"kessel", b"rolle 1", b"hv1", b"lager", b"keys", b"archive"))
    gaps = doubts(cluster_of(json.loads(anonymous), tmp_path), *Question)
    assert [(gap.topic, gap.cause) for gap in gaps] == [(gap.topic, gap.cause) for gap in doubts(cluster, *Question)]


@pytest.mark.parametrize("sample", ["article-lab", "small-business", "hyperconverged"])
def test_inventory_written_from_a_sample_has_no_doubts(sample: str, tmp_path: Path) -> None:
    assert unanswered(cluster_of(inventory_of(Lab.sample(sample).world.cluster.record()), tmp_path)) == []


def test_lab_without_the_record_has_the_gaps_of_its_reading(tmp_path: Path) -> None:
    inventory = CUTS[": node"] | {"quorum": {}, "disks": []}
    inventory = json.loads(json.dumps(inventory))
    inventory["vms"][0]["Heartbeat"] = "LostCommunication"
    del inventory["hosts"][1]["VMHost"]["MemoryCapacity"], inventory["hosts"][1]["ComputerSystem"]
    today = cluster_of(inventory, tmp_path)
    earlier = Cluster(replace(today.record(), gaps=FactGaps()))
    record_worded_gaps(earlier)
    topics = [Topic.NODE, Topic.NODE_MEMORY, Topic.UNSHARED_DISKS, Topic.QUORUM, Topic.VM_MEMORY]
    assert [gap.topic for gap in doubts(earlier, FAILOVER, QUORUM)] == topics
    assert [(gap.nodes, gap.volumes) for gap in doubts(earlier, FAILOVER)] == [
        (gap.nodes, gap.volumes) for gap in doubts(today, FAILOVER)
    ]
    assert open_faults(earlier) == open_faults(today) != ()


@pytest.mark.parametrize(("where", "is_doubted"), [("Get-ClusterResource", True), ("HV1: event log", False)])
def test_failed_query_is_a_doubt_in_a_lab_without_the_record(where: str, is_doubted: bool, tmp_path: Path) -> None:
    earlier = Cluster(replace(cluster_of(failing(where), tmp_path).record(), gaps=FactGaps()))
    record_worded_gaps(earlier)
    assert bool(doubts(earlier, FAILOVER)) is is_doubted


def test_lab_with_a_damaged_reading_says_so() -> None:
    cluster = Lab.new(nodes=2, vms=2).world.cluster
    cluster.put(Readings((Reading(packed=b"damaged"),)))
    record_worded_gaps(cluster)
    assert "is damaged" in open_gaps(cluster)[0].notes[0]


@pytest.mark.slow
def test_health_names_the_fact_and_only_notes_what_no_answer_depends_on(tmp_path: Path) -> None:
    cluster = cluster_of(failing("HV1: event log"), tmp_path)
    assert [(one.key, one.severity) for one in first_look(cluster).findings if one.kind == "not-read"] == [
        ("not-read:details", "info")
    ]
    finding = first_look(cluster_of(CUTS["without the memory of one node"], tmp_path)).finding("not-read:node memory")
    assert finding.title == "The inventory doesn't specify the memory of HV3"
    assert finding.fix.advice == "Read the cluster again, or correct it in a lab."
    assert finding.fix.requests == (CorrectNodeMemory(NodeId(2), 128 * GIB),)
