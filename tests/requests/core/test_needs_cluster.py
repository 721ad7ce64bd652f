"""A standalone host refuses the requests that declare that they need a cluster, and never runs their own checks."""

import msgspec

from hvgui.cluster.cluster import Cluster
from hvgui.requests.catalogue import REQUEST_TYPES
from hvgui.requests.core.problems import NEEDS_CLUSTER
from tests.harness.inventories.one_host import host_record


def test_host_refuses_requests_of_clusters_whatever_their_values() -> None:
    host = Cluster(host_record())
    kinds = [kind for kind in REQUEST_TYPES.values() if kind.needs_cluster]
    assert {"live-migrate", "drain-node", "set-quorum"} <= {kind.__struct_config__.tag for kind in kinds}
    for kind in kinds:
        # Any check that read these would raise an error.
        request = kind(**{field.name: [] for field in msgspec.structs.fields(kind) if field.required})
        assert [problem.code for problem in request.check(host)] == [NEEDS_CLUSTER], kind
        assert request.refusals(host) == request.check(host), kind
