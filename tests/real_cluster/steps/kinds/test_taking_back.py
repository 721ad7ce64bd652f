"""Remove disk and Delete: what they refuse, which files they name, and what their scripts check by themselves."""

import contextlib

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.failover import AffinityKind, AffinityRule, AffinityRules
from hvgui.cluster.records.gaps import FactGap, FactGaps, GapCause, Topic
from hvgui.cluster.records.guest_report import GuestReport
from hvgui.cluster.records.protection import Replication, ReplicationRole, UnopenedFile, VmProtection
from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.records.vms import Priority, VmState
from hvgui.cluster.values.units import GIB
from hvgui.exchange.recording.live_readings import LightReading, MeasuredLoads, NodeReading, VmReading
from hvgui.exchange.recording.step_records import RealStepKind, RealStepState, ScriptEnd, StepGoal
from hvgui.exchange.runbook.core.guard import lines_of
from hvgui.exchange.runbook.guards.drift_guards import drift_guards
from hvgui.exchange.runbook.steps.request_steps import obstacles_of
from hvgui.lab.messages.errors import LabError
from hvgui.real_cluster.practice.practice import SimulatedCluster
from hvgui.real_cluster.steps.confirmation.accepted_obstacles import UnacceptedObstaclesError
from hvgui.real_cluster.steps.confirmation.allowed import objections
from hvgui.real_cluster.steps.kinds.catalogue import kind_for
from hvgui.real_cluster.steps.kinds.deleting import DeleteVmStep, describe_role
from hvgui.real_cluster.steps.readings.evidence import StepEvidence
from hvgui.real_cluster.steps.step_process import ScriptResult
from hvgui.requests.checks.disks.disk_plan import NewDisk
from hvgui.requests.failover.high_availability import MakeHighlyAvailable
from hvgui.requests.storage.disks import AddDisks, RemoveDisk
from hvgui.requests.vms.create_and_delete import DeleteVm
from hvgui.requests.vms.snapshots import TakeSnapshot
from tests.harness.powershell.mock_cluster import PWSH, MockCluster
from tests.harness.powershell.program import WHY_NOT
from tests.harness.real_cluster.carried_cluster import CarriedCluster
from tests.harness.real_cluster.row_cases import vm_with
from tests.harness.real_cluster.scripted_cluster import small_record
from tests.harness.real_cluster.stepped_source import SteppedSource
from tests.harness.real_cluster.stopped_roles import with_changed, with_child, with_off, with_role, with_shared_role
from tests.harness.runbooks.runbook_labs import OFF, RUNS, lab_after, record_of, rehearsed

RECORD = record_of()
SYSTEM, DATA = RECORD.vms[OFF].disks
DELETE, REMOVE = DeleteVm(OFF), RemoveDisk(OFF, DATA.slot)
FOLLOWED = with_off(small_record(), 3)
TWO_DISKS = FOLLOWED.vms[3]


def changed(**changes):
    return with_changed(RECORD, OFF, **changes)


def with_data(**changes):
    return changed(disks=(SYSTEM, replace(DATA, **changes)))


def replicated(*unreplicated):
    return changed(protection=VmProtection(Replication(ReplicationRole.PRIMARY, unreplicated=unreplicated)))


def unread(topic, **changes):
    return replace(changed(**changes), gaps=FactGaps((FactGap(topic, GapCause.FAILED, vms=(OFF,)),), is_recorded=True))


WITH_CHECKPOINT = lab_after(RECORD, (TakeSnapshot(OFF, "Old"),)).world.cluster.record()
LIMITS = {
    "remove": (REMOVE, RECORD, None),
    "remove with its file": (replace(REMOVE, delete_file=True), RECORD, "runbook-only"),
    "remove shared": (REMOVE, with_data(shared=True), "runbook-only"),
    "remove pass-through": (REMOVE, with_data(kind=DiskKind.PHYSICAL), "runbook-only"),
    "remove replicated": (REMOVE, replicated(), "runbook-only"),
    "remove, replicated disks unread": (
        REMOVE,
        changed(protection=VmProtection(Replication(ReplicationRole.PRIMARY, unreplicated=None))),
        "runbook-only",
    ),
    "remove beside replicated": (REMOVE, replicated(DATA.slot), None),
    "remove lost file": (
        REMOVE,
        changed(protection=VmProtection(unopened_files=(UnopenedFile(DATA.slot, DATA.path, 0x80070002, False),))),
        None,
    ),
    "remove, replication unread": (REMOVE, unread(Topic.REPLICATION), "unread"),
    "remove under a checkpoint": (REMOVE, WITH_CHECKPOINT, "has-snapshots"),
    "delete": (DELETE, RECORD, None),
    "delete with files": (replace(DELETE, delete_files=True), RECORD, "runbook-only"),
    "delete running": (DeleteVm(RUNS), RECORD, "wrong-state"),
    "delete saved": (DELETE, changed(state=VmState.SAVED), "wrong-state"),
    "delete with a checkpoint": (DELETE, WITH_CHECKPOINT, "has-snapshots"),
    "delete unmerged": (DELETE, with_data(path=DATA.path.replace(".vhdx", "_1.avhdx")), "has-snapshots"),
    "delete, checkpoints unread": (DELETE, unread(Topic.CHECKPOINTS), "unread"),
    "delete, disks unread": (DELETE, unread(Topic.VM_DISKS), "unread"),
    "delete, replication unread": (DELETE, unread(Topic.REPLICATION), "unread"),
    "delete, role unread": (DELETE, unread(Topic.ROLES), "unread"),
    "delete replicated": (DELETE, replicated(), "replicated"),
    "delete beside a mate": (DELETE, with_shared_role(RECORD, OFF, RUNS), "role-holds-more"),
    "delete beside a resource": (DELETE, with_role(RECORD, OFF, other_resources=1), "role-holds-more"),
    "delete stopped role": (DELETE, with_role(RECORD, OFF, is_unlisted=True), "role-stopped"),
}


@pytest.mark.parametrize("name", LIMITS)
def test_limits(name):
    request, record, code = LIMITS[name]
    assert next((problem.code for problem in objections(request, Cluster(record))), None) == code


@pytest.mark.parametrize(("generation", "count"), [(1, 0), (2, 1)])
def test_unread_tpm_needs_the_box_unless_the_vm_can_have_none(generation, count):
    obstacles = obstacles_of(DELETE, Cluster(unread(Topic.VIRTUAL_TPMS, generation=generation)))
    assert ["recovery keys" in obstacle.acceptance for obstacle in obstacles] == [True] * count


@pytest.mark.parametrize("step", [DELETE, RemoveDisk(OFF, SYSTEM.slot)])
def test_file_that_stays_is_named_with_the_vm_that_needs_it(step):
    with_user = Cluster(with_child(RECORD, OFF, RUNS))
    warning = f"Don't delete {SYSTEM.name}, because {RECORD.vms[RUNS].name} needs it."
    assert kind_for(step).loss(step, with_user).endswith(warning)
    assert "Don't delete" not in kind_for(step).loss(step, Cluster(RECORD))


def test_vm_without_a_role_must_still_have_none():
    lines = lines_of(drift_guards(DELETE, Cluster(changed(highly_available=False))))
    assert "Assert-Value 'The clustering of DB01' $vm.IsClustered $false" in lines


def test_new_disk_says_that_checkpoints_must_go_before_it_can():
    request = AddDisks(OFF, (NewDisk(DiskKind.DYNAMIC, "more", GIB, DATA.volume),))
    assert "checkpoints" not in kind_for(request).way_back(request, Cluster(RECORD))
    assert "once all checkpoints of DB01" in kind_for(request).way_back(request, Cluster(WITH_CHECKPOINT))


def test_role_is_described_with_its_priority_owners_and_rules():
    record = changed(priority=Priority.HIGH, preferred_owners=(1, 0), possible_owners=(0, 1), anti_affinity=("db",))
    rule = AffinityRule("Apart", AffinityKind.DIFFERENT_NODE, (RUNS, OFF))
    cluster = Cluster(replace(record, affinity=AffinityRules(rules=(rule,))))
    assert describe_role(cluster, cluster.vms[OFF]) == (
        "Its role DB01 had the priority high; the preferred owners NODE2 and NODE1; "
        "the possible owners NODE1 and NODE2; the affinity rules Apart; the anti-affinity classes db."
    )


@pytest.mark.parametrize(("neighbor", "evidence"), [("WEB", StepEvidence.REACHED), ("", StepEvidence.NO_ANSWER)])
def test_missing_vm_only_counts_as_deleted_if_hyper_v_lists_the_others(neighbor, evidence):
    vms = (VmReading("other", neighbor, "NODE2", VmState.RUNNING),)
    reading = LightReading(0, (NodeReading("NODE2"),), vms, MeasuredLoads.unknown(1, 1))
    assert DeleteVmStep().evidence(StepGoal(RealStepKind.DELETE_VM, "NODE2", "gone"), reading, RECORD) is evidence


@pytest.mark.parametrize(("node", "evidence"), [("NODE2", StepEvidence.REACHED), ("NODE3", StepEvidence.NO_ANSWER)])
def test_empty_list_only_counts_on_a_node_that_had_no_other_unclustered_vm(node, evidence):
    reading = LightReading(0, (NodeReading(node),), (), MeasuredLoads.unknown(1, 0))
    assert DeleteVmStep().evidence(StepGoal(RealStepKind.DELETE_VM, node, "gone"), reading, RECORD) is evidence


# The scripts

_VM = "$Real.vms[1]"
_CHECKPOINT = f"Add-Checkpoint {_VM} 'New'"
SURPRISES = {
    "started": (DELETE, f"{_VM}.State = 'Running'", "is Online, not Offline"),
    "saved": (DELETE, f"{_VM}.State = 'Saved'", "is 'Saved'"),
    "checkpoint": (DELETE, _CHECKPOINT, "has checkpoints"),
    "unmerged": (DELETE, f"{_VM}.layer = 1", "still uses"),
    "replicated": (DELETE, f"{_VM}.ReplicationMode = 'Primary'", "Remove its replication"),
    "resource": (DELETE, f"{_VM}.role.others = 1", "also holds Script 1"),
    "tpm": (DELETE, f"{_VM}.Generation, {_VM}.hasTpm = 2, $true", "recovery keys"),
    "backup": (DELETE, f"{_VM}.backingUp = $true", "being backed up"),
    "shared disk": (REMOVE, f"{_VM}.drives[1].SupportPersistentReservations = $true", "shared disk"),
    "pass-through disk": (REMOVE, f"{_VM}.drives[1].DiskNumber = 3", "pass-through disk"),
    "replicated disk": (REMOVE, f"{_VM}.ReplicationMode = 'Primary'", "is replicated"),
    "disk under a checkpoint": (REMOVE, _CHECKPOINT, "has checkpoints"),
}


@pytest.fixture(scope="module")
def mocks(tmp_path_factory):
    if not PWSH:
        pytest.skip(WHY_NOT)
    with contextlib.closing(MockCluster(tmp_path_factory.mktemp("taking back"))) as cluster:
        yield cluster


def run_script(mocks, request, first="", record=RECORD, **quirks):
    rehearsal = rehearsed(record, request)
    mocks.begin(rehearsal.before, rehearsal.script, rehearsal.profile, skipsPreflight=True, **quirks)
    mocks.do(first)
    return mocks.run()


@pytest.mark.slow
@pytest.mark.parametrize("name", SURPRISES)
def test_script_checks_it_all_itself(mocks, name):
    request, surprise, reason = SURPRISES[name]
    run = run_script(mocks, request, surprise)
    assert not run.commands
    assert reason in run.said


@pytest.mark.slow
def test_retry_deletes_no_vm_that_has_got_a_role_again(mocks):
    new_role = f"{_VM}.role = $Real.vms[0].role.Clone(); {_VM}.role.Name, {_VM}.role.Id = 'DB01', [guid]::NewGuid()"
    run = run_script(mocks, DELETE, new_role, changed(highly_available=False))
    assert not run.commands
    assert "The clustering of DB01" in run.said


@pytest.mark.slow
@pytest.mark.parametrize("has_error", [False, True])
def test_delete_sends_two_commands_and_is_judged_by_the_list(mocks, has_error):
    run = run_script(mocks, DELETE, deletesWithError=has_error)
    assert (run.code, run.commands) == (0, ["Remove-ClusterGroup", "Remove-VM"]), run.said
    assert {SYSTEM.path, DATA.path} <= mocks.state()["files"]["shared"].keys()


@pytest.mark.slow
@pytest.mark.parametrize("name", ["remove beside replicated", "remove lost file"])
def test_script_removes_what_the_confirmation_allows(mocks, name):
    missing = f"$Real.missingFiles = @('{DATA.path}')" if "lost" in name else ""
    run = run_script(mocks, REMOVE, missing, LIMITS[name][1])
    assert (run.code, run.commands) == (0, ["Remove-VMHardDiskDrive"]), run.said


# Through the gate


class FailsAfterRole:
    """A sender whose script removes the role, and then fails."""

    def __init__(self, simulated):
        self.simulated = simulated

    def send(self, proposal, _record, on_result):
        cluster = self.simulated.world.cluster
        vm = vm_with(proposal.goal.vm, cluster)
        if isinstance(proposal.request, DeleteVm):
            cluster.put(replace(vm, highly_available=False))
            on_result(ScriptResult(ScriptEnd.ERROR, "Access is denied."))
        else:
            self.simulated.apply(MakeHighlyAvailable(vm.id))
            on_result(ScriptResult(ScriptEnd.FINISHED))

    def find(self, _step_id, _on_result):
        raise AssertionError("The recording has no earlier steps.")

    def close(self):
        pass


@pytest.fixture
def connect(tmp_path):
    with contextlib.ExitStack() as stack:

        def connected(record=FOLLOWED, sender_of=lambda _: None):
            simulated = SimulatedCluster(record)
            carried = CarriedCluster(tmp_path / "cluster.hvrec", SteppedSource(simulated), sender_of(simulated))
            stack.callback(carried.session.close)
            carried.gate.allow(carried.session.name, may_lose=True)
            return carried, vm_with(TWO_DISKS.guid, carried.cluster)

        yield connected


@pytest.mark.slow
@pytest.mark.parametrize("deletes_vm", [False, True])
def test_confirmation_and_journal_name_the_files_that_stay(connect, deletes_vm):
    carried, vm = connect()
    request = DeleteVm(vm.id) if deletes_vm else RemoveDisk(vm.id, vm.disks[1].slot)
    kept = [disk.path for disk in (vm.disks if deletes_vm else vm.disks[1:])]
    carried.gate.allow(carried.session.name)
    with pytest.raises(LabError, match="its check box"):
        carried.prepare(request)
    carried.gate.allow(carried.session.name, may_lose=True)
    proposal = carried.prepare(request)
    carried.send(proposal)
    step = carried.settle()
    assert (step.state, len(carried.applied)) == (RealStepState.DONE, 1)
    assert all(path in proposal.loss and path in step.result for path in kept)
    assert {detached.disk.path for detached in carried.simulated.world.cluster.detached_disks.values()} == set(kept)


@pytest.mark.slow
def test_tpm_needs_its_box(connect):
    carried, vm = connect(with_changed(FOLLOWED, TWO_DISKS.id, reported=GuestReport(has_tpm=True)))
    with pytest.raises(UnacceptedObstaclesError, match="recovery keys") as refusal:
        carried.prepare(DeleteVm(vm.id))
    carried.send(carried.prepare(DeleteVm(vm.id), accepted_keys=[refusal.value.obstacles[0].key]))
    assert carried.settle().state is RealStepState.DONE


@pytest.mark.slow
def test_checkpoint_since_the_confirmation_stops_the_practice_cluster_too(connect):
    carried, vm = connect()
    proposal = carried.prepare(DeleteVm(vm.id))
    assert carried.simulated.apply(TakeSnapshot(TWO_DISKS.id, "New")).accepted
    carried.simulated.advance(10)
    carried.send(proposal)
    assert "has checkpoints" in carried.settle().result
    assert not carried.applied


@pytest.mark.slow
def test_role_since_the_confirmation_stops_the_practice_cluster_too(connect):
    carried, vm = connect(with_changed(FOLLOWED, TWO_DISKS.id, highly_available=False))
    proposal = carried.prepare(DeleteVm(vm.id))
    assert carried.simulated.apply(MakeHighlyAvailable(TWO_DISKS.id)).accepted
    carried.send(proposal)
    assert "The clustering of" in carried.settle().result
    assert not carried.applied


@pytest.mark.slow
def test_failure_names_the_lost_role_and_ends_when_it_is_back(connect):
    carried, vm = connect(with_changed(FOLLOWED, TWO_DISKS.id, priority=Priority.LOW), FailsAfterRole)
    carried.send(carried.prepare(DeleteVm(vm.id)))
    assert "had the priority low" in carried.settle().result
    carried.read(3)
    assert carried.gate.steps[0].has_open_failure
    carried.send(carried.prepare(MakeHighlyAvailable(vm.id)))
    carried.settle()
    carried.read()
    assert not carried.gate.steps[0].has_open_failure
