"""Finds the bad states in an inventory that the simulation can't represent, so that Health can report them."""

from collections.abc import Hashable, Iterator, Sequence

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import BadState, EndangeredJob, ReportedFault
from hvgui.cluster.records.nodes import DrainState
from hvgui.cluster.records.storage import VolumeState
from hvgui.cluster.records.storage_pool import DriveState, Health, lun_name_of
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.rules.health.catalogue import severity_of_fault
from hvgui.cluster.rules.health.pool import UNUSABLE_STATES
from hvgui.cluster.rules.storage.pool_health import health
from hvgui.cluster.rules.storage.storage_access import is_on_offline_volume
from hvgui.cluster.values.ids import NodeId
from hvgui.exchange.inventory.format.enumerations import JOB_STATES, LOST_HEARTBEAT, MIGRATING, REPLICA_BROKER
from hvgui.exchange.inventory.format.powershell_json import PsObject, as_list
from hvgui.exchange.inventory.format.properties import bad_states
from hvgui.exchange.inventory.gaps_and_faults.node_faults import node_faults
from hvgui.exchange.inventory.gaps_and_faults.parts import ImportedParts
from hvgui.exchange.inventory.gaps_and_faults.storage_faults import health_service_faults, storage_faults
from hvgui.exchange.inventory.gaps_and_faults.vm_faults import vm_faults
from hvgui.exchange.inventory.sections.nodes_and_hosts import has_failed_drain
from hvgui.exchange.inventory.sections.replica_and_backup import is_among
from hvgui.exchange.inventory.sections.storage_pool import REPAIR_JOB
from hvgui.exchange.inventory.sections.witness_health import WitnessState

_LOST_DATA = ("Unhealthy", "Unknown", "No Redundancy", "Detached")
"""States of a virtual disk that no repair ends."""
_TAKEN_OFFLINE = {"Unknown", "Detached"}
"""The states that a virtual disk has when its volume is merely offline."""


def reported_faults(cluster: Cluster, parts: ImportedParts) -> tuple[ReportedFault, ...]:
    """Return the bad states that the inventory has, but the cluster imported from it doesn't show.

    Those in Windows' logs are added by `lab/incidents`, which interprets the logs.
    """
    faults = (
        *_cluster_faults(parts),
        *_node_state_faults(cluster, parts),
        *_role_faults(cluster, parts),
        *_vm_state_faults(cluster, parts),
        *_pool_faults(cluster, parts.root),
        *_written_faults(cluster, parts.root),
        *node_faults(cluster, parts),
        *storage_faults(cluster, parts),
        *vm_faults(cluster, parts),
    )
    faults += tuple(health_service_faults(cluster, parts, faults))
    distinct: dict[Hashable, ReportedFault] = {}
    for fault in faults:
        key = (fault.kind, fault.name, fault.vm, fault.part)
        earlier = distinct.get(key)
        if earlier is None or not severity_of_fault(cluster, earlier).is_worse_than(severity_of_fault(cluster, fault)):
            distinct[key] = fault
    return tuple(distinct.values())


def _cluster_faults(parts: ImportedParts) -> Iterator[ReportedFault]:
    if bad_states(parts.root.child("cluster"), "cluster.DrainOnShutdown"):
        yield ReportedFault(BadState.NO_DRAIN_ON_SHUTDOWN)
    group = parts.cluster_group
    states = [] if group is None else bad_states(group, "groups.State")
    is_explained = states == ["PartialOnline"] and parts.witness is WitnessState.FAILED
    if states and not is_explained:
        yield ReportedFault(BadState.CORE_GROUP, state=states[0])


def _node_state_faults(cluster: Cluster, parts: ImportedParts) -> Iterator[ReportedFault]:
    for number, entry in parts.by_node("nodes").items():
        node = cluster.nodes[NodeId(number)]
        if has_failed_drain(entry) and node.drain is not DrainState.FAILED:
            yield ReportedFault(BadState.NODE_DRAIN, node.name)
        if "AvoidPlacement" in bad_states(entry, "nodes.StatusInformation"):
            yield ReportedFault(BadState.NODE_AVOIDED, node.name)


def _role_faults(cluster: Cluster, parts: ImportedParts) -> Iterator[ReportedFault]:
    # The role of a VM that is off is offline, and any other role may have been stopped on purpose.
    for section in ("resources", "groups"):
        for number, entry in parts.role_entries[section].items():
            vm = cluster.vms[number]
            states = bad_states(entry, f"{section}.State")
            listed = parts.vms.listed.get(vm.id)
            # Each live migration takes the role offline for a moment.
            is_migrating = listed is not None and is_among(listed, "OperationalStatus", MIGRATING)
            should_be_online = vm.is_running and not is_migrating
            if states and not vm.is_failed and (should_be_online or "Failed" in states):
                yield ReportedFault(BadState.ROLE, vm=vm.id, state=states[0])
    for number, entry in parts.role_entries["groups"].items():
        if entry.quietly().number("LockedFromMoving") or entry.quietly().flag("LockedFromMoving"):
            yield ReportedFault(BadState.ROLE_LOCKED, vm=cluster.vms[number].id)
    core_group = parts.cluster_group
    covered_groups = {role.name.lower() for role in parts.vms.roles.values()}
    covered_groups.add(core_group.text("Name").lower() if core_group else "")
    for group in parts.groups:
        if not (states := bad_states(group, "groups.State")):
            continue
        is_spare = group.text("GroupType").lower() in ("availablestorage", "2")
        is_bad = "Failed" in states or ("Offline" not in states and not is_spare)
        if is_among(group, "GroupType", REPLICA_BROKER):
            if is_bad or not all(vm.protection.is_unreplicated for vm in cluster.vms.values()):
                yield ReportedFault(BadState.REPLICA_BROKER, group.text("Name"), state=states[0])
        elif is_bad and group.text("Name").lower() not in covered_groups:
            yield ReportedFault(BadState.ROLE, group.text("Name"), state=states[0])


def _vm_state_faults(cluster: Cluster, parts: ImportedParts) -> Iterator[ReportedFault]:
    for number, entry in parts.vms.listed.items():
        vm = cluster.vms[number]
        states = bad_states(entry, "vms.State") if vm.state in (VmState.OFF, VmState.SAVED) else ()
        # An offline volume explains the state, has a finding of its own, and keeps the VM from starting.
        if states and not is_on_offline_volume(cluster, vm):
            yield ReportedFault(BadState.VM_WITHOUT_STORAGE, vm=vm.id, state=states[0])
        if not vm.is_running:
            continue
        states = bad_states(entry, "vms.Heartbeat")
        if "OkApplicationsCritical" in states:
            yield ReportedFault(BadState.GUEST_APPLICATION, vm=vm.id)
        elif states or entry.text("Heartbeat") in map(str, LOST_HEARTBEAT):
            yield ReportedFault(BadState.GUEST_SILENT, vm=vm.id)
        for adapter in entry.quiet_objects("NetworkAdapters"):
            if bad_states(adapter, "vms.NetworkAdapters.Connected") and adapter.text("SwitchName"):
                yield ReportedFault(BadState.ADAPTER_DISCONNECTED, vm=vm.id)


def _pool_faults(cluster: Cluster, root: PsObject) -> Iterator[ReportedFault]:
    """Yield the bad states of the pool, its virtual disks and its jobs, except those that the lab's pool shows too."""
    pool = cluster.pool
    if not pool.exists:
        return
    in_lab = set(health(cluster).values())
    is_degraded = bool(in_lab - {Health.HEALTHY}) or any(volume.repairs for volume in pool.volumes)
    is_degraded |= any(drive.state is not DriveState.OK or drive.warning for drive in pool.drives)
    offline = [volume for volume in cluster.volumes.values() if volume.state is VolumeState.OFFLINE]
    offline_names = {name.lower() for volume in offline for name in (volume.name, cluster.luns[volume.lun].name)}
    states = _storage_states(root.child("storagePool"), "storagePool")
    is_shown_as_degraded = is_degraded and {"Warning", "Degraded"}.issuperset(states)
    if states and Health.OFFLINE not in in_lab and not is_shown_as_degraded:
        yield ReportedFault(BadState.POOL, state=_worst_state(states))
    for disk in root.quiet_objects("virtualDisks"):
        states = _storage_states(disk, "virtualDisks")
        lost = [state for state in states if state in _LOST_DATA]
        name = disk.text("FriendlyName")
        names = {name.lower(), lun_name_of(name).lower(), disk.text("ClusterDisk").lower()}
        if not names.isdisjoint(offline_names) and _TAKEN_OFFLINE.issuperset(states):
            continue
        if states and Health.OFFLINE not in in_lab and (lost or not is_degraded):
            yield ReportedFault(BadState.VIRTUAL_DISK, name, state=_worst_state(lost or states))
    for job in root.quiet_objects("storageJobs"):
        if not REPAIR_JOB.fullmatch(job.text("Name")):
            if job.one_of(JOB_STATES, "JobState") in ("runs", "waits"):
                yield ReportedFault(BadState.STORAGE_JOB, part=job.text("Name"))
        elif "Exception" in bad_states(job, "storageJobs.JobState"):
            yield ReportedFault(BadState.REPAIR, job.text("VirtualDisk"))


def _worst_state(states: Sequence[str]) -> str:
    """Return the state that a finding is rated by. Of equally bad ones, the last is the most specific."""
    return max(reversed(states), key=lambda state: state in UNUSABLE_STATES)


def _storage_states(entry: PsObject, section: str) -> list[str]:
    return [*bad_states(entry, f"{section}.HealthStatus"), *bad_states(entry, f"{section}.OperationalStatus")]


def _written_faults(cluster: Cluster, root: PsObject) -> Iterator[ReportedFault]:
    """Yield the faults that are stored in an inventory which hvgui wrote from a lab."""
    kinds = {kind.value: kind for kind in BadState}
    vms = {vm.guid: vm.id for vm in cluster.vms.values()}
    for entry in root.quiet_objects("faults"):
        kind = kinds.get(entry.text("Kind"))
        if kind is None:
            continue
        spared_names = as_list(entry.raw("SparedJobs"))
        vm_guid = entry.text("VmId").lower()
        yield ReportedFault(
            kind=kind,
            name=entry.text("Name"),
            vm=vms.get(vm_guid),
            state=entry.text("State"),
            part=entry.text("Part"),
            amount=entry.size("Amount") or 0,
            usual_amount=entry.size("UsualAmount") or 0,
            part_kind=entry.text("PartKind"),
            cause_key=entry.text("CauseKey"),
            event_id=entry.size("EventId") or 0,
            spared_jobs=tuple(job for job in EndangeredJob if job.value in spared_names),
            words=entry.text("Message"),
        )
