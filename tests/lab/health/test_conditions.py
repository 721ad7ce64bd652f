"""Each dormant condition of an inventory is one finding, and harmless ones give no warning."""

from __future__ import annotations

import json
from collections.abc import Callable
from functools import cache
from pathlib import Path
from typing import Any

import pytest
from msgspec.structs import replace

from collected_inventories import GIB, Json, cluster_of, collected_by, without_a_row
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import BadState, Check, FactGaps, ReportedFault
from hvgui.cluster.records.readings import Readings
from hvgui.cluster.results.validation import Verdict
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.exchange.inventory.anonymizing import anonymize_inventory
from hvgui.exchange.inventory.writing import inventory_of
from hvgui.gui.features.storage.properties import volume_sections
from hvgui.gui.model.labels.storage import mpio_rows
from hvgui.lab.capacity.report import capacity_report
from hvgui.lab.health.check import findings_of, first_look
from hvgui.lab.health.evidence import HealthEvidence
from hvgui.lab.health.findings.condition_wording import CONDITIONS
from hvgui.lab.validation.running import BY_ID, ValidationPlan, validate
from hvgui.lab.what_if.trial import remaining_capacity
from hvgui.requests.health.report import HealthFinding

Change = Callable[[Json], object]
KESSEL = "b7e1c0de-0001-4000-8000-000000000001"
FAULT = "Microsoft.Health.FaultType."


def sound(*, has_pool: bool = False) -> Json:
    """Return three nodes with every fact that the conditions need. The first VM, Kessel, runs on HV1."""
    inventory = collected_by("0.4")
    if not has_pool:
        for section in ("storagePool", "physicalDisks", "virtualDisks", "storageJobs"):
            del inventory[section]
        inventory["cluster"]["S2DEnabled"] = 0
    inventory["quorum"]["State"] = "Online"
    inventory.update(history=[], samples=[], migrationEvents=[], healthFaults=[], errorLogs=[], volumeStates=[])
    inventory["networkNames"] = [{"Name": "PLANT", "StatusKerberos": 0, "StatusDNS": 0}]
    for number, entry in enumerate(inventory["hosts"]):
        name = entry["ComputerName"]
        entry.update(
            ClockOffsetSeconds=0,
            Restart={"RebootPending": False, "RebootRequired": False},
            Services=[{"Name": service, "Started": True, "StartMode": "Auto"} for service in ("vmms", "MSiSCSI")],
            SystemVolume={"FreeSpace": 80 * GIB},
            Bios={"SMBIOSBIOSVersion": "2.19.1"},
            MpioDisks=[{"SerialNumber": "600A0B80", "NumberPaths": 4}],
            IscsiSessions=[{"IsPersistent": True, "NumberOfConnections": 1} for _ in range(2)],
            NetAdapters=[
                {"Name": port, "MediaConnectState": 1, "MtuSize": 1500} for port in ("Port 1", "Port 2", "LAN")
            ],
            MigrationPorts=[{"LocalPort": 6600}],
        )
        entry["VMHost"]["VirtualMachineMigrationEnabled"] = True
        entry["VMHost"]["MacAddressMinimum"] = f"00155D0A0{number}00"
        inventory["errorLogs"].append({"ComputerName": name, "Events": []})
        inventory["volumeStates"].append({"Name": "Cluster Disk 2", "Node": name, "StateInfo": "Direct"})
    for vm in inventory["vms"]:
        vm["OperationalStatus"] = ["Ok"]
    return inventory


def setting(path: str, **values: object) -> Change:
    """Return a change of the objects at a path such as `hosts.0.Restart`, in which * stands for all."""

    def change(inventory: Json) -> None:
        entries: list[Any] = [inventory]
        for step in filter(None, path.split(".")):
            if step == "*":
                entries = [inner for entry in entries for inner in entry]
            else:
                entries = [entry[int(step) if step.isdigit() else step] for entry in entries]
        for entry in entries:
            entry.update(values)

    return change


def both(*changes: Change) -> Change:
    return lambda inventory: [change(inventory) for change in changes]


def logged(number: int, times: int = 1, node: int = 0, **values: str) -> Change:
    return setting(
        f"errorLogs.{node}", Events=[{"Id": number, "TimeCreated": "2026-03-10T08:00:00Z", **values}] * times
    )


def same_mac(other: int, **values: object) -> Change:
    shared = {"MacAddress": "00155D7B3C10", "DynamicMacAddressEnabled": False}
    return both(
        setting("vms.0.NetworkAdapters.0", **shared), setting(f"vms.{other}.NetworkAdapters.0", **shared | values)
    )


def file_system(name: str) -> Change:
    return setting("sharedVolumes.0.SharedVolumeInfo.0.Partition", FileSystem=name)


def pressure(percent: float) -> Change:
    week = {"Id": KESSEL, "Start": "2026-03-07T00:00:00Z", "StepSeconds": 3_600, "Values": f"{percent}," * 48}
    return setting("", history=[week | {"Series": "VM.Memory.Pressure"}])


def health_fault(kind: str, severity: object = "Minor") -> Change:
    return setting("", healthFaults=[{"FaultType": FAULT + kind, "PerceivedSeverity": severity}] * 2)


MIGRATED_LATER = setting(
    "",
    migrationEvents=[
        {"Id": number, "TimeCreated": f"2026-03-11T08:00:{second}Z", "MachineName": "HV2", "Properties": ["K", KESSEL]}
        for number, second in ((20413, 10), (20415, 30))
    ],
)
NO_CONNECTION = setting("volumeStates.0", StateInfo="BlockRedirected", BlockRedirectedIOReason="NoDiskConnectivity")
LOST_PATHS = setting("hosts.0.MpioDisks.0", NumberPaths=2)
LOST_SESSION = setting("hosts.0", IscsiSessions=[{"IsPersistent": True, "NumberOfConnections": 1}])
SECOND_LUN = [{"SerialNumber": serial, "NumberPaths": 4} for serial in ("600A0B80", "600A0B81")]
MISSING_LUN = both(setting("hosts.0", MpioDisks=SECOND_LUN), setting("hosts.1", MpioDisks=SECOND_LUN))
NO_ADAPTER = setting("hosts.1.NetAdapters.*", MediaConnectState="Disconnected")
VMMS_STOPPED = setting("hosts.0.Services.0", Started=False, StartMode="Disabled")
WARNINGS: list[tuple[str, str, Change]] = [
    ("restart-pending", "HV1, HV2 and HV3 are", setting("hosts.*.Restart", RebootPending=True)),
    ("restart-pending", "HV2 is", setting("hosts.1.Restart", RebootRequired=True)),
    ("restart-scheduled", "HV1", setting("hosts.0.Restart", AUOptions=4)),
    ("service-stopped", "iSCSI Initiator", setting("hosts.0.Services.1", Started=False)),
    ("service-not-automatic", "iSCSI", setting("hosts.2.Services.1", StartMode="Manual")),
    ("clock", "on HV2 is off by 6 min", setting("hosts.1", ClockOffsetSeconds=-360)),
    ("clock", "on HV1 is", both(setting("hosts.*", ClockOffsetSeconds=900), setting("hosts.0", ClockOffsetSeconds=0))),
    ("system-drive-full", "HV1 has only 3 GB", setting("hosts.0.SystemVolume", FreeSpace=3 * GIB)),
    ("firmware", "HV1 has", setting("hosts.0.Bios", SMBIOSBIOSVersion="2.4")),
    ("vm-rights", "HV1", logged(21024, Code="80070569", VmId=KESSEL)),
    ("node-removed", "dropped out", both(logged(1135), logged(1135, node=1))),
    ("name-sign-in", "PLANT", setting("networkNames.0", StatusKerberos=1326, StatusDNS=9005)),
    ("name-not-in-dns", "PLANT", setting("networkNames.0", StatusDNS=9005)),
    ("adapter-down", "HV2 has lost the link of Port 2", setting("hosts.1.NetAdapters.1", MediaConnectState=2)),
    ("packet-size", "HV3 has", setting("hosts.2.NetAdapters.2", MtuSize=9000)),
    ("no-migration-listener", "HV1", setting("hosts.0", MigrationPorts=[])),
    ("mac-range", "HV1 and HV2", setting("hosts.1.VMHost", MacAddressMinimum="00155D0A0000")),
    ("mac-duplicate", "Kessel and Keys", same_mac(4)),
    ("mac-duplicate", "Kessel and Keys", same_mac(4, MacAddress="00-15-5d-7b-3c-10", DynamicMacAddressEnabled=True)),
    ("mac-duplicate", "Kessel and Keys", same_mac(5)),
    ("migration-failed", "Kessel", logged(21024, VmId=KESSEL.upper())),
    ("san-paths-lost", "HV1", both(LOST_PATHS, LOST_SESSION, logged(153, 50))),
    ("san-lun-missing", "HV3 lacks a LUN", MISSING_LUN),
    ("san-single-path", "HV1, HV2 and HV3", setting("hosts.*.MpioDisks.0", NumberPaths=1)),
    ("iscsi-not-persistent", "HV2", setting("hosts.1.IscsiSessions.1", IsPersistent=False)),
    ("iscsi-connections-lost", "HV1", LOST_SESSION),
    ("volume-not-connected", "HV1 reaches Lager", both(NO_CONNECTION, LOST_PATHS, logged(5120))),
    ("volume-not-connected", "HV3 reaches Lager", setting("volumeStates.2", BlockRedirectedIOReason=3)),
    ("volume-paused", "HV1 can't access Lager", setting("volumeStates.0", StateInfo=1)),
    ("volume-filtered", "Lager", setting("volumeStates.*", FileSystemRedirectedIOReason=4 + 8)),
    (
        "volume-filtered",
        "Lager",
        setting("volumeStates.0", FileSystemRedirectedIOReason="IncompatibleFileSystemFilter"),
    ),
    ("refs-on-san", "Lager", file_system("ReFS")),
    ("refs-on-san", "Lager", file_system("CSVFS_ReFS")),
    ("refs-on-san", "Lager", setting("volumeStates.*", FileSystemRedirectedIOReason="UserRequest, FileSystemReFs")),
    ("storage-errors", "HV1", logged(5120)),
    ("storage-errors", "HV1", logged(5142)),
    ("storage-errors", "HV1", logged(129, 12)),
    ("file-system-errors", "HV1", logged(55)),
    ("health-service", "fault StorageEnclosure.FanError", health_fault("StorageEnclosure.FanError")),
    ("witness-in-dfs", "DFS", setting("quorum", SharePath="\\\\WERK.example\\shares\\witness")),
    ("strict-heartbeats", "only 5 s", setting("cluster", SameSubnetThreshold=5)),
]
CRITICAL: list[tuple[str, str, Change]] = [
    ("switch-not-external", "HV2", setting("hosts.1.Switches.0", SwitchType="Private")),
]
NOTES: list[tuple[str, str, Change]] = [
    ("vm-busy", "Kessel", setting("vms.0", OperationalStatus=["InService", "BackingUpVirtualMachine"])),
    ("vm-short-of-memory", "Kessel", pressure(160)),
    ("vm-short-of-memory", "Kessel", pressure(1.6)),
    ("vm-short-of-memory", "Kessel", setting("vms.0", MemoryDemand=24 * GIB)),
]
HARMLESS: dict[str, Change] = {
    "only the collector's clock is off": setting("hosts.*", ClockOffsetSeconds=900),
    "a few seconds": setting("hosts.0", ClockOffsetSeconds=20),
    "a policy that is off": setting("hosts.*.Restart", AUOptions=4, NoAutoUpdate=1),
    "no iSCSI": both(setting("hosts.*", IscsiSessions=[]), setting("hosts.*.Services.1", Started=False)),
    "a boot LUN": lambda inventory: inventory["hosts"][0]["MpioDisks"].append({"SerialNumber": "B", "NumberPaths": 1}),
    "a LUN without its paths": both(
        MISSING_LUN, setting("hosts.2", MpioDisks=[SECOND_LUN[0], {"SerialNumber": "600A0B81"}])
    ),
    "a spare adapter": setting("hosts.0.NetAdapters.2", Name="Spare", MediaConnectState=2),
    "other hardware": both(setting("hosts.0.Bios", SMBIOSBIOSVersion="U30"), setting("nodes.0", Model="DL380")),
    "no domain": both(setting("cluster", AdministrativeAccessPoint="Dns"), setting("networkNames.0", StatusKerberos=1)),
    "another VLAN": same_mac(4, VlanId=7),
    "a dynamic address of a VM that is off": same_mac(5, DynamicMacAddressEnabled=True),
    "NTFS": file_system("CSVFS_NTFS"),
    "tiering and BitLocker": setting("volumeStates.*", FileSystemRedirectedIOReason=8 + 16),
    "a few automatic pauses": logged(5120, 3, Code="c0130021"),
    "a few retries": logged(153, 3),
    "a VM that has left": logged(21024, node=1, VmId=KESSEL),
    "a VM that has migrated since": both(logged(21024, VmId=KESSEL), MIGRATED_LATER),
    "relaxed heartbeats": setting("cluster", SameSubnetDelay=2000, SameSubnetThreshold=10),
    "a vote that keeps the count odd": setting("cluster", WitnessDynamicWeight=0),
    "a moment of demand": both(pressure(80), setting("vms.0", MemoryDemand=24 * GIB)),
    "information": health_fault("Cluster.Note", 2),
}


@pytest.fixture(scope="module")
def folder(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return tmp_path_factory.mktemp("conditions")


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
    assert (gaps.faults, gaps.checks, without_a_row(sound())) == ((), tuple(Check), set())


def test_every_condition_is_tested() -> None:
    assert {kind.value.replace(" ", "-") for kind in CONDITIONS} <= {
        kind for kind, _, _ in (*CRITICAL, *WARNINGS, *NOTES)
    }


@pytest.mark.parametrize(("kind", "words", "change"), [*CRITICAL, *WARNINGS, *NOTES])
def test_condition_is_one_finding(kind: str, words: str, change: Change, folder: Path) -> None:
    severity = "info" if (kind, words, change) in NOTES else "warning"
    if (kind, words, change) in CRITICAL:
        severity = "critical"
    new = new_findings(change, folder)
    assert [(finding.kind, finding.severity.value) for finding in new] == [(kind, severity)]
    assert words in new[0].title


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
    shown = (dict(rows) for volume in cluster.volumes.values() for _, rows in volume_sections(cluster, volume))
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


def test_conditions_survive_writing_and_anonymizing(folder: Path) -> None:
    changes = {kind: change for kind, _, change in (*WARNINGS, *NOTES)}
    cluster = cluster_of(changed(both(*changes.values())), folder)
    anonymous = anonymize_inventory(folder / "inventory.json")[0]
    assert not any(
        name in anonymous for name in (b"HV1", b"PLANT", b"Lager", b"Port 1", b"600A0B80", b"00155D", b"2.19")
    )
    shared = cluster_of(json.loads(anonymous), folder)
    assert len(cluster.gaps.faults) > 20
    assert [fault.kind for fault in shared.gaps.faults] == [fault.kind for fault in cluster.gaps.faults]
    assert shared.gaps.checks == tuple(Check)
    assert set(cluster_of(inventory_of(cluster.record()), folder).gaps.faults) == set(cluster.gaps.faults)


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
    faults = [ReportedFault(kind, "HV1", VmId(vm), part="Lager", amount=99 * GIB) for kind in BadState for vm in (0, 1)]
    cluster.put(FactGaps(faults=tuple(faults), is_recorded=True))
    assert len(
        {finding.kind for finding in findings(cluster) if finding.key not in keys_anyway(folder, has_pool=False)}
    ) >= len(BadState)


@pytest.mark.parametrize(
    ("words", "change"),
    [
        ("SAN paths", setting("hosts.1", MpioDisks=None)),
        ("services", setting("hosts.1", Services=None)),
        ("recent errors", lambda inventory: inventory["errorLogs"].pop()),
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
