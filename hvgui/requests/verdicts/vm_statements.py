"""Statements on the VMs: those that are unavailable, lost clients, and broken placement rules."""

from collections.abc import Iterable, Iterator, Mapping

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.failover import AffinityRule
from hvgui.cluster.records.storage import Volume
from hvgui.cluster.records.tasks import Task, TaskKind
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.results.assessment import ANTI_AFFINITY, WHOLE_CLUSTER, Aspect, Statement
from hvgui.cluster.results.harm_answer import clients_sentences
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.blackout import harm_of_moves
from hvgui.cluster.rules.fault_domains import fault_domains
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.names import list_names, plural
from hvgui.requests.checks.migration.host_rules import class_subject, rule_subject
from hvgui.requests.checks.storage.storage_checks import full_place
from hvgui.requests.core.problems import member_names, vm_names
from hvgui.requests.core.request import node_name

_MAX_NAMED_PLACES = 3


def unavailable_vms(cluster: Cluster) -> Iterator[Statement]:
    """Return a statement if VMs should run, and don't."""
    failed = VmState.CRITICAL
    paused = VmState.PAUSED_CRITICAL
    restarting = {task.vm for task in cluster.tasks.values() if task.kind is TaskKind.FAILOVER}
    vms = [
        vm
        for vm in cluster.vms.values()
        if vm.state is failed or vm.state is paused or vm.is_failed or vm.starts_again or vm.id in restarting
    ]
    if vms:
        names = vm_names(cluster, [vm.id for vm in vms])
        are = plural(len(vms), "is", "are")
        cause = _lack_of_space(cluster, vms)
        yield Statement(
            Aspect.UNAVAILABLE,
            Rating.BAD,
            f"{len(vms):,} {plural(len(vms), 'VM', 'VMs')} {are} unavailable",
            f"{names} {are} unavailable{cause}. {vms[0].pending}".strip(),
            f"{names} will be unavailable{cause}.",
            subject=WHOLE_CLUSTER,
            amount=len(vms),
        )


def _lack_of_space(cluster: Cluster, vms: list[VirtualMachine]) -> str:
    """Return a clause on the full storage that has paused these VMs. Empty if any has another reason."""
    if any(vm.state is not VmState.PAUSED_CRITICAL for vm in vms):
        return ""
    places = {full_place(cluster, vm) for vm in vms}
    if "" in places:
        return ""
    return f" for lack of space on {list_names(sorted(places), _MAX_NAMED_PLACES)}"


def lost_clients(cluster: Cluster, ended: Iterable[Task]) -> tuple[Statement, ...]:
    """Return a statement if clients notice these tasks."""
    tasks = [task for task in ended if task.vm in cluster.vms]
    harm = harm_of_moves(cluster, tasks)
    restarted = (cluster.vms[task.vm] for task in tasks if task.kind is TaskKind.FAILOVER)
    # A guest that has restarted has lost all its connections.
    cut = [vm.id for vm in restarted if vm.clients.connections or vm.clients.video is not None]
    vms = list(dict.fromkeys((*cut, *(entry.vm for entry in harm.vms))))
    if not vms:
        return ()
    clients = f"Clients of {vm_names(cluster, vms)}"
    forecast = f"{clients} will be interrupted." if cut else clients_sentences(harm, is_real=is_imported(cluster))
    sentence = f"{clients} were interrupted."
    return (
        Statement(
            Aspect.CLIENTS,
            Rating.WARNING,
            "Clients are affected",
            sentence,
            forecast,
            subject=WHOLE_CLUSTER,
            amount=len(vms),
        ),
    )


def broken_rules(cluster: Cluster) -> Iterator[Statement]:
    """Return a statement for each anti-affinity class and each affinity rule that is broken."""
    yield from _broken_class_statements(cluster)
    for rule in cluster.affinity.in_force:
        yield from _broken_rule_statements(cluster, rule)


def broken_classes(cluster: Cluster) -> dict[str, dict[NodeId, list[VmId]]]:
    """Return the running VMs of each anti-affinity class of which some share a node, by their node."""
    classes: dict[str, dict[NodeId, list[VmId]]] = {}
    for vm in map(cluster.vms.__getitem__, cluster.vms_with_class):
        if vm.state.holds_memory:
            for name in dict.fromkeys(vm.anti_affinity):
                classes.setdefault(name, {}).setdefault(vm.owner, []).append(vm.id)
    return {name: by_node for name, by_node in classes.items() if any(len(vms) > 1 for vms in by_node.values())}


def _broken_class_statements(cluster: Cluster) -> Iterator[Statement]:
    for name, by_node in broken_classes(cluster).items():
        groups = [(node, vms) for node, vms in by_node.items() if len(vms) > 1]
        node, vms = max(groups, key=lambda group: len(group[1]))
        names = vm_names(cluster, vms)
        where = f"together on {node_name(cluster, node)}, against their anti-affinity class '{name}'"
        sharing = tuple(vm for _, group in groups for vm in group)
        yield Statement(
            Aspect.RULES,
            Rating.WARNING,
            f"{names} share a node",
            f"{names} run {where}.",
            f"{names} will run {where}.",
            subject=class_subject(name),
            code=ANTI_AFFINITY,
            amount=len(sharing) - len(groups),
            node=node,
            vms=sharing,
        )


def rule_breakers(cluster: Cluster, rule: AffinityRule) -> tuple[list[VirtualMachine], list[Volume]]:
    """Return the running VMs that break a rule, and the volumes with which they do."""
    domains: Mapping[NodeId, object] = fault_domains(cluster) if rule.kind.is_by_domain else {}
    vms = [cluster.vms[vm] for vm in rule.vms if vm in cluster.vms and cluster.vms[vm].state.holds_memory]
    volumes = [cluster.volumes[volume] for volume in rule.volumes if volume in cluster.volumes]
    vm_places = [domains.get(vm.owner, vm.owner) for vm in vms]
    volume_places = [domains.get(volume.coordinator, volume.coordinator) for volume in volumes]
    if rule.kind.keeps_apart:
        shared = {place for place in vm_places if vm_places.count(place) > 1 or place in volume_places}
        vms = [vm for vm, place in zip(vms, vm_places, strict=True) if place in shared]
        volumes = [volume for volume, place in zip(volumes, volume_places, strict=True) if place in shared]
    elif len({*vm_places, *volume_places}) < 2:
        return [], []
    return vms, volumes


def _broken_rule_statements(cluster: Cluster, rule: AffinityRule) -> Iterator[Statement]:
    vms, volumes = rule_breakers(cluster, rule)
    if not vms:
        return
    if rule.kind.is_by_domain:
        where = "in the same fault domain" if rule.kind.keeps_apart else "in different fault domains"
    else:
        where = "on the same node" if rule.kind.keeps_apart else "on different nodes"
    members = member_names(cluster, [vm.id for vm in vms], [volume.id for volume in volumes])
    yield Statement(
        Aspect.RULES,
        Rating.WARNING,
        f"The rule {rule.name} is broken",
        f"{members} are {where}, against the affinity rule {rule.name}.",
        f"{members} will be {where}, against the affinity rule {rule.name}.",
        subject=rule_subject(rule.name),
        code=ANTI_AFFINITY,
        rule=rule.name,
        amount=len(vms),
        node=vms[0].owner,
        vms=tuple(vm.id for vm in vms),
    )
