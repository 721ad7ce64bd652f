"""What ties an imported VM to some nodes is a rule of the simulation, of the N-1 filter, of balancing and of Health."""

import json
from collections.abc import Callable
from pathlib import Path

import pytest

from hvgui import Lab, RefusedError
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import Question, Topic
from hvgui.cluster.rules.knowledge.gaps import doubts, open_gaps
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.engine.balancing.planner import Wish, plan
from hvgui.engine.balancing.score import usual_loads
from hvgui.exchange.inventory.anonymizing import anonymize_inventory
from hvgui.exchange.inventory.writing import inventory_of
from hvgui.lab.health.check import first_look
from hvgui.requests.checks.nodes.drain_checks import bound_vms
from hvgui.requests.failover_rules.n_minus_1 import SpareCapacity
from hvgui.requests.failover_rules.reasons import RefusalCode
from hvgui.requests.failover_rules.refusals import refusal_of
from hvgui.requests.health.report import HealthFinding
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.network.adapters import SetAdapter
from hvgui.requests.vms.settings import SetDvdDrive
from tests.harness.inventories.collected_inventories import GIB, Json, cluster_of

Change = Callable[[Json], object]
BOOKS, ELM, OAK = VmId(1), NodeId(0), NodeId(1)
SHARED = "C:\\ClusterStorage\\V1"
GUARDIAN = {"EncryptionCertificate": "e1" * 20, "SigningCertificate": "5a" * 20}
THUMBPRINTS = [thumbprint.upper() for thumbprint in GUARDIAN.values()]
GPU = {"InstanceID": "PCIP\\VEN_10DE&DEV_1EB8", "LocationPath": "PCIROOT(3A)#PCI(0000)", "ClassCode": "0302"}


def inventory(*changes: Change) -> Json:
    """Return two nodes of Windows Server 2022, changed. BOOKS is on ELM, after a VM that is otherwise the same."""
    nodes, names = ("ELM", "OAK"), ("MAIL", "BOOKS")
    ids = {name: f"a1b2c3d4-0001-4000-8000-00000000000{row}" for row, name in enumerate(names)}
    system = {"Version": "10.0.20348", "Caption": "Microsoft Windows Server 2022 Datacenter"}
    partition = {"Size": 1_000 * GIB, "FreeSpace": 500 * GIB}
    data = {
        "format": "hvgui-inventory",
        "version": 1,
        "cluster": {"Name": "GROVE"},
        "quorum": {"QuorumResource": "Witness", "ResourceType": "File Share Witness", "SharePath": "\\\\FILER\\w"},
        "nodes": [{"Name": node, "State": "Up"} for node in nodes],
        "hosts": [
            {
                "ComputerName": node,
                "OperatingSystem": system,
                "VMHost": {"LogicalProcessorCount": 8, "MemoryCapacity": 64 * GIB},
                "Switches": [{"Name": "LAN", "SwitchType": "External"}, {"Name": "Lab", "SwitchType": "Private"}],
            }
            for node in nodes
        ],
        "vms": [
            {
                **{"ComputerName": "ELM", "Name": name, "Id": ids[name], "State": "Running", "IsClustered": True},
                **{"ProcessorCount": 2, "MemoryStartup": 24 * GIB, "CpuPercent": 10},
                "HardDrives": [{"Path": f"{SHARED}\\{name}.vhdx", "Size": 50 * GIB, "FileSize": GIB}],
                "NetworkAdapters": [{"SwitchName": "LAN"}],
            }
            for name in names
        ],
        "groups": [
            {"Name": name, "GroupType": "VirtualMachine", "OwnerNode": "ELM", "State": "Online"} for name in names
        ],
        "resources": [{"OwnerGroup": name, "VmId": ids[name]} for name in names],
        "sharedVolumes": [
            {
                "Name": "Disk",
                "OwnerNode": "ELM",
                "SharedVolumeInfo": {"FriendlyVolumeName": SHARED, "Partition": partition},
            }
        ],
        "disks": [{"Name": "Own", "OwnerGroup": "Available Storage", "OwnerNode": "ELM", "Size": GIB, "Paths": ["S:"]}],
    }
    copy: Json = json.loads(json.dumps(data))
    for change in changes:
        change(copy)
    return copy


def vm_has(**values: object) -> Change:
    return lambda data: data["vms"][1].update(values)


def disk_has(**values: object) -> Change:
    return lambda data: data["vms"][1]["HardDrives"][0].update(VhdType="Differencing", **values)


def hosts_have(name: str, *values: object) -> Change:
    return lambda data: [host.update({name: value}) for host, value in zip(data["hosts"], values, strict=True)]


def discs(*paths: str) -> Change:
    return vm_has(DvdDrives=[{"Path": path} for path in paths])


def system_is(version: str, caption: str) -> Change:
    return hosts_have("OperatingSystem", *[{"Version": version, "Caption": caption}] * 2)


TPM = vm_has(TpmEnabled=True, TpmGuardians=[GUARDIAN])
WITH_GPU = vm_has(AssignableDevices=1, AssignedDevices=[GPU]), hosts_have("DismountedDevices", [GPU], [GPU])
ON_2025 = system_is("10.0.26100", "Microsoft Windows Server 2025 Datacenter")
CHECKPOINT = {"Name": "Before", "Id": "c0000000-0001-4000-8000-000000000001"}
TIES: dict[str, tuple[RefusalCode, str, tuple[Change, ...]]] = {
    "configuration": (RefusalCode.LOCAL_FILE, "local-file", (vm_has(ConfigurationLocation="C:\\ProgramData"),)),
    "leftover folder": (
        RefusalCode.LOCAL_FILE,
        "local-file",
        (vm_has(ConfigurationLocation="C:\\ClusterStorage.000\\V1"),),
    ),
    "parent": (RefusalCode.LOCAL_FILE, "local-file", (disk_has(ParentPath="D:\\base.vhdx"),)),
    "grandparent": (RefusalCode.LOCAL_FILE, "local-file", (disk_has(ParentPaths=[f"{SHARED}\\a.vhdx", "D:\\b.vhdx"]),)),
    "checkpoints": (
        RefusalCode.LOCAL_FILE,
        "local-file",
        (vm_has(SnapshotFileLocation="D:\\", Checkpoints=[CHECKPOINT]),),
    ),
    "later DVD drive": (RefusalCode.LOCAL_FILE, "local-iso", (discs(f"{SHARED}\\a.iso", "", "D:\\b.iso"),)),
    "TPM": (
        RefusalCode.NO_TPM_CERTIFICATES,
        "no-tpm-certificates",
        (TPM, hosts_have("TpmCertificates", THUMBPRINTS, [])),
    ),
    "half a guardian": (
        RefusalCode.NO_TPM_CERTIFICATES,
        "no-tpm-certificates",
        (TPM, hosts_have("TpmCertificates", THUMBPRINTS, THUMBPRINTS[:1])),
    ),
    "virtual SAN": (
        RefusalCode.NO_VIRTUAL_SAN,
        "no-virtual-san",
        (vm_has(FibreChannelSans=["A", "B"]), hosts_have("VirtualSans", ["A", "B"], ["A"])),
    ),
    "GPU before 2025": (RefusalCode.BOUND_DEVICE, "bound-device", WITH_GPU),
    "other device": (
        RefusalCode.BOUND_DEVICE,
        "bound-device",
        (ON_2025, vm_has(AssignableDevices=1, AssignedDevices=[GPU | {"ClassCode": "0108"}])),
    ),
    "configuration owners": (
        RefusalCode.NOT_POSSIBLE_OWNER,
        "one-owner",
        (lambda data: data["resources"][1].update(PossibleOwners=["ELM", "OAK"], ConfigurationOwners=["ELM"]),),
    ),
}
HARMLESS: dict[str, tuple[Change, ...]] = {
    "folders": (
        vm_has(ConfigurationLocation=SHARED, SnapshotFileLocation="\\\\FILER\\vms", SmartPagingFilePath="D:\\"),
    ),
    "cluster disk": (vm_has(ConfigurationLocation="S:\\"), discs("S:\\a.iso", "\\\\FILER\\iso\\b.iso")),
    "parent": (disk_has(ParentPath=f"{SHARED}\\base.vhdx"),),
    "TPM": (TPM, hosts_have("TpmCertificates", THUMBPRINTS, THUMBPRINTS)),
    "second guardian": (
        vm_has(TpmEnabled=True, TpmGuardians=[GUARDIAN, {"EncryptionCertificate": "A", "SigningCertificate": "B"}]),
        hosts_have("TpmCertificates", THUMBPRINTS, ["A", "B"]),
    ),
    "guarded fabric": (TPM, hosts_have("TpmCertificates", [], []), hosts_have("IsHostGuarded", True, True)),
    "virtual SAN": (vm_has(FibreChannelSans=["A"]), hosts_have("VirtualSans", ["A"], ["a"])),
    "GPU in 2025": (ON_2025, *WITH_GPU),
    "GPU in Azure Stack HCI": (system_is("10.0.20349", "Microsoft Azure Stack HCI"), *WITH_GPU),
}


def findings_on_books(cluster: Cluster) -> dict[str, HealthFinding]:
    about = (finding for finding in first_look(cluster).findings if "BOOKS" in [one.name for one in finding.objects])
    return {finding.kind: finding for finding in about}


def lab_of(folder: Path, *changes: Change) -> Lab:
    cluster_of(inventory(*changes), folder)
    return Lab.inventory(folder / "inventory.json")


def fix(lab: Lab, kind: str) -> None:
    for request in findings_on_books(lab.world.cluster)[kind].fix.requests:
        lab.ask(request)
    lab.run_until_idle()


def refusal_on_oak(cluster: Cluster) -> RefusalCode | None:
    refusal = refusal_of(cluster, (cluster.vms[BOOKS],), OAK)
    return refusal and refusal.code


@pytest.mark.slow(but=["configuration"])
@pytest.mark.parametrize("tie", TIES)
def test_tie_keeps_the_vm_on_its_node_in_every_answer(tie: str, tmp_path: Path) -> None:
    code, kind, changes = TIES[tie]
    lab = lab_of(tmp_path, *changes)
    cluster = lab.world.cluster
    assert refusal_on_oak(cluster) is code
    assert SpareCapacity(cluster).without((ELM,)).answer == "no"
    assert list(bound_vms(cluster, ELM)) == [BOOKS]
    assert LiveMigrate(BOOKS, OAK).refusals(cluster)
    assert [name for name, finding in findings_on_books(cluster).items() if finding.severity == "critical"] == [kind]
    lab.crash("ELM")
    lab.run(minutes=10)
    assert [vm.is_running for vm in lab.vms] == [True, False]


@pytest.mark.parametrize("tie", ["configuration", "parent", "later DVD drive", "TPM", "virtual SAN"])
def test_tie_survives_anonymizing_and_writing(tie: str, tmp_path: Path) -> None:
    code, _, changes = TIES[tie]
    written = inventory_of(cluster_of(inventory(*changes), tmp_path).record())
    anonymous = anonymize_inventory(tmp_path / "inventory.json")[0]
    assert not any(secret in anonymous.lower() for secret in (b"programdata", b"base.", b"e1e1e1e1", b"5a5a5a5a"))
    assert [refusal_on_oak(cluster_of(copy, tmp_path)) for copy in (written, json.loads(anonymous))] == [code, code]


@pytest.mark.parametrize("tie", ["configuration", "checkpoints"])
def test_fix_for_a_local_folder_moves_no_disk(tie: str, tmp_path: Path) -> None:
    lab = lab_of(tmp_path, *TIES[tie][2])
    disks = lab.world.cluster.vms[BOOKS].disks
    (request,) = findings_on_books(lab.world.cluster)["local-file"].fix.requests
    assert [use.value for use in request.only] == ["configuration" if tie == "configuration" else "checkpoint folder"]

    fix(lab, "local-file")
    assert lab.world.cluster.vms[BOOKS].disks == disks
    assert refusal_on_oak(lab.world.cluster) is None


@pytest.mark.parametrize("case", HARMLESS)
def test_what_every_node_has_is_no_tie(case: str, tmp_path: Path) -> None:
    cluster = cluster_of(inventory(*HARMLESS[case]), tmp_path)
    assert refusal_on_oak(cluster) is None
    assert doubts(cluster, Question.FAILOVER) == ()
    assert [kind for kind, finding in findings_on_books(cluster).items() if finding.severity != "info"] == []


@pytest.mark.parametrize(
    ("topic", "changes"),
    [
        (Topic.TPM_CERTIFICATES, (TPM, hosts_have("TpmCertificates", THUMBPRINTS, None))),
        (
            Topic.TPM_CERTIFICATES,
            (TPM, hosts_have("TpmCertificates", [], []), hosts_have("IsHostGuarded", True, False)),
        ),
        (Topic.VIRTUAL_TPMS, (vm_has(TpmEnabled=True),)),
        (Topic.UNMATCHED_TPMS, (TPM, hosts_have("TpmCertificates", [], []))),
        (Topic.UNMATCHED_TPMS, (TPM, hosts_have("TpmCertificates", [], THUMBPRINTS))),
        (Topic.VIRTUAL_SANS, (vm_has(FibreChannelSans=["A"]),)),
    ],
)
def test_need_that_cannot_be_judged_leaves_failovers_unknown(
    topic: Topic, changes: tuple[Change], tmp_path: Path
) -> None:
    assert [gap.topic for gap in doubts(cluster_of(inventory(*changes), tmp_path), Question.FAILOVER)] == [topic]


def test_file_of_an_earlier_collector_names_what_was_not_checked(tmp_path: Path) -> None:
    topics = {gap.topic for gap in open_gaps(cluster_of(inventory(), tmp_path))}
    assert {Topic.VM_FOLDERS, Topic.VIRTUAL_TPMS, Topic.FIBRE_CHANNEL, Topic.CONFIGURATION_OWNERS} <= topics


@pytest.mark.parametrize("tie", ["configuration", "TPM", "inner switch"])
def test_balancing_only_moves_the_other_vm(tie: str, tmp_path: Path) -> None:
    changes = TIES[tie][2] if tie in TIES else (vm_has(NetworkAdapters=[{"SwitchName": "Lab"}]),)
    pin_other = lambda data: data["resources"][0].update(PossibleOwners=["ELM"])  # noqa: E731
    moves = []
    for data in (inventory(pin_other), inventory(pin_other, *changes)):
        cluster = cluster_of(data, tmp_path)
        moves.append([move.vm for move in plan(cluster, usual_loads(cluster), Wish()).moves])
    assert moves == [[BOOKS], []]


@pytest.mark.parametrize("tie", ["configuration", "checkpoints", "configuration owners"])
def test_fix_frees_the_vm(tie: str, tmp_path: Path) -> None:
    lab = lab_of(tmp_path, *TIES[tie][2])
    fix(lab, TIES[tie][1])
    assert refusal_on_oak(lab.world.cluster) is None


def test_eject_takes_out_all_local_discs_and_no_other(tmp_path: Path) -> None:
    lab = lab_of(tmp_path, discs("D:\\a.iso", f"{SHARED}\\b.iso", "E:\\c.iso"))
    script = SetDvdDrive(BOOKS).statements(lab.world.cluster)
    assert [name in script for name in ("a.iso", "b.iso", "c.iso")] == [True, False, True]
    fix(lab, "local-iso")
    assert [disc.file_name for disc in lab.world.cluster.vms[BOOKS].discs] == ["b.iso"]


def test_missing_iso_is_a_warning_until_it_is_ejected(tmp_path: Path) -> None:
    drives = [{"Path": f"{SHARED}\\a.iso", "Exists": True}, {"Path": f"{SHARED}\\b.iso", "Exists": False}]
    lab = lab_of(tmp_path, vm_has(DvdDrives=drives))
    assert findings_on_books(lab.world.cluster)["missing-iso"].severity == "warning"
    fix(lab, "missing-iso")
    assert [disc.file_name for disc in lab.world.cluster.vms[BOOKS].discs] == ["a.iso"]


def test_local_checkpoint_folder_binds_with_the_first_checkpoint(tmp_path: Path) -> None:
    lab = lab_of(tmp_path, vm_has(SnapshotFileLocation="D:\\"))
    assert "local-checkpoint-folder" in findings_on_books(lab.world.cluster)
    assert refusal_on_oak(lab.world.cluster) is None
    lab.take_snapshot("BOOKS", "Before")
    lab.run_until_idle()
    assert refusal_on_oak(lab.world.cluster) is RefusalCode.LOCAL_FILE


def test_protected_adapter_on_an_inner_switch_stops_a_drain_but_no_failover(tmp_path: Path) -> None:
    lab = lab_of(tmp_path, vm_has(NetworkAdapters=[{"SwitchName": "LAN"}, {"SwitchName": "Lab"}]))
    assert refusal_on_oak(lab.world.cluster) is None
    assert list(bound_vms(lab.world.cluster, ELM)) == [BOOKS]
    drained = lab.fork()
    drained.drain("ELM")
    drained.run_until_idle()
    assert [vm.node.name for vm in drained.vms] == ["OAK", "ELM"]
    fix(lab, "protected-inner-switch")
    assert not LiveMigrate(BOOKS, OAK).refusals(lab.world.cluster)
    again = SetAdapter(BOOKS, 1, protected=True).check(lab.world.cluster)
    assert [problem.code for problem in again] == ["protected-inner-switch"]


@pytest.mark.parametrize(("action", "is_refused"), [("ShutDown", True), ("TurnOff", True), ("Save", False)])
def test_stop_action_decides_whether_a_save_needs_room(action: str, is_refused: bool, tmp_path: Path) -> None:
    def fill(data: Json) -> None:
        data["sharedVolumes"][0]["SharedVolumeInfo"]["Partition"].update(Size=100 * GIB, FreeSpace=20 * GIB)

    lab = lab_of(tmp_path, fill, vm_has(AutomaticStopAction=action))
    assert ("no-room-to-save" in findings_on_books(lab.world.cluster)) is is_refused
    if is_refused:
        with pytest.raises(RefusedError, match="memory file"):
            lab.ask("save", vm="BOOKS")


def test_local_disk_is_added_with_a_warning(tmp_path: Path) -> None:
    lab = lab_of(tmp_path)
    lab.ask("add-disks", vm="BOOKS", disks=[{"kind": "dynamic", "name": "scratch", "size": "20 GB", "node": "ELM"}])
    assert "can't migrate or fail over" in str(lab.warnings[0])
    lab.run_until_idle()
    assert findings_on_books(lab.world.cluster)["local-disk"].severity == "critical"


def test_vm_with_a_local_configuration_cannot_be_clustered(tmp_path: Path) -> None:
    def without_role(data: Json) -> None:
        del data["groups"][1], data["resources"][1]

    lab = lab_of(tmp_path, without_role, vm_has(IsClustered=False, ConfigurationLocation="C:\\ProgramData"))
    with pytest.raises(RefusedError, match="its configuration is on a local disk"):
        lab.ask("make-highly-available", vm="BOOKS")
