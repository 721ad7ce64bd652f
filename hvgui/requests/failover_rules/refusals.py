"""Why a node can't host a failed VM, in the few words that a VM's record and the events show."""

from __future__ import annotations

from collections.abc import Sequence
from functools import cached_property, lru_cache

import msgspec

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import DrainState, Node, NodeState, ServiceState
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.rules.dynamic_memory import promised_bytes
from hvgui.cluster.rules.storage_access import disk_access
from hvgui.cluster.rules.switches import lacking_switches
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.names import list_names
from hvgui.cluster.values.units import format_bytes
from hvgui.requests.checks.host_rules import affinity_conflict, gpu_problems, rule_problems
from hvgui.requests.checks.migration_checks import neighbours, own_luns, processor_problems, storage_problems
from hvgui.requests.checks.start_checks import guests_on, more_vcpus_problems, reserves_fit
from hvgui.requests.core.problems import blockers


class GeneralRefusal(str):
    """A refusal that also holds for every other VM with the same memory and owners. Plain ones may not.

    `Rooms.remember_refusals` only reuses these. A text that goes into a record has to be a plain `str` to be saved.
    """

    __slots__ = ()


class Refusals(dict[str, list[str]]):
    """The names of nodes, by the reason why they can't host a VM. It isn't changed once its `text` has been read."""

    @cached_property
    def text(self) -> str:
        """Return all reasons as a clause."""
        if not self:
            return "there is no node that could host it"
        parts = (f"{list_names(names, commas_only=True)} ({why})" for why, names in self.items())
        return f"no node can host it: {'; '.join(parts)}"


NO_HEARTBEATS = GeneralRefusal("no heartbeats")
_NO_OWNER = GeneralRefusal("not a possible owner")
_NO_VIRTUALISATION = GeneralRefusal("no hardware virtualization")
_NO_SLAT = GeneralRefusal("no second level address translation")
_MOST_VMS = GeneralRefusal("maximum number of VMs reached")

_NO_PROCESSORS = "no virtual processors available"
_NO_RESERVES = "processors reserved by other VMs"
_TOO_SMALL = "fewer logical processors than it has virtual ones"
_OTHER_PROCESSOR = "processor can't restore the saved state"
_OLD_RELEASE = "its release can't run the configuration version"
_ANTI_AFFINITY = "Anti-Affinity Conflict"
_NO_DISKS = "no access to its disks"
_NO_GPU = "no GPU available"

_BY_PROBLEM_CODE = {
    "anti-affinity-conflict": _ANTI_AFFINITY,
    "no-slat": _NO_SLAT,
    "vm-version": _OLD_RELEASE,
    "no-gpu": _NO_GPU,
    "too-few-processors": _TOO_SMALL,
}
Ties = tuple[tuple[str, NodeId], ...]
"""VMs by name, and the nodes that they keep a shared LUN on."""


def refusal(cluster: Cluster, group: Sequence[VirtualMachine], node: NodeId, could_give_bytes: int = 0) -> str:
    """Return in a few words why a node can't host VMs. Empty: it can. `could_give_bytes`: memory that its other VMs
    would release."""
    lacks_bytes = lacking_bytes(cluster, group, node)
    ties = ties_of(cluster, group)
    return str(refusal_given(cluster, group, node, ties, could_give_bytes=could_give_bytes, lacks_bytes=lacks_bytes))


def refusal_given(
    cluster: Cluster,
    group: Sequence[VirtualMachine],
    node: NodeId,
    ties: Ties,
    *,
    could_give_bytes: int,
    lacks_bytes: int,
) -> str:
    """Return the `refusal` for a caller that already knows `lacking_bytes` and `ties_of`."""
    why = why_not_taking(cluster.nodes[node], at_home=all(vm.owner == node for vm in group))
    if why:
        return why
    if any(vm.possible_owners is not None and node not in vm.possible_owners for vm in group):
        return _NO_OWNER
    return (
        _shared_lun_refusal(ties, node)
        or _switch_refusal(cluster, group, node)
        or _rule_refusal(cluster, group, node)
        or _capacity_refusal(cluster, group, node, could_give_bytes, lacks_bytes)
        or _disk_or_state_refusal(cluster, group, node)
    )


def refusal_at_home(cluster: Cluster, vm: VirtualMachine, could_give_bytes: int) -> str:
    """Return why a VM that isn't clustered can't start on its own node. The state of the cluster doesn't matter."""
    group, node = (vm,), vm.owner
    reaches_disks = all(disk_access(cluster, node, disk).is_there for disk in vm.disks)
    return (
        _shared_lun_refusal(ties_of(cluster, group), node)
        or _rule_refusal(cluster, group, node)
        or _capacity_refusal(cluster, group, node, could_give_bytes, lacking_bytes(cluster, group, node))
        or (_switch_refusal(cluster, group, node) if reaches_disks else _NO_DISKS)
    )


def why_not_taking(node: Node, *, at_home: bool) -> str:
    """Return why a node doesn't accept any VMs. A paused node still starts its own VMs."""
    reasons = (
        (not node.is_member, "not in the cluster"),
        (node.drain is not DrainState.NONE, "being drained"),
        (node.state is NodeState.PAUSED and not at_home, "paused"),
        (not node.is_up, node.state_text),
        (node.service is not ServiceState.RUNNING, "Cluster service not responding"),
    )
    return next((GeneralRefusal(why) for applies, why in reasons if applies), "")


def ties_of(cluster: Cluster, group: Sequence[VirtualMachine]) -> Ties:
    """Return the VMs that share a LUN with the group and are running or on their way, with their nodes."""
    if not any(own_luns(cluster, vm) for vm in group):
        return ()
    ids = {vm.id for vm in group}
    others: dict[VmId, VirtualMachine] = {}
    for vm in group:
        # A rule may keep VMs of several LUNs together. Those of one LUN have the same neighbours.
        if vm.id not in others:
            others.update((other.id, other) for other in neighbours(cluster, vm))
    ties: list[tuple[str, NodeId]] = []
    for other in others.values():
        if other.id not in ids and (other.state.holds_memory or other.task is not None):
            place = cluster.tasks[other.task].target if other.task in cluster.tasks else other.owner
            ties.append((other.name, place))
    return tuple(ties)


def _shared_lun_refusal(ties: Ties, node: NodeId) -> str:
    """Return the refusal for a LUN that a VM on another node also uses."""
    return next((f"{name} uses the LUN on another node" for name, place in ties if place != node), "")


def lacking_bytes(cluster: Cluster, group: Sequence[VirtualMachine], node: NodeId) -> int:
    """Return how much memory a node lacks for VMs, besides what is reserved there. 0 or less: it has enough."""
    wanted = sum(vm.memory_bytes for vm in group)
    return wanted - cluster.free_bytes_on(node) + promised_bytes(cluster, node, [vm.id for vm in group])


def _capacity_refusal(
    cluster: Cluster, group: Sequence[VirtualMachine], node: NodeId, could_give_bytes: int, lacks_bytes: int
) -> str:
    if not cluster.nodes[node].hardware_virtualisation:
        return _NO_VIRTUALISATION
    if lacks_bytes > could_give_bytes:
        return _too_little_memory(sum(vm.memory_bytes for vm in group), has_reclaimed=could_give_bytes > 0)
    coming = _coming(cluster, node)
    places = cluster.profile.limits.running_vms_per_node - len(coming) - len(group)
    # Only running VMs count, but they needn't be picked out unless all VMs of the node are too many.
    if cluster.vm_count_on(node) > places and len(guests_on(cluster, node)) > places:
        return _MOST_VMS
    if any(more_vcpus_problems(cluster, cluster.nodes[node], group, coming)):
        return _NO_PROCESSORS
    return "" if reserves_fit(cluster, node, group, coming) else _NO_RESERVES


@lru_cache(maxsize=256)  # A full cluster needs it for every VM and node.
def _too_little_memory(wanted_bytes: int, *, has_reclaimed: bool) -> str:
    even_so = ", even with memory from other VMs" if has_reclaimed else ""
    return GeneralRefusal(f"less than {format_bytes(wanted_bytes)} of memory available{even_so}")


def _coming(cluster: Cluster, node: NodeId) -> list[VirtualMachine]:
    """Return the VMs that are on their way to a node and have memory reserved there."""
    vms, tasks = cluster.vms, cluster.tasks_on(node)
    return [vms[task.vm] for task in tasks if task.target == node and task.reserved_bytes and task.vm in vms]


def _switch_refusal(cluster: Cluster, group: Sequence[VirtualMachine], node: NodeId) -> str:
    lacking = next((names[0] for vm in group if (names := lacking_switches(cluster, vm, node))), "")
    return f"no virtual switch named {lacking}" if lacking else ""


def _rule_refusal(cluster: Cluster, group: Sequence[VirtualMachine], node: NodeId) -> str:
    """Return which rule of the platform or the cluster prevents a node from hosting one of the VMs."""
    for vm in group:
        for problem in rule_problems(cluster, vm, node):
            if problem.code != "affinity":
                return _BY_PROBLEM_CODE[problem.code]
            conflict = affinity_conflict(cluster, vm, node)
            if conflict is not None and cluster.profile.failures.hard_affinity_rules:
                return f"affinity rule {conflict.rule.name}"
    if len(group) == 1:
        return ""
    # Each finds a GPU, but they must do so together.
    together = msgspec.structs.replace(group[0], devices=tuple(device for vm in group for device in vm.devices))
    return _NO_GPU if any(gpu_problems(cluster, together, node)) else ""


def _disk_or_state_refusal(cluster: Cluster, group: Sequence[VirtualMachine], node: NodeId) -> str:
    if any(blockers(storage_problems(cluster, vm, node)) for vm in group):
        return _NO_DISKS
    saved = (vm for vm in group if vm.state is VmState.SAVED)
    return _OTHER_PROCESSOR if any(blockers(processor_problems(cluster, vm, node)) for vm in saved) else ""
