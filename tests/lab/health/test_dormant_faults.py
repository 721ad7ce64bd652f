"""Each dormant fault of an inventory is one finding, and harmless ones give no warning."""

import json
from collections import Counter
from functools import cache
from pathlib import Path

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import BadState, FactGaps, ReportedFault
from hvgui.cluster.records.past_readings import Readings
from hvgui.cluster.results.validation import Verdict
from hvgui.cluster.rules.health.catalogue import HEALTH_CHECKS, RULE_OF_STATE
from hvgui.cluster.rules.health.check import FindingScope
from hvgui.cluster.rules.knowledge.gaps import open_faults
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.exchange.inventory.anonymizing import anonymize_inventory
from hvgui.exchange.inventory.writing import inventory_of
from hvgui.gui.features.storage.properties import volume_sections
from hvgui.gui.model.labels.storage import mpio_rows
from hvgui.lab.capacity.report import capacity_report
from hvgui.lab.health.check import findings_of, first_look, validate
from hvgui.lab.health.evidence import HealthEvidence
from hvgui.lab.validation.running import BY_ID, ValidationPlan
from hvgui.lab.what_if.trial import remaining_capacity
from hvgui.requests.health.report import HealthFinding
from tests.harness.inventories.collected_inventories import GIB, Json, cluster_of, without_a_row
from tests.harness.inventories.dormant_faults import (
    CRITICAL,
    HARMLESS,
    LOST_PATHS,
    LOST_SESSION,
    MISSING_LUN,
    NO_ADAPTER,
    NO_CONNECTION,
    NOTES,
    OF_POOL,
    VMMS_STOPPED,
    WARNINGS,
    Change,
    both,
    file_system,
    health_fault,
    pressure,
    same_mac,
    setting,
    sound,
)


@pytest.fixture(scope="module")
def folder(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return tmp_path_factory.mktemp("faults")


def changed(change: Change, *, has_pool: bool = False) -> Json:
    inventory = sound(has_pool=has_pool)
    change(inventory)
    return inventory


def findings(cluster: Cluster) -> list[HealthFinding]:
    cluster.put(Readings())  # Its history would only make the check slow.
    return findings_of(HealthEvidence(cluster))


@cache
def keys_anyway(folder: Path, *, has_pool: bool) -> set[str]:
    return {finding.key for finding in findings(cluster_of(sound(has_pool=has_pool), folder))}


def new_findings(change: Change, folder: Path, *, has_pool: bool = False) -> list[HealthFinding]:
    cluster = cluster_of(changed(change, has_pool=has_pool), folder)
    return [finding for finding in findings(cluster) if finding.key not in keys_anyway(folder, has_pool=has_pool)]


def test_sound_cluster_has_all_facts_and_no_fault(folder: Path) -> None:
    gaps = cluster_of(sound(), folder).gaps
    assert (gaps.faults, without_a_row(sound())) == ((), set())
    assert {gap.topic for gap in gaps.gaps}.isdisjoint(check.reads for check in HEALTH_CHECKS)


def test_every_condition_is_tested() -> None:
    assert {kind.finding_kind for kind, rule in RULE_OF_STATE.items() if rule.each is not FindingScope.FAULT} <= {
        kind for kind, _, _ in (*CRITICAL, *WARNINGS, *NOTES, *OF_POOL)
    }


@pytest.mark.slow(but=["switch-not-external-HV2-change"])
@pytest.mark.parametrize(("kind", "words", "change"), [*CRITICAL, *WARNINGS, *NOTES])
def test_condition_is_one_finding(kind: str, words: str, change: Change, folder: Path) -> None:
    severity = "info" if (kind, words, change) in NOTES else "warning"
    if (kind, words, change) in CRITICAL:
        severity = "critical"
    new = new_findings(change, folder)
    assert [(finding.kind, finding.severity.value) for finding in new] == [(kind, severity)]
    assert words in new[0].title


@pytest.mark.slow(but=["a few seconds"])
@pytest.mark.parametrize("name", HARMLESS)
def test_harmless_condition_is_no_finding(name: str, folder: Path) -> None:
    assert new_findings(HARMLESS[name], folder) == []


@pytest.mark.parametrize("is_started", [False, True])
def test_stopped_or_disabled_hyper_v_is_critical(is_started: bool, folder: Path) -> None:
    vmms = setting("hosts.0.Services.0", Started=is_started, StartMode="Disabled")
    (finding,) = new_findings(vmms if is_started else both(vmms, setting("hosts.0", MigrationPorts=[])), folder)
    assert (finding.severity, "Machine Management" in finding.title) == ("critical", True)


def test_lost_paths_name_the_lun_and_show_on_the_storage_card(folder: Path) -> None:
    serial = sound()["hosts"][0]["MpioDisks"][0]["SerialNumber"].upper()
    report = first_look(cluster_of(changed(LOST_PATHS), folder))
    assert f"2 paths to the LUN {serial}, where other nodes have 4." in report.finding("san-paths-lost:hv1").consequence
    assert report.cards[1].detail == "HV1 has too few paths to it"
    assert "redundant paths" in first_look(cluster_of(sound(), folder)).cards[1].detail


@pytest.mark.slow(but=["storage.paths-change0"])
@pytest.mark.parametrize(
    ("test", "change"),
    [
        ("storage.paths", LOST_PATHS),
        ("storage.paths", MISSING_LUN),
        ("storage.paths", LOST_SESSION),
        ("storage.witness", setting("quorum", SharePath="\\\\Kessel.werk.example\\witness")),
        ("storage.witness", setting("quorum", SharePath="\\\\WERK.example\\shares\\witness")),
        ("system.required-services", setting("hosts.0.Services.1", Started=False)),
        ("system.active-directory", setting("hosts.1", ClockOffsetSeconds=-360)),
        ("cluster.volumes", file_system("ReFS")),
        ("network.communication", setting("hosts.2.NetAdapters.2", MtuSize=9000)),
        ("cluster.vm-networks", same_mac(4)),
    ],
)
def test_validate_warns_of_what_is_one_finding_in_health(test: str, change: Change, folder: Path) -> None:
    before, after = (
        validate(cluster_of(inventory, folder), ValidationPlan((BY_ID[test],))).results[0]
        for inventory in (sound(), changed(change))
    )
    added = {finding.verdict for finding in after.findings if finding not in before.findings}
    assert (added, len(new_findings(change, folder))) == ({Verdict.WARNING}, 1)
    assert not any("no data" in finding.sentence for finding in after.findings)


@pytest.mark.parametrize("lost", [LOST_PATHS, LOST_SESSION, setting("hosts.0.NetAdapters.1", MediaConnectState=2)])
def test_lost_redundancy_ranks_above_settings(lost: Change, folder: Path) -> None:
    others = both(setting("hosts.*.Restart", AUOptions=4), setting("hosts.1", ClockOffsetSeconds=-360), same_mac(4))
    kinds = [finding.kind for finding in new_findings(both(lost, others), folder)]
    assert kinds[1:] == ["mac-duplicate", "clock", "restart-scheduled"]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("change", "kind"),
    [
        (setting("", sharedVolumes=[], problems=[{"where": "Get-ClusterSharedVolume"}]), "storage"),
        (setting("sharedVolumes.*.SharedVolumeInfo.0", Partition={}), "storage"),
        (setting("", problems=[{"where": "HV2: Get-VM"}]), "memory"),
    ],
)
def test_what_was_not_read_has_no_number(change: Change, kind: str, folder: Path) -> None:
    cluster = cluster_of(changed(change), folder)
    report, room = capacity_report(cluster), remaining_capacity(cluster)
    texts = [next(card.detail for card in report.cards if card.key == kind), room.why.replace("HV2", "")]
    texts += [first_look(cluster).cards[1].answer] if kind == "memory" else []
    assert (room.is_known, [text for text in texts if any(map(str.isdigit, text))]) == (False, [])
    assert "would fill" not in report.room.why
    # This inventory has no space for its share either.
    volumes = [volume for volume in cluster.volumes.values() if not volume.share]
    shown = (dict(rows) for volume in volumes for _, rows in volume_sections(cluster, volume))
    assert any(rows.get("Used") == "Not read" for rows in shown) == (kind == "storage")


def test_what_is_bad_on_a_san_is_normal_in_a_pool(folder: Path) -> None:
    redirected = setting("volumeStates.*", FileSystemRedirectedIOReason=32, BlockRedirectedIOReason=1)
    assert new_findings(both(file_system("ReFS"), redirected, LOST_PATHS), folder, has_pool=True) == []


def test_fault_of_the_health_service_is_left_out_if_its_cause_has_a_finding(folder: Path) -> None:
    fault, drive = (
        health_fault("PhysicalDisk.FailedMedia"),
        setting("physicalDisks.0", OperationalStatus="Failed Media"),
    )
    assert [finding.kind for finding in new_findings(fault, folder, has_pool=True)] == ["health-service"]
    assert "health-service" not in [finding.kind for finding in new_findings(both(fault, drive), folder, has_pool=True)]


@pytest.mark.parametrize("change", [setting("hosts.0.SystemVolume", FreeSpace=0), NO_ADAPTER])
def test_node_without_space_or_network_is_critical(change: Change, folder: Path) -> None:
    (finding,) = new_findings(change, folder)
    assert finding.severity == "critical"


@pytest.mark.parametrize(
    ("change", "value"),
    [
        (NO_ADAPTER, "unknown"),
        (VMMS_STOPPED, "unknown"),
        (setting("volumeStates.0", StateInfo="Paused"), "unknown"),
        (setting("hosts.1.NetAdapters.1", MediaConnectState=2), "yes"),
    ],
)
def test_failover_is_unknown_if_vms_may_not_work_on_a_node(change: Change, value: str, folder: Path) -> None:
    assert HealthEvidence(cluster_of(changed(change), folder)).node_failure.value == value


def test_node_shows_its_paths(folder: Path) -> None:
    disks = [{"SerialNumber": serial, "NumberPaths": paths} for serial, paths in (("A", 4), ("B", 1), ("C", 4))]
    cluster = cluster_of(changed(both(setting("hosts.0", MpioDisks=disks), setting("hosts.1", MpioDisks=None))), folder)
    shown = [mpio_rows(cluster, node)[0][1] for node in cluster.nodes.values()]
    assert shown == ["1 path to 1 LUN, 4 paths to 2 LUNs", "Not read", "4 paths to 1 LUN"]


def test_only_node_that_is_connected_to_a_volume_cannot_fail(folder: Path) -> None:
    cluster = cluster_of(changed(setting("volumeStates.*", BlockRedirectedIOReason=1)), folder)
    for copy in (cluster, cluster_of(inventory_of(cluster.record()), folder)):
        verdict = HealthEvidence(copy).node_failure
        assert (verdict.value, verdict.failing) == ("no", ("HV2",))
    critical = [finding.key for finding in findings(cluster) if finding.severity == "critical"]
    assert critical == ["volume-not-connected:hv1", "volume-not-connected:hv3"]


@pytest.mark.slow
def test_faults_survive_writing_and_anonymizing(folder: Path) -> None:
    changes = {kind: change for kind, _, change in (*WARNINGS, *NOTES)}
    cluster = cluster_of(changed(both(*changes.values())), folder)
    anonymous = anonymize_inventory(folder / "inventory.json")[0]
    assert not any(
        name in anonymous for name in (b"HV1", b"PLANT", b"Lager", b"Port 1", b"600A0B80", b"00155D", b"2.19")
    )
    shared = cluster_of(json.loads(anonymous), folder)
    assert len(cluster.gaps.faults) > 20
    assert [fault.kind for fault in shared.gaps.faults] == [fault.kind for fault in cluster.gaps.faults]
    assert {gap.topic for gap in shared.gaps.gaps}.isdisjoint(check.reads for check in HEALTH_CHECKS)
    assert Counter(open_faults(cluster_of(inventory_of(cluster.record()), folder))) == Counter(open_faults(cluster))


def test_finding_goes_with_its_cause_in_the_lab(folder: Path) -> None:
    change = both(same_mac(4), pressure(160), setting("hosts.2.Restart", RebootPending=True))
    cluster = cluster_of(changed(change), folder)
    kinds = {"mac-duplicate", "vm-short-of-memory", "restart-pending"}
    assert kinds <= {finding.kind for finding in findings(cluster)}
    vm = cluster.vms[VmId(0)]
    cluster.put(replace(vm, memory=replace(vm.memory, settings=replace(vm.memory.settings, startup_bytes=32 * GIB))))
    cluster.remove_vm(VmId(4))
    cluster.put(replace(cluster.nodes[NodeId(2)], is_member=False))
    assert kinds.isdisjoint(finding.kind for finding in findings(cluster))


def test_every_bad_state_has_a_finding(folder: Path) -> None:
    cluster = cluster_of(changed(NO_CONNECTION), folder)
    faults = [
        ReportedFault(kind, "HV1", VmId(vm), part=part, amount=99 * GIB)
        for kind in BadState
        for vm in (0, 1)
        for part in ("Lager", "LAN")
    ]
    cluster = Cluster(replace(cluster.record(), node_drives=(), gaps=FactGaps(faults=tuple(faults), is_recorded=True)))
    assert len(
        {finding.kind for finding in findings(cluster) if finding.key not in keys_anyway(folder, has_pool=False)}
    ) >= len({kind.finding_kind for kind in BadState})


@pytest.mark.slow(but=["SAN paths-change"])
@pytest.mark.parametrize(
    ("words", "change"),
    [
        ("SAN paths", setting("hosts.1", MpioDisks=None)),
        ("services", setting("hosts.1", Services=None)),
        ("recent errors", lambda inventory: inventory["errorLogs"].pop()),
        ("recent errors", setting("", problems=[{"where": "HV1: incidents", "message": "Access is denied."}])),
        ("access to volumes", setting("", volumeStates=None)),
        ("updates", setting("", problems=[{"where": "HV1: updates"}])),
        ("checkpoints", setting("", problems=[{"where": "HV1: Kessel: Get-VMSnapshot"}])),
        ("checkpoints", setting("vms.*", Checkpoints=None)),
        ("quorum", setting("", quorum={})),
    ],
)
def test_what_was_not_read_moves_from_checked_to_not_checked(words: str, change: Change, folder: Path) -> None:
    for inventory, is_read in ((sound(), True), (changed(change), False)):
        report = first_look(cluster_of(inventory, folder))
        assert (words in " ".join(report.checked), words in " ".join(report.not_checked)) == (is_read, not is_read)


@pytest.mark.parametrize(
    ("controllers", "third_name", "expected"),
    [
        ((True, True, None), "APP-DC1", "They are domain controllers."),
        ((True, True, True), "APP", None),
        ((None, None, None), "APP-DC1", "they may be domain controllers."),
        ((True, None, None), "APP", "they may be domain controllers."),
        ((False, False, None), "APP", "they may belong apart."),
    ],
)
def test_names_only_suggest_domain_controllers_where_no_fact_is_known(
    controllers: tuple[bool | None, ...], third_name: str, expected: str | None, folder: Path
) -> None:
    inventory = sound()
    for vm, name, is_controller in zip(inventory["vms"], ("DC1", "DC2", third_name), controllers, strict=False):
        vm.update(Name=name, GuestIsDomainController=is_controller)
    together = [finding for finding in findings(cluster_of(inventory, folder)) if finding.kind == "together"]
    told = [
        finding.title.startswith("DC1 and DC2") and finding.consequence.endswith(expected or "") for finding in together
    ]
    assert told == ([True] if expected else [])
