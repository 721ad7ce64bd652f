"""Every row of the general step: through all that can happen to it, its permission, and in PowerShell."""

import contextlib
import json

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.protection import Replication, ReplicationRole
from hvgui.cluster.records.snapshots import CheckpointPurpose
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.results.assessment import Aspect
from hvgui.cluster.results.rating import Rating
from hvgui.exchange.recording.step_records import RealStepKind as Kind
from hvgui.exchange.recording.step_records import RealStepState, ScriptEnd, StepCause
from hvgui.lab.messages.errors import LabError
from hvgui.real_cluster.practice.definition import practice_record
from hvgui.real_cluster.practice.practice import SimulatedCluster
from hvgui.real_cluster.steps.confirmation.allowed import objections
from hvgui.real_cluster.steps.confirmation.permission import Permission
from hvgui.real_cluster.steps.kinds.vm_rows import ROWS
from hvgui.real_cluster.steps.senders import translate_request
from hvgui.real_cluster.steps.step_process import ScriptResult, script_result
from hvgui.requests.network.adapters import SetAdapter
from hvgui.requests.nodes.failures import CrashNode
from hvgui.requests.vms.lifecycle import ResetVm, StartVm
from hvgui.requests.vms.memory_and_processors import processors_of
from hvgui.requests.vms.restart_steps import Restart
from hvgui.requests.vms.snapshots import DeleteSnapshot
from tests.harness.inventories.one_host import host_record, server
from tests.harness.powershell.mock_cluster import PWSH, MockCluster
from tests.harness.powershell.mock_state import differences, state_of
from tests.harness.powershell.program import WHY_NOT
from tests.harness.real_cluster.carried_cluster import CarriedCluster, record_with_base_image_vm, twin_record
from tests.harness.real_cluster.row_cases import CASES, LOSING, VARIANTS, make_ready, vm_with
from tests.harness.real_cluster.stepped_source import SteppedSource

TWINS = twin_record()
GUID = TWINS.vms[1].guid
UNCLUSTERED = replace(
    TWINS, vms=tuple(replace(vm, highly_available=False) if vm.guid == GUID else vm for vm in TWINS.vms)
)
WITHOUT_ROLE = {
    Kind.START_ACTION: UNCLUSTERED,
    # The first VM's role has the name that they all have.
    Kind.CONFIGURE_ROLE: replace(UNCLUSTERED, vms=(replace(UNCLUSTERED.vms[0], role="First"), *UNCLUSTERED.vms[1:])),
}
ROWS_OF_HOST = [row for row in ROWS if row.code not in (Kind.CONFIGURE_ROLE, Kind.PRIORITY)]
FINISHED, DENIED = ScriptResult(ScriptEnd.FINISHED), ScriptResult(ScriptEnd.ERROR, "Access is denied.")


class Windows:
    """A sender whose scripts only work and end when the test says so. It outlives hvgui."""

    def __init__(self, simulated):
        self.simulated, self.sent, self.on_result = simulated, [], None

    def send(self, proposal, record, on_result):
        self.sent.append(translate_request(proposal.request, record, self.simulated.world.cluster))
        self.on_result = on_result

    def find(self, _step_id, on_result):
        self.on_result = on_result

    def close(self):
        self.on_result = None

    def work(self):
        assert self.simulated.apply(self.sent[-1]).accepted


class Trial:
    def __init__(self, path, kind, record=None, guid=GUID, *, may_lose=True, case=None):
        self.path, self.case, self.guid = path, case or CASES[kind], guid
        self.simulated = SimulatedCluster(record or WITHOUT_ROLE.get(kind, TWINS))
        make_ready(self.case, self.simulated, guid)
        self.old_vm, self.windows = self.vm, Windows(self.simulated)
        self.connect(may_lose=may_lose)

    def connect(self, *, may_lose=True):
        self.carried = CarriedCluster(self.path, SteppedSource(self.simulated), self.windows)
        self.carried.gate.allow(self.carried.session.name, may_lose=may_lose)

    def restart(self):
        self.carried.session.close()
        self.simulated.advance(5)
        self.connect()

    @property
    def vm(self):
        return vm_with(self.guid, self.simulated.world.cluster)

    @property
    def request(self):
        return self.case.request(vm_with(self.guid, self.carried.cluster))

    def settle(self):
        for _ in range(90):
            self.carried.read(seconds=30)
            steps = self.carried.gate.steps
            if steps[-1].state is RealStepState.DONE and not steps[-1].sent.place:
                assert self.case.has_result(self.vm, self.old_vm)
                assert self.case.has_result_beside(self.simulated.world.cluster)
            if not steps[-1].is_open:
                break
        return steps[-1]


@pytest.fixture
def begin(tmp_path):
    trials = []

    def begun(*arguments, **options):
        trials.append(Trial(tmp_path / f"{len(trials)}.hvrec", *arguments, **options))
        return trials[-1]

    yield begun
    for trial in trials:
        trial.carried.session.close()


def test_every_row_has_a_case():
    assert {row.code for row in ROWS} == set(CASES) - {Kind.COPY}


def succeed(trial):
    trial.windows.work()
    trial.windows.on_result(FINISHED)


def lose_connection(trial):
    trial.windows.work()
    trial.simulated.is_connected = False
    trial.windows.on_result(ScriptResult(ScriptEnd.ERROR, "The RPC server is unavailable."))
    trial.carried.read(2, 30)
    assert trial.carried.gate.steps[0].state is RealStepState.UNKNOWN
    trial.simulated.reconnect()


def restart(trial, *, works):
    if works:
        trial.windows.work()
    trial.restart()
    trial.windows.on_result(ScriptResult(ScriptEnd.LOST))


FATES = {
    "success": (succeed, StepCause.CONFIRMED),
    "refusal": (lambda trial: trial.windows.on_result(DENIED), StepCause.ERROR),
    "no effect": (lambda trial: trial.windows.on_result(FINISHED), StepCause.NO_EFFECT),
    "lost connection": (lose_connection, None),
    "restart after": (lambda trial: restart(trial, works=True), StepCause.CONFIRMED),
    "restart before": (lambda trial: restart(trial, works=False), StepCause.NO_EFFECT),
}
ONE_HARMLESS_COMMAND = (Kind.START, Kind.SHUT_DOWN, Kind.SAVE, Kind.PAUSE, Kind.RESUME_VM, Kind.CHECKPOINT)
ONE_HARMLESS_COMMAND += (Kind.NOTES, Kind.PRIORITY, Kind.EXPAND_DISK, Kind.INSERT_ISO, Kind.EJECT_ISO, Kind.RENAME)
ONE_HARMLESS_COMMAND += (Kind.BOOT_ORDER, Kind.CHECKPOINT_TYPE)
REFRESHING = (Kind.MEMORY, Kind.PROCESSORS, Kind.ADAPTER, Kind.ADD_ADAPTER, Kind.REMOVE_ADAPTER)
REFRESHING += (Kind.REVERT, Kind.APPLY_CHECKPOINT)


@pytest.mark.slow
@pytest.mark.parametrize("code", [kind.value for kind in CASES])
def test_no_row_is_done_without_its_result_or_sent_twice(begin, code):
    kind = Kind(code)
    for name, (happen, cause) in FATES.items():
        trial = begin(kind)
        trial.carried.send(trial.carried.prepare(trial.request))
        happen(trial)
        step = trial.settle()
        is_overruled = kind in (*ONE_HARMLESS_COMMAND, *WITHOUT_ROLE)
        expected = cause or (StepCause.CONFIRMED if is_overruled else StepCause.ERROR)
        if kind is Kind.COPY and name == "restart before":
            expected = StepCause.STOPPED_WAITING  # Its lost script may still be copying, which no job shows.
        assert (step.sent.goal.kind, step.end.cause, len(trial.windows.sent)) == (kind, expected, 1), name
        assert step.end.shows_result is (cause is None and not is_overruled), name
    trial = begin(kind)
    proposal = trial.carried.prepare(trial.request)
    trial.simulated.apply(trial.case.request(trial.vm))
    trial.carried.source.read_fully()
    trial.carried.read()
    with pytest.raises(LabError):
        trial.carried.send(proposal)
    assert trial.windows.sent == []


@pytest.mark.slow
@pytest.mark.parametrize("kind", LOSING)
def test_nothing_is_lost_with_the_second_box_clear(begin, kind):
    trial = begin(kind)
    carried = trial.carried
    proposal = carried.prepare(trial.request)
    assert trial.vm.name in proposal.loss
    assert not any("Get-ClusterGroup" in line for line in proposal.step.before), "A role is found by its name."
    carried.gate.allow(carried.session.name)
    for attempt in (lambda: carried.send(proposal), lambda: carried.prepare(trial.request)):
        with pytest.raises(LabError, match="its check box"):
            attempt()
    assert (trial.windows.sent, carried.gate.steps) == ([], ())
    # Its commands give it away, even if its row should deny that it loses something.
    disguised = replace(proposal, goal=replace(proposal.goal, kind=Kind.PAUSE), loss="", forecast=None)
    assert Permission().why_not(disguised)
    assert Permission().why_not(replace(disguised, step=replace(proposal.step, run=()), followers=(disguised,)))
    assert not Permission().why_not(replace(disguised, step=replace(proposal.step, run=("Suspend-VM",))))


def test_a_step_needs_a_permission_that_covers_it_and_can_be_withheld(begin):
    trial = begin(Kind.PAUSE)
    gate = trial.carried.gate
    gate.allow(trial.carried.session.name, covers=lambda goal: goal.vm == "another")
    with pytest.raises(LabError, match="doesn't cover"):
        trial.carried.prepare(trial.request)
    gate.withheld = {Kind.PAUSE: "It went differently."}
    with pytest.raises(LabError, match="went differently"):
        trial.carried.prepare(trial.request)


@pytest.mark.parametrize("kind", LOSING)
def test_nothing_is_lost_that_a_backup_or_replica_is_in_charge_of(kind):
    simulated = SimulatedCluster(TWINS)
    make_ready(CASES[kind], simulated, GUID)
    vm = vm_with(GUID, simulated.world.cluster)

    def codes(purpose=CheckpointPurpose.STANDARD, **protection):
        checkpoints = tuple(replace(one, guid=f"id {one.id}", purpose=purpose) for one in vm.snapshots)
        cluster = Cluster(simulated.world.cluster.record())
        cluster.put(replace(vm, snapshots=checkpoints, protection=replace(vm.protection, **protection)))
        return [problem.code for problem in objections(CASES[kind].request(vm), cluster)]

    assert (codes(), codes(is_backing_up=True)) == ([], ["backing-up"])
    assert codes(replication=Replication(ReplicationRole.REPLICA)) == ["replica"]
    if vm.snapshots:
        assert codes(CheckpointPurpose.BACKUP) == codes(CheckpointPurpose.RECOVERY_POINT) == ["foreign-checkpoint"]
        assert codes(None) == ["unread"]


def test_a_checkpoint_keeps_its_number_when_an_older_one_is_deleted(begin):
    trial = begin(Kind.DELETE_CHECKPOINT)
    request = trial.request
    meant = request.found(trial.carried.cluster).guid
    trial.simulated.apply(DeleteSnapshot(trial.vm.id, trial.vm.snapshots[0].id))
    trial.carried.source.read_fully()
    trial.carried.read(seconds=300)
    assert request.found(trial.carried.cluster).guid == meant


def test_a_reset_that_no_uptime_could_show_isnt_sent(begin):
    trial = begin(Kind.RESET)
    trial.simulated.apply(ResetVm(trial.vm.id))
    with pytest.raises(LabError, match="just started"):
        trial.carried.prepare(trial.request)


@pytest.mark.slow(but=["*RESET"])
@pytest.mark.parametrize("kind", [kind for kind in LOSING if kind is not Kind.REMOVE_ADAPTER])  # Its VM is off.
def test_nothing_is_lost_after_a_colleague_has_reset_the_vm(begin, kind):
    trial = begin(kind)
    proposal = trial.carried.prepare(trial.request)
    trial.simulated.apply(ResetVm(trial.vm.id))
    trial.carried.read(2, seconds=40)
    with pytest.raises(LabError, match="has been restarted"):
        trial.carried.send(proposal)
    assert trial.windows.sent == []


@pytest.mark.slow
@pytest.mark.parametrize("isolated_seconds", [30, 200])
def test_a_step_is_not_blamed_for_the_vms_of_an_isolated_node(begin, isolated_seconds):
    trial = begin(Kind.EJECT_ISO)
    trial.simulated.apply(CrashNode(2))
    trial.carried.read(isolated_seconds // 10, seconds=10)
    assert trial.carried.cluster.nodes[2].state is NodeState.ISOLATED
    proposal = trial.carried.prepare(trial.request)
    assert not proposal.forecast.consequences.about(Aspect.UNAVAILABLE)
    assert proposal.afterward.rating is not Rating.GOOD


def change_and_read(trial, **changes):
    """Give the simulation's VM what no request can, and let hvgui read it."""
    trial.simulated.world.cluster.put(replace(trial.vm, **changes))
    trial.carried.source.read_fully()
    trial.carried.read()


def with_backup_checkpoint(vm, place):
    checkpoints = list(vm.snapshots)
    checkpoints[place] = replace(checkpoints[place], purpose=CheckpointPurpose.BACKUP)
    return tuple(checkpoints)


def test_backups_checkpoint_as_the_base_warns_in_a_lab_and_stops_a_real_apply(begin):
    trial = begin(Kind.APPLY_CHECKPOINT)
    change_and_read(trial, snapshots=with_backup_checkpoint(trial.vm, -1))
    cluster = trial.carried.cluster
    for request in (trial.request, replace(trial.request, takes_first=True)):
        assert not request.refusals(cluster)
        assert "backup-base" in [problem.code for problem in request.check(cluster)]
        assert [problem.code for problem in objections(request, cluster)] == ["backup-base"]


@pytest.mark.slow
def test_return_to_a_checkpoint_warns_of_whom_else_it_concerns(begin):
    trial = begin(Kind.REVERT)
    vm = trial.vm

    def warnings():
        remarks = " ".join(trial.carried.prepare(trial.request).step.remarks)
        return [word for word in ("domain controller", "resynchronized", "backup") if word in remarks]

    assert warnings() == []
    change_and_read(trial, name="CORP-DC", snapshots=with_backup_checkpoint(vm, 0))
    assert warnings() == ["domain controller", "backup"]
    replicated = replace(vm.protection, replication=Replication(ReplicationRole.PRIMARY))
    change_and_read(trial, name=vm.name, snapshots=vm.snapshots, protection=replicated)
    assert warnings() == ["resynchronized"]


@pytest.mark.slow
def test_subtree_is_named_whole_and_kept_if_a_backup_owns_a_part(begin):
    kind, case = VARIANTS["delete a branch"]
    trial = begin(kind, case=case)
    change_and_read(trial, snapshots=with_backup_checkpoint(trial.vm, 3))
    proposal = trial.carried.prepare(trial.request)
    assert "loses 2 checkpoints: 'Twin' and 'Twin'." in proposal.loss
    assert "backup" in proposal.step.remarks[0]
    change_and_read(trial, snapshots=with_backup_checkpoint(trial.vm, 2))
    assert [problem.code for problem in objections(trial.request, trial.carried.cluster)] == ["foreign-checkpoint"]


@pytest.mark.slow
def test_subtree_is_not_done_if_only_its_root_is_gone(begin):
    kind, case = VARIANTS["delete a branch"]
    trial = begin(kind, case=case)
    trial.carried.send(trial.carried.prepare(trial.request))
    assert trial.simulated.apply(replace(trial.windows.sent[0], subtree=False)).accepted
    trial.windows.on_result(FINISHED)
    assert trial.settle().end.cause is StepCause.NO_EFFECT


@pytest.mark.parametrize("mode", ["trunk_vlans", "private_vlans"])
def test_trunk_or_private_vlan_stays_a_runbook(begin, mode):
    trial = begin(Kind.ADAPTER)
    change_and_read(trial, reported=replace(trial.vm.reported, **{mode: ((10, 20),)}))
    for request in (trial.request, replace(trial.request, vlan=None, switch="")):
        assert [problem.code for problem in objections(request, trial.carried.cluster)] == ["runbook-only"]


def test_an_adapter_is_never_on_the_new_switch_with_the_old_vlan():
    lines = SetAdapter(1, switch="Other", vlan=30).statements(Cluster(TWINS)).splitlines()
    cmdlets = [line.rpartition("| ")[2].split()[0] for line in lines]
    assert cmdlets == ["Disconnect-VMNetworkAdapter", "Set-VMNetworkAdapterVlan", "Connect-VMNetworkAdapter"]


INTERRUPTIONS = {
    "none": lambda _trial: None,
    "read only": lambda trial: (trial.carried.gate.forbid(), trial.carried.gate.allow(trial.carried.session.name)),
    "missed poll": lambda trial: (
        setattr(trial.simulated, "is_connected", False),
        trial.carried.read(),
        trial.simulated.reconnect(),
    ),
    "restart": lambda trial: (trial.restart(), trial.windows.on_result(FINISHED)),
    "colleague": lambda trial: (
        trial.simulated.advance(120),
        trial.simulated.apply(replace(processors_of(trial.vm), vcpus=1)),
    ),
    "failure": lambda _trial: None,
}


@pytest.mark.slow
@pytest.mark.parametrize("interruption", INTERRUPTIONS)
def test_shut_down_and_change_only_goes_on_while_all_is_as_confirmed(begin, interruption):
    trial = begin(Kind.SHUT_DOWN)
    requests = Restart(1, [replace(processors_of(trial.carried.cluster.vms[1]), vcpus=3)]).steps
    trial.carried.send(trial.carried.prepare(requests))
    succeed(trial)
    INTERRUPTIONS[interruption](trial)
    answered = 1
    for _ in range(30):
        trial.carried.read(seconds=10)
        if len(trial.windows.sent) > answered:
            answered += 1
            assert all(step.state is RealStepState.DONE for step in trial.carried.gate.steps[:-1])
            trial.windows.on_result(DENIED) if interruption == "failure" else succeed(trial)
    last = trial.carried.gate.steps[-1]
    assert answered == {"none": 3, "missed poll": 3, "failure": 2}.get(interruption, 1), last.result
    if interruption in ("none", "missed poll"):
        assert (last.state, last.offers_start, trial.vm.vcpus) == (RealStepState.DONE, False, 3)
        assert all(step.sent.title in last.result for step in trial.carried.gate.steps[:2])
    else:
        assert (last.offers_start, last.sequence_break.vm_state) == (True, VmState.OFF)
        assert last.result.endswith("was left off.")
        assert trial.carried.prepare(StartVm(1)).goal.kind is Kind.START


@pytest.mark.slow
@pytest.mark.parametrize("order", [1, -1])
def test_several_checkpoints_are_deleted_with_one_confirmation(begin, order):
    trial = begin(Kind.DELETE_CHECKPOINT)
    checkpoints = trial.carried.cluster.vms[1].snapshots[::order]
    trial.carried.send(trial.carried.prepare(tuple(DeleteSnapshot(1, checkpoint.id) for checkpoint in checkpoints)))
    for count in (1, 2):
        assert len(trial.windows.sent) == count, trial.carried.gate.steps[-1].result
        succeed(trial)
        trial.carried.read(6, seconds=30)
        assert trial.carried.gate.steps[count - 1].state is RealStepState.DONE
    assert trial.vm.snapshots == ()


@pytest.mark.slow
@pytest.mark.parametrize("kind", CASES)
def test_every_row_runs_on_the_practice_cluster(begin, kind):
    record = practice_record()
    name = "TEST05" if kind in WITHOUT_ROLE else "TEST01"
    trial = begin(kind, record, next(vm.guid for vm in record.vms if vm.name == name))
    trial.carried.send(trial.carried.prepare(trial.request))
    succeed(trial)
    assert trial.settle().state is RealStepState.DONE


@pytest.fixture(scope="module")
def mocks(tmp_path_factory):
    with contextlib.closing(MockCluster(tmp_path_factory.mktemp("rows"))) as cluster:
        yield cluster


@pytest.mark.slow
@pytest.mark.skipif(not PWSH, reason=WHY_NOT)
@pytest.mark.parametrize(
    ("kind", "case", "is_host"),
    [
        *(pytest.param(row.code, None, False, id=row.code.value) for row in ROWS),
        *(pytest.param(kind, case, False, id=f"variant: {name}") for name, (kind, case) in VARIANTS.items()),
        # Last, because the mocks are defined anew whenever the release of Windows changes.
        *(pytest.param(row.code, None, True, id=f"{row.code.value} on a host") for row in ROWS_OF_HOST),
    ],
)
def test_every_row_does_in_powershell_what_it_does_in_the_lab(begin, mocks, kind, case, is_host):
    inventory = json.loads(json.dumps(server()).replace("millbrook.example", "site.invalid"))
    inventory["vms"][1] |= {"BootOrder": ["HardDiskDrive", "Network"], "CheckpointType": "Production"}
    host = host_record(inventory)
    trial = begin(kind, host, host.vms[1].guid) if is_host else begin(kind, case=case)
    proposal = trial.carried.prepare(trial.request)
    cluster = trial.simulated.world.cluster
    quirks = {"ownHost": host.nodes[0].name} if is_host else {}

    def run(state=None, **more):
        state = (state or state_of(cluster)) | {"runsOn": quirks.get("ownHost", "PC")}
        mocks.begin(state, proposal.script, cluster.profile.name, **quirks, **more)
        ran = mocks.run(as_file=True, SendBy=2**60)
        return script_result(ran.said + "\n", 1), ran.commands

    if cmdlet := trial.case.cmdlet:
        is_firmware = kind is Kind.BOOT_ORDER and trial.vm.generation == 2
        assert run(ignores="Set-VMFirmware" if is_firmware else cmdlet)[0].end in (
            ScriptEnd.UNVERIFIED,
            ScriptEnd.ERROR,
        )
    result, commands = run()
    assert (result.end, result.error) == (ScriptEnd.FINISHED, "")
    is_refreshed = kind in REFRESHING and trial.vm.highly_available
    assert (commands[-1:] == ["Update-ClusterVirtualMachineConfiguration"]) is is_refreshed
    real = mocks.state()
    # New settings call for a second forecast, which has to give the same commands.
    trial.carried.source.read_fully()
    trial.carried.read()
    trial.carried.send(proposal)
    succeed(trial)
    assert trial.settle().state is RealStepState.DONE
    assert differences(real, state_of(cluster)) == {}
    # For a script that was made before it, that was a colleague's change which no reading has shown.
    result, commands = run(real)
    assert (result.end, commands) == (ScriptEnd.REFUSED, [])


@pytest.mark.slow
@pytest.mark.skipif(not PWSH, reason=WHY_NOT)
def test_script_leaves_an_adapter_that_has_become_a_trunk(begin, mocks):
    trial = begin(Kind.ADAPTER)
    script = trial.carried.prepare(trial.request).script
    state = state_of(trial.simulated.world.cluster)
    state["vms"][1]["adapters"][0]["isTrunk"] = True
    mocks.begin(state, script, TWINS.profile.name)
    ran = mocks.run(as_file=True, SendBy=2**60)
    assert ran.commands == []
    assert "is 'Trunk'" in ran.said


@pytest.mark.slow
def test_start_that_ruins_another_vm_needs_the_second_box(tmp_path):
    record, gold, kid = record_with_base_image_vm()
    carried = CarriedCluster(tmp_path / "a.hvrec", SteppedSource(SimulatedCluster(record)))
    with contextlib.closing(carried.session):
        carried.read(2)
        ids = {vm.name: vm.id for vm in carried.cluster.vms.values()}
        carried.gate.allow(carried.session.name)
        assert not carried.prepare(StartVm(ids[kid.name])).loss
        with pytest.raises(LabError, match="its check box"):
            carried.prepare(StartVm(ids[gold.name]))
        carried.gate.allow(carried.session.name, may_lose=True)
        proposal = carried.prepare(StartVm(ids[gold.name]))
    assert kid.name in proposal.loss
    assert proposal.way_back == "What is lost can't be brought back."
    assert f"$acceptedObstacles = @('ruined-vm|{kid.guid}')".lower() in proposal.script.lower()
