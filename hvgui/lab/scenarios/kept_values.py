"""The values that a request keeps because its table doesn't name them.

A request always carries all of its settings, so a stored one never depends on a default. The settings that a scenario,
a command or a program omits are taken from the cluster when the request is made.
"""

from collections.abc import Callable, Mapping
from typing import Any

from msgspec.structs import asdict

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.quorum import QuorumModel
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.severity import HealthSeverity
from hvgui.requests.core.request import Request
from hvgui.requests.failover.failover_policy import SetGroupSet, SetOwners
from hvgui.requests.failover.fault_domains import SetFaultDomain, SetSanFaultDomain
from hvgui.requests.failover.quorum import SetQuorum
from hvgui.requests.health.risks import AcceptRisk
from hvgui.requests.nodes.correct_hardware import CorrectNodeProcessors
from hvgui.requests.nodes.servers import ReplaceProcessors
from hvgui.requests.storage.guest_disks import ChangeDriveLetter
from hvgui.requests.storage.sans import SetSanNetwork
from hvgui.requests.vms.gpus import SetGpus
from hvgui.requests.vms.settings import SetAutomaticActions

Values = Mapping[str, Any]
"""Values by the names of a request's fields."""

KEPT_OF_VM = {
    "anti_affinity": "anti_affinity",
    "compatibility": "processor_compatibility",
    "minimum_features": "minimum_features",
    "priority": "priority",
    "start_delay_seconds": "start_delay_seconds",
    "vcpus": "vcpus",
}
"""The VM's setting that a field of any request keeps."""


def kept_values(kind: type[Request], given: Values, record: ClusterRecord, vm: VirtualMachine | None) -> Values:
    """Return the present values of a request's settings. `given` has the fields that name its object."""
    if vm is not None and kind is SetAutomaticActions:
        return asdict(vm.automatic)
    if vm is not None and kind is SetOwners:
        return {"preferred": vm.preferred_owners, "possible": vm.possible_owners}
    if vm is not None and kind is ChangeDriveLetter:
        return _access_paths(given, vm)
    if kind in _OF_OTHER_OBJECTS:
        key_field, present_values = _OF_OTHER_OBJECTS[kind]
        return present_values(given[key_field], record) if key_field in given else {}
    return {} if vm is None else {field: getattr(vm, setting) for field, setting in KEPT_OF_VM.items()}


def keeps_values(kind: type[Request]) -> bool:
    """Return whether a request that isn't named for a setting has values that it keeps."""
    return kind is ChangeDriveLetter or kind in _OF_OTHER_OBJECTS


def _access_paths(given: Values, vm: VirtualMachine) -> Values:
    if "number_on_disk" not in given:
        return {}
    partition = ChangeDriveLetter(vm.id, given["slot"], given["number_on_disk"]).partition_in(vm)
    return {} if partition is None else {"letter": partition.letter, "mount_path": partition.mount_path}


def _accepted_risk(finding: str, record: ClusterRecord) -> Values:
    risk = record.accepted_risks.of(finding)
    return {} if risk is None else {"note": risk.note, "severity": HealthSeverity(risk.severity)}


def _network_of_san(san_id: int, record: ClusterRecord) -> Values:
    return {"network": next(san for san in record.sans if san.id == san_id).network}


def _node(node_id: int, record: ClusterRecord) -> Node:
    return next(node for node in record.nodes if node.id == node_id)


def _gpus(node_id: int, record: ClusterRecord) -> Values:
    node = _node(node_id, record)
    if not node.gpu_count:
        return {}
    return {"count": node.gpu_count, "name": node.gpu_name, "partitions": node.gpu_partitions}


def _processors(node_id: int, record: ClusterRecord) -> Values:
    return {"uses_slat": _node(node_id, record).processor.slat}


def _slat_setting(node_id: int, record: ClusterRecord) -> Values:
    """Old processors that lack SLAT say nothing of the firmware's setting."""
    processor = _node(node_id, record).processor
    return {"uses_slat": processor.slat} if processor.supports_slat else {}


def _place_of_node(node_id: int, record: ClusterRecord) -> Values:
    node = _node(node_id, record)
    return {"site": node.site, "rack": node.rack, "chassis": node.chassis}


def _place_of_san(san_id: int, record: ClusterRecord) -> Values:
    san = next(san for san in record.sans if san.id == san_id)
    return {"site": san.site, "rack": san.rack}


def _group_set(name: str, record: ClusterRecord) -> Values:
    group_set = record.group_sets.named(name)
    return {} if group_set is None else asdict(group_set)


def _witness(model: QuorumModel, record: ClusterRecord) -> Values:
    """Return only what the new model uses, so that another witness is dropped."""
    quorum = record.quorum
    if model is QuorumModel.NODE_AND_SHARE:
        return {
            "witness_share": quorum.witness_share,
            "share_network": quorum.share_network,
            "witness_site": quorum.witness_site,
        }
    if model is QuorumModel.NODE_AND_CLOUD:
        return {"cloud_account": quorum.cloud_account, "share_network": quorum.share_network}
    return {}


_OF_OTHER_OBJECTS: dict[type[Request], tuple[str, Callable[[Any, ClusterRecord], Values]]] = {
    SetGpus: ("node", _gpus),
    CorrectNodeProcessors: ("node", _processors),
    ReplaceProcessors: ("node", _slat_setting),
    AcceptRisk: ("finding", _accepted_risk),
    SetSanNetwork: ("san", _network_of_san),
    SetFaultDomain: ("node", _place_of_node),
    SetSanFaultDomain: ("san", _place_of_san),
    SetGroupSet: ("name", _group_set),
    SetQuorum: ("quorum_model", _witness),
}
"""For each kind of request: the field that its present values depend on, and the function that returns them."""
