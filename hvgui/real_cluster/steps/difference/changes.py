"""Compares the VMs before and after rehearsed steps, and rates each difference."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import NamedTuple

import msgspec
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import OptionalSetting, Topic
from hvgui.cluster.records.snapshots import Snapshot, by_id, shown
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.results.rating import NEUTRAL, Rating
from hvgui.cluster.results.time_range import duration_text
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.knowledge.last_known import has_reading_missed
from hvgui.cluster.rules.network.switches import cuts_off_clients
from hvgui.cluster.rules.vms.automatic_checkpoints import may_have_automatic_checkpoint
from hvgui.cluster.rules.vms.restart_time import format_restart, is_plain_restart
from hvgui.cluster.values.assumed_marker import with_boot_mark
from hvgui.cluster.values.ids import VmId
from hvgui.exchange.recording.step_records import REVERTING_KINDS, RealStepKind
from hvgui.real_cluster.steps.difference.duration import StepDuration, add_durations
from hvgui.real_cluster.steps.difference.vm_values import ChangeSubject, VmValue, format_moment_taken, list_vm_values
from hvgui.requests.core.problems import capitalized

_UNREAD_IN_CHECKPOINT = "As in the checkpoint (not read)"
_POWER_CUTTING_KINDS = (RealStepKind.TURN_OFF, RealStepKind.RESET, RealStepKind.FORCE_SHUT_DOWN)
_REMOVAL_TEXTS = {
    ChangeSubject.CHECKPOINT: "Deleted",
    ChangeSubject.AUTOMATIC_CHECKPOINT: "Merged, so you can't revert to it",
    ChangeSubject.DISK: "Not attached",
    ChangeSubject.NETWORK: "The adapter is removed",
}
"""The parts whose removal is a warning."""
_TITLES_OF_NEW_PARTS = {
    ChangeSubject.CHECKPOINT: "New checkpoint",
    ChangeSubject.AUTOMATIC_CHECKPOINT: "New automatic checkpoint",
}
_OPTIONAL_SETTINGS = {
    ChangeSubject.RESOURCE_CONTROL: OptionalSetting.RESOURCE_CONTROL,
    ChangeSubject.COMPATIBILITY: OptionalSetting.COMPATIBILITY,
    ChangeSubject.DVD: OptionalSetting.DVD_DRIVES,
    ChangeSubject.START_ACTION: OptionalSetting.START_ACTION,
}


class VmChange(msgspec.Struct, frozen=True):
    """One row of a confirmation."""

    subject: ChangeSubject
    title: str
    now: str
    afterward: str
    rating: Rating = NEUTRAL
    """Bad: data is lost. Unknown: it may change, but its new value wasn't read."""
    part_id: str = ""
    """Tells the rows of one subject apart, such as two checkpoints."""


class VmDifference(msgspec.Struct, frozen=True):
    """All that will be different about one VM, with losses first."""

    vm: VmId
    name: str
    changes: tuple[VmChange, ...]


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
    returns = [step for step in own_steps if step.kind in REVERTING_KINDS]
    changes = [_rate_change(change, whole, returns_to_checkpoint=bool(returns)) for change in _compare_values(whole)]
    if returns:
        checkpoint = by_id(returns[-1].new_vm.snapshots)[returns[-1].new_vm.current_snapshot]
        if not checkpoint.disks:
            # The rehearsal has detached them all, which Hyper-V won't do.
            changes = [change for change in changes if change.subject is not ChangeSubject.DISK]
        changes.append(_describe_return(returns[0], checkpoint))
        changes += _list_unread_settings(whole, checkpoint)
    if any(step.old_vm.state is not VmState.OFF and step.new_vm.state is VmState.OFF for step in own_steps):
        changes += _list_unread_merge(whole)
    changes += _list_lost_work(own_steps)
    changes += _list_downtime(whole, steps)
    changes.sort(key=_order_of)
    return VmDifference(vm, whole.old_vm.name, tuple(changes))


def _order_of(change: VmChange) -> tuple[int, int]:
    seriousness = (Rating.BAD, Rating.WARNING, NEUTRAL, Rating.UNKNOWN)
    return (seriousness.index(change.rating), change.subject.value)


# What the records show


def _compare_values(step: RehearsedStep) -> Iterator[VmChange]:
    old_values = {value.key: value for value in list_vm_values(step.before, step.old_vm)}
    new_values = {value.key: value for value in list_vm_values(step.after, step.new_vm)}
    for key, old in old_values.items():
        new = new_values.get(key)
        if new is None:
            # An adapter that comes or goes has the row of its network.
            if old.subject is not ChangeSubject.ADAPTER_OPTIONS:
                yield _describe_removal(old)
        elif old.text != new.text:
            yield VmChange(old.subject, old.title, _describe_present(old, step), new.text, part_id=old.part_id)
        elif old.identity != new.identity:
            yield VmChange(old.subject, old.title, old.full_text, new.full_text, part_id=old.part_id)
    for key, new in new_values.items():
        if key not in old_values and new.subject is not ChangeSubject.ADAPTER_OPTIONS:
            title = _TITLES_OF_NEW_PARTS.get(new.subject, new.title)
            is_unread = new.subject is ChangeSubject.NETWORK and _has_missed(Topic.VM_ADAPTERS, step)
            now = "Not read" if is_unread else "None"
            # A new checkpoint's number depends on the rehearsal.
            part_id = "" if new.subject in _TITLES_OF_NEW_PARTS else new.part_id
            yield VmChange(new.subject, title, now, new.full_text or new.text, part_id=part_id)


def _describe_removal(old: VmValue) -> VmChange:
    if old.subject in _REMOVAL_TEXTS:
        return VmChange(old.subject, old.title, old.text, _REMOVAL_TEXTS[old.subject], Rating.WARNING, old.part_id)
    return VmChange(old.subject, old.title, old.text, "None", part_id=old.part_id)


def _describe_present(value: VmValue, step: RehearsedStep) -> str:
    setting = _OPTIONAL_SETTINGS.get(value.subject)
    if setting is not None and not source_of(step.before, setting, step.old_vm).is_known:
        return "Not read"
    return value.text


def _rate_change(change: VmChange, whole: RehearsedStep, *, returns_to_checkpoint: bool) -> VmChange:
    if change.subject is ChangeSubject.STATE and whole.old_vm.is_running:
        return replace(change, afterward=f"{change.afterward}; its clients are disconnected", rating=Rating.WARNING)
    # Nobody has asked for the disks and the networks that come with a checkpoint.
    if change.subject in (ChangeSubject.DISK, ChangeSubject.NETWORK) and returns_to_checkpoint:
        return replace(change, rating=Rating.WARNING)
    if change.subject is ChangeSubject.NETWORK:
        adapters = zip(whole.old_vm.adapters, whole.new_vm.adapters, strict=False)
        if any(cuts_off_clients(whole.before, whole.old_vm, old, new) for old, new in adapters):
            return replace(change, rating=Rating.WARNING)
    return change


# What no record has: the contents of disks and memory, what wasn't read, and the time in between


def _describe_return(first_return: RehearsedStep, checkpoint: Snapshot) -> VmChange:
    moment = format_moment_taken(checkpoint) or f"the checkpoint '{checkpoint.name}'"
    is_present_kept = len(shown(first_return.new_vm.snapshots)) > len(shown(first_return.old_vm.snapshots))
    rating = Rating.WARNING if is_present_kept else Rating.BAD
    return VmChange(ChangeSubject.DATA, "Data on its disks", "As of now", f"As of {moment}", rating)


def _list_unread_settings(whole: RehearsedStep, checkpoint: Snapshot) -> Iterator[VmChange]:
    """Yield what a checkpoint brings back unseen. The rehearsal has left these settings as they are."""
    values = list(list_vm_values(whole.before, whole.old_vm))

    def list_present(subject: ChangeSubject) -> list[str]:
        return [value.text for value in values if value.subject is subject]

    def describe_unread(subject: ChangeSubject, title: str, present: Sequence[str]) -> VmChange:
        return VmChange(subject, title, "; ".join(present) or "None", _UNREAD_IN_CHECKPOINT, Rating.UNKNOWN)

    if not checkpoint.disks:
        yield describe_unread(ChangeSubject.DISK, "Disks", list_present(ChangeSubject.DISK))
    if checkpoint.held is None:
        yield describe_unread(ChangeSubject.NETWORK, "Network", list_present(ChangeSubject.NETWORK))
    if checkpoint.are_vcpus_assumed:
        yield describe_unread(ChangeSubject.PROCESSORS, "Processors", list_present(ChangeSubject.PROCESSORS))
    if not checkpoint.is_memory_known:
        startup, *_ = list_present(ChangeSubject.MEMORY)
        yield describe_unread(ChangeSubject.MEMORY, "Memory", [f"{startup} at startup"])
    if not checkpoint.has_all_settings:
        yield describe_unread(ChangeSubject.OTHER_SETTINGS, "DVD and other settings", ["As of now"])


def _list_unread_merge(whole: RehearsedStep) -> Iterator[VmChange]:
    """Yield that a stop may merge an automatic checkpoint which the reading lacks."""
    vm = whole.old_vm
    is_unread = not vm.snapshots and _has_missed(Topic.CHECKPOINTS, whole)
    if is_unread and may_have_automatic_checkpoint(whole.before.profile, vm):
        subject = ChangeSubject.AUTOMATIC_CHECKPOINT
        yield VmChange(subject, "Its automatic checkpoint", "Not read", "Merged, if it has one", Rating.UNKNOWN)


def _has_missed(topic: Topic, step: RehearsedStep) -> bool:
    return has_reading_missed(step.before, (topic,), step.old_vm.owner, step.vm)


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
