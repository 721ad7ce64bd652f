"""Tells whether somebody else has changed or started a VM while a sequence has it off, or before its turn.

Every field of the VM's record is compared, unless it changes by itself, or the rehearsal of the last step has changed
it. So a field that is added to the record counts without a word here.
"""

from collections.abc import Iterable, Iterator
from typing import NamedTuple

import msgspec

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.protection import guess_base_path
from hvgui.cluster.records.snapshots import CheckpointPurpose, HeldSettings, Snapshot, checkpoints_below, files
from hvgui.cluster.records.storage import base_disk
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.records.windows_events import LogExcerpt
from hvgui.cluster.rules.knowledge.last_known import has_reading_missed
from hvgui.cluster.rules.network.switches import switch_name
from hvgui.exchange.recording.step_records import REVERTING_KINDS, FactSubject, StepGoal, memory_values
from hvgui.real_cluster.steps.readings.vm_facts import setting_values

_VM_STARTED = 18500

CHANGE_BY_THEMSELVES = frozenset(
    {
        # Where the VM is, and how it runs
        *("owner", "state", "task", "pending", "assigned_bytes", "saved_bytes", "surplus", "left_file_bytes"),
        *("started_ns", "boot_ends_ns", "seen_features", "booted_vendor", "local_files"),
        # What its guest does and reports
        *("guest", "load", "usual_demand", "clients", "memory_status", "reported"),
        # Failures, backups and replication
        *("is_failed", "failed_ns", "failed_over_ns", "starts_again", "fails_back_to", "follows_storage_ns"),
        *("lacks_room", "read_fault", "protection"),
        # hvgui's own numbers and notes
        *("id", "last_snapshot", "is_id_assumed", "are_controllers_read", "unread_memory"),
    }
)
"""The fields of a VM that no person sets."""


class _Subject(NamedTuple):
    name: str
    topics: tuple[Topic, ...] = ()
    """What two readings need in order to be compared, besides the list of VMs."""


_NETWORK = _Subject("network", (Topic.VM_ADAPTERS,))
_PROCESSORS = _Subject("processors", (Topic.VM_PROCESSORS,))
_DISKS = _Subject("disks", (Topic.VM_DISKS, Topic.DISK_SIZES))
_DISCS = _Subject("DVD drive", (Topic.DVD_DRIVES,))
_CHECKPOINTS = _Subject("checkpoints", (Topic.CHECKPOINTS, Topic.VM_DISKS))
_ROLE = _Subject("role", (Topic.ROLES, Topic.PRIORITIES, Topic.MOVE_TYPES))
_OWNERS = _Subject("owners", (Topic.ROLES, Topic.POSSIBLE_OWNERS, Topic.PREFERRED_OWNERS))
_DEVICES = _Subject("devices", (Topic.VM_DEVICES, Topic.FIBRE_CHANNEL, Topic.VIRTUAL_TPMS, Topic.TPM_CERTIFICATES))
_OTHER = _Subject("settings")
_SUBJECTS = {
    "name": _Subject("name"),
    "notes": _Subject("notes"),
    "memory": _Subject("memory", (Topic.VM_MEMORY, Topic.MEMORY_BUFFERS)),
    "automatic": _Subject("start action"),
    "folders": _Subject("folders", (Topic.VM_FOLDERS,)),
    "services_off": _Subject("integration services", (Topic.INTEGRATION_SERVICES,)),
    "is_replica": _Subject("replication", (Topic.REPLICATION,)),
    **dict.fromkeys(("vcpus", "scheduling", "processor_compatibility", "minimum_features"), _PROCESSORS),
    **dict.fromkeys(("adapters", "without_adapters"), _NETWORK),
    **dict.fromkeys(("disks", "scsi_controllers"), _DISKS),
    **dict.fromkeys(("dvd", "more_dvds", "dvd_slots"), _DISCS),
    **dict.fromkeys(("snapshots", "current_snapshot"), _CHECKPOINTS),
    **dict.fromkeys(("highly_available", "role", "priority", "failover", "anti_affinity", "move_type"), _ROLE),
    **dict.fromkeys(("preferred_owners", "possible_owners"), _OWNERS),
    **dict.fromkeys(("devices", "virtual_sans", "tpm_guardians"), _DEVICES),
}
_OF_OWN_FACTS = {
    FactSubject.NAME: "name",
    FactSubject.MEMORY: "memory",
    FactSubject.PROCESSORS: "vcpus",
    FactSubject.START_ACTION: "automatic",
    FactSubject.DISC: "dvd",
    FactSubject.SWITCH: "adapters",
    FactSubject.VLAN: "adapters",
    FactSubject.ADAPTER_COUNT: "adapters",
    FactSubject.DISK_SIZE: "disks",
}
"""The facts of a step that stay as it has left them, each with a field of its subject."""
_IN_CHECKPOINT = frozenset(
    {*HeldSettings.__struct_fields__, "vcpus", "processor_compatibility", "memory", "disks", "current_snapshot"}
)

_Values = dict[tuple[object, ...], object]
"""The values of a VM. Each key begins with the name of a field."""


class OwnChange(NamedTuple):
    """The step that a sequence has carried out last."""

    goal: StepGoal
    rehearsed: VirtualMachine
    """The VM as the rehearsal of the step has left it."""


def name_foreign_change(vm_id: str, before: Cluster, now: Cluster, own: OwnChange | None) -> str:
    """Return what has changed of a VM besides the work of the sequence, or an empty text."""
    old = _find_vm(vm_id, before)
    new = _find_vm(vm_id, now)
    if old is None or new is None:
        return ""
    fields = (*_list_changed_fields(before, old, now, new, own), *_list_undone_fields(now, new, own))
    return _name_first_read(fields, before, old, now, new)


def name_change_of_files(vm_id: str, before: Cluster, now: Cluster) -> str:
    """Return whether the disks or the folders of a VM have changed, which is all that a move depends on."""
    old = _find_vm(vm_id, before)
    new = _find_vm(vm_id, now)
    if old is None or new is None:
        return ""
    fields = ["disks"] if _list_disk_values(old) != _list_disk_values(new) else []
    if _list_folder_values(old) != _list_folder_values(new):
        fields.append("folders")
    return _name_first_read(fields, before, old, now, new)


def _name_first_read(
    fields: Iterable[str], before: Cluster, old: VirtualMachine, now: Cluster, new: VirtualMachine
) -> str:
    """Return the subject of the first field that both readings have."""
    for field in fields:
        subject = _SUBJECTS.get(field, _OTHER)
        topics = (Topic.NODE, Topic.VMS, *subject.topics)
        was_missed = has_reading_missed(before, topics, old.owner, old.id)
        if not was_missed and not has_reading_missed(now, topics, new.owner, new.id):
            return subject.name
    return ""


def has_logged_start(logs: Iterable[LogExcerpt], vm_id: str, since_ms: int) -> bool:
    """Return whether a node has logged a start of a VM. No poll shows one that has ended between two polls."""
    for excerpt in logs:
        starts = (event for event in excerpt.events if event.number == _VM_STARTED)
        later = (event for event in starts if event.time_ms - (excerpt.clock_ahead_ms or 0) > since_ms)
        if any(vm_id in field.lower() for event in later for field in event.fields):
            return True
    return False


def _find_vm(vm_id: str, cluster: Cluster) -> VirtualMachine | None:
    return next((vm for vm in cluster.vms.values() if vm.guid.lower() == vm_id), None)


def _list_changed_fields(
    before: Cluster, old: VirtualMachine, now: Cluster, new: VirtualMachine, own: OwnChange | None
) -> Iterator[str]:
    # While a backup or an automatic checkpoint comes or goes, the VM writes to other files.
    with_files = all(map(_is_of_person, (*old.snapshots, *new.snapshots)))
    old_values = _list_values(before, old, with_files=with_files)
    new_values = _list_values(now, new, with_files=with_files)
    rehearsed_values = old_values if own is None else _list_values(before, own.rehearsed, with_files=with_files)
    # The settings in a real checkpoint aren't read, so no rehearsal knows what applying it changes.
    unknown_fields = _IN_CHECKPOINT if own is not None and own.goal.kind in REVERTING_KINDS else frozenset()
    for key in old_values | new_values:
        old_value = old_values.get(key)
        is_own = rehearsed_values.get(key) != old_value or key[0] in unknown_fields
        if not is_own and new_values.get(key) != old_value:
            yield str(key[0])


def _list_undone_fields(now: Cluster, new: VirtualMachine, own: OwnChange | None) -> Iterator[str]:
    if own is None:
        return
    for fact in own.goal.facts:
        field = _OF_OWN_FACTS.get(fact.subject)
        if field is not None and setting_values(fact.subject, now, new).get(fact.part, "") != fact.new:
            yield field


def _list_values(cluster: Cluster, vm: VirtualMachine, *, with_files: bool) -> _Values:
    in_parts: _Values = {
        **{("memory", part): value for part, value in memory_values(vm.memory.settings).items()},
        **{("scheduling", part): value for part, value in msgspec.structs.asdict(vm.scheduling).items()},
        **{("dvd", disc.path.casefold()): True for disc in vm.discs},
        **_list_folder_values(vm),
        ("devices",): [device.kind for device in vm.devices],
        **_list_adapter_values(cluster, vm),
        **_list_disk_values(vm),
        **_list_checkpoint_values(vm, with_files=with_files),
    }
    split_fields = {"memory", "scheduling", "dvd", "more_dvds", "folders", "devices", "adapters", "disks"}
    split_fields |= {"snapshots", "current_snapshot"}
    whole = (field for field in vm.__struct_fields__ if field not in CHANGE_BY_THEMSELVES and field not in split_fields)
    return {(field,): getattr(vm, field) for field in whole} | in_parts


def _list_adapter_values(cluster: Cluster, vm: VirtualMachine) -> _Values:
    values: _Values = {("adapters", "other VLANs"): (vm.reported.trunk_vlans, vm.reported.private_vlans)}
    for place, adapter in enumerate(vm.adapters):
        # A node gives a dynamic address, and has its own network behind a switch.
        mac = adapter.mac if adapter.static_mac else ""
        settings = msgspec.structs.replace(adapter, mac=mac, network=None, switch=switch_name(cluster, adapter))
        values |= {("adapters", place, part): value for part, value in msgspec.structs.asdict(settings).items()}
    return values


def _list_folder_values(vm: VirtualMachine) -> _Values:
    return {("folders", folder.use): folder.path.casefold() for folder in vm.folders}


def _list_disk_values(vm: VirtualMachine) -> _Values:
    known = files(vm.snapshots, vm.disks)
    values: _Values = {}
    for disk in vm.disks:
        path = guess_base_path(base_disk(known, disk).path).casefold() or disk.name
        values["disks", path, "place"] = (disk.slot, disk.shared)
        values["disks", path, "size"] = disk.size_bytes
    return values


def _list_checkpoint_values(vm: VirtualMachine, *, with_files: bool) -> _Values:
    below = checkpoints_below(vm.snapshots, vm.current_snapshot)
    values: _Values = {("current_snapshot",): [checkpoint.guid for checkpoint in below if _is_of_person(checkpoint)]}
    for place, checkpoint in enumerate(filter(_is_of_person, vm.snapshots)):
        values["snapshots", place] = (checkpoint.guid, checkpoint.name)
    if with_files and vm.snapshots:
        # Only these show that the VM was reverted to the checkpoint that it was already based on.
        values["current_snapshot", "files"] = {disk.path.casefold() for disk in vm.disks if disk.parent}
    return values


def _is_of_person(checkpoint: Snapshot) -> bool:
    is_standard = checkpoint.purpose in (None, CheckpointPurpose.STANDARD)
    return is_standard and not checkpoint.is_automatic and not checkpoint.is_deleted
