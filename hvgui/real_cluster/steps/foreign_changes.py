"""Tells whether somebody else has changed a VM while a sequence has it off.

Only what a person sets is compared. Files and automatic checkpoints change with any stop, and backups come and go.
"""

from __future__ import annotations

from collections.abc import Collection

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.snapshots import CheckpointPurpose, Snapshot, checkpoints_below, shown
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.knowledge.last_known import has_reading_missed
from hvgui.exchange.recording.step_records import FactSubject, StepGoal
from hvgui.real_cluster.steps.vm_facts import setting_values, topics_to_read

_SETTINGS = {
    FactSubject.NAME: "name",
    FactSubject.MEMORY: "memory",
    FactSubject.PROCESSORS: "processors",
    FactSubject.START_ACTION: "start action",
    FactSubject.DISC: "DVD drive",
}
_OF_KNOWN_ADAPTERS = {FactSubject.SWITCH: "network", FactSubject.VLAN: "network"}
_WITH_NEW_ADAPTER = {FactSubject.ADAPTER_COUNT: "network"}
"""The ID of an adapter that the step adds isn't known in advance."""
_OF_DISKS = (FactSubject.DISK, FactSubject.DISK_SIZE)
_OF_CHECKPOINTS = (FactSubject.CHECKPOINT, FactSubject.CHECKPOINT_NAME, FactSubject.BASE_CHECKPOINT)


def name_foreign_change(goal: StepGoal, before: Cluster, now: Cluster) -> str:
    """Return what has changed of a step's VM since it was sent, besides the step's own work, or an empty text."""
    old = _find_vm(goal, before)
    new = _find_vm(goal, now)
    if old is None or new is None:
        return ""

    def was_read(subjects: Collection[FactSubject]) -> bool:
        topics = (Topic.VMS, *topics_to_read(subjects))
        was_missed = has_reading_missed(before, topics, old.owner, old.id)
        return not was_missed and not has_reading_missed(now, topics, new.owner, new.id)

    own_subjects = {fact.subject for fact in goal.facts}
    of_adapters = _WITH_NEW_ADAPTER if FactSubject.ADAPTER_COUNT in own_subjects else _OF_KNOWN_ADAPTERS
    for subject, name in (_SETTINGS | of_adapters).items():
        expected = dict(setting_values(subject, before, old))
        expected.update((fact.part, fact.new) for fact in goal.facts if fact.subject is subject)
        expected = {part: value for part, value in expected.items() if value}
        if was_read((subject,)) and expected != setting_values(subject, now, new):
            return name
    if own_subjects.isdisjoint(_OF_DISKS) and was_read(_OF_DISKS) and _list_disks(old) != _list_disks(new):
        return "disks"
    may_compare = own_subjects.isdisjoint(_OF_CHECKPOINTS) and was_read(_OF_CHECKPOINTS)
    if may_compare and _list_checkpoints(old) != _list_checkpoints(new):
        return "checkpoints"
    return ""


def _find_vm(goal: StepGoal, cluster: Cluster) -> VirtualMachine | None:
    return next((vm for vm in cluster.vms.values() if vm.guid.lower() == goal.vm), None)


def _list_disks(vm: VirtualMachine) -> set[object]:
    return {(disk.slot, disk.size_bytes) for disk in vm.disks}


def _list_checkpoints(vm: VirtualMachine) -> tuple[set[str], list[str]]:
    """Return the IDs of a person's checkpoints: all, and those that the VM is based on."""
    below = shown(checkpoints_below(vm.snapshots, vm.current_snapshot))
    all_ids = {checkpoint.guid for checkpoint in shown(vm.snapshots) if _is_of_person(checkpoint)}
    return all_ids, [checkpoint.guid for checkpoint in below if _is_of_person(checkpoint)]


def _is_of_person(checkpoint: Snapshot) -> bool:
    return not checkpoint.is_automatic and checkpoint.purpose in (None, CheckpointPurpose.STANDARD)
