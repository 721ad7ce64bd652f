"""Hyper-V's answers on disks become findings that reach jobs. Only what it didn't answer is a gap."""

import json

import pytest

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import GapCause, RecordFact, Topic
from hvgui.cluster.results.verdict import Failure
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.knowledge.gaps import gap_remedy, open_gaps
from hvgui.cluster.values.error_table import ERROR_TABLE
from hvgui.exchange.inventory.anonymizing import anonymize_inventory
from hvgui.exchange.inventory.writing import inventory_of
from hvgui.real_cluster.steps.outcome.repeated_checks import repeat_checks
from hvgui.requests.findings.vm_files import damaged_chain
from hvgui.requests.verdicts.failures import FailureVerdicts
from hvgui.requests.vms.create_and_delete import DeleteVm
from hvgui.requests.vms.snapshots import DeleteSnapshot, TakeSnapshot
from tests.harness.inventories.measured_inventories import guid, imported, inventory, vm

BASE = "C:\\ClusterStorage\\Volume1\\1.vhdx"
CHILD = "C:\\ClusterStorage\\Volume1\\1_A.avhdx"


def on_checkpoint(parent=BASE, **more):
    checkpoint = {"Name": "One", "Id": guid(9), "HardDrives": [{"Path": BASE}]}
    drive = {"Path": CHILD, "VhdType": "Differencing", "ParentPaths": [parent]}
    return vm(1, HardDrives=[drive], Checkpoints=[checkpoint], ParentSnapshotId=guid(9), **more)


def failing(folder, problem, **more):
    problems = [{"where": f"N1: {BASE}", "message": "Geht nicht.", **problem}]
    return Cluster(imported(inventory(on_checkpoint(**more), vm(2), problems=problems), folder).record)


def unread_chains(cluster):
    return [gap for gap in open_gaps(cluster) if gap.topic is Topic.DISK_CHAINS and gap.cause is GapCause.FAILED]


@pytest.mark.parametrize(
    ("problem", "code", "severity"),
    [
        ({"errorId": "InvalidParameter"}, 0, "warning"),
        ({"errorId": "InvalidParameter", "exists": False}, 0, "critical"),
        ({"errorCodes": ["0x80070002", "0xC03A000E"]}, 0xC03A000E, "critical"),
        (
            {"where": "N1: VM1: parent disks", "path": BASE, "message": "Geht nicht (0x80070570)"},
            0x80070570,
            "critical",
        ),
    ],
)
def test_answer_is_a_finding_that_reaches_the_merge(problem, code, severity, tmp_path) -> None:
    cluster = failing(tmp_path, problem)
    finding = damaged_chain(cluster.vms[0])
    assert finding.severity == severity
    assert BASE in finding.consequence
    assert "Geht nicht" in finding.consequence
    assert not unread_chains(cluster)
    assert [gap.vms for gap in open_gaps(cluster) if gap.topic is Topic.MISSING_PARENTS] == [(0,)]
    assert "chain-broken" in {warning.code for warning in DeleteSnapshot(0, 1).check(cluster)}
    for copy in (json.loads(anonymize_inventory(tmp_path / "inventory.json")[0]), inventory_of(cluster.record())):
        (file,) = imported(copy, tmp_path).record.vms[0].protection.unopened_files
        assert (file.code, file.exists) == (code, problem.get("exists"))


@pytest.mark.parametrize(
    ("problem", "status", "is_denied"),
    [
        ({}, "Ok", False),
        ({"errorId": "0x80338029"}, "Ok", False),
        ({"errorId": "ObjectInUse"}, "Ok", False),
        ({"errorId": "InvalidParameter"}, "MergingDisks", False),
        ({"errorId": "OperationFailed", "message": "Nein (0x80070005)."}, "Ok", True),
    ],
)
def test_other_failure_is_a_gap_and_only_a_denial_asks_for_rights(problem, status, is_denied, tmp_path) -> None:
    cluster = failing(tmp_path, problem, OperationalStatus=[status])
    (gap,) = unread_chains(cluster)
    assert (gap.vms, damaged_chain(cluster.vms[0])) == ((0,), None)
    assert ("administrator" in gap_remedy(cluster, gap)) is is_denied


@pytest.mark.parametrize(
    ("state", "is_shared", "is_finding"), [("Off", False, True), ("Off", True, False), ("Running", False, False)]
)
def test_file_in_use_is_only_a_finding_if_no_vm_should_have_it_open(state, is_shared, is_finding, tmp_path) -> None:
    entry = vm(1, State=state, HardDrives=[{"Path": BASE, "SupportPersistentReservations": is_shared}])
    problem = {"where": f"N1: {BASE}", "message": "Belegt (0x80070020)."}
    (read,) = imported(inventory(entry, problems=[problem]), tmp_path).record.vms
    assert (damaged_chain(read) is not None) is is_finding


@pytest.mark.parametrize("missing", [BASE, CHILD], ids=["base", "child"])
def test_worst_of_several_unopened_files_leads_the_finding(missing, tmp_path) -> None:
    problems = [
        {"where": f"N1: {path}", "errorId": "InvalidParameter", "exists": path != missing} for path in (BASE, CHILD)
    ]
    (read,) = imported(inventory(on_checkpoint(), problems=problems), tmp_path).record.vms
    finding = damaged_chain(read)
    assert finding.severity == "critical"
    assert min(BASE, CHILD, key=finding.consequence.index) == missing


@pytest.mark.parametrize(("folder", "warns"), [("ClusterStorage.000", True), ("Templates", False)])
def test_parent_in_renamed_storage_reaches_merges(folder, warns, tmp_path) -> None:
    entry = on_checkpoint(BASE.replace("ClusterStorage", folder), State="Off")
    cluster = Cluster(imported(inventory(entry), tmp_path).record)
    for request in (DeleteSnapshot(0, 1), DeleteVm(0)):
        assert ("local-file" in {warning.code for warning in request.check(cluster)}) is warns


@pytest.mark.parametrize(
    "properties",
    [
        {"HardDrives": [{"Path": "C:\\ClusterStorage.000\\Volume1\\1.vhdx"}]},
        {"ConfigurationLocation": "C:\\ClusterStorage.000\\Volume1"},
    ],
    ids=["disk", "configuration"],
)
def test_one_part_in_renamed_storage_is_enough_to_endanger_a_checkpoint(properties, tmp_path) -> None:
    cluster = Cluster(imported(inventory(vm(1, **properties)), tmp_path).record)
    assert {warning.code for warning in TakeSnapshot(0).check(cluster)} & {"local-disk", "local-file"}


def test_empty_list_of_disks_is_only_known_if_the_collector_says_so(tmp_path) -> None:
    record = imported(inventory(vm(1, HardDrives=[], HasNoHardDrives=True), vm(2, HardDrives=[])), tmp_path).record
    for cluster in map(Cluster, (record, imported(inventory_of(record), tmp_path).record)):
        assert [source_of(cluster, RecordFact.DISK_LIST, one).is_guess for one in cluster.vms.values()] == [False, True]


def test_missing_file_only_concerns_the_failure_of_its_own_node(tmp_path) -> None:
    verdicts = FailureVerdicts(failing(tmp_path, {"errorId": "InvalidParameter", "exists": False}))
    for node, is_doubted in ((0, True), (1, False)):
        topics = {gap.topic for gap in verdicts.doubts_on(Failure((node,)))}
        assert (Topic.MISSING_PARENTS in topics) is is_doubted


@pytest.mark.parametrize(
    ("problem", "causes"),
    [
        ({"exists": False, "where": f"N1: {CHILD}"}, {"missing-file"}),
        ({"exists": False}, {"missing-file", "missing-parent"}),
        ({"errorCodes": ["0x80070570"]}, set()),
    ],
)
def test_only_an_absent_file_confirms_that_a_step_failed_for_lack_of_it(problem, causes, tmp_path) -> None:
    cluster = failing(tmp_path, {"errorId": "InvalidParameter", **problem})
    _, problems = repeat_checks(DeleteSnapshot(0, 1), cluster)
    (codes,) = (found.codes for found in problems if "chain-broken" in found.codes)
    assert {row.key for row in ERROR_TABLE if row.is_confirmed_by(codes)} == causes
