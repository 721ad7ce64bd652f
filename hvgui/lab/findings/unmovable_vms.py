"""Findings on VMs that can't leave their node however much memory is free, or that aren't clustered.

`bound_vm_findings` is the entry point. `migration_fixes` offers the same fixes to the dialog of a refused migration.
"""

from collections.abc import Hashable, Iterator, Sequence
from functools import partial

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import BadState
from hvgui.cluster.records.network import VirtualSwitch
from hvgui.cluster.records.vm_settings import FOLDER_USES, FileUse, LocalFile, MoveType
from hvgui.cluster.records.vms import Priority, VirtualMachine, first_virtual_disk
from hvgui.cluster.results.severity import Urgency, critical_if
from hvgui.cluster.rules.live_migration import move_type_threshold
from hvgui.cluster.rules.network.switches import every_switch, lacking_switches, protected_inner_adapters
from hvgui.cluster.rules.quorum import members
from hvgui.cluster.rules.reported_faults import vms_with
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.names import list_names, plural
from hvgui.lab.findings.evidence import Evidence
from hvgui.lab.findings.host_needs import future_shortage_findings, is_offline_for, node_shortage_findings
from hvgui.lab.findings.space import roomiest_volume
from hvgui.requests.checks.migration.host_needs import binding_device, binding_files
from hvgui.requests.checks.migration.host_rules import affinity_conflict, is_stopped_by_move_type
from hvgui.requests.checks.migration.processor_checks import is_bound_by_processors
from hvgui.requests.checks.nodes.drain_blockers import Stay
from hvgui.requests.checks.nodes.drain_checks import is_saved_by_drains
from hvgui.requests.core.problems import Problem, capitalized
from hvgui.requests.core.request import Request
from hvgui.requests.failover.failover_policy import SetFailoverPolicy, SetMoveType, SetOwners
from hvgui.requests.failover.high_availability import MakeHighlyAvailable
from hvgui.requests.failover_rules.limits import has_no_failover_left
from hvgui.requests.failover_rules.reasons import RefusalCode
from hvgui.requests.findings.parts import (
    CRITICAL,
    INFO,
    WARNING,
    about,
    key_of,
    of_node,
    of_vm,
    of_vms,
    offered,
    on_vm,
    some_vms,
    stay_offline_sentence,
    vms_of,
)
from hvgui.requests.findings.unmovable_vms import (
    bound_device,
    clustered_vms_on,
    has_one_owner,
    local_disk,
    local_file,
    local_iso,
    missing_switch,
    one_owner,
)
from hvgui.requests.health.report import HealthFinding, HealthFix
from hvgui.requests.migration.moved_parts import part_names
from hvgui.requests.migration.settings import SetMigrationSettings
from hvgui.requests.migration.storage_migration import MoveStorage
from hvgui.requests.network.adapters import SetAdapter
from hvgui.requests.network.switches import AddSwitch
from hvgui.requests.vms.settings import SetDvdDrive


def bound_vm_findings(evidence: Evidence) -> list[HealthFinding]:
    """Return a finding for each cause that keeps VMs on their node."""
    cluster = evidence.cluster
    nodes = members(cluster)
    if len(nodes) < 2:
        return list(future_shortage_findings(cluster, ()))
    vms = [vm for vm in cluster.vms.values() if vm.can_run and vm.owner in nodes]
    clustered = [vm for vm in vms if vm.highly_available]
    findings: list[HealthFinding] = []
    for vm in vms:
        if vm.highly_available:
            findings += _clustered_vm_findings(evidence, vm, nodes)
        else:
            findings += _not_clustered_findings(evidence, vm)
    for switch in every_switch(cluster):
        findings += _missing_switch_findings(evidence, switch, nodes)
    findings += node_shortage_findings(evidence, clustered)
    # Any other VM that can't move gets a general finding.
    explained = vms_of(findings)
    if cluster.migration.excludes_all_networks:  # That has a finding of its own.
        explained |= {vm for vm, stay in evidence.bound.items() if "networks-excluded" in dict(stay.obstacles)}
    explained |= vms_with(cluster, BadState.SWITCH_UNKNOWN)
    findings += _other_obstacle_findings(evidence, [vm for vm in evidence.bound if vm not in explained], nodes)
    running = [vm for vm in cluster.vms.values() if vm.is_running and vm.highly_available]
    findings += _saved_by_drains_findings(cluster, [vm for vm in running if vm.id not in evidence.bound])
    findings += _stopped_by_drains_findings(cluster, running)
    return [*findings, *future_shortage_findings(cluster, clustered)]


def migration_fixes(cluster: Cluster, vm: VirtualMachine, to: NodeId, problems: Sequence[Problem]) -> list[HealthFix]:
    """Return the fixes for the problems of a migration that have one."""
    codes = {problem.code for problem in problems}
    fixes = []
    if "not-clustered" in codes:
        return [_make_highly_available_fix(cluster, vm)]
    if "local-dvd" in codes and vm.dvd is not None:
        fixes.append(_eject_fix(cluster, vm, vm.dvd.file_name))
    if "not-possible-owner" in codes and vm.possible_owners is not None and to not in vm.possible_owners:
        fixes.append(_allow_all_nodes_fix(cluster, vm))
    if "local-disk" in codes:
        fixes.append(_move_storage_fix(cluster, vm))
    elif "local-file" in codes:
        fixes.append(_move_file_fix(cluster, vm, binding_files(vm)[0]))
    if "protected-inner-switch" in codes:
        requests = [SetAdapter(vm.id, index, protected=False) for index in protected_inner_adapters(cluster, vm)]
        fixes.append(offered(cluster, "Turn off", "Turn off Protected network for that adapter.", requests))
    if "no-switch" in codes:
        lacking = lacking_switches(cluster, vm, to)
        fixes += (_add_switch_fix(cluster, switch, [to]) for switch in every_switch(cluster) if switch.name in lacking)
    return fixes


def _eject_fix(cluster: Cluster, vm: VirtualMachine, file_name: str) -> HealthFix:
    return offered(cluster, "Eject", f"Eject {file_name}.", [SetDvdDrive(vm.id)])


def _allow_all_nodes_fix(cluster: Cluster, vm: VirtualMachine) -> HealthFix:
    question = f"Let {vm.name} run on every node? It may have been restricted on purpose, as for a license."
    request = SetOwners(vm.id, tuple(node for node in vm.preferred_owners if node in cluster.nodes))
    return offered(cluster, "Allow all nodes", "Make all nodes its possible owners.", [request], question)


def _make_highly_available_fix(cluster: Cluster, vm: VirtualMachine) -> HealthFix:
    if vm.has_local_disk:
        return _move_storage_fix(cluster, vm, " Then make it highly available.")
    if files := binding_files(vm):
        return _move_file_fix(cluster, vm, files[0], " Then make it highly available.")
    if vm.dvd is not None and vm.dvd.node is not None:
        requests: list[Request] = [SetDvdDrive(vm.id), MakeHighlyAvailable(vm.id)]
        return offered(cluster, "Cluster it", "Eject its ISO, and make it highly available.", requests)
    return offered(cluster, "Cluster it", "Make it highly available.", [MakeHighlyAvailable(vm.id)])


def _add_switch_fix(cluster: Cluster, switch: VirtualSwitch, nodes: Sequence[NodeId]) -> HealthFix:
    names = list_names([cluster.nodes[node].name for node in nodes])
    request = AddSwitch(
        switch.name, switch.kind, switch.network, tuple(nodes), switch.team, switch.host_shares, switch.host_vlan
    )
    return offered(cluster, "Add switch", f"Add {switch.name} to {names}.", [request])


def _saved_by_drains_findings(cluster: Cluster, running: Sequence[VirtualMachine]) -> Iterator[HealthFinding]:
    saved = [vm for vm in running if is_saved_by_drains(cluster, vm)]
    # The priority No Auto Start has a finding of its own, whose fix ends this too.
    saved = [vm for vm in saved if vm.priority is not Priority.NO_AUTO_START or vm.move_type is MoveType.QUICK]
    if not saved:
        return
    vms = [vm.id for vm in saved]
    quick = [vm for vm in saved if vm.move_type is MoveType.QUICK]
    requests: list[Request] = [SetMoveType(vm.id, MoveType.LIVE) for vm in quick]
    if any(vm.priority < move_type_threshold(cluster) for vm in saved):
        requests.append(SetMigrationSettings(move_type_threshold=0))
    are_all_low = all(vm.priority <= Priority.LOW for vm in saved)
    yield HealthFinding(
        "saved-by-drains",
        INFO if are_all_low else WARNING,
        f"Drains save {some_vms(cluster, vms)}{' of low priority' if are_all_low and not quick else ''}",
        f"In every patch night, {plural(len(vms), 'its', 'their')} clients may lose their connections.",
        of_vms(cluster, vms),
        offered(cluster, "Live migrate all", "Let drains live migrate every VM.", requests),
        Urgency.IN_MAINTENANCE,
        len(vms),
    )


def _stopped_by_drains_findings(cluster: Cluster, running: Sequence[VirtualMachine]) -> Iterator[HealthFinding]:
    vms = [vm.id for vm in running if is_stopped_by_move_type(vm)]
    if not vms:
        return
    requests = [SetMoveType(vm, MoveType.LIVE) for vm in vms]
    yield HealthFinding(
        "stopped-by-drains",
        WARNING,
        f"Drains stop {some_vms(cluster, vms)}",
        f"In every patch night, {plural(len(vms), 'its move type restarts it', 'their move types restart them')}.",
        of_vms(cluster, vms),
        offered(cluster, "Change move type", "Set the move type to live migration.", requests),
        Urgency.IN_MAINTENANCE,
        len(vms),
    )


def _clustered_vm_findings(evidence: Evidence, vm: VirtualMachine, nodes: Sequence[NodeId]) -> Iterator[HealthFinding]:
    cluster = evidence.cluster
    stays_offline = partial(evidence.stays_offline, vm)
    if vm.dvd is not None and vm.dvd.node is not None:
        yield replace(local_iso(cluster, vm, stays_offline()), fix=_eject_fix(cluster, vm, vm.dvd.file_name))
    if vm.has_local_disk:
        yield replace(local_disk(cluster, vm, stays_offline()), fix=_move_storage_fix(cluster, vm))
    elif vm.local_files and (files := binding_files(vm)):
        yield replace(local_file(cluster, vm, stays_offline()), fix=_move_file_fix(cluster, vm, files[0]))
    if device := binding_device(cluster, vm):
        yield bound_device(cluster, vm, device, stays_offline())
    if has_one_owner(vm, nodes):
        yield replace(one_owner(cluster, vm, stays_offline()), fix=_allow_all_nodes_fix(cluster, vm))
    if vm.state.holds_memory and (vm.priority is Priority.NO_AUTO_START or vm.failover.most_failures == 0):
        if stays_offline():
            yield _never_restarted_finding(cluster, vm)
    elif vm.state.holds_memory and has_no_failover_left(cluster, vm) and stays_offline():
        yield _used_up_failovers_finding(cluster, vm)


def _never_restarted_finding(cluster: Cluster, vm: VirtualMachine) -> HealthFinding:
    policy = vm.failover
    if policy.most_failures == 0:
        policy = replace(policy, most_failures=None)
    consequence = f"It stays offline if {cluster.nodes[vm.owner].name} fails, until you start it."
    if vm.priority is Priority.NO_AUTO_START:
        priority = Priority.MEDIUM
        title = f"{vm.name} has the priority No Auto Start"
        advice = "Give it the priority Medium."
        if is_saved_by_drains(cluster, vm):
            consequence += " Drains save it."
    else:
        priority = vm.priority
        title = f"{vm.name} is allowed no failover"
        advice = "Give it the usual failover policy."
    request = SetFailoverPolicy(vm.id, policy, vm.anti_affinity, vm.start_delay_seconds, priority)
    return on_vm("no-restart", vm, CRITICAL, title, consequence, offered(cluster, "Let it restart", advice, [request]))


def _used_up_failovers_finding(cluster: Cluster, vm: VirtualMachine) -> HealthFinding:
    policy = replace(vm.failover, most_failures=len(vm.failed_over_ns) + 1)
    request = SetFailoverPolicy(vm.id, policy, vm.anti_affinity, vm.start_delay_seconds, vm.priority)
    period = f"{vm.failover.period_hours:g} hours"
    return on_vm(
        "no-failover-left",
        vm,
        CRITICAL,
        f"{vm.name} has used up its failovers",
        f"If {cluster.nodes[vm.owner].name} fails within {period} of them, it's left failed.",
        offered(cluster, "Allow one more", f"Wait, or allow {policy.most_failures} failures in {period}.", [request]),
    )


def _move_storage_fix(cluster: Cluster, vm: VirtualMachine, next_step: str = "") -> HealthFix:
    volume = roomiest_volume(cluster, vm)
    if volume is None:
        return HealthFix(f"Make room on a shared volume, and move its storage there.{next_step}")
    return offered(
        cluster, "Move storage", f"Move its storage to {volume.name}.{next_step}", [MoveStorage(vm.id, volume.id)]
    )


def _move_file_fix(cluster: Cluster, vm: VirtualMachine, file: LocalFile, next_step: str = "") -> HealthFix:
    if file.use is FileUse.PARENT_DISK:
        return HealthFix(
            f"Shut it down, copy {file.path} to a shared volume, and set the new parent (Set-VHD).{next_step}"
        )
    first = first_virtual_disk(vm)
    if first is not None and first.volume in cluster.volumes:
        uses = dict.fromkeys(other.use for other in binding_files(vm) if other.use in FOLDER_USES)
        request = MoveStorage(vm.id, first.volume, only=tuple(uses))
        advice = f"Move {part_names(vm, request.only)} to {cluster.volumes[first.volume].name}.{next_step}"
        fix = offered(cluster, "Move storage", advice, [request])
        if fix.requests:
            return fix
    fix = _move_storage_fix(cluster, vm, next_step)
    if fix.requests:
        return fix
    return HealthFix(f"Move its {file.use.value} to a shared volume.{next_step}")


def _not_clustered_findings(evidence: Evidence, vm: VirtualMachine) -> Iterator[HealthFinding]:
    cluster = evidence.cluster
    node = cluster.nodes[vm.owner]
    if not vm.state.holds_memory and not vm.is_awaited:
        return
    seconds = evidence.night_down_seconds(vm.id)
    night = f"whenever {node.name} restarts"
    if seconds:
        night = f"for {about(seconds)} in every patch night"
    yield HealthFinding(
        key_of("not-clustered", vm.name),
        WARNING,
        f"{vm.name} isn't clustered",
        f"It doesn't fail over, and it's off {night}.",
        (of_vm(vm), of_node(node)),
        _make_highly_available_fix(cluster, vm),
        Urgency.ON_FAILURE,
        1,
    )


def _missing_switch_findings(
    evidence: Evidence, switch: VirtualSwitch, nodes: Sequence[NodeId]
) -> Iterator[HealthFinding]:
    cluster = evidence.cluster
    lacking = [cluster.nodes[node] for node in nodes if not switch.is_on(node)]
    if not lacking:
        return
    using = clustered_vms_on(cluster, switch)
    offline = [vm for vm in using if is_offline_for(evidence, cluster.vms[vm], RefusalCode.NO_SWITCH, lacking)]
    finding = missing_switch(cluster, switch, lacking, using, offline)
    stuck = {*offline, *evidence.bound}
    stuck_vms = of_vms(cluster, (vm for vm in using if vm in stuck))
    fix = _add_switch_fix(cluster, switch, [node.id for node in lacking])
    yield replace(finding, objects=(*finding.objects, *stuck_vms), fix=fix)


def _other_obstacle_findings(
    evidence: Evidence, vms: Sequence[VmId], nodes: Sequence[NodeId]
) -> Iterator[HealthFinding]:
    """Return the findings on processors, rules, devices and releases, with the VMs of a node together."""
    cluster = evidence.cluster
    with_processors: dict[NodeId, list[VmId]] = {}
    by_cause: dict[tuple[NodeId, Hashable], list[VmId]] = {}
    for vm_id in vms:
        vm = cluster.vms[vm_id]
        if is_bound_by_processors(cluster, vm, nodes):
            with_processors.setdefault(vm.owner, []).append(vm.id)
        else:
            by_cause.setdefault((vm.owner, _grouping_key(cluster, vm, evidence.bound[vm.id])), []).append(vm.id)
    for owner, stuck_vms in with_processors.items():
        yield _different_processors_finding(evidence, owner, stuck_vms, nodes)
    for (owner, _), stuck_vms in by_cause.items():
        yield _cannot_move_finding(evidence, owner, stuck_vms)


def _grouping_key(cluster: Cluster, vm: VirtualMachine, stay: Stay) -> Hashable:
    """Return what the VMs of one finding have in common. Each affinity rule is a cause of its own."""
    conflicts = (affinity_conflict(cluster, vm, nodes[0]) for code, nodes in stay.obstacles if code == "affinity")
    return stay.code, stay.obstacles, *(conflict.rule.name for conflict in conflicts if conflict is not None)


def _different_processors_finding(
    evidence: Evidence, owner: NodeId, stuck_vms: Sequence[VmId], nodes: Sequence[NodeId]
) -> HealthFinding:
    """Return the finding on VMs that only move by restarting. Other processors don't keep them from failing over."""
    cluster = evidence.cluster
    node = cluster.nodes[owner]
    return HealthFinding(
        key_of("processors", node.name),
        WARNING,
        f"{node.name} has different processors",
        f"{some_vms(cluster, stuck_vms)} can't leave it without downtime in a patch night.",
        (of_node(node), *of_vms(cluster, stuck_vms)),
        HealthFix(_processor_advice(cluster, owner, nodes)),
        Urgency.IN_MAINTENANCE,
        len(stuck_vms),
        details=(_stay_detail(evidence, stuck_vms[0]),),
        explains=("uneven-vendors", "uneven-features", "uneven-processors", "uneven-memory"),
    )


def _cannot_move_finding(evidence: Evidence, owner: NodeId, stuck_vms: Sequence[VmId]) -> HealthFinding:
    cluster = evidence.cluster
    node = cluster.nodes[owner]
    # A lack of memory has a finding of its own.
    lacking_memory = {vm for vm, why in evidence.losses[owner].reasons.items() if why.lacks_memory}
    offline = [vm for vm in stuck_vms if evidence.stays_offline(cluster.vms[vm]) and vm not in lacking_memory]
    if offline:
        consequence = stay_offline_sentence(cluster, offline)
    else:
        consequence = f"{plural(len(stuck_vms), 'It is', 'They are')} interrupted in a patch night."
    stay = evidence.bound[stuck_vms[0]]
    detail = _stay_detail(evidence, stuck_vms[0])
    reason = detail if len(stuck_vms) > 1 else f"{capitalized(stay.reason)}."
    return HealthFinding(
        key_of("cannot-move", cluster.vms[stuck_vms[0]].name),
        critical_if(bool(offline)),
        f"{some_vms(cluster, stuck_vms)} can't leave {node.name}",
        f"{reason} {consequence}",
        (*of_vms(cluster, stuck_vms), of_node(node)),
        HealthFix(stay.remedy),
        Urgency.ON_FAILURE if offline else Urgency.IN_MAINTENANCE,
        len(stuck_vms),
        details=(detail,),
    )


def _stay_detail(evidence: Evidence, vm: VmId) -> str:
    return f"{evidence.cluster.vms[vm].name}: {capitalized(evidence.bound[vm].reason)}."


def _processor_advice(cluster: Cluster, owner: NodeId, nodes: Sequence[NodeId]) -> str:
    vendor = cluster.nodes[owner].processor.vendor
    if any(node != owner and cluster.nodes[node].processor.vendor == vendor for node in nodes):
        return "Shut the VMs down, turn on their processor compatibility, and start them again."
    return "Use processors of one manufacturer in all nodes."
