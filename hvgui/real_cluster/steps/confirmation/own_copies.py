"""Warns before a copy that hvgui has made joins a network. No reading shows that its guest is a twin of another."""

from collections.abc import Iterator, Sequence
from concurrent.futures import CancelledError

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.tasks import TaskKind, TaskState
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.rules.network.switches import switch_name
from hvgui.cluster.rules.vms.domain_controllers import advice_for_twin, may_be_controller
from hvgui.cluster.values.windows_paths import path_parts
from hvgui.exchange.recording.events import Change, JobOutcome, RecordedEvent, SeenChange
from hvgui.exchange.recording.step_records import RealStepKind, SentStep, StepCause, StepGoal
from hvgui.lab.messages.errors import LabError
from hvgui.real_cluster.following.past_reader import PastReader
from hvgui.real_cluster.steps.confirmation.proposal import StepProposal
from hvgui.real_cluster.steps.kinds.importing import has_disks_in_folders
from hvgui.real_cluster.steps.outcome.step_list import ExecutedStep
from hvgui.requests.difference.vm_values import ChangeSubject

_COPYING_KINDS = (RealStepKind.COPY, RealStepKind.IMPORT)
"""Neither generalizes the guest."""
_MAX_WAIT_SECONDS = 2.0
"""No reading is handled meanwhile."""


def warn_of_own_copies(
    proposal: StepProposal, cluster: Cluster, steps: Sequence[ExecutedStep], past: PastReader
) -> Iterator[str]:
    """Yield a warning for each copy that is connected, or started with a connection, before it has ever run."""
    joining = (part.rehearsed_vm for part in proposal.every_step if _joins_network(part, cluster))
    for vm_id in dict.fromkeys(vm.id for vm in joining if vm is not None):
        vm = cluster.vms[vm_id]
        copying = next((step.sent for step in reversed(steps) if _has_created(step, vm)), None)
        # Once it has run, its guest may have been generalized or renamed.
        if copying is not None and vm.state is VmState.OFF and not _has_run_since(copying, vm, past):
            original = _name_original(copying.goal, cluster)
            advice = "Start it disconnected first, and generalize its guest."
            if may_be_controller(replace(vm, name=original)):
                advice = advice_for_twin(may_be_controller=True)
            yield (
                f"{vm.name} is a copy of {original} that wasn't generalized, so both have the same identity in a "
                f"network. {advice}"
            )


def with_own_copies_marked(cluster: Cluster, steps: Sequence[ExecutedStep]) -> Cluster:
    """Return the cluster with the identity of its original for each copy that a step has made. No reading has that."""
    copying_steps = [step for step in steps if step.sent.goal.original]
    if not copying_steps:
        return cluster
    marked = cluster.fork()
    for step in copying_steps:
        for vm in cluster.vms.values():
            if _has_created(step, vm):
                marked.put(replace(vm, guest=replace(vm.guest, identity=step.sent.goal.original)))
    return marked


def _joins_network(step: StepProposal, cluster: Cluster) -> bool:
    vm = step.rehearsed_vm
    if vm is None or not any(switch_name(cluster, adapter) for adapter in vm.adapters):
        return False
    changes_network = any(change.subject is ChangeSubject.NETWORK for change in step.changes)
    return changes_network or step.goal.kind is RealStepKind.START


def _has_created(step: ExecutedStep, vm: VirtualMachine) -> bool:
    """Return whether a VM is the copy that a step has made. Even one that has failed can leave it behind."""
    goal = step.sent.goal
    if goal.kind not in _COPYING_KINDS or vm.guid.lower() == goal.original:
        return False
    if step.end is not None and step.end.cause is StepCause.NOT_SENT:
        return False
    # A copy that was renamed is still in the folder of its first name.
    name = goal.name.strip()
    has_own_folder = any(name in path_parts(folder) for folder in goal.paths)
    return (vm.name == name or has_own_folder) and has_disks_in_folders(vm, goal.paths)


def _has_run_since(copying: SentStep, vm: VirtualMachine, past: PastReader) -> bool:
    """Ask the recording, which also has the starts by others and those of earlier sessions."""
    answer = past.ask(lambda recorded: recorded.recording.happenings(copying.time_ms, recorded.recording.last_ms))
    try:
        events = answer.result(_MAX_WAIT_SECONDS)
    except LabError, TimeoutError, CancelledError:
        return False  # In doubt, the warning stays.
    return any(_is_start_of(vm, event) for event in events)


def _is_start_of(vm: VirtualMachine, event: RecordedEvent) -> bool:
    if not isinstance(event, SeenChange | JobOutcome) or event.vm != vm.guid.lower():
        return False
    if isinstance(event, SeenChange):
        return event.change is Change.VM_STARTED
    return event.kind is TaskKind.START and event.state is TaskState.SUCCEEDED


def _name_original(goal: StepGoal, cluster: Cluster) -> str:
    return next((vm.name for vm in cluster.vms.values() if vm.guid.lower() == goal.original), "another VM")
