"""The facts of a VM by which steps are judged. The same functions read them from a rehearsal and from a reading."""

from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.protection import CHECKPOINT_FILES
from hvgui.cluster.records.snapshots import by_id, shown, shown_parent
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.rules.network.switches import switch_name
from hvgui.cluster.rules.versions import checkpoint_type
from hvgui.cluster.rules.vms.boot_order import boot_order_of
from hvgui.cluster.values.ids import VmId
from hvgui.exchange.recording.live_readings import LightReading
from hvgui.exchange.recording.step_records import FactSubject, StepFact, changed_facts, memory_values
from hvgui.exchange.runbook.guards.drift_guards import JUST_STARTED_SECONDS, words_of_notes
from hvgui.real_cluster.steps.readings.evidence import GoalInReading

SAME_START_MS = 1000 * JUST_STARTED_SECONDS
"""Readings work out when a VM started from its uptime, and don't tell two starts apart that are this close."""
RESTARTED = "later"
"""The new value of a start time, which isn't known in advance."""

_Values = Mapping[str, str]


def _counts(parts: Iterable[str]) -> _Values:
    return {part: str(count) for part, count in Counter(parts).items()}


def _processors(cluster: Cluster, vm: VirtualMachine) -> _Values:
    values = {
        "count": vm.vcpus,
        "weight": vm.scheduling.weight,
        "reserve": vm.scheduling.reserve_percent,
        "limit": vm.scheduling.limit_percent,
        "compatibility": vm.processor_compatibility,
    }
    if vm.processor_compatibility and cluster.profile.features.rescales_dynamic_processors:
        values["minimum features"] = vm.minimum_features
    return {part: str(value) for part, value in values.items()}


def _start_action(_cluster: Cluster, vm: VirtualMachine) -> _Values:
    return {"action": vm.automatic.start.value, "delay": str(round(vm.automatic.delay_seconds))}


def _boot_order(_cluster: Cluster, vm: VirtualMachine) -> _Values:
    """An order that wasn't read is the usual one, which must not pass for a result."""
    if not vm.reported.is_boot_order_read:
        return {}
    return {"": ", ".join(device.value for device in boot_order_of(vm))}


def _disk_sizes(_cluster: Cluster, vm: VirtualMachine) -> _Values:
    # A checkpoint since the step, such as a backup's, puts a file of its own in front of the disk.
    return {path.casefold(): str(disk.size_bytes) for disk in vm.disks for path in (disk.path, disk.parent) if path}


def _switches(cluster: Cluster, vm: VirtualMachine) -> _Values:
    # The prefix tells an adapter that is disconnected from one that is gone.
    return {adapter.real_id: f"to {switch_name(cluster, adapter)}" for adapter in vm.adapters if adapter.real_id}


def _checkpoint_files(_cluster: Cluster, vm: VirtualMachine) -> _Values:
    disks = (*vm.disks, *(disk for checkpoint in shown(vm.snapshots) for disk in checkpoint.disks))
    return _counts({disk.path.casefold() for disk in disks if disk.path.lower().endswith(CHECKPOINT_FILES)})


def _written_files(_cluster: Cluster, vm: VirtualMachine) -> _Values:
    return _counts(disk.path.casefold() for disk in vm.disks if disk.path.lower().endswith(CHECKPOINT_FILES))


def _base_checkpoint(_cluster: Cluster, vm: VirtualMachine) -> _Values:
    base = by_id(vm.snapshots).get(shown_parent(vm.snapshots, vm.current_snapshot))
    return {} if base is None else {"": base.guid}


_SETTINGS: dict[FactSubject, tuple[Callable[[Cluster, VirtualMachine], _Values], tuple[Topic, ...]]] = {
    FactSubject.NAME: (lambda _, vm: {"": vm.name}, ()),
    FactSubject.ROLE_NAME: (lambda _, vm: {"": vm.role_name} if vm.highly_available else {}, (Topic.ROLES,)),
    FactSubject.MEMORY: (lambda _, vm: memory_values(vm.memory.settings), (Topic.VM_MEMORY, Topic.MEMORY_BUFFERS)),
    FactSubject.PROCESSORS: (_processors, (Topic.VM_PROCESSORS,)),
    FactSubject.START_ACTION: (_start_action, ()),
    FactSubject.DISK: (lambda cluster, vm: _counts(_disk_sizes(cluster, vm).keys()), (Topic.VM_DISKS,)),
    FactSubject.DISK_SIZE: (_disk_sizes, (Topic.VM_DISKS, Topic.DISK_SIZES)),
    FactSubject.DISC: (lambda _, vm: _counts(disc.path.casefold() for disc in vm.discs), (Topic.DVD_DRIVES,)),
    FactSubject.SWITCH: (_switches, (Topic.VM_ADAPTERS,)),
    FactSubject.VLAN: (
        lambda _, vm: {adapter.real_id: str(adapter.vlan) for adapter in vm.adapters if adapter.real_id},
        (Topic.VM_ADAPTERS,),
    ),
    FactSubject.ADAPTER_COUNT: (
        lambda cluster, vm: _counts(f"{adapter.vlan} {switch_name(cluster, adapter)}" for adapter in vm.adapters),
        (Topic.VM_ADAPTERS,),
    ),
    FactSubject.ADAPTER: (
        lambda _, vm: _counts(adapter.real_id for adapter in vm.adapters if adapter.real_id),
        (Topic.VM_ADAPTERS,),
    ),
    FactSubject.BOOT_ORDER: (_boot_order, (Topic.VM_DISKS, Topic.VM_ADAPTERS, Topic.DVD_DRIVES)),
    FactSubject.CHECKPOINT_TYPE: (
        lambda cluster, vm: {"": checkpoint_type(cluster, vm).value},
        (Topic.CHECKPOINT_TYPES,),
    ),
    FactSubject.NOTES: (lambda _, vm: {"": words_of_notes(vm.notes)}, ()),
    FactSubject.PRIORITY: (
        lambda _, vm: {"": str(int(vm.priority))} if vm.highly_available else {},
        (Topic.ROLES, Topic.PRIORITIES),
    ),
    FactSubject.CHECKPOINT: (
        lambda _, vm: _counts(checkpoint.guid for checkpoint in shown(vm.snapshots) if checkpoint.guid),
        (Topic.CHECKPOINTS,),
    ),
    FactSubject.CHECKPOINT_NAME: (
        lambda _, vm: _counts(checkpoint.name for checkpoint in shown(vm.snapshots)),
        (Topic.CHECKPOINTS,),
    ),
    FactSubject.CHECKPOINT_COUNT: (lambda _, vm: {"": str(len(shown(vm.snapshots)))}, (Topic.CHECKPOINTS,)),
    FactSubject.CHECKPOINT_FILE: (_checkpoint_files, (Topic.CHECKPOINTS, Topic.VM_DISKS)),
    FactSubject.WRITTEN_FILE: (_written_files, (Topic.VM_DISKS,)),
    FactSubject.BASE_CHECKPOINT: (_base_checkpoint, (Topic.CHECKPOINTS,)),
}
"""The subjects that only a reading of a VM's settings shows: how to get their values, and what that has to read."""


def setting_values(subject: FactSubject, cluster: Cluster, vm: VirtualMachine) -> _Values:
    """Return the value of each part of a subject."""
    values_in, _ = _SETTINGS[subject]
    return values_in(cluster, vm)


def topics_to_read(subjects: Iterable[FactSubject]) -> tuple[Topic, ...]:
    """Return what a reading of settings needs for these subjects. Empty: light readings show them all."""
    topics = (topic for subject in subjects if subject in _SETTINGS for topic in (Topic.NODE, *_SETTINGS[subject][1]))
    return tuple(dict.fromkeys(topics))


def compare_settings(subjects: Iterable[FactSubject], vm: VmId, before: Cluster, after: Cluster) -> Iterator[StepFact]:
    """Yield the facts of these subjects that a rehearsal has changed."""
    for subject in subjects:
        old = setting_values(subject, before, before.vms[vm])
        new = setting_values(subject, after, after.vms[vm])
        yield from changed_facts(subject, old, new)


def read_fact(fact: StepFact, seen: GoalInReading) -> str | None:
    """Return the value that a reading has for a fact of the goal's VM. None: it lacks the VM, or its state."""
    if fact.subject is FactSubject.STATE:
        return None if seen.vm is None or seen.vm.state is None else seen.vm.state.value
    if fact.subject is FactSubject.START_TIME:
        return RESTARTED if _has_restarted(fact, seen) else fact.old
    if seen.configured_vm is None:
        return None
    return setting_values(fact.subject, seen.configured_cluster, seen.configured_vm).get(fact.part, "")


def start_time_ms(vm_id: str, reading: LightReading) -> int | None:
    """Return when a VM was started. None: it doesn't run, or its uptime wasn't read."""
    return next((vm.started_ms for vm in reading.vms if vm.id == vm_id), None)


def _has_restarted(fact: StepFact, seen: GoalInReading) -> bool:
    vm = seen.vm
    if vm is None or vm.state is not VmState.RUNNING or vm.started_ms is None or not fact.old.isdecimal():
        return False
    # The uptime also begins anew when a VM moves.
    return seen.is_own_node(vm.node) and vm.started_ms > int(fact.old) + SAME_START_MS
