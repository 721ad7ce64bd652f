"""Finds out why a VM can't leave its node. Forecasts of a drain, its checks and its error messages use the same
reasons."""

from __future__ import annotations

from collections.abc import Callable, Collection, Sequence

import msgspec

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.ids import NodeId, VmId
from hvgui.cluster.labels import label
from hvgui.cluster.machines import VirtualMachine, VmState
from hvgui.cluster.membership import members
from hvgui.cluster.releases import version_of
from hvgui.cluster.switch_lookup import lacking_switches
from hvgui.cluster.transports import move_type_threshold
from hvgui.cluster.units import format_bytes
from hvgui.cluster.vm_settings import MoveType
from hvgui.requests.affinity_checks import affinity_conflict, affinity_problems
from hvgui.requests.gpu_checks import gpu_problems
from hvgui.requests.host_rules import release_problems, restarts_to_move, size_problems
from hvgui.requests.lun_groups import group_problems
from hvgui.requests.migration_checks import memory_problems, processor_problems, storage_problems, target_problems
from hvgui.requests.problems import Problem, blockers
from hvgui.requests.request import node_name, node_names
from hvgui.requests.start_checks import dvd_problems, switch_problems

MOST_NAMED = 3
"""Maximum VMs whose reasons are listed individually."""


class Stay(msgspec.Struct, frozen=True):
    """Why a VM can't leave its node, and what to do."""

    reason: str
    """A clause to follow "because", without a period."""
    remedy: str = ""


def why_it_stays(cluster: Cluster, vm: VirtualMachine, absent: Collection[NodeId] = ()) -> Stay:
    """Return why a VM can't leave its node at the moment. `absent`: nodes that are just missing heartbeats."""
    bound = _bound(cluster, vm)
    if bound is not None:
        return bound
    if vm.lacks_room:
        return Stay("its disks have no room to grow", "Free some space, then resume it.")
    if vm.state is VmState.PAUSED_CRITICAL:
        return Stay("it can't access its storage", "Restore its storage.")
    if vm.state is not VmState.RUNNING:
        remedy = "Resume it." if vm.state is VmState.PAUSED else ""
        return Stay(f"it is {label(vm.state)}, and only running virtual machines can be moved", remedy)
    found: dict[str, list[NodeId]] = {}
    for node in _others(cluster, vm):
        problem = _in_the_way(cluster, vm, node)
        if node in absent:
            found.setdefault("node-down", []).append(node)
        elif problem is None:
            return Stay("all attempts to move it have failed", "See its events.")
        else:
            found.setdefault(problem.code, []).append(node)
    clauses = [_clause(cluster, vm, code, nodes) for code, nodes in found.items()]
    return Stay(", and ".join(clauses), _remedy(cluster, vm, found))


def sentence(cluster: Cluster, vm: VirtualMachine, stay: Stay) -> str:
    """Return the reason as whole sentences: which VM stays on which node, why, and what to do."""
    text = f"{vm.name} can't leave {node_name(cluster, vm.owner)} because {stay.reason}."
    return f"{text} {stay.remedy}".rstrip()


def sentences(cluster: Cluster, vms: Sequence[VirtualMachine], absent: Collection[NodeId] = ()) -> str:
    """Return the reasons of several VMs as text. Only the first ones are named if there are many."""
    told = [sentence(cluster, vm, why_it_stays(cluster, vm, absent)) for vm in vms[:MOST_NAMED]]
    more = len(vms) - MOST_NAMED
    if more > 0:
        told.append(f"{more} more {'virtual machine stays' if more == 1 else 'virtual machines stay'} there.")
    return " ".join(told)


def still_there(cluster: Cluster, node: NodeId) -> list[VirtualMachine]:
    """Return the clustered VMs that still use memory on a node: by priority, then those with the fewest possible nodes
    first."""
    vms = (cluster.vms[vm] for vm in cluster.vms_on(node))
    left = [vm for vm in vms if vm.highly_available and vm.state.holds_memory]
    every = len(members(cluster))
    choice = {vm.id: every if vm.possible_owners is None else len(vm.possible_owners) for vm in left}
    return sorted(left, key=lambda vm: (-vm.priority, choice[vm.id], vm.id))


def is_saved_by_drains(cluster: Cluster, vm: VirtualMachine) -> bool:
    """Return whether a drain quick-migrates the VM because of its move type or its low priority, which disconnects its
    clients."""
    is_quick = vm.move_type is MoveType.QUICK or vm.priority < move_type_threshold(cluster)
    return is_quick and not restarts_to_move(vm)


def not_clustered(cluster: Cluster, node: NodeId) -> list[VmId]:
    """Return the VMs on a node that stay there in any case because they aren't clustered."""
    vms = (cluster.vms[vm] for vm in cluster.vms_on(node))
    return [vm.id for vm in vms if not vm.highly_available and vm.state.holds_memory]


def bound_vms(cluster: Cluster, node: NodeId) -> dict[VmId, Stay]:
    """Return the clustered VMs that no other node could host however much memory is free.

    Reasons are possible owners, processors, virtual switches, affinity rules and the releases of the nodes.
    This is fast, because checks ask it again and again.
    """
    found: dict[VmId, Stay] = {}
    known: dict[object, Stay | None] = {}
    is_hard = cluster.profile.failures.hard_affinity_rules
    for vm_id in cluster.vms_on(node):
        vm = cluster.vms[vm_id]
        if not vm.highly_available or not vm.state.holds_memory:
            continue
        switches = tuple((one.switch, one.network) for one in vm.adapters)
        alike = (
            vm.possible_owners,
            vm.seen_features,
            vm.booted_vendor,
            vm.processor_compatibility,
            switches,
            vm.dvd,
            vm.devices,
            vm.version,
            vm.vcpus,
            vm.id if is_hard and cluster.affinity.naming(vm.id) else None,
        )
        if alike not in known:
            known[alike] = _bound(cluster, vm) or _bound_by_others(cluster, vm)
        stay = known[alike]
        if stay is not None:
            found[vm_id] = stay
    return found


def _others(cluster: Cluster, vm: VirtualMachine) -> list[NodeId]:
    """Return the possible owners of the VM, except the present one."""
    allowed = vm.possible_owners
    return [node for node in members(cluster) if node != vm.owner and (allowed is None or node in allowed)]


def _bound(cluster: Cluster, vm: VirtualMachine) -> Stay | None:
    owner = node_name(cluster, vm.owner)
    if not vm.highly_available:
        return Stay("it isn't clustered", "Make it highly available.")
    if _others(cluster, vm):
        return None
    if len(members(cluster)) < 2:
        return Stay(f"{owner} is the only node of the cluster", "Add another node.")
    return Stay(f"{owner} is its only possible owner", "Select other possible owners for it.")


def _bound_by_others(cluster: Cluster, vm: VirtualMachine) -> Stay | None:
    """Return what the other nodes lack, if every one of them lacks something."""
    others = _others(cluster, vm)
    found: dict[str, list[NodeId]] = {}
    for node in others:
        lacking = (
            *switch_problems(cluster, vm, node),
            *dvd_problems(cluster, vm, node),
            *gpu_problems(cluster, vm, node),
            *size_problems(cluster, vm, node),
            *release_problems(cluster, vm, node),
            *_rule_problems(cluster, vm, node),
        )
        processors = () if restarts_to_move(vm) else processor_problems(cluster, vm, node)
        problems = blockers((*processors, *lacking))
        if not problems:
            return None
        found.setdefault(problems[0].code, []).append(node)
    clauses = [_clause(cluster, vm, code, nodes) for code, nodes in found.items()]
    return Stay(", and ".join(clauses), _remedy(cluster, vm, found))


def _rule_problems(cluster: Cluster, vm: VirtualMachine, node: NodeId) -> tuple[Problem, ...]:
    """Return the affinity rule that keeps a VM from a node. Drains break those that aren't hard."""
    if not cluster.affinity.rules or not cluster.profile.failures.hard_affinity_rules:
        return ()
    return tuple(one for one in affinity_problems(cluster, vm, node) if one.code == "affinity")


def _in_the_way(cluster: Cluster, vm: VirtualMachine, node: NodeId) -> Problem | None:
    """Return the first reason why a node can't host a running VM. None: it can."""
    checks: tuple[Callable[[Cluster, VirtualMachine, NodeId], tuple[Problem, ...]], ...] = (
        target_problems,
        processor_problems,
        memory_problems,
        storage_problems,
        group_problems,
    )
    if restarts_to_move(vm):
        checks = tuple(check for check in checks if check is not processor_problems)
    return next((found[0] for check in checks if (found := blockers(tuple(check(cluster, vm, node))))), None)


_CLAUSES = {
    "paused": ("{nodes} is paused", "{nodes} are paused"),
    "node-down": ("{nodes} isn't available", "{nodes} aren't available"),
    "service-hangs": ("{nodes} isn't available", "{nodes} aren't available"),
    "memory": (
        "{nodes} has {free} of memory available and it needs {needed}",
        "{nodes} have up to {free} of memory available and it needs {needed}",
    ),
    "processor-features": (
        "the processor of {nodes} lacks features that it uses",
        "the processors of {nodes} lack features that it uses",
    ),
    "processor-vendor": (
        "{nodes} has a processor of another manufacturer",
        "{nodes} have processors of another manufacturer",
    ),
    "no-path": ("{nodes} can't access its disks", "{nodes} can't access its disks"),
    "local-disk": ("{nodes} can't access its disks", "{nodes} can't access its disks"),
    "local-dvd": (
        "{nodes} can't access the disc in its DVD drive",
        "{nodes} can't access the disc in its DVD drive",
    ),
    "affinity": ("the affinity rule {rule} keeps it from {nodes}", "the affinity rule {rule} keeps it from {nodes}"),
    "anti-affinity-conflict": (
        "{nodes} hosts a VM of the same anti-affinity class",
        "{nodes} host VMs of the same anti-affinity class",
    ),
    "vm-version": ("{nodes} can't run its configuration version", "{nodes} can't run its configuration version"),
    "too-few-processors": (
        "{nodes} has fewer logical processors than it has virtual ones",
        "{nodes} have fewer logical processors than it has virtual ones",
    ),
    "no-gpu": ("{nodes} doesn't have a free GPU", "{nodes} don't have a free GPU"),
    "no-switch": ("{nodes} doesn't have its virtual switch", "{nodes} don't have its virtual switch"),
    "too-many-vms": ("{nodes} can't run more virtual machines", "{nodes} can't run more virtual machines"),
    "too-many-vcpus": ("{nodes} can't run more virtual machines", "{nodes} can't run more virtual machines"),
}
"""Clauses by problem code, for one node and for several."""
_OTHERWISE = ("{nodes} can't host it", "{nodes} can't host it")


def _clause(cluster: Cluster, vm: VirtualMachine, code: str, nodes: list[NodeId]) -> str:
    names = node_names(cluster, nodes, MOST_NAMED)
    if len(nodes) == 2:
        names = " and ".join(node_name(cluster, node) for node in nodes)
    free = max(0, *(cluster.free_bytes_on(node) for node in nodes))
    text = _CLAUSES.get(code, _OTHERWISE)[len(nodes) > 1]
    conflict = affinity_conflict(cluster, vm, nodes[0]) if code == "affinity" else None
    rule = "" if conflict is None else conflict.rule.name
    return text.format(nodes=names, free=format_bytes(free), needed=format_bytes(vm.memory_bytes), rule=rule)


def _remedy(cluster: Cluster, vm: VirtualMachine, found: dict[str, list[NodeId]]) -> str:
    """Return the one action that helps soonest."""
    if "processor-features" in found or "processor-vendor" in found:
        return _move_instead(cluster, vm, found)
    if "local-dvd" in found:
        return f"Eject the disc of {vm.name}."
    if "vm-version" in found and version_of(cluster, vm) < cluster.profile.vm_version:
        return f"Shut {vm.name} down, and update its configuration version."
    if found.keys() == {"too-few-processors"}:
        return f"Shut {vm.name} down, and give it fewer virtual processors."
    if found.keys() == {"affinity"}:
        return f"Migrate {vm.name} and ignore affinity rules, or shut it down."
    return f"{_help_for(cluster, vm, found)}, or shut {vm.name} down."


def _help_for(cluster: Cluster, vm: VirtualMachine, found: dict[str, list[NodeId]]) -> str:
    """Return what to do on another node so that it can host the VM."""
    if "no-switch" in found:
        node = found["no-switch"][0]
        switch = lacking_switches(cluster, vm, node)[0]
        return f"Add the virtual switch {switch} to {node_name(cluster, node)}"
    if "paused" in found:
        return f"Resume {node_name(cluster, found['paused'][0])}"
    if "memory" in found:
        return f"Free memory on {node_name(cluster, found['memory'][0])}"
    return "Make another node available"


def _move_instead(cluster: Cluster, vm: VirtualMachine, found: dict[str, list[NodeId]]) -> str:
    node = next(found[code][0] for code in ("processor-features", "processor-vendor") if code in found)
    text = f"Move it to {node_name(cluster, node)}, which restarts it"
    if "processor-features" in found and not vm.processor_compatibility:
        return f"{text}, or shut it down and turn on processor compatibility."
    return f"{text}."
