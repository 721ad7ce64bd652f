"""The conditions of Import, which also copies a VM of the cluster."""

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.values.ids import NodeId
from hvgui.requests.checks.vms.import_checks import node_problems
from hvgui.requests.checks.vms.incoming_vm import without_saved_memory
from hvgui.requests.checks.vms.start_checks import switch_problems
from hvgui.requests.conditions.condition import Condition, Fix, Handling, JobConditions
from hvgui.requests.core.problems import FILLS_VOLUME, Problem, blockers
from hvgui.requests.vms.import_and_clone import CloneVm, ImportVm

ImportRequest = ImportVm | CloneVm


def _exported_vm(cluster: Cluster, request: ImportRequest) -> VirtualMachine:
    if isinstance(request, CloneVm):
        return cluster.vms[request.vm]
    return request.machine


def _is_copy(cluster: Cluster, request: ImportRequest) -> bool:
    return isinstance(request, CloneVm) or request.incoming(cluster).is_copy


def _can_have_tpm(cluster: Cluster, request: ImportRequest) -> bool:
    return _exported_vm(cluster, request).generation == 2


# Fixes


def _on_node(request: ImportRequest, node: NodeId) -> ImportRequest:
    if isinstance(request, CloneVm):
        return replace(request, to=node)
    return replace(request, machine=replace(request.machine, owner=node))


def _use_another_node(cluster: Cluster, request: ImportRequest, problem: Problem) -> Fix | None:
    vm = request.incoming(cluster).vm
    for node in sorted(cluster.nodes, key=cluster.free_bytes_on, reverse=True):
        # The whole check reads all VMs, so it's only made for one likely node.
        is_unfit = any(node_problems(cluster, vm, node)) or blockers(switch_problems(cluster, vm, node))
        if node == vm.owner or is_unfit or not cluster.nodes[node].is_up:
            continue
        moved = _on_node(request, node)
        remaining = moved.check(cluster)
        if blockers(remaining) or any(other.code == problem.code for other in remaining):
            return None
        return Fix(f"Use {cluster.nodes[node].name}", instead=moved)
    return None


def _fix_node_size(cluster: Cluster, request: ImportRequest, problem: Problem) -> Fix | None:
    if fix := _use_another_node(cluster, request, problem):
        return fix
    if problem.code == "too-few-processors":
        processors = cluster.logical_processors_of(request.incoming(cluster).vm.owner)
        return Fix(f"Reduce processors to {processors}", instead=replace(request, processors=processors))
    if problem.code == "will-not-start":
        return Fix("Leave it off", instead=replace(request, then_start=False))
    return None


def _discard_memory(_cluster: Cluster, request: ImportRequest, _problem: Problem) -> Fix | None:
    if isinstance(request, CloneVm):
        return None
    return Fix("Discard the saved memory", instead=replace(request, machine=without_saved_memory(request.machine)))


def _fix_duplicate_identity(cluster: Cluster, request: ImportRequest, _problem: Problem) -> Fix | None:
    incoming = request.incoming(cluster)
    if not incoming.is_twin:
        return None
    if not incoming.stays_disconnected:
        return Fix("Keep it disconnected", instead=replace(request, connect_anyway=False))
    if incoming.may_be_controller:
        return None
    if isinstance(request, CloneVm):
        return Fix("Generalize the guest", instead=replace(request, generalised=True))
    guest = replace(request.machine.guest, identity="", computer_name="")
    machine = replace(without_saved_memory(request.machine), guest=guest)
    return Fix("Generalize the guest", instead=replace(request, machine=machine))


_CONDITIONS: tuple[Condition[ImportRequest], ...] = (
    Condition(
        "I1",
        "The node supports the configuration version",
        Handling.REFUSES,
        "Select another node, or create a new VM with the disks.",
        codes=("vm-version", "old-vm-version"),
        fix=_use_another_node,
        on_host="The host supports the configuration version",
    ),
    Condition(
        "I2",
        "The node has the virtual switches",
        Handling.REFUSES,
        "Select a switch for each adapter, or another node.",
        codes=("no-switch", "missing-switch"),
        fix=_use_another_node,
        on_host="The host has the virtual switches",
    ),
    Condition(
        "I3",
        "All disks and their parents are there",
        Handling.REFUSES,
        "Complete the export. Pass-through disks and local ISO files are left out.",
        codes=(
            "missing-disk",
            "no-parent",
            "pass-through",
            "files-not-read",
            "scattered-disks",
            "disks-not-seen",
            "disc-ejected",
        ),
    ),
    Condition(
        "I4",
        "The node has enough processors and memory, also for the checkpoints",
        Handling.REFUSES,
        "Select a larger node, or fewer processors.",
        codes=("too-few-processors", "node-too-small", "will-not-start"),
        fix=_fix_node_size,
        on_host="The host has enough processors and memory, also for the checkpoints",
    ),
    Condition(
        "I5",
        "The copy has no saved state, which would resume as the original",
        Handling.WARNS,
        "Discard the saved memory.",
        codes=("saved-memory", "may-not-resume"),
        fix=_discard_memory,
    ),
    Condition(
        "I6",
        "The guest is generalized before it's connected",
        Handling.WARNS,
        "Generalize it, unless it's a domain controller. Otherwise, it stays off the network.",
        codes=("not-generalised", "copied-controller"),
        applies=_is_copy,
        fix=_fix_duplicate_identity,
    ),
    Condition(
        "I7",
        "The IDs that the copy shares with the original do no harm",
        Handling.WARNS,
        "Check software that relies on disk IDs, the BIOS GUID or the TPM.",
        codes=("copied-tpm", "mac-taken", "fibre-channel"),
        applies=_is_copy,
    ),
    Condition(
        "I8",
        "The nodes can unlock a virtual TPM",
        Handling.WARNS,
        "Import its certificates with their private keys on all nodes.",
        codes=("no-tpm-certificates",),
        applies=_can_have_tpm,
        on_host="The host can unlock a virtual TPM",
    ),
    Condition(
        "I9",
        "The folder is empty, and its volume has room",
        Handling.REFUSES,
        "Enter another name, or select another volume.",
        codes=(
            "folder-in-use",
            "file-exists",
            "same-file-name",
            "no-room",
            "no-room-meanwhile",
            "little-room",
            FILLS_VOLUME,
        ),
    ),
    Condition(
        "I10",
        "The copy gets its own name, folder and role",
        Handling.REFUSES,
        "Enter a name that no VM or role has.",
        codes=("name-taken", "id-taken"),
    ),
    Condition(
        "I11",
        "The node can read the right export, and no VM uses its files",
        Handling.PREVENTS,
        "Export the VM to a Cluster Shared Volume first.",
        codes=("foreign-format", "new-id-in-place", "disks-elsewhere"),
        applies=lambda _cluster, request: isinstance(request, ImportVm),
        on_host="The host can read the right export, and no VM uses its files",
    ),
    Condition(
        "I12",
        "No earlier import has left a planned VM or files behind",
        Handling.PREVENTS,
        "Copy back what the export lacks, and use another name.",
        codes=("planned-vm",),
    ),
)

IMPORT: JobConditions[ImportRequest] = JobConditions("Import", (ImportVm, CloneVm), _CONDITIONS)
