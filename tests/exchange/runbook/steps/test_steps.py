"""Every request's step does to a cluster what the request did to the lab, and never reports false success.

A test rehearses a request in a lab, and runs the runbook's script on `real`, a mock of the cluster as it was before.
The mock must then be like the lab. `mock_cluster.ps1` lists the quirks that a test can give it.
"""

import re
from typing import Any

import pytest

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.balancing import LoadWatch, WatchMode
from hvgui.cluster.records.vm_settings import MemorySettings
from hvgui.cluster.values.units import GIB
from hvgui.exchange.runbook.core.plan import BY_HAND
from hvgui.exchange.runbook.steps.request_steps import CHOSEN_BY_CLUSTER
from hvgui.requests.balancing.load_balancing import SetLoadWatch
from hvgui.requests.catalogue import REQUEST_TYPES
from hvgui.requests.checks.disks.disk_plan import PassThroughDisk
from hvgui.requests.core.request import Request
from hvgui.requests.failover.high_availability import RefreshRole
from hvgui.requests.failover.quorum import ForceQuorum
from hvgui.requests.nodes.maintenance import PatchNodes, UpdateFunctionalLevel, UpgradeNodes
from hvgui.requests.nodes.membership import AddNode, EvictNode, StartClusterService
from hvgui.requests.nodes.pause_and_drain import ResumeNode
from hvgui.requests.nodes.shutdown import StartCluster
from hvgui.requests.storage.disks import AddDisks
from hvgui.requests.storage.pool import CreateVolume
from hvgui.requests.storage.shared_volumes import CreateLun
from hvgui.requests.vms.import_and_clone import CloneVm, Generalise, RecordExport
from hvgui.requests.vms.lifecycle import ResetVm
from hvgui.requests.vms.memory_and_processors import SetMemory
from hvgui.requests.vms.restart import RestartVm
from hvgui.requests.vms.snapshots import RevertVm
from tests.harness.engine.engine_world import NODE1
from tests.harness.engine.storage_labs import SAN, SPARE
from tests.harness.powershell.mock_cluster import MockCluster, Run
from tests.harness.powershell.mock_state import State, differences, state_of
from tests.harness.runbooks.pasted_text import real_state
from tests.harness.runbooks.runbook_cases import CASES, MANUAL_CASES, NEW_ID, OLD, Case
from tests.harness.runbooks.runbook_labs import OFF, RUNS, Rehearsed, record_of, rehearsed

SUCCEEDED = 0
FAILED = 1
"""The exit codes of a script."""

MANUAL_WORK = "by hand"
"""Among the commands of a run, this stands for what the administrator does."""
ASSIGNMENT = "assignment"
"""For the quirk `ignores`, this stands for setting a property, which isn't among the commands of a run."""
ASSIGNMENT_LINE = re.compile(r"(\(.*\)|\$\w+)\.\w+ = ")
"""Such as `(Get-Cluster).Name = ` or `$role.Priority = `."""

WITHOUT_VISIBLE_CHANGE = (ResetVm, RestartVm, RevertVm, PatchNodes, RecordExport, RefreshRole)
"""After these, the cluster may look as it did before."""
WITH_OWNERS_CHOSEN_BY_CLUSTER = (*CHOSEN_BY_CLUSTER, EvictNode, StartClusterService, AddNode, ResumeNode)

Differences = dict[str, tuple[Any, Any]]
"""The mock's value and the lab's, by a path such as `vms/SQL01/memory/Startup`."""


def case_id(case: Case) -> str:
    return f"{case.request.__struct_config__.tag}-{case.profile}"


def run_step(real: MockCluster, case: Case, rehearsal: Rehearsed, **quirks: Any) -> Run:
    """Run the script on the cluster as it was before the rehearsal."""
    state = real_state(rehearsal.cluster, case.request)
    if isinstance(case.request, RefreshRole):  # In a lab, no role is stale.
        state["staleRoles"] = {rehearsal.cluster.vms[case.request.vm].guid: ["C:\\Old"]}
    real.begin(state, rehearsal.script, rehearsal.profile, byHand=case.by_hand, **quirks)
    return real.run(**rehearsal.answers)


def all_differences(real: State, lab: State) -> Differences:
    """Compare two states, including the sizes of disks and the settings of the pool."""
    found = differences(real, lab)
    for path, lab_size in lab["sizes"].items():
        real_size = real["sizes"].get(path, lab_size)
        if real_size != lab_size:
            found[f"sizes/{path}"] = (real_size, lab_size)
    for setting in ("VirtualDiskRepairQueueDepth", "inMaintenance", "virtualDisks"):
        real_value = real["pool"].get(setting)
        lab_value = lab["pool"].get(setting)
        if real_value != lab_value:
            found[f"pool/{setting}"] = (real_value, lab_value)
    return found


def paths_that_may_differ(request: Request) -> list[str]:
    """Return parts of the paths at which the lab can't know the real cluster's value."""
    paths = ["D:\\Export\\"]
    if isinstance(request, WITH_OWNERS_CHOSEN_BY_CLUSTER):
        # test_safety.py checks that the VMs leave their node.
        paths += ["/ComputerName", "/OwnerNode"]
    if isinstance(request, CreateVolume):
        # Windows fills these in.
        paths += ["/OwnerNode", "/Partition/", "/lunBytes", "/FaultState", "/MaintenanceMode"]
    if isinstance(request, UpgradeNodes | UpdateFunctionalLevel):
        paths += ["/BuildNumber"]
    return paths


def differences_from_lab(real: MockCluster, request: Request, rehearsal: Rehearsed) -> Differences:
    """Return where the mock isn't as the request has left the lab, although it should be."""
    found = all_differences(real.state(), rehearsal.after)
    allowed = paths_that_may_differ(request)
    return {path: values for path, values in found.items() if not any(part in path for part in allowed)}


def changing_commands(run: Run, rehearsal: Rehearsed) -> list[str]:
    """Return each command with which the script has changed the cluster, once."""
    commands = [command for command in dict.fromkeys(run.commands) if command != MANUAL_WORK]
    lines = [line for step in rehearsal.runbook.steps for line in step.run]
    if any(ASSIGNMENT_LINE.match(line) for line in lines):
        commands.append(ASSIGNMENT)
    return commands


# Steps that the script does


@pytest.mark.slow
@pytest.mark.parametrize("case", CASES, ids=case_id)
def test_step_does_what_the_lab_did_and_notices_each_command_without_effect(case: Case, real: MockCluster) -> None:
    rehearsal = rehearsed(case.record(), case.request, given=case.given)
    assert rehearsal.runbook.steps, rehearsal.runbook.left_out
    if not isinstance(case.request, WITHOUT_VISIBLE_CHANGE):
        assert all_differences(rehearsal.before, rehearsal.after), "A script that does nothing would pass this case."

    run = run_step(real, case, rehearsal)

    assert run.code == SUCCEEDED, run.said
    assert differences_from_lab(real, case.request, rehearsal) == {}

    # Now each command in turn silently does nothing. The script must fail, unless the others have done the work.
    has_other_commands = len(set(run.commands)) > 1
    for command in changing_commands(run, rehearsal):
        hindered = run_step(real, case, rehearsal, ignores=command, skipsPreflight=True)
        if command != ASSIGNMENT:
            assert command in hindered.commands, hindered.said
        if hindered.code != SUCCEEDED:
            continue
        left_undone = differences_from_lab(real, case.request, rehearsal)
        assert left_undone == {}, f"{command} did nothing, and the script says: {hindered.said}"
        if command != ASSIGNMENT:
            assert has_other_commands, f"The script didn't notice that {command} did nothing."


@pytest.mark.slow
@pytest.mark.parametrize("profile", ["2025", OLD])
def test_script_runs_exactly_as_it_is_written(profile: str, real: MockCluster) -> None:
    """For speed, the other tests run their scripts with a shared copy of the functions at the end."""
    request = PatchNodes((NODE1,), offline_seconds=1.0)
    rehearsal = rehearsed(record_of(profile), request)
    real.begin(rehearsal.before, rehearsal.script, profile, verbatim=True)

    run = real.run()

    assert run.code == SUCCEEDED, run.said
    assert run.commands.count("Restart-Computer") == 1
    assert differences_from_lab(real, request, rehearsal) == {}


@pytest.mark.checklist
def test_every_request_that_can_be_a_step_has_a_case() -> None:
    steps = {kind for kind in REQUEST_TYPES.values() if kind.purpose.is_step}
    tested = {type(case.request) for case in (*CASES, *MANUAL_CASES)}

    assert steps - tested == set(), "Add a case to tests/harness/runbooks/runbook_cases.py."


# Steps that the administrator does by hand


@pytest.mark.slow
@pytest.mark.parametrize("case", MANUAL_CASES, ids=case_id)
def test_manual_step_sends_nothing_and_accepts_what_the_lab_did(case: Case, real: MockCluster) -> None:
    rehearsal = rehearsed(case.record(), case.request, given=case.given)
    (step,) = rehearsal.runbook.steps
    assert step.is_by_hand
    assert step.run[-1] == BY_HAND
    assert step.duration == "by hand"

    state = rehearsal.before
    if isinstance(case.request, StartCluster | ForceQuorum):
        # A script can only begin on a cluster that answers.
        state = state_of(Cluster(case.record()))
    # The administrator's work makes these parts of the mock what they became in the lab.
    done = {part: rehearsal.after[part] for part in ("nodes", "vms", "disks", "pool")}
    copy_done_parts = "foreach ($part in $Real.done.Keys) { $Real[$part] = $Real.done[$part] }"
    real.begin(state | {"done": done}, rehearsal.script, rehearsal.profile, byHand=copy_done_parts)

    run = real.run()

    assert run.code == SUCCEEDED, run.said
    assert run.commands == [MANUAL_WORK]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("manual_request", "profile"),
    [
        pytest.param(SetLoadWatch(LoadWatch(WatchMode.MANUAL)), "2025", id="load watch"),
        pytest.param(AddDisks(RUNS, (PassThroughDisk(SPARE),)), "2025", id="pass-through disk"),
        pytest.param(CloneVm(OFF, "Copy", NEW_ID, lun=SPARE, connect_anyway=False), "2025", id="clone to a LUN"),
        pytest.param(CreateLun(SAN, "NEW", GIB), "2025", id="new LUN"),
        pytest.param(SetMemory(OFF, MemorySettings(2 * GIB)), OLD, id="memory on an old release"),
    ],
)
def test_manual_step_waits_until_it_is_confirmed(manual_request: Request, profile: str, real: MockCluster) -> None:
    rehearsal = rehearsed(record_of(profile), manual_request)
    step = rehearsal.runbook.steps[0]
    assert step.is_by_hand
    real.begin(rehearsal.before, rehearsal.script, profile, answer="")

    run = real.run()

    assert run.code == FAILED
    assert set(run.commands) == {MANUAL_WORK}
    assert "wasn't confirmed" in run.said
    assert step.instructions[0] in run.said


def test_manual_step_is_verified_where_the_cluster_allows(real: MockCluster) -> None:
    """Sysprep shuts the VM down, so a VM that still runs shows that the work wasn't done."""
    rehearsal = rehearsed(record_of(), Generalise(RUNS))

    real.begin(rehearsal.before, rehearsal.script, rehearsal.profile)
    assert "Step 1 failed: The state of" in real.run().said

    real.begin(rehearsal.before, rehearsal.script, rehearsal.profile, byHand="$Real.vms[0].State = 'Off'")
    assert real.run().code == SUCCEEDED
