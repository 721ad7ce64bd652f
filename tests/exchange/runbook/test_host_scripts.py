"""Whatever can be asked of a host without a cluster runs on that host without a cluster's cmdlets or WinRM."""

import re
from collections.abc import Iterator

import pytest

from hvgui.cluster.cluster import Cluster
from hvgui.requests.catalogue import REQUEST_TYPES
from tests.harness.engine.engine_world import NODE1
from tests.harness.inventories.one_host import host_record
from tests.harness.powershell.mock_cluster import MockCluster
from tests.harness.request_cases.every_request import ONE_OF_EACH
from tests.harness.runbooks.host_cases import HOST_CASES, NEED_A_SHARED_VOLUME, host_of
from tests.harness.runbooks.pasted_text import copied, real_state, step_lines
from tests.harness.runbooks.runbook_cases import Case
from tests.harness.runbooks.runbook_labs import lab_after, rehearsed

pytestmark = pytest.mark.slow
_NEEDS_WINRM = re.compile(r"(Get-CimInstance|Invoke-Command) (?!@query|-ComputerName \$ComputerName )")
"""Only the two functions of host.ps1 may call these, and do so for another computer."""
_CMDLET_IN_SESSION = re.compile(r"\\\w+-\w+[^|\n]* -CimSession (?!\$CimSession )")
"""A cmdlet has its module before it, and a function of host.ps1 doesn't."""


@pytest.fixture
def own_host(real: MockCluster) -> Iterator[MockCluster]:
    """The mocks, in a PowerShell that runs on NODE1."""
    before = real.do("$env:COMPUTERNAME")
    real.do("$env:COMPUTERNAME = 'NODE1'")
    yield real
    real.do("$env:COMPUTERNAME = $question.given", before)


@pytest.mark.checklist
def test_every_request_of_a_host_has_a_case() -> None:
    kinds = {kind for kind in REQUEST_TYPES.values() if not kind.needs_cluster}
    steps = {kind for kind in kinds if kind.purpose.is_step and not issubclass(kind, tuple(NEED_A_SHARED_VOLUME))}
    assert steps - {type(case.request) for case in HOST_CASES} == set(), (
        "Decide whether one host can do it: add a case to runbook_cases.py or host_cases.py, or set `needs_cluster`."
    )


def test_no_copy_for_a_host_needs_a_cluster_or_winrm() -> None:
    host = Cluster(host_record())
    texts = [(request, copied(host, request)) for request in ONE_OF_EACH if not request.refusals(host)]
    for case in HOST_CASES:
        prepared = lab_after(host_of(case), case.given).world.cluster
        texts.append((case.request, copied(prepared, case.request)))
    for request, text in texts:
        assert "FailoverClusters" not in text, request
        assert not _NEEDS_WINRM.search(text), request
        assert not _CMDLET_IN_SESSION.search(text), request
        assert "drain" not in "".join(step_lines(text)).lower(), request


@pytest.mark.parametrize("case", HOST_CASES, ids=lambda case: str(case.request.__struct_config__.tag))
def test_runbook_runs_on_the_host_itself_without_winrm(case: Case, own_host: MockCluster) -> None:
    rehearsal = rehearsed(host_of(case), case.request, given=case.given)
    assert rehearsal.runbook.steps, rehearsal.runbook.left_out
    state = real_state(rehearsal.cluster, case.request)
    # An import's export is on the node that imports it.
    state["files"] = {"NODE1": state["files"].get("NODE1", {}) | state["files"].get("NODE2", {})}
    done = {part: rehearsal.after[part] for part in ("nodes", "vms")}
    by_hand = "foreach ($part in $Real.done.Keys) { $Real[$part] = $Real.done[$part] }"
    own_host.begin(
        state | {"done": done, "runsOn": "NODE1"}, rehearsal.script, rehearsal.profile, ownHost="NODE1", byHand=by_hand
    )

    run = own_host.run(**rehearsal.answers)

    assert not own_host.do("$Real.harm")
    is_host_down = not rehearsal.cluster.nodes[NODE1].is_up
    if is_host_down or any(step.takes_down for step in rehearsal.runbook.steps):
        assert (run.code, run.commands) == (1, [])  # No script outlasts its own computer.
    else:
        assert (run.code, bool(run.commands)) == (0, True), run.said
