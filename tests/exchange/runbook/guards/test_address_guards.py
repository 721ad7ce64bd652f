"""No change to a switch cuts a node off unannounced: the lab warns, and the script stops before the first node."""

import pytest

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.network import NetworkRole, SwitchKind
from hvgui.requests.core.problems import blockers
from hvgui.requests.network.cluster_networks import SetNetworkRole
from hvgui.requests.network.switches import AddSwitch, RemoveSwitch, SetSwitch
from tests.harness.engine.engine_world import MIGRATION
from tests.harness.powershell.mock_cluster import MockCluster, Pasted
from tests.harness.powershell.mock_state import state_of
from tests.harness.runbooks.pasted_text import copied
from tests.harness.runbooks.runbook_cases import Case
from tests.harness.runbooks.runbook_labs import lab_after

_DELETE = RemoveSwitch("Migration")
_FOR_STORAGE = SetNetworkRole(MIGRATION, NetworkRole.NONE)
_UNSHARE = SetSwitch("Migration", host_shares=False)
_RISKY = {
    "delete": Case(_DELETE),
    "private": Case(SetSwitch("Migration", kind=SwitchKind.PRIVATE)),
    "internal": Case(SetSwitch("Migration", kind=SwitchKind.INTERNAL)),
    "VLAN": Case(SetSwitch("Migration", host_vlan=20)),
    "adapter": Case(SetSwitch("Migration", team=("Team A",))),
    "unshare": Case(_UNSHARE, (_FOR_STORAGE,)),
    "new with VLAN": Case(AddSwitch("VMs", network=MIGRATION, host_vlan=5), (_DELETE,)),
    "new unshared": Case(AddSwitch("VMs", network=MIGRATION, host_shares=False), (_DELETE, _FOR_STORAGE)),
}
_HARMLESS = {
    "rename": Case(SetSwitch("Migration", name="Other")),
    "new shared": Case(AddSwitch("VMs", network=MIGRATION), (_DELETE,)),
    "delete unshared": Case(_DELETE, (_FOR_STORAGE, _UNSHARE)),
}
_CASES = _RISKY | _HARMLESS


def _cluster(case: Case) -> Cluster:
    return lab_after(case.record(), case.given).world.cluster


def _pasted(real: MockCluster, case: Case, address: str, ignored: str = "", **quirks: str) -> Pasted:
    """Only the last node has the address."""
    cluster = _cluster(case)
    text = copied(cluster, case.request).replace("$Ignore = @()", f"$Ignore = @({ignored})")
    adapter = "Port 1" if isinstance(case.request, AddSwitch) else "Migration"
    real.begin(state_of(cluster), text, cluster.profile.name, addresses={f"NODE3/{adapter}": address}, **quirks)
    return real.paste(text)[0]


@pytest.mark.parametrize("name", _CASES)
def test_lab_warns_and_does_not_refuse(name: str) -> None:
    problems = _CASES[name].request.check(_cluster(_CASES[name]))
    assert not blockers(problems)
    assert any(problem.code == "cuts-off-nodes" for problem in problems) == (name in _RISKY)


@pytest.mark.slow
@pytest.mark.parametrize("name", _CASES)
def test_script_changes_no_node_if_one_would_lose_its_address(name: str, real: MockCluster) -> None:
    run = _pasted(real, _CASES[name], "192.0.2.3")
    assert bool(run.commands) == (name in _HARMLESS), run.errors
    assert ("can cut NODE3 off the network" in "".join(run.errors)) == (name in _RISKY)


@pytest.mark.slow
def test_link_local_and_accepted_addresses_pass_and_unknown_ones_do_not(real: MockCluster) -> None:
    case = _RISKY["delete"]
    assert _pasted(real, case, "169.254.1.2").errors == []
    assert _pasted(real, case, "192.0.2.3", "'Migration'").errors == []
    assert "can't be determined" in _pasted(real, case, "", silent="Get-CimInstance").errors[0]
