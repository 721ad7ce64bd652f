"""Every request's step has the same effect on a cluster as the request had on the lab, and never reports
false success.
"""

from __future__ import annotations

import re
from typing import Any

import pytest

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.balancing import (
    LoadWatch,
    WatchMode,
)
from hvgui.cluster.records.vm_settings import (
    MemorySettings,
)
from hvgui.cluster.values.units import GIB
from hvgui.exchange.runbook.plan import BY_HAND
from hvgui.exchange.runbook.steps import CHOSEN_BY_CLUSTER, LEAVES_NO_TRACE, ONLY_SIMULATED
from hvgui.requests.balancing.load_balancing import SetLoadWatch
from hvgui.requests.catalogue import REQUEST_TYPES
from hvgui.requests.checks.disk_plan import PassThroughDisk
from hvgui.requests.core.request import Request
from hvgui.requests.failover.quorum import ForceQuorum
from hvgui.requests.nodes.maintenance import PatchNodes, UpdateFunctionalLevel, UpgradeNodes
from hvgui.requests.nodes.membership import AddNode, EvictNode, StartClusterService
from hvgui.requests.nodes.pause_and_drain import ResumeNode
from hvgui.requests.nodes.shutdown import StartCluster
from hvgui.requests.storage.disks import AddDisks
from hvgui.requests.storage.pool import CreateVolume
from hvgui.requests.storage.shared_volumes import (
    CreateLun,
)
from hvgui.requests.vms.import_and_clone import CloneVm, Generalise, RecordExport
from hvgui.requests.vms.lifecycle import (
    ResetVm,
)
from hvgui.requests.vms.memory_and_processors import SetMemory
from hvgui.requests.vms.snapshots import RevertVm
from tests.harness.engine.engine_world import NODE1
from tests.harness.engine.storage_labs import SAN, SPARE
from tests.harness.powershell.mock_cluster import MockCluster
from tests.harness.powershell.mock_state import State, differences, state_of
from tests.harness.runbooks.pasted_text import real_state
from tests.harness.runbooks.runbook_cases import CASES, MANUAL_CASES, NEW_ID, OLD, Case
from tests.harness.runbooks.runbook_labs import OFF, RUNS, Rehearsed, record_of, rehearsed


def _name(case: Case) -> str:
    return f"{case.request.__struct_config__.tag}-{case.profile}"


def _begin(real: MockCluster, found: Rehearsed, case: Case, **quirks: Any) -> None:
    state = real_state(found.cluster, case.request)
    real.begin(state, found.script, found.profile, byHand=case.by_hand, **quirks)


def _all_differences(real: State, lab: State) -> dict[str, Any]:
    """Also compare the sizes of disks and the settings of the pool."""
    pairs = {f"sizes/{path}": (real["sizes"].get(path, size), size) for path, size in lab["sizes"].items()}
    for key in ("VirtualDiskRepairQueueDepth", "inMaintenance", "virtualDisks"):
        pairs[f"pool/{key}"] = (real["pool"].get(key), lab["pool"].get(key))
    return differences(real, lab) | {place: pair for place, pair in pairs.items() if pair[0] != pair[1]}


def _differences(real: MockCluster, found: Rehearsed, case: Case) -> dict[str, Any]:
    wrong = _all_differences(real.state(), found.after)
    free: tuple[str, ...] = ("D:\\Export\\",)
    if isinstance(case.request, (*CHOSEN_BY_CLUSTER, EvictNode, StartClusterService, AddNode, ResumeNode)):
        free += ("/ComputerName", "/OwnerNode")  # the cluster chooses; test_safety.py sees that a node is left
    if isinstance(case.request, CreateVolume):
        free += ("/OwnerNode", "/Partition/", "/lunBytes", "/FaultState", "/MaintenanceMode")  # Windows fills these in
    if isinstance(case.request, UpgradeNodes | UpdateFunctionalLevel):
        free += ("/BuildNumber",)
    return {place: values for place, values in wrong.items() if not any(one in place for one in free)}


@pytest.mark.quick_cases("live-migrate-2025_0")
@pytest.mark.parametrize("case", CASES, ids=_name)
def test_step_does_what_the_lab_did_and_notices_each_command_without_effect(case: Case, real: MockCluster) -> None:
    found = rehearsed(case.record(), case.request, given=case.given)
    assert found.runbook.steps, found.runbook.left_out
    assert _all_differences(found.before, found.after) or isinstance(
        case.request, ResetVm | RevertVm | PatchNodes | RecordExport
    )
    _begin(real, found, case)
    run = real.run(**found.answers)
    assert run.code == 0, run.said
    assert _differences(real, found, case) == {}
    lines = [line for step in found.runbook.steps for line in step.run]
    sets_property = ["assignment"] * any(re.match(r"(\(.*\)|\$\w+)\.\w+ = ", line) for line in lines)
    for command in dict.fromkeys(one for one in (*run.commands, *sets_property) if one != "by hand"):
        _begin(real, found, case, ignores=command, skipsPreflight=True)
        deaf = real.run(**found.answers)
        assert command in (*deaf.commands, "assignment"), deaf.said
        if deaf.code == 0:
            assert _differences(real, found, case) == {}, f"{command} did nothing, and the script says: {deaf.said}"
            assert len(set(run.commands)) > 1 or command == "assignment", f"Nobody noticed that {command} did nothing."


@pytest.mark.thorough
@pytest.mark.parametrize("profile", ["2025", OLD])
def test_script_runs_exactly_as_it_is_written(profile: str, real: MockCluster) -> None:
    """The other tests share the functions at its end."""
    case = Case(PatchNodes((NODE1,), offline_seconds=1.0), profile=profile)
    found = rehearsed(record_of(profile), case.request)
    real.begin(found.before, found.script, profile, verbatim=True)
    run = real.run()
    assert (run.code, run.commands.count("Restart-Computer")) == (0, 1), run.said
    assert _differences(real, found, case) == {}


def test_every_request_that_can_be_a_step_has_a_case() -> None:
    steps = {kind for kind in REQUEST_TYPES.values() if not issubclass(kind, (*ONLY_SIMULATED, *LEAVES_NO_TRACE))}
    missing = steps - {type(case.request) for case in (*CASES, *MANUAL_CASES)}
    assert not missing, "Add a case to tests/harness/runbooks/runbook_cases.py."


@pytest.mark.quick_cases("create-lun-2025")
@pytest.mark.parametrize("case", MANUAL_CASES, ids=_name)
def test_manual_step_sends_nothing_and_accepts_what_the_lab_did(case: Case, real: MockCluster) -> None:
    rehearsal = rehearsed(case.record(), case.request, given=case.given)
    (step,) = rehearsal.runbook.steps
    assert (step.is_by_hand, step.run[-1], step.duration) == (True, BY_HAND, "by hand")
    done = {part: rehearsal.after[part] for part in ("nodes", "vms", "disks", "pool")}
    by_hand = "foreach ($part in $Real.done.Keys) { $Real[$part] = $Real.done[$part] }"
    state = rehearsal.before
    if isinstance(case.request, StartCluster | ForceQuorum):
        state = state_of(Cluster(case.record()))  # a script can only begin on a cluster that answers
    real.begin(state | {"done": done}, rehearsal.script, rehearsal.profile, byHand=by_hand)
    run = real.run()
    assert (run.code, run.commands) == (0, ["by hand"]), run.said


@pytest.mark.quick_cases("SetLoadWatch-str")
@pytest.mark.parametrize(
    ("request_", "profile"),
    [
        (SetLoadWatch(LoadWatch(WatchMode.MANUAL)), "2025"),
        (AddDisks(RUNS, (PassThroughDisk(SPARE),)), "2025"),
        (CloneVm(OFF, "Copy", NEW_ID, lun=SPARE, connect_anyway=False), "2025"),
        (CreateLun(SAN, "NEW", GIB), "2025"),
        (SetMemory(OFF, MemorySettings(2 * GIB)), OLD),
    ],
    ids=lambda one: type(one).__name__,
)
def test_manual_step_waits_until_it_is_confirmed(request_: Request, profile: str, real: MockCluster) -> None:
    found = rehearsed(record_of(profile), request_)
    assert found.runbook.steps[0].is_by_hand
    real.begin(found.before, found.script, profile, answer="")
    run = real.run()
    assert (run.code, set(run.commands)) == (1, {"by hand"})
    assert "wasn't confirmed" in run.said
    assert found.runbook.steps[0].instructions[0] in run.said


def test_manual_step_is_verified_where_the_cluster_allows(real: MockCluster) -> None:
    found = rehearsed(record_of(), Generalise(RUNS))
    real.begin(found.before, found.script, found.profile)
    assert "Step 1 failed: The state of" in real.run().said
    real.begin(found.before, found.script, found.profile, byHand="$Real.vms[0].State = 'Off'")
    assert real.run().code == 0
