"""The scripts of steps in a real PowerShell, on mocks whose VMs all have one name that looks like code."""

import contextlib
import queue
import tempfile

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.records.vm_settings import MemorySettings
from hvgui.cluster.records.vms import Priority, VmState
from hvgui.cluster.values.units import GIB
from hvgui.exchange.recording.step_records import StepCause
from hvgui.exchange.runbook.script import single_step_script
from hvgui.exchange.runbook.timed_commands import timed_jobs_in
from hvgui.real_cluster.practice.practice import SimulatedCluster
from hvgui.real_cluster.steps.senders import PowerShellSender
from hvgui.real_cluster.steps.step_process import ScriptEnd, StepProcesses, script_result
from hvgui.requests.failover.failover_policy import SetFailoverPolicy
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.nodes.pause_and_drain import DrainNode, PauseNode, ResumeNode
from hvgui.requests.storage.disks import AddDisks, NewDisk
from hvgui.requests.vms.lifecycle import StartVm
from hvgui.requests.vms.memory_and_processors import SetMemory
from hvgui.requests.vms.snapshots import TakeSnapshot
from tests.harness.engine.pool_labs import pool_record
from tests.harness.powershell.mock_cluster import PWSH, MockCluster, as_if_windows_powershell, mock_module
from tests.harness.powershell.mock_state import state_of
from tests.harness.powershell.program import WHY_NOT, command_with
from tests.harness.real_cluster.carried_cluster import CHECKPOINT_NAME, TWIN_NAME, CarriedCluster, twin_record
from tests.harness.real_cluster.faulty_steps import is_done, others_of
from tests.harness.real_cluster.scripted_steps import RealStepScript, ScriptedSender
from tests.harness.real_cluster.stepped_source import SteppedSource

pytestmark = [pytest.mark.slow, pytest.mark.skipif(not PWSH, reason=WHY_NOT)]


@pytest.fixture(scope="module")
def mocks(tmp_path_factory):
    with contextlib.closing(MockCluster(tmp_path_factory.mktemp("steps"))) as cluster:
        yield cluster


@pytest.fixture
def script(mocks):
    return RealStepScript(mocks)


@pytest.fixture
def carried(script, tmp_path):
    source = SteppedSource(SimulatedCluster(twin_record()))
    started = CarriedCluster(tmp_path / "cluster.hvrec", source, ScriptedSender(source, script))
    started.gate.allow(started.session.name)
    yield started
    started.session.close()


# The stories carry out the other kinds. These find a VM in different ways, or have a user's text.
@pytest.mark.parametrize("kind", ["live migrate", "cancel migration", "shut down", "checkpoint", "add disk", "import"])
def test_names_stay_text_and_only_the_chosen_vm_changes(carried, kind):
    proposal = carried.prepare(carried.ready_for(kind))
    others = others_of(kind, carried.simulated.world.cluster)
    carried.send(proposal)
    step = carried.settle()
    assert (step.end.cause, step.end.error) == (StepCause.CONFIRMED, "")
    assert is_done(kind, carried.simulated.world.cluster)
    assert others.items() <= others_of("import" if kind == "start" else kind, carried.simulated.world.cluster).items()


def test_script_times_a_fixed_disk(carried):
    carried.send(carried.prepare(AddDisks(1, (NewDisk(DiskKind.FIXED, "data", 2 * GIB, volume=0),))))
    end = carried.settle().end
    assert [end.timed_job] == list(timed_jobs_in(end.output))


@pytest.mark.parametrize(
    ("kind", "unseen", "reason"),
    [
        ("live migrate", LiveMigrate(1, 2), "is on HV03, not on HV01."),
        ("drain", PauseNode(2), "HV03 is Paused, not Up."),
        ("drain", SetFailoverPolicy(2, priority=Priority.LOW), "(2) would be saved"),
        ("resume", SetFailoverPolicy(2, priority=Priority.LOW), "(2) would be saved"),
        ("memory", SetMemory(1, MemorySettings(8 * GIB, 0, 20 * GIB, dynamic=True)), "Memory: Maximum is"),
        ("checkpoint", TakeSnapshot(1, CHECKPOINT_NAME), "The number of checkpoints"),
        ("add disk", AddDisks(1, (NewDisk(DiskKind.DYNAMIC, "other", GIB, 0),)), "is used by the disk"),
    ],
)
def test_a_change_that_no_reading_has_seen_keeps_the_command_unsent(carried, script, kind, unseen, reason):
    carried.send(carried.prepare(carried.ready_for(kind)))
    assert carried.simulated.apply(unseen).accepted
    carried.read(seconds=300)
    end = carried.gate.steps[0].end
    assert (end.cause, reason in end.error, script.commands) == (StepCause.NOT_SENT, True, [])


@pytest.mark.parametrize(
    ("kind", "quirks", "cause", "error"),
    [
        ("add disk", {"fails": "Add-VMHardDiskDrive"}, StepCause.ERROR, "Add-VMHardDiskDrive was refused."),
        ("start", {"ignores": "Start-VM"}, StepCause.WRONG_RESULT, f"{TWIN_NAME} (8) is Offline, not Online."),
        # Killed after the role was added, and before it has its priority and is started. No job shows its end.
        ("import", {"interruptAt": 5}, StepCause.STOPPED_WAITING, ""),
    ],
)
def test_a_step_that_goes_wrong_says_why(carried, script, kind, quirks, cause, error):
    script.quirks = quirks
    carried.send(carried.prepare(carried.ready_for(kind)))
    end = carried.settle().end
    assert (end.cause, end.error) == (cause, error)


def test_no_reason_advises_a_parameter_of_runbooks(carried, script):
    proposal, script.quirks = carried.prepare(DrainNode(2)), {"breaks": TWIN_NAME}
    result = script_result(script.run(proposal, proposal.request, carried.simulated.world.cluster, None).output, 1)
    assert result.end is ScriptEnd.UNVERIFIED
    assert result.error == f"{TWIN_NAME} (2) should be online but is Failed. Start it."


def test_a_script_that_begins_too_late_sends_nothing(carried, script):
    script.send_by_ms = 0
    carried.send(carried.prepare(carried.ready_for("shut down")))
    assert (carried.settle().result, script.commands) == (
        "Nothing was changed. The time to send this step is over.",
        [],
    )


@pytest.mark.parametrize(
    ("change", "reason"),
    [
        ({"hosts": ("OTHER",)}, "The steps use OTHER, which isn't a node of PRACTICE."),
        ({"before": ("Wait-For { throw 'Not yet.' } 5",)}, "Not yet."),
        ({"before": ("Wait-ByHand 'Ask.'",)}, "This step needs a person. Save it as a runbook instead."),
        ({"before": ('Write-Entry "`nhvgui-step sending"', "throw 'A name.'")}, "A name."),
    ],
)
def test_a_script_refuses_at_once_and_no_name_can_speak_for_it(carried, script, change, reason):
    proposal, cluster = carried.prepare(carried.ready_for("start")), carried.simulated.world.cluster
    text = single_step_script(cluster.name, replace(proposal.step, **change), {}, needs_old_module=False)
    output = script.run(replace(proposal, script=text), proposal.request, cluster, None).output
    result = script_result(output, 1)
    assert (result.end, result.error, script.commands) == (ScriptEnd.REFUSED, reason, [])
    assert "Waiting" not in output


def test_a_node_of_a_pool_is_drained_and_resumed(script, tmp_path):
    source = SteppedSource(SimulatedCluster(pool_record(3, vms=3)))
    carried = CarriedCluster(tmp_path / "pool.hvrec", source, ScriptedSender(source, script))
    with contextlib.closing(carried.session):
        carried.gate.allow(carried.session.name)
        for request in (DrainNode(1), ResumeNode(1)):
            carried.send(carried.prepare(request))
            assert carried.settle().result == "A poll has confirmed it."
            carried.session.source.read_fully()
            carried.read()
    assert "Clear-StorageMaintenance" in carried.gate.steps[1].sent.commands


def test_a_script_runs_as_a_file_in_a_process_of_its_own(carried, tmp_path, monkeypatch):
    monkeypatch.setattr(tempfile, "tempdir", str(tmp_path))
    proposal, cluster = carried.prepare(carried.ready_for("start")), carried.simulated.world.cluster
    state = state_of(cluster)
    state["quirks"]["ignores"] = "Start-VM"
    variables = mock_module(tmp_path, state, proposal.script, cluster.profile.name)
    command = command_with(variables)
    results = queue.SimpleQueue()
    with contextlib.closing(PowerShellSender(cluster.name, StepProcesses(lambda: command))) as sender:
        sender.send(replace(proposal, script=as_if_windows_powershell(proposal.script)), cluster.record(), results.put)
        result = results.get(timeout=120)
    assert (result.end, result.error) == (ScriptEnd.UNVERIFIED, f"{TWIN_NAME} (8) is Offline, not Online.")
    assert result.output == f"Waiting: {result.error}"


@pytest.mark.parametrize(
    ("before", "during", "end", "reason"),
    [
        ("", "$Real.vms[0].State = 'Off'", ScriptEnd.FINISHED, ""),
        ("", "$Real.nodes['HV03'].State = 'Up'", ScriptEnd.UNVERIFIED, "resumed during its drain"),
        ("$Real.vms[2].backingUp = $true", "", ScriptEnd.REFUSED, "is being backed up"),
        ("$Real.vms[2].role.parameters.DefaultMoveType = 1", "", ScriptEnd.REFUSED, "would be saved"),
        ("$Real.vmType.MoveTypeThreshold = 3001", "", ScriptEnd.REFUSED, "would be saved"),
    ],
)
def test_a_drain_minds_its_own_vms_and_no_others(carried, script, before, during, end, reason):
    proposal, cluster = carried.prepare(DrainNode(2)), carried.simulated.world.cluster
    step = replace(proposal.step, before=(before, *proposal.step.before), run=(*proposal.step.run, during))
    text = single_step_script(cluster.name, step, {}, needs_old_module=False)
    output = script.run(replace(proposal, script=text), proposal.request, cluster, None).output
    result = script_result(output, 1)
    assert (result.end, reason in result.error, "Waiting" in output) == (end, True, False), output


def test_a_failed_vm_is_started(script, tmp_path):
    record = twin_record()
    failed = replace(record.vms[0], state=VmState.CRITICAL, is_failed=True, failed_ns=0, assigned_bytes=0)
    source = SteppedSource(SimulatedCluster(replace(record, vms=(failed, *record.vms[1:]))))
    carried = CarriedCluster(tmp_path / "failed.hvrec", source, ScriptedSender(source, script))
    with contextlib.closing(carried.session):
        carried.gate.allow(carried.session.name)
        carried.send(carried.prepare(StartVm(0)))
        assert carried.settle().result == "A poll has confirmed it."


@pytest.mark.parametrize("kind", ["live migrate", "drain", "memory", "add disk", "import"])
def test_copied_commands_run_without_hvguis_functions(carried, tmp_path, kind):
    proposal = carried.prepare(carried.ready_for(kind))
    with contextlib.closing(MockCluster(tmp_path)) as fresh_console:
        pasted = replace(proposal, script=proposal.pasted)
        ran = RealStepScript(fresh_console).run(pasted, proposal.request, carried.simulated.world.cluster, None)
    (request,) = ran.requests
    carried.simulated.apply(request)
    carried.simulated.advance(600)
    assert is_done(kind, carried.simulated.world.cluster)


def test_script_reports_the_codes_and_words_of_inner_exceptions(carried, script):
    proposal = carried.prepare(LiveMigrate(1, 1))
    lines = (
        "$native = [ComponentModel.Win32Exception]::new(5035, 'Kein Netz.')",
        "$com = [Runtime.InteropServices.COMException]::new('Fehler.', $native)",
        "$wmi = [UnauthorizedAccessException]::new('Fehler.', $com) | Add-Member ErrorCode 32781 -PassThru",
        "throw [Management.Automation.ErrorRecord]::new($wmi, 'Failed,Move', 'InvalidResult', $null)",
    )
    failing = single_step_script(carried.session.name, replace(proposal.step, run=lines), {}, needs_old_module=False)
    ran = script.run(replace(proposal, script=failing), proposal.request, carried.simulated.world.cluster, None)
    result = script_result(ran.output, 1)
    assert (result.error, result.error_id, result.category) == ("Fehler. Kein Netz.", "Failed,Move", "InvalidResult")
    assert result.codes == (32781, 0x80004005, 0x800713AB)
    assert "hvgui-" not in result.output
