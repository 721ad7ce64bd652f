"""What Copy PowerShell gives is one block with the guards of a runbook, and a console stops at the first that fails."""

import os
import re
import subprocess
from pathlib import Path

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.settings import Unmovable
from hvgui.cluster.records.storage import Controller
from hvgui.cluster.values.units import GIB
from hvgui.exchange.runbook.clipboard_script import copied_requests
from hvgui.exchange.runbook.core.plan import code_of
from hvgui.exchange.runbook.steps.request_steps import step_of
from hvgui.exchange.runbook.steps.standalone import StandaloneSteps
from hvgui.requests.catalogue import REQUEST_TYPES
from hvgui.requests.core.cmdlet_modules import qualified
from hvgui.requests.core.console import is_block, statement_count, with_typable_literals
from hvgui.requests.core.powershell import quoted
from hvgui.requests.core.request import Request
from hvgui.requests.core.request_in_lab import RequestInLab, requests_in_lab
from hvgui.requests.failover.quorum import SetNodeVote
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.nodes.maintenance import PatchNodes, UpdateFunctionalLevel
from hvgui.requests.nodes.pause_and_drain import DrainNode, PauseNode
from hvgui.requests.nodes.shutdown import ShutDownCluster, ShutDownNode, StartCluster
from hvgui.requests.storage.disks import RemoveDisk
from hvgui.requests.storage.expand_disk import ExpandDisk
from hvgui.requests.vms.create_and_delete import NewVm
from hvgui.requests.vms.import_and_clone import CloneVm, ImportVm, RecordExport
from hvgui.requests.vms.lifecycle import ShutDownVm, StartVm
from hvgui.requests.vms.settings import SetNotes
from hvgui.requests.vms.snapshots import TakeSnapshot
from tests.harness.clusters.small_cluster import small_record
from tests.harness.engine.engine_world import NODE1, NODE2, NODE3
from tests.harness.engine.storage_labs import VOLUME1
from tests.harness.inventories.collector_runs import needs_powershell
from tests.harness.powershell.checker import check_powershell
from tests.harness.powershell.mock_cluster import MockCluster, as_if_windows_powershell, mock_module
from tests.harness.powershell.mock_state import state_of
from tests.harness.powershell.program import COMMAND, MODULES, isolated
from tests.harness.request_cases.every_request import ONE_OF_EACH
from tests.harness.runbooks.pasted_text import ANSWERS, FAILS, copied, real_state, step_lines, with_switchable_guards
from tests.harness.runbooks.runbook_cases import CASES, MANUAL_CASES, NEW_ID, OLD, Case, with_vm
from tests.harness.runbooks.runbook_labs import OFF, RUNS, lab_after, record_of, rehearsed

_DATA = (Controller.SCSI, 0, 0)
_EXPAND = ExpandDisk(RUNS, _DATA, 5 * GIB)
_ALL_CASES = (*CASES, *MANUAL_CASES)
_SETS_PROPERTY = re.compile(r"(?m)^(\(.*\)|\$\w+)\.\w+ = ")
_NOT_READ_BACK: dict[type[Request], str] = {
    TakeSnapshot: "Without a name, it's named after the time at which the block runs.",
    RecordExport: "It changes nothing in the cluster.",
    UpdateFunctionalLevel: "The engine works out the new level.",
}
_CLEANS_UP = {"Remove-VM", "Remove-Item"}
"""An import removes the planned VM and the temporary export that it has made itself."""


def _name(case: Case) -> str:
    return f"{case.request.__struct_config__.tag}-{case.profile}"


def _imported(case: Case) -> Cluster:
    return lab_after(replace(case.record(), collected="2026-12-20T10:00+00:00"), case.given).world.cluster


def _cases_of(kind: type[Request]) -> list[tuple[Request, Cluster, str]]:
    """Return the first case of a kind for each release, with what a person does in it."""
    if not kind.purpose.is_step:
        cluster = Cluster(replace(small_record(), collected="2026-12-20T10:00+00:00"))
        return [(request, cluster, "") for request in ONE_OF_EACH if type(request) is kind][:1]
    by_release = {case.profile: case for case in reversed(_ALL_CASES) if type(case.request) is kind}
    return [(case.request, _imported(case), case.by_hand) for case in by_release.values()]


def _after_failure(commands: list[str], request: Request) -> list[str]:
    later = commands[commands.index(FAILS) + 1 :] if FAILS in commands else []
    if isinstance(request, ImportVm | CloneVm):
        return [command for command in later if command not in _CLEANS_UP]
    return later


# In a console


@pytest.mark.slow
@pytest.mark.parametrize("tag", REQUEST_TYPES)
def test_nothing_is_changed_after_a_guard_that_fails(tag: str, real: MockCluster) -> None:
    cases = _cases_of(REQUEST_TYPES[tag])
    assert cases, "Add a case to tests/harness/runbooks/runbook_cases.py."
    for request, cluster, by_hand in cases:
        text = copied(cluster, request)
        if not statement_count(text):
            continue
        switchable, count = with_switchable_guards(text)
        real.begin(real_state(cluster, request), text, cluster.profile.name, answers=ANSWERS, byHand=by_hand)
        *failed, passed = real.paste(switchable, [*range(1, count + 1), 0])
        for number, run in enumerate(failed, start=1):
            assert _after_failure(run.commands, request) == [], f"Guard {number} of:\n{switchable}"
            assert bool(run.errors) or FAILS not in run.commands
        assert passed.leftovers == []
        if request.purpose.is_step:
            assert passed.errors == [], text
            assert passed.commands or passed.said or _SETS_PROPERTY.search("\n".join(step_lines(text)))
            # Only a guard in a loop that waits may never be reached.
            assert sum(FAILS not in run.commands for run in failed) <= text.count("while (")


@pytest.mark.slow
def test_console_goes_on_after_a_guard_of_separate_statements(real: MockCluster) -> None:
    """So the test above would notice if they came back."""
    cluster = Cluster(record_of())
    lines = [qualified(line) for line in _EXPAND.statements(cluster).splitlines()]
    switchable, count = with_switchable_guards("\n".join(lines))
    real.begin(state_of(cluster), switchable, cluster.profile.name)
    *failed, passed = real.paste(switchable, [*range(1, count + 1), 0])
    assert [_after_failure(run.commands, _EXPAND) for run in failed] == [["Resize-VHD"]] * 2
    assert {"vm", "drive"} <= set(passed.leftovers)


@pytest.mark.slow
@needs_powershell
def test_powershell_itself_reads_the_block_to_its_end_before_it_runs_any_of_it(tmp_path: Path) -> None:
    cluster = Cluster(record_of())
    text = as_if_windows_powershell(copied(cluster, _EXPAND))
    state = state_of(cluster)
    state["vms"][0]["checkpoints"] = [{"Id": 1, "Name": "New", "hardware": {"files": []}}]
    variables = os.environ | isolated(mock_module(tmp_path, state, text, cluster.profile.name))
    typed = f'Import-Module FailoverClusters\n{text}\n\n"Changes: $($Log.Count), VM: $([bool] $vm)"\n'
    ended = subprocess.run(
        [*COMMAND, "-Command", "-"], input=typed.encode(), env=variables, capture_output=True, timeout=300, check=False
    )
    assert b"has checkpoints" in ended.stderr
    assert b"Changes: 0, VM: False" in ended.stdout


@pytest.mark.slow
def test_error_of_a_module_stops_the_block_although_it_throws_nothing(real: MockCluster) -> None:
    cluster = Cluster(record_of())
    text = copied(cluster, PauseNode(NODE1), PauseNode(NODE2))
    real.begin(state_of(cluster), text, cluster.profile.name, complains="Suspend-ClusterNode")
    (run,) = real.paste(text)
    assert (run.commands, run.errors) == (["Suspend-ClusterNode"], ["Suspend-ClusterNode has a complaint."])


@pytest.mark.slow
@pytest.mark.parametrize(
    "notes", ["Two\n\nlines\twith a tab", "\u2018$(a)\u2019 \u2013 `\"#' \u201c\u00e4\U0001f600\u201d"]
)
def test_text_arrives_as_it_is_without_characters_that_a_console_takes_for_keys(notes: str, real: MockCluster) -> None:
    cluster = Cluster(record_of())
    text = copied(cluster, SetNotes(OFF, notes))
    assert all(line.strip() and re.fullmatch("[ -~\u00e4]*", line) for line in text.split("\n"))
    real.begin(state_of(cluster), text, cluster.profile.name)
    assert real.paste(text)[0].errors == []
    assert real.state()["vms"][OFF]["Notes"] == notes


@pytest.mark.slow
def test_requests_on_one_vm_are_all_checked_before_the_first(real: MockCluster) -> None:
    cluster = Cluster(record_of())
    text = copied(cluster, RemoveDisk(OFF, _DATA), SetNotes(RUNS, "a"), RemoveDisk(OFF, (Controller.IDE, 0, 0)))
    real.begin(state_of(cluster), text, cluster.profile.name)
    assert real.paste(text)[0].commands == ["Remove-VMHardDiskDrive", "Set-VM", "Remove-VMHardDiskDrive"]
    real.begin(state_of(cluster), text, cluster.profile.name)
    real.do("$Real.vms[1].drives[0].file = 'C:\\ClusterStorage\\Volume1\\other.vhdx'")
    assert real.paste(text)[0].commands == []


@pytest.mark.slow
def test_second_drain_is_checked_after_the_first_and_no_drain_resumes_the_pause_of_somebody_else(
    real: MockCluster,
) -> None:
    cluster = Cluster(record_of())
    text = copied(cluster, DrainNode(NODE1), DrainNode(NODE2))
    assert "Assert-Room -For 'NODE2' -On 'NODE3'" in step_lines(text)
    real.begin(state_of(cluster), text, cluster.profile.name)
    assert real.paste(text)[0].commands == ["Suspend-ClusterNode"] * 2
    (again,) = real.paste(text)
    assert (again.commands, again.errors) == ([], ["NODE1 is Paused, not Up."])


@pytest.mark.slow
def test_history_is_copied_as_one_block_whose_steps_build_on_each_other(real: MockCluster) -> None:
    new_vm = NewVm("New", NEW_ID, NODE2, size_bytes=GIB, volume=VOLUME1)
    created = lab_after(record_of(), (new_vm,)).world.cluster.last_vm_id
    requests = (new_vm, StartVm(created), ShutDownVm(RUNS), DrainNode(NODE2), LiveMigrate(created, NODE3))
    history = [
        RequestInLab(request, lab_after(record_of(), requests[:position]).world.cluster)
        for position, request in enumerate(requests)
    ]
    text = copied_requests(history)
    assert NEW_ID not in text
    real.begin(state_of(history[0].cluster), text, "2025")
    (run,) = real.paste(text)
    assert run.errors == []
    assert run.commands[-4:] == ["Start-VM", "Stop-VM", "Suspend-ClusterNode", "Move-ClusterVirtualMachineRole"]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("trouble", "error"),
    [
        pytest.param("$PSVersionTable.PSVersion = [version] '7.4'", "Windows PowerShell", id="7"),
        pytest.param("$Real.updater = @{ isRunning = $true }", "Cluster-Aware Updating is updating", id="updater"),
        ("$Real.quirks.noDcom = 'NODE1'", "DCOM"),
        ("$Real.vms[0].role.possible = @('NODE1')", "can't leave NODE1"),
    ],
)
def test_copy_has_the_first_checks_that_concern_it(trouble: str, error: str, real: MockCluster) -> None:
    cluster = Cluster(record_of())
    text = copied(cluster, ShutDownNode(NODE1))
    real.begin(state_of(cluster), text, cluster.profile.name)
    real.do(trouble)
    (run,) = real.paste(text)
    assert run.commands == []
    assert error in run.errors[0]
    assert "Assert-Dcom" not in copied(cluster, SetNotes(RUNS, "Stop-Computer"))


@pytest.mark.slow
def test_copy_notices_every_property_that_was_not_set(real: MockCluster) -> None:
    for case in (case for case in CASES if case.profile == "2025"):
        cluster = _imported(case)
        if _SETS_PROPERTY.search(case.request.statements(cluster)):
            text = copied(cluster, case.request)
            real.begin(state_of(cluster), text, cluster.profile.name, ignores="assignment")
            assert "', not '" in "".join(real.paste(text)[0].errors), _name(case)


def test_block_for_another_window_names_its_cluster_and_stops_at_an_error(real: MockCluster) -> None:
    rehearsal = rehearsed(record_of(domain="corp.example"), ShutDownCluster())
    block = rehearsal.runbook.steps[0].instructions[-1]
    assert "Stop-Cluster -Cluster 'TEST.corp.example' " in block
    real.begin(rehearsal.before, rehearsal.script, rehearsal.profile, fails="Stop-Cluster", skipsPreflight=True)
    (run,) = real.paste(block)
    assert (run.errors, run.commands) == (["Stop-Cluster was refused."], ["Stop-Cluster"])
    assert "whatever -Cluster says" in real.run(Cluster="OTHER", WhatIf=True).said


def test_stopped_cluster_is_started_and_resumed_through_one_of_its_nodes(real: MockCluster) -> None:
    cluster = lab_after(record_of(), (ShutDownNode(NODE2), ShutDownCluster())).world.cluster
    block = step_of(StartCluster(), cluster).instructions[-1]
    assert "'*-ClusterNode:Cluster' = 'NODE1' }; FailoverClusters\\Start-Cluster -Name 'NODE1';" in block
    real.begin(state_of(Cluster(record_of())), block, cluster.profile.name, ignores="Start-Cluster")
    real.do("$Real.nodes['NODE2'].State = 'Paused'")
    (run,) = real.paste(block)
    assert (run.commands, run.errors, run.leftovers) == (["Start-Cluster", "Resume-ClusterNode"], [], [])


# As text


@pytest.mark.slow(but=["expand-disk-2025", "delete-snapshot-2025_0", "drain-node-2025", "new-vm-2025_0"])
@pytest.mark.parametrize("case", _ALL_CASES, ids=_name)
def test_copy_has_the_guards_of_the_runbook(case: Case) -> None:
    rehearsal = rehearsed(replace(case.record(), collected="2026-12-20T10:00+00:00"), case.request, given=case.given)
    requests = requests_in_lab([case.request], rehearsal.cluster)
    guards = [line for step in rehearsal.runbook.steps for line in step.before]
    assert [line for step in StandaloneSteps(rehearsal.cluster).of(requests) for line in step.before] == guards
    results = {line for step in rehearsal.runbook.steps for line in step.after}
    copied_steps = list(StandaloneSteps(rehearsal.cluster).of(requests))
    read_back = {line for step in copied_steps for line in step.after}
    if not isinstance(case.request, PatchNodes):
        assert read_back <= results
    if not all(step.is_by_hand for step in copied_steps):
        assert bool(read_back) != (type(case.request) in _NOT_READ_BACK), "Foresee its result, or give the reason."
    text = copied_requests(requests)
    remaining = iter(step_lines(text))
    assert all(qualified(with_typable_literals(guard)) in remaining for guard in guards)
    assert is_block(text) or not statement_count(text)
    for function in re.findall(r"(?m)^    function ([\w-]+)", text):
        assert len(re.findall(rf"\b{function}\b", text)) > 1, f"Nothing calls {function}."
    assert not re.search(r"\$(script|global):|\bexit\b", "\n".join(map(code_of, text.splitlines())))


@pytest.mark.slow
@pytest.mark.parametrize("profile", ["2025", "2012 R2", OLD])
def test_block_only_has_commands_of_its_release(profile: str) -> None:
    text = copied(Cluster(record_of(profile)), _EXPAND, PatchNodes((NODE1,)))
    check_powershell(re.sub(rf"({'|'.join(MODULES)})\\", "", text), profile)


def test_only_a_single_command_of_a_made_up_lab_stays_plain() -> None:
    cluster = Cluster(record_of(collected=""))
    assert copied(cluster, PauseNode(NODE1)) == "FailoverClusters\\Suspend-ClusterNode -Name 'NODE1'"
    for requests in ([_EXPAND], [SetNodeVote(NODE1)], [PauseNode(NODE1), PauseNode(NODE2)]):
        assert is_block(copied(cluster, *requests))
    assert "Assert-Node 'NODE1' Up" in step_lines(copied(Cluster(record_of()), PauseNode(NODE1)))


def test_question_is_asked_inside_the_block_before_any_guard() -> None:
    text = copied(Cluster(record_of()), RecordExport(OFF, "/exports"))
    assert text.index("& {") < text.index("$ExportFolder = Read-Host") < text.index("# -----")


def test_maintenance_stops_only_the_vms_that_can_neither_move_nor_are_protected() -> None:
    cluster = Cluster(record_of(**with_vm(RUNS, possible_owners=(NODE1,))))
    plan = PatchNodes((NODE2, NODE1), unmovable=Unmovable.SAVE)
    assert "Save-VM" in copied(cluster, plan)
    assert "Save-VM" not in copied(cluster, SetNotes(RUNS, "Its settings change first."), plan)
    lines = step_lines(copied(cluster, replace(plan, protected=(RUNS,))))
    assert lines[-1].startswith("throw ")
    assert [line for line in lines if " -Drain" in line and quoted("NODE1") in line] == []
