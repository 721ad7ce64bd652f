"""Compares two records of a VM, and rates each difference."""

from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple

import msgspec
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import OptionalSetting, Topic
from hvgui.cluster.records.snapshots import Snapshot
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.rating import NEUTRAL, Rating
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.knowledge.last_known import has_reading_missed
from hvgui.cluster.rules.network.switches import cuts_off_clients
from hvgui.cluster.values.ids import VmId
from hvgui.requests.difference.vm_values import ChangeSubject, VmValue, format_moment_taken, list_vm_values

_UNREAD_IN_CHECKPOINT = "As in the checkpoint (not read)"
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
    """One row of the table."""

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


class ComparedVm(NamedTuple):
    """Two records of a VM, each with the cluster that it's in."""

    before: Cluster
    old_vm: VirtualMachine
    after: Cluster
    new_vm: VirtualMachine


def find_changes(compared: ComparedVm, *, returns_to_checkpoint: bool = False) -> list[VmChange]:
    """Return a rated row for each value that differs."""
    changes = _compare_values(compared, returns_to_checkpoint=returns_to_checkpoint)
    return [_rate_change(change, compared, returns_to_checkpoint=returns_to_checkpoint) for change in changes]


def find_changes_of_return(compared: ComparedVm, checkpoint: Snapshot, *, keeps_present: bool) -> list[VmChange]:
    """Return `find_changes` for the return to a checkpoint, with the lost data and the settings that weren't read."""
    changes = find_changes(compared, returns_to_checkpoint=True)
    if not checkpoint.disks:
        # The lab detaches them all, which Hyper-V won't do.
        changes = [change for change in changes if change.subject is not ChangeSubject.DISK]
    changes.append(_describe_return(checkpoint, keeps_present=keeps_present))
    return [*changes, *_list_unread_settings(compared, checkpoint)]


def in_order(changes: Iterable[VmChange]) -> tuple[VmChange, ...]:
    """Return rows with losses first."""
    return tuple(sorted(changes, key=_order_of))


def _order_of(change: VmChange) -> tuple[int, int]:
    seriousness = (Rating.BAD, Rating.WARNING, NEUTRAL, Rating.UNKNOWN)
    return (seriousness.index(change.rating), change.subject.value)


# What the records show


def _compare_values(compared: ComparedVm, *, returns_to_checkpoint: bool) -> Iterator[VmChange]:
    old_values = {value.key: value for value in list_vm_values(compared.before, compared.old_vm)}
    new_values = {value.key: value for value in list_vm_values(compared.after, compared.new_vm)}
    for key, old in old_values.items():
        new = new_values.get(key)
        if new is None:
            # An adapter that comes or goes has the row of its network.
            if old.subject is not ChangeSubject.ADAPTER_OPTIONS:
                yield _describe_removal(old)
        elif old.text != new.text:
            yield VmChange(old.subject, old.title, _describe_present(old, compared), new.text, part_id=old.part_id)
        elif old.identity != new.identity:
            yield VmChange(old.subject, old.title, old.full_text, new.full_text, part_id=old.part_id)
    for key, new in new_values.items():
        if key not in old_values and new.subject is not ChangeSubject.ADAPTER_OPTIONS:
            title = _title_of_new_part(new, returns_to_checkpoint=returns_to_checkpoint)
            is_unread = new.subject is ChangeSubject.NETWORK and _has_missed(Topic.VM_ADAPTERS, compared)
            now = "Not read" if is_unread else "None"
            # A new checkpoint's number depends on the simulation.
            part_id = "" if new.subject in _TITLES_OF_NEW_PARTS else new.part_id
            yield VmChange(new.subject, title, now, new.full_text or new.text, part_id=part_id)


def _title_of_new_part(new: VmValue, *, returns_to_checkpoint: bool) -> str:
    if new.subject is ChangeSubject.NETWORK and not returns_to_checkpoint:
        # Its MAC address is the rehearsal's own, and Hyper-V will assign another.
        return "New network adapter"
    return _TITLES_OF_NEW_PARTS.get(new.subject, new.title)


def _describe_removal(old: VmValue) -> VmChange:
    if old.subject in _REMOVAL_TEXTS:
        return VmChange(old.subject, old.title, old.text, _REMOVAL_TEXTS[old.subject], Rating.WARNING, old.part_id)
    return VmChange(old.subject, old.title, old.text, "None", part_id=old.part_id)


def _describe_present(value: VmValue, compared: ComparedVm) -> str:
    setting = _OPTIONAL_SETTINGS.get(value.subject)
    if setting is not None and not source_of(compared.before, setting, compared.old_vm).is_known:
        return "Not read"
    return value.text


def _rate_change(change: VmChange, compared: ComparedVm, *, returns_to_checkpoint: bool) -> VmChange:
    if change.subject is ChangeSubject.STATE and compared.old_vm.is_running:
        return replace(change, afterward=f"{change.afterward}; its clients are disconnected", rating=Rating.WARNING)
    # Nobody has asked for the disks and the networks that come with a checkpoint.
    if change.subject in (ChangeSubject.DISK, ChangeSubject.NETWORK) and returns_to_checkpoint:
        return replace(change, rating=Rating.WARNING)
    if change.subject is ChangeSubject.NETWORK:
        adapters = zip(compared.old_vm.adapters, compared.new_vm.adapters, strict=False)
        if any(cuts_off_clients(compared.before, compared.old_vm, old, new) for old, new in adapters):
            return replace(change, rating=Rating.WARNING)
    return change


# What no record has: the contents of disks, and what wasn't read


def _describe_return(checkpoint: Snapshot, *, keeps_present: bool) -> VmChange:
    moment = format_moment_taken(checkpoint) or f"the checkpoint '{checkpoint.name}'"
    rating = Rating.WARNING if keeps_present else Rating.BAD
    return VmChange(ChangeSubject.DATA, "Data on its disks", "As of now", f"As of {moment}", rating)


def _list_unread_settings(compared: ComparedVm, checkpoint: Snapshot) -> Iterator[VmChange]:
    """Yield what a checkpoint brings back unseen. The lab leaves these settings as they are."""
    values = list(list_vm_values(compared.before, compared.old_vm))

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


def _has_missed(topic: Topic, compared: ComparedVm) -> bool:
    return has_reading_missed(compared.before, (topic,), compared.old_vm.owner, compared.old_vm.id)
