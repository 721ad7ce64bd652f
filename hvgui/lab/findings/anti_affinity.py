"""Findings on VMs that belong on different nodes: as partners of any kind, or by the look of their names."""

from collections.abc import Iterator, Sequence

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.failover import AffinityKind
from hvgui.cluster.records.vms import Priority, VirtualMachine
from hvgui.cluster.results.assessment import Aspect, Statement
from hvgui.cluster.results.severity import Urgency
from hvgui.cluster.rules.vms.domain_controllers import may_be_controller, name_stem
from hvgui.cluster.rules.vms.partners import Bond, controllers_on_one_node, disk_sharers_on_one_node, groups_of
from hvgui.cluster.values.assumed_marker import with_boot_mark
from hvgui.lab.findings.evidence import Evidence
from hvgui.requests.checks.migration.host_rules import affinity_conflict
from hvgui.requests.core.guesses import obstacles
from hvgui.requests.core.request import Request
from hvgui.requests.failover.failover_policy import SetFailoverPolicy
from hvgui.requests.findings.parts import INFO, WARNING, about, key_of, of_node, of_vms, offered, some_vms
from hvgui.requests.findings.request_warnings import findings_against_targets
from hvgui.requests.health.report import HealthFinding, HealthFix
from hvgui.requests.migration.live_migration import LiveMigrate

_CONTROLLERS_GROUP = "domain controllers"
_DISK_GROUP = "disk "
"""Begins the name of a group that shares a disk. The disk's name follows."""
_MAX_GUESSED_GROUP_SIZE = 3
"""More VMs with the same name on one node are a farm or a test, and not a pair."""


def apart_findings(evidence: Evidence) -> Iterator[HealthFinding]:
    """Return the broken rules, and the VMs that seem to need one."""
    cluster = evidence.cluster
    yield from (_broken_rule_finding(evidence, statement) for statement in evidence.assessment.about(Aspect.RULES))
    if len(evidence.up) < 2:
        return
    for name, vms in groups_on_one_node(cluster):
        yield _same_node_finding(evidence, name, vms)


def groups_on_one_node(cluster: Cluster) -> Iterator[tuple[str, list[VirtualMachine]]]:
    """Return the VMs that seem to be redundant, share a node and have no rule, with a name for them."""
    running = [vm for vm in cluster.vms.values() if vm.is_running]
    groups: dict[str, list[VirtualMachine]] = {_CONTROLLERS_GROUP: controllers_on_one_node(cluster)}
    sharers = {f"{_DISK_GROUP}{disk}": vms for disk, vms in disk_sharers_on_one_node(cluster)}
    yield from ((name, vms) for name, vms in sharers.items() if not _has_placement_rule(cluster, vms))
    named = {vm.id for vms in sharers.values() for vm in vms}
    for vm in running:
        stem = name_stem(vm)
        if stem and vm.priority > Priority.LOW and not may_be_controller(vm) and vm.id not in named:
            groups.setdefault(stem, []).append(vm)
    for name, vms in groups.items():
        is_few = len(vms) <= _MAX_GUESSED_GROUP_SIZE or name == _CONTROLLERS_GROUP
        if is_few and _share_a_node(vms) and not _has_placement_rule(cluster, vms):
            yield name, vms


def _share_a_node(vms: Sequence[VirtualMachine]) -> bool:
    return len(vms) > 1 and len({vm.owner for vm in vms}) == 1


def _share_a_disk(cluster: Cluster, vms: Sequence[VirtualMachine]) -> bool:
    first, second = vms[:2]
    return any(group.bond is Bond.SHARED_DISK and second.id in group.vms for group in groups_of(cluster, first))


def _has_placement_rule(cluster: Cluster, vms: Sequence[VirtualMachine]) -> bool:
    """Return whether a rule already says where they belong."""
    first, second = vms[:2]
    rules = (*cluster.affinity.naming(first.id), *cluster.affinity.soft_rules_of(first.id))
    is_named = any(second.id in rule.vms for rule in rules)
    return is_named or not set(first.anti_affinity).isdisjoint(second.anti_affinity)


def _all_down_text(evidence: Evidence, vms: Sequence[VirtualMachine]) -> str:
    down_times = (evidence.down_seconds(vm) for vm in vms)
    shortest_seconds = min((seconds for seconds in down_times if seconds), default=None)
    how_long = with_boot_mark(f"for {about(shortest_seconds)}") if shortest_seconds else "at the same time"
    node_name = evidence.cluster.nodes[vms[0].owner].name
    subject = "both" if len(vms) == 2 else "all of them"
    return f"If {node_name} fails, {subject} are down {how_long}."


def _same_node_finding(evidence: Evidence, name: str, vms: Sequence[VirtualMachine]) -> HealthFinding:
    cluster = evidence.cluster
    node = cluster.nodes[vms[0].owner]
    vm_names = some_vms(cluster, [vm.id for vm in vms])
    is_known = all(vm.guest.is_domain_controller for vm in vms)
    relation = "are domain controllers" if name == _CONTROLLERS_GROUP else "stand in for each other"
    details: tuple[str, ...] = ()
    shares_disk = _share_a_disk(cluster, vms)
    if shares_disk:
        reason = "They share a disk, as the nodes of a guest cluster do."
        question = ""
    elif is_known:
        reason = f"They {relation}."
        question = ""
    else:
        guess = "be domain controllers" if name == _CONTROLLERS_GROUP else "belong apart"
        reason = f"By their names, they may {guess}."
        question = f"Keep {vm_names} apart? Only their names suggest that they {relation}."
        details = (f"Their names suggest that they {relation}. That's a guess.",)
    fix = HealthFix("Move one of them to another node, and give them a common anti-affinity class.")
    if moves := moves_apart(cluster, vms):
        advice = f"{_moves_text(cluster, moves)}, and keep them apart with an anti-affinity class."
        requests: list[Request] = [*anti_affinity_requests(name, vms), *moves]
        fix = offered(cluster, "Keep apart", advice, requests, question)
    quantifier = "both" if len(vms) == 2 else "all"
    return HealthFinding(
        key_of("together", name),
        WARNING if name == _CONTROLLERS_GROUP or shares_disk else INFO,
        f"{vm_names} {quantifier} run on {node.name}",
        f"{_all_down_text(evidence, vms)} {reason}",
        (*of_vms(cluster, (vm.id for vm in vms)), of_node(node)),
        fix,
        Urgency.ON_FAILURE,
        len(vms),
        details=details,
    )


def anti_affinity_requests(name: str, vms: Sequence[VirtualMachine]) -> list[SetFailoverPolicy]:
    """Return the requests that give one of `groups_on_one_node` a common class."""
    group = "Domain controllers" if name == _CONTROLLERS_GROUP else name.upper()
    return [
        SetFailoverPolicy(vm.id, vm.failover, (*vm.anti_affinity, group), vm.start_delay_seconds, vm.priority)
        for vm in vms
        if vm.highly_available
    ]


def _broken_rule_finding(evidence: Evidence, statement: Statement) -> HealthFinding:
    cluster = evidence.cluster
    vms = [cluster.vms[vm] for vm in statement.vms]
    rule = next((rule for rule in cluster.affinity.in_force if rule.name == statement.rule), None)
    vms_on_node = [vm for vm in vms if vm.owner == statement.node]
    is_apart = (rule is None or rule.kind is AffinityKind.DIFFERENT_NODE) and len(vms_on_node) > 1
    moves = moves_apart(cluster, vms) if is_apart else []
    if moves:
        fix = offered(cluster, "Move apart", f"{_moves_text(cluster, moves)}.", moves)
    else:
        fix = HealthFix("Migrate the VMs so that the rule holds, or change the rule.")
    return HealthFinding(
        key_of("rule-broken", statement.subject),
        WARNING,
        statement.title,
        _all_down_text(evidence, vms_on_node) if is_apart else statement.sentence,
        of_vms(cluster, statement.vms),
        fix,
        Urgency.ON_FAILURE,
        len(vms),
        details=(statement.sentence,) if is_apart else (),
    )


def _moves_text(cluster: Cluster, moves: Sequence[LiveMigrate]) -> str:
    where = cluster.nodes[moves[0].to].name if len(moves) == 1 else "other nodes"
    return f"Live migrate {some_vms(cluster, [move.vm for move in moves])} to {where}"


def moves_apart(cluster: Cluster, vms: Sequence[VirtualMachine]) -> list[LiveMigrate]:
    """Return moves that leave one of the VMs on each of their nodes, as far as other nodes take the rest."""
    used = {vm.owner for vm in vms}
    doubtful = {node for vm in vms for node in findings_against_targets(cluster, vm)}
    free = (node for node in cluster.nodes if node not in used)
    nodes = sorted(free, key=lambda node: (node in doubtful, -cluster.free_bytes_on(node)))
    moves: list[LiveMigrate] = []
    staying = set()
    # The first VM of each node stays, so those that can't be moved safely come first.
    for vm in sorted(vms, key=lambda vm: (vm.highly_available, not vm.protection.is_fragile)):
        if vm.owner not in staying:
            staying.add(vm.owner)
            continue
        candidates = (
            LiveMigrate(vm.id, node, queue=True) for node in nodes if not affinity_conflict(cluster, vm, node)
        )
        move = next((candidate for candidate in candidates if not obstacles(candidate.check(cluster))), None)
        if move is not None:
            moves.append(move)
            nodes.remove(move.to)
    return moves
