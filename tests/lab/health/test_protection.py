"""Health finds what is wrong with replicas, backups and disk chains, and is silent on what only looks wrong."""

import json
from collections.abc import Callable
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage import Controller
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.verdict import VerdictValue
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.engine.new_world import new_world
from hvgui.exchange.inventory.anonymizing import anonymize_inventory
from hvgui.exchange.inventory.writing import inventory_of
from hvgui.gui.model.labels.protection import protection_rows
from hvgui.lab.capacity.report import capacity_report
from hvgui.lab.findings.waiting_replicas import waiting_replicas
from hvgui.lab.health.check import first_look
from hvgui.lab.maintenance.patch_night import patch_night
from hvgui.requests.checks.migration.host_rules import is_held
from hvgui.requests.findings.parts import offered
from hvgui.requests.health.report import HealthFinding
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import MoveVm, QuickMigrate
from hvgui.requests.nodes.pause_and_drain import DrainNode
from hvgui.requests.storage.expand_disk import ExpandDisk
from hvgui.requests.vms.snapshots import DeleteSnapshot
from tests.harness.inventories.collected_inventories import GIB, Json, cluster_of

READ = datetime(2026, 10, 20, 8, 35, tzinfo=UTC)
FOLDER = "C:\\ClusterStorage\\V1\\"
ERP = VmId(0)
Change = Callable[[Json], object]


def ago(**span: float) -> str:
    return (READ - timedelta(**span)).isoformat()


def guid(number: int) -> str:
    return f"a1b2c3d4-0001-4000-8000-{number:012}"


def drive(file: str, location: int = 0, **more: object) -> Json:
    slot = {"ControllerType": "SCSI", "ControllerNumber": 0, "ControllerLocation": location}
    return {**slot, "Path": FOLDER + file, "Size": 100 * GIB, "FileSize": GIB, **more}


def protected(vms: int = 2) -> Json:
    """Return two nodes with 64 GB each. All VMs were backed up last night, and ERP is replicated."""
    names, nodes = ["ERP", *(f"APP{number}" for number in range(1, vms))], ["ELM", "OAK"]
    inventory: Json = {
        "format": "hvgui-inventory",
        "version": 1,
        "collected": READ.isoformat(),
        "quorum": {"QuorumType": "Majority", "ResourceType": "Cloud Witness", "QuorumResource": "W", "State": "Online"},
        "nodes": [{"Name": node, "State": "Up"} for node in nodes],
        "hosts": [
            {
                "ComputerName": node,
                "OperatingSystem": {"Version": "10.0.20348"},
                "Processors": [{"NumberOfCores": 16}],
                "VMHost": {"MemoryCapacity": 64 * GIB},
            }
            for node in nodes
        ],
        "groups": [{"Name": name, "GroupType": "VirtualMachine", "State": "Online"} for name in names],
        "resources": [{"OwnerGroup": name, "VmId": guid(row)} for row, name in enumerate(names)],
        "sharedVolumes": [
            {
                "Name": "Disk",
                "SharedVolumeInfo": [
                    {"FriendlyVolumeName": FOLDER[:-1], "Partition": {"Size": 900 * GIB, "FreeSpace": 600 * GIB}}
                ],
            }
        ],
        "checkpointEvents": [],
        "vms": [
            {"Name": name, "Id": guid(row), "ComputerName": nodes[row % 2], "State": "Running", "ProcessorCount": 2}
            | {"MemoryStartup": 4 * GIB, "HardDrives": [drive(f"{name}.vhdx")], "Checkpoints": []}
            | {"ReplicationMode": "None", "LastSuccessfulBackupTime": ago(hours=9)}
            for row, name in enumerate(names)
        ],
    }
    details = {"LastReplicationTime": ago(minutes=4), "ReplicationFrequencySec": 300, "ReplicatedDisks": [drive("")]}
    inventory["vms"][0].update(ReplicationMode="Primary", ReplicationState="Replicating", ReplicationHealth="Normal")
    inventory["vms"][0]["Replication"] = details | {"ReplicaServerName": "broker.far.example"}
    return inventory


def erp(**values: object) -> Change:
    return lambda inventory: inventory["vms"][0].update(values)


def replication(**values: object) -> Change:
    return lambda inventory: inventory["vms"][0]["Replication"].update(values)


def checkpoints(*days_old: float, kind: str | None = "Recovery", name: str = "Point", unlisted: int = 0) -> Change:
    """Give ERP a chain of checkpoints, with more files above them that have none."""
    files = ["ERP.vhdx", *(f"ERP_{number}.avhdx" for number in range(len(days_old) + unlisted))]
    listed = [
        {"Name": name, "Id": guid(100 + row), "ParentSnapshotId": guid(99 + row), "SnapshotType": kind}
        | {"CreationTime": ago(days=days), "HardDrives": [drive(files[row])]}
        for row, days in enumerate(days_old)
    ]
    top = drive(files[-1], ParentPaths=[FOLDER + file for file in reversed(files[:-1])])
    return erp(Checkpoints=listed, ParentSnapshotId=guid(99 + len(listed)), HardDrives=[top])


def first_drive(**values: object) -> Change:
    return lambda inventory: inventory["vms"][0]["HardDrives"][0].update(values)


def section(name: str, *entries: Json) -> Change:
    return lambda inventory: inventory.setdefault(name, []).extend(entries)


def failed_checkpoint(days_ago: int) -> Change:
    return section("checkpointEvents", {"Id": 3216, "TimeCreated": ago(days=days_ago), "VmIds": [guid(0).upper()]})


def certificate(days_left: int, *, is_on_oak: bool = True) -> list[Change]:
    copy = {"ComputerName": "ELM", "Thumbprint": "AB12", "IsPresent": True, "NotAfter": ago(days=-days_left)}
    copies = section("replicaCertificates", copy, copy | {"ComputerName": "OAK", "IsPresent": is_on_oak})
    return [replication(CertificateThumbprint="AB12"), copies]


def replica(memory_gib: int) -> list[Change]:
    waiting = erp(ReplicationMode="Replica", State="Off", MemoryStartup=memory_gib * GIB)
    return [waiting, lambda inventory: inventory["groups"][0].update(State="Offline")]


def changed(*changes: Change) -> Json:
    inventory = protected()
    for change in changes:
        change(inventory)
    return inventory


@pytest.fixture(scope="module")
def folder(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return tmp_path_factory.mktemp("protection")


@pytest.fixture(scope="module")
def usual_keys(folder: Path) -> set[str]:
    return {finding.key for finding in first_look(cluster_of(protected(), folder)).findings}


def findings(cluster: Cluster, usual_keys: set[str]) -> list[HealthFinding]:
    """Return the new findings, without the note that a VM is busy with its backup or its merge."""
    new = (finding for finding in first_look(cluster).findings if finding.key not in usual_keys)
    return [finding for finding in new if finding.kind != "vm-busy"]


def told(cluster: Cluster, usual_keys: set[str]) -> str:
    return "; ".join(f"{finding.severity.value}: {finding.title}" for finding in findings(cluster, usual_keys))


BROKER = section("groups", {"Name": "Broker", "GroupType": "VMReplicaBroker", "State": "Offline"})
NO_VSS = [{"Name": "VSS", "Enabled": False}]
UNLISTED = "warning: ERP runs on checkpoint files that Hyper-V doesn't list"
CHANGES_BY_FINDING: dict[str, list[Change]] = {
    "critical: ERP's replica is 3 days old": [
        erp(ReplicationState="Suspended", ReplicationHealth="Warning"),
        replication(LastReplicationTime=ago(days=3, hours=20)),
    ],
    "warning: ERP's replica is 2 hours old": [replication(LastReplicationTime=ago(hours=2))],
    "warning: The replica ERP is 2 hours old": [*replica(4), replication(LastReplicationTime=ago(hours=2))],
    "critical: The replication of ERP has failed": [erp(ReplicationState=9, Replication=None)],
    "warning: The replication of ERP has never started": [
        erp(ReplicationState="ReadyForInitialReplication", Replication=None)
    ],
    "info: The replication of ERP isn't healthy": [erp(ReplicationHealth="Warning")],
    "warning: ERP's replica lacks logs.vhdx": [erp(HardDrives=[drive("ERP.vhdx"), drive("logs.vhdx", 1)])],
    "warning: Broker, the Hyper-V Replica Broker, isn't online": [BROKER],
    "warning: OAK lacks a certificate for Hyper-V Replica": certificate(300, is_on_oak=False),
    "warning: A certificate for Hyper-V Replica expires in 12 days": certificate(12),
    "warning: A certificate for Hyper-V Replica has expired": certificate(-1),
    "warning: The replica ERP couldn't start in a disaster": replica(96),
    "warning: ERP's last backup is 9 days old": [erp(LastSuccessfulBackupTime=ago(days=9))],
    "warning: The last backup that Hyper-V knows of is 9 days old": [
        lambda inventory: [vm.update(LastSuccessfulBackupTime=ago(days=9)) for vm in inventory["vms"]]
    ],
    "warning: A backup has left 1 checkpoint on ERP": [checkpoints(2)],
    UNLISTED: [checkpoints(0.5, kind="Standard", unlisted=2)],
    "info: ERP runs on a checkpoint file": [checkpoints(unlisted=1), erp(Checkpoints=None)],
    "warning: The inventory is unclear about the checkpoints of ERP": [
        checkpoints(2, 1, kind="Standard"),
        erp(ParentSnapshotId=None),
    ],
    "warning: ERP runs on a chain of 51 differencing disks": [checkpoints(unlisted=51)],
    "critical: A parent disk of ERP can't be opened": [checkpoints(30), first_drive(MissingParent=FOLDER + "ERP.vhdx")],
    "critical: A checkpoint of ERP failed halfway 9 days ago": [checkpoints(9), failed_checkpoint(9)],
    "warning: The last checkpoint of ERP has failed": [failed_checkpoint(0)],
    "warning: ERP can't be backed up consistently from the host": [
        erp(IntegrationServices=NO_VSS, CheckpointType="ProductionOnly")
    ],
    "warning: ERP has a differencing disk in the old VHD format": [
        first_drive(Path=FOLDER + "ERP.vhd", VhdType="Differencing")
    ],
}
HARMLESS: dict[str, list[Change]] = {
    "one missed cycle": [replication(LastReplicationTime=ago(minutes=11))],
    "a first copy": [erp(ReplicationState="InitialReplicationInProgress"), replication(LastReplicationTime=None)],
    "a certificate on each node": certificate(300),
    "a replica with recovery points": [*replica(40), checkpoints(30, 9, kind="AppConsistentReplica", unlisted=1)],
    "recovery points of a replica that runs": [checkpoints(30, kind=None), erp(ReplicationMode="Replica")],
    "the checkpoint of a first copy": [checkpoints(9, kind="Replica")],
    "a backup that runs": [checkpoints(0.9)],
    "a backup that runs east of Greenwich": [checkpoints(0.9), lambda it: it.update(utcOffsetMinutes=600)],
    "a merge that runs": [checkpoints(unlisted=1), erp(OperationalStatus=["InService", "MergingDisks"])],
    "a backup after a failure": [failed_checkpoint(5), erp(LastSuccessfulBackupTime=ago(days=0))],
    "a failure that was merged": [failed_checkpoint(9)],
    "a checkpoint long after a failure": [failed_checkpoint(9), checkpoints(0.1)],
    "a backup that never told Hyper-V": [erp(LastSuccessfulBackupTime="1601-01-01T00:00:00Z")],
    "a broker without replications": [BROKER, erp(ReplicationMode=0, ReplicationState=0, ReplicationHealth=0)],
}


@pytest.mark.slow
@pytest.mark.parametrize("expected", CHANGES_BY_FINDING)
def test_condition_is_one_finding(expected: str, folder: Path, usual_keys: set[str]) -> None:
    assert told(cluster_of(changed(*CHANGES_BY_FINDING[expected]), folder), usual_keys) == expected


@pytest.mark.slow(but=["one missed cycle"])
@pytest.mark.parametrize("name", HARMLESS)
def test_harmless_condition_is_no_finding(name: str, folder: Path, usual_keys: set[str]) -> None:
    assert told(cluster_of(changed(*HARMLESS[name]), folder), usual_keys) == ""


def everything_wrong() -> Json:
    chain = (checkpoints(9, unlisted=2), first_drive(MissingParent=FOLDER + "ERP.vhdx"), failed_checkpoint(9))
    logs = lambda inventory: inventory["vms"][0]["HardDrives"].append(drive("logs.vhdx", 1))  # noqa: E731
    return changed(*chain, logs, *certificate(12, is_on_oak=False), erp(ReplicationState="Error"), BROKER)


def test_protection_stays_in_a_written_and_in_an_anonymized_inventory(folder: Path) -> None:
    cluster = cluster_of(everything_wrong(), folder)
    anonymized = anonymize_inventory(folder / "inventory.json")[0].decode()
    assert [word for word in ("ERP", "AB12", "broker.", "far.", "OAK", guid(0)) if word in anonymized] == []
    kinds = [finding.kind for finding in first_look(cluster_of(json.loads(anonymized), folder)).findings]
    assert kinds == [finding.kind for finding in first_look(cluster).findings]
    written = cluster_of(inventory_of(cluster.record(), READ + timedelta(days=90)), folder)
    assert [vm.protection for vm in written.vms.values()] == [vm.protection for vm in cluster.vms.values()]


def test_card_shows_only_what_was_read(folder: Path) -> None:
    inventory = everything_wrong()
    inventory["vms"][1].update(ReplicationMode=None, LastSuccessfulBackupTime=None)
    first, second = (dict(protection_rows(vm)) for vm in cluster_of(inventory, folder).vms.values())
    shown = ("Replication state", "Last replicated", "Not replicated", "Unlisted checkpoint files")
    assert [first[caption] for caption in shown] == ["Error", "4 minutes before the reading", "logs.vhdx", "2"]
    assert second == {}
    assert [getattr(first[caption], "tone", None) for caption in shown] == [
        Rating.BAD,
        None,
        Rating.WARNING,
        Rating.WARNING,
    ]


def test_many_stopped_replications_are_one_finding(folder: Path, usual_keys: set[str]) -> None:
    inventory = protected(6)
    for vm in inventory["vms"]:
        vm.update(ReplicationMode="Primary", ReplicationState="Error" if vm["Name"] == "APP4" else "Suspended")
    (finding,) = findings(cluster_of(inventory, folder), usual_keys)
    assert (finding.severity, finding.objects[0].name, len(finding.objects)) == ("critical", "APP4", 6)


@pytest.mark.parametrize(
    ("changes", "count"),
    [
        ([checkpoints(3, 2, 1, 0.3)], 4),
        ([checkpoints(3, 2, 1, 0.3), erp(OperationalStatus=["Ok", "BackingUpVirtualMachine"])], 3),
        ([checkpoints(9, 5, 2, kind=None, name="ERP - Backup - (1)")], 3),
        ([checkpoints(9, 5, 2, kind="Standard", name="Before the backup upgrade")], 1),
    ],
)
def test_merge_takes_the_whole_chain_of_a_backup(
    changes: list[Change], count: int, folder: Path, usual_keys: set[str]
) -> None:
    (finding,) = findings(cluster_of(changed(*changes), folder), usual_keys)
    assert finding.fix.requests == tuple(DeleteSnapshot(ERP, number) for number in range(1, count + 1))


def test_full_volume_is_not_freed_by_merging_a_failed_checkpoint(folder: Path) -> None:
    inventory = changed(checkpoints(30), failed_checkpoint(9))
    inventory["sharedVolumes"][0]["SharedVolumeInfo"][0]["Partition"]["FreeSpace"] = 20 * GIB
    fixes = {finding.kind: finding.fix for finding in first_look(cluster_of(inventory, folder)).findings}
    assert fixes["volume-full"].label == "Extend"


def test_vm_with_a_failed_checkpoint_is_only_moved_or_merged_after_a_warning(folder: Path) -> None:
    cluster, oak = cluster_of(changed(checkpoints(30), failed_checkpoint(9)), folder), NodeId(1)
    for request in (DeleteSnapshot(ERP, 1), LiveMigrate(ERP, oak), QuickMigrate(ERP, oak), MoveVm(ERP, oak)):
        assert "checkpoint-failed" in [problem.code for problem in request.check(cluster)]
        assert not offered(cluster, "Fix", "Fix it.", [request]).requests


def test_vm_with_a_failed_checkpoint_is_not_balanced_and_only_drained_after_a_warning(folder: Path) -> None:
    cluster = cluster_of(changed(checkpoints(30), failed_checkpoint(9)), folder)
    owner = cluster.vms[ERP].owner
    assert [is_held(cluster, vm) for vm in cluster.vms.values()] == [True, False]
    for node in cluster.nodes:
        assert ("checkpoint-failed" in [problem.code for problem in DrainNode(node).check(cluster)]) is (node == owner)
    night = patch_night(new_world(cluster.record(), 1), lambda _: None)
    assert [finding.vms for finding in night.findings if finding.subject == "checkpoint-failed"] == [(ERP,)]


def test_node_failure_is_unknown_if_a_running_vm_lacks_a_parent_disk(folder: Path) -> None:
    broken = changed(checkpoints(1, kind="Standard"), first_drive(MissingParent=FOLDER + "ERP.vhdx"))
    verdicts = [first_look(cluster_of(inventory, folder)).node_failure for inventory in (protected(), broken)]
    assert [verdict and verdict.value for verdict in verdicts] == [VerdictValue.YES, VerdictValue.UNKNOWN]


def test_recovery_point_is_not_deleted(folder: Path) -> None:
    cluster = cluster_of(changed(*replica(4), checkpoints(2, kind="Replica")), folder)
    assert [problem.code for problem in DeleteSnapshot(ERP, 1).refusals(cluster)] == ["recovery-point"]


def test_unlisted_checkpoint_file_is_found_and_not_expanded_in_an_older_inventory(
    folder: Path, usual_keys: set[str]
) -> None:
    older = first_drive(ParentPaths=None, ParentPath=FOLDER + "ERP_0.avhdx")
    cluster = cluster_of(changed(checkpoints(unlisted=2), older), folder)
    assert told(cluster, usual_keys) == UNLISTED
    assert "the disk chains of ERP" in first_look(cluster).not_checked
    refusals = ExpandDisk(ERP, (Controller.SCSI, 0, 0), 200 * GIB).refusals(cluster)
    assert [problem.code for problem in refusals] == ["checkpoint-file"]


_AGE, _DISKS = "the age of the replica of ERP", "whether all disks of ERP are replicated"
_CERTIFICATES = "the replication certificates of ERP"


@pytest.mark.parametrize(
    ("change", "expected"),
    [
        (erp(), set()),
        (erp(Replication=None), {_AGE, _DISKS}),
        (replication(CertificateThumbprint="AB12"), {_CERTIFICATES}),
        (erp(LastSuccessfulBackupTime=None), {"the last backup of ERP"}),
        (lambda inventory: inventory.pop("collected"), {"backups", _AGE}),
    ],
)
def test_only_what_was_not_read_is_not_checked(change: Change, expected: set[str], folder: Path) -> None:
    report = first_look(cluster_of(changed(change), folder))
    assert {"backups", "the replication of ERP", "the last backup of ERP", _AGE, _DISKS, _CERTIFICATES} & set(
        report.not_checked
    ) == expected
    assert ("Hyper-V Replica" in report.checked) is expected.isdisjoint((_AGE, _DISKS, _CERTIFICATES))


@pytest.mark.parametrize("where", ["ELM: ERP: Get-VMReplication", "ELM: last backups", "OAK: replica certificates"])
def test_failed_query_is_a_finding_that_leaves_the_verdict_alone(where: str, folder: Path) -> None:
    sound = first_look(cluster_of(protected(), folder))
    report = first_look(cluster_of(changed(section("problems", {"where": where})), folder))
    (new,) = (finding for finding in report.findings if finding not in sound.findings)
    assert (new.is_gap, new.severity, report.node_failure) == (True, "warning", sound.node_failure)


def test_capacity_says_whether_the_replicas_could_start(folder: Path) -> None:
    def remarks(memory_gib: int) -> list[tuple[Rating, str]]:
        answer = capacity_report(cluster_of(changed(*replica(memory_gib)), folder)).answer
        return [(remark.rating, remark.text[:31]) for remark in answer.reasons if "replica" in remark.text]

    assert remarks(40) == [(Rating.GOOD, "The replica ERP could start whi")]
    # Both nodes together have that much.
    assert remarks(96) == [(Rating.WARNING, "The replica ERP couldn't start.")]


def test_replicas_share_the_room(folder: Path) -> None:
    inventory = protected(4)
    for vm in inventory["vms"][1:]:
        vm.update(ReplicationMode="Replica", State="Off", MemoryStartup=40 * GIB)
    assert len(waiting_replicas(cluster_of(inventory, folder)).without_room) == 1
