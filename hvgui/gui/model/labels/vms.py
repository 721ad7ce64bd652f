"""Describes VMs and their tasks: state, current activity, remaining time and duplicate identities."""

from typing import TYPE_CHECKING

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import Record, Settings
from hvgui.cluster.records.gaps import RecordFact, Topic
from hvgui.cluster.records.network import Link
from hvgui.cluster.records.snapshots import HeldSettings
from hvgui.cluster.records.storage import DetachedDisk, StoragePath
from hvgui.cluster.records.tasks import Phase, Task
from hvgui.cluster.records.vms import VirtualMachine, VmState, computer_name_of, has_sid, sid_of
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.storage.pool_health import drive_name
from hvgui.cluster.rules.vms.domain_controllers import may_be_controller
from hvgui.cluster.rules.vms.roles import has_stopped_role
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.rules.vms.vm_wording import is_lost_unnoticed
from hvgui.cluster.values.assumed_marker import marked
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.names import list_names
from hvgui.cluster.values.units import format_seconds
from hvgui.gui.model.labels.states import (
    PHASES,
    TASK_KINDS,
    TEMPLATE,
    UNMONITORED,
    VM_STATES,
)
from hvgui.gui.model.objects import Kind, Ref, place_at, record_of
from hvgui.gui.model.terms import is_simulated
from hvgui.gui.style.translate import tr
from hvgui.requests.checks.vms.new_vm_checks import copies_of, duplicate_guests, is_in_conflict

if TYPE_CHECKING:
    from hvgui.cluster.results.metrics import MigrationProgress
    from hvgui.gui.model.cluster_view import ClusterView

BRANCHES = {
    Kind.NODES: "Nodes",
    Kind.VOLUMES: "Cluster Shared Volumes",
    Kind.STORAGE: "Storage",
    Kind.NETWORKS: "Networks",
    Kind.SWITCHES: "Virtual switches",
    Kind.EVENTS: "Cluster Events",
    Kind.SERVICES: "Virtual machines",
}
"""The groups in the tree from the top. The long list of VMs would push others out of view."""

_STEP_SECONDS = 5


def vm_state(vm: VirtualMachine) -> str:
    """Return a VM's state in a word: its own state, `Template`, `Replica`, `Failed` or `Pending` (waiting to start)."""
    if vm.is_template or vm.is_failed:
        return tr(TEMPLATE if vm.is_template else "Failed")
    if vm.is_replica:
        return tr("Replica")
    if has_stopped_role(vm):
        return tr("Stopped with its role")
    return tr("Pending") if is_pending(vm) else tr(VM_STATES[vm.state])


def vm_status(cluster: Cluster, vm: VirtualMachine) -> str:
    """Return a VM's state as the cluster sees it: `Unmonitored` while it remains on an isolated node."""
    if shows_unmonitored(cluster, vm):
        return tr(UNMONITORED)
    if is_state_assumed(cluster, vm) or _is_assumed_failed(cluster, vm):
        return marked(vm_state(vm))
    if is_last_known(cluster, vm):
        return tr("{state} (last known)", state=vm_state(vm))
    return vm_state(vm)


def is_state_assumed(cluster: Cluster, vm: VirtualMachine) -> bool:
    """Return whether a VM is only off because its state wasn't read. One that runs has memory, or an online role."""
    if vm.state is not VmState.OFF or not cluster.gaps.is_recorded:  # This is asked of thousands of VMs.
        return False
    return source_of(cluster, Topic.VM_STATES, vm).is_stand_in


def _is_assumed_failed(cluster: Cluster, vm: VirtualMachine) -> bool:
    # A real node that is down for the cluster may only be cut off, and still run its other VMs.
    if is_simulated() or vm.highly_available:
        return False
    return vm.state is VmState.CRITICAL and not cluster.nodes[vm.owner].has_power


def is_last_known(cluster: Cluster, vm: VirtualMachine) -> bool:
    """Return whether a VM's node doesn't answer, so that its state may have changed since."""
    return cluster.nodes[vm.owner].unanswered_since_ns is not None


def shows_unmonitored(cluster: Cluster, vm: VirtualMachine) -> bool:
    """Return whether a VM remains on an isolated node.

    The cluster can't tell whether it is running, paused or failed.
    """
    if cluster.nodes[vm.owner].isolated_since_ns is None or not vm.highly_available or vm.is_failed:
        return False
    if vm.state is VmState.CRITICAL:
        return is_lost_unnoticed(cluster, vm)
    return vm.state is VmState.RUNNING or vm.state is VmState.PAUSED_CRITICAL


def is_pending(vm: VirtualMachine) -> bool:
    """Return whether the cluster will start the failed VM as soon as possible."""
    return bool(vm.pending) and not vm.is_failed and vm.task is None


def node_name(cluster: Cluster, node: NodeId) -> str:
    """Return a node's name, or a dash if it no longer exists."""
    record = cluster.nodes.get(node)
    return record.name if record is not None else "–"


def vm_activity(cluster_view: ClusterView, vm: VirtualMachine) -> str:
    """Return what a VM is doing: `To NODE2: 45 % of pass 3`.

    For a waiting VM, return the reason; otherwise an empty text.
    """
    task = cluster_view.cluster.task_of(vm)
    if task is None:
        return vm.pending
    if not task.kind.is_migration:
        return tr(PHASES[task.phase])
    step = task_step(cluster_view, task)
    progress = cluster_view.progress.get(task.id)
    if task.phase is Phase.COPYING and has_passes(task) and progress is not None:
        step = tr("{percent} % of {step}", percent=pass_per_mille(progress) // 10, step=step)
    return tr("To {node}: {step}", node=node_name(cluster_view.cluster, task.target), step=step)


def task_step(cluster_view: ClusterView, task: Task) -> str:
    """Return a task's phase. For the copy of memory, that is the pass."""
    progress = cluster_view.progress.get(task.id)
    if task.phase is not Phase.COPYING:
        return tr(PHASES[task.phase])
    if not has_passes(task):
        return tr(PHASES[task.phase]).lower()
    number = max(1, task.pass_number, progress.pass_number if progress else 0)
    return tr("pass {number}", number=number)


def has_passes(task: Task) -> bool:
    """Return whether the passes of a migration are known. A real node may not have their counters."""
    return task.pass_number > 0 or is_simulated()


def pass_per_mille(progress: MigrationProgress) -> int:
    """Return how much of this pass has been sent, 0..1000."""
    return min(1000, int(1000 * progress.pass_done_share))


def rough_time_left(progress: MigrationProgress | None) -> str:
    """Return the remaining time as text that rarely changes: `About 10 s left`. Empty if unknown."""
    if progress is None or progress.seconds_left_low is None:
        return ""
    low = _rounded_span(progress.seconds_left_low)
    if progress.seconds_left_high is None:
        return tr("{low} left, or longer", low=low)
    high = _rounded_span(progress.seconds_left_high)
    if progress.seconds_left_high - progress.seconds_left_low <= max(_STEP_SECONDS, progress.seconds_left_high / 5):
        return tr("About {span} left", span=high)
    return tr("{low} to {high} left", low=low, high=high)


def _rounded_span(seconds: float) -> str:
    """Round to whole seconds, or to steps of five from a minute up."""
    step = 1 if seconds < 60 else _STEP_SECONDS
    rounded = max(1, round(seconds / step) * step)
    if rounded < 60:
        return tr("{count} s", count=rounded)
    return format_seconds(rounded)


def ref_name(cluster: Cluster, ref: Ref) -> str:
    """Return an object's name, or an empty string if it no longer exists."""
    if ref.kind is Kind.CLUSTER:
        return cluster.name
    if ref.kind in BRANCHES:
        are_drives = ref.kind is Kind.STORAGE and cluster.is_standalone
        return tr("Drives" if are_drives else BRANCHES[ref.kind])
    if ref.kind is Kind.PLACE:
        place = place_at(cluster, ref)
        return "" if place is None else place.name
    if ref.kind is Kind.DRIVE:
        return drive_name(cluster, ref.drive)
    record = record_of(cluster, ref)
    if ref.kind is Kind.DISK and isinstance(record, VirtualMachine):
        return next(disk.name for disk in record.disks if disk.slot == ref.disk[1])
    return "" if record is None else _record_name(cluster, record)


def _record_name(cluster: Cluster, record: Record) -> str:
    match record:
        case Link():
            return f"{node_name(cluster, record.node)} – {cluster.networks[record.network].name}"
        case StoragePath():
            return f"{node_name(cluster, record.node)} – {cluster.sans[record.san].name}"
        case Task():
            return tr(TASK_KINDS[record.kind])
        case DetachedDisk():
            return record.disk.name
    return cluster.name if isinstance(record, Settings) else record.name


def conflict_text(cluster: Cluster, vm: VirtualMachine) -> str:
    """Describe the conflict of a running VM with its copies and how to solve it. Empty if there is none."""
    if not is_in_conflict(cluster, vm):
        return ""
    conflict = tr(
        "The computer name {name} and the SID are also used by {others} in the same network.",
        name=computer_name_of(vm),
        others=_names_of(cluster, duplicate_guests(cluster, vm)),
    )
    if _may_be_controllers(cluster, vm):
        return f"{conflict} {tr('Disconnect the copy, or shut it down.')}"
    return f"{conflict} {tr('Generalize the guest with Sysprep, or shut it down.')}"


def _may_be_controllers(cluster: Cluster, vm: VirtualMachine) -> bool:
    """Return whether a VM and its copies may be domain controllers, which Sysprep doesn't support."""
    return may_be_controller(vm) or any(may_be_controller(cluster.vms[other]) for other in copies_of(cluster, vm))


def conflict_in_short(cluster: Cluster, vm: VirtualMachine) -> str:
    """Describe the conflict briefly. Empty if there is none."""
    if not is_in_conflict(cluster, vm):
        return ""
    return tr("same computer name and SID as {others}", others=_names_of(cluster, duplicate_guests(cluster, vm)))


def copy_text(cluster: Cluster, vm: VirtualMachine) -> str:
    """List the VMs with the same installation, whatever their state. Empty if there are none."""
    others = copies_of(cluster, vm)
    if not others:
        return ""
    named = _names_of(cluster, others)
    if is_in_conflict(cluster, vm):
        return tr("{others} (conflict with those that are running in the same network)", others=named)
    if _may_be_controllers(cluster, vm):
        return tr("{others} (never run both in the same network)", others=named)
    return tr("{others} (run Sysprep before both run in the same network)", others=named)


def guest_system(cluster: Cluster, record: VirtualMachine | HeldSettings) -> str:
    """Return the operating system of a VM or in a checkpoint, or that it is unknown."""
    if source_of(cluster, RecordFact.GUEST_SYSTEM, record).is_known:
        return record.guest.system
    if is_simulated():
        return tr("Unknown (simulated as {system})", system=record.guest.system)
    return tr("Unknown")


def identity_rows(cluster: Cluster, vm: VirtualMachine) -> tuple[tuple[str, str], ...]:
    """Return the guest's computer name and SID with captions."""
    copies = copy_text(cluster, vm)
    if is_imported(cluster) and not copies:
        return ()  # An inventory has neither, and the lab's own would pass for the real ones.
    rows = [(tr("Computer name"), computer_name_of(vm))]
    if not is_imported(cluster) and has_sid(vm):
        rows.append((tr("SID"), sid_of(vm)))
    if copies:
        rows.append((tr("Same installation as"), copies))
    return tuple(rows)


def _names_of(cluster: Cluster, vms: tuple[VmId, ...]) -> str:
    return list_names([cluster.vms[vm].name for vm in vms], 5)
