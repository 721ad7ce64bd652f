"""The cases of `runbook_cases.py` on one host without a cluster, so that a new request gets one by itself."""

from typing import Any

import msgspec
from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.quorum import QuorumModel, QuorumSettings
from hvgui.requests.core.request import Request
from hvgui.requests.migration.storage_migration import MoveStorage
from hvgui.requests.storage.extend_volume import ExtendVolume
from tests.harness.engine.engine_world import NODE1
from tests.harness.runbooks.runbook_cases import CASES, MANUAL_CASES, OLD, Case
from tests.harness.runbooks.runbook_labs import record_of

_SHARED_FOLDER, _OWN_FOLDER = "C:\\ClusterStorage\\", "D:\\"
(_LOOSE_DISK,) = record_of().detached_disks
_OF_A_HOST: dict[str, Any] = {"node": NODE1, "to": NODE1, "owner": NODE1, "volume": None, "highly_available": False}
NEED_A_SHARED_VOLUME = (ExtendVolume,)


def _on_host(value: Any) -> Any:
    """Return a request or a record in which every node is the host, and every file is on its own drive."""
    if value == _LOOSE_DISK.key:
        return _on_host(_LOOSE_DISK).key
    if isinstance(value, str):
        return value.replace(_SHARED_FOLDER, _OWN_FOLDER)
    if type(value) is tuple:
        return tuple(map(_on_host, value))
    if not isinstance(value, msgspec.Struct):
        return value
    fields = {name: _on_host(getattr(value, name)) for name in value.__struct_fields__}
    fields |= {name: own for name, own in _OF_A_HOST.items() if name in fields}
    if fields.get("nodes"):
        fields["nodes"] = (NODE1,)
    if "local_node" in fields:
        fields["local_node"] = NODE1
    return replace(value, **fields)


def _request_on_host(request: Request) -> Request:
    request = _on_host(request)
    if isinstance(request, MoveStorage):
        return replace(request, folder="C:\\VMs")
    return request


def host_of(case: Case) -> ClusterRecord:
    """Return the lab of a case as one host with all its VMs."""
    record = case.record()
    return replace(
        record,
        name=record.nodes[0].name,
        domain="site.invalid",
        is_standalone=True,
        nodes=record.nodes[:1],
        vms=_on_host(record.vms),
        detached_disks=_on_host(record.detached_disks),
        links=tuple(link for link in record.links if link.node == NODE1),
        quorum=QuorumSettings(QuorumModel.NODE_MAJORITY),
        **dict.fromkeys(("sans", "luns", "volumes", "paths"), ()),
    )


def _concerns_a_host(case: Case) -> bool:
    needs_cluster = case.request.needs_cluster or isinstance(case.request, NEED_A_SHARED_VOLUME)
    return case.profile != OLD and not case.has_pool and not needs_cluster


HOST_CASES = tuple(
    case._replace(
        request=_request_on_host(case.request),
        given=tuple(_request_on_host(given) for given in case.given if not given.needs_cluster),
    )
    for case in (*CASES, *MANUAL_CASES)
    if _concerns_a_host(case)
)
