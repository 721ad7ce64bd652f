"""Setting a node's site or rack doesn't take it out of a place that the lab doesn't know."""

import pytest

from hvgui.cluster.values.ids import NodeId
from hvgui.requests.failover.fault_domains import SetFaultDomain
from tests.harness.powershell.mock_cluster import MockCluster
from tests.harness.runbooks.runbook_labs import record_of, rehearsed

pytestmark = pytest.mark.slow

_NODE = NodeId(0)


@pytest.mark.parametrize(
    ("step", "real_places", "is_stopped"),
    [
        (SetFaultDomain(_NODE, site="North"), ("Rack",), True),
        (SetFaultDomain(_NODE, site="North"), ("Site", "Chassis"), True),
        (SetFaultDomain(_NODE, rack="R1"), ("Site", "Rack"), True),
        (SetFaultDomain(_NODE, site="North"), ("Site",), False),
        (SetFaultDomain(_NODE, site="North", rack="R1"), ("Site", "Rack"), False),
    ],
)
def test_node_only_leaves_the_places_that_the_request_names(
    step: SetFaultDomain, real_places: tuple[str, ...], is_stopped: bool, real: MockCluster
) -> None:
    rehearsal = rehearsed(record_of(), step)
    domains = rehearsal.before["domains"]
    inner = domains[_NODE]
    for kind in reversed(real_places):
        inner["ParentName"] = f"Old {kind}"
        inner = {"Name": f"Old {kind}", "Type": kind, "ParentName": ""}
        domains.append(inner)
    real.begin(rehearsal.before, rehearsal.script, rehearsal.profile)
    run = real.run()
    assert (run.code, not run.commands) == (int(is_stopped), is_stopped), run.said
    assert ("that the lab doesn't know" in run.said) is is_stopped
