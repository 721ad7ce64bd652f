"""The sources of optional settings. One that wasn't read gets its default. `facts.py` asks for them."""

from collections.abc import Callable, Iterable
from itertools import starmap

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.balancing import AutoBalancer
from hvgui.cluster.records.failover import ResiliencySettings
from hvgui.cluster.records.gaps import AbsentSetting, GapCause, OptionalSetting, Topic
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.quorum import usual_heartbeat
from hvgui.cluster.records.sources import Source
from hvgui.cluster.records.vm_settings import Scheduling, StartAction, StopAction
from hvgui.cluster.records.vms import Failback, Priority, VirtualMachine
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.rules.knowledge.gap_index import open_gap_of
from hvgui.cluster.rules.vms.vm_hardware import is_imported

TOPIC_OF_SETTING = {
    OptionalSetting.GPUS: Topic.NODE_DEVICES,
    OptionalSetting.PRIORITY: Topic.PRIORITIES,
    OptionalSetting.PREFERRED_OWNERS: Topic.PREFERRED_OWNERS,
    OptionalSetting.RESOURCE_CONTROL: Topic.VM_PROCESSORS,
    OptionalSetting.COMPATIBILITY: Topic.VM_PROCESSORS,
    OptionalSetting.DVD_DRIVES: Topic.DVD_DRIVES,
    OptionalSetting.DEVICES: Topic.VM_DEVICES,
    OptionalSetting.INTEGRATION_SERVICES: Topic.INTEGRATION_SERVICES,
    OptionalSetting.CHECKPOINT_TYPE: Topic.CHECKPOINT_TYPES,
}
"""The topic whose query gives a setting. After a failure, the collector writes what looks like the default."""
OF_NODES = (OptionalSetting.TRANSPORT, OptionalSetting.GPUS)
"""The settings whose `AbsentSetting.subjects` are nodes. Those of all others are VMs."""

_IS_CHANGED_IN_VM: dict[OptionalSetting, Callable[[VirtualMachine], bool]] = {
    OptionalSetting.PRIORITY: lambda vm: vm.priority is not Priority.MEDIUM,
    OptionalSetting.PREFERRED_OWNERS: lambda vm: bool(vm.preferred_owners),
    OptionalSetting.ANTI_AFFINITY_CLASSES: lambda vm: bool(vm.anti_affinity),
    OptionalSetting.MAXIMUM_FAILURES: lambda vm: vm.failover.most_failures is not None,
    OptionalSetting.FAILBACK: lambda vm: vm.failover.failback is not Failback.PREVENT,
    OptionalSetting.ISOLATION_WAIT: lambda vm: bool(vm.resiliency_seconds),
    OptionalSetting.STORAGE_WAIT: lambda vm: vm.storage_pause_seconds is not None,
    OptionalSetting.RESOURCE_CONTROL: lambda vm: vm.scheduling != Scheduling(),
    OptionalSetting.COMPATIBILITY: lambda vm: vm.processor_compatibility,
    OptionalSetting.DVD_DRIVES: lambda vm: vm.dvd is not None,
    OptionalSetting.DEVICES: lambda vm: bool(vm.devices),
    OptionalSetting.INTEGRATION_SERVICES: lambda vm: bool(vm.services_off),
    OptionalSetting.CHECKPOINT_TYPE: lambda vm: vm.checkpoints is not None,
    OptionalSetting.AUTOMATIC_ACTIONS: lambda vm: vm.automatic.stop is not StopAction.SAVE,
    OptionalSetting.START_ACTION: lambda vm: vm.automatic.start is not StartAction.IF_RUNNING,
}
_IS_CHANGED_IN_CLUSTER: dict[OptionalSetting, Callable[[Cluster], bool]] = {
    OptionalSetting.HEARTBEATS: lambda cluster: cluster.heartbeat not in map(usual_heartbeat, PROFILES.values()),
    OptionalSetting.RESILIENCY: lambda cluster: cluster.resiliency != ResiliencySettings(),
    OptionalSetting.BALANCER: lambda cluster: cluster.auto_balancer != AutoBalancer(),
    OptionalSetting.ANTI_AFFINITY: lambda cluster: cluster.affinity.enforces_classes,
    OptionalSetting.TRANSPORT: lambda cluster: cluster.migration.transport is not None,
}


def setting_source(cluster: Cluster, setting: OptionalSetting, record: object) -> Source:
    """Return the source of an object's setting. Any record but a node or a VM stands for the cluster."""
    if not cluster.gaps.is_recorded:
        return Source.READ if is_imported(cluster) else Source.ENTERED
    source = _imported_source(cluster, setting, record)
    if source.is_known:
        return source
    if _was_changed(cluster, setting, record) or _is_listed(cluster, cluster.gaps.entered_defaults, setting, record):
        return Source.ENTERED
    return source


def _imported_source(cluster: Cluster, setting: OptionalSetting, record: object) -> Source:
    if setting in TOPIC_OF_SETTING:
        gap = open_gap_of(cluster, TOPIC_OF_SETTING[setting], record)
        if gap is not None and gap.cause is GapCause.FAILED:
            return Source.FAILED
    if _is_listed(cluster, cluster.gaps.absent, setting, record) or open_gap_of(cluster, Topic.SETUP, None):
        return Source.NOT_ASKED
    if isinstance(record, VirtualMachine) and record.cloned_from is not None:
        return _imported_source(cluster, setting, replace(record, id=record.cloned_from, cloned_from=None))
    return Source.READ


def _was_changed(cluster: Cluster, setting: OptionalSetting, record: object) -> bool:
    """A setting that wasn't read gets its default, so any other value is the user's."""
    if setting in _IS_CHANGED_IN_CLUSTER:
        return _IS_CHANGED_IN_CLUSTER[setting](cluster)
    if isinstance(record, Node):
        return setting is OptionalSetting.GPUS and record.gpu_count > 0
    return isinstance(record, VirtualMachine) and setting in _IS_CHANGED_IN_VM and _IS_CHANGED_IN_VM[setting](record)


def _is_listed(cluster: Cluster, listed: Iterable[AbsentSetting], setting: OptionalSetting, record: object) -> bool:
    for entry in listed:
        if entry.setting is not setting:
            continue
        if entry.subjects and isinstance(record, VirtualMachine | Node):
            return record.id in _subjects_of(cluster, entry)
        return True
    return False


def _subjects_of(cluster: Cluster, entry: AbsentSetting) -> frozenset[int]:
    """Return the subjects as a set, which is kept because a table asks for each of thousands of VMs."""
    subjects: frozenset[int]
    key = (_subjects_of, entry.setting, len(entry.subjects))
    known, subjects = cluster.remembered.get(key, (None, frozenset()))
    if known is not entry:
        subjects = frozenset(entry.subjects)
        cluster.remembered[key] = (entry, subjects)
    return subjects


def changed_settings(cluster: Cluster, record: object) -> set[OptionalSetting]:
    """Return the optional settings of an object that differ from their defaults. See `note_defaults`."""
    is_of_cluster = not isinstance(record, VirtualMachine | Node)
    settings = (setting for setting in OptionalSetting if (setting in _IS_CHANGED_IN_CLUSTER) == is_of_cluster)
    return {setting for setting in settings if _was_changed(cluster, setting, record)}


def note_defaults(cluster: Cluster, record: object, changed_before: set[OptionalSetting]) -> None:
    """Note the settings that a request has set back to their defaults, which would look unread again."""
    reset = changed_before - changed_settings(cluster, record)
    subjects = {entry.setting: entry.subjects for entry in cluster.gaps.entered_defaults}
    in_order = [setting for setting in OptionalSetting if setting in reset]
    unread = [setting for setting in in_order if not setting_source(cluster, setting, record).is_known]
    for setting in unread:
        if isinstance(record, VirtualMachine | Node):
            subjects[setting] = (*subjects.get(setting, ()), record.id)
        else:
            subjects[setting] = ()
    if unread:
        entries = tuple(starmap(AbsentSetting, subjects.items()))
        cluster.put(replace(cluster.gaps, entered_defaults=entries))
