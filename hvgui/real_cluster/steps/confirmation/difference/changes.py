"""Compares the VMs before and after rehearsed steps, and adds what is lost or interrupted on the way."""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.snapshots import by_id, shown
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.time_range import duration_text
from hvgui.cluster.rules.knowledge.last_known import has_reading_missed
from hvgui.cluster.rules.vms.automatic_checkpoints import may_have_automatic_checkpoint
from hvgui.cluster.rules.vms.restart_time import format_restart, is_plain_restart
from hvgui.cluster.values.assumed_marker import with_boot_mark
from hvgui.cluster.values.ids import VmId
from hvgui.exchange.recording.step_records import REVERTING_KINDS, RealStepKind
from hvgui.real_cluster.steps.confirmation.difference.duration import StepDuration, add_durations
from hvgui.requests.core.problems import capitalized
from hvgui.requests.difference.changes import (
    ComparedVm,
    VmChange,
    VmDifference,
    find_changes,
    find_changes_of_return,
    in_order,
)
from hvgui.requests.difference.vm_values import ChangeSubject

_POWER_CUTTING_KINDS = (RealStepKind.TURN_OFF, RealStepKind.RESET, RealStepKind.FORCE_SHUT_DOWN)


class RehearsedStep(NamedTuple):
    """A step on one VM, with the clusters before and after it."""

    kind: RealStepKind
    vm: VmId
    before: Cluster
    after: Cluster
    duration: StepDuration = StepDuration()

    @property
    def old_vm(self) -> VirtualMachine:
        """Return the VM before the step."""
        return self.before.vms[self.vm]

    @property
    def new_vm(self) -> VirtualMachine:
        """Return the VM after the step."""
        return self.after.vms[self.vm]


def find_differences(steps: Sequence[RehearsedStep]) -> tuple[VmDifference, ...]:
    """Return what steps change in all, for each of their VMs in the order in which it's first changed."""
    vms = dict.fromkeys(step.vm for step in steps)
    return tuple(_find_difference(vm, steps) for vm in vms)


def _find_difference(vm: VmId, steps: Sequence[RehearsedStep]) -> VmDifference:
    own_steps = [step for step in steps if step.vm == vm]
    whole = own_steps[0]._replace(after=own_steps[-1].after)
    compared = ComparedVm(whole.before, whole.old_vm, whole.after, whole.new_vm)
    returns = [step for step in own_steps if step.kind in REVERTING_KINDS]
    if returns:
        checkpoint = by_id(returns[-1].new_vm.snapshots)[returns[-1].new_vm.current_snapshot]
        keeps_present = len(shown(returns[0].new_vm.snapshots)) > len(shown(returns[0].old_vm.snapshots))
        changes = find_changes_of_return(compared, checkpoint, keeps_present=keeps_present)
    else:
        changes = find_changes(compared)
    if any(step.old_vm.state is not VmState.OFF and step.new_vm.state is VmState.OFF for step in own_steps):
        changes += _list_unread_merge(whole)
    changes += _list_lost_work(own_steps)
    changes += _list_downtime(whole, steps)
    return VmDifference(vm, whole.old_vm.name, in_order(changes))


def _list_unread_merge(whole: RehearsedStep) -> Iterator[VmChange]:
    """Yield that a stop may merge an automatic checkpoint which the reading lacks."""
    vm = whole.old_vm
    is_unread = not vm.snapshots and has_reading_missed(whole.before, (Topic.CHECKPOINTS,), vm.owner, vm.id)
    if is_unread and may_have_automatic_checkpoint(whole.before.profile, vm):
        subject = ChangeSubject.AUTOMATIC_CHECKPOINT
        yield VmChange(subject, "Its automatic checkpoint", "Not read", "Merged, if it has one", Rating.UNKNOWN)


def _list_lost_work(own_steps: Sequence[RehearsedStep]) -> Iterator[VmChange]:
    cut = next((step for step in own_steps if step.kind in _POWER_CUTTING_KINDS), None)
    if cut is None:
        return
    now = "In its saved state" if cut.old_vm.state is VmState.SAVED else "In its memory"
    afterward = "May be lost" if cut.kind is RealStepKind.FORCE_SHUT_DOWN else "Lost"
    yield VmChange(ChangeSubject.UNSAVED_WORK, "Unsaved work", now, afterward, Rating.WARNING)


def _list_downtime(whole: RehearsedStep, steps: Sequence[RehearsedStep]) -> Iterator[VmChange]:
    """Yield how long a VM is unavailable that runs both before and afterward. The steps of other VMs count too."""
    if not whole.old_vm.is_running or not whole.new_vm.is_running:
        return
    durations = [step.duration for step in steps if _is_unavailable_during(step, whole.vm)]
    if not durations:
        return
    seconds, time_range = add_durations(durations)
    length = capitalized(duration_text(max(1.0, seconds), time_range))
    if time_range is None and is_plain_restart(whole.before, seconds):
        length = f"About {format_restart(whole.before, seconds)}"
    elif any(_boots_during(step, whole.vm) for step in steps):
        length = with_boot_mark(length)
    afterward = f"{length}, and until its services are back"
    yield VmChange(ChangeSubject.DOWNTIME, "Downtime on the way", "Running", afterward, Rating.WARNING)


def _boots_during(step: RehearsedStep, vm: VmId) -> bool:
    if step.vm == vm and step.kind is RealStepKind.RESET:
        return True
    return step.before.vms[vm].state is VmState.OFF and step.after.vms[vm].is_running


def _is_unavailable_during(step: RehearsedStep, vm: VmId) -> bool:
    if step.vm == vm and step.kind is RealStepKind.RESET:
        return True
    return not step.before.vms[vm].is_running or not step.after.vms[vm].is_running
