"""Warnings about moves that work in the lab, but may cost a VM its network or go wrong on a real cluster.

Each function takes several VMs or nodes, so that it serves a single migration, a drain and a patch night alike.
"""

from collections.abc import Collection, Iterable, Iterator, Sequence
from itertools import islice

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import GapCause, RecordFact, Topic
from hvgui.cluster.records.guest_report import GuestHeartbeat
from hvgui.cluster.records.snapshots import shown
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.vm_settings import IntegrationService, MoveType, StopAction
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.releases.profiles import in_terms_of
from hvgui.cluster.results.assessment import ANTI_AFFINITY
from hvgui.cluster.rules.effects import drain_targets, leaving_vms
from hvgui.cluster.rules.fault_domains import sans_of
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.knowledge.gap_index import possible_gaps
from hvgui.cluster.rules.live_migration import LIVE_WORKGROUPS_FROM
from hvgui.cluster.rules.network.switches import NetworkOutages
from hvgui.cluster.rules.numa import nodes_too_narrow_for
from hvgui.cluster.rules.storage.base_images import disks_and_images
from hvgui.cluster.rules.storage.storage_access import Access, volume_access
from hvgui.cluster.rules.vms.guests import is_linux
from hvgui.cluster.values.ids import NetworkId, NodeId
from hvgui.cluster.values.names import count_of, plural
from hvgui.requests.checks.assumptions import assumed_switch_warnings
from hvgui.requests.checks.memory.numa_checks import NUMA, numa_problems
from hvgui.requests.checks.memory.surplus_warnings import WAITING_SURPLUS, mass_surplus_warnings
from hvgui.requests.checks.migration.host_rules import is_restarted_by_drains
from hvgui.requests.checks.migration.migration_checks import running_move_problems
from hvgui.requests.checks.migration.migration_networks import network_problems
from hvgui.requests.checks.migration.processor_checks import processor_problems
from hvgui.requests.checks.migration.route_warnings import mass_route_warnings, route_warnings
from hvgui.requests.checks.vms.vm_feature_warnings import stop_warnings
from hvgui.requests.core.problems import CHECKPOINT_MEMORY, Problem, Severity, is_unknown, vm_names, warning
from hvgui.requests.core.request import node_name, node_names
lazy from hvgui.requests.checks.nodes.drain_checks import is_saved_by_drains
lazy from hvgui.requests.checks.storage.space_checks import (
    unread_disks_warnings,
)

_TIME = IntegrationService.TIME
_MAX_NAMED = 3
_TOLD_OTHERWISE = (ANTI_AFFINITY, WAITING_SURPLUS, NUMA)
"""The warnings of a migration about its choice of a target, which the cluster makes itself for many VMs."""


def later_start_problems(cluster: Cluster, vms: Sequence[VirtualMachine]) -> Iterator[Problem]:
    """Warn of what a guest only notices when it next starts on its new node."""
    with_dynamic_mac = [vm.id for vm in vms if _is_linux_with_dynamic_mac(cluster, vm)]
    if with_dynamic_mac:
        names = vm_names(cluster, with_dynamic_mac)
        text = f"Linux in {names} can lose its network settings with a new MAC address at its next start."
        yield warning("dynamic-mac", text, "Set a static MAC address before that start.", subject=names)
    unsynchronized = [vm.id for vm in vms if _TIME in vm.services_off]
    if unsynchronized:
        names = vm_names(cluster, unsynchronized)
        text = f"The clock of {names} can go back at the next start, because time synchronization is off."
        yield warning("no-time-sync", text, "Turn it on, unless the guest has its own time source.", subject=names)
    silent = [vm.id for vm in vms if _TIME in vm.reported.silent_services and _has_heartbeat(vm)]
    if silent:
        names = vm_names(cluster, silent)
        text = f"The clock of {names} can go back at the next start, because time synchronization didn't answer."
        yield warning(
            "no-time-sync", text, "Start that service in the guest, unless it has its own time source.", subject=names
        )


def _has_heartbeat(vm: VirtualMachine) -> bool:
    # A guest without any integration services has never relied on its host's clock.
    return vm.reported.heartbeat is GuestHeartbeat.OK


def _is_linux_with_dynamic_mac(cluster: Cluster, vm: VirtualMachine) -> bool:
    if not is_linux(vm.guest) or not source_of(cluster, RecordFact.GUEST_SYSTEM, vm).is_known:
        return False
    return any(adapter.network is not None and not adapter.static_mac for adapter in vm.adapters)


def workgroup_problems(cluster: Cluster, nodes: Collection[NodeId]) -> Iterator[Problem]:
    """Warn of nodes without a domain, if the release needs one for live migration."""
    if cluster.profile.functional_level >= LIVE_WORKGROUPS_FROM:
        return
    outside = [node for node in nodes if cluster.nodes[node].is_in_workgroup and not cluster.nodes[node].domain]
    if outside:
        who = f"{node_names(cluster, outside, _MAX_NAMED)} {plural(len(outside), 'is', 'are')}"
        text = f"{who} in a workgroup, where live migration isn't supported before Windows Server 2025."
        yield warning("workgroup", text, "Use quick migration, or join the nodes to a domain.", subject=who)


def single_move_problems(cluster: Cluster, vm: VirtualMachine, to: NodeId) -> Iterator[Problem]:
    """Yield the warnings that a move of any kind has on a real cluster."""
    if cluster.gaps.is_recorded:
        yield from later_start_problems(cluster, (vm,))
        yield from assumed_switch_warnings(cluster, vm, to)
        yield from _unread_disks_problems(cluster, (vm,), (to,))


def migration_problems(
    cluster: Cluster, vm: VirtualMachine, to: NodeId, network: NetworkId | None = None, *, ignores: bool = False
) -> tuple[Problem, ...]:
    """Check the target and the network of a live migration, for Migrate and for drains. `ignores`: affinity rules."""
    return (
        *running_move_problems(cluster, vm, to, ignores=ignores),
        *network_problems(cluster, vm, to, network),
    )


def live_move_problems(cluster: Cluster, vm: VirtualMachine, to: NodeId) -> Iterator[Problem]:
    """Yield the warnings that a live migration has on a real cluster."""
    if vm.snapshots:
        yield from checkpoint_memory_notes(cluster, (vm,))
    yield from workgroup_problems(cluster, (vm.owner, to))
    if not cluster.gaps.is_recorded:
        return
    yield from route_warnings(cluster, vm, to)
    yield from single_move_problems(cluster, vm, to)


def checkpoint_memory_notes(cluster: Cluster, vms: Iterable[VirtualMachine]) -> Iterator[Problem]:
    """Name the checkpoints with memory, which slow a live migration (KB 4502868). Nobody has published by how much."""
    counts = {vm.id: _count_checkpoints_with_memory(vm) for vm in vms}
    owners = [vm for vm, count in counts.items() if count]
    if not owners:
        return
    count = sum(counts.values())
    checkpoints = count_of(count, in_terms_of(cluster.profile, "snapshot"))
    who = f"{vm_names(cluster, owners)} {plural(len(owners), 'has', 'have')}"
    text = f"{who} {checkpoints} with memory, which can make a real live migration slower than this, or time out."
    yield warning(CHECKPOINT_MEMORY, text, f"Delete {plural(count, 'it', 'them')} first if you can.", subject=who)


def _count_checkpoints_with_memory(vm: VirtualMachine) -> int:
    return sum(checkpoint.memory_bytes > 0 for checkpoint in shown(vm.snapshots))


def _unread_disks_problems(
    cluster: Cluster, vms: Iterable[VirtualMachine], targets: Sequence[NodeId]
) -> Iterator[Problem]:
    """Warn once of the VMs whose empty list of disks may be unread."""
    # A VM of a node that wasn't read has no disks either, and is told of that node.
    diskless = [vm for vm in vms if not vm.disks and not source_of(cluster, Input.VM_MEMORY, vm).is_stand_in]
    if diskless:
        who = node_name(cluster, targets[0]) if len(targets) == 1 else "the other nodes"
        yield from unread_disks_warnings(cluster, diskless, f"whether {who} can reach them", "no-path")


def mass_move_problems(
    cluster: Cluster, sources: Collection[NodeId], vms: Sequence[VirtualMachine], targets: Sequence[NodeId]
) -> Iterator[Problem]:
    """Yield the warnings of migrations whose targets the cluster chooses among some, as in a drain or a failback."""
    if not vms:
        return
    yield from _lost_network_problems(cluster, vms, targets)
    yield from mass_surplus_warnings(cluster, vms, targets)
    yield from _warnings_of_migrations(cluster, vms, targets)
    yield from checkpoint_memory_notes(cluster, (vm for vm in vms if vm.snapshots and _is_moved_live(cluster, vm)))
    yield from workgroup_problems(cluster, dict.fromkeys((*sources, *targets)))
    if not cluster.gaps.is_recorded:
        return
    yield from mass_route_warnings(cluster, vms, targets)
    narrow = ((vm, target) for vm in vms for target in nodes_too_narrow_for(cluster, vm) if target in targets)
    for vm, target in islice(narrow, 1):
        for problem in numa_problems(cluster, vm, target):
            yield warning(
                NUMA, problem.message, "Allow NUMA spanning there, or migrate it elsewhere first.", subject=vm.name
            )
    yield from later_start_problems(cluster, vms)
    yield from stop_warnings(cluster, list(stops_of_moves(cluster, vms)))
    yield from assumed_target_problems(cluster, vms, targets)
    # A failed query reaches these jobs by itself, and with its cause.
    unexplained = (vm for vm in vms if not vm.disks and not source_of(cluster, Topic.VM_DISKS, vm).has_failed)
    yield from _unread_disks_problems(cluster, unexplained, targets)


def _warnings_of_migrations(
    cluster: Cluster, vms: Sequence[VirtualMachine], targets: Sequence[NodeId]
) -> Iterator[Problem]:
    """Yield what Migrate's checks say of the possible live migrations, each kind for the first move that has it."""
    used_volumes = {disk.volume for vm in vms for disk in disks_and_images(cluster, vm)}
    redirected = frozenset(
        volume.id
        for volume in cluster.volumes.values()
        if volume.id in used_volumes and any(volume_access(cluster, to, volume) is Access.REDIRECTED for to in targets)
    )
    # There can be thousands of VMs. Of those with the same storage and owners, the one with most processors stands in.
    examples: dict[object, VirtualMachine] = {}
    for vm in sorted(vms, key=lambda vm: -vm.vcpus):
        if _is_moved_live(cluster, vm):
            volumes = redirected.intersection(disk.volume for disk in disks_and_images(cluster, vm))
            sans = frozenset(san.id for san in sans_of(cluster, vm))
            shared = frozenset(disk.volume for disk in vm.disks if disk.shared)
            examples.setdefault((sans, volumes, shared, vm.possible_owners), vm)
    told_codes = set(_TOLD_OTHERWISE)
    for vm, to in _possible_moves(examples.values(), targets):
        for problem in migration_problems(cluster, vm, to):
            if problem.severity is Severity.WARNING and problem.code not in told_codes and not is_unknown(problem):
                told_codes.add(problem.code)
                yield problem


def _is_moved_live(cluster: Cluster, vm: VirtualMachine) -> bool:
    return vm.is_running and not is_saved_by_drains(cluster, vm) and not is_restarted_by_drains(vm)


def stops_of_moves(cluster: Cluster, vms: Sequence[VirtualMachine]) -> Iterator[tuple[VirtualMachine, StopAction]]:
    """Yield the VMs that the cluster doesn't live migrate, each with how it's stopped."""
    for vm in vms:
        if is_saved_by_drains(cluster, vm):
            yield vm, StopAction.SAVE
        elif is_restarted_by_drains(vm) and vm.move_type is not MoveType.TURN_OFF:
            yield vm, StopAction.SHUT_DOWN


def assumed_target_problems(
    cluster: Cluster, vms: Sequence[VirtualMachine], targets: Sequence[NodeId]
) -> Iterator[Problem]:
    """Warn of the first move that only passes with an assumed processor, and of the first with an assumed switch."""
    for gap in (*possible_gaps(cluster, Topic.PROCESSOR_MODELS), *possible_gaps(cluster, Topic.SWITCHES)):
        if gap.topic is Topic.PROCESSOR_MODELS and gap.cause is not GapCause.NOT_ASKED:
            yield from islice(_unknown_processor_problems(cluster, vms, targets), 1)
        elif gap.topic is Topic.SWITCHES:
            moves = _possible_moves(vms, [target for target in targets if target in gap.nodes])
            yield from islice((problem for vm, to in moves for problem in assumed_switch_warnings(cluster, vm, to)), 1)


def _unknown_processor_problems(
    cluster: Cluster, vms: Sequence[VirtualMachine], targets: Sequence[NodeId]
) -> Iterator[Problem]:
    # There can be thousands of VMs, and those that are alike get the same answer.
    examples: dict[object, VirtualMachine] = {}
    for vm in vms:
        if vm.state.holds_memory and not is_restarted_by_drains(vm):
            examples.setdefault((vm.owner, vm.possible_owners, vm.processor_compatibility, vm.seen_features), vm)
    for vm, target in _possible_moves(examples.values(), targets):
        yield from (
            problem for problem in processor_problems(cluster, vm, target) if problem.code == "processor-unknown"
        )


def _possible_moves(
    vms: Iterable[VirtualMachine], targets: Sequence[NodeId]
) -> Iterator[tuple[VirtualMachine, NodeId]]:
    for vm in vms:
        for target in targets:
            if target != vm.owner and (vm.possible_owners is None or target in vm.possible_owners):
                yield vm, target


def emptying_problems(cluster: Cluster, nodes: Collection[NodeId]) -> Iterator[Problem]:
    """Yield `mass_move_problems` for the drains of these nodes, one after the other."""
    return mass_move_problems(cluster, nodes, leaving_vms(cluster, nodes), drain_targets(cluster, nodes))


def _lost_network_problems(
    cluster: Cluster, vms: Sequence[VirtualMachine], targets: Sequence[NodeId]
) -> Iterator[Problem]:
    outages = NetworkOutages(cluster)
    for node in outages.nodes:
        causes = (outages.cause(vm, node) for vm in vms if node in targets)
        if cause := next(filter(None, causes), ""):
            text = f"{cause}, so virtual machines that move there have no connection to it."
            yield warning(
                "network-down",
                text,
                f"Restore the network, or pause {node_name(cluster, node)} first.",
                subject=node_name(cluster, node),
            )
