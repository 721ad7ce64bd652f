"""Each `-Force`, `-TurnOff` and `-AsJob` in a script answers a question with yes. Here are those questions."""

import ast
import re
from collections import Counter
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

import hvgui
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.settings import Unmovable
from hvgui.cluster.records.vm_settings import IntegrationService, StopAction
from hvgui.exchange.runbook.core.plan import code_of
from hvgui.exchange.runbook.steps.standalone import StandaloneSteps
from hvgui.requests.core.request import Request
from hvgui.requests.core.request_in_lab import requests_in_lab
from hvgui.requests.failover.failover_policy import SetOwners
from hvgui.requests.findings.unknowns import not_checked
from hvgui.requests.nodes.maintenance import PatchNodes, UpgradeNodes
from hvgui.requests.nodes.shutdown import ShutDownCluster
from hvgui.requests.vms.lifecycle import PauseVm, ShutDownVm
from hvgui.requests.vms.settings import SetIntegrationServices
from hvgui.shipped import shipped_folder
from tests.harness.engine.engine_world import NODE1
from tests.harness.powershell.mock_cluster import MockCluster
from tests.harness.powershell.mock_state import state_of
from tests.harness.runbooks.runbook_cases import CASES, MANUAL_CASES, OLD, Case
from tests.harness.runbooks.runbook_labs import NAME, RUNS, lab_after, record_of

QUESTIONS = {
    "Stop-VM -Force": "Turn off a silent guest, and end the programs of a locked one? The user chose that.",
    "Stop-VM -TurnOff": "Cut its power, and merge its automatic checkpoint? The user chose that, or it has none.",
    "Restart-VM -Force": "Reset it without asking its guest? That is what Reset means.",
    "Remove-VM -Force": "Delete this VM? It's off or saved, or is the planned VM of the script's own import.",
    "Update-VMVersion -Force": "Update it for good, and lose saved memory? A guard has found none.",
    "Remove-VMSwitch -Force": "Remove it, and disconnect its adapters? A guard has found no node's address on it.",
    "Remove-ClusterGroup -Force": "Remove the role? A guard has found it offline.",
    "Remove-ClusterNode -Force": "Evict the node? A guard has found it drained.",
    "Stop-Cluster -Force": "Stop the whole cluster? That saves the VMs that still run.",
    "Suspend-ClusterResource -Force": "Redirect the volume, or stop its use? For that, a guard finds no other VM.",
    "Update-ClusterFunctionalLevel -Force": "Update it for good? A guard has found all nodes up.",
    "Stop-Computer -Force": "Shut down the server although somebody is signed in? Its VMs follow their stop actions.",
    "Restart-Computer -Force": "Restart the server although somebody is signed in? Its VMs follow their stop actions.",
    "Add-Computer -Force": "Join the domain and restart? It's only named in an instruction for a new server.",
    "Remove-Computer -Force": "Leave the domain? It's only named in an instruction for a server that is removed.",
    "Stop-Process -Force": "End the Cluster service? It's only named in a comment on a simulated failure.",
}
"""No script has `-AsJob`, which would answer the same questions as `-Force`."""
_QUESTIONS_OF_FILES = {
    "own_vms.ps1": {
        "Stop-VM -TurnOff": "Cut its power? It has the test's random name, is in the test's folder, and has no guest.",
        "Stop-VM -Force": "Turn it off although no guest answers? It's the same command.",
        "Remove-VM -Force": "Delete this VM? The test has created it.",
        "Get-ChildItem -Force": "List hidden files too? A link among them must be found.",
        "Remove-Item -Force": "Delete hidden files too? The test has created the folder, and no VM or link needs it.",
    },
    "scheduled_task.py": {"Register-ScheduledTask -Force": "Replace the task? It's this cluster's earlier report."},
    "collector.py": {"-Force": "Overwrite the collector's output? It's a temporary file of hvgui."},
}
"""The answers that only hold in one file."""

_SWITCH = re.compile(r"(?<![\w-])-(Force|TurnOff|AsJob)\b", re.IGNORECASE)
_CMDLET = re.compile(r"\b[A-Z][a-z]+-[A-Z]\w+")
_ASSEMBLED = {
    "create_and_delete.py": "Remove-ClusterGroup -Force",
    "maintenance.py": "Remove-ClusterNode -Force",
}
"""The files in which a switch is in another string than its cmdlet."""

_BOUND = (SetOwners(RUNS, (), (NODE1,)),)
_CASES_WITH_GUESTS = (
    *(Case(ShutDownCluster(action, force=force)) for action in StopAction for force in (False, True)),
    *(Case(PatchNodes((NODE1,), unmovable=unmovable), _BOUND) for unmovable in Unmovable),
    *(Case(UpgradeNodes((NODE1,), unmovable=unmovable), _BOUND, "2022") for unmovable in Unmovable),
)


def _usages(text: str, otherwise: str = "") -> Iterator[str]:
    """Yield each switch with the cmdlet before it."""
    for line in text.splitlines():
        for switch in _SWITCH.finditer(line):
            cmdlets = _CMDLET.findall(line[: switch.start()])
            yield f"{cmdlets[-1]} {switch[0]}" if cmdlets else otherwise or line


def _strings_of(file: Path) -> Iterator[str]:
    """Yield the strings of a module, without its docstrings. An f-string is one text."""
    tree = ast.parse(file.read_text("utf-8"))
    skipped = {id(node.value) for node in ast.walk(tree) if isinstance(node, ast.Expr)}
    for node in ast.walk(tree):
        if isinstance(node, ast.JoinedStr):
            skipped.update(map(id, node.values))
            yield " ".join(part.value for part in node.values if isinstance(part, ast.Constant))
        elif isinstance(node, ast.Constant) and isinstance(node.value, str) and id(node) not in skipped:
            yield node.value


def _sources_with_switches() -> Iterator[tuple[Path, str]]:
    """Yield the code of each shipped script, and the strings of each module, that has a switch."""
    for file in (*shipped_folder().rglob("*.ps*1"), *Path(hvgui.__file__).parent.rglob("*.py")):
        text = file.read_text("utf-8")
        if not any(switch in text.lower() for switch in ("-force", "-turnoff", "-asjob")):
            continue
        if file.suffix == ".py":
            yield file, "\n".join(_strings_of(file))
        else:
            yield file, "\n".join(map(code_of, text.splitlines()))


@pytest.mark.slow
def test_every_switch_in_the_source_is_listed_with_its_question() -> None:
    found = Counter[str]()
    unseen_files = set(_QUESTIONS_OF_FILES)
    for file, text in _sources_with_switches():
        usages = list(_usages(text, _ASSEMBLED.get(file.name, "")))
        if file.name in _QUESTIONS_OF_FILES:
            assert set(usages) == _QUESTIONS_OF_FILES[file.name].keys(), file
            unseen_files.remove(file.name)
        else:
            found.update(usages)
    assert not unseen_files
    assert found.keys() == QUESTIONS.keys()
    assert found["Stop-VM -Force"] == 2, "Only shut_down_guest writes that, and one row of the real steps allows it."


@pytest.mark.slow
def test_no_guest_is_forced_unasked_and_a_locked_one_is_named_otherwise() -> None:
    plain = set()
    for case in (*CASES, *MANUAL_CASES, *_CASES_WITH_GUESTS):
        request = case.request
        cluster = lab_after(case.record(), case.given).world.cluster
        steps = list(StandaloneSteps(cluster).of(requests_in_lab([request], cluster)))
        lines = [line for step in steps for line in (*step.before, *step.run, *step.after)]
        code = "\n".join(map(code_of, (*lines, *request.statements(cluster).splitlines())))
        usages = set(_usages(code))
        assert usages <= QUESTIONS.keys(), request
        if "Stop-VM -Force" in usages:
            assert getattr(request, "force", False), request
            assert "forced-shutdown" in [problem.code for problem in request.check(cluster)], request
        if case.profile != OLD and re.search(r"Stop-VM(?! -(Force|TurnOff))|Type Shutdown", "\n".join(lines)):
            plain.add(type(request))
            assert any("locked" in phrase for phrase in not_checked(cluster, (request,))), request
    assert {ShutDownVm, ShutDownCluster, PatchNodes, UpgradeNodes} <= plain


def _pasted(real: MockCluster, cluster: Cluster, request: Request, **quirks: Any) -> list[str]:
    """Run the commands of a request up to the one that stops the cluster, and return the errors."""
    text = request.statements(cluster).partition("Stop-Cluster")[0]
    real.begin(state_of(cluster), text, cluster.profile.name, **quirks)
    (run,) = real.paste(text)
    return run.errors


@pytest.mark.slow
@pytest.mark.parametrize("quirk", ["silentGuest", "lockedGuest"])
@pytest.mark.parametrize("force", [False, True])
def test_guest_that_does_not_shut_down_keeps_running_unless_it_is_forced(
    quirk: str, force: bool, real: MockCluster
) -> None:
    errors = _pasted(real, Cluster(record_of()), ShutDownCluster(StopAction.SHUT_DOWN, force=force), **{quirk: NAME})
    assert (real.state()["vms"][RUNS]["State"], bool(errors)) == (("Off", False) if force else ("Running", True))


@pytest.mark.parametrize(
    ("given", "force", "state"),
    [
        (SetIntegrationServices(RUNS, (IntegrationService.SHUTDOWN,)), False, "saved"),
        (SetIntegrationServices(RUNS, (IntegrationService.SHUTDOWN,)), True, "off"),
        (PauseVm(RUNS), True, "saved"),
    ],
)
def test_script_leaves_a_vm_to_the_cluster_if_the_lab_saves_it(given: Request, force: bool, state: str) -> None:
    request = ShutDownCluster(StopAction.SHUT_DOWN, force=force)
    cluster = lab_after(record_of(), (given,)).world.cluster
    (step,) = StandaloneSteps(cluster).of(requests_in_lab([request], cluster))
    assert any("Stop-VM" in line for line in step.run) is (state == "off")
    assert any("Assert-SpaceToSave" in line for line in step.before) is (state == "saved")
    assert lab_after(record_of(), (given, request)).world.cluster.vms[RUNS].state.value == state
