"""What a reading says about a step: whether its goal is reached, is being worked on, or isn't."""

from __future__ import annotations

import enum
from collections.abc import Iterable

import msgspec

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.gaps import FactGap, GapCause, Topic
from hvgui.cluster.records.nodes import DrainState, NodeState
from hvgui.cluster.records.snapshots import shown
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.records.vm_settings import MemorySettings
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.rules.switches import switch_name
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import MIB
from hvgui.exchange.recording.readings import LightReading, NodeReading, VmReading
from hvgui.exchange.recording.step_records import RealStepKind, StepGoal
from hvgui.real_cluster.following.completing import is_up

NEEDS_FULL_READING = {
    RealStepKind.MEMORY: (Topic.NODE, Topic.VM_MEMORY, Topic.MEMORY_BUFFERS),
    RealStepKind.CHECKPOINT: (Topic.NODE, Topic.CHECKPOINTS),
    RealStepKind.ADD_DISK: (Topic.NODE, Topic.VM_DISKS),
    RealStepKind.IMPORT: (Topic.NODE, Topic.VMS, Topic.VM_DISKS),
}
"""The steps that no light reading shows, with what a full one must have read."""
_ON_THE_WAY = (VmState.STARTING, VmState.RESTORING, VmState.STOPPING, VmState.SAVING)


class StepEvidence(enum.Enum):
    """What a reading shows."""

    NO_ANSWER = enum.auto()
    IN_PROGRESS = enum.auto()
    REACHED = enum.auto()
    NOT_REACHED = enum.auto()
    PARTLY_REACHED = enum.auto()
    """An imported VM is there, but differs in what the later commands set."""
    SOURCE_IS_DOWN = enum.auto()
    """The VM is on the target of its migration, where a failover may have put it."""
    MOVED_ANYWAY = enum.auto()
    """The VM of a cancellation is on the target."""


def evidence_of(goal: StepGoal, reading: LightReading, configuration: ClusterRecord) -> StepEvidence:
    """Judge a goal by a completed light reading and by the last full one."""
    nodes = {node.name.casefold(): node for node in reading.nodes}
    vm = next((vm for vm in reading.vms if vm.id == goal.vm), None)
    asked = {name.casefold() for name in (*goal.nodes, *(() if vm is None else (vm.node,)))}
    # The cluster answers for a node that is down: nothing runs there.
    is_silent = any(nodes[name].silence and nodes[name].state is not NodeState.DOWN for name in asked & nodes.keys())
    if is_silent or not reading.cluster_answers or (vm is not None and (vm.is_last_known or vm.state is None)):
        return StepEvidence.NO_ANSWER
    if _is_worked_on(goal, reading, vm):
        return StepEvidence.IN_PROGRESS
    if goal.kind in (RealStepKind.DRAIN, RealStepKind.RESUME):
        return _of_node(goal, nodes.get(goal.node.casefold()))
    if goal.kind in NEEDS_FULL_READING:
        return _of_configuration(goal, configuration)
    return StepEvidence.NOT_REACHED if vm is None else _of_vm(goal, vm, nodes.get(goal.node.casefold()))


def is_unread(kind: RealStepKind, gaps: Iterable[FactGap], node: NodeId | None, vm: VmId | None) -> bool:
    """Return whether a full reading has had to assume what a step on this VM and node changes."""
    topics = NEEDS_FULL_READING.get(kind, ())
    lacking = (gap for gap in gaps if gap.topic in topics and gap.cause is not GapCause.NOT_ASKED)
    return any(vm in gap.vms or node in gap.nodes or not (gap.vms or gap.nodes) for gap in lacking)


def imported_settings(cluster: Cluster, vm: VirtualMachine, *, is_started: bool) -> str:
    """Return what the commands after Import-VM give a VM, as a text to compare."""
    switches = [switch_name(cluster, adapter) for adapter in vm.adapters]
    static_macs = [adapter.static_mac and bool(adapter.mac) for adapter in vm.adapters]
    owners = [[cluster.nodes[node].name for node in nodes] for nodes in (vm.preferred_owners, vm.possible_owners or ())]
    role = (vm.priority, vm.failover, vm.anti_affinity, vm.move_type, vm.resiliency_seconds, vm.preferred_site, owners)
    return msgspec.json.encode((switches, static_macs, vm.highly_available and role, is_started)).decode()


def _is_worked_on(goal: StepGoal, reading: LightReading, vm: VmReading | None) -> bool:
    running = [job for job in reading.jobs if not job.state.has_ended]
    if goal.kind is RealStepKind.RESUME:
        return any(job.target.casefold() == goal.node.casefold() for job in running)
    on_node = [job for job in running if job.node.casefold() == goal.node.casefold()]
    if goal.kind is RealStepKind.IMPORT:
        is_starting = any(each.name == goal.name.strip() and each.state in _ON_THE_WAY for each in reading.vms)
        return is_starting or any(job.kind is TaskKind.IMPORT for job in on_node)
    # It takes another question to learn whose checkpoint a job is taking.
    if goal.kind is RealStepKind.CHECKPOINT and any(job.kind is TaskKind.SNAPSHOT and not job.vm for job in on_node):
        return True
    return vm is not None and (vm.is_queued or vm.state in _ON_THE_WAY or any(job.vm == vm.id for job in running))


def _of_node(goal: StepGoal, node: NodeReading | None) -> StepEvidence:
    if node is None or node.state is None:
        return StepEvidence.NOT_REACHED if node is None else StepEvidence.NO_ANSWER
    if goal.kind is RealStepKind.RESUME:
        return _reached_if(node.state is NodeState.UP)
    if node.drain is DrainState.IN_PROGRESS and node.state is not NodeState.DOWN:
        return StepEvidence.IN_PROGRESS
    return _reached_if(node.state is NodeState.PAUSED and node.drain is DrainState.COMPLETED)


def _reached_if(is_reached: bool) -> StepEvidence:
    return StepEvidence.REACHED if is_reached else StepEvidence.NOT_REACHED


def _of_vm(goal: StepGoal, vm: VmReading, source: NodeReading | None) -> StepEvidence:
    if goal.kind in (RealStepKind.START, RealStepKind.SHUT_DOWN):
        return _reached_if(vm.state is (VmState.RUNNING if goal.kind is RealStepKind.START else VmState.OFF))
    runs_on = vm.node.casefold() if vm.state is VmState.RUNNING else None
    if runs_on != goal.target.casefold():
        return _reached_if(goal.kind is RealStepKind.CANCEL_MIGRATION and runs_on == goal.node.casefold())
    if goal.kind is RealStepKind.CANCEL_MIGRATION:
        return StepEvidence.MOVED_ANYWAY
    return StepEvidence.REACHED if source is not None and is_up(source) else StepEvidence.SOURCE_IS_DOWN


def _of_configuration(goal: StepGoal, configuration: ClusterRecord) -> StepEvidence:
    if goal.kind is RealStepKind.IMPORT:
        vm = next((vm for vm in configuration.vms if _is_imported(goal, vm)), None)
    else:
        vm = next((vm for vm in configuration.vms if vm.guid.lower() == goal.vm), None)
    node = next((node.id for node in configuration.nodes if node.name.casefold() == goal.node.casefold()), None)
    if is_unread(goal.kind, configuration.gaps.gaps, *((node, None) if vm is None else (vm.owner, vm.id))):
        return StepEvidence.NO_ANSWER
    if vm is None:
        return StepEvidence.NOT_REACHED
    if goal.kind is not RealStepKind.IMPORT:
        return _reached_if(_is_configured(goal, vm))
    settings = imported_settings(Cluster(configuration), vm, is_started=vm.state is VmState.RUNNING)
    return StepEvidence.REACHED if settings == goal.settings else StepEvidence.PARTLY_REACHED


def _is_imported(goal: StepGoal, vm: VirtualMachine) -> bool:
    """Hyper-V chooses the ID, and somebody else may create a VM of this name meanwhile."""
    return vm.name == goal.name.strip() and all(
        any(disk.path.casefold().startswith(f"{folder.casefold()}\\") for disk in vm.disks) for folder in goal.paths
    )


def _is_configured(goal: StepGoal, vm: VirtualMachine) -> bool:
    if goal.memory is not None:
        old, new, read = map(_memory_values, (*goal.memory, vm.memory.settings))
        return all(value == wanted for before, wanted, value in zip(old, new, read, strict=True) if wanted != before)
    if goal.kind is RealStepKind.CHECKPOINT:
        return any(checkpoint.name == goal.name for checkpoint in shown(vm.snapshots))
    # A checkpoint since then puts a file of its own in front of the disk.
    files = {path.casefold() for disk in vm.disks for path in (disk.path, disk.parent)}
    return bool(goal.paths) and all(path.casefold() in files for path in goal.paths)


def _memory_values(memory: MemorySettings) -> tuple[int | None, ...]:
    """Return the settings as exactly as Set-VMMemory gets them."""
    megabytes = (size // MIB for size in (memory.startup_bytes, memory.least_bytes, memory.most_bytes))
    return (*megabytes, memory.buffer_percent if memory.dynamic else None, memory.weight // 100)
