"""A move of files through all that can happen to it. The simulation, or the mock, is the truth."""

import contextlib
import json
from functools import partial

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vm_settings import FileUse
from hvgui.cluster.rules.storage.file_users import disk_files
from hvgui.cluster.rules.storage.vm_folders import folder_for
from hvgui.cluster.values.units import GIB
from hvgui.cluster.values.windows_paths import file_name_of
from hvgui.exchange.recording.live_readings import FileWork, UnansweredQuery
from hvgui.exchange.recording.step_records import RealStepState, ScriptEnd, StepCause
from hvgui.lab.messages.errors import LabError
from hvgui.real_cluster.practice.definition import practice_record
from hvgui.real_cluster.practice.practice import SimulatedCluster
from hvgui.real_cluster.steps.confirmation.allowed import objections, steps_of_fix, why_not_together
from hvgui.real_cluster.steps.kinds.catalogue import kind_of
from hvgui.real_cluster.steps.readings.evidence import StepEvidence
from hvgui.real_cluster.steps.senders import _request_in
from hvgui.real_cluster.steps.step_process import ScriptResult, script_result
from hvgui.requests.failover.high_availability import RefreshRole
from hvgui.requests.migration.storage_migration import CancelStorageMigration, MoveStorage
from hvgui.requests.migration.volume_evacuation import leaving_parts, propose_relief
from hvgui.requests.nodes.failures import CrashNode
from hvgui.requests.vms.snapshots import DeleteSnapshot, TakeSnapshot
from tests.harness.inventories.one_host import host_record, server
from tests.harness.powershell.checker import check_powershell
from tests.harness.powershell.mock_cluster import PWSH, MockCluster
from tests.harness.powershell.mock_state import state_of
from tests.harness.powershell.program import WHY_NOT
from tests.harness.real_cluster.carried_cluster import CarriedCluster, twin_record
from tests.harness.real_cluster.stepped_source import SteppedSource

TWINS = twin_record()
VM = TWINS.vms[1]
SOURCE = VM.disks[0].volume
TARGET = next(volume for volume in TWINS.volumes if volume.id != SOURCE)
WHOLE = MoveStorage(VM.id, TARGET.id)
ONE_DISK = replace(WHOLE, only=(VM.disks[0].slot,))
FINISHED = ScriptResult(ScriptEnd.FINISHED)
CUT = ScriptResult(ScriptEnd.ERROR, "The RPC server is unavailable.")
in_powershell = pytest.mark.skipif(not PWSH, reason=WHY_NOT)


class Trial:
    """A followed cluster, and the sender of its steps. Their scripts only work and end when the test says so."""

    def __init__(self, path, record=TWINS, first=()):
        self.path, self.simulated = path, SimulatedCluster(record)
        for request in first:
            assert self.simulated.apply(request).accepted
            self.simulated.advance(60)
        self.sent, self.listeners = [], []
        self.connect()

    def connect(self):
        self.carried = CarriedCluster(self.path, SteppedSource(self.simulated), self)
        self.gate = self.carried.gate
        self.gate.allow(self.carried.session.name)

    def send(self, proposal, record, on_result):
        self.sent.append(_request_in(proposal, record, self.cluster))
        self.listeners.append(on_result)

    def find(self, _step_id, on_result):
        on_result(ScriptResult(ScriptEnd.LOST))

    def close(self):
        pass

    @property
    def cluster(self):
        return self.simulated.world.cluster

    def confirm(self, requested):
        self.carried.send(self.carried.prepare(requested))

    def work(self):
        assert self.simulated.apply(self.sent[-1]).accepted
        self.carried.read()

    def finish_job(self):
        while self.cluster.tasks:
            assert self.gate.steps[-1].is_open
            self.carried.read(seconds=20)

    def succeed(self):
        self.work()
        self.finish_job()
        self.listeners[-1](FINISHED)

    def end(self):
        return self.carried.finish()

    def has_moved(self, vm=VM.id):
        return all(file.volume == TARGET.id for file in disk_files(self.cluster.vms[vm]))


@pytest.fixture
def begin(tmp_path):
    trials = []

    def begun(*arguments, **options):
        trials.append(Trial(tmp_path / f"{len(trials)}.hvrec", *arguments, **options))
        return trials[-1]

    yield begun
    for trial in trials:
        trial.carried.session.close()


def cut_during(trial):
    trial.work()
    trial.simulated.is_connected = False
    trial.listeners[-1](CUT)
    trial.carried.read(2, 20)
    trial.simulated.reconnect()


def cut_after(trial):
    trial.work()
    trial.finish_job()
    trial.listeners[-1](CUT)


def kill_hvgui(trial):
    trial.work()
    trial.carried.session.close()
    trial.simulated.advance(5)
    trial.connect()


def crash_node(trial):
    trial.work()
    trial.simulated.apply(CrashNode(VM.owner))
    trial.listeners[-1](CUT)


FATES = {
    "success": (Trial.succeed, StepCause.CONFIRMED),
    "no effect": (lambda trial: trial.listeners[-1](FINISHED), StepCause.NO_EFFECT),
    "cut before": (lambda trial: trial.listeners[-1](CUT), StepCause.ERROR),
    "cut during": (cut_during, StepCause.ROLE_UNCHECKED),
    "cut after": (cut_after, StepCause.ROLE_UNCHECKED),
    "hvgui killed": (kill_hvgui, StepCause.ROLE_UNCHECKED),
    "crash": (crash_node, StepCause.ERROR),
}


@pytest.mark.slow
@pytest.mark.parametrize("move", [WHOLE, ONE_DISK], ids=["whole", "one disk"])
@pytest.mark.parametrize("fate", FATES)
def test_the_report_never_contradicts_the_cluster(begin, fate, move):
    happen, cause = FATES[fate]
    trial = begin(first=(TakeSnapshot(VM.id, "Before"),))
    trial.confirm(move)
    happen(trial)
    step = trial.end()
    assert (step.end.cause, len(trial.sent), trial.cluster.tasks) == (cause, 1, {}), step.result
    has_moved = cause in (StepCause.CONFIRMED, StepCause.ROLE_UNCHECKED)
    assert (trial.has_moved(), bool(step.freed)) == (has_moved, has_moved)
    assert step.offers_refresh is (cause is StepCause.ROLE_UNCHECKED)
    if cause is not StepCause.CONFIRMED:
        assert {file.is_moved for file in step.end.files} == {has_moved}
        assert all(file.path in step.result for file in disk_files(trial.cluster.vms[VM.id]))
        assert ("Unfinished copies may be left" in step.result) is not has_moved


@pytest.mark.slow
def test_a_lost_script_stays_a_failure_until_the_role_is_refreshed(begin):
    trial = begin()
    trial.confirm(WHOLE)
    kill_hvgui(trial)
    trial.end()
    for result, is_still_open in ((ScriptResult(ScriptEnd.UNVERIFIED, "Stale."), True), (FINISHED, False)):
        trial.confirm(RefreshRole(VM.id))
        trial.listeners[-1](result)
        assert (trial.end().state is RealStepState.DONE) is not is_still_open
        trial.carried.read()
        assert trial.gate.steps[0].has_open_failure is is_still_open


@pytest.mark.slow
def test_a_vm_without_a_role_needs_no_word_of_its_script(begin):
    trial = begin(replace(TWINS, vms=tuple(replace(vm, highly_available=vm is not VM) for vm in TWINS.vms)))
    trial.confirm(WHOLE)
    kill_hvgui(trial)
    assert (trial.end().state, trial.has_moved()) == (RealStepState.DONE, True)


@pytest.mark.slow
@pytest.mark.parametrize("is_in_time", [True, False])
def test_a_move_is_measured_and_can_be_canceled(begin, is_in_time):
    trial = begin()
    trial.confirm(WHOLE)
    trial.work()
    trial.carried.read(2)
    progress = trial.gate.progress_of(trial.gate.steps[0].sent.id)
    assert (progress.work, progress.why_unmeasured) == (FileWork.MOVE, None)
    assert 0 < progress.points[-1].position < 1
    trial.confirm(CancelStorageMigration(trial.carried.cluster.vms[VM.id].task))
    if is_in_time:
        trial.work()
    else:
        trial.finish_job()
    trial.listeners[0](ScriptResult(ScriptEnd.ERROR, "Canceled.") if is_in_time else FINISHED)
    trial.listeners[1](FINISHED)
    trial.end()
    expected = [StepCause.CANCELED, StepCause.CONFIRMED] if is_in_time else [StepCause.CONFIRMED, StepCause.LOST_RACE]
    assert [step.end.cause for step in trial.gate.steps] == expected
    assert trial.has_moved() is not is_in_time


def evidence_with(trial, goal, **changes):
    configuration = trial.carried.session.follower.configuration
    vms = tuple(replace(vm, **changes) if vm.guid == VM.guid else vm for vm in configuration.vms)
    return kind_of(goal).evidence(goal, trial.carried.session.follower.last.reading, replace(configuration, vms=vms))


@pytest.mark.slow
def test_every_file_has_to_be_below_its_new_folder_wherever_hyper_v_puts_it(begin):
    trial = begin(first=(TakeSnapshot(VM.id, "Before"),))
    goal = trial.carried.prepare(WHOLE).goal
    vm = trial.carried.cluster.vms[VM.id]

    def moved(disk):
        folder = f"{goal.paths[0]}\\Virtual Hard Disks"
        parent = disk.parent and f"{folder}\\parent.vhdx"
        return replace(disk, path=f"{folder}\\{disk.name}".upper(), parent=parent, volume=TARGET.id)

    checkpoints = tuple(replace(one, disks=tuple(map(moved, one.disks))) for one in vm.snapshots)
    whole = {"disks": tuple(map(moved, vm.disks)), "snapshots": checkpoints}
    assert evidence_with(trial, goal, **whole) is StepEvidence.REACHED
    old_folder = folder_for(vm, FileUse.SMART_PAGING)
    for left in ({"snapshots": vm.snapshots}, {"folders": (old_folder,)}, {"disks": (), "snapshots": ()}):
        assert evidence_with(trial, goal, **(whole | left)) is StepEvidence.NOT_REACHED


@pytest.mark.slow
def test_a_node_that_hides_its_jobs_settles_no_move(begin):
    trial = begin()
    goal = trial.carried.prepare(WHOLE).goal
    last = trial.carried.session.follower.last
    hidden = replace(last.reading, unanswered=(UnansweredQuery(goal.node, "Msvm_MigrationJob", 1, ""),))
    assert kind_of(goal).evidence(goal, last.reading, last.configuration) is StepEvidence.NOT_REACHED
    assert kind_of(goal).evidence(goal, hidden, last.configuration) is StepEvidence.IN_PROGRESS


def codes_of(request, cluster):
    return [problem.code for problem in objections(request, cluster)]


def test_what_could_go_wrong_is_refused():
    cluster = Cluster(TWINS)
    assert codes_of(WHOLE, cluster) == codes_of(ONE_DISK, cluster) == []
    cluster.put(replace(VM, protection=replace(VM.protection, is_backing_up=True)))
    assert codes_of(WHOLE, cluster) == ["backing-up"]
    twin_path = f"{TWINS.volumes[SOURCE].path}\\Other\\{file_name_of(VM.disks[0].path)}"
    twin_disk = replace(VM.disks[0], path=twin_path, controller_location=1)
    cluster.put(replace(VM, disks=(VM.disks[0], twin_disk)))
    assert codes_of(WHOLE, cluster) == ["same-file-name"]
    cluster = Cluster(TWINS)
    cluster.put(replace(TARGET, used_bytes=TARGET.size_bytes - VM.disks[0].file_bytes - GIB))
    assert (ONE_DISK.refusals(cluster), codes_of(ONE_DISK, cluster)) == ((), ["no-room-meanwhile"])
    assert "of their own" in why_not_together((WHOLE, DeleteSnapshot(0, 1)), Cluster(TWINS))


def test_a_fix_sends_its_moves_first_and_only_those_that_a_confirmation_accepts():
    cluster = Cluster(practice_record())
    moves = tuple(MoveStorage(vm.id, 0) for vm in cluster.vms.values() if vm.disks[0].volume in (1, 2))
    assert steps_of_fix(moves, cluster) == moves
    assert steps_of_fix((*moves[:2], DeleteSnapshot(0, 1)), cluster) == moves[:2]
    backed_up = cluster.vms[moves[1].vm]
    cluster.put(replace(backed_up, protection=replace(backed_up.protection, is_backing_up=True)))
    assert steps_of_fix(moves[:3], cluster) == (moves[0], moves[2])
    assert "being backed up" in why_not_together(moves[:3], cluster)


@pytest.mark.slow
def test_a_vm_on_a_base_image_only_moves_in_parts():
    cluster = Cluster(practice_record())
    vm = next(vm for vm in cluster.vms.values() if vm.name == "TEST04")
    whole = MoveStorage(vm.id, 0)
    assert codes_of(whole, cluster) == ["runbook-only"]
    assert codes_of(replace(whole, only=(FileUse.CONFIGURATION, vm.disks[0].slot)), cluster) == []
    proposed = leaving_parts(cluster, vm, vm.disks[0].volume, empties=False)
    assert codes_of(replace(whole, only=proposed), cluster) == []


@pytest.mark.slow
def test_proposal_that_empties_a_volume_only_has_moves_that_a_confirmation_accepts():
    cluster = Cluster(practice_record())
    by_name = {vm.name: vm for vm in cluster.vms.values()}
    backed_up = by_name["WEB01"]
    cluster.put(replace(backed_up, protection=replace(backed_up.protection, is_backing_up=True)))
    propose = partial(propose_relief, cluster, by_name["TEST04"].disks[0].volume, 0, 50, empties=True)
    in_lab = propose().moves
    real = propose(objection=lambda move: why_not_together((move,), cluster)).moves
    assert why_not_together(in_lab, cluster) and not why_not_together(real, cluster)
    assert {move.vm for move in in_lab} - {move.vm for move in real} == {backed_up.id}


@pytest.mark.slow
def test_moves_of_other_people_count_toward_the_limit_and_own_ones_go_one_at_a_time(begin):
    neighbor = next(vm for vm in TWINS.vms if vm.owner == VM.owner and vm is not VM)
    other_move = MoveStorage(neighbor.id, 1 - neighbor.disks[0].volume)
    trial = begin(replace(TWINS, migration=replace(TWINS.migration, storage_simultaneous=1)))
    assert trial.simulated.apply(other_move).accepted
    trial.carried.read()
    with pytest.raises(LabError, match="at its limit of 1"):
        trial.carried.prepare(WHOLE)
    trial = begin()
    trial.confirm(other_move)
    with pytest.raises(LabError, match="isn't settled yet"):
        trial.carried.prepare(WHOLE)


@pytest.mark.slow
@pytest.mark.parametrize("failing", [None, 2])
def test_a_series_sends_one_move_at_a_time_and_ends_at_the_first_failure(begin, failing):
    trial = begin(practice_record())
    vms = [vm for vm in trial.carried.cluster.vms.values() if [disk.volume for disk in vm.disks] == [0]][:3]
    used_bytes = trial.cluster.volumes[0].used_bytes
    trial.confirm(tuple(MoveStorage(vm.id, 3) for vm in vms))
    for number in (1, 2, 3):
        assert len(trial.sent) == number, trial.gate.steps[-1].result
        if number == failing:
            trial.listeners[-1](CUT)
            break
        trial.succeed()
        trial.carried.read(4, seconds=10)
    last = trial.end()
    assert (len(trial.sent), last.has_open_failure) == (failing or 3, bool(failing))
    (freed,) = last.freed
    assert freed.place == "Volume1"
    assert freed.size_bytes == pytest.approx(used_bytes - trial.cluster.volumes[0].used_bytes, rel=0.02)
    assert last.result.endswith("on Volume1 were freed.")


# The scripts on the mocks


@pytest.fixture(scope="module")
def mocks(tmp_path_factory):
    with contextlib.closing(MockCluster(tmp_path_factory.mktemp("moves"))) as cluster:
        yield cluster


def run_script(mocks, trial, proposal, state=None, **quirks):
    # Only a runbook has these two functions, which the shared ones name.
    check_powershell(
        f"{proposal.script}\nfunction Invoke-Runbook {{ }}\nfunction Invoke-Preflight {{ }}", trial.cluster.profile.name
    )
    mocks.begin(state or state_of(trial.cluster), proposal.script, trial.cluster.profile.name, **quirks)
    ran = mocks.run(as_file=True, SendBy=2**60)
    return script_result(ran.said + "\n", 1), ran.commands


def list_quirks(script):
    commands = ("Move-VMStorage", "Update-ClusterVirtualMachineConfiguration")
    reading = ("Get-VM", "Get-VHD", "Get-VMHardDiskDrive", "Get-VMSnapshot", "Get-CimInstance", "Test-Path")
    of_cluster = ("Get-ClusterResource", "Get-ClusterParameter", "Get-ClusterSharedVolume", "Invoke-Command")
    assert all(command in script for command in (*commands, *reading, *of_cluster))
    yield from ({"fails": command} for command in (*commands, *reading, *of_cluster))
    yield from ({"ignores": command, "keepsRole": True} for command in commands)
    yield from ({"cutAt": count} for count in (0, 1, 2))
    yield from ({"interruptAt": count} for count in (1, 2))
    yield {"crashesInMove": True}


@pytest.mark.slow
@in_powershell
@pytest.mark.parametrize("move", [WHOLE, ONE_DISK], ids=["whole", "one disk"])
def test_no_fault_loses_a_file_or_lets_the_script_report_success(begin, mocks, move):
    trial = begin(first=(TakeSnapshot(VM.id, "Before"),))
    proposal = trial.carried.prepare(move)
    for quirks in ({}, {"keepsRole": True}, *list_quirks(proposal.script)):
        result, commands = run_script(mocks, trial, proposal, **quirks)
        state = mocks.state()
        files = [drive["file"] for vm in state["vms"] for drive in vm["drives"]]
        assert {state["files"]["shared"].get(file) for file in files} == {"disk"}, quirks
        assert (state["harm"], commands.count("Move-VMStorage") <= 1) == ([], True), quirks
        is_whole = quirks in ({}, {"keepsRole": True})
        assert (result.end is ScriptEnd.FINISHED) is is_whole, (quirks, result)
        has_moved = state["vms"][VM.id]["drives"][0]["file"].startswith(proposal.goal.paths[0])
        if is_whole:
            assert (has_moved, state["staleRoles"]) == (True, {})
        if result.end is ScriptEnd.REFUSED:
            assert (has_moved, commands) == (False, []), quirks


@pytest.mark.slow
@in_powershell
def test_script_leaves_a_vm_whose_base_image_no_reading_has_shown(begin, mocks):
    trial = begin()
    state = state_of(trial.cluster)
    state["parents"][VM.disks[0].path] = "C:\\ClusterStorage\\Volume1\\image.vhdx"
    result, commands = run_script(mocks, trial, trial.carried.prepare(WHOLE), state)
    assert (result.end, commands, "builds on" in result.error) == (ScriptEnd.REFUSED, [], True)


@pytest.mark.slow
@in_powershell
def test_script_cancels_only_the_job_of_its_vm(begin, mocks):
    trial = begin()
    trial.simulated.apply(WHOLE)
    trial.carried.read()
    proposal = trial.carried.prepare(CancelStorageMigration(trial.carried.cluster.vms[VM.id].task))
    moves = [{"node": proposal.goal.node, "vm": vm} for vm in (TWINS.vms[0].guid, VM.guid)]
    assert run_script(mocks, trial, proposal, storageMoves=moves)[0].end is ScriptEnd.FINISHED
    assert [move.get("isCanceled") for move in mocks.state()["quirks"]["storageMoves"]] == [None, True]
    assert run_script(mocks, trial, proposal, storageMoves=moves, refusesCancel=True)[0].end is ScriptEnd.ERROR
    assert run_script(mocks, trial, proposal, storageMoves=moves[:1])[1] == []


@pytest.mark.slow
@in_powershell
def test_a_single_host_moves_files_without_winrm(begin, mocks):
    host = host_record(json.loads(json.dumps(server()).replace("millbrook.example", "site.invalid")))
    name = host.nodes[0].name
    trial = begin(host)
    proposal = trial.carried.prepare(MoveStorage(host.vms[1].id, to=0, folder="D:\\Moved"))
    result, commands = run_script(mocks, trial, proposal, state_of(trial.cluster) | {"runsOn": name}, ownHost=name)
    assert (result.end, result.error, commands) == (ScriptEnd.FINISHED, "", ["Move-VMStorage"])
    trial.carried.send(proposal)
    trial.succeed()
    assert trial.end().state is RealStepState.DONE
