"""Which requests may be carried out on a real cluster, and in which state of it. All others stay runbooks."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import GapCause
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.snapshots import shown
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.values.ids import NodeId, TaskId
from hvgui.exchange.recording.step_records import RealStepKind
from hvgui.exchange.runbook.plan import RunbookStep, code_of, literals_and_comments
from hvgui.real_cluster.steps.evidence import is_unread
from hvgui.requests.checks.disk_plan import NewDisk
from hvgui.requests.core.azure_arc import ARC_CODE
from hvgui.requests.core.powershell import has_id, is_2012, quoted
from hvgui.requests.core.problems import Problem, blockers, vm_names
from hvgui.requests.core.request import Request
from hvgui.requests.migration.live_migration import CancelMigration, LiveMigrate
from hvgui.requests.nodes.pause_and_drain import DrainNode, ResumeNode
from hvgui.requests.storage.disks import AddDisks
from hvgui.requests.vms.import_and_clone import ImportVm
from hvgui.requests.vms.import_script import REMOVE_PLANNED_VM
from hvgui.requests.vms.lifecycle import ShutDownVm, StartVm
from hvgui.requests.vms.memory_and_processors import SetMemory
from hvgui.requests.vms.snapshots import TakeSnapshot

KINDS: dict[type[Request], RealStepKind] = {
    LiveMigrate: RealStepKind.MIGRATE,
    CancelMigration: RealStepKind.CANCEL_MIGRATION,
    StartVm: RealStepKind.START,
    ShutDownVm: RealStepKind.SHUT_DOWN,
    DrainNode: RealStepKind.DRAIN,
    ResumeNode: RealStepKind.RESUME,
    SetMemory: RealStepKind.MEMORY,
    TakeSnapshot: RealStepKind.CHECKPOINT,
    AddDisks: RealStepKind.ADD_DISK,
    ImportVm: RealStepKind.IMPORT,
}
_OWN_CHANGE = "the VM's node, state or task has changed"
_AS_RUNBOOK = "Rehearse it in a lab, and save it as a runbook."
_CHANGING_COMMANDS = {
    RealStepKind.MIGRATE: "Move-ClusterVirtualMachineRole",
    RealStepKind.CANCEL_MIGRATION: "Move-ClusterVirtualMachineRole",
    RealStepKind.START: "Start-VM Start-ClusterGroup",
    RealStepKind.SHUT_DOWN: "Stop-VM",
    RealStepKind.DRAIN: "Suspend-ClusterNode",
    RealStepKind.RESUME: "Resume-ClusterNode Wait-Moves Stop-StorageMaintenance Clear-StorageMaintenance",
    RealStepKind.MEMORY: "Set-VMMemory",
    RealStepKind.CHECKPOINT: "Checkpoint-VM",
    RealStepKind.ADD_DISK: "New-VHD Add-VMHardDiskDrive Undo-NewDisk",
    RealStepKind.IMPORT: (
        "Invoke-Command Compare-VM Import-VM Rename-VM Connect-VMNetworkAdapter Disconnect-VMNetworkAdapter "
        "Set-VMNetworkAdapter Move-VMStorage Add-ClusterVirtualMachineRole Set-ClusterOwnerNode Set-ClusterParameter "
        "Remove-VMSavedState Set-VMDvdDrive Set-VMProcessor Test-Path Start-VM"
    ),
}
"""A second line of defense, in case the step of an allowed request comes to do more, or to need a person."""
_COMMAND = re.compile(r"\b(?!(?:Get|Where|ForEach|Select|Confirm)-)[a-z]+-[a-z]\w+", re.IGNORECASE)
_FORCING = re.compile(r" -(?:TurnOff|Force|Save)", re.IGNORECASE)


def vm_of(request: Request, cluster: Cluster) -> VirtualMachine | None:
    """Return the VM that a request is about, if the cluster has it."""
    if isinstance(request, CancelMigration):
        task = cluster.tasks.get(request.task)
        return None if task is None else cluster.vms.get(task.vm)
    return cluster.vms.get(request.vm) if hasattr(request, "vm") else None


def nodes_of(request: Request, cluster: Cluster) -> set[NodeId]:
    """Return the nodes that a request involves. A drain and a failback involve all that are running."""
    if isinstance(request, DrainNode) or (isinstance(request, ResumeNode) and request.failback):
        return {request.node, *(node.id for node in cluster.nodes.values() if node.is_up)}
    vm = request.machine if isinstance(request, ImportVm) else vm_of(request, cluster)
    named = (getattr(request, field, None) for field in ("node", "to"))
    return {node for node in (*named, None if vm is None else vm.owner) if node is not None}


def migrations_on(nodes: set[NodeId], cluster: Cluster) -> set[TaskId]:
    """Return the migrations from or to one of these nodes."""
    tasks = cluster.tasks.values()
    return {task.id for task in tasks if task.kind.is_migration and {task.source, task.target} & nodes}


def objections(request: Request, cluster: Cluster) -> tuple[Problem, ...]:
    """Return why a request can't be carried out on the cluster as it was last read."""
    if type(request) not in KINDS or not is_2012(cluster):
        return (Problem("runbook-only", "hvgui doesn't do this on a real cluster.", _AS_RUNBOOK),)
    problems = request.check(cluster)
    # Nothing on a VM shows whether Azure Arc manages it.
    arc = tuple(Problem(ARC_CODE, problem.message, problem.remedy) for problem in problems if problem.code == ARC_CODE)
    if refused := blockers(problems):
        return refused
    return (*arc, *_too_much(request, cluster), *_unanswered(request, cluster), *_unread(request, cluster))


def _too_much(request: Request, cluster: Cluster) -> Iterator[Problem]:
    def problem(what: str) -> Problem:
        return Problem("runbook-only", f"hvgui doesn't {what} on a real cluster.", _AS_RUNBOOK)

    vm = vm_of(request, cluster)
    match request:
        case LiveMigrate() if request.ignore_affinity_rules or request.network is not None:
            yield problem("choose the network of a migration or break affinity rules")
        case LiveMigrate() | CancelMigration() if vm is not None and not vm.highly_available:
            yield problem("start or cancel the migration of a VM that isn't clustered")
        case DrainNode() if cluster.nodes[request.node].state is NodeState.PAUSED:
            yield Problem("paused", f"{cluster.nodes[request.node].name} is already paused.", "Resume it first.")
        case CancelMigration() if cluster.tasks[request.task].kind is not TaskKind.LIVE_MIGRATION:
            yield problem("cancel other moves than live migrations")
        case AddDisks() if request.format or request.controllers:
            yield problem("add controllers or format disks")
        case AddDisks() if request.replicate:
            yield problem("change a replication")
        case AddDisks() if not all(isinstance(disk, NewDisk) and not disk.shared for disk in request.disks):
            yield problem("attach existing, shared or pass-through disks")
        case ImportVm() if not request.copies or not request.incoming(cluster).is_twin:
            yield problem("import a VM other than as an unchanged copy with a new ID")
        case TakeSnapshot() if vm is not None and any(
            each.name.casefold() == request.name.strip().casefold() for each in shown(vm.snapshots)
        ):
            yield Problem("name-taken", f"{vm.name} already has a checkpoint with this name.", "Enter another name.")


def _unanswered(request: Request, cluster: Cluster) -> Iterator[Problem]:
    for node in (cluster.nodes[each] for each in sorted(nodes_of(request, cluster)) if each in cluster.nodes):
        if node.unanswered_since_ns is not None or node.state not in (NodeState.UP, NodeState.PAUSED):
            yield Problem("no-answer", f"{node.name} doesn't answer, or isn't up.", "Wait until it's back.")


def _unread(request: Request, cluster: Cluster) -> Iterator[Problem]:
    vm = vm_of(request, cluster)
    if vm is None:
        return
    # All settings are assumed for a VM that only light readings have seen.
    is_new = any(gap.cause is GapCause.UNANSWERED and vm.id in gap.vms for gap in cluster.gaps.gaps)
    if is_new or not has_id(vm) or is_unread(KINDS[type(request)], cluster.gaps.gaps, vm.owner, vm.id):
        yield Problem("unread", f"The settings of {vm.name} haven't been read.", "Wait for the next full reading.")


def objections_to_step(step: RunbookStep, request: Request, cluster: Cluster) -> tuple[Problem, ...]:
    """Return why the commands that were generated for an allowed request mustn't be sent."""
    # The only VM that a step may remove is the planned one that its own import has created.
    lines = [line for line in step.run if line.strip() != REMOVE_PLANNED_VM]
    code, vm = "\n".join(map(code_of, lines)), vm_of(request, cluster)
    is_known = set(_COMMAND.findall(code)) <= set(_CHANGING_COMMANDS[KINDS[type(request)]].split())
    is_by_id = vm is None or quoted(vm.guid) in literals_and_comments(step.run)
    if is_known and is_by_id and not _FORCING.search(code):
        return ()
    return (
        Problem("runbook-only", "This would take commands that hvgui doesn't send to a real cluster.", _AS_RUNBOOK),
    )


def relevant_facts(request: Request, cluster: Cluster) -> dict[str, object]:
    """Return what a forecast rests on, by the clause that says that it has changed. A step is only sent while all of
    it is as it was. Facts about other VMs are sets of tuples that begin with the VM."""
    involved, vm = nodes_of(request, cluster), vm_of(request, cluster)
    own = None if vm is None else (vm.guid, vm.owner, vm.state, vm.task)
    if isinstance(request, CancelMigration):
        return {_OWN_CHANGE: own}
    nodes = {node.id: (node.state, node.drain, node.unanswered_since_ns is None) for node in cluster.nodes.values()}
    neighbors = {(each.id, each.owner, each.state) for each in cluster.vms.values() if each.owner in involved}
    moves = {(cluster.tasks[task].vm, task) for task in migrations_on(involved, cluster)}
    volumes = {volume.id: volume.state for volume in cluster.volumes.values()}
    witness = (cluster.quorum.share_up, {lun.id: lun.up for lun in cluster.luns.values()})
    settings = None if vm is None else (vm.memory.settings, [disk.key for disk in vm.disks], len(vm.snapshots))
    return {
        "a node's state has changed": nodes,
        _OWN_CHANGE: own,
        "the VM's memory, disks or checkpoints have changed": settings,
        "a migration of {vms} has begun or ended": moves,
        "{vms} moved, started or stopped": neighbors,
        "the state of storage or the witness has changed": (volumes, witness),
    }


def change_since(earlier: Mapping[str, object], request: Request, cluster: Cluster) -> str:
    """Return the clause that says what has changed since `relevant_facts` returned these, or nothing."""
    for change, facts in relevant_facts(request, cluster).items():
        before = earlier[change]
        if facts == before:
            continue
        if isinstance(facts, set) and isinstance(before, set):
            vms = sorted({vm for vm, *_ in facts ^ before if vm in cluster.vms})
            return change.format(vms=vm_names(cluster, vms) if vms else "a VM")
        return change
    return ""
