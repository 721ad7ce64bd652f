"""What works in the lab but can fail on the real cluster, because of a reported fault or a fact that wasn't read."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Sequence
from itertools import chain, islice

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import BadState, Question, ReportedFault, Topic
from hvgui.cluster.records.nodes import DrainState
from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.earlier_gaps import with_coded_doubt
from hvgui.cluster.rules.gaps import doubt_on_free_memory, doubts, gap_clause, gap_remedy, is_assumed_off, open_faults
from hvgui.cluster.rules.numa import nodes_too_narrow_for, nodes_without_spanning
from hvgui.cluster.rules.quorum import members
from hvgui.cluster.rules.sources import has_unread_disks
from hvgui.cluster.rules.switches import switch_name
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.names import list_names
from hvgui.requests.checks.migration_checks import network_problems
from hvgui.requests.checks.move_warnings import (
    backup_problems,
    has_own_warnings,
    later_start_problems,
    migration_off_problems,
    missing_iso_problems,
    workgroup_problems,
)
from hvgui.requests.checks.numa_checks import NUMA, numa_problems
from hvgui.requests.core.problems import Problem, Severity, warning

REAL_FAULT = "real-fault"
DOUBT_CODES = frozenset({NUMA, "other-firmware", "switch-not-external", "no-uplink", "migration-off"})
"""The warnings that a move may fail on the real cluster, which another target may not have."""
_ADVICE = "Follow the advice in Health first."
_READ_DISKS = "If it has any, read the cluster again."
_KERBEROS_SECONDS = 300
"""The default limit for the difference between two clocks."""
_AT_EITHER_END = {
    BadState.CLOCK: "the time on {who} is off by more than 5 minutes",
    BadState.NAME_SIGN_IN: "a name of the cluster can't sign in to the domain",
    BadState.MIGRATION_FAILED: "the last live migration of {who} has failed",
}
_AT_DESTINATION = {
    BadState.NO_MIGRATION_LISTENER: "nothing listens for live migrations on {who}",
    BadState.VM_RIGHTS: "VMs were denied a logon right on {who}",
}
_AT_RESTART = {
    BadState.SERVICE_NOT_AUTOMATIC: "a service that the cluster needs doesn't start automatically on {who}",
    BadState.ISCSI_NOT_PERSISTENT: "iSCSI sessions of {who} don't come back after a restart",
    BadState.SYSTEM_DRIVE_FULL: "the system drive of {who} is nearly full",
    BadState.RESTART_SCHEDULED: "Windows Update can restart {who} outside the plan",
    BadState.NODE_DRAIN: "the last drain of {who} has failed",
    BadState.FIRMWARE: "the firmware of {who} differs from that of the other nodes",
}
_CLAUSES = _AT_EITHER_END | _AT_DESTINATION | _AT_RESTART
_CAUSES = {BadState.NO_MIGRATION_LISTENER: "no-migration-listener"}
_OF_UPLINKS = (BadState.SWITCH_NOT_EXTERNAL, BadState.ADAPTER_DOWN)
_OF_THE_VM = (Topic.NODE, Topic.VM_MEMORY)


def doubtful_destinations(cluster: Cluster) -> dict[NodeId, str]:
    """Return the nodes that a real live migration may not reach, each with a clause that says why."""
    faults = [fault for fault in _faults(cluster) if fault.kind in _AT_DESTINATION or fault.kind is BadState.CLOCK]
    ids = {node.name: node.id for node in cluster.nodes.values()} if faults else {}
    return {ids[fault.name]: next(_clauses(cluster, [fault])) for fault in faults if fault.name in ids}


def has_doubtful_targets(cluster: Cluster) -> bool:
    """Return whether `is_doubtful_for` can be true at all."""
    return bool(
        _node_faults(cluster) or nodes_without_spanning(cluster) or any(migration_off_problems(cluster, cluster.nodes))
    )


def is_doubtful_for(cluster: Cluster, vm: VirtualMachine, to: NodeId) -> bool:
    """Return whether a migration would get one of the `DOUBT_CODES`, without making its other checks."""
    problems = chain(numa_problems(cluster, vm, to), migration_off_problems(cluster, (to,)))
    if faults := _node_faults(cluster):
        of_firmware = _firmware_problems(faults, cluster.nodes[vm.owner].name, (cluster.nodes[to].name,))
        problems = chain(problems, of_firmware, _uplink_problems(cluster, (vm,), (to,)))
    return any(problems)


def _node_faults(cluster: Cluster) -> list[ReportedFault]:
    """Return the faults of firmware and uplinks. They're kept, because thousands of VMs can have faults too."""
    faults: list[ReportedFault]
    gaps, faults = cluster.remembered.get(_node_faults, (None, []))
    if gaps is not cluster.gaps:
        faults = [fault for fault in cluster.gaps.faults if fault.kind in (BadState.FIRMWARE, *_OF_UPLINKS)]
        cluster.remembered[_node_faults] = (cluster.gaps, faults)
    return faults


def real_migration_problems(cluster: Cluster, vm: VirtualMachine, to: NodeId) -> Iterator[Problem]:
    """Yield a warning for each reason why the real live migration may not go as in the lab."""
    if not cluster.gaps.is_recorded:
        return
    if _may_have_live_problems(cluster):
        yield from _live_problems(cluster, (vm,), vm.owner, (to,))
    yield from real_move_problems(cluster, vm, to)
    if problem := next(_size_problems(cluster, vm), None):
        yield problem
    elif not vm.disks and has_unread_disks(cluster, vm):
        destination = cluster.nodes[to].name
        text = f"No disks of {vm.name} were read, so it isn't known whether {destination} can reach them."
        yield warning("not-read", text, _READ_DISKS)


def real_move_problems(cluster: Cluster, vm: VirtualMachine, to: NodeId) -> Iterator[Problem]:
    """Yield a warning if a move of any kind may not go as in the lab."""
    if cluster.gaps.is_recorded and (has_own_warnings(vm) or _node_faults(cluster)):
        yield from _any_move_problems(cluster, (vm,), (to,))
    yield from _state_problems(cluster, vm)
    if vm.state.holds_memory:
        yield from real_room_problems(cluster, to)


def real_drain_problems(cluster: Cluster, node: NodeId) -> Iterator[Problem]:
    """Yield the warnings of the migrations that empty a node. The real cluster chooses their targets itself."""
    if not cluster.gaps.is_recorded:
        return
    vms = _moving_vms(cluster, (node,))
    if not vms:
        return
    targets = [other for other in members(cluster) if other != node and cluster.nodes[other].takes_vms]
    yield from _live_problems(cluster, vms, node, targets)
    of_networks = (problem for target in targets for problem in network_problems(cluster, vms[0], target, None))
    yield from islice((problem for problem in of_networks if problem.code == "faster-network"), 1)
    narrow = ((vm, target) for vm in vms for target in nodes_too_narrow_for(cluster, vm) if target in targets)
    for vm, target in islice(narrow, 1):
        for problem in numa_problems(cluster, vm, target):
            yield warning(NUMA, problem.message, "Allow NUMA spanning there, or migrate it elsewhere first.")
    yield from _any_move_problems(cluster, vms, targets)


def _moving_vms(cluster: Cluster, nodes: Iterable[NodeId]) -> list[VirtualMachine]:
    vms = (cluster.vms[vm] for node in nodes for vm in cluster.vms_on(node))
    return [vm for vm in vms if vm.highly_available and vm.state.holds_memory]


def _may_have_live_problems(cluster: Cluster) -> bool:
    """Return whether `_live_problems` can find anything. That's kept, because plans check thousands of migrations."""
    gaps, answer = cluster.remembered.get(_may_have_live_problems, (None, False))
    if gaps is not cluster.gaps:
        has_faults = any(fault.kind in _CLAUSES for fault in cluster.gaps.faults)
        has_workgroup = any(node.is_in_workgroup for node in cluster.nodes.values())
        answer = has_faults or has_workgroup or any(migration_off_problems(cluster, cluster.nodes))
        cluster.remembered[_may_have_live_problems] = (cluster.gaps, answer)
    return bool(answer)


def _live_problems(
    cluster: Cluster, vms: Sequence[VirtualMachine], source: NodeId, targets: Sequence[NodeId]
) -> Iterator[Problem]:
    yield from migration_off_problems(cluster, (source, *targets))
    yield from workgroup_problems(cluster, (source, *targets))
    faults = _faults(cluster)
    if not faults:
        return
    source_name = cluster.nodes[source].name
    target_names = [cluster.nodes[node].name for node in targets]
    concerned_vms = {None, *(vm.id for vm in vms)}
    by_cause: dict[str, list[ReportedFault]] = {}
    for fault in faults:
        is_at_target = fault.kind in _AT_DESTINATION and fault.name in target_names
        is_at_an_end = fault.kind in _AT_EITHER_END and fault.name in ("", source_name, *target_names)
        if (is_at_target or is_at_an_end) and fault.vm in concerned_vms:
            by_cause.setdefault(_CAUSES.get(fault.kind, ""), []).append(fault)
    for cause, of_cause in by_cause.items():
        for clause in _clauses(cluster, of_cause):
            text = f"On the real cluster this may fail, because {clause}."
            yield Problem(REAL_FAULT, text, _ADVICE, Severity.WARNING, cause)
    yield from _firmware_problems(faults, source_name, target_names)


def _firmware_problems(faults: Iterable[ReportedFault], source: str, targets: Sequence[str]) -> Iterator[Problem]:
    """Only the nodes with an unusual version have a fault."""
    versions = {fault.name: fault.state or fault.name for fault in faults if fault.kind is BadState.FIRMWARE}
    different = [target for target in targets if versions.get(target) != versions.get(source)]
    if different:
        text = f"The real cluster may refuse this, because {source} has other firmware than {list_names(different)}."
        yield warning("other-firmware", text, "Install the same firmware, or test the move with Compare-VM.")


def _any_move_problems(cluster: Cluster, vms: Sequence[VirtualMachine], targets: Sequence[NodeId]) -> Iterator[Problem]:
    yield from _uplink_problems(cluster, vms, targets)
    yield from backup_problems(cluster, vms)
    yield from missing_iso_problems(cluster, vms)
    yield from later_start_problems(cluster, vms)


def _uplink_problems(cluster: Cluster, vms: Sequence[VirtualMachine], targets: Sequence[NodeId]) -> Iterator[Problem]:
    """Warn of switches that lead nowhere on a target."""
    for fault in _uplink_faults(cluster):
        if all(cluster.nodes[node].name != fault.name for node in targets):
            continue
        if fault.kind is BadState.ADAPTER_DOWN:
            text = f"VMs may have no network on {fault.name}, where a virtual switch has lost the link of {fault.part}."
            yield warning("no-uplink", text, "Restore the link first.")
            continue
        using = [vm.name for vm in vms if any(switch_name(cluster, adapter) == fault.part for adapter in vm.adapters)]
        if using:
            text = f"{list_names(using)} would have no network on {fault.name}, where {fault.part} isn't external."
            yield warning("switch-not-external", text, "Bind that switch to its network adapters first.")


def _uplink_faults(cluster: Cluster) -> list[ReportedFault]:
    return [fault for fault in _node_faults(cluster) if fault.kind in _OF_UPLINKS and not fault.has_link_left]


def real_start_problems(cluster: Cluster, vm: VirtualMachine, on: NodeId) -> Iterator[Problem]:
    """Yield what the real node has against a start, and the first reason why it isn't known whether it has room."""
    yield from numa_problems(cluster, vm, on, starts=True)
    yield from _uplink_problems(cluster, (vm,), (on,))
    reasons = chain(_state_problems(cluster, vm), _size_problems(cluster, vm), real_room_problems(cluster, on))
    yield from islice(reasons, 1)


def real_room_problems(cluster: Cluster, node: NodeId) -> Iterator[Problem]:
    """Yield a warning if the real node may have less memory free than the lab assumes."""
    if gap := doubt_on_free_memory(cluster, node):
        name = cluster.nodes[node].name
        text = f"It isn't known whether {name} has enough memory, because {gap_clause(cluster, gap)}."
        yield warning("not-read", text, gap_remedy(cluster, gap))


def _size_problems(cluster: Cluster, vm: VirtualMachine) -> Iterator[Problem]:
    if (
        any(gap.topic in _OF_THE_VM and vm.id in gap.vms for gap in cluster.gaps.gaps)
        or with_coded_doubt(vm).unread_memory
    ):
        unread = (gap for gap in doubts(cluster, Question.DRAIN) if gap.topic in _OF_THE_VM and vm.id in gap.vms)
        if gap := next(unread, None):
            text = f"The memory of {vm.name} is only assumed, because {gap_clause(cluster, gap)}."
            yield warning("not-read", text, gap_remedy(cluster, gap))


def _state_problems(cluster: Cluster, vm: VirtualMachine) -> Iterator[Problem]:
    if is_assumed_off(cluster, vm):
        text = f"The state of {vm.name} wasn't read, so it may be running."
        yield warning("not-read", text, "Read the cluster again.")


def real_disk_problems(cluster: Cluster, vm: VirtualMachine) -> Iterator[Problem]:
    """Yield a warning if the real VM may be running, or have disks where the lab would attach a new one."""
    yield from _state_problems(cluster, vm)
    if has_unread_disks(cluster, vm):
        text = f"No disks of {vm.name} were read, so it isn't known which locations and drive letters are free."
        yield warning("not-read", text, _READ_DISKS)


def real_copy_problems(cluster: Cluster, original: VirtualMachine) -> Iterator[Problem]:
    """Yield a warning if the real VM has files that the lab doesn't count for its copy."""
    if has_unread_disks(cluster, original):
        text = f"No disks of {original.name} were read, so it isn't known how much space and time its copy takes."
        yield warning("files-not-read", text, _READ_DISKS)
    elif cluster.gaps.is_recorded and _has_unread_parent(original):
        text = f"{original.name} has a parent disk whose size wasn't read, so its copy takes more space and time."
        yield warning("files-not-read", text, "Check that the volume also has room for the parent.")


def _has_unread_parent(vm: VirtualMachine) -> bool:
    """The files of checkpoints are read, but nothing below the oldest one."""
    lowest_disks = vm.disks
    if vm.snapshots:
        lowest_disks = vm.snapshots[0].disks
    return any(disk.kind is DiskKind.DIFFERENCING and not disk.parent for disk in lowest_disks)


def real_night_problems(cluster: Cluster, nodes: Collection[NodeId]) -> Iterator[Problem]:
    """Yield a warning for each fault that can disturb the real maintenance of these nodes. VMs go to any node."""
    names = {node.name for node in cluster.nodes.values() if node.is_member}
    restarted = {cluster.nodes[node].name for node in nodes}
    faults = (
        fault for fault in _faults(cluster) if fault.name in (restarted if fault.kind in _AT_RESTART else {"", *names})
    )
    for clause in _clauses(cluster, chain(faults, _failed_drains(cluster, nodes))):
        yield warning(REAL_FAULT, f"The real night can go wrong, because {clause}.", _ADVICE)
    if cluster.gaps.is_recorded:
        yield from workgroup_problems(cluster, nodes)
        yield from missing_iso_problems(cluster, _moving_vms(cluster, nodes))


def _failed_drains(cluster: Cluster, nodes: Collection[NodeId]) -> Iterator[ReportedFault]:
    """A node that is still paused after its failed drain has that as its state, and not as a reported fault."""
    for node in nodes if cluster.gaps.is_recorded else ():
        if cluster.nodes[node].drain is DrainState.FAILED:
            yield ReportedFault(BadState.NODE_DRAIN, cluster.nodes[node].name)


def real_night_notes(cluster: Cluster, nodes: Collection[NodeId]) -> Iterator[Problem]:
    """Yield the warnings of migrations that don't make a night worse: they're over by then, or only matter later."""
    if cluster.gaps.is_recorded:
        vms = _moving_vms(cluster, nodes)
        yield from backup_problems(cluster, vms)
        yield from later_start_problems(cluster, vms)
    if jobs := [fault.part for fault in cluster.gaps.faults if fault.kind is BadState.STORAGE_JOB]:
        text = f"The runbook waits for storage jobs before a drain, and {list_names(jobs)} hadn't finished."
        yield warning("storage-job", text, "That time isn't in the plan: check Get-StorageJob first.")


def _faults(cluster: Cluster) -> list[ReportedFault]:
    known = (fault for fault in open_faults(cluster) if fault.kind in _CLAUSES) if cluster.gaps.faults else ()
    return [fault for fault in known if fault.kind is not BadState.CLOCK or fault.amount > _KERBEROS_SECONDS]


def _clauses(cluster: Cluster, faults: Iterable[ReportedFault]) -> Iterator[str]:
    """Yield one clause for each kind of fault."""
    names: dict[BadState, dict[str, None]] = {}
    for fault in faults:
        names.setdefault(fault.kind, {})[fault.name if fault.vm is None else cluster.vms[fault.vm].name] = None
    return (_CLAUSES[kind].format(who=list_names(list(who))) for kind, who in names.items())
