"""Every kind of step on the imperfect cluster: its three forms have the same guards, and its script keeps its word."""

import contextlib
import re
import uuid

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.values.units import GIB, nanoseconds
from hvgui.exchange.recording.step_records import RealStepKind as Kind
from hvgui.exchange.recording.step_records import ScriptEnd
from hvgui.exchange.runbook.steps.standalone import StandaloneSteps
from hvgui.lab.batch.runbook import replay_as_runbook
from hvgui.lab.file.reading import LoggedRequest
from hvgui.lab.messages.errors import LabError
from hvgui.real_cluster.following.moment_lab import world_of_moment
from hvgui.real_cluster.practice.imperfect import STOPPED_VM, UNREADABLE_VM
from hvgui.real_cluster.steps.confirmation.accepted_obstacles import UnacceptedObstaclesError
from hvgui.real_cluster.steps.step_process import script_result
from hvgui.requests.core.powershell import TIMED
from hvgui.requests.core.request_in_lab import RequestInLab
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.storage_migration import MoveStorage
from hvgui.requests.nodes.pause_and_drain import DrainNode, ResumeNode
from hvgui.requests.vms.create_and_delete import DeleteVm, NewVm
from hvgui.requests.vms.import_and_clone import ImportVm
from hvgui.requests.vms.lifecycle import TurnOffVm
from hvgui.requests.vms.snapshots import DeleteSnapshot
from tests.harness.powershell.mock_cluster import PWSH, MockCluster
from tests.harness.powershell.program import WHY_NOT
from tests.harness.real_cluster.harsh_cluster import SILENT_NODE, HarshCluster
from tests.harness.real_cluster.row_cases import CASES, RowCase

_ON_UNCLUSTERED_VM = (Kind.CONFIGURE_ROLE, Kind.START_ACTION)
_OTHER_FORMS = {
    Kind.CANCEL_MIGRATION: "A runbook and a copy have no job to cancel.",
    Kind.CANCEL_STORAGE_MOVE: "A runbook and a copy have no job to cancel.",
    Kind.REFRESH_ROLE: "Only a reading shows a stale role, so no lab has this request.",
}
_ONLY_IN_STEP = {
    r"\$acceptedObstacles = ": "Only a confirmation has check boxes. The other forms have Ignore.",
    r"\$script:createdId": "A runbook may be continued later, so it finds a new VM by its name.",
    r"Assert-NotResumed": "Only a followed cluster knows that somebody has resumed the node meanwhile.",
}
"""The lines by which the forms may differ, with the reasons."""


def _import(vm):
    disk = replace(vm.disks[0], name="system.vhdx", path=vm.disks[0].path.replace(vm.name, "NEW01"))
    adapters = tuple(replace(adapter, mac="") for adapter in vm.adapters)
    guest = replace(vm.guest, identity=vm.guid)
    copy = replace(vm, name="NEW01", role="", guid=str(uuid.UUID(int=7)), disks=(disk,), folders=(), guest=guest)
    return ImportVm(replace(copy, state=VmState.OFF, assigned_bytes=0, adapters=adapters))


def _case(request, *first):
    return RowCase(request, "", lambda *_: True, first)


_CASES = CASES | {
    Kind.MIGRATE: _case(lambda vm: LiveMigrate(vm.id, 1)),
    Kind.DRAIN: _case(lambda vm: DrainNode(vm.owner)),
    Kind.RESUME: _case(lambda _: ResumeNode(0, failback=True), lambda _: DrainNode(0)),
    Kind.IMPORT: _case(_import),
    Kind.NEW_VM: _case(lambda vm: NewVm("NEW01", str(uuid.UUID(int=8)), vm.owner, 2 * GIB, generation=2, volume=0)),
    Kind.DELETE_VM: _case(lambda vm: DeleteVm(vm.id), lambda vm: TurnOffVm(vm.id)),
    Kind.MOVE_STORAGE: _case(lambda vm: MoveStorage(vm.id, 1)),
}
_CAN_RUIN_OTHERS = (Kind.EXPAND_DISK, Kind.DELETE_CHECKPOINT, Kind.REVERT, Kind.APPLY_CHECKPOINT)
_NEED_ACCEPTING = {Kind.DRAIN: {"weak-drive"}} | {kind: {"unreadable-vm", "silent-node"} for kind in _CAN_RUIN_OTHERS}
"""No other step is held up by a trouble elsewhere."""
_AMONG_400_VMS = (Kind.MIGRATE, Kind.DRAIN, Kind.EXPAND_DISK, Kind.NEW_VM)
"""One step each that asks about its own VM, a node's VMs, the files of all VMs, and the names of all."""


@pytest.fixture(scope="module")
def mocks(tmp_path_factory):
    with contextlib.closing(MockCluster(tmp_path_factory.mktemp("harsh"))) as cluster:
        yield cluster


def _request(harsh, kind):
    name = "TEST05" if kind in _ON_UNCLUSTERED_VM else "APP01"
    for first in _CASES[kind].first:
        harsh.colleague(first(harsh.true_vm(name)))
    # A drain's VMs could go to the silent node, so its forecast is another matter.
    if kind not in (Kind.DRAIN, Kind.RESUME):
        harsh.silence(SILENT_NODE)
    return _CASES[kind].request(harsh.read_vm(name))


def _lines(step):
    return [line for line in (*step.before, *step.run) if not any(re.search(known, line) for known in _ONLY_IN_STEP)]


def test_every_kind_has_a_case_or_a_reason():
    assert {*_CASES, *_OTHER_FORMS} == set(Kind)


@pytest.mark.slow
@pytest.mark.skipif(not PWSH, reason=WHY_NOT)
@pytest.mark.parametrize("kind", _CASES, ids=lambda kind: kind.value)
def test_a_confirmed_step_holds_and_all_forms_have_its_guards(kind, mocks, tmp_path):
    with contextlib.closing(HarshCluster(tmp_path / "harsh.hvrec", is_large=kind in _AMONG_400_VMS)) as harsh:
        request = _request(harsh, kind)
        obstacles = ()
        try:
            proposal = harsh.prepare(request)
        except UnacceptedObstaclesError as refusal:
            obstacles = refusal.obstacles
            proposal = harsh.prepare(request, accepted_keys=[obstacle.key for obstacle in obstacles])
        assert {obstacle.code for obstacle in obstacles} == _NEED_ACCEPTING.get(kind, set())
        assert proposal.goal.kind is kind

        result = script_result(harsh.run(mocks, proposal), 1)
        assert (result.end, result.error) == (ScriptEnd.FINISHED, "")
        for obstacle in obstacles:
            without = replace(proposal, script=proposal.script.replace(obstacle.key, "another"))
            assert script_result(harsh.run(mocks, without), 1).end is ScriptEnd.REFUSED, obstacle

        last = harsh.session.follower.last
        world = world_of_moment(last.record, harsh.session.follower.clock.in_ns(last.reading.time_ms) // 10**9)
        logged = [LoggedRequest(1, world.now_ns, proposal.request)]
        (copied,) = StandaloneSteps(harsh.cluster).of([RequestInLab(proposal.request, Cluster(last.record))])
        (in_runbook,) = replay_as_runbook(world, logged, world.now_ns + nanoseconds(3600)).steps
        assert _lines(proposal.step) == _lines(copied) == _lines(in_runbook)
        if proposal.step.forecast.job_to_time is not None:
            assert any(line.endswith(TIMED) for line in proposal.step.run)

        # The practice cluster agrees with the script.
        harsh.send(proposal)
        assert len(harsh.applied) == 1, harsh.settle().result


@pytest.mark.slow
@pytest.mark.skipif(not PWSH, reason=WHY_NOT)
@pytest.mark.parametrize("trouble", ["long move", "backup"])
def test_work_on_the_node_refuses_its_drain_in_the_confirmation_as_in_the_script(trouble, mocks, tmp_path):
    with contextlib.closing(HarshCluster(tmp_path / "harsh.hvrec")) as harsh:
        keys = ["weak-drive|ZA3005"]
        proposal = harsh.prepare(DrainNode(0), accepted_keys=keys)
        vm = harsh.true_vm("APP01")
        if trouble == "backup":
            harsh.back_up(vm)
        else:
            assert harsh.simulated.apply(MoveStorage(vm.id, 1)).accepted
        assert script_result(harsh.run(mocks, proposal), 1).end is ScriptEnd.REFUSED
        harsh.send(proposal)
        assert not harsh.applied
        harsh.read()
        with pytest.raises(LabError, match="APP01"):
            harsh.prepare(DrainNode(0), accepted_keys=keys)


def _finds_users(harsh):
    harsh.colleague(CASES[Kind.CHECKPOINT].request(harsh.true_vm("APP01")))
    vm = harsh.read_vm("APP01")
    keys = [f"unreadable-vm|{harsh.read_vm(name).guid}" for name in (UNREADABLE_VM, STOPPED_VM)]
    return harsh.prepare(DeleteSnapshot(vm.id, vm.snapshots[0].id), accepted_keys=keys)


@pytest.mark.slow
@pytest.mark.skipif(not PWSH, reason=WHY_NOT)
def test_search_among_400_vms_may_take_long_but_a_gap_in_it_sends_nothing(mocks, tmp_path):
    with contextlib.closing(HarshCluster(tmp_path / "harsh.hvrec", is_large=True)) as harsh:
        proposal = _finds_users(harsh)
        # Without WMI's lists, each VM is asked apart.
        assert script_result(harsh.run(mocks, proposal, noSettingData=True), 1).end is ScriptEnd.FINISHED
        asleep = proposal.script.replace(
            "    Assert-OwnCheckpoints $vm", "$Real.seconds += 200; Assert-OwnCheckpoints $vm"
        )
        result = script_result(harsh.run(mocks, replace(proposal, script=asleep)), 1)
        assert (result.end, result.error) == (ScriptEnd.REFUSED, "The time to send this step is over.")


@pytest.mark.slow
@pytest.mark.skipif(not PWSH, reason=WHY_NOT)
def test_move_may_take_a_day_and_its_role_may_name_volumes_with_offsets(mocks, tmp_path):
    with contextlib.closing(HarshCluster(tmp_path / "harsh.hvrec")) as harsh:
        proposal = harsh.prepare(MoveStorage(harsh.read_vm("APP01").id, 1))
        output = harsh.run(mocks, proposal, moveSeconds=86_400, volumeOffset=":16777216")
        assert script_result(output, 1).end is ScriptEnd.FINISHED


@pytest.mark.slow
@pytest.mark.skipif(not PWSH, reason=WHY_NOT)
def test_failback_that_stalls_is_left_to_the_readings(mocks, tmp_path):
    with contextlib.closing(HarshCluster(tmp_path / "harsh.hvrec")) as harsh:
        proposal = harsh.prepare(_request(harsh, Kind.RESUME))
        stuck = "$Real.vms.Where({ $_.Name -eq 'APP01' })[0].isMoving = $true"
        output = harsh.run(mocks, proposal, meanwhile=stuck)
        assert script_result(output, 1).end is ScriptEnd.LOST
        assert "Nothing was canceled." in output
