"""Installing updates and memory, and making a VM highly available: what is refused."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import GIB
from hvgui.requests.core.request import Request
from hvgui.requests.failover.high_availability import MakeHighlyAvailable
from hvgui.requests.nodes.servicing import AddNodeMemory, InstallUpdates
from tests.harness.runbooks.runbook_labs import ALONE, RUNS, record_of

NODE = NodeId(0)


@pytest.mark.parametrize(
    ("request_", "code"),
    [
        (InstallUpdates(NODE, ()), "update"),
        (InstallUpdates(NODE, ("KB1\nKB2",)), "update"),
        (InstallUpdates(NODE, ("kb1",)), "nothing-to-do"),
        (AddNodeMemory(NODE, GIB), "memory"),
        (AddNodeMemory(NODE, 2**62), "memory"),
        (MakeHighlyAvailable(RUNS), "nothing-to-do"),
        (MakeHighlyAvailable(ALONE), "local-disk"),
    ],
)
def test_request_is_refused(request_: Request, code: str) -> None:
    cluster = Cluster(record_of())
    node = cluster.nodes[NODE]
    cluster.put(replace(node, installation=replace(node.installation, updates=("KB1",))))
    assert [problem.code for problem in request_.refusals(cluster)] == [code]
