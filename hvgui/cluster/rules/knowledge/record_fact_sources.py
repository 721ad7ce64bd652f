"""The sources of the facts that records carry themselves, so that copies have them too. `facts.py` asks for them."""

from collections.abc import Callable
from typing import Any

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import GapCause, RecordFact, Topic
from hvgui.cluster.records.guest_report import GuestHeartbeat
from hvgui.cluster.records.protection import CHECKPOINT_FILES
from hvgui.cluster.records.snapshots import HeldSettings
from hvgui.cluster.records.sources import NO_DISKS, Input, Source
from hvgui.cluster.records.storage import DiskKind, NodeDrive, San, VirtualDisk, Volume
from hvgui.cluster.records.vm_settings import ReportedMemoryStatus
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.releases.profiles import capabilities
from hvgui.cluster.rules.knowledge.gap_index import open_gap_of, possible_gaps, topic_source
from hvgui.cluster.rules.knowledge.last_known import is_cluster_silent
from hvgui.cluster.rules.knowledge.sources import imported_origin_and_value, origin_of
from hvgui.cluster.rules.vms.vm_hardware import is_imported

_NAMES_ITS_VOLUMES = 10
"""The functional level of Windows Server 2019. Earlier releases mount a new volume of the pool as Volume1, 2, ..."""

_IS_READ: dict[RecordFact, Callable[[Any], bool]] = {
    RecordFact.DVD_SLOTS: lambda vm: vm.dvd_slots is not None,
    RecordFact.SCSI_CONTROLLERS: lambda vm: vm.are_controllers_read,
    RecordFact.NESTING: lambda vm: vm.allows_nesting is not None,
    RecordFact.BOOT_ORDER: lambda vm: vm.reported.is_boot_order_read,
    RecordFact.MEMORY_STATUS: lambda vm: vm.memory_status is not None,
    RecordFact.NUMA_SIZES: lambda node: bool(node.numa_nodes),
    RecordFact.NUMA_SPANNING: lambda node: node.numa_spanning is not None,
    RecordFact.WORKGROUP: lambda node: node.is_in_workgroup is not None,
}
"""The details for which a record has a mark, or else None in place of the value."""
_FAILS_WITH = {
    RecordFact.DVD_SLOTS: Topic.DVD_DRIVES,
    RecordFact.NESTING: Topic.VM_PROCESSORS,
    RecordFact.NUMA_SIZES: Topic.NUMA_NODES,
    RecordFact.NUMA_SPANNING: Topic.NUMA_NODES,
    RecordFact.WORKGROUP: Topic.WORKGROUPS,
}
"""The topic whose query would have given a detail."""


def detail_source(cluster: Cluster, detail: RecordFact, record: object) -> Source:
    """Return the source of a detail. The record must be of the kind that has it."""
    if detail in _RULES:
        return _RULES[detail](cluster, record)
    if not is_imported(cluster):
        return Source.ENTERED
    if _IS_READ[detail](record):
        return Source.READ
    if detail in _FAILS_WITH and topic_source(cluster, _FAILS_WITH[detail], record) is Source.FAILED:
        return Source.FAILED
    return Source.NOT_ASKED


def disk_size_source(cluster: Cluster, disk: VirtualDisk) -> Source:
    """Return the source of a disk's virtual size."""
    return Source.ASSUMED if disk.is_size_assumed else _given(cluster)


def _given(cluster: Cluster) -> Source:
    return Source.READ if is_imported(cluster) else Source.ENTERED


def files_of(vm: VirtualMachine) -> list[VirtualDisk]:
    """Return the disks of a VM and of its checkpoints."""
    return [*vm.disks, *vm.checkpoint_disks]


def _disk_list(cluster: Cluster, vm: VirtualMachine) -> Source:
    """A VM whose empty list of disks may be unread can have some, whatever the lab has added since."""
    number = vm.id if vm.cloned_from is None else vm.cloned_from
    origin, size_bytes = imported_origin_and_value(cluster, Input.DISK_SIZES, number)
    if origin is None or origin.source is Source.ENTERED:
        return Source.ENTERED
    return Source.READ if size_bytes or origin == NO_DISKS else Source.ASSUMED


def _checkpoint_list(cluster: Cluster, vm: VirtualMachine) -> Source:
    return Source.NOT_ASKED if vm.protection.has_unread_checkpoints else _given(cluster)


def _guest_system(cluster: Cluster, record: VirtualMachine | HeldSettings) -> Source:
    """A VM from a file can lack it in any lab."""
    return Source.NOT_ASKED if record.guest.is_system_assumed else _given(cluster)


def _vm_id(cluster: Cluster, vm: VirtualMachine) -> Source:
    return Source.NOT_ASKED if vm.is_id_assumed else _given(cluster)


def _pool_drives(cluster: Cluster, _record: object) -> Source:
    """The drives that an import makes up have no model or serial number."""
    pool = cluster.pool
    if pool.assumed and not any(drive.model or drive.serial for drive in pool.drives):
        return Source.ASSUMED
    return _given(cluster)


def may_lack_components(vm: VirtualMachine) -> bool:
    """Return whether a real guest has given no sign of its integration services. It may have them all the same.

    They are separate services, so any one that answers shows that they are installed.
    """
    if not vm.is_running or vm.reported.heartbeat not in (GuestHeartbeat.NO_CONTACT, GuestHeartbeat.ERROR):
        return False
    has_memory_driver = vm.memory_status not in (None, ReportedMemoryStatus.SILENT)
    has_answered = has_memory_driver or bool(vm.reported.addresses) or not vm.guest.is_system_assumed
    return vm.guest.integration_components and not has_answered


def _file_sizes(cluster: Cluster, record: VirtualMachine | VirtualDisk) -> Source:
    if not cluster.gaps.is_recorded:
        return _given(cluster)
    files = [record] if isinstance(record, VirtualDisk) else files_of(record)
    for disk in files:
        # Only the file of a checkpoint starts empty, and a pass-through disk has none.
        starts_empty = bool(disk.parent) and disk.path.lower().endswith(CHECKPOINT_FILES)
        if not disk.file_bytes and not starts_empty and disk.kind is not DiskKind.PHYSICAL:
            return Source.ASSUMED
        # A fixed disk is as large as its size.
        if disk.kind is DiskKind.FIXED and disk_size_source(cluster, disk).is_guess:
            return Source.ASSUMED
    return Source.READ


def _has_choice_of_storage(cluster: Cluster) -> bool:
    """Return whether an imported cluster can have ReFS and ODX, which both came with Windows Server 2012."""
    return bool(cluster.sources.is_recorded and capabilities(cluster.profile).functional_level)


def _file_system(cluster: Cluster, place: Volume | NodeDrive) -> Source:
    if isinstance(place, NodeDrive) and place.fat_name:
        return _given(cluster)
    if place.file_system is None and _has_choice_of_storage(cluster):
        return Source.NOT_ASKED
    return _given(cluster)


def _odx(cluster: Cluster, san: San) -> Source:
    # No inventory tells.
    if san.odx is None and not san.is_pool and _has_choice_of_storage(cluster):
        return Source.NOT_ASKED
    return Source.ENTERED


def _volume_folder(cluster: Cluster, volume: Volume) -> Source:
    if volume.share:
        return _given(cluster)
    if volume.is_path_assumed:
        return Source.ASSUMED
    origin, _ = imported_origin_and_value(cluster, Input.VOLUME_SIZE, volume.id)
    if origin is not None or not cluster.sources.is_recorded:
        return _given(cluster)
    # The volume was added in the lab.
    is_in_pool = cluster.sans[cluster.luns[volume.lun].san].is_pool
    if is_in_pool and capabilities(cluster.profile).functional_level >= _NAMES_ITS_VOLUMES:
        return Source.ENTERED
    return Source.ASSUMED


def _used_space(cluster: Cluster, volume: Volume) -> Source:
    for gap in cluster.gaps.gaps:
        if gap.topic is not Topic.VOLUME_SPACE:
            continue
        is_unasked = gap.cause is GapCause.NOT_ASKED
        # A failed query for all volumes says nothing about shares, which have their own.
        if volume.id in gap.volumes or not (gap.volumes or volume.share or is_unasked):
            return Source.NOT_ASKED if is_unasked else Source.FAILED
    origin = origin_of(cluster, Input.VOLUME_SIZE, volume)
    if origin is not None and origin.source.is_guess and not volume.is_size_assumed:
        return Source.ASSUMED
    return Source.ESTIMATED if volume.is_use_estimated else _given(cluster)


def _direct_access(cluster: Cluster, volume: Volume) -> Source:
    if not cluster.collected:
        return Source.ENTERED
    if is_cluster_silent(cluster):
        return Source.UNANSWERED
    state = topic_source(cluster, Topic.VOLUME_STATES, volume)
    if not state.is_known:
        return state
    if volume.share:
        return Source.NOT_ASKED
    if _is_access_settled_by_pool(cluster, volume):
        return state
    return topic_source(cluster, Topic.VOLUME_ACCESS, volume)


def _is_access_settled_by_pool(cluster: Cluster, volume: Volume) -> bool:
    """The nodes of a pool have no paths to lose. So if nobody asked them, the state of the volume tells enough."""
    if cluster.pool.volume(volume.lun) is None:
        return False
    # A node of a followed cluster that has only fallen silent is shown as unknown by itself.
    if any(gap.cause is not GapCause.UNANSWERED for gap in possible_gaps(cluster, Topic.NODE)):
        return False
    gap = open_gap_of(cluster, Topic.VOLUME_ACCESS, volume)
    return gap is not None and gap.cause is GapCause.NOT_ASKED and not gap.nodes


_RULES: dict[RecordFact, Callable[[Cluster, Any], Source]] = {
    RecordFact.DISK_LIST: _disk_list,
    RecordFact.CHECKPOINT_LIST: _checkpoint_list,
    RecordFact.GUEST_SYSTEM: _guest_system,
    RecordFact.VM_ID: _vm_id,
    RecordFact.FILE_SIZES: _file_sizes,
    RecordFact.FILE_SYSTEM: _file_system,
    RecordFact.ODX: _odx,
    RecordFact.POOL_DRIVES: _pool_drives,
    RecordFact.VOLUME_FOLDER: _volume_folder,
    RecordFact.USED_SPACE: _used_space,
    RecordFact.DIRECT_ACCESS: _direct_access,
}
